// The panel with the four failures that Squall is about, each beside its cure.

import { make } from '../elements.js';
import { highestLeader } from '../logs.js';
import { capital } from '../words.js';
import { keyed } from './keys.js';
import { Offers, SWITCHES } from './offers.js';
import { offerButtons, panelOf, toggle } from './panels.js';

/** @import { Session } from './session.js' */

/** `make` and `mend` name offers, and `cure` a switch. The keys are those of the failure and of the cure. */
const FAILURES = [
  {
    title: 'Partition',
    harm: 'Back from isolation, a follower deposes the leader.',
    make: 'isolate',
    mend: 'reconnect',
    cure: 'pre_vote',
    keys: 'AW',
  },
  {
    title: 'Unresponsive peer',
    harm: 'The leader sends it entries in vain.',
    make: 'pause',
    mend: 'resume',
    cure: 'breaker',
    keys: 'BX',
  },
  {
    title: 'Overload',
    harm: 'Heartbeats wait behind requests.',
    make: 'flood',
    mend: 'end_flood',
    cure: 'priority',
    keys: 'CY',
  },
  {
    title: 'Corrupted messages',
    harm: 'A node believes what nobody sent.',
    make: 'corrupt',
    mend: 'end_corruption',
    cure: 'checksums',
    keys: 'DZ',
    isOfLink: true,
  },
];

/** @param {Session} session */
export function failuresPanel(session) {
  const { version, player } = session.current;
  const offers = new Offers(version, player.time);
  const leader = highestLeader(offers.state) || 1;
  const followers = offers.nodes.filter((node) => node !== leader).reverse();
  const ofNodes = [...followers, leader].flatMap((node) => offers.forNode(node));
  // A new failure hits a link of the leader. One that goes on may have begun under another leader.
  const ofLinks = [leader, ...followers].flatMap((from) =>
    followers.filter((to) => to !== from).flatMap((to) => offers.forLink(from, to)),
  );

  const rows = FAILURES.map((failure) => {
    const named = (/** @type {string} */ name) =>
      (failure.isOfLink ? ofLinks : ofNodes).find((offer) => offer.name === name);
    const action = named(failure.mend) ?? named(failure.make);
    const cure = offers.forSwitch(failure.cure);

    const row = make(
      'li',
      '',
      make('p', '', make('b', '', failure.title), ' ', make('span', 'faint', failure.harm)),
      ...offerButtons(session, [action && { ...action, key: failure.keys[0] }]),
    );
    if (cure)
      row.append(
        keyed(
          failure.keys[1],
          toggle(capital(SWITCHES[failure.cure]), !cure.change.on, () => session.act(cure)),
        ),
      );
    return row;
  });

  const rerunning = version.answer.has_costs
    ? 'The last three switches'
    : 'The last three switches and the first flood';
  const note = make('p', 'aside', `Set x to see a breaker work. ${rerunning} redo the run from its start.`);
  return panelOf('failures', make('ul', '', ...rows), note);
}

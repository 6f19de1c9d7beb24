// The panel with the failures that Squall is about, each beside its cure.

import { button, make } from '../elements.js';
import { leaderAt } from '../state.js';
import { capital } from '../words.js';
import { keyed } from './keys.js';
import { RETRY_LESSON } from './lessons.js';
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

const RETRY_STORM = {
  title: 'Retry storm',
  harm: 'Retries keep the leader overloaded.',
  cure: 'backoff',
  keys: 'RV',
};

/** @param {Session} session */
export function failuresPanel(session) {
  const { version, player } = session.current;
  const offers = new Offers(version, player.time);
  const { nodes, state } = offers;

  // A failure does harm only at a node that takes part. Without a leader, one of these stands in for it.
  const running = nodes.filter((node) => {
    const server = state.servers[node - 1];
    return server.state === 'up' && server.isVoter && !offers.isIsolated(node);
  });
  const leader = leaderAt(offers.run, player.time) || running[0];
  const followers = running.filter((node) => node !== leader).reverse();

  // A new failure hits a follower, or its link from the leader. One that goes on may be anywhere.
  const targets = leader ? [...followers, leader] : [];
  const ofNodes = {
    make: targets.flatMap((node) => offers.forNode(node)),
    mend: nodes.flatMap((node) => offers.forNode(node)),
  };
  const ofLinks = {
    make: followers.flatMap((node) => offers.forLink(leader, node)),
    mend: nodes.flatMap((node) => nodes.slice(node).flatMap((other) => offers.forLink(node, other))),
  };

  const rows = FAILURES.map((failure) => {
    const { make, mend } = failure.isOfLink ? ofLinks : ofNodes;
    const action =
      mend.find(({ name }) => name === failure.mend) ?? make.find(({ name }) => name === failure.make);
    return failureRow(session, offers, failure, offerButtons(session, [action]));
  });

  const flood = version.answer.has_costs ? '' : ', as does the first flood';
  const note = make(
    'p',
    'aside',
    `A breaker acts on writes. Switches other than pre-vote redo the run${flood}.`,
  );
  const write = offerButtons(session, leader ? [offers.find(['put', leader])] : []);
  return panelOf(
    'failures',
    make('ul', '', ...rows, ...retryStormRow(session, offers, leader)),
    make('div', 'foot', ...write, note),
  );
}

/**
 * A retry storm needs clients that retry. Without them the row offers a cluster that has some.
 * @param {Session} session
 * @param {Offers} offers
 * @param {number | undefined} leader
 */
function retryStormRow(session, offers, leader) {
  const { has_retries, lessons } = offers.answer;
  if (has_retries) {
    const flood = leader ? (offers.find(['end_flood', leader]) ?? offers.find(['flood', leader])) : undefined;
    return [failureRow(session, offers, RETRY_STORM, offerButtons(session, [flood]))];
  }
  if (lessons.length === 0) return [];

  const borrow = button('Load example', () => session.borrowCluster(RETRY_LESSON), 'offer');
  const row = failureRow(
    session,
    offers,
    { ...RETRY_STORM, harm: 'It needs a cluster whose clients retry.' },
    [borrow],
  );
  row.querySelector('[role=switch]')?.setAttribute('disabled', '');
  return [row];
}

/**
 * @param {Session} session
 * @param {Offers} offers
 * @param {{title: string, harm: string, cure: string, keys: string}} failure
 * @param {HTMLButtonElement[]} actions the button that begins or ends the failure, if there is one
 */
function failureRow(session, offers, { title, harm, cure, keys }, actions) {
  const about = make('p', '', make('b', '', title), ' ', make('span', 'faint', harm));
  const row = make('li', '', about, ...actions.map((action) => keyed(keys[0], action)));

  const offer = offers.forSwitch(cure);
  if (offer) {
    const control = toggle(capital(SWITCHES[cure]), !offer.change.on, () => session.act(offer));
    row.append(keyed(keys[1], control));
  }
  return row;
}

// The small panels beside the cluster: the welcome, the options, and the actions for what was clicked.

import { button, make, setText } from '../elements.js';
import { headUpTo } from '../film.js';
import { lab } from '../lab.js';
import { linkNote } from '../stage.js';
import { leaderAt } from '../state.js';
import { faultName, moment, nameOf, nodeWord } from '../words.js';
import { keyed } from './keys.js';
import { actionsOfLesson } from './lessons.js';
import { recall } from './memory.js';
import { bugText, chooseBug, showKeys } from './menus.js';
import { Offers } from './offers.js';

/** @import { Session } from './session.js' */

/**
 * @param {string} className
 * @param {...Node} content
 */
export function panelOf(className, ...content) {
  return Object.assign(make('section', `panel card ${className}`, ...content), { tabIndex: -1 });
}

/**
 * @param {Session} session
 * @param {(Offer | undefined)[]} offers
 */
export function offerButtons(session, offers) {
  return offers
    .filter((offer) => offer !== undefined)
    .map((offer) => {
      const control = keyed(
        offer.key,
        button(offer.text, () => session.act(offer), 'offer'),
      );
      // The screen tells panels apart by their HTML, and the same text may stand for the end of another
      // fault.
      control.dataset.change = JSON.stringify(offer.change);
      return control;
    });
}

/**
 * A switch. It is no checkbox, since Space has to play.
 * @param {string} text
 * @param {boolean} isOn
 * @param {() => void} press
 */
export function toggle(text, isOn, press) {
  return Object.assign(button(text, press), { role: 'switch', ariaChecked: String(isOn) });
}

/** @param {Session} session */
export function welcomePanel(session) {
  const { version, player } = session.current;
  const offers = new Offers(version, player.time);
  const leader = leaderAt(offers.run, player.time);
  const click = `Click a ${nodeWord()}, a link or a message to make something happen to it.`;
  const quick = leader ? [offers.find(['put', leader]), offers.find(['crash', leader])] : [];
  const panel = panelOf(
    'welcome',
    make('p', 'say', player.horizon > 0 ? click : `Press Play to start the cluster. ${click}`),
    make('div', 'actions', ...offerButtons(session, quick)),
  );

  const { bug, bug_meanings, lessons } = version.answer;
  if (bug) panel.append(make('p', 'odd', `Planted bug: ${bugText(bug_meanings[bug])}`));

  const next = lessons.findIndex((_, place) => !recall(`solved ${place + 1}`)) + 1;
  if (next > 0) {
    const begin = button(`Start lesson ${next}`, () => (location.hash = `lesson=${next}`), 'primary');
    panel.append(make('div', 'onward', make('span', 'faint', next === 1 ? 'New to Raft?' : ''), begin));
  }
  return panel;
}

/**
 * The buttons for what was clicked. A lesson has only those that it teaches.
 * @param {Session} session
 * @param {Choice} chosen
 */
export function actionsFor(session, chosen) {
  const { guide, lesson } = session;
  const { version, player } = session.current;
  const node = player.chosenNode;
  if (guide) {
    const isDue = guide.phase(player.horizon) === 'action' && guide.action?.[1] === node;
    return make('div', '', ...offerButtons(session, isDue ? [guide.offer] : []));
  }

  const offers = new Offers(version, player.time);
  const allowed = offers
    .forChoice(chosen)
    .filter((offer) => !lesson || actionsOfLesson(lesson).includes(offer.name));
  const actions = make('div', '', ...offerButtons(session, allowed));

  const links = offers.nodes
    .filter((other) => node && other !== node)
    .map((other) => {
      const pick = () => player.pick(linkNote(offers.run, player.state, node, other));
      return button(nameOf(other), pick, '', `The link to ${nameOf(other)}`);
    });
  if (links.length > 0) actions.append(make('span', '', 'Link to', ...links));
  return actions;
}

/** @param {Session} session */
export function optionsPanel(session) {
  const { version, player } = session.current;
  const { answer } = version;
  const copy = keyed(
    'C',
    button('Copy link', () => session.copyLink(() => setText(copy, 'Copied ✓'))),
  );
  const panel = panelOf(
    'settings',
    make(
      'div',
      'actions',
      keyed(
        'S',
        button('Save scenario', () => save(answer)),
      ),
      copy,
      keyed('K', button('Keys', showKeys)),
    ),
  );

  if (!session.lesson) {
    const changes = make('div', 'actions');
    if (answer.bugs.length > 0)
      changes.append(
        keyed(
          'B',
          button(answer.bug ? 'Change the bug' : 'Plant a bug', () => chooseBug(session)),
        ),
      );
    if (!answer.impossible.includes('add'))
      changes.append(
        ...offerButtons(session, [
          { name: 'add_new', key: 'A', text: 'Add a node', change: { do: 'add_new' } },
        ]),
      );
    changes.append(button('Start over', () => session.enqueue(() => session.begin(new URLSearchParams()))));
    panel.append(changes);
  }

  if (!session.guide) {
    const runsOn = toggle('Run on after an action', session.runsOn, () => {
      session.runsOn = !session.runsOn;
      player.show();
    });
    panel.append(make('div', 'actions', keyed('R', runsOn)), ...deeds(session));
  }

  // No command prints the digest of a solution's run.
  if (!lab)
    panel.append(make('p', 'aside', 'Digest of the whole run: ', make('code', 'digest', answer.digest)));
  return panel;
}

/**
 * The faults and requests that have been played, each with a button that takes it back.
 * @param {Session} session
 */
function deeds(session) {
  const { version, player } = session.current;
  const scripted = headUpTo(player.head, player.horizon).faults.filter((fault) => fault.place !== null);
  const faults = scripted.map((fault) => {
    const end =
      fault.is_moment || fault.to === null || fault.to - fault.from < 1e3
        ? ''
        : `, until ${moment(fault.to)}`;
    return {
      at: fault.from,
      text: faultName(fault) + end,
      change: { do: 'forget_fault', place: fault.place },
    };
  });
  const write = lab ? 'command' : 'write';
  const requests = version.answer.requests.map(([at, node, reads], place) => ({
    at,
    text: `${reads ? 'read' : write} at ${nameOf(node)}`,
    change: { do: 'forget_request', place },
  }));

  const played = [...faults, ...requests]
    .filter(({ at }) => at <= player.horizon)
    .sort((one, other) => one.at - other.at);
  const items = played.map(({ at, text, change }) => {
    const offer = { name: change.do, key: '', text: `Take back: ${text}`, change: { ...change, at: 0 } };
    return make(
      'li',
      '',
      button(`${moment(at)}: ${text}`, () => player.jump(at), 'plain'),
      button('✕', () => session.act(offer), '', offer.text),
    );
  });
  return items.length > 0 ? [make('h2', '', 'Actions so far'), make('ol', 'deeds', ...items)] : [];
}

/** @param {Answer} answer */
function save({ file, program, digest }) {
  const comment = lab
    ? 'Made with `squall lab --play`. To repeat it, name this file after `--play`. Node 1 is S0.'
    : `Made with \`squall play\`. \`${program} run\` gives the digest ${digest}.`;
  const href = URL.createObjectURL(
    new Blob([`// ${comment}\n${file}`], { type: 'application/octet-stream' }),
  );
  Object.assign(make('a'), { href, download: 'play.ron' }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

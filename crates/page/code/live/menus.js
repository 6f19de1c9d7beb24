// The dialogs of the live page: the lessons, the bugs and the keys.

import { definitions } from '../details.js';
import { button, make } from '../elements.js';
import { recall } from './memory.js';

/** @import { Session } from './session.js' */

/** A bug belongs to the last topic that its description matches. @type {[string, RegExp][]} */
const TOPICS = [
  ['Clients, clocks and messages', /./],
  ['The log', /entr|log\b|durable|acknowledge/i],
  ['Elections', /vote|election|campaign|quorum/i],
  ['Changes of members', /members|voters/i],
  ['Reads', /\bread|\blease\b/i],
  ['Snapshots', /snapshot/i],
];

const KEYS = [
  ['Space', 'plays or pauses, always'],
  ['← →', 'go back or skip to the next caption; with Shift, from record to record'],
  ['Enter, Page Down', 'go on in a lesson; Page Up goes back a step'],
  ['1 to 9', 'choose a node; then Shift and a number chooses its link'],
  ['N', 'chooses the next message on its way'],
  ['A letter', 'presses the button that shows it'],
  ['Escape', 'closes a panel'],
];

/**
 * Shows a dialog, which any of its buttons closes.
 * @param {string} title
 * @param {...Node} content
 */
function showDialog(title, ...content) {
  const dialog = make(
    'dialog',
    '',
    make(
      'div',
      'head',
      make('h1', '', title),
      button('✕', () => {}, '', 'Close'),
    ),
    ...content,
  );
  dialog.ariaLabel = title;
  dialog.addEventListener(
    'click',
    (event) => /** @type {Element} */ (event.target).closest('button') && dialog.close(),
  );
  dialog.addEventListener('close', () => {
    dialog.remove();
    // The focus has returned to the opener, where Enter would open the dialog again.
    /** @type {HTMLElement | null} */ (document.querySelector('.card'))?.focus({ preventScroll: true });
  });

  // The arrow keys go round the buttons and summaries that are on show.
  dialog.addEventListener('keydown', (event) => {
    const direction = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!direction) return;
    event.preventDefault();
    const stops = [
      .../** @type {NodeListOf<HTMLElement>} */ (
        dialog.querySelectorAll('summary, button:not(details:not([open]) *)')
      ),
    ];
    stops.at((stops.findIndex((stop) => stop === event.target) + direction) % stops.length)?.focus();
  });

  document.body.append(dialog);
  dialog.showModal();
  /** @type {HTMLElement | null} */ (dialog.querySelector('[aria-current=true]'))?.focus();
}

/** @param {Session} session */
export function chooseLesson(session) {
  session.keepWork();
  const free = button('', () => session.freePlay());
  free.append(make('i', '', '▶'), 'Free play');

  const lessons = session.current.version.answer.lessons.map((title, place) => {
    const number = place + 1;
    const item = button('', () => (location.hash = `lesson=${number}`));
    const step = Number(new URLSearchParams(recall(`lesson ${number}`)).get('step'));
    const mark = recall(`solved ${number}`)
      ? make('span', 'tick good', '✓ solved')
      : make('span', 'faint', step > 1 ? `at step ${step}` : '');
    item.append(make('i', '', String(number)), title, mark);
    return item;
  });

  const all = [free, ...lessons];
  all[session.lesson ?? 0].ariaCurrent = 'true';
  showDialog('Lessons', make('div', 'menu', ...all));
}

/**
 * A sentence of the reference, with the names of settings as plain words.
 * @param {string} meaning
 */
export function bugText(meaning) {
  return meaning.replaceAll('`', '').replaceAll('_', ' ');
}

/** @param {Session} session */
export function chooseBug(session) {
  const { bug: planted, bugs, bug_meanings } = session.current.version.answer;
  const choice = (/** @type {string | null} */ bug, /** @type {string} */ text) => {
    const offer = {
      name: 'plant',
      key: '',
      text: bug ? 'Plant the bug' : 'Remove the bug',
      change: { do: 'plant', at: 0, bug },
    };
    const item = button(text, () => {
      session.screen.view = '';
      session.act(offer);
    });
    return Object.assign(item, { ariaCurrent: String(bug === planted) });
  };

  const groups = TOPICS.map(([topic]) => make('details', '', make('summary', '', topic)));
  for (const bug of bugs) {
    const group = groups[TOPICS.findLastIndex(([, pattern]) => pattern.test(bug_meanings[bug]))];
    group.append(choice(bug, bugText(bug_meanings[bug])));
    group.open ||= bug === planted;
  }

  const note = make(
    'p',
    'faint',
    'A bug is in every node, from the start of the run. Most do harm only after a fault.',
  );
  showDialog('Plant a bug', note, make('div', 'bugs', choice(null, 'No bug'), ...groups));
}

export function showKeys() {
  showDialog('Keys', definitions(KEYS));
}

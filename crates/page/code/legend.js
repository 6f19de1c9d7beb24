// Says what the shapes and words on the stage mean. A rare one is listed only once the run has shown it.

import { SWITCH } from './defences.js';
import { SHAPES, outline } from './dots.js';
import { draw, make } from './elements.js';
import { lab } from './lab.js';
import { Kind } from './records.js';

export class Legend {
  /** @param {Film} film */
  constructor(film) {
    this.items = entriesOf(film).map(([look, path, text, since]) => {
      const item = make('li', since > 0 ? '' : 'basic');
      if (path) {
        const icon = draw('svg', { viewBox: '-10 -10 20 20', 'aria-hidden': 'true' }, item);
        draw('path', { class: look, d: path }, icon);
      }
      item.append(text);
      return { item, since };
    });
    this.element = make('ul', 'legend');
  }

  /** @param {number} horizon */
  show(horizon) {
    const known = this.items.filter(({ since }) => since <= horizon).map(({ item }) => item);
    if (known.length !== this.element.childElementCount) this.element.replaceChildren(...known);
  }
}

/**
 * @param {Film} film
 * @returns {[look: string, path: string, text: string, since: number][]}
 */
function entriesOf({ run, flights, calls, breakers }) {
  const first = (/** @type {(flight: Flight) => boolean} */ fits) =>
    Math.min(...[flights, calls].map(({ all }) => all.find(fits)?.start ?? Infinity));
  const firstOfFamily = (/** @type {Family} */ family) =>
    first((flight) => run.messages[flight.kind].family === family);
  const firstRecord = (/** @type {number} */ kind) => run.time[run.kind.indexOf(kind)] ?? Infinity;
  const firstHalfOpen = breakers.find((period) => period.isHalfOpen)?.from ?? Infinity;
  const outsideLab = lab ? Infinity : 0;

  return [
    ['vote', outline('vote', false), 'RequestVote', 0],
    ['grant', SHAPES.grant, 'vote', 0],
    ['heartbeat', outline('entries', true), 'heartbeat', outsideLab],
    ['entries', outline('entries', false), 'AppendEntries', 0],
    ['entries reply', outline('entries', false), 'reply', 0],
    ['snapshot', outline('snapshot', false), 'InstallSnapshot', firstOfFamily('snapshot')],
    [
      'other',
      outline('other', false),
      lab ? 'other RPC' : 'other RPC (ReadIndex, …)',
      firstOfFamily('other'),
    ],
    ['client', outline('client', false), 'client', outsideLab],
    ['retry', SHAPES.retry, 'retry', first((flight) => flight.isRetry)],
    ['gone', SHAPES.gone, 'lost', 0],
    ['altered', SHAPES.altered, 'corrupted', firstRecord(Kind.altered)],
    ['rejected', SHAPES.rejected, 'rejected', firstRecord(Kind.rejected)],
    ['switch', SWITCH.open, 'open breaker', breakers[0]?.from ?? Infinity],
    ['switch', SWITCH.halfOpen, 'half open', firstHalfOpen],
    ['wire cut', 'M-10 0H11', 'cut link', firstRecord(Kind.cut)],
    ['', '', 'ring: election timer', outsideLab],
    ['', '', 'shed: turned away by a full inbox', run.gauges.firstMove('shed')],
  ];
}

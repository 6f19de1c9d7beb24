// The caption of the moment, and the list of all captions and outages up to the horizon.

import { button, labelled, make, setText } from './elements.js';
import { countTimesUpTo } from './state.js';
import { moment, troubleNote, troubleReason } from './words.js';

/** @import { Player } from './player.js' */

/** The list of captions shows this many at a time. */
const LISTED = 200;

/**
 * So many captions before and after the current one are laid out at once, to find its place. The others wait
 * until they come into view.
 */
const NEAR = 8;

export class Captions {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    this.current = player.film.story[0];
    /** The caption in the panel. @type {Caption | null} */
    this.shown = null;
    /** All that the list may show, in order. */
    this.lines = linesOf(player.film);
    /** The counts in the list, each with the times that it counts. @type {Map<HTMLElement, number[]>} */
    this.counts = new Map();
    /** Which lines the list has, and which of them it marks. */
    this.listed = '';
    this.marked = -1;

    this.text = labelled(make('div'), 'status', 'What happens at this moment');
    this.whyButton = button('Why?', () => player.pick({ record: this.current.record }));
    this.panel = make('section', 'panel caption', this.text, this.whyButton);
    this.list = make('ol');
    this.listPanel = make('section', 'panel story', make('h2', '', 'What happened'), this.list);
  }

  show() {
    const { story } = this.player.film;
    const place = story.findLastIndex((caption) => this.player.order(caption) <= 0);
    const caption = story[place];
    this.current = caption;
    if (this.listPanel.isConnected) this.showList();
    if (caption === this.shown) return;

    this.shown = caption;
    this.panel.className = `panel caption ${caption.kind}`;
    this.text.replaceChildren(
      make('strong', '', caption.title),
      make('time', '', moment(caption.at)),
      make('p', '', caption.text),
    );
    this.whyButton.hidden = !caption.record;
  }

  showList() {
    const { horizon, time } = this.player;
    // Only its end shows that something is an outage, and why.
    const lines = this.lines.filter((line) => ('to' in line ? line.to : line.at) <= horizon);
    const known = lines.length;

    // An outage is marked if it has begun since the current caption.
    const place = lines.findLastIndex((line) =>
      'to' in line ? this.current.at < line.at && line.at <= time : line === this.current,
    );

    // The list moves by half its length, so that it is seldom made anew.
    const half = LISTED / 2;
    const first = Math.max(0, Math.min(known - LISTED, (Math.round(place / half) - 1) * half));
    const end = Math.min(known, first + LISTED);

    const listed = `${first} ${end} ${known}`;
    if (listed !== this.listed) {
      this.listed = listed;
      this.marked = -1;
      this.counts.clear();
      const items = lines
        .slice(first, end)
        .map((line) => ('to' in line ? this.troubleItem(line) : this.storyItem(line)));
      this.list.replaceChildren(...items);
    }

    for (const [count, repeats] of this.counts) {
      const times = 1 + countTimesUpTo(repeats, horizon);
      setText(count, times > 1 ? `${times} times` : '');
    }

    if (place === this.marked) return;
    this.marked = place;

    this.list.querySelector('[aria-current]')?.removeAttribute('aria-current');
    const item = /** @type {HTMLElement} */ (this.list.children[place - first]);
    item.firstElementChild?.setAttribute('aria-current', 'true');
    const near = [...this.list.children].slice(Math.max(0, place - first - NEAR), place - first + NEAR);
    for (const neighbour of near) neighbour.classList.add('near');
    this.list.scrollTop = item.offsetTop - this.list.clientHeight / 2;
  }

  /** @param {Caption} caption */
  storyItem(caption) {
    const item = button(
      '',
      () => {
        this.player.choose(null);
        this.player.jump(caption.at, caption.record);
      },
      'plain',
    );
    const title = make('span', '', caption.title);
    if (caption.repeats) this.counts.set(title.appendChild(make('small')), caption.repeats);
    item.append(make('time', '', moment(caption.at)), title);
    return make('li', caption.kind, item);
  }

  /** @param {Trouble} period */
  troubleItem(period) {
    const note = troubleNote(period);
    const show = () => {
      this.player.jump(period.from);
      this.player.choose(note);
    };
    const item = button('', show, 'plain');
    item.append(
      make('time', '', moment(period.from)),
      make('span', '', note.title, make('small', '', troubleReason(period))),
    );
    return make('li', 'outage', item);
  }
}

/**
 * The captions and the troubles of a run by their beginnings. At the same moment, captions go first.
 * @param {Film} film
 */
function linesOf({ run, story }) {
  const { leaderless, outages, slow_periods } = run.head;
  const troubles = [...leaderless, ...outages, ...slow_periods].map((period) => ({
    ...period,
    at: period.from,
  }));
  return [...story, ...troubles].sort((one, other) => one.at - other.at);
}

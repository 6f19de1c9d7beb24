// The caption of the moment, and the list of all captions up to the horizon.

import { button, labelled, make } from './elements.js';
import { moment } from './words.js';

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
    /** Which captions the list has, and which of them it marks. */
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
    if (this.listPanel.isConnected) this.showList(place);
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

  /** @param {number} place that of the current caption */
  showList(place) {
    const { film, horizon } = this.player;
    const known = film.story.findLastIndex((caption) => caption.at <= horizon) + 1;
    // The list moves by half its length, so that it is seldom made anew.
    const half = LISTED / 2;
    const first = Math.max(0, Math.min(known - LISTED, (Math.round(place / half) - 1) * half));
    const end = Math.min(known, first + LISTED);

    const listed = `${first} ${end}`;
    if (listed !== this.listed)
      this.list.replaceChildren(...film.story.slice(first, end).map((caption) => this.storyItem(caption)));
    else if (place === this.marked) return;
    this.listed = listed;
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
    item.append(make('time', '', moment(caption.at)), make('span', '', caption.title));
    return make('li', caption.kind, item);
  }
}

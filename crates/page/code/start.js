// Starts a page.

import { make } from './elements.js';

/** @import { Player } from './player.js' */

/** @type {Player | null} */
let shown = null;

/**
 * Lets a player take the keys. The browser's console and the tests find it as `player`.
 * @param {Player} player
 */
export function putOnShow(player) {
  if (shown) shown.isPlaying = false;
  shown = player;
  Object.assign(globalThis, { player });
}

/**
 * Starts a page, and passes keys and changes of colour on to its player.
 * @param {(page: HTMLElement) => Promise<void>} open shows what the address asks for
 */
export async function start(open) {
  const page = /** @type {HTMLElement} */ (document.getElementById('page'));
  addEventListener('hashchange', () => open(page));
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => shown?.redraw());
  addEventListener('keydown', (event) => shown?.press(event));
  // Space plays wherever the focus is. Firefox would also press a button when the key comes up.
  addEventListener('keyup', (event) => event.key === ' ' && event.preventDefault());

  try {
    await open(page);
  } catch (error) {
    page.append(make('p', 'bad', `This browser can't show the page. One from 2023 or later can. (${error})`));
    throw error;
  }
  document.documentElement.dataset.ready = 'true';
}

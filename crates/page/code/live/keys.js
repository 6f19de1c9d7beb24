// The keys of the live page. A button names its key, so a key does exactly what a click on the screen does.

import { flightsAt, sendingOf } from '../flights.js';
import { linkNote } from '../stage.js';

/** @import { Session } from './session.js' */

/**
 * Gives a button a key, which the style sheet shows on it.
 * @param {string} key
 * @param {HTMLButtonElement} element
 */
export function keyed(key, element) {
  if (key) element.setAttribute('aria-keyshortcuts', key);
  return element;
}

/** @param {Session} session */
export function listenForKeys(session) {
  addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || !press(session, event)) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  });
}

/**
 * Returns whether the key was taken. The player gets the others.
 * @param {Session} session
 * @param {KeyboardEvent} event
 */
function press({ player, screen }, event) {
  if (!player || document.querySelector('dialog[open]')) return false;

  const node = Number(/^(?:Digit|Numpad)([1-9])$/.exec(event.code)?.[1]);
  if (node <= player.head.nodes) {
    const first = player.chosenNode;
    const isLink = event.shiftKey && first > 0 && first !== node;
    player.pick(isLink ? linkNote(player.film.run, player.state, first, node) : { node });
    return true;
  }

  if (event.key.toUpperCase() === 'N') {
    const flights = flightsAt(player.film, player.time);
    const chosen = flights.findIndex((flight) => flight.sent === sendingOf(player.film.run, player.event));
    if (flights.length > 0) player.pick({ record: flights[(chosen + 1) % flights.length].sent });
    return true;
  }

  if (event.key === 'Escape' && !player.chosen) {
    screen.open('');
    return true;
  }

  // Enter belongs to the control that the keyboard is on. A presenter's clicker sends Page Down in its place.
  const control = /** @type {Element} */ (event.target).closest(
    'button, summary, select, canvas, [role=button], .track',
  );
  if (event.key === 'Enter' && control) return false;
  const key = event.key === 'PageDown' ? 'Enter' : event.key;
  const target = document.querySelector(`[aria-keyshortcuts="${CSS.escape(key)}" i]:enabled`);
  if (target instanceof HTMLElement && !event.repeat) target.click();
  return target !== null;
}

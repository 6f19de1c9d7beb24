// Keeps what is on show in the address, so that a link shows the same.

/**
 * The address changes at most once in so many milliseconds. A change keeps the browser busy, so it waits for
 * the picture.
 */
const ADDRESS_DELAY = 100;

/**
 * The address that is still to be written, and the one in whose place.
 * @type {{hash: string, replaces: string} | null}
 */
let coming = null;

/** The address, with the changes that are still to be written. */
export function readAddress() {
  return new URLSearchParams((coming?.replaces === location.hash ? coming.hash : location.hash).slice(1));
}

/**
 * Replaces the address soon.
 * @param {URLSearchParams} address
 */
export function writeAddress(address) {
  if (!coming) setTimeout(flushAddress, ADDRESS_DELAY);
  coming = { hash: `#${address}`, replaces: location.hash };
}

/** Writes the address now, unless the user has gone to another one. */
export function flushAddress() {
  if (coming?.replaces === location.hash) history.replaceState(null, '', coming.hash);
  coming = null;
}

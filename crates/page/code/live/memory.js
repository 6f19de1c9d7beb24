// What the browser keeps for the user: ticks, right answers, the place in each lesson, the history of free
// play, and projector mode. A tab recalls what it has kept itself, or else what any tab has kept last.

/** In letters of scenarios. Browsers keep about five million for a site. */
const LONGEST_HISTORY = 2_000_000;

/** Stands in for the storage of a browser that refuses it. @type {Map<string, string>} */
const unsaved = new Map();

/** @param {string} name */
export function recall(name) {
  try {
    return (
      unsaved.get(name) ??
      sessionStorage.getItem(`squall ${name}`) ??
      localStorage.getItem(`squall ${name}`) ??
      ''
    );
  } catch {
    return '';
  }
}

/**
 * @param {string} name
 * @param {string} value
 */
export function keep(name, value) {
  try {
    for (const storage of [sessionStorage, localStorage]) storage.setItem(`squall ${name}`, value);
    unsaved.delete(name);
  } catch {
    unsaved.set(name, value);
  }
}

/**
 * Keeps the latest steps of free play that fit into the browser's storage.
 * @param {Past[]} steps the oldest first
 */
export function keepHistory(steps) {
  let letters = 0;
  const tooOld = steps.findLastIndex(({ scenario }) => (letters += scenario.length) > LONGEST_HISTORY);
  keep('history', `${location.pathname}#${JSON.stringify(steps.slice(tooOld + 1))}`);
}

/**
 * The steps that were kept. Those of another server may be for another implementation, and don't count.
 * @returns {Past[]}
 */
export function recallHistory() {
  const [kept, path] = [recall('history'), `${location.pathname}#`];
  return kept.startsWith(path) ? JSON.parse(kept.slice(path.length)) : [];
}

// What the browser keeps for the user: ticks, right answers, the place in each lesson, and projector mode.

/** Stands in for the storage of a browser that refuses it. @type {Map<string, string>} */
const unsaved = new Map();

/** @param {string} name */
export function recall(name) {
  try {
    return unsaved.get(name) ?? localStorage.getItem(`squall ${name}`) ?? '';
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
    localStorage.setItem(`squall ${name}`, value);
  } catch {
    unsaved.set(name, value);
  }
}

// Makes elements of HTML and SVG, and prepares canvases.

const SVG = 'http://www.w3.org/2000/svg';

/**
 * An element with its class, text or children.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} name
 * @param {string} [className]
 * @param {...(string | Node)} children
 * @returns {HTMLElementTagNameMap[T]}
 */
export function make(name, className = '', ...children) {
  const element = document.createElement(name);
  if (className) element.className = className;
  element.append(...children);
  return element;
}

/**
 * @param {string} text
 * @param {() => void} press
 * @param {string} [className]
 * @param {string} [label]
 */
export function button(text, press, className, label) {
  const element = make('button', className, text);
  element.type = 'button';
  if (label) element.setAttribute('aria-label', label);
  element.addEventListener('click', press);
  return element;
}

/**
 * Says what an element is to those who can't see it.
 * @template {HTMLElement} T
 * @param {T} element
 * @param {'slider' | 'img' | 'region' | 'status'} role
 * @param {string} label
 */
export function labelled(element, role, label) {
  element.setAttribute('role', role);
  element.setAttribute('aria-label', label);
  if (role === 'slider' || role === 'region') element.tabIndex = 0;
  return element;
}

/**
 * An element of SVG, which is added to its parent if it has one.
 * @param {string} name
 * @param {Record<string, string | number>} [attributes]
 * @param {Element} [parent]
 */
export function draw(name, attributes = {}, parent) {
  const element = document.createElementNS(SVG, name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, String(value));
  parent?.append(element);
  return element;
}

/** The name of each `Role`'s colour in the style sheet. */
export const ROLE_COLOURS = ['follower', 'pre', 'candidate', 'leader'];

/** The values that `style` has looked up. Cleared when the colours change. @type {Map<string, string>} */
export const styles = new Map();

/**
 * A colour or font of the page's style.
 * @param {string} name
 */
export function style(name) {
  const value =
    styles.get(name) ?? getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
  styles.set(name, value);
  return value;
}

/**
 * Makes a canvas as sharp as its screen. Returns its width and height in units of the page.
 * @param {HTMLCanvasElement} canvas
 */
export function fit(canvas) {
  const scale = window.devicePixelRatio || 1;
  const { clientWidth: width, clientHeight: height } = canvas;
  if (canvas.width !== Math.round(width * scale) || canvas.height !== Math.round(height * scale)) {
    canvas.width = Math.round(width * scale);
    canvas.height = Math.round(height * scale);
  }
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
  context.setTransform(scale, 0, 0, scale, 0, 0);
  context.clearRect(0, 0, width, height);
  return { context, width, height };
}

/**
 * Makes a shape work like a button.
 * @param {SVGElement} element
 * @param {() => void} press
 * @param {'click' | 'pointerdown'} [trigger]
 */
export function pressable(element, press, trigger = 'click') {
  element.setAttribute('role', 'button');
  element.tabIndex = 0;
  element.addEventListener(trigger, press);
  element.addEventListener('keydown', (event) => {
    if (event.key !== 'Enter') return;
    event.preventDefault();
    press();
  });
}

/**
 * @template Value
 * @param {[string, Value][]} options each with its text
 * @param {(value: Value) => void} choose
 */
export function dropDown(options, choose) {
  const list = make('select', '', ...options.map(([text]) => make('option', '', text)));
  list.addEventListener('change', () => choose(options[list.selectedIndex][1]));
  return list;
}

/**
 * Sets a text unless it is there already, which saves the browser a layout in each frame.
 * @param {Element} element
 * @param {string} text
 */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** The size of the page's font in pixels. In the live page it grows with the window. */
export function rem() {
  return parseFloat(getComputedStyle(document.documentElement).fontSize);
}

// What the stage shows of load and its defences: inboxes, rejected messages, waiting clients, and breakers.

import { byLink, effectOf } from './breakers.js';
import { draw, pressable, setText } from './elements.js';
import { ALL_CLIENTS } from './gauges.js';
import { CLIENTS, Role } from './records.js';
import { isDetailed } from './state.js';
import { nameOf } from './words.js';

/** @import { Gauge } from './gauges.js' */
/** @import { Stage } from './stage.js' */

/** The height of a line beside a node, and the width of an inbox. */
const LINE = 17;
const INBOX_WIDTH = 88;

/** The gauges that get a line of text. @type {Partial<Record<Gauge, string>>} */
const WORDS = { shed: 'shed', rejected: 'rejected', waiting: 'waiting', backingOff: 'backing off' };

/** The room between a node and the clients' breaker, for the requests that passed before it opened. */
const ROOM_FOR_PILES = 44;

/** A breaker is drawn as an electric switch, on a plate of this radius. */
export const SWITCH = { radius: 13, open: 'M-11 3H-6L4-7M6 3H11', halfOpen: 'M-11 3H-6L7-2M6 3H11' };

/**
 * The height that the gauges of a node may need in a run.
 * @param {Film} film
 */
export function heightOfGauges({ run, commands }) {
  // The layout of the live page must not give away what is to come.
  const mayMove = (/** @type {Gauge} */ gauge) => commands !== undefined || run.gauges.moves(gauge);
  const hasInbox = run.head.inboxes.some(Boolean);
  return LINE * [hasInbox, hasInbox && mayMove('shed'), mayMove('rejected')].filter(Boolean).length;
}

export class Defences {
  /** @param {Stage} stage */
  constructor(stage) {
    this.stage = stage;
    this.run = stage.film.run;
    this.nodes = stage.servers.map(({ gauges }, place) => gauges && this.drawGauges(place + 1, gauges));

    const { x, y } = stage.client;
    this.clients = draw('text', { class: 'gauge of-clients', x: x - 34, y: y - 22 }, stage.svg);
    const secondLine = stage.isLarge ? y + 32 : y - 38;
    this.backoff = draw('text', { class: 'gauge of-clients backoff', x: x - 34, y: secondLine }, stage.svg);

    this.leads = draw('g');
    stage.svg.prepend(this.leads);
    this.breakers = draw('g', {}, stage.svg);
    /** What the breakers were drawn from. They are drawn again only when that changes. */
    this.shownBreakers = '';
  }

  /**
   * Draws the gauges of a node, and returns the parts that change with time.
   * @param {number} node
   * @param {{x: number, y: number, direction: number}} place the first line, and whether the others follow
   *   below it (1) or above (-1)
   */
  drawGauges(node, { x, y, direction }) {
    const group = draw('g', { class: 'gauges', transform: `translate(${x} ${y})` }, this.stage.svg);
    const capacity = this.run.head.inboxes[node - 1];
    const inbox = capacity ? { capacity, ...drawInbox(group) } : null;
    const lines = (inbox ? [1, 2] : [0]).map((line) =>
      draw('text', { class: 'gauge loss', y: line * LINE * direction }, group),
    );
    return { group, inbox, lines };
  }

  /**
   * @param {State} state
   * @param {number} time
   */
  show(state, time) {
    const isKnown = isDetailed(this.run, time);
    const ofClients = (/** @type {Gauge[]} */ gauges) =>
      isKnown ? this.counts(gauges, ALL_CLIENTS, time).join(', ') : '';
    setText(this.clients, ofClients(['waiting', 'rejected']));
    setText(this.backoff, ofClients(['backingOff']));

    for (const [place, parts] of this.nodes.entries()) {
      if (!parts) continue;
      parts.group.style.display = isKnown ? '' : 'none';
      const losses = this.counts(['shed', 'rejected'], place + 1, time);
      parts.lines.forEach((line, number) => setText(line, losses[number] ?? ''));
      if (!parts.inbox) continue;

      const { capacity, level, text } = parts.inbox;
      const messages = this.run.gauges.read('inbox', place + 1, time);
      level.setAttribute('width', (Math.min(1, messages / capacity) * INBOX_WIDTH).toFixed(1));
      setText(text, `inbox ${messages.toLocaleString('en')}`);
    }

    this.showBreakers(state, time);
  }

  /**
   * The gauges that are not at zero, in words.
   * @param {Gauge[]} gauges
   * @param {number} owner
   * @param {number} time
   */
  counts(gauges, owner, time) {
    return gauges.flatMap((gauge) => {
      const value = this.run.gauges.read(gauge, owner, time);
      return value > 0 ? [`${value.toLocaleString('en')} ${WORDS[gauge]}`] : [];
    });
  }

  /**
   * @param {State} state
   * @param {number} time
   */
  showBreakers(state, time) {
    // A node that has stepped down keeps its breakers, but sends nothing that they could hold back.
    const matters = (/** @type {number} */ owner) =>
      owner > CLIENTS || state.servers[owner - 1].role === Role.leader;
    const open = this.stage.film.breakers.filter(
      ({ owner, from, to }) => from <= time && time < to && matters(owner),
    );

    const key = open.map((period) => period.record).join();
    if (key === this.shownBreakers) return;
    this.shownBreakers = key;
    this.leads.replaceChildren();
    this.breakers.replaceChildren();
    for (const link of byLink(open)) this.drawBreaker(link);
  }

  /** @param {BreakerPeriod[]} link the breakers on one link that are not closed */
  drawBreaker(link) {
    const { stage } = this;
    const shown = link.find((period) => !period.isHalfOpen) ?? link[0];
    const isOfClients = shown.owner > CLIENTS;
    const from = stage.place(shown.owner);
    const to = stage.place(shown.peer);
    if (isOfClients) draw('line', { class: 'lead', x1: from.x, y1: from.y, x2: to.x, y2: to.y }, this.leads);

    // A breaker stands at its owner, clear of the messages that wait at its peer. But the links of the
    // clients are far enough apart only near the nodes.
    const distance = Math.hypot(to.x - from.x, to.y - from.y);
    const radius = SWITCH.radius * stage.size;
    const way = isOfClients
      ? 1 - (stage.clearance(shown.peer, 0) + ROOM_FOR_PILES * stage.size + radius) / distance
      : (stage.clearance(shown.owner, (to.y - from.y) / distance) + (stage.isLarge ? radius : radius / 2)) /
        distance;
    const x = from.x + way * (to.x - from.x);
    const y = from.y + way * (to.y - from.y);
    const transform = `translate(${x} ${y}) scale(${Math.max(stage.size, 0.5)})`;

    const note = { title: describe(link), text: effectOf(shown), record: shown.record };
    const look = shown.isHalfOpen ? 'breaker half-open' : 'breaker';
    const group = draw('g', { class: look, transform, 'aria-label': note.title }, this.breakers);
    draw('title', {}, group).textContent = note.title;
    draw('circle', { r: SWITCH.radius }, group);
    draw('path', { class: 'switch', d: shown.isHalfOpen ? SWITCH.halfOpen : SWITCH.open }, group);
    if (link.length > 1) draw('text', { y: 2 * SWITCH.radius }, group).textContent = `×${link.length}`;
    pressable(group, () => stage.pick(note));
  }
}

/** @param {Element} parent */
function drawInbox(parent) {
  const box = { x: -INBOX_WIDTH / 2, y: -12, height: LINE - 1, rx: 3 };
  draw('rect', { ...box, class: 'inbox', width: INBOX_WIDTH }, parent);
  return {
    level: draw('rect', { ...box, class: 'level' }, parent),
    text: draw('text', { class: 'gauge' }, parent),
  };
}

/**
 * Whose breakers on a link are open, and whose half open.
 * @param {BreakerPeriod[]} link
 */
function describe(link) {
  const states = [false, true].flatMap((isHalfOpen) => {
    const some = link.filter((period) => period.isHalfOpen === isHalfOpen);
    if (some.length === 0) return [];
    const owners = some.length === 1 ? nameOf(some[0].owner) : `${some.length} clients`;
    return [`${isHalfOpen ? 'half open' : 'open'} at ${owners}`];
  });
  return `The circuit breaker for ${nameOf(link[0].peer)} is ${states.join(', and ')}`;
}

// The messages on the stage. Those that would cover each other form piles in front of their receiver.

import { draw, pressable, setText } from './elements.js';
import { SHORT_FLIGHT, flightsAt, rejectedAt } from './flights.js';
import { CLIENTS } from './records.js';
import { capital, counted, sayMessage } from './words.js';

/** @import { Stage } from './stage.js' */

/** A link with more messages in one direction is crowded, and only its latest few are drawn singly. */
const MOST_ON_LINK = 6;
const SINGLES_IN_CROWD = 3;

/** More single messages than this are no picture. */
const MOST_SINGLES = 600;

/** The part of its way at which a message stops that its receiver rejects. */
const REJECTED_AT = 0.88;

/** A message keeps this far to one side of its link, so that a request and its reply do not meet. */
const ASIDE = 6;

/** The plate of a pile: its height, and the widths of its shape and of each digit of its count. */
const PILE = { height: 18, shape: 23, digit: 9 };

/** Outlines that differ without colour, too. */
export const SHAPES = {
  grant: 'M0-9L8 6H-8Z',
  retry: 'M-3-8H3V-3H8V3H3V8H-3V3H-8V-3H-3Z',
  gone: 'M-6-6L6 6M6-6L-6 6',
  altered: 'M3-9L-7 2H-1L-3 9L7-2H1Z',
  rejected: 'M-5.5 5.5A7.8 7.8 0 1 1 5.5-5.5A7.8 7.8 0 1 1-5.5 5.5L5.5-5.5',
};

/**
 * The shape of a message: its outline around (0, 0).
 * @param {Family} family
 * @param {boolean} isHeartbeat
 */
export function outline(family, isHeartbeat) {
  if (family === 'vote') return 'M0-8L8 0L0 8L-8 0Z';
  if (family === 'snapshot') return 'M-8-8H8V8H-8Z';

  // A circle is two arcs.
  const radius = isHeartbeat ? 4 : 6;
  const arcTo = `A${radius} ${radius} 0 1 1`;
  return `M${-radius} 0${arcTo} ${radius} 0${arcTo} ${-radius} 0Z`;
}

/**
 * The class and the outline of a message at a moment.
 * @param {Film} film
 * @param {Flight} flight
 * @param {number} time
 */
function lookOf(film, flight, time) {
  // A lost message turns into a cross just before its end.
  if (flight.isLost && flight.end - time < film.flights.usual * 0.12)
    return { look: 'gone', shape: SHAPES.gone };
  if (flight.rejectedBy && flight.end <= time) return { look: 'rejected', shape: SHAPES.rejected };
  if (flight.isAltered) return { look: 'altered', shape: SHAPES.altered };
  if (flight.isRetry) return { look: 'retry', shape: SHAPES.retry };
  if (flight.grants) return { look: 'grant', shape: SHAPES.grant };

  const { family, isReply } = film.run.messages[flight.kind];
  const look = flight.isHeartbeat ? 'heartbeat' : family;
  return { look: isReply ? `${look} reply` : look, shape: outline(family, flight.isHeartbeat) };
}

export class Dots {
  /** @param {Stage} stage */
  constructor(stage) {
    this.stage = stage;
    this.film = stage.film;
    this.scale = Math.max(stage.size, 0.5);
    this.pauses = this.film.run.head.faults.filter((fault) => ['pause', 'suspend'].includes(fault.action));
    /** The stacks of piles in this frame, each by its centre. @type {Box[]} */
    this.stacks = [];
    this.element = draw('g', {}, stage.svg);
  }

  /**
   * Draws the messages on their way. It reuses the elements of the last frame.
   * @param {number} time
   */
  show(time) {
    const flights = new Set([...flightsAt(this.film, time), ...rejectedAt(this.film, time)]);
    const linkOf = (/** @type {Flight} */ { from, to }) =>
      `${Math.min(from, CLIENTS)} ${Math.min(to, CLIENTS)}`;

    // Earlier links get the better places for their piles, so the order must not change between frames.
    this.stacks = [];
    const links = grouped(flights, linkOf)
      .sort(([one], [other]) => one.from - other.from || one.to - other.to)
      .map((link) => this.arrange(link, time));
    const singles = links.flatMap((link) => link.singles).slice(0, MOST_SINGLES);
    const dots = [...singles, ...links.flatMap((link) => link.piles)];

    while (this.element.childElementCount > dots.length) this.element.lastElementChild?.remove();
    dots.forEach((dot, place) => this.showDot(this.element.children[place] ?? this.drawDot(), dot, time));
  }

  /**
   * Places the messages of one direction of a link. Those that wait get one pile for each shape.
   * @param {Flight[]} link the latest first
   * @param {number} time
   * @returns {{singles: Dot[], piles: Dot[]}}
   */
  arrange(link, time) {
    const isCrowded = link.length > MOST_ON_LINK;
    const singles = [];
    const piled = [];
    for (const flight of link) {
      // A message is recorded as arrived only when its receiver gets to it, which may be much later.
      const mayWait = isCrowded || this.meetsPause(flight);
      const duration = Math.min(flight.end - flight.start, mayWait ? this.film.flights.usual : Infinity);
      const isRejected = flight.rejectedBy && time >= flight.end;
      const progress = isRejected ? REJECTED_AT : (time - flight.start) / duration;

      const hasRoom = !isCrowded || singles.length < SINGLES_IN_CROWD;
      if (progress <= 1 && hasRoom) singles.push({ flight, count: 1, ...this.positionOf(flight, progress) });
      else piled.push(flight);
    }

    const piles = grouped(piled.reverse(), (flight) => lookOf(this.film, flight, time).look);
    return { singles, piles: piles.length > 0 ? this.stack(piles) : [] };
  }

  /**
   * Whether the receiver is frozen at some time of a message's way.
   * @param {Flight} flight
   */
  meetsPause({ to, start, end }) {
    return this.pauses.some(
      (pause) => pause.nodes.includes(to) && pause.from < end && start < (pause.to ?? Infinity),
    );
  }

  /**
   * Puts the piles of a link above each other, in front of their receiver.
   * @param {Flight[][]} piles each with its oldest message first
   */
  stack(piles) {
    // A fixed order keeps the piles from changing places as their messages are served.
    piles.sort(
      ([one], [other]) =>
        one.kind - other.kind || +one.isRetry - +other.isRetry || +one.isHeartbeat - +other.isHeartbeat,
    );

    const { from, along, start, end } = this.wayOf(piles[0][0]);
    const width = widthOfPile(Math.max(...piles.map((pile) => pile.length))) * this.scale;
    const line = PILE.height * this.scale;
    const height = line * piles.length;
    const boxAt = (/** @type {number} */ way) => ({
      x: from.x + along.x * way,
      y: from.y + along.y * way,
      width,
      height,
    });

    // Links meet at their receiver, so a stack may have to step back from those of other links.
    let way = end - Math.hypot(along.x * width, along.y * height) / 2;
    while (way > start + line && this.stacks.some((other) => overlap(other, boxAt(way)))) way -= line / 2;
    const box = boxAt(way);
    this.stacks.push(box);

    return piles.map((pile, place) => ({
      flight: pile[0],
      count: pile.length,
      x: box.x,
      y: box.y + (place - (piles.length - 1) / 2) * line,
    }));
  }

  /**
   * The line of a message: its sender's centre, its direction, and the distances of its start and its end.
   * @param {Flight} flight
   */
  wayOf(flight) {
    const { stage } = this;
    const from = stage.place(flight.from);
    const to = stage.place(flight.to);
    const distance = Math.hypot(to.x - from.x, to.y - from.y) || 1;
    const along = { x: (to.x - from.x) / distance, y: (to.y - from.y) / distance };
    const start = stage.clearance(flight.from, along.y);
    return { from, along, start, end: distance - stage.clearance(flight.to, -along.y) };
  }

  /**
   * Where a single message is drawn.
   * @param {Flight} flight
   * @param {number} progress from 0 to 1
   */
  positionOf(flight, progress) {
    const { from, along, start, end } = this.wayOf(flight);

    // It flies from edge to edge, or only half of the way if it is lost early.
    const isLostEarly = flight.isLost && flight.end - flight.start <= this.film.flights.usual * SHORT_FLIGHT;
    const way = start + (isLostEarly ? progress / 2 : progress) * (end - start);
    return { x: from.x + along.x * way - along.y * ASIDE, y: from.y + along.y * way + along.x * ASIDE };
  }

  drawDot() {
    const dot = draw('g', {}, this.element);
    draw('circle', { class: 'reach', r: 13 }, dot);
    draw('rect', { y: -PILE.height / 2, height: PILE.height, rx: PILE.height / 2 }, dot);
    draw('path', {}, dot);
    draw('text', { x: 7, y: 4.5 }, dot);

    // A moving message is gone before the button comes up again. The focus then stays on its details.
    pressable(dot, () => this.stage.pick({ record: Number(dot.dataset.record) }), 'pointerdown');
    dot.addEventListener('mousedown', (event) => event.preventDefault());
    return dot;
  }

  /**
   * @param {Element} element
   * @param {Dot} dot
   * @param {number} time
   */
  showDot(element, { flight, count, x, y }, time) {
    const { look, shape } = lookOf(this.film, flight, time);
    const record = look === 'rejected' ? flight.rejectedBy : flight.done || flight.sent;
    const isPile = count > 1;
    const others = isPile ? `, and ${counted(count - 1, 'more message')} like it` : '';
    element.setAttribute('transform', `translate(${x.toFixed(1)} ${y.toFixed(1)}) scale(${this.scale})`);
    element.setAttribute('class', `dot ${look}${isPile ? ' pile' : ''}`);
    element.setAttribute('data-record', String(record));
    element.setAttribute('aria-label', capital(sayMessage(this.film.run, flight.sent)) + others);

    const [, plate, path, text] = element.children;
    const width = isPile ? widthOfPile(count) : 0;
    plate.setAttribute('x', String(-width / 2));
    plate.setAttribute('width', String(width));
    path.setAttribute('d', shape);
    path.setAttribute('transform', isPile ? `translate(${(PILE.height - width) / 2} 0) scale(0.75)` : '');
    setText(text, isPile ? String(count) : '');
  }
}

/**
 * Whether two boxes, each given by its centre, overlap.
 * @param {Box} one
 * @param {Box} other
 */
function overlap(one, other) {
  return (
    2 * Math.abs(one.x - other.x) < one.width + other.width &&
    2 * Math.abs(one.y - other.y) < one.height + other.height
  );
}

/** @param {number} count */
function widthOfPile(count) {
  return PILE.shape + PILE.digit * String(count).length;
}

/**
 * Groups messages by a key, and keeps their order.
 * @param {Iterable<Flight>} flights
 * @param {(flight: Flight) => string} keyOf
 */
function grouped(flights, keyOf) {
  /** @type {Map<string, Flight[]>} */
  const groups = new Map();
  for (const flight of flights) {
    const key = keyOf(flight);
    const group = groups.get(key) ?? [];
    group.push(flight);
    groups.set(key, group);
  }
  return [...groups.values()];
}

// Who said what to whom: a line down for each server, time downwards, messages across.

import { SHAPES } from './dots.js';
import { ROLE_COLOURS, fit, style } from './elements.js';
import { flightsBetween } from './flights.js';
import { isHidden } from './lab.js';
import { CLIENTS, Kind, Role } from './records.js';
import { countUpTo } from './state.js';
import { digitsForStep, roundStep } from './timeline.js';
import { SECOND, lasting, nameOf } from './words.js';

/** Where the moment stands, from the top. */
const NOW = 0.6;
/** Height of the heading, and of time that is folded away, in pixels. */
const FOLD = 24;
/** A chain with more episodes shows its first and its last ones. */
const MOST_EPISODES = 6;
/** At most this many messages are drawn in each period on show. */
const MOST_FLIGHTS = 700;
/** The pixels beside the servers. The times stand at the left. */
const MARGIN = { left: 56, right: 20 };

/** The colour of each family of messages, by its name in the style sheet. */
const FAMILY_COLOURS = {
  vote: 'candidate',
  entries: 'entries',
  snapshot: 'fault',
  client: 'faint',
  other: 'fault',
};

/** The kinds of record that always get a mark. */
const NOTABLE = new Set([
  Kind.became,
  Kind.crashed,
  Kind.stopped,
  Kind.booted,
  Kind.paused,
  Kind.resumed,
  Kind.truncated,
  Kind.notable,
  Kind.newLearner,
  Kind.promotion,
  Kind.handover,
]);

/** The kinds of record that get no mark for being lit up. */
const ROUTINE = new Set([Kind.sent, Kind.delivered, Kind.held, Kind.flushed, Kind.lost, Kind.voted]);

export class Diagram {
  /**
   * @param {HTMLCanvasElement} canvas
   * @param {Film} film
   * @param {Stretch[][]} lanes what each server was, from when to when
   */
  constructor(canvas, film, lanes) {
    this.canvas = canvas;
    this.film = film;
    this.lanes = lanes;
    /** How much time it shows. */
    this.span = film.flights.usual * 14;
    /** What can be clicked. @type {{x1: number, y1: number, x2: number, y2: number, record: number}[]} */
    this.shapes = [];
    this.width = 0;
    this.bottom = 0;
    this.time = 0;
    /** The records of the chain that is lit up. @type {Set<number>} */
    this.lit = new Set();
    /**
     * The periods in which that chain has events, if they don't fit into `span`.
     * @type {[number, number][]}
     */
    this.episodes = [];
    /**
     * The periods on show, from top to bottom. The time between them is folded away.
     * @type {{from: number, to: number, top: number}[]}
     */
    this.parts = [];
    /** Pixels for a nanosecond. */
    this.scale = 1;
    /** The labels drawn. @type {(Box & {text: string})[]} */
    this.labels = [];
  }

  /**
   * Lights up records, and keeps those of `chain` in view.
   * @param {number[]} chain in order
   * @param {number[]} more
   */
  light(chain, more) {
    const { run, flights } = this.film;
    this.lit = new Set([...chain, ...more]);
    this.episodes = [];

    // A short chain fits into the usual view.
    const times = chain.map((record) => run.time[record - 1]);
    if (times.length === 0 || times[times.length - 1] - times[0] < this.span * (1 - NOW)) return;

    // Events that follow each other closely share an episode.
    const margin = flights.usual * 1.5;
    for (const time of times) {
      const last = this.episodes.at(-1);
      if (last && time - last[1] < 3 * margin) last[1] = time + margin;
      else this.episodes.push([time - margin, time + margin]);
    }
    this.episodes.splice(1, this.episodes.length - MOST_EPISODES);
  }

  /**
   * Chooses the periods to show: the whole chain while the moment is in it, or else the time around the
   * moment.
   */
  layOut() {
    const isInChain = this.episodes.some(([from, to]) => from <= this.time && this.time <= to);
    const periods = isInChain
      ? this.episodes
      : [[this.time - this.span * NOW, this.time + this.span * (1 - NOW)]];
    this.scale =
      (this.bottom - FOLD * periods.length) / periods.reduce((sum, [from, to]) => sum + to - from, 0);

    let bottom = 0;
    this.parts = periods.map(([from, to]) => {
      const top = bottom + FOLD;
      bottom = top + (to - from) * this.scale;
      return { from, to, top };
    });
  }

  /** @param {number} node */
  x(node) {
    const room = this.width - MARGIN.left - MARGIN.right;
    const { nodes } = this.film.run.head;
    return MARGIN.left + (room * (node - 0.5)) / nodes;
  }

  /**
   * Where a moment is drawn, in pixels from the top.
   * @param {number} time
   */
  y(time) {
    const lastBegun = this.parts.findLastIndex((part) => part.from <= time);
    const place = Math.max(0, lastBegun);
    const part = this.parts[place];
    const next = this.parts[place + 1];

    const isFoldedAway = next && time > part.to;
    if (isFoldedAway) return next.top - (FOLD * (next.from - time)) / (next.from - part.to);
    return part.top + (time - part.from) * this.scale;
  }

  /**
   * @param {number} time
   * @param {number} horizon nothing later is drawn
   */
  show(time, horizon) {
    this.time = time;
    const { context, width, height } = fit(this.canvas);
    if (width < 100) return;

    this.width = width;
    this.bottom = height;
    this.layOut();
    this.labels = [];
    this.shapes = [];
    context.font = '12px system-ui, sans-serif';
    context.textBaseline = 'middle';
    for (const part of this.parts) this.drawTime(context, part);

    context.save();
    context.beginPath();
    context.rect(0, 0, width, Math.min(height, this.y(horizon)));
    context.clip();
    this.drawLanes(context, horizon);
    const flights = this.flightsUpTo(horizon);
    for (const flight of flights) this.drawFlight(context, flight);
    context.restore();

    this.drawFolds(context);

    // A line across all servers marks the moment.
    context.strokeStyle = style('ink');
    context.lineWidth = 1.5;
    context.beginPath();
    context.moveTo(0, this.y(time));
    context.lineTo(width, this.y(time));
    context.stroke();

    // Marks come first, so that the labels of messages give way to them.
    for (const { from, to } of this.parts) this.drawMarks(context, { from, to: Math.min(to, horizon) });
    for (const flight of flights.toReversed()) this.labelFlight(context, flight);
    this.drawHeading(context);
  }

  /**
   * Writes the names of the servers, or of as many as fit.
   * @param {CanvasRenderingContext2D} context
   */
  drawHeading(context) {
    context.clearRect(0, 0, this.width, FOLD);
    context.fillStyle = style('ink');
    context.textAlign = 'center';
    context.font = '600 13px system-ui, sans-serif';
    const { nodes } = this.film.run.head;
    const nameWidth = 34;
    const every = Math.ceil((nodes * nameWidth) / (this.width - MARGIN.left - MARGIN.right));
    for (let node = 1; node <= nodes; node += every) context.fillText(nameOf(node), this.x(node), 12);
  }

  /**
   * Draws the grid of a period, with the seconds at each line.
   * @param {CanvasRenderingContext2D} context
   * @param {{from: number, to: number}} part
   */
  drawTime(context, { from, to }) {
    const { width } = this;
    const step = roundStep(this.bottom / this.scale, 10);
    const digits = digitsForStep(step);
    context.textAlign = 'left';
    context.lineWidth = 1;
    for (let tick = Math.max(0, Math.ceil(from / step) * step); tick <= to; tick += step) {
      const y = Math.round(this.y(tick)) + 0.5;
      context.strokeStyle = style('grid');
      context.beginPath();
      context.moveTo(0, y);
      context.lineTo(width, y);
      context.stroke();
      context.fillStyle = style('faint');
      context.fillText((tick / SECOND).toFixed(digits), 2, y - 8);
    }
  }

  /**
   * Draws a band between each two periods, which says how much time is left out.
   * @param {CanvasRenderingContext2D} context
   */
  drawFolds(context) {
    this.parts.slice(1).forEach((part, before) => {
      const box = {
        x: 0,
        y: part.top - FOLD,
        width: this.width,
        height: FOLD,
        text: `${lasting(part.from - this.parts[before].to)} later`,
      };
      context.fillStyle = style('disc');
      context.fillRect(box.x, box.y, box.width, box.height);
      context.fillStyle = style('ink');
      context.textAlign = 'center';
      context.fillText(box.text, this.width / 2, part.top - FOLD / 2);
      this.labels.push(box);
    });
  }

  /** @param {Flight} flight */
  isLit(flight) {
    return this.lit.has(flight.sent) || this.lit.has(flight.done);
  }

  /**
   * The messages in view. One that is still on its way at the horizon looks as if it took the usual time.
   * @param {number} horizon
   */
  flightsUpTo(horizon) {
    const { flights } = this.film;
    const inView = new Set(
      this.parts.flatMap(({ from, to }) =>
        flightsBetween(flights, from, Math.min(to, horizon), MOST_FLIGHTS),
      ),
    );
    return [...inView].map((flight) => {
      if (flight.end <= horizon) return flight;
      return {
        ...flight,
        end: Math.max(flight.start + flights.usual, horizon + flights.usual / 4),
        done: 0,
        isLost: false,
        rejectedBy: 0,
      };
    });
  }

  /**
   * Draws the line of each server, in the colour and the width of its role.
   * @param {CanvasRenderingContext2D} context
   * @param {number} horizon
   */
  drawLanes(context, horizon) {
    const from = this.parts[0].from;
    const to = this.parts[this.parts.length - 1].to;
    this.lanes.forEach((lane, place) => {
      for (const stretch of lane) {
        if (stretch.to < from || stretch.from > Math.min(to, horizon)) continue;
        const top = Math.max(20, this.y(stretch.from));
        const bottom = Math.min(this.bottom, this.y(stretch.to));

        const isAway = stretch.what === 'down' || stretch.what === 'paused';
        context.strokeStyle = style(isAway ? 'grid' : stretch.what);
        context.lineWidth = isAway ? 2 : 2 + 5 * stretch.height;
        context.setLineDash(isAway ? [3, 5] : []);
        context.beginPath();
        context.moveTo(this.x(place + 1), top);
        context.lineTo(this.x(place + 1), bottom);
        context.stroke();
        context.setLineDash([]);
      }
    });
  }

  /**
   * @param {CanvasRenderingContext2D} context
   * @param {Flight} flight
   */
  drawFlight(context, flight) {
    const kind = this.film.run.messages[flight.kind];
    const { x1, y1, x2, y2 } = this.lineOf(flight);

    // The mark of a lost message lies just before the line of its receiver.
    const lanesCrossed = Math.max(1, Math.abs(flight.to - flight.from));
    const part = flight.isLost ? 1 - 0.3 / lanesCrossed : 1;
    const x = x1 + (x2 - x1) * part;
    const y = flight.isLost ? y1 + (y2 - y1) * part : y2;

    const usualWidth = kind.family === 'vote' ? 2 : 1.3;
    context.globalAlpha = this.opacityOf(flight);
    context.strokeStyle = context.fillStyle = style(flightColour(flight, kind));
    context.lineWidth = this.isLit(flight) ? 3.5 : usualWidth;
    context.setLineDash(kind.isReply && !flight.grants ? [5, 3] : []);

    context.beginPath();
    context.moveTo(x1, y1);
    context.lineTo(x, y);
    context.stroke();
    context.setLineDash([]);
    this.drawEnd(context, flight, Math.atan2(y - y1, x - x1), x, y);
    context.globalAlpha = 1;

    this.shapes.push({ x1, y1, x2: x, y2: y, record: flight.done || flight.sent });
  }

  /**
   * The line from a message's sender to its receiver.
   * @param {Flight} flight
   */
  lineOf({ from, to, start, end }) {
    return { x1: this.x(from), y1: this.y(start), x2: this.x(to), y2: this.y(end) };
  }

  /**
   * A message is faint if others are lit up, or if it is still to be sent.
   * @param {Flight} flight
   */
  opacityOf(flight) {
    if (this.isLit(flight)) return 1;
    if (this.lit.size > 0) return 0.25;
    return flight.start > this.time ? 0.4 : 1;
  }

  /**
   * An arrow's head; a cross for a lost message, a bolt for a corrupted one.
   * @param {CanvasRenderingContext2D} context
   * @param {Flight} flight
   * @param {number} angle
   * @param {number} x
   * @param {number} y
   */
  drawEnd(context, flight, angle, x, y) {
    context.save();
    context.translate(x, y);
    context.rotate(angle);
    context.beginPath();
    if (flight.isLost) {
      context.moveTo(-5, -5);
      context.lineTo(5, 5);
      context.moveTo(5, -5);
      context.lineTo(-5, 5);
      context.lineWidth = 2;
      context.stroke();
    } else if (flight.isAltered) {
      context.translate(-8, 0);
      context.fill(new Path2D(SHAPES.altered));
    } else {
      context.moveTo(0, 0);
      context.lineTo(-9, -4);
      context.lineTo(-9, 4);
      context.fill();
    }
    context.restore();
  }

  /**
   * Labels a message of an election. While a chain is lit up, only its messages get labels.
   * @param {CanvasRenderingContext2D} context
   * @param {Flight} flight
   */
  labelFlight(context, flight) {
    const kind = this.film.run.messages[flight.kind];
    if (kind.family !== 'vote' || (this.lit.size > 0 && !this.isLit(flight))) return;

    const text = voteLabel(flight, kind);
    const { x1, y1, x2, y2 } = this.lineOf(flight);

    // The requests of one campaign share a label, beside their sender.
    const aside = (context.measureText(text).width / 2 + 12) * (x1 < this.width / 3 ? 1 : -1);
    const places = kind.isReply
      ? [0.25, 0.4, 0.55].map((part) => [x1 + (x2 - x1) * part, y1 + (y2 - y1) * part])
      : [[x1 + aside, y1 - 6]];
    this.label(context, text, flight.grants ? 'good' : 'ink', places);
  }

  /**
   * Writes a text around the first of these points at which it covers no other label and no mark, or not at
   * all.
   * @param {CanvasRenderingContext2D} context
   * @param {string} text
   * @param {string} colour
   * @param {number[][]} places
   */
  label(context, text, colour, places) {
    const width = context.measureText(text).width + 4;
    const height = 14;
    const isInside = (/** @type {Box} */ { x, y }) => x >= 0 && x + width <= this.width && y >= FOLD;
    const isFree = (/** @type {Box} */ box) => this.labels.every((other) => areApart(box, other));

    const options = places.map(([x, y]) => ({ x: x - width / 2, y: y - height / 2, width, height, text }));
    const box = options.find((option) => isInside(option) && isFree(option));
    if (!box) return;

    this.labels.push(box);
    context.fillStyle = style('panel');
    context.fillRect(box.x, box.y, width, height);
    context.fillStyle = style(colour);
    context.textAlign = 'left';
    context.fillText(text, box.x + 2, box.y + height / 2);
  }

  /**
   * What happens on a server: changes of role, crashes, and what is lit up.
   * @param {CanvasRenderingContext2D} context
   * @param {{from: number, to: number}} part
   */
  drawMarks(context, { from, to }) {
    const { run } = this.film;
    const first = countUpTo(run, from - 1);
    const last = countUpTo(run, to);

    const named = [];
    for (let at = first; at < last; at++) {
      const node = run.node[at];
      const isServer = node >= 1 && node < CLIENTS;
      if (!isServer || isHidden(run, at)) continue;

      const isLit = this.lit.has(at + 1);
      const isBroken = run.head.broken.some((rule) => rule.record === at + 1);
      const isNotable = isBroken || NOTABLE.has(run.kind[at]);
      const isStepOfChain = isLit && !ROUTINE.has(run.kind[at]);
      if (!isNotable && !isStepOfChain) continue;

      // One step of a server is one mark, which stands for its most telling record.
      const x = this.x(node);
      const y = this.y(run.time[at]);
      const before = this.shapes.at(-1);
      const hasMark = before?.x1 === x && before.x2 === x && before.y1 === y;
      if (hasMark && !isNotable) continue;

      const colour = markColour(run, at, isBroken);
      context.globalAlpha = this.lit.size > 0 && !isLit ? 0.35 : 1;
      context.fillStyle = style(colour);
      context.strokeStyle = style('panel');
      context.lineWidth = 2;
      context.beginPath();
      context.arc(x, y, isBroken ? 9 : 6, 0, 2 * Math.PI);
      context.fill();
      context.stroke();
      context.globalAlpha = 1;

      // An empty label keeps texts off the mark.
      this.shapes.push({ x1: x, y1: y, x2: x, y2: y, record: at + 1 });
      this.labels.push({ x: x - 5, y: y - 5, width: 10, height: 10, text: '' });
      if (isLit || this.lit.size === 0)
        named.push({ x, y, colour, text: isBroken ? 'rule broken' : markName(run, at) });
    }

    for (const { x, y, colour, text } of named.filter((mark) => mark.text)) {
      const aside = context.measureText(text).width / 2 + 12;
      this.label(context, text, colour, [
        [x + aside, y - 9],
        [x - aside, y - 9],
      ]);
    }
  }

  /**
   * The record that was drawn closest to a point; 0 if there is none near.
   * @param {number} x
   * @param {number} y
   */
  pick(x, y) {
    // In pixels. A mark counts as closer than it is, so that it wins over the lines that meet in it.
    const reach = 14;
    const bonusOfMark = 6;

    let closest = { distance: reach, record: 0 };
    for (const shape of this.shapes) {
      const isMark = shape.x1 === shape.x2 && shape.y1 === shape.y2;
      const distance = distanceToLine(x, y, shape) - (isMark ? bonusOfMark : 0);
      if (distance < closest.distance) closest = { distance, record: shape.record };
    }
    return closest.record;
  }
}

/**
 * The distance from a point to the nearest point between the ends of a line.
 * @param {number} x
 * @param {number} y
 * @param {{x1: number, y1: number, x2: number, y2: number}} line
 */
function distanceToLine(x, y, { x1, y1, x2, y2 }) {
  const dx = x2 - x1;
  const dy = y2 - y1;
  const squaredLength = dx * dx + dy * dy;

  // The nearest point lies at this part of the line, from 0 to 1.
  const projected = squaredLength === 0 ? 0 : ((x - x1) * dx + (y - y1) * dy) / squaredLength;
  const part = Math.max(0, Math.min(1, projected));
  return Math.hypot(x1 + part * dx - x, y1 + part * dy - y);
}

/**
 * @param {Box} one
 * @param {Box} other
 */
function areApart(one, other) {
  const isBeside = one.x > other.x + other.width || other.x > one.x + one.width;
  const isAboveOrBelow = one.y > other.y + other.height || other.y > one.y + one.height;
  return isBeside || isAboveOrBelow;
}

/**
 * @param {Flight} flight
 * @param {MessageKind} kind
 */
function flightColour(flight, kind) {
  if (flight.isLost || flight.isAltered) return 'vacant';
  if (flight.grants) return 'good';
  if (flight.isHeartbeat) return 'follower';
  return FAMILY_COLOURS[kind.family];
}

/**
 * @param {Flight} flight
 * @param {MessageKind} kind
 */
function voteLabel(flight, kind) {
  if (flight.grants) return 'yes';
  if (kind.isReply) return kind.isPreVote ? 'answer' : 'no';
  return kind.isPreVote ? 'PreVote' : 'RequestVote';
}

/**
 * @param {Run} run
 * @param {number} at
 * @param {boolean} isBroken whether the record breaks a rule
 */
function markColour(run, at, isBroken) {
  const kind = run.kind[at];
  if (kind === Kind.crashed || kind === Kind.stopped || kind === Kind.paused) return 'fault';
  if (isBroken) return 'vacant';
  return kind === Kind.became ? ROLE_COLOURS[run.became.role[at]] : 'ink';
}

/**
 * A word or two for the mark of a record; empty if it needs none.
 * @param {Run} run
 * @param {number} at
 */
function markName(run, at) {
  if (run.kind[at] === Kind.became) return run.became.role[at] === Role.leader ? 'elected' : '';
  if (run.kind[at] === Kind.committed) return `commits ${run.committed.index[at]}`;
  return (
    {
      [Kind.crashed]: 'crash',
      [Kind.stopped]: 'stops',
      [Kind.paused]: 'freezes',
      [Kind.cut]: 'link cut',
      [Kind.woke]: 'timer',
    }[run.kind[at]] ?? ''
  );
}

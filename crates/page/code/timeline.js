// The whole run from left to right: who led, what went wrong, what clients got.

import { ROLE_COLOURS, fit, style } from './elements.js';
import { headUpTo } from './film.js';
import { Kind, Outcome } from './records.js';
import { retryRows } from './retries.js';
import { countTimesUpTo } from './state.js';
import {
  capital,
  counted,
  faultName,
  lasting,
  moment,
  nameOf,
  say,
  troubleName,
  troubleNote,
  troubleReason,
} from './words.js';

/** The pixels left of the run, for the names of the rows, and those right of it. */
const GUTTER = 66;
const RIGHT_MARGIN = 8;

/** The heights of the parts of the timeline, in pixels. */
const HEIGHT = /** @type {const} */ ({ axis: 20, row: 19, gap: 6, answers: 38, curve: 44 });

/** The heights of a server's lane. A tall lane has room for all texts, and a medium one for the main ones. */
const LANE = /** @type {const} */ ({ tall: 21, medium: 16 });

const MOST_FAULT_ROWS = 3;

/** The width of a column in the bar charts, in pixels. */
const COLUMN = 4;

/** Zooming in ends at this many nanoseconds. */
const SHORTEST_SPAN = 1000;

/** How much of its lane a role fills, so that it shows without colour. */
const ROLE_SHARES = [0.22, 0.45, 0.75, 1];

/**
 * A round step of which at most `most` fit into a span.
 * @param {number} span
 * @param {number} most
 */
export function roundStep(span, most) {
  let step = 1;
  for (;;) {
    for (const factor of [1, 2, 5]) if (span / (step * factor) <= most) return step * factor;
    step *= 10;
  }
}

/**
 * The number of decimal places that seconds need to tell ticks apart.
 * @param {number} step the nanoseconds between two ticks
 */
export function digitsForStep(step) {
  const roundingError = 1e-9;
  return Math.max(0, Math.ceil(9 - Math.log10(step) - roundingError));
}

/**
 * The record that began a fault; 0 if the page lacks it.
 * @param {Run} run
 * @param {number} fault its place in `head.faults`
 */
function startOfFault(run, fault) {
  return (
    run.kind.findIndex((kind, at) => kind === Kind.faultStarted && run.faultStarted.fault[at] === fault) + 1
  );
}

export class Timeline {
  /**
   * @param {HTMLCanvasElement} canvas
   * @param {Film} film
   * @param {number} horizon
   */
  constructor(canvas, film, horizon) {
    this.canvas = canvas;
    this.film = film;
    this.width = 0;
    this.from = 0;
    this.to = Math.max(film.run.head.end, 1);

    this.head = headUpTo(film.run.head, horizon);
    this.allLanes = this.collectLanes();
    /** The lanes up to the horizon. */
    this.lanes = this.lanesUpTo(horizon);
    /** By term. @type {Map<number, Reign[]>} */
    this.reigns = new Map();
    for (const reign of film.run.head.reigns)
      this.reigns.set(reign.term, [...(this.reigns.get(reign.term) ?? []), reign]);
    this.answers = this.collectAnswers();
    this.retryRows = retryRows(film);
    this.faultRows = this.placeFaults();

    /** What can be clicked. @type {(Box & {choose: () => Choice})[]} */
    this.targets = [];
    /** The texts in the lanes. @type {(Box & {text: string})[]} */
    this.labels = [];
  }

  /**
   * Draws the run as far as this moment.
   * @param {number} horizon
   */
  reach(horizon) {
    this.head = headUpTo(this.film.run.head, horizon);
    this.lanes = this.lanesUpTo(horizon);
    this.draw();
  }

  /** @param {number} horizon */
  lanesUpTo(horizon) {
    const shorten = (/** @type {Stretch} */ stretch) => ({ ...stretch, to: Math.min(stretch.to, horizon) });
    return this.allLanes.map((lane) => lane.filter((stretch) => stretch.from <= horizon).map(shorten));
  }

  /** What each server was, from when to when. */
  collectLanes() {
    const { run, history } = this.film;
    return history.standings.map((standings) => {
      /** @type {Stretch[]} */
      const lane = [];
      for (const { at, state, role, term } of standings) {
        const what = state === 'up' ? ROLE_COLOURS[role] : state;
        const last = lane.at(-1);
        if (last?.what === what && last.term === term) continue;

        // A stretch lasts to the end of the run, unless the next one cuts it short.
        if (last) last.to = run.time[at];
        const height = state === 'up' ? ROLE_SHARES[role] : 1;
        lane.push({ from: run.time[at], to: run.head.end, what, height, term, record: at + 1 });
      }
      return lane;
    });
  }

  /** When clients had answers, and when they had none. */
  collectAnswers() {
    const { run } = this.film;
    const answers = [...run.head.tallies];
    for (let at = 0; at < run.count; at++) {
      if (run.kind[at] !== Kind.returned) continue;

      const isDone = run.returned.outcome[at] === Outcome.done;
      answers.push({ from: run.time[at], to: run.time[at], done: Number(isDone), failed: Number(!isDone) });
    }
    return answers;
  }

  /** The row of each fault: the first one that is free. If all are taken, faults overlap in the last row. */
  placeFaults() {
    const { faults, end } = this.film.run.head;
    const roomForMoment = end / 50;
    /** For each row. @type {number[]} */
    const takenUntil = [];

    return faults.map((fault) => {
      const freeRow = takenUntil.findIndex((until) => until <= fault.from);
      const row = freeRow >= 0 ? freeRow : Math.min(takenUntil.length, MOST_FAULT_ROWS - 1);
      const until = fault.is_moment ? fault.from + roomForMoment : (fault.to ?? end);
      takenUntil[row] = Math.max(takenUntil[row] ?? 0, until);
      return row;
    });
  }

  /**
   * Whether any part of a period is on show.
   * @param {number} from
   * @param {number} to
   */
  isInView(from, to) {
    return to >= this.from && from <= this.to;
  }

  /**
   * The left end and the width of the bar for a period. Ends that are out of view lie just beyond the edge.
   * @param {number} from
   * @param {number} to
   * @param {number} [leastWidth] keeps a short period visible
   */
  barOf(from, to, leastWidth = 2) {
    const left = Math.max(this.x(from), GUTTER - 2);
    const right = Math.min(this.x(to), this.width + 2);
    return { x: left, width: Math.max(leastWidth, right - left) };
  }

  /**
   * Where a moment is drawn, in pixels from the left.
   * @param {number} time
   */
  x(time) {
    return GUTTER + ((time - this.from) / (this.to - this.from)) * (this.width - GUTTER - RIGHT_MARGIN);
  }

  /** @param {number} x */
  timeAt(x) {
    const time = this.from + ((x - GUTTER) / (this.width - GUTTER - RIGHT_MARGIN)) * (this.to - this.from);
    return Math.max(0, Math.min(this.film.run.head.end, time));
  }

  /**
   * Shows this stretch of the run.
   * @param {number} from
   * @param {number} to
   */
  show(from, to) {
    const { end } = this.film.run.head;
    const span = Math.max(Math.min(to - from, end), Math.min(SHORTEST_SPAN, end));
    this.from = Math.max(0, Math.min(from, end - span));
    this.to = this.from + span;
    this.draw();
  }

  /**
   * @param {number} factor above 1 to see more of it
   * @param {number} around
   */
  zoom(factor, around) {
    this.show(around - (around - this.from) * factor, around + (this.to - around) * factor);
  }

  /**
   * What is drawn at a point, or close beside it.
   * @param {number} x
   * @param {number} y
   */
  pick(x, y) {
    const within = (/** @type {number} */ slack) =>
      this.targets.findLast(
        (other) =>
          x >= other.x - slack &&
          x <= other.x + other.width + slack &&
          y >= other.y &&
          y < other.y + other.height,
      );
    return (within(0) ?? within(5))?.choose() ?? null;
  }

  /**
   * Writes a text into a lane, unless another one is in its way.
   * @param {CanvasRenderingContext2D} context
   * @param {string} text
   * @param {number} x its left end
   * @param {number} y its middle
   * @param {string} [ground] the colour behind it, if it needs one
   */
  label(context, text, x, y, ground) {
    const box = { text, x: x - 3, y: y - 6, width: context.measureText(text).width + 6, height: 12 };
    const meets = (/** @type {Box} */ other) =>
      Math.abs(other.y - box.y) < box.height && other.x < box.x + box.width && box.x < other.x + other.width;
    if (this.labels.some(meets)) return;
    this.labels.push(box);

    const ink = context.fillStyle;
    if (ground) {
      context.fillStyle = style(ground);
      context.fillRect(box.x, box.y, box.width, box.height);
    }
    context.fillStyle = ink;
    context.textAlign = 'left';
    context.fillText(text, x, y);
  }

  /** The height of each server's lane. The lanes of a large cluster share about 400 pixels. */
  laneHeight() {
    const { nodes } = this.head;
    const isLive = this.film.commands !== undefined;
    if (nodes <= 7 && !isLive) return LANE.tall;
    if (nodes <= 15) return LANE.medium;
    return Math.max(3, Math.min(12, Math.floor(400 / nodes)));
  }

  /** Whether the page has all records only for some periods of the run. */
  get isExcerpt() {
    const { periods, end } = this.head;
    if (periods.length !== 1) return true;

    const [from, to] = periods[0];
    return from > 0 || to < end;
  }

  /** Whether clients have had an outage or a slow period up to the horizon. */
  get hasOutages() {
    return this.head.outages.length + this.head.slow_periods.length > 0;
  }

  /** Whether a circuit breaker has opened up to the horizon. */
  get hasBreakers() {
    return this.film.breakers[0]?.from <= this.head.end;
  }

  /** The rows of retries and backoff that have anything between the cold start and the horizon. */
  get countedRows() {
    const { reigns, election_timeout, end } = this.head;
    const settled = (reigns[0]?.from ?? 0) + election_timeout[1];
    return this.retryRows.filter(({ times }) => times[countTimesUpTo(times, settled)] <= end);
  }

  /** The number of columns in the bar charts, and the nanoseconds that each stands for. */
  get grid() {
    return {
      columns: Math.ceil((this.width - GUTTER) / COLUMN),
      timePerColumn: ((this.to - this.from) * COLUMN) / (this.width - GUTTER - RIGHT_MARGIN),
    };
  }

  /** Stacks the parts that this run has. Returns the top of each, and the whole height. */
  layOut() {
    const { head } = this;
    const usedRows = this.faultRows.slice(0, head.faults.length);
    const faultRows = usedRows.length > 0 ? Math.max(...usedRows) + 1 : 0;

    const outages = HEIGHT.axis;
    const leaderless = outages + (this.hasOutages ? HEIGHT.row : 0);
    const faults = leaderless + HEIGHT.row;
    const breakers = faults + faultRows * HEIGHT.row;
    const lanes = breakers + (this.hasBreakers ? HEIGHT.row : 0) + HEIGHT.gap;
    const answers = lanes + head.nodes * this.laneHeight() + HEIGHT.gap;
    const counts = answers + (head.clients > 0 ? HEIGHT.answers : 0);
    const curve = counts + this.countedRows.length * HEIGHT.row;
    const periods = curve + (head.likelihood ? HEIGHT.curve : 0);
    const height = periods + (this.isExcerpt ? HEIGHT.row : 0);
    return {
      tops: { outages, leaderless, faults, breakers, lanes, answers, counts, curve, periods },
      height,
    };
  }

  draw() {
    const { clients, likelihood } = this.head;
    const { tops, height } = this.layOut();
    const lane = this.laneHeight();
    const bottomOfLanes = tops.answers - HEIGHT.gap;

    this.targets = [];
    this.labels = [];
    this.canvas.style.height = `${height}px`;
    const { context, width } = fit(this.canvas);
    this.width = width;
    if (width < 2 * GUTTER) return;

    context.font = '12px system-ui, sans-serif';
    context.textBaseline = 'middle';
    this.drawAxis(context, height);

    // Bars that begin before the view must not reach into the gutter.
    context.save();
    context.beginPath();
    context.rect(GUTTER, 0, width - GUTTER, height);
    context.clip();

    this.drawOutages(context, tops, bottomOfLanes);
    this.drawFaults(context, tops, lane);
    this.drawBreakers(context, tops.breakers);
    for (const place of this.lanes.keys()) this.drawLane(context, place, tops.lanes + place * lane, lane);
    this.drawLags(context, tops.lanes, lane);
    if (clients > 0) this.drawAnswers(context, tops.answers);
    this.countedRows.forEach((row, place) => this.drawCounts(context, row, tops.counts + place * HEIGHT.row));
    if (likelihood) this.drawLikelihood(context, likelihood, tops.curve);
    this.drawBroken(context, tops.lanes, bottomOfLanes);
    if (this.isExcerpt) this.drawPeriods(context, tops.periods);
    context.restore();

    this.drawGutter(context, tops, lane);
  }

  /**
   * Marks the periods of which the page has all records.
   * @param {CanvasRenderingContext2D} context
   * @param {number} top
   */
  drawPeriods(context, top) {
    context.fillStyle = style('faint');
    for (const [from, to] of this.head.periods)
      context.fillRect(this.x(from), top + 6, Math.max(2, this.x(to) - this.x(from)), 8);
  }

  /**
   * Writes the name of each row at its left.
   * @param {CanvasRenderingContext2D} context
   * @param {ReturnType<Timeline['layOut']>['tops']} tops
   * @param {number} lane the height of a lane
   */
  drawGutter(context, tops, lane) {
    const { nodes, clients, faults, likelihood } = this.head;
    const right = GUTTER - 8;

    context.fillStyle = style('faint');
    context.textAlign = 'right';
    if (this.hasOutages) context.fillText('outages', right, tops.outages + HEIGHT.row / 2);
    context.fillText('no leader', right, tops.leaderless + HEIGHT.row / 2);
    if (faults.length > 0) context.fillText('faults', right, tops.faults + HEIGHT.row / 2);
    if (this.hasBreakers) context.fillText('breakers', right, tops.breakers + HEIGHT.row / 2);
    if (clients > 0) {
      context.fillText('served', right, tops.answers + 12);
      context.fillText('failed', right, tops.answers + 29);
    }
    for (const [place, { name }] of this.countedRows.entries())
      context.fillText(name, right, tops.counts + (place + 0.5) * HEIGHT.row);
    if (likelihood) context.fillText('risk', right, tops.curve + HEIGHT.curve / 2);
    if (this.isExcerpt) context.fillText('in full', right, tops.periods + 10);

    // If the lanes are lower than a line of text, only some get a name.
    const lanesPerName = Math.ceil(12 / lane);
    context.fillStyle = style('ink');
    for (let place = 0; place < nodes; place += lanesPerName)
      context.fillText(nameOf(place + 1), right, tops.lanes + place * lane + lane / 2);
  }

  /**
   * The share of runs that fail if they go on with other luck.
   * @param {CanvasRenderingContext2D} context
   * @param {[number, number, number][]} curve
   * @param {number} top
   */
  drawLikelihood(context, curve, top) {
    const bottom = top + HEIGHT.curve - 4;
    const points = curve.map(([time, failed, runs]) => [
      this.x(time),
      bottom - (failed / runs) * (HEIGHT.curve - 12),
    ]);
    context.fillStyle = context.strokeStyle = style('vacant');
    context.lineWidth = 1.5;
    context.beginPath();
    points.forEach(([x, y]) => context.lineTo(x, y));
    context.stroke();

    // Shade the area below the curve.
    context.lineTo(points[points.length - 1][0], bottom);
    context.lineTo(points[0][0], bottom);
    context.globalAlpha = 0.15;
    context.fill();
    context.globalAlpha = context.lineWidth = 1;

    // A click between two points tells of the earlier one.
    curve.slice(0, -1).forEach(([time, failed, runs], place) => {
      const [x, y] = points[place];
      context.fillRect(x - 2, y - 2, 4, 4);
      this.targets.push({
        x,
        y: top,
        width: Math.max(1, points[place + 1][0] - x),
        height: HEIGHT.curve,
        choose: () => ({
          title: `Risk at ${moment(time)}`,
          text:
            `Of ${runs} runs that go on from here with other luck, ${failed} fail in the same way. ` +
            'Where this curve jumps, the run was lost.',
          record: 0,
        }),
      });
    });
  }

  /**
   * @param {CanvasRenderingContext2D} context
   * @param {number} height
   */
  drawAxis(context, height) {
    const span = this.to - this.from;
    const pixelsPerTick = 95;
    const step = roundStep(span, Math.max(2, (this.width - GUTTER) / pixelsPerTick));
    const digits = digitsForStep(step);

    context.textAlign = 'center';
    for (let tick = Math.ceil(this.from / step) * step; tick <= this.to; tick += step) {
      const x = Math.round(this.x(tick)) + 0.5;
      context.strokeStyle = style('grid');
      context.beginPath();
      context.moveTo(x, 16);
      context.lineTo(x, height);
      context.stroke();
      context.fillStyle = style('faint');
      const half = context.measureText(moment(tick, digits)).width / 2;
      context.fillText(moment(tick, digits), Math.min(x, this.width - half - 1), 8);
    }
  }

  /**
   * Draws the rows of outages and of the times without a leader. The latter also shade the lanes.
   * @param {CanvasRenderingContext2D} context
   * @param {{outages: number, leaderless: number, lanes: number}} tops
   * @param {number} bottom
   */
  drawOutages(context, tops, bottom) {
    const [outages, leaderless] = [this.head.outages, this.head.leaderless].map((periods) =>
      periods.filter(({ from, to }) => this.isInView(from, to)),
    );
    context.fillStyle = style('vacant');
    context.textAlign = 'left';
    this.drawSlowPeriods(context, tops);
    this.drawTroubles(context, outages, tops.outages);
    this.drawTroubles(context, leaderless, tops.leaderless);

    context.globalAlpha = 0.12;
    for (const { x, width } of leaderless.map(({ from, to }) => this.barOf(from, to)))
      context.fillRect(x, tops.lanes, width, bottom - tops.lanes);
    context.globalAlpha = 1;
  }

  /**
   * Draws a row of periods, and labels each where there is room before the next.
   * @param {CanvasRenderingContext2D} context
   * @param {Trouble[]} periods
   * @param {number} y
   */
  drawTroubles(context, periods, y) {
    periods.forEach((period, place) => {
      const { x, width } = this.barOf(period.from, period.to);
      context.fillRect(x, y + 3, width, HEIGHT.row - 7);
      this.targets.push({ x, y, width, height: HEIGHT.row, choose: () => troubleNote(period) });

      const next = periods[place + 1];
      const room = (next ? this.x(next.from) : this.width) - x - width - 10;
      if (room <= 0) return;

      const [name, reason] = [troubleName(period), troubleReason(period)];
      const labels = reason ? [`${name}: ${reason}`, name] : [name];
      const fitting = labels.find((label) => context.measureText(label).width < room);
      context.fillText(fitting ?? '', x + width + 5, y + HEIGHT.row / 2);
    });
  }

  /**
   * Draws a line below the outages wherever operations kept failing.
   * @param {CanvasRenderingContext2D} context
   * @param {{ outages: number }} tops
   */
  drawSlowPeriods(context, tops) {
    for (const period of this.head.slow_periods) {
      const { from, to } = period;
      if (!this.isInView(from, to)) continue;
      const { x, width } = this.barOf(from, to);
      context.fillRect(x, tops.outages + HEIGHT.row - 6, width, 2);

      const choose = () => troubleNote(period);
      this.targets.push({ x, y: tops.outages, width, height: HEIGHT.row, choose });
    }
  }

  /**
   * @param {CanvasRenderingContext2D} context
   * @param {{faults: number, lanes: number}} tops
   * @param {number} lane
   */
  drawFaults(context, tops, lane) {
    const { faults, end, nodes } = this.head;
    faults.forEach((fault, place) => {
      const to = fault.is_moment ? fault.from : (fault.to ?? end);
      if (!this.isInView(fault.from, to)) return;
      const x = Math.max(this.x(fault.from), GUTTER - 2);
      const width = Math.max(3, Math.min(this.x(to), this.width) - x);
      const y = tops.faults + this.faultRows[place] * HEIGHT.row;

      // Shade the lanes of the nodes that the fault hits, or all lanes if it names no node.
      context.fillStyle = style('fault');
      context.globalAlpha = 0.08;
      const hit = fault.nodes.length > 0 ? fault.nodes : Array.from({ length: nodes }, (_, node) => node + 1);
      for (const node of hit) context.fillRect(x, tops.lanes + (node - 1) * lane, width, lane);

      // The bar has a solid edge where the fault begins.
      context.globalAlpha = 0.22;
      context.fillRect(x, y + 1, width, HEIGHT.row - 3);
      context.globalAlpha = 1;
      context.fillRect(x, y + 1, 2.5, HEIGHT.row - 3);

      const text = fault.name ? `${faultName(fault)}: ${fault.name}` : faultName(fault);
      const choose = () => {
        const when = fault.is_moment ? `At ${moment(to)}` : `From ${moment(fault.from)} to ${moment(to)}`;
        const strength = fault.strength ? `: ${fault.strength}` : '';
        return {
          title: capital(text),
          text: `${when}${strength}.`,
          record: startOfFault(this.film.run, place),
        };
      };
      this.targets.push({ x, y, width, height: HEIGHT.row, choose });

      // The name stands in the bar, or else between the bar and the next one of its row.
      context.textAlign = 'left';
      context.fillStyle = style('ink');
      const isInside = context.measureText(text).width + 12 < width;
      const next = faults[this.faultRows.indexOf(this.faultRows[place], place + 1)];
      const room = (next ? this.x(next.from) : this.width) - x - width - 10;
      if (isInside || context.measureText(text).width < room)
        context.fillText(text, isInside ? x + 7 : x + width + 5, y + HEIGHT.row / 2);
    });
  }

  /**
   * Shades the times in which circuit breakers were open: the more of them, the darker.
   * @param {CanvasRenderingContext2D} context
   * @param {number} top
   */
  drawBreakers(context, top) {
    const { end } = this.head;
    context.fillStyle = style('defence');
    for (const { from, to, isHalfOpen, record } of this.film.breakers) {
      if (from > end || !this.isInView(from, to)) continue;
      const { x, width } = this.barOf(from, Math.min(to, end));
      context.globalAlpha = isHalfOpen ? 0.1 : 0.35;
      context.fillRect(x, top + 3, width, HEIGHT.row - 7);
      this.targets.push({ x, y: top, width, height: HEIGHT.row, choose: () => ({ record }) });
    }
    context.globalAlpha = 1;
  }

  /**
   * Draws a bar for each role and term that a server has had.
   * @param {CanvasRenderingContext2D} context
   * @param {number} place
   * @param {number} top
   * @param {number} height
   */
  drawLane(context, place, top, height) {
    const room = Math.max(3, height - 4);
    for (const stretch of this.lanes[place]) {
      if (!this.isInView(stretch.from, stretch.to)) continue;
      const { x, width } = this.barOf(stretch.from, stretch.to, 1.5);
      const barHeight = room * stretch.height;
      const y = top + 2 + room - barHeight;

      const choose = () => ({
        title: say(this.film.run, stretch.record),
        text: `From ${moment(stretch.from)} to ${moment(stretch.to)}.`,
        record: stretch.record,
      });
      this.targets.push({ x, y, width, height: barHeight, choose });

      if (stretch.what === 'down' || stretch.what === 'paused') {
        this.hatch(context, x, top + 2, width, room, stretch.what);
        continue;
      }

      context.fillStyle = style(stretch.what);
      if (stretch.what === 'leader') {
        this.drawReign(context, place + 1, stretch, top, height);
        continue;
      }
      context.fillRect(x, y, width, barHeight);

      // A candidate's bar is high enough to hold its term. Lower bars have the term above them.
      const hasRoomForTerm = height >= LANE.tall && width >= 70;
      if (!hasRoomForTerm) continue;
      const isInside = stretch.what === 'candidate';
      context.fillStyle = style(isInside ? 'on' : 'faint');
      this.label(context, `term ${stretch.term}`, x + 7, top + (isInside ? 13 : 13 - barHeight));
    }
  }

  /**
   * The parts of a lag in which its node is not down. The lane says enough about the others.
   * @param {Lag} lag
   */
  partsWhileUp(lag) {
    const end = lag.to_ns ?? this.head.end;
    const downtimes = this.lanes[lag.node - 1].filter(({ what }) => what === 'down');
    const parts = [];
    let since = lag.from_ns;
    for (const down of [...downtimes, { from: end, to: end }]) {
      const until = Math.min(down.from, end);
      if (since < until) parts.push({ lag, since, until });
      since = Math.max(since, down.to);
    }
    return parts;
  }

  /**
   * A dotted line at the top of a lane while its node lags.
   * @param {CanvasRenderingContext2D} context
   * @param {number} top
   * @param {number} lane
   */
  drawLags(context, top, lane) {
    const { lags, end } = this.head;
    context.fillStyle = style('ink');
    for (const { lag, since, until } of lags.flatMap((lag) => this.partsWhileUp(lag))) {
      const to = lag.to_ns ?? end;
      if (!this.isInView(since, until)) continue;

      const x = Math.max(this.x(since), GUTTER);
      const y = top + (lag.node - 1) * lane;
      const width = Math.min(this.x(until), this.width) - x;
      for (let dot = 0; dot < width; dot += 5) context.fillRect(x + dot, y, 2, 2);
      if (width > 120 && lane >= LANE.medium) this.label(context, 'lags', x + width - 32, y + 9, 'panel');

      const snapshots = lag.snapshots > 0 ? ` Snapshots installed: ${lag.snapshots}.` : '';
      const text =
        `From ${moment(lag.from_ns)} to ${moment(to)} it lacks committed entries, up to ` +
        `${lag.entries}.${snapshots}`;
      this.targets.push({
        x,
        y,
        width,
        height: 3,
        choose: () => ({ title: `${nameOf(lag.node)} lags`, text, record: 0 }),
      });
    }
  }

  /**
   * Frames the time in which a server takes itself for the leader, and fills it where a majority can follow.
   * @param {CanvasRenderingContext2D} context
   * @param {number} node
   * @param {Stretch} stretch
   * @param {number} top
   * @param {number} height
   */
  drawReign(context, node, stretch, top, height) {
    const right = this.width + 2;

    // Labels a period with the first of the texts that fits.
    /** @type {(from: number, to: number, colour: string, texts: string[]) => void} */
    const write = (from, to, colour, texts) => {
      if (this.x(to) - this.x(from) < 30) return;
      context.fillStyle = style(colour);
      const x = Math.max(this.x(from), GUTTER);
      const text = texts.find(
        (option) => context.measureText(option).width + 14 < Math.min(this.x(to), right) - x,
      );
      if (text && height >= LANE.medium) this.label(context, text, x + 7, top + height / 2 + 0.5);
    };

    const x = this.x(stretch.from);
    const room = Math.max(3, height - 4);
    context.strokeStyle = style('leader');
    context.lineWidth = 1.5;
    context.strokeRect(x + 0.75, top + 2.75, Math.max(1, this.x(stretch.to) - x - 1.5), room - 1.5);

    const own = (this.reigns.get(stretch.term) ?? []).filter(
      (reign) => reign.leader === node && reign.from < stretch.to && reign.to > stretch.from,
    );
    for (const reign of own) {
      const from = Math.max(reign.from, stretch.from);
      const to = Math.min(reign.to, stretch.to);
      context.fillStyle = style('leader');
      context.fillRect(this.x(from), top + 2, Math.max(1.5, this.x(to) - this.x(from)), room);
      write(from, to, 'on', [`leads term ${stretch.term}`, `term ${stretch.term}`]);
    }

    const last = own.at(-1)?.to ?? stretch.from;
    if (last < stretch.to) write(last, stretch.to, 'leader', ['thinks that it leads', 'thinks so']);
  }

  /**
   * Fills a box with diagonal lines, and labels it if there is room.
   * @param {CanvasRenderingContext2D} context
   * @param {number} x
   * @param {number} y
   * @param {number} width
   * @param {number} height
   * @param {string} text
   */
  hatch(context, x, y, width, height, text) {
    context.save();
    context.beginPath();
    context.rect(x, y, width, height);
    context.clip();

    context.strokeStyle = style('follower');
    context.lineWidth = 1;
    context.beginPath();
    for (let line = x - height; line < x + width; line += 6) {
      context.moveTo(line, y + height);
      context.lineTo(line + height, y);
    }
    context.stroke();

    const textFits = height >= 14 && context.measureText(text).width + 20 < width;
    if (textFits) {
      context.fillStyle = style('faint');
      this.label(context, text, x + 8, y + height / 2 + 0.5, 'panel');
    }
    context.restore();
  }

  /**
   * Where a rule was broken.
   * @param {CanvasRenderingContext2D} context
   * @param {number} top
   * @param {number} bottom
   */
  drawBroken(context, top, bottom) {
    for (const rule of this.head.broken) {
      const x = this.x(rule.time);
      if (rule.record)
        this.targets.push({
          x: x - 4,
          y: top,
          width: 8,
          height: bottom - top + 5,
          choose: () => ({ record: rule.record }),
        });
      context.fillStyle = style('vacant');
      context.fillRect(x - 1, top - 2, 2, bottom - top + 4);
      context.beginPath();
      context.arc(x, bottom, 5, 0, 2 * Math.PI);
      context.fill();
    }
  }

  /**
   * Draws how often something happened as a bar chart, and writes the sum at its right.
   * @param {CanvasRenderingContext2D} context
   * @param {CountedRow} row
   * @param {number} top
   */
  drawCounts(context, { times, colour, about }, top) {
    const { columns, timePerColumn } = this.grid;
    const startOf = (/** @type {number} */ column) => this.from + column * timePerColumn;
    const before = (/** @type {number} */ column) =>
      countTimesUpTo(times, Math.min(startOf(column), this.head.end));
    const counts = Array.from({ length: columns }, (_, column) => before(column + 1) - before(column));
    const most = Math.max(1, ...counts);

    context.fillStyle = style(colour);
    for (const [column, count] of counts.entries()) {
      if (count === 0) continue;
      const x = GUTTER + column * COLUMN;
      const height = Math.ceil((count / most) * (HEIGHT.row - 3));
      context.fillRect(x, top + HEIGHT.row - 1 - height, COLUMN - 1, height);

      const choose = () => ({
        title: about,
        text: `${count} in ${lasting(timePerColumn)} from ${moment(startOf(column))}.`,
        record: 0,
      });
      this.targets.push({ x, y: top, width: COLUMN, height: HEIGHT.row, choose });
    }

    // An excerpt lacks what happened between its periods.
    const sum = `${this.isExcerpt ? 'at least ' : ''}${(before(columns) - before(0)).toLocaleString('en')}`;
    context.fillStyle = style('ink');
    this.label(
      context,
      sum,
      this.width - RIGHT_MARGIN - context.measureText(sum).width,
      top + HEIGHT.row / 2,
      'panel',
    );
  }

  /**
   * Draws a bar chart of the clients' operations: those that were done point up, and failed ones down.
   * @param {CanvasRenderingContext2D} context
   * @param {number} top
   */
  drawAnswers(context, top) {
    const tallestBar = 18;
    const { columns, timePerColumn } = this.grid;

    // The answers that were counted over a period are spread evenly over its columns.
    const done = new Float64Array(columns);
    const failed = new Float64Array(columns);
    for (const answer of this.answers) {
      if (answer.from > this.head.end) continue;
      const first = Math.floor((answer.from - this.from) / timePerColumn);
      const last = Math.floor((answer.to - this.from) / timePerColumn);
      for (let column = Math.max(0, first); column <= Math.min(last, columns - 1); column++) {
        done[column] += answer.done / (last - first + 1);
        failed[column] += answer.failed / (last - first + 1);
      }
    }

    const most = Math.max(1, ...done, ...failed);
    for (let column = 0; column < columns; column++) {
      const x = GUTTER + column * COLUMN;
      const good = Math.ceil((done[column] / most) * tallestBar);
      const bad = Math.ceil((failed[column] / most) * tallestBar);
      context.fillStyle = style('entries');
      context.fillRect(x, top + 19 - good, COLUMN - 1, good);
      context.fillStyle = style('vacant');
      context.fillRect(x, top + 20, COLUMN - 1, bad);
      this.targets.push({
        x,
        y: top,
        width: COLUMN,
        height: HEIGHT.answers,
        choose: () => ({
          title: `Clients, in ${lasting(timePerColumn)} from ${moment(this.from + column * timePerColumn)}`,
          text:
            `${counted(Math.round(done[column]), 'operation')} done; ${Math.round(failed[column])} ` +
            'refused or not answered in time.',
          record: 0,
        }),
      });
    }
  }
}

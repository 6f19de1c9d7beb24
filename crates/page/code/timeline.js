// The whole run from left to right: who led, what went wrong, what clients got.

import { fit, style } from './elements.js';
import { headUpTo } from './film.js';
import { Kind, Outcome, Role } from './records.js';
import { capital, counted, faultName, lasting, moment, nameOf, say } from './words.js';

const GUTTER = 66;
const LANES = /** @type {const} */ ({ axis: 20, row: 19, gap: 6, curve: 44 });

/** How much of its lane a role fills, so that it shows without colour. */
const HEIGHTS = [0.22, 0.45, 0.75, 1];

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
 * The end of a sentence that names these faults; empty if there are none.
 * @param {string[]} names
 */
function blamed(names) {
  return names.length === 0 ? '' : ` (${names.length === 1 ? 'fault' : 'faults'}: ${names.join(', ')})`;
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
    const { run } = this.film;
    /** @type {Stretch[][]} */
    const lanes = Array.from({ length: run.head.nodes }, () => []);
    /** @type {({role: number, term: number, isDown: boolean, isPaused: boolean})[]} */
    const now = lanes.map(() => ({ role: Role.follower, term: 0, isDown: false, isPaused: false }));
    const roles = ['follower', 'pre', 'candidate', 'leader'];
    for (let at = 0; at < run.count; at++) {
      const kind = run.kind[at];
      const state = now[run.node[at] - 1];
      if (!state) continue;
      if (kind === Kind.became) [state.role, state.term] = [run.became.role[at], run.became.term[at]];
      else if (kind === Kind.booted)
        Object.assign(state, {
          role: Role.follower,
          term: run.booted.term[at],
          isDown: false,
          isPaused: false,
        });
      else if (kind === Kind.crashed || kind === Kind.stopped) state.isDown = true;
      else if (kind === Kind.paused) state.isPaused = true;
      else if (kind === Kind.resumed) state.isPaused = false;
      else continue;
      const lane = lanes[run.node[at] - 1];
      const what = state.isDown ? 'down' : state.isPaused ? 'paused' : roles[state.role];
      const last = lane.at(-1);
      if (last?.what === what && last.term === state.term) continue;
      if (last) last.to = run.time[at];
      lane.push({
        from: run.time[at],
        to: run.head.end,
        what,
        height: state.isDown || state.isPaused ? 1 : HEIGHTS[state.role],
        term: state.term,
        record: at + 1,
      });
    }
    return lanes;
  }

  /** When clients had answers, and when they had none. */
  collectAnswers() {
    const { run } = this.film;
    const returned = Kind.returned;
    const answers = [...run.head.tallies];
    for (let at = 0; at < run.count; at++) {
      if (run.kind[at] === returned)
        answers.push({
          from: run.time[at],
          to: run.time[at],
          done: Number(run.returned.outcome[at] === Outcome.done),
          failed: Number(run.returned.outcome[at] !== Outcome.done),
        });
    }
    return answers;
  }

  /** In which row each fault stands, so that they do not cover each other: three rows at most. */
  placeFaults() {
    const { faults, end } = this.film.run.head;
    /** @type {number[]} */
    const free = [];
    return faults.map((fault) => {
      const row = free.findIndex((until) => until <= fault.from);
      const place = row >= 0 ? row : Math.min(free.length, 2);
      free[place] = Math.max(free[place] ?? 0, fault.is_moment ? fault.from + end / 50 : (fault.to ?? end));
      return place;
    });
  }

  /** @param {number} time */
  x(time) {
    return GUTTER + ((time - this.from) / (this.to - this.from)) * (this.width - GUTTER - 8);
  }

  /** @param {number} x */
  timeAt(x) {
    const time = this.from + ((x - GUTTER) / (this.width - GUTTER - 8)) * (this.to - this.from);
    return Math.max(0, Math.min(this.film.run.head.end, time));
  }

  /**
   * Shows this stretch of the run.
   * @param {number} from
   * @param {number} to
   */
  show(from, to) {
    const { end } = this.film.run.head;
    const span = Math.max(Math.min(to - from, end), Math.min(1000, end));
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

  draw() {
    [this.targets, this.labels] = [[], []];
    const { nodes, clients, faults, periods, end, likelihood } = this.head;
    const lane =
      nodes <= 7 && !this.film.commands
        ? 21
        : nodes <= 15
          ? 16
          : Math.max(3, Math.min(12, Math.floor(400 / nodes)));
    const rows = faults.length > 0 ? Math.max(...this.faultRows.slice(0, faults.length)) + 1 : 0;
    const tops = { vacant: LANES.axis, faults: LANES.axis + LANES.row, lanes: 0, clients: 0 };
    tops.lanes = tops.faults + rows * LANES.row + LANES.gap;
    tops.clients = tops.lanes + nodes * lane + LANES.gap;
    const isExcerpt = periods.length !== 1 || periods[0][0] > 0 || periods[0][1] < end;
    const curve = tops.clients + (clients > 0 ? 38 : 0);
    const height = curve + (likelihood ? LANES.curve : 0) + (isExcerpt ? LANES.row : 0);
    this.canvas.style.height = `${height}px`;
    const { context, width } = fit(this.canvas);
    this.width = width;
    if (width < 2 * GUTTER) return;
    context.font = '12px system-ui, sans-serif';
    context.textBaseline = 'middle';
    this.drawAxis(context, height);
    context.save();
    context.beginPath();
    context.rect(GUTTER, 0, width - GUTTER, height);
    context.clip();
    this.drawOutages(context, tops, tops.clients - LANES.gap);
    this.drawFaults(context, tops, lane);
    this.lanes.forEach((_, place) => this.drawLane(context, place, tops.lanes + place * lane, lane));
    this.drawLags(context, tops.lanes, lane);
    if (clients > 0) this.drawAnswers(context, tops.clients);
    if (likelihood) this.drawLikelihood(context, likelihood, curve);
    this.drawBroken(context, tops.lanes, tops.clients - LANES.gap);
    context.fillStyle = style('faint');
    if (isExcerpt)
      for (const [from, to] of periods)
        context.fillRect(this.x(from), height - 13, Math.max(2, this.x(to) - this.x(from)), 8);
    context.restore();
    context.fillStyle = style('faint');
    context.textAlign = 'right';
    const label = (/** @type {string} */ text, /** @type {number} */ y) =>
      context.fillText(text, GUTTER - 8, y);
    label('outages', tops.vacant + LANES.row / 2);
    if (rows > 0) label('faults', tops.faults + LANES.row / 2);
    if (clients > 0) ['served', 'failed'].forEach((text, row) => label(text, tops.clients + 12 + 17 * row));
    if (likelihood) label('risk', curve + LANES.curve / 2);
    if (isExcerpt) label('in full', height - 9);
    context.fillStyle = style('ink');
    this.lanes.forEach(
      (_, place) =>
        place % Math.ceil(12 / lane) === 0 && label(nameOf(place + 1), tops.lanes + place * lane + lane / 2),
    );
  }

  /**
   * The share of runs that fail if they go on with other luck.
   * @param {CanvasRenderingContext2D} context
   * @param {[number, number, number][]} curve
   * @param {number} top
   */
  drawLikelihood(context, curve, top) {
    const bottom = top + LANES.curve - 4;
    const points = curve.map(([time, failed, runs]) => [
      this.x(time),
      bottom - (failed / runs) * (LANES.curve - 12),
    ]);
    context.fillStyle = context.strokeStyle = style('vacant');
    context.lineWidth = 1.5;
    context.beginPath();
    points.forEach(([x, y]) => context.lineTo(x, y));
    context.stroke();
    context.lineTo(points[points.length - 1][0], bottom);
    context.lineTo(points[0][0], bottom);
    context.globalAlpha = 0.15;
    context.fill();
    context.globalAlpha = context.lineWidth = 1;
    curve.slice(0, -1).forEach(([time, failed, runs], place) => {
      const [x, y] = points[place];
      context.fillRect(x - 2, y - 2, 4, 4);
      this.targets.push({
        x,
        y: top,
        width: Math.max(1, points[place + 1][0] - x),
        height: LANES.curve,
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
    const step = roundStep(span, Math.max(2, (this.width - GUTTER) / 95));
    const digits = Math.max(0, Math.ceil(9 - Math.log10(step) - 1e-9));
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
   * @param {CanvasRenderingContext2D} context
   * @param {{vacant: number, lanes: number}} tops
   * @param {number} bottom
   */
  drawOutages(context, tops, bottom) {
    const outages = this.head.outages.filter((outage) => outage.to >= this.from && outage.from <= this.to);
    context.fillStyle = context.strokeStyle = style('vacant');
    context.textAlign = 'left';
    context.lineWidth = 1;
    this.drawSlowPeriods(context, tops);
    /** The labels of outages that touch each other stand together, behind the last. @type {string[]} */
    let labels = [];
    outages.forEach((outage, place) => {
      const x = Math.max(this.x(outage.from), GUTTER - 2);
      const width = Math.max(2, Math.min(this.x(outage.to), this.width + 2) - x);
      if (outage.leader === null) {
        context.globalAlpha = 0.12;
        context.fillRect(x, tops.lanes, width, bottom - tops.lanes);
        context.globalAlpha = 1;
        context.fillRect(x, tops.vacant + 3, width, LANES.row - 7);
      } else context.strokeRect(x, tops.vacant + 3.5, width, LANES.row - 8);
      const title =
        `${outage.leader === null ? 'no leader' : 'nobody served'} for ` +
        `${lasting(outage.to - outage.from)}`;
      const why = outage.why === null ? '' : `: ${outage.why}${blamed(outage.faults)}`;
      const text = `From ${moment(outage.from)} to ${moment(outage.to)}${why}.`;
      const choose = () => ({ title: capital(title), text, record: 0 });
      this.targets.push({ x, y: tops.vacant, width, height: LANES.row, choose });
      labels.push(labels.length > 0 || outage.why === null ? title : `${outage.why}: ${title}`);
      const room = (outages[place + 1] ? this.x(outages[place + 1].from) : this.width) - x - width - 10;
      if (room < -6) return;
      const texts = labels.length > 1 ? [labels.join(', then '), `${labels[0]}, …`] : [labels[0], title];
      context.fillText(
        texts.find((text) => context.measureText(text).width < room) ?? '',
        x + width + 5,
        tops.vacant + LANES.row / 2,
      );
      labels = [];
    });
  }

  /**
   * Draws a line below the outages wherever operations kept failing.
   * @param {CanvasRenderingContext2D} context
   * @param {{ vacant: number }} tops
   */
  drawSlowPeriods(context, tops) {
    for (const { from, to, failed, why, faults } of this.head.slow_periods) {
      if (to < this.from || from > this.to) continue;
      const x = Math.max(this.x(from), GUTTER - 2);
      const width = Math.max(2, Math.min(this.x(to), this.width + 2) - x);
      context.fillRect(x, tops.vacant + LANES.row - 6, width, 2);
      const text = `From ${moment(from)} to ${moment(to)}: ${why}${blamed(faults)}.`;
      const choose = () => ({ title: `${failed} operations failed`, text, record: 0 });
      this.targets.push({ x, y: tops.vacant, width, height: LANES.row, choose });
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
      if (to < this.from || fault.from > this.to) return;
      const x = Math.max(this.x(fault.from), GUTTER - 2);
      const width = Math.max(3, Math.min(this.x(to), this.width) - x);
      const y = tops.faults + this.faultRows[place] * LANES.row;
      context.fillStyle = style('fault');
      context.globalAlpha = 0.08;
      const hit = fault.nodes.length > 0 ? fault.nodes : Array.from({ length: nodes }, (_, node) => node + 1);
      for (const node of hit) context.fillRect(x, tops.lanes + (node - 1) * lane, width, lane);
      context.globalAlpha = 0.22;
      context.fillRect(x, y + 1, width, LANES.row - 3);
      context.globalAlpha = 1;
      context.fillRect(x, y + 1, 2.5, LANES.row - 3);
      const text = fault.name ? `${faultName(fault)}: ${fault.name}` : faultName(fault);
      this.targets.push({
        x,
        y,
        width,
        height: LANES.row,
        choose: () => {
          const { run } = this.film;
          const record =
            run.kind.findIndex(
              (kind, at) => kind === Kind.faultStarted && run.faultStarted.fault[at] === place,
            ) + 1;
          const when = fault.is_moment ? `At ${moment(to)}` : `From ${moment(fault.from)} to ${moment(to)}`;
          return {
            title: capital(text),
            text: `${when}${fault.strength ? `: ${fault.strength}` : ''}.`,
            record,
          };
        },
      });
      context.textAlign = 'left';
      context.fillStyle = style('ink');
      const isInside = context.measureText(text).width + 12 < width;
      const next = faults[this.faultRows.indexOf(this.faultRows[place], place + 1)];
      const room = (next ? this.x(next.from) : this.width) - x - width - 10;
      if (isInside || context.measureText(text).width < room)
        context.fillText(text, isInside ? x + 7 : x + width + 5, y + LANES.row / 2);
    });
  }

  /**
   * @param {CanvasRenderingContext2D} context
   * @param {number} place
   * @param {number} top
   * @param {number} height
   */
  drawLane(context, place, top, height) {
    const room = Math.max(3, height - 4);
    for (const stretch of this.lanes[place]) {
      if (stretch.to < this.from || stretch.from > this.to) continue;
      const x = Math.max(this.x(stretch.from), GUTTER - 2);
      const width = Math.max(1.5, Math.min(this.x(stretch.to), this.width + 2) - x);
      const tall = room * stretch.height;
      const choose = () => ({
        title: say(this.film.run, stretch.record),
        text: `From ${moment(stretch.from)} to ${moment(stretch.to)}.`,
        record: stretch.record,
      });
      this.targets.push({ x, y: top + 2 + room - tall, width, height: tall, choose });
      if (stretch.what === 'down' || stretch.what === 'paused') {
        this.hatch(context, x, top + 2, width, room, stretch.what === 'down' ? 'down' : 'paused');
        continue;
      }
      context.fillStyle = style(stretch.what);
      if (stretch.what === 'leader') this.drawReign(context, place + 1, stretch, top, height);
      else context.fillRect(x, top + 2 + room - tall, width, tall);
      if (stretch.what === 'leader' || height < 21 || width < 70) continue;
      context.fillStyle = style(stretch.what === 'candidate' ? 'on' : 'faint');
      this.label(
        context,
        `term ${stretch.term}`,
        x + 7,
        top + (stretch.what === 'candidate' ? 13 : 13 - tall),
      );
    }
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
    for (const lag of lags) {
      const to = lag.to_ns ?? end;
      if (to < this.from || lag.from_ns > this.to) continue;
      const [x, y] = [Math.max(this.x(lag.from_ns), GUTTER), top + (lag.node - 1) * lane];
      const width = Math.min(this.x(to), this.width) - x;
      for (let dot = 0; dot < width; dot += 5) context.fillRect(x + dot, y, 2, 2);
      if (width > 120 && lane >= 16) this.label(context, 'lags', x + width - 32, y + 9, 'panel');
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
   * A server that takes itself for the leader: only where a majority can follow it, it is one.
   * @param {CanvasRenderingContext2D} context
   * @param {number} node
   * @param {Stretch} stretch
   * @param {number} top
   * @param {number} height
   */
  drawReign(context, node, stretch, top, height) {
    const right = this.width + 2;
    const write = (
      /** @type {number} */ from,
      /** @type {number} */ to,
      /** @type {string} */ colour,
      /** @type {string[]} */ texts,
    ) => {
      if (this.x(to) - this.x(from) < 30) return;
      context.fillStyle = style(colour);
      const x = Math.max(this.x(from), GUTTER);
      const text = texts.find(
        (option) => context.measureText(option).width + 14 < Math.min(this.x(to), right) - x,
      );
      if (text && height >= 16) this.label(context, text, x + 7, top + height / 2 + 0.5);
    };
    const [x, room] = [this.x(stretch.from), Math.max(3, height - 4)];
    context.strokeStyle = style('leader');
    context.lineWidth = 1.5;
    context.strokeRect(x + 0.75, top + 2.75, Math.max(1, this.x(stretch.to) - x - 1.5), room - 1.5);
    const own = (this.reigns.get(stretch.term) ?? []).filter(
      (reign) => reign.leader === node && reign.from < stretch.to && reign.to > stretch.from,
    );
    for (const reign of own) {
      const [from, to] = [Math.max(reign.from, stretch.from), Math.min(reign.to, stretch.to)];
      context.fillStyle = style('leader');
      context.fillRect(this.x(from), top + 2, Math.max(1.5, this.x(to) - this.x(from)), room);
      write(from, to, 'on', [`leads term ${stretch.term}`, `term ${stretch.term}`]);
    }
    const last = own.at(-1)?.to ?? stretch.from;
    if (last < stretch.to) write(last, stretch.to, 'leader', ['thinks that it leads', 'thinks so']);
  }

  /**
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
    const wide = context.measureText(text).width;
    if (height >= 14 && wide + 20 < width) {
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
      context.arc(x, bottom, 5, 0, 7);
      context.fill();
    }
  }

  /**
   * @param {CanvasRenderingContext2D} context
   * @param {number} top
   */
  drawAnswers(context, top) {
    const wide = 4;
    const columns = Math.ceil((this.width - GUTTER) / wide);
    const [done, failed] = [new Float64Array(columns), new Float64Array(columns)];
    const each = ((this.to - this.from) * wide) / (this.width - GUTTER - 8);
    for (const answer of this.answers) {
      if (answer.from > this.head.end) continue;
      const [first, last] = [answer.from, answer.to].map((time) => Math.floor((time - this.from) / each));
      for (let column = Math.max(0, first); column <= Math.min(last, columns - 1); column++) {
        done[column] += answer.done / (last - first + 1);
        failed[column] += answer.failed / (last - first + 1);
      }
    }
    const most = Math.max(1, ...done, ...failed);
    for (let column = 0; column < columns; column++) {
      const x = GUTTER + column * wide;
      const [good, bad] = [Math.ceil((done[column] / most) * 18), Math.ceil((failed[column] / most) * 18)];
      context.fillStyle = style('entries');
      context.fillRect(x, top + 19 - good, wide - 1, good);
      context.fillStyle = style('vacant');
      context.fillRect(x, top + 20, wide - 1, bad);
      this.targets.push({
        x,
        y: top,
        width: wide,
        height: 38,
        choose: () => ({
          title: `Clients, in ${lasting(each)} from ${moment(this.from + column * each)}`,
          text:
            `${counted(Math.round(done[column]), 'operation')} done; ${Math.round(failed[column])} ` +
            'refused or not answered in time.',
          record: 0,
        }),
      });
    }
  }
}

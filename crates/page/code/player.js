// Moves the parts of a run through time. `recorded.js` and `live/screen.js` each lay these parts out.

import { readAddress, writeAddress } from './address.js';
import { Captions } from './captions.js';
import { Details } from './details.js';
import { Diagram } from './diagram.js';
import { button, labelled, make, styles } from './elements.js';
import { flightsAt, sendingOf } from './flights.js';
import { isHidden, lab } from './lab.js';
import { Legend } from './legend.js';
import { aboutLogs, logs } from './logs.js';
import { CLIENTS, Kind, Role } from './records.js';
import { Stage, linkNote, needsNarrowStage } from './stage.js';
import { countUpTo, isDetailed, leaderAt, progressOf, termAt } from './state.js';
import { Track } from './track.js';
import { chainTo, effectsOf } from './why.js';
import {
  MICROSECOND,
  MILLISECOND,
  capital,
  moment,
  momentInAddress,
  nameOf,
  nodeWord,
  operationName,
  outcomeName,
  parseMoment,
} from './words.js';

/** The seconds in which a message crosses the screen where something happens. */
const SECONDS_PER_MESSAGE = 1.5;

/** The live page takes at least this many seconds for an election timeout, so that one can step in. */
const SECONDS_PER_TIMEOUT = 3;

/** A frame counts as at most this many milliseconds, so that the run does not leap after a stall. */
const LONGEST_FRAME = 100;

/** The search for the effects of a chosen record ends after this many. */
const MOST_EFFECTS = 60;

/** What the page shows of one run. */
export class Player {
  /** @param {Film} film */
  constructor(film) {
    this.film = film;
    this.isLive = film.commands !== undefined;
    this.time = 0;
    /** Nothing later than this is shown. In the live page it is the latest moment that has been played. */
    this.horizon = this.isLive ? 0 : this.head.end;
    /** Playing and skipping pause when they reach this moment. */
    this.halt = Infinity;
    this.isPlaying = false;
    this.lastFrame = 0;
    this.nextFrame = 0;
    /** Nanoseconds of the run in a second of watching; 0 goes slowly where something happens. */
    this.speed = 0;
    /** A factor on that speed. */
    this.pace = 1;
    /** The kind of caption to jump to; empty for any. @type {CaptionKind | ''} */
    this.target = '';

    /** @type {Choice | null} */
    this.chosen = null;
    /** Where the focus returns when the details close. @type {Element | null} */
    this.opener = null;
    /** The event that a step or jump has reached; 0 after any other move. */
    this.stepped = 0;
    /** Lets the layout draw its own parts of each moment. */
    this.onShow = () => {};

    /** @type {Track} */
    this.track = new Track(this);
    /** @type {Captions} */
    this.captions = new Captions(this);
    this.details = new Details(
      film,
      (time) => this.jump(time),
      () => this.close(),
    );

    this.stagePanel = make('section', 'panel stage');
    this.stage = new Stage(this.stagePanel, film, (choice) => this.pick(choice));
    this.legend = new Legend(film);
    this.stagePanel.append(this.legend.element);
    // A message would fly away from under the keyboard's focus.
    this.stagePanel.addEventListener('focusin', ({ target }) => {
      if (this.isPlaying && /** @type {Element} */ (target).matches('.dot')) this.play(false);
    });

    const { title, key } = aboutLogs(this.isLive);
    this.shownLogs = '';
    this.logsBox = labelled(make('div', 'scroll'), 'region', 'Logs');
    this.clientLine = make('p', 'client-line');
    this.logsPanel = make(
      'section',
      'panel logs',
      make('h2', '', title),
      this.logsBox,
      make('p', 'legend', key),
      this.clientLine,
    );

    const chartLabel =
      `Messages between the ${nodeWord()}s around this moment. ` +
      'The up and down arrow keys go through them, and Enter shows the causes.';
    const chart = labelled(make('canvas'), 'img', chartLabel);
    this.diagram = new Diagram(chart, film, this.timeline.allLanes);
    this.gapNote = make('p', 'gap-note');
    this.messagesPanel = this.messages(chart);
  }

  get timeline() {
    return this.track.timeline;
  }

  /** The moment on show, as a text. */
  get clock() {
    const needsMicroseconds = this.film.flights.usual < 100 * MICROSECOND;
    return moment(this.time, needsMicroseconds ? 6 : this.isLive ? 3 : 4);
  }

  /** Draws everything again, after a change of size or colours. */
  redraw() {
    if (!this.stagePanel.isConnected) return;
    if (this.stage.isNarrow !== needsNarrowStage(this.film)) {
      const { svg, pick } = this.stage;
      this.stage = new Stage(this.stagePanel, this.film, pick);
      svg.replaceWith(this.stage.svg);
    }
    styles.clear();
    this.timeline.draw();
    this.show();
  }

  get head() {
    return this.film.run.head;
  }

  /**
   * Makes the panel around the diagram of the messages.
   * @param {HTMLCanvasElement} chart
   */
  messages(chart) {
    chart.addEventListener('click', (event) => {
      const record = this.diagram.pick(event.offsetX, event.offsetY);
      if (record) this.pick({ record });
    });
    chart.tabIndex = 0;
    chart.addEventListener('keydown', (event) => this.pressInDiagram(event));
    const isResized = () =>
      chart.clientWidth !== this.diagram.width || chart.clientHeight !== this.diagram.bottom;
    new ResizeObserver(() => isResized() && this.diagram.show(this.time, this.horizon)).observe(chart);

    const zoom = (/** @type {number} */ factor) => () => {
      this.diagram.span = Math.max(MICROSECOND, Math.min(this.head.end, this.diagram.span * factor));
      this.diagram.episodes = [];
      this.show();
    };
    const buttons = make(
      'span',
      '',
      button('−', zoom(2), '', 'Show more time'),
      ' ',
      button('+', zoom(0.5), '', 'Show less time'),
    );
    const title = make('h2', '', 'Messages: click one to see why');
    return make(
      'section',
      'panel diagram',
      make('div', 'bar', title, buttons),
      make('div', 'chart', chart, this.gapNote),
    );
  }

  /**
   * The up and down arrows choose the message before or after, and Enter moves the focus to its details.
   * @param {KeyboardEvent} event
   */
  pressInDiagram(event) {
    if (!['ArrowUp', 'ArrowDown', 'Enter'].includes(event.key)) return;
    event.preventDefault();

    const { run, flights } = this.film;
    const current = this.stepped || countUpTo(run, this.time);
    const flight = {
      ArrowUp: flights.all.findLast(({ sent }) => sent < current),
      ArrowDown: flights.all.find(({ sent }) => sent > current),
      Enter: flights.all.findLast(({ sent }) => sent <= current) ?? flights.all[0],
    }[event.key];
    if (!flight || run.time[flight.sent - 1] > this.horizon) return;

    this.play(false);
    this.diagram.light(flight.done ? [flight.sent, flight.done] : [flight.sent], []);
    this.jump(run.time[flight.sent - 1], flight.sent);
    // In the live page the details would take the place of the diagram.
    if (event.key === 'Enter') this.pick({ record: flight.sent });
    else if (!this.isLive) this.choose({ record: flight.sent });
  }

  /** @param {number} factor above 1 to see more of the timeline */
  zoom(factor) {
    this.timeline.zoom(factor, this.time);
    this.show();
  }

  /**
   * Takes the place of the player of a run that has changed: its view, and what was chosen there.
   * @param {Player} old
   * @param {number} time
   */
  succeed(old, time) {
    this.diagram.span = old.diagram.span;
    this.time = Math.min(time, this.head.end);
    this.timeline.show(old.timeline.from, old.timeline.to);

    // A chosen link or node stays chosen. The number of a record may mean something else in the new run.
    const { chosen } = old;
    const link = chosen && 'link' in chosen ? chosen.link : undefined;
    const exists = (/** @type {number} */ node) => node <= this.head.nodes;
    if (link?.every(exists)) this.choose(linkNote(this.film.run, this.state, ...link));
    else this.choose(chosen && 'node' in chosen && exists(chosen.node) ? chosen : null);
  }

  /** The state at the moment on show. */
  get state() {
    return this.film.history.after(countUpTo(this.film.run, this.time));
  }

  /** @param {boolean} plays */
  play(plays) {
    this.isPlaying = plays;
    if (plays && this.time >= this.head.end) this.time = 0;
    this.lastFrame = 0;
    this.stepped = 0;

    cancelAnimationFrame(this.nextFrame);
    if (plays) this.nextFrame = requestAnimationFrame((now) => this.frame(now));
    else this.remember();
    this.show();
  }

  /** @param {number} now */
  frame(now) {
    if (!this.isPlaying || !this.stagePanel.isConnected) return;
    const passed = this.lastFrame ? Math.min(now - this.lastFrame, LONGEST_FRAME) / 1000 : 0;
    this.lastFrame = now;

    const { limit } = this;
    this.time = Math.min(limit, this.time + passed * this.pace * (this.speed || this.slowly()));
    if (this.time >= limit) return this.play(false);
    this.nextFrame = requestAnimationFrame((next) => this.frame(next));
    this.show();
  }

  /** How far the next move may go. */
  get limit() {
    return this.time < this.halt ? Math.min(this.halt, this.head.end) : this.head.end;
  }

  /**
   * A speed at which one sees each message where something happens, and the faster the further away that is.
   */
  slowly() {
    const { story, flights } = this.film;
    const slow = flights.usual / SECONDS_PER_MESSAGE;

    // The times to the next caption and since the last one, which gets a round trip to play out.
    const next = story.findIndex((caption) => caption.at > this.time);
    const ahead = next < 0 ? this.head.end - this.time : story[next].at - this.time;
    const last = story[next < 0 ? story.length - 1 : next - 1];
    const behind = this.time - (last ? last.at : 0) - flights.usual * 2;

    const fastest = this.isLive ? this.head.election_timeout[0] / SECONDS_PER_TIMEOUT : Infinity;
    return Math.max(slow, Math.min(fastest, 3 * Math.min(Math.max(behind, 0), ahead)));
  }

  /**
   * @param {number} time
   * @param {number} [record] what to look at there
   */
  jump(time, record = 0) {
    this.time = Math.max(0, Math.min(this.limit, time));
    if (this.time === this.halt) this.isPlaying = false;
    this.stepped = record;

    const isBroken = record > 0 && this.head.broken.some((rule) => rule.record === record);
    if (isBroken && !this.isLive) this.choose({ record });
    else this.show();
    if (!this.isPlaying) this.remember();
  }

  /**
   * To the next or last caption of the kind that is asked for.
   * @param {1 | -1} direction
   */
  next(direction) {
    const kind = this.target;
    const all = this.film.story.filter((caption) => !kind || caption.kind === kind);
    const found =
      direction > 0
        ? all.find((caption) => this.order(caption) > 0)
        : all.findLast((caption) => this.order(caption) < 0);
    if (found) this.jump(found.at, found.record);
    // A quiet cluster has no next caption, and time goes on all the same.
    else if (this.isLive && direction > 0) this.jump(this.time + this.head.election_timeout[1]);
  }

  /**
   * Above 0 if a caption is still to come, below 0 if it is past. Several may share a moment.
   * @param {Caption} caption
   */
  order(caption) {
    return caption.at - this.time || (this.stepped ? caption.record - this.stepped : 0);
  }

  /**
   * To the next or last record of a server.
   * @param {1 | -1} direction
   */
  step(direction) {
    const { run } = this.film;
    let at = direction > 0 ? countUpTo(run, this.time) : countUpTo(run, this.time - 1) - 1;
    if (this.stepped) at = this.stepped - 1 + direction;

    // Pass over the records of the world and of clients.
    const isPassed = () => run.node[at] === 0 || run.node[at] >= CLIENTS || isHidden(run, at);
    while (at >= 0 && at < run.count && isPassed()) at += direction;
    if (at >= 0 && at < run.count) this.jump(run.time[at], at + 1);
  }

  /**
   * Chooses what was clicked, and moves the focus to its details.
   * @param {Choice} chosen
   */
  pick(chosen) {
    this.opener = document.activeElement;
    // A message stays where it was clicked.
    const isFlying = 'record' in chosen && !('title' in chosen) && this.isOnItsWay(chosen.record);
    if (isFlying && this.isLive) this.play(false);
    // Whether it will arrive is not known yet.
    const isAhead = isFlying && this.film.run.time[chosen.record - 1] > this.horizon;
    this.choose(isAhead ? { record: sendingOf(this.film.run, chosen.record) } : chosen, isFlying);

    this.details.element.focus({ preventScroll: true });
    this.details.title.scrollIntoView({ block: 'nearest' });
  }

  /**
   * Whether a record is about a message that has been sent, and has not arrived yet.
   * @param {number} record
   */
  isOnItsWay(record) {
    const { run } = this.film;
    const sent = sendingOf(run, record);
    if (!sent || this.time < run.time[sent - 1]) return false;
    if (this.time <= run.time[record - 1]) return true;

    // The record is past, but it may be the sending of a message that still flies.
    return this.isLive && flightsAt(this.film, this.time).some((flight) => flight.sent === sent);
  }

  close() {
    const hadFocus = this.details.element.contains(document.activeElement);
    this.choose(null);
    if (hadFocus) /** @type {HTMLElement} */ (this.opener ?? this.track.slider).focus();
  }

  /**
   * @param {Choice | null} chosen
   * @param {boolean} [stays] whether to stay at this moment, however far away an event is
   */
  choose(chosen, stays = false) {
    const { film } = this;
    this.chosen = chosen;
    this.details.element.hidden = !chosen;

    const record = chosen && 'record' in chosen ? chosen.record : 0;
    const chain = record ? chainTo(film, record) : [];
    const effects = record ? effectsOf(film, record, MOST_EFFECTS, this.horizon) : [];

    // A fault has no causes, so the diagram keeps its effects in view.
    const isFault = film.run.kind[record - 1] === Kind.faultStarted;
    this.diagram.light(isFault ? [record, ...effects] : chain, effects);
    if (chosen && 'record' in chosen) this.details.show(chosen, chain, effects, this.horizon);

    if (this.event && !stays) {
      const time = film.run.time[record - 1];
      const isFarAway = Math.abs(time - this.time) > film.flights.usual * 1.5;
      if (isFarAway) this.time = time;
    }

    if (!this.isPlaying) this.remember();
    this.show();
  }

  /** The record that is chosen as an event; 0 if anything else is, or nothing. */
  get event() {
    return this.chosen && 'record' in this.chosen && !('title' in this.chosen) ? this.chosen.record : 0;
  }

  /** Draws the moment. */
  show() {
    const { run } = this.film;
    this.horizon = Math.max(this.horizon, this.time);
    if (run.time[this.stepped - 1] !== this.time) this.stepped = 0;
    this.onShow();

    const { state, chosenNode } = this;
    const count = countUpTo(run, this.time);
    this.showLogs(state, count);
    this.showClient(count);
    this.stage.show(state, this.time);
    this.legend.show(this.horizon);
    if (chosenNode) this.details.showServer(chosenNode, state.servers[chosenNode - 1], this.time);
    this.captions.show();
    this.track.show();
    if (this.messagesPanel.isConnected) this.diagram.show(this.time, this.horizon);
  }

  /** The node that is chosen; 0 if anything else is, or nothing. */
  get chosenNode() {
    return this.chosen && 'node' in this.chosen ? this.chosen.node : 0;
  }

  /**
   * Shows the logs, or how to get a page that has them.
   * @param {State} state
   * @param {number} count
   */
  showLogs(state, count) {
    const { run } = this.film;
    const isThere = isDetailed(run, this.time);
    const width = this.logsBox.clientWidth;
    const until = `--until ${Math.ceil(this.time / MILLISECOND) + 10}ms --page part.html`;

    const chosen = this.chosenNode;
    const leader = state.servers[chosen - 1]?.role === Role.leader ? chosen : leaderAt(run, this.time);
    // The live page shows the indexes of a leader only while that is chosen.
    const showsProgress = leader && isThere && !lab && (!this.isLive || chosen === leader);
    const progress = showsProgress ? progressOf(run, leader, count) : new Map();

    // The table is made anew only when something in it changes.
    const extents = state.servers.map((server) => [
      server.state,
      server.base,
      server.last,
      server.durable,
      server.committed,
      server.applied,
      termAt(server, server.last),
    ]);
    const key = isThere ? JSON.stringify([width, leader, ...progress, extents]) : until;
    if (key === this.shownLogs) return;
    this.shownLogs = key;
    this.logsBox.replaceChildren(
      isThere
        ? logs(this.film, state, { count, leader, progress }, width, (choice) => this.pick(choice))
        : 'Not in this page at this moment.',
    );

    this.gapNote.hidden = isThere;
    const note =
      'This run is long, so the page has messages and logs only where the timeline says “in full”.';
    const command = make('code', '', `${this.head.replay ?? 'squall run FILE'} ${until}`);
    const parts = lab ? [note] : [`${note} For this moment, run: `, command];
    if (!isThere) this.gapNote.replaceChildren(...parts);
  }

  /**
   * Shows the latest operation of the clients, and how it has ended.
   * @param {number} count
   */
  showClient(count) {
    const { run } = this.film;
    const hasRecords = count > 0 && isDetailed(run, this.time);
    const invoked = hasRecords ? run.kind.lastIndexOf(Kind.invoked, count - 1) : -1;
    if (invoked < 0) {
      this.clientLine.textContent = '';
      return;
    }

    let outcome = 'waiting';
    for (let at = invoked + 1; at < count; at++) {
      if (run.kind[at] === Kind.returned && run.returned.operation[at] === run.invoked.operation[invoked]) {
        outcome = outcomeName(run, invoked, at);
        break;
      }
    }

    const client = this.head.clients === 1 ? 'Client' : capital(nameOf(run.node[invoked]));
    this.clientLine.textContent = `${client}: ${operationName(run, invoked)} → ${outcome}`;
  }

  /** Puts the moment into the address, so that a link shows it. */
  remember() {
    const address = readAddress();
    address.set('t', momentInAddress(this.time));
    if (this.event) address.set('event', String(this.event));
    else address.delete('event');
    writeAddress(address);
  }

  /** Goes where the address says, or else to the first broken rule. A lesson starts at its beginning. */
  follow() {
    const { run } = this.film;
    const address = readAddress();
    const time = parseMoment(address.get('t') ?? '');
    const event = Number(address.get('event'));
    const isRecord = Number.isInteger(event) && event > 0 && event <= run.count;
    let record = isRecord ? event : 0;

    // The run of a lab opens at the cause of its problem, unless that is the broken rule itself.
    const cause = lab?.opens_at;
    if (time === null && !record && cause !== undefined && cause !== run.time[this.firstBrokenRecord() - 1]) {
      this.choose(null);
      this.jump(cause);
      return;
    }

    if (time === null) {
      if (!record && !this.head.lesson && !this.isLive) record = this.firstBrokenRecord();
      this.choose(record ? { record } : null);
      this.jump(record ? run.time[record - 1] : 0);
      return;
    }

    // A link may name the arrival of a message that is still on its way.
    this.horizon = Math.max(this.horizon, Math.min(time, this.head.end));
    if (record && run.time[record - 1] > this.horizon) record = sendingOf(run, record);
    this.choose(record ? { record } : null, true);
    this.jump(time);
  }

  /** The first record that breaks a rule; 0 if the page has none. */
  firstBrokenRecord() {
    const records = this.head.broken.map((rule) => rule.record).filter(Boolean);
    return records.length > 0 ? Math.min(...records) : 0;
  }

  /** @param {KeyboardEvent} event */
  press(event) {
    const target = /** @type {Element} */ (event.target);
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.key !== ' ' && target.closest('select, dialog')) return;
    if (event.key === 'Enter' && target !== this.track.slider && target !== document.body) return;

    const record = this.stepped || this.captions.current.record;
    /** @type {Record<string, () => void>} */
    const keys = {
      ' ': () => event.repeat || this.play(!this.isPlaying),
      ArrowRight: () => (event.shiftKey ? this.step(1) : this.next(1)),
      ArrowLeft: () => (event.shiftKey ? this.step(-1) : this.next(-1)),
      Home: () => this.jump(0),
      End: () => this.jump(this.horizon),
      '+': () => this.zoom(0.5),
      '-': () => this.zoom(2),
      Enter: () => record && this.pick({ record }),
      Escape: () => this.close(),
    };

    const act = keys[event.key];
    if (!act) return;
    event.preventDefault();
    act();
  }
}

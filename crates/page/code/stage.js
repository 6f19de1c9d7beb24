// The servers at a moment, in a ring, and the messages on their way between them.

import { Defences, SWITCH, heightOfGauges } from './defences.js';
import { ROLE_COLOURS, draw, pressable, setText } from './elements.js';
import { SHORT_FLIGHT, flightsAt, rejectedAt } from './flights.js';
import { lab } from './lab.js';
import { CLIENTS, Kind, Role } from './records.js';
import {
  activeFaults,
  blockedBy,
  corruptionsOf,
  countUpTo,
  isApplied,
  isDetailed,
  removalOf,
} from './state.js';
import { ROLES, counted, nameOf, names, nodeWord, say } from './words.js';

/** Outlines that differ without colour, too. */
export const SHAPES = {
  grant: 'M0-9L8 6H-8Z',
  gone: 'M-6-6L6 6M6-6L-6 6',
  altered: 'M3-9L-7 2H-1L-3 9L7-2H1Z',
  rejected: 'M-5.5 5.5A7.8 7.8 0 1 1 5.5-5.5A7.8 7.8 0 1 1-5.5 5.5L5.5-5.5',
};

/**
 * The shape of a message: its outline around (0, 0).
 * @param {Family} family
 * @param {boolean} isHeartbeat
 */
function outline(family, isHeartbeat) {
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
  if (flight.grants) return { look: 'grant', shape: SHAPES.grant };

  const { family, isReply } = film.run.messages[flight.kind];
  const look = flight.isHeartbeat ? 'heartbeat' : family;
  return { look: isReply ? `${look} reply` : look, shape: outline(family, flight.isHeartbeat) };
}

/** Half the width and height of a server's label. */
const LABEL = { x: 46, y: 15 };

/** The room above the clients for their gauges. */
const CLIENTS_LINE = 16;

/** With more servers there is no room for labels and links. */
const MOST_LABELLED = 9;

/** The live page draws up to this many servers large, each with its x, and with its label at its side. */
const MOST_LARGE = 6;

/** In that picture: the height from the highest server to the lowest, and the margin around their centres. */
const LARGE = { height: 256, margin: 58 };

/** Messages begin and end this far from a server's centre: beyond its ring, or the plate for its x. */
const CLEARANCE = { ring: 36, plate: 51 };

/** The part of its way at which a message stops that its receiver does not take. */
const FRONT_OF_QUEUE = 0.88;

/** A term from this one on is too wide for its server. Corruption makes such terms. */
const HUGE_TERM = 1000;

/**
 * A term as it fits into a server. A click on the server tells all its digits.
 * @param {number} term
 */
function termLabel(term) {
  if (term < HUGE_TERM) return `term ${term}`;
  return term < 100 * HUGE_TERM ? `t. ${term}` : `t. ${term.toExponential(0).replace('+', '')}`;
}

/**
 * The scale of a server and the radii of the ring, unless the servers are drawn large.
 * @param {number} nodes
 */
function ringOf(nodes) {
  if (nodes === 1) return { size: 1, radius: { x: 0, y: 0 } };
  if (nodes <= MOST_LABELLED) return { size: nodes <= 6 ? 1 : 0.85, radius: { x: 130, y: 110 } };

  // The ring takes the room of the labels, and the servers shrink until they fit on it.
  return { size: Math.min(0.85, 14.5 / nodes), radius: { x: 190, y: 152 } };
}

/**
 * The class of a server, and the word for its role or state.
 * @param {Server} server
 * @param {boolean} leads whether a majority can follow it
 */
function roleOf(server, leads) {
  if (server.state === 'paused') return { look: 'paused', name: 'frozen' };
  if (server.state === 'down') return { look: 'down', name: 'down' };

  const isPretender = server.role === Role.leader && !leads;
  return { look: isPretender ? 'pretender' : ROLE_COLOURS[server.role], name: ROLES[server.role] };
}

export class Stage {
  /**
   * @param {Element} parent
   * @param {Film} film
   * @param {(choice: Choice) => void} pick
   */
  constructor(parent, film, pick) {
    this.film = film;
    this.pick = pick;
    const { nodes, clients } = film.run.head;
    const { size, radius } = ringOf(nodes);
    this.size = size;
    this.radius = radius;

    // A small ring with an odd number of servers has none at its bottom.
    const height = { 3: 305, 5: 345 }[nodes] ?? 360;
    const margin = nodes <= MOST_LABELLED ? heightOfGauges(film) : 0;
    const top = -180 - margin - (clients > 0 ? CLIENTS_LINE : 0);
    let viewBox = `-260 ${top} 520 ${height - 180 + margin - top}`;
    this.client = { x: -222, y: top + 22 + CLIENTS_LINE };

    this.isLarge = film.commands !== undefined && nodes > 1 && nodes <= MOST_LARGE;
    if (this.isLarge) {
      const lowest = this.direction(Math.floor(nodes / 2) + 1);
      this.size = nodes <= 4 ? 1.35 : 1.2;
      this.radius = { x: nodes === 3 ? 152 : 136, y: LARGE.height / (1 + lowest.y) };
      this.client = { x: -225, y: -this.radius.y - 14 };
      viewBox = `-295 ${-this.radius.y - LARGE.margin} 590 ${LARGE.height + 2 * LARGE.margin}`;
    }

    /** The times in which messages wait at a node. */
    this.backlogs = film.run.head.faults.filter((fault) => ['pause', 'flood'].includes(fault.action));
    const label = `The ${nodeWord()}s at this moment`;
    this.svg = draw(
      'svg',
      { viewBox, class: this.isLarge ? 'large' : '', role: 'group', 'aria-label': label },
      parent,
    );
    this.wires = draw('g', {}, this.svg);
    this.dots = draw('g', {}, this.svg);
    this.servers = Array.from({ length: nodes }, (_, place) => this.drawServer(place + 1));
    if (clients > 0) this.drawClient(clients);
    /** A solution of the lab has none of Squall's. @type {Defences | null} */
    this.defences = lab ? null : new Defences(this);

    /** What the links were drawn from. They are drawn again only when that changes. */
    this.shownWires = '';
  }

  /**
   * The direction from the centre to a server.
   * @param {number} node
   */
  direction(node) {
    const angle = ((node - 1) / this.film.run.head.nodes) * 2 * Math.PI - Math.PI / 2;
    return { x: Math.cos(angle), y: Math.sin(angle) };
  }

  /** @param {number} address a server or a client */
  place(address) {
    if (address > CLIENTS) return this.client;
    const { x, y } = this.direction(address);
    return { x: x * this.radius.x, y: y * this.radius.y };
  }

  /** @param {number} count */
  drawClient(count) {
    const { x, y } = this.place(CLIENTS + 1);
    const group = draw('g', { class: 'client', transform: `translate(${x} ${y})` }, this.svg);
    draw('rect', { class: 'disc', x: -34, y: -16, width: 68, height: 32, rx: 7 }, group);
    draw('text', { class: 'role', y: 5 }, group).textContent = count === 1 ? 'client' : 'clients';
  }

  /**
   * Draws the plate for a server's x, and returns its text.
   * @param {Element} body
   */
  drawValue(body) {
    const plate = draw('g', { class: 'plate' }, body);
    draw('rect', { x: -27, y: 22, width: 54, height: 18, rx: 9 }, plate);
    return draw('text', { y: 35 }, plate);
  }

  /**
   * Draws the eye to one server, or with 0 to none.
   * @param {number} node
   * @param {'chosen' | 'pending'} reason
   */
  mark(node, reason) {
    this.servers.forEach(({ halo }, place) =>
      halo.setAttribute('class', place + 1 === node ? `halo ${reason}` : 'halo'),
    );
  }

  /**
   * Draws a server, and returns the parts that change with time.
   * @param {number} node
   */
  drawServer(node) {
    const { x, y } = this.place(node);
    const group = draw('g', { class: 'server', transform: `translate(${x} ${y})` }, this.svg);
    const body = draw('g', { transform: `scale(${this.size})` }, group);

    // The label stands outside the ring, where no link runs.
    const away = this.direction(node);
    const edge = 38 * this.size;
    const reach = Math.min((edge + LABEL.x) / Math.abs(away.x), (edge + LABEL.y) / Math.abs(away.y));
    const beside = { x: (away.x < -0.1 ? -1 : 1) * (edge + 52), y: away.y * 12 };
    const label = this.isLarge ? beside : { x: away.x * reach, y: away.y * reach };

    // The gauges continue the label on the side that has room.
    const isAbove = this.isLarge ? away.y > 0.4 : away.y < 0;
    const gauges = { x: x + label.x, y: y + label.y + (isAbove ? -21 : 34), direction: isAbove ? -1 : 1 };

    const isLabelled = this.film.run.head.nodes <= MOST_LABELLED;
    const parts = {
      group,
      gauges: isLabelled ? gauges : null,
      halo: draw('circle', { class: 'halo', r: 40 }, body),
      track: draw('circle', { class: 'dial', r: 33 }, body),
      timer: draw('circle', { class: 'timer', r: 33, transform: 'rotate(-90)', pathLength: 100 }, body),
      disc: draw('circle', { class: 'disc', r: 28 }, body),
      name: draw('text', isLabelled ? { class: 'name', y: -1 } : { class: 'name alone', y: 10 }, body),
      term: draw('text', { class: 'term', y: 13 }, body),
      value: this.isLarge && !lab ? this.drawValue(body) : null,
      role: draw('text', { class: 'role', x: label.x, y: label.y - 2 }, group),
      more: draw('text', { class: 'more', x: label.x, y: label.y + (this.isLarge ? 16 : 13) }, group),
    };

    parts.name.textContent = isLabelled ? nameOf(node) : nameOf(node).slice(1);
    // Where they would be too small to read, the colour has to do; a click tells the rest.
    if (!isLabelled) for (const part of [parts.term, parts.role, parts.more]) part.remove();
    pressable(group, () => this.pick({ node }));
    return parts;
  }

  /**
   * @param {State} state
   * @param {number} time
   */
  show(state, time) {
    state.servers.forEach((server, place) => this.showServer(server, place + 1, time));
    this.showWires(state, time);
    this.showDots(time);
    this.defences?.show(state, time);
  }

  /**
   * @param {Server} server
   * @param {number} node
   * @param {number} time
   */
  showServer(server, node, time) {
    const parts = this.servers[node - 1];
    const isUp = server.state === 'up';
    const leads = this.film.run.head.reigns.some(
      (reign) => reign.leader === node && reign.from <= time && time < reign.to,
    );

    // The label has all of the server's texts, so they need no change while it stays the same.
    const { look, name } = roleOf(server, leads);
    const more = this.remark(server, node, time, leads);
    const label = `${nameOf(node)}, ${name}, term ${server.term}${more ? `, ${more}` : ''}`;
    if (parts.group.getAttribute('aria-label') !== label) {
      parts.group.setAttribute('aria-label', label);
      parts.group.setAttribute('class', `server is-${look}`);
      parts.term.textContent = termLabel(server.term);
      parts.role.textContent = name;
      parts.more.textContent = more;
    }

    if (parts.value) {
      const value = this.film.commands?.valueOf(node, countUpTo(this.film.run, time));
      setText(parts.value, `x = ${value}`);
      parts.value.classList.toggle('long', Number(value) >= 100);
    }
    parts.group.classList.toggle('is-flooded', this.suffers(node, 'flood', time));

    const hasTimer = !lab && isUp && server.role !== Role.leader && server.isVoter;
    const left = hasTimer && isDetailed(this.film.run, time) ? this.timerLeft(server, node, time) : 0;
    parts.timer.setAttribute('stroke-dasharray', `${(left * 100).toFixed(1)} 100`);
    parts.timer.setAttribute('class', left < 0.25 ? 'timer late' : 'timer');
  }

  /**
   * What matters most about a server besides its role, in a few words.
   * @param {Server} server
   * @param {number} node
   * @param {number} time
   * @param {boolean} leads whether a majority can follow it
   */
  remark(server, node, time, leads) {
    if (server.state !== 'up') return '';
    if (this.suffers(node, 'flood', time)) return 'flooded';
    if (this.suffers(node, 'disk-stall', time)) return 'disk stalled';
    if (this.isRemoved(node, time)) return 'removed';
    if (!server.isVoter) return 'has no vote';
    if (server.role === Role.leader) return leads ? '' : 'no majority';
    if (server.role === Role.candidate) {
      const missing = Math.floor(server.voters / 2) + 1 - server.votes.length;
      return missing > 0 ? `${counted(missing, 'vote')} short` : '';
    }
    if (server.role === Role.follower && server.leader) return `of ${nameOf(server.leader)}`;
    return server.role === Role.follower && server.vote ? `voted for ${nameOf(server.vote)}` : '';
  }

  /**
   * Whether the entry that removes a server has been applied. A request may be refused, and its entry lost.
   * @param {number} node
   * @param {number} time
   */
  isRemoved(node, time) {
    const { run } = this.film;
    const removal = removalOf(run, node, time);
    if (!removal) return false;

    for (let at = countUpTo(run, removal.from - 1); run.time[at] === removal.from; at++) {
      const cause = run.cause[at] - 1;
      const isOwn =
        run.kind[cause] === Kind.faultStarted && run.head.faults[run.faultStarted.fault[cause]] === removal;
      if (isOwn && run.kind[at] === Kind.appended) return isApplied(run, at, time);
    }
    return false;
  }

  /**
   * @param {number} node
   * @param {string} action that of a fault
   * @param {number} time
   */
  suffers(node, action, time) {
    return activeFaults(this.film.run, time).some(
      (fault) => fault.action === action && fault.nodes.includes(node),
    );
  }

  /**
   * How much of its way a message has come, from 0 to 1. Its record of arrival is made only when the receiver
   * gets to it, so a message for a frozen or flooded node is drawn as queueing in front of that node.
   * @param {Flight} flight
   * @param {Flight[]} all those on their way
   * @param {number} time
   */
  progress(flight, all, time) {
    if (time >= flight.end) return flight.rejectedBy ? FRONT_OF_QUEUE : 1;

    const even = (time - flight.start) / (flight.end - flight.start);
    const waits = this.backlogs.some(
      (fault) =>
        fault.nodes.includes(flight.to) && fault.from < flight.end && flight.start < (fault.to ?? Infinity),
    );
    if (!waits) return even;

    const ahead = all.filter(
      (other) => other.from === flight.from && other.to === flight.to && other.sent < flight.sent,
    ).length;
    const placeInQueue = Math.max(0.15, FRONT_OF_QUEUE - 0.08 * ahead);
    return Math.min(placeInQueue, Math.max(even, (time - flight.start) / this.film.flights.usual));
  }

  /**
   * How much of its election timer is left, from 1 to 0.
   * @param {Server} server
   * @param {number} node
   * @param {number} time
   */
  timerLeft(server, node, time) {
    const end =
      this.film.history.endOfTimer(node, server.heard) ??
      server.heard + this.film.run.head.election_timeout[1];
    return Math.max(0, Math.min(1, (end - time) / Math.max(1, end - server.heard)));
  }

  /**
   * @param {State} state
   * @param {number} time
   */
  showWires(state, time) {
    const corruptions = activeFaults(this.film.run, time).filter((fault) => fault.action === 'corrupt');
    const key = JSON.stringify([...state.cut.values(), corruptions]);
    if (key === this.shownWires && this.wires.childElementCount > 0) return;
    this.shownWires = key;
    const { nodes } = this.film.run.head;

    // A link is drawn in the direction in which it is blocked. A large cluster shows only blocked links.
    const lines = [];
    for (let one = 1; one <= nodes; one++) {
      for (let other = one + 1; other <= nodes; other++) {
        const there = blockedBy(state, one, other);
        const back = blockedBy(state, other, one);
        if (back && !there) lines.push(this.wire(state, time, other, one));
        else if (there || nodes <= MOST_LABELLED) lines.push(this.wire(state, time, one, other));
      }
    }
    this.wires.replaceChildren(...lines);
  }

  /**
   * A link. If only this direction is blocked, an arrow shows it.
   * @param {State} state
   * @param {number} time
   * @param {number} sender
   * @param {number} receiver
   */
  wire(state, time, sender, receiver) {
    const from = this.place(sender);
    const to = this.place(receiver);
    const note = linkNote(this.film.run, state, sender, receiver);
    const group = draw('g', { class: 'link', 'aria-label': note.title });
    draw('title', {}, group).textContent = note.title;

    const weight = this.film.run.head.nodes > MOST_LABELLED ? ' thin' : '';
    group.classList.toggle('corrupts', corruptionsOf(this.film.run, time, sender, receiver).length > 0);
    for (const look of ['reach', note.record ? `wire cut${weight}` : 'wire'])
      draw('line', { class: look, x1: from.x, y1: from.y, x2: to.x, y2: to.y }, group);

    const angle = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
    const transform = `translate(${(from.x + to.x) / 2} ${(from.y + to.y) / 2}) rotate(${angle})`;
    if (note.record && !blockedBy(state, receiver, sender))
      draw('path', { class: 'gone', d: 'M-5-5L2 0L-5 5M5-6V6', transform }, group);

    pressable(group, () => this.pick(note));
    // In the live page the keyboard reaches a link through its nodes.
    if (this.film.commands) group.tabIndex = -1;
    return group;
  }

  /**
   * Draws the messages on their way. It reuses the elements of the last frame.
   * @param {number} time
   */
  showDots(time) {
    const flights = [...new Set([...flightsAt(this.film, time), ...rejectedAt(this.film, time)])];
    const scale = Math.max(this.size, 0.5);
    while (this.dots.childElementCount > flights.length) this.dots.lastElementChild?.remove();

    for (const [place, flight] of flights.entries()) {
      const { look, shape } = lookOf(this.film, flight, time);
      const { x, y } = this.positionOf(flight, this.progress(flight, flights, time));

      const dot = this.dots.children[place] ?? this.dot();
      dot.setAttribute('transform', `translate(${x.toFixed(1)} ${y.toFixed(1)}) scale(${scale})`);
      dot.setAttribute('class', `dot ${look}`);
      dot.lastElementChild?.setAttribute('d', shape);
      dot.setAttribute(
        'data-record',
        String(look === 'rejected' ? flight.rejectedBy : flight.done || flight.sent),
      );
    }
  }

  /**
   * Where a message is drawn.
   * @param {Flight} flight
   * @param {number} progress from 0 to 1
   */
  positionOf(flight, progress) {
    const from = this.place(flight.from);
    const to = this.place(flight.to);
    const distance = Math.hypot(to.x - from.x, to.y - from.y) || 1;
    const along = { x: (to.x - from.x) / distance, y: (to.y - from.y) / distance };

    // It flies from edge to edge, or only half of the way if it is lost early.
    const isLostEarly = flight.isLost && flight.end - flight.start <= this.film.flights.usual * SHORT_FLIGHT;
    const part = isLostEarly ? progress / 2 : progress;
    const start = this.clearance(flight.from, along.y);
    const way = start + part * (distance - start - this.clearance(flight.to, -along.y));

    // It keeps to one side of the link, so that a request and its reply do not meet.
    const aside = 6;
    return { x: from.x + along.x * way - along.y * aside, y: from.y + along.y * way + along.x * aside };
  }

  /**
   * How far messages keep from the centre of a server or a client.
   * @param {number} address
   * @param {number} downward how steeply their link leaves it, from -1 (straight up) to 1
   */
  clearance(address, downward) {
    const crossesPlate = this.servers[address - 1]?.value && downward > 0.5;
    return this.size * (crossesPlate ? CLEARANCE.plate : CLEARANCE.ring);
  }

  dot() {
    const dot = draw('g', {}, this.dots);
    draw('circle', { class: 'reach', r: 13 }, dot);
    draw('path', {}, dot);
    // A moving message is gone before the button comes up again.
    dot.addEventListener('pointerdown', () => this.pick({ record: Number(dot.getAttribute('data-record')) }));
    return dot;
  }
}

/**
 * The state of the link between two servers, in words.
 * @param {Run} run
 * @param {State} state
 * @param {number} one
 * @param {number} other
 * @returns {Note & {link: [number, number]}}
 */
export function linkNote(run, state, one, other) {
  const [record, second] = [blockedBy(state, one, other), blockedBy(state, other, one)].filter(Boolean);
  const title = `The link between ${names([one, other])}`;
  if (!record) return { title, text: 'Messages pass in both directions.', record: 0, link: [one, other] };
  return {
    title: say(run, record),
    text: second ? `${say(run, second)}, too.` : 'The other direction works.',
    record,
    link: [one, other],
  };
}

/**
 * What the shapes of messages mean.
 * @param {boolean} isBrief whether to leave out the rare ones, which a caption explains when they come
 */
export function legend(isBrief) {
  const list = document.createElement('ul');
  list.className = 'legend';
  /** @type {[string, string, string][]} */
  const all = [
    ['vote', outline('vote', false), 'RequestVote'],
    ['grant', SHAPES.grant, 'vote'],
    ['heartbeat', outline('entries', true), 'heartbeat'],
    ['entries', outline('entries', false), 'AppendEntries'],
    ['entries reply', outline('entries', false), 'reply'],
    ['client', outline('client', false), 'client'],
    ['snapshot', outline('snapshot', false), 'InstallSnapshot'],
    ['gone', SHAPES.gone, 'lost'],
    ['altered', SHAPES.altered, 'corrupted'],
    ['rejected', SHAPES.rejected, 'rejected'],
    ['switch', SWITCH.open, 'open breaker'],
    ['wire cut', 'M-10 0H11', 'cut link'],
  ];

  const absent = lab ? ['heartbeat', 'client', 'altered', 'rejected', 'switch'] : [];
  if (isBrief) absent.push('snapshot', 'altered', 'rejected', 'switch', 'wire cut');
  for (const [look, path, text] of all.filter(([look]) => !absent.includes(look))) {
    const item = document.createElement('li');
    const svg = draw('svg', { viewBox: '-10 -10 20 20', 'aria-hidden': 'true' }, item);
    draw('path', { class: look, d: path }, svg);
    item.append(text);
    list.append(item);
  }
  if (!lab) list.append(Object.assign(document.createElement('li'), { textContent: 'ring: election timer' }));
  return list;
}

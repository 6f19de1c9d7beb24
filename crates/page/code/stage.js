// The servers at a moment, in a ring, and the messages on their way between them.

import { Defences, heightOfGauges } from './defences.js';
import { Dots } from './dots.js';
import { ROLE_COLOURS, draw, pressable, setText } from './elements.js';
import { lab } from './lab.js';
import { CLIENTS, Kind, Role } from './records.js';
import {
  activeFaults,
  blockedBy,
  corruptionsOf,
  countUpTo,
  isApplied,
  isDetailed,
  reignsAt,
  removalOf,
} from './state.js';
import { ROLES, counted, nameOf, names, nodeWord, say } from './words.js';

/** Half the width and height of a server's label. */
const LABEL = { x: 46, y: 15 };

/** The room above the clients for their gauges. */
const CLIENTS_LINES = 30;

/** With more servers there is no room for labels and links. */
const MOST_LABELLED = 9;

/** The live page draws up to this many servers large, each with its x, and with its label at its side. */
const MOST_LARGE = 6;

/** In that picture: the height from the highest server to the lowest, and the margin around their centres. */
const LARGE = { height: 256, margin: 58 };

/** Messages begin and end this far from a server's centre: beyond its ring, or the plate for its x. */
const CLEARANCE = { ring: 36, plate: 51 };

/** On a phone a recorded run has a picture of this width, so that its text keeps its size. */
const NARROW_WIDTH = 410;

/**
 * Whether the stage is drawn narrow and tall. The live page has no height to spare for that.
 * @param {Film} film
 */
export function needsNarrowStage(film) {
  return film.commands === undefined && matchMedia('(max-width: 500px)').matches;
}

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
 * @param {boolean} isNarrow
 */
function ringOf(nodes, isNarrow) {
  if (nodes === 1) return { size: 1, radius: { x: 0, y: 0 } };
  if (nodes <= MOST_LARGE) return { size: 1, radius: { x: 130, y: 110 } };
  if (nodes <= MOST_LABELLED)
    return { size: 0.85, radius: isNarrow ? { x: 82, y: 190 } : { x: 130, y: 110 } };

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
    this.isNarrow = needsNarrowStage(film);
    const { size, radius } = ringOf(nodes, this.isNarrow);
    this.size = size;
    this.radius = radius;

    // A small ring with an odd number of servers has none at its bottom.
    const height = { 3: 311, 5: 346 }[nodes] ?? 366;
    const isLabelled = nodes <= MOST_LABELLED;
    const margin = isLabelled ? heightOfGauges(film) + Math.max(0, radius.y - 110) : 0;
    const top = -180 - margin - (clients > 0 ? CLIENTS_LINES : 0);
    const width = this.isNarrow && isLabelled ? NARROW_WIDTH : 520;
    let viewBox = `${-width / 2} ${top} ${width} ${height - 180 + margin - top}`;
    this.client = { x: 38 - width / 2, y: top + 22 + CLIENTS_LINES };

    this.isLarge = film.commands !== undefined && nodes > 1 && nodes <= MOST_LARGE;
    if (this.isLarge) {
      const lowest = this.direction(Math.floor(nodes / 2) + 1);
      this.size = nodes <= 4 ? 1.35 : 1.2;
      this.radius = { x: nodes === 3 ? 152 : 136, y: LARGE.height / (1 + lowest.y) };
      this.client = { x: -225, y: -this.radius.y - 14 };
      viewBox = `-295 ${-this.radius.y - LARGE.margin} 590 ${LARGE.height + 2 * LARGE.margin}`;
    }

    const label = `The ${nodeWord()}s at this moment`;
    this.svg = draw(
      'svg',
      { viewBox, class: this.isLarge ? 'large' : '', role: 'group', 'aria-label': label },
      parent,
    );
    this.wires = draw('g', {}, this.svg);
    /** @type {Dots} */
    this.dots = new Dots(this);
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
    let label = this.isLarge ? beside : { x: away.x * reach, y: away.y * reach };
    if (this.isNarrow && this.film.run.head.nodes <= MOST_LARGE)
      label = { x: away.x * 20, y: (away.y < 0 ? -1 : 1) * (edge + LABEL.y) };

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
    this.dots.show(time);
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
    const leads = reignsAt(this.film.run, time).some((reign) => reign.leader === node);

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
   * How far messages keep from the centre of a server or a client.
   * @param {number} address
   * @param {number} downward how steeply their link leaves it, from -1 (straight up) to 1
   */
  clearance(address, downward) {
    const crossesPlate = this.servers[address - 1]?.value && downward > 0.5;
    return this.size * (crossesPlate ? CLEARANCE.plate : CLEARANCE.ring);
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

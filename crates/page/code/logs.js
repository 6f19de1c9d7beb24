// The logs of all servers at a moment: a column for each of the newest entries.

import { make, rem } from './elements.js';
import { appliedEntries, lab } from './lab.js';
import { Kind } from './records.js';
import { invocationOf, termAt } from './state.js';
import { lastOf } from './why.js';
import { nameOf, operationName } from './words.js';

/** The style sheet has this many colours for terms, from `t0` on. */
const TERM_COLOURS = 6;

/** Room for a column, and for a leader's indexes, in pixels. */
const COLUMN = 36;
const INDEXES = 100;

/** In the live page: room for an entry with its command, for a node's name and x, and for indexes, in rem. */
const ROOM = { entry: 4.2, node: 6.5, indexes: 6 };

/** That room holds a write of four letters. Each further letter needs some more rem. */
const LETTERS = { free: 4, rem: 0.55 };

/**
 * The table of the logs, with a row for each server.
 * @param {Film} film
 * @param {State} state
 * @param {{count: number, leader: number, progress: Map<number, {next: number, match: number}>}} now the
 *   number of records up to this state, and what the leader knows of the others
 * @param {number} width
 * @param {(choice: Choice) => void} pick
 */
export function logs(film, state, { count, leader, progress }, width, pick) {
  if (lab && !lab.shows_log) return appliedEntries(state);

  const hasProgress = progress.size > 0;
  const indexes = indexesThatFit(film, state, width, hasProgress);
  // Only the live page knows the commands, and those of the lab set no x.
  const commands = lab ? undefined : film.commands;

  const head = make('tr', '', make('td'));
  if (commands) head.append(make('td', 'behind', 'log entry'));
  for (const index of indexes) head.append(heading('col', String(index)));
  if (hasProgress) head.append(progressHeading('next', leader), progressHeading('match', leader));

  const rows = state.servers.map((server, place) => {
    const node = place + 1;
    const row = make('tr', node === leader ? 'leads' : server.state, heading('row', nameOf(node)));
    if (commands) {
      const value = server.state === 'down' ? 'down' : `x = ${commands.valueOf(node, count)}`;
      row.append(make('td', 'value', value));
    }

    if (server.last < indexes[0]) {
      const text = server.last > 0 ? `ends at entry ${server.last.toLocaleString('en')}` : 'empty';
      row.append(Object.assign(make('td', 'behind', text), { colSpan: indexes.length }));
    } else {
      for (const index of indexes) {
        const describe = (/** @type {string} */ text) => {
          const record = index > server.base ? appendedBy(film.run, count, node, index) : 0;
          const command = commandAt(film.run, index, termAt(server, index));
          pick({ title: `Entry ${index} of ${nameOf(node)}'s log`, text: text + command, record });
        };
        row.append(entryCell(server, index, commands?.labelOf(node, index, count), describe));
      }
      joinReplacedEntries(row);
    }

    const known = progress.get(node);
    if (known)
      row.append(make('td', 'index next', String(known.next)), make('td', 'index', String(known.match)));
    else if (node === leader && hasProgress)
      row.append(Object.assign(make('td', 'index next', 'leader'), { colSpan: 2 }));
    return row;
  });

  const className = state.servers.length > 7 ? 'many' : '';
  return make('table', className, make('thead', '', head), make('tbody', '', ...rows));
}

/**
 * The indexes of the newest entries for which the table has room. Empty logs get index 1.
 * @param {Film} film
 * @param {State} state
 * @param {number} width in pixels
 * @param {boolean} hasProgress whether the table also shows nextIndex and matchIndex
 */
function indexesThatFit({ commands }, state, width, hasProgress) {
  const last = Math.max(0, ...state.servers.map((server) => server.last));

  let fitting;
  if (commands) {
    const forLongWrites = Math.max(0, commands.longest - LETTERS.free) * LETTERS.rem;
    const otherColumns = ROOM.node + forLongWrites + (hasProgress ? ROOM.indexes : 0);
    fitting = Math.floor((width / rem() - otherColumns) / (ROOM.entry + forLongWrites));
  } else {
    const widestHeading = 9 * String(last).length + 8;
    fitting = Math.floor((width - COLUMN - INDEXES) / Math.max(COLUMN, widestHeading));
  }

  const first = Math.max(1, last - Math.max(fitting, 2) + 1);
  return Array.from({ length: Math.max(1, last - first + 1) }, (_, place) => first + place);
}

/**
 * @param {'row' | 'col'} scope
 * @param {string} text
 */
function heading(scope, text) {
  return Object.assign(make('th', '', text), { scope });
}

/**
 * @param {'next' | 'match'} name
 * @param {number} leader
 */
function progressHeading(name, leader) {
  const title = `The ${name}Index of ${nameOf(leader)} for each node`;
  return Object.assign(heading('col', name), { className: name, title });
}

/**
 * Makes one cell of all entries that a snapshot has replaced.
 * @param {HTMLElement} row
 */
function joinReplacedEntries(row) {
  const [snapshot, ...rest] = row.querySelectorAll('.replaced');
  snapshot?.setAttribute('colspan', String(rest.length + 1));
  for (const cell of rest) cell.remove();
}

/**
 * The title of the panel of the logs, and the line below them.
 * @param {boolean} isLive
 */
export function aboutLogs(isLive) {
  const dashed = 'Dashed: not committed, as far as that node knows.';
  if (isLive && !lab) return { title: '', key: dashed };

  const title = 'The logs, with the term of each entry';
  if (!lab) return { title, key: `${dashed} Striped: not on disk. Underlined: applied.` };
  if (lab.shows_log) return { title, key: 'Underlined: applied. Entries in a snapshot are shown too.' };
  return { title: 'What each server has applied', key: "Squall can't read the log of this solution." };
}

/**
 * A sentence that says which command of a client an entry holds; empty if the records show none.
 * @param {Run} run
 * @param {number} index
 * @param {number} term
 */
function commandAt(run, index, term) {
  // The lab learns the index of a command when that is applied, which may be the effect of another command.
  if (lab) return '';

  const accepted = run.kind.findIndex(
    (kind, at) =>
      kind === Kind.accepted && run.accepted.index[at] === index && run.accepted.term[at] === term,
  );

  // If the record names no operation, its causes may lead to one.
  const operation = run.accepted.operation[accepted];
  const invoked = operation
    ? run.kind.findIndex((kind, at) => kind === Kind.invoked && run.invoked.operation[at] === operation)
    : invocationOf(run, accepted);
  return invoked < 0 ? '' : ` Its command: ${operationName(run, invoked)}.`;
}

/**
 * @param {Server} server
 * @param {number} index
 * @param {Label | undefined} label what the entry holds
 * @param {(text: string) => void} describe
 */
function entryCell(server, index, label, describe) {
  if (index > server.last) return make('td');
  const term = termAt(server, index);
  const not = (/** @type {number} */ last) => (index <= last ? '' : 'not ');

  // Squall does not know what a solution has saved or committed, so no entry looks unsaved or committed.
  const durable = lab ? server.last : server.durable;
  // A node that is down has lost the indexes in its memory.
  const isDown = server.state === 'down';
  const committed = lab || isDown ? 0 : server.committed;
  const applied = isDown ? 0 : server.applied;
  const reached = Object.entries({ durable, committed, applied }).filter(([, last]) => index <= last);
  const marks = reached.map(([mark]) => mark);
  if (!lab && !isDown && index > committed) marks.push('uncommitted');

  const progress = lab ? '' : `${not(durable)}on disk, ${not(committed)}known to be committed, `;
  const isReplaced = index <= server.base;
  const facts = `Term ${term}: ${progress}${not(applied)}applied.`;
  const text = isReplaced ? 'A snapshot has replaced it.' : facts;

  const cell = make('td', `has t${term % TERM_COLOURS} ${marks.join(' ')}`, isReplaced ? '■' : String(term));
  if (label) {
    const { look, text: command } = isReplaced ? { look: 'replaced', text: 'snapshot' } : label;
    cell.classList.add(look);
    cell.replaceChildren(make('b', '', command), make('small', '', isReplaced ? '' : `term ${term}`));
  }
  cell.title = text;
  cell.addEventListener('click', () => describe(text));
  return cell;
}

/**
 * The last of the first `count` records that put this entry into a server's log; 0 if the page lacks it.
 * @param {Run} run
 * @param {number} count
 * @param {number} node
 * @param {number} index
 */
export function appendedBy(run, count, node, index) {
  for (let at = count - 1; at >= 0; at--) {
    if (run.kind[at] === Kind.appended && run.node[at] === node && run.appended.index[at] === index)
      return at + 1;
  }
  return lastOf(run, count + 1, Kind.preloaded, node, (at) => run.preloaded.index[at] === index);
}

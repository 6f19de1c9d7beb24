// The logs of all servers at a moment: a column for each of the newest entries.

import { make, rem } from './elements.js';
import { appliedEntries, lab } from './lab.js';
import { Kind, Role } from './records.js';
import { invocationOf, termAt } from './state.js';
import { lastOf } from './why.js';
import { nameOf, operationName } from './words.js';

/** Room for a column, and for a leader's indexes, in pixels. */
const COLUMN = 36;
const INDEXES = 100;

/** In the live page: room for an entry with its command, for a node's name and x, and for indexes, in rem. */
const ROOM = { entry: 4.2, node: 6.5, indexes: 6 };

/** That room holds a write of four letters. Each further letter needs some more rem. */
const LETTERS = { free: 4, rem: 0.55 };

/**
 * The leader with the highest term among the servers that run; 0 if there is none.
 * @param {State} state
 */
export function highestLeader(state) {
  const leaders = state.servers.filter((server) => server.role === Role.leader && server.state !== 'down');
  return state.servers.indexOf(leaders.toSorted((one, other) => other.term - one.term)[0]) + 1;
}

/**
 * @param {Film} film
 * @param {State} state
 * @param {{count: number, leader: number, progress: Map<number, {next: number, match: number}>}} now the
 *   number of records up to this state, and what the leader knows of the others
 * @param {number} width
 * @param {(choice: Choice) => void} pick
 */
export function logs({ run, commands }, state, { count, leader, progress }, width, pick) {
  if (lab && !lab.shows_log) return appliedEntries(state);

  const last = Math.max(0, ...state.servers.map((server) => server.last));
  const more = Math.max(0, (commands?.longest ?? 0) - LETTERS.free) * LETTERS.rem;
  const besides = ROOM.node + more + (progress.size > 0 ? ROOM.indexes : 0);
  const fitting = commands
    ? Math.floor((width / rem() - besides) / (ROOM.entry + more))
    : Math.floor((width - COLUMN - INDEXES) / Math.max(COLUMN, 9 * String(last).length + 8));
  const first = Math.max(1, last - Math.max(fitting, 2) + 1);
  const columns = Array.from({ length: Math.max(1, last - first + 1) }, (_, place) => first + place);
  const heading = (/** @type {string} */ scope, /** @type {string} */ text) =>
    Object.assign(make('th', '', text), { scope });
  const describe = (/** @type {number} */ node, /** @type {number} */ index, /** @type {string} */ text) => {
    const record = index > state.servers[node - 1].base ? appendedBy(run, count, node, index) : 0;
    const command = commandAt(run, index, termAt(state.servers[node - 1], index));
    pick({ title: `Entry ${index} of ${nameOf(node)}'s log`, text: text + command, record });
  };
  const rows = state.servers.map((server, place) => {
    const node = place + 1;
    const row = make('tr', node === leader ? 'leads' : server.state, heading('row', nameOf(node)));
    if (commands && !lab)
      row.append(
        make('td', 'value', server.state === 'down' ? 'down' : `x = ${commands.valueOf(node, count)}`),
      );
    if (server.last < first) {
      const text = server.last > 0 ? `ends at entry ${server.last.toLocaleString('en')}` : 'empty';
      row.append(Object.assign(make('td', 'behind', text), { colSpan: columns.length }));
    } else
      row.append(
        ...columns.map((index) =>
          entryCell(server, index, lab ? undefined : commands?.labelOf(node, index, count), (text) =>
            describe(node, index, text),
          ),
        ),
      );

    // One snapshot stands for all entries that it has replaced.
    const [snapshot, ...rest] = row.querySelectorAll('.replaced');
    snapshot?.setAttribute('colspan', String(rest.length + 1));
    for (const cell of rest) cell.remove();

    const known = progress.get(node);
    if (known)
      row.append(make('td', 'index next', String(known.next)), make('td', 'index', String(known.match)));
    else if (node === leader && progress.size > 0)
      row.append(Object.assign(make('td', 'index next', 'leader'), { colSpan: 2 }));
    return row;
  });
  const head = make('tr', '', make('td'), ...columns.map((index) => heading('col', String(index))));
  if (commands && !lab) head.firstChild?.after(make('td', 'behind', 'log entry'));
  for (const name of progress.size > 0 ? ['next', 'match'] : []) {
    const title = `The ${name}Index of ${nameOf(leader)} for each node`;
    head.append(Object.assign(heading('col', name), { className: name, title }));
  }
  return make(
    'table',
    state.servers.length > 7 ? 'many' : '',
    make('thead', '', head),
    make('tbody', '', ...rows),
  );
}

/**
 * The title of the panel of the logs, and the line below them.
 * @param {boolean} isLive
 */
export function aboutLogs(isLive) {
  if (isLive && !lab) return { title: '', key: 'Dashed: not committed, as far as that node knows.' };

  const title = 'The logs, with the term of each entry';
  if (!lab) return { title, key: 'Dashed: not on disk yet. Framed: committed. Underlined: applied.' };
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
  const progress = lab ? '' : `${not(durable)}on disk, ${not(committed)}known to be committed, `;
  const isReplaced = index <= server.base;
  const facts = `Term ${term}: ${progress}${not(applied)}applied.`;
  const text = isReplaced ? 'A snapshot has replaced it.' : facts;

  const cell = make('td', `has t${term % 6} ${marks.join(' ')}`, isReplaced ? '■' : String(term));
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

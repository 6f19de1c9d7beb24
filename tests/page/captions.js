// Holds the captions of a page against the trace of its run, which another part of Squall writes.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The records of a scenario's run. */
export function traceOf(scenario, ...options) {
  const file = join(process.env.FOLDER, 'trace.ndjson');
  spawnSync(process.env.SQUALL, ['run', scenario, '--quiet', '--trace', file, ...options]);
  return readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

/** The terms of a node's log, by index, after these records. */
function logOf(past, node) {
  const log = [];
  for (const it of past.filter((record) => record.node === node)) {
    if (it.what === 'appended' || it.what === 'preloaded') log[it.index] = it.term;
    if (it.what === 'truncated') log.length = it.from;
  }
  return log;
}

const last = (past, node, ...kinds) => past.findLast((it) => it.node === node && kinds.includes(it.what));
const leads = (past, node) => last(past, node, 'role_changed', 'crashed', 'booted')?.role === 'Leader';
const nodesOf = (past) => [...new Set(past.map((it) => it.node))].filter((node) => /^n\d/.test(node));

/** Each claim that a caption can make, and what makes it true. `past` ends with the caption's record. */
const CLAIMS = [
  [
    /^(n\d+) is a candidate for term (\d+)/,
    ({ record }, node, term) => record.node === node && record.role === 'Candidate' && record.term === +term,
  ],
  [
    /^(n\d+) leads term (\d+)/,
    ({ record }, node, term) => record.node === node && record.role === 'Leader' && record.term === +term,
  ],
  [
    / ((?:n\d+(?:, | and )?)+) voted for it/,
    ({ past, record }, voters) =>
      voters
        .match(/n\d+/g)
        .every((voter) =>
          past.some(
            (it) => it.node === voter && it.to === record.node && it.grants_vote && it.term === record.term,
          ),
        ),
  ],
  [/its timer has run out/, ({ past, record }) => past[record.cause - 1].what === 'woke'],
  [
    /Nobody won.*votes in term (\d+)/,
    ({ past }, term) => !past.some((it) => it.role === 'Leader' && it.term === term - 1),
  ],
  [
    /^(n\d+) steps down/,
    ({ past, record }, node) => leads(past.slice(0, -1), node) && record.role === 'Follower',
  ],
  [
    /^(n\d+) takes a command.*entry (\d+)/,
    ({ record }, node, index) =>
      record.what === 'accepted' && record.node === node && record.index === +index,
  ],
  [
    /answers the client.*entry (\d+)/,
    ({ past, record }, index) =>
      record.what === 'acknowledged' && past.some((it) => it.what === 'accepted' && it.index === +index),
  ],
  [
    /^n\d+ commits entry (\d+)/,
    ({ past, record }, index) =>
      record.what === 'committed' &&
      record.term === last(past, record.node, 'role_changed').term &&
      nodesOf(past).filter((node) => logOf(past, node)[index] === record.term).length >= 2,
  ],
  [
    /entry (\d+).*without a command/,
    ({ past, record }, index) =>
      !past.some((it) => it.what === 'accepted' && it.index === +index && it.term === record.term),
  ],
  [
    /^Entry (\d+) is on a majority, but not committed (.*) have it/,
    ({ past, record }, index, nodes) =>
      nodes.match(/n\d+/g).every((node) => logOf(past, node)[index] === record.term) &&
      !past.some((it) => it.what === 'committed' && it.index >= +index),
  ],
  [
    /^(n\d+) throws entr\w+ (\d+)/,
    ({ record }, node, from) => record.what === 'truncated' && record.node === node && record.from === +from,
  ],
  [
    /throws entr\w+ (\d+).*Nobody had committed/,
    ({ past, record }, index) =>
      !past.some(
        (it) =>
          it.what === 'committed' &&
          it.index >= +index &&
          logOf(past.slice(0, it.id), it.node)[index] === logOf(past.slice(0, -1), record.node)[index],
      ),
  ],
  [/^(n\d+) loses power/, ({ next }, node) => next.what === 'crashed' && next.node === node],
  [/(n\d+) (?:was the leader|goes on as leader)/, ({ past }, node) => leads(past, node)],
  [/^(n\d+) loses power.*wait until a timer runs out/, ({ past }, node) => leads(past, node)],
  [/^Read x: x is (\d+)/, ({ record }, value) => JSON.stringify(record).includes(`"previous":${value},`)],
  [/opens a circuit breaker for (n\d+)/, ({ record }, peer) => record.to === peer && record.is === 'open'],
  [
    /breakers for (n\d+) are all closed/,
    ({ past }, peer) => {
      const changes = past.filter(
        ({ what, node, to }) => what === 'breaker' && to === peer && !/^n/.test(node),
      );
      return changes.every(({ node }) => last(changes, node, 'breaker').is === 'closed');
    },
  ],
  [/^(n\d+) takes over a snapshot/, ({ record }, node) => record.what === 'restored' && record.node === node],
];

/** Checks every claim of the captions in a page. Returns how many there were. */
export async function checkCaptions(page, trace) {
  let count = 0;
  for (const caption of await page.evaluate(() => player.film.story.filter((it) => it.record))) {
    const [text, past] = [`${caption.title} ${caption.text}`, trace.slice(0, caption.record)];
    assert.equal(past.at(-1).time_ns, caption.at, text);
    for (const [pattern, holds] of CLAIMS) {
      const found = pattern.exec(text);
      count += Number(Boolean(found));
      if (found)
        assert.ok(
          holds({ past, record: past.at(-1), next: trace[caption.record] }, ...found.slice(1)),
          `${pattern} is false in: ${text}`,
        );
    }
  }
  return count;
}

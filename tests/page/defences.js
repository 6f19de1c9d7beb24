// Holds what the page of a run shows of inboxes, clients, circuit breakers and starts against its trace.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { checkCaptions, traceOf } from './captions.js';
import { Driver, launch } from './driver.js';
import { flawsOfLabels } from './layout.js';
import { nightly } from './nightly.js';

let browser;

before(async () => {
  browser = await launch();
});
after(() => browser.close());

/** Runs a scenario with these fields. Returns a user of its page, and its records by their kind. */
async function run(fields) {
  const [scenario, page] = ['defences.ron', 'defences.html'].map((name) => join(process.env.FOLDER, name));
  writeFileSync(scenario, `(format: 1, name: "test", ${fields})`);
  const trace = traceOf(scenario, '--page', page);
  const user = await Driver.open(browser, pathToFileURL(page).href);
  const all = (kind, seconds = Infinity) =>
    trace.filter(({ what, time_ns }) => what === kind && time_ns <= seconds * 1e9);
  return { user, trace, all };
}

const textsOf = (user, selector) =>
  user.page.$$eval(selector, (all) => all.map((element) => element.textContent));

/** The sum of the numbers in the gauges that have this word. */
async function shown(user, word) {
  const parts = (await textsOf(user, '.gauge')).flatMap((text) => text.split(', '));
  return parts
    .filter((part) => part.includes(word))
    .reduce((sum, part) => sum + Number(part.replace(/\D/g, '')), 0);
}

/** The number of messages that these dots and piles stand for. */
async function messagesIn(user, selector) {
  return (await textsOf(user, selector)).reduce((sum, text) => sum + Number(text || 1), 0);
}

const boxesOf = (user, selector) =>
  user.page.$$eval(selector, (all) => all.map((element) => element.getBoundingClientRect().toJSON()));

nightly('the list has each outage and each opening, and the stage each breaker of the clients', async () => {
  const { user, trace, all } =
    await run(`duration: "5s", cluster: (voters: 3, host: (cost_per_frame: "500us")),
    clients: (count: 8, arrival: OpenLoop(rate: 300), retry_after: "50ms", sessions: true,
      breaker: (window: 20)),
    faults: [(at: "500ms", for: "1s", do: Slow(Leader, 10))]`);
  await checkCaptions(user.page, trace);

  const lines = await textsOf(user, '.story li span');
  const outages = await user.page.evaluate(() => player.head.outages.length);
  assert.ok(outages > 0);
  assert.equal(lines.filter((line) => /^Outage of/.test(line)).length, outages);

  const counts = await user.page.$$eval('.story .defence small', (all) =>
    all.filter((it) => /breaker/.test(it.parentNode.textContent)).map((it) => it.textContent),
  );
  const openings = all('breaker').filter(({ was }) => was === 'closed');
  assert.ok(openings.length > counts.length);
  assert.equal(
    counts.reduce((sum, text) => sum + (parseInt(text) || 1), 0),
    openings.length,
  );

  for (let seconds = 0.25; seconds < 5; seconds += 0.25) {
    await user.goTo(seconds);
    const states = new Map(all('breaker', seconds).map(({ node, to, is }) => [`${node} ${to}`, is]));
    const drawn = (await textsOf(user, '.breaker')).reduce(
      (sum, text) => sum + Number(text.split('×')[1] ?? 1),
      0,
    );
    assert.equal(drawn, [...states.values()].filter((state) => state !== 'closed').length);
    assert.equal(
      await shown(user, 'waiting'),
      all('invoked', seconds).length - all('returned', seconds).length,
    );
  }

  await user.page.$$eval('.story .outage button', (buttons) =>
    buttons.find((button) => /Outage/.test(button.textContent)).click(),
  );
  assert.match(
    await user.text('.why'),
    /Outage of.*From [\d.]+ s to [\d.]+ s .*served nobody for [\d.]+\sm?s: ./,
  );
  await user.page.close();
});

test("a leader's breaker leads to its failed call, and ends with its process", async () => {
  const { user } = await run(`duration: "3s",
    cluster: (voters: 3, first_leader: 1, rpc: (timeout: "80ms", breaker: (window: 2, cool_down: "5s"))),
    faults: [(at: "100ms", for: "1s", do: Pause(Node(3))), (at: "1s", for: "10ms", do: Crash(Node(1))),
      (at: "2s", do: Campaign(Node(1)))]`);
  await user.goTo(0.9);
  await user.page.click('.breaker');
  assert.match(await user.text('.why'), /breaker for n3 is open at n1.*n1 sends n3 a heartbeat/);

  await user.goTo(2.5);
  assert.match(await user.server(1), /leader/);
  assert.equal(await user.page.$('.breaker'), null);
  await user.page.close();
});

test('an inbox holds what has arrived and is neither served nor shed, until a crash', async () => {
  const { user, all } = await run(`duration: "1s", network: (clients: (latency: Constant("1ms"))),
    cluster: (voters: 1, first_leader: 1, raft: (read: Local),
      host: (cost_per_frame: "10ms", inbox: 20, when_full: Refuse)),
    clients: (count: 1, arrival: OpenLoop(rate: 300), mix: (get: 1)),
    faults: [(at: "900ms", do: Crash(Node(1)))]`);
  for (const seconds of [0.05, 0.08, 0.3, 0.89]) {
    await user.goTo(seconds);
    const arrived = all('sent', seconds - 0.001).filter(({ to }) => to === 'n1').length;
    const served = all('delivered', seconds).filter(({ node }) => node === 'n1').length;
    const shed = all('turned_away', seconds).length;
    const inService = 1;
    assert.equal(await shown(user, 'inbox'), arrived - served - shed - inService);
    assert.equal(await shown(user, 'shed'), shed);

    // A local read waits for no disk. So it either backs off, or has one message on its way or at the node.
    const messages = await messagesIn(user, '.dot');
    assert.equal(await shown(user, 'backing off'), (await shown(user, 'waiting')) - messages);
  }
  assert.ok((await shown(user, 'backing off')) > 0);

  await user.goTo(0.9);
  assert.equal(await shown(user, 'inbox'), 0);
  await user.page.close();
});

nightly('rejected messages are counted, and a click on one tells why', async () => {
  const { user, all } = await run(`duration: "1s", cluster: (voters: 5, first_leader: 1),
    faults: [(at: "100ms", for: "800ms", do: Corrupt(links: All, rate: 0.2, kind: BitFlip(1, 8)))]`);
  const { time_ns } = all('rejected').find(({ why }) => why === 'checksum');
  await user.goTo((time_ns + 1) / 1e9);
  await user.page.click('.dot.rejected');
  assert.match(await user.text('.why'), /rejected a message.*wrong checksum.*Fault: /);

  await user.goTo(1);
  assert.equal(await shown(user, 'rejected'), all('corrupted').length);
  assert.equal(await user.page.$('.inbox, .dot.rejected'), null);
  await user.page.close();
});

nightly('a server starts with the members and the log that its disk has', async () => {
  // The promotion of n4 reaches no disk. n3 comes back with entries that no record has given it.
  const { user, all } = await run(`duration: "3s", cluster: (voters: 3, learners: 1, first_leader: 1),
    clients: (count: 1, arrival: OpenLoop(rate: 20.0)),
    faults: [(at: "0ms", until: "1500ms", do: Pause(Node(3))),
      (at: "1009ms", until: "2s", do: DiskStall(Node(4))), (at: "1010ms", do: Promote(Node(4))),
      (at: "1050ms", do: Crash(Nodes([1, 2]))), (at: "1050ms", until: "2s", do: Crash(Node(4))),
      (at: "1100ms", until: "2s", do: CopyDisk(from: 2, to: Node(3)))]`);
  const serverAt = async (seconds, node) => {
    await user.goTo(seconds);
    return user.page.evaluate((place) => player.state.servers[place], node - 1);
  };
  assert.equal(all('booted').length, 6);
  assert.equal((await serverAt(1.04, 4)).isVoter, true);
  assert.equal((await serverAt(2.01, 4)).isVoter, false);
  assert.deepEqual((await serverAt(2.01, 3)).stretches, [[1, 1]]);
  await user.page.close();
});

nightly('the page has the totals of the terminal, and shows backoff as a defence', async () => {
  const file = join(process.env.FOLDER, 'cured.html');
  const { stdout } = spawnSync(process.env.SQUALL, ['run', 'cures/overload-cured', '--page', file]);
  const terminal = String(stdout).replace(/\s+/g, ' ');
  const user = await Driver.open(browser, pathToFileURL(file).href);

  assert.deepEqual(await textsOf(user, '.totals dt'), ['clients', 'faults', 'defences']);
  for (const line of await textsOf(user, '.totals dd'))
    assert.ok(terminal.includes(line.replace(/(outages|latency|wait): /, '')), line);

  const rows = await user.page.evaluate(() => player.timeline.countedRows);
  assert.deepEqual(
    rows.map(({ name }) => name),
    ['retries', 'backoff'],
  );
  assert.match(await user.text('.story .defence'), /backs off\d+ times/);
  const colourOf = (kind) => user.page.$eval(`.story .${kind} span`, (it) => getComputedStyle(it).color);
  assert.notEqual(await colourOf('defence'), await colourOf('fault'));
  await user.page.close();
});

nightly('piles count all waiting requests, and tell retries from first attempts', async () => {
  for (const backsOff of [false, true]) {
    const { user, all } = await run(`duration: "2s", cluster: (voters: 1, first_leader: 1),
      clients: (count: 2, start: "200ms", arrival: OpenLoop(rate: 100), mix: (get: 1), retry_after: "50ms",
        backoff: (after_silence: ${backsOff})),
      faults: [(at: "100ms", do: Pause(Node(1)))]`);
    await user.goTo(1.5);
    const operations = all('invoked', 1.5).length;
    assert.equal(await messagesIn(user, '.dot.client'), operations);
    assert.equal(await messagesIn(user, '.dot.retry'), all('sent', 1.5).length - operations);
    assert.ok((await user.page.$$('.dot')).length <= 5);
    await user.page.close();
  }
});

nightly('entries that wait at a frozen node lie beyond the open breaker', async () => {
  const { user } = await run(`duration: "2s", clients: (count: 4),
    cluster: (voters: 5, first_leader: 1, rpc: (breaker: (window: 10, cool_down: "1s"))),
    faults: [(at: "500ms", do: Pause(Node(2)))]`);
  await user.goTo(1.5);
  const [breaker] = await boxesOf(user, '.breaker circle');
  const piles = await boxesOf(user, '.entries[aria-label^="N1 sends n2" i] path');
  assert.equal(piles.length, 1);
  assert.ok(piles[0].left > breaker.right);
  await user.page.close();
});

nightly('a node that is down is not marked as lagging', async () => {
  const { user } = await run(`duration: "5s", cluster: (voters: 5, first_leader: 1), clients: (count: 1),
    faults: [(at: "1s", do: Crash(Node(2))), (at: "1s", do: Pause(Node(3)))]`);
  const labels = await user.page.evaluate(() => player.timeline.labels.map(({ text }) => text));
  assert.equal(await user.page.evaluate(() => player.head.lags.length), 2);
  assert.equal(labels.filter((text) => text === 'lags').length, 1);
  await user.page.close();
});

nightly('on a phone the stage has a legend, and labels that one can read', async () => {
  for (const voters of [1, 2, 3, 4, 5, 6, 7, 8, 9]) {
    const { user } = await run(`duration: "300ms", clients: (count: 2),
      cluster: (voters: ${voters}, first_leader: 1, host: (cost_per_frame: "100us"))`);
    await user.goTo(0.2);
    await user.page.setViewport({ width: 390, height: 750 });
    await user.page.waitForFunction(() => player.stage.isNarrow);
    assert.ok(await user.page.$eval('.stage .legend', (legend) => legend.checkVisibility()));
    assert.deepEqual(await flawsOfLabels(user.page), [], `${voters} nodes`);
    await user.page.close();
  }
});

nightly('the keyboard reaches messages, on the stage and in the diagram', async () => {
  const { user, all } = await run(`duration: "1s", cluster: (voters: 3, first_leader: 1)`);
  const { keyboard } = user.page;
  const tabTo = async (selector) => {
    for (let presses = 0; !(await user.page.$(`${selector}:focus`)); presses++) {
      assert.ok(presses < 50, `Tab does not reach ${selector}`);
      await keyboard.press('Tab');
    }
  };
  const sent = all('sent');
  await user.goTo((sent[0].time_ns + 1000) / 1e9);
  await tabTo('.dot');
  await keyboard.press('Enter');
  assert.match(await user.text('.why:focus'), /for its vote/);
  await keyboard.press('Escape');

  await tabTo('.chart canvas');
  for (const [key, place] of [
    ['ArrowDown', 2],
    ['ArrowDown', 3],
    ['ArrowUp', 2],
    ['Enter', 2],
  ]) {
    await keyboard.press(key);
    assert.equal(await user.page.evaluate(() => player.event), sent[place].id);
  }
  assert.ok(await user.page.$('.why:focus'));
  await user.page.close();
});

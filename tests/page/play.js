// Tries the live page in a browser: each action, links and files, keys, the hidden future, and the static
// site if `SITE` names its folder.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { basename, extname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { deflateSync } from 'node:zlib';
import { SIZES, flawsOf } from './layout.js';
import { Driver, addressOf, serve, launch } from './driver.js';
import { nightly } from './nightly.js';

const { SQUALL, FOLDER, SITE } = process.env;

/** @type {import('puppeteer-core').Browser} */
let browser;
/** @type {{address: string, stop: () => void}} */
let server;

before(async () => {
  browser = await launch();
  server = await serve();
});
after(() => {
  server.stop();
  return browser.close();
});

const linkTo = (scenario) => `${server.address}#scenario=${deflateSync(scenario).toString('base64url')}`;

/** Saves the scenario, holds the page's digest against that of `squall run`, and returns the file. */
async function save(user) {
  const file = await user.download(FOLDER);
  const { stdout, stderr } = spawnSync(SQUALL, ['run', file], { encoding: 'utf8' });
  assert.equal(/^digest: (\w+)/m.exec(stdout)?.[1], await user.digest(), stderr);
  return file;
}

/**
 * Opens free play at a moment at which a leader is settled. Returns the user, the leader and its followers.
 */
async function settled(address = server.address) {
  const user = await Driver.open(browser, address);
  await user.holdTime();
  const leader = Number((await user.until(/n(\d) leads term/))[1]);
  await user.goTo(0.6);
  return { user, leader, others: [1, 2, 3, 4, 5].filter((node) => node !== leader) };
}

test('servers crash, pause and lose their links, and come back', async () => {
  const { user, leader, others } = await settled();
  await user.at(leader, 'Crash');
  assert.match(await user.server(leader), /down/);
  const [, next] = await user.until(/n(\d) leads term/);
  await user.press('Why?');
  assert.match(await user.text('.causes'), new RegExp(`Fault: crash of n${leader}`));
  await user.at(leader, 'Restart');
  await user.goTo(1.3);
  assert.match(await user.server(leader), new RegExp(`follower.*of n${next}`));

  const other = others.find((node) => node !== Number(next));
  await user.at(other, 'Freeze');
  assert.match(await user.server(other), /frozen/);
  await user.press('Wake');
  assert.match(await user.server(other), /follower/);
  await user.press('Isolate');
  assert.equal((await user.page.$$('.wire.cut[x1]')).length, 4);
  await user.until(new RegExp(`n${other} is a candidate`));
  await user.at(other, 'Reconnect');
  await user.until(new RegExp(`n${next} steps down`));
  await save(user);
  await user.page.close();
});

test('undo brings back the free play from before a new start, a lesson or a reload', async () => {
  const { user, leader } = await settled();
  const untouched = await user.digest();
  await user.at(leader, 'Crash');
  const digest = await user.digest();

  const startOver = () => user.inPanel('Options', 'Start over');
  const playAfterLesson = async () => {
    await user.visit('lesson=1');
    await user.page.evaluate(() => session.experiment());
    await user.page.waitForFunction(() => !session.lesson);
  };
  const reload = async () => {
    await addressOf(user.page);
    await user.page.reload();
    await user.page.waitForSelector('html[data-ready]');
  };
  const playInOtherTab = async () => {
    const other = await Driver.open(browser, `${server.address}#t=0.6s`);
    await other.at(leader, 'Freeze');
    await other.page.close();
  };
  for (const steps of [[startOver], [playAfterLesson, reload], [startOver, playInOtherTab, reload, reload]]) {
    for (const step of steps) await step();
    assert.notEqual(await user.digest(), digest);
    await user.press('Undo');
    assert.equal(await user.digest(), digest);
  }

  await reload();
  await user.press('Undo');
  assert.equal(await user.digest(), untouched);
  await user.page.close();
});

test('the panel of failures begins without any cure, and aims only at nodes that take part', async () => {
  const { user, leader, others } = await settled();
  await user.inPanel('Failures');
  assert.equal(await user.page.$('.failures [aria-checked=true]'), null);

  const [last, isolated, frozen, crashed] = others;
  await user.at(crashed, 'Crash');
  await user.inPanel('Failures', `Freeze n${frozen}`, `Isolate n${isolated}`);
  const buttons = () => user.page.$$eval('.failures .offer', (all) => all.map((it) => it.textContent).join());
  assert.match(await buttons(), new RegExp(`^Reconnect n${isolated},Wake n${frozen},Flood`));
  assert.doesNotMatch(await buttons(), new RegExp(`Flood.*n[${crashed}${frozen}${isolated}]`));

  await user.at(leader, 'Crash');
  await user.inPanel('Failures');
  assert.match(await buttons(), new RegExp(`Flood n${last},Load example,Set x = 1 at n${last}$`));
  await user.page.close();
});

test('a node is back only if it runs, and the end of a run deposes no leader', async () => {
  const user = await Driver.open(
    browser,
    linkTo(`(format: 1, name: "twice", duration: "2s", cluster: (voters: 5, first_leader: 1), faults: [
      (at: "500ms", for: "200ms", do: Crash(Node(2))), (at: "500ms", for: "200ms", do: Crash(Node(3))),
      (at: "600ms", overlap: true, do: Crash(Node(3)))])`),
  );
  await user.goTo(2);
  const titles = await user.page.evaluate(() => player.film.story.map((caption) => caption.title));
  assert.deepEqual(
    titles.filter((title) => /(back|down)$/.test(title)),
    ['n2 is back', 'n3 stays down'],
  );
  assert.doesNotMatch(await user.server(1), /no majority/);
  await user.page.close();
});

nightly('a link is cut one way or both, and repaired', async () => {
  const { user } = await settled();
  const box = await (await user.page.$('.link[aria-label*="n1 and n2"]')).boundingBox();
  await user.page.mouse.click(box.x + box.width / 2, box.y + box.height / 2);
  await user.press('Cut n2 → n1');
  assert.match(await user.text('.why'), /from n2 to n1 is cut.*The other direction works/);
  await user.press('Repair');
  assert.match(await user.text('.why'), /pass in both directions/);
  await user.at(3, 'The link to n4', 'Cut both ways');
  assert.match(await user.text('.why'), /from n3 to n4 is cut.*from n4 to n3 is cut/);

  const marked = () => user.page.$$eval('.corrupts', (links) => links.map((link) => link.ariaLabel));
  await user.at(1, 'The link to n5', 'Corrupt n5');
  await user.at(2, 'The link to n5', 'Corrupt n2', 'End corruption');
  assert.deepEqual(await marked(), ['The link between n1 and n5']);
  await save(user);
  await user.page.close();
});

test('the client writes and reads, and stalled disks hold a write up', async () => {
  const { user, leader, others } = await settled();
  await user.at(others[0], 'Set x = 1');
  await user.until(/Set x = 1: done/);
  await user.at(leader, 'Read x');
  await user.until(/Read x: x is 1/);
  assert.match(await user.text('.client-line'), /read x → x is 1/);
  await user.page.click('.logs tbody tr:first-child .write');
  assert.match(await user.text('.why'), /Its command: set x = 1/);
  for (const node of others.slice(0, 3)) await user.at(node, 'Stall disk');
  await user.at(leader, 'Set x = 3');
  await user.until(/Set x = 3: no answer/);
  await user.press('Back');
  await user.at(others[0], 'Release disk');
  await user.until(/Set x = 3: done/);
  await user.goTo(2);
  await user.at(leader);
  assert.deepEqual(
    await user.page.$$eval(`.logs tbody tr:nth-child(${others[3]}) .index`, (all) =>
      all.map((it) => it.textContent),
    ),
    ['5', '4'],
  );
  assert.deepEqual(
    await user.page.$$eval(`.logs tbody tr:nth-child(${others[1]}) .index`, (all) =>
      all.map((it) => it.textContent),
    ),
    ['4', '3'],
  );
  await save(user);
  await user.page.close();
});

nightly('a message shows its fields, and is dropped or delayed alone', async () => {
  const { user, others } = await settled();
  await user.at(others[0], 'Time out');
  assert.match(await user.server(others[0]), /candidate, term 2/);
  const asked = () =>
    user.page.evaluate(() =>
      player.film.flights.all
        .filter((it) => it.start > 6e8 && player.film.run.messages[it.kind].name === 'RequestVote')
        .slice(0, 4),
    );
  const [first] = await asked();
  await user.page.evaluate((time) => player.jump(time), first.start + 5e6);
  await user.page.click(`.dot[data-record="${first.done}"]`);
  assert.match(await user.text('.why dl'), /RequestVoteterm2lastLogIndex1lastLogTerm1/);
  await user.press('Drop');
  assert.deepEqual(
    (await asked()).map((it) => it.isLost),
    [true, false, false, false],
  );
  await user.press('Undo');
  await user.page.click(`.dot[data-record="${first.done}"]`);
  await user.press('Delay by 50 ms');
  assert.deepEqual(
    (await asked()).map((it) => it.end - it.start > 5e7),
    [true, false, false, false],
  );
  await save(user);
  await user.page.close();
});

nightly('leadership and members change, pre-vote is switched, and a planted bug breaks a rule', async () => {
  const { user, leader, others } = await settled();
  await user.at(others[0], 'Hand over');
  await user.until(new RegExp(`n${others[0]} leads term 2`));
  await user.goTo(1);
  await user.inPanel('Options', 'Add a node');
  await user.goTo(1.4);
  assert.match(await user.server(6), /follower, term 2, of/);
  await user.at(leader, 'Remove');
  await user.goTo(1.8);
  assert.equal(await user.page.evaluate((node) => player.state.servers[node - 1].voters, others[0]), 5);
  await user.inPanel('Failures', 'Pre-vote');
  await user.at(6, 'Isolate');
  await user.until(/n6 asks whether it could win/);
  await user.goTo(1);
  await user.inPanel('Failures');
  assert.equal(await user.page.$eval('[role=switch]', (preVote) => preVote.ariaChecked), 'false');
  await user.plant('The term is written to disk without the vote');
  assert.match(await user.text('.verdict:not([hidden])'), /broken rule/);
  await save(user);
  await user.page.close();
});

nightly('one acts while it plays, changes the past, undoes, and shares a link', async () => {
  const { user, leader, others } = await settled();
  const digests = [await user.digest()];
  await user.press('▶ Play');
  await user.at(leader, 'Crash');
  await user.press('❚❚ Pause');
  digests.push(await user.digest());
  const played = await user.page.evaluate(() => player.time / 1e9);
  await user.goTo(0.4);
  await user.at(others[0], 'Crash');
  await user.inPanel('Options');
  assert.doesNotMatch(await user.text('.deeds'), new RegExp(`n${leader}`), 'that is the future again');
  await user.goTo(played + 0.1);
  assert.match(
    await user.text('.deeds'),
    new RegExp(`^0\\.[34].*crash of n${others[0]}.*crash of n${leader}`),
  );

  const shared = await serve(await addressOf(user.page));
  const other = await Driver.open(browser, shared.address).finally(shared.stop);
  assert.deepEqual(
    [await other.digest(), await other.text('output')],
    [await user.digest(), await user.text('output')],
  );
  await other.page.close();

  await user.press('Undo');
  assert.equal(await user.digest(), digests[1]);
  await user.goTo(played + 0.1);
  await user.press('Take back');
  assert.equal(await user.digest(), digests[0]);
  await user.page.close();
});

/** The names and values in a scenario, in order. */
const wordsOf = (file) =>
  readFileSync(file, 'utf8')
    .replace(/^\s*\/\/.*$/gm, '')
    .split(/[\s()[\],\\]+/)
    .filter(Boolean);

test('the links that releases made open whole, at their lesson and their moment', async () => {
  const released = join(import.meta.dirname, '../released');
  const folders = readdirSync(released)
    .map((version) => join(released, version))
    .filter((folder) => existsSync(join(folder, 'links.json')));
  assert.ok(folders.length > 0);
  const today = spawnSync(SQUALL, ['--version'], { encoding: 'utf8' }).stdout.trim();

  for (const folder of folders) {
    // A file that a release shares with an earlier one lies in the folder of that one.
    const list = join(folder, 'unchanged.txt');
    const shared = existsSync(list) ? readFileSync(list, 'utf8').split('\n') : [];
    const pathOf = (file) => {
      const earlier = shared.find((line) => line.replace(/^[^/]+\//, '') === file);
      return earlier ? join(released, earlier) : join(folder, file);
    };

    const read = (file) => JSON.parse(readFileSync(pathOf(file), 'utf8'));
    const isSameVersion = today === `squall ${read('report.json').version}`;

    for (const { link, file, ...then } of read('links.json')) {
      const own = await serve(link);
      const user = await Driver.open(browser, own.address).finally(own.stop);
      await user.settle();

      const now = await user.place();
      assert.deepEqual([now.lesson, now.time], [then.lesson, then.time], link);
      // Only the same version promises the same run, and with it the same number for an event.
      if (isSameVersion) assert.deepEqual(now, then, link);

      // A link without a scenario stands for the lesson as it is today.
      if (link.includes('scenario=')) {
        const kept = wordsOf(await save(user));
        const isKept = (word) => kept.splice(0, kept.indexOf(word) + 1).length > 0;
        assert.equal(
          wordsOf(pathOf(file)).find((word) => !isKept(word)),
          undefined,
          file,
        );
      }
      await user.page.close();
    }
  }
});

test('the text in a link stays text, and a bad link says what is wrong', async () => {
  const name = '<img src=x onerror=alert(1)></script>';
  const user = await Driver.open(
    browser,
    linkTo(`(format: 1, name: "${name}", about: "${name}", duration: "1s", cluster: (voters: 3))`),
  );
  assert.equal(await user.text('h1'), name);
  for (const [address, complaint] of [
    [`${server.address}#scenario=abc`, /damaged/],
    [linkTo(' '.repeat(1e7)), /too long/],
    [linkTo(name), /help: /],
    [`${server.address}#lesson=-1`, /no lesson -1/],
  ]) {
    await user.page.goto(address);
    await user.page.waitForFunction(
      (source) => new RegExp(source).test(document.querySelector('.trouble:not([hidden])')?.textContent),
      {},
      complaint.source,
    );
  }
  assert.equal(await user.page.$('img'), null);
  await user.page.close();
});

nightly('no panel of free play is cut off or covered', async () => {
  const { user, leader } = await settled();
  await user.at(leader, 'Set x');
  await user.goTo(1);
  for (const size of SIZES) {
    await user.type('Escape', 'Escape');
    for (const key of ['Escape', 'f', 'o', '1']) {
      await user.type(key);
      assert.deepEqual(await flawsOf(user.page, size), [], `${key} on a ${size.name}`);
    }
  }
  await user.page.close();
});

/** All that each panel shows: its texts and the pixels of its canvases. */
async function everything(user) {
  const read = () => [
    document.querySelector('.screen').innerText.replace(/Digest.*/, ''),
    ...[...document.querySelectorAll('canvas')].map((canvas) => canvas.toDataURL()),
  ];
  const seen = [];
  for (const key of ['Escape', 'e', 'm', 'o', 'f', '2', 'n']) {
    await user.type(key);
    await user.page.evaluate(() => player.redraw());
    seen.push(await user.page.evaluate(read));
  }
  await user.press('Why?');
  return [...seen, await user.page.evaluate(read)];
}

nightly('two runs that differ only in their future look the same, in every panel', async () => {
  const scenario = (faults, requests) => `(format: 1, name: "test", duration: "3s",
    cluster: (voters: 3, first_leader: 1, raft: (read: Local)), faults: [${faults}],
    network: (default: (latency: Constant("10ms"))),
    clients: (count: 1, arrival: Scripted, keys: 1, requests: [${requests}]))`;
  const cut = 'at: "510ms", do: Partition(isolate: Node(1))';
  const calm = scenario(`(${cut}, until: "560ms")`, '');
  const stale = scenario(
    `(${cut}), (at: "2s", do: Crash(Node(3)))`,
    '(at: "1.2s", node: 2, do: Put), (at: "1.6s", node: 1, do: Get)',
  );

  const views = [];
  for (const text of [calm, stale]) {
    const user = await Driver.open(browser, `${linkTo(text)}&t=0.525s`);
    await user.type('t', 'End');
    await user.page.click('.track', { offset: { x: 500, y: 5 } });
    assert.equal(await user.text('output'), '0.525 s', 'the timeline does not lead ahead');
    const early = await everything(user);
    await user.goTo(2.5);
    await user.type('e');
    views.push({ early, late: await user.page.$eval('.screen', (screen) => screen.innerText) });
    await user.page.close();
  }
  assert.deepEqual(views[0].early, views[1].early);
  assert.doesNotMatch(views[0].late, /broken rule|loses power/);
  assert.match(views[1].late, /1 broken rule[^]*leads term 2[^]*n3 loses power/);
});

nightly('an action shows before its run is there, the cluster runs on, and Space never acts', async () => {
  const user = await Driver.open(browser, `${server.address}#t=0.6s`);
  await user.page.evaluate(() => {
    const { fetch } = window;
    const released = new Promise((resolve) => (window.release = resolve));
    window.fetch = (...request) => released.then(() => fetch(...request));
  });
  await user.type('4');
  await user.page.focus('.actions button');
  await user.page.keyboard.press('Enter');
  assert.equal(await user.text('.notice'), 'Crash n4 …');
  assert.ok(await user.page.$('.server[aria-label^="n4,"] .pending'));

  await user.page.evaluate(() => window.release());
  await user.page.waitForFunction(() => player.time > 0.601e9);
  assert.equal(await user.text(':focus'), 'Restart n4');
  for (const label of [/Play/, /Pause/]) {
    await user.type('Space');
    assert.match(await user.text('.play'), label);
    assert.match(await user.server(4), /down/);
  }
  assert.doesNotMatch(await user.text('.why dl'), /committed|applied/);
  await user.type('c');
  assert.match(await user.server(4), /follower/);
  await user.page.close();
});

nightly('each of the four failures does its harm, unless its cure is on', async () => {
  const { user, leader } = await settled();
  const story = async (seconds) => {
    await user.goTo(seconds);
    await user.inPanel('Events');
    return user.text('.story');
  };
  const cases = [
    { failure: 'Isolate', cure: 'Pre-vote', sign: /candidate for term 2/, usually: true },
    { failure: 'Freeze', cure: 'Circuit breakers', sign: /opens a circuit breaker/, usually: false },
    { failure: 'Flood', cure: 'Priority', sign: new RegExp(`n${leader} steps down`), usually: true },
    { failure: 'Corrupt', cure: 'Checksums', sign: /believes a corrupted/, usually: true },
  ];
  for (const { failure, cure, sign, usually } of cases) {
    await user.inPanel('Failures', failure);
    assert.equal(sign.test(await story(2)), usually, failure);
    await user.goTo(0.6);
    await user.inPanel('Failures', cure);
    assert.equal(sign.test(await story(2)), !usually, cure);
    await user.type('u', 'u');
  }
  await user.page.close();
});

nightly('each of the four failures can be ended under another leader', async () => {
  const { user, others } = await settled();
  const endings = { Isolate: 'Reconnect', Freeze: 'Wake', Flood: 'Stop flooding', Corrupt: 'End corruption' };
  for (const [failure, ending] of Object.entries(endings)) {
    await user.inPanel('Failures', failure);
    await user.at(others[0], 'Time out');
    await user.goTo(0.7);
    assert.match(await user.server(others[0]), /leader/);
    await user.inPanel('Failures', ending);
    assert.ok(!(await user.text('.failures')).includes(ending));
    await user.type('u', 'u', 'u');
  }
  await user.page.close();
});

nightly('the panel of failures sets x, and ends a retry storm with backoff', async () => {
  const { user } = await settled();
  await user.inPanel('Failures', 'Set x');
  await user.until(/Set x = 1: done/);
  const before = await user.digest();

  const inbox = () => user.page.evaluate(() => player.film.run.gauges.read('inbox', 1, 8e9));
  await user.inPanel('Failures', 'Load example', 'Flood n1');
  assert.ok((await inbox()) > 30);
  await user.press('Backoff');
  assert.ok((await inbox()) < 10);

  await user.type('u', 'u', 'u');
  assert.equal(await user.digest(), before);
  await user.page.close();
});

nightly('a rejected message does not count as heard', async () => {
  const { user } = await settled();
  await user.inPanel('Failures', 'Checksums', 'Corrupt');
  await user.until(/candidate for term 2/);
  const [, silence] = /heard nothing from n\d for ([\d.]+)\sms/.exec(await user.text('.caption'));
  assert.ok(silence * 1e6 >= (await user.page.evaluate(() => player.head.election_timeout[0])), silence);
  await user.page.close();
});

test('a link with nothing but a moment shows the free play of release 0.1.1', async () => {
  const released = `(format: 1, name: "Play with Raft", seed: 1, duration: "60s", cluster: (voters: 5),
    network: (default: (latency: Uniform("10ms", "15ms")), clients: (latency: Constant("10ms"))),
    clients: (count: 1, arrival: Scripted, keys: 1, value_bytes: 8))`;
  const user = await Driver.open(browser, `${linkTo(released)}&t=1s`);
  // That cluster had checksums. They change the bytes of messages, and so the digest, but no event.
  const shown = () =>
    user.page.evaluate(() => {
      const { kind, node, time } = player.film.run;
      return [player.time, kind, node, time].join();
    });
  const then = await shown();
  await user.visit('t=1s');
  assert.ok((await shown()) === then);
  await user.page.close();
});

nightly('the x on show is the one that reads find, through retries, crashes and snapshots', async () => {
  const user = await Driver.open(
    browser,
    linkTo(`(format: 1, name: "test", duration: "6s",
    cluster: (voters: 3, raft: (read: Local, snapshot_every: 2000)),
    clients: (count: 3, arrival: OpenLoop(rate: 100), keys: 2, deletes: 0.1),
    storm: [(every: Constant("1s"), for: Constant("700ms"), do: Crash(Leader))])`),
  );
  const reads = await user.page.evaluate(async () => {
    const { Kind, Operation, Outcome } = await import('records.js');
    const { run, commands } = player.film;
    const ofX = new Set();
    const pairs = [];
    for (let at = 0; at < run.count; at++) {
      if (
        run.kind[at] === Kind.invoked &&
        run.invoked.kind[at] === Operation.get &&
        run.invoked.key[at] === 0
      )
        ofX.add(run.invoked.operation[at]);
      if (
        run.kind[at] !== Kind.returned ||
        run.returned.outcome[at] !== Outcome.done ||
        !ofX.has(run.returned.operation[at])
      )
        continue;
      const reply = run.cause[run.cause[at] - 1];
      pairs.push([commands.valueOf(run.node[reply - 1], reply), String(run.returned.found[at] || '–')]);
    }
    return pairs;
  });
  await user.goTo(5);
  assert.deepEqual(await flawsOf(user.page, SIZES[0]), [], 'long commands fit, too');

  const known = reads.filter(([shown]) => shown !== '?');
  assert.ok(known.length > 50 && known.length > 0.9 * reads.length, `${known.length} of ${reads.length}`);
  assert.deepEqual(
    known.filter(([shown, found]) => shown !== found),
    [],
  );
  await user.page.close();
});

nightly('it works through a tunnel, with a query and without the final slash', async (context) => {
  const { port, pathname } = new URL(server.address);
  const tunnel = createTcpServer((near) => {
    const far = connect(Number(port), '127.0.0.1');
    for (const socket of [near, far]) socket.on('error', () => socket.destroy()).unref();
    near.pipe(far).pipe(near);
  }).listen(0, '127.0.0.1');
  context.after(() => tunnel.close());
  await once(tunnel, 'listening');

  const user = await Driver.open(
    browser,
    `http://127.0.0.1:${tunnel.address().port}${pathname.slice(0, -1)}?editor=1#lesson=2`,
  );
  assert.equal(await user.text('h1'), '2. A crash');
  await user.page.close();
});

test('the static site makes the same runs', { skip: !SITE && 'the site was not built' }, async (context) => {
  const types = { '.html': 'text/html', '.js': 'text/javascript', '.wasm': 'application/wasm' };
  const files = createServer((request, response) => {
    const name = request.url === '/course/' ? 'index.html' : basename(request.url);
    response.writeHead(200, { 'Content-Type': types[extname(name)] }).end(readFileSync(join(SITE, name)));
  }).listen(0, '127.0.0.1');
  context.after(() => files.close().closeAllConnections());
  await once(files, 'listening');
  const address = `http://127.0.0.1:${files.address().port}/course/`;
  const { user, leader, others } = await settled(address);
  await user.at(others[0], 'Set x');
  await user.at(leader, 'Crash');
  await user.until(/leads term [2-9]/);
  await save(user);
  await user.page.close();
  for (const name of ['leader-crash', 'corruption/mangled', 'disk/rot', 'bugs/commit-old-term-by-count']) {
    const scenario = readFileSync(join(import.meta.dirname, `../../scenarios/${name}.ron`));
    const visitor = await Driver.open(browser, linkTo(scenario).replace(server.address, address));
    await save(visitor);
    await visitor.page.close();
  }
});

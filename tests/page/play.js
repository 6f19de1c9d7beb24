// Tries the live page in a browser: each action, links and files, the lessons, and the static site if `SITE` names its folder.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { basename, extname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { deflateSync } from 'node:zlib';
import puppeteer from 'puppeteer-core';
import { checkCaptions, traceOf } from './captions.js';
import { Driver, addressOf, serve } from './driver.js';

const { BROWSER_PROGRAM, SQUALL, FOLDER, SITE } = process.env;

/** @type {import('puppeteer-core').Browser} */
let browser;
/** @type {{address: string, stop: () => void}} */
let server;

before(async () => {
  const downloadBehavior = { policy: 'allow', downloadPath: FOLDER };
  browser = await puppeteer.launch({ executablePath: BROWSER_PROGRAM, args: ['--no-sandbox'], pipe: true, downloadBehavior });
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
  assert.equal(/^digest: (\w+)/m.exec(stdout)?.[1], await user.text('.digest'), stderr);
  return file;
}

/** Opens free play at a moment at which a leader is settled. Returns the user, the leader and its followers. */
async function settled(address = server.address) {
  const user = await Driver.open(browser, address);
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
  await user.at(other, 'Pause');
  assert.match(await user.server(other), /paused/);
  await user.press('Resume');
  assert.match(await user.server(other), /follower/);
  await user.press('Isolate');
  assert.equal((await user.page.$$('.wire.cut[x1]')).length, 4);
  await user.until(new RegExp(`n${other} is a candidate`));
  await user.at(other, 'Reconnect');
  await user.until(new RegExp(`n${next} steps down`));
  await save(user);
  await user.page.close();
});

test('a link is cut one way or both, and repaired', async () => {
  const { user } = await settled();
  const box = await (await user.page.$('.link[aria-label*="n1 and n2"]')).boundingBox();
  await user.page.mouse.click(box.x + box.width / 2, box.y + box.height / 2);
  await user.press('Cut n2 → n1');
  assert.match(await user.text('.why'), /from n2 to n1 is cut.*The other direction works/);
  await user.press('Repair');
  assert.match(await user.text('.why'), /works in both directions/);
  await user.at(3, 'The link to n4', 'Cut both ways');
  assert.match(await user.text('.why'), /from n3 to n4 is cut.*from n4 to n3 is cut/);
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
  await user.page.click('.logs tbody tr:first-child td:nth-of-type(2)');
  assert.match(await user.text('.why'), /Its command: set x = 1/);
  for (const node of others.slice(0, 3)) await user.at(node, 'Stall disk');
  await user.at(leader, 'Set x = 3');
  assert.match(await user.text('.story'), /Set x = 3: no answer/);
  await user.until(/takes a command/);
  await user.at(others[0], 'Release disk');
  assert.match(await user.text('.story'), /Set x = 3: done/);
  await user.goTo(2);
  assert.deepEqual(await user.page.$$eval(`.logs tbody tr:nth-child(${others[3]}) .index`, (all) => all.map((it) => it.textContent)), ['5', '4']);
  assert.deepEqual(await user.page.$$eval(`.logs tbody tr:nth-child(${others[1]}) .index`, (all) => all.map((it) => it.textContent)), ['4', '3']);
  await save(user);
  await user.page.close();
});

test('a message shows its fields, and is dropped or delayed alone', async () => {
  const { user, others } = await settled();
  await user.at(others[0], 'Time out');
  assert.match(await user.server(others[0]), /candidate, term 2/);
  const asked = () => user.page.evaluate(() => player.film.flights.all.filter((it) => it.start > 6e8 && player.film.run.messages[it.kind].name === 'RequestVote').slice(0, 4));
  const [first] = await asked();
  await user.page.evaluate((time) => player.jump(time), first.start + 5e6);
  await user.page.click(`.dot[data-record="${first.done}"]`);
  assert.match(await user.text('.why dl'), /RequestVoteterm2lastLogIndex1lastLogTerm1/);
  await user.press('Drop');
  assert.deepEqual((await asked()).map((it) => it.isLost), [true, false, false, false]);
  await user.press('Undo');
  await user.page.click(`.dot[data-record="${first.done}"]`);
  await user.press('Delay by 50 ms');
  assert.deepEqual((await asked()).map((it) => it.end - it.start > 5e7), [true, false, false, false]);
  await save(user);
  await user.page.close();
});

test('leadership and members change, pre-vote is switched, and a planted bug breaks a rule', async () => {
  const { user, leader, others } = await settled();
  await user.at(others[0], 'Make leader');
  await user.until(new RegExp(`n${others[0]} leads term 2`));
  await user.goTo(1);
  await user.press('Add a node');
  await user.goTo(1.4);
  assert.match(await user.server(6), /follower, term 2, of/);
  await user.at(leader, 'Remove');
  await user.goTo(1.8);
  assert.equal(await user.page.evaluate((node) => player.state.servers[node - 1].voters, others[0]), 5);
  await user.page.click('[name=pre-vote]');
  await user.settle();
  await user.at(6, 'Isolate');
  await user.until(/n6 asks whether it could win/);
  await user.goTo(1);
  assert.equal(await user.page.$eval('[name=pre-vote]', (it) => it.checked), false);
  await user.page.select('[name=bug]', 'VoteNotPersisted');
  await user.settle();
  assert.match(await user.text('.verdict'), /broken rule/);
  await save(user);
  await user.page.close();
});

test('one acts while it plays, changes the past, undoes, and shares a link', async () => {
  const { user, leader, others } = await settled();
  const digests = [await user.text('.digest')];
  await user.press('▶ Play');
  await user.at(leader, 'Crash');
  await user.press('❚❚ Pause');
  digests.push(await user.text('.digest'));
  await user.goTo(0.4);
  await user.at(others[0], 'Crash');
  assert.match(await user.text('.deeds'), new RegExp(`^0\\.[34].*crash of n${others[0]}.*crash of n${leader}`));

  const shared = await serve(await addressOf(user.page));
  const other = await Driver.open(browser, shared.address).finally(shared.stop);
  assert.deepEqual([await other.text('.digest'), await other.text('output')], [await user.text('.digest'), await user.text('output')]);
  await other.page.close();

  await user.press('Undo');
  assert.equal(await user.text('.digest'), digests[1]);
  await user.press('Take back');
  assert.equal(await user.text('.digest'), digests[0]);
  await user.page.close();
});

/** The names and values in a scenario, in order. */
const wordsOf = (file) => readFileSync(file, 'utf8').replace(/^\s*\/\/.*$/gm, '').split(/[\s()[\],\\]+/).filter(Boolean);

test('the links that releases made open whole, at their lesson and their moment', async () => {
  const released = join(import.meta.dirname, '../released');
  const folders = readdirSync(released).map((commit) => join(released, commit)).filter((folder) => existsSync(join(folder, 'links.json')));
  assert.ok(folders.length > 0);
  const today = spawnSync(SQUALL, ['--version'], { encoding: 'utf8' }).stdout.trim();

  for (const folder of folders) {
    const read = (file) => JSON.parse(readFileSync(join(folder, file), 'utf8'));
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
        assert.equal(wordsOf(join(folder, file)).find((word) => !isKept(word)), undefined, file);
      }
      await user.page.close();
    }
  }
});

test('the text in a link stays text, and a bad link says what is wrong', async () => {
  const name = '<img src=x onerror=alert(1)></script>';
  const user = await Driver.open(browser, linkTo(`(format: 1, name: "${name}", about: "${name}", duration: "1s", cluster: (voters: 3))`));
  assert.equal(await user.text('h1'), name);
  for (const [address, complaint] of [[`${server.address}#scenario=abc`, /damaged/], [linkTo(' '.repeat(1e7)), /too long/], [linkTo(name), /help: /]]) {
    await user.page.goto(address);
    await user.page.waitForFunction((source) => new RegExp(source).test(document.querySelector('.trouble:not([hidden])')?.textContent), {}, complaint.source);
  }
  assert.equal(await user.page.$('img'), null);
  await user.page.close();
});

test('servers, logs, the client and Play are on the first screen of a laptop and a phone', async () => {
  for (const viewport of [{ width: 1366, height: 657 }, { width: 390, height: 750 }]) {
    for (const hash of ['#t=1s', '#lesson=8&t=1s']) {
      const { page } = await Driver.open(browser, server.address + hash, viewport);
      const hidden = await page.$$eval('.server, .client, .play, .logs tbody tr, .task', (all) => all.filter((it) => {
        const box = it.getBoundingClientRect();
        const frame = it.closest('.scroll')?.getBoundingClientRect();
        return box.height === 0 || box.bottom > frame?.bottom || box.left < 0 || box.right > innerWidth || box.bottom > innerHeight;
      }).map((it) => it.textContent));
      assert.deepEqual(hidden, [], `${hash} at ${viewport.width}`);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
      await page.close();
    }
  }
});

/** What each lesson's hint says to do. A number is a server, a text a button, and a pattern or a time is waited for. */
const SOLUTIONS = [
  [3, 'Time out'],
  [/n1 leads/, 1, 'Crash'],
  [/n1 leads/, 2, 'Set x'],
  [/n1 leads/, 4, 'Crash', 5, 'Crash', 1, 'Set x'],
  [1, 'Time out', 2, 'Time out', 3, 'Time out'],
  [/n1 leads/, 1, 'Isolate', 'Set x', /n[23] leads/, 1, 'Reconnect'],
  [3, 'Time out', /says no/, { seconds: 0.8 }, 3, 'Time out'],
  [/Entry 2 is on a majority/, 1, 'Crash', 2, 'Crash', 5, 'Restart'],
  [/n1 leads/, 1, 'Isolate', /n[23] leads/, 2, 'Set x', /done/, 1, 'Read x'],
  ['pre-vote', /n1 leads/, 2, 'Isolate', /n2 asks whether/, 2, 'Reconnect'],
  [/A majority has entry 1/, 4, 'Add', { seconds: 0.4 }, 4, 'Make leader'],
  [/n1 leads/, 3, 'Crash', 1, 'Set x', 'Set x', 'Set x', 'Set x', /Set x = 4: done/, 3, 'Restart'],
];

test('the task of each lesson is solved with the page alone, and its captions agree with the records', async (context) => {
  const user = await Driver.open(browser, `${server.address}#lesson=1`);
  for (const [place, steps] of SOLUTIONS.entries()) {
    await context.test(`lesson ${place + 1}`, async () => {
      await user.press(`${place + 1} `);
      await user.page.waitForSelector(`.lessons [aria-current][aria-label^="${place + 1} "]`);
      assert.equal(await user.page.$('.solved'), null);
      for (const step of steps) {
        if (step instanceof RegExp) await user.until(step);
        else if (step.seconds) await user.goTo(step.seconds);
        else if (step === 'pre-vote') await user.page.click('[name=pre-vote]').then(() => user.settle());
        else await (typeof step === 'number' ? user.at(step) : user.press(step));
      }
      assert.match(await user.text('.lesson'), /Solved at/);
      assert.ok((await checkCaptions(user.page, traceOf(await save(user)))) > 2);
    });
  }
  assert.equal((await user.page.$$('.lessons button')).length, SOLUTIONS.length + 1);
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

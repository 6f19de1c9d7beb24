// The page of `squall fuzz SCENARIO`, as a reader gets it.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { launch } from './driver.js';
import { nightly } from './nightly.js';

const NAME = '<i>shop</i> ~~a~~ `b`';
const SCENARIO = `(
    format: 1, name: "${NAME}", duration: "20s",
    cluster: (voters: 3, raft: (pre_vote: true)),
    clients: (count: 4, arrival: OpenLoop(rate: 10)),
    expect: [Downtime(of: Writes, at_most: "2s")],
)`;

const folder = join(process.env.FOLDER, 'failure-modes');
const table = join(folder, 'out/shop/table.html');
const notes = join(folder, 'out/shop/leader-deaf.page.html');
const printed = join(folder, 'printed.html');
let browser;

/** Writes the table's files, and returns the page that is printed. */
function fuzz(jobs) {
  const options = ['--seeds', '0..66', '--out', 'out', '--form', 'html', '--jobs', jobs];
  const ended = spawnSync(process.env.SQUALL, ['fuzz', 'shop.ron', ...options], {
    cwd: folder,
    encoding: 'utf8',
  });
  assert.equal(ended.status, 3, ended.stderr);
  return ended.stdout;
}

async function open(file, width = 1366) {
  const page = await browser.newPage();
  page.on('pageerror', (error) => assert.fail(error));
  page.on('request', (request) => assert.match(request.url(), /^(file|data|blob):/));
  await page.setViewport({ width, height: 768 });
  await page.goto(pathToFileURL(file).href);
  return page;
}

function texts(page, selector) {
  return page.$$eval(selector, (all) => all.map((element) => element.textContent));
}

before(async () => {
  mkdirSync(join(folder, 'out/shop'), { recursive: true });
  writeFileSync(join(folder, 'shop.ron'), SCENARIO);
  writeFileSync(notes, 'my notes');
  writeFileSync(printed, fuzz('2'));
  browser = await launch();
});

after(() => browser?.close());

test('the top says what fails, for how long, and what to change', async () => {
  const page = await open(table);
  assert.ok((await texts(page, 'h1'))[0].includes(NAME));
  assert.deepEqual(await texts(page, 'script, i'), []);

  const [weakness] = await texts(page, '.weaknesses li:has([href="#leader-deaf"])');
  assert.match(weakness, /receives nothing.*fails no service for up to [78]\.\d+s.*With the plan.*passes/);
  assert.match((await texts(page, '#plan ins')).join(), /check_quorum/);
});

/** Checks that the figures of a table's page agree with each other. */
async function checkFigures(file) {
  const page = await open(file);
  const counts = (text) => (/(\d+) of (\d+)/.exec(text) ?? [0, 0, 0]).slice(1).map(Number);
  const tallies = (await texts(page, '.family h2')).map(counts);
  assert.deepEqual(
    [0, 1].map((place) => tallies.reduce((sum, tally) => sum + tally[place], 0)),
    counts((await texts(page, 'h1'))[0]),
  );

  // Each card has a sentence and a lane of outages for the cluster, and again for the plan.
  const cards = await page.$$eval('.card', (all) =>
    all.map((card) => ({
      name: card.querySelector('h3').textContent,
      sentences: [...card.querySelectorAll('.result, dd:has(.badge)')].map((it) => it.textContent),
      lanes: [...card.querySelectorAll('.wide text.end')]
        .filter((name) => name.textContent === 'outage')
        .map((name) => [...name.parentNode.querySelectorAll('.cause')][0].textContent),
    })),
  );
  const milliseconds = (text) => {
    const [, number = 0, unit] = /([\d.]+)(m?s)/.exec(text) ?? [];
    return number * (unit === 's' ? 1000 : 1);
  };
  for (const { name, sentences, lanes } of cards) {
    for (const [side, lane] of lanes.entries())
      assert.ok(milliseconds(lane) <= milliseconds(sentences[side]), `${name}: ${sentences[side]}; ${lane}`);
  }
  assert.ok(cards.some(({ lanes }) => lanes.length === 2 && milliseconds(lanes[1]) > 0));
  assert.match(cards.find(({ name }) => name === 'power-cut').sentences[0], /only safety and recovery count/);
  return cards;
}

test('the figures of the headline, the cards and the charts agree', () => checkFigures(table));

nightly('a row that the plan leaves alone shows no gain by having fewer runs', async () => {
  // Under this load the plan only adds `check_quorum`, which does nothing after a crash.
  writeFileSync(join(folder, 'busy.ron'), SCENARIO.replace('count: 4', 'count: 2').replace('10)', '50)'));
  spawnSync(process.env.SQUALL, ['fuzz', 'busy.ron', '--out', 'whole'], { cwd: folder });
  const cards = await checkFigures(join(folder, 'whole/busy/table.html'));
  assert.match(cards.find(({ name }) => name === 'leader-crash').sentences[1], /no change in \d+ runs/);
});

nightly('rows are grouped, and the failing ones come first', async () => {
  const page = await open(table);
  assert.match(
    (await texts(page, '.family h2')).join(),
    /^Unresponsive peers.*Partitions.*Overload.*Corruption/,
  );
  assert.equal((await texts(page, '.card .badge'))[0], 'fails');
  assert.deepEqual(await texts(page, '.card:not(:has(.sketch)) h3'), ['as-written', 'no-fault']);
});

test('a drawing has the nodes and links that were hit', async () => {
  const page = await open(table);
  const hit = async (row, part) => (await page.$$(`#${row} ${part}.hit`)).length;
  assert.deepEqual([await hit('leader-deaf', '.leads'), await hit('leader-deaf', '.link')], [1, 2]);
  assert.deepEqual([await hit('link-cut', '.node'), await hit('link-cut', '.link')], [0, 1]);
  assert.deepEqual([await hit('follower-crash', '.down'), await hit('follower-crash', '.leads')], [1, 0]);
});

nightly('the chart has the same fault twice, and a shorter outage with the plan', async () => {
  const page = await open(table);
  const widths = (part) =>
    page.$$eval(`#leader-deaf .wide ${part}`, (all) => all.map((it) => it.getBBox().width));
  const [fault, ...others] = await widths('rect.band');
  assert.deepEqual(others, [fault]);

  const [outage, ...withPlan] = await widths('rect.vacant');
  assert.ok(outage > 0.9 * fault && withPlan.every((width) => width < fault / 4));
});

test("a weakness leads to its worst run, which replaces no user's file", async () => {
  const page = await open(table);
  await page.click('#summary [href="#leader-deaf"]');
  await Promise.all([page.waitForNavigation(), page.click(':target footer a')]);
  await page.waitForSelector('html[data-ready]');
  assert.match(page.url(), /leader-deaf-2\.page\.html#t=[1-9]/);
  assert.equal(readFileSync(notes, 'utf8'), 'my notes');
});

nightly('a link to a folded row unfolds it', async () => {
  const page = await open(table);
  await page.evaluate(() => (location.hash = 'link-cut'));
  await page.waitForSelector('[open] > #link-cut');
});

nightly('the printed page links only to its own rows', async () => {
  const page = await open(printed);
  const links = await page.$$eval('a', (all) => all.map((link) => link.getAttribute('href')));
  assert.ok(links.length > 0);
  for (const link of links) assert.ok(link.startsWith('#') && (await page.$(link)), link);
});

nightly('nothing is too wide or too small on a laptop or a phone', async () => {
  for (const width of [1366, 390]) {
    const page = await open(table, width);
    const flaws = await page.evaluate(() => {
      const all = (selector) => [...document.querySelectorAll(selector)];
      for (const card of all('.card')) card.open = true;

      const pixels = (text) => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a;
      const wide = all('html, .card').filter((box) => box.scrollWidth > box.clientWidth + 1);
      const small = all('svg text').filter(
        (text) => text.ownerSVGElement.checkVisibility() && pixels(text) < 11,
      );
      return [...wide, ...small].map((element) => element.textContent.slice(0, 40));
    });
    assert.deepEqual(flaws, [], `${width} px`);
  }
});

nightly('the number of jobs does not change the page', () => {
  const first = readFileSync(table, 'utf8');
  fuzz('1');
  assert.ok(readFileSync(table, 'utf8') === first);
});

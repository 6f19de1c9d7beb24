// Tries pages in a browser as a reader would: plays, jumps, clicks, follows links and chains of causes.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { checkCaptions, traceOf } from './captions.js';
import { addressOf, launch } from './driver.js';
import { nightly } from './nightly.js';

const { SQUALL, FOLDER } = process.env;
const scenarios = join(import.meta.dirname, '../../scenarios');

/** @type {import('puppeteer-core').Browser} */
let browser;

before(async () => {
  browser = await launch();
});
after(() => browser.close());

/** Runs a scenario and returns the file of its page. */
function pageOf(scenario, name, ...options) {
  const file = join(FOLDER, `${name}.html`);
  execFileSync(SQUALL, ['run', scenario, '--quiet', '--page', file, ...options], { stdio: 'pipe' });
  return file;
}

/** Opens a page. Whatever it asks of a network, or complains of, fails the test. */
async function open(file, { hash = '', width = 1440 } = {}) {
  const page = await browser.newPage();
  page.on('pageerror', (error) => assert.fail(error));
  page.on('console', (message) => assert.notEqual(message.type(), 'error', message.text()));
  page.on('request', (request) => assert.match(request.url(), /^(file|blob|data):/));
  await page.setViewport({ width, height: 1300 });
  await page.goto(`${pathToFileURL(file)}${hash}`);
  if (await page.$('script')) await page.waitForSelector('html[data-ready]');
  return page;
}

const textOf = (page, selector) => page.$eval(selector, (element) => element.textContent);

/** Whether two boxes overlap. */
const meet = (a, b) =>
  a !== b && a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

/** Writes a scenario with these fields, and returns its file. */
function scenarioOf(name, fields) {
  const file = join(FOLDER, `${name}.ron`);
  writeFileSync(file, `(format: 1, name: "test", ${fields})`);
  return file;
}

/** Clicks into the timeline, `y` pixels below its top. */
async function clickTimeline(page, seconds, y) {
  const x = await page.evaluate((time) => player.timeline.x(time), seconds * 1e9);
  await page.click('.track', { offset: { x, y } });
}

test('the page of a failed run says on its first screen what failed', async () => {
  const faults = 'faults: [(at: "1s", for: "1s", do: Crash(All))]';
  const fields = `duration: "3s", cluster: (voters: 3), clients: (count: 1), ${faults}`;
  const scenario = scenarioOf('missed', `${fields}, expect: [Downtime(at_most: "500ms")]`);
  assert.throws(() => pageOf(scenario, 'missed'), { status: 3 });

  const page = await open(join(FOLDER, 'missed.html'), { width: 390 });
  assert.match(await textOf(page, 'header > .failure'), /^Expectation Downtime.* failed: the longest time/);
  assert.ok((await page.$eval('.failure', (line) => line.getBoundingClientRect().bottom)) < 300);
});

test('a stranger sees who led, when, and why it changed', async () => {
  const file = pageOf(join(scenarios, 'leader-crash.ron'), 'crash');
  assert.ok(statSync(file).size < 2_000_000, 'a page of 20 s is below 2 MB');
  const page = await open(file);
  assert.match(
    await textOf(page, '.reigns'),
    /n4 led from 0\.2 s for 4\.8 s.*n4 crashed: no leader for 190 ms.*n2 led from 5\.2 s for 14\.8 s/,
  );
  assert.match(await textOf(page, '.caption'), /All nodes are followers/);

  await page.select('.controls .group select', 'fault');
  await page.click('[aria-label="Jump on"]');
  assert.match(await textOf(page, '.caption'), /n4 loses power/);
  assert.equal(new URL(await addressOf(page)).hash, '#t=5s');

  await page.select('.controls select', '100 ms per second');
  await page.click('.play');
  // On a busy machine a frame may skip a short caption, so any from the election on counts.
  const hasElected = () => {
    const { story } = player.film;
    const from = story.findIndex((it) => /n2 leads term 2/.test(it.title));
    return (
      from >= 0 &&
      story.slice(from).some((it) => document.querySelector('.caption').textContent.includes(it.title))
    );
  };
  await page.waitForFunction(hasElected, { timeout: 60_000 });
  await page.click('.play');
  assert.match(await addressOf(page), /#t=5\.[0-9]+s$/, 'a link leads back to where it stopped');
  await page.close();
});

test('under a light load the page lists the outages of the report, and no others', async () => {
  const scenario = scenarioOf(
    'light',
    `seed: 1, duration: "8s", cluster: (voters: 3, raft: (pre_vote: true)),
    clients: (count: 2, arrival: OpenLoop(rate: 5)), faults: [(at: "5s", do: Crash(Leader))]`,
  );
  const { service, elections } = JSON.parse(execFileSync(SQUALL, ['run', scenario, '--json'])).runs[0];
  const page = await open(pageOf(scenario, 'light'));
  const lines = await page.$$eval('.story .outage', (all) => all.map((line) => line.textContent));

  const named = (periods, name) => periods.map(({ from_ns }) => `${(from_ns / 1e9).toFixed(3)} s${name}`);
  assert.deepEqual(
    lines.map((line) => line.replace(/ (of|for) .*/, '')).sort(),
    [...named(service.outages, 'Outage'), ...named(elections, 'No leader')].sort(),
  );
  assert.ok(service.outages.length > 0);
  await page.close();
});

test('captions and lanes say who is down, however the faults overlap', async () => {
  const scenario = scenarioOf(
    'overlap',
    `duration: "3s", cluster: (voters: 5, first_leader: 1), faults: [
      (at: "400ms", until: "800ms", do: Pause(Node(2))),
      (at: "500ms", until: "1500ms", overlap: true, do: Crash(Node(2))),
      (at: "900ms", until: "1s", overlap: true, do: Pause(Node(2))),
      (at: "1100ms", until: "1500ms", do: Pause(Nodes([3, 4]))),
      (at: "1200ms", until: "1500ms", do: Crash(Node(5))), (at: "2500ms", do: Crash(All))]`,
  );
  const page = await open(pageOf(scenario, 'overlap'));
  const { story, lane } = await page.evaluate(() => ({
    story: player.film.story.map(({ at, title, text }) => `${at / 1e6} ${title}: ${text}`).join('\n'),
    lane: player.timeline.lanes[1].filter(({ what }) => /down|paused/.test(what)),
  }));
  assert.deepEqual(
    lane.map(({ what, from, to }) => `${what} ${from / 1e6} ${to / 1e6}`),
    ['paused 400 500', 'down 500 1500', 'down 2500 3000'],
  );
  assert.doesNotMatch(story, /n2 goes on|^900 n2 freezes|^1200 .*goes on as leader/m);
  assert.match(story, /^1500 n2 is back/m);
  assert.match(story, /^2500 .*None of five voters is left/m);
  await page.close();
});

test('a link shows its moment, and a click on an event its causes', async () => {
  const page = await open(join(FOLDER, 'crash.html'), { hash: '#t=5.188s' });
  assert.equal(await textOf(page, 'output'), '5.1880 s');
  assert.match(
    await page.$eval('.server[aria-label^="n2,"]', (server) => server.getAttribute('aria-label')),
    /n2, candidate, term 2/,
  );

  // The mark of n2 when it is elected, 2.1 ms below the line of the moment.
  const place = await page.evaluate(() => {
    const { diagram } = player;
    const box = diagram.canvas.getBoundingClientRect();
    return { x: box.left + diagram.x(2), y: box.top + diagram.y(5_190_113_132) };
  });
  await page.mouse.click(place.x, place.y);
  assert.match(await textOf(page, '.why strong'), /n2 is leader in term 2/);
  const steps = await page.$$eval('.why .causes li', (items) => items.map((item) => item.textContent));
  assert.match(steps[0], /Fault: crash of n4/);
  assert.match(
    steps.join('\n'),
    /n2 has heard nothing from n4[^]*n2 asks n3 for its vote[^]*n3 gives n2 its vote[^]*n1 gives n2 its vote[^]*n2 is leader/,
  );
  assert.doesNotMatch(steps.join(), /n5/, 'its vote came too late');
  const labels = await page.evaluate(() => player.diagram.labels.map((label) => label.text));
  for (const label of ['crash', 'timer', 'elected'])
    assert.ok(labels.includes(label), `the diagram shows the whole chain: ${labels}`);
  assert.match(await addressOf(page), /event=52272/);
  await page.click('.why .causes button');
  assert.equal(await textOf(page, 'output'), '5.0000 s');
  await page.close();
});

test('a broken rule is what one sees first', async () => {
  const page = await open(pageOf(join(scenarios, 'bugs/commit-old-term-by-count.ron'), 'bug'));
  assert.match(await textOf(page, '.why'), /A rule is broken: leader completeness/);
  assert.match(await textOf(page, '.why .hint'), /n1 commits an old entry by counting copies/);
  assert.match(await textOf(page, '.causes .bad'), /n1 counts entry 2 of term 2 as committed/);
  await page.close();
});

nightly('a split brain has two leaders', async () => {
  const faults = '(at: "2s", do: Partition(isolate: Node(3))), (at: "3s", do: ForceVoters(Node(3)))';
  const page = await open(
    pageOf(
      scenarioOf('split', `duration: "6s", cluster: (voters: 3, first_leader: 1), faults: [${faults}]`),
      'split',
    ),
  );
  assert.match(
    await textOf(page, '.reigns'),
    /n3 led from 3\.0 s for 3 s.*n1 led as a rival from 3\.0 s for 3 s/,
  );
  await page.close();
});

nightly('a rival leads while the report has no effective leader', async () => {
  const page = await open(pageOf('bugs/vote-not-persisted', 'rival'));
  assert.match(
    await textOf(page, '.reigns'),
    /n1 was cut off: no leader for 993 ms.*n3 led as a rival from 0\.266 s for 734 ms$/,
  );
  await page.close();
});

nightly('captions say what the records say', async () => {
  const follower = scenarioOf(
    'follower',
    'duration: "2s", cluster: (voters: 3, first_leader: 1), faults: [(at: "1s", do: Crash(Node(2)))]',
  );
  const runs = [
    [follower, '2s', /n2 loses power Two of three voters are left: still a majority\. n1 goes on as leader/],
    [
      'leader-crash',
      '5500ms',
      /n4 commits entry 1 .*without a command.*answers the client It has applied entry 2,/,
    ],
    ['membership/grow', '3s', /Three voters and two spares start/],
    ['elections/split-votes', '1s', /Nobody won/],
    ['elections/figure-7', '1s', /throws entr/],
  ];
  for (const [scenario, until, story] of runs) {
    const file = join(FOLDER, 'captions.html');
    const trace = traceOf(scenario, '--until', until, '--page', file);
    const page = await open(file);
    assert.ok((await checkCaptions(page, trace)) > 3);
    assert.match(
      await page.evaluate(() => player.film.story.map((it) => `${it.title} ${it.text}`).join(' ')),
      story,
    );
    await page.close();
  }
});

nightly('a vote is called split only if it had several candidates', async () => {
  const cluster = 'voters: 3, nodes: [(node: 1, election_timeout: ("70ms", "80ms"))]';
  const cuts = '(at: "1ms", until: "80ms", do: Lose(links: All, rate: 1.0))';
  for (const candidates of ['All', 'Node(1)']) {
    const campaigns = `(at: "50ms", do: Campaign(${candidates}))`;
    const fields = `duration: "2s", cluster: (${cluster}), faults: [${cuts}, ${campaigns}]`;
    const page = await open(pageOf(scenarioOf('rivals', fields), 'rivals'));
    const story = await page.evaluate(() => player.film.story.map((it) => it.title + it.text).join(' '));
    assert.match(story, /Nobody won/);
    assert.equal(story.includes('The vote was split'), candidates === 'All');
    await page.close();
  }
});

nightly('no label is on a link or another label, and each row of the timeline has its name', async () => {
  const split =
    'duration: "4s", faults: [(at: "1s", do: Partition(groups: [[Leader, Follower(1)], [Rest]]))]';
  const sized = [3, 5, 7, 9, 31].map((voters) =>
    scenarioOf(`of-${voters}`, `cluster: (voters: ${voters}), ${split}`),
  );
  for (const scenario of [...sized, 'incidents/lazy-fsync-one-node']) {
    const page = await open(pageOf(scenario, 'labels'), { hash: '#t=2s' });
    const { crossed, labels, lane } = await page.evaluate(() => {
      const points = [...document.querySelectorAll('line.wire')].flatMap((line) =>
        Array.from({ length: 100 }, (_, at) =>
          line.getPointAtLength((at / 100) * line.getTotalLength()).matrixTransform(line.getScreenCTM()),
        ),
      );
      const covers = (box) =>
        points.some(({ x, y }) => box.left < x && x < box.right && box.top < y && y < box.bottom);
      const texts = [...document.querySelectorAll('.server > text')].filter((text) =>
        covers(text.getBoundingClientRect()),
      );
      return {
        crossed: texts.map((text) => text.textContent),
        labels: player.timeline.labels,
        lane: player.track.slider.clientHeight / player.head.nodes,
      };
    });
    assert.deepEqual(crossed, [], scenario);
    assert.deepEqual(
      labels.filter((one) => labels.some((other) => meet(one, other))),
      [],
      scenario,
    );
    assert.ok(lane > 12, scenario);
    await page.close();
  }
});

test('names in scenarios stay text', async () => {
  const evil = '</script><script>document.title=1</script><img src=x onerror=alert(1)>"\'&amp;';
  const scenario = join(FOLDER, 'evil.ron');
  const text = JSON.stringify(evil);
  writeFileSync(
    scenario,
    `(format: 1, name: ${text}, about: ${text}, duration: "1s", cluster: (voters: 3),
    faults: [(id: ${text}, at: "500ms", for: "100ms", do: Crash(Leader))])`,
  );
  const page = await open(pageOf(scenario, 'evil'));
  assert.match(await page.title(), /^<\/script>/);
  assert.equal(await page.$('img'), null);
  assert.equal(await textOf(page, 'h1'), evil);
  await page.close();
});

nightly('it fits on a telephone, and the keyboard is enough', async () => {
  const page = await open(join(FOLDER, 'crash.html'), { width: 400 });
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= 400));
  await page.focus('.track');
  await page.keyboard.press('ArrowRight');
  assert.match(await textOf(page, '.caption'), /n4 is a candidate for term 1/);
  await page.keyboard.down('Shift');
  await page.keyboard.press('ArrowRight');
  await page.keyboard.up('Shift');
  assert.match(await page.$eval('.track', (track) => track.ariaValueText), /^0\.189\d+ s: n4 /);
  await page.keyboard.press('Enter');
  assert.match(await textOf(page, '.why:focus'), /its timer runs out/);
  await page.keyboard.press('Escape');
  assert.ok(await page.$('.track:focus'), 'the focus returns');
  await page.$eval('.server', (server) => server.focus());
  await page.keyboard.press('Enter');
  assert.match(await textOf(page, '.why'), /n1 at 0\.189/);
  await page.close();
});

nightly('a click tells what a cut link or an entry is', async () => {
  const page = await open(join(FOLDER, 'bug.html'), { hash: '#t=0.3s' });
  const clickLink = async (name) => {
    const box = await (await page.$(`.link[aria-label*="${name}"]`)).boundingBox();
    await page.mouse.click(box.x + box.width / 2, box.y + box.height / 2);
  };
  await clickLink('from n2 to n3');
  assert.match(
    await textOf(page, '.why'),
    /from n2 to n3 is cut.*from n3 to n2 is cut.*Fault: partition \(n1 n2 \| n3 n4 n5\)/,
  );
  // The fault that cut this link first is over.
  await clickLink('from n2 to n5');
  assert.match(await textOf(page, '.why .causes'), /Fault: partition \(n1 n2 \| n3 n4 n5\).*from n2 to n5/);
  await page.click('.logs tbody tr:nth-child(3) td:nth-of-type(2)');
  assert.match(
    await textOf(page, '.why'),
    /Entry 2 of n3's log.*Term 2: on disk, not known to be committed.*n1 sends n3 log entries/,
  );
  assert.equal(await textOf(page, 'output'), '0.3000 s');

  const entries = await page.$$eval('tr:not(.down) > td.has', (all) =>
    all.map((cell) => [cell.title, getComputedStyle(cell).borderStyle]),
  );
  for (const [title, border] of entries)
    assert.equal(border === 'dashed', title.includes('not known to be committed'), title);
  await page.close();
});

nightly('the timeline explains faults and outages, and zooms', async () => {
  const page = await open(join(FOLDER, 'crash.html'));
  await clickTimeline(page, 10, 67);
  assert.match(
    await textOf(page, '.why'),
    /Crash of n4.*From 5\.000 s to 15\.000 s.*What it led to.*n2 is leader in term 2/,
  );
  await clickTimeline(page, 5.1, 29);
  assert.match(
    await textOf(page, '.why'),
    /Outage of .*clients had no service.*no leader for 190 ms: n4 crashed/,
  );
  await clickTimeline(page, 5.1, 48);
  assert.match(await textOf(page, '.why'), /No leader for 190 ms.*n4 crashed/);
  await page.click('[aria-label="Zoom in"]');
  assert.equal(await page.evaluate(() => Math.round((player.timeline.to - player.timeline.from) / 1e9)), 8);
  await clickTimeline(page, 9, 5);
  await page.click('[aria-label="Show all of the run"]');
  assert.ok(
    await page.evaluate(() => Math.abs(player.track.playhead.offsetLeft - player.timeline.x(9e9)) < 3),
    'the playhead moves along',
  );
  await page.setViewport({ width: 60, height: 60 });
  await page.evaluate(() => player.redraw());
  await page.close();
});

nightly('a corrupted message looks so, and leads to its fault', async () => {
  const page = await open(pageOf('corruption/mangled', 'mangled'));
  await page.evaluate(() => {
    const flight = player.film.flights.all.find((it) => it.isAltered);
    player.jump((flight.start + flight.end) / 2);
  });
  await page.click('.dot.altered');
  assert.match(await textOf(page, '.why .causes'), /Fault: .*corrupted/);
  await page.close();
});

nightly('in a storm, each election but the first leads back to a fault', async () => {
  const page = await open(pageOf('storms/leaders-only', 'storm'));
  const origins = await page.evaluate(async () => {
    const { say } = await import('words.js');
    const { chainTo } = await import('why.js');
    const { film } = player;
    return film.story
      .filter((caption) => /leads term/.test(caption.title))
      .map((caption) => say(film.run, chainTo(film, caption.record)[0]));
  });
  assert.ok(origins.length > 10);
  assert.deepEqual(
    origins.slice(1).filter((origin) => !origin.startsWith('Fault: ')),
    [],
  );
  await page.close();
});

nightly('each lesson starts at its beginning, tells its story, and has no label on another', async () => {
  const file = join(FOLDER, 'learn.html');
  execFileSync(SQUALL, ['learn', '--out', file]);
  const stories = [
    /leads term 1/,
    /Nobody won/,
    /commits entry/,
    /says no.*throws entr/,
    /commits an old entry/,
    /steps down/,
    /asks whether it could win/,
    /promote/,
    /shortens its log.*takes over a snapshot/,
    /checks that it still leads.*answers a read.*can't confirm/,
  ];
  const page = await open(file);
  for (const [place, story] of stories.entries()) {
    const lesson = `.lessons li:nth-child(${place + 1}) button`;
    await page.click(lesson);
    await page.waitForSelector(`${lesson}[aria-current]`);
    assert.equal(await page.evaluate(() => player.time), 0);
    assert.match(await textOf(page, '.story'), story);
    const moments = await page.evaluate(() =>
      player.film.story.slice(0, 12).map((caption) => {
        player.jump(caption.at);
        return player.diagram.labels.filter((label) => label.text);
      }),
    );
    assert.ok(moments.flat().length > 0);
    for (const labels of moments)
      assert.deepEqual(
        labels.filter((one) => labels.some((other) => meet(one, other))),
        [],
      );
  }
  await page.close();
});

nightly('a long run is there to its end, and its excerpt agrees with the full records', async () => {
  const scenario = scenarioOf(
    'long',
    `duration: "120s", cluster: (voters: 5), clients: (count: 4),
    faults: [(at: "25s", for: "1s", do: Crash(Leader)), (at: "110s", for: "1s", do: Crash(Leader))]`,
  );
  const file = pageOf(scenario, 'long');
  assert.ok(statSync(file).size < 2_000_000);
  const page = await open(file, { hash: '#t=110.9s' });
  await page.select('.controls .group select', 'election');
  await page.click('[aria-label="Jump back"]');
  await page.click('.caption button');
  assert.match(await textOf(page, '.causes'), /^110\.000000 sFault: crash.*asks.*gives.*is leader/);
  await page.evaluate(() => player.jump(60e9));
  assert.match(
    await textOf(page, '.gap-note:not([hidden])'),
    /squall run .*long\.ron --seed 0 --until 60010ms/,
  );

  const resumed = await page.evaluate(() => player.head.periods[1][0]);
  const stateOf = (it) =>
    it.evaluate(
      async (time) => ({
        // The two pages number their records differently.
        servers: player.film.history
          .after((await import('state.js')).countUpTo(player.film.run, time))
          .servers.map((server) => ({ ...server, heardBy: 0, ballots: 0 })),
        waiting: player.film.run.gauges.read('waiting', 0, time),
        served: player.timeline.answers
          .filter((answer) => answer.to <= time)
          .reduce((sum, answer) => sum + answer.done, 0),
      }),
      resumed,
    );
  // Before its fault the run has no verdict.
  assert.throws(() => pageOf(scenario, 'whole', '--until', '25s'), { status: 4 });
  const whole = await open(join(FOLDER, 'whole.html'));
  assert.equal(await whole.evaluate(() => player.head.periods.length), 1);
  assert.deepEqual(await stateOf(page), await stateOf(whole));
  await Promise.all([page.close(), whole.close()]);
});

nightly('ten minutes with many restarts are there to their end', async () => {
  const scenario = scenarioOf(
    'restarts',
    `duration: "10m", cluster: (voters: 5), clients: (count: 2, arrival: OpenLoop(rate: 50)),
    storm: [(every: Exponential(mean: "10s"), for: Uniform("500ms", "5s"), do: Crash(Random))]`,
  );
  const page = await open(pageOf(scenario, 'restarts'));
  assert.equal(await page.evaluate(() => player.head.end), 600e9);
  await page.close();
});

nightly('a rule that breaks late in a long run opens with its chain', async () => {
  const scenario = scenarioOf(
    'late',
    `duration: "250s", cluster: (voters: 5, raft: (read: Local)),
    clients: (count: 60, arrival: OpenLoop(rate: 60), keys: 2),
    faults: [(at: "240s", for: "3s", do: Partition(isolate: Leader))], expect: [Violates(Linearizability)]`,
  );
  const page = await open(pageOf(scenario, 'late'));
  assert.ok(await page.evaluate(() => player.head.periods.length > 1));
  assert.match(await textOf(page, '.why'), /A rule is broken.*240\.000000 sFault: /s);
  assert.match(await textOf(page, '.why pre'), /write.*\n.*read/);
  await page.close();
});

nightly('reports link to the page and the picture, whatever their name', async () => {
  const name = 'a (b) #1?';
  execFileSync(SQUALL, ['run', scenarioOf(name, 'duration: "1s", cluster: (voters: 3)'), '--out', FOLDER]);
  const links = [...readFileSync(join(FOLDER, `${name}.md`), 'utf8').matchAll(/\]\(([^ )]+)\)/g)];
  assert.deepEqual(
    links.map(([, url]) => existsSync(new URL(url, pathToFileURL(`${FOLDER}/`)))),
    [true, true],
  );
  const page = await open(join(FOLDER, `${name}.html`));
  await page.click('a');
  await page.waitForSelector('html[data-ready]');
  await page.close();
});

nightly('no sample report scrolls sideways, cuts a chart or shrinks its text', async () => {
  const samples = join(import.meta.dirname, '../../reports');
  for (const name of readdirSync(samples).filter((file) => file.endsWith('.html'))) {
    const page = await open(join(samples, name));
    await page.$$eval('details', (all) => all.forEach((details) => (details.open = true)));
    for (const width of [400, 600, 900, 2000]) {
      await page.setViewport({ width, height: 800 });
      const wide = await page.$$eval('html, .table', (all) =>
        all.filter((it) => it.scrollWidth > it.clientWidth).map((it) => it.ariaLabel),
      );
      const unreadable = await page.$$eval('svg text', (all) =>
        all
          .filter((text) => {
            const [box, chart] = [text, text.ownerSVGElement].map((it) => it.getBoundingClientRect());
            return (
              box.width > 0 && (box.left < chart.left - 1 || box.right > chart.right + 1 || box.height < 11)
            );
          })
          .map((text) => text.textContent),
      );
      assert.deepEqual([...wide, ...unreadable], [], `${name} at ${width} px`);
    }
    await page.close();
  }
});

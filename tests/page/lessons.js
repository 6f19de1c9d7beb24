// Takes every step of a lesson in a browser, and with `ALL_TESTS=1` of every lesson.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { checkCaptions, traceOf } from './captions.js';
import { Driver, addressOf, launch, serve } from './driver.js';
import { SIZES, flawsOf } from './layout.js';
import { ALL_TESTS, nightly } from './nightly.js';

/** The lesson that is taken at each commit. It is short, and has a question, a fault and an election. */
const SAMPLE_LESSON = 2;

let browser;
let server;

before(async () => {
  browser = await launch();
  server = await serve();
});
after(() => {
  server.stop();
  return browser.close();
});

/** Opens the page for a user who has done no lesson yet. */
async function newcomer(hash = '') {
  const user = await Driver.open(browser, server.address);
  await user.page.evaluate(() => [localStorage, sessionStorage].forEach((storage) => storage.clear()));
  if (hash) await user.visit(hash);
  return user;
}

const isTicked = (user) =>
  user.page.evaluate(() => localStorage.getItem(`squall solved ${session.lesson}`) !== null);

/** The actions that the page offers if one clicks each node. */
const offered = (user) =>
  user.page.evaluate(() => {
    const texts = player.state.servers.flatMap((_, place) => {
      player.choose({ node: place + 1 });
      return [...document.querySelectorAll('.offer')].map((button) => button.textContent);
    });
    player.choose(null);
    return texts;
  });

/** The kinds of message on the stage that the legend lacks. */
const unexplainedShapes = (user) =>
  user.page.$$eval('.dot', (dots) =>
    dots.map((dot) => dot.classList[1]).filter((look) => !document.querySelector(`.legend .${look}`)),
  );

test('each lesson is solved by its steps and no sooner, and each step fits each screen', async (context) => {
  const user = await newcomer();
  const titles = await user.page.evaluate(() => session.current.version.answer.lessons);
  const scripts = await user.page.evaluate(async () =>
    JSON.parse(JSON.stringify((await import('lessons.js')).SCRIPTS)),
  );
  assert.equal(scripts.length, titles.length);

  for (const [place, { steps }] of scripts.entries()) {
    const skip = !ALL_TESTS && place + 1 !== SAMPLE_LESSON;
    await context.test(titles[place], { skip }, async () => {
      assert.ok(steps.some((step) => step.ask));
      for (const { say, result = '', ask, actions } of steps) {
        for (const text of [say, result]) assert.ok(text.split('. ').length <= 2, text);
        assert.ok(!ask || actions, 'playing on would give the answer away');
      }

      await user.visit(`lesson=${place + 1}&t=20s`);
      assert.equal(await isTicked(user), false, 'waiting solves nothing');

      for (let phase = await user.phase(); phase !== 'finished'; phase = await user.phase()) {
        if (phase === 'watching') {
          await user.watch();
          continue;
        }

        const onward = phase === 'question' ? '' : await user.text('.lesson .primary');
        assert.equal(await isTicked(user), onward === 'Finish');
        assert.deepEqual(
          (await offered(user)).filter((text) => text !== onward),
          [],
        );

        assert.deepEqual(await unexplainedShapes(user), []);

        // The card of a wrong answer needs more room. This changes only what is on show.
        if (phase === 'result') await user.page.evaluate(() => (session.guide.guess = -1));
        for (const size of SIZES)
          assert.deepEqual(
            await flawsOf(user.page, size),
            [],
            `${await user.text('.steps h2')} on a ${size.name}`,
          );
        const right = await user.page.evaluate(() => session.guide.step.ask?.right);
        await user.type(phase === 'question' ? 'abc'[right] : 'Enter');
      }

      assert.match(await user.text('.lesson'), /Solved/);
      assert.deepEqual(await flawsOf(user.page, SIZES[1]), [], 'the end of the lesson');
      assert.doesNotMatch(await user.text('.screen'), /vacuous|\bk0/);
      assert.ok((await checkCaptions(user.page, traceOf(await user.download(process.env.FOLDER)))) > 2);
    });
  }
  await user.page.close();
});

nightly('a step plays by itself, pauses at its point, and only then tells the answer', async () => {
  const user = await newcomer('lesson=3');
  await user.press('It changes its x');
  assert.doesNotMatch(await user.text('.lesson'), /Not quite|adds the command/);
  await user.at(1, 'Set x = 1');
  await user.page.waitForSelector('[data-phase=result]');
  assert.match(await user.text('.lesson'), /Not quite. The answer is “It adds the command to its log”/);
  assert.match(await user.text('.play'), /Play/);
  assert.equal(await user.text('.logs tbody tr'), 'n1x = –no-opterm 1x←1term 1');

  await user.press('Next');
  await user.watch();
  assert.deepEqual(await user.page.$$eval('.plate', (plates) => plates.map((plate) => plate.textContent)), [
    'x = 1',
    'x = –',
    'x = –',
  ]);
  assert.doesNotMatch(await user.text('.client-line'), /waiting/);
  await user.page.close();
});

nightly('ticks and work are still there after another lesson and a reload', async () => {
  const user = await newcomer('lesson=5');
  await user.type('c');
  await user.visit('lesson=5&step=2');
  await user.watch();
  await user.visit('lesson=6');
  await user.type('b', 'Enter', 'Enter');
  await user.watch();
  const work = async () => [await user.text('.lesson'), await user.text('.logs'), await user.text('output')];
  const left = await work();

  await user.type('l');
  await user.press('2A crash');
  await user.page.waitForFunction(() => session.lesson === 2);
  await addressOf(user.page);
  await user.page.reload();
  await user.page.waitForSelector('html[data-ready]');
  await user.type('l');
  assert.deepEqual(
    await user.page.$$eval('button:has(.tick)', (items) => items.map((item) => item.textContent)),
    ['5A split vote✓ solved'],
  );

  await user.press('6A leader');
  await user.page.waitForFunction(() => session.lesson === 6);
  assert.deepEqual(await work(), left);
  await user.page.close();
});

nightly('a solved lesson stays after a reload, and begins anew when it is chosen again', async () => {
  const user = await newcomer('lesson=5');
  await user.type('c');
  await user.visit('lesson=5&step=3');
  await addressOf(user.page);
  await user.page.reload();
  await user.page.waitForSelector('.solved');

  await user.type('l');
  await user.press('5A split');
  await user.page.waitForSelector('[data-phase=question]');

  await user.visit('lesson=5&step=3');
  await user.visit('lesson=4&step=4');
  await user.press('Next lesson');
  await user.page.waitForFunction(() => session.lesson === 5);
  assert.match(await user.text('.lesson'), /Step 1 of/);
  assert.ok(await isTicked(user));
  await user.page.close();
});

nightly('a wrong answer earns no tick, and neither does none', async () => {
  const user = await newcomer('lesson=5&step=3');
  for (const answer of ['a', 'c']) {
    assert.match(await user.text('.lesson'), /1 right answer missing/);
    assert.equal(await isTicked(user), false);
    await user.press('Try step 1 again');
    await user.page.waitForSelector('[data-phase=question]');
    await user.type(answer);
    await user.visit('lesson=5&step=3');
  }
  assert.ok(await isTicked(user));
  await user.page.close();
});

nightly('the lessons on defences show them at work', async () => {
  const user = await newcomer();
  const endOf = async (lesson, step) => {
    await user.visit(`lesson=${lesson}&step=${step + 1}`);
    return user.text('.stage > svg');
  };
  await endOf(9, 4);
  assert.ok(await user.page.$('.verdict:not([hidden])'));
  await endOf(9, 5);
  assert.ok(await user.page.$('.verdict[hidden]'));

  assert.match(await endOf(13, 3), /circuit breaker for n3 is (half )?open at n1/);
  assert.doesNotMatch(await endOf(13, 4), /circuit breaker/);
  assert.match(await endOf(13, 5), /is open at n1/);
  assert.match(await endOf(13, 6), /is half open at n1/);
  assert.match(await endOf(13, 7), /is open at n1/);
  assert.match(await endOf(14, 1), /inbox 1,02\d.* shed/);
  assert.match(await endOf(15, 2), /1 rejected/);
  assert.match(await endOf(16, 1), /^(?!.*backing off).*inbox 4\d/);
  assert.equal(
    await user.page.evaluate(() => session.current.version.answer.solved),
    null,
    'the storm never ends',
  );
  assert.match(await endOf(16, 2), /backing off/);
  await user.page.close();
});

nightly('the lessons on breakers and backoff end with numbers that bear their texts out', async () => {
  const user = await newcomer();
  const tableOf = async (address) => {
    await user.visit(address);
    await user.watch();
    return user.page.$$eval('.comparison tbody tr', (rows) =>
      rows.map((row) => {
        const [, off, on] = [...row.cells].map((cell) => Number(cell.textContent.replace(',', '')));
        return { off, on };
      }),
    );
  };
  const [writes, appends] = await tableOf('lesson=13&step=8&taken=1');
  assert.deepEqual(writes, { off: 20, on: 20 });
  assert.ok(appends.off >= 8 && appends.on === 0, JSON.stringify(appends));

  const [retries, reads, shed, inbox] = await tableOf('lesson=16&step=3');
  assert.ok(reads.on > reads.off);
  for (const { off, on } of [retries, shed, inbox]) assert.ok(on < off);
  assert.match(await user.text('.stage .legend'), /retry.*shed: /);
  await user.page.close();
});

nightly('on a projector no answer hides its question, and the timeline shrinks no cluster', async () => {
  const user = await newcomer('lesson=8&step=3&taken=3&guess=0');
  await user.watch();
  assert.deepEqual(await flawsOf(user.page, SIZES[1]), []);
  assert.match(await user.page.$eval('.lesson', (card) => card.innerText), /still be lost\?\s+Not quite/);

  const heightOfCluster = () => user.page.$eval('.stage', (stage) => stage.clientHeight);
  const alone = await heightOfCluster();
  await user.type('t');
  assert.ok(await user.page.$('.track'));
  assert.equal(await heightOfCluster(), alone);
  assert.deepEqual(await flawsOf(user.page, SIZES[1]), []);
  await user.page.close();
});

nightly('the causes of an election tell a heartbeat from an election timer', async () => {
  const user = await newcomer('lesson=14&step=2');
  await user.press('Why?');
  assert.match(await user.text('.for-panel'), /n1's next heartbeat.*inbox is full.*n3 has heard nothing/);
  await user.page.close();
});

nightly('a node is called removed once the leader has removed it', async () => {
  const user = await newcomer('lesson=11&step=3');
  assert.doesNotMatch(await user.server(1), /removed/);
  await user.type('Enter');
  await user.watch();
  assert.match(await user.server(1), /removed/);
  await user.page.close();
});

test('a link with a solution of its own is solved only once that has been played', async () => {
  const links = JSON.parse(readFileSync(new URL('../released/0.1.1/links.json', import.meta.url), 'utf8'));
  const user = await newcomer(new URL(links.find(({ file }) => file === 'play-solved.ron').link).hash);
  assert.doesNotMatch(await user.text('.lesson'), /Solved/);
  assert.deepEqual(await offered(user), ['Time out n1', 'Time out n2', 'Time out n3']);
  await user.until(/n3 leads/);
  assert.match(await user.text('.lesson'), /Solved/);
  await user.page.close();
});

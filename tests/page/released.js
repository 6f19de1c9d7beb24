// Makes links and files with the live page of a release, as a user would. `play.js` opens them in every later
// version.
//
// usage: BROWSER_PROGRAM=chromium SQUALL=PROGRAM node tests/page/released.js FOLDER
// `tests/released/write.sh` calls it

import { renameSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Driver, addressOf, serve, launch } from './driver.js';

/** Each session begins at an address, and takes some actions. Together they take one of every kind. */
const SESSIONS = {
  lesson: { address: '#lesson=5', act: (user) => user.goTo(0.1) },
  step: { address: '#lesson=2', act: (user) => user.type('a', 'Enter').then(() => user.watch()) },
  backoff: { address: '#lesson=16', act: (user) => user.type('a', 'Enter').then(() => user.watch()) },
  faults: { address: '#t=0.6s', act: makeFaults },
  changes: { address: '#t=0.6s', act: makeChanges },
};

/** Breaks and mends nodes and links, with writes and reads in between. */
async function makeFaults(user) {
  await user.holdTime();
  await user.at(1, 'Set x', 'Crash');
  await user.at(2, 'Freeze');
  await user.at(3, 'Stall disk', 'The link to n4', 'Cut both ways');
  await user.at(5, 'Isolate');

  await user.goTo(1.2);
  await user.at(1, 'Restart');
  await user.at(2, 'Wake');
  await user.at(3, 'Release disk');
  await user.at(5, 'Reconnect');
  await user.at(4, 'Read x');
  await user.inPanel('Failures', 'Flood', 'Corrupt', 'Circuit breakers', 'Priority', 'Checksums');
}

/** Changes leader, members and options, meddles with two messages, and ends with an event on show. */
async function makeChanges(user) {
  await user.holdTime();
  await user.at(2, 'Time out');
  for (const action of ['Drop', 'Delay by 50 ms']) {
    const message = await user.page.evaluate(() =>
      player.film.flights.all.find((it) => it.start > 6e8 && !it.isLost),
    );
    await user.page.evaluate((time) => player.jump(time), message.start + 5e6);
    await user.page.click(`.dot[data-record="${message.done}"]`);
    await user.press(action);
  }

  await user.goTo(1);
  await user.at(3, 'Hand over');
  await user.goTo(1.4);
  await user.inPanel('Options', 'Add a node');
  await user.goTo(1.8);
  await user.at(1, 'Remove');

  await user.inPanel('Failures', 'Pre-vote');
  await user.plant('The term is written to disk without the vote');
  await user.press('Skip');
  await user.press('Why?');
}

const folder = resolve(process.argv[2]);
const browser = await launch(folder);
const server = await serve();

try {
  const links = [];
  for (const [name, { address, act }] of Object.entries(SESSIONS)) {
    const user = await Driver.open(browser, server.address + address);
    await act(user);

    const link = await addressOf(user.page);
    const place = await user.place();
    const file = `play-${name}.ron`;
    renameSync(await user.download(folder), join(folder, file));
    links.push({ link, file, ...place });
    await user.page.close();
  }
  writeFileSync(join(folder, 'links.json'), `${JSON.stringify(links, null, 2)}\n`);
} finally {
  server.stop();
  await browser.close();
}

// Measures the time from a click in the live page until the changed run is painted: a minute, five servers,
// ten operations a second.
//
// usage: SQUALL=target/release/squall node tests/page/speed.js [ADDRESS]      ADDRESS is that of a static
// site, to measure that instead

import { deflateSync } from 'node:zlib';
import { Driver, serve, launch } from './driver.js';

const SCENARIO =
  '(format: 1, name: "light", duration: "60s", cluster: (voters: 5), clients: (count: 2, arrival: ' +
  'OpenLoop(rate: 10)))';
const CLICKS = 40;

const server = process.argv[2] ? { address: process.argv[2], stop() {} } : await serve();
const browser = await launch();
try {
  const user = await Driver.open(
    browser,
    `${server.address}#scenario=${deflateSync(SCENARIO).toString('base64url')}`,
  );
  await user.holdTime();
  await user.at(1);
  const times = [];
  for (let click = 1; click <= CLICKS; click++) {
    times.push(
      await user.page.evaluate(async (time) => {
        player.jump(time);
        await new Promise((resolve) => setTimeout(resolve, 200));
        const begun = performance.now();
        document.querySelector('.actions button').click();
        await session.last;
        await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
        return performance.now() - begun;
      }, click * 1e9),
    );
    await user.settle();
  }
  times.sort((one, other) => one - other);
  const at = (share) => times[Math.ceil(share * CLICKS) - 1].toFixed(0);
  console.log(
    `${CLICKS} crashes and restarts: ` +
      `median ${at(0.5)} ms, 90th percentile ${at(0.9)} ms, longest ${at(1)} ms`,
  );
} finally {
  server.stop();
  await browser.close();
}

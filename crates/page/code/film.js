// Works out all that the page shows of a packed run, and how much of that is known at a moment.

import { breakerCaptions, collectBreakers } from './breakers.js';
import { collectFlights } from './flights.js';
import { LabStoryteller } from './lab-story.js';
import { lab, setLab } from './lab.js';
import { backoffCaptions } from './retries.js';
import { StateHistory } from './state.js';
import { Storyteller } from './story.js';
import { unpack } from './unpack.js';

/**
 * @param {string} packed
 * @returns {Promise<Film>}
 */
export async function load(packed) {
  const run = await unpack(packed);
  setLab(run.head.lab ?? null);
  const teller = lab ? new LabStoryteller(run) : new Storyteller(run);
  const history = new StateHistory(run, [(at, before) => teller.see(at, before)]);
  const breakers = collectBreakers(run);
  return {
    run,
    history,
    flights: collectFlights(run, 'servers'),
    calls: collectFlights(run, 'clients'),
    breakers,
    story: teller.finish([...breakerCaptions(breakers), ...backoffCaptions(run)]),
  };
}

/**
 * What the report says of a run, without anything that only the time after `horizon` tells.
 * @param {Head} head
 * @param {number} horizon
 * @returns {Head}
 */
export function headUpTo(head, horizon) {
  if (horizon >= head.end) return head;
  const hasBegun = (/** @type {{from: number}} */ period) => period.from <= horizon;
  const isPast = (/** @type {number | null} */ time) => time !== null && time <= horizon;

  // That nobody leads is plain at once. Its reason, and whether anything else is an outage, depend on its
  // end.
  const leaderless = head.leaderless
    .filter(hasBegun)
    .map((period) => (isPast(period.to) ? period : { ...period, to: horizon, why: null, faults: [] }));
  const outages = head.outages
    .filter((outage) => isPast(outage.to))
    .map((outage) => ({ ...outage, phases: outage.phases.filter((phase) => isPast(phase.to)) }));

  return {
    ...head,
    end: horizon,
    outages,
    leaderless,
    reigns: head.reigns.filter(hasBegun).map((reign) => ({ ...reign, to: Math.min(reign.to, horizon) })),
    faults: head.faults.filter(hasBegun).map((fault) => (isPast(fault.to) ? fault : { ...fault, to: null })),
    slow_periods: head.slow_periods.filter((period) => isPast(period.to)),
    lags: head.lags.filter((lag) => isPast(lag.to_ns)),
    broken: head.broken.filter((rule) => isPast(rule.time)),
  };
}

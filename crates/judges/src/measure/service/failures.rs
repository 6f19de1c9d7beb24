//! Periods in which operations of clients keep failing.

use super::Account;
use squall_core::collections::SortedSet;
use squall_core::ids::ClientId;
use squall_core::time::Time;

/// A period has to have at least this many failed operations.
const FEWEST: u64 = 3;

/// Of the operations that end between the first failure of a period and its last, at least one in this many
/// has to fail.
const LEAST_PART: u64 = 20;

/// A slow period without its blame.
#[derive(Clone, Debug)]
pub struct Failing {
    pub from: Time,
    pub to: Time,
    pub failed: u64,
    pub done: u64,
    pub clients: Vec<ClientId>,
}

/// Failures within half a client timeout.
#[derive(Clone, Debug)]
struct Burst {
    first: Time,
    last: Time,
    failed: u64,
    /// Number of operations done in the run at its first failure, and at its last.
    done: (u64, u64),
    /// Number of operations done in the client timeout before its first failure.
    done_lately: u64,
    clients: SortedSet<ClientId>,
}

impl Account<'_> {
    fn bursts(&self) -> Vec<Burst> {
        let log = self.log;
        let mut bursts: Vec<Burst> = Vec::new();
        for failure in log.failed.iter().map(|index| log.get(*index)) {
            let now = failure.ended;
            let done = log.succeeded.partition_point(|index| log.get(*index).record < failure.record) as u64;

            match bursts.last_mut().filter(|burst| now.since(burst.first).saturating_mul(2) <= log.timeout) {
                Some(burst) => {
                    (burst.last, burst.failed, burst.done.1) = (now, burst.failed + 1, done);
                    burst.clients.insert(failure.client);
                }
                None => {
                    let is_old = |index: &u32| now.since(log.get(*index).ended) > log.timeout;
                    bursts.push(Burst {
                        first: now,
                        last: now,
                        failed: 1,
                        done: (done, done),
                        done_lately: done - log.succeeded.partition_point(is_old) as u64,
                        clients: SortedSet::from_iter([failure.client]),
                    });
                }
            }
        }
        bursts
    }

    /// The periods in which operations failed.
    pub(crate) fn times_of_failures(&self) -> Vec<(Time, Time)> {
        let failures = self.log.failed.iter().map(|index| self.log.get(*index).ended);
        let mut periods: Vec<(Time, Time)> = Vec::new();
        for time in failures {
            match periods.last_mut() {
                Some((_, last)) if time.since(*last) <= self.log.timeout => *last = time,
                _ => periods.push((time, time)),
            }
        }
        periods
    }

    /// The periods of failures whose operations were not open during any of these outages, which are in order
    /// of time.
    pub fn failures_outside(&self, outages: &[(Time, Time)]) -> Vec<Failing> {
        let begun = |time: Time| Time::from_nanos(time.nanos().saturating_sub(self.log.timeout.nanos()));
        let next_outage = |burst: &Burst| outages.partition_point(|(_, to)| *to < begun(burst.first));
        let is_outside =
            |burst: &&Burst| outages.get(next_outage(burst)).is_none_or(|(from, _)| *from > burst.last);
        let all = self.bursts();
        let bursts: Vec<&Burst> = all.iter().filter(is_outside).collect();
        let follows = |one: &&Burst, next: &&Burst| {
            next.first.since(one.last) <= self.log.timeout.saturating_mul(2)
                && next_outage(one) == next_outage(next)
        };
        let period = |bursts: &[&Burst]| {
            let (first, last) = (bursts.first()?, bursts.last()?);
            let (failed, done) = (bursts.iter().map(|it| it.failed).sum::<u64>(), last.done.1 - first.done.0);
            let clients: SortedSet<ClientId> =
                bursts.iter().flat_map(|it| it.clients.iter().copied()).collect();
            let counts = failed >= FEWEST && failed * LEAST_PART >= failed + done;
            counts.then(|| Failing {
                from: begun(first.first),
                to: last.last,
                failed,
                done: first.done_lately + done,
                clients: clients.into_vec(),
            })
        };
        bursts.chunk_by(follows).filter_map(period).collect()
    }
}

//! The laws of downtime, on drawn histories. Times are in milliseconds.

use super::{Account, Log, Window};
use squall_core::ids::{ClientId, Index, OperationId, RecordId};
use squall_core::plan::plain::{at, plain};
use squall_core::rng::{Stream, below};
use squall_core::trace::{Body, Operation, Outcome, Record};
use std::num::NonZeroU64;
use std::ops::Range;

const END: u64 = 60_000;
const SEEDS: Range<u64> = 0..300;
const DONE: Outcome = Outcome::Done { previous: None, previous_index: Index(0), written: true };

#[derive(Clone, Copy)]
struct Asked {
    client: u32,
    began: u64,
    ended: u64,
    outcome: Outcome,
}

/// What becomes of an operation that begins in a stall.
#[derive(Clone, Copy, Debug)]
enum Fate {
    Held,
    Refused,
    TimedOut,
}

/// Clients with steady latencies. Each has been served twice within the first ten seconds.
struct Load {
    latencies: Vec<u64>,
    asked: Vec<Asked>,
    fate: Fate,
    draws: Stream,
}

impl Load {
    fn new(seed: u64) -> Self {
        let mut draws = Stream::new(seed, "laws of downtime", 0, 0);
        let mut one_of = |choices: &[u64]| choices[below(draws.word(), choices.len() as u64) as usize];
        let (clients, pause) = (one_of(&[1, 2, 3, 20]), one_of(&[40, 200, 1_000, 3_000]));
        let slowest = one_of(&[5, 5, 100, 700]);
        let latencies: Vec<u64> = (0..clients).map(|_| one_of(&[2, slowest])).collect();
        let fate = [Fate::Held, Fate::Refused, Fate::TimedOut][one_of(&[0, 1, 2]) as usize];

        let mut asked = Vec::new();
        for (client, latency) in (1..).zip(&latencies) {
            let mut began = 0;
            while began < END - 10_000 {
                asked.push(Asked { client, began, ended: began + latency, outcome: DONE });
                began += 1 + below(draws.word(), pause * clients.min(3)).min(4_000);
            }
        }
        asked.sort_by_key(|it| it.began);
        Self { latencies, asked, fate, draws }
    }

    fn stall(&mut self) -> Range<u64> {
        let from = 10_000 + below(self.draws.word(), 10_000);
        let longest = [400, 2_000, 20_000][below(self.draws.word(), 3) as usize];
        from..from + below(self.draws.word(), longest)
    }

    /// The history if the cluster does not serve these clients for a time.
    fn stalled(&self, stall: &Range<u64>, is_hit: impl Fn(u32) -> bool) -> Vec<Asked> {
        let after = |it: &Asked| match self.fate {
            _ if !stall.contains(&it.began) || !is_hit(it.client) => *it,
            Fate::Held => Asked { ended: it.ended + (stall.end - it.began), ..*it },
            Fate::Refused => Asked { outcome: Outcome::Refused, ..*it },
            Fate::TimedOut => Asked { ended: it.began + 5_000, outcome: Outcome::Unknown, ..*it },
        };
        self.asked.iter().map(after).collect()
    }
}

fn outages(history: &[Asked]) -> Vec<Range<u64>> {
    let ends = |(id, it): (u64, &Asked)| [(it.began, id, None), (it.ended, id, Some(it.outcome))];
    let mut events: Vec<_> = (1..).zip(history).flat_map(ends).collect();
    events.sort_by_key(|(time, id, _)| (*time, *id));

    let mut log = Log::new(&plain(3));
    for (time, id, outcome) in events {
        let (operation, request) = (OperationId(id), Operation::Put { key: 0, value: id });
        let node = ClientId(history[id as usize - 1].client).into();
        let body = Body::Invoked { operation, request };
        let record = Record { id: RecordId(NonZeroU64::MIN), cause: None, time: at(time), node, body };
        match outcome {
            None => log.invoked(&record, operation, request),
            Some(outcome) => log.returned(&record, operation, outcome),
        }
    }
    let millis = |Window { from, to }| from.nanos() / 1_000_000..to.nanos() / 1_000_000;
    Account::new(&log, at(END)).outages().iter().map(|outage| millis(outage.window())).collect()
}

fn downtime(history: &[Asked]) -> u64 {
    outages(history).iter().map(|outage| outage.end - outage.start).sum()
}

fn steady(client: u32, times: impl Iterator<Item = u64>, latency: u64) -> Vec<Asked> {
    times.map(|began| Asked { client, began, ended: began + latency, outcome: DONE }).collect()
}

#[test]
fn asking_in_vain_for_150_ms_longer_than_usual_is_downtime() {
    let mut tested = [0; 3];
    for seed in SEEDS {
        let mut load = Load::new(seed);
        let stall = load.stall();
        let history = load.stalled(&stall, |_| true);

        // The period begins once those in flight have been served, and includes the gaps between failures.
        let hit = Vec::from_iter(history.iter().filter(|it| stall.contains(&it.began)));
        let Some(first) = hit.first() else { continue };
        let in_flight = history.iter().filter(|it| it.began < stall.start).map(|it| it.ended);
        let from = in_flight.fold(first.began, u64::max);
        let successes = history.iter().filter(|it| it.outcome == DONE).map(|it| it.ended);
        let next_success = successes.filter(|ended| *ended > from).min().unwrap_or(END);
        let to = hit.iter().map(|it| it.ended).max().unwrap_or(0).min(next_success);

        // An operation that is still open when the next one succeeds is unserved only once it is late.
        let usual = load.latencies.iter().copied().max().unwrap_or(0);
        let is_known = |it: &&&Asked| it.ended <= to || it.began + usual + 150 < to;
        let last_known = hit.iter().filter(is_known).map(|it| it.ended.min(to)).max().unwrap_or(0);
        let from = hit.iter().find(|it| it.ended >= from).map_or(from, |it| it.began.max(from));
        if last_known > from + usual + 150 {
            tested[load.fate as usize] += 1;
            let found = outages(&history);
            let is_covered = found.iter().any(|outage| outage.start <= from && last_known <= outage.end);
            assert!(is_covered, "seed {seed}, {:?}: {from}..{last_known} is not in {found:?}", load.fate);
        }
    }
    assert!(tested.iter().all(|count| *count > 20), "{tested:?}");
}

#[test]
fn a_longer_stall_never_gives_less() {
    for seed in SEEDS {
        let mut load = Load::new(seed);
        let Range { start, end } = load.stall();
        let all = [0, 1, 60, 500, 5_000].map(|more| downtime(&load.stalled(&(start..end + more), |_| true)));
        assert!(all.is_sorted(), "seed {seed}, {:?}: {all:?}", load.fate);
    }
}

#[test]
fn steady_service_and_the_pauses_after_it_are_no_downtime() {
    for seed in SEEDS {
        assert_eq!(outages(&Load::new(seed).asked), [], "seed {seed}");
    }
    assert_eq!(outages(&steady(1, (0..END).step_by(3_100), 3_000)), []);
}

#[test]
fn a_client_gets_used_to_a_cluster_that_has_become_slow() {
    for slow in [400, 2_000] {
        let fast = steady(1, (0..1_000).step_by(10), 5);
        let history = [fast, steady(1, (1_000..50_000).step_by(slow as usize), slow)].concat();
        assert_eq!(outages(&history), [1_000..1_000 + slow, 1_000 + slow..1_000 + 2 * slow]);
    }
}

#[test]
fn a_client_does_not_get_used_to_one_stall_however_many_operations_wait_in_it() {
    let mut history = steady(1, (0..50_000).step_by(100), 5);
    for (from, to) in [(1_000, 40_000), (40_100, 40_400)] {
        history.iter_mut().filter(|it| (from..to).contains(&it.began)).for_each(|it| it.ended = to);
    }
    assert_eq!(outages(&history), [1_000..40_000, 40_100..40_400]);
}

#[test]
fn a_client_that_is_left_behind_gives_the_others_no_downtime() {
    let mut tested = 0;
    for seed in SEEDS {
        let load = Load::new(seed);
        if load.latencies.len() > 1 {
            tested += 1;
            let found = outages(&load.stalled(&(10_000..40_000), |client| client == 1));

            // The first failures may fall into the slow operation of another client, which overtakes nothing.
            let others = load.latencies[1..].iter().copied().max().unwrap_or(0);
            let first = load.asked.iter().find(|it| it.client == 1 && it.began >= 10_000).expect("it asks");
            let overtaken = first.began + load.latencies[0].max(others) + others;
            assert!(found.iter().all(|outage| outage.end <= overtaken), "seed {seed}: {found:?}");
        }
    }
    assert!(tested > 100);
}

#[test]
fn lucky_successes_leave_nobody_behind() {
    // Each of fifty clients asks every five seconds. From 10 s on, only one operation in 31 succeeds.
    let mut history = steady(1, (0..50_000).step_by(100), 5);
    for (number, it) in (0..).zip(&mut history) {
        it.client = 1 + number % 50;
        if it.began >= 10_000 && number % 31 != 0 {
            it.outcome = Outcome::Refused;
        }
    }
    assert!(downtime(&history) > 36_000, "{:?}", outages(&history));
}

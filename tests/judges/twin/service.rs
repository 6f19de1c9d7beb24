//! The figures of service from the text of a history, as `docs/reference/service.md` defines them. Times are
//! in nanoseconds.

use super::Differences;
use squall_core::plan::{Arrival, Expectation, GroupName, Plan};
use squall_core::time::Duration;
use squall_core::trace::Record;
use squall_judges::report::{Report, ServiceFigures};
use squall_traces::{Format, HistoryLines};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

const SECOND: u64 = 1_000_000_000;
const NOTICEABLE: u64 = 150_000_000;
const NEVER: u64 = u64::MAX;

#[derive(Clone, Copy, PartialEq)]
enum Outcome {
    Done,
    Failed,
    Open,
}

#[derive(Clone, Copy)]
struct Operation {
    client: u32,
    is_write: bool,
    began: u64,
    /// The end of the run if it is open.
    ended: u64,
    /// The line of its end.
    line: usize,
    outcome: Outcome,
    /// How long it may take before it is late.
    limit: u64,
    /// How long it may take before a closed loop omits further ones.
    slow: u64,
}

impl Operation {
    fn took(&self) -> u64 {
        self.ended - self.began
    }

    fn is_done(&self) -> bool {
        self.outcome == Outcome::Done
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Wait {
    from: u64,
    to: u64,
    has_failure: bool,
    /// Number of its operations that failed or were late.
    unserved: u64,
    /// Whether no success followed.
    is_lasting: bool,
}

impl Wait {
    fn length_in(&self, period: &Range<u64>) -> u64 {
        self.to.min(period.end).saturating_sub(self.from.max(period.start))
    }
}

/// The operations of some clients, in the order in which they began.
pub struct History<'a> {
    plan: &'a Plan,
    operations: Vec<Operation>,
    end: u64,
    /// One second, or more for a cluster that is always slow.
    pub patience: u64,
}

impl<'a> History<'a> {
    /// Writes the history of these records as `--history` does, and reads it.
    pub fn new(plan: &'a Plan, records: &[Record], end: u64) -> Self {
        let (mut text, mut format) = (Vec::new(), HistoryLines::default());
        records.iter().for_each(|record| format.record(record, &mut text).expect("memory"));
        let mut operations = parse(&String::from_utf8(text).expect("JSON"), end);

        let lowest = |is_write| {
            let sorted = latencies(&operations, |it| it.is_write == is_write);
            if sorted.len() >= 10 { sorted[0] } else { 0 }
        };
        let patience = (3 * lowest(true).max(lowest(false))).clamp(SECOND, 5 * SECOND);

        let mut medians = BTreeMap::new();
        for index in 0..operations.len() {
            let kind = (operations[index].client, operations[index].is_write);
            let of_kind = || median(&latencies(&operations, |it| (it.client, it.is_write) == kind));
            let median = *medians.entry(kind).or_insert_with(of_kind);
            let slow = if operations[index].limit == NEVER { NEVER } else { 5 * median };
            operations[index].slow = slow.min(patience);
            operations[index].limit = operations[index].limit.max(5 * median).clamp(NOTICEABLE, patience);
        }
        Self { plan, operations, end, patience }
    }

    fn think(&self) -> Option<u64> {
        match self.plan.clients.as_ref()?.arrival {
            Arrival::ClosedLoop { think } if self.plan.load().is_some() => Some(think.nanos()),
            _ => None,
        }
    }

    fn only(&self, is_meant: impl Fn(&Operation) -> bool) -> Self {
        Self { operations: self.operations.iter().copied().filter(is_meant).collect(), ..*self }
    }

    fn of_group(&self, name: Option<&str>) -> Self {
        let groups = self.plan.grouped_clients().map(|(client, group)| (client.0, group.name.as_str()));
        let groups: BTreeMap<u32, &str> = groups.collect();
        self.only(|it| groups.get(&it.client).copied() == name)
    }

    fn each_client(&self) -> Vec<Self> {
        let clients: BTreeSet<u32> = self.operations.iter().map(|it| it.client).collect();
        clients.into_iter().map(|client| self.only(|it| it.client == client)).collect()
    }

    fn each_group(&self) -> Vec<Self> {
        let names = self.plan.groups().iter().map(|group| Some(group.name.as_str()));
        names.chain([None]).map(|name| self.of_group(name)).filter(|it| !it.operations.is_empty()).collect()
    }

    /// The periods in which a group was cut off, each with its clients.
    fn cut_off(&self) -> Vec<(BTreeSet<u32>, Range<u64>)> {
        let groups = self.each_group();
        let mut all = Vec::new();
        for (place, group) in groups.iter().enumerate().filter(|_| groups.len() > 1) {
            let clients: BTreeSet<u32> = group.operations.iter().map(|it| it.client).collect();
            for Wait { from, to, .. } in group.long_waits() {
                for (_, other) in groups.iter().enumerate().filter(|(other, _)| *other != place) {
                    let asked = other.only(|it| (from..to).contains(&it.began)).operations;
                    for (number, it) in asked.iter().enumerate() {
                        if it.is_done() && it.ended <= to && it.took() <= it.limit {
                            let is_whole = number == 0 && 2 * it.began <= from + to;
                            all.push((clients.clone(), if is_whole { from } else { it.began }..to));
                            break;
                        }
                    }
                }
            }
        }
        all
    }

    /// The waits between each success and the next.
    fn waits(&self) -> Vec<Wait> {
        let mut successes: Vec<_> =
            self.operations.iter().enumerate().filter(|(_, it)| it.is_done()).collect();
        successes.sort_by_key(|(_, it)| it.line);

        let cut_off = self.cut_off();
        let counts = |it: &&Operation| {
            !cut_off
                .iter()
                .any(|(clients, period)| clients.contains(&it.client) && period.contains(&it.began))
        };

        let mut waits = Vec::new();
        let (mut from, mut not_overtaken) = (0, 0);
        let ends = successes.iter().map(|(index, it)| (*index, it.ended, false));
        for (index, to, is_lasting) in ends.chain([(0, self.end, true)]) {
            let begun = self.operations[not_overtaken..].iter().take_while(|it| it.began <= to);
            let open = begun.filter(counts).filter(|it| {
                it.ended >= from && (it.began < to || (it.ended == to && it.outcome != Outcome::Open))
            });
            waits.extend(self.waits_between(from, to, is_lasting, &open.collect::<Vec<_>>()));
            (from, not_overtaken) = (to, not_overtaken.max(index + 1));
        }
        waits
    }

    fn waits_between(&self, from: u64, to: u64, is_lasting: bool, open: &[&Operation]) -> Vec<Wait> {
        let quiet = self.plan.settle.filter(|it| it.quiet > Duration::ZERO).map(|it| it.loaded().nanos());
        let mut pieces = Vec::new();
        let mut series: Vec<&Operation> = Vec::new();
        for it in open {
            let has_failure = it.outcome == Outcome::Failed && it.ended <= to;
            let is_unserved = has_failure || it.ended.min(to) - it.began > it.limit;
            let mut piece = Wait {
                from: it.began.max(from),
                to: it.ended.min(to),
                has_failure,
                unserved: is_unserved.into(),
                is_lasting,
            };

            if is_unserved && (series.len() >= 2 || series.iter().any(|earlier| earlier.client == it.client))
            {
                let crosses_quiet = |since: u64| quiet.is_some_and(|end| since < end && end <= it.began);
                let ends = series.iter().map(|earlier| earlier.ended).filter(|since| !crosses_quiet(*since));
                piece.from = ends.fold(piece.from, u64::min);
            }
            series.extend(is_unserved.then_some(it));
            pieces.push(piece);
        }
        join(pieces, true)
    }

    fn long_waits(&self) -> Vec<Wait> {
        self.waits().into_iter().filter(|it| it.to - it.from > NOTICEABLE).collect()
    }

    fn long_waits_of_writes(&self) -> Vec<Wait> {
        let writes = self.only(|it| it.is_write);
        let writers: BTreeSet<u32> = writes.operations.iter().map(|it| it.client).collect();
        let of_writers = self.only(|it| writers.contains(&it.client));
        join([writes.long_waits(), of_writers.long_waits()].concat(), false)
    }

    fn outages(&self) -> Vec<Wait> {
        let all = join([self.long_waits(), self.long_waits_of_writes()].concat(), false);
        let needed = |it: &Wait| {
            if it.to - it.from > self.patience.min(self.think().unwrap_or(NEVER)) { 1 } else { 2 }
        };
        all.into_iter().filter(|it| it.has_failure || it.unserved >= needed(it)).collect()
    }

    /// The waits that are longer than `threshold`.
    pub fn windows(&self, threshold: u64) -> Vec<(u64, u64)> {
        self.waits().iter().map(|it| (it.from, it.to)).filter(|(from, to)| to - from > threshold).collect()
    }

    /// Whether an outage lasts for longer than `limit` after `start`.
    pub fn has_outage_over(&self, start: u64, limit: u64) -> bool {
        self.outages().iter().any(|it| it.length_in(&(start..NEVER)) > limit)
    }

    /// Whether the last outage is a long one, and no success of the kind that it lacked follows.
    pub fn ends_down(&self) -> bool {
        let Some(last) = self.outages().pop() else { return false };
        let of_writes = self.only(|it| it.is_write);
        let is_unanswered = |kind: &Self| {
            let wait = kind.long_waits().pop().filter(|it| last.from <= it.from && it.to <= last.to);
            wait.is_some_and(|wait| !kind.operations.iter().any(|it| it.is_done() && it.ended >= wait.to))
        };
        last.to - last.from > self.patience && (is_unanswered(self) || is_unanswered(&of_writes))
    }

    /// Whether all clients together, or any single one, have an outage of over `limit` after `start`.
    pub fn has_anybody_outage_over(&self, start: u64, limit: u64) -> bool {
        self.each_client().iter().chain([self]).any(|it| it.has_outage_over(start, limit))
    }

    /// Of the operations later than `within` after a moment: how many succeeded in time, and how many count.
    pub fn served_after(&self, after: u64, within: u64) -> (u64, u64) {
        let in_time = self
            .only(|it| it.began > after + within && it.is_done() && it.took() <= within.max(self.patience));
        (in_time.operations.len() as u64, self.share(&(after + within + 1..NEVER)).1)
    }

    fn longest_wait(&self, of_writes: bool, period: &Range<u64>) -> Option<u64> {
        let waits = match of_writes {
            true => [self.only(|it| it.is_write).waits(), self.long_waits_of_writes()].concat(),
            false => self.waits(),
        };
        let within = waits.iter().filter(|it| it.length_in(period) > 0 || period.contains(&it.from));
        within.map(|it| it.length_in(period)).max()
    }

    /// The time with service in a period, and all its time since the first operation.
    fn uptime(&self, period: &Range<u64>) -> (u64, u64) {
        let Some(first) = self.operations.first() else { return (0, 0) };
        let period = period.start.max(first.began)..period.end.min(self.end);
        let all = period.end.saturating_sub(period.start);

        let final_outage = self.outages().into_iter().find(|it| it.is_lasting);
        let period = period.start..period.end.min(final_outage.map_or(NEVER, |it| it.from));
        let downtime: u64 = self.outages().iter().map(|it| it.length_in(&period)).sum();

        let clients = self.each_client();
        let mean = clients
            .iter()
            .map(|client| client.time_down(&period))
            .sum::<u64>()
            .div_ceil(clients.len() as u64);
        (period.end.saturating_sub(period.start) - downtime.max(mean), all)
    }

    /// The time in a period for which the one client of these operations was down.
    fn time_down(&self, period: &Range<u64>) -> u64 {
        let deadline = self.plan.deadline().map_or(SECOND, Duration::nanos);
        let is_bad = |it: &Operation| it.outcome == Outcome::Failed || it.took() > deadline;
        let decided = self.only(|it| it.is_done() || is_bad(it)).operations;

        let mut total = 0;
        for (index, bad) in decided.iter().enumerate().filter(|(_, it)| is_bad(it)) {
            let next = decided.get(index + 1);
            let mut to = next.map_or(self.end, |next| next.began);
            if bad.began < period.start && !next.is_some_and(is_bad) {
                to = if self.think().is_some() { to.min(bad.ended) } else { 0 };
            }
            total += self.without_quiet(bad.began.max(period.start), to.min(period.end));
        }
        total
    }

    fn mean_wait(&self) -> Option<u64> {
        let (mut sum, mut weights) = (0, 0);
        for client in self.each_client() {
            let successes: BTreeSet<u64> =
                client.only(Operation::is_done).operations.iter().map(|it| it.ended).collect();
            for (index, it) in client.operations.iter().enumerate() {
                let success = successes.range(it.ended..).next().copied().unwrap_or(self.end);
                let wait = it.took() + self.without_quiet(it.ended, success);
                let next = client.operations.get(index + 1).map_or(self.end, |next| next.began);
                let weight = u128::from(self.without_quiet(it.began, next));
                (sum, weights) = (sum + weight * u128::from(wait), weights + weight);
            }
        }
        sum.checked_div(weights).map(|mean| mean as u64)
    }

    /// The time between two moments in which clients may ask.
    fn without_quiet(&self, from: u64, to: u64) -> u64 {
        let quiet = self.plan.settle.map_or(0..0, |it| it.from.nanos()..it.loaded().nanos());
        to.saturating_sub(from) - to.min(quiet.end).saturating_sub(from.max(quiet.start))
    }

    /// A test of whether an operation counts as failed.
    fn has_failed(&self) -> impl Fn(&Operation) -> bool {
        let slowest = latencies(&self.operations, |_| true).last().copied().unwrap_or(0);
        let limit = (2 * slowest).clamp(NOTICEABLE, self.patience);
        move |it| it.outcome == Outcome::Failed || (it.outcome == Outcome::Open && it.took() > limit)
    }

    /// How many operations of a period succeeded, and how many count.
    pub fn share(&self, period: &Range<u64>) -> (u64, u64) {
        let begun = self.only(|it| period.contains(&it.began)).operations;
        let done = begun.iter().filter(|it| it.is_done()).count() as u64;
        (done, done + begun.into_iter().filter(self.has_failed()).count() as u64)
    }

    /// A percentile of the latency, which is `NEVER` for a failed operation.
    fn latency(&self, thousandths: u64, period: &Range<u64>) -> Option<u64> {
        let has_failed = self.has_failed();
        let pace = self.think().map_or(0, |think| think + median(&latencies(&self.operations, |_| true)));

        let mut all = Vec::new();
        for it in self.operations.iter().filter(|it| it.outcome != Outcome::Open || it.took() > NOTICEABLE) {
            let mut beginnings = vec![it.began];
            if pace > 0 && it.took() > NOTICEABLE && (it.outcome == Outcome::Failed || it.took() > it.slow) {
                beginnings.extend((it.began + pace..it.ended).step_by(pace as usize));
            }
            beginnings.retain(|began| period.contains(began));
            all.extend(beginnings.iter().map(|began| if has_failed(it) { NEVER } else { it.ended - began }));
        }
        all.sort_unstable();
        (1..=all.len())
            .find(|rank| *rank as u64 * 100_000 >= all.len() as u64 * thousandths)
            .map(|rank| all[rank - 1])
    }

    /// Whether an `Availability`, a `Latency` or a `Downtime` holds in its period; none if it is vacuous.
    pub fn holds(&self, expectation: Expectation, period: &Range<u64>) -> Option<bool> {
        let group = expectation.group().map(GroupName::as_str).map(|name| self.of_group(Some(name)));
        let clients = group.as_ref().unwrap_or(self);
        let fits = |value, least: Option<Duration>, most: Option<Duration>| {
            Some((least.map_or(0, Duration::nanos)..=most.map_or(NEVER, Duration::nanos)).contains(&value))
        };

        match expectation {
            Expectation::Availability { at_least, at_most, .. }
            | Expectation::AvailabilityFor { at_least, at_most, .. } => {
                let (done, counted) = clients.share(period);
                let (uptime, observed) = clients.uptime(period);
                // Where nothing counts the quotient is no number, which `min` ignores.
                let share = (done as f64 / counted as f64).min(uptime as f64 / observed as f64);
                let holds = at_least.is_none_or(|it| share >= it.as_f64())
                    && at_most.is_none_or(|it| share <= it.as_f64());
                (counted > 0 || uptime < observed).then_some(holds)
            }
            Expectation::Latency { thousandths, at_least, at_most, .. } => {
                fits(clients.latency(thousandths.into(), period)?, at_least, at_most)
            }
            Expectation::Downtime { at_least, at_most, .. } => {
                fits(clients.longest_wait(expectation.counts_only_writes(), period)?, at_least, at_most)
            }
            _ => unreachable!("it measures no service"),
        }
    }

    /// Whether a `Returns` without a goodput holds; none if it is vacuous.
    pub fn returns(&self, after: u64, within: u64) -> Option<bool> {
        if self.has_anybody_outage_over(after, within) {
            return Some(false);
        }
        let (done, counted) = self.served_after(after, within);
        (counted > 0).then_some(done == counted)
    }

    /// Notes where the figures of a report differ.
    pub fn compare(&self, report: &Report, differ: &mut Differences) {
        let told: Vec<_> = report.client_outages.iter().map(|it| (it.from.nanos(), it.to.nanos())).collect();
        differ.note("outages", &told, &self.outages().iter().map(|it| (it.from, it.to)).collect());
        self.compare_figures(&report.clients, differ);

        for group in &report.groups {
            let own = match group.client {
                Some(client) => self.only(|it| it.client == client.0),
                None => self.of_group(group.name),
            };
            own.compare_figures(&group.figures, differ);
            let longest = group.longest.map(|it| it.length().nanos());
            differ.note("longest wait of a group", &longest, &own.longest_wait(false, &(0..NEVER)));
        }
    }

    fn compare_figures(&self, told: &ServiceFigures, differ: &mut Differences) {
        let run = 0..NEVER;
        differ.note("share of operations", &(told.done, told.operations), &self.share(&run));
        differ.note("time with service", &(told.uptime.nanos(), told.observed.nanos()), &self.uptime(&run));
        differ.note("mean wait", &told.mean_wait.map(Duration::nanos), &self.mean_wait());

        let lengths: Vec<u64> = self.outages().iter().map(|it| it.to - it.from).collect();
        let own = (lengths.len() as u64, lengths.iter().sum(), lengths.iter().copied().max().unwrap_or(0));
        differ.note("downtime", &(told.outages, told.downtime.nanos(), told.longest_outage.nanos()), &own);

        for (thousandths, told) in
            [(50_000, told.latency_p50), (90_000, told.latency_p90), (99_000, told.latency_p99)]
        {
            let own = self.latency(thousandths, &run).unwrap_or(NEVER);
            differ.note("latency", &told.map_or(NEVER, Duration::nanos), &own);
        }
    }
}

/// The operations of a history. The limit of each is five times the previous latency.
fn parse(text: &str, end: u64) -> Vec<Operation> {
    let mut operations: BTreeMap<u64, Operation> = BTreeMap::new();
    let mut previous: BTreeMap<(u32, bool), u64> = BTreeMap::new();
    for (line, text) in text.lines().enumerate() {
        let event: serde_json::Value = text.parse().expect("JSON");
        let [id, time] = ["operation", "time_ns"].map(|key| event[key].as_u64().expect("a number"));
        let client = event["client"].as_str().and_then(|name| name[1..].parse().ok()).expect("such as c1");
        let is_write = event["f"] != "read";

        if event["type"] == "invoke" {
            let limit = previous.get(&(client, is_write)).map_or(NEVER, |latency| 5 * latency);
            operations.insert(
                id,
                Operation {
                    client,
                    is_write,
                    began: time,
                    ended: end,
                    line,
                    outcome: Outcome::Open,
                    limit,
                    slow: NEVER,
                },
            );
            continue;
        }

        let it = operations.get_mut(&id).expect("it began");
        (it.ended, it.line, it.outcome) = (time, line, Outcome::Failed);
        if event["type"] == "ok" {
            it.outcome = Outcome::Done;
            previous.insert((client, is_write), it.took());
        }
    }
    operations.into_values().collect()
}

/// The latencies of some of the successes, from the lowest on.
fn latencies(all: &[Operation], is_meant: impl Fn(&Operation) -> bool) -> Vec<u64> {
    let mut latencies: Vec<u64> =
        all.iter().filter(|it| it.is_done() && is_meant(it)).map(Operation::took).collect();
    latencies.sort_unstable();
    latencies
}

fn median(sorted: &[u64]) -> u64 {
    sorted.get(sorted.len().saturating_sub(1) / 2).copied().unwrap_or(0)
}

/// Joins overlapping waits. The pieces of single operations are also joined if they only touch.
fn join(mut waits: Vec<Wait>, are_pieces: bool) -> Vec<Wait> {
    waits.sort();
    let mut joined: Vec<Wait> = Vec::new();
    for wait in waits {
        match joined.last_mut().filter(|last| wait.from < last.to || (are_pieces && wait.from == last.to)) {
            Some(last) => {
                last.to = last.to.max(wait.to);
                last.has_failure |= wait.has_failure;
                last.is_lasting |= wait.is_lasting;
                last.unserved =
                    if are_pieces { last.unserved + wait.unserved } else { last.unserved.max(wait.unserved) };
            }
            None => joined.push(wait),
        }
    }
    joined
}

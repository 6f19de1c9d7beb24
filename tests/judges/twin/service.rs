//! The figures of service from the text of a history, as `docs/reference/metrics.md` defines them. Times are
//! in nanoseconds.
//!
//! An outage is left out if it only shows stuck clients: the success just before or after it has overtaken
//! all its failed and late clients, and that success's client was served as usual twice in a row. Of
//! successes that overlap, only the first counts for the usual latency. A writer that hangs in a read counts
//! as waiting for a write. Within a period, a client that is down only because of earlier operations counts
//! as down only while they block its closed loop.

use super::Differences;
use squall_core::plan::{Arrival, Expectation, GroupName, Operations, Plan};
use squall_core::time::Duration;
use squall_core::trace::Record;
use squall_judges::ServiceFigures;
use squall_report::Report;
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

    fn is_unserved_by(&self, time: u64) -> bool {
        (self.outcome == Outcome::Failed && self.ended <= time)
            || self.ended.min(time) - self.began > self.limit
    }

    fn is_of(&self, kind: Operations) -> bool {
        kind != if self.is_write { Operations::Reads } else { Operations::Writes }
    }

    fn is_done(&self) -> bool {
        self.outcome == Outcome::Done
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Wait {
    from: u64,
    to: u64,
    is_unserved: bool,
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

        // The successes of each client and kind, one at a time.
        let mut successes: Vec<Operation> = operations.iter().copied().filter(Operation::is_done).collect();
        successes.sort_by_key(|it| it.line);
        let mut known: BTreeMap<(u32, bool), Vec<Operation>> = BTreeMap::new();
        for it in successes {
            let own = known.entry((it.client, it.is_write)).or_default();
            if own.last().is_none_or(|last| last.ended <= it.began) {
                own.push(it);
            }
        }
        let medians: BTreeMap<_, _> =
            known.iter().map(|(kind, own)| (*kind, median(&latencies(own, |_| true)))).collect();

        let limit = |usual: u64| (5 * usual).clamp(NOTICEABLE, usual + NOTICEABLE);
        for it in &mut operations {
            let kind = (it.client, it.is_write);
            let own = known.get(&kind).map_or(&[][..], Vec::as_slice);
            let earlier = own.partition_point(|success| success.ended <= it.began);
            it.limit = match latencies(&own[earlier.saturating_sub(5)..earlier], |_| true)[..] {
                [] => patience,
                [only] => patience.min(limit(only)),
                [.., second_slowest, _] => limit(second_slowest),
            };
            it.slow = if earlier == 0 { patience } else { patience.min(5 * medians[&kind]) };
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

    /// Whether a success leaves all these clients behind: its own client is served as usual, although each
    /// of them has asked in vain before it. After a wait, they also have to ask in vain again.
    fn leaves_behind(&self, success: usize, clients: &BTreeSet<u32>, is_after_wait: bool) -> bool {
        let Operation { client, began, ended, .. } = self.operations[success];
        let mut last_two = self.operations[..=success].iter().rev().filter(|it| it.client == client).take(2);
        let is_behind = |other: &u32| {
            let own = || self.operations.iter().filter(|it| it.client == *other);
            let served = own().filter(|it| it.is_done());
            let last = served.clone().filter(|it| it.ended <= ended).max_by_key(|it| it.line);
            let last = last.map_or(0, |it| it.began + 1);
            let next = served.map(|it| it.ended).filter(|time| *time >= ended).min().unwrap_or(self.end);
            let in_vain =
                |period: Range<u64>, by| own().any(|it| period.contains(&it.began) && it.is_unserved_by(by));
            in_vain(last..began, ended) && (!is_after_wait || in_vain(ended..next, next))
        };
        last_two.all(|it| !it.is_unserved_by(self.end)) && clients.iter().all(is_behind)
    }

    /// The waits between each success and the next.
    fn waits(&self) -> Vec<Wait> {
        let mut successes: Vec<_> =
            self.operations.iter().enumerate().filter(|(_, it)| it.is_done()).collect();
        successes.sort_by_key(|(_, it)| it.line);

        let mut waits = Vec::new();
        let (mut from, mut not_overtaken, mut previous) = (0, 0, None);
        for (next, to) in
            successes.iter().map(|(index, it)| (Some(*index), it.ended)).chain([(None, self.end)])
        {
            let begun = self.operations[not_overtaken..].iter().take_while(|it| it.began <= to);
            let open = Vec::from_iter(begun.filter(|it| {
                it.ended >= from && (it.began < to || (it.ended == to && it.outcome != Outcome::Open))
            }));

            let is_left_out = |wait: &Wait| {
                let within = open.iter().filter(|it| it.began <= wait.to && it.ended >= wait.from);
                let clients = within.filter(|it| it.is_unserved_by(to)).map(|it| it.client).collect();
                previous.is_some_and(|success| self.leaves_behind(success, &clients, false))
                    || next.is_some_and(|success| self.leaves_behind(success, &clients, true))
            };
            let all = self.waits_between(from, to, next.is_none(), &open).into_iter();
            waits.extend(
                all.filter(|it| !(it.is_unserved && it.to - it.from > NOTICEABLE && is_left_out(it))),
            );
            (from, previous) = (to, next);
            not_overtaken = not_overtaken.max(next.map_or(0, |index| index + 1));
        }
        waits
    }

    fn waits_between(&self, from: u64, to: u64, is_lasting: bool, open: &[&Operation]) -> Vec<Wait> {
        let quiet = self.plan.settle.filter(|it| it.quiet > Duration::ZERO).map(|it| it.loaded().nanos());
        let mut pieces = Vec::new();
        let mut earlier_ends: Vec<u64> = Vec::new();
        for it in open {
            let is_unserved = it.is_unserved_by(to);
            let mut piece = Wait { from: it.began.max(from), to: it.ended.min(to), is_unserved, is_lasting };
            if is_unserved {
                let crosses_quiet = |since: &&u64| quiet.is_some_and(|end| **since < end && end <= it.began);
                piece.from = *earlier_ends
                    .iter()
                    .find(|since| !crosses_quiet(since))
                    .unwrap_or(&NEVER)
                    .min(&piece.from);
                earlier_ends.push(it.ended);
            }
            pieces.push(piece);
        }
        join(pieces, true)
    }

    fn long_waits(&self) -> Vec<Wait> {
        self.waits().into_iter().filter(|it| it.to - it.from > NOTICEABLE).collect()
    }

    fn long_waits_of(&self, kind: Operations) -> Vec<Wait> {
        let meant = self.only(|it| it.is_of(kind));
        let users: BTreeSet<u32> = meant.operations.iter().map(|it| it.client).collect();
        let of_users = self.only(|it| users.contains(&it.client));
        join([meant.long_waits(), of_users.long_waits()].concat(), false)
    }

    fn outages(&self) -> Vec<Wait> {
        let all = join([self.long_waits(), self.long_waits_of(Operations::Writes)].concat(), false);
        all.into_iter().filter(|it| it.is_unserved).collect()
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

    fn longest_wait(&self, kind: Operations, period: &Range<u64>) -> Option<u64> {
        let waits = [self.only(|it| it.is_of(kind)).waits(), self.long_waits_of(kind)].concat();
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
    fn latency(&self, kind: Operations, thousandths: u64, period: &Range<u64>) -> Option<u64> {
        let has_failed = self.has_failed();
        let pace = self.think().map_or(0, |think| think + median(&latencies(&self.operations, |_| true)));
        let meant = self.only(|it| it.is_of(kind)).operations.len() as u64;
        let pace = (pace * self.operations.len() as u64).checked_div(meant).unwrap_or(0);

        let mut all = Vec::new();
        for it in self.operations.iter().filter(|it| it.outcome != Outcome::Open || it.took() > NOTICEABLE) {
            let mut beginnings = Vec::from_iter(it.is_of(kind).then_some(it.began));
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
            Expectation::Latency { thousandths, at_least, at_most, .. } => fits(
                clients.latency(expectation.operations(), thousandths.into(), period)?,
                at_least,
                at_most,
            ),
            Expectation::Downtime { at_least, at_most, .. } => {
                fits(clients.longest_wait(expectation.operations(), period)?, at_least, at_most)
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
            differ.note("longest wait of a group", &longest, &own.longest_wait(Operations::All, &(0..NEVER)));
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
            let own = self.latency(Operations::All, thousandths, &run).unwrap_or(NEVER);
            differ.note("latency", &told.map_or(NEVER, Duration::nanos), &own);
        }
    }
}

/// The operations of a history. Their limits are left open.
fn parse(text: &str, end: u64) -> Vec<Operation> {
    let mut operations: BTreeMap<u64, Operation> = BTreeMap::new();
    for (line, text) in text.lines().enumerate() {
        let event: serde_json::Value = text.parse().expect("JSON");
        let [id, time] = ["operation", "time_ns"].map(|key| event[key].as_u64().expect("a number"));
        let client = event["client"].as_str().and_then(|name| name[1..].parse().ok()).expect("such as c1");
        let is_write = event["f"] != "read";

        if event["type"] == "invoke" {
            operations.insert(
                id,
                Operation {
                    client,
                    is_write,
                    began: time,
                    ended: end,
                    line,
                    outcome: Outcome::Open,
                    limit: NEVER,
                    slow: NEVER,
                },
            );
            continue;
        }

        let it = operations.get_mut(&id).expect("it began");
        (it.ended, it.line, it.outcome) = (time, line, Outcome::Failed);
        if event["type"] == "ok" {
            it.outcome = Outcome::Done;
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
                last.is_unserved |= wait.is_unserved;
                last.is_lasting |= wait.is_lasting;
            }
            None => joined.push(wait),
        }
    }
    joined
}

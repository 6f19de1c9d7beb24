//! Chooses the records of a run that is too long for a page.
//!
//! The page gets **all records in some periods**: around broken rules, at the end, and around faults and
//! elections. Between these periods it gets **an outline**: roles, votes, faults, circuit breakers, and the
//! latest routine records of each node. Those are enough to work out the exact state when the next period
//! begins.

use super::gauges::Gauges;
use super::node_facts::NodeFacts;
use super::recorder::{BLOCK, Recorder};
use super::sheet::Proof;
use serde::Serialize;
use squall_core::check::Verdict;
use squall_core::collections::{SharedSort, SortedMap, SortedSet};
use squall_core::ids::{Address, RecordId, Term, WriteId};
use squall_core::replica::Software;
use squall_core::time::Time;
use squall_core::trace::{Backlog, Body, Observer, Outcome, Record};
use squall_report::Report;
use std::collections::{BTreeMap, VecDeque};
use std::num::NonZeroU64;

/// Maximum number of records, including the outline. The page ends with the last of them.
const MOST: usize = 1_000_000;
/// Number of blocks of records that are kept whole.
const BLOCKS: usize = 300;
/// Number of blocks kept on each side of a broken rule, and before the end.
const WIDE_MARGIN: usize = 20;
/// Answers to clients outside the periods are counted in this many parts of the run.
const TALLIES: u64 = 4_000;

/// The answers to clients between two times, in nanoseconds.
#[derive(Clone, Copy, Debug, Serialize)]
pub(super) struct Tally {
    from: u64,
    to: u64,
    done: u64,
    failed: u64,
}

/// A kind of record of which only the latest matters for the state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Routine {
    Woke,
    Delivered(Address, u8),
    Appended,
    Flushed,
    Committed,
    Applied,
    Compacted,
}

/// The records of a node that later ones may still replace.
#[derive(Debug, Default)]
struct Pending {
    latest: SortedMap<Routine, Record>,
    unflushed: VecDeque<(WriteId, Record)>,
    /// The term of the last entry appended.
    term: Option<Term>,
}

impl Pending {
    /// Takes a record outside the periods. Returns whether the outline needs it.
    fn note(&mut self, record: &Record) -> bool {
        let routine = match record.body {
            Body::Appended { write, term, .. } => {
                self.unflushed.push_back((write, *record));
                return self.term.replace(term) != Some(term);
            }
            Body::Flushed { write } => {
                while let Some((_, appended)) = self.unflushed.pop_front_if(|(first, _)| *first <= write) {
                    self.latest.insert(Routine::Appended, appended);
                }
                Routine::Flushed
            }
            Body::Woke => Routine::Woke,
            Body::Delivered { from, kind, .. } if from.as_node().is_some() => Routine::Delivered(from, kind),
            Body::Committed { .. } => Routine::Committed,
            Body::Applied { .. } => Routine::Applied,
            Body::Compacted { .. } => Routine::Compacted,
            Body::Truncated { .. } | Body::Booted { .. } | Body::Restored { .. } => {
                self.term = None;
                return true;
            }
            _ => return is_outline(&record.body),
        };
        if record.node.as_node().is_some() {
            self.latest.insert(routine, *record);
        }
        false
    }

    fn drain(&mut self) -> impl Iterator<Item = (RecordId, Box<Record>)> {
        let unflushed = self.unflushed.drain(..).map(|(_, record)| record);
        std::mem::take(&mut self.latest)
            .into_values()
            .chain(unflushed)
            .map(|record| (record.id, Box::new(record)))
    }
}

fn is_outline(body: &Body) -> bool {
    matches!(
        body,
        Body::RoleChanged { .. }
            | Body::HardStateWritten { .. }
            | Body::Sent { grants_vote: true, .. }
            | Body::Preloaded { .. }
            | Body::Membership { .. }
            | Body::Change { .. }
            | Body::Transfer { .. }
            | Body::FaultStarted { .. }
            | Body::FaultEnded { .. }
            | Body::Breaker { .. }
            | Body::Crashed
            | Body::Wiped
            | Body::DiskReplaced { .. }
            | Body::Stopped { .. }
            | Body::Panicked { .. }
            | Body::Paused
            | Body::Resumed
            | Body::Cut { .. }
            | Body::HitAlready { .. }
            | Body::Healed { .. }
            | Body::Clogged { .. }
            | Body::Unclogged { .. }
    )
}

/// Observes a repetition of the run, and keeps the records for its page.
#[derive(Debug)]
pub(super) struct Excerpt {
    /// The first and last nanosecond of each period with all records, in order.
    periods: Vec<(u64, u64)>,
    /// The records that lead to broken rules.
    wanted: SortedSet<RecordId>,
    /// Boxed, since a tree that grows at its end leaves half of its places empty.
    kept: BTreeMap<RecordId, Box<Record>>,
    pending: SortedMap<Address, Pending>,
    /// By the next period and the part of the run.
    tallies: SortedMap<(usize, u64), Tally>,
    end: u64,
    /// The latest commit and the latest application of each node in a period, each with its cause.
    progress: SortedMap<(Address, Routine), (RecordId, Option<RecordId>)>,
    /// Whether the last record was in a period.
    is_in_period: bool,
    /// Gets the payloads at once, and the records at the end.
    recorder: Recorder,
    /// These see all records, unlike those of the recorder.
    gauges: Gauges,
    facts: NodeFacts,
}

/// Which part of a run a page has.
#[derive(Debug, Serialize)]
pub(super) struct Extent {
    /// The last nanosecond shown: the end of the run, unless even the outline was too long.
    pub(super) end: u64,
    /// The periods with all records.
    periods: Vec<(u64, u64)>,
    /// The answers to clients outside them.
    tallies: Vec<Tally>,
    /// The records kept, in order; none if all are.
    #[serde(skip)]
    ids: Option<Vec<RecordId>>,
}

impl Extent {
    /// All of a run that ends at this nanosecond.
    pub(super) fn whole(end: u64) -> Self {
        Self { end, periods: vec![(0, end)], tallies: Vec::new(), ids: None }
    }

    /// The number that a record has in the page, if it is there.
    pub(super) fn number(&self, id: RecordId) -> Option<RecordId> {
        let Some(ids) = &self.ids else { return Some(id) };
        Some(RecordId(NonZeroU64::MIN.saturating_add(ids.binary_search(&id).ok()? as u64)))
    }
}

impl Excerpt {
    /// Prepares the excerpt of the run that `overflowed` has seen.
    pub(super) fn new(overflowed: &Recorder, report: &Report, proofs: &[Proof]) -> Self {
        Self {
            periods: periods(overflowed.block_times(), report),
            wanted: proofs.iter().flat_map(|proof| &proof.chain).copied().collect(),
            kept: BTreeMap::new(),
            pending: SortedMap::default(),
            tallies: SortedMap::default(),
            end: report.simulated.nanos(),
            progress: SortedMap::default(),
            is_in_period: false,
            recorder: overflowed.without_limit(),
            gauges: Gauges::default(),
            facts: NodeFacts::default(),
        }
    }

    /// The records that were kept, numbered anew without gaps.
    pub(super) fn finish(mut self) -> (Recorder, Extent) {
        self.periods.retain(|(from, _)| *from <= self.end);
        let ids = Some(self.kept.keys().copied().collect());
        let tallies = self.tallies.into_values().collect();
        let extent = Extent { end: self.end, periods: self.periods, tallies, ids };
        for record in self.kept.into_values() {
            let id = extent.number(record.id).expect("it was kept");
            let cause = record.cause.and_then(|cause| extent.number(cause));
            self.recorder.observe(&Record { id, cause, ..*record });
        }
        self.recorder.gauges = self.gauges;
        self.recorder.facts = self.facts;
        (self.recorder, extent)
    }

    /// The first moment from `time` on that lies in a period. All changes of a gauge between two periods
    /// become one reading there.
    fn next_shown(&self, time: Time) -> Time {
        let next = self.periods.partition_point(|(_, to)| *to < time.nanos());
        self.periods.get(next).map_or(time, |(from, _)| time.max(Time::from_nanos(*from)))
    }

    /// Of the entries that a node commits or applies in one step, keeps only the last. After a restart these
    /// are all of its log.
    fn drop_superseded(&mut self, record: &Record) {
        let routine = match record.body {
            Body::Committed { .. } => Routine::Committed,
            Body::Applied { .. } => Routine::Applied,
            _ => return,
        };
        let before = self.progress.insert((record.node, routine), (record.id, record.cause));
        if let Some((id, _)) =
            before.filter(|(id, cause)| *cause == record.cause && !self.wanted.contains(id))
        {
            self.kept.remove(&id);
        }
    }

    /// Takes a record that comes before the period `next`. Returns whether to keep it.
    fn outline(&mut self, record: &Record, next: usize) -> bool {
        let time = record.time.nanos();
        // A message that the page shows must not fly for ever.
        let ends_flight =
            matches!(record.body, Body::Delivered { .. } | Body::Lost { .. } | Body::TurnedAway { .. })
                && record.cause.is_some_and(|sent| self.kept.contains_key(&sent));
        let pending = self.pending.get_or_default(record.node);
        if pending.note(record) || ends_flight || self.wanted.contains(&record.id) {
            self.kept.extend(pending.drain());
            return true;
        }
        if let Body::Returned { outcome, .. } = record.body {
            let empty = Tally { from: time, to: time, done: 0, failed: 0 };
            let tally = self.tallies.get_or_insert((next, time / (self.end / TALLIES + 1)), empty);
            tally.to = time;
            match outcome {
                Outcome::Done { .. } => tally.done += 1,
                Outcome::Refused | Outcome::Unknown => tally.failed += 1,
            }
        }
        false
    }
}

impl Observer for Excerpt {
    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        if self.is_in_period {
            self.recorder.payload(software, kind, payload);
        }
    }

    fn backlog(&mut self, time: Time, backlog: Backlog) {
        self.gauges.note_backlog(self.next_shown(time), backlog);
    }

    fn observe(&mut self, record: &Record) {
        let time = record.time.nanos();
        if time > self.end || self.is_done() {
            return;
        }
        self.gauges.note_record(self.next_shown(record.time), record);
        self.facts.observe(record);

        let next = self.periods.partition_point(|(_, to)| *to < time);
        self.is_in_period = self.periods.get(next).is_some_and(|(from, _)| *from <= time);
        if self.is_in_period {
            self.drop_superseded(record);
            for mut pending in std::mem::take(&mut self.pending).into_values() {
                self.kept.extend(pending.drain());
            }
        } else if !self.outline(record, next) {
            return;
        }
        self.kept.insert(record.id, Box::new(*record));
        if self.is_done() {
            self.end = time;
        }
    }

    fn is_done(&self) -> bool {
        self.kept.len() >= MOST
    }
}

/// The periods to keep whole. `times` says when each block of records began.
fn periods(times: &[u64], report: &Report) -> Vec<(u64, u64)> {
    let last = times.len() - 1;
    let around = |block: usize, margin: usize| block.saturating_sub(margin)..=(block + margin).min(last);
    let block_at = |time: u64| times.partition_point(|begin| *begin <= time).saturating_sub(1);
    let broken = report.checks.iter().filter_map(|check| match &check.verdict {
        Verdict::Violated(violation) => Some((violation.record.0.get() / BLOCK) as usize),
        _ => None,
    });
    let first: Vec<usize> = broken.chain([last]).collect();
    let mut blocks: SortedSet<usize> = first.iter().flat_map(|block| around(*block, WIDE_MARGIN)).collect();

    let mut outages: Vec<_> = report.outages.iter().collect();
    outages.sort_shared_by_key(|outage| std::cmp::Reverse(outage.length));
    let outages = outages.iter().flat_map(|it| [it.from.nanos(), (it.from + it.length).nanos()]);
    let faults = report.faults.iter().flat_map(|fault| [fault.from_ns, fault.to_ns]).flatten();
    let centres: Vec<usize> =
        first.into_iter().chain([0]).chain(outages.chain(faults).map(block_at)).collect();
    let growing = (1..BLOCKS).flat_map(|margin| centres.iter().map(move |block| around(*block, margin)));
    for more in growing {
        if blocks.len() >= BLOCKS {
            break;
        }
        blocks.extend(more);
    }

    let mut periods: Vec<(u64, u64)> = Vec::new();
    for block in blocks {
        let (from, to) = (times[block], times.get(block + 1).copied().unwrap_or(report.simulated.nanos()));
        match periods.last_mut().filter(|(_, end)| *end >= from) {
            Some((_, end)) => *end = to,
            None => periods.push((from, to)),
        }
    }
    periods
}

//! When clients went without service.
//!
//! A *wait* is a period in which clients want service and no operation succeeds. So each lies in a *gap*
//! between two successes. A wait is an *outage* if it is noticeable, and its operations failed or were late.

use super::{Account, NOTICEABLE_WAIT, Operation, PATIENCE, Selection};
use squall_core::collections::SharedSort;
use squall_core::time::{Duration, Time};

/// This many unserved operations in a row belong to one wait, however far apart they are. Two failures of
/// different clients may each have their own reason, such as an outdated leader.
const SERIES: u64 = 3;

/// A period of a run, such as one in which clients asked and nobody was served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Window {
    /// When it began.
    pub from: Time,
    /// When it ended.
    pub to: Time,
}

impl Window {
    /// All of any run.
    pub(crate) const ALWAYS: Self = Self::since(Time::ZERO);

    /// The rest of any run from this time on.
    pub(crate) const fn since(from: Time) -> Self {
        Self { from, to: Time::from_nanos(u64::MAX) }
    }

    /// How long it was.
    pub fn length(&self) -> Duration {
        self.to.since(self.from)
    }

    /// Its part within a period. A window without length is in the period that contains its instant.
    pub(crate) fn within(self, period: Self) -> Option<Self> {
        let part = Self { from: self.from.max(period.from), to: self.to.min(period.to) };
        (part.from < part.to || (period.from..period.to).contains(&self.from)).then_some(part)
    }
}

/// An outage: a whole period in which clients wanted service and got none, or had no write succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClientOutage {
    /// When it began.
    pub from: Time,
    /// When service was back, clients stopped asking, or the run ended.
    pub to: Time,
    /// Whether reads succeeded in it.
    pub served_reads: bool,
    /// Whether the run ended before service was seen to be back.
    pub is_lasting: bool,
}

impl ClientOutage {
    /// How long it lasted.
    pub const fn length(&self) -> Duration {
        self.to.since(self.from)
    }

    pub(crate) const fn window(&self) -> Window {
        Window { from: self.from, to: self.to }
    }
}

/// The successes that end a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    All,
    Writes,
}

/// A period in which clients wanted service and no operation succeeded.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wait {
    pub(crate) window: Window,
    /// Whether no success followed it.
    pub(crate) is_lasting: bool,
    /// Number of its operations that failed or were late. Counting may end once one has failed.
    unserved: u64,
    has_failure: bool,
}

impl Account<'_> {
    /// The outages of all clients, in order of time.
    pub(crate) fn outages(&self) -> Vec<ClientOutage> {
        self.all().outages()
    }
}

impl Selection<'_> {
    /// The outages of these clients, in order of time.
    pub(crate) fn outages(&self) -> Vec<ClientOutage> {
        let mut outages = Vec::new();
        for wait in self.unserved_waits() {
            let Window { from, to } = wait.window;
            let next_success = self.succeeded.partition_point(|index| self.get(*index).ended <= from);
            let later_successes = self.succeeded[next_success..].iter().map(|index| self.get(*index));

            // A read that slips through as the outage begins or ends does not show that reads went on.
            let margin = NOTICEABLE_WAIT;
            let served_reads = later_successes
                .take_while(|success| success.ended + margin < to)
                .any(|success| success.ended > from + margin);
            outages.push(ClientOutage { from, to, served_reads, is_lasting: wait.is_lasting });
        }
        outages
    }

    /// The waits that are outages.
    fn unserved_waits(&self) -> Vec<Wait> {
        let Account { log, end, late_after, .. } = *self.account;
        if late_after.is_none() && self.begun.len() == log.operations.len() {
            let (known_end, waits) = log.known_outages.get_or_init(|| (end, self.find_unserved_waits()));
            if *known_end == end {
                return waits.clone();
            }
        }
        self.find_unserved_waits()
    }

    fn find_unserved_waits(&self) -> Vec<Wait> {
        if !self.begun.iter().any(|index| self.account.is_unserved(self.get(*index), self.account.end)) {
            return Vec::new();
        }
        let mut waits = self.noticeable_waits();
        waits.retain(|wait| self.is_outage(wait));
        waits
    }

    /// The waits above the threshold, for any success or for a successful write, in order of time.
    pub(super) fn noticeable_waits(&self) -> Vec<Wait> {
        let of_all = self.waits_longer_than(NOTICEABLE_WAIT);
        joined([self.waits_of_writes(&of_all), of_all].concat())
    }

    /// The longest part of a wait within a period, however short; the latest of several. None if nobody
    /// waited then.
    pub(crate) fn longest_wait(&self, kind: Kind, period: Window) -> Option<Wait> {
        let longest = |waits: &[Wait]| {
            let parts =
                waits.iter().filter_map(|wait| Some(Wait { window: wait.window.within(period)?, ..*wait }));
            parts.max_by_key(|part| (part.window.length(), part.window.from))
        };

        let mut waits = self.waits_longer_than(NOTICEABLE_WAIT);
        if kind == Kind::Writes {
            waits = self.waits_of_writes(&waits);
        }
        if longest(&waits).is_none_or(|wait| wait.window.length() <= NOTICEABLE_WAIT) {
            // There is a short wait before nearly every success, so these are looked at only if need be.
            let is_near = |gap: Window| period.from <= gap.to && gap.from < period.to;
            waits.extend(
                self.only(|operation| kind == Kind::All || operation.is_write).waits_in_gaps(is_near),
            );
        }
        longest(&waits)
    }

    /// The waits of writes above the threshold in order of time, given those of all operations.
    fn waits_of_writes(&self, of_all: &[Wait]) -> Vec<Wait> {
        let log = self.account.log;
        if self.begun_in(Window::ALWAYS).all(|operation| operation.is_write) {
            return of_all.to_vec();
        }
        let mut waits = self.only(|operation| operation.is_write).waits_longer_than(NOTICEABLE_WAIT);

        // A client that hangs in a read begins no write. So writes also wait while writers get nothing.
        let is_of_writer = |operation: &Operation| log.is_writer[operation.client.slot()];
        if self.begun_in(Window::ALWAYS).all(is_of_writer) {
            waits.extend(of_all);
        } else {
            waits.extend(self.only(is_of_writer).waits_longer_than(NOTICEABLE_WAIT));
        }
        joined(waits)
    }

    /// The waits for any success that are longer than `least`, in order of time.
    pub(super) fn waits_longer_than(&self, least: Duration) -> Vec<Wait> {
        let mut waits = self.waits_in_gaps(|gap| gap.length() > least);
        waits.retain(|wait| wait.window.length() > least);
        waits
    }

    /// The waits in the gaps that meet a condition.
    fn waits_in_gaps(&self, is_meant: impl Fn(Window) -> bool) -> Vec<Wait> {
        let mut waits = Vec::new();
        let mut from = Time::ZERO;

        // Once a later operation has succeeded, an open one no longer shows that the cluster is down. Without
        // this rule one lost request would turn all pauses between the next operations into waits.
        let mut overtaken = None;
        let mut candidates = self.witnesses();

        for success in self.succeeded.iter().copied().map(Some).chain([None]) {
            let to = success.map_or(self.account.end, |index| self.get(index).ended);
            let gap = Window { from, to };
            if is_meant(gap) {
                let passed = candidates.iter().take_while(|index| Some(**index) <= overtaken).count();
                candidates = &candidates[passed..];
                self.add_waits(gap, candidates, success.is_none(), &mut waits);
            }
            overtaken = overtaken.max(success);
            from = to;
        }
        waits
    }

    /// Adds the waits of these operations within one gap.
    fn add_waits(&self, gap: Window, candidates: &[u32], is_last_gap: bool, waits: &mut Vec<Wait>) {
        let of_earlier_gaps = waits.len();
        let is_noticeable = gap.length() > NOTICEABLE_WAIT;
        let mut series = 0;
        let mut last_client = None;

        let operations = candidates.iter().map(|index| self.get(*index));
        for operation in operations.take_while(|operation| operation.began <= gap.to) {
            let to = operation.ended.min(gap.to);
            let began_with_next_gap = operation.began == gap.to && operation.ended > gap.to;
            if to < gap.from || began_with_next_gap {
                continue;
            }
            let window = Window { from: operation.began.max(gap.from), to };
            let is_unserved = self.account.is_unserved(operation, gap.to);
            let has_failure = operation.has_failed_by(gap.to);
            let mut wait =
                Wait { window, is_lasting: is_last_gap, unserved: is_unserved.into(), has_failure };

            // Clients that fail fast are hardly ever waiting, so the pauses between failures have to count.
            let mut since = window.from;
            if is_unserved {
                series += 1;
                if last_client.replace(operation.client) == Some(operation.client) || series >= SERIES {
                    let quiet = self.account.log.quiet.filter(|quiet| quiet.to <= window.from);
                    since = quiet.map_or(gap.from, |quiet| quiet.to);
                }
            }
            while waits.len() > of_earlier_gaps
                && let Some(earlier) = waits.pop_if(|earlier| earlier.window.to >= since)
            {
                wait = Wait { unserved: earlier.unserved + wait.unserved, ..earlier.with(wait) };
            }
            waits.push(wait);

            // Further operations can add nothing, and in a backlog there are very many.
            if wait.window == gap && (wait.has_failure || !is_noticeable) {
                break;
            }
        }
    }

    /// Whether a noticeable wait is an outage. One late operation may be bad luck, such as a lost request
    /// that is repeated. So it is enough only if it holds up a closed loop, or if the wait is long.
    pub(super) fn is_outage(&self, wait: &Wait) -> bool {
        let (log, length) = (self.account.log, wait.window.length());
        let holds_up_loop = log.think.is_some_and(|think| length > think);
        let is_long = match self.account.late_after {
            Some(_) => length > PATIENCE,
            None => self.account.exceeds_patience(length),
        };
        let one_is_enough = wait.has_failure || holds_up_loop || is_long;
        wait.unserved >= if one_is_enough { 1 } else { 2 }
    }
}

impl Wait {
    /// This wait, continued by one that began no earlier. Both may have the same operations.
    fn with(self, later: Self) -> Self {
        Self {
            window: Window { from: self.window.from, to: self.window.to.max(later.window.to) },
            is_lasting: self.is_lasting || later.is_lasting,
            unserved: self.unserved.max(later.unserved),
            has_failure: self.has_failure || later.has_failure,
        }
    }
}

/// These waits in order of time, with those that overlap as one. Those that only touch have a success
/// between them.
fn joined(mut waits: Vec<Wait>) -> Vec<Wait> {
    waits.sort_shared_by_key(|wait| wait.window.from);
    let mut all: Vec<Wait> = Vec::new();
    for wait in waits {
        match all.last_mut() {
            Some(last) if wait.window.from < last.window.to => *last = last.with(wait),
            _ => all.push(wait),
        }
    }
    all
}

//! When clients went without service.
//!
//! A *wait* is a period in which clients want service and no operation succeeds. So each lies in a *gap*
//! between two successes. A wait is an *outage* if it is noticeable, and one of its operations failed or
//! was late.

use super::left_behind::{Clients, Gap};
use super::{Account, NOTICEABLE_WAIT, Operation, Selection};
use squall_core::collections::SharedSort;
use squall_core::plan::Operations;
use squall_core::time::{Duration, Time};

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

/// A period in which clients wanted service and no operation succeeded.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wait {
    pub(crate) window: Window,
    /// Whether no success followed it.
    pub(crate) is_lasting: bool,
    /// Whether one of its operations failed or was late.
    pub(super) has_unserved: bool,
    /// Whether the clients of all such operations were left behind before it, and whether after it.
    is_left_behind: [bool; 2],
}

impl Account<'_> {
    /// The outages of all clients, in order of time.
    pub fn outages(&self) -> Vec<ClientOutage> {
        self.all().outages()
    }

    /// Whether some clients would have had an outage, had others not been served around it.
    pub(crate) fn has_left_clients_behind(&self) -> bool {
        let waits = self.all().all_waits_in_gaps(|gap| gap.length() > NOTICEABLE_WAIT);
        waits.iter().any(Wait::is_only_of_those_left_behind)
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
        waits.retain(|wait| wait.has_unserved);
        waits
    }

    /// The waits above the threshold, for any success or for a successful write, in order of time.
    fn noticeable_waits(&self) -> Vec<Wait> {
        let of_all = self.waits_longer_than(NOTICEABLE_WAIT);
        joined([self.waits_for(Operations::Writes, &of_all), of_all].concat())
    }

    /// The longest part of a wait within a period, however short; the latest of several. None if nobody
    /// waited then.
    pub(crate) fn longest_wait(&self, kind: Operations, period: Window) -> Option<Wait> {
        let longest = |waits: &[Wait]| {
            let parts =
                waits.iter().filter_map(|wait| Some(Wait { window: wait.window.within(period)?, ..*wait }));
            parts.max_by_key(|part| (part.window.length(), part.window.from))
        };

        let mut waits = self.waits_for(kind, &self.waits_longer_than(NOTICEABLE_WAIT));
        if longest(&waits).is_none_or(|wait| wait.window.length() <= NOTICEABLE_WAIT) {
            // There is a short wait before nearly every success, so these are looked at only if need be.
            let is_near = |gap: Window| period.from <= gap.to && gap.from < period.to;
            waits.extend(self.only(|operation| operation.is_among(kind)).waits_in_gaps(is_near));
        }
        longest(&waits)
    }

    /// The waits above the threshold for a success of this kind in order of time, given those for any.
    fn waits_for(&self, kind: Operations, of_all: &[Wait]) -> Vec<Wait> {
        let is_meant = |operation: &Operation| operation.is_among(kind);
        if self.begun_in(Window::ALWAYS).all(is_meant) {
            return of_all.to_vec();
        }
        let mut waits = self.only(is_meant).waits_longer_than(NOTICEABLE_WAIT);

        // A client that hangs in a read begins no write. So writes also wait while writers get nothing, and
        // likewise for reads.
        let has_begun = &self.account.log.has_begun;
        let uses_kind = |operation: &Operation| {
            has_begun[operation.client.slot()][usize::from(kind == Operations::Writes)]
        };
        if self.begun_in(Window::ALWAYS).all(uses_kind) {
            waits.extend(of_all);
        } else {
            waits.extend(self.only(uses_kind).waits_longer_than(NOTICEABLE_WAIT));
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
        let mut waits = self.all_waits_in_gaps(is_meant);
        waits.retain(|wait| !wait.is_only_of_those_left_behind());
        waits
    }

    /// The same, with the waits of clients that were left behind.
    fn all_waits_in_gaps(&self, is_meant: impl Fn(Window) -> bool) -> Vec<Wait> {
        let clients = Clients::new(self);
        let mut waits = Vec::new();
        let (mut from, mut previous) = (Time::ZERO, None);

        // Once a later operation has succeeded, an open one no longer shows that the cluster is down. Without
        // this rule one lost request would turn all pauses between the next operations into waits.
        let mut overtaken = None;
        let mut candidates = self.begun.as_slice();

        for success in self.succeeded.iter().copied().map(Some).chain([None]) {
            let to = success.map_or(self.account.end, |index| self.get(index).ended);
            let gap = Gap { window: Window { from, to }, ends: [previous, success] };
            if is_meant(gap.window) {
                let passed = candidates.iter().take_while(|index| Some(**index) <= overtaken).count();
                candidates = &candidates[passed..];
                self.add_waits(gap, candidates, &clients, &mut waits);
            }
            overtaken = overtaken.max(success);
            (from, previous) = (to, success);
        }
        waits
    }

    /// Adds the waits of these operations within one gap.
    fn add_waits(&self, gap: Gap, candidates: &[u32], clients: &Clients<'_, '_>, waits: &mut Vec<Wait>) {
        let Gap { window: whole, ends: [_, next_success] } = gap;
        let of_earlier_gaps = waits.len();
        let is_noticeable = whole.length() > NOTICEABLE_WAIT;

        let operations = candidates.iter().map(|index| self.get(*index));
        for operation in operations.take_while(|operation| operation.began <= whole.to) {
            let to = operation.ended.min(whole.to);
            let began_with_next_gap = operation.began == whole.to && operation.ended > whole.to;
            if to < whole.from || began_with_next_gap {
                continue;
            }
            let window = Window { from: operation.began.max(whole.from), to };
            let has_unserved = self.account.is_unserved(operation, whole.to);
            let is_left_behind = if has_unserved && is_noticeable {
                clients.is_left_behind(operation, gap)
            } else {
                [true; 2]
            };
            let mut wait = Wait { window, is_lasting: next_success.is_none(), has_unserved, is_left_behind };

            // Clients that fail fast are hardly ever waiting, so the pauses between failures have to count.
            let mut since = window.from;
            if has_unserved {
                let quiet = self.account.log.quiet.filter(|quiet| quiet.to <= window.from);
                since = quiet.map_or(whole.from, |quiet| quiet.to);
            }
            while waits.len() > of_earlier_gaps
                && let Some(earlier) = waits.pop_if(|earlier| earlier.window.to >= since)
            {
                wait = earlier.with(wait);
            }
            waits.push(wait);

            // Further operations can add nothing, and in a backlog there are very many.
            if wait.window == whole && (wait.is_left_behind == [false; 2] || !is_noticeable) {
                break;
            }
        }
    }
}

impl Wait {
    /// This wait, continued by one that began no earlier. Both may have the same operations.
    fn with(self, later: Self) -> Self {
        Self {
            window: Window { from: self.window.from, to: self.window.to.max(later.window.to) },
            is_lasting: self.is_lasting || later.is_lasting,
            has_unserved: self.has_unserved || later.has_unserved,
            is_left_behind: [0, 1].map(|side| self.is_left_behind[side] && later.is_left_behind[side]),
        }
    }

    /// Whether it would be an outage, but shows only the trouble of clients that others have left behind.
    fn is_only_of_those_left_behind(&self) -> bool {
        self.has_unserved && self.window.length() > NOTICEABLE_WAIT && self.is_left_behind != [false; 2]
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

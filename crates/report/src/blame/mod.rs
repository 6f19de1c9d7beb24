//! Blame: for each outage, lag and slow period, what was awaited and which faults or settings hindered it.
//!
//! # The idea
//!
//! Whatever a cluster waits for can come in several *ways*. Say that n1 leads three voters, that n2 has
//! crashed, and that the link to n3 is cut. A commit has two ways: through n2, where the crash stands, and
//! through n3, where the cut stands. Squall blames the fewest faults that stand in all ways, so here it
//! blames both. If the link were sound, the way through n3 would be clear and nothing would be blamed. So a
//! fault is named only if it touched what was awaited, and not if a quorum could do without what it hit.
//!
//! # The words
//!
//! - A *source* is something that can be blamed: a fault, a storm or a setting.
//! - A *stretch* is a time in which one source hindered one channel, such as a link, a process or a disk. The
//!   simulator reports each hindrance, and `measure/ledger` joins them into stretches. A *mark* is a stretch
//!   for something that a fault leaves behind, such as an order or a damaged log.
//! - A *way* is the set of the sources that stand in it. An empty set is a clear way.
//! - An *inquiry* looks at one period in some *moments*. It keeps the stretches that it finds in a way as
//!   *evidence*, and in the end gives each blamed source a [`Share`].
//!
//! # The steps
//!
//! 1. `run` goes through the lags, outages and slow periods of a run. It looks facts up in the `history`.
//! 2. `questions` says for each kind of period what was awaited, and `sampling` picks moments of it.
//! 3. `paths` finds the `ways` to a commit, an election or an answer at one `moment`. `backlogs` follows a
//!    full queue to the fault that filled it, and `settings` adds what only costs time, such as distance.
//! 4. `triggers` finds what cost a leader its office, also in `handovers`.
//! 5. The `inquiry` chooses whom to blame. `succession` adds the faults that decided which node led.
//! 6. `waits` decides whether the software itself waited.
//! 7. The result is data. Only `wording` makes sentences of it.
//!
//! # What it does not do
//!
//! Nothing here knows an implementation or a planted bug, so waits inside the software, such as a full
//! window, are no hindrances. Blame is no proof either: only a second run without a fault shows that the
//! fault was needed (`replay/proof` in `crates/findings`). `squall score` measures how often blame is right,
//! and so tests the thresholds of these modules.

mod backlogs;
mod evidence;
#[cfg(test)]
mod fixtures;
mod handovers;
mod history;
mod inquiry;
pub(crate) mod lag;
mod moment;
pub(crate) mod of_assessment;
pub(crate) mod outage;
mod paths;
mod period;
mod questions;
mod run;
mod sampling;
mod settings;
pub(crate) mod slow_period;
mod sources;
mod stretches;
mod succession;
pub(crate) mod suspect;
mod triggers;
mod waits;
mod ways;
mod wording;

pub(crate) use run::{Blamed, Run};

use evidence::Evidence;
use period::Period;
use serde::{Serialize, Serializer};
use squall_core::ids::{NodeId, RecordId};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, Origin, Setting};
use std::collections::BTreeSet;
use suspect::Suspect;
use waits::Wait;

/// What was awaited in an outage, a lag or a slow period, and what hindered it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Blame {
    /// What was awaited.
    pub awaited: Awaited,
    /// The faults that are blamed, then the settings; each kind by time, the longest first.
    pub shares: Vec<Share>,
    /// For how long nothing was dropped or held up: timers ran, clients backed off, members caught up, or the
    /// software waited.
    pub unhindered: Duration,
    /// Whether the software left its part undone for longer than any fault or setting explains. That is the
    /// sign of a liveness bug.
    pub has_waited: bool,
    /// What the software left undone, and for how long.
    wait: Option<Wait>,
    /// Whether the unhindered time is longer than a usual election, or a usual search for the leader.
    is_overdue: bool,
}

/// What did not come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Awaited {
    /// The votes of a quorum, or its answers to the last leader.
    Votes,
    /// An operation of a client, under this leader.
    Operation(NodeId),
    /// The next entry or snapshot, at this member.
    Entries(NodeId),
}

/// The part that one fault or setting had.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Share {
    /// The fault or setting.
    pub source: Source,
    /// For how long it was in the way, or was the last thing that had been. The times of several sources may
    /// overlap.
    pub time: Duration,
    /// Whether it began the period: it cost the leader its office, or made the member fall behind.
    pub is_trigger: bool,
    /// The record of its first hindrance.
    pub record: Option<RecordId>,
    /// The stretches in which it was found in the way, in the order in which they were found.
    evidence: Vec<Evidence>,
    /// The outage, lag or slow period. The evidence may reach beyond it, or be from before it.
    period: Period,
}

/// Something that can be blamed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Source {
    /// A fault or a storm.
    Fault(Suspect),
    /// A setting.
    Setting(Setting),
}

impl Blame {
    /// The faults that are blamed, the one with the greatest share first.
    pub fn faults(&self) -> impl Iterator<Item = &Suspect> {
        self.shares.iter().filter_map(Share::fault)
    }

    /// The names of those faults: their ids, or their places in the scenario.
    pub fn fault_names(&self) -> Vec<&str> {
        self.faults().map(|fault| fault.name.as_str()).collect()
    }

    /// The name of the fault with the greatest share; none if no fault is blamed.
    pub fn main_fault(&self) -> Option<&str> {
        self.faults().next().map(|fault| fault.name.as_str())
    }

    /// Whether messages queued for a node or a link in most of the period, although no fault held them up
    /// any longer. The load itself then kept the queue full.
    pub fn has_lasting_overload(&self) -> bool {
        self.shares.iter().any(Share::has_lasting_overload)
    }

    /// Whether TCP was still backing off because of a fault that had ended by this time.
    pub fn has_backoff_after_fault(&self, ended_by: Time) -> bool {
        let mut evidence = self.shares.iter().flat_map(|share| &share.evidence);
        evidence.any(|piece| {
            piece.stretch.backing_off().is_some() && piece.root.to <= ended_by && ended_by < piece.stretch.to
        })
    }

    /// Writes only the name of the main fault. The JSON of a run has the whole blame beside it.
    fn serialize_main_fault<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.main_fault().serialize(serializer)
    }

    /// Whether this setting has a share.
    fn blames(&self, setting: Setting) -> bool {
        self.shares.iter().any(|share| share.source == Source::Setting(setting))
    }
}

impl Share {
    /// Its fault; none for a setting.
    pub const fn fault(&self) -> Option<&Suspect> {
        if let Source::Fault(fault) = &self.source { Some(fault) } else { None }
    }

    /// The channels on which it hindered what was awaited, in order.
    pub fn channels(&self) -> Vec<Channel> {
        let channels: BTreeSet<Channel> = self.evidence.iter().map(|piece| piece.root.channel).collect();
        channels.into_iter().collect()
    }

    fn has_lasting_overload(&self) -> bool {
        let (mut from, mut to) = (self.period.to, self.period.from);
        for piece in &self.evidence {
            let is_queue = matches!(piece.stretch.by, Origin::Setting(Setting::Inbox | Setting::Bandwidth));
            let fault_ended = if piece.is_indirect() { piece.root.to } else { self.period.from };
            if is_queue && fault_ended < piece.stretch.to {
                from = from.min(piece.stretch.from.max(fault_ended));
                to = to.max(piece.stretch.to);
            }
        }

        let overload = Period::new(from.max(self.period.from), to.min(self.period.to));
        overload.from < overload.to && overload.length() > period::half(self.period.length())
    }
}

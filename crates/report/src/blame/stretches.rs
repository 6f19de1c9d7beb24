//! The stretches that touch one period, arranged so that a moment in it is quick to look at.
//!
//! A stretch is a time in which one fault or setting hindered one channel, such as a link or a disk. In a
//! small run each moment goes through one list of them. A large run has too many links for that, so the
//! stretches on its links are kept apart and looked up by link.

use super::evidence::EvidenceRef;
use super::history::History;
use super::period::Period;
use squall_core::ids::Address;
use squall_core::time::{Duration, Time};
use squall_core::trace::Channel;
use squall_judges::measure::ledger::{Grip, Stretch};
use std::cell::OnceCell;

/// Number of nodes and clients from which a run is large. It affects speed: the number of links grows with
/// the square of this number.
const LARGE_RUN: u32 = 13;

/// The stretches that may matter in one period, each as possible evidence.
pub(super) struct Stretches<'a> {
    /// Those that each moment goes through.
    pub(super) listed: Vec<EvidenceRef<'a>>,
    /// Whether the run has many nodes and clients.
    pub(super) is_large_run: bool,
    /// In a large run, the stretches on links, sorted by their [`link_key`]. These are not `listed`.
    by_link: Vec<(u64, &'a Stretch)>,
    /// The result of [`Self::severe`], once it is needed.
    severe: OnceCell<Vec<Stretch>>,
}

impl<'a> Stretches<'a> {
    /// The stretches that touch this period and meet a condition.
    pub(super) fn new(history: &History<'a>, period: Period, matters: impl Fn(&Stretch) -> bool) -> Self {
        let is_large_run = history.plan.cluster.nodes().saturating_add(history.client_count()) >= LARGE_RUN;

        let mut listed = Vec::new();
        let mut by_link = Vec::new();
        history.visit_stretches(period, |stretch| {
            if !matters(stretch) {
                return;
            }
            match stretch.channel {
                Channel::Link(from, to) if is_large_run => by_link.push((link_key(from, to), stretch)),
                _ => listed.push(EvidenceRef::direct(stretch)),
            }
        });
        by_link.sort_by_key(|(key, _)| *key);

        Self { listed, is_large_run, by_link, severe: OnceCell::new() }
    }

    /// The stretches that touch this period, except the waits of clients, which hinder no message.
    pub(super) fn without_client_waits(history: &History<'a>, period: Period) -> Self {
        Self::new(history, period, |stretch| !stretch.is_wait())
    }

    /// All of them, listed or not.
    pub(super) fn all(&self) -> impl Iterator<Item = EvidenceRef<'a>> {
        self.listed.iter().copied().chain(self.unlisted())
    }

    /// Whether any of them is in force at this time.
    pub(super) fn any_in_force(&self, at: Time) -> bool {
        self.all().any(|piece| piece.is_in_force(at, Duration::ZERO))
    }

    /// Those on the links of a large run; none in a small run.
    pub(super) fn unlisted(&self) -> impl Iterator<Item = EvidenceRef<'a>> {
        self.by_link.iter().map(|(_, stretch)| EvidenceRef::direct(stretch))
    }

    /// Those on one link of a large run; none in a small run.
    #[inline]
    pub(super) fn unlisted_on_link(
        &self,
        from: Address,
        to: Address,
    ) -> impl Iterator<Item = EvidenceRef<'a>> {
        let wanted = link_key(from, to);
        let first = self.by_link.partition_point(|(key, _)| *key < wanted);
        let on_link = self.by_link[first..].iter().take_while(move |(key, _)| *key == wanted);
        on_link.map(|(_, stretch)| EvidenceRef::direct(stretch))
    }

    /// One stretch for each fault on links or disks that delays for long, or drops most messages.
    pub(super) fn severe(&self, history: &History<'_>) -> &[Stretch] {
        self.severe.get_or_init(|| self.find_severe(history))
    }

    /// Computes the result of [`Self::severe`].
    fn find_severe(&self, history: &History<'_>) -> Vec<Stretch> {
        let mut severe: Vec<Stretch> = Vec::new();
        let mut last_judged = None;
        for EvidenceRef { stretch, .. } in self.all() {
            let is_on_link_or_disk = matches!(stretch.channel, Channel::Link(..) | Channel::Disk(_));
            let drops_or_delays = matches!(stretch.grip, Grip::Drops | Grip::Delays);
            if !(is_on_link_or_disk && drops_or_delays) {
                continue;
            }

            // Severity depends only on the fault and the delay, and many stretches in a row share both.
            let fault_and_delay = Some((stretch.by, stretch.longest));
            if last_judged == fault_and_delay {
                continue;
            }
            last_judged = fault_and_delay;

            let is_new_fault = severe.iter().all(|known| known.by != stretch.by);
            if is_new_fault && history.is_severe(stretch) {
                severe.push(*stretch);
            }
        }
        severe
    }
}

/// Both ends of a link as one number, which is quick to compare.
fn link_key(from: Address, to: Address) -> u64 {
    (u64::from(from.to_wire()) << 32) | u64::from(to.to_wire())
}

//! One moment of a run: which faults and settings hinder a channel or a node at that time.
//!
//! A *stretch* is a time in which one fault or setting, its *source*, hindered one channel. The methods that
//! return [`Sources`] also hand the stretches that they find to the inquiry, as evidence. So ask only about
//! what is awaited: the evidence ends up in the reason that the report gives.
//!
//! This file finds stretches, and `paths` knows which of them matter to Raft.

use super::evidence::EvidenceRef;
use super::history::History;
use super::inquiry::Inquiry;
use super::sources::Sources;
use super::stretches::Stretches;
use squall_core::ids::{Address, NodeId};
use squall_core::time::{Duration, Time};
use squall_core::trace::Channel;
use squall_judges::measure::ledger::{Grip, Stretch};
use std::cell::{Cell, OnceCell};

/// Up to this many stretches in force, going through all of them is quicker than sorting them by node.
const MAX_UNSORTED: usize = 8;

/// What counts as a hindrance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Strictness {
    /// Only what blocks, drops or delays the very messages that are awaited.
    Strict,
    /// Everything that may hinder: related kinds of messages, any delay, recent drops, wrong clocks and
    /// damaged logs.
    Lenient,
}

/// A view of what stands in the way at one time.
#[derive(Clone, Copy)]
pub(super) struct Moment<'a> {
    pub(super) inquiry: &'a Inquiry<'a>,
    pub(super) history: &'a History<'a>,
    pub(super) at: Time,
    pub(super) strictness: Strictness,
    /// A strict view ignores delays that are shorter than this.
    pub(super) min_delay: Duration,
    in_force: &'a InForce<'a>,
}

/// The stretches that are in force at one time. All views of that time share them.
struct InForce<'a> {
    /// The stretches of the whole period. In a large run those on links are looked up there.
    stretches: &'a Stretches<'a>,
    /// For how long a drop stays in force after its stretch.
    lingering: Duration,
    /// The listed stretches that are in force.
    listed: Vec<CachedEvidence<'a>>,
    /// If `listed` is sorted by node: where the stretches of each node begin, and where the last ones end.
    /// Otherwise empty.
    node_starts: Vec<usize>,
    /// One stretch for each active fault that delays or drops much, whether or not it does so at this time.
    severe: OnceCell<Vec<CachedEvidence<'a>>>,
    /// The sources that have been found in a way, and that close a channel completely.
    blocking: Cell<Sources>,
}

/// Possible evidence that remembers its source, so that the inquiry has to admit it only once.
struct CachedEvidence<'a> {
    evidence: EvidenceRef<'a>,
    /// Empty until it has been admitted.
    source: Cell<Sources>,
}

impl Inquiry<'_> {
    /// Asks a question about the moment at this time, with all delays counting. `stretches` has to include
    /// those that are in force then.
    pub(super) fn look_at<Answer>(
        &self,
        at: Time,
        stretches: &Stretches<'_>,
        strictness: Strictness,
        question: impl FnOnce(&Moment<'_>) -> Answer,
    ) -> Answer {
        let history = self.history;
        let in_force = InForce::new(history, at, stretches, strictness);
        question(&Moment {
            inquiry: self,
            history,
            at,
            strictness,
            min_delay: Duration::ZERO,
            in_force: &in_force,
        })
    }
}

impl<'a> Moment<'a> {
    /// A view of the same moment that ignores delays below this length, unless it is lenient.
    pub(super) const fn ignoring_delays_below(&self, min_delay: Duration) -> Self {
        Self { min_delay, ..*self }
    }

    pub(super) fn is_lenient(&self) -> bool {
        self.strictness == Strictness::Lenient
    }

    /// The sources that hinder one channel of a node, such as its disk. Links have no node, and get none.
    pub(super) fn hindering(&self, channel: Channel) -> Sources {
        let Some(node) = channel.node() else { return Sources::NONE };
        self.sources_at(node, |stretch| stretch.channel == channel)
    }

    /// The sources that keep the process of a node from working.
    pub(super) fn stopping(&self, node: NodeId) -> Sources {
        self.sources_at(node, |stretch| self.history.stops(stretch, node))
    }

    /// The sources of the stretches at this node for which `matters` is true, and that hinder enough.
    ///
    /// `matters` has to check the node itself: it may be given the stretches of other nodes too.
    pub(super) fn sources_at(&self, node: NodeId, matters: impl Fn(&Stretch) -> bool) -> Sources {
        self.sources_among(self.in_force.listed_at(node.into()), matters)
    }

    /// Like [`Self::sources_at`], for the stretches at two ends and on the links between them.
    pub(super) fn sources_between(
        &self,
        one: Address,
        other: Address,
        matters: impl Fn(&Stretch) -> bool,
    ) -> Sources {
        // Unless the stretches are sorted by node, the first look goes through those of both ends.
        let mut sources = self.sources_among(self.in_force.listed_at(one), &matters);
        if self.in_force.is_sorted_by_node() {
            sources |= self.sources_among(self.in_force.listed_at(other), &matters);
        }

        for piece in self.unlisted_between(one, other) {
            if matters(piece.stretch) && self.hinders_enough(piece.stretch) {
                sources |= self.admit(&CachedEvidence::traced_to_root(self.history, piece, self.at));
            }
        }
        sources
    }

    /// Whether a stretch at these two ends or between them meets a condition. It does not become evidence.
    pub(super) fn any_between(&self, one: Address, other: Address, meets: impl Fn(&Stretch) -> bool) -> bool {
        let listed = self.in_force.listed.iter().map(|cached| cached.evidence);
        listed.chain(self.unlisted_between(one, other)).any(|piece| meets(piece.stretch))
    }

    /// The stretch in which a client's breaker for this node is open, if it is. It does not become evidence.
    pub(super) fn open_breaker(&self, client: Address, node: NodeId) -> Option<&Stretch> {
        let link = Channel::Link(client, node.into());
        let listed = self.in_force.listed.iter().map(|cached| cached.evidence);
        let mut stretches =
            listed.chain(self.unlisted_between(client, node.into())).map(|piece| piece.stretch);
        stretches.find(|stretch| stretch.is_client_breaker() && stretch.channel == link)
    }

    /// The stretches in which a client waits for an answer that does not come.
    pub(super) fn client_waits(&self) -> impl Iterator<Item = &Stretch> {
        let listed = self.in_force.listed.iter().map(|cached| cached.evidence);
        let unlisted = self.in_force.stretches.unlisted().filter(|piece| self.is_in_force(piece));
        listed.chain(unlisted).map(|piece| piece.stretch).filter(|stretch| stretch.is_wait())
    }

    /// Adds to `sources` the severe faults between two nodes: those that delay for long or drop most
    /// messages. An empty set stays empty.
    ///
    /// Say that a link is both cut and very slow. No message gets as far as being delayed, so only the cut
    /// leaves a stretch. But healing the cut would not be enough, so `{cut}` becomes `{cut, delay}`.
    pub(super) fn with_hidden_faults(&self, mut sources: Sources, caller: NodeId, callee: NodeId) -> Sources {
        if sources.is_empty() {
            return sources;
        }

        for fault in self.active_severe_faults() {
            if self.history.lies_between(fault.evidence.stretch, caller, callee) {
                sources |= self.admit(fault);
            }
        }
        sources
    }

    /// Of the sources that any view of this moment has returned, those that close a channel completely.
    ///
    /// The set grows with each question to the moment, so call this after finding the ways.
    pub(super) fn blocking_sources_found(&self) -> Sources {
        self.in_force.blocking.get()
    }

    /// One stretch for each severe fault that is active at this time.
    fn active_severe_faults(&self) -> &[CachedEvidence<'a>] {
        self.in_force.severe.get_or_init(|| {
            let severe = self.in_force.stretches.severe(self.history).iter();
            let active = severe.filter(|stretch| self.history.is_active(stretch.by, self.at));
            active.map(|stretch| CachedEvidence::new(EvidenceRef::direct(stretch))).collect()
        })
    }

    /// The sources of those `candidates` that meet a condition and hinder enough.
    fn sources_among(
        &self,
        candidates: &[CachedEvidence<'_>],
        matters: impl Fn(&Stretch) -> bool,
    ) -> Sources {
        let mut sources = Sources::NONE;
        for candidate in candidates {
            let stretch = candidate.evidence.stretch;
            if matters(stretch) && self.hinders_enough(stretch) {
                sources |= self.admit(candidate);
            }
        }
        sources
    }

    /// In a large run, the stretches in force on the links between two ends, in both directions. In a small
    /// run none: there they are listed with all others.
    fn unlisted_between(&self, one: Address, other: Address) -> impl Iterator<Item = EvidenceRef<'a>> {
        let there = self.in_force.stretches.unlisted_on_link(one, other);
        let back = self.in_force.stretches.unlisted_on_link(other, one);
        there.chain(back).filter(|piece| self.is_in_force(piece))
    }

    fn is_in_force(&self, piece: &EvidenceRef<'_>) -> bool {
        piece.is_in_force(self.at, self.in_force.lingering)
    }

    /// Whether a stretch hinders enough to count in this view.
    fn hinders_enough(&self, stretch: &Stretch) -> bool {
        match stretch.grip {
            Grip::Drops | Grip::Blocks => true,
            Grip::Delays => self.is_lenient() || stretch.longest >= self.min_delay,
            // More work for an inbox matters only if messages pile up, and that backlog has its own stretch.
            Grip::Changes => self.is_lenient() && !matches!(stretch.channel, Channel::Inbox(_)),
        }
    }

    /// Hands a piece of evidence to the inquiry, unless that has it already, and returns its source.
    fn admit(&self, cached: &CachedEvidence<'_>) -> Sources {
        let source = cached.source.get().or_else(|| self.inquiry.admit(cached.evidence.copied()));
        cached.source.set(source);

        if cached.evidence.stretch.grip == Grip::Blocks {
            self.in_force.blocking.set(self.in_force.blocking.get() | source);
        }
        source
    }
}

impl<'a> InForce<'a> {
    /// Picks those of the `stretches` that are in force at this time.
    fn new(history: &History<'a>, at: Time, stretches: &'a Stretches<'a>, strictness: Strictness) -> Self {
        // After a message is dropped, software may wait for long before it tries again.
        let lingering = match strictness {
            Strictness::Strict => Duration::ZERO,
            Strictness::Lenient => history.max_election_timeout(),
        };
        let in_force = stretches.listed.iter().filter(|piece| piece.is_in_force(at, lingering));
        let mut listed: Vec<CachedEvidence<'a>> =
            in_force.map(|piece| CachedEvidence::traced_to_root(history, *piece, at)).collect();

        // In a large run each node is asked about many times, so sorting by node pays.
        let mut node_starts = Vec::new();
        if stretches.is_large_run && listed.len() > MAX_UNSORTED {
            let slot_of =
                |cached: &CachedEvidence<'_>| cached.evidence.stretch.channel.node().map(NodeId::slot);
            listed.sort_by_key(slot_of);

            let start_of = |slot| listed.partition_point(|cached| slot_of(cached) < Some(slot));
            node_starts.extend((0..=history.plan.cluster.nodes() as usize).map(start_of));
        }

        let blocking = Cell::new(Sources::NONE);
        Self { stretches, lingering, listed, node_starts, severe: OnceCell::new(), blocking }
    }

    const fn is_sorted_by_node(&self) -> bool {
        !self.node_starts.is_empty()
    }

    /// The listed stretches at this address; all listed stretches unless they are sorted by node.
    fn listed_at(&self, address: Address) -> &[CachedEvidence<'a>] {
        if !self.is_sorted_by_node() {
            return &self.listed;
        }

        // A client has stretches only on its links, and a large run does not list these.
        let Some(node) = address.as_node() else { return &[] };
        match self.node_starts.get(node.slot()..node.slot() + 2) {
            Some(&[start, end]) => &self.listed[start..end],
            _ => &[],
        }
    }
}

impl<'a> CachedEvidence<'a> {
    const fn new(evidence: EvidenceRef<'a>) -> Self {
        Self { evidence, source: Cell::new(Sources::NONE) }
    }

    /// Like [`Self::new`], but a backlog, such as a full inbox, is blamed on the fault that built it up.
    fn traced_to_root(history: &History<'a>, evidence: EvidenceRef<'a>, at: Time) -> Self {
        let root = history.fault_behind_backlog(evidence.root, at).unwrap_or(evidence.root);
        Self::new(EvidenceRef { root, ..evidence })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blame::fixtures::{FinishedRun, link, ms, period, stretch};
    use squall_core::trace::Origin;

    #[test]
    fn a_view_that_ignores_a_delay_leaves_the_moment_as_it_was() {
        let disk = Channel::Disk(NodeId(1));
        let longest = Duration::from_millis(40);
        let slow = Stretch { longest, ..stretch(Origin::Fault(0), Grip::Delays, disk, period(0, 100)) };
        let run = FinishedRun::new(3, &[slow]);

        run.look_at(ms(50), Strictness::Strict, |moment| {
            assert!(moment.ignoring_delays_below(Duration::from_millis(41)).hindering(disk).is_empty());
            assert!(!moment.ignoring_delays_below(longest).hindering(disk).is_empty());
            assert!(!moment.hindering(disk).is_empty());
        });
    }

    #[test]
    fn only_a_lenient_view_counts_a_wrong_clock() {
        let timer = Channel::Timer(NodeId(1));
        let run = FinishedRun::new(3, &[stretch(Origin::Fault(0), Grip::Changes, timer, period(0, 100))]);
        let counts =
            |strictness| run.look_at(ms(50), strictness, |moment| !moment.hindering(timer).is_empty());

        assert!(!counts(Strictness::Strict));
        assert!(counts(Strictness::Lenient));
    }

    #[test]
    fn small_and_large_runs_find_the_same_sources() {
        // Ten stalled disks are enough to sort a large run by node. The links make three more faults.
        let disks = (1..=10).map(|node| Channel::Disk(NodeId(node)));
        let channels = disks.chain([link(2, 9), link(9, 2), link(2, 3)]);
        let blocked =
            |(number, channel)| stretch(Origin::Fault(number), Grip::Blocks, channel, period(0, 100));
        let stretches: Vec<Stretch> = (0..).zip(channels).map(blocked).collect();

        let ends = [NodeId(2), NodeId(9)];
        let is_between = |stretch: &Stretch| stretch.channel.nodes().all(|node| ends.contains(&node));
        for nodes in [10, 20] {
            let found = FinishedRun::new(nodes, &stretches).look_at(ms(50), Strictness::Strict, |moment| {
                let sources = moment.sources_between(ends[0].into(), ends[1].into(), is_between);
                moment.inquiry.faults(sources).iter().map(|fault| fault.name.clone()).collect::<Vec<_>>()
            });
            assert_eq!(found, ["1", "8", "10", "11"], "with {nodes} nodes");
        }
    }
}

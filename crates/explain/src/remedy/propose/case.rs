//! One blamed node in a run that is over, and what an operator could have known about the cluster at each
//! time: who led, who voted, who was healthy.
//!
//! `by_hand` and `planned_work` ask these questions to choose a [`Intervention`] and its time.

use super::measures::Kind;
use super::suspects::Suspect;
use crate::remedy::cost::{Burden, Cost};
use squall_core::ids::NodeId;
use squall_core::plan::{Action, End, Fault, Plan, Start};
use squall_core::replica::Members;
use squall_core::time::{Duration, Time};
use squall_core::trace::ActionKind;
use squall_judges::FaultSpan;
use squall_report::Report;

/// The time that an operator needs to notice a fault and to act on it.
pub(super) const REACTION: Duration = Duration::from_secs(1);

/// What an operator can do about a blamed node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Intervention {
    /// Transfer its leadership to a healthy node.
    HandOver,
    Restart,
    /// Send clients only to the other nodes.
    Drain,
    /// Remove it from the cluster.
    TakeOut,
    /// Replace it with a new node.
    Replace,
    /// Force a new cluster of the voters that are left.
    ForceVoters,
    /// Transfer its leadership before planned work on it.
    HandOverFirst,
    /// Make a planned transfer to another node instead.
    OtherSuccessor,
    /// Make a planned transfer only once the node has caught up.
    LaterHandover,
    /// Add it as a learner instead of a voter.
    AsLearner,
}

/// One blamed node, the *suspect*, in its run.
pub(super) struct Case<'a> {
    pub(super) plan: &'a Plan,
    pub(super) report: &'a Report,
    /// All blamed nodes of the run, the suspect among them.
    pub(super) blamed: &'a [&'a Suspect<'a>],
    pub(super) suspect: &'a Suspect<'a>,
    /// Number of nodes before the suspect in `blamed` that are blamed for the same fault or setting.
    pub(super) rank: usize,
}

impl Case<'_> {
    /// The kind of the remedy that takes this step on the suspect.
    pub(super) const fn kind(&self, step: Intervention) -> Kind {
        Kind::OnNode { step, culprit: self.suspect.culprit, rank: self.rank }
    }

    /// The earliest time at which an operator can act on the suspect's trouble.
    pub(super) fn reaction_time(&self) -> Time {
        rounded(self.suspect.from + REACTION)
    }

    /// Whether the suspect still has its trouble at this time, or will have it again before the run ends.
    pub(super) fn trouble_lasts(&self, at: Time) -> bool {
        if at >= Time::ZERO + self.plan.duration {
            return false;
        }

        // Without a fault a setting is to blame, and settings last for the whole run.
        let Some(first) = self.suspect.fault else { return true };

        // A storm repeats its fault, so any repetition on the same nodes and links counts.
        self.report.faults.iter().any(|fault| {
            let is_same = fault.source == first.source
                && fault.nodes == first.nodes
                && fault.directed == first.directed;
            let has_begun = fault.from_ns.is_some();
            is_same && has_begun && (fault.action.leaves_damage() || !is_over(fault, at))
        })
    }

    /// Whether it makes sense to stop the suspect at this time.
    pub(super) fn is_worth_stopping(&self, at: Time) -> bool {
        let voters = self.members_at(at).voters;
        if !voters.contains(self.suspect.node) {
            return false;
        }

        // Nothing is gained if all other voters have the same fault, or if the fault is about to end.
        let hits_all_voters =
            self.suspect.fault.is_some_and(|fault| fault.nodes.intersection(voters) == voters);
        !hits_all_voters && self.trouble_lasts(at + REACTION)
    }

    /// The time at which the suspect is back from a planned restart that overlaps the beginning of its
    /// trouble; `None` if there is no such restart.
    ///
    /// If the operator stops n2 from 3 s to 8 s, and n2's disk fails at 5 s, this returns 8 s.
    pub(super) fn back_from_planned_restart(&self) -> Option<Time> {
        let reaction = self.reaction_time().nanos();
        let is_earlier_stop = |fault: &&FaultSpan| {
            fault.action == ActionKind::Stop
                && fault.nodes.contains(self.suspect.node)
                && fault.from_ns.is_some_and(|from| from <= reaction)
        };
        let stops = self.report.faults.iter().filter(is_earlier_stop);
        let back = Time::from_nanos(stops.filter_map(|stop| stop.to_ns).max()?);

        // A restart that was over before the trouble began does not matter.
        (back >= self.suspect.from).then_some(back)
    }

    /// A healthy voter, other than the suspect, that can take over from the leader at this time.
    pub(super) fn successor(&self, at: Time) -> Option<NodeId> {
        let mut fit = Vec::new();
        for node in self.members_at(at).voters.iter() {
            let is_other = node != self.suspect.node && Some(node) != leader_at(self.report, at);
            let is_healthy = !self.is_blamed_at(node, at) && !self.lags_at(node, at);
            if is_other && is_healthy && !self.plan.cluster.is_witness(node) {
                fit.push(node);
            }
        }

        // Prefer a node that has no trouble at any other time of the run either.
        let is_never_blamed = |node: &&NodeId| self.blamed.iter().all(|suspect| suspect.node != **node);
        fit.iter().find(is_never_blamed).or(fit.first()).copied()
    }

    /// The cost of stopping the suspect at this time: an election if it leads, and a guess if its fault
    /// would have ended by itself.
    pub(super) fn cost_of_stop(&self, at: Time) -> Cost {
        let cost = if self.suspect_leads(at) { Cost::default().and_election() } else { Cost::default() };
        if self.suspect.fault.is_some_and(|fault| fault.to_ns.is_some() && !fault.action.leaves_damage()) {
            return cost.and(Burden::Foresight, "knowing that the fault will not end at once");
        }
        cost
    }

    /// Whether the suspect leads just before this time.
    pub(super) fn suspect_leads(&self, at: Time) -> bool {
        leader_at(self.report, at) == Some(self.suspect.node)
    }

    /// The members of the cluster at this time.
    pub(super) fn members_at(&self, at: Time) -> Members {
        members_at(self.plan, self.report, at)
    }

    /// Whether a node is blamed for trouble that has begun by this time and is not over.
    fn is_blamed_at(&self, node: NodeId, at: Time) -> bool {
        self.blamed.iter().any(|suspect| {
            let has_ended = suspect.fault.is_some_and(|fault| is_over(fault, at));
            suspect.node == node && suspect.from <= at && !has_ended
        })
    }

    /// Whether a node lacks committed entries at this time.
    fn lags_at(&self, node: NodeId, at: Time) -> bool {
        let mut lags = self.report.lags.iter();
        lags.any(|lag| lag.node == node && lag.from <= at && lag.to.is_none_or(|to| to > at))
    }
}

/// The members of the cluster at this time of a run.
pub(super) fn members_at(plan: &Plan, report: &Report, at: Time) -> Members {
    match report.memberships.iter().rfind(|(since, _)| *since <= at) {
        Some((_, members)) => *members,
        None => plan.cluster.members(),
    }
}

/// The leader just before this time.
pub(super) fn leader_at(report: &Report, at: Time) -> Option<NodeId> {
    let mut leaderships = report.leaderships.iter();
    let leadership = leaderships.find(|leadership| leadership.from < at && at <= leadership.to)?;
    Some(leadership.leader)
}

/// Whether a fault takes a node down until the end of the run.
pub(super) fn is_down_for_good(fault: &FaultSpan) -> bool {
    fault.action.takes_down() && fault.to_ns.is_none()
}

/// Whether a fault has ended by this time.
pub(super) fn is_over(fault: &FaultSpan, at: Time) -> bool {
    fault.to_ns.is_some_and(|to| to <= at.nanos())
}

/// An action of the operator at exactly this time, as an entry for a plan's faults. It is never undone.
pub(super) const fn action_at(at: Time, action: Action) -> Fault {
    Fault { id: None, start: Start::At(at), spread: Duration::ZERO, end: End::Never, action, refused: false }
}

/// A time rounded up to a whole tenth of a second: nobody acts to the nanosecond.
pub(super) fn rounded(time: Time) -> Time {
    const TENTH: u64 = 100_000_000;
    Time::from_nanos(time.nanos().div_ceil(TENTH).saturating_mul(TENTH))
}

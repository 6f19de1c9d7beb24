//! Which fault delayed the next leader. It need not be the one that took the last leader away.

use super::suspects::Suspicion;
use super::{Blame, Culprit, Run, circumstances, half};
use crate::report::format::short;
use crate::report::{Cause, Election, FaultSpan};
use squall_core::ids::NodeSet;
use squall_core::replica::Traffic;
use squall_core::time::{Duration, Time};
use squall_core::trace::ActionKind;

impl Run<'_> {
    /// Adds the reason for the next leader's delay to the reason for the loss. The later fault gets the blame if the first was
    /// over for most of the outage.
    pub(super) fn with_delay<'a>(&'a self, election: &Election, (why, first): Blame<'a>) -> Blame<'a> {
        let (cause, lasted) = (election.why.cause, election.period());
        // A change that costs the quorum is over at once, but its effect lasts.
        let lacks_quorum =
            cause == election.why.lost && matches!(cause, Cause::NoQuorumUp | Cause::NoConnectedQuorum);
        if election.why.before.is_none() || lacks_quorum && first.is_some_and(|it| self.changes_members(it)) {
            return (why, first);
        }
        let obstacle = circumstances::obstacle(cause);
        let lasts = first.is_some_and(|first| self.overlap(first, lasted) >= Some(half(election.vacant)));
        let same = first.filter(|_| lasts).and_then(|first| Some((first, self.delays(first, election)?)));
        if let Some((first, suspicion)) = same {
            if cause != Cause::NoQuorumUp || election.why.lost == cause {
                return (why, Some(first));
            }
            if self.is_needed(first.nodes, election.from) {
                return (format!("{}, so {obstacle}", suspicion.what), Some(first));
            }
        }
        let is_long = election.vacant > self.plan.cluster.raft.election_timeout.1;
        match is_long.then(|| self.delayed_by(election, first)).flatten() {
            Some((what, second)) if lasts => {
                (format!("{what} ({}), so {obstacle} after {why}", second.name), first)
            }
            Some((what, second)) if second.from_ns == Some(election.from.nanos()) => {
                (format!("{why} and {what}, so {obstacle}"), Some(second))
            }
            Some((what, second)) => (format!("{why}; then {obstacle}: {what}"), Some(second)),
            None => match self.unbootable_during(election) {
                Some(nodes) => (format!("{why}; then {obstacle}: {nodes} could not start from disk"), first),
                None => (self.with_lack_of_voters(election, &why, first).unwrap_or(why), first),
            },
        }
    }

    /// The nodes that could not start in the middle of an outage for which too few were up.
    fn unbootable_during(&self, election: &Election) -> Option<NodeSet> {
        let middle = election.from + half(election.vacant);
        let (_, nodes) = *self.unbootable.iter().rfind(|(since, _)| *since <= middle)?;
        (election.why.cause == Cause::NoQuorumUp && !nodes.is_empty()).then_some(nodes)
    }

    /// Adds voters that were down for a good part of an outage which has another main cause.
    fn with_lack_of_voters(
        &self,
        election: &Election,
        why: &str,
        first: Option<&FaultSpan>,
    ) -> Option<String> {
        let (cause, time) =
            *election.why.shares.iter().skip(1).find(|(cause, _)| *cause == Cause::NoQuorumUp)?;
        let (leader, _) = election.why.before?;
        if election.why.lost == cause || time < half(half(election.vacant)) {
            return None;
        }
        let (what, fault) = self.responsible_for(election.period(), time, |fault| {
            self.fells(fault).filter(|_| fault.nodes.iter().any(|node| node != leader))
        })?;
        let what = if Some(fault) == first { what } else { format!("{why}; {what} ({})", fault.name) };
        Some(format!("{what}, so {} for {}", circumstances::obstacle(cause), short(time)))
    }

    /// The fault behind the obstacle that took most of an outage, other than `known`.
    pub(super) fn delayed_by(&self, election: &Election, known: Option<&FaultSpan>) -> Option<Culprit<'_>> {
        let (cause, share) = *election.why.shares.first()?;
        let lasted = election.period();
        let suspect = |fault: &FaultSpan| self.delays(fault, election).filter(|_| Some(fault) != known);
        // A voter that has lost its disk stays silent after its fault has ended.
        let lost_disk = || {
            self.responsible((Time::ZERO, lasted.1), |fault| {
                self.action(fault).filter(|action| action.takes_disks()).and_then(|_| suspect(fault))
            })
        };
        // The faults of a storm may take that long only together.
        let repeated = || {
            let is_short = |fault: &FaultSpan| self.overlap(fault, lasted) < Some(half(share));
            let (what, fault) = self.responsible(lasted, |it| suspect(it).filter(|_| is_short(it)))?;
            let alike = self.faults.iter().filter(|it| {
                it.source == fault.source && it.nodes == fault.nodes && it.directed == fault.directed
            });
            let time =
                alike.filter_map(|it| self.overlap(it, lasted)).fold(Duration::ZERO, |sum, it| sum + it);
            let is_new = known.is_none_or(|known| known.source != fault.source);
            (is_new && time >= half(share)).then(|| (format!("{what} again and again"), fault))
        };
        match self.responsible_for(lasted, half(share), suspect).or_else(lost_disk) {
            Some(long) if cause != Cause::NoQuorumUp || self.is_needed(long.1.nodes, lasted.0) => Some(long),
            long => repeated().or(long),
        }
    }

    /// How a fault puts the main obstacle in the way of an election.
    fn delays(&self, fault: &FaultSpan, election: &Election) -> Option<Suspicion> {
        use ActionKind::{
            Clog, Corrupt, Deaf, Delay, DiskStall, Flood, Lose, Misdirect, Mute, Partition, Slow,
        };
        let takes_votes = matches!(self.withheld(fault), Some(Traffic::Votes | Traffic::PreVotes));
        let when = election.period();
        let candidates: NodeSet = election.why.candidacies.iter().map(|it| it.node).collect();
        let hinders = |nodes| self.hinders_nodes(fault, nodes, when).map(|(_, how)| how);
        match (election.why.cause, fault.action) {
            // The longer a request for votes takes, the more likely a second timer runs out meanwhile.
            (Cause::SplitVote | Cause::RoundTrip, ActionKind::SlowDisk) if self.holds_flushes(fault) => {
                hinders(fault.nodes.intersection(candidates))
            }
            (Cause::SplitVote, Delay) if fault.directed.iter().any(|link| candidates.contains(link.0)) => {
                self.hinders_links(fault, when.1)
            }
            (Cause::NoQuorumUp, _) => self.fells(fault),
            (Cause::NoConnectedQuorum, Deaf | Mute | ActionKind::NewAddress | ActionKind::NewClusterId)
            | (Cause::Overload, Slow | Flood)
            | (Cause::DiskStalled, DiskStall | ActionKind::SlowDisk) => hinders(fault.nodes),
            (Cause::NoConnectedQuorum, Partition | Clog | Lose | Corrupt | Misdirect)
            | (Cause::FramesLost, Lose | Corrupt | Misdirect)
            | (Cause::SlowLink | Cause::RoundTrip, Delay) => self.hinders_links(fault, when.1),
            (_, ActionKind::Hang) => hinders(fault.nodes),
            (Cause::FramesLost, _) if takes_votes => {
                Some(Suspicion::certain(0, format!("{} received none", fault.nodes)))
            }
            _ => None,
        }
    }
}

//! Finds points of coverage that no run of a plan can reach, so that they don't count as missed.

use squall_core::plan::{Action, Event, Plan};
use squall_core::replica::{NoChange, ReadBy, Role, VoteRefusal};
use squall_core::trace::Rejection;
use squall_judges::Point;
use squall_language::scenario::is_possible;
use std::collections::BTreeSet;

/// The points that no run of this plan can reach, as far as known: it lacks the fault, the clients or the
/// switch.
pub fn out_of_reach(plan: &Plan) -> BTreeSet<Point> {
    let mut points = Point::all();
    points.retain(|point| !is_reachable(*point, plan));
    points
}

fn is_reachable(point: Point, plan: &Plan) -> bool {
    let any = |is_one: fn(&Action) -> bool| plan.actions().any(is_one);
    // Messages that differ from what a node or client has sent to the receiver.
    let tampered = || any(|it| it.kind().falsifies_messages() || matches!(it, Action::Misdirect { .. }));
    match point {
        Point::Event(event) if needs_tampering(event) => tampered() && is_possible(event, plan),
        Point::Event(Event::SnapshotSent) => plan.counts_sent_snapshots(),
        Point::Event(Event::FrameRejected) => tampered() || plan.clients.is_some(),
        Point::Event(Event::NodeStopped) => {
            plan.cluster.disk.refuse_torn_tail
                || any(|it| matches!(it, Action::Rot(_) | Action::RotIn { .. } | Action::LoseFlush(_)))
        }
        Point::Event(event) => is_possible(event, plan),
        Point::Fault(fault) => plan.actions().any(|action| action.kind() == fault),
        Point::Turn(Role::PreCandidate, _) | Point::Turn(_, Role::PreCandidate) => plan.cluster.raft.pre_vote,
        Point::Vote(VoteRefusal::Lease) => plan.cluster.raft.reads.by == ReadBy::Lease,
        Point::Frame(Rejection::Late) => plan.clients.is_some(),
        Point::Frame(Rejection::Cluster) => is_possible(Event::ClusterWrong, plan),
        Point::Frame(_) | Point::Right(_) => tampered(),
        Point::Transfer(_) => any(|it| matches!(it, Action::Transfer(_))),
        Point::Change(NoChange::TooManyLearners) if plan.cluster.raft.quirks.max_learners.is_none() => false,
        Point::Change(NoChange::LearnerBehind) if !plan.cluster.raft.quirks.refuse_early_promotion => false,
        Point::Change(_) | Point::Aborted(_) => any(Action::changes_members),
        Point::Turn(..) | Point::Vote(_) => true,
    }
}

/// Whether the event happens only to messages that differ from what was sent.
const fn needs_tampering(event: Event) -> bool {
    matches!(
        event,
        Event::AccessDenied
            | Event::LengthWrong
            | Event::ChecksumWrong
            | Event::MagicWrong
            | Event::ClusterWrong
            | Event::AddressWrong
            | Event::MessageUndecodable
            | Event::IndexesWrong
            | Event::EntriesWrong
            | Event::TermImpossible
            | Event::FrameTooLong
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::plan::Event;
    use squall_core::trace::{ActionKind, Denial};
    use squall_language::scenario::read;

    fn reachable(more: &str) -> BTreeSet<Point> {
        let text = format!("(format: 1, name: \"x\", duration: \"5s\", cluster: (voters: 3), {more})");
        let (plan, _) = read(&text).expect("a scenario");
        &Point::all() - &out_of_reach(&plan)
    }

    #[test]
    fn points_without_their_fault_or_clients_are_out_of_reach() {
        let bare = reachable("");
        let of_clients = [Point::Event(Event::OperationDone), Point::Frame(Rejection::Late)];
        let of_faults = [
            Point::Fault(ActionKind::Crash),
            Point::Event(Event::NodeCrashed),
            Point::Event(Event::ChecksumWrong),
            Point::Frame(Rejection::Checksum),
            Point::Right(Denial::Impostor),
        ];
        assert!(bare.contains(&Point::Event(Event::LeaderElected)));
        assert!(of_clients.iter().chain(&of_faults).all(|point| !bare.contains(point)));
        let served = reachable("clients: (count: 1)");
        assert!(of_clients.iter().all(|point| served.contains(point)));
        let faults = "faults: [(at: \"1s\", for: \"1s\", do: Crash(Leader)), (at: \"1s\", for: \"1s\", do: Forge(to: All, rate: 9))]";
        let hit = reachable(faults);
        assert!(of_faults.iter().all(|point| hit.contains(point)));
    }
}

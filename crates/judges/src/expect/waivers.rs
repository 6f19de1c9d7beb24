//! The guarantees that still apply under each fault.
//!
//! A fault that breaks an assumption of Raft waives the properties that rest on it, from its beginning on:
//! they are examined all the same, and reported as waived rather than as a failure of the protocol. No waiver
//! covers the loss of data itself (`assess/data_safety`).
//!
//! Safety is always owed under these faults:
//!
//! - links cut, clogged or flapping; messages lost, late or twice; one kind of message withheld from a node
//! - messages misdirected or replayed: addresses reveal misdirection, and Raft tolerates replays
//! - machines that crash, with their disk or without; processes that stop
//! - machines that are slow, or flooded with requests; nodes that are deaf or mute
//! - leadership transfers and membership changes
//! - disks that are slow, stall, fill up or rot (a node whose disk rots stops); torn writes
//! - state machines that hang
//! - wall clocks that are put ahead or back
//!
//! It is owed for all but some reads under these:
//!
//! - election timeouts that differ between nodes, and nodes that are suspended or made to campaign: not for
//!   reads by lease
//! - clocks that drift: not for reads by lease, once two clocks are further apart than `max_drift` allows
//!   (`clocks`)
//! - `read: Local` and `local_reads`: not for reads, unless `Linearizable` is expected
//!
//! Unless the plan is `strict` about `safety`, it is waived from the moment of these:
//!
//! - a flush that is lost; a node that takes part with an empty, old or copied disk; a forced membership; a
//!   state machine that drops writes
//! - a changed message that is believed, which `Crc32c` and `Keyed` prevent; processes still have to stay
//!   alive
//! - likewise a message of a stranger that is believed, which `Keyed` prevents
//!
//! For liveness, `Settled` is waived under a leader outside the core that has a lasting fault: the core can't
//! make up for it.

use crate::measure::elections::Reign;
use crate::measure::faults::FaultSpan;
use crate::measure::metrics::Believed;
use crate::measure::{clocks, fault_sources};
use crate::words::format::rounded;
use squall_core::check::mistake::is_unconditional;
use squall_core::check::{Check, Verdict};
use squall_core::ids::{NodeId, NodeSet, Term};
use squall_core::plan::{Action, Expectation, Integrity, Plan};
use squall_core::property::Property;
use squall_core::replica::LostDisk;
use squall_core::replica::ReadBy;
use squall_core::time::Time;
use std::fmt;

/// A guarantee that does not apply to a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Waiver {
    /// The guarantee.
    pub what: Waived,
    /// From when on.
    pub since: Time,
    /// The assumption that is broken, as the end of a sentence.
    pub why: &'static str,
}

/// The guarantees that a broken assumption waives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Waived {
    /// All of safety.
    Safety,
    /// All of safety, except that the software under test must not panic.
    SafetyOfTheLiving,
    /// That reads are current.
    Reads,
    /// That a term which others were shown is never taken back. No scenario waives it.
    Terms,
    /// All of safety, and that writes survive which were acknowledged before.
    SafetyAndEarlierWrites,
}

impl fmt::Display for Waived {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Safety | Self::SafetyAndEarlierWrites => "safety is not required",
            Self::SafetyOfTheLiving => "safety is not required, but processes must stay alive",
            Self::Reads => "reads need not be current",
            Self::Terms => "terms that were shown may be taken back",
        })
    }
}

impl Waiver {
    /// Whether this waiver covers a check. Earlier violations are not covered, except lost writes under
    /// `SafetyAndEarlierWrites` and `SafetyOfTheLiving`: a forged snapshot can replace any log.
    pub fn covers(&self, check: &Check) -> bool {
        let is_meant = match self.what {
            _ if is_unconditional(check.name) => false,
            Waived::Safety | Waived::SafetyAndEarlierWrites => true,
            // A process can reject any message instead of panicking.
            Waived::SafetyOfTheLiving => check.name != Property::SoundImplementation.name(),
            Waived::Reads => check.name == Property::Linearizability.name(),
            Waived::Terms => check.name == Property::TermAndVote.name(),
        };
        // A write that is missing at the end of a run is reported at the time of its acknowledgement.
        let loses_earlier_writes =
            matches!(self.what, Waived::SafetyAndEarlierWrites | Waived::SafetyOfTheLiving);
        if loses_earlier_writes && check.name == Property::AcknowledgedWrites.name() {
            return true;
        }
        match &check.verdict {
            Verdict::Violated(violation) => is_meant && violation.time >= self.since,
            Verdict::Held(_) | Verdict::Undecided(_) | Verdict::Vacuous => is_meant,
        }
    }
}

/// The waivers of a run, given its faults and since when clocks were too far `apart` for leases. Rejected
/// messages break nothing, so corruption and forgery count only from when a message was first `believed`.
pub(crate) fn waivers(
    plan: &Plan,
    faults: &[FaultSpan],
    believed: Believed,
    apart: Option<Time>,
) -> Vec<Waiver> {
    let mut waivers: Vec<Waiver> =
        by_reads(plan).into_iter().map(|(what, why)| Waiver { what, why, since: Time::ZERO }).collect();
    if plan.initial_members_differ() {
        waivers.push(Waiver {
            what: Waived::Safety,
            since: Time::ZERO,
            why: "nodes started with different lists of voters",
        });
    }
    if let (ReadBy::Lease, Some(since)) = (plan.cluster.raft.reads.by, apart) {
        waivers.push(Waiver { what: Waived::Reads, since, why: DRIFT });
    }
    for fault in faults {
        let action = fault_sources::action(plan, fault.source);
        let waived = action.and_then(|action| by_fault(action, plan));
        let since = match action {
            Some(Action::Corrupt { .. }) => believed.changed,
            Some(Action::Forge { .. }) => believed.forged,
            _ => fault.from_ns.map(Time::from_nanos),
        };
        if let (Some((what, why)), Some(since)) = (waived, since)
            && !waivers.iter().any(|waiver| waiver.why == why)
        {
            waivers.push(Waiver { what, why, since });
        }
    }
    waivers.retain(|waiver| is_granted(waiver.what, plan));
    waivers
}

/// Whether a plan lets this guarantee be waived at all.
fn is_granted(what: Waived, plan: &Plan) -> bool {
    what == Waived::Reads || !plan.strict.safety
}

/// Why a healthy core is excused, given the nodes with lasting faults and the leaders; none if it is not.
/// Raft tolerates failures that cost a leader its quorum. A leader that keeps its quorum stays, even if it is
/// slow, loses messages or does not reach every node.
pub(crate) fn not_held_up_to((core, beset): (NodeSet, NodeSet), reigns: &[Reign]) -> Option<String> {
    let is_beset = |leader: &(NodeId, Term)| beset.contains(leader.0) && !core.contains(leader.0);
    let (from, (node, term)) =
        reigns.iter().find_map(|reign| Some((reign.from, reign.leader.filter(is_beset)?)))?;
    Some(format!("{node} led term {term} from {} on, although it or its links stay faulty", rounded(from)))
}

/// Whether a run of this plan may have a safety waiver.
pub(crate) fn may_waive(plan: &Plan) -> bool {
    by_reads(plan).is_some()
        || plan.initial_members_differ() && is_granted(Waived::Safety, plan)
        || plan.cluster.raft.reads.by == ReadBy::Lease && clocks::may_part(plan)
        || plan.actions().filter_map(|action| by_fault(action, plan)).any(|(what, _)| is_granted(what, plan))
}

const DRIFT: &str = "clocks drift beyond what leases allow for";

/// The waiver for the whole run that follows from how reads are answered.
fn by_reads(plan: &Plan) -> Option<(Waived, &'static str)> {
    // A scenario that expects linearizability anyway wants to see it fail.
    let is_expected = || plan.expectations.contains(&Expectation::Linearizable);
    if plan.cluster.raft.reads.by == ReadBy::Lease && plan.timeouts_differ() && !is_expected() {
        return Some((Waived::Reads, "leases rest on election timeouts that differ between nodes"));
    }
    ((plan.cluster.raft.reads.by == ReadBy::Local || plan.has_local_readers()) && !is_expected())
        .then_some((Waived::Reads, "nodes answer reads without asking anybody"))
}

/// The waiver that begins with this fault.
fn by_fault(action: &Action, plan: &Plan) -> Option<(Waived, &'static str)> {
    use Waived::{Reads, Safety, SafetyAndEarlierWrites, SafetyOfTheLiving};
    let is_unchecked = plan.cluster.integrity == Integrity::Unchecked;
    let is_keyed = matches!(plan.cluster.integrity, Integrity::Keyed { .. });
    let has_leases = plan.cluster.raft.reads.by == ReadBy::Lease;
    let rejoins = plan.imitated_system().is_some_and(|it| it.operations().lost_disk != LostDisk::StaysDown);
    Some(match action {
        Action::Corrupt { .. } if is_unchecked => (SafetyOfTheLiving, "a corrupted message was accepted"),
        Action::Forge { .. } if !is_keyed => (SafetyOfTheLiving, "a forged message was accepted"),
        Action::Suspend(_) if has_leases => (Reads, "a lease lasts while its clock stands still"),
        Action::Campaign(_) if has_leases => (Reads, "a node gave up its leader during a lease"),
        Action::Diverge(_) => (Safety, "a state machine dropped writes"),
        Action::LoseFlush(_) => (Safety, "a disk said that it had flushed what it had not"),
        Action::ForceVoters(_) => (SafetyAndEarlierWrites, "the members were forced by hand"),
        Action::Amnesia(_) => (SafetyAndEarlierWrites, "a node lost its disk and kept its right to vote"),
        Action::Reinstall(_) => (SafetyAndEarlierWrites, "a node lost its disk and kept its id"),
        Action::Wipe(_) if rejoins => (SafetyAndEarlierWrites, "a node lost its disk and votes again"),
        Action::CopyDisk { .. } => (SafetyAndEarlierWrites, "a node got the disk of another"),
        Action::TruncateLog { .. } => (SafetyAndEarlierWrites, "a node's log was truncated by hand"),
        Action::Restore { .. } => (SafetyAndEarlierWrites, "a node's disk was replaced by an old copy"),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::check::Violation;
    use squall_core::ids::RecordId;
    use std::num::NonZeroU64;

    fn check(property: Property, violated_at: Option<u64>) -> Check {
        let violation = |at| Violation {
            record: RecordId(NonZeroU64::MIN),
            time: Time::from_nanos(at),
            message: String::new(),
            count: 1,
            examined: 1,
        };
        let verdict = violated_at.map_or(Verdict::Held(1), |at| Verdict::Violated(violation(at)));
        Check { name: property.name(), about: property.about(), verdict }
    }

    #[test]
    fn a_believed_message_may_destroy_writes_that_were_acknowledged_before() {
        let waiver = Waiver { what: Waived::SafetyOfTheLiving, since: Time::from_nanos(10), why: "forged" };
        assert!(waiver.covers(&check(Property::AcknowledgedWrites, Some(9))));
        assert!(!waiver.covers(&check(Property::DurableCommit, Some(9))));
    }

    #[test]
    fn only_what_rests_on_the_broken_assumption_is_waived_and_only_from_then_on() {
        let since = Time::from_nanos(10);
        let reads = Waiver { what: Waived::Reads, since, why: "clocks drift" };
        let safety = Waiver { what: Waived::Safety, ..reads };
        let (read, log) = (Property::Linearizability, Property::LogMatching);
        let waived = |property, at| [reads, safety].map(|it| it.covers(&check(property, at)));
        assert_eq!(waived(read, Some(10)), [true, true]);
        assert_eq!(waived(log, Some(10)), [false, true]);
        assert_eq!(waived(read, Some(9)), [false, false], "it was owed when it was violated");
        assert_eq!(waived(log, None), [false, true], "what held is not owed, either");
    }

    #[test]
    fn what_integrity_does_not_tell_is_not_owed() {
        let mut plan = squall_core::plan::plain::plain(3);
        let links = squall_core::plan::Shape::Isolate(squall_core::plan::Target::All);
        let (rate, kind) = (Default::default(), squall_core::plan::Corruption::Truncate);
        let actions = [
            Action::Corrupt { links: links.clone(), rate, kind, clients: false },
            Action::Forge { to: squall_core::plan::Target::All, mean: Default::default() },
            Action::Replay { links: links.clone(), rate },
            Action::Misdirect { links, rate },
        ];
        let keyed = Integrity::Keyed { secret: "storm".into() };
        for (integrity, waived) in [
            (Integrity::Unchecked, [true, true, false, false]),
            (Integrity::Crc32c, [false, true, false, false]),
            (keyed, [false; 4]),
        ] {
            plan.cluster.integrity = integrity;
            assert_eq!(actions.each_ref().map(|action| by_fault(action, &plan).is_some()), waived);
        }
    }
}

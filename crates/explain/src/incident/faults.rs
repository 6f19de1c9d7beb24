//! Infers faults from their *signs* in the logs of a real cluster: outages, campaigns in vain and failed
//! writes. A *cut* is a fault of the network, and `timeout` is always the election timeout.
//!
//! One fault may leave several of these: a leader that is cut off is replaced, campaigns in vain, and deposes
//! its successor when it is back. Faults name their target by its role, since the members of a run lead in
//! another order than the real ones.
//!
//! Only crashes, stops, stalls and cuts become faults, together with the followers that were down at the
//! time.

use super::{duration, rounded};
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_core::time::Duration;
use squall_logs::{Campaigns, Cause, Cluster, Explanation, FailedWrites, Outage, Span, State, System, Time};
use std::cmp::Reverse;

/// Maximum number of faults in a scenario.
const MOST: usize = 8;

/// In election timeouts: the time before the first fault, the most between two, and the time after the last.
const BEFORE: u64 = 4;
const BETWEEN: u64 = 10;
const AFTER: u64 = 12;

/// The length of a scenario without faults, in election timeouts.
const WITHOUT_FAULTS: u64 = 60;

/// Signs of a cut that are at most this many election timeouts apart are of the same cut.
const GAP_WITHIN_CUT: u64 = 2;

/// Faults end after this many election timeouts. Stalls may last for [`LONGEST_STALL`], which no timers ride
/// out.
const LONGEST: u64 = 20;
const LONGEST_STALL: Duration = Duration::from_secs(100);

/// What an operator saw of some faults, or what a run shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Symptom {
    /// Number of times that the leader was lost.
    pub(super) outages: u64,
    pub(super) without_leader_ns: u64,
    /// Whether members campaigned while the others had a leader.
    pub(super) campaigns_in_vain: bool,
    /// Whether writes failed while there was a leader.
    pub(super) failed_writes: bool,
}

impl Symptom {
    fn add(&mut self, other: Self) {
        self.outages += other.outages;
        self.without_leader_ns = self.without_leader_ns.saturating_add(other.without_leader_ns);
        self.campaigns_in_vain |= other.campaigns_in_vain;
        self.failed_writes |= other.failed_writes;
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Crash,
    Stop {
        hands_over: bool,
    },
    Transfer,
    Pause,
    DiskStall,
    /// The leader is cut off from all others.
    LeaderAlone,
    FollowerAlone,
    /// The link between the leader and a follower is cut.
    Link,
    /// So many followers wait for their disks that no quorum is left.
    FollowersStall,
    /// A follower is down while something else happens.
    FollowerDown,
}

impl Kind {
    /// Whether the leader is only held up, so that longer timers may keep it in office.
    pub(super) const fn is_stall(self) -> bool {
        matches!(self, Self::Pause | Self::DiskStall | Self::FollowersStall)
    }

    const fn is_cut(self) -> bool {
        matches!(self, Self::LeaderAlone | Self::FollowerAlone | Self::Link)
    }
}

#[derive(Debug)]
pub(super) struct Fault<'a> {
    pub(super) kind: Kind,
    /// When its first sign is in the logs.
    pub(super) seen: Time,
    /// When it begins: at first in the logs, and then in the scenario.
    pub(super) at: Duration,
    pub(super) length: Duration,
    /// Whether lines tell its length.
    pub(super) has_length: bool,
    /// Its real length, if the scenario has a shorter one.
    pub(super) shortened_from: Option<Duration>,
    /// The explanations that it rests on, the first of which names its cause.
    pub(super) why: Vec<&'a Explanation>,
    symptom: Symptom,
}

impl Fault<'_> {
    /// Whether the kind of this fault is a guess, because the logs don't tell the cause.
    pub(super) fn is_assumed(&self) -> bool {
        self.why[0].cause == Cause::Unknown && self.kind != Kind::FollowerDown
    }

    fn end(&self) -> Duration {
        self.at.saturating_add(self.length)
    }

    /// Whether a later sign comes from this fault, and is no fault of its own.
    ///
    /// If n1 is cut off and loses its leadership, its campaigns during that cut are no second fault.
    fn explains(&self, sign: &Self, timeout: Duration) -> bool {
        if self.why[0].member != sign.why[0].member {
            return false;
        }

        // Only a cut explains a further outage: the member deposes the leader when it is back.
        if self.kind.is_cut() && sign.kind.is_cut() {
            sign.at <= self.end().saturating_add(timeout.saturating_mul(GAP_WITHIN_CUT))
        } else {
            sign.at <= self.end() && sign.symptom.outages == 0
        }
    }

    /// Cuts the fault to the greatest length that a scenario gives its kind.
    fn shorten(&mut self, timeout: Duration) {
        let mut longest = timeout.saturating_mul(LONGEST);
        if self.kind.is_stall() {
            longest = longest.max(LONGEST_STALL);
        }
        if self.length <= longest {
            return;
        }

        self.shortened_from = Some(self.length);
        self.length = longest;

        // Without a quorum the outage lasts as long as the fault, so a run can show only the shorter one.
        if self.kind == Kind::FollowersStall {
            self.symptom.without_leader_ns = longest.nanos();
        }
    }
}

/// The faults of a scenario.
#[derive(Debug, Default)]
pub(super) struct Faults<'a> {
    pub(super) list: Vec<Fault<'a>>,
    /// Number of less harmful faults that were left out.
    pub(super) left_out: usize,
    /// The causes that no simulation has, such as certificates.
    pub(super) beyond: Vec<Cause>,
    /// The fewest followers without which there is no quorum: 2 with three voters, 3 with five.
    pub(super) too_many: usize,
    /// Number of all followers.
    pub(super) followers: usize,
    /// The members' names, by whose places the scenario cites their logs.
    pub(super) members: Vec<&'a str>,
}

impl<'a> Faults<'a> {
    /// The faults behind a cluster's logs, at their times in the scenario. `timeout` is the election timeout.
    pub(super) fn new(cluster: &'a Cluster, timeout: Duration, voters: usize) -> Self {
        let reader = Reader { cluster, timeout };
        let mut list = joined(reader.signs(), timeout);

        // If there are too many, keep those with a known cause, and of these the most harmful.
        let left_out = list.len().saturating_sub(MOST);
        list.sort_shared_by_key(|fault| {
            (fault.is_assumed(), Reverse((fault.symptom.without_leader_ns, fault.length)))
        });
        list.truncate(MOST);

        // Followers that were down at the time decide whether a quorum was left.
        let followers: Vec<Fault<'a>> = list.iter().flat_map(|fault| reader.followers_down(fault)).collect();
        let has_followers = !followers.is_empty();
        list.extend(followers);

        list.sort_shared_by_key(|fault| fault.at);
        schedule(&mut list, timeout);

        // Two causes have no fault of their own, but other faults may stand for them.
        let is_simulated = |cause| match cause {
            Cause::QuorumDown => has_followers,
            Cause::Slowness => list.iter().any(|fault| fault.kind.is_stall()),
            _ => can_be_simulated(cause),
        };
        let causes = cluster.findings.iter().map(|finding| finding.example.cause);
        let beyond = causes.filter(|cause| !is_simulated(*cause)).collect();

        let members = cluster.members.iter().map(|member| member.name.as_str()).collect();
        Self { list, left_out, beyond, too_many: voters.div_ceil(2), followers: voters - 1, members }
    }

    /// The length of the scenario.
    pub(super) fn duration(&self, timeout: Duration) -> Duration {
        match self.list.iter().map(Fault::end).max() {
            Some(end) => end.saturating_add(timeout.saturating_mul(AFTER)),
            None => timeout.saturating_mul(WITHOUT_FAULTS),
        }
    }

    /// What the logs show of these faults.
    pub(super) fn symptom(&self) -> Symptom {
        let mut all = Symptom::default();
        for fault in &self.list {
            all.add(fault.symptom);
        }
        all
    }
}

/// Whether a fault of a scenario can stand for this cause. The simulator has no certificates, names or
/// quotas. A majority that is down is left out too, since a run would only confirm that it takes no writes.
const fn can_be_simulated(cause: Cause) -> bool {
    use Cause::{Crash, Disk, Disruption, Isolation, Link, Overload, Pause, Shutdown, Transfer, Unknown};
    matches!(
        cause,
        Crash | Shutdown | Transfer | Disk | Pause | Overload | Isolation | Link | Disruption | Unknown
    )
}

/// The kind of fault that would cause this outage, if there is one.
fn kind_behind(outage: &Outage, timeout: Duration) -> Option<Kind> {
    let why = &outage.why;

    // A run can't repeat an outage that a second cause prolonged. The exception is a quorum that was
    // down, because `followers_down` adds faults for those members.
    let is_kept_going = outage.kept_going_by.as_ref().is_some_and(|kept| kept.cause != Cause::QuorumDown);
    if !can_be_simulated(why.cause) || is_kept_going || outage.old_leader.is_none() {
        return None;
    }

    let has_quick_successor = rounded(outage.length) < timeout && outage.new_leader.is_some();
    Some(match why.cause {
        Cause::Crash => Kind::Crash,
        Cause::Shutdown => Kind::Stop { hands_over: has_quick_successor },
        Cause::Transfer => Kind::Transfer,
        Cause::Disk if why.member == outage.old_leader => Kind::DiskStall,
        Cause::Disk => Kind::FollowersStall,
        Cause::Isolation => Kind::LeaderAlone,
        Cause::Link | Cause::Disruption => Kind::FollowerAlone,
        _ => Kind::Pause,
    })
}

/// The faults behind signs that are in the order of time. A sign joins the latest fault that explains it.
fn joined(signs: Vec<Fault<'_>>, timeout: Duration) -> Vec<Fault<'_>> {
    let mut faults: Vec<Fault<'_>> = Vec::new();
    for sign in signs {
        let mut recent = faults.iter_mut().rev().take(MOST);
        match recent.find(|fault| fault.explains(&sign, timeout)) {
            Some(fault) => join(fault, sign),
            None => faults.push(sign),
        }
    }
    faults
}

/// Adds a later sign of the same fault.
fn join<'a>(fault: &mut Fault<'a>, sign: Fault<'a>) {
    if fault.kind.is_cut() && sign.kind.is_cut() {
        let end = fault.end().max(sign.end());
        fault.length = Duration::from_nanos(end.nanos() - fault.at.nanos());
        fault.has_length |= sign.has_length;
    }
    fault.symptom.add(sign.symptom);
    fault.why.extend(sign.why);
}

/// Moves the faults to the time of a scenario, without the long calm between them.
///
/// With a timeout of 1 s, two crashes of 3 s that were an hour apart begin at 4 s and at 17 s. The faults
/// must be in the order of time.
fn schedule(faults: &mut [Fault<'_>], timeout: Duration) {
    /// When a fault begins.
    struct Start {
        in_logs: Duration,
        in_scenario: Duration,
    }

    let mut previous: Option<Start> = None;
    let mut busy_until = Duration::ZERO;
    for fault in faults {
        fault.shorten(timeout);

        // A fault keeps its real distance from the previous one, unless that leaves too long a calm.
        let in_logs = fault.at;
        fault.at = match previous {
            None => timeout.saturating_mul(BEFORE),
            Some(previous) => {
                let distance = Duration::from_nanos(in_logs.nanos() - previous.in_logs.nanos());
                let latest = busy_until.saturating_add(timeout.saturating_mul(BETWEEN));
                previous.in_scenario.saturating_add(distance).min(latest)
            }
        };

        previous = Some(Start { in_logs, in_scenario: fault.at });
        busy_until = busy_until.max(fault.end());
    }
}

/// Makes a fault of each single sign.
struct Reader<'a> {
    cluster: &'a Cluster,
    timeout: Duration,
}

impl<'a> Reader<'a> {
    /// A fault for each outage, row of campaigns and period of failed writes, in the order of time.
    fn signs(&self) -> Vec<Fault<'a>> {
        let mut signs = Vec::new();
        signs.extend(self.cluster.outages.iter().filter_map(|outage| self.outage(outage)));
        signs.extend(self.cluster.campaigns_in_vain.iter().filter_map(|row| self.campaigns(row)));
        signs.extend(self.cluster.failed_writes.iter().filter_map(|writes| self.failed_writes(writes)));
        signs.sort_shared_by_key(|sign| sign.seen);
        signs
    }

    /// A fault that began `lead` before its first sign was `seen`. It has this `length` unless `why` tells
    /// how long it lasted.
    fn fault(
        &self,
        kind: Kind,
        seen: Time,
        lead: Duration,
        length: Duration,
        why: &'a Explanation,
    ) -> Fault<'a> {
        // The time counts from well before the logs, so that it is never negative.
        let since: Span = seen - self.cluster.from;
        let at = rounded(since).saturating_add(self.timeout.saturating_mul(LONGEST));
        let at = Duration::from_nanos(at.nanos() - lead.nanos());

        let has_length = why.lasted.is_some();
        let length = why.lasted.map_or(length, rounded).max(Duration::from_millis(1));
        Fault {
            kind,
            seen,
            at,
            length,
            has_length,
            shortened_from: None,
            why: vec![why],
            symptom: Symptom::default(),
        }
    }

    /// The fault behind an outage; `None` if it can't be simulated.
    fn outage(&self, outage: &'a Outage) -> Option<Fault<'a>> {
        let length = rounded(outage.length);
        let kind = kind_behind(outage, self.timeout)?;

        // Followers give up on a leader after two timeouts at the latest, and HashiCorp's after three.
        let patience = self.timeout.saturating_mul(if self.cluster.system == System::Etcd { 2 } else { 3 });
        let lead = match kind {
            // The follower deposes the leader only when it is back, so the cut lies before the outage.
            Kind::FollowerAlone => patience,
            Kind::FollowersStall => self.timeout,
            _ => Duration::ZERO,
        };
        let lasts = match kind {
            Kind::FollowerAlone => patience,
            Kind::Transfer => Duration::ZERO,
            _ => length.max(patience),
        };
        let mut fault = self.fault(kind, outage.from, lead, lasts, &outage.why);

        // An election needs a quorum, so a new leader shows when the followers' stall ended.
        fault.has_length |= kind == Kind::FollowersStall && outage.new_leader.is_some();
        fault.symptom.outages = 1;
        fault.symptom.without_leader_ns = duration(outage.length.micros()).nanos();
        Some(fault)
    }

    /// The cut behind campaigns in vain; `None` if they have another cause.
    fn campaigns(&self, row: &'a Campaigns) -> Option<Fault<'a>> {
        let kind = match row.why.cause {
            Cause::Isolation => Kind::FollowerAlone,
            Cause::Link | Cause::Unknown => Kind::Link,
            _ => return None,
        };

        // A member campaigns about one and a half timeouts after the cut, and for the last time half a
        // timeout before its end.
        let lead = Duration::from_millis(self.timeout.nanos() * 3 / 2_000_000);
        let length = rounded(row.length).saturating_add(self.timeout.saturating_mul(2));

        let mut fault = self.fault(kind, row.from, lead, length, &row.why);
        fault.has_length = true;
        fault.symptom.campaigns_in_vain = true;
        Some(fault)
    }

    /// The stall of the leader's disk behind failed writes; `None` if they have another cause.
    fn failed_writes(&self, writes: &'a FailedWrites) -> Option<Fault<'a>> {
        let mut fault =
            self.fault(Kind::DiskStall, writes.from, Duration::ZERO, rounded(writes.length), &writes.why);
        fault.symptom.failed_writes = true;
        (writes.why.cause == Cause::Disk).then_some(fault)
    }

    /// A fault for each other member that was certainly down when `fault` was first seen. It lasts until that
    /// member ran again, or to the end of the logs.
    fn followers_down(&self, fault: &Fault<'a>) -> Vec<Fault<'a>> {
        let why = fault.why[0];
        let mut faults = Vec::new();
        for member in self.cluster.members.iter().filter(|member| Some(&member.name) != why.member.as_ref()) {
            let is_stopped = |state| matches!(state, State::Down | State::Sealed | State::FailingToStart);
            let (before, after) =
                member.states.split_at(member.states.partition_point(|period| period.from < fault.seen));
            if !before.last().is_some_and(|period| is_stopped(period.state) && period.exact) {
                continue;
            }

            let running_again = after.iter().find(|period| !is_stopped(period.state));
            let back = running_again.map_or(self.cluster.until, |period| period.from);

            // The follower goes down early, so that it is missing when the other fault begins.
            let lead = self.timeout.saturating_mul(BEFORE);
            let down = self.fault(Kind::FollowerDown, fault.seen, lead, Duration::ZERO, why);
            faults.push(Fault {
                length: rounded(back - fault.seen).saturating_add(lead),
                has_length: true,
                ..down
            });
        }
        faults
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_logs::{Bound, Certainty};

    const TIMEOUT: Duration = Duration::from_secs(1);

    fn why(cause: Cause, member: &str) -> Explanation {
        Explanation {
            cause,
            certainty: Certainty::Shown,
            member: Some(member.into()),
            summary: String::new(),
            lasted: None,
            to_decide: None,
            evidence: Vec::new(),
        }
    }

    /// An outage of this many milliseconds, in which n2 replaces n1.
    fn outage(why: Explanation, millis: u64) -> Outage {
        let from = Time::default();
        Outage {
            from,
            length: from.after(millis * 1_000) - from,
            exact: true,
            bound: Bound::Exact,
            old_leader: Some("n1".into()),
            new_leader: Some("n2".into()),
            campaigns: 1,
            needless: false,
            why,
            kept_going_by: None,
        }
    }

    /// A sign from and to these seconds, with this many outages.
    fn sign(kind: Kind, why: &Explanation, [from, to]: [u64; 2], outages: u64) -> Fault<'_> {
        Fault {
            kind,
            seen: Time::default(),
            at: Duration::from_secs(from),
            length: Duration::from_secs(to - from),
            has_length: true,
            shortened_from: None,
            why: vec![why],
            symptom: Symptom { outages, ..Symptom::default() },
        }
    }

    /// The seconds at which each fault begins and ends.
    fn periods(faults: &[Fault<'_>]) -> Vec<[u64; 2]> {
        faults.iter().map(|fault| [fault.at, fault.end()].map(|time| time.nanos() / 1_000_000_000)).collect()
    }

    #[test]
    fn the_cause_of_an_outage_and_its_member_give_the_kind_of_fault() {
        for (cause, member, millis, kind) in [
            (Cause::Crash, "n1", 1_500, Some(Kind::Crash)),
            (Cause::Shutdown, "n1", 999, Some(Kind::Stop { hands_over: true })),
            (Cause::Shutdown, "n1", 1_000, Some(Kind::Stop { hands_over: false })),
            (Cause::Disk, "n1", 1_500, Some(Kind::DiskStall)),
            (Cause::Disk, "n3", 1_500, Some(Kind::FollowersStall)),
            (Cause::Isolation, "n1", 1_500, Some(Kind::LeaderAlone)),
            (Cause::Disruption, "n3", 1_500, Some(Kind::FollowerAlone)),
            (Cause::Unknown, "n1", 1_500, Some(Kind::Pause)),
            (Cause::QuorumDown, "n1", 1_500, None),
        ] {
            assert_eq!(
                kind_behind(&outage(why(cause, member), millis), TIMEOUT),
                kind,
                "{cause:?} of {member}"
            );
        }
    }

    #[test]
    fn an_outage_that_a_run_could_not_repeat_gives_no_fault() {
        let crash = || outage(why(Cause::Crash, "n1"), 1_500);
        let kept_going =
            |cause| kind_behind(&Outage { kept_going_by: Some(why(cause, "n2")), ..crash() }, TIMEOUT);
        assert_eq!([kept_going(Cause::Disk), kept_going(Cause::QuorumDown)], [None, Some(Kind::Crash)]);
        assert_eq!(kind_behind(&Outage { old_leader: None, ..crash() }, TIMEOUT), None);
    }

    #[test]
    fn signs_of_a_cut_are_one_fault_if_they_are_near_and_of_one_member() {
        let [own, other] = ["n1", "n2"].map(|member| why(Cause::Isolation, member));
        let with_later = |why, period| {
            let signs =
                vec![sign(Kind::LeaderAlone, &own, [0, 5], 1), sign(Kind::FollowerAlone, why, period, 1)];
            joined(signs, TIMEOUT)
        };

        let one = with_later(&own, [7, 9]);
        assert_eq!((periods(&one), one[0].symptom.outages), (vec![[0, 9]], 2));
        assert_eq!(periods(&with_later(&own, [8, 9])), [[0, 5], [8, 9]]);
        assert_eq!(periods(&with_later(&other, [7, 9])), [[0, 5], [7, 9]]);
    }

    #[test]
    fn a_stall_explains_failed_writes_within_it_but_no_second_outage() {
        let disk = why(Cause::Disk, "n1");
        let faults = |period, outages| {
            let signs =
                vec![sign(Kind::DiskStall, &disk, [0, 5], 1), sign(Kind::DiskStall, &disk, period, outages)];
            joined(signs, TIMEOUT).len()
        };
        assert_eq!([faults([3, 8], 0), faults([3, 8], 1), faults([6, 8], 0)], [1, 2, 2]);
    }

    #[test]
    fn a_scenario_keeps_short_distances_and_cuts_long_calms_and_long_faults() {
        let cause = why(Cause::Crash, "n1");
        let scheduled = |kind, in_logs: &[[u64; 2]]| {
            let mut faults = Vec::from_iter(in_logs.iter().map(|period| sign(kind, &cause, *period, 1)));
            schedule(&mut faults, TIMEOUT);
            periods(&faults)
        };

        assert_eq!(scheduled(Kind::Crash, &[[50, 53], [55, 58]]), [[4, 7], [9, 12]]);
        assert_eq!(scheduled(Kind::Crash, &[[50, 53], [3_650, 3_653]]), [[4, 7], [17, 20]]);
        assert_eq!(scheduled(Kind::Crash, &[[50, 550]]), [[4, 24]]);
        assert_eq!(scheduled(Kind::Pause, &[[50, 550]]), [[4, 104]]);
    }
}

//! From outages, campaigns and failed writes to the faults behind them.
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

/// Maximum number of faults in a scenario.
const MOST: usize = 8;

/// In election timeouts: the time before the first fault, the most between two, and the time after the last.
const BEFORE: u64 = 4;
const BETWEEN: u64 = 10;
const AFTER: u64 = 12;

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
    pub(super) fn is_assumed(&self) -> bool {
        self.why[0].cause == Cause::Unknown && self.kind != Kind::FollowerDown
    }

    fn end(&self) -> Duration {
        self.at.saturating_add(self.length)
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
    /// Number of followers that take the quorum with them.
    pub(super) too_many: usize,
    /// Number of all followers.
    pub(super) followers: usize,
    /// The members' names, by whose places the scenario cites their logs.
    pub(super) members: Vec<&'a str>,
}

impl<'a> Faults<'a> {
    pub(super) fn new(cluster: &'a Cluster, timeout: Duration, voters: usize) -> Self {
        let reader = Reader { cluster, timeout };
        let mut signs: Vec<Fault<'a>> = cluster.outages.iter().filter_map(|it| reader.outage(it)).collect();
        signs.extend(cluster.campaigns_in_vain.iter().filter_map(|it| reader.campaigns(it)));
        signs.extend(cluster.failed_writes.iter().filter_map(|writes| reader.failed_writes(writes)));
        signs.sort_shared_by_key(|it| it.seen);
        let mut list: Vec<Fault<'a>> = Vec::new();
        for sign in signs {
            let is_same = |it: &&mut Fault<'a>| {
                let is_cut = it.kind.is_cut() && sign.kind.is_cut();
                let reach = if is_cut { timeout.saturating_mul(2) } else { Duration::ZERO };
                it.why[0].member == sign.why[0].member
                    && sign.at <= it.end().saturating_add(reach)
                    && (is_cut || sign.symptom.outages == 0)
            };
            match list.iter_mut().rev().take(MOST).find(is_same) {
                Some(fault) => join(fault, sign),
                None => list.push(sign),
            }
        }
        let left_out = list.len().saturating_sub(MOST);
        list.sort_shared_by_key(|it| {
            (it.is_assumed(), std::cmp::Reverse((it.symptom.without_leader_ns, it.length)))
        });
        list.truncate(MOST);
        let followers: Vec<Fault<'a>> = list.iter().flat_map(|fault| reader.followers_down(fault)).collect();
        let has_followers = !followers.is_empty();
        list.extend(followers);
        list.sort_shared_by_key(|it| it.at);
        schedule(&mut list, timeout);
        let members = cluster.members.iter().map(|it| it.name.as_str()).collect();

        let is_simulated = |cause| match cause {
            Cause::QuorumDown => has_followers,
            Cause::Slowness => list.iter().any(|fault| fault.kind.is_stall()),
            _ => can_be_simulated(cause),
        };
        let causes = cluster.findings.iter().map(|finding| finding.example.cause);
        let beyond = causes.filter(|cause| !is_simulated(*cause)).collect();
        Self { list, left_out, beyond, too_many: voters.div_ceil(2), followers: voters - 1, members }
    }

    /// The length of the scenario.
    pub(super) fn duration(&self, timeout: Duration) -> Duration {
        let end = self.list.iter().map(Fault::end).max().unwrap_or(timeout.saturating_mul(60 - AFTER));
        end.saturating_add(timeout.saturating_mul(AFTER))
    }

    /// What the logs show of these faults.
    pub(super) fn symptom(&self) -> Symptom {
        let mut all = Symptom::default();
        self.list.iter().for_each(|it| all.add(it.symptom));
        all
    }
}

/// Whether a simulation has this cause, and shows more than the logs do. It has no certificates, names or
/// quotas. And that a cluster without a majority takes no writes would only repeat the reading of the logs.
const fn can_be_simulated(cause: Cause) -> bool {
    use Cause::{Crash, Disk, Disruption, Isolation, Link, Overload, Pause, Shutdown, Transfer, Unknown};
    matches!(
        cause,
        Crash | Shutdown | Transfer | Disk | Pause | Overload | Isolation | Link | Disruption | Unknown
    )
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
fn schedule(faults: &mut [Fault<'_>], timeout: Duration) {
    let (mut before, mut busy_until) = (None, Duration::ZERO);
    for fault in faults {
        let longest = timeout.saturating_mul(LONGEST).max(if fault.kind.is_stall() {
            LONGEST_STALL
        } else {
            Duration::ZERO
        });
        if fault.length > longest {
            fault.shortened_from = Some(std::mem::replace(&mut fault.length, longest));
            if fault.kind == Kind::FollowersStall {
                fault.symptom.without_leader_ns = longest.nanos();
            }
        }
        let at = before.map_or(timeout.saturating_mul(BEFORE), |(real, at): (Duration, Duration)| {
            let gap = Duration::from_nanos(fault.at.nanos() - real.nanos());
            at.saturating_add(gap).min(busy_until.saturating_add(timeout.saturating_mul(BETWEEN)))
        });
        before = Some((std::mem::replace(&mut fault.at, at), at));
        busy_until = busy_until.max(fault.end());
    }
}

/// Makes a fault of each single sign.
struct Reader<'a> {
    cluster: &'a Cluster,
    timeout: Duration,
}

impl<'a> Reader<'a> {
    /// A fault that began this long before its first sign.
    fn fault(
        &self,
        kind: Kind,
        (seen, lead): (Time, Duration),
        length: Duration,
        why: &'a Explanation,
    ) -> Fault<'a> {
        // The time counts from well before the logs, so that it is never negative.
        let since: Span = seen - self.cluster.from;
        let at = rounded(since).saturating_add(self.timeout.saturating_mul(LONGEST));
        let at = Duration::from_nanos(at.nanos() - lead.nanos());
        let (has_length, length) =
            (why.lasted.is_some(), why.lasted.map_or(length, rounded).max(Duration::from_millis(1)));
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

    fn outage(&self, outage: &'a Outage) -> Option<Fault<'a>> {
        let (why, length, timeout) = (&outage.why, rounded(outage.length), self.timeout);
        let is_leaders = why.member == outage.old_leader;

        // Absent followers are simulated with the fault, so they may be what kept it going.
        let is_kept_going = outage.kept_going_by.as_ref().is_some_and(|kept| kept.cause != Cause::QuorumDown);
        let kind = match why.cause {
            cause if !can_be_simulated(cause) || is_kept_going || outage.old_leader.is_none() => return None,
            Cause::Crash => Kind::Crash,
            Cause::Shutdown => Kind::Stop { hands_over: length < timeout && outage.new_leader.is_some() },
            Cause::Transfer => Kind::Transfer,
            Cause::Disk if is_leaders => Kind::DiskStall,
            Cause::Disk => Kind::FollowersStall,
            Cause::Isolation => Kind::LeaderAlone,
            Cause::Link | Cause::Disruption => Kind::FollowerAlone,
            _ => Kind::Pause,
        };
        // Followers give up on a leader after two timeouts at the latest, and HashiCorp's after three.
        let patience = timeout.saturating_mul(if self.cluster.system == System::Etcd { 2 } else { 3 });
        let (lead, lasts) = match kind {
            // The outage begins when the member is back.
            Kind::FollowerAlone => (patience, patience),
            Kind::FollowersStall => (timeout, length.max(patience)),
            Kind::Transfer => (Duration::ZERO, Duration::ZERO),
            _ => (Duration::ZERO, length.max(patience)),
        };
        let mut fault = self.fault(kind, (outage.from, lead), lasts, why);
        fault.has_length |= kind == Kind::FollowersStall && outage.new_leader.is_some();
        fault.symptom = Symptom {
            outages: 1,
            without_leader_ns: duration(outage.length.micros()).nanos(),
            ..fault.symptom
        };
        Some(fault)
    }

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
        let mut fault = self.fault(kind, (row.from, lead), length, &row.why);
        (fault.has_length, fault.symptom.campaigns_in_vain) = (true, true);
        Some(fault)
    }

    fn failed_writes(&self, writes: &'a FailedWrites) -> Option<Fault<'a>> {
        let mut fault =
            self.fault(Kind::DiskStall, (writes.from, Duration::ZERO), rounded(writes.length), &writes.why);
        fault.symptom.failed_writes = true;
        (writes.why.cause == Cause::Disk).then_some(fault)
    }

    /// A fault for each other member that was not running when this one began. It lasts as long as that did.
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

            let back = after
                .iter()
                .find(|period| !is_stopped(period.state))
                .map_or(self.cluster.until, |period| period.from);
            let lead = self.timeout.saturating_mul(BEFORE);
            let down = self.fault(Kind::FollowerDown, (fault.seen, lead), Duration::ZERO, why);
            faults.push(Fault {
                length: rounded(back - fault.seen).saturating_add(lead),
                has_length: true,
                ..down
            });
        }
        faults
    }
}

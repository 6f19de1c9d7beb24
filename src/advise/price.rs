//! What a measure costs.

use super::stalls::{USUAL_STALLS, estimate_for};
use super::text::rate;
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_judges::report::format::{counted, short};

/// How hard a cost is to bear, the easiest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Burden {
    /// Hardly noticed, such as a round trip or one election.
    Slight,
    /// More work for machines or people.
    Work,
    /// The cluster gets worse at other faults.
    Risk,
    /// Something has to be bought.
    Hardware,
    /// Fewer failures are tolerated.
    Tolerance,
    /// Acknowledged writes may be lost.
    Data,
}

/// The costs of a measure. Pairs hold the value without it, then with it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Price {
    costs: Vec<(Burden, String)>,
    /// The mean time after a leader's crash until the first election timer runs out, if that changes.
    pub(crate) failover: Option<(Duration, Duration)>,
    /// Number of voters that may fail, if that changes for a while or for good.
    pub(crate) tolerated: Option<(u32, u32)>,
    /// Number of elections that the measure itself asks for.
    pub(super) own_elections: u64,
}

impl Price {
    pub(super) fn new(burden: Burden, cost: impl Into<String>) -> Self {
        Self::default().and(burden, cost)
    }

    pub(super) fn and(mut self, burden: Burden, cost: impl Into<String>) -> Self {
        self.costs.push((burden, cost.into()));
        self
    }

    /// With the election that replaces a leader.
    pub(super) fn and_election(self) -> Self {
        Self { own_elections: self.own_elections + 1, ..self.and(Burden::Slight, "one election") }
    }

    /// With another number of voters.
    pub(super) fn and_voters(self, before: u32, after: u32) -> Self {
        let [was, is] = [before, after].map(tolerated);
        let cost = format!("{} left, which tolerate", counted(after.into(), "voter"));
        let cost = if after == 1 { cost + "s" } else { cost };
        let failures = counted(is.into(), "failure");
        if is < was {
            let price = self.and(Burden::Tolerance, format!("{cost} {failures} instead of {was}"));
            Self { tolerated: Some((was, is)), ..price }
        } else {
            self.and(Burden::Work, format!("{cost} {failures}, as before"))
        }
    }

    /// With the faults that can be tolerated while one of these voters is down.
    pub(super) fn and_one_down(self, voters: u32) -> Self {
        let (was, is) = (tolerated(voters), tolerated(voters).saturating_sub(1));
        let cost = match was {
            0 => "no quorum meanwhile".into(),
            _ => format!("meanwhile {} tolerated instead of {was}", counted(is.into(), "failure")),
        };
        Self { tolerated: Some((was, is)), ..self.and(Burden::Risk, cost) }
    }

    /// The price of other election timeouts than the plan's.
    pub(super) fn of_timeouts(plan: &Plan, new: (Duration, Duration)) -> Self {
        let old = plan.cluster.raft.election_timeout;
        // The first of n - 1 uniform timers runs out after 1 / n of their range.
        let first = |(least, most): (Duration, Duration)| {
            let range = most.nanos().saturating_sub(least.nanos());
            least.saturating_add(Duration::from_nanos(range / u64::from(plan.cluster.voters.max(2))))
        };
        let (before, after) = (first(old), first(new));
        let cost = if after > before {
            format!("slower failover, about {} instead of {}", short(after), short(before))
        } else {
            let [is, was] = [new.0, old.0].map(|least| rate(estimate_for(plan, least, USUAL_STALLS)));
            format!(
                "a pause of {} can depose a leader, instead of {}: up to {is} needless elections a day instead of {was}, if leaders \
                 stall for a second once a day",
                new.0, old.0
            )
        };
        Self { failover: Some((before, after)), ..Self::new(Burden::Risk, cost) }
    }

    /// All costs in words, the heaviest first.
    pub(crate) fn words(&self) -> String {
        let mut costs: Vec<_> = self.costs.iter().collect();
        costs.sort_shared_by_key(|(burden, _)| std::cmp::Reverse(*burden));
        costs.into_iter().map(|(_, cost)| cost.as_str()).collect::<Vec<_>>().join("; ")
    }

    /// Whether the cluster is left with less protection.
    pub(super) fn weakens(&self) -> bool {
        self.costs.iter().any(|(burden, _)| *burden >= Burden::Tolerance)
    }

    /// A key that sorts cheaper measures first.
    pub(super) fn order(&self) -> impl Ord + use<> {
        let heaviest = self.costs.iter().map(|(burden, _)| *burden).max();
        (
            heaviest,
            self.costs.len(),
            self.failover.map(|(before, after)| after.nanos().abs_diff(before.nanos())),
        )
    }
}

/// Number of these voters that may fail.
const fn tolerated(voters: u32) -> u32 {
    voters.saturating_sub(1) / 2
}

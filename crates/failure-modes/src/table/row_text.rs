//! A row in words.

use super::row::Row;
use super::row_impact::ServiceGrade;
use super::standing::{Excuse, Failures, RowStatus};
use crate::cluster::demand::Demand;
use crate::draw::cluster_under_test::ClusterUnderTest;
use crate::run::late_recovery::FOLLOW_UP;
use squall_core::plan::{Action, Integrity};
use squall_core::time::{Duration, Time};
use squall_judges::format::{count, moment};
use squall_judges::{ALLOW_DATA_LOSS, RunVerdict};

impl Row {
    /// How many of its runs failed.
    pub fn result(&self) -> String {
        match self.standing {
            RowStatus::Excused(Excuse::Accepted) => {
                format!("{} of {}\naccepted", count(self.failed), count(self.runs))
            }
            RowStatus::Untested => "no verdict".into(),
            _ => format!("{} of {}", count(self.failed), count(self.runs)),
        }
    }

    /// Why its worst run failed.
    pub fn failure(&self) -> String {
        let mut reason = self.reason_for_reader();
        if let Some(site) = self.sites.first() {
            reason += &format!(" when {} is lost", self.lost(site));
        }
        if let [first, second] = self.pair[..] {
            reason += &format!(" with {first} and {second}");
        }

        let Failures { verdict, missed, .. } = &self.failures;
        if *verdict != RunVerdict::Expectation {
            format!("{verdict}: {reason}")
        } else if self.is_as_written() {
            let seed = if self.fails_own_seed { ", and so does `squall run`" } else { " with some seeds" };
            format!("As it is written, your file misses the expectation {reason}{seed}")
        } else if self.fails_by_cold_start() {
            format!(
                "The cold start alone misses the expectation {reason}. To leave it out, set `start` in `clients`"
            )
        } else if missed.iter().all(|missed| missed.runs == missed.also_without_fault) {
            format!("The cluster misses the expectation {reason}, and does so without any fault too")
        } else if self.failures.count(&Demand::Voters) > 0 {
            format!(
                "Your automation leaves the cluster with fewer voters. It misses the expectation {reason}"
            )
        } else if self.failures.count(&Demand::Operation) > 0 {
            format!("The operation is not completed. The cluster misses the expectation {reason}")
        } else if self.impact.course != ServiceGrade::Never
            && missed.iter().any(|one| one.demand.is_of_recovery())
        {
            format!("The cluster recovers, but up to {FOLLOW_UP} too late for the expectation {reason}")
        } else if self.failures.count(&Demand::Recovery) > 0 {
            format!("In the worst run the cluster does not recover, and misses the expectation {reason}")
        } else if self.leaves_member_behind() {
            format!(
                "A member never catches up, so the cluster tolerates fewer failures. It misses the expectation {reason}"
            )
        } else {
            format!("The cluster misses the expectation {reason}")
        }
    }

    /// The reason of a broken rule ends with its exact time, which a sentence gives in milliseconds.
    fn reason_for_reader(&self) -> String {
        let reason = self.reason.as_deref().unwrap_or_default();

        // No table allows the loss of data, so the last sentence of such a reason would not help.
        let harm = reason.rsplit_once(". ").filter(|(_, advice)| advice.contains(ALLOW_DATA_LOSS));
        let reason = harm.map_or(reason, |(harm, _)| harm);

        let timed =
            reason.rsplit_once(" at ").and_then(|(what, time)| Some((what, time.parse::<Duration>().ok()?)));
        let Some((what, time)) = timed else { return reason.into() };

        let time = moment(Time::ZERO + time);
        if self.failures.verdict == RunVerdict::Safety {
            format!("the rule \"{what}\" broke at {time}")
        } else {
            format!("{what} at {time}")
        }
    }

    /// The same as [`Self::failure`], followed by the defence that the scenario lacks.
    pub fn failure_with_advice(&self, under_test: &ClusterUnderTest) -> String {
        match self.missing_defence(under_test) {
            Some(advice) => format!("{}. {advice}", self.failure()),
            None => self.failure(),
        }
    }

    /// What the scenario lacks to be safe in this row, as advice; none if no setting explains its verdict.
    pub fn missing_defence(&self, under_test: &ClusterUnderTest) -> Option<&'static str> {
        if self.verdict() != RunVerdict::Safety || self.size.is_none() && !self.is_calm() {
            return None;
        }

        let run = self.worst_run(under_test, under_test);
        let corrupts = run.actions().any(|action| matches!(action, Action::Corrupt { .. }));
        if corrupts && run.cluster.integrity == Integrity::Unchecked {
            Some("Messages need a checksum: set `integrity: Crc32c`")
        } else if self.lacks_fsync(under_test) {
            Some("Writes need to be durable: turn fsync on, and remove the fault `LoseFlush`")
        } else {
            run.initial_members_differ().then_some("All nodes need to start with the same `voters`")
        }
    }

    /// What its fault takes away at one of its `sites`.
    pub(crate) fn lost(&self, place: &str) -> String {
        if self.id.takes_site() { format!("site {place}") } else { format!("the link between sites {place}") }
    }
}

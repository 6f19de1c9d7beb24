//! Divides downtime into the time without a leader and the time with one, and sums up their causes.

use squall_core::collections::SharedSort;
use squall_core::time::Duration;
use squall_judges::ClientOutage;
use squall_report::{Outage, Report};
use std::cmp::Reverse;

/// The time of an outage without a leader, or its time with one.
pub struct OutagePart<'a> {
    pub length: Duration,
    /// The phase that took most of that time.
    pub main: &'a Outage,
}

/// The part of an outage without a leader, and the part with one. A part that has no phase is none.
pub fn parts_of<'a>(outage: &ClientOutage, report: &'a Report) -> [Option<OutagePart<'a>>; 2] {
    let overlap =
        |phase: &Outage| (phase.from + phase.length).min(outage.to).since(phase.from.max(outage.from));
    let phases = |has_leader| {
        report.phases_of(outage).iter().filter(move |phase| phase.leader.is_some() == has_leader)
    };

    let leaderless = phases(false).fold(Duration::ZERO, |sum, phase| sum + overlap(phase));
    let led = outage.to.since(outage.from + leaderless);
    [(false, leaderless), (true, led)].map(|(has_leader, length)| {
        let main = phases(has_leader).max_by_key(|phase| overlap(phase))?;
        Some(OutagePart { length, main })
    })
}

/// The downtime for which the same faults are blamed, either with a leader or without one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DowntimeCause {
    pub has_leader: bool,
    pub faults: Vec<String>,
    pub time: Duration,
    /// Reasons name nodes, which differ from run to run. So one part of an outage stands for all.
    pub longest: Example,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Example {
    length: Duration,
    pub seed: u64,
    pub why: String,
}

/// The causes of the downtime in one run or in many.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DowntimeCauses {
    /// All downtime, including the moments that have no phase.
    pub total: Duration,
    causes: Vec<DowntimeCause>,
}

impl DowntimeCauses {
    pub(crate) fn of_run(report: &Report) -> Self {
        let mut all = Self { total: report.clients.downtime, causes: Vec::new() };
        let parts = report.client_outages.iter().flat_map(|outage| parts_of(outage, report)).flatten();
        for OutagePart { length, main } in parts {
            let mut faults: Vec<String> = main.blame.fault_names().into_iter().map(String::from).collect();
            faults.sort_shared();

            let longest = Example { length, seed: report.seed, why: main.why.clone() };
            let has_leader = main.leader.is_some();
            all.add_cause(&DowntimeCause { has_leader, faults, time: length, longest });
        }
        all
    }

    pub(crate) fn add(&mut self, run: &Self) {
        self.total = self.total.saturating_add(run.total);
        run.causes.iter().for_each(|cause| self.add_cause(cause));
    }

    fn add_cause(&mut self, new: &DowntimeCause) {
        let is_alike =
            |known: &&mut DowntimeCause| known.has_leader == new.has_leader && known.faults == new.faults;
        let Some(known) = self.causes.iter_mut().find(is_alike) else { return self.causes.push(new.clone()) };

        known.time = known.time.saturating_add(new.time);
        if new.longest.length > known.longest.length {
            known.longest = new.longest.clone();
        }
    }

    /// The causes, the one with most time first.
    pub fn by_time(&self) -> Vec<&DowntimeCause> {
        let mut all = Vec::from_iter(&self.causes);
        all.sort_shared_by_key(|cause| Reverse(cause.time));
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(seed: u64, parts: &[(bool, &str, u64)]) -> DowntimeCauses {
        let mut run = DowntimeCauses::default();
        for &(has_leader, fault, millis) in parts {
            let length = Duration::from_millis(millis);
            let longest = Example { length, seed, why: String::new() };
            run.add_cause(&DowntimeCause { has_leader, faults: vec![fault.into()], time: length, longest });
            run.total = run.total + length;
        }
        run
    }

    #[test]
    fn causes_add_up_by_fault_and_leader_and_keep_their_longest_example() {
        let mut all = run(1, &[(false, "cut", 200), (true, "cut", 300)]);
        all.add(&run(2, &[(false, "cut", 400), (true, "cut", 250), (true, "crash", 10)]));

        let causes = all.by_time().into_iter();
        let found =
            causes.map(|cause| (cause.has_leader, cause.time.nanos() / 1_000_000, cause.longest.seed));
        assert_eq!(Vec::from_iter(found), [(false, 600, 2), (true, 550, 1), (true, 10, 2)]);
        assert_eq!(all.total, Duration::from_millis(1_160));
    }
}

//! The sentences below the table: what its columns can't show, and what it rests on.

use super::TableReport;
use super::text::time;
use crate::experiment::FEWEST;
use crate::render::page::listed;
use squall_core::plan::Expectation;
use squall_fuzzer::failure_modes::{Course, Family, Row, RowId, StaleReads, Standing, Testbed};
use squall_judges::report::format::{at_most, count, counted};
use std::collections::BTreeSet;

/// A sequential caller that keeps more than this share of its rate is not worth a mention.
const HARDLY_SLOWED: f64 = 0.9;

/// A suggested limit is this many times the worst outage that was seen.
pub(super) const ROOM_FOR_LUCK: f64 = 2.0;

impl TableReport<'_> {
    /// The group that is worst off while others are served.
    pub(super) fn worst_group(&self) -> Option<String> {
        let hidden = self.rows.iter().filter_map(|row| {
            let impact = Some(&row.impact)
                .filter(|impact| impact.course >= Course::Degraded && !row.id.rules_out_service())?;
            (impact.worst_outage_ns / 2 > row.of_all_clients.worst_outage_ns).then_some((
                impact.worst_outage_ns,
                impact.worst_group.as_ref()?,
                row.id.name(),
            ))
        });
        let (outage, group, row) = hidden.max()?;
        Some(format!(
            "Group {group} has no service for up to {} ({row}) while others are served. To limit that, expect a `Downtime` with `clients: {group:?}`.",
            time(outage)
        ))
    }

    pub(super) fn repeated_elections(&self, most: usize) -> Option<String> {
        let rows = self.rows.iter().filter(|row| row.impact.repeats_elections);
        let names: Vec<String> = rows.map(label).collect();
        (!names.is_empty()).then(|| format!("Repeated elections: {}.", listed(&names, most)))
    }

    /// The rows that slow a sequential caller down, the worst first.
    pub(super) fn sequential_caller(&self, most: usize) -> Option<String> {
        let mut shares: Vec<(f64, &Row)> =
            self.rows.iter().filter_map(|row| Some((row.impact.sequential_share?, row))).collect();
        shares.retain(|(share, _)| *share <= HARDLY_SLOWED);
        shares.sort_by(|(one, _), (other, _)| one.total_cmp(other));

        let rows: Vec<String> =
            shares.iter().map(|(share, row)| format!("{:.0} % in {}", share * 100.0, label(row))).collect();
        (!rows.is_empty())
            .then(|| format!("One sequential writer keeps this much of its rate: {}.", listed(&rows, most)))
    }

    pub(super) fn allowance(&self) -> Option<String> {
        let budget = self.error_budget?;
        Some(format!(
            "The goal of {} allows {} of outage in {}, and {} in 30 days. \"in 30d\" is how many such failures fit into that, or how much time with the fault.",
            exact_percent(budget.availability),
            time(budget.per_run_ns),
            time(budget.judged_ns),
            long_time(budget.per_30_days_ns)
        ))
    }

    /// The weakest guarantee for reads in any row, if the settings allow stale ones.
    pub(super) fn stale_reads(&self) -> Option<&StaleReads> {
        self.rows.iter().filter_map(|row| row.stale_reads.as_ref()).max()
    }

    /// Where and why reads were stale, or may be.
    pub(super) fn weaker_guarantee(&self) -> Option<String> {
        let seen = self.stale_reads()?.seen;
        let rows =
            self.rows.iter().filter(|row| row.stale_reads.as_ref().is_some_and(|reads| reads.seen == seen));
        let reasons: BTreeSet<&str> =
            rows.clone().flat_map(|row| &row.stale_reads).map(|reads| &*reads.why).collect();
        let why = Vec::from_iter(reasons).join("; ");

        let were = match &Vec::from_iter(rows.map(label))[..] {
            _ if !seen => "may be stale".into(),
            few @ ([_] | [_, _]) => format!("were stale in {}", few.join(" and ")),
            many => format!("were stale in {} rows", many.len()),
        };

        let is_forbidden = self.testbed.scenario.expectations.contains(&Expectation::Linearizable);
        let advice = if is_forbidden { "" } else { " To forbid that, add `Linearizable` to `expect`." };
        Some(format!("Reads {were}: {why}.{advice}"))
    }

    /// What to write instead, if the goal allows less in a whole run than any failover took.
    pub(super) fn goal_without_failover(&self) -> Option<String> {
        // If an election fits into the budget, the outage may be the clients' own wait, which has a cure.
        let election = self.testbed.schedule.shortest_timeout.nanos();
        let budget = self.error_budget.filter(|budget| budget.per_run_ns < election)?;
        let crash = self
            .row(RowId::LEADER_CRASH)
            .filter(|row| row.fails_the_table() && row.impact.course == Course::ByItself)?;
        let quickest =
            *crash.of_all_clients.outages_ns.iter().min().filter(|outage| **outage > budget.per_run_ns)?;

        // Other seeds have longer outages than the worst of these.
        let passing =
            self.rows.iter().filter(|row| row.impact.course == Course::ByItself && !row.only_informs());
        let limit = passing.map(|row| row.of_all_clients.worst_outage_ns).max()? as f64 * ROOM_FOR_LUCK / 1e9;
        Some(format!(
            "No failover meets this goal in so short a run: it allows {}, and the quickest took {}. Expect `Downtime(at_most: \"{}s\")` instead, and check \"in 30d\" against how often your nodes fail.",
            time(budget.per_run_ns),
            time(quickest),
            limit.ceil()
        ))
    }

    /// Why some rows have no verdict.
    pub(super) fn without_verdict(&self) -> Option<String> {
        let rows = Vec::from_iter(self.rows.iter().filter(|row| row.standing == Standing::Untested));
        let first = rows.first()?;
        Some(format!(
            "No verdict in {}, such as {} ({}).",
            counted(rows.len() as u64, "row"),
            first.id,
            first.failure()
        ))
    }

    pub(super) fn assumption(&self) -> Option<String> {
        let cost =
            self.testbed.assumed_cost.filter(|_| self.rows.iter().any(|row| row.failures.is_assumed))?;
        Some(format!(
            "* Assumes that a node handles {} messages a second, so it does not decide the verdict. Set `cluster.host.cost_per_frame` to make it count.",
            count(1_000_000_000 / cost.nanos())
        ))
    }

    /// Whether most rows have had fewer runs than any row of a default table, as after a short `--for`.
    pub(super) fn has_few_runs(&self) -> bool {
        self.rows.iter().filter(|row| row.runs < FEWEST as u64).count() > self.rows.len() / 2
    }

    /// How rare a failure the passing rows could have missed.
    pub(super) fn confidence(&self) -> Option<String> {
        let is_mild = |row: &Row| row.is_harmless() || !self.testbed.can_matter(row.id);
        let bound = |mild: bool| {
            let rows = self.rows.iter().filter(|row| is_mild(row) == mild && !row.failures.is_assumed);
            rows.filter_map(|row| row.may_still_fail).reduce(f64::max)
        };
        let shares = match (bound(false), bound(true)) {
            (Some(hit), Some(mild)) if mild > hit => {
                format!("{} of runs, or {} if its fault hardly matters", at_most(hit), at_most(mild))
            }
            (hit, mild) => format!("{} of runs", at_most(hit.or(mild)?)),
        };
        Some(format!(
            "A row that passes may still fail in {shares} (95 % confidence). More `--seeds` find rarer failures."
        ))
    }

    /// Each thing that is lacking, after the failures that need it.
    pub(super) fn lacks(&self) -> Vec<String> {
        let is_asked = |name: &str| RowId::named(name).is_none_or(|row| self.testbed.is_asked(row));
        let mut left: Vec<_> = self.not_tested.iter().filter(|one| is_asked(&one.name)).collect();
        let mut clauses = Vec::from_iter(
            (!self.testbed.only.is_empty()).then(|| "all rows that `--only` leaves out".into()),
        );
        while let Some(needs) = left.first().map(|first| &first.needs) {
            let names: Vec<&str> =
                left.extract_if(.., |one| one.needs == *needs).map(|one| &*one.name).collect();
            clauses.push(format!("{} (needs {needs})", names.join(", ")));
        }
        clauses
    }

    /// What the figures mean, and what became of the scenario's own faults and expectations.
    pub(super) fn method(&self) -> Vec<String> {
        let testbed = self.testbed;
        let outage = if testbed.plan.clients.is_some() { "outage" } else { "period without a leader" };
        let mut sentences = vec![
            format!("typical, worst: the longest {outage} in the median run, and in any run."),
            format!(
                "served: the availability while the fault lasts. Most faults last {}.",
                testbed.schedule.long()
            ),
            "cost: the time of service that one such failure takes from clients.".into(),
            match &testbed.goal.kept[..] {
                [] => "failed: runs that break a safety rule, or do not recover.".into(),
                kept => format!(
                    "failed: runs that break a safety rule, do not recover, or miss {}.",
                    kept.join(", ")
                ),
            },
        ];

        let unservable = Vec::from_iter(self.rows.iter().filter(|row| row.id.rules_out_service()).map(label));
        if !unservable.is_empty() {
            sentences.push(format!("Judged on safety and recovery only: {}.", unservable.join(", ")));
        }
        if testbed.own_faults > 0 {
            sentences.push("An expectation that names one of your faults is about the drawn one.".into());
        }
        let pairs = self.table.runs.iter().filter(|(_, run)| run.row == RowId::TwoFaults).count() as u64;
        let unlisted = pairs - self.row(RowId::TwoFaults).map_or(0, |row| row.runs);
        if unlisted > 0 {
            sentences.push(format!(
                "two-faults leaves out {} in which one fault would be enough to fail.",
                counted(unlisted, "run")
            ));
        }
        if testbed.goal.limits_elections() {
            sentences.push("Elections are limited only where the leader has no fault.".into());
        }
        sentences
    }

    pub(super) fn worst_pair(&self) -> Option<String> {
        let row = self.rows.iter().find(|row| row.is_of_pairs() && (row.is_weak() || row.is_degraded()))?;
        let [first, second] = row.pair[..] else { return None };
        Some(format!("The worst pair in {}: {first}, then {second}.", row.id))
    }

    /// The parts of the user's file that no run has.
    pub(super) fn left_out(&self) -> Option<String> {
        let Testbed { own_faults, goal, .. } = self.testbed;
        let faults = (*own_faults > 0).then(|| format!("your {}", counted(*own_faults as u64, "fault")));
        let parts = Vec::from_iter(faults.into_iter().chain(goal.left_out.iter().cloned()));
        (!parts.is_empty()).then(|| format!("Ignored here, but not by `squall run`: {}.", parts.join("; ")))
    }

    /// Why an overload among these rows may have an outage that the goal does not allow.
    pub(super) fn overloads(&self, rows: &[&Row]) -> Option<String> {
        let goal = &self.testbed.goal;
        let allowed = self.error_budget.map_or(goal.longest_limit().nanos(), |budget| budget.per_run_ns);
        let exceeds = |row: &&Row| {
            row.id.description().family == Family::Overload
                && !row.only_informs()
                && row.impact.worst_outage_ns > allowed
        };
        (goal.limits_outages() && rows.iter().any(exceeds))
            .then(|| "An overload can stop any cluster, so the goal applies only after it.".into())
    }

    /// What a reader may not expect of the goal and the model.
    pub(super) fn remarks(&self) -> Vec<String> {
        let goal = &self.testbed.goal;
        let mut remarks = Vec::new();
        if !goal.limits_outages() {
            remarks.push("To limit outages, add `Downtime` to `expect`.".into());
        }
        if let Some(deadline) = self.testbed.plan.extras.deadline {
            remarks.push(format!("Only operations within your `deadline` of {deadline} count as served."));
        }
        let extras = &self.testbed.plan.extras;
        if let Some(system) = extras.system.filter(|_| !extras.transport.is_tcp()) {
            remarks.push(format!(
                "{} uses TCP. To model loss and corruption, write `network: (transport: Tcp)`.",
                system.name()
            ));
        }
        let thin_runs: u64 = self.rows.iter().map(|row| row.thin_runs).sum();
        if let Some(divisor) = self.testbed.thinning().filter(|_| thin_runs > 0) {
            remarks.push(format!(
                "{} had 1/{divisor} of your load. All figures are from the others.",
                counted(thin_runs, "passing run")
            ));
        }

        remarks
    }
}

/// The name of a row, with a mark if it rests on an assumption.
pub(super) fn label(row: &Row) -> String {
    format!("{}{}", row.id, if row.failures.is_assumed { "*" } else { "" })
}

pub(super) fn names(rows: &[RowId]) -> Vec<String> {
    rows.iter().map(RowId::to_string).collect()
}

/// How many failures of a row the goal allows in 30 days, or how much time with its fault.
pub(super) fn allowed(row: &Row) -> String {
    match row.impact.allowed_in_30_days_ns.map(|nanos| nanos as f64 / 60e9) {
        None => row.impact.allowed_in_30_days.map_or("-".into(), count),
        Some(minutes @ ..2.0) => format!("{:.0}s", minutes * 60.0),
        Some(minutes @ ..999.0) => format!("{minutes:.0}min"),
        Some(minutes) => format!("{:.0}h", minutes / 60.0),
    }
}

pub(super) fn long_time(nanos: u64) -> String {
    match nanos as f64 / 60e9 {
        ..1.0 => time(nanos),
        minutes @ ..120.0 => format!("{minutes:.1} minutes"),
        minutes => format!("{:.1} hours", minutes / 60.0),
    }
}

/// A share with all its nines.
fn exact_percent(share: f64) -> String {
    format!("{} %", (share * 1e8).round() / 1e6)
}

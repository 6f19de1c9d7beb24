//! The sentences below the table: what its columns can't show, and what it rests on.

use super::TableReport;
use super::text::time;
use squall_core::plan::{Expectation, Storm};
use squall_experiment::FEWEST;
use squall_failure_modes::{Family, Figure, Row, RowId, RowStatus, ServiceGrade, StaleReads};
use squall_judges::format::{at_most, count, counted};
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
                .filter(|impact| impact.course >= ServiceGrade::Degraded && !row.id.rules_out_service())?;
            let is_hidden = impact.worst_outage_ns / 2 > row.of_all_clients.worst_outage_ns;

            // No expectation applies to the clients of a site that is lost, so other outages come first.
            let can_be_limited = !row.id.takes_site();
            is_hidden.then_some((
                can_be_limited,
                impact.worst_outage_ns,
                impact.worst_group.as_ref()?,
                row.id.name(),
            ))
        });
        let (can_be_limited, outage, group, row) = hidden.max()?;

        let mut text = format!(
            "The figures are those of the worst group. Group {group} has no service for up to {} ({row}) while others are served.",
            time(outage)
        );
        if can_be_limited {
            text += &format!(" To limit that, expect a `Downtime` with `clients: {group:?}`.");
        }
        Some(text)
    }

    pub(super) fn allowance(&self) -> Option<String> {
        let budget = self.error_budget?;
        Some(format!(
            "The goal of {} allows {} of outage in a run of {}, and {} in 30 days. One failure mode alone uses that up if it comes as often, or lasts as long, as \"allowed in 30 days\" says.",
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

        let modes = rows.clone().filter(|row| is_counted(row)).count();
        let were = match &Vec::from_iter(rows.map(label))[..] {
            _ if !seen => "may be stale".into(),
            few @ ([_] | [_, _]) => format!("were stale in {}", few.join(" and ")),
            _ => format!("were stale in {}", counted(modes as u64, "failure mode")),
        };

        let is_forbidden = self.under_test.scenario.expectations.contains(&Expectation::Linearizable);
        let advice = if is_forbidden { "" } else { " To forbid that, add `Linearizable` to `expect`." };
        Some(format!("Reads {were}: {why}.{advice}"))
    }

    /// What to write instead, if the goal allows less in a whole run than any failover took.
    pub(super) fn goal_without_failover(&self) -> Option<String> {
        // If an election fits into the budget, the outage may be the clients' own wait, which has a cure.
        let election = self.under_test.schedule.shortest_timeout.nanos();
        let budget = self.error_budget.filter(|budget| budget.per_run_ns < election)?;
        let crash = self
            .row(RowId::LEADER_CRASH)
            .filter(|row| row.fails_the_table() && row.impact.course == ServiceGrade::ByItself)?;
        let quickest =
            *crash.of_all_clients.outages_ns.iter().min().filter(|outage| **outage > budget.per_run_ns)?;

        // Other seeds have longer outages than the worst of these.
        let passing =
            self.rows.iter().filter(|row| row.impact.course == ServiceGrade::ByItself && !row.only_informs());
        let limit = passing.map(|row| row.of_all_clients.worst_outage_ns).max()? as f64 * ROOM_FOR_LUCK / 1e9;
        Some(format!(
            "No failover meets this goal in so short a run: it allows {} of outage, and the quickest failover caused {}. Expect `Downtime(at_most: \"{}s\")` instead, and check \"allowed in 30 days\" against how often your nodes fail.",
            time(budget.per_run_ns),
            time(quickest),
            limit.ceil()
        ))
    }

    /// For how long an operator has to wait between two restarts.
    pub(super) fn wait_between_restarts(&self) -> Option<String> {
        let row = self.row(RowId::ROLLING_CATCH_UP).filter(|row| row.standing == RowStatus::Passes)?;
        let times = row.measurements.iter().find(|measurement| measurement.figure == Figure::CatchUp)?;
        Some(format!(
            "A member that returns by snapshot needs up to {} to catch up ({}). Wait until it has before you stop the next.",
            time(*times.value.iter().max()?),
            row.id
        ))
    }

    /// The storms that react to the cluster, and of which the failure modes say nothing.
    pub(super) fn idle_rules(&self) -> Option<String> {
        let name = |(place, storm): (usize, &Storm)| {
            storm.id.map_or(format!("storm[{place}]"), |id| format!("{:?}", id.as_str()))
        };
        let rules =
            self.under_test.scenario.storms.iter().enumerate().filter(|(_, storm)| storm.trigger.is_some());
        let (automation, of_test): (Vec<_>, Vec<_>) = rules.partition(|(_, storm)| storm.is_automation);

        let has_acted = |rule: u32| self.table.runs.iter().any(|(_, run)| run.automation.contains(&rule));
        let idle = (0..).zip(automation).filter(|(rule, _)| !has_acted(*rule)).map(|(_, rule)| name(rule));
        let [idle, of_test] = [Vec::from_iter(idle), Vec::from_iter(of_test.into_iter().map(name))];
        let sentences = [
            (!idle.is_empty()).then(|| format!("No failure mode set off your automation {}.", joined(&idle))),
            (!of_test.is_empty()).then(|| {
                format!(
                    "Only as-written has {}; `automation: true` gives a storm to all rows.",
                    joined(&of_test)
                )
            }),
        ];
        sentences.into_iter().flatten().reduce(|first, second| format!("{first} {second}"))
    }

    /// Why some rows have no verdict.
    pub(super) fn without_verdict(&self) -> Option<String> {
        let rows = Vec::from_iter(self.rows.iter().filter(|row| row.standing == RowStatus::Untested));
        let first = rows.first()?;
        if let Some(file) = rows.iter().find(|row| row.is_as_written()).filter(|_| rows.len() == 1) {
            return Some(format!(
                "No verdict in {}: {}.",
                file.id,
                file.reason.as_deref().unwrap_or_default()
            ));
        }
        Some(format!(
            "No verdict in {}, such as {} ({}).",
            counted(rows.iter().filter(|row| !row.is_as_written()).count() as u64, "failure mode"),
            first.id,
            first.failure()
        ))
    }

    pub(super) fn assumption(&self) -> Option<String> {
        let cost =
            self.under_test.assumed_cost.filter(|_| self.rows.iter().any(|row| row.failures.is_assumed))?;
        Some(format!(
            "* This failure mode assumes that a node handles {} messages a second, so it fails only if the cluster is unsafe. Set `cluster.host.cost_per_frame` to apply your goal.",
            count(1_000_000_000 / cost.nanos())
        ))
    }

    /// Whether most rows have had fewer runs than any row of a default table, as after a short `--for`.
    pub(super) fn has_few_runs(&self) -> bool {
        self.rows.iter().filter(|row| row.runs < FEWEST as u64).count() > self.rows.len() / 2
    }

    /// How rare a failure the passing rows could have missed.
    pub(super) fn confidence(&self) -> Option<String> {
        let is_mild = |row: &Row| row.is_harmless() || !self.under_test.can_matter(row.id);
        let bound = |mild: bool| {
            let rows = self.rows.iter().filter(|row| is_mild(row) == mild && !row.failures.is_assumed);
            rows.filter_map(|row| row.may_still_fail).reduce(f64::max)
        };
        let (hit, mild) = (bound(false), bound(true));
        let share = hit.or(mild)?;
        if share >= 1.0 {
            return Some(
                "Some failure modes had too few runs to trust their pass. Give more `--seeds`.".into(),
            );
        }
        let of_mild = mild
            .filter(|mild| *mild > share)
            .map_or(String::new(), |mild| format!(", a mild one with fewer runs in {}", at_most(mild)));
        Some(format!(
            "A failure mode that passes may still fail in up to {} of runs{of_mild} (95 % confidence). More `--seeds` lower that.",
            at_most(share)
        ))
    }

    /// Each thing that is lacking, after at most `most` of the failure modes that need it.
    pub(super) fn lacks(&self, most: usize) -> Vec<String> {
        let is_asked = |name: &str| RowId::named(name).is_none_or(|row| self.under_test.is_asked(row));
        let mut left: Vec<_> = self.not_tested.iter().filter(|one| is_asked(&one.name)).collect();
        let mut clauses = Vec::from_iter(
            (!self.under_test.only.is_empty()).then(|| "all failure modes that `--only` leaves out".into()),
        );
        while let Some(needs) = left.first().map(|first| &first.needs) {
            let names: Vec<String> =
                left.extract_if(.., |one| one.needs == *needs).map(|one| one.name.clone()).collect();

            // The parts of an imported cluster that no run has are always named.
            let are_modes = names.iter().all(|name| RowId::named(name).is_some());
            let verb = if names.len() == 1 { "needs" } else { "need" };
            let names = if are_modes { listed_modes(&names, most) } else { names.join(", ") };
            clauses.push(format!("{names} ({verb} {needs})"));
        }
        clauses
    }

    /// What the figures mean, and what became of the scenario's own faults and expectations.
    pub(super) fn method(&self) -> Vec<String> {
        let under_test = self.under_test;
        let outage = if under_test.plan.clients.is_some() { "outage" } else { "period without a leader" };
        let mut sentences = vec![
            format!("typical and worst outage: the longest {outage} in the median run, and in any run."),
            format!(
                "served in fault: the availability while the fault lasts. Most faults last {}.",
                under_test.schedule.long()
            ),
            "service lost: the mean time of service that one such fault takes from clients, in all.".into(),
            "during the fault: whether normal service returns while the fault lasts. If it is degraded, \
             operations keep failing or waiting, or elections go on."
                .into(),
            match &under_test.goal.kept[..] {
                [] => "failed runs: those that break a safety rule, or do not recover.".into(),
                kept => format!(
                    "failed runs: those that break a safety rule, do not recover, or miss {}.",
                    kept.join(", ")
                ),
            },
        ];

        let unservable = Vec::from_iter(self.rows.iter().filter(|row| row.id.rules_out_service()).map(label));
        if !unservable.is_empty() {
            sentences.push(format!("Judged on safety and recovery only: {}.", unservable.join(", ")));
        }
        if under_test.own_faults > 0 {
            sentences.push(
                "An expectation that names one of your faults applies to the fault of each failure mode."
                    .into(),
            );
        }
        let pairs = self.table.runs.iter().filter(|(_, run)| run.row == RowId::TwoFaults).count() as u64;
        let unlisted = pairs - self.row(RowId::TwoFaults).map_or(0, |row| row.runs);
        if unlisted > 0 {
            sentences.push(format!(
                "two-faults leaves out {} in which one fault would be enough to fail.",
                counted(unlisted, "run")
            ));
        }
        if under_test.goal.limits_elections() {
            sentences.push("Elections are limited only where the leader has no fault.".into());
        }
        sentences
    }

    pub(super) fn worst_pair(&self) -> Option<String> {
        let row = self.rows.iter().find(|row| row.is_of_pairs() && (row.is_weak() || row.is_degraded()))?;
        let [first, second] = row.pair[..] else { return None };
        Some(format!("The worst run of {} had {first}, and then {second}.", row.id))
    }

    /// The expectations that no drawn run has to meet.
    pub(super) fn left_out(&self) -> Option<String> {
        let left_out = &self.under_test.goal.left_out;
        (!left_out.is_empty()).then(|| format!("Only {} checks {}.", RowId::AsWritten, left_out.join("; ")))
    }

    /// Why an overload among these rows may have an outage that the goal does not allow.
    pub(super) fn overloads(&self, rows: &[&Row]) -> Option<String> {
        let goal = &self.under_test.goal;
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
        let goal = &self.under_test.goal;
        let mut remarks = Vec::new();
        if !goal.limits_outages() {
            remarks.push("Outages of any length pass. To limit them, add `Downtime` to `expect`.".into());
        }
        if let Some(deadline) = self.under_test.plan.deadline() {
            remarks.push(format!("Only operations within your `deadline` of {deadline} count as served."));
        }
        let thin_runs: u64 = self.rows.iter().map(|row| row.thin_runs).sum();
        if let Some(divisor) = self.under_test.thinning().filter(|_| thin_runs > 0) {
            remarks.push(format!(
                "To save time, {} had 1/{divisor} of your load. They add to no outage figure.",
                counted(thin_runs, "passing run")
            ));
        }

        remarks
    }
}

/// The failure modes among these in which elections go on.
pub(super) fn repeated_elections(rows: &[&Row], most: usize) -> Option<String> {
    let names = Vec::from_iter(rows.iter().filter(|row| row.impact.repeats_elections).map(|row| label(row)));
    (!names.is_empty())
        .then(|| format!("Leaders are elected again and again in {}.", listed_modes(&names, most)))
}

/// The failure modes among these that slow a sequential caller down, the worst first.
pub(super) fn sequential_caller(rows: &[&Row], most: usize) -> Option<String> {
    let mut shares = Vec::from_iter(rows.iter().filter_map(|row| Some((row.impact.sequential_share?, *row))));
    shares.retain(|(share, _)| *share <= HARDLY_SLOWED);
    shares.sort_by(|(one, _), (other, _)| one.total_cmp(other));

    let (named, milder) = shares.split_at(most.min(shares.len()));
    let mut clauses = Vec::new();
    for (share, row) in named {
        let of_what = if clauses.is_empty() { " of its usual rate" } else { "" };
        clauses.push(format!("to {:.0} %{of_what} in {}", share * 100.0, label(row)));
    }
    if let Some((share, _)) = milder.first() {
        let others = counted(milder.len() as u64, "other failure mode");
        clauses.push(format!("to {:.0} % or more in {others}", (share * 100.0).floor()));
    }
    (!clauses.is_empty())
        .then(|| format!("A client that sends one write at a time slows {}.", joined(&clauses)))
}

/// At most `most` names of failure modes as part of a sentence, and the number of the others.
pub(super) fn listed_modes(names: &[String], most: usize) -> String {
    // One name is no longer than the words that would stand for it.
    if names.len() <= most.saturating_add(1) {
        return joined(names);
    }
    let others = counted((names.len() - most) as u64, "other failure mode");
    joined(&[&names[..most], &[others]].concat())
}

/// As in "a, b and c".
fn joined(parts: &[String]) -> String {
    match parts {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => parts.concat(),
    }
}

/// Whether a row is one of the failure modes that the headline counts. All other counts agree with that.
pub(super) fn is_counted(row: &Row) -> bool {
    !row.is_calm() && !row.is_as_written() && !row.only_informs()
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

/// The same with its unit, since one column has both kinds.
pub(super) fn allowed_cell(row: &Row) -> String {
    match (row.impact.allowed_in_30_days_ns, row.impact.allowed_in_30_days) {
        (Some(_), _) => format!("for {}", allowed(row)),
        (None, Some(times)) => counted(times, "time"),
        (None, None) if row.impact.cost_ns == 0 => "no limit".into(),
        (None, None) => "-".into(),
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

#[cfg(test)]
mod tests {
    use super::super::examples::row;
    use super::*;

    #[test]
    fn a_list_that_is_cut_says_what_it_counts() {
        let names = ["a", "b", "c", "d"].map(String::from);
        assert_eq!(listed_modes(&names[..1], 1), "a");
        assert_eq!(listed_modes(&names[..2], 1), "a and b");
        assert_eq!(listed_modes(&names, 2), "a, b and 2 other failure modes");
        assert_eq!(listed_modes(&names, usize::MAX), "a, b, c and d");
    }

    #[test]
    fn the_slowest_sequential_caller_is_named_first() {
        let rows = [("link-cut", 0.5), ("leader-deaf", 0.01), ("leader-crash", 0.95), ("link-lossy", 0.2)]
            .map(|(name, share)| row(name).impact("sequential_share", share).build());
        assert_eq!(
            sequential_caller(&rows.each_ref(), 2).expect("a note"),
            "A client that sends one write at a time slows to 1 % of its usual rate in leader-deaf, \
             to 20 % in link-lossy and to 50 % or more in 1 other failure mode."
        );
    }

    #[test]
    fn an_allowance_is_a_number_of_times_or_a_length() {
        let counted = row("leader-crash").impact("cost_ns", 1).impact("allowed_in_30_days", 1551);
        let lasting = counted.clone().impact("allowed_in_30_days_ns", 72 * 3_600_000_000_000_u64);
        let cells = [counted, lasting, row("link-cut")].map(|row| allowed_cell(&row.build()));
        assert_eq!(cells, ["1,551 times", "for 72h", "no limit"]);
    }
}

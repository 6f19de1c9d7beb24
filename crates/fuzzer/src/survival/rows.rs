//! The outcomes of all seeds, by failure mode.

use super::goal::ErrorBudget;
use super::impact::Margin;
use super::modes::{NO_FAULT, TWO_FAULTS, names_of_rows};
use super::outcome::{Outcome, Recovery};
use super::row_impact::{Course, Normal, RowImpact, sorted};
use super::{Drawn, Subject};
use serde::{Deserialize, Serialize};
use squall_core::plan::Plan;
use squall_core::statistics::{Interval, Z_95, median};
use squall_judges::report::RunVerdict;
use squall_judges::report::format::count;
use std::cmp::Reverse;

/// A row keeps the outages of this many runs, by which `diff` compares it.
pub(super) const KEPT_OUTAGES: usize = 200;

/// The runs with one failure mode.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Row {
    pub name: String,
    pub runs: u64,
    pub failed: u64,
    /// Whether the user knows that it fails. That excuses only missed expectations.
    pub accepted: bool,
    /// The verdict of the worst run, and its reason.
    pub verdict: RunVerdict,
    pub reason: Option<String>,
    /// Typical figures are medians of the runs with long faults. From here to `outages_ns`, figures are those
    /// of the clients of the goal, up to the end of the run.
    pub typical_outage_ns: u64,
    pub worst_outage_ns: u64,
    typical_downtime_ns: u64,
    worst_downtime_ns: u64,
    pub served: f64,
    /// The worst recovery of any run.
    pub recovery: Recovery,
    /// The longest outage in each of the first runs with a long fault.
    pub outages_ns: Vec<u64>,
    /// What the worst group of clients got; none in tables of version 0.1.11.
    pub impact: Option<RowImpact>,
    /// Whether it rests on an assumed capacity.
    #[serde(default)]
    pub assumed: bool,
    /// Whether its failed runs all miss the goal only by their cold start.
    #[serde(default)]
    pub cold_start: bool,
    /// If it passes: the share of runs that may still fail, with 95 % confidence.
    pub may_still_fail: Option<f64>,
    /// Whether a run took more than half of what the goal allows.
    #[serde(default)]
    pub near_limit: bool,
    /// The two modes in its worst run, if that has two.
    #[serde(default)]
    pub pair: Vec<String>,
    /// The sites that were lost, the worst first.
    #[serde(default)]
    sites: Vec<String>,
    /// The scenario that repeats the worst run, if it was written.
    pub file: Option<String>,
    /// The seeds of its runs, the worst first.
    #[serde(skip)]
    pub seeds: Vec<u64>,
}

impl Subject {
    /// The rows for these seeds and their outcomes, the worst first.
    pub fn rows(&self, runs: &[(u64, Outcome)], accepted: &[String]) -> Vec<Row> {
        // A pair shows nothing new if one of its faults fails as badly alone.
        let alone = |name: &'static str| runs.iter().filter(move |(_, run)| run.modes == [name]);
        let worst_alone = |name| {
            // A shard may have a pair, but no run of its accepted mode alone.
            let presumed = accepted.iter().any(|known| known == name).then_some(RunVerdict::Expectation);
            (name, alone(name).map(|(_, run)| run.verdict).max().or(presumed).unwrap_or_default())
        };
        let worst_alone: Vec<_> = names_of_rows().map(worst_alone).collect();
        let is_known = |run: &Outcome| {
            let mut parts = worst_alone.iter().filter(|(name, _)| run.modes.iter().any(|mode| mode == name));
            parts.any(|(_, verdict)| *verdict >= run.verdict.max(RunVerdict::Expectation))
        };

        let (normal, budget) = (Normal::new(runs), self.goal.error_budget(self.schedule));
        let row = |name: &str| {
            let runs = runs.iter().filter(|(_, run)| match &run.modes[..] {
                [] => name == NO_FAULT,
                [mode] => mode == name,
                _ => name == TWO_FAULTS && !is_known(run),
            });
            Row::new(name, runs.collect(), accepted.iter().any(|known| known == name), &normal, budget)
        };
        let mut rows: Vec<Row> = names_of_rows().filter_map(row).collect();
        rows.sort_by_key(|row| {
            let RowImpact { course, worst_outage_ns, .. } = row.shown();
            let weakness = row.is_weak().then_some((row.verdict, !row.assumed, row.is_calm()));
            Reverse((weakness, course, worst_outage_ns))
        });
        rows
    }

    /// The verdict of all rows together. A pass needs at least one run that met a fault and had a verdict.
    pub fn verdict(&self, rows: &[Row], accepted: &[String]) -> RunVerdict {
        // Counting quorums needs no run, so too few seeds can't hide a weak layout.
        let has_weak_layout =
            self.weaknesses_of_layout().any(|(row, _)| accepted.iter().all(|known| known != row));
        let weakness = rows.iter().filter(|row| row.fails_the_table()).map(|row| row.verdict).max();
        let weakness = weakness.max(has_weak_layout.then_some(RunVerdict::Expectation));

        let has_tested = rows
            .iter()
            .any(|row| !row.is_calm() && !row.assumed && (row.verdict == RunVerdict::Pass || row.accepted));
        weakness.unwrap_or(if has_tested { RunVerdict::Pass } else { RunVerdict::Vacuous })
    }
}

impl Row {
    fn new(
        name: &str,
        mut runs: Vec<&(u64, Outcome)>,
        is_known: bool,
        normal: &Normal,
        budget: Option<ErrorBudget>,
    ) -> Option<Self> {
        let has_long = runs.iter().any(|(_, run)| !run.is_short);
        let long: Vec<&Outcome> =
            runs.iter().map(|(_, run)| run).filter(|run| !run.is_short || !has_long).collect();
        let typical = |figure: fn(&Outcome) -> u64| median(&sorted(long.iter().map(|run| figure(run))));

        // A pass says more about a mode than a run without a verdict does.
        runs.sort_by_key(|(_, run)| {
            let gravity = (run.failed().then_some(run.verdict), run.verdict == RunVerdict::Pass);
            let harm = run.impact.as_ref().map(|impact| (impact.outage_ns, impact.lost_ns));
            Reverse((gravity, !run.fails_by_cold_start, run.recovery, harm, run.longest_outage_ns))
        });
        let (_, worst) = runs.first()?;
        let all = || runs.iter().map(|(_, run)| run);

        let mut sites = Vec::new();
        for site in all().filter_map(|run| run.site.clone()) {
            if !sites.contains(&site) {
                sites.push(site);
            }
        }

        let passes = all().filter(|run| run.verdict == RunVerdict::Pass).count() as u64;
        Some(Self {
            name: name.into(),
            runs: runs.len() as u64,
            failed: all().filter(|run| run.failed()).count() as u64,
            accepted: is_known && worst.verdict == RunVerdict::Expectation,
            verdict: worst.verdict,
            reason: worst.reason.clone(),
            typical_outage_ns: typical(|run| run.longest_outage_ns)?,
            worst_outage_ns: all().map(|run| run.longest_outage_ns).max()?,
            typical_downtime_ns: typical(|run| run.downtime_ns)?,
            worst_downtime_ns: all().map(|run| run.downtime_ns).max()?,
            served: typical(|run| run.served_ppb)? as f64 / 1e9,
            recovery: all().map(|run| run.recovery).max()?,
            outages_ns: long.iter().take(KEPT_OUTAGES).map(|run| run.longest_outage_ns).collect(),
            impact: RowImpact::new(&Vec::from_iter(all()), &long, normal, budget),
            assumed: worst.is_assumed,
            cold_start: worst.fails_by_cold_start,
            may_still_fail: (worst.verdict == RunVerdict::Pass)
                .then(|| Interval::of_rate(0, passes, Z_95).high),
            near_limit: all().filter_map(|run| run.impact.as_ref()).any(|run| run.margin == Margin::Narrow),
            pair: if worst.modes.len() > 1 { worst.modes.clone() } else { Vec::new() },
            sites,
            file: None,
            seeds: runs.iter().map(|(seed, _)| *seed).collect(),
        })
    }

    pub const fn is_weak(&self) -> bool {
        self.failed > 0
    }

    /// Whether it is weak, and neither the user nor an assumption excuses that.
    pub fn fails_the_table(&self) -> bool {
        self.is_weak() && !self.accepted && !self.only_informs()
    }

    /// Whether it rests on an assumption. A verdict graver than a missed goal holds for any capacity.
    pub fn only_informs(&self) -> bool {
        self.assumed && self.verdict <= RunVerdict::Expectation
    }

    /// Whether it shows that the cluster fails without a fault even after its warm-up.
    pub fn fails_without_fault(&self) -> bool {
        self.is_calm() && self.is_weak() && !self.cold_start
    }

    /// Whether other sites were lost in its runs, but not this one.
    pub(super) fn lacks_site(&self, site: &str) -> bool {
        !self.sites.is_empty() && self.sites.iter().all(|lost| lost != site)
    }

    /// Its impact, or the nearest figures that an older table has.
    pub fn shown(&self) -> RowImpact {
        self.impact.clone().unwrap_or(RowImpact {
            typical_outage_ns: self.typical_outage_ns,
            worst_outage_ns: self.worst_outage_ns,
            worst_group: None,
            served: self.served,
            mean_wait_ns: None,
            course: self.recovery.into(),
            repeats_elections: false,
            cost_ns: self.typical_downtime_ns,
            allowed_in_30_days: None,
            sequential_share: None,
            outages_ns: self.outages_ns.clone(),
            served_ppb: Vec::new(),
        })
    }

    /// Whether it meets the goal, although normal service does not return while its fault lasts.
    pub fn is_degraded(&self) -> bool {
        self.verdict == RunVerdict::Pass && self.shown().course >= Course::Degraded
    }

    /// The plan of its worst run, for the `subject` of its table or for a `variant` of that.
    pub fn worst_run(&self, subject: &Subject, variant: &Subject) -> Plan {
        self.draw_worst(subject, variant).plan
    }

    pub fn draw_worst(&self, subject: &Subject, variant: &Subject) -> Drawn {
        let (seed, schedule) = (self.seeds[0], subject.schedule.covering(variant.schedule));
        if self.is_calm() {
            variant.draw_calm(seed, schedule)
        } else {
            subject.draw_for(variant, seed, schedule)
        }
    }

    pub fn is_of_pairs(&self) -> bool {
        self.name == TWO_FAULTS
    }

    pub fn is_calm(&self) -> bool {
        self.name == NO_FAULT
    }

    pub fn is_harmless(&self) -> bool {
        let RowImpact { course, served, .. } = self.shown();
        self.verdict == RunVerdict::Pass && course == Course::Unaffected && served > 0.99
    }

    /// How many of its runs failed.
    pub fn result(&self) -> String {
        match self.verdict {
            _ if self.accepted => "accepted".into(),
            RunVerdict::Vacuous | RunVerdict::Undecided => "no verdict".into(),
            _ => format!("{} of {}", count(self.failed), count(self.runs)),
        }
    }

    /// Why its worst run failed.
    pub fn failure(&self) -> String {
        let reason = self.reason.as_deref().unwrap_or_default();
        let site = self.sites.first().map_or(String::new(), |site| format!(" when site {site} is lost"));
        let pair =
            if self.pair.is_empty() { String::new() } else { format!(" with {}", self.pair.join(" and ")) };
        let reason = format!("{reason}{site}{pair}");
        match (self.verdict, self.recovery) {
            _ if self.cold_start => {
                format!("The cold start alone misses {reason}. To leave it out, set `start` in `clients`")
            }
            (RunVerdict::Expectation, Recovery::Never) => {
                format!("Its worst run does not recover, and misses {reason}")
            }
            (RunVerdict::Expectation, _) => format!("It misses {reason}"),
            (verdict, _) => format!("{verdict}: {reason}"),
        }
    }
}

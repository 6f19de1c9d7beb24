//! Whether the scenario of an incident brings its symptom back, and if so what would have helped.

use super::Incident;
use super::faults::{Fault, Symptom};
use crate::advise::{Conditions, Deployment, Hindsight, Scope};
use anstyle::Style;
use serde::Serialize;
use squall_core::plan::Plan;
use squall_core::replica::Role;
use squall_core::statistics::Interval;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Observer, Record};
use squall_experiment::Runner;
use squall_judges::format::{count, counted};
use squall_judges::{Judges, Summary};
use squall_render::page::{FAINT, GOOD, ODD, Page};
use squall_render::times::short_ns;
use squall_report::Report;
use squall_runner::Run;
use squall_system::progress::Progress;
use std::ops::Range;

/// The symptom comes back if one run in this many has it. The real cluster may have been unlucky.
const ONE_IN: u64 = 10;

/// Number of seeds after which the runs may end, if the symptom comes back beyond doubt.
const FIRST_SEEDS: u64 = 20;

/// Beyond doubt means by this many standard deviations.
const BEYOND_DOUBT: f64 = 4.0;

/// The runs of an incident's scenario.
#[derive(Debug, Serialize)]
pub(crate) struct Recurrence {
    /// What the logs show of the faults in the scenario.
    real: Symptom,
    runs: u64,
    /// Number of runs that are like the real cluster.
    runs_with_symptom: u64,
    comes_back: bool,
    /// The median of each figure over the runs.
    median: Symptom,
    /// What to deploy, if the symptom comes back.
    deployment: Option<Deployment>,
    #[serde(rename = "would_have_helped")]
    hindsight: Option<Hindsight>,
}

/// The times at which members of a run began to campaign, with or without pre-vote.
#[derive(Default)]
struct Campaigns(Vec<Time>);

impl Observer for Campaigns {
    fn observe(&mut self, record: &Record) {
        if let Body::RoleChanged { role: Role::PreCandidate | Role::Candidate, .. } = record.body {
            self.0.push(record.time);
        }
    }
}

impl Symptom {
    /// What a run shows after its first election. The stalls after the incident's `end` are no part of it.
    fn of(report: &Report, campaigns: Campaigns, end: Time) -> Self {
        let is_leaderless_at = |time: &Time| {
            report
                .elections
                .iter()
                .any(|election| (election.from..=election.from + election.vacant).contains(time))
        };
        let later = report.elections.get(1..).unwrap_or_default();
        let later = &later[..later.partition_point(|election| election.from < end)];
        Self {
            outages: report.counters.leader_changes.max(later.len() as u64),
            without_leader_ns: later.iter().map(|election| election.vacant.nanos()).sum(),
            campaigns_in_vain: !campaigns.0.iter().all(is_leaderless_at),
            failed_writes: report
                .outages
                .iter()
                .any(|outage| outage.leader.is_some() && outage.from > Time::ZERO && outage.from < end),
        }
    }

    /// Whether a simulated `run` shows this symptom of the real cluster.
    ///
    /// The run has to lose its leader about as often and for about as long: within a factor of two, plus an
    /// election timeout for the time. So 2 real outages match 1 to 4. Real failed writes have to show too,
    /// and so do campaigns in vain if the real cluster had no outage.
    fn is_in(self, run: Self, timeout: Duration) -> bool {
        let is_near = |one: u64, other: u64, slack: u64| {
            one.max(other) <= one.min(other).saturating_mul(2).saturating_add(slack)
        };
        is_near(self.outages, run.outages, 0)
            && is_near(self.without_leader_ns, run.without_leader_ns, timeout.nanos())
            && (run.failed_writes || !self.failed_writes)
            && (run.campaigns_in_vain || !self.campaigns_in_vain || self.outages > 0)
    }

    fn text(self) -> String {
        match self.outages {
            0 if self.campaigns_in_vain => "campaigns in vain under a leader that stayed".into(),
            0 if self.failed_writes => "failed writes under a leader that stayed".into(),
            0 => "no outage".into(),
            outages => format!("{}, {} in all", counted(outages, "outage"), short_ns(self.without_leader_ns)),
        }
    }
}

impl Recurrence {
    /// Whether the incident has faults to run.
    pub(crate) const fn is_possible(incident: &Incident<'_>) -> bool {
        !incident.faults.list.is_empty()
    }

    /// Runs the scenario with these seeds, and searches for better settings if the symptom comes back. The
    /// `runner` makes the runs; if it stops early, they end once the result is clear. `None` if they were
    /// interrupted.
    pub(crate) fn new(
        incident: &Incident<'_>,
        scope: Scope,
        seeds: &Range<u64>,
        runner: &Runner,
    ) -> Option<Self> {
        let (plan, real) = (&incident.plan, incident.faults.symptom());
        let timeout = plan.cluster.raft.election_timeout.0;
        let end = Time::ZERO + incident.faults.duration(timeout);
        let symptom = |seed| {
            let (plan, mut campaigns) = (Plan { seed, ..plan.clone() }, Campaigns::default());
            let run = Run::new(&plan).observed_by(&mut campaigns).without_digest();
            let run = run.judge_with(Judges::new(&plan).without_causes());
            Symptom::of(&Report::new(&plan, &run.judges, &run.outcome), campaigns, end)
        };
        let count_symptoms =
            |runs: &[Symptom]| runs.iter().filter(|run| real.is_in(**run, timeout)).count() as u64;

        // Most scenarios have the symptom in nearly every run, and the first seeds show that.
        let border = seeds.start.saturating_add(FIRST_SEEDS).min(seeds.end);
        let mut runs = Vec::new();
        for Range { start, end } in [seeds.start..border, border..seeds.end] {
            runner.each(
                end - start,
                Progress::of_trials,
                |number| symptom(start + number),
                |_, run| runs.push(run),
            )?;
            if runner.stops_early && surely_comes_back(count_symptoms(&runs), runs.len() as u64) {
                break;
            }
        }

        let with_symptom = count_symptoms(&runs);
        let median = |figure: fn(&Symptom) -> u64| {
            Summary::of(runs.iter().map(figure).collect()).map_or(0, |summary| summary.p50)
        };
        let comes_back = comes_back(with_symptom, runs.len() as u64);
        let (mut deployment, mut hindsight) = (None, None);
        if comes_back {
            let conditions = Conditions {
                stalls: incident.stalls(),
                is_calm: false,
                needs_all_seeds: !runner.stops_early,
            };
            let found = Deployment::search(plan, incident.system, conditions, scope, seeds, runner, |_| {})?;
            let is_known_stall = |fault: &Fault<'_>| fault.kind.is_stall() && fault.has_length;
            let are_stalls = real.outages > 0 && incident.faults.list.iter().all(is_known_stall);
            hindsight = Some(Hindsight::new(plan, &found, conditions.stalls, are_stalls, runner)?);
            deployment = Some(found);
        }
        Some(Self {
            real,
            runs: runs.len() as u64,
            runs_with_symptom: with_symptom,
            comes_back,
            median: Symptom {
                outages: median(|run| run.outages),
                without_leader_ns: median(|run| run.without_leader_ns),
                campaigns_in_vain: median(|run| run.campaigns_in_vain.into()) > 0,
                failed_writes: median(|run| run.failed_writes.into()) > 0,
            },
            deployment,
            hindsight,
        })
    }

    /// Adds the result for the scenario in this file.
    pub(crate) fn fill(&self, incident: &Incident<'_>, file: &str, page: &mut Page<'_>) {
        let faults = &incident.faults;
        let share = format!("{} of {}", count(self.runs_with_symptom), counted(self.runs, "run"));
        page.heading("Scenario", &format!("{file}, with {}", counted(faults.list.len() as u64, "fault")));
        let (verdict, style) = match self.comes_back {
            true => (format!("The symptom comes back, in {share}."), GOOD),
            false => (format!("The symptom does not come back: it is in {share}."), ODD),
        };
        page.paragraph(&verdict, style);
        if let Some(text) = incident.beyond_simulation() {
            page.paragraph(&text, Style::new());
        }

        page.paragraph(
            &format!("The logs have {}. The median run has {}.", self.real.text(), self.median.text()),
            Style::new(),
        );
        if faults.left_out > 0 {
            let left_out = counted(faults.left_out as u64, "fault");
            page.paragraph(&format!("Both leave out {left_out} that did less harm."), Style::new());
        }
        let assumed = faults.list.iter().filter(|fault| fault.is_assumed()).count();
        if assumed > 0 {
            let text = format!(
                "Assumed, since the logs don't tell the cause: {}. Other faults would have the same symptom, \
                 so these runs prove nothing about the cause.",
                counted(assumed as u64, "fault")
            );
            page.paragraph(&text, ODD);
        }
        let (Some(hindsight), Some(deployment)) = (&self.hindsight, &self.deployment) else {
            let text = "So the scenario misses something, and there is no advice. Correct what it marks as \
                assumed, or add the logs of more members. Then try `squall run` and `squall advise` with \
                it.";
            return page.paragraph(text, Style::new());
        };
        page.heading("Would have helped", &format!("for all servers of {}", incident.system.name()));
        hindsight.fill(deployment, page);
        if let Some(longest) = incident.survived_stalls.last() {
            let text = format!(
                "Your timers rode out {} of up to {}, which count against shorter timers. The scenario \
                 ends with the longest.",
                counted(incident.survived_stalls.len() as u64, "stall"),
                short_ns(longest.nanos())
            );
            page.paragraph(&text, Style::new());
        }
        page.paragraph(
            &format!(
                "`squall advise {file}` shows all timers that were tried, and which suit in the long run."
            ),
            FAINT,
        );
    }
}

const fn comes_back(with_symptom: u64, runs: u64) -> bool {
    with_symptom * ONE_IN >= runs
}

/// Whether the symptom is frequent enough in the first runs that more runs would not change the verdict.
fn surely_comes_back(with_symptom: u64, runs: u64) -> bool {
    Interval::of_rate(with_symptom, runs, BEYOND_DOUBT).low > 1.0 / ONE_IN as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(1);

    fn outages(outages: u64, seconds: u64) -> Symptom {
        Symptom { outages, without_leader_ns: Duration::from_secs(seconds).nanos(), ..Symptom::default() }
    }

    #[test]
    fn a_run_has_to_lose_its_leader_about_as_often_and_for_about_as_long() {
        let real = outages(2, 9);
        let numbers = (0..10).filter(|number| real.is_in(outages(*number, 9), TIMEOUT));
        assert_eq!(Vec::from_iter(numbers), [1, 2, 3, 4]);

        let seconds = (0..30).filter(|seconds| real.is_in(outages(2, *seconds), TIMEOUT));
        assert_eq!(Vec::from_iter(seconds), Vec::from_iter(4..=19));
    }

    #[test]
    fn failed_writes_always_have_to_show_and_campaigns_only_without_an_outage() {
        for plain in [outages(0, 0), outages(1, 2)] {
            let writes = Symptom { failed_writes: true, ..plain };
            assert!(writes.is_in(writes, TIMEOUT) && plain.is_in(writes, TIMEOUT));
            assert!(!writes.is_in(plain, TIMEOUT));

            let campaigns = Symptom { campaigns_in_vain: true, ..plain };
            assert!(campaigns.is_in(campaigns, TIMEOUT));
            assert_eq!(campaigns.is_in(plain, TIMEOUT), plain.outages > 0);
        }
    }

    #[test]
    fn a_symptom_comes_back_with_one_run_in_ten() {
        assert!(comes_back(10, 100) && comes_back(1, 10));
        assert!(!comes_back(9, 100) && !comes_back(0, 1));
    }

    #[test]
    fn a_rare_symptom_gets_all_seeds() {
        // A symptom that one run in ten has is in eight of twenty less than once in a thousand times.
        assert!(surely_comes_back(8, FIRST_SEEDS));
        assert!(!surely_comes_back(7, FIRST_SEEDS));
        assert!(!surely_comes_back(0, FIRST_SEEDS));
    }
}

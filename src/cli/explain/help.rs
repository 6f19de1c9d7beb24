//! Measures that an operator can take, tried over the same seeds and ranked by effect.

use crate::advise::{Measure, Runs, measures};
use crate::cli::Output;
use crate::cli::options::Jobs;
use crate::report::Report;
use crate::report::format::{counted, percent, short};
use crate::report::page::{FAINT, GOOD, ODD, Page};
use crate::report::times::short_ns;
use crate::runner::paired_runs;
use serde_json::{Value, json};
use squall_core::plan::{Implementation, Plan};
use squall_core::time::Time;
use squall_language::adapters;

/// Minimum and default number of seeds for each measure.
const SEEDS: (u64, u64) = (10, 20);

/// The usual and the maximum number of events of all trials together: a few seconds, and half a minute.
const EVENTS: (u64, u64) = (40_000_000, 150_000_000);

/// An event takes about this many times as long with a module or openraft as with Squall's Raft.
const GUEST_COST: u64 = 30;

/// How many of the measures that help are shown.
const SHOWN: usize = 5;

/// The results of all trials.
pub(super) struct Help {
    seeds: u64,
    first: u64,
    present: Runs,
    /// The measures that help, best first.
    helps: Vec<(Measure, Runs)>,
    /// The measures that don't help, or make something worse.
    others: Vec<Measure>,
}

/// Tries each measure, starting at the plan's seed. None if there is no outage to help against, or the runs would take too long.
pub(super) fn tried(
    plan: &Plan,
    report: &Report,
    seeds: Option<u64>,
    jobs: Jobs,
    output: &Output,
) -> Option<Help> {
    let usual_start = plan.cluster.raft.election_timeout.1.saturating_mul(2);
    let is_outage =
        report.outages.iter().any(|outage| outage.from > Time::ZERO || outage.length > usual_start);
    let all = if is_outage && seeds != Some(0) { measures(plan, report) } else { Vec::new() };
    if all.is_empty() {
        return None;
    }
    let is_slow = matches!(plan.cluster.implementation, Implementation::Guest(guest) if adapters::usual() != Some(guest.name));
    let runs = all.len() as u64 + 1;
    let each = report.events.max(1).saturating_mul(runs * if is_slow { GUEST_COST } else { 1 });
    let affordable = (EVENTS.0 / each).clamp(SEEDS.0, SEEDS.1);
    if seeds.is_none() && each.saturating_mul(affordable) > EVENTS.1 {
        let runs = runs * affordable;
        output.diagnose(&format_args!(
            "help: --trials {affordable} finds out what would have helped, in {runs} more runs"
        ));
        return None;
    }
    let seeds = seeds.unwrap_or(affordable);
    let plans: Vec<&Plan> = [plan].into_iter().chain(all.iter().map(|measure| &measure.plan)).collect();
    let mut came_to = paired_runs(plan, &plans, (plan.seed, seeds), jobs.threads(), true)?;
    let present = came_to.remove(0);
    let count = all.len();
    let (mut helps, others): (Vec<_>, Vec<_>) =
        all.into_iter().zip(came_to).partition(|(_, runs)| runs.helps(&present, count));
    helps.sort_by_key(|(_, runs)| runs.mean_unserved());
    let others = others.into_iter().map(|(measure, _)| measure).collect();
    Some(Help { seeds, first: plan.seed, present, helps, others })
}

impl Page<'_> {
    /// Prints which measures help and which don't.
    pub(super) fn help(&mut self, help: &Help) {
        let Help { seeds, first, present, helps, others } = help;
        self.heading(
            "What would have helped",
            &format!("means of {} from {first} on, one change at a time", counted(*seeds, "seed")),
        );
        for (measure, runs) in helps.iter().take(SHOWN) {
            self.paragraph(&effect(measure, runs, present), GOOD);
        }
        if helps.is_empty() {
            self.paragraph("Nothing that was tried clearly helps.", ODD);
        }
        if *seeds < SEEDS.0 {
            self.paragraph("So few runs can miss even a large gain: use --trials 20.", ODD);
        }
        let less = helps.iter().skip(SHOWN).map(|(measure, _)| measure);
        self.measures("Helps less", less);
        self.measures("Did not clearly help, or made something worse", others.iter());
    }

    /// Names these measures, if there are any.
    fn measures<'a>(&mut self, label: &str, measures: impl Iterator<Item = &'a Measure>) {
        let names: Vec<&str> = measures.map(|measure| measure.name.as_str()).collect();
        if !names.is_empty() {
            self.paragraph(&format!("{label}: {}.", names.join("; ")), FAINT);
        }
    }
}

/// The effect of a measure, in a sentence.
fn effect(measure: &Measure, runs: &Runs, present: &Runs) -> String {
    let time = |nanos: f64| short_ns(nanos.max(0.0) as u64);
    let spared = runs.spared(present).map_or(String::new(), |spared| {
        format!(" (saves {} to {}, with 95 % confidence)", time(spared.low), time(spared.high))
    });
    let served = match (runs.served(), present.served()) {
        (Some(now), Some(before)) if percent(now) != percent(before) => {
            format!("; clients served {} instead of {}", percent(now), percent(before))
        }
        _ => String::new(),
    };
    let [now, before] = [runs, present].map(|runs| format!("{:.1}", runs.mean_elections()));
    let elections =
        if now == before { String::new() } else { format!("; {now} elections instead of {before}") };
    format!(
        "With {}: outages per run last {} instead of {}{spared}{elections}{served}.",
        measure.name,
        short(runs.mean_unserved()),
        short(present.mean_unserved())
    )
}

/// The results as JSON.
pub(super) fn value(help: &Help) -> Value {
    let helps = help.helps.iter().map(|(measure, runs)| {
        let spared = runs.spared(&help.present).map(|spared| [spared.low, spared.high]);
        json!({ "with": measure.name, "runs": runs.means(), "spared_ns": spared })
    });
    json!({
        "seeds": help.seeds,
        "first_seed": help.first.to_string(),
        "present": help.present.means(),
        "helps": helps.collect::<Vec<_>>(),
        "no_help": help.others.iter().map(|measure| &measure.name).collect::<Vec<_>>(),
    })
}

//! Measures that an operator can take, tried over the same seeds and ranked.

use super::answer::Question;
use super::budget::Budget;
use super::remedy_runs::{Request, try_all};
use crate::advise::{FEW_SEEDS, Goal, Ranking, Remedy, Rollout, Threads, Trials, Trouble, remedies};
use crate::files::was_interrupted;
use crate::render::page::{FAINT, GOOD, ODD, Page};
use crate::render::times::short_mean;
use serde_json::{Value, json};
use squall_core::plan::Plan;
use squall_judges::report::ExtendedReport;
use squall_judges::report::format::{counted, percent, short};
use squall_language::scenario;

/// Minimum and default number of seeds for each measure.
const FEWEST_SEEDS: u64 = 10;
const USUAL_SEEDS: u64 = 20;

/// For a real system, the measures leave one in this many events for the rehearsal of other timers.
const PART_FOR_ROLLOUTS: u64 = 5;

/// How many of the measures that help are shown.
const SHOWN: usize = 3;

/// Number of characters for the names of the measures that don't help.
const ROOM: usize = 90;

/// Stands beside shorter timeouts, whose price the scenario does not show.
const TRADE: &str = "That is a trade, and those stalls are assumed. First count your leader's pauses and syncs \
                     of over a second in a day, and give that number to `squall advise --stalls`.";

/// Follows that for a real system, for which `squall advise` has figures of its own.
const BEFORE_ROLLOUT: &str = "Its figures differ from these: it simulates which stalls depose a leader, while \
                              these count all that could. If your machines may stall more often, keep your \
                              timers. Otherwise:";

/// Stands in place of a rollout that the budget did not last for.
const UNREHEARSED: &str = "Changing timers one server at a time can be unsafe. Rehearsing that needs too many \
                           runs; `--trials 10` makes them, and gives the settings.";

/// The results of all trials.
pub(crate) struct Help {
    seeds: u64,
    first: u64,
    /// The rate of operations in the trials is that of the scenario, divided by this.
    load_divisor: u64,
    ranking: Ranking,
    /// For each measure that helps, the way to it if it changes the timers of a real system.
    rollouts: Vec<Option<Rollout>>,
    /// The places of the measures whose rollout the budget did not last for.
    unrehearsed: Vec<usize>,
}

/// Tries the measures, with seeds from the plan's own on. Returns none if the run had no trouble, or if no
/// number of trials was asked for and the budget is too small; `hint` then gets a line of help.
pub(super) fn tried(
    plan: &Plan,
    report: &ExtendedReport,
    Question { trials: asked_seeds, threads, is_for_programs, .. }: Question,
    budget: &Budget,
    hint: &dyn Fn(&str),
) -> Option<Help> {
    let goal = Goal::of_run(plan, report).filter(|_| asked_seeds != Some(0))?;
    let hurries = asked_seeds.is_none();
    let budget = if hurries { budget } else { &budget.unlimited() };

    // Each seed takes a run for each measure, and one without any. It is not worth beginning unless a few
    // can have one seed, and the best enough for a verdict.
    let runs_per_seed = remedies(plan, report, &[]).len() as u64 + 1;
    let affordable_runs = budget.left() / budget.run;
    if affordable_runs < runs_per_seed.min(SHOWN as u64) + 2 * goal.fewest_seeds() {
        let runs = runs_per_seed * FEWEST_SEEDS;
        hint(&format!("help: --trials {FEWEST_SEEDS} finds out what would have helped, in {runs} more runs"));
        return None;
    }

    // After a failure most measures drop out at once, which leaves more seeds for the others.
    let usual_seeds = if goal.must_pass { USUAL_SEEDS } else { affordable_runs * 3 / 4 / runs_per_seed };
    let seeds = asked_seeds.unwrap_or(usual_seeds.clamp(FEWEST_SEEDS, USUAL_SEEDS));
    let for_rollouts = if plan.extras.system.is_some() { budget.left() / PART_FOR_ROLLOUTS } else { 0 };
    let request = Request { plan, goal, seeds, hurries, threads, budget };
    let (race, thinning) = budget.keeping(for_rollouts, || try_all(request, report))?;
    let load_divisor = thinning.map_or(1, |thinning| thinning.divisor);
    let seeds = race.present.seeds();
    let ranking = Ranking::new(race);

    // A rehearsal takes many runs, so a reader waits only for those that are shown.
    let laboratory = Threads::new(plan, threads, true).within(budget.left());
    let shown = shown(&ranking.helps);
    let hidden = (0..ranking.helps.len()).filter(|place| is_for_programs && !shown.contains(place));
    let mut rollouts: Vec<Option<Rollout>> = ranking.helps.iter().map(|_| None).collect();
    let mut unrehearsed = Vec::new();
    for place in shown.iter().copied().chain(hidden) {
        match Rollout::of_timers(plan, &ranking.helps[place].0.measure.plan, &laboratory) {
            Some(rollout) => rollouts[place] = rollout,
            None if was_interrupted() => return None,
            None => unrehearsed.push(place),
        }
    }
    budget.spend(budget.left() - laboratory.events_left());

    Some(Help { seeds, first: plan.seed, load_divisor, ranking, rollouts, unrehearsed })
}

/// The places of the measures that a reader gets to see. Of several that are alike, only the best is shown.
fn shown(helps: &[(Remedy, Trials)]) -> Vec<usize> {
    let is_new = |&place: &usize| helps[..place].iter().all(|(better, _)| !helps[place].0.repeats(better));
    (0..helps.len()).filter(is_new).take(SHOWN).collect()
}

impl Help {
    /// Number of measures that help.
    pub(crate) const fn count(&self) -> usize {
        self.ranking.helps.len()
    }

    /// A sentence for the user if the scenario with the measure at this place fails with its own seed.
    pub(crate) fn remaining_failure(&self, place: usize) -> Option<String> {
        let (_, trials) = self.ranking.helps.get(place).filter(|_| self.ranking.goal.must_pass)?;
        let reason = trials.first_failure()?;
        Some(format!("with this measure seed {} still fails: {reason}", self.first))
    }

    /// The text of the scenario with the measure at this place of the ranking.
    pub(crate) fn scenario(&self, place: usize) -> Option<String> {
        let measure = &self.ranking.helps.get(place)?.0.measure;
        let plan = Plan { about: format!("With {}.", measure.name), found: None, ..measure.plan.clone() };
        Some(format!(
            "// Made by `squall explain`. The measure names the nodes and times of seed {}.\n{}",
            self.first,
            scenario::write(&plan)
        ))
    }
}

impl Page<'_> {
    /// Prints the best measures with their prices, and names some that don't help.
    pub(super) fn help(&mut self, help: &Help) {
        let Help { seeds, first, load_divisor, ranking, rollouts, unrehearsed } = help;
        self.heading(
            "What would have helped",
            &format!("means of {}, from seed {first} on", counted(*seeds, "run")),
        );

        if let Some(caveat) = caveat(ranking) {
            self.paragraph(&caveat, ODD);
        }

        let helps = &ranking.helps;
        let shown = shown(helps);
        for place in &shown {
            let (remedy, trials) = &helps[*place];
            let name = &remedy.measure.name;
            let effect = effect(trials, ranking, *first);
            let price = remedy.price.words();
            let style = if ranking.goal.must_pass && !trials.always_pass() { ODD } else { GOOD };
            self.paragraph(&format!("{}. With {name}: {effect}. Price: {price}.", place + 1), style);
            if remedy.price.shortens_timeouts() {
                let has_rollout = rollouts[*place].is_some();
                self.paragraph(
                    &if has_rollout { format!("{TRADE} {BEFORE_ROLLOUT}") } else { TRADE.into() },
                    ODD,
                );
            }
            if let Some(rollout) = &rollouts[*place] {
                rollout.fill(self);
            } else if unrehearsed.contains(place) {
                self.paragraph(UNREHEARSED, ODD);
            }
        }

        if *seeds < ranking.goal.fewest_seeds() {
            self.paragraph("So few runs can miss even a large gain: use --trials 20.", ODD);
        }
        let rest = rest(ranking, helps.len() - shown.len());
        if !rest.is_empty() {
            self.paragraph(&rest, FAINT);
        }
        if *load_divisor > 1 {
            let text = format!(
                "These runs had 1/{load_divisor} of the load, checked against all of it with seed {first}. \
                 `--trials {seeds}` uses all."
            );
            self.paragraph(&text, FAINT);
        }
    }
}

/// What a reader has to know before the measures: that none is enough, or that passing may be luck.
fn caveat(Ranking { goal, present, helps, left_out, .. }: &Ranking) -> Option<String> {
    let tried = if left_out.is_empty() { "tried" } else { "tried in full" };
    if !goal.must_pass {
        return helps.is_empty().then(|| format!("Nothing that was {tried} clearly helps."));
    }
    if !helps.iter().any(|(_, trials)| trials.always_pass()) {
        return Some(format!("Nothing that was {tried} makes the run pass with every seed."));
    }

    let failures = present.seeds() - present.passes();
    let enough = (present.seeds() * FEWEST_SEEDS).div_ceil(failures.max(1)).min(10_000);
    (failures < FEW_SEEDS).then(|| {
        format!(
            "Only {} failed, so a measure may pass by luck: use --trials {enough}.",
            counted(failures, "seed")
        )
    })
}

/// The first of the measures that don't help, and the flags for all that is not shown. `helping` is the
/// number of measures that help, but are not shown.
fn rest(Ranking { goal, helps, others, left_out, .. }: &Ranking, helping: usize) -> String {
    let mut length = 0;
    let fits = |name: &&str| {
        length += name.len() + 2;
        length <= ROOM
    };
    let names: Vec<&str> =
        others.iter().map(|remedy| remedy.measure.name.as_str()).take_while(fits).collect();
    let more = others.len() - names.len();

    let mut sentences = Vec::new();
    if !names.is_empty() {
        let more = if more > 0 { format!("; {more} more") } else { String::new() };
        let label = if goal.must_pass { "Tried, but not enough" } else { "No clear help" };
        sentences.push(format!("{label}: {}{more}.", names.join("; ")));
    }
    if helping > 0 {
        sentences
            .push(format!("--json has {helping} more that {}.", if helping == 1 { "helps" } else { "help" }));
    }
    if !left_out.is_empty() {
        let measures = counted(left_out.len() as u64, "measure");
        sentences.push(format!("{measures} needed too many runs; `--trials {FEWEST_SEEDS}` tries all."));
    }
    if !helps.is_empty() {
        sentences.push("`--out FILE` writes measure 1 as a scenario.".into());
    }
    sentences.join(" ")
}

/// The worst group is news only if it waits more than this many times as long as everybody.
const CLEARLY_LONGER: f64 = 1.5;

/// The figures that a measure changes. `seed` is the explained one.
fn effect(trials: &Trials, ranking: &Ranking, seed: u64) -> String {
    let present = &ranking.present;
    let time = |nanos: f64| if nanos < 1.0 { "0s".into() } else { short_mean(nanos) };
    let mut figures = Vec::new();
    if ranking.goal.must_pass {
        let before =
            if present.passes() > 0 { format!(" instead of {}", present.passes()) } else { String::new() };
        figures.push(format!("passes in {} of {}{before}", trials.passes(), counted(trials.seeds(), "seed")));
        if trials.passes() > 0 && trials.first_failure().is_some() {
            figures.push(format!("but not with seed {seed}"));
        }
    }
    let mut add = |prefix: &str, suffix: &str, [now, before]: [String; 2]| {
        if now != before {
            figures.push(format!("{prefix}{now}{suffix} instead of {before}"));
        }
    };

    if ranking.goal.trouble == Trouble::Lag {
        add("members lag for ", "", [trials.lagging(), present.lagging()].map(time));
        return figures.join(", ");
    }

    let now = trials.runs();
    let before = present.runs();
    let label = if before.served().is_some() { "mean downtime " } else { "mean time without a leader " };
    let outages = [now.mean_unserved(), before.mean_unserved()];
    add(label, "", outages.map(|mean| if mean.nanos() == 0 { time(0.0) } else { short(mean) }));
    if let (Some(now), Some(before)) = (now.served(), before.served()) {
        add("", " served", [now, before].map(percent));
    }
    if present.worst_group() > before.mean_unserved().nanos() as f64 * CLEARLY_LONGER {
        add("the worst group waits ", "", [trials.worst_group(), present.worst_group()].map(time));
    }
    figures.join(", ")
}

/// The results as JSON.
pub(super) fn value(help: &Help) -> Value {
    let Ranking { goal, present, helps, others, left_out } = &help.ranking;
    let change = |before: u64, after: u64| json!({ "before": before, "after": after });
    let helps = helps.iter().zip(&help.rollouts).map(|((Remedy { measure, price, .. }, trials), rollout)| {
        let spared = trials.runs().spared(&present.runs()).map(|spared| [spared.low, spared.high]);
        json!({
            "with": measure.name,
            "runs": means(trials),
            "spared_ns": spared,
            "rollout": rollout,
            "price": {
                "text": price.words(),
                "failover_ns": price.failover.map(|(old, new)| change(old.nanos(), new.nanos())),
                "failures_tolerated": price.tolerated.map(|(old, new)| change(old.into(), new.into())),
            },
        })
    });
    json!({
        "seeds": help.seeds,
        "first_seed": help.first.to_string(),
        "load_divisor": help.load_divisor,
        "ranked_by": if goal.trouble == Trouble::Lag { "lag" } else { "service" },
        "must_pass": goal.must_pass,
        "present": means(present),
        "helps": helps.collect::<Vec<_>>(),
        "left_out": left_out.iter().map(|remedy| &remedy.measure.name).collect::<Vec<_>>(),
        "unrehearsed": help.unrehearsed.iter().map(|place| &help.ranking.helps[*place].0.measure.name).collect::<Vec<_>>(),
        "no_help": others.iter().map(|remedy| &remedy.measure.name).collect::<Vec<_>>(),
    })
}

fn means(trials: &Trials) -> Value {
    let mut means = json!(trials.runs().means());
    means["worst_group_ns"] = json!(trials.worst_group() as u64);
    means["lag_ns"] = json!(trials.lagging() as u64);
    means["messages"] = json!(trials.messages());
    means
}

//! Measures that an operator can take, tried over the same seeds and ranked.

use super::answer::Question;
use crate::advise::Runs;
use crate::experiment::metric::{CLIENT_AVAILABILITY, DOWNTIME, LEADERLESS, MEAN_LATENCY, WORST_GROUP};
use crate::experiment::{Budget, Change, Comparison, Metric, Ruling, Runner, Trial, Trials};
use crate::files::was_interrupted;
use crate::remedy::propose::measures::remedies;
use crate::remedy::search::remedy_runs::{Request, try_all};
use crate::remedy::{FEW_SEEDS, Goal, Ranking, Remedy, Rollout, Stalls, TimerCosts, Trouble};
use crate::render::page::{FAINT, GOOD, ODD, Page};
use serde_json::{Value, json};
use squall_core::plan::Plan;
use squall_judges::report::ExtendedReport;
use squall_judges::report::format::counted;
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

/// Stands beside shorter timeouts, whose cost the scenario does not show.
const TRADE: &str = "This trade-off assumes that leaders stall for over a second once a day. \
                     `squall advise` allows one needless election a day; give it your own count with `--stalls`.";

/// The costs of timers are simulated with the seeds that `squall advise` takes, or with fewer if each setting
/// would take more than this many events.
const TIMER_SEEDS: u64 = 100;
const EVENTS_FOR_TIMERS: u64 = 400_000;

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
    /// The places of the measures that a reader gets to see.
    shown: Vec<usize>,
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
    let runner = match asked_seeds {
        None => Runner::new(threads, true).within(budget.clone()),
        Some(_) => Runner::new(threads, true).exhaustive(),
    };

    // Each seed takes a run for each measure, and one without any. It is not worth beginning unless a few
    // can have one seed, and the best enough for a verdict.
    let runs_per_seed = remedies(plan, report, &[]).len() as u64 + 1;
    let affordable_runs = runner.budget.left() / budget.run;
    if affordable_runs < runs_per_seed.min(SHOWN as u64) + 2 * goal.fewest_seeds() {
        let runs = runs_per_seed * FEWEST_SEEDS;
        hint(&format!("help: --trials {FEWEST_SEEDS} finds out what would have helped, in {runs} more runs"));
        return None;
    }

    // After a failure most measures drop out at once, which leaves more seeds for the others.
    let usual_seeds = if goal.must_pass { USUAL_SEEDS } else { affordable_runs * 3 / 4 / runs_per_seed };
    let seeds = asked_seeds.unwrap_or(usual_seeds.clamp(FEWEST_SEEDS, USUAL_SEEDS));
    let part = if plan.extras.system.is_some() { PART_FOR_ROLLOUTS } else { u64::MAX };
    let racing = &runner.within(runner.budget.keeping_one_in(part));
    let (race, thinning) = try_all(Request { plan, goal, seeds, runner: racing }, report)?;
    let load_divisor = thinning.map_or(1, |thinning| thinning.divisor);
    let seeds = race.present.seeds();

    let symptoms = report.expectations.iter().filter(|expected| expected.expectation.demands_trouble());
    let mut ranking = Ranking::new(race, &Vec::from_iter(symptoms.map(|expected| expected.text.as_str())));

    // Trials and rehearsals take many runs, so a reader waits only for those that are shown.
    let shown = shown(&ranking.helps, report);
    let mut present_timers = None;
    let hidden = (0..ranking.helps.len()).filter(|place| is_for_programs && !shown.contains(place));
    let mut rollouts: Vec<Option<Rollout>> = ranking.helps.iter().map(|_| None).collect();
    let mut unrehearsed = Vec::new();
    for place in shown.iter().copied().chain(hidden) {
        let Remedy { measure, cost, .. } = &mut ranking.helps[place].0;
        if cost.timeouts.is_some()
            && let Some(before) = present_timers.get_or_insert_with(|| timer_costs(plan, &runner))
            && let Some(after) = timer_costs(&measure.plan, &runner)
        {
            cost.add_trials(before, &after);
        }
        match Rollout::of_timers(plan, &measure.plan, &runner) {
            Some(rollout) => rollouts[place] = rollout,
            None if was_interrupted() => return None,
            None => unrehearsed.push(place),
        }
    }

    Some(Help { seeds, first: plan.seed, load_divisor, ranking, shown, rollouts, unrehearsed })
}

/// Simulates the costs of a plan's timers; `None` if it has too few voters to fail over, or if even a few
/// seeds would take too long.
fn timer_costs(plan: &Plan, runner: &Runner) -> Option<TimerCosts> {
    if plan.cluster.voters < 3 {
        return None;
    }
    let affordable = EVENTS_FOR_TIMERS / TimerCosts::cost_per_seed(plan, 0).max(1);
    if affordable < FEW_SEEDS && runner.stops_early {
        return None;
    }
    let seeds = 0..affordable.clamp(FEW_SEEDS, TIMER_SEEDS);
    TimerCosts::measure(plan, Stalls::of(plan, None), &seeds, &runner.within(Budget::unlimited(1)))
}

/// The places of the measures that a reader gets to see. Of several that are alike, only the best is shown.
fn shown(helps: &[(Remedy, Trials)], report: &ExtendedReport) -> Vec<usize> {
    // The first fault may have set off the others. And a last resort may be all that really ends the trouble.
    let aimed_at = |fault| helps.iter().position(|(remedy, _)| remedy.is_aimed_at(fault));
    let at_first_fault = report.faults.iter().filter_map(|fault| fault.from_ns.zip(aimed_at(fault))).min();
    let loss = |place: usize| helps[place].1.mean(Trial::loss);
    let far_better = (0..helps.len()).find(|&place| loss(place) < loss(0) / 2.0);

    let is_new = |&place: &usize| helps[..place].iter().all(|(better, _)| !helps[place].0.repeats(better));
    let at_first_fault = at_first_fault.map(|(_, place)| place);
    let mut shown: Vec<usize> =
        (0..helps.len()).filter(|place| is_new(place) || at_first_fault == Some(*place)).collect();
    shown.sort_by_key(|&place| ![Some(0), at_first_fault, far_better].contains(&Some(place)));
    shown.truncate(SHOWN);
    shown.sort_unstable();
    shown
}

impl Help {
    /// Number of measures that help.
    pub(crate) const fn count(&self) -> usize {
        self.ranking.helps.len()
    }

    /// A sentence for the user if the scenario with the measure at this place fails with its own seed.
    pub(crate) fn remaining_failure(&self, place: usize) -> Option<String> {
        let (_, trials) = self.ranking.helps.get(place)?;
        let reason = trials.first_failure()?;
        let still = if self.ranking.goal.must_pass { " still" } else { "" };
        Some(format!("with this remedy seed {}{still} fails: {reason}", self.first))
    }

    /// The text of the scenario with the measure at this place of the ranking.
    pub(crate) fn scenario(&self, place: usize) -> Option<String> {
        let measure = &self.ranking.helps.get(place)?.0.measure;
        let plan = Plan { about: format!("With {}.", measure.name), found: None, ..measure.plan.clone() };
        Some(format!(
            "// Made by `squall explain`. The remedy names the nodes and times of seed {}.\n{}",
            self.first,
            scenario::write(&plan)
        ))
    }
}

impl Page<'_> {
    /// Prints the best measures with their costs, and names some that don't help.
    pub(super) fn help(&mut self, help: &Help) {
        let Help { seeds, first, load_divisor, ranking, shown, rollouts, unrehearsed } = help;
        self.heading(
            "What would have helped",
            &format!("means of {}, from seed {first} on", counted(*seeds, "run")),
        );

        if let Some(caveat) = caveat(ranking) {
            self.paragraph(&caveat, ODD);
        }

        let helps = &ranking.helps;
        for place in shown {
            let (remedy, trials) = &helps[*place];
            let name = &remedy.measure.name;
            let comparison = Comparison::new(&ranking.present, trials);
            let effect = effect(trials, &comparison, ranking, *first);
            let cost = remedy.cost.words();
            let worse = comparison.side_effects().map_or(String::new(), |worse| format!(" {worse}"));
            let style = if ranking.goal.must_pass && !trials.always_pass() { ODD } else { GOOD };
            self.paragraph(&format!("{}. With {name}: {effect}. Cost: {cost}.{worse}", place + 1), style);
            if remedy.cost.shortens_timeouts() {
                self.paragraph(TRADE, ODD);
            }
            if let Some(rollout) = &rollouts[*place] {
                rollout.fill(self);
            } else if unrehearsed.contains(place) {
                self.paragraph(UNREHEARSED, ODD);
            }
        }

        if let Some((name, failure)) = ranking.against_expectations.first() {
            self.paragraph(&format!("Service is better with {name}, but then {}.", failure.words()), ODD);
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
fn caveat(Ranking { goal, present, helps, left_out, against_expectations, .. }: &Ranking) -> Option<String> {
    let tried = if left_out.is_empty() { "tried" } else { "tried in full" };
    if !goal.must_pass {
        let and_keeps = if against_expectations.is_empty() { "" } else { " and keeps your expectations" };
        return helps.is_empty().then(|| format!("Nothing that was {tried} clearly helps{and_keeps}."));
    }
    if !helps.iter().any(|(_, trials)| trials.always_pass()) {
        return Some(format!("Nothing that was {tried} makes the run pass with every seed."));
    }

    let failures = present.failed();
    let enough = (present.seeds() * FEWEST_SEEDS).div_ceil(failures.max(1)).min(10_000);
    (failures < FEW_SEEDS).then(|| {
        format!(
            "Only {} failed, so a remedy may pass by luck: use --trials {enough}.",
            counted(failures, "seed")
        )
    })
}

/// The first of the measures that don't help, and the flags for all that is not shown. `helping` is the
/// number of measures that help, but are not shown.
fn rest(
    Ranking { goal, helps, others, left_out, against_expectations, .. }: &Ranking,
    helping: usize,
) -> String {
    let mut length = 0;
    let fits = |name: &&str| {
        length += name.len() + 2;
        length <= ROOM
    };
    let useless = others.iter().map(|remedy| remedy.measure.name.as_str());
    let useless = useless.filter(|name| against_expectations.iter().all(|(other, _)| other != name));
    let names: Vec<&str> = useless.clone().take_while(fits).collect();
    let more = useless.count() - names.len();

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
        let remedies =
            format!("{} {}", left_out.len(), if left_out.len() == 1 { "remedy" } else { "remedies" });
        sentences.push(format!("{remedies} needed too many runs; `--trials {FEWEST_SEEDS}` tries all."));
    }
    if !helps.is_empty() {
        sentences.push("`--out FILE` writes remedy 1 as a scenario.".into());
    }
    sentences.join(" ")
}

/// What a measure gains. `seed` is the explained one.
fn effect(trials: &Trials, comparison: &Comparison, ranking: &Ranking, seed: u64) -> String {
    let present = &ranking.present;
    let mut figures = Vec::new();
    if ranking.goal.must_pass || trials.first_failure().is_some() && comparison.new_failures.is_empty() {
        let before =
            if present.passes() > 0 { format!(" instead of {}", present.passes()) } else { String::new() };
        figures.push(format!("passes in {} of {}{before}", trials.passes(), counted(trials.seeds(), "seed")));
        if trials.passes() > 0 && trials.first_failure().is_some() {
            figures.push(format!("but not with seed {seed}"));
        }
    }

    if ranking.goal.trouble == Trouble::Lag {
        let [old, new] = [present, trials].map(|runs| DOWNTIME.text(runs.mean(|trial| trial.lagging)));
        figures.push(format!("members lag for {new} instead of {old}"));
        return figures.join(", ");
    }

    // Without clients, or if their waits were too short to be outages, other metrics show the gain.
    let gains = |metrics: &[Metric]| -> Vec<String> {
        let changes = comparison.metrics.iter().filter(|change| metrics.contains(&change.metric));
        changes
            .filter(|change| change.shows() && change.values.ruling != Ruling::Worse)
            .map(Change::words)
            .collect()
    };
    let of_service = gains(&[DOWNTIME, CLIENT_AVAILABILITY, WORST_GROUP]);
    figures.extend(if of_service.is_empty() { gains(&[MEAN_LATENCY, LEADERLESS]) } else { of_service });
    figures.join(", ")
}

/// The results as JSON.
pub(super) fn value(help: &Help) -> Value {
    let Ranking { goal, present, helps, others, against_expectations, left_out } = &help.ranking;
    let change = |before: u64, after: u64| json!({ "before": before, "after": after });
    let helps = helps.iter().zip(&help.rollouts).map(|((Remedy { measure, cost, .. }, trials), rollout)| {
        let spared = Runs::new(trials).spared(&Runs::new(present)).map(|spared| [spared.low, spared.high]);
        json!({
            "with": measure.name,
            "runs": means(trials),
            "spared_ns": spared,
            "comparison": Comparison::new(present, trials),
            "rollout": rollout,
            "price": {
                "text": cost.words(),
                "failover_ns": cost.failover.map(|(old, new)| change(old, new)),
                "failures_tolerated": cost.tolerated.map(|(old, new)| change(old.into(), new.into())),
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
        "against_expectations": against_expectations,
        "no_help": others.iter().map(|remedy| &remedy.measure.name).collect::<Vec<_>>(),
    })
}

fn means(trials: &Trials) -> Value {
    let mut means = json!(Runs::new(trials).means());
    means["worst_group_ns"] = json!(trials.mean(|trial| trial.worst_group.unwrap_or(0)) as u64);
    means["lag_ns"] = json!(trials.mean(|trial| trial.lagging) as u64);
    means["messages"] = json!(trials.mean(|trial| trial.traffic.map_or(0, |traffic| traffic.frames_sent)));
    means
}

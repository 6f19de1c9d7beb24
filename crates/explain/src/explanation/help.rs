//! Measures that an operator can take, tried over the same seeds and ranked.

use super::answer::Question;
use crate::advise::{Means, spared_downtime};
use crate::remedy::propose::measures::remedies;
use crate::remedy::propose::options_and_timers::missing_features;
use crate::remedy::search::contest::{Contest, confirm};
use crate::remedy::search::race::Track;
use crate::remedy::search::remedy_runs::{Request, try_all};
use crate::remedy::search::shift::Shift;
use crate::remedy::{
    Assessment, Assessor, Check, Evidence, FEW_SEEDS, FRESH_SEEDS, Goal, MOST_FRESH_SEEDS, Ranking, Remedy,
    Stalls, Trouble,
};
use serde_json::{Value, json};
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_experiment::{Budget, Comparison, Runner, Trial, Trials, Yardstick};
use squall_judges::format::counted;
use squall_language::scenario;
use squall_render::page::{FAINT, ODD, Page, listed};
use squall_report::Report;
use squall_system::files::was_interrupted;
use std::collections::BTreeMap;

/// Minimum and default number of seeds for each measure.
const FEWEST_SEEDS: u64 = 10;
const USUAL_SEEDS: u64 = 20;

/// For a real system, the measures leave one in this many events for the rehearsal of other timers.
const PART_FOR_ROLLOUTS: u64 = 5;

/// How many of the measures that help are shown.
const SHOWN: usize = 3;

/// Number of characters for the names of the measures that don't help.
const ROOM: usize = 90;

/// The remedies that are shown get fresh seeds. If none holds, the next ones do, up to this many times.
const ATTEMPTS: usize = 2;

/// The results of all trials.
pub struct Help {
    seeds: u64,
    first: u64,
    /// The rate of operations in the trials is that of the scenario, divided by this.
    load_divisor: u64,
    ranking: Ranking,
    /// How many of the first measures a reader gets to see.
    shown: usize,
    /// The assessments of these, and for programs those of all measures that help, by their places.
    assessments: BTreeMap<usize, Assessment>,
    /// The names of the remedies that don't help if all faults come later, and by how much later.
    accidents: (Vec<String>, Duration),
    /// A remedy that needs a feature which the implementation lacks.
    missing_feature: Option<Assessment>,
}

/// Tries the measures, with seeds from the plan's own on. Returns none if the run had no trouble, or if no
/// number of trials was asked for and the budget is too small; `hint` then gets a line of help.
pub(super) fn tried(
    plan: &Plan,
    report: &Report,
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
    let part = if plan.cluster.system.is_some() { PART_FOR_ROLLOUTS } else { u64::MAX };
    let racing = &runner.within(runner.budget.keeping_one_in(part));
    let (race, mut runs) = try_all(Request { plan, goal, seeds, runner: racing }, report)?;
    let load_divisor = runs.thinning.map_or(1, |thinning| thinning.divisor);
    let seeds = race.present.seeds();

    // If the first seeds leave no more remedies than are shown, the later ones have had no choice to make.
    let survivors = race.entrants.iter().filter(|entrant| entrant.trials.seeds() > FEW_SEEDS).count();
    let is_chosen_early = !goal.must_pass && survivors <= SHOWN;

    let symptoms = report.expectations.iter().filter(|expected| expected.expectation.demands_trouble());
    let mut ranking = Ranking::new(race, &Vec::from_iter(symptoms.map(|expected| expected.text.as_str())));

    runs.budget = racing.budget.clone();
    let mut shift = Shift::new(plan, goal, &runs.usual, budget.run);
    let (mut evidence, places) = keep_proved(&mut ranking, report, is_chosen_early, &runs, &mut shift);
    move_to_front(&mut ranking.helps, &places);
    move_to_front(&mut evidence, &places);
    let shown = places.len();

    // Trials and rehearsals take many runs, so a reader waits only for those that are shown.
    let assessed = if is_for_programs { ranking.helps.len() } else { shown };
    let mut assessor = Assessor::new(plan, Stalls::of(plan, None), &runner);
    let mut assessments = BTreeMap::new();
    for (place, (remedy, trials)) in ranking.helps.iter().enumerate().take(assessed) {
        let mut assessment = assessor.assess(remedy, Some(&evidence[place]));
        assessment.meets_goal = assessment.meets_goal.map(|meets| meets && trials.always_pass());
        assessments.insert(place, assessment);
    }

    let missing_feature = if goal.must_pass { missing_feature(plan, &runner) } else { None };
    let accidents = (shift.accidents(), shift.by);
    let help = Help {
        seeds,
        first: plan.seed,
        load_divisor,
        ranking,
        shown,
        assessments,
        accidents,
        missing_feature,
    };
    (!was_interrupted()).then_some(help)
}

/// Puts the items at these ascending places first, so that the remedies that are shown count from 1 without a
/// gap, and have the same numbers in JSON and for `--measure`.
fn move_to_front<T>(items: &mut [T], places: &[usize]) {
    for (front, &place) in places.iter().enumerate() {
        items[front..=place].rotate_right(1);
    }
}

/// Gives fresh seeds to the remedies that would be shown. A remedy no longer counts as help if its gain is
/// not proved, or does not survive the `shift`. Returns the evidence for each that stays, and the places of
/// those to show.
fn keep_proved(
    ranking: &mut Ranking,
    report: &Report,
    is_chosen_early: bool,
    track: &dyn Track,
    shift: &mut Shift<'_>,
) -> (Vec<Evidence>, Vec<usize>) {
    let Ranking { goal, present, helps, others, .. } = ranking;
    let of_race = |(_, after): &(Remedy, Trials)| Evidence {
        goal: *goal,
        before: present.clone(),
        after: after.clone(),
        is_fresh: false,
    };
    let mut evidence: Vec<Evidence> = helps.iter().map(of_race).collect();
    for evidence in evidence.iter_mut().filter(|all| is_chosen_early && all.after_few_seeds().shows_help()) {
        *evidence = evidence.after_few_seeds();
    }

    let first = present.seeds().max(USUAL_SEEDS);
    let seeds = first..first + present.seeds().max(MOST_FRESH_SEEDS);

    let mut places = Vec::new();
    for _ in 0..ATTEMPTS {
        while let Some(accident) = shown(helps, report)
            .into_iter()
            .find(|&place| !shift.survives(&helps[place].0, &helps[place].1, present))
        {
            evidence.remove(accident);
            helps.remove(accident);
        }

        places = shown(helps, report);
        let open: Vec<usize> = places.iter().copied().filter(|&place| !evidence[place].is_fresh).collect();
        let remedies: Vec<&Remedy> = open.iter().map(|&place| &helps[place].0).collect();
        let gathered =
            Evidence::gather(&remedies, *goal, seeds.clone(), FRESH_SEEDS.max(present.seeds() / 2), track);
        for (&place, fresh) in open.iter().zip(gathered).filter(|(_, fresh)| fresh.after.seeds() > 0) {
            evidence[place] = fresh;
        }

        // The answer states one threshold for the race and the fresh seeds.
        let proofs = evidence.iter_mut().flat_map(|runs| [&mut runs.before, &mut runs.after]);
        Yardstick::align(helps.iter_mut().map(|(_, runs)| runs).chain([&mut *present]).chain(proofs));

        for place in (0..helps.len()).rev() {
            if !evidence[place].shows_help() {
                evidence.remove(place);
                others.push(helps.remove(place).0);
                places.retain(|shown| *shown != place);
                places.iter_mut().filter(|shown| **shown > place).for_each(|shown| *shown -= 1);
            }
        }
        if !places.is_empty() {
            break;
        }
    }
    (evidence, places)
}

/// The feature that the implementation lacks, if Squall's Raft fails without it and passes with it.
fn missing_feature(plan: &Plan, runner: &Runner) -> Option<Assessment> {
    let (stand_in, features) = missing_features(plan);
    if features.is_empty() {
        return None;
    }

    let run = |plans: &[&Plan], seeds| runner.runs(&stand_in, plans, seeds);
    let known = &run(&[&stand_in], 0..FEW_SEEDS)?.pop().filter(|runs| runs.passes() == 0)?;
    let ranking =
        Contest { plan: &stand_in, known, first_seed: 0, run: &run }.rank(features, FEW_SEEDS, true)?;
    let (feature, _) = ranking.helps.first()?;

    let evidence = confirm(&stand_in, feature, Goal::PASS, FEW_SEEDS, runner)?;
    let mut assessment =
        Assessor::new(&stand_in, Stalls::of(plan, None), runner).assess(feature, Some(&evidence));
    assessment.not_checked.push(Check::OwnImplementation);
    assessment.helps().then_some(assessment)
}

/// The places of the measures that a reader gets to see. Of several that are alike, only the best is shown.
fn shown(helps: &[(Remedy, Trials)], report: &Report) -> Vec<usize> {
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
    pub const fn count(&self) -> usize {
        self.ranking.helps.len()
    }

    /// A sentence for the user if the scenario with the measure at this place fails with its own seed.
    pub fn remaining_failure(&self, place: usize) -> Option<String> {
        let (_, trials) = self.ranking.helps.get(place)?;
        let reason = trials.first_failure()?;
        let still = if self.ranking.goal.must_pass { " still" } else { "" };
        Some(format!("with this remedy seed {}{still} fails: {reason}", self.first))
    }

    /// The text of the scenario with the measure at this place of the ranking.
    pub fn scenario(&self, place: usize) -> Option<String> {
        let measure = &self.ranking.helps.get(place)?.0.measure;
        let plan =
            Plan { about: format!("With {}.", measure.name), found: None, ..measure.plan.without_sites() };
        Some(format!(
            "// Made by `squall explain`. The remedy names the nodes and times of seed {}.\n{}",
            self.first,
            scenario::write(&plan)
        ))
    }
}

/// Prints the best measures with their costs, and names some that don't help.
pub(super) fn show_help(page: &mut Page<'_>, help: &Help) {
    let Help { seeds, first, load_divisor, ranking, shown, assessments, accidents, missing_feature } = help;
    let threshold = Yardstick::for_sides([&ranking.present]).and_then(Yardstick::late_after);
    let threshold = threshold.map_or(String::new(), |time| format!("; an answer after {time} is late"));
    page.heading(
        "What would have helped",
        &format!("chosen with seeds {first}..{}{threshold}", first.wrapping_add(*seeds)),
    );
    if let Some(caveat) = caveat(ranking) {
        page.paragraph(&caveat, ODD);
    }

    let helps = &ranking.helps;
    for (place, (_, trials)) in helps.iter().enumerate().take(*shown) {
        assessments[&place].fill(&format!("{}. ", place + 1), page);
        if trials.passes() > 0 && trials.first_failure().is_some() {
            page.paragraph(&format!("It passes with other seeds, but not with seed {first}."), ODD);
        }
    }
    missing_feature.iter().for_each(|feature| feature.fill("", page));

    if assessments.values().any(|one| one.not_checked != [Check::OtherFaults]) {
        page.paragraph(
            &format!("Some checks need too many runs; `--trials {FEWEST_SEEDS}` makes them."),
            FAINT,
        );
    }
    if let Some((name, failure)) = ranking.against_expectations.first() {
        page.paragraph(&format!("Service is better with {name}, but then {}.", failure.words()), ODD);
    }
    if let (names @ [_, ..], later) = (&accidents.0[..], accidents.1) {
        let text = format!(
            "Helps only by accident, and not if all faults come {later} later: {}.",
            listed(names, 2)
        );
        page.paragraph(&text, FAINT);
    }
    if *seeds < ranking.goal.fewest_seeds() {
        page.paragraph("So few runs can miss even a large gain: use --trials 20.", ODD);
    }
    let rest = rest(ranking, helps.len() - shown);
    if !rest.is_empty() {
        page.paragraph(&rest, FAINT);
    }
    if *load_divisor > 1 {
        let text = format!(
            "These runs had 1/{load_divisor} of the load, checked against all of it with seed {first}. \
                 `--trials {seeds}` uses all."
        );
        page.paragraph(&text, FAINT);
    }
}

/// What a reader has to know before the measures: that none is enough, or that passing may be luck.
fn caveat(Ranking { goal, present, helps, left_out, against_expectations, .. }: &Ranking) -> Option<String> {
    let tried = if left_out.is_empty() { "tried" } else { "tried in full" };
    if !goal.must_pass {
        let and_keeps = if against_expectations.is_empty() { "" } else { " and keeps your expectations" };
        return helps.is_empty().then(|| format!("Nothing that was {tried} clearly helps{and_keeps}."));
    }
    let failures = present.failed();
    if failures < FEW_SEEDS && present.passes() > 0 {
        let enough = (present.seeds() * FEWEST_SEEDS).div_ceil(failures.max(1)).min(10_000);
        return Some(format!(
            "Only {} failed, so a remedy may pass by luck: use --trials {enough}.",
            counted(failures, "seed")
        ));
    }
    let has_cure = helps.iter().any(|(_, trials)| trials.always_pass());
    (!has_cure)
        .then(|| format!("Nothing that was {tried} makes the run pass with every seed, and clearly helps."))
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
        let more = if more > 0 { format!("; and {}", counted(more as u64, "other")) } else { String::new() };
        let label = if goal.must_pass { "Tried, but not enough" } else { "No clear help" };
        sentences.push(format!("{label}: {}{more}.", names.join("; ")));
    }
    if helping > 0 {
        sentences.push(format!(
            "`--json` lists {helping} more {}.",
            if helping == 1 { "remedy that helps" } else { "remedies that help" }
        ));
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

/// The results as JSON.
pub(super) fn value(help: &Help) -> Value {
    let Ranking { goal, present, helps, others, against_expectations, left_out } = &help.ranking;
    let change = |before: u64, after: u64| json!({ "before": before, "after": after });
    let helps = helps.iter().zip(help.assessments.values()).map(|((Remedy { measure, cost, .. }, trials), assessment)| {
        let spared = spared_downtime(present, trials).map(|spared| [spared.low, spared.high]);
        json!({
            "with": measure.name,
            "runs": means(trials),
            "spared_ns": spared,
            "comparison": Comparison::new(present, trials),
            "rollout": assessment.rollout,
            "assessment": assessment,
            "price": {
                "text": assessment.cost,
                "failover_ns": assessment.timers.map(|[old, new]| change(old.failover_ns, new.failover_ns)),
                "failures_tolerated": cost.tolerated.map(|(old, new)| change(old.into(), new.into())),
            },
        })
    });
    let unrehearsed = help.assessments.values().filter(|one| one.not_checked.contains(&Check::Rollout));
    json!({
        "seeds": help.seeds,
        "first_seed": help.first.to_string(),
        "load_divisor": help.load_divisor,
        "ranked_by": if goal.trouble == Trouble::Lag { "lag" } else { "service" },
        "must_pass": goal.must_pass,
        "yardstick": Yardstick::for_sides([present]),
        "present": means(present),
        "helps": helps.collect::<Vec<_>>(),
        "left_out": left_out.iter().map(|remedy| &remedy.measure.name).collect::<Vec<_>>(),
        "unrehearsed": unrehearsed.map(|assessment| &assessment.with).collect::<Vec<_>>(),
        "missing_feature": help.missing_feature,
        "against_expectations": against_expectations,
        "by_accident": help.accidents.0,
        "no_help": others.iter().map(|remedy| &remedy.measure.name).collect::<Vec<_>>(),
    })
}

fn means(trials: &Trials) -> Value {
    let mut means = json!(Means::new(trials));
    means["worst_group_ns"] = json!(trials.mean(|trial| trial.worst_group.unwrap_or(0)) as u64);
    means["lag_ns"] = json!(trials.mean(|trial| trial.lagging) as u64);
    means["messages"] = json!(trials.mean(|trial| trial.traffic.map_or(0, |traffic| traffic.frames_sent)));
    means
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_remedies_that_are_shown_come_first_and_all_keep_their_order() {
        let mut ranks = [1, 2, 3, 4, 5, 6];
        move_to_front(&mut ranks, &[0, 2, 4]);
        assert_eq!(ranks, [1, 3, 5, 2, 4, 6]);
    }
}

//! A sentence for each conclusion of a ranking.

use super::table::combination_text;
use super::{label, short_name};
use crate::comparison::guarantee_risk;
use squall_experiment::metric::{
    CLIENT_AVAILABILITY, FAILOVER, MISSED_GOAL, SPLIT_ELECTIONS, TIME_WITH_SERVICE, Unit,
};
use squall_experiment::ranking::{Advantage, Checked, Choice, Combination, Sweep, SweepConclusion};
use squall_experiment::{FEWEST, Metric, Wish};
use squall_judges::format::{count, counted};

/// A list in a sentence names this many items.
const NAMED: usize = 3;

const MEETS_GOAL: [&str; 2] = ["meets the goal", "meet the goal"];

pub(super) fn sentence(conclusion: &SweepConclusion, sweep: &Sweep) -> String {
    let name = |combination: usize| label(sweep, combination, |_| true);
    let names = |all: &[usize]| enumerated(all.iter().copied().map(name).collect());

    match *conclusion {
        SweepConclusion::Choice(ref choice) => answer(choice, sweep),
        SweepConclusion::Smallest(one) => {
            format!("{} is the smallest cluster that meets the goal.", name(one))
        }
        SweepConclusion::Gain(gain) | SweepConclusion::Saving(gain) => {
            format!("{} {}", name(gain.better), against(gain, gain.better, sweep))
        }
        SweepConclusion::Cost(cost) => {
            format!("But {} {}", name(cost.worse), against(cost, cost.worse, sweep))
        }
        SweepConclusion::Loads { served, overloaded } => loads(served, overloaded, sweep),
        SweepConclusion::Unsafe { ref combinations, is_allowed } => {
            let allowed = if is_allowed { ", as the scenario allows" } else { "" };
            let with = if sweep.fields.is_empty() {
                String::new()
            } else {
                format!(" with {}", names(combinations))
            };
            format!("Safety rules broke{with}{allowed}.")
        }
        SweepConclusion::GivesUp { ref combinations, guarantee, is_faster } => {
            let faster = if is_faster { ["is faster, but ", "are faster, but "] } else { [""; 2] };
            let [singular, plural] =
                [0, 1].map(|form| format!("{}{}", faster[form], guarantee_risk(guarantee)[form]));
            let all = Vec::from_iter(0..sweep.combinations.len());
            format!("{}.", clause(combinations, &all, [&singular, &plural], sweep))
        }
        SweepConclusion::Refused(ref all) => {
            let refused = sweep[all[0]].setup.refused.expect("these timers are refused");
            format!("{} refuses the timers of {}: {}.", refused.system.name(), names(all), refused.rule)
        }
        SweepConclusion::FailsBesideGoal(ref all) => format!(
            "With {}, runs fail by something that is no goal, such as an expectation of trouble.",
            names(all)
        ),
        SweepConclusion::PassesBySlowness(ref all) => {
            format!("With {}, some runs pass only because their latency hides outages.", names(all))
        }
        SweepConclusion::TooFewSeeds => format!("A comparison needs at least {FEWEST} seeds."),
        SweepConclusion::EndsLeaderless(ref all) => {
            format!("With {}, each run ends without a leader.", names(all))
        }
        SweepConclusion::FieldWithoutEffect(field) => {
            format!("{} makes no clear difference.", sweep.fields[field])
        }
    }
}

/// Which values are fit for use, and which of them is best.
fn answer(Choice { among, fit, best }: &Choice, sweep: &Sweep) -> String {
    let varies = |field: usize| varies(field, among, sweep);
    let clause = |some: &[usize], forms: [&str; 2]| clause(some, among, forms, sweep);
    let are_best = |best: &[usize]| clause(best, ["is best", "are best"]);

    let [singular, plural] = demands(among.iter().map(|&one| &sweep[one]), sweep.checked);
    let noun = sweep.noun;
    let opening = match (fit.len(), among.len()) {
        _ if singular.is_empty() => None,
        (0, _) => Some(format!("no {noun} {singular}")),
        (2, 2) => Some(format!("both {noun}s {plural}")),
        (some, all) if some == all => Some(format!("all {noun}s {plural}")),
        _ => Some(format!("only {}", clause(fit, [&singular, &plural]))),
    };
    let text = match (opening, best.as_deref()) {
        (None, Some(best @ [_, ..])) => are_best(best),
        (None, _) if sweep.fields == [""] => format!("no clear difference in service between the {noun}s"),
        (None, _) => {
            let fields =
                (0..sweep.fields.len()).filter(|field| varies(*field)).map(|field| &*sweep.fields[field]);
            format!(
                "no clear difference in service between the values of {}",
                Vec::from_iter(fields).join(" and ")
            )
        }
        (Some(opening), None) => opening,
        (Some(opening), Some(_)) if fit.len() == 1 => opening,
        (Some(opening), Some([])) if fit.is_empty() => format!("{opening}, and none is clearly better"),
        (Some(opening), Some([])) => format!("{opening}, with no clear difference in service"),
        (Some(opening), Some(best)) if fit.is_empty() => {
            let flaw = if singular == MEETS_GOAL[0] { "that" } else { "the goal" };
            format!("{opening}; apart from {flaw}, {}", are_best(best))
        }
        (Some(opening), Some(best)) => format!("{opening}, and {}", are_best(best)),
    };

    let text = text
        + match sweep.checked {
            Checked::Never => ", but safety was not checked",
            Checked::UntilElection => " as far as the election goes; the runs end too early to check safety",
            Checked::Throughout => "",
        };

    // The name of a field or a scenario keeps its small letter.
    let begins_with_name = singular.is_empty() && best.as_ref().is_some_and(|best| !best.is_empty());
    match label(sweep, among[0], |field| !varies(field)) {
        shared if among.len() < sweep.combinations.len() && !shared.is_empty() => {
            format!("With {shared}, {text}.")
        }
        _ if begins_with_name || !text.is_char_boundary(1) => format!("{text}."),
        _ => format!("{}{}.", text[..1].to_uppercase(), &text[1..]),
    }
}

/// Whether these combinations differ in a field.
fn varies(field: usize, among: &[usize], sweep: &Sweep) -> bool {
    among.iter().any(|&one| sweep[one].values[field] != sweep[among[0]].values[field])
}

/// The names of `some` combinations `among` others, and the fitting form of what is said of them.
fn clause(some: &[usize], among: &[usize], [singular, plural]: [&str; 2], sweep: &Sweep) -> String {
    let varied = Vec::from_iter((0..sweep.fields.len()).filter(|&field| varies(field, among, sweep)));

    // One name does for all combinations that have a value.
    let shares = |field: usize, one: usize| sweep[one].values[field] == sweep[some[0]].values[field];
    let stands_for_them =
        |&&field: &&usize| among.iter().all(|one| shares(field, *one) == some.contains(one));
    let names = match varied.iter().find(stands_for_them) {
        Some(&field) => vec![label(sweep, some[0], |other| other == field)],
        None => some.iter().map(|&one| label(sweep, one, |field| varied.contains(&field))).collect(),
    };
    let form = if names.len() == 1 { singular } else { plural };
    format!("{} {form}", enumerated(names))
}

/// What a value has to be or do to be fit, in the singular and the plural; empty if nothing is in question.
fn demands<'a>(among: impl Iterator<Item = &'a Combination> + Clone, checked: Checked) -> [String; 2] {
    let any = |has_it: fn(&Combination) -> bool| among.clone().any(has_it);
    let safe = if checked == Checked::Throughout { ["is safe", "are safe"] } else { ["broke no rule"; 2] };
    let demands = [
        (any(Combination::is_unsafe), safe),
        (
            any(|one| !one.is_unsafe() && !one.given_up.is_empty()),
            ["keeps all guarantees", "keep all guarantees"],
        ),
        (any(|one| one.setup.refused.is_some()), ["has valid timers", "have valid timers"]),
        (any(|one| one.meets_goal.is_some()), MEETS_GOAL),
    ];
    [0, 1].map(|form| {
        enumerated(
            demands.iter().filter(|(applies, _)| *applies).map(|(_, words)| words[form].into()).collect(),
        )
    })
}

/// How the `subject`, which is one side of an advantage, differs from the other side.
fn against(Advantage { metric, better, worse }: Advantage, subject: usize, sweep: &Sweep) -> String {
    let other = if subject == better { worse } else { better };
    let [own, others] = [subject, other].map(|side| figure(&sweep[side], metric));
    let other_name = label(sweep, other, |field| sweep[other].values[field] != sweep[subject].values[field]);

    let lacks_failovers = |side: usize| metric == FAILOVER && sweep[side].column(metric).contains(&None);
    let degrees = match (metric.wish, metric.unit) {
        _ if metric == MISSED_GOAL => ["less often", "more often"],
        _ if lacks_failovers(better) || lacks_failovers(worse) => ["fewer or shorter", "more or longer"],
        (Wish::More, _) => ["a higher", "a lower"],
        _ if metric == FAILOVER => ["shorter", "longer"],
        (_, Unit::Time) => ["a shorter", "a longer"],
        _ => ["fewer", "more"],
    };
    let degree = degrees[usize::from(subject == worse)];
    match metric {
        _ if metric == MISSED_GOAL => {
            format!("misses the goal {degree} than {other_name}: in {own} of the runs, against {others}.")
        }
        _ if metric == FAILOVER && sweep[subject].mean(metric).is_none() && subject == better => {
            format!("has no failover, against {others} with {other_name}.")
        }
        _ if metric == FAILOVER => {
            format!("has {degree} failovers than {other_name}: {own} against {others}.")
        }
        _ => {
            let name = if metric == SPLIT_ELECTIONS { short_name(metric) } else { metric.name };
            format!("has {degree} {name} than {other_name}: {own} against {others}.")
        }
    }
}

/// The mean of a metric; for failovers also how many runs had one, unless all did.
fn figure(combination: &Combination, metric: Metric) -> String {
    let runs = combination.column(metric);
    match runs.iter().flatten().count() {
        _ if metric != FAILOVER || combination.is_lower_bound(metric) => {
            combination_text(combination, metric)
        }
        0 => "none".into(),
        all if all == runs.len() => combination_text(combination, metric),
        some => format!(
            "{} in {} of {}",
            combination_text(combination, metric),
            count(some as u64),
            counted(runs.len() as u64, "run")
        ),
    }
}

fn loads(served: Option<usize>, overloaded: Option<usize>, sweep: &Sweep) -> String {
    let name = |load: usize| label(sweep, load, |_| true);
    let share = |load: usize| combination_text(&sweep[load], sweep[load].service());
    let service = |load: usize| match sweep[load].service() {
        metric if metric == TIME_WITH_SERVICE => {
            format!("clients have service for {} of the time", share(load))
        }
        _ => format!("{} of the operations succeed", combination_text(&sweep[load], CLIENT_AVAILABILITY)),
    };

    match (served, overloaded) {
        (Some(served), Some(overloaded)) => format!(
            "The cluster serves {}, but not {}: {} instead of {}.",
            name(served),
            label(sweep, overloaded, |field| sweep[overloaded].values[field] != sweep[served].values[field]),
            service(overloaded),
            share(served),
        ),
        (Some(served), None) => {
            format!("All loads are served: even with {}, {}.", name(served), service(served))
        }
        (None, Some(lightest)) => {
            format!("No load is served: even with {}, {}.", name(lightest), service(lightest))
        }
        (None, None) => unreachable!("a cluster serves its lightest load, or does not"),
    }
}

/// Items as in "a, b and c". Semicolons separate those that have commas of their own.
fn enumerated(mut items: Vec<String>) -> String {
    if items.len() > NAMED + 1 {
        let more = items.split_off(NAMED).len();
        items.push(format!("{more} more"));
    }
    let has_commas = items.iter().any(|item| item.contains(", "));
    let (between, before_last) = if has_commas { ("; ", "; and ") } else { (", ", " and ") };
    match items.split_last() {
        Some((last, earlier @ [_, ..])) => format!("{}{before_last}{last}", earlier.join(between)),
        _ => items.concat(),
    }
}

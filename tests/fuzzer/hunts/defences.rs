//! Random runs put each defence to work, with each of its settings. A contract checks nothing otherwise.

use crate::common::report_of;
use crate::hunt::shipped;
use squall_core::plan::{Backoff, Cpu, Integrity, Plan, WhenFull};
use squall_core::trace::Act;
use squall_fuzzer::draw;
use squall_report::Effect;
use std::collections::BTreeMap;

/// The settings that change how a defence works, beside those that reports list as defences of their own.
const SETTINGS: [&str; 12] = [
    "DropNewest",
    "DropOldest",
    "Refuse",
    "NoJitter",
    "Full",
    "Equal",
    "Decorrelated",
    "attempts",
    "budget",
    "Unchecked",
    "Crc32c",
    "Keyed",
];

/// The options of Raft among the defences, which the profile `defences` leaves to others.
const OPTIONS: [&str; 3] = ["back-pressure", "check-quorum", "stickiness"];

/// The setting by which a defence has taken effect. The patterns name all fields, so that a new one does not
/// compile until it is considered here.
fn setting_at_work(plan: &Plan, effect: &Effect) -> Option<String> {
    let Cpu { when_full, inbox: _, lanes: _, cost_per_frame: _, cost_per_kib: _ } = plan.cluster.cpu;
    let Backoff { jitter, attempts, budget, base: _, cap: _, after_silence: _ } =
        plan.clients.as_ref()?.backoff;
    let has_refused = effect.counts.iter().any(|&(act, count)| act == Act::TurnedAway && count > 0);

    Some(match (effect.name.as_str(), &plan.cluster.integrity) {
        ("inbox limit", _) if when_full != WhenFull::Refuse || has_refused => format!("{when_full:?}"),
        ("backoff", _) => format!("{jitter:?}"),
        ("retry limits", _) if budget.is_none() => "attempts".into(),
        ("retry limits", _) if attempts.is_none() => "budget".into(),
        ("validation", Integrity::Keyed { .. }) => "Keyed".into(),
        ("validation", integrity) => format!("{integrity:?}"),
        _ => return None,
    })
}

/// A defence or setting has to take effect in `runs` runs among the first `seeds`.
struct Demand<'a> {
    name: &'a str,
    runs: u32,
    seeds: u64,
}

/// Runs the seeds of a profile until all demands are met.
fn assert_exercised(profile: &str, mut open: Vec<Demand<'_>>) {
    let profile = shipped(profile);
    let mut counts: BTreeMap<String, u32> = BTreeMap::new();
    let mut seed = 0;
    while !open.is_empty() {
        let plan = draw(&profile, seed);
        for effect in report_of(&plan).effects.iter().filter(|effect| effect.took_effect) {
            for name in [effect.name.clone()].into_iter().chain(setting_at_work(&plan, effect)) {
                *counts.entry(name).or_default() += 1;
            }
        }
        seed += 1;

        open.retain(|demand| counts.get(demand.name).is_none_or(|count| *count < demand.runs));
        for Demand { name, runs, seeds } in &open {
            assert!(seed < *seeds, "fewer than {runs} of {seeds} runs exercise {name}: {counts:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn each_defence_and_each_of_its_settings_takes_effect_in_several_runs_of_a_hundred() {
    let defences = Effect::names_of_defences().filter(|name| !OPTIONS.contains(name));
    let mut demands: Vec<_> =
        defences.chain(SETTINGS).map(|name| Demand { name, runs: 12, seeds: 300 }).collect();

    // A sixth of the runs have an inbox that may refuse requests, and most of those inboxes have to do so.
    demands.push(Demand { name: "Refuse", runs: 18, seeds: 200 });
    assert_exercised("defences", demands);
}

#[test]
fn each_option_that_defends_raft_takes_effect_in_the_default_profile() {
    assert_exercised("default", OPTIONS.map(|name| Demand { name, runs: 1, seeds: 200 }).into());
}

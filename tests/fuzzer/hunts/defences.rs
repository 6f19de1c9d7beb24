//! Random runs put each defence to work, with each of its settings. A contract checks nothing otherwise.

use crate::hunt::shipped;
use squall::fuzz::draw;
use squall::plan::{Backoff, Cpu, Integrity, Plan, WhenFull};
use squall::runner::extended_report;
use squall_core::trace::Act;
use squall_judges::report::Effect;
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

/// Asserts that each of these defences and settings takes effect in `least` runs among the first seeds.
fn assert_exercised<'a>(profile: &str, seeds: u64, least: u32, names: impl IntoIterator<Item = &'a str>) {
    let profile = shipped(profile);
    let mut lacking: BTreeMap<&str, u32> = names.into_iter().map(|name| (name, 0)).collect();
    for seed in 0..seeds {
        let plan = draw(&profile, seed);
        for effect in extended_report(&plan).effects.iter().filter(|effect| effect.took_effect) {
            for name in [effect.name.clone()].into_iter().chain(setting_at_work(&plan, effect)) {
                if let Some(runs) = lacking.get_mut(name.as_str()) {
                    *runs += 1;
                }
            }
        }

        lacking.retain(|_, runs| *runs < least);
        if lacking.is_empty() {
            return;
        }
    }
    panic!("too few runs of {} exercise {lacking:?}", profile.name);
}

#[test]
fn each_defence_and_each_of_its_settings_takes_effect_in_several_runs_of_a_hundred() {
    let defences = Effect::names_of_defences().filter(|name| !OPTIONS.contains(name));
    assert_exercised("defences", 300, 12, defences.chain(SETTINGS));
}

#[test]
fn most_inboxes_that_may_refuse_requests_do_so() {
    // A sixth of the runs have such an inbox.
    assert_exercised("defences", 200, 18, ["Refuse"]);
}

#[test]
fn each_option_that_defends_raft_takes_effect_in_the_default_profile() {
    assert_exercised("default", 200, 1, OPTIONS);
}

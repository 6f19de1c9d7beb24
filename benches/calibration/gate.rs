//! Measures how many harmful settings the gate fails, and how many harmless changes.

use crate::mutations::{HARMLESS, MUTATIONS, gate};
use crate::scenarios::draw;
use serde_json::Value;
use squall::scenario;
use squall_core::plan::Plan;
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;

/// Changes that only help. A scenario that one does not apply to gets the next.
const IMPROVEMENTS: [fn(&mut Plan); 5] = [
    |plan| {
        plan.cluster.cpu.cost_per_frame = Duration::from_nanos(plan.cluster.cpu.cost_per_frame.nanos() / 2)
    },
    |plan| plan.network.clients.loss = Rate::default(),
    |plan| plan.cluster.flush = Distribution::Constant(plan.cluster.flush.min()),
    |plan| plan.network.default.loss = Rate::default(),
    |plan| plan.network.default.latency = Distribution::Constant(plan.network.default.latency.min()),
];

/// One in this many trials leaves its file unchanged.
const UNCHANGED_EVERY: u64 = 4;

#[derive(Debug, Default)]
struct Harms {
    unproved: u64,
    proved: u64,
    caught: u64,
    shown_as_improvement: u64,
}

/// Tries `count` mutations, going round the list. Each time round, a setting meets another cluster first.
pub(crate) fn measure_harms(first: u64, count: u64) {
    let mut totals = Harms::default();
    for number in first..first + count {
        let (lap, place) = (number as usize / MUTATIONS.len(), number as usize % MUTATIONS.len());
        let mutation = MUTATIONS[place];
        let Some(harm) = mutation.proved(lap + place) else {
            totals.unproved += 1;
            println!("{number} unproved: {}", mutation.setting);
            continue;
        };

        let (code, difference) = gate(&harm.texts, number);
        let is_caught = code == 1 || code == 3;
        totals.proved += 1;
        totals.caught += u64::from(is_caught);
        println!("{number} exit code {code}: {} ({})", mutation.setting, harm.proof);
        if !is_caught {
            let gains = ruled(&difference, "better");
            totals.shown_as_improvement += u64::from(code == 0 && !gains.is_empty());
            println!("  missed, with the gains {gains:?}\n  {}", harm.texts.join("\n  "));
        }
    }

    let harmless: usize = HARMLESS.iter().map(|(_, settings)| settings.len()).sum();
    println!("{totals:?}, and {harmless} settings without a harmful value");
    assert!(totals.caught * 10 >= totals.proved * 9 && totals.shown_as_improvement == 0);
}

/// Tries drawn scenarios against their own baselines, unchanged or with a change that only helps.
pub(crate) fn measure_false_alarms(first: u64, count: u64) {
    let mut failed = 0;
    for number in first..first + count {
        let text = draw(number).text;
        let texts =
            [text.clone(), if number % UNCHANGED_EVERY == 0 { text } else { improved(&text, number) }];
        let (code, difference) = gate(&texts, number);
        println!("{number} exit code {code}: {}", difference["settings"]);
        if code != 0 {
            failed += 1;
            println!("  {:?}\n{}", ruled(&difference, "worse"), texts[0]);
        }
    }
    println!("{failed} of {count} failed");
    assert!(failed * 50 <= count);
}

fn improved(text: &str, turn: u64) -> String {
    let (plan, _) = scenario::read(text).expect("a valid scenario");
    let mut improvements = IMPROVEMENTS.iter().cycle().skip(turn as usize % IMPROVEMENTS.len());
    let improved = improvements.find_map(|improve| {
        let mut better = plan.clone();
        improve(&mut better);
        scenario::patched(text, &plan, &better).filter(|patched| patched != text)
    });
    improved.expect("every disk can be faster")
}

/// Each row with this ruling, and its figures.
fn ruled(difference: &Value, ruling: &str) -> Vec<String> {
    let changes = difference["changes"].as_array().into_iter().flatten();
    let ruled = changes.filter(|change| change["ruling"] == ruling);
    ruled.map(|change| format!("{} {}", change["new"]["name"], change["reasons"]).replace('"', "")).collect()
}

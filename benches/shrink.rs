//! Prints how far failures of random runs shrink, and at what cost. Takes minutes. Arguments select the bugs
//! whose names contain one of them.
//!
//! The column `needless` counts the faults that a shrunk scenario can do without. Fails if there is any.

#[path = "../tests/common/hunt.rs"]
mod hunt;

use hunt::{found, needless_faults, planted};
use squall_core::replica::Bug;
use squall_findings::{Shrink, attempts_like, fails, find};
use squall_fuzzer::draw;
use std::time::Instant;

/// Number of hunts for each bug, from seeds that lie far apart.
const STARTS: u64 = 3;

#[expect(clippy::disallowed_methods, reason = "measures; nothing depends on it")]
fn now() -> Instant {
    Instant::now()
}

fn main() {
    println!("| bug | seed | fails by | faults | needless | nodes | lasts | runs | events | seconds |");
    println!("|---|---|---|---|---|---|---|---|---|---|");

    let names: Vec<String> = std::env::args().skip(1).filter(|word| !word.starts_with('-')).collect();
    let is_chosen =
        |bug: &Bug| names.is_empty() || names.iter().any(|name| format!("{bug:?}").contains(name));
    let mut all_needless = 0;
    for bug in Bug::ALL.into_iter().filter(is_chosen) {
        let profile = planted(bug);
        for start in (0..STARTS).map(|start| 10_000 * start) {
            let seed = start + found(&profile, start);
            let drawn = draw(&profile, seed);
            let script = find(&drawn).script;
            let failure = fails(&script).expect("a script fails like its run");
            let begun = now();
            let mut attempt = attempts_like(&script);
            let shrunk = Shrink::new(script.clone(), failure, &mut attempt, &mut |_| ())
                .resolved_from(&drawn)
                .within(Shrink::USUAL_EVENTS)
                .finish();
            let plan = &shrunk.plan;
            let needless = needless_faults(plan, &mut attempts_like(plan));
            all_needless += needless;
            println!(
                "| `{bug:?}` | {seed} | {} | {} -> {} | {needless} | {} -> {} | {} -> {} | {} | {} | {:.1} |",
                shrunk.failure.signature,
                script.faults.len(),
                plan.faults.len(),
                script.cluster.voters,
                plan.cluster.voters,
                script.duration,
                plan.duration,
                shrunk.runs,
                shrunk.events,
                now().duration_since(begun).as_secs_f64()
            );
        }
    }
    assert_eq!(all_needless, 0, "needless faults are left");
}

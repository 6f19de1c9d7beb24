//! Hunts, with their bounds, probes and duties, find nothing in lawful variants of Raft.

use super::asked_seeds;
use super::lawful::{IGNORES_UNKNOWN_CANDIDATES, VARIANTS};
use crate::common::{report_of, some_of};
use crate::hunt::{hunt_over, shipped};
use squall_core::plan::Implementation;
use squall_fuzzer::{RandomRun, Strategy};
use squall_language::scenario::write;
use squall_runner::Failure;

#[test]
fn no_hunt_accuses_a_lawful_variant() {
    let profile = shipped("default");
    let mut complaints = Vec::new();
    for variant in VARIANTS {
        let hunt = hunt_over(variant, &profile, Strategy::Blind);

        let mut hunter = hunt.hunter();
        for seed in asked_seeds().unwrap_or_else(|| some_of(0..20)) {
            let RandomRun { plan, assessment, .. } = hunter.run(seed);
            if Failure::of(&assessment).is_some() {
                let reason = assessment.reason().unwrap_or_default();
                complaints.push(format!(
                    "A Raft that {}, seed {seed}: {reason}\n{}",
                    variant.name,
                    write(&plan)
                ));
            }
        }
    }
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
}

#[test]
fn a_quorum_has_to_recover_even_if_some_of_its_nodes_have_not_learned_the_members() {
    let profile = shipped("replacements");
    let hunt = hunt_over(&IGNORES_UNKNOWN_CANDIDATES, &profile, Strategy::Blind);

    // Every eighth seed may have its quorums probed. The search begins just before one that is known to fail.
    let mut hunter = hunt.hunter();
    let mut runs = (200..500).map(|turn| hunter.run(8 * turn));
    let found =
        runs.find(|run| run.plan.description().contains("a quorum has to commit")).expect("a failed probe");
    assert!(Failure::of(&found.assessment).is_some());

    let mut correct = found.plan;
    correct.cluster.implementation = Implementation::Squall;
    assert!(Failure::of(&report_of(&correct).assessment()).is_none(), "a correct Raft recovers");
}

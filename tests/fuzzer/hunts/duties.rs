//! A hunt fails a Raft that does nothing of what is asked for, and names what it has not tested.

use super::negligent::{CALM_BEGINNING, Negligent};
use crate::common::some_of;
use crate::hunt::{hunt_over, profile, shipped};
use squall_core::plan::{Plan, Profile};
use squall_fuzzer::{Hunt, RandomRun, Strategy};
use squall_judges::{Assessment, Livelock, Point, RunVerdict};
use squall_language::scenario::write;
use squall_runner::{Failure, Run};
use std::collections::BTreeSet;

fn hunt(profile: &Profile, software: &'static Negligent) -> Hunt<'static> {
    hunt_over(software, profile, Strategy::Blind)
}

/// The first run that fails, of this many seeds that have a duty.
fn first_failure(profile: &str, software: &'static Negligent, duties: u64) -> Option<RandomRun> {
    let profile = shipped(profile);
    let mut hunter = hunt(&profile, software).hunter();
    (0..duties).map(|duty| hunter.run(2 * duty + 1)).find(|run| Failure::of(&run.assessment).is_some())
}

fn replayed(plan: &Plan, software: &'static Negligent) -> Assessment {
    let text = write(plan);
    Run::over(software, &text)
        .unwrap_or_else(|errors| panic!("{errors}\n{text}"))
        .one_of_many()
        .judge()
        .assess()
}

#[test]
fn a_feature_that_does_nothing_is_a_finding_that_replays() {
    for (software, profile, demand) in [
        (&Negligent::RefusesChanges, "changes", "change of members"),
        (&Negligent::DropsChanges, "changes", "change of members"),
        (&Negligent::RefusesTransfers, "handovers", "transfer"),
        (&Negligent::IgnoresCheckQuorum, "quick", "make way"),
        (&Negligent::NeverCompacts, "compaction", "snapshots"),
        (&Negligent::ReadsOnlyAtLeaders, "handovers", "a read"),
    ] {
        let found = first_failure(profile, software, 200);
        let RandomRun { plan, assessment, .. } = found.unwrap_or_else(|| panic!("{software:?} passes"));
        assert!(
            plan.description().contains(demand),
            "{software:?}: {}: {:?}",
            plan.about,
            assessment.reason()
        );

        let signature = Failure::of(&assessment).expect("it has failed").signature;
        assert!(
            squall_findings::shrunk::named(plan.clone(), &signature, true).description().contains(demand),
            "shrinking keeps the demand"
        );

        let again = replayed(&plan, software);
        assert_eq!(
            (again.verdict, again.digest),
            (RunVerdict::Expectation, assessment.digest),
            "{software:?}"
        );
    }
}

#[test]
fn an_option_that_is_ignored_breaks_its_rule_at_the_first_step() {
    for (software, profile, rule) in [
        (&Negligent::IgnoresPreVote, "handovers", "pre-vote"),
        (&Negligent::IgnoresStickiness, "quick", "stickiness"),
        (&Negligent::IgnoresFlowLimits, "default", "flow limits"),
    ] {
        let found = first_failure(profile, software, 200);
        let RandomRun { mut plan, assessment, .. } = found.unwrap_or_else(|| panic!("{software:?} passes"));
        let failure = Failure::of(&assessment).expect("a failure");
        assert_eq!(failure.signature.rule(), Some(rule), "{software:?}");
        assert_eq!(Failure::of(&replayed(&plan, software)), Some(failure), "{software:?}");

        plan.strict.options = false;
        assert_ne!(replayed(&plan, software).verdict, RunVerdict::Safety, "{software:?}");
    }
}

#[test]
fn a_limit_is_tested_although_the_drawn_load_never_reaches_it() {
    for limit in ["inflight", "inflight_bytes", "uncommitted_bytes"] {
        let profile = profile(&format!(
            r#"(format: 1, name: "light", duration: "3s", settle: "1s",
                cluster: (voters: [(3, 1)], heartbeat: ("50ms", "50ms"), election_timeout: (3, 3),
                    timeout_spread: (2, 2), max_batch_bytes: (1000, 1000),
                    flow: ({limit}: (likely: 1.0, most: (4000, 4000)))),
                network: (latency: ("1ms", "2ms")),
                clients: (count: (1, 1), rate: (10, 10), keys: (1, 1), value_bytes: (8, 8),
                    timeout: ("1s", "1s")))"#
        ));
        let failure = |software| {
            let mut hunter = hunt(&profile, software).hunter();
            (0..60).find_map(|seed| Failure::of(&hunter.run(seed).assessment))
        };
        let found = failure(&Negligent::IgnoresFlowLimits).unwrap_or_else(|| panic!("{limit} is untested"));
        assert_eq!(found.signature.rule(), Some("flow limits"), "{limit}");
        assert_eq!(failure(&Negligent::Never), None, "{limit}");
    }
}

#[test]
fn a_correct_raft_does_its_duties() {
    for profile in ["changes", "handovers", "compaction", "new-voters"] {
        let failed = first_failure(profile, &Negligent::Never, some_of(0..100).end);
        assert_eq!(failed.map(|run| (run.plan.about, run.assessment.reason())), None);
    }
}

#[test]
fn a_feature_that_is_not_claimed_is_not_owed_but_named_as_untested() {
    assert!(first_failure("handovers", &Negligent::ClaimsNothing, 50).is_none());

    let profile = shipped("handovers");
    let untested = |software| {
        let hunt = hunt(&profile, software);
        let reached: BTreeSet<_> = (0..40).flat_map(|seed| hunt.hunter().run(seed).effects).collect();
        hunt.untested(&reached)
    };
    assert_eq!(untested(&Negligent::ClaimsNothing), ["pre-vote"]);
    assert!(untested(&Negligent::Never).is_empty());
}

#[test]
fn a_kind_of_fault_that_never_begins_is_named_as_untested() {
    for (election, wanted) in [(1, &[][..]), (200, &["pause"])] {
        let profile = profile(&format!(
            r#"(format: 1, name: "late", duration: "4s", settle: "2s",
                cluster: (voters: [(3, 1)], heartbeat: ("50ms", "50ms"), election_timeout: (3, 3),
                    timeout_spread: (2, 2), max_batch_bytes: (1000, 1000)),
                network: (latency: ("1ms", "2ms")),
                faults: [(likely: 1.0, count: (1, 1), elected: ({election}, {election}),
                    after: ("1ms", "2ms"), for: ("50ms", "60ms"), do: Pause(Leader))])"#
        ));
        let hunt = Hunt::new(&profile, Strategy::Blind);
        let reached: BTreeSet<_> = (0..4).flat_map(|seed| hunt.hunter().run(seed).effects).collect();
        assert_eq!(hunt.untested(&reached), wanted);
    }
}

#[test]
#[ignore = "volume"]
fn a_flood_of_messages_is_a_livelock_that_replays() {
    let RandomRun { plan, assessment, .. } =
        first_failure("handovers", &Negligent::Floods, 1).expect("a finding");
    assert!(matches!(assessment.ending.livelock(), Some(Livelock::Events(_))), "{:?}", assessment.reason());
    assert_eq!(replayed(&plan, &Negligent::Floods).digest, assessment.digest);
}

#[test]
#[ignore = "volume"]
fn a_calm_beginning_does_not_put_off_the_finding_of_a_flood() {
    let profile = profile(
        r#"(format: 1, name: "calm", duration: "60s", settle: "40s",
            cluster: (voters: [(3, 1)], heartbeat: ("50ms", "50ms"), election_timeout: (3, 3),
                timeout_spread: (2, 2), max_batch_bytes: (1000, 1000)),
            network: (latency: ("1ms", "2ms")))"#,
    );
    let assessment = hunt(&profile, &Negligent::FloodsLater).hunter().run(0).assessment;
    assert!(assessment.simulated > CALM_BEGINNING);
    assert_eq!(assessment.ending.livelock(), Some(Livelock::Events(1_000_000)));
}

#[test]
fn a_fault_that_only_duties_bring_counts_as_reached() {
    let profile = shipped("changes");
    let mut hunter = Hunt::new(&profile, Strategy::Blind).hunter();
    let is_reached_by_duty = |run: RandomRun| {
        let is_drawn = |kind| run.plan.actions().any(|action| action.kind() == kind);
        run.effects.iter().any(|point| matches!(point, Point::Fault(kind) if !is_drawn(*kind)))
    };
    assert!((0..40).map(|seed| hunter.run(seed)).any(is_reached_by_duty));
}

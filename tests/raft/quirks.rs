//! The quirks by which Squall's Raft imitates other implementations.

use crate::common::{path, plan, run, some_of};
use crate::hunt::{report, shipped};
use squall_core::plan::Action;
use squall_core::replica::Quirks;
use squall_core::trace::Digest;
use std::collections::BTreeSet;
use std::fs;

/// Each quirk that a scenario can set, with a value that matters in the storm of [`digest`].
const QUIRKS: [(&str, &str); 23] = [
    ("candidate_timeout", r#"("50ms", "90ms")"#),
    ("wait_for_own_disk", "true"),
    ("resend_lost_entries", "true"),
    ("quorum_timeout", r#""120ms""#),
    ("trailing_bytes", "0"),
    ("unchecked_changes", "true"),
    ("leader_not_sticky", "true"),
    ("sticky_against_transfers", "true"),
    ("pre_vote_ignores_logs", "true"),
    ("vote_ignores_logs", "true"),
    ("only_voters_campaign", "true"),
    ("ignore_unknown_candidates", "true"),
    ("unchecked_transfers", "true"),
    ("snapshot_transfer", r#""300ms""#),
    ("snapshot_timeout", r#""100ms""#),
    ("max_learners", "1"),
    ("keep_log_for_followers", "true"),
    ("compact_during_transfers", "true"),
    ("max_snapshots_sent", "1"),
    ("snapshot_bytes", "2000"),
    ("demote_old_voters", "true"),
    ("refuse_early_promotion", "true"),
    ("max_lease", r#""20ms""#),
];

/// The fields of [`Quirks`] that follow from other settings.
const DERIVED: [&str; 3] = ["is_witness", "reports_snapshots", "system"];

/// The digest of a storm with snapshots, transfers and membership changes, under these further settings of
/// Raft.
fn digest(settings: &str, seed: u64) -> Digest {
    let actions = [
        "Crash(Random)",
        "Partition(isolate: Random)",
        "Partition(isolate: Leader)",
        "Deaf(Random)",
        "TruncateLog(target: Node(3), entries: 5)",
        r#"SlowDisk(target: Random, flush: Uniform("1ms", "100ms"))"#,
        "Transfer(Random)",
        "Promote(Node(4))",
        "Demote(Random)",
        "Remove(Leader)",
        "SetVoters(Nodes([3, 4, 5]))",
        "SetVoters(Nodes([1, 2, 3]))",
    ];
    let storms = actions.map(|action| {
        format!(r#"(every: Exponential(mean: "3s"), for: Uniform("1ms", "1s"), do: {action})"#)
    });
    let plan = plan(&format!(
        r#"(format: 1, name: "quirks", duration: "10s", storm: [{}],
            cluster: (voters: 3, learners: 1, spares: 1,
                raft: (pre_vote: true, check_quorum: true, sticky: true, snapshot_every: 1000, snapshot_chunk: 16,
                    {settings})),
            clients: (count: 4, arrival: OpenLoop(rate: 100)))"#,
        storms.join(", ")
    ));
    run(&plan, seed, &mut ()).digest
}

/// The golden digest of a quirk is that of the first seed whose run it changes. `UPDATE=1` rewrites the file.
#[test]
fn each_quirk_changes_a_run_whose_digest_is_golden() {
    let line = |(name, value): (&str, &str)| {
        let needed = if name == "max_lease" { "read: Lease, " } else { "" };
        let with = format!("{needed}{name}: {value}");
        let mut runs = (0..60).map(|seed| (seed, digest(&with, seed), digest(needed, seed)));
        let (seed, digest, _) =
            runs.find(|(_, with, usual)| with != usual).unwrap_or_else(|| panic!("`{name}` changes no run"));
        format!("{digest}  quirk {name}: {value}, seed {seed}\n")
    };
    let (digests, golden) = (QUIRKS.map(line).concat(), path("tests/raft/quirks.txt"));
    if std::env::var_os("UPDATE").is_some() {
        fs::write(&golden, &digests).expect("written");
    }
    assert_eq!(
        digests,
        fs::read_to_string(&golden).expect("the golden digests"),
        "simulated behaviour has changed"
    );
}

#[test]
fn no_quirk_lacks_a_digest() {
    let text = format!("{:#?}", Quirks::default());
    let fields = text.lines().filter_map(|line| Some(line.split_once(':')?.0.trim()));
    assert_eq!(
        fields.filter(|name| !DERIVED.contains(name)).collect::<Vec<_>>(),
        QUIRKS.map(|(name, _)| name)
    );
}

#[test]
fn other_implementations_refuse_every_quirk() {
    for (name, value) in QUIRKS {
        let text = format!(
            r#"(format: 1, name: "test", duration: "1s",
                cluster: (voters: 3, implementation: RaftRs, raft: ({name}: {value})))"#
        );
        let errors = squall_language::scenario::read(&text).err();
        assert!(errors.is_some(), "`{name}` needs a row in `adapters/expressible/rows.rs`");
    }
}

#[test]
fn random_runs_draw_the_safe_quirks_and_pass() {
    let (profile, mut drawn) = (shipped("quirks"), BTreeSet::new());
    for seed in 0..200 {
        let plan = squall_fuzzer::draw(&profile, seed);
        if some_of(0..200).contains(&seed) {
            assert_eq!(report(&plan).reason(), None, "seed {seed}");
        }
        for fault in plan.faults {
            if let Action::Configure { raft, .. } = fault.action {
                drawn.extend(raft.names);
            }
        }
    }
    let left_out: Vec<_> =
        QUIRKS.iter().map(|(name, _)| *name).filter(|name| !drawn.contains(name)).collect();
    assert_eq!(
        left_out,
        ["candidate_timeout", "quorum_timeout", "vote_ignores_logs", "snapshot_bytes", "max_lease"]
    );
}

#[test]
fn a_profile_may_not_configure_timers() {
    let text = fs::read_to_string(path("scenarios/profiles/quirks.ron")).expect("the profile");
    let text = text.replace("max_learners: 1", r#"max_learners: 1, candidate_timeout: ("1h", "2h")"#);
    let errors =
        squall_language::scenario::read_profile(&text).expect_err("no profile").render("test", &text, false);
    assert!(errors.contains("can't tell how soon a cluster has to recover"), "{errors}");
}

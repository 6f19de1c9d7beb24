//! The gate's rules on constructed figures.

use super::Difference;
use super::difference::Outcome;
use super::guarantees::LostGuarantee;
use super::rounds::{Effort, Rounds};
use crate::fuzz::failure_modes::SavedTable;
use crate::fuzz::failure_modes::examples::{ExampleRow, edited_table, goal, id, row, table, under_test};
use crate::fuzz::failure_modes::version::unstated_revision;
use serde_json::json;
use squall_experiment::Ruling::{self, Better, NoneShown, Same, TooFew, Worse};
use squall_experiment::guarantees::Guarantee;
use squall_failure_modes::{Demand, Excuses, LayoutLoss, Revision, Row};
use squall_judges::RunVerdict;

const MS: u64 = 1_000_000;
const PERCENT: u64 = 10_000_000;

const LONGER_FAULTS: [&str; 2] = [r#"("150ms", "300ms")"#, r#"("2s", "4s")"#];
const PRE_VOTE: [&str; 2] = ["raft: (", "raft: (pre_vote: true, "];
const MORE_LOAD: [&str; 2] = ["rate: 10", "rate: 20"];
const OTHER_GOAL: [&str; 2] = [r#"Downtime(at_most: "2s")"#, r#"Downtime(at_most: "1s")"#];
const FURTHER_GOAL: [&str; 2] = ["expect: [", "expect: [Availability(at_least: 0.9), "];

fn crash() -> ExampleRow {
    row("leader-crash")
}

fn compare(old: &[ExampleRow], new: &[ExampleRow]) -> Difference {
    Difference::new(&table(old), &table(new), 0.0)
}

fn ruling(old: ExampleRow, new: ExampleRow) -> Ruling {
    compare(&[old], &[new]).changes[0].ruling
}

fn ruling_after(edit: [&str; 2], old: ExampleRow, new: ExampleRow) -> Ruling {
    Difference::new(&table(&[old]), &edited_table(&[edit], &[new]), 0.0).changes[0].ruling
}

fn reasons(old: ExampleRow, new: ExampleRow) -> Vec<String> {
    compare(&[old], &[new]).changes[0].reasons()
}

fn of_revision(revision: Revision, rows: &[ExampleRow]) -> SavedTable {
    SavedTable { revision, ..table(rows) }
}

#[test]
fn a_file_that_newly_fails_with_its_own_seed_regresses_unless_it_failed_often_before() {
    let file = |failed, fails_own_seed: bool| {
        row("as-written").failing(failed, 40).with("fails_own_seed", fails_own_seed)
    };
    for (old, is_worse) in
        [(file(0, false), true), (file(3, false), true), (file(4, false), false), (file(1, true), false)]
    {
        assert_eq!(compare(&[old], &[file(1, true)]).regressed, is_worse);
    }
}

#[test]
fn failed_runs_have_to_change_clearly_and_materially() {
    for ((old, old_runs), (new, new_runs), expected, in_doubt) in [
        ((0, 40), (0, 40), Same, false),
        ((0, 40), (20, 40), Worse, false),
        ((20, 40), (0, 40), Better, false),
        // Material, but luck may explain it.
        ((0, 40), (3, 40), NoneShown, true),
        ((3, 40), (0, 40), NoneShown, false),
        // Clear, but neither doubled nor up by 15 points.
        ((2_000, 4_000), (2_400, 4_000), Same, false),
        ((2_000, 4_000), (2_700, 4_000), Worse, false),
        // With few runs, all have to turn.
        ((0, 1), (1, 1), TooFew, true),
        ((0, 4), (3, 4), TooFew, true),
        ((0, 4), (4, 4), Worse, false),
    ] {
        let difference = compare(&[crash().failing(old, old_runs)], &[crash().failing(new, new_runs)]);
        let change = &difference.changes[0];
        assert_eq!((change.ruling, change.in_doubt), (expected, in_doubt), "{old} to {new} of {new_runs}");
        assert_eq!(difference.regressed, expected == Worse);
    }
    assert_eq!(reasons(crash(), crash().failing(20, 30)), ["fails 20 of 30 runs instead of 0 of 40"]);
}

#[test]
fn a_row_that_always_fails_can_begin_to_miss_another_demand() {
    let weak = || crash().failing(40, 40);
    assert_eq!(
        reasons(weak(), weak().missing(&Demand::Recovery, 30)),
        ["does not recover in time in 30 of 40 runs instead of 0 of 40"]
    );
    assert_eq!(ruling(weak().missing(&Demand::Recovery, 30), weak()), Same);
}

#[test]
fn rare_failures_in_several_rows_add_up() {
    let rows = |failing: usize| {
        let names =
            ["leader-crash", "leader-deaf", "leader-mute", "link-cut", "follower-crash", "link-lossy"];
        Vec::from_iter(
            (0..).zip(names).map(|(place, name)| row(name).failing(4 * u64::from(place < failing), 300)),
        )
    };
    assert!(!compare(&rows(0), &rows(1)).regressed);
    assert!(compare(&rows(0), &rows(4)).regressed);
    assert!(!compare(&rows(4), &rows(6)).regressed);
    assert!(!compare(&rows(0)[..1], &rows(1)).regressed);
}

#[test]
fn one_unsafe_run_is_enough_and_no_baseline_excuses_it() {
    assert_eq!(reasons(crash(), crash().unsafe_once()), ["safety violated: two leaders"]);

    let unchanged = compare(&[crash().unsafe_once()], &[crash().unsafe_once()]);
    assert!(!unchanged.regressed);
    assert_eq!(unchanged.verdict(), RunVerdict::Safety);
}

#[test]
fn each_figure_has_its_own_threshold() {
    for (name, figure, old, harmless, harmful) in [
        ("leader-crash", "outage_ns", 400 * MS, 490 * MS, 510 * MS),
        ("leader-crash", "served_ppb", 90 * PERCENT, 86 * PERCENT, 84 * PERCENT),
        ("no-fault", "served_ppb", 90 * PERCENT, 895 * PERCENT / 10, 88 * PERCENT),
        ("leader-crash", "mean_wait_ns", 100 * MS, 145 * MS, 155 * MS),
        ("no-fault", "mean_wait_ns", 100 * MS, 120 * MS, 130 * MS),
        ("no-fault", "mean_wait_ns", MS, 2 * MS, 4 * MS),
        ("leader-crash", "done_per_1000_s", 40_000, 33_000, 31_000),
        ("leader-crash", "catch_up_ns", 500 * MS, 2_400 * MS, 2_600 * MS),
    ] {
        let with = |value| row(name).measured(figure, None, value);
        assert_eq!(ruling(with(old), with(harmless)), Same, "{figure}");
        assert_eq!(ruling(with(old), with(harmful)), Worse, "{figure}");
        assert_eq!(ruling(with(harmful), with(old)), Better, "{figure}");
    }
}

#[test]
fn the_user_may_tolerate_more() {
    let regressed = |figure, old, new, tolerated| {
        let [old, new] = [old, new].map(|value| table(&[crash().measured(figure, None, value)]));
        Difference::new(&old, &new, tolerated).regressed
    };
    assert!(
        regressed("outage_ns", 400 * MS, 600 * MS, 0.4) && !regressed("outage_ns", 400 * MS, 600 * MS, 0.6)
    );

    // For a share, these are percentage points.
    assert!(regressed("served_ppb", 50 * PERCENT, 40 * PERCENT, 0.09));
    assert!(!regressed("served_ppb", 50 * PERCENT, 40 * PERCENT, 0.11));
}

#[test]
fn a_mean_that_rests_on_a_few_runs_raises_a_doubt_at_most() {
    let with_long = |runs: usize| {
        crash().outages(&Vec::from_iter((0..20).map(|run| if run < runs { 8_000 * MS } else { 400 * MS })))
    };
    let change = |runs| compare(&[with_long(0)], &[with_long(runs)]).changes.remove(0);
    assert_eq!(
        [1, 4, 14].map(change).map(|change| (change.ruling, change.in_doubt)),
        [(NoneShown, false), (NoneShown, true), (Worse, false)]
    );
}

#[test]
fn a_gain_hides_no_loss_and_no_doubt() {
    let waiting = |millis: u64| crash().measured("mean_wait_ns", None, millis * MS);
    assert_eq!(reasons(waiting(100), waiting(200).outage(200)), ["mean wait 200ms instead of 100ms"]);
    assert_eq!(ruling(waiting(200), waiting(100).failing(3, 40)), NoneShown);
    assert_eq!(
        reasons(waiting(100), waiting(200).failing(3, 40)),
        ["mean wait 200ms instead of 100ms", "perhaps fails 3 of 40 runs instead of 0 of 40"]
    );
}

#[test]
fn neither_a_group_nor_all_clients_hide_behind_the_other() {
    let with = |all, group: u64| crash().outage(all).measured("outage_ns", Some("group app"), group * MS);
    let reasons = |old, new| {
        let [old, new] = [old, new].map(|row| {
            edited_table(&[["count: 4", r#"count: 4, groups: [(name: "app", count: 1)]"#]], &[row])
        });
        Difference::new(&old, &new, 0.0).changes[0].reasons()
    };
    assert_eq!(reasons(with(400, 400), with(400, 800)), ["mean outage 800ms instead of 400ms for group app"]);
    assert_eq!(reasons(with(400, 800), with(800, 400)), ["mean outage 800ms instead of 400ms"]);
    assert_eq!(reasons(with(400, 400), with(800, 800)), ["mean outage 800ms instead of 400ms"]);
    assert_eq!(ruling(crash(), with(400, 800)), Same);
}

#[test]
fn the_group_that_a_reader_is_added_to_is_no_worse_for_it() {
    let [old, new] = [400, 800].map(|group| {
        let row = row("leader-slow-clock").outage(400).measured("outage_ns", Some("group app"), group * MS);
        edited_table(&[["count: 4", r#"count: 4, groups: [(name: "app", count: 1)]"#]], &[row])
    });
    assert_eq!(Difference::new(&old, &new, 0.0).changes[0].reasons(), [""; 0]);
}

#[test]
fn with_another_load_nothing_is_better_and_throughput_says_nothing() {
    let done = |operations| crash().measured("done_per_1000_s", None, operations);
    assert_eq!(ruling_after(MORE_LOAD, crash(), crash().outage(800)), Worse);
    assert_eq!(ruling_after(MORE_LOAD, crash().outage(800), crash()), NoneShown);
    assert_eq!(ruling_after(MORE_LOAD, done(40_000), done(10_000)), Same);
}

#[test]
fn with_faults_of_another_length_only_figures_count_that_do_not_follow_it() {
    let down = |millis| crash().outage(millis).impact("course", "down");
    let served = |name, share: u64| row(name).measured("served_ppb", None, share * PERCENT);
    for (old, new, expected) in [
        (crash(), crash().outage(800), Worse),
        (crash().outage(800), crash(), NoneShown),
        (down(8_000), down(24_000), NoneShown),
        (served("leader-crash", 90), served("leader-crash", 50), Same),
        (served("no-fault", 90), served("no-fault", 50), Worse),
    ] {
        assert_eq!(ruling_after(LONGER_FAULTS, old, new), expected);
    }
}

#[test]
fn pairs_of_faults_count_only_by_their_failures() {
    let pairs = || row("two-faults");
    assert_eq!(ruling(pairs(), pairs().outage(4_000)), NoneShown);
    assert_eq!(ruling(pairs(), pairs().failing(20, 40)), Worse);
    assert!(compare(&[crash(), pairs()], &[crash()]).missing.is_empty());
}

#[test]
fn a_row_with_an_assumed_capacity_decides_nothing_until_the_capacity_is_stated() {
    let flood = |failed| row("leader-flood").failing(failed, 40);
    let assumed = |failed| flood(failed).with("assumed", true);

    let difference = compare(&[assumed(0)], &[assumed(40)]);
    assert_eq!((difference.changes[0].ruling, difference.regressed), (Worse, false));
    assert!(!compare(&[assumed(0)], &[assumed(3)]).changes[0].in_doubt);
    assert_eq!(reasons(assumed(40), flood(40)), ["a new failure mode that fails 40 of 40 runs"]);
    assert_eq!(compare(&[flood(0)], &[assumed(0)]).missing, [id("leader-flood")]);
}

#[test]
fn only_the_demands_of_both_goals_are_compared() {
    let changed = Demand::Goal(under_test(&[OTHER_GOAL]).goal.kept[0].clone());
    assert_eq!(ruling_after(OTHER_GOAL, crash(), crash().missing(&changed, 40)), Same);
    assert_eq!(ruling_after(OTHER_GOAL, crash().failing(40, 40), crash()), Same);
    assert_eq!(ruling_after(OTHER_GOAL, crash(), crash().missing(&Demand::Recovery, 40)), Worse);
    assert_eq!(ruling_after(FURTHER_GOAL, crash(), crash().failing(40, 40)), Worse);
}

#[test]
fn a_new_row_regresses_if_it_misses_what_the_baseline_was_asked() {
    let deaf = || row("leader-deaf");
    let regressed = |revision, new: ExampleRow| {
        Difference::new(&of_revision(revision, &[crash()]), &table(&[crash(), new]), 0.0).regressed
    };
    assert!(!regressed(Revision::CURRENT, deaf()));
    assert!(regressed(Revision::CURRENT, deaf().failing(1, 40)));
    assert!(!regressed(Revision::CURRENT, deaf().missing(&Demand::Goal("another".into()), 40)));

    // An older version may have lacked the row, and not its weakness.
    assert!(regressed(Revision::IMPACTS, deaf().failing(1, 40)));
    assert!(!regressed(Revision::IMPACTS, row("power-cut").failing(1, 40)));
    assert!(!regressed(Revision::FIRST, deaf().failing(1, 40)));
    assert!(regressed(Revision::FIRST, deaf().unsafe_once()));
}

#[test]
fn short_outages_that_an_older_version_overlooked_are_no_regression() {
    let since = |revision, millis| {
        let old = of_revision(revision, &[crash().outage(0)]);
        Difference::new(&old, &table(&[crash().outage(millis)]), 0.0).changes[0].ruling == Worse
    };
    assert!(!since(Revision::SHUFFLED, 800));
    assert!(since(Revision::SHUFFLED, 1_500));
    assert!(since(Revision::CURRENT, 800));
}

#[test]
fn older_versions_are_compared_by_the_figures_that_they_kept() {
    let since = |revision, old: ExampleRow, new: ExampleRow| {
        Difference::new(&of_revision(revision, &[old]), &table(&[new]), 0.0).changes[0].ruling
    };
    let of_worst_group = || crash().impact("outages_ns", vec![800 * MS; 20]);
    assert_eq!(since(Revision::IMPACTS, crash(), of_worst_group()), Worse);
    assert_eq!(since(Revision::FIRST, crash(), of_worst_group()), Same);
    assert_eq!(since(Revision::FIRST, crash(), crash().outage(800)), Worse);
    assert_eq!(since(Revision::IMPACTS, crash().outage(800), crash()), NoneShown);

    // These figures include a cold start that missed the goal, and those faults had another size.
    let cold = crash().missing(&Demand::UnnamedColdStart, 1);
    assert_eq!(since(Revision::IMPACTS, cold, crash().outage(800)), NoneShown);
    let disk = || row("leader-slow-disk");
    assert_eq!(since(Revision::IMPACTS, disk(), disk().outage(800)), NoneShown);
}

#[test]
fn a_share_that_is_judged_more_strictly_is_another_goal() {
    let share = Demand::Goal(under_test(&[FURTHER_GOAL]).goal.kept[0].clone());
    let since = |revision, demand| {
        let old = SavedTable { revision, ..edited_table(&[FURTHER_GOAL], &[crash()]) };
        Difference::new(&old, &edited_table(&[FURTHER_GOAL], &[crash().missing(demand, 40)]), 0.0).outcome()
    };
    assert_eq!(since(Revision::CURRENT, &share), Outcome::Regression);
    assert_eq!(since(Revision::IMPACTS, &share), Outcome::OtherGoal);
    assert_eq!(since(Revision::IMPACTS, &goal()), Outcome::Regression);
}

#[test]
fn a_file_that_states_no_revision_gets_it_from_its_rows() {
    let unmeasured = || crash().with("measurements", json!([]));
    let revision = |row: ExampleRow, version| unstated_revision(&[row.build()], Some(version));
    assert_eq!(revision(row("no-fault"), "0.1.19"), Revision::SHUFFLED);
    assert_eq!(revision(crash(), "0.1.17 mine 2"), Revision::MEASUREMENTS);
    assert_eq!(revision(unmeasured(), "0.1.19"), Revision::IMPACTS);
    assert_eq!(revision(unmeasured().with("impact", json!(null)), "0.1.19"), Revision::FIRST);
}

#[test]
fn a_file_has_the_revision_that_it_states_unless_it_is_run_again() {
    let revision = |rows: &[Row]| {
        let origin = json!({
            "version": "0.1.22", "revision": Revision::MEASUREMENTS, "has_clients": false,
            "text": r#"(format: 1, name: "a", duration: "9s", cluster: (voters: 3))"#,
        });
        let file = json!({
            "implementation": "Squall", "goal": [], "long_fault_ns": 1, "origin": origin, "failure_modes": rows,
        });
        SavedTable::parse(&file.to_string()).expect("valid").expect("a table").revision
    };
    assert_eq!(revision(&[crash().build()]), Revision::MEASUREMENTS);
    assert_eq!(revision(&[]), Revision::CURRENT);
}

#[test]
fn a_row_that_is_no_longer_tested_gives_no_pass_unless_a_better_layout_removed_it() {
    let [node, site] = ["critical-node", "critical-site"].map(|name| row(name).failing(40, 40));
    for (old, new, is_missing) in [
        (row("link-cut"), crash(), true),
        (row("link-cut"), row("link-cut").with("verdict", "vacuous"), true),
        (node, crash(), false),
        (site.clone(), row("site-isolated"), false),
        // Somebody has only deleted the sites.
        (site, crash(), true),
    ] {
        let difference = compare(&[old], &[new]);
        assert_eq!(
            (difference.missing.len(), difference.resolved.len()),
            (is_missing.into(), (!is_missing).into())
        );
        assert_eq!(difference.verdict(), if is_missing { RunVerdict::Vacuous } else { RunVerdict::Pass });
    }
}

#[test]
fn a_weaker_guarantee_is_a_regression_and_a_stronger_one_is_not() {
    let sites = |nodes: &str| {
        format!(r#"network: (sites: [(name: "a", nodes: {nodes}), (name: "b", nodes: [3])]), expect:"#)
    };
    let [spread, together] = ["[1]", "[1, 2]"].map(sites);
    let hmac = r#"voters: 3, integrity: Keyed, secret: "k""#;
    let retrying = r#"count: 4, retry_after: "100ms""#;
    for (setting, strong, weak, lost) in [
        (
            "voters: 3",
            "voters: 7",
            "voters: 5",
            LostGuarantee::Layout(LayoutLoss::Voters { before: 3, after: 2 }),
        ),
        (
            "voters: 3",
            "voters: 3",
            "voters: 3, nodes: [(node: 3, witness: true)]",
            LostGuarantee::Layout(LayoutLoss::NewWitness),
        ),
        ("expect:", &spread, &together, LostGuarantee::Layout(LayoutLoss::Site("a".into()))),
        (
            "count: 4",
            &format!("{retrying}, sessions: true"),
            retrying,
            LostGuarantee::Other(Guarantee::AtMostOnce),
        ),
        (
            "voters: 3",
            "voters: 3",
            "voters: 3, integrity: Unchecked",
            LostGuarantee::Other(Guarantee::Checksums),
        ),
        ("raft: (", "raft: (", "raft: (vote_ignores_logs: true, ", LostGuarantee::Other(Guarantee::LogCheck)),
        ("voters: 3", hmac, "voters: 3", LostGuarantee::Other(Guarantee::Authentication)),
    ] {
        let [strong, weak] = [strong, weak].map(|value| edited_table(&[[setting, value]], &[]));
        let weakened = Difference::new(&strong, &weak, 0.0);
        assert_eq!((weakened.verdict(), weakened.lost_guarantees), (RunVerdict::Expectation, vec![lost]));
        assert_eq!(Difference::new(&weak, &strong, 0.0).lost_guarantees, []);

        // A later version may be unable to read the old scenario.
        assert_eq!(
            Difference::new(&SavedTable { under_test: None, ..strong }, &weak, 0.0).lost_guarantees,
            []
        );
    }
}

#[test]
fn only_retries_of_writes_need_sessions() {
    for (mix, lost) in [("put: 0, get: 1, cas: 0", 0), ("put: 0, get: 1, cas: 1", 1)] {
        let retrying = format!(r#"count: 4, retry_after: "100ms", mix: ({mix})"#);
        let new = edited_table(&[["count: 4", &retrying]], &[]);
        assert_eq!(Difference::new(&table(&[]), &new, 0.0).lost_guarantees.len(), lost);
    }
}

#[test]
fn stale_reads_are_news_in_any_row_that_had_none() {
    let stale = |name| row(name).with("stale_reads", json!({"seen": false, "why": "reads are local"}));
    let lost =
        |old: &[ExampleRow]| compare(old, &[stale("leader-crash"), stale("leader-pause")]).lost_guarantees;

    let both = [stale("leader-pause"), crash()];
    assert_eq!(lost(&both), [LostGuarantee::CurrentReads("reads are local".into())]);
    assert_eq!(lost(&[stale("leader-pause"), stale("leader-crash")]), []);

    // A cluster that serves nobody has no guarantee to lose.
    assert_eq!(lost(&[crash(), row("no-fault").impact("course", "down")]), []);
}

#[test]
fn the_outcome_is_the_gravest_that_applies() {
    let outcome = |old: &[ExampleRow], edits, new: ExampleRow, is_complete| {
        let difference = Difference::new(&table(old), &edited_table(edits, &[new]), 0.0);
        Difference { is_complete, ..difference }.outcome()
    };
    let (one, two) = ([crash()], [crash().failing(0, 1), row("link-cut")]);
    assert_eq!(outcome(&one, &[], crash().outage(800), false), Outcome::Regression);
    assert_eq!(outcome(&two, &[], crash().failing(1, 1), false), Outcome::Stopped);
    assert_eq!(outcome(&two, &[], crash().failing(1, 1), true), Outcome::TooFewSeeds);
    assert_eq!(outcome(&two, &[OTHER_GOAL], crash(), true), Outcome::RowsMissing);
    assert_eq!(outcome(&one, &[OTHER_GOAL], crash(), true), Outcome::OtherGoal);
    assert_eq!(outcome(&one, &[], crash(), true), Outcome::NoRegression);
}

#[test]
fn too_few_runs_that_differ_give_no_verdict() {
    let verdict = |runs, old, new| {
        let rows = |outage| [crash().failing(0, runs).outage(outage)];
        compare(&rows(old), &rows(new)).verdict()
    };
    assert_eq!(verdict(1, 200, 201), RunVerdict::Vacuous);
    assert_eq!(verdict(1, 200, 200), RunVerdict::Pass);
    assert_eq!(verdict(40, 200, 201), RunVerdict::Pass);
}

#[test]
fn an_accepted_row_may_become_weak_but_a_weak_one_must_not_get_worse() {
    let regressed = |accepted: &str, old: ExampleRow, new: ExampleRow| {
        let (old, excuses) = (table(&[old]), Excuses::accepting(&[id(accepted)]));
        let mut difference = Difference::new(&old, &table(&[new.with("accepted", true)]), 0.0);
        difference.excuse(|row| excuses.allow_regression(old.row(row.id), row));
        difference.regressed
    };
    assert!(!regressed("leader-crash", crash(), crash().failing(40, 40)));
    assert!(regressed("link-cut", crash(), crash().failing(40, 40)));
    assert!(regressed("leader-crash", crash().failing(4, 40), crash().failing(40, 40)));
    assert!(regressed("leader-crash", crash(), crash().outage(800)));
    assert!(regressed("leader-crash", crash(), crash().unsafe_once()));
}

#[test]
fn a_regression_is_settled_only_by_runs_that_came_after_the_suspicion() {
    let names = ["leader-crash", "leader-deaf", "leader-mute", "link-cut", "no-fault"];
    let all = |failed| compare(&names.map(row), &names.map(|name| row(name).failing(failed, 40)));

    let worse = all(40);
    assert_eq!(worse.suspects(), ["no-fault", "leader-crash", "leader-deaf", "leader-mute"].map(id));
    assert!(!worse.is_settled(&[]) && worse.is_settled(&worse.suspects()));

    let doubtful = all(1);
    assert_eq!(doubtful.suspects().len(), names.len());
    assert!(!doubtful.is_settled(&doubtful.suspects()));

    assert!(compare(&[crash()], &[crash().unsafe_once()]).is_settled(&[]));
    assert!(
        Difference::new(&edited_table(&[["voters: 3", "voters: 5"]], &[]), &table(&[]), 0.0).is_settled(&[])
    );
}

#[test]
fn clusters_run_again_only_if_their_saved_runs_cannot_tell() {
    let needs_runs = |old: &SavedTable, edits, new: &[ExampleRow]| {
        let new = edited_table(edits, new);
        Difference::new(old, &new, 0.0).needs_new_runs(old, &new)
    };
    let old = table(&[crash()]);
    assert!(!needs_runs(&old, &[], &[crash().failing(3, 40)]), "nothing has changed");
    assert!(!needs_runs(&old, &[PRE_VOTE], &[crash()]), "nothing is in doubt");
    assert!(!needs_runs(&old, &[PRE_VOTE], &[crash().failing(40, 40)]), "it has regressed");
    assert!(needs_runs(&old, &[PRE_VOTE], &[crash().failing(3, 40)]), "it may have");
    assert!(needs_runs(&old, &[PRE_VOTE], &[crash().failing(0, 2)]), "it has few runs");
    assert!(needs_runs(&old, &[LONGER_FAULTS], &[crash()]), "it had other faults");
    assert!(needs_runs(&old, &[MORE_LOAD], &[crash()]), "it had another load");
    assert!(
        needs_runs(&old, &[], &[crash(), row("link-cut").failing(9, 40)]),
        "the old table left that row out"
    );
    assert!(needs_runs(&table(&[]), &[], &[crash()]), "a baseline has no rows");
    assert!(needs_runs(&of_revision(Revision::IMPACTS, &[crash()]), &[PRE_VOTE], &[crash()]));

    let own_software = SavedTable { implementation: "mine".into(), ..old };
    assert!(!needs_runs(&own_software, &[LONGER_FAULTS], &[crash()]));
}

#[test]
fn new_runs_keep_a_saved_violation_and_miss_no_row_for_lack_of_time() {
    let both = [crash(), row("link-cut")];
    let mut repeated = compare(&both, &both);
    repeated.keep_violations_of(compare(&both, &[crash().unsafe_once(), row("link-cut").outage(800)]));
    assert_eq!((repeated.verdict(), repeated.count_regressions()), (RunVerdict::Safety, 1));

    let is_missing = |old: &[ExampleRow], new: &[ExampleRow], is_complete| {
        let mut difference = Difference { is_complete, ..compare(&both, &both[..1]) };
        difference.limit_missing_to(&table(old), &table(new));
        !difference.missing.is_empty()
    };
    assert!(is_missing(&both, &both, true) && is_missing(&[], &both[..1], false));
    assert!(!is_missing(&both[..1], &both, true) && !is_missing(&both, &both, false));
}

#[test]
fn a_row_gets_the_rounds_that_its_failures_need() {
    let under_test = under_test(&[]);
    let with_rounds = |row: ExampleRow, rounds: u64| {
        let mut row = row.build();
        row.seeds = (0..rounds).map(|round| round * under_test.seeds_per_round()).collect();
        row
    };
    let first_rounds = |row, effort| {
        let rounds = Rounds::new(&under_test, &[row, with_rounds(self::row("no-fault"), 12)], effort);
        rounds.of(id("leader-crash")).expect("it is compared").len()
    };

    let full = Effort::Full { unchanged: &[] };
    for (row, own, effort, expected) in [
        (crash(), 1, full, 12),
        (crash(), 80, full, 24),
        (crash(), 0, full, 24),
        (crash().failing(1, 80), 80, full, 80),
        (crash().failing(40, 80), 80, full, 24),
        (crash().with("assumed", true), 80, full, 4),
        (crash(), 80, Effort::Full { unchanged: &[id("leader-crash")] }, 4),
        (crash(), 80, Effort::Glance, 4),
    ] {
        assert_eq!(first_rounds(with_rounds(row, own), effort), expected);
    }

    for (effort, most) in [(full, 384), (Effort::Glance, 48)] {
        let mut rounds = Rounds::new(&under_test, &[], effort);
        while rounds.double(&[id("leader-crash")]) {}
        assert_eq!(
            ["leader-crash", "no-fault"].map(|row| rounds.of(id(row)).map(<[u64]>::len)),
            [Some(most), Some(24)]
        );
    }
}

//! The status of rows and the verdict of a table, on constructed figures.

use super::examples::{ExampleRow, goal, id, row, under_test};
use squall_failure_modes::{ClusterUnderTest, Demand, Excuses, RowId, verdict_of_table};
use squall_judges::RunVerdict::{self, Expectation, Pass, Safety, Vacuous};

fn verdict(under_test: &ClusterUnderTest, rows: &[ExampleRow], excuses: &Excuses) -> RunVerdict {
    // Most tests describe only the rows that matter to them.
    let mut under_test = under_test.clone();
    under_test.may_lack_rows = true;
    verdict_of_table(&under_test, &Vec::from_iter(rows.iter().map(ExampleRow::build)), excuses)
}

#[test]
fn a_table_that_lacks_any_row_has_no_verdict() {
    let under_test = under_test(&[]);
    let all =
        Vec::from_iter(RowId::all().filter(|id| under_test.can_test(*id)).map(|id| row(id.name()).build()));
    assert_eq!(verdict_of_table(&under_test, &all, &Excuses::default()), Pass);

    for lacking in &all {
        let others = Vec::from_iter(all.iter().filter(|row| row.id != lacking.id).cloned());
        assert_eq!(verdict_of_table(&under_test, &others, &Excuses::default()), Vacuous, "{}", lacking.id);
    }
}

#[test]
fn a_table_has_its_gravest_verdict_that_counts_and_passes_only_if_a_fault_was_tested() {
    let (calm, crash) = (|| row("no-fault"), || row("leader-crash"));
    let flood = || row("leader-flood").with("assumed", true);
    for (rows, expected) in [
        (vec![calm(), crash()], Pass),
        (vec![calm(), crash().failing(1, 40)], Expectation),
        (vec![calm().failing(1, 40), crash().unsafe_once()], Safety),
        (vec![crash().failing(1, 40).with("accepted", true)], Pass),
        (vec![crash().unsafe_once().with("accepted", true)], Safety),
        (vec![crash(), flood().failing(40, 40)], Pass),
        (vec![crash(), flood().unsafe_once()], Safety),
        (vec![calm()], Vacuous),
        (vec![calm(), flood()], Vacuous),
        (vec![calm(), crash().with("verdict", "vacuous")], Vacuous),
    ] {
        assert_eq!(verdict(&under_test(&[]), &rows, &Excuses::default()), expected);
    }
}

#[test]
fn a_broken_rule_is_named_with_its_time_in_milliseconds() {
    let broken = row("leader-crash").unsafe_once().with("reason", "exactly once at 8.748083375s").build();
    assert_eq!(broken.failure(), "safety violated: the rule \"exactly once\" broke at 8.748s");
}

#[test]
fn each_row_that_is_asked_for_needs_a_verdict() {
    let mut under_test = under_test(&[]);
    under_test.only = vec![id("no-fault")];
    assert_eq!(verdict(&under_test, &[row("no-fault")], &Excuses::default()), Pass);

    under_test.only.push(id("leader-crash"));
    assert_eq!(verdict(&under_test, &[row("no-fault")], &Excuses::default()), Vacuous);
}

#[test]
fn a_weak_layout_fails_without_any_run_unless_it_is_known() {
    let (two_voters, rows) = (under_test(&[["voters: 3", "voters: 2"]]), [row("slow-links")]);
    let since = |baseline| Excuses::default().and_layout_of(Some(baseline), &[]);

    assert_eq!(verdict(&two_voters, &rows, &Excuses::default()), Expectation);
    assert_eq!(verdict(&two_voters, &rows, &Excuses::accepting(&[id("critical-node")])), Pass);
    assert_eq!(verdict(&two_voters, &rows, &since(&two_voters)), Pass);
    assert_eq!(verdict(&two_voters, &rows, &since(&under_test(&[]))), Expectation);
}

#[test]
fn a_baseline_excuses_what_it_was_asked_in_the_rows_that_have_not_regressed() {
    let (crash, deaf, further) = (id("leader-crash"), id("leader-deaf"), Demand::Goal("further".into()));
    let rows = [crash, deaf].map(|id| row(id.name()).failing(9, 40).missing(&further, 9).build());
    let excuses = Excuses::accepting(&[deaf]).after_comparison(&rows, &[deaf], |demand| *demand != further);

    assert!(excuses.cover(crash, &goal()));
    assert!(!excuses.cover(crash, &further) && !excuses.cover(crash, &Demand::Recovery));
    assert!(!excuses.cover(deaf, &goal()));
}

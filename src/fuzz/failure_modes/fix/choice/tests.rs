//! The choice of a step, with tables in place of runs.

use super::*;
use crate::fuzz::failure_modes::examples::{ExampleRow, edited_table, row, table};

/// A candidate, the aims that it would prove to serve, and its price.
type Entry = (Offer<'static>, &'static [Aim], Price);

const GOAL: &[Aim] = &[Aim::Goal, Aim::Service];
const SERVICE: &[Aim] = &[Aim::Service];
const NOTHING: &[Aim] = &[];

const DEFENCE: Offer<'_> = Offer {
    name: "pre-vote",
    precedence: Precedence::Defence,
    is_standard_defence: true,
    is_harmless: false,
};
const SETTING: Offer<'_> = Offer {
    name: "backoff",
    precedence: Precedence::Adjustment,
    is_standard_defence: false,
    is_harmless: true,
};
const OTHER_SETTING: Offer<'_> = Offer { name: "inbox", ..SETTING };
const TIMERS: Offer<'_> =
    Offer { name: "timers", precedence: Precedence::Timers, is_harmless: false, ..SETTING };

struct Known<'a> {
    entries: &'a [Entry],
    screened: Vec<usize>,
}

impl Results for Known<'_> {
    fn finalists(&mut self, candidates: &[usize], _: bool) -> Option<Vec<usize>> {
        self.screened.extend(candidates);
        Some(candidates.into())
    }

    fn serves(&mut self, finalist: usize, aim: Aim) -> bool {
        self.entries[finalist].1.contains(&aim)
    }

    fn price(&mut self, finalist: usize) -> Option<Price> {
        Some(self.entries[finalist].2)
    }
}

/// The state of a search, and the number of candidates that got runs in its last step.
#[derive(Default)]
struct Search {
    are_leftovers: bool,
    fails_often: bool,
    has_baseline: bool,
    is_for_safety: bool,
    refused: Vec<String>,
    screened: usize,
}

impl Search {
    fn choose(&mut self, entries: &[Entry]) -> Option<&'static str> {
        let Self { are_leftovers, fails_often, has_baseline, is_for_safety, .. } = *self;
        let offers = &Vec::from_iter(entries.iter().map(|entry| entry.0));
        let mut known = Known { entries, screened: Vec::new() };
        let chosen = Choice {
            offers,
            are_leftovers,
            fails_often,
            has_baseline,
            is_for_safety,
            refused: &mut self.refused,
        }
        .safest(&mut known);
        self.screened = known.screened.len();
        chosen.map(|place| entries[place].0.name)
    }
}

#[test]
fn a_kind_gets_runs_only_if_no_safer_one_helps() {
    let mut search = Search::default();
    let with_setting =
        |aims| [(DEFENCE, NOTHING, Price::Free), (SETTING, aims, Price::Free), (TIMERS, GOAL, Price::Free)];
    assert_eq!((search.choose(&with_setting(GOAL)), search.screened), (Some("backoff"), 2));
    assert_eq!((search.choose(&with_setting(SERVICE)), search.screened), (Some("timers"), 3));
}

#[test]
fn a_free_change_comes_before_a_trade_of_its_kind_and_that_before_a_riskier_kind() {
    let with_inbox = |aims| {
        [(SETTING, GOAL, Price::FairTrade), (OTHER_SETTING, aims, Price::Free), (TIMERS, GOAL, Price::Free)]
    };
    assert_eq!(Search::default().choose(&with_inbox(GOAL)), Some("inbox"));
    assert_eq!(Search::default().choose(&with_inbox(NOTHING)), Some("backoff"));
}

#[test]
fn a_change_that_the_gate_refuses_is_not_tried_again() {
    let mut search = Search::default();
    assert_eq!(search.choose(&[(SETTING, GOAL, Price::TooHigh)]), None);
    assert_eq!((search.choose(&[(SETTING, GOAL, Price::Free)]), search.screened), (None, 0));
}

#[test]
fn better_service_is_enough_for_a_defence_even_as_a_trade_unless_there_is_a_baseline() {
    let entries = [(DEFENCE, SERVICE, Price::FairTrade)];
    assert_eq!(Search::default().choose(&entries), Some("pre-vote"));
    assert_eq!(Search { has_baseline: true, ..Search::default() }.choose(&entries), None);
}

#[test]
fn a_row_that_often_fails_may_first_be_eased_by_a_harmless_setting() {
    let often = || Search { fails_often: true, ..Search::default() };
    assert_eq!(often().choose(&[(SETTING, SERVICE, Price::Free)]), Some("backoff"));
    assert_eq!(often().choose(&[(SETTING, SERVICE, Price::FairTrade)]), None);
    assert_eq!(often().choose(&[(TIMERS, SERVICE, Price::Free)]), None);
    assert_eq!(Search::default().choose(&[(SETTING, SERVICE, Price::Free)]), None);
}

#[test]
fn leftovers_are_worth_no_timers_and_no_trade() {
    let choose = |entry| Search { are_leftovers: true, ..Search::default() }.choose(&[entry]);
    assert_eq!(choose((SETTING, GOAL, Price::Free)), Some("backoff"));
    assert_eq!(choose((SETTING, GOAL, Price::FairTrade)), None);
    assert_eq!(choose((TIMERS, GOAL, Price::Free)), None);
}

#[test]
fn a_trade_is_fair_if_it_keeps_all_guarantees_and_halves_the_failures_that_it_moves() {
    let old = table(&[row("leader-deaf").failing(40, 40), row("link-cut")]);
    let price = |edits, other: ExampleRow| {
        Price::of(&Difference::new(&old, &edited_table(edits, &[row("leader-deaf"), other]), 0.0))
    };
    assert_eq!(price(&[], row("link-cut")), Price::Free);
    assert_eq!(price(&[], row("link-cut").outage(800)), Price::FairTrade);
    assert_eq!(price(&[], row("link-cut").failing(20, 40)), Price::FairTrade);
    assert_eq!(price(&[], row("link-cut").failing(21, 40)), Price::TooHigh);
    assert_eq!(price(&[], row("link-cut").unsafe_once()), Price::Unsafe);
    assert_eq!(price(&[["voters: 3", "voters: 1"]], row("link-cut")), Price::Unsafe);
}

#[test]
fn rare_failures_are_leftovers_only_after_the_plan_has_removed_many() {
    let rare = row("leader-crash").failing(2, 40).build();
    let often = row("leader-deaf").failing(20, 40).build();
    let down = row("link-cut").missing(&Demand::Recovery, 1).build();
    let urgent = |rows: &[&Row], gone| {
        let (rows, are_leftovers) = most_urgent(rows.into(), gone);
        (Vec::from_iter(rows.iter().map(|row| row.id.name())), are_leftovers)
    };

    assert_eq!(urgent(&[&rare], 0.0), (vec!["leader-crash"], false));
    assert_eq!(urgent(&[&rare], 1.0), (vec!["leader-crash"], true));
    assert_eq!(urgent(&[&rare, &often, &down], 1.0), (vec!["leader-deaf", "link-cut"], false));
}

#[test]
fn unsafe_rows_come_first_and_are_worth_any_service_but_no_guarantee() {
    let rows = [row("leader-deaf").failing(40, 40), row("link-cut").unsafe_once()].map(|row| row.build());
    let (urgent, _) = most_urgent(rows.iter().collect(), 0.0);
    assert_eq!(Vec::from_iter(urgent.iter().map(|row| row.id.name())), ["link-cut"]);

    let choose =
        |price| Search { is_for_safety: true, ..Search::default() }.choose(&[(SETTING, GOAL, price)]);
    assert_eq!([Price::TooHigh, Price::Unsafe].map(choose), [Some("backoff"), None]);
}

//! How `rank_pair` ranks a variant, and which scenarios are ranked at all.

use crate::ranking::PairRanking::{self, Better, LessSafe, Mixed, Neither, Safer, Worse};
use crate::ranking::examples::SEEDS;
use crate::ranking::{Combination, Lineup, Setup, are_variants, lineup, rank_pair};
use crate::trial::Demanded;
use crate::{Comparison, ElectionCounts, ElectionFigures, ServiceTimes, Trial, Trials};
use squall_core::plan::{Expectation, Property};
use squall_core::rng::{Stream, below};
use squall_core::time::Duration;
use squall_judges::RunVerdict;

/// The figures that each run of a variant has, with times in milliseconds.
#[derive(Clone, Copy)]
struct Variant {
    /// Operations a second, which all succeed; 0 without clients.
    rate: u64,
    downtime: u64,
    mean_wait: u64,
    leaderless: u64,
    cold_start: u64,
    needless_failovers: u64,
    unfinished_failovers: u64,
    /// The text of its expectation, and whether that describes trouble.
    expectation: &'static str,
    expects_trouble: bool,
    /// The numbers of runs that miss the expectation, and that break a safety rule.
    missing_runs: usize,
    unsafe_runs: usize,
}

const USUAL: Variant = Variant {
    rate: 100,
    downtime: 4_000,
    mean_wait: 100,
    leaderless: 1_000,
    cold_start: 200,
    needless_failovers: 0,
    unfinished_failovers: 0,
    expectation: "strict",
    expects_trouble: false,
    missing_runs: 0,
    unsafe_runs: 0,
};

const WITHOUT_CLIENTS: Variant = Variant { rate: 0, ..USUAL };

impl Variant {
    fn run(self, seed: usize) -> Trial {
        const SECONDS: u64 = 100;
        let nanos = |milliseconds| Duration::from_millis(milliseconds).nanos();
        let (length, operations) = (nanos(SECONDS * 1_000), self.rate * SECONDS);
        let service = ServiceTimes {
            operations,
            observed_ns: length,
            uptime_ns: nanos(SECONDS * 1_000 - self.downtime),
            downtime_ns: nanos(self.downtime),
            longest_outage_ns: nanos(self.downtime),
            mean_wait_ns: Some(nanos(self.mean_wait)),
            latency_p50_ns: None,
            deadline_ns: 0,
        };
        let Self { needless_failovers, unfinished_failovers, .. } = self;
        let expectation = match self.expects_trouble {
            true => Expectation::Violates(Property::Linearizability),
            false => Expectation::TermAtMost(1),
        };
        Trial {
            length,
            begun: operations,
            done: operations,
            service: (operations > 0).then_some(service),
            leaderless: nanos(self.leaderless),
            election_figures: Some(ElectionFigures {
                counts: ElectionCounts {
                    needless_failovers,
                    unfinished_failovers,
                    ..ElectionCounts::default()
                },
                cold_start_ns: Some(nanos(self.cold_start)),
                longest_failover: None,
                unfollowed_ns: 0,
            }),
            expected: vec![Demanded::new(self.expectation, expectation)],
            missed: Vec::from_iter((seed < self.missing_runs).then(|| self.expectation.into())),
            broken_rules: Vec::from_iter((seed < self.unsafe_runs).then_some("linearizability")),
            ..Trial::default()
        }
    }

    fn runs(self) -> Trials {
        Trials((0..SEEDS).map(|seed| self.run(seed)).collect())
    }

    fn against(self, old: Self) -> Comparison {
        Comparison::new(&old.runs(), &self.runs())
    }

    fn ranked_against(self, old: Self) -> PairRanking {
        let sides = [&old.runs(), &self.runs()];
        let [old, new] = sides.map(|side| Combination::of_runs(side, &sides, Setup::default()));
        rank_pair(&old, &new)
    }
}

/// Checks how each new variant ranks against the old one, and that the old one ranks the opposite way.
#[track_caller]
fn ranks(old: Variant, rows: &[(Variant, PairRanking)]) {
    for (row, &(new, expected)) in rows.iter().enumerate() {
        let opposite = match expected {
            Safer => LessSafe,
            LessSafe => Safer,
            Better => Worse,
            Worse => Better,
            _ => expected,
        };
        assert_eq!([new.ranked_against(old), old.ranked_against(new)], [expected, opposite], "row {row}");
    }
}

#[test]
fn service_decides_if_it_changes_notably() {
    ranks(
        USUAL,
        &[
            (USUAL, Neither),
            (Variant { downtime: 2_000, ..USUAL }, Better),
            (Variant { mean_wait: 200, ..USUAL }, Worse),
            (Variant { downtime: 2_000, mean_wait: 200, ..USUAL }, Mixed),
            (Variant { unfinished_failovers: 1, ..USUAL }, Worse),
            (Variant { rate: 110, ..USUAL }, Neither),
        ],
    );
}

#[test]
fn one_unsafe_run_decides_unless_both_sides_have_some() {
    ranks(USUAL, &[(Variant { unsafe_runs: 1, downtime: 0, ..USUAL }, LessSafe)]);
    ranks(
        Variant { unsafe_runs: 1, ..USUAL },
        &[
            (Variant { unsafe_runs: 20, downtime: 0, ..USUAL }, LessSafe),
            (Variant { unsafe_runs: 2, ..USUAL }, Neither),
        ],
    );
}

#[test]
fn a_panic_is_unsafe_and_a_livelock_misses_the_goal() {
    let of_run = |verdict| {
        let runs = Trials(vec![Trial::default(), Trial { verdict, ..Trial::default() }]);
        let combination = Combination::of_runs(&runs, &[&runs], Setup::default());
        (combination.is_unsafe(), combination.meets_goal)
    };
    assert_eq!(of_run(RunVerdict::Panicked), (true, None));
    assert_eq!(of_run(RunVerdict::Livelock), (false, Some(false)));
    assert_eq!(of_run(RunVerdict::Pass), (false, None));
}

#[test]
fn an_expectation_of_trouble_is_no_goal() {
    for seed in 0..2_000 {
        let mut stream = Stream::new(seed, "trouble", 0, 0);
        let mut draw = || Variant {
            expects_trouble: true,
            missing_runs: below(stream.word(), SEEDS as u64 + 1) as usize,
            downtime: below(stream.word(), 4) * 1_000,
            ..USUAL
        };
        let (old, new) = (draw(), draw());
        let by_figures =
            Variant { missing_runs: 0, ..new }.ranked_against(Variant { missing_runs: 0, ..old });
        assert_eq!(new.ranked_against(old), by_figures, "seed {seed}");
    }
}

#[test]
fn plans_have_the_same_cluster_if_only_their_clients_ask_more() {
    let setup = |voters: u32, clients: &str| {
        let text = format!(
            r#"(format: 1, name: "{voters}", duration: "5s", cluster: (voters: {voters}), clients: ({clients}))"#
        );
        Setup::of(&squall_language::scenario::read(&text).unwrap().0)
    };
    let open = |count: u32, rate: u32| format!("count: {count}, arrival: OpenLoop(rate: {rate})");
    let closed =
        |count: u32, think: u32| format!(r#"count: {count}, arrival: ClosedLoop(think: "{think}ms")"#);
    for (light, heavy) in
        [(open(6, 34), open(2, 40)), (closed(2, 0), closed(3, 0)), (closed(2, 9), closed(2, 5))]
    {
        assert!(setup(3, &heavy).is_heavier_than(&setup(3, &light)), "{heavy}");
        assert!(!setup(5, &heavy).differs_only_in_load(&setup(3, &light)), "{heavy}");
    }
    assert!(!setup(3, &open(3, 70)).differs_only_in_load(&setup(3, &open(7, 70))));
    assert!(!setup(3, &open(2, 10)).differs_only_in_load(&setup(3, &closed(2, 5))));
}

#[test]
fn missed_expectations_decide_unless_luck_or_another_expectation_explains_them() {
    ranks(
        Variant { missing_runs: 15, ..USUAL },
        &[
            (USUAL, Better),
            (Variant { downtime: 8_000, ..USUAL }, Better),
            (Variant { missing_runs: 13, ..USUAL }, Neither),
            (Variant { expectation: "loose", ..USUAL }, Neither),
        ],
    );
}

#[test]
fn leadership_breaks_a_tie_in_service() {
    ranks(
        USUAL,
        &[
            (Variant { leaderless: 500, ..USUAL }, Better),
            (Variant { leaderless: 900, ..USUAL }, Neither),
            (Variant { needless_failovers: 1, ..USUAL }, Worse),
            (Variant { leaderless: 500, downtime: 8_000, ..USUAL }, Worse),
        ],
    );
}

#[test]
fn the_cold_start_decides_only_a_tie_unless_it_outweighs_the_gain() {
    ranks(
        USUAL,
        &[
            (Variant { cold_start: 300, ..USUAL }, Neither),
            (Variant { cold_start: 600, ..USUAL }, Worse),
            (Variant { cold_start: 600, leaderless: 500, ..USUAL }, Better),
            (Variant { cold_start: 3_000, downtime: 2_000, ..USUAL }, Better),
            (Variant { cold_start: 4_000, downtime: 2_000, ..USUAL }, Mixed),
        ],
    );
}

#[test]
fn a_slower_cold_start_is_a_cost_and_a_regression_only_without_a_gain() {
    let has_regression = |comparison: &Comparison| comparison.metrics.iter().any(|one| one.values.regressed);
    let with_gain = Variant { cold_start: 600, downtime: 2_000, ..USUAL }.against(USUAL);
    assert_eq!(with_gain.side_effects().as_deref(), Some("Worse: cold start 600ms instead of 200ms."));
    assert!(!has_regression(&with_gain));
    assert!(has_regression(&Variant { cold_start: 600, ..USUAL }.against(USUAL)));
}

#[test]
fn without_clients_smaller_changes_of_leadership_decide() {
    ranks(
        WITHOUT_CLIENTS,
        &[
            (Variant { leaderless: 900, ..WITHOUT_CLIENTS }, Better),
            (Variant { cold_start: 300, ..WITHOUT_CLIENTS }, Worse),
        ],
    );
}

#[test]
fn two_to_five_scenarios_are_ranked_if_all_are_variants() {
    for (are_variants_of_first, expected) in [
        (&[true][..], Lineup::Suite),
        (&[true; 2], Lineup::Variants),
        (&[true; 5], Lineup::Variants),
        (&[true, true, false], Lineup::Unrelated),
        (&[true; 6], Lineup::Suite),
    ] {
        assert_eq!(lineup(are_variants_of_first.iter().copied()), expected);
    }
}

#[test]
fn variants_have_the_same_name_or_the_same_kinds_of_faults_and_length() {
    let plan = |name: &str, duration: &str, action: &str| {
        let text = format!(
            r#"(format: 1, name: "{name}", duration: "{duration}", cluster: (voters: 3),
                faults: [(at: "1s", for: "1s", do: {action})])"#
        );
        squall_language::scenario::read(&text).unwrap().0
    };
    let first = plan("one", "5s", "Crash(Leader)");
    assert!(are_variants(&first, &plan("one", "9s", "Pause(Leader)")));
    assert!(are_variants(&first, &plan("other", "5s", "Crash(2)")));
    assert!(!are_variants(&first, &plan("other", "9s", "Crash(Leader)")));
    assert!(!are_variants(&first, &plan("other", "5s", "Pause(Leader)")));
}

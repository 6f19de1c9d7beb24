//! Judgements are compared with those of an oracle. Pictures are compared with expected ones.

use super::contradiction::find_contradiction;
use super::picture::picture;
use super::search::{Found, search, within};
use super::versions::{Evidence, evidence};
use super::window::{shortest, without};
use super::*;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use std::collections::BTreeSet;
use todc_utils::{Action, History as Actions, Specification, WGLChecker};

/// A register for the oracle.
struct Register;

impl Specification for Register {
    type State = State;
    type Operation = Operation;

    fn init() -> State {
        None
    }

    fn apply(operation: &Operation, state: &State) -> (bool, State) {
        match (operation.apply(*state), operation.outcome) {
            (Some(after), _) => (true, after),
            // For the oracle open operations end after all others, where they do no harm.
            (None, Outcome::Open) => (true, *state),
            (None, _) => (false, *state),
        }
    }
}

fn oracle(operations: &[Operation]) -> bool {
    let mut actions = Vec::new();
    for (number, operation) in operations.iter().enumerate() {
        if operation.outcome != Outcome::Failed {
            actions.push((operation.invoked, number, Action::Call(*operation)));
            actions.push((operation.latest(), number, Action::Response(*operation)));
        }
    }
    actions.sort_by_key(|(position, ..)| *position);
    let actions: Vec<_> = actions.into_iter().map(|(_, number, action)| (number, action)).collect();
    actions.is_empty() || WGLChecker::<Register>::is_linearizable(Actions::from_actions(actions))
}

/// Whether there is an order, by trying all of them. `apply` returns the next state, or `None` if the
/// operation can't follow.
fn exhaustive<S: Copy + Ord>(
    operations: &[Operation],
    state: S,
    apply: impl Fn(&Operation, S) -> Option<S>,
) -> bool {
    let operations: Vec<&Operation> = operations.iter().filter(|it| it.outcome != Outcome::Failed).collect();
    let done = (0..operations.len()).filter(|at| operations[*at].outcome != Outcome::Open);
    let done: u32 = done.map(|at| 1 << at).sum();
    let (mut seen, mut left) = (BTreeSet::new(), vec![(0_u32, state)]);
    while let Some((taken, state)) = left.pop() {
        if taken & done == done {
            return true;
        }
        if !seen.insert((taken, state)) {
            continue;
        }
        let is_left = |at: &usize| taken >> at & 1 == 0;
        let first =
            (0..operations.len()).filter(is_left).map(|at| operations[at].latest()).min().unwrap_or(0);
        for at in (0..operations.len()).filter(is_left).filter(|at| operations[*at].invoked < first) {
            left.extend(apply(operations[at], state).map(|after| (taken | 1 << at, after)));
        }
    }
    false
}

/// A step in a generated history: the process that acts, and random words.
type DrawnMove = (u64, [u8; 4]);

/// An operation under way, with its answer if it has taken effect.
type UnderWay = (Request, u64, Option<Answer>);

/// How a history is generated.
#[derive(Clone, Copy, Debug)]
struct Options {
    /// The register sometimes answers wrongly.
    lies: bool,
    /// Values are all different, or few.
    distinct: bool,
    /// Versions count the writes, or only grow.
    counts: bool,
    /// Answers may leave out what was found.
    is_terse: bool,
}

/// The usual options: versions grow, and only a write may leave out what it found.
fn usual_options(lies: bool, distinct: bool) -> Options {
    Options { lies, distinct, counts: false, is_terse: false }
}

/// A generated history of a register that initially holds `state`.
fn generated_history(steps: &[DrawnMove], mut state: State, options: Options) -> Vec<Operation> {
    let Options { lies, distinct, counts, is_terse } = options;
    let mut version = 0;
    let mut under_way: BTreeMap<u64, UnderWay> = BTreeMap::new();
    let mut operations = Vec::new();
    for (position, (process, [what, first, second, luck])) in (1..).zip(steps) {
        let value = if distinct { position as i64 } else { i64::from(first % 3) };
        match under_way.get_mut(process) {
            None => {
                let expected = if second % 4 == 0 { None } else { Some(i64::from(second % 3)) };
                let request = match what % 4 {
                    0 | 1 => Request::Read,
                    2 => Request::Write(value),
                    _ if distinct => Request::Cas { expected: state, value },
                    _ => Request::Cas { expected, value },
                };
                under_way.insert(*process, (request, position, None));
            }
            Some((request, _, told @ None)) => {
                let found = state;
                let written = match request {
                    Request::Read => false,
                    Request::Write(_) => true,
                    Request::Cas { expected, .. } => *expected == state,
                };
                *told = Some(Answer { found: Some(found), written, version: Some(version) });
                if written {
                    (state, version) = (request.writes(), if counts { version + 1 } else { position });
                }
            }
            Some((request, invoked, Some(answer))) => {
                let (request, invoked, mut answer) = (*request, *invoked, *answer);
                if lies && luck % 8 == 0 {
                    answer.found = Some(if second % 4 == 0 { None } else { Some(i64::from(first % 3)) });
                    answer.version = Some(u64::from(*second) % position);
                }
                if luck % 3 == 0 && (is_terse || matches!(request, Request::Write(_))) {
                    answer.found = None;
                }
                let outcome = if luck % 5 == 0 { Outcome::Open } else { Outcome::Done(answer) };
                operations.push(Operation {
                    process: *process,
                    request,
                    invoked,
                    returned: position,
                    outcome,
                });
                under_way.remove(process);
            }
        }
    }
    for (process, (request, invoked, _)) in under_way {
        let (returned, outcome) = (u64::MAX, Outcome::Open);
        operations.push(Operation { process, request, invoked, returned, outcome });
    }
    operations
}

fn steps(most: usize) -> impl Strategy<Value = Vec<DrawnMove>> {
    proptest::collection::vec((0_u64..4, any::<[u8; 4]>()), 0..most)
}

fn options() -> impl Strategy<Value = Options> {
    any::<[bool; 4]>().prop_map(|[lies, distinct, counts, is_terse]| Options {
        lies,
        distinct,
        counts,
        is_terse,
    })
}

/// The same histories in each run.
fn cases(cases: u32) -> ProptestConfig {
    ProptestConfig {
        cases,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(cases(5000))]

    #[test]
    fn judgements_agree_with_the_oracle(
        steps in steps(34), options in options(), first in 0_i64..4,
    ) {
        let initial = (first > 0).then_some(first);
        let operations = generated_history(&steps, initial, options);
        let has_order = exhaustive(&operations, initial, Operation::apply);
        let expected = if has_order { Judgement::Linearizable } else { Judgement::NotLinearizable };
        prop_assert_eq!(search(&operations, initial, BUDGET), expected, "{}", picture(&operations));
        prop_assert_eq!(judge_from(&operations, initial, BUDGET), expected, "{}", picture(&operations));
        prop_assert!(options.lies || has_order, "{}", picture(&operations));
        if let Some(contradiction) = find_contradiction(&operations, &[initial]) {
            prop_assert!(!has_order, "{:?}\n{}", contradiction, picture(&operations));
        }
    }

    #[test]
    fn an_order_from_one_of_several_states_is_found_if_there_is_one(steps in steps(30), options in options()) {
        let operations = generated_history(&steps, Some(2), options);
        let states = [None, Some(0), Some(1), Some(2)];
        let has_order = |state: State| exhaustive(&operations, state, Operation::apply);
        match within(&operations, &states, &mut BUDGET.clone()) {
            Found::Order(state) => prop_assert!(has_order(state), "{:?}\n{}", state, picture(&operations)),
            Found::NoOrder(_) => prop_assert!(!states.into_iter().any(has_order), "{}", picture(&operations)),
            Found::Undecided => prop_assert!(false, "{}", picture(&operations)),
        }
    }

    #[test]
    fn correct_versions_are_never_accused(steps in steps(30), lies: bool, distinct: bool) {
        let operations = generated_history(&steps, None, Options { lies, distinct, counts: true, is_terse: false });
        // A register that counts its writes.
        let apply = |operation: &Operation, (version, state): (u64, State)| {
            let after = operation.apply(state)?;
            let answer = operation.answer();
            let agrees = answer.and_then(|answer| answer.version).is_none_or(|told| told == version);
            let writes = answer.map_or(operation.request != Request::Read, |answer| answer.written);
            agrees.then_some((version + u64::from(writes), after))
        };
        let has_order = exhaustive(&operations, (0, None), apply);
        prop_assert!(has_order || lies);
        match evidence(&operations, None) {
            Evidence::Order => prop_assert!(has_order, "{}", picture(&operations)),
            Evidence::Contradiction(window, reason) => {
                prop_assert!(!has_order, "{}\n{}", reason, picture(&operations));
                prop_assert!((1..=2).contains(&window.operations.len()));
            }
            Evidence::None => {}
        }
    }
}

proptest! {
    #![proptest_config(cases(2000))]

    #[test]
    fn the_search_agrees_with_the_oracle(steps in steps(40), lies: bool, distinct: bool) {
        let operations = generated_history(&steps, None, usual_options(lies, distinct));
        let expected =
            if oracle(&operations) { Judgement::Linearizable } else { Judgement::NotLinearizable };
        prop_assert_eq!(search(&operations, None, BUDGET), expected, "{}", picture(&operations));
        prop_assert!(lies || expected == Judgement::Linearizable);
    }

    #[test]
    fn the_witness_accepts_true_versions_and_nothing_without_an_order(steps in steps(40), lies: bool) {
        let operations = generated_history(&steps, None, usual_options(lies, true));
        let orders = witness::orders(&operations, None);
        prop_assert!(orders || lies, "{}", picture(&operations));
        prop_assert!(!orders || oracle(&operations), "{}", picture(&operations));
    }

    #[test]
    fn the_shortest_window_has_no_order_and_a_complete_picture(steps in steps(34), options in options()) {
        let operations = generated_history(&steps, None, Options { lies: true, ..options });
        let window = shortest(&operations, None, BUDGET);
        prop_assert_eq!(window.is_none(), exhaustive(&operations, None, Operation::apply));
        let Some(window) = window else { return Ok(()) };
        let states = window.from.map_or_else(|| (0..=40).map(Some).chain([None]).collect(), |from| vec![from]);
        for from in states {
            prop_assert!(!exhaustive(&window.operations, from, Operation::apply));
        }
        let mut turned = operations;
        turned.reverse();
        prop_assert_eq!(shortest(&turned, None, BUDGET), Some(window.clone()));
        let drawn = picture(&window.operations);
        let bars = drawn.matches('|').count() + drawn.matches('>').count();
        prop_assert_eq!(bars, 2 * window.operations.len(), "{}", drawn);
        for operation in &window.operations {
            prop_assert!(drawn.contains(&picture::name(operation)), "{}", drawn);
        }
    }

    #[test]
    fn an_order_survives_removing_unneeded_operations(
        steps in steps(34), options in options(), first in 0_usize..40, many in 0_usize..40,
    ) {
        let operations = generated_history(&steps, None, options);
        if !exhaustive(&operations, None, Operation::apply) {
            return Ok(());
        }
        let part = first.min(operations.len())..(first + many).min(operations.len());
        let left = without(&operations, part);
        let has_order = exhaustive(&left, None, Operation::apply);
        prop_assert!(has_order, "{}without a part:\n{}", picture(&operations), picture(&left));
    }
}

fn done(process: u64, request: Request, (invoked, returned): (u64, u64), found: Option<State>) -> Operation {
    let written = request.writes().is_some();
    let outcome = Outcome::Done(Answer { found, written, version: None });
    Operation { process, request, invoked, returned, outcome }
}

/// Many writes and reads one after the other, then a read of a value that was overwritten.
fn stale_at_the_end() -> Vec<Operation> {
    let mut operations = Vec::new();
    for at in 0..50 {
        let times = |from: u64| (8 * at + from, 8 * at + from + 3);
        operations.push(done(1, Request::Write(at as i64), times(0), None));
        operations.push(done(2, Request::Read, times(4), Some(Some(at as i64))));
    }
    operations.push(done(3, Request::Read, (405, 410), Some(Some(48))));
    operations
}

#[test]
fn a_window_has_only_the_contradicting_operations() {
    let window = shortest(&stale_at_the_end(), None, BUDGET).expect("it has no order");
    let expected = "process 2  |-read 49-|\n\
                    process 3             |-read 48-|\n";
    assert_eq!(picture(&window.operations), expected);
    assert_eq!((window.from, window.until), (None, 410));
}

#[test]
fn a_value_that_was_never_written_is_a_window_of_its_own() {
    let operations = [done(1, Request::Read, (1, 2), Some(Some(7)))];
    let window = shortest(&operations, None, BUDGET).expect("nobody wrote it");
    assert_eq!((window.operations.as_slice(), window.from), (operations.as_slice(), Some(None)));
}

#[test]
fn bars_overlap_as_the_operations_do() {
    let open = |process, request, invoked| {
        let (returned, outcome) = (u64::MAX, Outcome::Open);
        Operation { process, request, invoked, returned, outcome }
    };
    let operations = [
        done(1, Request::Write(1), (1, 6), None),
        done(2, Request::Read, (2, 3), Some(None)),
        open(3, Request::Cas { expected: Some(1), value: 2 }, 4),
        done(2, Request::Read, (5, 7), Some(Some(2))),
        done(3, Request::Write(9), (8, 10), Some(Some(2))),
    ];
    let drawn = picture(&operations);
    let expected = "\
process 1  |-----write 1------|
process 2   |-read nothing-| |-read 2-|
process 3                   |-cas 1 to 2-> |-write 9 over 2-|
";
    assert!(drawn == expected, "{drawn}");
    assert_eq!(picture(&[]), "");
}

/// `many` concurrent writes, each found by a read in any order, then two more that are found alternately.
fn all_at_once(many: u64) -> Vec<Operation> {
    let value = |at: u64| at as i64;
    let write = |at| done(at, Request::Write(value(at)), (at, 3000 + at), None);
    let read = |at| done(100 + at, Request::Read, (200 + at, 1200 + at), Some(Some(value(at))));
    let mut operations: Vec<Operation> = (0..many).map(write).chain((0..many).map(read)).collect();
    operations.extend([write(many), write(many + 1)]);
    for (at, found) in [(2000, many), (2002, many + 1), (2004, many)] {
        operations.push(done(300, Request::Read, (at, at + 1), Some(Some(value(found)))));
    }
    operations
}

#[test]
fn a_window_is_cut_within_its_steps_and_as_short_as_they_allow() {
    let operations = all_at_once(12);
    let window = shortest(&operations, None, BUDGET).expect("there is no order");
    assert_eq!(window.operations.len(), 5, "{}", picture(&window.operations));
    assert!(!window.may_be_shorter);
    // Enough steps to find that there is no order, but far too few for the shortest window.
    let mut left = BUDGET;
    assert!(matches!(within(&operations, &[None], &mut left), Found::NoOrder(2005)));
    let enough = BUDGET - left;
    let window = shortest(&operations, None, enough).expect("there is no order");
    assert_eq!(search(&window.operations, window.from.unwrap_or(None), BUDGET), Judgement::NotLinearizable);
}

#[test]
fn many_concurrent_writes_take_few_steps() {
    for many in [10, 100] {
        let mut operations = all_at_once(many);
        assert_eq!(search(&operations, None, 40 * many * many), Judgement::NotLinearizable, "{many}");
        operations.pop();
        assert_eq!(search(&operations, None, 40 * many * many), Judgement::Linearizable, "{many}");
    }
}

#[test]
fn a_window_is_short_even_if_values_repeat() {
    let mut operations = Vec::new();
    for at in 0..1000 {
        let times = |from: u64| (8 * at + from, 8 * at + from + 3);
        operations.push(done(1, Request::Write(at as i64 % 5), times(0), None));
        operations.push(done(2, Request::Read, times(4), Some(Some(at as i64 % 5))));
    }
    // This operation is under way all the time, so nothing can be cut off at the beginning.
    operations.push(done(3, Request::Write(7), (1, 8001), None));
    operations.push(done(4, Request::Read, (8002, 8003), Some(Some(7))));
    operations.push(done(4, Request::Read, (8004, 8005), Some(Some(3))));
    operations.sort_unstable_by_key(|it| it.invoked);
    let window = shortest(&operations, None, BUDGET).expect("there is no order");
    assert!(window.operations.len() <= 4, "{}", picture(&window.operations));
}

#[test]
fn a_value_without_a_write_needs_no_search() {
    let early = [done(1, Request::Read, (1, 2), Some(Some(5))), done(2, Request::Write(5), (3, 4), None)];
    assert_eq!(search(&early, None, 0), Judgement::NotLinearizable);
    assert_eq!(search(&early, Some(5), BUDGET), Judgement::Linearizable, "it was there before");
    let mut failed = early;
    failed[1].outcome = Outcome::Failed;
    failed[1].invoked = 0;
    assert_eq!(search(&failed, None, 0), Judgement::NotLinearizable, "a write that failed writes nothing");
    let mut open = failed;
    open[1].outcome = Outcome::Open;
    assert_eq!(search(&open, None, BUDGET), Judgement::Linearizable, "an open one may have");
    let emptied = [done(1, Request::Write(5), (1, 2), None), done(2, Request::Read, (3, 4), Some(None))];
    assert_eq!(search(&emptied, Some(4), 0), Judgement::NotLinearizable, "nobody takes values away");
}

/// Concurrent compare-and-sets between each two of five values, and between two other values that nothing
/// leads to. There are very many ways through the five, and none to the others.
fn ways_that_lead_nowhere() -> Vec<Operation> {
    let among = |values: std::ops::Range<i64>| {
        let pairs = values.clone().flat_map(move |from| values.clone().map(move |to| (from, to)));
        pairs.filter(|(from, to)| from != to)
    };
    let swap = |(at, (from, value)): (u64, (i64, i64))| {
        done(at, Request::Cas { expected: Some(from), value }, (10 + at, 100 + at), None)
    };
    let first = done(99, Request::Write(0), (1, 2), None);
    std::iter::once(first).chain((0..).zip(among(0..5).chain(among(5..7))).map(swap)).collect()
}

#[test]
fn a_search_that_takes_too_long_ends_undecided() {
    let operations = ways_that_lead_nowhere();
    assert_eq!(search(&operations, None, 1000), Judgement::Undecided);
    assert_eq!(judge(&operations, 1000), Judgement::Undecided);
    assert_eq!(shortest(&operations, None, 1000), None, "nothing is shown");
    assert_eq!(search(&[], None, 0), Judgement::Linearizable);
}

#[test]
fn the_witness_is_fast_where_a_search_is_slow() {
    // Concurrent operations, whose versions have the reverse order of their invocations.
    let told =
        |at: u64| Answer { found: Some((at > 0).then(|| at as i64 - 1)), written: true, version: Some(at) };
    let one = |at: u64| Operation {
        process: at,
        request: Request::Write(at as i64),
        invoked: 10_000 - at,
        returned: 20_000 + at,
        outcome: Outcome::Done(told(at)),
    };
    let operations: Vec<Operation> = (0..5000).map(one).collect();
    assert_eq!(judge(&operations, 0), Judgement::Linearizable);
}

/// Both writes return after the position where it is certain that there is no order.
#[test]
fn a_bar_ends_with_its_operation_even_after_the_window() {
    let operation = |process, (invoked, returned), request, found| Operation {
        process,
        invoked,
        returned,
        request,
        outcome: Outcome::Done(Answer { found, written: !matches!(request, Request::Read), version: None }),
    };
    let read = |at: u64, found| operation(2, (at, at + 1), Request::Read, Some(Some(found)));
    let operations = [
        operation(0, (1, 9), Request::Write(1), None),
        operation(1, (2, 10), Request::Write(2), None),
        read(3, 2),
        read(5, 1),
        read(7, 2),
    ];
    let window = shortest(&operations, None, BUDGET).expect("there is no order");
    let drawn = picture(&window.operations);
    assert!(!drawn.contains('>'), "{drawn}");
    let open = Operation { returned: u64::MAX, outcome: Outcome::Open, ..operations[0] };
    assert!(picture(&[open]).contains('>'));
}

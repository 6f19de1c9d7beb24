//! How long it takes to judge the history of a key: by witness, by the search, and by the search where many
//! writes are open.
//!
//! `cargo bench --bench history`

use squall_core::history::search::search;
use squall_core::history::{Answer, BUDGET, Judgement, Operation, Outcome, Request, State, witness};
use std::time::Instant;

/// Number of concurrent operations.
const AT_ONCE: u64 = 8;

/// Alternating writes and reads, which take effect in the order of invocation and return some operations
/// later. One write in `one_of` never returns.
fn history(operations: u64, one_of: u64) -> Vec<Operation> {
    let (mut state, mut version): (State, u64) = (None, 0);
    let one = |at: u64| {
        let request = if at.is_multiple_of(2) { Request::Write(at as i64) } else { Request::Read };
        let written = request.writes().is_some();
        let answer = Answer { found: Some(state), written, version: Some(version) };
        if written {
            (state, version) = (request.writes(), at + 1);
        }
        let (invoked, returned) = (2 * at, 2 * (at + AT_ONCE) + 1);
        let is_open = written && (at / 2) % one_of == one_of - 1;
        let outcome = if is_open { Outcome::Open } else { Outcome::Done(answer) };
        Operation { process: at % AT_ONCE, request, invoked, returned, outcome }
    };
    (0..operations).map(one).collect()
}

#[expect(clippy::disallowed_methods, reason = "measures; nothing depends on it")]
fn now() -> Instant {
    Instant::now()
}

/// The shortest of some runs, in milliseconds.
fn best(runs: usize, run: impl Fn()) -> f64 {
    let time = || {
        let start = now();
        run();
        start.elapsed().as_secs_f64() * 1e3
    };
    (0..runs).map(|_| time()).fold(f64::INFINITY, f64::min)
}

fn main() {
    let plain = history(10_000, u64::MAX);
    let by_witness = best(11, || assert!(witness::orders(&plain, None)));
    let by_search = best(11, || assert_eq!(search(&plain, None, BUDGET), Judgement::Linearizable));
    println!("10000 operations on one key: by witness {by_witness:.2} ms, by search {by_search:.2} ms");
    let open = history(1_000_000, 5);
    let by_search = best(3, || assert_eq!(search(&open, None, BUDGET), Judgement::Linearizable));
    println!("1000000 operations on one key, of which a tenth are open: by search {by_search:.0} ms");
}

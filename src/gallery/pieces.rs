//! Shares the work of a gallery among threads.

use squall_fuzzer::runner::{Progress, in_order};
use std::ops::ControlFlow;

/// The results of `count` pieces of work, in order. Each counts as `steps` steps of progress.
pub(super) fn results<T: Send>(
    threads: usize,
    count: u64,
    progress: &Progress,
    steps: u64,
    work: impl Fn(u64) -> T + Sync,
) -> Vec<T> {
    let mut results = Vec::new();
    in_order(threads, count, work, |_, result| {
        results.push(result);
        progress.steps(steps);
        ControlFlow::Continue(())
    });
    results
}

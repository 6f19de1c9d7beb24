//! Runs variants of a plan with the same seeds.

use super::{Options, Progress, go_on_unless, in_order, judge, was_interrupted};
use crate::advise::Runs;
use crate::report::{Judges, Report};
use squall_core::plan::Plan;

/// Runs each variant of `original` with `seeds` seeds from `first` on. None if interrupted.
///
/// Outages count by the original's threshold. Otherwise longer election timeouts would seem to cure stalls that they only hide.
pub fn paired_runs(
    original: &Plan,
    variants: &[&Plan],
    (first, seeds): (u64, u64),
    threads: usize,
    shows_progress: bool,
) -> Option<Vec<Runs>> {
    let runs = (variants.len() as u64).saturating_mul(seeds);
    let progress = shows_progress.then(|| Progress::of_runs(runs));
    let one = |number: u64| {
        let plan =
            Plan { seed: first.wrapping_add(number % seeds), ..variants[(number / seeds) as usize].clone() };
        let mut judges = Judges::new(&plan).with_outage_threshold(original.cluster.raft.election_timeout.0);
        let outcome = judge(&plan, &mut judges, &mut [], &Options::default());
        Report::new(&plan, &judges, outcome)
    };
    let mut all = vec![Runs::default(); variants.len()];
    in_order(threads, runs, one, |number, report| {
        all[(number / seeds) as usize].add(&report);
        progress.iter().for_each(Progress::step);
        go_on_unless(false)
    });
    (!was_interrupted()).then_some(all)
}

//! The share of a scenario's seeds that may miss expectations.

use super::Figures;
use serde::Serialize;
use squall_judges::report::RunVerdict;
use squall_judges::report::format::{count, counted};

/// How many runs of a scenario may miss expectations, and how many did.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct Allowance {
    share: f64,
    allowed: u64,
    missed: u64,
}

impl Allowance {
    /// Allows this share of the seeds, rounded down.
    pub(crate) fn new(share: f64, seeds: u64) -> Self {
        // Whole numbers keep 29 % of 100 from becoming 28.
        const BILLION: u128 = 1_000_000_000;
        let parts = (share * BILLION as f64).round() as u128;
        Self { share, allowed: (parts * u128::from(seeds) / BILLION) as u64, missed: 0 }
    }

    /// Counts a run, and returns whether its failure is allowed.
    pub(super) fn excuses(&mut self, run: &Figures) -> bool {
        // The verdict does not show a broken rule that the scenario waives or expects.
        let is_safe = run.trial.broken_rules.is_empty() && run.lost_writes.is_none() && !run.is_undecided;
        let is_excusable = run.verdict == RunVerdict::Expectation && is_safe;

        self.missed += u64::from(is_excusable);
        is_excusable && self.missed <= self.allowed
    }

    /// The option that asks for it, after a space.
    pub(super) fn option(self) -> String {
        format!(" --allow-failures {}%", (self.share * 1e9).round() / 1e7)
    }

    /// A sentence on how much of it was used; none if nothing was.
    pub(crate) fn words(self) -> Option<String> {
        let (missed, allowed) = (counted(self.missed, "run"), count(self.allowed));
        let only = if self.missed > self.allowed { "only " } else { "" };
        (self.missed > 0)
            .then(|| format!("{missed} missed expectations; --allow-failures allows {only}{allowed}."))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_of_the_seeds_is_exact_and_rounded_down() {
        for tenths in 0..=1_000 {
            for seeds in [1, 99, 100, 1_000, u64::from(u32::MAX)] {
                assert_eq!(
                    Allowance::new(tenths as f64 / 10.0 / 100.0, seeds).allowed,
                    tenths * seeds / 1_000
                );
            }
        }
    }
}

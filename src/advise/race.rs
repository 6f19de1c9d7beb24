//! Gives more seeds only to the remedies whose result is still open.
//!
//! Dropping a remedy never makes another seem to help. Stopping early could, so it needs evidence that luck
//! gives only once in a thousand times (the boundary of Haybittle and Peto). The tests here show by
//! simulation what both do to verdicts and intervals.

use super::ranking::{Goal, Trials};
use super::trial::Trial;
use squall_core::statistics::FEWEST_PAIRS;
use std::ops::Range;

/// Number of seeds that show which remedies are plainly worse.
const FIRST_SEEDS: u64 = 2;

/// Number of seeds that show which remedies may help, and which faults are usually blamed.
pub(crate) const FEW_SEEDS: u64 = 5;

/// The trials of a plan as it stands and with each of `count` remedies, over at most `seeds` seeds. Without
/// `hurries` all get all seeds.
///
/// `run` gets the places of some remedies and the numbers of some seeds. For each seed it returns the trial
/// without a remedy, and those with these.
pub(crate) fn race(
    (goal, count): (Goal, usize),
    (seeds, hurries): (u64, bool),
    mut run: impl FnMut(&[usize], Range<u64>) -> Vec<(Trial, Vec<Trial>)>,
) -> (Trials, Vec<Trials>) {
    let (mut present, mut all) = (Trials::default(), vec![Trials::default(); count]);
    let (mut left, mut done): (Vec<usize>, u64) = ((0..count).collect(), 0);
    let looks = [FIRST_SEEDS, FEW_SEEDS, FEWEST_PAIRS as u64].into_iter().filter(|it| hurries && *it < seeds);
    for look in looks.chain([seeds]) {
        for (as_it_stands, tried) in run(&left, done..look) {
            present.0.push(as_it_stands);
            left.iter().zip(tried).for_each(|(place, trial)| all[*place].0.push(trial));
        }
        done = look;
        left.retain(|place| match look {
            FIRST_SEEDS => !all[*place].is_plainly_worse(&present, goal),
            _ => all[*place].may_help(&present, goal),
        });
        if look >= FEWEST_PAIRS as u64 && present.is_decided(left.iter().map(|it| &all[*it]).collect(), goal)
        {
            break;
        }
    }
    (present, all)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::paired::ERROR;
    use squall_core::rng::{Stream, below};

    const RACES: u64 = 1_000;

    /// The share of races in which something happened, in percent.
    #[derive(Debug, Default)]
    struct Shares {
        helps: f64,
        /// Of the races in which the remedy got an interval.
        covered: f64,
        runs: f64,
    }

    /// Races of a remedy that saves this much of an outage of about 500. One election in ten splits its
    /// votes, with or without the remedy, by separate luck.
    fn shares(saved: i64, hurries: bool) -> Shares {
        let (mut shares, mut intervals) = (Shares::default(), 0.0);
        for number in 0..RACES {
            let mut stream = Stream::new(number, "race", 0, 0);
            let mut trial = |saved: i64| {
                let [wait, splits] = stream.words();
                let outage = 400 + below(wait, 150) + if below(splits, 10) == 0 { 250 } else { 0 };
                Trial { length: 20_000, unserved: outage.saturating_add_signed(-saved), ..Trial::default() }
            };
            let (present, all) = race((Goal::Service, 1), (20, hurries), |places, seeds| {
                seeds.map(|_| (trial(0), places.iter().map(|_| trial(saved)).collect())).collect()
            });
            shares.helps += f64::from(all[0].help(&present, Goal::Service, ERROR)) * 100.0 / RACES as f64;
            shares.runs += all[0].0.len() as f64 / RACES as f64;
            if let Some(interval) = all[0].runs().spared(&present.runs()) {
                shares.covered += f64::from(interval.holds(saved as f64)) * 100.0;
                intervals += 1.0;
            }
        }
        Shares { covered: shares.covered / intervals, ..shares }
    }

    #[test]
    fn a_remedy_without_a_gain_seldom_seems_to_help() {
        // 25 is the least gain that counts.
        for saved in [0, 25] {
            let shares = shares(saved, true);
            assert!(shares.helps <= 5.5, "{saved}: {shares:?}");
        }
    }

    #[test]
    fn gains_are_found_as_often_and_their_intervals_hold() {
        for saved in [50, 100, 150, 300] {
            let (quick, whole) = (shares(saved, true), shares(saved, false));
            println!("{saved}: {quick:?} instead of {whole:?}");
            assert!(quick.helps >= whole.helps - 5.0, "{saved}: {quick:?} instead of {whole:?}");
            assert!(quick.covered >= 92.0, "{saved}: {quick:?}");
        }
    }

    #[test]
    fn plain_cases_take_few_runs() {
        assert!(shares(-500, true).runs < 2.5);
        assert!(shares(300, true).runs < 11.0);
    }
}

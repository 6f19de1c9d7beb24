//! Chooses the seeds of a comparison. A *round* has one seed for each test of a row. For the file as it is
//! written, a round is that seed.

use squall_failure_modes::{ClusterUnderTest, Row, RowId};
use squall_judges::RunVerdict;
use std::collections::BTreeSet;

/// Each row gets at least this many rounds. Fewer could not show a clear change of a figure.
const FEWEST_ROUNDS: usize = 12;

/// Most rows begin with no more than this, unless the user has chosen more seeds for all rows.
const USUAL_ROUNDS: usize = 24;

/// A row that decides nothing gets this many, and a glance begins with them.
const FEW_ROUNDS: usize = 4;

/// A row gets no further rounds once it has this many.
const ENOUGH_ROUNDS: usize = 320;
const ENOUGH_FOR_GLANCE: usize = 32;

/// The numbers of the rounds in which each row is compared.
pub(super) struct Rounds {
    of_rows: Vec<(RowId, Vec<u64>)>,
    enough: usize,
}

/// How many runs a comparison may make.
#[derive(Clone, Copy)]
pub(in crate::fuzz::failure_modes) enum Effort<'a> {
    /// All that it needs. Only in these rows it is known that both clusters behave alike.
    Full { unchanged: &'a [RowId] },
    /// Enough to show a plain regression.
    Glance,
}

impl Rounds {
    /// The first rounds for these rows of a cluster's table, or for all if there are none.
    pub(super) fn new(under_test: &ClusterUnderTest, rows: &[Row], effort: Effort<'_>) -> Self {
        let of_row = |row: &Row| {
            let per_round = if row.is_as_written() { 1 } else { under_test.seeds_per_round() };
            BTreeSet::from_iter(row.seeds.iter().map(|seed| seed / per_round))
        };
        let of_all = rows
            .iter()
            .filter(|row| !row.is_of_pairs() && !row.is_as_written())
            .map(|row| of_row(row).len())
            .min();

        let mut all = Vec::new();
        for row in rows {
            let own = of_row(row);
            let is_examined = matches!(effort, Effort::Full { unchanged } if !unchanged.contains(&row.id));
            let count = if row.only_informs() || !is_examined {
                FEW_ROUNDS
            } else if own.is_empty() {
                USUAL_ROUNDS
            } else if row.is_as_written() {
                // A long file has few runs, since each costs much.
                if row.is_weak() { own.len() } else { own.len().min(USUAL_ROUNDS) }
            } else if (1..row.runs / 4).contains(&row.failed) || row.verdict() > RunVerdict::Expectation {
                // The first rounds may lack a rare failure.
                own.len().max(FEWEST_ROUNDS)
            } else {
                own.len().clamp(FEWEST_ROUNDS, USUAL_ROUNDS.max(of_all.unwrap_or(0)))
            };

            let mut rounds = Vec::from_iter(own.into_iter().take(count));
            extend(&mut rounds, count);
            all.push((row.id, rounds));
        }
        if rows.is_empty() {
            all.extend(RowId::all().map(|row| (row, Vec::from_iter(0..USUAL_ROUNDS as u64))));
        }
        Self {
            of_rows: all,
            enough: if matches!(effort, Effort::Glance) { ENOUGH_FOR_GLANCE } else { ENOUGH_ROUNDS },
        }
    }

    /// Doubles the rounds of these rows. Returns whether any got more.
    pub(super) fn double(&mut self, rows: &[RowId]) -> bool {
        let mut has_grown = false;
        for (row, rounds) in &mut self.of_rows {
            if rows.contains(row) && rounds.len() < self.enough {
                extend(rounds, 2 * rounds.len());
                has_grown = true;
            }
        }
        has_grown
    }

    pub(super) fn of(&self, row: RowId) -> Option<&[u64]> {
        self.of_rows.iter().find(|(id, _)| *id == row).map(|(_, rounds)| &rounds[..])
    }
}

/// Adds the next rounds until there are `count`.
fn extend(rounds: &mut Vec<u64>, count: usize) {
    // A file may name the highest seed.
    let last = rounds.last().copied();
    let next = (1..).map(|step: u64| last.map_or(step - 1, |last| last.wrapping_add(step)));
    rounds.extend(next.take(count.saturating_sub(rounds.len())));
}

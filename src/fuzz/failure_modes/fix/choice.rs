//! Chooses the next step of a plan: the rows to help, and one of the candidates.
//!
//! **Safety comes first. A kind of change is tried only if no safer kind helps**, and each change has to pass
//! the gate or be a fair trade. Runs are costly, so the choice asks for its [`Results`] one by one. It makes
//! no run itself.

use super::gain::Aim;
use crate::fuzz::failure_modes::Difference;
use squall_explain::remedy::propose::measures::Precedence;
use squall_failure_modes::{Demand, Row};
use squall_judges::RunVerdict;

/// One step looks at this many failing rows, the worst first.
const ROWS_OF_STEP: usize = 6;

/// A row is a leftover if at most this share of its runs fail, and of the failures that are gone.
const LEFTOVER: f64 = 0.1;

/// What the choice knows of a candidate before any run.
#[derive(Clone, Copy)]
pub(super) struct Offer<'a> {
    pub(super) name: &'a str,
    pub(super) precedence: Precedence,
    pub(super) is_standard_defence: bool,
    /// Whether it is a setting without a risk, other than an option or a timer.
    pub(super) is_harmless: bool,
}

/// What the gate says of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Price {
    Free,
    /// It fails the gate, but may be worth its gain.
    FairTrade,
    TooHigh,
    /// It breaks a safety rule, or gives up a guarantee.
    Unsafe,
}

/// What runs show of the candidates, each of which goes by its place among the offers. `None` means that the
/// runs were stopped.
pub(super) trait Results {
    /// The most promising of these candidates, the best first. They are tried on the failing rows, and on the
    /// degraded ones if asked.
    fn finalists(&mut self, candidates: &[usize], with_degraded_rows: bool) -> Option<Vec<usize>>;
    /// Whether fresh seeds show that a finalist serves an aim.
    fn serves(&mut self, finalist: usize, aim: Aim) -> bool;
    fn price(&mut self, finalist: usize) -> Option<Price>;
}

/// The choice of one step.
pub(super) struct Choice<'a> {
    /// The candidates, the safest kind first.
    pub(super) offers: &'a [Offer<'a>],
    /// Whether the rows fail so rarely that a looser goal is wiser than a risk or a trade.
    pub(super) are_leftovers: bool,
    /// Whether any row fails so often that it may need two changes.
    pub(super) fails_often: bool,
    pub(super) has_baseline: bool,
    /// Whether the rows are unsafe. Any loss of service is then worth it.
    pub(super) is_for_safety: bool,
    /// The names of the changes that the gate has turned down, in this step or before.
    pub(super) refused: &'a mut Vec<String>,
}

impl Choice<'_> {
    /// The best candidate of the safest kind that has one.
    pub(super) fn safest(mut self, results: &mut dyn Results) -> Option<usize> {
        let offers = self.offers;
        let allowed = Vec::from_iter((0..offers.len()).filter(|place| self.may_try(offers[*place])));

        let mut finalists_by_kind = Vec::new();
        for kind in allowed.chunk_by(|one, next| offers[*one].precedence == offers[*next].precedence) {
            let has_defence = kind.iter().any(|place| offers[*place].is_standard_defence);
            let finalists = results.finalists(kind, has_defence)?;
            if let chosen @ Some(_) = self.best(&finalists, first_aims, results) {
                return chosen;
            }
            finalists_by_kind.push(finalists);
        }

        if !self.fails_often {
            return None;
        }
        finalists_by_kind.iter().find_map(|finalists| self.best(finalists, lesser_aims, results))
    }

    /// The first finalist that proves to serve one of its `aims`, and passes the gate; or else the first that
    /// is a fair trade.
    fn best(
        &mut self,
        finalists: &[usize],
        aims: fn(Offer<'_>) -> &'static [Aim],
        results: &mut dyn Results,
    ) -> Option<usize> {
        let mut trade = None;
        for &place in finalists {
            let offer = self.offers[place];
            let mut aims = aims(offer).iter().filter(|_| self.may_try(offer));
            let Some(aim) = aims.find(|aim| results.serves(place, **aim)) else { continue };

            match results.price(place)? {
                Price::Free => return Some(place),
                // The defences also prevent the few needless elections that happen to replace a poorly
                // connected leader. That is no reason to do without them, unless the user's own gate would
                // fail.
                Price::FairTrade if offer.is_standard_defence && !self.has_baseline => return Some(place),
                Price::FairTrade if *aim == Aim::Goal && !self.are_leftovers => trade = trade.or(Some(place)),
                Price::FairTrade | Price::TooHigh if self.is_for_safety => trade = trade.or(Some(place)),
                Price::FairTrade | Price::TooHigh | Price::Unsafe => self.refused.push(offer.name.into()),
            }
        }
        trade
    }

    fn may_try(&self, offer: Offer<'_>) -> bool {
        let is_too_risky = self.are_leftovers && offer.precedence >= Precedence::Timers;
        !is_too_risky && self.refused.iter().all(|name| name != offer.name)
    }
}

/// What a change has to improve to be taken.
const fn first_aims(offer: Offer<'_>) -> &'static [Aim] {
    if offer.is_standard_defence { &[Aim::Goal, Aim::Service] } else { &[Aim::Goal] }
}

/// The same if none does. A row that often fails may need two changes, of which the first only eases it.
/// That is worth no risk, and no timers.
const fn lesser_aims(offer: Offer<'_>) -> &'static [Aim] {
    if offer.is_harmless { &[Aim::Service] } else { &[] }
}

impl Price {
    /// The price of a change that makes this difference.
    pub(super) fn of(difference: &Difference) -> Self {
        match difference.regressed {
            false => Self::Free,
            true if !is_safe(difference) => Self::Unsafe,
            true if is_fair_trade(difference) => Self::FairTrade,
            true => Self::TooHigh,
        }
    }
}

/// Whether a change that fails the gate may still be worth its gain: if any row fails more often, the table
/// as a whole fails half as often.
fn is_fair_trade(difference: &Difference) -> bool {
    let before: f64 = difference.changes.iter().flat_map(|change| &change.old).map(failing_share).sum();
    let after: f64 = difference.changes.iter().map(|change| failing_share(&change.new)).sum();
    let fails_more = difference
        .regressions()
        .any(|change| failing_share(&change.new) > change.old.as_ref().map_or(0.0, failing_share));

    !fails_more || after <= before / 2.0
}

fn is_safe(difference: &Difference) -> bool {
    difference.lost_guarantees.is_empty()
        && difference.regressions().all(|change| change.new.verdict() <= RunVerdict::Expectation)
}

pub(super) fn is_unsafe(row: &Row) -> bool {
    row.verdict() == RunVerdict::Safety
}

/// The share of a row's runs that fail, and count as that.
fn failing_share(row: &Row) -> f64 {
    if row.only_informs() { 0.0 } else { row.failed as f64 / row.runs.max(1) as f64 }
}

/// The sum of the rows' shares of failing runs.
pub(super) fn failures(rows: &[Row]) -> f64 {
    rows.iter().filter(|row| row.fails_the_table()).map(failing_share).sum()
}

/// The failing rows for the next step, the unsafe ones first, and whether they are only leftovers. `gone` is
/// how much the plan has lowered the sum of [`failures`].
pub(super) fn most_urgent(mut rows: Vec<&Row>, gone: f64) -> (Vec<&Row>, bool) {
    if rows.iter().copied().any(is_unsafe) {
        rows.retain(|row| is_unsafe(row));
    }

    let is_leftover = |row: &&Row| {
        // No looser goal excuses a cluster that does not recover.
        let misses_only_goal =
            row.failures.missed.iter().all(|missed| matches!(missed.demand, Demand::Goal(_)));
        row.verdict() == RunVerdict::Expectation
            && misses_only_goal
            && failing_share(row) <= LEFTOVER * gone.min(1.0)
    };

    let are_leftovers = rows.iter().all(is_leftover);
    rows.retain(|row| are_leftovers || !is_leftover(row));
    rows.truncate(ROWS_OF_STEP);
    (rows, are_leftovers)
}

#[cfg(test)]
mod tests;

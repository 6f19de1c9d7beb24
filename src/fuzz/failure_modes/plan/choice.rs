//! Chooses the next step of a plan.
//!
//! **A kind of change is tried only if no safer kind helps**, and each change has to pass the gate or be a
//! fair trade.

use super::Task;
use super::change::{Candidate, FileChange};
use super::runs::Runs;
use super::screening::{Aim, Screening, Step, fails_rarely};
use super::tested::TestedVariant;
use crate::explain::remedy::cost::Burden;
use crate::explain::remedy::propose::measures::Precedence;
use crate::fuzz::failure_modes::Difference;
use crate::fuzz::failure_modes::gate::Effort;
use squall_fuzzer::failure_modes::Row;
use squall_judges::report::RunVerdict;

/// What one step is looked for with.
pub(super) struct Choice<'a> {
    pub(super) task: Task<'a>,
    pub(super) runs: &'a Runs<'a>,
    pub(super) present: &'a TestedVariant,
    /// Whether the rows fail so rarely that a looser goal is wiser than a risk or a trade.
    pub(super) are_leftovers: bool,
    /// The names of the changes that the gate has turned down.
    pub(super) refused: &'a mut Vec<String>,
}

impl Choice<'_> {
    /// The best step of the safest kind that has one, and the cluster with it. The candidates are in that
    /// order.
    pub(super) fn safest(
        mut self,
        mut candidates: Vec<Candidate>,
        failing: &[&Row],
        degraded: &[&Row],
    ) -> Option<(Step, TestedVariant)> {
        candidates.retain(|candidate| self.may_try(&candidate.change));

        let mut races = Vec::new();
        for kind in candidates.chunk_by(|one, next| one.change.precedence() == next.change.precedence()) {
            let has_defence = kind.iter().any(|candidate| candidate.change.is_standard_defence());
            let rows = if has_defence { [failing, degraded].concat() } else { failing.into() };
            let race = Screening::new(kind, &self.present.testbed, &rows, self.runs)?;

            if let step @ Some(_) = self.best(&race, first_aims) {
                return step;
            }
            races.push(race);
        }

        if failing.iter().copied().all(fails_rarely) {
            return None;
        }
        races.iter().find_map(|race| self.best(race, lesser_aims))
    }

    /// The first finalist that proves to serve one of its `aims`, and passes the gate; or else the first that
    /// is a fair trade.
    fn best(
        &mut self,
        race: &Screening<'_>,
        aims: fn(&FileChange) -> &'static [Aim],
    ) -> Option<(Step, TestedVariant)> {
        let mut trade = None;
        for finalist @ (Candidate { change, testbed }, _) in &race.finalists {
            let mut aims = aims(change).iter().filter(|_| self.may_try(change));
            let Some(step) = aims.find_map(|aim| race.proved(finalist, *aim, self.runs)) else { continue };

            let mut cluster = TestedVariant::new(testbed.clone());
            cluster.extend(self.task, self.runs.runner)?;
            let difference = cluster.since(self.present, Effort::Glance, self.task, self.runs.runner);
            let is_fair = is_fair_trade(&difference);

            // The defences also prevent the few needless elections that happen to replace a poorly connected
            // leader. That is no reason to do without them, unless it would fail the user's own gate.
            let is_usual_trade = is_fair && change.is_standard_defence() && self.task.baseline.is_none();
            if !difference.regressed || is_usual_trade {
                return Some((step, cluster));
            } else if is_fair && step.aim == Aim::Goal && !self.are_leftovers {
                trade = trade.or(Some((step, cluster)));
            } else {
                self.refused.push(change.name().into());
            }
        }
        trade
    }

    fn may_try(&self, change: &FileChange) -> bool {
        let is_too_risky = self.are_leftovers && change.precedence() >= Precedence::Timers;
        !is_too_risky && self.refused.iter().all(|name| name != change.name())
    }
}

/// What a change has to improve to be taken.
fn first_aims(change: &FileChange) -> &'static [Aim] {
    if change.is_standard_defence() { &[Aim::Goal, Aim::Service] } else { &[Aim::Goal] }
}

/// The same if none does. A row that often fails may need two changes, of which the first only eases it.
/// That is worth no risk, and no timers.
fn lesser_aims(FileChange { remedy, .. }: &FileChange) -> &'static [Aim] {
    let is_harmless = remedy.kind.is_other_setting() && !remedy.cost.reaches(Burden::Risk);
    if is_harmless { &[Aim::Service] } else { &[] }
}

/// Whether a change that fails the gate may still be worth its gain. It keeps all guarantees, and if any row
/// fails more often, the table as a whole fails half as often.
fn is_fair_trade(difference: &Difference) -> bool {
    let before: f64 = difference.changes.iter().flat_map(|change| &change.old).map(failing_share).sum();
    let after: f64 = difference.changes.iter().map(|change| failing_share(&change.new)).sum();
    let fails_more = difference
        .regressions()
        .any(|change| failing_share(&change.new) > change.old.as_ref().map_or(0.0, failing_share));

    let is_safe = difference.regressions().all(|change| change.new.verdict() <= RunVerdict::Expectation);
    is_safe && difference.lost_guarantees.is_empty() && (!fails_more || after <= before / 2.0)
}

/// The share of a row's runs that fail, and count as that.
pub(super) fn failing_share(row: &Row) -> f64 {
    if row.only_informs() { 0.0 } else { row.failed as f64 / row.runs.max(1) as f64 }
}

//! Foresees how a run's expectations end if the cluster stays as it is.
//!
//! **Only service that was really lost fails a run**, so the whole run, which the user gets, fails too. A
//! pass also allows for what the cluster loses without any fault.

use crate::cluster::schedule::{CALM_SAMPLE, has_background_loss};
use crate::draw::drawn_run::DrawnRun;
use squall_core::plan::{Expectation, GroupName, Span};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_judges::{Account, Expected, Judgement, Judges, ServiceFigures, Window};
use std::iter::zip;

/// Luck changes a count by at most this many times its square root.
const DEVIATIONS: f64 = 3.0;

/// The rest of a run may lose service at this many times the rate of its sample.
const ROOM_FOR_LUCK: f64 = 2.0;

/// Where messages get lost, a sample may have been spared this many failed operations.
const UNSEEN_FAILURES: f64 = 3.0;

/// A run whose faults are over, at a time before the end of its schedule.
pub(crate) struct CalmRest<'a> {
    pub(crate) run: &'a DrawnRun,
    pub(crate) judges: &'a Judges,
    pub(crate) now: Time,
    /// Another leader may be farther from the clients.
    pub(crate) has_first_leader: bool,
}

impl CalmRest<'_> {
    /// The final result of each expectation; vacuous for a part of the goal that is still open.
    pub(crate) fn expected(&self) -> Vec<Expected> {
        let mut all = self.judges.expected(self.now, &self.judges.verdicts());
        for (demand, one) in zip(&self.run.demands, &mut all) {
            if !demand.is_of_recovery() && matches!(one.verdict, Judgement::Held | Judgement::Failed) {
                one.verdict = self.final_verdict(one).unwrap_or(Judgement::Vacuous);
            }
        }
        all
    }

    fn final_verdict(&self, Expected { expectation, verdict, .. }: &Expected) -> Option<Judgement> {
        use Expectation::{
            Availability, AvailabilityFor, Downtime, Latency, LeaderChanges, LeaderWithin, TermAtMost,
        };

        let holds = *verdict == Judgement::Held;
        let is_final = match (*expectation, self.open_span(*expectation)) {
            (Availability { at_least, .. } | AvailabilityFor { at_least, .. }, Some(span)) => {
                return self.of_availability(at_least?, span, expectation.group());
            }
            (Latency { .. }, Some(_)) => {
                holds && (self.sample().is_some() || self.has_first_leader && !self.loses_messages())
            }
            (Availability { .. } | AvailabilityFor { .. } | Latency { .. }, None)
            | (Downtime { .. } | LeaderChanges { .. } | LeaderWithin { .. } | TermAtMost(_), _) => true,
            _ => holds || expectation.holds().is_some(),
        };
        is_final.then_some(*verdict)
    }

    /// The time that an expectation is about, unless that is over.
    fn open_span(&self, mut expectation: Expectation) -> Option<Window> {
        match *expectation.span_mut()? {
            Span::Run => Some(Window { from: Time::ZERO, to: self.run.schedule.end }),
            Span::Between(from, to) if to > self.now => Some(Window { from, to }),
            _ => None,
        }
    }

    /// Compares the seconds of service that are lost with those that an availability allows.
    fn of_availability(&self, demanded: Rate, span: Window, group: Option<GroupName>) -> Option<Judgement> {
        let Window { from, to } = span;
        let account = self.judges.metrics().account(self.now);
        let service = self.service(&account, from, group)?;
        let rest = to.min(self.run.schedule.end).since(self.now);
        if is_out_of_reach(demanded, &service, rest) {
            return Some(Judgement::Failed);
        }

        let (past, rest) = (service.observed.as_secs_f64(), rest.as_secs_f64());
        let allowed = (1.0 - demanded.as_f64()) * (past + rest);
        let holds = if let Some(start) = self.sample() {
            let calm = self.service(&account, start, group)?;
            let unseen = if self.loses_messages() { UNSEEN_FAILURES / calm.operations as f64 } else { 0.0 };
            let rate = ROOM_FOR_LUCK * seconds_lost(&calm, 0.0) / calm.observed.as_secs_f64() + unseen;
            seconds_lost(&service, DEVIATIONS) + rate * rest <= allowed
        } else {
            let usable = (past / (past + rest)).max(1.0 / ROOM_FOR_LUCK);
            !self.loses_messages() && seconds_lost(&service, 0.0) <= allowed * usable
        };
        holds.then_some(Judgement::Held)
    }

    fn service(&self, account: &Account<'_>, from: Time, group: Option<GroupName>) -> Option<ServiceFigures> {
        let Some(group) = group else { return Some(account.availability_since(from)) };
        let groups = account.availability_by_group(&self.run.plan, Window { from, to: self.now });
        groups.into_iter().find_map(|(name, service)| (name == Some(group.as_str())).then_some(service))
    }

    /// The middle of the time since the faults, once that is long enough to show the usual service.
    fn sample(&self) -> Option<Time> {
        let start = self.run.end_of_faults().unwrap_or(self.run.schedule.start);
        let length = self.now.since(start);
        (length >= CALM_SAMPLE).then(|| start + Duration::from_nanos(length.nanos() / 2))
    }

    fn loses_messages(&self) -> bool {
        has_background_loss(&self.run.plan)
    }
}

/// Whether a run misses the `demanded` share even if it serves for the whole `rest` of its time.
///
/// Round timeouts often use up a round budget exactly, so this compares as the judge of the whole run does.
fn is_out_of_reach(demanded: Rate, service: &ServiceFigures, rest: Duration) -> bool {
    let whole = (service.observed + rest).nanos();
    let lost = (seconds_lost(service, -DEVIATIONS) * 1e9).round() as u64;
    !demanded.is_reached(whole.saturating_sub(lost), whole)
}

/// The time without service, or the time for which the failed operations stand if that is longer. The latter
/// depends on the rate of operations, which is taken to be off by some `deviations`.
fn seconds_lost(service: &ServiceFigures, deviations: f64) -> f64 {
    let observed = service.observed.as_secs_f64();
    let failed = 1.0 - service.share_of_operations().unwrap_or(1.0);
    let error = deviations / (service.operations.max(1) as f64).sqrt();
    (observed - service.uptime.as_secs_f64()).max(observed * failed * (1.0 + error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_is_out_of_reach_only_once_more_than_its_budget_is_lost() {
        let whole = Duration::from_secs(30);
        for thousandths in 900..1_000 {
            let demanded = Rate::new(thousandths as f64 / 1_000.0).expect("a share");
            let budget = 30 * (1_000 - thousandths);

            for past in (4_000..30_000).step_by(137) {
                let is_missed_after = |lost: u64| {
                    let mut service = ServiceFigures::default();
                    service.observed = Duration::from_millis(past);
                    service.uptime = Duration::from_millis(past - lost);
                    let rest = Duration::from_nanos(whole.nanos() - service.observed.nanos());
                    is_out_of_reach(demanded, &service, rest)
                };

                assert!(!is_missed_after(budget), "{demanded} after {past} ms");
                assert!(is_missed_after(budget + 1), "{demanded} after {past} ms");
            }
        }
    }
}

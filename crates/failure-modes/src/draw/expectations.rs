//! What becomes of a goal's expectations in a run with drawn faults.
//!
//! - One about the whole run is about the time after the warm-up. Only runs without a fault also judge the
//!   cold start, which would otherwise hide what each fault does.
//! - One about a fault, or about the time after `settle`, is about the drawn fault.
//! - A share also has to hold in the `share_periods`.
//! - A limit to elections holds only where the leader can stay in office.
//!
//! Every run also has to recover: service has to return, the members have to catch up, and automation must
//! not cost a voter.

use super::drawn_run::{DrawnRun, Stage};
use crate::cluster::automation::changes_members;
use crate::cluster::demand::Demand;
use crate::cluster::goal::{Goal, limits_elections, limits_share};
use crate::cluster::schedule::Schedule;
use crate::cluster::share_periods::{during, span_of};
use crate::modes::sizes::SLOW_WRITE;
use squall_core::plan::{Expectation, Moment, NodeState, Span};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};

/// A cluster has recovered if it serves this share. More would accuse one whose links are always poor.
const RECOVERED: f64 = 0.5;

/// A period shows what the end of a fault does if it goes on for this long.
const AFTERMATH: Duration = Duration::from_secs(4);

/// The expectations of a run that has its faults, each with what it stands for. The `outcome` is what its
/// operator has to achieve.
pub(crate) fn expectations_of(
    goal: &Goal,
    run: &DrawnRun,
    outcome: Vec<Expectation>,
) -> Vec<(Demand, Expectation)> {
    let Schedule { healed, recovered, judged, .. } = run.schedule;
    let own = || goal.kept.iter().cloned().zip(goal.expectations.iter().copied());
    let mut all = Vec::new();
    for (text, stated) in own() {
        let Some(whole) = adapted(stated, run) else { continue };

        // A part of the time may have none of the scripted requests.
        let has_parts = limits_share(whole) && goal.has_load && !run.is_overload();
        let parts =
            if has_parts { run.in_parts(whole, run.schedule.share_periods.of(stated)) } else { Vec::new() };
        all.extend(parts.into_iter().chain([whole]).map(|one| (Demand::Goal(text.clone()), one)));
    }

    // However little the goal asks, a cluster without a quorum misses this.
    if run.test.row().is_about_layout() {
        let bound = Duration::from_nanos(run.schedule.long().nanos() / 2);
        all.push((Demand::Quorum, Expectation::LeaderWithin { bound, after: Moment::Fault(0) }));
    }
    if run.modes.is_empty() {
        let from_start = own().filter(|(_, one)| covers_cold_start(*one));
        all.extend(from_start.map(|(text, one)| (Demand::ColdStart(text), of_cold_start(one, run))));
    }

    all.extend(outcome.into_iter().map(|one| (Demand::Operation, one)));

    // Clients that are tied to a damaged node can't recover, and no cluster could help them.
    let recovery = if goal.has_load && !run.leaves_damage() {
        let during = Span::Between(recovered, run.schedule.end_of_sample());
        Expectation::Availability { at_least: Rate::new(RECOVERED), at_most: None, during }
    } else {
        Expectation::LeaderWithin { bound: recovered.since(healed), after: Moment::At(healed) }
    };
    all.push((Demand::Recovery, recovery));

    let Some(voters) = run.intended_voters() else { return all };
    if changes_members(&run.plan) {
        let to = run.schedule.caught_up().unwrap_or(run.schedule.end_of_sample());
        let during = Span::Between(Time::from_nanos(to.nanos() - judged.nanos()), to);
        let (state, at_least) = (NodeState::Voter, Some(voters.into()));
        let all_vote =
            Expectation::InState { state, nodes: None, at_least, at_most: None, lasting: None, during };
        all.push((Demand::Voters, all_vote));
    }

    // Without writes there is nothing to catch up with. A fresh snapshot makes up for the whole absence.
    if goal.has_writers && run.schedule.caught_up().is_some() {
        let absence = if run.needs_snapshot() { judged } else { run.schedule.long() };
        let within = run.schedule.catch_up.tolerated_lag(absence);
        all.push((Demand::CatchUp, Expectation::NoLaggards { within }));
    }
    all
}

/// What an expectation of the scenario means after the warm-up of a run; none if it does not apply.
fn adapted(mut expectation: Expectation, run: &DrawnRun) -> Option<Expectation> {
    let Schedule { start, healed, recovered, end, .. } = run.schedule;
    let share_period = run.schedule.share_periods.of(expectation);
    let last_fault =
        if run.needs_snapshot() { Some(0) } else { (run.drawn_faults().len() as u32).checked_sub(1) };
    // Nobody knows when the last step of a procedure comes.
    let has_procedure = run.procedure().is_some();
    let has_short_faults =
        run.stage != Stage::Long || run.drawn_faults().len() > run.modes.len() || has_procedure;

    if is_defeated_by_test(expectation, run) {
        return None;
    }

    let is_first_election = matches!(expectation, Expectation::LeaderWithin { after: Moment::Start, .. });
    for moment in expectation.moments_mut() {
        *moment = match *moment {
            _ if run.is_overload() || has_procedure || is_first_election => return None,
            Moment::Fault(_) => Moment::Fault(last_fault?),
            Moment::End(_) | Moment::Settle if run.leaves_damage() => return None,
            Moment::End(_) | Moment::Settle => Moment::End(last_fault?),
            fixed => fixed,
        };
    }

    let is_of_safety = expectation.holds().is_some();
    let Some(span) = expectation.span_mut() else {
        return (is_of_safety || !run.is_overload()).then_some(expectation);
    };
    *span = match *span {
        _ if run.is_overload() => Span::Between(recovered, end),
        Span::Run | Span::Between(..) => Span::Between(start, end),
        Span::Settle if run.leaves_damage() || has_procedure => return None,
        Span::Settle => Span::Between(healed, end),
        // No cluster gets over a fault before that fault's end if it is short enough.
        Span::Fault(_) if has_short_faults => Span::Between(start, healed),
        Span::Fault(_) => Span::Fault(last_fault?),
    };
    Some(if run.slows_all() { without_speed(expectation, run.schedule, share_period) } else { expectation })
}

/// An expectation about the whole run, without the time that only samples the recovery. A share covers one
/// period from the start of the clients.
fn of_cold_start(expectation: Expectation, DrawnRun { schedule, plan, .. }: &DrawnRun) -> Expectation {
    let end = match limits_share(expectation) {
        true => schedule.end.min(plan.clients_start() + schedule.share_periods.of_run),
        false if schedule.end < schedule.end_of_sample() => schedule.end,
        false => return expectation,
    };
    during(Span::Between(Time::ZERO, end), expectation)
}

/// What is left of an expectation if every operation is slow. Each wait then counts as a short outage, so no
/// Raft keeps its availability. But it need not have one long outage that takes all the time which that
/// allows.
fn without_speed(expectation: Expectation, schedule: Schedule, share_period: Duration) -> Expectation {
    let (limit, during) = match expectation {
        Expectation::Downtime { at_most: Some(limit), during, .. } => (limit, during),
        Expectation::Availability { at_least: Some(share), during, .. }
        | Expectation::AvailabilityFor { at_least: Some(share), during, .. } => {
            let length = if let Span::Between(from, to) = during { to.since(from) } else { schedule.long() };
            let millis = length.min(share_period).as_secs_f64() * 1e3 * (1.0 - share.as_f64());
            (Duration::from_millis(millis.round() as u64), during)
        }
        _ => return expectation,
    };
    Expectation::Downtime {
        clients: expectation.group(),
        of: expectation.operations(),
        at_least: None,
        at_most: Some(limit.max(SLOW_WRITE)),
        during,
    }
}

/// Whether the test itself would make any cluster miss an expectation.
fn is_defeated_by_test(expectation: Expectation, run: &DrawnRun) -> bool {
    let has_procedure = run.procedure().is_some();
    match expectation {
        _ if run.test.row().rules_out_service() => expectation.holds().is_none(),
        // An assumed cost of messages adds to every latency too.
        Expectation::Latency { .. } if run.is_assumed || run.slows_all() => true,
        Expectation::NoLaggards { .. } => run.leaves_damage(),
        Expectation::Lag { .. } | Expectation::InState { .. } | Expectation::Members { .. } => {
            run.leaves_damage() || has_procedure
        }
        // An operator repeats steps that are skipped or refused.
        Expectation::Never(_) | Expectation::Count { .. } => has_procedure,
        // Two followers may be too many: the first need not be back at once when its fault ends.
        _ if limits_elections(expectation) => {
            run.modes.len() > 1 || !run.modes.iter().all(|mode| mode.spares_leader())
        }
        _ => expectation.group().is_some_and(|group| run.cuts_off(group)),
    }
}

/// Whether an expectation judges the time before the first leader.
fn covers_cold_start(mut expectation: Expectation) -> bool {
    matches!(expectation, Expectation::LeaderWithin { after: Moment::Start, .. })
        || expectation.span_mut() == Some(&mut Span::Run)
}

impl DrawnRun {
    /// An expectation of this run for the parts of its time that have this `length`; none if that time is no
    /// longer. Service is mostly lost when the faults begin and when they end, so the parts lie there.
    fn in_parts(&self, whole: Expectation, length: Duration) -> Vec<Expectation> {
        let (from, to) = match span_of(whole) {
            Some(Span::Between(from, to)) => (from, to),
            Some(Span::Fault(_)) => (self.schedule.start, self.schedule.healed),
            _ => return Vec::new(),
        };
        if to.since(from) <= length {
            return Vec::new();
        }

        let last_start = Time::from_nanos(to.nanos() - length.nanos());
        let is_left_out = |end: &Time| *end < to && *end + AFTERMATH > from + length;
        let later_start = self.end_of_faults().filter(is_left_out).map(|end| end.min(last_start));

        let starts = [from].into_iter().chain(later_start);
        starts.map(|start| during(Span::Between(start, start + length), whole)).collect()
    }
}

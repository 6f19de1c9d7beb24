//! Whether there was an effective leader in time, and how often another one followed.

use super::limits::Limits;
use super::shortfall::Shortfall;
use super::words::times;
use super::{Judged, Miss, Run};
use crate::measure::elections::Reign;
use crate::measure::service::Window;
use crate::words::format::{moment, rounded, rounded_alike};
use squall_core::ids::{NodeId, Term};
use squall_core::plan::{Moment, Span};
use squall_core::time::{Duration, Time};

/// Within `bound` after the moment there is an effective leader that a quorum follows. If it is lost in the
/// wake of that moment, the next one comes within `bound` too.
#[derive(Clone, Debug)]
pub(super) struct LeaderWithin {
    pub(super) bound: Duration,
    pub(super) after: Moment,
}

impl LeaderWithin {
    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        // The report's timeline shows a leader that nobody follows, so the failure has to name it.
        self.judge_leaders(run).map_err(|miss| match (miss, self.unfollowed_leader(run)) {
            (Miss::Failed(why), Some(node)) => Miss::Failed(format!("{why}; no quorum followed {node}")),
            (miss, _) => miss,
        })
    }

    /// The effective leader at the beginning of the period that was too long, if there was one.
    fn unfollowed_leader(&self, run: &Run<'_>) -> Option<NodeId> {
        let (from, _) = self.shortfall(run)?.period;
        Reign::leader_at(from, run.reigns).map(|(node, _)| node)
    }

    fn judge_leaders(&self, run: &Run<'_>) -> Judged {
        let why = self.judge_first_leader(run)?;
        match self.relapse(run) {
            None => Ok(why),
            Some(leaderless) => {
                let length = rounded_alike(leaderless.length(), |length| length <= self.bound);
                let from = rounded(leaderless.from);
                Err(Miss::Failed(format!("{why}; but then nobody led for {length}, from {from} on")))
            }
        }
    }

    /// The first period without a leader that begins in the wake of the moment, and exceeds the bound.
    ///
    /// Faults such as delays take a while to depose a leader. So the wake lasts for the bound, and for as
    /// long as the fault that the moment names. It ends when another fault begins, which may do harm itself.
    fn relapse(&self, run: &Run<'_>) -> Option<Window> {
        let after = run.moments.time(self.after)?;
        let next_fault = run.moments.next_fault(self.after).unwrap_or(run.end);
        let is_in_wake = |time| {
            let fault_lasts =
                matches!(self.after, Moment::Fault(place) if run.moments.contains(Span::Fault(place), time));
            after < time && (time <= after + self.bound || fault_lasts)
        };

        for (index, reign) in run.followed.iter().enumerate() {
            if reign.leader.is_none() && is_in_wake(reign.from) {
                let to = run.followed.get(index + 1).map_or(run.end, |next| next.from);
                if to.min(next_fault).since(reign.from) > self.bound {
                    return Some(Window { from: reign.from, to });
                }
            }
        }
        None
    }

    /// A reign gives the leader after all records of an instant. So a leader present at the moment counts,
    /// and one lost in that very instant doesn't.
    fn judge_first_leader(&self, run: &Run<'_>) -> Judged {
        let (bound, end) = (self.bound, run.end);
        let after = run.moments.came(self.after, end)?;
        let begun = run.followed.partition_point(|reign| reign.from <= after);
        let (before, later) = run.followed.split_at(begun);
        if let Some(&Reign { from, leader: Some((node, term)), .. }) = before.last() {
            return Ok(format!("{node} led term {term} at {}, since {}", rounded(after), rounded(from)));
        }
        let next = later.iter().find_map(|reign| reign.leader.map(|leader| (reign.from, leader)));
        let Some((from, (node, term))) = next else {
            let is_too_early = end.since(after) < bound;
            let [after, end] = [after, end].map(rounded);
            return Err(if is_too_early {
                Miss::Vacuous(format!(
                    "the run ended at {end}, before {bound} had passed since {after}, and nobody led until then"
                ))
            } else {
                Miss::Failed(format!("nobody led from {after} to the end of the run at {end}"))
            });
        };
        let took = from.since(after);
        let is_in_time = took <= bound;

        let took = rounded_alike(took, |took| took <= bound);
        let [from, after] = [from, after].map(moment);
        if is_in_time {
            Ok(format!("{node} led term {term} from {from} on, {took} after the wait began at {after}"))
        } else {
            Err(Miss::Failed(format!(
                "nobody led until {from}, {took} after the wait began at {after}; then {node}, in term {term}"
            )))
        }
    }

    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        if self.judge_first_leader(run).is_ok() {
            let Window { from, to } = self.relapse(run)?;
            return Some(Shortfall::between(from, to).by(to.since(from).nanos()).lasting(to == run.end));
        }

        let after = run.moments.time(self.after)?;
        let next = run.followed.iter().find(|reign| reign.from > after && reign.leader.is_some());
        let to = next.map_or(run.end, |reign| reign.from);
        Some(Shortfall::between(after, to).by(to.since(after).nanos()).lasting(next.is_none()))
    }
}

/// Counts the changes of the effective leader or its term in a span, as the report does for the whole run.
/// The first leader of a run is not a change.
#[derive(Clone, Debug)]
pub(super) struct LeaderChanges(pub(super) Limits<u64>);

impl LeaderChanges {
    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let Self(limits) = self;
        let span = run.moments.lasted(limits.during, run.end)?;
        let changes: Vec<(Time, (NodeId, Term))> =
            changes(run.reigns).filter(|(at, _)| run.moments.contains(limits.during, *at)).collect();
        let whom = |(at, (node, term)): (Time, (NodeId, Term))| {
            format!("to {node} in term {term} at {}", rounded(at))
        };
        let count = changes.len() as u64;
        let why = match changes[..] {
            [] => format!("the leader did not change {span}"),
            [one] => format!("the leader changed once {span}: {}", whom(one)),
            [first, .., last] => {
                let (times, first, last) = (times(count), whom(first), whom(last));
                format!("the leader changed {times} {span}, first {first}, last {last}")
            }
        };
        let why = limits.judge(count, why)?;
        let led = |reign: &Reign| reign.leader.is_some() && !run.moments.is_after(reign.from, limits.during);
        if run.reigns.iter().any(led) {
            Ok(why)
        } else {
            Err(Miss::Vacuous(format!("nobody had led {span}")))
        }
    }

    /// The period runs from the loss of the first leader to the last change.
    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let Self(limits) = self;
        let times = changes(run.reigns).map(|(at, _)| at);
        let times: Vec<Time> = times.filter(|at| run.moments.contains(limits.during, *at)).collect();
        let count = times.len() as u64;
        if limits.is_too_little(count) {
            return Some(Shortfall::absence(limits.during, run)?.by(count));
        }
        let (first, last) = (*times.first()?, *times.last()?);
        let lost = run.reigns.iter().rfind(|reign| reign.from < first).filter(|reign| reign.leader.is_none());
        Some(Shortfall::between(lost.map_or(first, |reign| reign.from), last).by(count))
    }
}

/// The time, leader and term of each change.
fn changes(reigns: &[Reign]) -> impl Iterator<Item = (Time, (NodeId, Term))> {
    let led = reigns.iter().filter_map(|reign| reign.leader.map(|leader| (reign.from, leader)));
    led.clone().zip(led.skip(1)).filter(|((_, old), (_, new))| old != new).map(|(_, change)| change)
}

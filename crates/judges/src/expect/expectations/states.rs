//! How many nodes are in a state at the same time, and for how long.

use super::limits::Limits;
use super::moments::Moments;
use super::shortfall::Shortfall;
use super::{Judged, Miss, Run};
use crate::words::format::{counted, moment, short};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{NodeState, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Record};

#[derive(Clone, Debug)]
pub(super) struct InState {
    state: NodeState,
    nodes: NodeSet,
    limits: Limits<u64>,
    lasting: Option<Duration>,
    /// The nodes in the state, and since when.
    current: (NodeSet, Time),
    /// Since when their number has been within the limits, if it is.
    fits_since: Option<Time>,
    /// The length and the beginning of the longest such period.
    longest: Option<(Duration, Time)>,
    /// The least and the greatest number of nodes in the state.
    seen: (u32, u32),
    /// The nodes in the state when their number was first outside the limits.
    first_miss: Option<(NodeSet, Time)>,
}

impl InState {
    pub(super) fn new(
        (state, nodes): (NodeState, Option<NodeSet>),
        mut limits: Limits<u64>,
        lasting: Option<Duration>,
        plan: &Plan,
    ) -> Self {
        let nodes = nodes.unwrap_or_else(|| (1..=plan.cluster.nodes()).map(NodeId).collect());
        if limits.at_most.is_none() {
            limits.at_least.get_or_insert(nodes.len().into());
        }
        let (current, seen) = ((NodeSet::EMPTY, Time::ZERO), (u32::MAX, 0));
        Self {
            state,
            nodes,
            limits,
            lasting,
            current,
            fits_since: None,
            longest: None,
            seen,
            first_miss: None,
        }
    }

    pub(super) fn take(&mut self, record: &Record, moments: &Moments) {
        if let (Body::StateChanged { state, holds }, Some(node)) = (record.body, record.node.as_node())
            && state == self.state
            && self.nodes.contains(node)
        {
            self.pass(record.time, moments);
            if holds { self.current.0.insert(node) } else { self.current.0.remove(node) }
        }
    }

    /// Counts the time since the last change. States that last no time don't count.
    fn pass(&mut self, now: Time, moments: &Moments) {
        let since = std::mem::replace(&mut self.current.1, now);
        let Some((from, to)) = moments.overlap(self.limits.during, (since, now)).filter(|it| it.0 < it.1)
        else {
            return;
        };
        let count = self.current.0.len();
        self.seen = (self.seen.0.min(count), self.seen.1.max(count));
        if self.limits.allow(count.into()) {
            let from = *self.fits_since.get_or_insert(from);
            self.longest = self.longest.max(Some((to.since(from), from)));
        } else {
            self.fits_since = None;
            self.first_miss.get_or_insert((self.current.0, from));
        }
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let span = run.moments.lasted(self.limits.during, run.end)?;
        let mut ended = self.clone();
        ended.pass(run.end, run.moments);
        let met =
            |length, from| format!("the expectation was met for {} from {} on", short(length), moment(from));
        match (self.lasting, ended.longest, ended.first_miss) {
            (_, None, None) => Err(Miss::Vacuous(format!("no time passed {span}"))),
            (None, Some((length, from)), None) => Ok(met(length, from)),
            (None, _, Some((nodes, at))) => {
                let others: NodeSet = self.nodes.iter().filter(|node| !nodes.contains(*node)).collect();
                let are_too_few = self.limits.at_least.is_some_and(|least| u64::from(nodes.len()) < least);
                let found = if are_too_few && !others.is_empty() {
                    format!("did not hold for {others}")
                } else {
                    format!("held for {nodes}")
                };
                Err(Miss::Failed(format!("at {} the state {found}", moment(at))))
            }
            (Some(least), Some((length, from)), _) if length >= least => Ok(met(length, from)),
            (Some(least), Some((length, from)), _) => Err(Miss::Failed(format!(
                "it held for at most {} without a break, from {} on, not for {least}",
                short(length),
                moment(from)
            ))),
            (Some(_), None, _) => {
                let (least, most) = ended.seen;
                let from = if least < most { format!("{least} to ") } else { String::new() };
                let nodes = counted(most.into(), "node");
                Err(Miss::Failed(format!(
                    "the expectation was never met {span}: the state held for {from}{nodes}"
                )))
            }
        }
    }

    /// The amount is the longest time for which a state held that had to last.
    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let mut ended = self.clone();
        ended.pass(run.end, run.moments);
        if self.lasting.is_some() {
            let longest = ended.longest.map_or(0, |(length, _)| length.nanos());
            return Some(Shortfall::absence(self.limits.during, run)?.by(longest));
        }
        let (nodes, at) = ended.first_miss?;
        let is_absence = self.limits.is_too_little(nodes.len().into());
        Some(Shortfall { is_absence, ..Shortfall::at(at) })
    }
}

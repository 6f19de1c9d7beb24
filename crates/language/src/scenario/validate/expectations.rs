//! What a run is expected to show. An expectation that can't be met is an error.

use super::possible::impossible;
use super::setting::Setting;
use crate::scenario::nearest::nearest;
use crate::scenario::notes::Notes;
use crate::scenario::path::{EXPECT, Path};
use squall_core::plan::{
    End, Event, Expectation, Goodput, Implementation, Logs, Moment, Operations, Plan, Span, Start,
};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};

/// Notes the expectations that can't be met.
pub(super) fn check(plan: &Plan, notes: &mut Notes<'_>) {
    let (setting, time_to_settle) = (&Setting::of_plan(plan), super::settle::possible_time(plan));
    for (i, expectation) in plan.expectations.iter().enumerate() {
        Check { setting, plan, time_to_settle, path: EXPECT.item(i) }.expectation(*expectation, notes);
    }
    contradictions(&plan.expectations, notes);
}

/// Checks one expectation.
struct Check<'a> {
    setting: &'a Setting<'a>,
    plan: &'a Plan,
    /// When the run could settle, if it doesn't.
    time_to_settle: Option<Time>,
    path: Path<'a>,
}

impl Check<'_> {
    fn expectation(&self, expectation: Expectation, notes: &mut Notes<'_>) {
        match expectation {
            Expectation::LeaderWithin { .. }
            | Expectation::LeaderChanges { .. }
            | Expectation::TermAtMost(_)
            | Expectation::NoFailedTransfer { .. }
            | Expectation::NoLeaderWithoutQuorum { .. }
            | Expectation::Sometimes(_)
            | Expectation::Never(_)
            | Expectation::Count { .. }
            | Expectation::Lag { .. }
            | Expectation::Members { .. }
            | Expectation::InState { .. }
            | Expectation::Violates(_) => {}
            _ if self.plan.clients.is_none() => {
                let message = "without clients nothing can show this";
                notes.error(&self.path, message, "add a load, for example `clients: (count: 4)`");
            }
            _ => {}
        }
        match expectation {
            Expectation::LeaderWithin { bound, after } => self.within("bound", bound, after, notes),
            Expectation::Returns { within, after, to } => {
                self.within("within", within, after, notes);
                if let Some(Goodput { before, .. }) = to {
                    self.moment("before", before, notes);
                    if self.earliest(before) == Some(Time::ZERO) && !notes.are_in_part() {
                        let help = "let it be after something, or say with what to compare, for example `before: At(\"10s\")`";
                        notes.error(&self.path.field("to"), "no operation succeeds before the run", help);
                    }
                }
            }
            Expectation::Progress { during } | Expectation::NoProgress { during } => self.span(during, notes),
            Expectation::Settled { within } => {
                self.settles(&self.path, notes);
                let ends = self.plan.settle.map(|settle| settle.loaded() + within);
                self.ends_in_time(&self.path.field("within"), ends, notes);
            }
            Expectation::NoLaggards { within }
            | Expectation::NoFailedTransfer { within }
            | Expectation::NoLeaderWithoutQuorum { within } => {
                self.ends_in_time(&self.path.field("within"), Some(Time::ZERO + within), notes);
            }
            Expectation::TermAtMost(term) => self.first_terms(term, notes),
            Expectation::Sometimes(event) | Expectation::Count { event, at_least: Some(1..), .. }
                if !notes.are_in_part() =>
            {
                if let Some((why, help)) = impossible(event, self.plan) {
                    notes.error(&self.path, format!("`{event:?}` can't happen: {why}"), help);
                }
            }
            _ => {}
        }
        self.subject(expectation, notes);
        self.operations(expectation, notes);
        self.measure(expectation, notes);
    }

    /// Checks that some client begins the operations that an expectation counts.
    fn operations(&self, expectation: Expectation, notes: &mut Notes<'_>) {
        let kind = expectation.operations();
        let (message, operation) = match kind {
            Operations::All => return,
            Operations::Reads => ("these clients only write", "get"),
            Operations::Writes => ("these clients only read", "put"),
        };
        if !notes.are_in_part() && super::load::never_begin(self.plan, expectation.group(), kind) {
            let help = format!("remove `of: {kind:?}`, or give `{operation}` a share in their `mix`");
            notes.error(&self.path.field("of"), message, help);
        }
    }

    /// Checks that the node or group of clients exists that an expectation is about.
    fn subject(&self, expectation: Expectation, notes: &mut Notes<'_>) {
        if let Expectation::Lag { node: Some(node), .. } | Expectation::Count { node: Some(node), .. } =
            expectation
        {
            super::node(&self.path.field("node"), node, self.setting.nodes, notes);
        }
        if let Expectation::Members { voters, learners } = expectation {
            let learners = learners.unwrap_or_default();
            super::node_set(&self.path.field("voters"), voters, self.setting.nodes, notes);
            super::node_set(&self.path.field("learners"), learners, self.setting.nodes, notes);
            if let Some(node) = voters.intersection(learners).iter().next() {
                let message = format!("node {} can't be both a voter and a learner", node.0);
                notes.error(&self.path.field("learners"), message, "remove it from one of the lists");
            }
        }
        if expectation.event() == Some(Event::SnapshotSent)
            && self.plan.cluster.implementation != Implementation::Squall
        {
            notes.error(
                &self.path,
                "only Squall's Raft reports the snapshots that it sends",
                "count `SnapshotInstalled`",
            );
        }
        let groups = self.plan.groups();
        if let Some(name) = expectation.group().filter(|name| groups.iter().all(|it| it.name != *name))
            && !notes.are_in_part()
        {
            let (name, names): (_, Vec<&str>) =
                (name.as_str(), groups.iter().map(|it| it.name.as_str()).collect());
            let help = match (nearest(name, &names), names.first()) {
                (Some(near), _) => notes.respell(&self.path.field("clients"), near),
                (None, Some(first)) => format!("name one of `clients.groups`, such as {first:?}").into(),
                (None, None) => {
                    format!("define it in `clients`, for example `groups: [(name: {name:?}, nodes: [1])]`")
                        .into()
                }
            };
            notes.error(&self.path.field("clients"), "no group of clients has this name", help);
        }
    }

    /// Checks the limits and the span of an expectation that measures something.
    fn measure(&self, expectation: Expectation, notes: &mut Notes<'_>) {
        match expectation {
            Expectation::Availability { at_least, at_most, during }
            | Expectation::AvailabilityFor { at_least, at_most, during, .. } => {
                if at_least == Some(Rate::ZERO) {
                    let help = "ask for some share, such as 0.95";
                    notes.warn(&self.path.field("at_least"), "a share of 0 is always reached", help);
                }
                if at_most == Some(Rate::ONE) {
                    let help = "allow less, such as 0.5";
                    notes.warn(&self.path.field("at_most"), "a share of 1 is never exceeded", help);
                }
                let limits = (at_least.map(Rate::parts), at_most.map(Rate::parts));
                self.limits(limits, "`at_least: 0.95`, `at_most: 0.5`", notes);
                self.span(during, notes);
            }
            Expectation::LeaderChanges { at_least, at_most, during }
            | Expectation::Lag { at_least, at_most, during, .. }
            | Expectation::Count { at_least, at_most, during, .. } => {
                let limits = (at_least.map(u128::from), at_most.map(u128::from));
                self.limits(limits, "`at_least: 1`, `at_most: 2`", notes);
                self.span(during, notes);
            }
            Expectation::InState { state, nodes, at_least, at_most, lasting, during } => {
                super::triggers::check_count(
                    &self.path,
                    (state, nodes),
                    (at_least, at_most),
                    self.setting,
                    notes,
                );
                self.ends_in_time(&self.path.field("lasting"), lasting.map(|it| Time::ZERO + it), notes);
                self.span(during, notes);
            }
            Expectation::Latency { at_least, at_most, during, .. }
            | Expectation::Downtime { at_least, at_most, during, .. } => {
                let nanos = |limit: Duration| u128::from(limit.nanos());
                self.limits(
                    (at_least.map(nanos), at_most.map(nanos)),
                    "`at_least: \"1s\"`, `at_most: \"2s\"`",
                    notes,
                );
                self.span(during, notes);
            }
            _ => {}
        }
    }

    /// Checks something that is to happen within a bound after a moment.
    fn within(&self, field: &str, bound: Duration, after: Moment, notes: &mut Notes<'_>) {
        let before = notes.count();
        self.moment("after", after, notes);
        if notes.count() == before {
            let ends = self.earliest(after).map(|earliest| earliest + bound);
            self.ends_in_time(&self.path.field(field), ends, notes);
        }
    }

    fn ends_in_time(&self, path: &Path<'_>, ends: Option<Time>, notes: &mut Notes<'_>) {
        let run = self.setting.run;
        if let Some(ends) = ends.filter(|ends| ends.since(Time::ZERO) > run) {
            let message = format!("this time ends at {ends} or later, but the run ends at {run}");
            notes.error(path, message, "make it shorter, or lengthen `duration`");
        }
    }

    fn moment(&self, field: &str, moment: Moment, notes: &mut Notes<'_>) {
        let (path, run) = (self.path.field(field), self.setting.run);
        match moment {
            Moment::At(at) if at.since(Time::ZERO) >= run => {
                let message = format!("{at} is not within the run, which ends at {run}");
                notes.error(&path, message, "name an earlier time, or lengthen `duration`");
            }
            Moment::Settle => self.settles(&path, notes),
            Moment::End(fault) if self.never_ends(fault) && !notes.are_in_part() => {
                let help = "give it `for` or `until`, or give the run a `settle`";
                notes.error(&path, "this fault never ends in this run", help);
            }
            _ => {}
        }
    }

    fn never_ends(&self, fault: u32) -> bool {
        let fault = self.plan.faults.get(fault as usize);
        self.setting.settle.is_none() && fault.is_some_and(|fault| fault.end == End::Never)
    }

    fn span(&self, span: Span, notes: &mut Notes<'_>) {
        let (path, run) = (self.path.field("during"), self.setting.run);
        match span {
            Span::Between(from, to) if from >= to => {
                let message = format!("the span from {from} to {to} is empty");
                let help = match from > to && from.since(Time::ZERO) <= run {
                    true => notes.exchange(&path),
                    false => "write two times of the run, the earlier one first".into(),
                };
                notes.error(&path, message, help);
            }
            Span::Between(_, to) if to.since(Time::ZERO) > run => {
                let message = format!("the span ends at {to}, but the run ends at {run}");
                notes.error(&path, message, "let it end earlier, or lengthen `duration`");
            }
            Span::Settle => self.settles(&path, notes),
            _ => {}
        }
    }

    /// Notes an error if the run never settles.
    fn settles(&self, path: &Path<'_>, notes: &mut Notes<'_>) {
        if self.plan.settle.is_none() {
            let help = match self.time_to_settle {
                Some(from) => format!("add `settle: (from: \"{from}\")` beside `faults`: from then on nothing goes wrong"),
                None => "add `settle` beside `faults`, with a time by which all faults are over, and lengthen `duration`".into(),
            };
            notes.error(path, "this run never settles", help);
        }
    }

    /// The earliest time that a moment can be; none if that can't be known.
    fn earliest(&self, moment: Moment) -> Option<Time> {
        match moment {
            Moment::Start => Some(Time::ZERO),
            Moment::At(at) => Some(at),
            Moment::Settle => self.setting.settle,
            Moment::Fault(fault) => self.begin(fault),
            Moment::End(fault) => match self.plan.faults.get(fault as usize)?.end {
                End::Until(until) => Some(until),
                End::For(length) => Some(self.begin(fault)? + length),
                End::Never => self.setting.settle,
                End::When(_) => self.begin(fault),
            },
        }
    }

    /// The earliest beginning of a fault.
    fn begin(&self, fault: u32) -> Option<Time> {
        match self.plan.faults.get(fault as usize)?.start {
            Start::At(at) => Some(at),
            Start::When { after, .. } => Some(Time::ZERO + after),
        }
    }

    /// Notes limits that say nothing, or between which nothing fits.
    fn limits(&self, limits: (Option<u128>, Option<u128>), examples: &str, notes: &mut Notes<'_>) {
        match limits {
            (None, None) => {
                notes.error(
                    &self.path,
                    "this has no limit",
                    format!("write one or both, for example {examples}"),
                );
            }
            (Some(least), Some(most)) if least > most => {
                notes.error(&self.path, "`at_least` is above `at_most`, so nothing fits", "exchange the two");
            }
            _ => {}
        }
    }

    /// Notes a highest term that the logs exceed before the run begins.
    fn first_terms(&self, most: u64, notes: &mut Notes<'_>) {
        let Logs::Each(logs) = &self.plan.cluster.logs else { return };
        let highest = logs.iter().filter_map(|log| log.last()).max();
        if let Some(highest) = highest.filter(|highest| highest.0 >= most) {
            let first = highest.next();
            let message =
                format!("the first election is for term {first}: `logs` has entries of term {highest}");
            notes.error(&self.path, message, format!("write `TermAtMost({first})` or more"));
        }
    }
}

/// Notes pairs of expectations that can't both be met. The first of each kind is held against all others.
fn contradictions(expectations: &[Expectation], notes: &mut Notes<'_>) {
    let mut pair = |one: usize, other: usize, message: &str| {
        let (first, second) = (EXPECT.item(one.min(other)), EXPECT.item(one.max(other)));
        notes.error_beside(
            &second,
            message,
            "one of the two can't be met; remove it",
            (&first, "the other one"),
        );
    };
    let first = |wanted| expectations.iter().position(|it| *it == wanted);
    for &event in Event::ALL {
        if let Some(never) = first(Expectation::Never(event))
            && let Some(sometimes) = first(Expectation::Sometimes(event))
        {
            pair(never, sometimes, &format!("`{event:?}` can't happen both sometimes and never"));
        }
    }
    let mut nothing_commits = Vec::new();
    for (place, expectation) in expectations.iter().enumerate() {
        if let Expectation::NoProgress { during } = expectation {
            nothing_commits.push((place, during));
        } else if let Some(property) = expectation.holds()
            && let Some(other) = first(Expectation::Violates(property))
        {
            pair(place, other, &format!("`{property:?}` can't both hold and be violated"));
        }
    }
    let no_leader = first(Expectation::Never(Event::LeaderElected));
    for (place, expectation) in expectations.iter().enumerate() {
        let wants_leader = match expectation {
            Expectation::Progress { during } => {
                // Nothing in the whole run is nothing in any part of it.
                let denied = nothing_commits.iter().find(|(_, none)| *none == during || **none == Span::Run);
                if let Some((other, _)) = denied {
                    pair(place, *other, "progress is expected at a time at which there must be none");
                }
                true
            }
            Expectation::LeaderWithin { .. }
            | Expectation::Returns { .. }
            | Expectation::Settled { .. }
            | Expectation::NoLaggards { .. } => true,
            Expectation::LeaderChanges { at_least, .. } => at_least.is_some_and(|least| least > 0),
            _ => false,
        };
        if let Some(never) = no_leader.filter(|_| wants_leader) {
            pair(place, never, "this needs a leader, and none may ever be elected");
        }
    }
}

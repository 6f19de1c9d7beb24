//! Whether each fault and each storm of a plan took effect.

use super::{Effect, in_words_over, skipped};
use squall_core::collections::IdMap;
use squall_core::ids::NodeSet;
use squall_core::plan::{Action, Lack, Plan, System};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Act, ActionKind, FaultSource};
use squall_judges::format::{count, counted, short};
use squall_judges::measure::fault_sources;
use squall_judges::{Assessment, FaultSpan, Metrics, OrderState};

/// How a kind of fault takes effect once it has begun.
enum Manner {
    /// By its acts. The text says why there were none.
    Acts(&'static str),
    /// By putting its nodes into this state.
    State(&'static str),
    /// By a request that the leader does not refuse.
    Request,
}

fn manner(kind: ActionKind, plan: &Plan) -> Manner {
    use ActionKind as Kind;
    use Manner::{Acts, Request, State};
    match kind {
        Kind::Partition | Kind::Clog | Kind::Delay => {
            Acts("no message came over its links; followers talk only to the leader, except in elections")
        }
        Kind::Lose | Kind::Duplicate | Kind::Corrupt | Kind::Misdirect | Kind::Replay => {
            Acts("it hit no message; raise `rate`, let it last longer, or choose links of the leader")
        }
        Kind::Deaf | Kind::Mute | Kind::NewClusterId => Acts("no message came over its nodes' links"),
        Kind::Forge | Kind::Flood => {
            Acts("it ended before its first message; raise `rate`, or let it last longer")
        }
        Kind::Starve => Acts("no message of that kind came for its nodes"),
        // Such a system needs no message to the old address, and that is what the fault tests.
        Kind::NewAddress if plan.cluster.system.is_some_and(System::dials_both_ways) => {
            State("at a new address")
        }
        Kind::NewAddress => Acts("nobody called the old address; a leader gets only answers"),
        Kind::SizeLimit => Acts("no longer message came; lower `bytes`"),
        Kind::Slow => Acts("its nodes served no message meanwhile"),
        Kind::Pause | Kind::TakeSnapshot => Acts("its nodes were not running"),
        Kind::DiskStall | Kind::SlowDisk => {
            Acts("it met no flush; nodes write for `clients` and in elections")
        }
        Kind::DiskFull => Acts("it met no write; nodes write for `clients` and in elections"),
        Kind::Rot => Acts("its disks were empty"),
        Kind::ApplyStall | Kind::SlowStateMachine | Kind::Diverge => {
            Acts("its nodes had no command of `clients` to apply meanwhile")
        }
        Kind::WriteErrors => Acts("its nodes got nothing to store meanwhile"),
        Kind::QuotaAlarm => Acts("none of its nodes got a command while it led"),
        Kind::StepDown if plan.resigns_by_transfer(kind) => Request,
        Kind::StepDown => Acts("none of its nodes was a running leader"),
        Kind::Campaign => Acts("its nodes were leading already, or not running"),

        Kind::Crash | Kind::Stop => State("down"),
        Kind::Wipe | Kind::Amnesia | Kind::Reinstall => State("wiped and down"),
        Kind::Restore | Kind::CopyDisk => State("given another disk and down"),
        Kind::TruncateLog => State("stopped to truncate the log"),
        Kind::Hang => State("hung"),
        Kind::LoseFlush => State("on a lying disk"),
        // Correct software ignores the wall clock, and that is what these faults test.
        Kind::Skew | Kind::Step => State("on a wrong wall clock"),
        Kind::Drift => State("on a drifting clock"),
        Kind::Configure => State("with other settings"),
        Kind::ForceVoters => State("made the only voters"),
        Kind::OperatorAt => State("as the operator's endpoint"),

        Kind::Transfer
        | Kind::AddLearner
        | Kind::Promote
        | Kind::Remove
        | Kind::Replace
        | Kind::AddVoter
        | Kind::Demote
        | Kind::SetVoters => Request,
    }
}

/// A fault or a storm of the plan, with all that it did.
pub(super) struct PlannedFault<'a> {
    plan: &'a Plan,
    name: String,
    pub(super) action: &'a Action,
    counts: Vec<(Act, u64)>,
    occurrences: Occurrences<'a>,
}

/// The times at which one fault or storm was due.
#[derive(Default)]
struct Occurrences<'a> {
    begun: Vec<&'a FaultSpan>,
    /// The reason for each request that was refused.
    refusals: Vec<String>,
    why_skipped: Option<&'static str>,
}

/// The faults and storms of a plan, in its order. Those that a run did not live to see are left out, and so
/// is automation that had no reason to act.
pub(super) fn of_run<'a>(plan: &'a Plan, metrics: &Metrics, run: &'a Assessment) -> Vec<PlannedFault<'a>> {
    let mut by_source: IdMap<FaultSource, Occurrences<'a>> = IdMap::default();
    for span in &run.faults {
        let occurrences = by_source.entry(span.source).or_default();
        if span.from_ns.is_some() {
            occurrences.begun.push(span);
        } else {
            let scripted = run.skipped.iter().find(|(name, _)| *name == span.name);
            occurrences.why_skipped =
                Some(scripted.map_or("there was no such target, or no leader", |(_, why)| why));
        }
    }

    for order in metrics.faults.orders.all(&metrics.memberships) {
        let why = match order.state {
            OrderState::ChangeRefused(why) => why.to_string(),
            OrderState::HandoverRefused(why) => why.to_string(),
            _ => continue,
        };
        if let Some(span) = order.fault.and_then(|place| run.faults.get(place)) {
            by_source.entry(span.source).or_default().refusals.push(why);
        }
    }

    let is_whole = run.simulated >= plan.duration;
    let planned = |(source, action): (FaultSource, &'a Action)| {
        let was_due = is_whole && !fault_sources::is_automation(plan, source);
        let occurrences = by_source.remove(&source).or_else(|| was_due.then(Occurrences::default))?;
        let (name, counts) = (metrics.faults.name(source), metrics.acts.of_fault(source, action.kind()));
        Some(PlannedFault { plan, name, action, counts, occurrences })
    };
    fault_sources::actions(plan).filter_map(planned).collect()
}

impl PlannedFault<'_> {
    /// Why it had no effect; none if it had one.
    pub(super) fn why_idle(&self) -> Option<String> {
        let Occurrences { begun, refusals, why_skipped } = &self.occurrences;
        if begun.is_empty() {
            return Some(why_skipped.map_or("it was never due".into(), skipped));
        }
        if let Some(lack) = Lack::of_fault(self.plan, self.action) {
            return Some(lack.to_string());
        }

        match manner(self.action.kind(), self.plan) {
            Manner::Acts(why) => self.counts.iter().all(|(_, number)| *number == 0).then(|| why.into()),
            Manner::State(_) => None,
            Manner::Request => (refusals.len() >= begun.len()).then(|| format!("refused: {}", refusals[0])),
        }
    }

    /// Its effect in a run that ended at `end`.
    pub(super) fn effect(&self, end: Time) -> Effect {
        let why_idle = self.why_idle();
        Effect {
            name: self.name.clone(),
            action: Some(self.action.kind()),
            took_effect: why_idle.is_none(),
            text: why_idle.unwrap_or_else(|| self.deeds(end)),
            counts: self.counts.clone(),
        }
    }

    /// What it did, in words.
    fn deeds(&self, end: Time) -> String {
        let (kind, acts) = (self.action.kind(), in_words_over(self.plan.network.transport, &self.counts));
        let Occurrences { begun, refusals, .. } = &self.occurrences;
        match (manner(kind, self.plan), &begun[..]) {
            // Such a flood may reach another limit, but hardly the one that its author had in mind.
            _ if kind == ActionKind::Flood && !self.plan.machines().any(|machine| machine.cpu.costs()) => {
                format!("{acts}, which cost no time without `host.cost_per_frame`")
            }
            _ if kind == ActionKind::Pause => self.nodes_in("paused", end),
            (Manner::Acts(_), _) => acts,
            (Manner::State(state), _) if acts.is_empty() => self.nodes_in(state, end),
            (Manner::State(state), _) => format!("{}, {acts}", self.nodes_in(state, end)),
            (Manner::Request, [only]) => {
                only.outcome.clone().unwrap_or("asked for, without an answer".into())
            }
            (Manner::Request, all) => {
                format!("{}, {} refused", counted(all.len() as u64, "request"), count(refusals.len() as u64))
            }
        }
    }

    /// Which nodes were in a state, and for how long or how often: `n4 down for 10.0s`.
    fn nodes_in(&self, state: &str, end: Time) -> String {
        match self.occurrences.begun[..] {
            [only] if only.is_done_at_once() => format!("{} {state}", only.nodes),
            [only] => {
                let nanos = only.to_ns.unwrap_or(end.nanos()).saturating_sub(only.from_ns.unwrap_or(0));
                format!("{} {state} for {}", only.nodes, short(Duration::from_nanos(nanos)))
            }
            ref all => {
                let nodes: NodeSet = all.iter().flat_map(|span| span.nodes.iter()).collect();
                format!(
                    "{} {state}, {} in all",
                    counted(nodes.len().into(), "node"),
                    counted(all.len() as u64, "time")
                )
            }
        }
    }
}

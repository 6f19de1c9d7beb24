//! Which fault can have done something: kept a server from hearing its leader, or a leader from committing.

use super::{Culprit, Period, Run, half};
use crate::report::{FaultSpan, sources};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Integrity};
use squall_core::replica::{Bug, Flow, Traffic};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_core::trace::ActionKind;
use std::cmp::Reverse;

/// Joins the effects of two faults that were both needed.
pub(super) const WHILE: &str = " while ";

/// How a fault may explain something.
pub(super) struct Suspicion {
    /// Whether it took luck as well.
    is_chancy: bool,
    /// How close the fault is to what it explains; 0 is the closest.
    distance: u8,
    /// The fault's effect, in words.
    pub(super) what: String,
}

impl Suspicion {
    pub(super) fn certain(distance: u8, what: impl Into<String>) -> Self {
        Self { is_chancy: false, distance, what: what.into() }
    }

    /// The same suspicion, worded for this node alone.
    pub(super) fn saying(self, node: NodeId, fault: &FaultSpan) -> Self {
        let what = befell(fault.action).map_or(self.what, |(one, _)| format!("{node} {one}"));
        Self { what, ..self }
    }
}

/// Suspects a fault that asked for a leadership transfer.
pub(super) fn asks_to_hand_over(fault: &FaultSpan) -> Option<Suspicion> {
    (fault.action == ActionKind::Transfer && !is_refused(fault)).then(|| Suspicion::certain(0, ""))
}

/// Suspects a fault that made this leader transfer its leadership.
pub(super) fn hands_over(fault: &FaultSpan, leader: NodeId) -> Option<Suspicion> {
    let suspicion = asks_to_hand_over(fault)?;
    let successor = fault.nodes.iter().next().filter(|successor| *successor != leader)?;
    Some(Suspicion { what: format!("{leader} was handing over to {successor}"), ..suspicion })
}

/// Suspects a fault that had this node removed or demoted.
pub(super) fn removes(fault: &FaultSpan, node: NodeId) -> Option<Suspicion> {
    let what = match (fault.action, fault.nodes.contains(node)) {
        (ActionKind::Remove | ActionKind::Replace, true) | (ActionKind::SetVoters, false) => "removed",
        (ActionKind::Demote, true) => "demoted",
        _ => return None,
    };
    (!is_refused(fault)).then(|| Suspicion::certain(0, format!("{node} was {what}")))
}

/// Suspects a forced membership that only one of these two nodes has.
pub(super) fn splits(fault: &FaultSpan, one: NodeId, other: NodeId) -> Option<Suspicion> {
    (fault.action == ActionKind::ForceVoters && fault.nodes.contains(one) != fault.nodes.contains(other))
        .then(|| Suspicion::certain(0, format!("a membership was forced on {} alone", fault.nodes)))
}

/// Suspects a fault that forges, corrupts, misdirects or replays messages.
pub(super) fn makes_up(fault: &FaultSpan) -> Option<Suspicion> {
    let kinds = [ActionKind::Corrupt, ActionKind::Misdirect, ActionKind::Replay, ActionKind::Forge];
    kinds.contains(&fault.action).then(|| Suspicion::certain(0, ""))
}

/// Suspects a fault after which nodes may lack entries that they have acknowledged.
pub(super) fn loses_entries(fault: &FaultSpan) -> Option<Suspicion> {
    let what = || format!("{} had acknowledged entries that were not on disk", fault.nodes);
    matches!(
        fault.action,
        ActionKind::LoseFlush
            | ActionKind::Amnesia
            | ActionKind::Restore
            | ActionKind::TruncateLog
            | ActionKind::Reinstall
            | ActionKind::CopyDisk
    )
    .then(|| Suspicion::certain(0, what()))
}

fn is_refused(fault: &FaultSpan) -> bool {
    fault.outcome.as_ref().is_some_and(|outcome| outcome.starts_with("refused"))
}

impl Run<'_> {
    /// The best suspect among the faults that acted within this period.
    pub(super) fn responsible(
        &self,
        when: Period,
        suspect: impl Fn(&FaultSpan) -> Option<Suspicion>,
    ) -> Option<Culprit<'_>> {
        self.responsible_for(when, Duration::ZERO, suspect)
    }

    /// The best suspect among the faults that acted for at least `least` within this period.
    pub(super) fn responsible_for(
        &self,
        (from, to): Period,
        least: Duration,
        suspect: impl Fn(&FaultSpan) -> Option<Suspicion>,
    ) -> Option<Culprit<'_>> {
        let suspects = self.faults.iter().enumerate().filter_map(|(place, fault)| {
            let lasted = self.overlap(fault, (from, to)).filter(|lasted| *lasted >= least)?;
            let Suspicion { is_chancy, distance, what } = suspect(fault)?;
            let lingers = self.reconnection(fault).is_some() && fault.to_ns < Some(to.nanos());
            let what = if lingers { format!("{what}, and peers waited to reconnect") } else { what };
            // A fault that began at the very moment of a failure is its trigger.
            let is_trigger = from == to && fault.from_ns == Some(to.nanos());
            Some(((is_chancy || lingers, !is_trigger, distance, Reverse((lasted, place))), what, fault))
        });
        suspects.min_by_key(|(order, ..)| *order).map(|(_, what, fault)| (what, fault))
    }

    /// For how long a fault had an effect within this time; none if it had none then.
    pub(super) fn overlap(&self, fault: &FaultSpan, (from, to): Period) -> Option<Duration> {
        let (begun, ended) = self.effect(fault).filter(|(begun, ended)| *begun <= to && *ended >= from)?;
        Some(ended.min(to).since(begun.max(from)))
    }

    /// Whether a fault asked for a membership change that was not refused.
    pub(super) fn changes_members(&self, fault: &FaultSpan) -> bool {
        fault.action.changes_members() && !is_refused(fault)
    }

    /// The period in which a fault had an effect. Messages that it delayed or left in an inbox extend it.
    fn effect(&self, fault: &FaultSpan) -> Option<Period> {
        let begun = fault.from_ns?;
        let ended = if fault.is_done_at_once() { begun } else { fault.to_ns.unwrap_or(u64::MAX) };
        let (begun, ended) = (Time::from_nanos(begun), Time::from_nanos(ended));
        let late = match self.action(fault) {
            Some(Action::Delay { by, .. } | Action::SlowDisk { flush: by, .. }) => by.max(),
            _ => self.reconnection(fault).unwrap_or_default(),
        };
        let late = Time::from_nanos(ended.nanos().saturating_add(late.nanos()));
        let fills = matches!(fault.action, ActionKind::Flood | ActionKind::Slow | ActionKind::Pause);
        let left = self.strains.iter().filter(|strain| {
            fills && fault.nodes.contains(strain.node) && strain.from <= ended && strain.to >= begun
        });
        Some((begun, left.map(|strain| strain.to).fold(late, Time::max)))
    }

    /// The fault's action in the plan.
    pub(super) fn action(&self, fault: &FaultSpan) -> Option<&Action> {
        sources::action(self.plan, fault.source)
    }

    /// The kind of traffic that a fault withholds from its targets.
    pub(super) fn withheld(&self, fault: &FaultSpan) -> Option<Traffic> {
        let Action::Starve { kind, .. } = self.action(fault)? else { return None };
        Some(*kind)
    }

    /// Suspects a fault that takes its targets down. A disk stall does so only if processes block on their disks.
    pub(super) fn fells(&self, fault: &FaultSpan) -> Option<Suspicion> {
        let (one, more) = befell(fault.action)?;
        let holds_up = fault.action != ActionKind::DiskStall
            || fault.nodes.iter().any(|node| self.plan.machine(node).blocking);
        let verb = if fault.nodes.len() == 1 { one } else { more };
        holds_up.then(|| Suspicion::certain(0, format!("{} {verb}", fault.nodes)))
    }

    /// The shortest interruption that can make a follower's timer run out: it may begin just as a heartbeat is due.
    pub(super) fn least_silence(&self) -> Duration {
        let latency = self.plan.network.default.latency.max();
        Duration::from_nanos(self.slack().nanos().saturating_sub(latency.nanos()))
    }

    /// By how much a heartbeat may be late.
    pub(super) fn slack(&self) -> Duration {
        let raft = &self.plan.cluster.raft;
        Duration::from_nanos(raft.election_timeout.0.nanos().saturating_sub(raft.heartbeat.nanos()))
    }

    /// How a fault keeps the leader's messages from this node.
    pub(super) fn silences(
        &self,
        fault: &FaultSpan,
        (leader, node): (NodeId, NodeId),
        when: Period,
    ) -> Option<Suspicion> {
        if fault.action == ActionKind::Hang || self.knows_address(leader, fault) {
            return None;
        }
        if fault.nodes.contains(node) && fault.action != ActionKind::Mute {
            let (is_chancy, what) = self.numbs(fault, node, when)?;
            return Some(Suspicion { is_chancy, distance: 1, what: format!("{node} {what}") });
        }
        if fault.nodes.contains(leader) {
            let hears = matches!(
                fault.action,
                ActionKind::Deaf | ActionKind::Starve | ActionKind::NewAddress | ActionKind::SizeLimit
            );
            let (is_chancy, what) = self.numbs(fault, leader, when).filter(|_| !hears)?;
            return Some(Suspicion { is_chancy, distance: 2, what: format!("{leader} {what}") });
        }
        let is_between = fault.directed.contains(&(leader, node));
        let is_chancy = is_between.then(|| self.withholds(fault, self.slack(), when.1)).flatten()?;
        let what = on_links(fault.action, &format!("{leader}>{node}"), 1)?;
        Some(Suspicion { is_chancy, distance: 0, what })
    }

    /// Whether this fault changes an address, but not for this caller.
    fn knows_address(&self, caller: NodeId, fault: &FaultSpan) -> bool {
        matches!(self.action(fault), Some(Action::StaleAddress { callers, .. }) if !callers.contains(caller))
    }

    /// How a fault keeps a node that it hits from hearing or speaking, and whether that takes luck.
    fn numbs(&self, fault: &FaultSpan, node: NodeId, when: Period) -> Option<(bool, String)> {
        let what = match fault.action {
            // A server that starts waits for a whole timeout.
            action if action.takes_down() => return Some((true, "was down".into())),
            ActionKind::Pause => "was paused",
            _ if self.holds_flushes(fault) && self.plan.machine(node).blocking => "waited for its disk",
            ActionKind::DiskFull => return Some((true, "had a full disk".into())),
            ActionKind::Slow if self.strained(node, when) || self.crawls(fault) => "was slow",
            ActionKind::Flood if self.strained(node, when) => "was flooded with requests",
            ActionKind::NewAddress => "had moved to an unknown address",
            ActionKind::NewClusterId => "had another cluster id",
            ActionKind::SizeLimit => return Some((true, "received no long messages".into())),
            ActionKind::Hang if self.members_at(when.0).1.all().len() == 1 => "hung",
            ActionKind::Hang => "hung while heartbeats went on",
            ActionKind::Configure if self.tightens_timers(fault) => {
                "had new timers that left too little time for heartbeats"
            }
            ActionKind::Deaf => "received nothing",
            ActionKind::Mute => "could send nothing",
            ActionKind::Drift if self.upsets(fault) => "had a clock that was off",
            ActionKind::Step | ActionKind::Skew if self.reads_wall_clock() => "had a clock that was off",
            ActionKind::Starve => {
                let kind =
                    self.withheld(fault).filter(|it| matches!(it, Traffic::Heartbeats | Traffic::Entries))?;
                // Without entries a server usually still gets heartbeats.
                return Some((kind == Traffic::Entries, received_no(fault)));
            }
            _ => return None,
        };
        Some((false, what.into()))
    }

    /// Whether a fault changes timers so that one late heartbeat may cost a leader.
    fn tightens_timers(&self, fault: &FaultSpan) -> bool {
        let Some(Action::Configure { raft, .. }) = self.action(fault) else { return false };
        let (old, (new, variations)) = (&self.plan.cluster.raft, self.plan.tuned(raft));
        let timeout = old.election_timeout.0.min(new.election_timeout.0);
        let timeout = variations.quorum_timeout.map_or(timeout, |quorum| quorum.min(timeout));
        raft.names.iter().any(|name| ["heartbeat", "election_timeout", "quorum_timeout"].contains(name))
            && half(timeout) <= old.heartbeat.max(new.heartbeat) + self.plan.network.default.latency.max()
    }

    /// Whether a fault changes how much a leader sends or accepts.
    fn limits_flow(&self, fault: &FaultSpan) -> bool {
        matches!(self.action(fault), Some(Action::Configure { raft, .. }) if raft.options.flow != Flow::default())
    }

    /// How long after a fault's end peers may still wait to reconnect. Doubling waits last about as long as the fault.
    fn reconnection(&self, fault: &FaultSpan) -> Option<Duration> {
        let (first, longest) = self.plan.extras.reconnect_backoff?;
        let cuts = matches!(fault.action, ActionKind::Partition | ActionKind::Deaf | ActionKind::Mute);
        let lasted = Duration::from_nanos(fault.to_ns? - fault.from_ns?);
        (cuts || fault.action.takes_down()).then(|| lasted.saturating_add(first).min(longest))
    }

    /// Whether a fault slows this node's state machine enough to matter: it lags, or a snapshot or a thousand entries take long.
    fn slows_state(&self, fault: &FaultSpan, node: NodeId, when: Period) -> bool {
        let Some(Action::SlowStateMachine { costs, .. }) = self.action(fault) else { return false };
        costs.apply.saturating_mul(1000).max(costs.save).max(costs.load) >= half(self.slack())
            || self.lags.iter().any(|lag| lag.touches(node, when))
    }

    /// Whether a fault delays flushes for long enough to matter.
    pub(super) fn holds_flushes(&self, fault: &FaultSpan) -> bool {
        fault.action == ActionKind::DiskStall
            || matches!(self.action(fault), Some(Action::SlowDisk { flush, .. }) if flush.max() >= half(self.slack()))
    }

    /// How a fault at one follower keeps a leader with a serial sender from serving the others.
    pub(super) fn blocks_sender(&self, fault: &FaultSpan, leader: NodeId, when: Period) -> Option<Suspicion> {
        let waits_long =
            self.plan.extras.serial_calls && self.plan.cluster.call_timeout >= half(self.slack());
        let (victims, how) = waits_long.then(|| self.hinders(fault, leader, when)).flatten()?;
        let what = format!("{leader} served nobody else while it waited for {victims}: {}", how.what);
        (!victims.contains(leader)).then_some(Suspicion { what, distance: 3, ..how })
    }

    /// Whether timers use the wall clock, which correct ones never do.
    fn reads_wall_clock(&self) -> bool {
        self.plan.cluster.raft.bug == Some(Bug::TimersByWallClock)
    }

    /// Whether this fault's drift lets timers run out between two heartbeats.
    fn upsets(&self, fault: &FaultSpan) -> bool {
        let Some(Action::Drift { ppm, .. }) = self.action(fault) else { return false };
        let raft = &self.plan.cluster.raft;
        let million = i128::from(1_000_000);
        let by_clock =
            |span: Duration| i128::from(span.nanos()) * million / (million + i128::from(*ppm)).max(1);
        let latency = i128::from(self.plan.network.default.latency.max().nanos());
        let (least, heartbeat) = (raft.election_timeout.0, raft.heartbeat);
        match *ppm > 0 {
            true => by_clock(least) <= i128::from(heartbeat.nanos()) + latency,
            false => by_clock(heartbeat) + latency >= i128::from(least.nanos()),
        }
    }

    /// Whether a fault makes nodes so slow that a few messages take as long as a heartbeat may be late.
    fn crawls(&self, fault: &FaultSpan) -> bool {
        let Some(Action::Slow { permille, .. }) = self.action(fault) else { return false };
        let cost = self.plan.cluster.cpu.cost_per_frame.nanos().saturating_mul(u64::from(*permille)) / 1_000;
        cost > self.slack().nanos() / 4
    }

    /// Whether this node was overloaded then.
    fn strained(&self, node: NodeId, (from, to): Period) -> bool {
        self.strains.iter().any(|strain| strain.node == node && strain.from <= to && strain.to >= from)
    }

    /// `Some` if a fault can hold messages on its links back for `long`, with whether that takes luck.
    fn withholds(&self, fault: &FaultSpan, long: Duration, until: Time) -> Option<bool> {
        let is_told = self.plan.cluster.integrity != Integrity::Unchecked;
        match self.action(fault)? {
            Action::Delay { by, .. } if by.min() >= long => Some(false),
            Action::Delay { by, .. } => (by.max() >= long).then_some(true),
            Action::Lose { rate, .. } | Action::Misdirect { rate, .. } => self.takes_all(fault, *rate, until),
            Action::Corrupt { rate, .. } if is_told => self.takes_all(fault, *rate, until),
            Action::Corrupt { .. } | Action::Duplicate { .. } | Action::Replay { .. } => None,
            _ => Some(false),
        }
    }

    /// `Some` if a lossy fault may well have dropped all heartbeats of an election timeout by `until`, with whether that took
    /// luck.
    fn takes_all(&self, fault: &FaultSpan, rate: Rate, until: Time) -> Option<bool> {
        if rate == Rate::ONE {
            return Some(false);
        }
        let raft = &self.plan.cluster.raft;
        let heartbeat = raft.heartbeat.nanos().max(1);
        let in_a_row = (raft.election_timeout.0.nanos().saturating_sub(1) / heartbeat).clamp(1, 64);
        let chance = (0..in_a_row).fold(1.0, |chance, _| chance * rate.as_f64());
        let begun = Time::from_nanos(fault.from_ns?);
        let chances = until.since(begun.min(until)).nanos() / heartbeat + 1;
        (chance * chances as f64 >= 0.05).then_some(true)
    }

    /// The fault that kept this leader from a quorum, or from serving clients, for at least `least`. If several did so together,
    /// the last of them to begin.
    pub(super) fn culprit(&self, leader: NodeId, (from, to): Period, least: Duration) -> Option<Culprit<'_>> {
        let (when, middle) = ((from, to), from + half(to.since(from)));
        let alone = self.responsible_for(when, least, |fault| {
            let (victims, suspicion) = self.hinders(fault, leader, when)?;
            self.is_needed(victims, middle)
                .then_some(suspicion)
                .or_else(|| self.blocks_sender(fault, leader, when))
        });
        if alone.is_some() {
            return alone;
        }
        let together = self.faults.iter().filter_map(|fault| {
            let is_there = self.overlap(fault, when)? >= least;
            let (victims, suspicion) = is_there.then(|| self.hinders(fault, leader, when)).flatten()?;
            Some((victims, suspicion.what, fault))
        });
        let mut together: Vec<(NodeSet, String, &FaultSpan)> = together.collect();
        let (latest, _) = self.effect(together.last()?.2)?;
        together.retain(|(.., fault)| self.overlap(fault, (latest, to)).is_some());
        let all = together.iter().fold(NodeSet::EMPTY, |all, (victims, ..)| all.union(*victims));
        let ((.., last, fault), earlier) = together.split_last().filter(|_| self.is_needed(all, middle))?;
        let mut others = earlier.iter().rev().filter(|(_, what, _)| what != last);
        let other = others.next().map_or(String::new(), |(_, what, _)| format!("{WHILE}{what}"));
        Some((format!("{last}{other}"), *fault))
    }

    /// The fault that made a quorum depend on voters that were still catching up.
    pub(super) fn needs_laggards(&self, leader: NodeId, when: Period) -> Option<Culprit<'_>> {
        let most = half(when.1.since(when.0));
        let (middle, voters) = (when.0 + most, self.members_at(when.0).1.voters);
        let lags = self.lags.iter().filter(|lag| lag.from <= when.0 && lag.to.is_none_or(|to| to >= middle));
        let lagging = lags.map(|lag| lag.node).filter(|node| *node != leader && voters.contains(*node));
        self.responsible_for(when, most, |fault| {
            let (victims, suspicion) = self.hinders(fault, leader, when)?;
            let behind: NodeSet = lagging.clone().filter(|node| !victims.contains(*node)).collect();
            let what = format!("{}{WHILE}{behind} had yet to catch up", suspicion.what);
            (!behind.is_empty() && self.is_needed(victims.union(behind), middle))
                .then_some(Suspicion { what, ..suspicion })
        })
    }

    /// Whether there was no quorum without these nodes at this time.
    pub(super) fn is_needed(&self, nodes: NodeSet, time: Time) -> bool {
        let (_, members) = self.members_at(time);
        !members.is_quorum(members.all().iter().filter(|node| !nodes.contains(*node)).collect())
    }

    /// The nodes that a fault keeps from acknowledging this leader's messages, and how. All nodes if it hinders the leader
    /// itself.
    pub(super) fn hinders(
        &self,
        fault: &FaultSpan,
        leader: NodeId,
        when: Period,
    ) -> Option<(NodeSet, Suspicion)> {
        if self.knows_address(leader, fault) {
            return None;
        }
        let everybody = || (1..=self.plan.cluster.nodes()).map(NodeId).collect::<NodeSet>();
        let needs_disk = self.plan.machine(leader).blocking || self.plan.extras.raft.wait_for_own_disk;
        let stalls = self.holds_flushes(fault) && !needs_disk;
        if fault.action == ActionKind::NewClusterId {
            let is_foreign = |node: &NodeId| fault.nodes.contains(*node) != fault.nodes.contains(leader);
            let (_, how) = self.hinders_nodes(fault, fault.nodes, when)?;
            return Some((everybody().iter().filter(is_foreign).collect(), how));
        }
        let followers = || fault.nodes.iter().filter(|node| *node != leader).collect();
        let limits_followers = fault.action == ActionKind::SizeLimit && fault.nodes.len() > 1;
        if fault.action == ActionKind::NewAddress || limits_followers {
            return self.hinders_nodes(fault, followers(), when);
        }
        if fault.nodes.contains(leader) && !stalls {
            let reaches_leaders =
                |kind| matches!(kind, Traffic::Requests | Traffic::Answers | Traffic::Reads);
            if self.withheld(fault).is_some_and(|kind| !reaches_leaders(kind)) {
                return self.hinders_nodes(fault, followers(), when);
            }
            let (is_chancy, what) = self.hinders_leader(fault, leader, when)?;
            let what = format!("{leader} {what}");
            return Some((everybody(), Suspicion { is_chancy, distance: 0, what }));
        }
        if !fault.nodes.is_empty() {
            return self.hinders_nodes(fault, fault.nodes, when);
        }
        let near = fault.directed.iter().filter(|(from, to)| *from == leader || *to == leader);
        let peers: NodeSet = near.map(|(from, to)| if *from == leader { *to } else { *from }).collect();
        (!peers.is_empty()).then(|| self.hinders_links(fault, when.1)).flatten().map(|how| (peers, how))
    }

    /// How a fault keeps the leader that it hits from serving, and whether that takes luck.
    fn hinders_leader(&self, fault: &FaultSpan, leader: NodeId, when: Period) -> Option<(bool, String)> {
        if let Some(kind) = self.withheld(fault) {
            return Some((kind == Traffic::Reads, received_no(fault)));
        }
        let (is_chancy, what) = match fault.action {
            ActionKind::Drift => return None,
            ActionKind::ApplyStall => (false, "could not apply committed entries"),
            _ if self.limits_flow(fault) => (true, "was held up by a new limit"),
            ActionKind::QuotaAlarm => (false, "refused writes under a quota alarm"),
            ActionKind::WriteErrors => (false, "could not write to its disk"),
            _ if self.slows_state(fault, leader, when) => (true, "was held up by a slow state machine"),
            _ if self.holds_flushes(fault) => (false, "waited for its disk"),
            _ => return self.numbs(fault, leader, when),
        };
        Some((is_chancy, what.into()))
    }

    /// Which of these nodes a fault keeps from answering, and how.
    pub(super) fn hinders_nodes(
        &self,
        fault: &FaultSpan,
        nodes: NodeSet,
        when: Period,
    ) -> Option<(NodeSet, Suspicion)> {
        let slow = matches!(fault.action, ActionKind::Slow | ActionKind::Flood);
        // Only the disks of members are waited for.
        let members = self.members_at(when.0).1.all();
        let nodes = if self.holds_flushes(fault) { nodes.intersection(members) } else { nodes };
        let hit: NodeSet =
            nodes.iter().filter(|node| !slow || self.numbs(fault, *node, when).is_some()).collect();
        let first = hit.iter().next()?;
        let what = match fault.action {
            ActionKind::Drift => return None,
            _ if self.holds_flushes(fault) => "waited for its disk".into(),
            action if action.takes_down() => "was down".into(),
            ActionKind::WriteErrors => "could not write to its disk".into(),
            _ if matches!(self.action(fault), Some(Action::SlowStateMachine { costs, .. }) if costs.load >= self.slack()) =>
            {
                let what = format!("{hit} took long to load a snapshot");
                return Some((hit, Suspicion { is_chancy: true, distance: 2, what }));
            }
            ActionKind::DiskFull => "had a full disk".into(),
            _ => self.numbs(fault, first, when)?.1,
        };
        let what = match hit.len() {
            1 => format!("{first} {what}"),
            _ => format!("{hit} {}", plural(&what)),
        };
        Some((hit, Suspicion::certain(2, what)))
    }

    /// How a fault keeps requests or their answers on its links from arriving in time.
    pub(super) fn hinders_links(&self, fault: &FaultSpan, until: Time) -> Option<Suspicion> {
        let is_chancy = self.withholds(fault, half(self.slack()), until)?;
        let what = on_links(fault.action, &fault.between, fault.directed.len())?;
        Some(Suspicion { is_chancy, distance: 1, what })
    }
}

/// The singular and plural wording for a fault that takes machines down; none for other faults.
const fn befell(action: ActionKind) -> Option<(&'static str, &'static str)> {
    Some(match action {
        ActionKind::Crash => ("crashed", "crashed"),
        ActionKind::Stop => ("was stopped", "were stopped"),
        ActionKind::ForceVoters => {
            ("was restarted with a forced membership", "were restarted with a forced membership")
        }
        ActionKind::Reinstall => ("was reinstalled", "were reinstalled"),
        ActionKind::CopyDisk => ("went down to get another disk", "went down to get other disks"),
        ActionKind::TruncateLog => {
            ("went down to have its log truncated", "went down to have their logs truncated")
        }
        ActionKind::Restore => ("went down to be restored", "went down to be restored"),
        ActionKind::Wipe | ActionKind::Amnesia => {
            ("crashed and lost its disk", "crashed and lost their disks")
        }
        ActionKind::Pause => ("was paused", "were paused"),
        ActionKind::DiskStall => ("was frozen by its disk", "were frozen by their disks"),
        ActionKind::DiskFull => ("stopped: its disk was full", "stopped: their disks were full"),
        ActionKind::Rot => ("stopped: its disk had rotted", "stopped: their disks had rotted"),
        _ => return None,
    })
}

/// The plural of a phrase about one node.
fn plural(what: &str) -> String {
    what.replacen("was ", "were ", 1).replace("its disk", "their disks").replace("a full disk", "full disks")
}

fn received_no(fault: &FaultSpan) -> String {
    let kind = fault.strength.as_deref().and_then(|kind| kind.strip_prefix("of "));
    format!("received no {}", kind.unwrap_or("messages of one kind"))
}

/// Describes a fault's effect on `count` directed links, which `links` names.
fn on_links(action: ActionKind, links: &str, count: usize) -> Option<String> {
    let what = match action {
        ActionKind::Partition => "was cut",
        ActionKind::Clog => "was clogged",
        ActionKind::Lose => "lost messages",
        ActionKind::Delay => "was slow",
        ActionKind::Corrupt => "corrupted messages",
        ActionKind::Misdirect => "misdirected messages",
        ActionKind::Deaf | ActionKind::Mute => "carried nothing",
        _ => return None,
    };
    Some(match links {
        _ if count == 1 || !links.contains(' ') => format!("the link {links} {what}"),
        "all links" => format!("{links} {}", plural(what)),
        _ if links.contains(" | ") => {
            format!("the links between {} {}", links.replace(" | ", " and "), plural(what))
        }
        _ => format!("the links {links} {}", plural(what)),
    })
}

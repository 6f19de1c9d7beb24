//! Puts blame into words. Nothing reads these sentences: programs use [`Blame`].

use super::history::{History, Period, before, part};
use super::inquiry::Evidence;
use super::waits::{Lapse, Wait};
use super::{Blame, Share, Source};
use crate::measure::elections::Election;
use crate::measure::fault_sources;
use crate::measure::faults::FaultSpan;
use crate::measure::lags::Lag;
use crate::measure::ledger::{ALL, Grip, OPEN, Stretch};
use crate::measure::obstacles::{Answer, Cause};
use crate::measure::standstills::Standstill;
use crate::words::fault_parameters::traffic;
use crate::words::format::{count, moment, short};
use crate::words::links::subject;
use crate::words::parameters::share as rate;
use squall_core::collections::SharedSort;
use squall_core::ids::{ClientId, NodeId, NodeSet};
use squall_core::plan::{Action, Link, System};
use squall_core::replica::VoteRefusal;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Channel, Origin, Setting};
use std::num::NonZeroU32;

/// Introduces the faults that only set the stage, or were over when the period began.
const BEFORE: &str = "; before that, ";

/// Number of faults from which a storm hits "again and again".
const REPEATS: usize = 3;

impl History<'_> {
    /// Why there was no leader.
    pub(super) fn why_no_leader(&self, span: &Election, blame: &Blame) -> String {
        let [mut first, mut then, mut earlier] = self.parts(blame);
        // A node may bring back a term that a fault drove it to long ago.
        let long_ago = before(span.from, self.timeouts().1);
        let old_term = span.why.deposed_by.map(|(_, since)| since).filter(|since| *since < long_ago);
        if old_term.is_some() {
            earlier.extend(first.extract_if(.., |share| is_over_by(share, long_ago)));
        }
        then.retain(|it| first.iter().all(|known| self.deed(known, span.from) != self.deed(it, span.from)));
        let obstacle = obstacle(span.why.cause);
        let waited = waited(blame);
        // A long election that is not the software's fault is told by what kept the votes away.
        let is_drawn_out = blame.is_overdue && !blame.has_waited;
        let Some((leader, _)) = span.why.before else {
            let joins = |node| self.plan.extras.joiners.contains(node);
            let detail = match self.members(span.from).voters.iter().all(joins) {
                true => Some("all voters waited to join, and none was bootstrapped".into()),
                false => {
                    let rest = waited.or(obstacle.filter(|_| is_drawn_out).map(String::from));
                    self.list(&then, span.from).map(|what| joined(&what, "; then ", rest.clone())).or(rest)
                }
            };
            return joined("nobody had led yet", ": ", detail);
        };
        let trigger = self.list(&first, span.from);
        let is_down = first.iter().any(|it| it.evidence.iter().any(|it| self.stops(&it.stretch, leader)));
        let began = match (span.why.lost, span.why.deposed_by) {
            (Cause::HandedOver, _) => format!("{leader} handed over"),
            (Cause::NoQuorumUp, _) => {
                joined(&format!("too few voters were up for {leader} to lead"), ": ", trigger)
            }
            (Cause::LeaderDown, _) => trigger.unwrap_or_else(|| format!("{leader} went down")),
            (Cause::FrameBelieved, _) => {
                format!("{leader} was deposed by a later term in a corrupted or forged message")
            }
            _ if self.leads(leader, span.from) => {
                trigger.unwrap_or_else(|| format!("{leader} could reach no quorum"))
            }
            (_, Some((by, _))) => {
                let how = match (trigger, old_term) {
                    (Some(trigger), _) => format!(": {trigger}"),
                    (None, Some(since)) => format!(" with a term that it had reached at {}", moment(since)),
                    (None, None) => format!(": its election timeout ran out before it heard from {leader}"),
                };
                format!("{by} deposed {leader}{how}")
            }
            _ if is_down || first.iter().any(|it| is_order(it, leader)) => trigger.unwrap_or_default(),
            _ => joined(&format!("{leader} stepped down: it had heard from no quorum"), ", since ", trigger),
        };

        // A fault on links takes no voter down.
        let lacks_voters = span.why.cause == Cause::NoQuorumUp && span.why.lost != Cause::NoQuorumUp;
        let besides: Vec<&Share> = then.extract_if(.., |share| lacks_voters && is_on_links(share)).collect();
        let delay = match (self.list(&then, span.from), obstacle.filter(|_| span.why.cause != span.why.lost))
        {
            (Some(what), Some(obstacle)) => format!("; then {obstacle}: {what}"),
            (Some(what), None) if first.len() + then.len() > 2 => format!("; also {what}"),
            (Some(what), None) => format!(", and {what}"),
            (None, Some(obstacle)) if span.why.cause == Cause::NoQuorumUp => format!(", so {obstacle}"),
            (None, Some(obstacle))
                if is_drawn_out || span.why.cause == Cause::VotesRefused && waited.is_none() =>
            {
                joined(&format!("; then {obstacle}"), ": ", self.loyal_voters(span))
            }
            (None, _) => String::new(),
        };
        let delay = joined(&delay, "; ", self.missing_voters(span, blame));
        let delay = joined(&delay, "; also ", self.list(&besides, span.from));

        let is_unchallenged =
            span.candidates.is_empty() && span.vacant > self.timeouts().1 && self.leads(leader, span.from);
        let is_heard = is_unchallenged && !is_down && span.why.lost == Cause::LeaderCutOff;
        let unchallenged =
            is_heard.then(|| format!("the heartbeats of {leader} still arrived, so nobody campaigned"));
        let delay = joined(&delay, "; ", unchallenged);
        joined(&joined(&(began + &delay), "; then ", waited), BEFORE, self.list(&earlier, Time::ZERO))
    }

    /// The voters that refused candidates because they still followed the last leader, if refusals were the
    /// main obstacle.
    fn loyal_voters(&self, span: &Election) -> Option<String> {
        let (leader, term) = span.why.before.filter(|_| span.why.cause == Cause::VotesRefused)?;
        let mut loyal = NodeSet::EMPTY;
        for candidacy in &span.why.candidacies {
            for reply in &candidacy.replies {
                let turn = self.turns(reply.voter, candidacy.at).last();
                let follows = reply.voter != leader && turn.is_some_and(|it| it.is_led && it.term == term);
                if follows && reply.answer == Answer::Refused(Some(VoteRefusal::LeaderCurrent)) {
                    loyal.insert(reply.voter);
                }
            }
        }
        (!loyal.is_empty()).then(|| format!("{loyal} still took {leader} for the leader"))
    }

    /// What the blamed faults don't tell about a span in which too few voters were up: that only one voter
    /// was left, or that others were down as well.
    fn missing_voters(&self, span: &Election, blame: &Blame) -> Option<String> {
        if span.why.cause != Cause::NoQuorumUp {
            return None;
        }
        let members = self.members(span.from);
        if members.voters.len() == 1 && !members.is_joint() && self.members(Time::ZERO).voters.len() > 1 {
            return Some(format!("{} was the only voter left", members.voters));
        }

        let evidence = blame.shares.iter().flat_map(|share| &share.evidence);
        let named = nodes_of(evidence.map(|it| it.root.channel).filter(is_process));
        let (from, to) = span.period();
        let is_long_down = |it: &&Stretch| {
            let is_down = matches!(self.ledger.action(it.by), Some(ActionKind::Crash | ActionKind::Stop));
            is_down && it.to.min(to).since(it.from.max(from)) >= part(span.vacant, 4)
        };
        let down = self.during((from, to)).filter(is_long_down).map(|it| it.channel).filter(is_process);
        let others: NodeSet =
            nodes_of(down).iter().filter(|node| members.votes(*node) && !named.contains(*node)).collect();
        let was = if others.len() == 1 { "was" } else { "were" };
        (!others.is_empty()).then(|| format!("{others} {was} down too"))
    }

    /// The shares that began a period, those that prolonged it, and those that only set the stage for it.
    fn parts<'b>(&self, blame: &'b Blame) -> [Vec<&'b Share>; 3] {
        let [mut first, mut during, mut earlier] = [const { Vec::new() }; 3];
        for share in &blame.shares {
            let (from, _) = share.period;
            let is_old_removal = |it: &Evidence| {
                self.ledger.action(it.root.by) == Some(ActionKind::Remove)
                    && it.root.from < before(from, self.timeouts().1)
            };
            let is_past = is_over_by(share, from) || share.evidence.iter().all(is_old_removal);
            if share.is_trigger {
                first.push(share);
            } else if is_past || share.time == Duration::ZERO {
                earlier.push(share);
            } else {
                during.push(share);
            }
        }
        [first, during, earlier]
    }

    /// Why nobody was served under this leader. `commits` is whether it went on committing.
    pub(super) fn why_no_service(
        &self,
        leader: NodeId,
        (stall, commits): (&Standstill, bool),
        blame: &Blame,
    ) -> String {
        let [_, during, earlier] = self.parts(blame);
        // Clients may still feel a fault that began a little earlier.
        let what = list_with(&during, |share| match handed_over_by(share).filter(|old| *old != leader) {
            Some(old) => format!("{old} handed over"),
            None => self.deed(share, before(stall.from, self.client_delay())),
        });
        let elsewhere = self.awaited_elsewhere(leader, stall);
        let is_over = blame.unhindered.saturating_mul(2) > stall.length();
        let lasts = during.iter().any(|share| share.evidence.iter().any(|it| it.stretch.to >= stall.to));
        let afterwards = if lasts { ", and" } else { "; afterwards" };
        let in_vain = format!("{leader} committed, but no client got an answer in time");
        let halfway = before(stall.to, Duration::from_nanos(stall.length().nanos() / 2));
        let outstays = !stall.is_stuck && !self.members(halfway).voters.contains(leader);
        let unasked =
            self.headway.unasked(leader).during(stall.period()).map(|(from, to)| to.since(from)).max();
        let unasked = unasked.filter(|time| blame.is_overdue && time.saturating_mul(2) > stall.length());
        let search = match unasked {
            Some(time) => format!("no client asked {leader} for {}", short(time)),
            None if self.is_roll_call(stall) => {
                format!("{leader} waited for all members to answer before it served")
            }
            None => format!("clients took time to find {leader}"),
        };
        let why = match (what, waited(blame)) {
            (None, Some(waited)) if stall.is_stuck => format!("nothing was committed: {waited}"),
            (None, Some(waited)) => format!("{leader} had nothing to commit: {waited}"),
            (Some(what), Some(waited)) if stall.was_busy => {
                format!("{what}; then {waited}: {leader} kept refusing requests as busy")
            }
            (Some(what), Some(waited)) => format!("{what}; then {waited}"),
            (None, _) if commits => format!("{in_vain}: clients give up after {}", self.client_timeout()),
            (None, _) if stall.is_stuck => format!("{leader} was slow to replicate to a quorum"),
            (None, _) => search,
            (Some(what), _) if commits && blame.faults().next().is_none() => {
                format!("{what}; {in_vain}: clients give up after {}", self.client_timeout())
            }
            (Some(what), _) if commits => format!("{what}; {in_vain}"),
            (Some(what), _) if outstays => {
                format!("{what}, but {leader} went on leading and took no commands")
            }
            (Some(what), _) if blame.blames(Setting::Distance) => what,
            (Some(what), _) if blame.is_overdue && stall.was_busy => {
                format!("{what}; then {leader} kept refusing requests as busy")
            }
            (Some(what), _) if is_over && stall.is_stuck => {
                format!("{what}{afterwards} {leader} was slow to replicate to a quorum")
            }
            (Some(what), _) if is_over => format!("{what}{afterwards} {search}"),
            (Some(what), _) if !stall.is_stuck && !elsewhere.is_empty() => {
                format!("{what}; clients still waited for {elsewhere}")
            }
            (Some(what), _) => what,
        };
        let tied = blame.faults().next().and_then(|_| self.tied_to(leader)).filter(|_| !stall.is_stuck);
        let why = tied.map_or(why.clone(), |nodes| format!("clients were tied to {nodes}: {why}"));
        joined(&joined(&why, ", and ", self.full_window(stall)), BEFORE, self.list(&earlier, Time::ZERO))
    }

    /// Whether most of a standstill was the time that a new leader of the imitated system waits for members.
    fn is_roll_call(&self, stall: &Standstill) -> bool {
        let limit = self.plan.extras.system.and_then(System::roll_call);
        let (Some(limit), Some(led)) = (limit, self.leaderships(stall.from).last()) else { return false };
        stall.was_busy && stall.from + part(stall.length(), 2) < led.from + limit
    }

    /// Why operations of these clients failed although there was no outage.
    pub(super) fn why_slow(&self, clients: &[ClientId], blame: &Blame) -> String {
        let [_, during, earlier] = self.parts(blame);
        let what = match (self.list(&during, Time::ZERO), self.list(&earlier, Time::ZERO)) {
            (Some(what), earlier) => joined(&what, BEFORE, earlier),
            (None, Some(earlier)) => format!("before this period, {earlier}"),
            (None, None) => {
                format!("nothing was in the way, and clients give up after {}", self.client_timeout())
            }
        };
        let group = |client: &ClientId| {
            self.plan.extras.grouped_clients().find(|it| it.0 == *client).map(|it| it.1.name)
        };
        match clients.first().and_then(group).filter(|name| clients.iter().all(|it| group(it) == Some(*name)))
        {
            Some(name) => format!("{what}; this hit the clients {:?}", name.as_str()),
            None => what,
        }
    }

    /// Why a member lagged; none if nothing hindered it.
    pub(super) fn why_behind(&self, lag: &Lag, blame: &Blame) -> Option<String> {
        let [first, mut then, _] = self.parts(blame);
        let onset = before(lag.from, self.timeouts().1);
        then.retain(|it| first.iter().all(|known| self.deed(known, onset) != self.deed(it, onset)));
        let mut why = match (self.list(&first, onset), self.list(&then, lag.from)) {
            (Some(first), Some(then)) => format!("{first}; {} then stayed behind because {then}", lag.node),
            (None, None) => return waited(blame),
            (first, then) => first.or(then)?,
        };
        let is_loss = |Evidence { root, .. }: &Evidence| {
            root.channel == Channel::Log(lag.node)
                && root.grip == Grip::Blocks
                && root.by != Origin::Setting(Setting::Compaction)
        };
        let has_lost_entries = blame.shares.iter().any(|share| share.evidence.iter().any(is_loss));
        let limit = self.plan.extras.raft.max_snapshots_sent;
        let limit = limit
            .filter(|most| lag.to.is_none() && lag.snapshots.max(lag.snapshots_sent) >= u64::from(*most));
        match (waited(blame), limit) {
            (Some(waited), _) => why += &format!("; then {waited}"),
            (_, Some(most)) => why += &format!(", and no snapshot is sent beyond max_snapshots_sent: {most}"),
            _ if lag.snapshots == 0 && lag.snapshots_sent > 1 && blame.blames(Setting::Compaction) => {
                why += &format!(", and none of {} snapshots got through", lag.snapshots_sent)
            }
            _ if lag.snapshots == 0 && lag.to.is_none() && blame.blames(Setting::Compaction) => {
                why += ", and no snapshot had arrived by the end"
            }
            _ if !blame.is_overdue && lag.to.is_some() => {}
            _ if has_lost_entries && !self.plan.extras.raft.resend_lost_entries => {
                why += ", which a leader does not send a second time"
            }
            _ if !blame.is_overdue => {}
            _ if lag.to.is_some() => why += &format!("; catching up then took {}", short(blame.unhindered)),
            _ => {
                why +=
                    &format!("; {} did not catch up in the remaining {}", lag.node, short(blame.unhindered))
            }
        }
        let alone = Some(NodeSet::from_iter([lag.node]));
        let tied = self.plan.extras.groups.iter().find(|group| group.nodes == alone);
        Some(joined(
            &why,
            "; ",
            tied.map(|group| {
                format!("this affects the clients {:?}, which ask no other node", group.name.as_str())
            }),
        ))
    }

    /// The nodes that the clients ask, if none of them may ask the leader.
    fn tied_to(&self, leader: NodeId) -> Option<NodeSet> {
        let extras = &self.plan.extras;
        let are_all = extras.grouped_clients().count() >= self.plan.clients.as_ref()?.count as usize;
        let nodes = extras.groups.iter().try_fold(NodeSet::EMPTY, |all, group| Some(all.union(group.nodes?)));
        nodes.filter(|nodes| are_all && !nodes.contains(leader))
    }

    /// The nodes for which clients waited in vain; none if the leader is one of them, or if clients may not
    /// ask it.
    fn awaited_elsewhere(&self, leader: NodeId, stall: &Standstill) -> NodeSet {
        let waits = self.during(stall.period()).filter(|it| it.by == Origin::Setting(Setting::ClientWait));
        let nodes = nodes_of(waits.map(|it| it.channel));
        if nodes.contains(leader) || self.tied_to(leader).is_some() { NodeSet::EMPTY } else { nodes }
    }

    /// The limit of flow control that the leader's uncommitted commands had reached, if any.
    fn full_window(&self, stall: &Standstill) -> Option<String> {
        let flow = &self.plan.cluster.raft.flow;
        let bytes = stall.uncommitted * u64::from(self.plan.clients.as_ref()?.value_bytes);
        let exceeds = |amount: u64, limit: &NonZeroU32| amount > u64::from(limit.get());
        let reached = [
            ("max_inflight", flow.max_inflight.filter(|limit| exceeds(stall.uncommitted, limit))),
            ("max_inflight_bytes", flow.max_inflight_bytes.filter(|limit| exceeds(bytes, limit))),
            ("max_uncommitted_bytes", flow.max_uncommitted_bytes.filter(|_| stall.was_busy)),
        ];
        let (name, limit) =
            reached.into_iter().find_map(|(name, limit)| Some((name, limit?))).filter(|_| stall.is_stuck)?;
        Some(format!("the leader's window was full at {name}: {limit}"))
    }

    /// What these sources did in a period that began at `from`, in the order in which they began; none if
    /// there are none.
    fn list(&self, shares: &[&Share], from: Time) -> Option<String> {
        list_with(shares, |share| self.deed(share, from))
    }

    /// What one source did.
    fn deed(&self, share: &Share, from: Time) -> String {
        // For a fault that prolonged a period, describe only what it did in that period.
        let mut evidence = share.evidence.clone();
        let is_within = |it: &Evidence| it.stretch.to > share.period.0;
        let period = if !share.is_trigger && evidence.iter().any(is_within) {
            evidence.retain(is_within);
            Some(share.period)
        } else {
            None
        };

        let Source::Fault(_) = share.source else { return self.setting(&evidence, period) };
        let mut faults: Vec<Origin> = evidence.iter().map(|it| it.root.by).collect();
        faults.sort_shared();
        faults.dedup();
        let Some(fault) = faults.last().and_then(|by| self.fault(*by)) else { return String::new() };
        let is_old = fault.from_ns.is_some_and(|at| at < from.nanos()) && faults.len() == 1;
        let mut what = match fault.nodes.is_empty() {
            true if faults
                .iter()
                .all(|by| self.fault(*by).is_some_and(|it| it.directed == fault.directed)) =>
            {
                on_links(fault, &evidence, self.plan.cluster.nodes())
            }
            // A storm hits other links each time.
            true => format!("links {}", befall_links(fault.action).1),
            false => self.on_nodes(fault, &evidence, is_old),
        };
        if faults.len() >= REPEATS {
            what += " again and again";
        }
        // What the fault left behind is named if it is all that stood in the way for some time.
        let outlasts = |it: &&Evidence| {
            it.stretch != it.root && it.stretch.to.min(share.period.1).since(it.root.to) > self.timeouts().0
        };
        let is_indirect = evidence.iter().all(|it| it.stretch != it.root);
        let is_backlog = |it: &&Evidence| {
            outlasts(it) || is_indirect || it.stretch.by == Origin::Setting(Setting::SerialCalls)
        };
        match evidence.iter().find(is_backlog).map(|it| (it.stretch.by, it)) {
            Some((Origin::Setting(Setting::Inbox), it)) if it.root.grip == Grip::Changes => {
                match outlasts(&it) {
                    true => format!("{what} until {}, and the overload outlasted that", moment(it.root.to)),
                    false => what,
                }
            }
            Some((Origin::Setting(Setting::Inbox), _)) => format!("{what}, and messages piled up"),
            Some((Origin::Setting(_), it)) => format!("{what}, so {}", self.setting(&[*it], period)),
            Some((_, it)) if is_indirect && it.stretch.from <= from && it.root.to <= from => {
                format!("{} had yet to catch up after {what}", nodes_of([it.stretch.channel]))
            }
            _ => what,
        }
    }

    /// What a fault did to the nodes that it hit. `is_old` is whether it began before the period.
    fn on_nodes(&self, fault: &FaultSpan, evidence: &[Evidence], is_old: bool) -> String {
        use ActionKind as Kind;
        let hit = evidence
            .iter()
            .filter_map(|it| self.fault(it.root.by))
            .fold(NodeSet::EMPTY, |all, it| all.union(it.nodes));
        let nodes = nodes_of(evidence.iter().map(|it| it.root.channel)).intersection(hit);
        let nodes =
            if nodes.is_empty() || fault.action.changes_members() || fault.action == Kind::NewClusterId {
                fault.nodes
            } else {
                nodes
            };
        let on = |channel: fn(NodeId) -> Channel| {
            evidence.iter().any(|it| nodes.iter().any(|node| it.root.channel == channel(node)))
        };
        let is_alone = self.members(Time::from_nanos(fault.from_ns.unwrap_or(0))).all().len() == 1;
        let stays_down = evidence.iter().any(|it| fault.to_ns.is_some_and(|to| it.root.to.nanos() > to));
        let (one, more) = match (fault.action, fault_sources::action(self.plan, fault.source)) {
            (Kind::Crash | Kind::Stop, _) if is_old => ("was down", "were down"),
            (Kind::Wipe, _) if is_old => ("had lost its disk", "had lost their disks"),
            (action, _) if on(Channel::Log) && action != Kind::Forge => {
                ("lost entries that it had acknowledged", "lost entries that they had acknowledged")
            }
            (Kind::DiskStall, _) if !is_old && nodes.iter().all(|node| self.is_blocking(node)) => {
                ("was frozen by its disk", "were frozen by their disks")
            }
            (Kind::DiskFull, _) if stays_down => {
                ("could not start after its disk was full", "could not start after their disks were full")
            }
            (Kind::Hang, _) if is_alone => ("hung", "hung"),
            (_, Some(Action::Configure { raft, .. })) if on(Channel::Timer) => {
                let (least, most) = raft.options.election_timeout;
                return match raft.names.contains(&"election_timeout") {
                    true => format!("the election timeout of {nodes} was set to {}", range(least, most)),
                    false => format!("{nodes} had new timers"),
                };
            }
            (Kind::ForceVoters, _) => return format!("a membership was forced on {nodes}"),
            (Kind::Transfer, _) => {
                let leader = nodes_of(evidence.iter().map(|it| it.root.channel).take(1));
                return format!("{leader} was told to hand over to {}", fault.nodes);
            }
            (_, Some(Action::Starve { kind, .. })) => {
                return format!("{nodes} received no {}", traffic(*kind));
            }
            (action, _) => befall_nodes(action),
        };
        format!("{nodes} {}", if nodes.len() == 1 { one } else { more })
    }

    /// The longest delay in a period, on the channels of this evidence and by the same origin; none if it is
    /// not known. A stretch keeps only the longest of its delays, which may have been outside the period.
    fn longest_delay(&self, evidence: &[Evidence], (from, to): Period) -> Option<Duration> {
        let is_alike = |stretch: &&Stretch| {
            evidence.iter().any(|it| (it.stretch.channel, it.stretch.by) == (stretch.channel, stretch.by))
        };
        let stretch = self.during((from, to)).filter(is_alike).max_by_key(|it| it.longest)?;
        let outside = from.since(stretch.from.min(from)).max(stretch.to.max(to).since(to));
        let is_constant = match (stretch.channel, stretch.by) {
            (Channel::Disk(node), Origin::Setting(Setting::Flush)) => {
                self.plan.machine(node).flush.min() == stretch.longest
            }
            _ => false,
        };
        (outside < stretch.longest || is_constant).then_some(stretch.longest)
    }

    /// The settings of a channel's link; the usual ones if it is no link.
    fn link_of(&self, channel: Channel) -> &Link {
        let network = &self.plan.network;
        let Channel::Link(from, to) = channel else { return &network.default };
        from.as_node().zip(to.as_node()).map_or(&network.clients, |(from, to)| self.link(from, to))
    }

    /// What a setting did, by the stretches of this evidence; with a `period`, what it did then.
    fn setting(&self, evidence: &[Evidence], period: Option<Period>) -> String {
        let Some(Origin::Setting(setting)) = evidence.first().map(|it| it.stretch.by) else {
            return String::new();
        };
        let longest = evidence.iter().map(|it| it.stretch.longest).max().unwrap_or_default();
        let delay = period.map_or(Some(longest), |period| self.longest_delay(evidence, period)).map(short);
        let nodes = nodes_of(evidence.iter().map(|it| it.stretch.channel));
        let (was, its) = if nodes.len() == 1 { ("was", "its") } else { ("were", "their") };
        let sender = evidence
            .iter()
            .find_map(|it| if let Channel::Link(from, _) = it.stretch.channel { Some(from) } else { None });
        let link = self.link_of(evidence[0].stretch.channel);
        let sender = sender.map_or(String::new(), |sender| sender.to_string());
        let Stretch { channel, from: since, .. } = evidence[0].stretch;
        let node = channel.nodes().next().unwrap_or(NodeId(1));
        let timeout = || {
            let (least, most) = self.options(node, since).0.election_timeout;
            range(least, most)
        };
        let first_elections = (since, since + self.timeouts().1.saturating_mul(2));
        match setting {
            Setting::Distance => {
                let voter = channel.nodes().last().unwrap_or(node);
                let (least, most) = self.round_trip(node, voter);
                format!("each commit needed a round trip of {} from {node} to {voter}", range(least, most))
            }
            Setting::Witness if self.refusals(node, first_elections).1.is_empty() => {
                format!("only the witness {node} could have won, but a witness never leads")
            }
            Setting::Witness => {
                format!("only the witness {node} had the latest entries, but a witness never leads")
            }
            Setting::Priority => format!("{nodes} refused candidates of a lower priority"),
            Setting::ElectionTimeout => format!("{node} has an election timeout of {}", timeout()),
            Setting::TimeoutRange => {
                format!("election timeouts of {} are too alike to keep candidates apart", timeout())
            }
            Setting::Compaction => format!("the leader compacted entries that {node} still needed"),
            Setting::Loss => format!("{} of the messages get lost", rate(link.loss)),
            Setting::Latency => format!("messages take up to {}", link.latency.max()),
            Setting::Bandwidth => {
                let bytes = link
                    .bandwidth
                    .map_or(String::new(), |it| format!(" of {} bytes a second", count(it.get())));
                format!("messages of {sender} waited for a slow link{bytes}")
            }
            Setting::Flush => match delay {
                Some(delay) => format!("flushes of {nodes} took up to {delay}"),
                None => format!("flushes of {nodes} were slow"),
            },
            Setting::Inbox if longest == Duration::ZERO => {
                format!("{nodes} {was} overloaded: messages found no room")
            }
            Setting::Inbox => {
                joined(&format!("{nodes} {was} overloaded: messages waited there"), " for up to ", delay)
            }
            Setting::Breaker => format!("the circuit breaker of {sender} held messages back"),
            Setting::SendQueue => format!("the send queue of {sender} was full"),
            Setting::SerialCalls => format!("{sender} served nobody else while it waited for a follower"),
            Setting::ReconnectBackoff => "peers waited to reconnect".into(),
            Setting::Endpoints => format!("clients were tied to {nodes}, and followers forward no requests"),
            _ if matches!(evidence[0].stretch.channel, Channel::Role(_)) => {
                format!("{nodes} {was} handing over")
            }
            _ => format!("{nodes} {was} stopped by {its} own software"),
        }
    }
}

/// What this kind of fault does to one node, and to several.
const fn befall_nodes(action: ActionKind) -> (&'static str, &'static str) {
    use ActionKind as Kind;
    const fn both(what: &str) -> (&str, &str) {
        (what, what)
    }
    match action {
        Kind::Crash => both("crashed"),
        Kind::Stop => ("was stopped", "were stopped"),
        Kind::Pause => ("was paused", "were paused"),
        Kind::Wipe | Kind::Amnesia => ("crashed and lost its disk", "crashed and lost their disks"),
        Kind::Reinstall => ("was reinstalled", "were reinstalled"),
        Kind::Restore => both("went down to be restored"),
        Kind::CopyDisk => ("went down to get another disk", "went down to get other disks"),
        Kind::TruncateLog => {
            ("went down to have its log truncated", "went down to have their logs truncated")
        }
        Kind::DiskStall => ("waited for its stalled disk", "waited for their stalled disks"),
        Kind::SlowDisk => ("waited for its slow disk", "waited for their slow disks"),
        Kind::DiskFull => ("stopped: its disk was full", "stopped: their disks were full"),
        Kind::Rot => ("could not start: its disk had rotted", "could not start: their disks had rotted"),
        Kind::WriteErrors => ("could not write to its disk", "could not write to their disks"),
        Kind::QuotaAlarm => both("refused writes under a quota alarm"),
        Kind::ApplyStall => both("could not apply committed entries"),
        Kind::SlowStateMachine => {
            ("was held up by a slow state machine", "were held up by slow state machines")
        }
        Kind::Deaf => ("was deaf", "were deaf"),
        Kind::Mute => both("could send nothing"),
        Kind::SizeLimit => both("received no long messages"),
        Kind::Hang => both("hung while heartbeats went on"),
        Kind::NewAddress => both("had moved to an unknown address"),
        Kind::NewClusterId => both("had another cluster id"),
        Kind::Slow => ("was slow", "were slow"),
        Kind::Flood => ("was flooded with requests", "were flooded with requests"),
        Kind::Forge => both("accepted a forged message"),
        Kind::Drift | Kind::Skew | Kind::Step => ("had a clock that was off", "had clocks that were off"),
        Kind::Configure => ("was held up by a new limit", "were held up by new limits"),
        Kind::StepDown => ("was made to step down", "were made to step down"),
        Kind::Campaign => ("was made to campaign", "were made to campaign"),
        Kind::Remove => ("was removed", "were removed"),
        Kind::Replace => ("was replaced", "were replaced"),
        Kind::Demote => ("was demoted", "were demoted"),
        Kind::AddVoter | Kind::Promote => ("was made a voter", "were made voters"),
        Kind::SetVoters => ("was made the only voter", "were made the voters"),
        _ => ("was hit by a fault", "were hit by a fault"),
    }
}

/// What this kind of fault does to one link, and to several.
const fn befall_links(action: ActionKind) -> (&'static str, &'static str) {
    match action {
        ActionKind::Partition => ("was cut", "were cut"),
        ActionKind::Clog => ("was clogged", "were clogged"),
        ActionKind::Delay => ("was slow", "were slow"),
        ActionKind::Corrupt => ("corrupted messages", "corrupted messages"),
        ActionKind::Misdirect => ("misdirected messages", "misdirected messages"),
        _ => ("lost messages", "lost messages"),
    }
}

/// What a fault did to the links that it hit, in a cluster of this many nodes.
fn on_links(fault: &FaultSpan, evidence: &[Evidence], nodes: u32) -> String {
    let (one, more) = befall_links(fault.action);
    let mut links: Vec<Channel> = evidence.iter().map(|it| it.root.channel).collect();
    links.sort_shared();
    links.dedup();
    // The node that it parts from all others.
    let is_centre = |node: &NodeId| fault.directed.iter().all(|(from, to)| from == node || to == node);
    let ends = fault.directed.first().into_iter().flat_map(|(from, to)| [*from, *to]);
    let centre = ends.filter(is_centre).find(|_| nodes > 2 && fault.links == 2 * u64::from(nodes - 1));
    match (centre, &links[..]) {
        (_, [Channel::Log(node)]) => format!("{node} accepted a corrupted message"),
        _ if links.iter().all(|link| link.nodes().count() == 1) => format!("the links of clients {more}"),
        (Some(node), _) if fault.action == ActionKind::Partition => format!("{node} was cut off"),
        (Some(node), _) => format!("the links of {node} {more}"),
        (_, [Channel::Link(from, to)]) => format!("the link {from}>{to} {one}"),
        _ => {
            let (subject, is_one) = subject(&fault.directed, nodes);
            format!("{subject} {}", if is_one { one } else { more })
        }
    }
}

/// The deeds of these faults in the order in which they began, then those of the settings; none if there are
/// none.
fn list_with(shares: &[&Share], deed: impl Fn(&Share) -> String) -> Option<String> {
    let mut shares = shares.to_vec();
    shares.sort_shared_by_key(|share| share.fault().map_or(OPEN, |fault| fault.from));
    let mut all: Vec<String> = Vec::new();
    for deed in shares.into_iter().map(deed) {
        if !all.contains(&deed) {
            all.push(deed);
        }
    }
    let last = all.pop()?;
    Some(if all.is_empty() { last } else { format!("{}, and {last}", all.join(", ")) })
}

/// The leader whose handover is all the evidence against a source, if there is one.
fn handed_over_by(share: &Share) -> Option<NodeId> {
    let Channel::Role(leader) = share.evidence.first()?.stretch.channel else { return None };
    // A handover hinders only commands. The marks of other orders hinder all functions.
    let is_handover =
        |it: &Evidence| it.stretch.channel == Channel::Role(leader) && it.stretch.functions != ALL;
    share.evidence.iter().all(is_handover).then_some(leader)
}

/// Whether all that a source hindered was over by this time.
fn is_over_by(share: &Share, time: Time) -> bool {
    share.evidence.iter().all(|it| it.stretch.to <= time)
}

/// Whether a source hindered only links.
fn is_on_links(share: &Share) -> bool {
    share.evidence.iter().all(|it| matches!(it.root.channel, Channel::Link(..)))
}

const fn is_process(channel: &Channel) -> bool {
    matches!(channel, Channel::Process(_))
}

/// Whether a share is that of an order to this leader, or of a change of its membership.
fn is_order(share: &Share, leader: NodeId) -> bool {
    share.evidence.iter().all(|it| {
        it.root.channel == Channel::Role(leader) || matches!(it.root.channel, Channel::Membership(_))
    })
}

fn nodes_of(channels: impl IntoIterator<Item = Channel>) -> NodeSet {
    channels.into_iter().flat_map(Channel::nodes).collect()
}

/// The beginning of a sentence, followed by `joint` and the rest if there is one.
fn joined(beginning: &str, joint: &str, rest: Option<String>) -> String {
    rest.map_or_else(|| beginning.to_owned(), |rest| format!("{beginning}{joint}{rest}"))
}

/// The accusation of the software, if there is evidence for it.
fn waited(blame: &Blame) -> Option<String> {
    let Wait { length, lapse } = blame.wait?;
    let waited = format!("nothing was in the way, and the software waited for {}", short(length));
    Some(match lapse {
        Lapse::NoCampaign(node) => format!("{waited}: {node} could have won, but did not campaign"),
        Lapse::Standoff(one, other) => {
            format!("{waited}: {one} and {other} refused each other's candidacies")
        }
        Lapse::NoHeadway => waited,
    })
}

/// A range of times, such as "140ms to 146ms".
fn range(least: Duration, most: Duration) -> String {
    if least == most { least.to_string() } else { format!("{least} to {most}") }
}

/// An obstacle to an election; none if only a timer had to run out.
const fn obstacle(cause: Cause) -> Option<&'static str> {
    Some(match cause {
        Cause::SplitVote => "votes were split",
        Cause::VotesRefused => "voters refused",
        Cause::LogsBehind => "candidates lacked entries",
        Cause::RoundTrip => "timers ran out before votes could come",
        Cause::FramesLost => "votes got lost",
        Cause::NoConnectedQuorum => "no quorum was connected",
        Cause::NoQuorumUp => "too few voters were up",
        _ => return None,
    })
}

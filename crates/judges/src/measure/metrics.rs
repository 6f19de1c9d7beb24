//! The metrics of a run, taken from its records as they are made.

use super::acts::Acts;
use super::adapter_hints::Mistakes;
use super::breakers::{EachBreaker, OneBreaker};
use super::catch_ups::{CatchUp, CatchUps, Cluster};
use super::clocks::Clocks;
use super::counters::Counters;
use super::election_record::{ElectionRecord, Succession};
use super::elections::{Announced, Arrival, Election, Elections};
use super::failovers::Observed;
use super::faults::{FaultSpan, Faults};
use super::floods_and_forgeries::{Floods, Forgeries};
use super::headway::Headway;
use super::inboxes::{Inbox, Inboxes};
use super::laggards::{Laggard, Laggards};
use super::lags::{LagSpan, Lags};
use super::leadership::{Change, Places};
use super::ledger::Ledger;
use super::phases::{Disruptions, LedPhase};
use super::pre_votes::PreVotes;
use super::service::{Account, Failing, Log, NOTICEABLE_WAIT, Served};
use super::standstills::{Standstill, Standstills};
use super::tenures::Tenures;
use super::two_leaders::TwoLeaders;
use super::utilisation::{Processors, Utilisation};
use squall_core::collections::{SharedSort, SortedSet};
use squall_core::ids::{Address, Epoch, Index, NodeId, NodeSet, RecordId, Term};
use squall_core::plan::Plan;
use squall_core::replica::{Members, Refusal, Role};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Act, Body, Forgone, Hindrance, Loss, Observer, Outcome, Record};

/// When an altered or forged message was first accepted, if ever.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Believed {
    /// One that was changed on its way.
    pub changed: Option<Time>,
    /// One that a stranger had made.
    pub forged: Option<Time>,
}

impl Believed {
    fn note(&mut self, is_forged: bool, at: Time) {
        let first = if is_forged { &mut self.forged } else { &mut self.changed };
        first.get_or_insert(at);
    }
}

/// The measurements of a run. Common records are only counted. The effective leader is determined once per
/// instant, when time moves on: if several links are cut at one instant, only the end result matters.
#[derive(Clone, Debug)]
pub struct Metrics {
    counters: Counters,
    pub mistakes: Mistakes,
    places: Places,
    elections: Elections,
    tenures: Tenures,
    pre_votes: PreVotes,
    pub faults: Faults,
    pub acts: Acts,
    operations: Log,
    standstills: Standstills,
    /// The minimum election timeout. Shorter windows and standstills are not reported, but may still explain
    /// an outage.
    threshold: Duration,
    breakers: EachBreaker,
    inboxes: Inboxes,
    processors: Processors,
    laggards: Laggards,
    pub(crate) lags: Lags,
    catch_ups: CatchUps,
    /// The members as leaders had them, and from when on.
    pub memberships: Vec<(Time, Members)>,
    pub ledger: Ledger,
    pub headway: Headway,
    floods: Floods,
    forgeries: Forgeries,
    /// When an altered or forged message was first accepted.
    first_believed: Believed,
    pub(crate) clocks: Clocks,
    /// The hosts that stopped by themselves and have not started successfully since.
    stopped: SortedSet<Address>,
    /// The last delivery of a forged message.
    forged: Option<RecordId>,
    /// The highest entry whose session event was counted. Every node reports each; only the first report
    /// counts.
    told: Index,
    /// The instant whose changes are not evaluated yet.
    unsettled: Option<Time>,
}

impl Metrics {
    /// The measurements of a run of this plan, before its first record.
    pub fn new(plan: &Plan) -> Self {
        let threshold = plan.cluster.raft.election_timeout.0;
        Self {
            counters: Counters::default(),
            places: Places::new(plan),
            elections: Elections::new(plan),
            tenures: Tenures::new(plan),
            pre_votes: PreVotes::default(),
            faults: Faults::new(plan),
            acts: Acts::new(plan),
            operations: Log::new(plan),
            standstills: Standstills::new(threshold.min(NOTICEABLE_WAIT)).for_plan(plan),
            threshold,
            breakers: EachBreaker::default(),
            inboxes: Inboxes::new(plan),
            processors: Processors::new(plan),
            laggards: Laggards::new(plan),
            lags: Lags::new(plan),
            catch_ups: CatchUps::default(),
            memberships: vec![(Time::ZERO, plan.cluster.members())],
            ledger: Ledger::new(plan),
            headway: Headway::new(plan),
            floods: Floods::default(),
            forgeries: Forgeries::default(),
            first_believed: Believed::default(),
            clocks: Clocks::new(plan),
            stopped: SortedSet::new(),
            forged: None,
            mistakes: Mistakes::default(),
            told: Index::ZERO,
            unsettled: None,
        }
    }

    /// Leaves out why elections fail, for callers that only need times and counts.
    pub fn without_causes(mut self) -> Self {
        self.elections.causes.follows_candidacies = false;
        self
    }

    /// The counts so far.
    pub fn counters(&self) -> Counters {
        Counters {
            leader_changes: self.settled().changes,
            floods: self.floods.counts,
            ..self.counters.clone()
        }
    }

    /// The spans without an effective leader in a run that ended at `end`.
    pub fn elections(&self, end: Time) -> Vec<Election> {
        self.settled().all(end, &self.places)
    }

    /// The elections of a run of this plan that ended at `end`.
    pub fn election_record(&self, plan: &Plan, end: Time) -> ElectionRecord {
        self.read_elections(plan, end, |observed| observed.record())
    }

    /// The election that followed a fault at this time; none if the leader of that moment was never lost.
    pub fn succession_after(&self, fault: Time, plan: &Plan, end: Time) -> Option<Succession> {
        self.read_elections(plan, end, |observed| observed.succession_after(fault))
    }

    /// Whether the last leader has exchanged messages with a quorum between these two times.
    pub fn is_followed_since(&self, time: Time, now: Time) -> bool {
        self.tenures.last_followed(now) >= Some(time)
    }

    fn read_elections<T>(&self, plan: &Plan, end: Time, read: impl FnOnce(Observed<'_>) -> T) -> T {
        let mut tenures = self.tenures.clone();
        if let Some(at) = self.unsettled {
            tenures.settle(at, self.effective_leader().map(|(leader, _)| leader), &self.places);
        }
        let faults = self.faults();
        let faults: Vec<&FaultSpan> = faults.iter().filter(|fault| fault.from_ns.is_some()).collect();
        let Elections { reigns, rounds, .. } = &self.elections;
        read(Observed { plan, tenures: &tenures.finish(end), reigns, rounds, faults: &faults, end })
    }

    /// The effective leader and its term after the last record; `docs/expectations.md` has the definition.
    pub fn effective_leader(&self) -> Option<(NodeId, Term)> {
        self.places.effective_leader()
    }

    /// Whether somebody led effectively before the instant of the last record.
    #[inline]
    pub(crate) fn is_led(&self) -> bool {
        self.elections.has_leader()
    }

    /// The last election that every reachable member has heard of.
    pub fn announced(&self) -> Option<Announced> {
        self.elections.announced
    }

    /// The plan's faults as they happened.
    pub fn faults(&self) -> Vec<FaultSpan> {
        self.faults.all()
    }

    /// When an altered or forged message was first accepted.
    pub(crate) fn first_believed(&self) -> Believed {
        self.first_believed
    }

    /// How busy the busiest node was in a run that ended at `end`; none if messages cost nothing.
    pub fn utilisation(&self, end: Time) -> Option<Utilisation> {
        self.processors.utilisation(end)
    }

    /// The service in a run that ended at `end`.
    pub fn service(&self, end: Time) -> Served {
        self.account(end).served(self.threshold)
    }

    /// The account of service of a run that ended at `end`.
    pub const fn account(&self, end: Time) -> Account<'_> {
        Account::new(&self.operations, end)
    }

    /// The spans with an effective leader and without progress, in a run that ended at `end`.
    pub fn standstills(&self, end: Time) -> Vec<Standstill> {
        let mut all = self.all_standstills(end);
        all.retain(|standstill| standstill.length() > self.threshold);
        all
    }

    /// The phases under a leader, in a run with these elections that ended at `end`.
    pub fn led_phases(&self, elections: &[Election], end: Time) -> Vec<LedPhase> {
        let course = Disruptions {
            elections,
            standstills: &self.all_standstills(end),
            long_standstill: self.threshold,
        };
        course.led_phases(&self.account(end))
    }

    /// The beginning and the end of each phase with or without a leader in a run that ended at `end`, and
    /// those of each slow period.
    pub fn phases_and_slow_periods(&self, end: Time) -> [Vec<(Time, Time)>; 2] {
        let elections = self.elections(end);
        let led = self.led_phases(&elections, end).into_iter().map(|phase| phase.stall.period());
        let mut phases: Vec<_> = elections.iter().map(Election::period).chain(led).collect();
        phases.sort_shared();
        let slow = self.account(end).failures_outside(&phases);
        [phases, slow.into_iter().map(|Failing { from, to, .. }| (from, to)).collect()]
    }

    /// The periods by this time that may get a blame: outages, lags, and failures of operations.
    fn troubles(&self, now: Time) -> Vec<(Time, Time)> {
        let led = self.standstills.all(now).into_iter().map(|it| it.period());
        let lags = self.lags(now).into_iter().map(|it| (it.from, it.to.unwrap_or(now)));
        self.elections(now)
            .iter()
            .map(Election::period)
            .chain(led)
            .chain(lags)
            .chain(self.account(now).times_of_failures())
            .collect()
    }

    /// All standstills that were tracked, given the leader of the last instant.
    fn all_standstills(&self, end: Time) -> Vec<Standstill> {
        let mut standstills = self.standstills.clone();
        if let Some(at) = self.unsettled {
            standstills.led(at, self.settled().leader());
        }
        standstills.all(end)
    }

    /// The circuit breakers that ever opened, in a run that ended at `end`.
    pub fn breakers(&self, end: Time) -> Vec<OneBreaker> {
        self.breakers.all(end)
    }

    /// The inbox statistics, given each node's final queue length; none if messages cost nothing.
    pub fn inboxes(&self, waiting: &[u64]) -> Option<Inbox> {
        self.inboxes.all(waiting)
    }

    /// The members that lag in a run that ended at `end`.
    pub fn laggards(&self, end: Time) -> Vec<Laggard> {
        let laggards = self.laggards.all(self.members().all(), end);
        laggards.into_iter().map(|laggard| self.lags.with_exact_time(laggard)).collect()
    }

    /// The periods in which members lagged, in a run that ended at `end`.
    pub fn lags(&self, end: Time) -> Vec<LagSpan> {
        self.lags.backdated(self.lags.all(&self.laggards.all(self.members().all(), end)))
    }

    /// How long members took to catch up after they were back, in a run that ended at `end`.
    pub fn catch_ups(&self, end: Time) -> Vec<CatchUp> {
        // An adapter that reports no applied entries would seem never to catch up.
        let leader = self.elections.latest_leader().filter(|_| self.mistakes.seen.applied_entry);
        let cluster = leader.map(|leader| Cluster { leader, places: &self.places, lags: &self.lags });
        cluster.map_or(Vec::new(), |cluster| self.catch_ups.all(end, cluster))
    }

    /// The periods with several leaders in a run that ended at `end`.
    pub fn two_leaders(&self, end: Time) -> Vec<TwoLeaders> {
        let mut overlaps = self.elections.overlaps.clone();
        if let Some(at) = self.unsettled {
            overlaps.settle(at, &self.places);
        }
        overlaps.all(end)
    }

    /// The members according to the leader of the highest term, or else to the last leader.
    pub(crate) fn members(&self) -> Members {
        let current = self.places.highest_leader().map(|leader| *self.places.members(leader));
        current.or(self.memberships.last().map(|(_, members)| *members)).unwrap_or_default()
    }

    /// The elections, including the last instant.
    pub fn settled(&self) -> Elections {
        let mut elections = self.elections.clone();
        if let Some(at) = self.unsettled {
            elections.settle(at, &self.places);
        }
        elections
    }

    #[cold]
    fn settle(&mut self) {
        if let Some(at) = self.unsettled.take() {
            self.elections.settle(at, &self.places);
            self.tenures.settle(at, self.elections.leader(), &self.places);
            self.standstills.led(at, self.elections.leader());
            if let Some(members) = self.places.highest_leader().map(|leader| self.places.members(leader))
                && self.memberships.last().is_some_and(|(_, last)| last != members)
            {
                self.lags.set_members(at, members.all());
                self.memberships.push((at, *members));
            }
        }
    }

    #[inline(always)]
    fn woke(&mut self, record: &Record) {
        self.mistakes.woke(record.node);
        self.watch_pre_votes(record);
        if self.elections.causes.watches() {
            self.elections.causes.woken(&record.apart());
        }
    }

    #[inline(always)]
    fn sent(&mut self, record: &Record, to: Address) {
        self.ledger.sent(record.time, record.node, to);
        match (record.node.as_node(), to.as_node()) {
            (Some(_), Some(_)) => {
                self.counters.frames_sent += 1;
                self.watch_pre_votes(record);
                if self.elections.causes.watches() {
                    self.elections.causes.frame(&record.apart(), &self.places);
                }
            }
            _ if record.node == Address::CROWD || to == Address::CROWD => self.floods.take(&record.apart()),
            (from, _) => {
                self.counters.client_frames_sent += 1;
                self.counters.requests_sent += u64::from(from.is_none());
            }
        }
    }

    #[inline(always)]
    fn delivered(&mut self, record: &Record, from: Address) {
        let is_forged = self.forgeries.exist() && self.forgeries.end(record.cause);
        match (record.node.as_node(), from.as_node()) {
            (Some(node), Some(from)) => {
                self.counters.frames_delivered += u64::from(!is_forged);
                self.tenures.delivered(record, from, node, &self.places);
                if self.elections.watches_arrivals()
                    && let Some(sent) = record.cause
                {
                    let term = self.places.term(node);
                    self.elections.delivered(record.time, Arrival { node, term, from, sent });
                }
                if self.elections.causes.watches() {
                    self.elections.causes.frame(&record.apart(), &self.places);
                }
            }
            _ if from == Address::CROWD => self.floods.take(&record.apart()),
            (node, _) => {
                self.counters.client_frames_delivered += u64::from(!is_forged);
                if let Some(node) = node {
                    self.headway.asked(record.time, node);
                }
            }
        }
        if is_forged {
            self.counters.frame_faults.forged_delivered += 1;
            self.forged = Some(record.id);
        }
        if self.inboxes.exist() {
            self.processors.take(&record.apart());
            self.inboxes.take(&record.apart());
        }
    }

    #[inline(always)]
    fn committed(&mut self, now: Time, node: Address, index: Index) {
        if index.0 > self.counters.entries_committed {
            self.counters.entries_committed = index.0;
            self.standstills.committed(now, index);
            self.lags.committed(now, index);
            self.laggards.committed(now, index);
        }
        if let Some(node) = node.as_node()
            && self.elections.watches()
        {
            self.elections.committed(now, node, index);
        }
    }

    fn lost(&mut self, record: &Record, to: Address, why: Loss) {
        let is_forged = self.forgeries.exist() && self.forgeries.end(record.cause);
        match (record.node.as_node(), to.as_node()) {
            _ if is_forged => {}
            _ if record.node == Address::CROWD => self.floods.take(record),
            (Some(_), Some(_)) => self.counters.frames_lost.count(why),
            _ => self.counters.client_frames_lost += 1,
        }
        self.acts.take(record, &self.places);
        if why == Loss::InboxFull {
            self.inboxes.take(record);
        }
        if self.elections.causes.watches() {
            self.elections.causes.frame(record, &self.places);
        }
    }

    /// Handles the rare kinds of records.
    fn rare(&mut self, record: &Record) {
        self.elections.causes.rare(record, &self.places);
        self.count_rare(record);
        self.note_progress(record);
        self.breakers.take(record);
        self.faults.take(record);
        self.processors.take(record);
        self.acts.take(record, &self.places);
        self.ledger.take(record);
        self.tenures.take(record);
        self.count_pre_votes(record);
        self.weigh(record);
        if let Some(leader) = self.elections.latest_leader() {
            self.catch_ups.take(record, Cluster { leader, places: &self.places, lags: &self.lags });
        }
    }

    #[inline(always)]
    fn watch_pre_votes(&mut self, record: &Record) {
        if self.pre_votes.are_under_way() {
            self.count_pre_votes(&record.apart());
        }
    }

    #[inline(never)]
    fn count_pre_votes(&mut self, record: &Record) {
        if self.pre_votes.ends_in_vain(record) {
            self.acts.count(Act::PreVoteLost, record.node, record.node);
        }
    }

    fn count_rare(&mut self, record: &Record) {
        let counters = &mut self.counters;
        match record.body {
            Body::Duplicated { to, .. } if record.node.as_node().is_some() && to.as_node().is_some() => {
                counters.frames_duplicated += 1;
            }
            Body::Rejected { from, why } if record.node.as_client().or(from.as_client()).is_some() => {
                counters.client_frames_rejected.count(why);
            }
            Body::Rejected { why, .. } => counters.frames_rejected.count(why),
            Body::Denied { why, .. } => counters.frames_denied.count(why),
            Body::Stale { .. } => counters.replies_stale += 1,
            Body::Shed { .. } => counters.frames_shed += 1,
            Body::Breaker { was, is, .. } => counters.breakers.count(was, is),
            Body::Forgone { why, .. } => {
                counters.operations_forgone += 1;
                counters.retry_budgets_spent += u64::from(why == Forgone::Budget);
            }
            Body::Corrupted { .. } => counters.frame_faults.corrupted += 1,
            Body::Misdirected { .. } => counters.frame_faults.misdirected += 1,
            Body::Replayed { .. } => counters.frame_faults.replayed += 1,
            Body::Delayed { .. } => counters.frame_faults.delayed += 1,
            Body::Forged { .. } => {
                counters.frame_faults.forged += 1;
                self.forgeries.begin(record.id);
            }
            Body::Believed { from, .. } => {
                counters.frame_faults.believed += 1;
                let is_forged = self.forged.is_some() && self.forged == record.cause;
                self.first_believed.note(is_forged, record.time);
                self.ledger.believed(record, from, is_forged);
            }
            Body::CallFailed { .. } if record.node.as_node().is_some() => counters.calls_failed += 1,
            Body::Refused { .. } if self.floods.exist() && self.floods.decided(record) => {}
            Body::Refused { reason, .. } => {
                counters.requests_refused += 1;
                counters.requests_put_off += u64::from(reason == Refusal::Busy);
            }
            Body::Crashed => {
                counters.crashes += 1;
                if let Some(node) = record.node.as_node() {
                    self.faults.orders.went_down(record.time, node);
                }
                self.floods.forget(record.node);
            }
            Body::Booted { epoch, .. } if epoch > Epoch(1) => {
                counters.restarts += 1;
                self.stopped.remove(&record.node);
            }
            Body::ClockRate { ppm } => self.clocks.set(record.node.as_node(), ppm, record.time),
            Body::Paused => counters.pauses += 1,
            Body::Cut { .. } => counters.links_cut += 1,
            Body::Clogged { .. } => counters.links_clogged += 1,
            Body::Stopped { .. } => {
                counters.hosts_stopped += u64::from(self.stopped.insert(record.node));
                self.floods.forget(record.node);
            }
            Body::RoleChanged { term, .. } => counters.terms = counters.terms.max(term.0),
            Body::Transfer { step, .. } => counters.count_transfer(step),
            Body::Change { step, .. } => counters.count_change(step),
            Body::SnapshotTaken { .. } => counters.snapshots_taken += 1,
            Body::Restored { at_start: false, .. } => counters.snapshots_installed += 1,
            Body::Compacted { .. } => counters.logs_cut += 1,
            Body::ReadRound { .. } => counters.read_rounds += 1,
            Body::Served { right, .. } => counters.reads_served.count(right),
            Body::SessionOpened { .. } | Body::Repeated { .. } | Body::Disowned { .. } => {
                self.session(record)
            }
            _ => {}
        }
    }

    #[inline(always)]
    fn applied(&mut self, now: Time, node: Address, index: Index) {
        self.mistakes.seen.applied_entry = true;
        if let Some(node) = node.as_node() {
            self.laggards.applied(now, node, index);
            self.lags.applied(now, node, index);
            self.catch_ups.applied(now, node, index);
            self.headway.applied(now, node);
        }
    }

    /// Handles the rare records that bear on lags and standstills.
    fn note_progress(&mut self, record: &Record) {
        if let (Body::RoleChanged { .. } | Body::Booted { .. }, Some(node)) =
            (record.body, record.node.as_node())
        {
            self.headway.changed_role(node);
        }
        match (record.body, record.node.as_node()) {
            (Body::Booted { last, .. }, Some(node)) => {
                self.lags.booted(record.time, node, last);
                self.laggards.booted(record.node);
                self.headway.log_ends(node, last);
            }
            (Body::Refused { reason: Refusal::Busy, .. }, _) => self.standstills.refused(record.time),
            (Body::Refused { .. }, Some(node)) => {
                self.mistakes.seen.refusing_leader |= self.elections.leader() == Some(node);
            }
            (Body::RoleChanged { role: Role::Leader, .. }, Some(node)) => {
                let alone = NodeSet::from_iter([node]);
                self.mistakes.seen.contested_election |= !self.places.members(node).is_quorum(alone);
            }
            (Body::Restored { at_start: false, index, .. }, Some(node)) => {
                self.laggards.applied(record.time, node, index);
                self.lags.installed(record.time, node, index);
                self.catch_ups.installed(record.time, node, index);
                self.headway.applied(record.time, node);
                self.headway.log_ends(node, index);
            }
            (Body::Compacted { index, .. }, Some(node)) if self.elections.leader() == Some(node) => {
                self.headway.compacted(record.time, index);
            }
            (Body::Restored { index, .. }, Some(node)) => self.lags.keeps(record.time, node, index),
            (Body::SnapshotSent { to }, _) => self.lags.sent(record.time, to),
            (_, None) => self.standstills.note_fault(&record.body),
            _ => {}
        }
    }

    /// Counts a session event once, although every node reports it.
    fn session(&mut self, record: &Record) {
        let counters = &mut self.counters;
        match record.body {
            Body::SessionOpened { session, dropped } if session.0 > self.told.0 => {
                self.told = Index(session.0);
                counters.sessions_opened += 1;
                counters.sessions_expired += u64::from(dropped.is_some());
            }
            Body::Repeated { index, .. } if index > self.told => {
                self.told = index;
                counters.repeats_answered += 1;
                self.acts.count(Act::Deduplicated, record.node, record.node);
            }
            Body::Disowned { index, .. } if index > self.told => {
                self.told = index;
                counters.commands_disowned += 1;
            }
            _ => {}
        }
    }

    /// Updates the state of nodes and links, and notes candidacies and elections.
    fn weigh(&mut self, record: &Record) {
        let Some(change) = self.places.take(record) else { return };
        self.unsettled = Some(record.time);
        self.elections.causes.place(record, &self.places);
        match change {
            Change::Something => {}
            Change::PreCandidacy(node) => self.elections.candidacy(record.time, node, None),
            Change::Candidacy(node, term) => {
                self.counters.candidacies += 1;
                self.elections.candidacy(record.time, node, Some(term));
            }
            Change::Elected(node, term) => {
                self.counters.elections += 1;
                self.elections.elected(record.time, node, term);
            }
        }
    }

    /// [`observe`](Observer::observe), compiled into the caller.
    #[inline(always)]
    pub(crate) fn observe_in_place(&mut self, record: &Record) {
        if self.unsettled.is_some_and(|at| at < record.time) {
            self.settle();
        }
        // Records are numbered from 1, without a gap.
        self.counters.records = record.id.0.get();
        let counters = &mut self.counters;
        match record.body {
            Body::Woke => self.woke(record),
            Body::Flushed { write } => self.elections.causes.flushed(record.node, write, record.time),
            Body::Truncated { .. } | Body::Executed { .. } => {}
            Body::Appended { index, .. } => {
                self.headway.appended(record.time, record.node, index);
                self.standstills.appended(record.node, record.time, index);
            }
            Body::HardStateWritten { write, .. } => {
                self.mistakes.seen.written_term = true;
                self.elections.causes.written(write, &record.apart());
            }
            Body::Applied { index, .. } => self.applied(record.time, record.node, index),
            Body::Sent { to, grants_vote, .. } => {
                self.mistakes.seen.granted_vote |= grants_vote;
                self.sent(record, to);
            }
            Body::Delivered { from, .. } => self.delivered(record, from),
            Body::Waited { .. } => {
                self.inboxes.take(&record.apart());
                self.elections.causes.rare(&record.apart(), &self.places);
            }
            Body::TurnedAway { from, .. } => {
                self.acts.take(&record.apart(), &self.places);
                self.inboxes.take(&record.apart());
                if from == Address::CROWD {
                    self.floods.take(&record.apart());
                }
            }
            Body::Lost { to, why, .. } => self.lost(&record.apart(), to, why),
            Body::Held { .. } => {
                counters.frames_held += 1;
                self.watch_pre_votes(record);
                if self.elections.causes.watches() {
                    self.elections.causes.frame(&record.apart(), &self.places);
                }
            }
            Body::Accepted { index, .. } => {
                let is_flood = self.floods.exist() && self.floods.decided(&record.apart());
                counters.requests_accepted += u64::from(!is_flood);
                self.standstills.accepted(record.node, record.time, index);
                if let Some(node) = record.node.as_node().filter(|_| self.elections.watches()) {
                    self.elections.accepted(record.time, node, index);
                }
            }
            Body::Acknowledged { .. } => {
                let is_flood = self.floods.exist() && self.floods.decided(&record.apart());
                counters.requests_acknowledged += u64::from(!is_flood);
            }
            Body::Committed { index, .. } => self.committed(record.time, record.node, index),
            Body::Invoked { operation, request } => {
                self.operations.invoked(&record.apart(), operation, request);
                self.standstills.invoked(record.time);
            }
            Body::Returned { operation, outcome } => {
                self.operations.returned(&record.apart(), operation, outcome);
                self.standstills.returned(record.time, matches!(outcome, Outcome::Done { .. }));
            }
            _ => {
                let record = &record.apart();
                self.mistakes.take(record);
                self.rare(record);
            }
        }
    }
}

impl Observer for Metrics {
    fn acted(&mut self, act: Act, from: Address, to: Address) {
        // In every run clients wait for the cluster to start. That defends against nothing.
        let is_cold_start = self.counters.entries_committed == 0;
        if !(is_cold_start && act == Act::Waited) {
            self.acts.count(act, from, to);
        }
    }

    fn hindered(&mut self, hindrance: &Hindrance) {
        if self.ledger.is_full() {
            self.ledger.forget(hindrance.time, self.troubles(hindrance.time));
        }
        self.ledger.hindered(hindrance);
        self.elections.causes.hindered(hindrance);
    }

    #[inline(never)]
    fn observe(&mut self, record: &Record) {
        self.observe_in_place(record);
    }
}

//! Finds the node that could have ended a long outage, but did not campaign.

use super::violation_chain::fetch;
use squall_core::collections::{IdMap, SortedSet};
use squall_core::ids::{Index, NodeId, RecordId, Term};
use squall_core::plan::Plan;
use squall_core::replica::{Content, Role};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Body, FIRST_CLIENT_KIND, Observer, Record};
use squall_core::view::{Node, View};
use squall_judges::options_at;
use squall_report::Report;
use squall_runner::Run;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A node is idle after this many of its longest election timeouts. Some implementations wait for two.
const TIMEOUTS: u64 = 4;

/// A voter with the best log that did not campaign while the cluster had no leader.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct IdleCandidate {
    /// The voter.
    pub node: NodeId,
    /// The end of its log.
    pub last: (Index, Term),
    /// When it last had a reason to wait.
    pub since: Time,
    /// For how long it was idle from then on.
    pub length: Duration,
    /// Its longest election timeout at that time.
    pub timeout: Duration,
    /// Number of votes and pre-votes that it refused in that time, if the implementation records refusals.
    pub refusals: u64,
    /// Its last entry, its last reason to wait, and its first and last refusal with their requests, in order.
    pub records: Vec<Record>,
    /// The contents of the messages among them, as far as the implementation reveals them.
    pub contents: BTreeMap<RecordId, Content>,
}

/// The idle candidate of the longest time without a leader, if there is one. Takes up to two more runs.
pub fn idle_candidate(plan: &Plan, report: &Report) -> Option<IdleCandidate> {
    let outage = report.elections.iter().max_by_key(|outage| outage.vacant)?;

    // No node can count as idle in a short outage, so the runs can be saved.
    let shortest = plan.all_options().map(|options| options.election_timeout.1).min()?;
    if outage.vacant < shortest.saturating_mul(TIMEOUTS) {
        return None;
    }

    // The first run finds the node.
    let end = outage.from + outage.vacant;
    let mut voters = Voters {
        plan,
        report,
        outage: outage.from..end,
        view: View::new(plan),
        nodes: (1..=plan.cluster.nodes()).map(|id| Voter::new(plan, NodeId(id))).collect(),
        from_leaders: IdMap::default(),
        longest: None,
    };
    let _ = Run::new(plan).until(end).watch(&mut voters);
    voters.note_idle(end);

    // The second run fetches the records that show its idleness.
    let (idle, wanted) = voters.longest?;
    let (records, contents) = fetch(plan, wanted);
    Some(IdleCandidate { records, contents, ..idle })
}

struct Voter {
    id: NodeId,
    /// Its longest election timeout.
    timeout: Duration,
    is_witness: bool,
    /// Whether it campaigns only once it has entries.
    is_joiner: bool,
    /// The active faults that may keep its timer from firing, by number.
    hindrances: SortedSet<u32>,
    /// The record by which it last got each entry, or the snapshot that ends with it.
    entries: IdMap<(Term, Index), RecordId>,
    /// The time of its last campaign or reason to wait.
    excused_at: Time,
    /// The record of that campaign or reason.
    excused_by: Option<RecordId>,
    /// Its refusals since, each after its request.
    refusals: Vec<[Option<RecordId>; 2]>,
    /// The last time that its timer fired.
    woke: Option<RecordId>,
}

impl Voter {
    fn new(plan: &Plan, id: NodeId) -> Self {
        Self {
            id,
            timeout: plan.machine(id).raft.election_timeout.1,
            is_witness: plan.cluster.is_witness(id),
            is_joiner: plan.cluster.joiners.contains(id),
            hindrances: SortedSet::default(),
            entries: IdMap::default(),
            excused_at: Time::ZERO,
            excused_by: None,
            refusals: Vec::new(),
            woke: None,
        }
    }

    fn may_campaign(&self, node: &Node) -> bool {
        let waits_to_join = self.is_joiner && node.memory.log.last() == Index::ZERO;
        !self.is_witness && !waits_to_join && self.hindrances.is_empty()
    }

    fn patience(&self) -> Duration {
        self.timeout.saturating_mul(TIMEOUTS)
    }

    /// Its idleness up to now, without records, and the records that show it.
    fn idleness(&self, node: &Node, now: Time) -> (IdleCandidate, BTreeSet<RecordId>) {
        let mut shown_by = BTreeSet::from_iter(self.excused_by);
        shown_by.extend(self.entries.get(&node.last_entry()));
        for refusal in self.refusals.first().into_iter().chain(self.refusals.last()) {
            shown_by.extend(refusal.iter().flatten());
        }

        let (term, index) = node.last_entry();
        let idle = IdleCandidate {
            node: self.id,
            last: (index, term),
            since: self.excused_at,
            length: now - self.excused_at,
            timeout: self.timeout,
            refusals: self.refusals.len() as u64,
            records: Vec::new(),
            contents: BTreeMap::new(),
        };
        (idle, shown_by)
    }

    /// Notes a campaign or a reason to wait. Idleness counts from there.
    fn excuse(&mut self, record: &Record) {
        self.excused_at = record.time;
        self.excused_by = Some(record.id);
        self.refusals.clear();
    }

    /// Takes one of its records. `node` is its state just before.
    fn observe(&mut self, node: &Node, record: &Record) {
        match record.body {
            Body::Appended { index, term, .. } | Body::Preloaded { index, term, .. } => {
                self.entries.insert((term, index), record.id);
            }
            Body::Restored { index, term, .. } => _ = self.entries.entry((term, index)).or_insert(record.id),
            Body::Booted { .. } | Body::Membership { .. } => self.excuse(record),
            Body::RoleChanged { role, .. } if node.process.is_leader() || role != Role::Follower => {
                self.excuse(record);
            }
            Body::Woke => self.woke = Some(record.id),
            // A forged or corrupted message may look like one of a leader.
            Body::Sent { grants_vote: true, .. } | Body::Believed { .. } => self.excuse(record),
            // A candidate that asks again does not change its role.
            Body::Sent { kind, .. } | Body::Held { kind, .. } | Body::Shed { kind, .. }
                if kind < FIRST_CLIENT_KIND && record.cause == self.woke =>
            {
                self.excuse(record);
            }
            Body::VoteRefused { .. } => self.refusals.push([record.cause, Some(record.id)]),
            _ => {}
        }
    }
}

/// Observes all nodes up to the end of an outage.
struct Voters<'a> {
    plan: &'a Plan,
    report: &'a Report,
    outage: Range<Time>,
    view: View,
    nodes: Vec<Voter>,
    /// The messages of leaders to other nodes, by their `Sent`.
    from_leaders: IdMap<RecordId, ()>,
    /// The longest idleness, and the records that show it.
    longest: Option<(IdleCandidate, BTreeSet<RecordId>)>,
}

impl Voters<'_> {
    /// Notes whether the voters with the best log are idle. If one of them campaigns, the outage has another
    /// reason.
    fn note_idle(&mut self, now: Time) {
        // A node that has lost its disk must not campaign.
        let takes_part =
            |node: &Node| node.process.is_up && !node.process.is_blank && node.members().votes(node.id);
        let running = self.view.nodes.iter().zip(&self.nodes).filter(|(node, _)| takes_part(node));
        let best = running.clone().map(|(node, _)| node.last_entry()).max();
        let mut able =
            running.filter(|(node, voter)| Some(node.last_entry()) == best && voter.may_campaign(node));

        // Time before the outage does not count: there was no need to campaign.
        let is_idle = |voter: &Voter| now >= voter.excused_at.max(self.outage.start) + voter.patience();
        if !able.clone().all(|(_, voter)| is_idle(voter)) {
            return;
        }

        let Some((node, voter)) = able.next() else { return };
        let length = now - voter.excused_at;
        if self.longest.as_ref().is_none_or(|(longest, _)| length > longest.length) {
            self.longest = Some(voter.idleness(node, now));
        }
    }

    /// Notes the start or end of a fault that delays or changes election timers.
    fn follow_fault(&mut self, record: &Record) {
        use Body::{FaultEnded, FaultStarted};
        let (FaultStarted { fault, action, nodes, .. } | FaultEnded { fault, action, nodes, .. }) =
            record.body
        else {
            return;
        };

        for voter in self.nodes.iter_mut().filter(|voter| nodes.contains(voter.id)) {
            if may_delay_timers(action) {
                if matches!(record.body, FaultStarted { .. }) {
                    voter.hindrances.insert(fault);
                } else {
                    voter.hindrances.remove(&fault);
                }
                voter.excuse(record);
            } else if action == ActionKind::Configure {
                let options = options_at(self.plan, &self.report.faults, voter.id, record.time);
                voter.timeout = options.election_timeout.1;
                voter.excuse(record);
            }
        }
    }
}

impl Observer for Voters<'_> {
    fn observe(&mut self, record: &Record) {
        if record.time >= self.outage.end {
            return;
        }

        // A timer or a message may end an idleness, so it is measured before they take effect.
        if record.time > self.outage.start && matches!(record.body, Body::Woke | Body::Delivered { .. }) {
            self.note_idle(record.time);
        }
        self.follow_fault(record);

        // A node that hears from a leader, even a deposed one, has a reason to wait.
        let is_from_leader = matches!(record.body, Body::Delivered { .. })
            && record.cause.is_some_and(|sent| self.from_leaders.get(&sent).is_some());
        let Some(node) = self.view.node(record.node) else { return self.view.observe(record) };
        let voter = &mut self.nodes[node.id.slot()];
        voter.observe(node, record);
        if is_from_leader {
            voter.excuse(record);
        }
        if node.process.is_leader()
            && matches!(record.body, Body::Sent { kind, .. } if kind < FIRST_CLIENT_KIND)
        {
            self.from_leaders.insert(record.id, ());
        }
        self.view.observe(record);
    }
}

fn may_delay_timers(action: ActionKind) -> bool {
    use ActionKind::{ApplyStall, DiskFull, DiskStall, Drift, Hang, Pause, Slow, SlowDisk, Starve, Step};
    matches!(
        action,
        ApplyStall | DiskFull | DiskStall | Drift | Hang | Pause | Slow | SlowDisk | Starve | Step
    )
}

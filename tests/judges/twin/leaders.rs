//! The effective leaders, and the periods without one.

use squall_core::ids::{Address, NodeId, RecordId, Term};
use squall_core::plan::{Action, Integrity, Plan};
use squall_core::replica::{Bug, Members, Role, Traffic};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Body, FaultSource, MembersPart, Record};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A node, as its records show it.
#[derive(Clone, Debug)]
struct Node {
    up: bool,
    paused: bool,
    stalls: i32,
    blank: bool,
    role: Role,
    term: Term,
    members: Members,
    /// A membership whose records are not complete yet.
    told: Members,
    /// How many faults withhold heartbeats, and entries.
    withheld: [i32; 2],
}

/// The leader after all records of an instant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moment {
    pub at: Time,
    pub leader: Option<(NodeId, Term)>,
    /// The members that its messages reach.
    pub reached: BTreeSet<NodeId>,
    /// The node with the role of leader in the highest term, effective or not, and its members.
    pub highest: Option<NodeId>,
    pub members: Members,
}

/// A node took another role, or the same in another term.
#[derive(Clone, Copy, Debug)]
pub struct Turn {
    pub at: Time,
    pub node: NodeId,
    pub before: (Role, Term),
    pub now: (Role, Term),
    /// Its later messages have higher record numbers.
    pub since: RecordId,
}

/// The report's figures for a period without an effective leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    pub from: Time,
    pub vacant: Duration,
    pub detect: Option<Duration>,
    pub elect: Option<Duration>,
    pub announce: Option<Duration>,
    pub recover: Option<Duration>,
    pub terms: u64,
    pub split_votes: u64,
    pub candidates: BTreeSet<NodeId>,
    pub leader: Option<(NodeId, Term)>,
}

/// The cluster after some of the records.
pub struct Cluster<'a> {
    plan: &'a Plan,
    records: &'a [Record],
    nodes: BTreeMap<NodeId, Node>,
    /// Links that are cut, and links that are clogged.
    cut: BTreeSet<(Address, Address)>,
    clogged: BTreeSet<(Address, Address)>,
    /// How many faults spoil every message of a link.
    spoilt: BTreeMap<(Address, Address), i32>,
}

/// Each instant at which something may have changed who leads, and each turn of a node.
pub fn follow(plan: &Plan, records: &[Record]) -> (Vec<Moment>, Vec<Turn>) {
    let mut cluster = Cluster::new(plan, records);
    let (mut moments, mut turns, mut has_changed) = (Vec::new(), Vec::new(), false);
    for (place, record) in records.iter().enumerate() {
        has_changed |= cluster.take(record, &mut turns);
        let is_over = records.get(place + 1).is_none_or(|next| next.time > record.time);
        if is_over && has_changed {
            moments.push(cluster.moment(record.time));
            has_changed = false;
        }
    }
    (moments, turns)
}

impl<'a> Cluster<'a> {
    pub fn new(plan: &'a Plan, records: &'a [Record]) -> Self {
        let node = Node {
            up: false,
            paused: false,
            stalls: 0,
            blank: false,
            role: Role::Follower,
            term: Term::ZERO,
            members: plan.cluster.members(),
            told: Members::default(),
            withheld: [0; 2],
        };
        let nodes: BTreeMap<NodeId, Node> =
            (1..=plan.cluster.nodes()).map(|id| (NodeId(id), node.clone())).collect();
        let mut spoilt = BTreeMap::new();
        for (from, to) in nodes.keys().flat_map(|from| nodes.keys().map(move |to| (*from, *to))) {
            let own =
                plan.network.links.iter().find(|(sender, receiver, _)| (*sender, *receiver) == (from, to));
            let loss = own.map_or(plan.network.default.loss, |(.., link)| link.loss);
            spoilt.insert((from.into(), to.into()), i32::from(loss == Rate::ONE));
        }
        Self { plan, records, nodes, cut: BTreeSet::new(), clogged: BTreeSet::new(), spoilt }
    }

    /// The action of the fault that this record began or ended; and 1 if it began, -1 if it ended.
    fn fault(&self, id: Option<RecordId>) -> Option<(&'a Action, i32)> {
        let (source, by) = match self.records[id?.0.get() as usize - 1].body {
            Body::FaultStarted { source, .. } => (source, 1),
            Body::FaultEnded { source, .. } => (source, -1),
            _ => return None,
        };
        let action = match source {
            FaultSource::Fault(place) => &self.plan.faults[place as usize].action,
            FaultSource::Storm(place) => &self.plan.storms[place as usize].action,
        };
        Some((action, by))
    }

    /// Whether an action loses, misdirects or detectably corrupts every message.
    fn spoils_all(&self, action: &Action) -> bool {
        let cluster = &self.plan.cluster;
        let is_noticed =
            cluster.integrity != Integrity::Unchecked && cluster.raft.bug != Some(Bug::ChecksumIgnored);
        match action {
            Action::Lose { rate, .. } | Action::Misdirect { rate, .. } => *rate == Rate::ONE,
            Action::Corrupt { rate, .. } => *rate == Rate::ONE && is_noticed,
            _ => false,
        }
    }

    /// Applies a record. Returns whether it may change the leader.
    pub fn take(&mut self, record: &Record, turns: &mut Vec<Turn>) -> bool {
        match record.body {
            Body::FaultStarted { action, nodes, .. } | Body::FaultEnded { action, nodes, .. } => {
                let Some((of_plan, by)) = self.fault(Some(record.id)) else { return false };
                for id in nodes.iter() {
                    let Some(node) = self.nodes.get_mut(&id) else { continue };
                    node.stalls += if action == ActionKind::DiskStall { by } else { 0 };
                    match of_plan {
                        Action::Starve { kind: Traffic::Heartbeats, .. } => node.withheld[0] += by,
                        Action::Starve { kind: Traffic::Entries, .. } => node.withheld[1] += by,
                        _ => {}
                    }
                }
                return true;
            }
            Body::Afflicted { to } | Body::Relieved { to } => {
                if let Some((action, by)) = self.fault(record.cause)
                    && self.spoils_all(action)
                {
                    *self.spoilt.entry((record.node, to)).or_default() += by;
                }
                return true;
            }
            // Nothing goes wrong any more on these nodes, and among them.
            Body::Settled => self.heal(&self.nodes.keys().copied().collect()),
            Body::SettledFor { nodes } => self.heal(&nodes.iter().collect()),
            Body::Cut { to } => drop(self.cut.insert((record.node, to))),
            Body::Healed { to } => drop(self.cut.remove(&(record.node, to))),
            Body::Clogged { to } => drop(self.clogged.insert((record.node, to))),
            Body::Unclogged { to } => drop(self.clogged.remove(&(record.node, to))),
            _ => return self.take_of_node(record, turns),
        }
        true
    }

    fn heal(&mut self, core: &BTreeSet<NodeId>) {
        for id in core {
            let Some(node) = self.nodes.get_mut(id) else { continue };
            (node.stalls, node.withheld) = (0, [0; 2]);
            for other in core {
                self.spoilt.insert(((*id).into(), (*other).into()), 0);
            }
        }
    }

    fn take_of_node(&mut self, record: &Record, turns: &mut Vec<Turn>) -> bool {
        let Some(id) = record.node.as_node() else { return false };
        let initial = self.plan.cluster.members();
        let Some(node) = self.nodes.get_mut(&id) else { return false };
        match record.body {
            Body::Booted { blank, term, .. } => {
                (node.up, node.blank, node.role, node.term, node.members) =
                    (true, blank, Role::Follower, term, initial);
            }
            Body::Crashed | Body::Stopped { .. } => {
                (node.up, node.paused, node.role) = (false, false, Role::Follower);
            }
            Body::Paused => node.paused = true,
            Body::Resumed => node.paused = false,
            Body::Membership { part, nodes, .. } => match part {
                MembersPart::Learners => node.told.learners = nodes,
                MembersPart::Outgoing => node.told.outgoing = nodes,
                MembersPart::Voters => {
                    node.members = Members { voters: nodes, ..std::mem::take(&mut node.told) };
                }
            },
            Body::RoleChanged { role, term, .. } => {
                let before = (node.role, node.term);
                (node.role, node.term) = (role, term);
                if before != (role, term) {
                    let since = record.cause.unwrap_or(record.id);
                    turns.push(Turn { at: record.time, node: id, before, now: (role, term), since });
                }
            }
            _ => return false,
        }
        true
    }

    /// Whether a node's process runs.
    fn runs(&self, id: NodeId) -> bool {
        let node = &self.nodes[&id];
        node.up && !node.paused && !(node.stalls > 0 && self.plan.machine(id).blocking)
    }

    /// Whether a node's process runs with its disk.
    pub fn can_act(&self, id: NodeId) -> bool {
        self.runs(id) && !self.nodes[&id].blank
    }

    pub fn acting_leaders(&self) -> Vec<NodeId> {
        let leaders = self.nodes.iter().filter(|(id, node)| node.role == Role::Leader && self.can_act(**id));
        leaders.map(|(id, _)| *id).collect()
    }

    /// Whether messages pass from one node to another.
    pub fn pass(&self, from: NodeId, to: NodeId) -> bool {
        let link = (from.into(), to.into());
        !self.cut.contains(&link) && !self.clogged.contains(&link) && self.spoilt[&link] <= 0
    }

    pub fn moment(&self, at: Time) -> Moment {
        let nobody =
            Moment { at, leader: None, reached: BTreeSet::new(), highest: None, members: Members::default() };
        let leaders = self.nodes.iter().rev().filter(|(_, node)| node.up && node.role == Role::Leader);
        let Some((leader, node)) = leaders.max_by_key(|(_, node)| node.term) else { return nobody };
        let is_reached = |id: &NodeId| {
            let [heartbeats, entries] = self.nodes[id].withheld;
            id != leader
                && node.members.all().contains(*id)
                && self.runs(*id)
                && !(heartbeats > 0 && entries > 0)
                && self.pass(*leader, *id)
                && self.pass(*id, *leader)
        };
        let reached: BTreeSet<NodeId> = self.nodes.keys().copied().filter(is_reached).collect();
        let answers = |id: &NodeId| id == leader || reached.contains(id) && !self.nodes[id].blank;
        let is_majority =
            |voters: Vec<NodeId>| 2 * voters.iter().filter(|id| answers(id)).count() > voters.len();
        let (voters, outgoing) = (node.members.voters, node.members.outgoing);
        let is_effective = self.runs(*leader)
            && !node.blank
            && is_majority(voters.iter().collect())
            && (outgoing.is_empty() || is_majority(outgoing.iter().collect()));
        let nobody = Moment { highest: Some(*leader), members: node.members, ..nobody };
        if is_effective { Moment { leader: Some((*leader, node.term)), reached, ..nobody } } else { nobody }
    }
}

/// The spans without an effective leader.
pub fn spans(records: &[Record], moments: &[Moment], turns: &[Turn], end: Time) -> Vec<Span> {
    let (mut spans, mut counted) = (Vec::new(), BTreeSet::new());
    let (mut from, mut last) = (Some(Time::ZERO), None);
    for (place, moment) in moments.iter().enumerate() {
        match (from, moment.leader) {
            (Some(since), Some(leader)) => {
                if since < moment.at {
                    let is_new = last != Some(leader);
                    let mut span = span(turns, since..moment.at, Some(leader), is_new, &mut counted);
                    let reign = Reign::new(records, &moments[place..], turns, leader);
                    (span.announce, span.recover) =
                        (reign.announce(last.map(|(node, _)| node)), reign.recover());
                    spans.push(span);
                }
                (from, last) = (None, Some(leader));
            }
            (None, None) => from = Some(moment.at),
            (None, leader) => last = leader,
            (Some(_), None) => {}
        }
    }
    spans.extend(
        from.filter(|from| *from < end).map(|from| span(turns, from..end, None, false, &mut counted)),
    );
    spans
}

/// A period, without the figures that depend on what follows it. `counted` has the terms of earlier ones.
fn span(
    turns: &[Turn],
    period: Range<Time>,
    leader: Option<(NodeId, Term)>,
    is_new: bool,
    counted: &mut BTreeSet<Term>,
) -> Span {
    let Range { start: from, end: to } = period;
    let asks = |turn: &&Turn| matches!(turn.now.0, Role::Candidate | Role::PreCandidate);
    let inside: Vec<&Turn> =
        turns.iter().filter(|turn| from <= turn.at && turn.at <= to).filter(asks).collect();
    let mut first = inside.iter().map(|turn| turn.at).min();
    let mut candidates: BTreeSet<NodeId> = inside.iter().map(|turn| turn.node).collect();
    let in_term = inside.iter().filter(|turn| turn.now.0 == Role::Candidate);
    let mut terms: BTreeSet<Term> = in_term.map(|turn| turn.now.1).collect();
    if let Some((node, term)) = leader
        && is_new
        && terms.insert(term)
    {
        // Its candidacy was under way when the span began.
        candidates.insert(node);
        first = Some(from);
    }
    Span {
        from,
        vacant: to.since(from),
        detect: first.map(|first| first.since(from)),
        elect: first.filter(|_| leader.is_some()).map(|first| to.since(first)),
        announce: None,
        recover: None,
        terms: terms.len() as u64,
        split_votes: lost_rounds(
            turns,
            &terms.iter().copied().filter(|term| counted.insert(*term)).collect(),
        )[0],
        candidates,
        leader,
    }
}

/// How many of these terms were split votes, and how many had a lone loser.
pub fn lost_rounds(turns: &[Turn], terms: &BTreeSet<Term>) -> [u64; 2] {
    let mut counts = [0; 2];
    for term in terms {
        let (mut candidates, mut last_won) = (BTreeSet::new(), Term::ZERO);
        for turn in turns {
            if turn.now.0 == Role::Leader {
                last_won = turn.now.1;
            } else if turn.now == (Role::Candidate, *term) && (candidates.is_empty() || last_won < *term) {
                candidates.insert(turn.node);
            }
        }
        let is_over = turns
            .iter()
            .any(|turn| matches!(turn.now.0, Role::Candidate | Role::Leader) && turn.now.1 > *term);
        if is_over && turns.iter().all(|turn| turn.now != (Role::Leader, *term)) {
            counts[0] += u64::from(candidates.len() > 1);
            counts[1] += u64::from(candidates.len() == 1);
        }
    }
    counts
}

/// The time of an effective leader.
struct Reign<'a> {
    /// All records, and those of that time.
    all: &'a [Record],
    records: &'a [Record],
    /// From its beginning to the instant at which it is over.
    moments: &'a [Moment],
    turns: &'a [Turn],
    leader: NodeId,
    term: Term,
}

impl<'a> Reign<'a> {
    fn new(
        records: &'a [Record],
        moments: &'a [Moment],
        turns: &'a [Turn],
        (leader, term): (NodeId, Term),
    ) -> Self {
        let is_over = |moment: &Moment| moment.leader != Some((leader, term));
        let (from, to) = (moments[0].at, moments.iter().find(|moment| is_over(moment)).map(|over| over.at));
        let first = records.partition_point(|record| record.time < from);
        let after = records.partition_point(|record| to.is_none_or(|to| record.time <= to));
        let length = moments.iter().position(is_over).unwrap_or(moments.len());
        Self {
            all: records,
            records: &records[first..after],
            moments: &moments[..length],
            turns,
            leader,
            term,
        }
    }

    /// The time until every member that it could reach, but the `replaced` leader, had a message from it.
    fn announce(&self, replaced: Option<NodeId>) -> Option<Duration> {
        let from = self.moments[0].at;
        let elected =
            self.turns.iter().find(|turn| turn.node == self.leader && turn.now == (Role::Leader, self.term));
        let since = elected?.since;
        let heard = |node: NodeId| {
            let is_first = |record: &&Record| {
                matches!(record.body, Body::Delivered { from, .. } if from == self.leader.into())
                    && record.node == node.into()
                    && record.cause.is_some_and(|sent| sent > since)
                    // It refuses what comes from a past term.
                    && self.term_before(node, record.id) <= self.term
            };
            self.records.iter().find(is_first).map(|record| record.time)
        };
        let lost = |node: NodeId| {
            self.moments.iter().find(|moment| !moment.reached.contains(&node)).map(|moment| moment.at)
        };
        let over = |node: &NodeId| [heard(*node), lost(*node)].into_iter().flatten().min();
        let all: Option<Vec<Time>> =
            self.moments[0].reached.iter().filter(|node| Some(**node) != replaced).map(over).collect();
        Some(all?.into_iter().max().unwrap_or(from).since(from))
    }

    /// The term that a node was in before this record.
    fn term_before(&self, node: NodeId, id: RecordId) -> Term {
        let earlier =
            self.all[..id.0.get() as usize - 1].iter().rev().filter(|record| record.node == node.into());
        let term = |record: &Record| match record.body {
            Body::Booted { term, .. } | Body::RoleChanged { term, .. } => Some(term),
            _ => None,
        };
        earlier.filter_map(term).next().unwrap_or(Term::ZERO)
    }

    /// The time until it committed the first client command of its reign.
    fn recover(&self) -> Option<Duration> {
        let own = || self.records.iter().filter(|record| record.node == self.leader.into());
        let accepted = own().find_map(|record| match record.body {
            Body::Accepted { index, .. } => Some(index),
            _ => None,
        })?;
        let committed =
            own().find(|it| matches!(it.body, Body::Committed { index, .. } if index >= accepted))?;
        Some(committed.time.since(self.moments[0].at))
    }
}

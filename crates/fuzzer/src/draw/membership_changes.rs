//! Random membership changes: nodes are added, promoted, removed and replaced. Impossible changes are drawn
//! too, since leaders have to refuse them.

use super::plan::{draw_duration, draw_evenly, fault, rounded};
use crate::shrink::remove::target_for;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Between, ChangeRanges, Cluster, Fault, Milestone, Shape, Start, Target};
use squall_core::rng::{Stream, below};
use squall_core::time::{Duration, Time};

/// Time from adding a learner to promoting it.
const LATER: Between<Duration> = Between { least: Duration::from_millis(1), most: Duration::from_secs(2) };

/// Time from an election to a change.
const SOON: Between<Duration> =
    Between { least: Duration::from_micros(10), most: Duration::from_millis(200) };

/// Time from a change to a partition: before or while the other nodes receive it.
const AT_ONCE: Between<Duration> =
    Between { least: Duration::from_nanos(1), most: Duration::from_millis(20) };

/// Length of partitions.
const CUTS: Between<Duration> = Between { least: Duration::from_millis(100), most: Duration::from_secs(3) };

/// Minimum time between a change and the end of all faults.
const SHORTEST: Duration = Duration::from_millis(1);

/// Of the runs without changes, one out of this many draws learners all the same.
const LASTING_LEARNERS_ONE_IN: u64 = 6;

/// Draws learners, spare nodes and changes in some runs, and only learners in a few others.
pub(crate) fn draw(
    ranges: &ChangeRanges,
    sizes: &[(u32, u32)],
    mut stream: Stream,
    until: Time,
    cluster: &mut Cluster,
) -> Vec<Fault> {
    let [likely, learners, spares, lasting, count, even] = stream.words();
    if !ranges.likely.hits(likely) {
        if below(lasting, LASTING_LEARNERS_ONE_IN) == 0 {
            add_nodes(cluster, draw_evenly(learners, ranges.learners), 0);
        }
        return Vec::new();
    }
    // An even number of voters can split into halves, which is the hard case for single changes.
    if let Some((voters, _)) = sizes.iter().find(|(voters, _)| voters % 2 == 0 && *voters > 2)
        && even % 2 == 0
    {
        cluster.voters = *voters;
    }
    add_nodes(cluster, draw_evenly(learners, ranges.learners), draw_evenly(spares, ranges.spares));

    let mut faults = Vec::new();
    for _ in 0..draw_evenly(count, ranges.count) {
        Episode { words: stream.words(), cluster, until, faults: &mut faults }.draw();
    }
    faults
}

fn add_nodes(cluster: &mut Cluster, learners: u32, spares: u32) {
    (cluster.learners, cluster.spares) = (learners, spares);
    if !cluster.priorities.is_empty() {
        cluster.priorities.resize(cluster.nodes() as usize, 0);
    }
}

/// Draws one or two changes that follow each other closely, always with the same number of words.
struct Episode<'a> {
    words: [u64; 10],
    cluster: &'a Cluster,
    until: Time,
    faults: &'a mut Vec<Fault>,
}

impl Episode<'_> {
    fn draw(mut self) {
        let [_, _, kind, _, _, later, does_cut, cut, ..] = self.words;
        let (start, newcomer, leaving) = (self.start(), self.newcomer(), self.leaving());

        // A third of these changes take a form that not all software offers.
        let is_unusual = below(self.words[9], 3) == 0;
        match below(kind, 12) {
            0..3 => {
                self.push(start, Action::AddLearner(Target::Node(newcomer)), LATER.most);
                let later = self.later(start, draw_duration(later, LATER));
                self.push(later, Action::Promote(Target::Node(newcomer)), LATER.most);
            }
            3 if is_unusual => self.push(start, Action::AddVoter(Target::Node(newcomer)), LATER.most),
            4..6 if is_unusual => self.push(start, Action::Demote(leaving), LATER.most),
            6..8 if is_unusual => self.push(start, Action::SetVoters(self.new_voters(later)), LATER.most),
            3 => self.push(start, Action::Promote(Target::Node(newcomer)), LATER.most),
            4..6 => self.push(start, Action::Remove(leaving), LATER.most),
            6..8 => self.push(start, Action::Replace { old: leaving, new: newcomer }, LATER.most),
            _ => return self.two_leaders(newcomer),
        }
        // In half of the cases a partition lets only some nodes hear of the change: a bare majority, or any
        // few.
        if does_cut % 2 == 0 {
            let at = self.later(start, draw_duration(cut, AT_ONCE));
            let some = if does_cut % 4 == 0 { self.followers_for_majority() } else { below(cut, 3) as u32 };
            self.cut_off_with(at, Some(newcomer), some, draw_duration(self.words[8], CUTS));
        }
    }

    /// Two leaders in a row each change the membership, and each reaches few other nodes. This found the bug
    /// in single-server changes of 2015.
    fn two_leaders(&mut self, newcomer: NodeId) {
        let [when, _, _, who, whom, later, _, cut, ..] = self.words;
        let election = 1 + below(when, 6);
        let first =
            Start::When { milestone: Milestone::Elected(election), after: draw_duration(later, SOON) };
        self.push(first, Action::Promote(Target::Node(newcomer)), LATER.most);
        let long = draw_duration(self.words[8], CUTS);
        self.cut_off_with(self.later(first, draw_duration(cut, AT_ONCE)), Some(newcomer), 0, long);
        let milestone = Milestone::Elected(election + 1);
        let after = Duration::from_nanos(below(who, 1_000_000));
        let second = Start::When { milestone, after };
        let followers = self.cluster.voters.saturating_sub(1).max(1);
        let first = 1 + below(whom, u64::from(followers)) as u32;
        self.push(second, Action::Remove(self.follower(first % followers + 1)), LATER.most);
        let some =
            (0..self.followers_for_majority().max(1)).map(|next| (first + next * 2 - 1) % followers + 1);
        let group = some.map(|number| self.follower(number)).collect();
        self.cut_off(second, group, long + draw_duration(self.words[9], CUTS));
    }

    /// Number of followers that are a majority, or one less, together with the leader and a new node.
    fn followers_for_majority(&self) -> u32 {
        (self.cluster.voters / 2).saturating_sub(1)
    }

    /// Partitions the leader, some followers and perhaps another node from the rest.
    fn cut_off_with(&mut self, start: Start, other: Option<NodeId>, followers: u32, long: Duration) {
        if followers < self.cluster.voters {
            let followers = (1..=followers).map(Target::Follower);
            self.cut_off(start, followers.chain(other.map(Target::Node)).collect(), long);
        }
    }

    /// Partitions the leader and these targets from the rest.
    fn cut_off(&mut self, start: Start, with: Vec<Target>, long: Duration) {
        let group = [vec![Target::Leader], with].concat();
        if (group.len() as u32) < self.cluster.nodes() {
            let groups = vec![group, vec![Target::Rest]];
            self.push(start, Action::Partition(Shape::Groups(groups)), long);
        }
    }

    /// A random time, or soon after a random election.
    fn start(&self) -> Start {
        let [when, soon, ..] = self.words;
        if soon % 2 == 0 {
            return Start::At(Time::from_nanos(rounded(below(when, self.until.nanos()))));
        }
        Start::When { milestone: Milestone::Elected(1 + below(when, 20)), after: draw_duration(soon, SOON) }
    }

    fn later(&self, start: Start, by: Duration) -> Start {
        match start {
            Start::At(at) => Start::At((at + by).min(self.until)),
            Start::When { milestone, after } => Start::When { milestone, after: after + by },
        }
    }

    /// A node to add, in most cases one that is no voter at first.
    fn newcomer(&self) -> NodeId {
        let who = self.words[3];
        let beside = u64::from(self.cluster.nodes() - self.cluster.voters);
        if beside > 0 && !who.is_multiple_of(4) {
            NodeId(1 + self.cluster.voters + below(who, beside) as u32)
        } else {
            NodeId(1 + below(who, u64::from(self.cluster.nodes())) as u32)
        }
    }

    /// Any set of voters, chosen by the bits of a word. `SetVoters` can name only nodes up to 63.
    fn new_voters(&self, word: u64) -> Target {
        let nodes = (1..=self.cluster.nodes().min(63)).filter(|node| word >> node & 1 == 1);
        let nodes: NodeSet = nodes.map(NodeId).collect();
        if nodes.is_empty() { Target::Node(NodeId(1)) } else { target_for(nodes) }
    }

    /// A node to remove.
    fn leaving(&self) -> Target {
        let whom = self.words[4];
        match below(whom, 5) {
            0 => Target::Leader,
            1 => self.follower(1),
            // The last follower, which is never partitioned together with the leader.
            2 | 3 => self.follower(self.cluster.voters.max(2) - 1),
            _ => {
                let nodes = u64::from(self.cluster.nodes());
                Target::Node(NodeId(1 + below(whom.rotate_left(32), nodes) as u32))
            }
        }
    }

    /// The follower with this number; the leader if the cluster is too small.
    fn follower(&self, number: u32) -> Target {
        if self.cluster.nodes() > number { Target::Follower(number) } else { Target::Leader }
    }

    fn push(&mut self, start: Start, action: Action, long: Duration) {
        // No fault lasts longer than `until`.
        let latest = Time::from_nanos(self.until.nanos().saturating_sub(SHORTEST.nanos()));
        let (start, earliest) = match start {
            Start::At(at) => (Start::At(at.min(latest)), at.min(latest)),
            Start::When { .. } => (start, Time::ZERO),
        };
        self.faults.push(fault(start, long.min(self.until.since(earliest)), action));
    }
}

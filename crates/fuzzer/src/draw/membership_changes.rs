//! Draws membership changes: nodes are added, promoted, removed and replaced, often during a partition.
//!
//! Changes come in *episodes*: one or two changes that follow each other closely, and the partitions that
//! disturb them. In a plan both are faults. Impossible changes are drawn too, since leaders have to refuse
//! them.
//!
//! Nodes are numbered from 1: first the voters, then the learners and the spare nodes. `Follower(k)` is the
//! `k`th voter that does not lead when the fault begins.

use super::faults::fault;
use super::numbers::{draw_duration, draw_evenly, one_in, rounded};
use super::streams::Streams;
use crate::script::faults::target_for;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Between, Cluster, Fault, Milestone, Profile, Shape, Start, Target};
use squall_core::rng::{Stream, below};
use squall_core::time::{Duration, Time};

/// Time from adding a learner to promoting it.
const PROMOTION_DELAY: Between<Duration> =
    Between { least: Duration::from_millis(1), most: Duration::from_secs(2) };

/// Time from an election to a change.
const ELECTION_DELAY: Between<Duration> =
    Between { least: Duration::from_micros(10), most: Duration::from_millis(200) };

/// Time from a change to a partition, which begins before or while the other nodes receive the change.
const PARTITION_DELAY: Between<Duration> =
    Between { least: Duration::from_nanos(1), most: Duration::from_millis(20) };

const PARTITION_LENGTH: Between<Duration> =
    Between { least: Duration::from_millis(100), most: Duration::from_secs(3) };

/// The length of the fault that requests a change.
const REQUEST_LENGTH: Duration = Duration::from_secs(2);

/// A fault at a fixed time begins at least this long before all faults end.
const SHORTEST_FAULT: Duration = Duration::from_millis(1);

/// Of the runs without changes, one out of this many draws learners all the same.
const LASTING_LEARNERS_ONE_IN: u64 = 6;

/// One change out of this many takes a form that not all software offers, if it has such a form.
const UNUSUAL_ONE_IN: u64 = 3;

/// A change may wait for any of this many first elections of the run.
const AWAITED_ELECTIONS: u64 = 20;

/// The same for the first of two rival changes.
const AWAITED_ELECTIONS_OF_RIVALS: u64 = 6;

/// The second of two rival changes is requested within this time after its leader's election.
const RIVAL_DELAY: Duration = Duration::from_millis(1);

/// The highest number of a node that `SetVoters` can name.
const HIGHEST_NAMED_NODE: u32 = 63;

/// Draws the membership changes of a run, if it has any, and adds the nodes for them to the cluster. A few
/// runs without changes get learners too.
pub(super) fn draw(streams: &Streams<'_>, profile: &Profile, cluster: &mut Cluster) -> Vec<Fault> {
    let Some(ranges) = &profile.cluster.changes else { return Vec::new() };
    let mut stream = streams.stream("changes");
    let [switch_word, learners_word, spares_word, lasting_word, count_word, even_word] = stream.words();

    if !ranges.likely.hits(switch_word) {
        if one_in(lasting_word, LASTING_LEARNERS_ONE_IN) {
            cluster.learners = draw_evenly(learners_word, ranges.learners);
            extend_priorities(cluster);
        }
        return Vec::new();
    }

    // An even number of voters can split into halves, which is the hard case for single-server changes. So
    // half of the runs get such a size, if the profile has one.
    if even_word.is_multiple_of(2)
        && let Some(voters) = first_even_size(profile)
    {
        cluster.voters = voters;
    }
    cluster.learners = draw_evenly(learners_word, ranges.learners);
    cluster.spares = draw_evenly(spares_word, ranges.spares);
    extend_priorities(cluster);

    let mut faults = Vec::new();
    for _ in 0..draw_evenly(count_word, ranges.count) {
        let words = Words::draw(&mut stream);
        Episode { words, cluster, settles: profile.settle.from, faults: &mut faults }.draw();
    }
    faults
}

/// The first number of voters in the profile that is even and above two.
fn first_even_size(profile: &Profile) -> Option<u32> {
    let mut sizes = profile.cluster.voters.iter().map(|&(voters, _weight)| voters);
    sizes.find(|voters| voters.is_multiple_of(2) && *voters > 2)
}

/// Gives added nodes the lowest election priority, if the cluster has priorities.
fn extend_priorities(cluster: &mut Cluster) {
    if !cluster.priorities.is_empty() {
        cluster.priorities.resize(cluster.nodes() as usize, 0);
    }
}

/// The random numbers of one episode, each named after what it decides.
///
/// Every episode takes all of them, so that its kind does not affect later episodes. Some decide two things:
/// a remainder uses the low bits of a word, and `below` and the `draw_` functions use its high bits.
#[derive(Clone, Copy)]
struct Words {
    /// The time of the first change, or the election that it waits for.
    start: u64,
    /// Whether the first change waits for an election, and for how long after it.
    awaits_election: u64,
    kind: u64,
    /// The node to add. Also the delay of the second of two rival changes.
    newcomer: u64,
    /// The node to remove.
    leaver: u64,
    /// Depending on the kind: the delay of a promotion or of the first rival change, or the new voters.
    detail: u64,
    /// Whether a partition follows, and of which sort.
    partition: u64,
    /// The delay of the partition, and its size if that is random.
    partition_delay: u64,
    partition_length: u64,
    /// Whether the change takes an unusual form, or how much longer the second partition of rivals lasts.
    variant: u64,
}

impl Words {
    /// Takes the next words of the stream, in the order of the fields.
    fn draw(stream: &mut Stream) -> Self {
        Self {
            start: stream.word(),
            awaits_election: stream.word(),
            kind: stream.word(),
            newcomer: stream.word(),
            leaver: stream.word(),
            detail: stream.word(),
            partition: stream.word(),
            partition_delay: stream.word(),
            partition_length: stream.word(),
            variant: stream.word(),
        }
    }
}

/// What happens in an episode.
#[derive(Clone, Copy)]
enum Kind {
    /// A node becomes a learner, and then a voter.
    AddAndPromote,
    /// A node becomes a voter in one step.
    Promote,
    /// A node stops being a voter.
    Remove,
    /// Voters are exchanged in one change.
    Replace,
    /// Two leaders in a row each make a change.
    Rivals,
}

impl Kind {
    /// Draws a kind. Each has some twelfths of all episodes.
    fn draw(word: u64) -> Self {
        match below(word, 12) {
            0..3 => Self::AddAndPromote,
            3 => Self::Promote,
            4..6 => Self::Remove,
            6..8 => Self::Replace,
            _ => Self::Rivals,
        }
    }
}

/// Turns the words of one episode into faults.
struct Episode<'a> {
    words: Words,
    cluster: &'a Cluster,
    /// When all faults have to be over.
    settles: Time,
    /// The faults of the run, to which the episode adds its own.
    faults: &'a mut Vec<Fault>,
}

impl Episode<'_> {
    /// Adds the changes and the partitions of the episode to the faults.
    fn draw(mut self) {
        let start = self.start();
        let newcomer = self.newcomer();
        let is_unusual = one_in(self.words.variant, UNUSUAL_ONE_IN);

        match Kind::draw(self.words.kind) {
            Kind::AddAndPromote => {
                let promotion = self.delayed(start, draw_duration(self.words.detail, PROMOTION_DELAY));
                self.request(start, Action::AddLearner(Target::Node(newcomer)));
                self.request(promotion, Action::Promote(Target::Node(newcomer)));
            }
            Kind::Promote if is_unusual => self.request(start, Action::AddVoter(Target::Node(newcomer))),
            Kind::Promote => self.request(start, Action::Promote(Target::Node(newcomer))),
            Kind::Remove if is_unusual => self.request(start, Action::Demote(self.leaver())),
            Kind::Remove => self.request(start, Action::Remove(self.leaver())),
            Kind::Replace if is_unusual => self.request(start, Action::SetVoters(self.any_voters())),
            Kind::Replace => self.request(start, Action::Replace { old: self.leaver(), new: newcomer }),

            // Rivals have their own starts and partitions.
            Kind::Rivals => return self.add_rival_changes(newcomer),
        }

        // In half of the episodes a partition lets only some nodes hear of the change.
        if self.words.partition.is_multiple_of(2) {
            let followers = self.followers_that_hear();
            self.partition_after_change(start, followers, newcomer);
        }
    }

    /// Lets two leaders in a row each change the membership, while each reaches few other nodes. This is how
    /// the bug of 2015 in single-server changes shows: the two new memberships have disjoint majorities.
    ///
    /// With the voters n1 to n4, for example, n1 promotes n5 and is cut off together with it. Then n2 is
    /// elected, removes one follower, and is cut off together with another.
    fn add_rival_changes(&mut self, newcomer: NodeId) {
        let election = 1 + below(self.words.start, AWAITED_ELECTIONS_OF_RIVALS);

        // The first leader promotes the newcomer, and is then cut off together with it.
        let delay = draw_duration(self.words.detail, ELECTION_DELAY);
        let first_start = Start::When { milestone: Milestone::Elected(election), after: delay };
        self.request(first_start, Action::Promote(Target::Node(newcomer)));
        self.partition_after_change(first_start, 0, newcomer);

        // Its successor removes a follower right after its election.
        let delay = Duration::from_nanos(below(self.words.newcomer, RIVAL_DELAY.nanos()));
        let second_start = Start::When { milestone: Milestone::Elected(election + 1), after: delay };
        let first_ally = below(self.words.leaver, u64::from(self.follower_count())) as u32;
        self.request(second_start, Action::Remove(self.follower_in_circle(first_ally + 1)));

        // At the same time the successor is cut off with some allies, for longer than the first leader. The
        // allies are every second follower, so the one that is removed lies between the first two.
        let ally_count = self.followers_for_bare_majority().max(1);
        let allies = (0..ally_count).map(|ally| self.follower_in_circle(first_ally + 2 * ally)).collect();
        let length = self.partition_length() + draw_duration(self.words.variant, PARTITION_LENGTH);
        self.cut_off_leader(second_start, length, allies);
    }

    /// Cuts the leader off just after a change, together with its first `followers` and the newcomer.
    fn partition_after_change(&mut self, change: Start, followers: u32, newcomer: NodeId) {
        let has_enough_followers = followers < self.cluster.voters;
        if !has_enough_followers {
            return;
        }

        let mut allies: Vec<Target> = (1..=followers).map(Target::Follower).collect();
        allies.push(Target::Node(newcomer));

        let start = self.delayed(change, draw_duration(self.words.partition_delay, PARTITION_DELAY));
        self.cut_off_leader(start, self.partition_length(), allies);
    }

    /// Partitions the leader and its allies from the other nodes, unless no other node would be left.
    fn cut_off_leader(&mut self, start: Start, length: Duration, allies: Vec<Target>) {
        let mut group = vec![Target::Leader];
        group.extend(allies);

        if (group.len() as u32) < self.cluster.nodes() {
            let groups = vec![group, vec![Target::Rest]];
            self.add_fault(start, length, Action::Partition(Shape::Groups(groups)));
        }
    }

    /// Adds the request for a change to the faults.
    fn request(&mut self, start: Start, change: Action) {
        self.add_fault(start, REQUEST_LENGTH, change);
    }

    /// Adds a fault. It is moved forward and shortened if it would last until after the run settles.
    fn add_fault(&mut self, mut start: Start, length: Duration, action: Action) {
        let latest_start = Time::from_nanos(self.settles.nanos().saturating_sub(SHORTEST_FAULT.nanos()));
        if let Start::At(at) = &mut start {
            *at = latest_start.min(*at);
        }

        // It is not known yet when an election happens, so a fault that waits for one may have all the time.
        let earliest_start = match start {
            Start::At(at) => at,
            Start::When { .. } => Time::ZERO,
        };
        let length = length.min(self.settles.since(earliest_start));

        self.faults.push(fault(start, length, action));
    }

    /// When the first change is requested: in half of the episodes at a random time, and otherwise soon after
    /// a random election.
    fn start(&self) -> Start {
        if self.words.awaits_election.is_multiple_of(2) {
            let nanos = below(self.words.start, self.settles.nanos());
            return Start::At(Time::from_nanos(rounded(nanos)));
        }

        let election = 1 + below(self.words.start, AWAITED_ELECTIONS);
        let after = draw_duration(self.words.awaits_election, ELECTION_DELAY);
        Start::When { milestone: Milestone::Elected(election), after }
    }

    /// A start that is later by `delay`. A fixed time is delayed at most until the run settles.
    fn delayed(&self, start: Start, delay: Duration) -> Start {
        match start {
            Start::At(at) => Start::At((at + delay).min(self.settles)),
            Start::When { milestone, after } => Start::When { milestone, after: after + delay },
        }
    }

    /// The length of the partition after a change.
    fn partition_length(&self) -> Duration {
        draw_duration(self.words.partition_length, PARTITION_LENGTH)
    }

    /// The number of followers on the leader's side of the partition. In half of the partitions they complete
    /// a bare majority, and in the others there are up to two.
    fn followers_that_hear(&self) -> u32 {
        // There is a partition only if this word is even, so its next bit decides.
        if self.words.partition.is_multiple_of(4) {
            self.followers_for_bare_majority()
        } else {
            below(self.words.partition_delay, 3) as u32
        }
    }

    /// The number of followers that are a majority, or one less, together with the leader and a new voter.
    ///
    /// With 4 voters this is 1, which makes 3 of 5. With 5 voters it is 1 too, which makes 3 of 6.
    fn followers_for_bare_majority(&self) -> u32 {
        (self.cluster.voters / 2).saturating_sub(1)
    }

    /// The node to add. In three of four episodes it is a learner or a spare node, if there is one. Otherwise
    /// it is any node, which may be a voter already.
    fn newcomer(&self) -> NodeId {
        let word = self.words.newcomer;
        let non_voters = self.cluster.nodes() - self.cluster.voters;
        if non_voters == 0 || word.is_multiple_of(4) {
            return self.any_node(word);
        }

        let first_non_voter = self.cluster.voters + 1;
        NodeId(first_non_voter + below(word, u64::from(non_voters)) as u32)
    }

    /// The node to remove: the leader, its first follower, its last follower, or any node.
    fn leaver(&self) -> Target {
        match below(self.words.leaver, 5) {
            0 => Target::Leader,
            1 => self.follower(1),

            // Partitions take followers from the front, so the last one is usually on the other side.
            2 | 3 => self.follower(self.follower_count()),

            // The high bits of the word have chosen this case, so its low bits choose the node.
            _ => Target::Node(self.any_node(self.words.leaver.rotate_left(32))),
        }
    }

    /// A random set of voters, with each node in half of all sets. Node 1 stands in for the empty set.
    fn any_voters(&self) -> Target {
        let mut voters = NodeSet::EMPTY;
        for number in 1..=self.cluster.nodes().min(HIGHEST_NAMED_NODE) {
            // Each node has one bit of the word.
            if (self.words.detail >> number) & 1 == 1 {
                voters.insert(NodeId(number));
            }
        }

        if voters.is_empty() { Target::Node(NodeId(1)) } else { target_for(voters) }
    }

    /// Any node of the cluster, all equally likely.
    fn any_node(&self, word: u64) -> NodeId {
        NodeId(1 + below(word, u64::from(self.cluster.nodes())) as u32)
    }

    /// The number of voters that follow a leader at first; at least 1, so that one can always be named.
    fn follower_count(&self) -> u32 {
        self.cluster.voters.saturating_sub(1).max(1)
    }

    /// The follower at this place, counted from 0. After the last follower the count goes on with the first.
    fn follower_in_circle(&self, place: u32) -> Target {
        self.follower(place % self.follower_count() + 1)
    }

    /// The follower with this number, counted from 1; the leader if the cluster is too small.
    fn follower(&self, number: u32) -> Target {
        if self.cluster.nodes() > number { Target::Follower(number) } else { Target::Leader }
    }
}

//! What a fault does. A new kind of fault is a variant of the plan's [`Action`] and a row here.

use super::links::{CutLinks, HitLinks};
use super::numbers::{PerSecond, Thousandths};
use crate::scenario::described::{Entry, Fields, Group, Names, Reader, Text};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Corruption, StateCosts, Target, Tuning};
use squall_core::replica;
use squall_core::rng::{Distribution, Rate};
use squall_core::time::{Duration, Time};
use squall_describe::describe;

/// What goes wrong.
#[describe("Action", of = Action)]
enum Kind {
    /// Links lose every message, including those in transit.
    #[value(form = "Partition(links)", example = Partition(isolate: Leader))]
    Partition(#[value(flat)] CutLinks),
    /// Links hold every message until the fault ends.
    #[value(form = "Clog(links)", example = Clog(cut: ["1>2"]))]
    Clog(#[value(flat)] CutLinks),
    /// Links lose some messages, in addition to those that they lose anyway.
    #[value(example = Lose(links: Leader, rate: 0.1))]
    Lose {
        #[value(flat)]
        links: HitLinks,
        /// The probability that each message is hit.
        #[value(example = 0.01, range = > 0..=1)]
        rate: Rate,
    },
    /// Links deliver some messages twice.
    #[value(example = Duplicate(links: All, rate: 0.05))]
    Duplicate {
        #[value(flat)]
        links: HitLinks,
        /// The probability that each message is hit.
        #[value(example = 0.01, range = > 0..=1)]
        rate: Rate,
    },
    /// Links take longer for each message.
    #[value(example = Delay(links: Random, by: Uniform("10ms", "40ms")))]
    Delay {
        #[value(flat)]
        links: HitLinks,
        /// By how much longer, drawn for each message.
        #[value(example = Uniform("10ms", "40ms"))]
        by: Distribution,
    },
    /// Links are repeatedly cut and healed.
    #[value(example = Flap(isolate: Leader, down: Constant("200ms"), up: Uniform("100ms", "300ms")))]
    Flap {
        #[value(flat, is = shape)]
        links: CutLinks,
        /// How long they are cut, each time.
        #[value(example = Constant("200ms"), limit = "never 0s, at least 1ms on average")]
        down: Distribution,
        /// How long they work in between.
        #[value(example = Uniform("100ms", "300ms"), limit = "never 0s, at least 1ms on average")]
        up: Distribution,
    },
    /// Machines lose power, and with it their memory and everything that was not flushed. At the end of the
    /// fault they start again.
    #[value(example = Crash(Leader))]
    Crash(Target),
    /// Nodes shut down cleanly, and lose no write. At the end of the fault they start again.
    #[value(example = Stop(target: Leader, hand_over: true))]
    Stop {
        /// Which nodes.
        #[value(example = Leader)]
        target: Target,
        /// Whether a leader first transfers its leadership. It waits for at most its shortest election
        /// timeout.
        #[value(inherited)]
        hand_over: bool,
    },
    /// Nodes have new addresses, which the others learn at the end of the fault. Until then only answers and
    /// clients reach them. In etcd, a node misses only snapshots while it can dial its peers.
    #[value(example = NewAddress(Node(1)))]
    NewAddress(Target),
    /// Like `NewAddress`, but only some nodes still call the old address.
    #[value(example = StaleAddress(of: Node(3), callers: [1]))]
    StaleAddress {
        /// Which nodes have moved.
        #[value(example = Node(3))]
        of: Target,
        /// Which nodes can't call them.
        #[value(example = [1], limit = "nodes of the cluster")]
        callers: NodeSet,
    },
    /// Nodes share another cluster id: they and the other nodes reject each other's messages. Clients reach
    /// both.
    #[value(example = NewClusterId(Node(1)))]
    NewClusterId(Target),
    /// Machines lose power and their disks. At the end of the fault they start with an empty disk, and take
    /// no part. A real system may let them rejoin.
    #[value(example = Wipe(Node(1)))]
    Wipe(Target),
    /// As `Wipe`, but the nodes vote and accept entries again. Safety is not required then.
    #[value(example = Amnesia(Node(1)))]
    Amnesia(Target),
    /// Nodes go down and their data is deleted. At the end of the fault they start as `joiners`. Safety is
    /// not required then.
    #[value(example = Reinstall(Node(1)))]
    Reinstall(Target),
    /// Nodes go down. At the end of the fault they start, under their own ids, from a copy of another node's
    /// disk. Safety is not required then.
    #[value(example = CopyDisk(from: 1, to: Node(2)))]
    CopyDisk {
        /// Whose disk is copied, when the fault begins.
        #[value(example = 1, limit = "a node of the cluster")]
        from: NodeId,
        /// Which nodes get the copy.
        #[value(example = Node(2))]
        to: Target,
    },
    /// Long messages don't arrive at these nodes, neither from nodes nor from clients.
    #[value(example = SizeLimit(to: All, bytes: 1500))]
    SizeLimit {
        /// Which nodes.
        #[value(example = All)]
        to: Target,
        /// The greatest length that arrives.
        #[value(example = 1500, range = 128..=4_294_967_295)]
        bytes: u32,
    },
    /// Machines lose power. At the end of the fault they start from an old copy of their disks. Safety is not
    /// required then.
    #[value(example = Restore(target: Node(1), copy_at: "1s"))]
    Restore {
        /// Which machines.
        #[value(example = Node(1))]
        target: Target,
        /// When the copy is made.
        #[value(example = "1s", limit = "by the beginning of the fault")]
        copy_at: Time,
    },
    /// Nodes receive nothing, neither from nodes nor from clients.
    #[value(example = Deaf(Leader))]
    Deaf(Target),
    /// Nothing that nodes send arrives, neither at nodes nor at clients.
    #[value(example = Mute(Leader))]
    Mute(Target),
    /// Disks accept writes but finish no flush until the fault ends.
    #[value(example = DiskStall(Leader))]
    DiskStall(Target),
    /// Disks are slow. Of several such faults the slowest counts.
    #[value(example = SlowDisk(target: Leader, flush: Uniform("100ms", "900ms")))]
    SlowDisk {
        /// Whose disks.
        #[value(example = Leader)]
        target: Target,
        /// How long a flush takes that begins during the fault.
        #[value(example = Uniform("100ms", "900ms"))]
        flush: Distribution,
    },
    /// State machines hang: they apply nothing, answer no read and receive no snapshot. Heartbeats, votes and
    /// commits go on.
    #[value(example = ApplyStall(Leader))]
    ApplyStall(Target),
    /// State machines take time for their work, one thing after the other. Heartbeats, votes and commits go
    /// on.
    #[value(form = "SlowStateMachine(target, apply, save, load)", example = SlowStateMachine(target: All, apply: "20ms"))]
    SlowStateMachine {
        /// Whose state machines.
        #[value(example = All)]
        target: Target,
        #[value(flat)]
        costs: StateCosts,
    },
    /// Logs can't grow, but the nodes keep running: a leader refuses commands, a follower drops entries and
    /// snapshots. Heartbeats and elections go on. Real systems differ.
    #[value(example = WriteErrors(Leader))]
    WriteErrors(Target),
    /// Nodes refuse the commands of clients. Replication, elections and reads that need no entry go on.
    #[value(example = QuotaAlarm(All))]
    QuotaAlarm(Target),
    /// Disks accept no more writes: the next one stops the node. At the end of the fault it starts again.
    /// Real systems differ.
    #[value(example = DiskFull(Follower(1)))]
    DiskFull(Target),
    /// Disks report flushes as done that a crash undoes. Safety is not required then.
    #[value(example = LoseFlush(All))]
    LoseFlush(Target),
    /// One bit flips on each disk, in what was flushed. It stays so after the fault.
    #[value(example = Rot(Follower(1)))]
    Rot(Target),
    /// Like `Rot`, in one part of each disk. The fault waits until one of the disks has that part.
    #[value(example = RotIn(target: Node(1), part: LogTail))]
    RotIn {
        /// Whose disks.
        #[value(example = Node(1))]
        target: Target,
        /// Which part.
        #[value(example = LogTail)]
        part: replica::DiskPart,
    },
    /// Nodes stop, and their logs lose a torn write and all entries from the first damaged one on. Term, vote
    /// and snapshot are kept. At the end of the fault they start. Safety is not required then.
    #[value(example = TruncateLog(target: Node(1), entries: 100))]
    TruncateLog {
        /// Whose logs.
        #[value(example = Node(1))]
        target: Target,
        /// The least number of entries to remove, damaged or not.
        #[value(off = 0, example = 100, range = 0..=1_000_000_000)]
        entries: u32,
    },
    /// Clocks run too fast or too slow.
    #[value(example = Drift(nodes: Leader, ppm: -50000))]
    Drift {
        /// Whose clocks.
        #[value(example = Leader)]
        nodes: Target,
        /// By how many parts per million they are fast. Negative numbers are slow.
        #[value(example = -50000, range = -500_000..=500_000)]
        ppm: i32,
    },
    /// Messages of one kind don't arrive at these nodes. All others do.
    #[value(example = Starve(kind: Heartbeats, to: Follower(1)))]
    Starve {
        /// Which messages.
        #[value(example = Votes)]
        kind: replica::Traffic,
        /// Which nodes.
        #[value(example = Node(3))]
        to: Target,
    },
    /// Wall clocks are wrong until the fault ends. Timers don't run on them.
    #[value(form = "Skew(nodes, ahead or back)", example = Skew(nodes: Leader, ahead: "2s"))]
    Skew {
        /// Whose clocks.
        #[value(example = Leader)]
        nodes: Target,
        #[value(flat, is = ahead_ns)]
        by: Ahead,
    },
    /// Wall clocks jump, and stay so after the fault. Timers don't run on them.
    #[value(form = "Step(nodes, ahead or back)", example = Step(nodes: Leader, back: "2s"))]
    Step {
        /// Whose clocks.
        #[value(example = Leader)]
        nodes: Target,
        #[value(flat, is = ahead_ns)]
        by: Ahead,
    },
    /// Processes stop: messages pile up and timers fire late.
    #[value(example = Pause(Minority))]
    Pause(Target),
    /// Like `Pause`, but clocks stop too, as in a suspended VM: timers and leases go on where they were.
    #[value(example = Suspend(Leader))]
    Suspend(Target),
    /// Raft is stuck, but looks alive: nodes send and answer heartbeats. They take no requests or entries,
    /// and neither vote nor campaign.
    #[value(example = Hang(Leader))]
    Hang(Target),
    /// State machines silently drop the writes that they apply, so their data differs. Logs stay equal.
    /// Safety is not required then.
    #[value(example = Diverge(Node(3)))]
    Diverge(Target),
    /// Nodes have different Raft settings until the fault ends: at once, and also after a restart.
    #[value(example = Configure(target: All, raft: (pre_vote: true)))]
    Configure {
        /// Which nodes.
        #[value(example = All)]
        target: Target,
        /// The settings that change; `None` removes a limit. The others keep their values.
        #[value(example = (pre_vote: true))]
        raft: Box<Tuning>,
    },
    /// Machines are slow: each message costs them more. Needs a cost in `cluster.host`. Of several such
    /// faults the greatest factor counts.
    #[value(example = Slow(target: Leader, factor: 20))]
    Slow {
        /// Which machines.
        #[value(example = Leader)]
        target: Target,
        /// How many times as much each message costs.
        #[value(example = 20, range = 1..=1_000_000, is = permille)]
        factor: Thousandths,
    },
    /// Writes arrive from outside, and nobody waits for the replies.
    #[value(example = Flood(target: Leader, rate: 20000))]
    Flood {
        /// At which machines.
        #[value(example = Leader)]
        target: Target,
        /// How many arrive at each of them per second, at random times.
        #[value(example = 20000, range = > 0..=1_000_000, is = mean)]
        rate: PerSecond,
        /// The length of the value that each writes.
        #[value(default = 64, range = 8..=134_217_728)]
        bytes: u32,
    },
    /// While it lasts, membership changes and transfers are asked of this node, not of the leader. A follower
    /// refuses them, unless it has `rpc.forward`.
    #[value(example = OperatorAt(Follower(1)))]
    OperatorAt(Target),
    /// The leader is asked to transfer its leadership to this node.
    #[value(example = Transfer(Follower(1)))]
    Transfer(Target),
    /// Those of these nodes that lead become followers at once, without a successor. A real system hands
    /// over, or refuses.
    #[value(example = StepDown(Leader))]
    StepDown(Target),
    /// Followers give up on their leader, as if their election timeout had run out. Voters campaign; learners
    /// know no leader until they hear from one.
    #[value(example = Campaign(Follower(1)))]
    Campaign(Target),
    /// Nodes take a snapshot at once, and compact their logs up to `trailing_bytes`.
    #[value(example = TakeSnapshot(All))]
    TakeSnapshot(Target),
    /// The leader is asked to add this node as a learner.
    #[value(example = AddLearner(Node(1)))]
    AddLearner(Target),
    /// The leader is asked to make this learner a voter, once it has caught up.
    #[value(example = Promote(Random))]
    Promote(Target),
    /// The leader is asked to make this node a voter at once, even if it is behind or down.
    #[value(example = AddVoter(Random))]
    AddVoter(Target),
    /// The leader is asked to make this voter a learner.
    #[value(example = Demote(Follower(1)))]
    Demote(Target),
    /// The leader is asked to make these nodes the voters, once they have caught up, and to remove all other
    /// voters.
    #[value(example = SetVoters(Nodes([1, 2, 3])), limit = "nodes by number, up to node 63")]
    SetVoters(Target),
    /// These nodes restart as the only members, with the logs that they have. No leader is asked. Safety is
    /// not required then.
    #[value(example = ForceVoters(Node(1)))]
    ForceVoters(Target),
    /// The leader is asked to remove this member.
    #[value(example = Remove(Leader))]
    Remove(Target),
    /// The leader is asked to replace a voter by another node.
    #[value(example = Replace(old: Follower(1), new: 2))]
    Replace {
        /// The voter that goes.
        #[value(example = Follower(1))]
        old: Target,
        /// The node that becomes a voter: a learner, or no member yet.
        #[value(example = 2, limit = "a node of the cluster")]
        new: NodeId,
    },
    /// Links change the bytes of some messages.
    #[value(example = Corrupt(links: All, rate: 0.01, kind: BitFlip(1, 8)))]
    Corrupt {
        #[value(flat)]
        links: HitLinks,
        /// The probability that each message is hit.
        #[value(example = 0.01, range = > 0..=1)]
        rate: Rate,
        /// What happens to its bytes.
        #[value(example = BitFlip(1, 8))]
        kind: Corruption,
        /// Whether all links between nodes and clients are hit as well.
        clients: bool,
    },
    /// Links deliver some messages to a node that they are not for.
    #[value(example = Misdirect(links: All, rate: 0.02))]
    Misdirect {
        #[value(flat)]
        links: HitLinks,
        /// The probability that each message is hit.
        #[value(example = 0.01, range = > 0..=1)]
        rate: Rate,
    },
    /// With some messages an old one arrives again: one of the last 64 that the link has carried during the
    /// fault.
    #[value(example = Replay(links: All, rate: 0.1))]
    Replay {
        #[value(flat)]
        links: HitLinks,
        /// The probability that each message is hit.
        #[value(example = 0.01, range = > 0..=1)]
        rate: Rate,
    },
    /// An attacker, who knows the protocol but not the secret, sends messages to nodes.
    #[value(example = Forge(to: All, rate: 20.0))]
    Forge {
        /// To which nodes.
        #[value(example = All)]
        to: Target,
        /// How many arrive at each of them per second, at random times.
        #[value(example = 20.0, range = 0.001..=10_000, is = mean)]
        rate: PerSecond,
    },
}

/// The times that a state machine takes.
#[describe("costs", of = StateCosts)]
struct Costs {
    /// How long it takes to apply one entry, also when the log is replayed after a start.
    #[value(off = "0s", example = "20ms")]
    apply: Duration,
    /// How long it takes to make a snapshot. It applies nothing and answers no read meanwhile.
    #[value(off = "0s", example = "2s")]
    save: Duration,
    /// How long it takes to load a snapshot, from the leader or at a start. The node answers no read and
    /// accepts no entries meanwhile.
    #[value(off = "0s", example = "5s")]
    load: Duration,
}

/// Kinds of message.
#[describe(of = replica::Traffic)]
enum Traffic {
    /// Requests for votes, and votes.
    Votes,
    /// Requests for pre-votes, and their answers.
    PreVotes,
    /// A leader's messages with entries.
    Entries,
    /// A leader's messages without entries.
    Heartbeats,
    /// A leader's snapshots.
    Snapshots,
    /// The answers of followers to these three.
    Answers,
    /// A leader's requests that another node take over.
    Handovers,
    /// Everything that is sent for reads.
    Reads,
    /// Requests of clients.
    Requests,
}

/// What happens to the bytes of a message.
#[describe("Corruption", of = Corruption)]
enum Change {
    /// Some bits flip: from the first number to the second, each equally likely.
    #[value(form = "BitFlip(least, most)", example = BitFlip(1, 8), range = 1..=1_000)]
    BitFlip(u32, u32),
    /// Bytes are missing at the end: any number, up to all.
    Truncate,
    /// Up to 64 random bytes are appended.
    Extend,
    /// Random bytes replace it, at most as many as it had.
    Garbage,
}

/// By how many nanoseconds wall clocks are ahead.
struct Ahead(i64);
wraps!(Ahead, i64);

/// Where wall clocks are put.
#[describe]
struct Put {
    /// By how much they are put ahead.
    #[value(example = "2s", range = > "0s"..)]
    ahead: Option<Duration>,
    /// By how much they are put back, instead.
    #[value(example = "2s", range = > "0s"..)]
    back: Option<Duration>,
}

impl Group for Ahead {
    const ENTRIES: &'static [Entry] = Put::ENTRIES;

    fn read(fields: &Fields<'_>, reader: &mut Reader<'_>) -> Self {
        let nanos = |time: Duration| i64::try_from(time.nanos()).unwrap_or(i64::MAX);
        let put = <Put as Group>::read(fields, reader);
        let (message, help) = match (put.ahead, put.back, fields.written().first()) {
            (Some(ahead), None, _) => return Self(nanos(ahead)),
            (None, Some(back), _) => return Self(-nanos(back)),
            // What is written can't be read.
            (None, None, Some(_)) => return Self(1),
            (None, None, None) => {
                ("nothing says where the clock is put", "add `ahead` or `back`, for example `ahead: \"2s\"`")
            }
            (Some(_), Some(_), _) => ("a clock is put `ahead` or `back`, not both", "remove one of the two"),
        };
        reader.mistake(fields.around.place.clone(), message, help);
        Self(1)
    }

    fn write(&self, names: &Names<'_>) -> Vec<(&'static str, Text)> {
        let by = Some(Duration::from_nanos(self.0.unsigned_abs()));
        let put = if self.0 < 0 { Put { ahead: None, back: by } } else { Put { ahead: by, back: None } };
        Group::write(&put, names)
    }
}

/// A part of what a node has stored.
#[describe(of = replica::DiskPart)]
enum DiskPart {
    /// The latest snapshot.
    Snapshot,
    /// The entries that were written last.
    LogTail,
}

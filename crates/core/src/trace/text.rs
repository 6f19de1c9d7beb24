//! Records as one line of text each.

use super::{
    ActionKind, Body, BreakerState, CorruptionKind, Denial, Disowned, FaultSource, Forgery, Forgone, Loss,
    MembersPart, Operation, Outcome, Record, Rejection, StopReason,
};
use crate::ids::{Index, NodeSet};
use crate::replica::{
    Abort, Change, ChangeStep, NoChange, NoTransfer, ReadRight, Refusal, Role, TransferStep,
};
use crate::time::Duration;
use std::fmt;

impl fmt::Display for Record {
    /// One line like `#17 <- #12  1.204ms  n3  sent kind 3 to n1`. [`Record::line`] can name the kinds of
    /// messages.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.line(&|kind| format!("kind {kind}")))
    }
}

impl Record {
    /// One line of text. `kind` names the kinds of messages.
    pub fn line(&self, kind: &dyn Fn(u8) -> String) -> String {
        let cause = self.cause.map_or(String::new(), |cause| format!("<- {cause}"));
        let id = self.id.to_string();
        format!(
            "{id:>8} {cause:<11} {:>14} {:<5} {}",
            self.time.to_string(),
            self.node.to_string(),
            self.body.line(kind)
        )
    }
}

impl Body {
    /// What happened, in words.
    pub fn line(&self, name: &dyn Fn(u8) -> String) -> String {
        let line = self.line_without_hashes(name);
        match *self {
            Self::SnapshotTaken { hash, store, .. } | Self::Restored { hash, store, .. } => {
                format!("{line}, hash {hash:016x}, store {store:016x}")
            }
            Self::Delivered { hash, .. }
            | Self::Sent { hash, .. }
            | Self::Proposed { hash, .. }
            | Self::Preloaded { hash, .. }
            | Self::Booted { blank: false, hash, .. }
            | Self::Appended { hash, .. }
            | Self::SnapshotWritten { hash, .. }
            | Self::Compacted { hash, .. }
            | Self::Committed { hash, .. }
            | Self::Applied { hash, .. } => format!("{line}, hash {hash:016x}"),
            _ => line,
        }
    }

    /// The same without hashes.
    pub fn line_without_hashes(&self, name: &dyn Fn(u8) -> String) -> String {
        match *self {
            Self::Delivered { call, bytes, .. } | Self::Sent { call, bytes, .. } => {
                format!("{}, call {call}, {bytes} bytes", self.gist(name))
            }
            _ => self.gist(name),
        }
    }

    /// The same without the call and the length of a message, too.
    #[expect(clippy::too_many_lines, reason = "one flat match over all bodies")]
    pub fn gist(&self, name: &dyn Fn(u8) -> String) -> String {
        match *self {
            Self::Woke => "woke".into(),
            Self::Delivered { from, kind, .. } => {
                format!("received {} from {from}", name(kind))
            }
            Self::Waited { waited, ahead } => {
                format!("that message had waited for {waited}, behind {ahead} others")
            }
            Self::TurnedAway { from, call } => {
                format!("refused the request of {from}, call {call}: its inbox is full")
            }
            Self::Flushed { write } => format!("flushed up to write {write}"),
            Self::Proposed { bytes, .. } => {
                format!("got a command of {bytes} bytes without a client")
            }
            Self::Invoked { operation, request } => format!("invoked operation {operation}: {request}"),
            Self::Returned { operation, outcome } => format!("operation {operation} returned: {outcome}"),
            Self::CallFailed { to, kind, call } => {
                format!("{} to {to}, call {call}, was not answered in time", name(kind))
            }
            Self::FaultStarted { fault, source, action, nodes } => {
                format!("fault {fault} ({source}) starts: {action}{}", of_nodes(nodes))
            }
            Self::FaultEnded { fault, source, action, nodes, last } => {
                let again = if last { "" } else { ", for now" };
                format!("fault {fault} ({source}) ends{again}: {action}{}", of_nodes(nodes))
            }
            Self::FaultSkipped { source, action } => {
                format!("{source} is skipped, {}: {action}", source.why_skipped())
            }
            Self::Settled => "settles: no more faults".into(),
            Self::SettledFor { nodes } => {
                format!("settles for {nodes}: no more faults among these, and no change elsewhere")
            }
            Self::Beset { nodes } => format!("lasting faults on {nodes} or their links"),
            Self::Cut { to } => format!("link to {to} is cut"),
            Self::HitAlready { to } => format!("link to {to} is hit by another fault too"),
            Self::Healed { to } => format!("link to {to} heals"),
            Self::Clogged { to } => format!("link to {to} is clogged"),
            Self::Unclogged { to } => format!("link to {to} is no longer clogged"),
            Self::Crashed => "crashed".into(),
            Self::DiskReplaced { copy_of: None } => "got an empty disk".into(),
            Self::DiskReplaced { copy_of: Some(node) } => format!("got a copy of the disk of {node}"),
            Self::StateChanged { state, holds: true } => format!("entered the state {state}"),
            Self::StateChanged { state, holds: false } => format!("left the state {state}"),
            Self::SnapshotSent { to } => format!("began to send a snapshot to {to}"),
            Self::Wiped => "lost its disk".into(),
            Self::Rotted { at, bit } => format!("bit {bit} of byte {at} on its disk flipped"),
            Self::TailCut { bytes } => format!("removed a torn write of {bytes} bytes from its disk"),
            Self::ClockRate { ppm: 0 } => "its clock is neither fast nor slow".into(),
            Self::ClockRate { ppm } if ppm < 0 => format!("its clock is slow by {} ppm", ppm.unsigned_abs()),
            Self::ClockRate { ppm } => format!("its clock is fast by {ppm} ppm"),
            Self::ClockStepped { ahead_ns: 0 } => "its wall clock is right".into(),
            Self::ClockStepped { ahead_ns } => {
                let off = Duration::from_nanos(ahead_ns.unsigned_abs());
                format!("its wall clock is {off} {}", if ahead_ns < 0 { "behind" } else { "ahead" })
            }
            Self::Paused => "paused".into(),
            Self::Resumed => "resumed".into(),
            Self::Preloaded { index, term, .. } => {
                format!("had entry {index} of term {term} from before the run")
            }
            Self::Booted { epoch, blank: true, .. } => format!("booted, life {epoch}, from a blank disk"),
            Self::Booted { epoch, blank: false, term, vote, last, .. } => {
                let vote = vote.map_or("nobody".into(), |vote| vote.to_string());
                format!("booted, life {epoch}: term {term}, voted for {vote}, log to {last}")
            }
            Self::Stopped { reason } => format!("stopped: {reason}"),
            Self::Panicked { message } => format!("panicked: {message}"),
            Self::Sent { to, kind, term, grants_vote, .. } => {
                let vote = if grants_vote { ", grants its vote" } else { "" };
                format!("sent {} to {to}, term {term}{vote}", name(kind))
            }
            Self::Held { to, kind, after } => format!("{} to {to} waits for write {after}", name(kind)),
            Self::Lost { to, kind, why } => format!("{} to {to} lost: {why}", name(kind)),
            Self::Duplicated { to, kind } => format!("{} to {to} duplicated", name(kind)),
            Self::Afflicted { to } => format!("a fault begins to affect messages to {to}"),
            Self::Relieved { to } => format!("a fault no longer affects messages to {to}"),
            Self::Corrupted { to, kind, how, count } => {
                format!("{} to {to} corrupted: {}", name(kind), how.describe(count))
            }
            Self::Misdirected { to, kind, instead } => {
                format!("{} to {to} misdirected to {instead}", name(kind))
            }
            Self::Replayed { to, kind } => format!("an old {} to {to} is sent again", name(kind)),
            Self::Delayed { to, kind, by_ns } => {
                format!("{} to {to} delayed by {}", name(kind), Duration::from_nanos(by_ns))
            }
            Self::Forged { from, kind, like, bytes } => {
                format!("got a forgery, {like}: {} from {from}, {bytes} bytes", name(kind))
            }
            Self::Believed { from, kind } => {
                format!("accepted a corrupted or forged {} from {from}", name(kind))
            }
            Self::Rejected { from, why } => format!("rejected a message from {from}: {why}"),
            Self::Appended { write, index, term, .. } => {
                format!("appended entry {index} of term {term} in write {write}")
            }
            Self::Truncated { write, from } => {
                format!("truncated its log from entry {from} in write {write}")
            }
            Self::SnapshotTaken { index, term, .. } => {
                format!("took a snapshot up to entry {index} of term {term}")
            }
            Self::SnapshotWritten { write, index, term, bytes, .. } => {
                format!(
                    "wrote a snapshot up to entry {index} of term {term}, {bytes} bytes, in write {write}"
                )
            }
            Self::BootRefused { message } => format!("refused to start: {message}"),
            Self::FilesSynced { write, bytes } => {
                format!("synced files in write {write}, {bytes} bytes in all")
            }
            Self::Compacted { write, index, term, .. } => {
                format!("compacted its log up to entry {index} of term {term} in write {write}")
            }
            Self::Restored { index, term, at_start, .. } => {
                let whose = if at_start { "its own" } else { "a leader's" };
                format!("restored {whose} snapshot up to entry {index} of term {term}")
            }
            Self::HardStateWritten { write, term, vote } => {
                let vote = vote.map_or("nobody".into(), |vote| vote.to_string());
                format!("wrote term {term}, vote for {vote} in write {write}")
            }
            Self::Accepted { request, index, term } => {
                format!("accepted request {request} as entry {index} of term {term}")
            }
            Self::Refused { request, reason: Refusal::NotLeader { hint } } => {
                let hint = hint.map_or(String::new(), |hint| format!(", hints at {hint}"));
                format!("refused request {request}: not the leader{hint}")
            }
            Self::Refused { request, reason: Refusal::Busy } => format!("refused request {request}: busy"),
            Self::Transfer { to, step } => match step {
                TransferStep::Begun => format!("begins a transfer to {to}, and accepts no commands"),
                TransferStep::Asked => format!("asks {to} to campaign at once"),
                TransferStep::Aborted => format!("aborts the transfer to {to}, and accepts commands again"),
                TransferStep::Refused(why) => format!("refuses a transfer to {to}: {why}"),
            },
            Self::ReadRound { round, reads } => {
                format!("asks whether it still leads, round {round}, for {reads} reads")
            }
            Self::Served { request, at, applied, right } => {
                format!("served request {request} {right}: applied up to {applied}, needed {at}")
            }
            Self::MembersWritten { part, index, nodes, in_snapshot } => {
                let place = if in_snapshot { "the snapshot up to" } else { "entry" };
                format!("{place} {index} names the {} {nodes}", part_name(part))
            }
            Self::Membership { part, index, nodes } => {
                let part = part_name(part);
                let by = if index == Index::ZERO {
                    "from the beginning".into()
                } else {
                    format!("by entry {index}")
                };
                format!("counts {nodes} as {part}, {by}")
            }
            Self::Change { change, step } => match step {
                ChangeStep::Begun => format!("begins to {change}"),
                ChangeStep::CaughtUp { rounds } => {
                    format!("can {change}: the new voter caught up in round {rounds}")
                }
                ChangeStep::Done => format!("has committed the change to {change}"),
                ChangeStep::Aborted(why) => format!("aborts the change to {change}: {why}"),
                ChangeStep::Refused(why) => format!("refuses to {change}: {why}"),
            },
            Self::Committed { index, term, .. } => {
                format!("knows entry {index} of term {term} committed")
            }
            Self::Applied { index, term, .. } => {
                format!("applied entry {index} of term {term}")
            }
            Self::SessionOpened { session, dropped: None } => format!("opened session {session}"),
            Self::SessionOpened { session, dropped: Some(dropped) } => {
                format!("opened session {session} and dropped session {dropped}, unused for longest")
            }
            Self::Executed { index, operation, command } => {
                let operation = operation.map_or(String::new(), |it| format!(", operation {it}"));
                let command = command.map_or(String::new(), |it| format!(", command {it}"));
                format!("executed entry {index}{operation}{command}")
            }
            Self::Repeated { index, command } => {
                format!("answered entry {index} from the session: command {command} is a repetition")
            }
            Self::Disowned { index, command, why } => {
                format!("did not execute entry {index}, command {command}: {why}")
            }
            Self::Acknowledged { request, index, term } => {
                format!("acknowledged request {request}, entry {index} of term {term}")
            }
            Self::RoleChanged { role, term, leader } => {
                let leader = match (role, leader) {
                    (Role::Leader, _) | (_, None) => String::new(),
                    (_, Some(leader)) => format!(" of {leader}"),
                };
                format!("is {role}{leader} in term {term}")
            }
            Self::Denied { from, function: Some(function), why } => {
                format!("denied {from} {}: {why}", function.name())
            }
            Self::Denied { from, function: None, why } => format!("denied a message from {from}: {why}"),
            Self::Stale { from, kind } => format!("ignored a late {} from {from}", name(kind)),
            Self::VoteRefused { candidate, pre_vote, why } => {
                let what = if pre_vote { "a pre-vote" } else { "a vote" };
                format!("refused {candidate} {what}: {why}")
            }
            Self::Shed { to, kind } => {
                format!("did not send {} to {to}: open circuit breaker or full send queue", name(kind))
            }
            Self::Breaker { to, was, is } => {
                format!("circuit breaker for {to} changes from {was} to {is}")
            }
            Self::Forgone { operation, why } => format!("stops retrying operation {operation}: {why}"),
            Self::FinalNode { log, hard_state, store } => {
                format!("ends with log {log:016x}, hard state {hard_state:016x}, store {store:016x}")
            }
            Self::FinalStreams { positions } => format!("random streams drawn to {positions:016x}"),
        }
    }
}

impl CorruptionKind {
    /// What was done to a message, with this number of bits or bytes.
    fn describe(self, count: u32) -> String {
        match self {
            Self::BitFlip if count == 1 => "1 bit flipped".to_owned(),
            Self::BitFlip => format!("{count} bits flipped"),
            Self::Truncate => format!("{count} bytes removed"),
            Self::Extend => format!("{count} bytes added"),
            Self::Garbage => format!("{count} random bytes instead"),
        }
    }
}

impl fmt::Display for Forgery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Message => "a valid message",
            Self::Payload => "a random payload with a valid header",
            Self::Garbage => "random bytes",
            Self::OtherCluster => "a message of another cluster",
            Self::Unknown => "a message of an unknown node",
            Self::Client => "a message between nodes from a client",
        })
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AddLearner(node) => write!(f, "add learner {node}"),
            Self::Promote(node) => write!(f, "promote {node}"),
            Self::Remove(node) => write!(f, "remove {node}"),
            Self::Replace { old, new } => write!(f, "replace {old} by {new}"),
            Self::AddVoter(node) => write!(f, "add voter {node}"),
            Self::Demote(node) => write!(f, "demote {node}"),
            Self::SetVoters(voters) => write!(f, "set the voters to {}", NodeSet::from(*voters)),
        }
    }
}

impl fmt::Display for Abort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::TooSlow => "the new node does not catch up",
            Self::Silent => "the new node does not answer",
            Self::Deposed => "it leads no more",
            Self::Overtaken => "the members are others by now",
        })
    }
}

impl fmt::Display for NoTransfer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::NotLeader => "it does not lead",
            Self::Down => "it does not run",
            Self::HandingOver => "it hands over already",
            Self::Leads => "that node leads already",
            Self::NoVoter => "that node is no voter",
            Self::NoSuchCall => "the system has no such call",
            Self::NotReady => "that node is down or behind",
        })
    }
}

impl fmt::Display for NoChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::NotLeader => "it does not lead",
            Self::Down => "it does not run",
            Self::AnotherOpen => "another change is open",
            Self::NoOwnCommit => "no entry of its term is committed yet",
            Self::HandingOver => "it hands over",
            Self::Unknown => "there is no such node",
            Self::IsMember => "the node is a member already",
            Self::NoMember => "the node is no member",
            Self::NoLearner => "the node is no learner",
            Self::NoVoter => "the node is no voter",
            Self::NobodyLeft => "no voter would be left",
            Self::NoQuorum => "the voters that answer would be no quorum",
            Self::TooManyLearners => "there would be too many learners",
            Self::LearnerBehind => "the learner has not caught up",
            Self::NoSuchCall => "the system has no such call",
            Self::TooSoon => "unhealthy cluster: too few voters have been connected for 5s",
            Self::OwnVote => "a leader has to hand over before it gives up its vote",
        })
    }
}

fn of_nodes(nodes: NodeSet) -> String {
    if nodes.is_empty() { String::new() } else { format!(" of {nodes}") }
}

impl fmt::Display for FaultSource {
    /// The fault's place in the scenario file.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&match self {
            Self::Fault(place) => format!("faults[{place}]"),
            Self::Storm(place) => format!("storm[{place}]"),
        })
    }
}

impl fmt::Display for ActionKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

const fn part_name(part: MembersPart) -> &'static str {
    match part {
        MembersPart::Learners => "learners",
        MembersPart::Outgoing => "outgoing voters",
        MembersPart::Voters => "voters",
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Get { key } => write!(f, "get k{key}"),
            Self::Put { key, value } => write!(f, "put k{key} := {value}"),
            Self::Delete { key } => write!(f, "delete k{key}"),
            Self::Cas { key, expected: Some(expected), value } => {
                write!(f, "cas k{key} {expected} -> {value}")
            }
            Self::Cas { key, expected: None, value } => write!(f, "cas k{key} absent -> {value}"),
        }
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Done { previous, previous_index, written } => {
                match previous {
                    Some(value) => write!(f, "found {value} of entry {previous_index}")?,
                    None => f.write_str("found nothing")?,
                }
                f.write_str(if written { ", written" } else { "" })
            }
            Self::Refused => f.write_str("refused, without effect"),
            Self::Unknown => f.write_str("no answer in time, outcome unknown"),
        }
    }
}

impl fmt::Display for ReadRight {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Index => "by a read index",
            Self::Lease => "by its lease",
            Self::Follower => "with an index from the leader",
            Self::Local => "without asking other nodes",
        })
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Follower => "follower",
            Self::PreCandidate => "pre-candidate",
            Self::Candidate => "candidate",
            Self::Leader => "leader",
        })
    }
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Random => "at random",
            Self::CutAtSending => "the link is cut",
            Self::CutAtArrival => "the link was cut on the way",
            Self::ReceiverDown => "the receiver is down",
            Self::InboxFull => "the inbox is full",
            Self::Starved => "withheld from the receiver",
        })
    }
}

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Length => "wrong length",
            Self::Checksum => "wrong checksum",
            Self::Magic => "not of this protocol",
            Self::Cluster => "from another cluster",
            Self::Address => "wrong addresses",
            Self::Undecodable => "undecodable",
            Self::Late => "reply to a call given up",
            Self::Indexes => "contradictory indexes",
            Self::Entries => "wrong entries",
            Self::TermJump => "impossible term",
            Self::TooLong => "too long",
        })
    }
}

impl fmt::Display for Denial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Cluster => "from another cluster",
            Self::Stranger => "the sender is unknown",
            Self::Impostor => "the sender uses another's address",
            Self::Function => "the sender has no right to it",
        })
    }
}

impl fmt::Display for BreakerState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Closed => "closed",
            Self::Open => "open",
            Self::HalfOpen => "half open",
        })
    }
}

impl fmt::Display for Forgone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Attempts => "it has made all attempts",
            Self::Budget => "its retry budget is used up",
        })
    }
}

impl fmt::Display for Disowned {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoSession => "there is no such session",
            Self::NotAwaited => "its client no longer waits for an answer",
        })
    }
}

impl fmt::Display for StopReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Unrecoverable => "its disk can't be recovered",
            Self::DiskFull => "its disk is full",
            Self::Panicked => "its software panicked",
        })
    }
}

//! The result. All text in it is [printable](crate::printable).

use crate::cause::{Cause, Certainty};
use crate::state::{StateAtEnd, StatePeriod};
use crate::time::{Span, Time};
use serde::Serialize;
use std::fmt;

/// What the logs say.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct Diagnosis {
    /// The clusters that were found; none if no line was about Raft.
    pub clusters: Vec<Cluster>,
    /// What scrapes of etcd's metrics say, for each process.
    pub metrics: Vec<Metrics>,
    /// The files in the order of reading.
    pub files: Vec<File>,
}

/// What was read from a file.
#[derive(Debug, Default, Serialize)]
#[non_exhaustive]
pub struct File {
    /// Its name.
    pub name: String,
    /// Number of lines.
    pub lines: u64,
    /// Lines about leaders, elections, starts, stops, disks or peers.
    pub raft: u64,
    /// Number of scrapes of etcd's metrics.
    pub scrapes: u64,
    /// Lines of other programs, and broken ones.
    pub skipped: u64,
    /// Skipped lines that are about Raft but have no time, while others have one.
    pub untimed: u64,
    /// The program that seems to have written it, if Squall can't read that program's logs.
    pub unread_program: Option<String>,
    /// The system that wrote some of its lines, even if none is about Raft.
    #[serde(skip)]
    pub system: Option<System>,
    /// Why it was not read to its end.
    pub problem: Option<String>,
}

/// What one process of etcd counted: between its first and last scrape, or else since its start.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct Metrics {
    /// The member's name in the logs, or else its id or its file.
    pub member: String,
    /// Its id.
    pub id: Option<String>,
    /// Number of other members that it has probed.
    pub peers: usize,
    /// The length of the period.
    pub period: Span,
    /// How far that may be off, since a scrape had no time.
    pub period_error: Span,
    /// The syncs of Raft's log, the shortest first.
    pub syncs: Vec<Bucket>,
    /// Number of syncs of over a second before the period.
    pub earlier_slow_syncs: u64,
    /// The median round trip to its peers.
    pub round_trip: Option<Span>,
    /// Entries that the whole cluster committed; from one scrape only its puts.
    pub writes: Option<u64>,
    /// Reads that this member served.
    pub reads: Option<u64>,
    /// New leaders that it saw, without the first after its start.
    pub leader_changes: Option<u64>,
}

/// A bucket of a histogram.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Bucket {
    /// Its upper bound. The last has none.
    pub up_to: Option<Span>,
    /// Number of values above the bound before.
    pub count: u64,
}

/// The program that wrote a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum System {
    /// etcd, or another program with its Raft.
    Etcd,
    /// Consul.
    Consul,
    /// Nomad.
    Nomad,
    /// Vault or OpenBao.
    Vault,
    /// Some program with HashiCorp's Raft.
    HashiCorp,
}

impl System {
    /// The system of lines of both, if they can be of one program.
    pub(crate) fn together(self, other: Self) -> Option<Self> {
        let (exact, vague) = (self.min(other), self.max(other));
        (exact == vague || vague == Self::HashiCorp && exact != Self::Etcd).then_some(exact)
    }
}

impl fmt::Display for System {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(match self {
            Self::Etcd => "etcd",
            Self::Consul => "Consul",
            Self::Nomad => "Nomad",
            Self::Vault => "Vault",
            Self::HashiCorp => "HashiCorp's Raft",
        })
    }
}

/// What happened in one cluster.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct Cluster {
    /// Its program.
    pub system: System,
    /// The name of the program if it is not the system's own, such as OpenBao, k3s or PD.
    pub program: Option<String>,
    /// How things stand when the logs end.
    pub standing: StateAtEnd,
    /// Whether the cluster was restored or made again later. Another entry then has its present state.
    pub is_superseded: bool,
    /// What to do with the members, in order, so that all voters work.
    pub steps: Vec<String>,
    /// The program's version, if it was logged.
    pub version: Option<String>,
    /// The election timeout, if it was logged.
    pub election_timeout: Option<Span>,
    /// The election timeout that the rules used: logged, estimated from campaigns, or the system's default.
    pub likely_election_timeout: Span,
    /// Which of those it is.
    pub election_timeout_origin: Origin,
    /// The interval of heartbeats, if it was logged.
    pub heartbeat: Option<Span>,
    /// Whether pre-vote is on, if that was logged.
    pub pre_vote: Option<bool>,
    /// The start of its logs.
    pub from: Time,
    /// Their end.
    pub until: Time,
    /// The members that wrote a log or are named in one.
    pub members: Vec<Member>,
    /// Who led when.
    pub leaders: Vec<Reign>,
    /// The periods without a leader that had a quorum. With `failed_writes`, these are all in which clients
    /// could not write.
    pub outages: Vec<Outage>,
    /// Campaigns while the others had a leader.
    pub campaigns_in_vain: Vec<Campaigns>,
    /// The periods in which writes failed although there was a leader.
    pub failed_writes: Vec<FailedWrites>,
    /// The lengths of the stalls that caused no election, the shortest first.
    #[serde(skip)]
    pub survived_stalls: Vec<Span>,
    /// One for each cause. The first is the one that best explains the trouble.
    pub findings: Vec<Finding>,
    /// What the members complained of, without the noise of healthy clusters. The weightiest come first.
    pub complaints: Vec<Complaint>,
    /// What limits the diagnosis, such as clocks that disagree.
    pub notes: Vec<String>,
}

/// Where a setting comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Origin {
    /// A line states it.
    Logged,
    /// It is the system's default, and nothing in the logs speaks against that.
    Default,
    /// Several waits in the logs agree on it, and rule out the default.
    Estimated,
}

/// How a length relates to the true one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Bound {
    /// Lines mark both ends.
    Exact,
    /// It may be off by an election timeout or more.
    About,
    /// The period began before the logs, or goes on after them.
    AtLeast,
    /// The period began at some time after the line that it is counted from.
    AtMost,
}

/// How grave a line calls itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Level {
    /// Information, or less.
    Info,
    /// A warning.
    Warning,
    /// An error.
    Error,
    /// The process ends with it.
    Fatal,
}

/// The lines of one member that have the same text, but for the parts that vary, and the same peer.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct Complaint {
    /// The first of them. Of lines about slowness, the one with the longest time.
    pub example: Evidence,
    /// The member that they are about.
    pub peer: Option<String>,
    /// Their level.
    pub level: Level,
    /// The time of the first.
    pub first: Time,
    /// The time of the last.
    pub last: Time,
    /// Their number.
    pub count: u64,
    /// Whether they go on until the logs end.
    pub goes_on: bool,
    /// What they mean, if Squall knows them.
    pub meaning: Option<String>,
    /// The program and source file that have their text, if Squall knows them.
    pub source: Option<String>,
}

/// A member of a cluster.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct Member {
    /// Its name, or else the source of its log, its address or its id.
    pub name: String,
    /// Its id in the lines of etcd.
    pub id: Option<String>,
    /// Whether it is a learner of etcd when the logs end.
    pub is_learner: bool,
    /// The files with its log.
    pub files: Vec<String>,
    /// How far its clock is ahead. Its times in the report are corrected by this.
    pub clock_ahead: Span,
    /// Its states, in order. The last is the one in which the logs leave it.
    pub states: Vec<StatePeriod>,
    /// When its process started.
    pub starts: Vec<Time>,
    /// Number of syncs that it logged as slow.
    pub slow_syncs: usize,
    /// The longest of them.
    pub slowest_sync: Option<Span>,
}

/// The time of one leader in one term.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct Reign {
    /// The leader's name.
    pub leader: String,
    /// Its term, if the logs have it.
    pub term: Option<u64>,
    /// When it was elected, or else when it was first seen to lead.
    pub from: Time,
    /// Whether the logs have its election.
    pub election_seen: bool,
    /// When it was lost, or the logs end.
    pub until: Time,
}

/// A period without a leader that had a quorum.
#[derive(Debug, Serialize)]
pub struct Outage {
    /// Its start.
    pub from: Time,
    /// Its length; if no leader follows, up to the last line that shows it.
    pub length: Span,
    /// Whether lines mark both ends. Otherwise it may be off by an election timeout or more.
    pub exact: bool,
    /// How `length` relates to the true length.
    pub bound: Bound,
    /// The leader before it.
    pub old_leader: Option<String>,
    /// The leader after it.
    pub new_leader: Option<String>,
    /// Number of campaigns in it.
    pub campaigns: usize,
    /// Whether the old leader's process went on, and could reach a quorum.
    pub needless: bool,
    /// Why it began.
    #[serde(flatten)]
    pub why: Explanation,
    /// What kept it going, if that was more than an election.
    pub kept_going_by: Option<Explanation>,
}

/// Campaigns of one member in a row, which elected nobody.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct Campaigns {
    /// The first.
    pub from: Time,
    /// The time up to the last.
    pub length: Span,
    /// Their number.
    pub count: usize,
    /// Who campaigned, and why.
    #[serde(flatten)]
    pub why: Explanation,
}

/// A period in which the leader took no writes.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct FailedWrites {
    /// When the first write that failed began to wait.
    pub from: Time,
    /// The time until the last one failed.
    pub length: Span,
    /// Whether writes still fail when the logs end.
    pub goes_on: bool,
    /// Who led, and why it took none.
    #[serde(flatten)]
    pub why: Explanation,
}

/// A cause with its evidence.
#[derive(Clone, Debug, Serialize)]
pub struct Explanation {
    /// The kind of cause.
    pub cause: Cause,
    /// How sure that is.
    pub certainty: Certainty,
    /// The member that it happened to.
    pub member: Option<String>,
    /// What happened, in a sentence.
    pub summary: String,
    /// For how long the member stalled or was down, if lines tell.
    pub lasted: Option<Span>,
    /// The log or metric that would decide, unless the cause is shown.
    pub to_decide: Option<String>,
    /// The lines that show it: complaints by their weight, others in the order of time.
    pub evidence: Vec<Evidence>,
}

/// A line of a log.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Evidence {
    /// Its file.
    pub file: String,
    /// Its number, from 1.
    pub line: u64,
    /// Its time. A line that has none gets that of the line before it, if there is one.
    pub time: Time,
    /// The member that wrote it.
    pub member: Option<String>,
    /// Its message, perhaps shortened.
    pub text: String,
}

/// All the trouble that has one cause.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct Finding {
    /// The cause in a few words.
    pub title: String,
    /// The members that it happened to.
    pub members: Vec<String>,
    /// Number of outages.
    pub outages: usize,
    /// Their total length.
    pub without_leader: Span,
    /// Number of campaigns in vain.
    pub campaigns_in_vain: usize,
    /// Total length of the periods with failed writes.
    pub without_writes: Span,
    /// Number of outages, rows of campaigns, periods with failed writes and absences of members; 1 if there
    /// are only complaints.
    pub cases: usize,
    /// Number of those that are as certain as the example.
    pub cases_as_certain: usize,
    /// The clearest case.
    pub example: Explanation,
    /// What to change.
    pub advice: Option<String>,
    /// Whether following the advice can lose data. The advice then says so.
    pub can_lose_data: bool,
    /// Whether the trouble goes on when the logs end.
    pub goes_on: bool,
    /// Whether lines show that it was fixed. It then has no advice.
    pub is_resolved: bool,
}

//! What can be asked of a server, whatever the implementation of Raft. Access rights are defined on these
//! functions.

use serde::Serialize;

listed! {
    /// What a message or an operator asks for.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
    #[serde(rename_all = "snake_case")]
    pub enum Function {
        /// A candidate requests a vote.
        RequestVote = 0,
        /// The reply to it.
        RequestVoteReply = 1,
        /// A server asks whether it would get a vote.
        PreVote = 2,
        /// The reply to it.
        PreVoteReply = 3,
        /// A leader sends entries.
        AppendEntries = 4,
        /// A leader sends a heartbeat: an AppendEntries without entries.
        Heartbeat = 5,
        /// The reply to either.
        AppendEntriesReply = 6,
        /// A leader sends its snapshot, or a part of it.
        InstallSnapshot = 7,
        /// The reply to it.
        InstallSnapshotReply = 8,
        /// A leader asks its successor to campaign at once.
        TimeoutNow = 9,
        /// A leader asks whether it still leads, for the sake of reads.
        Contact = 10,
        /// The reply to it.
        ContactReply = 11,
        /// A follower asks its leader for the read index.
        ReadIndex = 12,
        /// The reply to it.
        ReadIndexReply = 13,
        /// A client sends a command.
        Propose = 14,
        /// A client asks for a session.
        Register = 15,
        /// A client reads, and only the leader answers.
        Read = 16,
        /// A client reads, and followers answer too, after asking their leader.
        FollowerRead = 17,
        /// A client reads, and every server answers from its own state.
        LocalRead = 18,
        /// An operator asks for another leader.
        Transfer = 19,
        /// An operator asks for other members.
        ChangeMembership = 20,
    }
}

/// The kind of sender that may call a function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Caller {
    /// A node.
    Node,
    /// A client.
    Client,
    /// An operator at the machine itself, without a message.
    Operator,
}

/// Groups of functions that a fault can suppress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Traffic {
    /// Requests for votes, and the votes.
    Votes,
    /// Requests for pre-votes, and their answers.
    PreVotes,
    /// AppendEntries with entries.
    Entries,
    /// AppendEntries without.
    Heartbeats,
    /// Snapshots.
    Snapshots,
    /// The replies of followers to these three.
    Answers,
    /// Requests to succeed a leader.
    Handovers,
    /// Messages between servers about reads.
    Reads,
    /// Requests of clients.
    Requests,
}

impl Function {
    /// The group that it belongs to. Requests of operators have none.
    pub const fn traffic(self) -> Option<Traffic> {
        Some(match self {
            Self::RequestVote | Self::RequestVoteReply => Traffic::Votes,
            Self::PreVote | Self::PreVoteReply => Traffic::PreVotes,
            Self::AppendEntries => Traffic::Entries,
            Self::Heartbeat => Traffic::Heartbeats,
            Self::InstallSnapshot => Traffic::Snapshots,
            Self::AppendEntriesReply | Self::InstallSnapshotReply => Traffic::Answers,
            Self::TimeoutNow => Traffic::Handovers,
            Self::Contact | Self::ContactReply | Self::ReadIndex | Self::ReadIndexReply => Traffic::Reads,
            Self::Propose | Self::Register | Self::Read | Self::FollowerRead | Self::LocalRead => {
                Traffic::Requests
            }
            Self::Transfer | Self::ChangeMembership => return None,
        })
    }

    /// All functions, in the order of their numbers.
    pub const ALL: [Self; 21] = Self::VARIANTS;

    /// The kind of sender that may call it.
    pub const fn caller(self) -> Caller {
        match self {
            Self::Propose | Self::Register | Self::Read | Self::FollowerRead | Self::LocalRead => {
                Caller::Client
            }
            Self::Transfer | Self::ChangeMembership => Caller::Operator,
            _ => Caller::Node,
        }
    }

    /// Whether it carries bulk data that can wait: entries or a snapshot.
    pub const fn is_bulk(self) -> bool {
        matches!(self, Self::AppendEntries | Self::InstallSnapshot)
    }

    /// Its name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::RequestVote => "RequestVote",
            Self::RequestVoteReply => "RequestVoteReply",
            Self::PreVote => "PreVote",
            Self::PreVoteReply => "PreVoteReply",
            Self::AppendEntries => "AppendEntries",
            Self::Heartbeat => "Heartbeat",
            Self::AppendEntriesReply => "AppendEntriesReply",
            Self::InstallSnapshot => "InstallSnapshot",
            Self::InstallSnapshotReply => "InstallSnapshotReply",
            Self::TimeoutNow => "TimeoutNow",
            Self::Contact => "Contact",
            Self::ContactReply => "ContactReply",
            Self::ReadIndex => "ReadIndex",
            Self::ReadIndexReply => "ReadIndexReply",
            Self::Propose => "Propose",
            Self::Register => "Register",
            Self::Read => "Read",
            Self::FollowerRead => "FollowerRead",
            Self::LocalRead => "LocalRead",
            Self::Transfer => "Transfer",
            Self::ChangeMembership => "ChangeMembership",
        }
    }
}

//! The safety properties that checkers judge, and that scenarios may expect to be violated.

listed! {
    /// What is checked in every run, whether or not the scenario asks for it.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
    #[serde(rename_all = "snake_case")]
    pub enum Property {
        /// At most one leader in a term (Raft paper, figure 3).
        ElectionSafety,
        /// A node gives at most one vote in a term, across restarts.
        OneVote,
        /// A leader never overwrites or deletes entries of its own log (figure 3).
        LeaderAppendOnly,
        /// Two logs with an entry of the same index and term are the same up to there (figure 3).
        LogMatching,
        /// No two nodes commit or apply different entries at the same index (figure 3: State Machine Safety).
        CommittedChain,
        /// Until a node restarts, its commit index never decreases, and it applies every index once and in
        /// order.
        CommitOrder,
        /// An entry that was committed in some term is in the log of the leader of every later term (figure
        /// 3).
        LeaderCompleteness,
        /// A node does not forget a term or vote that it has sent, and its term never decreases.
        TermAndVote,
        /// Flushed data survives a crash.
        Recovery,
        /// A committed entry is durable on a quorum.
        DurableCommit,
        /// A write that was acknowledged to a client is never undone.
        AcknowledgedWrites,
        /// A client's operation takes effect at most once, however often it is repeated, and by the same
        /// entry on all nodes (thesis, section 6.3). Examined where clients may repeat commands.
        ExactlyOnce,
        /// The operations on each key can be put in an order in which each finds what the one before it has
        /// left, and none comes after one that began only when it was over. Examined where there are clients.
        Linearizability,
        /// A node accepts no message that its sender may never send: from a client posing as a node, a node
        /// posing as a client, or an unknown machine. Examined where there are such messages.
        Access,
        /// A guest implementation does not panic. Reported only if it does. A panic of Squall's own Raft ends
        /// the run.
        SoundImplementation,
        /// A node goes by the members that its log and its snapshot name, and a snapshot names those as of
        /// its last entry (thesis, section 4.1). Reported only where members change.
        Members,
    }
}

impl Property {
    /// All properties, in the order of reports.
    pub const ALL: [Self; 16] = Self::VARIANTS;

    /// Its name in reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ElectionSafety => "election safety",
            Self::OneVote => "one vote",
            Self::LeaderAppendOnly => "leader append-only",
            Self::LogMatching => "log matching",
            Self::CommittedChain => "committed chain",
            Self::CommitOrder => "commit order",
            Self::LeaderCompleteness => "leader completeness",
            Self::TermAndVote => "term and vote",
            Self::Recovery => "recovery",
            Self::DurableCommit => "durable commit",
            Self::AcknowledgedWrites => "acknowledged writes",
            Self::ExactlyOnce => "exactly once",
            Self::Linearizability => "linearizability",
            Self::Access => "access",
            Self::SoundImplementation => "sound implementation",
            Self::Members => "members",
        }
    }

    /// What it demands, in one line.
    pub const fn about(self) -> &'static str {
        match self {
            Self::ElectionSafety => "a term has at most one leader",
            Self::OneVote => "a node votes once in a term",
            Self::LeaderAppendOnly => "leaders only append to their logs",
            Self::LogMatching => "equal index and term, equal logs",
            Self::CommittedChain => "same entries (State Machine Safety)",
            Self::CommitOrder => "nodes commit and apply in order",
            Self::LeaderCompleteness => "leaders have all committed entries",
            Self::TermAndVote => "no term or vote sent is forgotten",
            Self::Recovery => "flushed data survives a crash",
            Self::DurableCommit => "commits are durable on a quorum",
            Self::AcknowledgedWrites => "no acknowledged write is lost",
            Self::ExactlyOnce => "no operation takes effect twice",
            Self::Linearizability => "operations on a key have an order",
            Self::Access => "forbidden messages are rejected",
            Self::SoundImplementation => "the software under test does not panic",
            Self::Members => "members follow log and snapshot",
        }
    }
}

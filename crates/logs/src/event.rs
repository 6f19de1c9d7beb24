//! What a line of a log says, in words that all systems share.

use crate::time::{SECOND, Span, Time};

/// The number of an id, address or name. In a cluster that is being judged, the number of a member.
pub(crate) type Id = usize;

/// What a member logged. "The peer" is [`Event::peer`]. The facts of one line happen in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fact {
    /// It wrote some line, so its process ran.
    Alive,
    /// Its process started.
    Started,
    /// The peer is a name or an address of its own.
    Named,
    /// It started with this interval of heartbeats.
    Heartbeat(Span),
    /// It started with this election timeout.
    ElectionTimeout(Span),
    /// It listens for peers on a loopback address, but advertises another one.
    ListensOnLoopback,
    /// It started with the id of the peer, which is another machine.
    Copied,
    /// It has this many voters in its configuration. The next two facts list the members of that.
    Configured(usize),
    /// The peer votes.
    Voter,
    /// The peer is a member without a vote.
    Nonvoter,
    /// It made a new Vault, with a Raft that ran only for that.
    Initialised,
    /// It began to replace its configuration with that in `peers.json`.
    Recovering,
    /// It is sealed, so its Raft does not run.
    Sealed,
    /// It was unsealed.
    Unsealed,
    /// It began to shut down.
    Stopping,
    /// It got a signal to stop. The line has no time, so the shutdown begins only with a later one.
    Signalled,
    /// It hit an error that ends the process, or its supervisor saw the process end.
    Fatal,
    /// It panicked, at some time after this one: the line has no time of its own.
    Panicked,
    /// It refused to start, at some time after this one.
    StartFailed,
    /// It was removed from the cluster.
    Removed,
    /// It won an election in a cluster of its own, beside the one that is judged.
    Strayed,
    /// An alarm was cleared.
    Disarmed,
    /// Its election timer ran out. Only HashiCorp's Raft logs this apart from the campaign.
    TimedOut,
    /// It knows no leader.
    Leaderless,
    /// It gave up on the peer as its leader.
    Lost,
    /// It began to campaign for this term, with or without pre-vote.
    Campaigned(u64),
    /// It asked the peer for its vote.
    Asked,
    /// It voted for the peer in this term.
    Voted(u64),
    /// It received the peer's vote in this term.
    Counted(u64),
    /// It refused the peer a vote, since it still had a leader.
    Refused,
    /// It became leader.
    Won(Option<u64>),
    /// It won with this many votes, which is the quorum.
    Tally(usize),
    /// It learned that the peer leads in this term.
    Follows(u64),
    /// Gossip told it that the peer has become leader.
    Announced,
    /// It became a follower.
    Follower(Option<u64>),
    /// It takes the peer for the leader, since an unknown time.
    Believes,
    /// The peer, which does not claim to lead, has a higher term than this one.
    Overtaken(Option<u64>),
    /// As leader, it heard no quorum and stepped down.
    NoQuorum,
    /// As leader, it began to hand over to the peer.
    Transfers,
    /// The peer handed over to it.
    TakesOver,
    /// A sync of its log ended after this time.
    SlowSync(Span),
    /// As leader, it sent a heartbeat this much too late.
    LateHeartbeat(Span),
    /// As leader, it has not heard the peer for this time.
    Unheard(Span),
    /// The peer's machine closed or refused a connection.
    Closed,
    /// A connection to the peer timed out, or found no route.
    Unreachable,
    /// The peer's name did not resolve.
    Unresolved,
    /// A connection to the peer failed in another way, such as in its handshake.
    Unconnected,
    /// It has a working connection to the peer.
    Reached,
    /// A write gave up waiting for room in the leader's queue.
    WriteTimedOut,
    /// A write, a read round or a health check failed, after at most this time.
    RequestFailed(Span),
    /// A request that it passed on to the leader failed.
    ForwardFailed,
    /// A write succeeded. Only slow ones are logged, and the one by which etcd publishes a member.
    Written,
    /// It began to receive a snapshot from the peer.
    ReceivingSnapshot,
    /// It has received a snapshot from the peer, which took this time. Older releases log none.
    ReceivedSnapshot(Span),
    /// It measured that the peer's clock differs by this time.
    Drift(Span),
    /// It began the run of complaints with this number.
    Complained(usize),
}

impl Fact {
    /// The fact behind the text of an error of a connection, if there is one.
    pub(crate) fn of_connection(error: &str) -> Option<Self> {
        let has = |words: &[&str]| words.iter().any(|word| error.contains(word));
        if has(&["context canceled", "closed network", "closed response", "stopped", "shutdown"]) {
            // The member itself has closed it.
            None
        } else if has(&["lookup "]) {
            // The rest of the error is about the resolver.
            Some(Self::Unresolved)
        } else if has(&["connection refused", "connection reset", "EOF", "broken pipe", "actively refused"]) {
            Some(Self::Closed)
        } else if has(&[
            "i/o timeout",
            "i/o deadline",
            "no route to host",
            "unreachable",
            "timed out",
            "deadline exceeded",
        ]) {
            Some(Self::Unreachable)
        } else {
            Some(Self::Unconnected)
        }
    }

    /// Whether it matters only near an election. Such lines come in floods.
    pub(crate) const fn is_background(self) -> bool {
        matches!(self, Self::Alive | Self::Leaderless | Self::LateHeartbeat(_) | Self::Drift(_))
            || matches!(self, Self::Asked | Self::RequestFailed(_) | Self::ForwardFailed | Self::Written)
            || self.is_failed_connection()
    }

    pub(crate) const fn is_failed_connection(self) -> bool {
        matches!(self, Self::Closed | Self::Unreachable | Self::Unconnected | Self::Unresolved)
    }

    /// Whether it only tells who is who, and how a member is set up.
    pub(crate) const fn is_introduction(self) -> bool {
        matches!(self, Self::Named | Self::Configured(_) | Self::Voter | Self::Nonvoter)
            || matches!(self, Self::Heartbeat(_) | Self::ElectionTimeout(_) | Self::ListensOnLoopback)
    }

    /// Whether it shows that the member works together with a quorum.
    pub(crate) const fn is_cooperation(self) -> bool {
        matches!(self, Self::Won(_) | Self::Follows(_) | Self::Announced | Self::Believes)
    }

    pub(crate) const fn term(self) -> Option<u64> {
        match self {
            Self::Campaigned(term) | Self::Voted(term) | Self::Counted(term) | Self::Follows(term) => {
                Some(term)
            }
            Self::Won(term) | Self::Follower(term) => term,
            _ => None,
        }
    }

    pub(crate) const fn is_campaign(self) -> bool {
        matches!(self, Self::Campaigned(_))
    }
}

/// A fact with its time and place.
#[derive(Clone, Debug)]
pub(crate) struct Event {
    pub(crate) time: Time,
    /// Whether the line has only whole seconds.
    pub(crate) coarse: bool,
    pub(crate) fact: Fact,
    /// Whose log it is.
    pub(crate) own: Option<Id>,
    pub(crate) peer: Option<Id>,
    pub(crate) stream: usize,
    pub(crate) line: u64,
    /// Its place among the events of its stream. In a sorted history, among all events.
    pub(crate) position: u64,
    pub(crate) text: Box<str>,
}

impl Event {
    /// The latest time at which it can have happened.
    pub(crate) fn latest(&self) -> Time {
        if self.coarse { Time(self.time.0.div_euclid(SECOND.0) * SECOND.0) + SECOND } else { self.time }
    }

    pub(crate) const fn is_same_line(&self, other: &Self) -> bool {
        self.stream == other.stream && self.line == other.line
    }

    /// Whether systemd ends the process here, because it did not get ready in time. The line begins with
    /// the phase, such as `start` or `start-post`.
    pub(crate) fn is_start_timeout(&self) -> bool {
        self.fact == Fact::Fatal && self.text.contains(" operation timed out")
    }

    pub(crate) fn is_by(&self, member: Id) -> bool {
        self.own == Some(member)
    }

    pub(crate) fn is_about(&self, member: Id) -> bool {
        self.peer == Some(member)
    }
}

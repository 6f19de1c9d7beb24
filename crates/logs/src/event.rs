//! What a line of a log says, in words that all systems share.

use crate::time::{SECOND, Span, Time};

/// The number of an id, address or name. In a cluster that is being judged, the number of a member.
pub(crate) type Id = usize;

/// What a member logged. "The peer" is [`Event::peer`]. The facts of one line happen in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fact {
    /// It wrote some line, so its process ran. A peer is another member that the line names.
    Alive,
    /// Its process started.
    Started,
    /// Its name is that of the peer.
    Named,
    /// It began to shut down.
    Stopping,
    /// It hit an error that ends the process.
    Fatal,
    /// It was removed from the cluster.
    Removed,
    /// Its election timer ran out. Only HashiCorp's Raft logs this apart from the campaign.
    TimedOut,
    /// It gave up on the peer as its leader.
    Lost,
    /// It began to campaign for this term, with or without pre-vote.
    Campaigned(u64),
    /// It voted for the peer in this term.
    Voted(u64),
    /// It received the peer's vote in this term.
    Counted(u64),
    /// It refused the peer a vote, since it still had a leader.
    Refused,
    /// It became leader.
    Won(Option<u64>),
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
    /// A write gave up waiting for room in the leader's queue.
    WriteTimedOut,
    /// It measured that the peer's clock differs by this time.
    Drift(Span),
}

impl Fact {
    /// The fact behind the text of an error of a connection, if there is one.
    pub(crate) fn of_connection(error: &str) -> Option<Self> {
        let has = |words: &[&str]| words.iter().any(|word| error.contains(word));
        if has(&["connection refused", "connection reset", "EOF", "broken pipe", "actively refused"]) {
            Some(Self::Closed)
        } else {
            has(&["i/o timeout", "i/o deadline", "no route to host", "unreachable", "timed out"])
                .then_some(Self::Unreachable)
        }
    }

    /// Whether it matters only near an election. Such lines come in floods.
    pub(crate) const fn is_background(self) -> bool {
        matches!(
            self,
            Self::Alive | Self::LateHeartbeat(_) | Self::Closed | Self::Unreachable | Self::Drift(_)
        )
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
    /// Orders the events of a stream that have the same time.
    pub(crate) position: u64,
    pub(crate) text: Box<str>,
}

impl Event {
    /// The latest time at which it can have happened.
    pub(crate) fn latest(&self) -> Time {
        if self.coarse { Time(self.time.0.div_euclid(SECOND.0) * SECOND.0) + SECOND } else { self.time }
    }

    pub(crate) fn is_by(&self, member: Id) -> bool {
        self.own == Some(member)
    }

    pub(crate) fn is_about(&self, member: Id) -> bool {
        self.peer == Some(member)
    }
}

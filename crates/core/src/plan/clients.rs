//! The load: who begins which operations when, and how they are retried.

use super::{Breaker, Plan};
use crate::ids::{Address, ClientId, NodeId, NodeSet};
use crate::rng::Rate;
use crate::time::{Duration, Time};
use std::num::NonZeroU32;

/// The load on the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clients {
    /// Number of clients.
    pub count: u32,
    /// They begin no operation before this time.
    pub start: Time,
    /// When each client begins its operations.
    pub arrival: Arrival,
    /// Whether they begin no operations but the `requests`, whatever `arrival` says. A scenario writes this
    /// as `arrival: Scripted`.
    pub only_requests: bool,
    /// The shares of puts, gets and compare-and-sets.
    pub mix: Mix,
    /// The share of puts that delete their key instead.
    pub deletes: Rate,
    /// Number of keys, which all clients share.
    pub keys: u32,
    /// Length of a value, at least 8 bytes.
    pub value_bytes: u32,
    /// Time after which a client gives an operation up, with all its retries.
    pub timeout: Duration,
    /// The time within which an operation has to succeed to count as service; `None` for one second. It does
    /// not affect a run.
    pub deadline: Option<Duration>,
    /// Waits and limits for retries.
    pub backoff: Backoff,
    /// Time after which a client without an answer asks another node; `None` if it waits until `timeout`.
    /// Without sessions the operation may then take effect twice.
    pub retry_after: Option<Duration>,
    /// Whether a client asks another node when the leader is busy.
    pub leave_busy: bool,
    /// Whether clients ask the current members, unless their group names nodes.
    pub discover_members: bool,
    /// Sessions, with which an operation takes effect once however often it is sent.
    pub sessions: Option<Sessions>,
    /// Circuit breakers of clients: a node that does not answer gets no requests for a while.
    pub breaker: Option<Breaker>,
    /// Groups of clients. They take the clients in order, from the first; the rest belong to none.
    pub groups: Vec<ClientGroup>,
    /// The clients beside these nodes have links of their own, which faults of the nodes' links don't hit.
    pub own_links: NodeSet,
    /// Operations that the first client begins at given times, besides its load.
    pub requests: Vec<Request>,
}

impl Clients {
    /// One client that only puts, to one key, and has all options off.
    pub const fn plain(arrival: Arrival, timeout: Duration, backoff: Backoff) -> Self {
        Self {
            count: 1,
            start: Time::ZERO,
            arrival,
            only_requests: false,
            mix: Mix { put: 1 << 32, get: 0, cas: 0 },
            deletes: Rate::ZERO,
            keys: 1,
            value_bytes: 8,
            timeout,
            deadline: None,
            backoff,
            retry_after: None,
            leave_busy: false,
            discover_members: false,
            sessions: None,
            breaker: None,
            groups: Vec::new(),
            own_links: NodeSet::EMPTY,
            requests: Vec::new(),
        }
    }

    /// Whether clients may send an operation twice.
    pub fn repeat(&self) -> bool {
        self.retry_after.is_some() || self.sessions.is_some()
    }
}

/// The settings of the clients, with the values that hold for a plan without any.
impl Plan {
    /// The clients, if they begin operations besides the scripted requests.
    pub fn load(&self) -> Option<&Clients> {
        self.clients.as_ref().filter(|clients| !clients.only_requests)
    }

    /// When the clients start.
    pub fn clients_start(&self) -> Time {
        self.clients.as_ref().map_or(Time::ZERO, |clients| clients.start)
    }

    /// The [deadline](Clients::deadline) of operations, if the scenario sets one.
    pub fn deadline(&self) -> Option<Duration> {
        self.clients.as_ref()?.deadline
    }

    /// The scripted requests.
    pub fn requests(&self) -> &[Request] {
        self.clients.as_ref().map_or(&[], |clients| &clients.requests)
    }

    /// The groups of clients.
    pub fn groups(&self) -> &[ClientGroup] {
        self.clients.as_ref().map_or(&[], |clients| &clients.groups)
    }

    /// The groups of clients, for changing them.
    pub fn groups_mut(&mut self) -> &mut [ClientGroup] {
        self.clients.as_mut().map_or(&mut [], |clients| &mut clients.groups)
    }

    /// Changes the clients, if there are any.
    pub fn change_clients(&mut self, change: impl FnOnce(&mut Clients)) {
        if let Some(clients) = &mut self.clients {
            change(clients);
        }
    }

    /// The clients that belong to a group, each with it.
    pub fn grouped_clients(&self) -> impl Iterator<Item = (ClientId, &ClientGroup)> {
        let groups = self.groups().iter().flat_map(|group| (0..group.count).map(move |_| group));
        (1..).map(ClientId).zip(groups)
    }

    /// Whether a group of clients accepts reads that are out of date.
    pub fn has_local_readers(&self) -> bool {
        self.groups().iter().any(|group| group.local_reads)
    }

    /// The links of clients that run along the link between these nodes, except for clients beside the
    /// `spared` nodes.
    pub(crate) fn client_links_along(
        &self,
        from: NodeId,
        to: NodeId,
        spared: NodeSet,
    ) -> impl Iterator<Item = (Address, Address)> {
        self.grouped_clients().filter_map(move |(client, group)| match group.beside? {
            site if spared.contains(site) => None,
            site if site == from => Some((client.into(), to.into())),
            site if site == to => Some((from.into(), client.into())),
            _ => None,
        })
    }
}

/// Clients that differ from the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientGroup {
    /// Its name, for expectations.
    pub name: GroupName,
    /// Number of clients.
    pub count: u32,
    /// The only nodes that they ask; `None` for all.
    pub nodes: Option<NodeSet>,
    /// The node whose links to the other nodes they share, if any.
    pub beside: Option<NodeId>,
    /// Their own shares of operations, if any.
    pub mix: Option<Mix>,
    /// Whether any node answers their reads from its own state.
    pub local_reads: bool,
}

/// The name of a group of clients. It is interned, so that expectations can be copied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupName(&'static str);

impl GroupName {
    /// Interns a name.
    pub fn new(name: &str) -> Self {
        Self(crate::ids::intern::kept(name.as_bytes()))
    }

    /// The name.
    pub const fn as_str(self) -> &'static str {
        self.0
    }
}

/// An operation that the first client begins at a given time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Request {
    /// When it begins.
    pub at: Time,
    /// The node that is asked first.
    pub node: NodeId,
    /// Its key, from 0.
    pub key: u32,
    /// Whether it reads. Otherwise it writes the number of the operation, as all puts do.
    pub reads: bool,
}

impl Request {
    /// A write of a key.
    pub const fn put(at: Time, node: NodeId, key: u32) -> Self {
        Self { at, node, key, reads: false }
    }

    /// A read of a key.
    pub const fn get(at: Time, node: NodeId, key: u32) -> Self {
        Self { at, node, key, reads: true }
    }
}

/// Client sessions (Raft thesis, section 6.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sessions {
    /// Maximum number of sessions, at least 1. One more drops the session that was unused for longest.
    pub most: u32,
}

/// When operations begin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Arrival {
    /// By a Poisson process, whether or not earlier operations have ended.
    OpenLoop {
        /// The mean time between two operations of one client.
        mean: Duration,
    },
    /// Each client begins an operation some time after its last one has ended.
    ClosedLoop {
        /// The time between the two.
        think: Duration,
    },
}

/// The shares of the kinds of operations, in parts of 2^32. They add up to 2^32.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mix {
    /// Writes.
    pub put: u64,
    /// Reads.
    pub get: u64,
    /// Compare-and-sets.
    pub cas: u64,
}

/// Exponential backoff: the wait after the n-th refusal in a row is `base * 2^(n-1)`, but at most `cap`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    /// The wait after the first refusal.
    pub base: Duration,
    /// The maximum wait.
    pub cap: Duration,
    /// Randomness, so that clients don't all retry at once.
    pub jitter: Jitter,
    /// Whether a client also waits after a call without an answer.
    pub after_silence: bool,
    /// Maximum number of attempts for an operation, if limited. Following a hint at the leader is no new
    /// attempt.
    pub attempts: Option<NonZeroU32>,
    /// A budget for retries, if limited.
    pub budget: Option<Budget>,
}

/// A token bucket for retries, which starts full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// Tokens added by each new operation: the maximum number of retries for each operation in the long run.
    pub ratio: Rate,
    /// Maximum number of tokens.
    pub burst: u32,
}

/// How a wait is randomised.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Jitter {
    /// Not at all.
    NoJitter,
    /// Uniform between 0 and the whole wait.
    Full,
    /// Uniform between half and the whole wait.
    Equal,
    /// Uniform between the base and three times the last wait, but at most the cap.
    Decorrelated,
}

//! Newtypes for everything that is counted or numbered, so that a term can't be used as an index.
//!
//! Sets of nodes are bit sets of up to 255 nodes, so that quorums take a few bit operations.

pub(crate) mod intern;

use serde::Serialize;
use std::fmt;
use std::num::NonZeroU64;

macro_rules! counter {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
        pub struct $name(pub u64);
        impl $name {
            /// The value before the first one.
            pub const ZERO: Self = Self(0);
            /// The next value.
            pub const fn next(self) -> Self {
                Self(self.0 + 1)
            }
        }
        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

counter! {
    /// A Raft term (Raft paper, section 5.1). Terms start at 1; 0 is before the first election.
    Term
}
counter! {
    /// The position of an entry in the log. The first entry has index 1; 0 is before it.
    Index
}
counter! {
    /// A write to a node's disk, numbered by its replica from 1. Writes become durable in order.
    WriteId
}
counter! {
    /// A client's request to a node, as numbered by that node's host.
    RequestId
}
counter! {
    /// A remote procedure call, numbered by the caller. The reply carries the same number.
    CallId
}
counter! {
    /// An operation of a client, unique in a run.
    OperationId
}
counter! {
    /// A client's session: the index of the entry that opened it (Raft thesis, section 6.3).
    SessionId
}
counter! {
    /// A command's number within its session, counted by the client from 1.
    Serial
}
counter! {
    /// The number of times a host has been started, from 1. It distinguishes what belongs to an earlier
    /// start.
    Epoch
}

impl Index {
    /// The index before this one. 0 stays 0.
    pub const fn previous(self) -> Self {
        Self(self.0.saturating_sub(1))
    }
}

/// A client's command. It keeps this id however often it is repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct CommandId {
    /// The session.
    pub session: SessionId,
    /// Its number in that session.
    pub serial: Serial,
}

impl fmt::Display for CommandId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of session {}", self.serial, self.session)
    }
}

/// A node, numbered from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct NodeId(pub u32);

impl NodeId {
    /// Its index in a vector of all nodes.
    pub const fn slot(self) -> usize {
        self.0 as usize - 1
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// A set of nodes, with numbers up to 255.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct NodeSet([u64; 4]);

impl NodeSet {
    /// The empty set.
    pub const EMPTY: Self = Self([0; 4]);

    /// Whether this node is in the set. Its number may be any, such as one from a corrupted message.
    pub const fn contains(self, node: NodeId) -> bool {
        node.0 <= 255 && self.0[node.0 as usize / 64] >> (node.0 % 64) & 1 == 1
    }

    /// Adds a node.
    ///
    /// # Panics
    /// If its number is above 255.
    pub const fn insert(&mut self, node: NodeId) {
        self.0[node.0 as usize / 64] |= 1 << (node.0 % 64);
    }

    /// The number of nodes.
    pub const fn len(self) -> u32 {
        self.0[0].count_ones() + self.0[1].count_ones() + self.0[2].count_ones() + self.0[3].count_ones()
    }

    /// Whether the set is empty.
    pub const fn is_empty(self) -> bool {
        let [a, b, c, d] = self.0;
        a | b | c | d == 0
    }

    /// Removes a node.
    ///
    /// # Panics
    /// If its number is above 255.
    pub const fn remove(&mut self, node: NodeId) {
        self.0[node.0 as usize / 64] &= !(1 << (node.0 % 64));
    }

    /// The nodes in either set.
    pub const fn union(self, other: Self) -> Self {
        let ([a, b, c, d], [e, f, g, h]) = (self.0, other.0);
        Self([a | e, b | f, c | g, d | h])
    }

    /// The nodes in both sets.
    pub const fn intersection(self, other: Self) -> Self {
        let ([a, b, c, d], [e, f, g, h]) = (self.0, other.0);
        Self([a & e, b & f, c & g, d & h])
    }

    /// The nodes, in ascending order.
    pub fn iter(self) -> impl Iterator<Item = NodeId> {
        let (mut left, mut word) = (self.0, 0);
        std::iter::from_fn(move || {
            while *left.get(word)? == 0 {
                word += 1;
            }
            let bit = left[word].trailing_zeros();
            left[word] &= left[word] - 1;
            Some(NodeId(word as u32 * 64 + bit))
        })
    }

    /// The set as bits: bit n of the four words together is node n.
    pub const fn words(self) -> [u64; 4] {
        self.0
    }
}

impl FromIterator<NodeId> for NodeSet {
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> Self {
        let mut set = Self::EMPTY;
        nodes.into_iter().for_each(|node| set.insert(node));
        set
    }
}

impl fmt::Display for NodeSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<String> = self.iter().map(|node| node.to_string()).collect();
        f.pad(&names.join(" "))
    }
}

impl Serialize for NodeSet {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.iter())
    }
}

/// A client, numbered from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct ClientId(pub u32);

impl ClientId {
    /// Its index in a vector of all clients.
    pub const fn slot(self) -> usize {
        self.0 as usize - 1
    }
}

impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "c{}", self.0)
    }
}

/// A node, a client, or the world itself: the sender or receiver of a message, or the subject of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address(u32);

impl Address {
    /// The world, which faults happen to. No message goes there.
    pub const WORLD: Self = Self(0);
    const FIRST_CLIENT: u32 = 1 << 16;

    /// The source of floods of requests: many clients that don't wait for answers. Messages to it leave the
    /// simulation.
    pub const CROWD: Self = Self(Self::FIRST_CLIENT);

    /// The address of a node.
    pub const fn node(node: NodeId) -> Self {
        Self(node.0)
    }
    /// The address of a client.
    pub const fn client(client: ClientId) -> Self {
        Self(Self::FIRST_CLIENT + client.0)
    }
    /// The node with this address, if it is a node's.
    pub const fn as_node(self) -> Option<NodeId> {
        // One comparison for both ends of the range.
        if self.0.wrapping_sub(1) < Self::FIRST_CLIENT - 1 { Some(NodeId(self.0)) } else { None }
    }
    /// The client with this address, if it is a client's.
    pub const fn as_client(self) -> Option<ClientId> {
        if self.0 > Self::FIRST_CLIENT { Some(ClientId(self.0 - Self::FIRST_CLIENT)) } else { None }
    }
    /// Whether this is the address of a client or of the crowd.
    pub const fn asks_as_client(self) -> bool {
        self.0 >= Self::FIRST_CLIENT
    }
    /// The address as it is encoded in a message.
    pub const fn to_wire(self) -> u32 {
        self.0
    }
    /// Decodes an address. Any number is valid, whether or not such a machine exists.
    pub const fn from_wire(wire: u32) -> Self {
        Self(wire)
    }
}

impl From<NodeId> for Address {
    fn from(node: NodeId) -> Self {
        Self::node(node)
    }
}

impl From<ClientId> for Address {
    fn from(client: ClientId) -> Self {
        Self::client(client)
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.as_node(), self.as_client()) {
            (Some(node), _) => node.fmt(f),
            (_, Some(client)) => client.fmt(f),
            _ if *self == Self::CROWD => f.pad("flood"),
            _ => f.pad("world"),
        }
    }
}

impl Serialize for Address {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// The number of a record, from 1 in the order of their creation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct RecordId(pub NonZeroU64);

impl fmt::Display for RecordId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{}", self.0)
    }
}

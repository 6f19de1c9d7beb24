//! Notes of replicas. Like hindrances they are no records, and stay outside the digest.

use crate::ids::{NodeId, RecordId};
use crate::replica::Topic;
use crate::time::Time;

/// Something that a replica noted during a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Note<'a> {
    /// The node of the replica.
    pub node: NodeId,
    /// The time of the step.
    pub time: Time,
    /// The event that began the step, or else the latest record; for an acknowledgement always that.
    pub record: RecordId,
    /// Its subject.
    pub topic: Topic,
    /// Its text, which may be any bytes.
    pub text: &'a [u8],
}

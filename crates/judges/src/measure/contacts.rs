//! When a leader was last in contact with each follower, and with a quorum.
//!
//! Contact takes a message in each direction. Otherwise one stray heartbeat would redeem a leader that loses
//! nearly all messages.

use squall_core::ids::NodeId;
use squall_core::replica::Members;
use squall_core::time::Time;

/// The way that a message took.
#[derive(Clone, Copy, Debug)]
pub(super) enum Direction {
    ToFollower,
    ToLeader,
}

/// For each node and [`Direction`], when the last message between it and its leader was accepted.
#[derive(Clone, Debug)]
pub(super) struct Contacts(Vec<[Time; 2]>);

impl Contacts {
    pub(super) fn new(nodes: u32) -> Self {
        Self(vec![[Time::ZERO; 2]; nodes as usize])
    }

    /// When the last message in this direction was accepted.
    #[inline(always)]
    pub(super) fn last_message(&mut self, follower: NodeId, direction: Direction) -> &mut Time {
        &mut self.0[follower.slot()][direction as usize]
    }

    /// The latest time since which a leader has been in contact with a quorum; `now` if it is one alone.
    pub(super) fn with_quorum(&self, leader: NodeId, members: &Members, now: Time) -> Time {
        let contacts = (1..).map(NodeId).zip(self.0.iter().map(|[there, back]| *there.min(back)));

        let mut latest = Time::ZERO;
        for time in contacts.clone().map(|(_, time)| time).chain([now]) {
            let followers = contacts.clone().filter(|(_, contact)| *contact >= time).map(|(node, _)| node);
            if time > latest && members.is_quorum(followers.chain([leader]).collect()) {
                latest = time;
            }
        }
        latest
    }
}

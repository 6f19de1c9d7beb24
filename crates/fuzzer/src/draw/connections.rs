//! Draws the defences of connections between nodes: the backoff before a reconnection, and send queues.
//!
//! A profile has no ranges for them. They come with the other defences, in profiles that give circuit
//! breakers to most leaders and to most clients.

use super::streams::Streams;
use crate::liveness_bounds::owed_after_settling::may_accept_forgeries;
use squall_core::plan::{Between, Plan, Profile};
use squall_core::rng::Rate;
use squall_core::time::Duration;

/// Each of the two defences is in one out of this many runs that can have it.
const DEFENDED_ONE_IN: u64 = 4;

/// A node's wait after its first failure to reach a peer, and the cap on its waits.
const FIRST_WAIT: Between<Duration> =
    Between { least: Duration::from_millis(10), most: Duration::from_millis(100) };
const LONGEST_WAIT: Between<Duration> =
    Between { least: Duration::from_millis(100), most: Duration::from_millis(500) };

/// The number of open calls that fill a send queue.
const SEND_QUEUE: Between<u32> = Between { least: 2, most: 16 };

/// Adds these defences to a plan that has all its faults.
pub(super) fn draw(streams: &Streams<'_>, profile: &Profile, plan: &mut Plan) {
    let is_most = |share: Rate| share.as_f64() > 0.5;
    let tests_defences = is_most(profile.cluster.breakers)
        && profile.clients.as_ref().is_some_and(|clients| is_most(clients.breakers));
    if !tests_defences {
        return;
    }

    if streams.one_in("reconnect backoff", DEFENDED_ONE_IN) {
        let first = streams.duration("first reconnect wait", FIRST_WAIT);
        let longest = streams.duration("longest reconnect wait", LONGEST_WAIT);
        plan.cluster.rpc.reconnect_backoff = Some((first, longest));
    }

    // A run with send queues owes no recovery, so only runs that owe none anyway get them.
    if may_accept_forgeries(plan) && streams.one_in("send queues", DEFENDED_ONE_IN) {
        plan.cluster.rpc.send_queue = Some(streams.number("send queue", SEND_QUEUE));
    }
}

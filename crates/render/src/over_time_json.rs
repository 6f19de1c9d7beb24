//! The data of a run's charts as JSON.

use super::over_time::spans;
use serde::Serialize;
use squall_judges::{Lane, State, Summary, Timelines};
use std::collections::BTreeMap;

/// Roles and client operations over time.
#[derive(Serialize)]
pub(super) struct OverTime {
    nodes: Vec<Node>,
    /// Length of each part of `service`.
    part_ns: u64,
    service: Vec<Part>,
}

/// A node throughout a run.
#[derive(Serialize)]
struct Node {
    node: u32,
    /// Time in each role.
    as_ns: BTreeMap<&'static str, u64>,
    /// Number of short stretches that are left out; those before them are extended.
    left_out: u64,
    stretches: Vec<Was>,
}

#[derive(Serialize)]
struct Was {
    from_ns: u64,
    to_ns: u64,
    was: &'static str,
}

/// The client operations that ended in a part of a run.
#[derive(Serialize)]
struct Part {
    from_ns: u64,
    done: u64,
    failed: u64,
    latency_ns: Option<Summary>,
}

impl OverTime {
    pub(super) fn new(timelines: &Timelines) -> Self {
        let part = |(from_ns, _, bucket): (u64, u64, &squall_judges::Bucket)| Part {
            from_ns,
            done: bucket.done,
            failed: bucket.failed,
            latency_ns: bucket.latency,
        };
        Self {
            nodes: timelines.lanes.iter().map(Node::new).collect(),
            part_ns: timelines.bucket.nanos(),
            service: spans(timelines).map(part).collect(),
        }
    }
}

impl Node {
    fn new(lane: &Lane) -> Self {
        let times = State::ALL.iter().zip(lane.times);
        let stretches = lane.stretches.iter();
        Self {
            node: lane.node.0,
            as_ns: times.map(|(state, time)| (state.name(), time.nanos())).collect(),
            left_out: lane.left_out,
            stretches: stretches
                .map(|it| Was { from_ns: it.from.nanos(), to_ns: it.to.nanos(), was: it.state.name() })
                .collect(),
        }
    }
}

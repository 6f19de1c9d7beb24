//! Corrupted messages that a checksum does not detect, in whole runs. With a checksum of eight bits this
//! happens often enough to be seen.

use crate::plan::plain::plain;
use crate::plan::{Action, Arrival, Clients, Corruption, End, Fault, Plan, Shape, Start};
use crate::raft::RaftSoftware;
use crate::rng::Rate;
use crate::time::{Duration, Time};
use crate::trace::{Body, Record, Rejection};
use crate::world::World;
use std::collections::BTreeSet;

/// The records of a cluster in which every third message is corrupted in this way, except in the last second.
fn records(kind: Corruption, seed: u64) -> Vec<Record> {
    let plan = plain(5);
    let clients = plan.clients.clone().map(|clients| Clients {
        count: 3,
        arrival: Arrival::OpenLoop { mean: Duration::from_millis(10) },
        ..clients
    });
    let corruption = Fault {
        id: None,
        start: Start::At(Time::ZERO),
        spread: Duration::ZERO,
        end: End::Until(Time::ZERO + Duration::from_secs(8)),
        action: Action::Corrupt {
            links: Shape::Keep(Vec::new()),
            rate: Rate::new(0.3).expect("a rate"),
            kind,
            clients: false,
        },
        refused: false,
    };
    let plan = Plan { duration: Duration::from_secs(9), clients, faults: vec![corruption], ..plan };
    let mut records = Vec::new();
    let mut world = World::new(&plan, &RaftSoftware, seed, &mut records);
    world.weaken_tags();
    world.run();
    records
}

/// What became of the corrupted messages of a run.
#[derive(Default)]
struct Fates {
    changed: usize,
    /// Rejected because of the checksum.
    detected: usize,
    /// Rejected by another check: too short, of a wrong length, or implausible.
    implausible: usize,
    believed: usize,
}

impl Fates {
    fn new(records: &[Record]) -> Self {
        let mut fates = Self::default();
        let caused =
            |cause: Option<_>, among: &BTreeSet<_>| cause.is_some_and(|cause| among.contains(&cause));
        let (mut sent, mut arrived) = (BTreeSet::new(), BTreeSet::new());
        for record in records {
            match record.body {
                Body::Corrupted { .. } => {
                    sent.extend(record.cause);
                    fates.changed += 1;
                }
                Body::Delivered { .. } if caused(record.cause, &sent) => {
                    arrived.insert(record.id);
                }
                Body::Rejected { why, .. } if caused(record.cause, &arrived) => match why {
                    Rejection::Checksum => fates.detected += 1,
                    _ => fates.implausible += 1,
                },
                Body::Denied { .. } | Body::Stale { .. } if caused(record.cause, &arrived) => {
                    fates.implausible += 1;
                }
                Body::Believed { .. } => fates.believed += 1,
                _ => {}
            }
        }
        fates
    }
}

/// Every corrupted message is either rejected or recorded as believed. Of those that are long enough to have
/// a checksum, one in 256 passes it by chance. Whatever passes ends no process.
#[test]
#[ignore = "volume"]
fn corrupted_messages_that_pass_a_short_checksum_end_no_process() {
    let mut believed = 0;
    for (kind, keeps_checksum) in [
        (Corruption::BitFlip(1, 8), true),
        (Corruption::Extend, true),
        (Corruption::Truncate, false),
        (Corruption::Garbage, false),
    ] {
        let (mut changed, mut passed) = (0, 0);
        for seed in 0..10 {
            let records = records(kind, seed);
            let fates = Fates::new(&records);
            let Fates { detected, implausible, .. } = fates;
            assert_eq!(fates.changed, detected + implausible + fates.believed, "{kind:?}, seed {seed}");
            let stopped = records.iter().filter(|record| matches!(record.body, Body::Stopped { .. })).count();
            assert_eq!(stopped, 0, "{kind:?}, seed {seed}");
            changed += fates.changed;
            passed += implausible + fates.believed;
            believed += fates.believed;
        }
        let expected = changed / 256;
        assert!(
            !keeps_checksum || (expected * 7 / 10..expected * 13 / 10).contains(&passed),
            "{kind:?}: {passed} of {changed}"
        );
    }
    assert!(believed > 0);
}

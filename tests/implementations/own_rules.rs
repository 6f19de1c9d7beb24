//! Rules that software judges by itself, in a hunt.

use squall::testing::Storm;
use squall_core::raft::RaftSoftware;
use squall_core::replica::*;
use squall_core::time::LocalTime;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// Squall's Raft with a rule that breaks at a commit, in this many more steps of all runs together.
struct Breaking(&'static AtomicU64);

impl Software for Breaking {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        Ok(Box::new(Node { raft: RaftSoftware.boot(boot, out)?, breaks_left: self.0 }))
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        RaftSoftware.classify(kind, payload)
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        RaftSoftware.kind_name(kind)
    }

    fn rules(&self) -> &[Rule] {
        const { &[Rule::new("luck", "it is lucky")] }
    }
}

struct Node {
    raft: Box<dyn Replica>,
    breaks_left: &'static AtomicU64,
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        self.raft.step(now, input, out);
        if out.status.commit.0 > 0 && self.breaks_left.load(Relaxed) > 0 {
            self.breaks_left.fetch_sub(1, Relaxed);
            out.note(Topic::Broken(0), b"had bad luck");
        }
    }

    fn words_drawn(&self) -> u64 {
        self.raft.words_drawn()
    }
}

fn storm(breaks: u64) -> Storm {
    let breaks = Box::leak(Box::new(AtomicU64::new(breaks)));
    Storm::over(Box::leak(Box::new(Breaking(breaks)))).jobs(1)
}

#[test]
fn a_rule_that_breaks_only_once_is_a_finding() {
    // The run of seed 0 is made whole at once. That of seed 2 stops at the rule, and is repeated.
    for seed in [0, 2] {
        let found = storm(1).hunt("lean", seed..seed + 1).expect("a finding");
        assert_eq!(found.failure.signature.rule(), Some("luck"));
        assert!(found.text.contains("had bad luck") && found.text.contains("only sometimes"), "{found}");
    }
}

#[test]
fn shrinking_ends_with_its_budget() {
    let found = storm(u64::MAX).shrink_within(Duration::ZERO).hunt("lean", 0..1).expect("a finding");
    assert_eq!(found.plan.cluster.nodes(), 3, "one node would do");
}

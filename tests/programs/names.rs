// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! Uses the Rust names that the docs mention in their text, but show in no program.

use squall::ids::{Index, NodeId, Term, WriteId};
use squall::plan::Plan;
use squall::replica::*;
use squall::report::{Election, Report, ServiceFigures};
use squall::testing::Storm;
use squall::time::{Duration, LocalTime, Time};

const RULES: &[Rule] = &[Rule::new("one owner", "a lock has at most one owner")];
const SLOW_STORE: Knob = Knob::new("slow-store", "the store waits before it writes", 0.25);

struct MyRaft;

impl Software for MyRaft {
    fn boot(&self, boot: Boot<'_>, _: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        if boot.recovered.genesis.is_none() || boot.knob(SLOW_STORE) {
            return Ok(Box::new(Silent));
        }
        guarded(|| Ok(Node { id: boot.id, term: Term(1), commit: boot.commit, write: WriteId(1) }))
    }

    fn classify(&self, _: u8, _: &[u8]) -> Option<Class> {
        None
    }

    fn kind_name(&self, _: u8) -> &'static str {
        "unknown"
    }

    fn content(&self, _: u8, _: &[u8]) -> Option<Content> {
        Some(Content::Vote(true))
    }

    fn needs_term_before_log(&self) -> bool {
        true
    }

    fn hidden(&self) -> Hidden {
        let mut hidden = Hidden::default();
        hidden.log = true;
        hidden.term_and_vote = true;
        hidden
    }

    fn rules(&self) -> &[Rule] {
        RULES
    }

    fn lacks(&self) -> &[(&'static str, &'static str)] {
        &[
            ("max_batch_bytes", "it has no batches"),
            ("election_timeout", "it has its own timer"),
            ("restarts", "it can't start from a used disk"),
        ]
    }

    fn knobs(&self) -> &[Knob] {
        &[SLOW_STORE]
    }

    fn wakes_early(&self) -> bool {
        true
    }
}

/// What the Raft of the paper lacks.
const PLAIN: &[(&str, &str)] = EXTENSIONS;

#[derive(Clone)]
struct Node {
    id: NodeId,
    term: Term,
    commit: Index,
    write: WriteId,
}

impl Replica for Node {
    fn step(&mut self, _: LocalTime, input: Input<'_>, out: &mut Effects) {
        let Input::Propose { request, command } = input else { return input.refuse(None, out) };

        // A replica with its own log, and its own format on disk.
        let (index, bytes) = (self.commit, out.bytes(command));
        out.push(Effect::Persist { id: self.write, write: Write::Files(bytes) });
        out.push(Effect::Accepted { request, index, term: self.term });
        out.push(Effect::Apply { first: index, entries: bytes });
        out.keep_commit(index);

        out.note(Topic::Held(0), b"");
        out.note(Topic::Broken(0), b"two owners");
        out.note(Topic::Matched { follower: self.id, index }, b"");
        out.note(Topic::GrantsLease { lasts: Duration::from_secs(1) }, b"");
    }

    fn words_drawn(&self) -> u64 {
        0
    }

    fn copy(&self) -> Option<Box<dyn Replica>> {
        Some(Box::new(self.clone()))
    }
}

fn fuzz_with_a_limit_on_shrinking() {
    Storm::over(&MyRaft).shrink_within(std::time::Duration::from_secs(10)).fuzz("partitions", 0..10);
}

fn fuzz_with_guidance_and_renew_the_baseline() {
    let storm = Storm::over(&MyRaft).learning();
    storm.baseline("known.json").save_baseline("known.json").fuzz("default", 0..10);
}

fn mirror_a_truncation(journal: &mut Journal, last: Index, out: &mut Effects) {
    journal.truncate_after(last, out);
}

fn is_earlier(one: Time, other: Time) -> bool {
    one < other
}

fn read_a_setting(plan: &Plan) {
    let _ = &plan.cluster.rpc.forward;
}

fn read_figures(plan: &Plan) {
    let report: Report = squall::Run::new(plan).judge().report();
    let _: Option<&Election> = report.elections.first();
    let _: &ServiceFigures = &report.clients;
}

//! Users' own implementations: how they may differ from Squall's Raft, and which mistakes are detected.

use crate::common;
use crate::common::{report_of, with_software};
use common::{plan, some_of};
use squall::testing::Storm;
use squall_core::ids::{Index, NodeId, Term, WriteId};
use squall_core::plan::Plan;
use squall_core::raft::RaftSoftware;
use squall_core::replica::*;
use squall_core::rng::{Expansion, Rate};
use squall_core::time::LocalTime;
use squall_core::trace::{Body, Record};
use squall_core::world::World;
use squall_language::adapters::SharedSoftware;
use squall_report::Report;
use squall_runner::Run;

/// Squall's Raft, with a hook that changes the effects of each step.
struct Wrapped(fn() -> Box<dyn Pass>);

/// Hands on the effects of a step.
trait Pass {
    fn pass(&mut self, input: Input<'_>, effects: &Effects, out: &mut Effects);
}

impl Software for Wrapped {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        let raft = RaftSoftware.boot(boot, out)?;
        let mut effects = Effects::default();
        (effects.deadline, effects.status) = (out.deadline, out.status);
        Ok(Box::new(Node { raft, effects, pass: (self.0)() }))
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        RaftSoftware.classify(kind, payload)
    }

    fn examine(&self, kind: u8, payload: &[u8], status: &Status) -> Result<(), Flaw> {
        RaftSoftware.examine(kind, payload, status)
    }

    fn forge(&self, overheard: Status, words: &mut Expansion, payload: &mut Vec<u8>) -> u8 {
        RaftSoftware.forge(overheard, words, payload)
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        RaftSoftware.kind_name(kind)
    }
}

struct Node {
    raft: Box<dyn Replica>,
    effects: Effects,
    pass: Box<dyn Pass>,
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        self.effects.clear();
        self.raft.step(now, input, &mut self.effects);
        self.pass.pass(input, &self.effects, out);
        (out.deadline, out.status) = (self.effects.deadline, self.effects.status);
    }

    fn words_drawn(&self) -> u64 {
        self.raft.words_drawn()
    }
}

/// The same effect, with its bytes in the other buffer.
fn copied(effect: Effect, from: &Effects, to: &mut Effects) -> Effect {
    let mut copy = |bytes: Bytes| to.bytes(from.get(bytes));
    match effect {
        Effect::Send { to, kind, payload, after } => Effect::Send { to, kind, payload: copy(payload), after },
        Effect::Persist { id, write: Write::Append { first, entries } } => {
            Effect::Persist { id, write: Write::Append { first, entries: copy(entries) } }
        }
        Effect::Apply { first, entries } => Effect::Apply { first, entries: copy(entries) },
        Effect::Membership { index, members } => Effect::Membership { index, members: copy(members) },
        other => other,
    }
}

/// Holds an answer back itself until the disk has flushed, instead of naming the write to the host.
#[derive(Default)]
struct AnswersLater {
    durable: WriteId,
    waiting: Vec<(WriteId, NodeId, u8, Vec<u8>)>,
    /// Whether answers of one kind that are ready together are merged into one.
    at_once: bool,
}

impl Pass for AnswersLater {
    fn pass(&mut self, input: Input<'_>, effects: &Effects, out: &mut Effects) {
        if let Input::Persisted(write) = input {
            self.durable = write;
            let mut ready: Vec<_> = self.waiting.extract_if(.., |(after, ..)| *after <= write).collect();
            if self.at_once {
                ready.reverse();
                ready.sort_by_key(|(_, to, kind, _)| (*to, *kind));
                ready.dedup_by_key(|(_, to, kind, _)| (*to, *kind));
            }
            for (_, to, kind, payload) in ready {
                let payload = out.bytes(&payload);
                out.push(Effect::Send { to, kind, payload, after: None });
            }
        }
        for effect in effects.list() {
            match *effect {
                Effect::Send { to, kind, payload, after: Some(after) }
                    if after > self.durable
                        && RaftSoftware.classify(kind, effects.get(payload)).map(|class| class.call)
                            == Some(Call::Response) =>
                {
                    self.waiting.push((after, to, kind, effects.get(payload).to_vec()));
                }
                effect => {
                    let effect = copied(effect, effects, out);
                    out.push(effect);
                }
            }
        }
    }
}

static LATER: Wrapped = Wrapped(|| Box::new(AnswersLater::default()));
static TOGETHER: Wrapped = Wrapped(|| Box::new(AnswersLater { at_once: true, ..AnswersLater::default() }));

fn report(plan: &Plan, software: SharedSoftware) -> Report {
    crate::hunt::report(&with_software(plan, software))
}

/// A cluster whose leader has breakers, with these faults.
fn with_breakers(faults: &str) -> Plan {
    plan(&format!(
        r#"(format: 1, name: "test", duration: "10s",
            cluster: (
                voters: 3, first_leader: 1, disk: (flush: Uniform("1ms", "20ms")),
                rpc: (timeout: "100ms", breaker: (window: 8, open_at: 0.5, cool_down: "500ms")),
            ),
            clients: (count: 4, arrival: OpenLoop(rate: 400.0), mix: (put: 1.0)),
            faults: [{faults}])"#
    ))
}

#[test]
fn an_answer_may_come_in_a_later_step_than_its_request() {
    let plan = with_breakers("");
    for software in [&LATER, &TOGETHER] {
        let report = report(&plan, software);
        assert_eq!((report.counters.calls_failed, report.breakers.len()), (0, 0), "{:?}", report.breakers);
        assert!(report.client_availability().expect("clients ask") > 0.999, "{:?}", report.service);
    }
}

/// As many as if each answer were sent in its request's step.
#[test]
fn calls_that_have_no_answer_in_time_still_fail() {
    let mut lossy = with_breakers("");
    lossy.network.default.loss = Rate::new(0.2).expect("a rate");
    let paused = with_breakers(r#"(at: "3s", for: "2s", do: Pause(Node(3)))"#);
    let stalled = with_breakers(r#"(at: "3s", for: "2s", do: DiskStall(Node(3)))"#);
    for plan in [lossy, paused, stalled] {
        let figures = |software| {
            let report = report(&plan, software);
            (report.counters.calls_failed, report.counters.breakers, report.service)
        };
        let at_once = figures(&RaftSoftware);
        assert!(at_once.1.opened > 0);
        assert_eq!(figures(&LATER), at_once);
        assert!(figures(&TOGETHER).1.opened > 0);
    }
}

/// Sends messages in the order of a hash map, which is another one in each run.
struct HasHashMap;

#[expect(clippy::disallowed_types, reason = "what it does wrong")]
impl Pass for HasHashMap {
    fn pass(&mut self, _: Input<'_>, effects: &Effects, out: &mut Effects) {
        use std::collections::HashMap;
        let mut sends: HashMap<NodeId, Vec<Effect>> = HashMap::new();
        for effect in effects.list() {
            let effect = copied(*effect, effects, out);
            match effect {
                Effect::Send { to, .. } => sends.entry(to).or_default().push(effect),
                effect => out.push(effect),
            }
        }
        sends.into_values().flatten().for_each(|effect| out.push(effect));
    }
}

static HAS_HASH_MAP: Storm = Storm::over(&Wrapped(|| Box::new(HasHashMap)));

#[test]
#[should_panic(expected = "the first record that differs:\n  once ")]
fn a_hash_map_is_noticed_in_a_scenario() {
    HAS_HASH_MAP.scenarios("examples/primary-with-backups/calm.ron");
}

#[test]
#[should_panic(expected = "a HashMap or HashSet that is iterated")]
fn a_hash_map_is_noticed_in_random_runs() {
    HAS_HASH_MAP.hunt("quick", 0..10);
}

/// A replica that acts only at boot: it writes a term, and tells node 1 once that is durable.
struct DoesAllAtBoot {
    reports_term: bool,
}

impl Software for DoesAllAtBoot {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        assert_eq!(boot.commit.0, boot.recovered.hard_state.term.0, "both were written at the same time");

        let state = HardState { term: Term(boot.recovered.hard_state.term.0 + 1), vote: None };
        out.push(Effect::Persist { id: WriteId(1), write: Write::HardState(state) });
        let payload = out.bytes(&[]);
        out.push(Effect::Send { to: NodeId(1), kind: 1, payload, after: Some(WriteId(1)) });
        out.keep_commit(Index(state.term.0));
        if self.reports_term {
            out.status.term = state.term;
        }
        Ok(Box::new(Silent))
    }

    fn classify(&self, _: u8, _: &[u8]) -> Option<Class> {
        None
    }

    fn kind_name(&self, _: u8) -> &'static str {
        "Hello"
    }
}

#[test]
fn what_a_boot_asks_for_is_done_and_a_commit_index_is_kept() {
    for flush in ["0s", "1ms"] {
        let plan = plan(&format!(
            r#"(format: 1, name: "test", duration: "5s", cluster: (voters: 2, disk: (flush: Constant("{flush}"))),
                faults: [(at: "1s", for: "1s", do: Crash(Node(2))), (at: "3s", for: "1s", do: Crash(Node(2)))])"#
        ));
        let mut records: Vec<Record> = Vec::new();
        let end = World::new(&plan, &DoesAllAtBoot { reports_term: true }, 1, &mut records).run();
        assert!(!end.livelock);
        let of_two = records.iter().filter(|record| record.node == NodeId(2).into());
        let (mut booted, mut sent) = (Vec::new(), 0);
        for record in of_two {
            match record.body {
                Body::Booted { term, .. } => booted.push(term.0),
                Body::Sent { .. } => sent += 1,
                _ => {}
            }
        }
        assert_eq!((booted, sent), (vec![0, 1, 2], 3), "flushes take {flush}");
    }
}

/// Panics, without a guard, over the first request for a vote.
struct Panics;

impl Pass for Panics {
    fn pass(&mut self, input: Input<'_>, effects: &Effects, out: &mut Effects) {
        assert!(!matches!(input, Input::Receive { .. }), "no votes here");
        for effect in effects.list() {
            let effect = copied(*effect, effects, out);
            out.push(effect);
        }
    }
}

impl squall_language::adapters::Guests for Panics {
    fn find(&self, _: &str) -> Result<SharedSoftware, (String, String)> {
        static SOFTWARE: Wrapped = Wrapped(|| Box::new(Panics));
        Ok(&SOFTWARE)
    }
}

#[test]
fn the_chain_to_a_panic_names_the_node_and_the_message() {
    squall_language::adapters::invite(&Panics);
    let plan = plan(
        r#"(format: 1, name: "x", duration: "1s", cluster: (voters: 2, first_leader: 1, implementation: Guest("panics")))"#,
    );
    let broken = squall_findings::chain_to_panic(&plan, &report_of(&plan)).expect("a panic");
    assert!(broken.violation.message.contains("a step of n2: no votes here"), "{broken:?}");
    let last = broken.chain.last().expect("a record").body;
    assert!(
        matches!(last, Body::Delivered { kind: squall_core::raft::message::REQUEST_VOTE, .. }),
        "{last:?}"
    );
}

/// Software that refuses to start.
struct Refuses;

impl Software for Refuses {
    fn boot(&self, _: Boot<'_>, _: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        Err(Unrecoverable("no licence".into()))
    }

    fn classify(&self, _: u8, _: &[u8]) -> Option<Class> {
        None
    }

    fn kind_name(&self, _: u8) -> &'static str {
        "unknown"
    }
}

#[test]
fn common_mistakes_are_named() {
    let plan = plan(r#"(format: 1, name: "test", duration: "2s", cluster: (voters: 2))"#);
    assert_eq!(report(&plan, &Refuses).mistakes, ["n1 refused to start: no licence"]);
    let mistakes = report(&plan, &DoesAllAtBoot { reports_term: true }).mistakes.join("\n");
    assert!(mistakes.contains("can't decode") && mistakes.contains("set a deadline"), "{mistakes}");
    assert!(report(&plan, &RaftSoftware).mistakes.is_empty());
}

/// Drops the effects of which this is true.
struct Forgets(fn(&Effect) -> bool);

impl Pass for Forgets {
    fn pass(&mut self, _: Input<'_>, effects: &Effects, out: &mut Effects) {
        for effect in effects.list().iter().filter(|effect| !(self.0)(effect)) {
            let effect = copied(*effect, effects, out);
            out.push(effect);
        }
    }
}

#[test]
fn an_impossible_effect_names_time_node_and_index() {
    static NO_FIRST_APPEND: Wrapped = Wrapped(|| {
        Box::new(Forgets(|effect| {
            matches!(effect, Effect::Persist { write: Write::Append { first: Index(1), .. }, .. })
        }))
    });
    static NO_FIRST_APPLY: Wrapped =
        Wrapped(|| Box::new(Forgets(|effect| matches!(effect, Effect::Apply { first: Index(1), .. }))));

    let plan = with_breakers("");
    for (software, what) in [(&NO_FIRST_APPEND, "appends entry 2"), (&NO_FIRST_APPLY, "applies entry")] {
        let plan = with_software(&plan, software);
        let report = Run::new(&plan).judge().assess();
        let told =
            format!("at {} the adapter reported an impossible effect of n1: it {what}", report.simulated);
        assert!(report.ending.failure().is_some_and(|why| why.starts_with(&told)), "{:?}", report.ending);
    }
}

/// Squall's Raft, but it marks no message as a vote.
struct MarksNoVotes;

impl Software for MarksNoVotes {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        RaftSoftware.boot(boot, out)
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        RaftSoftware.classify(kind, payload).map(|class| Class { grants_vote: false, ..class })
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        RaftSoftware.kind_name(kind)
    }
}

/// Refuses each read instead of answering it.
struct RefusesReads;

impl Pass for RefusesReads {
    fn pass(&mut self, input: Input<'_>, effects: &Effects, out: &mut Effects) {
        if let Input::Read { request } = input {
            out.push(Effect::Refuse { request, reason: Refusal::NotLeader { hint: None } });
        }
        Forgets(|effect| matches!(effect, Effect::Serve { .. })).pass(input, effects, out);
    }
}

#[test]
fn forgotten_effects_are_named_and_explain_the_outages() {
    static NO_ACCEPTED: Wrapped = Wrapped(|| Box::new(Forgets(|it| matches!(it, Effect::Accepted { .. }))));
    static NO_APPLY: Wrapped = Wrapped(|| Box::new(Forgets(|it| matches!(it, Effect::Apply { .. }))));
    static NO_READS: Wrapped = Wrapped(|| Box::new(RefusesReads));
    let with = |read: &str| {
        plan(&format!(
            r#"(format: 1, name: "test", duration: "9s", cluster: (voters: 3, raft: (read: {read})),
                clients: (count: 2, arrival: OpenLoop(rate: 5.0), mix: (put: 0.5, get: 0.5, cas: 0.0)))"#
        ))
    };
    let cases: [(SharedSoftware, &str, &str); 3] = [
        (&NO_ACCEPTED, "Log", "the software never named the entry of a request"),
        (&NO_APPLY, "Log", "the software never applied an entry"),
        (&NO_READS, "Index", "the leader refused all reads"),
    ];
    for (software, read, reason) in cases {
        let report = report(&with(read), software);
        assert!(matches!(&report.mistakes[..], [note] if note.starts_with(reason)), "{:?}", report.mistakes);
        assert_eq!(report.outages.last().map(|outage| outage.why.as_str()), Some(reason));
    }
    let unmarked = report(&with("Log"), &MarksNoVotes).mistakes;
    assert!(matches!(&unmarked[..], [note] if note.contains("votes went unchecked")), "{unmarked:?}");
    let silent = report(&with("Log"), &DoesAllAtBoot { reports_term: false });
    assert_eq!(silent.outages[0].why, "the software never reported a role");
}

/// `shipped.rs` checks the same for the scenarios that come with Squall.
#[test]
fn correct_raft_forgets_nothing() {
    let profile = crate::hunt::shipped("default");
    for seed in some_of(0..100) {
        let plan = squall_fuzzer::draw(&profile, seed);
        let mistakes = crate::hunt::report(&plan).mistakes;
        assert!(mistakes.iter().all(|it| it.contains("refused to start")), "seed {seed}: {mistakes:?}");
    }
}

/// Answers once its write is durable, and gives no reason for refusing a vote.
#[derive(Default)]
struct RefusesLater(AnswersLater);

impl Pass for RefusesLater {
    fn pass(&mut self, input: Input<'_>, effects: &Effects, out: &mut Effects) {
        let mut plain = Effects::default();
        Forgets(|effect| matches!(effect, Effect::VoteRefused { .. })).pass(input, effects, &mut plain);
        self.0.pass(input, &plain, out);
    }
}

#[test]
fn a_refusal_after_a_write_is_not_put_down_to_the_disk() {
    static SOFTWARE: Wrapped = Wrapped(|| Box::new(RefusesLater::default()));
    let plan = plan(
        r#"(format: 1, name: "test", duration: "2s", cluster: (voters: 2, first_leader: 1, logs: Each([[1], [1, 1]])))"#,
    );
    let first = report(&plan, &SOFTWARE).elections[0].why.candidacies[0].clone();
    assert_eq!((first.node, first.replies[0].answer), (NodeId(1), squall_judges::Answer::Refused(None)));
}

/// Squall's Raft, but it panics if it is asked for what it says it lacks.
struct Plain;

impl Software for Plain {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        assert!(!(boot.options.pre_vote || boot.options.check_quorum || boot.options.sticky));
        RaftSoftware.boot(boot, out)
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        RaftSoftware.classify(kind, payload)
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        RaftSoftware.kind_name(kind)
    }

    fn lacks(&self) -> &[(&'static str, &'static str)] {
        &[("pre_vote", "too plain"), ("check_quorum", "too plain"), ("sticky: true", "too plain")]
    }
}

#[test]
fn a_hunt_may_begin_at_any_seed() {
    for first in 1..=8 {
        Storm::over(&Plain).jobs(1).fuzz("quick", first..first + 1);
    }
}

#[test]
fn random_runs_go_without_what_the_software_lacks() {
    Storm::over(&Plain).fuzz("quick", 0..20);
    Storm::over(&Plain).learning().fuzz("quick", 0..20);
}

#[test]
#[should_panic(expected = "which the software lacks: too plain")]
fn a_scenario_that_needs_what_the_software_lacks_is_refused() {
    Storm::over(&Plain).scenarios("scenarios/findings/raft-rs-pre-vote-in-term-0.ron");
}

/// Panics at a message of a term that no election has reached.
struct TrustsTerms;

impl Pass for TrustsTerms {
    fn pass(&mut self, _: Input<'_>, effects: &Effects, out: &mut Effects) {
        if effects.status.term > Term(20) {
            let message = out.bytes(b"term out of range");
            return out.push(Effect::Panicked { message });
        }
        for effect in effects.list() {
            let effect = copied(*effect, effects, out);
            out.push(effect);
        }
    }
}

#[test]
fn the_chain_to_a_panic_names_the_corruption_of_its_message() {
    // On such slow links the corruption is not among the last records.
    let text = r#"(format: 1, name: "garbled", duration: "20s",
        clients: (count: 4, arrival: OpenLoop(rate: 500), mix: (get: 1)),
        cluster: (voters: 3, first_leader: 1, integrity: Unchecked, raft: (read: Local)),
        network: (default: (latency: "30ms")),
        faults: [(at: "1s", do: Corrupt(links: All, rate: 0.2, kind: BitFlip(1, 1)))])"#;
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join("garbled.ron"), text).expect("a file");

    let test = || Storm::over(&Wrapped(|| Box::new(TrustsTerms))).scenarios(folder.path());
    let story =
        std::panic::catch_unwind(test).expect_err("a node panics").downcast::<String>().expect("a text");
    let (_, chain) = story.split_once("Chain of causes:").expect("a chain");
    assert!(chain.contains("corrupted") && chain.contains("term out of range"), "{story}");
}

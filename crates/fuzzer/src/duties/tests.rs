//! The premises of duties are true, and they are all that a duty relies on.

use super::*;
use crate::draw::plan::draw;
use crate::timers::Timers;
use squall_core::plan::Found;
use squall_core::raft::RaftSoftware;
use squall_core::replica::{Boot, Class, Effects, Replica, Software, Unrecoverable};
use squall_judges::RunVerdict;
use squall_language::scenario;

/// Enough for these seeds, and far cheaper than the full patience.
const PATIENCE: u64 = 12;

/// The scenario of a duty for Squall's Raft, as read from its file. By default the seed chooses the duty.
fn scenario_of(drawn: &Plan, wanted: Option<Duty>) -> Option<Plan> {
    let tested = Tested { timers: Timers::Drawn, bound: None };
    let mut choices = Stream::new(drawn.seed, "duty", 0, 0);
    let conditions = Conditions::new(drawn, tested, &mut choices)?;
    let (beginning, Ending::Rest(rest)) = rest::wait_for(&conditions, super::Allowance(u64::MAX))? else {
        return None;
    };

    let (_, plan) = choose_duty(&conditions, drawn.seed, |chosen| {
        let mut script = DutyScenario::new(&beginning, &conditions, &rest, PATIENCE, choices.clone());
        wanted.unwrap_or(chosen)(&mut script).map(|demand| script.finish(demand))
    })?;
    let text = scenario::write(&plan);
    Some(scenario::read(&text).unwrap_or_else(|errors| panic!("{errors}\n{text}")).0)
}

/// Another seed stands for a fixed bug: the same faults meet other leaders, and leave other members.
#[test]
fn the_scenario_of_a_duty_passes_also_if_its_run_goes_another_way() {
    let text = include_str!("../../../../scenarios/profiles/new-voters.ron");
    let (profile, _) = scenario::read_profile(text).expect("a profile");

    let mut waived = 0;
    for duty in (0..24).filter_map(|seed| scenario_of(&draw(&profile, seed), None)) {
        for seed in [duty.seed, duty.seed + 1] {
            let found = Some(Found { version: "0.1.6".into(), seed, digest: 0 });
            let plan = Plan { seed, found, ..duty.clone() };
            let assessment = Run::new(&plan).without_digest().judge().assess();
            assert_eq!(
                assessment.verdict,
                RunVerdict::Pass,
                "{:?}\n{}",
                assessment.reason(),
                scenario::write(&plan)
            );

            if assessment.expectations.iter().any(|expected| expected.verdict == Judgement::Waived) {
                assert_ne!(seed, duty.seed, "a premise is untrue: {:?}", assessment.expectations);
                waived += 1;
            }
        }
    }
    assert!(waived > 0, "no run went another way");
}

#[test]
fn a_member_that_can_catch_up_from_the_log_owes_no_snapshot() {
    let text = r#"(format: 1, name: "calm", duration: "2s", cluster: (voters: 3, raft: (snapshot_every: 400)),
        clients: (count: 1), faults: [(at: "1ms", for: "1ms", do: Crash(Node(1)))])"#;
    let (drawn, _) = scenario::read(text).expect("a scenario");
    let mut duty = scenario_of(&drawn, Some(logs::catch_up_slowly)).expect("it is owed");

    for (kept_bytes, wanted) in [(0, Judgement::Held), (1 << 20, Judgement::Waived)] {
        duty.cluster.raft.quirks.trailing_bytes = Some(kept_bytes);
        assert_eq!(Run::new(&duty).judge().assess().expectations[0].verdict, wanted);
    }
}

/// Squall's Raft, but it panics at each restart.
struct Fragile;

impl Software for Fragile {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        assert_eq!(boot.now.nanos(), 0, "it has restarted");
        RaftSoftware.boot(boot, out)
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        RaftSoftware.classify(kind, payload)
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        RaftSoftware.kind_name(kind)
    }
}

#[test]
fn a_panic_before_a_duty_is_a_scenario_that_can_be_read() {
    let text = r#"(format: 1, name: "restarts", duration: "9s", cluster: (voters: 3), clients: (count: 1),
        storm: [(during: ("0s", "8s"), every: "100ms", for: "10ms", do: Crash(Random))], settle: (from: "8s"))"#;
    let (mut drawn, _) = scenario::read(text).unwrap_or_else(|errors| panic!("{errors}"));
    drawn.cluster.implementation = adapters::hand_in(&Fragile);

    let tested = Tested { timers: Timers::Drawn, bound: None };
    let Some(Outcome::Missed(missed)) = demand(&drawn, 1, tested, false) else { panic!("it panics") };
    let (mut plan, assessment) = *missed;
    assert_eq!(assessment.verdict, RunVerdict::Panicked);
    plan.cluster.implementation = squall_core::plan::Implementation::Squall;
    assert!(scenario::read(&scenario::write(&plan)).is_ok(), "{}", scenario::write(&plan));
}

//! Knobs: software declares them, random runs draw them, and findings name those that are needed.

use squall::testing::Storm;
use squall_core::plan::Implementation;
use squall_core::raft::RaftSoftware;
use squall_core::replica::*;
use squall_fuzzer::draw;
use squall_judges::RunVerdict;
use squall_language::adapters::hand_in;
use squall_language::scenario::{read_for, read_profile, shipped};

const IDLE: Knob = Knob::new("idle", "it does nothing", 1.0);
const FAULTY: Knob = Knob::new("faulty", "it breaks a rule at its start", 0.25);
const NEVER: Knob = Knob::new("never", "only a scenario turns it on", 0.0);

/// Squall's Raft with knobs.
struct Knobbed;

static KNOBBED: Knobbed = Knobbed;

impl Software for Knobbed {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        if boot.knob(FAULTY) {
            out.note(Topic::Broken(0), b"was faulty");
        }
        RaftSoftware.boot(boot, out)
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        RaftSoftware.classify(kind, payload)
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        RaftSoftware.kind_name(kind)
    }

    fn knobs(&self) -> &[Knob] {
        &[IDLE, FAULTY, NEVER]
    }

    fn rules(&self) -> &[Rule] {
        const { &[Rule::new("soundness", "it is not faulty")] }
    }
}

#[test]
fn each_knob_is_on_in_its_share_of_the_runs() {
    let (mut profile, _) = read_profile(shipped::profile("lean").expect("a profile")).expect("a profile");
    profile.implementation = hand_in(&KNOBBED);
    let drawn: Vec<_> = (0..200).map(|seed| draw(&profile, seed).cluster.knobs).collect();
    let faulty = drawn.iter().filter(|knobs| **knobs == ["faulty", "idle"]).count();
    assert!((30..70).contains(&faulty), "{faulty}");
    assert_eq!(drawn.iter().filter(|knobs| **knobs == ["idle"]).count(), 200 - faulty);
}

#[test]
fn a_finding_has_only_the_knobs_that_it_needs() {
    let found = Storm::over(&KNOBBED).jobs(1).hunt("lean", 0..30).expect("a finding");
    assert_eq!(found.plan.cluster.knobs, ["faulty"]);
    assert!(found.plan.about.contains("The knob faulty is on."), "{found}");

    let (again, _) = read_for(&found.text, Some(hand_in(&KNOBBED))).expect("a scenario");
    assert_eq!(again.cluster.knobs, ["faulty"]);
}

#[test]
fn an_unknown_knob_is_a_mistake_except_in_a_comparison() {
    let read = |cluster: &str, implementation| {
        let text = format!(r#"(format: 1, name: "k", duration: "1s", cluster: (voters: 3, {cluster}))"#);
        let read = read_for(&text, Some(implementation)).map_err(|errors| errors.to_string());
        read.map(|(plan, warnings)| (plan.cluster.knobs.join(" "), warnings.len()))
    };
    let own = hand_in(&KNOBBED);
    assert_eq!(read(r#"knobs: ["never", "idle"]"#, own), Ok(("idle never".into(), 0)));
    assert!(read(r#"knobs: ["idle", "idle"]"#, own).expect_err("twice").contains("given twice"));
    let error = read(r#"knobs: ["lazy"]"#, own).expect_err("unknown");
    assert!(error.contains("no knob `lazy`; it has idle, faulty, never"), "{error}");

    let of_another = r#"implementation: RaftRs, knobs: ["batch-append"]"#;
    assert_eq!(read(of_another, own), Ok((String::new(), 1)));
    assert_eq!(read(of_another, Implementation::Squall), Ok((String::new(), 1)));
}

#[test]
#[ignore = "adapters"]
fn a_bug_of_raft_rs_needs_two_knobs() {
    let text = include_str!("../../crates/raft-rs/findings/batched-append.ron");
    let is_safe = |text: &str| {
        let (plan, _) = read_for(text, None).expect("a scenario");
        squall::Run::new(&plan).judge().report().verdict != RunVerdict::Safety
    };
    assert!(!is_safe(text));
    assert!(is_safe(&text.replace(r#""batch-append", "#, "")));
    assert!(is_safe(&text.replace(r#", "batched-inputs""#, "")));
}

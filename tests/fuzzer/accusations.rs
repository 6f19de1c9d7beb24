//! An accusation is checked before it is made.

use crate::common::plan;
use crate::hunt::{hunt_over, profile};
use squall::testing::Storm;
use squall_core::ids::Term;
use squall_core::plan::{Action, Expectation, Plan};
use squall_core::raft::RaftSoftware;
use squall_core::replica::*;
use squall_core::time::{Duration, LocalTime};
use squall_fuzzer::{RandomRun, Strategy, Unjudged, allow_for_timers, preface};
use squall_language::adapters::{SharedSoftware, hand_in, lacked};
use squall_runner::Failure;
use std::num::NonZeroU32;

/// Squall's Raft with a peculiarity.
#[derive(Clone, Copy, PartialEq)]
enum Peculiar {
    OneEntryPerRoundTrip,
    /// It ignores all commands after this many.
    StallsAfter(u64),
    /// It refuses to start from a used disk, and may say so beforehand.
    NoRestart {
        is_declared: bool,
    },
    /// Its longest election timeout is twice its shortest.
    TwofoldTimeouts,
}

impl Software for Peculiar {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        let mut options = boot.options.clone();
        let mut commands_left = u64::MAX;
        match *self {
            Self::OneEntryPerRoundTrip => {
                (options.max_batch_bytes, options.flow.max_inflight) = (1, NonZeroU32::new(1));
            }
            Self::StallsAfter(commands) => commands_left = commands,
            Self::NoRestart { .. } if boot.recovered.hard_state.term > Term::ZERO => {
                return Err(Unrecoverable("it can't read a disk".into()));
            }
            Self::NoRestart { .. } => {}
            Self::TwofoldTimeouts => {
                options.election_timeout.1 = options.election_timeout.0.saturating_mul(2)
            }
        }
        let raft = RaftSoftware.boot(Boot { options: &options, ..boot }, out)?;
        Ok(Box::new(Node { raft, commands_left }))
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        RaftSoftware.classify(kind, payload)
    }

    fn binds(&self, kind: u8) -> bool {
        RaftSoftware.binds(kind)
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        RaftSoftware.kind_name(kind)
    }

    fn lacks(&self) -> &[(&'static str, &'static str)] {
        if *self == (Self::NoRestart { is_declared: true }) {
            &[("restarts", "it can't read a disk")]
        } else {
            &[]
        }
    }
}

struct Node {
    raft: Box<dyn Replica>,
    commands_left: u64,
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        if matches!(input, Input::Propose { .. }) {
            let Some(left) = self.commands_left.checked_sub(1) else { return };
            self.commands_left = left;
        }
        self.raft.step(now, input, out);
    }

    fn words_drawn(&self) -> u64 {
        self.raft.words_drawn()
    }
}

/// A profile with this many voters and this fault, whose load takes more than one entry in each round trip.
fn text(voters: u32, fault: &str) -> String {
    format!(
        r#"(format: 1, name: "busy", duration: "4s", settle: "2s", recover_within: "5s",
            cluster: (voters: [({voters}, 1)], heartbeat: ("30ms", "30ms"), election_timeout: (5, 5),
                timeout_spread: (1.4, 1.4), max_batch_bytes: (65536, 65536), flush: ("1ms", "1ms")),
            network: (latency: ("10ms", "10ms")),
            clients: (count: (4, 4), rate: (200, 200), timeout: ("200ms", "200ms")),
            storm: [(likely: 1, every: ("300ms", "300ms"), for: ("50ms", "100ms"), do: {fault})])"#
    )
}

fn runs(software: SharedSoftware, text: &str) -> Vec<RandomRun> {
    let mut hunter = hunt_over(software, &profile(text), Strategy::Blind).hunter();
    (0..6).map(|seed| hunter.run(seed)).collect()
}

fn failures(runs: &[RandomRun]) -> Vec<&RandomRun> {
    runs.iter().filter(|run| Failure::of(&run.assessment).is_some()).collect()
}

#[test]
fn a_raft_that_is_too_slow_for_its_load_is_not_accused_of_its_recovery() {
    let runs = runs(&Peculiar::OneEntryPerRoundTrip, &text(3, "Pause(Follower(1))"));
    assert!(failures(&runs).is_empty());
    assert!(runs.iter().any(|run| run.unjudged.contains(&Unjudged::Load)));
}

#[test]
fn a_raft_that_stalls_without_faults_fails_by_a_run_without_faults() {
    for software in [&Peculiar::StallsAfter(0), &Peculiar::StallsAfter(100)] {
        let runs = runs(software, &text(3, "Pause(Follower(1))"));
        let RandomRun { plan, assessment, .. } = failures(&runs)[0];
        assert_eq!(plan.actions().count(), 0);
        assert!(plan.demand.as_ref().is_some_and(|demand| demand.starts_with("even without faults")));
        assert_eq!(preface(assessment).as_deref(), Some("the run fails without any fault"));
    }
}

#[test]
fn a_finding_first_says_that_a_node_refused_to_start() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("busy.ron");
    std::fs::write(&file, text(3, "Crash(Random)")).expect("a file");

    let storm = Storm::over(&Peculiar::NoRestart { is_declared: false }).jobs(1);
    let found = storm.shrink_within(std::time::Duration::ZERO).hunt(&file.to_string_lossy(), 0..6);
    let text = found.expect("no quorum is left").text;
    assert!(text.lines().nth(1).is_some_and(|it| it.ends_with("refused to start: it can't read a disk.")));
    assert!(text.contains("Shrinking stopped early") && !text.contains("It takes"), "{text}");
}

#[test]
fn software_that_lacks_restarts_gets_only_crashes_for_good() {
    let software = &Peculiar::NoRestart { is_declared: true };
    let runs = runs(software, &text(3, "Crash(Random)"));
    assert!(failures(&runs).is_empty());
    assert!(runs.iter().all(|run| !run.plan.actions().any(Action::takes_down)));

    let is_refused = |end: &str| {
        let faults = format!(r#"faults: [(at: "1s", {end} do: Crash(Leader))]"#);
        let plan =
            plan(&format!(r#"(format: 1, name: "x", duration: "3s", cluster: (voters: 3), {faults})"#));
        !lacked(&plan, software).is_empty()
    };
    assert!(is_refused(r#"for: "1s","#) && !is_refused(""));
}

#[test]
fn software_with_twofold_timeouts_gets_plans_that_say_so() {
    let text = text(1, "Crash(Leader)").replace(r#"recover_within: "5s","#, "");
    for run in runs(&Peculiar::TwofoldTimeouts, &text) {
        let (shortest, longest) = run.plan.cluster.raft.election_timeout;
        assert_eq!((longest, Failure::of(&run.assessment)), (shortest.saturating_mul(2), None));
    }
}

#[test]
fn only_the_deadline_of_a_finding_grows_with_the_timeouts() {
    let deadline = |software: SharedSoftware, demand: &str| {
        let mut plan: Plan = plan(&format!(
            r#"(format: 1, name: "x", duration: "3s", cluster: (voters: 1, raft: (election_timeout: ("200ms", "250ms"))),
                settle: (from: "1s"), expect: [LeaderWithin(bound: "300ms", after: Settle)], {demand})"#
        ));
        plan.cluster.implementation = hand_in(software);
        allow_for_timers(&mut plan);
        let [Expectation::LeaderWithin { bound, .. }] = plan.expectations[..] else { panic!("it stays") };
        bound
    };
    let demand = r#"demand: "a leader has to be elected""#;
    assert_eq!(deadline(&Peculiar::TwofoldTimeouts, demand), Duration::from_millis(480));
    assert_eq!(deadline(&Peculiar::TwofoldTimeouts, ""), Duration::from_millis(300));
    assert_eq!(deadline(&Peculiar::StallsAfter(0), demand), Duration::from_millis(300));
}

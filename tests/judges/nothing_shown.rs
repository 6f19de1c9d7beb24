//! A run in which nothing happens does not pass, unless the scenario expects that.

use crate::common::{plan, report};
use squall::testing::Storm;
use squall_core::replica::{Boot, Class, Effects, Replica, Software, Unrecoverable};
use squall_judges::RunVerdict;
use squall_report::Report;

/// Runs three voters with these additional fields of the scenario.
fn run(rest: &str) -> Report {
    let text = format!(r#"(format: 1, name: "test", duration: "3s", cluster: (voters: 3), {rest})"#);
    report(&plan(&text), 1)
}

fn lacking(rest: &str) -> String {
    let report = run(rest);
    assert_eq!(report.verdict, RunVerdict::Vacuous, "{rest}");
    assert!(report.failed(), "{rest}");
    report.reason().expect("what makes the verdict")
}

#[track_caller]
fn passes(rest: &str) {
    let report = run(rest);
    assert_eq!((report.verdict, report.reason()), (RunVerdict::Pass, None), "{rest}");
}

const ASKED: &str = "clients: (count: 1, arrival: OpenLoop(rate: 50))";
const CUT: &str = "network: (default: (loss: 1))";

#[test]
fn a_run_in_which_nobody_leads_or_is_served_is_no_pass() {
    assert_eq!(lacking(CUT), "no node ever led");
    let reason = lacking(&format!("{CUT}, {ASKED}"));
    assert!(
        reason.starts_with("no node ever led, and none of 1")
            && reason.ends_with(" that clients began was done")
    );
    // There is a leader, but it gets no request.
    let reason = lacking(&format!(
        r#"{ASKED}, faults: [(at: "0s", until: "3s", do: Starve(kind: Requests, to: All))]"#
    ));
    assert!(reason.starts_with("none of 1"), "{reason}");
    // These would hold in a cluster that was never started, too.
    lacking(&format!("{CUT}, expect: [TermAtMost(1000), Never(NodeCrashed), LeaderChanges(at_most: 3)]"));
}

#[test]
fn a_run_that_shows_what_it_is_for_passes() {
    passes("");
    passes(ASKED);
    for expected in [
        "NoProgress(during: Run)",
        "Availability(at_most: 0.1, during: Run)",
        "Never(LeaderElected)",
        "Never(OperationDone)",
        "Sometimes(Candidacy)",
    ] {
        passes(&format!("{CUT}, {ASKED}, expect: [{expected}]"));
    }
    // All is done, and the answers come too late for the clients: there was plenty to examine.
    passes(r#"clients: (count: 1, arrival: OpenLoop(rate: 50), timeout: "1ms", retry_after: "10s")"#);
}

/// Software whose replicas never start.
struct Unbootable;

impl Software for Unbootable {
    fn boot(&self, _: Boot<'_>, _: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        Err(Unrecoverable("it never starts".into()))
    }

    fn classify(&self, _: u8, _: &[u8]) -> Option<Class> {
        None
    }

    fn kind_name(&self, _: u8) -> &'static str {
        "unknown"
    }
}

/// The message with which this panics.
fn panic_of(test: impl FnOnce() + std::panic::UnwindSafe) -> String {
    let panic = std::panic::catch_unwind(test).expect_err("it panics");
    panic.downcast_ref::<String>().expect("a text").clone()
}

#[test]
fn software_that_never_starts_passes_no_test() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("idle.ron");
    std::fs::write(&file, r#"(format: 1, name: "idle", duration: "1s", cluster: (voters: 3))"#)
        .expect("written");
    let told = panic_of(|| Storm::over(&Unbootable).scenarios(&file));
    assert!(told.contains("vacuous: no node ever led"), "{told}");
}

#[test]
fn random_runs_that_show_nothing_pass_no_test() {
    let told = panic_of(|| Storm::over(&Unbootable).fuzz("tests/judges/lying-disks.ron", 0..5));
    assert!(told.contains("showed anything: no node ever led"), "{told}");
}

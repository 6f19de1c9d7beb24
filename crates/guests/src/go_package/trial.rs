//! The trial of a package: a run of three nodes that shows where they keep their state.
//!
//! The nodes follow the schedule of `go/lab/packagetrial.go`, and report what they see. Another instance of
//! the module infers the fields from that. A trial judges nothing: if it shows too little, the mistake may
//! as well be in `SquallStart`, and the package is refused.

use super::{GUIDE, Module};
use crate::go::findings::{Findings, findings_of};
use crate::software::Guest;
use squall::replica::{EffectCheck, Topic};
use squall::runner::{Options, Progress, watch};
use squall::time::Duration;
use squall::trace::{Body, Note, Observer, Record};

/// The number of phases in the schedule.
const PHASES: u64 = 7;

/// The lengths of a phase that are tried, in seconds. An election has to fit into half of one.
const PHASE_SECONDS: [u64; 3] = [3, 15, 75];

/// A trial with commits in this many phases has seen several leaders, and needs no longer one.
const ENOUGH_REIGNS: u64 = 5;

/// Finds the fields of a package.
///
/// # Errors
/// If its nodes commit nothing, use what is not simulated, or show no term.
pub(super) fn findings(module: &Module) -> Result<Findings, String> {
    let _progress = Progress::of_wait("looking for the term, the vote and the log");
    let [shortest, longer @ ..] = PHASE_SECONDS;

    let mut best = Trial::run(module, shortest)?;
    for seconds in longer {
        if best.reigns() >= ENOUGH_REIGNS {
            break;
        }
        let next = Trial::run(module, seconds)?;
        if next.reigns() >= best.reigns() {
            best = next;
        }
    }
    best.objection().map_or(Ok(best.findings), Err)
}

/// Tells the user which fields are read, and what follows if one is not.
pub(super) fn summary(findings: &Findings) -> String {
    let found = ["term", "role", "vote", "log"].map(|what| Some(format!("{what} `{}`", findings.get(what)?)));
    let found: Vec<String> = found.into_iter().flatten().collect();
    let mut text = format!("fields: {}\n", found.join(", "));

    for (what, consequence) in [
        (
            "role",
            "no field shows the role, so a candidate counts as leader once it has its\n      votes and sends entries",
        ),
        ("vote", "no field shows the vote, so `saved vote` checks only the term"),
        (
            "log",
            "no slice of structs shows the log, so rules about logs are not checked,\n      and reports count the applied commands as entries of term 1",
        ),
        ("grant", "no reply shows a granted vote, so `one vote` is not checked"),
    ] {
        if !findings.contains_key(what) {
            text += &format!("note: {consequence}\n");
        }
    }
    if findings["neverSaves"] == "true" {
        text += "note: no node syncs a file, so a restart loses its state; the profile `lean`\n      has no restarts\n";
    }
    text
}

/// What one trial has shown.
struct Trial {
    findings: Findings,
    /// The first panic of a node.
    panic: Option<String>,
}

impl Trial {
    /// Makes a trial whose phases last this many seconds.
    fn run(module: &Module, seconds: u64) -> Result<Self, String> {
        let phase = Duration::from_secs(seconds).nanos().to_string();
        let software = Guest::of(module.load(&[("stage", "trial"), ("phase", &phase)])?, module.hash)?;
        let options = Options { software: Some(Box::leak(Box::new(software))), ..Options::default() };

        let scenario = format!(
            r#"(format: 1, name: "trial", duration: "{}s", cluster: (voters: 3),
                network: (default: (latency: Constant("500us"))))"#,
            PHASES * seconds
        );
        let (plan, _) = squall::scenario::read(&scenario).expect("a scenario");

        let mut seen = Seen::default();
        if let Err(broken_off) = watch(&plan, seconds, &mut seen, &options) {
            if broken_off.message.starts_with(EffectCheck::UNSUPPORTED) {
                return Err(broken_off.message);
            }
            seen.panic.get_or_insert(broken_off.message);
        }

        let inference = module.load(&[("stage", "inference"), ("observations", &seen.observations)])?;
        Ok(Self { findings: findings_of(&inference), panic: seen.panic })
    }

    fn reigns(&self) -> u64 {
        self.findings["reigns"].parse().expect("the harness gives a number")
    }

    /// Why the package can't be tested, with help; `None` if it can.
    fn objection(&self) -> Option<String> {
        let finding = |name: &str| self.findings.get(name).map(String::as_str);
        if let Some(what) = finding("unknown") {
            let fields = finding("fields").unwrap_or_default().replace(' ', ", ");
            return Some(format!(
                "the {what} in SquallFields is no field that Squall can read\nhelp: it can read {fields}"
            ));
        }

        let shows_leader = finding("role").or(finding("append")).is_some();
        let (problem, help) = match (finding("unusable"), &self.panic) {
            (None, _) if shows_leader => return None,
            (Some("fields"), _) => {
                return Some("SquallFields has an unknown key\nhelp: its keys are term, vote and log".into());
            }
            (_, Some(panic)) => (panic.as_str(), "check how SquallStart sets the node up"),
            (Some("start"), _) => (
                "SquallStart did not return before the first election",
                "start whatever blocks or waits with `go`",
            ),
            (Some("calls"), _) => (
                "no call of one node was handled by another",
                "check that each node listens at `addresses[me]`, and starts its timers",
            ),
            (Some("commands"), _) => (
                "the nodes did not apply a command",
                "check that `submit` passes its text on, and that followers too call `apply` with it",
            ),
            (Some(_), _) => (
                "no field behaved like the term",
                "return a pointer to the struct with the Raft's state from SquallStart",
            ),
            (None, _) => (
                "neither a field nor a call showed which node leads",
                "return a pointer to a struct with a field such as `state` or `role` from SquallStart",
            ),
        };
        Some(format!("in a trial with three nodes, {problem}\nhelp: {help}; see {GUIDE}"))
    }
}

/// Collects what the nodes of a trial report.
#[derive(Default)]
struct Seen {
    /// Their remarks, with blanks between them.
    observations: String,
    panic: Option<String>,
}

impl Observer for Seen {
    fn noted(&mut self, note: &Note<'_>) {
        if note.topic == Topic::Remark {
            self.observations += &String::from_utf8_lossy(note.text);
            self.observations.push(' ');
        }
    }

    fn observe(&mut self, record: &Record) {
        if let Body::Panicked { message } = record.body {
            self.panic = Some(format!("{} ended at {}: {message}", record.node, record.time));
        }
    }

    fn is_done(&self) -> bool {
        self.panic.is_some()
    }
}

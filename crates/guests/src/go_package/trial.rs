//! The trial of a package: a run of three nodes that shows where they keep their state.
//!
//! The nodes follow the schedule of `go/lab/packagetrial.go`, and report what they see. Another instance of
//! the module infers the fields from that. A trial judges nothing: if it shows too little, the mistake may
//! as well be in `SquallStart`, and the package is refused.

use super::{GUIDE, Module};
use crate::go::findings::{Findings, findings_of};
use crate::software::Guest;
use squall_core::replica::{GivenUp, Topic};
use squall_core::time::Duration;
use squall_core::trace::{Body, Note, Observer, Record};
use squall_judges::format::wrap;
use squall_language::adapters;
use squall_runner::Run;
use squall_system::progress::Progress;

/// The number of phases in the schedule.
const PHASES: u64 = 7;

/// The lengths of a phase that are tried, in seconds. An election has to fit into half of one.
const PHASE_SECONDS: [u64; 3] = [3, 15, 75];

/// A trial with commits in this many phases has seen several leaders, and needs no longer one.
const ENOUGH_REIGNS: u64 = 5;

/// A trial ends early once its nodes have sent this many messages, and this many more for each second. A Raft
/// that repeats calls without a pause would keep it going for minutes.
const FLOOD: (u64, u64) = (30_000, 1_000);

/// The trial that tells a field from its copies needs only an election and some commands.
const PROBING_PHASES: u64 = 2;

/// The state that the user may name in `SquallFields`, and what follows if it is not read.
const STATE: [(&str, &str); 3] = [
    ("term", ""),
    ("vote", "`saved vote` checks only the term"),
    ("log", "rules about logs are not checked, and reports count the applied commands as entries of term 1"),
];

/// Finds the fields of a package.
///
/// # Errors
/// If its nodes commit nothing, use what is not simulated, or show no term.
pub(super) fn findings(module: &Module) -> Result<Findings, String> {
    let _progress = Progress::of_wait("looking for the term, the vote and the log");
    let [shortest, longer @ ..] = PHASE_SECONDS;

    let mut best = Trial::run(module, shortest)?;
    for seconds in longer {
        if best.reigns() >= ENOUGH_REIGNS || best.is_flooded && best.reigns() > 0 {
            break;
        }
        let next = Trial::run(module, seconds)?;

        // If more time brings no more leaders, the Raft lacks something else than time.
        let is_in_vain = next.reigns() <= best.reigns() && best.objection().is_none();
        // A panic says more than a trial that shows nothing.
        if next.reigns() > best.reigns() || next.reigns() == best.reigns() && best.panic.is_none() {
            best = next;
        }
        if is_in_vain {
            break;
        }
    }

    best.probe_rivals(module)?;
    best.objection().map_or(Ok(best.findings), Err)
}

/// Tells the user which fields are read, and what follows if one is not.
pub(super) fn summary(findings: &Findings) -> String {
    let found = ["term", "role", "vote", "log"].map(|what| Some(format!("{what} `{}`", findings.get(what)?)));
    let found: Vec<String> = found.into_iter().flatten().collect();

    let mut text = format!("fields: {}\n", found.join(", "));
    for note in notes(findings) {
        text += &format!("note: {}\n", wrap(&note, 73).replace('\n', "\n      "));
    }
    text
}

/// What is not read or is in doubt, with the reasons.
fn notes(findings: &Findings) -> Vec<String> {
    let mut notes = Vec::new();
    for (what, consequence) in STATE {
        if !findings.contains_key(what) {
            notes.push(format!("the {what} is not read, so {consequence}: {}", reason(findings, what)));
        }
        if let Some(rivals) = findings.get(&format!("rivals.{what}")) {
            let rivals = rivals.replace(' ', "`, `");
            notes.push(format!(
                "the {what} fits each of `{rivals}`, and no answer to a call depended on one. If the \
                 first is only a copy, a pass says little: name the right one in SquallFields"
            ));
        }
    }

    let lacks = |what| !findings.contains_key(what);
    for (applies, note) in [
        (
            lacks("role"),
            "no field was found for the role, so a candidate counts as leader once it has its votes and sends entries",
        ),
        (lacks("grant"), "no reply shows a granted vote, so `one vote` is not checked"),
        (
            findings["neverSaves"] == "true",
            "no node syncs a file, so a restart loses its state; the profiles `lean` and `lean-sizes` have no \
             restarts",
        ),
    ] {
        notes.extend(applies.then(|| note.to_owned()));
    }
    notes
}

/// Why some state is not read.
fn reason(findings: &Findings, what: &str) -> String {
    let finding = |name: &str| findings.get(&format!("{name}.{what}")).map(String::as_str);
    match (finding("named"), finding("why").unwrap_or("no field fits"), finding("unless")) {
        (Some("none"), ..) => "SquallFields turns it off".into(),
        (_, why, Some(condition)) => format!("{why}. It can be read if {condition}"),
        (_, why, None) => why.into(),
    }
}

/// How a trial goes.
#[derive(Clone, Copy)]
struct Schedule {
    /// The length of its phases.
    seconds: u64,
    /// Whether commands come one by one.
    is_gentle: bool,
}

/// What one trial has shown.
struct Trial {
    findings: Findings,
    schedule: Schedule,
    is_flooded: bool,
    observations: String,
    /// The first panic of a node.
    panic: Option<String>,
}

impl Trial {
    /// Makes a trial whose phases last this many seconds. A Raft that panics gets a second, gentle one: its
    /// bug is for the real runs to report.
    fn run(module: &Module, seconds: u64) -> Result<Self, String> {
        let usual = Self::follow(module, Schedule { seconds, is_gentle: false })?;
        if usual.panic.is_none() || usual.objection().is_none() {
            return Ok(usual);
        }

        let gentle = Self::follow(module, Schedule { seconds, is_gentle: true })?;
        Ok(if gentle.reigns() > usual.reigns() { gentle } else { usual })
    }

    fn follow(module: &Module, schedule: Schedule) -> Result<Self, String> {
        let Seen { observations, panic, is_flooded, .. } = Seen::in_run(module, schedule, PHASES, "")?;
        let inference = module.load(&[("stage", "inference"), ("observations", &observations)])?;
        Ok(Self { findings: findings_of(&inference), schedule, is_flooded, observations, panic })
    }

    /// If several fields fit some state, finds out in a second run which one the Raft goes by.
    fn probe_rivals(&mut self, module: &Module) -> Result<(), String> {
        let rivals = STATE.iter().filter_map(|(what, _)| self.findings.get(&format!("rivals.{what}")));
        let rivals = Vec::from_iter(rivals.map(String::as_str)).join(" ");
        if rivals.is_empty() {
            return Ok(());
        }

        // A probe may make a node do anything, so only the fields that were shown to be used count.
        let Ok(seen) = Seen::in_run(module, self.schedule, PROBING_PHASES, &rivals) else { return Ok(()) };
        let probes = seen.observations.split(' ').filter(|remark| remark.starts_with("used="));
        let probes = Vec::from_iter(probes).join(" ");

        let settings = [("stage", "inference"), ("observations", &self.observations), ("probes", &probes)];
        self.findings = findings_of(&module.load(&settings)?);
        Ok(())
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

        // A pass without a field that the user has named would say less than they expect.
        for (what, _) in STATE.iter().filter(|_| finding("unusable").is_none()) {
            let named = finding(&format!("named.{what}")).filter(|field| *field != "none");
            if let Some(field) = named.filter(|_| finding(what).is_none()) {
                return Some(format!(
                    "the {what} in SquallFields, `{field}`, can't be read: {}\nhelp: see \"Fields\" in {GUIDE}",
                    reason(&self.findings, what)
                ));
            }
        }

        let shows_leader = finding("role").or(finding("append")).is_some();
        let (problem, help) = match (finding("unusable"), &self.panic) {
            (None, _) if shows_leader => return None,
            (Some("fields"), _) => {
                return Some("SquallFields has an unknown key\nhelp: its keys are term, vote and log".into());
            }
            (_, Some(panic)) => (
                panic.as_str(),
                "correct the Raft there, or its setup in SquallStart; this trial submits to followers too",
            ),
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
                "return a pointer to the struct with the term, or name it in SquallFields",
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
    messages: u64,
    is_flooded: bool,
}

impl Seen {
    /// Runs some phases of a trial. `rivals` has the fields to probe, if any.
    fn in_run(module: &Module, schedule: Schedule, phases: u64, rivals: &str) -> Result<Self, String> {
        let Schedule { seconds, is_gentle } = schedule;
        let gentle = if is_gentle { "yes" } else { "" };
        let phase = Duration::from_secs(seconds).nanos().to_string();
        let settings = [("stage", "trial"), ("phase", &phase), ("rivals", rivals), ("gentle", gentle)];
        let software = Guest::of(module.load(&settings)?, module.hash)?;
        let implementation = adapters::hand_in(Box::leak(Box::new(software)));

        let scenario = format!(
            r#"(format: 1, name: "trial", duration: "{}s", cluster: (voters: 3),
                network: (default: (latency: Constant("500us"))))"#,
            phases * seconds
        );
        let (mut plan, _) = squall_language::scenario::read(&scenario).expect("a scenario");
        plan.cluster.implementation = implementation;

        let mut seen = Self::default();
        if let Err(broken_off) = Run::new(&plan).with_seed(seconds).watch(&mut seen) {
            if matches!(broken_off.given_up, Some(GivenUp::Unsupported(..))) {
                return Err(broken_off.message);
            }
            seen.panic.get_or_insert(broken_off.message);
        }
        Ok(seen)
    }
}

impl Observer for Seen {
    fn noted(&mut self, note: &Note<'_>) {
        if note.topic == Topic::Remark {
            self.observations += &String::from_utf8_lossy(note.text);
            self.observations.push(' ');
        }
    }

    fn observe(&mut self, record: &Record) {
        if let Body::Sent { .. } = record.body {
            self.messages += 1;
            self.is_flooded |= self.messages > FLOOD.0 + FLOOD.1 * (record.time.nanos() / 1_000_000_000);
        }
        if let Body::Panicked { message } = record.body {
            self.panic = Some(format!("{} ended at {}: {message}", record.node, record.time));
        }
    }

    fn is_done(&self) -> bool {
        self.panic.is_some() || self.is_flooded
    }
}

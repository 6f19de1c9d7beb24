//! Each "was down", "was back" and "was refused" of `run` and `explain` agrees with the trace, for scenarios
//! that are drawn from the schema.

use super::{squall, stdout, written};
use crate::common::{self, some_of};
use crate::fuzzer::innocents::asked_seeds;
use crate::fuzzer::innocents::drafts::{aims, draw};
use squall_core::ids::NodeId;
use squall_core::replica::{ChangeStep, TransferStep};
use squall_core::time::Time;
use squall_core::trace::{Body, Record};
use squall_judges::format::{moment, rounded};
use squall_report::Report;
use squall_runner::Run;
use std::collections::{BTreeMap, BTreeSet};

/// The entries of the schema that take nodes down, or ask a leader for something.
const AIMS: [&str; 10] =
    ["Crash", "Stop", "hand_over", "Wipe", "Pause", "Remove", "Promote", "AddVoter", "Demote", "Transfer"];

#[test]
fn what_is_said_of_nodes_and_requests_agrees_with_the_trace() {
    let aims = Vec::from_iter(aims().into_iter().filter(|aim| AIMS.contains(&aim.entry.name)));
    let mut claims = Claims::default();

    for seed in asked_seeds().unwrap_or_else(|| some_of(0..200)) {
        let Some(drawn) = draw(seed, &aims[seed as usize % aims.len()]) else { continue };
        let (plan, mut records) = (common::plan(&drawn.text), Vec::new());
        let run = Run::new(&plan).observed_by(&mut records).judge();
        let report = Report::new(&plan, &run.judges, &run.outcome);

        let (trace, known) = (Trace::new(&records), claims.untrue.len());
        claims.of_periods(&report, &trace);
        claims.of_returns(&report, &trace);
        claims.of_requests(&report, &trace);
        if !report.orders.is_empty() || report.failed() {
            let (_folder, file) = written(&drawn.text);
            let text = stdout(&squall(["explain", &file, "--trials", "0", "--jobs", "1"]));
            claims.of_explanation(&text, &report, &trace);
        }
        if claims.untrue.len() > known {
            claims.untrue.push(format!("^ seed {seed}: {}\n", drawn.text));
        }
    }

    println!("checked: {:?}", claims.checked);
    assert!(claims.untrue.is_empty(), "{}", claims.untrue.join("\n"));
    for kind in ["was down", "was back", "was refused"] {
        assert!(claims.checked.contains_key(kind), "no report said {kind:?}");
    }
}

/// The number of statements of each kind, and those that the trace does not bear out.
#[derive(Default)]
struct Claims {
    checked: BTreeMap<&'static str, u64>,
    untrue: Vec<String>,
}

impl Claims {
    fn check(&mut self, kind: &'static str, is_true: bool, sentence: &str) {
        *self.checked.entry(kind).or_default() += 1;
        self.untrue.extend((!is_true).then(|| format!("{kind}: {sentence}")));
    }

    /// The reasons for outages, lags and slow periods, which both commands print.
    fn of_periods(&mut self, report: &Report, trace: &Trace) {
        let end = Time::ZERO + report.simulated;
        let outages = report.outages.iter().map(|outage| (outage.from, outage.end(), &outage.why));
        let lags =
            report.lags.iter().filter_map(|lag| Some((lag.from, lag.to.unwrap_or(end), lag.why.as_ref()?)));
        let slow = report.slow_periods.iter().map(|slow| (slow.from, slow.to, &slow.why));

        for (from, to, why) in outages.chain(lags).chain(slow) {
            let sentence = format!("from {from} to {to}: {why}");
            for node in subjects(why, &[" was down", " were down"]) {
                self.check("was down", trace.is_down_within(node, from, to), &sentence);
            }
            for node in subjects(why, &[" had been down"]) {
                self.check("had been down", trace.is_down_within(node, Time::ZERO, from), &sentence);
            }
        }
    }

    /// "n1 was back at", and "once back, n1 took".
    fn of_returns(&mut self, report: &Report, trace: &Trace) {
        for catch_up in &report.catch_ups {
            let runs_at =
                |time| !trace.is_down_at(catch_up.node, time) || trace.boots_at(catch_up.node, time);
            let is_true = runs_at(catch_up.from) && (catch_up.is_finished || runs_at(catch_up.to));
            self.check("was back", is_true, &format!("{catch_up:?}"));
        }
    }

    /// The outcomes in the table of faults.
    fn of_requests(&mut self, report: &Report, trace: &Trace) {
        let refusals =
            trace.refusals.iter().map(|(at, _, why)| format!("refused: {why} at {}", rounded(*at)));
        let refusals = BTreeSet::from_iter(refusals);

        for (number, fault) in (0..).zip(report.faults.iter().filter(|fault| fault.from_ns.is_some())) {
            let Some(outcome) = fault.outcome.as_ref().filter(|text| text.starts_with("refused")) else {
                continue;
            };
            let is_true = refusals.contains(outcome) && !trace.begun_faults.contains(&number);
            self.check("was refused", is_true, &format!("{} {}: {outcome}", fault.name, fault.nodes));
        }
    }

    /// The refusals, and the nodes of a stuck cluster.
    fn of_explanation(&mut self, text: &str, report: &Report, trace: &Trace) {
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        for (place, _) in text.match_indices(" refused it at ") {
            let sentence = &text[text[..place].rfind(' ').map_or(0, |blank| blank + 1)..];
            let is_true = trace.refusals.iter().any(|(at, node, why)| {
                sentence.starts_with(&format!("{node} refused it at {}: {why}.", moment(*at)))
            });
            self.check("refused it", is_true, &text);
        }
        if text.contains(" was refused") {
            self.check("was refused", !trace.refusals.is_empty(), &text);
        }
        if let Some((_, stuck)) = text.split_once("Stuck the nodes at the end") {
            for node in subjects(stuck, &[" is down.", " are down."]) {
                self.check("is down", trace.is_down_at(node, Time::ZERO + report.simulated), &text);
            }
        }
    }
}

/// The nodes that stand right before any of these words.
fn subjects(text: &str, predicates: &[&str]) -> Vec<NodeId> {
    let node = |word: &str| word.strip_prefix('n')?.parse().ok().map(NodeId);
    let places = predicates.iter().flat_map(|words| text.match_indices(words));
    places.flat_map(|(place, _)| text[..place].rsplit(' ').map_while(node)).collect()
}

/// What the claims are checked against. It is collected once, since a storm can have thousands of faults.
#[derive(Default)]
struct Trace {
    /// Each end and each start of a node's process, with whether the node is down afterwards.
    turns: BTreeMap<NodeId, Vec<(Time, bool)>>,
    /// When which node refused a change or a handover, and why.
    refusals: Vec<(Time, NodeId, String)>,
    /// The numbers of the faults whose request a leader began to carry out.
    begun_faults: BTreeSet<u32>,
}

impl Trace {
    fn new(records: &[Record]) -> Self {
        let (mut trace, mut requests) = (Self::default(), BTreeMap::new());
        for record in records {
            if let Body::FaultStarted { fault, .. } = record.body {
                requests.insert(record.id, fault);
            }
            let (time, Some(node)) = (record.time, record.node.as_node()) else { continue };
            match record.body {
                Body::Crashed | Body::Stopped { .. } => {
                    trace.turns.entry(node).or_default().push((time, true))
                }
                Body::Booted { .. } => trace.turns.entry(node).or_default().push((time, false)),
                Body::Change { step: ChangeStep::Refused(why), .. } => {
                    trace.refusals.push((time, node, why.to_string()));
                }
                Body::Transfer { step: TransferStep::Refused(why), .. } => {
                    trace.refusals.push((time, node, why.to_string()));
                }
                Body::Change { step: ChangeStep::Begun, .. }
                | Body::Transfer { step: TransferStep::Begun, .. } => {
                    trace.begun_faults.extend(record.cause.and_then(|cause| requests.get(&cause)));
                }
                _ => {}
            }
        }
        trace
    }

    fn turns(&self, node: NodeId) -> impl Iterator<Item = (Time, bool)> {
        self.turns.get(&node).into_iter().flatten().copied()
    }

    fn is_down_at(&self, node: NodeId, time: Time) -> bool {
        self.turns(node).take_while(|(at, _)| *at <= time).last().is_none_or(|(_, is_down)| is_down)
    }

    fn boots_at(&self, node: NodeId, time: Time) -> bool {
        self.turns(node).any(|turn| turn == (time, false))
    }

    fn is_down_within(&self, node: NodeId, from: Time, to: Time) -> bool {
        let later = self.turns(node).map(|(at, _)| at).filter(|at| (from..to).contains(at));
        later.chain([from]).any(|time| self.is_down_at(node, time))
    }
}

//! What the page is told of a run beside its records.

use super::excerpt::{Excerpt, Extent};
use super::recorder::{KINDS, Recorder};
use crate::report::{ExtendedReport, Lag, Report, SlowPeriod, html, text, with_other};
use serde::Serialize;
use squall_core::check::{Check, Verdict};
use squall_core::ids::RecordId;
use squall_core::plan::Plan;
use squall_core::trace::Observer;
use std::collections::BTreeMap;

/// A run as the page takes it.
#[derive(Clone, Debug)]
pub(crate) struct Sheet {
    /// The name of its lesson, or else of its scenario.
    pub(super) title: String,
    pub(super) packed: String,
}

/// The records that lead to a broken rule.
#[derive(Clone, Debug)]
pub(crate) struct Proof {
    /// The record that broke it.
    pub record: RecordId,
    /// The records in order, ending with that one.
    pub chain: Vec<RecordId>,
}

/// What a run is to teach.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct Lesson {
    /// Its name.
    pub title: &'static str,
    /// What to look at, in a few sentences.
    pub text: &'static str,
}

#[derive(Serialize)]
struct Head<'a> {
    scenario: &'a str,
    about: &'a str,
    /// As text, since the numbers of JavaScript have only 53 bits.
    seed: String,
    implementation: String,
    /// The command that makes the run again.
    replay: Option<String>,
    verdict: String,
    reason: Option<String>,
    /// A sentence about the acknowledged writes that were lost, if any were.
    lost_writes: Option<String>,
    /// A sentence about the group of clients that was served worst, if it stands out.
    unserved_group: Option<String>,
    /// How the verdict is to look: `good`, `odd` or `bad`.
    mood: &'static str,
    duration: u64,
    #[serde(flatten)]
    extent: &'a Extent,
    nodes: u32,
    voters: u32,
    clients: u32,
    election_timeout: (u64, u64),
    record_kinds: &'static [&'static str],
    message_kinds: Vec<&'static str>,
    texts: Vec<&'a str>,
    /// What messages say, by the number of the record that sent them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    contents: &'a BTreeMap<u64, String>,
    reigns: Vec<Reign>,
    lags: &'a [Lag],
    outages: Vec<Span<'a>>,
    slow_periods: Vec<Slow<'a>>,
    faults: Vec<Fault<'a>>,
    broken: Vec<Broken<'a>>,
    lesson: Option<Lesson>,
}

/// A period in which a node led with a quorum. Periods overlap in a split brain.
#[derive(Serialize)]
struct Reign {
    leader: u32,
    term: u64,
    from: u64,
    to: u64,
}

/// When no client could be served, or none was.
#[derive(Serialize)]
struct Span<'a> {
    from: u64,
    to: u64,
    leader: Option<u32>,
    why: &'a str,
    /// The names of the blamed faults.
    faults: Vec<&'a str>,
}

/// When operations kept failing although there was no outage.
#[derive(Serialize)]
struct Slow<'a> {
    from: u64,
    to: u64,
    failed: u64,
    why: &'a str,
    faults: Vec<&'a str>,
}

#[derive(Serialize)]
struct Fault<'a> {
    /// Its name in the scenario; none if it has none there.
    name: Option<&'a str>,
    action: &'static str,
    noun: &'static str,
    strength: Option<&'a str>,
    nodes: Vec<u32>,
    between: &'a str,
    from: u64,
    to: Option<u64>,
    is_moment: bool,
}

#[derive(Serialize)]
struct Broken<'a> {
    rule: &'static str,
    about: &'static str,
    message: &'a str,
    /// 0 if the page ends before it.
    record: u64,
    time: u64,
    /// Whether the scenario expects it, or does without the rule.
    is_excused: bool,
    chain: Vec<u64>,
}

impl Sheet {
    /// A run of this plan, with the chains to rules that it broke. If the recorder has overflowed, `repeat` is called to
    /// make the run once more for an observer.
    pub(crate) fn new(
        plan: &Plan,
        report: &ExtendedReport,
        mut recorder: Recorder,
        proofs: &[Proof],
        lesson: Option<Lesson>,
        repeat: impl FnOnce(&mut dyn Observer),
    ) -> Self {
        let end = report.simulated.nanos();
        let name = recorder.kind_name();
        let extent = if recorder.has_overflowed() {
            let mut excerpt = Excerpt::new(&recorder, report, proofs);
            recorder = Recorder::new(name, u64::MAX);
            repeat(&mut excerpt);
            excerpt.finish(&mut recorder)
        } else {
            Extent::whole(end)
        };
        let (least, most) = plan.cluster.raft.election_timeout;
        let head = Head {
            scenario: &report.scenario,
            about: &report.about,
            seed: report.seed.to_string(),
            implementation: with_other(report.implementation),
            replay: report.replay(),
            verdict: report.verdict.to_string(),
            reason: report.reason(),
            lost_writes: report.lost_writes.map(|lost| format!("{lost}.")),
            unserved_group: text::unserved_group(report),
            mood: html::class(report.verdict),
            duration: end,
            extent: &extent,
            nodes: plan.cluster.nodes(),
            voters: plan.cluster.voters,
            clients: plan.clients.as_ref().map_or(0, |clients| clients.count),
            election_timeout: (least.nanos(), most.nanos()),
            record_kinds: KINDS,
            message_kinds: (0..=u8::MAX).map(name).collect(),
            texts: recorder.texts(),
            contents: recorder.contents(),
            reigns: reigns(report),
            lags: &report.lags,
            outages: outages(report),
            slow_periods: report.slow_periods.iter().map(slow_period).collect(),
            faults: faults(report),
            broken: report.checks.iter().filter_map(|check| broken(report, check, proofs, &extent)).collect(),
            lesson,
        };
        let head = serde_json::to_string(&head).expect("numbers and texts");
        let title = lesson.map_or(report.scenario.as_str(), |lesson| lesson.title).to_owned();
        Self { title, packed: recorder.pack(&head) }
    }
}

fn reigns(report: &Report) -> Vec<Reign> {
    let all = report.leaderships.iter().chain(&report.rivals);
    all.map(|it| Reign { leader: it.leader.0, term: it.term.0, from: it.from.nanos(), to: it.to.nanos() })
        .collect()
}

fn outages(report: &ExtendedReport) -> Vec<Span<'_>> {
    let all = report.outages.iter().enumerate().map(|(place, outage)| Span {
        from: outage.from.nanos(),
        to: (outage.from + outage.length).nanos(),
        leader: outage.leader.map(|leader| leader.0),
        why: &outage.why,
        faults: report.outage_faults(place),
    });
    all.collect()
}

fn slow_period(period: &SlowPeriod) -> Slow<'_> {
    let (from, to) = (period.from.nanos(), period.to.nanos());
    Slow { from, to, failed: period.failed, why: &period.why, faults: period.faults() }
}

/// Those that began, in that order: their places are their numbers in the records.
fn faults(report: &Report) -> Vec<Fault<'_>> {
    let all = report.faults.iter().filter_map(|fault| {
        Some(Fault {
            name: Some(fault.name.as_str()).filter(|name| *name != fault.source.to_string()),
            action: fault.action.name(),
            noun: fault.action.noun(),
            strength: fault.strength.as_deref(),
            nodes: fault.nodes.iter().map(|node| node.0).collect(),
            between: &fault.between,
            from: fault.from_ns?,
            to: fault.to_ns,
            is_moment: fault.is_done_at_once(),
        })
    });
    all.collect()
}

fn broken<'a>(report: &Report, check: &'a Check, proofs: &[Proof], extent: &Extent) -> Option<Broken<'a>> {
    let Verdict::Violated(violation) = &check.verdict else { return None };
    let proof = proofs.iter().find(|proof| proof.record == violation.record);
    let number = |id: &RecordId| Some(extent.number(*id)?.0.get());
    Some(Broken {
        rule: check.name,
        about: check.about,
        message: &violation.message,
        record: number(&violation.record).unwrap_or(0),
        time: violation.time.nanos(),
        is_excused: report.excuse(check).is_some(),
        chain: proof.map_or(Vec::new(), |proof| proof.chain.iter().filter_map(number).collect()),
    })
}

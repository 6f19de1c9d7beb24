//! What the page is told of a run beside its records.

use super::excerpt::{Excerpt, Extent};
use super::lab::{self, Solution, in_lab_terms};
use super::meanings::Meaning;
use super::node_facts::Facts;
use super::packed::Effort;
use super::recorder::{KINDS, Recorder};
use super::totals::Totals;
use serde::Serialize;
use squall_core::check::{Check, Verdict};
use squall_core::collections::SharedSort;
use squall_core::ids::RecordId;
use squall_core::plan::Plan;
use squall_core::replica::Rule;
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_findings::Likelihood;
use squall_judges::{Judgement, Leadership, RunVerdict, with_other};
use squall_report::{Lag, Outage, Report, SlowPeriod};
use squall_runner::Run;
use std::collections::BTreeMap;

/// A run as the page takes it.
#[derive(Clone, Debug)]
pub struct Sheet {
    /// The name of its lesson, or else of its scenario.
    pub(super) title: String,
    pub(super) packed: String,
}

/// The records that lead to a broken rule.
#[derive(Clone, Debug)]
pub(super) struct Proof {
    /// The record that broke it.
    pub record: RecordId,
    /// The records in order, ending with that one.
    pub chain: Vec<RecordId>,
}

/// What a page may show beside a run and its report.
#[derive(Clone, Debug, Default)]
pub struct Additions {
    /// What the run is to teach.
    pub lesson: Option<Lesson>,
    /// A sentence about the clients that were served worst.
    pub unserved_group: Option<String>,
    /// How likely its failure was over time.
    pub likelihood: Option<Likelihood>,
}

/// What a run is to teach.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Lesson {
    title: &'static str,
    text: &'static str,
}

impl Lesson {
    /// A lesson with its name, and a few sentences on what to look at.
    pub const fn new(title: &'static str, text: &'static str) -> Self {
        Self { title, text }
    }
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
    /// A sentence about each expectation that failed.
    missed: Vec<String>,
    /// A sentence about the acknowledged writes that were lost, if any were.
    lost_writes: Option<String>,
    /// A sentence about the group of clients that was served worst, if it stands out.
    unserved_group: Option<String>,
    totals: Totals,
    /// How the verdict is to look: `good`, `odd`, `bad` or `faint`.
    mood: &'static str,
    duration: u64,
    #[serde(flatten)]
    extent: &'a Extent,
    nodes: u32,
    voters: u32,
    learners: u32,
    /// A node's process, log and voters after each record that does not show them, by its number.
    facts: BTreeMap<u64, Facts<'a>>,
    clients: u32,
    /// For each node with an inbox: the number of messages that one lane of it holds.
    inboxes: Vec<Option<u32>>,
    /// When the operations begin that the scenario lists.
    requests: Vec<u64>,
    election_timeout: (u64, u64),
    record_kinds: &'static [&'static str],
    message_kinds: Vec<&'static str>,
    meanings: BTreeMap<u8, Meaning>,
    texts: Vec<&'a str>,
    /// What messages say, by the number of the record that sent them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    contents: &'a BTreeMap<u64, String>,
    reigns: Vec<Reign>,
    /// The terms whose vote was split.
    split_terms: Vec<u64>,
    lags: &'a [Lag],
    outages: Vec<ClientOutage<'a>>,
    leaderless: Vec<Phase<'a>>,
    slow_periods: Vec<Slow<'a>>,
    faults: Vec<Fault<'a>>,
    broken: Vec<Broken>,
    lesson: Option<Lesson>,
    /// Points of the curve: a time, the number of runs from there that failed, and the number of all runs.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    likelihood: Vec<(u64, u32, u32)>,
    /// Only in a run of the Raft lab.
    #[serde(skip_serializing_if = "Option::is_none")]
    lab: Option<Solution>,
}

impl<'a> Head<'a> {
    /// Gives the servers the names of the lab, and takes out what Squall can't know of a solution.
    fn adapt_to_lab(&mut self, report: &'a Report, opens_at: Option<u64>) {
        self.lab = Some(Solution { shows_log: !report.hidden.log, opens_at });
        for fault in &mut self.faults {
            fault.between = in_lab_terms(&fault.between);
            fault.strength = fault.strength.as_deref().map(in_lab_terms);
        }
        for rule in &mut self.broken {
            // The lab's rules are whole sentences, and the page adds a full stop.
            rule.about = rule.about.trim_end_matches('.');
        }

        // The lab has its own verdict, and its own command to repeat a run. A run that keeps these rules may
        // still have missed one of its deadlines, so it must not look like a pass.
        let has_other_trouble = matches!(report.verdict, RunVerdict::Expectation | RunVerdict::Livelock)
            || report.ending.has_broken_off();
        if has_other_trouble {
            self.reason = self.reason.as_deref().map(in_lab_terms);
        } else {
            self.verdict = "no safety rule broken".into();
            self.reason = None;
            self.mood = if self.broken.is_empty() { "faint" } else { "bad" };
        }
        self.replay = None;
        self.missed.clear();

        // Blame rests on the timers of the plan, and service on those of Squall's clients.
        self.outages.clear();
        let unexplained = |outage| Phase { why: None, faults: Vec::new(), ..phase(outage) };
        self.leaderless = elections(report).map(unexplained).collect();
        self.slow_periods.clear();
        self.lags = &[];
        self.totals = Totals::default();
        self.lost_writes = None;
        self.unserved_group = None;
    }
}

/// A period in which a node led with a quorum. Periods overlap in a split brain.
#[derive(Serialize)]
struct Reign {
    leader: u32,
    term: u64,
    from: u64,
    to: u64,
    /// Whether it led beside the leader of the highest term.
    is_rival: bool,
}

/// A period in which clients got no service.
#[derive(Serialize)]
struct ClientOutage<'a> {
    from: u64,
    to: u64,
    served_reads: bool,
    phases: Vec<Phase<'a>>,
}

/// A period without a leader, or a phase of an outage under one.
#[derive(Serialize)]
struct Phase<'a> {
    from: u64,
    to: u64,
    leader: Option<u32>,
    why: Option<&'a str>,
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
    /// Its place among the scenario's `faults`; none if a storm brought it.
    place: Option<u32>,
    action: &'static str,
    noun: &'static str,
    strength: Option<String>,
    nodes: Vec<u32>,
    between: String,
    from: u64,
    to: Option<u64>,
    is_moment: bool,
}

#[derive(Serialize)]
struct Broken {
    rule: &'static str,
    about: &'static str,
    message: String,
    /// 0 if the page ends before it.
    record: u64,
    time: u64,
    /// Whether the scenario expects it, or does without the rule.
    is_excused: bool,
    chain: Vec<u64>,
}

impl Sheet {
    /// The run of this plan that the recorder has seen. It is made again for the chain to each broken rule,
    /// and for an excerpt if the recorder has overflowed.
    pub fn new(plan: &Plan, report: &Report, recorder: Recorder, additions: Additions) -> Self {
        Self::with_effort(plan, report, recorder, additions, Effort::Thorough)
    }

    pub(super) fn with_effort(
        plan: &Plan,
        report: &Report,
        recorder: Recorder,
        Additions { lesson, unserved_group, likelihood }: Additions,
        effort: Effort,
    ) -> Self {
        let (end, proofs) = (report.simulated.nanos(), &proofs(plan, report));
        let (recorder, extent) = if recorder.has_overflowed() {
            let mut excerpt = Excerpt::new(&recorder, report, proofs);
            drop(recorder);

            let until = Some(Time::ZERO + plan.duration.min(report.simulated + Duration::from_nanos(1)));
            // Where the world panics, the records up to there are what counts.
            let _ = Run::new(plan).until(until).watch(&mut excerpt);
            excerpt.finish()
        } else {
            (recorder, Extent::whole(end))
        };
        let (least, most) = plan.cluster.raft.election_timeout;
        let is_for_lab = recorder.is_for_lab;
        let opens_at = recorder.opens_at.map(|time| time.nanos());
        let broken = |check| broken((plan, report), check, proofs, &extent, is_for_lab);
        let mut head = Head {
            scenario: &report.scenario,
            about: &report.about,
            seed: report.seed.to_string(),
            implementation: with_other(report.implementation),
            replay: report.command("run"),
            verdict: report.verdict.to_string(),
            reason: report.reason(),
            missed: missed(report),
            lost_writes: report.lost_writes.map(|lost| format!("{lost}.")),
            unserved_group,
            totals: Totals::new(report),
            mood: match report.verdict {
                RunVerdict::Pass => "good",
                RunVerdict::Vacuous | RunVerdict::Undecided => "odd",
                _ => "bad",
            },
            duration: end,
            extent: &extent,
            nodes: plan.cluster.nodes(),
            voters: plan.cluster.voters,
            learners: plan.cluster.learners,
            facts: recorder.facts.within(plan, &extent),
            clients: plan.clients.as_ref().map_or(0, |clients| clients.count),
            inboxes: inboxes(plan),
            requests: plan.requests().iter().map(|request| request.at.nanos()).collect(),
            election_timeout: (least.nanos(), most.nanos()),
            record_kinds: KINDS,
            message_kinds: (0..=u8::MAX).map(squall_runner::kind_name).collect(),
            meanings: recorder.meanings.clone(),
            texts: recorder.texts(),
            contents: recorder.contents(),
            reigns: reigns(report),
            split_terms: report.election_record.split_terms.iter().map(|term| term.0).collect(),
            lags: &report.lags,
            outages: outages(report),
            leaderless: leaderless(report),
            slow_periods: report.slow_periods.iter().map(slow_period).collect(),
            faults: faults(report),
            broken: report.checks.iter().filter_map(broken).collect(),
            lesson,
            likelihood: likelihood
                .iter()
                .flat_map(|it| &it.curve)
                .map(|(at, failed)| (at.nanos(), *failed, Likelihood::RUNS))
                .collect(),
            lab: None,
        };
        if is_for_lab {
            head.adapt_to_lab(report, opens_at);
        }

        let head = serde_json::to_string(&head).expect("numbers and texts");
        let title = lesson.map_or(report.scenario.as_str(), |lesson| lesson.title).to_owned();
        Self { title, packed: recorder.pack(&head, effort) }
    }
}

fn inboxes(plan: &Plan) -> Vec<Option<u32>> {
    plan.machines()
        .map(|machine| (machine.cpu.costs() || machine.blocking).then_some(machine.cpu.inbox.get()))
        .collect()
}

fn proofs(plan: &Plan, report: &Report) -> Vec<Proof> {
    let broken = squall_findings::broken_rules(plan, report).told.into_iter();
    broken
        .map(|it| Proof {
            record: it.violation.record,
            chain: it.chain.iter().map(|record| record.id).collect(),
        })
        .collect()
}

fn reigns(report: &Report) -> Vec<Reign> {
    let reign = |&Leadership { leader, term, from, to }, is_rival| Reign {
        leader: leader.0,
        term: term.0,
        from: from.nanos(),
        to: to.nanos(),
        is_rival,
    };
    let rivals = report.rivals.iter().map(|rival| reign(rival, true));
    report.leaderships.iter().map(|leadership| reign(leadership, false)).chain(rivals).collect()
}

fn outages(report: &Report) -> Vec<ClientOutage<'_>> {
    let all = report.client_outages.iter().map(|outage| ClientOutage {
        from: outage.from.nanos(),
        to: outage.to.nanos(),
        served_reads: outage.served_reads,
        phases: report.phases_of(outage).iter().map(phase).collect(),
    });
    all.collect()
}

/// The periods without a leader that a quorum followed, in order of time.
fn leaderless(report: &Report) -> Vec<Phase<'_>> {
    let unfollowed = report.unfollowed_periods().into_iter().map(|period| Phase {
        from: period.from.nanos(),
        to: period.to.nanos(),
        leader: None,
        why: Some("no quorum followed the leader"),
        faults: Vec::new(),
    });
    let mut all: Vec<_> = elections(report).map(phase).chain(unfollowed).collect();
    all.sort_shared_by_key(|period| period.from);
    all
}

/// The phases without an effective leader.
fn elections(report: &Report) -> impl Iterator<Item = &Outage> {
    report.outages.iter().filter(|phase| phase.leader.is_none())
}

fn phase(outage: &Outage) -> Phase<'_> {
    Phase {
        from: outage.from.nanos(),
        to: outage.end().nanos(),
        leader: outage.leader.map(|leader| leader.0),
        why: Some(&outage.why),
        faults: outage.blame.fault_names(),
    }
}

fn slow_period(period: &SlowPeriod) -> Slow<'_> {
    let (from, to) = (period.from.nanos(), period.to.nanos());
    Slow { from, to, failed: period.failed, why: &period.why, faults: period.blame.fault_names() }
}

/// Those that began, in that order: their places are their numbers in the records.
fn faults(report: &Report) -> Vec<Fault<'_>> {
    let all = report.faults.iter().filter_map(|fault| {
        Some(Fault {
            name: Some(fault.name.as_str()).filter(|name| *name != fault.source.to_string()),
            place: if let FaultSource::Fault(place) = fault.source { Some(place) } else { None },
            action: fault.action.name(),
            noun: fault.action.noun(),
            strength: fault.strength.clone(),
            nodes: fault.nodes.iter().map(|node| node.0).collect(),
            between: fault.between.clone(),
            from: fault.from_ns?,
            to: fault.to_ns,
            is_moment: fault.is_done_at_once(),
        })
    });
    all.collect()
}

fn missed(report: &Report) -> Vec<String> {
    let failed = report.expectations.iter().filter(|expected| expected.verdict == Judgement::Failed);
    failed.map(|expected| format!("Expectation {} failed: {}.", expected.text, expected.why)).collect()
}

fn broken(
    (plan, report): (&Plan, &Report),
    check: &Check,
    proofs: &[Proof],
    extent: &Extent,
    is_for_lab: bool,
) -> Option<Broken> {
    let Verdict::Violated(violation) = &check.verdict else { return None };
    let (rule, message) = if is_for_lab {
        lab::broken_rule(plan, check, violation)?
    } else {
        (Rule::new(check.name, check.about), violation.message.clone())
    };

    let proof = proofs.iter().find(|proof| proof.record == violation.record);
    let number = |id: &RecordId| Some(extent.number(*id)?.0.get());
    Some(Broken {
        rule: rule.name,
        about: rule.about,
        message,
        record: number(&violation.record).unwrap_or(0),
        time: violation.time.nanos(),
        is_excused: report.excuse(check).is_some(),
        chain: proof.map_or(Vec::new(), |proof| proof.chain.iter().filter_map(number).collect()),
    })
}

//! Reports as JSON: one document for any number of runs.
//!
//! Only `host` depends on the machine. Times and durations are integers in nanoseconds; seeds are strings,
//! since not every JSON reader keeps 64 bits.

use super::blame_json::{self, Blamed, Slow};
use super::json_document::{JsonDocument, indented};
use super::over_time_json::OverTime;
use super::service_json::Service;
use super::{elections, replication};
use serde::Serialize;
use squall_core::check::{Check, Verdict};
use squall_core::time::Duration;
use squall_core::trace::Digest;
use squall_experiment::{Comparable, Recovery};
use squall_judges::{
    Candidacy, Cause, Counters, Election, Evidence, Excuse, Expected, FaultSpan, Group, GroupService, Inbox,
    Judgement, Laggard, Leadership, LostWrites, OfNode, OneBreaker, Point, Reached, RunVerdict,
    StandstillSums, Summary, Utilisation,
};
use squall_report::{Effect, Host, Lag, Outage, Report};
use std::collections::BTreeMap;

/// The `verdict` of a document whose command has not done all that was asked for.
pub const INCOMPLETE: &str = "incomplete";

/// The document with these reports.
pub fn document(reports: &[Report], host: &Host) -> JsonDocument {
    let runs: Vec<String> = reports.iter().map(element).collect();
    let verdict = reports.iter().map(|report| report.verdict).max().unwrap_or(RunVerdict::Vacuous);
    JsonDocument::of_runs(&runs).with("host", host).with("verdict", &verdict)
}

/// One run of a document, beginning with a line break.
pub fn element(report: &Report) -> String {
    format!("\n    {}", indented(&run(report), "    "))
}

/// Points of coverage by their groups.
pub fn by_group(points: impl IntoIterator<Item = Point>) -> BTreeMap<Group, Vec<Point>> {
    let mut groups: BTreeMap<Group, Vec<Point>> = BTreeMap::new();
    points.into_iter().for_each(|point| groups.entry(point.group()).or_default().push(point));
    groups
}

#[derive(Serialize)]
struct Run<'a> {
    scenario: &'a str,
    file: Option<&'a str>,
    seed: String,
    implementation: &'static str,
    digest: Digest,
    verdict: RunVerdict,
    /// Left out if none were lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    lost_writes: Option<LostWrites>,
    /// The calls that led to a panic; left out unless the software has named them.
    #[serde(skip_serializing_if = "Option::is_none")]
    traceback: Option<&'a str>,
    /// What the run lacks for a verdict; left out if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    lacking: Option<&'a str>,
    /// What became of the parts of the scenario that the run did not test; left out if it tested all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    untested: Vec<&'a str>,
    /// Why a run that passed could not have failed by liveness; left out if it could.
    #[serde(skip_serializing_if = "Option::is_none")]
    liveness_not_judged: Option<&'a str>,
    panicked: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    nondeterminism: Option<&'a str>,
    parameters: BTreeMap<&'static str, &'a str>,
    checks: Vec<Checked<'a>>,
    expectations: Vec<Wanted<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    evidence: Option<&'a Evidence>,
    faults: &'a [FaultSpan],
    effects: &'a [Effect],
    elections: Vec<Span<'a>>,
    outages: Vec<Blamed<'a, &'a Outage>>,
    /// Left out if there were none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    slow_periods: Vec<Blamed<'a, Slow<'a>>>,
    laggards: &'a [Laggard],
    lags: Vec<Blamed<'a, &'a Lag>>,
    /// Left out if there were none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    catch_ups: Vec<replication::Element>,
    /// The second leaders of split brains; left out if there were none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    rivals: Vec<Rival>,
    #[serde(flatten)]
    election_record: elections::Document,
    /// Statistics of `elections`, which are the periods without an effective leader.
    election_summary: Phases,
    failover_summary: Phases,
    /// None if no fault began.
    recovery: Option<Recovery>,
    liveness: Liveness,
    service: Service,
    comparable: Comparable,
    /// Left out if the scenario names no group and no client was cut off.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    client_groups: Vec<ClientGroup>,
    /// Left out if processing messages takes no time.
    #[serde(skip_serializing_if = "Option::is_none")]
    inboxes: Option<Inboxes<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    utilisation: Option<Utilisation>,
    #[serde(skip_serializing_if = "Option::is_none")]
    capacity_per_s: Option<u64>,
    /// Left out if none opened.
    #[serde(skip_serializing_if = "<[OneBreaker]>::is_empty")]
    breakers: &'a [OneBreaker],
    #[serde(skip_serializing_if = "Option::is_none")]
    coverage: Option<Covered>,
    counters: &'a Counters,
    /// Left out if it was not recorded.
    #[serde(skip_serializing_if = "Option::is_none")]
    over_time: Option<OverTime>,
    simulated_ns: u64,
    events: u64,
    frames_delivered: u64,
}

#[derive(Serialize)]
struct Checked<'a> {
    name: &'static str,
    verdict: &'static str,
    examined: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    violation: Option<Broken<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    excuse: Option<Excuse>,
    /// Why the rule is waived.
    #[serde(skip_serializing_if = "Option::is_none")]
    waived: Option<&'static str>,
    /// False if the rule needs state that the software does not report; otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    observable: Option<bool>,
}

#[derive(Serialize)]
struct Wanted<'a> {
    expect: &'a str,
    verdict: Judgement,
    why: &'a str,
}

#[derive(Serialize)]
struct Broken<'a> {
    record: u64,
    time_ns: u64,
    message: &'a str,
    count: u64,
}

#[derive(Serialize)]
struct Span<'a> {
    from_ns: u64,
    vacant_ns: u64,
    detect_ns: Option<u64>,
    elect_ns: Option<u64>,
    announce_ns: Option<u64>,
    recover_ns: Option<u64>,
    terms: u64,
    split_votes: u64,
    candidates: Vec<u32>,
    leader: Option<u32>,
    term: Option<u64>,
    cause: Cause,
    shares: Vec<Share>,
    led_before: Option<u32>,
    candidacies: &'a [Candidacy],
    more_candidacies: u64,
}

#[derive(Serialize)]
struct Rival {
    leader: u32,
    term: u64,
    from_ns: u64,
    to_ns: u64,
}

/// The time of a period that is due to a cause.
#[derive(Serialize)]
struct Share {
    cause: Cause,
    ns: u64,
}

#[derive(Serialize)]
struct Phases {
    vacant_ns: Option<Summary>,
    detect_ns: Option<Summary>,
    elect_ns: Option<Summary>,
    announce_ns: Option<Summary>,
    recover_ns: Option<Summary>,
}

#[derive(Serialize)]
struct Liveness {
    leader_availability: Option<f64>,
    leaderless_ns: u64,
    client_availability: Option<f64>,
    operations: Operations,
    window_threshold_ns: u64,
    windows: Vec<Unserved>,
    /// Periods with a leader but without progress, with the same threshold.
    no_progress: StandstillSums,
    latency_ns: Option<Summary>,
}

#[derive(Serialize)]
struct Covered {
    reached: BTreeMap<Group, Vec<Point>>,
    never: BTreeMap<Group, Vec<Point>>,
    /// Points that no run of the plan can reach.
    out_of_reach: BTreeMap<Group, Vec<Point>>,
}

#[derive(Serialize)]
struct Inboxes<'a> {
    longest: u64,
    nodes_wait_ns: Option<Summary>,
    nodes_dropped: u64,
    clients_wait_ns: Option<Summary>,
    clients_dropped: u64,
    turned_away: u64,
    each: &'a [OfNode],
}

#[derive(Serialize)]
struct Operations {
    invoked: u64,
    done: u64,
    refused: u64,
    unknown: u64,
    open: u64,
}

#[derive(Serialize)]
struct Unserved {
    from_ns: u64,
    to_ns: u64,
}

/// The service of a group of clients, or of a single client that was cut off.
#[derive(Serialize)]
pub struct ClientGroup {
    /// None for clients in no group.
    name: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    client: Option<u32>,
    clients: u32,
    invoked: u64,
    done: u64,
    availability: Option<f64>,
    /// The longest time without service, and its start.
    downtime_ns: u64,
    downtime_from_ns: Option<u64>,
    latency_ns: Option<Summary>,
    service: Service,
}

/// The groups of clients of a run.
pub fn client_groups(report: &Report) -> Vec<ClientGroup> {
    let group = |group: &GroupService| ClientGroup {
        name: group.name,
        client: group.client.map(|client| client.0),
        clients: group.clients,
        invoked: group.invoked,
        done: group.done,
        availability: (group.invoked > 0).then(|| group.done as f64 / group.invoked as f64),
        downtime_ns: group.downtime().nanos(),
        downtime_from_ns: group.longest.map(|window| window.from.nanos()),
        latency_ns: group.latency,
        service: Service::new(&group.figures),
    };
    report.groups.iter().map(group).collect()
}

fn run(report: &Report) -> Run<'_> {
    Run {
        scenario: &report.scenario,
        file: report.file.as_deref(),
        seed: report.seed.to_string(),
        implementation: report.implementation.name(),
        digest: report.digest,
        verdict: report.verdict,
        lost_writes: report.lost_writes,
        traceback: report.traceback.as_deref(),
        lacking: report.lacking.as_deref(),
        untested: report.untested.iter().map(|untested| untested.why.as_str()).collect(),
        liveness_not_judged: report.liveness_not_judged(),
        panicked: report.ending.message(),
        nondeterminism: report.nondeterminism.as_deref(),
        parameters: report.parameters.iter().map(|(name, text)| (*name, text.as_str())).collect(),
        checks: report.checks.iter().map(|check| checked(check, report)).collect(),
        expectations: report.expectations.iter().map(expected).collect(),
        evidence: report.evidence.as_ref(),
        faults: &report.faults,
        effects: &report.effects,
        elections: report.elections.iter().map(span).collect(),
        outages: blame_json::outages(report),
        slow_periods: blame_json::slow_periods(report),
        laggards: &report.laggards,
        lags: blame_json::lags(report),
        catch_ups: report.catch_ups.iter().map(replication::Element::new).collect(),
        rivals: report.rivals.iter().map(rival).collect(),
        election_record: elections::Document::new(report),
        election_summary: phases(summaries_of_spans(report)),
        failover_summary: phases(elections::summaries(report)),
        recovery: Recovery::of(report),
        liveness: liveness(report),
        service: Service::with_outages(report),
        comparable: Comparable::of(report),
        client_groups: client_groups(report),
        inboxes: report.inboxes.as_ref().map(inboxes),
        utilisation: report.utilisation,
        capacity_per_s: report.capacity,
        breakers: &report.breakers,
        coverage: report.coverage.as_ref().map(covered),
        counters: &report.counters,
        over_time: report.timeline.as_ref().map(OverTime::new),
        simulated_ns: report.simulated.nanos(),
        events: report.events,
        frames_delivered: report.counters.frames_delivered,
    }
}

fn checked<'a>(check: &'a Check, report: &Report) -> Checked<'a> {
    let (verdict, violation) = match &check.verdict {
        Verdict::Held(_) => ("held", None),
        Verdict::Vacuous => ("vacuous", None),
        Verdict::Undecided(_) => ("undecided", None),
        Verdict::Violated(violation) => {
            let broken = Broken {
                record: violation.record.0.get(),
                time_ns: violation.time.nanos(),
                message: &violation.message,
                count: violation.count,
            };
            ("violated", Some(broken))
        }
    };
    let excuse = report.excuse(check);
    let waiver = report.waiver(check);
    let verdict = match excuse {
        Some(Excuse::Waived) => "waived",
        _ => verdict,
    };
    let waived = waiver.map(|waiver| waiver.why);
    let observable = (!report.is_observable(check)).then_some(false);
    Checked {
        name: check.name,
        verdict,
        examined: super::text::examinations(check),
        violation,
        excuse,
        waived,
        observable,
    }
}

fn expected(expected: &Expected) -> Wanted<'_> {
    Wanted { expect: &expected.text, verdict: expected.verdict, why: &expected.why }
}

fn summaries_of_spans(report: &Report) -> [Option<Summary>; 5] {
    let times = |span: &Election| [Some(span.vacant), span.detect, span.elect, span.announce, span.recover];
    std::array::from_fn(|phase| report.summary(|span| times(span)[phase]))
}

const fn phases([vacant_ns, detect_ns, elect_ns, announce_ns, recover_ns]: [Option<Summary>; 5]) -> Phases {
    Phases { vacant_ns, detect_ns, elect_ns, announce_ns, recover_ns }
}

fn span(election: &Election) -> Span<'_> {
    Span {
        from_ns: election.from.nanos(),
        vacant_ns: election.vacant.nanos(),
        detect_ns: election.detect.map(Duration::nanos),
        elect_ns: election.elect.map(Duration::nanos),
        announce_ns: election.announce.map(Duration::nanos),
        recover_ns: election.recover.map(Duration::nanos),
        terms: election.terms,
        split_votes: election.split_votes,
        candidates: election.candidates.iter().map(|node| node.0).collect(),
        leader: election.leader.map(|(node, _)| node.0),
        term: election.leader.map(|(_, term)| term.0),
        cause: election.why.cause,
        shares: election
            .why
            .shares
            .iter()
            .map(|(cause, time)| Share { cause: *cause, ns: time.nanos() })
            .collect(),
        led_before: election.why.before.map(|(node, _)| node.0),
        candidacies: &election.why.candidacies,
        more_candidacies: election.why.more,
    }
}

fn rival(&Leadership { leader, term, from, to }: &Leadership) -> Rival {
    Rival { leader: leader.0, term: term.0, from_ns: from.nanos(), to_ns: to.nanos() }
}

fn covered(reached: &Reached) -> Covered {
    Covered {
        reached: by_group(reached.points.iter().copied()),
        never: by_group(reached.never()),
        out_of_reach: by_group(reached.out_of_reach.iter().copied()),
    }
}

fn inboxes(inbox: &Inbox) -> Inboxes<'_> {
    Inboxes {
        longest: inbox.longest,
        nodes_wait_ns: inbox.nodes.waited,
        nodes_dropped: inbox.nodes.dropped,
        clients_wait_ns: inbox.clients.waited,
        clients_dropped: inbox.clients.dropped,
        turned_away: inbox.turned_away,
        each: &inbox.each,
    }
}

fn liveness(report: &Report) -> Liveness {
    let service = &report.service;
    Liveness {
        leader_availability: report.share_with_leader(),
        leaderless_ns: report.time_without_leader().nanos(),
        client_availability: report.client_availability(),
        operations: Operations {
            invoked: service.invoked,
            done: service.done,
            refused: service.refused,
            unknown: service.unknown,
            open: service.open,
        },
        window_threshold_ns: service.threshold.nanos(),
        windows: service
            .windows
            .iter()
            .map(|window| Unserved { from_ns: window.from.nanos(), to_ns: window.to.nanos() })
            .collect(),
        no_progress: report.standstill_sums(),
        latency_ns: service.latency,
    }
}

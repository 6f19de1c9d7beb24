//! The answer about one run as JSON.

use super::answer::Answer;
use super::broken_rule;
use super::evidence::Evidence;
use super::failures::{Failed, What};
use super::help::{self, Help};
use super::periods::{self, Kind, Period};
use super::proofs::{Proofs, Tested};
use super::spans::Explained;
use super::stories::Story;
use super::story_text::corrected_why;
use serde_json::{Value, json};
use squall_core::time::Duration;
use squall_findings::{Likelihood, Proof};
use squall_judges::{Order, OrderState, Task};
use squall_render::blame_json;
use squall_render::json::client_groups;
use squall_render::json_document::JsonDocument;
use squall_render::service_json::Service;
use squall_report::Report;

/// The whole document. `all` has the outages without a leader that were repeated without their obstacle.
pub(super) fn document(
    answer: &Answer<'_>,
    help: Option<&Help>,
    all: &[Explained],
    likelihood: Option<&Likelihood>,
) -> JsonDocument {
    let Answer { plan, report, evidence: Evidence { broken, decisive, idle, inspection, .. }, .. } = *answer;
    let violations =
        broken.told.iter().zip(decisive).map(|(rule, step)| broken_rule::value(rule, step.as_ref()));
    let spans = all.iter().map(|explained| {
        let span = &explained.span;
        json!({
            "span": explained.number,
            "from_ns": span.from.nanos(),
            "vacant_ns": span.vacant.nanos(),
            "cause": span.why.cause,
            "candidacies": span.why.candidacies,
            "remedy": squall_findings::remedy(span.why.cause).map(|(_, words)| words),
            "vacant_without_ns": explained.tried.and_then(|tried| tried.vacant).map(Duration::nanos),
            "tried": explained.tried.is_some(),
            "helps": explained.helps(),
        })
    });

    JsonDocument::sorted(json!({
        "scenario": plan.name,
        "seed": plan.seed.to_string(),
        "implementation": plan.cluster.implementation.name(),
        "digest": report.digest,
        "lost_writes": report.lost_writes,
        "service": Service::with_outages(report),
        "client_groups": client_groups(report),
        "panicked": report.ending.message(),
        "violations": violations.collect::<Vec<_>>(),
        "idle_candidate": idle.as_ref().map(broken_rule::idle_value),
        "stuck": inspection.stuck.as_ref().map(|stuck| &stuck.nodes),
        "scene": inspection.scene,
        "more_violations": broken.more,
        "spans": spans.collect::<Vec<_>>(),
        "verdict": report.verdict,
        "failures": answer.failed.iter().map(|failed| failure(report, failed)).collect::<Vec<_>>(),
        "stories": answer.stories.iter().map(|(told, proofs)| story(report, told, proofs)).collect::<Vec<_>>(),
        "outages": blame_json::outages(report),
        "slow_periods": blame_json::slow_periods(report),
        "lags": blame_json::lags(report),
        "likelihood": likelihood.map(super::likelihood::value),
        "help": help.map(help::value),
    }))
}

fn failure(report: &Report, failed: &Failed<'_>) -> Value {
    let mut value = match failed.what {
        What::Group(group) => json!({ "kind": "client_group", "name": group.name, "client": group.client }),
        What::Expectation(expected) => {
            json!({ "kind": "expectation", "expect": expected.text, "why": expected.why })
        }
        What::Order(asked, more) => order(report, asked, more),
    };
    value["from_ns"] = json!(failed.period.map(|(from, _)| from));
    value["to_ns"] = json!(failed.period.map(|(_, to)| to));
    with_periods(value, &failed.behind)
}

/// A membership change or handover that failed, as did `more` others in the same way.
fn order(report: &Report, order: &Order, more: usize) -> Value {
    let (state, why) = match order.state {
        OrderState::GivenUp(why) => ("given_up", why.map(|why| why.to_string())),
        OrderState::Overtaken(_) => ("overtaken", None),
        OrderState::ChangeRefused(why) => ("refused", Some(why.to_string())),
        OrderState::HandoverRefused(why) => ("refused", Some(why.to_string())),
        _ => ("never_ended", None),
    };

    let asked_by = order.fault.and_then(|place| report.faults.get(place)).map(|fault| &fault.name);
    let mut value =
        json!({ "leader": order.leader, "asked_by": asked_by, "state": state, "why": why, "more": more });
    match order.task {
        Task::Change(change) => {
            (value["kind"], value["change"]) = ("membership_change".into(), json!(change))
        }
        Task::Handover(to) => (value["kind"], value["successor"]) = ("handover".into(), json!(to)),
        _ => {}
    }
    value
}

fn story(report: &Report, story: &Story<'_>, proofs: &Proofs) -> Value {
    let value = json!({
        "from_ns": story.first().from,
        "total_ns": story.total().nanos(),
        "why": corrected_why(report, story, proofs).as_deref().or(story.main().why),
        "tested_ns": periods::total(story.claim()).nanos(),
        "proofs": proofs.faults.iter().map(proof).collect::<Vec<_>>(),
        "also_needed": proofs.also_needed.iter().map(|proven| &proven.suspect.name).collect::<Vec<_>>(),
    });
    with_periods(value, &story.periods().copied().collect::<Vec<_>>())
}

fn proof(tested: &Tested) -> Value {
    let (result, others) = match tested.proven.as_ref().map(|proven| &proven.proof) {
        None => ("not_tested", &[][..]),
        Some(Proof::Confirmed) => ("confirmed", &[][..]),
        Some(Proof::Together(others)) => ("together", &others[..]),
        Some(Proof::Chance) => ("chance", &[][..]),
        Some(_) => ("not_confirmed", &[][..]),
    };
    json!({
        "fault": tested.suspect.name,
        "proof": result,
        "together_with": others.iter().map(|other| &other.name).collect::<Vec<_>>(),
        "remains_ns": tested.proven.as_ref().map(|proven| proven.remains.nanos()),
        "complete": tested.is_complete,
    })
}

/// Adds the numbers of these periods to an object, and the faults that are blamed for them.
fn with_periods(mut value: Value, all: &[Period<'_>]) -> Value {
    let numbers = |is_kind: fn(Kind) -> bool| {
        all.iter().filter(|period| is_kind(period.kind)).map(Period::number).collect()
    };
    value["outages"] = numbers(|kind| kind == Kind::Outage);
    value["slow_periods"] = numbers(|kind| kind == Kind::Slow);
    value["lags"] = numbers(|kind| matches!(kind, Kind::Lag(_)));
    value["faults"] = periods::suspects(all).into_iter().map(|fault| fault.name).collect();
    value
}

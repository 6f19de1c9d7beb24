//! One finding for each cause, however often it struck.

use super::history::History;
use crate::cause::Cause;
use crate::diagnosis::{Campaigns, Explanation, FailedWrites, Finding, Outage};
use crate::time::Span;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// An explanation with what it cost.
#[derive(Clone, Copy)]
struct Case<'a> {
    why: &'a Explanation,
    outage: Option<Span>,
    without_writes: Span,
    campaigns: usize,
}

pub(super) fn group(
    history: &History,
    outages: &[Outage],
    campaigns: &[Campaigns],
    writes: &[FailedWrites],
) -> Vec<Finding> {
    let case = |why| Case { why, outage: None, without_writes: Span(0), campaigns: 0 };
    let outages = outages.iter().map(|it| Case { outage: Some(it.length), ..case(&it.why) });
    let campaigns = campaigns.iter().map(|it| Case { campaigns: it.count, ..case(&it.why) });
    let writes = writes.iter().map(|it| Case { without_writes: it.length, ..case(&it.why) });
    let mut by_cause = BTreeMap::<Cause, Vec<Case<'_>>>::new();
    for case in outages.chain(campaigns).chain(writes).filter(|case| case.why.cause != Cause::Start) {
        by_cause.entry(case.why.cause).or_default().push(case);
    }
    let mut findings: Vec<Finding> = by_cause.values().filter_map(|cases| finding(history, cases)).collect();
    findings.sort_by_key(|it| Reverse((it.without_leader + it.without_writes, it.campaigns_in_vain)));
    findings
}

fn finding(history: &History, cases: &[Case<'_>]) -> Option<Finding> {
    let clearest =
        cases.iter().max_by_key(|it| (it.why.certainty, it.outage, it.without_writes, it.campaigns))?;
    let example = clearest.why;
    let members: BTreeSet<&String> = cases.iter().filter_map(|it| it.why.member.as_ref()).collect();
    let lengths = || cases.iter().filter_map(|it| it.outage);
    Some(Finding {
        title: example.cause.title().into(),
        members: members.into_iter().cloned().collect(),
        outages: lengths().count(),
        without_leader: lengths().fold(Span(0), |sum, length| sum + length),
        campaigns_in_vain: cases.iter().map(|it| it.campaigns).sum(),
        without_writes: cases.iter().fold(Span(0), |sum, it| sum + it.without_writes),
        cases: cases.len(),
        cases_as_certain: cases.iter().filter(|it| it.why.certainty == example.certainty).count(),
        example: example.clone(),
        advice: example.cause.advice(history.system, history.settings.pre_vote),
    })
}

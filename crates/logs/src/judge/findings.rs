//! One finding for each cause, however often it struck.

use super::history::History;
use crate::cause::Cause;
use crate::diagnosis::{Campaigns, Explanation, Finding, Outage};
use crate::time::Span;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// An explanation with the length of its outage, or the number of its campaigns.
type Case<'a> = (&'a Explanation, Option<Span>, usize);

pub(super) fn group(history: &History, outages: &[Outage], campaigns: &[Campaigns]) -> Vec<Finding> {
    let outages = outages.iter().map(|outage| (&outage.why, Some(outage.length), 0));
    let campaigns = campaigns.iter().map(|campaigns| (&campaigns.why, None, campaigns.count));
    let mut by_cause = BTreeMap::<Cause, Vec<Case<'_>>>::new();
    for case in outages.chain(campaigns).filter(|(why, ..)| why.cause != Cause::Start) {
        by_cause.entry(case.0.cause).or_default().push(case);
    }
    let mut findings: Vec<Finding> = by_cause.values().filter_map(|cases| finding(history, cases)).collect();
    findings.sort_by_key(|finding| Reverse((finding.without_leader, finding.campaigns_in_vain)));
    findings
}

fn finding(history: &History, cases: &[Case<'_>]) -> Option<Finding> {
    let (example, ..) = cases.iter().max_by_key(|(why, length, count)| (why.certainty, *length, *count))?;
    let members: BTreeSet<&String> = cases.iter().filter_map(|(why, ..)| why.member.as_ref()).collect();
    let lengths = || cases.iter().filter_map(|(_, length, _)| *length);
    Some(Finding {
        title: example.cause.title().into(),
        members: members.into_iter().cloned().collect(),
        outages: lengths().count(),
        without_leader: lengths().fold(Span(0), |sum, length| sum + length),
        campaigns_in_vain: cases.iter().map(|(.., count)| count).sum(),
        cases: cases.len(),
        cases_as_certain: cases.iter().filter(|(why, ..)| why.certainty == example.certainty).count(),
        example: (*example).clone(),
        advice: example.cause.advice(history.system, history.settings.pre_vote),
    })
}

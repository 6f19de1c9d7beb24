//! What went wrong in the software, with the records that show it: broken safety rules, and a campaign that
//! never came.

use super::evidence::Evidence;
use crate::scene::harness;
use anstyle::Style;
use serde_json::{Value, json};
use squall_core::check::mistake::ModelState;
use squall_core::ids::RecordId;
use squall_core::replica::Content;
use squall_core::trace::{Body, FIRST_CLIENT_KIND, Record};
use squall_findings::{BrokenRule, BrokenRules, Decisive, IdleCandidate};
use squall_judges::format::{counted, moment, short, wrap};
use squall_render::page::{BAD, FAINT, ODD, Page, kind_name};
use std::collections::BTreeMap;

/// Records in order, with what their messages say.
#[derive(Clone, Copy)]
struct Listing<'a> {
    records: &'a [Record],
    contents: &'a BTreeMap<RecordId, Content>,
    /// For records whose cause is not listed: the record that they build upon.
    built_upon: &'a BTreeMap<RecordId, RecordId>,
    has_harness: bool,
}

/// Each rule, and the records that lead to it.
pub(super) fn show_broken_rules(
    page: &mut Page<'_>,
    Evidence { broken, decisive, has_harness, .. }: &Evidence,
) {
    for (place, (rule, decisive)) in broken.told.iter().zip(decisive).enumerate() {
        show_broken_rule(page, rule, decisive.as_ref(), *has_harness);
        if place == 0 {
            page.paragraph(arrows(broken), FAINT);
        }
    }
    if !broken.more.is_empty() {
        let rules = counted(broken.more.len() as u64, "more rule");
        page.paragraph(&format!("{rules} broke later: {}.", broken.more.join(", ")), FAINT);
    }

    // Later rules mostly break as a consequence, so the evidence of one mistake is enough.
    let mut all = decisive.iter().map(|decisive| models(decisive.as_ref()));
    for model in all.find(|models| !models.is_empty()).unwrap_or_default() {
        page.model_state(model);
    }
}

/// A rule, and the records that lead to it.
fn show_broken_rule(
    page: &mut Page<'_>,
    broken: &BrokenRule,
    decisive: Option<&Decisive>,
    has_harness: bool,
) {
    let violation = &broken.violation;
    page.heading("Broken rule", &format!("{} at {}", broken.check, moment(violation.time)));
    page.mistake(&violation.message, ".", BAD);

    if let Some(decisive) = decisive {
        let lead = match (decisive.linked, decisive.record > violation.record) {
            (true, false) => "The decisive record is",
            (true, true) => "The decisive record comes after the chain. It is",
            (false, _) => "No mistake concerns it directly. The last one is",
        };

        // The violation may be the wrong step itself.
        let what =
            if decisive.what == violation.message { String::new() } else { format!(": {}", decisive.what) };
        page.paragraph(&format!("{lead} {}{what}.", decisive.record), ODD);
    }

    page.paragraph(&chain_title(broken), FAINT);
    show_listing(page, Listing { has_harness, ..Listing::of_rule(broken) }, |record| match record.body {
        Body::FaultStarted { .. } => ODD,
        _ if decisive.is_some_and(|decisive| decisive.record == record.id) => ODD,
        _ if record.id == violation.record => BAD,
        _ => Style::new(),
    });
}

/// The node that could have ended an outage by a campaign, and what it did instead.
pub(super) fn show_idle_candidate(page: &mut Page<'_>, idle: &IdleCandidate) {
    let IdleCandidate { node, last: (index, term), .. } = idle;
    page.heading("No campaign", &format!("by {node} from {} on", moment(idle.since)));
    let (length, timeout) = (short(idle.length), short(idle.timeout));
    let log = format!("No running voter has a better log than {node}, up to entry {index} of term {term}");
    let silence = format!(
        "It did not campaign for {length}, although it heard no leader and gave no vote. Its election \
             timeout is at most {timeout}"
    );
    page.paragraph(&format!("{log}. {silence}."), BAD);
    if idle.refusals > 0 {
        let requests = counted(idle.refusals, "request");
        page.paragraph(&format!("It refused {requests} for its vote in that time."), ODD);
    }
    page.paragraph("Its last entry, its last reason to wait, and its first and last refusal:", FAINT);
    show_listing(page, Listing::of_idle(idle), |_| Style::new());
}

/// A line for each record, wrapped beside its columns.
fn show_listing(page: &mut Page<'_>, listing: Listing<'_>, style: impl Fn(&Record) -> Style) {
    for record in listing.records {
        let columns = listing.columns(record);
        let what = listing.description(record);
        let indent = columns.chars().count();
        for (place, part) in wrap(&what, page.form.width.max(80).saturating_sub(indent)).lines().enumerate() {
            let line = format!("{:indent$}{part}", if place == 0 { &columns } else { "" });
            page.text += &format!("{}\n", page.styled(style(record), &line));
        }
    }
}

impl<'a> Listing<'a> {
    fn of_rule(broken: &'a BrokenRule) -> Self {
        Self {
            records: &broken.chain,
            contents: &broken.contents,
            built_upon: &broken.built_upon,
            has_harness: false,
        }
    }

    fn of_idle(idle: &'a IdleCandidate) -> Self {
        static NOTHING: BTreeMap<RecordId, RecordId> = BTreeMap::new();
        Self { records: &idle.records, contents: &idle.contents, built_upon: &NOTHING, has_harness: false }
    }

    /// A record's number, cause, time and node. If its cause is not listed, the record it builds upon is
    /// named instead.
    fn columns(self, record: &Record) -> String {
        let cause = match (self.built_upon.get(&record.id), record.cause) {
            (Some(earlier), _) => format!("<~ {earlier}"),
            (None, Some(cause)) => format!("<- {cause}"),
            (None, None) => String::new(),
        };
        let digits = self.records.last().unwrap_or(record).id.to_string().len();
        let (id, time, node) = (record.id.to_string(), moment(record.time), record.node.to_string());
        format!("  {id:>digits$} {cause:<0$} {time:>8}  {node:<5} ", digits + 3)
    }

    /// What happened, as in a trace, but with what a message says instead of its call, length and hash.
    fn description(self, record: &Record) -> String {
        let content = self.contents.get(&record.id).map(|content| format!(": {content}"));
        match record.body {
            Body::Sent { to, kind, .. } if kind >= FIRST_CLIENT_KIND => {
                format!("sent {} to {to}", kind_name(kind))
            }
            Body::Sent { to, kind, term, grants_vote, .. } => {
                let content = content.or_else(|| grants_vote.then(|| format!(": {}", Content::Vote(true))));
                format!("sent {} to {to}, term {term}{}", kind_name(kind), content.unwrap_or_default())
            }
            Body::Delivered { from, kind, .. } => {
                let is_shown = record.cause.is_some_and(|sent| self.contents.contains_key(&sent));
                let content = content.filter(|_| !is_shown).unwrap_or_default();
                format!("received {} from {from}{content}", kind_name(kind))
            }
            body => {
                let observation = harness::observation(body).filter(|_| self.has_harness);
                observation.unwrap_or_else(|| body.line(&kind_name))
            }
        }
    }

    /// The records as in JSON traces, each with the record it builds upon if its cause is not listed.
    fn values(self) -> Vec<Value> {
        let value = |record: &Record| {
            let mut value = json!(record);
            if let Some(earlier) = self.built_upon.get(&record.id) {
                value["builds_upon"] = json!(earlier);
            }
            if let Some(kind) = record.body.kind() {
                value["kind_name"] = kind_name(kind).into();
            }
            if let Some(content) = self.contents.get(&record.id) {
                value["content"] = content.to_string().into();
            }
            value
        };
        self.records.iter().map(value).collect()
    }
}

/// What the check knew at a decisive record that concerns its violation.
fn models(decisive: Option<&Decisive>) -> &[ModelState] {
    decisive.filter(|decisive| decisive.linked).map_or(&[], |decisive| &decisive.models)
}

/// What the arrows in the chains of these rules mean.
fn arrows(broken: &BrokenRules) -> &'static str {
    if broken.told.iter().all(|rule| rule.built_upon.is_empty()) {
        r#"The arrow <- means "is caused by"."#
    } else {
        r#"The arrow <- means "is caused by", and <~ means "builds on the state left by"."#
    }
}

/// A sentence that introduces the chain of records.
fn chain_title(broken: &BrokenRule) -> String {
    match (broken.fault, broken.linked) {
        (Some(fault), true) => {
            format!("The shortest chain of records from a fault, {fault}, to the broken rule:")
        }
        (Some(fault), false) => format!(
            "No fault leads directly to it. The records that do, and the last fault before them that hit one \
             of the nodes, {fault}:"
        ),
        (None, _) => {
            "The shortest chain of records that leads to the broken rule, which includes no fault:".into()
        }
    }
}

/// The broken rule for the JSON document.
pub(super) fn value(broken: &BrokenRule, decisive: Option<&Decisive>) -> Value {
    let evidence = models(decisive);
    let decisive =
        decisive.map(|step| json!({ "record": step.record, "what": step.what, "linked": step.linked }));
    json!({
        "check": broken.check,
        "message": broken.violation.message,
        "record": broken.violation.record,
        "at_ns": broken.violation.time.nanos(),
        "fault": broken.fault,
        "linked": broken.linked,
        "decisive": decisive,
        "evidence": evidence,
        "chain": Listing::of_rule(broken).values(),
    })
}

/// The node that did not campaign, for the JSON document.
pub(super) fn idle_value(idle: &IdleCandidate) -> Value {
    json!({
        "node": idle.node,
        "from_ns": idle.since.nanos(),
        "length_ns": idle.length.nanos(),
        "refusals": idle.refusals,
        "chain": Listing::of_idle(idle).values(),
    })
}

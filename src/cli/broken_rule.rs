//! The safety rules that a run broke, each with the records that led to it.

mod decisive;

use super::output::kind_name;
use crate::report::format::{counted, moment, wrap};
use crate::report::page::{BAD, FAINT, ODD, Page};
use crate::runner::{BrokenRule, BrokenRules};
use decisive::decisive;
use serde_json::{Value, json};
use squall_core::replica::Content;
use squall_core::trace::{Body, FIRST_CLIENT_KIND, Record};

impl Page<'_> {
    /// Each rule, and the records that lead to it.
    pub(super) fn broken_rules(&mut self, broken: &BrokenRules) {
        broken.told.iter().for_each(|broken| self.broken_rule(broken));
        if !broken.more.is_empty() {
            let rules = counted(broken.more.len() as u64, "rule");
            self.paragraph(&format!("{rules} more broke later: {}.", broken.more.join(", ")), FAINT);
        }
    }

    /// A rule, and the records that lead to it.
    fn broken_rule(&mut self, broken: &BrokenRule) {
        let violation = &broken.violation;
        self.heading("Broken rule", &format!("{} at {}", broken.check, moment(violation.time)));
        self.paragraph(&format!("{}.", violation.message), BAD);
        let decisive = decisive(broken);
        if let Some((record, what)) = &decisive {
            self.paragraph(&format!("The decisive record is {record}: {what}."), ODD);
        }
        self.paragraph(&chain_title(broken), FAINT);
        for record in &broken.chain {
            let (columns, what) = (columns(record, broken), description(record, broken));
            let style = match record.body {
                Body::FaultStarted { .. } => Some(ODD),
                _ if decisive.as_ref().is_some_and(|(decisive, _)| *decisive == record.id) => Some(ODD),
                _ if record.id == violation.record => Some(BAD),
                _ => None,
            };
            let indent = columns.chars().count();
            for (place, part) in
                wrap(&what, self.form.width.max(80).saturating_sub(indent)).lines().enumerate()
            {
                let line = format!("{:indent$}{part}", if place == 0 { &columns } else { "" });
                self.text += &format!("{}\n", self.styled(style.unwrap_or_default(), &line));
            }
        }
    }
}

/// A record's number, cause, time and node. If its cause is not in the chain, the record it builds upon is named instead.
fn columns(record: &Record, broken: &BrokenRule) -> String {
    let cause = match (broken.built_upon.get(&record.id), record.cause) {
        (Some(earlier), _) => format!("<~ {earlier}"),
        (None, Some(cause)) => format!("<- {cause}"),
        (None, None) => String::new(),
    };
    let digits = broken.violation.record.to_string().len();
    let (id, time, node) = (record.id.to_string(), moment(record.time), record.node.to_string());
    format!("  {id:>digits$} {cause:<0$} {time:>8}  {node:<5} ", digits + 3)
}

/// What happened, as in a trace, but with what a message says instead of its call, length and hash.
fn description(record: &Record, broken: &BrokenRule) -> String {
    let content = broken.contents.get(&record.id).map(|content| format!(": {content}"));
    match record.body {
        Body::Sent { to, kind, .. } if kind >= FIRST_CLIENT_KIND => {
            format!("sent {} to {to}", kind_name(kind))
        }
        Body::Sent { to, kind, term, grants_vote, .. } => {
            let content = content.or_else(|| grants_vote.then(|| format!(": {}", Content::Vote(true))));
            format!("sent {} to {to}, term {term}{}", kind_name(kind), content.unwrap_or_default())
        }
        Body::Delivered { from, kind, .. } => {
            let is_shown = record.cause.is_some_and(|sent| broken.contents.contains_key(&sent));
            let content = content.filter(|_| !is_shown).unwrap_or_default();
            format!("received {} from {from}{content}", kind_name(kind))
        }
        _ => record.body.line(&kind_name),
    }
}

/// A sentence that introduces the chain of records.
fn chain_title(broken: &BrokenRule) -> String {
    match (broken.fault, broken.linked) {
        (Some(fault), true) => {
            format!("The shortest chain of records from a fault, {fault}, to the broken rule:")
        }
        (Some(fault), false) => format!(
            "No fault leads directly to it. The records that do, and the last fault before them that hit one of the nodes, \
             {fault}:"
        ),
        (None, _) => {
            "No fault was needed. The shortest chain of records that leads to the broken rule:".into()
        }
    }
}

/// The broken rule for the JSON document.
pub(super) fn value(broken: &BrokenRule) -> Value {
    json!({
        "check": broken.check,
        "message": broken.violation.message,
        "record": broken.violation.record,
        "at_ns": broken.violation.time.nanos(),
        "fault": broken.fault,
        "linked": broken.linked,
        "decisive": decisive(broken).map(|(record, what)| json!({ "record": record, "what": what })),
        "chain": broken.chain.iter().map(|record| of_record(record, broken)).collect::<Vec<_>>(),
    })
}

/// The record as in JSON traces, with the record it builds upon if its cause is not in the chain.
fn of_record(record: &Record, broken: &BrokenRule) -> Value {
    let mut value = json!(record);
    if let Some(earlier) = broken.built_upon.get(&record.id) {
        value["builds_upon"] = json!(earlier);
    }
    if let Some(kind) = record.body.kind() {
        value["kind_name"] = kind_name(kind).into();
    }
    if let Some(content) = broken.contents.get(&record.id) {
        value["content"] = content.to_string().into();
    }
    value
}

//! Kinds of failures, to tell one finding from another.
//!
//! A signature contains no times: the bounds of random runs depend on what was drawn, so the same missing
//! leader would be another finding with each seed.

use serde::{Deserialize, Serialize};
use squall_core::check::Violation;
use squall_core::property::Property;
use squall_core::time::Time;
use squall_judges::{Assessment, Expected, FaultSpan, Judgement, RunVerdict};
use std::cmp::Ordering;
use std::fmt;

/// The kind of a failure. It names the check, but not the bug: `squall_findings` tells bugs apart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Stored", into = "Stored")]
pub enum Signature {
    /// This safety property was violated first.
    Safety(Property),
    /// The rule of this name was violated first, which the software has declared itself.
    OwnRule(String),
    /// The run panicked with this message, in which numbers are left out.
    Panicked(String),
    /// Time no longer passed.
    Livelock,
    /// This expectation of the scenario failed. It is written as in a scenario, without its bound. If it has
    /// several steps, a colon and the failed step follow.
    Expectation(String),
}

/// A signature as files store it. Findings are listed in this order.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename = "Signature", rename_all = "snake_case")]
enum Stored {
    Safety(Property),
    /// The message of a panic, or [`OWN_RULE`] and the name of a rule.
    Panicked(String),
    Livelock,
    Expectation(String),
}

const OWN_RULE: &str = "own rule: ";

impl From<Signature> for Stored {
    fn from(signature: Signature) -> Self {
        match signature {
            Signature::Safety(property) => Self::Safety(property),
            Signature::OwnRule(name) => Self::Panicked(format!("{OWN_RULE}{name}")),
            Signature::Panicked(message) => Self::Panicked(message),
            Signature::Livelock => Self::Livelock,
            Signature::Expectation(text) => Self::Expectation(text),
        }
    }
}

impl From<Stored> for Signature {
    fn from(stored: Stored) -> Self {
        match stored {
            Stored::Safety(property) => Self::Safety(property),
            Stored::Panicked(text) => match text.strip_prefix(OWN_RULE) {
                Some(name) => Self::OwnRule(name.to_owned()),
                None => Self::Panicked(text),
            },
            Stored::Livelock => Self::Livelock,
            Stored::Expectation(text) => Self::Expectation(text),
        }
    }
}

impl Ord for Signature {
    fn cmp(&self, other: &Self) -> Ordering {
        Stored::from(self.clone()).cmp(&other.clone().into())
    }
}

impl PartialOrd for Signature {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Signature {
    /// The signature of a run that broke the rule of this name first: one of Squall's, or of the software's
    /// own.
    pub fn of_rule(name: &str) -> Self {
        match Property::ALL.into_iter().find(|property| property.name() == name) {
            Some(property) => Self::Safety(property),
            None => Self::OwnRule(name.to_owned()),
        }
    }

    /// The name of the broken rule; `None` for other failures.
    pub fn rule(&self) -> Option<&str> {
        match self {
            Self::Safety(property) => Some(property.name()),
            Self::OwnRule(name) => Some(name),
            Self::Panicked(_) | Self::Livelock | Self::Expectation(_) => None,
        }
    }

    /// The signature of a run; `None` if it did not fail.
    pub fn of(assessment: &Assessment) -> Option<Self> {
        match assessment.verdict {
            RunVerdict::Pass | RunVerdict::Vacuous | RunVerdict::Undecided | RunVerdict::Nondeterminism => {
                None
            }
            RunVerdict::Safety => first_violation(assessment).map(|(_, signature)| signature),
            // Either the software under test panicked within the run, or the run itself did.
            RunVerdict::Panicked => match assessment.ending.failure() {
                None => first_violation(assessment).map(|(_, signature)| signature),
                Some(message) => Some(Self::Panicked(without_numbers(message))),
            },
            RunVerdict::Livelock => Some(Self::Livelock),
            RunVerdict::Expectation => {
                let first =
                    assessment.expectations.iter().find(|expected| expected.verdict == Judgement::Failed)?;
                Some(Self::Expectation(without_bounds(&first.failure())))
            }
        }
    }

    /// The same signature as this version writes it. Results of older ones may have times in theirs.
    #[must_use]
    pub fn in_present_form(&self) -> Self {
        match self {
            Self::Expectation(text) => Self::Expectation(without_bounds(text)),
            other => other.clone(),
        }
    }

    /// A name for files, of letters, digits and dashes.
    pub fn slug(&self) -> String {
        slug_of(&self.to_string())
    }

    /// Whether this is the signature of that expectation.
    pub fn is_of(&self, expected: &Expected) -> bool {
        matches!(self, Self::Expectation(text) if without_bounds(text) == without_bounds(&expected.failure()))
    }
}

/// Converts a text to a part of a file name, of letters, digits and dashes.
pub fn slug_of(text: &str) -> String {
    const LONGEST: usize = 48;
    let mut slug = String::new();
    for c in text.chars().flat_map(char::to_lowercase) {
        match c {
            'a'..='z' | '0'..='9' => slug.push(c),
            _ if slug.is_empty() || slug.ends_with('-') => {}
            _ => slug.push('-'),
        }
    }
    slug.truncate(LONGEST);
    slug.trim_end_matches('-').to_owned()
}

/// The failure of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Failure {
    /// Its kind.
    pub signature: Signature,
    /// When it showed. For an expectation this is the end of the run.
    #[serde(rename = "at_ns")]
    pub at: Time,
    /// Number of faults begun by then.
    pub faults: u64,
}

impl Failure {
    /// The failure of a run; `None` if it did not fail.
    pub fn of(assessment: &Assessment) -> Option<Self> {
        let signature = Signature::of(assessment)?;

        // Only a broken rule has a time of its own. Other failures show when the run ends.
        let at = match first_violation(assessment) {
            Some((violation, _)) if signature.rule().is_some() => violation.time,
            _ => Time::ZERO + assessment.simulated,
        };

        let begun = |fault: &&FaultSpan| fault.from_ns.is_some_and(|from| from <= at.nanos());
        Some(Self { signature, at, faults: assessment.faults.iter().filter(begun).count() as u64 })
    }

    /// Whether the failure of a script is that of the original run. Expectations of a script may refer to
    /// times instead of faults.
    pub fn is_alike(&self, original: &Self) -> bool {
        match (&self.signature, &original.signature) {
            (Signature::Expectation(scripted), Signature::Expectation(original)) => {
                expectation_name(scripted) == expectation_name(original)
                    && failed_step(scripted) == failed_step(original)
            }
            (scripted, original) => scripted == original,
        }
    }
}

/// The `Name` in a signature such as `Name(fields): step`.
pub fn expectation_name(signature: &str) -> &str {
    signature.split_once('(').map_or(signature, |(name, _)| name)
}

/// The `step` in such a signature, if it has one.
fn failed_step(signature: &str) -> Option<&str> {
    signature.rsplit_once("): ").map(|(_, step)| step)
}

/// The first violation that fails the run, with its signature.
fn first_violation(assessment: &Assessment) -> Option<(&Violation, Signature)> {
    assessment.first_violation().map(|(rule, violation)| (violation, Signature::of_rule(rule)))
}

/// Replaces each number in a message by `#`, so that the message is the same in all runs.
fn without_numbers(message: &str) -> String {
    let mut text = String::new();
    for c in message.chars() {
        match c {
            '0'..='9' if text.ends_with('#') => {}
            '0'..='9' => text.push('#'),
            c => text.push(c),
        }
    }
    text
}

/// Blanks the bound in the text of an expectation: `LeaderWithin(bound: "4.188s", after: Settle)` becomes
/// `LeaderWithin(bound: "..", after: Settle)`. The same goes for the times and the node that it is about.
fn without_bounds(expectation: &str) -> String {
    // The members of a random run are drawn too.
    if expectation.starts_with("Members(") {
        return "Members(..)".into();
    }

    let mut text = expectation.to_owned();
    for (field, ends) in [
        ("bound: \"", "\""),
        ("within: \"", "\""),
        ("Downtime(at_most: \"", "\""),
        ("Writes, at_most: \"", "\""),
        ("percentile: 100, at_most: \"", "\""),
        (" Between(", ")"),
        (" At(", ")"),
        (" node: ", ",)"),
    ] {
        let Some(start) = text.find(field).map(|at| at + field.len()) else { continue };
        if let Some(length) = text[start..].find(|letter| ends.contains(letter)) {
            text.replace_range(start..start + length, "..");
        }
    }
    text
}

impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Safety(property) => f.pad(property.name()),
            Self::Panicked(message) => f.pad(&format!("panicked: {message}")),
            Self::Livelock => f.pad("livelock"),
            Self::OwnRule(name) | Self::Expectation(name) => f.pad(name),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_has_no_bounds() {
        assert_eq!(
            without_bounds(r#"LeaderWithin(bound: "4.188s", after: Settle)"#),
            r#"LeaderWithin(bound: "..", after: Settle)"#
        );
        let returns = r#"Returns(within: "2s", after: At("5s"), to: 0.9)"#;
        assert_eq!(without_bounds(returns), r#"Returns(within: "..", after: At(..), to: 0.9)"#);
        assert_eq!(
            without_bounds(r#"Count(event: FollowerRead, node: 2, during: Between("1.1s", "1.5s"))"#),
            "Count(event: FollowerRead, node: .., during: Between(..))"
        );
        assert_eq!(without_bounds("Progress(during: Settle)"), "Progress(during: Settle)");
    }
}

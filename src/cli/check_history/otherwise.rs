//! Whether a verdict depends on an assumption, and which option changes it.

use super::{Arguments, word};
use serde::Serialize;
use squall_core::history::Judgement;
use squall_core::history::assumptions::{Assumptions, FailedCas, NilRead};
use squall_core::history::ruling::Rules;
use squall_traces::history::read::Transcript;
use std::fmt;

/// The assumptions that a verdict depends on, and the verdict without them.
#[derive(Debug, Serialize)]
pub(super) struct Otherwise {
    /// Assumptions made because no option was given.
    assumed: Vec<&'static str>,
    otherwise: Other,
}

#[derive(Debug, Serialize)]
struct Other {
    /// The options that drop these assumptions.
    options: Vec<String>,
    verdict: &'static str,
}

impl fmt::Display for Otherwise {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Other { options, verdict } = &self.otherwise;
        write!(f, "if {}; {verdict} with {}", self.assumed.join(" and "), options.join(" "))
    }
}

/// The worst verdict over all keys under these assumptions.
fn verdict(rules: &Rules, assumptions: Assumptions, transcript: &Transcript) -> Judgement {
    let rules = Rules { assumptions, ..*rules };
    let mut worst = Judgement::Linearizable;
    for operations in transcript.history.keys.values() {
        worst = worst.max(rules.judge(operations));
        if worst == Judgement::NotLinearizable {
            break;
        }
    }
    worst
}

/// The assumptions that this verdict depends on, of those that no option sets; none if no single one makes a
/// difference.
pub(super) fn find(
    arguments: &Arguments,
    rules: &Rules,
    transcript: &Transcript,
    judgement: Judgement,
) -> Option<Otherwise> {
    let usual = rules.assumptions;
    if judgement == Judgement::Linearizable {
        let stricter = Assumptions { failed_cas: FailedCas::Mismatch, ..usual };
        let differs = arguments.failed_cas.is_none()
            && verdict(rules, stricter, transcript) == Judgement::NotLinearizable;
        let assumed = vec!["a failed cas only means that it had no effect"];
        let (options, verdict) = (vec!["--failed-cas mismatch".into()], word(Judgement::NotLinearizable));
        return differs.then_some(Otherwise { assumed, otherwise: Other { options, verdict } });
    }
    if judgement == Judgement::Undecided {
        return None;
    }
    let unknown = Assumptions { nil_read: NilRead::Unknown, ..usual };
    let nil: &[Assumptions] = if arguments.nil.is_none() { &[usual, unknown] } else { &[usual] };
    for assumptions in nil {
        let initial =
            if arguments.initial.is_none() { initial(rules, *assumptions, transcript) } else { None };
        let with_initial = initial.map(|initial| Assumptions { initial, ..*assumptions });
        for other in [Some(*assumptions).filter(|it| *it != usual), with_initial].into_iter().flatten() {
            if verdict(rules, other, transcript) == Judgement::Linearizable {
                return Some(lenient(usual, other, transcript));
            }
        }
    }
    None
}

/// The initial value with which the first key without a valid order would have one.
fn initial(rules: &Rules, assumptions: Assumptions, transcript: &Transcript) -> Option<Option<i64>> {
    let rules = Rules { assumptions, ..*rules };
    let mut keys = transcript.history.keys.values();
    let broken = keys.find(|operations| rules.judge(operations) == Judgement::NotLinearizable)?;
    rules.other_initial(broken)
}

fn lenient(usual: Assumptions, other: Assumptions, transcript: &Transcript) -> Otherwise {
    let (mut assumed, mut options) = (Vec::new(), Vec::new());
    if other.initial != usual.initial {
        assumed.push("keys are empty at first");
        let value = transcript.values.text(other.initial);
        let plain = value.trim_matches('"');
        let is_plain = plain.chars().all(|c| c.is_ascii_alphanumeric() || "-_.:".contains(c));
        options.push(format!("--initial {}", if is_plain { plain.to_owned() } else { format!("'{value}'") }));
    }
    if other.nil_read != usual.nil_read {
        assumed.push("reading nil means that the key was empty");
        options.push("--nil unknown".into());
    }
    Otherwise { assumed, otherwise: Other { options, verdict: word(Judgement::Linearizable) } }
}

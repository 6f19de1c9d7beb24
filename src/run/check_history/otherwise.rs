//! Whether a verdict depends on an assumption, and which option changes it.

use super::keys::word;
use serde::Serialize;
use squall_core::history::Judgement;
use squall_core::history::assumptions::{Assumptions, FailedCas, NilRead};
use squall_core::history::ruling::Rules;
use squall_traces::history::read::Transcript;
use std::fmt;

/// The assumptions that a verdict depends on, and the verdict without them.
#[derive(Debug, Serialize)]
pub(crate) struct Otherwise {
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

/// Which assumptions the user has stated by an option. Only the others are doubted.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stated {
    pub(crate) initial: bool,
    pub(crate) nil: bool,
    pub(crate) failed_cas: bool,
}

impl Otherwise {
    /// The assumptions that this verdict depends on; none if no others give the opposite verdict.
    pub(crate) fn find(
        stated: Stated,
        rules: &Rules,
        transcript: &Transcript,
        verdict: Judgement,
    ) -> Option<Self> {
        match verdict {
            Judgement::Linearizable => if_stricter(stated, rules, transcript),
            Judgement::NotLinearizable => if_more_lenient(stated, rules, transcript),
            Judgement::Undecided => None,
        }
    }
}

/// For a history with a valid order: the stricter assumption under which it has none.
fn if_stricter(stated: Stated, rules: &Rules, transcript: &Transcript) -> Option<Otherwise> {
    let stricter = Assumptions { failed_cas: FailedCas::Mismatch, ..rules.assumptions };
    if stated.failed_cas || verdict(rules, stricter, transcript) != Judgement::NotLinearizable {
        return None;
    }

    let options = vec!["--failed-cas mismatch".into()];
    Some(Otherwise {
        assumed: vec!["a failed cas only means that it had no effect"],
        otherwise: Other { options, verdict: word(Judgement::NotLinearizable) },
    })
}

/// For a history without a valid order: the first assumptions under which it has one. Another initial value
/// is tried first, then another meaning of nil, then both.
fn if_more_lenient(stated: Stated, rules: &Rules, transcript: &Transcript) -> Option<Otherwise> {
    let usual = rules.assumptions;
    let nil_is_unknown = Assumptions { nil_read: NilRead::Unknown, ..usual };
    let meanings: &[Assumptions] = if stated.nil { &[usual] } else { &[usual, nil_is_unknown] };

    for &meaning in meanings {
        let initial = if stated.initial { None } else { initial(rules, meaning, transcript) };
        let alone = (meaning != usual).then_some(meaning);
        let with_initial = initial.map(|initial| Assumptions { initial, ..meaning });
        for other in [alone, with_initial].into_iter().flatten() {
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

/// Names what the `other` assumptions change, under which the history has a valid order.
fn lenient(usual: Assumptions, other: Assumptions, transcript: &Transcript) -> Otherwise {
    let mut assumed = Vec::new();
    let mut options = Vec::new();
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

//! Judges each key of a history.

use super::shown::Shown;
use serde::Serialize;
use squall_core::history::ruling::Rules;
use squall_core::history::{Judgement, Operation, Outcome};
use squall_traces::history::read::Transcript;

/// A key with its verdict.
#[derive(Debug, Serialize)]
struct Key {
    /// Its name; empty where there is one key without a name.
    key: String,
    /// Number of its operations that may have had an effect.
    operations: usize,
    /// Number of those that never returned.
    open: usize,
    #[serde(serialize_with = "as_word")]
    verdict: Judgement,
    /// The operations that can't be ordered.
    #[serde(flatten)]
    shown: Option<Shown>,
}

/// A verdict as reports write it.
pub(crate) const fn word(judgement: Judgement) -> &'static str {
    match judgement {
        Judgement::Linearizable => "linearizable",
        Judgement::NotLinearizable => "not linearizable",
        Judgement::Undecided => "undecided",
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde hands a reference over")]
fn as_word<S: serde::Serializer>(judgement: &Judgement, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(word(*judgement))
}

impl Key {
    /// Judges the operations on one key. They are part of the transcript of this text.
    fn judge(name: &str, all: &[Operation], rules: &Rules, transcript: &Transcript, text: &str) -> Self {
        let verdict = rules.judge(all);
        let violation = if verdict == Judgement::NotLinearizable { rules.violation(all) } else { None };
        Self {
            key: name.to_owned(),
            operations: all.iter().filter(|operation| operation.outcome != Outcome::Failed).count(),
            open: all.iter().filter(|operation| operation.outcome == Outcome::Open).count(),
            verdict,
            shown: violation.map(|violation| Shown::new(&violation, transcript, text)),
        }
    }
}

/// All keys of a history, with their verdicts.
#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(crate) struct Keys(Vec<Key>);

impl Keys {
    /// Judges the history that was transcribed from this text.
    pub(crate) fn judge(rules: &Rules, transcript: &Transcript, text: &str) -> Self {
        let keys = transcript.history.keys.iter();
        Self(keys.map(|(name, operations)| Key::judge(name, operations, rules, transcript, text)).collect())
    }

    /// The worst verdict of any key.
    pub(crate) fn verdict(&self) -> Judgement {
        self.0.iter().map(|key| key.verdict).max().unwrap_or(Judgement::Linearizable)
    }

    /// Whether any operation has completed. Without one, the verdict shows nothing.
    pub(crate) fn has_completed_operation(&self) -> bool {
        self.0.iter().any(|key| key.operations > key.open)
    }

    /// The totals, and each key without a valid order. `budget` is the number of steps that a search had.
    pub(crate) fn text(&self, budget: u64) -> String {
        let operations: usize = self.0.iter().map(|key| key.operations).sum();
        let open: usize = self.0.iter().map(|key| key.open).sum();
        let mut text = format!("keys: {}, operations: {operations}, still open: {open}\n", self.0.len());

        for key in &self.0 {
            let name = if key.key.is_empty() { "the key" } else { &key.key };
            match (key.verdict, &key.shown) {
                (Judgement::Linearizable, _) => {}
                (Judgement::Undecided, _) => {
                    text += &format!("\n{name}: undecided, no valid order found in {budget} steps\n");
                }
                (Judgement::NotLinearizable, Some(shown)) => text += &format!("\n{name}: {shown}"),
                (Judgement::NotLinearizable, None) => text += &format!("\n{name}: there is no valid order\n"),
            }
        }

        if self.0.iter().any(|key| key.verdict != Judgement::Linearizable) {
            text.push('\n');
        }
        text
    }
}

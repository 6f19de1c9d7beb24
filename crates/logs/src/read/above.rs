//! What an entry means for the lines below it. hclog prints a value of several lines as it is, so its further
//! lines have no level, and look like something that the program printed beside its log.

use super::entry::{Entry, Style};
use super::meaning::Meaning;
use crate::diagnosis::Level;

/// The entry that the next line may continue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Above {
    /// A complaint, or anything else whose further lines are judged by themselves.
    #[default]
    Other,
    /// A routine entry of hclog. Its further lines are marked.
    Routine,
    /// A routine entry of hclog with a quoted value that has not ended.
    OpenQuote,
}

impl Above {
    /// Takes in the next entry. If that is a further line of a routine entry, it is no complaint.
    pub(super) fn pass(&mut self, entry: &Entry<'_>, meaning: &mut Meaning<'_>) {
        if entry.style == Style::HashiCorp && !meaning.is_complaint {
            *self = if has_odd_quotes(entry.whole) { Self::OpenQuote } else { Self::Routine };
        } else if self.is_continued_by(entry, meaning) {
            meaning.is_complaint = false;
            meaning.level = Level::Info;
            if has_odd_quotes(entry.whole) {
                *self = Self::Routine;
            }
        } else {
            *self = Self::Other;
        }
    }

    fn is_continued_by(self, entry: &Entry<'_>, meaning: &Meaning<'_>) -> bool {
        // A panic can cut an entry short, and an error counts at any level.
        let stands_alone = meaning.level == Level::Fatal || entry.whole.starts_with("error=");
        if entry.style != Style::Bare || stands_alone {
            return false;
        }

        match self {
            Self::Other => false,
            Self::Routine => entry.is_continuation || entry.whole.ends_with('='),
            Self::OpenQuote => true,
        }
    }
}

fn has_odd_quotes(text: &str) -> bool {
    text.bytes().filter(|byte| *byte == b'"').count() % 2 == 1
}

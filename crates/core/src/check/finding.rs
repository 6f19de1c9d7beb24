//! The results of the checkers: one count for each property, with the first violation in full.

use crate::ids::RecordId;
pub use crate::property::Property;
use crate::time::Time;
use crate::trace::Record;

/// A property that did not hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The first record that showed it.
    pub record: RecordId,
    /// The time of that record.
    pub time: Time,
    /// What happened.
    pub message: String,
    /// How often the property was violated.
    pub count: u64,
    /// How often it was examined.
    pub examined: u64,
}

/// The result for a property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It held each time it was examined. The number says how often that was.
    Held(u64),
    /// The run gave no occasion to examine it. This is no pass.
    Vacuous,
    /// It was examined this many times, and could not always be decided. This is neither a pass nor a violation.
    Undecided(u64),
    /// It was violated.
    Violated(Violation),
}

/// A property with its verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    /// Its name.
    pub name: &'static str,
    /// What it demands, in one line.
    pub about: &'static str,
    /// Its result.
    pub verdict: Verdict,
}

impl Check {
    /// How often it was examined.
    pub fn examined(&self) -> u64 {
        match &self.verdict {
            Verdict::Held(examined) | Verdict::Undecided(examined) => *examined,
            Verdict::Vacuous => 0,
            Verdict::Violated(violation) => violation.examined,
        }
    }
}

/// The results for all properties.
#[derive(Clone, Debug, Default)]
pub(super) struct Findings {
    tallies: [Tally; Property::ALL.len()],
    /// The number of violations of all properties.
    pub(super) violations: u64,
    /// The record that showed the first violation.
    pub(super) first: Option<RecordId>,
}

#[derive(Clone, Debug, Default)]
struct Tally {
    examined: u64,
    violations: u64,
    undecided: u64,
    first: Option<(RecordId, Time, String)>,
}

impl Findings {
    /// Counts an examination of a property.
    #[inline]
    pub(super) fn examined(&mut self, property: Property) {
        self.tallies[property as usize].examined += 1;
    }

    /// Counts an examination without a decision.
    #[cold]
    pub(super) fn undecided(&mut self, property: Property) {
        self.tallies[property as usize].undecided += 1;
    }

    /// Records a violation.
    #[cold]
    #[inline(never)]
    pub(super) fn accuse(&mut self, property: Property, record: &Record, message: impl FnOnce() -> String) {
        self.violations += 1;
        self.first.get_or_insert(record.id);
        let tally = &mut self.tallies[property as usize];
        tally.violations += 1;
        if tally.first.is_none() {
            tally.first = Some((record.id, record.time, message()));
        }
    }

    /// The verdict on a property.
    pub(super) fn check(&self, property: Property) -> Check {
        let tally = &self.tallies[property as usize];
        let verdict = match &tally.first {
            Some((record, time, message)) => Verdict::Violated(Violation {
                record: *record,
                time: *time,
                message: message.clone(),
                count: tally.violations,
                examined: tally.examined,
            }),
            None if tally.examined == 0 => Verdict::Vacuous,
            None if tally.undecided > 0 => Verdict::Undecided(tally.examined),
            None => Verdict::Held(tally.examined),
        };
        Check { name: property.name(), about: property.about(), verdict }
    }
}

//! The results of the checkers: one count for each property, with the first violation in full.

use crate::ids::RecordId;
pub use crate::property::Property;
use crate::replica::Hidden;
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
    /// It was examined this many times, and could not always be decided. This is neither a pass nor a
    /// violation.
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
    /// The state that the software does not report. Properties that need it are neither violated nor held.
    pub(super) hidden: Hidden,
    /// The number of violations of all properties.
    pub(super) violations: u64,
    /// The record that showed the first violation.
    pub(super) first: Option<RecordId>,
}

/// The results for one rule.
#[derive(Clone, Debug, Default)]
pub(super) struct Tally {
    pub(super) examined: u64,
    violations: u64,
    undecided: u64,
    first: Option<(RecordId, Time, String)>,
}

impl Tally {
    pub(super) fn accuse(&mut self, record: RecordId, time: Time, message: impl FnOnce() -> String) {
        self.violations += 1;
        self.first.get_or_insert_with(|| (record, time, message()));
    }

    pub(super) fn verdict(&self) -> Verdict {
        match &self.first {
            Some((record, time, message)) => Verdict::Violated(Violation {
                record: *record,
                time: *time,
                message: message.clone(),
                count: self.violations,
                examined: self.examined,
            }),
            None if self.examined == 0 => Verdict::Vacuous,
            None if self.undecided > 0 => Verdict::Undecided(self.examined),
            None => Verdict::Held(self.examined),
        }
    }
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

    /// Records a violation, unless the property is not observable.
    #[cold]
    #[inline(never)]
    pub(super) fn accuse(&mut self, property: Property, record: &Record, message: impl FnOnce() -> String) {
        self.accuse_at(property, (record.id, record.time), message);
    }

    /// The same for the record with this id and time.
    pub(super) fn accuse_at(
        &mut self,
        property: Property,
        (record, time): (RecordId, Time),
        message: impl FnOnce() -> String,
    ) {
        if !self.hidden.hides(property) {
            self.count_violation(record);
            self.tallies[property as usize].accuse(record, time, message);
        }
    }

    /// Counts a violation of any rule.
    pub(super) fn count_violation(&mut self, record: RecordId) {
        self.violations += 1;
        self.first.get_or_insert(record);
    }

    /// The verdict on a property. One that is not observable is vacuous.
    pub(super) fn check(&self, property: Property) -> Check {
        let is_hidden = self.hidden.hides(property);
        let verdict = if is_hidden { Verdict::Vacuous } else { self.tallies[property as usize].verdict() };
        Check { name: property.name(), about: property.about(), verdict }
    }
}

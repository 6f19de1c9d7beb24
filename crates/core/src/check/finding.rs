//! The results of the checkers: one count for each property, with the first violation in full.

use super::mistake::{Mistake, Rule, Weight, Wrong};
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
    /// The first wrong step that has done no harm yet.
    pub(super) risk: Option<Box<Mistake>>,
    /// The first breach of a rule that is no safety property. Unlike a risk, it counts beside violations.
    broken_promise: Option<Box<Mistake>>,
    /// Whether the run holds the software to the paper.
    pub(super) is_strict: bool,
    /// Whether a node has believed a corrupted or forged message. A right step may look wrong after that.
    pub(super) is_misled: bool,
    /// The mistakes of any weight that an inquiry has yet to take; `None` without an inquiry.
    pub(super) for_inquiry: Option<Vec<Mistake>>,
}

/// The results for one rule.
#[derive(Clone, Debug, Default)]
pub(super) struct Tally {
    pub(super) examined: u64,
    violations: u64,
    undecided: u64,
    pub(super) first: Option<Box<Mistake>>,
}

impl Tally {
    pub(super) fn accuse(&mut self, mistake: Mistake) {
        self.violations += 1;
        self.first.get_or_insert_with(|| Box::new(mistake));
    }

    pub(super) fn verdict(&self) -> Verdict {
        match &self.first {
            Some(mistake) => Verdict::Violated(Violation {
                record: mistake.record,
                time: mistake.time,
                message: mistake.what.to_string(),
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

    /// Notes what is wrong with a record.
    #[inline(always)]
    pub(super) fn accuse(&mut self, record: &Record, what: Wrong) {
        self.accuse_at((record.id, record.time), what);
    }

    /// The same for the record with this id and time.
    #[cold]
    #[inline(never)]
    pub(super) fn accuse_at(&mut self, place: (RecordId, Time), what: Wrong) {
        self.add(Mistake::new(place, what));
    }

    /// Notes a mistake by its weight, unless its rule can't be judged in this run.
    #[cold]
    pub(super) fn add(&mut self, mistake: Mistake) {
        let (rule, weight) = (mistake.what.rule(), mistake.what.weight());
        let is_hidden = matches!(rule, Rule::Safety(property) if self.hidden.hides(property));
        let is_risk = matches!(weight, Weight::Risk | Weight::Strict);
        if is_hidden || is_risk && (self.is_misled || self.hidden.log) {
            return;
        }

        if let Some(mistakes) = &mut self.for_inquiry {
            mistakes.push(mistake.clone());
        }
        match (weight, rule) {
            (Weight::Doubt, _) => {}
            (Weight::Strict, _) if !self.is_strict => {}
            (Weight::Harm | Weight::Breach, Rule::Safety(property)) => {
                self.count_violation(mistake.record);
                self.tallies[property as usize].accuse(mistake);
            }
            (Weight::Harm | Weight::Breach, Rule::Promise(..)) => {
                self.count_violation(mistake.record);
                self.broken_promise.get_or_insert_with(|| Box::new(mistake));
            }
            _ => _ = self.risk.get_or_insert_with(|| Box::new(mistake)),
        }
    }

    pub(super) const fn is_violated(&self, property: Property) -> bool {
        self.tallies[property as usize].violations > 0
    }

    /// Whether anybody asks for doubts. If not, rules don't look for them.
    pub(super) const fn wants_doubts(&self) -> bool {
        self.for_inquiry.is_some()
    }

    /// The first mistake that counts against the rule of this name.
    pub(super) fn first_against(&self, name: &str) -> Option<&Mistake> {
        let firsts = self.tallies.iter().map(|tally| &tally.first).chain([&self.broken_promise, &self.risk]);
        firsts.filter_map(Option::as_deref).find(|mistake| mistake.what.rule().name() == name)
    }

    /// Makes the first risk a violation if there is no other. Returns the check of a broken promise.
    pub(super) fn settle_risk(&mut self) -> Option<Check> {
        let risk = self.risk.take().filter(|_| self.violations == 0);
        let mistake = *self.broken_promise.take().or(risk)?;
        match mistake.what.rule() {
            Rule::Safety(property) => {
                self.tallies[property as usize].accuse(mistake);
                None
            }
            Rule::Promise(name, about) => {
                let mut tally = Tally { examined: 1, ..Tally::default() };
                tally.accuse(mistake);
                Some(Check { name, about, verdict: tally.verdict() })
            }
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

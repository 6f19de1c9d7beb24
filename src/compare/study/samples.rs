//! The values of a cell's trials.

use super::quantity::quantities;
use serde::{Deserialize, Serialize};
use squall_core::plan::{Cell, Study};
use squall_experiment::Trial;
use squall_judges::RunVerdict;
use squall_system::build;
use std::collections::BTreeMap;
use xxhash_rust::xxh3::xxh3_128;

/// The values of a cell's trials, in the order of their seeds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Samples {
    /// The version of this format.
    format: u32,
    /// The cell's [`key`].
    key: String,
    /// Number of trials.
    pub(super) trials: u64,
    /// Number of trials in which the software under test panicked.
    pub(super) panicked: u64,
    /// The values of each quantity; null in trials that did not show it.
    pub(super) columns: Vec<Vec<Option<u64>>>,
    /// The flaws, by the number of their trial; none unless all trials were checked for safety.
    #[serde(default)]
    pub(super) flaws: Option<BTreeMap<u64, Flaw>>,
}

/// What speaks against the safety of a trial.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Flaw {
    /// It is a pass if the scenario waives or expects the broken rule.
    pub(super) verdict: RunVerdict,
    /// The first rule that broke; none if a rule was only undecided.
    pub(super) broken_rule: Option<String>,
}

impl Samples {
    /// No samples yet, for a cell with this key.
    pub(super) fn new(key: String, cell: &Cell) -> Self {
        let columns = vec![Vec::new(); quantities(cell.measure).len()];
        Self { format: 1, key, trials: 0, panicked: 0, columns, flaws: Some(BTreeMap::new()) }
    }

    /// Adds the next trial of this cell.
    pub(super) fn add(&mut self, cell: &Cell, trial: &Trial) {
        let broken_rule = trial.broken_rules.first().map(|rule| (*rule).to_owned());
        if let Some(flaws) = &mut self.flaws
            && (!trial.passes() || broken_rule.is_some())
        {
            flaws.insert(self.trials, Flaw { verdict: trial.verdict, broken_rule });
        }

        self.trials += 1;
        self.panicked += u64::from(trial.panicked);
        for (column, quantity) in self.columns.iter_mut().zip(quantities(cell.measure)) {
            column.push(quantity.value(trial));
        }
    }

    /// The text of its file.
    pub(super) fn written(&self) -> String {
        serde_json::to_string(self).expect("numbers and texts can be written") + "\n"
    }

    /// Reads its file; none if it belongs to another cell or is damaged.
    pub(super) fn read(text: &str, key: &str, study: &Study, cell: &Cell) -> Option<Self> {
        let read = Self::parse(text)?;
        let is_whole = read.columns.len() == quantities(cell.measure).len();
        (read.key == key && read.trials == study.trials && is_whole).then_some(read)
    }

    /// Reads the file of any cell; none if it is damaged.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let read: Self = serde_json::from_str(text).ok()?;
        let is_whole = read.columns.iter().all(|column| column.len() as u64 == read.trials);
        (read.format == 1 && is_whole).then_some(read)
    }

    /// The cell's key.
    pub(super) fn key(&self) -> &str {
        &self.key
    }

    /// At most `trials` of these samples, with the key that the cell has in a study of that size. None if
    /// some would be cut off and it is unknown which of them panicked.
    pub(super) fn first(mut self, trials: u64, key: String) -> Option<Self> {
        if trials < self.trials {
            if self.panicked > 0 {
                return None;
            }
            self.trials = trials;
            self.columns.iter_mut().for_each(|column| column.truncate(trials as usize));
            self.flaws.iter_mut().for_each(|flaws| flaws.retain(|trial, _| *trial < trials));
        }
        Some(Self { key, ..self })
    }
}

/// A hash of all that a cell's samples depend on. `scenario` is the text of its plan.
pub(super) fn key(study: &Study, cell: &Cell, scenario: &str) -> String {
    key_with(study.trials, study, cell, scenario)
}

/// The same for a study with this many trials.
pub(super) fn key_with(trials: u64, study: &Study, cell: &Cell, scenario: &str) -> String {
    let implementation = cell.plan.cluster.implementation;
    let version = implementation.version() + &build::of(implementation).unwrap_or_default();
    let first_seed = study.first_seed;
    let all = format!("{version} {first_seed} {trials} {:?} {scenario}", cell.measure);
    format!("{:032x}", xxh3_128(all.as_bytes()))
}

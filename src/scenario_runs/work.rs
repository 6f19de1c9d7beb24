//! The scenarios and seeds to run.

use crate::campaign::Group;
use crate::ci::Invalid;
use crate::render::batch::NotRun;
use squall_core::plan::Plan;
use squall_fuzzer::runner::is_standard_input;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;

/// A scenario that was read.
#[derive(Debug)]
pub(crate) struct Scenario {
    /// Its file, or its name if it comes with Squall.
    pub(crate) path: PathBuf,
    pub(crate) plan: Plan,
}

impl Scenario {
    /// The file's name.
    pub(crate) fn name(&self) -> String {
        self.path.display().to_string()
    }

    /// The name of its reports: that of its file, or of the scenario if it came through a pipe.
    pub(crate) fn report_name(&self) -> PathBuf {
        let is_piped = is_standard_input(&self.path) || self.path.exists() && !self.path.is_file();
        let stem = self.path.file_stem().filter(|_| !is_piped).map(PathBuf::from);
        let slug = Group::slug_of(&self.plan.name);
        stem.unwrap_or_else(|| if slug.is_empty() { "unnamed".into() } else { slug.into() })
    }
}

/// The runs to make, ordered by file and seed.
#[derive(Debug)]
pub(crate) struct Work {
    pub(crate) scenarios: Vec<Scenario>,
    /// Scenarios that the implementation can't express.
    pub(crate) not_run: Vec<NotRun>,
    pub(crate) invalid: Vec<Invalid>,
    pub(crate) seed: Option<u64>,
    pub(crate) seeds: Option<Range<u64>>,
}

impl Work {
    /// Number of runs for each file.
    pub(crate) fn seeds(&self) -> u64 {
        self.seeds.as_ref().map_or(1, |seeds| seeds.end - seeds.start)
    }

    pub(crate) fn count(&self) -> u64 {
        self.seeds() * self.scenarios.len() as u64
    }

    /// Number of inputs that are not run.
    pub(crate) fn skipped(&self) -> u64 {
        (self.not_run.len() + self.invalid.len()) as u64
    }

    /// Number of runs asked for, including those that can't be made.
    pub(crate) fn asked(&self) -> u64 {
        self.count().saturating_add(self.seeds().saturating_mul(self.skipped()))
    }

    /// The scenario and plan of a run.
    pub(crate) fn piece(&self, number: u64) -> (&Scenario, Plan) {
        let scenario = &self.scenarios[self.place_of_scenario(number)];
        let seed = match &self.seeds {
            Some(seeds) => seeds.start + number % self.seeds(),
            None => self.seed.unwrap_or(scenario.plan.seed),
        };
        (scenario, Plan { seed, ..scenario.plan.clone() })
    }

    /// The place in `scenarios` of the scenario of a run.
    pub(super) fn place_of_scenario(&self, number: u64) -> usize {
        (number / self.seeds()) as usize
    }

    /// A label for each scenario that no other has. An edited copy often keeps the name of its original, so
    /// such scenarios are called by their files.
    pub(super) fn labels(&self) -> Vec<String> {
        let mut uses: BTreeMap<&str, usize> = BTreeMap::new();
        for scenario in &self.scenarios {
            *uses.entry(&scenario.plan.name).or_default() += 1;
        }
        let label = |scenario: &Scenario| match uses[scenario.plan.name.as_str()] {
            1 => scenario.plan.name.clone(),
            _ => scenario.name(),
        };
        self.scenarios.iter().map(label).collect()
    }
}

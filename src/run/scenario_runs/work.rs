//! The scenarios and seeds to run.

use squall_core::plan::Plan;
use squall_experiment::ranking::MOST_COMPARED;
use squall_experiment::{ServedLoad, agreeing_with, capacity};
use squall_judges::ComparableService;
use squall_language::scenario::Assignment;
use squall_render::batch::NotRun;
use squall_render::ci::Invalid;
use squall_runner::{is_standard_input, slug_of};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::OnceLock;

/// A scenario that was read.
#[derive(Debug)]
pub(crate) struct Scenario {
    /// Its file, or its name if it comes with Squall.
    pub(crate) path: PathBuf,
    pub(crate) plan: Plan,
    /// The values that `--vary` has given it.
    pub(crate) varied: Vec<Assignment>,
    capacity: OnceLock<Option<u64>>,
}

impl Scenario {
    pub(crate) const fn new(path: PathBuf, plan: Plan, varied: Vec<Assignment>) -> Self {
        Self { path, plan, varied, capacity: OnceLock::new() }
    }

    /// The file's name, and any values that vary.
    pub(crate) fn name(&self) -> String {
        let with = if self.varied.is_empty() { "" } else { " with " };
        format!("{}{with}{}", self.path.display(), self.values())
    }

    /// The values that vary, such as `voters=3, rate=100`.
    pub(crate) fn values(&self) -> String {
        Vec::from_iter(self.varied.iter().map(Assignment::to_string)).join(", ")
    }

    /// The highest steady rate at which its clients have service, as probes estimate it.
    pub(crate) fn estimated_capacity(&self) -> Option<u64> {
        *self.capacity.get_or_init(|| capacity(&self.plan))
    }

    /// The capacity to state in the report of one of its runs, which had this service.
    pub(crate) fn capacity_with(&self, service: &ComparableService) -> Option<u64> {
        let estimate = self.estimated_capacity()?;
        let mut served = ServedLoad::new(&self.plan);
        served.add_service(service);
        agreeing_with(&[served], estimate)
    }

    /// The name of its reports: that of its file, or of the scenario if it came through a pipe.
    pub(crate) fn report_name(&self) -> PathBuf {
        let is_piped = is_standard_input(&self.path) || self.path.exists() && !self.path.is_file();
        let stem = self.path.file_stem().filter(|_| !is_piped).map(PathBuf::from);
        let slug = slug_of(&self.plan.name);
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

    /// Whether its scenarios are those of `--vary`.
    pub(crate) fn is_varied(&self) -> bool {
        self.scenarios.iter().any(|scenario| !scenario.varied.is_empty())
    }

    /// Whether its runs are summed up in a comparison of the scenarios.
    pub(crate) fn is_comparison(&self) -> bool {
        self.is_varied() || self.seeds.is_some() && (2..=MOST_COMPARED).contains(&self.scenarios.len())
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
            _ if !scenario.varied.is_empty() => scenario.values(),
            1 => scenario.plan.name.clone(),
            _ => scenario.name(),
        };
        self.scenarios.iter().map(label).collect()
    }
}

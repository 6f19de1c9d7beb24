//! Lets a test go on past the findings of a baseline, and saves them.

use super::warn;
use crate::cause::baseline::{Extent, ProfileBaseline};
use crate::cause::failures::{FailedRun, FailedRuns, Failures};
use crate::cause::grouping::Clue;
use crate::cause::needs::cost;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_fuzzer::Hunt;
use squall_judges::Assessment;
use squall_judges::format::counted;
use squall_runner::{Failure, read_text};
use std::collections::BTreeMap;
use std::path::Path;

/// The longest baseline that is read, in bytes.
const LONGEST: u64 = 16 << 20;

/// The files of a test's baseline.
#[derive(Clone, Copy)]
pub(super) struct Files {
    pub(super) read: Option<&'static str>,
    pub(super) saved: Option<&'static str>,
}

impl Files {
    pub(super) const NONE: Self = Self { read: None, saved: None };
}

/// Decides which failures of a hunt end it.
pub(super) struct Gate<'a> {
    hunt: Hunt<'a>,
    files: Files,
    failures: Failures,
    extent: Extent,
    cost: u64,
    plans: BTreeMap<u64, Plan>,
}

impl<'a> Gate<'a> {
    /// The gate of a hunt in the profile with this text.
    ///
    /// # Panics
    /// If the baseline can't be read.
    pub(super) fn new(hunt: Hunt<'a>, text: &str, files: Files) -> Self {
        let read = |file: &str| {
            let help = "help: name this profile's baseline, or make one with `Storm::save_baseline`";
            let text = read_text(Path::new(file), LONGEST, "baseline");
            let text = text.unwrap_or_else(|error| panic!("{error}\n{help}"));
            ProfileBaseline::parse(&text)
                .unwrap_or_else(|why| panic!("{file} can't be the baseline: {why}\n{help}"))
        };
        let (failures, extent) = (Failures::new(files.read.map(read)), Extent::new(&hunt.profile.name, text));
        Self { hunt, files, failures, extent, cost: 0, plans: BTreeMap::new() }
    }

    /// Takes the run of the next seed. Returns whether the test fails by it.
    pub(super) fn stops(&mut self, seed: u64, plan: &Plan, assessment: &Assessment) -> bool {
        let is_guided = self.hunt.is_guided(seed);
        self.extent.add(is_guided);
        self.cost += cost(plan, assessment);
        let Some(failure) = Failure::of(assessment) else { return assessment.nondeterminism.is_some() };

        let clue = Clue::of(plan, assessment, &failure);
        let run = FailedRun {
            seed,
            failure,
            verdict: assessment.verdict,
            reason: None,
            account: None,
            digest: assessment.digest.value(),
            after: self.extent.runs,
            simulated: Duration::ZERO,
        };
        let runs = FailedRuns::of(run, &clue, is_guided, std::time::Duration::ZERO);
        let is_new = self.failures.add(clue, runs);

        self.plans.insert(seed, plan.clone());
        self.plans.retain(|seed, _| self.failures.needs_plan(*seed));
        is_new && (self.files.read.is_some() || self.files.saved.is_none())
    }

    /// Lists the known findings. Returns the seed of one that has surged, if any.
    pub(super) fn list_known(&self) -> Option<u64> {
        let all = self.failures.standings(&self.extent);
        all.iter().for_each(|known| warn(&format!("{}: known: {}", self.extent.profile, known.sentence())));
        all.iter().find_map(|known| known.as_new()).map(|cause| cause.seed())
    }

    /// Saves the findings of a hunt that has passed, if that is asked for. They are examined on `jobs`
    /// threads.
    ///
    /// # Panics
    /// If the file can't be written, or is something else.
    pub(super) fn save(mut self, jobs: usize) {
        let Some(file) = self.files.saved else { return };
        let is_other = read_text(Path::new(file), LONGEST, "baseline")
            .is_ok_and(|it| ProfileBaseline::parse(&it).is_err());
        assert!(!is_other, "{file} is no baseline of a profile, so it was not replaced; name another file");

        let (hunt, plans) = (self.hunt, &self.plans);
        self.failures.examine((hunt.profile, self.cost), jobs, &|seed, examine| {
            Some(examine(&plans.get(&seed).cloned().unwrap_or_else(|| hunt.hunter().plan(seed))))
        });
        let causes = self.failures.causes();
        let baseline = ProfileBaseline::of(&self.extent, &self.failures, &causes);
        std::fs::write(file, baseline.text())
            .unwrap_or_else(|error| panic!("{file} can't be written: {error}"));

        let profile = &self.extent.profile;
        for cause in causes {
            warn(&format!(
                "{profile}: saved as known: {}: failed in {}",
                cause.name(),
                counted(cause.runs.count, "run")
            ));
        }
        warn(&format!("{profile}: written: {file}"));
    }
}

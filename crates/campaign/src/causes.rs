//! The findings of a campaign, new and known, as text and JSON.

use super::tally::Campaign;
use serde::Serialize;
use squall_findings::{Cause, KnownStatus, Revisited, Symptom};
use squall_fuzzer::{Conditions, FAULTS};
use squall_judges::format::{count, counted, moment};
use squall_render::page::{BAD, FAINT, ODD, Page};
use std::collections::BTreeMap;

impl Campaign {
    /// What the campaign says about each finding of its baseline.
    pub(super) fn known(&self) -> Vec<Revisited<'_>> {
        self.failures.standings(&self.extent)
    }

    /// Whether a run without any fault has shown a cause. The results of older versions don't say.
    pub(super) fn needs_no_fault(&self, cause: &Cause) -> bool {
        self.cost > 0 && !cause.has.has(FAULTS) && cause.runs.smallest.failure.faults > 0
    }

    /// Lists all findings, the first `most` of the new ones in detail.
    pub(super) fn findings(&self, page: &mut Page<'_>, most: usize) {
        if !self.causes.is_empty() {
            let new = if self.baseline.is_some() { "new " } else { "distinct " };
            page.heading("Findings", &counted(self.causes.len() as u64, &format!("{new}failure")));
        }

        // A reader has to be able to count them, so each keeps its first line.
        for (place, cause) in self.causes.iter().enumerate() {
            let calm = if self.needs_no_fault(cause) { ", even without faults" } else { "" };
            let (name, runs) = (cause.name(), counted(cause.runs.count, "run"));
            let number = if self.causes.len() > 1 { format!("{}. ", place + 1) } else { String::new() };
            page.paragraph(
                &format!("{number}{name}{calm}: failed in {runs}, first with seed {}", cause.runs.first.seed),
                BAD,
            );
            if place < most {
                self.details(page, cause);
            } else if let [Symptom::Panic(gist)] = &cause.symptoms[..] {
                // All panics break the same rule.
                page.paragraph(&format!("  {gist}"), FAINT);
            }
        }
        self.known_findings(page);
    }

    fn details(&self, page: &mut Page<'_>, cause: &Cause) {
        let run = &cause.runs.smallest;
        let (seed, at) = (run.seed, moment(run.failure.at));
        let faults = match run.failure.faults {
            0 => "before any fault".into(),
            faults => format!("after {}", counted(faults, "fault")),
        };

        if self.hanging == Some(seed) {
            page.paragraph("  a step of the implementation did not return; replay it in a debugger", FAINT);
        } else {
            run.account.iter().for_each(|account| page.paragraph(&format!("  {account}"), FAINT));
            page.paragraph(
                &format!("  the smallest such run has seed {seed}, and failed at {at}, {faults}"),
                FAINT,
            );
        }
        page.copyable("replay", &self.replay(seed));
    }

    /// Lists each finding of the baseline. They may be violations of safety, so none is ever left out.
    pub(super) fn known_findings(&self, page: &mut Page<'_>) {
        let (Some(file), Some(baseline)) = (&self.baseline, self.failures.baseline()) else { return };
        let all = self.known();
        page.heading("Known findings", &format!("{} in {file}", count(all.len() as u64)));
        for known in &all {
            page.paragraph(&known.sentence(), if known.standing == KnownStatus::Surged { BAD } else { ODD });
        }

        if !all.is_empty() && !baseline.is_drawn_like(&self.extent) {
            page.paragraph(
                "Its runs were drawn in another way, so frequencies are not compared until you save it again.",
                FAINT,
            );
        }
    }

    /// How many of the failed runs are excused, as an addition to their number.
    pub(super) fn excused(&self) -> String {
        let known = self.known();
        let excused = known.iter().filter(|known| known.standing == KnownStatus::Seen);
        match (&self.saved_as, excused.filter_map(|known| known.runs).map(|runs| runs.count).sum()) {
            (Some(file), _) => format!(", and their findings are saved as known in {file}"),
            (None, 0) => String::new(),
            (None, runs) if runs == self.total.failed => ", all by known findings".into(),
            (None, runs) => format!(", {} of them by known findings", count(runs)),
        }
    }

    /// The new findings for JSON. `files` are their scenarios, by seed.
    pub(super) fn found(&self, files: &BTreeMap<u64, String>) -> Vec<Found> {
        let found = |cause: &Cause| {
            let (first, run) = (&cause.runs.first, &cause.runs.smallest);
            Found {
                signature: cause.signature().to_string(),
                symptoms: cause.symptoms.clone(),
                needs: cause.needs.clone(),
                runs: cause.runs.count,
                first_seed: first.seed.to_string(),
                after_runs: first.after,
                after_simulated_ns: first.simulated.nanos(),
                smallest: Smallest {
                    seed: run.seed.to_string(),
                    faults: run.failure.faults,
                    at_ns: run.failure.at.nanos(),
                    reason: run.reason.clone(),
                    digest: format!("{:032x}", run.digest),
                    replay: self.replay(run.seed),
                    file: files.get(&run.seed).cloned(),
                },
            }
        };
        self.causes.iter().map(found).collect()
    }

    /// The findings of the baseline for JSON; none without a baseline.
    pub(super) fn known_for_json(&self) -> Option<Vec<Known>> {
        let known = |it: Revisited<'_>| Known {
            name: it.known.name.clone(),
            needs: it.known.needs.clone(),
            standing: it.standing,
            runs: it.runs.map_or(0, |runs| runs.count),
            replay: it.runs.map(|runs| self.replay(runs.smallest.seed)),
        };
        self.baseline.as_ref().map(|_| self.known().into_iter().map(known).collect())
    }
}

#[derive(Serialize)]
pub(super) struct Found {
    signature: String,
    symptoms: Vec<Symptom>,
    needs: Conditions,
    runs: u64,
    first_seed: String,
    after_runs: u64,
    after_simulated_ns: u64,
    smallest: Smallest,
}

#[derive(Serialize)]
struct Smallest {
    seed: String,
    faults: u64,
    at_ns: u64,
    reason: Option<String>,
    digest: String,
    replay: String,
    file: Option<String>,
}

#[derive(Serialize)]
pub(super) struct Known {
    name: String,
    needs: Conditions,
    standing: KnownStatus,
    runs: u64,
    replay: Option<String>,
}

//! Ties a campaign to the hunt that makes its runs.

use super::{Campaign, Covered, Header, Plans, Shard};
use squall_core::plan::{Implementation, Profile};
use squall_findings::{Extent, Failures, ProfileBaseline};
use squall_fuzzer::{Drawn, Hunt};
use squall_judges::{option_for, program_for, shell_word};
use squall_runner::abandoning_when;
use squall_system::build;
use squall_system::files::was_interrupted;
use squall_system::progress::Progress;
use std::sync::Mutex;
use xxhash_rust::xxh3::xxh3_64;

impl Campaign {
    /// The campaign that this header describes, without runs. `first` is its first seed.
    pub fn of_header(header: &Header, profile: &Profile, first: u64, shard: Shard) -> Self {
        let implementation = profile.implementation;
        let program = program_for(implementation);
        let command = format!("{program} fuzz {}{}", shell_word(&header.named), option_for(implementation));

        let mut campaign = Self::new(&header.profile, command + &header.options(), first, shard);

        campaign.recover_within = header.recover_within.or(profile.recover_within);
        campaign.implementation = implementation;
        campaign.subject = subject(header, implementation);
        campaign.strategy = header.strategy();
        campaign.series = header.series;
        campaign.events = header.events;
        campaign.covered = header.coverage.then(|| Covered::new(&profile.sometimes));
        campaign.blind_profile = Some(Box::new(profile.clone()));
        campaign.has_guided_runs = header.has_series();
        campaign.extent = Extent::new(&header.profile, &header.text);
        campaign
    }

    /// Lets the baseline from the file of this name excuse failures. Call it before the first run.
    pub fn excuse(&mut self, (name, baseline): (String, ProfileBaseline)) {
        (self.baseline, self.failures) = (Some(name), Failures::new(Some(baseline)));
    }

    /// Finds the causes of the failures, on `jobs` threads. A plan that is not among the `plans` is made
    /// again, and added to them.
    pub fn examine(&mut self, profile: &Profile, plans: &mut Plans, jobs: usize) {
        // Another version may give a seed another run, and a run that hangs can't be repeated.
        if self.made_by.is_none() && self.hanging.is_none() && self.newly_failed() > 0 {
            let _progress = Progress::of_wait("telling the failures apart");
            let (hunt, known) = (self.hunt(profile), Mutex::new(std::mem::take(plans)));
            let lock = || known.lock().expect("no holder panics");
            self.failures.examine((profile, self.cost), jobs, &|seed, examine| {
                abandoning_when(was_interrupted, || {
                    let plan = lock().get(&seed).cloned();
                    let plan = plan.unwrap_or_else(|| hunt.hunter().plan(seed));
                    lock().insert(seed, plan.clone());
                    examine(&plan)
                })
            });
            *plans = std::mem::take(&mut lock());
        }
        self.group();
    }

    /// The hunt that makes the campaign's runs, without coverage.
    pub const fn hunt<'a>(&self, profile: &'a Profile) -> Hunt<'a> {
        let mut hunt = Hunt::new(profile, self.strategy);
        hunt.events = self.events;

        hunt.recover_within = self.recover_within;
        if let Some(series) = self.series {
            hunt.series = series;
        }
        hunt
    }

    /// Notes after the last run what a campaign without new failures has not shown: whether it would have
    /// passed with a deadlock too, and which features it did not test.
    pub fn conclude(&mut self, profile: &Profile) {
        if self.total.runs == 0 || self.newly_failed() > 0 {
            return;
        }

        let runs = |drawn| self.drawn.get(&drawn).copied().unwrap_or(0);
        let owe_progress = runs(Drawn::OwesProgress) + runs(Drawn::OwesSettled);
        self.unjudged = self.hunt(profile).unjudged(self.first, runs(Drawn::OwesLeader), owe_progress);

        // The results of an older version need not say which features took effect.
        if self.is_drawn_like_today() {
            self.untested = self.hunt(profile).untested(&self.reached);
        }
    }
}

/// The hash of what the runs of this header test; none if the code may have changed under the same name.
fn subject(header: &Header, implementation: Implementation) -> Option<u64> {
    let code = match (&header.build, implementation) {
        (Some(build), _) => Some(build.as_str()).filter(|build| *build != build::UNKNOWN)?,
        (None, Implementation::Guest(guest)) => Some(guest.package).filter(|package| !package.is_empty())?,
        (None, _) => "",
    };
    let mut parts = vec![implementation.name(), &header.version, code, &header.text];
    parts.extend(header.mixed_in.values().map(String::as_str));
    Some(xxh3_64(parts.join("\n").as_bytes()))
}

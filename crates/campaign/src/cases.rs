//! A campaign as test cases for CI.

use super::tally::{Campaign, Empty};
use super::times::Times;
use squall_findings::KnownStatus;
use squall_judges::RunVerdict;
use squall_judges::format::{count, counted};
use squall_render::ci::{Broken, Cases};

/// The cases of a campaign: one for each finding, one for each regression scenario, and one for
/// all runs that passed.
pub fn test_cases(campaign: &Campaign, profile: &str, times: &Times) -> Cases {
    let mut cases = Cases::default();
    for (regression, time) in campaign.regressions.iter().zip(&times.regressions) {
        cases.add(&regression.file, &regression.figures, *time);
    }

    for cause in &campaign.causes {
        let (runs, seed) = (cause.runs.count, cause.seed());
        let reason =
            cause.runs.smallest.reason.as_deref().map_or(String::new(), |reason| format!(": {reason}"));
        let message = format!("{}, the smallest with seed {seed}{reason}", counted(runs, "run"));
        if campaign.saved_as.is_some() {
            cases.add_skipped(&cause.name(), profile, format!("saved as known: {message}"));
        } else {
            let broken = Broken::new("finding", message).with_replay(1, campaign.replay(seed));
            cases.push(cause.name(), profile, runs, cause.runs.took, Some(broken));
        }
    }

    let mut findings: u64 = campaign.causes.iter().map(|cause| cause.runs.count).sum();
    for known in campaign.known().iter().filter(|known| known.standing != KnownStatus::Surged) {
        findings += known.runs.map_or(0, |runs| runs.count);
        cases.add_skipped(&format!("known: {}", known.name()), profile, known.sentence());
    }

    // A run that failed without a signature had no verdict.
    let vague = campaign.total.failed - findings;
    if vague > 0 {
        let message = format!("{} showed too little for a verdict", counted(vague, "run"));
        let broken = Broken::new(RunVerdict::Vacuous, message);
        cases.push("no verdict".into(), profile, vague, times.vague, Some(broken));
    }

    let passed = campaign.telling() - campaign.total.failed;
    if let Some(Empty { runs, first, reason }) = campaign.empty.clone().filter(|_| campaign.telling() == 0) {
        let broken = Broken::new(RunVerdict::Vacuous, reason.unwrap_or_default());
        let broken = broken.with_replay(runs, campaign.replay(first));
        cases.push("nothing shown".into(), profile, runs, times.passed, Some(broken));
    }
    if passed > 0 || cases.is_empty() {
        let name = format!("{} of seeds {}..{}", count(passed), campaign.first, campaign.end);
        cases.push(name, profile, passed, times.passed, None);
    }
    cases
}

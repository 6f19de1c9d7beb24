//! A campaign as test cases for CI.

use super::tally::{Campaign, Empty};
use super::times::Times;
use crate::render::ci::{Broken, Cases};
use squall_judges::report::RunVerdict;
use squall_judges::report::format::{count, counted};

/// The cases of a campaign: one for each way of failing, one for each regression scenario, and one for
/// all runs that passed.
pub(crate) fn test_cases(campaign: &Campaign, profile: &str, times: &Times) -> Cases {
    let mut cases = Cases::default();
    for (regression, time) in campaign.regressions.iter().zip(&times.regressions) {
        cases.add(&regression.file, &regression.figures, *time);
    }

    let mut findings = 0;
    for (signature, group) in &campaign.groups {
        findings += group.count;
        let reason = group.reason.as_deref().map_or(String::new(), |reason| format!(": {reason}"));
        let smallest = format!("{}, the smallest with seed {}", counted(group.count, "run"), group.seed);
        let broken = Broken::new("finding", smallest + &reason).with_replay(1, campaign.replay(group.seed));
        let time = times.failed.get(signature).copied().unwrap_or_default();
        cases.push(signature.to_string(), profile, group.count, time, Some(broken));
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

//! Measures how soon random runs find a bug.

use squall_core::plan::Profile;
use squall_core::replica::Bug;
use squall_core::time::Duration;
use squall_fuzzer::draw;
use squall_runner::{Failure, Run, Signature};

/// The result of a hunt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// The first seed.
    pub start: u64,
    /// Number of seeds up to the first failure, or of all if none failed.
    pub seeds: u64,
    /// Virtual time up to the first failure.
    pub simulated: Duration,
    /// The failure; none if the bug survived.
    pub by: Option<Signature>,
}

/// Runs at most `within` seeds from `start` on with this bug, until one fails.
pub fn hunt(profile: &Profile, bug: Bug, start: u64, within: u64) -> Found {
    let mut simulated = Duration::ZERO;
    for number in 0..within {
        let mut plan = draw(profile, start + number);
        plan.cluster.raft.bug = Some(bug);
        let assessment = Run::new(&plan).judge().assess();
        if let Some(Failure { signature, at, .. }) = Failure::of(&assessment) {
            let simulated = simulated.saturating_add(Duration::from_nanos(at.nanos()));
            return Found { start, seeds: number + 1, simulated, by: Some(signature) };
        }
        simulated = simulated.saturating_add(assessment.simulated);
    }
    Found { start, seeds: within, simulated, by: None }
}

//! Helpers to hunt for planted bugs, shared by tests and `benches/shrink.rs`.
#![allow(dead_code, unreachable_pub, reason = "each user needs its part")]

use squall_campaign::Sample;
use squall_core::plan::{Plan, Profile};
use squall_core::replica::Bug;
use squall_findings::Trial;
use squall_fuzzer::{Hunt, Strategy, draw};
use squall_gallery::{Breaks, Exhibit, GALLERY};
use squall_language::adapters::{SharedSoftware, hand_in};
use squall_language::scenario::read_profile;
use squall_report::Report;
use squall_runner::{Run, in_order};
use std::ops::ControlFlow;
use std::path::Path;

/// A profile that comes with Squall.
pub fn shipped(name: &str) -> Profile {
    let text = std::fs::read_to_string(
        Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios/profiles").join(name).with_extension("ron"),
    );
    profile(&text.expect("a profile"))
}

/// The gallery's entry for a bug.
pub fn exhibit(bug: Bug) -> Exhibit {
    *GALLERY.iter().find(|exhibit| exhibit.bug == bug).expect("each bug is in the gallery")
}

/// Whether a bug harms liveness rather than safety, so that only an expectation fails.
pub fn is_of_liveness(bug: Bug) -> bool {
    !matches!(exhibit(bug).breaks, Breaks::Safety(_))
}

/// The profile in which a bug is found soonest, with the bug planted.
pub fn planted(bug: Bug) -> Profile {
    let mut profile = shipped(match bug {
        Bug::LeaseIgnoresDrift | Bug::TimersByWallClock => "leases",
        Bug::TimeoutDrawnOnce => "equal-timers",
        Bug::TwoNodesInOneStep => "replacements",
        Bug::RoleUnchecked => "hostile",
        Bug::BreakerShedsHeartbeats => "breakers",
        Bug::RetryWithoutBackoff => "retries",
        Bug::LeadsBeforeVoteDurable
        | Bug::VoteRequestBeforeEntries
        | Bug::VoteSentBeforeFlush
        | Bug::VoteSavedOnlyWithTerm => "candidacies",
        Bug::StaleAckCounted
        | Bug::ReadIndexFromBeforeRestart
        | Bug::ReadJoinsRound
        | Bug::FollowerReadJoinsQuestion => "late-answers",
        Bug::LeaseKeptInTransfer | Bug::TransferForgotten | Bug::QuorumNeverExpires => "handovers",
        Bug::CompactedEntriesConflict
        | Bug::SnapshotIgnoredInVotes
        | Bug::SnapshotMerged
        | Bug::ChunkNeverResent => "compaction",
        Bug::MembersKeptAfterTruncation
        | Bug::SnapshotMembersIgnored
        | Bug::SnapshotNamesLatestMembers
        | Bug::JointCommitByNewVoters => "new-voters",
        _ => "broad",
    });
    profile.cluster.bug = Some(bug);
    profile.mixture.clear();
    profile
}

pub fn profile(text: &str) -> Profile {
    match read_profile(text) {
        Ok((profile, warnings)) => {
            assert!(warnings.is_empty(), "{warnings:?}");
            profile
        }
        Err(errors) => panic!("{}", errors.render("profile", text, false)),
    }
}

/// A hunt in this software. Its copy of the profile is never freed.
pub fn hunt_over(software: SharedSoftware, profile: &Profile, strategy: Strategy) -> Hunt<'static> {
    let profile = Profile { implementation: hand_in(software), ..profile.clone() };
    Hunt::new(Box::leak(Box::new(profile)), strategy)
}

pub fn report(plan: &Plan) -> Report {
    let run = Run::new(plan).judge();
    Report::new(plan, &run.judges, &run.outcome)
}

/// One run of a profile.
pub fn sample(profile: &Profile, seed: u64) -> Sample {
    let plan = draw(profile, seed);
    Sample::of(&plan, &report(&plan).assessment())
}

/// The number of faults without any one of which the `run` of a plan still fails in the same way.
pub fn needless_faults(plan: &Plan, run: &mut dyn FnMut(&Plan) -> Trial) -> usize {
    let mut signature = |plan: &Plan| run(plan).failed.map(|(failure, _)| failure.signature);
    let whole = signature(plan);
    let is_needless = |place: &usize| {
        let mut without = plan.clone();
        without.faults.remove(*place);
        signature(&without) == whole
    };
    (0..plan.faults.len()).filter(is_needless).count()
}

/// The first seed from `start` on with which a planted bug is found.
pub fn found(profile: &Profile, start: u64) -> u64 {
    let mut found = None;
    in_order(
        2,
        5_000,
        |number| sample(profile, start + number),
        |number, sample| {
            found = sample.failed().then_some(number);
            if found.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        },
    );
    found.unwrap_or_else(|| panic!("{:?} survived 5,000 seeds from {start} on", profile.cluster.bug))
}

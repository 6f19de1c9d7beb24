//! The first thing that went wrong in a run.

use serde::{Deserialize, Serialize};
use squall_core::check::mistake::Wrong;
use squall_core::plan::Plan;
use squall_core::property::Property;
use squall_fuzzer::{CHANGES, Conditions, LEASES, preface};
use squall_judges::Assessment;
use squall_runner::{Signature, expectation_name};

/// How a failure first showed. It has no times, nodes or lines of code, so it outlasts edits and upgrades.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Symptom {
    /// A node made the wrong step of this name, or has reported that it broke its own rule of this name.
    Step(String),
    /// This harm was done, and no wrong step was seen before.
    Harm(String),
    /// A panic with this message and file.
    Panic(String),
    /// The cluster missed this kind of expectation.
    Missed(String),
}

/// Once logs have diverged, luck decides which of the rules about them breaks first.
const LOST_ENTRIES: &str = "lost or conflicting entries";

/// Duties and probes expect only progress. A cluster that misses it for lack of a leader has the symptom of
/// one that misses its election, and not that of a leader that is stuck.
const NO_PROGRESS: &str = "Progress";
const NO_LEADER: &str = "LeaderWithin";

impl Symptom {
    /// The symptom of a run that has failed with this signature.
    pub fn of(signature: &Signature, assessment: &Assessment) -> Self {
        let mistake = assessment.first_mistake.as_deref().filter(|_| signature.rule().is_some());
        match mistake.map(|mistake| (mistake, &mistake.what)) {
            Some((_, Wrong::Panicked { message, .. })) => Self::Panic(gist_of_panic(message)),
            Some((mistake, what)) if mistake.is_wrong_step() => Self::Step(what.name().to_owned()),
            _ => match Self::of_signature(signature) {
                Self::Missed(missed) if missed == NO_PROGRESS && ends_without_leader(assessment) => {
                    Self::Missed(NO_LEADER.to_owned())
                }
                symptom => symptom,
            },
        }
    }

    /// The symptom of a failure of which only the signature is known.
    fn of_signature(signature: &Signature) -> Self {
        use Property::{AcknowledgedWrites, CommittedChain, DurableCommit, LeaderCompleteness, LogMatching};
        match signature {
            Signature::Safety(
                LogMatching | CommittedChain | LeaderCompleteness | DurableCommit | AcknowledgedWrites,
            ) => Self::Harm(LOST_ENTRIES.to_owned()),
            Signature::Safety(_) => Self::Harm(signature.to_string()),
            Signature::OwnRule(_) => Self::Step(signature.to_string()),
            Signature::Panicked(message) => Self::Panic(gist_of_panic(message)),
            Signature::Livelock => Self::Missed(signature.to_string()),
            Signature::Expectation(text) => Self::Missed(expectation_name(text).to_owned()),
        }
    }

    /// The conditions without which it can't happen: a wrong step that is named after a feature needs that.
    pub(super) fn plain_needs(&self) -> Conditions {
        let is_about = |word| matches!(self, Self::Step(step) if step.contains(word));
        let features = [("Lease", LEASES), ("Members", CHANGES)];
        features.into_iter().filter(|(word, _)| is_about(*word)).map(|(_, need)| need).collect()
    }

    /// Whether it says only what became of the cluster, and not what a node did.
    pub(super) const fn is_vague(&self) -> bool {
        matches!(self, Self::Harm(_) | Self::Missed(_))
    }

    /// Whether it is harm that no read can do.
    pub(super) fn is_harm_by_writes(&self) -> bool {
        matches!(self, Self::Harm(harm) if harm != Property::Linearizability.name())
    }

    /// Whether one bug may show in both ways. Each panic is a bug of its own.
    pub(super) const fn is_akin_to(&self, other: &Self) -> bool {
        matches!(
            (self, other),
            (Self::Step(_) | Self::Harm(_), Self::Step(_) | Self::Harm(_))
                | (Self::Missed(_), Self::Missed(_))
        )
    }
}

/// Whether nobody led in the last tenth of a run.
fn ends_without_leader(assessment: &Assessment) -> bool {
    let last_tenth = assessment.simulated.nanos() / 10 * 9;
    assessment.leaderships.iter().all(|leadership| leadership.to.nanos() < last_tenth)
}

/// What went wrong first in a failed run of this plan, in one line.
pub fn account(plan: &Plan, assessment: &Assessment) -> Option<String> {
    let mistake = assessment.first_mistake.as_ref().map(|mistake| mistake.what.to_string());
    let text = preface(assessment).or(mistake).or_else(|| plan.demand.clone())?;
    text.lines().next().and_then(|line| line.split(". ").next()).map(str::to_owned)
}

/// The first line of a panic, without numbers, folders and callers. A list of numbers counts as one.
///
/// `index 7 is beyond [1, 2] (/src/raft-0.7.0/log.rs:12:5)` becomes `index # is beyond [#] (log.rs:#)`.
fn gist_of_panic(message: &str) -> String {
    let line = message.lines().next().unwrap_or_default();
    let words: Vec<String> = line.split_whitespace().map(without_folders).collect();
    let line = words.join(" ");

    // A word that begins with a digit is a number, a time or an address. `n3` is a node.
    let mut gist = String::new();
    for part in line.split_inclusive(|letter: char| !letter.is_alphanumeric()) {
        let word = part.trim_end_matches(|letter: char| !letter.is_alphanumeric());
        let letters = word.split(|letter: char| letter.is_ascii_digit() || letter == '#').next();
        let letters = letters.unwrap_or_default();
        gist += letters;
        gist += if letters.len() < word.len() { "#" } else { "" };
        gist += &part[word.len()..];
    }

    for list in ["#, #", "# #", "#:#", "#.#", "-#"] {
        while gist.contains(list) {
            gist = gist.replace(list, "#");
        }
    }

    // One bug can be reached through several callers, and any edit may change them.
    match gist.split_once(".go:# < ") {
        Some((up_to_file, _)) => format!("{up_to_file}.go:#"),
        None => gist,
    }
}

/// A word without the folders of a file of source code, which differ between machines.
fn without_folders(word: &str) -> String {
    let Some((folders, file)) = word.rsplit_once(['/', '\\']).filter(|(_, file)| file.contains('.')) else {
        return word.to_owned();
    };
    let brackets = folders.len() - folders.trim_start_matches(['(', '[', '"']).len();
    format!("{}{file}", &folders[..brackets])
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_runner::Run;

    #[test]
    fn missed_progress_has_the_symptom_of_a_missed_election_only_if_nobody_leads() {
        let symptom = |fault: &str, expectation: &str| {
            let text = format!(
                r#"(format: 1, name: "stuck", duration: "4s", cluster: (voters: 3), clients: (count: 1),
                faults: [(id: "it", at: "1s", do: {fault})], expect: [{expectation}])"#
            );
            let (plan, _) =
                squall_language::scenario::read(&text).unwrap_or_else(|errors| panic!("{errors}"));
            let assessment = Run::new(&plan).judge().assess();
            Symptom::of(&Signature::of(&assessment).expect("a failure"), &assessment)
        };
        let (progress, election) =
            (r#"Progress(during: Between("2s", "4s"))"#, r#"LeaderWithin(bound: "1s", after: Fault("it"))"#);

        assert_eq!(symptom("Crash(Majority)", progress), symptom("Crash(All)", election));
        assert_eq!(symptom("Starve(kind: Entries, to: All)", progress), Symptom::Missed("Progress".into()));
    }

    #[test]
    fn a_rule_of_the_software_is_not_taken_for_the_harm_of_another_bug() {
        assert!(!Symptom::of_signature(&Signature::OwnRule("own log".into())).is_vague());
    }

    #[test]
    fn a_panic_is_known_by_its_words_and_its_file() {
        let gist = gist_of_panic("index 7 is beyond [1, 2] (/src/raft-0.7.0/log.rs:12:5)");
        assert_eq!(gist, "index # is beyond [#] (log.rs:#)");
        assert_eq!(gist_of_panic("index -10 is beyond [3] (C:\\raft\\log.rs:340:9)\n  at main"), gist);
        assert_eq!(gist_of_panic("n3 at 0xc000a4, 1.5s"), gist_of_panic("n1 at 0x1f, 20ms"));
        assert_eq!(gist_of_panic("panic: 3 < 4, at log.go:7 < raft.go:9"), "panic: # < #, at log.go:#");

        assert_ne!(gist_of_panic("index 7 is beyond [1] (/src/store.rs:12:5)"), gist);
        assert_ne!(gist_of_panic("term 7 is beyond [1] (/src/log.rs:12:5)"), gist);
    }
}

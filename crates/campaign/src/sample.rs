//! The result of a random run.

use serde::{Deserialize, Serialize};
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_findings::{Clue, Symptom, account, cost};
use squall_fuzzer::{Conditions, Drawn};
use squall_judges::{Assessment, Point, RunVerdict};
use squall_language::adapters::Unexpressed;
use squall_runner::Failure;
use std::collections::BTreeSet;

/// The result of a random run. It is small, so that millions fit into memory or a file; everything else can
/// be recomputed from the seed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Sample {
    /// The seed.
    #[serde(with = "number")]
    pub seed: u64,
    /// The verdict.
    pub verdict: RunVerdict,
    /// The digest of all records.
    #[serde(with = "hex")]
    pub digest: u128,
    /// Its failure, if it failed.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub failure: Option<Failure>,
    /// How that first showed. Results from before 0.1.24 don't say.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub symptom: Option<Symptom>,
    /// The same in one sentence.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub account: Option<String>,
    /// The conditions that the run had by then.
    #[serde(skip_serializing_if = "Conditions::is_empty", default)]
    pub conditions: Conditions,
    /// Whether the run built on earlier ones.
    #[serde(skip_serializing_if = "std::ops::Not::not", default)]
    pub guided: bool,
    /// What it cost, in usual events.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub cost: Option<u64>,
    /// The reason for the verdict, if the run did not pass.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub reason: Option<String>,
    /// Virtual time.
    pub simulated: Duration,
    /// Number of elections won.
    pub elections: u64,
    /// Number of faults that happened.
    pub faults: u64,
    /// What was drawn from the profile.
    pub drawn: Vec<Drawn>,
    /// What was drawn but left out, since the implementation can't express it; written as in scenarios.
    /// Also the names of checks whose premises did not hold.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub left_out: Vec<String>,
    /// Its coverage, if recorded. Otherwise only the points that show which features took effect.
    #[serde(skip_serializing_if = "BTreeSet::is_empty", default)]
    pub reached: BTreeSet<Point>,
}

impl Sample {
    /// Takes it from a plan and its assessment.
    pub fn of(plan: &Plan, assessment: &Assessment) -> Self {
        Self {
            seed: plan.seed,
            verdict: assessment.verdict,
            digest: assessment.digest.value(),
            failure: Failure::of(assessment),
            symptom: None,
            account: None,
            conditions: Conditions::default(),
            guided: false,
            cost: None,
            reason: assessment.reason(),
            simulated: assessment.simulated,
            elections: assessment.counters.elections,
            faults: assessment.faults.iter().filter(|fault| fault.from_ns.is_some()).count() as u64,
            drawn: Drawn::of(plan),
            left_out: Vec::new(),
            reached: BTreeSet::new(),
        }
    }

    /// The same for a run of a campaign, with all that tells its cause from others.
    pub(super) fn with_clue(plan: &Plan, assessment: &Assessment) -> Self {
        let mut sample = Self { cost: Some(cost(plan, assessment)), ..Self::of(plan, assessment) };
        if let Some(failure) = &sample.failure {
            let Clue { symptom, has, .. } = Clue::of(plan, assessment, failure);
            (sample.symptom, sample.conditions) = (Some(symptom), has);
            sample.account = account(plan, assessment);
        }
        sample
    }

    /// Adds what was left out.
    pub fn without(self, left_out: &[Unexpressed]) -> Self {
        Self { left_out: left_out.iter().map(|it| it.switch.to_owned()).collect(), ..self }
    }

    /// Adds the run's coverage.
    pub fn reaching(self, reached: BTreeSet<Point>) -> Self {
        Self { reached, ..self }
    }

    /// Whether the run failed. A run without a verdict did not.
    pub fn failed(&self) -> bool {
        !matches!(self.verdict, RunVerdict::Pass | RunVerdict::Vacuous | RunVerdict::Undecided)
    }
}

/// Serializes a number as text: some JSON readers keep only 53 bits.
pub(super) mod number {
    use serde::{Deserialize, Deserializer, de::Error};

    pub(crate) use squall_experiment::batch::seed_as_text as serialize;

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
        let text = <std::borrow::Cow<'de, str>>::deserialize(deserializer)?;
        text.parse().map_err(|_| D::Error::custom(format!("{text:?} is not a whole number")))
    }
}

/// Serializes a digest in hexadecimal.
mod hex {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(super) fn serialize<S: Serializer>(digest: &u128, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{digest:032x}"))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u128, D::Error> {
        let text = <std::borrow::Cow<'de, str>>::deserialize(deserializer)?;
        let is_digest =
            text.len() == 32 && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
        let digest = is_digest.then(|| u128::from_str_radix(&text, 16).ok()).flatten();
        digest.ok_or_else(|| D::Error::custom(format!("{text:?} is not a digest of 32 hexadecimal digits")))
    }
}

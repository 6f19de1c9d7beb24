//! Writes a run down as a *script*: a scenario in which every fault has its exact time and nodes.
//!
//! Only a script can be made smaller, so shrinking begins with [`Failing::new`] and ends with
//! [`Failing::shrunk_text`]. The search between them is [`squall_findings::Shrink`]. Throughout, `from`
//! names the file of the original plan.

use squall_core::plan::Plan;
use squall_core::trace::FaultSource;
use squall_findings::{Finding, Shrunk, shrunk};
use squall_judges::{Assessment, Judgement, Part, RunVerdict};
use squall_language::scenario;
use squall_render::page::kind_name;
use squall_runner::{Failure, Run, Signature};

/// Why a run gives no script.
pub(crate) enum NoScript {
    /// A failing run was wanted, but this one has this verdict.
    Passes(RunVerdict),
    /// The scenario language can't state the run or its failure. The message says why.
    Unstatable(String),
}

/// The text of the script of a plan's run. An error is a message for the user.
pub(crate) fn resolved_text(plan: &Plan, from: &str) -> Result<String, String> {
    let Finding { assessment, script, .. } = squall_findings::find(plan);
    let mut script = statable(script)?;

    // The script is a scenario of its own, and has to test what it sets out to. It does not set out to test
    // an operation that only chance has refused.
    let mut alone = Run::new(&script).one_of_many().judge().assess();
    alone.untested.retain(|untested| {
        let Part::Operation(FaultSource::Fault(place)) = untested.part else { return true };
        let is_by_chance = assessment.untested.is_empty();
        script.faults[place as usize].refused ^= is_by_chance;
        !is_by_chance
    });
    alone.judge_alone();
    let verdict = if assessment.failed() { assessment.verdict } else { alone.verdict };

    let mut head = format!(
        "// {from} with seed {}, every fault as it happened.\n// version: {}\n// verdict: {verdict}\n// digest: {}\n",
        plan.seed,
        env!("CARGO_PKG_VERSION"),
        assessment.digest
    );
    if let Some(untested) = assessment.untested.first().filter(|_| verdict == RunVerdict::Pass) {
        return Err(format!(
            "the run has no verdict, but its script would pass: {}\nhelp: choose another seed",
            untested.why
        ));
    }

    let left_out = plan.expectations.len() - script.expectations.len();
    if left_out > 0 {
        head += &format!("// Left out: {left_out} expectations that this script can't state.\n");
    }
    Ok(head + &scenario::write(&script))
}

/// The text of the smallest script so far, while the search goes on.
pub(crate) fn unfinished_text(script: &Plan, from: &str) -> String {
    format!("{}{from}, on its way.\n{}", shrunk::BEGINNING, scenario::write(script))
}

/// A failing run as a script, with the failure and the assessment of that script.
pub(crate) struct Failing<'a> {
    plan: &'a Plan,
    from: &'a str,
    pub(crate) script: Plan,
    pub(crate) failure: Failure,
    assessment: Assessment,
}

impl<'a> Failing<'a> {
    /// Runs a plan, and checks that its script fails in the same way.
    pub(crate) fn new(plan: &'a Plan, from: &'a str) -> Result<Self, NoScript> {
        let Finding { mut assessment, failure, script, .. } = squall_findings::find(plan);
        assessment.judge_alone();
        let failure = failure.ok_or(NoScript::Passes(assessment.verdict))?;
        let script = statable(script).map_err(NoScript::Unstatable)?;

        // With a limit on events the script may end at another time: its faults are other events.
        let scripted = squall_findings::find(&script);
        let is_same = scripted.assessment.digest == assessment.digest;
        assert!(is_same || plan.events.is_some(), "a script gives the same run");

        let Some(alike) = scripted.failure.filter(|scripted| scripted.is_alike(&failure)) else {
            let why = format!("{from} fails by {}, which a script of its run can't state", failure.signature);
            return Err(NoScript::Unstatable(why));
        };
        Ok(Self { plan, from, script, failure: alike, assessment: scripted.assessment })
    }

    /// The text of the smallest script that the search has found, below a comment on its failure.
    pub(crate) fn shrunk_text(&self, shrunk: Shrunk) -> String {
        let Shrunk { plan: smallest, failure, is_minimal, .. } = shrunk;
        let signature = squall_findings::find(&smallest).failure.unwrap_or(failure).signature;
        let mut smallest = shrunk::named(smallest, &signature, is_minimal);

        // A regression is stale if its run no longer has this digest.
        let Finding { assessment, evidence, .. } = squall_findings::find(&smallest);
        if let Some(found) = &mut smallest.found {
            found.digest = assessment.digest.value();
            found.version = smallest.cluster.implementation.version();
        }

        shrunk::head(self.from, self.plan, &signature, (&assessment, evidence.as_ref()), &kind_name)
            + &shrunk::cuts(&self.script, &smallest)
            + &self.original_evidence(&signature)
            + &scenario::write(&smallest)
    }

    /// A comment with the evidence of the original run against its expectation; empty for other failures.
    fn original_evidence(&self, signature: &Signature) -> String {
        let failed = self
            .assessment
            .expectations
            .iter()
            .find(|expected| expected.verdict == Judgement::Failed && signature.is_of(expected));
        failed.map_or(String::new(), |failed| format!("// In the original run: {}.\n", failed.why))
    }
}

/// The part of a script that the scenario language can state.
fn statable(script: Plan) -> Result<Plan, String> {
    squall_fuzzer::statable(script)
        .map_err(|why| format!("what happened can't be written as a scenario: {why}"))
}

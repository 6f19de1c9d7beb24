//! Decides which analyses a run gets, and in which order they are made and told.

use super::answer::{Answer, Question};
use super::evidence::Evidence;
use super::failure_text::{show_failures, show_nodes, show_phase_title, show_rules};
use super::help::{self, Help, show_help};
use super::likelihood::show_likelihood;
use super::outage_text::show_outage_in_detail;
use super::spans::{self, Explained};
use super::story_text::show_stories;
use super::{document, likelihood};
use squall_core::plan::{Implementation, Plan};
use squall_experiment::Budget;
use squall_findings::Likelihood;
use squall_render::json_document::JsonDocument;
use squall_render::page::{FAINT, Form, Page};
use squall_report::Report;
use squall_system::progress::Progress;

/// The events for the elections that only JSON repeats. They come on top if none are left, so that JSON and
/// text have the same proofs and remedies.
const EVENTS_FOR_SPANS: u64 = 875_000;

/// What further runs have found out about a run.
pub struct Explanation<'a> {
    plan: &'a Plan,
    report: &'a Report,
    question: Question,
    evidence: Evidence,
    budget: Budget,
}

impl<'a> Explanation<'a> {
    /// Repeats the run of this plan to find what led to its failures.
    pub fn new(plan: &'a Plan, report: &'a Report, question: Question) -> Self {
        let _progress = Progress::of_wait("fetching the records behind the failure");
        let evidence = Evidence::new(plan, report, question);
        Self { plan, report, question, evidence, budget: Budget::for_run(plan, report) }
    }

    /// The explanation as JSON. `hint` gets lines for the user: a first answer if the proofs are slow, and
    /// help if the trials would take too long. Also returns the measures, if any were tried.
    pub fn document(&self, hint: &dyn Fn(&str)) -> (JsonDocument, Option<Help>) {
        let mut answer = Answer::new(self.plan, self.report, &self.evidence, self.question);
        self.with_budget(|budget| answer.prove(budget, hint));
        let help = self.help(hint);
        let likelihood = self.likelihood();
        (document::document(&answer, help.as_ref(), &self.spans(), likelihood.as_ref()), help)
    }

    /// Gives the explanation to `print` in three parts, each as soon as it is known: what failed, the causes
    /// with their proofs, and what would have helped. `hint` gets the same lines as for a
    /// [`document`](Self::document). Returns the measures, if any were tried.
    pub fn tell(
        &self,
        form: &Form<'_>,
        print: &dyn Fn(&str) -> anyhow::Result<()>,
        hint: &dyn Fn(&str),
    ) -> anyhow::Result<Option<Help>> {
        let mut answer = Answer::new(self.plan, self.report, &self.evidence, self.question);
        let mut page = Page::new(form);
        if let Some(place) = self.question.outage {
            show_phase_title(&mut page, &answer, place);
            show_rules(&mut page, &answer);
        } else {
            show_failures(&mut page, &answer);
            show_nodes(&mut page, &answer);
        }
        print(&std::mem::take(&mut page.text))?;

        self.with_budget(|budget| answer.prove(budget, hint));
        if self.question.outage.is_some() {
            show_outage_in_detail(&mut page, &answer, &self.spans());
        } else {
            show_stories(&mut page, &answer);
        }
        print(&std::mem::take(&mut page.text))?;

        // A measure is of more use than the curve, so it gets the budget first.
        let help = self.help(hint);
        match self.likelihood() {
            Some(likelihood) => show_likelihood(&mut page, &likelihood),
            None if self.wants_likelihood()
                && !self.question.proves_all
                && likelihood::is_measurable(self.report) =>
            {
                page.paragraph(
                    "Finding when the failure was decided needs too many runs; `--prove` makes them.",
                    FAINT,
                );
            }
            None => {}
        }
        if let Some(help) = &help {
            show_help(&mut page, help);
        }
        print(&page.text)?;
        Ok(help)
    }

    /// Does work for which `--prove` lifts the budget.
    fn with_budget<T>(&self, work: impl FnOnce(&Budget) -> T) -> T {
        if self.question.proves_all { work(&Budget::unlimited(self.budget.run)) } else { work(&self.budget) }
    }

    /// Repeats outages without a leader, each without its main obstacle: the one in question, or the longest.
    fn spans(&self) -> Vec<Explained> {
        let wanted = match self.question.outage.map(|place| &self.report.outages[place]) {
            Some(outage) if outage.leader.is_some() => return Vec::new(),
            outage => outage.map(|outage| outage.from),
        };

        let _progress = Progress::of_wait("repeating elections without their obstacles");
        let runs = self.with_budget(|budget| budget.left().max(EVENTS_FOR_SPANS).div_ceil(budget.run));
        spans::explained(self.plan, self.report, wanted, runs)
    }

    /// Tries what an operator could have done, if that makes sense for this run.
    fn help(&self, hint: &dyn Fn(&str)) -> Option<Help> {
        // No operator can help against software that breaks its rules, or that a random run has found
        // wanting: a measure would only hide the bug. But if Squall's own Raft breaks a rule, the cause is a
        // setting or a fault.
        let cluster = &self.plan.cluster;
        let is_own = cluster.implementation == Implementation::Squall && cluster.raft.bug.is_none();
        let is_curable = self.evidence.broken.told.is_empty() || is_own && self.report.failed();
        let is_sound = is_curable && !self.report.ending.has_broken_off();
        let is_failed_finding = self.plan.found.is_some() && self.report.failed();
        let is_usually_tried = self.question.outage.is_none() && !is_failed_finding;
        let is_wanted = is_usually_tried || self.question.trials.is_some();
        if !is_sound || !is_wanted {
            return None;
        }

        help::tried(self.plan, self.report, self.question, &self.budget, hint)
    }

    /// Measures when the failure was decided.
    fn likelihood(&self) -> Option<Likelihood> {
        let measure = |budget: &Budget| likelihood::within(self.plan, self.report, budget);
        if self.wants_likelihood() { self.with_budget(measure) } else { None }
    }

    /// A failed expectation gets a curve only on request, since the periods behind it say as much.
    fn wants_likelihood(&self) -> bool {
        self.question.outage.is_none() && (self.question.proves_all || !self.evidence.broken.told.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::super::{periods, proofs, stories};
    use super::*;
    use crate::remedy::Rollout;
    use squall_core::time::Duration;
    use squall_experiment::Runner;
    use squall_runner::Run;

    fn plan(raft: &str, faults: &str) -> Plan {
        let text = format!(
            r#"(format: 1, name: "test", duration: "3s", cluster: (voters: 3, raft: ({raft})),
                clients: (count: 2, keys: 100000, arrival: ClosedLoop(think: "1ms")), faults: [{faults}])"#
        );
        squall_language::scenario::read(&text).unwrap().0
    }

    #[test]
    fn a_proof_ends_without_a_result_if_its_runs_cost_more_than_the_explained_one_suggests() {
        let plan = plan("", r#"(at: "400ms", do: Crash(All))"#);
        let report = Run::new(&plan).one_of_many().judge().report();
        let periods = periods::all(&report);
        let stories = stories::all(&plan, &periods);
        let is_proved = |budget: &Budget| {
            let all = proofs::all(&plan, &report, &stories, budget);
            all.iter().flat_map(|proofs| &proofs.faults).any(|tested| tested.proven.is_some())
        };

        let budget = Budget::for_run(&plan, &report);
        assert!(is_proved(&budget));
        assert!(!is_proved(&Budget::new(budget.run * 12, budget.run)));
    }

    #[test]
    fn a_rehearsal_ends_with_its_events() {
        let text = r#"(format: 1, name: "test", duration: "3s", cluster: (voters: 3, like: Etcd))"#;
        let (plan, _) = squall_language::scenario::read(text).unwrap();
        let mut variant = plan.clone();
        variant.cluster.raft.election_timeout = (Duration::from_secs(2), Duration::from_secs(4));
        let rehearse = |events: u64| {
            let runner = Runner::new(1, false).within(Budget::new(events, 1));
            let rollout = Rollout::of_change(&plan, &variant, &runner);
            (rollout.flatten().is_some(), events - runner.budget.left())
        };

        let (is_found, spent) = rehearse(u64::MAX);
        assert!(is_found && spent > 0);
        assert_eq!(rehearse(spent / 2), (false, spent / 2));
    }

    #[test]
    fn elections_are_repeated_as_far_as_the_runs_go_and_the_longest_first() {
        let crashes = r#"(at: "2s", for: "100ms", do: Crash(Leader)), (at: "2400ms", do: Crash(All))"#;
        let plan = plan("", crashes);
        let report = Run::new(&plan).one_of_many().judge().report();
        let tried = |runs: u64| -> Vec<bool> {
            spans::explained(&plan, &report, None, runs).iter().map(|span| span.tried.is_some()).collect()
        };
        assert_eq!(tried(3), [true, true, true]);
        assert_eq!(tried(1), [false, false, true]);
    }

    #[test]
    fn snapshots_cost_by_the_size_of_the_store() {
        let cost = |plan: &Plan| Budget::for_run(plan, &Run::new(plan).one_of_many().judge().report()).run;
        let mut plan = plan("snapshot_every: 1", "");
        let large = cost(&plan);
        plan.clients.as_mut().unwrap().keys = 1;
        assert!(large > 3 * cost(&plan));
    }
}

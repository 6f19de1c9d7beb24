//! Decides which analyses a run gets, and in which order they are made and told.

use super::answer::{Answer, Question};
use super::budget::Budget;
use super::evidence::Evidence;
use super::help::{self, Help};
use super::spans::{self, Explained};
use super::{document, likelihood};
use crate::render::page::{FAINT, Form, Page};
use squall_core::plan::{Implementation, Plan};
use squall_fuzzer::runner::{Likelihood, Progress};
use squall_judges::report::ExtendedReport;

/// What further runs have found out about a run.
pub(crate) struct Explanation<'a> {
    plan: &'a Plan,
    report: &'a ExtendedReport,
    question: Question,
    evidence: Evidence,
    budget: Budget,
}

impl<'a> Explanation<'a> {
    /// Repeats the run of this plan to find what led to its failures.
    pub(crate) fn new(plan: &'a Plan, report: &'a ExtendedReport, question: Question) -> Self {
        let _progress = Progress::of_wait("fetching the records behind the failure");
        let evidence = Evidence::new(plan, report, question);
        Self { plan, report, question, evidence, budget: Budget::new(plan, report) }
    }

    /// The explanation as JSON. `hint` gets lines for the user: a first answer if the proofs are slow, and
    /// help if the trials would take too long. Also returns the measures, if any were tried.
    pub(crate) fn document(&self, hint: &dyn Fn(&str)) -> (String, Option<Help>) {
        let mut answer = Answer::new(self.plan, self.report, &self.evidence, self.question);
        self.with_budget(|budget| answer.prove(budget, hint));
        let help = self.help(hint);
        let likelihood = self.likelihood();
        (document::document(&answer, help.as_ref(), &self.spans(), likelihood.as_ref()), help)
    }

    /// Gives the explanation to `print` in three parts, each as soon as it is known: what failed, the causes
    /// with their proofs, and what would have helped. `hint` gets the same lines as for a
    /// [`document`](Self::document). Returns the measures, if any were tried.
    pub(crate) fn tell(
        &self,
        form: &Form<'_>,
        print: &dyn Fn(&str) -> anyhow::Result<()>,
        hint: &dyn Fn(&str),
    ) -> anyhow::Result<Option<Help>> {
        let mut answer = Answer::new(self.plan, self.report, &self.evidence, self.question);
        let mut page = Page::new(form);
        if self.question.outage.is_some() {
            page.run_title(&answer);
            page.rules(&answer);
        } else {
            page.failures(&answer);
            page.nodes(&answer);
        }
        print(&std::mem::take(&mut page.text))?;

        self.with_budget(|budget| answer.prove(budget, hint));
        if self.question.outage.is_some() {
            page.outage_in_detail(&answer, &self.spans());
        } else {
            page.stories(&answer);
        }
        print(&std::mem::take(&mut page.text))?;

        // A measure is of more use than the curve, so it gets the budget first.
        let help = self.help(hint);
        match self.likelihood() {
            Some(likelihood) => page.likelihood(&likelihood),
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
            page.help(help);
        }
        print(&page.text)?;
        Ok(help)
    }

    /// Does work for which `--prove` lifts the budget.
    fn with_budget<T>(&self, work: impl FnOnce(&Budget) -> T) -> T {
        if self.question.proves_all { work(&self.budget.unlimited()) } else { work(&self.budget) }
    }

    /// Repeats outages without a leader, each without its main obstacle: the one in question, or the longest.
    fn spans(&self) -> Vec<Explained> {
        let wanted = match self.question.outage.map(|place| &self.report.outages[place]) {
            Some(outage) if outage.leader.is_some() => return Vec::new(),
            outage => outage.map(|outage| outage.from),
        };

        let _progress = Progress::of_wait("repeating elections without their obstacles");
        spans::explained(self.plan, self.report, wanted, self.with_budget(Budget::runs_for_spans))
    }

    /// Tries what an operator could have done, if that makes sense for this run.
    fn help(&self, hint: &dyn Fn(&str)) -> Option<Help> {
        // No operator can help against software that breaks its rules, or that a random run has found
        // wanting: a measure would only hide the bug. But if Squall's own Raft breaks a rule, the cause is a
        // setting or a fault.
        let cluster = &self.plan.cluster;
        let is_own = cluster.implementation == Implementation::Squall && cluster.raft.bug.is_none();
        let is_curable = self.evidence.broken.told.is_empty() || is_own && self.report.failed();
        let is_sound = is_curable && self.report.panicked.is_none();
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

//! The way from a [`Run`] to its report: the judges observe it, and leave a [`JudgedRun`].

use super::both::Both;
use super::determinism::Checkpoints;
use super::impossible_effects::ending_of;
use super::one::Run;
use super::panics::Panicked;
use super::running::Watcher;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::Observer;
use squall_core::world::End;
use squall_judges::{
    Assessment, Ending, Evidence, Judges, LastRecords, Livelock, LostWrites, Outcome, WriteAudit,
};
use squall_report::{Inquiries, Report};
use std::borrow::Cow;
use std::num::NonZeroU64;

impl<'plan> Run<'plan, '_> {
    /// Simulates the run, and checks the safety rules and the scenario's expectations. A panic of a node
    /// becomes the run's verdict. A run that leaves a part of its scenario [untested](Report::untested) is no
    /// pass, unless it is [one of many](Self::one_of_many).
    pub fn judge(mut self) -> JudgedRun<'plan> {
        self.seed_plan();
        let mut judges = Judges::new(&self.plan);
        let ended = self.show_to(&mut judges);
        self.into_judged(judges, ended)
    }

    /// Judges the run as one of many, by judges that were made for its plan and have seen no records.
    #[doc(hidden)]
    pub fn judge_with(mut self, mut judges: Judges) -> JudgedRun<'plan> {
        let ended = self.show_to(&mut judges);
        self.seen_by(judges, ended)
    }

    /// Judges the run as one of many, without looking for causes. It ends at the first of the `checkpoints`
    /// at which it `is_decided`.
    pub fn judge_until_decided(
        self,
        checkpoints: &[Time],
        mut is_decided: impl FnMut(&Judges, Time) -> bool,
    ) -> JudgedRun<'plan> {
        let mut judges = Judges::new(&self.plan).without_causes();
        let mut until = None;
        let ended = self.simulate(Watcher::Judges(&mut judges), checkpoints, &mut |judges, now| {
            until = is_decided(judges, now).then_some(now);
            until.is_some()
        });
        self.until(until).seen_by(judges, ended)
    }

    /// The run as one of many, which these judges have seen already. A caller that ends a run early or
    /// branches it simulates the run itself, and goes on from here.
    pub fn seen_by(mut self, judges: Judges, ended: Result<End, Panicked>) -> JudgedRun<'plan> {
        self.seed_plan();
        self.one_of_many().into_judged(judges, ended)
    }

    /// Simulates the run for the judges and its observers.
    pub(super) fn show_to(&mut self, judges: &mut Judges) -> Result<End, Panicked> {
        let others = &mut std::mem::take(&mut self.observers);
        if others.is_empty() {
            self.simulate(Watcher::Judges(judges), &[], &mut |_, _| false)
        } else {
            self.watch(&mut Both { judges, others, others_may_end: false })
        }
    }

    /// Writes the seed into the plan, from where reports take it.
    fn seed_plan(&mut self) {
        if self.plan.seed != self.seed {
            self.plan.to_mut().seed = self.seed;
        }
    }

    fn into_judged(self, judges: Judges, ended: Result<End, Panicked>) -> JudgedRun<'plan> {
        let outcome = self.outcome(ended, &judges);
        let Self { plan, until, disturbance, is_one_of_many, .. } = self;
        JudgedRun { judges, outcome, plan, until, disturbance, is_one_of_many }
    }

    /// What a report needs to know about the end of a run.
    fn outcome(&self, ended: Result<End, Panicked>, judges: &Judges) -> Outcome {
        let plan = &*self.plan;
        let cut = self.until.is_some_and(|until| until < Time::ZERO + plan.duration);
        match ended {
            Ok(End { digest, events, time, livelock, waiting, .. }) => {
                let most = plan.events.map(NonZeroU64::get).filter(|most| events >= *most);
                let kind = most.map_or(Livelock::Instant, Livelock::Events);
                let ending = if livelock { Ending::Livelock(kind) } else { Ending::Finished };
                Outcome { digest, end: time, events, ending, cut, waiting, ..Outcome::default() }
            }
            Err(panicked) => {
                // A second run gives the time and the digest up to the panic.
                let mut again = Checkpoints::default();
                let _ = Run::new(plan).until(self.until).disturbed_by(self.disturbance).watch(&mut again);
                Outcome {
                    digest: again.digest(),
                    end: again.time(),
                    ending: ending_of(panicked, again.time(), plan, judges),
                    cut,
                    ..Outcome::default()
                }
            }
        }
    }
}

/// A finished run, which [`Run::judge`] returns. [`JudgedRun::report`] tells all that it showed.
pub struct JudgedRun<'plan> {
    /// The judges, which have seen the whole run.
    #[doc(hidden)]
    pub judges: Judges,
    /// How the run ended. The caller may add what only it knows, such as the scenario's file.
    #[doc(hidden)]
    pub outcome: Outcome,
    plan: Cow<'plan, Plan>,
    /// The time at which it was ended on purpose, if it was.
    pub until: Option<Time>,
    disturbance: Option<Duration>,
    is_one_of_many: bool,
}

impl JudgedRun<'_> {
    /// Everything that the run showed: its verdict, its figures, and the blame for each outage.
    ///
    /// If a safety rule was broken, or a fault may have destroyed data, this simulates the run again to
    /// collect the evidence and to count the lost writes. So keep the report instead of asking twice.
    pub fn report(&self) -> Report {
        self.report_from(self.assess(), Inquiries::default())
    }
}

/// For Squall's own crates. These methods may change in any release.
#[doc(hidden)]
impl JudgedRun<'_> {
    /// The verdict alone, which is much cheaper than a report.
    pub fn assess(&self) -> Assessment {
        let mut assessed = Assessment::new(&self.plan, &self.judges, &self.outcome);
        if !self.is_one_of_many {
            assessed.judge_alone();
        }
        assessed
    }

    /// The report for a caller that has assessed the run, and has made inquiries of its own. This adds the
    /// evidence and the lost writes to them.
    pub fn report_from(&self, assessed: Assessment, inquiries: Inquiries<'_>) -> Report {
        let lost_writes = self.lost_writes(&assessed);
        let inquiries = Inquiries { evidence: self.evidence(), lost_writes, ..inquiries };
        Report::assemble(&self.plan, &self.judges, &self.outcome, assessed, inquiries)
    }

    /// The last records before the first violation, for which the run is repeated up to there.
    pub fn evidence(&self) -> Option<Evidence> {
        let mut kept = LastRecords::up_to(self.judges.first_violation()?);
        self.repeat_for(&mut kept);
        kept.into_evidence()
    }

    /// The acknowledged writes that the run lost. It is repeated if there may be any, unless the judges have
    /// counted them.
    fn lost_writes(&self, assessed: &Assessment) -> Option<LostWrites> {
        if let Some(audit) = self.judges.audit() {
            return audit.lost(self.judges.view());
        }
        if assessed.nondeterminism.is_some() || !assessed.may_have_lost_writes() {
            return None;
        }

        let mut audit = WriteAudit::new(&self.plan, assessed.counters.records);
        self.repeat_for(&mut audit);
        audit.lost(self.judges.view())
    }

    /// Simulates the run again. If it panics, the records up to the panic still count.
    fn repeat_for(&self, observer: &mut dyn Observer) {
        let _ = Run::new(&self.plan).until(self.until).disturbed_by(self.disturbance).watch(observer);
    }
}

//! Ends a random run as soon as its outcome is known.
//!
//! The calm after the faults has to be long enough for the unluckiest recovery, and it is when a cluster
//! serves most operations. So it takes about half of a run's events, though most clusters recover within an
//! election timeout or two. A [`Scout`] observes a run in place of its judges, and ends it then.

use crate::cut_short;
use crate::learn::situations::Situations;
use crate::liveness_bounds::event_limit::FloodGauge;
use crate::liveness_bounds::probes::Probes;
use squall_core::ids::{Address, Index};
use squall_core::plan::{Expectation, Plan};
use squall_core::replica::Software;
use squall_core::time::{Duration, Time};
use squall_core::trace::{self, Act, Observer, Record, Stimulus};
use squall_judges::{Coverage, Judges};

/// Whether an expectation asks that every operation succeeds. Only the whole calm can show that.
pub(super) const fn is_service(expectation: &Expectation) -> bool {
    matches!(expectation, Expectation::Returns { .. })
}

/// Observes a run, and ends it when a rule is broken, or once the faults are over and all that it owes has
/// held.
pub struct Scout {
    /// The judges, which see every record.
    pub judges: Judges,
    /// What the run reaches, if a hunt learns from it.
    pub(super) situations: Option<Situations>,
    /// Ends the run at a flood, if set.
    pub(super) flood_gauge: Option<FloodGauge>,
    pub(super) probes: Probes,
    pub(super) coverage: Option<Coverage>,
    /// When to look next whether the run may end; `None` if it may not.
    next_look: Option<Time>,
    /// The time until the look after that.
    wait: Duration,
    /// Whether all nodes have to catch up.
    all_catch_up: bool,
    /// The highest index that a node had applied at the last look.
    goal: Option<Index>,
    /// An operation has to succeed that began at this time or later; `None` without clients.
    serves_from: Option<Time>,
    /// Whether the run has ended because the cluster has recovered.
    pub has_recovered: bool,
    /// Whether a wrong step ends the run before it has done harm.
    is_impatient: bool,
}

impl Scout {
    /// The scout of a run of this plan.
    pub fn new(plan: &Plan, judges: Judges, coverage: Option<Coverage>) -> Self {
        let wait = plan.cluster.raft.election_timeout.1;
        let all_catch_up = plan.expectations.iter().any(|it| matches!(it, Expectation::NoLaggards { .. }));
        let may_end = !plan.expectations.iter().any(is_service);
        let next_look = plan.settle.filter(|_| may_end).map(|settle| settle.loaded() + wait);

        // A run that has served no client at all is no evidence, even if it owes none. It gets all its time.
        let owes_success = plan.expectations.iter().any(|it| matches!(it, Expectation::Downtime { .. }));
        let owed_from = plan.settle.filter(|_| owes_success).map_or(Time::ZERO, |settle| settle.from);

        Self {
            serves_from: plan.clients.is_some().then_some(owed_from),
            judges: judges.stopping_at_violation(true),
            situations: None,
            flood_gauge: None,
            probes: Probes::new(plan),
            coverage,
            next_look,
            wait,
            all_catch_up,
            goal: None,
            has_recovered: false,
            is_impatient: cut_short::stops_at_once(plan),
        }
    }

    /// Lets the run last to its end, whatever happens.
    pub(super) fn until_the_end(self) -> Self {
        Self { judges: self.judges.stopping_at_violation(false), next_look: None, ..self }
    }

    pub(super) fn has_seen_flood(&self) -> bool {
        self.flood_gauge.as_ref().is_some_and(|gauge| gauge.is_flooded)
    }

    /// Decides whether the cluster has recovered. That takes time, so each look waits twice as long.
    fn look(&mut self, now: Time) {
        let applied = self.judges.view().nodes.iter().map(|node| node.applied);
        let have_caught_up =
            !self.all_catch_up || self.goal.is_some_and(|goal| applied.clone().all(|index| index > goal));
        self.goal = applied.max();

        // Even if a follower need not catch up, its repair may break a rule or deserve a probe.
        self.has_recovered = have_caught_up
            && !self.probes.is_follower_behind()
            && self.serves_from.is_none_or(|from| self.judges.metrics().account(now).has_served_since(from))
            && self.judges.have_seen_recovery(now);

        self.next_look = Some(now + self.wait);
        self.wait = self.wait.saturating_mul(2);
    }
}

impl Observer for Scout {
    fn begins(&mut self, software: &dyn Software) {
        self.judges.begins(software);
        self.coverage.iter_mut().for_each(|coverage| coverage.begins(software));
    }

    fn observe(&mut self, record: &Record) {
        if let Some(situations) = &mut self.situations {
            situations.before(self.judges.view(), record);
        }
        self.judges.observe_in_place(record);
        if let Some(situations) = &mut self.situations {
            situations.after(self.judges.view(), record);
        }

        self.probes.observe(self.judges.view(), record);
        self.coverage.iter_mut().for_each(|coverage| coverage.observe(record));
        self.flood_gauge.iter_mut().for_each(|gauge| gauge.observe(record));
        if self.next_look.is_some_and(|look| look <= record.time) {
            self.look(record.time);
        }
    }

    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        self.judges.payload(software, kind, payload);
    }

    fn acted(&mut self, act: Act, from: Address, to: Address) {
        self.judges.acted(act, from, to);
    }

    fn hindered(&mut self, hindrance: &trace::Hindrance) {
        self.judges.hindered(hindrance);
    }

    fn stimulated(&mut self, time: Time, at: Address, stimulus: &Stimulus<'_>) {
        self.judges.stimulated(time, at, stimulus);
    }

    fn noted(&mut self, note: &trace::Note<'_>) {
        self.judges.noted(note);
    }

    fn is_done(&self) -> bool {
        self.has_recovered
            || self.judges.is_done()
            || self.is_impatient && (self.judges.is_failure_certain() || self.has_seen_flood())
    }
}

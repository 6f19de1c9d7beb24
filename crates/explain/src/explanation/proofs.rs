//! Proves the blame of stories by runs without each fault, as far as the budget goes.

use super::periods::{self, Kind, total};
use super::stories::Story;
use crate::remedy::propose::overload::suggests_retry_storm;
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_experiment::{Budget, capacity, offered_rate};
use squall_findings::{Harm, Proof, Proven, Prover, Tried};
use squall_report::{Report, Suspect};
use squall_runner::Run;
use squall_system::progress::Progress;
use std::cmp::Reverse;
use std::num::NonZeroU32;

/// This many events take about a second.
const NOTICEABLE_EVENTS: u64 = 2_000_000;

/// An outage is long from this many maximum election timeouts on.
const LONG: u64 = 2;

/// Maximum number of runs that prove one fault alone.
const RUNS_ALONE: u64 = 11;

/// The usual number of runs for each set of other faults that is left out with one.
const RUNS_FOR_SET: u64 = 3;

/// Maximum number of such sets for one fault.
const MOST_SETS: u64 = 48;

/// What runs without its faults show about a story.
#[derive(Debug)]
pub(super) struct Proofs {
    /// The harm that was put to the test.
    harm: Harm,
    pub(super) faults: Vec<Tested>,
    /// The faults that were not blamed, although more than half of the harm goes with each.
    pub(super) also_needed: Vec<Proven>,
    /// If no fault is blamed for an election: the run without its obstacle.
    pub(super) without_obstacle: Option<Tried>,
    /// Set if a run without retries shows that they sustained the harm.
    pub(super) retry_storm: Option<RetryStorm>,
    /// Set if the steady load alone overloads the cluster.
    pub(super) excess: Option<Excess>,
}

/// The operations a second that clients offer, and the fewer that the cluster serves.
#[derive(Clone, Copy, Debug)]
pub(super) struct Excess {
    pub(super) offered: u64,
    pub(super) capacity: u64,
}

/// A period of overload of which more than half goes if clients never retry.
#[derive(Clone, Copy, Debug)]
pub(super) struct RetryStorm {
    pub(super) length: Duration,
    /// The part of the period that is still affected without retries.
    pub(super) remains: Duration,
}

/// A blamed fault, and its proof.
#[derive(Debug)]
pub(super) struct Tested {
    pub(super) suspect: Suspect,
    /// None if the runs would have taken too long, or if one was given up.
    pub(super) proven: Option<Proven>,
    /// Why Squall had to give up a run of the proof, if it did.
    pub(super) given_up: Option<String>,
    /// Whether all runs were made, also those without other faults.
    pub(super) is_complete: bool,
    /// The later fault that does such harm if this one is left out, and when that harm begins.
    pub(super) stand_in: Option<(Suspect, Time)>,
}

impl Proofs {
    /// The proofs of a story before any run.
    pub(super) fn none(story: &Story<'_>) -> Self {
        Self {
            harm: story.harm(),
            faults: Vec::new(),
            also_needed: Vec::new(),
            without_obstacle: None,
            retry_storm: None,
            excess: None,
        }
    }

    /// Whether all runs were made for this fault, and show that it makes no difference.
    pub(super) fn refutes(&self, fault: &Suspect) -> bool {
        let Some(tested) = self.faults.iter().find(|tested| tested.suspect.source == fault.source) else {
            return false;
        };
        tested.is_complete && tested.proven.as_ref().is_some_and(|proven| proven.proof == Proof::NotConfirmed)
    }
}

/// The part of the budget that proofs may take.
#[derive(Clone, Copy)]
struct Share<'a> {
    budget: &'a Budget,
    simulated: Duration,
    /// What one event that a prover counts is worth. It does not know that many faults make events slow.
    weight: u64,
}

impl Share<'_> {
    /// The likely cost of this many runs up to this time.
    fn cost(self, runs: u64, until: Time) -> u64 {
        let whole = u128::from(self.simulated.nanos().max(1));
        let each = u128::from(self.budget.run) * u128::from(until.nanos()).min(whole) / whole;
        (each as u64).saturating_mul(runs)
    }

    /// Whether it is worth beginning this many runs up to this time.
    fn allows(self, runs: u64, until: Time) -> bool {
        self.cost(runs, until) <= self.budget.left()
    }

    /// Makes a proof and pays for its runs; none if the share does not last.
    fn pay<'p, T>(self, prover: &mut Prover<'p>, prove: impl FnOnce(&mut Prover<'p>) -> T) -> Option<T> {
        let granted = self.budget.left() / self.weight;
        let mut left = granted;
        let result = prover.within(&mut left, prove);
        self.budget.spend((granted - left) * self.weight);
        result
    }
}

/// Whether the proof of a single fault in this run can keep the user waiting.
pub(super) const fn are_slow(budget: &Budget) -> bool {
    budget.run.saturating_mul(RUNS_ALONE) > NOTICEABLE_EVENTS
}

/// The proofs for these stories, the most important first.
pub(super) fn all(plan: &Plan, report: &Report, stories: &[Story<'_>], budget: &Budget) -> Vec<Proofs> {
    let _progress = Progress::of_wait("repeating the run without each blamed fault");

    // Half of the budget is kept for remedies. Only the cause of a long outage matters more than they do.
    let weight = (budget.run / squall_fuzzer::cost_of_run(plan, &report.counters)).max(1);
    let share = Share { budget: &budget.keeping_one_in(2), simulated: report.simulated, weight };
    let whole = Share { budget, ..share };

    let mut inquiries: Vec<Inquiry<'_>> =
        stories.iter().map(|story| Inquiry::new(plan, report, story)).collect();
    share_runs_of_long_outages(&mut inquiries, stories, share);

    // All stories share the budget, so each step is made for all of them before the next. Each fault alone
    // comes first: the search for those that matter together takes far more runs.
    for (inquiry, story) in inquiries.iter_mut().zip(stories) {
        inquiry.remove_obstacle(plan, story, share);
        inquiry.remove_retries(plan, report, story, if inquiry.is_long { whole } else { share });
        inquiry.test_each_alone(story, if inquiry.is_long { whole } else { share });
    }
    for inquiry in &mut inquiries {
        inquiry.test_together(share);
    }
    for inquiry in &mut inquiries {
        inquiry.find_stand_ins(share);
        inquiry.test_unblamed(share);
    }

    inquiries.into_iter().map(|inquiry| inquiry.proofs).collect()
}

/// Makes the runs that prove long outages, for the last outage first. A fault that lasts is often
/// blamed for several outages, and the runs up to the last one show the earlier ones too.
fn share_runs_of_long_outages(inquiries: &mut [Inquiry<'_>], stories: &[Story<'_>], share: Share<'_>) {
    let mut last_first: Vec<_> = inquiries.iter_mut().zip(stories).collect();
    last_first.sort_shared_by_key(|(inquiry, _)| Reverse(inquiry.end));

    let mut later_provers = Vec::new();
    for (inquiry, story) in last_first {
        for &later in &later_provers {
            inquiry.prover.learn_from(later);
        }

        // The prover remembers these runs, so the proof costs nothing when its turn comes.
        if inquiry.is_long && share.allows(RUNS_ALONE, inquiry.end) {
            for suspect in story.suspects() {
                share.pay(&mut inquiry.prover, |prover| prover.alone(inquiry.proofs.harm, &suspect));
            }
            later_provers.push(&inquiry.prover);
        }
    }
}

/// The proofs of one story, while they are made.
struct Inquiry<'a> {
    prover: Prover<'a>,
    /// The end of the story's longest episode, up to which each run goes.
    end: Time,
    /// Whether the story has a long outage.
    is_long: bool,
    proofs: Proofs,
}

impl<'a> Inquiry<'a> {
    fn new(plan: &'a Plan, report: &'a Report, story: &Story<'_>) -> Self {
        let end = story.longest().iter().map(|period| period.to).max().unwrap_or_default();
        let outages = total(story.claim().iter().filter(|period| period.kind == Kind::Outage));
        let is_long = outages >= plan.cluster.raft.election_timeout.1.saturating_mul(LONG);

        Self { prover: Prover::new(plan, report, end), end, is_long, proofs: Proofs::none(story) }
    }

    /// Repeats the run without the obstacle of an election, if no fault is blamed and that election is at
    /// least half of the episode.
    fn remove_obstacle(&mut self, plan: &Plan, story: &Story<'_>, share: Share<'_>) {
        let main = story.main();
        let Some(election) = main.election else { return };
        let is_wanted =
            story.suspects().is_empty() && main.length().saturating_mul(2) >= total(story.longest());

        // An election that is called at once says nothing about a setting that is blamed.
        let can_prove = main.blame.shares.is_empty()
            || squall_findings::remedy(election.why.cause).is_some_and(|(remedy, _)| !remedy.campaign);
        if is_wanted && can_prove && share.allows(1, self.end) {
            share.budget.spend(share.cost(1, self.end));
            self.proofs.without_obstacle = squall_findings::without_cause(plan, election);
        }
    }

    /// Repeats the run with clients that never retry, if the story has the signs of a retry storm and the
    /// steady load fits.
    fn remove_retries(&mut self, plan: &Plan, report: &Report, story: &Story<'_>, share: Share<'_>) {
        let Some(period) = story.longest().iter().max_by_key(|period| period.length()) else { return };
        if period.blame.has_lasting_overload()
            && let Some(excess) = steady_excess(plan)
        {
            self.proofs.excess = Some(excess);
            return;
        }

        let is_wanted = period.laggard().is_none() && suggests_retry_storm(report, period.blame);
        let end_of_run = Time::ZERO + report.simulated;
        if !is_wanted || !share.allows(1, end_of_run) {
            return;
        }

        let mut without_retries = plan.clone();
        let Some(clients) = &mut without_retries.clients else { return };
        clients.retry_after = None;
        clients.backoff.attempts = Some(NonZeroU32::MIN);
        share.budget.spend(share.cost(1, end_of_run));
        let rerun = Run::new(&without_retries).one_of_many().judge().report();

        // Only trouble that is at least as bad counts: service may well be slow while a queue drains.
        let mut remains = Duration::ZERO;
        for other in periods::all(&rerun).iter().filter(|other| other.kind >= period.kind) {
            let (from, to) = (other.from.max(period.from), other.to.min(period.to));
            if from < to {
                remains = remains.saturating_add(to.since(from));
            }
        }

        let covers_period = Time::ZERO + rerun.simulated >= period.to;
        if covers_period && remains.saturating_mul(2) < period.length() {
            self.proofs.retry_storm = Some(RetryStorm { length: period.length(), remains });
        }
    }

    /// Leaves out each blamed fault alone. The runs for a long outage may have been made already.
    fn test_each_alone(&mut self, story: &Story<'_>, share: Share<'_>) {
        for suspect in story.suspects() {
            let is_tested = self.is_long || share.allows(RUNS_ALONE, self.end);
            let alone = |prover: &mut Prover<'_>| prover.alone(self.proofs.harm, &suspect);
            let proven = if is_tested { share.pay(&mut self.prover, alone) } else { None };

            let is_complete = proven.as_ref().is_some_and(|proven| proven.proof == Proof::Confirmed);
            let given_up = self.prover.given_up().filter(|_| is_tested).and_then(|why| why.lines().next());
            let given_up = given_up.map(str::to_owned);
            self.proofs.faults.push(Tested { suspect, proven, given_up, is_complete, stand_in: None });
        }
    }

    /// Leaves out sets of faults, for the blamed ones that make no difference alone.
    fn test_together(&mut self, share: Share<'_>) {
        let blamed = self.blamed();
        let Proofs { harm, faults, .. } = &mut self.proofs;
        let open = faults.iter().filter(|tested| !tested.is_complete).count() as u64;
        let is_begun = faults.iter().all(|tested| tested.proven.is_some());

        // Any set of the other faults may be left out with one. The limit keeps the shift from overflowing.
        let others = self.prover.suspects(*harm, &blamed).len().saturating_sub(1).min(16);
        let sets = ((1 << others) - 1).min(MOST_SETS);
        if open == 0 || !is_begun || !share.allows(open * sets * RUNS_FOR_SET, self.end) {
            return;
        }

        let Some(all) = share.pay(&mut self.prover, |prover| prover.prove(*harm, &blamed)) else { return };
        for (tested, proven) in faults.iter_mut().zip(all) {
            tested.proven = Some(proven);
            tested.is_complete = true;
        }
    }

    /// Looks for the later faults that would have done the harm of the proven ones. That takes two more runs
    /// at most, and only if such a fault follows closely.
    fn find_stand_ins(&mut self, share: Share<'_>) {
        for tested in &mut self.proofs.faults {
            let proof = tested.proven.as_ref().map(|proven| &proven.proof);
            if matches!(proof, Some(Proof::Confirmed | Proof::Together(_))) {
                let find = |prover: &mut Prover<'_>| prover.stand_in(self.proofs.harm, &tested.suspect);
                tested.stand_in = share.pay(&mut self.prover, find).flatten();
            }
        }
    }

    /// Leaves out each fault that is not blamed. One that hindered nothing may still have decided who led, or
    /// whom another fault hit.
    fn test_unblamed(&mut self, share: Share<'_>) {
        // The suspects begin with the blamed faults.
        let blamed = self.blamed();
        let suspects = self.prover.suspects(self.proofs.harm, &blamed);

        for suspect in &suspects[blamed.len()..] {
            if !share.allows(RUNS_ALONE, self.end) {
                return;
            }
            let needed = share.pay(&mut self.prover, |prover| prover.needed(self.proofs.harm, suspect));
            self.proofs.also_needed.extend(needed.flatten());
        }
    }

    fn blamed(&self) -> Vec<Suspect> {
        self.proofs.faults.iter().map(|tested| tested.suspect.clone()).collect()
    }
}

/// The load and the capacity, if the load would exceed it even if clients never asked twice.
fn steady_excess(plan: &Plan) -> Option<Excess> {
    let (offered, capacity_with_retries) = (offered_rate(plan)?, capacity(plan)?);
    let mut patient = plan.clone();
    let has_retries = patient.clients.as_mut()?.retry_after.take().is_some();

    let exceeds = offered > capacity_with_retries && (!has_retries || offered > capacity(&patient)?);
    exceeds.then_some(Excess { offered, capacity: capacity_with_retries })
}

//! Proves the blame of stories by runs without each fault. Long outages always get their proofs, and all
//! else as far as that takes no more than a few seconds.

use super::periods::{Kind, total};
use super::stories::Story;
use squall_core::collections::SharedSort;
use squall_core::plan::{Implementation, Plan};
use squall_core::time::{Duration, Time};
use squall_fuzzer::runner::{self, Harm, Proof, Proven, Prover, Tried};
use squall_judges::report::{Report, Suspect};
use squall_language::adapters;
use std::cmp::Reverse;

/// The events that all proofs together may take. They are counted instead of timed, so that the answer is the
/// same on every machine.
const EVENTS: u64 = 15_000_000;

/// This many events take about a second.
const NOTICEABLE_EVENTS: u64 = 3_000_000;

/// An event takes about this many times as long with a module or openraft as with Squall's Raft.
const GUEST_COST: u64 = 30;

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
}

/// A blamed fault, and its proof.
#[derive(Debug)]
pub(super) struct Tested {
    pub(super) suspect: Suspect,
    /// None if the runs would have taken too long.
    pub(super) proven: Option<Proven>,
    /// Whether all runs were made, also those without other faults.
    pub(super) is_complete: bool,
    /// The later fault that does such harm if this one is left out, and when that harm begins.
    pub(super) stand_in: Option<(Suspect, Time)>,
}

impl Proofs {
    /// Whether all runs were made for this fault, and show that it makes no difference.
    pub(super) fn refutes(&self, fault: &Suspect) -> bool {
        let Some(tested) = self.faults.iter().find(|tested| tested.suspect.source == fault.source) else {
            return false;
        };
        tested.is_complete && tested.proven.as_ref().is_some_and(|proven| proven.proof == Proof::NotConfirmed)
    }
}

/// The events that are left for proofs.
struct Budget {
    left: u64,
    /// The events of the whole run, by their cost.
    run: u64,
    simulated: Duration,
}

impl Budget {
    /// The cost of this many runs up to this time.
    fn cost(&self, runs: u64, until: Time) -> u64 {
        let whole = u128::from(self.simulated.nanos().max(1));
        let each = u128::from(self.run) * u128::from(until.nanos()).min(whole) / whole;
        (each as u64).saturating_mul(runs)
    }

    /// Whether this many runs up to this time are affordable.
    fn allows(&self, runs: u64, until: Time) -> bool {
        self.cost(runs, until) <= self.left
    }

    fn spend(&mut self, runs: u64, until: Time) {
        self.left = self.left.saturating_sub(self.cost(runs, until));
    }
}

/// The cost of a run, in events of Squall's Raft.
pub(super) fn cost_of_run(plan: &Plan, report: &Report) -> u64 {
    let is_slow = match plan.cluster.implementation {
        Implementation::Guest(guest) => adapters::usual() != Some(guest.name),
        _ => false,
    };
    report.events.max(1).saturating_mul(if is_slow { GUEST_COST } else { 1 })
}

/// Whether the proof of a single fault in this run can keep the user waiting.
pub(super) fn are_slow(plan: &Plan, report: &Report) -> bool {
    cost_of_run(plan, report).saturating_mul(RUNS_ALONE) > NOTICEABLE_EVENTS
}

/// The proofs for these stories, the most important first. `is_unlimited` is whether they may take any time.
pub(super) fn all(plan: &Plan, report: &Report, stories: &[Story<'_>], is_unlimited: bool) -> Vec<Proofs> {
    let mut budget = Budget {
        left: if is_unlimited { u64::MAX } else { EVENTS },
        run: cost_of_run(plan, report),
        simulated: report.simulated,
    };
    let mut inquiries: Vec<Inquiry<'_>> =
        stories.iter().map(|story| Inquiry::new(plan, report, story)).collect();
    share_runs_of_long_outages(&mut inquiries, stories);

    // All stories share the budget, so each step is made for all of them before the next. Each fault alone
    // comes first: the search for those that matter together takes far more runs.
    for (inquiry, story) in inquiries.iter_mut().zip(stories) {
        inquiry.remove_obstacle(plan, story, &mut budget);
        inquiry.test_each_alone(story, &mut budget);
    }
    for inquiry in &mut inquiries {
        inquiry.test_together(&mut budget);
    }
    for inquiry in &mut inquiries {
        inquiry.find_stand_ins(&mut budget);
        inquiry.test_unblamed(&mut budget);
    }

    inquiries.into_iter().map(|inquiry| inquiry.proofs).collect()
}

/// Makes the runs that long outages get in any case, for the last outage first. A fault that lasts is often
/// blamed for several outages, and the runs up to the last one show the earlier ones too.
fn share_runs_of_long_outages(inquiries: &mut [Inquiry<'_>], stories: &[Story<'_>]) {
    let mut last_first: Vec<_> = inquiries.iter_mut().zip(stories).collect();
    last_first.sort_shared_by_key(|(inquiry, _)| Reverse(inquiry.end));

    let mut later_provers = Vec::new();
    for (inquiry, story) in last_first {
        for &later in &later_provers {
            inquiry.prover.learn_from(later);
        }

        // The prover remembers these runs, so the proof costs nothing when its turn comes.
        if inquiry.is_long {
            for suspect in story.suspects() {
                inquiry.prover.alone(inquiry.proofs.harm, &suspect);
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
    /// Number of the prover's runs that have been taken from the budget.
    paid_runs: u64,
    proofs: Proofs,
}

impl<'a> Inquiry<'a> {
    fn new(plan: &'a Plan, report: &'a Report, story: &Story<'_>) -> Self {
        let end = story.longest().iter().map(|period| period.to).max().unwrap_or_default();
        let outages = total(story.claim().iter().filter(|period| period.kind == Kind::Outage));
        let is_long = outages >= plan.cluster.raft.election_timeout.1.saturating_mul(LONG);

        let proofs = Proofs {
            harm: story.harm(),
            faults: Vec::new(),
            also_needed: Vec::new(),
            without_obstacle: None,
        };
        Self { prover: Prover::new(plan, report, end), end, is_long, paid_runs: 0, proofs }
    }

    /// Repeats the run without the obstacle of an election, if no fault is blamed and that election is at
    /// least half of the episode.
    fn remove_obstacle(&mut self, plan: &Plan, story: &Story<'_>, budget: &mut Budget) {
        let main = story.main();
        let Some(election) = main.election else { return };
        let is_wanted =
            story.suspects().is_empty() && main.length().saturating_mul(2) >= total(story.longest());

        // An election that is called at once says nothing about a setting that is blamed.
        let can_prove = main.blame.shares.is_empty()
            || runner::remedy(election.why.cause).is_some_and(|(remedy, _)| !remedy.campaign);
        if is_wanted && can_prove && budget.allows(1, self.end) {
            budget.spend(1, self.end);
            self.proofs.without_obstacle = runner::without_cause(plan, election);
        }
    }

    /// Leaves out each blamed fault alone. A long outage gets these runs even beyond the budget.
    fn test_each_alone(&mut self, story: &Story<'_>, budget: &mut Budget) {
        for suspect in story.suspects() {
            let is_tested = self.is_long || budget.allows(RUNS_ALONE, self.end);
            let proven = is_tested.then(|| self.prover.alone(self.proofs.harm, &suspect));
            self.pay(budget);

            let is_complete = proven.as_ref().is_some_and(|proven| proven.proof == Proof::Confirmed);
            self.proofs.faults.push(Tested { suspect, proven, is_complete, stand_in: None });
        }
    }

    /// Leaves out sets of faults, for the blamed ones that make no difference alone.
    fn test_together(&mut self, budget: &mut Budget) {
        let blamed = self.blamed();
        let Proofs { harm, faults, .. } = &mut self.proofs;
        let open = faults.iter().filter(|tested| !tested.is_complete).count() as u64;
        let is_begun = faults.iter().all(|tested| tested.proven.is_some());

        // Any set of the other faults may be left out with one. The limit keeps the shift from overflowing.
        let others = self.prover.suspects(*harm, &blamed).len().saturating_sub(1).min(16);
        let sets = ((1 << others) - 1).min(MOST_SETS);
        if open == 0 || !is_begun || !budget.allows(open * sets * RUNS_FOR_SET, self.end) {
            return;
        }

        for (tested, proven) in faults.iter_mut().zip(self.prover.prove(*harm, &blamed)) {
            tested.proven = Some(proven);
            tested.is_complete = true;
        }
        self.pay(budget);
    }

    /// Looks for the later faults that would have done the harm of the proven ones. That takes two more runs
    /// at most, and only if such a fault follows closely.
    fn find_stand_ins(&mut self, budget: &mut Budget) {
        for tested in &mut self.proofs.faults {
            let proof = tested.proven.as_ref().map(|proven| &proven.proof);
            if matches!(proof, Some(Proof::Confirmed | Proof::Together(_))) {
                tested.stand_in = self.prover.stand_in(self.proofs.harm, &tested.suspect);
            }
        }
        self.pay(budget);
    }

    /// Leaves out each fault that is not blamed. One that hindered nothing may still have decided who led, or
    /// whom another fault hit.
    fn test_unblamed(&mut self, budget: &mut Budget) {
        // The suspects begin with the blamed faults.
        let blamed = self.blamed();
        let suspects = self.prover.suspects(self.proofs.harm, &blamed);

        for suspect in &suspects[blamed.len()..] {
            if !budget.allows(RUNS_ALONE, self.end) {
                return;
            }
            self.proofs.also_needed.extend(self.prover.needed(self.proofs.harm, suspect));
            self.pay(budget);
        }
    }

    /// Takes the runs since the last call from the budget.
    fn pay(&mut self, budget: &mut Budget) {
        budget.spend(self.prover.runs() - self.paid_runs, self.end);
        self.paid_runs = self.prover.runs();
    }

    fn blamed(&self) -> Vec<Suspect> {
        self.proofs.faults.iter().map(|tested| tested.suspect.clone()).collect()
    }
}

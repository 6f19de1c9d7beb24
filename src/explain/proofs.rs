//! Proves the blame of stories by runs without each fault. Long outages always get their proofs, and all
//! else as far as that takes no more than a few seconds.

use super::periods::{Kind, total};
use super::stories::Story;
use squall_core::plan::{Implementation, Plan};
use squall_core::time::{Duration, Time};
use squall_fuzzer::runner::{self, Harm, Proof, Proven, Prover, Tried};
use squall_judges::report::{Election, Report, Suspect};
use squall_language::adapters;

/// The events that all proofs together may take. They are counted instead of timed, so that the answer is the
/// same on every machine.
const EVENTS: u64 = 15_000_000;

/// An event takes about this many times as long with a module or openraft as with Squall's Raft.
const GUEST_COST: u64 = 30;

/// An outage is long from this many maximum election timeouts on.
const LONG: u64 = 2;

/// Maximum number of runs that prove one fault alone.
const RUNS_ALONE: u64 = 11;

/// The usual number of runs for each set of other faults that is left out with one, and the most such sets.
const RUNS_TOGETHER: (u64, u64) = (3, 48);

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
        let Some(tested) = self.faults.iter().find(|it| it.suspect.source == fault.source) else {
            return false;
        };
        tested.is_complete && tested.proven.as_ref().is_some_and(|it| it.proof == Proof::NotConfirmed)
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

    fn allows(&self, runs: u64, until: Time) -> bool {
        self.cost(runs, until) <= self.left
    }

    fn spend(&mut self, runs: u64, until: Time) {
        self.left = self.left.saturating_sub(self.cost(runs, until));
    }
}

/// The cost of a run, in events of Squall's Raft.
pub(super) fn cost_of_run(plan: &Plan, report: &Report) -> u64 {
    let is_slow = matches!(plan.cluster.implementation, Implementation::Guest(guest) if adapters::usual() != Some(guest.name));
    report.events.max(1).saturating_mul(if is_slow { GUEST_COST } else { 1 })
}

/// The proofs for these stories, the most important first. `is_unlimited` is whether they may take any time.
pub(super) fn all(plan: &Plan, report: &Report, stories: &[Story<'_>], is_unlimited: bool) -> Vec<Proofs> {
    let mut budget = Budget {
        left: if is_unlimited { u64::MAX } else { EVENTS },
        run: cost_of_run(plan, report),
        simulated: report.simulated,
    };
    let end = |story: &Story<'_>| story.longest().iter().map(|it| it.to).max().unwrap_or_default();
    let mut provers: Vec<Prover<'_>> = stories.iter().map(|it| Prover::new(plan, report, end(it))).collect();
    // Each fault alone comes first: the search for those that matter together takes far more runs.
    let each = stories.iter().zip(&mut provers);
    let mut all: Vec<Proofs> =
        each.map(|(story, prover)| alone(plan, story, (prover, end(story)), &mut budget)).collect();
    for ((story, prover), proofs) in stories.iter().zip(&mut provers).zip(&mut all) {
        together(proofs, (prover, end(story)), &mut budget);
    }
    for ((story, prover), proofs) in stories.iter().zip(&mut provers).zip(&mut all) {
        stand_ins(proofs, (prover, end(story)), &mut budget);
        unblamed(proofs, (prover, end(story)), &mut budget);
    }
    all
}

fn alone(
    plan: &Plan,
    story: &Story<'_>,
    (prover, end): (&mut Prover<'_>, Time),
    budget: &mut Budget,
) -> Proofs {
    let (harm, suspects) = (story.harm(), story.suspects());
    let main = story.main();
    // An election that is called at once says nothing about a setting that is blamed.
    let can_prove = |span: &&Election| {
        main.blame.shares.is_empty() || runner::remedy(span.why.cause).is_some_and(|it| !it.0.campaign)
    };
    let is_wanted = suspects.is_empty() && main.length().saturating_mul(2) >= total(story.longest());
    let election = main.election.filter(can_prove).filter(|_| is_wanted && budget.allows(1, end));
    let without_obstacle = election.and_then(|span| {
        budget.spend(1, end);
        runner::without_cause(plan, span)
    });
    let outages = total(story.claim().iter().filter(|period| period.kind == Kind::Outage));
    let is_long = outages >= plan.cluster.raft.election_timeout.1.saturating_mul(LONG);
    let test = |suspect: Suspect| {
        let before = prover.runs();
        let proven = (is_long || budget.allows(RUNS_ALONE, end)).then(|| prover.alone(harm, &suspect));
        budget.spend(prover.runs() - before, end);
        let is_complete = proven.as_ref().is_some_and(|it| it.proof == Proof::Confirmed);
        Tested { suspect, proven, is_complete, stand_in: None }
    };
    Proofs {
        harm,
        faults: suspects.into_iter().map(test).collect(),
        also_needed: Vec::new(),
        without_obstacle,
    }
}

fn together(proofs: &mut Proofs, (prover, end): (&mut Prover<'_>, Time), budget: &mut Budget) {
    let open = proofs.faults.iter().filter(|it| !it.is_complete).count() as u64;
    let blamed: Vec<Suspect> = proofs.faults.iter().map(|it| it.suspect.clone()).collect();
    let others = prover.suspects(proofs.harm, &blamed).len().saturating_sub(1).min(16);
    let sets = ((1 << others) - 1).min(RUNS_TOGETHER.1);
    let is_begun = proofs.faults.iter().all(|it| it.proven.is_some());
    if open == 0 || !is_begun || !budget.allows(open * sets * RUNS_TOGETHER.0, end) {
        return;
    }
    let before = prover.runs();
    for (tested, proven) in proofs.faults.iter_mut().zip(prover.prove(proofs.harm, &blamed)) {
        (tested.proven, tested.is_complete) = (Some(proven), true);
    }
    budget.spend(prover.runs() - before, end);
}

/// Looks for the later faults that would have done the harm of the proven ones. That takes two more runs
/// at most, and only if such a fault follows closely.
fn stand_ins(proofs: &mut Proofs, (prover, end): (&mut Prover<'_>, Time), budget: &mut Budget) {
    let before = prover.runs();
    for tested in &mut proofs.faults {
        if tested.proven.as_ref().is_some_and(|it| matches!(it.proof, Proof::Confirmed | Proof::Together(_)))
        {
            tested.stand_in = prover.stand_in(proofs.harm, &tested.suspect);
        }
    }
    budget.spend(prover.runs() - before, end);
}

/// Leaves out each fault that is not blamed. One that hindered nothing may still have decided who led, or
/// whom another fault hit.
fn unblamed(proofs: &mut Proofs, (prover, end): (&mut Prover<'_>, Time), budget: &mut Budget) {
    let blamed: Vec<Suspect> = proofs.faults.iter().map(|it| it.suspect.clone()).collect();
    for suspect in &prover.suspects(proofs.harm, &blamed)[blamed.len()..] {
        if !budget.allows(RUNS_ALONE, end) {
            return;
        }
        let before = prover.runs();
        proofs.also_needed.extend(prover.needed(proofs.harm, suspect));
        budget.spend(prover.runs() - before, end);
    }
}

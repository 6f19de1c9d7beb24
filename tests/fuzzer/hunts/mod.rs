//! Random runs: drawn plans are valid and a function of profile and seed, and they find what was planted.

mod caught;
mod defences;
mod duties;
mod extremes;
mod golden;
mod learning;
#[allow(dead_code, reason = "the tests of a whole program use the rest")]
pub(crate) mod negligent;
mod scripted;

use crate::common::some_of;
use crate::hunt;
use hunt::{profile, sample, shipped};
use squall_campaign::{Campaign, Shard};
use squall_core::plan::{Action, Expectation, Implementation, Integrity, Plan, Profile};
use squall_core::replica::Bug;
use squall_core::rng::{Stream, below};
use squall_core::trace::ActionKind;
use squall_fuzzer::draw;
use squall_judges::RunVerdict;
use squall_language::scenario::{read, read_profile, write};
use squall_runner::in_order;
use std::ops::{ControlFlow, Range};

/// All that come with Squall.
const SHIPPED: [&str; 5] = ["quick", "default", "cruel", "leases", "canary"];

/// A plan with the marks that its text has for operations that are certain to be refused.
fn marked_like(read: &Plan, plan: &Plan) -> Plan {
    let mut plan = plan.clone();
    plan.faults.iter_mut().zip(&read.faults).for_each(|(own, read)| own.refused |= read.refused);
    plan
}

fn reads_back(plan: &Plan) {
    let text = write(plan);
    match read(&text) {
        Ok((again, _)) => assert_eq!(again, marked_like(&again, plan), "{text}"),
        Err(errors) => panic!("{}", errors.render("drawn", &text, false)),
    }
}

/// The runs of these seeds.
fn campaign(profile: &Profile, seeds: Range<u64>, jobs: usize) -> Campaign {
    let mut campaign = Campaign::new(&profile.name, "fuzz".into(), seeds.start, Shard::WHOLE);
    let piece = |number| sample(profile, seeds.start + number);
    in_order(jobs, seeds.end - seeds.start, piece, |_, sample| {
        campaign.add(sample);
        ControlFlow::Continue(())
    });
    campaign
}

#[test]
#[ignore = "volume"]
fn every_plan_drawn_is_a_scenario() {
    for name in SHIPPED {
        let profile = shipped(name);
        assert_eq!(profile.name, name);
        for seed in 0..1_000 {
            let plan = draw(&profile, seed);
            assert_eq!(plan, draw(&profile, seed));
            reads_back(&plan);
        }
    }
}

/// A run taken from another profile equals that profile's run for the seed.
#[test]
fn a_mixture_draws_its_shares_from_other_profiles() {
    let profile = shipped("default");
    let own = Profile { mixture: Vec::new(), ..profile.clone() };
    let mut drawn = vec![0_u32; profile.mixture.len()];
    for seed in 0..4_000 {
        let plan = draw(&profile, seed);
        match profile.mixture.iter().position(|(_, other)| other.name == plan.name) {
            Some(place) => {
                drawn[place] += 1;
                assert_eq!(plan, draw(&profile.mixture[place].1, seed));
            }
            None => assert_eq!(plan, draw(&own, seed)),
        }
    }
    for ((share, other), drawn) in profile.mixture.iter().zip(drawn) {
        let expected = share.as_f64() * 4_000.0;
        assert!((f64::from(drawn) - expected).abs() < 5.0 * expected.sqrt(), "{}: {drawn}", other.name);
    }
}

#[test]
fn the_default_profile_gives_a_library_no_false_messages() {
    let false_ones = |implementation| {
        let profile = Profile { implementation, ..shipped("default") };
        let has_some = |plan: &Plan| {
            plan.cluster.integrity == Integrity::Unchecked
                || plan.actions().any(|action| action.kind() == ActionKind::Forge)
        };
        (0..500).map(|seed| draw(&profile, seed)).filter(has_some).count()
    };
    assert!(false_ones(Implementation::Squall) > 0);
    assert_eq!(false_ones(Implementation::RaftRs), 0);
}

/// Writes profiles with ranges of all sizes in them.
struct Ranges(Stream);

impl Ranges {
    fn below(&mut self, bound: u64) -> u64 {
        below(self.0.word(), bound)
    }

    /// Two numbers in order, each of any magnitude up to `most`.
    fn whole(&mut self, least: u64, most: u64) -> (u64, u64) {
        let digits = u64::from(most.ilog2()) + 1;
        let mut one = || {
            let bits = self.below(digits + 1);
            (below(self.0.word(), 1 << bits) + least).min(most)
        };
        let (a, b) = (one(), one());
        (a.min(b), a.max(b))
    }

    fn times(&mut self, least_ns: u64, most_ns: u64) -> String {
        let (a, b) = self.whole(least_ns, most_ns);
        format!("(\"{a}ns\", \"{b}ns\")")
    }

    fn share(&mut self) -> f64 {
        self.below(1_001) as f64 / 1e3
    }

    fn factors(&mut self, least: u64) -> String {
        let (a, b) = self.whole(least, 100_000);
        format!("({}, {})", a as f64 / 1e3, b as f64 / 1e3)
    }

    fn profile(&mut self) -> String {
        let chosen: Vec<u64> = (1..=7).filter(|voters| *voters == 5 || self.below(2) == 0).collect();
        let voters: Vec<String> =
            chosen.iter().map(|voters| format!("({voters}, {})", 1 + self.below(9))).collect();
        let (heartbeat, timeout, spread) =
            (self.times(1_000_000, 1_000_000_000), self.factors(1_100), self.factors(1_000));
        let (batch, flush) = (self.whole(1, 524_288), self.times(1, 100_000_000));
        let (loss, rate) = (self.share(), 1 + self.below(999));
        let (count, per_second) = (self.whole(1, 20), self.whole(1, 500));
        let (closed, think, size) =
            (self.share(), self.times(5_000_000, 1_000_000_000), self.whole(8, 4_000));
        let (every, long) = (self.times(10_000_000, 5_000_000_000), self.times(1, 3_000_000_000));
        let drift = self.whole(1, 500_000);
        let (at, after) = (self.times(0, 1_000_000_000), self.times(1, 1_000_000_000));
        format!(
            r#"(format: 1, name: "x", duration: "9s", settle: "6s",
            cluster: (voters: [{}], heartbeat: {heartbeat}, election_timeout: {timeout}, timeout_spread: {spread},
                max_batch_bytes: {batch:?}, flush: {flush}, shuffled_logs: {}, pre_vote: 0.5, check_quorum: 0.5, sticky: 0.5,
                reads: (likely: 0.7, leases: 0.5, followers: 0.5), clocks: (likely: 0.5, drift: {drift:?})),
            network: (latency: {}, loss: (likely: {loss}, rate: ({rate}e-6, {}e-3))),
            clients: (count: {count:?}, rate: {per_second:?}, closed_loop: {closed}, think: {think}, value_bytes: {size:?},
                timeout: {}),
            faults: [
                (likely: 0.5, count: (0, 9), at: {at}, for: {long}, do: Crash(Node(1))),
                (likely: 0.5, count: (1, 9), elected: (1, 5), after: {after}, for: {long}, do: Crash(Leader)),
                (likely: 0.5, least_voters: 3, at: {at}, for: {long}, do: Wipe(Minority)),
            ],
            storm: [
                (likely: 0.5, every: {every}, for: {long}, do: Crash(All)),
                (likely: 0.5, every: {every}, for: {long}, do: Crash(All)),
                (likely: 0.5, least_voters: 4, every: {every}, for: {long}, do: Partition(ring: [Random, Rest])),
                (likely: 0.5, every: {every}, for: {long}, do: Flap(isolate: Random, down: Constant("5ms"), up: Constant("5ms"))),
            ])"#,
            voters.join(", "),
            self.share(),
            self.times(1, 500_000_000),
            1 + rate,
            self.times(1_000_000, 5_000_000_000),
        )
    }
}

#[test]
fn whatever_a_valid_profile_draws_is_a_scenario() {
    let mut ranges = Ranges(Stream::new(1, "profiles", 0, 0));
    let mut hopeless = 0;
    for _ in 0..150 {
        let text = loop {
            let text = ranges.profile();
            match read_profile(&text) {
                Ok(_) => break text,
                Err(errors) => {
                    assert!(errors.to_string().contains("elect a leader"), "{errors}");
                    hopeless += 1;
                }
            }
        };
        let profile = profile(&text);
        for seed in some_of(0..20) {
            reads_back(&draw(&profile, seed));
        }
    }
    assert!(hopeless < 150, "{hopeless} times no leader could be elected");
}

/// The fields of a profile draw independently of each other.
#[test]
fn a_field_more_or_less_leaves_other_draws_alone() {
    let profile = shipped("broad");
    let mut other = profile.clone();
    other.storms.remove(0);
    other.network.loss.likely = squall_core::rng::Rate::ZERO;
    other.cluster.voters = vec![(5, 1)];
    for seed in 0..200 {
        let (plan, less) = (draw(&profile, seed), draw(&other, seed));
        assert_eq!(plan.cluster.raft, less.cluster.raft);
        assert_eq!(plan.clients, less.clients);
        assert_eq!(plan.network.default.duplicate, less.network.default.duplicate);
        if plan.cluster.voters == 5 {
            assert_eq!(plan.faults, less.faults);
            let first = &profile.storms[0].action;
            let kept: Vec<_> = plan.storms.iter().filter(|storm| storm.action != *first).collect();
            assert_eq!(kept, less.storms.iter().collect::<Vec<_>>());
        }
    }
}

#[test]
fn most_runs_owe_a_leader_and_many_service() {
    let profile = shipped("broad");
    let count = |is: fn(&Expectation) -> bool| {
        (0..1_000).filter(|seed| draw(&profile, *seed).expectations.iter().any(is)).count()
    };
    let leader = count(|it| matches!(it, Expectation::LeaderWithin { .. }));
    let progress = count(|it| matches!(it, Expectation::Progress { .. }));
    let service = count(|it| matches!(it, Expectation::Returns { .. }));
    assert!(leader > 680 && progress > 190 && service > 90, "{leader} {progress} {service}");
}

/// Every kind of fault is in many runs and absent from many, since a fault that always happens can hide bugs.
#[test]
fn each_kind_of_fault_is_left_out_of_a_fair_share_of_runs() {
    let profile = shipped("broad");
    let kind = |action: &Action| std::mem::discriminant(action);
    let plans: Vec<Plan> = (0..1_000).map(|seed| draw(&profile, seed)).collect();
    for storm in &profile.storms {
        let of = |plan: &&Plan| plan.storms.iter().any(|it| kind(&it.action) == kind(&storm.action));
        let with = plans.iter().filter(of).count();
        assert!((80..=900).contains(&with), "{:?}: {with}", storm.action);
    }
}

#[test]
#[ignore = "volume"]
fn a_campaign_without_a_failure_says_how_much_that_proves() {
    let all = campaign(&shipped("quick"), 0..300, 2);
    assert_eq!(all.statement(), "no failure in 300 seeds: at most 1 % of seeds fail (95 % confidence)");
}

/// `.ci/run hunts` makes thousands of these runs.
#[test]
fn correct_raft_passes_whatever_the_number_of_jobs() {
    let profile = shipped("default");
    let (one, two) = (campaign(&profile, 0..20, 1), campaign(&profile, 0..20, 2));
    assert_eq!(one.verdict(), RunVerdict::Pass, "{}", one.statement());
    assert_eq!(one.total.digest, two.total.digest);
    assert_eq!(one.drawn, two.drawn);
    assert_eq!(campaign(&shipped("cruel"), some_of(0..60), 2).verdict(), RunVerdict::Pass);
    assert_eq!(campaign(&shipped("leases"), some_of(0..60), 2).verdict(), RunVerdict::Pass);
}

#[test]
fn changes_drawn_for_a_short_run_are_over_when_it_settles() {
    let mut profile = shipped("new-voters");
    profile.cluster.changes = shipped("replacements").cluster.changes;
    for seed in 0..50 {
        reads_back(&draw(&profile, seed));
    }
}

#[test]
fn a_planted_bug_is_in_the_runs_of_a_mixture_too() {
    let text = include_str!("../../../scenarios/profiles/default.ron");
    let text = text.replacen("cluster: (", "cluster: (bug: StaleAckCounted,", 1);
    let (profile, _) = read_profile(&text).expect("a profile");
    assert!((0..40).all(|seed| draw(&profile, seed).cluster.raft.bug == Some(Bug::StaleAckCounted)));
}

//! Every Raft owes recovery: random runs catch deadlocks whatever the timers, and say so if they could not.

use crate::common::report_of;
use crate::hunt::{hunt_over, profile, shipped};
use squall::testing::Storm;
use squall_core::ids::{NodeId, Term};
use squall_core::plan::{Core, Expectation, Plan};
use squall_core::raft::RaftSoftware;
use squall_core::replica::*;
use squall_core::rng::{Expansion, Rate};
use squall_core::time::{Duration, LocalTime};
use squall_fuzzer::{Drawn, Hunt, RandomRun, Strategy};
use squall_judges::{Assessment, RunVerdict};
use squall_language::adapters::SharedSoftware;
use squall_language::scenario::{read, write};
use squall_runner::{Failure, Run};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Deadlock {
    /// From the third term on, nobody campaigns.
    NoCampaign,
    /// Leaders from the third term on stay, and drop all commands.
    NoCommit,
    /// A node that restarts does nothing.
    AfterRestart,
    /// The same for node 2 alone.
    OneNode,
    /// Node 2 drops all entries from one snapshot that it installs to the next.
    UntilNextSnapshot,
    /// Node 2 takes no part in elections.
    Abstains,
    /// Node 2 drops reads unless it leads.
    DropsReads,
}

const DEADLOCKS: [Deadlock; 4] =
    [Deadlock::NoCampaign, Deadlock::NoCommit, Deadlock::AfterRestart, Deadlock::OneNode];

#[derive(Clone, Copy, Debug)]
enum Timers {
    Drawn,
    /// Timeouts from this many milliseconds to twice as many.
    Fixed(u64),
    /// This many times the drawn ones.
    Times(u64),
}

/// Squall's Raft with other timers, and perhaps a deadlock.
#[derive(Clone, Copy, Debug)]
struct Variant {
    timers: Timers,
    pre_vote: bool,
    deadlock: Option<Deadlock>,
}

impl Software for Variant {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        let Options { heartbeat, election_timeout: (least, most), .. } = *boot.options;
        let [heartbeat, least, most] = match self.timers {
            Timers::Drawn => [heartbeat, least, most],
            Timers::Fixed(millis) => [millis / 5, millis, 2 * millis].map(Duration::from_millis),
            Timers::Times(factor) => [heartbeat, least, most].map(|it| it.saturating_mul(factor)),
        };
        let options =
            Options { heartbeat, election_timeout: (least, most), pre_vote: self.pre_vote, ..*boot.options };
        let is_wedged = boot.recovered.hard_state.term > Term::ZERO
            && (self.deadlock == Some(Deadlock::AfterRestart)
                || self.deadlock == Some(Deadlock::OneNode) && boot.id == NodeId(2));
        let of_node_2 = [Deadlock::UntilNextSnapshot, Deadlock::Abstains, Deadlock::DropsReads];
        let deadlock = self.deadlock.filter(|it| !of_node_2.contains(it) || boot.id == NodeId(2));
        let raft = RaftSoftware.boot(Boot { options: &options, ..boot }, out)?;
        Ok(Box::new(Node { raft, deadlock, is_wedged, drops_entries: false, status: out.status }))
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        RaftSoftware.classify(kind, payload)
    }

    fn binds(&self, kind: u8) -> bool {
        RaftSoftware.binds(kind)
    }

    fn examine(&self, kind: u8, payload: &[u8], status: &Status) -> Result<(), Flaw> {
        RaftSoftware.examine(kind, payload, status)
    }

    fn forge(&self, overheard: Status, words: &mut Expansion, payload: &mut Vec<u8>) -> u8 {
        RaftSoftware.forge(overheard, words, payload)
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        RaftSoftware.kind_name(kind)
    }

    fn lacks(&self) -> &[(&'static str, &'static str)] {
        if self.pre_vote { &[] } else { &[("pre_vote", "it has none")] }
    }
}

struct Node {
    raft: Box<dyn Replica>,
    deadlock: Option<Deadlock>,
    is_wedged: bool,
    drops_entries: bool,
    status: Status,
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        let leads = self.status.role == Role::Leader;
        match (self.deadlock.filter(|_| self.status.term >= Term(3)), input) {
            _ if self.is_wedged => out.deadline = None,
            (Some(Deadlock::NoCampaign), Input::Wake) if !leads => out.deadline = None,
            (Some(Deadlock::NoCommit), Input::Propose { .. }) if leads => {}
            (Some(Deadlock::DropsReads), Input::Read { .. }) if !leads => {}
            (Some(Deadlock::Abstains), Input::Receive { kind, payload, .. })
                if is_of_election(kind, payload) => {}
            (_, Input::Receive { kind, payload, .. }) if self.drops_entries && has_entries(kind, payload) => {
            }
            _ => self.raft.step(now, input, out),
        }
        let installs = out.list().iter().any(|it| matches!(it, Effect::RestoreSnapshot { .. }));
        self.drops_entries ^= installs && self.deadlock == Some(Deadlock::UntilNextSnapshot);
        self.status = out.status;
    }

    fn words_drawn(&self) -> u64 {
        self.raft.words_drawn()
    }
}

fn has_entries(kind: u8, payload: &[u8]) -> bool {
    RaftSoftware.classify(kind, payload).is_some_and(|it| it.function == Some(Function::AppendEntries))
}

fn is_of_election(kind: u8, payload: &[u8]) -> bool {
    let traffic = RaftSoftware.classify(kind, payload).and_then(|it| it.function?.traffic());
    matches!(traffic, Some(Traffic::Votes | Traffic::PreVotes))
}

fn software(timers: Timers, pre_vote: bool, deadlock: Option<Deadlock>) -> SharedSoftware {
    Box::leak(Box::new(Variant { timers, pre_vote, deadlock }))
}

fn first_failure(hunt: Hunt<'_>, seeds: u64) -> Option<RandomRun> {
    let mut hunter = hunt.hunter();
    (0..seeds).map(|seed| hunter.run(seed)).find(|run| Failure::of(&run.assessment).is_some())
}

/// The report on a plan that was written as a scenario and read again.
fn replayed(plan: &Plan, software: SharedSoftware) -> Assessment {
    Run::over(software, &write(plan)).expect("a scenario").one_of_many().judge().assess()
}

fn assert_caught(strategy: Strategy, timers: Timers, pre_vote: bool, deadlock: Deadlock) {
    let (profile, software) = (shipped("default"), software(timers, pre_vote, Some(deadlock)));
    let what = format!("{deadlock:?} with {timers:?}, pre-vote {pre_vote}");
    let found = first_failure(hunt_over(software, &profile, strategy), 400);
    let RandomRun { plan, assessment, .. } = found.unwrap_or_else(|| panic!("{what} is not caught"));
    assert_eq!(assessment.verdict, RunVerdict::Expectation, "{what}");
    let again = replayed(&plan, software);
    assert_eq!((again.digest, Failure::of(&again)), (assessment.digest, Failure::of(&assessment)), "{what}");
    let correct = replayed(&plan, self::software(timers, pre_vote, None));
    assert_eq!(correct.verdict, RunVerdict::Pass, "{what}: {:?}", correct.reason());
}

fn assert_passes(timers: Timers, pre_vote: bool, seeds: u64) {
    let failed = first_failure(
        hunt_over(software(timers, pre_vote, None), &shipped("default"), Strategy::Blind),
        seeds,
    );
    assert_eq!(
        failed.map(|run| (run.plan.seed, run.assessment.reason())),
        None,
        "{timers:?}, pre-vote {pre_vote}"
    );
}

const TIMERS: [Timers; 5] =
    [Timers::Drawn, Timers::Fixed(50), Timers::Fixed(500), Timers::Fixed(5_000), Timers::Times(30)];

#[test]
fn deadlocks_are_caught_and_their_findings_replay() {
    assert_caught(Strategy::Blind, Timers::Fixed(50), true, Deadlock::NoCommit);
    assert_caught(Strategy::Blind, Timers::Fixed(500), false, Deadlock::AfterRestart);
    assert_caught(Strategy::Blind, Timers::Fixed(5_000), false, Deadlock::NoCampaign);
    assert_caught(Strategy::Learning, Timers::Fixed(5_000), true, Deadlock::NoCommit);
}

#[test]
fn rafts_with_their_own_timers_pass() {
    assert_passes(Timers::Fixed(50), true, 20);
    assert_passes(Timers::Fixed(5_000), false, 20);
}

#[test]
#[ignore = "volume"]
fn every_deadlock_is_caught_with_all_timers() {
    for (timers, pre_vote) in TIMERS.into_iter().flat_map(|timers| [(timers, false), (timers, true)]) {
        for deadlock in DEADLOCKS {
            assert_caught(Strategy::Blind, timers, pre_vote, deadlock);
        }
        assert_passes(timers, pre_vote, 150);
    }
}

/// Timeouts of seconds in runs of seconds.
const SHORT_RUNS: &str = r#"(format: 1, name: "short", duration: "9s", settle: "8s",
    cluster: (voters: [(3, 1)], heartbeat: ("500ms", "500ms"), election_timeout: (10, 10)),
    clients: (count: (1, 1), rate: (5, 5), timeout: ("2s", "2s")),
    faults: [(likely: 1, at: ("7s", "7s"), for: ("500ms", "500ms"), do: Crash(All))])"#;

#[test]
fn a_run_goes_on_until_it_has_recovered_and_no_longer() {
    let profile = profile(SHORT_RUNS);
    let runs = (0..10).map(|seed| Hunt::new(&profile, Strategy::Blind).hunter().run(seed));
    let lengths = runs.map(|RandomRun { plan, assessment, .. }| {
        assert_eq!(assessment.verdict, RunVerdict::Pass);
        assert!(Drawn::of(&plan).contains(&Drawn::OwesProgress));
        assert_eq!(replayed(&plan, &RaftSoftware).digest, assessment.digest);
        plan.duration
    });
    let lengths: Vec<Duration> = lengths.collect();
    assert!(lengths.iter().all(|it| (9..=80).contains(&(it.nanos() / 1_000_000_000))), "{lengths:?}");
    assert!(lengths.iter().any(|it| *it > profile.duration.saturating_mul(2)), "{lengths:?}");
}

#[test]
fn faults_last_longer_for_longer_timeouts() {
    let profile = shipped("quick");
    let longest = |timers| {
        let mut hunter = hunt_over(software(timers, true, None), &profile, Strategy::Blind).hunter();
        (0..10).flat_map(|seed| hunter.plan(seed).storms).map(|storm| storm.length.max()).max()
    };
    assert!(longest(Timers::Drawn) <= Some(Duration::from_secs(2)));
    assert!(longest(Timers::Fixed(5_000)) > Some(Duration::from_secs(20)));
}

/// Squall's Raft, whose heartbeats count as appends like those of the paper.
struct EmptyAppends;

impl Software for EmptyAppends {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        RaftSoftware.boot(boot, out)
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        let append =
            |function| if function == Function::Heartbeat { Function::AppendEntries } else { function };
        RaftSoftware
            .classify(kind, payload)
            .map(|class| Class { function: class.function.map(append), ..class })
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        RaftSoftware.kind_name(kind)
    }
}

#[test]
fn software_without_heartbeats_recovers_from_open_breakers() {
    let profile = shipped("breakers");
    assert!(
        hunt_over(&EmptyAppends, &profile, Strategy::Blind).hunter().plan(0).cluster.rpc.breaker.is_some()
    );
    assert!(first_failure(hunt_over(&EmptyAppends, &profile, Strategy::Blind), 20).is_none());
}

/// Its window holds one entry, and often stays full until the next heartbeat. So its leader commits too
/// slowly for its clients.
#[test]
fn a_load_above_what_a_small_window_carries_owes_progress_and_no_service() {
    let profile = shipped("broad");
    let RandomRun { plan, assessment, .. } = Hunt::new(&profile, Strategy::Blind).hunter().run(1649);
    assert!(
        plan.cluster.raft.flow.max_inflight_bytes.is_some()
            && assessment.service.done * 10 < assessment.service.invoked
    );
    assert!(plan.expectations.iter().any(|it| matches!(it, Expectation::Progress { .. })));
    assert_eq!(assessment.verdict, RunVerdict::Pass);
}

#[test]
#[ignore = "volume"]
fn the_user_names_the_bound() {
    let slow = Storm::over(software(Timers::Fixed(5_000), false, None)).jobs(1);
    let found = slow.recover_within(std::time::Duration::from_millis(20)).hunt("equal-timers", 0..1);
    let owed = found.expect("no leader in time").plan.expectations;
    assert!(
        matches!(owed[..], [Expectation::LeaderWithin { bound, .. }] if bound == Duration::from_millis(20))
    );
    let (profile, software) = (shipped("equal-timers"), software(Timers::Fixed(5_000), false, None));
    assert!(first_failure(hunt_over(software, &profile, Strategy::Blind), 5).is_none());
    let text = SHORT_RUNS.replace("settle:", "recover_within: \"40s\", settle:");
    let (profile, _) = squall_language::scenario::read_profile(&text).expect("a profile");
    assert_eq!(Hunt::new(&profile, Strategy::Blind).recover_within, Some(Duration::from_secs(40)));
}

#[test]
fn nearly_all_runs_owe_a_leader_and_most_progress() {
    let profile = shipped("default");
    let hunt = Hunt::new(&profile, Strategy::Blind);
    let exempt = (0..1_000).filter_map(|seed| hunt.unjudged(seed, 0, 0)).filter(|it| it.contains("profile"));
    let mut counts = std::collections::BTreeMap::new();
    exempt.for_each(|why| *counts.entry(why).or_insert(0) += 1);
    counts.retain(|why, _| !why.contains("no client"));
    assert!(counts.values().sum::<u32>() < 180, "{counts:#?}");
}

#[test]
fn a_hunt_that_owes_nothing_says_why() {
    let mut profile = profile(SHORT_RUNS);
    profile.core = Rate::ONE;
    let hunt = Hunt::new(&profile, Strategy::Blind);
    assert_eq!(hunt.unjudged(0, 1, 1), None);
    let warning = hunt.unjudged(0, 0, 0).expect("a warning");
    assert!(
        warning.starts_with("liveness not judged: faults last") && warning.ends_with("lower `core`"),
        "{warning}"
    );
}

#[test]
fn a_pass_says_whether_liveness_was_judged() {
    let unjudged = |expect: &str| {
        let text = format!(
            r#"(format: 1, name: "x", duration: "2s", cluster: (voters: 3), clients: (count: 1), expect: [{expect}])"#
        );
        report_of(&read(&text).expect("a scenario").0).liveness_not_judged().is_some()
    };
    for expect in [
        "",
        "Progress(during: Run)",
        "Linearizable",
        "TermAtMost(9)",
        r#"Downtime(at_least: "1ms", during: Run)"#,
    ] {
        assert!(unjudged(expect), "{expect}");
    }
    for expect in [
        r#"Progress(during: Between("1s", "2s"))"#,
        r#"LeaderWithin(bound: "1s", after: Start)"#,
        "Never(LeaderElected)",
    ] {
        assert!(!unjudged(expect), "{expect}");
    }
}

#[test]
#[ignore = "volume"]
fn a_follower_that_only_a_later_snapshot_frees_is_caught_by_a_probe() {
    let profile = shipped("compaction");
    let (wrong, right) = (Some(Deadlock::UntilNextSnapshot), None);
    let [wrong, right] = [wrong, right].map(|deadlock| software(Timers::Drawn, true, deadlock));
    let is_probe = |run: &RandomRun| run.plan.settle.is_some_and(|settle| settle.quiet > Duration::ZERO);
    for strategy in [Strategy::Blind, Strategy::Learning] {
        let mut hunter = hunt_over(wrong, &profile, strategy).hunter();
        let probes: Vec<RandomRun> = (0..400).map(|seed| hunter.run(seed)).filter(is_probe).take(3).collect();
        assert_eq!(probes.len(), 3, "{strategy:?}");
        for RandomRun { plan, assessment, .. } in probes {
            assert!(assessment.expectations[0].why.contains("n2"), "{:?}", assessment.expectations);
            assert!((Duration::from_secs(30)..Duration::from_secs(120)).contains(&plan.duration), "{plan:?}");
            let again = replayed(&plan, wrong);
            assert_eq!((again.digest, Failure::of(&again)), (assessment.digest, Failure::of(&assessment)));
            assert_eq!(replayed(&plan, right).verdict, RunVerdict::Pass);
        }
        assert!(first_failure(hunt_over(right, &profile, strategy), 40).is_none(), "{strategy:?}");
    }
}

/// The first failure in a mild hunt with this deadlock. It replays, and correct software passes it.
fn found_by_probe(deadlock: Deadlock, is_probe: fn(&Plan) -> bool) -> Plan {
    let profile = profile(
        r#"(format: 1, name: "mild", duration: "30s", settle: "3s",
            cluster: (voters: [(3, 1)], pre_vote: 1, reads: (likely: 1)),
            clients: (count: (1, 1), rate: (20, 40), timeout: ("1s", "1s")),
            storm: [(likely: 1, every: ("500ms", "1s"), for: ("400ms", "600ms"), do: Crash(Leader))])"#,
    );
    let [wrong, right] = [Some(deadlock), None].map(|deadlock| software(Timers::Drawn, true, deadlock));
    let mut hunter = hunt_over(wrong, &profile, Strategy::Blind).hunter();
    let found = (0..100).map(|seed| hunter.run(seed)).find(|run| is_probe(&run.plan));
    let RandomRun { plan, assessment, .. } = found.expect("a probe that fails");
    assert_eq!(assessment.verdict, RunVerdict::Expectation);
    let again = replayed(&plan, wrong);
    assert_eq!((again.digest, Failure::of(&again)), (assessment.digest, Failure::of(&assessment)));
    assert_eq!(replayed(&plan, right).verdict, RunVerdict::Pass);
    plan
}

#[test]
fn a_voter_that_the_others_can_do_without_is_caught_by_a_bare_quorum() {
    let plan = found_by_probe(Deadlock::Abstains, |plan| plan.settle.is_some_and(|it| it.core != Core::All));
    assert!(
        matches!(plan.settle.unwrap().core, Core::Nodes(quorum) if quorum.contains(NodeId(2))),
        "{plan:?}"
    );
}

#[test]
fn a_follower_that_no_client_asks_is_asked_by_a_probe() {
    let plan = found_by_probe(Deadlock::DropsReads, |plan| !plan.requests().is_empty());
    assert_eq!(plan.requests().len(), 6);
}

#[test]
fn a_run_of_other_software_ends_once_it_has_recovered_but_each_eighth_is_whole() {
    let profile = shipped("handovers");
    let correct = software(Timers::Drawn, true, None);
    let mut hunter = hunt_over(correct, &profile, Strategy::Blind).hunter();

    for seed in 0..16 {
        let RandomRun { plan, assessment, .. } = hunter.run(seed);
        let whole = replayed(&plan, correct);
        let settles = plan.settle.expect("it settles").from;

        assert_eq!((assessment.verdict, whole.verdict), (RunVerdict::Pass, RunVerdict::Pass), "seed {seed}");
        assert!(assessment.simulated.nanos() > settles.nanos(), "seed {seed} has all its faults");
        assert_eq!(assessment.events < whole.events, seed % 8 != 0, "seed {seed}");
    }
}

#[test]
fn an_early_end_hides_no_deadlock() {
    let profile = shipped("candidacies");
    for deadlock in [Deadlock::NoCampaign, Deadlock::NoCommit, Deadlock::AfterRestart] {
        let wrong = software(Timers::Drawn, true, Some(deadlock));
        let mut hunter = hunt_over(wrong, &profile, Strategy::Blind).hunter();

        // These seeds may end early, and have no duty that could fail in their place.
        let runs = [2, 4, 6, 10, 12, 14].map(|seed| hunter.run(seed));
        assert!(runs.iter().any(|run| run.assessment.failed()), "{deadlock:?}");
        for RandomRun { plan, assessment, .. } in runs {
            assert_eq!(
                assessment.verdict,
                replayed(&plan, wrong).verdict,
                "{deadlock:?}, seed {}",
                plan.seed
            );
        }
    }
}

//! Faults: whom they hit, when they begin and end, and that each run of them can be written down as a script.

mod random;

use crate::common;
use common::{loaded, plan, records, run};
use squall_core::ids::{Address, Index, NodeId, NodeSet, Term};
use squall_core::plan::{
    Action, Cpu, Edge, End, Fault, Lanes, Logs, Milestone, Name, Plan, Settle, Shape, Start, Storm, Target,
    WhenFull,
};
use squall_core::replica::Role;
use squall_core::rng::{Distribution, Stream, below};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Body, FaultSource, Loss, Record};
use squall_fuzzer::Resolver;
use squall_judges::Judges;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU32;

type Link = (u32, u32);

fn at(millis: u64) -> Time {
    Time::ZERO + ms(millis)
}

fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// A fault of nodes or links, as it happened.
#[derive(Clone, Debug, Default)]
struct Happened {
    action: Option<ActionKind>,
    source: Option<FaultSource>,
    nodes: NodeSet,
    links: BTreeSet<Link>,
    from: Time,
    to: Option<Time>,
}

/// All faults of a run, in the order in which they began.
fn happened(records: &[Record]) -> Vec<Happened> {
    let mut all: Vec<Happened> = Vec::new();
    let mut by_record = BTreeMap::new();
    for record in records {
        match record.body {
            Body::FaultStarted { fault, source, action, nodes } => {
                assert_eq!(fault as usize, all.len(), "numbered in the order of their beginnings");
                by_record.insert(record.id, all.len());
                let (action, source) = (Some(action), Some(source));
                all.push(Happened { action, source, nodes, from: record.time, ..Happened::default() });
            }
            Body::FaultEnded { fault, .. } => all[fault as usize].to = Some(record.time),
            Body::Cut { to } | Body::Clogged { to } | Body::HitAlready { to } => {
                let fault = by_record[&record.cause.expect("a fault hit it")];
                all[fault].links.insert((record.node.to_wire(), to.to_wire()));
            }
            _ => {}
        }
    }
    all
}

/// An idle cluster that n1 is to lead first.
fn idle(voters: u32, millis: u64) -> Plan {
    let mut plan = plan(r#"(format: 1, name: "idle", duration: "2s", cluster: (voters: 3))"#);
    (plan.cluster.voters, plan.cluster.first_leader) = (voters, Some(NodeId(1)));
    plan.duration = ms(millis);
    plan
}

/// The links that a shape cuts in a cluster of this size. n1 is the first leader.
fn cut(voters: u32, shape: Shape) -> BTreeSet<Link> {
    let mut plan = idle(voters, 2_000);
    let (start, spread) = (Start::At(at(500)), Duration::ZERO);
    plan.faults = vec![Fault {
        id: None,
        start,
        spread,
        end: End::Never,
        action: Action::Partition(shape),
        refused: false,
    }];
    let all = happened(&records(&plan, 3));
    assert_eq!(all.len(), 1);
    all[0].links.clone()
}

fn both(links: &[Link]) -> BTreeSet<Link> {
    links.iter().flat_map(|&(a, b)| [(a, b), (b, a)]).collect()
}

/// All links but these, both ways.
fn all_but(voters: u32, kept: &[Link]) -> BTreeSet<Link> {
    let pairs = (1..=voters).flat_map(|a| (1..=voters).map(move |b| (a, b)));
    pairs.filter(|&(a, b)| a != b && !both(kept).contains(&(a, b))).collect()
}

fn n(node: u32) -> Target {
    Target::Node(NodeId(node))
}

#[test]
fn each_shape_cuts_the_links_it_says() {
    let isolated = both(&[(2, 1), (2, 3), (2, 4), (2, 5)]);
    assert_eq!(cut(5, Shape::Isolate(n(2))), isolated);
    assert_eq!(cut(5, Shape::Groups(vec![vec![n(2)], vec![Target::Rest]])), isolated);
    // n1 leads; nodes in no group are alone.
    let leader = Shape::Groups(vec![vec![Target::Leader, Target::Follower(1)]]);
    assert_eq!(cut(4, leader), all_but(4, &[(1, 2)]));
    let deaf = Shape::OneWay { from: vec![Target::Rest], to: vec![Target::Leader] };
    assert_eq!(cut(3, deaf), BTreeSet::from([(2, 1), (3, 1)]));
    // 1 2 | 3 | 4 5, and 1 | 3 | 2 4.
    assert_eq!(cut(5, Shape::Bridge(n(3))), both(&[(1, 4), (1, 5), (2, 4), (2, 5)]));
    assert_eq!(cut(4, Shape::Bridge(n(3))), both(&[(1, 2), (1, 4)]));
    assert_eq!(cut(4, Shape::Chain(vec![])), all_but(4, &[(1, 2), (2, 3), (3, 4)]));
    let chain = Shape::Chain(vec![n(3), Target::Rest, Target::Leader]);
    assert_eq!(cut(4, chain), all_but(4, &[(3, 2), (2, 4), (4, 1)]));
    let ring = |voters| cut(voters, Shape::Ring(vec![Target::All]));
    assert_eq!(ring(4), both(&[(1, 3), (2, 4)]));
    assert_eq!(ring(5), all_but(5, &[(1, 2), (2, 3), (3, 4), (4, 5), (5, 1)]));
    for voters in 4..=12 {
        let cut = ring(voters);
        let seen = |a: u32| (1..=voters).filter(move |b| *b == a || !cut.contains(&(a, *b)));
        let all: BTreeSet<Vec<u32>> = (1..=voters).map(|a| seen.clone()(a).collect()).collect();
        assert_eq!(all.len(), voters as usize, "no two see the same");
        assert!(all.iter().all(|seen| seen.len() > voters as usize / 2), "each sees a majority");
    }
    let kept = Edge { from: Target::Leader, to: Target::Follower(2), one_way: false };
    assert_eq!(cut(4, Shape::Keep(vec![kept])), all_but(4, &[(1, 3)]));
    let edge = Edge { from: n(4), to: Target::Leader, one_way: true };
    assert_eq!(cut(4, Shape::Cut(vec![edge])), BTreeSet::from([(4, 1)]));
}

/// The nodes that a fault hits at one second, over several seeds. n1 is the first leader.
fn hit(voters: u32, target: Target, names: &[Name]) -> Vec<NodeSet> {
    let mut plan = idle(voters, 1_200);
    plan.names = names.to_vec();
    let (start, spread) = (Start::At(at(1_000)), Duration::ZERO);
    plan.faults = vec![Fault {
        id: None,
        start,
        spread,
        end: End::Never,
        action: Action::Pause(target),
        refused: false,
    }];
    (0..200).map(|seed| happened(&records(&plan, seed))[0].nodes).collect()
}

#[test]
fn targets_name_whom_they_say_and_chance_names_everyone_evenly() {
    let nodes = |nodes: &[u32]| nodes.iter().map(|node| NodeId(*node)).collect::<NodeSet>();
    let always = |target, expected: &[u32]| {
        assert!(hit(5, target, &[]).iter().all(|hit| *hit == nodes(expected)), "{target:?}");
    };
    always(n(4), &[4]);
    always(Target::Leader, &[1]);
    always(Target::Follower(2), &[3]);
    always(Target::Nodes(nodes(&[2, 5])), &[2, 5]);
    always(Target::All, &[1, 2, 3, 4, 5]);
    for (target, size) in [(Target::Random, 1), (Target::Minority, 2), (Target::Majority, 3)] {
        let sets = hit(5, target, &[]);
        assert!(sets.iter().all(|set| set.len() == size), "{target:?}");
        let even = 200 * size / 5;
        for node in (1..=5).map(NodeId) {
            let often = sets.iter().filter(|set| set.contains(node)).count() as u32;
            assert!(often.abs_diff(even) < 40, "{target:?}: {node} {often} times");
        }
        let name = Name { name: "x".into(), target };
        assert!(hit(5, Target::Named(0), &[name]).iter().all(|set| set.len() == size));
    }
    assert!(hit(4, Target::Minority, &[]).iter().all(|set| set.len() == 1));
    assert!(hit(4, Target::Majority, &[]).iter().all(|set| set.len() == 3));
}

/// A name stands for one node from its first use on, whatever becomes of its role.
#[test]
fn a_name_is_bound_once() {
    let mut plan = loaded("", "");
    plan.names = vec![Name { name: "boss".into(), target: Target::Leader }];
    let crash = |millis| Fault {
        id: None,
        start: Start::At(at(millis)),
        spread: Duration::ZERO,
        end: End::For(ms(700)),
        action: Action::Crash(Target::Named(0)),
        refused: false,
    };
    plan.faults = vec![crash(800), crash(2_000)];
    for seed in 0..20 {
        let records = records(&plan, seed);
        let [first, second] = &happened(&records)[..] else { panic!("two crashes") };
        assert_eq!(first.nodes, second.nodes);
        let boss = Address::from(first.nodes.iter().next().expect("one"));
        let elected = |record: &&Record| {
            record.time < first.from && matches!(record.body, Body::RoleChanged { role: Role::Leader, .. })
        };
        assert_eq!(records.iter().rfind(elected).map(|record| record.node), Some(boss), "it led then");
    }
}

#[test]
fn a_milestone_starts_its_fault_a_nanosecond_later() {
    let elected = |record: &Record| matches!(record.body, Body::RoleChanged { role: Role::Leader, .. });
    let committed = |record: &Record| matches!(record.body, Body::Committed { index: Index(100), .. });
    type Happens<'a> = &'a dyn Fn(&Record) -> bool;
    let cases: [(Milestone, Happens<'_>); 3] = [
        (Milestone::Elected(1), &elected),
        (Milestone::Leader(NodeId(1)), &elected),
        (Milestone::Committed(Index(100)), &committed),
    ];
    for (milestone, what) in cases {
        let mut plan = loaded("", "");
        plan.cluster.first_leader = Some(NodeId(1));
        let start = Start::When { milestone, after: ms(30) };
        let action = Action::Pause(n(2));
        plan.faults = vec![Fault {
            id: None,
            start,
            spread: Duration::ZERO,
            end: End::For(ms(100)),
            action,
            refused: false,
        }];
        let records = records(&plan, 5);
        let came = records.iter().find(|record| what(record)).expect("it comes").time;
        let [fault] = &happened(&records)[..] else { panic!("one fault") };
        assert_eq!(fault.from, came + ms(30) + Duration::from_nanos(1), "{milestone:?}");
        assert_eq!(fault.to, Some(fault.from + ms(100)));
    }
}

#[test]
fn a_milestone_that_never_comes_skips_its_fault_and_those_that_wait_for_it() {
    let mut plan = loaded("", "");
    let fault = |milestone| Fault {
        id: None,
        start: Start::When { milestone, after: Duration::ZERO },
        spread: Duration::ZERO,
        end: End::For(ms(100)),
        action: Action::Crash(n(1)),
        refused: false,
    };
    let calm = run(&plan, 1, &mut ()).digest;
    let never = Milestone::Committed(Index(1_000_000));
    plan.faults = vec![fault(never), fault(Milestone::Fault(0)), fault(Milestone::End(1))];
    let records = records(&plan, 1);
    let skipped: Vec<_> = records
        .iter()
        .filter_map(|record| match record.body {
            Body::FaultSkipped { source, .. } => Some(source),
            _ => None,
        })
        .collect();
    assert_eq!(skipped, [0, 1, 2].map(FaultSource::Fault));
    assert_eq!(run(&plan, 1, &mut ()).digest, calm, "a skipped fault leaves no trace in the digest");
}

#[test]
fn faults_follow_one_another_by_milestones() {
    let mut plan = loaded("", "");
    let fault = |start, action| Fault {
        id: None,
        start,
        spread: Duration::ZERO,
        end: End::For(ms(200)),
        action,
        refused: false,
    };
    let after = |milestone| Start::When { milestone, after: ms(50) };
    plan.faults = vec![
        fault(Start::At(at(700)), Action::Crash(n(1))),
        fault(after(Milestone::Fault(0)), Action::Pause(n(2))),
        fault(after(Milestone::End(0)), Action::Pause(n(3))),
        fault(after(Milestone::End(2)), Action::Clog(Shape::Isolate(n(4)))),
    ];
    let from: Vec<u64> =
        happened(&records(&plan, 1)).iter().map(|fault| fault.from.nanos() / 1_000_000).collect();
    assert_eq!(from, [700, 750, 950, 1_200]);
}

/// The end of the run undoes faults, and nothing else happens at that instant.
#[test]
fn a_fault_may_end_with_the_run() {
    let ends = |end: &str| {
        let fault = format!(r#"(id: "last", at: "2s", {end} do: Crash(Leader)), "#);
        let next = r#"(when: End("last"), do: Pause(Node(1)))"#;
        let plan = loaded("", &(fault + if end.is_empty() { "" } else { next }));
        let records = records(&plan, 1);
        let skipped = |record: &Record| matches!(record.body, Body::FaultSkipped { .. });
        let booted = |record: &Record| record.time == at(3_000) && matches!(record.body, Body::Booted { .. });
        let number = |is: &dyn Fn(&Record) -> bool| records.iter().filter(|record| is(record)).count();
        (happened(&records)[0].to, number(&booted), number(&skipped))
    };
    assert_eq!(ends(r#"until: "3s","#), (Some(at(3_000)), 1, 1));
    assert_eq!(ends(r#"for: "1s","#), (Some(at(3_000)), 1, 1));
    assert_eq!(ends(r#"for: "999ms","#), (Some(at(2_999)), 0, 0));
    assert_eq!(ends(""), (None, 0, 0));
}

#[test]
fn a_spread_fault_begins_somewhere_within_its_spread() {
    let mut plan = Plan { clients: None, ..loaded("", "") };
    let action = Action::Pause(n(1));
    let (start, spread, end) = (Start::At(at(1_000)), ms(800), End::Until(at(2_000)));
    plan.faults = vec![Fault { id: None, start, spread, end, action, refused: false }];
    let begins: Vec<u64> =
        (0..100).map(|seed| happened(&records(&plan, seed))[0].from.nanos() / 1_000_000).collect();
    assert!(begins.iter().all(|begin| (1_000..=1_800).contains(begin)), "{begins:?}");
    for part in 0..4 {
        let span = 1_000 + 200 * part..1_200 + 200 * part;
        assert!(begins.iter().filter(|begin| span.contains(&**begin)).count() > 10, "{begins:?}");
    }
}

#[test]
fn a_storm_keeps_to_its_time_and_its_rate() {
    let mut plan = loaded("", "");
    plan.duration = Duration::from_secs(60);
    plan.clients = None;
    let mean = ms(500);
    let every = Distribution::Exponential { min: Duration::ZERO, mean, max: ms(10_000) };
    let length = Distribution::Constant(ms(40));
    let during = (at(10_000), at(50_000));
    plan.storms = vec![Storm {
        id: None,
        is_automation: false,
        during,
        trigger: None,
        every,
        length,
        action: Action::Pause(Target::Random),
    }];
    let mut count = 0;
    for seed in 0..20 {
        let all = happened(&records(&plan, seed));
        count += all.len();
        for fault in &all {
            assert!(fault.from > during.0 && fault.from < during.1);
            assert_eq!(fault.to, Some(fault.from + ms(40)));
            assert_eq!((fault.nodes.len(), fault.source), (1, Some(FaultSource::Storm(0))));
        }
    }
    // 20 runs of 80 expected faults: 1,600, with a deviation of 40.
    assert!((1_400..1_800).contains(&count), "{count}");
}

/// Taking one storm or fault away leaves the draws of the others the same.
#[test]
fn a_fault_draws_the_same_whatever_else_is_in_the_plan() {
    let mut plan = loaded("", "");
    let every = Distribution::Exponential { min: Duration::ZERO, mean: ms(300), max: ms(6_000) };
    let storm = |action| Storm {
        id: None,
        trigger: None,
        during: (at(500), at(2_800)),
        every,
        length: Distribution::Uniform(ms(1), ms(50)),
        action,
        is_automation: false,
    };
    let spread = |action| Fault {
        id: None,
        start: Start::At(at(600)),
        spread: ms(400),
        end: End::For(ms(50)),
        action,
        refused: false,
    };
    plan.storms = vec![
        storm(Action::Pause(Target::Minority)),
        storm(Action::Partition(Shape::Isolate(Target::Random))),
    ];
    plan.faults =
        vec![spread(Action::Pause(Target::Random)), spread(Action::Clog(Shape::Isolate(Target::Random)))];
    let what = |plan: &Plan, action| -> Vec<(Time, NodeSet, BTreeSet<Link>)> {
        let all = happened(&records(plan, 4));
        let same = all.into_iter().filter(|fault| fault.action == Some(action));
        same.map(|fault| (fault.from, fault.nodes, fault.links)).collect()
    };
    let (cuts, clogs) = (what(&plan, ActionKind::Partition), what(&plan, ActionKind::Clog));
    assert!(cuts.len() > 2 && clogs.len() == 1);
    plan.storms.remove(0);
    plan.faults.remove(0);
    assert_eq!(what(&plan, ActionKind::Partition), cuts);
    assert_eq!(what(&plan, ActionKind::Clog), clogs);
}

#[test]
fn flapping_links_are_cut_and_healed_in_turn() {
    let mut plan = loaded("", "");
    let (down, up) = (Distribution::Constant(ms(100)), Distribution::Uniform(ms(50), ms(60)));
    let action = Action::Flap { shape: Shape::Isolate(n(2)), down, up };
    let (start, spread) = (Start::At(at(1_000)), Duration::ZERO);
    plan.faults = vec![Fault { id: None, start, spread, end: End::Until(at(1_690)), action, refused: false }];
    let records = records(&plan, 1);
    let all = happened(&records);
    assert_eq!(all.len(), 5);
    assert_eq!(all[0].from, at(1_000));
    for pair in all.windows(2) {
        let healed = pair[0].to.expect("it heals");
        assert_eq!(healed, pair[0].from + ms(100));
        assert!((50..=60).contains(&(pair[1].from.since(healed).nanos() / 1_000_000)));
        assert_eq!(pair[0].links, pair[1].links);
    }
    assert_eq!(all[4].to, Some(at(1_690)), "the last cut is cut short");
    let last: Vec<bool> = records
        .iter()
        .filter_map(|record| match record.body {
            Body::FaultEnded { last, .. } => Some(last),
            _ => None,
        })
        .collect();
    assert_eq!(last, [false, false, false, false, true]);
}

#[test]
fn the_first_leader_is_the_one_that_was_chosen() {
    // Even a second election would be over by then.
    let mut plan = Plan { duration: ms(700), ..loaded("", "") };
    for chosen in 1..=5 {
        plan.cluster.first_leader = Some(NodeId(chosen));
        for seed in 0..20 {
            let leader = records(&plan, seed)
                .into_iter()
                .find(|record| matches!(record.body, Body::RoleChanged { role: Role::Leader, .. }));
            assert_eq!(leader.map(|record| record.node), Some(NodeId(chosen).into()), "seed {seed}");
        }
    }
}

/// Paper, figure 7: whoever of (a) to (f) and the candidate at the top wins, all logs end as its log, and no
/// rule is broken. The logs of one term share their prefixes there.
#[test]
fn logs_from_before_the_run_converge() {
    let terms = |text: &str| text.chars().map(|c| Term(u64::from(c) - u64::from('0'))).collect();
    let figure_7 =
        ["1114455666", "111445566", "1114", "11144556666", "111445566677", "1114444", "11122233333"];
    let mut plan = loaded("", "");
    (plan.cluster.voters, plan.clients) = (7, None);
    plan.cluster.logs = Logs::Each(figure_7.iter().map(|log| terms(log)).collect());
    for seed in 0..30 {
        let mut judges = Judges::new(&plan);
        run(&plan, seed, &mut judges);
        assert_eq!(judges.violations(), 0, "seed {seed}");
        let records = records(&plan, seed);
        let logs: BTreeSet<u64> = records
            .iter()
            .filter_map(|record| match record.body {
                Body::FinalNode { log, .. } => Some(log),
                _ => None,
            })
            .collect();
        let (mut leaders, mut terms) = (BTreeSet::new(), BTreeSet::new());
        for record in &records {
            if let Body::RoleChanged { role: Role::Leader, term, .. } = record.body {
                leaders.insert(record.node);
                terms.insert(term);
            }
        }
        assert_eq!(logs.len(), 1, "seed {seed}");
        assert!(terms.iter().all(|term| *term > Term(7)), "everyone has seen term 7");
        // Neither c nor e nor f is as up to date as a majority.
        let behind = [3, 6, 7].map(|node| Address::from(NodeId(node)));
        assert!(behind.iter().all(|node| !leaders.contains(node)), "seed {seed}: {leaders:?}");
    }
}

#[test]
fn shuffled_logs_elect_one_of_the_longest() {
    let mut plan = loaded("", "");
    plan.cluster.logs = Logs::Shuffled;
    let mut lengths = BTreeSet::new();
    for seed in 0..40 {
        let records = records(&plan, seed);
        let mut length: BTreeMap<Address, u64> = BTreeMap::new();
        for record in &records {
            if let Body::Preloaded { index, term, .. } = record.body {
                assert_eq!((record.time, term), (Time::ZERO, Term(1)));
                length.insert(record.node, index.0);
            }
        }
        assert_eq!(length.values().copied().collect::<BTreeSet<_>>(), (1..5).collect());
        let leads = |record: &&Record| matches!(record.body, Body::RoleChanged { role: Role::Leader, .. });
        let first = records.iter().find(leads).expect("a leader").node;
        assert!(
            length.get(&first).copied().unwrap_or(0) >= 2,
            "seed {seed}: three logs are as short or shorter"
        );
        lengths.insert(length.into_iter().collect::<Vec<_>>());
    }
    assert!(lengths.len() > 20, "they are dealt by chance");
}

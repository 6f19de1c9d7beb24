//! Storms that follow the faults of another storm.

use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Plan};
use squall_core::raft::RaftSoftware;
use squall_core::time::Duration;
use squall_core::trace::{Body, FaultSource, Observer, Record};
use squall_core::world::World;
use squall_fuzzer::draw;
use squall_language::scenario::{read, read_profile, shipped, write};

fn scenario(storms: &str) -> Result<Plan, String> {
    let text = format!(r#"(format: 1, name: "s", duration: "5s", cluster: (voters: 5), storm: [{storms}])"#);
    read(&text).map(|(plan, _)| plan).map_err(|errors| errors.to_string())
}

/// The faults of storms as they begin: the storm, the nanosecond, the nodes.
#[derive(Default)]
struct Begun(Vec<(u32, u64, NodeSet)>);

impl Observer for Begun {
    fn observe(&mut self, record: &Record) {
        if let Body::FaultStarted { source: FaultSource::Storm(place), nodes, .. } = record.body {
            self.0.push((place, record.time.nanos(), nodes));
        }
    }
}

#[test]
fn each_fault_is_followed_at_its_own_nodes_or_at_all_others() {
    let plan = scenario(
        r#"(id: "a", every: Constant("1s"), for: Constant("100ms"), do: Pause(Minority)),
        (on: Storm("a"), after: Constant("10ms"), for: Constant("1ms"), do: DiskStall(EventNode)),
        (on: Storm("a"), after: Constant("20ms"), for: Constant("1ms"), do: Crash(Rest))"#,
    )
    .expect("a scenario");
    assert_eq!(read(&write(&plan)).expect("a scenario").0, plan);

    let mut begun = Begun::default();
    World::new(&plan, &RaftSoftware, 1, &mut begun).run();
    assert_eq!(begun.0.len(), 12);
    for faults in begun.0.chunks(3) {
        let (_, at, nodes) = faults[0];
        let others = (1..=5).map(NodeId).filter(|node| !nodes.contains(*node)).collect();
        let after = |millis| at + Duration::from_millis(millis).nanos() + 1;
        assert_eq!(faults, [(0, at, nodes), (1, after(10), nodes), (2, after(20), others)]);
    }
}

#[test]
fn a_storm_can_follow_only_an_earlier_one() {
    let storm = |fields: &str| format!(r#"({fields}, for: Constant("1ms"), do: Crash(Random)),"#);
    let (first, follower) = (storm(r#"id: "a", every: Constant("1s")"#), storm(r#"on: Storm("a")"#));
    for (storms, told) in [
        (format!("{follower}{first}"), "no earlier storm"),
        (storm(r#"id: "a", on: Storm("a")"#), "no earlier storm"),
        (format!("{first}{first}"), "two storms have this `id`"),
        (first.replace("Random", "Rest"), "there is no list here"),
    ] {
        let error = scenario(&storms).expect_err(told);
        assert!(error.contains(told), "{error}");
    }
}

#[test]
fn a_random_run_has_a_follower_only_together_with_its_storm() {
    let storms = r#"storm: [
        (id: "cut", likely: 0.5, every: ("1s", "2s"), for: ("1s", "1s"), do: Partition(isolate: Leader)),
        (on: Storm("cut"), likely: 1, for: ("1ms", "9ms"), do: Crash(Rest)),"#;
    let text = shipped::profile("leases").expect("a profile").replacen("storm: [", storms, 1);
    let (profile, _) = read_profile(&text).expect("a profile");

    let mut coupled = 0;
    for seed in 0..40 {
        let mut plan = draw(&profile, seed);
        let has_follower = |plan: &Plan| plan.storms.iter().any(|storm| storm.follows().is_some());
        assert_eq!(has_follower(&plan), plan.storms.iter().any(|storm| storm.id.is_some()));
        coupled += u32::from(has_follower(&plan));
        assert_eq!(read(&write(&plan)).expect("a scenario").0.storms, plan.storms);

        plan.retain_storms(|storm| !matches!(storm.action, Action::Partition(_)));
        assert!(!has_follower(&plan));
    }
    assert!((10..30).contains(&coupled), "{coupled}");
}

//! `Run` and `Fuzzer` take a user's software, and honour what it lacks.

use crate::fuzzer::hunts::negligent::Negligent;
use squall::testing::Storm;
use squall::{Fuzzer, Run};
use squall_core::plan::Implementation;
use squall_language::scenario::read_for;

fn scenario(cluster: &str) -> String {
    format!(
        r#"(format: 1, name: "plain", duration: "6s", cluster: (voters: 3, {cluster}),
            clients: (count: 2, arrival: OpenLoop(rate: 10)), expect: [Downtime(at_most: "3s")])"#
    )
}

#[test]
fn a_scenario_with_a_lacked_option_is_refused() {
    let text = scenario("raft: (check_quorum: true)");
    assert!(Run::over(&Negligent::Never, &text).is_ok());

    let lacking = &Negligent::LacksCheckQuorum;
    for errors in [Run::over(lacking, &text).err(), Fuzzer::over(lacking, &text).err()] {
        let message = errors.expect("a refusal").to_string();
        assert!(message.contains("`check_quorum`: not written yet"), "{message}");
    }
}

#[test]
fn a_failure_mode_replays_with_its_software_and_passes_with_the_fix() {
    let text = scenario(r#"implementation: Guest("mine"), first_leader: 1, raft: (pre_vote: true)"#);
    let (broken, fixed) = (&Negligent::DropsEntries, &Negligent::Never);
    let row_with = |software| {
        let table = Fuzzer::over(software, &text).expect("a scenario").with_seeds(0..4).run();
        table.failure_modes.into_iter().find(|mode| mode.name == "leader-isolated").expect("a row")
    };
    let row = row_with(broken);
    assert_eq!((row.failed, row_with(fixed).failed), (1, 0));

    let of_plan = Run::new(&row.worst_run).judge().report();
    let of_text = Run::over(broken, &row.worst_scenario).expect("a scenario").judge().report();
    assert!(of_plan.failed());
    assert_eq!(of_plan.digest, of_text.digest);

    let folder = tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join("row.ron"), &row.worst_scenario).expect("written");
    Storm::over(fixed).scenarios(folder.path());
}

#[test]
fn a_row_saved_with_a_library_still_models_the_system_with_squalls_raft() {
    let model = |text: &str| {
        let (plan, _) = read_for(text, Some(Implementation::Squall)).expect("a scenario");
        plan.cluster.raft
    };
    for cluster in ["like: Nomad", "like: Etcd", "like: Nomad, raft: (pre_vote: false)"] {
        let text = scenario(cluster);
        let fuzzer = Fuzzer::over(&Negligent::LacksCheckQuorum, &text).expect("a scenario");
        let row = fuzzer.with_seeds(0..1).run().failure_modes.remove(0);
        assert_eq!(model(&row.worst_scenario), model(&text), "{cluster}");

        let library = Some(row.worst_run.cluster.implementation);
        assert_eq!(read_for(&row.worst_scenario, library).expect("a scenario").0, row.worst_run);
    }
}

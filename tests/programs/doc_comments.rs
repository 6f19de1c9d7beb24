// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! The examples in the doc comments of `squall`.

#[test]
fn front_page_1() -> Result<(), squall::scenario::Errors> {
    use squall::{Run, report::RunVerdict, scenario};

    let text = r#"(
    format: 1, name: "crash", duration: "5s", cluster: (voters: 3), clients: (count: 2),
    faults: [(at: "2s", do: Crash(Leader))],
)"#;
    let (plan, _warnings) = scenario::read(text)?;

    let report = Run::new(&plan).with_seed(7).judge().report();
    assert_eq!(report.verdict, RunVerdict::Pass);
    Ok::<(), scenario::Errors>(())
}

#[test]
fn front_page_2() -> Result<(), squall::scenario::Errors> {
    let text = squall::scenario::shipped::find("leader-crash")[0].text;
    let found = squall::Fuzzer::new(text)?.with_seeds(0..30).run();

    for mode in found.failure_modes.iter().filter(|mode| mode.failed > 0) {
        println!("{}: no service for up to {}", mode.name, mode.worst_outage);
        assert!(squall::Run::new(&mode.worst_run).judge().report().failed());
    }
    Ok::<(), squall::scenario::Errors>(())
}

#[test]
fn front_page_3() -> Result<(), squall::scenario::Errors> {
    let text = squall::scenario::shipped::find("leader-crash")[0].text;
    let (plan, _) = squall::scenario::read(text)?;
    let report = squall::Run::new(&plan).with_seed(7).judge().report();

    for election in &report.elections {
        println!("no leader for {}, {} split votes", election.vacant, election.split_votes);
    }
    let clients = &report.clients;
    println!("{} of {} operations succeeded", clients.done, clients.operations);
    println!("{} of downtime in {} outages", clients.downtime, clients.outages);
    Ok::<(), squall::scenario::Errors>(())
}

#[test]
fn front_page_4() {
    use squall::raft::RaftSoftware as MyRaft;
    squall::testing::Storm::over(&MyRaft).fuzz("quick", 0..3);
}

#[test]
fn front_page_5() -> Result<(), squall::scenario::Errors> {
    use squall::raft::RaftSoftware as MyRaft;
    let text = squall::scenario::shipped::find("leader-crash")[0].text;
    assert!(!squall::Run::over(&MyRaft, text)?.judge().report().failed());

    for mode in squall::Fuzzer::over(&MyRaft, text)?.with_seeds(0..30).run().failure_modes {
        println!("{}: {} of {} runs failed", mode.name, mode.failed, mode.runs);
    }
    Ok::<(), squall::scenario::Errors>(())
}

#[test]
fn front_page_6() -> Result<(), squall::scenario::Errors> {
    let text = r#"(format: 1, name: "idle", duration: "5s", cluster: (voters: 3))"#;
    let (mut plan, _warnings) = squall::scenario::read(text)?;

    plan.cluster.raft.pre_vote = true;
    assert!(squall::scenario::write(&plan).contains("pre_vote: true"));

    let text = text.replace("voters", "voter");
    let errors = squall::scenario::read(&text).expect_err("no scenario");
    assert!(errors.render("idle.ron", &text, false).contains("did you mean `voters`?"));
    Ok::<(), squall::scenario::Errors>(())
}

#[test]
fn front_page_7() -> Result<(), squall::scenario::Errors> {
    use squall::trace::{Body, Observer, Record};

    struct Messages(u64);

    impl Observer for Messages {
        fn observe(&mut self, record: &Record) {
            self.0 += u64::from(matches!(record.body, Body::Sent { .. }));
        }
    }

    let (plan, _) = squall::scenario::read(squall::scenario::shipped::find("leader-crash")[0].text)?;
    let mut messages = Messages(0);
    squall::Run::new(&plan).observed_by(&mut messages).judge();
    assert!(messages.0 > 0);
    Ok::<(), squall::scenario::Errors>(())
}

#[expect(dead_code, reason = "it only has to compile")]
fn cli_1() {
    use squall::raft::RaftSoftware as MyRaft;
    fn main() -> std::process::ExitCode {
        squall::cli::main_with("my-raft", &MyRaft)
    }
}

#[expect(dead_code, reason = "it only has to compile")]
fn cli_2() {
    use squall::raft::RaftSoftware as MyRaft;
    // With `#[test]`:
    fn squall() -> std::process::ExitCode {
        squall::cli::test_with("my-raft", &MyRaft)
    }
}

#[expect(dead_code, reason = "it only has to compile")]
fn testing_1() {
    use squall::testing::Storm;

    // In a `#[test]` each:
    Storm::squall().scenarios("scenarios");
    Storm::squall().fuzz("default", 0..100);
    Storm::squall().baseline("tests/known.json").fuzz("default", 0..2000);
}

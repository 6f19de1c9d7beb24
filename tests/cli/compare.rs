//! Implementations side by side, as a user asks for it.

use super::{OUTLIVED_LEASE, exits, squall, stderr, stdout, written};
use serde_json::Value;

const FILE: &str = "scenarios/leader-crash.ron";

/// An impossible comparison is reported with a remedy.
#[test]
fn what_cannot_be_compared_is_told() {
    let cases: [(&[&str], &str); 8] = [
        (&["--implementations", "Squall,Squall", FILE], "names `Squall` twice"),
        (&["--implementations", "Squall, squall", FILE], "names `Squall` twice"),
        (&["--implementations", "Squall", FILE], "name two or more of Squall, RaftRs, OmniPaxos"),
        (&["--implementations", "Squall,Paxos", FILE], "write one of Squall, RaftRs, OmniPaxos"),
        (&["--implementations", "", FILE], "write one of Squall, RaftRs, OmniPaxos"),
        (&["--implementations", "Squall,", FILE], "a name is missing; write one of Squall, "),
        (&["--seeds", "5..5", FILE], "this range is empty"),
        (&[], "<FILE>"),
    ];
    for (arguments, says) in cases {
        let output = squall([&["compare"], arguments].concat());
        exits(&output, 2);
        assert!(stderr(&output).contains(says), "`{says}` is not in:\n{}", stderr(&output));
        assert_eq!(stdout(&output), "");
    }
}

/// For tests that need no clients: other implementations take long over their requests.
const SHORT: &str = "scenarios/cold-start.ron";

fn compared(arguments: &[&str]) -> String {
    let output = squall([&["compare", "--quiet"], arguments].concat());
    exits(&output, 0);
    assert_eq!(stderr(&output), "");
    stdout(&output)
}

fn parsed(arguments: &[&str]) -> Value {
    serde_json::from_str(&compared(&[arguments, &["--json"]].concat())).expect("JSON")
}

#[test]
#[ignore = "adapters"]
fn it_does_not_depend_on_the_jobs() {
    // Runs of different lengths end in another order than they begin.
    let (_folder, busy) = written(
        r#"(format: 1, name: "busy", duration: "2s", cluster: (voters: 3), clients: (count: 2),
                faults: [(at: "1s", do: Crash(Leader))])"#,
    );
    for form in ["text", "json"] {
        let arguments = [&busy, SHORT, "--seeds", "0..10", "--form", form];
        let run = |jobs| compared(&[&arguments[..], &["--jobs", jobs]].concat());
        assert_eq!(run("1"), run("2"), "{form}");
    }
}

#[test]
#[ignore = "adapters"]
fn each_is_held_against_the_first_seed_by_seed() {
    let json = parsed(&[SHORT, "--seeds", "0..12", "--implementations", "RaftRs,Squall"]);
    assert_eq!(json["implementations"], serde_json::json!(["RaftRs", "Squall"]));
    let scenario = &json["scenarios"][0];
    assert_eq!((&scenario["seeds"], &scenario["first_seed"]), (&12.into(), &"0".into()));
    let figures = |at: usize| scenario["cells"][at]["runs"]["figures"].as_array().expect("figures");
    for (first, second) in figures(0).iter().zip(figures(1)) {
        assert_eq!(first["figure"], second["figure"]);
        assert!(first["against"].is_null() && first["median_interval"].is_object(), "{first}");
        assert!(first["interval"].is_null(), "the interval of a mean takes more seeds: {first}");
        let number = |value: &Value| value.as_f64().expect("a number");
        let against = &second["against"];
        assert_eq!(against["pairs"], 12);
        let difference = number(&second["mean"]) - number(&first["mean"]);
        assert!((number(&against["difference"]) - difference).abs() < 1.0, "{second}");
    }
    // The same run as by itself.
    let alone = squall(["run", SHORT, "--seed", "3", "--implementation", "RaftRs", "--json"]);
    let alone: Value = serde_json::from_str(&stdout(&alone)).expect("JSON");
    let one = parsed(&[SHORT, "--seeds", "3..4", "--implementations", "RaftRs,Squall"]);
    let figures = one["scenarios"][0]["cells"][0]["runs"]["figures"].clone();
    let without = figures.as_array().expect("figures").iter().find(|it| it["figure"] == "without_leader");
    let told = alone["runs"][0]["liveness"]["leaderless_ns"].as_f64().expect("a number");
    let metrics = &one["against_first"][0]["metrics"];
    let cold_start = super::comparisons::named(metrics, "cold start")["old"].as_f64().expect("a mean");
    assert_eq!(without.expect("every run has it")["mean"].as_f64(), Some(told - cold_start));
}

#[test]
#[ignore = "adapters"]
fn what_cannot_be_expressed_is_said_in_its_cell() {
    let text = compared(&["scenarios/reads/by-lease.ron", FILE]);
    let cell = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
    let lines: Vec<String> = text.lines().map(cell).collect();
    let at = lines.iter().position(|line| line.starts_with("by-lease pass, ")).expect("a row");
    assert!(lines[at].ends_with("can't express:") && lines[at + 1].contains("`read: Lease`"), "{text}");
    assert!(text.contains("OmniPaxos can't express `read: Lease`: it has no leases."), "{text}");
    let json = parsed(&["scenarios/reads/by-lease.ron"]);
    let cells = &json["scenarios"][0]["cells"];
    assert!(cells[0]["runs"].is_object() && cells[2]["cannot_express"].is_array(), "{cells}");
    // The other implementations run even if the first can't express the scenario.
    let json = parsed(&["scenarios/reads/by-lease.ron", "--implementations", "OmniPaxos,Squall"]);
    let cells = &json["scenarios"][0]["cells"];
    assert!(cells[0]["cannot_express"].is_array() && cells[1]["runs"].is_object(), "{cells}");
}

const PANICS: &str = "scenarios/findings/raft-rs-pre-vote-in-term-0.ron";

#[test]
#[ignore = "adapters"]
fn what_failed_is_told_with_its_seeds_and_how_to_see_it() {
    let (_folder, outlived) = written(OUTLIVED_LEASE);
    let arguments = [&outlived, "--seeds", "0..2", "--implementations", "Squall,RaftRs"];
    let text = compared(&arguments);
    assert!(
        text.contains("RaftRs: safety violated with 2 seeds, 0, 1; with 0: linearizability at "),
        "{text}"
    );
    let replay = format!("squall run {outlived} --seed 0 --implementation RaftRs");
    assert!(text.contains(&format!("\n  replay: {replay}\n")), "{text}");
    let json = parsed(&arguments);
    let came = &json["scenarios"][0]["cells"][1]["runs"]["verdicts"][0];
    assert_eq!((&came["verdict"], &came["seeds"]), (&"safety".into(), &serde_json::json!(["0", "1"])));
    assert_eq!(came["replay"], *replay);
    // It does what it says.
    let again = squall(replay.split(' ').skip(1));
    exits(&again, 1);
    let page = compared(&[&arguments[..], &["--form", "markdown"]].concat());
    assert!(page.contains(&format!("replay: `{replay}`")), "{page}");
}

/// The protocol gives no wrong answer: it gives none at all.
#[test]
#[ignore = "adapters"]
fn a_panic_is_called_one() {
    let arguments = [PANICS, "--implementations", "Squall,RaftRs"];
    let text = compared(&arguments);
    assert!(text.contains("RaftRs: panicked with seed 1: n"), "{text}");
    assert!(!text.contains("safety violated"), "{text}");
    let json = parsed(&arguments);
    assert_eq!(json["scenarios"][0]["cells"][1]["runs"]["verdicts"][0]["verdict"], "panicked");
}

#[test]
#[ignore = "adapters"]
fn a_comparison_tells_of_what_and_how_it_was_made() {
    let arguments = [SHORT, "--seeds", "0..2", "--implementations", "Squall,RaftRs,OmniPaxos"];
    let command = format!("squall compare {SHORT} --implementations Squall,RaftRs,OmniPaxos --seeds 0..2");
    let packages = "RaftRs: raft 0.7.0, OmniPaxos: omnipaxos 0.2.4.";
    for form in ["text", "markdown", "html"] {
        let printed = compared(&[&arguments[..], &["--form", form, "--jobs", "1"]].concat());
        assert!(printed.contains(&command) && printed.contains(packages), "{form}: {printed}");
    }
    let json = parsed(&arguments);
    assert_eq!((&json["command"], &json["packages"][1]), (&command.into(), &"raft 0.7.0".into()));
}

#[test]
#[ignore = "adapters"]
fn the_service_to_clients_comes_before_the_leaders() {
    let scenarios = ["cold-start", "two-node-cluster", "defragmented-leader"];
    let printed = compared(
        &[&scenarios[..], &["--implementations", "Squall,OmniPaxos", "--form", "markdown"]].concat(),
    );
    let part = |title| printed.split("## ").find(|part| part.starts_with(title)).expect(title);
    assert!(part("Overview").contains("| cold-start | pass | "), "{printed}");
    assert!(part("Leaders").contains("| cold-start | 100 %"), "{printed}");
    assert!(part("cold-start").contains("| cold start | 1"), "{printed}");

    let (_, rows) = part("two-node-cluster").split_once("| client availability | ").expect("a row");
    let (served, later) = rows.split_once(" |").expect("a cell");
    assert!(part("Overview").contains(&format!("| two-node-cluster | pass, {served} |")), "{printed}");
    assert!(later.contains("| leader availability |"), "{printed}");
}

#[test]
#[ignore = "adapters"]
fn nothing_to_run_and_the_same_twice_are_mistakes() {
    let bug = "scenarios/bugs/local-read.ron";
    let output = squall(["compare", bug, "--implementations", "RaftRs,OmniPaxos", "--quiet"]);
    exits(&output, 2);
    assert!(stdout(&output).contains("RaftRs can't express `bug`"), "{}", stdout(&output));
    assert!(stderr(&output).contains("error: nothing was run"), "{}", stderr(&output));
    let output = squall(["compare", FILE, "scenarios/leader-c*.ron"]);
    exits(&output, 2);
    assert!(stderr(&output).contains(&format!("error: {FILE} is named twice")), "{}", stderr(&output));
}

#[cfg(unix)]
#[test]
#[ignore = "adapters"]
fn an_interrupt_ends_it_with_what_is_there() {
    use std::process::Stdio;
    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().join("compared");
    let mut child = crate::common::program()
        .current_dir(crate::common::path(""))
        .args(["compare", FILE, "--seeds", "0..1000000", "--out"])
        .arg(&out)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program runs");
    // From then on an interrupt is noted.
    while !out.is_dir() {
        assert_eq!(child.try_wait().expect("a status"), None, "it has ended early");
        std::thread::yield_now();
    }
    let killed =
        crate::common::command("kill").args(["-INT", &child.id().to_string()]).status().expect("kill runs");
    assert!(killed.success());
    let output = child.wait_with_output().expect("it ends");
    exits(&output, 6);
    let said = stderr(&output);
    assert!(said.starts_with("interrupted after ") && said.ends_with(" of 3,000,000 runs\n"), "{said}");
    let text = stdout(&output);
    assert!(text.starts_with("Implementations side by side: ") && text.contains(said.trim_end()), "{text}");
    for form in ["txt", "md", "html", "json"] {
        assert!(out.join("comparison").with_extension(form).is_file(), "{form}");
    }
}

#[test]
#[ignore = "adapters"]
fn all_forms_are_written_as_they_are_printed() {
    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().join("compared");
    let name = out.to_str().expect("a plain name");
    std::fs::create_dir(&out).expect("a folder");
    std::fs::write(out.join("comparison.svg"), "the user's").expect("written");
    for (form, extension) in [("markdown", "md"), ("html", "html"), ("json", "json")] {
        let printed = compared(&[SHORT, "--out", name, "--form", form]);
        let written = std::fs::read_to_string(out.join("comparison").with_extension(extension));
        let written = super::as_printed(&written.expect("a file"));
        assert_eq!(written.split("\n<!-- Once you edit").next(), Some(&*printed), "{form}");
    }
    assert!(out.join("comparison.txt").is_file());
    assert!(out.join("comparison.svg").is_file(), "it is no form of a comparison");
}

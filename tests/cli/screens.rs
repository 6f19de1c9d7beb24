//! The reports of many runs: each fits a screen and begins with its answer.

use crate::common::{generated, path};
use serde_json::Value;
use std::fs;
use std::process::Stdio;

const FAILING: &str = r#"(format: 1, name: "<i>failing", duration: "6s", cluster: (voters: 3), clients: (count: 2),
    faults: [(at: "2s", for: "2s", do: Crash(All))], expect: [Downtime(at_most: "1s"), Availability(at_least: 0.9)])"#;

/// A working directory with a scenario that fails, and one of the same name that passes.
struct Folder(tempfile::TempDir);

impl Folder {
    fn new() -> Self {
        let folder = Self(tempfile::tempdir().expect("a folder"));
        folder.write("bad.ron", FAILING);
        folder.write("good.ron", &FAILING.replace("Crash(All)", "Crash(Follower(1))"));
        folder
    }

    fn write(&self, file: &str, text: &str) {
        fs::write(self.0.path().join(file), text).expect(file);
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.0.path().join(file)).expect(file)
    }

    fn squall(&self, arguments: &str) -> String {
        let mut command = crate::common::program();
        command.current_dir(self.0.path()).args(arguments.split(' ')).stdin(Stdio::null());
        let output =
            command.env("GITHUB_ACTIONS", "true").env("GITHUB_STEP_SUMMARY", "job.md").output().unwrap();
        assert!(!output.stdout.is_empty(), "{arguments}: {output:?}");
        super::stdout(&output)
    }

    #[track_caller]
    fn screen(&self, arguments: &str, answer: &str) -> String {
        let text = self.squall(arguments);

        // A plan appears some time after its table, and has a table of its own.
        let (report, plan) = text.split_once("\nPlan ").unwrap_or((&text, ""));
        assert!(report.lines().count() <= 40 && plan.lines().count() <= 24, "{arguments}:\n{text}");
        assert!(text.lines().take(2).any(|line| line.contains(answer)), "{arguments}:\n{text}");

        // Commands and lines of a diff stay on one line, so that they can be copied.
        let fits = |line: &str| {
            line.chars().count() <= 80 || line.contains(": squall ") || line.starts_with(['+', '-'])
        };
        assert!(text.lines().all(fits), "{arguments}:\n{text}");
        text
    }
}

#[test]
fn the_report_of_a_scenario_fits_a_screen_and_begins_with_its_answer() {
    let folder = Folder::new();
    folder.screen("run bad.ron --seeds 0..30", "30 of 30 seeds failed");
    folder.screen("run cures/corruption --seeds 0..10", "no failure");
    folder.screen("run cures/hardened --seeds 0..10", "no failure");
}

#[test]
fn a_comparison_fits_a_screen_and_begins_with_its_answer() {
    let folder = Folder::new();
    folder.screen("run bad.ron good.ron --seeds 0..10 --out out", "good.ron is better than bad.ron");
    folder.screen("diff out/good.json out/bad.json", "regression");
    folder.screen("diff out/bad.json out/good.json", "no regression");
}

#[test]
fn the_report_of_many_scenarios_fits_a_screen_and_begins_with_its_answer() {
    let folder = Folder::new();
    folder.screen(
        "run good.ron bad.ron cures/partition cures/corruption leader-crash --set rate=30 --seeds 0..10",
        "1 of 5 scenarios failed",
    );
    folder.screen(
        "run bad.ron good.ron cold-start leader-crash cures/partition cures/hardened --seeds 0..1",
        "1 of 6 scenarios failed",
    );
}

#[test]
fn a_hunt_with_more_findings_than_fit_a_screen_says_how_to_see_them() {
    let folder = Folder::new();
    let quick = fs::read_to_string(crate::common::path("scenarios/profiles/quick.ron")).expect("a profile");
    let bugs = ["AckBeforeFlush", "VoteNotPersisted", "TruncateAlways", "LeaderOverwrites", "LocalRead"];
    let mixture = bugs.map(|bug| {
        let planted = quick.replace("cluster: (", &format!("cluster: (bug: {bug},"));
        fs::write(folder.0.path().join(format!("{bug}.ron")), planted).expect("a file");
        format!(r#"(likely: 0.2, profile: "{bug}.ron")"#)
    });
    let mixed = quick.replace("cluster: (", &format!("mixture: [{}], cluster: (", mixture.join(",")));
    fs::write(folder.0.path().join("mixed.ron"), mixed).expect("a file");

    let screen = folder.screen("fuzz mixed.ron --seeds 0..15", "seeds failed");
    assert!(screen.contains("--full shows every finding"), "{screen}");
    let full = folder.squall("fuzz mixed.ron --seeds 0..15 --full");
    assert!(full.matches("  replay: ").count() > screen.matches("  replay: ").count(), "{full}");
}

#[test]
fn the_report_of_a_hunt_fits_a_screen_and_begins_with_its_answer() {
    let folder = Folder::new();
    folder.screen("fuzz default --seeds 0..20", "no failure");
    folder.screen("fuzz canary --seeds 0..10 --out out", "10 of 10 seeds failed");
}

#[test]
#[ignore = "slow"]
fn a_table_of_failure_modes_and_its_plan_fit_a_screen_each() {
    // Under this light load, there are still more rows than the table and the plan have room for.
    let folder = Folder::new();
    folder.write(
        "good.ron",
        &folder.read("good.ron").replace("count: 2", "count: 2, arrival: OpenLoop(rate: 10)"),
    );
    let text = folder.screen("fuzz good.ron --seeds 0..140 --out out", "survives");
    assert!(text.contains("\nPlan "), "{text}");
}

#[test]
#[ignore = "volume"]
fn the_report_of_each_incident_fits_a_screen() {
    for file in fs::read_dir(path("scenarios/incidents")).unwrap() {
        if let Some(name) = file.unwrap().file_name().to_str().unwrap().strip_suffix(".ron") {
            Folder::new().screen(&format!("run incidents/{name} --seeds 0..2"), "2 seeds");
        }
    }
}

#[test]
fn the_worst_run_has_the_downtime_that_the_report_gives_it() {
    let folder = Folder::new();
    let text = folder.squall("run bad.ron --seeds 0..10");
    let (_, worst) = text.split_once("in the median run, and ").unwrap();
    let replay = text.lines().find_map(|line| line.strip_prefix("  worst run: squall ")).unwrap();
    assert!(
        folder.squall(replay).contains(&format!("Outages  {} ", worst.split(' ').next().unwrap())),
        "{text}"
    );
}

#[test]
fn nothing_is_drawn_as_served_while_all_nodes_are_down() {
    for arguments in ["run bad.ron", "run bad.ron --seeds 0..10"] {
        let text = Folder::new().squall(arguments);
        let row = |part| Vec::from_iter(text.lines().find(|line| line.contains(part)).unwrap().chars());
        let pairs = row("  served ").into_iter().zip(row("▒"));
        let during: Vec<char> = pairs.filter(|(_, fault)| *fault == '▒').map(|(bar, _)| bar).collect();
        assert!(during.len() > 20 && during[2..].iter().all(|bar| *bar == ' '), "{text}");
    }
}

#[test]
fn a_node_that_is_down_is_not_said_to_lag() {
    let text = Folder::new().squall("run good.ron");
    assert!(text.contains(" down for ") && !text.contains(" lag"), "{text}");
}

#[test]
fn serving_stale_reads_is_not_called_better() {
    let stale = "incidents/wall-clock-set-back";
    let text = Folder::new().screen(&format!("run {stale} {stale}-cured --seeds 0..10"), "is safer than");
    assert!(text.contains("broke safety rules"), "{text}");
    Folder::new().screen(&format!("run {stale} --seeds 0..2"), "but unsafe");
}

#[test]
fn a_group_without_service_is_in_the_headline() {
    Folder::new().screen("run incidents/pinned-client --seeds 0..2", "A group of clients had no service");
}

#[test]
fn every_form_of_a_comparison_has_the_answer_and_names_the_setting() {
    let folder = Folder::new();
    let command = "run cures/partition cures/partition-cured --set rate=20 --seeds 0..10 --out .";
    let printed = ["text", "html", "json"].map(|form| folder.squall(&format!("{command} --form {form}")));
    let written =
        ["comparison.html", "comparison.md", "comparison.json", "job.md"].map(|file| folder.read(file));
    for text in printed.iter().chain(&written) {
        assert!(text.contains("partition-cured is better than partition"), "{text}");
        assert!(text.replace('\\', "").contains("cluster.raft.pre_vote: true"), "{text}");
    }

    let json: Value = serde_json::from_str(&printed[2]).unwrap();
    assert_eq!(json["comparison"]["baseline"], "partition");
    assert!(!folder.0.path().join("comparison-2.md").exists(), "it replaces its own files");
}

#[test]
fn a_comparison_keeps_other_files_and_shows_names_as_text() {
    let folder = Folder::new();
    folder.write("comparison.md", "my notes");
    folder.squall("run cures/partition bad.ron --seeds 0..2 --out .");
    assert_eq!(folder.read("comparison.md"), "my notes");
    for page in ["comparison-2.html", "comparison-2.svg"].map(|file| folder.read(file)) {
        assert!(page.contains("&lt;i&gt;failing") && !page.contains("<i>"));
    }
}

#[test]
fn a_fuzz_run_has_a_page_with_the_replay_of_each_finding() {
    for form in ["html", "markdown"] {
        let page = Folder::new().squall(&format!("fuzz canary --seeds 3..4 --form {form}"));
        assert!(
            page.contains("durable commit") && page.contains("squall fuzz canary --seeds 3..4"),
            "{page}"
        );
    }
}

#[test]
#[ignore = "volume"]
fn the_picture_in_the_tutorial_is_up_to_date() {
    let folder = Folder::new();
    folder.squall("run cures/overload cures/overload-cured --seeds 0..20 --out .");
    generated("docs/overload.svg", &super::as_printed(&folder.read("comparison.svg")));
}

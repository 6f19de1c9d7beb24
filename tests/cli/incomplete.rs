//! An incomplete result is no pass: not in the exit code, not in a file, and not in a file from before.

use super::{TINY_PROFILE, exits, squall_in, stderr, stdout};
use std::fs;
use std::path::PathBuf;
use std::process::{Child, Output, Stdio};
use std::time::Duration;

const SCENARIO: &str = r#"(format: 1, name: "mine", duration: "1s", cluster: (voters: 3),
    clients: (count: 1, arrival: OpenLoop(rate: 20)))"#;
const STUDY: &str = r#"(format: 1, name: "few", seeds: (0, 2), measure: FirstLeader, scenario: "mine.ron",
    grid: [(field: "cluster.voters", values: [3])])"#;

/// A working directory with a scenario, a profile and a study.
struct Desk(tempfile::TempDir);

impl Desk {
    fn new() -> Self {
        let desk = Self(tempfile::tempdir().expect("a folder"));
        for (name, text) in [("mine.ron", SCENARIO), ("tiny.ron", TINY_PROFILE), ("few.ron", STUDY)] {
            fs::write(desk.path(name), text).expect("written");
        }
        desk
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect(name)
    }

    fn squall(&self, line: &str) -> Output {
        squall_in(self.0.path(), line.split(' '))
    }

    /// Starts a long command, and waits until it has removed this earlier report.
    fn start_replacing(&self, report: &str, line: &str) -> Child {
        assert!(self.path(report).exists(), "{report}");
        let mut command = crate::common::program();
        command.current_dir(self.0.path()).args(line.split(' ')).args(["--jobs", "1"]);
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it runs");

        for _ in 0..4000 {
            if !self.path(report).exists() {
                return child;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
        child.kill().expect("it stops");
        panic!("`{line}` has kept {report}: {}", stderr(&child.wait_with_output().expect("it ends")));
    }

    fn junit_shows_pass(&self) -> bool {
        self.read("cases.xml").contains(r#"failures="0" errors="0""#)
    }
}

fn end_by(signal: &str, child: Child) -> Output {
    assert!(
        crate::common::command("kill")
            .args([signal, &child.id().to_string()])
            .status()
            .expect("sent")
            .success()
    );
    child.wait_with_output().expect("it ends")
}

#[test]
#[ignore = "adapters"]
fn a_killed_command_leaves_no_earlier_report_and_a_mistake_leaves_all() {
    for (command, report) in [
        ("run mine.ron", "out/mine.json"),
        ("run mine.ron --vary read=Index,Log", "out/comparison.json"),
        ("compare mine.ron --implementations Squall,RaftRs", "out/comparison.json"),
        ("study few.ron --fresh", "out/results.json"),
        ("fuzz mine.ron --trials 0", "out/mine/table.json"),
    ] {
        let desk = Desk::new();
        let line = |seeds: &str| format!("{command} --out out --seeds {seeds}");
        desk.squall(&line("0..2"));
        let earlier = desk.read(report);

        exits(&desk.squall(&line("0..2").replace(".ron", "-missing.ron")), 2);
        assert_eq!(desk.read(report), earlier, "{command}");

        end_by("-KILL", desk.start_replacing(report, &line("0..100000")));
        assert!(!desk.path(report).exists(), "{command}");
    }
}

#[test]
fn of_two_commands_with_the_same_files_the_second_is_refused() {
    let desk = Desk::new();
    exits(&desk.squall("run mine.ron --out out"), 0);
    let first = desk.start_replacing("out/mine.json", "run mine.ron --out out --seeds 0..100000000");
    let second = desk.squall("run mine.ron --out out");
    end_by("-KILL", first);

    exits(&second, 6);
    assert!(stderr(&second).contains("another process is writing it"), "{}", stderr(&second));
    exits(&desk.squall("run mine.ron --out out"), 0);
}

#[test]
fn an_interrupted_single_run_is_incomplete_in_every_form() {
    let desk = Desk::new();
    let line = "run mine.ron --out out --junit cases.xml --json";
    exits(&desk.squall(line), 0);
    assert!(desk.junit_shows_pass());

    let output = end_by("-INT", desk.start_replacing("out/mine.json", &format!("{line} --set duration=1h")));
    exits(&output, 6);
    let document: serde_json::Value = serde_json::from_str(&stdout(&output)).expect("JSON");
    assert_eq!(document["verdict"], "incomplete");
    assert!(!desk.junit_shows_pass());
    assert_eq!(fs::read_dir(desk.path("out")).expect("a folder").count(), 0);
}

#[cfg(target_os = "linux")]
#[test]
fn an_error_beside_runs_that_pass_is_no_pass_in_junit() {
    let desk = Desk::new();
    exits(&desk.squall("run mine.ron --trace /dev/full --junit cases.xml"), 6);
    assert!(!desk.junit_shows_pass());
}

/// A limit on the size of files stands in for a full disk.
#[test]
fn a_full_disk_leaves_no_earlier_pass_and_a_shard_can_be_retried() {
    let desk = Desk::new();
    let without_room = |line: &str| {
        let script = format!("trap '' XFSZ; ulimit -f 0; exec \"$0\" {line}");
        let mut shell = crate::common::command("sh");
        shell
            .current_dir(desk.0.path())
            .args(["-c", &script, env!("CARGO_BIN_EXE_squall")])
            .output()
            .expect("sh")
    };

    let run = "run mine.ron --out out --junit cases.xml";
    exits(&desk.squall(run), 0);
    exits(&without_room(run), 6);
    assert!(!desk.path("cases.xml").exists() && !desk.path("out/mine.json").exists());

    let shard = "fuzz tiny.ron --seeds 0..4 --shard 1/2 --out shards";
    exits(&without_room(shard), 6);
    exits(&desk.squall(shard), 0);
}

#[test]
fn a_damaged_shard_costs_no_earlier_report() {
    let desk = Desk::new();
    exits(&desk.squall("fuzz tiny.ron --seeds 0..2 --shard 1/1 --out shards"), 0);
    exits(&desk.squall("merge shards --out out"), 0);

    let shard =
        fs::read_dir(desk.path("shards")).expect("a folder").next().expect("a file").expect("a file").path();
    fs::write(&shard, fs::read_to_string(&shard).expect("read") + "damage\n").expect("written");
    exits(&desk.squall("merge shards --out out"), 2);
    assert!(desk.path("out/index.html").exists());
}

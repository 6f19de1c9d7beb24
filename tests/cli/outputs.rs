//! No output destroys a file of another kind, and a hunt that is killed keeps its findings.

use super::{exits, path, stderr, stdout};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::Duration;

const SCENARIO: &str =
    r#"(format: 1, name: "mine", duration: "500ms", cluster: (voters: 3), clients: (count: 1))"#;
const STOPPED: &str = r#"(format: 1, name: "stopped", duration: "1s", cluster: (voters: 3, first_leader: 1),
    faults: [(at: "500ms", do: Stop(Leader))], expect: [LeaderWithin(bound: "50ms", after: At("501ms"))])"#;
const STUDY: &str = r#"(format: 1, name: "few", seeds: (0, 2), measure: FirstLeader, scenario: "mine.ron",
    grid: [(field: "cluster.voters", values: [3, 5])])"#;

/// Commands that end with an output flag. Each refuses a file that is in its way.
const REFUSING: &[&str] = &[
    "run mine.ron --junit",
    "run missing.ron --junit",
    "run mine.ron --page",
    "run mine.ron --history",
    "run mine.ron --trace",
    "run mine.ron --trace-format text --trace",
    "run mine.ron --trace-format chrome --trace",
    "run mine.ron --trace-format shiviz --trace",
    "run mine.ron --out",
    "run failing.ron --out",
    "run failing.ron --seeds 0..2 --out",
    "run mine.ron --seeds 0..2 --out",
    "run mine.ron failing.ron --implementation RaftRs --out",
    "fuzz quick --seeds 0..1 --junit",
    "fuzz missing.ron --junit",
    "fuzz quick --seeds 0..1 --shard 1/1 --out",
    "fuzz idle.ron --trials 0 --out table --save-baseline",
    "merge results.jsonl --out",
    "resolve mine.ron --out",
    "explain stopped.ron --trials 1 --out",
    "shrink failing.ron --runs 1 --out",
    "study few.ron --out",
    "study few.ron --fresh --out",
    "advise idle.ron --calm --seeds 0..10 --out",
    "advise etcd.ron --calm --seeds 0..10 --out",
    "compare mine.ron --implementations Squall,RaftRs --out",
    "learn --out",
    "from --system etcd --out",
    "diagnose m1.log --page",
    "diagnose m1.log --seeds 0..10 --out",
    "man --out",
];

/// What users have in their files, by extension. Most of it is in a format that Squall writes too.
const FOREIGN: [(&str, &str); 17] = [
    ("txt", "leader-crash  my notes, seed 7\n  the vote splits; Advice for Monday: 3 trials each\n"),
    ("txt", "      #1 buy milk\n"),
    ("md", "# Plan\n\nWe need 100 trials in each cell.\n"),
    ("json", "{\n  \"format\": 1,\n  \"version\": \"2.0\",\n  \"runs\": []\n}\n"),
    (
        "html",
        r#"<!DOCTYPE html><html lang="en"><head><meta charset="utf-8"><meta name="color-scheme" content="light dark">"#,
    ),
    ("svg", r#"<svg viewBox="0 0 1000 500" aria-labelledby="mine"></svg>"#),
    ("txt", "#1 buy milk\nverdict: urgent\n"),
    ("md", "# Notes\n\nOn mine.ron\n"),
    ("ron", SCENARIO),
    ("json", "{\n  \"name\": \"mine\",\n  \"version\": \"1\"\n}\n"),
    ("jsonl", "{\"id\":1,\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n"),
    ("html", "<!DOCTYPE html><html lang=\"en\"><head><title>mine</title></head></html>\n"),
    ("svg", "<svg xmlns=\"http://www.w3.org/2000/svg\"></svg>\n"),
    ("xml", "<?xml version=\"1.0\"?>\n<testsuites name=\"mine\" />\n"),
    ("jsonl", r#"{"process":0,"type":"invoke","f":"read","client":"web","operation":1,"time_ns":5}"#),
    ("json", "{\"displayTimeUnit\":\"ms\",\"traceEvents\":[\n{\"name\":\"mine\"}\n]}\n"),
    ("csv", "quantity,price\n1,2\n"),
];

/// A folder with the inputs of the commands. Their output is the file or folder `out` in it.
struct Desk(tempfile::TempDir);

impl Desk {
    fn new() -> Self {
        let desk = Self(tempfile::tempdir().expect("a folder"));
        let idle = SCENARIO.replace(", clients: (count: 1)", "");
        let etcd = idle.replace("500ms", "5s").replace("voters: 3", "like: Etcd, voters: 3");
        for (name, text) in [
            ("mine.ron", SCENARIO),
            ("stopped.ron", STOPPED),
            ("idle.ron", &idle),
            ("etcd.ron", &etcd),
            ("few.ron", STUDY),
        ] {
            fs::write(desk.path(name), text).expect("written");
        }
        for (name, source) in [
            ("failing.ron", "tests/released/0.1.6/shrunk.ron"),
            ("results.jsonl", "tests/released/0.1.6/passed/results-1-of-1.jsonl"),
            ("m1.log", "tests/fixtures/troubles/etcd-healthy/m1.log"),
        ] {
            fs::copy(path(source), desk.path(name)).expect("copied");
        }
        desk
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn command(&self, line: &str) -> Command {
        let mut command = crate::common::program();
        command.current_dir(self.0.path()).args(line.split(' ')).stdin(Stdio::null());
        command
    }

    fn squall(&self, line: &str) -> Output {
        println!("squall {line}");
        self.command(line).output().expect("the program runs")
    }

    /// The content of each output file. Subfolders are left out: they hold only the cells of a study.
    fn outputs(&self) -> BTreeMap<PathBuf, Vec<u8>> {
        let inside = fs::read_dir(self.path("out")).into_iter().flatten().flatten();
        let files = inside.map(|entry| entry.path()).chain([self.path("out")]);
        files.filter_map(|file| Some((file.clone(), fs::read(file).ok()?))).collect()
    }

    /// Puts a text into a file, and checks that the command then stops before it prints or writes anything.
    fn assert_refuses(&self, line: &str, file: &Path, text: &str) {
        fs::write(file, text).expect("written");
        let before = self.outputs();
        let output = self.squall(line);

        exits(&output, 2);
        let name = file.strip_prefix(self.0.path()).expect("inside").display().to_string();
        assert!(stderr(&output).contains(&format!(" {name}")), "{name}: {}", stderr(&output));
        assert_eq!(stdout(&output), "");
        assert!(self.outputs() == before, "{name} is in the way, but files have changed");
    }
}

/// The texts to put in the way of a file: those in its format, or all if the user chooses its name.
fn foreign_texts(file: &Path) -> Vec<&'static str> {
    let Some(extension) = file.extension() else { return FOREIGN.map(|(_, text)| text).to_vec() };
    let texts = Vec::from_iter(FOREIGN.iter().filter(|(form, _)| extension == *form).map(|(_, text)| *text));
    if texts.is_empty() { vec!["my notes\n"] } else { texts }
}

/// A text without its last line, which for some kinds is the checksum.
fn without_last_line(text: &str) -> String {
    text.trim_end().rsplit_once('\n').map_or(String::new(), |(rest, _)| format!("{rest}\n"))
}

/// What users make of an output: notes that quote it, and the output with notes after it.
fn with_notes(file: &Path, output: &str) -> Vec<String> {
    let mut texts = vec![format!("# Notes\n\n{output}"), format!("{{\"notes\": {output}}}")];

    // A manual page has no fixed end.
    if file.extension().is_none_or(|extension| extension != "1") {
        texts.push(format!("{output}\nmy notes\n"));
    }
    if output.contains("Checksum: ") {
        texts.push(without_last_line(output) + "my notes\n");
    }
    texts
}

#[test]
#[ignore = "slow"]
fn each_output_replaces_its_own_kind_and_nothing_else() {
    for command in REFUSING {
        let (desk, line) = (Desk::new(), format!("{command} out"));
        let first = desk.squall(&line);
        let outputs = desk.outputs();
        assert!(!outputs.is_empty(), "{}", stderr(&first));

        for (file, content) in &outputs {
            for text in foreign_texts(file) {
                desk.assert_refuses(&line, file, text);
            }
            for text in with_notes(file, &String::from_utf8_lossy(content)) {
                desk.assert_refuses(&line, file, &text);
            }
            fs::write(file, content).expect("restored");
        }

        let again = desk.squall(&line);
        assert!(!stderr(&again).contains("would replace"), "{}", stderr(&again));
        assert_eq!(again.status, first.status, "{}", stderr(&again));
    }
}

#[test]
fn each_flag_that_takes_a_path_is_tested() {
    let desk = Desk::new();
    let flag = regex::Regex::new(r"(?m)^ +(?:-\w, )?(--[\w-]+) \[?<[^>]*(?:FILE|DIR|FOLDER|PATH|OUT)");
    let flag = flag.expect("a pattern");

    let mut offered = BTreeSet::new();
    for command in super::commands_in(&stdout(&desk.squall("-h"))) {
        let help = stdout(&desk.squall(&format!("{command} -h")));
        offered.extend(flag.captures_iter(&help).map(|flag| format!("{command} {}", &flag[1])));
    }

    // These name inputs, or have tests of their own.
    let mut known = BTreeSet::from(
        ["lab --out", "lab --play", "fuzz --baseline", "merge --baseline", "merge --save-baseline"]
            .map(String::from),
    );
    for line in REFUSING {
        let words: Vec<&str> = line.split(' ').collect();
        known.insert(format!("{} {}", words[0], words[words.len() - 1]));
    }
    assert_eq!(offered, known, "a new output needs a row in REFUSING");
}

#[test]
fn no_output_replaces_one_of_another_kind() {
    let desk = Desk::new();
    let commands = [
        "run mine.ron --junit out",
        "run mine.ron --page out",
        "run mine.ron --trace out",
        "run mine.ron --history out",
        "resolve mine.ron --out out",
        "from --system etcd --out out",
    ];
    for first in commands {
        fs::write(desk.path("out"), "").expect("emptied");
        exits(&desk.squall(first), 0);
        let text = fs::read_to_string(desk.path("out")).expect("an output");
        for second in commands.into_iter().filter(|second| *second != first) {
            desk.assert_refuses(second, &desk.path("out"), &text);
        }
    }
}

#[test]
fn a_generated_scenario_is_kept_once_it_is_edited() {
    let writes_scenario = |line: &&&str| {
        ["resolve", "explain", "shrink", "from", "diagnose m1.log --seeds"]
            .iter()
            .any(|it| line.starts_with(it))
    };
    let commands: Vec<_> = REFUSING.iter().filter(writes_scenario).collect();
    assert_eq!(commands.len(), 5);

    for command in commands {
        let (desk, line) = (Desk::new(), format!("{command} out"));
        exits(&desk.squall(&line), 0);
        let text = fs::read_to_string(desk.path("out")).expect("a scenario");
        let edited = text.replace("format: 1,", "format: 1, // mine");
        for edited in [without_last_line(&edited), edited, text.clone() + "// mine\n"] {
            desk.assert_refuses(&line, &desk.path("out"), &edited);
        }
    }

    let (desk, line) = (Desk::new(), "fuzz canary --seed 3 --quiet --out out");
    exits(&desk.squall(line), 1);
    let finding = desk.path("out/canary-durable-commit.ron");
    let edited = fs::read_to_string(&finding).expect("a finding").replace("bug: AckBeforeFlush,", "");
    fs::write(&finding, &edited).expect("written");
    assert!(stdout(&desk.squall(line)).contains("-2.ron\n"));
    assert_eq!(fs::read_to_string(&finding).expect("still there"), edited);
}

#[test]
fn a_report_is_kept_once_it_is_edited_but_not_for_its_line_endings() {
    let (desk, line) = (Desk::new(), "run mine.ron --out out");
    exits(&desk.squall(line), 0);

    for file in ["out/mine.txt", "out/mine.md"].map(|name| desk.path(name)) {
        let text = fs::read_to_string(&file).expect("a report");
        for edited in [
            format!("mine\n{text}"),
            format!("{text}mine\n"),
            text.replace("pass", "fine"),
            without_last_line(&text.replace("pass", "fine")),
        ] {
            desk.assert_refuses(line, &file, &edited);
        }

        fs::write(&file, text.replace('\n', "\r\n")).expect("written");
        exits(&desk.squall(line), 0);
        assert_eq!(fs::read_to_string(&file).expect("a report"), text);
    }
}

#[test]
fn a_page_a_picture_and_json_are_kept_once_they_are_edited_within() {
    let (desk, line) = (Desk::new(), "run mine.ron --out out");
    exits(&desk.squall(line), 0);

    for form in ["html", "page.html", "svg", "json"] {
        let file = desk.path(&format!("out/mine.{form}"));
        let text = fs::read_to_string(&file).expect("a report");
        desk.assert_refuses(line, &file, &text.replacen('1', "2", 1));

        fs::write(&file, text.replace('\n', "\r\n")).expect("written");
        exits(&desk.squall(line), 0);
    }
}

#[test]
fn the_unmarked_reports_of_earlier_releases_are_replaced() {
    let desk = Desk::new();
    fs::create_dir(desk.path("out")).expect("made");
    let reports = Vec::from_iter(fs::read_dir(path("tests/fixtures/unmarked")).expect("a folder").flatten());
    assert!(reports.len() > 20);

    // The names end in `.old`, so that nothing takes these files for pages of the manual. Those releases
    // wrote each report as JSON too.
    for report in reports.iter().map(fs::DirEntry::path) {
        let form = report.with_extension("").extension().expect("a form").to_owned();
        let json = path("tests/fixtures/unmarked/0.1.8-not-run.json.old");
        fs::copy(json, desk.path("out/mine.json")).expect("copied");
        fs::copy(&report, desk.path("out/mine").with_extension(form)).expect("copied");
        let output = desk.squall("run mine.ron --out out");
        assert!(output.status.success(), "{}: {}", report.display(), stderr(&output));
    }
}

#[test]
fn a_released_scenario_is_replaced_only_if_it_has_a_checksum() {
    let desk = Desk::new();
    for (line, file) in
        [("from --system etcd --out out", "imported.ron"), ("resolve mine.ron --out out", "shrunk.ron")]
    {
        let read =
            |release| fs::read_to_string(path(&format!("tests/released/{release}/{file}"))).expect("a file");
        desk.assert_refuses(line, &desk.path("out"), &read("0.1.6"));
        fs::write(desk.path("out"), read("0.1.8")).expect("written");
        exits(&desk.squall(line), 0);
    }
}

#[test]
fn a_baseline_is_known_by_its_own_keys_and_not_by_a_quote() {
    let (desk, line) = (Desk::new(), "fuzz idle.ron --trials 0 --out table --save-baseline out");
    for file in ["baseline.json", "short-cluster-baseline.json"] {
        let baseline = fs::read_to_string(path(&format!("tests/released/0.1.17/{file}"))).expect("a file");
        for text in with_notes(Path::new(file), &baseline) {
            desk.assert_refuses(line, &desk.path("out"), &text);
        }
        fs::write(desk.path("out"), format!("\u{feff}{}", baseline.replace("\n  ", "\r\n\t")))
            .expect("written");
        assert!(stderr(&desk.squall(line)).contains("this baseline is for another scenario"), "{file}");
    }
}

#[test]
fn a_file_is_kept_however_the_command_comes_to_it() {
    let desk = Desk::new();
    for (line, file) in [
        ("run --junit new/../idle.ron mine.ron", "idle.ron"),
        ("run --trace-format printed --trace idle.ron mine.ron", "idle.ron"),
        ("run --trace-format printed --trace m1.log mine.ron", "m1.log"),
        ("diagnose . --page m1.log", "m1.log"),
    ] {
        let before = fs::read(desk.path(file)).expect("an input");
        let output = desk.squall(line);
        exits(&output, 2);
        assert!(stderr(&output).contains(&format!("{file}\nnote: this file ")), "{}", stderr(&output));
        assert_eq!(fs::read(desk.path(file)).expect("still there"), before);
    }
}

#[test]
fn a_report_is_known_without_its_other_forms_and_with_a_wrapped_title() {
    let (desk, name) = (Desk::new(), "long".repeat(40));
    fs::write(desk.path(&format!("{name}.ron")), SCENARIO).expect("written");
    for seeds in ["--seed 1", "--seeds 0..2", "--seed 1"] {
        exits(&desk.squall(&format!("run {name}.ron {seeds} --out out")), 0);
        for form in ["json", "html"] {
            fs::remove_file(desk.path(&format!("out/{name}.{form}"))).expect("removed");
        }
    }
}

#[test]
fn empty_files_in_a_folder_are_replaced() {
    for line in ["run mine.ron --out out", "merge results.jsonl --out out", "study few.ron --out out"] {
        let desk = Desk::new();
        exits(&desk.squall(line), 0);
        let outputs = desk.outputs();

        outputs.keys().for_each(|file| fs::write(file, "").expect("emptied"));
        exits(&desk.squall(line), 0);
        assert!(desk.outputs() == outputs);
    }
}

#[cfg(unix)]
#[test]
fn pipes_and_streams_are_not_read() {
    let desk = Desk::new();
    let script = "echo notes > all; \"$0\" resolve mine.ron --out /dev/stdout >> all; \
                  \"$0\" resolve mine.ron --out /dev/fd/3 3>&1 | cat >> all; cat all";
    let mut shell = crate::common::command("sh");
    shell.current_dir(desk.path("")).args(["-c", script, env!("CARGO_BIN_EXE_squall")]);

    let scenario = stdout(&desk.squall("resolve mine.ron"));
    assert_eq!(stdout(&shell.output().expect("a shell")), format!("notes\n{scenario}{scenario}"));
}

/// The lab looks at its folder before it needs Go or a solution.
#[test]
fn the_lab_refuses_only_foreign_files_that_it_may_write() {
    let (desk, line) = (Desk::new(), "lab no-solution --out out");
    fs::create_dir(desk.path("out")).expect("made");
    for name in ["out/log-17.txt", "out/elections-0.html", "out/snapshots-3-stale-reply.html"] {
        desk.assert_refuses(line, &desk.path(name), "my notes\n");
        fs::rename(desk.path(name), desk.path("out/log-notes.txt")).expect("moved");
    }

    exits(&desk.squall("run mine.ron --page out/log-17.html"), 0);
    fs::write(desk.path("out/log-17.txt"), "   0.250s S1 elected\n").expect("written");
    assert!(!stderr(&desk.squall(line)).contains("would replace"));
}

#[test]
fn a_finding_takes_another_name_if_a_foreign_file_has_its_own() {
    let (desk, line) = (Desk::new(), "fuzz canary --seeds 0..1 --quiet --out out");
    exits(&desk.squall(line), 1);
    let outputs = desk.outputs();
    assert_eq!(outputs.len(), 4);
    exits(&desk.squall(line), 1);
    assert!(desk.outputs() == outputs, "a hunt replaces its own findings");

    for (file, content) in &outputs {
        let text = foreign_texts(file)[0];
        fs::write(file, text).expect("written");
        assert!(stdout(&desk.squall(line)).contains("-2.ron\n"), "{}", file.display());
        assert_eq!(fs::read_to_string(file).expect("still there"), text);
        fs::write(file, content).expect("restored");
    }
}

#[test]
fn a_killed_hunt_keeps_its_findings() {
    for line in
        ["fuzz canary --for 10m --jobs 2 --out out", "fuzz canary --learn --for 10m --jobs 2 --out out"]
    {
        let (desk, finding) = (Desk::new(), "out/canary-durable-commit.ron");
        let mut hunt = desk.command(line).stderr(Stdio::null()).spawn().expect("the program runs");
        for _ in (0..6000).take_while(|_| !desk.path(finding).exists()) {
            std::thread::sleep(Duration::from_millis(10));
        }
        hunt.kill().expect("it was still running");
        hunt.wait().expect("an end");

        let text = fs::read_to_string(desk.path(finding)).expect("a finding");
        let run = desk.squall(&format!("run {finding}"));
        exits(&run, 1);
        assert!(text.contains(&format!("// digest: {}\n", super::digest(&stdout(&run)))), "{text}");
    }
}

#[test]
fn the_files_of_a_hunt_do_not_depend_on_its_jobs() {
    let desk = Desk::new();
    let files = |jobs: u32| {
        exits(&desk.squall(&format!("fuzz canary --seeds 0..8 --quiet --jobs {jobs} --out out")), 1);
        let outputs = desk.outputs();
        fs::remove_dir_all(desk.path("out")).expect("removed");
        outputs
    };
    assert!(files(1) == files(3));
}

#[test]
fn the_report_comes_before_the_runs_for_its_page_and_a_missing_curve_is_named() {
    // A curve takes at least 192 runs, and the budget has about half as many of this size.
    let costly = r#"(format: 1, name: "costly", duration: "5s", cluster: (voters: 5),
        clients: (count: 4, arrival: OpenLoop(rate: 1000.0)), expect: [Availability(at_most: 0.5, during: Run)])"#;

    for (scenario, lacks_curve) in [(costly, true), (STOPPED, false)] {
        let (folder, file) = super::written(scenario);
        let log = folder.path().join("log");
        let both = fs::File::create(&log).expect("a file");
        let mut command = crate::common::program();
        command.args(["run", &file, "--page", "page.html"]).current_dir(&folder);
        let status = command.stdout(both.try_clone().expect("a handle")).stderr(both).status();
        assert_eq!(status.expect("it runs").code(), Some(3));

        let text = fs::read_to_string(log).expect("text");
        let [report, note, verdict] = ["rules held", "with --prove", "verdict:"].map(|part| text.find(part));
        assert!(report.is_some() && report < verdict, "{text}");
        assert_eq!(report < note && note < verdict, lacks_curve, "{text}");
    }
}

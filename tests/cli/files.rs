//! The files that a command reads and writes. No input may be overwritten.

use super::{exits, path, squall, stderr, stdout};
use std::fs;
use std::path::Path;
use std::process::{Output, Stdio};

const SCENARIO: &str = r#"(format: 1, name: "mine", duration: "1s", cluster: (voters: 3))"#;
const PROFILE: &str = "scenarios/profiles/quick.ron";
const STUDY: &str = r#"(format: 1, name: "few", seeds: (0, 2), measure: FirstLeader, scenario: "results.txt",
    grid: [(field: "cluster.voters", values: [3, 5])])"#;

/// Runs the program in a folder.
fn inside(folder: &Path, arguments: &[&str]) -> Output {
    let mut command = crate::common::program();
    command.current_dir(folder).args(arguments).stdin(Stdio::null()).output().expect("the program runs")
}

/// Runs the program with this on its standard input.
fn piped(arguments: &[&str], input: &[u8]) -> Output {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("input");
    fs::write(&file, input).expect("written");
    // A second process gets it through a pipe.
    let line = format!("cat '{}' | '{}' \"$@\"", file.display(), env!("CARGO_BIN_EXE_squall"));
    let mut command = crate::common::command("sh");
    command.current_dir(folder.path()).args(["-c", &line, "sh"]).args(arguments).output().expect("a shell")
}

/// No output of any command may replace an input, however the path is spelled.
#[cfg(unix)]
#[test]
#[ignore = "adapters"]
fn no_output_replaces_an_input() {
    let folder = tempfile::tempdir().expect("a folder");
    let inside = |arguments: &[&str]| inside(folder.path(), arguments);
    let write = |name: &str, text: &str| fs::write(folder.path().join(name), text).expect("written");
    let profile = fs::read_to_string(path(PROFILE)).expect("a profile");
    fs::create_dir_all(folder.path().join("scenarios/regressions")).expect("made");
    fs::create_dir_all(folder.path().join("out")).expect("made");
    let old = "scenarios/regressions/old.ron";
    let all = [
        ("mine.ron", SCENARIO),
        ("mine.txt", SCENARIO),
        ("out/comparison.md", SCENARIO),
        ("results.txt", SCENARIO),
        ("few.ron", STUDY),
        ("profile.ron", &profile),
        (old, SCENARIO),
    ];
    all.iter().for_each(|(name, text)| write(name, text));
    std::os::unix::fs::symlink("mine.ron", folder.path().join("link.ron")).expect("linked");
    fs::hard_link(folder.path().join("mine.ron"), folder.path().join("twin.ron")).expect("linked");
    let cases: &[&[&str]] = &[
        &["run", "mine.ron", "--junit", "mine.ron"],
        &["run", "mine.ron", "--junit", "out/../mine.ron"],
        &["run", "mine.ron", "--junit", "link.ron"],
        &["run", "link.ron", "--junit", "mine.ron"],
        &["run", "mine.ron", "--junit", "twin.ron"],
        &["run", "mine.ron", "results.txt", "--junit", "results.txt"],
        &["run", "mine.ron", "--seeds", "0..3", "--junit", "mine.ron"],
        &["run", "mine.ron", "--trace", "twin.ron"],
        &["run", "mine.ron", "--history", "link.ron"],
        &["run", "mine.txt", "--out", "."],
        &["run", "mine.txt", "--seeds", "0..3", "--out", "."],
        &["fuzz", "profile.ron", "--seeds", "0..2", "--junit", "profile.ron"],
        &["fuzz", "profile.ron", "--seeds", "0..2", "--junit", old],
        &["resolve", "mine.ron", "--out", "twin.ron"],
        &["shrink", "mine.ron", "--out", "link.ron"],
        &["study", "few.ron", "--out", "."],
        &["compare", "out/comparison.md", "--implementations", "Squall,RaftRs", "--out", "out"],
    ];
    for arguments in cases {
        let output = inside(arguments);
        exits(&output, 2);
        let told = stderr(&output);
        assert!(told.contains(" would replace ") && told.contains("\nhelp: "), "{arguments:?}: {told}");
        for (name, text) in &all {
            let now = fs::read_to_string(folder.path().join(name)).expect("still there");
            assert!(now == *text, "{arguments:?} changed {name}");
        }
    }
}

#[test]
fn no_output_replaces_another() {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("mine.ron"), SCENARIO).expect("written");
    let cases: &[&[&str]] = &[
        &["--trace", "a", "--history", "a"],
        &["--trace", "a", "--junit", "./a"],
        &["--out", "new", "--junit", "new/mine.json"],
        &["--out", "new", "--history", "new/mine.svg"],
        &["--out", "new", "--junit", "new"],
        &["--out", "new/report", "--trace", "new"],
    ];
    for outputs in cases {
        let output = inside(folder.path(), &[&["run", "mine.ron"], *outputs].concat());
        exits(&output, 2);
        let told = stderr(&output);
        assert!(told.contains("\nhelp: give each a place of its own"), "{outputs:?}: {told}");
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 1, "nothing was begun");
    }
    // The output of an earlier call is replaced.
    for _ in 0..2 {
        let outputs = ["--trace", "a", "--history", "b", "--junit", "c.xml", "--out", "d"];
        exits(&inside(folder.path(), &[&["run", "mine.ron"], &outputs[..]].concat()), 0);
    }
}

/// If standard output is also an output file, the two texts follow each other.
#[cfg(unix)]
#[test]
fn streams_take_outputs_and_are_not_replaced() {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("mine.ron"), SCENARIO).expect("written");
    let shell = |line: &str| {
        let mut command = crate::common::command("sh");
        command.current_dir(folder.path()).args(["-c", line]).env("SQUALL", env!("CARGO_BIN_EXE_squall"));
        command.stdin(Stdio::null()).output().expect("a shell")
    };
    let output = shell("$SQUALL run mine.ron --trace /dev/stdout --history /dev/null > all.txt");
    exits(&output, 0);
    let all = fs::read_to_string(folder.path().join("all.txt")).expect("a file");
    assert!(all.contains("{\"id\":1,") && all.contains("\nverdict: "), "{all}");
    let piped = shell("$SQUALL run mine.ron --junit /dev/stdout | cat");
    assert!(stdout(&piped).contains("<testsuites") && stdout(&piped).contains("\nverdict: "));
    for (line, says) in [
        ("$SQUALL run mine.ron --trace all.txt > all.txt", "--trace and standard output"),
        ("$SQUALL run mine.ron >> mine.ron", "mine.ron: standard output goes to this file"),
    ] {
        let output = shell(line);
        exits(&output, 2);
        assert!(stderr(&output).contains(says), "{}", stderr(&output));
    }
    assert_eq!(fs::read_to_string(folder.path().join("mine.ron")).expect("still there"), SCENARIO);
}

#[test]
fn every_text_is_read_in_the_forms_in_which_it_is_saved() {
    let folder = tempfile::tempdir().expect("a folder");
    let name = |name: &str| folder.path().join(name).to_str().expect("a plain name").to_owned();
    let report = stdout(&squall(["run", "scenarios/cold-start.ron", "--json", "--seeds", "0..2"]));
    fs::write(name("report.json"), report).expect("written");
    exits(&squall(["run", "scenarios/cold-start.ron", "-q", "--history", &name("history.jsonl")]), 0);
    let clients = "scenarios/leader-crash.ron";
    exits(&squall(["run", clients, "-q", "--until", "1s", "--history", &name("history.jsonl")]), 4);
    exits(&squall(["fuzz", "quick", "-q", "--seeds", "0..2", "--shard", "1/1", "--out", &name("shard")]), 0);
    let cases: [(&[&str], String); 6] = [
        (&["check"], path("scenarios/leader-crash.ron").display().to_string()),
        (&["check"], path(PROFILE).display().to_string()),
        (&["check"], path("scenarios/studies/lan-crash.ron").display().to_string()),
        (&["check-history"], name("history.jsonl")),
        (&["diff", &name("report.json")], name("report.json")),
        (&["merge", "-q"], name("shard/results-1-of-1.jsonl")),
    ];
    for (arguments, file) in cases {
        let text = fs::read_to_string(&file).expect("a text");
        let words = |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect::<Vec<u8>>();
        let (little, big) = (words(u16::to_le_bytes), words(u16::to_be_bytes));
        let saved = [
            [b"\xef\xbb\xbf", text.as_bytes()].concat(),
            [b"\xff\xfe", &little[..]].concat(),
            [b"\xfe\xff", &big[..]].concat(),
            text.replace('\n', "\r\n").into(),
            text.trim_end().into(),
            (text.clone() + "\n\n").into(),
        ];
        let same = name("same");
        fs::write(&same, &text).expect("written");
        let run = || inside(folder.path(), &[arguments, &[&same]].concat());
        let (as_it_is, as_piped) = (run(), piped(&[arguments, &["-"]].concat(), text.as_bytes()));
        exits(&as_it_is, 0);
        exits(&as_piped, 0);
        for (form, bytes) in saved.iter().enumerate() {
            fs::write(&same, bytes).expect("written");
            let output = run();
            assert_eq!(stdout(&output), stdout(&as_it_is), "{arguments:?}, form {form}: {}", stderr(&output));
        }

        for unmarked in [little, big] {
            fs::write(&same, unmarked).expect("written");
            let output = run();
            exits(&output, 2);
            assert!(stderr(&output).contains("UTF-16 without a byte order mark"), "{}", stderr(&output));
        }
    }
}

/// A piped scenario runs like its file, also with options that repeat the run.
#[test]
fn a_scenario_may_come_through_a_pipe() {
    let text = fs::read_to_string("scenarios/leader-crash.ron").expect("a scenario");
    let text = text.replace("rate: 200.0", "rate: 5").into_bytes();
    let (_kept, light) = super::written(&text);
    let folder = tempfile::tempdir().expect("a folder");
    let report = folder.path().to_str().expect("a plain name");
    let output = piped(&["run", "-", "--check-determinism", "--out", report], &text);
    exits(&output, 0);
    assert!(stderr(&output).contains("the run was the same in a second process"), "{}", stderr(&output));
    let file = squall(["run", &light]);
    assert_eq!(super::digest(&stdout(&output)), super::digest(&stdout(&file)));
    assert!(folder.path().join("leader-crash.txt").exists(), "named as the scenario");
    for command in [&["check"][..], &["explain", "--trials", "2"], &["resolve"], &["run", "--seeds", "0..2"]]
    {
        exits(&piped(&[command, &["-"]].concat(), &text), 0);
    }
    for input in ["-", "/dev/stdin", "/dev/fd/0"].into_iter().filter(|it| *it == "-" || cfg!(unix)) {
        let report = stdout(&piped(&["run", input], &text));
        assert!(report.contains("save the scenario to a file"), "{report}");
        assert!(!report.contains(&format!(" {input} --seed")), "the input is used up: {report}");
    }
    exits(&piped(&["run", "-", "-"], &text), 2);
}

#[test]
fn a_scenario_that_changes_while_it_runs_is_still_deterministic() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("mine.ron");
    let long = SCENARIO.replace("1s", "10s").replace("voters: 3)", "voters: 5), clients: (count: 4)");
    fs::write(&file, &long).expect("written");
    let child = crate::common::program()
        .args(["run", file.to_str().expect("a plain name"), "--check-determinism", "--trace"])
        .arg(folder.path().join("trace"))
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program runs");
    // The trace is begun when the scenario has been read.
    while fs::read_dir(folder.path()).expect("a folder").count() < 2 {
        std::thread::yield_now();
    }
    fs::write(&file, long.replace("count: 4", "count: 5")).expect("written");
    exits(&child.wait_with_output().expect("it ends"), 0);
}

/// Without `--out` the program chooses the folder. A changed study reuses it, and keeps the results that are
/// still valid.
#[test]
fn a_study_that_was_edited_goes_on_in_its_folder() {
    let folder = tempfile::tempdir().expect("a folder");
    let text =
        STUDY.replace(r#""results.txt""#, r#"(format: 1, name: "x", duration: "1s", cluster: (voters: 3))"#);
    let study = |text: &str, seeds: &str| {
        fs::write(folder.path().join("few.ron"), text).expect("written");
        let output = inside(folder.path(), &["study", "few.ron", "--seeds", seeds]);
        exits(&output, 0);
        let told = stderr(&output);
        told.lines().last().and_then(|line| line.split_once(" in ")).expect("a number of trials").0.to_owned()
    };
    assert_eq!(study(&text, "0..4"), "8 trials");
    assert_eq!(study(&text, "0..6"), "4 trials", "two more of each cell");
    assert_eq!(study(&text.replace("[3, 5]", "[3, 5, 7]"), "0..6"), "6 trials", "those of the new cell");
    assert_eq!(study(&text, "2..6"), "8 trials", "other seeds");
    assert_eq!(study(&text.replace(r#""1s""#, r#""2s""#), "0..6"), "12 trials", "another scenario");
}

/// Every command accepts shipped files by name.
#[test]
fn what_comes_with_squall_is_called_by_its_name() {
    let folder = tempfile::tempdir().expect("a folder");
    let run = |arguments: &[&str]| inside(folder.path(), arguments);
    let output = run(&["run", "leader-crash"]);
    exits(&output, 0);
    let file = squall(["run", "scenarios/leader-crash.ron"]);
    assert_eq!(super::digest(&stdout(&output)), super::digest(&stdout(&file)));
    for arguments in [
        &["check", "leader-crash", "quick", "lan-crash", "reads/by-log"][..],
        &["explain", "leader-crash", "--trials", "0"],
        &["resolve", "leader-crash"],
        &["run", "leader-crash", "cold-start", "--out", "reports"],
        &["study", "lan-crash", "--seeds", "0..1", "-q"],
    ] {
        exits(&run(arguments), 0);
    }
    assert!(folder.path().join("reports/leader-crash.txt").exists());
    // It does not fail, but it is read.
    let shrunk = run(&["shrink", "leader-crash"]);
    assert!(
        stderr(&shrunk).contains("with `squall run leader-crash --seeds 0..1000`"),
        "{}",
        stderr(&shrunk)
    );
    for (arguments, says) in [
        (
            &["run", "leader-crahs"][..],
            "no such file, and no scenario of this name comes with Squall\nhelp: did you mean `leader-crash`?",
        ),
        (
            &["study", "lan-crahs"],
            "no such file, and no study of this name comes with Squall\nhelp: did you mean `lan-crash`?",
        ),
        (&["run", "tsunami"], "\nhelp: `squall list` shows all names; for a file, write its path"),
        (&["run", "leader-crash.ron"], "no such file\nhelp: `leader-crash` comes with Squall"),
        (&["run", "by-log"], "write reads/by-log or snapshots/by-log"),
        (&["run", "quick"], "this file is a profile, and a scenario is wanted"),
        (&["leader-crash"], "did you mean `squall run leader-crash`?"),
    ] {
        let output = run(arguments);
        exits(&output, 2);
        assert!(stderr(&output).contains(says), "{arguments:?}: {}", stderr(&output));
    }
    // A local file of that name takes precedence.
    fs::write(folder.path().join("leader-crash"), SCENARIO).expect("written");
    assert!(stdout(&run(&["run", "leader-crash"])).starts_with("mine  "));
}

//! `squall-guests lab` on etcd's library in the lab's shape, and on a skeleton. Each plants its mistakes by
//! an environment variable.

use super::go::in_turn;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::OnceLock;

/// Where the Raft on etcd's library keeps its state.
const ALL_FIELDS: &str = "term=oath.epoch vote=oath.backed log=book.Pages base=book.Torn commit=settled";

/// The folder for the output of this test. Reports are named by part and seed, so tests can't share one.
fn out() -> String {
    let test = std::thread::current().name().unwrap_or_default().replace("::", "-");
    format!("{}/lab/{test}", env!("CARGO_TARGET_TMPDIR"))
}

pub(super) fn data() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../go/lab/testdata")
}

/// The exit code, and all words of the output with one blank between them.
pub(super) fn lab(folder: &Path, arguments: &str, variable: (&str, &str)) -> (Option<i32>, String) {
    let mut command = crate::environment::command(env!("CARGO_BIN_EXE_squall-guests"));
    command
        .current_dir(folder)
        .arg("lab")
        .args(arguments.split(' '))
        .args(["--out", &out()])
        .envs([variable]);
    let output = command.output().expect("it runs");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    (output.status.code(), text.split_whitespace().collect::<Vec<_>>().join(" "))
}

pub(super) fn assert_says((code, text): &(Option<i32>, String), expected: i32, words: &[&str]) {
    let missing: Vec<_> = words.iter().filter(|it| !text.contains(**it)).collect();
    assert!(*code == Some(expected) && missing.is_empty(), "{code:?}, without {missing:?}: {text}");
}

pub(super) fn etcd(mistake: &str, arguments: &str) -> (Option<i32>, String) {
    // Fills the caches, or tests that share the module would each compile it.
    static BUILT: OnceLock<()> = OnceLock::new();
    BUILT.get_or_init(|| _ = in_turn(|| lab(&data(), "etcd --part a --seed 0", ("MISTAKE", ""))));
    lab(&data(), &format!("etcd {arguments}"), ("MISTAKE", mistake))
}

/// The place of the first line of a file of the test data that has this text.
fn place(file: &str, text: &str) -> String {
    let source = std::fs::read_to_string(data().join(file)).expect("a file");
    let line = source.lines().position(|line| line.contains(text)).expect(text) + 1;
    format!("{}:{line}", file.rsplit('/').next().expect("a name"))
}

#[test]
fn a_sound_raft_is_accused_in_no_part() {
    let result = etcd("", "--seeds 0..3");
    let parts = ["elections", "persistence", "snapshots"].map(|part| format!("{part} no failure in 3 runs"));
    assert_says(&result, 3, &[ALL_FIELDS, &parts[0], &parts[1], &parts[2], "no other failure in 3 runs"]);
    assert!(!result.1.contains("Warnings"), "{}", result.1);

    // The first eight seeds are drills. The storms of the last part have the most kinds of fault.
    let storms = etcd("", "--part snapshots --seeds 8..12");
    assert_says(&storms, 0, &["no failure in 4 runs"]);
    assert!(!storms.1.contains("Warnings"), "{}", storms.1);
}

#[test]
#[ignore = "volume"]
fn a_sound_raft_holds_and_its_state_is_found_under_any_name() {
    let result = etcd("", "--seeds 0..20");
    let holds = ["elections", "persistence", "snapshots"].map(|part| format!("{part} holds in 20 runs"));
    assert_says(&result, 3, &["the lab of 2023 or 2024", ALL_FIELDS, &holds[0], &holds[1], &holds[2]]);
    assert!(!result.1.contains("Warnings"), "{}", result.1);

    // The library's empty entries are good Raft, but the course's tests fail them.
    assert_says(
        &result,
        3,
        &["log MISSES 1 demand of the course; no other failure in 20 runs", "The first command got index 2"],
    );
}

#[test]
#[ignore = "volume"]
fn a_black_box_is_not_accused_and_still_shows_harm() {
    let blind = "--field log=none --field vote=none --no-shrink --part";
    let sound = etcd("", &format!("{blind} snapshots --seeds 0..12"));
    assert_says(
        &sound,
        0,
        &["your log is a black box. Not observable: log matching", "no failure in 12 runs"],
    );
    let faulty = etcd("logs not compared", &format!("{blind} log --seeds 0..100"));
    assert_says(&faulty, 1, &["Figure 3, State Machine Safety", "--field log=none"]);
    assert_says(&etcd("", "--field vote=votedFor"), 2, &["no such field", "oath.backed"]);
}

#[test]
#[ignore = "volume"]
fn each_mistake_is_told_with_its_rule_and_place() {
    let (raft, calls) = ("etcd/raft/raft.go", "etcd/raft/calls.go");
    for (mistake, part, code, words) in [
        ("vote not saved", "c", 1, ["it had more then than now", &place(raft, ") readPersist(")]),
        ("entries not saved", "c", 1, ["but the log that it last saved", "in Copy (calls.go:"]),
        ("two saves", "d", 1, ["state lost in a crash", "restarted with a log that begins after"]),
        (
            "lock held",
            "d",
            1,
            ["deadlock", &format!("look first at: apply ({})", place(raft, "\t\t\tapplyCh <- "))],
        ),
        ("applied in goroutines", "b", 1, ["wrong order on applyCh", &place(raft, "go func() { applyCh")]),
        ("logs not compared", "b", 1, ["at least as up-to-date", "in Ballot (calls.go:"]),
        (
            "index unchecked",
            "b",
            1,
            ["index out of range", &format!("in Copy ({})", place(calls, "_ = rf.book"))],
        ),
    ] {
        assert_says(&etcd(mistake, &format!("--part {part} --seeds 0..200 --no-shrink")), code, &words);
    }
}

#[test]
fn missing_progress_is_told_with_the_indexes_and_the_lines_that_set_them() {
    let result = etcd("refusals ignored", "--part log --seed 1 --no-shrink");
    assert_says(&result, 3, &["no agreement", "reply{Refused:true", "After:16", "wanted[2] = 17"]);

    assert_set_by(&result.1, "wanted[2] = 17", "= progress.Next");
    assert_set_by(&result.1, "pupils[1].held = 55", "= progress.Match");
    assert_set_by(&result.1, "handed = 8", "rf.handed =");
}

#[test]
#[ignore = "volume"]
fn a_panic_is_told_with_its_callers_and_the_indexes_of_its_last_moment() {
    let raft = "etcd/raft/raft.go";
    let result = etcd("next index too high", "--part log --seed 2 --no-shrink");
    let (line, caller) = (place(raft, "Pages[rf.wanted"), place(raft, "WithProgress"));
    let suspect = format!("look first at: track ({line}), from advance ({caller}), from send (");
    assert_says(&result, 1, &["index out of range [1000] with length 41", &suspect]);

    // This one was set in the statement before the panic.
    assert_set_by(&result.1, "wanted[0] = 1000", "= 1000");
    assert_set_by(&result.1, "pupils[0].held = 41", "= progress.Match");
    assert_set_by(&result.1, "len(book.Pages) = 41", "Pages[:kept:kept]");
    assert_set_by(&result.1, "handed = 40", "rf.handed =");

    // A follower's panic comes with the indexes of its leader.
    let (_, text) = etcd("snapshot not subtracted", "--part snapshots --seed 0 --no-shrink");
    assert_set_by(&text, "wanted[", "= progress.Next");
}

/// Asserts that a report has an index, and says that it was set in the line with this code.
fn assert_set_by(report: &str, index: &str, code: &str) {
    let history = report.split_once(index).and_then(|(_, rest)| rest.split_once(')'));
    let line = place("etcd/raft/raft.go", code);
    assert!(history.is_some_and(|(history, _)| history.ends_with(&line)), "{index} by {line}: {report}");
}

#[test]
fn a_chase_brings_about_the_harm_of_a_vote_from_an_earlier_term() {
    let arguments = "--part elections --seed 17 --no-shrink";
    let departure = "S0 becomes leader of term 3 with votes of that term from no other server";

    // A strict test ends in the storm itself, which has no second leader, and one fault less.
    let storm = etcd("old votes counted", &format!("{arguments} --strict"));
    assert_says(&storm, 1, &["Failure at 1.547s: a departure", departure, "and 2 faults"]);

    let chased = etcd("old votes counted", arguments);
    assert_says(
        &chased,
        1,
        &["Failure at 1.547s: two leaders", departure, "s late: reply{", "S0 cut off, until 1.547s"],
    );
}

#[test]
#[ignore = "volume"]
fn a_second_vote_is_not_explained_by_the_lost_votes_of_other_servers() {
    let arguments = "--part elections --seed 2 --no-shrink";
    let lost = "Figure 2, votedFor";
    assert_says(&etcd("S0 votes twice", &format!("{arguments} --strict")), 1, &[lost]);

    let result = etcd("S0 votes twice", arguments);
    assert_says(
        &result,
        1,
        &["two votes S0 voted for", "its state still had that vote", "look first at: Ballot ("],
    );
    assert!(!result.1.contains(lost), "{}", result.1);
}

#[test]
#[ignore = "volume"]
fn a_snapshot_on_apply_ch_is_judged_only_in_its_own_part() {
    let in_part = |part| etcd("empty snapshot sent", &format!("--part {part} --seed 0 --no-shrink"));
    assert_says(&in_part("persistence"), 0, &["no failure in 1 run"]);
    assert_says(&in_part("snapshots"), 1, &["0 bytes are no snapshot"]);
}

#[test]
fn a_command_has_to_be_applied_without_the_help_of_a_second() {
    let result = etcd("first command waits", "--part log --seed 0");
    assert_says(&result, 3, &["slow agreement", "was started at 5.000s", "All had it in their logs"]);
}

#[test]
#[ignore = "volume"]
fn the_limit_on_work_is_not_told_as_a_rule_of_raft() {
    let result = etcd("too much work", "--part log --seed 2 --no-shrink");
    assert_says(&result, 1, &["fails: too much work", "a limit of Squall", "look first at: Copy ("]);
    assert!(!result.1.contains("Broken rule"), "{}", result.1);
}

#[test]
#[ignore = "volume"]
fn saves_are_told_as_they_happened() {
    let arguments = "--part persistence --seeds 0..40 --no-shrink";
    let last_save = format!("): persist ({})", place("etcd/raft/raft.go", "The same bytes again"));
    assert_says(
        &etcd("vote not saved", arguments),
        1,
        &[&last_save, "that save left something out", "look first at: persist ("],
    );

    let line = place("etcd/raft/raft.go", "Only the start loses it");
    let suspect = format!("look first at: readPersist ({line}), from Make");
    let words = ["but the start has not restored it", &suspect, "rf.oath.backed = 0 // Only the start"];
    assert_says(&etcd("vote not restored", arguments), 1, &words);

    let never = etcd("never saved", arguments);
    assert_says(&never, 1, &["persistence FAILS", "it had never saved its state", "persist (raft.go:"]);
    assert!(!never.1.contains("last save") && !never.1.contains("left something out"), "{}", never.1);
}

#[test]
#[ignore = "volume"]
fn a_follower_that_spoils_its_log_is_named_and_not_its_leader() {
    for (mistake, part, rule, suspect) in [
        ("appended twice", "log", "append only the entries that are not already in the log", "Copy"),
        ("last entry not stored", "log", "append any new entries not already in the log", "Copy"),
        ("suffix dropped", "snapshots", "keep the entries that follow it", "Snapshot"),
    ] {
        let result = etcd(mistake, &format!("--part {part} --seeds 0..20 --no-shrink"));
        assert_says(&result, 1, &["Before that", rule, &format!("look first at: {suspect} (")]);
    }
}

#[test]
#[ignore = "volume"]
fn servers_that_call_each_other_with_their_locks_are_deadlocked() {
    let result = etcd("calls with lock", "--part elections --seeds 8..40 --no-shrink");
    assert_says(&result, 1, &["fails: deadlock", "waiting for a reply in call", "look first at: call ("]);
}

#[test]
#[ignore = "volume"]
fn a_departure_without_harm_is_a_warning_and_fails_a_strict_test() {
    let rule = "a vote stays for the rest of its term";
    let warned = etcd("vote forgotten", "--part elections --seeds 0..5");
    assert_says(
        &warned,
        0,
        &["Warnings", rule, "in Beat (calls.go:", "vote-erased.html", "--seed 0 --strict"],
    );

    let strict = etcd("vote forgotten", "--part elections --seed 0 --strict");
    assert_says(
        &strict,
        1,
        &[
            "fails: a departure from the paper",
            rule,
            "backed is set in Beat",
            "look first at: Beat (calls.go:",
        ],
    );
}

#[test]
#[ignore = "volume"]
fn a_majority_owes_a_leader_and_agreement_while_others_are_away() {
    for (mistake, part, words) in [
        ("needs everyone", "a", ["fails: no leader", "as long as any majority"]),
        ("commits need everyone", "b", ["fails: no agreement", "as long as any majority"]),
        ("calls in turn", "a", ["the majority S", "sending on a channel in call"]),
        ("calls with lock", "a", ["waiting for a reply in call", "the lock is held since call"]),
        ("applyCh unused", "b", ["fails: no agreement", "Your code sends on applyCh in apply (raft.go:"]),
    ] {
        assert_says(&etcd(mistake, &format!("--part {part} --seeds 0..8 --no-shrink")), 3, &words);
    }
}

#[test]
#[ignore = "volume"]
fn a_server_that_ignores_a_later_term_is_named_and_not_its_leader() {
    let result = etcd("later leaders ignored", "--part elections --seeds 0..8 --no-shrink");
    let words = ["no leader that all follow", "Before that", "but stays in term", "look first at: Beat ("];
    assert_says(&result, 3, &words);
}

#[test]
#[ignore = "volume"]
fn the_demands_of_the_course_are_named_as_such() {
    for (mistake, part, title) in [
        ("heartbeats too rare", "a", "needless elections"),
        ("heartbeats too often", "b", "too many RPCs when idle"),
        ("state grows", "d", "saved state too large"),
    ] {
        let heading = format!("A demand of the course, not of Raft: {title}");
        let result = etcd(mistake, &format!("--part {part} --seed 0"));
        let page = format!("-0-{}.html repeat:", title.replace(' ', "-"));
        assert_says(&result, 3, &[&heading, &page, "look first at: "]);
    }

    let wrong_term = ["wrong result of GetState", "look first at: GetState (raft.go:"];
    assert_says(
        &etcd("old term told", "--part a --seed 0 --no-shrink --field term=oath.epoch"),
        1,
        &wrong_term,
    );
    let wrong_index = ["wrong result of Start", "look first at: Start (raft.go:"];
    assert_says(&etcd("index from zero", "--part b --seed 0 --no-shrink"), 1, &wrong_index);
    assert_says(&etcd("wrong service", "--seed 0 --no-shrink"), 1, &["labrpc knows only the service Raft"]);
}

#[test]
fn a_part_holds_only_after_enough_runs_however_short_the_time() {
    assert_says(&etcd("", "--part elections --for 1ms"), 0, &["elections holds in 20 runs"]);
    assert_says(&etcd("", "--part elections --seed 1"), 0, &["no failure in 1 run, too few to hold"]);
}

#[test]
fn the_result_can_be_read_as_json() {
    let mut command = crate::environment::command(env!("CARGO_BIN_EXE_squall-guests"));
    // `json_has_the_answer_about_the_course` has a failure that is shrunk.
    command.current_dir(data()).args(["lab", "skeleton", "--seeds", "0..20", "--no-shrink"]);
    command.args(["--json", "--out", &out()]);
    let output = command.output().expect("it runs");
    let result: serde_json::Value = serde_json::from_slice(&output.stdout).expect("JSON");

    assert_eq!((output.status.code(), &result["verdict"]), (Some(1), &"safety".into()));
    assert_eq!(result["parts"][0]["result"], "fails");
    assert_eq!(result["parts"][1]["result"], "not tested");
    assert_eq!(result["failure"]["suspect"]["file"], "raft.go");
    assert!(Path::new(result["failure"]["page"].as_str().expect("a file")).exists());

    // The docs show these keys. `tests/cli/documented` can't list them, since its program has no lab.
    for (object, keys) in [
        (&result, "format version verdict parts failure missed warnings"),
        (&result["parts"][0], "part result text runs"),
        (&result["failure"], "part seed title suspect course report page prints command"),
        (&result["failure"]["suspect"], "function file line"),
    ] {
        assert_eq!(keys.split(' ').find(|key| object.get(*key).is_none()), None);
    }
}

#[test]
#[ignore = "volume"]
fn a_skeleton_fails_in_its_own_terms_and_its_seed_repeats_that() {
    let skeleton =
        |variant, arguments: &str| lab(&data(), &format!("skeleton {arguments}"), ("SKELETON", variant));
    // The first seeds are drills with up to seven servers. One vote is no majority there.
    let drilled = skeleton("", "--seeds 0..8 --no-shrink");
    assert_says(&drilled, 1, &["two leaders", "needless elections"]);
    assert!(drilled.1.find("two leaders") < drilled.1.find("needless elections"), "{}", drilled.1);

    let found = skeleton("", "--seeds 11..30");
    let handler = format!("in Ask ({})", place("skeleton/raft/raft.go", ") Ask("));
    let words = [
        "the lab of 2020",
        "log not written yet",
        "two votes",
        "Ask{Round:",
        &handler,
        " round ",
        "none crashes or is cut off",
    ];
    assert_says(&found, 1, &words);
    let (report, repeat) =
        found.1.rsplit_once("repeat: squall-guests lab skeleton/raft ").expect("a command");
    let (repeat, answer) = repeat.split_once(" Would the course's").expect("an answer");
    let repeat = repeat.split(" Also seen").next().expect("a command");
    let failure = |text: &str| text[text.find("Failure at").expect("a failure")..].to_owned();
    let quickly = skeleton("", repeat);
    assert!(quickly.1.contains("fails: two votes") && !quickly.1.contains("Would the"), "{}", quickly.1);
    let again = skeleton("", &repeat.replace("--no-shrink", "--jobs 1"));
    assert!(failure(&again.1).starts_with(&failure(report)), "{}", again.1);
    assert!(again.1.ends_with(answer), "{}", again.1);
    let page = report.rsplit("page: ").next().and_then(|it| it.split(" prints:").next()).expect("a page");
    assert!(std::fs::read_to_string(page).expect("a page").starts_with("<!DOCTYPE html>"));

    // Its number is the same whenever it leads, but is not its role.
    let lone = skeleton("one candidate", "--seeds 0..3 --no-shrink");
    assert!(lone.1.contains("elections") && !lone.1.contains("still leader"), "{}", lone.1);
    assert_says(&skeleton("empty", "--for 1s"), 4, &["elections not written yet", "Nothing was tested"]);
    assert_says(&skeleton("reads a file", "--seed 0"), 2, &["ends before Make is called", "settings.json"]);
    assert_says(&skeleton("keeps its lock", "--seeds 0..20 --no-shrink"), 1, &["elections FAILS"]);
}

#[test]
fn what_is_no_lab_is_told() {
    let folder = tempfile::tempdir().expect("a folder");
    let here = folder.path();
    assert_says(&lab(here, "missing", ("A", "")), 2, &["missing can't be read", "help:"]);
    assert_says(&lab(here, ".", ("A", "")), 2, &["holds no solution of the Raft lab"]);
    assert_says(&lab(here, ". --field role=x", ("A", "")), 2, &["WHAT is one of term, vote"]);
}

#[test]
#[ignore = "volume"]
fn a_solution_that_cannot_be_built_is_told() {
    let folder = tempfile::tempdir().expect("a folder");
    let here = folder.path();
    let source = std::fs::read_to_string(data().join("skeleton/raft/raft.go")).expect("a file");
    // As an editor on Windows saves it.
    let faulty =
        format!("\u{feff}{}", source.replace("rf.round.Add(1)", "rf.rounds.Add(1)").replace('\n', "\r\n"));
    std::fs::create_dir_all(here.join("my läb/raft")).expect("a folder");
    std::fs::write(here.join("my läb/raft/raft.go"), &faulty).expect("a file");
    assert_says(&lab(here, ".", ("PATH", "")), 2, &["`go` is not installed", "help: install Go"]);
    let place = format!("my läb/raft/{}:", place("skeleton/raft/raft.go", "rf.round.Add(1)"));
    assert_says(&lab(here, ".", ("A", "")), 2, &["does not compile", &place, "rf.rounds undefined"]);
    assert_eq!(std::fs::read_dir(here.join("my läb/raft")).expect("a folder").count(), 1);
}

/// The answers of `squall-guests` with these arguments to questions of its live page.
pub(super) fn played<const N: usize>(arguments: &[&str], questions: [&str; N]) -> [String; N] {
    let mut command = crate::environment::command(env!("CARGO_BIN_EXE_squall-guests"));
    command.current_dir(data()).args(arguments).arg("--no-open").stdout(Stdio::piped()).stderr(Stdio::null());
    let (mut server, mut address) = (command.spawn().expect("it starts"), String::new());
    let ask = |question: &str, address: &str| -> std::io::Result<String> {
        let (host, path) = address.trim().trim_start_matches("http://").split_once('/').unwrap_or_default();
        let (mut stream, mut answer, length) = (TcpStream::connect(host)?, String::new(), question.len());
        let headers = format!("Host: {host}\r\nOrigin: http://{host}\r\nContent-Length: {length}");
        write!(stream, "POST /{path}run HTTP/1.1\r\n{headers}\r\n\r\n{question}")?;
        stream.read_to_string(&mut answer).map(|_| answer)
    };
    let _ = BufReader::new(server.stdout.take().expect("a pipe")).read_line(&mut address);
    let answers = questions.map(|question| ask(question, &address));
    server.kill().and_then(|()| server.wait()).expect("it ends");
    answers.map(|answer| answer.expect("an answer"))
}

#[test]
fn a_solution_can_be_played_with() {
    let crash = r#"{"edit": {"at": 5000000000, "do": "crash", "node": 1}}"#;
    let [answer, read] = played(&["lab", "etcd", "--play"], [crash, &crash.replace("crash", "get")]);
    assert!(read.contains("the lab takes only writes"), "{read:.500}");
    let fields: serde_json::Value =
        serde_json::from_str(&answer[answer.find('{').expect("a body")..]).expect("JSON");
    assert_eq!(
        fields["impossible"],
        serde_json::json!(["time_out", "get", "hand_over", "add", "remove", "pre_vote", "flood"])
    );
    for words in ["Crash(Node(1))", r#"Guest(\"your solution (snapshots)\")"#, r#""digest":""#] {
        assert!(answer.contains(words), "{words}: {answer:.2000}");
    }
}

#[test]
#[ignore = "volume"]
fn a_failure_says_whether_the_tests_of_the_course_would_see_it() {
    let seen = etcd("lock held", "--part snapshots --seed 0");
    assert_says(&seen, 1, &["see it? Yes: in Squall's imitation, `SnapshotBasic` fails in 10 of 10"]);

    // The course crashes no server between two saves. So this also shows that a sound Raft passes.
    let unseen = etcd("two saves", "--part snapshots --seeds 0..200");
    assert_says(&unseen, 1, &["see it? Hardly: this is a real bug", "`SnapshotInstallUnCrash`, passes"]);
}

#[test]
#[cfg(unix)]
#[ignore = "volume"]
fn the_failure_is_printed_before_the_tests_of_the_course_are_played() {
    let mut command = crate::environment::command(env!("CARGO_BIN_EXE_squall-guests"));
    command.current_dir(data()).args(["lab", "etcd", "--part", "d", "--seeds", "0..200", "--out", &out()]);
    command.env("MISTAKE", "two saves").stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut lab = command.spawn().expect("it starts");
    let mut lines = BufReader::new(lab.stdout.take().expect("a pipe")).lines().map_while(Result::ok);

    // The tests take seconds. If the report waited for them, this interrupt would come too late to stop them.
    assert!(lines.any(|line| line.starts_with("repeat: ")), "no failure");
    crate::environment::command("kill").args(["-INT", &lab.id().to_string()]).status().expect("it runs");

    let rest = lines.collect::<Vec<_>>().join(" ");
    assert!(rest.contains("see it?   Squall can't tell"), "{rest}");
    let output = lab.wait_with_output().expect("it ends");
    assert_eq!((output.status.code(), &*String::from_utf8_lossy(&output.stderr)), (Some(1), ""));
}

#[test]
fn json_has_the_answer_about_the_course() {
    let (_, text) = etcd("lock held", "--part snapshots --seed 0 --json");
    let mut documents = serde_json::Deserializer::from_str(&text).into_iter::<serde_json::Value>();
    let failure = &documents.next().expect("a document").expect("JSON")["failure"];

    let course = serde_json::json!({ "test": "SnapshotBasic", "runs": 10, "failed": 10 });
    assert_eq!(failure["course"], course);
    assert!(failure["report"].as_str().is_some_and(|report| report.contains("see it?\n Yes: ")), "{failure}");
}

#[test]
#[ignore = "volume"]
fn a_chase_brings_a_rival_to_a_server_that_has_erased_its_vote() {
    let result = etcd("forgotten vote given again", "--part elections --seed 19 --no-shrink");
    assert_says(&result, 1, &["two votes", "some messages held back", "look first at: Beat ("]);

    // The lines that erase the vote say more than the one that takes the lock.
    let (_, summary) = result.1.split_once("look first at:").expect("a suspect");
    assert!(summary.contains(": rf.oath.backed = 0") && !summary.contains("Lock()"), "{summary}");
}

#[test]
#[ignore = "volume"]
fn a_chase_brings_a_new_leader_to_entries_that_were_kept_after_a_snapshot() {
    let arguments = "--part snapshots --seed 3 --no-shrink";
    let rule = "keep the entries after a snapshot only if the log has its last entry";

    // Such entries do no harm by themselves.
    assert_says(&etcd("stale pages kept", arguments), 0, &["Warnings", rule]);
    assert_says(
        &etcd("stale pages searched", arguments),
        1,
        &["index out of range [-1]", "Before that", rule],
    );
}

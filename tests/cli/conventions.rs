//! What a user has learned about one command holds for all: options, JSON, verdicts and exit codes.

use super::{TINY_PROFILE, commands_in, digest, exits, path, stderr, stdout};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::process::{Output, Stdio};

/// A folder with inputs for all commands.
struct Desk(tempfile::TempDir);

impl Desk {
    fn new() -> Self {
        let desk = Self(tempfile::tempdir().expect("a folder"));
        for (source, name) in [
            ("scenarios/cold-start.ron", "good.ron"),
            ("tests/fixtures/ack-before-flush.ron", "unsafe.ron"),
            ("tests/released/0.1.6/history.jsonl", "history.jsonl"),
            ("tests/released/0.1.6/metrics.prom", "metrics.prom"),
        ] {
            fs::copy(path(source), desk.0.path().join(name)).expect("copied");
        }
        desk
    }

    fn squall(&self, line: &str) -> Output {
        let mut command = crate::common::program();
        command.current_dir(self.0.path()).args(line.split(' ')).stdin(Stdio::null());
        command.output().expect("the program runs")
    }

    /// The answer of a command that exits with this code.
    #[track_caller]
    fn json(&self, line: &str, code: i32) -> Value {
        let output = self.squall(line);
        exits(&output, code);
        serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{line}: {error}"))
    }

    /// The help of each command.
    fn helps(&self) -> BTreeMap<String, String> {
        let overview = stdout(&self.squall("--help"));
        let help = |name: &str| (name.to_owned(), stdout(&self.squall(&format!("{name} --help"))));
        let helps: BTreeMap<_, _> = commands_in(&overview).into_iter().map(help).collect();
        assert!(helps.len() > 20, "{overview}");
        helps
    }
}

/// Whether a help lists this option.
fn lists(help: &str, option: &str) -> bool {
    let begins = |line: &str| line.split_whitespace().take(2).any(|word| word == option);
    help.lines().any(|line| (line.starts_with("  -") || line.starts_with("      --")) && begins(line))
}

/// The commands whose result is a file or a server, and so has no other form.
const WITHOUT_FORMS: [&str; 7] = ["completions", "from", "learn", "man", "play", "resolve", "shrink"];

#[test]
#[ignore = "slow"]
fn each_option_is_spelt_alike_in_all_commands() {
    let desk = Desk::new();
    for (command, help) in desk.helps() {
        let takes = |option: &str| desk.squall(&format!("{command} {option} --help")).status.success();

        let has_seeds = lists(&help, "--seed") || lists(&help, "--seeds");
        assert_eq!([takes("--seed 3"), takes("--seeds 3..4")], [has_seeds; 2], "{command}");
        let takes_jobs = takes("--jobs 1");
        // Only `resolve` never makes more than one run.
        assert!(takes_jobs || !has_seeds || command == "resolve", "{command}");
        assert_eq!(takes("-j1"), takes_jobs, "{command}");
        assert_eq!(takes("-o x"), lists(&help, "--out"), "{command}");
        assert_eq!(takes("--for 1m"), help.contains(" <TIME>"), "{command}");

        let has_forms = !WITHOUT_FORMS.contains(&command.as_str());
        assert_eq!(lists(&help, "--form"), has_forms, "{command}");
        assert_eq!(["--json", "--form json", "--form text"].map(takes), [has_forms; 3], "{command}");
        assert_eq!(takes("--form html"), takes("--form markdown"), "{command}");
        assert!(!lists(&help, "--json"), "{command}");
    }
}

/// Commands with their exit codes and verdicts. Later ones read the files of earlier ones.
const ANSWERS: &[(&str, i32, &str)] = &[
    ("access", 0, "done"),
    ("list", 0, "done"),
    ("check good.ron", 0, "pass"),
    ("check good.ron missing.ron", 2, "invalid"),
    ("check-history history.jsonl", 0, "linearizable"),
    ("check-history missing.jsonl", 2, "no history"),
    ("run good.ron --out old", 0, "pass"),
    ("run good.ron --seeds 0..3 --out three", 0, "pass"),
    ("run good.ron --seeds 0..2 --out two", 0, "pass"),
    ("run good.ron unsafe.ron", 1, "safety"),
    ("run good.ron --events 5 --out new", 3, "livelock"),
    ("run leader-pause --check-determinism --inject-nondeterminism", 5, "nondeterminism"),
    ("run missing.ron", 2, "invalid"),
    ("run good.ron missing.ron --junit cases.xml", 2, "invalid"),
    ("run good.ron --trace old", 6, "incomplete"),
    ("run good.ron --implementation exec:false", 2, "invalid"),
    ("diff old/good.json old/good.json", 0, "pass"),
    ("diff old/good.json new/good.json", 3, "regression"),
    ("diff three/good.json two/good.json", 4, "vacuous"),
    ("fuzz quick --seed 1", 0, "pass"),
    ("fuzz canary --seed 3", 1, "safety"),
    ("fuzz missing.ron", 2, "invalid"),
    ("fuzz quick --seeds 0..99999 --shard 1/2 --for 1ms --out shards", 6, "incomplete"),
    ("merge shards", 4, "vacuous"),
    ("merge missing", 2, "invalid"),
    ("explain good.ron --trials 0", 0, "pass"),
    ("explain good.ron --trials 0 --out better.ron", 2, "invalid"),
    ("explain good.ron --seeds 0..2", 0, "done"),
    ("study lan-crash --seed 0", 0, "done"),
    ("advise good.ron --set voters=3 --set duration=2s --calm --seeds 0..10", 0, "done"),
    ("advise good.ron --seed 3", 2, "invalid"),
    ("diagnose metrics.prom --seeds 0..10", 0, "done"),
    ("diagnose missing.log", 2, "invalid"),
    ("compare missing.ron", 2, "invalid"),
    ("gallery AckBeforeFlush --starts 0", 0, "pass"),
    ("gallery LongerLogWins --starts 1 --within 1", 1, "missed"),
    ("score good.ron --seed 0", 4, "vacuous"),
    ("lab missing", 2, "invalid"),
];

#[test]
fn each_command_answers_bad_usage_in_json() {
    let desk = Desk::new();
    for command in desk.helps().into_keys().filter(|it| !WITHOUT_FORMS.contains(&it.as_str())) {
        assert!(ANSWERS.iter().any(|(line, ..)| line.split(' ').next() == Some(&command)), "{command}");

        let answer = desk.json(&format!("{command} --form json --no-such-option"), 2);
        assert_eq!(answer["verdict"], "invalid");
        assert!(answer["error"].as_str().is_some_and(|it| it.contains("--no-such-option")), "{answer}");
    }
}

#[test]
fn each_answer_in_json_has_the_verdict_of_its_exit_code() {
    let desk = Desk::new();
    for (line, code, verdict) in ANSWERS {
        let answer = desk.json(&format!("{line} --json"), *code);
        assert_eq!((&answer["format"], &answer["verdict"]), (&1.into(), &(*verdict).into()), "{line}");

        let error = answer["error"].as_str().unwrap_or_default();
        assert!(*code != 2 || error.starts_with("error"), "{line}: {answer}");
        assert!(*code != 0 || error.is_empty(), "{line}: {error}");
        assert!(!line.contains("missing.") || error.contains("missing."), "{line}: {error}");
    }
}

#[test]
fn an_unfinished_shard_is_incomplete_whatever_it_has_found() {
    let desk = Desk::new();
    for profile in ["quick", "canary"] {
        let output =
            desk.squall(&format!("fuzz {profile} --seeds 0..99999 --shard 1/2 --for 1ms -o {profile}"));
        exits(&output, 6);
        let text = stdout(&output);
        assert!(text.contains("\nverdict: incomplete, the shard has seeds left\n"), "{text}");
    }
}

#[test]
fn a_profile_and_a_seed_name_the_same_run_in_all_commands() {
    let desk = Desk::new();
    let found = desk.json("fuzz canary --seed 3 --json", 1)["findings"][0]["smallest"].take();
    let saved = found["file"].as_str().expect("a file");
    exits(&desk.squall("resolve canary --seeds 3..4 -o script.ron"), 0);
    assert_eq!(desk.json("explain canary --seed 3 --trials 0 --json", 0)["verdict"], "safety");

    let whole = stdout(&desk.squall(&format!("run {saved}")));
    for line in ["run canary --seed 3", "run canary --seeds 3..4"] {
        let output = desk.squall(line);
        exits(&output, 1);
        assert_eq!(digest(&stdout(&output)), digest(&whole), "{line}");
    }

    for (line, help) in [
        ("run canary --seeds 0..9", "`squall fuzz canary --seeds 0..9`"),
        ("shrink canary --seeds 3..9", "`--seed 3`"),
    ] {
        let output = desk.squall(line);
        exits(&output, 2);
        assert!(stderr(&output).contains(help), "{}", stderr(&output));
    }
}

#[test]
fn a_seed_names_the_same_guided_run_in_all_commands() {
    let desk = Desk::new();
    let named = "canary --series 50 --learn --seeds 75..76";
    let found = desk.json(&format!("fuzz {named} --json"), 1)["findings"][0]["smallest"].take();
    let guided = found["digest"].as_str().expect("a digest");
    assert_ne!(digest(&stdout(&desk.squall("run canary --seed 75"))), guided);

    let report = stdout(&desk.squall(&format!("run {named}")));
    assert_eq!(digest(&report), guided);
    let replay = report.lines().find_map(|line| line.strip_prefix("replay: squall ")).expect("a command");
    assert_eq!(digest(&stdout(&desk.squall(replay))), guided);

    assert!(stdout(&desk.squall(&format!("resolve {named}"))).contains(&format!("// digest: {guided}\n")));
    assert_eq!(desk.json(&format!("explain {named} --json"), 0)["digest"], guided);
    let shrunk = desk.squall(&format!("shrink {named} --runs 1 --jobs 2 --quiet"));
    assert!(stdout(&shrunk).starts_with("// Shrunk from guided run 75 of canary "), "{}", stdout(&shrunk));
    assert_eq!(stderr(&shrunk), "");

    // This run branches off an earlier one, and so keeps the seed of that.
    fs::write(desk.0.path().join("tiny.ron"), TINY_PROFILE).expect("written");
    let branch = "tiny.ron --learn --seed 59";
    let script = stdout(&desk.squall(&format!("resolve {branch}")));
    assert!(script.starts_with("// guided run 59 of tiny.ron with seed 19,"), "{script}");
    let report = stdout(&desk.squall(&format!("run {branch}")));
    assert!(script.contains(&format!("// digest: {}\n", digest(&report))), "{report}");

    for wrong in ["run good.ron --learn", "run canary --learn", "run good.ron unsafe.ron --learn --seed 1"] {
        exits(&desk.squall(wrong), 2);
    }
}

#[test]
fn merged_shards_have_the_regressions_of_one_machine() {
    let desk = Desk::new();
    let regressions = desk.0.path().join("scenarios/regressions");
    fs::create_dir_all(&regressions).expect("made");
    fs::copy(desk.0.path().join("unsafe.ron"), regressions.join("old.ron")).expect("copied");

    exits(&desk.squall("fuzz quick --seeds 1..2 --shard 1/1 --out shards"), 0);
    let (merged, alone) = (desk.json("merge shards --json", 1), desk.json("fuzz quick --seed 1 --json", 1));
    assert_eq!(merged["regressions"][0]["signature"], "durable commit");
    assert_eq!(merged["regressions"], alone["regressions"]);
}

#[test]
fn run_prints_the_pages_that_it_writes() {
    let desk = Desk::new();
    let printed = |line: &str| stdout(&desk.squall(line));
    let written = |file: &str| fs::read_to_string(desk.0.path().join(file)).expect("a report");

    assert_eq!(
        printed("run good.ron --seeds 0..2 --form html -o many"),
        super::as_printed(&written("many/good.html"))
    );
    assert!(printed("run good.ron --seeds 0..2 --form markdown").starts_with("# cold-start\n"));
    assert!(printed("run unsafe.ron --form markdown").contains("**Verdict: safety violated**"));
    assert!(printed("run good.ron --form html").contains("<svg"));
    exits(&desk.squall("run good.ron unsafe.ron --form html"), 2);
}

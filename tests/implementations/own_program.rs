//! A program built around a user's implementation offers all commands for it. This test is such a program
//! when it calls itself.

#[path = "../common/environment.rs"]
#[allow(unreachable_pub, reason = "other tests export it")]
mod environment;
#[path = "../../examples/primary-with-backups.rs"]
#[allow(dead_code, reason = "its tests run elsewhere")]
mod example;
#[path = "../fuzzer/hunts/negligent.rs"]
#[allow(dead_code, reason = "other tests use the rest")]
mod negligent;

use negligent::Negligent;
use squall::testing::Storm;
use std::path::Path;
use std::process::{ExitCode, Output};
use std::time::Duration;

const IS_PROGRAM: &str = "SQUALL_TEST_OWN_PROGRAM";
const NEGLIGENT: &str = "SQUALL_TEST_NEGLIGENT";
const SCENARIO: &str = "examples/primary-with-backups/primary-crash.ron";

fn main() -> ExitCode {
    if let Some(name) = std::env::var_os(NEGLIGENT) {
        let all = &[
            Negligent::Never,
            Negligent::Hangs,
            Negligent::Dawdles,
            Negligent::DawdlesLater,
            Negligent::ClaimsNothing,
            Negligent::DropsEntries,
            Negligent::LacksCheckQuorum,
        ];
        let software = all.iter().find(|software| *format!("{software:?}") == name).expect("one of these");
        return squall::cli::main_with("negligent", software);
    }
    if std::env::var_os(IS_PROGRAM).is_some() {
        match std::env::args().nth(1).as_deref() {
            Some("timed-storm") => {
                Storm::squall().jobs(1).within(Duration::from_millis(50)).fuzz("quick", 0..1 << 40)
            }
            Some("unjudged-storm") => Storm::squall().fuzz("tests/judges/lying-disks.ron", 0..5),
            // The example's own test shrinks this failure to the end.
            Some("failing-storm") => {
                example::STORM.shrink_within(Duration::from_millis(100)).fuzz("partitions", 0..1000)
            }
            _ => return example::main(),
        }
        return ExitCode::SUCCESS;
    }

    // None of these tests is a slow one, so `cargo test -- --ignored` must not repeat them.
    if std::env::args().any(|argument| argument == "--ignored") {
        return ExitCode::SUCCESS;
    }

    std::thread::scope(|scope| {
        // These three mostly wait, so the others run meanwhile.
        scope.spawn(a_step_that_never_returns_is_a_finding);
        scope.spawn(a_hunt_whose_first_run_outlasts_it_has_no_verdict);
        scope.spawn(a_hunt_that_spends_its_time_on_one_run_has_no_verdict);

        a_storm_shows_its_progress_and_ends_in_time();
        a_storm_replays_a_seed_without_shrinking();
        a_storm_that_judges_no_liveness_passes_with_a_warning();
        runs_what_it_was_handed();
        finds_and_replays();
        printed_commands_lead_from_a_failure_to_its_fix();
        printed_commands_keep_squalls_raft();
        compares_with_squall();
        a_released_baseline_fails_only_a_slower_cluster();
        the_workflow_tests_this_program_and_keeps_pages();
        a_hunt_names_what_it_has_not_tested();
        a_stuck_follower_is_explained();
        a_missing_feature_is_named();
    });
    ExitCode::SUCCESS
}

fn program(arguments: &[&str]) -> (Option<i32>, String) {
    program_with(arguments, None)
}

fn program_with(arguments: &[&str], variable: Option<(&str, &str)>) -> (Option<i32>, String) {
    let this = std::env::current_exe().expect("a program");
    let mut command = environment::command(this);
    command.env(IS_PROGRAM, "1").envs(variable).args(arguments);
    let Output { status, stdout, stderr } = command.output().expect("it runs");
    let text = [stdout, stderr].map(|bytes| String::from_utf8(bytes).expect("text")).concat();
    (status.code(), text)
}

fn a_storm_shows_its_progress_and_ends_in_time() {
    let (code, text) = program(&["timed-storm"]);
    assert!(code == Some(0) && text.starts_with("quick: ") && text.contains(" runs in "), "{code:?}: {text}");
}

fn a_storm_replays_a_seed_without_shrinking() {
    let (_, found) = program(&["failing-storm"]);
    assert!(found.contains("The smallest scenario"), "{found}");
    let line = |start| found.lines().find_map(|line| line.strip_prefix(start)).expect(start);
    let variable = line("replay: ").split(' ').next().and_then(|word| word.split_once('='));
    let (code, again) = program_with(&["failing-storm"], variable);
    assert!(code == Some(101) && !again.contains("The smallest scenario"), "{code:?}: {again}");
    assert!(again.contains(line("// It fails by: ")) && again.contains(line("replay: ")), "{again}");
}

fn runs_what_it_was_handed() {
    let (code, own) = program(&["run", SCENARIO]);
    assert!(code == Some(0) && own.contains("with primary-with-backups"), "{code:?}: {own}");
    let (code, squall) = program(&["run", SCENARIO, "--implementation", "Squall"]);
    assert!(code == Some(0) && !squall.contains("with primary-with-backups"), "{code:?}: {squall}");
    let (code, explained) = program(&["explain", SCENARIO]);
    assert!(code == Some(0) && explained.contains("crash"), "{code:?}: {explained}");
    let (code, twice) = program(&["run", SCENARIO, "--check-determinism"]);
    assert_eq!(code, Some(0), "{twice}");
    let (code, unknown) = program(&["run", SCENARIO, "--implementation", "mine.wasm"]);
    assert!(code == Some(2) && unknown.contains("this program has `primary-with-backups`"), "{unknown}");
}

fn finds_and_replays() {
    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().to_str().expect("a name");
    let (code, found) =
        program(&["fuzz", "partitions", "--seeds", "0..20", "--max-failures", "1", "--out", out]);
    assert!(code == Some(1) && found.contains("leader completeness"), "{code:?}: {found}");
    let kept = std::fs::read_dir(folder.path()).expect("a folder").flatten();
    let text = kept.filter_map(|file| std::fs::read_to_string(file.path()).ok());
    let text = text.collect::<String>();
    assert!(text.contains(r#"implementation: Guest("primary-with-backups")"#), "{text}");
}

/// The first command with this verb that the program has printed, up to the end of its column.
fn printed<'a>(text: &'a str, verb: &str) -> &'a str {
    let start = text.find(&format!("{} {verb} ", this_program())).expect(text);
    text[start..].lines().next().and_then(|line| line.split("  ").next()).expect("a command")
}

fn this_program() -> String {
    squall_judges::shell_word(&std::env::current_exe().expect("a program").to_string_lossy())
}

/// Runs a command in a shell, with this program built around `software`. It has to exit with `code`.
fn paste(command: &str, software: &str, folder: &Path, code: i32) -> String {
    let mut shell = environment::command("sh");
    shell.args(["-c", &format!("{command} 2>&1")]).current_dir(folder);
    let output = shell.env(NEGLIGENT, software).output().expect("a shell");
    let text = String::from_utf8(output.stdout).expect("text");
    assert_eq!(output.status.code(), Some(code), "{command}: {text}");
    text
}

fn printed_commands_lead_from_a_failure_to_its_fix() {
    let folder = tempfile::tempdir().expect("a folder");
    let broken = |command: &str, code| paste(command, "DropsEntries", folder.path(), code);

    let found = broken(&format!("{} fuzz quick --seeds 5..50 --max-failures 1 --jobs 1", this_program()), 3);
    let hunt = printed(&found, "fuzz");
    assert_eq!(printed(&broken(hunt, 3), "fuzz"), hunt);
    broken(&format!("{} --trials 0", printed(&found, "explain")), 0);
    broken(&format!("{} --runs 5", printed(&found, "shrink")), 0);

    let small = broken(&format!("{} run small.ron", this_program()), 3);
    let replay = printed(&small, "run");
    let digest = small.lines().find(|line| line.starts_with("digest: ")).expect("a digest");
    assert!(broken(replay, 3).contains(digest));

    // With the fix both pass, and the finding serves as a regression test.
    paste(hunt, "Never", folder.path(), 0);
    paste(replay, "Never", folder.path(), 0);
    Storm::over(&Negligent::Never).scenarios(folder.path().join("small.ron"));
}

/// Only Squall's Raft has the planted bug of this profile.
fn printed_commands_keep_squalls_raft() {
    let folder = tempfile::tempdir().expect("a folder");
    let run = |command: &str, code| paste(command, "Never", folder.path(), code);

    let found = run(&format!("{} fuzz canary --seed 0 --implementation Squall", this_program()), 1);
    run(printed(&found, "fuzz"), 1);
    run(&format!("{} --runs 1", printed(&found, "shrink")), 0);
}

fn compares_with_squall() {
    let (code, compared) = program(&["compare", SCENARIO, "--seeds", "0..3"]);
    let has_both = compared.contains("primary-with-backups") && compared.contains("Squall");
    assert!(code == Some(0) && has_both, "{code:?}: {compared}");
}

/// The release judged its `Availability` more mildly. This software is as good as the one that it ran.
fn a_released_baseline_fails_only_a_slower_cluster() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name).display().to_string();
    let copy_edited = |name: &str, old: &str, new: &str| {
        let text = std::fs::read_to_string(format!("tests/released/0.1.12/{name}")).expect(name);
        std::fs::write(path(name), text.replace(old, new)).expect("written");
        path(name)
    };

    let baseline = copy_edited(
        "share-baseline.json",
        r#""implementation": "Squall""#,
        r#""implementation": "negligent""#,
    );
    for (timeouts, expected) in [(r#""3s", "6s""#, 0), (r#""9s", "18s""#, 3)] {
        let scenario = copy_edited("share.ron", r#""3s", "6s""#, timeouts);
        let arguments = [
            "fuzz",
            &scenario,
            "--only=leader-crash",
            "--trials=0",
            "--baseline",
            &baseline,
            "--out",
            &path("out"),
        ];
        let (code, text) = program_with(&arguments, Some((NEGLIGENT, "Never")));
        assert_eq!(code, Some(expected), "{text}");
    }
}

/// Runs the steps of the workflow for users, with this program as theirs. Its protocol survives a crash, but
/// not a partition.
fn the_workflow_tests_this_program_and_keeps_pages() {
    const PROGRAM: &str = "run: target/release/examples/simulate ";
    let workflow = std::fs::read_to_string("examples/ci/rust.yml").expect("the workflow");
    let steps: Vec<&str> = workflow.lines().filter_map(|line| line.trim().strip_prefix(PROGRAM)).collect();
    let [scenarios, random] = steps[..] else { panic!("{steps:?}") };
    assert!(workflow.trim_end().ends_with("path: failures"), "the folder that is kept");
    let folder = tempfile::tempdir().expect("a folder");
    let run = |step: &str| {
        let mut shell = environment::command("sh");
        shell.args(["-c", &format!("\"$0\" {step}")]).arg(std::env::current_exe().expect("a program"));
        shell.current_dir(folder.path()).env(IS_PROGRAM, "1");
        shell.env("GITHUB_SHA", "0123456789abcdef0123456789abcdef01234567").output().expect("a shell")
    };
    let files = |inner: &str, ending: &str| -> Vec<_> {
        let all =
            std::fs::read_dir(folder.path().join(inner)).expect(inner).map(|it| it.expect("a file").path());
        all.filter(|file| file.to_string_lossy().ends_with(ending)).collect()
    };
    std::fs::create_dir(folder.path().join("scenarios")).expect("made");
    std::fs::copy(SCENARIO, folder.path().join("scenarios/crash.ron")).expect("copied");
    let passed = run(scenarios);
    assert_eq!(passed.status.code(), Some(0), "{passed:?}");

    let saved = run("fuzz --implementation Squall --seeds 0..1 --save-baseline known.json");
    assert_eq!(saved.status.code(), Some(0), "{saved:?}");
    let found = run(&random.replace("--max-failures 20", "--max-failures 1"));
    assert_eq!(found.status.code(), Some(1), "{found:?}");
    assert!(!files("failures/random", ".page.html").is_empty(), "{found:?}");

    let finding = &files("failures/random", ".ron")[0];
    std::fs::copy(finding, folder.path().join("scenarios/finding.ron")).expect("copied");
    assert_eq!(run(scenarios).status.code(), Some(1));
    assert_eq!(files("failures/scenarios", "finding.page.html").len(), 1);
}

fn negligent_hunt(software: &str, arguments: &[&str]) -> (Option<i32>, String) {
    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().to_str().expect("a name");
    program_with(&[&["fuzz", "handovers", "--out", out], arguments].concat(), Some((NEGLIGENT, software)))
}

fn a_step_that_never_returns_is_a_finding() {
    let (code, text) = negligent_hunt("Hangs", &["--for", "1s"]);
    let is_found = text.contains("endless step: failed in 1 run") && text.contains("--seeds 0..1");
    assert!(code == Some(3) && is_found, "{code:?}: {text}");
}

fn a_hunt_whose_first_run_outlasts_it_has_no_verdict() {
    let (code, text) = negligent_hunt("Dawdles", &["--for", "1s"]);
    assert!(code == Some(4) && text.contains("did not end in time"), "{code:?}: {text}");
}

fn a_hunt_that_spends_its_time_on_one_run_has_no_verdict() {
    let (code, text) = negligent_hunt("DawdlesLater", &["--for", "8s", "--jobs", "1"]);
    let has_finished_runs = text.contains("no failure in");
    let names_the_run = text.contains("took most of the time") && text.contains("let that run end: ");
    assert!(code == Some(4) && has_finished_runs && names_the_run, "{code:?}: {text}");
}

fn a_hunt_names_what_it_has_not_tested() {
    let (code, text) = negligent_hunt("ClaimsNothing", &["--seeds", "0..40", "--quiet"]);
    let line = "not tested, since they took effect in no run: pre-vote\n";
    assert!(code == Some(0) && text.contains(line), "{code:?}: {text}");
}

fn a_missing_feature_is_named() {
    let folder = tempfile::tempdir().expect("a folder");
    let [file, out] = ["deaf.ron", "out"].map(|name| folder.path().join(name).display().to_string());
    let scenario = r#"(format: 1, name: "deaf", duration: "6s", cluster: (voters: 3, raft: (pre_vote: true)),
        clients: (count: 2, arrival: OpenLoop(rate: 10)), faults: [(at: "1s", for: "4s", do: Deaf(Leader))],
        expect: [Downtime(at_most: "2s")])"#;
    std::fs::write(&file, scenario).expect("written");

    for command in [&["explain", &file][..], &["fuzz", &file, "--seeds", "0..29", "--out", &out]] {
        let (_, text) = program_with(command, Some((NEGLIGENT, "LacksCheckQuorum")));
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(text.contains("adding `check_quorum` to your Raft"), "{text}");
    }
}

fn a_stuck_follower_is_explained() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("stuck.ron");
    let scenario = r#"(format: 1, name: "stuck", duration: "4s", settle: (from: "2s"), clients: (count: 1),
        cluster: (voters: 3, first_leader: 1, raft: (pre_vote: true)), expect: [NoLaggards(within: "1s")])"#;
    std::fs::write(&file, scenario).expect("written");
    let explain = ["explain", file.to_str().expect("a name"), "--trials", "0"];

    let (_, text) = program_with(&explain, Some((NEGLIGENT, "DropsEntries")));
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for wanted in [
        "n1 leads in term 1",
        "sent AppendEntries of term 1 to n2 n3",
        "n3 asks for pre-votes",
        "n1 refused: ",
    ] {
        assert!(text.contains(wanted), "{wanted}: {text}");
    }

    let (code, text) = program_with(&explain, Some((NEGLIGENT, "ClaimsNothing")));
    assert!(code == Some(0) && !text.contains("Stuck"), "{code:?}: {text}");
}

fn a_storm_that_judges_no_liveness_passes_with_a_warning() {
    let (code, text) = program(&["unjudged-storm"]);
    assert_eq!(code, Some(0), "{text}");
    assert!(text.contains("liveness not judged: no quorum of intact disks"), "{text}");
}

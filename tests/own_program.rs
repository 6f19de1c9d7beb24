//! A program built around a user's implementation offers all commands for it. This test is such a program
//! when it calls itself.

#[path = "../examples/primary-with-backups.rs"]
#[allow(dead_code, reason = "its tests run elsewhere")]
mod example;

use squall::testing::Storm;
use std::process::{Command, ExitCode, Output};
use std::time::Duration;

const IS_PROGRAM: &str = "SQUALL_TEST_OWN_PROGRAM";
const SCENARIO: &str = "examples/primary-with-backups/primary-crash.ron";

fn main() -> ExitCode {
    if std::env::var_os(IS_PROGRAM).is_some() {
        match std::env::args().nth(1).as_deref() {
            Some("timed-storm") => {
                Storm::squall().jobs(1).within(Duration::from_millis(50)).fuzz("quick", 0..1 << 40)
            }
            Some("failing-storm") => example::STORM.fuzz("partitions", 0..1000),
            _ => return example::main(),
        }
        return ExitCode::SUCCESS;
    }
    a_storm_shows_its_progress_and_ends_in_time();
    a_storm_replays_a_seed_without_shrinking();
    runs_what_it_was_handed();
    finds_and_replays();
    compares_with_squall();
    println!("own_program: ok");
    ExitCode::SUCCESS
}

fn program(arguments: &[&str]) -> (Option<i32>, String) {
    program_with(arguments, None)
}

fn program_with(arguments: &[&str], variable: Option<(&str, &str)>) -> (Option<i32>, String) {
    let this = std::env::current_exe().expect("a program");
    let mut command = Command::new(this);
    command.env(IS_PROGRAM, "1").env_remove("GITHUB_ACTIONS").envs(variable).args(arguments);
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
    let (code, found) = program(&["fuzz", "partitions", "--seeds", "0..20", "--out", out]);
    assert!(code == Some(1) && found.contains("leader completeness"), "{code:?}: {found}");
    let kept = std::fs::read_dir(folder.path()).expect("a folder").flatten();
    let text = kept.filter_map(|file| std::fs::read_to_string(file.path()).ok());
    let text = text.collect::<String>();
    assert!(text.contains(r#"implementation: Guest("primary-with-backups")"#), "{text}");
}

fn compares_with_squall() {
    let (code, compared) = program(&["compare", SCENARIO, "--seeds", "0..3"]);
    let has_both = compared.contains("primary-with-backups") && compared.contains("Squall");
    assert!(code == Some(0) && has_both, "{code:?}: {compared}");
}

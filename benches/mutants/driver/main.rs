//! The two commands of `squall` that `measure.py` needs. Its copy of Squall has to be built anew with the
//! mutants, and the whole program would take far longer.
//!
//! ```text
//! squall-mutants hunt SEEDS SECONDS   like `squall fuzz`, until a run fails
//! squall-mutants run FILE [SEEDS]     like `squall run`
//! ```
//!
//! `SEEDS` is their number, counted from 0. A hunt prints a line on its finding, and then the finding's
//! scenario. Without a finding it prints a digest of all runs.
//!
//! The exit code is 0 for a pass, 1 for a failure and 4 if there is no verdict.

use squall_core::plan::Plan;
use squall_core::world::Pulse;
use squall_fuzzer::{Hunt, RandomRun, Strategy};
use squall_judges::RunVerdict;
use squall_language::scenario;
use squall_runner::Failure;
use std::process::{ExitCode, exit};
use std::time::{Duration, Instant};

const FAILED: u8 = 1;
const BAD_INPUT: u8 = 2;
const NO_VERDICT: u8 = 4;

/// A step never returns if the run has handled no event for this many seconds, as in `squall fuzz`.
const LONGEST_SILENCE: u64 = 30;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let number = |text: &str| text.parse::<u64>().expect("a whole number");

    match arguments[..] {
        ["hunt", seeds, seconds] => hunt(number(seeds), number(seconds)),
        ["run", file] => run([read(file)]),
        ["run", file, seeds] => {
            let plan = read(file);
            run((0..number(seeds)).map(|seed| Plan { seed, ..plan.clone() }))
        }
        _ => {
            eprintln!("usage: squall-mutants hunt SEEDS SECONDS\n       squall-mutants run FILE [SEEDS]");
            ExitCode::from(BAD_INPUT)
        }
    }
}

/// Makes random runs until one fails, or until the seeds or the seconds are used up.
#[expect(clippy::disallowed_methods, reason = "the clock decides only how many runs are made")]
fn hunt(seeds: u64, seconds: u64) -> ExitCode {
    let text = scenario::shipped::profile("default").expect("it comes with Squall");
    let (profile, _) = scenario::read_profile(text).expect("it is valid");
    let hunt = Hunt::new(&profile, Strategy::Mixed);

    let began = Instant::now();
    let pulse = Pulse::of_this_thread();
    std::thread::spawn(move || end_if_stuck(&pulse, seconds));

    let mut hunter = hunt.hunter();
    let mut has_verdict = false;
    let mut digest = 0_u128;
    for seed in (0..seeds).take_while(|_| began.elapsed().as_secs() < seconds) {
        let RandomRun { plan, assessment, .. } = hunter.run(seed);
        if let Some(failure) = Failure::of(&assessment) {
            // The scenario begins in the second line, but the message of a panic may have several.
            let signature = failure.signature.to_string().replace('\n', " ");
            print!("seed {seed}: {signature}\n{}", scenario::write(&plan));
            return ExitCode::from(FAILED);
        }
        has_verdict |= assessment.verdict == RunVerdict::Pass;
        digest = digest.wrapping_add(assessment.digest.value());
    }
    println!("{digest:032x}");
    if has_verdict { ExitCode::SUCCESS } else { ExitCode::from(NO_VERDICT) }
}

/// Ends the process if a step does not return, or if one run goes on long after the hunt's `seconds`.
fn end_if_stuck(pulse: &Pulse, seconds: u64) -> ! {
    let mut silence = 0;
    for _ in 0..seconds + LONGEST_SILENCE + 1 {
        let before = pulse.read();
        std::thread::sleep(Duration::from_secs(1));
        silence = if pulse.read() == before { silence + 1 } else { 0 };

        if silence >= LONGEST_SILENCE {
            println!("endless step");
            exit(FAILED.into());
        }
    }
    exit(NO_VERDICT.into())
}

/// Runs plans until one fails.
fn run(plans: impl IntoIterator<Item = Plan>) -> ExitCode {
    let mut code = ExitCode::SUCCESS;
    for plan in plans {
        match squall_runner::Run::new(&plan).judge_with(squall_judges::Judges::new(&plan)).assess().verdict {
            RunVerdict::Pass => {}
            RunVerdict::Vacuous | RunVerdict::Undecided => code = ExitCode::from(NO_VERDICT),
            _ => return ExitCode::from(FAILED),
        }
    }
    code
}

fn read(file: &str) -> Plan {
    let text = std::fs::read_to_string(file).expect("a file with a scenario");
    match scenario::read(&text) {
        Ok((plan, _)) => plan,
        Err(errors) => {
            eprintln!("{}", errors.render(file, &text, false));
            exit(BAD_INPUT.into())
        }
    }
}

//! Repeats a run in a second process and compares the records. The second process gets the scenario on its
//! standard input, since the file may have changed.

use super::Arguments;
use crate::cli::{Failure, Output, Status};
use anyhow::{Context, anyhow};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::Observer;
use squall_fuzzer::runner::{self, Checkpoints, Difference, Options, Window};
use squall_judges::report::Judges;
use squall_language::scenario;
use std::io::Write;
use std::ops::Range;
use std::process::{Command, Stdio};
use std::time::SystemTime;

/// Arguments of the hidden `squall replay`, which reads a scenario from its standard input.
#[derive(Debug, clap::Args)]
pub(in crate::cli) struct ReplayArguments {
    #[arg(long)]
    until: Option<Duration>,
    #[arg(long)]
    fail_fast: bool,
    /// Print the records from this number ..
    #[arg(long, requires = "to")]
    from: Option<u64>,
    /// .. to this one, excluded.
    #[arg(long, requires = "from")]
    to: Option<u64>,
    #[arg(long)]
    inject_nondeterminism: bool,
}

/// A run to repeat.
#[derive(Debug)]
pub(super) struct Again<'a> {
    plan: &'a Plan,
    until: Option<Duration>,
    fail_fast: bool,
    disturb: bool,
}

impl<'a> Again<'a> {
    pub(super) fn new(arguments: &Arguments, plan: &'a Plan) -> Self {
        Self {
            plan,
            until: arguments.closer.until,
            fail_fast: arguments.fail_fast,
            disturb: arguments.inject_nondeterminism,
        }
    }

    /// Repeats the run in a second process and compares its checkpoints with `ours`. Returns the difference,
    /// if any.
    pub(super) fn compare(&self, ours: &[String]) -> anyhow::Result<Option<String>> {
        let printed = self.elsewhere(None)?;
        let theirs = runner::parse_checkpoints(&printed)
            .ok_or_else(|| anyhow!("the second process printed no checkpoints but `{}`", printed.trim()))?;
        let Some(range) = runner::compare(ours, &theirs) else { return Ok(None) };
        let mut window = Window::new(range.clone());
        self.here(&mut window);
        let theirs = self.elsewhere(Some(&range))?;
        let theirs: Vec<String> = theirs.lines().map(str::to_owned).collect();
        let shown = match Difference::find(&window.into_lines(), &theirs) {
            Some(difference) => difference.between("here", "there"),
            None => {
                format!("records {} to {} differed, but not when run once more", range.start, range.end - 1)
            }
        };
        Ok(Some(format!("{shown}\n{}", runner::ADVICE)))
    }

    /// The options of the run, the same for the first time and for each repetition.
    pub(super) fn options(&self) -> Options {
        Options {
            disturbance: self.disturb.then(wall_clock_noise),
            until: self.until.map(|until| Time::ZERO + until),
            ..Options::default()
        }
    }

    /// Repeats the run in this process. After a panic the records up to it are compared.
    fn here(&self, observer: &mut dyn Observer) {
        let options = self.options();
        if self.fail_fast {
            let mut judges = Judges::new(self.plan).stopping_at_violation(true);
            runner::judge(self.plan, &mut judges, &mut [observer], &options);
        } else {
            let _ = runner::watch(self.plan, self.plan.seed, observer, &options);
        }
    }

    /// The output of a second process: the run's checkpoints, or the records of a range.
    fn elsewhere(&self, range: Option<&Range<u64>>) -> anyhow::Result<String> {
        let program = std::env::current_exe().context("this program can't find itself")?;
        let mut command = Command::new(program);
        command.arg("replay");
        if let Some(range) = range {
            command.args(["--from", &range.start.to_string(), "--to", &range.end.to_string()]);
        }
        if let Some(until) = self.until {
            command.args(["--until", &until.to_string()]);
        }
        command.args(self.fail_fast.then_some("--fail-fast"));
        command.args(self.disturb.then_some("--inject-nondeterminism"));
        command.env_remove("GITHUB_ACTIONS");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut second = command.spawn().context("a second process can't be started")?;
        // It reads everything before it writes. If it has ended already, its status shows why.
        let _ = second.stdin.take().map(|mut input| input.write_all(scenario::write(self.plan).as_bytes()));
        let result = second.wait_with_output().context("the second process is lost")?;
        if !result.status.success() {
            let why = String::from_utf8_lossy(&result.stderr).trim().to_owned();
            return Err(anyhow!("the second process failed ({}): {why}", result.status));
        }
        String::from_utf8(result.stdout).context("the second process printed no text")
    }
}

/// A delay that differs in every process.
#[expect(clippy::disallowed_methods, reason = "nondeterminism is what is asked for")]
fn wall_clock_noise() -> Duration {
    let clock = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).map_or(0, |since| since.as_nanos());
    let mixed = squall_core::rng::Stream::new(clock as u64, "noise", u64::from(std::process::id()), 0).word();
    Duration::from_nanos(1 + mixed % 1_000_000)
}

/// `squall replay`, the second process of [`Again`].
pub(in crate::cli) fn replay(arguments: &ReplayArguments, output: &Output) -> Result<Status, Failure> {
    let text = std::io::read_to_string(std::io::stdin()).context("standard input can't be read")?;
    let (plan, _) = scenario::read(&text).map_err(|errors| anyhow!("{errors}"))?;
    let again = Again {
        plan: &plan,
        until: arguments.until,
        fail_fast: arguments.fail_fast,
        disturb: arguments.inject_nondeterminism,
    };
    let lines = match (arguments.from, arguments.to) {
        (Some(from), Some(to)) => {
            let mut window = Window::new(from..to);
            again.here(&mut window);
            window.into_lines()
        }
        _ => {
            let mut checkpoints = Checkpoints::default();
            again.here(&mut checkpoints);
            checkpoints.finish()
        }
    };
    output.print(format_args!("{}\n", lines.join("\n")))?;
    Ok(Status::Held)
}

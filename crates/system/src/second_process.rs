//! Repeats a run in a second process and compares the records. The second process gets the scenario on its
//! standard input, since the file may have changed.

use anyhow::{Context, anyhow};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::Observer;
use squall_judges::Judges;
use squall_language::{adapters, scenario};
use squall_runner::{Checkpoints, Difference, Run, Window};
use std::io::Write;
use std::ops::Range;
use std::process::{Command, Stdio};
use std::time::SystemTime;

/// A run to repeat.
#[derive(Clone, Copy, Debug)]
pub struct Again<'a> {
    pub plan: &'a Plan,
    /// The virtual time at which the run stops early.
    pub until: Option<Duration>,
    /// Whether the run stops at its first broken rule.
    pub fail_fast: bool,
    /// Whether the run is made nondeterministic, to test the check.
    pub disturb: bool,
}

impl<'plan> Again<'plan> {
    /// Repeats the run in a second process and compares its checkpoints with `ours`. Returns the difference,
    /// if any.
    pub fn compare(&self, ours: &[String]) -> anyhow::Result<Option<String>> {
        let printed = self.elsewhere(None)?;
        let theirs = squall_runner::parse_checkpoints(&printed)
            .ok_or_else(|| anyhow!("the second process printed no checkpoints but `{}`", printed.trim()))?;
        let Some(range) = squall_runner::compare(ours, &theirs) else { return Ok(None) };

        // Both sides repeat the run once more, for the records between the checkpoints that differ.
        let ours = self.lines(Some(range.clone()));
        let theirs = self.elsewhere(Some(&range))?;
        let theirs: Vec<String> = theirs.lines().map(str::to_owned).collect();
        let shown = match Difference::find(&ours, &theirs) {
            Some(difference) => difference.between("here", "there"),
            None => {
                format!("records {} to {} differed, but not when run once more", range.start, range.end - 1)
            }
        };
        Ok(Some(format!("{shown}\n{}", squall_runner::advice_for(self.plan.cluster.implementation))))
    }

    /// The run, the same for the first time and for each repetition.
    pub fn run<'run>(&self) -> Run<'plan, 'run> {
        Run::new(self.plan).until(self.end()).disturbed_by(self.disturb.then(wall_clock_noise))
    }

    /// The time at which the run stops early.
    pub fn end(&self) -> Option<Time> {
        self.until.map(|until| Time::ZERO + until)
    }

    /// Repeats the run in this process. Returns the records of a range, or else the run's checkpoints.
    pub fn lines(&self, range: Option<Range<u64>>) -> Vec<String> {
        match range {
            Some(range) => {
                let mut window = Window::new(range);
                self.here(&mut window);
                window.into_lines()
            }
            None => {
                let mut checkpoints = Checkpoints::default();
                self.here(&mut checkpoints);
                checkpoints.finish()
            }
        }
    }

    /// Repeats the run in this process. After a panic the records up to it are compared.
    fn here(&self, observer: &mut dyn Observer) {
        if self.fail_fast {
            let judges = Judges::new(self.plan).failing_fast(self.plan, true);
            self.run().observed_by(observer).judge_with(judges);
        } else {
            let _ = self.run().watch(observer);
        }
    }

    /// The output of a second process: the run's checkpoints, or the records of a range.
    fn elsewhere(&self, range: Option<&Range<u64>>) -> anyhow::Result<String> {
        let program = std::env::current_exe().context("this program can't find itself")?;
        let mut command = Command::new(program);
        command.arg("second-process");
        let name = self.plan.cluster.implementation.name();
        if adapters::needs_command_line(name) {
            command.args(["--implementation", name]);
        }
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

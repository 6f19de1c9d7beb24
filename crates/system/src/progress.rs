//! Shows the progress of runs on standard error.

use indicatif::{HumanCount, HumanDuration, ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};
use squall_runner::PROGRESS_STEPS;
use std::io::{IsTerminal, Write};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// A progress bar that vanishes at the end. A terminal without escape codes gets a line now and then instead,
/// and a pipe or a file gets nothing.
#[derive(Debug)]
pub struct Progress {
    bar: ProgressBar,
    /// What is counted.
    what: &'static str,
    /// The number of the last interval with a printed line, if there is no bar.
    printed: AtomicU64,
}

/// Seconds between two lines, if there is no bar.
const EVERY: u64 = 30;

/// The time between two updates of a bar that takes no step.
const TICK: std::time::Duration = std::time::Duration::from_millis(200);

/// Whether the user has forbidden escape codes, which a bar needs to redraw itself.
static IS_PLAIN: AtomicBool = AtomicBool::new(false);

impl Progress {
    /// Makes all later progress of this process do without escape codes.
    pub fn forbid_escape_codes() {
        IS_PLAIN.store(true, Ordering::Relaxed);
    }

    /// A bar for one run.
    pub fn of_run(name: &str) -> Self {
        let template = "{prefix:.30} {wide_bar} {percent:>3} % of simulated time{left}";
        let progress = Self::new(PROGRESS_STEPS, "parts of the simulated time", template);
        progress.bar.set_prefix(name.to_owned());
        progress
    }

    /// A bar for this many runs.
    pub fn of_runs(count: u64) -> Self {
        Self::ticking(count, "runs", "{prefix}{wide_bar} {human_pos} of {human_len} runs, {rate}{msg}{left}")
    }

    /// The same for one of several stages, whose title says what the runs are for.
    pub fn of_stage(title: &str, count: u64) -> Self {
        let progress = Self::of_runs(count);
        progress.bar.set_prefix(format!("{title} "));
        progress
    }

    /// A line for a stage whose number of runs is not known beforehand.
    pub fn of_search(title: &str) -> Self {
        let progress =
            Self::ticking(0, "runs", "{spinner} {prefix}: {human_pos} runs, {rate}, for {elapsed}");
        progress.bar.set_prefix(title.to_owned());
        progress
    }

    /// A bar for random runs. Without a `count` it shows no remaining time.
    pub fn of_seeds(count: Option<u64>) -> Self {
        let template = match count {
            Some(_) => "{wide_bar} {human_pos} of {human_len} seeds, {rate}{msg}{left}",
            None => "{spinner} {human_pos} seeds, {rate}{msg}, for {elapsed}",
        };
        Self::ticking(count.unwrap_or(0), "seeds", template)
    }

    /// A bar for the trials of a study.
    pub fn of_trials(count: u64) -> Self {
        Self::ticking(count, "trials", "{wide_bar} {human_pos} of {human_len} trials, {rate}{left}")
    }

    /// A bar for scripts and hunts, of which some take long.
    pub fn of_hunts(count: u64) -> Self {
        let template = "{wide_bar} {human_pos} of {human_len} scripts and campaigns, for {elapsed}";
        Self::ticking(count, "scripts and campaigns", template)
    }

    /// A line for work whose steps can't be counted, such as "proving the causes". It appears only once the
    /// work keeps the user waiting.
    pub fn of_wait(work: &'static str) -> Self {
        let progress = Self::new(0, "", "");
        let line = move |state: &ProgressState, out: &mut dyn std::fmt::Write| {
            if let seconds @ 1.. = state.elapsed().as_secs() {
                let _ = write!(out, "{work}, for {seconds}s");
            }
        };
        if let Some(style) = ProgressStyle::with_template("{line}").ok().filter(|_| !progress.bar.is_hidden())
        {
            progress.bar.set_style(style.with_key("line", line));
            progress.bar.enable_steady_tick(TICK);
        }
        progress
    }

    /// A bar that updates its times between steps too.
    fn ticking(steps: u64, what: &'static str, template: &str) -> Self {
        let progress = Self::new(steps, what, template);
        progress.bar.enable_steady_tick(TICK);
        progress
    }

    fn new(steps: u64, what: &'static str, template: &str) -> Self {
        let is_plain = IS_PLAIN.load(Ordering::Relaxed);
        let target = if is_plain { ProgressDrawTarget::hidden() } else { ProgressDrawTarget::stderr() };
        let bar = ProgressBar::with_draw_target((steps > 0).then_some(steps), target);
        let style = ProgressStyle::with_template(template);
        let style = style.unwrap_or_else(|_| ProgressStyle::default_bar());
        let rate = |state: &ProgressState, out: &mut dyn std::fmt::Write| {
            let decimals = if state.per_sec() < 10.0 { 1 } else { 0 };
            let _ = write!(out, "{:.decimals$}/s", state.per_sec());
        };
        let left = |state: &ProgressState, out: &mut dyn std::fmt::Write| {
            if let Some(left) = time_left(state.elapsed(), state.pos(), state.len()) {
                let _ = write!(out, ", {left:#} left");
            }
        };
        bar.set_style(style.with_key("rate", rate).with_key("left", left));
        Self { bar, what, printed: AtomicU64::new(0) }
    }

    /// Counts one more step.
    pub fn step(&self) {
        self.steps(1);
    }

    /// Counts more steps.
    pub fn steps(&self, count: u64) {
        self.bar.inc(count);
        if self.bar.is_hidden() {
            self.print_line();
        }
    }

    /// Prints a line, if the last one is old enough.
    fn print_line(&self) {
        let due = self.bar.elapsed().as_secs() / EVERY;
        if self.printed.swap(due, Ordering::Relaxed) < due && std::io::stderr().is_terminal() {
            let of = self.bar.length().map_or(String::new(), |all| format!(" of {}", HumanCount(all)));
            let left = time_left(self.bar.elapsed(), self.bar.position(), self.bar.length());
            let left = left.map_or(String::new(), |left| format!(", {left} left"));
            let done = HumanCount(self.bar.position());
            // An error means that nobody reads the output.
            let _ = writeln!(std::io::stderr(), "{done}{of} {}{}{left}", self.what, self.bar.message());
        }
    }

    /// Shows the number of failed runs.
    pub fn failed(&self, count: u64) {
        self.bar.set_message(format!(", {count} failed"));
    }

    /// Hides the bar while `print` runs.
    pub fn suspend<T>(&self, print: impl FnOnce() -> T) -> T {
        self.bar.suspend(print)
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

/// The time left at the mean pace so far; `None` before the first step. The bar's own estimate follows the
/// latest steps, and gives years after one slow one.
fn time_left(elapsed: std::time::Duration, done: u64, all: Option<u64>) -> Option<HumanDuration> {
    let seconds = elapsed.as_secs_f64() * all?.saturating_sub(done) as f64 / done as f64;
    std::time::Duration::try_from_secs_f64(seconds).ok().map(HumanDuration)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_left_follows_the_mean_pace() {
        let left =
            |done, all| time_left(std::time::Duration::from_secs(60), done, all).map(|it| it.0.as_secs());
        assert_eq!([left(1, Some(4)), left(0, Some(4)), left(1, None)], [Some(180), None, None]);
    }
}

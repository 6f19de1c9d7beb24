//! The program `squall`. [`main_with`] gives your own Raft all of its commands.

// A command parses its arguments, calls its subject, and prints the result. Whatever computes, searches
// or lays out a report lives in a module beside this one, which knows nothing of `Output`, `Failure` or
// `Status`. Where such a module has something to say on the way, the command hands it a function.
//
// Results go to standard output, diagnostics and progress to standard error.

mod access;
mod advise;
mod answer;
mod check;
mod check_history;
mod compare;
mod diagnose;
mod diff;
mod ending;
mod explain;
mod from;
mod fuzz;
mod gallery;
mod hand_over;
mod implementation;
mod inputs;
mod invocation;
mod junit;
mod lab;
mod learn;
mod list;
mod manual;
mod merge;
mod numbers;
mod options;
mod output;
mod overview;
mod play;
mod process;
mod run;
mod score;
mod second_process;
mod shrink;
mod study;
mod what_if;

use clap::error::{ContextKind, ContextValue};
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand, ValueEnum};
use output::Output;
use squall_judges::{RunVerdict, shell_word};
use squall_language::adapters::{self, Guests, SharedSoftware};
use squall_language::scenario::vocabulary::Language;
use squall_render::ci::{Invalid, as_text};
use squall_runner::FileError;
use squall_system::files::uses::Refusal;
use std::ffi::OsString;
use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

/// Simulates a Raft cluster under faults: was it safe, was it available, and why.
#[derive(Debug, Parser)]
#[command(name = "squall", version, max_term_width = 100, after_help = EXIT_CODES)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
    /// When to use colour: auto, always or never.
    #[arg(
        long,
        value_enum,
        default_value = "auto",
        global = true,
        hide_possible_values = true,
        value_name = "WHEN"
    )]
    color: Color,
}

const EXIT_CODES: &str = "\
Exit codes, most serious first:
  5  two runs of the same scenario and seed differed
  1  a safety rule was broken, a node panicked, or a planted bug survived
  3  an expectation failed, time stopped (livelock), or a report got worse
  4  no verdict: too little happened, seeds are missing, or a run is undecided
  6  incomplete: an unwritable file, an interrupt, or a shard with seeds left
  2  wrong usage, invalid input, or a feature that the implementation lacks
  0  all rules and expectations held, or the report that was asked for is done";

/// When to colour.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum Color {
    Auto,
    Always,
    Never,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run scenarios: who led, who was served, and what broke.
    Run(run::Arguments),
    /// Search for failures: in your scenario, or with random runs.
    Fuzz(fuzz::Arguments),
    /// Test your solution of the Raft lab of MIT 6.824 or 6.5840.
    Lab(lab::Arguments),
    /// Combine the results of several machines into one report.
    Merge(merge::Arguments),
    /// Validate scenarios, profiles and studies.
    Check(check::Arguments),
    /// Check whether a history of operations is linearizable.
    CheckHistory(check_history::Arguments),
    /// Write a random run as a scenario with exact times and nodes.
    Resolve(shrink::ResolveArguments),
    /// Make a failing scenario as small as possible.
    Shrink(shrink::ShrinkArguments),
    /// Measure a scenario over many seeds and a grid of parameters.
    Study(study::Arguments),
    /// Recommend timers and options such as pre-vote.
    Advise(advise::Arguments),
    /// Compare two reports of the same seeds, and find regressions.
    Diff(diff::Arguments),
    /// Run the same scenarios with several implementations.
    Compare(compare::Arguments),
    /// Explain what failed, why, and what would have helped.
    Explain(explain::Arguments),
    /// Measure how often reports blame the right faults.
    Score(score::Arguments),
    /// Plant bugs, and report which check catches each.
    Gallery(gallery::Arguments),
    /// Open a live cluster in the browser, with lessons.
    Play(play::Arguments),
    /// Write a page that teaches Raft with ten recorded runs.
    Learn(learn::Arguments),
    /// List the scenarios that come with Squall, or print one.
    List(list::Arguments),
    /// Turn the settings of a real cluster into a scenario.
    From(from::Arguments),
    /// Find outages and their causes in real logs and metrics.
    Diagnose(diagnose::Arguments),
    /// Show which requests a node accepts in which role.
    Access(access::Arguments),
    /// Print shell completions.
    Completions(manual::CompletionArguments),
    /// Print the manual page, or write all pages to a folder.
    Man(manual::ManArguments),
    /// Repeat a run for `run --check-determinism` and print its checkpoints or records.
    #[command(hide = true)]
    SecondProcess(second_process::Arguments),
}

/// The outcome of a command. Of several the most serious becomes the exit code: see [`Status::worst`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Status {
    /// All held.
    Held,
    /// Bad usage or a bad scenario.
    BadInput,
    /// Squall could not do its work.
    Failed,
    /// Too little happened for a verdict, or it could not be decided.
    Vacuous,
    /// An expectation failed, or time stopped.
    Liveness,
    /// A safety rule was broken.
    Unsafe,
    /// Two runs differed.
    Nondeterministic,
}

impl Status {
    /// The more serious of two.
    pub(crate) fn worst(self, other: Self) -> Self {
        self.max(other)
    }

    const fn code(self) -> u8 {
        match self {
            Self::Held => 0,
            Self::Unsafe => 1,
            Self::BadInput => 2,
            Self::Liveness => 3,
            Self::Vacuous => 4,
            Self::Nondeterministic => 5,
            Self::Failed => 6,
        }
    }
}

impl From<RunVerdict> for Status {
    fn from(verdict: RunVerdict) -> Self {
        match verdict {
            RunVerdict::Pass => Self::Held,
            RunVerdict::Vacuous | RunVerdict::Undecided => Self::Vacuous,
            RunVerdict::Expectation | RunVerdict::Livelock => Self::Liveness,
            RunVerdict::Safety | RunVerdict::Panicked => Self::Unsafe,
            RunVerdict::Nondeterminism => Self::Nondeterministic,
        }
    }
}

/// Why a command failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    /// Invalid input or arguments: the first error alone, and the text to print.
    #[error("{text}")]
    BadInput { message: String, text: String },
    /// An interrupt left nothing to report, with the text to print.
    #[error("interrupted: {0}")]
    Interrupted(&'static str),
    /// A file can't be written.
    #[error("error: {0}")]
    File(#[from] FileError),
    /// Anything else.
    #[error("error: {0:#}")]
    Other(#[from] anyhow::Error),
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        Self::bad_input(refusal)
    }
}

impl Failure {
    /// An error in the input or the arguments. Further lines of the message may give help.
    fn bad_input(message: impl std::fmt::Display) -> Self {
        Self::BadInput { message: message.to_string(), text: format!("error: {message}") }
    }

    /// The first line of the first error, without its label.
    fn headline(&self) -> String {
        let message = match self {
            Self::BadInput { message, .. } => message.clone(),
            Self::Interrupted(_) => self.to_string(),
            Self::File(error) => error.to_string(),
            Self::Other(error) => format!("{error:#}"),
        };
        message.lines().next().unwrap_or_default().to_owned()
    }

    /// This failure as the reason why an input can't be run, without colour.
    fn of_input(&self, file: &Path) -> Invalid {
        let plain = |text: &str| anstream::adapter::strip_str(text).to_string().trim_end().to_owned();
        Invalid {
            file: file.display().to_string(),
            error: plain(&self.to_string()),
            headline: plain(&self.headline()),
        }
    }

    const fn status(&self) -> Status {
        match self {
            Self::BadInput { .. } => Status::BadInput,
            Self::Interrupted(_) | Self::Other(_) | Self::File(_) => Status::Failed,
        }
    }
}

/// Runs the program with software of your own, which its commands run unless `--implementation` names
/// another. Scenarios write `implementation: Guest("NAME")` for it.
///
/// ```no_run
/// # use squall::raft::RaftSoftware as MyRaft;
/// fn main() -> std::process::ExitCode {
///     squall::cli::main_with("my-raft", &MyRaft)
/// }
/// ```
pub fn main_with(name: &'static str, software: SharedSoftware) -> ExitCode {
    adapters::invite(Box::leak(Box::new(OneGuest { name, software })));
    main()
}

/// Does the same as [`main_with`] from a test, which can reach the private items of your crate.
///
/// ```no_run
/// # use squall::raft::RaftSoftware as MyRaft;
/// // With `#[test]`:
/// fn squall() -> std::process::ExitCode {
///     squall::cli::test_with("my-raft", &MyRaft)
/// }
/// ```
///
/// The command follows a second `--`, as in `cargo test --lib -- --exact squall -- explain FILE`. Without a
/// command the test does nothing.
pub fn test_with(name: &'static str, software: SharedSoftware) -> ExitCode {
    let command: Vec<OsString> = std::env::args_os().skip_while(|word| word != "--").skip(1).collect();
    if command.is_empty() {
        return ExitCode::SUCCESS;
    }
    adapters::invite(Box::leak(Box::new(OneGuest { name, software })));
    let program = format!("{} --", squall_findings::testing::command_of_this_test());
    main_of([name.into()].into_iter().chain(command).collect(), Some(program))
}

/// Lets each run reuse the memory of the one before, which saves a fifth of the time of short runs. glibc
/// returns free memory to the system once it exceeds twice the largest mapped block that was ever freed
/// (`man mallopt`).
fn keep_freed_memory() {
    drop(std::hint::black_box(Vec::<u8>::with_capacity(4 << 20)));
}

/// The software that a program was handed.
struct OneGuest {
    name: &'static str,
    software: SharedSoftware,
}

impl Guests for OneGuest {
    fn find(&self, name: &str) -> Result<SharedSoftware, (String, String)> {
        let own = self.name;
        let other = || (format!("there is no implementation `{name}`"), format!("this program has `{own}`"));
        if name == own { Ok(self.software) } else { Err(other()) }
    }

    fn usual(&self) -> Option<&'static str> {
        Some(self.name)
    }
}

/// Runs the program with the process's arguments.
pub fn main() -> ExitCode {
    let words: Vec<OsString> = std::env::args_os().collect();
    let program = words.first().and_then(|path| path.to_str()).map(shell_word);
    main_of(words, program)
}

/// Runs the program with these words. `program` is what a user types to start it.
fn main_of(words: Vec<OsString>, program: Option<String>) -> ExitCode {
    keep_freed_memory();
    hand_over::prepare();

    // Parsing an implementation may start a program or compile a module, which takes time.
    squall_system::files::when_interrupted(ending::interrupted);
    junit::withdraw_older_results();
    squall_runner::on_impossible_effect(process::refuse_adapter);
    let matches = overview::grouped(Arguments::command()).try_get_matches_from(words);
    let matches = matches.inspect(|matches| invocation::install(matches, program));
    let read = |matches| Ok((Arguments::from_arg_matches(&matches)?, what_if::Set::of(&matches)));
    let (arguments, set) = match matches.and_then(read) {
        Ok(read) => read,
        Err(error) => return explain(error),
    };

    // Other commands repeat a run to see whether it is the same.
    #[cfg(unix)]
    if matches!(arguments.command, Command::Fuzz(_) | Command::Shrink(_) | Command::Explain(_)) {
        squall_process::remember_answers();
    }

    let output = Output::new(arguments.color, set);
    let result = match &arguments.command {
        Command::Run(arguments) => run::run(arguments, &output),
        Command::Fuzz(arguments) => fuzz::fuzz(arguments, &output),
        Command::Lab(arguments) => lab::lab(arguments, &output),
        Command::Merge(arguments) => merge::merge(arguments, &output),
        Command::Check(arguments) => check::check(arguments, &output),
        Command::CheckHistory(arguments) => check_history::check_history(arguments, &output),
        Command::Resolve(arguments) => shrink::resolve(arguments, &output),
        Command::Shrink(arguments) => shrink::shrink(arguments, &output),
        Command::Study(arguments) => study::study(arguments, &output),
        Command::Advise(arguments) => advise::advise(arguments, &output),
        Command::Diff(arguments) => diff::diff(arguments, &output),
        Command::Compare(arguments) => compare::compare(arguments, &output),
        Command::Play(arguments) => play::play(arguments, &output),
        Command::Learn(arguments) => learn::learn(arguments, &output),
        Command::List(arguments) => list::list(arguments, &output),
        Command::From(arguments) => from::from(arguments, &output),
        Command::Diagnose(arguments) => diagnose::diagnose(arguments, &output),
        Command::Score(arguments) => score::command(arguments, &output),
        Command::Gallery(arguments) => gallery::gallery(arguments, &output),
        Command::Explain(arguments) => explain::explain(arguments, &output),
        Command::Access(arguments) => access::access(arguments, &output),
        Command::Completions(arguments) => manual::completions(arguments, &output),
        Command::Man(arguments) => manual::man(arguments, &output),
        Command::SecondProcess(arguments) => second_process::repeat(arguments, &output),
    };
    let status = result.unwrap_or_else(|failure| {
        output.error(&failure);
        failure.status()
    });
    ExitCode::from(ending::conclude(status, &output).code())
}

/// Prints what is wrong with the arguments, or the help that was asked for.
fn explain(mut error: clap::Error) -> ExitCode {
    let name = error.get(ContextKind::InvalidSubcommand).map(ToString::to_string);
    let runs = |name: &String| {
        let shipped = squall_language::scenario::shipped::find(name);
        crate::run::catalogue::names::is_file(name)
            || shipped.iter().any(|it| it.language == Language::Scenario)
    };
    let meant = match name {
        Some(name) if runs(&name) => Some(format!("did you mean `squall run {}`?", shell_word(&name))),
        Some(name) if name.starts_with("report") => {
            Some("`squall run FILE --seeds 0..100` prints the election and liveness report".into())
        }
        _ => None,
    };
    if let Some(meant) = meant {
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![meant.into()]));
        error.remove(ContextKind::SuggestedSubcommand);
    }

    // The message quotes the user's words.
    let text = error.to_string();
    let _ = match as_text(&text) {
        harmless if harmless == text => error.print(),
        harmless => std::io::stderr().write_all(harmless.as_bytes()),
    };
    if error.use_stderr() {
        answer::note_error(&text);
        let _ = answer::conclude(Status::BadInput);
    }
    ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2))
}

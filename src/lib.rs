//! Squall simulates a Raft cluster under faults. It reports whether the cluster stayed safe, how long its
//! clients had no service, and why.
//!
//! Depend on it with `default-features = false`. The default feature, `program`, adds the command-line
//! program and its report formats, which take minutes to compile with optimisation. The examples on this page
//! don't need it.
//!
//! # Replay a scenario with a seed
//!
//! A scenario is a text in RON. [`Run`] simulates it, and the same seed always gives the same run.
//!
//! ```
//! use squall::{Run, report::RunVerdict, scenario};
//!
//! let text = r#"(
//!     format: 1, name: "crash", duration: "5s", cluster: (voters: 3), clients: (count: 2),
//!     faults: [(at: "2s", do: Crash(Leader))],
//! )"#;
//! let (plan, _warnings) = scenario::read(text)?;
//!
//! let report = Run::new(&plan).with_seed(7).judge().report();
//! assert_eq!(report.verdict, RunVerdict::Pass);
//! # Ok::<(), scenario::Errors>(())
//! ```
//!
//! # Fuzz it
//!
//! [`Fuzzer`] keeps the scenario's cluster, clients and expectations, and draws the faults.
//!
//! ```
//! # let text = squall::scenario::shipped::find("leader-crash")[0].text;
//! let found = squall::Fuzzer::new(text)?.with_seeds(0..30).run();
//!
//! for mode in found.failure_modes.iter().filter(|mode| mode.failed > 0) {
//!     println!("{}: no service for up to {}", mode.name, mode.worst_outage);
//!     assert!(squall::Run::new(&mode.worst_run).judge().report().failed());
//! }
//! # Ok::<(), squall::scenario::Errors>(())
//! ```
//!
//! # Read its election and liveness figures
//!
//! An [`ExtendedReport`](report::ExtendedReport) has each [election](report::Election), and
//! [the service that clients got](report::ServiceFigures).
//!
//! ```
//! # let text = squall::scenario::shipped::find("leader-crash")[0].text;
//! # let (plan, _) = squall::scenario::read(text)?;
//! let report = squall::Run::new(&plan).with_seed(7).judge().extended_report();
//!
//! for election in &report.elections {
//!     println!("no leader for {}, {} split votes", election.vacant, election.split_votes);
//! }
//! let clients = &report.clients;
//! println!("{} of {} operations succeeded", clients.done, clients.operations);
//! println!("{} of downtime in {} outages", clients.downtime, clients.outages);
//! # Ok::<(), squall::scenario::Errors>(())
//! ```
//!
//! # Test your own Raft
//!
//! You need four types. `docs/bring-your-own.md` in the repository is the guide to them.
//!
//! | Type | What you do with it |
//! |---|---|
//! | [`Software`](replica::Software) | implement it: it starts nodes and classifies messages |
//! | [`Replica`](replica::Replica) | implement it: one node, which takes one input at a time |
//! | [`Effects`](replica::Effects) | fill it in each step: messages, writes, the next deadline |
//! | [`Storm`](testing::Storm) | call it in a test, to run scenarios and random faults |
//!
//! ```
//! # use squall::raft::RaftSoftware as MyRaft;
//! squall::testing::Storm::over(&MyRaft).fuzz("quick", 0..3);
//! ```
//!
//! [`Run::over`] and [`Fuzzer::over`] give you one run and the table of failure modes. Both refuse a scenario
//! that asks for a feature which your software [lacks](replica::Software::lacks).
//!
//! ```
//! # use squall::raft::RaftSoftware as MyRaft;
//! # let text = squall::scenario::shipped::find("leader-crash")[0].text;
//! assert!(!squall::Run::over(&MyRaft, text)?.judge().report().failed());
//!
//! for mode in squall::Fuzzer::over(&MyRaft, text)?.with_seeds(0..30).run().failure_modes {
//!     println!("{}: {} of {} runs failed", mode.name, mode.failed, mode.runs);
//! }
//! # Ok::<(), squall::scenario::Errors>(())
//! ```
//!
//! [`Journal`](replica::Journal) keeps a log for you. [`cli::main_with`] gives your Raft all commands of the
//! program.
//!
//! # How a run is made
//!
//! A run depends only on a scenario and a seed:
//!
//! ```text
//! scenario (RON) + seed -> plan -> world -> records -> checkers, metrics -> report
//!                                  |
//!                                  host = cpu + disk + calls + state machine + Box<dyn Replica>
//! ```
//!
//! # The modules
//!
//! | To | Use |
//! |---|---|
//! | test an implementation with scenarios and random runs | [`testing`], [`replica`] |
//! | read a scenario | [`scenario`], [`plan`] |
//! | control a run step by step, or look at its records | [`runner`], [`world`], [`trace`] |
//! | judge it | [`report`], [`check`], [`property`], [`history`] |
//! | draw random runs and shrink their failures | [`fuzz`] |
//! | read Squall's Raft, or choose another | [`raft`], [`adapters`] |
//!
//! ARCHITECTURE.md in the repository has the map of the crates behind these paths.

#[cfg(feature = "program")]
pub mod cli;
#[cfg(feature = "program")]
#[doc(hidden)]
pub mod compare;
#[cfg(feature = "program")]
mod experiment;
#[cfg(feature = "program")]
mod explain;
pub mod fuzz;
#[cfg(feature = "program")]
mod import;
#[cfg(feature = "program")]
mod render;
#[cfg(feature = "program")]
mod run;
#[cfg(feature = "program")]
mod system;

pub use squall_core::{check, ids, plan, property, raft, replica, rng, rpc, statistics, time, world};
/// Internals that keep working for programs that use them.
#[doc(hidden)]
#[expect(deprecated, reason = "programs that use them get the warning")]
pub use squall_core::{client, cpu, disk, host, net, queue};
pub use squall_fuzzer::runner::{JudgedRun, Run};
pub use squall_fuzzer::testing;
pub use squall_fuzzer::{FailureMode, FuzzReport, Fuzzer};
pub use squall_language::{adapters, scenario};

// The following modules keep the released paths of names from several crates and folders. Code of Squall
// imports the names from their homes.

/// Internals of `squall advise`, which keep working for programs that use them.
#[cfg(feature = "program")]
#[doc(hidden)]
#[allow(deprecated, reason = "programs that use them get the warning")]
pub mod advise {
    pub use crate::explain::advise::{
        Advice, AsItStands, Change, FIRST, Means, Measure, OfSetting, Recommendation, Rehearsal, RuledOut,
        Runs, SEARCH_SEEDS, Setting, Tried, Versus, better, crash, grid, horizon, measures, one_way,
        other_options, other_timers, promising, quiet, thesis_rule,
    };
}

/// Internals of `squall diff`, which keep working for programs that use them.
#[cfg(feature = "program")]
#[doc(hidden)]
#[allow(deprecated, reason = "programs that use them get the warning")]
pub mod diff {
    pub use crate::compare::diff::{
        Change, Columns, Counted, Difference, Document, FEWEST, Figure, Measured, OfCell, OfQuantity, OfRun,
        OfScenario, OfStudy, Parameter, Ruling, Runs, Study, Turn, Values, Wish,
    };
}

/// Histories of client operations: their linearizability, and the formats of their files.
pub mod history {
    pub use squall_core::history::{
        Answer, BUDGET, History, Judgement, Operation, Outcome, Request, State, assumptions, judge,
        judge_from, picture, ruling, search, window, witness,
    };
    #[cfg(feature = "program")]
    pub use squall_traces::history::{form, mistake, read, value};
}

/// What a run showed, as one value, and its forms: text, Markdown, HTML and JSON.
pub mod report {
    #[cfg(feature = "program")]
    pub use crate::render::{batch, html, json, markdown, text};
    pub use squall_judges::report::{
        Aborts, Announced, Answer, Awaited, Believed, Blame, Breakers, Bucket, Candidacy, Cause,
        ClientOutage, Counters, Coverage, Denials, Election, Evidence, Excuse, Expected, Explanation,
        ExtendedReport, FaultSpan, Flooded, FrameFaults, Group, GroupService, Host, Inbox, Interruption,
        Judgement, Judges, Lag, Laggard, Lane, LastRecords, Leadership, Livelock, Losses, LostWrites,
        Metrics, NoChanges, NoTransfers, OfNode, OneBreaker, Order, OrderState, Outage, Outcome, Part, Point,
        Reached, Rejections, Reply, Report, RunVerdict, Served, ServiceFigures, Share, SlowPeriod, Source,
        Standstill, StandstillSums, State, Stretch, Summary, Suspect, Task, Timeline, Timelines, Untested,
        Waits, Waived, Waiver, Window, WriteAudit, kept_apart, option_of_other, shell_word, with_other,
    };
    #[doc(hidden)]
    pub use squall_judges::report::{Shortfall, format, parameters};
}

/// The low-level parts of runs: parallel work, progress and files. Start with [`Run`] instead.
pub mod runner {
    #[cfg(feature = "program")]
    #[allow(deprecated, reason = "only its module is deprecated")]
    pub use crate::explain::advise::released::paired_runs;
    #[cfg(feature = "program")]
    pub use crate::fuzz::campaign::results_file::{ResultsFile, ResultsReader};
    #[cfg(feature = "program")]
    pub use crate::system::files::{
        LONGEST_REPORT, NewFile, is_stream, read_history, read_report, read_scenario,
        report_when_interrupted, together::write_together, was_interrupted, writable_folder,
    };
    pub use squall_fuzzer::runner::{
        ADVICE, BrokenRule, BrokenRules, Checkpoints, Decisive, Difference, FileError, Finding, Harm, Hunt,
        Hunter, IdleCandidate, Look, Options, Panicked, Progress, Proof, Proven, Prover, RandomRun,
        SharedSoftware, Text, TextError, Tried, Window, attempt, attempt_with, attempts_like, broken_rules,
        chain_to_panic, compare, decisive_record, evidence, excerpt, extend, extended_report, fails, find,
        find_with, idle_candidate, in_order, is_repeated, is_standard_input, judge, kind_name, kind_name_in,
        kind_names, look, open_text, out_of_reach, parse_checkpoints, read_text, remedy, repeat, report,
        simulate, statable, trial, watch, without_cause,
    };
    #[doc(hidden)]
    pub use squall_fuzzer::runner::{MARK, Own, error, open, read_limited, shrunk};

    /// Planted bugs and outages with a known cause, which test the checkers and the blame.
    #[cfg(feature = "program")]
    pub mod gallery {
        pub use crate::fuzz::gallery::{
            Breaks, Exhibit, Found, GALLERY, Medians, Shown, Situation, Told, Verdict, hunt, race,
        };
    }
}

/// Studies: measurements of a scenario over many seeds and a grid of parameters.
#[cfg(feature = "program")]
pub mod study {
    pub use crate::compare::study::{
        CellResult, Figures, Kind, PERCENTILES, Quantity, Results, Samples, csv, html, json, key, key_with,
        markdown, picture, quantities, render,
    };
    pub use squall_fuzzer::study::{Flaw, Trial, Watch};
}

/// The trace of a run: records with their causes, and the formats for files.
pub mod trace {
    pub use squall_core::trace::{
        ActionKind, Body, BreakerState, CLIENT_REQUEST, Causes, Chain, Channel, Condition, CorruptionKind,
        Denial, Digest, Disowned, Excerpt, FIRST_CLIENT_KIND, FORWARDED_REPLY, FORWARDED_REQUEST,
        FaultSource, Focus, Focused, Forgery, Forgone, Hindrance, Impact, Loss, MembersPart, Note, Observer,
        Operation, Origin, Outcome, Record, Rejection, Setting, StopReason, Story, Stretch, Trace, Trail,
        digest, kept,
    };
    #[cfg(feature = "program")]
    #[doc(hidden)]
    pub use squall_traces::Scribe;
    #[cfg(feature = "program")]
    pub use squall_traces::{
        ChromeTrace, Format, HistoryLines, JsonLines, KindName, ShiViz, TextLines, TraceWriter,
    };
}

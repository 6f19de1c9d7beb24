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
//! A [`Report`](report::Report) has each [election](report::Election), and
//! [the service that clients got](report::ServiceFigures).
//!
//! ```
//! # let text = squall::scenario::shipped::find("leader-crash")[0].text;
//! # let (plan, _) = squall::scenario::read(text)?;
//! let report = squall::Run::new(&plan).with_seed(7).judge().report();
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
mod compare;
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
pub use squall_fuzzer::runner::{JudgedRun, Run};
pub use squall_fuzzer::testing;
pub use squall_fuzzer::{FailureMode, FuzzReport, Fuzzer};
pub use squall_language::{adapters, scenario};

pub use squall_core::{history, trace};
pub use squall_fuzzer::runner;
pub use squall_judges::report;

/// Parts of the program that its own tests and benchmarks need.
#[cfg(feature = "program")]
#[doc(hidden)]
pub mod internal {
    pub use crate::fuzz::campaign::{Campaign, Sample, Shard};
    pub use crate::render::{batch, html, json, markdown, text};
    pub use crate::system::files::{report_when_interrupted, was_interrupted};

    /// `squall gallery`.
    pub mod gallery {
        pub use crate::fuzz::gallery::{
            Breaks, Exhibit, Found, GALLERY, Medians, Shown, Situation, Told, Verdict, hunt, race,
        };
    }
}

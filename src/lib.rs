//! Squall simulates a Raft cluster under faults and reports whether it stayed safe, how long it had no leader, and why.
//!
//! A run depends only on a scenario and a seed:
//!
//! ```text
//! scenario (RON) + seed -> plan -> world -> records -> checkers, metrics -> report
//!                                  |
//!                                  host = cpu + disk + calls + state machine + Box<dyn Replica>
//! ```
//!
//! # The map
//!
//! Modules use only lower floors, which a test enforces. Those without a link are internals.
//!
//! | floor | modules | purpose |
//! |---|---|---|
//! | 0 | [`time`] `collections` [`ids`] [`rng`] `queue` [`property`] `action_kind` [`history`] | virtual time, maps and sorts, ids, random streams, the event queue, safety rules, kinds of faults, histories of client operations |
//! | 1 | [`replica`] [`plan`] [`trace`] [`statistics`] | the interface to an implementation; the content of a scenario; records and their causes; confidence intervals |
//! | 2 | [`raft`] [`adapters`] [`rpc`] `net` `disk` `cpu` [`scenario`] | Squall's Raft; other implementations; messages and calls; the models; the scenario language |
//! | 3 | `host` `client` | a machine; a client |
//! | 4 | [`world`] [`check`] | the event loop and the faults; the rules of Raft |
//! | 5 | [`report`] [`fuzz`] [`study`] `advise` `diff` `compare` `import` `incident` | reports; random runs; measurements; timers; comparisons of reports and of implementations; settings of real clusters; their incidents |
//! | 6 | [`runner`] | runs worlds in parallel |
//! | 7 | [`cli`] [`testing`] | the program; scenarios and random runs as tests of another crate |
//!
//! # From code
//!
//! ```
//! use squall::{raft::RaftSoftware, report::Judges, scenario, world::World};
//!
//! let text = r#"(format: 1, name: "cold start", duration: "2s", cluster: (voters: 5))"#;
//! let (plan, _) = scenario::read(text).expect("a scenario");
//! let mut judges = Judges::new(&plan);
//! let end = World::new(&plan, &RaftSoftware, 7, &mut judges).run();
//! assert_eq!(judges.violations(), 0);
//! assert_eq!(judges.metrics().counters().elections, 1);
//! assert_eq!(World::new(&plan, &RaftSoftware, 7, ()).run().digest, end.digest);
//! ```
#![allow(deprecated, reason = "the internals are deprecated for other crates")]

#[cfg(feature = "program")]
#[doc(hidden)]
#[deprecated(note = "an internal of the program: use the JSON of `squall advise`")]
pub mod advise;
#[cfg(feature = "program")]
pub mod cli;
#[cfg(feature = "program")]
#[doc(hidden)]
#[deprecated(note = "an internal of the program: use the JSON of `squall compare`")]
pub mod compare;
#[cfg(feature = "program")]
#[doc(hidden)]
#[deprecated(note = "an internal of the program: use the JSON of `squall diff`")]
pub mod diff;
#[cfg(feature = "program")]
pub mod fuzz;
#[cfg(feature = "program")]
mod import;
#[cfg(feature = "program")]
mod incident;
#[cfg(feature = "program")]
pub mod report;
#[cfg(feature = "program")]
pub mod runner;
#[cfg(feature = "program")]
pub mod study;

pub use squall_core::{check, ids, plan, property, raft, replica, rng, rpc, statistics, time, world};
/// Internals that keep working for programs that use them.
#[doc(hidden)]
pub use squall_core::{client, cpu, disk, host, net, queue};
pub use squall_fuzzer::testing;
#[cfg(not(feature = "program"))]
pub use squall_fuzzer::{fuzz, runner};
#[cfg(not(feature = "program"))]
pub use squall_judges::report;
pub use squall_language::{adapters, scenario};

/// Histories of client operations: their linearizability, and the formats of their files.
pub mod history {
    pub use squall_core::history::*;
    #[cfg(feature = "program")]
    pub use squall_traces::history::*;
}

/// The trace of a run: records with their causes, and the formats for files.
pub mod trace {
    pub use squall_core::trace::*;
    #[cfg(feature = "program")]
    pub use squall_traces::{
        ChromeTrace, Format, HistoryLines, JsonLines, KindName, Scribe, ShiViz, TextLines,
    };
}

//! Squall simulates a Raft cluster under faults. It reports whether the cluster stayed safe, how long its
//! clients had no service, and why.
//!
//! ```toml
//! [dev-dependencies]
//! squall = { path = "../squall", default-features = false }
//! ```
//!
//! The default feature, `program`, takes minutes to compile, and the examples on this page don't need it. It
//! adds the command-line program, which writes reports as text, HTML and JSON, sums up many seeds, and
//! compares settings.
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
//! let text = squall::scenario::shipped::find("leader-crash")[0].text;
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
//! `quick` is a profile of random runs; `docs/fuzzing.md` lists the others.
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
//! program. For async code, the feature `tokio` adds the module `squall::tokio`.
//!
//! # The modules
//!
//! | To | Use |
//! |---|---|
//! | make a run, or a table of failure modes | [`Run`], [`Fuzzer`] |
//! | read, edit and write a scenario | [`scenario`], [`plan`] |
//! | see what a run showed | [`report`], [`check`], [`trace`] |
//! | connect your own Raft | [`replica`], [`ids`], [`time`], [`rng`] |
//! | test it, or compare it with ours | [`testing`], [`cli`], [`raft`] |
//!
//! Structs may get fields and enums variants in any release, so use `..` and `_` in patterns. Some fields
//! hold details whose types have no name here, which you can read all the same. The crates `squall-*` are
//! internal.

// It only unifies features.
#[cfg(feature = "program")]
use squall_workspace_hack as _;

#[cfg(any(feature = "raft-rs", feature = "omnipaxos"))]
mod adapters;

// The program. ARCHITECTURE.md has the map.
#[cfg(feature = "program")]
pub mod cli;
#[cfg(feature = "program")]
mod compare;
#[cfg(feature = "program")]
mod fuzz;
#[cfg(all(test, feature = "program"))]
#[path = "../tests/common/markup.rs"]
mod markup;
#[cfg(feature = "program")]
mod run;

pub use squall_failure_modes::{FailureMode, FuzzReport, Fuzzer};
pub use squall_runner::{JudgedRun, Run};

/// Scenario files: RON text in, a [`Plan`](plan::Plan) or a list of errors out; and back.
///
/// ```
/// let text = r#"(format: 1, name: "idle", duration: "5s", cluster: (voters: 3))"#;
/// let (mut plan, _warnings) = squall::scenario::read(text)?;
///
/// plan.cluster.raft.pre_vote = true;
/// assert!(squall::scenario::write(&plan).contains("pre_vote: true"));
///
/// let text = text.replace("voters", "voter");
/// let errors = squall::scenario::read(&text).expect_err("no scenario");
/// assert!(errors.render("idle.ron", &text, false).contains("did you mean `voters`?"));
/// # Ok::<(), squall::scenario::Errors>(())
/// ```
pub mod scenario {
    pub use squall_language::scenario::{Errors, Problem, Warning, read, write};

    /// The files that come with Squall.
    pub mod shipped {
        pub use squall_language::scenario::shipped::{Shipped, all, find};
    }
}

/// A scenario as plain data. Start at [`Plan`](plan::Plan), which mirrors the file: the setting
/// `cluster.rpc.forward` is the field `cluster.rpc.forward`.
///
/// These types grow with the language. So [read](scenario::read) a plan and change its fields, instead of
/// writing its structs out. Only reading validates: to check a changed plan, write it and read it again.
pub mod plan {
    pub use squall_core::plan::{Found, Name, Plan, Strict};

    // `cluster`
    pub use squall_core::plan::{
        Breaker, Cluster, Cpu, Disk, Implementation, Integrity, Lanes, Logs, Overrides, Rpc, System, WhenFull,
    };

    // `network`
    pub use squall_core::plan::{Link, Network, Site, Transport};

    // `clients`
    pub use squall_core::plan::{
        Arrival, Backoff, Budget, ClientGroup, Clients, GroupName, Jitter, Mix, Request, Sessions,
    };

    // `faults`, `storm` and `settle`
    pub use squall_core::plan::{
        Action, Core, Corruption, DiskPart, Edge, End, Fault, Milestone, Settle, Shape, Start, Storm,
        StormId, StormTrigger, Target, Trigger, Tuning,
    };

    // `expect`
    pub use squall_core::plan::{Event, Expectation, Goodput, Moment, Operations, Premise, Span};
}

/// What a run showed. Start at [`Report`](report::Report).
pub mod report {
    // The verdict, and what it rests on.
    pub use squall_judges::{
        Ending, Evidence, Expected, Judgement, Livelock, LostWrites, RunVerdict, Untested, Waiver,
    };
    pub use squall_report::Report;

    // Faults, leaders and followers.
    pub use squall_judges::{CatchUp, Cause, Counters, Election, FaultSpan, Leadership};
    pub use squall_report::Lag;

    // The service that clients got, and why.
    pub use squall_judges::{ClientOutage, GroupService, Served, ServiceFigures, Summary, Window};
    pub use squall_report::{Blame, Outage, Share};
}

/// The safety rules, and the verdict of a run on each.
pub mod check {
    pub use squall_core::check::{Check, Property, Verdict, Violation};
}

/// The records of a run. Squall keeps none: give an [`Observer`](trace::Observer) to
/// [`Run::observed_by`], and it sees each as it is made.
///
/// ```
/// use squall::trace::{Body, Observer, Record};
///
/// struct Messages(u64);
///
/// impl Observer for Messages {
///     fn observe(&mut self, record: &Record) {
///         self.0 += u64::from(matches!(record.body, Body::Sent { .. }));
///     }
/// }
///
/// # let (plan, _) = squall::scenario::read(squall::scenario::shipped::find("leader-crash")[0].text)?;
/// let mut messages = Messages(0);
/// squall::Run::new(&plan).observed_by(&mut messages).judge();
/// assert!(messages.0 > 0);
/// # Ok::<(), squall::scenario::Errors>(())
/// ```
pub mod trace {
    pub use squall_core::trace::{Body, Digest, Note, Observer, Record};

    // The parts of records.
    pub use squall_core::trace::{
        ActionKind, BreakerState, CorruptionKind, Denial, FaultSource, Forgery, Loss, Operation, Outcome,
        Rejection, StopReason,
    };
}

/// The interface to your own Raft. [`Replica`](replica::Replica) has its rules, and
/// `docs/bring-your-own.md` in the repository is the guide.
pub mod replica {
    // What you implement.
    pub use squall_core::replica::{Replica, Software};

    // What a node starts with.
    pub use squall_core::replica::{
        Base, Boot, Bug, Changes, Flow, HardState, Members, Membership, Options, Quirks, ReadBy, Reads,
        Recovered, Snapshot, Unrecoverable, Voters,
    };

    // What it is given in a step.
    pub use squall_core::replica::{Change, Entries, Entry, EntryKind, Input, Order};

    // What it answers.
    pub use squall_core::replica::{
        Abort, Bytes, ChangeStep, Effect, Effects, NoChange, NoTransfer, NodeState, ReadRight, Refusal, Role,
        Status, Topic, TransferStep, VoteRefusal, Write,
    };

    // What the software says about itself and its messages.
    pub use squall_core::replica::{Call, Class, Content, Flaw, Function, Hidden, Knob, Rule};

    // Ready-made parts of an adapter.
    pub use squall_core::replica::{EXTENSIONS, Journal, MEMBERSHIP_CHANGES, Silent, guarded, numbers};
}

/// A type for each thing that is numbered, so that a term can't be used as an index.
pub mod ids {
    pub use squall_core::ids::{
        Address, CallId, ClientId, Index, NodeId, NodeSet, OperationId, RecordId, RequestId, Term, WriteId,
    };
}

/// Virtual time in nanoseconds. [`Time`](time::Time) orders the events of a run. A replica sees only
/// [`LocalTime`](time::LocalTime), which the clock of its machine shows.
pub mod time {
    pub use squall_core::time::{Duration, LocalTime, Time};
}

/// Seeded randomness. A replica takes all of its own from the [`Stream`](rng::Stream) that it boots with.
pub mod rng {
    pub use squall_core::rng::{Distribution, Expansion, Rate, Stream, below};
}

/// Scenarios and random runs as the tests of your crate. Start at [`Storm`](testing::Storm).
pub mod testing {
    pub use squall_findings::testing::{Found, Storm};
    pub use squall_runner::{Failure, Signature};
}

/// Runs a Raft that is written for tokio. Implement [`Node`](tokio::Node), and give its
/// [`Bridge`](tokio::Bridge) to [`Storm`](testing::Storm). `docs/tokio.md` in the repository is the guide.
///
/// The functions here work in the tasks of a simulated node. All but `random` panic elsewhere.
#[cfg(feature = "tokio")]
pub mod tokio {
    pub use squall_tokio::{
        Bridge, Node, apply, call, disk, election_timeout, heartbeat, random, receive, send, set_status,
    };
}

/// Squall's own Raft.
pub mod raft {
    pub use squall_core::raft::RaftSoftware;
}

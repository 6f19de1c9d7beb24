//! The scenario language: every struct and enum, each described once.
//!
//! From a description come reading, defaults, limits, writing and the tables of the manual. The crate
//! `squall-describe` lists what can be said of a field. Where the plan has the same type, that type is
//! described itself (`of = ..`), and the compiler then demands a row here for each of its fields and
//! variants.
//!
//! What a value means together with others is checked in `validate`.

/// The conversions between a type of the plan and a wrapper that says how it is written.
macro_rules! wraps {
    ($wrapper:ident, $inner:ty) => {
        impl From<$wrapper> for $inner {
            fn from(wrapper: $wrapper) -> Self {
                wrapper.0
            }
        }

        impl From<$inner> for $wrapper {
            fn from(inner: $inner) -> Self {
                Self(inner)
            }
        }
    };
}

mod actions;
mod clients;
mod cluster;
mod drawn_faults;
mod expectations;
mod faults;
mod links;
mod measured;
mod network;
mod nodes;
mod numbers;
mod profile;
mod raft;
mod references;
mod sites;
mod study;
mod systems;
mod triggers;

#[cfg(test)]
pub(super) use clients::shares;
pub(super) use clients::{Arrival, Clients, mean_between, per_second};
pub(super) use cluster::{Clock, Cluster, Integrity};
pub(super) use drawn_faults::DrawnStorm;
pub(super) use faults::{Beginning, Ending, Fault};
pub(super) use network::{DirectedLink, Link, Network};
pub(super) use nodes::Node;
pub(super) use profile::{Other, Profile};

pub(super) use references::{NodeOrSite, Targets};
pub(super) use sites::{Between, Site, links_between};
pub(super) use study::{Axis, Measure, Part, Study};
pub(super) use triggers::Storm;

use squall_core::plan::{self, Expectation, Premise, Settle, Strict};
use squall_core::time::{Duration, Time};
use squall_describe::describe;
use std::num::NonZeroU64;

/// A whole file.
#[describe("scenario")]
pub(super) struct Scenario {
    /// The version of the language. It comes first.
    #[value(example = 1, range = 1..=1)]
    pub format: u64,
    /// The scenario's name, here and in reports.
    #[value(example = "leader-crash", range = 1..=100)]
    pub name: String,
    /// What it shows, for people.
    #[value(default = "", example = "The leader loses power.", limit = "up to 4000 characters")]
    pub about: String,
    /// The seed of everything that is drawn. The program can be given another one.
    #[value(default = 0, example = 42)]
    pub seed: u64,
    /// When the run ends.
    #[value(example = "60s", range = > "0s"..)]
    pub duration: Duration,
    /// The most events that the run may take. One that takes more fails as a livelock.
    #[value(example = 5000000, range = 1..)]
    pub events: Option<NonZeroU64>,
    /// The nodes.
    #[value(example = (voters: 5))]
    pub cluster: Cluster,
    /// The links.
    #[value(default = (), example = (default: (loss: 0.001)))]
    pub network: Network,
    /// The load. Without it the cluster is idle.
    #[value(example = (count: 4))]
    pub clients: Option<Clients>,
    /// Names for targets. Each is bound to a node at its first use in the run.
    #[value(off = {}, example = {"slowpoke": Follower(1)}, limit = "letters, digits, _ and -; no word that links use")]
    pub names: Targets,
    /// What goes wrong, and when.
    #[value(off = [], example = [(at: "5s", for: "2s", do: Crash(Leader))])]
    pub faults: Vec<Fault>,
    /// What goes wrong at random.
    #[value(form = "list of storms", off = [], example = [(every: Exponential(mean: "10s"), for: Uniform("75ms", "2s"), do: Crash(Random))])]
    pub storm: Vec<Storm>,
    /// From when on nothing goes wrong.
    #[value(example = (from: "40s"))]
    pub settle: Option<Settle>,
    /// What the expectations take for granted. If one of these premises does not hold, they are all waived.
    #[value(form = "list of premises", off = [], example = [(nodes: [1], state: Leading, during: ("1s", "2s"))])]
    pub assume: Vec<Premise>,
    /// Whether a run may lose acknowledged writes, or apply different commands, under waived rules.
    pub allow_data_loss: bool,
    /// What the run has to show, besides safety.
    #[value(off = [], example = [LeaderWithin(bound: "2s", after: Start)])]
    pub expect: Vec<Expectation>,
    /// What `expect` demands, in words for reports.
    #[value(example = "a leader has to be elected", limit = "up to 4000 characters")]
    pub demand: Option<String>,
    /// Stricter rules, such as for single steps of nodes, before these do any harm. Findings of random runs
    /// have them.
    #[value(default = (), example = (steps: true))]
    pub strict: Strict,
    /// Where the scenario comes from, if random runs found it.
    #[value(example = (version: "0.1.0", seed: 7, digest: "00112233445566778899aabbccddeeff"))]
    pub found: Option<plan::Found>,
}

/// The premise that some nodes are in a state throughout a period.
#[describe("assume", of = Premise)]
struct Assumed {
    /// Which nodes.
    #[value(example = [1], limit = "nodes of the cluster")]
    nodes: squall_core::ids::NodeSet,
    /// The state of each of them.
    #[value(example = Leading)]
    state: plan::NodeState,
    /// From when to when.
    #[value(example = ("1s", "2s"), limit = "begins within the run")]
    during: (Time, Time),
}

/// Stricter rules. A wrong step is reported only if no other rule is broken.
#[describe("strict", of = Strict)]
struct StricterRules {
    /// Whether nodes may vote, lead, acknowledge, commit and answer reads only as the Raft paper allows.
    steps: bool,
    /// Whether nodes have to keep the promises of their options: timeouts, pre-vote, stickiness, transfers,
    /// changes of members and limits of flow.
    options: bool,
    /// Whether the defences have to keep their contracts.
    defences: bool,
    /// Whether no fault or setting waives a safety rule, except that reads may be stale.
    safety: bool,
}

/// The origin of a scenario that `squall fuzz` found. The run doesn't depend on it.
#[describe("found", of = plan::Found)]
struct Found {
    /// The version of Squall that found it.
    #[value(example = "0.1.0", range = 1..=100)]
    version: String,
    /// The fuzzing seed that found it. The run uses the scenario's own seed, which may differ.
    #[value(example = 7)]
    seed: u64,
    /// The digest of the run that failed. In `scenarios/regressions`: of the run that has passed since.
    #[value(example = "00112233445566778899aabbccddeeff", limit = "32 hexadecimal digits")]
    digest: references::Digest,
}

/// The time from which nothing goes wrong: every fault ends, and links neither lose nor duplicate messages.
/// With a `core` that holds only for these nodes and the links between them.
#[describe("settle", of = Settle)]
struct Settled {
    /// When that is.
    #[value(example = "40s", range = > "0s"..)]
    from: Time,
    /// For which nodes.
    #[value(default = All)]
    core: plan::Core,
    /// For how long from then on clients begin no operation and repeat none.
    #[value(off = "0s", example = "2s", limit = "shorter than the rest of the run")]
    quiet: Duration,
}

/// The nodes for which a run settles.
#[describe(of = plan::Core)]
enum Core {
    /// Every node.
    All,
    /// A quorum of the voters, drawn at that time. Everything that is wrong elsewhere stays wrong.
    Random,
    /// These nodes: a quorum of the voters.
    #[value(form = "Nodes([number, ..])", example = Nodes([1, 2, 4]))]
    Nodes(squall_core::ids::NodeSet),
}

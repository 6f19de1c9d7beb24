//! Makes runs: one or many at a time, with progress and files. A panic within a run becomes an error.

mod alike;
mod audit;
mod broken;
mod determinism;
mod explain;
mod findings;
mod hunter;
mod idle;
mod likelihood;
mod panics;
mod pool;
mod probe;
#[cfg_attr(not(feature = "progress"), path = "no_progress.rs")]
mod progress;
mod proof;
mod quiet;
mod reach;
mod repeat;
mod run;
#[doc(hidden)]
pub mod shrunk;
mod text;

pub use alike::attempts_like;
pub use audit::Decisive;
pub use broken::{BrokenRule, BrokenRules, broken_rules, chain_to_panic, decisive_record};
pub use determinism::{ADVICE, Checkpoints, Difference, Window, compare, parse_checkpoints};
pub use explain::{Tried, remedy, without_cause};
pub use findings::{Finding, attempt, attempt_with, fails, find, find_with, statable};
pub use hunter::{Hunt, Hunter, RandomRun};
pub use idle::{IdleCandidate, idle_candidate};
pub use likelihood::{Jump, Likelihood};
pub use panics::Panicked;
pub use pool::in_order;
pub use progress::Progress;
pub use proof::{Harm, Proof, Proven, Prover};
pub use reach::out_of_reach;
pub use repeat::{is_repeated, repeat};
pub use run::{
    Look, Options, evidence, excerpt, extend, extended_report, judge, look, report, simulate, trial, watch,
};
pub(crate) use run::{lost_writes, report_with};
pub use squall_language::adapters::Own;
pub use text::{FileError, Text, TextError, is_standard_input, open_text, read_text};
#[doc(hidden)]
pub use text::{MARK, error, open, read_limited};

use squall_language::adapters;

/// The name of a kind of message, between nodes or between clients and nodes.
pub fn kind_name(kind: u8) -> &'static str {
    use squall_core::rpc::frame::{CLIENT_REPLY, CLIENT_REQUEST};
    use squall_core::trace::{FORWARDED_REPLY, FORWARDED_REQUEST};
    match kind {
        CLIENT_REQUEST => "ClientRequest",
        CLIENT_REPLY => "ClientReply",
        FORWARDED_REQUEST => "ForwardedRequest",
        FORWARDED_REPLY => "ForwardedReply",
        kind => adapters::kind_name(kind),
    }
}

/// The name of a kind of message if the nodes run other software, which names its own kinds.
pub fn kind_name_in(software: Option<Own>, kind: u8) -> &'static str {
    let own = software.map_or("unknown", |software| software.kind_name(kind));
    if own == "unknown" { kind_name(kind) } else { own }
}

/// All kinds of messages with their names.
pub fn kind_names() -> Vec<(u8, &'static str)> {
    let all = (0..=u8::MAX).map(|kind| (kind, kind_name(kind)));
    all.filter(|(_, name)| *name != "unknown").collect()
}

//! What Squall does on behalf of a Go package on `net/rpc`, so that no text lays it to that Raft.
//!
//! The harness in `go/netrpc` runs inside each node. It carries calls over connections, sends again what was
//! lost, and refuses the requests of clients. It learns of a commit only when the Raft applies the entry.
//!
//! Squall can't read the Raft's files. So the node's disk is a mirror of what the harness has seen in memory,
//! and after a restart it still has the state from before the crash.

use squall_core::check::Verdict;
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_core::trace::Body;
use squall_language::adapters;
use squall_report::Report;

/// The harness's own kinds of messages have names that begin like this. `go/lab/package.go` declares them.
pub(super) const TRANSPORT: &str = "TCP";

/// The kind of its messages that carry no call.
const CONNECTION_KIND: u8 = 127;

/// The harness's rule that a node has its term and vote after a restart.
const SAVED_VOTE: &str = "saved vote";

/// Whether the nodes of a plan run in that harness. A Go package with an adapter of its own does not.
pub(crate) fn is_used_by(plan: &Plan) -> bool {
    let implementation = plan.cluster.implementation;
    adapters::go_package_in(implementation.name()).is_some()
        && adapters::software(implementation).is_some_and(|it| it.kind_name(CONNECTION_KIND) == TRANSPORT)
}

/// When a node first came back without its term or vote. Squall's terms never fall, so from then on its
/// records of that node may be wrong.
pub(crate) fn mirror_fails_at(plan: &Plan, report: &Report) -> Option<Time> {
    let check = report.checks.iter().find(|check| check.name == SAVED_VOTE && is_used_by(plan))?;
    match &check.verdict {
        Verdict::Violated(violation) => Some(violation.time),
        _ => None,
    }
}

/// What a record of the mirror shows of the Raft; none for other records.
pub(crate) fn observation(body: Body) -> Option<String> {
    Some(match body {
        Body::Booted { epoch, .. } => format!("booted, life {epoch}"),
        Body::Truncated { from, .. } => format!("is seen without its entries from {from} on"),
        Body::HardStateWritten { term, vote: Some(vote), .. } => {
            format!("has voted for {vote} in term {term}")
        }
        Body::HardStateWritten { term, vote: None, .. } => format!("is seen without its vote of term {term}"),
        _ => return None,
    })
}

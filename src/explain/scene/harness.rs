//! What Squall does on behalf of a Go package on `net/rpc`, so that no text lays it to that Raft.
//!
//! The harness in `go/netrpc` runs inside each node. It carries calls over connections, sends again what was
//! lost, and refuses the requests of clients. It learns of a commit only when the Raft applies the entry.

use squall_core::plan::Plan;
use squall_language::adapters;

/// The harness's own kinds of messages have names that begin like this. `go/lab/package.go` declares them.
pub(super) const TRANSPORT: &str = "TCP";

/// The kind of its messages that carry no call.
const CONNECTION_KIND: u8 = 127;

/// Whether the nodes of a plan run in that harness. A Go package with an adapter of its own does not.
pub(crate) fn is_used_by(plan: &Plan) -> bool {
    let implementation = plan.cluster.implementation;
    adapters::go_package_in(implementation.name()).is_some()
        && adapters::software(implementation).is_some_and(|it| it.kind_name(CONNECTION_KIND) == TRANSPORT)
}

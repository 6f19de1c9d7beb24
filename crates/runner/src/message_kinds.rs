//! The names of the kinds of messages.

use squall_core::plan::Implementation;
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

/// The name of a kind of message in a run of this implementation. Software that is handed in
/// names its own kinds.
pub fn kind_name_in(implementation: Implementation, kind: u8) -> &'static str {
    let own = adapters::handed_in(implementation).map_or("unknown", |software| software.kind_name(kind));
    if own == "unknown" { kind_name(kind) } else { own }
}

/// All kinds of messages with their names.
pub fn kind_names() -> Vec<(u8, &'static str)> {
    let all = (0..=u8::MAX).map(|kind| (kind, kind_name(kind)));
    all.filter(|(_, name)| *name != "unknown").collect()
}

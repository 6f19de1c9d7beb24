//! Registers the adapters whose features are on.

use squall_core::plan::Implementation;
use squall_language::adapters::Adapter;

#[cfg(feature = "raft-rs")]
inventory::submit! {
    Adapter { implementation: Implementation::RaftRs, software: &squall_raft_rs::RaftRsSoftware }
}

#[cfg(feature = "omnipaxos")]
inventory::submit! {
    Adapter { implementation: Implementation::OmniPaxos, software: &squall_omnipaxos::OmniPaxosSoftware }
}

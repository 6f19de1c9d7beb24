//! Draws the links of a random run: their latency, and how often they lose or duplicate messages.

use super::streams::Streams;
use crate::common_values::PERFECT_LINK;
use squall_core::plan::{Clients, Link, Network, Profile, Transport};

/// Draws one link for all pairs of nodes, and one for all `clients` of the run.
pub(super) fn draw(streams: &Streams<'_>, profile: &Profile, clients: Option<&Clients>) -> Network {
    let ranges = &profile.network;
    let between_nodes = Link {
        latency: streams.distribution("latency", ranges.latency),
        loss: streams.probability("loss", ranges.loss),
        duplicate: streams.probability("duplicate", ranges.duplicate),
        bandwidth: None,
    };

    // Without sessions a duplicated request would be applied twice, so such clients get a perfect link.
    let have_sessions = clients.is_some_and(|clients| clients.sessions.is_some());
    let session_ranges = profile.clients.as_ref().and_then(|ranges| ranges.sessions.as_ref());
    let to_clients = match session_ranges {
        Some(ranges) if have_sessions => Link {
            latency: streams.distribution("clients latency", ranges.latency),
            loss: streams.probability("clients loss", ranges.loss),
            duplicate: streams.probability("clients duplicate", ranges.duplicate),
            bandwidth: None,
        },
        _ => PERFECT_LINK,
    };

    Network {
        transport: Transport::Datagrams,
        default: between_nodes,
        sites: Vec::new(),
        links: Vec::new(),
        clients: to_clients,
    }
}

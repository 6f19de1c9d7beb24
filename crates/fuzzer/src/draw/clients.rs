//! Draws the clients of a random run: how many there are, how often they ask, and how patient they are.
//!
//! Each string here names the random stream of one field.

use super::retries;
use super::streams::Streams;
use crate::common_values::LONGEST;
use squall_core::plan::{Arrival, ClientRanges, Clients, Sessions};
use squall_core::time::Duration;

/// Draws the clients; `None` in a run without any.
pub(super) fn draw(streams: &Streams<'_>, ranges: &ClientRanges) -> Option<Clients> {
    if !streams.switch("clients", ranges.likely) {
        return None;
    }

    let count = streams.number("clients count", ranges.count);
    let arrival = draw_arrival(streams, ranges, count);
    let timeout = streams.duration("clients timeout", ranges.timeout);
    let backoff =
        retries::draw_backoff(streams.stream("clients restraint"), ranges.restraint, ranges.attempts);
    let mut clients = Clients {
        count,

        mix: ranges.mix,
        keys: streams.number("clients keys", ranges.keys),
        value_bytes: streams.number("clients value bytes", ranges.value_bytes),

        breaker: retries::draw_breaker(streams.stream("clients breakers"), ranges.breakers),
        ..Clients::plain(arrival, timeout, backoff)
    };

    // Only clients with sessions may repeat an unanswered request, since it could be applied twice otherwise.
    if let Some(sessions) = &ranges.sessions
        && streams.switch("clients sessions", sessions.likely)
    {
        clients.sessions = Some(Sessions { most: streams.number("clients sessions kept", sessions.most) });
        if streams.switch("clients retries", sessions.retries) {
            clients.retry_after = Some(streams.duration("clients retry after", sessions.retry_after));
        }
    }

    Some(clients)
}

/// Draws when each of `count` clients begins its operations: after each answer, or at random times.
fn draw_arrival(streams: &Streams<'_>, ranges: &ClientRanges, count: u32) -> Arrival {
    if streams.switch("clients closed loop", ranges.closed_loop) {
        Arrival::ClosedLoop { think: streams.duration("clients think", ranges.think) }
    } else {
        open_loop(count, streams.number("clients rate", ranges.rate_milli))
    }
}

/// The arrivals of each of `count` clients that together begin `rate_milli` operations in a thousand seconds,
/// without waiting for answers.
///
/// For example, 4 clients with a `rate_milli` of 2,000 each begin an operation every 2 s on average.
pub(crate) fn open_loop(count: u32, rate_milli: u32) -> Arrival {
    let total_per_second = f64::from(rate_milli) / 1000.0;
    let mean_gap_nanos = f64::from(count) * 1e9 / total_per_second;
    Arrival::OpenLoop { mean: Duration::from_nanos(mean_gap_nanos.round() as u64).min(LONGEST) }
}

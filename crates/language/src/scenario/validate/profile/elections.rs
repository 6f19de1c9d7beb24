//! Whether leaders can be elected at all.

use crate::scenario::notes::Notes;
use crate::scenario::path::{CLUSTER, NETWORK, Path};
use crate::scenario::plain_values::LONGEST;
use squall_core::plan::Profile;
use squall_core::time::Duration;

/// With a shorter heartbeat a timeout could be equal to it, since times are whole nanoseconds.
const SHORTEST_HEARTBEAT: Duration = Duration::from_nanos(10);

/// Notes an error if a timeout may be no longer than its heartbeat, or if no run can elect a leader.
pub(super) fn possible(profile: &Profile, notes: &mut Notes<'_>) {
    let cluster = &profile.cluster;
    let (heartbeat, timeout) = (CLUSTER.field("heartbeat"), CLUSTER.field("election_timeout"));
    if cluster.heartbeat.least < SHORTEST_HEARTBEAT {
        let message = "the heartbeat may be so short that a timeout is equal to it";
        return notes.error(&heartbeat, message, format!("begin with \"{SHORTEST_HEARTBEAT}\" or more"));
    }
    let longest = times(cluster.heartbeat.most, cluster.election_timeout_permille.least);
    if longest > LONGEST {
        let message = format!(
            "the shortest election timeout with a heartbeat of {} is over 30 days",
            cluster.heartbeat.most
        );
        return notes.error(&heartbeat, message, "end with a shorter heartbeat");
    }
    let soonest = times(cluster.heartbeat.least, cluster.election_timeout_permille.least);
    if soonest >= profile.duration {
        let message = format!(
            "no run could elect a leader: nobody campaigns before {soonest}, and runs end at {}",
            profile.duration
        );
        let duration = Path::Root.field("duration");
        let written = notes.first_written([&timeout, &heartbeat, &duration]);
        return notes.error(written, message, "draw shorter timeouts, or lengthen `duration`");
    }
    let greatest = times(cluster.heartbeat.most, cluster.election_timeout_permille.most);
    let greatest = times(greatest, cluster.timeout_spread_permille.most).min(LONGEST);
    // A candidate without a majority by its next timeout starts again, and late votes don't count.
    let latency = profile.network.latency.least;
    let fastest = latency.saturating_mul(2);
    let largest = cluster.voters.iter().map(|(voters, _)| *voters).max().unwrap_or(1);
    if largest > 1 && fastest >= greatest {
        let message = format!(
            "{largest} nodes could never elect a leader: votes take at least {fastest}, and candidates give up after at most \
             {greatest}"
        );
        let latency = NETWORK.field("latency");
        let written = notes.first_written([&latency, &timeout, &heartbeat]);
        notes.error(written, message, "draw shorter latencies, or longer timeouts");
    }
}

/// A time as many times as long, in thousandths.
fn times(time: Duration, permille: u32) -> Duration {
    let product = u128::from(time.nanos()) * u128::from(permille) / 1000;
    Duration::from_nanos(u64::try_from(product).unwrap_or(u64::MAX))
}

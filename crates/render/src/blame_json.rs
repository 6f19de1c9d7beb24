//! Outages, lags and slow periods with their blame, as JSON.

use serde::Serialize;
use squall_core::ids::{Address, ClientId, NodeId, RecordId};
use squall_core::time::Time;
use squall_core::trace::{Channel, Setting};
use squall_report::{Awaited, Blame, Lag, Outage, Report, Share, SlowPeriod, Source};

/// The keys of a period, then its blame.
#[derive(Serialize)]
pub struct Blamed<'a, T> {
    #[serde(flatten)]
    period: T,
    /// The names of all blamed faults, the one with the greatest share first.
    faults: Vec<&'a str>,
    blame: BlameKeys<'a>,
}

/// A slow period without its blame.
#[derive(Serialize)]
pub struct Slow<'a> {
    from_ns: Time,
    to_ns: Time,
    failed: u64,
    done: u64,
    clients: &'a [ClientId],
    why: &'a str,
}

#[derive(Serialize)]
struct BlameKeys<'a> {
    awaited: &'static str,
    /// The leader that was to do an operation, or the member that awaited entries.
    node: Option<NodeId>,
    shares: Vec<ShareKeys<'a>>,
    unhindered_ns: u64,
    software_waited: bool,
}

#[derive(Serialize)]
struct ShareKeys<'a> {
    fault: Option<&'a str>,
    setting: Option<Setting>,
    ns: u64,
    trigger: bool,
    record: Option<RecordId>,
    channels: Vec<ChannelKeys>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum ChannelKeys {
    Link { kind: &'static str, from: Address, to: Address },
    OfNode { kind: &'static str, node: Option<NodeId> },
}

pub fn outages(report: &Report) -> Vec<Blamed<'_, &Outage>> {
    report.outages.iter().map(|outage| blamed(outage, &outage.blame)).collect()
}

pub fn lags(report: &Report) -> Vec<Blamed<'_, &Lag>> {
    report.lags.iter().map(|lag| blamed(lag, &lag.blame)).collect()
}

pub fn slow_periods(report: &Report) -> Vec<Blamed<'_, Slow<'_>>> {
    report.slow_periods.iter().map(slow_period).collect()
}

fn slow_period(period: &SlowPeriod) -> Blamed<'_, Slow<'_>> {
    let SlowPeriod { from, to, failed, done, clients, why, blame, .. } = period;
    let keys = Slow { from_ns: *from, to_ns: *to, failed: *failed, done: *done, clients, why };
    blamed(keys, blame)
}

fn blamed<T>(period: T, blame: &Blame) -> Blamed<'_, T> {
    Blamed { period, faults: blame.fault_names(), blame: blame_keys(blame) }
}

fn blame_keys(blame: &Blame) -> BlameKeys<'_> {
    let (awaited, node) = match blame.awaited {
        Awaited::Operation(leader) => ("operation", Some(leader)),
        Awaited::Entries(member) => ("entries", Some(member)),
        Awaited::Votes => ("votes", None),
        _ => ("other", None),
    };
    BlameKeys {
        awaited,
        node,
        shares: blame.shares.iter().map(share_keys).collect(),
        unhindered_ns: blame.unhindered.nanos(),
        software_waited: blame.has_waited,
    }
}

fn share_keys(share: &Share) -> ShareKeys<'_> {
    ShareKeys {
        fault: share.fault().map(|fault| fault.name.as_str()),
        setting: if let Source::Setting(setting) = share.source { Some(setting) } else { None },
        ns: share.time.nanos(),
        trigger: share.is_trigger,
        record: share.record,
        channels: share.channels().into_iter().map(channel_keys).collect(),
    }
}

fn channel_keys(channel: Channel) -> ChannelKeys {
    let kind = match channel {
        Channel::Link(from, to) => return ChannelKeys::Link { kind: "link", from, to },
        Channel::Inbox(_) => "inbox",
        Channel::Process(_) => "process",
        Channel::Timer(_) => "timer",
        Channel::Disk(_) => "disk",
        Channel::Log(_) => "log",
        Channel::StateMachine(_) => "state_machine",
        Channel::Commands(_) => "commands",
        Channel::Role(_) => "role",
        Channel::Membership(_) => "membership",
        _ => "other",
    };
    ChannelKeys::OfNode { kind, node: channel.node() }
}

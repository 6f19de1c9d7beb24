//! Says what a setting did, such as "flushes of n1 took up to 423ms".
//!
//! The *evidence* against a setting are the stretches of time in which it hindered something that was
//! awaited, each on one channel such as a disk or a link.

use super::{append, nodes_of, range};
use crate::blame::evidence::Evidence;
use crate::blame::history::History;
use crate::blame::period::Period;
use squall_core::collections::SortedSet;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::Link;
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, Origin, Setting};
use squall_judges::format::{count, short};
use squall_judges::measure::ledger::Stretch;
use squall_judges::words::parameters::share as rate;

impl History<'_> {
    /// What the setting of this evidence did; an empty text if the evidence is not against a setting. With a
    /// period `within`, the text gives only delays that were in that period.
    pub(super) fn describe_setting(&self, evidence: &[Evidence], within: Option<Period>) -> String {
        let Some(Evidence { stretch: first, .. }) = evidence.first() else { return String::new() };
        let Origin::Setting(setting) = first.by else { return String::new() };

        // The subjects that a clause can have: all nodes that were hindered, the first of them, or a sender.
        let nodes = nodes_of(evidence.iter().map(|piece| piece.stretch.channel));
        let node = first.channel.nodes().next().unwrap_or(NodeId(1));
        let sender = first_sender(evidence);
        let link = self.link_of(first.channel);
        let was = was_or_were(nodes);

        match setting {
            // Settings of the network.
            Setting::Loss if self.plan.network.transport.is_tcp() => {
                format!("{} of the packets get lost", rate(link.loss))
            }
            Setting::Loss => format!("{} of the messages get lost", rate(link.loss)),
            Setting::TcpBackoff if link.loss == Rate::ZERO => describe_backoff(evidence),
            Setting::TcpBackoff => {
                format!("{} of the packets get lost, so {}", rate(link.loss), describe_backoff(evidence))
            }
            Setting::Latency => format!("messages take up to {}", link.latency.max()),
            Setting::Distance => self.describe_distance(node, first.channel.nodes().last().unwrap_or(node)),
            Setting::Bandwidth => {
                let mut clause = format!("messages of {sender} waited for a slow link");
                let bandwidth =
                    link.bandwidth.map(|bytes| format!("{} bytes per second", count(bytes.get())));
                append(&mut clause, " of ", bandwidth);
                clause
            }

            // Settings of machines and calls.
            Setting::Flush => match self.longest_delay(evidence, within) {
                Some(delay) => format!("flushes of {nodes} took up to {}", short(delay)),
                None => format!("flushes of {nodes} were slow"),
            },
            Setting::Inbox => self.describe_overload(nodes, evidence, within),
            Setting::Breaker if first.is_client_breaker() => {
                format!("open circuit breakers kept clients from {node}")
            }
            Setting::Breaker => format!("the circuit breaker of {sender} held messages back"),
            Setting::SendQueue => format!("the send queue of {sender} was full"),
            Setting::SerialCalls => format!("{sender} served nobody else while it waited for a follower"),
            Setting::ReconnectBackoff => "peers waited to reconnect".into(),
            Setting::Endpoints => format!("clients were tied to {nodes}, and followers forward no requests"),

            // Settings of Raft.
            Setting::Witness => self.describe_witness(node, first.from),
            Setting::Priority => format!("{nodes} refused candidates of a lower priority"),
            Setting::Compaction => format!("the leader compacted entries that {node} still needed"),
            Setting::ElectionTimeout => {
                format!("{node} has an election timeout of {}", self.timeout_range(node, first.from))
            }
            Setting::TimeoutRange => {
                let timeouts = self.timeout_range(node, first.from);
                format!("election timeouts of {timeouts} are too alike to keep candidates apart")
            }

            // What remains is the software itself, which began a handover or stopped.
            _ if matches!(first.channel, Channel::Role(_)) => format!("{nodes} {was} handing over"),
            _ if nodes.len() == 1 => format!("{nodes} stopped by itself"),
            _ => format!("{nodes} stopped by themselves"),
        }
    }

    /// Says how far a leader is from the farthest voter that it needs.
    fn describe_distance(&self, leader: NodeId, voter: NodeId) -> String {
        let trip = self.round_trip(leader, voter);
        let time = range(trip.shortest, trip.longest);
        format!("each commit needed a round trip of {time} from {leader} to {voter}")
    }

    /// Says that the inboxes of these nodes dropped or delayed messages.
    fn describe_overload(&self, nodes: NodeSet, evidence: &[Evidence], within: Option<Period>) -> String {
        let was = was_or_were(nodes);
        if evidence.iter().all(|piece| piece.stretch.longest == Duration::ZERO) {
            return format!("{nodes} {was} overloaded: messages found no room");
        }

        let mut clause = format!("{nodes} {was} overloaded: messages waited there");
        append(&mut clause, " for up to ", self.longest_delay(evidence, within).map(short));
        clause
    }

    /// Says why only this witness could have led, in an outage that began at this time.
    fn describe_witness(&self, witness: NodeId, from: Time) -> String {
        // If the witness refused the first candidates, its log was better than theirs.
        let first_elections = Period::new(from, from + self.max_election_timeout().saturating_mul(2));
        if self.refusals(witness, first_elections).has_refused.is_empty() {
            format!("only the witness {witness} could have won, but a witness never leads")
        } else {
            format!("only the witness {witness} had the latest entries, but a witness never leads")
        }
    }

    /// The election timeout that a node has at this time, such as "150ms to 300ms".
    fn timeout_range(&self, node: NodeId, at: Time) -> String {
        let (shortest, longest) = self.options(node, at).election_timeout;
        range(shortest, longest)
    }

    /// The longest delay in this evidence. With a period `within`, the longest delay in that period on the
    /// same channels and by the same setting, or none if that is not known.
    ///
    /// Say that a stretch from 0 to 1,000 ms had a delay of 300 ms. That delay must touch the period from 200
    /// to 800 ms. It may have been over before the period from 300 to 800 ms, which therefore gets none.
    fn longest_delay(&self, evidence: &[Evidence], within: Option<Period>) -> Option<Duration> {
        let Some(period) = within else { return evidence.iter().map(|piece| piece.stretch.longest).max() };

        let is_like_evidence = |stretch: &&Stretch| {
            evidence
                .iter()
                .any(|piece| piece.stretch.channel == stretch.channel && piece.stretch.by == stretch.by)
        };
        let worst = self.stretches(period).filter(is_like_evidence).max_by_key(|stretch| stretch.longest)?;

        // A stretch keeps only the length of its longest delay, and not its time. That delay is certain to
        // touch the period if it fits neither into the part before the period nor into the part after it.
        let part_before = period.from.since(worst.from);
        let part_after = worst.to.since(period.to);
        let touches_period = worst.longest > part_before.max(part_after);

        // If no flush is shorter than the longest one, the time does not matter.
        let is_constant = match (worst.channel, worst.by) {
            (Channel::Disk(node), Origin::Setting(Setting::Flush)) => {
                self.plan.machine(node).flush.min() == worst.longest
            }
            _ => false,
        };

        (touches_period || is_constant).then_some(worst.longest)
    }

    /// The settings of a channel's link; the usual ones if the channel is no link.
    fn link_of(&self, channel: Channel) -> &Link {
        let network = &self.plan.network;
        let Channel::Link(from, to) = channel else { return &network.default };
        match (from.as_node(), to.as_node()) {
            (Some(from), Some(to)) => self.link(from, to),
            _ => &network.clients,
        }
    }
}

/// Names the TCP connections that were backing off in this evidence.
pub(super) fn describe_backoff(evidence: &[Evidence]) -> String {
    const MOST_NAMED: usize = 4;

    let links: SortedSet<_> = evidence.iter().filter_map(|piece| piece.stretch.backing_off()).collect();
    let names: Vec<String> = links.iter().map(|(from, to)| format!("{from}>{to}")).collect();
    match names.len() {
        1 => format!("the TCP connection {} was backing off", names[0]),
        2..=MOST_NAMED => format!("the TCP connections {} were backing off", names.join(" ")),
        many => format!("TCP connections were backing off on {many} links"),
    }
}

/// The name of the sender on the first link in this evidence; an empty text if there is no link.
fn first_sender(evidence: &[Evidence]) -> String {
    for piece in evidence {
        if let Channel::Link(sender, _) = piece.stretch.channel {
            return sender.to_string();
        }
    }
    String::new()
}

/// The form of "to be" that agrees with these nodes.
pub(super) fn was_or_were(nodes: NodeSet) -> &'static str {
    if nodes.len() == 1 { "was" } else { "were" }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blame::fixtures::{FinishedRun, period, stretch};
    use squall_judges::measure::ledger::Grip;

    #[test]
    fn a_delay_is_given_only_if_it_was_in_the_period() {
        let by = Origin::Setting(Setting::Inbox);
        let backlog = stretch(by, Grip::Delays, Channel::Inbox(NodeId(1)), period(0, 1_000));
        let backlog = Stretch { longest: Duration::from_millis(300), ..backlog };
        let run = FinishedRun::new(3, &[backlog]);
        let describe = |within| run.history().describe_setting(&[Evidence::direct(backlog)], Some(within));

        assert_eq!(describe(period(200, 800)), "n1 was overloaded: messages waited there for up to 300ms");
        assert_eq!(describe(period(300, 800)), "n1 was overloaded: messages waited there");
        assert_eq!(describe(period(200, 700)), "n1 was overloaded: messages waited there");
    }
}

//! What the blame of a run points at: the nodes, faults, settings and clients at which remedies are aimed.
//!
//! A report has a [`Blame`] for each period of trouble: for each outage, slow period and lag. A blame has a
//! [`Share`] for each fault or setting that had a part in the period. A share names the [`Channel`]s at which
//! the cluster was hindered, such as a link, or the disk or inbox of a node. This file sums all that up by
//! node.

use super::overload::suggests_retry_storm;
use squall_core::collections::{SharedSort, SortedSet};
use squall_core::ids::{ClientId, NodeId, NodeSet};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, FaultSource, Setting};
use squall_experiment::{first_election_deadline, is_set_off};
use squall_judges::FaultSpan;
use squall_report::{Awaited, Blame, Lag, Report, Share, Source};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The fault or setting that a node is blamed for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Culprit {
    Fault(FaultSource),
    Setting(Setting),
}

/// A node that a fault or setting made the cause of trouble.
#[derive(Clone, Debug)]
pub(super) struct Suspect<'a> {
    pub(super) node: NodeId,
    pub(super) culprit: Culprit,
    /// The first of the culprit's faults that was blamed, as a storm has many; `None` for a setting.
    pub(super) fault: Option<&'a FaultSpan>,
    /// When that fault began, or else the trouble.
    pub(super) from: Time,
    /// Where the culprit hindered the cluster.
    channels: BTreeSet<Channel>,
    harm: Harm,
}

/// For how long a suspect caused trouble. Harms are ordered by their fields, so that to clients counts first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Harm {
    to_clients: Duration,
    to_lagging_members: Duration,
}

/// All that is blamed in a run.
#[derive(Debug, Default)]
pub(super) struct Suspects<'a> {
    /// One entry for each pair of node and culprit. The entry that cost clients most comes first.
    pub(super) nodes: Vec<Suspect<'a>>,
    settings: BTreeSet<Setting>,
    /// The clients whose operations failed while others were served.
    pub(super) clients: BTreeSet<ClientId>,
    /// Whether in some trouble there was a leader, but a client's operation did not complete.
    pub(super) awaits_operations: bool,
    /// Whether some trouble was a wait for more than votes, so that faster replication might help.
    pub(super) awaits_entries: bool,
    /// The length of the longest trouble in which clients waited although there was a leader.
    pub(super) longest_wait_under_leader: Duration,
    /// Whether some trouble has the signs of a retry storm.
    pub(super) has_retry_storm: bool,
}

impl<'a> Suspect<'a> {
    /// A suspect that has done no harm yet.
    fn new(node: NodeId, culprit: Culprit, fault: Option<&'a FaultSpan>, from: Time) -> Self {
        Self { node, culprit, fault, from, channels: BTreeSet::new(), harm: Harm::default() }
    }
}

impl Harm {
    /// Adds a time for which the suspect held up what was `awaited`.
    fn add(&mut self, awaited: &Awaited, time: Duration) {
        match awaited {
            Awaited::Entries(_) => self.to_lagging_members = self.to_lagging_members.saturating_add(time),
            _ => self.to_clients = self.to_clients.saturating_add(time),
        }
    }
}

impl<'a> Suspects<'a> {
    /// The suspects of a run. The `usual` faults are those that are blamed with most other seeds.
    pub(super) fn new(plan: &Plan, report: &'a Report, usual: &[FaultSource]) -> Self {
        let mut suspects = Self::default();
        for outage in &report.outages {
            let period = outage.from..outage.from + outage.length;
            if !is_usual_first_election(plan, &period) {
                suspects.add_blame(report, &period, &outage.blame);
            }
        }
        for slow in &report.slow_periods {
            suspects.add_blame(report, &(slow.from..slow.to), &slow.blame);
            suspects.clients.extend(&slow.clients);
        }
        let end_of_run = Time::ZERO + report.simulated;
        for lag in &report.lags {
            let period = lag.from..lag.to.unwrap_or(end_of_run);
            suspects.add_blame(report, &period, &lag.blame);
        }
        suspects.nodes.sort_shared_by_key(|suspect| Reverse(suspect.harm));

        // A usual fault may have been harmless in this run by luck. Its nodes come last.
        for source in usual {
            suspects.add_nodes_hit_by(report, *source);
        }

        // A fault may have done its harm only by setting off the one that is blamed.
        let mut blamed =
            (0..).zip(&plan.faults).filter(|(place, _)| suspects.blames_fault(FaultSource::Fault(*place)));
        if blamed.any(|(_, fault)| is_set_off(fault)) {
            report.faults.iter().for_each(|fault| suspects.add_nodes_hit_by(report, fault.source));
        }
        suspects
    }

    /// Whether this fault or storm is blamed for any trouble.
    pub(super) fn blames_fault(&self, source: FaultSource) -> bool {
        self.nodes.iter().any(|suspect| suspect.culprit == Culprit::Fault(source))
    }

    /// Whether this setting is blamed for any trouble.
    pub(super) fn blames(&self, setting: Setting) -> bool {
        self.settings.contains(&setting)
    }

    /// The nodes whose own channel of this kind is blamed. For example, `Channel::Disk` gives the nodes that
    /// were hindered at their disks.
    pub(super) fn hindered_at(&self, channel_of: fn(NodeId) -> Channel) -> NodeSet {
        let hindered =
            self.nodes.iter().filter(|suspect| suspect.channels.contains(&channel_of(suspect.node)));
        hindered.map(|suspect| suspect.node).collect()
    }

    /// Whether a link or a process is blamed, so that calls to a node went unanswered.
    pub(super) fn has_silent_peer(&self) -> bool {
        let mut channels = self.nodes.iter().flat_map(|suspect| &suspect.channels);
        channels.any(|channel| matches!(channel, Channel::Link(..) | Channel::Process(_)))
    }

    /// Adds the nodes that the first fault of this source hit, unless the source has suspects already.
    fn add_nodes_hit_by(&mut self, report: &'a Report, source: FaultSource) {
        let culprit = Culprit::Fault(source);
        if self.nodes.iter().any(|suspect| suspect.culprit == culprit) {
            return;
        }

        let Some(fault) = first_fault(report, source, Time::ZERO, Time::ZERO + report.simulated) else {
            return;
        };
        let from = Time::from_nanos(fault.from_ns.expect("only a fault that began is found"));
        for node in nodes_hit_by(fault).iter() {
            self.nodes.push(Suspect::new(node, culprit, Some(fault), from));
        }
    }

    /// Adds all that is blamed for one period of trouble.
    fn add_blame(&mut self, report: &'a Report, period: &Range<Time>, blame: &Blame) {
        self.awaits_operations |= matches!(blame.awaited, Awaited::Operation(_));
        self.awaits_entries |= blame.awaited != Awaited::Votes;
        self.has_retry_storm |= suggests_retry_storm(report, blame);
        if matches!(blame.awaited, Awaited::Operation(_)) {
            self.longest_wait_under_leader =
                self.longest_wait_under_leader.max(period.end.since(period.start));
        }

        for share in &blame.shares {
            let (culprit, fault) = match &share.source {
                Source::Fault(blamed) => (
                    Culprit::Fault(blamed.source),
                    first_fault(report, blamed.source, blamed.from, period.end),
                ),
                Source::Setting(setting) => {
                    self.settings.insert(*setting);
                    (Culprit::Setting(*setting), None)
                }
                _ => continue,
            };
            let from = fault.and_then(|fault| fault.from_ns).map_or(period.start, Time::from_nanos);

            // What began a period is to blame for all of it, however briefly it was in the way.
            let time = if share.is_trigger { share.time.max(period.end.since(from)) } else { share.time };

            let channels = share.channels();
            for node in nodes_blamed_by(share, fault).iter() {
                let suspect = self.find_or_add(Suspect::new(node, culprit, fault, from));
                suspect.channels.extend(&channels);
                suspect.harm.add(&blame.awaited, time);
            }
        }
    }

    /// The entry with the same node and culprit as `new`, which is added if there is none. An existing entry
    /// takes the fault and the beginning of `new` if these are earlier.
    fn find_or_add(&mut self, new: Suspect<'a>) -> &mut Suspect<'a> {
        let is_same = |known: &Suspect<'_>| known.node == new.node && known.culprit == new.culprit;
        let Some(place) = self.nodes.iter().position(is_same) else {
            self.nodes.push(new);
            return self.nodes.last_mut().expect("one was just added");
        };

        let known = &mut self.nodes[place];
        if new.from < known.from {
            known.from = new.from;
            known.fault = new.fault;
        }
        known
    }
}

/// The faults that are blamed for outages or slow periods in at least half of these runs. A run can
/// fail without any such period, so one that failed blames all its faults.
pub fn usual_faults(reports: &[&Report]) -> Vec<FaultSource> {
    let mut runs_that_blame: BTreeMap<FaultSource, usize> = BTreeMap::new();
    for report in reports {
        // A fault counts once in a run, however many periods it is blamed for.
        let blames = report
            .outages
            .iter()
            .map(|outage| &outage.blame)
            .chain(report.slow_periods.iter().map(|slow| &slow.blame));
        let of_periods = blames.flat_map(Blame::faults).map(|fault| fault.source);
        let of_failure = report.faults.iter().filter(|_| report.failed()).map(|fault| fault.source);
        let sources: SortedSet<FaultSource> = of_periods.chain(of_failure).collect();
        for source in sources {
            *runs_that_blame.entry(source).or_default() += 1;
        }
    }

    runs_that_blame.retain(|_, runs| *runs * 2 >= reports.len());
    runs_that_blame.into_keys().collect()
}

/// Whether clients had trouble in this run, apart from a usual first election.
pub(crate) fn clients_suffer(plan: &Plan, report: &Report) -> bool {
    let mut outages = report.outages.iter().map(|outage| outage.from..outage.from + outage.length);
    outages.any(|period| !is_usual_first_election(plan, &period)) || !report.slow_periods.is_empty()
}

/// Whether a member lagged until the end of the run, or for another reason than that it was down for a while.
pub(crate) fn members_suffer(report: &Report) -> bool {
    report.lags.iter().any(|lag| lag.to.is_none() || !is_due_to_downtime(report, lag))
}

/// Whether the fault that explains a lag is one that took the lagging member down.
fn is_due_to_downtime(report: &Report, lag: &Lag) -> bool {
    let Some(name) = lag.blame.main_fault() else { return false };
    let mut faults = report.faults.iter();
    faults.any(|fault| fault.name == name && fault.action.takes_down() && fault.nodes.contains(lag.node))
}

/// Whether an outage is only the wait for the first leader of a run, and no longer than usual.
fn is_usual_first_election(plan: &Plan, outage: &Range<Time>) -> bool {
    outage.start == Time::ZERO && outage.end <= first_election_deadline(plan)
}

/// The first fault of this source that began between these times, both included.
fn first_fault(report: &Report, source: FaultSource, from: Time, to: Time) -> Option<&FaultSpan> {
    let period = from.nanos()..=to.nanos();
    let mut faults = report.faults.iter();
    faults.find(|fault| fault.source == source && fault.from_ns.is_some_and(|began| period.contains(&began)))
}

/// The nodes that a share of the blame points at. `fault` is the share's fault; a setting has none.
fn nodes_blamed_by(share: &Share, fault: Option<&FaultSpan>) -> NodeSet {
    let channels = share.channels();
    let candidates = match fault {
        Some(fault) => nodes_hit_by(fault),
        // A setting hits no nodes of its own, so take the nodes at which it hindered most channels.
        None => {
            let within_cluster = channels.iter().filter(|channel| !is_link_of_client(channel));
            most_frequent(within_cluster.flat_map(|channel| channel.nodes()))
        }
    };

    // Prefer the candidates at which something was hindered. There may be none: a request to the leader
    // hinders at the leader, but is about another node.
    let hindered: NodeSet = channels.iter().flat_map(|channel| channel.nodes()).collect();
    let hindered_candidates = candidates.intersection(hindered);
    if hindered_candidates.is_empty() { candidates } else { hindered_candidates }
}

/// Whether a channel is a link that does not have a node at both ends.
fn is_link_of_client(channel: &Channel) -> bool {
    matches!(channel, Channel::Link(..)) && channel.nodes().count() != 2
}

/// The nodes that a fault hit. For a fault of links these are the nodes with the most bad links.
///
/// If the links from n1 to n2 and from n1 to n3 are cut, this returns n1.
fn nodes_hit_by(fault: &FaultSpan) -> NodeSet {
    if fault.nodes.is_empty() {
        most_frequent(fault.directed.iter().flat_map(|(from, to)| [*from, *to]))
    } else {
        fault.nodes
    }
}

/// The node that occurs most often, or all that tie for that.
fn most_frequent(nodes: impl Iterator<Item = NodeId>) -> NodeSet {
    let mut counts: BTreeMap<NodeId, usize> = BTreeMap::new();
    for node in nodes {
        *counts.entry(node).or_default() += 1;
    }

    let highest = counts.values().copied().max().unwrap_or(0);
    counts.into_iter().filter(|(_, count)| *count == highest).map(|(node, _)| node).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_that_tie_are_all_the_most_frequent() {
        let most = |nodes: &[u32]| -> Vec<u32> {
            most_frequent(nodes.iter().copied().map(NodeId)).iter().map(|node| node.0).collect()
        };
        assert_eq!(most(&[1, 2, 2, 3]), [2]);
        assert_eq!(most(&[3, 1, 2, 1, 3]), [1, 3]);
        assert!(most(&[]).is_empty());
    }

    #[test]
    fn any_harm_to_clients_outweighs_a_lag() {
        let mut outage = Harm::default();
        outage.add(&Awaited::Votes, Duration::from_millis(1));
        let mut lag = Harm::default();
        lag.add(&Awaited::Entries(NodeId(1)), Duration::from_secs(60));
        assert!(outage > lag && lag > Harm::default());
    }
}

//! What the blame of a run points at: the nodes, faults, settings and clients at which measures are aimed.

use super::trial::usual_start;
use squall_core::collections::{SharedSort, SortedSet};
use squall_core::ids::{ClientId, NodeId, NodeSet};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, FaultSource, Setting};
use squall_judges::report::{Awaited, Blame, ExtendedReport, FaultSpan, Lag, Share, Source};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The fault or setting that a node is blamed for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Culprit {
    Fault(FaultSource),
    Setting(Setting),
}

/// A node that a fault or setting made the cause of trouble.
#[derive(Clone, Debug)]
pub(super) struct Suspect<'a> {
    pub(super) node: NodeId,
    pub(super) culprit: Culprit,
    /// The first of the culprit's faults that was blamed; none for a setting.
    pub(super) fault: Option<&'a FaultSpan>,
    /// When that fault began, or else the trouble.
    pub(super) from: Time,
    pub(super) channels: BTreeSet<Channel>,
    /// For how long it hindered clients, and for how long a member.
    weight: (Duration, Duration),
}

/// All that is blamed in a run.
#[derive(Debug, Default)]
pub(super) struct Suspects<'a> {
    /// The one that cost clients most comes first.
    pub(super) nodes: Vec<Suspect<'a>>,
    pub(super) settings: BTreeSet<Setting>,
    /// The clients whose operations failed while others were served.
    pub(super) clients: BTreeSet<ClientId>,
    /// Whether an operation was awaited under a leader.
    pub(super) awaits_operations: bool,
    /// Whether a leader's entries were awaited, and not only votes.
    pub(super) awaits_entries: bool,
}

impl<'a> Suspects<'a> {
    /// The suspects of this run, and last the nodes that the `usual` faults hit in it: those are blamed with
    /// most seeds.
    pub(super) fn new(plan: &Plan, report: &'a ExtendedReport, usual: &[FaultSource]) -> Self {
        let mut all = Self::default();
        let end = Time::ZERO + report.simulated;
        for (outage, blame) in report.outages.iter().zip(&report.blames) {
            if outage.from > Time::ZERO || outage.from + outage.length > usual_start(plan) {
                all.add(report, (outage.from, outage.from + outage.length), blame);
            }
        }
        for period in &report.slow_periods {
            all.add(report, (period.from, period.to), &period.blame);
            all.clients.extend(&period.clients);
        }
        for (lag, blame) in report.lags.iter().zip(&report.lag_blames) {
            all.add(report, (lag.from, lag.to.unwrap_or(end)), blame);
        }
        all.nodes.sort_shared_by_key(|it| Reverse(it.weight));
        usual.iter().for_each(|source| all.add_fault(report, *source));
        all
    }

    /// The nodes that the main fault of each outage and lag hit, for a report that has no blame.
    pub(super) fn without_blame(report: &'a ExtendedReport) -> Self {
        let names = report.outages.iter().map(|it| &it.fault).chain(report.lags.iter().map(|it| &it.fault));
        let names: SortedSet<&String> = names.flatten().collect();
        let mut all = Self { awaits_entries: true, awaits_operations: true, ..Self::default() };
        all.settings.insert(Setting::Inbox);
        for fault in names.into_iter().filter_map(|name| report.faults.iter().find(|it| it.name == *name)) {
            all.add_fault(report, fault.source);
        }
        all
    }

    /// The nodes at which this channel is blamed.
    pub(super) fn hindered(&self, channel: fn(NodeId) -> Channel) -> NodeSet {
        self.nodes.iter().filter(|it| it.channels.contains(&channel(it.node))).map(|it| it.node).collect()
    }

    /// Whether a link or a process is blamed, so that calls to a node went unanswered.
    pub(super) fn has_silent_peer(&self) -> bool {
        let mut channels = self.nodes.iter().flat_map(|it| &it.channels);
        channels.any(|it| matches!(it, Channel::Link(..) | Channel::Process(_)))
    }

    /// Adds the nodes that the first fault of this source hit, unless the source has its suspects.
    fn add_fault(&mut self, report: &'a ExtendedReport, source: FaultSource) {
        let culprit = Culprit::Fault(source);
        let is_new = self.nodes.iter().all(|it| it.culprit != culprit);
        let fault = span(report, source, (Time::ZERO, Time::ZERO + report.simulated)).filter(|_| is_new);
        let Some(from) = fault.and_then(|it| it.from_ns).map(Time::from_nanos) else { return };
        for node in fault.map(hit).unwrap_or_default().iter() {
            let (channels, weight) = Default::default();
            self.nodes.push(Suspect { node, culprit, fault, from, channels, weight });
        }
    }

    fn add(&mut self, report: &'a ExtendedReport, (from, to): (Time, Time), blame: &Blame) {
        self.awaits_operations |= matches!(blame.awaited, Awaited::Operation(_));
        self.awaits_entries |= blame.awaited != Awaited::Votes;
        for share in &blame.shares {
            let (culprit, fault) = match &share.source {
                Source::Fault(it) => (Culprit::Fault(it.source), span(report, it.source, (it.from, to))),
                Source::Setting(setting) => {
                    self.settings.insert(*setting);
                    (Culprit::Setting(*setting), None)
                }
                _ => continue,
            };
            let from = fault.and_then(|it| it.from_ns).map_or(from, Time::from_nanos);
            // A fault that began a period is to blame for it, however briefly it was in the way.
            let time = if share.is_trigger { share.time.max(to.since(from)) } else { share.time };
            let channels = share.channels();
            for node in nodes(share, fault).iter() {
                let known = self.nodes.iter().position(|it| (it.node, it.culprit) == (node, culprit));
                let place = known.unwrap_or_else(|| {
                    let (channels, weight) = Default::default();
                    self.nodes.push(Suspect { node, culprit, fault, from, channels, weight });
                    self.nodes.len() - 1
                });
                let it = &mut self.nodes[place];
                if from < it.from {
                    (it.from, it.fault) = (from, fault);
                }
                it.channels.extend(&channels);
                let is_lag = matches!(blame.awaited, Awaited::Entries(_));
                let weight = if is_lag { &mut it.weight.1 } else { &mut it.weight.0 };
                *weight = weight.saturating_add(time);
            }
        }
    }
}

/// The faults that are blamed for outages or slow periods in at least half of these runs.
pub(crate) fn usual_faults(reports: &[ExtendedReport]) -> Vec<FaultSource> {
    let mut counts: BTreeMap<FaultSource, usize> = BTreeMap::new();
    for report in reports {
        let blames = report.blames.iter().chain(report.slow_periods.iter().map(|it| &it.blame));
        let sources: SortedSet<FaultSource> = blames.flat_map(Blame::faults).map(|it| it.source).collect();
        sources.into_iter().for_each(|source| *counts.entry(source).or_default() += 1);
    }
    counts.into_iter().filter(|(_, count)| count * 2 >= reports.len()).map(|(source, _)| source).collect()
}

/// Whether clients had trouble in this run, apart from a usual first election.
pub(super) fn clients_suffer(plan: &Plan, report: &ExtendedReport) -> bool {
    let is_usual = |from: Time, length| from == Time::ZERO && from + length <= usual_start(plan);
    report.outages.iter().any(|it| !is_usual(it.from, it.length)) || !report.slow_periods.is_empty()
}

/// Whether a member lagged for good, or for another reason than that it was down for a while.
pub(super) fn members_suffer(report: &ExtendedReport) -> bool {
    let was_down = |lag: &Lag| {
        let down = |it: &&FaultSpan| it.action.takes_down() && it.nodes.contains(lag.node);
        report.faults.iter().filter(down).any(|it| Some(&it.name) == lag.fault.as_ref())
    };
    report.lags.iter().any(|lag| lag.to.is_none() || !was_down(lag))
}

/// The first fault of this source that began in this period.
fn span(report: &ExtendedReport, source: FaultSource, (from, to): (Time, Time)) -> Option<&FaultSpan> {
    let is_within = |it: &FaultSpan| it.from_ns.is_some_and(|at| (from.nanos()..=to.nanos()).contains(&at));
    report.faults.iter().find(|it| it.source == source && is_within(it))
}

/// The nodes that a share points at.
fn nodes(share: &Share, fault: Option<&FaultSpan>) -> NodeSet {
    let channels = share.channels();
    let touched: NodeSet = channels.iter().flat_map(|it| it.nodes()).collect();
    let between_nodes = |it: &&Channel| !matches!(it, Channel::Link(..)) || it.nodes().count() == 2;
    let of_setting = || most_often(channels.iter().filter(between_nodes).flat_map(|it| it.nodes()));
    let all = fault.map_or_else(of_setting, hit);
    // A request to the leader hinders at the leader, but is about another node.
    Some(all.intersection(touched)).filter(|it| !it.is_empty()).unwrap_or(all)
}

/// The nodes that a fault hit. Of the ends of links these are the nodes with the most bad links.
fn hit(fault: &FaultSpan) -> NodeSet {
    let ends = || most_often(fault.directed.iter().flat_map(|(from, to)| [*from, *to]));
    if fault.nodes.is_empty() { ends() } else { fault.nodes }
}

fn most_often(nodes: impl Iterator<Item = NodeId>) -> NodeSet {
    let mut counts: BTreeMap<NodeId, usize> = BTreeMap::new();
    nodes.for_each(|node| *counts.entry(node).or_default() += 1);
    let most = counts.values().copied().max();
    counts.into_iter().filter(|(_, count)| Some(*count) == most).map(|(node, _)| node).collect()
}

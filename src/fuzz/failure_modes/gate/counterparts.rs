//! Finds what each group of clients and each expectation of a new scenario was in the old one.
//!
//! **Names and node numbers prove nothing**, since an edit may change them and leave the cluster as it was.
//! The gate's rules get the old table [in terms of](in_terms_of) the new one, and can then go by names.

use crate::fuzz::failure_modes::SavedTable;
use squall_core::ids::NodeId;
use squall_core::plan::{ClientGroup, Expectation, Fault, GroupName, Machine, Mix, Moment, Plan, Span};
use squall_core::time::Duration;
use squall_failure_modes::{ClusterUnderTest, Demand, Measurement, Row, clients_label};
use std::cmp::Reverse;
use std::iter::zip;

/// The limit of clients whom no expectation names. It is looser than any other.
const NO_LIMIT: f64 = 1e9;

/// A group of clients, or those in no group, described without the numbers of nodes.
pub(super) struct Clients {
    pub(super) name: Option<&'static str>,
    count: u32,
    pub(super) mix: Mix,
    pub(super) local_reads: bool,
    /// The node beside which they run, and those that they know if these are not all.
    beside: Option<Node>,
    known: Option<Vec<Node>>,
    /// The strictest limit of an expectation that names them, as in [`without_limits`].
    limit: f64,
}

/// What sets a node apart from others, apart from its number.
#[derive(PartialEq)]
struct Node {
    is_voter: bool,
    is_witness: bool,
    machine: Machine,
    /// The least latency to each node, the shortest first.
    distances: Vec<Duration>,
}

/// A group of the new scenario, and its counterpart in the old one if it has any.
pub(super) struct Pair<'a> {
    pub(super) old: Option<&'a Clients>,
    pub(super) new: &'a Clients,
}

impl Clients {
    pub(super) fn all_of(ClusterUnderTest { plan, goal, .. }: &ClusterUnderTest) -> Vec<Self> {
        let limit_of = |name| {
            let own = goal.expectations.iter().filter(|one| one.group() == Some(name));
            own.map(|one| without_limits(*one).1[0]).fold(NO_LIMIT, f64::min)
        };

        let Some(clients) = &plan.clients else { return Vec::new() };
        let of_group = |group: &ClientGroup| Self {
            name: Some(group.name.as_str()),
            limit: limit_of(group.name),
            count: group.count,
            mix: group.mix.unwrap_or(clients.mix),
            local_reads: group.local_reads,
            beside: group.beside.map(|node| Node::new(node, plan)),
            known: group.nodes.map(|nodes| nodes.iter().map(|node| Node::new(node, plan)).collect()),
        };
        let mut all = Vec::from_iter(plan.groups().iter().map(of_group));

        let count = clients.count.saturating_sub(all.iter().map(|group| group.count).sum());
        if count > 0 {
            all.push(Self {
                name: None,
                count,
                mix: clients.mix,
                local_reads: false,
                beside: None,
                known: None,
                limit: NO_LIMIT,
            });
        }
        all
    }

    /// For each of their traits, whether the `other` clients have it too.
    fn likeness(&self, other: &Self) -> [bool; 4] {
        let knows_alike = match (&self.known, &other.known) {
            (Some(own), Some(other)) => {
                own.len() == other.len() && own.iter().all(|node| other.contains(node))
            }
            (own, other) => own == other,
        };
        [
            self.mix == other.mix,
            self.local_reads == other.local_reads,
            self.beside == other.beside,
            knows_alike,
        ]
    }

    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.likeness(other) == [true; 4]
    }
}

impl Node {
    fn new(node: NodeId, plan: &Plan) -> Self {
        let latency = |to: NodeId| {
            let own = plan.network.links.iter().rfind(|link| (link.0, link.1) == (node, to));
            own.map_or(&plan.network.default, |(.., link)| link).latency.min()
        };
        let others = (1..=plan.cluster.nodes()).map(NodeId).filter(|to| *to != node);
        let mut distances = Vec::from_iter(others.map(latency));
        distances.sort_unstable();

        let mut machine = plan.machine(node);
        machine.id = NodeId(0);

        Self {
            is_voter: node.0 <= plan.cluster.voters,
            is_witness: plan.cluster.is_witness(node),
            machine,
            distances,
        }
    }
}

/// Pairs the groups that are most alike first. A name counts only among groups that have changed, or
/// that are alike in all else.
pub(super) fn pairs<'a>(old: &'a [Clients], new: &'a [Clients]) -> Vec<Pair<'a>> {
    let mut options = Vec::from_iter((0..old.len()).flat_map(|was| (0..new.len()).map(move |is| (was, is))));
    options.sort_by_key(|&(was, is)| {
        let (old, new) = (&old[was], &new[is]);
        let (shared, has_count) =
            (old.likeness(new).iter().filter(|is_shared| **is_shared).count(), old.count == new.count);

        // Of groups that differ only in their goals, each takes the one whose limit is the next stricter.
        let loosened = (old.is_like(new) && old.limit <= new.limit)
            .then_some(Reverse(((new.limit - old.limit) * 1e6) as u64));
        Reverse((
            old.is_like(new) && has_count,
            old.is_like(new),
            loosened,
            old.name == new.name,
            shared,
            has_count,
        ))
    });

    let mut pairs = Vec::from_iter(new.iter().map(|new| Pair { old: None, new }));
    let mut is_taken = vec![false; old.len()];
    for (was, is) in options {
        if !is_taken[was] && pairs[is].old.is_none() {
            (is_taken[was], pairs[is].old) = (true, Some(&old[was]));
        }
    }
    pairs
}

/// The `old` table with the names of groups and the texts of expectations that the `new` one has. An
/// expectation also stands for each looser one.
pub(in crate::fuzz::failure_modes) fn in_terms_of(old: &SavedTable, new: &SavedTable) -> SavedTable {
    let Some([before, after]) = old.clusters_with(new) else { return old.clone() };
    let groups = [before, after].map(Clients::all_of);
    let pairs = pairs(&groups[0], &groups[1]);
    let goals = [before, after].map(Stated::as_goal);
    let files = [before, after].map(|under_test| Stated::as_written(under_test, before));
    let [texts, written] = [(&old.goal, goals), (&old.written, files)].map(|(texts, stated)| {
        Vec::from_iter(texts.iter().map(|text| (text, new_texts(text, &stated, &pairs))))
    });

    let mut table = old.clone();
    table.goal = texts.iter().flat_map(|(_, new)| new.iter().cloned()).collect();
    table.written = written.iter().flat_map(|(_, new)| new.iter().cloned()).collect();
    for row in &mut table.rows {
        rename_groups(row, &pairs);
        rename_demands(row, if row.is_as_written() { &written } else { &texts });
    }
    table
}

/// Some expectations of a scenario with their texts. Each names faults by their places in the old scenario.
struct Stated<'a>(Vec<(&'a String, Expectation)>);

impl<'a> Stated<'a> {
    /// Those of the drawn runs, in which all faults stand for the drawn one.
    fn as_goal(ClusterUnderTest { goal, .. }: &'a ClusterUnderTest) -> Self {
        Self(zip(&goal.kept, goal.expectations.iter().map(|one| with_places(*one, |_| 0))).collect())
    }

    /// All of them. A fault is the `old` one that does the same, or else that has its name or its place.
    fn as_written(
        ClusterUnderTest { goal, scenario, .. }: &'a ClusterUnderTest,
        old: &ClusterUnderTest,
    ) -> Self {
        let old_place = |place: u32| {
            let own = &scenario.faults[place as usize];
            let likeness = |(at, old): &(u32, &Fault)| {
                (
                    (old.start, &old.action) == (own.start, &own.action),
                    old.id.is_some() && old.id == own.id,
                    *at == place,
                )
            };
            let best = zip(0.., &old.scenario.faults).max_by_key(likeness);
            best.filter(|old| likeness(old) != (false, false, false)).map_or(u32::MAX, |(at, _)| at)
        };
        Self(
            zip(&goal.written, scenario.expectations.iter().map(|one| with_places(*one, old_place)))
                .collect(),
        )
    }
}

/// The texts of the new expectations that the old one with this `text` implies. It keeps its own text too,
/// unless one of these means the same.
fn new_texts(text: &String, [old, new]: &[Stated<'_>; 2], pairs: &[Pair<'_>]) -> Vec<String> {
    let Some(&(_, stated)) = old.0.iter().find(|(own, _)| *own == text) else {
        return vec![text.clone()];
    };
    let old_name =
        |name: GroupName| pairs.iter().find(|pair| pair.new.name == Some(name.as_str()))?.old?.name;
    let strict = with_names(stated, |name| Some(name.as_str()));

    let (mut texts, mut has_equal) = (Vec::new(), false);
    for &(new_text, expectation) in &new.0 {
        if let Some((strict, loose)) = strict.zip(with_names(expectation, old_name))
            && implies(strict, loose)
        {
            texts.push(new_text.clone());
            has_equal |= strict == loose;
        }
    }

    // After a swap of names, its text may belong to another expectation.
    if !has_equal && new.0.iter().all(|(new_text, _)| *new_text != text) {
        texts.push(text.clone());
    }
    texts
}

/// An expectation with another name for its group. None if the group has no other name.
fn with_names(
    mut expectation: Expectation,
    name_of: impl Fn(GroupName) -> Option<&'static str>,
) -> Option<Expectation> {
    if let Some(group) = expectation.group() {
        let name = GroupName::new(name_of(group)?);
        match &mut expectation {
            Expectation::AvailabilityFor { clients, .. } => *clients = name,

            Expectation::Downtime { clients, .. } | Expectation::Latency { clients, .. } => {
                *clients = Some(name)
            }
            _ => {}
        }
    }
    Some(expectation)
}

/// An expectation with another place for each fault that it names.
fn with_places(mut expectation: Expectation, place_of: impl Fn(u32) -> u32) -> Expectation {
    if let Some(Span::Fault(place)) = expectation.span_mut() {
        *place = place_of(*place);
    }
    for moment in expectation.moments_mut() {
        if let Moment::Fault(place) | Moment::End(place) = moment {
            *place = place_of(*place);
        }
    }
    expectation
}

/// Whether each run that meets one expectation meets the other.
fn implies(strict: Expectation, loose: Expectation) -> bool {
    let [(strict, strict_limits), (loose, loose_limits)] = [strict, loose].map(without_limits);
    strict == loose && zip(strict_limits, loose_limits).all(|(strict, loose)| strict <= loose)
}

/// An expectation without its limits, and those as numbers that grow as they get looser.
fn without_limits(mut expectation: Expectation) -> (Expectation, [f64; 2]) {
    use Expectation::*;

    let seconds = |limit: Option<Duration>| limit.map_or(f64::INFINITY, Duration::as_secs_f64);
    let limits = match &mut expectation {
        Downtime { at_most, .. } => [seconds(at_most.take()), 0.0],
        Latency { at_most, thousandths, .. } => {
            [seconds(at_most.take()), -f64::from(std::mem::take(thousandths))]
        }
        Availability { at_least, .. } | AvailabilityFor { at_least, .. } => {
            [-at_least.take().map_or(0.0, |share| share.as_f64()), 0.0]
        }
        LeaderWithin { bound: within, .. }
        | Returns { within, .. }
        | NoLaggards { within }
        | NoLeaderWithoutQuorum { within } => [std::mem::take(within).as_secs_f64(), 0.0],
        LeaderChanges { at_most, .. } => [at_most.take().map_or(f64::INFINITY, |most| most as f64), 0.0],
        TermAtMost(term) => [std::mem::take(term) as f64, 0.0],
        _ => [0.0; 2],
    };
    (expectation, limits)
}

fn rename_groups(row: &mut Row, pairs: &[Pair<'_>]) {
    row.measurements.retain_mut(|Measurement { clients, .. }| {
        let Some(label) = clients else { return true };
        let pair = pairs.iter().find(|pair| pair.old.is_some_and(|old| clients_label(old.name) == *label));
        pair.map(|pair| *label = clients_label(pair.new.name)).is_some()
    });
}

/// `texts` has the new texts for each old one.
fn rename_demands(row: &mut Row, texts: &[(&String, Vec<String>)]) {
    for missed in std::mem::take(&mut row.failures.missed) {
        let (Demand::Goal(text) | Demand::ColdStart(text) | Demand::Written(text)) = &missed.demand else {
            row.failures.missed.push(missed);
            continue;
        };
        for new_text in texts.iter().filter(|(old, _)| *old == text).flat_map(|(_, new)| new) {
            let mut renamed = missed.clone();
            if let Demand::Goal(text) | Demand::ColdStart(text) | Demand::Written(text) = &mut renamed.demand
            {
                text.clone_from(new_text);
            }
            row.failures.missed.push(renamed);
        }
    }
}

//! Cuts: each pass proposes plans with something removed, the largest cuts first.

use super::round::STEPS;
use crate::draw::plan::PERFECT_LINK;
use crate::draw::retries::USUAL_BACKOFF;
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{
    Action, Arrival, Clients, Core, Cpu, Edge, End, Expectation, Fault, Hits, Integrity, Lanes, Link, Logs,
    Mix, Plan, Settle, Shape, Start, Target, WhenFull,
};
use squall_core::replica::{Changes, Flow, Options, ReadBy};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::{Duration, Time};
use std::num::NonZeroU32;

/// Proposes smaller plans than this one, which fails at this time. All faults of the plan are scripted.
pub(crate) type Pass = fn(&Plan, Time) -> Vec<Plan>;

/// The passes for one kind of failure, each list in the order in which it is tried.
pub(crate) struct Passes {
    /// Those that make a file much shorter with few runs.
    pub(crate) quick: &'static [Pass],
    /// Those that remove much. The load comes early, because runs without it cost little.
    pub(crate) coarse: &'static [Pass],
    /// Those that simplify the rest.
    pub(crate) fine: &'static [Pass],
}

/// The passes for a failure that shows at one moment, such as a broken safety rule.
pub(crate) const FOR_VIOLATIONS: Passes = Passes {
    quick: &[to_the_failure, fewer_faults],
    coarse: &[to_the_failure, less_load, fewer_faults, fewer_nodes, earlier_faults],
    fine: &[plainer_models, plainer_faults, shorter_faults],
};

/// A copy of the plan with a change.
pub(crate) fn edited(plan: &Plan, change: impl FnOnce(&mut Plan)) -> Plan {
    let mut plan = plan.clone();
    change(&mut plan);
    plan
}

/// The same, if the change has an effect.
pub(crate) fn changed(plan: &Plan, change: impl FnOnce(&mut Plan)) -> Option<Plan> {
    Some(edited(plan, change)).filter(|other| other != plan)
}

/// The plans that result from these changes, without those that change nothing.
pub(crate) fn with(plan: &Plan, changes: &[&dyn Fn(&mut Plan)]) -> Vec<Plan> {
    changes.iter().filter_map(|change| changed(plan, change)).collect()
}

/// Lets the run end soon after the failure, without settling, and removes expectations.
fn to_the_failure(plan: &Plan, at: Time) -> Vec<Plan> {
    let cut = |smaller: &mut Plan| {
        drop_recovery(smaller);
        let end = at.since(Time::ZERO) + Duration::from_millis(1);
        // The end is rounded up to a second later if possible, so a smaller cut is not worth it.
        if end.nanos().div_ceil(STEPS[0]) * STEPS[0] < smaller.duration.nanos() {
            smaller.duration = end;
            drop_events_after_end(smaller);
        }
    };
    let for_all = |smaller: &mut Plan| smaller.settle.iter_mut().for_each(|it| it.core = Core::All);
    let at_once = |smaller: &mut Plan| smaller.settle.iter_mut().for_each(|it| it.quiet = Duration::ZERO);
    let mut smaller = with(plan, &[&cut, &|smaller| smaller.expectations.clear(), &for_all, &at_once]);
    for place in 0..plan.expectations.len() {
        smaller.push(edited(plan, |it| _ = it.expectations.remove(place)));
    }
    smaller
}

/// Removes settling, and all expectations except those of a violation.
pub(crate) fn drop_recovery(plan: &mut Plan) {
    plan.settle = None;
    plan.expectations.retain(|expectation| matches!(expectation, Expectation::Violates(_)));
}

/// Removes faults that begin after the end of the run, and ends of faults after it.
pub(crate) fn drop_events_after_end(plan: &mut Plan) {
    let end = Time::ZERO + plan.duration;
    plan.faults.retain(|fault| begin(fault) < end);
    plan.extras.requests.retain(|request| request.at < end);
    for fault in &mut plan.faults {
        if finish(fault).is_some_and(|until| until >= end) {
            fault.end = End::Never;
        }
    }
}

/// When a scripted fault begins.
pub(crate) fn begin(fault: &Fault) -> Time {
    match fault.start {
        Start::At(at) => at,
        Start::When { .. } => Time::ZERO,
    }
}

/// When a scripted fault ends.
pub(crate) fn finish(fault: &Fault) -> Option<Time> {
    match fault.end {
        End::Never | End::When(_) => None,
        End::Until(until) => Some(until),
        End::For(length) => Some(begin(fault) + length),
    }
}

/// Removes each half of the faults, each quarter, and so on down to single faults.
pub(crate) fn fewer_faults(plan: &Plan, _: Time) -> Vec<Plan> {
    let count = plan.faults.len();
    let mut smaller = Vec::new();
    let mut size = count;
    while size > 0 {
        for first in (0..count).step_by(size) {
            smaller.push(edited(plan, |it| _ = it.faults.drain(first..(first + size).min(count))));
        }
        size /= 2;
    }
    smaller
}

/// Removes the last nodes, with their faults and links.
pub(crate) fn fewer_nodes(plan: &Plan, _: Time) -> Vec<Plan> {
    let voters = plan.cluster.voters;
    let sizes = [3, voters.saturating_sub(2), voters.saturating_sub(1)];
    let smaller = sizes.into_iter().filter(|size| (1..voters).contains(size));
    without_last(plan).into_iter().chain(smaller.map(|size| with_voters(plan, size))).collect()
}

/// Removes the last learner or spare node, if there is any.
fn without_last(plan: &Plan) -> Option<Plan> {
    let last = NodeId(plan.cluster.nodes());
    let mut plan = plan.clone();
    let beside = if plan.cluster.spares > 0 { &mut plan.cluster.spares } else { &mut plan.cluster.learners };
    *beside = beside.checked_sub(1)?;
    renumber(&mut plan, &|node| (node != last).then_some(node));
    Some(plan)
}

/// Dissolves the groups of clients, and drops the expectations about them.
pub(crate) fn without_groups(mut plan: Plan) -> Plan {
    plan.extras.groups.clear();
    plan.expectations.retain(|it| it.group().is_none());
    plan
}

/// Reduces the number of voters. Learners and spare nodes are renumbered to follow them.
pub(crate) fn with_voters(plan: &Plan, voters: u32) -> Plan {
    let before = plan.cluster.voters;
    let mut plan = plan.clone();
    plan.cluster.voters = voters;
    plan.cluster.first_leader.take_if(|node| node.0 > voters);
    if let Logs::Each(logs) = &mut plan.cluster.logs {
        logs.truncate(voters as usize);
    }
    renumber(&mut plan, &|node| match node.0 {
        stays if stays <= voters => Some(node),
        goes if goes <= before => None,
        beside => Some(NodeId(beside - (before - voters))),
    });
    plan
}

/// The new number of a node; `None` if it is removed.
type Numbering<'a> = &'a dyn Fn(NodeId) -> Option<NodeId>;

/// Renumbers the nodes wherever a plan names them. Its cluster has its new size already.
fn renumber(plan: &mut Plan, number: Numbering<'_>) {
    let renumbered = |nodes: NodeSet| nodes.iter().filter_map(number).collect::<NodeSet>();
    let if_any = |nodes: Option<NodeSet>| nodes.map(renumbered).filter(|nodes| !nodes.is_empty());
    let extras = &mut plan.extras;
    extras.nodes = extras.nodes.iter().filter_map(|(node, own)| Some((number(*node)?, *own))).collect();
    extras.nodes.values_mut().for_each(|own| own.voters = if_any(own.voters));
    extras.joiners = renumbered(extras.joiners);
    extras.requests.retain_mut(|request| renumber_node(&mut request.node, number));
    for group in &mut extras.groups {
        (group.nodes, group.beside) = (if_any(group.nodes), group.beside.and_then(number));
    }
    retain_nodes(&mut plan.cluster.priorities, number);
    retain_nodes(&mut plan.cluster.drifts_ppm, number);
    plan.network.links.retain_mut(|(from, to, _)| renumber_node(from, number) && renumber_node(to, number));
    plan.faults.retain_mut(|fault| renumber_targets(&mut fault.action, number));
    if let Some(Settle { core, .. }) = &mut plan.settle
        && let Core::Nodes(nodes) = *core
    {
        // If the rest of the core is no quorum, the run settles for all nodes.
        let left = renumbered(nodes);
        *core = if plan.cluster.members().is_quorum(left) { Core::Nodes(left) } else { Core::All };
    }
}

/// Of a value for each node, keeps those of the nodes that stay.
fn retain_nodes<T>(values: &mut Vec<T>, number: Numbering<'_>) {
    let mut nodes = (1..).map(NodeId);
    values.retain(|_| nodes.next().and_then(number).is_some());
}

/// Renumbers a node. Returns whether it stays.
fn renumber_node(node: &mut NodeId, number: Numbering<'_>) -> bool {
    number(*node).map(|new| *node = new).is_some()
}

/// Renumbers the targets of an action. Returns whether any is left.
fn renumber_targets(action: &mut Action, number: Numbering<'_>) -> bool {
    let exists = |target: &mut Target| match target {
        Target::Node(node) => renumber_node(node, number),
        Target::Nodes(nodes) => {
            *target = target_for(nodes.iter().filter_map(number).collect());
            !matches!(target, Target::Nodes(nodes) if nodes.is_empty())
        }
        _ => true,
    };
    if let Action::Replace { new: other, .. } | Action::CopyDisk { from: other, .. } = action
        && !renumber_node(other, number)
    {
        return false;
    }
    match action.hits_mut() {
        Hits::Links(Shape::Cut(edges)) => {
            edges.retain_mut(|edge| exists(&mut edge.from) && exists(&mut edge.to));
            !edges.is_empty()
        }
        Hits::Links(Shape::Groups(groups)) => {
            groups.iter_mut().for_each(|group| group.retain_mut(exists));
            groups.retain(|group| !group.is_empty());
            groups.len() > 1
        }
        Hits::Links(Shape::Isolate(target)) | Hits::Nodes(target) => exists(target),
        Hits::Links(_) => false,
    }
}

/// The simplest target for a set of nodes.
pub(crate) fn target_for(nodes: NodeSet) -> Target {
    match nodes.iter().collect::<Vec<_>>()[..] {
        [node] => Target::Node(node),
        _ => Target::Nodes(nodes),
    }
}

/// Proposes fewer clients, operations and keys, shorter values, and only puts.
pub(crate) fn less_load(plan: &Plan, _: Time) -> Vec<Plan> {
    let load = |change: &dyn Fn(&mut Clients)| edited(plan, |it| it.clients.iter_mut().for_each(change));
    let slower = |clients: &mut Clients| {
        if let Arrival::OpenLoop { mean } = &mut clients.arrival
            && *mean < Duration::from_secs(1)
        {
            *mean = mean.saturating_mul(2);
        }
    };
    let one = |clients: &mut Clients| {
        if let Arrival::OpenLoop { mean } = &mut clients.arrival {
            // The total load stays the same.
            *mean = Duration::from_nanos((mean.nanos() / u64::from(clients.count)).max(1));
        }
        clients.count = 1;
    };
    // Without sessions a duplicated request would take effect twice.
    let mut plain = load(&|clients| (clients.retry_after, clients.sessions) = (None, None));
    plain.network.clients.duplicate = Rate::ZERO;
    let mut idle = Plan { clients: None, ..without_groups(plan.clone()) };
    (idle.extras.requests, idle.extras.only_requests) = (Vec::new(), false);
    let mut one_key = load(&|clients| clients.keys = 1);
    one_key.extras.requests.iter_mut().for_each(|request| request.key = 0);
    let fewer_requests =
        (0..plan.extras.requests.len()).map(|place| edited(plan, |it| _ = it.extras.requests.remove(place)));
    let proposals = [
        idle,
        plain,
        load(&|clients| clients.retry_after = None),
        without_groups(load(&one)),
        load(&slower),
        one_key,
        load(&|clients| clients.value_bytes = 8),
        load(&|clients| clients.breaker = None),
        load(&|clients| clients.backoff = USUAL_BACKOFF),
        load(&|clients| clients.mix = Mix { put: 1 << 32, get: 0, cas: 0 }),
    ];
    proposals.into_iter().chain(fewer_requests).filter(|smaller| smaller != plan).collect()
}

/// Switches off all extensions of the protocol that exist for stability.
pub(crate) fn switch_off(raft: &mut Options) {
    // Leases need sticky servers.
    let sticky = raft.reads.by == ReadBy::Lease;
    (raft.pre_vote, raft.check_quorum, raft.sticky) = (false, false, sticky);
}

/// The next simpler way to answer reads.
fn plainer_reads(by: ReadBy) -> ReadBy {
    match by {
        ReadBy::Lease => ReadBy::Index,
        ReadBy::Index | ReadBy::Log => ReadBy::Log,
        ReadBy::Local => ReadBy::Local,
    }
}

/// Proposes simpler settings one by one: equal links without loss, disks without latency, the usual timers,
/// empty logs and so on.
pub(crate) fn plainer_models(plan: &Plan, _: Time) -> Vec<Plan> {
    let ms = Duration::from_millis;
    let at_once = Distribution::Constant(Duration::ZERO);
    let whole = |link: &mut Link| (link.loss, link.duplicate) = (Rate::ZERO, Rate::ZERO);
    let timers = |options: &mut Options| {
        (options.heartbeat, options.election_timeout) = (ms(50), (ms(150), ms(300)));
    };
    let mut smaller = with(
        plan,
        &[
            &|it| it.extras.skip_role_checks = false,
            &|it| it.extras.measured_flushes = None,
            &|it| it.network.links.clear(),
            &|it| whole(&mut it.network.default),
            &|it| it.network.default.loss = Rate::ZERO,
            &|it| it.network.default.duplicate = Rate::ZERO,
            &|it| it.network.clients = PERFECT_LINK,
            &|it| timers(&mut it.cluster.raft),
            &|it| it.cluster.raft.max_batch_bytes = 65_536,
            &|it| switch_off(&mut it.cluster.raft),
            &|it| it.cluster.raft.pre_vote = false,
            &|it| it.cluster.raft.check_quorum = false,
            &|it| it.cluster.raft.announce_commits = false,
            &|it| it.cluster.raft.flow = Flow::default(),
            &|it| it.cluster.raft.flow.max_inflight = None,
            &|it| it.cluster.raft.flow.max_inflight_bytes = None,
            &|it| it.cluster.raft.flow.max_uncommitted_bytes = None,
            &|it| it.cluster.raft.flow.max_early_bytes = None,
            &|it| it.cluster.raft.sticky = it.cluster.raft.reads.by == ReadBy::Lease,
            &|it| it.cluster.raft.reads.by = plainer_reads(it.cluster.raft.reads.by),
            &|it| it.cluster.raft.reads.at_followers = false,
            &|it| it.cluster.raft.changes = Changes::default(),
            &|it| it.cluster.raft.snapshot_every = None,
            &|it| it.cluster.raft.snapshot_chunk = USUAL_CHUNK,
            &free,
            &|it| it.cluster.blocking = false,
            &|it| {
                if it.cluster.cpu.cost_per_frame > Duration::ZERO {
                    it.cluster.cpu.cost_per_kib = Duration::ZERO;
                }
            },
            &|it| it.cluster.cpu.lanes = Lanes::One,
            &|it| it.cluster.cpu.when_full = WhenFull::DropNewest,
            &|it| it.cluster.call_timeout = ms(150),
            &|it| it.cluster.breaker = None,
            &|it| it.cluster.logs = Logs::Same,
            &|it| shorter_logs(&mut it.cluster.logs),
            &|it| it.cluster.first_leader = None,
            &|it| it.cluster.priorities.clear(),
            &|it| it.cluster.drifts_ppm.clear(),
            &|it| it.cluster.integrity = Integrity::Crc32c,
        ],
    );
    let latencies = [Distribution::Constant(ms(1)), Distribution::Uniform(ms(1), ms(5))];
    for latency in plainer_than(plan.network.default.latency, &latencies) {
        smaller.push(edited(plan, |it| it.network.default.latency = latency));
    }
    let usual_flush = Distribution::Uniform(Duration::from_micros(500), ms(2));
    for flush in plainer_than(plan.cluster.flush, &[at_once, Distribution::Constant(ms(1)), usual_flush]) {
        smaller.push(edited(plan, |it| it.cluster.flush = flush));
    }
    smaller
}

/// Removes the cost of messages, and faults that slow nodes down.
fn free(plan: &mut Plan) {
    (plan.cluster.cpu, plan.cluster.blocking) = (Cpu::FREE, false);
    plan.faults.retain(|fault| !matches!(fault.action, Action::Slow { .. }));
}

/// The usual size of snapshot chunks.
const USUAL_CHUNK: NonZeroU32 = NonZeroU32::new(65_536).expect("not 0");

/// The distributions before this one in the order, so that proposals can't alternate for ever.
fn plainer_than(this: Distribution, order: &[Distribution]) -> Vec<Distribution> {
    order.iter().copied().take_while(|plainer| *plainer != this).collect()
}

/// Removes the last entry of each log.
fn shorter_logs(logs: &mut Logs) {
    if let Logs::Each(logs) = logs {
        for log in logs {
            log.pop();
        }
    }
}

/// Proposes fewer links, fewer nodes or a simpler kind for each fault.
pub(crate) fn plainer_faults(plan: &Plan, _: Time) -> Vec<Plan> {
    let mut smaller = Vec::new();
    for (place, fault) in plan.faults.iter().enumerate() {
        for action in plainer(&fault.action) {
            smaller.push(edited(plan, |it| it.faults[place].action = action));
        }
    }
    smaller
}

fn plainer(action: &Action) -> Vec<Action> {
    match *action {
        Action::Clog(ref shape) => [vec![Action::Partition(shape.clone())], narrower(action)].concat(),
        Action::Wipe(target) | Action::DiskFull(target) => vec![Action::Crash(target)],
        Action::Deaf(target) | Action::Mute(target) => vec![Action::Partition(Shape::Isolate(target))],
        Action::Corrupt { clients: true, .. } => {
            let mut without = action.clone();
            if let Action::Corrupt { clients, .. } = &mut without {
                *clients = false;
            }
            vec![without]
        }
        Action::Flood { target, mean, bytes } => {
            let mut floods = narrower(action);
            if mean < Duration::from_secs(1) {
                floods.push(Action::Flood { target, mean: mean.saturating_mul(2), bytes });
            }
            if bytes > 8 {
                floods.push(Action::Flood { target, mean, bytes: 8 });
            }
            floods
        }
        Action::Partition(_)
        | Action::Crash(_)
        | Action::Pause(_)
        | Action::Starve { .. }
        | Action::Forge { .. }
        | Action::Slow { .. }
        | Action::Lose { .. }
        | Action::Duplicate { .. }
        | Action::Delay { .. }
        | Action::Corrupt { .. }
        | Action::Misdirect { .. }
        | Action::Replay { .. } => narrower(action),
        _ => Vec::new(),
    }
}

/// The same action on fewer links or nodes, if it lists them.
fn narrower(action: &Action) -> Vec<Action> {
    let (mut copy, mut all) = (action.clone(), Vec::new());
    match action.hits() {
        Hits::Links(Shape::Cut(edges)) => {
            for edges in fewer_edges(edges) {
                if let Hits::Links(links) = copy.hits_mut() {
                    *links = Shape::Cut(edges);
                }
                all.push(copy.clone());
            }
        }
        Hits::Nodes(Target::Nodes(nodes)) => {
            for without in nodes.iter() {
                if let Hits::Nodes(target) = copy.hits_mut() {
                    *target = target_for(nodes.iter().filter(|node| *node != without).collect());
                }
                all.push(copy.clone());
            }
        }
        _ => {}
    }
    all
}

/// Each half of the links, then all links except one.
fn fewer_edges(edges: &[Edge]) -> Vec<Vec<Edge>> {
    if edges.len() < 2 {
        return Vec::new();
    }
    let (first, second) = edges.split_at(edges.len() / 2);
    let but = |without: usize| [&edges[..without], &edges[without + 1..]].concat();
    [first.to_vec(), second.to_vec()].into_iter().chain((0..edges.len()).map(but)).collect()
}

/// Proposes for each fault to last to the end, to end in the middle, or to begin there.
pub(crate) fn shorter_faults(plan: &Plan, _: Time) -> Vec<Plan> {
    let mut smaller = Vec::new();
    for (place, fault) in plan.faults.iter().enumerate() {
        let Some(until) = finish(fault) else { continue };
        let from = begin(fault);
        let half = Duration::from_nanos(until.since(from).nanos() / 2);
        let mut propose = |start: Time, end: End| {
            let shorter = Fault { start: Start::At(start), end, ..fault.clone() };
            smaller.push(edited(plan, |it| it.faults[place] = shorter));
        };
        propose(from, End::Never);
        if half > Duration::from_millis(5) {
            propose(from, End::Until(from + half));
            propose(from + half, End::Until(until));
        }
    }
    smaller
}

/// Halves long times without a new fault: first all of them, then each one.
pub(crate) fn earlier_faults(plan: &Plan, _: Time) -> Vec<Plan> {
    let mut times: Vec<Time> = plan.faults.iter().map(begin).collect();
    times.sort_shared();
    times.dedup();
    let gap = |place: usize| times[place].since(if place == 0 { Time::ZERO } else { times[place - 1] });
    // The last gap first, so that the times before it stay the same.
    let halved = (0..times.len()).rev().filter(|place| gap(*place) > LONG_CALM);
    let halved: Vec<_> =
        halved.map(|place| (times[place], Duration::from_nanos(gap(place).nanos() / 2))).collect();
    let mut smaller = Vec::new();
    if halved.len() > 1 {
        smaller.push(halved.iter().fold(plan.clone(), |plan, (from, by)| sooner(&plan, *from, *by)));
    }
    smaller.extend(halved.iter().rev().map(|(from, by)| sooner(plan, *from, *by)));
    smaller
}

/// Minimum time without a new fault that is worth halving.
pub(crate) const LONG_CALM: Duration = Duration::from_millis(40);

/// Moves everything from this time on forward by `by`.
pub(crate) fn sooner(plan: &Plan, from: Time, by: Duration) -> Plan {
    let mut plan = plan.clone();
    let shift = |time: Time| {
        if time < from { time } else { Time::from_nanos(time.nanos() - by.nanos()) }
    };
    for fault in &mut plan.faults {
        fault.start = Start::At(shift(begin(fault)));
        if let End::Until(until) = fault.end {
            fault.end = End::Until(shift(until));
        }
    }
    if let Some(settle) = &mut plan.settle {
        settle.from = shift(settle.from);
    }
    plan.duration = Duration::from_nanos(plan.duration.nanos() - by.nanos());
    plan
}

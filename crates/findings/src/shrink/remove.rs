//! Proposes smaller versions of a plan that fails. Each *pass* returns copies of the plan with something cut
//! out, the largest cuts first. `search` runs them, and keeps the first that still fails in the same way.
//!
//! All faults here are *scripted*: they have fixed times, and hit fixed nodes or the leader.
//! A run *settles* when its faults end so
//! that it can recover, either for all nodes or only for a quorum, its *core*.

use super::round::STEPS;
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{
    Action, Arrival, Clients, Core, Cpu, Edge, End, Fault, Hits, Integrity, Lanes, Link, Logs, Mix, Plan,
    Settle, Shape, Start, Target, Transport, WhenFull,
};
use squall_core::replica::{Changes, Flow, Options, ReadBy};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::{Duration, Time};
use squall_core::trace::ActionKind;
use squall_fuzzer::{
    PERFECT_LINK, USUAL_BACKOFF, begin, drop_events_after_end, drop_recovery, finish, target_for,
};
use std::collections::BTreeSet;
use std::num::NonZeroU32;

/// Proposes smaller plans than this one, which fails at this time. All faults of the plan are scripted.
pub(crate) type Pass = fn(&Plan, Time) -> Vec<Plan>;

/// The passes for one kind of failure, each list in the order in which it is tried.
pub(crate) struct Passes {
    /// Those that make a file much shorter with few runs.
    pub(crate) first: &'static [Pass],
    /// Those that remove much. The load comes early, because runs without it cost little.
    pub(crate) coarse: &'static [Pass],
    /// Those that simplify the rest.
    pub(crate) fine: &'static [Pass],
}

/// The passes for a failure that shows at one moment, such as a broken safety rule.
pub(crate) const FOR_VIOLATIONS: Passes = Passes {
    first: &[to_the_failure, fewer_faults, less_load, fewer_nodes],
    coarse: &[to_the_failure, less_load, fewer_faults, fewer_nodes, earlier_faults],
    fine: &[plainer_models, plainer_faults, shorter_faults],
};

/// The size to which the values of clients and the messages of floods are cut.
const FEW_BYTES: u32 = 8;

/// Clients and floods are slowed down until the mean time between their requests reaches this.
const SLOW_ENOUGH: Duration = Duration::from_secs(1);

/// A fault is halved only if each half is longer than this.
const SHORT_FAULT: Duration = Duration::from_millis(5);

/// A copy of the plan with a change.
pub(crate) fn edited(plan: &Plan, change: impl FnOnce(&mut Plan)) -> Plan {
    let mut plan = plan.clone();
    change(&mut plan);
    plan
}

/// A copy of the plan with a change; `None` if the change has no effect.
pub(crate) fn changed(plan: &Plan, change: impl FnOnce(&mut Plan)) -> Option<Plan> {
    Some(edited(plan, change)).filter(|other| other != plan)
}

/// One copy of the plan for each of these changes, except for those that have no effect.
pub(crate) fn with(plan: &Plan, changes: &[&dyn Fn(&mut Plan)]) -> Vec<Plan> {
    changes.iter().filter_map(|change| changed(plan, change)).collect()
}

/// Lets the run end soon after the failure, without settling, and removes expectations.
fn to_the_failure(plan: &Plan, at: Time) -> Vec<Plan> {
    let mut smaller = with(
        plan,
        &[
            &|plan| end_after(plan, at),
            &|plan| plan.expectations.clear(),
            &settle_for_all,
            &settle_without_pause,
        ],
    );
    smaller.extend(without_each_expectation(plan));
    smaller
}

/// Lets the run end just after this time, without settling.
fn end_after(plan: &mut Plan, at: Time) {
    drop_recovery(plan);

    // `round` later tries to move the end up to a whole second, which would undo a smaller cut.
    let end = at.since(Time::ZERO) + Duration::from_millis(1);
    if end.nanos().next_multiple_of(STEPS[0]) < plan.duration.nanos() {
        plan.duration = end;
        drop_events_after_end(plan);
    }
}

/// Lets a run that settles do so for all nodes.
pub(super) fn settle_for_all(plan: &mut Plan) {
    if let Some(settle) = &mut plan.settle {
        settle.core = Core::All;
    }
}

/// Lets a run that settles do so without a pause of the clients.
pub(super) fn settle_without_pause(plan: &mut Plan) {
    if let Some(settle) = &mut plan.settle {
        settle.quiet = Duration::ZERO;
    }
}

/// For each expectation, the plan without it.
pub(super) fn without_each_expectation(plan: &Plan) -> Vec<Plan> {
    let mut smaller = Vec::new();
    for place in 0..plan.expectations.len() {
        let mut without = plan.clone();
        without.expectations.remove(place);
        smaller.push(without);
    }
    smaller
}

/// Removes all faults, those of each kind, each half, each quarter, and so on down to single faults.
pub(crate) fn fewer_faults(plan: &Plan, _: Time) -> Vec<Plan> {
    let count = plan.faults.len();
    let mut smaller = Vec::from_iter(changed(plan, |plan| plan.faults.clear()));

    let kinds: BTreeSet<ActionKind> = plan.faults.iter().map(|fault| fault.action.kind()).collect();
    for kind in kinds {
        let without = edited(plan, |plan| plan.faults.retain(|fault| fault.action.kind() != kind));
        if (1..count - 1).contains(&without.faults.len()) {
            smaller.push(without);
        }
    }

    let mut size = count / 2;
    while size > 0 {
        for first in (0..count).step_by(size) {
            smaller.push(edited(plan, |plan| drop(plan.faults.drain(first..(first + size).min(count)))));
        }
        size /= 2;
    }
    smaller
}

/// The plan in which the fault at this place hits the leader; `None` unless it hinders a single node.
pub(crate) fn aimed_at_leader(plan: &Plan, place: usize) -> Option<Plan> {
    let action = &plan.faults[place].action;
    if action.is_done_at_once() || plan.cluster.nodes() == 1 {
        return None;
    }
    changed(plan, |plan| {
        if let Hits::Nodes(target @ Target::Node(_)) | Hits::Links(Shape::Isolate(target @ Target::Node(_))) =
            plan.faults[place].action.hits_mut()
        {
            *target = Target::Leader;
        }
    })
}

/// Removes the last nodes, with their faults and links.
pub(crate) fn fewer_nodes(plan: &Plan, _: Time) -> Vec<Plan> {
    let mut smaller = Vec::from_iter(without_last(plan));

    // Three voters are the fewest that tolerate a fault, so that size is tried before the small steps.
    let voters = plan.cluster.voters;
    for size in [3, voters.saturating_sub(2), voters.saturating_sub(1)] {
        if (1..voters).contains(&size) {
            smaller.push(with_voters(plan, size));
        }
    }
    smaller
}

/// Removes the last learner or spare node, if there is any.
fn without_last(plan: &Plan) -> Option<Plan> {
    let last = NodeId(plan.cluster.nodes());
    let mut plan = plan.clone();
    if plan.cluster.spares > 0 {
        plan.cluster.spares -= 1;
    } else if plan.cluster.learners > 0 {
        plan.cluster.learners -= 1;
    } else {
        return None;
    }

    renumber(&mut plan, &|node| (node != last).then_some(node));
    Some(plan)
}

/// Dissolves the groups of clients, and drops the expectations about them.
pub(crate) fn without_groups(mut plan: Plan) -> Plan {
    plan.change_clients(|clients| clients.groups.clear());
    plan.expectations.retain(|expectation| expectation.group().is_none());
    plan
}

/// Reduces the number of voters. Learners and spare nodes are renumbered to follow them: from five voters to
/// three, n4 and n5 go, and the learner n6 becomes n4.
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

    // The settings of single nodes.
    let cluster = &mut plan.cluster;
    cluster.overrides =
        cluster.overrides.iter().filter_map(|(node, own)| Some((number(*node)?, *own))).collect();
    for own in cluster.overrides.values_mut() {
        own.voters = if_any(own.voters);
    }
    cluster.joiners = renumbered(cluster.joiners);

    retain_nodes(&mut cluster.priorities, number);
    retain_nodes(&mut cluster.drifts_ppm, number);

    // Groups of clients stay, even if their nodes go. Requests go with their nodes.
    if let Some(clients) = &mut plan.clients {
        for group in &mut clients.groups {
            group.nodes = if_any(group.nodes);
            group.beside = group.beside.and_then(number);
        }
        clients.own_links = renumbered(clients.own_links);
        clients.requests.retain_mut(|request| renumber_node(&mut request.node, number));
    }

    // So do premises, links and faults.
    plan.premises.retain_mut(|premise| {
        premise.nodes = renumbered(premise.nodes);
        !premise.nodes.is_empty()
    });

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
    let Some(new) = number(*node) else { return false };
    *node = new;
    true
}

/// Renumbers the targets of an action. Returns false if the fault has to be dropped, such as a crash of a
/// removed node, or a partition with only one side left.
fn renumber_targets(action: &mut Action, number: Numbering<'_>) -> bool {
    // These actions need a second node besides their target.
    if let Action::Replace { new: other, .. } | Action::CopyDisk { from: other, .. } = action
        && !renumber_node(other, number)
    {
        return false;
    }

    match action.hits_mut() {
        Hits::Links(Shape::Cut(edges)) => {
            edges.retain_mut(|edge| {
                renumber_target(&mut edge.from, number) && renumber_target(&mut edge.to, number)
            });
            !edges.is_empty()
        }
        Hits::Links(Shape::Groups(groups)) => {
            for group in groups.iter_mut() {
                group.retain_mut(|target| renumber_target(target, number));
            }
            groups.retain(|group| !group.is_empty());
            groups.len() > 1
        }
        Hits::Links(Shape::Isolate(target)) | Hits::Nodes(target) => renumber_target(target, number),
        Hits::Links(_) => false,
    }
}

/// Renumbers the nodes that a target names. Returns false if none of them stays.
fn renumber_target(target: &mut Target, number: Numbering<'_>) -> bool {
    match target {
        Target::Node(node) => renumber_node(node, number),
        Target::Nodes(nodes) => {
            let left: NodeSet = nodes.iter().filter_map(number).collect();
            *target = target_for(left);
            !left.is_empty()
        }
        _ => true,
    }
}

/// Proposes fewer clients, operations and keys, shorter values, and only puts.
pub(crate) fn less_load(plan: &Plan, _: Time) -> Vec<Plan> {
    let only_puts = Mix { put: 1 << 32, get: 0, cas: 0 };
    let mut smaller = vec![
        without_load(plan),
        without_sessions(plan),
        with_clients(plan, |clients| clients.retry_after = None),
        without_groups(with_clients(plan, merge_clients)),
        with_clients(plan, halve_rate),
        with_one_key(plan),
        with_clients(plan, |clients| clients.value_bytes = FEW_BYTES),
        with_clients(plan, |clients| clients.breaker = None),
        with_clients(plan, |clients| clients.backoff = USUAL_BACKOFF),
        with_clients(plan, |clients| clients.mix = only_puts),
    ];

    // Scripted requests go one by one.
    for place in 0..plan.requests().len() {
        smaller.push(with_clients(plan, |clients| {
            clients.requests.remove(place);
        }));
    }

    smaller.retain(|proposal| proposal != plan);
    smaller
}

/// A copy of the plan with a change to its clients, if it has any.
fn with_clients(plan: &Plan, change: impl FnOnce(&mut Clients)) -> Plan {
    let mut plan = plan.clone();
    plan.change_clients(change);
    plan
}

/// The plan without clients, and without the expectations about their groups.
fn without_load(plan: &Plan) -> Plan {
    Plan { clients: None, ..without_groups(plan.clone()) }
}

fn without_sessions(plan: &Plan) -> Plan {
    let mut plan = with_clients(plan, |clients| {
        clients.retry_after = None;
        clients.sessions = None;
    });

    // Without sessions a duplicated request would take effect twice.
    plan.network.clients.duplicate = Rate::ZERO;
    plan
}

fn with_one_key(plan: &Plan) -> Plan {
    with_clients(plan, |clients| {
        clients.keys = 1;
        for request in &mut clients.requests {
            request.key = 0;
        }
    })
}

/// Replaces all clients by one. The total of an open-loop load stays the same.
fn merge_clients(clients: &mut Clients) {
    if let Arrival::OpenLoop { mean } = &mut clients.arrival {
        *mean = Duration::from_nanos((mean.nanos() / u64::from(clients.count)).max(1));
    }
    clients.count = 1;
}

/// Halves an open-loop load, unless it is slow already.
fn halve_rate(clients: &mut Clients) {
    if let Arrival::OpenLoop { mean } = &mut clients.arrival
        && *mean < SLOW_ENOUGH
    {
        *mean = mean.saturating_mul(2);
    }
}

/// Switches off all extensions of the protocol that exist for stability.
pub(crate) fn switch_off(raft: &mut Options) {
    raft.pre_vote = false;
    raft.check_quorum = false;
    // Leases need sticky servers.
    raft.sticky = raft.reads.by == ReadBy::Lease;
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
    let mut smaller = with(
        plan,
        &[
            &|plan| plan.cluster.rpc.skip_role_checks = false,
            &|plan| plan.cluster.disk.measured = None,
            &|plan| plan.network.transport = Transport::Datagrams,
        ],
    );
    let knobs = 0..plan.cluster.knobs.len();
    smaller.extend(knobs.map(|place| edited(plan, |plan| _ = plan.cluster.knobs.remove(place))));
    smaller.extend(plainer_links(plan));
    smaller.extend(plainer_raft(plan));
    smaller.extend(plainer_nodes(plan));
    smaller.extend(plainer_delays(plan));
    smaller
}

/// Proposes equal links that neither lose nor duplicate messages.
fn plainer_links(plan: &Plan) -> Vec<Plan> {
    let make_reliable = |link: &mut Link| {
        link.loss = Rate::ZERO;
        link.duplicate = Rate::ZERO;
    };
    with(
        plan,
        &[
            &|plan| plan.network.links.clear(),
            &|plan| make_reliable(&mut plan.network.default),
            &|plan| plan.network.default.loss = Rate::ZERO,
            &|plan| plan.network.default.duplicate = Rate::ZERO,
            &|plan| plan.network.clients = PERFECT_LINK,
        ],
    )
}

/// Proposes the usual or a simpler value for each option of the protocol.
fn plainer_raft(plan: &Plan) -> Vec<Plan> {
    let changes: &[fn(&mut Options)] = &[
        set_usual_timers,
        |raft| raft.max_batch_bytes = 65_536,
        switch_off,
        |raft| raft.pre_vote = false,
        |raft| raft.check_quorum = false,
        |raft| raft.announce_commits = false,
        |raft| raft.flow = Flow::default(),
        |raft| raft.flow.max_inflight = None,
        |raft| raft.flow.max_inflight_bytes = None,
        |raft| raft.flow.max_uncommitted_bytes = None,
        |raft| raft.flow.max_early_bytes = None,
        |raft| raft.sticky = raft.reads.by == ReadBy::Lease,
        |raft| raft.reads.by = plainer_reads(raft.reads.by),
        |raft| raft.reads.at_followers = false,
        |raft| raft.changes = Changes::default(),
        |raft| raft.snapshot_every = None,
        |raft| raft.snapshot_chunk = USUAL_CHUNK,
    ];
    changes.iter().filter_map(|change| changed(plan, |plan| change(&mut plan.cluster.raft))).collect()
}

fn set_usual_timers(raft: &mut Options) {
    raft.heartbeat = Duration::from_millis(50);
    raft.election_timeout = (Duration::from_millis(150), Duration::from_millis(300));
}

/// Proposes simpler machines, and nodes that all start alike.
fn plainer_nodes(plan: &Plan) -> Vec<Plan> {
    let same_cost_for_all_sizes = |plan: &mut Plan| {
        if plan.cluster.cpu.cost_per_frame > Duration::ZERO {
            plan.cluster.cpu.cost_per_kib = Duration::ZERO;
        }
    };
    with(
        plan,
        &[
            &free,
            &|plan| plan.cluster.disk.blocking = false,
            &same_cost_for_all_sizes,
            &|plan| plan.cluster.cpu.lanes = Lanes::One,
            &|plan| plan.cluster.cpu.when_full = WhenFull::DropNewest,
            &|plan| plan.cluster.rpc.timeout = Duration::from_millis(150),
            &|plan| plan.cluster.rpc.breaker = None,
            &|plan| plan.cluster.rpc.send_queue = None,
            &|plan| plan.cluster.rpc.reconnect_backoff = None,
            &|plan| plan.cluster.logs = Logs::Same,
            &|plan| shorter_logs(&mut plan.cluster.logs),
            &|plan| plan.cluster.first_leader = None,
            &|plan| plan.cluster.priorities.clear(),
            &|plan| plan.cluster.drifts_ppm.clear(),
            &|plan| plan.cluster.integrity = Integrity::Crc32c,
        ],
    )
}

/// Proposes simpler distributions for the latency of links and of flushes, the simplest first.
fn plainer_delays(plan: &Plan) -> Vec<Plan> {
    let ms = Duration::from_millis;
    let mut smaller = Vec::new();

    let latencies = [Distribution::Constant(ms(1)), Distribution::Uniform(ms(1), ms(5))];
    for latency in plainer_than(plan.network.default.latency, &latencies) {
        smaller.push(edited(plan, |plan| plan.network.default.latency = latency));
    }

    let flushes = [
        Distribution::Constant(Duration::ZERO),
        Distribution::Constant(ms(1)),
        Distribution::Uniform(Duration::from_micros(500), ms(2)),
    ];
    for flush in plainer_than(plan.cluster.disk.flush, &flushes) {
        smaller.push(edited(plan, |plan| plan.cluster.disk.flush = flush));
    }
    smaller
}

/// Removes the cost of messages, and faults that slow nodes down.
fn free(plan: &mut Plan) {
    plan.cluster.cpu = Cpu::FREE;
    plan.cluster.disk.blocking = false;
    plan.faults.retain(|fault| !matches!(fault.action, Action::Slow { .. }));
}

/// The usual size of snapshot chunks.
const USUAL_CHUNK: NonZeroU32 = NonZeroU32::new(65_536).expect("not 0");

/// The distributions before `this` in `order`, or all of them if it is not there. Later ones are never
/// proposed, so shrinking can't alternate between two for ever.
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
            smaller.push(edited(plan, |plan| plan.faults[place].action = action));
        }
    }
    smaller
}

/// Simpler actions that may do the same harm.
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
            if mean < SLOW_ENOUGH {
                floods.push(Action::Flood { target, mean: mean.saturating_mul(2), bytes });
            }
            if bytes > FEW_BYTES {
                floods.push(Action::Flood { target, mean, bytes: FEW_BYTES });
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
///
/// A crash of n1, n2 and n3 gives three crashes, each of two of these nodes.
fn narrower(action: &Action) -> Vec<Action> {
    let mut copy = action.clone();
    let mut all = Vec::new();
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
    let mut fewer = vec![first.to_vec(), second.to_vec()];
    for place in 0..edges.len() {
        let mut without = edges.to_vec();
        without.remove(place);
        fewer.push(without);
    }
    fewer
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
            smaller.push(edited(plan, |plan| plan.faults[place] = shorter));
        };

        // A fault without an end is longer, but simpler to read.
        propose(from, End::Never);
        if half > SHORT_FAULT {
            propose(from, End::Until(from + half));
            propose(from + half, End::Until(until));
        }
    }
    smaller
}

/// Halves long times without a new fault: first all of them, then each one.
///
/// Faults at 4 s and 10 s give three plans, with the faults at 2 s and 5 s, at 2 s and 8 s, and at 4 s and
/// 7 s.
pub(crate) fn earlier_faults(plan: &Plan, _: Time) -> Vec<Plan> {
    let calms = long_calms(plan);
    let mut smaller = Vec::new();

    if calms.len() > 1 {
        // The last calm first, so that the times before it stay the same.
        let mut all_halved = plan.clone();
        for calm in calms.iter().rev() {
            all_halved = sooner(&all_halved, calm.end, calm.half);
        }
        smaller.push(all_halved);
    }

    for calm in &calms {
        smaller.push(sooner(plan, calm.end, calm.half));
    }
    smaller
}

/// A time without a new fault.
struct Calm {
    /// When the next fault begins.
    end: Time,
    /// Half of its length.
    half: Duration,
}

/// The calms that are worth halving, in order.
fn long_calms(plan: &Plan) -> Vec<Calm> {
    let mut starts: Vec<Time> = plan.faults.iter().map(begin).collect();
    starts.sort_shared();

    let mut calms = Vec::new();
    let mut previous = Time::ZERO;
    for start in starts {
        let length = start.since(previous);
        if length > LONG_CALM {
            calms.push(Calm { end: start, half: Duration::from_nanos(length.nanos() / 2) });
        }
        previous = start;
    }
    calms
}

/// Minimum time without a new fault that is worth halving.
pub(crate) const LONG_CALM: Duration = Duration::from_millis(40);

/// Shortens the run by `by`. Faults begin and end that much earlier from the time `from` on, and so does
/// settling. `by` must not exceed the time before `from`.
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

    // A premise describes the cluster that the next fault meets, so it moves with that fault.
    for premise in &mut plan.premises {
        let (begins, ends) = premise.during;
        if ends >= from {
            let begins = Time::from_nanos(begins.nanos().saturating_sub(by.nanos()));
            premise.during = (begins, shift(ends));
        }
    }
    if let Some(settle) = &mut plan.settle {
        settle.from = shift(settle.from);
    }
    plan.duration = Duration::from_nanos(plan.duration.nanos() - by.nanos());
    plan
}

//! The parameters of a run, in words.
//!
//! `squall diff` compares these texts with those of stored reports, so a new wording would show as a changed
//! parameter.

use squall_core::ids::Term;
use squall_core::plan::{
    Arrival, Breaker, Budget, ClientGroup, Clients, Cluster, Core, Cpu, Jitter, Lanes, Link, Logs, Overrides,
    Plan, Transport, WhenFull,
};
use squall_core::replica::{Changes, Flow, ReadBy};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::{Duration, Time};

/// The name of the parameter that lists the groups of clients.
pub const CLIENT_GROUPS: &str = "client groups";

/// The run's parameters, as pairs of a name and a text.
pub fn of(plan: &Plan) -> Vec<(&'static str, String)> {
    let raft = &plan.cluster.raft;
    let (least, most) = raft.election_timeout;
    let mut all = vec![("duration", plan.duration.to_string()), ("voters", plan.cluster.voters.to_string())];
    all.extend(plan.cluster.system.map(|system| ("like", system.name().into())));
    all.extend(plan.cluster.implementation.other().map(|name| ("implementation", name.into())));
    all.extend(plan.cluster.implementation.guest_package().map(|package| ("package", package.into())));
    let has_knobs = !plan.cluster.knobs.is_empty() && plan.cluster.implementation.other().is_some();
    all.extend(has_knobs.then(|| ("knobs", plan.cluster.knobs.join(", "))));
    all.extend((plan.cluster.learners > 0).then(|| ("learners", plan.cluster.learners.to_string())));
    all.extend((plan.cluster.spares > 0).then(|| ("spares", plan.cluster.spares.to_string())));
    all.extend(genesis(&plan.cluster));
    if plan.members_vary() {
        all.push(("changes of voters", voters_changed(raft.changes)));
    }
    all.extend([
        ("heartbeat", raft.heartbeat.to_string()),
        ("election timeout", distribution(&Distribution::Uniform(least, most))),
        ("switches", switches(plan)),
        ("call timeout", plan.cluster.rpc.timeout.to_string()),
        ("flush", flush(plan)),
        ("links", link(&plan.network.default)),
    ]);
    all.extend(plan.cluster.rpc.breaker.as_ref().map(|it| ("breakers", breaker(it))));
    if let Some(every) = raft.snapshot_every {
        let chunk = raft.snapshot_chunk;
        all.push((
            "snapshots",
            format!("every {every} bytes of applied entries, in chunks of {chunk} bytes"),
        ));
    }
    all.extend(cpu(&plan.cluster));
    if raft.flow != Flow::default() {
        all.push(("flow", flow(&raft.flow)));
    }
    all.extend(clocks(plan));
    all.extend(rare_settings(plan));
    if !plan.network.links.is_empty() {
        all.push(("other links", format!("{} directed links differ", plan.network.links.len())));
    }
    match &plan.clients {
        None => all.push(("clients", "none".into())),
        Some(load) => {
            all.push(("clients", clients(load)));
            all.push(("client links", link(&plan.network.clients)));
        }
    }
    all.push(("faults", faults(plan)));
    all.extend(raft.bug.map(|bug| ("planted bug", format!("{bug:?}"))));
    all
}

/// The enabled extensions of the paper's protocol.
fn switches(plan: &Plan) -> String {
    let raft = &plan.cluster.raft;
    let all = [
        (raft.pre_vote, "pre-vote"),
        (raft.check_quorum, "check-quorum"),
        (raft.sticky, "sticky"),
        (raft.eager_votes, "eager votes"),
        (raft.announce_commits, "announced commits"),
        (plan.cluster.raft.quirks.wait_for_own_disk, "leaders wait for their disks"),
        (plan.cluster.raft.quirks.resend_lost_entries, "lost entries are resent"),
        (plan.network.transport == Transport::Tcp, "TCP"),
        (plan.network.transport == Transport::ProxiedTcp, "TCP through proxies"),
        (plan.cluster.rpc.serial, "serial calls"),
        (plan.cluster.raft.quirks.unchecked_changes, "unchecked changes"),
        (plan.cluster.raft.quirks.leader_not_sticky, "leaders are not sticky"),
        (plan.cluster.raft.quirks.sticky_against_transfers, "sticky against transfers"),
        (plan.cluster.raft.quirks.pre_vote_ignores_logs, "pre-votes ignore logs"),
        (plan.cluster.raft.quirks.vote_ignores_logs, "votes ignore logs"),
        (plan.cluster.raft.quirks.only_voters_campaign, "only voters campaign"),
        (plan.cluster.raft.quirks.ignore_unknown_candidates, "unknown candidates are ignored"),
        (plan.cluster.raft.quirks.unchecked_transfers, "unchecked transfers"),
        (plan.cluster.rpc.forward, "followers forward"),
        (plan.cluster.raft.quirks.keep_log_for_followers, "logs are kept for followers"),
        (plan.cluster.raft.quirks.compact_during_transfers, "logs are compacted during transfers"),
        (plan.cluster.rpc.refuse_when_down, "refused connections"),
        (plan.cluster.rpc.skip_role_checks, "no role checks"),
        (plan.clients.as_ref().is_some_and(|clients| clients.discover_members), "clients discover members"),
    ];
    let mut on: Vec<&str> = all.into_iter().filter_map(|(on, name)| on.then_some(name)).collect();
    on.extend(match raft.reads.by {
        ReadBy::Log => None,
        ReadBy::Index => Some("reads by index"),
        ReadBy::Lease => Some("reads by lease"),
        ReadBy::Local => Some("reads without asking"),
    });
    on.extend(raft.reads.at_followers.then_some("followers read"));
    if on.is_empty() { "none".into() } else { on.join(", ") }
}

/// The settings with a value that most scenarios leave out.
fn rare_settings(plan: &Plan) -> impl Iterator<Item = (&'static str, String)> {
    let (cluster, raft, clients) = (&plan.cluster, &plan.cluster.raft.quirks, plan.clients.as_ref());
    let groups: Vec<String> = plan.groups().iter().map(group).collect();
    let nodes: Vec<String> =
        cluster.overrides.iter().map(|(node, own)| format!("{node}: {}", overrides(own))).collect();
    let own_links = clients.map(|clients| clients.own_links).filter(|nodes| !nodes.is_empty());
    let deletes = clients.map(|clients| clients.deletes).filter(|share| share.parts() > 0);
    let leaves_busy = clients.is_some_and(|clients| clients.leave_busy);

    let all = [
        raft.candidate_timeout.map(|(least, most)| ("candidate timeout", format!("{least} to {most}"))),
        raft.quorum_timeout.map(|timeout| ("quorum timeout", timeout.to_string())),
        raft.max_lease.map(|lease| ("longest lease", lease.to_string())),
        raft.trailing_bytes.map(|bytes| ("trailing log", format!("{bytes} bytes"))),
        raft.snapshot_transfer.map(|time| ("snapshot transfer", time.to_string())),
        raft.snapshot_timeout.map(|time| ("snapshot timeout", time.to_string())),
        raft.max_learners.map(|most| ("learner limit", most.to_string())),
        raft.snapshot_bytes.map(|bytes| ("snapshot size", format!("{bytes} bytes"))),
        raft.max_snapshots_sent.map(|most| ("snapshot limit", format!("{most} for a follower"))),
        cluster
            .rpc
            .reconnect_backoff
            .map(|(first, longest)| ("reconnect backoff", format!("{first} to {longest}"))),
        cluster.disk.torn_when_full.then(|| ("full disks", "leave a torn write".to_string())),
        cluster.disk.refuse_torn_tail.then(|| ("torn writes", "keep a node from starting".to_string())),
        cluster.rpc.send_queue.map(|most| ("send queue", most.to_string())),
        (!cluster.joiners.is_empty()).then(|| ("joiners", cluster.joiners.to_string())),
        (!groups.is_empty()).then(|| (CLIENT_GROUPS, groups.join("; "))),
        own_links.map(|nodes| ("own links", format!("clients beside {nodes}"))),
        deletes.map(|share| ("deletes", format!("{:.1} % of the puts", 100.0 * share.as_f64()))),
        leaves_busy.then(|| ("busy leaders", "clients ask another node".to_string())),
        (!nodes.is_empty()).then(|| ("single nodes", nodes.join("; "))),
        (!plan.requests().is_empty()).then(|| ("scripted requests", plan.requests().len().to_string())),
        (plan.clients_start() > Time::ZERO).then(|| ("clients start", plan.clients_start().to_string())),
        plan.deadline().map(|deadline| ("deadline", deadline.to_string())),
    ];
    all.into_iter().flatten()
}

/// How a group differs from other clients.
fn group(group: &ClientGroup) -> String {
    let all = [
        Some(format!("{}: {}", group.name.as_str(), group.count)),
        group.nodes.map(|nodes| format!("asking {nodes}")),
        group.beside.map(|node| format!("beside {node}")),
        group.mix.map(|mix| format!("{} % reads", (mix.get * 100 + (1 << 31)) >> 32)),
    ];
    all.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// How a node differs from the cluster.
fn overrides(own: &Overrides) -> String {
    let switch = |name, is_on| format!("{name} {}", if is_on { "on" } else { "off" });
    let all = [
        own.flush.map(|flush| format!("flush {}", distribution(&flush))),
        own.torn.map(|torn| format!("{} torn", share(torn))),
        own.blocking.map(|is_on| switch("blocking", is_on)),
        own.cost_per_frame.map(|cost| format!("{cost} a message")),
        own.cost_per_kib.map(|cost| format!("{cost} a KiB")),
        own.heartbeat.map(|heartbeat| format!("heartbeat {heartbeat}")),
        own.election_timeout.map(|(least, most)| format!("election timeout {least} to {most}")),
        own.voters.map(|voters| format!("starts with voters {voters}")),
        own.witness.then(|| "witness".into()),
        own.pre_vote.map(|is_on| switch("pre-vote", is_on)),
    ];
    all.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// In which way voters are changed.
fn voters_changed(changes: Changes) -> String {
    match changes {
        Changes::Single => "one at a time",
        Changes::Joint => "by joint configurations",
        Changes::SingleOnceApplied => "one at a time, counted once applied",
        Changes::JointOnceApplied => "by joint configurations, counted once applied",
    }
    .into()
}

/// The flow control limits.
fn flow(flow: &Flow) -> String {
    let all = [
        (flow.max_inflight, "appends in flight"),
        (flow.max_inflight_bytes, "bytes in flight"),
        (flow.max_uncommitted_bytes, "uncommitted bytes"),
        (flow.max_early_bytes, "bytes that came early"),
    ];
    let given = all.into_iter().filter_map(|(most, what)| Some(format!("{} {what}", most?)));
    format!("at most {}", given.collect::<Vec<_>>().join(", "))
}

/// The cost of messages to hosts, and their inboxes.
fn cpu(cluster: &Cluster) -> Option<(&'static str, String)> {
    let Cpu { cost_per_frame, cost_per_kib, inbox, when_full, lanes } = cluster.cpu;
    let mut text = format!("{cost_per_frame} a frame");
    if cost_per_kib > Duration::ZERO {
        text += &format!(" and {cost_per_kib} a KiB");
    }
    text += &format!("; up to {inbox} wait");
    text += match lanes {
        Lanes::One => "",
        Lanes::Two => " of nodes and as many of clients behind them",
    };
    text += match when_full {
        WhenFull::DropNewest => ", the newest is dropped",
        WhenFull::DropOldest => ", the oldest is dropped",
        WhenFull::Refuse => ", clients are turned away",
    };
    text += if cluster.disk.blocking { "; nothing is served during a flush" } else { "" };
    (cluster.cpu.costs() || cluster.disk.blocking).then_some(("hosts", text))
}

/// The drift of clocks, and the drift that leases allow for.
fn clocks(plan: &Plan) -> Option<(&'static str, String)> {
    let (drifts, raft) = (&plan.cluster.drifts_ppm, &plan.cluster.raft);
    let each: Vec<String> = drifts.iter().map(i32::to_string).collect();
    let text = match (drifts.is_empty(), raft.reads.by) {
        (true, ReadBy::Lease) if raft.reads.max_drift_ppm > 0 => "right".into(),
        (true, _) => return None,
        (false, _) => format!("fast by {} parts per million", each.join(", ")),
    };
    let bound = format!("; leases reckon with {} parts per million", raft.reads.max_drift_ppm);
    Some(("clocks", text + if raft.reads.by == ReadBy::Lease { &bound } else { "" }))
}

/// The unusual parts of the initial state.
fn genesis(cluster: &Cluster) -> Vec<(&'static str, String)> {
    let logs = match &cluster.logs {
        Logs::Same => None,
        Logs::Shuffled => Some("one empty, each other an entry longer, dealt at random".into()),
        Logs::Each(logs) => {
            let each: Vec<String> = logs.iter().map(|log| last(log)).collect();
            Some(format!("from before the run; the last entries are {}", each.join(", ")))
        }
    };
    let first = cluster.first_leader.map(|node| ("first to campaign", node.to_string()));
    let ranks = || cluster.priorities.iter().map(u32::to_string).collect::<Vec<_>>().join(", ");
    let priorities = (!cluster.priorities.is_empty()).then(|| ("priorities", ranks()));
    first.into_iter().chain(priorities).chain(logs.map(|logs| ("logs", logs))).collect()
}

/// The last entry of a log: its index and term.
fn last(log: &[Term]) -> String {
    log.last().map_or("none".into(), |term| format!("{}@{term}", log.len()))
}

fn faults(plan: &Plan) -> String {
    let mut text = plan.faults.len().to_string();
    match plan.storms.len() {
        0 => {}
        1 => text += " and a storm",
        storms => text += &format!(" and {storms} storms"),
    }
    if let Some(settle) = plan.settle {
        text += &match settle.core {
            Core::All => format!("; all over at {}", settle.from),
            Core::Random => format!("; all over at {} for a random quorum", settle.from),
            Core::Nodes(nodes) => format!("; all over at {} for {nodes}", settle.from),
        };
        if settle.quiet > Duration::ZERO {
            text += &format!(", clients quiet for {}", settle.quiet);
        }
    }
    text
}

pub(crate) fn distribution(distribution: &Distribution) -> String {
    match distribution {
        Distribution::Constant(always) => always.to_string(),
        Distribution::Uniform(min, max) => format!("{min} to {max}"),
        Distribution::Normal { mean, deviation } => {
            format!("normal with mean {mean} and deviation {deviation}")
        }
        Distribution::Exponential { min, mean, max } => {
            format!("{min} to {max}, exponential with mean {mean}")
        }
    }
}

fn flush(plan: &Plan) -> String {
    let Some(measured) = &plan.cluster.disk.measured else { return distribution(&plan.cluster.disk.flush) };
    // All buckets are named, so that `squall diff` sees a change in any of them.
    let buckets = measured.histogram.buckets().iter().filter(|(_, count)| *count > 0);
    let buckets: Vec<String> = buckets.map(|(bound, count)| format!("{count} up to {bound}")).collect();
    format!("measured over {}: {}", measured.over, buckets.join(", "))
}

fn link(link: &Link) -> String {
    let mut text = distribution(&link.latency);
    if link.loss != Rate::ZERO {
        text += &format!(", {} lost", share(link.loss));
    }
    if link.duplicate != Rate::ZERO {
        text += &format!(", {} duplicated", share(link.duplicate));
    }
    if let Some(bytes) = link.bandwidth {
        text += &format!(", {bytes} bytes per second");
    }
    text
}

/// A rate as a percentage.
pub fn share(rate: Rate) -> String {
    // A rate is kept in binary; a few decimals give back what was written.
    let percent = format!("{:.6}", rate.as_f64() * 100.0);
    format!("{} %", percent.trim_end_matches('0').trim_end_matches('.'))
}

fn clients(clients: &Clients) -> String {
    let arrival = match clients.arrival {
        _ if clients.only_requests => "they begin only the scripted requests".into(),
        Arrival::OpenLoop { mean } => format!("each begins an operation every {mean} on average"),
        Arrival::ClosedLoop { think: Duration::ZERO } => {
            "each begins an operation when its last has ended".into()
        }
        Arrival::ClosedLoop { think } => format!("each begins an operation {think} after its last has ended"),
    };
    let of = |part: u64| format!("{:.0} %", part as f64 * 100.0 / (1_u64 << 32) as f64);
    let mix = clients.mix;
    let jitter = match clients.backoff.jitter {
        Jitter::NoJitter => "no jitter",
        Jitter::Full => "full jitter",
        Jitter::Equal => "equal jitter",
        Jitter::Decorrelated => "decorrelated jitter",
    };
    let mut text = format!(
        "{}, {arrival}; {} put, {} get, {} cas of {} bytes on {} keys; timeout {}, backoff {} to {} with {jitter}",
        clients.count,
        of(mix.put),
        of(mix.get),
        of(mix.cas),
        clients.value_bytes,
        clients.keys,
        clients.timeout,
        clients.backoff.base,
        clients.backoff.cap,
    );
    if let Some(attempts) = clients.backoff.attempts {
        text += &format!(", at most {attempts} tries");
    }
    if let Some(Budget { ratio, burst }) = clients.backoff.budget {
        text += &format!(", a budget of {} retries for an operation and {burst} at once", share(ratio));
    }
    if let Some(wait) = clients.retry_after {
        let waits = if clients.backoff.after_silence { " and that wait" } else { "" };
        text += &format!(", the next node asked after {wait} without answer{waits}");
    }
    if let Some(it) = &clients.breaker {
        text += &format!("; {}", breaker(it));
    }
    if let Some(sessions) = clients.sessions {
        text += &format!("; sessions, of which {} are kept", sessions.most);
    }
    text
}

/// When a breaker opens, and how it closes.
fn breaker(breaker: &Breaker) -> String {
    let Breaker { window, open_at, cool_down, probes } = breaker;
    format!(
        "breakers that open when {} of {window} calls had no answer, for {cool_down}; {probes} have to succeed then",
        share(*open_at)
    )
}

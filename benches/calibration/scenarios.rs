//! Draws ordinary scenarios whose goals are near their limits.

use squall_core::rng::{Stream, below};

/// A scenario, and whether the loss of one node, and of one site, stops it.
pub(crate) struct Drawn {
    pub(crate) text: String,
    pub(crate) is_critical: [bool; 2],
    /// Whether it has no witness and no single point of failure, and its retries can't sustain an overload.
    pub(crate) is_sound: bool,
}

pub(crate) fn draw(number: u64) -> Drawn {
    draw_with_load(number, &[0, 10, 20])
}

/// Draws a scenario with one of these numbers of operations a second. Zero stands for a closed loop.
pub(crate) fn draw_with_load(number: u64, rates: &[u64]) -> Drawn {
    let mut stream = Stream::new(number, "calibration", 0, 0);
    let mut one_of = |choices: &[u64]| choices[below(stream.word(), choices.len() as u64) as usize];

    let (voters, learners, sites) =
        (one_of(&[2, 3, 3, 3, 3, 4, 5, 5, 5, 7]), one_of(&[0, 0, 0, 1]), one_of(&[1, 1, 2, 3]));
    let sites = sites.min(voters);
    let (system, options) = [
        ("", ""),
        ("", "pre_vote: true"),
        ("", "pre_vote: true, check_quorum: true"),
        ("nodes: [(node: 2, witness: true)],", "pre_vote: true, check_quorum: true"),
        ("like: Etcd,", ""),
        ("like: Nomad,", ""),
    ][one_of(&[0, 1, 2, 2, 3, 4, 5]) as usize];

    // Times are in milliseconds.
    let election = one_of(&[150, 300, 500, 1_000]);
    let (heartbeat, longest) = (election / one_of(&[3, 5]), 2 * election);
    let (clients, timeout) = (one_of(&[1, 2, 4]), one_of(&[500, 1_000, 2_000]));
    let rate = one_of(rates);
    let arrival = match rate {
        0 => format!(r#"ClosedLoop(think: "{}ms")"#, 100 * clients),
        rate => format!("OpenLoop(rate: {rate})"),
    };
    let retries = ["", r#"retry_after: "300ms", sessions: true"#][one_of(&[0, 0, 1]) as usize];

    // Each goal is near what a failover takes.
    let limit = longest.max(timeout) * one_of(&[10, 13, 16, 20, 30]) / 10;
    let goal = match one_of(&[0, 0, 0, 1, 2]) {
        0 => format!(r#"Downtime(of: Writes, at_most: "{limit}ms")"#),
        1 => format!("Availability(at_least: {:.3})", 1.0 - limit as f64 / 30_000.0),
        _ => format!(r#"Latency(percentile: 90, at_most: "{}ms")"#, limit / 2),
    };

    // The leader gets each request, and each follower's answer to it and to each heartbeat.
    let followers = voters + learners - 1;
    let messages = rate.max(10) * (1 + followers) + followers * 1_000 / heartbeat;
    let Details { cluster, raft, links, groups, is_near_capacity } =
        details(&mut one_of, !options.is_empty(), messages);

    let network = network(voters + learners, sites, one_of(&[2, 10, 20]));
    let text = format!(
        r#"(format: 1, name: "drawn-{number}", duration: "30s", network: ({links} {network}),
        cluster: ({system} {cluster} voters: {voters}, learners: {learners},
            raft: (heartbeat: "{heartbeat}ms", election_timeout: ("{election}ms", "{longest}ms"), {raft} {options})),
        clients: (count: {clients}, arrival: {arrival}, timeout: "{timeout}ms", {groups} {retries}), expect: [{goal}])"#
    );
    let takes_quorum = |lost: u64| 2 * (voters - lost) <= voters;
    let is_critical = [takes_quorum(1), sites > 1 && takes_quorum(voters.div_ceil(sites))];
    let may_storm = is_near_capacity && !retries.is_empty();
    Drawn {
        text,
        is_critical,
        is_sound: is_critical == [false; 2] && !system.contains("witness") && !may_storm,
    }
}

/// Fields for the parts of a scenario, each with a comma.
struct Details {
    cluster: String,
    raft: String,
    links: String,
    groups: &'static str,
    is_near_capacity: bool,
}

/// Draws the settings that many scenarios leave out, for a leader that gets this many `messages` a second.
fn details(one_of: &mut impl FnMut(&[u64]) -> u64, may_lease: bool, messages: u64) -> Details {
    let mut text =
        |choices: &[&'static str]| choices[one_of(&Vec::from_iter(0..choices.len() as u64)) as usize];

    let transport = text(&["", "transport: Tcp,"]);
    let loss = text(&["", "", "default: (loss: 0.002),", "default: (loss: 0.01), clients: (loss: 0.002),"]);
    let snapshots =
        text(&["", "", "snapshot_every: 2000,", r#"snapshot_every: 50000, snapshot_transfer: "4s","#]);
    let leases = if may_lease { "read: Lease, sticky: true," } else { "" };
    let reads = text(&["", "read: Index,", "read: Index, follower_reads: true,", "read: Local,", leases]);
    let groups = text(&[
        "",
        "",
        r#"groups: [(name: "app", nodes: [1, 2])],"#,
        r#"groups: [(name: "app", beside: 1)],"#,
    ]);

    // Clients that know only some nodes need these to forward.
    let mut cluster = String::from(if groups.contains("nodes") { "rpc: (forward: true)," } else { "" });
    let busy_percent = one_of(&[0, 0, 0, 0, 0, 0, 5, 10, 20, 70]);
    if busy_percent > 0 {
        cluster +=
            &format!(r#"host: (cost_per_frame: "{}us", inbox: 100),"#, busy_percent * 10_000 / messages);
    }
    Details {
        cluster,
        raft: [snapshots, reads].concat(),
        links: [transport, loss].concat(),
        groups,
        is_near_capacity: busy_percent > 50,
    }
}

/// Nodes that are dealt out to sites in turn, with this many milliseconds between sites.
fn network(nodes: u64, sites: u64, distance: u64) -> String {
    let (mut list, mut between) = (String::new(), String::new());
    for site in 1..=sites {
        let members: Vec<u64> = (site..=nodes).step_by(sites as usize).collect();
        list += &format!(r#"(name: "s{site}", nodes: {members:?}),"#);
        for other in 1..site {
            between += &format!(r#"(sites: ("s{other}", "s{site}"), latency: "{distance}ms"),"#);
        }
    }
    format!("sites: [{list}], between: [{between}]")
}

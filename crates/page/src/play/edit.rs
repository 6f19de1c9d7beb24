//! What a click does to a scenario.

use serde::Deserialize;
use squall_core::ids::NodeId;
use squall_core::plan::{
    Action, Breaker, Clients, Corruption, Edge, End, Fault, Integrity, Lanes, Milestone, Plan, Request,
    Shape, Start, Target, Tuning,
};
use squall_core::replica::{Bug, ReadBy};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::{Duration, Time};
use squall_language::scenario;

/// A change of the scenario.
#[derive(Debug, Deserialize)]
pub(super) struct Edit {
    /// The nanosecond at which it takes effect. For a message: that at which it was sent.
    at: u64,
    #[serde(flatten)]
    change: Change,
}

/// Nodes are given by their numbers, faults and requests by their places in the scenario.
#[derive(Debug, Deserialize)]
#[serde(tag = "do", rename_all = "snake_case")]
enum Change {
    Crash {
        node: u8,
    },
    Pause {
        node: u8,
    },
    Isolate {
        node: u8,
    },
    StallDisk {
        node: u8,
    },
    TimeOut {
        node: u8,
    },
    Cut {
        from: u8,
        to: u8,
        one_way: bool,
    },
    /// Ends these faults: a restart is the end of a crash.
    End {
        faults: Vec<usize>,
    },
    Drop {
        from: u8,
        to: u8,
    },
    Delay {
        from: u8,
        to: u8,
        by: u64,
    },
    Put {
        node: u8,
    },
    /// Begins [`BURST_WRITES`] writes in quick succession.
    Burst {
        node: u8,
    },
    Get {
        node: u8,
    },
    HandOver {
        node: u8,
    },
    Add {
        node: u8,
    },
    /// Adds a spare to the cluster, and makes it a voter.
    AddNew,
    Remove {
        node: u8,
    },
    PreVote {
        on: bool,
    },
    /// Sends a node more requests than it can serve, for a while.
    Flood {
        node: u8,
    },
    /// Flips a bit in each message on a link.
    Corrupt {
        from: u8,
        to: u8,
    },
    /// Switches circuit breakers. This and the next four hold for the whole run.
    Breaker {
        on: bool,
    },
    /// Lets the messages of nodes go before those of clients.
    Priority {
        on: bool,
    },
    Checksums {
        on: bool,
    },
    /// Lets a leader confirm that it leads before it answers a read, or else answer at once.
    ReadIndex {
        on: bool,
    },
    /// Lets clients wait before they repeat a request that got no answer.
    Backoff {
        on: bool,
    },
    /// Plants a bug for the whole run, or none.
    Plant {
        bug: Option<String>,
    },
    ForgetFault {
        place: usize,
    },
    ForgetRequest {
        place: usize,
    },
}

/// A scenario with the client that a cluster without any gets.
const WITH_CLIENT: &str = r#"(format: 1, name: "client", duration: "1s", cluster: (voters: 1),
    clients: (count: 1, arrival: Scripted, keys: 1, value_bytes: 8))"#;

/// The time that a node needs for a message, if the scenario names none. Without it nothing overloads a node.
const COST_PER_MESSAGE: Duration = Duration::from_millis(1);

/// A flood brings this many requests in the time in which a node serves one.
const OVERLOAD: u64 = 15;

/// The number of writes in a burst, which `code/live/offers.js` names too, and the time between them.
const BURST_WRITES: u64 = 20;
const BURST_INTERVAL: Duration = Duration::from_millis(5);

impl Edit {
    /// Changes a plan. The result has to be written and read before it is run, since that is what validates
    /// it.
    pub(super) fn apply(self, plan: &mut Plan) -> Result<(), String> {
        if self.at >= plan.duration.nanos() {
            return Err("the run is over at this moment\nhelp: go back in time first".into());
        }
        // These were about another run.
        (plan.expectations, plan.premises, plan.found) = (Vec::new(), Vec::new(), None);
        let (at, nodes) = (Time::from_nanos(self.at), plan.cluster.nodes());
        let id = |node: u8| match (1..=nodes).contains(&node.into()) {
            true => Ok(NodeId(node.into())),
            false => Err(format!("there is no node n{node}")),
        };
        let target = |node| id(node).map(Target::Node);
        let link = |from, to, one_way| -> Result<_, String> {
            Ok(Shape::Cut(vec![Edge { from: target(from)?, to: target(to)?, one_way }]))
        };
        let action = match self.change {
            Change::Crash { node } => Action::Crash(target(node)?),
            Change::Pause { node } => Action::Pause(target(node)?),
            Change::Isolate { node } => Action::Partition(Shape::Isolate(target(node)?)),
            Change::StallDisk { node } => Action::DiskStall(target(node)?),
            Change::TimeOut { node } => Action::Campaign(target(node)?),
            Change::Cut { from, to, one_way } => Action::Partition(link(from, to, one_way)?),
            Change::Drop { from, to } => Action::Lose { links: link(from, to, true)?, rate: Rate::ONE },
            Change::Delay { from, to, by } => {
                let by = Distribution::Constant(Duration::from_nanos(by).min(plan.duration));
                Action::Delay { links: link(from, to, true)?, by }
            }
            Change::HandOver { node } => Action::Transfer(target(node)?),
            Change::Add { node } => Action::AddVoter(target(node)?),
            Change::AddNew => Action::AddVoter(Target::Node(add_spare(plan))),
            Change::Remove { node } => Action::Remove(target(node)?),
            Change::PreVote { on } => switch_pre_vote(plan, on),
            Change::Corrupt { from, to } => Action::Corrupt {
                links: link(from, to, true)?,
                rate: Rate::ONE,
                kind: Corruption::BitFlip(1, 1),
                clients: false,
            },
            Change::Flood { node } => return target(node).map(|target| flood(plan, at, target)),
            Change::Breaker { on } => {
                plan.cluster.rpc.breaker = on.then(|| quick_breaker(plan));
                return Ok(());
            }
            Change::Priority { on } => {
                plan.cluster.cpu.lanes = if on { Lanes::Two } else { Lanes::One };
                return Ok(());
            }
            Change::Checksums { on } => {
                plan.cluster.integrity = if on { Integrity::Crc32c } else { Integrity::Unchecked };
                return Ok(());
            }
            Change::ReadIndex { on } => {
                plan.cluster.raft.reads.by = if on { ReadBy::Index } else { ReadBy::Local };
                return Ok(());
            }
            Change::Backoff { on } => return switch_backoff(plan, on),
            Change::End { faults } => return faults.into_iter().try_for_each(|place| end(plan, place, at)),
            Change::Put { node } => return id(node).map(|node| request(plan, Request::put(at, node, 0))),
            Change::Burst { node } => return id(node).map(|node| burst(plan, at, node)),
            Change::Get { node } => return id(node).map(|node| request(plan, Request::get(at, node, 0))),
            Change::Plant { bug } => return plant(plan, bug.as_deref()),
            Change::ForgetFault { place } => return forget_fault(plan, place),
            Change::ForgetRequest { place } => return forget_request(plan, place),
        };
        plan.faults.push(fault(at, action));
        Ok(())
    }
}

/// A fault that lasts until it is ended. One that hits a message lasts only for the instant at which that is
/// sent.
fn fault(at: Time, action: Action) -> Fault {
    let (start, end) = match action {
        // It begins a nanosecond earlier, since the message may be the effect of another fault at its
        // instant.
        Action::Lose { .. } | Action::Delay { .. } => {
            (Time::from_nanos(at.nanos().saturating_sub(1)), End::Until(at + Duration::from_nanos(1)))
        }
        _ => (at, End::Never),
    };
    Fault { id: None, start: Start::At(start), spread: Duration::ZERO, end, action, refused: false }
}

/// Adds a flood that outlasts any election timer. It ends by itself, since it makes many records.
fn flood(plan: &mut Plan, at: Time, target: Target) {
    let cost = &mut plan.cluster.cpu.cost_per_frame;
    if *cost == Duration::ZERO {
        *cost = COST_PER_MESSAGE;
    }
    let mean = Duration::from_nanos(cost.nanos().div_ceil(OVERLOAD));

    let (shortest, longest) = plan.cluster.raft.election_timeout;
    let until = (at + shortest + longest).min(Time::ZERO + plan.duration);
    plan.faults.push(Fault { end: End::Until(until), ..fault(at, Action::Flood { target, mean, bytes: 8 }) });
}

/// A circuit breaker that opens after two failed calls in a row, so that one can watch it do so.
fn quick_breaker(plan: &Plan) -> Breaker {
    Breaker { window: 2, open_at: Rate::ONE, cool_down: plan.cluster.rpc.timeout, probes: 1 }
}

fn end(plan: &mut Plan, place: usize, at: Time) -> Result<(), String> {
    plan.faults.get_mut(place).ok_or("there is no such fault")?.end = End::Until(at);
    Ok(())
}

fn add_spare(plan: &mut Plan) -> NodeId {
    let cluster = &mut plan.cluster;
    cluster.spares += 1;
    if !cluster.priorities.is_empty() {
        cluster.priorities.push(0);
    }
    if !cluster.drifts_ppm.is_empty() {
        cluster.drifts_ppm.push(0);
    }
    NodeId(cluster.nodes())
}

fn switch_pre_vote(plan: &Plan, is_on: bool) -> Action {
    let mut options = plan.cluster.raft.clone();
    options.pre_vote = is_on;
    let raft = Box::new(Tuning { names: vec!["pre_vote"], options });
    Action::Configure { target: Target::All, raft }
}

fn switch_backoff(plan: &mut Plan, is_on: bool) -> Result<(), String> {
    plan.clients.as_mut().ok_or("this scenario has no clients")?.backoff.after_silence = is_on;
    Ok(())
}

/// Adds those writes of a burst that begin before the run ends.
fn burst(plan: &mut Plan, at: Time, node: NodeId) {
    for write in 0..BURST_WRITES {
        let time = at + BURST_INTERVAL.saturating_mul(write);
        if time < Time::ZERO + plan.duration {
            request(plan, Request::put(time, node, 0));
        }
    }
}

fn request(plan: &mut Plan, request: Request) {
    let Clients { requests, .. } = plan.clients.get_or_insert_with(|| {
        let (template, _) = scenario::read(WITH_CLIENT).expect("a valid scenario");
        Clients { only_requests: true, ..template.clients.expect("that scenario has a client") }
    });
    requests.insert(requests.partition_point(|other| other.at <= request.at), request);
}

fn plant(plan: &mut Plan, name: Option<&str>) -> Result<(), String> {
    let find =
        |name| Bug::ALL.into_iter().find(|bug| format!("{bug:?}") == name).ok_or("there is no such bug");
    plan.cluster.raft.bug = name.map(find).transpose()?;
    Ok(())
}

fn forget_fault(plan: &mut Plan, place: usize) -> Result<(), String> {
    plan.faults.get(place).ok_or("there is no such fault")?;
    plan.faults.remove(place);
    for Fault { start, end, .. } in &mut plan.faults {
        let start = if let Start::When { milestone, .. } = start { Some(milestone) } else { None };
        let end = if let End::When(milestone) = end { Some(milestone) } else { None };
        for milestone in start.into_iter().chain(end) {
            let (Milestone::Fault(other) | Milestone::End(other)) = milestone else { continue };
            if *other as usize == place {
                return Err("another fault waits for this one\nhelp: take that back first".into());
            }
            *other -= u32::from(*other as usize > place);
        }
    }
    Ok(())
}

fn forget_request(plan: &mut Plan, place: usize) -> Result<(), String> {
    plan.requests().get(place).ok_or("there is no such request")?;
    plan.change_clients(|clients| {
        clients.requests.remove(place);
    });
    Ok(())
}

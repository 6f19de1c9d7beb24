//! The load: who asks for what, and how often.

use super::numbers::shortest;
use crate::scenario::described::{Names, Reader, Section, Shape, Text, Value};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{self, Breaker, ClientGroup, GroupName};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_describe::describe;
use std::num::NonZeroU32;

/// The load on the cluster.
#[describe("clients")]
pub(in crate::scenario) struct Clients {
    /// How many clients.
    #[value(example = 4, range = 1..=10_000)]
    pub count: u32,
    /// When they start.
    #[value(off = "0s", example = "5s", limit = "within the run")]
    pub start: Time,
    /// When operations begin.
    #[value(default = OpenLoop(rate: 200), example = ClosedLoop(think: "10ms"))]
    pub arrival: Arrival,
    /// How often each kind of operation comes.
    #[value(default = (put: 0.5, get: 0.4, cas: 0.1))]
    pub mix: plan::Mix,
    /// The share of the puts that delete their key instead.
    #[value(off = 0, example = 0.3, limit = "0 to 1")]
    pub deletes: Rate,
    /// How many keys the clients share.
    #[value(default = 16, range = 1..=1_000_000)]
    pub keys: u32,
    /// The length of a value.
    #[value(default = 64, range = 8..=134_217_728)]
    pub value_bytes: u32,
    /// How long a client tries an operation, with all its retries.
    #[value(default = "500ms", range = > "0s"..)]
    pub timeout: Duration,
    /// How soon an operation has to succeed to count towards the time with service. Clients don't act on it.
    #[value(without = "1s", example = "200ms", range = > "0s"..)]
    pub deadline: Option<Duration>,
    /// How long a refused client waits before it asks again.
    #[value(default = (), example = (base: "20ms", cap: "2s"))]
    pub backoff: plan::Backoff,
    /// How long a client waits for an answer before it asks the next node. Without `sessions` an operation
    /// may then take effect twice.
    #[value(without = "for the whole `timeout`", example = "150ms", range = "100us"..)]
    pub retry_after: Option<Duration>,
    /// Whether a client that finds the leader busy asks another node next, instead of the same one.
    pub leave_busy: bool,
    /// Whether clients know the current members and ask these, also for `follower_reads`. Groups keep their
    /// `nodes`.
    #[value(inherited)]
    pub discover_members: bool,
    /// Whether clients open sessions and number their operations, so that none takes effect twice.
    pub sessions: bool,
    /// How many sessions are kept. Beyond that, the one that was unused for longest is dropped.
    #[value(without = "10000", example = 100, range = 1..=1_000_000)]
    pub most_sessions: Option<u32>,
    /// When a client stops asking a node that doesn't answer, for a while.
    #[value(without = "never", example = (window: 20))]
    pub breaker: Option<Breaker>,
    /// Some of the `count` clients, which ask only certain nodes or run beside one.
    #[value(off = [], example = [(name: "east", nodes: [1])])]
    pub groups: Vec<ClientGroup>,
    /// The clients beside these nodes have links of their own: as slow as the node's, but spared by faults of
    /// the node's links.
    #[value(example = [1], limit = "nodes of the cluster")]
    pub own_links: Option<NodeSet>,
    /// Operations that the first client begins at given times.
    #[value(off = [], example = [(at: "1s", node: 1, do: Put)])]
    pub requests: Vec<Request>,
}

/// One operation of the first client.
#[describe("requests")]
pub(in crate::scenario) struct Request {
    /// When it begins.
    #[value(example = "1s", limit = "within the run")]
    pub at: Time,
    /// The node that is asked first. After a refusal the client goes on as usual.
    #[value(example = 1, limit = "a node of the cluster")]
    pub node: NodeId,
    /// What it does.
    #[value(example = Put)]
    pub r#do: Operation,
    /// Its key.
    #[value(default = 0, example = 1, range = 0..=999_999, limit = "from 0, and below `keys`")]
    pub key: u32,
}

/// What a request does.
#[describe]
pub(in crate::scenario) enum Operation {
    /// Writes the key. The value is the number of the operation in the run, so no two writes are alike.
    Put,
    /// Reads the key.
    Get,
}

impl From<&Request> for plan::Request {
    fn from(request: &Request) -> Self {
        match request.r#do {
            Operation::Put => Self::put(request.at, request.node, request.key),
            Operation::Get => Self::get(request.at, request.node, request.key),
        }
    }
}

impl From<&plan::Request> for Request {
    fn from(&plan::Request { at, node, key, reads }: &plan::Request) -> Self {
        Self { at, node, key, r#do: if reads { Operation::Get } else { Operation::Put } }
    }
}

/// Clients that differ from the others.
#[describe("groups", of = ClientGroup)]
struct SomeClients {
    /// A name, for expectations.
    #[value(example = "east", range = 1..=40, limit = "1 to 40 characters on one line")]
    name: GroupName,
    /// How many of the clients belong to it.
    #[value(default = 1, range = 1..=10_000)]
    count: u32,
    /// The only nodes that they ask. Followers serve them only with `rpc.forward` or `follower_reads`.
    #[value(without = "all", example = [1], limit = "nodes of the cluster")]
    nodes: Option<NodeSet>,
    /// The node at whose site they run. They share its latencies, losses and partitions towards the other
    /// nodes.
    #[value(example = 1, limit = "a node of the cluster")]
    beside: Option<NodeId>,
    /// How often each kind of operation comes.
    #[value(without = "as for the other clients", example = (get: 1.0))]
    mix: Option<plan::Mix>,
    /// Whether any node answers their reads from its own state, as with `read: Local`. The answers may be out
    /// of date.
    local_reads: bool,
}

impl Shape for GroupName {
    const FORM: &'static str = String::FORM;

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        String::read(value, reader).map(|name| Self::new(&name))
    }

    fn stand_in() -> Self {
        Self::new("")
    }

    fn write(&self, _: &Names<'_>) -> Text {
        Text::quoted(self.as_str())
    }
}

/// When operations begin.
#[describe]
pub(in crate::scenario) enum Arrival {
    /// At random times (a Poisson process), whether or not earlier operations have ended.
    #[value(example = OpenLoop(rate: 200))]
    OpenLoop {
        /// Operations per second, of all clients together.
        #[value(example = 200.0, range = > 0..=1_000_000)]
        rate: f64,
    },
    /// Each client begins an operation some time after its last one has ended.
    #[value(example = ClosedLoop(think: "10ms"))]
    ClosedLoop {
        /// The time between two operations of a client.
        #[value(example = "10ms")]
        think: Duration,
    },
    /// Only at the times in `requests`.
    Scripted,
}

/// The mean time between two operations of one client when `count` of them begin `rate` operations per
/// second.
pub(in crate::scenario) fn mean_between(count: u32, rate: f64) -> Duration {
    Duration::from_nanos((f64::from(count) * 1e9 / rate).round() as u64)
}

/// The rate with the fewest decimals that gives this mean.
pub(in crate::scenario) fn per_second(count: u32, mean: Duration) -> f64 {
    let rate = f64::from(count) * 1e9 / mean.nanos() as f64;
    shortest(rate, |rate| mean_between(count, rate) == mean).parse().unwrap_or(rate)
}

/// How often each kind of operation comes. A kind that is left out doesn't come.
#[describe("mix")]
pub(in crate::scenario) struct Weights {
    /// Writes.
    #[value(default = 0, example = 0.5, range = 0..=1_000_000_000_000)]
    pub put: f64,
    /// Reads.
    #[value(default = 0, example = 0.4, range = 0..=1_000_000_000_000)]
    pub get: f64,
    /// Compare-and-sets.
    #[value(default = 0, example = 0.1, range = 0..=1_000_000_000_000)]
    pub cas: f64,
}

/// By how much rounded shares may miss 1.
const ROUNDING: f64 = 0.011;

impl Shape for plan::Mix {
    const FORM: &'static str = "weights";
    const SECTION: Option<&'static Section> = Weights::SECTION;

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        let before = reader.notes.count();
        let weights = Weights::read(value, reader).filter(|_| reader.notes.count() == before);
        let Weights { put, get, cas } = weights?;
        let sum = put + get + cas;
        if sum == 0.0 {
            let help = "give one of `put`, `get`, `cas` a weight";
            reader.notes.error_at(value.place.clone(), "all weights are 0, so there is nothing to do", help);
            return Some(Self::stand_in());
        }
        if (sum - 1.0).abs() > ROUNDING {
            let [put, get, cas] = [put, get, cas].map(|weight| 100.0 * weight / sum);
            let help = format!("they mean {put:.1} % put, {get:.1} % get and {cas:.1} % cas");
            reader.notes.warn_at(value.place.clone(), format!("the weights add up to {sum}, not to 1"), help);
        }
        Some(shares([put, get, cas]))
    }

    fn stand_in() -> Self {
        shares([1.0, 0.0, 0.0])
    }

    /// Shares with as few decimals as give these very parts; the parts themselves where no decimals do.
    fn write(&self, _: &Names<'_>) -> Text {
        let parts = [self.put, self.get, self.cas];
        let rounded =
            |decimals: usize| parts.map(|part| format!("{:.decimals$}", part as f64 / 4_294_967_296.0));
        let weights = |texts: &[String; 3]| [0, 1, 2].map(|i| texts[i].parse().unwrap_or(0.0));
        let is_exact =
            |texts: &[String; 3]| weights(texts).iter().sum::<f64>() > 0.0 && shares(weights(texts)) == *self;
        let texts =
            (0..=12).map(rounded).find(is_exact).unwrap_or_else(|| parts.map(|part| part.to_string()));
        let [put, get, cas] = texts.map(Text::Plain);
        Text::fields("", vec![("put", put), ("get", get), ("cas", cas)])
    }
}

/// Turns weights, not all of them 0, into parts of 2^32 that add up to exactly that: rounded down, and what
/// is then missing goes to the largest remainders.
pub(in crate::scenario) fn shares(weights: [f64; 3]) -> plan::Mix {
    const WHOLE: f64 = 4_294_967_296.0;
    let sum: f64 = weights.iter().sum();
    let exact = weights.map(|weight| weight / sum * WHOLE);
    let mut parts = exact.map(|part| part as u64);
    let mut remainders = exact.map(f64::fract);
    let missing = (1_u64 << 32).saturating_sub(parts.iter().sum());
    for _ in 0..missing.min(3) {
        let largest = (1..3).fold(0, |best, i| if remainders[i] > remainders[best] { i } else { best });
        parts[largest] += 1;
        remainders[largest] = -1.0;
    }
    plan::Mix { put: parts[0], get: parts[1], cas: parts[2] }
}

/// After the n-th refusal in a row a client waits `base * 2^(n-1)`, but at most the cap.
#[describe("backoff", of = plan::Backoff)]
struct Backoff {
    /// The first wait.
    #[value(default = "20ms", range = "100us"..)]
    base: Duration,
    /// The longest wait.
    #[value(default = "2s", limit = "at least `base`, at most 30 days")]
    cap: Duration,
    /// How waits are randomised.
    #[value(default = Full)]
    jitter: plan::Jitter,
    /// Whether a client that gets no answer for `retry_after` also waits like this before it asks the next
    /// node.
    after_silence: bool,
    /// How often a client asks for one operation. Following a hint at the leader doesn't count.
    #[value(without = "until the `timeout`", example = 4, range = 1..=1_000_000)]
    attempts: Option<NonZeroU32>,
    /// How many retries a client may make, for all its operations together.
    #[value(without = "any number", example = (ratio: 0.1))]
    budget: Option<plan::Budget>,
}

/// Each retry takes one token. Without a token the operation ends.
#[describe("budget", of = plan::Budget)]
struct Budget {
    /// The share of a token that each operation brings.
    #[value(default = 0.1, limit = "0 to 1")]
    ratio: Rate,
    /// How many tokens there are at first, and at most.
    #[value(default = 10, range = 0..=1_000_000)]
    burst: u32,
}

/// How a wait is randomised, so that clients don't come back all at once.
#[describe(of = plan::Jitter)]
enum Jitter {
    /// Not at all.
    NoJitter,
    /// Uniformly between nothing and the whole wait.
    Full,
    /// Uniformly between half of it and the whole wait.
    Equal,
    /// Uniformly between the base and three times the last wait, up to the cap.
    Decorrelated,
}

//! The network: directed links, each with a random stream of its own, and the messages on them.
//!
//! For each message a link draws four words, whatever its rates: for loss, latency, duplication and the
//! latency of the duplicate. Cuts are checked when a message is sent and again when it arrives, so they also
//! lose messages in flight. A clogged link holds back what arrives until it is unclogged.
//!
//! On a link with limited bandwidth a message takes time by its length, and messages queue without limit. A
//! message lost at random has taken its time too; on a cut link nothing does. Duplicates take no bandwidth.
//!
//! Faults that affect single messages (`frame_faults`) draw from a second stream of the link. So they don't
//! change what the first one decides, and cost nothing while there are none.
//!
//! With `tcp`, links lose packets instead of messages.

mod alter;
mod frame_faults;
mod frames;
pub(crate) mod tcp;
mod wire;

pub use alter::alter;
pub use frame_faults::FaultEffects;
pub use frames::{Frame, Frames, Slot};
pub use wire::{Outgoing, Payload, Wire};

use crate::ids::{Address, ClientId, NodeId, NodeSet};
use crate::plan::{self, FrameFault, Transport};
use crate::rng::{Distribution, Rate, Stream};
use crate::time::{Duration, Time};
use std::num::NonZeroU64;

use frame_faults::FrameFaults;

/// What happens to a message that is sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fate {
    /// It is lost because the link is cut.
    Cut,
    /// It is lost at random.
    Lost,
    /// It arrives after this delay. A duplicate arrives after the second one, if any.
    Arrives(Duration, Option<Duration>),
    /// Faults affect it.
    Afflicted(Box<FaultEffects>),
}

impl Fate {
    /// Whether the message is lost at random, by its link or by a fault.
    pub(crate) fn is_lost(&self) -> bool {
        matches!(self, Self::Lost) || matches!(self, Self::Afflicted(effects) if effects.lost)
    }
}

/// The number of a directed link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LinkId(u32);

/// All links between nodes, and between nodes and clients.
#[derive(Clone, Debug)]
pub struct Network {
    seed: u64,
    nodes: usize,
    models: Vec<plan::Link>,
    links: Vec<Link>,
    /// Number of active cuts and clogs.
    interruptions: u32,
    frame_faults: FrameFaults,
    transport: Transport,
    /// When the last message of each link between nodes arrives, and the last urgent one. Empty unless these
    /// links are connections.
    last_arrivals: Vec<[Time; 2]>,
}

#[derive(Clone, Debug, Default)]
struct Link {
    /// Made at its first use: most links of a large cluster carry no messages.
    stream: Option<Stream>,
    model: u32,
    /// Number of active faults that cut it or affect its messages.
    faults: u32,
    cuts: u32,
    clogs: u32,
    /// When the last message has left the sender, if bandwidth is limited.
    free_at: Time,
    held: Vec<Slot>,
}

impl Network {
    /// The links of this plan.
    pub fn new(plan: &plan::Plan, seed: u64) -> Self {
        let nodes = plan.cluster.nodes() as usize;
        let clients = plan.clients.as_ref().map_or(0, |clients| clients.count as usize);
        let frame_faults = FrameFaults::new(seed);
        let models = vec![plan.network.default.clone(), plan.network.clients.clone()];
        let mut network = Self {
            seed,
            nodes,
            models,
            links: Vec::new(),
            interruptions: 0,
            frame_faults,
            transport: plan.network.transport,
            last_arrivals: Vec::new(),
        };
        network.links.resize_with(nodes * nodes + 2 * nodes * clients, Link::default);
        for link in &mut network.links[nodes * nodes..] {
            link.model = 1;
        }
        for (from, to, model) in &plan.network.links {
            let at = network.place((*from).into(), (*to).into());
            network.links[at].model = u32::try_from(network.models.len()).expect("few models");
            network.models.push(model.clone());
        }
        if plan.groups().iter().any(|group| group.beside.is_some()) {
            network.place_clients(plan);
        }
        network
    }

    /// Gives clients beside a node the properties of its links. Duplicates remain those of `network.clients`.
    fn place_clients(&mut self, plan: &plan::Plan) {
        let first = u32::try_from(self.models.len()).expect("few models");
        self.models.extend_from_within(..);
        for model in &mut self.models[first as usize..] {
            model.duplicate = plan.network.clients.duplicate;
        }
        let nodes = || (1..=plan.cluster.nodes()).map(NodeId);
        for from in nodes() {
            for to in nodes().filter(|to| *to != from) {
                let model = first + self.link(from.into(), to.into()).model;
                for (from, to) in plan.client_links_along(from, to, NodeSet::EMPTY) {
                    self.link_mut(from, to).model = model;
                }
            }
        }
    }

    /// The place of a link: first those between nodes, by sender and receiver, then for each client those to
    /// and from each node.
    #[inline]
    fn place(&self, from: Address, to: Address) -> usize {
        match (from.as_node(), to.as_node()) {
            (Some(from), Some(to)) => from.slot() * self.nodes + to.slot(),
            _ => self.place_of_client(from, to),
        }
    }

    fn place_of_client(&self, from: Address, to: Address) -> usize {
        let between = |client: ClientId, node: NodeId| {
            self.nodes * self.nodes + (client.slot() * self.nodes + node.slot()) * 2
        };
        match (from.as_node(), to.as_node(), from.as_client(), to.as_client()) {
            (None, Some(node), Some(client), _) => between(client, node),
            (Some(node), None, _, Some(client)) => between(client, node) + 1,
            _ => panic!("no link from {from} to {to}"),
        }
    }

    fn link(&self, from: Address, to: Address) -> &Link {
        &self.links[self.place(from, to)]
    }

    fn link_mut(&mut self, from: Address, to: Address) -> &mut Link {
        let at = self.place(from, to);
        &mut self.links[at]
    }

    /// The link between these two.
    #[inline]
    pub(crate) fn link_id(&self, from: Address, to: Address) -> LinkId {
        LinkId(self.place(from, to) as u32)
    }

    /// Gives all links the random streams of another seed.
    pub(crate) fn reseed(&mut self, seed: u64) {
        self.seed = seed;
        self.links.iter_mut().for_each(|link| link.stream = None);
        self.frame_faults.reseed(seed, (0..self.links.len() as u32).map(LinkId));
    }

    /// Makes the links between nodes connections, which neither reorder nor repeat messages.
    pub(crate) fn connect_nodes(&mut self) {
        self.last_arrivals = vec![[Time::ZERO; 2]; self.nodes * self.nodes];
    }

    /// Whether a link is a connection.
    pub(crate) fn is_connection(&self, id: LinkId) -> bool {
        (id.0 as usize) < self.last_arrivals.len() || self.transport.is_tcp()
    }

    /// When a message arrives that is `due` at this time. On a connection it waits for those before it.
    pub(crate) fn in_order(&mut self, id: LinkId, is_urgent: bool, due: Time) -> Time {
        let Some(last) = self.last_arrivals.get_mut(id.0 as usize) else { return due };
        let last = &mut last[usize::from(is_urgent)];
        *last = due.max(*last);
        *last
    }

    /// Sets the loss of all links to zero.
    pub(crate) fn lose_nothing(&mut self) {
        self.models.iter_mut().for_each(|model| model.loss = Rate::ZERO);
    }

    /// Sets the latency of all links to a nanosecond, and removes limits of bandwidth.
    pub(crate) fn bring_near(&mut self) {
        for model in &mut self.models {
            (model.latency, model.bandwidth) = (Distribution::Constant(Duration::from_nanos(1)), None);
        }
    }

    /// The latency of a link without faults and randomness. `None` if [`send`](Self::send) has to decide,
    /// also for the first message on a link.
    #[inline(always)]
    pub(crate) fn send_surely(&mut self, id: LinkId) -> Option<Duration> {
        let link = &mut self.links[id.0 as usize];
        match (&self.models[link.model as usize], &mut link.stream) {
            (
                plan::Link {
                    latency: Distribution::Constant(latency),
                    loss: Rate::ZERO,
                    duplicate: Rate::ZERO,
                    bandwidth: None,
                },
                Some(stream),
            ) if link.faults == 0 => {
                stream.skip(4);
                Some(*latency)
            }
            _ => None,
        }
    }

    /// Decides what happens to a message of this many bytes that is sent now. `ends` are sender and receiver.
    pub fn send(&mut self, id: LinkId, ends: (Address, Address), bytes: usize, now: Time) -> Fate {
        let seed = self.seed;
        let link = &mut self.links[id.0 as usize];
        let stream = link.stream.get_or_insert_with(|| link_stream(seed, "link", ends));
        // A deterministic link skips its words, which are expensive to compute.
        let words = if is_deterministic(&self.models[link.model as usize]) {
            stream.skip(4);
            [0; 4]
        } else {
            stream.words()
        };
        if link.faults > 0 {
            self.fate_with_faults(id, ends, words, bytes, now)
        } else {
            self.fate(id, words, bytes, now)
        }
    }

    /// Like [`send`](Self::send), for a message that passes those which wait for bandwidth.
    #[cold]
    pub(crate) fn send_first(
        &mut self,
        id: LinkId,
        ends: (Address, Address),
        bytes: usize,
        now: Time,
    ) -> Fate {
        let queue_ends = std::mem::replace(&mut self.links[id.0 as usize].free_at, now);
        let fate = self.send(id, ends, bytes, now);
        let link = &mut self.links[id.0 as usize];
        link.free_at = queue_ends.max(now) + link.free_at.since(now);
        fate
    }

    #[inline(always)]
    fn fate(
        &mut self,
        id: LinkId,
        [loss, latency, duplicate, second]: [u64; 4],
        bytes: usize,
        now: Time,
    ) -> Fate {
        let link = &mut self.links[id.0 as usize];
        let model = &self.models[link.model as usize];
        let queued = match model.bandwidth {
            None => Duration::ZERO,
            Some(bandwidth) => {
                link.free_at = link.free_at.max(now) + time_for(bytes, bandwidth);
                link.free_at.since(now)
            }
        };
        if model.loss.hits(loss) && !self.transport.is_tcp() {
            return Fate::Lost;
        }
        let second = model.duplicate.hits(duplicate).then(|| model.latency.sample(second));
        let arrives = |latency: Duration| latency.saturating_add(queued);
        Fate::Arrives(arrives(model.latency.sample(latency)), second.map(arrives))
    }

    #[cold]
    fn fate_with_faults(
        &mut self,
        id: LinkId,
        ends: (Address, Address),
        words: [u64; 4],
        bytes: usize,
        now: Time,
    ) -> Fate {
        let link = &self.links[id.0 as usize];
        if link.cuts > 0 {
            return Fate::Cut;
        }
        let number = link.stream.as_ref().map_or(0, |stream| stream.position() / 4 - 1);
        let latency = self.models[link.model as usize].latency;
        match self.fate(id, words, bytes, now) {
            Fate::Arrives(delay, second) => {
                let effects =
                    FaultEffects { delay, again: second.into_iter().collect(), ..FaultEffects::default() };
                let effects = self.frame_faults.apply(id, ends, (number, &latency), self.transport, effects);
                Fate::Afflicted(Box::new(effects))
            }
            fate => fate,
        }
    }

    /// Takes one of the faults that have lost, corrupted, misdirected or delayed the last afflicted message,
    /// with its delay.
    pub(crate) fn take_hit(&mut self) -> Option<(FrameFault, Duration)> {
        self.frame_faults.hits.pop()
    }

    /// The greatest latency of a link, without faults and queues.
    pub(crate) fn longest_latency(&self, id: LinkId) -> Duration {
        self.models[self.links[id.0 as usize].model as usize].latency.max()
    }

    /// The median latency of a link, without faults and queues.
    pub(crate) fn median_latency(&self, id: LinkId) -> Duration {
        median(&self.models[self.links[id.0 as usize].model as usize].latency)
    }

    /// Begins a fault that affects the messages on this link.
    pub(crate) fn afflict(&mut self, from: Address, to: Address, fault: FrameFault) {
        self.link_mut(from, to).faults += 1;
        let id = self.link_id(from, to);
        self.frame_faults.add(id, fault);
    }

    /// Ends a fault that affects the messages on this link. Returns the kept messages that no other fault
    /// needs.
    pub(crate) fn relieve(&mut self, from: Address, to: Address, fault: FrameFault) -> Vec<Slot> {
        self.link_mut(from, to).faults -= 1;
        let id = self.link_id(from, to);
        self.frame_faults.remove(id, fault)
    }

    /// Keeps a message of this link for a replay. Returns the one that it replaces, if any.
    pub fn keep(&mut self, id: LinkId, frame: Slot) -> Option<Slot> {
        self.frame_faults.keep(id, frame)
    }

    /// Whether no link is cut or clogged.
    #[inline(always)]
    pub fn is_whole(&self) -> bool {
        self.interruptions == 0
    }

    /// Whether the link is cut.
    #[inline]
    pub fn is_cut(&self, id: LinkId) -> bool {
        self.links[id.0 as usize].cuts > 0
    }

    /// Whether the link is clogged.
    #[inline]
    pub(crate) fn is_clogged(&self, id: LinkId) -> bool {
        self.links[id.0 as usize].clogs > 0
    }

    /// Whether the links between these two are whole in both directions.
    pub fn is_linked(&self, a: Address, b: Address) -> bool {
        let flows = |from, to| {
            let link = self.link(from, to);
            link.cuts == 0 && link.clogs == 0
        };
        self.is_whole() || (flows(a, b) && flows(b, a))
    }

    /// Cuts a link. Cuts add up. Returns whether this is the only one.
    pub fn cut(&mut self, from: Address, to: Address) -> bool {
        self.interruptions += 1;
        let link = self.link_mut(from, to);
        link.faults += 1;
        link.cuts += 1;
        link.cuts == 1
    }

    /// Undoes one cut. Returns whether none is left.
    pub fn heal(&mut self, from: Address, to: Address) -> bool {
        self.interruptions -= 1;
        let link = self.link_mut(from, to);
        link.faults -= 1;
        link.cuts -= 1;
        link.cuts == 0
    }

    /// Clogs a link. Clogs add up. Returns whether this is the only one.
    pub(crate) fn clog(&mut self, from: Address, to: Address) -> bool {
        self.interruptions += 1;
        let link = self.link_mut(from, to);
        link.clogs += 1;
        link.clogs == 1
    }

    /// Undoes one clog. If none is left, returns the messages that were held back, in order.
    pub(crate) fn unclog(&mut self, from: Address, to: Address) -> Option<Vec<Slot>> {
        self.interruptions -= 1;
        let link = self.link_mut(from, to);
        link.clogs -= 1;
        (link.clogs == 0).then(|| std::mem::take(&mut link.held))
    }

    /// Holds back a message that has arrived on a clogged link.
    pub fn hold(&mut self, id: LinkId, frame: Slot) {
        self.links[id.0 as usize].held.push(frame);
    }

    /// Stops random loss and duplication on all links.
    pub fn settle(&mut self) {
        for model in &mut self.models {
            (model.loss, model.duplicate) = (Rate::ZERO, Rate::ZERO);
        }
    }

    /// Stops random loss and duplication on links among these nodes, and between them and clients.
    pub(crate) fn settle_among(&mut self, nodes: NodeSet) {
        let calm =
            |model: &plan::Link| plan::Link { loss: Rate::ZERO, duplicate: Rate::ZERO, ..model.clone() };
        let calm: Vec<plan::Link> = self.models.iter().map(calm).collect();
        let first = u32::try_from(self.models.len()).expect("few models");
        let (count, of_nodes) = (self.nodes, self.nodes * self.nodes);
        let is_one = |slot: usize| nodes.contains(NodeId(slot as u32 + 1));
        for (place, link) in self.links.iter_mut().enumerate() {
            let is_calm = match place.checked_sub(of_nodes) {
                None => is_one(place / count) && is_one(place % count),
                Some(of_client) => is_one(of_client / 2 % count),
            };
            link.model += if is_calm { first } else { 0 };
        }
        self.models.extend(calm);
    }

    /// Whether any link between nodes loses or duplicates messages at random.
    pub(crate) fn is_lossy(&self) -> bool {
        let model = |link: &Link| &self.models[link.model as usize];
        let between = self.links[..self.nodes * self.nodes].iter();
        between.map(model).any(|model| model.loss != Rate::ZERO || model.duplicate != Rate::ZERO)
    }

    /// Number of random words drawn by each link, in a fixed order.
    pub fn words_drawn(&self) -> impl Iterator<Item = u64> + '_ {
        self.links.iter().map(|link| link.stream.as_ref().map_or(0, |stream| stream.position()))
    }
}

/// One of the random streams of the link between these ends.
fn link_stream(seed: u64, label: &str, (from, to): (Address, Address)) -> Stream {
    Stream::new(seed, label, u64::from(from.to_wire()) << 32 | u64::from(to.to_wire()), 0)
}

fn median(delay: &Distribution) -> Duration {
    match *delay {
        Distribution::Normal { mean, .. } => mean,
        _ => delay.sample(u64::MAX / 2),
    }
}

/// Whether a link treats all messages alike.
#[inline]
fn is_deterministic(model: &plan::Link) -> bool {
    let plan::Link { latency, loss, duplicate, bandwidth: _ } = model;
    matches!(latency, Distribution::Constant(_)) && *loss == Rate::ZERO && *duplicate == Rate::ZERO
}

/// The time that this many bytes take, at a bandwidth in bytes per second. Rounded up.
fn time_for(bytes: usize, bandwidth: NonZeroU64) -> Duration {
    let nanos = (bytes as u128 * 1_000_000_000).div_ceil(u128::from(bandwidth.get()));
    Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Distribution;

    fn network(bandwidth: Option<u64>) -> (Network, LinkId, (Address, Address)) {
        let model = plan::Link {
            latency: Distribution::Constant(Duration::from_millis(1)),
            loss: Rate::ZERO,
            duplicate: Rate::ZERO,
            bandwidth: bandwidth.and_then(NonZeroU64::new),
        };
        let frame_faults = FrameFaults::new(1);
        let (models, links) = (vec![model], Vec::new());
        let mut network = Network {
            seed: 1,
            nodes: 2,
            models,
            links,
            interruptions: 0,
            frame_faults,
            transport: Transport::Datagrams,
            last_arrivals: Vec::new(),
        };
        network.links.resize_with(4, Link::default);
        let ends = (NodeId(1).into(), NodeId(2).into());
        let id = network.link_id(ends.0, ends.1);
        (network, id, ends)
    }

    fn delay(fate: Fate) -> u64 {
        match fate {
            Fate::Arrives(delay, None) => delay.nanos() / 1_000_000,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn messages_on_a_slow_link_queue() {
        let (mut network, id, ends) = network(Some(1000));
        let at = |millis: u64| Time::ZERO + Duration::from_millis(millis);
        assert_eq!(delay(network.send(id, ends, 100, at(0))), 101);
        assert_eq!(delay(network.send(id, ends, 50, at(20))), 131, "the first one still takes 80 ms");
        assert_eq!(delay(network.send(id, ends, 10, at(500))), 11, "the link is free again");
        let back = network.link_id(ends.1, ends.0);
        assert_eq!(
            delay(network.send(back, (ends.1, ends.0), 10, at(500))),
            11,
            "each direction has its own queue"
        );
    }

    #[test]
    fn an_urgent_message_passes_the_queue_but_takes_bandwidth() {
        let (mut network, id, ends) = network(Some(1000));
        assert_eq!(delay(network.send(id, ends, 100, Time::ZERO)), 101);
        assert_eq!(delay(network.send_first(id, ends, 10, Time::ZERO)), 11);
        assert_eq!(delay(network.send(id, ends, 10, Time::ZERO)), 121);
    }

    #[test]
    fn without_a_bandwidth_length_takes_no_time() {
        let (mut network, id, ends) = network(None);
        for _ in 0..10 {
            assert_eq!(delay(network.send(id, ends, 1 << 20, Time::ZERO)), 1);
        }
    }

    #[test]
    fn a_cut_link_has_no_queue() {
        let (mut network, id, ends) = network(Some(1000));
        network.cut(ends.0, ends.1);
        assert_eq!(network.send(id, ends, 1 << 20, Time::ZERO), Fate::Cut);
        network.heal(ends.0, ends.1);
        assert_eq!(delay(network.send(id, ends, 10, Time::ZERO)), 11);
    }
}

//! How the cost of a message grows with the number of nodes, waiting events, keys, clients and log entries.
//!
//! `cargo bench --bench growth` prints the medians of several interleaved rounds as a Markdown table. With a
//! path after `--` it draws them there as an SVG. Costs are nanoseconds per message that a node or client
//! receives; for the queue, per pop and push of an event. Checkers, metrics and the digest are on.
//!
//! A logarithmic cost grows by the same amount with each tenfold increase.

mod growth {
    pub(super) mod plot;
}
mod load;

use growth::plot::plot;
use load::{clock, command, plan, warm_up};
use squall_core::plan::Plan;
use squall_core::queue::Queue;
use squall_core::raft::RaftSoftware;
use squall_core::rng::Stream;
use squall_core::time::{Duration, Time};
use squall_core::world::World;
use squall_judges::Judges;
use squall_runner::Watcher;

/// A quantity to vary, and how to measure its cost.
struct Quantity {
    name: &'static str,
    sizes: &'static [u32],
    /// The cost at a given size, in nanoseconds.
    cost: fn(u32) -> f64,
}

const QUANTITIES: [Quantity; 5] = [
    Quantity { name: "nodes", sizes: &[3, 5, 11, 31, 101, 255], cost: of_nodes },
    Quantity { name: "waiting events", sizes: &[10, 100, 1_000, 10_000, 100_000, 1_000_000], cost: of_queue },
    Quantity { name: "keys", sizes: &[1, 10, 100, 1_000, 10_000, 100_000], cost: of_keys },
    Quantity { name: "clients", sizes: &[1, 10, 100, 1_000, 10_000], cost: of_clients },
    Quantity { name: "entries in the log", sizes: &[1_000, 10_000, 100_000, 400_000], cost: of_entries },
];

fn judges_of<'w>(world: &'w World<'_, Watcher<'_>>) -> &'w Judges {
    let Watcher::Judges(judges) = world.observer() else { unreachable!("each world here has its judges") };
    judges
}

/// A cluster under a steady load of proposals.
struct Loaded<'p, 'j> {
    world: World<'p, Watcher<'j>>,
    proposed: u64,
}

impl<'p, 'j> Loaded<'p, 'j> {
    fn new(plan: &'p Plan, judges: &'j mut Judges) -> Self {
        let mut world = World::new(plan, &RaftSoftware, 1, Watcher::Judges(judges));
        warm_up(&mut world);
        Self { world, proposed: 0 }
    }

    /// Proposes and runs `count` commands, one every `step`, that write to `keys` keys in turn.
    fn propose(&mut self, count: u64, keys: u64, step: Duration) {
        for _ in 0..count {
            assert!(
                self.world.propose(&command((self.proposed % keys) as u32, self.proposed)),
                "there is a leader"
            );
            self.proposed += 1;
            self.world.run_until(self.world.now() + step);
        }
    }
}

const MILLISECOND: Duration = Duration::from_millis(1);

/// The cost of a message under load, after filling the cluster with `entries` entries over `keys` keys.
fn cost_after(plan: &Plan, entries: u64, keys: u64, measured: u64) -> f64 {
    let mut judges = Judges::new(plan);
    let mut loaded = Loaded::new(plan, &mut judges);
    loaded.propose(entries, keys, Duration::from_micros(100));
    loaded.world.run_until(loaded.world.now() + Duration::from_millis(100));
    let before = judges_of(&loaded.world).metrics().counters().frames_delivered;
    let began = clock();
    loaded.propose(measured, keys, MILLISECOND);
    let wall_ns = began.elapsed().as_nanos() as f64;
    wall_ns / (judges_of(&loaded.world).metrics().counters().frames_delivered - before) as f64
}

fn of_nodes(nodes: u32) -> f64 {
    cost_after(&plan(nodes, None, ""), 100, 1, 400_000 / u64::from(nodes).max(100))
}

fn of_keys(keys: u32) -> f64 {
    cost_after(&plan(5, None, ""), keys.into(), keys.into(), 4_000)
}

fn of_entries(entries: u32) -> f64 {
    cost_after(&plan(5, None, ""), entries.into(), 1, 4_000)
}

/// The cost of a message when `clients` clients share a thousand operations a second.
fn of_clients(clients: u32) -> f64 {
    let load = format!(", clients: (count: {clients}, arrival: OpenLoop(rate: 1000.0), value_bytes: 64)");
    let plan = plan(5, None, &load);
    let mut judges = Judges::new(&plan);
    let mut world = World::new(&plan, &RaftSoftware, 1, Watcher::Judges(&mut judges));
    warm_up(&mut world);
    let start = world.now();
    world.run_until(start + Duration::from_secs(1));
    let delivered = |world: &World<'_, Watcher<'_>>| {
        let counters = judges_of(world).metrics().counters();
        counters.frames_delivered + counters.client_frames_delivered
    };
    let before = delivered(&world);
    let began = clock();
    world.run_until(start + Duration::from_secs(5));
    began.elapsed().as_nanos() as f64 / (delivered(&world) - before) as f64
}

/// The cost of a pop and a push with `waiting` events in the queue. Each is due after a microsecond per
/// waiting event on average, or half a millisecond if that is more.
fn of_queue(waiting: u32) -> f64 {
    const TURNS: u32 = 300_000;
    let mut stream = Stream::new(1, "growth", 0, 0);
    let mut later = |from: Time| {
        from + Duration::from_nanos(squall_core::rng::below(
            stream.word(),
            2 * 1_000 * u64::from(waiting).max(500),
        ))
    };
    let mut queue = Queue::default();
    (0..waiting).for_each(|event| queue.push(later(Time::ZERO), 0, event));
    let mut turn = || {
        let (time, event) = queue.pop_before(Time::from_nanos(u64::MAX)).expect("as many as before");
        queue.push(later(time), 0, event);
    };
    (0..TURNS).for_each(|_| turn());
    let began = clock();
    (0..TURNS).for_each(|_| turn());
    began.elapsed().as_nanos() as f64 / f64::from(TURNS)
}

fn median(mut costs: Vec<f64>) -> f64 {
    costs.sort_by(f64::total_cmp);
    costs[costs.len() / 2]
}

fn main() {
    const ROUNDS: usize = 5;
    let path = std::env::args().skip(1).find(|argument| argument != "--bench");
    let mut costs: Vec<Vec<Vec<f64>>> =
        QUANTITIES.iter().map(|quantity| vec![Vec::new(); quantity.sizes.len()]).collect();
    for _ in 0..ROUNDS {
        for (quantity, costs) in QUANTITIES.iter().zip(&mut costs) {
            for (size, costs) in quantity.sizes.iter().zip(costs) {
                costs.push((quantity.cost)(*size));
            }
        }
    }
    let mut curves = Vec::new();
    println!("| what grows | amount: nanoseconds |");
    println!("|---|---|");
    for (quantity, costs) in QUANTITIES.iter().zip(costs) {
        let points: Vec<(f64, f64)> =
            quantity.sizes.iter().map(|size| f64::from(*size)).zip(costs.into_iter().map(median)).collect();
        let cells: Vec<String> = points.iter().map(|(size, cost)| format!("{size}: {cost:.0}")).collect();
        println!("| {} | {} |", quantity.name, cells.join(", "));
        curves.push((quantity.name, points));
    }
    if let Some(path) = path {
        std::fs::write(&path, plot(&curves)).expect("the path can be written");
    }
}

//! Leaps: much smaller plans, made of a few faults of the one that failed.
//!
//! A failure found at random needs few of the run's faults, but needs them at the right moments. Without the
//! other faults these moments change. So a leap keeps some faults in order, and draws everything else anew:
//! the time between them, their lengths, their targets, the seed. A single leap rarely fails in the wanted
//! way, but leaps are short, so thousands can be tried.

use super::remove::{begin, drop_recovery, finish, switch_off, with_voters, without_groups};
use squall_core::collections::SharedSort;
use squall_core::plan::{Action, Arrival, Clients, Edge, End, Fault, Milestone, Plan, Shape, Start, Target};
use squall_core::rng::{Stream, below, log_uniform};
use squall_core::time::{Duration, Time};

/// Maximum time between two faults, and maximum length of a fault unless it lasts to the end.
const APART: Duration = Duration::from_secs(2);

/// Maximum time from an election to a fault that waits for it.
const AFTER_ELECTION: Duration = Duration::from_millis(200);

/// The shortest time that is drawn.
const LEAST: Duration = Duration::from_micros(100);

/// A leap lasts eight maximum election timeouts after its last fault, within these bounds.
const TO_FAIL: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(4));

/// The mean time between two operations of a light load.
const LIGHT_LOAD: Duration = Duration::from_millis(50);

/// Sizes of clusters to try, each as often as that of the original plan.
const SMALL: [u32; 2] = [3, 5];

/// The `number`-th leap from a plan that fails at this time, with `keep` of its faults.
pub(crate) fn leap(plan: &Plan, at: Time, keep: usize, number: u64) -> Plan {
    let mut stream = Stream::new(number, "leap", keep as u64, 0);
    let mut one_of = |many| below(stream.word(), many);
    let (size, load, hits_leaders) = (one_of(SMALL.len() as u64 + 1), one_of(6), one_of(3) > 0);
    let (after_elections, new_times, switches_off) = (one_of(2) == 0, one_of(2) == 0, one_of(2) == 0);
    let mut smaller = Plan { seed: number + 1, ..plan.clone() };
    drop_recovery(&mut smaller);
    if switches_off {
        switch_off(&mut smaller.cluster.raft);
    }
    match load {
        0 | 1 => {}
        2 => lighten_load(&mut smaller),
        _ => smaller = Plan { clients: None, ..without_groups(smaller) },
    }
    smaller.faults = choose_faults(plan, at, keep, &mut stream);
    let (mut last, mut before, mut elections) = (Time::ZERO, Time::ZERO, 0);
    for fault in &mut smaller.faults {
        let mut time = |most| if new_times { draw_time(most, &mut stream) } else { APART.min(most) };
        let gap = time(begin(fault).since(before));
        let length = time(finish(fault).map_or(APART, |until| until.since(begin(fault)))).max(LEAST);
        before = begin(fault);
        last += gap;
        elections += 1 + below(stream.word(), 4) / 3;
        fault.start = if after_elections {
            Start::When { milestone: Milestone::Elected(elections), after: gap.min(AFTER_ELECTION) }
        } else {
            Start::At(last)
        };
        fault.end = if below(stream.word(), 4) == 0 { End::Never } else { End::For(length) };
        if hits_leaders {
            aim_at_leader(&mut fault.action);
        }
    }
    let time_to_fail = plan.cluster.raft.election_timeout.1.saturating_mul(8).clamp(TO_FAIL.0, TO_FAIL.1);
    smaller.duration = last.since(Time::ZERO) + time_to_fail;
    match SMALL.get(size as usize) {
        Some(voters) if *voters < plan.cluster.voters => with_voters(&smaller, *voters),
        _ => smaller,
    }
}

pub(crate) fn lighten_load(plan: &mut Plan) {
    if let Some(Clients { count, arrival: Arrival::OpenLoop { mean }, .. }) = &mut plan.clients {
        (*count, *mean) = (1, LIGHT_LOAD);
    }
}

/// Draws `keep` of the faults that began before this time, in order.
fn choose_faults(plan: &Plan, at: Time, keep: usize, stream: &mut Stream) -> Vec<Fault> {
    let mut faults: Vec<&Fault> = plan.faults.iter().filter(|fault| begin(fault) < at).collect();
    faults.sort_shared_by_key(|fault| begin(fault).nanos());
    let mut places: Vec<usize> = (0..faults.len()).collect();
    let mut kept: Vec<usize> = (0..keep.min(places.len()))
        .map(|_| places.swap_remove(below(stream.word(), places.len() as u64) as usize))
        .collect();
    kept.sort_shared();
    kept.into_iter().map(|place| faults[place].clone()).collect()
}

/// A time up to this one, with equally likely orders of magnitude.
fn draw_time(most: Duration, stream: &mut Stream) -> Duration {
    Duration::from_nanos(log_uniform(stream.word(), LEAST.nanos(), most.clamp(LEAST, APART).nanos()))
}

/// Makes a fault of one node, or of all links from or to one node, hit the leader.
fn aim_at_leader(action: &mut Action) {
    match action {
        Action::Crash(target @ Target::Node(_))
        | Action::Pause(target @ Target::Node(_))
        | Action::Forge { to: target @ Target::Node(_), .. }
        | Action::Slow { target: target @ Target::Node(_), .. }
        | Action::Flood { target: target @ Target::Node(_), .. }
        | Action::Partition(Shape::Isolate(target))
        | Action::Clog(Shape::Isolate(target)) => *target = Target::Leader,
        Action::Partition(shape @ Shape::Cut(_)) | Action::Clog(shape @ Shape::Cut(_)) => {
            let Shape::Cut(edges) = &*shape else { return };
            let (leader, rest) = (vec![Target::Leader], vec![Target::Rest]);
            let alike = |end: fn(&Edge) -> Target| edges.iter().all(|edge| end(edge) == end(&edges[0]));
            let one_way = edges.iter().all(|edge| edge.one_way);
            if one_way && alike(|edge| edge.from) {
                *shape = Shape::OneWay { from: leader, to: rest };
            } else if one_way && alike(|edge| edge.to) {
                *shape = Shape::OneWay { from: rest, to: leader };
            }
        }
        _ => {}
    }
}

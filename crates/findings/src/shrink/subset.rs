//! Leaps: much smaller plans, made of a few faults of the one that failed.
//!
//! A failure found at random needs few of the run's faults, but needs them at the right moments. Without the
//! other faults these moments change. So a leap keeps some faults in order, and draws everything else anew:
//! the time between them, their lengths, their targets, the seed. A single leap rarely fails in the wanted
//! way, but leaps are short, so thousands can be tried.

use super::remove::{switch_off, with_voters, without_groups};
use squall_core::collections::SharedSort;
use squall_core::plan::{
    Action, Arrival, Between, Clients, Edge, End, Fault, Milestone, Plan, Shape, Start, Target,
};
use squall_core::rng::{Stream, below, log_uniform};
use squall_core::time::{Duration, Time};
use squall_fuzzer::{begin, drop_recovery, finish};

/// Maximum time between two faults, and maximum length of a fault unless it lasts to the end.
const APART: Duration = Duration::from_secs(2);

/// Maximum time from an election to a fault that waits for it.
const AFTER_ELECTION: Duration = Duration::from_millis(200);

/// The shortest time that is drawn.
const LEAST: Duration = Duration::from_micros(100);

/// A leap lasts this many maximum election timeouts after its last fault.
const TIMEOUTS_TO_FAIL: u64 = 8;

/// Bounds for that time.
const TIME_TO_FAIL: Between<Duration> =
    Between { least: Duration::from_secs(1), most: Duration::from_secs(4) };

/// One fault in this many lasts to the end of the leap.
const ENDLESS_ONE_IN: u64 = 4;

/// The number of elections from one fault to the next, if faults wait for elections. One entry is drawn.
const ELECTIONS_APART: [u64; 4] = [1, 1, 1, 2];

/// The mean time between two operations of a light load.
const LIGHT_LOAD: Duration = Duration::from_millis(50);

/// Sizes of clusters to try, each as often as that of the original plan.
const SMALL: [u32; 2] = [3, 5];

/// The `number`-th leap from a plan that fails at this time, with `keep` of its faults.
pub(crate) fn leap(plan: &Plan, at: Time, keep: usize, number: u64) -> Plan {
    let mut stream = Stream::new(number, "leap", keep as u64, 0);
    let choices = Choices::draw(&mut stream);

    // Simplify everything but the faults.
    let mut smaller = Plan { seed: number + 1, ..plan.clone() };
    drop_recovery(&mut smaller);
    if choices.switches_off {
        switch_off(&mut smaller.cluster.raft);
    }
    match choices.load {
        Load::Unchanged => {}
        Load::Light => lighten_load(&mut smaller),
        Load::NoClients => smaller = Plan { clients: None, ..without_groups(smaller) },
    }

    smaller.faults = choose_faults(plan, at, keep, &mut stream);
    let last_start = reschedule(&mut smaller.faults, &choices, &mut stream);
    if choices.hits_leaders {
        for fault in &mut smaller.faults {
            aim_at_leader(&mut fault.action);
        }
    }

    // The failure may show only a few elections after the last fault.
    let (_, longest_timeout) = plan.cluster.raft.election_timeout;
    let time_to_fail =
        longest_timeout.saturating_mul(TIMEOUTS_TO_FAIL).clamp(TIME_TO_FAIL.least, TIME_TO_FAIL.most);
    smaller.duration = last_start.since(Time::ZERO) + time_to_fail;

    match choices.voters {
        Some(voters) if voters < plan.cluster.voters => with_voters(&smaller, voters),
        _ => smaller,
    }
}

/// The choices that hold for a whole leap.
struct Choices {
    /// The maximum number of voters; `None` to keep all.
    voters: Option<u32>,
    load: Load,
    /// Whether faults of a single node hit the leader instead.
    hits_leaders: bool,
    /// Whether faults begin after elections instead of at fixed times.
    after_elections: bool,
    /// Whether the lengths of faults and the gaps between them are drawn anew.
    new_times: bool,
    /// Whether the extensions for stability, such as pre-vote, are switched off.
    switches_off: bool,
}

/// The load of a leap.
enum Load {
    Unchanged,
    Light,
    NoClients,
}

impl Choices {
    /// Each field takes the next word of the stream, so the order of the fields matters.
    fn draw(stream: &mut Stream) -> Self {
        let mut draw_below = |bound| below(stream.word(), bound);
        Self {
            voters: SMALL.get(draw_below(SMALL.len() as u64 + 1) as usize).copied(),
            load: match draw_below(6) {
                0 | 1 => Load::Unchanged,
                2 => Load::Light,
                _ => Load::NoClients,
            },
            hits_leaders: draw_below(3) > 0,
            after_elections: draw_below(2) == 0,
            new_times: draw_below(2) == 0,
            switches_off: draw_below(2) == 0,
        }
    }

    /// The time that replaces a gap or length of the original plan.
    fn shorten(&self, original: Duration, stream: &mut Stream) -> Duration {
        if self.new_times { draw_time(original, stream) } else { APART.min(original) }
    }
}

/// Gives the faults new starts and ends, in the same order. Returns when the last one begins, or would begin
/// if it did not wait for an election.
///
/// Faults at 7 s and 7.5 s move to 2 s and 2.5 s, or sooner with `new_times`. With `after_elections` they
/// follow, say, the first and the second election instead.
fn reschedule(faults: &mut [Fault], choices: &Choices, stream: &mut Stream) -> Time {
    let mut previous_old_start = Time::ZERO;
    let mut new_start = Time::ZERO;
    let mut elections = 0;
    for fault in faults {
        let old_start = begin(fault);
        let old_length = finish(fault).map_or(APART, |until| until.since(old_start));
        let gap = choices.shorten(old_start.since(previous_old_start), stream);
        let length = choices.shorten(old_length, stream).max(LEAST);
        previous_old_start = old_start;

        new_start += gap;
        elections += ELECTIONS_APART[below(stream.word(), ELECTIONS_APART.len() as u64) as usize];
        fault.start = if choices.after_elections {
            Start::When { milestone: Milestone::Elected(elections), after: gap.min(AFTER_ELECTION) }
        } else {
            Start::At(new_start)
        };

        let is_endless = below(stream.word(), ENDLESS_ONE_IN) == 0;
        fault.end = if is_endless { End::Never } else { End::For(length) };
    }
    new_start
}

/// Reduces an open-loop load to one slow client.
pub(crate) fn lighten_load(plan: &mut Plan) {
    if let Some(Clients { count, arrival: Arrival::OpenLoop { mean }, .. }) = &mut plan.clients {
        *count = 1;
        *mean = LIGHT_LOAD;
    }
}

/// Draws `keep` of the faults that began before this time, in order.
fn choose_faults(plan: &Plan, at: Time, keep: usize, stream: &mut Stream) -> Vec<Fault> {
    let mut faults: Vec<&Fault> = plan.faults.iter().filter(|fault| begin(fault) < at).collect();
    faults.sort_shared_by_key(|fault| begin(fault).nanos());

    // A place that was drawn leaves the list, so that no fault is kept twice.
    let mut places: Vec<usize> = (0..faults.len()).collect();
    let mut kept: Vec<usize> = Vec::new();
    for _ in 0..keep.min(faults.len()) {
        let drawn = below(stream.word(), places.len() as u64) as usize;
        kept.push(places.swap_remove(drawn));
    }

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
            if let Shape::Cut(edges) = &*shape
                && let Some(aimed) = one_way_at_leader(edges)
            {
                *shape = aimed;
            }
        }
        _ => {}
    }
}

/// If all links are one-way and share their sender or their receiver: a cut with the leader in that place.
///
/// For example, "n2 can't send to n1 and n3" becomes "the leader can't send to any other node".
fn one_way_at_leader(edges: &[Edge]) -> Option<Shape> {
    if !edges.iter().all(|edge| edge.one_way) {
        return None;
    }

    if edges.iter().all(|edge| edge.from == edges[0].from) {
        Some(Shape::OneWay { from: vec![Target::Leader], to: vec![Target::Rest] })
    } else if edges.iter().all(|edge| edge.to == edges[0].to) {
        Some(Shape::OneWay { from: vec![Target::Rest], to: vec![Target::Leader] })
    } else {
        None
    }
}

//! Bias: a run may lean to one end of the ranges of some settings.
//!
//! Many bugs need several extremes at once, such as short timeouts on slow links, which independent draws
//! seldom give. A leaning only narrows a profile: what is impossible or certain there stays so.

use crate::draw::numbers::{draw_duration, draw_number};
use crate::draw::open_loop;
use squall_core::plan::{Arrival, Between, ClientRanges, Clients, Profile, StartRanges};
use squall_core::rng::{Expansion, Rate, below};
use squall_core::time::Duration;

/// The end of a range that a run leans to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lean {
    Low,
    High,
}

/// The percentages of new runs that lean low and high, and the settings concerned.
type Leaning = (u64, u64, fn(&mut Profile, Lean));

/// Number of leanings.
pub(crate) const COUNT: usize = 19;

/// Most events of a run are spent on clients, and most bugs need elections. So light loads and short timeouts
/// prevail.
const LEANINGS: [Leaning; COUNT] = [
    (70, 8, load),
    (40, 15, |it, lean| lean.times(&mut it.cluster.heartbeat)),
    (40, 15, |it, lean| lean.numbers(&mut it.cluster.election_timeout_permille)),
    (40, 15, |it, lean| lean.numbers(&mut it.cluster.timeout_spread_permille)),
    (20, 35, |it, lean| lean.times(&mut it.network.latency)),
    (20, 35, |it, lean| lean.times(&mut it.cluster.flush)),
    (40, 0, intervals),
    (30, 10, lengths),
    (60, 0, |it, lean| lean.numbers(&mut it.cluster.snapshots.every)),
    (30, 20, |it, lean| lean.numbers(&mut it.cluster.max_batch_bytes)),
    (40, 10, |it, lean| it.clients.iter_mut().for_each(|it| lean.numbers(&mut it.keys))),
    (0, 50, |it, lean| lean.numbers(&mut it.cluster.clocks.drift_ppm)),
    (25, 25, |it, lean| it.clients.iter_mut().for_each(|it| lean.times(&mut it.timeout))),
    (0, 50, scripted_faults),
    (25, 35, |it, lean| it.storms.iter_mut().for_each(|it| lean.share(&mut it.likely))),
    (0, 50, features),
    (0, 50, |it, lean| it.clients.iter_mut().for_each(|it| lean.numbers(&mut it.value_bytes))),
    (50, 15, protections),
    (0, 40, unreliable_links),
];

/// Narrows a profile, with one random word for each leaning.
pub(crate) fn narrow(profile: &mut Profile, words: [u64; COUNT]) {
    for ((low, high, narrow), word) in LEANINGS.into_iter().zip(words) {
        match below(word, 100) {
            drawn if drawn < low => narrow(profile, Lean::Low),
            drawn if drawn < low + high => narrow(profile, Lean::High),
            _ => {}
        }
    }
}

/// Makes clients notice as much as their ranges allow: they are many and impatient, and busy with few keys.
pub(crate) fn make_watchful(clients: &mut Clients, ranges: &ClientRanges, word: u64) {
    let mut words = Expansion::new(word);
    let (mut rate, mut timeout) = (ranges.rate_milli, ranges.timeout);
    Lean::High.numbers(&mut rate);
    Lean::Low.times(&mut timeout);
    (clients.count, clients.keys) = (ranges.count.most, ranges.keys.least);
    clients.timeout = draw_duration(words.word(), timeout);
    clients.arrival = match clients.arrival {
        Arrival::ClosedLoop { .. } => Arrival::ClosedLoop { think: ranges.think.least },
        Arrival::OpenLoop { .. } => open_loop(clients.count, draw_number(words.word(), rate)),
    };
}

fn load(profile: &mut Profile, lean: Lean) {
    // A profile whose messages always cost time tests overload, so its load stays as it is.
    let lean = if profile.cluster.hosts.likely.as_f64() < 1.0 { lean } else { Lean::High };
    if let Some(clients) = &mut profile.clients {
        lean.numbers(&mut clients.rate_milli);
        let opposite = if lean == Lean::Low { Lean::High } else { Lean::Low };
        opposite.times(&mut clients.think);
    }
}

fn intervals(profile: &mut Profile, lean: Lean) {
    profile.storms.iter_mut().for_each(|storm| lean.times(&mut storm.every));
    for fault in &mut profile.faults {
        if let StartRanges::On { every, .. } = &mut fault.start {
            lean.times(every);
        }
    }
}

fn lengths(profile: &mut Profile, lean: Lean) {
    profile.storms.iter_mut().for_each(|storm| lean.times(&mut storm.length));
    profile.faults.iter_mut().for_each(|fault| lean.times(&mut fault.length));
}

fn scripted_faults(profile: &mut Profile, lean: Lean) {
    for fault in &mut profile.faults {
        lean.share(&mut fault.likely);
        lean.numbers(&mut fault.count);
    }
    profile.cluster.changes.iter_mut().for_each(|changes| lean.numbers(&mut changes.count));
}

fn features(profile: &mut Profile, lean: Lean) {
    let cluster = &mut profile.cluster;
    let changes = cluster.changes.as_mut().map(|changes| &mut changes.likely);
    let sessions = profile.clients.as_mut().and_then(|it| it.sessions.as_mut()).map(|it| &mut it.likely);
    let others = [&mut cluster.snapshots.likely, &mut cluster.reads.likely, &mut cluster.clocks.likely];
    others.into_iter().chain(changes).chain(sessions).for_each(|likely| lean.share(likely));
}

fn protections(profile: &mut Profile, lean: Lean) {
    let cluster = &mut profile.cluster;
    for likely in [&mut cluster.pre_vote, &mut cluster.check_quorum, &mut cluster.sticky] {
        lean.share(likely);
    }
}

fn unreliable_links(profile: &mut Profile, lean: Lean) {
    for chance in [&mut profile.network.loss, &mut profile.network.duplicate] {
        lean.share(&mut chance.likely);
        lean.numbers(&mut chance.rate_ppb);
    }
}

impl Lean {
    /// The lowest or highest quarter of a range, by orders of magnitude.
    fn quarter(self, least: u64, most: u64) -> (u64, u64) {
        let mean = |one: u64, other: u64| {
            ((u128::from(one.max(1)) * u128::from(other)).isqrt() as u64).clamp(least, most)
        };
        let middle = mean(least, most);
        let end = |end| crate::draw::plan::rounded(mean(end, middle)).max(least);
        match self {
            Self::Low => (least, end(least)),
            Self::High => (end(most), most),
        }
    }

    fn numbers(self, range: &mut Between<u32>) {
        let (least, most) = self.quarter(range.least.into(), range.most.into());
        *range = Between { least: least as u32, most: most as u32 };
    }

    fn times(self, range: &mut Between<Duration>) {
        let (least, most) = self.quarter(range.least.nanos(), range.most.nanos());
        *range = Between { least: Duration::from_nanos(least), most: Duration::from_nanos(most) };
    }

    /// Divides or multiplies the odds by three.
    fn share(self, share: &mut Rate) {
        let (yes, no) = (share.as_f64(), 1.0 - share.as_f64());
        let yes = if self == Self::Low { yes / 3.0 } else { yes * 3.0 };
        *share = Rate::new(yes / (yes + no)).unwrap_or(*share);
    }
}

//! Bias: a run may *lean* to the low or the high end of the ranges of some settings.
//!
//! Many bugs need several extremes at once, such as short timeouts on slow links, which independent draws
//! seldom give. So the profile is narrowed before a plan is drawn from it. A range shrinks to its lowest or
//! highest quarter, and a feature that only some runs have gets rarer or more common. What is impossible or
//! certain in the profile stays so.

use crate::draw::numbers::{draw_duration, draw_number, rounded};
use crate::draw::open_loop;
use squall_core::plan::{Arrival, Between, ClientRanges, Clients, Profile, StartRanges};
use squall_core::rng::{Expansion, Rate, below};
use squall_core::time::Duration;

/// Number of biases.
pub(super) const COUNT: usize = 19;

/// Leaning multiplies or divides the odds of a feature by this.
const ODDS_FACTOR: f64 = 3.0;

/// The end of a range that a run leans to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lean {
    Low,
    High,
}

/// Some settings that lean together, and how often. The remaining runs keep the profile's ranges.
struct Bias {
    /// The share of fresh runs that lean low.
    low_percent: u64,
    /// The share of fresh runs that lean high.
    high_percent: u64,
    /// Narrows the ranges of these settings.
    narrow: fn(&mut Profile, Lean),
}

/// Most events of a run are spent on clients, and most bugs need elections. So light loads and short timeouts
/// prevail.
const BIASES: [Bias; COUNT] = [
    Bias { low_percent: 70, high_percent: 8, narrow: load },
    Bias { low_percent: 40, high_percent: 15, narrow: heartbeat },
    Bias { low_percent: 40, high_percent: 15, narrow: election_timeout },
    Bias { low_percent: 40, high_percent: 15, narrow: timeout_spread },
    Bias { low_percent: 20, high_percent: 35, narrow: latency },
    Bias { low_percent: 20, high_percent: 35, narrow: flush_time },
    Bias { low_percent: 40, high_percent: 0, narrow: gaps_between_faults },
    Bias { low_percent: 30, high_percent: 10, narrow: lengths_of_faults },
    Bias { low_percent: 60, high_percent: 0, narrow: gaps_between_snapshots },
    Bias { low_percent: 30, high_percent: 20, narrow: batch_size },
    Bias { low_percent: 40, high_percent: 10, narrow: number_of_keys },
    Bias { low_percent: 0, high_percent: 50, narrow: clock_drift },
    Bias { low_percent: 25, high_percent: 25, narrow: client_timeout },
    Bias { low_percent: 0, high_percent: 50, narrow: number_of_single_faults },
    Bias { low_percent: 25, high_percent: 35, narrow: number_of_storms },
    Bias { low_percent: 0, high_percent: 50, narrow: optional_features },
    Bias { low_percent: 0, high_percent: 50, narrow: value_size },
    Bias { low_percent: 50, high_percent: 15, narrow: protections_of_leaders },
    Bias { low_percent: 0, high_percent: 40, narrow: loss_and_duplicates },
];

/// Narrows a profile. Each bias has one random word, which decides whether it leans low, high or not at all.
pub(super) fn narrow(profile: &mut Profile, words: [u64; COUNT]) {
    for (bias, word) in BIASES.iter().zip(words) {
        let percentile = below(word, 100);
        if percentile < bias.low_percent {
            (bias.narrow)(profile, Lean::Low);
        } else if percentile < bias.low_percent + bias.high_percent {
            (bias.narrow)(profile, Lean::High);
        }
    }
}

/// Makes clients notice as much harm as their ranges allow. The random `word` decides the details.
pub(super) fn make_watchful(clients: &mut Clients, ranges: &ClientRanges, word: u64) {
    let mut words = Expansion::new(word);

    // Many clients on few keys are likeliest to read what another one has just written.
    clients.count = ranges.count.most;
    clients.keys = ranges.keys.least;

    // Impatient clients soon leave a node that does not answer.
    let mut short_timeouts = ranges.timeout;
    Lean::Low.narrow_durations(&mut short_timeouts);
    clients.timeout = draw_duration(words.word(), short_timeouts);

    // Busy clients leave few moments unobserved.
    clients.arrival = match clients.arrival {
        Arrival::ClosedLoop { .. } => Arrival::ClosedLoop { think: ranges.think.least },
        Arrival::OpenLoop { .. } => {
            let mut high_rates = ranges.rate_milli;
            Lean::High.narrow_numbers(&mut high_rates);
            open_loop(clients.count, draw_number(words.word(), high_rates))
        }
    };
}

/// Makes clients begin few or many operations.
fn load(profile: &mut Profile, lean: Lean) {
    // A profile whose messages always cost time tests overload, so its load only ever leans high.
    let tests_overload = profile.cluster.hosts.likely.as_f64() >= 1.0;
    let lean = if tests_overload { Lean::High } else { lean };

    // A high load is a high rate in an open loop, but a short time to think in a closed loop.
    if let Some(clients) = &mut profile.clients {
        lean.narrow_numbers(&mut clients.rate_milli);
        lean.opposite().narrow_durations(&mut clients.think);
    }
}

/// Makes the time between two heartbeats short or long. Election timeouts are multiples of it.
fn heartbeat(profile: &mut Profile, lean: Lean) {
    lean.narrow_durations(&mut profile.cluster.heartbeat);
}

/// Makes the shortest election timeout few or many heartbeats long.
fn election_timeout(profile: &mut Profile, lean: Lean) {
    lean.narrow_numbers(&mut profile.cluster.election_timeout_permille);
}

/// Makes the longest election timeout close to the shortest, or far from it.
fn timeout_spread(profile: &mut Profile, lean: Lean) {
    lean.narrow_numbers(&mut profile.cluster.timeout_spread_permille);
}

/// Makes messages between nodes take a short or a long time.
fn latency(profile: &mut Profile, lean: Lean) {
    lean.narrow_durations(&mut profile.network.latency);
}

/// Makes flushes take a short or a long time.
fn flush_time(profile: &mut Profile, lean: Lean) {
    lean.narrow_durations(&mut profile.cluster.flush);
}

/// Makes the time between two faults of a storm short or long.
fn gaps_between_faults(profile: &mut Profile, lean: Lean) {
    for storm in &mut profile.storms {
        lean.narrow_durations(&mut storm.every);
    }

    // A profile lists the storms that wait for events among its faults.
    for fault in &mut profile.faults {
        if let StartRanges::On { every, .. } = &mut fault.start {
            lean.narrow_durations(every);
        }
    }
}

/// Makes all faults short or long, those of storms too.
fn lengths_of_faults(profile: &mut Profile, lean: Lean) {
    for storm in &mut profile.storms {
        lean.narrow_durations(&mut storm.length);
    }
    for fault in &mut profile.faults {
        lean.narrow_durations(&mut fault.length);
    }
}

/// Makes nodes apply few or many bytes between two snapshots.
fn gaps_between_snapshots(profile: &mut Profile, lean: Lean) {
    lean.narrow_numbers(&mut profile.cluster.snapshots.every);
}

/// Makes messages hold few or many bytes of entries.
fn batch_size(profile: &mut Profile, lean: Lean) {
    lean.narrow_numbers(&mut profile.cluster.max_batch_bytes);
}

/// Makes clients use few or many keys.
fn number_of_keys(profile: &mut Profile, lean: Lean) {
    if let Some(clients) = &mut profile.clients {
        lean.narrow_numbers(&mut clients.keys);
    }
}

/// Makes clocks that drift do so by little or by much.
fn clock_drift(profile: &mut Profile, lean: Lean) {
    lean.narrow_numbers(&mut profile.cluster.clocks.drift_ppm);
}

/// Makes clients give an operation up soon or late.
fn client_timeout(profile: &mut Profile, lean: Lean) {
    if let Some(clients) = &mut profile.clients {
        lean.narrow_durations(&mut clients.timeout);
    }
}

/// Gives a run few or many kinds of single faults, few or many of each, and few or many membership changes.
fn number_of_single_faults(profile: &mut Profile, lean: Lean) {
    for fault in &mut profile.faults {
        lean.shift_odds(&mut fault.likely);
        lean.narrow_numbers(&mut fault.count);
    }
    if let Some(changes) = &mut profile.cluster.changes {
        lean.narrow_numbers(&mut changes.count);
    }
}

/// Makes each storm less or more likely.
fn number_of_storms(profile: &mut Profile, lean: Lean) {
    for storm in &mut profile.storms {
        lean.shift_odds(&mut storm.likely);
    }
}

/// Makes snapshots, reads without the log, drifting clocks, membership changes and sessions less or more
/// likely.
fn optional_features(profile: &mut Profile, lean: Lean) {
    let cluster = &mut profile.cluster;
    lean.shift_odds(&mut cluster.snapshots.likely);
    lean.shift_odds(&mut cluster.reads.likely);
    lean.shift_odds(&mut cluster.clocks.likely);

    if let Some(changes) = &mut cluster.changes {
        lean.shift_odds(&mut changes.likely);
    }
    if let Some(clients) = &mut profile.clients
        && let Some(sessions) = &mut clients.sessions
    {
        lean.shift_odds(&mut sessions.likely);
    }
}

/// Makes clients write short or long values.
fn value_size(profile: &mut Profile, lean: Lean) {
    if let Some(clients) = &mut profile.clients {
        lean.narrow_numbers(&mut clients.value_bytes);
    }
}

/// Makes the options that keep leadership stable less or more likely.
fn protections_of_leaders(profile: &mut Profile, lean: Lean) {
    lean.shift_odds(&mut profile.cluster.pre_vote);
    lean.shift_odds(&mut profile.cluster.check_quorum);
    lean.shift_odds(&mut profile.cluster.sticky);
}

/// Makes links lose and duplicate messages in fewer or more runs, and at lower or higher rates.
fn loss_and_duplicates(profile: &mut Profile, lean: Lean) {
    for chance in [&mut profile.network.loss, &mut profile.network.duplicate] {
        lean.shift_odds(&mut chance.likely);
        lean.narrow_numbers(&mut chance.rate_ppb);
    }
}

impl Lean {
    const fn opposite(self) -> Self {
        match self {
            Self::Low => Self::High,
            Self::High => Self::Low,
        }
    }

    /// Narrows a range of numbers to its lowest or highest [quarter](Self::quarter).
    fn narrow_numbers(self, range: &mut Between<u32>) {
        let quarter = self.quarter(Between { least: range.least.into(), most: range.most.into() });
        *range = Between { least: quarter.least as u32, most: quarter.most as u32 };
    }

    /// Narrows a range of durations to its lowest or highest [quarter](Self::quarter).
    fn narrow_durations(self, range: &mut Between<Duration>) {
        let quarter = self.quarter(Between { least: range.least.nanos(), most: range.most.nanos() });
        range.least = Duration::from_nanos(quarter.least);
        range.most = Duration::from_nanos(quarter.most);
    }

    /// The lowest or highest quarter of a range, by orders of magnitude. Of 1 to 10,000 these are 1 to 10,
    /// and 1,000 to 10,000.
    fn quarter(self, range: Between<u64>) -> Between<u64> {
        let Between { least, most } = range;
        let outer_end = match self {
            Self::Low => least,
            Self::High => most,
        };

        // Halving the range twice gives the inner end of the quarter.
        let middle = geometric_mean(least, most).clamp(least, most);
        let exact_inner_end = geometric_mean(outer_end, middle).clamp(least, most);
        let inner_end = rounded(exact_inner_end).max(least);

        match self {
            Self::Low => Between { least, most: inner_end },
            Self::High => Between { least: inner_end, most },
        }
    }

    /// Makes a share of runs smaller or larger: 50 % become 25 % or 75 %. Scaling its odds, unlike scaling
    /// the share itself, leaves 0 and 1 as they are.
    fn shift_odds(self, share: &mut Rate) {
        let without = 1.0 - share.as_f64();
        let with = match self {
            Self::Low => share.as_f64() / ODDS_FACTOR,
            Self::High => share.as_f64() * ODDS_FACTOR,
        };
        *share = Rate::new(with / (with + without)).unwrap_or(*share);
    }
}

/// The number half way between two others by orders of magnitude, rounded down. If `first` is 0, which has no
/// order of magnitude, it counts as 1.
fn geometric_mean(first: u64, second: u64) -> u64 {
    let product = u128::from(first.max(1)) * u128::from(second);
    product.isqrt() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quarter_is_one_of_the_orders_of_magnitude() {
        let range = Between { least: 1, most: 10_000 };
        assert_eq!(Lean::Low.quarter(range), Between { least: 1, most: 10 });
        assert_eq!(Lean::High.quarter(range), Between { least: 1_000, most: 10_000 });
    }

    #[test]
    fn a_single_value_stays_as_it_is() {
        for value in [0, 1, 1_234] {
            let range = Between { least: value, most: value };
            assert_eq!(Lean::Low.quarter(range), range);
            assert_eq!(Lean::High.quarter(range), range);
        }
    }

    #[test]
    fn what_is_impossible_or_certain_stays_so() {
        let shifted = |lean: Lean, share: f64| {
            let mut share = Rate::new(share).expect("a share");
            lean.shift_odds(&mut share);
            share.as_f64()
        };
        assert_eq!(shifted(Lean::High, 0.0), 0.0);
        assert_eq!(shifted(Lean::High, 0.5), 0.75);
        assert_eq!(shifted(Lean::Low, 1.0), 1.0);
    }
}

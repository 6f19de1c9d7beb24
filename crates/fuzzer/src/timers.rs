//! Estimates the election timeouts of the software under test, and makes faults long enough for them.
//!
//! Many implementations ignore the timers that a run draws. `hunt/timeout_probe` measures their timeouts
//! under two [settings](SETTINGS). Those under other settings are estimated along the line through the two,
//! which is right for timeouts that are fixed, or a multiple of the drawn ones, or both together.

use crate::common_values::LONGEST;
use squall_core::plan::{Action, Between, ClientRanges, Plan, Profile, StartRanges};
use squall_core::rng::Distribution;
use squall_core::time::{Duration, Time};
use std::borrow::Cow;

/// The shortest and the longest election timeout.
pub(crate) type Timeouts = (Duration, Duration);

/// The heartbeats and timeouts with which software is measured: a short setting, and a long one.
pub(crate) const SETTINGS: [(Duration, Timeouts); 2] = [
    (Duration::from_millis(10), (Duration::from_millis(50), Duration::from_millis(100))),
    (Duration::from_millis(200), (Duration::from_secs(1), Duration::from_secs(2))),
];

/// A setting whose timeouts are close together. Software that derives its range from one end leaves it.
pub(crate) const NARROW: (Duration, Timeouts) =
    (Duration::from_millis(20), (Duration::from_secs(1), Duration::from_millis(1_100)));

/// The longest timeout is assumed to exceed the shortest by at least one part in this many.
const LEAST_SPREAD_ONE_IN: u64 = 10;

/// Software that counts ticks rounds its timeouts to heartbeats, and notices them a tick late. So they may
/// end this many heartbeats late.
pub(crate) const LATE_TICKS: u64 = 2;

/// A stretched run takes at most a quarter of what a scenario allows, which leaves it time to recover.
const LONGEST_STRETCHED: Duration = Duration::from_nanos(LONGEST.nanos() / 4);

/// The election timeouts of the software under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timers {
    /// It uses those that are drawn.
    Drawn,
    /// It does so if the longest is twice the shortest. HashiCorp's Raft, like many, has no setting for the
    /// longest.
    Twofold,
    /// It has its own: these under each of the [`SETTINGS`].
    Own([Timeouts; 2]),
    /// They could not be measured.
    Unknown,
}

impl Timers {
    /// The timers of software whose nodes first campaigned within these times under each of the [`SETTINGS`].
    pub(crate) fn measured(seen: [Timeouts; 2]) -> Self {
        let keeps_to_all = SETTINGS.into_iter().zip(seen).all(|(setting, seen)| keeps_to(setting, seen));
        if keeps_to_all { Self::Drawn } else { Self::Own(seen) }
    }

    /// Whether the software uses the timeouts in the plans that are drawn for it.
    pub(crate) const fn follow_plans(self) -> bool {
        matches!(self, Self::Drawn | Self::Twofold)
    }

    /// The timeouts that the software really uses in a run with the `drawn` ones. If nothing is known, the
    /// drawn ones are the best guess.
    pub(crate) fn timeouts(self, drawn: Timeouts) -> Timeouts {
        let Self::Own([seen_short, seen_long]) = self else { return drawn };
        let [(_, set_short), (_, set_long)] = SETTINGS;

        // The two ends of the range are estimated separately.
        let shortest = estimate_timeout(
            drawn.0,
            Measurement { set: set_short.0, seen: seen_short.0 },
            Measurement { set: set_long.0, seen: seen_long.0 },
        );
        let longest = estimate_timeout(
            drawn.1,
            Measurement { set: set_short.1, seen: seen_short.1 },
            Measurement { set: set_long.1, seen: seen_long.1 },
        );

        // Equal timeouts split votes again and again. That is the software's mistake and must not earn it
        // more time for an election, so 700 to 700 ms count as 700 to 770 ms.
        let least_spread = Duration::from_nanos(shortest.nanos() / LEAST_SPREAD_ONE_IN);
        (shortest, longest.max(shortest + least_spread))
    }

    /// How many times as long the software's timeouts are as the usual ones of the profile; at least 1.
    pub(crate) fn slowness(self, profile: &Profile) -> u64 {
        let usual = usual_timeout(profile);
        let (own, _) = self.timeouts((usual, usual));

        // Adding half of the divisor rounds to the nearest number.
        let ratio = (own.nanos() + usual.nanos() / 2) / usual.nanos().max(1);

        // A run that is this many times as long has to stay a valid scenario.
        let highest_ratio = LONGEST_STRETCHED.nanos() / profile.duration.nanos().max(1);
        ratio.min(highest_ratio).max(1)
    }

    /// The profile in slow motion, so that its faults last as many of the software's timeouts as they would
    /// of the drawn ones. Clients slow down too, which keeps the cost of a run. Links and disks stay as fast
    /// as they are. Software with a twofold range gets only such ranges.
    pub(crate) fn stretched(self, profile: &Profile) -> Cow<'_, Profile> {
        if matches!(self, Self::Drawn | Self::Unknown) {
            return Cow::Borrowed(profile);
        }

        let mut stretched = profile.clone();
        self.stretch(&mut stretched);
        Cow::Owned(stretched)
    }

    /// Stretches a profile in place. Each profile of its mixture has other timers, and gets its own factor.
    fn stretch(self, profile: &mut Profile) {
        for (_, other) in &mut profile.mixture {
            self.stretch(other);
        }
        if self == Self::Twofold {
            profile.cluster.timeout_spread_permille = Between { least: 2_000, most: 2_000 };
        } else {
            SlowMotion { factor: self.slowness(profile) }.stretch_profile(profile);
        }
    }
}

/// Whether nodes that first campaigned within these times have kept to a setting.
pub(crate) fn keeps_to(setting: (Duration, Timeouts), (earliest, latest): Timeouts) -> bool {
    let (heartbeat, (shortest, longest)) = setting;
    earliest + heartbeat >= shortest && latest <= longest + heartbeat.saturating_mul(LATE_TICKS)
}

/// Whether software with a twofold range would wait longer than a finding says.
pub fn understates_timeouts(plan: &Plan) -> bool {
    let (shortest, longest) = plan.cluster.raft.election_timeout;
    plan.demand.is_some() && plan.cluster.implementation.is_guest() && longest < shortest.saturating_mul(2)
}

/// A timeout that was set, and the one that the software used then.
#[derive(Clone, Copy)]
struct Measurement {
    set: Duration,
    seen: Duration,
}

/// The timeout that the software uses if `drawn` is set, estimated from a short and a long setting.
///
/// If software used 500 ms when 50 ms were set, and 10 s when 1 s was set, then 300 ms give 3 s.
fn estimate_timeout(drawn: Duration, short: Measurement, long: Measurement) -> Duration {
    let nanos = |duration: Duration| duration.nanos() as f64;

    // The estimate lies on the line through the two measurements. A line that falls counts as flat.
    let rise = (nanos(long.seen) - nanos(short.seen)).max(0.0);
    let run = nanos(long.set) - nanos(short.set);
    let on_line = nanos(short.seen) + rise * (nanos(drawn) - nanos(short.set)) / run;

    // Below the short setting a steep line would reach zero. There timeouts shrink at most in proportion.
    let proportion = (nanos(drawn) / nanos(short.set)).min(1.0);
    let floor = nanos(short.seen) * proportion;

    Duration::from_nanos(on_line.max(floor) as u64).min(LONGEST)
}

/// The median of the shortest election timeouts that a profile draws.
pub(crate) fn usual_timeout(profile: &Profile) -> Duration {
    let heartbeat = profile.cluster.heartbeat;
    let permille = profile.cluster.election_timeout_permille;

    // All orders of magnitude are equally likely, so the median of a range is the geometric mean of its ends.
    let median_heartbeat = libm::sqrt(heartbeat.least.nanos() as f64 * heartbeat.most.nanos() as f64);
    let median_permille = libm::sqrt(f64::from(permille.least) * f64::from(permille.most));

    Duration::from_nanos((median_heartbeat * median_permille / 1e3) as u64).min(LONGEST)
}

/// Multiplies the times of a profile by a factor.
#[derive(Clone, Copy)]
struct SlowMotion {
    factor: u64,
}

impl SlowMotion {
    /// Stretches the run, its faults and its clients, but not the profiles of its mixture.
    fn stretch_profile(self, profile: &mut Profile) {
        self.stretch_duration(&mut profile.duration);
        self.stretch_time(&mut profile.settle.from);

        for fault in &mut profile.faults {
            self.stretch_start(&mut fault.start);
            self.stretch_fault(&mut fault.action, &mut fault.length);
        }

        for storm in &mut profile.storms {
            self.stretch_range(&mut storm.every);
            self.stretch_fault(&mut storm.action, &mut storm.length);
        }

        if let Some(clients) = &mut profile.clients {
            self.stretch_clients(clients);
        }
    }

    /// Makes faults begin later or less often. Delays after elections and other events stay, since they race
    /// with messages and flushes, which are as fast as before.
    fn stretch_start(self, start: &mut StartRanges) {
        match start {
            StartRanges::At(times) => {
                self.stretch_time(&mut times.least);
                self.stretch_time(&mut times.most);
            }
            StartRanges::On { every, .. } => self.stretch_range(every),
            StartRanges::Elected { .. } => {}
        }
    }

    /// Makes a fault last longer, and its links flap more slowly.
    fn stretch_fault(self, action: &mut Action, length: &mut Between<Duration>) {
        // A longer flood would only cost more.
        if matches!(action, Action::Flood { .. }) {
            return;
        }

        self.stretch_range(length);
        if let Action::Flap { down, up, .. } = action {
            self.stretch_distribution(down);
            self.stretch_distribution(up);
        }
    }

    /// Makes clients ask less often, and wait longer for answers.
    fn stretch_clients(self, clients: &mut ClientRanges) {
        for rate in [&mut clients.rate_milli.least, &mut clients.rate_milli.most] {
            *rate = (u64::from(*rate) / self.factor).max(1) as u32;
        }
        self.stretch_range(&mut clients.think);

        self.stretch_range(&mut clients.timeout);
        if let Some(sessions) = &mut clients.sessions {
            self.stretch_range(&mut sessions.retry_after);
        }
    }

    /// Multiplies every parameter of a distribution.
    fn stretch_distribution(self, distribution: &mut Distribution) {
        let parameters = match distribution {
            Distribution::Constant(always) => vec![always],
            Distribution::Uniform(least, most) => vec![least, most],
            Distribution::Exponential { min, mean, max } => vec![min, mean, max],
            Distribution::Normal { mean, deviation } => vec![mean, deviation],
        };
        for parameter in parameters {
            self.stretch_duration(parameter);
        }
    }

    /// Multiplies both ends of a range.
    fn stretch_range(self, range: &mut Between<Duration>) {
        self.stretch_duration(&mut range.least);
        self.stretch_duration(&mut range.most);
    }

    /// Multiplies a duration, up to the longest that a scenario allows.
    fn stretch_duration(self, duration: &mut Duration) {
        *duration = duration.saturating_mul(self.factor).min(LONGEST);
    }

    /// Multiplies a time since the start of the run.
    fn stretch_time(self, time: &mut Time) {
        *time = Time::from_nanos(time.nanos().saturating_mul(self.factor));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(least: u64, most: u64) -> Timeouts {
        (Duration::from_millis(least), Duration::from_millis(most))
    }

    #[test]
    fn timeouts_are_estimated_from_two_measurements() {
        let drawn = ms(300, 500);
        for (seen, expected) in [
            ([ms(50, 110), ms(1_000, 2_200)], drawn),
            ([ms(60, 90), ms(60, 90)], ms(60, 90)),
            ([ms(1_100, 1_900), ms(1_100, 1_900)], ms(1_100, 1_900)),
            ([ms(500, 1_000), ms(10_000, 20_000)], ms(3_000, 5_000)),
            ([ms(50, 250), ms(1_000, 2_150)], ms(300, 650)),
            ([ms(700, 700), ms(700, 700)], ms(700, 770)),
        ] {
            assert_eq!(Timers::measured(seen).timeouts(drawn), expected, "{seen:?}");
        }
    }
}

//! Estimates the election timeouts of the software under test, and makes faults long enough for them.
//!
//! Many implementations ignore the timers that a run draws. `run/timeout_probe` measures their timeouts under
//! two [settings](SETTINGS). Those under other settings are estimated along the line through the two, which
//! is right for timeouts that are fixed, or a multiple of the drawn ones, or both together.

use super::plan::LONGEST;
use squall_core::plan::{Action, Between, Profile, StartRanges};
use squall_core::rng::Distribution;
use squall_core::time::{Duration, Time};
use std::borrow::Cow;

/// The shortest and the longest election timeout.
pub(crate) type Timeouts = (Duration, Duration);

/// The heartbeats and timeouts with which software is measured.
pub(crate) const SETTINGS: [(Duration, Timeouts); 2] = [
    (Duration::from_millis(10), (Duration::from_millis(50), Duration::from_millis(100))),
    (Duration::from_millis(200), (Duration::from_secs(1), Duration::from_secs(2))),
];

/// The election timeouts of the software under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timers {
    /// It uses those that are drawn.
    Drawn,
    /// It has its own: these under each of the [`SETTINGS`].
    Own([Timeouts; 2]),
    /// They could not be measured.
    Unknown,
}

impl Timers {
    /// The timers of software whose nodes first campaigned within these times under each of the [`SETTINGS`].
    pub(crate) fn measured(seen: [Timeouts; 2]) -> Self {
        // Software that counts ticks rounds its timeouts, and notices them late.
        let are_drawn = |((heartbeat, drawn), seen): (&(Duration, Timeouts), &Timeouts)| {
            seen.0 + *heartbeat >= drawn.0 && seen.1 <= drawn.1 + heartbeat.saturating_mul(2)
        };
        if SETTINGS.iter().zip(&seen).all(are_drawn) { Self::Drawn } else { Self::Own(seen) }
    }

    /// The timeouts in a run that draws these. They are the best guess if nothing is known.
    pub(crate) fn timeouts(self, drawn: Timeouts) -> Timeouts {
        let Self::Own([short, long]) = self else { return drawn };
        let estimate = |end: fn(Timeouts) -> Duration| {
            let [drawn, low, high, short, long] =
                [drawn, SETTINGS[0].1, SETTINGS[1].1, short, long].map(|it| end(it).nanos() as f64);
            let nanos = short + (long - short).max(0.0) * (drawn - low) / (high - low);
            Duration::from_nanos(nanos.max(short * (drawn / low).min(1.0)) as u64).min(LONGEST)
        };
        let least = estimate(|it| it.0);
        // Timeouts without a spread are the software's mistake, so they don't lengthen any bound.
        (least, estimate(|it| it.1).max(least + Duration::from_nanos(least.nanos() / 10)))
    }

    /// The ratio of its timeouts to those of the profile, rounded; at least 1.
    pub(crate) fn slowness(self, profile: &Profile) -> u64 {
        let usual = usual_timeout(profile);
        let own = self.timeouts((usual, usual)).0;
        let slowness = (own.nanos() + usual.nanos() / 2) / usual.nanos().max(1);
        // Runs have to stay valid scenarios, with time left to recover.
        slowness.min(LONGEST.nanos() / 4 / profile.duration.nanos().max(1)).max(1)
    }

    /// The profile in slow motion, so that its faults last as many of the software's timeouts as they would
    /// of the drawn ones. Clients slow down too, which keeps the cost of a run. Links and disks stay as fast
    /// as they are.
    pub(crate) fn stretched(self, profile: &Profile) -> Cow<'_, Profile> {
        let mut profile = Cow::Borrowed(profile);
        if let Self::Own(_) = self {
            self.stretch(profile.to_mut());
        }
        profile
    }

    fn stretch(self, profile: &mut Profile) {
        profile.mixture.iter_mut().for_each(|(_, other)| self.stretch(other));
        let factor = Factor(self.slowness(profile));
        factor.duration(&mut profile.duration);
        factor.time(&mut profile.settle.from);
        for fault in &mut profile.faults {
            match &mut fault.start {
                StartRanges::At(at) => {
                    [&mut at.least, &mut at.most].into_iter().for_each(|it| factor.time(it))
                }
                StartRanges::On { every, .. } => factor.range(every),
                StartRanges::Elected { .. } => {}
            }
            factor.fault(&mut fault.action, &mut fault.length);
        }
        for storm in &mut profile.storms {
            factor.range(&mut storm.every);
            factor.fault(&mut storm.action, &mut storm.length);
        }
        if let Some(clients) = &mut profile.clients {
            for rate in [&mut clients.rate_milli.least, &mut clients.rate_milli.most] {
                *rate = (u64::from(*rate) / factor.0).max(1) as u32;
            }
            factor.range(&mut clients.think);
            factor.range(&mut clients.timeout);
            clients.sessions.iter_mut().for_each(|sessions| factor.range(&mut sessions.retry_after));
        }
    }
}

/// The median of the shortest election timeouts that a profile draws.
pub(crate) fn usual_timeout(profile: &Profile) -> Duration {
    let (heartbeat, permille) = (profile.cluster.heartbeat, profile.cluster.election_timeout_permille);
    let heartbeat = libm::sqrt(heartbeat.least.nanos() as f64 * heartbeat.most.nanos() as f64);
    let permille = libm::sqrt(f64::from(permille.least) * f64::from(permille.most));
    Duration::from_nanos((heartbeat * permille / 1e3) as u64).min(LONGEST)
}

/// Multiplies the times of a profile.
#[derive(Clone, Copy)]
struct Factor(u64);

impl Factor {
    fn duration(self, duration: &mut Duration) {
        *duration = duration.saturating_mul(self.0).min(LONGEST);
    }

    fn time(self, time: &mut Time) {
        *time = Time::from_nanos(time.nanos().saturating_mul(self.0));
    }

    fn range(self, range: &mut Between<Duration>) {
        self.duration(&mut range.least);
        self.duration(&mut range.most);
    }

    fn distribution(self, distribution: &mut Distribution) {
        let times = match distribution {
            Distribution::Constant(always) => vec![always],
            Distribution::Uniform(least, most) => vec![least, most],
            Distribution::Exponential { min, mean, max } => vec![min, mean, max],
            Distribution::Normal { mean, deviation } => vec![mean, deviation],
        };
        times.into_iter().for_each(|time| self.duration(time));
    }

    fn fault(self, action: &mut Action, length: &mut Between<Duration>) {
        match action {
            // A longer flood would only cost more.
            Action::Flood { .. } => return,
            Action::Flap { down, up, .. } => [down, up].into_iter().for_each(|it| self.distribution(it)),
            _ => {}
        }
        self.range(length);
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

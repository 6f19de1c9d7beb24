//! Looks at a period in evenly spread moments, instead of at every change in it.
//!
//! At each moment something is awaited that could come in several *ways*, each with the faults and settings
//! that stand in it: its *sources*. The ways are *blocked* if a source stands in each.

use super::Awaited;
use super::history::History;
use super::inquiry::Inquiry;
use super::moment::{Moment, Strictness};
use super::period::Period;
use super::sources::Sources;
use super::stretches::Stretches;
use super::ways::Ways;
use squall_core::time::{Duration, Time};

/// Number of moments at which an outage, a lag or a slow period is looked at.
pub(super) const SAMPLES: u64 = 24;

/// Number of moments for a short period, such as the election timeout before a leader was lost.
const SHORT_SAMPLES: u64 = 8;

/// Number of moments that are searched for the last blocked one. A single moment decides there, so the search
/// is twice as fine as [`SHORT_SAMPLES`].
const SEARCH_SAMPLES: u64 = 16;

/// The ways at one moment.
pub(super) struct Sample {
    pub(super) at: Time,
    pub(super) ways: Ways,
}

impl Inquiry<'_> {
    /// The sources to blame in a short period. Each stands in the ways that `ways_at` returns in at least a
    /// quarter of the sampled moments. Delays below `min_delay` don't count.
    pub(super) fn blamed_during(
        &self,
        period: Period,
        min_delay: Duration,
        ways_at: impl Fn(&Moment<'_>) -> Ways,
    ) -> Sources {
        let stretches = Stretches::without_client_waits(self.history, period);
        let look = |moment: &Moment<'_>| ways_at(&moment.ignoring_delays_below(min_delay));

        let moments = period.moments(SHORT_SAMPLES);
        let samples: Vec<Ways> =
            moments.map(|at| self.look_at(at, &stretches, Strictness::Strict, look)).collect();
        self.choose(&[], &samples)
    }

    /// The ways at the last moment of a period at which they were blocked; no way if they never were.
    pub(super) fn last_blocked(
        &self,
        period: Period,
        stretches: &Stretches<'_>,
        ways_at: impl Fn(&Moment<'_>) -> Ways,
    ) -> Ways {
        for at in period.moments(SEARCH_SAMPLES).rev() {
            if !stretches.any_in_force(at) {
                continue;
            }
            let ways = self.look_at(at, stretches, Strictness::Strict, &ways_at);
            if ways.are_blocked() {
                return ways;
            }
        }
        Ways::NONE
    }
}

/// The ways at [`SAMPLES`] moments of a period.
///
/// Finding them is costly, so a sample repeats the one before it unless something has changed in between: a
/// role, the members or a stretch. `turning_point` is one more time that counts as a change.
pub(super) fn take_samples(
    history: &History<'_>,
    period: Period,
    turning_point: Time,
    stretches: &Stretches<'_>,
    mut ways_at: impl FnMut(Time) -> Ways,
) -> Vec<Sample> {
    let mut samples: Vec<Sample> = Vec::with_capacity(SAMPLES as usize);
    let mut valid_until = period.from;

    for at in period.moments(SAMPLES) {
        let ways = match samples.last() {
            Some(previous) if at < valid_until => previous.ways.clone(),
            _ => {
                valid_until = next_change(history, stretches, turning_point, at);
                ways_at(at)
            }
        };
        samples.push(Sample { at, ways });
    }
    samples
}

/// The first time after `at` at which a role or the members change, a stretch begins or ends, or the turning
/// point comes.
fn next_change(history: &History<'_>, stretches: &Stretches<'_>, turning_point: Time, at: Time) -> Time {
    let edges = stretches.all().flat_map(|piece| [piece.stretch.from, piece.stretch.to]);
    let later_edges = edges.chain([turning_point]).filter(|edge| *edge > at);
    later_edges.fold(history.next_change(at), Time::min)
}

/// For each sample, the ways that are blamed for its time: its own if they are blocked, or else earlier ones.
/// `earlier` are the last blocked ways before the first sample.
///
/// Write a sample as `C` if a cut blocks it and as `.` if nothing does, and write `earlier` as `E`.
///
/// While clients wait, `.CC....` becomes `ECCCCCC`: they back off because of the last hindrance.
///
/// In an election it becomes `ECCCCEE`: the cut is blamed for at most as long again as it lasted, since the
/// timers have to run in any case. A lag has the same limit if `earlier` is blocked, since the member has to
/// make up for all that it has missed since then.
pub(super) fn carry_forward(samples: &[Sample], earlier: &Ways, awaited: Awaited) -> Vec<Ways> {
    let is_lag = matches!(awaited, Awaited::Entries(_));
    let is_limited = awaited == Awaited::Votes || (is_lag && earlier.are_blocked());

    let mut answering = Vec::with_capacity(samples.len());
    let mut last = earlier;
    // For how many more unhindered samples the last hindrance answers.
    let mut credit = 0_u32;
    for Sample { ways, .. } in samples {
        if ways.are_blocked() {
            // In a lag, a new hindrance does not inherit the credit of another one.
            let is_new = !ways.sources().intersects(last.sources());
            credit = if is_lag && is_new { 1 } else { credit + 1 };
            last = ways;
        } else if credit > 0 {
            credit -= 1;
        } else if is_limited {
            last = earlier;
        }
        answering.push(last.clone());
    }
    answering
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blame::fixtures::{FinishedRun, link, ms, period, stretch};
    use squall_core::ids::NodeId;
    use squall_core::trace::Origin;
    use squall_judges::measure::ledger::Grip;

    /// Carries samples forward that are written one character each: the number of the source that blocks the
    /// way, or a dot if the way is clear.
    fn carried(earlier: char, samples: &str, awaited: Awaited) -> String {
        let read = |sign: char| {
            sign.to_digit(10).map_or_else(Ways::clear, |number| Ways::one(Sources::single(number as usize)))
        };
        let write =
            |ways: &Ways| ways.sources().numbers().next().map_or(".".into(), |number| number.to_string());

        let samples: Vec<Sample> =
            samples.chars().map(|sign| Sample { at: Time::ZERO, ways: read(sign) }).collect();
        carry_forward(&samples, &read(earlier), awaited).iter().map(write).collect()
    }

    #[test]
    fn the_wait_of_clients_goes_to_the_last_hindrance() {
        assert_eq!(carried('0', ".1....", Awaited::Operation(NodeId(1))), "011111");
    }

    #[test]
    fn a_hindrance_of_an_election_answers_for_as_long_again_as_it_lasted() {
        assert_eq!(carried('0', ".11....", Awaited::Votes), "0111100");
        assert_eq!(carried('0', "112....", Awaited::Votes), "1122220");
    }

    #[test]
    fn a_lag_falls_back_on_what_began_it() {
        let lag = Awaited::Entries(NodeId(1));
        assert_eq!(carried('0', "112....", lag), "1122000");
        assert_eq!(carried('.', "112....", lag), "1122222");
    }

    #[test]
    fn the_ways_are_looked_for_again_only_after_a_change() {
        let run =
            FinishedRun::new(3, &[stretch(Origin::Fault(0), Grip::Blocks, link(1, 2), period(50, 100))]);
        let history = run.history();
        let outage = period(0, 240);
        let stretches = Stretches::without_client_waits(&history, outage);

        let mut looks = Vec::new();
        let samples = take_samples(&history, outage, ms(200), &stretches, |at| {
            looks.push(at);
            Ways::NONE
        });
        assert_eq!(samples.len() as u64, SAMPLES);
        assert_eq!(looks, [ms(5), ms(55), ms(105), ms(205)]);
    }
}

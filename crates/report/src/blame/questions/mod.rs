//! Asks of each outage, lag and slow period what was awaited, and what hindered it.
//!
//! A submodule for each kind of period puts the [`Question`], and says how to find the *ways* in which the
//! awaited thing could have come at one moment. Each way is the set of faults and settings, the *sources*,
//! that stood in it. The ways are *blocked* if a source stands in each.
//!
//! This file answers all questions alike.

mod lag;
mod next_leader;
mod no_leader;
mod no_service;

pub(super) use lag::lag_as_evidence;
pub(super) use no_service::Service;

use super::evidence::{Evidence, EvidenceRef};
use super::inquiry::Inquiry;
use super::moment::{Moment, Strictness};
use super::outage::Outage;
use super::period::{Period, divide, half};
use super::sampling::{SAMPLES, Sample, carry_forward, take_samples};
use super::sources::Sources;
use super::stretches::Stretches;
use super::succession::Succession;
use super::waits::Wait;
use super::ways::Ways;
use super::{Awaited, Blame};
use squall_core::time::{Duration, Time};
use squall_core::trace::Channel;

/// Maximum number of damaged logs that a lenient look takes into account: those that were damaged last.
const MAX_DAMAGED_LOGS: usize = 24;

/// What is known of the time before a period.
#[derive(Clone, Copy)]
pub(super) struct Past<'a> {
    /// The outages before it, in order.
    pub(super) outages: &'a [Outage],
    /// The members that were behind at any time of the run, and why.
    pub(super) lags: &'a [Evidence],
}

impl Past<'_> {
    /// For a question that does not depend on other periods.
    const NONE: Self = Self { outages: &[], lags: &[] };

    /// A way for each source that hindered something in the last outage. No way if that outage ended more
    /// than `max_gap` before `now`.
    fn ways_of_last_outage(self, inquiry: &Inquiry<'_>, now: Time, max_gap: Duration) -> Ways {
        let Some(outage @ Outage { blame, .. }) = self.outages.last() else { return Ways::NONE };
        if now.since(outage.end()) > max_gap {
            return Ways::NONE;
        }

        let mut ways = Ways::NONE;
        for share in blame.shares.iter().filter(|share| share.time > Duration::ZERO) {
            ways.add(inquiry.admit_share(share));
        }
        ways
    }
}

/// One period, and what is known about it before its moments are looked at.
struct Question<'a> {
    inquiry: &'a Inquiry<'a>,
    awaited: Awaited,
    period: Period,
    past: Past<'a>,
    /// The stretches of time in which a source hindered something that may matter.
    stretches: Stretches<'a>,
    /// What began the period, such as the crash of the leader.
    triggers: Vec<Ways>,
    /// The last blocked ways before the period; no way if there were none.
    earlier: Ways,
    /// A time from which something else is awaited, such as votes from the first candidacy on. No sample from
    /// before it may be reused after it.
    turning_point: Time,
    /// For how long timers and clients usually take while nothing is in the way.
    usual_wait: Duration,
    /// The evidence that the software itself waited, if there is any.
    software_wait: Option<Wait>,
    /// Finds the settings that cost time although they block nothing, such as the distance between voters. It
    /// is called only for moments that are not blocked.
    costly_settings: &'a dyn Fn(&Moment<'_>) -> Ways,
    /// Whether it may matter which node led.
    depends_on_leader: bool,
}

impl Question<'_> {
    /// Looks at the moments of the period, and blames what stood in the ways for long enough. `ways_at` finds
    /// the ways at one moment.
    fn answer(mut self, mut ways_at: impl FnMut(&Moment<'_>) -> Ways) -> Blame {
        // First look only for what hinders the very messages that are awaited.
        self.add_lagging_members();
        let history = self.inquiry.history;
        let mut samples = take_samples(history, self.period, self.turning_point, &self.stretches, |at| {
            self.look_at(at, Strictness::Strict, &mut ways_at)
        });

        // If that explains too little, look again at the unhindered moments for all that may hinder.
        if self.is_unexplained(&samples) {
            self.add_damaged_logs();
            for sample in samples.iter_mut().filter(|sample| !sample.ways.are_blocked()) {
                sample.ways = self.look_at(sample.at, Strictness::Lenient, &mut ways_at);
            }
        }

        // `answering` has, for each sample, the ways that are blamed for its time. An unhindered sample is
        // blamed on an earlier hindrance. If there are still too many such samples, and the software is not
        // at fault, they are also blamed on the settings that only cost time.
        let mut answering = carry_forward(&samples, &self.earlier, self.awaited);
        if self.is_unexplained(&samples) && self.software_wait.is_none() {
            self.add_costly_settings(&samples, &mut answering);
        }

        let blamed = self.blamed_sources(&answering);
        let unhindered = self.unhindered_time(&samples);
        Blame {
            awaited: self.awaited,
            shares: self.inquiry.shares(blamed, &self.triggers, &answering, self.period),
            unhindered,
            has_waited: self.software_wait.is_some(),
            wait: self.software_wait,
            is_overdue: unhindered > self.usual_wait,
        }
    }

    /// Lets the members that were behind during the period count as hindrances.
    fn add_lagging_members(&mut self) {
        for lag in self.past.lags {
            if Period::new(lag.stretch.from, lag.stretch.to).touches(self.period) {
                self.stretches.listed.push(lag.borrowed());
            }
        }
    }

    /// Lets the logs that faults have damaged by the end of the period count as hindrances.
    fn add_damaged_logs(&mut self) {
        let marks = self.inquiry.history.marks(Period::until(self.period.to));
        let damage = marks.filter(|mark| matches!(mark.channel, Channel::Log(_)));
        self.stretches.listed.extend(damage.take(MAX_DAMAGED_LOGS).map(EvidenceRef::direct));
    }

    /// The ways at this time. If nothing can be in the way, it skips the search and returns no way.
    fn look_at(&self, at: Time, strictness: Strictness, ways_at: impl FnOnce(&Moment<'_>) -> Ways) -> Ways {
        // Some settings hinder without leaving a stretch: clients that may ask only a follower, a node's own
        // timeout, priorities.
        let plan = self.inquiry.history.plan;
        let has_own_settings = !plan.groups().is_empty()
            || !plan.cluster.overrides.is_empty()
            || !plan.cluster.priorities.is_empty();

        // A lenient look also counts stretches that are over.
        let has_stretches = match strictness {
            Strictness::Strict => self.stretches.any_in_force(at),
            Strictness::Lenient => self.stretches.all().next().is_some(),
        };

        if has_own_settings || has_stretches {
            self.inquiry.look_at(at, &self.stretches, strictness, ways_at)
        } else {
            Ways::NONE
        }
    }

    /// Whether nothing was in the way for most of the period, and timers and clients don't explain that.
    fn is_unexplained(&self, samples: &[Sample]) -> bool {
        let clear_time = self.clear_time(samples);
        if clear_time <= half(self.period.length()) {
            return false;
        }

        // An election always waits for timers. Any other wait is usual only after a hindrance.
        let may_be_usual = self.awaited == Awaited::Votes || self.earlier.are_blocked();
        !may_be_usual || clear_time > self.usual_wait
    }

    /// The part of the period in which the ways were not blocked: a quarter of it for 6 of 24 samples.
    fn clear_time(&self, samples: &[Sample]) -> Duration {
        let clear_samples = samples.iter().filter(|sample| !sample.ways.are_blocked()).count();
        divide(self.period.length(), SAMPLES).saturating_mul(clear_samples as u64)
    }

    /// For each sample that is not blocked, adds the settings that only cost time to the ways that answer for
    /// that sample.
    fn add_costly_settings(&self, samples: &[Sample], answering: &mut [Ways]) {
        assert_eq!(samples.len(), answering.len(), "each sample has its answering ways");

        for (sample, ways) in samples.iter().zip(answering) {
            if !sample.ways.are_blocked() {
                let costly = self.inquiry.look_at(
                    sample.at,
                    &self.stretches,
                    Strictness::Strict,
                    self.costly_settings,
                );
                ways.add_all(&costly.only_if_blocked());
            }
        }
    }

    /// The sources to blame: a few that explain the triggers and the `answering` ways of the samples, and the
    /// faults that let these do harm. Examples of the latter are the handover to a node whose disk then
    /// stalled, and the restart of a node whose disk had rotted.
    fn blamed_sources(&self, answering: &[Ways]) -> Sources {
        let mut chosen = self.inquiry.choose(&self.triggers, answering);

        if self.depends_on_leader && !chosen.is_empty() {
            let succession = Succession {
                inquiry: self.inquiry,
                period: self.period,
                stretches: &self.stretches,
                earlier_outages: self.past.outages,
            };
            chosen |= succession.faults_that_set_the_stage(chosen, self.awaited);
        }

        chosen | self.inquiry.restarts_that_exposed(chosen)
    }

    /// For how long nothing was dropped or held up.
    fn unhindered_time(&self, samples: &[Sample]) -> Duration {
        // The times of the samples are rounded down, so they may add up to less than the period.
        let was_hindered = samples.iter().any(|sample| sample.ways.are_blocked());
        let sampled = if was_hindered { self.clear_time(samples) } else { self.period.length() };

        // The samples may have counted a member's lag as a hindrance, although the software caused it.
        self.software_wait.map_or(sampled, |wait| sampled.max(wait.length))
    }
}

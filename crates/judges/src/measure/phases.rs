//! Divides the outages of clients into phases, by what the cluster did meanwhile. Each phase gets its own
//! blame.
//!
//! The phases without a leader are the elections. This module finds those under a leader: in a *standstill*
//! it committed nothing, and in the rest it committed in vain.

use super::elections::Election;
use super::service::{Account, ClientOutage, NOTICEABLE_WAIT, Window};
use super::standstills::Standstill;
use squall_core::collections::SharedSort;
use squall_core::time::Duration;
use std::cell::LazyCell;

/// A time beside standstills is a phase if it takes one part in this many of the outage under its leader.
const NOTABLE_PART: u64 = 5;

/// A period in which a leader served nobody.
#[derive(Clone, Copy, Debug)]
pub struct LedPhase {
    /// Its period, and the state of the leader.
    pub stall: Standstill,
    /// Whether the leader went on committing.
    pub has_committed: bool,
}

/// What the cluster did in a run. Both lists are in order of time.
pub(crate) struct Disruptions<'a> {
    pub(crate) elections: &'a [Election],
    pub(crate) standstills: &'a [Standstill],
    /// A standstill above this length is a phase of its own, even if clients had no outage.
    pub(crate) long_standstill: Duration,
}

impl Disruptions<'_> {
    /// The phases under a leader, in order of time.
    pub(crate) fn led_phases(&self, account: &Account<'_>) -> Vec<LedPhase> {
        let window = |(from, to)| Window { from, to };
        let leaderless: Vec<Window> = self.elections.iter().map(Election::period).map(window).collect();
        let standing: Vec<Window> = self.standstills.iter().map(Standstill::period).map(window).collect();
        let outages = account.outages();

        let mut all = Vec::new();
        for outage in &outages {
            let led = outside(outage.window(), &leaderless);
            let mut phases: Vec<_> =
                led.into_iter().flat_map(|led| self.divide(led, &standing, outage)).collect();

            let longest = phases.iter().copied().max_by_key(|phase| phase.stall.length());
            phases.retain(|phase| {
                let is_pause = phase.has_committed && !account.was_asked(window(phase.stall.period()));
                phase.stall.length() > NOTICEABLE_WAIT && !is_pause
            });
            if phases.is_empty() && overlaps(outage.window(), &leaderless).next().is_none() {
                phases.extend(longest);
            }
            all.append(&mut phases);
        }

        // Other standstills only made clients slower, which deserves a reason too.
        let outages: Vec<Window> = outages.iter().map(ClientOutage::window).collect();
        let has_stuck_clients = LazyCell::new(|| account.has_left_clients_behind());
        for &stall in self.standstills.iter().filter(|stall| stall.length() > self.long_standstill) {
            // A leader has nothing to commit while only clients ask that can't reach it.
            let is_pause = || !stall.is_stuck && *has_stuck_clients;
            if overlaps(window(stall.period()), &outages).next().is_none() && !is_pause() {
                all.push(LedPhase { stall, has_committed: false });
            }
        }

        all.sort_shared_by_key(|phase| phase.stall.from);
        all
    }

    /// Divides a part of an outage with a leader. `standing` has the periods of all standstills.
    fn divide(&self, led: Window, standing: &[Window], outage: &ClientOutage) -> Vec<LedPhase> {
        let mut phases = Vec::new();
        let mut covered = Vec::new();
        for (index, part) in overlaps(led, standing) {
            // The short pauses between the commits of a slow leader are no phases.
            let stall = self.standstills[index];
            if stall.length() > self.long_standstill || part.length().saturating_mul(2) > led.length() {
                phases.push(LedPhase {
                    stall: Standstill { from: part.from, to: part.to, ..stall },
                    has_committed: false,
                });
                covered.push(part);
            }
        }

        // Only commits keep the rest from being a standstill, unless reads succeeded.
        let is_notable = |rest: &Window| rest.length().saturating_mul(NOTABLE_PART) >= led.length();
        for Window { from, to } in outside(led, &covered).into_iter().filter(is_notable) {
            let stall = Standstill { from, to, is_stuck: false, uncommitted: 0, was_busy: false };
            phases.push(LedPhase { stall, has_committed: !outage.served_reads });
        }
        phases
    }
}

/// The parts of a period that lie in one of the `others`, each with the index of that one.
fn overlaps(period: Window, others: &[Window]) -> impl Iterator<Item = (usize, Window)> {
    let first = others.partition_point(|other| other.to <= period.from);
    (first..others.len()).map_while(move |index| Some((index, others[index].within(period)?)))
}

/// The parts of a period that lie in none of the `others`.
fn outside(period: Window, others: &[Window]) -> Vec<Window> {
    let mut parts = Vec::new();
    let mut from = period.from;
    for (_, overlap) in overlaps(period, others) {
        parts.push(Window { from, to: overlap.from });
        from = overlap.to;
    }
    parts.push(Window { from, to: period.to });
    parts.retain(|part| part.from < part.to);
    parts
}

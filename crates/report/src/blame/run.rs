//! Goes through the lags, outages and slow periods of a run, and gives each its blame and its reason.
//!
//! The order matters. Lags come first, because a member that is behind can hold up a commit or an election.
//! Outages follow in order of time, because an outage may be the aftermath of the one before it.

use super::Blame;
use super::evidence::Evidence;
use super::history::History;
use super::lag::Lag;
use super::outage::Outage;
use super::period::Period;
use super::questions::{self, Past, Service};
use super::slow_period::SlowPeriod;
use squall_core::ids::{ClientId, NodeId};
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_core::trace::ActionKind;
use squall_judges::measure::adapter_omissions::Omission;
use squall_judges::measure::lags::LagSpan;
use squall_judges::measure::phases::LedPhase;
use squall_judges::{Election, FaultSpan, Leadership, Metrics, Standstill};

/// The outages, lags and slow periods of a run, each with its blame.
#[derive(Debug, Default)]
pub(crate) struct Blamed {
    pub(crate) outages: Vec<Outage>,
    pub(crate) lags: Vec<Lag>,
    pub(crate) slow_periods: Vec<SlowPeriod>,
}

/// The figures of a run from which blame is found.
pub(crate) struct Run<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) metrics: &'a Metrics,
    pub(crate) faults: &'a [FaultSpan],
    /// The periods without an effective leader, in order of time.
    pub(crate) elections: &'a [Election],
    /// The periods with an effective leader, in order of time.
    pub(crate) leaderships: &'a [Leadership],
    /// What the adapter of the software never does, such as reporting which entries it has applied.
    pub(crate) omissions: Vec<Omission>,
    pub(crate) end: Time,
}

impl Run<'_> {
    /// All outages, lags and slow periods, each kind in the order in which they began.
    pub(crate) fn blamed(&self) -> Blamed {
        let history = History::new(self.plan, self.metrics, self.faults, self.leaderships);

        let (mut lags, mut lag_evidence) = (Vec::new(), Vec::new());
        for span in self.lag_spans() {
            let blame = history.blame_lag(&span, self.end);
            lag_evidence.extend(questions::lag_as_evidence(&span, &blame));
            lags.push(Lag::new(&span, history.why_behind(&span, &blame), blame));
        }

        let outages = self.outages(&history, &lag_evidence);
        let slow_periods = self.slow_periods(&history, Past { outages: &outages, lags: &lag_evidence });
        Blamed { outages, lags, slow_periods }
    }

    /// The periods in which members lagged.
    pub(crate) fn lag_spans(&self) -> Vec<LagSpan> {
        let mut spans = self.metrics.lags(self.end);
        spans.retain(|span| !self.only_seems_to_lag(span));
        spans
    }

    /// Whether a node only seems to lag, because it leads a cluster of its own.
    ///
    /// The fault `ForceVoters` can split a node off as a new cluster. The old cluster may have committed more
    /// entries, but the node is not waiting for these.
    fn only_seems_to_lag(&self, lag: &LagSpan) -> bool {
        let was_hit_by =
            |action| self.faults.iter().any(|fault| fault.action == action && fault.nodes.contains(lag.node));
        if !was_hit_by(ActionKind::ForceVoters) {
            return false;
        }

        // With a stalled or slow state machine even a leader lags: it falls behind its own commits.
        if was_hit_by(ActionKind::ApplyStall) || was_hit_by(ActionKind::SlowStateMachine) {
            return false;
        }

        self.leaderships.iter().any(|leadership| {
            let overlaps_lag = leadership.to >= lag.from && lag.to.is_none_or(|to| leadership.from <= to);
            leadership.leader == lag.node && overlaps_lag
        })
    }

    /// The outages with and without a leader in order of time, each with its blame. `lags` is the evidence
    /// that members were behind.
    fn outages(&self, history: &History<'_>, lags: &[Evidence]) -> Vec<Outage> {
        let clients: Vec<ClientId> = (1..=history.client_count()).map(ClientId).collect();
        let mut led = self.metrics.led_phases(self.elections, self.end).into_iter().peekable();

        let mut outages = Vec::new();
        for (place, election) in self.elections.iter().enumerate() {
            let past = Past { outages: &outages, lags };
            outages.push(self.outage_without_leader(history, election, past));

            // Take the phases under a leader that began before the next election.
            let Some((elected, _)) = election.leader else { continue };
            let next_election = self.elections.get(place + 1);
            let comes_first = |stall: &Standstill| next_election.is_none_or(|next| stall.from < next.from);
            while let Some(LedPhase { stall, has_committed }) = led.next_if(|phase| comes_first(&phase.stall))
            {
                // A leader can follow another one without a gap, and so without an election in the list.
                let leader = history.last_leader(stall.from).unwrap_or(elected);
                let service = Service::during(&stall, has_committed);
                let past = Past { outages: &outages, lags };
                outages.push(self.outage_under_leader(history, &stall, leader, service, &clients, past));
            }
        }
        outages
    }

    /// The outage that lasted until this election was over.
    fn outage_without_leader(&self, history: &History<'_>, election: &Election, past: Past<'_>) -> Outage {
        let blame = history.blame_no_leader(election, past);
        let why = history.why_no_leader(election, &blame);
        let place = past.outages.len();
        let outage = Outage { place, from: election.from, length: election.vacant, leader: None, why, blame };
        self.unless_adapter_is_at_fault(outage)
    }

    /// The outage in which `leader` served none of the `clients`.
    fn outage_under_leader(
        &self,
        history: &History<'_>,
        stall: &Standstill,
        leader: NodeId,
        service: Service,
        clients: &[ClientId],
        past: Past<'_>,
    ) -> Outage {
        // More requests would not help a leader that can't commit those it has, so its clients don't matter.
        let clients = if stall.is_stuck { &[] } else { clients };

        let blame = history.blame_no_service(leader, service, clients, stall.period().into(), past);
        let why = history.why_no_service(leader, service, stall, &blame);
        let place = past.outages.len();
        let outage =
            Outage { place, from: stall.from, length: stall.length(), leader: Some(leader), why, blame };
        self.unless_adapter_is_at_fault(outage)
    }

    /// Returns an outage as it is, unless an omission of the adapter explains the outage
    /// better. Then the omission becomes the reason, and only the software is blamed.
    fn unless_adapter_is_at_fault(&self, outage: Outage) -> Outage {
        let has_leader = outage.leader.is_some();
        let has_fault = outage.blame.main_fault().is_some();
        let omission = self.omissions.iter().rfind(|omission| omission.explains(has_leader, has_fault));
        let Some(omission) = omission else { return outage };

        let blame = Blame { shares: Vec::new(), unhindered: outage.length, has_waited: true, ..outage.blame };
        Outage { why: omission.what().into(), blame, ..outage }
    }

    /// The periods outside all outages in which operations kept failing. `whole_run` has all outages and
    /// lags.
    fn slow_periods(&self, history: &History<'_>, whole_run: Past<'_>) -> Vec<SlowPeriod> {
        let outages = whole_run.outages;
        let outage_times: Vec<_> = outages.iter().map(|outage| (outage.from, outage.end())).collect();

        let mut slow_periods = Vec::new();
        for failing in self.metrics.account(self.end).failures_outside(&outage_times) {
            // Take the leader at its beginning, or the one at its end if nobody had led by then.
            let Some(leader_at_end) = history.last_leader(failing.to) else { continue };
            let leader = history.last_leader(failing.from).unwrap_or(leader_at_end);

            let ended_before = outages.partition_point(|outage| outage.end() <= failing.from);
            let past = Past { outages: &outages[..ended_before], ..whole_run };
            let period = Period::new(failing.from, failing.to);

            let blame = history.blame_no_service(leader, Service::Late, &failing.clients, period, past);
            let why = history.why_slow(&failing.clients, &blame);
            slow_periods.push(SlowPeriod::new(failing, why, blame));
        }
        slow_periods
    }
}

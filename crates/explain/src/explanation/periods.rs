//! The outages, lags and slow periods of a run, in one form.

use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_judges::Election;
use squall_report::{Blame, Report, Suspect};

/// The kinds of periods.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Lag(NodeId),
    Slow,
    Outage,
}

/// An outage, a lag or a slow period.
#[derive(Clone, Copy, Debug)]
pub(super) struct Period<'a> {
    pub(super) kind: Kind,
    /// Its place in the report's list of outages, lags or slow periods.
    pub(super) place: usize,
    pub(super) from: Time,
    pub(super) to: Time,
    pub(super) why: Option<&'a str>,
    pub(super) blame: &'a Blame,
    /// For an outage without a leader, its election.
    pub(super) election: Option<&'a Election>,
}

impl Period<'_> {
    pub(super) const fn length(&self) -> Duration {
        self.to.since(self.from)
    }

    /// Its number as people count, from 1.
    pub(super) const fn number(&self) -> usize {
        self.place + 1
    }

    /// What tells it from all other periods of the run.
    pub(super) const fn id(&self) -> (Kind, usize) {
        (self.kind, self.place)
    }

    /// The member that lagged; none for the periods that clients feel.
    pub(super) const fn laggard(&self) -> Option<NodeId> {
        if let Kind::Lag(node) = self.kind { Some(node) } else { None }
    }
}

/// The outages of a run, then its slow periods, then its lags; each kind in the order of the report.
pub(super) fn all(report: &Report) -> Vec<Period<'_>> {
    // The report has an election for each outage without a leader, in the same order.
    let mut elections = report.elections.iter();
    let outages = report.outages.iter().map(|outage| Period {
        kind: Kind::Outage,
        place: outage.place,
        from: outage.from,
        to: outage.from + outage.length,
        why: Some(&outage.why),
        blame: &outage.blame,
        election: if outage.leader.is_none() { elections.next() } else { None },
    });

    let slow = report.slow_periods.iter().enumerate().map(|(place, slow)| Period {
        kind: Kind::Slow,
        place,
        from: slow.from,
        to: slow.to,
        why: Some(&slow.why),
        blame: &slow.blame,
        election: None,
    });

    let lags = report.lags.iter().enumerate().map(|(place, lag)| Period {
        kind: Kind::Lag(lag.node),
        place,
        from: lag.from,
        to: lag.to.unwrap_or(Time::ZERO + report.simulated),
        why: lag.why.as_deref(),
        blame: &lag.blame,
        election: None,
    });

    outages.chain(slow).chain(lags).collect()
}

/// The sum of the lengths of these periods.
pub(super) fn total<'a, 'r: 'a>(periods: impl IntoIterator<Item = &'a Period<'r>>) -> Duration {
    periods.into_iter().fold(Duration::ZERO, |sum, period| sum + period.length())
}

/// The faults that are blamed for these periods, each once, from the first time at which it mattered.
pub(super) fn suspects<'a, 'r: 'a>(periods: impl IntoIterator<Item = &'a Period<'r>>) -> Vec<Suspect> {
    let mut all: Vec<Suspect> = Vec::new();
    for fault in periods.into_iter().flat_map(|period| period.blame.faults()) {
        match all.iter_mut().find(|known| known.source == fault.source) {
            Some(known) => known.from = known.from.min(fault.from),
            None => all.push(fault.clone()),
        }
    }
    all
}

/// For how long clients may feel an outage after its end: they wait for an answer, and then back off.
pub(super) fn aftermath(plan: &Plan) -> Duration {
    plan.clients
        .as_ref()
        .map_or(Duration::ZERO, |clients| clients.timeout.saturating_add(clients.backoff.cap))
}

//! Keeps long timers from easing a goal that limits a share, such as an `Availability`.
//!
//! Longer timers get longer faults and runs, which spread a loss more thinly. So a share also has to hold in
//! periods whose length follows from the scenario's goal, and not from its cluster.

use squall_core::plan::{End, Expectation, Fault, Plan, Span, Start};
use squall_core::time::{Duration, Time};

/// Drawn faults last as long as the one that a share is about, but no longer than this for its sake.
const LONGEST_FAULT: Duration = Duration::from_secs(60);

/// The length of these periods, by what a share is about.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct SharePeriods {
    pub(crate) of_run: Duration,
    pub(crate) of_fault: Duration,
    pub(crate) after_faults: Duration,
}

impl SharePeriods {
    /// No time is longer, so none is judged in parts.
    pub(crate) const ENDLESS: Self = {
        let endless = Duration::from_nanos(u64::MAX);
        Self { of_run: endless, of_fault: endless, after_faults: endless }
    };

    /// The lengths that these `shares` have in their own scenario.
    pub(crate) fn stated(shares: impl Iterator<Item = Expectation>, plan: &Plan) -> Self {
        let end = Time::ZERO + plan.duration;
        let settled = plan.settle.map_or(end, |settle| settle.from);

        let none = Self::default();
        let of_span = |span: Span| match span {
            Span::Run => Self { of_run: end.since(plan.clients_start()), ..none },
            Span::Between(from, to) => Self { of_run: to.since(from), ..none },
            Span::Settle => Self { after_faults: end.since(settled), ..none },
            Span::Fault(place) => {
                let length = length_of(&plan.faults[place as usize], settled);
                Self { of_fault: length.min(LONGEST_FAULT), ..none }
            }
        };
        shares.filter_map(span_of).map(of_span).fold(none, Self::covering)
    }

    /// The longer one of each.
    pub(crate) fn covering(self, other: Self) -> Self {
        Self {
            of_run: self.of_run.max(other.of_run),
            of_fault: self.of_fault.max(other.of_fault),
            after_faults: self.after_faults.max(other.after_faults),
        }
    }

    /// The length for an expectation as the scenario states it.
    pub(crate) fn of(self, expectation: Expectation) -> Duration {
        match span_of(expectation) {
            Some(Span::Fault(_)) => self.of_fault,
            Some(Span::Settle) => self.after_faults,
            Some(Span::Run | Span::Between(..)) | None => self.of_run,
        }
    }
}

/// An expectation about this span, if it is about any.
pub(crate) fn during(span: Span, mut expectation: Expectation) -> Expectation {
    if let Some(own) = expectation.span_mut() {
        *own = span;
    }
    expectation
}

pub(crate) fn span_of(mut expectation: Expectation) -> Option<Span> {
    expectation.span_mut().copied()
}

/// The longest that a fault can last, if all are over once the run has `settled`.
fn length_of(fault: &Fault, settled: Time) -> Duration {
    let start = if let Start::At(time) = fault.start { time } else { Time::ZERO };
    let end = match fault.end {
        End::For(length) => start + length,
        End::Until(time) => time,
        End::Never | End::When(_) => settled,
    };
    end.min(settled).since(start)
}

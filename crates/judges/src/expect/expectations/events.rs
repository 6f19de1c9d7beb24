//! Events and terms: whether and how often they came.

use super::event_stream::{Happening, What};
use super::limits::Limits;
use super::moments::Moments;
use super::shortfall::Shortfall;
use super::words::times;
use super::{Judged, Miss, Run, held_if};
use squall_core::ids::Term;
use squall_core::plan::{Event, Span};
use squall_core::time::Time;

/// How often something happened, and when first.
#[derive(Clone, Debug, Default)]
pub(super) struct Seen {
    pub(super) count: u64,
    pub(super) first: Option<Happening>,
    last: Time,
}

impl Seen {
    pub(super) fn add(&mut self, happening: &Happening) {
        self.count += 1;
        self.first.get_or_insert(*happening);
        self.last = self.last.max(happening.time);
    }
}

/// Looks out for an event.
#[derive(Clone, Debug)]
pub(super) struct Sighted {
    /// Whether it is wanted, or ruled out.
    wanted: bool,
    event: Event,
    seen: Seen,
}

impl Sighted {
    pub(super) fn new(wanted: bool, event: Event) -> Self {
        Self { wanted, event, seen: Seen::default() }
    }

    pub(super) fn take(&mut self, happening: &Happening) {
        if happening.what == What::Event(self.event) {
            self.seen.add(happening);
        }
    }

    pub(super) fn judge(&self) -> Judged {
        let why = match self.seen.first {
            None => "it never happened".into(),
            Some(first) => format!("{}, first {first}", times(self.seen.count)),
        };
        held_if(self.seen.first.is_some() == self.wanted, why)
    }

    /// Once is enough for an event that is ruled out, so there is no amount.
    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        self.seen.first.map(|first| Shortfall::at(first.time)).or_else(|| Shortfall::absence(Span::Run, run))
    }
}

/// Counts an event in a span.
#[derive(Clone, Debug)]
pub(super) struct Count {
    event: Event,
    limits: Limits<u64>,
    seen: Seen,
}

impl Count {
    pub(super) fn new(event: Event, limits: Limits<u64>) -> Self {
        Self { event, limits, seen: Seen::default() }
    }

    pub(super) fn take(&mut self, happening: &Happening, moments: &Moments) {
        if happening.what == What::Event(self.event) && moments.contains(self.limits.during, happening.time) {
            self.seen.add(happening);
        }
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let span = run.moments.lasted(self.limits.during, run.end)?;
        let why = match self.seen.first {
            None => format!("it never happened {span}"),
            Some(first) => format!("{} {span}, first {first}", times(self.seen.count)),
        };
        self.limits.judge(self.seen.count, why)
    }

    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let shortfall = if self.limits.is_too_little(self.seen.count) {
            Shortfall::absence(self.limits.during, run)?
        } else {
            Shortfall::between(self.seen.first?.time, self.seen.last)
        };
        Some(shortfall.by(self.seen.count))
    }
}

/// Looks out for terms above a bound.
#[derive(Clone, Debug)]
pub(super) struct Terms {
    at_most: Term,
    highest: Option<(Term, Happening)>,
    /// The first one above the bound.
    above: Option<(Term, Happening)>,
}

impl Terms {
    pub(super) fn new(at_most: u64) -> Self {
        Self { at_most: Term(at_most), highest: None, above: None }
    }

    pub(super) fn take(&mut self, happening: &Happening) {
        let What::Term(term) = happening.what else { return };
        self.highest = Some((term, *happening));
        if term > self.at_most {
            self.above.get_or_insert((term, *happening));
        }
    }

    pub(super) fn judge(&self) -> Judged {
        let Some((term, reached)) = self.highest else {
            return Err(Miss::Vacuous("no node was in any term".into()));
        };
        let highest = format!("the highest was term {term}, reached by {reached}");
        match self.above {
            Some((above, first)) if above < term => {
                Err(Miss::Failed(format!("term {above} was reached by {first}; {highest}")))
            }
            above => held_if(above.is_none(), highest),
        }
    }

    pub(super) fn shortfall(&self) -> Option<Shortfall> {
        let ((_, first), (highest, last)) = (self.above?, self.highest?);
        Some(Shortfall::between(first.time, last.time).by(highest.0))
    }
}

//! The longest time within a span in which clients wanted service and got none.

use super::limits::Limits;
use super::shortfall::Shortfall;
use super::{Judged, Miss, Run};
use crate::measure::service::{Kind, Window};
use squall_core::time::Duration;

#[derive(Clone, Debug)]
pub(super) struct Downtime {
    limits: Limits<Duration>,
    kind: Kind,
}

impl Downtime {
    pub(super) const fn new(limits: Limits<Duration>, counts_only_writes: bool) -> Self {
        Self { limits, kind: if counts_only_writes { Kind::Writes } else { Kind::All } }
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let span = run.moments.lasted(self.limits.during, run.end)?;
        let (who, service) = match self.kind {
            Kind::All => ("client", "service"),
            Kind::Writes => ("write", "a successful write"),
        };
        let Some(wait) = run.operations().longest_wait(self.kind, span.window()) else {
            return Err(Miss::Vacuous(format!("no {who} waited {span}")));
        };

        let (length, from) = (wait.window.length(), wait.window.from);
        let why = format!("the longest time without {service} was {length}, from {from} on");
        let why = self.limits.judge(length, why)?;
        Ok(match self.hidden_wait(run) {
            Some(writes) => {
                format!("{why}; writes waited for {writes}. To limit that wait, add `of: Writes`")
            }
            None => why,
        })
    }

    /// The longest wait of writes, if it is above the limit and reads count too.
    pub(super) fn hidden_wait(&self, run: &Run<'_>) -> Option<Duration> {
        let limit = self.limits.at_most.filter(|_| self.kind == Kind::All)?;
        let period = run.moments.lasted(self.limits.during, run.end).ok()?.window();
        if run.end.since(period.from) <= limit {
            return None;
        }
        let longest = run.operations().longest_wait(Kind::Writes, period)?.window.length();
        (longest > limit).then_some(longest)
    }

    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let period = run.moments.lasted(self.limits.during, run.end).ok()?.window();
        let wait = run.operations().longest_wait(self.kind, period)?;
        let Window { from, to } = wait.window;
        let shortfall = if self.limits.is_too_little(wait.window.length()) {
            Shortfall::absence(self.limits.during, run)?
        } else {
            Shortfall::between(from, to).lasting(wait.is_lasting)
        };
        Some(shortfall.by(wait.window.length().nanos()))
    }
}

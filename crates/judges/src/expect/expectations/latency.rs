//! A percentile of the latency of the operations that begin in a span, or that stuck clients could not begin.

use super::limits::Limits;
use super::shortfall::{Shortfall, millionths};
use super::{Judged, Miss, Run};
use crate::measure::service::Operation;
use crate::words::format::{count, counted};
use squall_core::plan::Operations;
use squall_core::time::Duration;

#[derive(Clone, Debug)]
pub(super) struct Latency {
    pub(super) of: Operations,
    /// The percentile, in thousandths.
    pub(super) thousandths: u32,
    pub(super) limits: Limits<Duration>,
}

impl Latency {
    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let span = run.moments.lasted(self.limits.during, run.end)?;
        let mut latencies = run.operations().latencies(self.of, span.window());
        let noun = match self.of {
            Operations::All => "operation",
            Operations::Reads => "read",
            Operations::Writes => "write",
        };
        if latencies.begun() == 0 && latencies.omitted == 0 {
            return Err(Miss::Vacuous(format!("no {noun} that began {span} has ended")));
        }

        let begun = counted(latencies.begun(), noun);
        let mut sample = format!("{begun} began {span}, {} failed", count(latencies.failed));
        if latencies.omitted > 0 {
            sample += &format!(", and stuck clients could not begin {} more", count(latencies.omitted));
        }

        let name = f64::from(self.thousandths) / 1e3;
        match latencies.percentile(self.thousandths) {
            Some(latency) => {
                self.limits.judge(latency, format!("p{name} was {}; {sample}", self.limits.shown(latency)))
            }
            None => {
                let endless = Duration::from_nanos(u64::MAX);
                let kind = if latencies.omitted > 0 { "failed or could not begin" } else { "failed" };
                self.limits
                    .judge(endless, format!("there is no p{name}, as too many {noun}s {kind}; {sample}"))
            }
        }
    }

    /// The amount is the percentile. If that is a failed operation, the share of those follows.
    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let period = run.moments.lasted(self.limits.during, run.end).ok()?.window();
        let operations = run.operations();
        let mut latencies = operations.latencies(self.of, period);
        let operations = operations.only(|operation| operation.is_among(self.of));

        let is_in_time = |operation: &Operation| {
            operation.is_done()
                && self.limits.at_most.is_none_or(|most| run.account.duration_of(operation) <= most)
        };
        let worst_time = || Shortfall::worst_time(&operations, period, is_in_time, run);
        Some(match latencies.percentile(self.thousandths) {
            None => worst_time()?.by(u64::MAX).by(millionths(latencies.failed, latencies.begun())),
            Some(latency) if self.limits.is_too_little(latency) => {
                Shortfall::absence(self.limits.during, run)?.by(latency.nanos())
            }
            Some(latency) => worst_time()?.by(latency.nanos()),
        })
    }
}

//! The longest time within a span in which clients wanted service and got none.

use super::limits::Limits;
use super::shortfall::Shortfall;
use super::subject::Subject;
use super::{Judged, Miss, Run};
use crate::measure::service::Window;
use crate::words::format::rounded;
use squall_core::plan::{Expectation, GroupName, Operations, Plan};
use squall_core::time::Duration;

#[derive(Clone, Debug)]
pub(super) struct Downtime {
    limits: Limits<Duration>,
    kind: Operations,
    /// The groups among its clients that no expectation names. The successes of others hide their waits.
    unwatched_groups: Vec<(GroupName, Subject)>,
}

impl Downtime {
    pub(super) fn new(limits: Limits<Duration>, expectation: Expectation, plan: &Plan) -> Self {
        let is_unwatched = |name: &GroupName| {
            expectation.group().is_none()
                && plan.expectations.iter().all(|other| other.group() != Some(*name))
        };
        let names = plan.groups().iter().map(|group| group.name).filter(is_unwatched);
        Self {
            limits,
            kind: expectation.operations(),
            unwatched_groups: names.map(|name| (name, Subject::of_group(name, plan))).collect(),
        }
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let span = run.moments.lasted(self.limits.during, run.end)?;
        let (who, service) = match self.kind {
            Operations::All => ("client", "service"),
            Operations::Reads => ("read", "a successful read"),
            Operations::Writes => ("write", "a successful write"),
        };
        let Some(wait) = run.operations().longest_wait(self.kind, span.window()) else {
            return Err(Miss::Vacuous(format!("no {who} waited {span}")));
        };

        let (length, from) = (wait.window.length(), wait.window.from);
        let (shown, from) = (self.limits.shown(length), rounded(from));
        let why = format!("the longest time without {service} was {shown}, from {from} on");
        let why = self.limits.judge(length, why)?;
        Ok(match self.hidden_wait(run) {
            Some(hidden) => format!("{why}; {hidden}"),
            None => why,
        })
    }

    /// A sentence on a wait above the limit that other successes hide: that of writes, or of a group.
    pub(super) fn hidden_wait(&self, run: &Run<'_>) -> Option<String> {
        let limit = self.limits.at_most?;
        let period = run.moments.lasted(self.limits.during, run.end).ok()?.window();
        if run.end.since(period.from) <= limit {
            return None;
        }
        let excessive_wait = |clients: &Subject, kind| {
            let longest = clients.select(run.account.all()).longest_wait(kind, period)?.window.length();
            (longest > limit).then(|| self.limits.shown(longest))
        };

        if self.kind == Operations::All
            && let Some(wait) = excessive_wait(run.subject, Operations::Writes)
        {
            return Some(format!("writes waited for {wait}. To limit that wait, add `of: Writes`"));
        }

        let groups = self.unwatched_groups.iter();
        let (wait, name) = groups
            .filter_map(|(name, clients)| Some((excessive_wait(clients, self.kind)?, name.as_str())))
            .max()?;
        Some(format!(
            "group {name} waited for {wait}. To limit that wait, add a `Downtime` with `clients: {name:?}`"
        ))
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

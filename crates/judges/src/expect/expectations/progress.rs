//! Whether new commands were committed.
//!
//! A command that was in flight when a fault began says nothing about the cluster under that fault. So early
//! in the span a commit counts only if its command was accepted within the span.

use super::event_stream::{Happening, What};
use super::events::Seen;
use super::moments::Moments;
use super::shortfall::Shortfall;
use super::{Judged, Miss, Run, held_if};
use crate::words::format::{counted, rounded};
use squall_core::plan::Span;
use squall_core::time::{Duration, Time};

/// A command that is committed this far into the span was not merely in flight: the cluster works off a
/// backlog.
const LONGEST_FLIGHT: Duration = Duration::from_secs(1);

/// Counts new commands in a span.
#[derive(Clone, Debug)]
pub(super) struct Progress {
    /// Whether progress is expected, or ruled out.
    wanted: bool,
    during: Span,
    /// Number of commands requested in the span; `again` counts the retries.
    asked: u64,
    again: u64,
    /// The time of the first request.
    since: Option<Time>,
    committed: Seen,
    /// The last commit of an earlier command, and the first commit after the span.
    before: Option<Happening>,
    later: Option<Happening>,
}

impl Progress {
    pub(super) fn new(wanted: bool, during: Span) -> Self {
        let (asked, again, since) = (0, 0, None);
        Self { wanted, during, asked, again, since, committed: Seen::default(), before: None, later: None }
    }

    pub(super) fn take(&mut self, happening: &Happening, moments: &Moments) {
        let is_inside = moments.contains(self.during, happening.time);
        match happening.what {
            What::Asked | What::AskedAgain if is_inside => {
                *(if happening.what == What::Asked { &mut self.asked } else { &mut self.again }) += 1;
                self.since.get_or_insert(happening.time);
            }
            What::Committed { accepted, .. }
                if is_inside && self.is_new(accepted, happening.time, moments) =>
            {
                self.committed.add(happening);
            }
            What::Committed { .. } if moments.is_after(happening.time, self.during) => {
                self.later.get_or_insert(*happening);
            }
            What::Committed { .. } => self.before = Some(*happening),
            _ => {}
        }
    }

    fn is_new(&self, accepted: Time, committed: Time, moments: &Moments) -> bool {
        let in_span = moments.overlap(self.during, (accepted, committed));
        in_span.is_some_and(|(from, to)| from == accepted || to.since(from) > LONGEST_FLIGHT)
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let span = run.moments.lasted(self.during, run.end)?;
        if let Some(first) = self.committed.first {
            let new = counted(self.committed.count, "new command");
            let why = format!("{new} committed {span}, first entry {}", entry(&first));
            return held_if(self.wanted, why);
        }
        let Some(since) = self.since else {
            return Err(Miss::Vacuous(format!("no command was asked for {span}")));
        };
        if !self.wanted {
            let asked = match (self.asked, self.again) {
                (asked, 0) => format!("{} asked for", counted(asked, "command")),
                (0, again) => format!("{} repeated", counted(again, "request")),
                (asked, again) => {
                    format!("{} asked for, {} repeated", counted(asked, "command"), counted(again, "request"))
                }
            };
            return Ok(format!("no new command was committed {span}; {asked}"));
        }
        let waited = self.later.map_or(run.end, |later| later.time).since(since);
        if waited <= run.election_timeout && !run.account.exceeds_patience(waited) {
            let since = rounded(since);
            let why = format!("clients asked for a command {span} only at {since}, too late to tell");
            return Err(Miss::Vacuous(why));
        }
        let before = self.before.map_or("there was none before".into(), |last| {
            format!("the last before was entry {}", entry(&last))
        });
        let none = match self.asked {
            0 => format!(
                "none was committed {span}, though clients repeated {}",
                counted(self.again, "request")
            ),
            asked => format!("none of {} asked for {span} was committed then", counted(asked, "command")),
        };
        Err(Miss::Failed(format!("{none}; {before}")))
    }

    /// The amount is the time to the next commit, or the number of commits that were ruled out.
    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        if !self.wanted {
            return Some(Shortfall::absence(self.during, run)?.by(self.committed.count));
        }
        let (from, to) = run.moments.overlap(self.during, (Time::ZERO, run.end))?;
        let stalled = self.later.map_or(run.end, |later| later.time).since(from);
        Some(Shortfall::between(from, to).by(stalled.nanos()).lasting(self.later.is_none()))
    }
}

fn entry(committed: &Happening) -> String {
    match committed.what {
        What::Committed { index, .. } => format!("{index} by {committed}"),
        _ => committed.to_string(),
    }
}

//! Notices mistakes of adapters that would otherwise look like a Raft without progress.

use squall_core::replica::Options;
use squall_core::time::{Duration, LocalTime};

/// A node that has only polled for this long, or for ten of the scenario's election timeouts, can't see the
/// simulated clock.
const LONGEST_POLLING: Duration = Duration::from_secs(60);

/// A longer sleep is a timer of its own, and no polling.
const LONGEST_POLL: Duration = Duration::from_secs(1);

/// A node may leave an omission for this long, unless it waits for its disk.
const LONGEST_OMISSION: Duration = Duration::from_secs(10);

/// The omission of a node whose applied command is missing from its saved log.
pub(crate) const UNSAVED: &str = "it has applied a command that is not in its saved log\n\
                                  help: call `disk::save_log` wherever the log changes";

/// The omission of a node whose messages wait, and which has never asked for one.
pub(crate) const UNREAD: &str = "it takes no messages\nhelp: implement `Node::handle`, or call `receive`";

/// Watches one node from its start on.
pub(crate) struct Watchdog {
    /// How much longer it may poll; `None` once it has acted.
    patience: Option<Duration>,
    /// Since when it has had an omission.
    omits_since: Option<LocalTime>,
}

impl Watchdog {
    pub(crate) fn new(options: &Options) -> Self {
        let patience = LONGEST_POLLING.max(options.election_timeout.1.saturating_mul(10));
        Self { patience: Some(patience), omits_since: None }
    }

    /// The node has sent, received, saved or campaigned.
    pub(crate) const fn has_acted(&mut self) {
        self.patience = None;
    }

    /// The node is woken after a sleep of this length.
    pub(crate) fn has_slept(&mut self, sleep: Duration) -> Result<(), String> {
        let Some(patience) = self.patience.as_mut().filter(|_| sleep <= LONGEST_POLL) else { return Ok(()) };
        if sleep >= *patience {
            return Err(
                "it has polled for a minute or more and sent nothing, so it may wait for the real clock\n\
                        help: use `tokio::time::Instant` in place of `std::time::Instant`"
                    .into(),
            );
        }
        *patience = Duration::from_nanos(patience.nanos() - sleep.nanos());
        Ok(())
    }

    /// A step ends, with this omission if the disk is idle.
    pub(crate) fn ends_step(&mut self, now: LocalTime, omission: Option<&str>) -> Result<(), String> {
        self.omits_since = omission.map(|_| self.omits_since.unwrap_or(now));
        match omission.zip(self.omits_since) {
            Some((what, since)) if now.since(since) > LONGEST_OMISSION => Err(what.into()),
            _ => Ok(()),
        }
    }

    /// The node has applied an entry, so it is not stuck.
    pub(crate) const fn has_applied(&mut self) {
        self.omits_since = None;
    }
}

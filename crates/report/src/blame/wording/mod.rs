//! Puts blame into words. Nothing reads these sentences: programs use [`Blame`].
//!
//! A reason is a sentence without its full stop. It is put together from one *clause* for each fault or
//! setting that has a share of the blame, such as "n1 crashed". `clauses`, `faults` and `settings` make the
//! clauses, and there is a submodule for the sentences of each kind of period. This file has what they share.

mod clauses;
mod faults;
mod lag;
mod no_leader;
mod no_service;
mod settings;
mod slow_period;

use super::evidence::Evidence;
use super::history::History;
use super::period::before;
use super::waits::{Lapse, Wait};
use super::{Blame, Share};
use squall_core::ids::NodeSet;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Channel};
use squall_judges::format::short;

/// Introduces the faults that only set the stage, or were over when the period began.
const BEFORE_THAT: &str = "; before that, ";

/// The shares of one blame, by the part that each had in its period.
struct Parts<'a> {
    /// Those that began the period.
    triggers: Vec<&'a Share>,
    /// Those that prolonged it.
    during: Vec<&'a Share>,
    /// Those that only set the stage for it.
    earlier: Vec<&'a Share>,
}

impl History<'_> {
    /// Sorts the shares of a blame by the part that each had.
    fn parts<'b>(&self, blame: &'b Blame) -> Parts<'b> {
        let mut parts = Parts { triggers: Vec::new(), during: Vec::new(), earlier: Vec::new() };
        for share in &blame.shares {
            if share.is_trigger {
                parts.triggers.push(share);
            } else if self.only_set_the_stage(share) {
                parts.earlier.push(share);
            } else {
                parts.during.push(share);
            }
        }
        parts
    }

    /// The clause that accuses the implementation of waiting; none without evidence for that.
    fn unexplained_wait(&self, blame: &Blame) -> Option<String> {
        let Wait { length, lapse } = blame.wait?;
        let planted = match self.plan.cluster.raft.bug {
            Some(bug) => format!(" (the bug {bug:?} is planted)"),
            None if self.plan.cluster.raft.quirks.vote_ignores_logs => " (votes ignore logs)".into(),
            None => String::new(),
        };
        let length = short(length);
        let waited = format!("the implementation waited for {length} although nothing hindered it{planted}");

        Some(match lapse {
            Lapse::NoCampaign(node) => format!("{waited}: {node} could have won, but did not campaign"),
            Lapse::Standoff(one, other) => {
                format!("{waited}: {one} and {other} refused each other's candidacies")
            }
            Lapse::NoHeadway => waited,
        })
    }

    /// Whether a source stood in no way during its period, or had done its harm before the period began.
    fn only_set_the_stage(&self, share: &Share) -> bool {
        // The removal of a member is recorded without an end. It counts as over if it came more than an
        // election timeout before the period.
        let long_ago = before(share.period.from, self.max_election_timeout());
        let is_old_removal = |piece: &Evidence| {
            self.ledger.action(piece.root.by) == Some(ActionKind::Remove) && piece.root.from < long_ago
        };

        share.time == Duration::ZERO
            || is_over_by(share, share.period.from)
            || share.evidence.iter().all(is_old_removal)
    }
}

/// Whether all that a source hindered was over by this time.
fn is_over_by(share: &Share, time: Time) -> bool {
    share.evidence.iter().all(|piece| piece.stretch.to <= time)
}

/// The nodes that these channels belong to, or connect.
fn nodes_of(channels: impl IntoIterator<Item = Channel>) -> NodeSet {
    channels.into_iter().flat_map(Channel::nodes).collect()
}

/// Appends `joint` and a further clause to a sentence, if there is such a clause.
fn append(sentence: &mut String, joint: &str, clause: Option<String>) {
    if let Some(clause) = clause {
        sentence.push_str(joint);
        sentence.push_str(&clause);
    }
}

/// A range of times, such as "140ms to 146ms", or a single time if both ends are the same.
fn range(shortest: Duration, longest: Duration) -> String {
    if shortest == longest { shortest.to_string() } else { format!("{shortest} to {longest}") }
}

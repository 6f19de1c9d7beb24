//! Common mistakes of a new implementation that break no rule, but keep a cluster from working.

use super::adapter_omissions::{Omission, Seen};
use super::counters::Counters;
use crate::words::command_line::is_go_package;
use squall_core::ids::Address;
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_core::trace::{Body, Record, Rejection};

/// The first sign of each mistake.
#[derive(Clone, Debug, Default)]
pub struct Mistakes {
    refused: Option<(Address, &'static str)>,
    undecodable: Option<Address>,
    /// Whether a node was woken, or something may have prevented that.
    may_have_deadlines: bool,
    pub seen: Seen,
}

impl Mistakes {
    #[inline(always)]
    pub(crate) fn woke(&mut self, node: Address) {
        self.may_have_deadlines |= node.as_node().is_some();
    }

    /// Handles the rare kinds of records.
    pub(crate) fn take(&mut self, record: &Record) {
        match record.body {
            Body::BootRefused { message } => _ = self.refused.get_or_insert((record.node, message)),
            Body::Rejected { from, why: Rejection::Undecodable, .. } if from.as_node().is_some() => {
                self.undecodable.get_or_insert(from);
            }
            Body::FaultStarted { .. } | Body::Stopped { .. } => self.may_have_deadlines = true,
            Body::RoleChanged { .. } => self.seen.changed_role = true,
            _ => {}
        }
    }

    /// A sentence for each mistake in a run that ended at `end`.
    pub(crate) fn report(
        &self,
        plan: &Plan,
        counters: &Counters,
        end: Time,
        omissions: Vec<Omission>,
    ) -> Vec<String> {
        let refused = self.refused.map(|(node, why)| format!("{node} refused to start: {why}"));
        let undecodable = self.undecodable.filter(|_| counters.frame_faults == Default::default()).map(|from| {
            format!("{from} sent a message that its own software can't decode: check the kinds in `classify`, or `Kinds` in Go")
        });
        let is_overdue = counters.elections == 0
            && end > Time::ZERO + plan.cluster.raft.election_timeout.1.saturating_mul(2);
        let asleep = (is_overdue && !self.may_have_deadlines).then(|| {
            "no node was ever woken: set a deadline when it boots, or `Goroutines: true` for timers in Go"
                .into()
        });
        let note = if is_go_package(plan) { Omission::note_for_package } else { Omission::note };
        let omitted = omissions.into_iter().map(note);
        [refused, undecodable, asleep].into_iter().flatten().chain(omitted).collect()
    }
}

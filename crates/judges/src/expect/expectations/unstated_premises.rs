//! The premises that findings of earlier releases don't state.
//!
//! Their duties expect an event at a node that was chosen in the faulty run. Without the bug that node may be
//! unable to have the event: a leader is not elected, and a member that lacks nothing gets no snapshot.

use super::{Judged, Miss};
use crate::words::format::rounded;
use squall_core::ids::NodeId;
use squall_core::plan::{Event, Expectation, Plan, Span};
use squall_core::replica::Role;
use squall_core::time::Time;
use squall_core::trace::FaultSource;
use squall_core::view::View;

/// Version 0.1.6 was the last without the field `assume`.
const LAST_WITHOUT_PREMISES: u32 = 6;

/// Whether a plan is a finding of version 0.1.`patch`, or of an earlier one.
pub(super) fn was_found_up_to(plan: &Plan, patch: u32) -> bool {
    let found = plan.found.as_ref().and_then(|found| found.version.strip_prefix("0.1.")?.parse::<u32>().ok());
    found.is_some_and(|found| found <= patch)
}

/// The expectations whose node could not have their event when their fault began, each with the reason.
#[derive(Clone, Debug, Default)]
pub(super) struct UnstatedPremises {
    unmet: Vec<(Expectation, String)>,
}

impl UnstatedPremises {
    /// `None` unless an earlier release has found the plan.
    pub(super) fn new(plan: &Plan) -> Option<Self> {
        was_found_up_to(plan, LAST_WITHOUT_PREMISES).then(Self::default)
    }

    /// Checks the premises of those `expectations` that are about this fault.
    #[cold]
    pub(super) fn fault_begins(
        &mut self,
        (source, now): (FaultSource, Time),
        expectations: impl Iterator<Item = Expectation>,
        view: &View,
    ) {
        let FaultSource::Fault(place) = source else { return };
        for expectation in expectations {
            if let Expectation::Count { event, node: Some(node), at_most: None, during, .. } = expectation
                && during == Span::Fault(place)
                && let Some(obstacle) = obstacle(view, node, event)
            {
                self.unmet.push((expectation, format!("not tested: {node} {obstacle} at {}", rounded(now))));
            }
        }
    }

    /// Waives a failed expectation if its premise did not hold.
    pub(super) fn excuse(&self, expectation: Expectation, judged: Judged) -> Judged {
        match (judged, self.unmet.iter().find(|(unmet, _)| *unmet == expectation)) {
            (Err(Miss::Failed(_) | Miss::FailedAt(..)), Some((_, why))) => Err(Miss::Waived(why.clone())),
            (judged, _) => judged,
        }
    }
}

/// Why a node owes no such event now; `None` if it may.
fn obstacle(view: &View, node: NodeId, event: Event) -> Option<&'static str> {
    let node = view.node(node)?;
    let leads = node.role() == Role::Leader;
    match event {
        Event::LeaderElected | Event::Candidacy | Event::PreCandidacy => leads.then_some("led already"),
        Event::LeaderSteppedDown | Event::ChangeDone | Event::ChangeAborted => {
            (!leads).then_some("did not lead")
        }
        Event::SnapshotInstalled => {
            let (_, leader) = view.latest_leader?;
            let compacted = view.node(leader)?.memory.log.base();
            (node.disk.stored.log.last() >= compacted).then_some("could catch up from the leader's log")
        }
        _ => None,
    }
}

//! Looks up the members of the cluster at some time of a run, and the requests that changed them.
//!
//! Such a request is a fault of the scenario, such as `Remove`. It leaves a *mark* in the ledger: a stretch
//! on the membership of the node that it names.

use super::History;
use crate::blame::period::Period;
use squall_core::ids::NodeId;
use squall_core::plan::Action;
use squall_core::replica::Members;
use squall_core::time::Time;
use squall_core::trace::Channel;
use squall_judges::measure::fault_sources;
use squall_judges::measure::ledger::Stretch;

/// Number of recent changes of the voters that may be blamed. Replacing a voter can take two requests: one
/// adds the new voter, and one removes the old.
const RECENT_CHANGES: usize = 2;

/// A request that changed the voters.
pub(crate) struct VoterChange<'a> {
    /// The mark that the request left.
    pub(crate) request: &'a Stretch,
    /// The members before it.
    pub(crate) before: &'a Members,
}

/// A request to make a learner a voter, which waits for the learner to catch up.
pub(crate) struct PendingPromotion {
    pub(crate) learner: NodeId,
    /// The members once it is done.
    pub(crate) after: Members,
}

impl<'a> History<'a> {
    /// The members at this time.
    pub(crate) fn members(&self, at: Time) -> &'a Members {
        let (_, members) = self.memberships_by(at).last().unwrap_or(&self.memberships[0]);
        members
    }

    /// The memberships that have begun by this time, each with its beginning.
    pub(super) fn memberships_by(&self, at: Time) -> &'a [(Time, Members)] {
        &self.memberships[..self.memberships.partition_point(|(since, _)| *since <= at)]
    }

    /// The last [`RECENT_CHANGES`] requests that changed the voters by this time, the latest first.
    ///
    /// If n4 was added to n1, n2 and n3, and then n1 was removed, this returns the removal with the four
    /// voters before it, and then the addition with the three.
    pub(crate) fn recent_voter_changes(&self, at: Time) -> Vec<VoterChange<'a>> {
        let mut changes: Vec<VoterChange<'a>> = Vec::new();
        for pair in self.memberships_by(at).windows(2).rev() {
            let [(_, old), (since, new)] = pair else { continue };
            if old.voters == new.voters && old.outgoing == new.outgoing {
                continue;
            }
            let Some(request) = self.last_membership_request(*since) else { break };

            // One request can take several steps, such as into a joint membership and out of it.
            if let Some(later_step) = changes.last_mut().filter(|change| change.request.by == request.by) {
                later_step.before = old;
            } else if changes.len() == RECENT_CHANGES {
                break;
            } else {
                changes.push(VoterChange { request, before: old });
            }
        }
        changes
    }

    /// The promotion that waits for its learner at this time, if the last request for members is one.
    pub(crate) fn pending_promotion(&self, at: Time) -> Option<PendingPromotion> {
        let mut members = *self.members(at);
        if members.learners.is_empty() {
            return None;
        }

        let request = self.last_membership_request(at)?;
        // The target is the learner for `Promote`, but the voter that leaves for `Replace`.
        let target = request.channel.node()?;
        let learner = match fault_sources::action(self.plan, self.fault(request.by)?.source)? {
            Action::Promote(_) => target,
            Action::Replace { new, .. } => {
                members.voters.remove(target);
                *new
            }
            _ => return None,
        };
        members.voters.insert(learner);

        // The promotion is pending only while the node is still among the learners.
        members.learns(learner).then_some(PendingPromotion { learner, after: members })
    }

    /// The mark of the last request for other members by this time.
    fn last_membership_request(&self, by: Time) -> Option<&'a Stretch> {
        self.marks(Period::until(by)).find(|mark| matches!(mark.channel, Channel::Membership(_)))
    }
}

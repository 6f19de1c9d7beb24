//! Effects that a new adapter forgets. Without them a working Raft looks broken, or a broken one is not
//! checked.

use super::counters::Counters;
use squall_core::plan::{Logs, Plan};
use squall_core::replica::ReadBy;
use squall_core::trace::{ActionKind, Hindered};

/// Something that the software never did in a whole run, although it had to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Omission {
    Status,
    Votes,
    Accepted,
    Apply,
    Reads,
}

/// What a run has shown at least once.
#[derive(Clone, Copy, Debug, Default)]
pub struct Seen {
    pub(crate) written_term: bool,
    pub(crate) changed_role: bool,
    pub(crate) granted_vote: bool,
    /// A node became leader that needed the votes of others.
    pub(crate) contested_election: bool,
    pub(crate) applied_entry: bool,
    /// The effective leader refused a request because it was not the leader.
    pub(crate) refusing_leader: bool,
}

impl Seen {
    /// The omissions of a run that is over.
    pub fn omissions(self, plan: &Plan, counters: &Counters) -> Vec<Omission> {
        let has = |kinds: &[ActionKind]| plan.actions().any(|action| kinds.contains(&action.kind()));
        // A new leader may append two entries of its own.
        let has_commands = counters.entries_committed > 2 * counters.elections
            && counters.changes_asked == 0
            && counters.requests_sent > 0
            && plan.cluster.logs == Logs::Same;
        let may_not_apply = plan
            .actions()
            .any(|action| matches!(action.kind().hinders(), Hindered::StateMachine | Hindered::MainLoop));
        let answers_no_reads = plan.cluster.raft.reads.by != ReadBy::Log
            && counters.requests_acknowledged > 0
            && counters.reads_served == Default::default()
            && !has(&[ActionKind::Starve]);
        // Some protocols have no candidates, and a forged vote is in no record of a sender.
        let has_votes = self.contested_election
            && counters.candidacies > 0
            && counters.frame_faults == Default::default();
        let all = [
            (Omission::Status, self.written_term && !self.changed_role),
            (Omission::Votes, has_votes && !self.granted_vote),
            (Omission::Accepted, has_commands && counters.requests_accepted == 0),
            (Omission::Apply, has_commands && !self.applied_entry && !may_not_apply),
            (Omission::Reads, self.refusing_leader && answers_no_reads),
        ];
        all.into_iter().filter_map(|(omission, is_made)| is_made.then_some(omission)).collect()
    }
}

impl Omission {
    /// What happened, and the remedy in Rust and in Go.
    pub(crate) fn note(self) -> String {
        let remedy = match self {
            Self::Status => "set `status` in each step, or `out.Status` in Go",
            Self::Votes => "set `grants_vote` in `classify`, `GrantsVote` in Go, or `with_votes` on tokio",
            Self::Accepted => "push `Effect::Accepted`, or call `out.Accepted` in Go",
            Self::Apply => "push `Effect::Apply`, or call `out.Apply` in Go",
            Self::Reads => "answer them, or say that the software lacks `read: Index` and `read: Lease`",
        };
        format!("{}: {remedy}", self.what())
    }

    /// The same for a Go package, whose adapter is Squall's own: its author supplies only `SquallStart`.
    pub(crate) fn note_for_package(self) -> String {
        match self {
            Self::Apply => format!("{}: call the function `apply` that `SquallStart` gets", self.what()),
            Self::Votes => "Squall recognised no reply as a vote, so votes went unchecked".into(),
            Self::Status | Self::Accepted | Self::Reads => self.what().into(),
        }
    }

    /// What happened.
    pub const fn what(self) -> &'static str {
        match self {
            Self::Status => "the software never reported a role",
            Self::Votes => "no message was marked as a vote, so votes went unchecked",
            Self::Accepted => "the software never named the entry of a request",
            Self::Apply => "the software never applied an entry",
            Self::Reads => "the leader refused all reads",
        }
    }

    /// Whether it explains an outage better than faults do.
    pub const fn explains(self, has_leader: bool, has_fault: bool) -> bool {
        match self {
            Self::Status => true,
            Self::Votes => false,
            Self::Accepted | Self::Apply => has_leader,
            Self::Reads => has_leader && !has_fault,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Omission::*;

    #[test]
    fn the_author_of_a_go_package_is_not_told_to_correct_an_adapter() {
        for omission in [Status, Votes, Accepted, Apply, Reads] {
            let note = omission.note_for_package();
            assert!(
                ["out.", "Effect::", "classify", "lacks"].iter().all(|word| !note.contains(word)),
                "{note}"
            );
        }
        assert!(Apply.note_for_package().contains("`SquallStart`"));
    }
}

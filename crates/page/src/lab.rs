//! What differs in the page of a solution of the Raft lab. `code/lab.js` has the rest.
//!
//! **Servers are S0, S1, and so on**, as the student's code counts them. Only Squall's own sentences get
//! these names: what a solution's messages and panics say stays as it is.
//!
//! **The page tells what Squall has seen, and not why.** A lab's plan has timers that no solution uses, and
//! its disks hold only the harness's copy of the log. So the page leaves out all that rests on them, such as
//! the reasons for outages.

use serde::Serialize;
use squall_core::check::mistake::{Entry, Wrong};
use squall_core::check::{Check, Property, Violation};
use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::replica::Rule;
use squall_core::trace::Body;
use squall_findings::mistake_of;
use squall_runner::kind_name;

/// What the page's code needs to know of a solution.
#[derive(Serialize)]
pub(super) struct Solution {
    /// Whether Squall can read its log.
    pub shows_log: bool,
    /// When the likely cause of its problem happened, in nanoseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub opens_at: Option<u64>,
}

/// A rule of Squall in the words of the Raft paper; `None` if the lab does not judge it. Those rules repeat
/// the others, or are about Squall's own disks and clients.
pub const fn rule(property: Property) -> Option<Rule> {
    let (name, demand) = match property {
        Property::ElectionSafety => {
            ("election safety", "Figure 3, Election Safety: at most one leader can be elected in a term.")
        }
        Property::OneVote => {
            ("one vote", "Figure 2, RequestVote 2: a server votes for at most one candidate in a term.")
        }
        Property::LogMatching => (
            "log matching",
            "Figure 3, Log Matching: two logs with an entry of the same index and term are identical up to \
             that index.",
        ),
        Property::CommittedChain => (
            "state machine safety",
            "Figure 3, State Machine Safety: no two servers apply different entries for the same index.",
        ),
        Property::LeaderCompleteness => (
            "leader completeness",
            "Figure 3, Leader Completeness: a committed entry is in the logs of the leaders of all later \
             terms.",
        ),
        Property::DurableCommit => (
            "commit by a majority",
            "Figure 2, leaders: an entry is committed only once a majority of the servers has it.",
        ),
        Property::SoundImplementation => {
            ("no panic", "A server has to cope with every message in every state.")
        }
        _ => return None,
    };
    Some(Rule::new(name, demand))
}

/// Squall's words for a fault or a record, with the lab's names for nodes: n1 is S0.
pub(super) fn in_lab_terms(text: &str) -> String {
    let is_in_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let mut renamed = String::new();
    for piece in text.split_inclusive(|letter| !is_in_word(letter)) {
        let word = piece.trim_end_matches(|letter| !is_in_word(letter));
        match word.strip_prefix('n').and_then(|number| number.parse::<u32>().ok()) {
            Some(node @ 1..) => renamed += &format!("S{}{}", node - 1, &piece[word.len()..]),
            _ => renamed += piece,
        }
    }
    renamed
}

/// The rule of a check, and how it was broken; `None` if the lab does not judge it.
pub(super) fn broken_rule(plan: &Plan, check: &Check, violation: &Violation) -> Option<(Rule, String)> {
    let rule = match Property::ALL.into_iter().find(|property| property.name() == check.name) {
        Some(property) => rule(property)?,
        // A rule of the harness.
        None => Rule::new(check.name, check.about),
    };
    let mistake = mistake_of(plan, check.name, violation);
    Some((rule, mistake.map_or_else(|| violation.message.clone(), |mistake| sentence(&mistake.what))))
}

/// A mistake in the words of the course, which speaks of majorities and of stored entries.
pub fn sentence(what: &Wrong) -> String {
    let server = |node: NodeId| format!("S{}", node.slot());
    match *what {
        // Hashes mean nothing to a student. Where Squall can't read a log, it does not know the terms of
        // applied entries either.
        Wrong::LogsDiffer { node, entry: Entry { index, term, .. }, .. } => {
            let harm = "as another log had, but they differ up to there";
            format!("{} has an entry {index} of term {term}, {harm}", server(node))
        }
        Wrong::OtherEntryCommitted { node, did, entry: Entry { index, .. }, .. }
        | Wrong::StatesDiffer { node, did, index, .. } => {
            format!("{} {did} entry {index}, but other entries had been committed up to there", server(node))
        }
        Wrong::TooFewCopies { entry: Entry { index, term, .. }, holders, quorum } => {
            let names: Vec<String> = holders.iter().map(server).collect();
            let holders = if names.is_empty() { "no server".into() } else { names.join(", ") };
            format!(
                "Entry {index} of term {term} was committed while stored on {holders}, but a majority is \
                 {quorum}"
            )
        }

        // The harness counts it as a vote for itself that a server becomes leader. A student would not.
        Wrong::SecondVote { node, candidate, term, earlier } if candidate == node => {
            let (node, earlier) = (server(node), server(earlier));
            format!("{node} became leader of term {term}, in which it had voted for {earlier}")
        }
        Wrong::SecondVote { node, candidate, term, earlier } if earlier == node => {
            let (node, candidate) = (server(node), server(candidate));
            format!("{node} voted for {candidate} in term {term}, in which it had been leader")
        }
        _ => what.sentence(server),
    }
}

/// A record that the page keeps as a text, in words. It is empty for the workings of the simulator, such as
/// its calls and files, and for its guesses, such as why a vote was refused.
pub(super) fn line(body: &Body) -> String {
    let line = || body.line_without_hashes(&|kind| kind_name(kind).to_owned());
    match body {
        Body::Panicked { .. } | Body::BootRefused { .. } => line(),
        Body::Refused { .. } => "does not take a client's command".to_owned(),
        Body::Delayed { .. } => format!("has its {}", in_lab_terms(&line())),
        Body::Corrupted { .. } | Body::Misdirected { .. } | Body::Wiped | Body::DiskReplaced { .. } => {
            in_lab_terms(&line())
        }
        _ => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_of_nodes_are_renamed() {
        assert_eq!(in_lab_terms("n1 n10 | n2>n3, (n4): n5's"), "S0 S9 | S1>S2, (S3): S4's");
        let others = "n0 in1 n1x n_1 my_n1 än1 n 5ns";
        assert_eq!(in_lab_terms(others), others);
    }

    #[test]
    fn a_leader_is_not_said_to_have_voted() {
        let (node, other, term) = (NodeId(2), NodeId(1), squall_core::ids::Term(3));
        let votes = |earlier, candidate| sentence(&Wrong::SecondVote { node, candidate, term, earlier });
        assert_eq!(votes(other, node), "S1 became leader of term 3, in which it had voted for S0");
        assert_eq!(votes(node, other), "S1 voted for S0 in term 3, in which it had been leader");
    }

    #[test]
    fn what_a_solution_says_stays_as_it_is() {
        assert_eq!(
            sentence(&Wrong::Panicked { node: NodeId(2), message: "n1 > n2" }),
            "S1 panicked: n1 > n2"
        );
        assert_eq!(line(&Body::Panicked { message: "n1 is nil" }), "panicked: n1 is nil");
    }
}

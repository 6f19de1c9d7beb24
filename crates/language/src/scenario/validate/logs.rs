//! The logs before time 0: entries whose terms never fall, and that agree as Raft's logs do.

use crate::scenario::notes::Notes;
use crate::scenario::path::Path;
use squall_core::collections::SortedMap;
use squall_core::ids::Term;
use squall_core::plan::Logs;

/// The most entries of one log.
const MOST_ENTRIES: usize = 10_000;

/// Notes logs that can't be.
pub(super) fn check(path: &Path<'_>, logs: &Logs, voters: u32, notes: &mut Notes<'_>) {
    let Logs::Each(logs) = logs else { return };
    if logs.len() != voters as usize {
        let message = format!("there are {} logs, but {voters} voters", logs.len());
        notes.error(path, message, "write one list of terms for each voter; an empty log is `[]`");
    }
    let before = notes.count();
    for (node, log) in logs.iter().enumerate() {
        let path = path.item(node);
        if log.len() > MOST_ENTRIES {
            let message =
                format!("a log of {} entries is too long: at most {MOST_ENTRIES} are allowed", log.len());
            notes.error(&path, message, "a few entries show as much");
        }
        if let Some(falling) = log.windows(2).position(|terms| terms[1] < terms[0]) {
            let message = format!("the term falls from {} to {}", log[falling], log[falling + 1]);
            notes.error(&path.item(falling + 1), message, "in a log the terms of entries never fall");
        }
    }
    if notes.count() == before {
        matching(path, logs, notes);
    }
}

/// Holds the logs against each other: where two have the same term at the same index, they agree up to there
/// (Raft paper, figure 3). It is enough to compare the entry before: the earlier ones were compared with
/// that.
fn matching(path: &Path<'_>, logs: &[Vec<Term>], notes: &mut Notes<'_>) {
    let mut first_with: SortedMap<(usize, Term), usize> = SortedMap::new();
    for (node, log) in logs.iter().enumerate() {
        for (index, &term) in log.iter().enumerate() {
            let first = *first_with.get_or_insert((index, term), node);
            if index > 0 && logs[first][index - 1] != log[index - 1] {
                let (one, two, index_shown) = (first + 1, node + 1, index + 1);
                let message = format!(
                    "the logs of nodes {one} and {two} both have an entry of term {term} at index {index_shown}, but differ \
                     before it"
                );
                let help =
                    "Raft never makes such logs: let them agree up to there, or change one of the two terms";
                let other = path.item(first);
                let beside = (&other.item(index), "the other entry");
                notes.error_beside(&path.item(node).item(index), message, help, beside);
                break;
            }
        }
    }
}

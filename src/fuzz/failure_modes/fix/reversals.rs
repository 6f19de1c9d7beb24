//! Proposes to take settings back: to those of the baseline, or to their defaults.
//!
//! No blame is needed for that. Whatever a file states is a suspect, and runs show whether it matters.

use super::change::{Candidate, FileChange};
use squall_explain::remedy::cost::{Burden, Cost};
use squall_explain::remedy::propose::measures::{Kind, LOG_CHECK};
use squall_failure_modes::ClusterUnderTest;
use squall_language::scenario::Edit;

/// The settings that an operator chooses freely, by the beginnings of their paths. How long clients wait is
/// not among them: each value has a risk, which its own proposal states.
const TUNING: [&str; 14] = [
    "cluster.raft.",
    "cluster.rpc.",
    "cluster.host.inbox",
    "cluster.host.lanes",
    "cluster.host.when_full",
    "cluster.disk.blocking",
    "cluster.disk.refuse_torn_tail",
    "cluster.joiners",
    "cluster.priorities",
    "clients.backoff",
    "clients.breaker",
    "clients.discover_members",
    "clients.leave_busy",
    "clients.most_sessions",
];

/// The exceptions. Timers, defences and reads have proposals of their own, and the data has its size.
const KEPT: [&str; 9] = [
    "heartbeat",
    "election_timeout",
    "pre_vote",
    "check_quorum",
    "read",
    "max_drift",
    "snapshot_every",
    "snapshot_bytes",
    "snapshot_transfer",
];

/// The fields that describe a defect, and what it takes to remove that. Distance and load are no defects.
const DEFECTS: [(&str, &str); 4] = [
    ("loss", "links that lose no messages"),
    ("duplicate", "links that repeat no messages"),
    ("drift", "accurate clocks"),
    ("torn", "disks that tear fewer writes"),
];

/// Each of these edits towards the baseline, and then all together.
pub(super) fn to_baseline(edits: &[Edit], under_test: &ClusterUnderTest) -> Vec<Candidate> {
    let choices = edits.chunks(1).chain((edits.len() > 1).then_some(edits));
    choices.filter_map(|edits| undoing(edits, under_test)).collect()
}

/// These edits towards the baseline, as one change.
pub(super) fn undoing(edits: &[Edit], under_test: &ClusterUnderTest) -> Option<Candidate> {
    let fields = Vec::from_iter(edits.iter().map(|edit| format!("`{}`", edit.field())));
    let cost = edits
        .iter()
        .fold(Cost::default(), |cost, _| cost.and(Burden::Slight, "you give up the benefit of your change"));
    let name = format!("{} as in the baseline", fields.join(", "));
    FileChange::of_text(edits, Kind::Undo, name, cost, under_test).tried_on(under_test)
}

/// Removes the bug that the file plants, if it does.
pub(super) fn without_planted_bug(under_test: &ClusterUnderTest) -> Option<Candidate> {
    let removal = Edit::removals(&under_test.text).into_iter().find(|edit| edit.field() == "cluster.bug")?;
    let cost = Cost::new(Burden::Repair, "a version of the implementation without that bug");
    FileChange::of_text(&[removal], Kind::Removal, "the planted bug removed".into(), cost, under_test)
        .tried_on(under_test)
}

/// Lets votes depend on logs again, if the file has turned that off.
pub(super) fn with_log_check(under_test: &ClusterUnderTest) -> Option<Candidate> {
    let is_setting = |edit: &Edit| edit.field() == "cluster.raft.vote_ignores_logs";
    let removal = Edit::removals(&under_test.text).into_iter().find(is_setting)?;
    let cost = Cost::new(Burden::Slight, LOG_CHECK.1);
    let change = FileChange::of_text(&[removal], Kind::Setting, LOG_CHECK.0.into(), cost, under_test);
    change.tried_on(under_test).filter(|_| under_test.plan.cluster.raft.quirks.vote_ignores_logs)
}

/// Removes each tuning and each defect that the file states.
pub(super) fn to_defaults(under_test: &ClusterUnderTest) -> Vec<Candidate> {
    let removals = Edit::removals(&under_test.text);
    let remove = |edit: &Edit| {
        let field = edit.field();
        let last = field.rsplit('.').next()?;
        let is_tuning = TUNING.iter().any(|start| field.starts_with(start)) && !KEPT.contains(&last);
        let cost = match DEFECTS.iter().find(|(defect, _)| *defect == last) {
            Some((_, repair)) => Cost::new(Burden::Repair, *repair),
            None if is_tuning => {
                Cost::new(Burden::Slight, format!("you give up the benefit of your `{last}`"))
            }
            None => return None,
        };

        let is_group = removals.iter().any(|other| other.field().starts_with(&format!("{field}.")));
        let (kind, name) = if is_group {
            (Kind::Removal, format!("`{field}` removed"))
        } else {
            (Kind::Setting, format!("the default for `{field}`"))
        };
        FileChange::of_text(std::slice::from_ref(edit), kind, name, cost, under_test).tried_on(under_test)
    };
    removals.iter().filter_map(remove).collect()
}

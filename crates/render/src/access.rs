//! The table of who may ask a node for what.

use super::page::{BAD, FAINT, Form, GOOD, Grid, ODD, Page};
use anstyle::Style;
use squall_core::rpc::access::{ROLES, Right, Row};

/// The rights as text: a row for each function, and a column for each role.
pub fn table(rows: &[Row], form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    page.title("Access", "who may ask a node for what, by its role");

    let names = ["function".to_string(), "asked by".into()];
    let mut grid = Grid::with_head(names.into_iter().chain(ROLES.iter().map(ToString::to_string)));
    for (at, row) in rows.iter().enumerate() {
        if at > 0 && rows[at - 1].caller != row.caller {
            grid.rules.push(grid.rows.len());
        }
        let mut cells = vec![row.function.clone(), row.caller.clone()];
        for (word, style) in row.rights.iter().copied().map(word_and_style) {
            grid.styles.push((at + 1, cells.len(), style));
            cells.push(word.into());
        }
        grid.rows.push(cells);
    }
    page.grid(grid);

    page.legend(&[
        "allow: the node handles the message.",
        "redirect: the node answers with the leader's address.",
        "stale: the node no longer waits for this reply, and drops it unless its term is higher.",
        "deny: the node drops the message, and records that. Membership is never the reason.",
        "not the sender's: a function that is not for this kind of sender, such as RequestVote from a client.",
        "FollowerRead and LocalRead are reads with `follower_reads: true`.",
    ]);
    page.paragraph(
        "Only Squall's own node redirects and drops stale replies, unless a scenario has `rpc: (skip_role_checks: true)`. \
         Other implementations get these messages in every role, so that their own checks are tested.",
        FAINT,
    );
    page.text
}

const fn word_and_style(right: Right) -> (&'static str, Style) {
    match right {
        Right::Allow => ("allow", GOOD),
        Right::Redirect => ("redirect", ODD),
        Right::Stale => ("stale", ODD),
        Right::Deny => ("deny", BAD),
    }
}

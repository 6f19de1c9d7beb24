//! How things stand when the logs end.

use super::{MOST_MEMBERS, moment};
use crate::page::{BAD, GOOD, Grid, ODD, Page};
use anstyle::Style;
use squall_judges::format::counted;
use squall_logs::{Cluster, Member, State};

pub(crate) fn fill(page: &mut Page<'_>, cluster: &Cluster) {
    if cluster.is_superseded {
        page.gap();
        return page.paragraph("Earlier history: the cluster was later restored or recreated.", Style::new());
    }

    let standing = &cluster.standing;
    let (style, verdict) = verdict(cluster);
    page.alert(style, &verdict, "");
    page.paragraph(&standing.reason, Style::new());

    let mut grid = Grid { names: &["member", "state"], ..Grid::default() };
    for member in cluster.members.iter().take(MOST_MEMBERS) {
        grid.push_styled(vec![member.name.clone(), state(cluster, member)], []);
    }
    if !grid.rows.is_empty() {
        page.gap();
        page.grid(grid);
    }
}

/// Adds the steps that bring the members back, if there are any.
pub(crate) fn fill_steps(page: &mut Page<'_>, cluster: &Cluster) {
    if !cluster.steps.is_empty() {
        page.heading("What to do", "");
    }
    for (number, step) in (1..).zip(&cluster.steps) {
        page.paragraph(&format!("{number}. {step}"), Style::new());
    }
}

/// Whether the cluster can write, and how many more failures it can take.
fn verdict(cluster: &Cluster) -> (Style, String) {
    // A cluster that hangs may stop logging, so good news holds only up to the last line.
    let last_line = if cluster.until.is_known() {
        // With fractions of a second, the verdict would not fit into 80 columns.
        let time = moment(cluster, cluster.until);
        format!("the last line ({})", time.split('.').next().unwrap_or(&time))
    } else {
        "the last line".into()
    };

    let standing = &cluster.standing;
    let margin = match standing.spare_failures {
        None => String::new(),
        Some(0) => ", but can't lose a member".into(),
        Some(spare) => format!(", and can lose {}", counted(spare as u64, "more member")),
    };
    let clusters = standing.separate_leaders.len();
    match standing.can_write {
        _ if clusters > 1 => (BAD, format!("At the end there are {clusters} separate clusters.")),
        Some(true) if standing.is_healthy => (GOOD, format!("Healthy at {last_line}: it can write{margin}.")),
        Some(true) => (ODD, format!("At {last_line} the cluster can write{margin}.")),
        Some(false) => (BAD, "At the end the cluster cannot write.".into()),
        None => (ODD, "These logs don't show whether the cluster can write at the end.".into()),
    }
}

/// The last state of a member, and since when it has that.
fn state(cluster: &Cluster, member: &Member) -> String {
    let Some(last) = member.states.last() else { return State::Unknown.to_string() };
    let leads = last.state == State::Serving && cluster.standing.leader.as_ref() == Some(&member.name);

    // A role is no proof of service, and only a member's own log would show that its requests fail.
    let may_serve = cluster.standing.can_write == Some(true) && !member.files.is_empty();
    let state = match last.state {
        _ if leads && may_serve => "serving as the leader".into(),
        _ if leads => "leading".into(),
        State::Serving if !may_serve => "following".into(),
        State::CutOff if member.files.is_empty() => "not reached by the others".into(),
        State::InAnotherCluster if cluster.standing.separate_leaders.contains(&member.name) => {
            "leading a cluster of its own".into()
        }
        State::Stuck => "stuck, with failing requests".into(),
        state => state.to_string(),
    };

    // A state that the logs begin with may be much older.
    let has_start = last.from.is_known() && member.states.len() > 1 && last.state != State::Unknown;
    let since = match last.exact {
        _ if !has_start || last.state == State::Serving => String::new(),
        true => format!(" since {}", moment(cluster, last.from)),
        false => format!(" since some time after {}", moment(cluster, last.from)),
    };
    let log = if member.files.is_empty() { " (no log)" } else { "" };
    let role = if member.is_learner { ", a learner" } else { "" };
    format!("{state}{since}{role}{log}")
}

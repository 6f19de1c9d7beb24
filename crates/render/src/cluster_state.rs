//! The state of every node at one moment of a run, as text.

use super::page::{BAD, Form, GOOD, Grid, ODD, Page, TITLE};
use anstyle::Style;
use squall_core::host::{NodeView, Power, Queues};
use squall_core::ids::{Index, NodeId, NodeSet};
use squall_core::plan::Plan;
use squall_core::replica::{Members, Membership, Role};
use squall_core::time::Time;
use squall_judges::format::{count, counted, moment, wrap};
use squall_judges::{FaultSpan, Judges, with_other};
use squall_runner::Look;

/// The nodes, links, active faults and defences of a run at this time. `file` has the scenario.
pub fn text(file: &str, plan: &Plan, time: Time, look: &Look, judges: &Judges, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    let with = with_other(plan.cluster.implementation);
    page.title(&plan.name, &format!("{file}, seed {}{with}, at {time}", plan.seed));
    page.gap();
    nodes(&look.view.nodes, &mut page);
    if plan.members_vary() {
        page.gap();
        members(&look.view.nodes, &mut page);
    }

    let none = || "none".to_owned();
    let mut grid = Grid::default();
    let leader = look.view.leader.map_or_else(none, |leader| leader.to_string());
    grid.faint_first(vec!["effective leader".into(), leader]);
    let backing_off = judges.links_backing_off(time);
    let tcp = plan.network.transport.is_tcp().then_some(("TCP backing off", &backing_off));
    for (name, all) in
        [("links cut", &look.view.cut), ("links clogged", &look.view.clogged)].into_iter().chain(tcp)
    {
        let room = page.room() - 18;
        grid.faint_first(vec![name.into(), wrap(&links(all), room)]);
    }
    let faults: Vec<String> = look.faults.iter().map(fault).collect();
    grid.faint_first(vec![
        "active faults".into(),
        if faults.is_empty() { none() } else { faults.join("\n") },
    ]);
    page.gap();
    page.grid(grid);
    page.active_defences(&judges.active_defences(time));

    if look.violated {
        let text = "A safety rule was broken by then; the report of the whole run shows which.";
        page.gap();
        page.paragraph(text, BAD);
    }
    page.text
}

/// A table with a row for each node.
fn nodes(nodes: &[NodeView], page: &mut Page<'_>) {
    let names = ["node", "state", "role", "term", "vote", "leader", "last", "commit", "applied", "waiting"];
    let mut grid = Grid::with_head(names).numbers([3, 6, 7, 8]);
    // The width that the other columns usually leave.
    let room = page.room().saturating_sub(70).max(10);
    for node in nodes {
        let row = grid.rows.len();
        let (state, style) = state(node);
        grid.styles.push((row, 1, style));
        if node.role == Some(Role::Leader) {
            grid.styles.push((row, 2, TITLE));
        }
        let known = |node: Option<NodeId>| node.map_or("-".into(), |node| node.to_string());
        let (last, term) = node.last;
        grid.rows.push(vec![
            node.id.to_string(),
            state.into(),
            node.role.map_or("-".into(), |role| role.to_string()),
            count(node.term.0),
            known(node.vote),
            known(node.leader),
            format!("{} t{term}", count(last.0)),
            count(node.commit.0),
            count(node.applied.0),
            waiting(node.queues, room),
        ]);
    }
    page.grid(grid);

    page.legend(&[
        "term, vote: for a node that is down, these are the values on its disk.",
        "leader: the leader that the node knows of.",
        "last: its last log entry; `5 t2` is entry 5 of term 2.",
        "waiting: messages that piled up in a pause, messages `held` until a write is durable, writes that are \
         not yet flushed, and calls without an answer.",
    ]);
}

/// The members of the cluster, as known to each node.
fn members(nodes: &[NodeView], page: &mut Page<'_>) {
    let names = ["node", "is a", "voters", "outgoing", "learners", "by entry"];
    let mut grid = Grid::with_head(names).numbers([5]);
    let some = |nodes: NodeSet| if nodes.is_empty() { "-".into() } else { wrap(&nodes.to_string(), 30) };
    for node in nodes {
        let Membership { index, members } = node.membership;
        grid.rows.push(vec![
            node.id.to_string(),
            standing(&members, node.id).into(),
            some(members.voters),
            some(members.outgoing),
            some(members.learners),
            if index == Index::ZERO { "-".into() } else { count(index.0) },
        ]);
    }
    page.grid(grid);

    page.legend(&[
        "Each row shows the membership that this node uses, and its own role in it.",
        "outgoing: the old voters, which still vote during a joint change.",
        "by entry: the log entry with that membership; `-` for the initial one.",
    ]);
}

/// A node's role in a configuration.
fn standing(members: &Members, node: NodeId) -> &'static str {
    match (members.voters_hold(node), members.votes(node), members.learns(node)) {
        (true, ..) => "voter",
        (_, true, _) => "outgoing voter",
        (.., true) => "learner",
        _ if members.voters.is_empty() => "-",
        _ => "non-member",
    }
}

/// Everything that waits at a node, on one line if there is room.
fn waiting(queues: Queues, room: usize) -> String {
    let Queues { arrived, held, writes, calls } = queues;
    let held = (held > 0).then(|| format!("{} held", count(held as u64)));
    let some = |waiting: usize, noun| (waiting > 0).then(|| counted(waiting as u64, noun));
    let all = [some(arrived, "message"), held, some(writes, "write"), some(calls, "call")];
    let all: Vec<String> = all.into_iter().flatten().collect();
    match all.join(", ") {
        none if none.is_empty() => "-".into(),
        line if line.len() <= room => line,
        _ => all.join(",\n"),
    }
}

/// Whether a node runs, and whether it has lost its disk, as a word with its colour.
fn state(node: &NodeView) -> (&'static str, Style) {
    match (node.state, node.blank) {
        (Power::Up, false) => ("up", GOOD),
        (Power::Up, true) => ("blank", ODD),
        (Power::Paused, false) => ("paused", ODD),
        (Power::Paused, true) => ("paused, blank", ODD),
        (Power::Down, false) => ("down", BAD),
        (Power::Down, true) => ("down, blank", BAD),
    }
}

/// Links as `1-2`, or `1>2` for one direction.
fn links(all: &[(NodeId, NodeId)]) -> String {
    const SHOWN: usize = 60;
    let both = |&(from, to): &(NodeId, NodeId)| all.binary_search(&(to, from)).is_ok();
    let names = all.iter().filter(|link| link.0 < link.1 || !both(link));
    let names: Vec<String> =
        names.map(|link| format!("{}{}{}", link.0, if both(link) { '-' } else { '>' }, link.1)).collect();
    match names.len() {
        0 => "none".into(),
        1..=SHOWN => names.join(" "),
        more => format!("{} and {} more", names[..SHOWN].join(" "), count((more - SHOWN) as u64)),
    }
}

/// An active fault in a line: what it hit, and since when.
fn fault(fault: &FaultSpan) -> String {
    let since = moment(Time::from_nanos(fault.from_ns.unwrap_or_default()));
    let hit = if fault.nodes.is_empty() { String::new() } else { format!(" of {}", fault.nodes) };
    let strength = fault.strength.as_ref().map_or(String::new(), |strength| format!(" {strength}"));
    format!("{}: {}{strength}{hit}, since {since}", fault.name, fault.action)
}

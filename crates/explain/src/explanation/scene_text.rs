//! The scene of a failure, and the nodes of a stuck cluster, as text.

use crate::scene::{NodeEvent, Scene, Stuck};
use anstyle::Style;
use squall_core::ids::NodeSet;
use squall_judges::format::{count, moment, wrap};
use squall_render::page::{BAD, FAINT, ODD, Page};

/// Maximum number of running nodes of a stuck cluster that are described.
const STUCK_NODES: usize = 9;

/// Maximum number of places at which the goroutines of a node are shown. `--json` has all.
const WAITS: usize = 6;

/// The step that is missing or wrong, if one was found. Outside a finding, a setting may be its reason.
pub(super) fn show_likely_mistake(page: &mut Page<'_>, scene: &Scene, is_finding: bool) {
    if let Some(mistake) = &scene.mistake {
        let title = match (scene.is_lawful, is_finding) {
            (true, _) => "Allowed by Raft",
            (false, true) => "Likely mistake",
            (false, false) => "Missing step",
        };
        page.heading(title, &format!("as of {}", moment(scene.time)));
        page.paragraph(mistake, if scene.is_lawful { ODD } else { BAD });
    }
}

/// The nodes involved, and their steps.
pub(super) fn show_scene(page: &mut Page<'_>, scene: &Scene) {
    if !scene.nodes.is_empty() {
        page.heading("Nodes involved", &format!("at {}", moment(scene.time)));
    }
    for node in &scene.nodes {
        show_hanging(page, "  ", "    ", &node.text, Style::new());
    }

    if !scene.steps.is_empty() {
        page.heading("Their steps", "each event, and what the node did about it");
    }
    let time_width = scene.steps.last().map_or(0, |step| moment(step.time).len());
    for step in &scene.steps {
        let columns = format!("  {:>time_width$}  {:<3} ", moment(step.time), step.node.to_string());
        let style = if step.is_pinned { ODD } else { Style::new() };
        show_hanging(page, &columns, &" ".repeat(columns.len()), &step_text(step), style);
    }
}

/// A paragraph for each node of a cluster that is stuck.
pub(super) fn show_stuck(page: &mut Page<'_>, stuck: &Stuck) {
    let at = stuck.at.map_or("the end".into(), moment);
    page.heading("Stuck", &format!("the nodes at {at}, and their messages from {} on", moment(stuck.from)));
    let (up, down): (Vec<_>, Vec<_>) = stuck.nodes.iter().partition(|node| node.is_up);

    for node in up.iter().take(STUCK_NODES) {
        let mut text = format!("{} {}.", node.node, node.state);
        text.extend(node.waits_for.iter().map(|awaited| format!(" It waits for {awaited}.")));
        text.extend(node.last_change.iter().map(|change| format!(" Last change: it {change}.")));
        show_hanging(page, "  ", "    ", &text, Style::new());

        for repeat in &node.repeats {
            show_hanging(page, "    - ", "      ", &format!("sent {repeat}"), FAINT);
        }
        for wait in node.goroutines.iter().take(WAITS) {
            show_hanging(page, "    - ", "      ", wait, Style::new());
        }
    }

    if !down.is_empty() {
        let nodes: NodeSet = down.iter().map(|node| node.node).collect();
        let verb = if down.len() == 1 { "is" } else { "are" };
        page.paragraph(&format!("{nodes} {verb} down."), Style::new());
    }
    if up.len() > STUCK_NODES {
        page.paragraph("--json has the other nodes.", FAINT);
    }
}

/// A text whose first line begins with `first`, and whose other lines begin with `indent`.
fn show_hanging(page: &mut Page<'_>, first: &str, indent: &str, text: &str, style: Style) {
    let room = page.form.width.max(80).saturating_sub(indent.len());
    for (place, part) in wrap(text, room).lines().enumerate() {
        let start = if place == 0 { first } else { indent };
        page.text += &format!("{start}{}\n", page.styled(style, part));
    }
}

fn step_text(step: &NodeEvent) -> String {
    let times = count(step.times);
    match step.times {
        1 => step.what.clone(),
        _ if step.first < step.time => {
            format!("{} [{times} such steps since {}]", step.what, moment(step.first))
        }
        _ if step.may_go_on => format!("{} [at least {times} such steps]", step.what),
        _ => format!("{} [{times} such steps until {}]", step.what, moment(step.last)),
    }
}

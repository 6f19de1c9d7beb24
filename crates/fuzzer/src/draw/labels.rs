//! Names of the random streams from which faults and storms are drawn.
//!
//! A stream is named by what its faults do, so that a new storm in a profile does not change the others.
//! Renaming a variant of `Action`, `Target`, `Traffic` or `Corruption` changes its draws.

use squall_core::plan::{Action, Edge, Hits, Shape, Target};

/// The kind and the targets of an action, such as `Crash(Leader)`. Other numbers, such as rates, are left
/// out, so that changing them does not change when faults happen.
pub(super) fn label(action: &Action) -> String {
    let name = variant_name(action);
    let targets = match action.hits() {
        Hits::Links(shape) => shape_label(shape),
        Hits::Nodes(target) => target_label(*target),
    };

    // A few actions have another field that makes them a different kind of fault.
    match action {
        Action::Starve { kind, .. } => format!("{name}({kind:?}, {targets})"),
        Action::Corrupt { kind, clients, .. } => {
            let clients = if *clients { ", clients" } else { "" };
            format!("{name}({targets}, {}{clients})", variant_name(kind))
        }
        Action::Replace { new, .. } => format!("{name} {{ old: {targets}, new: {} }}", new.0),
        Action::Configure { raft, .. } => format!("{name}({targets}, {})", raft.names.join(", ")),
        _ => format!("{name}({targets})"),
    }
}

/// The name of an enum's variant, without its fields.
fn variant_name(value: &dyn std::fmt::Debug) -> String {
    // `Debug` writes `Name`, `Name(..)` or `Name { .. }`.
    let text = format!("{value:?}");
    text.split(['(', ' ']).next().unwrap_or_default().to_owned()
}

/// The label of the links that a fault hits, such as `Isolate(Leader)`.
fn shape_label(shape: &Shape) -> String {
    match shape {
        Shape::Groups(groups) => format!("Groups({})", list(groups.iter().map(|group| target_list(group)))),
        Shape::Keep(edges) => format!("Keep({})", list(edges.iter().map(edge_label))),
        Shape::Cut(edges) => format!("Cut({})", list(edges.iter().map(edge_label))),
        Shape::Isolate(target) => format!("Isolate({})", target_label(*target)),
        Shape::OneWay { from, to } => {
            format!("OneWay {{ from: {}, to: {} }}", target_list(from), target_list(to))
        }
        Shape::Bridge(target) => format!("Bridge({})", target_label(*target)),
        Shape::Chain(targets) => format!("Chain({})", target_list(targets)),
        Shape::Ring(targets) => format!("Ring({})", target_list(targets)),
    }
}

/// The label of one link: `Leader>Node(2)` for one direction, and `Leader-Node(2)` for both.
fn edge_label(edge: &Edge) -> String {
    let arrow = if edge.one_way { '>' } else { '-' };
    format!("{}{arrow}{}", target_label(edge.from), target_label(edge.to))
}

/// The labels of several targets, such as `[Leader, Node(2)]`.
fn target_list(targets: &[Target]) -> String {
    list(targets.iter().map(|target| target_label(*target)))
}

/// The label of a target. Nodes are written as plain numbers, so that the label does not depend on how their
/// types are printed.
fn target_label(target: Target) -> String {
    match target {
        Target::Node(node) => format!("Node({})", node.0),
        Target::Nodes(nodes) => format!("Nodes({})", list(nodes.iter().map(|node| node.0.to_string()))),
        _ => format!("{target:?}"),
    }
}

/// Joins the parts with commas, in square brackets.
fn list(parts: impl Iterator<Item = String>) -> String {
    format!("[{}]", parts.collect::<Vec<_>>().join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::ids::NodeId;

    #[test]
    fn different_actions_have_different_names() {
        let one_way = |from, to| Action::Partition(Shape::OneWay { from: vec![from], to: vec![to] });
        let edge = |one_way| Edge { from: Target::Leader, to: Target::Node(NodeId(2)), one_way };
        let groups = Shape::Groups(vec![vec![Target::Minority], vec![Target::Rest]]);
        for (action, expected) in [
            (Action::Crash(Target::Leader), "Crash(Leader)"),
            (Action::Pause(Target::Follower(2)), "Pause(Follower(2))"),
            (Action::Partition(groups.clone()), "Partition(Groups([[Minority], [Rest]]))"),
            (Action::Clog(groups), "Clog(Groups([[Minority], [Rest]]))"),
            (one_way(Target::Leader, Target::Rest), "Partition(OneWay { from: [Leader], to: [Rest] })"),
            (one_way(Target::Rest, Target::Leader), "Partition(OneWay { from: [Rest], to: [Leader] })"),
            (Action::Partition(Shape::Cut(vec![edge(false)])), "Partition(Cut([Leader-Node(2)]))"),
            (Action::Partition(Shape::Cut(vec![edge(true)])), "Partition(Cut([Leader>Node(2)]))"),
        ] {
            assert_eq!(label(&action), expected);
        }
    }
}

//! Names of the random streams from which faults and storms are drawn.
//!
//! A stream is named by what its faults do, so that a new storm in a profile does not change the others.
//! Renaming a variant of `Action`, `Target`, `Traffic` or `Corruption` changes its draws.

use squall_core::plan::{Action, Edge, Hits, Shape, Target};

/// The kind and the targets of an action. Other numbers, such as rates, are left out, so that changing them
/// does not change when faults happen.
pub(crate) fn label(action: &Action) -> String {
    let name = variant(action);
    let whom = match action.hits() {
        Hits::Links(shape) => links(shape),
        Hits::Nodes(target) => node(*target),
    };
    match action {
        Action::Starve { kind, .. } => format!("{name}({kind:?}, {whom})"),
        Action::Corrupt { kind, clients, .. } => {
            let clients = if *clients { ", clients" } else { "" };
            format!("{name}({whom}, {}{clients})", variant(kind))
        }
        Action::Replace { new, .. } => format!("{name} {{ old: {whom}, new: {} }}", new.0),
        Action::Configure { raft, .. } => format!("{name}({whom}, {})", raft.names.join(", ")),
        _ => format!("{name}({whom})"),
    }
}

/// The name of a variant, without its fields.
fn variant(value: &dyn std::fmt::Debug) -> String {
    format!("{value:?}").split(['(', ' ']).next().unwrap_or_default().to_owned()
}

fn links(shape: &Shape) -> String {
    match shape {
        Shape::Groups(groups) => format!("Groups({})", list(groups.iter().map(|group| nodes(group)))),
        Shape::Keep(edges) => format!("Keep({})", list(edges.iter().map(edge))),
        Shape::Cut(edges) => format!("Cut({})", list(edges.iter().map(edge))),
        Shape::Isolate(target) => format!("Isolate({})", node(*target)),
        Shape::OneWay { from, to } => format!("OneWay {{ from: {}, to: {} }}", nodes(from), nodes(to)),
        Shape::Bridge(target) => format!("Bridge({})", node(*target)),
        Shape::Chain(targets) => format!("Chain({})", nodes(targets)),
        Shape::Ring(targets) => format!("Ring({})", nodes(targets)),
    }
}

fn edge(edge: &Edge) -> String {
    let arrow = if edge.one_way { '>' } else { '-' };
    format!("{}{arrow}{}", node(edge.from), node(edge.to))
}

fn nodes(targets: &[Target]) -> String {
    list(targets.iter().map(|target| node(*target)))
}

fn node(target: Target) -> String {
    match target {
        Target::Node(node) => format!("Node({})", node.0),
        Target::Nodes(nodes) => format!("Nodes({})", list(nodes.iter().map(|node| node.0.to_string()))),
        _ => format!("{target:?}"),
    }
}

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

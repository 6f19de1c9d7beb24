//! The links that a fault hits: whether there are such links, and whether the nodes at their ends can be told
//! apart.

use super::setting::Setting;
use super::targets::{listed, mark, same, several, single};
use crate::scenario::notes::Notes;
use crate::scenario::path::Path;
use squall_core::collections::{SortedMap, SortedSet};
use squall_core::plan::{Edge, Shape, Target};

/// Why a target is named once.
const ONE_PLACE: &str = "a node is in one place only; remove one of the two";

/// Notes what is wrong with links.
pub(super) fn check_links(path: &Path<'_>, links: &Shape, setting: &Setting<'_>, notes: &mut Notes<'_>) {
    let before = notes.count();
    let all = if notes.is_written(&path.field("links")) { "links" } else { "isolate" };
    let field = match links {
        Shape::Groups(_) => "groups",
        Shape::Keep(_) => "keep",
        Shape::Cut(_) => "cut",
        Shape::Isolate(_) => all,
        Shape::OneWay { .. } => "oneway",
        Shape::Bridge(_) => "bridge",
        Shape::Chain(_) => "chain",
        Shape::Ring(_) => "ring",
    };
    let path = &path.field(field);
    match links {
        Shape::Groups(given) => {
            groups(path, given, setting, notes);
            if notes.count() == before {
                left_alone(path, given, setting, notes);
            }
        }
        Shape::Keep(links) => {
            edges(path, links, setting, notes);
            cut_within_sites(path, links, setting, notes);
        }
        Shape::Cut(links) => {
            if links.is_empty() {
                notes.error(path, "no link is cut", "name at least one, for example \"1-2\"");
            }
            edges(path, links, setting, notes);
        }
        Shape::Isolate(target) => {
            several(path, *target, setting, notes);
        }
        Shape::OneWay { from, to } => one_way(path, (from, to), setting, notes),
        Shape::Bridge(target) => {
            at_least(3, "a bridge links two halves", path, setting, notes);
            single(path, *target, setting, notes);
        }
        Shape::Chain(targets) => {
            at_least(3, "a chain leaves some links out", path, setting, notes);
            list(path, targets, setting, notes);
        }
        Shape::Ring(targets) => {
            at_least(4, "a ring leaves some links out", path, setting, notes);
            list(path, targets, setting, notes);
        }
    }
    if notes.count() == before {
        enough_nodes(path, links, setting, notes);
    }
}

fn at_least(least: u32, why: &str, path: &Path<'_>, setting: &Setting<'_>, notes: &mut Notes<'_>) {
    if setting.nodes < least {
        let message = format!("{why}: that needs {least} nodes, and the cluster has {}", setting.nodes);
        notes.error(path, message, format!("ask for at least {least} `voters`, or cut other links"));
    }
}

fn edges(path: &Path<'_>, links: &[Edge], setting: &Setting<'_>, notes: &mut Notes<'_>) {
    for (i, Edge { from, to, .. }) in links.iter().enumerate() {
        let path = path.item(i);
        let mut is_end = |end: Target| is_site(end, setting) || single(&path, end, setting, notes);
        let are_there = is_end(*from) && is_end(*to);
        // "east-east" means the links within that site.
        if are_there && same(*from, *to, setting) && setting.size(*from) == 1 {
            notes.error(&path, "a link leads from one node to another", "name two different nodes");
        }
    }
}

/// Whether an end of a link is a site, or another name for a list of nodes: plans don't tell these apart.
fn is_site(end: Target, setting: &Setting<'_>) -> bool {
    matches!(setting.unnamed(end), Target::Nodes(_))
}

/// Warns of a site that keeps links to others, but none between its own nodes. That is rarely meant.
fn cut_within_sites(path: &Path<'_>, kept: &[Edge], setting: &Setting<'_>, notes: &mut Notes<'_>) {
    let mut missing = Vec::new();
    let mut seen = SortedSet::new();
    for end in kept.iter().flat_map(|edge| [edge.from, edge.to]) {
        let (Target::Named(place), Target::Nodes(site)) = (end, setting.unnamed(end)) else { continue };
        let is_inside =
            |end| setting.numbered(end).is_some_and(|nodes| nodes.iter().any(|node| site.contains(node)));
        let is_inner = |edge: &Edge| is_inside(edge.from) && is_inside(edge.to);
        if site.len() > 1 && seen.insert(place) && !kept.iter().any(is_inner) {
            missing.push(format!("\"{0}-{0}\"", setting.names[place as usize].name));
        }
    }

    if !missing.is_empty() {
        let help = format!("to keep them, add {}", missing.join(", "));
        notes.warn(path, "`keep` also cuts the links within a site", help);
    }
}

/// The targets of a list that stands alone; each at most once.
fn list(path: &Path<'_>, targets: &[Target], setting: &Setting<'_>, notes: &mut Notes<'_>) {
    if targets.is_empty() {
        notes.error(path, "this list is empty", "name at least one, for example `[All]`, `[Leader, Rest]`");
    }
    let mut seen = SortedMap::new();
    for (i, target) in targets.iter().enumerate() {
        if !listed(&path.item(i), *target, setting, notes) {
            continue;
        }
        if let Some((_, first)) = mark(&mut seen, *target, (0, i), setting) {
            let beside = (&path.item(first), "named here first");
            notes.error_beside(&path.item(i), "named twice in this list", ONE_PLACE, beside);
        } else if *target == Target::All && targets.len() > 1 {
            let help = "remove the others, or `All`";
            notes.error(&path.item(i), "`All` is every node, so nothing can stand beside it", help);
        }
    }
}

fn groups(path: &Path<'_>, groups: &[Vec<Target>], setting: &Setting<'_>, notes: &mut Notes<'_>) {
    if groups.is_empty() {
        notes.error(path, "there is no group", "name at least one, for example `[[Leader], [Rest]]`");
    }
    let before = notes.count();
    let mut seen = SortedMap::new();
    for (i, group) in groups.iter().enumerate() {
        let path_of_group = path.item(i);
        if group.is_empty() {
            notes.error(&path_of_group, "this group is empty", "name a node, or remove the group");
        }
        for (j, target) in group.iter().enumerate() {
            let path_of_member = path_of_group.item(j);
            if !listed(&path_of_member, *target, setting, notes) {
                continue;
            }
            if let Some((k, l)) = mark(&mut seen, *target, (i, j), setting) {
                let message = if i == k { "named twice in this group" } else { "named in two groups" };
                let other = path.item(k);
                let beside = (&other.item(l), "named here first");
                notes.error_beside(&path_of_member, message, ONE_PLACE, beside);
            } else if setting.unnamed(*target) == Target::All {
                let help = "to cut every link write `isolate: All`, to cut some name the nodes of each side";
                notes.error(&path_of_member, "a group of all nodes cuts no link", help);
            }
        }
    }
    if let [only] = groups
        && notes.count() == before
        && (only.contains(&Target::Rest) || named(only, setting) >= setting.nodes)
    {
        let help = "add another group, or leave nodes out of this one";
        notes.error(path, "a single group of all nodes cuts no link", help);
    }
}

/// Warns of groups that leave two nodes or more out: each of them is alone, where they are most likely meant
/// to stay together.
fn left_alone(path: &Path<'_>, groups: &[Vec<Target>], setting: &Setting<'_>, notes: &mut Notes<'_>) {
    let named: u32 = groups.iter().flatten().map(|target| setting.size(*target)).sum();
    let left = setting.nodes.saturating_sub(named);
    if left >= 2 {
        let message = format!("each of the {left} nodes in no group is alone");
        let help = "to keep them together add the group `[Rest]`; if every link of some nodes is meant, name these instead of \
                    `groups`";
        notes.warn(path, message, help);
    }
}

fn one_way(
    path: &Path<'_>,
    (from, to): (&[Target], &[Target]),
    setting: &Setting<'_>,
    notes: &mut Notes<'_>,
) {
    let before = notes.count();
    list(&path.field("from"), from, setting, notes);
    list(&path.field("to"), to, setting, notes);
    if notes.count() > before {
        return;
    }
    if from.contains(&Target::Rest) && to.contains(&Target::Rest) {
        let help = "`Rest` is every node that is not named; name the nodes on the other side";
        notes.error(&path.field("to"), "`Rest` stands on one side only", help);
    } else if let ([from], [to]) = (from, to)
        && setting.unnamed(*from) != Target::All
        && same(*from, *to, setting)
    {
        notes.error(path, "a link leads from one node to another", "name other nodes in `to`");
    }
}

/// Notes a fault that names more nodes than there are.
fn enough_nodes(path: &Path<'_>, links: &Shape, setting: &Setting<'_>, notes: &mut Notes<'_>) {
    let targets = links.targets();
    let named = named(&targets, setting);
    if named <= setting.nodes {
        return;
    }
    let majorities = targets.iter().filter(|target| setting.unnamed(**target) == Target::Majority).count();
    let message = match majorities {
        0 | 1 => format!("this names {named} different nodes, and the cluster has {}", setting.nodes),
        _ => "two majorities of one cluster always share a node, so they can't both be named".to_string(),
    };
    let help = match links {
        Shape::Cut(_) | Shape::Keep(_) => "name fewer",
        _ => "name fewer, or write `Rest` for those that are left",
    };
    notes.error(path, message, help);
}

/// How many different nodes some targets name at least. Roles and numbers may be the same nodes; what is
/// drawn is drawn from those that are left. A name may be bound long before, so of those that it stands for
/// by role nothing is known.
fn named(targets: &[Target], setting: &Setting<'_>) -> u32 {
    let (mut numbers, mut roles, mut names) = (SortedSet::new(), SortedSet::new(), SortedSet::new());
    let mut drawn = 0;
    for &target in targets {
        if let Target::Named(name) = target
            && !names.insert(name)
        {
            continue;
        }
        match setting.unnamed(target) {
            Target::Node(node) => drop(numbers.insert(node.0)),
            Target::Nodes(nodes) => numbers.extend(nodes.iter().map(|node| node.0)),
            Target::Leader | Target::Follower(_) if matches!(target, Target::Named(_)) => {}
            Target::Leader => drop(roles.insert(0)),
            Target::Follower(k) => drop(roles.insert(k)),
            Target::Random | Target::Majority | Target::Minority => drawn += setting.size(target),
            Target::All | Target::Rest | Target::Named(_) | Target::EventNode | Target::EventPeer => {}
        }
    }
    drawn.saturating_add(numbers.len().max(roles.len()) as u32)
}

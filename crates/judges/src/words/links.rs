//! Which links a fault hit, in words.

use super::format::counted;
use squall_core::collections::SortedSet;
use squall_core::ids::NodeId;
use std::collections::BTreeSet;

/// Directed links between nodes, sender first.
pub(crate) type Links = BTreeSet<(NodeId, NodeId)>;

/// More links than this are counted, not listed.
const LISTED: usize = 8;
/// More nodes than this are not sorted into groups.
const GROUPED: u32 = 15;

/// Describes the links that were hit: as all links, a partition, a list, all links from some nodes to others,
/// or all but a few. Otherwise gives their number.
pub(crate) fn words(links: &Links, nodes: u32) -> String {
    let of_all = || pairs(nodes).filter(|(from, to)| from != to);
    if links.is_empty() {
        return counted(0, "directed link");
    }
    if nodes > 2 && links.len() as u64 == u64::from(nodes) * u64::from(nodes - 1) {
        return "all links".into();
    }
    let groups = if nodes > GROUPED { None } else { kept_apart(links, nodes) };
    if let Some(groups) = groups {
        let groups = groups.iter().map(|group| names(group.iter().copied()));
        return joined(groups, " | ");
    }
    if let Some(named) = each(links) {
        return named;
    }
    if let Some((one, other)) = two_sides(links) {
        return format!("between {} and {}", names(one.iter().copied()), names(other.iter().copied()));
    }
    let (from, to): (SortedSet<NodeId>, SortedSet<NodeId>) = links.iter().copied().unzip();
    let is_product = |(a, b): &(NodeId, NodeId)| from.contains(a) && to.contains(b);
    if of_all().filter(is_product).count() == links.len() {
        let name = |side: &SortedSet<NodeId>| match side.len() == nodes as usize {
            true => "all".into(),
            false => names(side.iter().copied()),
        };
        return format!("from {} to {}", name(&from), name(&to));
    }
    if nodes <= GROUPED
        && let Some(rest) = each(&of_all().filter(|link| !links.contains(link)).collect())
    {
        return format!("all links but {rest}");
    }
    counted(links.len() as u64, "directed link")
}

/// The same as the subject of a sentence, and whether that is one link.
pub fn subject(links: &Links, nodes: u32) -> (String, bool) {
    let is_one = links
        .first()
        .is_some_and(|&(from, to)| links.iter().all(|it| *it == (from, to) || *it == (to, from)));
    let groups = if nodes > GROUPED { None } else { kept_apart(links, nodes) };
    let subject = match (groups, each(links)) {
        (_, Some(link)) if is_one => format!("the link {link}"),
        _ if links.len() as u64 == u64::from(nodes) * u64::from(nodes - 1) => "all links".into(),
        (Some(groups), _) => {
            let named = groups.iter().map(|group| names(group.iter().copied()));
            match groups.len() {
                2 => format!("the links between {}", joined(named, " and ")),
                many => format!("the links between {many} groups ({})", joined(named, " | ")),
            }
        }
        (_, Some(each)) => format!("the links {each}"),
        _ => counted(links.len() as u64, "directed link"),
    };
    (subject, is_one)
}

/// Two groups of nodes such that these are exactly the links between them, both ways; none if there are no
/// such groups.
fn two_sides(links: &Links) -> Option<(SortedSet<NodeId>, SortedSet<NodeId>)> {
    let (first, _) = links.first()?;
    let beyond = |node: NodeId| links.iter().filter(move |link| link.0 == node).map(|link| link.1).collect();
    let other: SortedSet<NodeId> = beyond(*first);
    let one: SortedSet<NodeId> = beyond(*other.first()?);
    let crosses = |a: &NodeId, b: &NodeId| one.contains(a) && other.contains(b);
    let all = links.iter().all(|(a, b)| crosses(a, b) || crosses(b, a));
    (all && !one.iter().any(|node| other.contains(node)) && links.len() == 2 * one.len() * other.len())
        .then_some((one, other))
}

/// Each of these links; none if they are too many.
fn each(links: &Links) -> Option<String> {
    let both = |&(from, to): &(NodeId, NodeId)| links.contains(&(to, from));
    let named = links.iter().filter(|link| !both(link) || link.0 < link.1);
    let mut named = named.map(|link| format!("{}{}{}", link.0, if both(link) { "-" } else { ">" }, link.1));
    let listed: Vec<String> = named.by_ref().take(LISTED).collect();
    named.next().is_none().then(|| joined(listed.into_iter(), " "))
}

fn names(nodes: impl Iterator<Item = NodeId>) -> String {
    joined(nodes.map(|node| node.to_string()), " ")
}

/// All ordered pairs of nodes, including each node with itself.
fn pairs(nodes: u32) -> impl Iterator<Item = (NodeId, NodeId)> {
    (1..=nodes).flat_map(move |a| (1..=nodes).map(move |b| (NodeId(a), NodeId(b))))
}

fn joined(parts: impl Iterator<Item = String>, between: &str) -> String {
    parts.collect::<Vec<_>>().join(between)
}

/// The groups of the partition that these links make; none unless they are exactly a partition's links, both
/// ways.
pub fn kept_apart(links: &BTreeSet<(NodeId, NodeId)>, voters: u32) -> Option<Vec<Vec<NodeId>>> {
    if links.is_empty() {
        return None;
    }
    let is_apart = |a: NodeId, b: NodeId| links.contains(&(a, b));
    let mut groups: Vec<Vec<NodeId>> = Vec::new();
    for node in (1..=voters).map(NodeId) {
        match groups.iter_mut().find(|group| !is_apart(group[0], node)) {
            Some(group) => group.push(node),
            None => groups.push(vec![node]),
        }
    }
    let group_of = |node: NodeId| groups.iter().position(|group| group.contains(&node));
    let fits = |(a, b): (NodeId, NodeId)| a == b || is_apart(a, b) == (group_of(a) != group_of(b));
    pairs(voters).all(fits).then_some(groups)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_words(links: &[(u32, u32)], voters: u32) -> String {
        words(&links.iter().map(|&(from, to)| (NodeId(from), NodeId(to))).collect(), voters)
    }

    fn both(links: &[(u32, u32)]) -> Vec<(u32, u32)> {
        links.iter().flat_map(|&(a, b)| [(a, b), (b, a)]).collect()
    }

    #[test]
    fn more_than_two_groups_are_counted_and_kept_apart() {
        let links = both(&[(1, 2), (1, 3), (1, 4), (2, 3), (2, 4)]);
        let links = links.into_iter().map(|(from, to)| (NodeId(from), NodeId(to))).collect();
        assert_eq!(subject(&links, 4).0, "the links between 3 groups (n1 | n2 | n3 n4)");
    }

    #[test]
    fn links_are_told_as_groups_or_one_by_one_or_counted() {
        assert_eq!(in_words(&both(&[(1, 2), (1, 3)]), 3), "n1 | n2 n3");
        assert_eq!(in_words(&both(&[(1, 3), (1, 4), (2, 3), (2, 4)]), 4), "n1 n2 | n3 n4");
        assert_eq!(in_words(&both(&[(1, 2), (1, 3), (2, 3)]), 3), "all links");
        assert_eq!(in_words(&both(&[(1, 2)]), 3), "n1-n2");
        assert_eq!(in_words(&[(2, 1), (3, 1)], 3), "n2>n1 n3>n1");
        assert_eq!(in_words(&[(1, 2), (2, 1), (3, 1)], 4), "n1-n2 n3>n1");
        assert_eq!(in_words(&[], 3), "0 directed links");
        let all_but_one_way: Vec<(u32, u32)> =
            (1..=5).flat_map(|a| (1..=5).map(move |b| (a, b))).filter(|(a, b)| a < b).collect();
        assert_eq!(in_words(&all_but_one_way, 5), "10 directed links");
        let sides: Vec<(u32, u32)> = (1..=3).flat_map(|a| (5..=7).map(move |b| (a, b))).collect();
        assert_eq!(in_words(&both(&sides), 7), "between n1 n2 n3 and n5 n6 n7");
        let to_two: Vec<(u32, u32)> = [1, 2]
            .into_iter()
            .flat_map(|to| (1..=6).filter(move |from| *from != to).map(move |from| (from, to)))
            .collect();
        assert_eq!(in_words(&to_two, 6), "from all to n1 n2");
        let chain: Vec<(u32, u32)> = (1..=7)
            .flat_map(|a| (1..=7).map(move |b| (a, b)))
            .filter(|(a, b): &(u32, u32)| a.abs_diff(*b) > 1)
            .collect();
        assert_eq!(in_words(&chain, 7), "all links but n1-n2 n2-n3 n3-n4 n4-n5 n5-n6 n6-n7");
    }
}

//! The names that a scenario gives to targets and sites. Values refer to them, so they are collected before
//! any value is read.

use super::document::{Content, Value};
use squall_core::collections::SortedSet;

/// How many hyphens of a link are tried. A name has fewer.
const MOST_JOINTS: usize = 100;

/// The names of a scenario's targets and sites.
pub(super) fn all<'v>(file: &'v Value<'_>) -> impl Iterator<Item = &'v str> {
    let targets = file.field("names").map_or(&[][..], Value::items);
    targets.iter().filter_map(|target| target.key.as_deref()).chain(sites(file))
}

/// The names of a scenario's sites, in order.
pub(super) fn sites<'v>(file: &'v Value<'_>) -> Vec<&'v str> {
    let sites = file.field("network").and_then(|network| network.field("sites"));
    sites.map_or(&[][..], Value::items).iter().filter_map(|site| site.field("name")?.text()).collect()
}

/// The sites that a scenario uses as `Named(..)` or in a link such as `"east-west"`, in order.
pub(super) fn sites_as_targets<'v>(file: &'v Value<'_>) -> Vec<&'v str> {
    let mut sites = sites(file);
    if sites.is_empty() {
        return sites;
    }

    // Only a name has hyphens. So `"us-east-2"` does not use a site `us`, unless `east-2` is a name.
    let defined: SortedSet<&str> = all(file).collect();
    let may_be_end = |text: &'v str| !text.contains('-') || defined.contains(&text);

    let mut used = Vec::new();
    let mut open = vec![file];
    while let Some(value) = open.pop() {
        let texts = value.items().iter().filter_map(Value::text);
        if value.word == "Named" {
            used.extend(texts);
        } else if matches!(value.content, Content::Square(_)) {
            let links = texts.flat_map(possible_ends).filter(|(from, to)| may_be_end(from) && may_be_end(to));
            used.extend(links.flat_map(<[&str; 2]>::from));
        }
        open.extend(value.items());
    }

    let used = SortedSet::from_iter(used);
    sites.retain(|site| used.contains(site));
    sites
}

/// All ways to split a link into two ends. Names may have hyphens, so any hyphen may be the one between them.
pub(super) fn possible_ends(link: &str) -> Vec<(&str, &str)> {
    let joints = link.match_indices(if link.contains('>') { '>' } else { '-' }).take(MOST_JOINTS);
    joints.map(|(at, _)| (&link[..at], &link[at + 1..])).collect()
}

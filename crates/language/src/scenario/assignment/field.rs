//! Finds the field that a path, or the end of one, stands for.
//!
//! The fields of items, such as those of `cluster.nodes`, always need the number of their item. So
//! `heartbeat` is that of the whole cluster.

use super::Assignment;
use super::options::with_options;
use crate::scenario::described::Shape;
use crate::scenario::edit::Key;
use crate::scenario::everyday_words::Defence;
use crate::scenario::parse::DEEPEST;
use crate::scenario::path::{PathSegment, parsed};
use crate::scenario::schema::Scenario;
use crate::scenario::suggest::{meant, other_way};
use crate::scenario::vocabulary::{Entry, Kind, Language, Section, homes};

/// Settings of real systems, and the fields that they stand for.
const OF_SYSTEMS: [(&[&str], &str); 6] = [
    (
        &["raft_multiplier", "performance_multiplier"],
        "`heartbeat` and `election_timeout`: a multiplier of 1 is `--set heartbeat=100ms --set \
         election_timeout=1s..2s`, and both grow in proportion",
    ),
    (
        &["raft_base_tick_interval", "raft_heartbeat_ticks", "raft_election_timeout_ticks"],
        "`heartbeat` and `election_timeout`, which are times: TiKV's defaults are `--set heartbeat=2s --set \
         election_timeout=10s..20s`",
    ),
    (&["heartbeat_interval", "tick_interval"], "`heartbeat`, as in `--set heartbeat=100ms`"),
    (&["election_interval"], "`election_timeout`, as in `--set election_timeout=3s..6s`"),
    (&["snapshot_count", "snapshot_threshold"], "`snapshot_every`, which counts bytes and not entries"),
    (&["bootstrap_expect", "max_replicas", "initial_cluster"], "`voters`, as in `--set voters=5`"),
];

/// The place of a value in a scenario.
#[derive(Clone, Debug)]
pub(super) struct Field {
    pub(super) path: Vec<Key>,
    /// The variants that have it, if it is no field of a struct.
    pub(super) variants: Vec<&'static str>,
    pub(super) is_text: bool,
    /// Whether its value is a pair, such as `150ms..300ms`.
    pub(super) is_pair: bool,
}

/// A field that lies in no list.
struct Known {
    names: Vec<&'static str>,
    entry: &'static Entry,
    variants: Vec<&'static str>,
}

impl Field {
    pub(super) fn named(name: &str) -> Result<Self, String> {
        // Options of a command line have hyphens, so users write them in fields too.
        let underscored = name.replace('-', "_");
        let steps = parsed(&underscored).ok_or_else(|| {
            format!(
                "`{name}` is no field\nhelp: write it like voters, cluster.raft.heartbeat or 'faults[0].at'"
            )
        })?;
        if steps.len() > DEEPEST {
            return Err(format!(
                "a field's path has at most {DEEPEST} parts\nhelp: write it like 'faults[0].do.rate'"
            ));
        }
        let key = |step: &PathSegment<'_>| match step {
            PathSegment::Field(name) => Key::Field((*name).into()),
            PathSegment::Item(place) | PathSegment::Entry(_, place) => Key::Place(*place),
            PathSegment::Key => unreachable!("no written path has this step"),
        };

        let before_item = Vec::from_iter(underscored.split('[').next().unwrap_or_default().split('.'));
        let Known { names, entry, variants } = ending_with(&before_item)?;
        let in_item = &steps[before_item.len()..];
        Ok(Self {
            path: names
                .iter()
                .map(|name| key(&PathSegment::Field(name)))
                .chain(in_item.iter().map(key))
                .collect(),
            variants,
            is_text: entry.form == String::FORM,
            is_pair: entry.example.starts_with('(') && entry.inner().is_none(),
        })
    }

    /// Whether another field is this one, lies in it, or lies in the same struct.
    pub(super) fn is_in_or_beside(&self, other: &Self) -> bool {
        let parent = &self.path[..self.path.len() - 1];
        other.path.starts_with(&self.path) || other.path[..other.path.len() - 1] == *parent
    }
}

fn all_known() -> Vec<Known> {
    let mut all = Vec::new();
    add_fields(Scenario::SECTION.expect("a scenario is a struct"), &[], &mut all);
    all
}

fn add_fields(section: &'static Section, path: &[&'static str], all: &mut Vec<Known>) {
    for entry in section.entries {
        let names = [path, &[entry.name]].concat();
        all.push(Known { names: names.clone(), entry, variants: Vec::new() });

        match entry.inner().filter(|_| !entry.form.contains("list") && !entry.form.contains("map")) {
            Some(inner) if inner.kind == Kind::Struct => add_fields(inner, &names, all),
            Some(inner) => inner.entries.iter().for_each(|variant| add_variant(variant, &names, all)),
            None => {}
        }
    }
}

fn add_variant(variant: &Entry, path: &[&'static str], all: &mut Vec<Known>) {
    let fields = variant.inner().filter(|inner| inner.kind == Kind::Struct);
    for entry in fields.into_iter().flat_map(|fields| fields.entries) {
        let names = [path, &[entry.name]].concat();
        match all.iter_mut().find(|known| known.names == names) {
            Some(known) => known.variants.push(variant.name),
            None => all.push(Known { names, entry, variants: vec![variant.name] }),
        }
    }
}

/// The field with this whole path, or else the only one whose path ends so.
fn ending_with(end: &[&str]) -> Result<Known, String> {
    let mut fitting = all_known();
    let is_whole = fitting.iter().any(|known| known.names == end);
    fitting.retain(|known| if is_whole { known.names == end } else { known.names.ends_with(end) });

    match fitting.len() {
        1 => Ok(fitting.remove(0)),
        0 => Err(format!("there is no field `{}`\nhelp: {}", end.join("."), help(end[end.len() - 1]))),
        _ => Err(format!("`{}` is ambiguous\nhelp: write {}", end.join("."), either(&fitting))),
    }
}

/// What may be meant by a path that ends with this name.
fn help(name: &str) -> String {
    let mut similar = all_known();
    let names = Vec::from_iter(similar.iter().map(|known| known.entry.name));
    let is_known = names.contains(&name);
    let near = if is_known { vec![name] } else { meant(name, &names, false) };
    similar.retain(|known| near.contains(&known.entry.name));

    let in_items = homes(Language::Scenario, name);
    let as_options =
        |help: &str, parent: &str| with_options(help, parent, &|one: &Assignment| format!("--set {one}"));
    if let Some((_, fields)) = OF_SYSTEMS.iter().find(|(settings, _)| settings.contains(&name)) {
        format!("this setting stands for {fields}")
    } else if let Some(words) = other_way("network", name).filter(|_| !is_known) {
        as_options(words, "")
    } else if let Some(home) = in_items.first().filter(|_| !is_known) {
        format!("`{name}` belongs {home}; name its item, as in 'faults[0].at' or 'faults[0].do.rate'")
    } else if !similar.is_empty() {
        format!("did you mean {}?", either(&similar))
    } else {
        let all = "`squall list --vocabulary cluster` has fields, and so do `raft`, `network` and `clients`";
        Defence::named(name).map_or(all.into(), |defence| defence.help_with(as_options))
    }
}

fn either(fields: &[Known]) -> String {
    Vec::from_iter(fields.iter().map(|known| format!("`{}`", known.names.join(".")))).join(" or ")
}

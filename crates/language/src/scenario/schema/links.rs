//! The links that a fault hits, which can be named in several ways.

use crate::scenario::described::{Entry, Fields, Group, Names, Reader, Text};
use squall_core::plan::{Edge, Shape as Links, Target};
use squall_describe::describe;

/// The ways to name links that all faults have.
#[describe]
#[derive(Default)]
struct Ways {
    /// All links between nodes of different groups. A node in no group is alone.
    #[value(example = [[Leader, Follower(1)], [Rest]], form = "list of lists of Target")]
    groups: Option<Vec<Vec<Target>>>,
    /// All links except these.
    #[value(example = ["leader-slowpoke", "2-3"])]
    keep: Option<Vec<Edge>>,
    /// Only these links: `1-2` is both directions, `1>2` one.
    #[value(example = ["1-2", "leader>3"])]
    cut: Option<Vec<Edge>>,
    /// The links from some nodes to others, but not those back.
    #[value(example = (from: [Leader], to: [Rest]))]
    oneway: Option<OneWay>,
    /// The other nodes are two halves, which are linked by this one only.
    #[value(example = Node(3), limit = "one node, of at least 3")]
    bridge: Option<Target>,
    /// Each node is linked only to the one before and the one after it.
    #[value(example = [Leader, Rest], limit = "at least 3 nodes")]
    chain: Option<Vec<Target>>,
    /// Each node is linked to just enough neighbours on both sides for a majority.
    #[value(example = [All], limit = "at least 4 nodes")]
    ring: Option<Vec<Target>>,
}

/// The links from some nodes to others.
#[describe("oneway")]
struct OneWay {
    /// The senders.
    #[value(example = [Leader])]
    from: Vec<Target>,
    /// The receivers.
    #[value(example = [Rest])]
    to: Vec<Target>,
}

/// Where links are cut or held.
#[describe]
struct Cutting {
    #[value(flat)]
    ways: Ways,
    /// All links of these nodes, also those between them.
    #[value(example = Leader)]
    isolate: Option<Target>,
}

/// Where something is done to single messages, which isolates nobody.
#[describe]
struct Hitting {
    #[value(flat)]
    ways: Ways,
    /// All links of these nodes, also those between them.
    #[value(example = All)]
    links: Option<Target>,
}

/// The links that are cut or held.
pub(super) struct CutLinks(Links);

/// The links on which messages are hit.
pub(super) struct HitLinks(Links);

macro_rules! links {
    ($type:ident, $described:ident, $all:ident) => {
        wraps!($type, Links);

        impl Group for $type {
            const ENTRIES: &'static [Entry] = $described::ENTRIES;

            fn read(fields: &Fields<'_>, reader: &mut Reader<'_>) -> Self {
                let $described { ways, $all: all } = $described::read(fields, reader);
                Self(one_way_of(ways, all, fields, reader))
            }

            fn write(&self, names: &Names<'_>) -> Vec<(&'static str, Text)> {
                let (ways, all) = ways(&self.0);
                Group::write(&$described { ways, $all: all }, names)
            }
        }
    };
}
links!(CutLinks, Cutting, isolate);
links!(HitLinks, Hitting, links);

/// The links, if they are named in just one way.
fn one_way_of(ways: Ways, all: Option<Target>, fields: &Fields<'_>, reader: &mut Reader<'_>) -> Links {
    let message = match fields.written()[..] {
        [_] => None,
        [] => Some("nothing says which links are meant".to_string()),
        [one, other, ..] => Some(format!("`{one}` and `{other}` both say which links are meant")),
    };
    if let Some(message) = message {
        let all = if fields.has("isolate") { "isolate" } else { "links" };
        let help = format!(
            "write one of these, for example `groups: [[Leader], [Rest]]`, `{all}: Leader`, `cut: [\"1-2\"]`, `keep: [\"1-2\"]`, \
             `oneway: (from: [Leader], to: [Rest])`, `bridge: Node(3)`, `chain: [All]`, `ring: [All]`"
        );
        reader.mistake(fields.around.place.clone(), message, help);
    }
    let Ways { groups, keep, cut, oneway, bridge, chain, ring } = ways;
    let named = groups.map(Links::Groups).or(keep.map(Links::Keep)).or(cut.map(Links::Cut));
    let named = named.or(oneway.map(|OneWay { from, to }| Links::OneWay { from, to }));
    let named = named.or(bridge.map(Links::Bridge)).or(chain.map(Links::Chain)).or(ring.map(Links::Ring));
    named.or(all.map(Links::Isolate)).unwrap_or(Links::Isolate(Target::Random))
}

/// The fields with which links are written.
fn ways(links: &Links) -> (Ways, Option<Target>) {
    let (mut ways, mut all) = (Ways::default(), None);
    match links.clone() {
        Links::Groups(groups) => ways.groups = Some(groups),
        Links::Keep(links) => ways.keep = Some(links),
        Links::Cut(links) => ways.cut = Some(links),
        Links::Isolate(target) => all = Some(target),
        Links::OneWay { from, to } => ways.oneway = Some(OneWay { from, to }),
        Links::Bridge(target) => ways.bridge = Some(target),
        Links::Chain(targets) => ways.chain = Some(targets),
        Links::Ring(targets) => ways.ring = Some(targets),
    }
    (ways, all)
}

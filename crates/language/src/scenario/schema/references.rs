//! Values that stand for something else in the file: the id of a fault, the name of a target, an end of a
//! link.

use crate::scenario::defined_names::possible_ends;
use crate::scenario::described::{Names, Reader, Section, Shape, Text, Value};
use crate::scenario::document::Content;
use crate::scenario::help::Help;
use crate::scenario::nearest::all_nearest;
use crate::scenario::problem::excerpt;
use crate::scenario::rewrite::quoted;
use crate::scenario::vocabulary::Language;
use squall_core::ids::NodeId;
use squall_core::plan::{Edge, Target};

/// To how many names an unknown one is compared.
const MOST_COMPARED: usize = 50;

/// How links are written.
const LINKS: &str = "for example, \"1-2\" is both directions and \"1>2\" is one";

/// How the ends of a link are written.
const ENDS: &str =
    "an end is a node's number, `leader`, `follower1` and so on, `random`, a site, or one of `names`";

/// The place of a fault, which is written by its id.
pub(super) struct FaultId(u32);
wraps!(FaultId, u32);

/// The place of a name for a target, which is written as it is.
pub(super) struct TargetName(u32);
wraps!(TargetName, u32);

impl Shape for FaultId {
    const FORM: &'static str = "id";

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        let id = String::read(value, reader)?;
        if let Some(place) = reader.references.ids.get(id.as_str()) {
            return Some(Self(*place as u32));
        }
        let known: Vec<&str> = reader.references.ids.keys().copied().take(MOST_COMPARED).collect();
        let help = respelt(&id, value, &known).unwrap_or_else(|| match known[..] {
            [] => format!("give the fault that is meant an id: `(id: \"{}\", ..)`", excerpt(&id)).into(),
            _ => format!("there are {}", in_quotes(&known)).into(),
        });
        if !reader.references.are_in_part {
            reader.mistake(value.place.clone(), format!("no fault has the id `{}`", excerpt(&id)), help);
        }
        None
    }

    fn stand_in() -> Self {
        Self(0)
    }

    fn write(&self, names: &Names<'_>) -> Text {
        let id = names.plan.faults[self.0 as usize].id.as_deref();
        Text::quoted(id.expect("a fault that something refers to has an id"))
    }
}

impl Shape for TargetName {
    const FORM: &'static str = "name";

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        let name = String::read(value, reader)?;
        if let Some(place) = reader.references.names.get(name.as_str()) {
            return Some(Self(*place as u32));
        }
        let known: Vec<&str> = reader.references.names.keys().copied().take(MOST_COMPARED).collect();
        let help = respelt(&name, value, &known).unwrap_or_else(|| match known[..] {
            _ if reader.language == Language::Profile => {
                "a profile has no names; write a target such as `Leader`".into()
            }
            [] => format!(
                "define it beside `faults`, for example `names: {{\"{}\": Follower(1)}}`",
                excerpt(&name)
            )
            .into(),
            _ => format!("there are {}", in_quotes(&known)).into(),
        });
        if !reader.references.are_in_part {
            reader.mistake(value.place.clone(), format!("nothing has the name `{}`", excerpt(&name)), help);
        }
        None
    }

    fn stand_in() -> Self {
        Self(0)
    }

    fn write(&self, names: &Names<'_>) -> Text {
        Text::quoted(&names.plan.names[self.0 as usize].name)
    }
}

/// The help for a misspelt name in quotes; none if no known one is near.
fn respelt(found: &str, value: &Value<'_>, known: &[&str]) -> Option<Help> {
    let near: Vec<String> = all_nearest(found, known).into_iter().map(quoted).collect();
    let words = format!("did you mean {}?", near.join(" or "));
    match &near[..] {
        [] => None,
        [only] => Some(Help::replace(words, value.place.clone(), only)),
        _ => Some(words.into()),
    }
}

/// The first of some names, in quotes.
fn in_quotes(names: &[&str]) -> String {
    let shown: Vec<String> = names.iter().take(8).map(|name| format!("\"{}\"", excerpt(name))).collect();
    let more = if names.len() > shown.len() { ", .." } else { "" };
    shown.join(", ") + more
}

/// The names for targets in the order of the file, also those that are there twice.
pub(in crate::scenario) struct Targets(pub Vec<(String, Target)>);

impl Shape for Targets {
    const FORM: &'static str = "map of Target";
    const SECTION: Option<&'static Section> = Target::SECTION;

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        let Content::Curly(items) = &value.content else {
            reader.expected("a map of names in `{` and `}`", value, reader.as_map(value));
            return None;
        };
        let mut targets = Vec::with_capacity(items.len());
        for item in items {
            let Some(name) = &item.key else {
                reader.mistake(item.place.clone(), "this names nothing", reader.example());
                return None;
            };
            if !reader.has_quoted_key(item) {
                let help =
                    Help::replace(format!("write `{}`", quoted(name)), item.key_place.clone(), quoted(name));
                reader.mistake(item.key_place.clone(), "names for targets need quotes", help);
            }
            let target = reader.read(item).unwrap_or_else(Target::stand_in);
            targets.push((name.to_string(), target));
        }
        Some(Self(targets))
    }

    fn stand_in() -> Self {
        Self(Vec::new())
    }

    fn write(&self, names: &Names<'_>) -> Text {
        let item = |(name, target): &(String, Target)| (Text::quoted(name).inline(), target.write(names));
        Text::Brackets { name: "", open: '{', items: self.0.iter().map(item).collect() }
    }
}

/// A link is written by its ends: `1-2` for both directions, `leader>3` for one.
impl Shape for Edge {
    const FORM: &'static str = "link";
    const LIST: &'static str = "list of links";

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        let Content::Text(text) = &value.content else {
            no_link(value, "expected a link in quotes", LINKS, reader);
            return None;
        };

        let (splits, one_way) = (possible_ends(text), text.contains('>'));
        let link = |(from, to): &(&str, &str)| {
            Some(Self { from: link_end(from, reader)?, to: link_end(to, reader)?, one_way })
        };
        let links: Vec<Self> = splits.iter().filter_map(link).collect();

        match (&links[..], &splits[..]) {
            ([only], _) => return Some(*only),
            ([_, _, ..], _) => {
                let help = "write `_` instead of `-` in one of these names";
                reader.mistake(value.place.clone(), "several pairs of names fit this link", help);
            }
            ([], [(from, to)]) if !(one_way && text.contains('-')) => {
                let unknown = if link_end(from, reader).is_none() { from } else { to };
                no_link(value, &format!("`{}` is no end of a link", excerpt(unknown)), ENDS, reader);
            }
            ([], _) => no_link(value, "this is no link", LINKS, reader),
        }
        None
    }

    fn stand_in() -> Self {
        Self { from: Target::Leader, to: Target::Random, one_way: true }
    }

    fn write(&self, names: &Names<'_>) -> Text {
        let end = |target| match target {
            Target::Node(node) => node.0.to_string(),
            Target::Leader => "leader".to_string(),
            Target::Follower(k) => format!("follower{k}"),
            Target::EventNode => "event_node".to_string(),
            Target::EventPeer => "event_peer".to_string(),
            Target::Random => "random".to_string(),
            Target::Named(place) => names.plan.names[place as usize].name.clone(),
            _ => panic!("a link ends at one node, not at {target:?}"),
        };
        let arrow = if self.one_way { '>' } else { '-' };
        Text::quoted(&format!("{}{arrow}{}", end(self.from), end(self.to)))
    }
}

/// One end of a link: a node's number, `leader`, `follower1`, `random`, a site or a name.
fn link_end(text: &str, reader: &Reader<'_>) -> Option<Target> {
    let number = |digits: &str| match digits.bytes().all(|byte| byte.is_ascii_digit()) {
        true => digits.parse::<u32>().ok(),
        false => None,
    };
    match text {
        "leader" => return Some(Target::Leader),
        "random" => return Some(Target::Random),
        _ => {}
    }
    if let Some(node) = number(text) {
        return Some(Target::Node(NodeId(node)));
    }
    if let Some(k) = text.strip_prefix("follower").and_then(number) {
        return Some(Target::Follower(k));
    }
    if let Some(place) = reader.references.names.get(text) {
        return Some(Target::Named(*place as u32));
    }
    // A scenario may have these among its own names.
    match text {
        "event_node" => Some(Target::EventNode),
        "event_peer" => Some(Target::EventPeer),
        _ => None,
    }
}

/// Notes a link that can't be read. `help` is for one that can't be rewritten.
fn no_link(value: &Value<'_>, message: &str, help: &str, reader: &mut Reader<'_>) {
    let names = reader.references.names.keys().copied().take(MOST_COMPARED);
    let known: Vec<&str> =
        ["leader", "follower1", "random", "event_node", "event_peer"].into_iter().chain(names).collect();
    let help = match reader.best(value, reader.as_link(value, &known)) {
        None => help.into(),
        rewrite => reader.help(value, rewrite),
    };
    reader.mistake(value.place.clone(), message, help);
}

/// An end of a link in `network.links`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::scenario) enum NodeOrSite {
    Node(NodeId),
    Site(String),
}

impl Shape for NodeOrSite {
    const FORM: &'static str = "node number or site";

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        // A text that resembles no name, such as "n1", gets the remedies for a number.
        let names = &reader.references.names;
        let known: Vec<&str> = names.keys().copied().take(MOST_COMPARED).collect();
        let is_like_a_name =
            |text: &&str| names.get(*text).is_some() || !all_nearest(text, &known).is_empty();
        match value.text().filter(is_like_a_name) {
            Some(site) => Some(Self::Site(site.to_string())),
            None => NodeId::read(value, reader).map(Self::Node),
        }
    }

    fn stand_in() -> Self {
        Self::Node(NodeId::stand_in())
    }

    fn write(&self, names: &Names<'_>) -> Text {
        match self {
            Self::Node(node) => node.write(names),
            Self::Site(site) => Text::quoted(site),
        }
    }
}

/// The digest of a run, in hexadecimal digits.
pub(super) struct Digest(u128);
wraps!(Digest, u128);

impl Shape for Digest {
    const FORM: &'static str = String::FORM;

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        let text = String::read(value, reader)?;
        let digits =
            Some(&text).filter(|text| text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit()));
        let digest = digits.and_then(|digits| u128::from_str_radix(digits, 16).ok());
        if digest.is_none() {
            let help = "copy it from the last line of the report, `digest: ..`";
            reader.mistake(value.place.clone(), "a digest has 32 hexadecimal digits", help);
        }
        digest.map(Self)
    }

    fn stand_in() -> Self {
        Self(0)
    }

    fn write(&self, _: &Names<'_>) -> Text {
        Text::Plain(format!("\"{:032x}\"", self.0))
    }
}

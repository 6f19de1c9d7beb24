//! YAML: a configuration file, Helm values, a topology of TiUP, or a manifest of Kubernetes or Compose with
//! flags and variables.

use super::shell::{self, ETCD_ARGUMENT};
use super::{Entry, Form, Malformed, Style, Syntax, check_depth, check_key, frame_below, joined};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::str::Chars;
use yaml_rust2::parser::{Event, Parser};

/// Keys whose values are flags or variables.
const COMMANDS: [&str; 6] = ["command", "args", "entrypoint", "environment", "extraArgs", "extraFlags"];

/// The most bytes of keys and values that a file may have once its aliases are expanded.
const MOST_BYTES: usize = 32 << 20;

pub(super) fn read(text: &str) -> Result<Vec<Entry>, Malformed> {
    let mut loader = Loader { parser: Parser::new_from_str(text), anchors: BTreeMap::new() };
    let mut list = List::default();
    loop {
        match loader.next()? {
            (Event::StreamEnd, _) => return Ok(list.entries),
            (Event::StreamStart | Event::DocumentStart | Event::DocumentEnd, _) => {}
            event => {
                let part = list.new_part();
                let top = Place {
                    key: String::new(),
                    part,
                    frame: String::new(),
                    style: Style::Plain,
                    is_item: false,
                };
                list.add(&*loader.node(event, 0)?, &top)?;
            }
        }
    }
}

/// A value with its line.
struct Node {
    content: Content,
    line: usize,
    /// The number of levels below it, with those behind aliases.
    height: usize,
}

enum Content {
    Scalar(String),
    Items(Vec<Rc<Node>>),
    Fields(Vec<(String, Rc<Node>)>),
}

impl Node {
    fn scalar(&self) -> Option<&str> {
        let Content::Scalar(text) = &self.content else { return None };
        Some(text)
    }

    fn items(&self) -> &[Rc<Self>] {
        if let Content::Items(items) = &self.content { items } else { &[] }
    }

    fn fields(&self) -> &[(String, Rc<Self>)] {
        if let Content::Fields(fields) = &self.content { fields } else { &[] }
    }

    /// A name and a value, as Kubernetes writes variables and kubeadm arguments.
    fn pair(&self) -> Option<(&str, &Self)> {
        let field = |name: &str| self.fields().iter().find(|(key, _)| key == name).map(|(_, value)| &**value);
        Some((field("name")?.scalar()?, field("value")?))
    }
}

/// Builds the tree of a document.
struct Loader<'a> {
    parser: Parser<Chars<'a>>,
    anchors: BTreeMap<usize, Rc<Node>>,
}

impl Loader<'_> {
    /// Reads the value that begins with this event.
    fn node(&mut self, (event, line): (Event, usize), depth: usize) -> Result<Rc<Node>, Malformed> {
        check_depth(depth, line)?;
        let (content, anchor) = match event {
            Event::Alias(anchor) => {
                let message = "this alias stands within its own anchor".into();
                return self.anchors.get(&anchor).cloned().ok_or(Malformed { line, message });
            }
            Event::Scalar(text, _, anchor, _) => (Content::Scalar(text), anchor),
            Event::SequenceStart(anchor, _) => (Content::Items(self.items(depth)?), anchor),
            Event::MappingStart(anchor, _) => {
                let items = self.items(depth)?;
                let field = |pair: &[Rc<Node>]| match pair[0].scalar() {
                    Some(key) => Ok((key.to_owned(), Rc::clone(&pair[1]))),
                    None => Err(Malformed { line: pair[0].line, message: "a key has to be a word".into() }),
                };
                (Content::Fields(items.chunks_exact(2).map(field).collect::<Result<_, _>>()?), anchor)
            }
            _ => return Err(Malformed { line, message: "a value is missing".into() }),
        };
        let mut node = Node { content, line, height: 0 };
        let below = node.items().iter().chain(node.fields().iter().map(|(_, value)| value));
        node.height = below.map(|it| it.height + 1).max().unwrap_or(0);
        check_depth(node.height, line)?;
        let node = Rc::new(node);
        self.anchors.insert(anchor, Rc::clone(&node));
        Ok(node)
    }

    /// The values up to the end of a sequence or a mapping.
    fn items(&mut self, depth: usize) -> Result<Vec<Rc<Node>>, Malformed> {
        let mut items = Vec::new();
        loop {
            match self.next()? {
                (Event::SequenceEnd | Event::MappingEnd, _) => return Ok(items),
                event => items.push(self.node(event, depth + 1)?),
            }
        }
    }

    /// The next event and its line.
    fn next(&mut self) -> Result<(Event, usize), Malformed> {
        match self.parser.next_token() {
            Ok((event, marker)) => Ok((event, marker.line())),
            Err(error) => Err(Malformed { line: error.marker().line(), message: error.info().into() }),
        }
    }
}

/// Where a value stands. Most fields are those of an [`Entry`].
struct Place {
    key: String,
    part: usize,
    /// It ends before the last name of the key.
    frame: String,
    style: Style,
    /// Whether the frame ends with the dash of an item, so that no name follows.
    is_item: bool,
}

impl Place {
    fn name(&self) -> &str {
        self.key.rsplit('.').next().unwrap_or_default()
    }

    /// The frame of the fields of a mapping here, or of the dashes of a sequence.
    fn inside(&self) -> String {
        if self.is_item || self.key.is_empty() {
            self.frame.clone()
        } else {
            frame_below(&self.frame, self.name(), "")
        }
    }

    /// The place of a field. Its name may have sections of its own, as in TiUP's `raftstore.prevote`.
    fn of_field(&self, name: &str) -> Self {
        let sections = &name[..name.rfind('.').map_or(0, |dot| dot + 1)];
        let frame = format!("{}{}", self.inside(), sections.escape_debug());
        Self { key: joined(&self.key, name), part: self.part, frame, style: Style::Plain, is_item: false }
    }

    fn of_item(&self, part: usize) -> Self {
        Self { key: self.key.clone(), part, frame: self.inside() + "- ", style: Style::Plain, is_item: true }
    }
}

/// The entries of all documents.
#[derive(Default)]
struct List {
    entries: Vec<Entry>,
    parts: usize,
    bytes: usize,
}

impl List {
    fn new_part(&mut self) -> usize {
        self.parts += 1;
        self.parts
    }

    fn push(&mut self, form: Form, (key, value): (&str, &str), line: usize, part: usize) {
        self.entries.push(Entry { part, ..Entry::new(Syntax::Yaml, form, key, value, line) });
    }

    /// Counts work, since a few aliases can stand for billions of values.
    fn spend(&mut self, bytes: usize, line: usize) -> Result<(), Malformed> {
        self.bytes += bytes + size_of::<Entry>();
        if self.bytes > MOST_BYTES {
            Err(Malformed { line, message: "its aliases stand for too many values".into() })
        } else {
            Ok(())
        }
    }

    fn add(&mut self, node: &Node, place: &Place) -> Result<(), Malformed> {
        let Place { key, part, frame, style, .. } = place;
        check_key(key, node.line)?;
        self.spend(key.len() + frame.len() + node.scalar().map_or(0, str::len), node.line)?;

        if COMMANDS.contains(&place.name()) || place.name().trim_end_matches('+') == ETCD_ARGUMENT {
            self.add_words(node, place)?;
            let mut others = node.items().iter().filter(|item| item.scalar().is_none());
            others.try_for_each(|item| self.add(item, &place.of_item(*part)))?;
        } else if let Some(text) = node.scalar().filter(|text| !["~", "null"].contains(text)) {
            let entry = Entry::new(Syntax::Yaml, Form::Key, key, text, node.line);
            self.entries.push(Entry { part: *part, frame: frame.clone(), style: *style, ..entry });
            if place.name() == "image" || key.ends_with("image.repository") {
                let name = text.rsplit('/').next().and_then(|it| it.split([':', '@']).next());
                self.push(Form::Program, ("", name.unwrap_or(text)), node.line, *part);
            }
        } else {
            for item in node.items() {
                let program = key.strip_suffix("_servers");
                let part = program.map_or(*part, |program| self.begin_server(item, Some(program)));
                self.add(item, &place.of_item(part))?;
            }
        }
        self.add_fields(node, place)
    }

    /// Adds the flags and variables in a text, or in a list of texts.
    fn add_words(&mut self, node: &Node, place: &Place) -> Result<(), Malformed> {
        let part = place.part;
        let scalars = || {
            node.items().iter().map(|it| &**it).chain([node]).filter_map(|it| Some((it.scalar()?, it.line)))
        };

        // In a list each setting is an item, unless an item holds a whole script.
        let is_list = node.scalar().is_none() && scalars().all(|(text, _)| !text.contains(" -"));
        let frame = if is_list { place.of_item(part).frame } else { String::new() };

        let mut words = Vec::new();
        for (text, line) in scalars() {
            self.spend(text.len() * size_of::<Entry>() + frame.len(), line)?;
            words.extend(shell::words(text, line));
        }
        let entries = match place.name().trim_end_matches('+') {
            ETCD_ARGUMENT => words.iter().map(|(word, line)| shell::etcd_argument(word, *line)).collect(),
            _ => shell::entries(&words),
        };
        self.entries.extend(entries.into_iter().map(|entry| Entry { part, frame: frame.clone(), ..entry }));

        // `CONSUL_LOCAL_CONFIG={ .. }` holds a whole file.
        for (text, line) in scalars() {
            if let Some(pair) = text.split_once('=').filter(|(_, value)| value.starts_with('{')) {
                self.entries.retain(|it| it.part != part || it.key != pair.0);
                let entry = Entry::new(Syntax::Yaml, Form::Key, pair.0, pair.1, line);
                self.entries.push(Entry { part, style: Style::Pair, ..entry });
            }
        }
        Ok(())
    }

    fn add_fields(&mut self, node: &Node, place: &Place) -> Result<(), Malformed> {
        let section = place.key.as_str();
        if let Some((name, value)) = node.pair() {
            return self.add(value, &Place { style: Style::Pair, ..place.of_field(name) });
        }
        if !node.fields().is_empty() {
            self.push(Form::Section, (section, ""), node.line, place.part);
        }

        let mut fields = Vec::new();
        self.merge(node, &mut fields)?;
        // Compose ignores `x-` sections, which only hold anchors.
        fields.retain(|(name, _)| !(section.is_empty() && name.starts_with("x-")));
        for (name, value) in fields {
            let is_server = section == "services" && is_service(value);
            let part = if is_server { self.begin_server(value, None) } else { place.part };
            self.add(value, &Place { part, ..place.of_field(name) })?;
        }
        Ok(())
    }

    /// Adds a mapping's fields, and those that it merges in with `<<`, unless they are there already.
    fn merge<'a>(&mut self, node: &'a Node, fields: &mut Vec<(&'a str, &'a Node)>) -> Result<(), Malformed> {
        let known = fields.len();
        for (name, value) in node.fields().iter().filter(|(name, _)| name != "<<") {
            self.spend(known, value.line)?;
            if fields[..known].iter().all(|(other, _)| other != name) {
                fields.push((name, value));
            }
        }
        for (_, merged) in node.fields().iter().filter(|(name, _)| name == "<<") {
            self.spend(0, merged.line)?;
            merged.items().iter().chain([merged]).try_for_each(|it| self.merge(it, fields))?;
        }
        Ok(())
    }

    fn begin_server(&mut self, node: &Node, program: Option<&str>) -> usize {
        let part = self.new_part();
        self.push(Form::Server, ("", ""), node.line, part);
        program.into_iter().for_each(|program| self.push(Form::Program, ("", program), node.line, part));
        part
    }
}

/// Whether this is a service of Compose.
fn is_service(node: &Node) -> bool {
    node.fields().iter().any(|(key, _)| ["image", "build", "extends", "<<"].contains(&key.as_str()))
}

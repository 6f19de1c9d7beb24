//! YAML: a configuration file, Helm values, a topology of TiUP, or a manifest of Kubernetes or Compose with
//! flags and variables.

use super::launch::introduces_script;
use super::shell::{self, ETCD_ARGUMENT};
use super::{
    COMMAND, Entry, Form, MOST_VALUES, Malformed, REPLACES, Style, Syntax, TOO_MANY, check_depth, check_key,
    frame_below, joined, system_of, tokens,
};
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::str::Chars;
use yaml_rust2::parser::{Event, Parser};
use yaml_rust2::scanner::TScalarStyle;

/// Keys whose values are flags or variables.
const COMMANDS: [&str; 6] = ["command", "args", "entrypoint", "environment", "extraArgs", "extraFlags"];

/// Those of them that say how a container starts.
const STARTS: [&str; 3] = ["command", "args", "entrypoint"];

/// Sections whose commands and variables are not those of the server.
const BESIDE_SERVER: [&str; 6] =
    ["initContainers", "lifecycle", "livenessProbe", "readinessProbe", "startupProbe", "jobTemplate"];

/// An alias of a text up to this many bytes stands for a single value, such as a timeout.
const LONGEST_SINGLE_VALUE: usize = 12;

/// For each of its bytes a text may have this many values, once its aliases are expanded. So the work is
/// linear also for a file that embeds many such texts.
const VALUES_PER_BYTE: usize = 20;

/// Each value keeps the text that leads up to it. This many bytes of such text count as one more value.
const BYTES_PER_VALUE: usize = 1 << 10;

pub(super) fn read(text: &str) -> Result<Vec<Entry>, Malformed> {
    let mut loader = Loader { parser: Parser::new_from_str(text), anchors: BTreeMap::new() };
    let values_left = (text.len() * VALUES_PER_BYTE).min(MOST_VALUES);
    let mut list = List { entries: Vec::new(), parts: 0, bytes_left: values_left * BYTES_PER_VALUE };
    loop {
        match loader.next()? {
            (Event::StreamEnd, _) => return Ok(list.entries),
            (Event::StreamStart | Event::DocumentStart | Event::DocumentEnd, _) => {}
            (event, line) => {
                let document = loader.node(event, line, 0)?;
                list.note_frames(&document, Frames::default())?;
                for resource in resources(&document) {
                    let top = Place::top(list.new_part());
                    list.add(resource, &top)?;
                }
            }
        }
    }
}

/// The items of a document such as `kind: List`, which `kubectl get` prints, or else the document itself.
fn resources(document: &Rc<Node>) -> &[Rc<Node>] {
    let is_list = document.field("kind").and_then(Node::scalar).is_some_and(|kind| kind.ends_with("List"));
    document.field("items").filter(|_| is_list).map_or(std::slice::from_ref(document), Node::items)
}

/// A value with its line.
struct Node {
    content: Content,
    line: usize,
    /// The number of levels below it, with those behind aliases.
    height: usize,
    is_quoted: bool,
    /// Whether it has one of Compose's tags `!override` and `!reset`.
    is_unmerged: bool,
    frames: OnceCell<Frames>,
}

/// The YAML text that leads up to a value where it is written, whichever aliases refer to it. Advice has to
/// go there: the same section beside a `<<` would replace the anchor's.
#[derive(Default)]
struct Frames {
    /// Up to the last name of its key: `"etcd:\n  "` for `etcd.image`.
    before: String,
    /// Up to its fields, or to the dashes of its items.
    inside: String,
    /// Up to the lines of its text.
    block: String,
}

enum Content {
    Scalar(String),
    Items(Vec<Rc<Node>>),
    Fields(Vec<(String, Rc<Node>)>),
}

impl Node {
    const fn new(content: Content, line: usize) -> Self {
        Self { content, line, height: 0, is_quoted: false, is_unmerged: false, frames: OnceCell::new() }
    }

    fn frames(&self) -> &Frames {
        self.frames.get().expect("frames are noted before entries are added")
    }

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

    /// Its own text, or the texts among its items, each with its line.
    fn texts(&self) -> Vec<(&str, usize)> {
        match self.scalar() {
            Some(text) => vec![(text, self.line)],
            None => self.items().iter().filter_map(|item| Some((item.scalar()?, item.line))).collect(),
        }
    }

    /// A name and a value, as Kubernetes writes variables and kubeadm arguments.
    fn pair(&self) -> Option<(&str, &Self)> {
        Some((self.field("name")?.scalar()?, self.field("value")?))
    }

    fn field(&self, name: &str) -> Option<&Self> {
        self.fields().iter().find(|(key, _)| key == name).map(|(_, value)| &**value)
    }
}

/// Builds the tree of a document.
struct Loader<'a> {
    parser: Parser<Chars<'a>>,
    anchors: BTreeMap<usize, Rc<Node>>,
}

impl Loader<'_> {
    /// Reads the value that begins with this event.
    fn node(&mut self, event: Event, line: usize, depth: usize) -> Result<Rc<Node>, Malformed> {
        check_depth(depth, line)?;
        let is_quoted =
            matches!(event, Event::Scalar(_, TScalarStyle::SingleQuoted | TScalarStyle::DoubleQuoted, ..));
        let is_unmerged = matches!(
            &event,
            Event::Scalar(.., Some(tag)) | Event::SequenceStart(_, Some(tag)) | Event::MappingStart(_, Some(tag))
                if ["override", "reset"].contains(&tag.suffix.as_str())
        );
        let (content, anchor) = match event {
            Event::Alias(anchor) => {
                let message = "this alias stands within its own anchor".into();
                let node = self.anchors.get(&anchor).ok_or(Malformed { line, message })?;

                // Other keys may share a single value, so a new value replaces the alias and not the anchor.
                return Ok(match node.scalar().filter(|text| text.len() <= LONGEST_SINGLE_VALUE) {
                    Some(text) => Rc::new(Node {
                        is_quoted: node.is_quoted,
                        ..Node::new(Content::Scalar(text.into()), line)
                    }),
                    None => Rc::clone(node),
                });
            }
            Event::Scalar(text, _, anchor, _) => (Content::Scalar(text), anchor),
            Event::SequenceStart(anchor, _) => (Content::Items(self.items(depth)?), anchor),
            Event::MappingStart(anchor, _) => (Content::Fields(self.fields(depth)?), anchor),
            _ => return Err(Malformed { line, message: "a value is missing".into() }),
        };

        // Aliases can make the tree deeper than the text is nested, so its height is checked as well.
        let mut node = Node { is_quoted, is_unmerged, ..Node::new(content, line) };
        let below = node.items().iter().chain(node.fields().iter().map(|(_, value)| value));
        node.height = below.map(|child| child.height + 1).max().unwrap_or(0);
        check_depth(node.height, line)?;

        let node = Rc::new(node);
        self.anchors.insert(anchor, Rc::clone(&node));
        Ok(node)
    }

    /// The fields up to the end of a mapping, whose keys and values the parser gives in turn.
    fn fields(&mut self, depth: usize) -> Result<Vec<(String, Rc<Node>)>, Malformed> {
        let items = self.items(depth)?;
        let (pairs, _) = items.as_chunks();

        let mut fields = Vec::new();
        for [key, value] in pairs {
            let Some(name) = key.scalar() else {
                return Err(Malformed { line: key.line, message: "a key has to be a word".into() });
            };
            fields.push((name.to_owned(), Rc::clone(value)));
        }
        Ok(fields)
    }

    /// The values up to the end of a sequence or a mapping.
    fn items(&mut self, depth: usize) -> Result<Vec<Rc<Node>>, Malformed> {
        let mut items = Vec::new();
        loop {
            match self.next()? {
                (Event::SequenceEnd | Event::MappingEnd, _) => return Ok(items),
                (event, line) => items.push(self.node(event, line, depth + 1)?),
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

/// Where a value stands. The fields are those of an [`Entry`].
struct Place {
    key: String,
    part: usize,
    style: Style,
    /// Whether these are the arguments of a container whose command ends with `sh -c`.
    follows_shell: bool,
}

impl Place {
    /// The place of a whole document.
    fn top(part: usize) -> Self {
        Self { key: String::new(), part, style: Style::Plain, follows_shell: false }
    }

    /// Whether this is k3s's `etcd-arg` or `etcd-arg+`.
    fn holds_etcd_arguments(&self) -> bool {
        self.name().trim_end_matches('+') == ETCD_ARGUMENT
    }

    fn name(&self) -> &str {
        self.key.rsplit('.').next().unwrap_or_default()
    }

    fn of_field(&self, name: &str) -> Self {
        Self { key: joined(&self.key, name), ..Self::top(self.part) }
    }

    fn of_item(&self, part: usize) -> Self {
        Self { key: self.key.clone(), ..Self::top(part) }
    }
}

/// The entries of all documents.
struct List {
    entries: Vec<Entry>,
    parts: usize,
    bytes_left: usize,
}

impl List {
    /// A fresh number for a *part*: the entries of one document, one service of Compose or one host of TiUP.
    fn new_part(&mut self) -> usize {
        self.parts += 1;
        self.parts
    }

    fn push(&mut self, form: Form, key: &str, value: &str, line: usize, part: usize) {
        self.entries.push(Entry { part, ..Entry::new(Syntax::Yaml, form, key, value, line) });
    }

    /// Counts work, since a few aliases can stand for billions of values.
    fn spend(&mut self, values: usize, bytes: usize, line: usize) -> Result<(), Malformed> {
        let left = self.bytes_left.checked_sub(values * BYTES_PER_VALUE + bytes);
        self.bytes_left = left.ok_or_else(|| Malformed { line, message: TOO_MANY.into() })?;
        Ok(())
    }

    /// Notes the frames of a value and of all below it. An anchor comes before its aliases, so the first
    /// visit counts.
    fn note_frames(&mut self, node: &Node, frames: Frames) -> Result<(), Malformed> {
        self.spend(0, frames.inside.len(), node.line)?;
        if node.frames.set(frames).is_err() {
            return Ok(());
        }
        let inside = &node.frames().inside;

        for item in node.items() {
            let dash = format!("{inside}- ");
            self.note_frames(item, Frames { before: dash.clone(), inside: dash, block: String::new() })?;
        }
        for (name, value) in node.fields() {
            check_key(name, value.line)?;

            // A name may have sections of its own, as in TiUP's `raftstore.prevote`.
            let sections = &name[..name.rfind('.').map_or(0, |dot| dot + 1)];
            let frames = Frames {
                before: format!("{inside}{}", sections.escape_debug()),
                inside: frame_below(inside, name, ""),
                // Without its name, `value` would not say which variable is meant.
                block: if name == "value" { String::new() } else { frame_below(inside, name, " |") },
            };
            self.note_frames(value, frames)?;
        }
        Ok(())
    }

    /// Adds the entries for a value and for everything below it.
    fn add(&mut self, node: &Node, place: &Place) -> Result<(), Malformed> {
        check_key(&place.key, node.line)?;
        self.spend(
            1,
            place.key.len() + node.frames().inside.len() + node.scalar().map_or(0, str::len),
            node.line,
        )?;
        let first = self.entries.len();

        if COMMANDS.contains(&place.name()) || place.holds_etcd_arguments() {
            self.add_words(node, place)?;
            for entry in &mut self.entries[first..] {
                entry.list = Some(place.key.clone());
            }

            // Such a list may also hold mappings, such as kubeadm's pairs of `name` and `value`.
            for item in node.items().iter().filter(|item| item.scalar().is_none()) {
                self.add(item, &place.of_item(place.part))?;
            }
        } else if let Some(text) =
            node.scalar().filter(|text| node.is_quoted || !["~", "null", "Null", "NULL"].contains(text))
        {
            self.add_scalar(text, node, place);
        } else {
            self.add_items(node, place)?;
        }
        self.add_fields(node, place)?;

        if BESIDE_SERVER.contains(&place.name()) {
            self.mark_for_others(first..self.entries.len());
        }
        Ok(())
    }

    fn mark_for_others(&mut self, entries: Range<usize>) {
        for entry in &mut self.entries[entries] {
            entry.is_for_others = true;
        }
    }

    fn add_scalar(&mut self, text: &str, node: &Node, place: &Place) {
        let line = node.line;
        let entry = Entry::new(Syntax::Yaml, Form::Key, &place.key, text, line);
        self.entries.push(Entry {
            part: place.part,
            frame: node.frames().before.clone(),
            block: node.frames().block.clone(),
            style: place.style,
            is_quoted: node.is_quoted,
            ..entry
        });

        // An image also shows which program its part runs: `etcd` for `quay.io/coreos/etcd:v3.5.0`.
        if place.name() == "image" || place.key.ends_with("image.repository") {
            let with_tag = text.rsplit('/').next().unwrap_or(text);
            let program = with_tag.split([':', '@']).next().unwrap_or(text);
            self.push(Form::Program, "", program, line, place.part);
        }
    }

    /// Adds the items of a sequence. Does nothing for other values.
    fn add_items(&mut self, node: &Node, place: &Place) -> Result<(), Malformed> {
        let mut items = Vec::new();
        for item in node.items() {
            // TiUP lists the hosts of each program under a key such as `tikv_servers`.
            let part = match place.key.strip_suffix("_servers") {
                Some(program) => self.begin_server(item, Some(program)),
                None => place.part,
            };
            let first = self.entries.len();
            self.add(item, &place.of_item(part))?;
            items.push(first..self.entries.len());
        }

        // The first container that runs a known system is the server, and the others are its sidecars. One
        // with peers comes before the rest, since sidecars often have the server's image for its tools.
        let runs_system = |entry: &Entry| entry.form == Form::Program && system_of(&entry.value).is_some();
        let has_peers = |entry: &Entry| {
            ["peer", "PEER", "initial-", "INITIAL_", "bootstrap"].iter().any(|word| entry.key.contains(word))
        };
        let has = |at: &usize, is_wanted: &dyn Fn(&Entry) -> bool| {
            self.entries[items[*at].clone()].iter().any(is_wanted)
        };
        if place.name() == "containers"
            && let Some(server) =
                (0..items.len()).filter(|at| has(at, &runs_system)).min_by_key(|at| !has(at, &has_peers))
        {
            items.remove(server);
            for sidecar in items {
                self.mark_for_others(sidecar);
            }
        }
        Ok(())
    }

    /// Adds the flags and variables in a text, or in a list of texts.
    ///
    /// `command: [etcd, --name=a]` and `command: etcd --name=a` both add the program `etcd` and the flag
    /// `name`.
    fn add_words(&mut self, node: &Node, place: &Place) -> Result<(), Malformed> {
        let part = place.part;
        let texts = node.texts();

        // In a list each setting is an item, unless an item holds a whole script.
        let is_script = |text: &str| text.contains(" -") || text.contains("\n-");
        let is_command = node.scalar().is_some() || texts.iter().any(|(text, _)| is_script(text));
        let is_list = !is_command || place.name() == "environment" || place.holds_etcd_arguments();
        let frame = if is_list { format!("{}- ", node.frames().inside) } else { String::new() };
        let first = self.entries.len();

        let mut words = Vec::new();
        for &(text, line) in &texts {
            let own = shell::words(text, line);
            self.spend(own.len(), text.len() + own.len() * frame.len(), line)?;
            words.extend(own);
        }
        let starts_program = STARTS.contains(&place.name());

        // Compose and Kubernetes write `$$` for a dollar sign.
        let items = texts.iter().map(|(text, line)| tokens::letters(&text.replace("$$", "$"), *line));
        let entries = if place.holds_etcd_arguments() {
            words.iter().map(|word| shell::etcd_argument(&word.text, word.line)).collect()
        } else if place.name() == "environment" && node.scalar().is_none() {
            let pairs = texts.iter().filter_map(|(text, line)| Some((text.split_once('=')?, *line)));
            pairs
                .map(|((name, value), line)| Entry::new(Syntax::Shell, Form::Variable, name, value, line))
                .collect()
        } else if starts_program && node.scalar().is_none() {
            shell::command(&Vec::from_iter(items), place.follows_shell)?
        } else if starts_program && place.key.starts_with("services.") {
            shell::command(&Vec::from_iter(items.flat_map(|text| tokens::split(&text))), place.follows_shell)?
        } else {
            shell::entries(&words)
        };

        // No variable can be added beside one that a command sets.
        for entry in entries {
            let is_word = starts_program && entry.form == Form::Variable;
            self.entries.push(Entry {
                part,
                frame: if is_word { String::new() } else { frame.clone() },
                ..entry
            });
        }

        // Even a command without flags replaces the default of its image.
        if starts_program {
            let of_probe = words.iter().filter(|_| place.key.contains("Probe."));
            let text = Vec::from_iter(of_probe.map(|word| word.text.as_str())).join(" ");
            let command = Entry::new(Syntax::Shell, Form::Section, COMMAND, &text, node.line);
            self.entries.push(Entry { part, ..command });
        }

        // `CONSUL_LOCAL_CONFIG={ .. }` holds a whole file. Splitting it into words has broken the value, so
        // its entry is replaced.
        for (text, line) in texts {
            if let Some((name, value)) = text.split_once('=')
                && value.starts_with('{')
            {
                self.entries.extract_if(first.., |entry| entry.key == name).for_each(drop);
                let entry = Entry::new(Syntax::Yaml, Form::Key, name, value, line);
                self.entries.push(Entry { part, style: Style::Pair, ..entry });
            }
        }
        Ok(())
    }

    /// Adds the fields of a mapping. Does nothing for other values.
    fn add_fields(&mut self, node: &Node, place: &Place) -> Result<(), Malformed> {
        let section = place.key.as_str();
        if let Some((name, value)) = node.pair() {
            return self.add(value, &Place { style: Style::Pair, ..place.of_field(name) });
        }
        if matches!(node.content, Content::Fields(_)) {
            let entry = Entry::new(Syntax::Yaml, Form::Section, section, "", node.line);
            self.entries.push(Entry { part: place.part, frame: node.frames().inside.clone(), ..entry });
        }

        let mut fields = Vec::new();
        self.merge(node, &mut fields)?;
        // Compose ignores `x-` sections, which only hold anchors.
        fields.retain(|(name, _)| !(section.is_empty() && name.starts_with("x-")));

        // The first format of Compose has its services at the top.
        let runs_something =
            |node: &Node| node.fields().iter().any(|(key, _)| key == "command" || key == "environment");
        let is_old_compose = section.is_empty()
            && fields.iter().all(|(_, value)| is_service(value))
            && fields.iter().filter(|(_, value)| runs_something(value)).count() > 1;

        // Kubernetes has `command` and `args`, and Compose `entrypoint` and `command`.
        let ends_with_shell = |key: &str| {
            let texts = fields.iter().find(|(name, _)| *name == key).map(|(_, value)| value.texts());
            texts.and_then(|texts| texts.last()?.0.split(' ').next_back()).is_some_and(introduces_script)
        };
        let after_shell = if ends_with_shell("entrypoint") {
            Some("command")
        } else {
            ends_with_shell("command").then_some("args")
        };

        // A service without an image overrides that of another file. Compose merges no commands.
        let is_override =
            section.strip_prefix("services.").is_some_and(|it| !it.contains('.')) && !is_service(node);

        for (name, value) in fields {
            if value.is_unmerged || is_override && STARTS.contains(&name) {
                self.push(Form::Section, REPLACES, &joined(section, name), value.line, place.part);
            }

            let is_server = (section == "services" || is_old_compose) && is_service(value);
            let part = if is_server { self.begin_server(value, None) } else { place.part };
            self.add(
                value,
                &Place { part, follows_shell: after_shell == Some(name), ..place.of_field(name) },
            )?;
        }
        Ok(())
    }

    /// Adds a mapping's fields, and those that it merges in with `<<`, unless they are there already.
    fn merge<'a>(&mut self, node: &'a Node, fields: &mut Vec<(&'a str, &'a Node)>) -> Result<(), Malformed> {
        let known = fields.len();
        for (name, value) in node.fields().iter().filter(|(name, _)| name != "<<") {
            self.spend(usize::from(known > 0), known, value.line)?;
            if fields[..known].iter().all(|(other, _)| other != name) {
                fields.push((name, value));
            }
        }

        // The mapping's own fields override merged ones. `<<` takes a list of mappings, or a single one.
        for (_, merged) in node.fields().iter().filter(|(name, _)| name == "<<") {
            self.spend(1, 0, merged.line)?;
            for mapping in merged.items() {
                self.merge(mapping, fields)?;
            }
            self.merge(merged, fields)?;
        }
        Ok(())
    }

    /// Begins the part of one server, and returns its number.
    fn begin_server(&mut self, node: &Node, program: Option<&str>) -> usize {
        let part = self.new_part();
        self.push(Form::Server, "", "", node.line, part);
        if let Some(program) = program {
            self.push(Form::Program, "", program, node.line, part);
        }
        part
    }
}

/// Whether this is a service of Compose.
fn is_service(node: &Node) -> bool {
    node.fields().iter().any(|(key, _)| ["image", "build", "extends", "<<"].contains(&key.as_str()))
}

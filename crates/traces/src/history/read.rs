//! Reading histories from text: how invocations and returns become operations.

use super::event::{Arguments, End, Event, EventType, Fields, Kind, Refused, Response};
use super::form::{Form, describe_all};
use super::layout::Layout;
use super::mistake::{Mistake, Mistakes, Place};
use super::parser::Parser;
use super::value::{Names, Value, Values, Word};
use super::{lines, order, parser};
use serde::Serialize;
use squall_core::collections::{IdMap, SharedSort};
use squall_core::history::{Answer, History, Operation, Outcome, Request};
use std::collections::{BTreeMap, BTreeSet};

/// A history, with further information from its text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Transcript {
    /// The history.
    pub history: History,
    /// The names of its values.
    pub values: Values,
    /// Whether versions count the writes of a key, as in Jepsen's test of etcd. Otherwise they only help to
    /// find an order.
    pub counts_writes: bool,
    /// Warnings about the text.
    pub warnings: Vec<Mistake>,
    /// The places of the events, by position in the history.
    places: Vec<Place>,
    is_json: bool,
}

/// An event as its text describes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Source {
    /// The line on which it begins, from 1.
    pub line: u64,
    /// Its `:index`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index: Option<String>,
    /// Its `:time`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
}

impl Transcript {
    /// What the text of this transcript says about the event at this position of the history.
    pub fn source(&self, text: &str, position: u64) -> Option<Source> {
        let place = *self.places.get(usize::try_from(position).ok()?.checked_sub(1)?)?;
        let map = text.get(place.start..place.end).and_then(|map| parser::value(map, self.is_json));
        let field = |names: &[&str]| {
            let Some(Value::Map(map)) = &map else { return None };
            let fields = Fields { place, map };
            let value = names.iter().find_map(|name| fields.get(name).ok().flatten())?;
            Some(if let Value::Text(text) = value { text.to_string() } else { value.text() })
        };
        Some(Source { line: place.line, index: field(&["index"]), time: field(&["time", "time_ns"]) })
    }
}

/// Reads a history of any form. Reading continues after a mistake, so that all are reported.
///
/// # Errors
/// If a line can't be read, if lines contradict each other, or if there are no operations. Such a history
/// must not be judged.
pub fn read(text: &str) -> Result<History, Mistakes> {
    transcribe(text).map(|transcript| transcript.history)
}

/// Like [`read`], with further information from the text.
///
/// # Errors
/// As those of [`read`].
pub fn transcribe(text: &str) -> Result<Transcript, Mistakes> {
    let Some(form) = Form::of(text) else {
        return Err(Mistakes { first: vec![unknown(text)], more: 0 });
    };
    let layout = Layout::detect(maps(text, form).filter_map(Result::ok));
    let mut reader = Reader::new(form);
    let mut events = Vec::new();
    let mut refused = Vec::new();
    for event in maps(text, form) {
        let event = event.and_then(|(place, value)| {
            let Value::Map(map) = &value else { return Ok(None) };
            Fields { place, map }.event(&layout, &mut reader.values, &mut reader.keys)
        });
        match event {
            Ok(event) => events.extend(event),
            Err(mistake) => refused.push((events.len(), mistake)),
        }
    }
    let warning = order::sort(&mut events);
    // If the events are in another order than the lines, it is unknown where the unreadable ones belong.
    if warning.is_none() || refused.is_empty() {
        reader.take(&events, refused);
    } else {
        refused.into_iter().for_each(|(_, refused)| reader.refuse(refused.0, refused.1));
    }
    let transcript = reader.transcript(text, &layout)?;
    Ok(Transcript { warnings: warning.into_iter().collect(), ..transcript })
}

/// The lines of a text that are not blank, without surrounding blanks.
fn lines_of(text: &str) -> impl Iterator<Item = Place> {
    let mut next = 0;
    let lines = (1..).zip(text.split_inclusive('\n')).map(move |(line, whole)| {
        let start = next + (whole.len() - whole.trim_start().len());
        next += whole.len();
        Place { line, start, end: start + whole.trim().len() }
    });
    lines.filter(|place| place.start < place.end)
}

/// The mistake of a text that has no known form.
fn unknown(text: &str) -> Mistake {
    match lines_of(text).next() {
        None => nothing(text),
        Some(place) => no_history(place, &text[place.start..place.end]),
    }
}

fn no_history(place: Place, found: &str) -> Mistake {
    Mistake::new(place, "a history in one of three forms", found).help(describe_all())
}

/// The mistake of a text without operations.
fn nothing(text: &str) -> Mistake {
    let place = lines_of(text).next().unwrap_or(Place { line: 1, start: 0, end: 0 });
    let help = format!("{}; a run without clients has an empty one", describe_all());
    Mistake::with_message(place, "there are no operations to judge".into()).help(help)
}

/// The map of an event with its place, or why it can't be read.
type Parsed<'a> = Result<(Place, Value<'a>), Refused>;

/// The maps of the events of a text.
fn maps(text: &str, form: Form) -> Box<dyn Iterator<Item = Parsed<'_>> + '_> {
    if form == Form::JepsenLog {
        return Box::new(lines_of(text).filter_map(|line| lines::event(text, line)));
    }
    let mut parser = Parser::new(text, 0, 1, form == Form::JsonLines);
    let (mut are_any, mut mistakes, mut is_over) = (false, 0, false);
    Box::new(std::iter::from_fn(move || {
        if is_over {
            return None;
        }
        let mistake = match parser.next_event().transpose()? {
            Ok((place, map @ Value::Map(_))) => {
                are_any = true;
                return Some(Ok((place, map)));
            }
            // Some other text that begins with a bracket.
            Ok((place, other)) if !are_any && mistakes == 0 => {
                is_over = true;
                no_history(place, &other.text())
            }
            Ok((place, other)) => Mistake::new(place, "a map of an operation", other.text()),
            Err(mistake) => {
                mistakes += 1;
                // Later mistakes may be consequences of this one, unless reading can continue at a new line.
                is_over = mistakes >= Mistakes::MOST || !parser.resume(mistake.place);
                mistake
            }
        };
        Some(Err(Box::new((None, mistake))))
    }))
}

/// An operation that has begun.
#[derive(Clone, Copy, Debug)]
struct Begun {
    key: u32,
    kind: Kind,
    arguments: Option<Arguments>,
    position: u64,
    place: Place,
}

/// Builds a history from invocations and returns, in their order.
#[derive(Debug)]
struct Reader {
    form: Form,
    keys: Names,
    values: Names,
    operations: Vec<(u64, Begun, u64, End)>,
    under_way: BTreeMap<u64, Begun>,
    /// The processes that have ended, and where.
    ended: IdMap<u64, Place>,
    places: Vec<Place>,
    mistakes: Mistakes,
    /// The number of unreadable events by process; under `None` those whose process is unknown. Each explains
    /// one missing invocation or return.
    missing: IdMap<Option<u64>, u64>,
}

impl Reader {
    fn new(form: Form) -> Self {
        Self {
            form,
            keys: Names::default(),
            values: Names::default(),
            operations: Vec::new(),
            under_way: BTreeMap::new(),
            ended: IdMap::default(),
            places: Vec::new(),
            mistakes: Mistakes::default(),
            missing: IdMap::default(),
        }
    }

    /// Takes all events. `refused` has those that could not be read, each with the number of events before
    /// it.
    fn take(&mut self, events: &[Event], refused: Vec<(usize, Refused)>) {
        let mut refused = refused.into_iter().peekable();
        for (at, event) in events.iter().enumerate() {
            while let Some((_, refused)) = refused.next_if(|(before, _)| *before <= at) {
                self.refuse(refused.0, refused.1);
            }
            let taken = match event.event_type {
                EventType::Invoke(arguments) => self.invoke(event, arguments),
                EventType::Return(end) => self.end(event, end),
            };
            if let Err(mistake) = taken {
                self.refuse(Some(event.process), mistake);
            }
        }
        refused.for_each(|(_, refused)| self.refuse(refused.0, refused.1));
    }

    fn next_position(&mut self, place: Place) -> u64 {
        self.places.push(place);
        self.places.len() as u64
    }

    /// A process begins an operation.
    fn invoke(&mut self, event: &Event, arguments: Option<Arguments>) -> Result<(), Mistake> {
        let Event { place, process, kind, .. } = *event;
        if let Some(end) = self.ended.remove(&process) {
            let expected = format!("nothing more of process {process}, which ended on line {}", end.line);
            let help =
                "in Jepsen a process ends with an operation that ends in :info, and a new process continues";
            let found = format!("the invocation of a {}", kind.name());
            return Err(Mistake::new(place, expected, found).help(help).beside(end, "its last operation"));
        }
        let key = event.key.unwrap_or_else(|| self.keys.number(""));
        let position = self.next_position(place);
        let begun = Begun { key, kind, arguments, position, place };
        let Some(before) = self.under_way.insert(process, begun) else {
            self.missing.remove(&Some(process));
            return Ok(());
        };
        let expected = format!(
            "the return of process {process}'s {} of line {} before its next operation",
            before.kind.name(),
            before.place.line
        );
        let help = "a process does one operation at a time: give overlapping operations different processes";
        let found = format!("the invocation of a {}", kind.name());
        let mistake = Mistake::new(place, expected, found).help(help).beside(before.place, "under way");
        Err(Mistake { may_follow: true, ..mistake })
    }

    /// An operation ends.
    fn end(&mut self, event: &Event, end: End) -> Result<(), Mistake> {
        let Event { place, process, kind, .. } = *event;
        let of = kind.name();
        let Some(begun) = self.under_way.get(&process).copied() else {
            let expected = format!("an invocation by process {process} before its return");
            let help = "add the invocation before this line, or remove this line";
            let mistake = Mistake::new(place, expected, format!("the return of a {of}"));
            return Err(Mistake { may_follow: true, ..mistake.help(help) });
        };
        if begun.kind != kind {
            let expected = format!("the return of process {process}'s {}", begun.kind.name());
            let help = "invocation and return name the same kind of operation";
            let mistake = Mistake::new(place, expected, format!("that of a {of}"));
            return Err(mistake.help(help).beside(begun.place, "its invocation"));
        }
        if let Some(key) = event.key.filter(|key| *key != begun.key) {
            let expected =
                format!("the key that process {process} has asked for, {}", self.keys.text(begun.key));
            let help = "invocation and return name the same key";
            let mistake = Mistake::new(place, expected, self.keys.text(key)).help(help);
            return Err(mistake.beside(begun.place, "its invocation"));
        }
        if let End::Ok(response) = end {
            self.check(place, process, &begun, response)?;
        }
        if end == End::Open && self.form.ends_processes() {
            self.ended.insert(process, place);
        }
        let position = self.next_position(place);
        // An unknown outcome is no return.
        let returned = if end == End::Open { u64::MAX } else { position };
        self.under_way.remove(&process);
        self.operations.push((process, begun, returned, end));
        Ok(())
    }

    /// Checks that the response fits the invocation.
    fn check(&self, place: Place, process: u64, begun: &Begun, response: Response) -> Result<(), Mistake> {
        let wrong = |expected: &str, found: &str| Err(Mistake::new(place, expected, found));
        match (begun.kind, response.written) {
            (Kind::Read, Some(true)) => return wrong("a read that has not written", "one that has"),
            (Kind::Write, Some(false)) => return wrong("a write that has written", "one that has not"),
            (Kind::Read, _) if response.found.is_none() => {
                let mistake = Mistake::new(place, "the value that the read has found", "none");
                return Err(mistake.help("give it as the value, or nil if the key held nothing"));
            }
            _ => {}
        }
        let Some(arguments) = response.arguments.filter(|arguments| Some(*arguments) != begun.arguments)
        else {
            return Ok(());
        };
        let expected = format!("the value that process {process} has asked for");
        let help = "a return repeats the value of its invocation, except that a read returns what it found";
        let value = |word| self.values.text_of(word);
        let found = match begun.kind {
            Kind::Cas => format!("[{} {}]", value(arguments.expected), value(arguments.value)),
            Kind::Read | Kind::Write => value(arguments.value),
        };
        Err(Mistake::new(place, expected, found).help(help).beside(begun.place, "its invocation"))
    }

    /// Notes a mistake in an event of this process, if that is known.
    ///
    /// The event may be the invocation or return that seems to be missing later, so one such consequence is
    /// ignored.
    fn refuse(&mut self, process: Option<u64>, mut mistake: Mistake) {
        let follows = mistake.may_follow && (self.is_missing(process) || self.is_missing(None));
        if !mistake.may_follow
            && let Some(process) = process
        {
            self.under_way.remove(&process);
        }
        let overlaps = process.is_some_and(|process| self.under_way.contains_key(&process));
        if !follows {
            if !mistake.may_follow || overlaps {
                *self.missing.entry(process).or_default() += 1;
            }
            if mistake.help.is_empty() {
                mistake.help = format!("an invocation looks like `{}`", self.form.example());
            }
            self.mistakes.note(mistake);
        }
    }

    /// Uses up one unreadable event of this process, if there is one.
    fn is_missing(&mut self, process: Option<u64>) -> bool {
        let count = self.missing.get_mut(&process).filter(|count| **count > 0);
        count.map(|count| *count -= 1).is_some()
    }

    /// The history of this text. Operations without a return are open.
    fn transcript(mut self, text: &str, layout: &Layout) -> Result<Transcript, Mistakes> {
        if self.places.is_empty() && self.mistakes.first.is_empty() {
            self.mistakes.note(nothing(text));
        }
        if !self.mistakes.first.is_empty() {
            self.mistakes.first.sort_shared_by_key(|mistake| mistake.place.start as u64);
            return Err(self.mistakes);
        }
        let open = self.under_way.into_iter().map(|(process, begun)| (process, begun, u64::MAX, End::Open));
        self.operations.extend(open);
        let values = values(self.values, &self.operations);
        let mut keys: BTreeMap<String, Vec<Operation>> = BTreeMap::new();
        let mut by_key: Vec<Vec<Operation>> = vec![Vec::new(); self.keys.len()];
        for (process, begun, returned, end) in self.operations {
            let request = request(&begun, &values);
            let outcome = match end {
                End::Fail => Outcome::Failed,
                End::Open => Outcome::Open,
                End::Ok(response) => Outcome::Done(answer(request, response, &values)),
            };
            let invoked = begun.position;
            by_key[begun.key as usize].push(Operation { process, request, invoked, returned, outcome });
        }
        for (key, mut operations) in (0..).zip(by_key) {
            operations.sort_shared_by_key(|it| it.invoked);
            if !operations.is_empty() {
                keys.insert(self.keys.text(key).to_owned(), operations);
            }
        }
        Ok(Transcript {
            history: History { keys },
            values,
            counts_writes: layout.has_versions,
            warnings: Vec::new(),
            places: self.places,
            is_json: self.form == Form::JsonLines,
        })
    }
}

/// The values of these operations, by the numbers that stand for them.
fn values(names: Names, operations: &[(u64, Begun, u64, End)]) -> Values {
    let arguments = operations.iter().filter_map(|(_, begun, ..)| begun.arguments);
    let writes_nil = arguments.clone().any(|arguments| arguments.value == Word::Nil);
    let mut integers = BTreeSet::new();
    if names.len() > 0 || writes_nil {
        let found = operations.iter().filter_map(|(.., end)| match end {
            End::Ok(response) => response.found,
            End::Fail | End::Open => None,
        });
        for word in arguments.flat_map(|arguments| [arguments.expected, arguments.value]).chain(found) {
            if let Word::Integer(value) = word {
                integers.insert(value);
            }
        }
    }
    names.values(&integers, writes_nil)
}

fn request(begun: &Begun, values: &Values) -> Request {
    let Some(arguments) = begun.arguments else { return Request::Read };
    let value = values.state_of(arguments.value).unwrap_or_default();
    match begun.kind {
        Kind::Read => Request::Read,
        Kind::Write => Request::Write(value),
        Kind::Cas => Request::Cas { expected: values.state_of(arguments.expected), value },
    }
}

/// A response, completed by what the kind of operation implies.
fn answer(request: Request, response: Response, values: &Values) -> Answer {
    let found = response.found.map(|found| values.state_of(found));
    let (found, written) = match request {
        Request::Read => (found, false),
        Request::Write(_) => (found, true),
        // One that has not written may have found anything except what it expected.
        Request::Cas { .. } if response.written == Some(false) => (found, false),
        Request::Cas { expected, .. } => (found.or(Some(expected)), true),
    };
    Answer { found, written, version: response.version }
}

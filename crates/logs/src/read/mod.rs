//! From bytes to events and runs of complaints.
//!
//! A line passes through `entry`, which takes it apart, and through `etcd`, `hashicorp` or `plain`, which say
//! what it means. Its facts go to `events`. If it is a complaint, known or not, it also counts in `runs`.

mod above;
mod array;
mod entry;
mod etcd;
mod events;
mod hashicorp;
mod indented;
mod input;
mod json;
mod loggers;
mod meaning;
mod metrics;
mod names;
mod parts;
mod plain;
mod programs;
mod query;
mod quote;
mod runs;
mod scrape;
mod stream;

use crate::diagnosis::{Diagnosis, File, Level, System};
use crate::event::{Event, Fact, Id};
use crate::known::{self, Weight, Writer};
use crate::text::printable;
use above::Above;
use entry::{Entry, Envelope, Style};
use events::Events;
use indented::{Object, Part};
use meaning::Meaning;
pub(crate) use meaning::Settings;
use metrics::Scrapes;
pub(crate) use names::{Link, Names};
pub(crate) use programs::Program;
pub(crate) use runs::Run;
use runs::Runs;
use std::collections::BTreeMap;
use std::{fmt, io};
use stream::Moment;
pub(crate) use stream::Stream;

/// Maximum number of sources in one file. The lines of further ones count as lines without a prefix.
const MOST_SOURCES: usize = 4_096;

/// Shorter lines hold no entry.
const SHORTEST: usize = 12;

/// This many skipped lines of a file are searched for the signs of a program.
const SEARCHED_FOR_SIGNS: u64 = 200;

/// Logs that have been read.
#[derive(Debug, Default)]
pub struct Logs {
    pub(crate) files: Vec<File>,
    pub(crate) streams: Vec<Stream>,
    pub(crate) events: Events,
    pub(crate) runs: Runs,
    pub(crate) scrapes: Scrapes,
    pub(crate) names: Names,
    /// The streams of the file that is being read, by their source.
    sources: BTreeMap<String, Vec<usize>>,
    /// The title of the section of a bundle that is being read.
    section: Option<String>,
    /// Number of lines so far that had to do without any time.
    untimed_lines: u64,
    /// Whether the last entry was a bystander's, and so are the lines that continue it.
    is_bystander: bool,
    above: Above,
    /// The entry of several lines that is being read.
    object: Option<Object>,
}

/// Why a file can't be read as a log.
#[derive(Debug)]
#[non_exhaustive]
pub struct Unreadable {
    /// What is wrong.
    pub problem: String,
    /// What to do about it.
    pub help: String,
}

impl Unreadable {
    fn new(problem: impl Into<String>, help: impl Into<String>) -> Self {
        Self { problem: problem.into(), help: help.into() }
    }
}

impl From<io::Error> for Unreadable {
    fn from(error: io::Error) -> Self {
        Self::new(
            error.to_string(),
            "name a log as text or gzip, a folder of logs, or `-` for standard input",
        )
    }
}

impl fmt::Display for Unreadable {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(&self.problem)
    }
}

impl std::error::Error for Unreadable {}

/// An entry with its place and time.
struct Line<'a> {
    entry: &'a Entry<'a>,
    stream: usize,
    number: u64,
    moment: Moment,
    own: Option<Id>,
}

impl Logs {
    /// Reads one log or scrapes of metrics, plain or packed with gzip. Evidence is cited by `name`.
    ///
    /// # Errors
    /// If it can't be read, or exceeds a limit. The lines up to there count.
    pub fn read(&mut self, name: &str, mut input: impl io::Read) -> Result<(), Unreadable> {
        self.read_lines(name, &mut input)
    }

    /// Judges all that has been read.
    pub fn diagnose(self) -> Diagnosis {
        crate::judge::diagnose(self)
    }

    /// Not generic, so that it is compiled with this crate's optimisation and not with the caller's.
    fn read_lines(&mut self, name: &str, input: &mut dyn io::Read) -> Result<(), Unreadable> {
        self.begin_section(None);
        let mut file = File { name: printable(name), ..File::default() };
        let result = input::lines(input, |line, ended| self.read_line(line, ended, &mut file));

        self.scrapes.end_file(&mut file);
        file.problem = match &result {
            Ok(error) => error.as_ref().map(|error| format!("it ends early: {error}")).or(file.problem),
            Err(error) => Some(error.problem.clone()),
        };
        if file.raft > 0 {
            file.unread_program = None;
        }
        let mut own_streams = self.streams.iter().rev().take_while(|stream| stream.file == self.files.len());
        file.system = own_streams.find_map(|stream| stream.system);
        self.files.push(file);
        result.map(drop)
    }

    /// Begins a file, or a section of a bundle. Its lines continue nothing that came before.
    fn begin_section(&mut self, title: Option<&str>) {
        self.section = title.map(printable);
        self.sources.clear();
        self.is_bystander = false;
        self.above = Above::Other;
        self.object = None;
        self.runs.begin_file();
    }

    fn read_line(&mut self, line: &str, ended: bool, file: &mut File) -> Result<(), Unreadable> {
        file.lines += 1;
        if self.scrapes.take(line, file) {
            return Ok(());
        }

        if let Some(title) = plain::title_of_section(line).filter(|_| self.streams.len() < MOST_SOURCES) {
            self.begin_section(Some(title));
            return Ok(());
        }

        if let Some(mut object) = self.object.take() {
            match object.take(line) {
                Part::Inside => {
                    self.object = Some(object);
                    return Ok(());
                }
                Part::End => return self.read_entries(&object.text, object.line, true, file),
                Part::Foreign => self.read_entries(&object.text, object.line, false, file)?,
            }
        }
        self.object = Object::begun_by(line, file.lines);
        if self.object.is_some() {
            return Ok(());
        }
        self.read_entries(line, file.lines, ended, file)
    }

    fn read_entries(
        &mut self,
        line: &str,
        number: u64,
        ended: bool,
        file: &mut File,
    ) -> Result<(), Unreadable> {
        let mut is_known = line.trim_start().is_empty();
        for part in entry::parts(line).filter(|part| part.len() >= SHORTEST) {
            let added = entry::parse(part, |envelope, entry| self.add(envelope, entry, file, number, ended));
            is_known |= added.unwrap_or(Ok(false))?;
        }

        if !is_known {
            file.skipped += 1;
            if file.skipped <= SEARCHED_FOR_SIGNS && file.unread_program.is_none() {
                file.unread_program = programs::unread(line).map(str::to_owned);
            }
        }
        Ok(())
    }

    /// Adds what an entry says. Returns whether it is of a program that is read.
    fn add(
        &mut self,
        envelope: &Envelope,
        entry: &Entry<'_>,
        file: &mut File,
        line_number: u64,
        ended: bool,
    ) -> Result<bool, Unreadable> {
        let Some(mut meaning) = self.interpret(envelope, entry, file) else { return Ok(false) };
        // Nomad calls its client of Consul as old versions of Consul call themselves.
        if entry.module == "consul" && self.last_system(&envelope.source) == Some(System::Nomad) {
            meaning.system = Some(System::Nomad);
        }
        let source = meaning.source.take();
        let number = self.stream(source.as_deref().unwrap_or(&envelope.source), meaning.system);
        let stream = &mut self.streams[number];

        // A last line that is torn within its term would name a lower one.
        let term = meaning.facts.iter().find_map(|(fact, _)| fact.term());
        if !ended && entry.fields.is_empty() && term.is_some_and(|term| term < stream.highest_term) {
            return Ok(false);
        }
        stream.highest_term = stream.highest_term.max(term.unwrap_or(0));

        let moment = stream.moment(envelope, &mut self.untimed_lines);
        stream.take_in(&mut meaning, moment, entry);
        let is_recognised = stream.system.is_some();

        // Among lines with times, an election without one can't be placed.
        if moment.is_borrowed {
            let all = meaning.facts.len();
            meaning
                .facts
                .retain(|(fact, _)| matches!(fact, Fact::Panicked | Fact::StartFailed | Fact::Signalled));
            file.untimed += u64::from(meaning.facts.len() < all);
        }
        file.raft += u64::from(!meaning.facts.is_empty());

        self.add_names(&meaning, number, moment)?;
        let own = meaning.own.map(|own| self.names.number(own)).transpose()?;
        let line = Line { entry, stream: number, number: line_number, moment, own };
        self.add_events(&line, &meaning)?;
        self.add_complaint(&line, &meaning);
        Ok(is_recognised)
    }

    /// Counts a complaint, or adds what a line says about the one above it.
    fn add_complaint(&mut self, line: &Line<'_>, meaning: &Meaning<'_>) {
        // The exit code after a shutdown says nothing about the last line.
        if meaning.is_error_exit {
            self.runs.mark_last_words(line, |stream| !self.streams[stream].is_stopping);
        }

        if let Some(function) = meaning.function {
            self.runs.place_panic(line, function);
        } else if meaning.is_complaint {
            let about = meaning.about(line.entry).and_then(|word| self.names.number_if_room(word));
            let row = self.runs.count(line, meaning, about);
            self.streams[line.stream].take_hint(row);
        }
    }

    /// What an entry says; `None` if it has nothing to do with a Raft.
    fn interpret<'a>(
        &mut self,
        envelope: &Envelope,
        entry: &'a Entry<'_>,
        file: &File,
    ) -> Option<Meaning<'a>> {
        if parts::is_of_client(entry) {
            return None;
        }

        let is_plain = matches!(entry.style, Style::Bare | Style::Other);
        let program = if is_plain { envelope.source.rsplit(' ').next().unwrap_or_default() } else { "" };
        if is_plain && plain::is_supervisor(program) {
            let reported = plain::reported(&envelope.source, entry);
            if reported.is_some() || entry.style == Style::Bare {
                return reported;
            }
        }

        let stated = match entry.style {
            Style::HashiCorp => hashicorp::meaning(entry),
            _ => etcd::meaning(entry).or_else(|| hashicorp::meaning(entry)),
        };
        let stated = stated.filter(|meaning| !self.only_resembles_etcd(&envelope.source, entry, meaning));
        let mut meaning = stated.unwrap_or_else(|| Meaning::new(None));
        meaning.level = meaning.level.max(entry.level);
        meaning.is_complaint = entry.level == Level::Info && plain::tells_of_trouble(entry);
        if entry.style == Style::Bare {
            plain::add_to(&mut meaning, entry, program);
        }
        meaning.is_complaint |= meaning.level > Level::Info;
        self.above.pass(entry, &mut meaning);

        if !entry.is_continuation {
            self.is_bystander = parts::is_bystander(entry, &meaning);
        }
        if self.is_bystander {
            meaning = Meaning::new(meaning.system);
        }

        // A fatal error in any part of PD also ends its embedded etcd.
        let is_fatal_in_pd = entry.style == Style::PingCap && entry.level == Level::Fatal;
        if is_fatal_in_pd && meaning.is_empty() && self.has_stream(&envelope.source, Style::Etcd) {
            meaning.add(Fact::Fatal, None);
        }

        // A program that embeds a Raft, as k3s does, has much else to complain of.
        if entry.style == Style::Other && meaning.system.is_none() {
            meaning.hint = Program::named_in(&entry.message);
            meaning.is_complaint &= meaning.level == Level::Fatal || programs::mentions_raft(entry);
        }

        // A message that is pasted alone has nothing but its words. Looking those up takes long.
        let is_known_message = || {
            let may_be_pasted =
                meaning.is_complaint && envelope.source.is_empty() && file.skipped < SEARCHED_FOR_SIGNS;
            may_be_pasted
                && known::look_up(entry.whole, Writer::Anyone).is_some_and(|known| {
                    known.row.weight >= Weight::Obstacle && known.wording.system().is_some()
                })
        };
        let matters = meaning.system.is_some()
            || self.may_matter(&envelope.source, entry, &meaning)
            || is_known_message();
        matters.then_some(meaning)
    }

    /// Whether a line shares only a common package name with etcd, and its prefix or logger suggests another
    /// program.
    fn only_resembles_etcd(&self, source: &str, entry: &Entry<'_>, meaning: &Meaning<'_>) -> bool {
        let has_foreign_prefix = || !source.is_empty() && Program::named_in(source).is_none();
        etcd::rests_on_common_package(entry, meaning)
            && !self.has_stream(source, Style::Etcd)
            && (entry.style == Style::PingCap || has_foreign_prefix())
    }

    /// Whether a line that could be of any program may be of a member.
    fn may_matter(&self, source: &str, entry: &Entry<'_>, meaning: &Meaning<'_>) -> bool {
        // An unknown line still shows that the process of its stream ran, if it is in that program's style.
        let is_in_style = matches!(entry.style, Style::Etcd | Style::HashiCorp);
        let is_of_known_source = meaning.function.is_some() && self.sources.contains_key(source);
        if !meaning.is_empty() || is_of_known_source || (is_in_style && self.has_stream(source, entry.style))
        {
            return true;
        }

        // A system's log has many other programs, each under a prefix of its own.
        let is_foreign = !source.is_empty() && !self.sources.contains_key(source);
        let is_remark =
            meaning.level == Level::Info && entry.style == Style::Bare && !self.has_system(source);
        let is_telling = !is_foreign || is_in_style || meaning.level == Level::Fatal;
        (meaning.is_complaint && !is_remark && is_telling) || (meaning.hint.is_some() && !is_foreign)
    }

    /// The system of the latest stream of a source.
    fn last_system(&self, source: &str) -> Option<System> {
        self.streams[*self.sources.get(source)?.last()?].system
    }

    fn has_system(&self, source: &str) -> bool {
        self.has_stream(source, Style::Etcd) || self.has_stream(source, Style::HashiCorp)
    }

    /// Whether this source has had lines of a system that logs in this style.
    fn has_stream(&self, source: &str, style: Style) -> bool {
        let mut streams = self.sources.get(source).into_iter().flatten();
        let fits = |system: System| (system == System::Etcd) == (style == Style::Etcd);
        streams.any(|number| self.streams[*number].system.is_some_and(fits))
    }

    /// The number of the stream for a line of the current file. A line of no known system continues the last.
    fn stream(&mut self, source: &str, system: Option<System>) -> usize {
        let has_room = self.sources.len() < MOST_SOURCES || self.sources.contains_key(source);
        let source = if has_room { source } else { "" };

        for number in self.sources.get(source).into_iter().flatten().rev() {
            if self.streams[*number].accepts(system) {
                return *number;
            }
        }

        self.sources.entry(source.to_owned()).or_default().push(self.streams.len());
        self.streams.push(Stream::new(self.files.len(), self.section.clone(), source, system));
        self.streams.len() - 1
    }

    /// Notes what a line says about who is who.
    fn add_names(&mut self, meaning: &Meaning<'_>, stream: usize, moment: Moment) -> Result<(), Unreadable> {
        for [one, other] in &meaning.links {
            self.names.link([one, other], stream, moment.time)?;
        }
        if let Some(word) = meaning.banner_name {
            self.streams[stream].banner_name = Some(self.names.number(word)?);
        }
        Ok(())
    }

    fn add_events(&mut self, line: &Line<'_>, meaning: &Meaning<'_>) -> Result<(), Unreadable> {
        // Every line of the program itself shows that it ran then.
        let is_sign_of_life = meaning.facts.is_empty() && !meaning.is_reported && line.moment.is_own();
        let is_recognised = self.streams[line.stream].system.is_some();
        let alive = (is_sign_of_life && is_recognised).then_some((Fact::Alive, None));

        for (fact, peer) in meaning.facts.iter().chain(&alive) {
            let peer = peer.as_deref().map(|peer| self.names.number(peer)).transpose()?;
            if self.streams[line.stream].is_worth_keeping(line, *fact, peer) {
                self.events.push(Event { peer, ..line.event(*fact, quote::of_fact(line.entry, *fact)) });
            }
        }
        Ok(())
    }
}

impl Line<'_> {
    const fn event(&self, fact: Fact, text: Box<str>) -> Event {
        Event {
            time: self.moment.time,
            coarse: self.moment.coarse,
            fact,
            own: self.own,
            peer: None,
            stream: self.stream,
            line: self.number,
            position: self.number,
            text,
        }
    }
}

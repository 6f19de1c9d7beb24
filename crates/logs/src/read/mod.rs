//! From bytes to events.

mod entry;
mod etcd;
mod events;
mod hashicorp;
mod input;
mod json;
mod meaning;
mod metrics;
mod query;
mod scrape;

use crate::diagnosis::{Diagnosis, File, System};
use crate::event::{Event, Fact, Id};
use crate::text::{printable, start};
use crate::time::{DAY, MILLISECOND, SECOND, Span, Time};
use entry::{Entry, Envelope, Style};
use events::Events;
use meaning::Meaning;
pub(crate) use meaning::Settings;
use metrics::Scrapes;
use std::collections::BTreeMap;
use std::{fmt, io};

/// Maximum number of ids, addresses and names of members; and of sources in one file.
const NAMES: usize = 4_096;
/// Shorter lines hold no entry.
const SHORTEST: usize = 20;
/// Maximum length of a quoted line, in bytes.
const QUOTE: usize = 220;
/// Of background that repeats, one line in this time is kept.
const THINNING: Span = Span(200 * MILLISECOND.0);
/// Fields that are quoted with the message.
const QUOTED: [&str; 9] =
    ["took", "exceeded-duration", "clock-drift", "signal", "term", "time", "from", "remote-peer-id", "error"];

/// Logs that have been read.
#[derive(Debug, Default)]
pub struct Logs {
    pub(crate) files: Vec<File>,
    pub(crate) streams: Vec<Stream>,
    pub(crate) events: Events,
    pub(crate) scrapes: Scrapes,
    /// Ids, addresses and names, by their number.
    pub(crate) names: Vec<String>,
    numbers: BTreeMap<String, Id>,
    /// For an id or address, another word for the same member that is better to read.
    pub(crate) aliases: BTreeMap<Id, Id>,
    /// The streams of the file that is being read, by their source.
    sources: BTreeMap<String, Vec<usize>>,
}

/// The lines of one file that have the same prefix and are of the same system. Usually they are one member's.
#[derive(Debug)]
pub(crate) struct Stream {
    pub(crate) file: usize,
    pub(crate) source: String,
    pub(crate) system: System,
    pub(crate) settings: Settings,
    /// Its earliest and latest time.
    pub(crate) period: (Time, Time),
    /// What to add to a time of syslog, which has neither year nor zone, going by lines that have two times.
    pub(crate) syslog_shift: Option<Span>,
    pub(crate) lacks_zone: bool,
    previous: Option<Time>,
    highest_term: u64,
    /// The last line that tells whose name may follow, with its time.
    cue: Option<(Fact, Time)>,
    /// The background of the current interval of thinning.
    background: (i64, Vec<Kind>),
}

/// A fact with its member and peer.
type Kind = (Fact, Option<Id>, Option<Id>);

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

impl Logs {
    /// Reads one log or scrapes of metrics, plain or packed with gzip. Evidence is cited by `name`.
    ///
    /// # Errors
    /// If it can't be read, or exceeds a limit. The lines up to there count.
    pub fn read(&mut self, name: &str, mut input: impl io::Read) -> Result<(), Unreadable> {
        self.read_lines(name, &mut input)
    }

    /// Not generic, so that it is compiled with this crate's optimisation and not with the caller's.
    fn read_lines(&mut self, name: &str, input: &mut dyn io::Read) -> Result<(), Unreadable> {
        self.sources.clear();
        let mut file = File { name: printable(name), ..File::default() };
        let result = input::lines(input, |line, ended| {
            file.lines += 1;
            if self.scrapes.take(line, &mut file) {
                return Ok(());
            }
            let mut is_known = line.trim_start().is_empty();
            for part in entry::parts(line).filter(|part| part.len() >= SHORTEST) {
                let added = entry::parse(part, |envelope, entry| self.add(envelope, entry, &mut file, ended));
                is_known |= added.unwrap_or(Ok(false))?;
            }
            file.skipped += u64::from(!is_known);
            Ok(())
        });
        self.scrapes.end_file(&mut file);
        file.problem = match &result {
            Ok(error) => error.as_ref().map(|error| format!("it ends early: {error}")).or(file.problem),
            Err(error) => Some(error.problem.clone()),
        };
        self.files.push(file);
        result.map(drop)
    }

    /// Judges all that has been read.
    pub fn diagnose(self) -> Diagnosis {
        crate::judge::diagnose(self)
    }

    /// Adds the events of an entry. Returns whether it is of a known system.
    fn add(
        &mut self,
        envelope: &Envelope,
        entry: &Entry<'_>,
        file: &mut File,
        ended: bool,
    ) -> Result<bool, Unreadable> {
        let meaning = match entry.style {
            Style::HashiCorp => hashicorp::meaning(entry),
            Style::Bare if envelope.source.ends_with(" etcd") => {
                etcd::meaning(entry).or(Some(Meaning::new(System::Etcd)))
            }
            Style::Etcd | Style::Bare => etcd::meaning(entry),
        };
        let Some(mut meaning) = meaning else { return Ok(false) };
        let number = self.stream(&envelope.source, meaning.system);
        let stream = &mut self.streams[number];
        let Some((time, coarse)) = stream.time(envelope) else {
            file.untimed += u64::from(!meaning.facts.is_empty());
            return Ok(false);
        };
        // A last line that is torn within its term would name a lower one.
        let term = meaning.facts.iter().find_map(|(fact, _)| fact.term());
        if !ended && entry.fields.is_empty() && term.is_some_and(|term| term < stream.highest_term) {
            return Ok(false);
        }
        stream.highest_term = stream.highest_term.max(term.unwrap_or(0));
        stream.settings.update(std::mem::take(&mut meaning.settings));
        if !entry.fields.is_empty() {
            meaning.own = meaning.own.or(stream.own_name(&meaning, time));
        }
        for (word, better) in meaning.aliases {
            let (word, better) = (self.number(word)?, self.number(better)?);
            self.aliases.insert(word, better);
        }
        let own = meaning.own.map(|own| self.number(own)).transpose()?;
        file.raft += u64::from(!meaning.facts.is_empty());
        let alive = meaning.facts.is_empty().then_some((Fact::Alive, None));
        for (fact, peer) in meaning.facts.into_iter().chain(alive) {
            let peer = peer.map(|peer| self.number(peer)).transpose()?;
            let may_flood = fact.is_background() || fact == Fact::WriteTimedOut;
            if !may_flood || self.streams[number].is_new(time, (fact, own, peer)) {
                let (line, text) = (file.lines, quote(entry, fact));
                self.events.push(Event {
                    time,
                    coarse,
                    fact,
                    own,
                    peer,
                    stream: number,
                    line,
                    position: line,
                    text,
                });
            }
        }
        Ok(true)
    }

    /// The number of the stream for a line of the current file.
    fn stream(&mut self, source: &str, system: System) -> usize {
        let source =
            if self.sources.len() < NAMES || self.sources.contains_key(source) { source } else { "" };
        for number in self.sources.get(source).into_iter().flatten().rev() {
            let stream = &mut self.streams[*number];
            if let Some(both) = stream.system.together(system) {
                stream.system = both;
                return *number;
            }
        }
        self.sources.entry(source.to_owned()).or_default().push(self.streams.len());
        self.streams.push(Stream::new(self.files.len(), source, system));
        self.streams.len() - 1
    }

    fn number(&mut self, name: &str) -> Result<Id, Unreadable> {
        let name = start(name, 100);
        if let Some(number) = self.numbers.get(name) {
            return Ok(*number);
        } else if self.names.len() == NAMES {
            let problem = format!("the logs have more than {NAMES} ids, addresses and names of members");
            return Err(Unreadable::new(problem, "give the logs of one cluster at a time"));
        }
        self.numbers.insert(name.to_owned(), self.names.len());
        self.names.push(printable(name));
        Ok(self.names.len() - 1)
    }
}

impl Stream {
    fn new(file: usize, source: &str, system: System) -> Self {
        Self {
            file,
            source: printable(source),
            system,
            settings: Settings::default(),
            period: (Time::LAST, Time::FIRST),
            syslog_shift: None,
            lacks_zone: false,
            previous: None,
            highest_term: 0,
            cue: None,
            background: (0, Vec::new()),
        }
    }

    /// The time of the next line, and whether it has only whole seconds.
    fn time(&mut self, envelope: &Envelope) -> Option<(Time, bool)> {
        let stamp = envelope.stamp()?;
        let mut time = stamp.time;
        if !time.has_year() {
            let is_new_year = self.previous.is_some_and(|it| !it.has_year() && it - time > DAY * 300);
            time = time + self.syslog_shift.unwrap_or(DAY * (366 * i64::from(is_new_year)));
        } else if let Some(outer) = envelope.outer.filter(|outer| !outer.time.has_year()) {
            self.syslog_shift = Some((time - outer.time).nearest_zone());
        }
        // etcd 3.4 gives whole seconds for Raft, between lines that have fractions.
        if let Some(previous) = self.previous.filter(|it| stamp.coarse && (time..time + SECOND).contains(it))
        {
            time = previous;
        }
        self.cue = self.cue.filter(|_| self.previous <= Some(time));
        self.lacks_zone |= !stamp.has_zone;
        self.previous = Some(time);
        self.period = (self.period.0.min(time), self.period.1.max(time));
        Some((time, stamp.coarse))
    }

    /// The member's own name, if this line gives it away: a server sees itself join when it starts, and
    /// announces itself when it has won.
    fn own_name<'a>(&mut self, meaning: &Meaning<'a>, time: Time) -> Option<&'a str> {
        let cue = self.cue.filter(|(_, at)| (*at..*at + SECOND).contains(&time)).map(|(fact, _)| fact);
        let name = match (meaning.facts.first(), cue) {
            (Some((fact @ (Fact::Started | Fact::Won(_)), _)), _) => {
                self.cue = Some((*fact, time));
                None
            }
            (Some((Fact::Announced, leader)), Some(Fact::Won(_))) => *leader,
            (None, Some(Fact::Started)) => meaning.joined,
            _ => None,
        };
        name.inspect(|_| self.cue = None)
    }

    /// Whether this background is the first of its kind in its interval.
    fn is_new(&mut self, time: Time, kind: Kind) -> bool {
        let (interval, seen) = &mut self.background;
        if *interval != time.0 / THINNING.0 {
            *interval = time.0 / THINNING.0;
            seen.clear();
        }
        let is_new = seen.len() < 32 && !seen.contains(&kind);
        seen.extend(is_new.then_some(kind));
        is_new
    }
}

/// The part of an entry that a report may quote.
fn quote(entry: &Entry<'_>, fact: Fact) -> Box<str> {
    let message = start(&entry.message, QUOTE);
    // Lines that are not about Raft may hold keys and values, which come after these marks.
    let head = || message.split(['"', ':', '=', '{', '/']).next().unwrap_or_default().trim_end();
    match fact {
        Fact::Alive => return head().into(),
        Fact::WriteTimedOut => return format!("{}: {}", head(), hashicorp::QUEUE_TIMEOUT).into(),
        _ => {}
    }
    let mut text = message.to_owned();
    for (key, value) in QUOTED.iter().filter_map(|key| Some((key, entry.fields.get(key)?))) {
        text.extend([" ", key, "=", start(value, QUOTE)]);
    }
    start(&text, QUOTE).into()
}

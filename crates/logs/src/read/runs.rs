//! Counts complaints in bounded memory, however many different ones there are.
//!
//! Lines of one stream with the same pattern and peer form a run, until there is a pause. When there are too
//! many runs, longer pauses are bridged. If that is not enough, the runs that tell least are dropped.

use super::Line;
use super::entry::Entry;
use super::quote;
use crate::diagnosis::Level;
use crate::event::{Event, Fact, Id};
use crate::known::{self, Match, Weight};
use crate::time::{DAY, SECOND, Span, Time};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Maximum number of runs. Each takes at most some 700 bytes.
const MOST: usize = if cfg!(test) { 2_000 } else { 20_000 };

/// The pause that ends a run, as long as there is room.
const PAUSE: Span = Span(10 * SECOND.0);

/// Each time that room is needed, pauses this many times as long are bridged.
const WIDENING: i64 = 8;

/// Maximum number of lines that continue a complaint.
const MOST_CONTINUED: u64 = 8;

/// Complaints of one kind that follow each other.
#[derive(Clone, Debug)]
pub(crate) struct Run {
    /// The line to quote.
    pub(crate) quote: Event,
    /// The times of the first line and of the last.
    pub(crate) first: Time,
    pub(crate) last: Time,
    pub(crate) count: u64,
    pub(crate) level: Level,
    pub(crate) pattern: u64,
    /// The word for the peer or address that it is about.
    pub(crate) about: Option<Id>,
    pub(crate) known: Option<Match>,
    /// The longest time that a complaint of slowness names.
    pub(crate) slowest: Span,
    /// Whether its lines have times of their own.
    pub(crate) is_timed: bool,
}

/// What the lines of a run have in common.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Kind {
    pattern: u64,
    stream: usize,
    own: Option<Id>,
    about: Option<Id>,
    level: Level,
}

#[derive(Debug, Default)]
pub(crate) struct Runs {
    pub(crate) list: Vec<Run>,
    /// Whether runs were dropped for lack of room.
    pub(crate) is_incomplete: bool,
    /// The place of the latest run of each kind.
    latest: BTreeMap<Kind, usize>,
    /// The pause that ends a run, if it has grown.
    pause: Option<Span>,
    /// The place of the run that the last complaint began, if it began one.
    begun: Option<usize>,
}

impl Runs {
    /// Counts a complaint. Returns its row in the table.
    pub(super) fn count(&mut self, line: &Line<'_>, level: Level, about: Option<Id>) -> Option<Match> {
        if self.list.len() >= MOST {
            self.make_room();
        }
        self.begun =
            self.begun.filter(|begun| line.entry.is_continuation && self.list[*begun].is_just_above(line));
        if let Some(begun) = self.begun {
            return self.list[begun].continue_with(line.entry);
        }

        let pattern = quote::pattern(line.entry);
        let kind = Kind { pattern, stream: line.stream, own: line.own, about, level };
        let time = line.moment.time;

        let pause = self.pause.unwrap_or(PAUSE);
        let latest = self.latest.get(&kind).map(|at| &mut self.list[*at]);
        let earlier = latest.as_ref().map(|run| run.known);
        if let Some(run) = latest.filter(|run| run.is_near(time, pause)) {
            run.count += 1;
            run.reach(time);
            run.note_slowness(line);
            return run.known;
        }

        // Looking a text up takes long, so it is done once for each kind.
        let text = quote::of_complaint(line.entry);
        let known = earlier.unwrap_or_else(|| known::look_up(&text.text));
        let mut run = Run {
            quote: line.event(Fact::Alive, text.shortened()),
            first: time,
            last: time,
            count: 1,
            level,
            pattern,
            about,
            known,
            slowest: Span(0),
            is_timed: line.moment.is_own(),
        };
        run.note_slowness(line);
        self.begun = Some(self.list.len());
        self.latest.insert(kind, self.list.len());
        self.list.push(run);
        known
    }

    fn make_room(&mut self) {
        self.list.sort_by_key(|run| (run.kind(), run.first));
        let mut pause = self.pause.unwrap_or(PAUSE);
        let has_repeats = |list: &[Run]| list.windows(2).any(|pair| pair[0].kind() == pair[1].kind());
        while self.list.len() > MOST / 2 && pause < DAY * 365 && has_repeats(&self.list) {
            pause = pause * WIDENING;
            self.list.dedup_by(|later, run| run.absorbs(later, pause));
        }
        self.pause = Some(pause);

        // What is left is of different kinds. A flood of them has few lines of each, and no row.
        if self.list.len() > MOST / 2 {
            self.list.sort_by_key(|run| Reverse(run.worth()));
            self.list.truncate(MOST / 2);
            self.is_incomplete = true;
        }

        self.begun = None;
        self.latest.clear();
        for (at, run) in self.list.iter().enumerate() {
            let latest = self.latest.entry(run.kind()).or_insert(at);
            if self.list[*latest].first < run.first {
                *latest = at;
            }
        }
    }
}

impl Run {
    /// The weight of its row, if it has one.
    pub(crate) fn weight(&self) -> Option<Weight> {
        self.known.map(|known| known.row.weight)
    }

    const fn kind(&self) -> Kind {
        let Self { pattern, about, level, .. } = *self;
        Kind { pattern, stream: self.quote.stream, own: self.quote.own, about, level }
    }

    /// How much is lost with it. Later runs are nearer to the end, which matters most.
    fn worth(&self) -> impl Ord + use<> {
        let names_cause = self.weight() >= Some(Weight::Strain);
        let is_noise = self.weight() == Some(Weight::Noise);
        (!is_noise, self.level == Level::Fatal, names_cause, self.count > 1, self.level, self.last)
    }

    /// Whether a line at this time belongs to it. Logs may have their newest line first.
    fn is_near(&self, time: Time, pause: Span) -> bool {
        self.first - pause <= time && time <= self.last + pause
    }

    fn is_just_above(&self, line: &Line<'_>) -> bool {
        self.quote.stream == line.stream && line.number <= self.quote.line + MOST_CONTINUED
    }

    /// Adds a further line of its error to the quote. hclog puts an error of several lines below its message.
    fn continue_with(&mut self, entry: &Entry<'_>) -> Option<Match> {
        let quote = quote::of_complaint(entry).after(&self.quote.text);
        self.known = known::look_up(&quote.text);
        self.quote.text = quote.shortened();
        self.known
    }

    /// Widens it to a time.
    fn reach(&mut self, time: Time) {
        self.first = self.first.min(time);
        self.last = self.last.max(time);
    }

    /// Takes in a later run, if that is of the same kind and near enough.
    fn absorbs(&mut self, later: &Self, pause: Span) -> bool {
        if self.kind() != later.kind() || !self.is_near(later.first, pause) {
            return false;
        }

        self.count += later.count;
        self.reach(later.last);
        if later.slowest > self.slowest {
            self.slowest = later.slowest;
            self.quote = later.quote.clone();
        }
        true
    }

    /// Of complaints of slowness, the one with the longest time is quoted.
    fn note_slowness(&mut self, line: &Line<'_>) {
        if self.weight() != Some(Weight::Strain) {
            return;
        }
        if let Some(took) = slowness(line.entry).filter(|took| *took > self.slowest) {
            self.slowest = took;
            self.quote = line.event(Fact::Alive, quote::of_complaint(line.entry).shortened());
        }
    }
}

/// The length of time that a complaint of slowness names: in a field, or as the longest in its sentence.
fn slowness(entry: &Entry<'_>) -> Option<Span> {
    let field =
        ["took", "exceeded-duration", "clock-drift"].into_iter().find_map(|key| entry.fields.get(key));
    if let Some(length) = field {
        return Span::parse(length, 1.0);
    }

    let words = entry.message.split([' ', '(', ')', '[', ']', ',']);
    words.filter(|word| word.ends_with('s')).filter_map(|word| Span::parse(word, 1.0)).max()
}

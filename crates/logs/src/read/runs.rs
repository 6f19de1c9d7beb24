//! Counts complaints in bounded memory, however many different ones there are.
//!
//! Lines of one stream with the same pattern and peer form a run, until there is a pause. When there are too
//! many runs, longer pauses are bridged. If that is not enough, the runs that tell least are dropped.

use super::Line;
use super::entry::Entry;
use super::meaning::Meaning;
use super::parts;
use super::quote::{self, Quote};
use crate::diagnosis::Level;
use crate::event::{Event, Fact, Id};
use crate::known::{self, Match, Weight, Writer};
use crate::time::{DAY, SECOND, Span, Time};
use squall_core::collections::SharedSort;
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

/// The next paragraph of a message begins this many lines after the last.
const PARAGRAPH_BREAK: u64 = 2;

/// The function that has panicked is within this many lines of the message.
const STACK_LINES: u64 = 30;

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
    /// Whether its lines have neither a level nor a word of trouble.
    pub(crate) is_remark: bool,
    pub(crate) writer: Writer,
}

/// What the lines of a run have in common.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Kind {
    pattern: u64,
    stream: usize,
    own: Option<Id>,
    about: Option<Id>,
    level: Level,
    writer: Writer,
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
    above: Option<Above>,
}

/// The last complaint, to which the lines below it may add.
#[derive(Clone, Copy, Debug)]
struct Above {
    /// The place of its run.
    run: usize,
    /// The number of its last line.
    line: u64,
    /// Whether it is the quote of its run, and has room for more.
    is_open: bool,
}

impl Runs {
    /// Counts a complaint. Returns its row in the table.
    pub(super) fn count(
        &mut self,
        line: &Line<'_>,
        meaning: &Meaning<'_>,
        about: Option<Id>,
    ) -> Option<Match> {
        if self.list.len() >= MOST {
            self.make_room();
        }

        let pattern = quote::pattern(line.entry);
        if let Some(above) = self.above.filter(|above| self.is_continued(*above, line, meaning, pattern)) {
            self.above = Some(Above { line: line.number, ..above });
            let run = &mut self.list[above.run];
            if above.is_open {
                run.continue_with(quote::of_complaint(line.entry));
            }
            return run.known;
        }

        let level = meaning.level;
        let writer = match self.above.filter(|_| line.entry.is_continuation) {
            Some(above) => self.list[above.run].writer,
            None => parts::writer(line.entry, level),
        };
        let kind = Kind { pattern, stream: line.stream, own: line.own, about, level, writer };
        let time = line.moment.time;

        let latest = self.latest.get(&kind).copied();
        if let Some(at) = latest.filter(|at| self.list[*at].is_near(time, self.pause.unwrap_or(PAUSE))) {
            self.above = Some(Above { run: at, line: line.number, is_open: false });
            let run = &mut self.list[at];
            run.count += 1;
            run.reach(time);
            run.note_slowness(line);
            return run.known;
        }

        // Looking a text up takes long, so it is done once for each kind.
        let text = quote::of_complaint(line.entry);
        let known = latest.map_or_else(|| known::look_up(&text.text, writer), |at| self.list[at].known);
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
            is_remark: meaning.is_remark,
            writer,
        };
        run.note_slowness(line);
        self.above = Some(Above { run: self.list.len(), line: line.number, is_open: true });
        self.latest.insert(kind, self.list.len());
        self.list.push(run);
        known
    }

    /// Whether a line is a further one of the complaint above it. hclog puts an error of several lines below
    /// its message, and a program that refuses to start may print several paragraphs.
    fn is_continued(&self, above: Above, line: &Line<'_>, meaning: &Meaning<'_>, pattern: u64) -> bool {
        let run = &self.list[above.run];
        if run.quote.stream != line.stream {
            return false;
        }

        let is_same_error = line.entry.is_continuation && line.number <= run.quote.line + MOST_CONTINUED;
        let is_same_refusal = meaning.continues_refusal
            && run.level == Level::Fatal
            && run.pattern != pattern
            && line.number <= above.line + PARAGRAPH_BREAK;

        // The further lines of an error that repeats add nothing if its cause is known.
        let is_repetition = line.entry.is_continuation
            && line.number <= above.line + PARAGRAPH_BREAK
            && run.weight() >= Some(Weight::Obstacle);
        (is_same_error && above.is_open) || is_repetition || is_same_refusal
    }

    /// Adds to a panic the function in which it happened. The message alone often says nothing.
    pub(super) fn place_panic(&mut self, line: &Line<'_>, function: &str) {
        let is_panic = |run: &&mut Run| run.level == Level::Fatal && run.quote.stream == line.stream;
        let is_near = |run: &&mut Run| (run.quote.line..run.quote.line + STACK_LINES).contains(&line.number);

        // Go prints the signal and other remarks between the two.
        let mut recent = self.list.iter_mut().rev().take(MOST_CONTINUED as usize);
        let Some(run) = recent.find(is_panic).filter(is_near) else { return };
        if !run.quote.text.contains(quote::BEFORE_FUNCTION) {
            run.continue_with(quote::of_function(function));
        }
    }

    /// Takes the line just above an exit with an error for the reason, whatever its level and its words.
    pub(super) fn mark_last_words(&mut self, exit: &Line<'_>, is_of_running_process: impl Fn(usize) -> bool) {
        let Some(above) = self.above.filter(|above| above.line + 1 == exit.number) else { return };
        let run = &mut self.list[above.run];
        if is_of_running_process(run.quote.stream) && run.weight() != Some(Weight::Noise) {
            run.level = Level::Fatal;
            run.is_remark = false;
        }
    }

    /// Keeps the lines of a new file from adding to a complaint of the last.
    pub(super) const fn begin_file(&mut self) {
        self.above = None;
    }

    fn make_room(&mut self) {
        self.list.sort_shared_by_key(|run| (run.kind(), run.first));
        let mut pause = self.pause.unwrap_or(PAUSE);
        let has_repeats = |list: &[Run]| list.windows(2).any(|pair| pair[0].kind() == pair[1].kind());
        while self.list.len() > MOST / 2 && pause < DAY * 365 && has_repeats(&self.list) {
            pause = pause * WIDENING;
            self.list.dedup_by(|later, run| run.absorbs(later, pause));
        }
        self.pause = Some(pause);

        // What is left is of different kinds. A flood of them has few lines of each, and no row.
        if self.list.len() > MOST / 2 {
            self.list.sort_shared_by_key(|run| Reverse(run.worth()));
            self.list.truncate(MOST / 2);
            self.is_incomplete = true;
        }

        self.above = None;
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
        let Self { pattern, about, level, writer, .. } = *self;
        Kind { pattern, stream: self.quote.stream, own: self.quote.own, about, level, writer }
    }

    /// How much is lost with it. Later runs are nearer to the end, which matters most.
    fn worth(&self) -> impl Ord + use<> {
        let names_cause = self.weight() >= Some(Weight::Strain);
        let is_noise = self.weight() == Some(Weight::Noise);
        (
            !is_noise,
            self.level == Level::Fatal,
            names_cause,
            !self.is_remark,
            self.count > 1,
            self.level,
            self.last,
        )
    }

    /// Whether a line at this time belongs to it. Logs may have their newest line first.
    fn is_near(&self, time: Time, pause: Span) -> bool {
        self.first - pause <= time && time <= self.last + pause
    }

    /// Adds a further part to the quote.
    fn continue_with(&mut self, more: Quote) {
        let quote = more.after(&self.quote.text);
        self.known = known::look_up(&quote.text, self.writer);
        self.quote.text = quote.shortened();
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

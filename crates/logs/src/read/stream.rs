//! The lines of one source in one file, and what earlier lines mean for later ones.

use super::Line;
use super::entry::{Entry, Envelope, Style};
use super::meaning::{Banner, Meaning, Settings};
use super::programs::Program;
use crate::diagnosis::{Level, System};
use crate::event::{Fact, Id};
use crate::known::{Match, Weight};
use crate::text::printable;
use crate::time::{DAY, MILLISECOND, SECOND, Span, Time};

/// Of background that repeats, one line in this time is kept.
const THINNING: Span = Span(200 * MILLISECOND.0);

/// Maximum number of kinds of background that are kept in that time.
const MOST_KINDS: usize = 32;

/// A time without a year that goes back by more than this is in the next year.
const NEW_YEAR: Span = Span(300 * DAY.0);

/// The lines of one file that have the same prefix and are of the same system. Usually they are one member's.
#[derive(Debug)]
pub(crate) struct Stream {
    pub(crate) file: usize,
    /// The title of its section, if the file is a bundle of several logs.
    pub(crate) section: Option<String>,
    pub(crate) source: String,
    /// `None` while no line is known to be of a system.
    pub(crate) system: Option<System>,
    /// The program that its lines mention, which counts if none is of a known system.
    pub(crate) hint: Option<Program>,
    /// The name of the program, if it is not the system's own.
    pub(crate) program: Option<&'static str>,
    pub(crate) settings: Settings,
    /// The name or address that the program prints above its log.
    pub(crate) banner_name: Option<Id>,
    /// Its earliest and latest time, if it has any.
    pub(crate) period: Option<(Time, Time)>,
    /// What to add to a time of syslog, which has neither year nor zone, going by lines that have two times.
    pub(crate) syslog_shift: Option<Span>,
    pub(crate) lacks_zone: bool,
    pub(super) highest_term: u64,
    previous: Option<Time>,
    /// The last line that tells whose name may follow, with its time.
    cue: Option<(Fact, Time)>,
    /// The last banner since the last start.
    banner: Option<Banner>,
    /// Whether its process has begun to shut down.
    pub(super) is_stopping: bool,
    /// The current interval of thinning, and the background that it has had.
    interval: i64,
    background: Vec<Background>,
}

#[derive(Debug, PartialEq)]
struct Background {
    fact: Fact,
    own: Option<Id>,
    peer: Option<Id>,
}

/// The time of a line.
#[derive(Clone, Copy, Debug)]
pub(super) struct Moment {
    pub(super) time: Time,
    /// Whether it has only whole seconds.
    pub(super) coarse: bool,
    /// Whether the line has no time, and this is that of an earlier line.
    pub(super) is_borrowed: bool,
}

impl Moment {
    /// Whether the line has this time.
    pub(super) const fn is_own(self) -> bool {
        !self.is_borrowed && self.time.is_known()
    }
}

impl Stream {
    pub(super) fn new(file: usize, section: Option<String>, source: &str, system: Option<System>) -> Self {
        Self {
            file,
            section,
            source: printable(source),
            system,
            hint: None,
            program: source.rsplit(' ').next().and_then(Program::called).and_then(|program| program.name),
            settings: Settings::default(),
            banner_name: None,
            period: None,
            syslog_shift: None,
            lacks_zone: false,
            highest_term: 0,
            previous: None,
            cue: None,
            banner: None,
            is_stopping: false,
            interval: 0,
            background: Vec::new(),
        }
    }

    /// The path in the title of its section, as `tail` prints it above each file.
    pub(crate) fn path_in_bundle(&self) -> Option<&str> {
        self.section.as_deref().filter(|title| title.contains(['.', '/']))
    }

    /// Whether the title of its section names neither a file nor a server, as `kubelet` does.
    pub(crate) fn has_foreign_title(&self) -> bool {
        let names_no_server = self.section.as_ref().is_some_and(|title| Program::named_in(title).is_none());
        names_no_server && self.path_in_bundle().is_none()
    }

    /// Whether its prefix is a host and a program that is no server.
    pub(crate) fn has_foreign_prefix(&self) -> bool {
        self.source
            .rsplit_once(' ')
            .is_some_and(|(_, program)| Program::named_in(program).or(Program::called(program)).is_none())
    }

    /// Whether a line of this system can belong to the stream. If so, the stream is of that system from now.
    pub(super) fn accepts(&mut self, system: Option<System>) -> bool {
        let Some((own, other)) = self.system.zip(system) else {
            // Any settings up to here came from a banner, and etcd prints none.
            if system == Some(System::Etcd) {
                self.settings = Settings::default();
            }
            self.system = self.system.or(system);
            return true;
        };

        let both = own.together(other);
        self.system = both.or(self.system);
        both.is_some()
    }

    /// The time of the next line. `untimed_lines` counts the lines that have had to do without any.
    pub(super) fn moment(&mut self, envelope: &Envelope, untimed_lines: &mut u64) -> Moment {
        let Some(stamp) = envelope.stamp() else {
            *untimed_lines += u64::from(self.previous.is_none());
            let time = self.previous.unwrap_or(Time::of_untimed_line(*untimed_lines));
            return Moment { time, coarse: false, is_borrowed: self.previous.is_some() };
        };

        let mut time = stamp.time;
        if !time.has_year() {
            let is_new_year =
                self.previous.is_some_and(|before| !before.has_year() && before - time > NEW_YEAR);
            time = time + self.syslog_shift.unwrap_or(DAY * (366 * i64::from(is_new_year)));
        } else if let Some(outer) = envelope.outer.filter(|outer| !outer.time.has_year()) {
            self.syslog_shift = Some((time - outer.time).nearest_zone());
        }

        // etcd 3.4 gives whole seconds for Raft, between lines that have fractions.
        let second = time..time + SECOND;
        time = self.previous.filter(|before| stamp.coarse && second.contains(before)).unwrap_or(time);

        // Where time goes back, the log of another member may begin.
        self.cue = self.cue.filter(|_| self.previous <= Some(time));
        self.lacks_zone |= !stamp.has_zone;
        self.previous = Some(time);
        self.period =
            Some(self.period.map_or((time, time), |(from, until)| (from.min(time), until.max(time))));
        Moment { time, coarse: stamp.coarse, is_borrowed: false }
    }

    /// Keeps what a line says about the whole stream, and completes its meaning by the lines before it.
    pub(super) fn take_in(&mut self, meaning: &mut Meaning<'_>, moment: Moment, entry: &Entry<'_>) {
        // etcd logs its version. One that is printed in a banner is of some other program.
        if self.system == Some(System::Etcd) && meaning.system.is_none() {
            meaning.settings.version = None;
        }
        self.settings.update(std::mem::take(&mut meaning.settings));
        self.program = meaning.program.or(self.program);
        self.hint = self.hint.or(meaning.hint);
        self.read_after_banner(meaning, entry);

        let has_started = meaning.has(Fact::Started) || meaning.banner == Some(Banner::Start);
        self.is_stopping = meaning.has(Fact::Stopping) || (self.is_stopping && !has_started);

        // In text the lines about roles name their member, so gossip has to stand in only in JSON.
        if !entry.fields.is_empty() && meaning.own.is_none() {
            meaning.own = self.own_name(meaning, moment.time);
        }
    }

    /// Completes the meaning of a line by the last banner.
    fn read_after_banner(&mut self, meaning: &mut Meaning<'_>, entry: &Entry<'_>) {
        let is_printed = entry.style == Style::Bare && !meaning.is_reported;
        meaning.continues_refusal =
            self.banner == Some(Banner::Failure) && is_printed && !entry.whole.starts_with("==> ");
        self.banner = meaning.banner.or(self.banner);

        // Old versions log no line about their start. Their Raft begins as a follower.
        if self.banner == Some(Banner::Start) && meaning.has(Fact::Follower(None)) {
            meaning.facts.insert(0, (Fact::Started, None));
        }

        let is_exit = meaning.is_error_exit && !meaning.is_reported && !self.is_stopping;
        let has_failed_to_start = match self.banner {
            // A program prints the error first, and then the lines that it had held back.
            Some(Banner::Failure) => meaning.has(Fact::Started) || meaning.has(Fact::Stopping),
            Some(Banner::Start) => is_exit,
            _ => false,
        };
        if has_failed_to_start {
            meaning.facts.retain(|(fact, _)| !matches!(fact, Fact::Started | Fact::Stopping));
            meaning.facts.insert(0, (Fact::Started, None));
            meaning.add(Fact::StartFailed, None);
        }

        // A start that fails early logs only that, and nothing of Raft.
        let is_logged_failure = meaning.has(Fact::StartFailed) && !is_printed;
        if is_logged_failure && !meaning.has(Fact::Started) && !self.is_stopping {
            meaning.facts.insert(0, (Fact::Started, None));
        }

        match self.banner {
            _ if meaning.has(Fact::Started) => self.banner = None,
            // The banner of a start lists settings, in whatever words.
            Some(Banner::Start) if meaning.level == Level::Info && is_printed => meaning.is_complaint = false,
            // Vault seals itself when it shuts down too.
            Some(Banner::Shutdown) => meaning.facts.retain(|(fact, _)| *fact != Fact::Sealed),
            _ => {}
        }
    }

    /// The member's own name, if this line gives it away: a server sees itself join when it starts, and
    /// announces itself when it has won.
    fn own_name<'a>(&mut self, meaning: &Meaning<'a>, time: Time) -> Option<&'a str> {
        if let Some((fact @ (Fact::Started | Fact::Won(_)), _)) = meaning.facts.first() {
            self.cue = Some((*fact, time));
            return None;
        }

        let (cue, at) = self.cue?;
        let name = if cue == Fact::Started { meaning.joined } else { meaning.announced };
        name.filter(|_| (at..at + SECOND).contains(&time)).inspect(|_| self.cue = None)
    }

    /// Takes a known complaint that only one system has for a hint at that system.
    pub(super) fn take_hint(&mut self, known: Option<Match>) {
        let telling = known.filter(|known| known.row.weight >= Weight::Strain);
        let system = telling.and_then(|known| known.wording.system());
        self.hint = self.hint.or(system.map(|system| Program { system, name: None }));
    }

    /// Whether a fact is no background, or the first of its kind in its interval.
    pub(super) fn is_worth_keeping(&mut self, line: &Line<'_>, fact: Fact, peer: Option<Id>) -> bool {
        if !fact.is_background() && !matches!(fact, Fact::WriteTimedOut | Fact::Reached) {
            return true;
        }

        let interval = line.moment.time.0 / THINNING.0;
        if self.interval != interval {
            self.interval = interval;
            self.background.clear();
        }

        let kind = Background { fact, own: line.own, peer };
        let is_new = self.background.len() < MOST_KINDS && !self.background.contains(&kind);
        self.background.extend(is_new.then_some(kind));

        // After a failure, it is news again that the peer was reached.
        if is_new && fact.is_failed_connection() {
            self.background.retain(|earlier| (earlier.fact, earlier.peer) != (Fact::Reached, peer));
        }
        is_new
    }
}

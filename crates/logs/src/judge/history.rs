//! The events of one cluster in the order of time, and the questions that rules ask of them.

use super::{lives, timers};
use crate::diagnosis::{Evidence, Origin, System};
use crate::event::{Event, Fact, Id};
use crate::read::{Run, Settings};
use crate::time::{MILLISECOND, MINUTE, SECOND, Span, Time};
use squall_core::collections::SortedMap;
use std::rc::Rc;

/// A rule looks at no more than this many events around a moment, so that time stays linear.
pub(super) const NEAR: usize = 4_000;

/// Maximum number of times that a history is split because its terms begin anew.
const MOST_SPLITS: usize = 20;

/// A member.
#[derive(Clone, Debug, Default)]
pub(super) struct Known {
    pub(super) name: String,
    pub(super) id: Option<String>,
    /// All addresses that lines give for it.
    pub(super) addresses: Vec<String>,
    /// The address that it last gave for itself.
    pub(super) own_address: Option<String>,
    pub(super) files: Vec<String>,
    /// The first and last time of its log.
    pub(super) period: Option<(Time, Time)>,
    pub(super) clock_ahead: Span,
    /// Whether its lines are mixed with others, so that those without its id are lost to it.
    pub(super) is_mixed: bool,
    /// Whether it may be one of the others under another word. Then it is neither listed nor counted.
    pub(super) may_be_another: bool,
}

#[derive(Clone, Debug)]
pub(super) struct History {
    pub(super) system: System,
    /// The name of the program, if it is not the system's own.
    pub(super) program: Option<&'static str>,
    pub(super) settings: Settings,
    pub(super) members: Vec<Known>,
    pub(super) events: Vec<Event>,
    /// The runs of complaints, with members in place of words. `prepare` takes them out of the events.
    pub(super) runs: Vec<Run>,
    pub(super) notes: Vec<String>,
    /// The runs as they were read, by the number that their events have.
    read_runs: Rc<[Run]>,
    /// The name of the file of each stream.
    files: Rc<[String]>,
    /// Nothing before the first of these times or after the second is judged.
    judged_from: Time,
    judged_until: Time,
    /// The first and the last time that is judged.
    pub(super) period: (Time, Time),
    /// The earliest time in the logs that reach the last minute.
    pub(super) latest_logs_begin: Time,
    /// Whether earlier events were left out since there were too many.
    pub(super) is_cut_short: bool,
    /// Whether its members end as the only voters of separate clusters.
    pub(super) is_split: bool,
    /// Whether another cluster of its system begins after its logs end.
    pub(super) has_successor: bool,
    /// The election timeout: logged, estimated or the system's default.
    pub(super) timeout: Span,
    pub(super) timeout_origin: Origin,
    /// Whether lines about elections have only whole seconds.
    pub(super) is_coarse: bool,
    /// Positions in `events`, for each member.
    positions: Vec<Vec<usize>>,
}

impl History {
    pub(super) fn new(system: System, files: Rc<[String]>, read_runs: Rc<[Run]>) -> Self {
        Self {
            system,
            program: None,
            runs: Vec::new(),
            read_runs,
            timeout_origin: Origin::Default,
            settings: Settings::default(),
            members: Vec::new(),
            events: Vec::new(),
            notes: Vec::new(),
            files,
            judged_from: Time::FIRST,
            judged_until: Time::LAST,
            period: Default::default(),
            latest_logs_begin: Time::FIRST,
            is_cut_short: false,
            is_split: false,
            has_successor: false,
            timeout: SECOND,
            is_coarse: false,
            positions: Vec::new(),
        }
    }

    /// Sorts the events by time, and drops those that are in several files or twice in one.
    pub(super) fn sort(&mut self) {
        self.events.sort_by_key(|event| event.time);

        // The first order within a moment only brings copies together.
        self.sort_each_moment(|event| (event.own, event.fact, event.peer, event.stream, event.line));
        self.events.dedup_by_key(|event| (event.time, event.own, event.fact, event.peer));

        // Events with the same time keep the order of their stream. Of rotated files, the older is first.
        let mut periods = vec![(Time::LAST, Time::FIRST); self.files.len()];
        for event in &self.events {
            let (first, _) = periods[event.stream];
            periods[event.stream] = (first.min(event.time), event.time);
        }
        self.sort_each_moment(|event| (periods[event.stream], event.stream, event.position, event.fact));
        for (position, event) in (0..).zip(&mut self.events) {
            event.position = position;
        }
    }

    /// Sorts the events that have the same time. Long keys take far less time so than in one sort of all.
    fn sort_each_moment<K: Ord>(&mut self, key: impl Fn(&Event) -> K) {
        for moment in self.events.chunk_by_mut(|one, next| one.time == next.time) {
            moment.sort_by_key(&key);
        }
    }

    /// Leaves out all before a time.
    pub(super) fn begin_at(&mut self, time: Time) {
        self.judged_from = time;

        // A run of complaints may go on after its event, so `take_runs` decides on those.
        self.events.retain(|event| event.time >= time || matches!(event.fact, Fact::Complained(_)));
        self.is_cut_short = true;
    }

    /// Splits the history into one for each cluster that its members have formed, in order.
    pub(super) fn split_where_terms_restart(mut self) -> Vec<Self> {
        let mut parts = Vec::new();
        for cut in self.restarts_of_terms().into_iter().rev() {
            // The events are taken out while the rest is cloned, so that they are not copied.
            let mut earlier = std::mem::take(&mut self.events);
            let later = earlier.split_off(earlier.partition_point(|event| event.time < cut));
            let mut part = Self { events: later, judged_from: cut, ..self.clone() };
            part.notes.push("Terms restart here: the cluster was restored or recreated.".into());
            parts.push(part);

            self.events = earlier;
            self.judged_until = cut;
        }

        parts.push(self);
        parts.reverse();
        parts
    }

    /// The times at which a member started with a lower term than it had. It is then in a new cluster, such
    /// as one restored from a backup.
    fn restarts_of_terms(&self) -> Vec<Time> {
        #[derive(Default)]
        struct Progress {
            /// The last term in which the member led or followed.
            term: u64,
            /// The term of its campaign, which older versions of HashiCorp's Raft omit from the win.
            sought: Option<u64>,
            /// Its first start since then.
            started: Option<Time>,
        }

        let mut restarts = Vec::new();
        let mut members = SortedMap::<Id, Progress>::new();
        let mut last_election = Time::FIRST;
        let mut leader = None;
        for (at, event) in self.events.iter().enumerate() {
            let Some(own) = event.own else { continue };
            let member = members.get_or_default(own);
            let (term, is_old) = match event.fact {
                Fact::Started => {
                    member.started = member.started.or(Some(event.time));
                    continue;
                }
                Fact::Campaigned(term @ 1..) => {
                    member.sought = Some(term);
                    continue;
                }
                // A member may follow in one term again and again, but no term is won twice.
                Fact::Won(term) => {
                    let Some(term) = term.or(member.sought.take()) else { continue };
                    (term, term <= member.term)
                }
                Fact::Follows(term) => (term, term < member.term),
                _ => continue,
            };

            // Beside a leader that goes on, a member with an old term has only strayed.
            if is_old && leader != Some(own) && leader != event.peer && leads_on(leader, &self.events[at..]) {
                continue;
            }

            leader = event.peer.or(event.own);
            member.term = term;
            if let Some(started) = member.started.take().filter(|_| is_old && restarts.len() < MOST_SPLITS) {
                // The new cluster begins with the first of the members that have waited for this election.
                let waiting =
                    members.values().filter_map(|other| other.started).filter(|time| *time > last_election);
                restarts.push(waiting.fold(started, Time::min));

                // All old terms are forgotten, so that the other members don't show this restart again.
                members.clear();
            }
            last_election = event.time;
        }
        restarts
    }

    /// Whether terms begin anew after its end.
    pub(super) fn is_superseded(&self) -> bool {
        self.judged_until != Time::LAST
    }

    /// Computes the runs, the index, the judged period and the election timeout. Call it with sorted events,
    /// and again after `begin_at`.
    pub(super) fn prepare(&mut self) {
        self.take_runs();
        self.index();

        self.period = self.judged_period();
        let periods = self.members.iter().filter_map(|member| member.period);
        let latest = periods.filter(|(_, last)| *last + MINUTE >= self.end());
        self.latest_logs_begin = latest.map(|(first, _)| first).min().unwrap_or(Time::FIRST);

        self.is_coarse = self.events.iter().any(|event| event.coarse && !event.fact.is_background());
        (self.timeout, self.timeout_origin) = timers::election_timeout(self);
    }

    /// The first and the last time of all logs, complaints and events, as far as they are judged.
    fn judged_period(&self) -> (Time, Time) {
        let of_logs = self.members.iter().filter_map(|member| member.period).flat_map(<[Time; 2]>::from);
        let of_runs = self.runs.iter().flat_map(|run| [run.first, run.last]);
        let of_events = self.events.iter().map(|event| event.time);
        let times = of_logs.chain(of_runs).chain(of_events);

        let from = times.clone().min().unwrap_or_default().max(self.judged_from);
        let until = times.max().unwrap_or_default().min(self.judged_until);
        (from, until.max(from))
    }

    /// Notes where the events of each member are. `of`, `by` and `last_of` need this after any change of
    /// `events`.
    pub(super) fn index(&mut self) {
        self.positions = vec![Vec::new(); self.members.len()];
        for (at, event) in self.events.iter().enumerate() {
            if let Some(own) = event.own {
                self.positions[own].push(at);
            }
        }
    }

    /// Moves the bursts of complaints from `events` to `runs`. Each was kept as one `Complained` event, so
    /// that it got its member and its clock correction like any other line. Its other times shift with that
    /// event.
    fn take_runs(&mut self) {
        for event in &self.events {
            let Fact::Complained(number) = event.fact else { continue };
            let run = &self.read_runs[number];

            // A run from before the first time in its file has been moved to that time as a whole.
            let is_moved = run.first.is_known() != event.time.is_known();
            let place = |time: Time| if is_moved { event.time } else { event.time + (time - run.quote.time) };
            self.runs.push(Run {
                quote: event.clone(),
                first: place(run.first),
                last: place(run.last),
                ..run.clone()
            });
        }

        self.events.retain(|event| !matches!(event.fact, Fact::Complained(_)));
        self.runs.retain(|run| run.last >= self.judged_from);
    }

    /// Whether the lines have times. Without those, their order is all that counts.
    pub(super) const fn has_times(&self) -> bool {
        self.period.0.is_known()
    }

    /// When the logs end.
    pub(super) const fn end(&self) -> Time {
        self.period.1
    }

    /// The system, if its commands and settings are those of the program too.
    pub(super) fn system_of_commands(&self) -> Option<System> {
        let has_same_commands = matches!(self.program, None | Some("OpenBao"));
        has_same_commands.then_some(self.system)
    }

    /// The member with this name.
    pub(super) fn member(&self, name: Option<&str>) -> Option<Id> {
        self.members.iter().position(|member| Some(member.name.as_str()) == name)
    }

    /// How far times of different members may be out of order.
    pub(super) fn slack(&self) -> Span {
        if self.is_coarse { SECOND } else { MILLISECOND * 100 }
    }

    pub(super) fn name(&self, member: Id) -> &str {
        &self.members[member].name
    }

    /// Whether the member's log begins before a time and goes on after it.
    pub(super) fn covers(&self, member: Id, time: Time) -> bool {
        self.members[member].period.is_some_and(|(first, last)| first <= time && time <= last)
    }

    /// Whether the member's log ends well before the logs of the last minute begin, or before the cluster
    /// was restored. Such a log is of another time, so its silence says nothing about the end.
    pub(super) fn is_stale(&self, member: Id) -> bool {
        self.members[member]
            .period
            .is_some_and(|(_, last)| last + MINUTE < self.latest_logs_begin || last < self.judged_from)
    }

    /// The events from one time up to and including another.
    pub(super) fn between(&self, from: Time, until: Time) -> &[Event] {
        let later = &self.events[self.events.partition_point(|event| event.time < from)..];
        &later[..later.partition_point(|event| event.time <= until)]
    }

    /// The first [`NEAR`] events of a period, for rules that look at many periods which may overlap.
    pub(super) fn near(&self, from: Time, until: Time) -> impl DoubleEndedIterator<Item = &Event> + Clone {
        self.between(from, until).iter().take(NEAR)
    }

    /// A member's events from a time on.
    pub(super) fn of(&self, member: Id, from: Time) -> impl Iterator<Item = &Event> + Clone {
        let positions = &self.positions[member];
        let later = &positions[positions.partition_point(|at| self.events[*at].time < from)..];
        later.iter().map(|at| &self.events[*at])
    }

    /// The events that a member logged from one time up to and including another; at most `NEAR` of them.
    pub(super) fn by(&self, member: Id, from: Time, until: Time) -> impl Iterator<Item = &Event> + Clone {
        self.of(member, from).take(NEAR).take_while(move |event| event.time <= until)
    }

    /// A member's last event before a time.
    pub(super) fn last_of(&self, member: Id, before: Time) -> Option<&Event> {
        let positions = &self.positions[member];
        let earlier = &positions[..positions.partition_point(|at| self.events[*at].time < before)];
        earlier.last().map(|at| &self.events[*at])
    }

    /// The slow sync of a member that kept it from its work up to about `time`, with its length.
    ///
    /// With a timeout of 1 s, a sync from 8 s to 11 s fits a campaign at 9.5 s. One that begins at 9.4 s does
    /// not.
    pub(super) fn slow_sync(&self, member: Id, time: Time) -> Option<(&Event, Span)> {
        // Only a sync of most of a timeout, which began well before, lets a follower's timer run out.
        let shortest = self.timeout * 3 / 4;
        let latest_start = time - self.timeout / 2 + self.slack();

        self.of(member, time - self.timeout).take(NEAR).find_map(|event| match event.fact {
            Fact::SlowSync(took) if took > shortest && event.time - took < latest_start => {
                Some((event, took))
            }
            _ => None,
        })
    }

    /// A line as a report cites it.
    pub(super) fn evidence(&self, event: &Event) -> Evidence {
        // Vault does not log that it starts sealed, and the words of its first line would mislead.
        let is_start = lives::is_start_of_vault(event);
        let text = if is_start { "(the first line of a Vault, which starts sealed)" } else { &event.text };
        Evidence {
            file: self.files[event.stream].clone(),
            line: event.line,
            time: event.time,
            member: event.own.map(|own| self.name(own).to_owned()),
            text: crate::printable(text),
        }
    }
}

/// Whether a leader logs some of these events, and neither steps down nor ends in them.
fn leads_on(leader: Option<Id>, events: &[Event]) -> bool {
    let mut own = events.iter().take(NEAR).filter(|event| event.own == leader).peekable();
    own.peek().is_some()
        && !own.any(|event| {
            event.fact.term().is_some()
                || matches!(event.fact, Fact::Started | Fact::Stopping | Fact::Follower(_))
        })
}

//! The events of one cluster in the order of time, and the questions that rules ask of them.

use crate::cause::{Cause, Certainty};
use crate::diagnosis::{Evidence, Explanation, System};
use crate::event::{Event, Fact, Id};
use crate::read::Settings;
use crate::time::{MILLISECOND, SECOND, Span, Time};
use std::collections::BTreeMap;
use std::rc::Rc;

/// A rule looks at no more than this many events around a moment, so that time stays linear.
pub(super) const NEAR: usize = 4_000;

#[derive(Clone, Debug)]
pub(super) struct Known {
    pub(super) name: String,
    pub(super) id: Option<String>,
    pub(super) files: Vec<String>,
    /// The first and last time of its log.
    pub(super) period: Option<(Time, Time)>,
    pub(super) clock_ahead: Span,
    /// Whether its lines are mixed with others, so that those without its id are lost to it.
    pub(super) is_mixed: bool,
}

#[derive(Clone, Debug)]
pub(super) struct History {
    pub(super) system: System,
    pub(super) settings: Settings,
    pub(super) members: Vec<Known>,
    pub(super) events: Vec<Event>,
    pub(super) notes: Vec<String>,
    /// The name of the file of each stream.
    files: Rc<[String]>,
    /// Nothing before the first of these times or after the second is judged.
    limits: (Time, Time),
    pub(super) period: (Time, Time),
    /// Whether earlier events were left out since there were too many.
    pub(super) is_cut_short: bool,
    /// The election timeout: logged, estimated or the system's default.
    pub(super) timeout: Span,
    /// Whether lines about elections have only whole seconds.
    pub(super) is_coarse: bool,
    /// Positions in `events`, for each member.
    positions: Vec<Vec<usize>>,
}

impl History {
    pub(super) fn new(system: System, files: Rc<[String]>) -> Self {
        Self {
            system,
            settings: Settings::default(),
            members: Vec::new(),
            events: Vec::new(),
            notes: Vec::new(),
            files,
            limits: (Time::FIRST, Time::LAST),
            period: Default::default(),
            is_cut_short: false,
            timeout: SECOND,
            is_coarse: false,
            positions: Vec::new(),
        }
    }

    /// Sorts the events by time, and drops those that are in several files or twice in one.
    pub(super) fn sort(&mut self) {
        self.events
            .sort_by_key(|event| (event.time, event.own, event.fact, event.peer, event.stream, event.line));
        self.events.dedup_by_key(|event| (event.time, event.own, event.fact, event.peer));
        self.events.sort_by_key(|event| (event.time, event.stream, event.position, event.fact));
    }

    /// Leaves out all before a time.
    pub(super) fn begin_at(&mut self, time: Time) {
        self.limits.0 = time;
        self.events.retain(|event| event.time >= time);
        self.is_cut_short = true;
    }

    /// A member that starts with a lower term than it had is in a new cluster, such as one restored from a
    /// backup.
    pub(super) fn split_where_terms_restart(mut self) -> Vec<Self> {
        const MOST: usize = 20;
        let (mut cuts, mut seen) = (Vec::new(), BTreeMap::<Id, (u64, Option<Time>)>::new());
        for event in &self.events {
            let Some(own) = event.own else { continue };
            let (highest, started) = seen.entry(own).or_default();
            match event.fact {
                Fact::Started => *started = started.or(Some(event.time)),
                Fact::Won(Some(term)) | Fact::Follows(term) => {
                    match started.take().filter(|_| term < *highest) {
                        Some(time) if cuts.len() < MOST => {
                            cuts.push(time);
                            seen.clear();
                        }
                        _ => *highest = term,
                    }
                }
                _ => {}
            }
        }
        let mut parts = Vec::new();
        for cut in cuts.into_iter().rev() {
            let later = self.events.split_off(self.events.partition_point(|event| event.time < cut));
            let earlier = std::mem::take(&mut self.events);
            let mut part = Self { events: later, limits: (cut, self.limits.1), ..self.clone() };
            part.notes.push("Terms begin anew here: the cluster was restored or made again.".into());
            parts.push(part);
            (self.events, self.limits.1) = (earlier, cut);
        }
        parts.push(self);
        parts.reverse();
        parts
    }

    /// Computes what follows from the events, which are sorted.
    pub(super) fn prepare(&mut self) {
        self.positions = vec![Vec::new(); self.members.len()];
        for (at, event) in self.events.iter().enumerate() {
            if let Some(own) = event.own {
                self.positions[own].push(at);
            }
        }
        let ends = self.members.iter().filter_map(|member| member.period).flat_map(<[Time; 2]>::from);
        let times = || ends.clone().chain(self.events.iter().map(|event| event.time));
        let from = times().min().unwrap_or_default().max(self.limits.0);
        self.period = (from, times().max().unwrap_or_default().min(self.limits.1).max(from));
        self.is_coarse = self.events.iter().any(|event| event.coarse && !event.fact.is_background());
        let logged = self.settings.election_timeout.filter(|timeout| *timeout >= MILLISECOND);
        self.timeout = logged.unwrap_or_else(|| self.estimated_timeout());
    }

    /// A member waits one to two timeouts between campaigns. HashiCorp's leader complains after half a
    /// timeout.
    fn estimated_timeout(&self) -> Span {
        let usual = if matches!(self.system, System::Etcd | System::Nomad) { SECOND } else { SECOND * 5 };
        let mut waits = Vec::new();
        for member in 0..self.members.len() {
            let mut since = None;
            for event in self.of(member, Time::FIRST) {
                match event.fact {
                    Fact::Campaigned(_) => {
                        waits.extend(since.replace(event.time).map(|since| event.time - since))
                    }
                    Fact::Started if self.system != System::Etcd => since = Some(event.time),
                    Fact::Unheard(time) if time < usual / 2 => return (time * 2).max(SECOND),
                    Fact::Won(_) | Fact::Follows(_) | Fact::Announced | Fact::Started => since = None,
                    _ => {}
                }
            }
        }
        match waits.iter().min() {
            Some(wait) if *wait + self.slack() < usual => (*wait * 2 / 3).max(SECOND),
            Some(wait) if waits.len() > 1 && *wait > usual * 2 + self.slack() => {
                (*wait * 3 / 4).min(SECOND * 50)
            }
            _ => usual,
        }
    }

    /// Whether this many members are half of the cluster or more. The logs may not name all, and few clusters
    /// have fewer than three.
    pub(super) fn is_half(&self, members: usize) -> bool {
        members * 2 >= self.members.len().max(3)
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

    /// The events from one time up to and including another.
    pub(super) fn between(&self, from: Time, until: Time) -> &[Event] {
        let later = &self.events[self.events.partition_point(|event| event.time < from)..];
        &later[..later.partition_point(|event| event.time <= until)]
    }

    /// The same for a period that others may overlap.
    pub(super) fn near(&self, from: Time, until: Time) -> impl DoubleEndedIterator<Item = &Event> + Clone {
        self.between(from, until).iter().take(NEAR)
    }

    /// A member's events from a time on.
    pub(super) fn of(&self, member: Id, from: Time) -> impl Iterator<Item = &Event> + Clone {
        let positions = &self.positions[member];
        let later = &positions[positions.partition_point(|at| self.events[*at].time < from)..];
        later.iter().map(|at| &self.events[*at])
    }

    /// A member's events in a period.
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
    pub(super) fn slow_sync(&self, member: Id, time: Time) -> Option<(&Event, Span)> {
        let (timeout, slack) = (self.timeout, self.slack());
        self.of(member, time - timeout).take(NEAR).find_map(|event| match event.fact {
            Fact::SlowSync(took)
                if took > timeout * 3 / 4 && event.time - took < time - timeout / 2 + slack =>
            {
                Some((event, took))
            }
            _ => None,
        })
    }

    pub(super) fn explanation<'a>(
        &self,
        (cause, certainty): (Cause, Certainty),
        member: Option<Id>,
        summary: String,
        lines: impl IntoIterator<Item = Option<&'a Event>>,
    ) -> Explanation {
        let mut lines: Vec<&Event> = lines.into_iter().flatten().collect();
        lines.sort_by_key(|event| (event.time, event.stream, event.position));
        lines.dedup_by_key(|event| (event.stream, event.line));
        let evidence = lines.into_iter().map(|event| Evidence {
            file: self.files[event.stream].clone(),
            line: event.line,
            time: event.time,
            member: event.own.map(|own| self.name(own).to_owned()),
            text: crate::printable(&event.text),
        });
        let member = member.map(|member| self.name(member).to_owned());
        let to_decide = cause.to_decide(self.system, member.as_deref().unwrap_or("the old leader"));
        let to_decide = to_decide.filter(|_| certainty != Certainty::Shown);
        Explanation {
            cause,
            certainty,
            member,
            summary,
            lasted: None,
            to_decide,
            evidence: evidence.collect(),
        }
    }
}

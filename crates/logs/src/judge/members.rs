//! Whose line is it, and of which cluster?
//!
//! Only some lines name their member. The others take it from their stream. If a stream has several members
//! one after the other, they take it from their neighbours; if the members are interleaved, they stay without
//! one.

use super::history::{History, Known};
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::read::Logs;
use crate::time::{MILLISECOND, SECOND, Span, Time};
use std::cmp::{Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The clusters in the logs, with sorted events. Takes the events out of `logs`.
pub(super) fn histories(logs: &mut Logs) -> Vec<History> {
    let mut events = std::mem::take(&mut logs.events.list);
    add_years(logs, &mut events);
    let exact =
        logs.streams.iter().map(|it| it.system).find(|it| ![System::Etcd, System::HashiCorp].contains(it));
    for stream in logs.streams.iter_mut().filter(|stream| stream.system == System::HashiCorp) {
        stream.system = exact.unwrap_or(System::HashiCorp);
    }
    events.sort_by_key(|event| (logs.streams[event.stream].system, event.stream, event.line));
    let files: Rc<[String]> =
        logs.streams.iter().map(|stream| logs.files[stream.file].name.clone()).collect();
    let mut histories = Vec::new();
    while let Some(system) = events.last().map(|event| logs.streams[event.stream].system) {
        let first = events.partition_point(|event| logs.streams[event.stream].system < system);
        let mut events = if first == 0 { std::mem::take(&mut events) } else { events.split_off(first) };
        let mut names = Names { logs, system, names: logs.names.clone(), sources: BTreeMap::new() };
        let interleaved = names.attribute(&mut events);
        for events in clusters(events).into_iter().rev() {
            histories.push(names.history(events, &interleaved, History::new(system, files.clone())));
        }
    }
    histories.reverse();
    histories
}

/// Gives times of syslog the year and zone of other lines.
fn add_years(logs: &mut Logs, events: &mut [Event]) {
    let dated = events.iter().map(|event| event.time).find(|time| time.has_year());
    let with_year = |time: Time, shift: Option<Span>| match (shift, dated) {
        _ if time.has_year() => time,
        (Some(shift), _) => time + shift,
        (None, dated) => dated.map_or(time, |dated| time.in_year_near(dated)),
    };
    for stream in logs.streams.iter_mut().filter(|stream| stream.period.0 <= stream.period.1) {
        let [first, last] = <[Time; 2]>::from(stream.period).map(|time| with_year(time, stream.syslog_shift));
        stream.period = (first.min(last), first.max(last));
    }
    for event in events {
        event.time = with_year(event.time, logs.streams[event.stream].syslog_shift);
    }
}

/// The names of one system's members.
struct Names<'a> {
    logs: &'a Logs,
    system: System,
    /// Those of the logs, and after them those of sources.
    names: Vec<String>,
    /// The member behind each source that has only one.
    sources: BTreeMap<String, Id>,
}

impl Names<'_> {
    /// The best word for the member that a word stands for.
    fn best(&self, word: Id) -> Id {
        (0..3).fold(word, |word, _| self.logs.aliases.get(&word).copied().unwrap_or(word))
    }

    /// A stream's prefix, or else its file without the marks of rotation.
    fn source(&self, stream: usize) -> String {
        let stream = &self.logs.streams[stream];
        if !stream.source.is_empty() {
            return stream.source.clone();
        }
        let mut path = self.logs.files[stream.file].name.as_str();
        while let Some((stem, end)) = path.rsplit_once(['.', '-']) {
            let is_number = end.bytes().all(|byte| byte.is_ascii_digit());
            let is_rotation = is_number && (end.len() >= 8 || stem.ends_with(".log"));
            if !is_rotation && !["gz", "log", "txt", "json", "previous"].contains(&end) {
                break;
            }
            path = stem;
        }
        path.to_owned()
    }

    /// Gives events their members. Returns the streams whose members are interleaved.
    fn attribute(&mut self, events: &mut [Event]) -> BTreeSet<usize> {
        // Ids of etcd last. With HashiCorp a member may be named in three ways, and change its address.
        if self.system != System::Etcd {
            let announced = self.announced_addresses(events);
            for member in events.iter_mut().flat_map(|event| [&mut event.own, &mut event.peer]).flatten() {
                let best = self.best(*member);
                *member = announced.get(&best).copied().unwrap_or(best);
            }
        }
        let (mut interleaved, mut nameless) = (BTreeSet::new(), Vec::new());
        for stream in events.chunk_by_mut(|one, other| one.stream == other.stream) {
            put_in_order(stream);
            let mut owners: Vec<Id> = stream.iter().filter_map(|event| event.own).collect();
            owners.dedup();
            let (blocks, owners) = (owners.len(), BTreeSet::from_iter(owners));
            if blocks == 0 {
                nameless.push(stream);
            } else if blocks == 1 {
                let own = owners.first().copied();
                self.sources.extend(own.map(|own| (self.source(stream[0].stream), own)));
                stream.iter_mut().for_each(|event| event.own = own);
            } else if blocks == owners.len() || are_concatenated(stream, blocks) {
                by_neighbours(stream);
            } else {
                interleaved.insert(stream[0].stream);
                by_next_line(stream);
            }
        }
        // Those that say nothing of Raft come last: they may be clients, so they add no member.
        nameless.sort_by_cached_key(|stream| !speaks_of_raft(stream));
        for stream in nameless {
            let own = self.member_of(self.source(stream[0].stream), speaks_of_raft(stream));
            stream.iter_mut().for_each(|event| event.own = own);
        }
        if self.system != System::Etcd {
            self.unite_by_terms(events);
        }
        interleaved
    }

    /// Names of addresses that no line pairs: a member gives up on the leader that was announced to it last.
    fn announced_addresses(&self, events: &[Event]) -> BTreeMap<Id, Id> {
        let paired: BTreeSet<Id> = self.logs.aliases.values().copied().collect();
        let mut names = BTreeMap::new();
        let is_relevant =
            |event: &&Event| matches!(event.fact, Fact::Announced | Fact::Lost | Fact::Campaigned(_));
        let relevant: Vec<&Event> = events.iter().filter(is_relevant).collect();
        for pair in
            relevant.windows(2).filter(|pair| pair[0].stream == pair[1].stream && pair[0].time < pair[1].time)
        {
            if let (Fact::Announced, Some(name), Fact::Lost, Some(address)) =
                (pair[0].fact, pair[0].peer, pair[1].fact, pair[1].peer)
                && !paired.contains(&name)
                && self.best(address) == address
            {
                names.insert(address, name);
            }
        }
        names
    }

    /// The member of a source whose lines name none.
    fn member_of(&mut self, source: String, may_be_new: bool) -> Option<Id> {
        let short = short(&source);
        let is_it = |name: &String| {
            name.strip_prefix(short).is_some_and(|it| it.is_empty() || it.starts_with(['.', ':']))
        };
        let named = self.logs.names.iter().position(is_it).filter(|_| self.system != System::Etcd);
        let own = self.sources.get(&source).copied().or(named.map(|it| self.best(it))).or_else(|| {
            may_be_new.then(|| {
                self.names.push(short.to_owned());
                self.names.len() - 1
            })
        })?;
        self.sources.insert(source, own);
        Some(own)
    }

    /// The nameless member that won a term is the one that others name as the leader of that term.
    fn unite_by_terms(&mut self, events: &mut [Event]) {
        let (mut winners, mut named) = (BTreeMap::new(), BTreeMap::new());
        let (mut term, mut lost) = (0, None);
        for event in &*events {
            match event.fact {
                Fact::Lost => lost = event.peer,
                Fact::Campaigned(sought) => {
                    term = sought;
                    named.extend(lost.take().map(|leader| (sought.saturating_sub(1), leader)));
                }
                Fact::Won(won) => winners.extend(event.own.map(|own| (won.unwrap_or(term), own))),
                _ => {}
            }
        }
        let nameless = winners.into_iter().filter(|(term, own)| *term > 0 && *own >= self.logs.names.len());
        let same: BTreeMap<Id, Id> =
            nameless.filter_map(|(term, own)| Some((own, *named.get(&term)?))).collect();
        let owners = events.iter_mut().filter_map(|event| event.own.as_mut());
        for own in owners.chain(self.sources.values_mut()) {
            *own = same.get(own).copied().unwrap_or(*own);
        }
    }

    /// Fills an empty history with the events of a cluster, and numbers its members from 0.
    fn history(
        &self,
        mut events: Vec<Event>,
        interleaved: &BTreeSet<usize>,
        mut history: History,
    ) -> History {
        let named = events.iter().filter(|event| event.fact == Fact::Named);
        let mut named: BTreeMap<Id, Id> = named.filter_map(|event| event.own.zip(event.peer)).collect();
        named.retain(|_, name| self.names[*name] != "default");
        let (mut numbers, mut streams) = (BTreeMap::new(), BTreeMap::<usize, BTreeSet<Id>>::new());
        for event in &mut events {
            event.peer = event.peer.filter(|_| event.fact != Fact::Named);
            for member in [&mut event.own, &mut event.peer].into_iter().flatten() {
                *member = *numbers.entry(*member).or_insert_with(|| {
                    let name =
                        named.get(member).map_or_else(|| self.name(*member), |it| self.names[*it].clone());
                    let id = self.logs.names.get(*member).filter(|_| self.system == System::Etcd).cloned();
                    history.members.push(Known {
                        name,
                        id,
                        files: Vec::new(),
                        period: None,
                        clock_ahead: Span(0),
                        is_mixed: false,
                    });
                    history.members.len() - 1
                });
            }
            streams.entry(event.stream).or_default().extend(event.own);
            if let Some(own) = event.own {
                widen(&mut history.members[own].period, (event.time, event.time));
            }
        }
        for (number, owners) in &streams {
            let stream = &self.logs.streams[*number];
            let file = &self.logs.files[stream.file].name;
            history.settings.update(stream.settings.clone());
            for own in owners {
                let member = &mut history.members[*own];
                member.files.extend((member.files.last() != Some(file)).then(|| file.clone()));
                member.is_mixed |= interleaved.contains(number);
                if owners.len() == 1 {
                    widen(&mut member.period, stream.period);
                }
            }
            if interleaved.contains(number) {
                history.notes.push(format!(
                    "{file} mixes members without a prefix, so some of its lines belong to nobody. A file for each \
                     member, or `kubectl logs --prefix`, tells more."
                ));
            }
        }
        if streams.keys().any(|stream| self.logs.streams[*stream].lacks_zone) {
            history.notes.push("Times without a zone are taken as UTC.".into());
        }
        let mut taken = BTreeMap::<String, usize>::new();
        for member in &mut history.members {
            let count = taken.entry(member.name.clone()).and_modify(|count| *count += 1).or_insert(1);
            if *count > 1 {
                member.name += &format!(" ({count})");
            }
        }
        history.events = events;
        history.sort();
        history
    }

    /// What to call a member that did not log its name.
    fn name(&self, member: Id) -> String {
        let name = &self.names[self.best(member)];
        let is_plain = self.best(member) != member && !name.contains(':');
        let is_id = self.system == System::Etcd && member < self.logs.names.len();
        let mut sources = self.sources.iter().filter(|(_, own)| **own == member).map(|(source, _)| source);
        // A prefix names a host or a pod. A file's name may say nothing.
        let prefix = sources.find(|source| self.logs.streams.iter().any(|stream| stream.source == **source));
        match prefix {
            Some(source) if !is_plain && (is_id || name.contains(':')) => short(source).to_owned(),
            _ => name.rsplit("://").next().unwrap_or(name).to_owned(),
        }
    }
}

/// The host or pod of a prefix, or the last part of a path.
fn short(source: &str) -> &str {
    let last = source.rsplit(['/', '\\']).next().unwrap_or(source);
    last.split(' ').next().unwrap_or(last)
}

fn speaks_of_raft(events: &[Event]) -> bool {
    events.iter().any(|event| !matches!(event.fact, Fact::Alive | Fact::Stopping | Fact::WriteTimedOut))
}

fn widen(period: &mut Option<(Time, Time)>, (from, until): (Time, Time)) {
    *period = Some(period.map_or((from, until), |(first, last)| (first.min(from), last.max(until))));
}

/// Turns a stream around that has its newest line first, as `journalctl -r` and many viewers show it. In one
/// without any order, the kinds of facts settle ties.
fn put_in_order(stream: &mut [Event]) {
    let steps = |order| stream.windows(2).filter(|pair| pair[1].time.cmp(&pair[0].time) == order).count();
    let (forwards, backwards) = (steps(Ordering::Greater), steps(Ordering::Less));
    if backwards > forwards * 3 {
        stream.sort_by_key(|event| Reverse(event.line));
    } else if backwards * 3 > forwards {
        stream.sort_by_key(|event| (event.time, event.fact));
    }
    (0..).zip(stream).for_each(|(position, event)| event.position = position);
}

fn jumps_back(pair: &[Event]) -> bool {
    pair[1].time + SECOND < pair[0].time
}

/// Whether time starts again about as often as the member changes, but not all the time.
fn are_concatenated(stream: &[Event], blocks: usize) -> bool {
    let jumps = stream.windows(2).filter(|pair| jumps_back(pair)).count();
    blocks <= jumps + 1 && blocks * 10 <= stream.len()
}

/// Lines between two members go to the first, up to where time jumps back or a process starts.
fn by_neighbours(stream: &mut [Event]) {
    let (mut first, mut before) = (0, None);
    while first < stream.len() {
        let next = (first..stream.len()).find(|at| stream[*at].own.is_some()).unwrap_or(stream.len());
        let after = stream.get(next).and_then(|event| event.own);
        let jump = (first.max(1)..stream.len().min(next + 1)).find(|at| jumps_back(&stream[at - 1..=*at]));
        let cut = jump.or((first..next).find(|at| stream[*at].fact == Fact::Started)).unwrap_or(next);
        for (at, event) in stream.iter_mut().enumerate().take(next).skip(first) {
            event.own = if at < cut { before.or(after) } else { after.or(before) };
        }
        (first, before) = (next + 1, after);
    }
}

/// HashiCorp's Raft logs the reason for a new role just before the role, which names the member.
fn by_next_line(stream: &mut [Event]) {
    for at in 0..stream.len() {
        let role: fn(Fact) -> bool = match stream[at].fact {
            Fact::TimedOut | Fact::Lost => Fact::is_campaign,
            Fact::Won(_) => |fact| fact == Fact::Won(None),
            Fact::NoQuorum | Fact::Started => |fact| fact == Fact::Follower(None),
            _ => continue,
        };
        let is_it = |next: &&Event| {
            next.own.is_some() && role(next.fact) && (next.time - stream[at].time).abs() < MILLISECOND * 20
        };
        let own = stream[at..].iter().take(8).find(is_it).and_then(|next| next.own);
        stream[at].own = stream[at].own.or(own);
    }
}

/// Splits events into clusters, whose members name each other. Members that name nobody go to the first
/// cluster.
fn clusters(events: Vec<Event>) -> Vec<Vec<Event>> {
    let mut parents = BTreeMap::<Id, Id>::new();
    let root = |parents: &BTreeMap<Id, Id>, member| {
        std::iter::successors(Some(member), |it| parents.get(it).copied()).last().unwrap_or(member)
    };
    let pairs = events.iter().filter(|event| event.fact != Fact::Named).filter_map(|it| it.own.zip(it.peer));
    for (own, peer) in pairs.collect::<BTreeSet<_>>() {
        let (one, other) = (root(&parents, own), root(&parents, peer));
        parents.extend((one != other).then_some((one.max(other), one.min(other))));
    }
    let mut roots: BTreeMap<Id, Id> =
        parents.keys().map(|member| (*member, root(&parents, *member))).collect();
    roots.extend(roots.clone().into_values().map(|root| (root, root)));
    let first = roots.values().min().copied();
    let mut clusters = BTreeMap::<Option<Id>, Vec<Event>>::new();
    if roots.values().all(|root| Some(*root) == first) {
        clusters.insert(first, events);
    } else {
        for event in events {
            let root = event.own.or(event.peer).and_then(|member| roots.get(&member).copied());
            clusters.entry(root.or(first)).or_default().push(event);
        }
    }
    clusters.into_values().filter(|events| speaks_of_raft(events)).collect()
}

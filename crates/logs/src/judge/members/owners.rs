//! Gives each line the member that wrote it.
//!
//! Only some lines name their member. The others take it from their stream. If a stream has several members
//! one after the other, they take it from their neighbours; if the members are interleaved, they stay without
//! one. A stream that never names its member is identified by what it calls itself, by its source, by the
//! terms that it won, or as the one member that it never calls.

use super::identities::{Identities, Kind, is_about_another};
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::judge::history::Known;
use crate::judge::office::USUAL_VOTERS;
use crate::read::{Logs, Program};
use crate::time::{MILLISECOND, SECOND, Span};
use std::cmp::{Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet};

/// The name that etcd has if it is given none.
const DEFAULT_NAME: &str = "default";

/// A stream runs one way if this many times as many of its steps go that way as the other.
const CLEAR_MAJORITY: usize = 3;

/// Logs that were put one after the other have at least this many events each, on average.
const SHORTEST_BLOCK: usize = 10;

/// The line about a role follows its reason within this time, and within this many events.
const SAME_MOMENT: Span = Span(20 * MILLISECOND.0);
const NEXT_EVENTS: usize = 8;

/// The members of one system.
pub(super) struct Owners<'a> {
    pub(super) logs: &'a Logs,
    pub(super) identities: Identities,
    /// The streams whose members are interleaved.
    pub(super) interleaved: BTreeSet<usize>,
    system: System,
    /// The member behind each source that has only one.
    sources: BTreeMap<String, Id>,
    /// The names that members of etcd gave for themselves, by a word of theirs.
    own_names: BTreeMap<Id, Id>,
}

impl<'a> Owners<'a> {
    /// Puts members in place of the words in these events, which are sorted by stream and line.
    pub(super) fn find(logs: &'a Logs, system: System, events: &mut [Event]) -> Self {
        let identities = Identities::new(logs, system, events);
        let mut owners = Self {
            logs,
            identities,
            interleaved: BTreeSet::new(),
            system,
            sources: BTreeMap::new(),
            own_names: BTreeMap::new(),
        };
        owners.join_by_gossip(events);

        // Streams that name their member come first, so that the others can be told by them. Those that say
        // nothing of Raft come last: they may be of clients, so they add no member.
        let mut streams: Vec<&mut [Event]> =
            events.chunk_by_mut(|one, next| one.stream == next.stream).collect();
        streams.sort_by_cached_key(|stream| {
            (stream.iter().all(|event| event.own.is_none()), !speaks_of_raft(system, stream))
        });
        for stream in streams {
            put_in_order(stream);
            owners.attribute(stream);
            owners.learn_from(stream);
        }

        owners.join_by_terms(events);
        owners.join_by_elimination(events);
        owners.use_roots(events);
        owners
    }

    /// Whether a member is known only as the writer of a log.
    pub(super) fn is_nameless(&self, member: Id) -> bool {
        self.identities.words_like(member).iter().all(|word| *word >= self.logs.names.words.len())
    }

    /// Whether a member may be another that is known better: nothing tells them apart, and no line could,
    /// since they have different kinds of words. Raft's own lines have addresses, so those count most.
    pub(super) fn may_stand_for(&self, member: Id, better: Id) -> bool {
        let kinds = |member: Id| {
            let logged =
                self.identities.words_like(member).iter().filter(|word| **word < self.logs.names.words.len());
            [Kind::Address, Kind::Id, Kind::Name]
                .map(|kind| logged.clone().any(|word| self.identities.kind(*word) == kind))
        };
        let shares_kind = kinds(member).into_iter().zip(kinds(better)).any(|(own, other)| own && other);
        !shares_kind && kinds(member) < kinds(better) && !self.identities.are_different(member, better)
    }

    /// A member with its best name, its id and its addresses.
    pub(super) fn describe(&self, member: Id) -> Known {
        let identities = &self.identities;
        let words = || identities.words_like(member).iter().copied();
        let logged = || words().filter(|word| *word < self.logs.names.words.len());
        let of_kind = |kind| logged().filter(move |word| identities.kind(*word) == kind);
        let latest = |kind| of_kind(kind).next_back().map(|word| identities.word(word));

        // A prefix names a host or a pod. The name of a file may say nothing, so it comes last.
        let stated = self.name_in_etcd(member).map(|word| identities.word(word)).or(latest(Kind::Name));
        let is_prefix = |source: &&String| self.logs.streams.iter().any(|stream| stream.source == **source);
        let own_sources = self.sources.iter().filter(|(_, own)| identities.root(**own) == member);
        let prefix = own_sources.map(|(source, _)| source).find(is_prefix).map(|source| short(source));
        let name = stated.or(prefix).or(latest(Kind::Address)).or(latest(Kind::Id));

        Known {
            name: name.unwrap_or(identities.word(member)).to_owned(),
            id: latest(Kind::Id).filter(|_| self.system == System::Etcd).map(str::to_owned),
            addresses: of_kind(Kind::Address).map(|word| identities.word(word).to_owned()).collect(),
            ..Known::default()
        }
    }

    /// The name that a member of etcd gave for itself, or that a list of first members has for its address.
    fn name_in_etcd(&self, member: Id) -> Option<Id> {
        let words = self.identities.words_like(member);
        let own = words.iter().find_map(|word| self.own_names.get(word).copied());
        let mut links = self.logs.names.links.keys().map(|link| link.words);
        let is_name =
            |name: Id| self.identities.kind(name) == Kind::Name && self.identities.word(name) != DEFAULT_NAME;
        let listed = || links.find(|[url, name]| words.contains(url) && is_name(*name)).map(|[_, name]| name);
        own.or_else(listed).filter(|_| self.system == System::Etcd)
    }

    /// Puts the root of each word in its place. What a member calls itself stays as it is.
    fn use_roots(&self, events: &mut [Event]) {
        for event in events {
            event.own = event.own.map(|own| self.identities.root(own));
            if event.fact != Fact::Named {
                event.peer = event.peer.map(|peer| self.identities.root(peer));
            }
        }
    }

    /// Joins names and addresses that no line pairs: a member gives up on the leader that was announced last.
    fn join_by_gossip(&mut self, events: &[Event]) {
        let is_relevant =
            |event: &&Event| matches!(event.fact, Fact::Announced | Fact::Lost | Fact::Campaigned(_));
        let relevant: Vec<&Event> = events.iter().filter(is_relevant).collect();
        for pair in relevant.windows(2) {
            let is_in_order = pair[0].stream == pair[1].stream && pair[0].time < pair[1].time;
            let is_news_then_loss = pair[0].fact == Fact::Announced && pair[1].fact == Fact::Lost;
            let Some((name, lost)) = pair[0].peer.zip(pair[1].peer) else { continue };

            let has_name = |word: &Id| self.identities.kind(*word) == Kind::Name;
            let are_unpaired = self.identities.words_like(name).len() == 1
                && !self.identities.words_like(lost).iter().any(has_name);
            if is_in_order && is_news_then_loss && are_unpaired {
                self.identities.join(lost, name);
            }
        }
    }

    /// Gives the events of a stream their members.
    fn attribute(&mut self, stream: &mut [Event]) {
        self.join_across_restarts(stream);
        let mut owners: Vec<Id> =
            stream.iter().filter_map(|event| Some(self.identities.root(event.own?))).collect();
        owners.dedup();
        let blocks = owners.len();

        if blocks <= 1 {
            let own = owners.first().copied().or_else(|| self.member_of(stream));
            self.sources.extend(own.map(|own| (self.source(stream[0].stream), own)));
            stream.iter_mut().for_each(|event| event.own = own);
        } else if blocks == BTreeSet::from_iter(owners).len() || are_concatenated(stream, blocks) {
            by_neighbours(stream);
        } else {
            self.interleaved.insert(stream[0].stream);
            by_next_line(stream);
        }
    }

    /// A member that comes back from a restart with another address or id is still the same.
    fn join_across_restarts(&mut self, stream: &[Event]) {
        let mut before: Option<&Event> = None;
        let mut has_restarted = false;
        for event in stream {
            has_restarted |= event.fact == Fact::Started;
            let Some(own) = event.own else { continue };

            // Where time goes back or stands still, the log of another member may begin.
            if let Some(earlier) =
                before.filter(|earlier| has_restarted && earlier.time + SECOND < event.time)
            {
                self.identities.join(earlier.own.unwrap_or(own), own);
            }
            before = Some(event);
            has_restarted = false;
        }
    }

    /// Learns from a stream with members what they call themselves, and whom they call.
    fn learn_from(&mut self, stream: &[Event]) {
        let mut called = BTreeSet::new();
        for event in stream {
            // A leader of etcd logs the loss of itself too.
            let is_of_follower = self.system != System::Etcd && event.fact == Fact::Lost;
            called
                .extend(event.own.zip(event.peer).filter(|_| is_about_another(event.fact) || is_of_follower));
        }
        for (own, peer) in called {
            self.identities.tell_apart(own, peer);
        }

        for event in stream.iter().filter(|event| event.fact == Fact::Named) {
            let Some((own, word)) = event.own.zip(event.peer) else { continue };
            if self.system != System::Etcd || self.identities.kind(word) != Kind::Name {
                self.identities.join(own, word);
            } else if self.identities.word(word) != DEFAULT_NAME {
                self.own_names.insert(own, word);
            }
        }
    }

    /// A stream's prefix if that says more than the program, or else its file without the marks of rotation.
    fn source(&self, stream: usize) -> String {
        let stream = &self.logs.streams[stream];
        if !stream.source.is_empty() && Program::called(&stream.source).is_none() {
            return stream.source.clone();
        }

        let mut path = self.logs.files[stream.file].name.as_str();
        while let Some((stem, end)) = path.rsplit_once(['.', '-']) {
            let is_number = end.bytes().all(|byte| byte.is_ascii_digit());
            let is_rotation = is_number && (end.len() >= "20260105".len() || stem.ends_with(".log"));
            if !is_rotation && !["gz", "log", "txt", "json", "previous"].contains(&end) {
                break;
            }
            path = stem;
        }
        path.to_owned()
    }

    /// The member of a stream whose lines name none.
    fn member_of(&mut self, stream: &[Event]) -> Option<Id> {
        let source = self.source(stream[0].stream);
        if let Some(own) = self.sources.get(&source) {
            return Some(*own);
        }

        // What it calls itself counts, unless that is a name in etcd, which no other line has.
        let is_joinable =
            |word: &Id| self.system != System::Etcd || self.identities.kind(*word) == Kind::Address;
        let claims = stream.iter().filter(|event| event.fact == Fact::Named).filter_map(|event| event.peer);
        let banner =
            self.logs.streams[stream[0].stream].banner_name.filter(|_| speaks_of_raft(self.system, stream));
        if let Some(word) = claims.chain(banner).find(is_joinable) {
            return Some(word);
        }

        // A host or a file is often named after its member, and a supervisor logs under the same host.
        let short = short(&source);
        let is_called_so = |word: &Id| {
            let rest = self.identities.word(*word).strip_prefix(short);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', ':']))
        };
        let named = match self.system {
            System::Etcd => self.own_names.iter().find(|(_, name)| is_called_so(name)).map(|(own, _)| *own),
            _ => (0..self.logs.names.words.len()).find(is_called_so),
        };
        let on_host =
            || self.sources.iter().find(|(known, _)| known.contains(' ') && self::short(known) == short);
        let known =
            named.or_else(|| on_host().filter(|_| !speaks_of_raft(self.system, stream)).map(|(_, own)| *own));
        known.or_else(|| speaks_of_raft(self.system, stream).then(|| self.identities.add(short.to_owned())))
    }

    /// The nameless member that won a term is the one that others name as the leader of that term.
    fn join_by_terms(&mut self, events: &[Event]) {
        let mut winners = BTreeMap::new();
        let mut named = BTreeMap::new();
        let mut term = 0;
        let mut lost = None;
        for event in events {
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

        for (term, winner) in winners {
            if let Some(leader) = named.get(&term).filter(|_| term > 0 && self.is_nameless(winner)) {
                self.identities.join(*leader, winner);
            }
        }
    }

    /// A member that no configuration has under its word is the one listed member that has no log, and that
    /// it never calls. That tells nameless members, and those whose address has changed.
    fn join_by_elimination(&mut self, events: &[Event]) {
        let root = |word: Option<Id>| word.map(|word| self.identities.root(word));
        let mut listed = BTreeSet::new();
        let mut writers = BTreeMap::<Id, bool>::new();
        for event in events {
            listed.extend(root(event.peer).filter(|_| matches!(event.fact, Fact::Voter | Fact::Nonvoter)));
            if let Some(own) = root(event.own) {
                *writers.entry(own).or_default() |= event.fact.is_campaign();
            }
        }

        // Without a configuration, the members are those that are called, provided that they are enough.
        if listed.is_empty() {
            let called = events
                .iter()
                .filter(|event| is_about_another(event.fact))
                .filter_map(|event| root(event.peer));
            listed.extend(called.chain(writers.keys().copied().filter(|writer| !self.is_nameless(*writer))));
            if listed.len() < USUAL_VOTERS {
                return;
            }
        }

        // A server that is not listed yet waits to be added. Only one that takes itself for a voter
        // campaigns.
        let mut without_log: Vec<Id> =
            listed.iter().copied().filter(|member| !writers.contains_key(member)).collect();
        for (writer, has_campaigned) in writers {
            let has_own_id =
                self.identities.words_like(writer).iter().any(|word| self.identities.kind(*word) == Kind::Id);
            let may_be_listed = self.is_nameless(writer) || (has_campaigned && !has_own_id);
            if listed.contains(&writer) || !may_be_listed {
                continue;
            }

            let mut candidates =
                without_log.iter().filter(|member| !self.identities.are_different(writer, **member));
            if let (Some(only), None) = (candidates.next().copied(), candidates.next()) {
                self.identities.join(only, writer);
                without_log.retain(|member| *member != only);
            }
        }
    }
}

/// The host or pod of a prefix, or the last part of a path.
fn short(source: &str) -> &str {
    let last = source.rsplit(['/', '\\']).next().unwrap_or(source);
    last.split(' ').next().unwrap_or(last)
}

/// Whether a stream has a line that only a server logs, or with which a process ends. The clients of Consul
/// and Nomad are agents too, and shut down with the same words.
fn speaks_of_raft(system: System, stream: &[Event]) -> bool {
    let is_of_any_agent = |fact| match fact {
        Fact::Stopping | Fact::Leaderless => system != System::Etcd,
        Fact::Alive | Fact::WriteTimedOut | Fact::Complained(_) => true,
        _ => false,
    };
    !stream.iter().all(|event| is_of_any_agent(event.fact))
}

/// Turns a stream around that has its newest line first, as `journalctl -r` and many viewers show it. In one
/// without any order, the kinds of facts settle ties.
fn put_in_order(stream: &mut [Event]) {
    let steps = |order| stream.windows(2).filter(|pair| pair[1].time.cmp(&pair[0].time) == order).count();
    let forwards = steps(Ordering::Greater);
    let backwards = steps(Ordering::Less);
    if backwards > forwards * CLEAR_MAJORITY {
        stream.sort_by_key(|event| Reverse(event.line));
    } else if backwards * CLEAR_MAJORITY > forwards {
        stream.sort_by_key(|event| (event.time, event.fact));
    }

    for (position, event) in (0..).zip(stream) {
        event.position = position;
    }
}

fn jumps_back(pair: &[Event]) -> bool {
    pair[1].time + SECOND < pair[0].time
}

/// Whether time starts again about as often as the member changes, but not all the time.
fn are_concatenated(stream: &[Event], blocks: usize) -> bool {
    let jumps = stream.windows(2).filter(|pair| jumps_back(pair)).count();
    blocks <= jumps + 1 && blocks * SHORTEST_BLOCK <= stream.len()
}

/// Lines between two members go to the first, up to where time jumps back or a process starts.
fn by_neighbours(stream: &mut [Event]) {
    let mut first = 0;
    let mut before = None;
    while first < stream.len() {
        let next = (first..stream.len()).find(|at| stream[*at].own.is_some()).unwrap_or(stream.len());
        let after = stream.get(next).and_then(|event| event.own);

        let jump = (first.max(1)..stream.len().min(next + 1)).find(|at| jumps_back(&stream[at - 1..=*at]));
        let cut = jump.or((first..next).find(|at| stream[*at].fact == Fact::Started)).unwrap_or(next);
        for (at, event) in stream.iter_mut().enumerate().take(next).skip(first) {
            event.own = if at < cut { before.or(after) } else { after.or(before) };
        }

        first = next + 1;
        before = after;
    }
}

/// HashiCorp's Raft logs the reason for a new role just before the role, which names the member.
fn by_next_line(stream: &mut [Event]) {
    for at in 0..stream.len() {
        let is_role: fn(Fact) -> bool = match stream[at].fact {
            Fact::TimedOut | Fact::Lost => Fact::is_campaign,
            Fact::Won(_) => |fact| fact == Fact::Won(None),
            Fact::NoQuorum | Fact::Started => |fact| fact == Fact::Follower(None),
            _ => continue,
        };

        let next = stream[at..].iter().filter(|next| !next.fact.is_introduction()).take(NEXT_EVENTS);
        let mut roles =
            next.filter(|next| is_role(next.fact) && (next.time - stream[at].time).abs() < SAME_MOMENT);
        stream[at].own = stream[at].own.or(roles.find_map(|next| next.own));
    }
}

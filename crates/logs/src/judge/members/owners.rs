//! Gives each line the member that wrote it.
//!
//! Only some lines name their member. The others take it from their stream. If a stream has several members
//! one after the other, they take it from their neighbours; if the members are interleaved, they stay without
//! one. A stream that never names its member is identified by what it calls itself, by its source, by the
//! terms that it won, or as the one member that it never calls.
//!
//! A *stream* is the lines of one file that have the same prefix. A *word* is an id, a name or an address.
//! Words that are *joined* are of one member, and one of them, the *root*, stands for that member.

use super::identities::{Identities, Kind, is_about_another};
use super::streams;
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::judge::history::Known;
use crate::judge::office::USUAL_VOTERS;
use crate::read::{Logs, Program};
use crate::time::{MILLISECOND, SECOND, Span};
use squall_core::collections::{SharedSort, SortedMap, SortedSet};
use std::cmp::{Ordering, Reverse};
use std::collections::BTreeMap;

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
    pub(super) interleaved: SortedSet<usize>,
    system: System,
    /// The member behind each source that has only one.
    sources: SortedMap<String, Id>,
    /// The names that members of etcd gave for themselves, by a word of theirs.
    own_names: SortedMap<Id, Id>,
}

impl<'a> Owners<'a> {
    /// Puts members in place of the words in these events, which are sorted by stream and line.
    pub(super) fn find(logs: &'a Logs, system: System, events: &mut [Event]) -> Self {
        let identities = Identities::new(logs, system, events);
        let mut owners = Self {
            logs,
            identities,
            interleaved: SortedSet::new(),
            system,
            sources: SortedMap::new(),
            own_names: SortedMap::new(),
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
        self.logged_words(member).next().is_none()
    }

    /// The words that lines have for a member. Words that were made up for nameless members are numbered
    /// after all of these.
    fn logged_words(&self, member: Id) -> impl Iterator<Item = Id> {
        let logged = self.logs.names.words.len();
        self.identities.words_like(member).iter().copied().filter(move |word| *word < logged)
    }

    /// The texts of a member's logged words of one kind, in the order in which they were joined.
    fn texts(&self, member: Id, kind: Kind) -> impl Iterator<Item = &str> {
        let words = self.logged_words(member).filter(move |word| self.identities.kind(*word) == kind);
        words.map(|word| self.identities.word(word))
    }

    /// Whether a member has a word of this kind, logged or made up.
    fn has_word(&self, member: Id, kind: Kind) -> bool {
        self.identities.words_like(member).iter().any(|word| self.identities.kind(*word) == kind)
    }

    /// Whether `member` may be the same server as `better`, which is known by a more useful kind of word.
    ///
    /// A member that is known only as `server-2` may be the one that is known only as `10.0.0.2:8300`. Two
    /// members that both have an address are taken to be different.
    pub(super) fn may_stand_for(&self, member: Id, better: Id) -> bool {
        // Raft's own lines have addresses, so those count most.
        const BEST_FIRST: [Kind; 3] = [Kind::Address, Kind::Id, Kind::Name];
        let has = |member, kind| self.texts(member, kind).next().is_some();

        let shares_kind = BEST_FIRST.into_iter().any(|kind| has(member, kind) && has(better, kind));
        if shares_kind || self.identities.are_different(member, better) {
            return false;
        }

        let best_kind = BEST_FIRST.into_iter().find(|&kind| has(member, kind) || has(better, kind));
        best_kind.is_some_and(|kind| has(better, kind))
    }

    /// A member with its best name, its id and its addresses.
    pub(super) fn describe(&self, member: Id) -> Known {
        let latest = |kind| self.texts(member, kind).last();

        // A prefix names a host or a pod. The name of a file may say nothing, so it comes last, as the word
        // that was made up for a nameless member.
        let name = self
            .name_in_etcd(member)
            .or(latest(Kind::Name))
            .or(self.name_in_prefix(member))
            .or(latest(Kind::Address))
            .or(latest(Kind::Id))
            .unwrap_or(self.identities.word(member));
        let id = if self.system == System::Etcd { latest(Kind::Id) } else { None };

        // A file is often named after the program, which is no member.
        let is_program = self.is_nameless(member) && Program::called(name).is_some();
        Known {
            name: if is_program { format!("the unnamed {name} server") } else { name.to_owned() },
            id: id.map(str::to_owned),
            addresses: self.texts(member, Kind::Address).map(str::to_owned).collect(),
            ..Known::default()
        }
    }

    /// The host or pod in the prefix of a member's lines.
    fn name_in_prefix(&self, member: Id) -> Option<&str> {
        // A source is either a prefix or the path of a file.
        let is_prefix = |source: &str| self.logs.streams.iter().any(|stream| stream.source == source);
        for (source, own) in self.sources.iter() {
            if self.identities.root(*own) == member && is_prefix(source) {
                return Some(short(source));
            }
        }
        None
    }

    /// The name that a member of etcd gave for itself, or that a list of first members has for its address.
    fn name_in_etcd(&self, member: Id) -> Option<&str> {
        if self.system != System::Etcd {
            return None;
        }

        let identities = &self.identities;
        let words = identities.words_like(member);
        if let Some(&name) = words.iter().find_map(|word| self.own_names.get(word)) {
            return Some(identities.word(name));
        }

        for link in self.logs.names.links.keys() {
            let [url, name] = link.words;
            let text = identities.word(name);
            if words.contains(&url) && identities.kind(name) == Kind::Name && text != DEFAULT_NAME {
                return Some(text);
            }
        }
        None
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
    ///
    /// If a log announces `server-1` as the new leader, and next gives up on its leader `10.0.0.1:8300`,
    /// these two words are one member's.
    fn join_by_gossip(&mut self, events: &[Event]) {
        // Campaigns stay in the list to part the two lines, since the leader may have changed there.
        let is_relevant =
            |event: &&Event| matches!(event.fact, Fact::Announced | Fact::Lost | Fact::Campaigned(_));
        let relevant: Vec<&Event> = events.iter().filter(is_relevant).collect();

        for (news, loss) in relevant.iter().zip(relevant.iter().skip(1)) {
            let is_in_order = news.stream == loss.stream && news.time < loss.time;
            if !is_in_order || news.fact != Fact::Announced || loss.fact != Fact::Lost {
                continue;
            }

            // This is a guess, so it only joins a name that is alone to a member that has no name.
            let Some(name) = news.peer else { continue };
            let Some(lost) = loss.peer else { continue };
            if self.identities.words_like(name).len() == 1 && !self.has_word(lost, Kind::Name) {
                self.identities.join(lost, name);
            }
        }
    }

    /// Gives the events of a stream their members.
    fn attribute(&mut self, stream: &mut [Event]) {
        assert!(!stream.is_empty(), "streams are cut from the events, so each has one");
        let number = stream[0].stream;
        self.join_across_restarts(stream);
        self.join_id_and_address(stream);

        // A block is a stretch of the stream in which lines name only one member as their writer.
        let writers = stream.iter().filter_map(|event| event.own);
        let mut blocks: Vec<Id> = writers.map(|own| self.identities.root(own)).collect();
        blocks.dedup();

        // Usually the whole stream is one member's.
        if blocks.len() <= 1 {
            let own = blocks.first().copied().or_else(|| self.member_of(stream));
            if let Some(own) = own {
                self.sources.insert(streams::source(self.logs, number), own);
            }
            for event in stream {
                event.own = own;
            }
            return;
        }

        // Otherwise the logs of several members follow each other, or are interleaved.
        let has_one_block_each = blocks.len() == SortedSet::from_iter(&blocks).len();
        if has_one_block_each || are_concatenated(stream, blocks.len()) {
            by_neighbours(stream);
        } else {
            self.interleaved.insert(number);
            by_next_line(stream);
        }
    }

    /// A member that comes back from a restart with another address or id is still the same.
    fn join_across_restarts(&mut self, stream: &[Event]) {
        let mut before: Option<&Event> = None;
        let mut has_restarted = false;

        // If it gives the same name again and again, the stream is one machine's, however quick a restart is.
        let claims = stream
            .iter()
            .filter(|event| event.fact == Fact::Named && event.own.is_none())
            .filter_map(|event| event.peer);
        let names: Vec<Id> = claims.filter(|word| self.identities.kind(*word) == Kind::Name).collect();
        let keeps_name = names.len() > 1
            && names.iter().all(|name| *name == names[0])
            && self.identities.word(names[0]) != DEFAULT_NAME;
        for event in stream {
            has_restarted |= event.fact == Fact::Started;
            let Some(own) = event.own else { continue };

            // Where time goes back or stands still, the log of another member may begin.
            if has_restarted
                && let Some(earlier) = before
                && (earlier.time + SECOND < event.time || (keeps_name && earlier.time <= event.time))
            {
                self.identities.join(earlier.own.unwrap_or(own), own);
            }

            before = Some(event);
            has_restarted = false;
        }
    }

    /// Vault gives its id as it creates its Raft, and its address from then on. If a stream has no other
    /// writers until the next such line, the two are one member.
    fn join_id_and_address(&mut self, stream: &[Event]) {
        let is_creation = |event: &Event| event.text.starts_with("creating Raft");
        let ids: SortedSet<Id> =
            stream.iter().filter(|event| is_creation(event)).filter_map(|event| event.own).collect();
        let Some(id) = only(ids.into_iter()) else { return };

        for process in stream.split(is_creation).skip(1) {
            let writers: SortedSet<Id> = process.iter().filter_map(|event| event.own).collect();
            if let Some(address) =
                only(writers.into_iter()).filter(|word| self.identities.kind(*word) == Kind::Address)
            {
                self.identities.join(id, address);
            }
        }
    }

    /// Learns from a stream with members what they call themselves, and whom they call.
    fn learn_from(&mut self, stream: &[Event]) {
        // A member differs from the peers that it calls, and from the leader that it loses. Only a leader of
        // etcd logs the loss of itself too.
        let mut called = SortedSet::new();
        for event in stream {
            let is_loss_of_another = self.system != System::Etcd && event.fact == Fact::Lost;
            if is_about_another(event.fact) || is_loss_of_another {
                called.extend(event.own.zip(event.peer));
            }
        }
        for (own, peer) in called {
            self.identities.tell_apart(own, peer);
        }

        // Two clusters of etcd may have the same names, so there a name is noted and joins nothing.
        for event in stream.iter().filter(|event| event.fact == Fact::Named) {
            let Some((own, word)) = event.own.zip(event.peer) else { continue };
            if self.system != System::Etcd || self.identities.kind(word) != Kind::Name {
                self.identities.join(own, word);
            } else if self.identities.word(word) != DEFAULT_NAME {
                self.own_names.insert(own, word);
            }
        }
    }

    /// The member of a stream whose lines name none. The clues are tried from the best to the weakest.
    fn member_of(&mut self, stream: &[Event]) -> Option<Id> {
        // An earlier stream may have had the same source, as rotated files do.
        let source = streams::source(self.logs, stream[0].stream);
        if let Some(own) = self.sources.get(&source) {
            return Some(*own);
        }

        // What it calls itself counts, unless that is a name in etcd, which no other line has.
        let is_server = speaks_of_raft(self.system, stream);
        let is_joinable =
            |word: &Id| self.system != System::Etcd || self.identities.kind(*word) == Kind::Address;
        let claims = stream.iter().filter(|event| event.fact == Fact::Named).filter_map(|event| event.peer);
        let banner = if is_server { self.logs.streams[stream[0].stream].banner_name } else { None };
        if let Some(word) = claims.chain(banner).find(is_joinable) {
            return Some(word);
        }

        // A host or a file is often named after its member.
        let host = short(&source);
        if let Some(member) = self.member_called(host) {
            return Some(member);
        }

        // A server is a member even if nothing names it.
        if is_server {
            return Some(self.identities.add(host.to_owned()));
        }

        // A supervisor logs under the same host as its member, whose prefix is a host and a program.
        let on_host = self.sources.iter().find(|(known, _)| known.contains(' ') && short(known) == host);
        on_host.map(|(_, own)| *own)
    }

    /// The member that has this name, alone or followed by a domain or a port.
    fn member_called(&self, name: &str) -> Option<Id> {
        let fits = |word: &Id| {
            let rest = self.identities.word(*word).strip_prefix(name);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', ':']))
        };
        match self.system {
            System::Etcd => self.own_names.iter().find(|(_, word)| fits(word)).map(|(own, _)| *own),
            _ => (0..self.logs.names.words.len()).find(fits),
        }
    }

    /// The nameless member that won a term is the one that others name as the leader of that term.
    ///
    /// If a nameless log wins term 4, and n2 gives up on its leader n1 and campaigns for term 5, that log is
    /// n1's.
    fn join_by_terms(&mut self, events: &[Event]) {
        // Both maps go from a term to its leader: by the leader's own line, and by the lines of followers.
        let mut winners = BTreeMap::new();
        let mut named = BTreeMap::new();
        let mut last_sought = None;
        let mut lost = None;
        for event in events {
            match event.fact {
                Fact::Lost => lost = event.peer,
                // A member that gives up on its leader campaigns for the term after the leader's.
                Fact::Campaigned(sought) => {
                    last_sought = Some(sought);
                    if let Some(leader) = lost.take() {
                        named.insert(sought.saturating_sub(1), leader);
                    }
                }
                // A win without a term is for the term of the last campaign.
                Fact::Won(term) => {
                    if let Some(term) = term.or(last_sought)
                        && let Some(own) = event.own
                    {
                        winners.insert(term, own);
                    }
                }
                _ => {}
            }
        }

        // A campaign has term 0 if its line names none.
        for (term, winner) in winners {
            let Some(&leader) = named.get(&term) else { continue };
            if term > 0 && self.is_nameless(winner) {
                self.identities.join(leader, winner);
            }
        }
    }

    /// Identifies the writers that no configuration lists: nameless ones, and those whose address has
    /// changed.
    ///
    /// Say the configuration lists n1, n2 and n3, and n1's log is known. A nameless log that calls n2 is
    /// n3's.
    fn join_by_elimination(&mut self, events: &[Event]) {
        let mut writers = SortedSet::new();
        let mut campaigners = SortedSet::new();
        for event in events {
            let Some(own) = event.own else { continue };
            let writer = self.identities.root(own);
            writers.insert(writer);
            if event.fact.is_campaign() {
                campaigners.insert(writer);
            }
        }

        let Some(listed) = self.listed_members(events, &writers) else { return };
        let mut without_log: Vec<Id> = listed.difference(&writers).copied().collect();
        for &writer in writers.difference(&listed) {
            // A server that is not listed yet waits to be added. Only one that takes itself for a voter
            // campaigns.
            let may_have_moved = campaigners.contains(&writer) && !self.has_word(writer, Kind::Id);
            if !self.is_nameless(writer) && !may_have_moved {
                continue;
            }

            let may_be_writer = |member: &Id| !self.identities.are_different(writer, *member);
            if let Some(same) = only(without_log.iter().copied().filter(may_be_writer)) {
                self.identities.join(same, writer);
                without_log.retain(|member| *member != same);
            }
        }
    }

    /// The members that configurations list, or a guess at them. `None` if the guess probably misses some.
    fn listed_members(&self, events: &[Event], writers: &SortedSet<Id>) -> Option<SortedSet<Id>> {
        let mut listed = SortedSet::new();
        let mut guessed = SortedSet::new();
        for event in events {
            let Some(peer) = event.peer else { continue };
            if matches!(event.fact, Fact::Voter | Fact::Nonvoter) {
                listed.insert(self.identities.root(peer));
            } else if is_about_another(event.fact) {
                guessed.insert(self.identities.root(peer));
            }
        }
        if !listed.is_empty() {
            return Some(listed);
        }

        // Without a configuration, the members are those that are called and the writers that lines name.
        guessed.extend(writers.iter().copied().filter(|writer| !self.is_nameless(*writer)));
        (guessed.len() >= USUAL_VOTERS).then_some(guessed)
    }
}

/// The host or pod of a prefix, or the last part of a path.
fn short(source: &str) -> &str {
    let last = source.rsplit(['/', '\\']).next().unwrap_or(source);
    last.split(' ').next().unwrap_or(last)
}

/// The item, if there is exactly one.
pub(super) fn only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let first = items.next()?;
    items.next().is_none().then_some(first)
}

/// Whether a stream has a line that only a server logs, or with which a process ends. The clients of Consul
/// and Nomad are agents too, and shut down with the same words.
fn speaks_of_raft(system: System, stream: &[Event]) -> bool {
    let is_of_any_agent = |fact| match fact {
        Fact::Stopping | Fact::Leaderless => system != System::Etcd,
        Fact::Alive | Fact::WriteTimedOut | Fact::ForwardFailed | Fact::Complained(_) => true,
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
        stream.sort_shared_by_key(|event| Reverse(event.line));
    } else if backwards * CLEAR_MAJORITY > forwards {
        stream.sort_shared_by_key(|event| (event.time, event.fact));
    }

    for (position, event) in (0..).zip(stream) {
        event.position = position;
    }
}

/// Whether time goes back from one event to the next, by more than whole seconds can explain.
fn jumps_back(pair: &[Event]) -> bool {
    pair[1].time + SECOND < pair[0].time
}

/// Whether a stream is whole logs one after the other, as from `cat n1.log n2.log`. Then time jumps back at
/// least as often as the writer changes, and the `blocks` of lines with one writer are long.
fn are_concatenated(stream: &[Event], blocks: usize) -> bool {
    let jumps = stream.windows(2).filter(|pair| jumps_back(pair)).count();
    blocks <= jumps + 1 && blocks * SHORTEST_BLOCK <= stream.len()
}

/// Gives lines without a member that of the lines before or after them.
fn by_neighbours(stream: &mut [Event]) {
    let mut first = 0;
    let mut before = None;
    while first < stream.len() {
        // The events in `first..next` have no member. They stand between events of `before` and `after`.
        let next = (first..stream.len()).find(|at| stream[*at].own.is_some()).unwrap_or(stream.len());
        let after = stream.get(next).and_then(|event| event.own);

        // The later log begins where time jumps back, or else where a process starts.
        let is_jump = |&at: &usize| (1..stream.len()).contains(&at) && jumps_back(&stream[at - 1..=at]);
        let jump = (first..=next).find(is_jump);
        let start = (first..next).find(|at| stream[*at].fact == Fact::Started);
        let cut = jump.or(start).unwrap_or(next);

        // At either end of the stream there is only one neighbour.
        for event in &mut stream[first..cut] {
            event.own = before.or(after);
        }
        for event in &mut stream[cut..next] {
            event.own = after.or(before);
        }

        first = next + 1;
        before = after;
    }
}

/// Gives the reason for a new role its member, in a stream whose members are interleaved. HashiCorp's Raft
/// logs the reason just before the role, and only the line about the role names the member.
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

//! Who is who: whose line is it, and of which cluster?
//!
//! `streams` settles the system and the times of each stream. `machines` keeps two machines with one id
//! apart. `identities` joins the ids, names and addresses of one member. `owners` gives each line its member.
//! Here the members are split into clusters and named.
//!
//! A *stream* is the lines of one file with the same prefix, and a *word* is an id, a name or an address. An
//! event's `own` (its writer) and `peer` are numbers of words until `enrol` makes them numbers of members.

mod identities;
mod machines;
mod owners;
mod streams;

use super::history::{History, Known};
use super::states::MOST_MEMBERS;
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::known::Weight;
use crate::read::{Logs, Run};
use crate::text::host;
use crate::time::Time;
use identities::Kind;
use owners::{Owners, only};
use squall_core::collections::{SharedSort, SortedMap, SortedSet};
use std::collections::BTreeSet;
use std::rc::Rc;

/// The clusters in the logs, with sorted events. Takes the events and the complaints out of `logs`.
pub(super) fn histories(logs: &mut Logs) -> Vec<History> {
    // Runs of complaints travel as events, so that they get a member and a time like any other line.
    let runs: Rc<[Run]> = std::mem::take(&mut logs.runs.list).into();
    let mut events = std::mem::take(&mut logs.events.list);
    for (number, run) in runs.iter().enumerate().filter(|(_, run)| run.weight() != Some(Weight::Noise)) {
        events.push(Event { fact: Fact::Complained(number), ..run.quote.clone() });
    }
    streams::settle(logs, &runs, &mut events);

    machines::tell_apart(logs, &mut events);

    let system_of = |event: &Event| logs.streams[event.stream].system;
    events.sort_by_key(|event| (system_of(event), event.stream, event.line));
    let files: Rc<[String]> =
        logs.streams.iter().map(|stream| logs.files[stream.file].name.clone()).collect();

    // Systems are split off the end, and the first takes the list itself, so its events are not copied.
    // That makes the histories in reverse order.
    let mut histories = Vec::new();
    while let Some(system) = events.last().and_then(system_of) {
        let first = events.partition_point(|event| system_of(event) < Some(system));
        let mut events = if first == 0 { std::mem::take(&mut events) } else { events.split_off(first) };
        let owners = Owners::find(logs, system, &mut events);
        for events in clusters(events).into_iter().rev() {
            let mut history = History::new(system, files.clone(), runs.clone());
            fill(&mut history, events, &owners, &runs);
            histories.push(history);
        }
    }
    histories.reverse();
    mark_successors(&mut histories);
    histories
}

/// Marks the clusters that may have been replaced by a later one, as in a restore on new machines.
fn mark_successors(histories: &mut [History]) {
    for of_system in histories.chunk_by_mut(|one, next| one.system == next.system) {
        let latest_start =
            of_system.iter().filter_map(|history| history.events.first()).map(|event| event.time).max();
        for history in of_system {
            history.has_successor = history.events.last().map(|event| event.time) < latest_start;
        }
    }
}

/// Splits events into clusters, whose members name each other. Members that name nobody go to the first
/// cluster.
fn clusters(events: Vec<Event>) -> Vec<Vec<Event>> {
    let cluster_of = cluster_of_members(&events);
    let first = cluster_of.values().min().copied();

    // One cluster is the rule, and needs no second list of all events.
    let mut clusters = SortedMap::<Option<Id>, Vec<Event>>::new();
    if cluster_of.values().all(|cluster| Some(*cluster) == first) {
        clusters.insert(first, events);
    } else {
        for event in events {
            let cluster = event.own.or(event.peer).and_then(|member| cluster_of.get(&member).copied());
            clusters.get_or_default(cluster.or(first)).push(event);
        }
    }

    // Mere signs of life leave nothing to judge.
    let has_news = |events: &Vec<Event>| events.iter().any(|event| event.fact != Fact::Alive);
    clusters.into_values().filter(has_news).collect()
}

/// The cluster of each member that names another or is named by one. A cluster is known by its lowest member.
fn cluster_of_members(events: &[Event]) -> SortedMap<Id, Id> {
    // The peer of `Named` is a word for the writer itself.
    let naming = events.iter().filter(|event| event.fact != Fact::Named);
    let mut pairs = BTreeSet::new();
    pairs.extend(naming.filter_map(|event| event.own.zip(event.peer)));

    // Each cluster is a tree, as in union-find. A parent is lower than its child, so there are no cycles.
    let mut parents = SortedMap::new();
    for (own, peer) in pairs {
        let one = root_of_tree(&parents, own);
        let other = root_of_tree(&parents, peer);
        if one != other {
            parents.insert(one.max(other), one.min(other));
        }
    }

    let mut clusters = SortedMap::new();
    for &member in parents.keys() {
        let root = root_of_tree(&parents, member);
        clusters.insert(member, root);
        clusters.insert(root, root);
    }
    clusters
}

fn root_of_tree(parents: &SortedMap<Id, Id>, mut member: Id) -> Id {
    while let Some(&parent) = parents.get(&member) {
        member = parent;
    }
    member
}

/// Fills an empty history with the events of a cluster, and numbers its members from 0.
fn fill(history: &mut History, mut events: Vec<Event>, owners: &Owners<'_>, runs: &[Run]) {
    assert!(history.members.is_empty(), "a history is filled once");
    let numbers = enrol(history, &mut events, owners);
    mark_possible_doubles(&mut history.members, &numbers, owners);

    // A complaint makes no member, so its peer counts only if that is one already.
    for event in &mut events {
        let Fact::Complained(number) = event.fact else { continue };
        let Some(word) = runs[number].about else { continue };
        let by_word = numbers.get(&owners.identities.root(word)).copied();
        event.peer = by_word.or_else(|| only_member_at(history, owners.identities.word(word)));
    }

    add_streams(history, &events, owners);
    number_namesakes(&mut history.members);

    history.events = events;
    history.sort();
}

/// Marks the members that may be another under a different word. `numbers` is what [`enrol`] returns.
///
/// For example, lines mention both `server-2` and `10.0.0.2:8300`, and none tells whether they are one
/// server. Then `server-2` is marked, so that it does not count as a further voter.
fn mark_possible_doubles(members: &mut [Known], numbers: &SortedMap<Id, Id>, owners: &Owners<'_>) {
    for &(word, number) in numbers.iter().take(MOST_MEMBERS) {
        for &(other_word, other) in numbers.iter().take(MOST_MEMBERS) {
            // Two members that each have a log are taken to be different.
            let have_two_logs = members[number].period.is_some() && members[other].period.is_some();
            if !have_two_logs && owners.may_stand_for(word, other_word) {
                members[number].may_be_another = true;
                break;
            }
        }
    }
}

/// Tells members with the same name apart, as in `etcd` and `etcd (2)`.
fn number_namesakes(members: &mut [Known]) {
    let mut counts = SortedMap::<String, usize>::new();
    for member in members {
        let count = counts.get_or_default(member.name.clone());
        *count += 1;
        if *count > 1 {
            member.name += &format!(" ({count})");
        }
    }
}

/// Makes a member of each word that the events have as writer or peer, and puts the member's number in the
/// word's place. Returns the number for each word.
fn enrol(history: &mut History, events: &mut [Event], owners: &Owners<'_>) -> SortedMap<Id, Id> {
    // A member is active if it has a log, or if a line does more than list it.
    let has_nameless = events.iter().filter_map(|event| event.own).any(|own| owners.is_nameless(own));
    let mut active = SortedSet::new();
    for event in events.iter() {
        active.extend(event.own);
        if !event.fact.is_introduction() {
            active.extend(event.peer);
        }
    }

    // Rotated files come in any order, so the time decides which address of a member is the last.
    let mut claimed_at = SortedMap::new();
    let mut numbers = SortedMap::new();
    for event in events {
        // What a member calls itself is no further member.
        let claimed = if event.fact == Fact::Named { event.peer.take() } else { None };

        // A log that never names its writer may belong to a member that is only listed in a configuration.
        // Such members are dropped, so that no server counts twice.
        if has_nameless {
            event.peer = event.peer.filter(|peer| active.contains(peer));
        }

        for member in [&mut event.own, &mut event.peer].into_iter().flatten() {
            *member = *numbers.get_or_insert_with(*member, || {
                history.members.push(owners.describe(*member));
                history.members.len() - 1
            });
        }

        let Some(own) = event.own else { continue };
        let member = &mut history.members[own];
        widen(member, event.time);
        if let Some(address) = claimed.filter(|word| owners.identities.kind(*word) == Kind::Address)
            && claimed_at.get(&own).is_none_or(|latest| *latest <= event.time)
        {
            claimed_at.insert(own, event.time);
            member.own_address = Some(owners.identities.word(address).to_owned());
        }
    }
    numbers
}

/// The member on the host of an address, if only one is there. Gossip and clients use other ports than Raft.
fn only_member_at(history: &History, address: &str) -> Option<Id> {
    let is_there = |member: &Known| member.addresses.iter().any(|own| host(own) == host(address));
    only((0..history.members.len()).filter(|member| is_there(&history.members[*member])))
}

/// Adds what the streams of these events say about the cluster and its members.
fn add_streams(history: &mut History, events: &[Event], owners: &Owners<'_>) {
    let mut streams = SortedMap::<usize, SortedSet<Id>>::new();
    for event in events {
        streams.get_or_default(event.stream).extend(event.own);
    }

    for (number, members) in streams.iter() {
        let stream = &owners.logs.streams[*number];
        let file = &owners.logs.files[stream.file].name;

        history.program = history.program.or(stream.program);

        let is_mixed = owners.interleaved.contains(number);
        for member in members.iter() {
            let member = &mut history.members[*member];
            if member.files.last() != Some(file) {
                member.files.push(file.clone());
            }
            member.is_mixed |= is_mixed;

            // Lines without an event are the member's too, if it has the stream to itself.
            if members.len() == 1
                && let Some((from, until)) = stream.period
            {
                widen(member, from);
                widen(member, until);
            }
        }
        if is_mixed {
            history.notes.push(format!(
                "{file} mixes members without a prefix, so some of its lines belong to nobody. A file for each \
                 member, or `kubectl logs --prefix`, tells more."
            ));
        }
    }

    // The latest settings count, in whatever order the files were read.
    let mut by_age: Vec<_> = streams.keys().map(|number| &owners.logs.streams[*number]).collect();
    by_age.sort_shared_by_key(|stream| stream.period);
    for stream in by_age {
        history.settings.update(stream.settings.clone());
    }

    // A zone matters only if the times of several logs are compared.
    let lacks_zone = |number: &usize| owners.logs.streams[*number].lacks_zone;
    if streams.keys().any(lacks_zone) && !streams.keys().all(lacks_zone) {
        history.notes.push("Some times have no zone, and are taken as UTC.".into());
    }

    // Where only HashiCorp's Raft was recognised, rqlite is the one program that is named.
    if history.system == System::HashiCorp {
        history.program = history.program.filter(|program| *program == "rqlite");
    }
}

/// Widens the period of a member's log to a time.
fn widen(member: &mut Known, time: Time) {
    member.period = match member.period {
        Some((first, last)) => Some((first.min(time), last.max(time))),
        None => Some((time, time)),
    };
}

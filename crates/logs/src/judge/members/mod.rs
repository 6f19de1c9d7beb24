//! Who is who: whose line is it, and of which cluster?
//!
//! `streams` settles the system and the times of each stream. `identities` joins the ids, names and addresses
//! of one member. `owners` gives each line its member. Here the members are split into clusters and named.

mod identities;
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
use owners::Owners;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The clusters in the logs, with sorted events. Takes the events and the complaints out of `logs`.
pub(super) fn histories(logs: &mut Logs) -> Vec<History> {
    let runs: Rc<[Run]> = std::mem::take(&mut logs.runs.list).into();
    let mut events = std::mem::take(&mut logs.events.list);
    for (number, run) in runs.iter().enumerate().filter(|(_, run)| run.weight() != Some(Weight::Noise)) {
        events.push(Event { fact: Fact::Complained(number), ..run.quote.clone() });
    }
    streams::settle(logs, &runs, &mut events);

    let system_of = |event: &Event| logs.streams[event.stream].system;
    events.sort_by_key(|event| (system_of(event), event.stream, event.line));
    let files: Rc<[String]> =
        logs.streams.iter().map(|stream| logs.files[stream.file].name.clone()).collect();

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
    histories
}

/// Splits events into clusters, whose members name each other. Members that name nobody go to the first
/// cluster.
fn clusters(events: Vec<Event>) -> Vec<Vec<Event>> {
    let mut parents = BTreeMap::<Id, Id>::new();
    let root = |parents: &BTreeMap<Id, Id>, member| {
        std::iter::successors(Some(member), |member| parents.get(member).copied()).last().unwrap_or(member)
    };
    let naming = events.iter().filter(|event| event.fact != Fact::Named);
    for (own, peer) in naming.filter_map(|event| event.own.zip(event.peer)).collect::<BTreeSet<_>>() {
        let pair = [root(&parents, own), root(&parents, peer)];
        if pair[0] != pair[1] {
            parents.insert(pair[0].max(pair[1]), pair[0].min(pair[1]));
        }
    }

    let mut roots: BTreeMap<Id, Id> =
        parents.keys().map(|member| (*member, root(&parents, *member))).collect();
    roots.extend(roots.clone().into_values().map(|root| (root, root)));
    let first = roots.values().min().copied();

    // One cluster is the rule, and needs no second list of all events.
    let mut clusters = BTreeMap::<Option<Id>, Vec<Event>>::new();
    if roots.values().all(|root| Some(*root) == first) {
        clusters.insert(first, events);
    } else {
        for event in events {
            let root = event.own.or(event.peer).and_then(|member| roots.get(&member).copied());
            clusters.entry(root.or(first)).or_default().push(event);
        }
    }

    let has_news = |events: &Vec<Event>| events.iter().any(|event| event.fact != Fact::Alive);
    clusters.into_values().filter(has_news).collect()
}

/// Fills an empty history with the events of a cluster, and numbers its members from 0.
fn fill(history: &mut History, mut events: Vec<Event>, owners: &Owners<'_>, runs: &[Run]) {
    let numbers = enrol(history, &mut events, owners);

    for (root, number) in numbers.iter().take(MOST_MEMBERS) {
        let has_log = |number: Id| history.members[number].period.is_some();
        let mut others =
            numbers.iter().take(MOST_MEMBERS).filter(|(_, other)| !(has_log(*number) && has_log(**other)));
        let may_be_another = others.any(|(other, _)| owners.may_stand_for(*root, *other));
        history.members[*number].may_be_another = may_be_another;
    }

    // A complaint makes no member, so its peer counts only if that is one already.
    for event in &mut events {
        let Fact::Complained(number) = event.fact else { continue };
        let Some(word) = runs[number].about else { continue };
        let by_word = numbers.get(&owners.identities.root(word)).copied();
        event.peer = by_word.or_else(|| only_member_at(history, owners.identities.word(word)));
    }

    add_streams(history, &events, owners);
    let mut taken = BTreeMap::<String, usize>::new();
    for member in &mut history.members {
        let count = taken.entry(member.name.clone()).and_modify(|count| *count += 1).or_insert(1);
        if *count > 1 {
            member.name += &format!(" ({count})");
        }
    }

    history.events = events;
    history.sort();
}

/// Makes a member of each that the events name, and puts its number in them. Returns those numbers.
fn enrol(history: &mut History, events: &mut [Event], owners: &Owners<'_>) -> BTreeMap<Id, Id> {
    // The log of a nameless member may be that of any which only a configuration lists. Both would be too
    // many.
    let has_nameless = events.iter().filter_map(|event| event.own).any(|own| owners.is_nameless(own));
    let active =
        events.iter().flat_map(|event| [event.own, event.peer.filter(|_| !event.fact.is_introduction())]);
    let active: BTreeSet<Id> = active.flatten().collect();

    let mut numbers = BTreeMap::new();
    for event in events {
        let claimed = event.peer.take_if(|_| event.fact == Fact::Named);
        event.peer = event.peer.filter(|peer| !has_nameless || active.contains(peer));
        for member in [&mut event.own, &mut event.peer].into_iter().flatten() {
            *member = *numbers.entry(*member).or_insert_with(|| {
                history.members.push(owners.describe(*member));
                history.members.len() - 1
            });
        }

        let Some(own) = event.own else { continue };
        let member = &mut history.members[own];
        widen(member, event.time);
        if let Some(address) = claimed.filter(|word| owners.identities.kind(*word) == Kind::Address) {
            member.own_address = Some(owners.identities.word(address).to_owned());
        }
    }
    numbers
}

/// The member on the host of an address, if only one is there. Gossip and clients use other ports than Raft.
fn only_member_at(history: &History, address: &str) -> Option<Id> {
    let is_there = |member: &Known| member.addresses.iter().any(|own| host(own) == host(address));
    let mut members = (0..history.members.len()).filter(|member| is_there(&history.members[*member]));
    members.next().filter(|_| members.next().is_none())
}

/// Adds what the streams of these events say about the cluster and its members.
fn add_streams(history: &mut History, events: &[Event], owners: &Owners<'_>) {
    let mut streams = BTreeMap::<usize, BTreeSet<Id>>::new();
    for event in events {
        streams.entry(event.stream).or_default().extend(event.own);
    }

    for (number, members) in &streams {
        let stream = &owners.logs.streams[*number];
        let file = &owners.logs.files[stream.file].name;
        history.settings.update(stream.settings.clone());
        history.program = history.program.or(stream.program);

        let is_mixed = owners.interleaved.contains(number);
        for member in members {
            let member = &mut history.members[*member];
            member.files.extend((member.files.last() != Some(file)).then(|| file.clone()));
            member.is_mixed |= is_mixed;
            if let Some((from, until)) = stream.period.filter(|_| members.len() == 1) {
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

    // A zone matters only if the times of several logs are compared.
    let lacks_zone = |number: &usize| owners.logs.streams[*number].lacks_zone;
    if streams.keys().any(lacks_zone) && !streams.keys().all(lacks_zone) {
        history.notes.push("Some times have no zone, and are taken as UTC.".into());
    }
    if history.system == System::HashiCorp {
        history.program = history.program.filter(|program| *program == "rqlite");
    }
}

/// Widens the period of a member's log to a time.
fn widen(member: &mut Known, time: Time) {
    member.period =
        Some(member.period.map_or((time, time), |(first, last)| (first.min(time), last.max(time))));
}

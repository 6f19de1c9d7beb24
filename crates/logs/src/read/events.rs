//! Keeps the events of logs of any size in bounded memory.
//!
//! When the list is full, copies go first, then background that is far from every other event and from the
//! end. Mere signs of life may have to be ever nearer to stay. If that is not enough, the oldest events go,
//! and the report says so.

use crate::event::{Event, Fact};
use crate::time::{MINUTE, SECOND, Time};
use std::collections::BTreeMap;

/// Maximum number of events. Each takes at most some 350 bytes.
const MOST: usize = if cfg!(test) { 20_000 } else { 250_000 };
/// The events that were read last are kept, since the election that they lead to may be still to come.
const RECENT: usize = MOST / 50;

/// Making room aims at this number of events.
const TARGET: usize = MOST / 2;
/// If more events than this are left without the far background, the oldest are dropped.
const CROWDED: usize = MOST * 3 / 4;

#[derive(Debug, Default)]
pub(crate) struct Events {
    pub(crate) list: Vec<Event>,
    /// Events before this time were dropped.
    pub(crate) horizon: Option<Time>,
}

impl Events {
    pub(super) fn push(&mut self, event: Event) {
        if self.horizon.is_none_or(|horizon| event.time >= horizon) || event.fact == Fact::Named {
            self.list.push(event);
        }
        if self.list.len() >= MOST {
            self.make_room();
        }
    }

    /// Drops events from the full list, the least useful first.
    fn make_room(&mut self) {
        let recent = self.list.split_off(MOST - RECENT);

        // This drops copies, and leaves the list in the order of time for the next steps.
        let key = |event: &Event| (event.time, event.stream, event.fact, event.own, event.peer);
        self.list.sort_unstable_by_key(|event| (key(event), event.line));
        self.list.dedup_by_key(|event| key(event));

        self.drop_far_background();
        if self.list.len() > CROWDED {
            self.drop_oldest();
        }
        self.list.extend(recent);
    }

    /// Keeps the events within a minute of an anchor. While those are too many, mere signs of life have to
    /// be ever nearer.
    fn drop_far_background(&mut self) {
        let anchors = self.anchors();
        for reach_of_alive in [MINUTE, SECOND * 10, SECOND * 3] {
            self.list.retain(|event| {
                let is_sign_of_life = matches!(event.fact, Fact::Alive | Fact::Asked | Fact::Written);
                let reach = if is_sign_of_life { reach_of_alive } else { MINUTE };
                let too_early = anchors.partition_point(|anchor| *anchor < event.time - reach);
                anchors.get(too_early).is_some_and(|anchor| *anchor <= event.time + reach)
            });
            if self.list.len() <= TARGET {
                break;
            }
        }
    }

    /// Keeps the latest [`TARGET`] events, and moves the horizon up to them.
    fn drop_oldest(&mut self) {
        let old = self.list.len() - TARGET;
        self.horizon = self.horizon.max(Some(self.list[old].time));

        // What a member has called itself is still needed to tell whose the later lines are.
        let names = self.list.drain(..old).filter(|event| event.fact == Fact::Named);
        let names: Vec<Event> = names.take(RECENT).collect();
        self.list.extend(names);
    }

    /// The times near which background matters, in order: those of other events, and the end of each stream.
    fn anchors(&self) -> Vec<Time> {
        let mut ends = BTreeMap::new();
        let mut anchors = Vec::new();
        for event in &self.list {
            ends.insert(event.stream, event.time);
            if !event.fact.is_background() {
                anchors.push(event.time);
            }
        }

        anchors.extend(ends.into_values());
        anchors.sort_unstable();
        anchors
    }
}

//! The last events of each defence, for explanations. No other run keeps them.

use super::defence::Defence;
use squall_core::check::mistake::Event;
use squall_core::collections::IdMap;
use squall_core::ids::RecordId;
use squall_core::time::Time;
use squall_core::trace::Record;

/// How much an event matters. Routine is kept apart, so that it does not push out what has changed a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rank {
    Change,
    Routine,
}

impl Rank {
    /// Number of such events that are kept for a defence.
    const fn kept(self) -> usize {
        match self {
            Self::Change => 10,
            Self::Routine => 4,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Journal {
    events: IdMap<Defence, Vec<(Rank, Event)>>,
    now: Time,
    /// The latest record, unless time has passed since.
    record: Option<Record>,
}

impl Journal {
    pub(super) const fn follow(&mut self, record: &Record) {
        (self.now, self.record) = (record.time, Some(*record));
    }

    pub(super) fn advance(&mut self, now: Time) {
        self.now = now;
        self.record.take_if(|record| record.time < now);
    }

    pub(super) fn add(&mut self, defence: Defence, rank: Rank, what: String) {
        let event = Event { record: self.record_of(defence), time: self.now, what };
        let events = self.events.entry(defence).or_default();
        events.push((rank, event));

        let is_alike = |(other, _): &(Rank, Event)| *other == rank;
        if events.iter().filter(|event| is_alike(event)).count() > rank.kept()
            && let Some(oldest) = events.iter().position(is_alike)
        {
            events.remove(oldest);
        }
    }

    pub(super) fn history(&self, defence: Defence) -> Vec<Event> {
        self.events.get(&defence).into_iter().flatten().map(|(_, event)| event.clone()).collect()
    }

    /// The record of the present event, if that is by or for the owner of the defence.
    fn record_of(&self, defence: Defence) -> Option<RecordId> {
        let record = self.record?;
        let owner = defence.owner();
        (record.node == owner || record.link().is_some_and(|(_, to)| to == owner)).then_some(record.id)
    }
}

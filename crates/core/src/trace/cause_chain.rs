//! The chain of causes of a record, and its direct effects.

use super::{Observer, Record};
use crate::ids::RecordId;

/// A record with its chain of causes and its direct effects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Story {
    record: RecordId,
    /// All causes, the first one first, and the record itself.
    chain: Vec<RecordId>,
}

impl Story {
    /// Whether a record belongs to this story.
    pub fn takes(&self, record: &Record) -> bool {
        self.chain.binary_search(&record.id).is_ok() || record.cause == Some(self.record)
    }
}

/// Observes the causes of all records up to a given one.
#[derive(Clone, Debug)]
pub struct Causes {
    record: RecordId,
    /// The cause of each record, in order.
    causes: Vec<Option<RecordId>>,
}

impl Causes {
    /// Prepares the story of this record.
    pub fn of(record: RecordId) -> Self {
        Self { record, causes: Vec::new() }
    }

    /// The story; `None` if the run ended before the record.
    pub fn story(&self) -> Option<Story> {
        let cause = |id: RecordId| {
            let place = usize::try_from(id.0.get() - 1).ok()?;
            self.causes.get(place).copied()
        };
        let mut chain = vec![self.record];
        let mut next = cause(self.record)?;
        while let Some(id) = next {
            chain.push(id);
            // Causes have lower ids, so this ends.
            next = cause(id).flatten();
        }
        chain.reverse();
        Some(Story { record: self.record, chain })
    }
}

impl Observer for Causes {
    fn observe(&mut self, record: &Record) {
        if record.id <= self.record {
            self.causes.push(record.cause);
        }
    }

    fn is_done(&self) -> bool {
        self.causes.len() as u64 >= self.record.0.get()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::{Address, NodeId};
    use crate::time::Time;
    use crate::trace::{Body, Trace};

    #[test]
    fn a_story_has_all_causes_and_the_direct_effects() {
        let node = Address::from(NodeId(1));
        let mut trace = Trace::new(Vec::<Record>::new());
        let first = trace.event(Time::ZERO, node, None, Body::Woke);
        let other = trace.event(Time::ZERO, node, None, Body::Paused);
        let second = trace.event(Time::ZERO, node, Some(first), Body::Woke);
        let third = trace.event(Time::ZERO, node, Some(second), Body::Woke);
        let fourth = trace.event(Time::ZERO, node, Some(third), Body::Woke);
        let records = trace.observer().clone();
        let mut causes = Causes::of(second);
        records.iter().for_each(|record| causes.observe(record));
        assert!(causes.is_done());
        let story = causes.story().expect("the record was observed");
        let included: Vec<RecordId> =
            records.iter().filter(|record| story.takes(record)).map(|record| record.id).collect();
        assert_eq!(included, [first, second, third]);
        assert!(!included.contains(&other) && !included.contains(&fourth));
        assert_eq!(Causes::of(fourth).story(), None, "the record was not observed");
    }
}

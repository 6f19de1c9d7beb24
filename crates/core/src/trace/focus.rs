//! Filters for records.

use super::{Body, Observer, Record, Story};
use crate::ids::Address;
use crate::replica::Software;

/// A filter for records. A record has to meet one condition of each sort: two nodes are alternatives, but a
/// node and a kind both have to match.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Focus {
    /// The conditions.
    pub conditions: Vec<Condition>,
}

/// A condition for a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Condition {
    /// It is about this node or client, or a message, call or link of it.
    Of(Address),
    /// It is about a message, a call or the link from the first to the second.
    OneWay(Address, Address),
    /// It is about a message, a call or a link between these two.
    BothWays(Address, Address),
    /// It is about a message of one of these kinds: bit n stands for kind n.
    Kinds([u64; 4]),
    /// It belongs to this story.
    Told(Story),
}

impl Focus {
    /// Whether the record passes the filter.
    pub fn takes(&self, record: &Record) -> bool {
        let is_met = |sort: Sort| {
            let mut alternatives = self.conditions.iter().filter(|it| it.sort() == sort).peekable();
            alternatives.peek().is_none() || alternatives.any(|condition| condition.takes(record))
        };
        [Sort::Node, Sort::Link, Sort::Kind, Sort::Story].into_iter().all(is_met)
    }
}

/// What a condition is about.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Sort {
    Node,
    Link,
    Kind,
    Story,
}

impl Condition {
    const fn sort(&self) -> Sort {
        match self {
            Self::Of(_) => Sort::Node,
            Self::OneWay(..) | Self::BothWays(..) => Sort::Link,
            Self::Kinds(_) => Sort::Kind,
            Self::Told(_) => Sort::Story,
        }
    }

    fn takes(&self, record: &Record) -> bool {
        let link = record.link();
        match *self {
            Self::Told(ref story) => story.takes(record),
            Self::Of(one) => {
                record.node == one
                    || link.is_some_and(|(from, to)| from == one || to == one)
                    || is_fault_of(record, one)
            }
            Self::OneWay(from, to) => link == Some((from, to)),
            Self::BothWays(a, b) => link == Some((a, b)) || link == Some((b, a)),
            Self::Kinds(kinds) => {
                record.body.kind().is_some_and(|kind| kinds[usize::from(kind) / 64] >> (kind % 64) & 1 == 1)
            }
        }
    }
}

/// Whether the record is about a fault with this target.
fn is_fault_of(record: &Record, one: Address) -> bool {
    match record.body {
        Body::FaultStarted { nodes, .. } | Body::FaultEnded { nodes, .. } => {
            one.as_node().is_some_and(|node| nodes.contains(node))
        }
        _ => false,
    }
}

/// Forwards the records that pass a filter to another observer.
pub struct Focused<O> {
    focus: Focus,
    observer: O,
}

impl<O> Focused<O> {
    /// Forwards the records that pass `focus` to `observer`.
    pub fn new(focus: Focus, observer: O) -> Self {
        Self { focus, observer }
    }

    /// Returns the other observer.
    pub fn into_observer(self) -> O {
        self.observer
    }
}

impl<O: Observer> Observer for Focused<O> {
    fn begins(&mut self, software: &dyn Software) {
        self.observer.begins(software);
    }

    fn observe(&mut self, record: &Record) {
        if self.focus.takes(record) {
            self.observer.observe(record);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::{CallId, NodeId, NodeSet};
    use crate::time::Time;
    use crate::trace::{ActionKind, FaultSource, Loss, Trace};

    fn node(number: u32) -> Address {
        NodeId(number).into()
    }

    fn taken(conditions: &[Condition]) -> Vec<u64> {
        let mut focused = Focused::new(Focus { conditions: conditions.to_vec() }, Vec::new());
        let mut trace = Trace::new(&mut focused);
        let delivered = Body::Delivered { from: node(1), kind: 3, call: CallId(1), bytes: 9, hash: 0 };
        trace.event(Time::ZERO, node(1), None, Body::Woke);
        trace.effect(node(1), Body::Lost { to: node(2), kind: 1, why: Loss::Random });
        trace.event(Time::ZERO, node(2), None, delivered);
        trace.event(Time::ZERO, node(2), None, Body::Cut { to: node(1) });
        let mut nodes = NodeSet::EMPTY;
        nodes.insert(NodeId(2));
        let (source, action) = (FaultSource::Fault(0), ActionKind::Crash);
        trace.event(Time::ZERO, Address::WORLD, None, Body::FaultStarted { fault: 0, source, action, nodes });
        focused.into_observer().iter().map(|record: &Record| record.id.0.get()).collect()
    }

    #[test]
    fn records_are_filtered_by_node_link_and_kind() {
        assert_eq!(taken(&[]), [1, 2, 3, 4, 5]);
        assert_eq!(taken(&[Condition::Of(node(1))]), [1, 2, 3, 4]);
        assert_eq!(taken(&[Condition::Of(node(2))]), [2, 3, 4, 5]);
        assert_eq!(taken(&[Condition::Of(node(3))]), Vec::<u64>::new());
        assert_eq!(taken(&[Condition::OneWay(node(1), node(2))]), [2, 3]);
        assert_eq!(taken(&[Condition::BothWays(node(1), node(2))]), [2, 3, 4]);
        assert_eq!(taken(&[Condition::Kinds([1 << 3, 0, 0, 0])]), [3]);
        assert_eq!(taken(&[Condition::BothWays(node(2), node(1)), Condition::Kinds([1 << 1, 0, 0, 0])]), [2]);
    }

    #[test]
    fn conditions_of_one_sort_are_alternatives() {
        let [sent, delivered] = [1, 3].map(|kind| Condition::Kinds([1 << kind, 0, 0, 0]));
        assert_eq!(taken(&[sent.clone(), delivered.clone()]), [2, 3]);
        assert_eq!(taken(&[Condition::Of(node(1)), Condition::Of(node(2))]), [1, 2, 3, 4, 5]);
        let (there, back) = (Condition::OneWay(node(1), node(2)), Condition::OneWay(node(2), node(1)));
        assert_eq!(taken(&[there.clone(), back.clone()]), [2, 3, 4]);
        // Conditions of two sorts both have to match.
        assert_eq!(taken(&[there, back, sent, delivered.clone()]), [2, 3]);
        assert_eq!(taken(&[Condition::Of(node(3)), Condition::Of(node(1)), delivered]), [3]);
    }
}

//! The contract of an inbox.
//!
//! - It admits every message while its lane has room. After that it gives up the one that `when_full` names.
//! - A request that it refuses gets an answer.
//! - It serves messages in order of arrival. With two lanes, those of nodes go first.

use super::defence::Defence;
use super::journal::Rank;
use super::reactions::{Reaction, Reactions, message};
use squall_core::check::mistake::ModelState;
use squall_core::ids::{Address, NodeId, RecordId};
use squall_core::plan::{Cpu, Lanes, Plan, WhenFull};
use squall_core::trace::{CLIENT_REQUEST, FIRST_CLIENT_KIND, Record};
use squall_core::view::Node;
use std::collections::VecDeque;

/// A message, by the record of its sending.
type Message = Option<RecordId>;

/// What each node's inbox has to hold.
#[derive(Clone, Debug)]
pub(super) struct Inboxes {
    all: Vec<Inbox>,
    are_used: bool,
}

#[derive(Clone, Debug)]
struct Inbox {
    settings: Cpu,
    first_lane: VecDeque<Message>,
    second_lane: VecDeque<Message>,
    in_service: Option<Message>,
}

impl Inbox {
    const fn empty(settings: Cpu) -> Self {
        Self { settings, first_lane: VecDeque::new(), second_lane: VecDeque::new(), in_service: None }
    }
}

impl Inboxes {
    pub(super) fn new(plan: &Plan) -> Self {
        Self { all: plan.machines().map(|machine| Inbox::empty(machine.cpu)).collect(), are_used: false }
    }

    #[inline(always)]
    pub(super) const fn are_used(&self) -> bool {
        self.are_used
    }

    pub(super) fn arrives(
        &mut self,
        node: &Node,
        (new, kind): (Message, u8),
        is_intact: bool,
        reactions: &mut Reactions,
    ) {
        self.are_used = true;
        let Inbox { settings, first_lane, second_lane, .. } = &mut self.all[node.id.slot()];
        let yields = kind >= FIRST_CLIENT_KIND && settings.lanes == Lanes::Two;
        let lane = if yields { second_lane } else { first_lane };

        let defence = Defence::Inbox(node.id.into());
        reactions.note(defence, Rank::Change, || {
            let sender = if kind >= FIRST_CLIENT_KIND { "a client" } else { "a node" };
            format!("{} arrived from {sender}, behind {} in its lane", message(new), lane.len())
        });
        if lane.len() < settings.inbox.get() as usize {
            return lane.push_back(new);
        }

        let reaction = match settings.when_full {
            WhenFull::DropOldest => {
                lane.push_back(new);
                Reaction::Drop(lane.pop_front().flatten())
            }
            // An altered message may or may not look like a request.
            WhenFull::Refuse if !is_intact => Reaction::GiveUp(new),
            WhenFull::Refuse if kind == CLIENT_REQUEST && node.process.runs() => Reaction::TurnAway(new),
            WhenFull::Refuse | WhenFull::DropNewest => Reaction::Drop(new),
        };
        reactions.demand(defence, reaction, "its inbox is full");
        if reaction == Reaction::TurnAway(new) {
            reactions.demand(defence, Reaction::Answer, "it has refused a request");
        }
    }

    pub(super) fn begins_service(&mut self, node: Address, reactions: &mut Reactions) {
        if let Some(inbox) = self.of(node) {
            inbox.in_service = inbox.first_lane.pop_front().or_else(|| inbox.second_lane.pop_front());
            let next = inbox.in_service.flatten();
            reactions.note(Defence::Inbox(node), Rank::Routine, || {
                format!("{} was next to be served", message(next))
            });
        }
    }

    /// A message is delivered once it has been served.
    pub(super) fn delivers(&mut self, record: &Record, reactions: &mut Reactions) {
        if let Some(due) = self.of(record.node).and_then(|inbox| inbox.in_service.take())
            && due != record.cause
        {
            let deed = format!("served {}, although {} was next", message(record.cause), message(due));
            reactions.object(Defence::Inbox(record.node), deed);
        }
    }

    /// The inboxes in which a message waits.
    pub(super) fn active(&self) -> impl Iterator<Item = Defence> {
        let all = (1..).map(NodeId).zip(&self.all);
        all.filter(|(_, inbox)| inbox.first_lane.len() + inbox.second_lane.len() > 0)
            .map(|(node, _)| Defence::Inbox(node.into()))
    }

    pub(super) fn describe(&self, node: &Node, out: &mut ModelState) {
        let Inbox { settings, first_lane, second_lane, .. } = &self.all[node.id.slot()];
        out.setting("inbox", settings.inbox.get());
        out.setting("when_full", format!("{:?}", settings.when_full));
        out.setting("lanes", format!("{:?}", settings.lanes));

        if settings.lanes == Lanes::Two {
            out.add("messages of nodes", first_lane.len());
            out.add("messages of clients", second_lane.len());
        } else {
            out.add("messages", first_lane.len());
        }
        if !node.process.runs() {
            out.add("process", "not running");
        }
    }

    /// A crash empties the inbox.
    pub(super) fn forget(&mut self, node: Address) {
        if let Some(inbox) = self.of(node) {
            *inbox = Inbox::empty(inbox.settings);
        }
    }

    fn of(&mut self, node: Address) -> Option<&mut Inbox> {
        self.all.get_mut(node.as_node()?.slot())
    }
}

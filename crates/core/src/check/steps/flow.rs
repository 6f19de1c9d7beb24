//! How much a leader may send and accept: the promises of the limits of flow control (Raft thesis, section
//! 10.2.2).
//!
//! Implementations measure entries in different ways. So the rules count only the bytes that each of them
//! counts, and allow for one message or entry more, which a limit lets pass whatever its size.

use super::{JudgedStep, Wrong};
use crate::check::mistake::ModelState;
use crate::collections::SortedMap;
use crate::ids::{Index, NodeId};
use crate::replica::{Content, Function, Options};
use crate::view::{Message, Node};
use std::collections::VecDeque;

/// The bytes of a message that may not count towards a limit, once and for each entry.
const MESSAGE_OVERHEAD: u64 = 128;
const ENTRY_OVERHEAD: u64 = 32;

/// What each leader has sent and accepted in its term.
#[derive(Clone, Debug)]
pub(super) struct Flow {
    leaders: Vec<Leader>,
}

#[derive(Clone, Debug, Default)]
struct Leader {
    /// For each follower the appends that certainly wait for an answer, in the order of their entries.
    windows: SortedMap<NodeId, VecDeque<Append>>,
    /// The entries of the commands that may be uncommitted.
    accepted: VecDeque<Index>,
}

#[derive(Clone, Copy, Debug)]
struct Append {
    last: Index,
    bytes: u64,
}

impl Flow {
    pub(super) fn new(nodes: usize) -> Self {
        Self { leaders: vec![Leader::default(); nodes] }
    }

    pub(super) fn describe(&self, leader: &Node, model: &mut ModelState) {
        for (follower, window) in self.leaders[leader.id.slot()].windows.iter() {
            model.add(&format!("appends in flight to {follower}"), window.len());
        }
    }

    /// A node begins to count anew, because it was elected or has other limits.
    pub(super) fn forget(&mut self, node: NodeId) {
        self.leaders[node.slot()] = Leader::default();
    }

    pub(super) fn accepts(&mut self, step: &mut JudgedStep<'_>, options: Option<&Options>, index: Index) {
        let Some(most) = options.and_then(|options| options.flow.max_uncommitted_bytes) else {
            return;
        };
        let leader = step.node;
        let accepted = &mut self.leaders[leader.id.slot()].accepted;
        while accepted.pop_front_if(|earlier| *earlier <= leader.commit).is_some() {}

        let waiting = accepted.len() as u64;
        accepted.push_back(index);

        // The command that opens a session has a single byte.
        if waiting > u64::from(most.get()) {
            step.object(Wrong::TooMuchUncommitted { node: leader.id, waiting, most: most.get() });
        }
    }

    pub(super) fn receives(&mut self, leader: &Node, message: &Message) {
        let Some(window) = self.leaders[leader.id.slot()].windows.get_mut(&message.from) else { return };
        match (message.function, message.content) {
            (_, Some(Content::Acknowledgement(index))) => {
                while window.pop_front_if(|append| append.last <= index).is_some() {}
            }
            // A leader may start over after a refusal, and after any answer that its software does not
            // describe.
            (Some(Function::AppendEntriesReply | Function::InstallSnapshotReply) | None, _) => window.clear(),
            _ => {}
        }
    }

    pub(super) fn makes(&mut self, step: &mut JudgedStep<'_>, options: Option<&Options>, message: &Message) {
        let Some(options) = options else { return };
        let node = step.node.id;
        let windows = &mut self.leaders[node.slot()].windows;
        let (after, count) = match message.content {
            Some(Content::Entries { after: (after, _), count, .. }) if count > 0 => (after, count),
            Some(Content::Snapshot(_)) => {
                windows.remove(&message.to);
                return;
            }
            _ => return,
        };

        let overhead = count.saturating_mul(ENTRY_OVERHEAD).saturating_add(MESSAGE_OVERHEAD);
        let bytes = u64::from(message.bytes).saturating_sub(overhead);
        if count > 1 && bytes > u64::from(options.max_batch_bytes) {
            step.object(Wrong::BatchTooLarge {
                node,
                count,
                bytes: message.bytes,
                most: options.max_batch_bytes,
            });
        }
        if options.flow.max_inflight.or(options.flow.max_inflight_bytes).is_none() {
            return;
        }

        // A leader that does not go on where it stopped has started over, or fills a gap.
        let window = windows.get_or_default(message.to);
        if window.back().is_some_and(|append| append.last != after) {
            window.clear();
        }
        if let Some((option, most)) = exceeded_limit(window, options) {
            let (follower, waiting) = (message.to, window.len());
            step.object(Wrong::TooMuchInFlight { node, follower, waiting, option, most });
        }
        window.push_back(Append { last: Index(after.0.saturating_add(count)), bytes });
    }
}

/// The limit that forbids another append after these, by name and value. The first may be a probe,
/// which takes no room.
fn exceeded_limit(window: &VecDeque<Append>, options: &Options) -> Option<(&'static str, u32)> {
    let flow = &options.flow;
    if let Some(most) = flow.max_inflight.filter(|most| window.len() > most.get() as usize) {
        return Some(("max_inflight", most.get()));
    }
    let most = flow.max_inflight_bytes?;
    let bytes: u64 = window.iter().skip(1).map(|append| append.bytes).sum();
    (bytes > u64::from(most.get())).then_some(("max_inflight_bytes", most.get()))
}

//! Squall's Raft with a feature that does nothing, or with a step that does far too much.

use squall_core::ids::NodeId;
use squall_core::raft::RaftSoftware;
use squall_core::replica::*;
use squall_core::time::{Duration, LocalTime};
use std::sync::atomic::{AtomicU64, Ordering};

pub(crate) const CALM_BEGINNING: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Negligent {
    /// It neglects nothing.
    Never,
    RefusesChanges,
    DropsChanges,
    RefusesTransfers,
    IgnoresPreVote,
    IgnoresStickiness,
    IgnoresCheckQuorum,
    /// It says that it has no check-quorum.
    LacksCheckQuorum,
    IgnoresFlowLimits,
    NeverCompacts,
    ReadsOnlyAtLeaders,
    /// It ignores pre-vote, and says nothing about its features.
    ClaimsNothing,
    /// It sends each message back twice.
    Floods,
    /// The same, but only after a calm beginning.
    FloodsLater,
    /// A leader never returns from a command.
    Hangs,
    /// Each message takes a fifth of a second.
    Dawdles,
    /// The same, but only after the messages of the first few runs.
    DawdlesLater,
    /// Node 3 drops all entries and heartbeats.
    DropsEntries,
}

impl Software for Negligent {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        let id = boot.id;
        let mut options = boot.options.clone();
        match self {
            Self::IgnoresPreVote | Self::ClaimsNothing => options.pre_vote = false,
            // Leases would be unsafe, and fail a run by themselves.
            Self::IgnoresStickiness => options.sticky = options.reads.by == ReadBy::Lease,
            Self::IgnoresCheckQuorum => options.check_quorum = false,
            Self::IgnoresFlowLimits => options.flow = Flow::default(),
            Self::NeverCompacts => options.snapshot_every = None,
            Self::ReadsOnlyAtLeaders => options.reads.at_followers = false,
            _ => {}
        }
        let raft = RaftSoftware.boot(Boot { options: &options, ..boot }, out)?;
        Ok(Box::new(Node { id, raft, negligent: *self }))
    }

    fn lacks(&self) -> &[(&'static str, &'static str)] {
        if matches!(self, Self::LacksCheckQuorum) { &[("check_quorum", "not written yet")] } else { &[] }
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        RaftSoftware.classify(kind, payload)
    }

    fn binds(&self, kind: u8) -> bool {
        RaftSoftware.binds(kind)
    }

    fn content(&self, kind: u8, payload: &[u8]) -> Option<Content> {
        RaftSoftware.content(kind, payload)
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        RaftSoftware.kind_name(kind)
    }

    fn offers(&self) -> &[&'static str] {
        if *self == Self::ClaimsNothing { &[] } else { &["AddVoter, Demote, SetVoters"] }
    }
}

struct Node {
    id: NodeId,
    raft: Box<dyn Replica>,
    negligent: Negligent,
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        match (self.negligent, input) {
            (Negligent::RefusesChanges, Input::ChangeMembership(_))
            | (Negligent::RefusesTransfers, Input::Transfer { .. }) => input.refuse(None, out),
            (Negligent::DropsChanges, Input::ChangeMembership(_)) => {}
            (Negligent::FloodsLater, _) if now.nanos() < CALM_BEGINNING.nanos() => {
                self.raft.step(now, input, out)
            }
            (Negligent::Floods | Negligent::FloodsLater, Input::Receive { from, kind, payload }) => {
                let payload = out.bytes(payload);
                out.push(Effect::Send { to: from, kind, payload, after: None });
                out.push(Effect::Send { to: from, kind, payload, after: None });
            }
            (Negligent::DropsEntries, Input::Receive { kind, .. })
                if self.id == NodeId(3) && RaftSoftware.kind_name(kind) == "AppendEntries" => {}
            (Negligent::Dawdles | Negligent::DawdlesLater, Input::Receive { .. }) => {
                static MESSAGES: AtomicU64 = AtomicU64::new(0);
                if self.negligent == Negligent::Dawdles || MESSAGES.fetch_add(1, Ordering::Relaxed) > 100_000
                {
                    std::thread::sleep(std::time::Duration::from_millis(200));
                }
                self.raft.step(now, input, out);
            }
            (Negligent::Hangs, Input::Propose { .. }) => loop {
                std::thread::park();
            },
            _ => self.raft.step(now, input, out),
        }
    }

    fn words_drawn(&self) -> u64 {
        self.raft.words_drawn()
    }
}

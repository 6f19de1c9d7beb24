//! What can happen in a run at all.

use squall_core::plan::{Action, Clients, Event, Integrity, Plan};
use squall_core::replica::ReadBy;
use squall_core::rng::Rate;

/// Whether this event can happen in some run of a plan, as far as that is known before the run.
pub fn is_possible(event: Event, plan: &Plan) -> bool {
    impossible(event, plan).is_none()
}

/// Why this can never happen in a run of the plan, and how it could.
#[expect(clippy::too_many_lines, reason = "a table: one row for each kind of event")]
pub(super) fn impossible(event: Event, plan: &Plan) -> Option<(&'static str, &'static str)> {
    let (cluster, raft, clients) = (&plan.cluster, &plan.cluster.raft, plan.clients.as_ref());
    let some = |is_it: fn(&Action) -> bool| plan.actions().any(is_it);
    let unless = |is_possible: bool, why, help| (!is_possible).then_some((why, help));
    let has = |is_it: fn(&Clients) -> bool| clients.is_some_and(is_it);
    let load =
        unless(clients.is_some(), "there are no clients", "add a load, for example `clients: (count: 4)`");
    let others = unless(cluster.nodes() > 1, "a single node sends no messages", "ask for more `voters`");
    let group_reads = plan.groups().iter().filter_map(|it| it.mix).any(|mix| mix.get > 0);
    let reads = load.or(unless(
        has(|it| it.mix.get > 0) || group_reads,
        "clients read nothing",
        "give `get` a weight in `mix`",
    ));
    let asks = matches!(raft.reads.by, ReadBy::Index | ReadBy::Lease);
    match event {
        Event::Candidacy
        | Event::LeaderElected
        | Event::LeaderDeposed
        | Event::EntryTruncated
        | Event::AccessDenied
        | Event::NodeStopped => None,
        Event::PreCandidacy => unless(
            plan.all_options().any(|it| it.pre_vote),
            "nodes don't ask for pre-votes",
            "switch them on: `cluster: (raft: (pre_vote: true))`",
        ),
        Event::LeaderSteppedDown => unless(
            plan.all_options().any(|it| it.check_quorum)
                || some(|it| {
                    matches!(
                        it,
                        Action::Remove(_)
                            | Action::Replace { .. }
                            | Action::Demote(_)
                            | Action::SetVoters(_)
                            | Action::StepDown(_)
                    )
                }),
            "leaders don't check their quorum",
            "let them: `cluster: (raft: (check_quorum: true))`",
        ),
        Event::TransferBegun | Event::TransferAsked | Event::TransferAborted | Event::TransferRefused => {
            unless(
                plan.actions().any(|it| it.transfers() || plan.resigns_by_transfer(it.kind())),
                "nobody asks for a transfer",
                "add a `Transfer` to `faults` or `storm`",
            )
        }
        Event::MembersChanged if some(|it| matches!(it, Action::ForceVoters(_))) => None,
        Event::MembersChanged
        | Event::ChangeBegun
        | Event::LearnerCaughtUp
        | Event::ChangeDone
        | Event::ChangeAborted
        | Event::ChangeRefused => unless(
            some(Action::changes_members),
            "nobody changes the members",
            "add a change to `faults`, for example `Remove(Node(1))`",
        ),
        Event::SnapshotTaken | Event::SnapshotInstalled | Event::SnapshotSent => unless(
            plan.takes_snapshots(),
            "nodes take no snapshots",
            "let them take some, for example `raft: (snapshot_every: 1000000)`",
        ),
        Event::RepeatAnswered | Event::SessionExpired => load.or(unless(
            has(|it| it.sessions.is_some()),
            "clients open no sessions",
            "write `sessions: true` in `clients`",
        )),
        Event::LeaseRead => reads.or(unless(
            raft.reads.by == ReadBy::Lease,
            "leaders hold no leases",
            "let them: `raft: (sticky: true, read: Lease)`",
        )),
        Event::LocalRead => reads.or(unless(
            raft.reads.by == ReadBy::Local || plan.has_local_readers(),
            "nodes ask before they answer reads",
            "write `raft: (read: Local)`",
        )),
        Event::FollowerRead => reads.or(unless(
            asks && raft.reads.at_followers,
            "followers answer no reads",
            "let them: `raft: (read: Index, follower_reads: true)`",
        )),
        Event::IndexRead | Event::ReadRound => {
            reads.or(unless(asks, "leaders ask nobody about reads", "write `raft: (read: Index)`"))
        }
        Event::RequestRefused if some(|it| matches!(it, Action::Flood { .. })) => None,
        Event::OperationDone | Event::OperationUnknown | Event::RequestRefused | Event::ReplyLate => load,
        Event::RequestPutOff => load.or(unless(
            plan.all_options().any(|it| it.flow.max_uncommitted_bytes.is_some())
                || some(|it| it.transfers() || it.kind().refuses_commands()),
            "leaders accept every request",
            "limit what they accept, for example `raft: (max_uncommitted_bytes: 1000000)`",
        )),
        Event::RetryBudgetSpent => load.or(unless(
            has(|it| it.backoff.budget.is_some()),
            "clients may retry without end",
            "give them a budget: `clients: (backoff: (budget: ()))`",
        )),
        Event::FrameShed if plan.cluster.rpc.send_queue.is_some() => None,
        Event::BreakerOpened | Event::ProbeFailed | Event::ProbeSucceeded | Event::FrameShed => unless(
            cluster.rpc.breaker.is_some() || has(|it| it.breaker.is_some()),
            "there are no circuit breakers",
            "add some: `clients: (breaker: ())`",
        ),
        Event::InboxOverflowed => unless(
            plan.machines().any(|machine| machine.has_inbox()),
            "messages cost nothing, so none waits in an inbox",
            "let them cost something, for example `cluster: (host: (cost_per_frame: \"20us\"))`",
        ),
        Event::TornTailCut if plan.cluster.disk.refuse_torn_tail => Some((
            "nodes don't start with a torn write",
            "expect `NodeStopped`, or remove `refuse_torn_tail`",
        )),
        Event::TornTailCut if plan.cluster.disk.torn_when_full => None,
        Event::TornTailCut => unless(
            plan.machines().any(|machine| machine.torn != Rate::ZERO),
            "crashes leave no torn writes",
            "let them: `cluster: (disk: (torn: 0.5))`",
        ),
        Event::NodeCrashed | Event::NodeRestarted => unless(
            some(|it| it.kind().ends_processes()),
            "no fault takes a node down",
            "add a `Crash` to `faults` or `storm`",
        ),
        Event::NodeBlank => unless(
            some(|it| matches!(it, Action::Wipe(_))),
            "no fault wipes a disk",
            "add a `Wipe` to `faults` or `storm`",
        ),
        Event::DiskFilled => unless(
            some(|it| matches!(it, Action::DiskFull(_))),
            "no disk fills up",
            "add a `DiskFull` to `faults` or `storm`",
        ),
        Event::FaultSkipped => unless(
            plan.actions().next().is_some(),
            "there are no faults",
            "add some, for example `faults: [(at: \"5s\", do: Crash(Leader))]`",
        ),
        Event::FrameLost | Event::CallFailed => others,
        Event::FrameDuplicated => {
            let mut links = plan.network.links.iter().map(|(.., link)| link).chain([&plan.network.default]);
            let is_possible = links.any(|link| link.duplicate != Rate::ZERO)
                || some(|it| matches!(it, Action::Duplicate { .. }));
            let help = "give links a rate, for example `network: (default: (duplicate: 0.01))`";
            others.or(unless(is_possible, "no link duplicates messages", help))
        }
        Event::FrameCorrupted => unless(
            some(|it| matches!(it, Action::Corrupt { .. })),
            "nothing changes messages",
            "add a fault that does it, for example `Corrupt(links: All, rate: 0.01, kind: BitFlip(1, 8))`",
        ),
        Event::FrameMisdirected => unless(
            some(|it| matches!(it, Action::Misdirect { .. })),
            "nothing misdirects messages",
            "add a fault that does it, for example `Misdirect(links: All, rate: 0.01)`",
        ),
        Event::FrameReplayed => unless(
            some(|it| matches!(it, Action::Replay { .. })),
            "nothing replays messages",
            "add a fault that does it, for example `Replay(links: All, rate: 0.1)`",
        ),
        Event::FrameDelayed => unless(
            some(|it| matches!(it, Action::Delay { .. })),
            "nothing delays messages",
            "add a fault that does it, for example `Delay(links: All, by: Constant(\"20ms\"))`",
        ),
        Event::FrameForged => unless(
            some(|it| matches!(it, Action::Forge { .. })),
            "no stranger sends messages",
            "add a fault that does it, for example `Forge(to: All, rate: 20.0)`",
        ),
        Event::FrameBelieved => unless(
            some(|it| it.kind().falsifies_messages()),
            "no message is changed or forged",
            "add a `Corrupt` or a `Forge` to `faults` or `storm`",
        ),
        Event::ClusterWrong => unless(
            clients.is_some()
                && cluster.integrity == Integrity::Unchecked
                && some(|it| matches!(it, Action::Corrupt { clients: true, .. })),
            "clients only hear from their own cluster",
            "change their messages: `integrity: Unchecked`, and a `Corrupt(.., clients: true)` in `faults`",
        ),
        // A stranger's messages are rejected even where nobody else sends any, and those of clients if they
        // are changed.
        Event::FrameRejected
        | Event::LengthWrong
        | Event::ChecksumWrong
        | Event::MagicWrong
        | Event::AddressWrong
        | Event::MessageUndecodable
        | Event::IndexesWrong
        | Event::EntriesWrong
        | Event::TermImpossible
        | Event::FrameTooLong => others.filter(|_| {
            !some(|it| matches!(it, Action::Forge { .. } | Action::Corrupt { clients: true, .. }))
        }),
    }
}

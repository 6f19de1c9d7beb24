//! Decodes the effects that a guest returns. The bytes may be anything.

use crate::file_system::FileSystem;
use crate::work_budget::Budget;
use squall_core::ids::{Index, NodeId, RequestId, Term, WriteId};
use squall_core::replica::{
    Abort, Bytes, Change, ChangeStep, Effect, EffectCheck, Effects, HardState, Members, Membership, NoChange,
    NoTransfer, ReadRight, Refusal, Role, Status, Topic, TransferStep, VoteRefusal, Voters, Write,
};
use squall_core::time::LocalTime;

/// The number that stands for none.
const NONE: u64 = u64::MAX;

/// The server says that it can't start from what its disk holds.
const FAILED: u8 = 17;

/// A leader asks whether it still leads.
const READ_ROUND: u8 = 18;

/// The next call of `fd_sync` in this step takes its place among the writes.
const SYNC: u8 = 19;

/// Bytes that replace those of the last save.
const SAVE: u8 = 20;

/// Notes: one of the guest's own rules held or was broken, and a text for observers.
const HELD: u8 = 21;
const BROKEN: u8 = 22;
const REMARK: u8 = 23;

/// Notes for the checkers: a leader's match index for a follower, and a follower's acknowledgement.
const MATCHED: u8 = 24;
const ACKNOWLEDGES: u8 = 25;

/// The software does something that its adapter can't simulate.
const UNSUPPORTED: u8 = 26;

/// Where a guest keeps bytes of its own.
pub(super) struct Storage<'a> {
    pub(super) files: Option<&'a mut FileSystem>,
    /// Whether it has asked for one save.
    pub(super) saves: bool,
}

/// Why a guest's output can't be carried out.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Wrong {
    /// It can't start, for this reason.
    Unrecoverable(String),
    /// It has trapped, or exceeded a limit. That is a finding.
    Failed(String),
    /// No host could carry the output out. That is its adapter's mistake.
    Impossible(String),
    /// The software does this, which is not simulated. That is nobody's mistake.
    Unsupported(String),
}

impl From<String> for Wrong {
    fn from(what: String) -> Self {
        Self::Failed(what)
    }
}

/// The bytes that are still to be read.
struct Reader<'a>(&'a [u8]);

type Read<T> = Result<T, Wrong>;

impl<'a> Reader<'a> {
    fn take(&mut self, count: usize) -> Read<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(count).ok_or_else(|| {
            Wrong::Impossible("what it wants done ends in the middle; is it made with the package of this version of Squall?".into())
        })?;
        self.0 = rest;
        Ok(taken)
    }

    fn array<const N: usize>(&mut self) -> Read<[u8; N]> {
        Ok(*self.take(N)?.first_chunk().expect("so many were taken"))
    }

    fn u8(&mut self) -> Read<u8> {
        Ok(self.array::<1>()?[0])
    }

    fn u32(&mut self) -> Read<u32> {
        self.array().map(u32::from_le_bytes)
    }

    fn u64(&mut self) -> Read<u64> {
        self.array().map(u64::from_le_bytes)
    }

    fn index(&mut self) -> Read<Index> {
        self.u64().map(Index)
    }

    /// The index of a snapshot, which leaves room for the entries after it.
    fn snapshot_index(&mut self) -> Read<Index> {
        let index = self.index()?;
        if index.0 > u64::MAX - (1 << 32) {
            return Err(Wrong::Impossible(format!(
                "it has a snapshot at entry {index}, which no log can reach"
            )));
        }
        Ok(index)
    }

    fn data(&mut self) -> Read<&'a [u8]> {
        let length = self.u32()?;
        self.take(length as usize)
    }

    fn node(&mut self) -> Read<Option<NodeId>> {
        match self.u32()? {
            0 => Ok(None),
            id @ 1..=255 => Ok(Some(NodeId(id))),
            id => Err(Wrong::Impossible(format!(
                "it speaks of node {id}, and nodes have numbers from 1 to 255"
            ))),
        }
    }

    fn somebody(&mut self) -> Read<NodeId> {
        self.node()?.ok_or_else(|| Wrong::Impossible("it speaks of node 0, and nodes count from 1".into()))
    }

    /// Reads a number, and returns the choice at that place.
    fn one_of<T: Copy>(&mut self, all: &[T]) -> Read<T> {
        let number = self.u8()?;
        let unknown = || Wrong::Impossible(format!("it says {number} where there are {} choices", all.len()));
        all.get(usize::from(number)).copied().ok_or_else(unknown)
    }
}

/// Reads what a step returned.
///
/// # Errors
/// What is wrong with it.
pub(super) fn output(
    bytes: &[u8],
    (check, written, budget): (&mut EffectCheck, &mut WriteId, &mut Budget),
    Storage { mut files, saves }: Storage<'_>,
    out: &mut Effects,
) -> Read<()> {
    budget.pay_for_bytes(bytes.len() as u64)?;
    let mut from = Reader(bytes);
    let deadline = from.u64()?;
    out.deadline = (deadline != NONE).then(|| LocalTime::from_nanos(deadline));
    out.status = Status {
        role: from.one_of(&[Role::Follower, Role::PreCandidate, Role::Candidate, Role::Leader])?,
        term: Term(from.u64()?),
        leader: from.node()?,
        last: from.index()?,
        commit: from.index()?,
    };
    let commit = from.u64()?;
    if commit != NONE {
        out.keep_commit(Index(commit));
    }
    let (mut last_sent, mut awaited) = (None, WriteId::ZERO);
    while !from.0.is_empty() {
        let effect = match from.u8()? {
            1 => send(&mut from, &mut last_sent, out)?,
            tag @ HELD..=ACKNOWLEDGES => {
                budget.pay_for_note()?;
                note(tag, &mut from, out)?;
                continue;
            }
            SAVE if !saves => {
                let why = "it saves, but has not declared that; in Go, set `Traits.Saves`";
                return Err(Wrong::Impossible(why.into()));
            }
            tag @ (2..=6 | SYNC | SAVE) => {
                let write = write(tag, &mut from, files.as_deref_mut(), out)?;
                *written = written.next();
                Effect::Persist { id: *written, write }
            }
            tag => other(tag, &mut from, out)?,
        };
        if let Effect::Send { after: Some(after), .. } = effect {
            awaited = awaited.max(after);
        }
        check.follow(&effect, out).map_err(Wrong::Impossible)?;
        budget.pay_for_effect(&effect, out, check)?;
        out.push(effect);
    }
    if awaited > *written {
        let (awaited, written) = (awaited.0, written.0);
        let why = format!("a message waits for write {awaited}, and it has made {written} writes");
        return Err(Wrong::Impossible(why));
    }
    if files.is_some_and(|files| files.has_writes()) {
        return Err(Wrong::Impossible(
            "it synced a file without reporting the write; in Go, build without `-ldflags=-s`".into(),
        ));
    }
    Ok(())
}

fn note(tag: u8, from: &mut Reader<'_>, out: &mut Effects) -> Read<()> {
    let (topic, text) = match tag {
        HELD => (Topic::Held(from.u8()?), &[][..]),
        BROKEN => (Topic::Broken(from.u8()?), from.data()?),
        MATCHED => (Topic::Matched { follower: from.somebody()?, index: Index(from.u64()?) }, &[][..]),
        ACKNOWLEDGES => {
            (Topic::Acknowledges { index: Index(from.u64()?), after: WriteId(from.u64()?) }, &[][..])
        }
        REMARK => (Topic::Remark, from.data()?),
        _ => unreachable!("the caller has matched the tag"),
    };
    out.note(topic, text);
    Ok(())
}

/// A message; its payload is that of the last one if they are the same.
fn send(from: &mut Reader<'_>, last: &mut Option<(u8, Bytes)>, out: &mut Effects) -> Read<Effect> {
    let (to, kind, after) = (from.somebody()?, from.u8()?, from.u64()?);
    let data = from.data()?;
    let payload = match *last {
        Some((of, payload)) if of == kind && out.get(payload) == data => payload,
        _ => out.bytes(data),
    };
    *last = Some((kind, payload));
    Ok(Effect::Send { to, kind, payload, after: (after > 0).then_some(WriteId(after)) })
}

fn write(tag: u8, from: &mut Reader<'_>, files: Option<&mut FileSystem>, out: &mut Effects) -> Read<Write> {
    Ok(match tag {
        2 => Write::HardState(HardState { term: Term(from.u64()?), vote: from.node()? }),
        3 => {
            let (first, entries) = (from.index()?, from.data()?);
            Write::Append { first, entries: out.bytes(entries) }
        }
        4 => Write::TruncateFrom(from.index()?),
        5 => {
            let (index, term) = (from.snapshot_index()?, Term(from.u64()?));
            let (membership, data) = (from.data()?, from.data()?);
            if Membership::decode(membership).is_none() {
                return Err(Wrong::Impossible("the members of its snapshot are none".into()));
            }
            Write::Snapshot { index, term, membership: out.bytes(membership), data: out.bytes(data) }
        }
        SAVE => Write::Files(out.bytes(from.data()?)),
        SYNC => {
            let synced = files.and_then(FileSystem::take_write);
            let not_made = || Wrong::Impossible("it reports a sync that it has not made".into());
            Write::Files(out.bytes(&synced.ok_or_else(not_made)?))
        }
        _ => Write::CompactTo(from.index()?),
    })
}

fn other(tag: u8, from: &mut Reader<'_>, out: &mut Effects) -> Read<Effect> {
    Ok(match tag {
        7 => {
            let (first, entries) = (from.index()?, from.data()?);
            Effect::Apply { first, entries: out.bytes(entries) }
        }
        8 => Effect::Accepted {
            request: RequestId(from.u64()?),
            index: from.index()?,
            term: Term(from.u64()?),
        },
        9 => {
            let (request, hint) = (RequestId(from.u64()?), from.node()?);
            let reason = from.one_of(&[Refusal::NotLeader { hint }, Refusal::Busy])?;
            Effect::Refuse { request, reason }
        }
        10 => {
            let rights = [ReadRight::Index, ReadRight::Lease, ReadRight::Follower, ReadRight::Local];
            let (request, at) = (RequestId(from.u64()?), from.index()?);
            Effect::Serve { request, at, right: from.one_of(&rights)? }
        }
        11 => Effect::TakeSnapshot { at: from.index()? },
        12 => {
            let (index, term, data) = (from.snapshot_index()?, Term(from.u64()?), from.data()?);
            Effect::RestoreSnapshot { index, term, data: out.bytes(data) }
        }
        13 => Effect::Transfer { to: from.somebody()?, step: transfer_step(from)? },
        14 => Effect::Change { change: change(from)?, step: change_step(from)? },
        15 => {
            let (index, members) = (from.index()?, from.data()?);
            if Members::decode(members).is_none() {
                return Err(Wrong::Impossible("the members that it names are none".into()));
            }
            Effect::Membership { index, members: out.bytes(members) }
        }
        16 => {
            let why = [
                VoteRefusal::TermPast,
                VoteRefusal::Voted,
                VoteRefusal::LogBehind,
                VoteRefusal::Outranked,
                VoteRefusal::LeaderCurrent,
            ];
            let (candidate, pre_vote) = (from.somebody()?, from.one_of(&[false, true])?);
            Effect::VoteRefused { candidate, pre_vote, why: from.one_of(&why)? }
        }
        READ_ROUND => Effect::ReadRound { round: from.u64()?, reads: from.u32()? },
        UNSUPPORTED => return Err(Wrong::Unsupported(String::from_utf8_lossy(from.data()?).into_owned())),
        FAILED => return Err(Wrong::Unrecoverable(String::from_utf8_lossy(from.data()?).into_owned())),
        tag => {
            return Err(Wrong::Impossible(format!(
                "it wants something done that has the number {tag}, which nothing has"
            )));
        }
    })
}

fn transfer_step(from: &mut Reader<'_>) -> Read<TransferStep> {
    from.one_of(&[
        TransferStep::Begun,
        TransferStep::Asked,
        TransferStep::Asked,
        TransferStep::Aborted,
        TransferStep::Refused(NoTransfer::NotLeader),
        TransferStep::Refused(NoTransfer::HandingOver),
    ])
}

fn change(from: &mut Reader<'_>) -> Read<Change> {
    let which = from.u8()?;
    if which == 6 {
        let bits = from.u64()?;
        let nodes = (1..=Voters::LAST.0).filter(|node| bits >> node & 1 == 1).map(NodeId).collect();
        return Ok(Change::SetVoters(Voters::new(nodes).expect("no node is above the last")));
    }
    let (node, new) = (from.somebody()?, from.node()?);
    match (which, new) {
        (0, _) => Ok(Change::AddLearner(node)),
        (1, _) => Ok(Change::Promote(node)),
        (2, _) => Ok(Change::Remove(node)),
        (3, Some(new)) => Ok(Change::Replace { old: node, new }),
        (4, _) => Ok(Change::AddVoter(node)),
        (5, _) => Ok(Change::Demote(node)),
        _ => Err(Wrong::Impossible("it speaks of a change that there is not".into())),
    }
}

fn change_step(from: &mut Reader<'_>) -> Read<ChangeStep> {
    from.one_of(&[
        ChangeStep::Begun,
        ChangeStep::Begun,
        ChangeStep::Done,
        ChangeStep::Aborted(Abort::Deposed),
        ChangeStep::Refused(NoChange::NotLeader),
        ChangeStep::Refused(NoChange::AnotherOpen),
        ChangeStep::CaughtUp { rounds: 1 },
    ])
}

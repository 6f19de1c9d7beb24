//! The course's demands that are not Raft's: on RPCs, elections, indexes and the size of the state.
//!
//! A solution can miss them and still be a correct Raft. So they don't end the test, which goes on to look
//! for broken rules. Each figure is that of the course's test that is named with it.
//!
//! The demands are judged in *drills*: runs without faults that give commands at fixed times. In these the
//! harness reports *counts*: the index that `Start` returns, the commands in each RPC, and the saved bytes.

use super::drills::{AT_ONCE, COMMANDS_AT_ONCE, COMMANDS_IN_TURN, Drill, IDLE, IN_TURN};
use super::event::{Count, Event, Kind};
use super::run::Run;
use super::solution::Year;
use super::text::seconds;
use squall_core::ids::NodeSet;
use squall_core::time::{Duration, Time};
use std::collections::BTreeMap;
use std::ops::Range;

/// The course's tester looks for a leader this often.
const BETWEEN_LOOKS: Duration = Duration::from_millis(500);

/// The most RPCs that three servers may send: for the first election, for a burst of commands, and in an idle
/// second.
const RPCS_TO_ELECT: usize = 30;
const RPCS_FOR_BURST: usize = 42;
const RPCS_WHEN_IDLE: usize = 60;

/// More RPCs in a second than the commands of any drill call for.
const RPCS_OF_FLOOD: usize = 500;

/// Ten commands of 5,000 bytes may take 200,000 bytes, with all else that RPCs have.
const COMMANDS_SENT: u64 = 39;

/// How long the tester waits for a command that it does not repeat.
const PROMPTLY: Duration = Duration::from_secs(2);

/// One needless election may be bad luck. More make the course's tests fail regularly.
const NEEDLESS_ELECTIONS: usize = 1;

/// The course allows 2,000 bytes. Squall's `labgob` may take half as many again for the same state.
const STATE_BYTES: u64 = 3_000;

/// A demand of the course that a solution has missed.
#[derive(Clone, Debug)]
pub(super) struct Missed {
    pub(super) title: &'static str,
    /// The course's test that has it.
    pub(super) test: &'static str,
    /// What happened, and what is demanded.
    pub(super) text: String,
    /// When it was missed. Its page ends there.
    pub(super) time: Time,
    /// The code that has to do with it, if that is known.
    pub(super) place: Option<String>,
}

/// The RPCs of one second, if they are far too many.
pub(super) struct Flood {
    pub(super) rpcs: usize,
    /// The code that has sent most of them.
    pub(super) place: String,
}

/// The demands that a solution has missed in this run of a drill. Each check that is called here returns
/// `None` if its demand is met.
pub(super) fn missed(drill: Drill, run: &Run, year: Year) -> Vec<Missed> {
    let elections: Vec<&Event> = run.events.iter().filter(|event| event.kind == Kind::Leader).collect();
    let has_commands = run.script.clients.is_some();

    let all = match (drill, &elections[..]) {
        (Drill::LongLog, _) => vec![state_too_large(run)],
        // The figures for commands hold only while the first leader stays.
        (Drill::Counted, [first]) if has_commands => vec![
            too_many_to_elect(run, first),
            first_index(run),
            too_slow(run),
            sent_too_often(run).filter(|_| year.limits_bytes()),
            too_many_for_burst(run),
            too_many_when_idle(run),
        ],
        (Drill::Counted, [first, ..]) if !has_commands => {
            vec![needless_elections(run, &elections), term_zero(first).filter(|_| year.limits_bytes())]
        }
        _ => Vec::new(),
    };
    all.into_iter().flatten().collect()
}

/// The demand that the first leader stays. `elections` are the events in which servers became leaders.
fn needless_elections(run: &Run, elections: &[&Event]) -> Option<Missed> {
    let last = elections.last()?;
    let needless = elections.len() - 1;

    // The code to look at is that which began the last election.
    let is_campaign =
        |event: &&Event| event.kind == Kind::Vote && event.node == last.node && event.term == last.term;

    (needless > NEEDLESS_ELECTIONS).then(|| Missed {
        title: "needless elections",
        time: last.time,
        test: "Count",
        text: format!(
            "Without any fault there were {needless} further elections by {}. A leader has to stay in \
             office: its heartbeats must reach each follower before that follower's election timeout. \
             `InitialElection` only warns of that, but later tests give up if the term keeps changing.",
            seconds(last.time)
        ),
        place: run.events.iter().find(is_campaign).and_then(Event::place),
    })
}

/// The demand that the first election is for a term above 0.
fn term_zero(first: &Event) -> Option<Missed> {
    (first.term == 0).then(|| Missed {
        title: "a leader in term 0",
        time: first.time,
        test: "InitialElection",
        text: "The first leader has term 0. A candidate increments its term, so the first is 1.".into(),
        place: first.place(),
    })
}

/// The demand on the RPCs up to this first election.
fn too_many_to_elect(run: &Run, election: &Event) -> Option<Missed> {
    // The tester counts RPCs until it sees the leader: up to 1 s for an election at 0.7 s.
    let looks = election.time.nanos().div_ceil(BETWEEN_LOOKS.nanos());
    let seen = Time::ZERO + BETWEEN_LOOKS.saturating_mul(looks);

    let requests = requests(run, Time::ZERO..seen);
    (requests.len() > RPCS_TO_ELECT).then(|| Missed {
        title: "too many RPCs for an election",
        time: seen,
        test: "Count",
        text: format!(
            "Three servers sent {} RPCs by {}, when the tester sees the first leader. At most \
             {RPCS_TO_ELECT} are allowed.",
            requests.len(),
            seconds(seen)
        ),
        place: usual_place(&requests),
    })
}

/// The demand that the first command gets index 1.
fn first_index(run: &Run) -> Option<Missed> {
    let start = counts(run, Count::Started).next()?;
    let index = start.number();
    (index != 1).then(|| Missed {
        title: "wrong first index",
        time: start.time,
        test: "BasicAgree",
        text: format!(
            "The first command got index {index}. The tester expects index 1, so a leader must add no \
             entries of its own."
        ),
        place: start.place(),
    })
}

/// The demand that all servers apply each command promptly.
fn too_slow(run: &Run) -> Option<Missed> {
    let is_late = |start: &&Event| agreed_at(run, start.number()).is_none_or(|at| at > start.time + PROMPTLY);
    let start = counts(run, Count::Started).find(is_late)?;
    let index = start.number();
    let deadline = start.time + PROMPTLY;

    let mut text = format!(
        "Without any fault, index {index} was started at {}, and not applied by all servers within \
         {PROMPTLY}.",
        seconds(start.time)
    );

    // If the entry has reached all logs, the code that sends it has done its part.
    let place = if is_in_all_logs(run, index, deadline) {
        text += " All had it in their logs by then, so look at the code that commits and applies.";
        let is_late_commit =
            |event: &&Event| event.kind == Kind::Commit && event.is_about(index) && event.time >= deadline;
        run.events.iter().find(is_late_commit).and_then(Event::place)
    } else {
        usual_place(&requests(run, start.time..deadline))
    };

    Some(Missed { title: "slow agreement", time: deadline, test: "BasicAgree", text, place })
}

/// Whether each server has changed its log at this index before the deadline.
fn is_in_all_logs(run: &Run, index: u64, deadline: Time) -> bool {
    let mut holders = NodeSet::default();
    for event in &run.events {
        if event.kind == Kind::Log && event.is_about(index) && event.time < deadline {
            holders.insert(event.node);
        }
    }
    holders.len() == run.script.cluster.voters
}

/// The demand on the bytes of RPCs, as a limit on the commands that they carry.
fn sent_too_often(run: &Run) -> Option<Missed> {
    // Heartbeats carry no commands, so their code is not to blame.
    let mut requests = requests(run, IN_TURN);
    requests.retain(|request| request.number() > 0);

    let sent: u64 = requests.iter().map(|request| request.number()).sum();
    (sent > COMMANDS_SENT).then(|| Missed {
        title: "too many bytes in RPCs",
        time: IN_TURN.end,
        test: "RPCBytes",
        text: format!(
            "For {COMMANDS_IN_TURN} commands and two followers, the RPCs carried {sent} commands. At most \
             {COMMANDS_SENT} are allowed: a follower should get each about once."
        ),
        place: usual_place(&requests),
    })
}

/// The demand on the RPCs for commands that are started at once.
fn too_many_for_burst(run: &Run) -> Option<Missed> {
    // The burst has the last commands of the drill.
    let last_index = counts(run, Count::Started).last()?.number();
    let agreed = agreed_at(run, last_index)?;

    let requests = requests(run, AT_ONCE..agreed);
    (requests.len() > RPCS_FOR_BURST).then(|| Missed {
        title: "too many RPCs for agreement",
        time: agreed,
        test: "Count",
        text: format!(
            "Three servers took {} RPCs to agree on {COMMANDS_AT_ONCE} commands that were started at once. \
             At most {RPCS_FOR_BURST} are allowed.",
            requests.len()
        ),
        place: usual_place(&requests),
    })
}

/// The demand on the RPCs in a second without commands.
fn too_many_when_idle(run: &Run) -> Option<Missed> {
    let requests = requests(run, IDLE);
    (requests.len() > RPCS_WHEN_IDLE).then(|| Missed {
        title: "too many RPCs when idle",
        time: IDLE.end,
        test: "Count",
        text: format!(
            "Three idle servers sent {} RPCs in a second. At most {RPCS_WHEN_IDLE} are allowed.",
            requests.len()
        ),
        place: usual_place(&requests),
    })
}

/// The demand that snapshots keep the saved state small.
fn state_too_large(run: &Run) -> Option<Missed> {
    let saved = counts(run, Count::Saved).last()?;
    (saved.number() > STATE_BYTES).then(|| Missed {
        title: "saved state too large",
        time: saved.time,
        test: "SnapshotBasic",
        text: format!(
            "With a snapshot after every ten entries, the saved state has grown to {} bytes. It has to stay \
             below 2,000, so it must not keep the entries that a snapshot covers.",
            saved.number()
        ),
        place: saved.place(),
    })
}

/// The flood of RPCs in the second up to this time, if there is one. Only drills count RPCs.
pub(super) fn flood_before(run: &Run, end: Time) -> Option<Flood> {
    let start = Time::from_nanos(end.nanos().saturating_sub(Duration::from_secs(1).nanos()));
    let requests = requests(run, start..end);
    if requests.len() < RPCS_OF_FLOOD {
        return None;
    }
    Some(Flood { rpcs: requests.len(), place: usual_place(&requests)? })
}

/// The RPCs that were sent in this span. `number()` of each is the number of commands that it carries.
fn requests(run: &Run, span: Range<Time>) -> Vec<&Event> {
    counts(run, Count::Sent).filter(|request| span.contains(&request.time)).collect()
}

/// The code that has sent most of these requests.
fn usual_place(requests: &[&Event]) -> Option<String> {
    let mut uses: BTreeMap<String, usize> = BTreeMap::new();
    for place in requests.iter().filter_map(|request| request.place()) {
        *uses.entry(place).or_default() += 1;
    }
    uses.into_iter().max_by_key(|(_, uses)| *uses).map(|(place, _)| place)
}

/// When all servers had applied an index.
fn agreed_at(run: &Run, index: u64) -> Option<Time> {
    // The list begins with index 1.
    let position = index.checked_sub(1)?;
    run.agreed.get(position as usize).copied()
}

/// The numbers of one kind that the harness has reported.
fn counts(run: &Run, count: Count) -> impl Iterator<Item = &Event> {
    run.counts.iter().filter(move |event| event.kind == Kind::Count(count))
}

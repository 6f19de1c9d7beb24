//! The course's demands that are not Raft's: on RPCs, elections, indexes and the size of the state.
//!
//! A solution can miss them and still be a correct Raft. So they don't end the test, which goes on to look
//! for broken rules. Each figure is that of the course's test that is named with it.

use super::drills::{AT_ONCE, COMMANDS_AT_ONCE, COMMANDS_IN_TURN, Drill, IDLE, IN_TURN};
use super::event::{Count, Event, Kind};
use super::run::Run;
use super::solution::Year;
use super::text::seconds;
use squall::ids::NodeSet;
use squall::time::{Duration, Time};
use std::collections::BTreeMap;
use std::ops::Range;

/// The course's tester looks for a leader this often.
const BETWEEN_LOOKS: Duration = Duration::from_millis(500);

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

/// The demands that a solution has missed in this run of a drill.
pub(super) fn missed(drill: Drill, run: &Run, year: Year) -> Vec<Missed> {
    let elections: Vec<&Event> = run.events.iter().filter(|event| event.kind == Kind::Leader).collect();
    let has_commands = run.script.clients.is_some();

    let all = match (drill, &elections[..]) {
        (Drill::LongLog, _) => vec![state_too_large(run)],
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

fn needless_elections(run: &Run, elections: &[&Event]) -> Option<Missed> {
    let (needless, last) = (elections.len() - 1, elections.last()?);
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

fn term_zero(first: &Event) -> Option<Missed> {
    (first.term == 0).then(|| Missed {
        title: "a leader in term 0",
        time: first.time,
        test: "InitialElection",
        text: "The first leader has term 0. A candidate increments its term, so the first is 1.".into(),
        place: first.place(),
    })
}

fn too_many_to_elect(run: &Run, election: &Event) -> Option<Missed> {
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

fn too_slow(run: &Run) -> Option<Missed> {
    let is_late = |start: &&Event| agreed_at(run, start.number()).is_none_or(|at| at > start.time + PROMPTLY);
    let start = counts(run, Count::Started).find(is_late)?;
    let deadline = start.time + PROMPTLY;

    // If the entry has reached all logs, the code that sends it has done its part.
    let events = || run.events.iter().filter(|event| event.is_about(start.number()));
    let stores = events().filter(|event| event.kind == Kind::Log && event.time < deadline);
    let is_stored = stores.map(|event| event.node).collect::<NodeSet>().len() == run.script.cluster.voters;
    let (hint, place) = if is_stored {
        let late_commit = events().find(|event| event.kind == Kind::Commit && event.time >= deadline);
        (
            " All had it in their logs by then, so look at the code that commits and applies.",
            late_commit.and_then(Event::place),
        )
    } else {
        ("", usual_place(&requests(run, start.time..deadline)))
    };

    Some(Missed {
        title: "slow agreement",
        time: deadline,
        test: "BasicAgree",
        text: format!(
            "Without any fault, index {} was started at {}, and not applied by all servers within {PROMPTLY}.{hint}",
            start.number(),
            seconds(start.time)
        ),
        place,
    })
}

fn sent_too_often(run: &Run) -> Option<Missed> {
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

fn too_many_for_burst(run: &Run) -> Option<Missed> {
    let last = counts(run, Count::Started).last()?.number();
    let agreed = agreed_at(run, last)?;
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

/// The number of RPCs in the second up to this time, and the code that has sent most; `None` unless they are
/// a flood. Only drills count them.
pub(super) fn flood_before(run: &Run, end: Time) -> Option<(usize, String)> {
    let start = Time::from_nanos(end.nanos().saturating_sub(Duration::from_secs(1).nanos()));
    let requests = requests(run, start..end);
    (requests.len() >= RPCS_OF_FLOOD).then_some(requests.len()).zip(usual_place(&requests))
}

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
    run.agreed.get(index.checked_sub(1)? as usize).copied()
}

/// The numbers of one kind that the harness has reported.
fn counts(run: &Run, count: Count) -> impl Iterator<Item = &Event> {
    run.counts.iter().filter(move |event| event.kind == Kind::Count(count))
}

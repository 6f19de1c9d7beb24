//! The plain parts of a cluster's diagnosis: its leaders, its members, and the notes on what limits it.

use super::downtime::Quorum;
use super::history::History;
use super::lives::{self, Life};
use super::office::{Office, USUAL_VOTERS};
use super::outages::{Gap, misses_leader};
use super::states::MOST_MEMBERS;
use super::{reigns, timers};
use crate::cause::Cause;
use crate::diagnosis::{Cluster, Member, Outage, Reign, System};
use crate::event::{Event, Fact, Id};
use crate::state::{State, StatePeriod};
use crate::text::listed;
use crate::time::{SECOND, Span, Time};
use squall_core::collections::SharedSort;
use std::ops::Range;

/// HashiCorp's programs give up a call to a peer after this time.
const CALL_TIMEOUT: Span = Span(10 * SECOND.0);

/// Maximum number of states of a member; the latest are kept.
const MOST_STATES: usize = 1_000;

/// The reigns, each until its outage begins. `outages` has one for each gap.
pub(super) fn leaders(
    history: &History,
    reigns: &[reigns::Reign],
    gaps: &[Gap<'_>],
    outages: &[Outage],
) -> Vec<Reign> {
    assert_eq!(gaps.len(), outages.len(), "each gap has its outage");

    let mut leaders = Vec::new();
    for (at, reign) in reigns.iter().enumerate() {
        // A reign without a gap after it lasts until the next reign, or until the logs end.
        let next = reigns.get(at + 1).map_or(history.end(), |next| next.from);
        let after = gaps.partition_point(|gap| gap.follows < Some(at));
        let has_gap = gaps.get(after).is_some_and(|gap| gap.follows == Some(at));
        let lost = if has_gap { outages[after].from } else { next };

        // The first leader may be named only when it is lost.
        let reigns::Reign { term, election_seen, .. } = *reign;
        let from = if at == 0 && !election_seen { reign.from.min(lost) } else { reign.from };
        let leader = history.name(reign.leader).to_owned();
        leaders.push(Reign { leader, term, from, election_seen, until: lost.max(from) });
    }
    leaders
}

/// The lengths of the stalls that cost no leader its office, the shortest first.
pub(super) fn survived_stalls(history: &History, office: &Office<'_>) -> Vec<Span> {
    let mut stalls = if history.system == System::Etcd {
        stalls_of_leaders(history, office)
    } else {
        // HashiCorp's leader logs only the stalls of its followers. The worst of those may lead next.
        let members = 0..history.members.len().min(MOST_MEMBERS);
        let of_each = members.map(|member| stalls_of_follower(history, office, member));
        of_each.max_by_key(Vec::len).unwrap_or_default()
    };
    stalls.sort_shared();
    stalls
}

/// The times for which a leader did not hear a member that was neither down nor cut off.
fn stalls_of_follower(history: &History, office: &Office<'_>, member: Id) -> Vec<Span> {
    let mut silences = Vec::new();
    for line in history.events.iter().filter(|line| line.is_about(member)) {
        if let Fact::Unheard(length) = line.fact {
            silences.push(line.time - length..line.time);
        }
    }

    // The leader repeats its line while one silence lasts.
    let mut stalls = Vec::new();
    for repeated in silences.chunk_by(|one, next| next.start < one.end - history.slack()) {
        let Range { start, end } = repeated[repeated.len() - 1];
        let until = end + CALL_TIMEOUT;
        let was_away =
            history.near(start, until).any(|line| line.is_about(member) && line.fact.is_failed_connection());
        if !was_away && until <= history.end() && !office.lacks_leader(start, end + history.timeout) {
            stalls.push(end - start);
        }
    }
    stalls
}

/// The lengths of the late heartbeats and slow syncs through which a leader of etcd stayed in office.
fn stalls_of_leaders(history: &History, office: &Office<'_>) -> Vec<Span> {
    let mut stalls = Vec::new();
    let mut last_end = Time::FIRST;
    for line in &history.events {
        let length = match line.fact {
            Fact::LateHeartbeat(late) => timers::stall_behind(history, late),
            Fact::SlowSync(took) if line.own == office.leader(line.time) => took,
            _ => continue,
        };

        // One stall leaves a line for each follower, and perhaps one for its sync.
        let is_new = line.time - length / 2 > last_end;

        // No timer rides out a longer stall. The others only lacked the quorum to elect a leader.
        let is_ridden_out = length < history.timeout * 2;
        if is_new && is_ridden_out && !office.lacks_leader(line.time - length, line.time) {
            stalls.push(length);
            last_end = line.time;
        }
    }
    stalls
}

/// The members, by their names.
pub(super) fn members(quorum: &Quorum<'_, '_>) -> Vec<Member> {
    let history = quorum.history;
    let mut members: Vec<Member> = (0..history.members.len())
        .filter(|number| !history.members[*number].may_be_another)
        .map(|number| member(quorum, number))
        .collect();
    members.sort_shared_by(|one, other| one.name.cmp(&other.name));
    members
}

fn member(quorum: &Quorum<'_, '_>, member: Id) -> Member {
    let Quorum { history, states, .. } = *quorum;
    let mut periods = Vec::new();
    for step in states.steps.get(member).into_iter().flatten() {
        periods.push(StatePeriod {
            state: step.state,
            from: step.from,
            exact: step.spell.is_none_or(|spell| spell.is_exact),
        });
    }
    periods.dedup_by_key(|period| period.state);
    periods.drain(..periods.len().saturating_sub(MOST_STATES));

    let mut syncs = Vec::new();
    for event in history.of(member, Time::FIRST) {
        if let Fact::SlowSync(took) = event.fact {
            syncs.push(took);
        }
    }

    let known = &history.members[member];
    Member {
        name: known.name.clone(),
        id: known.id.clone(),
        is_learner: quorum.is_learner(member),
        files: known.files.clone(),
        clock_ahead: known.clock_ahead,
        states: periods,
        starts: lives::find(history, member).iter().filter_map(Life::start).map(|start| start.time).collect(),
        slow_syncs: syncs.len(),
        slowest_sync: syncs.into_iter().max(),
    }
}

/// Adds the notes that bear on this cluster, and takes out the periods if there are no times to measure them
/// by.
pub(super) fn complete(history: &History, cluster: &mut Cluster) {
    let mut notes = history.notes.clone();
    if history.is_cut_short {
        notes.push(format!(
            "The logs have too many elections to judge at once, so the report begins at {} {}. Give the \
             earlier lines alone to see the rest.",
            history.period.0.day(),
            history.period.0.clock()
        ));
    }

    // A log may only seem to be missing as long as it is not clear who is who.
    notes.extend(unplaced_members(history).or_else(|| missing_logs(cluster)));

    for member in (0..history.members.len().min(MOST_MEMBERS)).filter(|member| history.is_stale(*member)) {
        let name = history.name(member);
        notes.push(format!("The log of {name} does not overlap the latest ones. Give logs of one period."));
    }

    let is_in_doubt = cluster.standing.can_write.is_none();
    if is_in_doubt {
        cluster.members.iter_mut().for_each(|member| doubt_waiting(history, member));
    }
    if is_in_doubt && cluster.findings.is_empty() {
        notes.extend(unfinished_starts(history));
    }

    let with_log = cluster.members.iter().filter(|member| !member.files.is_empty()).count();
    let is_minority = with_log * 2 < cluster.standing.voters.unwrap_or(USUAL_VOTERS);
    let lacks_new_leader = cluster.outages.iter().any(|outage| outage.new_leader.is_none());
    if is_in_doubt && is_minority && lacks_new_leader && history.has_times() {
        notes.push("These logs are of a minority. The other members may have had a leader all along.".into());
    }

    let has_full_queue = history.events.iter().any(|event| event.fact == Fact::WriteTimedOut);
    if has_full_queue && cluster.failed_writes.iter().any(|period| period.why.cause == Cause::Disk) {
        notes.push(
            "A hang of the leader's disk leaves no line unless it lasts 30 s, so there may have been more."
                .into(),
        );
    }

    if !history.has_times() {
        notes.push(
            "These lines have no times, so the report has no history. `journalctl -o short-iso-precise` and \
             `kubectl logs --timestamps` keep them."
                .into(),
        );
        cluster.outages.clear();
        cluster.campaigns_in_vain.clear();
        cluster.failed_writes.clear();
    }
    cluster.notes = notes;
}

/// Where it is open whether there is a leader, only a member's own last word shows that it has none.
fn doubt_waiting(history: &History, member: &mut Member) {
    let Some(number) = history.member(Some(&member.name)) else { return };
    let is_about_role = |line: &&Event| misses_leader(line) || line.fact == Fact::Follower(None);
    let last_word = history.of(number, Time::FIRST).filter(is_about_role).last();

    if let Some(last) = member.states.last_mut().filter(|last| last.state == State::Waiting)
        && !last_word.is_some_and(|line| misses_leader(line) && line.time >= last.from)
    {
        last.state = State::Unknown;
        member.states.dedup_by_key(|period| period.state);
    }
}

/// The note on names and addresses that may stand for one of the other members.
fn unplaced_members(history: &History) -> Option<String> {
    let unplaced = history.members.iter().filter(|member| member.may_be_another);
    let names: Vec<String> = unplaced.map(|member| member.name.clone()).collect();
    if names.is_empty() {
        return None;
    }

    let names = listed(&names);
    Some(format!("No line says which of the members is meant by {names}. A log with its start would."))
}

/// The note on members whose logs are missing, and could change the answer.
fn missing_logs(cluster: &Cluster) -> Option<String> {
    // If the trouble is one of membership, a member may never have started, and so have no log.
    let main_finding = cluster.findings.first();
    if main_finding.is_some_and(|finding| finding.example.cause == Cause::Membership) {
        return None;
    }

    let could_any_log_help = cluster.standing.can_write.is_none() && main_finding.is_some();
    let mut missed = Vec::new();
    for member in cluster.members.iter().filter(|member| member.files.is_empty()) {
        let is_blamed = main_finding.is_some_and(|finding| finding.members.contains(&member.name));
        let is_unknown = member.states.last().is_some_and(|last| last.state == State::Unknown);
        if could_any_log_help || is_blamed || is_unknown {
            missed.push(member.name.clone());
        }
    }
    (!missed.is_empty()).then(|| format!("There is no log of {}.", listed(&missed)))
}

/// The note on members whose logs end before they take part in Raft.
fn unfinished_starts(history: &History) -> Option<String> {
    let is_unfinished = |life: &Life<'_>| {
        let takes_part = |fact: Fact| fact.is_cooperation() || fact.is_campaign() || fact == Fact::Unsealed;
        life.start().is_some() && !life.events.iter().any(|event| takes_part(event.fact))
    };
    let starting: Vec<String> = (0..history.members.len().min(MOST_MEMBERS))
        .filter(|member| lives::find(history, *member).last().is_some_and(is_unfinished))
        .map(|member| history.name(member).to_owned())
        .collect();

    (!starting.is_empty()).then(|| {
        format!(
            "The logs end during the start of {}. A process that fails says why in its very last lines \
             (`kubectl logs --previous`). If there are no more, it hangs or was killed (`journalctl -k`).",
            listed(&starting)
        )
    })
}

//! Faults around a departure from the paper that did no harm, to bring the harm about.
//!
//! Mostly the leader repairs such a departure with its next request, or the other servers outvote it. A chase
//! is the same run with faults that keep them from that.

use super::drills::{add_fault, cut_off, end_of};
use super::event::{Event, Kind};
use super::run::Run;
use squall::cli::lab::Part;
use squall::ids::NodeId;
use squall::plan::{Action, End, Plan, Shape, Start, Target};
use squall::time::{Duration, Time};

const INSTANT: Duration = Duration::from_micros(1);

/// The time that a message takes at most.
const MESSAGE: Duration = Duration::from_millis(30);

/// The time for the others to elect a leader and go on.
const AFTERMATH: Duration = Duration::from_secs(3);

/// The most runs that try to elect a second leader of a term.
const MOST_RIVAL_ELECTIONS: usize = 5;

/// The chases of a departure in a run.
pub(super) fn chases(run: &Run, departure: &Event, part: Part) -> Vec<Plan> {
    let server = Target::Node(departure.node);
    let (at_once, after_reply) = (departure.time + INSTANT, departure.time + MESSAGE);
    let end = departure.time + AFTERMATH;
    let with = |(from, action): (Time, Action)| {
        let mut plan = Plan { duration: end.since(Time::ZERO), settle: None, ..run.script.clone() };
        add_fault(&mut plan, from..end, action);
        plan
    };

    let mut chases = vec![
        with((at_once, mute(Target::Leader))),
        with((at_once, cut_off(server))),
        with((after_reply, cut_off(Target::Leader))),
    ];
    chases.extend(making_it_count(run, departure).map(with));
    chases.extend(rival_elections(run, departure));

    if part >= Part::Persistence {
        let mut restart = with((after_reply, cut_off(Target::Leader)));
        add_fault(&mut restart, after_reply..after_reply + Duration::from_millis(1), Action::Crash(server));
        chases.push(restart);
    }
    chases
}

/// A fault from shortly before a departure on, with which the cluster depends on the server that departs.
fn making_it_count(run: &Run, departure: &Event) -> Option<(Time, Action)> {
    let mut earlier = run.events.iter().rev().filter(|event| event.time <= departure.time);

    // If the others don't hear of its campaign, they may elect another leader for the same term.
    if departure.departure()?.starts_with("vote") {
        let campaign = last_vote(run, departure)?;
        return Some((before(campaign.time, INSTANT), mute(Target::Node(departure.node))));
    }

    // With a minority away, the leader commits by this server's word.
    let leader = earlier.find(|event| event.kind == Kind::Leader)?.node;
    let servers = run.script.cluster.voters;
    let others = (1..=servers).map(NodeId).filter(|node| ![leader, departure.node].contains(node));
    let minority = others.take((servers as usize - 1) / 2).collect();
    Some((before(departure.time, MESSAGE), cut_off(Target::Nodes(minority))))
}

/// For a leader with too few votes: runs in which the others may elect their own leader of that term.
///
/// They have only one try at that term, which a split vote or a late reply spoils. So one run begins with
/// each server's part in that election, and in the one before it.
fn rival_elections(run: &Run, departure: &Event) -> Vec<Plan> {
    if departure.departure() != Some("vote/few-votes") {
        return Vec::new();
    }
    let Some(campaign) = last_vote(run, departure) else { return Vec::new() };

    let is_recent_vote = |event: &&Event| {
        event.kind == Kind::Vote && event.term + 1 >= departure.term && event.time <= campaign.time
    };
    let votes = run.events.iter().rev().filter(is_recent_vote).take(MOST_RIVAL_ELECTIONS);
    votes.map(|vote| left_alone(run, departure, before(vote.time, INSTANT))).collect()
}

/// The run in which a candidate is cut off from this time on, but for the instant of the reply that it
/// counts. It would give up if it heard of another leader. All other faults end, so that the others can talk.
fn left_alone(run: &Run, departure: &Event, start: Time) -> Plan {
    let end = departure.time + AFTERMATH;
    let mut plan = Plan { duration: end.since(Time::ZERO), settle: None, ..run.script.clone() };
    plan.faults.retain(|fault| matches!(fault.start, Start::At(at) if at < start));
    for fault in plan.faults.iter_mut().filter(|fault| end_of(fault).is_none_or(|until| until > start)) {
        fault.end = End::Until(start);
    }

    for span in [start..before(departure.time, INSTANT), departure.time + INSTANT..end] {
        if !span.is_empty() {
            add_fault(&mut plan, span, cut_off(Target::Node(departure.node)));
        }
    }
    plan
}

/// The last campaign or vote of a server up to its departure.
fn last_vote<'a>(run: &'a Run, departure: &Event) -> Option<&'a Event> {
    let mut own = run.events.iter().filter(|event| event.node == departure.node);
    own.rfind(|event| event.kind == Kind::Vote && event.time <= departure.time)
}

fn before(time: Time, span: Duration) -> Time {
    Time::from_nanos(time.nanos().saturating_sub(span.nanos()))
}

/// Cuts the links from a server, but lets replies that are on their way arrive.
fn mute(server: Target) -> Action {
    Action::Partition(Shape::OneWay { from: vec![server], to: vec![Target::Rest] })
}

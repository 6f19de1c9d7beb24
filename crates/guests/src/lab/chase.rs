//! Adds faults to a run in which a server broke a rule of the paper without harm, so that the harm shows.
//!
//! Such a step is a *departure*: say, a follower acknowledges an entry that it has not stored. Mostly the
//! leader repairs that with its next request, or the other servers outvote it. A *chase* is the same run with
//! faults that prevent this.

use super::drills::prolonged;
use super::event::{Area, Event, Kind};
use super::faults::{add_fault, cut_off, end_of, remove_faults_from};
use super::run::{Run, SUFFIX_KEPT};
use squall_core::ids::NodeId;
use squall_core::plan::{Action, End, Plan, Request, Shape, Target};
use squall_core::time::{Duration, Time};
use squall_system::lab::Part;

/// Puts a fault just before or just after a step.
const INSTANT: Duration = Duration::from_micros(1);

/// How long a server is down if it only has to lose its memory.
const QUICK_RESTART: Duration = Duration::from_millis(1);

/// The time that a message takes at most.
const MESSAGE: Duration = Duration::from_millis(30);

/// The time for the others to elect a leader and go on.
const AFTERMATH: Duration = Duration::from_secs(3);

/// The most runs that try to elect a second leader of a term.
const MOST_RIVAL_ELECTIONS: usize = 5;

/// The time for a leader to reach all its followers.
const HEARTBEATS: Duration = Duration::from_millis(250);

/// The time for most solutions to elect a leader, and for that one to repair a log.
const ELECTION: Duration = Duration::from_millis(1_500);

/// The most runs that try to get a second vote from a server that has erased its first.
const MOST_LATE_RIVALS: usize = 2;

/// The runs that try to elect a former leader again. It is one of three candidates.
const MOST_RETURNS: u64 = 5;

/// The commands of a leader without a majority: more than the clients send until it leads again.
const STRANDED_COMMANDS: u64 = 80;

/// Variants of `run`, each with other faults around the time of `departure`.
pub(super) fn chases(run: &Run, departure: &Event, part: Part) -> Vec<Plan> {
    match departure.departure() {
        Some("vote/vote-erased") => return late_rivals(run, departure),
        Some("log/match-kept") => return returning_leaders(run, departure),
        _ => {}
    }

    let server = Target::Node(departure.node);
    let at_once = departure.time + INSTANT;
    let after_reply = departure.time + MESSAGE;

    // The leader gets no chance to repair the departure, whether or not it learns of the server's reply.
    let mut chases = vec![
        with_fault(run, departure, at_once, mute(Target::Leader)),
        with_fault(run, departure, at_once, cut_off(server)),
        with_fault(run, departure, after_reply, cut_off(Target::Leader)),
    ];
    chases.extend(making_it_count(run, departure));
    chases.extend(rival_elections(run, departure));

    // The server loses what it has not saved, just after it has promised that.
    if part >= Part::Persistence {
        let mut restart = with_fault(run, departure, after_reply, cut_off(Target::Leader));
        add_fault(&mut restart, after_reply..after_reply + QUICK_RESTART, Action::Crash(server));
        chases.push(restart);
    }
    chases
}

/// For a drill in which a server has kept stale entries after a snapshot: a run in which its own restart and
/// a new leader meet them.
///
/// Such entries are harmless in code that is otherwise right. The server's log ends as it did before, so it
/// votes as if the snapshot had not come, and the leader's next request replaces them. But terms fall in that
/// log, which code that searches it for a conflict may not expect. Only a new leader asks for that search.
pub(super) fn stale_entries(drill: &Run) -> Option<Plan> {
    let departure = drill.events.iter().find(|event| event.departure() == Some(SUFFIX_KEPT))?;
    let at_once = departure.time + INSTANT;
    let restarted = at_once + QUICK_RESTART;

    let mut plan = without_faults_from(drill, departure, at_once);
    add_fault(&mut plan, at_once..restarted, Action::Crash(Target::Node(departure.node)));
    add_fault(&mut plan, at_once..restarted + AFTERMATH, cut_off(Target::Leader));

    // The leader stays away until the others have agreed, or have missed the course's deadline.
    Some(prolonged(&plan, &(restarted..restarted + INSTANT)))
}

/// The script of a run, changed to end with the aftermath of a departure.
fn up_to_aftermath(run: &Run, departure: &Event) -> Plan {
    let end = departure.time + AFTERMATH;
    Plan { duration: end.since(Time::ZERO), settle: None, ..run.script.clone() }
}

/// The same with one more fault, which lasts from `start` to the end.
fn with_fault(run: &Run, departure: &Event, start: Time, action: Action) -> Plan {
    let mut plan = up_to_aftermath(run, departure);
    add_fault(&mut plan, start..departure.time + AFTERMATH, action);
    plan
}

/// The run with a fault from shortly before a departure on, which makes the cluster depend on the server
/// that departs.
fn making_it_count(run: &Run, departure: &Event) -> Option<Plan> {
    // If the others don't hear of its campaign, they may elect another leader for the same term.
    if departure.departs_in(Area::Vote) {
        let campaign = last_vote(run, departure)?;
        let start = before(campaign.time, INSTANT);
        return Some(with_fault(run, departure, start, mute(Target::Node(departure.node))));
    }

    // Cut off as many others as the cluster can bear: two of five, say. The leader then needs this server's
    // acknowledgement for each commit.
    let election =
        run.events.iter().rfind(|event| event.kind == Kind::Leader && event.time <= departure.time)?;
    let servers = run.script.cluster.voters;
    let bystanders = others(run, [election.node, departure.node]);
    let minority = bystanders.take((servers as usize - 1) / 2).collect();

    let start = before(departure.time, MESSAGE);
    Some(with_fault(run, departure, start, cut_off(Target::Nodes(minority))))
}

/// For a vote that was erased: runs in which a rival asks the voter in the same term, after the erasure.
///
/// The rival must not hear of that term, so that it campaigns for it too. Its requests are held back, since
/// it may time out before the vote is erased.
fn late_rivals(run: &Run, departure: &Event) -> Vec<Plan> {
    let in_term =
        |kind| run.events.iter().find(move |event| event.kind == kind && event.term == departure.term);
    let Some(campaign) = in_term(Kind::Vote) else { return Vec::new() };
    let winner = in_term(Kind::Leader).unwrap_or(campaign).node;
    let start = before(campaign.time, INSTANT);

    let mut plans = Vec::new();
    for rival in others(run, [winner, departure.node]).take(MOST_LATE_RIVALS) {
        let mut plan = without_faults_from(run, departure, start);
        let rival = || vec![Target::Node(rival)];
        let deafness = Shape::OneWay { from: vec![Target::Rest], to: rival() };
        let requests = Shape::OneWay { from: rival(), to: vec![Target::Rest] };
        add_fault(&mut plan, start..departure.time + AFTERMATH, Action::Partition(deafness));
        add_fault(&mut plan, start..departure.time + HEARTBEATS, Action::Clog(requests));
        plans.push(plan);
    }
    plans
}

/// For a leader that keeps its `matchIndex`: runs in which it counts a follower for entries that were
/// replaced. That takes five servers.
///
/// The leader and one follower are cut off, and get commands. The others replace these entries in the
/// leader's log. Then their leader is cut off, and with luck the first one is elected again. So there are
/// several runs, with other times.
fn returning_leaders(run: &Run, departure: &Event) -> Vec<Plan> {
    let leader = departure.node;
    let [follower, _, _, _] = others(run, [leader; 2]).collect::<Vec<_>>()[..] else { return Vec::new() };

    let apart = departure.time + HEARTBEATS;
    let back = apart + ELECTION;
    let mut plans = Vec::new();
    for attempt in 1..=MOST_RETURNS {
        let successor_leaves = back + ELECTION + MESSAGE.saturating_mul(attempt);
        let end = successor_leaves + AFTERMATH;
        let mut plan = without_faults_from(run, departure, departure.time + INSTANT);
        plan.duration = end.since(Time::ZERO);

        let pair = vec![Target::Node(leader), Target::Node(follower)];
        add_fault(&mut plan, apart..back, Action::Partition(Shape::Groups(vec![pair, vec![Target::Rest]])));
        add_fault(&mut plan, back..end, cut_off(Target::Node(follower)));
        add_fault(&mut plan, successor_leaves..end, cut_off(Target::Leader));
        let commands = (0..STRANDED_COMMANDS).map(|_| Request::put(apart, leader, 0));
        plan.change_clients(|clients| clients.requests.extend(commands));
        plans.push(plan);
    }
    plans
}

/// The servers of a run besides these.
fn others(run: &Run, left_out: [NodeId; 2]) -> impl Iterator<Item = NodeId> {
    (1..=run.script.cluster.voters).map(NodeId).filter(move |node| !left_out.contains(node))
}

/// The script up to the aftermath of a departure, in which all faults end at `end`.
fn without_faults_from(run: &Run, departure: &Event, end: Time) -> Plan {
    let mut plan = up_to_aftermath(run, departure);
    remove_faults_from(&mut plan, end);
    for fault in &mut plan.faults {
        if end_of(fault).is_none_or(|own_end| own_end > end) {
            fault.end = End::Until(end);
        }
    }
    plan
}

/// For a leader with too few votes: runs in which the others may elect their own leader of that term.
///
/// The others have only one try at that term, which a split vote or a late reply spoils. So there are several
/// runs. Each cuts the candidate off just before another of the last votes and campaigns.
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

/// The run in which the server that departs, a candidate, is cut off from `start` on.
fn left_alone(run: &Run, departure: &Event, start: Time) -> Plan {
    // All other faults end, so that the other servers can talk.
    let mut plan = without_faults_from(run, departure, start);

    // The candidate would give up if it heard of another leader. So it is connected only for the instant
    // of its departure, in which it gets the reply that it counts.
    let before_reply = start..before(departure.time, INSTANT);
    let after_reply = departure.time + INSTANT..departure.time + AFTERMATH;
    for span in [before_reply, after_reply] {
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

/// The time that is `span` earlier, but not before the beginning of the run.
fn before(time: Time, span: Duration) -> Time {
    Time::from_nanos(time.nanos().saturating_sub(span.nanos()))
}

/// Cuts the links from a server, but lets replies that are on their way arrive.
fn mute(server: Target) -> Action {
    Action::Partition(Shape::OneWay { from: vec![server], to: vec![Target::Rest] })
}

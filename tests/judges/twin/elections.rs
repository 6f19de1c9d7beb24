//! The record of elections, recomputed from all records as `docs/reference/metrics.md` defines it.

use super::leaders::{self, Moment, Turn};
use serde_json::{Value, json};
use squall_core::ids::{Address, NodeId, NodeSet, RecordId, Term};
use squall_core::plan::Plan;
use squall_core::replica::{Members, Role, TransferStep};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, MembersPart, Record};
use std::collections::{BTreeMap, BTreeSet};

/// A run, or the part of it that a study has seen.
pub struct Trace<'a> {
    plan: &'a Plan,
    records: &'a [Record],
    moments: Vec<Moment>,
    turns: Vec<Turn>,
    end: Time,
}

/// A leader, from its first effective moment until that of its successor.
#[derive(Clone, Copy)]
struct Leader {
    node: NodeId,
    term: Term,
    from: Time,
    until: Time,
}

/// A period in which a leader was not effective.
#[derive(Clone, Copy)]
struct Absence {
    from: Time,
    back: Option<Time>,
    has_failed: bool,
}

impl<'a> Trace<'a> {
    pub fn new(plan: &'a Plan, records: &'a [Record], end: Time) -> Self {
        let (moments, turns) = leaders::follow(plan, records);
        Self { plan, records, moments, turns, end }
    }

    /// The keys of the record in the JSON of a run.
    pub fn record(&self) -> Value {
        let leaders = self.leaders();
        let (mut failovers, mut interruptions) = (Vec::new(), Vec::new());
        for (place, old) in leaders.iter().enumerate() {
            let new = leaders.get(place + 1).copied();
            let lost =
                if new.is_some() || self.is_lost_at_end(*old) { Some(self.loss(*old).0) } else { None };
            failovers.extend(lost.map(|from| self.election(from, Some(*old), new)));

            let limit = lost.unwrap_or(self.end);
            for (from, to) in self.interruptions(*old).into_iter().filter(|(from, _)| *from < limit) {
                interruptions
                    .push(json!({ "from_ns": from, "length_ns": to.min(limit).since(from).nanos() }));
            }
        }

        let cold_start = self.election(Time::ZERO, None, leaders.first().copied());
        let terms = self.turns.iter().map(|turn| turn.now.1).collect();
        let [split_votes, lone_losers] = leaders::lost_rounds(&self.turns, &terms);
        json!({
            "cold_start": if cold_start["length_ns"] == 0 { Value::Null } else { cold_start },
            "failovers": failovers,
            "interruptions": interruptions,
            "election_figures": { "split_votes": split_votes, "lone_losers": lone_losers },
        })
    }

    fn leaders(&self) -> Vec<Leader> {
        let won = |node, term| {
            self.turns.iter().position(|turn| (turn.node, turn.now) == (node, (Role::Leader, term)))
        };
        let mut all: Vec<Leader> = Vec::new();
        for moment in &self.moments {
            let Some((node, term)) = moment.leader else { continue };
            if all.last().is_none_or(|last| won(node, term) > won(last.node, last.term)) {
                all.last_mut().into_iter().for_each(|last| last.until = moment.at);
                all.push(Leader { node, term, from: moment.at, until: self.end });
            }
        }
        all
    }

    fn moments_of(&self, leader: Leader) -> impl Iterator<Item = &Moment> {
        self.moments.iter().filter(move |moment| leader.from <= moment.at && moment.at <= leader.until)
    }

    fn records_of(&self, leader: Leader) -> impl Iterator<Item = &Record> {
        self.records.iter().filter(move |record| {
            record.node == leader.node.into() && leader.from < record.time && record.time <= leader.until
        })
    }

    /// The record with which it left its role.
    fn exit(&self, leader: Leader) -> Option<&Record> {
        self.records_of(leader).find(|record| match record.body {
            Body::RoleChanged { role, term, .. } => (role, term) != (Role::Leader, leader.term),
            _ => goes_down(record),
        })
    }

    fn absences(&self, leader: Leader) -> Vec<Absence> {
        let leads = |moment: &&Moment| moment.leader == Some((leader.node, leader.term));
        let moments: Vec<&Moment> = self.moments_of(leader).collect();
        let losses =
            moments.windows(2).filter(|pair| leads(&pair[0]) && !leads(&pair[1])).map(|pair| pair[1]);
        let absence = |lost: &Moment| Absence {
            from: lost.at,
            back: moments.iter().find(|later| later.at > lost.at && leads(later)).map(|later| later.at),
            has_failed: lost.highest == Some(leader.node)
                || self.exit(leader).is_some_and(|exit| exit.time == lost.at && goes_down(exit)),
        };
        losses.map(absence).collect()
    }

    /// Each message that it or one of its followers accepted from the other, with its sender and receiver.
    fn messages(&self, leader: Leader) -> Vec<(Time, (NodeId, NodeId))> {
        let exit = self.exit(leader).map(|record| record.id);
        let is_refusal =
            |record: &&Record| matches!(record.body, Body::Rejected { .. } | Body::Denied { .. });
        let refused: BTreeSet<RecordId> =
            self.records.iter().filter(is_refusal).filter_map(|record| record.cause).collect();

        let (mut follows, mut messages) = (BTreeMap::new(), Vec::new());
        for record in self.records.iter().take_while(|record| Some(record.id) != exit) {
            let Some(node) = record.node.as_node() else { continue };
            let sender = match record.body {
                Body::Booted { term, .. } => follows.insert(node, term == leader.term).and(None),
                Body::RoleChanged { role, term, leader: known } => {
                    follows.insert(node, role == Role::Follower && term == leader.term);
                    known
                }
                Body::Delivered { from, .. } if !refused.contains(&record.id) => from.as_node(),
                _ => None,
            };
            let is_between = |sender: &NodeId| {
                [(*sender, node), (node, *sender)]
                    .iter()
                    .any(|(one, other)| *one == leader.node && follows[other])
            };
            messages.extend(sender.filter(is_between).map(|sender| (record.time, (sender, node))));
        }
        messages
    }

    /// Each set of members that it had while it was effective, and until when.
    fn memberships(&self, leader: Leader) -> Vec<(Members, Time)> {
        let mut led: Vec<&Moment> = self
            .moments_of(leader)
            .filter(|moment| moment.leader == Some((leader.node, leader.term)))
            .collect();
        led.dedup_by_key(|moment| moment.members);
        let ends = led.iter().skip(1).map(|moment| moment.at).chain([leader.until]);
        led.iter().map(|moment| moment.members).zip(ends).collect()
    }

    /// The times since which it had been in contact with a quorum, as seen after each message.
    fn times_followed(&self, leader: Leader) -> Vec<Time> {
        let messages = self.messages(leader);
        let (mut times, mut seen) = (vec![leader.from], 0_usize);
        for (members, until) in self.memberships(leader) {
            let last = messages.partition_point(|(time, _)| *time <= until);
            for known in seen..=last {
                // Goes back until the links that have carried a message connect a quorum both ways.
                let mut links = BTreeSet::new();
                let since = messages[..known].iter().rfind(|(_, link)| {
                    links.insert(*link);
                    let both_ways = links.iter().filter(|(from, to)| links.contains(&(*to, *from)));
                    members.is_quorum(both_ways.map(|(from, _)| *from).chain([leader.node]).collect())
                });
                times.extend(since.map(|(time, _)| *time).filter(|time| Some(time) > times.last()));
            }
            if members.is_quorum(NodeSet::from_iter([leader.node])) {
                times = vec![until];
            }
            seen = last;
        }
        times
    }

    fn last_followed(&self, leader: Leader) -> Time {
        *self.times_followed(leader).last().expect("it has led")
    }

    /// Its absences and its long silences, with those that touch as one.
    fn interruptions(&self, leader: Leader) -> Vec<(Time, Time)> {
        let absences = Vec::from_iter(
            self.absences(leader).iter().map(|absence| (absence.from, absence.back.unwrap_or(self.end))),
        );
        let mut all = absences.clone();
        for pair in self.times_followed(leader).windows(2) {
            let absent: u64 =
                absences.iter().map(|(from, to)| pair[1].min(*to).since(pair[0].max(*from)).nanos()).sum();
            let is_long =
                pair[1].since(pair[0]).nanos() - absent > self.heartbeats(leader, 2).nanos() + 150_000_000;
            all.extend(
                (is_long && self.is_confirmed(leader, pair[0], pair[1])).then_some((pair[0], pair[1])),
            );
        }

        all.sort();
        while let Some(place) = all.windows(2).position(|pair| pair[1].0 <= pair[0].1) {
            all[place].1 = all.remove(place + 1).1.max(all[place].1);
        }
        all
    }

    fn heartbeats(&self, leader: Leader, number: u64) -> Duration {
        self.plan.machine(leader.node).raft.heartbeat.saturating_mul(number)
    }

    /// When it was lost, and whether it was healthy until then.
    fn loss(&self, leader: Leader) -> (Time, bool) {
        let followed = self.last_followed(leader);
        for absence in self.absences(leader) {
            let due = followed + self.heartbeats(leader, 1 + u64::from(absence.has_failed));
            let was_followed = absence.from <= due
                || (absence.has_failed && !self.is_confirmed(leader, followed, absence.from));
            if was_followed && absence.back.is_none_or(|back| back > due) {
                let is_unaware = !absence.has_failed && self.exit(leader).is_none();
                let rival = self
                    .campaigns(followed, self.end)
                    .iter()
                    .map(|turn| turn.at)
                    .find(|at| *at < absence.from);
                return (
                    if is_unaware { rival.unwrap_or(followed) } else { absence.from },
                    !absence.has_failed,
                );
            }
        }
        (followed, false)
    }

    fn is_confirmed(&self, leader: Leader, followed: Time, time: Time) -> bool {
        self.campaigns(followed, time).iter().any(|turn| turn.at < time)
            || self.is_hindered(leader, time, followed)
    }

    fn is_lost_at_end(&self, leader: Leader) -> bool {
        let lasting = self.absences(leader).into_iter().filter(|absence| absence.back.is_none());
        let silent = self.last_followed(leader) + self.heartbeats(leader, 2);
        let silent =
            if self.is_confirmed(leader, self.last_followed(leader), self.end) { silent } else { self.end };
        let missing = lasting.map(|absence| absence.from).fold(silent, Time::min);

        let is_certain =
            self.exit(leader).is_some() || !self.campaigns(self.loss(leader).0, self.end).is_empty();
        missing + Duration::from_millis(if is_certain { 0 } else { 150 }) < self.end
    }

    fn campaigns(&self, from: Time, to: Time) -> Vec<&Turn> {
        let asks = |turn: &&Turn| matches!(turn.now.0, Role::Candidate | Role::PreCandidate);
        self.turns.iter().filter(|turn| from <= turn.at && turn.at <= to).filter(asks).collect()
    }

    fn election(&self, from: Time, old: Option<Leader>, new: Option<Leader>) -> Value {
        let to = new.map_or(self.end, |new| new.from);
        let campaigns = self.campaigns(from, to);
        let mut first = campaigns.first().map(|turn| turn.at);

        let mut terms: BTreeSet<Term> =
            campaigns.iter().filter(|turn| turn.now.0 == Role::Candidate).map(|turn| turn.now.1).collect();
        if new.is_some_and(|new| !terms.contains(&new.term)) {
            first = Some(from);
        }
        terms.retain(|term| old.is_none_or(|old| *term > old.term) && new.is_none_or(|new| *term < new.term));
        terms.extend(new.map(|new| new.term));

        let [split_votes, lone_losers] = leaders::lost_rounds(&self.turns, &terms);
        json!({
            "reason": old.map_or("cold_start", |old| self.reason(old, from, to)),
            "from_ns": from,
            "length_ns": to.since(from).nanos(),
            "unfinished": new.is_none(),
            "detect_ns": first.map(|first| first.since(from).nanos()),
            "elect_ns": new.and(first).map(|first| to.since(first).nanos()),
            "rounds": terms.len(),
            "split_votes": split_votes,
            "lone_losers": lone_losers,
            "leader": new.map(|new| new.node.0),
            "term": new.map(|new| new.term.0),
        })
    }

    fn reason(&self, old: Leader, from: Time, to: Time) -> &'static str {
        let exit = self.exit(old);
        let has_resigned =
            exit.is_some_and(|exit| matches!(exit.body, Body::RoleChanged { term, .. } if term == old.term));
        let (members, _) = *self.memberships(old).last().expect("it has led");

        let (mut hands_over, mut votes) = (false, members.voters.contains(old.node));
        for record in
            self.records_of(old).take_while(|record| exit.is_none_or(|exit| record.time <= exit.time))
        {
            match record.body {
                Body::Transfer { step: TransferStep::Asked, .. } => hands_over = true,
                Body::Transfer { step: TransferStep::Aborted, .. } => hands_over = false,
                Body::Membership { part: MembersPart::Voters, nodes, .. } => votes = nodes.contains(old.node),
                _ => {}
            }
        }
        let left = self.absences(old).last().map(|absence| absence.from);
        let is_ordered = self.records.iter().filter(|record| Some(record.time) == left).any(|record| {
            matches!(record.body, Body::FaultStarted { action, nodes, .. } if action.is_planned() && nodes.contains(old.node))
        });

        let could_lead = !self.is_hindered(old, to, from + Duration::from_secs(1));
        if hands_over || is_ordered || (has_resigned && !votes) {
            "planned"
        } else if !exit.is_some_and(goes_down) && (could_lead || (self.loss(old).1 && !has_resigned)) {
            "needless"
        } else {
            "failure"
        }
    }

    /// Whether faults have hit a leader, or too many of its followers or of its links.
    fn is_hindered(&self, old: Leader, began_before: Time, outlasted: Time) -> bool {
        let leader = Address::from(old.node);
        let soon = self.records.iter().take_while(|record| record.time <= outlasted);
        let ended = |record: &Record| {
            if let Body::FaultEnded { fault, .. } = record.body { Some(fault) } else { None }
        };
        let brief: BTreeSet<u32> = soon.filter_map(ended).collect();

        let (mut lasting, mut hit) = (BTreeSet::new(), BTreeSet::new());
        for record in self.records.iter().take_while(|record| record.time < began_before) {
            match record.body {
                Body::FaultStarted { fault, action, nodes, .. }
                    if !action.is_done_at_once() && !brief.contains(&fault) =>
                {
                    lasting.insert(Some(record.id));
                    hit.extend(nodes.iter().map(Address::from));
                }
                Body::Cut { to }
                | Body::Clogged { to }
                | Body::HitAlready { to }
                | Body::Afflicted { to }
                    if lasting.contains(&record.cause) && [record.node, to].contains(&leader) =>
                {
                    hit.insert(if to == leader { record.node } else { to });
                }
                _ => {}
            }
        }

        let (members, _) = *self.memberships(old).last().expect("it has led");
        hit.contains(&leader)
            || !members
                .is_quorum(members.all().iter().filter(|node| !hit.contains(&(*node).into())).collect())
    }
}

fn goes_down(record: &Record) -> bool {
    matches!(record.body, Body::Crashed | Body::Stopped { .. })
}

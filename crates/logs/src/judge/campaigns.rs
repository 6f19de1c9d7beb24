//! Members that campaigned while the others had a leader, and why they did not hear it.

use super::causes::shown_if;
use super::history::History;

use super::reigns::Reign;
use crate::cause::Cause;
use crate::cause::Certainty::{Likely, Unknown};
use crate::diagnosis::{Campaigns, Explanation};
use crate::event::{Event, Fact, Id};
use crate::time::Time;

/// Maximum number of rows of campaigns of a member; the latest are judged.
const MOST: usize = 2_000;

pub(super) fn in_vain(history: &History, reigns: &[Reign], outages: &[(Time, Time)]) -> Vec<Campaigns> {
    let is_in_outage = |time: Time| {
        let later = outages.partition_point(|(_, until)| *until + history.slack() < time);
        outages.get(later).is_some_and(|(from, _)| *from <= time)
    };
    let mut all = Vec::new();
    for member in 0..history.members.len() {
        let campaigns =
            history.of(member, Time::FIRST).filter(|it| it.fact.is_campaign() && !is_in_outage(it.time));
        let campaigns: Vec<&Event> = campaigns.collect();
        let rows =
            campaigns.chunk_by(|one, next| next.time - one.time <= history.timeout * 3 + history.slack());
        for row in rows.rev().take(MOST) {
            let (first, last) = (row[0], row[row.len() - 1]);
            let reign =
                reigns.partition_point(|reign| reign.from <= last.time + history.timeout).checked_sub(1);
            let leader = reign.map(|at| reigns[at].leader).filter(|leader| *leader != member);
            let why = explain(history, member, leader, (first, last));
            all.push(Campaigns { from: first.time, length: last.time - first.time, count: row.len(), why });
        }
    }
    all.sort_by_key(|campaigns| campaigns.from);
    all
}

fn explain(
    history: &History,
    member: Id,
    leader: Option<Id>,
    (first, last): (&Event, &Event),
) -> Explanation {
    let (name, timeout, slack) = (history.name(member), history.timeout, history.slack());
    let led = leader.map_or("the leader", |leader| history.name(leader));
    let answer = |verdict, summary: String, lines: [Option<&Event>; 2]| {
        history.explanation(
            verdict,
            Some(member),
            summary,
            lines.into_iter().chain([Some(first), Some(last)]),
        )
    };
    let during = || history.near(first.time - slack, last.time + timeout / 2 + slack);
    let refusals = |by_leader: bool| {
        let mut lines = during().filter(|it| it.fact == Fact::Refused && it.is_about(member));
        let is_it = |it: &&Event| (it.own == leader) == by_leader;
        let begin = lines.clone().find(is_it)?;
        // Requests that a cut held back arrive late and all at once. Over a working link they are spread out.
        let spread = lines.rfind(is_it)?.time - begin.time;
        Some((begin, spread > timeout * 9 / 10 + slack && begin.time < first.time + timeout + slack))
    };
    let before = || history.by(member, first.time - timeout * 3 - slack, first.time);
    let is_lasting = last.time - first.time > timeout / 2;
    let is_watched = |other: Id| other != member && history.covers(other, last.time);
    let unreachable =
        during().find(|it| it.fact == Fact::Unreachable && (it.is_by(member) || it.is_about(member)));
    match (refusals(false), refusals(true)) {
        (_, Some((refusal, true))) => {
            let summary = format!("{name} did not hear {led}, although {led} heard it");
            answer((Cause::Link, Likely), summary, [Some(refusal), unreachable])
        }
        (Some((refusal, true)), _) => {
            let summary = format!("{name} did not hear {led}, but reached a member that did");
            let is_shown = leader.is_some_and(is_watched) && !before().any(|it| it.fact == Fact::Started);
            answer((Cause::Link, shown_if(is_shown)), summary, [Some(refusal), unreachable])
        }
        (by_follower, by_leader) => {
            let refusal = by_follower.or(by_leader).map(|(refusal, _)| refusal);
            let started = before().find(|event| event.fact == Fact::Started).filter(|_| !is_lasting);
            let gave_up = before().any(|event| event.fact == Fact::NoQuorum);
            let has_witness =
                (0..history.members.len()).any(|other| Some(other) != leader && is_watched(other));
            if started.is_some() {
                answer(
                    (Cause::Start, Likely),
                    format!("{name} had just started, and not heard {led} yet"),
                    [started, None],
                )
            } else if let Some((sync, took)) = history.slow_sync(member, first.time).filter(|_| !is_lasting) {
                answer(
                    (Cause::Disk, Likely),
                    format!("{name} had stalled for {took} in a sync"),
                    [Some(sync), None],
                )
            } else if is_lasting && !gave_up && !has_witness && leader.is_some_and(is_watched) {
                let summary = format!("{name} and {led} did not hear each other");
                answer((Cause::Link, Likely), summary, [unreachable, None])
            } else if (is_lasting || gave_up) && (has_witness || leader.is_some_and(is_watched)) {
                let summary = format!("{name} was cut off: it reached nobody, while the others had a leader");
                answer((Cause::Isolation, Likely), summary, [unreachable, None])
            } else {
                let summary = format!("{name} did not hear {led}: a pause of its own, or the network");
                answer((Cause::Unknown, Unknown), summary, [refusal, unreachable])
            }
        }
    }
}

//! From events to a diagnosis.

mod campaigns;
mod causes;
mod clocks;
mod findings;
mod history;
mod members;
mod outages;
mod reigns;
mod writes;

use crate::cause::Cause;
use crate::diagnosis::{Cluster, Diagnosis, Member, Outage, Reign, System};
use crate::event::{Fact, Id};
use crate::read::Logs;
use crate::text::listed;
use crate::time::{SECOND, Time};
use history::History;
use outages::Gap;

/// Maximum number of leaders of a cluster that are judged.
const LEADERS: usize = 10_000;

pub(crate) fn diagnose(mut logs: Logs) -> Diagnosis {
    let mut clusters = Vec::new();
    for mut history in members::histories(&mut logs) {
        if let Some(horizon) = logs.events.horizon {
            history.begin_at(horizon);
        }
        clocks::align(&mut history);
        clusters.extend(history.split_where_terms_restart().into_iter().map(cluster));
    }
    let mut metrics = logs.scrapes.metrics();
    for it in metrics.iter_mut().filter(|it| it.id.is_some()) {
        let member = clusters.iter().flat_map(|cluster| &cluster.members).find(|member| member.id == it.id);
        it.member = member.map_or(&it.member, |member| &member.name).clone();
    }
    metrics.sort_by(|one, other| one.member.cmp(&other.member));
    Diagnosis { clusters, metrics, files: logs.files }
}

fn cluster(mut history: History) -> Cluster {
    history.prepare();
    let mut reigns = reigns::find(&mut history);
    if reigns.len() > LEADERS {
        reigns.drain(..reigns.len() - LEADERS);
        history.begin_at(reigns[0].from);
        history.prepare();
    }
    let gaps = outages::find(&history, &reigns);
    let outages: Vec<(&Gap<'_>, Outage)> = gaps.iter().map(|gap| (gap, outage(gap))).collect();
    let name = |member: Id| history.name(member).to_owned();
    let leaders = reigns.iter().enumerate().map(|(at, reign)| {
        let next = reigns.get(at + 1).map_or(history.period.1, |next| next.from);
        let after = outages.get(outages.partition_point(|(gap, _)| gap.follows < Some(at)));
        let lost = after.filter(|(gap, _)| gap.follows == Some(at)).map_or(next, |(_, outage)| outage.from);
        let (term, election_seen) = (reign.term, reign.election_seen);
        // The first leader may be named only when it is lost.
        let from = if at == 0 && !election_seen { reign.from.min(lost) } else { reign.from };
        Reign { leader: name(reign.leader), term, from, election_seen, until: lost.max(from) }
    });
    let leaders: Vec<Reign> = leaders.collect();
    let periods: Vec<_> =
        outages.iter().map(|(gap, outage)| (outage.from.min(gap.noticed), gap.until)).collect();
    let campaigns_in_vain = campaigns::in_vain(&history, &reigns, &periods);
    let failed_writes = writes::failed(&history, &reigns, &periods);
    // The first election after a start is no outage.
    let outages = outages.into_iter().map(|(_, outage)| outage);
    let outages: Vec<Outage> = outages.filter(|outage| outage.why.cause != Cause::Start).collect();
    let mut members: Vec<Member> = (0..history.members.len()).map(|it| member(&history, it)).collect();
    members.sort_by(|one, other| one.name.cmp(&other.name));

    let notes = notes(&history, &members, &outages);
    let earliest = outages.first().map_or(Time::LAST, |outage| outage.from);
    Cluster {
        system: history.system,
        version: history.settings.version.as_deref().map(|it| crate::printable(crate::text::start(it, 40))),
        election_timeout: history.settings.election_timeout,
        likely_election_timeout: history.timeout,
        heartbeat: history.settings.heartbeat,
        pre_vote: history.settings.pre_vote,
        from: history.period.0.min(earliest),
        until: history.period.1,
        findings: findings::group(&history, &outages, &campaigns_in_vain, &failed_writes),
        members,
        leaders,
        outages,
        campaigns_in_vain,
        failed_writes,
        notes,
    }
}

fn notes(history: &History, members: &[Member], outages: &[Outage]) -> Vec<String> {
    let mut notes = history.notes.clone();
    if history.is_cut_short {
        let (day, clock) = (history.period.0.day(), history.period.0.clock());
        notes.push(format!(
            "The logs have too many elections to judge at once, so the report begins at {day} {clock}. \
             Give the earlier lines alone to see the rest."
        ));
    }
    let is_of_level_info = |fact| {
        matches!(
            fact,
            Fact::Started
                | Fact::Campaigned(_)
                | Fact::Voted(_)
                | Fact::Won(_)
                | Fact::Follows(_)
                | Fact::Follower(_)
                | Fact::Announced
        )
    };
    if !history.between(Time::FIRST, Time::LAST).iter().any(|event| is_of_level_info(event.fact)) {
        notes.push(
            "No line is about a start or an election. Those have the level info, so logs of warnings alone hide \
             every change of the leader, and the leader and members above may be wrong."
                .into(),
        );
    }
    let absent = members.iter().filter(|member| member.files.is_empty());
    let absent: Vec<String> = absent.map(|member| member.name.clone()).collect();
    if !absent.is_empty() {
        notes.push(format!("There is no log of {}.", listed(&absent)));
    }
    if !history.is_half(members.len() - absent.len()) && !outages.is_empty() {
        notes.push(
            "These are the logs of a minority. The others may have had a leader in its outages.".into(),
        );
    }
    if history.system != System::Etcd {
        notes.push(
            "A leader whose disk hangs stays in office, and logs nothing for 30 s. If writes waited while there was a leader, \
             see its raft.commitTime and `iostat -x`."
                .into(),
        );
    }
    notes
}

fn outage(gap: &Gap<'_>) -> Outage {
    let history = gap.history;
    let causes::Answer { mut why, start } = causes::explain(gap);
    // A follower campaigns one election timeout after the last heartbeat, at the earliest.
    let by_leader = gap.stepped_down.is_some_and(|event| event.time == gap.noticed);
    let estimate = if by_leader || gap.old.is_none() { gap.noticed } else { gap.noticed - history.timeout };
    let elected = gap.old.filter(|old| old.election_seen).map_or(Time::FIRST, |old| old.from);
    let from = start.unwrap_or(estimate).max(elected).min(gap.until);
    why.lasted = why.lasted.or_else(|| causes::absence(gap, why.cause, from));
    let during = history.between(gap.noticed, gap.until);
    let needless = matches!(why.cause, Cause::Disk | Cause::Pause | Cause::Overload | Cause::Disruption);
    Outage {
        from,
        length: gap.until - from,
        exact: start.is_some() && gap.new.is_some_and(|new| new.election_seen) && !history.is_coarse,
        old_leader: gap.old.map(|old| history.name(old.leader).to_owned()),
        new_leader: gap.new.map(|new| history.name(new.leader).to_owned()),
        campaigns: during.iter().filter(|event| event.fact.is_campaign()).count(),
        needless: needless && gap.new.is_some(),
        why,
    }
}

fn member(history: &History, member: Id) -> Member {
    let events = || history.of(member, Time::FIRST);
    let (mut starts, mut before) = (Vec::new(), None);
    for event in events().filter(|event| !matches!(event.fact, Fact::Alive | Fact::Named)) {
        // One start leaves several lines in a row.
        let is_same =
            before.is_some_and(|(fact, time)| fact == Fact::Started && event.time - time < SECOND * 60);
        if event.fact == Fact::Started && !is_same {
            starts.push(event.time);
        }
        before = Some((event.fact, event.time));
    }
    let syncs =
        || events().filter_map(|event| if let Fact::SlowSync(took) = event.fact { Some(took) } else { None });
    let known = &history.members[member];
    Member {
        name: known.name.clone(),
        id: known.id.clone(),
        files: known.files.clone(),
        clock_ahead: known.clock_ahead,
        starts,
        slow_syncs: syncs().count(),
        slowest_sync: syncs().max(),
    }
}

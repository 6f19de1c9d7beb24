//! From events and complaints to a diagnosis, in layers. Each uses only those above it.
//!
//! | Question | Modules |
//! |---|---|
//! | Who is who, and what time is it? | `members`, `strays`, `clocks`, `timers` |
//! | Who led when, and why was a leader lost? | `reigns`, `outages`, `causes`, `office`, `campaigns` |
//! | What does each member complain of? | `complaints` |
//! | What state is each member in? | `lives`, `witnesses`, `requests`, `states` |
//! | When could clients not write? | `downtime`, `writes` |
//! | What explains that? | `contradictions`, `weighing`, `troubles` |
//! | What is to be said, and what first? | `findings`, `advice`, `standing`, `remedy`, `summary` |

mod advice;
mod campaigns;
mod causes;
mod clocks;
mod complaints;
mod contradictions;
mod downtime;
mod findings;
mod history;
mod lives;
mod members;
mod office;
mod outages;
mod reigns;
mod remedy;
mod requests;
mod standing;
mod states;
mod strays;
mod summary;
mod timers;
mod troubles;
mod weighing;
mod witnesses;
mod writes;

use crate::cause::Cause;
use crate::diagnosis::{Cluster, Diagnosis, Outage};
use crate::read::Logs;
use crate::text::{printable, start};
use crate::time::Time;
use downtime::Quorum;
use history::History;
use office::{Office, Voters};
use outages::Gap;
use reigns::Reign;
use squall_core::collections::SharedSort;
use states::{Sources, States};
use troubles::Troubles;
use weighing::Scales;

/// Maximum number of leaders of a cluster that are judged.
const MOST_LEADERS: usize = 10_000;

/// Maximum number of groups of complaints in a diagnosis.
const MOST_COMPLAINTS: usize = 1_000;

/// Maximum length of a version, in bytes.
const LONGEST_VERSION: usize = 40;

/// Judges each cluster in the logs, and adds what scrapes of metrics say.
pub(crate) fn diagnose(mut logs: Logs) -> Diagnosis {
    let mut clusters = Vec::new();
    for mut history in members::histories(&mut logs) {
        if let Some(horizon) = logs.events.horizon {
            history.begin_at(horizon);
        }
        if logs.runs.is_incomplete {
            history
                .notes
                .push("The logs have too many different complaints, so rare ones are left out.".into());
        }

        lives::mark_unlogged_starts(&mut history);

        // Clocks are compared by the order of elections, so those of other clusters have to go first.
        strays::remove(&mut history);
        if history.events.iter().all(|event| event.time.is_known()) {
            clocks::align(&mut history);
        }
        clusters.extend(history.split_where_terms_restart().into_iter().map(cluster));
    }

    // A scrape has only the id of its member. The logs may have the name.
    let mut metrics = logs.scrapes.metrics();
    for process in metrics.iter_mut().filter(|process| process.id.is_some()) {
        let mut members = clusters.iter().flat_map(|cluster| &cluster.members);
        if let Some(member) = members.find(|member| member.id == process.id) {
            process.member.clone_from(&member.name);
        }
    }
    metrics.sort_shared_by(|one, other| one.member.cmp(&other.member));
    Diagnosis { clusters, metrics, files: logs.files }
}

/// Judges one cluster, layer by layer.
fn cluster(mut history: History) -> Cluster {
    // Everything else is judged against who led when.
    let reigns = latest_reigns(&mut history);
    let history = &history;
    let gaps = outages::find(history, &reigns);
    let mut outages: Vec<Outage> = gaps.iter().map(downtime::of_gap).collect();
    let leaders = summary::leaders(history, &reigns, &gaps, &outages);
    let office = office(&reigns, &gaps, &outages);

    // The states of the members show when too few of them were left for a quorum.
    let voters = Voters::new(history, &office);
    let campaigns = campaigns::in_vain(history, &office);
    let groups = complaints::groups(history);
    let states = States::new(&Sources {
        history,
        office: &office,
        voters: &voters,
        campaigns: &campaigns,
        complaints: &groups,
    });

    // The first election after a start is no outage.
    let quorum = Quorum { history, office: &office, voters: &voters, states: &states };
    quorum.add_to(&mut outages);
    outages.retain(|outage| outage.why.cause != Cause::Start);
    let mut troubles = Troubles::new(&quorum, outages, campaigns);

    // Complaints weigh more if leaders and states leave open whether the cluster works.
    let answer = quorum.answer(troubles.open_outage());
    let periods = troubles.periods();
    let is_in_doubt = answer.can_write.is_none() && !quorum.shows_all_trouble(&periods);
    let scales = Scales { history, office: &office, states: &states, troubles: &periods, is_in_doubt };
    let charges = scales.weigh(&groups);
    troubles.explain_by(&charges);

    let failed_writes = writes::failed(&quorum, &troubles.outages, &charges);
    let mut findings = troubles.findings(&quorum, &charges, &failed_writes);
    let mut standing = quorum.standing(answer, &charges, &failed_writes, &findings);
    let steps = quorum.remedy(&standing, &charges, &mut findings);
    standing.is_healthy &= steps.is_empty();

    let mut cluster = Cluster {
        system: history.system,
        program: history.program.map(str::to_owned),
        standing,
        is_superseded: history.is_superseded(),
        steps,
        version: history
            .settings
            .version
            .as_deref()
            .map(|version| printable(start(version, LONGEST_VERSION))),
        election_timeout: history.settings.election_timeout,
        likely_election_timeout: history.timeout,
        election_timeout_origin: history.timeout_origin,
        heartbeat: history.settings.heartbeat,
        pre_vote: history.settings.pre_vote,
        from: troubles.outages.first().map_or(Time::LAST, |outage| outage.from).min(history.period.0),
        until: history.end(),
        members: summary::members(&quorum),
        leaders,
        outages: troubles.outages,
        campaigns_in_vain: troubles.campaigns,
        failed_writes,
        survived_stalls: summary::survived_stalls(history, &office),
        findings,
        complaints: charges
            .iter()
            .take(MOST_COMPLAINTS)
            .map(|charge| charge.group.complaint(history))
            .collect(),
        notes: Vec::new(),
    };
    summary::complete(history, &mut cluster);
    cluster.notes.extend(weighing::note_on_clients(history, &charges));
    cluster
}

/// Prepares the history, and finds its reigns. If there are too many, it begins with the latest.
fn latest_reigns(history: &mut History) -> Vec<Reign> {
    history.prepare();
    let mut reigns = reigns::find(history);
    if reigns.len() > MOST_LEADERS {
        reigns.drain(..reigns.len() - MOST_LEADERS);
        history.begin_at(reigns[0].from);
        history.prepare();
    }
    reigns
}

/// The reigns and the periods without a leader. A gap without a successor has no end.
fn office<'a>(reigns: &'a [Reign], gaps: &[Gap<'_>], outages: &[Outage]) -> Office<'a> {
    assert_eq!(gaps.len(), outages.len(), "each gap has its outage");

    let mut without_leader = Vec::new();
    for (gap, outage) in gaps.iter().zip(outages) {
        let until = if gap.new.is_some() { gap.until } else { Time::LAST };
        without_leader.push(outage.from.min(gap.noticed)..=until);
    }
    Office { reigns, without_leader }
}

//! The stories of outages, slow periods and lags, each with the proofs of its blame.

use super::answer::Answer;
use super::outage_text::{rerun_line, votes_line};
use super::periods::{Kind, Period, total};
use super::proofs::{Excess, Proofs, RetryStorm, Tested};
use super::stories::Story;
use super::words::{self, lasting, listed};
use anstyle::Style;
use squall_core::collections::SharedSort;
use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_core::trace::Setting;
use squall_findings::{Proof, Proven, Relief};
use squall_judges::format::{count, counted, moment, percent, short};
use squall_render::figures::lag_extent;
use squall_render::page::{FAINT, GOOD, ODD, Page};
use squall_render::text::failed_operations;
use squall_render::times::longest;
use squall_report::{Lag, Report, Source};

/// How many of the outages that found no room are named.
const NAMED: usize = 3;

/// What one of several causes adds to a harm is worth a figure from one part in this many on.
const NOTABLE: u64 = 100;

/// The stories, and what was left out.
pub(super) fn show_stories(page: &mut Page<'_>, answer: &Answer<'_>) {
    for (story, proofs) in &answer.stories {
        show_story(page, answer, story, corrected_why(answer.report, story, proofs).as_deref());
        let rerun = story.main().election.zip(proofs.without_obstacle);
        if let Some(line) = rerun.and_then(|(span, tried)| rerun_line(span, tried)) {
            page.paragraph(&line, GOOD);
        }
        show_proofs(page, answer.report, story, proofs);
    }

    let notes: Vec<String> =
        [calm(answer), left_out(answer), details(answer), untested(answer)].into_iter().flatten().collect();
    if !notes.is_empty() {
        page.gap();
    }
    notes.iter().for_each(|note| page.paragraph(note, FAINT));
}

/// A story without its proofs. A `corrected` reason replaces that of the report.
pub(super) fn show_story(
    page: &mut Page<'_>,
    answer: &Answer<'_>,
    story: &Story<'_>,
    corrected: Option<&str>,
) {
    let report = answer.report;
    let main = story.main();
    let episode = story.longest();
    let all: Vec<Period<'_>> = story.periods().copied().collect();
    let is_series = story.episodes.len() > 1;
    let extent = if is_series {
        format!("{} in all, with one cause", short(story.total()))
    } else {
        course(report, episode)
    };

    let slow: Vec<_> = all
        .iter()
        .filter(|period| period.kind == Kind::Slow)
        .map(|period| &report.slow_periods[period.place])
        .collect();
    match main.laggard() {
        Some(node) => {
            let lags: Vec<&Lag> = all.iter().map(|period| &report.lags[period.place]).collect();
            page.heading(&format!("Lag of {node}"), &extent);
            page.paragraph(&format!("{node} lagged {}.", lag_extent(&lags)), Style::new());
        }
        None => page.heading(&words::title(&all), &extent),
    }

    let why = corrected.or(main.why).unwrap_or("no cause was found");
    let mut text = match (is_series, episode) {
        (false, _) => format!("Why: {why}."),
        (true, [one]) if one.kind != Kind::Outage => {
            format!("The longest took {}: {why}.", lasting(one.length(), one.from))
        }
        (true, _) => {
            let time = lasting(total(episode), episode[0].from);
            format!("The longest, {}, took {time}: {why}.", words::periods(episode))
        }
    };

    // The reason for the main period may not tell why the trouble outlasted its fault.
    let late = episode.iter().filter(|period| period.blame.has_backoff_after_fault(period.from));
    if let Some(late) = late.max_by_key(|period| period.length()).filter(|late| late.from > main.from)
        && let Some(late_why) = late.why.filter(|late_why| *late_why != why)
    {
        text += &format!(" It went on for {}: {late_why}.", lasting(late.length(), late.from));
    }
    if !slow.is_empty() {
        let failed = format!("{} under a working leader.", failed_operations(slow));
        text = if main.kind == Kind::Slow { format!("{failed} {text}") } else { format!("{text} {failed}") };
    }
    page.paragraph(&text, Style::new());

    let election =
        episode.iter().filter(|period| period.election.is_some()).max_by_key(|period| period.length());
    let votes = election.and_then(|period| votes_line(period.election?, period.blame));
    let snapshots = main.laggard().and_then(|node| snapshots(answer.plan, report, node, main));
    votes.iter().chain(&snapshots).for_each(|line| page.paragraph(line, Style::new()));
}

/// A line for each blamed fault; last come those that made no difference.
pub(super) fn show_proofs(page: &mut Page<'_>, report: &Report, story: &Story<'_>, proofs: &Proofs) {
    let claim = story.claim();
    let part = match claim {
        _ if claim.len() == story.longest().len() => String::new(),
        [one] if one.kind == Kind::Slow => format!(" for the slow period at {}", moment(one.from)),
        _ => format!(" for {}", words::periods(claim)),
    };

    let mut all: Vec<&Tested> = proofs.faults.iter().collect();
    all.sort_shared_by_key(|tested| {
        tested.proven.as_ref().is_some_and(|proven| proven.proof == Proof::NotConfirmed)
    });
    for tested in all {
        let fault = words::suspect(report, &tested.suspect);
        let (result, style) = result(tested, claim);

        // `--phase` tests one period and may come to another result, so a doubt names its periods.
        let is_doubted = tested.proven.as_ref().is_some_and(|proven| proven.proof != Proof::Confirmed);
        let part = match claim {
            [_, _, ..] if is_doubted => format!(" for {} as a whole", words::periods(claim)),
            _ => part.clone(),
        };
        page.paragraph(&format!("Fault {fault}{part}: {result}."), style);
    }

    if let Some(Excess { offered, capacity }) = proofs.excess {
        let [offered, capacity, fitting] = [offered, capacity, capacity * 4 / 5].map(count);
        let rates = format!(
            "Clients offer {offered} operations/s, but the cluster serves only about {capacity}, even without faults."
        );
        page.paragraph(
            &format!("The steady load exceeds the capacity. {rates} A rate of {fitting} would fit."),
            GOOD,
        );
    }

    if let Some(RetryStorm { length, remains }) = proofs.retry_storm {
        let left = if remains == Duration::ZERO { "nothing".into() } else { short(remains) };
        let result = format!("Without retries, {left} is left of an overload of {}", short(length));
        page.paragraph(&format!("Retry storm: confirmed. {result}."), GOOD);
    }

    for proven in &proofs.also_needed {
        let fault = words::suspect(report, &proven.suspect);
        let remains = remains(proven, total(claim));
        page.paragraph(&format!("Fault {fault}{part}: an indirect cause. Without it, {remains}."), GOOD);
    }
}

/// The reason for the main period of a story, if the proofs change the one that the report gives.
pub(super) fn corrected_why(report: &Report, story: &Story<'_>, proofs: &Proofs) -> Option<String> {
    let corrected = why_without_refuted(report, story, proofs);
    if proofs.retry_storm.is_none() {
        return corrected;
    }

    let trigger = corrected.as_deref().or(story.main().why)?;
    Some(format!("{trigger}; the retries of clients then sustained the overload"))
}

/// The reason for the main period of a story, if the proofs refute a fault that the report's reason names.
/// It only lists what is still blamed.
fn why_without_refuted(report: &Report, story: &Story<'_>, proofs: &Proofs) -> Option<String> {
    let blame = story.main().blame;
    if !blame.faults().any(|fault| proofs.refutes(fault)) {
        return None;
    }

    let mut causes = Vec::new();
    for share in &blame.shares {
        match &share.source {
            Source::Fault(fault) if !proofs.refutes(fault) => {
                causes.push(format!("the fault {}", words::suspect(report, fault)));
            }
            Source::Setting(Setting::Software) => causes.push("the software itself".into()),
            Source::Setting(setting) => causes.push(format!("the setting {}", serde_json::json!(setting))),
            _ => {}
        }
    }
    if blame.has_waited {
        causes.push("a wait of the implementation".into());
    }
    Some(if causes.is_empty() { "no cause is confirmed".into() } else { listed(causes) })
}

/// How long an episode took, and whether there was a leader.
fn course(report: &Report, episode: &[Period<'_>]) -> String {
    let all = total(episode);
    let from = moment(episode[0].from);

    // Between two periods with a leader there was progress, even if one begins as the other ends.
    let is_unbroken = episode
        .array_windows()
        .all(|[one, next]| one.to >= next.from && (one.election.is_some() || next.election.is_some()));
    let parts = if is_unbroken { String::new() } else { format!("in {} periods ", episode.len()) };
    let onwards = format!("{parts}from {from} on");

    let leaderless = total(episode.iter().filter(|period| period.election.is_some()));
    let are_outages = episode.iter().all(|period| period.kind == Kind::Outage);
    let leader = || report.outages[episode[0].place].leader.filter(|_| episode.len() == 1);

    if leaderless == all {
        format!("{} without a leader {onwards}", short(all))
    } else if leaderless > Duration::ZERO {
        format!("{} {onwards}, {} of it without a leader", short(all), short(leaderless))
    } else if are_outages {
        let under = leader().map_or(String::new(), |leader| format!(" under {leader}"));
        format!("{} without progress{under} {onwards}", short(all))
    } else {
        lasting(all, episode[0].from)
    }
}

/// What is left of a harm of this length without a fault. The proof looks only at the time of that harm, so
/// it can't say how long the trouble of the other run lasts, or what causes it.
fn remains(proven: &Proven, length: Duration) -> String {
    match (proven.remains, proven.relief) {
        (Duration::ZERO, _) => "this does not happen".into(),
        (_, Relief::Later) => "this begins later".into(),
        (_, Relief::Leader) => "there is a leader for more of this time, but clients still wait".into(),
        (remains, _) if remains >= length => "all of this time is still affected".into(),
        (remains, _) => format!("{} of these {} are still affected", short(remains), short(length)),
    }
}

/// What the runs without a fault show about the harm of these periods.
fn result(tested: &Tested, claim: &[Period<'_>]) -> (String, Style) {
    if let Some(why) = &tested.given_up {
        return (format!("not tested, since a run of the proof did not reach its end ({why})"), FAINT);
    }
    let Some(proven) = &tested.proven else { return ("not tested".into(), FAINT) };
    let length = total(claim);
    let remains = remains(proven, length);
    let alone = if tested.is_complete { "" } else { " alone" };
    let instead = tested.stand_in.as_ref().map_or(String::new(), |(fault, from)| {
        format!(". In that run {} causes similar trouble from {} on", fault.name, moment(*from))
    });

    match &proven.proof {
        Proof::Confirmed => (format!("confirmed. Without it, {remains}{instead}"), GOOD),
        Proof::Together(others) => {
            let all = if others.len() == 1 { "both" } else { "them all" };
            let others = listed(others.iter().map(|other| &other.name));
            let is_shorter = proven.remains_alone.nanos() < length.nanos() - length.nanos() / NOTABLE;
            let extent = if is_shorter {
                format!(" for {} of the {}", short(proven.remains_alone), short(length))
            } else {
                String::new()
            };

            // The harm that is left may look different: there may be a leader that can't commit, for example.
            let harm = match claim[0].laggard() {
                Some(node) => format!("{node} still lags"),
                None if claim.iter().any(|period| period.kind == Kind::Slow) => {
                    "service is still poor".into()
                }
                None => "there is still an outage".into(),
            };
            let still = format!("Without it, {harm}{extent}, because of {others}{instead}");
            (format!("not the only cause. {still}. Without {all}, {remains}"), GOOD)
        }
        Proof::Chance => {
            let doubt = "With other random numbers the fault does not always make a difference";
            (format!("could be chance. Without it, {remains}. {doubt}"), ODD)
        }
        _ => (format!("not confirmed{alone}. Without it, {remains}"), ODD),
    }
}

/// How long a snapshot needs to reach a member, if that is a notable part of its lag.
fn snapshots(plan: &Plan, report: &Report, node: NodeId, period: &Period<'_>) -> Option<String> {
    let lag = &report.lags[period.place];
    let is_unblamed = period.blame.faults().next().is_none() && report.counters.snapshots_taken > 0;
    let bytes = plan
        .cluster
        .raft
        .quirks
        .snapshot_bytes
        .filter(|_| lag.snapshots + lag.snapshots_sent > 0 || is_unblamed)?;

    // The snapshot crosses the link from the last leader, which may have a bandwidth of its own.
    let leader =
        report.leaderships.iter().rfind(|office| office.from <= period.to && office.leader != node)?.leader;
    let own = plan.network.links.iter().rfind(|(from, to, _)| (*from, *to) == (leader, node));
    let bandwidth = own.map_or(&plan.network.default, |(_, _, link)| link).bandwidth?;
    let nanos = u128::from(bytes) * 1_000_000_000 / u128::from(bandwidth.get());
    let time = Duration::from_nanos(u64::try_from(nanos).ok()?);

    // Less than a tenth of the lag is not worth a sentence.
    (time.saturating_mul(10) >= period.length()).then(|| {
        format!(
            "A snapshot of {} bytes needs at least {} from {leader} to {node}. If {leader} compacts its log \
             meanwhile, {node} needs another.",
            count(bytes),
            short(time)
        )
    })
}

/// The outages and slow periods that found no room.
fn left_out(answer: &Answer<'_>) -> Option<String> {
    let (outages, slow): (Vec<Period<'_>>, Vec<Period<'_>>) =
        answer.left_out.iter().partition(|period| period.kind == Kind::Outage);
    let mut parts = Vec::new();
    if !outages.is_empty() {
        let named = listed(
            longest(&outages, NAMED, |period| period.length(), |period| period.place)
                .iter()
                .map(|period| period.number()),
        );
        let which = match outages.len() {
            1 => format!("phase {named}"),
            2..=NAMED => format!("phases {named}"),
            _ => format!("the longest are phases {named}"),
        };
        parts.push(format!(
            "{}, {} in all ({which})",
            counted(outages.len() as u64, "phase"),
            short(total(&outages))
        ));
    }
    if !slow.is_empty() {
        parts.push(format!("{}, {} in all", counted(slow.len() as u64, "slow period"), short(total(&slow))));
    }
    (!parts.is_empty()).then(|| format!("Not shown: {}.", parts.join("; ")))
}

/// How to see more of an outage, if one was mentioned.
fn details(answer: &Answer<'_>) -> Option<String> {
    let mut all = answer.stories.iter().flat_map(|(story, _)| story.periods()).chain(&answer.left_out);
    all.any(|period| period.kind == Kind::Outage).then(|| "`--phase K` shows the details of phase K.".into())
}

/// A sentence for a run in which nothing failed and no client was harmed.
fn calm(answer: &Answer<'_>) -> Option<String> {
    let are_lags = answer.stories.iter().all(|(story, _)| story.first().laggard().is_some());
    let has_failed =
        answer.report.failed() || !answer.failed.is_empty() || !answer.evidence.broken.told.is_empty();
    (are_lags && answer.left_out.is_empty() && !has_failed).then(|| {
        let done = answer
            .report
            .clients
            .share_of_operations()
            .map(|share| format!(" {} of the operations succeeded.", percent(share)));
        format!(
            "Nothing failed, and there was no outage after the first election.{}",
            done.unwrap_or_default()
        )
    })
}

/// How to get the proofs that would have taken too long, if there are any.
pub(super) fn untested(answer: &Answer<'_>) -> Option<String> {
    let mut all = answer.stories.iter().flat_map(|(_, proofs)| &proofs.faults);
    all.any(|tested| !tested.is_complete && tested.given_up.is_none())
        .then(|| "Some proofs need too many runs; `--prove` makes them all.".into())
}

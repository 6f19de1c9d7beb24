//! One outage in detail: its candidacies, the faults that were active, and the proofs.

use super::answer::Answer;
use super::periods::Period;
use super::spans::Explained;
use super::story_text::{corrected_why, show_proofs, untested};
use super::words::{fault_line, is_active};
use anstyle::Style;
use squall_core::time::Duration;
use squall_findings::Tried;
use squall_judges::format::{count, moment, short};
use squall_judges::{Answer as Reply, Candidacy, Cause, Election, FaultSpan};
use squall_render::page::{FAINT, GOOD, Page};
use squall_render::text::blamed_faults;
use squall_report::{Blame, Report};

/// Maximum number of faults that are listed as blamed, and as also active.
const FAULTS: usize = 6;

/// The one outage of this answer. `spans` has its election, if it had no leader.
pub(super) fn show_outage_in_detail(page: &mut Page<'_>, answer: &Answer<'_>, spans: &[Explained]) {
    let (report, Some((story, proofs))) = (answer.report, answer.stories.first()) else { return };
    let period = story.first();
    let number = period.number();
    let outage = &report.outages[period.place];
    let length = short(outage.length);
    let from = moment(outage.from);
    let why = match corrected_why(report, story, proofs) {
        Some(why) => format!("Why: {why}."),
        None => format!("Why: {}{}.", outage.why, blamed_faults(&outage.blame.fault_names())),
    };

    match (period.election, outage.leader) {
        (Some(span), _) => {
            let title = format!("Phase {number}  {}", span.why.cause);
            page.heading(&title, &format!("{length} without a leader from {from} on"));
            page.paragraph(&leaders(span), FAINT);
            page.paragraph(&why, Style::new());
            show_election(page, span);
        }
        (None, leader) => {
            let led = leader.map_or(String::new(), |leader| format!("  while {leader} led"));
            page.heading(
                &format!("Phase {number}{led}"),
                &format!("{length} without progress from {from} on"),
            );
            page.paragraph(&why, Style::new());
        }
    }

    show_active_faults(page, report, period);
    show_proofs(page, report, story, proofs);
    let reruns = spans.iter().filter_map(|outage| rerun_line(&outage.span, outage.tried?));
    reruns.for_each(|line| page.paragraph(&line, GOOD));
    untested(answer).iter().for_each(|note| page.paragraph(note, FAINT));
}

/// Where the time of an election went, and its candidacies.
fn show_election(page: &mut Page<'_>, span: &Election) {
    let why = &span.why;
    let shares = why.shares.iter().map(|(cause, time)| match cause {
        Cause::Start | Cause::LeaderDown | Cause::LeaderDeposed | Cause::LeaderGaveUp => {
            format!("waiting for an election {}", short(*time))
        }
        // The time in which all wait for a timer counts for whatever took the last leader away.
        Cause::DiskStalled if *cause == why.lost => {
            format!("waiting for disks or for an election {}", short(*time))
        }
        Cause::Overload | Cause::SlowLink | Cause::BreakerOpen if *cause == why.lost => {
            format!("{cause}, or waiting for an election {}", short(*time))
        }
        Cause::DiskStalled => format!("waiting for disks {}", short(*time)),
        _ => format!("{cause} {}", short(*time)),
    });
    page.paragraph(&format!("Where the time went: {}.", shares.collect::<Vec<_>>().join(", ")), FAINT);

    for candidacy in &why.candidacies {
        page.paragraph(&candidacy_line(candidacy), FAINT);
    }
    if why.more > 0 {
        let noun = if why.more == 1 { "candidacy" } else { "candidacies" };
        page.paragraph(&format!("And {} {noun} more.", count(why.more)), FAINT);
    }
}

/// The faults that are blamed for a period, then the others that were active in it.
fn show_active_faults(page: &mut Page<'_>, report: &Report, period: &Period<'_>) {
    let is_there =
        |fault: &FaultSpan| is_active(fault, (period.from, period.to)) || took_a_vote(fault, period);
    let is_blamed = |fault: &&FaultSpan| {
        let Some(from) = fault.from_ns else { return false };
        let mut own = period.blame.faults().filter(|blamed| blamed.source == fault.source);
        // A storm strikes many times. Its later blows count if they were active in the period.
        own.any(|blamed| blamed.from.nanos() == from || (blamed.from.nanos() < from && is_there(fault)))
    };
    let (blamed, mut others): (Vec<&FaultSpan>, Vec<&FaultSpan>) = report.faults.iter().partition(is_blamed);
    others.retain(|fault| is_there(fault));

    for (label, faults) in [("Blamed", blamed), ("Also active", others)] {
        for fault in faults.iter().take(FAULTS) {
            page.paragraph(&format!("{label}: {}.", fault_line(fault)), FAINT);
        }
        if faults.len() > FAULTS {
            page.paragraph(&format!("{label}: {} more.", count((faults.len() - FAULTS) as u64)), FAINT);
        }
    }
}

/// Who led before and after a span.
fn leaders(span: &Election) -> String {
    let why = &span.why;
    let before = match why.before {
        Some((leader, term)) => format!("{leader} led before, in term {term}"),
        None => "Nobody had led before".into(),
    };
    let after = match span.leader {
        Some(_) if span.leader == why.before => "it went on afterwards, without an election".into(),
        Some((leader, term)) => format!("then {leader} led, in term {term}"),
        None => "then nobody led until the run ended".into(),
    };
    format!("{before}; {after}.")
}

/// Whether a fault had destroyed a disk before an outage in which too few nodes could vote. Lost data stays
/// lost.
fn took_a_vote(fault: &FaultSpan, period: &Period<'_>) -> bool {
    let misses_some = |(cause, _): &(Cause, Duration)| matches!(cause, Cause::NoQuorumUp | Cause::LeaderDown);
    fault.action.takes_disks()
        && fault.from_ns.is_some_and(|from| from <= period.to.nanos())
        && period.election.is_some_and(|span| span.why.shares.iter().any(misses_some))
}

/// The result of the run without the obstacle of a span; none unless a leader came in half the time or less.
pub(super) fn rerun_line(span: &Election, tried: Tried) -> Option<String> {
    let (_, words) = squall_findings::remedy(span.why.cause)?;
    let outcome = match tried.vacant.filter(|vacant| vacant.saturating_mul(2) <= span.vacant)? {
        Duration::ZERO => "no time without a leader".into(),
        vacant => format!("a leader after {} instead of {}", short(vacant), short(span.vacant)),
    };
    Some(format!("The same run up to {}, but then {words}. Result: {outcome}.", moment(span.from)))
}

/// A sentence about the votes, if they took most of the time of a span: the split votes, or the first
/// refusal.
pub(super) fn votes_line(span: &Election, blame: &Blame) -> Option<String> {
    if let Some((Cause::SplitVote, time)) = span.why.shares.first().filter(|_| !blame.has_waited) {
        return Some(format!("Split votes took {} of the election.", short(*time)));
    }

    let is_refused = |candidacy: &&Candidacy| {
        candidacy.replies.iter().any(|reply| matches!(reply.answer, Reply::Refused(_)))
    };
    let matter = matches!(span.why.cause, Cause::VotesRefused | Cause::LogsBehind);
    span.why
        .candidacies
        .iter()
        .find(is_refused)
        .filter(|_| matter)
        .map(|candidacy| format!("At {}", candidacy_line(candidacy)))
}

/// A candidacy in a line.
fn candidacy_line(candidacy: &Candidacy) -> String {
    let asked = match candidacy.term {
        Some(term) => format!("asks for votes in term {term}"),
        None => "asks whether it would get votes".into(),
    };

    // Voters with the same answer are named together.
    let mut alike: Vec<(Reply, Vec<String>)> = Vec::new();
    for reply in &candidacy.replies {
        let same = if reply.answer == Reply::Underway { Reply::Awaited } else { reply.answer };
        match alike.iter_mut().find(|(answer, _)| *answer == same) {
            Some((_, voters)) => voters.push(reply.voter.to_string()),
            None => alike.push((same, vec![reply.voter.to_string()])),
        }
    }

    let replies = alike.iter().map(|(answer, voters)| {
        let voters = voters.join(" ");
        match answer {
            Reply::Granted => format!("granted by {voters}"),
            Reply::Refused(Some(why)) => format!("refused by {voters} ({why})"),
            Reply::Refused(None) => format!("refused by {voters}"),
            Reply::Awaited => format!("no answer yet from {voters}"),
            Reply::Lost(why) => format!("no answer from {voters} ({why})"),
            _ => format!("{voters}: {answer}"),
        }
    });
    let replies = replies.collect::<Vec<_>>().join("; ");
    let colon = if replies.is_empty() { "" } else { ": " };
    format!("{} {} {asked}{colon}{replies}.", moment(candidacy.at), candidacy.node)
}

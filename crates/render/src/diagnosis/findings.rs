//! The causes with their lines and remedies, and the complaints that are left.

use super::{MOST_MEMBERS, history, moment, standing};
use crate::page::{Block, FAINT, Page, TITLE};
use anstyle::Style;
use squall_judges::format::{count, counted, wrap};
use squall_logs::{Bound, Cause, Certainty, Cluster, Complaint, Evidence, Finding, Member, Span};

/// Maximum width of a quoted line, with its indent.
const WIDEST: usize = 100;

/// The same in a page, where a longer one would have to be scrolled.
const WIDEST_IN_PAGE: usize = 96;

/// Adds the first finding and the steps in at most `room` lines if it can, and then the other findings.
pub(super) fn fill_briefly(page: &mut Page<'_>, cluster: &Cluster, room: usize) {
    let Some((first, others)) = cluster.findings.split_first() else {
        return standing::fill_steps(page, cluster);
    };

    // Quotes give way until the remedy is on the screen, but one stays.
    let fits = |quotes: &usize| {
        let mut draft = Page::new(&page.form);
        fill_one(&mut draft, cluster, first, &main_title(first), *quotes);
        standing::fill_steps(&mut draft, cluster);
        draft.text.lines().count() <= room
    };
    let quotes = (1..=first.example.evidence.len()).rev().find(fits).unwrap_or(1);
    fill_one(page, cluster, first, &main_title(first), quotes);
    standing::fill_steps(page, cluster);

    for finding in others {
        let example = &finding.example;
        page.heading(&lesser_title(finding), &certainty(finding));

        // Only the line says what an unknown complaint is, and remedies refer to their line.
        let advice = own_advice(cluster, finding).filter(|_| finding.goes_on);
        let needs_line = advice.is_some() || example.cause == Cause::Complaint || is_mere_complaint(finding);
        let is_above = |line| first.example.evidence.iter().any(|above| is_same_line(above, line));
        match &example.evidence[..example.evidence.len().min(1)] {
            [line] if !needs_line || is_above(line) => {
                page.paragraph(
                    &format!("{} See {}:{}.", summary(finding), line.file, line.line),
                    Style::new(),
                );
            }
            line => {
                page.paragraph(&summary(finding), Style::new());
                evidence(page, cluster, line);
            }
        }
        if let Some(advice) = advice {
            page.paragraph(advice, Style::new());
        }
    }
}

/// Adds the first `most` findings in full.
pub(crate) fn fill(page: &mut Page<'_>, cluster: &Cluster, most: usize) {
    for (at, finding) in cluster.findings.iter().take(most).enumerate() {
        let title = if at == 0 { main_title(finding) } else { lesser_title(finding) };
        fill_one(page, cluster, finding, &title, usize::MAX);
    }
}

/// Adds a finding with at most this many `quotes`. Of its other lines it gives only the places.
fn fill_one(page: &mut Page<'_>, cluster: &Cluster, finding: &Finding, title: &str, quotes: usize) {
    let example = &finding.example;
    page.heading(title, &certainty(finding));
    page.paragraph(
        &summary(finding),
        if example.certainty == Certainty::Shown { TITLE } else { Style::new() },
    );
    if let Some(cost) = cost(cluster, finding) {
        page.paragraph(&cost, Style::new());
    }

    let mut quoted = example.evidence.clone();
    let mut places = Vec::new();
    while quoted.len() > quotes {
        let line = quoted.remove(least_telling(cluster, finding, &quoted));
        places.insert(0, format!("{}:{}", line.file, line.line));
    }
    evidence(page, cluster, &quoted);
    if !places.is_empty() {
        page.paragraph(&format!("See also {}.", places.join(", ")), FAINT);
    }

    if let Some(source) = &example.to_decide {
        page.paragraph(&format!("To confirm, look at {source}."), Style::new());
    }
    if let Some(advice) = own_advice(cluster, finding) {
        page.paragraph(advice, Style::new());
    }
}

/// The index of the line that a finding can best do without. The weightiest complaints tell most, and then
/// the lines of the member that is blamed.
fn least_telling(cluster: &Cluster, finding: &Finding, lines: &[Evidence]) -> usize {
    let place_in_order = |line: &Evidence| {
        let complaint =
            cluster.complaints.iter().position(|complaint| is_same_line(&complaint.example, line));
        (complaint.unwrap_or(usize::MAX), line.member != finding.example.member)
    };
    (0..lines.len()).max_by_key(|at| place_in_order(&lines[*at])).unwrap_or(0)
}

/// The advice of a finding, unless that is the steps which the report lists anyway.
fn own_advice<'a>(cluster: &Cluster, finding: &'a Finding) -> Option<&'a String> {
    finding.advice.as_ref().filter(|advice| **advice != cluster.steps.join(" "))
}

/// Whether a finding only quotes a line, with no trouble whose cause is left to decide.
fn is_mere_complaint(finding: &Finding) -> bool {
    finding.example.cause == Cause::Unknown && finding.example.to_decide.is_none()
}

fn main_title(finding: &Finding) -> String {
    match finding.example.cause {
        Cause::Unknown => finding.title.clone(),
        _ if finding.is_resolved => lesser_title(finding),
        Cause::Complaint => format!("Possible cause: {}", finding.title),
        _ => format!("Cause: {}", finding.title),
    }
}

fn lesser_title(finding: &Finding) -> String {
    match finding.example.cause {
        _ if is_mere_complaint(finding) => "Also logged".into(),
        Cause::Unknown => "Also: A problem with no known cause".into(),
        _ if finding.is_resolved => format!("Resolved: {}", finding.title),
        _ => format!("Also: {}", finding.title),
    }
}

fn summary(finding: &Finding) -> String {
    let is_one_of_several = finding.outages > 1 && finding.members.len() > 1 && names_member(finding);
    let opening = if is_one_of_several { "For example: " } else { "" };
    format!("{opening}{}.", finding.example.summary)
}

/// Whether the summary of a finding says whom it is about.
fn names_member(finding: &Finding) -> bool {
    finding.members.iter().any(|member| finding.example.summary.contains(member))
}

/// How sure a finding is.
fn certainty(finding: &Finding) -> String {
    let words = match finding.example.certainty {
        _ if finding.example.cause == Cause::Complaint => return String::new(),
        Certainty::Shown => "shown by the logs",
        Certainty::Likely => "likely",
        _ => return String::new(),
    };
    if finding.cases_as_certain == finding.cases {
        return format!("({words})");
    }
    format!(
        "({words} in {} of {} cases)",
        count(finding.cases_as_certain as u64),
        count(finding.cases as u64)
    )
}

/// What a cause has cost and whom it struck, as a sentence.
fn cost(cluster: &Cluster, finding: &Finding) -> Option<String> {
    let cause = finding.example.cause;
    let mut outages = history::outages(cluster);
    outages.retain(|outage| {
        outage.why.cause == cause
            || outage.why.summary == finding.example.summary
            || outage.kept_going_by.is_some_and(|kept| kept.cause == cause)
    });
    let bound = match history::bound_of_sum(&outages) {
        Bound::Exact => "",
        Bound::AtLeast => "at least ",
        Bound::AtMost => "at most ",
        _ => "about ",
    };

    let mut costs = Vec::new();
    if finding.without_leader > Span::default() {
        let outages = counted(finding.outages as u64, "outage");
        let in_all = if finding.outages > 1 { " in total" } else { "" };
        let verb = if cause == Cause::Unknown { "applies to" } else { "caused" };
        costs.push(format!("{verb} {outages} of {bound}{}{in_all}", finding.without_leader));
    }
    if finding.without_writes > Span::default() {
        costs.push(format!("kept clients from writing for {bound}{}", finding.without_writes));
    }
    if finding.campaigns_in_vain > 0 {
        costs.push(format!("led to {}", counted(finding.campaigns_in_vain as u64, "failed campaign")));
    }
    // The member of a lost quorum is its leader, and the summary has those that were away.
    let members = &finding.members[..finding.members.len().min(MOST_MEMBERS)];
    let adds_names = members.iter().any(|member| !finding.example.summary.contains(member));
    if adds_names && cause != Cause::QuorumDown {
        costs.push(format!("affects {}", members.join(", ")));
    }
    (!costs.is_empty()).then(|| format!("This {}.", costs.join(", and ")))
}

/// The complaints that no finding quotes, at most `most` of them. Effects of other trouble are left to
/// `--json`.
pub(crate) fn other_complaints(page: &mut Page<'_>, cluster: &Cluster, most: usize) {
    let is_quoted = |complaint: &Complaint| {
        let mut lines = cluster.findings.iter().flat_map(|finding| &finding.example.evidence);
        lines.any(|line| is_same_line(line, &complaint.example))
    };
    let others =
        cluster.complaints.iter().filter(|complaint| complaint.meaning.is_none() && !is_quoted(complaint));
    let lines: Vec<Evidence> = others.map(|complaint| complaint.example.clone()).collect();
    if lines.is_empty() {
        return;
    }

    page.heading("Other warnings and errors", "(not recognized)");
    evidence(page, cluster, &lines[..lines.len().min(most)]);
    if lines.len() > most {
        page.paragraph(
            &format!("Showing {most} of {}; `--json` has more.", count(lines.len() as u64)),
            FAINT,
        );
    }
}

fn is_same_line(one: &Evidence, other: &Evidence) -> bool {
    one.line == other.line && one.file == other.file
}

/// Quotes lines, each below its place.
pub(crate) fn evidence(page: &mut Page<'_>, cluster: &Cluster, lines: &[Evidence]) {
    const INDENT: &str = "    ";
    let width = page.room().min(WIDEST) - INDENT.len();

    let mut text = String::new();
    let mut block = Vec::new();
    for line in lines {
        let place = place(cluster, line);
        for part in wrap(&place, width).lines() {
            text += &format!("{INDENT}{}\n", page.styled(FAINT, part));
        }
        for part in wrap(&line.text, width).lines() {
            text += &format!("{INDENT}  {part}\n");
        }
        block.push((false, place));
        block.extend(wrap(&line.text, WIDEST_IN_PAGE).lines().map(|part| (false, format!("  {part}"))));
    }
    if !block.is_empty() {
        page.add_as(Block::Lines(block), &text);
    }
}

/// Where a line is, and for a complaint how often it comes.
fn place(cluster: &Cluster, line: &Evidence) -> String {
    let mut place = format!("{}:{}", line.file, line.line);
    if line.time.is_known() {
        place += &format!(" at {}", moment(cluster, line.time));
    }

    let is_start =
        |member: &Member| line.member.as_ref() == Some(&member.name) && member.starts.contains(&line.time);
    let complaint = cluster.complaints.iter().find(|complaint| is_same_line(&complaint.example, line));
    if complaint.is_none() && cluster.members.iter().any(is_start) {
        place += ", as it starts";
    }
    if let Some(complaint) = complaint.filter(|complaint| complaint.count > 1) {
        place += &format!(", {} times", count(complaint.count));
        if complaint.last.is_known() && complaint.last > complaint.first {
            // Of complaints of slowness, a later line may be quoted.
            if complaint.first < line.time {
                place += &format!(" from {}", moment(cluster, complaint.first));
            }
            place += &format!(" until {}", moment(cluster, complaint.last));
        }
    }
    place
}

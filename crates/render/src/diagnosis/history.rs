//! The lists of leaders, outages and campaigns in vain.

use super::moment;
use super::timeline::{Shows, lanes};
use crate::page::{FAINT, Grid, Page};
use squall_core::collections::SharedSort;
use squall_judges::format::{count, counted};
use squall_logs::{Bound, Cause, Cluster, Explanation, Span, Time};

/// A period in which clients could not write, with or without a leader.
pub(crate) struct Outage<'a> {
    pub(crate) from: Time,
    pub(crate) length: Span,
    bound: Bound,
    pub(crate) why: &'a Explanation,
    pub(crate) kept_going_by: Option<&'a Explanation>,
}

/// Whether the logs have anything to put on a timeline.
pub(crate) fn is_known(cluster: &Cluster) -> bool {
    // One leader and nothing else is no history.
    let has_absence =
        lanes(cluster).iter().any(|lane| lane.shows == Shows::Trouble) && !cluster.leaders.is_empty();
    let has_periods = cluster.leaders.len() > 1
        || has_absence
        || !outages(cluster).is_empty()
        || !cluster.campaigns_in_vain.is_empty();
    cluster.from.is_known() && has_periods
}

/// All periods in which clients could not write, in order.
pub(crate) fn outages(cluster: &Cluster) -> Vec<Outage<'_>> {
    let mut all = Vec::new();
    for outage in &cluster.outages {
        let kept_going_by = outage.kept_going_by.as_ref();
        all.push(Outage {
            from: outage.from,
            length: outage.length,
            bound: outage.bound,
            why: &outage.why,
            kept_going_by,
        });
    }
    for writes in &cluster.failed_writes {
        all.push(Outage {
            from: writes.from,
            length: writes.length,
            bound: Bound::AtLeast,
            why: &writes.why,
            kept_going_by: None,
        });
    }
    all.sort_shared_by_key(|outage| outage.from);
    all
}

/// Adds the lists, with at most `most` rows each.
pub(crate) fn fill(page: &mut Page<'_>, cluster: &Cluster, most: usize) {
    fill_outages(page, cluster, most);
    fill_leaders(page, cluster, most);
    fill_campaigns(page, cluster, most);
}

fn fill_outages(page: &mut Page<'_>, cluster: &Cluster, most: usize) {
    let outages = outages(cluster);
    page.heading("Outages", &total(cluster, &outages));

    let mut rows = Vec::new();
    for outage in longest(&outages, most, |outage| outage.length) {
        let mut why = sentence(cluster, outage.why);
        if let Some(kept) = outage.kept_going_by {
            why += &format!(" What kept it going: {}", sentence(cluster, kept));
        }
        rows.push(vec![
            moment(cluster, outage.from),
            format!("{}{}", mark(outage.bound), outage.length),
            why,
        ]);
    }
    list(page, Grid { rows, names: &["from", "for", "cause"], ..Grid::default() }, outages.len(), "longest");
}

/// The length of all outages. That there were none is said only with the evidence for it.
fn total(cluster: &Cluster, outages: &[Outage<'_>]) -> String {
    if outages.is_empty() {
        let words = if cluster.standing.can_write == Some(true) {
            "none in these logs"
        } else {
            "these logs can't show them"
        };
        return words.into();
    }

    let length = outages.iter().fold(Span::default(), |sum, outage| sum + outage.length);
    let total =
        format!("{}{length} in {}", mark(bound_of_sum(outages)), counted(outages.len() as u64, "period"));
    match cluster.outages.iter().filter(|outage| outage.needless).count() as u64 {
        0 => total,
        needless => format!("{total}; {}", counted(needless, "needless election")),
    }
}

/// How the sum of these lengths relates to the true one.
pub(super) fn bound_of_sum(outages: &[Outage<'_>]) -> Bound {
    let has = |bound| outages.iter().any(|outage| outage.bound == bound);
    match (has(Bound::AtLeast), has(Bound::AtMost)) {
        (true, false) => Bound::AtLeast,
        (false, true) => Bound::AtMost,
        (false, false) if !has(Bound::About) => Bound::Exact,
        _ => Bound::About,
    }
}

const fn mark(bound: Bound) -> &'static str {
    match bound {
        Bound::Exact => "",
        Bound::AtLeast => "≥",
        Bound::AtMost => "≤",
        _ => "~",
    }
}

/// An explanation in a list. One that a finding has told is only named.
fn sentence(cluster: &Cluster, why: &Explanation) -> String {
    if let Some(finding) = cluster.findings.iter().find(|finding| finding.example.summary == why.summary) {
        return format!("{} (see above).", finding.title);
    }
    match why.cause {
        Cause::Unknown => format!("{}.", why.summary),
        _ => format!("{} ({}).", why.summary, why.certainty),
    }
}

fn fill_leaders(page: &mut Page<'_>, cluster: &Cluster, most: usize) {
    let leaders = &cluster.leaders;
    if leaders.len() <= 1 {
        return;
    }
    page.heading("Leaders", &counted(leaders.len() as u64, "term"));

    let mut rows = Vec::new();
    for reign in &leaders[leaders.len().saturating_sub(most)..] {
        let term = reign.term.map_or("an unknown term".into(), |term| format!("term {term}"));
        let (mark, seen) = if reign.election_seen { ("", "") } else { ("≥", ", elected earlier") };
        let is_open = !reign.election_seen && reign.until == reign.from;
        let length = if is_open { "?".into() } else { format!("{mark}{}", reign.until - reign.from) };
        rows.push(vec![moment(cluster, reign.from), length, format!("{} in {term}{seen}", reign.leader)]);
    }
    list(page, Grid { rows, names: &["from", "for", "leader"], ..Grid::default() }, leaders.len(), "last");
}

/// A single campaign of a member that has just started says nothing, and is left out.
fn fill_campaigns(page: &mut Page<'_>, cluster: &Cluster, most: usize) {
    let vain: Vec<_> = cluster.campaigns_in_vain.iter().filter(|row| row.why.cause != Cause::Start).collect();
    if vain.is_empty() {
        return;
    }
    page.heading("Failed campaigns", &counted(vain.iter().map(|row| row.count as u64).sum(), "campaign"));

    let mut rows = Vec::new();
    for row in longest(&vain, most, |row| row.length) {
        let who = row.why.member.as_deref().unwrap_or_default();
        rows.push(vec![
            moment(cluster, row.from),
            format!("{} by {who}", row.count),
            sentence(cluster, &row.why),
        ]);
    }
    list(
        page,
        Grid { rows, names: &["from", "campaigns", "cause"], ..Grid::default() },
        vain.len(),
        "longest",
    );
}

/// The `most` longest, in their order.
fn longest<T>(all: &[T], most: usize, length: fn(&T) -> Span) -> impl Iterator<Item = &T> {
    let mut places: Vec<usize> = (0..all.len()).collect();
    places.sort_shared_by_key(|at| std::cmp::Reverse(length(&all[*at])));
    places.truncate(most);
    places.sort_shared();
    places.into_iter().map(|at| &all[at])
}

/// Adds a list that has the longest or the last of `all` rows, as `which` says.
fn list(page: &mut Page<'_>, grid: Grid, all: usize, which: &str) {
    let shown = grid.rows.len();
    if shown > 0 {
        page.grid(grid.numbers([1]));
    }
    if shown < all {
        page.paragraph(
            &format!("These are the {which} {shown} of {}; `--json` has all.", count(all as u64)),
            FAINT,
        );
    }
}

//! The record of a run's elections in lines, in a table and in JSON.

use super::page::{Grid, Page, WIDE};
use super::times::short_ns;
use anstyle::Style;
use serde::Serialize;
use squall_core::ids::NodeSet;
use squall_core::time::{Duration, Time};
use squall_experiment::{ElectionCounts, ElectionFigures};
use squall_judges::format::{count, counted, moment, percent, short};
use squall_judges::{Cause, ElectionReason, ElectionRecord, Succession, Summary, TwoLeaders, Window};
use squall_report::Report;

/// Maximum number of elections in a table.
const LISTED: usize = 20;

/// Stands in place of the length of an election that the run cut off.
pub(super) const UNFINISHED: &str = "unfinished";

/// Stands among the causes for the time in which a leader was effective, but no quorum followed it.
pub(super) const UNFOLLOWED: &str = "leader not followed";

/// What a needless failover did.
const NEEDLESS: &str = "needless: the leader was healthy, or back within 1s";

/// What a planned one did. Some software hands over by itself, so it need not follow a request.
const PLANNED: &str = "planned: the leader handed over, or was taken out";

/// The terms that the reports of one run and of many share.
pub(super) const LEGEND: [&str; 6] = [
    "failover: from when a leader failed, or last had contact with a quorum, until a new one led. If the \
     run ended first, it is unfinished and ranks longest.",
    "detect: until a node asked for votes. elect: from then until a node won.",
    "rounds: the terms with a candidate.",
    "split vote: a term with several candidates and no winner.",
    "needless: the old leader was healthy, or its trouble was over within 1s.",
    "interruption: a time without a leader, after which the same leader went on.",
];

/// The meaning of each of these causes of time without a leader, unless its name says it.
pub(super) fn causes_legend(causes: impl Iterator<Item = Cause>) -> Vec<String> {
    let meaning = |cause| match cause {
        Cause::LeaderDeposed => Some("a node campaigned although there was a leader, and so unseated it"),
        Cause::LeaderGaveUp => Some("it stepped down, as it heard from no quorum or was removed"),
        Cause::LogsBehind => Some("candidates lost, as their logs lacked entries"),
        Cause::RoundTrip => Some("election timeouts ran out before the votes could arrive"),
        Cause::BreakerOpen => Some("a circuit breaker held the leader's messages back"),
        Cause::DiskStalled => Some("votes waited to be written to disk"),
        _ => None,
    };
    causes.filter_map(|cause| Some(format!("{cause}: {}.", meaning(cause)?))).collect()
}

/// How many failovers were needless, and how many planned; none if all were due to failures.
pub(super) fn reasons_line(counts: &ElectionCounts) -> Option<String> {
    let reasons = [(counts.needless_failovers, NEEDLESS), (counts.planned_failovers, PLANNED)];
    let occurred = reasons.into_iter().filter(|(failovers, _)| *failovers > 0);
    let clauses =
        Vec::from_iter(occurred.map(|(failovers, reason)| format!("{} {reason}", count(failovers))));
    (!clauses.is_empty()).then(|| clauses.join(", "))
}

/// The split votes with a `seed` that has one, and the shares of failovers and cold starts that had any.
pub(super) fn split_votes_line(counts: &ElectionCounts, seed: Option<u64>) -> String {
    if counts.split_votes == 0 {
        return "none".into();
    }

    let kinds = [
        (counts.split_failovers, counts.failovers, "failover"),
        (counts.split_elections - counts.split_failovers, counts.elections - counts.failovers, "cold start"),
    ];
    let mut shares = Vec::new();
    for (split, all, kind) in kinds {
        shares.extend(match (split, all) {
            (_, 0) => None,
            (0, _) => Some(format!("no {kind}")),
            (_, 1) => Some(format!("the {kind}")),
            _ => Some(format!("{} of {kind}s", percent(split as f64 / all as f64))),
        });
    }
    let seed = seed.map_or(String::new(), |seed| format!("; see seed {seed}"));
    format!("{}, in {}{seed}", count(counts.split_votes), shares.join(" and "))
}

/// The rounds that were lost without a rival; none if there were none.
pub(super) fn lone_losers_line(counts: &ElectionCounts) -> Option<String> {
    let rounds = counted(counts.lone_losers, "round");
    (counts.lone_losers > 0).then(|| format!("{rounds} of voting had only one candidate, which lost"))
}

/// The longest failover of a run in a line; none if no leader was lost.
pub(super) fn failover_line(record: &ElectionRecord) -> Option<String> {
    let longest = record.longest_failover()?;
    let counts = ElectionCounts::new(record);

    let (length, rounds) = (short(longest.length()), counted(longest.rounds.all, "round"));
    let mut line = match longest.detect.zip(longest.elect()) {
        Some((Duration::ZERO, _)) => format!("{length}, all of it to elect in {rounds}"),
        Some((detect, elect)) => {
            format!("{length}: {} to detect the loss, {} to elect in {rounds}", short(detect), short(elect))
        }
        None => format!("{UNFINISHED}: no new leader after {length} and {rounds} of voting"),
    };
    if longest.rounds.split_votes > 0 {
        line += &format!(", with {}", counted(longest.rounds.split_votes, "split vote"));
    }

    if counts.failovers > 1 {
        let rank = if longest.is_unfinished() { "last" } else { "longest" };
        line += &format!("; the {rank} of {}", counted(counts.failovers, "failover"));
        line.extend(reasons_line(&counts).map(|reasons| format!(", of which {reasons}")));
    } else if longest.reason == ElectionReason::Planned {
        line += &format!("; {PLANNED}");
    } else if longest.reason == ElectionReason::Needless {
        line += "; needless, as the old leader was healthy or recovered within 1s";
    }
    Some(line)
}

/// For how long several nodes acted as leader, in a line; none if that never happened.
pub(super) fn two_leaders_line(periods: &[TwoLeaders]) -> Option<String> {
    let longest = periods.iter().rev().max_by_key(|period| period.length())?;
    let nodes = Vec::from_iter(longest.nodes.iter().map(|node| node.to_string())).join(" and ");
    let all = if longest.nodes.len() == 2 { "both" } else { "all" };
    let (length, from) = (short(longest.length()), moment(longest.from));

    let mut line = format!("{nodes} {all} acted as leader for {length} from {from} on");
    if periods.len() > 1 {
        let total = periods.iter().fold(Duration::ZERO, |sum, period| sum + period.length());
        line += &format!("; {} in {} such periods", short(total), count(periods.len() as u64));
    }
    Some(line)
}

/// How long an election took, if it ended.
pub(super) fn length(election: &Succession) -> String {
    if election.is_unfinished() { UNFINISHED.into() } else { short(election.length()) }
}

const fn reason(election: &Succession) -> &'static str {
    match election.reason {
        ElectionReason::ColdStart => "cold start",
        ElectionReason::Failure => "failure",
        ElectionReason::Planned => "planned",
        ElectionReason::Needless => "needless",
    }
}

/// The length by which an election is ranked. An unfinished one has that of the run, which no other reaches.
fn ranked_length(election: &Succession, report: &Report) -> Duration {
    if election.is_unfinished() { report.simulated } else { election.length() }
}

/// The times to detect, elect, announce and recover.
fn phases(election: &Succession) -> [Option<Duration>; 4] {
    [election.detect, election.elect(), election.announce, election.recover]
}

/// Statistics of a run's failovers: of their lengths, and then of their [`phases`].
pub(super) fn summaries(report: &Report) -> [Option<Summary>; 5] {
    std::array::from_fn(|column| {
        let time = |failover| match column {
            0 => Some(ranked_length(failover, report)),
            _ => phases(failover)[column - 1],
        };
        Summary::of(report.election_record.failovers().iter().filter_map(time).map(Duration::nanos).collect())
    })
}

impl Page<'_> {
    /// The section on the elections of a run.
    pub(super) fn elections(&mut self, report: &Report) {
        let record = &report.election_record;
        let counts = ElectionCounts::new(record);
        let cold_start = if record.cold_start().is_some() { "the cold start and " } else { "" };
        let reasons = reasons_line(&counts).map_or(String::new(), |reasons| format!("; {reasons}"));
        self.heading("Elections", &format!("{cold_start}{}{reasons}", counted(counts.failovers, "failover")));
        if record.successions.is_empty() && record.interruptions.is_empty() {
            return;
        }

        self.table_of_elections(report);
        self.paragraph(&format!("Split votes: {}.", split_votes_line(&counts, None)), Style::new());
        for line in [lone_losers_line(&counts), two_leaders_line(&report.two_leaders)].into_iter().flatten() {
            self.paragraph(&format!("{line}."), Style::new());
        }
        if let Some(longest) = record.interruptions.iter().map(Window::length).max() {
            let text =
                format!("Interruptions: {}, the longest {}.", count(counts.interruptions), short(longest));
            self.paragraph(&text, Style::new());
        }

        let shares = report.causes().into_iter().map(|(cause, time)| format!("{cause} {}", short(time)));
        let unfollowed = Some(report.unfollowed()).filter(|time| *time > Duration::ZERO);
        let shares = shares.chain(unfollowed.map(|time| format!("{UNFOLLOWED} {}", short(time))));
        let shares = shares.collect::<Vec<_>>().join(", ");
        self.paragraph(&format!("Time without a leader, by its cause: {shares}."), Style::new());
        self.legend(&causes_legend(report.causes().into_iter().map(|(cause, _)| cause)));
        self.legend(&LEGEND);
        self.legend(&[
            "announce: from the win until all reachable members had heard from the winner.",
            "recover: from the win until a new command of a client was committed.",
        ]);
    }

    fn table_of_elections(&mut self, report: &Report) {
        let all = &report.election_record.successions;
        let shown = super::times::longest(all, LISTED, |one| ranked_length(one, report), |one| one.from);

        let times = ["from", "length", "detect", "elect", "announce", "recover"];
        let names = times.into_iter().chain(["rounds", "split", "leader", "term", "reason"]);
        let mut grid = Grid::with_head(names).numbers(0..10);
        grid.rows.extend(shown.iter().copied().map(row));
        if report.election_record.failovers().len() > 1 {
            grid.rules.push(grid.rows.len());
            add_summaries(report, &mut grid);
        }

        self.grid(if self.form.width < WIDE { grid.without(&[9, 10]) } else { grid });
        if shown.len() < all.len() {
            self.paragraph(&format!("The {LISTED} longest are shown, in order of time."), Style::new());
        }
    }
}

fn row(election: &Succession) -> Vec<String> {
    let from = if election.is_failover() { moment(election.from) } else { "start".into() };
    let winner = election.leader.map(|(leader, term)| [leader.to_string(), term.to_string()]);

    let mut row = vec![from, length(election)];
    row.extend(phases(election).map(|time| time.map_or("-".into(), short)));
    row.extend([election.rounds.all, election.rounds.split_votes].map(count));
    row.extend(winner.unwrap_or(["none".into(), "-".into()]));
    row.push(reason(election).into());
    row
}

/// Adds statistics over the failovers.
fn add_summaries(report: &Report, grid: &mut Grid) {
    let is_unfinished = |nanos: u64| nanos >= report.simulated.nanos();
    let time = |nanos: u64| if is_unfinished(nanos) { UNFINISHED.into() } else { short_ns(nanos) };

    let columns = summaries(report);
    let mut row = |name: &str, figure: &dyn Fn(&Summary) -> String| {
        let figures = columns.iter().map(|column| column.as_ref().map_or("-".into(), figure));
        grid.faint_first(std::iter::once(name.to_string()).chain(figures).collect());
    };
    row("count", &|column| count(column.count));
    row("mean", &|column| if is_unfinished(column.max) { "-".into() } else { short_ns(column.mean) });
    row("p50", &|column| time(column.p50));
    row("p90", &|column| time(column.p90));
    row("p99", &|column| time(column.p99));
    row("max", &|column| time(column.max));
}

/// The keys of the record in the JSON of a run.
#[derive(Serialize)]
pub(super) struct Document {
    cold_start: Option<Election>,
    failovers: Vec<Election>,
    interruptions: Vec<Interruption>,
    election_figures: ElectionFigures,
    /// Left out if there was never more than one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    two_leaders: Vec<Overlap>,
}

#[derive(Serialize)]
struct Overlap {
    nodes: NodeSet,
    from_ns: Time,
    length_ns: u64,
}

#[derive(Serialize)]
struct Election {
    reason: ElectionReason,
    from_ns: Time,
    length_ns: u64,
    unfinished: bool,
    detect_ns: Option<u64>,
    elect_ns: Option<u64>,
    rounds: u64,
    split_votes: u64,
    lone_losers: u64,
    leader: Option<u32>,
    term: Option<u64>,
}

#[derive(Serialize)]
struct Interruption {
    from_ns: Time,
    length_ns: u64,
}

impl Document {
    pub(super) fn new(report: &Report) -> Self {
        let record = &report.election_record;
        let interruption =
            |period: &Window| Interruption { from_ns: period.from, length_ns: period.length().nanos() };
        let overlap = |period: &TwoLeaders| Overlap {
            nodes: period.nodes,
            from_ns: period.from,
            length_ns: period.length().nanos(),
        };
        Self {
            cold_start: record.cold_start().map(Election::new),
            failovers: record.failovers().iter().map(Election::new).collect(),
            interruptions: record.interruptions.iter().map(interruption).collect(),
            election_figures: ElectionFigures::of(report),
            two_leaders: report.two_leaders.iter().map(overlap).collect(),
        }
    }
}

impl Election {
    fn new(election: &Succession) -> Self {
        Self {
            reason: election.reason,
            from_ns: election.from,
            length_ns: election.length().nanos(),
            unfinished: election.is_unfinished(),
            detect_ns: election.detect.map(Duration::nanos),
            elect_ns: election.elect().map(Duration::nanos),
            rounds: election.rounds.all,
            split_votes: election.rounds.split_votes,
            lone_losers: election.rounds.lone_losers,
            leader: election.leader.map(|(node, _)| node.0),
            term: election.leader.map(|(_, term)| term.0),
        }
    }
}

//! The election and liveness report over many seeds, on one screen.

use super::clients::show_lost;
use super::events::{Room, event_rows};
use super::failures::show_failure_groups;
use super::shares::{met_despite_outage_text, waived_explanation};
use super::summary::{endings, implementation_suffix, seeds_text, show_allowance, statement};
use crate::load::Load;
use crate::page::{FAINT, Form, Grid, ODD, Page};
use anstyle::Style;
use squall_experiment::Metric;
use squall_experiment::batch::Batch;
use squall_experiment::metric::{
    CLIENT_AVAILABILITY, DOWNTIME, LEADERLESS, LONGEST_OUTAGE, MEAN_LATENCY, MEAN_WAIT, TAIL_LATENCY,
    THROUGHPUT, TIME_WITH_SERVICE, WORST_GROUP,
};
use squall_experiment::verdict::{Caveat, MainHarm, main_harm};
use squall_judges::{RunVerdict, arguments_for, option_for, program_for};

/// The metrics of the table, the most telling first.
const SHOWN: [Metric; 10] = [
    DOWNTIME,
    MEAN_WAIT,
    LONGEST_OUTAGE,
    CLIENT_AVAILABILITY,
    WORST_GROUP,
    TAIL_LATENCY,
    LEADERLESS,
    TIME_WITH_SERVICE,
    THROUGHPUT,
    MEAN_LATENCY,
];

/// The first figures of the table, which a report keeps however little room it has.
const MAIN_FIGURES: usize = 5;

/// The report for a terminal, which leaves room for the `last_lines`.
pub fn batch_screen(batch: &Batch, form: &Form<'_>, last_lines: &str) -> String {
    Page::screen(form, last_lines, |page, most| {
        let statement = statement(batch);
        let (answer, confidence) = statement.split_once(": ").unwrap_or((&statement, ""));
        let but = match batch.outcomes.caveat() {
            Some(Caveat::Unsafe) => ", but unsafe",
            Some(Caveat::AllowedFailures) => ", which is allowed",
            None => "",
        };
        page.title(
            &batch.scenario,
            &format!("{answer}{but}  ({}{})", seeds_text(batch), implementation_suffix(batch)),
        );
        if batch.outcomes.total.runs < batch.seeds.end - batch.seeds.start {
            page.paragraph(&endings(batch), ODD);
        }
        page.package(batch.implementation);
        show_lost(&batch.lost_writes, batch.outcomes.total.runs, page);
        show_overview(batch, page, most);

        // The last lines say why runs have no verdict.
        let confidence = if batch.outcomes.lacking.is_some() { "" } else { confidence };
        let separator = if confidence.is_empty() { "" } else { "; " };
        page.paragraph(&format!("{confidence}{separator}--full has all tables"), FAINT);
    })
}

/// What failed, for how long, and why. Lists are cut to about `most` items.
pub(super) fn show_overview(batch: &Batch, page: &mut Page<'_>, most: usize) {
    if batch.excused.runs > 0 {
        page.paragraph(&waived_explanation(&batch.excused), ODD);
    }
    show_allowance(batch, page);
    show_failure_groups(&batch.failures, "", most.div_ceil(3), page);

    // The failures of a red report are its headline.
    let room = Room::for_lists_of(most);
    let headline = headline(batch).filter(|_| room >= Room::Some || !batch.failed());
    headline.iter().for_each(|headline| page.paragraph(headline, Style::new()));
    if let Some(met) = batch.met_despite_outage.as_ref().filter(|_| room >= Room::Much || !batch.failed()) {
        page.paragraph(&met_despite_outage_text(met), ODD);
    }
    if most > 1 {
        page.loads(&[("", &load_of(batch))]);
    }

    page.gap();
    page.grid(service_grid(batch, most.max(MAIN_FIGURES)));
    page.gap();
    page.grid(event_rows(batch, room, most, page.is_for_terminal()));

    if let Some(seed) = worst_seed(batch) {
        let (program, option) = (program_for(batch.implementation), option_for(batch.implementation));
        page.copyable(
            "worst run",
            &format!("{program} run {} --seed {seed}{option}", arguments_for(&batch.file)),
        );
    }
}

/// The seed with the longest wait. If that run passed and another failed, it is one that failed.
fn worst_seed(batch: &Batch) -> Option<u64> {
    let waits =
        [DOWNTIME, WORST_GROUP, LEADERLESS].into_iter().filter_map(|metric| batch.series(metric).worst);
    let longest = waits.filter(|(time, _)| *time > 0).map(|(_, seed)| seed).next();
    let has_failed =
        |seed: &u64| batch.each.iter().any(|run| run.seed == *seed && run.verdict != RunVerdict::Pass);
    match batch.failing.first() {
        Some(first) => longest.filter(has_failed).or(Some(first.seed)),
        None => longest,
    }
}

pub(super) fn load_of(batch: &Batch) -> Load {
    Load::new(&batch.courses)
}

/// For how long clients, or else nodes, had to wait.
pub(super) fn headline(batch: &Batch) -> Option<String> {
    let mean = |metric| batch.series(metric).estimate(metric).mean;
    let (metric, harm) = match main_harm(mean, batch.deadline) {
        MainHarm::SlowService => (MEAN_WAIT, "Slow service: the mean wait was"),
        MainHarm::GroupDowntime => (WORST_GROUP, "A group of clients had no service for"),
        MainHarm::Downtime => (DOWNTIME, "Clients had no service for"),
        MainHarm::Nothing => return Some("Clients had no outage in any run.".into()),
        MainHarm::NoClients => (LEADERLESS, "No client asked. There was no leader for"),
    };
    let [median, worst] = median_and_worst(batch, metric)?;
    Some(format!("{harm} {median} in the median run, and {worst} at worst."))
}

fn median_and_worst(batch: &Batch, metric: Metric) -> Option<[String; 2]> {
    let series = batch.series(metric);
    Some([series.estimate(metric).median?, series.worst?.0 as f64].map(|value| metric.text(value)))
}

fn service_grid(batch: &Batch, most: usize) -> Grid {
    let row = |metric: Metric| {
        let series = batch.series(metric);
        let says_nothing = metric != CLIENT_AVAILABILITY && series.values.iter().all(|value| *value == 0);
        let is_repetition = metric == LONGEST_OUTAGE && series.values == batch.series(DOWNTIME).values;
        let [median, worst] = median_and_worst(batch, metric).filter(|_| !says_nothing && !is_repetition)?;
        Some(vec![metric.label(), median, worst, series.worst?.1.to_string()])
    };
    let mut grid = Grid::with_head(["per run", "median", "worst", "with seed"]).numbers(1..4);
    grid.rows.extend(SHOWN.into_iter().filter_map(row).take(most));
    grid
}

//! The report on each scenario against the first: on one screen, as a page, and as JSON.

use super::{Average, NOT_RANKED, Row, SideBySide};
use crate::batch::allowance::allowance_words;
use crate::batch::failures::show_failure_groups;
use crate::comparison::ranking_words;
use crate::html;
use crate::load::Side;
use crate::page::{BAD, Block, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, TITLE, blocks, listed};
use anstyle::Style;
use serde::Serialize;
use squall_core::statistics::FEWEST_PAIRS;
use squall_experiment::metric::{
    CLIENT_AVAILABILITY, COLD_START, DOWNTIME, FAILOVER, LEADERLESS, MEAN_WAIT, NEEDLESS_FAILOVERS, ROUNDS,
    SERVICE, SPLIT_ELECTIONS, TIME_TO_DETECT, TIME_TO_ELECT, TOPICS, UNFINISHED_FAILOVERS,
};
use squall_experiment::ranking::{Lineup, PairRanking, has_enough_seeds};
use squall_experiment::{Comparison, Metric, Ruling};
use squall_judges::format::counted;

/// These are shown even if they did not change, unless no run has them.
const OF_ELECTIONS: [Metric; 8] = [
    UNFINISHED_FAILOVERS,
    FAILOVER,
    TIME_TO_DETECT,
    TIME_TO_ELECT,
    ROUNDS,
    SPLIT_ELECTIONS,
    NEEDLESS_FAILOVERS,
    COLD_START,
];

/// How the other scenarios differ from the first.
#[derive(Serialize)]
pub struct PairwiseReport<'a> {
    baseline: &'a str,
    /// Whether all scenarios are variants of the baseline.
    ranked: bool,
    /// Which meet the goal, and which is best.
    #[serde(skip_serializing_if = "Option::is_none")]
    conclusion: Option<String>,
    variants: Vec<Variant<'a>>,
    #[serde(skip)]
    all: &'a SideBySide,
}

#[derive(Serialize)]
struct Variant<'a> {
    scenario: &'a str,
    statement: String,
    /// The settings in which it differs.
    changes: &'a [String],
    #[serde(flatten)]
    comparison: Comparison,
    #[serde(skip)]
    row: &'a Row,
}

impl SideBySide {
    /// The comparison; none for a single scenario or a large suite.
    pub fn pairwise_report(&self) -> Option<PairwiseReport<'_>> {
        let (first, others) = self.rows.split_first().filter(|_| self.lineup() != Lineup::Suite)?;
        let ranked = self.lineup() == Lineup::Variants;
        let variants = others.iter().map(|row| {
            let (ranking, comparison) = row.against(first);
            let statement = if !ranked {
                format!("{} is not ranked against {}", row.name, first.name)
            } else if !has_enough_seeds(row.trials.0.len()) {
                format!("{} needs at least {FEWEST_PAIRS} seeds to be compared with {}", row.name, first.name)
            } else {
                let misses_goal = row.combination(&[&first.trials, &row.trials]).meets_goal == Some(false);
                let but =
                    if misses_goal && ranking == PairRanking::Better { ", but misses the goal" } else { "" };
                format!("{} {} {}{but}", row.name, ranking_words(ranking), first.name)
            };
            Variant { scenario: &row.name, statement, changes: &row.changes, comparison, row }
        });
        let conclusion = ranked.then(|| self.opening()).flatten();
        Some(PairwiseReport {
            baseline: &first.name,
            ranked,
            conclusion,
            variants: variants.collect(),
            all: self,
        })
    }

    /// The title and the content of its page; none for a single scenario or a large suite.
    pub fn blocks(&self) -> Option<(String, Vec<Block>)> {
        match &self.sweep {
            Some(sweep) => Some(self.page_of_values(sweep)),
            None => self.pairwise_report().map(|report| report.blocks()),
        }
    }

    /// The comparison or the suite for a terminal, which leaves room for the `last_lines`.
    pub fn screen(&self, form: &Form<'_>, last_lines: &str) -> String {
        if let Some(sweep) = &self.sweep {
            return self.screen_of_values(sweep, form, last_lines);
        }

        let report = self.pairwise_report().filter(|report| report.ranked);
        Page::screen(form, last_lines, |page, most| {
            match &report {
                Some(report) => report.fill(page, most, true),
                None => {
                    page.title(&self.failed_scenarios(), "(figures are means)");
                    self.suite(page, most);
                }
            }
            page.paragraph("--full has all tables, and the report of each scenario.", FAINT);
        })
    }

    /// The scenarios that failed, and then the others.
    fn suite(&self, page: &mut Page<'_>, most: usize) {
        let (failed, passed): (Vec<&Row>, Vec<&Row>) = self.rows.iter().partition(|row| row.has_failed);
        let shown = failed.into_iter().chain(passed).take(most);
        page.grid(Self::by_scenario(shown, |row, metric| row.mean(metric)));
        page.more(self.rows.len(), most, "scenario");

        self.harm(page, most.div_ceil(4));
        if self.lineup() == Lineup::Unrelated {
            page.paragraph(NOT_RANKED, FAINT);
        }
    }

    fn failed_scenarios(&self) -> String {
        let failed = self.rows.iter().filter(|row| row.has_failed).count();
        format!("{failed} of {} failed", counted(self.rows.len() as u64, "scenario"))
    }

    /// The lost writes and the failures of at most `most` scenarios.
    pub(super) fn harm(&self, page: &mut Page<'_>, most: usize) {
        self.unsafe_runs(page, most);
        for row in self.rows.iter().filter(|row| row.has_failed).take(most) {
            show_failure_groups(&row.failures, &format!(" of {}", row.name), 1, page);
            if let Some(words) = row.allowance.and_then(allowance_words) {
                page.paragraph(&words, Style::new());
            }
        }
    }

    fn sides(&self) -> Vec<Side<'_>> {
        self.rows.iter().map(|row| (&*row.name, &row.load)).collect()
    }
}

impl PairwiseReport<'_> {
    /// The title and the content of a page.
    pub(crate) fn blocks(&self) -> (String, Vec<Block>) {
        if !self.ranked {
            return (self.all.failed_scenarios(), blocks(NO_KINDS, |page| self.all.suite(page, usize::MAX)));
        }

        let blocks = blocks(NO_KINDS, |page| {
            self.fill(page, usize::MAX, self.variants.len() > 1);
            self.all.show_tested(page);
            self.all.table(page);
        });
        match &self.variants[..] {
            [only] => (only.statement.clone(), blocks),
            all => (format!("{} variants of {}", all.len(), self.baseline), blocks),
        }
    }

    /// The load of all sides as an SVG file; none if no client asked.
    pub(crate) fn picture(&self) -> Option<String> {
        html::load_chart(&self.all.sides()).map(|chart| chart.file())
    }

    fn fill(&self, page: &mut Page<'_>, most: usize, with_statements: bool) {
        let share = most / self.variants.len();
        self.conclusion.iter().for_each(|conclusion| page.paragraph(conclusion, TITLE));
        for Variant { statement, changes, comparison, .. } in &self.variants {
            if with_statements {
                page.paragraph(&format!("{statement}."), TITLE);
            }
            if share == 0 {
                continue;
            }
            let gain =
                comparison.notable(Ruling::Better).next().map(|gain| format!("Better: {}.", gain.words()));
            let effects = Vec::from_iter(gain.into_iter().chain(comparison.side_effects()));
            if !effects.is_empty() {
                page.paragraph(&effects.join(" "), Style::new());
            }
            if !changes.is_empty() {
                page.paragraph(&format!("Changed: {}.", listed(changes, share)), Style::new());
            }
        }

        self.all.harm(page, most.div_ceil(4));
        page.loads(&self.all.sides());
        page.gap();
        page.grid(self.means(most));
        page.yardstick(self.all.yardstick);

        for Variant { row, .. } in &self.variants {
            let old = &self.all.rows[0].effects;
            let new = row
                .effects
                .iter()
                .filter(|effect| effect.action.is_none() && old.iter().all(|old| old.name != effect.name));
            let new: Vec<String> = new.map(|effect| format!("{} ({})", effect.name, effect.text)).collect();
            if !new.is_empty() && share > 2 {
                page.paragraph(
                    &format!("Only in the runs of {}: {}.", row.name, listed(&new, share)),
                    Style::new(),
                );
            }
        }
    }

    /// The means of the main metrics, and of those that changed.
    fn means(&self, most: usize) -> Grid {
        let rows = &self.all.rows;
        let has_clients = rows.iter().any(|row| SERVICE.iter().any(|metric| row.has(*metric)));
        let main: &[Metric] =
            if has_clients { &[DOWNTIME, MEAN_WAIT, CLIENT_AVAILABILITY] } else { &[LEADERLESS] };
        let is_telling = |metric: &Metric| {
            main.contains(metric) || self.variants.iter().any(|variant| variant.word_on(*metric).is_some())
        };
        let is_shown = |metric: &&Metric| {
            is_telling(metric) || (OF_ELECTIONS.contains(metric) && rows.iter().any(|row| row.has(**metric)))
        };

        // If there is too little room, each topic keeps its first metric, and then those that changed.
        let mut ranked: Vec<_> =
            TOPICS.iter().flat_map(|topic| topic.iter().filter(is_shown).enumerate()).collect();
        ranked.sort_by_key(|(rank, metric)| (*rank > 0, !is_telling(metric), *rank));
        ranked.truncate(most);

        let corner = format!("{} of {}", Average::Mean.name(), counted(rows[0].trials.seeds(), "seed"));
        let mut grid = Grid::with_head([&corner].into_iter().chain(rows.iter().map(|row| &row.name)));
        if rows.iter().any(|row| row.trials.failed() > 0) {
            grid.rows.push(["failed runs".into()].into_iter().chain(rows.iter().map(Row::failed)).collect());
        }
        for metric in Metric::all().filter(|metric| ranked.iter().any(|(_, shown)| *shown == metric)) {
            let (mut cells, mut styles) = (vec![metric.label(), rows[0].mean(metric)], Vec::new());
            for variant in &self.variants {
                let (word, style) = variant.word_on(metric).unwrap_or_default();
                styles.push((cells.len(), style));
                cells.push(variant.row.mean(metric) + word);
            }
            grid.push_styled(cells, styles);
        }
        grid.rows.push(self.all.safety());
        grid
    }
}

impl Variant<'_> {
    /// What follows the value of a metric; none unless it clearly changed.
    fn word_on(&self, metric: Metric) -> Option<(&'static str, Style)> {
        let words =
            [(Ruling::Better, ", better", GOOD), (Ruling::Worse, ", worse", BAD), (Ruling::Changed, "", ODD)];
        let has = |ruling| self.comparison.notable(ruling).any(|change| change.metric == metric);
        words.into_iter().find(|(ruling, ..)| has(*ruling)).map(|(_, word, style)| (word, style))
    }
}

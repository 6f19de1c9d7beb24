//! What a sweep shows, in a few sentences.

use super::{Cell, FAILED, Sweep, ranked, ruling_among, short_name};
use crate::experiment::metric::{
    BUSY, CLIENT_AVAILABILITY, COLD_START, DOWNTIME, LEADER_AVAILABILITY, LEADERLESS, MESSAGES,
    SPLIT_ELECTIONS, UNFINISHED_FAILOVERS, Unit, WHOLE, WORST_GROUP,
};
use crate::experiment::{ERROR, FEWEST, Metric, Ruling, Wish};
use crate::render::page::listed;
use squall_judges::report::format::count;

/// Service begins to collapse where clients get less than this share of what they get with the best value.
/// It takes a saturated node to call it that, or a further fall to the second share.
const FAILING: f64 = 0.9;
const COLLAPSED: f64 = 0.5;
const SATURATED: f64 = 0.98 * WHOLE;

/// Two means are near each other if they differ by less than this share of the better one.
const NEAR: f64 = 0.25;

/// Clients don't notice these by themselves, so they decide last.
const INDIRECT: [Metric; 3] = [SPLIT_ELECTIONS, COLD_START, MESSAGES];

/// A list in a sentence names this many items.
const NAMED: usize = 3;

/// A larger grid would need too many comparisons for ties and for fields without an effect.
const MOST_CELLS_COMPARED: usize = 24;

/// A cell that is clearly better than another in one figure.
struct Lead<'a> {
    metric: Metric,
    best: &'a Cell,
    other: &'a Cell,
}

impl Sweep {
    pub(super) fn conclude(&self) -> Vec<String> {
        // Wrong answers are no service, however quick they are.
        let (unsafe_cells, safe): (Vec<&Cell>, Vec<&Cell>) =
            self.cells.iter().partition(|cell| cell.is_unsafe);
        let mut sentences = Vec::new();
        if !unsafe_cells.is_empty() {
            let is_allowed = unsafe_cells.iter().all(|cell| cell.mean(FAILED) == Some(0.0));
            let allowed = if is_allowed { ", as the scenario allows" } else { "" };
            sentences.push(format!("Safety rules broke with {}{allowed}.", self.names(&unsafe_cells)));
        }
        if self.cells.len() < 2 {
            return sentences;
        }
        if self.seeds() < FEWEST {
            sentences.push(format!("A comparison needs at least {FEWEST} seeds."));
            return sentences;
        }

        let collapses = self.collapses();
        if collapses.is_empty() {
            sentences.extend(self.on_load());
            sentences
                .extend(self.leads_among(&safe).unwrap_or_else(|| Vec::from_iter(self.range_among(&safe))));
        }
        sentences.extend(collapses);

        let never_elects = |cell: &&Cell| cell.mean(UNFINISHED_FAILOVERS) >= Some(1.0);
        let leaderless = Vec::from_iter(self.cells.iter().filter(never_elects));
        sentences.extend(
            (!leaderless.is_empty())
                .then(|| format!("With {}, each run ends without a leader.", self.names(&leaderless))),
        );

        if sentences.is_empty() {
            return vec![format!(
                "No clear difference in service between the values of {}.",
                self.fields.join(" and ")
            )];
        }
        sentences.extend(self.fields_without_effect());
        sentences
    }

    /// Where service collapses from one value of the main field to the next, for each value of the others.
    fn collapses(&self) -> Vec<String> {
        let Some(field) = self.main_field() else { return Vec::new() };
        let collapse = |line: &Vec<&Cell>| {
            let best = ranked(CLIENT_AVAILABILITY, line).first()?.mean(CLIENT_AVAILABILITY)?;
            let gets = |cell: &Cell, share: f64| cell.mean(CLIENT_AVAILABILITY) >= Some(best * share);
            line.iter().find(|cell| !gets(cell, COLLAPSED) || cell.mean(BUSY) >= Some(SATURATED))?;

            let serves = |cell: &Cell| gets(cell, FAILING);
            let edges = Vec::from_iter(line.windows(2).filter(|pair| serves(pair[0]) != serves(pair[1])));
            let [&[one, next]] = edges[..] else { return None };
            let (good, bad) = if serves(one) { (one, next) } else { (next, one) };
            if !bad.pairs(good, CLIENT_AVAILABILITY).fell(0.0, ERROR) {
                return None;
            }

            let others = self.name(good, |other| other != field);
            let service =
                if others.is_empty() { "Service".into() } else { format!("With {others}, service") };
            Some(format!(
                "{service} collapses between {} and {}: {} are served instead of {}.",
                self.name(good, |other| other == field),
                bad.values[field],
                bad.text(CLIENT_AVAILABILITY),
                good.text(CLIENT_AVAILABILITY),
            ))
        };
        self.lines_along(field).iter().filter_map(collapse).take(NAMED + 1).collect()
    }

    /// The figures that may rank these cells, the most telling first. A scenario may well expect the trouble
    /// that it shows, so failed runs are not among them.
    fn deciding(&self, cells: &[&Cell]) -> Vec<Metric> {
        let is_slight = |metric: Metric| {
            let ranked = ranked(metric, cells);
            INDIRECT.contains(&metric) && ranked.iter().all(|other| is_near(metric, ranked[0], other))
        };
        let mut figures = self.differing.clone();
        figures.retain(|metric| *metric != FAILED && !is_slight(*metric));
        figures.sort_by_key(|metric| INDIRECT.contains(metric));
        figures
    }

    /// The cells that keep a node busy all the time, and the ends of the capacity if they are far apart.
    fn on_load(&self) -> Vec<String> {
        let saturated = Vec::from_iter(self.cells.iter().filter(|cell| cell.mean(BUSY) >= Some(SATURATED)));
        let mut sentences = Vec::from_iter(
            (!saturated.is_empty())
                .then(|| format!("A node is always busy with {}.", self.names(&saturated))),
        );

        let mut known = Vec::from_iter(self.cells.iter().filter_map(|cell| Some((cell.capacity?, cell))));
        known.sort_by_key(|(rate, _)| *rate);
        if let [least, .., most] = known[..]
            && most.0 as f64 > least.0 as f64 * (1.0 + NEAR)
        {
            let [most, least] = [most, least]
                .map(|(rate, cell)| format!("{}/s with {}", count(rate), self.name(cell, |_| true)));
            sentences.push(format!("The capacity is about {most}, and {least}."));
        }
        sentences
    }

    /// The best cell by the most telling figure that has one, its equals, and what it gives up.
    fn leads_among(&self, cells: &[&Cell]) -> Option<Vec<String>> {
        let mut figures = self.deciding(cells).into_iter();
        let is_better = |metric, best, other| self.ruling(metric, other, best) == Some(Ruling::Better);
        let lead = figures.find_map(|metric| {
            let ranked = ranked(metric, cells);
            let other =
                ranked.iter().skip(1).rev().take(NAMED).find(|other| is_better(metric, ranked[0], other))?;
            Some(Lead { metric, best: ranked[0], other })
        })?;

        let mut sentences = Vec::new();
        if !self.differing.contains(&DOWNTIME) && self.shown().contains(&DOWNTIME) {
            sentences.push("No clear difference in downtime.".into());
        }
        sentences.push(self.words(&lead, ["the highest", "the shortest", "the fewest"]));
        if lead.best.mean(FAILED) > lead.other.mean(FAILED) {
            sentences.push("It misses what the scenario expects more often, though.".into());
        }

        let mut rivals = ranked(lead.metric, cells).split_off(1);
        let is_equal = |rival: &&Cell| {
            rival.values != lead.other.values
                && is_near(lead.metric, lead.best, rival)
                && self
                    .differing
                    .iter()
                    .filter(|metric| ![FAILED, MESSAGES, COLD_START].contains(metric))
                    .all(|metric| ruling_among(1, *metric, rival, lead.best) != Some(Ruling::Better))
        };
        let equals = Vec::from_iter(rivals.iter().copied().take(MOST_CELLS_COMPARED).filter(is_equal));
        sentences.extend((!equals.is_empty()).then(|| format!("About as good: {}.", self.names(&equals))));

        // Only the next best cells are worth a trade.
        rivals.truncate(NAMED);
        let price = figures.find_map(|metric| {
            let best = rivals
                .iter()
                .find(|rival| is_better(metric, rival, lead.best) && !is_near(metric, rival, lead.best))?;
            Some(Lead { metric, best, other: lead.best })
        });
        sentences
            .extend(price.map(|price| format!("But {}", self.words(&price, ["higher", "shorter", "fewer"]))));
        Some(sentences)
    }

    /// The ends of the first figure that differs, for cells that can't be ranked, such as different loads.
    fn range_among(&self, cells: &[&Cell]) -> Option<String> {
        let metric =
            self.deciding(cells).into_iter().chain([FAILED]).find(|metric| self.differs(*metric, cells))?;
        let ranked = ranked(metric, cells);
        let [from, to] = [ranked.first()?, ranked.last()?]
            .map(|cell| format!("{} with {}", cell.text(metric), self.name(cell, |_| true)));
        Some(format!("The values differ in {}: from {from} to {to}.", metric.name))
    }

    fn words(&self, &Lead { metric, best, other }: &Lead<'_>, [high, short, few]: [&str; 3]) -> String {
        let needs_full_name =
            [CLIENT_AVAILABILITY, WORST_GROUP, LEADERLESS, LEADER_AVAILABILITY].contains(&metric);
        let figure = if needs_full_name { metric.name } else { short_name(metric) };
        let degree = match (metric.wish, metric.unit) {
            (Wish::More, _) => high,
            (_, Unit::Time) => short,
            _ => few,
        };
        let [name, other_name] =
            [self.name(best, |_| true), self.name(other, |field| other.values[field] != best.values[field])];
        format!(
            "{name} has {degree} {figure}: {}, against {} with {other_name}.",
            best.text(metric),
            other.text(metric)
        )
    }

    fn fields_without_effect(&self) -> Vec<String> {
        let has_effect = |field: usize| {
            self.lines_along(field).iter().any(|line| {
                line.len() == 1
                    || line.iter().any(|cell| cell.is_unsafe != line[0].is_unsafe)
                    || self.differing.iter().any(|metric| self.differs(*metric, line))
            })
        };
        let without = (0..self.fields.len())
            .filter(|field| self.cells.len() <= MOST_CELLS_COMPARED && !has_effect(*field));
        without.map(|field| format!("{} makes no clear difference.", self.fields[field])).collect()
    }

    fn names(&self, cells: &[&Cell]) -> String {
        listed(&Vec::from_iter(cells.iter().map(|cell| self.name(cell, |_| true))), NAMED)
    }
}

fn is_near(metric: Metric, better: &Cell, other: &Cell) -> bool {
    let means = better.mean(metric).zip(other.mean(metric)).filter(|_| !other.is_lower_bound(metric));
    let is_availability = metric.unit == Unit::Share && metric.wish == Wish::More;
    means.is_some_and(|(better, other)| {
        (other - better).abs() <= NEAR * if is_availability { WHOLE - better } else { better }
    })
}

//! A study's results as an HTML page: a table for each quantity, with charts of the distributions for times.

use super::document::sentence;
use super::quantity::{Kind, Quantity};
use super::results::{CellResult, Results};
use super::summary::opening;
use super::text::{notes, size, table};
use maud::{Html, html};
use squall_judges::format::{count, counted};
use squall_render::html::{self, Axes, Curve, MOST_CURVES, code, curves};
use squall_render::times::short_ns;

/// Number of charts for a quantity, and how many are visible without a click.
const PICTURES: usize = 24;
const SHOWN: usize = 4;

/// Number of rows in a table.
const ROWS: usize = 500;

/// The results as a self-contained HTML page.
pub(crate) fn html(results: &Results) -> String {
    let body = html! {
        h1 { (results.name) }
        p { (size(results)) "." }
        @if !results.about.is_empty() { p { (code(&results.about)) } }
        (html::blocks(&opening(results)))
        @for note in notes(results) { p.faint { (code(&note)) } }
        @for (place, quantity) in results.quantities() { (section(results, (place, quantity))) }
    };
    html::page(&format!("{}: {}", results.name, size(results)), &body)
}

/// The first chart as an SVG file; none if no time was measured.
pub(super) fn picture(results: &Results) -> Option<String> {
    let (place, quantity) = results.quantities().find(|(_, quantity)| quantity.kind == Kind::Time)?;
    let group = groups(results, quantity).into_iter().next()?;
    let all = group.curves(place);
    let axes = Axes::around(all.iter())?;
    let title = format!("{}: {}", results.name, group.title);
    let about = group.description(results, place);
    Some(curves(("distribution", &title, &about), by(results), axes, &all).file())
}

/// The section about a quantity.
fn section(results: &Results, (place, quantity): (usize, Quantity)) -> Html {
    let more = results.cells.len().saturating_sub(ROWS) as u64;
    html! {
        h2 { (quantity.name) }
        p { (sentence(quantity)) "." }
        @if quantity.kind == Kind::Time { (pictures(results, (place, quantity))) }
        (html::headed(quantity.name, &table(results, (place, quantity), ROWS)))
        @if more > 0 {
            p.faint { (counted(more, "more cell")) " are left out; the CSV and JSON files have all." }
        }
    }
}

/// Cells that differ only on the last axis, which share a chart.
struct Group<'a> {
    title: String,
    cells: &'a [CellResult],
}

/// A cell's values on all axes but the last.
fn others(cell: &CellResult) -> &[String] {
    cell.values.split_last().map_or(&[], |(_, others)| others)
}

/// The cells, grouped by chart.
fn groups<'a>(results: &'a Results, quantity: Quantity) -> Vec<Group<'a>> {
    let alike = results.cells.chunk_by(|a, b| others(a) == others(b));
    let of = |cells: &'a [CellResult]| {
        let fixed = cells.first().map(others).unwrap_or_default();
        let fixed: Vec<String> =
            results.axes.iter().zip(fixed).map(|(axis, value)| format!(", {axis} {value}")).collect();
        let parts = cells.len().div_ceil(MOST_CURVES);
        cells.chunks(MOST_CURVES).zip(1..).map(move |(cells, part)| {
            let part = if parts > 1 { format!(" ({part} of {parts})") } else { String::new() };
            Group { title: format!("Distribution of {}{}{part}", quantity.name, fixed.concat()), cells }
        })
    };
    alike.flat_map(of).collect()
}

/// The charts of a time's distributions. All have the same scales.
fn pictures(results: &Results, (place, quantity): (usize, Quantity)) -> Html {
    let groups = groups(results, quantity);
    let all: Vec<Vec<Curve<'_>>> = groups.iter().map(|group| group.curves(place)).collect();
    let Some(axes) = Axes::around(all.iter().flatten()) else { return html! {} };
    let draw = |nth: usize| {
        let (group, id) = (&groups[nth], format!("{}-{}", quantity.name.replace(' ', "-"), nth + 1));
        let chart =
            curves((&id, &group.title, &group.description(results, place)), by(results), axes, &all[nth]);
        html! { @if groups.len() > 1 { h3 { (group.title) } } (chart.picture()) }
    };
    let drawn: Vec<Html> = (0..groups.len().min(PICTURES)).map(draw).collect();
    let (shown, hidden) = drawn.split_at(SHOWN.min(drawn.len()));
    let left_out = groups.len().saturating_sub(PICTURES) as u64;
    html! {
        @for picture in shown { (picture) }
        @if !hidden.is_empty() {
            details {
                summary { (counted(hidden.len() as u64, "more picture")) }
                @for picture in hidden { (picture) }
            }
        }
        p.faint {
            "Each line shows the share of trials that took longer than a given time" (by(results))
            @if results.some_are_unfinished() { "; lines that reach the edge have unfinished trials" }
            ". "
            @if left_out > 0 { (counted(left_out, "more picture")) " are left out. " }
            "The table has the numbers."
        }
    }
}

impl<'a> Group<'a> {
    fn curves(&self, place: usize) -> Vec<Curve<'a>> {
        let cells = self.cells.iter().filter_map(|cell| {
            let steps = &cell.figures.get(place)?.steps;
            Some(Curve { name: name(cell), steps, of: cell.trials - cell.without_election() })
        });
        cells.collect()
    }

    /// The chart in words.
    fn description(&self, results: &Results, place: usize) -> String {
        let each = self.cells.iter().filter_map(|cell| {
            let half = cell.figures.get(place)?.percentiles.get(1).filter(|_| cell.trials > 1)?;
            let half = half.map_or("never".to_owned(), |nanos| format!("in {}", short_ns(nanos)));
            Some(format!("{} {half}", name(cell)))
        });
        let each: Vec<String> = each.collect();
        format!(
            "The share of {} trials that took longer than a time{}. Half of them end: {}.",
            count(results.trials),
            by(results),
            each.join(", ")
        )
    }
}

/// The axis on which the curves of a chart differ.
fn by(results: &Results) -> String {
    results.axes.last().map_or(String::new(), |axis| format!(", by {axis}"))
}

/// A cell's name within its chart.
fn name(cell: &CellResult) -> &str {
    cell.values.last().map_or("all trials", String::as_str)
}

#[cfg(test)]
mod tests {
    use super::super::quantity::quantities;
    use super::super::results::Figures;
    use super::*;
    use crate::markup::{is_well_formed, stands_alone};
    use squall_core::plan::Measure;
    use squall_experiment::ranking::{Checked, Setup};
    use std::collections::BTreeMap;

    /// Results of a grid with these numbers of values on its axes.
    fn results(sizes: &[usize], trials: u64, name: &str) -> Results {
        let of = |quantity: &Quantity, at: u64| {
            let value = |trial: u64| match quantity.kind {
                Kind::YesNo => trial % 2,
                _ => (at + 1) * 1_000_000 + trial * trial,
            };
            let known = |trial: u64| (!trial.is_multiple_of(5)).then(|| value(trial));
            let column: Vec<Option<u64>> = (0..trials).map(known).collect();
            Figures::new(*quantity, &column)
        };
        let planned: usize = sizes.iter().product();
        let cell = |nth: usize| {
            let place = |axis: usize| nth / sizes[axis + 1..].iter().product::<usize>() % sizes[axis];
            let all = quantities(Measure::FirstLeader);
            CellResult {
                unsafe_trials: None,
                flaws: BTreeMap::new(),
                checked: Checked::Never,
                setup: Setup::default(),
                values: (0..sizes.len()).map(|axis| format!("{name}{}", place(axis))).collect(),
                trials,
                unfinished: trials / 5,
                panicked: 0,
                figures: all.iter().map(|quantity| of(quantity, nth as u64)).collect(),
                each: Vec::new(),
            }
        };
        Results {
            tested: Vec::new(),
            name: name.into(),
            about: name.into(),
            first_seed: "0".into(),
            trials,
            implementation: squall_core::plan::Implementation::Squall,
            axes: (0..sizes.len()).map(|axis| format!("{name}-{axis}")).collect(),
            parameters: Vec::new(),
            scenario: String::new(),
            planned: planned as u64,
            cells: (0..planned).map(cell).collect(),
        }
    }

    #[test]
    fn a_page_is_self_contained_and_has_its_charts() {
        for (sizes, pictures) in [(&[][..], 1), (&[3], 1), (&[2, 3], 2), (&[13], 2), (&[30, 2], 24)] {
            let results = results(sizes, 50, "x");
            let page = html(&results);
            for text in [&page, &picture(&results).expect("a picture")] {
                is_well_formed(text);
                stands_alone(text);
            }
            // Two widths each of total, detect and elect.
            assert_eq!(page.matches("<svg").count(), 2 * 3 * pictures, "{sizes:?}");
            let curves = (results.cells.len()).min(pictures * sizes.last().copied().unwrap_or(1));
            assert_eq!(
                page.matches("H972\"><title>").count(),
                3 * curves,
                "some trials did not finish: {sizes:?}"
            );
            assert_eq!(page.contains("more pictures are left out"), sizes == [30, 2]);
            assert_eq!(page.matches("<table>").count(), 8, "one for each quantity, and the settings");
        }
    }

    #[test]
    fn the_page_of_a_large_grid_says_what_it_leaves_out() {
        let page = html(&results(&[40, 40], 100, "x"));
        is_well_formed(&page);
        assert!(page.len() < 7 * 500_000, "{} bytes", page.len());
        assert_eq!(page.matches("1,100 more cells are left out").count(), 7);
        assert!(html(&results(&[2, 2], 0, "x")).contains("<table>"), "also without trials");
    }

    #[test]
    fn names_are_escaped() {
        let page = html(&results(&[2, 2], 9, "<b>&\"'|`x\n</title>"));
        is_well_formed(&page);
        assert!(page.contains("&lt;b&gt;&amp;&quot;") && !page.contains("<b>&"));
    }
}

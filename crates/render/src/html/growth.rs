//! A chart of a number that grows from run to run.

use super::charts::{BOTTOM, Chart, HEIGHT, TOP};
use super::frame::{Axis, Drawing, LEFT, n, stack, step};
use super::tables::table;
use crate::page::Grid;
use maud::{Html, html};
use squall_judges::format::count;

/// Maximum number of rows in the table.
const LISTED: usize = 40;

/// Id and title of the chart, and what it counts.
pub struct Grown<'a> {
    pub id: &'a str,
    pub title: &'a str,
    pub counts: &'a str,
}

/// The chart of these steps, each a number of runs and the value reached after them.
pub fn growth(grown: &Grown<'_>, steps: &[(u64, u64)], runs: u64) -> Html {
    let Some(&(last, most)) = steps.last() else { return html! {} };
    let about = format!(
        "{} over the runs, in the order of their seeds: {} after {} of {} runs, and no more after that.",
        grown.counts,
        count(most),
        count(last),
        count(runs)
    );
    html! {
        (Chart::new((grown.id, grown.title, &about), |frame| draw(frame.axis(runs.max(last)), grown, steps, most)).captioned())
        details {
            summary { "The same as a table" }
            (table(grown.title, &listed(grown, steps)))
        }
    }
}

fn draw(axis: Axis, grown: &Grown<'_>, steps: &[(u64, u64)], most: u64) -> Drawing {
    let frame = axis.frame;
    let y = |number: u64| BOTTOM - (BOTTOM - TOP) * number as f64 / most.max(1) as f64;
    let mut path = format!("M{} {}", n(LEFT), n(BOTTOM));
    for (after, number) in steps {
        path += &format!("H{}V{}", n(axis.x(*after)), n(y(*number)));
    }
    path += &format!("H{}", n(frame.right()));
    let each = if most > 4 { step(most, 10) * 2 } else { 1 };
    let content = html! {
        @for at in (0..=most / each).map(|tick| tick * each) { (frame.level(y(at), &count(at))) }
        (axis.ticks_with(TOP, BOTTOM, |runs, _| count(runs)))
        path.line d=(path) {}
    };
    stack([frame.legend(grown.counts, &[]), (HEIGHT, content)])
}

fn listed(grown: &Grown<'_>, steps: &[(u64, u64)]) -> Grid {
    let mut grid = Grid::with_head(["after runs", grown.counts]).numbers([0, 1]);
    let every = steps.len().div_ceil(LISTED).max(1);
    let last = steps.len() - 1;
    let listed = steps.iter().enumerate().filter(|(at, _)| at % every == 0 || *at == last);
    grid.rows.extend(listed.map(|(_, (after, number))| vec![count(*after), count(*number)]));
    grid
}

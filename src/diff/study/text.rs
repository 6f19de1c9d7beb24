//! The changes in a study as text.

use super::compare::{NAMED, OfCell, OfQuantity, OfStudy};
use crate::diff::figure::points;
use crate::diff::values::{FEWEST, LEGEND, Ruling, signed};
use crate::render::page::{FAINT, Grid, ODD, Page};
use crate::study_results::{Kind, shown};
use squall_judges::report::format::{count, counted};

impl OfStudy {
    /// Puts the changes on a page.
    pub(in crate::diff) fn fill(&self, page: &mut Page<'_>) {
        let same = if self.is_nothing() { ", no change: every value is the same" } else { "" };
        let size =
            format!("{} and {} of each in both", counted(self.cells, "cell"), counted(self.seeds, "seed"));
        page.heading(&self.study, &format!("{size}{same}"));
        for unpaired in &self.unpaired {
            page.paragraph(&format!("not compared: {unpaired}"), ODD);
        }
        page.parameters_changed(&self.parameters);
        if self.scenario_differs && self.parameters.is_empty() {
            page.paragraph("The scenario changed, but none of the parameters listed in reports.", ODD);
        }
        if !self.panicked.is_empty() {
            page.paragraph(&self.panics(), ODD);
        }
        if self.is_nothing() {
            return;
        }
        for quantity in &self.quantities {
            self.quantity(quantity, page);
        }
        page.gap();
        if self.quantities.iter().flat_map(|it| &it.cells).any(|it| (it.values.pairs as usize) < FEWEST) {
            let text = format!("too few: an interval needs {FEWEST} seeds with a value in both reports.");
            page.paragraph(&text, FAINT);
        }
        page.paragraph(LEGEND, FAINT);
    }

    /// The values of a cell on its axes, such as " with voters 3"; empty without axes.
    fn with(&self, place: &[String], separator: &str) -> String {
        let values: Vec<String> =
            self.axes.iter().zip(place).map(|(axis, value)| format!("{axis} {value}")).collect();
        if values.is_empty() { String::new() } else { format!(" with {}", values.join(separator)) }
    }

    /// A sentence about cells in which the number of panics changed.
    fn panics(&self) -> String {
        let cells = self.panicked.iter().take(NAMED).map(|it| {
            let [(old, of_old), (new, of_new)] =
                [it.old, it.new].map(|[some, all]| (count(some), count(all)));
            let place = self.with(&it.place, " and ");
            format!("{new} of {of_new} trials{place} (before: {old} of {of_old})")
        });
        let cells = cells.collect::<Vec<_>>().join("; ");
        let more = self.panicked.len().saturating_sub(NAMED) as u64;
        let more = if more == 0 { String::new() } else { format!("; and {}", counted(more, "more cell")) };
        format!("The software under test panicked in {cells}{more}. That alone is no regression.")
    }

    fn quantity(&self, quantity: &OfQuantity, page: &mut Page<'_>) {
        let changed: Vec<&OfCell> =
            quantity.cells.iter().filter(|cell| cell.values.ruling != Ruling::Same).collect();
        let same = quantity.cells.len() - changed.len();
        if changed.is_empty() {
            return;
        }
        page.heading(&quantity.name, "");
        page.paragraph(&quantity.meaning, FAINT);
        let axes = self.axes.len();
        let names = ["pairs", "old", "new", "difference", "95 % interval", ""];
        let names = self.axes.iter().map(String::as_str).chain(names);
        let mut grid = Grid::with_head(names).numbers(axes..axes + 4);
        for OfCell { place, values } in changed {
            let cells = values.cells(|it| shown(quantity.kind, it), |it| difference(quantity.kind, it));
            let row = place.iter().cloned().chain([count(values.pairs)]).chain(cells).collect();
            grid.push_styled(row, [(axes + 5, values.word().1)]);
        }
        page.grid(grid);
        if same > 0 {
            page.paragraph(&format!("no change in {}", counted(same as u64, "more cell")), FAINT);
        }
    }

    /// Descriptions of the regressions.
    pub(in crate::diff) fn regressions(&self) -> Vec<String> {
        let worse = self.quantities.iter().flat_map(|it| it.cells.iter().map(move |cell| (it, cell)));
        let described = worse.filter(|(_, cell)| cell.values.regressed).map(|(quantity, cell)| {
            let place = self.with(&cell.place, ", ");
            let by = cell.values.by(|value| difference(quantity.kind, value));
            format!("{}: {} got worse{place}: {by}", self.study, quantity.name)
        });
        described.collect()
    }
}

/// A difference with its sign; for shares and rates in percentage points.
fn difference(kind: Kind, value: f64) -> String {
    signed(value, |size| match kind {
        Kind::Share => points(size / 1e7),
        Kind::YesNo => points(size * 100.0),
        Kind::Time | Kind::Count => shown(kind, size),
    })
}

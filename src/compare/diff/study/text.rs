//! The changes in a study as text.

use super::compare::{NAMED, OfCell, OfQuantity, OfStudy};
use crate::compare::diff::text::show_parameters_changed;
use crate::compare::diff::values::{LEGEND, change_by, points, ruling_word, signed, value_cells};
use crate::compare::study::{Kind, shown};
use squall_experiment::{FEWEST, Ruling};
use squall_judges::format::{count, counted};
use squall_render::page::{FAINT, Grid, ODD, Page};

impl OfStudy {
    /// Puts at most `most` of the clear changes on a page, the regressions first.
    pub(in crate::compare::diff) fn fill_briefly(&self, page: &mut Page<'_>, most: usize) {
        self.introduce(page, most);
        let all = self
            .quantities
            .iter()
            .flat_map(|quantity| quantity.cells.iter().map(move |cell| (quantity, cell)));
        let mut clear: Vec<_> = all
            .filter(|(_, cell)| {
                matches!(cell.values.ruling, Ruling::Better | Ruling::Worse | Ruling::Changed)
            })
            .collect();
        clear.sort_by_key(|(_, cell)| !cell.values.regressed);

        let mut grid = Grid::with_head(["mean", "old", "new", "change"]).numbers([1, 2]);
        for (quantity, OfCell { place, values }) in clear.iter().take(most) {
            let [old, new] = [values.old, values.new].map(|mean| shown(quantity.kind, mean));
            let (word, style) = ruling_word(values);
            grid.push_styled(
                vec![format!("{}{}", quantity.name, self.with(place, ", ")), old, new, word.into()],
                [(3, style)],
            );
        }
        if !clear.is_empty() {
            page.grid(grid);
        }
        page.more(clear.len(), most, "change");
    }

    /// Says what was compared.
    fn introduce(&self, page: &mut Page<'_>, most: usize) {
        let same = if self.is_nothing() { ", no change: every value is the same" } else { "" };
        let size =
            format!("{} and {} of each in both", counted(self.cells, "cell"), counted(self.seeds, "seed"));
        page.heading(&self.study, &format!("{size}{same}"));

        // These differences are reported even if every value is the same.
        for unpaired in self.unpaired.iter().take(most) {
            page.paragraph(&format!("not compared: {unpaired}"), ODD);
        }
        show_parameters_changed(page, &self.parameters);
        if self.scenario_differs && self.parameters.is_empty() {
            page.paragraph("The scenario changed, but none of the parameters listed in reports.", ODD);
        }
        if !self.panicked.is_empty() {
            page.paragraph(&self.panics(), ODD);
        }
    }

    /// Puts all changes on a page.
    pub(in crate::compare::diff) fn fill(&self, page: &mut Page<'_>) {
        self.introduce(page, usize::MAX);
        if self.is_nothing() {
            return;
        }

        for quantity in &self.quantities {
            self.quantity(quantity, page);
        }

        page.gap();
        let mut cells = self.quantities.iter().flat_map(|quantity| &quantity.cells);
        if cells.any(|cell| (cell.values.pairs as usize) < FEWEST) {
            let text = format!("too few: an interval needs {FEWEST} seeds with a value in both reports.");
            page.paragraph(&text, FAINT);
        }
        page.legend(&LEGEND);
    }

    /// The values of a cell on its axes, such as " with voters 3"; empty without axes.
    fn with(&self, place: &[String], separator: &str) -> String {
        let values: Vec<String> =
            self.axes.iter().zip(place).map(|(axis, value)| format!("{axis} {value}")).collect();
        if values.is_empty() { String::new() } else { format!(" with {}", values.join(separator)) }
    }

    /// A sentence about cells in which the number of panics changed.
    fn panics(&self) -> String {
        let mut cells = Vec::new();
        for cell in self.panicked.iter().take(NAMED) {
            let [old_panics, old_trials] = cell.old.map(count);
            let [new_panics, new_trials] = cell.new.map(count);
            let place = self.with(&cell.place, " and ");
            cells.push(format!(
                "{new_panics} of {new_trials} trials{place} (before: {old_panics} of {old_trials})"
            ));
        }
        let cells = cells.join("; ");

        let more = self.panicked.len().saturating_sub(NAMED) as u64;
        let more = if more == 0 { String::new() } else { format!("; and {}", counted(more, "more cell")) };
        format!("The implementation under test panicked in {cells}{more}. That alone is no regression.")
    }

    /// Puts a table of the cells in which a quantity changed on the page, if there are any.
    fn quantity(&self, quantity: &OfQuantity, page: &mut Page<'_>) {
        let changed: Vec<&OfCell> =
            quantity.cells.iter().filter(|cell| cell.values.ruling != Ruling::Same).collect();
        let same = quantity.cells.len() - changed.len();
        if changed.is_empty() {
            return;
        }

        page.heading(&quantity.name, "");
        page.paragraph(&quantity.meaning, FAINT);

        // A column for each axis comes first. The last column has the ruling, and no name.
        let axes = self.axes.len();
        let names = ["pairs", "old", "new", "difference", "95 % interval", ""];
        let ruling_column = axes + names.len() - 1;
        let head = self.axes.iter().map(String::as_str).chain(names);
        let mut grid = Grid::with_head(head).numbers(axes..axes + 4);

        let kind = quantity.kind;
        for OfCell { place, values } in changed {
            let mut row = place.clone();
            row.push(count(values.pairs));
            row.extend(value_cells(values, |value| shown(kind, value), |change| difference(kind, change)));
            let (_, style) = ruling_word(values);
            grid.push_styled(row, [(ruling_column, style)]);
        }
        page.grid(grid);

        if same > 0 {
            page.paragraph(&format!("no change in {}", counted(same as u64, "more cell")), FAINT);
        }
    }

    /// Descriptions of the regressions.
    pub(in crate::compare::diff) fn regressions(&self) -> Vec<String> {
        let is_unsafe = |place: &Vec<String>| {
            format!("{}: trials now break a safety rule{}", self.study, self.with(place, ", "))
        };
        let mut regressions: Vec<String> = self.newly_unsafe.iter().map(is_unsafe).collect();
        for quantity in &self.quantities {
            for cell in quantity.cells.iter().filter(|cell| cell.values.regressed) {
                let place = self.with(&cell.place, ", ");
                let by = change_by(&cell.values, |value| difference(quantity.kind, value));
                regressions.push(format!("{}: {} got worse{place}: {by}", self.study, quantity.name));
            }
        }
        regressions
    }
}

/// A difference with its sign; for shares and rates in percentage points.
fn difference(kind: Kind, value: f64) -> String {
    signed(value, |size| match kind {
        // Shares are in parts per billion.
        Kind::Share => points(size / 1e7),
        Kind::YesNo => points(size * 100.0),
        Kind::Time | Kind::Count => shown(kind, size),
    })
}

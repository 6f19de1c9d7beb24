//! The state of a check's model, as text.

use super::page::{FAINT, Grid, Page};
use squall_core::check::mistake::{Field, ModelState, Value};
use squall_judges::format::{moment, short, wrap};

/// Maximum number of defences in a list.
const MOST_DEFENCES: usize = 20;

/// The width that the record and the time of an event usually take.
const EVENT_COLUMNS: usize = 20;

impl Page<'_> {
    /// The settings, state and history of a model.
    pub fn model_state(&mut self, model: &ModelState) {
        self.heading("Evidence", &format!("the {}, at {}", model.subject, moment(model.time)));
        if !model.settings.is_empty() {
            self.paragraph(&format!("Settings: {}.", in_a_line(&model.settings)), FAINT);
        }
        if !model.state.is_empty() {
            self.beside_names(
                model.state.iter().map(|field| (field.name.clone(), in_words(&field.value))).collect(),
            );
        }

        if !model.history.is_empty() {
            self.paragraph("The last events that led there:", FAINT);
            let mut grid = Grid::default().numbers([0, 1]);
            for event in &model.history {
                let record = event.record.map_or(String::new(), |record| record.to_string());
                grid.faint_first(vec![
                    record,
                    moment(event.time),
                    wrap(&event.what, self.room() - EVENT_COLUMNS),
                ]);
            }
            self.grid(grid);
        }
    }

    /// A line for each of these defences, if there are any.
    pub(super) fn active_defences(&mut self, defences: &[ModelState]) {
        if defences.is_empty() {
            return;
        }
        self.heading("Defences", "those that hold something back or count failures");
        let shown = defences.iter().take(MOST_DEFENCES);
        self.beside_names(shown.map(|model| (model.subject.clone(), in_a_line(&model.state))).collect());
        if defences.len() > MOST_DEFENCES {
            self.paragraph(&format!("and {} more", defences.len() - MOST_DEFENCES), FAINT);
        }
    }

    /// Names, each with a text that is wrapped beside it.
    fn beside_names(&mut self, rows: Vec<(String, String)>) {
        let widest = rows.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
        let room = self.room().saturating_sub(widest + 2);
        let mut grid = Grid::default();
        for (name, text) in rows {
            grid.faint_first(vec![name, wrap(&text, room)]);
        }
        self.grid(grid);
    }
}

fn in_a_line(fields: &[Field]) -> String {
    let fields: Vec<_> =
        fields.iter().map(|field| format!("{} {}", field.name, in_words(&field.value))).collect();
    fields.join(", ")
}

fn in_words(value: &Value) -> String {
    match value {
        Value::Number(number) => number.to_string(),
        Value::Length(length) => short(*length),
        Value::Moment(time) => format!("at {}", moment(*time)),
        Value::Text(text) => text.clone(),
    }
}

//! A study's results as JSON, CSV and Markdown.

use super::quantity::{Kind, Quantity};
use super::results::{CellResult, Figures, PERCENTILES, Results};
use super::summary::{opening, summary};
use serde::Serialize;
use squall_core::statistics::Missing;
use squall_judges::RunVerdict;
use squall_judges::format::{count, counted, percent};
use squall_render::json_document::JsonDocument;
use squall_render::markdown::{blocks, literal, prose, table_with};
use squall_render::page::capitalised;
use squall_render::times::short_mean;
use squall_report::Host;

/// The results as a JSON document. Only `host` depends on the machine. `each` has the values of single
/// trials, for each cell and quantity; null where a trial did not show it.
pub(crate) fn json(results: &Results, host: Option<&Host>) -> JsonDocument {
    #[derive(Serialize)]
    struct Document<'a> {
        study: &'a Results,
        conclusion: Vec<String>,
        /// Only a failure, since a study that checks no goal can't pass.
        #[serde(skip_serializing_if = "Option::is_none")]
        verdict: Option<RunVerdict>,
        percentiles: Vec<&'static str>,
        #[serde(skip_serializing_if = "Option::is_none")]
        host: Option<&'a Host>,
    }
    let percentiles = PERCENTILES.map(|(name, _)| name).to_vec();
    let verdict = Some(results.verdict()).filter(|verdict| *verdict != RunVerdict::Pass);
    let document = JsonDocument::new(&Document {
        study: results,
        conclusion: summary(results).sentences,
        verdict,
        percentiles,
        host,
    });
    document.with_json("each", each(results))
}

/// The values of single trials, with a line for each cell and quantity.
fn each(results: &Results) -> String {
    let column = |values: &Vec<Option<u64>>| format!("        {}", serde_json::json!(values));
    let cell = |cell: &CellResult| {
        let columns: Vec<String> = cell.each.iter().map(column).collect();
        format!("      [\n{}\n      ]", columns.join(",\n"))
    };
    let cells: Vec<String> = results.cells.iter().map(cell).collect();
    format!("{{\n    \"seeds\": {},\n    \"cells\": [\n{}\n    ]\n  }}", results.told(), cells.join(",\n"))
}

/// The results as CSV (RFC 4180): a line for each cell and quantity. New columns come last.
pub(crate) fn csv(results: &Results) -> String {
    let mut head: Vec<String> = results.axes.clone();
    let columns = ["quantity", "kind", "trials", "unfinished", "n", "mean", "low", "high"];
    head.extend(columns.map(str::to_string));
    head.extend(PERCENTILES.iter().map(|(name, _)| (*name).to_string()));
    head.extend(
        ["max", "unit", "mean_at_least", "no_interval", "p50_low", "p50_high", "unsafe"].map(str::to_string),
    );
    let mut lines = vec![head];
    for cell in &results.cells {
        for figures in &cell.figures {
            let Quantity { name, kind, .. } = figures.quantity;
            let float = |value: Option<f64>| value.map_or(String::new(), |value| plain(kind, value));
            let whole = |value: Option<u64>| float(value.map(|value| value as f64));
            let mut line = cell.values.clone();
            let (unit, kind) = (kind.unit(), format!("{kind:?}").to_lowercase());
            line.extend([name.to_string(), kind, cell.trials.to_string(), cell.unfinished.to_string()]);
            line.push(figures.count.to_string());
            line.extend([figures.mean, figures.low, figures.high].map(float));
            let percentiles = (0..PERCENTILES.len()).map(|at| figures.percentiles.get(at).copied().flatten());
            line.extend(percentiles.chain([figures.max]).map(whole));
            let why = figures.no_interval.map_or("", Missing::text);
            line.extend([unit.to_string(), float(figures.mean_at_least), why.to_string()]);
            line.extend([figures.p50_low, figures.p50_high].map(float));
            line.push(cell.unsafe_trials.map_or(String::new(), |trials| trials.to_string()));
            lines.push(line);
        }
    }
    lines.iter().map(|line| line.iter().map(|it| quoted(it)).collect::<Vec<_>>().join(",") + "\r\n").collect()
}

/// A number without its unit.
fn plain(kind: Kind, value: f64) -> String {
    match kind {
        Kind::Time => format!("{value:.0}"),
        Kind::Count => format!("{value}"),
        Kind::Share => format!("{:.9}", value / 1e9),
        Kind::YesNo => format!("{value:.6}"),
    }
}

/// A field of a CSV file. An apostrophe keeps a spreadsheet from reading it as a formula.
fn quoted(text: &str) -> String {
    let is_formula = text.starts_with(['=', '+', '-', '@', '\t', '\r']) && text.parse::<f64>().is_err();
    if is_formula {
        return quoted(&format!("'{text}"));
    }
    if text.contains([',', '"', '\n', '\r']) {
        format!("\"{}\"", text.replace('"', "\"\""))
    } else {
        text.to_string()
    }
}

/// The results as Markdown: the picture at this URL, if any, and a table for each quantity.
pub(crate) fn markdown(results: &Results, picture: Option<&str>) -> String {
    let mut text = format!("# {}\n", literal(&results.name));
    if !results.about.is_empty() {
        text += &format!("\n{}\n", prose(&results.about));
    }
    text += &format!("\n{} in each cell.\n", counted(results.trials, "trial"));
    text += &format!("\n{}\n", blocks(&opening(results)).trim_end());
    if let Some(url) = picture {
        text += &format!("\n![Distribution of the first time below]({url})\n");
    }
    for (place, quantity) in results.quantities() {
        let table = super::text::table(results, (place, quantity), results.cells.len());
        text += &format!("\n## {}\n\n{}.\n\n{}", quantity.name, sentence(quantity), table_with(&table, ""));
    }
    for note in super::text::notes(results) {
        text += &format!("\n{note}\n");
    }
    text
}

pub(super) fn sentence(quantity: Quantity) -> String {
    capitalised(quantity.meaning)
}

/// The head of a quantity's table.
pub(super) fn head(results: &Results, kind: Kind) -> Vec<String> {
    let mut head = results.axes.clone();
    head.push("n".into());
    head.extend(results.some_are_unfinished().then(|| "unfinished".into()));
    match kind {
        Kind::YesNo => head.extend(["yes", "rate", "95 % interval"].map(str::to_string)),
        _ => {
            head.push("mean".into());
            head.extend((!results.have_medians_alone()).then(|| "95 % interval".into()));
            for (name, _) in PERCENTILES {
                head.push(name.into());
                head.extend(has_interval(results, name).then(|| "p50, 95 %".into()));
            }
            head.push("max".to_string());
        }
    }
    head
}

/// A cell's row in the table of the quantity at `place`.
pub(super) fn row(results: &Results, cell: &CellResult, place: usize) -> Vec<String> {
    let mut row = cell.values.clone();
    let Some(figures) = cell.figures.get(place) else { return row };
    let kind = figures.quantity.kind;
    row.push(count(figures.count));
    row.extend(results.some_are_unfinished().then(|| count(cell.unfinished)));
    if kind == Kind::YesNo {
        row.push(count(figures.hits()));
    }
    let at_least = figures.mean_at_least.map(|mean| format!("≥ {}", shown(kind, mean)));
    row.push(figures.mean.map(|mean| shown(kind, mean)).or(at_least).unwrap_or(NONE.to_string()));
    if kind == Kind::YesNo || !results.have_medians_alone() {
        row.push(interval(figures));
    }
    if kind != Kind::YesNo {
        let text = |value: Option<u64>| value.map_or(NONE.into(), |value| whole(kind, value));
        for ((name, _), value) in PERCENTILES.iter().zip(&figures.percentiles) {
            row.push(text(*value));
            row.extend(has_interval(results, name).then(|| of_median(figures)));
        }
        row.push(text(figures.max));
    }
    row
}

/// Whether an interval stands beside this percentile. The median has one if the mean can't.
fn has_interval(results: &Results, percentile: &str) -> bool {
    percentile == "p50" && results.have_medians_alone()
}

fn interval(figures: &Figures) -> String {
    let kind = figures.quantity.kind;
    match (figures.low, figures.high) {
        (Some(low), Some(high)) if kind == Kind::YesNo && figures.hits() == 0 && low == 0.0 => {
            format!("at most {}", shown(kind, high))
        }
        (Some(low), Some(high)) => format!("{} - {}", shown(kind, low), shown(kind, high)),
        _ => figures.no_interval.map_or(NONE, Missing::text).to_string(),
    }
}

/// The interval of the median; only its lower end if the median may be an unfinished trial.
fn of_median(figures: &Figures) -> String {
    let text = |value: f64| whole(figures.quantity.kind, value as u64);
    match (figures.p50_low.map(f64::floor), figures.p50_high.map(f64::ceil)) {
        (Some(low), Some(high)) if low < high => format!("{} - {}", text(low), text(high)),
        (Some(same), Some(_)) => text(same),
        (Some(low), None) => format!("≥ {}", text(low)),
        _ => NONE.to_string(),
    }
}

/// In place of a missing number.
const NONE: &str = "–";

/// The value of a single trial as text.
fn whole(kind: Kind, value: u64) -> String {
    if kind == Kind::Count { count(value) } else { shown(kind, value as f64) }
}

/// A mean as text.
pub(crate) fn shown(kind: Kind, value: f64) -> String {
    match kind {
        Kind::Time => short_mean(value),
        Kind::Count => format!("{value:.3}"),
        Kind::Share => percent(value / 1e9),
        Kind::YesNo => format!("{value:.4}"),
    }
}

#[cfg(test)]
mod field_tests {
    use super::quoted;

    #[test]
    fn spreadsheets_read_names_as_text_and_numbers_as_numbers() {
        let fields = ["=1+1", "@A1", "-5ms", "+x,y", "-5", "+1.5e3", "plain", "a\"b"];
        let written = ["'=1+1", "'@A1", "'-5ms", "\"'+x,y\"", "-5", "+1.5e3", "plain", "\"a\"\"b\""];
        assert_eq!(fields.map(quoted), written);
    }
}

//! The file that `--save-baseline` writes: JSON with a line for each line of the scenario, and for each row.
//!
//! It is made for code review, so the rows have a fixed order and rounded figures. Squall does not read
//! these back. Format 1 was the whole JSON of a table, which [`SavedTable`] reads.

use crate::fuzz::failure_modes::SavedTable;
use crate::fuzz::failure_modes::gate::mostly_have_few_runs;
use crate::fuzz::failure_modes::saved::Origin;
use crate::fuzz::failure_modes::text::time;
use serde::{Deserialize, Serialize};
use squall_failure_modes::{Revision, Row, RowId};
use squall_findings::BASELINE_MARK;

const FORMAT: u32 = 2;

#[derive(Serialize, Deserialize)]
struct Head {
    format: u32,
    generator: String,
    version: String,
    /// That of its `runs`, if it has any.
    #[serde(skip_serializing_if = "Option::is_none")]
    revision: Option<Revision>,
    scenario: String,
    implementation: String,
    goal: Vec<String>,
    has_clients: bool,
    deadline_ns: Option<u64>,
    recover_within_ns: Option<u64>,
    long_fault_ns: u64,
}

#[derive(Deserialize)]
struct Document {
    #[serde(flatten)]
    head: Head,
    text: Vec<String>,
    /// The whole rows, for software that can't run again.
    #[serde(default)]
    runs: Vec<Row>,
}

/// What a reviewer sees of a row.
#[derive(Serialize)]
struct Line {
    name: RowId,
    outage: String,
    served: String,
    recovers: &'static str,
    /// Stated only if most rows have too few runs for these figures.
    #[serde(skip_serializing_if = "Option::is_none")]
    only_runs: Option<u64>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    weaknesses: Vec<String>,
}

impl Line {
    fn new(row: &Row, is_rough: bool) -> Self {
        let missed = row.failures.missed.iter().filter(|_| !row.only_informs());
        let mut weaknesses = Vec::from_iter(
            missed.map(|missed| format!("{} in {} of {}", missed.demand.failure(), missed.runs, row.runs)),
        );
        weaknesses.sort_unstable();

        let outage = row.impact.typical_outage_ns;
        let second_digit = 10_u64.pow(outage.max(10).ilog10() - 1);
        Self {
            name: row.id,
            outage: time((outage + second_digit / 2) / second_digit * second_digit),
            served: format!("{:.0} %", row.impact.served * 100.0),
            recovers: row.impact.course.words(),
            only_runs: is_rough.then_some(row.runs),
            weaknesses,
        }
    }
}

/// The baseline for a table of this version, given the `earlier` text of its file. None if that should stay:
/// other seeds would change its rows, but not what it means. Rows with too few runs are renewed.
pub(in crate::fuzz::failure_modes) fn write(table: &SavedTable, earlier: &str) -> Option<String> {
    let is_repeatable = table.repeatable().is_some();
    let Origin { version, revision, text, has_clients, deadline_ns, recover_within_ns } =
        table.origin.clone().expect("this version made it");
    let head = Head {
        format: FORMAT,
        generator: BASELINE_MARK.into(),
        version,
        revision: revision.filter(|_| !is_repeatable),
        scenario: table.scenario.clone(),
        implementation: table.implementation.clone(),
        goal: table.goal.clone(),
        has_clients,
        deadline_ns,
        recover_within_ns,
        long_fault_ns: table.long_fault_ns,
    };
    let head = serde_json::to_string_pretty(&head).expect("plain data");
    let mut document = head.trim_end_matches(['\n', '}']).to_owned() + &list("text", text.lines());

    let is_rough = mostly_have_few_runs(&table.rows);
    let improves_rows = !is_rough && earlier.contains(r#""only_runs":"#);
    if is_repeatable
        && !improves_rows
        && earlier.replace('\r', "").starts_with(&document)
        && read(earlier).is_ok()
    {
        return None;
    }

    let rows = || RowId::all().filter_map(|id| table.row(id));
    document += &list("rows", rows().map(|row| Line::new(row, is_rough)));
    if !is_repeatable {
        document += &list("runs", rows());
    }
    Some(document + "\n}\n")
}

/// A further key of an object, with one item on each line.
fn list(key: &str, items: impl Iterator<Item = impl Serialize>) -> String {
    let lines = items.map(|item| serde_json::to_string(&item).expect("plain data"));
    format!(",\n  \"{key}\": [\n    {}\n  ]", Vec::from_iter(lines).join(",\n    "))
}

pub(in crate::fuzz::failure_modes) fn read(text: &str) -> Result<SavedTable, String> {
    let Document { head, text, runs } = serde_json::from_str(text).map_err(|error| error.to_string())?;
    let Head { format, version, revision, has_clients, deadline_ns, recover_within_ns, .. } = head;
    if format != FORMAT {
        return Err(format!("it has format {format}, and this version reads only 1 and {FORMAT}"));
    }

    Ok(SavedTable {
        scenario: head.scenario,
        implementation: head.implementation,
        incomplete: None,
        goal: head.goal,
        written: Vec::new(),
        long_fault_ns: head.long_fault_ns,
        origin: Some(Origin {
            version,
            revision,
            text: text.join("\n") + "\n",
            has_clients,
            deadline_ns,
            recover_within_ns,
        }),
        rows: runs,
        under_test: None,
        revision: Revision::default(),
    })
}

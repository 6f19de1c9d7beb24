//! The revision of a table that states none. Releases after 0.1.21 state it, so this file does not grow.

use squall_failure_modes::{Revision, Row};

/// Tells the revision by what the `rows` of a file have, since the oldest files name no `version` either.
pub(super) fn unstated_revision(rows: &[Row], version: Option<&str>) -> Revision {
    let numbers =
        version.unwrap_or_default().split(['.', ' ']).map_while(|number| number.parse::<u32>().ok());
    if rows.iter().any(|row| !row.measurements.is_empty()) {
        if numbers.take(3).le([0, 1, 17]) { Revision::MEASUREMENTS } else { Revision::SHUFFLED }
    } else if rows.iter().all(|row| row.impact.is_estimated) {
        Revision::FIRST
    } else {
        Revision::IMPACTS
    }
}

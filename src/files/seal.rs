//! The checksum below a generated scenario, which shows whether somebody has edited the file.
//!
//! Users add their own faults to what Squall wrote. A command that is repeated must not replace that work.

use xxhash_rust::xxh3::xxh3_64;

const BEGINNING: &str = "// Once you edit this file, Squall will not replace it. Checksum: ";

/// A scenario with its checksum as the last line.
pub(crate) fn sealed(scenario: &str) -> String {
    format!("{scenario}{BEGINNING}{:08x}\n", xxh3_64(scenario.as_bytes()) as u32)
}

/// Whether a scenario differs from its checksum. Earlier versions wrote none, so theirs count as unchanged.
pub(super) fn is_edited(text: &str) -> bool {
    text.rsplit_once(BEGINNING).is_some_and(|(scenario, _)| sealed(scenario) != text)
}

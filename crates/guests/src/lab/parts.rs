//! The parts of the lab, which a student writes one after the other. Each builds on those before it.

use squall_system::lab::Part;

/// The parts in their order.
pub(super) const PARTS: [Part; 4] = [Part::Elections, Part::Log, Part::Persistence, Part::Snapshots];

/// The name of a part in reports, and for `--part`.
pub(super) const fn name_of(part: Part) -> &'static str {
    match part {
        Part::Elections => "elections",
        Part::Log => "log",
        Part::Persistence => "persistence",
        _ => "snapshots",
    }
}

/// A part's share of the time of a test, relative to the others. Later parts have more that can go wrong.
pub(super) const fn share_of_time(part: Part) -> u32 {
    match part {
        Part::Elections => 1,
        Part::Log => 2,
        Part::Persistence => 3,
        _ => 4,
    }
}

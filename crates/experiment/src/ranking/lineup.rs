//! Which scenarios of one command are ranked at all.

use squall_core::plan::{Action, Plan};

/// More scenarios than this are taken for a test suite. Only their service is shown, and they are not
/// compared with the first one.
pub const MOST_COMPARED: usize = 5;

/// How the scenarios of one command relate to each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lineup {
    /// A few variants of the first scenario, which are ranked against it.
    Variants,
    /// A few scenarios that face different tests, so that their figures can't rank them.
    Unrelated,
    /// A single scenario, or too many to compare.
    Suite,
}

/// How scenarios relate, given for each whether it and the first [are variants](are_variants).
pub fn lineup(mut are_variants_of_first: impl ExactSizeIterator<Item = bool>) -> Lineup {
    if !(2..=MOST_COMPARED).contains(&are_variants_of_first.len()) {
        Lineup::Suite
    } else if are_variants_of_first.all(|is_variant| is_variant) {
        Lineup::Variants
    } else {
        Lineup::Unrelated
    }
}

/// Whether two scenarios face the same test, or say by their name that they are meant to be compared.
pub fn are_variants(one: &Plan, other: &Plan) -> bool {
    let has_same_faults = one.actions().map(Action::kind).eq(other.actions().map(Action::kind));
    one.name == other.name || (has_same_faults && one.duration == other.duration)
}

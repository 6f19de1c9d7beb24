//! What it means for a campaign that another version of Squall made its runs.

use squall_fuzzer::DRAW_REVISION;

/// The releases that drew like revision 1, but did not say so. Later ones do, so these lists don't grow.
const UNSTATED_FIRST_REVISION: [&str; 8] =
    ["0.1.6", "0.1.8", "0.1.11", "0.1.12", "0.1.13", "0.1.14", "0.1.17", "0.1.21"];
const WITHOUT_POINTS_OF_DUTIES: [&str; 2] = ["0.1.6", "0.1.8"];

/// A version other than this one, which made the runs of a results file.
#[derive(Clone, Debug)]
pub struct OtherVersion {
    pub(super) name: String,
    /// Whether it draws the plans that this version does, and records the same features.
    pub(super) draws_alike: bool,
    /// Whether the points of a seed include those that the run of its duty reached.
    pub(super) has_points_of_duties: bool,
}

impl OtherVersion {
    pub(super) fn new(name: &str, stated_revision: Option<u32>) -> Self {
        let revision = stated_revision.or(UNSTATED_FIRST_REVISION.contains(&name).then_some(1));
        Self {
            name: name.into(),
            draws_alike: revision == Some(DRAW_REVISION),
            has_points_of_duties: !WITHOUT_POINTS_OF_DUTIES.contains(&name),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_that_no_list_has_draws_alike_only_if_it_states_this_revision() {
        let draws_alike = |revision| OtherVersion::new("9.0.0", revision).draws_alike;
        assert!(draws_alike(Some(DRAW_REVISION)));
        assert!(!draws_alike(Some(DRAW_REVISION + 1)));
        assert!(!draws_alike(None));
    }
}

//! Collects the runs, sums them up in rows, and decides which rows fail.

pub(super) mod chosen_seeds;
pub(super) mod fill;
pub(super) mod follow_up;
pub(super) mod next_runs;
pub(super) mod row;
pub(super) mod row_figures;
pub(super) mod row_impact;
pub(super) mod row_text;
pub(super) mod standing;
pub(super) mod thinning;
pub(super) mod verdict;

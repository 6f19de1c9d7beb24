//! How long members took to catch up in many runs.

use super::periods::Periods;
use squall_judges::CatchUp;

/// The catch-ups of all runs, by how they ended.
#[derive(Clone, Debug, Default)]
pub struct CatchUps {
    pub by_entries: Periods,
    pub by_snapshot: Periods,
    /// Those that the end of their run cut off, with their lengths until then.
    pub unfinished: Periods,
}

impl CatchUps {
    pub(crate) fn add(&mut self, run: &[CatchUp], seed: u64) {
        let lengths = |is_meant: fn(&&CatchUp) -> bool| {
            run.iter().filter(is_meant).map(|catch_up| Some(catch_up.length().nanos()))
        };
        self.by_entries.add(lengths(|one| one.is_finished && !one.by_snapshot), seed);
        self.by_snapshot.add(lengths(|one| one.is_finished && one.by_snapshot), seed);
        self.unfinished.add(lengths(|one| !one.is_finished), seed);
    }
}

//! Draws a run with only a part of a heavy load, since the time of a run is in its operations.

use super::cluster_under_test::{ClusterUnderTest, Test};
use super::drawn_run::DrawnRun;
use crate::cluster::automation::reacts_to_load;
use crate::cluster::capacity::{has_headroom, operations_per_second};
use crate::modes::mode::Extent;
use crate::modes::row_id::RowId;
use squall_core::plan::{Arrival, Implementation};

/// Clients still begin this many operations in a second, and in the shortest election timeout.
const FEWEST_PER_SECOND: f64 = 25.0;
const FEWEST_PER_TIMEOUT: f64 = 3.0;

/// With a smaller divisor, the time that is saved is not worth having figures of only a few runs.
const LEAST_DIVISOR: u64 = 12;

/// A run that a table needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RunRequest {
    pub seed: u64,
    /// Whether it gets only a part of the load.
    pub is_thin: bool,
    /// Whether it runs the user's file, and not the failure mode of its seed.
    pub is_as_written: bool,
}

impl RunRequest {
    pub const fn full(seed: u64) -> Self {
        Self { seed, is_thin: false, is_as_written: false }
    }

    pub const fn as_written(seed: u64) -> Self {
        Self { is_as_written: true, ..Self::full(seed) }
    }

    /// The row that it is for in the table of a cluster.
    pub fn row(self, under_test: &ClusterUnderTest) -> RowId {
        if self.is_as_written { RowId::AsWritten } else { under_test.row_of(self.seed) }
    }
}

impl ClusterUnderTest {
    /// The number by which thin runs divide the rate of operations; none if it gets no such runs.
    pub fn thinning(&self) -> Option<u64> {
        // Clients that wait for their answers would change their nature with longer pauses.
        let is_paced = matches!(self.plan.clients.as_ref()?.arrival, Arrival::OpenLoop { .. });
        let fewest = FEWEST_PER_SECOND.max(FEWEST_PER_TIMEOUT / self.schedule.shortest_timeout.as_secs_f64());
        let divisor = (operations_per_second(&self.plan) / fewest).round() as u64;
        (is_paced && divisor >= LEAST_DIVISOR && self.may_get_fewer_operations()).then_some(divisor)
    }

    /// Whether its runs may leave operations out. Bugs and overloads can be too rare for a few runs to show.
    pub(crate) fn may_get_fewer_operations(&self) -> bool {
        let cluster = &self.plan.cluster;
        cluster.implementation == Implementation::Squall
            && !self.plan.breaks_raft()
            && self.plan.faults.is_empty()
            && !reacts_to_load(&self.plan)
            && has_headroom(&self.plan)
    }

    /// Whether a test may get thin runs. A few pairs of faults can't speak for all others, and stale reads
    /// need many readers.
    pub(crate) fn may_thin(&self, test: Test) -> bool {
        let is_fit = match test {
            Test::NoFault => true,
            Test::Single(mode, _) => mode.extent != Extent::Overload && !mode.has_reader(),
            Test::AfterElection | Test::Pair | Test::AsWritten => false,
        };
        is_fit && self.thinning().is_some()
    }

    /// The run that a table asks for.
    pub(crate) fn draw_requested(&self, RunRequest { seed, is_thin, is_as_written }: RunRequest) -> DrawnRun {
        if is_as_written {
            return self.draw_as_written(seed);
        }

        let mut drawn = self.draw(seed);
        if let Some(divisor) = self.thinning().filter(|_| is_thin)
            && let Some(clients) = &mut drawn.plan.clients
            && let Arrival::OpenLoop { mean } = &mut clients.arrival
        {
            *mean = mean.saturating_mul(divisor);
        }
        drawn
    }
}

//! Tells a cluster that recovers too late from one that stays down.
//!
//! A run ends soon after the time that it has to recover. Near its capacity a cluster may need much longer to
//! work off a backlog. That misses the goal, but "never" would be wrong. Waiting is costly in a retry storm,
//! so the runs of a row are followed only until one of them stays down.

use super::fill::Table;
use super::standing::Excuses;
use crate::draw::cluster_under_test::ClusterUnderTest;
use crate::run::all_clients::Recovery;
use crate::run::late_recovery::recovers_late;
use squall_judges::RunVerdict;

impl Table {
    /// Marks the runs that recover with more time. No verdict changes. It ends early once it `is_stopped`.
    pub fn follow_up(&mut self, under_test: &ClusterUnderTest, is_stopped: &dyn Fn() -> bool) {
        let rows = self.rows(under_test, &Excuses::default());
        for row in rows.iter().filter(|row| row.verdict() == RunVerdict::Expectation && !row.is_as_written())
        {
            for seed in &row.seeds {
                let (_, run) = self
                    .runs
                    .iter_mut()
                    .find(|(own, run)| own == seed && !run.is_thin)
                    .expect("rows come from runs");
                let recovery = &mut run.of_all_clients.recovery;
                if *recovery == Recovery::Never {
                    if is_stopped() || !recovers_late(under_test, *seed) {
                        break;
                    }
                    *recovery = Recovery::WhenFaultEnded;
                } else if !run.failed() {
                    break;
                }
            }
        }
    }
}

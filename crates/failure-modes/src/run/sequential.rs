//! What one caller gets that writes one value after the other.
//!
//! The clients of an imported cluster are only an example. They ask by the clock, so a request that hangs
//! costs them one operation. A sequential caller can do nothing else meanwhile.

use crate::draw::drawn_run::DrawnRun;
use squall_core::plan::{Arrival, Clients, Mix, Plan};
use squall_core::time::{Duration, Time};
use squall_judges::Judges;
use squall_runner::Run;

/// The caller waits at least this long for an answer, as `etcdctl` does by default.
const TIMEOUT: Duration = Duration::from_secs(5);

impl DrawnRun {
    /// The writes per 1,000 s that such a caller completes while the faults of this run last; none unless the
    /// cluster is like a real system.
    pub(super) fn sequential_rate(&self) -> Option<u64> {
        self.plan.cluster.system.filter(|_| !self.test.row().rules_out_service())?;
        let clients = self.plan.clients.clone()?;
        let caller = Clients {
            count: 1,
            // That is often enough to show a fault, and keeps runs with long timers cheap.
            arrival: Arrival::ClosedLoop { think: self.plan.cluster.raft.heartbeat },
            mix: Mix { put: 1, get: 0, cas: 0 },
            timeout: clients.timeout.max(TIMEOUT),
            groups: Vec::new(),
            requests: Vec::new(),
            only_requests: false,
            ..clients
        };

        let end = self.end_of_faults().unwrap_or(self.schedule.healed);
        let plan = Plan {
            clients: Some(caller),
            duration: end.since(Time::ZERO),
            expectations: Vec::new(),
            ..self.plan.clone()
        };

        let run = Run::new(&plan).without_digest().judge_with(Judges::new(&plan).without_causes());
        let done = run.judges.metrics().account(end).availability_since(self.schedule.start).done;
        Some((done as f64 * 1_000.0 / end.since(self.schedule.start).as_secs_f64()) as u64)
    }
}

//! What a ranking needs to know of a plan.

use crate::guarantees::Guarantees;
use squall_core::plan::{Arrival, Plan};
use squall_core::time::Duration;
use squall_language::scenario::{self, RefusedTimers};
use xxhash_rust::xxh3::xxh3_64;

/// The facts of a plan that no run shows.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Setup {
    pub guarantees: Guarantees,
    /// Why the real system that it imitates would not run with its timers.
    pub refused: Option<RefusedTimers>,
    /// The number of voters and learners.
    pub(crate) size: u32,
    /// None without clients.
    pub(super) load: Option<OfferedLoad>,
}

/// How much clients ask of a cluster.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct OfferedLoad {
    /// A hash that is equal for plans that differ only in their load.
    pub(super) cluster: u64,
    /// The operations in 1,000 seconds, if no client ever had to wait.
    pub(super) rate: u64,
}

impl Setup {
    pub fn of(plan: &Plan) -> Self {
        Self {
            guarantees: Guarantees::of(plan),
            refused: RefusedTimers::of_plan(plan),
            size: plan.cluster.voters + plan.cluster.learners,
            load: OfferedLoad::of(plan),
        }
    }

    /// Whether both have the same cluster, and this one asks more of it.
    pub fn is_heavier_than(&self, other: &Self) -> bool {
        let loads = self.load.zip(other.load);
        loads.is_some_and(|(own, other)| own.cluster == other.cluster && own.rate > other.rate)
    }

    pub fn differs_only_in_load(&self, other: &Self) -> bool {
        self.is_heavier_than(other) || other.is_heavier_than(self)
    }

    /// Whether both have the same cluster, whatever their load is.
    pub fn has_cluster_of(&self, other: &Self) -> bool {
        self.load.zip(other.load).is_some_and(|(own, other)| own.cluster == other.cluster)
    }
}

impl OfferedLoad {
    fn of(plan: &Plan) -> Option<Self> {
        let mut rest = Plan { name: String::new(), about: String::new(), seed: 0, ..plan.without_sites() };
        rest.expectations.clear();

        let clients = rest.clients.as_mut()?;
        let (Arrival::OpenLoop { mean: pause } | Arrival::ClosedLoop { think: pause }) = &mut clients.arrival;
        let pause = std::mem::replace(pause, Duration::from_secs(1)).max(Duration::from_nanos(1));
        let count = std::mem::replace(&mut clients.count, 1);

        let rate = (1_000.0 * f64::from(count) / pause.as_secs_f64()).round() as u64;
        Some(Self { cluster: xxh3_64(scenario::write(&rest).as_bytes()), rate })
    }
}

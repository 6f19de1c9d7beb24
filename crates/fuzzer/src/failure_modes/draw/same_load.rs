//! Gives two clusters the same load. Clients that ask less often notice a recovery later, so a lighter load
//! would otherwise look like a worse cluster.

use super::testbed::Testbed;
use squall_core::plan::{Arrival, Clients, Plan};
use squall_core::time::Duration;
use std::mem::discriminant;

impl Testbed {
    /// Whether its clients ask in the same way as those of the `other` one, but less often or with fewer of
    /// them.
    pub fn has_lighter_load_than(&self, other: &Self) -> bool {
        let Some((own, other)) = load(&self.plan).zip(load(&other.plan)) else { return false };

        // These products compare like the rates, but a pause may be zero.
        let rate = |one: &Clients, other: &Clients| u128::from(one.count) * u128::from(pause(other).nanos());
        discriminant(&own.arrival) == discriminant(&other.arrival)
            && (rate(own, other), own.count) < (rate(other, own), other.count)
    }

    /// This cluster with clients that ask as often as those of the `other` one.
    #[must_use]
    pub fn with_load_of(&self, other: &Self) -> Self {
        let (mut scenario, Some(other)) = (self.scenario.clone(), load(&other.plan)) else {
            return self.clone();
        };
        if let Some(clients) = &mut scenario.clients {
            // Groups need their clients, and more clients would be another change.
            if scenario.extras.groups.is_empty() {
                clients.count = clients.count.min(other.count);
            }
            let nanos = pause(other).saturating_mul(clients.count.into()).nanos() / u64::from(other.count);
            let (Arrival::OpenLoop { mean: pause } | Arrival::ClosedLoop { think: pause }) =
                &mut clients.arrival;
            *pause = Duration::from_nanos(nanos);
        }
        Self { only: self.only.clone(), ..Self::new(&scenario, &self.text, self.recover_within) }
    }
}

fn load(plan: &Plan) -> Option<&Clients> {
    plan.clients.as_ref().filter(|_| !plan.extras.only_requests)
}

/// The time between the operations of one client.
const fn pause(clients: &Clients) -> Duration {
    let (Arrival::OpenLoop { mean: pause } | Arrival::ClosedLoop { think: pause }) = clients.arrival;
    pause
}

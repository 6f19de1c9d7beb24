//! Gives two clusters the same load. Clients that ask less often notice a recovery later, and those that ask
//! more often wait longer, so another load would otherwise look like a worse cluster.

use super::cluster_under_test::ClusterUnderTest;
use squall_core::plan::{Arrival, Clients};
use squall_core::time::Duration;
use std::iter::zip;
use std::mem::discriminant;

impl ClusterUnderTest {
    /// Whether its clients ask in the same way as those of the `other` one, but less often or with fewer of
    /// them.
    pub fn has_lighter_load_than(&self, other: &Self) -> bool {
        let Some((own, other)) = self.plan.load().zip(other.plan.load()) else { return false };

        // These products compare like the rates, but a pause may be zero.
        let rate = |one: &Clients, other: &Clients| u128::from(one.count) * u128::from(pause(other).nanos());
        discriminant(&own.arrival) == discriminant(&other.arrival)
            && (rate(own, other), own.count) < (rate(other, own), other.count)
    }

    /// This cluster with clients that ask as often as those of the `other` one, and if possible with as many.
    #[must_use]
    pub fn with_load_of(&self, other: &Self) -> Self {
        let mut scenario = self.scenario.clone();
        let (Some(clients), Some(wanted)) = (&mut scenario.clients, self.plan.load().and(other.plan.load()))
        else {
            return self.clone();
        };

        // Clients that only move to another group are no other load.
        let (groups, wanted_groups) = (&mut clients.groups, &wanted.groups);
        let count_of = |name| wanted_groups.iter().find(|group| group.name == name).map(|group| group.count);
        let counts: Option<Vec<u32>> = groups.iter().map(|group| count_of(group.name)).collect();
        if let Some(counts) = counts.filter(|_| clients.count != wanted.count) {
            zip(groups, counts).for_each(|(group, count)| group.count = count);
            clients.count = wanted.count;
        }

        let nanos = pause(wanted).saturating_mul(clients.count.into()).nanos() / u64::from(wanted.count);
        clients.arrival = wanted.arrival.clone();
        let (Arrival::OpenLoop { mean: pause } | Arrival::ClosedLoop { think: pause }) = &mut clients.arrival;
        *pause = Duration::from_nanos(nanos);

        Self { only: self.only.clone(), ..Self::new(&scenario, &self.text, self.recover_within) }
    }
}

/// The time between the operations of one client.
const fn pause(clients: &Clients) -> Duration {
    let (Arrival::OpenLoop { mean: pause } | Arrival::ClosedLoop { think: pause }) = clients.arrival;
    pause
}

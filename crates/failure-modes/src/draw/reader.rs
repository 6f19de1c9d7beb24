//! Looks for reads that miss an acknowledged write.
//!
//! The scenario's clients soon follow a new leader, and with many keys they hardly ever read what was just
//! written. So some rows add a reader that stays with the old leader. Nobody knows beforehand which node
//! that is, so it asks every voter.

use super::drawn_run::DrawnRun;
use squall_core::plan::{Action, Clients, End, Fault, Implementation, Plan, Request, Start};
use squall_core::replica::ReadBy;
use squall_core::time::{Duration, Time};

/// The times after the loss of a leader, in percent of the shortest election timeout, at which a successor
/// may lead while the lease of a slow clock still lasts.
const AROUND_END_OF_LEASE: [u64; 3] = [115, 130, 145];

/// A suspended node gets a read this long before it resumes.
const JUST_BEFORE: Duration = Duration::from_millis(1);

/// Whether a deposed leader might answer a read. Other software may do so whatever its settings say.
pub(crate) fn may_be_stale(plan: &Plan) -> bool {
    let cluster = &plan.cluster;
    matches!(cluster.raft.reads.by, ReadBy::Lease | ReadBy::Local)
        || plan.has_local_readers()
        || cluster.implementation != Implementation::Squall
        || plan.breaks_raft()
}

/// Fits the clients of a run in this round to the reader.
pub(crate) fn prepare_for_reader(plan: &mut Plan, round: u64) {
    let Some(clients) = &mut plan.clients else { return };

    // It has to reach both leaders.
    clients.own_links = clients.groups.iter().filter_map(|group| group.beside).collect();

    // One group that accepts stale reads waives the check for all. Every other run tests the other clients.
    for group in clients.groups.iter_mut().filter(|group| group.local_reads && round % 2 == 1) {
        (group.local_reads, group.nodes) = (false, None);
    }

    // The reader is the first client, so it belongs to the first group.
    if let Some(local) = clients.groups.iter().position(|group| group.local_reads) {
        clients.groups.swap(0, local);
    }
}

impl DrawnRun {
    /// Adds the reader, and the writes that it may miss, if the run's mode has one.
    pub(crate) fn add_reader(&mut self) {
        let fault = self.plan.faults.first().filter(|_| self.modes[0].has_reader());
        let Some(Fault { start: Start::At(start), end: End::Until(end), action, .. }) = fault else { return };

        // Halfway through the fault, a successor should lead.
        let mut times = vec![
            *start + Duration::from_nanos(end.since(*start).nanos() / 2),
            Time::from_nanos(end.nanos() - JUST_BEFORE.nanos()),
        ];
        if matches!(action, Action::Drift { .. }) {
            let percent = Duration::from_nanos(self.schedule.shortest_timeout.nanos() / 100);
            times.extend(AROUND_END_OF_LEASE.map(|share| *start + percent.saturating_mul(share)));
            times.sort_unstable();
        }

        let voters = self.plan.cluster.members().voters;
        let Some(Clients { requests, .. }) = &mut self.plan.clients else { return };

        // A leader may take a lease only when somebody reads.
        let before = Time::from_nanos(start.nanos() - self.schedule.shortest_timeout.nanos() / 5);
        requests.extend(voters.iter().map(|node| Request::get(before, node, 0)));
        for (write, read) in times.iter().zip(&times[1..]) {
            requests.extend(voters.iter().map(|node| Request::put(*write, node, 0)));
            requests.extend(voters.iter().map(|node| Request::get(*read, node, 0)));
        }
    }
}

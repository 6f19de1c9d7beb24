//! The reason for a slow period, in which operations kept failing although a leader committed.

use super::{BEFORE_THAT, Parts, append};
use crate::blame::Blame;
use crate::blame::history::History;
use squall_core::ids::ClientId;
use squall_core::time::Time;
use squall_core::trace::Channel;

impl History<'_> {
    /// Why operations of these clients failed although there was no outage.
    ///
    /// It names what hindered them during the period, and then what came earlier, as in "n2 was slow; before
    /// that, n1 crashed".
    pub(crate) fn why_slow(&self, clients: &[ClientId], blame: &Blame) -> String {
        let Parts { during, earlier, .. } = self.parts(blame);

        let mut why = match (self.list(&during, Time::ZERO), self.list(&earlier, Time::ZERO)) {
            (Some(during), Some(earlier)) => format!("{during}{BEFORE_THAT}{earlier}"),
            (Some(during), None) => during,
            (None, Some(earlier)) => format!("before this period, {earlier}"),
            (None, None) => {
                format!("nothing was in the way, and clients give up after {}", self.client_timeout())
            }
        };

        append(&mut why, "; ", self.reads_that_waited(blame));
        append(&mut why, "; ", self.group_that_was_hit(clients));
        why
    }

    /// Names the follower whose lag is blamed. The leader committed without it, so it held up only reads.
    fn reads_that_waited(&self, blame: &Blame) -> Option<String> {
        let mut stretches = blame.shares.iter().flat_map(|share| &share.evidence).map(|piece| piece.stretch);
        let lag = stretches.next().filter(|_| self.reads_wait_at_followers())?;
        let Channel::Log(node) = lag.channel else { return None };

        // Together with another hindrance, a lag may also have delayed commits.
        stretches
            .all(|other| other.channel == lag.channel)
            .then(|| format!("reads waited for {node} {}", self.to_catch_up(&lag)))
    }

    /// Names the group of these clients, if all of them are in the same one.
    fn group_that_was_hit(&self, clients: &[ClientId]) -> Option<String> {
        let group_name = |client: &ClientId| {
            let (_, group) = self.plan.grouped_clients().find(|(member, _)| member == client)?;
            Some(group.name)
        };

        let name = group_name(clients.first()?)?;
        let is_one_group = clients.iter().all(|client| group_name(client) == Some(name));
        is_one_group.then(|| format!("this hit the clients {:?}", name.as_str()))
    }
}

//! Keeps the trouble of one group of clients out of the waits of all.
//!
//! A wait lies between two successes. So while one group is cut off and another asks now and then, each pause
//! of the served group would seem to be an outage of everybody.

use super::{Account, NOTICEABLE_WAIT, Operation, Selection, Window};

impl Account<'_> {
    /// The noticeable waits of all clients in order of time, if some group was ever cut off.
    pub(crate) fn waits_beside_cut_off_groups(&self) -> Option<Vec<Window>> {
        let all = self.log.has_groups().then(|| self.all())?;
        let was_cut_off = all.witnesses().len() < all.begun.len();
        was_cut_off.then(|| all.noticeable_waits().iter().map(|wait| wait.window).collect())
    }
}

impl Selection<'_> {
    /// The operations that can show a wait of all these clients, in the order in which they began. Those that
    /// a group began while it was cut off are left out.
    pub(super) fn witnesses(&self) -> &[u32] {
        if !self.account.log.has_groups() {
            return &self.begun;
        }
        self.witnesses.get_or_init(|| self.find_witnesses())
    }

    fn find_witnesses(&self) -> Vec<u32> {
        let log = self.account.log;
        let groups = self.split(log.groups(), |operation| log.group_of(operation.client));
        if groups.len() < 2 {
            return self.begun.clone();
        }

        let mut witnesses = Vec::new();
        for (place, group) in groups.iter().enumerate() {
            let others = || groups[..place].iter().chain(&groups[place + 1..]);
            let mut cut_off = Vec::new();
            for wait in group.waits_longer_than(NOTICEABLE_WAIT) {
                let parts = others().filter_map(|other| other.part_with_service(wait.window));
                cut_off.extend(parts.min_by_key(|part| part.from));
            }

            let is_witness = |index: &&u32| {
                let began = self.get(**index).began;
                let next = cut_off.partition_point(|part| part.to <= began);
                cut_off.get(next).is_none_or(|part| began < part.from)
            };
            witnesses.extend(group.begun.iter().filter(is_witness));
        }
        witnesses.sort_unstable();
        witnesses
    }

    /// The part of another group's wait in which this group is known to have had service, if there is one.
    fn part_with_service(&self, wait: Window) -> Option<Window> {
        let is_prompt = |operation: &Operation| {
            operation.is_done() && operation.ended <= wait.to && !self.account.is_unserved(operation, wait.to)
        };
        let (place, prompt) = self.begun_in(wait).enumerate().find(|(_, operation)| is_prompt(operation))?;

        // Nothing shows whether this group would have been served before it asked. Giving it the benefit of
        // the doubt must not hide a long outage, at whose very end it happened to ask.
        let is_early = prompt.began.since(wait.from) <= wait.to.since(prompt.began);
        let from = if place == 0 && is_early { wait.from } else { prompt.began };
        Some(Window { from, to: wait.to })
    }
}

//! The stretches that touch one period, arranged so that a moment in it is quick to look at.

use super::history::{History, Period, before};
use crate::measure::ledger::{Grip, Stretch};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, Origin};
use std::cell::OnceCell;

/// Number of nodes and clients from which links are looked up, instead of gone through.
const MANY: u32 = 13;

/// A stretch that may stand in a way, and the stretch that answers for it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clue<'a> {
    pub(super) stretch: &'a Stretch,
    pub(super) root: &'a Stretch,
}

impl<'a> Clue<'a> {
    /// A stretch that answers for itself.
    pub(super) const fn own(stretch: &'a Stretch) -> Self {
        Self { stretch, root: stretch }
    }

    /// Whether it is in force at this time. A drop stays in force for `lingering` longer.
    pub(super) fn is_in_force(&self, at: Time, lingering: Duration) -> bool {
        let since = if self.stretch.grip == Grip::Drops { before(at, lingering) } else { at };
        self.stretch.from <= at && since < self.stretch.to
    }
}

/// The clues of one period.
pub(super) struct Clues<'a> {
    /// The clues that each moment goes through.
    pub(super) listed: Vec<Clue<'a>>,
    /// Whether the run has many nodes and clients.
    pub(super) are_many: bool,
    /// If it has, the stretches on links, sorted by their [`link`]. These are not `listed`.
    links: Vec<(u64, &'a Stretch)>,
    severe: OnceCell<Vec<Stretch>>,
}

impl<'a> Clues<'a> {
    /// The clues of the stretches that touch this period and meet a condition.
    pub(super) fn new(history: &History<'a>, period: Period, matters: impl Fn(&Stretch) -> bool) -> Self {
        let clients = history.plan.clients.as_ref().map_or(0, |it| it.count);
        let are_many = history.plan.cluster.nodes().saturating_add(clients) >= MANY;
        let (mut listed, mut links) = (Vec::new(), Vec::new());
        history.each_during(period, |stretch| match link(stretch.channel) {
            _ if !matters(stretch) => {}
            Some(link) if are_many => links.push((link, stretch)),
            _ => listed.push(Clue::own(stretch)),
        });
        links.sort_by_key(|it| it.0);
        Self { listed, are_many, links, severe: OnceCell::new() }
    }

    pub(super) fn all(&self) -> impl Iterator<Item = Clue<'a>> {
        self.listed.iter().copied().chain(self.unlisted())
    }

    /// The clues on all links that are looked up.
    pub(super) fn unlisted(&self) -> impl Iterator<Item = Clue<'a>> {
        self.links.iter().map(|it| Clue::own(it.1))
    }

    /// The clues on one link that are not listed.
    #[inline]
    pub(super) fn on_link(&self, channel: Channel) -> impl Iterator<Item = Clue<'a>> {
        let link = link(channel).unwrap_or(0);
        let rest = &self.links[self.links.partition_point(|it| it.0 < link)..];
        rest.iter().take_while(move |it| it.0 == link).map(|it| Clue::own(it.1))
    }

    /// One stretch for each fault that delays or drops much on links or disks.
    pub(super) fn severe(&self, history: &History<'_>) -> &[Stretch] {
        self.severe.get_or_init(|| {
            let mut all: Vec<Stretch> = Vec::new();
            let mut last: Option<(Origin, Duration)> = None;
            for Clue { stretch, .. } in self.all() {
                let Stretch { channel, by, grip, longest, .. } = *stretch;
                if matches!(
                    (channel, grip),
                    (Channel::Link(..) | Channel::Disk(_), Grip::Drops | Grip::Delays)
                ) && last.replace((by, longest)) != Some((by, longest))
                    && all.iter().all(|it| it.by != by)
                    && history.is_severe(stretch)
                {
                    all.push(*stretch);
                }
            }
            all
        })
    }
}

/// A number for a link; none for another channel.
fn link(channel: Channel) -> Option<u64> {
    let Channel::Link(from, to) = channel else { return None };
    Some(u64::from(from.to_wire()) << 32 | u64::from(to.to_wire()))
}

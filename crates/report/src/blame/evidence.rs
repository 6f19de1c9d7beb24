//! Evidence: a stretch of time in which something was hindered, and the stretch that is to blame for it.

use super::period::before;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, Origin};
use squall_judges::measure::ledger::{ALL, Grip, OPEN, Stretch};

/// A hindrance of something that was awaited, and its cause. Each is a `Stretch`: a time in which one fault
/// or setting hindered one channel. If the inbox of n2 is full because n2 was paused, `stretch` is the full
/// inbox and `root` is the pause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Evidence {
    pub(super) stretch: Stretch,
    /// Mostly the same stretch. If that is a backlog or a lag, the stretch of the fault that built it up.
    pub(super) root: Stretch,
}

impl Evidence {
    /// A stretch that is its own root.
    pub(super) const fn direct(stretch: Stretch) -> Self {
        Self { stretch, root: stretch }
    }

    /// Evidence for something of which the simulator reports no hindrance. It says that a fault or setting
    /// closed a channel from this time on.
    pub(super) const fn inferred(by: Origin, channel: Channel, from: Time) -> Self {
        Self::direct(Stretch {
            channel,
            by,
            grip: Grip::Blocks,
            functions: ALL,
            from,
            to: OPEN,
            longest: Duration::ZERO,
            record: None,
        })
    }

    /// Whether the stretch is only a consequence of its root.
    pub(super) fn is_indirect(&self) -> bool {
        self.stretch != self.root
    }

    pub(super) const fn borrowed(&self) -> EvidenceRef<'_> {
        EvidenceRef { stretch: &self.stretch, root: &self.root }
    }
}

/// Borrowed [`Evidence`]. Most stretches never stand in a way, so they are not copied until they do.
#[derive(Clone, Copy, Debug)]
pub(super) struct EvidenceRef<'a> {
    pub(super) stretch: &'a Stretch,
    pub(super) root: &'a Stretch,
}

impl<'a> EvidenceRef<'a> {
    /// A stretch that is its own root.
    pub(super) const fn direct(stretch: &'a Stretch) -> Self {
        Self { stretch, root: stretch }
    }

    pub(super) const fn copied(self) -> Evidence {
        Evidence { stretch: *self.stretch, root: *self.root }
    }

    /// Whether its stretch is in force at this time. One that drops messages stays in force for `lingering`
    /// after its end.
    pub(super) fn is_in_force(&self, at: Time, lingering: Duration) -> bool {
        let must_outlast = if self.stretch.grip == Grip::Drops { before(at, lingering) } else { at };
        self.stretch.from <= at && must_outlast < self.stretch.to
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blame::fixtures::{link, ms, period, stretch};

    #[test]
    fn only_drops_linger() {
        let is_in_force = |grip, at| {
            let stretch = stretch(Origin::Fault(0), grip, link(1, 2), period(100, 200));
            EvidenceRef::direct(&stretch).is_in_force(ms(at), Duration::from_millis(50))
        };

        assert!(!is_in_force(Grip::Drops, 99));
        assert!(is_in_force(Grip::Drops, 249));
        assert!(!is_in_force(Grip::Drops, 250));
        assert!(is_in_force(Grip::Blocks, 100));
        assert!(!is_in_force(Grip::Blocks, 200));
    }
}

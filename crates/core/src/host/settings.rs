//! The settings of a node in a plan that has extras.

use super::forwarding::Forwarding;
use super::process::Process;
use super::{Host, Setup};
use crate::replica::{Options, Variations};
use crate::rng::Rate;

/// Settings that take the place of those in the shared [`Setup`], or add to them.
pub(crate) struct Settings {
    pub(crate) options: Options,
    pub(crate) variations: Variations,
    pub(crate) torn: Rate,
    pub(crate) blocking: bool,
    pub(crate) serial_calls: bool,
    pub(crate) forwards: bool,
    pub(crate) send_queue: Option<u32>,
}

impl Settings {
    /// Sets up a process that has just booted.
    pub(super) fn apply_to(&self, process: &mut Process) {
        process.replica.vary(self.variations);
        process.send_queue = self.send_queue;
        process.serial = self.serial_calls.then(Box::default);
        process.forwarding = self.forwards.then(|| Box::new(Forwarding::new(process.status.term)));
    }
}

impl Host {
    /// Gives it settings of its own, before its first boot.
    pub(crate) fn configure(&mut self, settings: Settings) {
        self.settings = Some(Box::new(settings));
    }

    /// Whether it serves no messages during a flush.
    #[inline]
    pub(super) fn is_blocking(&self, setup: &Setup<'_>) -> bool {
        self.settings.as_ref().map_or(setup.blocking, |own| own.blocking)
    }
}

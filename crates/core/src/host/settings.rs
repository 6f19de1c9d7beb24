//! The settings of a node that needs more than the shared [`Setup`].

use super::forwarding::Forwarding;
use super::process::Process;
use super::{Host, Setup};
use crate::ids::Address;
use crate::replica::{Class, Options, Traffic};
use crate::rng::Rate;
use crate::time::Time;

/// Settings that take the place of those in the shared [`Setup`], or add to them.
#[derive(Clone)]
pub(crate) struct Settings {
    pub(crate) options: Options,

    pub(crate) torn: Rate,
    pub(crate) blocking: bool,
    pub(crate) serial_calls: bool,
    pub(crate) forwards: bool,
    /// Whether it learns that a forwarded request has found the leader's process ended.
    pub(crate) hears_refusals: bool,
    /// The clients whose reads it answers without asking its replica, in order.
    pub(crate) local_readers: Vec<Address>,
    pub(crate) send_queue: Option<u32>,
    pub(crate) skip_role_checks: bool,
    /// Whether it fails to start on a blank disk, instead of keeping silent.
    pub(crate) needs_data: bool,
}

impl Settings {
    /// The bytes that each chunk of a snapshot stands for; 0 if only its own.
    fn chunk_bytes(&self) -> u32 {
        self.options.quirks.snapshot_bytes.unwrap_or(0).min(self.options.snapshot_chunk.get().into()) as u32
    }

    /// Sets up a process that has just booted.
    pub(super) fn apply_to(&self, process: &mut Process) {
        process.chunk_bytes = self.chunk_bytes();
        process.send_queue = self.send_queue;
        process.checks_roles &= !self.skip_role_checks;
        process.reads.local_readers.clone_from(&self.local_readers);
        process.serial = self.serial_calls.then(Box::default);
        process.forwarding =
            self.forwards.then(|| Box::new(Forwarding::new(process.status.term, self.hears_refusals)));
    }
}

impl Host {
    /// Gives it settings of its own, before its first boot.
    pub(crate) fn configure(&mut self, settings: Settings) {
        self.settings = Some(Box::new(settings));
    }

    /// Changes the settings of Raft, for its process and for later ones.
    pub(crate) fn reconfigure(&mut self, settings: Settings, now: Time) {
        if let Some(process) = &mut self.process {
            process.chunk_bytes = settings.chunk_bytes();

            process.replica.reconfigure(self.clock.local_time(now), &settings.options, &mut self.effects);
        }
        self.configure(settings);
    }

    /// The least length that a message of this class counts as.
    pub(crate) fn nominal_length(&self, class: Option<Class>) -> u32 {
        nominal_length(self.settings.as_ref().map_or(0, |own| own.chunk_bytes()), class)
    }

    /// Whether it serves no messages during a flush.
    #[inline]
    pub(super) fn is_blocking(&self, setup: &Setup<'_>) -> bool {
        self.settings.as_ref().map_or(setup.blocking, |own| own.blocking)
    }
}

/// `chunk_bytes` for a chunk of a snapshot, and 0 for any other message.
#[cold]
pub(super) fn nominal_length(chunk_bytes: u32, class: Option<Class>) -> u32 {
    if class.and_then(|class| class.function?.traffic()) == Some(Traffic::Snapshots) {
        chunk_bytes
    } else {
        0
    }
}

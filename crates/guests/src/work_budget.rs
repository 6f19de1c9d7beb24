//! Limits of a server's work, of its output and of its disk.
//!
//! Fuel and output are token buckets that fill in simulated time. A full bucket bounds one step. The rate
//! bounds all steps together, so the time and memory of a run stay in proportion to its scenario. Each start
//! of a server has full buckets.

use crate::fuel;
use crate::limits::MIB;
use squall_core::ids::WriteId;
use squall_core::replica::{Effect, EffectCheck, Effects, Entries, Input, Write};
use std::collections::VecDeque;

const BILLION: u64 = 1_000_000_000;

/// The most fuel that a server can have: up to a second of work.
pub(super) const MOST_FUEL: u64 = 6 * BILLION;
const FUEL_PER_SECOND: u64 = 3 * BILLION;

/// The fuel that comes with a message or a request, so that a heavy load is not taken for a fault of the
/// module.
const FUEL_PER_INPUT: u64 = 1_000_000;

/// The most bytes of effects that a server can return at once.
const MOST_OUTPUT: u64 = 256 * MIB;
const OUTPUT_PER_SECOND: u64 = 64 * MIB;

/// The output that comes with each byte of a client's command, which a leader writes, applies and sends to
/// all others.
const OUTPUT_PER_COMMAND_BYTE: u64 = 32;

/// The bytes that each effect and each entry count for, besides their content.
const OVERHEAD: u64 = 128;

/// Maximum number of effects of one step.
const MOST_EFFECTS: usize = 100_000;

/// Maximum size of a server's disk, in bytes.
const MOST_DISK: u64 = 512 * MIB;

/// A server may sync while at most this many bytes of its earlier syncs are not durable.
const MOST_SYNCING: u64 = 64 * MIB;

/// The fuel, output and disk space that a server has left.
#[derive(Clone, Debug)]
pub(super) struct Budget {
    fuel: u64,
    /// The fuel that the current step began with.
    fuel_before: u64,
    output: u64,
    /// When the buckets were last filled, in nanoseconds.
    filled: u64,
    /// The size of the disk, with all that was written since it was last rewritten.
    disk: u64,
    /// The sizes of the last snapshot and the last files that were written.
    snapshot: u64,
    files: u64,
    /// The syncs that are not durable, with their sizes; and the sum of these.
    syncs: VecDeque<(WriteId, u64)>,
    syncing: u64,
    /// An upper bound for the size of the state machine.
    state: u64,
    has_asked_for_snapshot: bool,
}

impl Budget {
    /// The budget of a server that starts at `now`, with a log, a snapshot and files of these sizes.
    pub(super) fn new(now: u64, [log, snapshot, files]: [u64; 3]) -> Self {
        Self {
            fuel: MOST_FUEL,
            fuel_before: MOST_FUEL,
            output: MOST_OUTPUT,
            filled: now,
            disk: log + snapshot + files,
            snapshot,
            files,
            syncs: VecDeque::new(),
            syncing: 0,
            state: snapshot,
            has_asked_for_snapshot: false,
        }
    }

    pub(super) fn fuel(&self) -> u64 {
        self.fuel
    }

    pub(super) fn set_fuel(&mut self, left: u64) {
        self.fuel = left;
    }

    /// Refills the buckets for the elapsed time and for this input, and pays for the step itself.
    pub(super) fn begin_step(&mut self, now: u64, input: &Input<'_>) {
        // Ten seconds fill both buckets.
        let micros = now.saturating_sub(self.filled) / 1000;
        self.filled += micros * 1000;
        let gained = |per_second: u64| micros.min(10_000_000) * per_second / 1_000_000;
        let (mut cost, mut fuel, mut output) = (fuel::STEP, FUEL_PER_INPUT, 0);
        match *input {
            // The server causes these three inputs itself.
            Input::Wake => fuel = 0,
            Input::SnapshotTaken { data, .. } => (cost, fuel) = (cost + data.len() as u64 * fuel::BYTE, 0),
            Input::Persisted(durable) => {
                fuel = 0;
                while let Some((_, bytes)) = self.syncs.pop_front_if(|(write, _)| *write <= durable) {
                    self.syncing -= bytes;
                }
            }
            Input::Receive { payload, .. } => output = payload.len() as u64,
            Input::Propose { command, .. } => output = command.len() as u64 * OUTPUT_PER_COMMAND_BYTE,
            _ => {}
        }
        self.output = MOST_OUTPUT.min(self.output + gained(OUTPUT_PER_SECOND) + output);
        self.fuel_before = MOST_FUEL.min(self.fuel + gained(FUEL_PER_SECOND) + fuel);
        self.fuel = self.fuel_before.saturating_sub(cost);
        self.has_asked_for_snapshot = false;
    }

    /// Pays for the bytes that a step has returned.
    ///
    /// # Errors
    /// This and the other payments name the limit that is exceeded.
    pub(super) fn pay_for_bytes(&mut self, bytes: u64) -> Result<(), String> {
        self.pay(bytes, bytes * fuel::BYTE)
    }

    /// Pays for a note, besides its bytes.
    pub(super) fn pay_for_note(&mut self) -> Result<(), String> {
        self.pay(OVERHEAD, fuel::CALL)
    }

    /// Pays for carrying out an effect that is about to join `out`. `check` has followed it.
    pub(super) fn pay_for_effect(
        &mut self,
        effect: &Effect,
        out: &Effects,
        check: &EffectCheck,
    ) -> Result<(), String> {
        if out.list().len() >= MOST_EFFECTS {
            return Err(format!("it exceeded the limit of {MOST_EFFECTS} effects in one step"));
        }
        let items = 1 + match *effect {
            Effect::Persist { write: Write::Append { entries, .. }, .. } | Effect::Apply { entries, .. } => {
                Entries::new(out.get(entries)).count() as u64
            }
            _ => 0,
        };
        let mut copied = 0;
        match *effect {
            Effect::Persist { id, write } => copied = self.write(id, write, check)?,
            Effect::Apply { entries, .. } => self.state += entries.len() as u64,
            Effect::RestoreSnapshot { data, .. } => self.state = data.len() as u64,
            // The step's last snapshot is paid for when it comes as an input.
            Effect::TakeSnapshot { .. } if std::mem::replace(&mut self.has_asked_for_snapshot, true) => {
                copied = self.state;
            }
            _ => {}
        }
        self.pay(items * OVERHEAD, items * fuel::EFFECT + copied * fuel::BYTE)
    }

    /// Adds a write to the disk. Returns the bytes that the disk copies for it: a compaction and a sync
    /// rewrite all of it.
    fn write(&mut self, id: WriteId, write: Write, check: &EffectCheck) -> Result<u64, String> {
        let mut rewrites = false;
        self.disk += OVERHEAD;
        match write {
            Write::Append { entries, .. } => self.disk += entries.len() as u64,
            Write::Snapshot { data, .. } => {
                self.snapshot = data.len() as u64;
                self.disk += self.snapshot;
            }
            Write::Files(files) => {
                allow_sync(self.syncing)?;
                (self.files, rewrites) = (files.len() as u64, true);
                self.syncs.push_back((id, self.files + OVERHEAD));
                self.syncing += self.files + OVERHEAD;
            }
            Write::CompactTo(_) => rewrites = true,
            Write::HardState(_) | Write::TruncateFrom(_) => {}
        }
        let before = self.disk;
        if rewrites {
            self.disk = check.bytes() + self.snapshot + self.files;
        }
        if self.disk > MOST_DISK {
            return Err(format!("it exceeded the limit of {} MiB on a server's disk", MOST_DISK / MIB));
        }
        // It is a plain copy, several times as quick as other work with bytes.
        Ok(if rewrites { (before + self.syncing) / 2 } else { 0 })
    }

    fn pay(&mut self, output: u64, fuel: u64) -> Result<(), String> {
        self.output = self.output.checked_sub(output).ok_or_else(|| {
            let (most, rate) = (MOST_OUTPUT / MIB, OUTPUT_PER_SECOND / MIB);
            format!("it exceeded the limit of output: {most} MiB of effects, and {rate} MiB more for each simulated second")
        })?;
        self.fuel = self.fuel.saturating_sub(fuel);
        if self.fuel == 0 { Err(self.out_of_fuel()) } else { Ok(()) }
    }

    /// Whether earlier steps had used most of the fuel when the current one began.
    pub(super) fn was_low(&self) -> bool {
        self.fuel_before <= MOST_FUEL / 2
    }

    /// Says that the fuel is gone, and whether this step or many have used it.
    #[cold]
    pub(super) fn out_of_fuel(&self) -> String {
        if !self.was_low() {
            return endless();
        }
        format!(
            "its steps together exceeded the limit of {} billion units of fuel for each simulated second: \
             they take too long, or it asks for too many, as with deadlines that are always due at once",
            FUEL_PER_SECOND / BILLION
        )
    }
}

/// The remark that comes with the panic of a node that has used up its fuel.
pub(crate) const OUT_OF_FUEL: &[u8] = b"out of fuel";

/// Says that one call of a module has used up its fuel.
pub(super) fn endless() -> String {
    let most = MOST_FUEL / BILLION;
    format!(
        "an endless loop, or too much work at once: it exceeded the limit of {most} billion units of fuel"
    )
}

/// Checks that a server may sync, while this many bytes of its syncs wait for the disk.
pub(super) fn allow_sync(waiting: u64) -> Result<(), String> {
    if waiting <= MOST_SYNCING {
        return Ok(());
    }
    Err(format!(
        "it exceeded the limit of {} MiB for syncs that wait for the disk; each sync writes all its files",
        MOST_SYNCING / MIB
    ))
}

//! Which compiler a module gets, and when.
//!
//! The quick compiler, Winch, takes a fifth of the time of the optimising one, Cranelift, and its code takes
//! two or three times as long. So only a module that is used for long is worth optimising, and most are
//! edited before that. A module begins with the quick code, and the [`Optimiser`] follows in the
//! background. Optimised code stays in the cache, where later processes find it.

use crate::machine_code::MachineCode;
use crate::optimiser::{Mark, Optimiser, PastUse};
use crate::prepare::{Prepared, prepare};
use squall_system::progress::Progress;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use wasmtime::{Result, Strategy};

/// A module of at most this many bytes is optimised at once, which takes less than half a second.
const SMALL: usize = 1 << 18;

/// Optimising pays if a module is used for this many times as long as its quick compilation has taken. That
/// measure takes in the size of the module, and the number and the load of the cores.
///
/// The optimising compiler takes about six such times, and twelve while it shares the cores with runs. Its
/// code then needs eight more to make up for the runs that were lost.
const PAYS_AFTER: u32 = 20;

/// A module that instances can be made of.
#[derive(Clone)]
pub(super) struct Compiled {
    first: Arc<MachineCode>,
    /// Faster code that replaces the first, once it is there. Both compute the same and count fuel alike.
    optimised: Arc<OnceLock<MachineCode>>,
    /// How often its code was asked for.
    instances: Arc<AtomicUsize>,
    /// The fuel that the steps of all its instances have used.
    fuel_used: Arc<AtomicU64>,
    /// Whether an image can hold all that the module changes.
    pub(super) fits_an_image: bool,
}

impl Compiled {
    /// Compiles a module. `planned_use` is the real time for which it is expected to run, if that is known.
    ///
    /// # Errors
    /// If the bytes are no module, or none for Squall.
    #[expect(clippy::disallowed_methods, reason = "it chooses a compiler, and both give the same runs")]
    pub(super) fn new(bytes: &[u8], planned_use: Option<Duration>) -> Result<Self> {
        let start = Instant::now();
        let prepared = Arc::new(prepare(bytes)?);
        if bytes.len() <= SMALL {
            return Ok(Self::of(&prepared, MachineCode::plain(&prepared, Strategy::Cranelift)?));
        }

        let _progress = Progress::of_wait("compiling the module");
        let optimised = || Ok(Self::of(&prepared, MachineCode::pooled(&prepared)?));
        let mark = Mark::of(bytes);
        if mark.read() == PastUse::Optimised {
            return optimised();
        }

        // The quick compiler does not know all processors and instructions.
        let Ok(first) = MachineCode::plain(&prepared, Strategy::Winch) else { return optimised() };

        let compiled = Self::of(&prepared, first);
        let optimiser = Optimiser {
            prepared,
            place: compiled.optimised.clone(),
            instances: compiled.instances.clone(),
            mark,
            start,
            paying_use: start.elapsed() * PAYS_AFTER,
            planned_use,
        };

        // Without that thread the first code stays.
        let _ = std::thread::Builder::new().name("compiler".into()).spawn(|| optimiser.run());
        Ok(compiled)
    }

    fn of(prepared: &Prepared, first: MachineCode) -> Self {
        Self {
            first: Arc::new(first),
            optimised: Arc::default(),
            instances: Arc::default(),
            fuel_used: Arc::default(),
            fits_an_image: prepared.fits_an_image,
        }
    }

    /// The fuel that the steps of all its instances have used: a measure of time that is the same on every
    /// machine.
    pub(super) fn fuel_used(&self) -> u64 {
        self.fuel_used.load(Relaxed)
    }

    /// Adds the fuel of a step to that.
    pub(super) fn count_fuel(&self, fuel: u64) {
        self.fuel_used.fetch_add(fuel, Relaxed);
    }

    /// The fastest code that there is, for a new instance.
    pub(super) fn code(&self) -> &MachineCode {
        self.instances.fetch_add(1, Relaxed);
        self.optimised.get().unwrap_or(&self.first)
    }
}

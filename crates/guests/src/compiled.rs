//! Which compiler a module gets, and when.
//!
//! The quick compiler, Winch, takes a fifth of the time of the optimising one, Cranelift, and its code takes
//! two or three times as long. So only a module that is used for long is worth optimising. It gets a mark in
//! the cache, and later processes wait for its optimised code, which they mostly find there.

use crate::machine_code::{MachineCode, cache};
use crate::prepare::{Prepared, prepare};
use squall::runner::Progress;
use std::fs::File;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use wasmtime::{Result, Strategy};
use xxhash_rust::xxh3::xxh3_64;

/// A module of at most this many bytes is optimised at once, which takes less than half a second.
const SMALL: usize = 1 << 18;

/// A module gets optimised once it has had this many instances, and has been in use for [`LONG_USE`]. A
/// running instance keeps its code, so a single run would gain little.
const MANY_INSTANCES: usize = 30;
const LONG_USE: Duration = Duration::from_secs(3);

/// After this many times [`LONG_USE`] it gets optimised in any case, for the sake of the next process.
const MOST_WAITS: usize = 10;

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
    pub(super) is_go: bool,
}

impl Compiled {
    /// Compiles a module for any use. One that is large and has never been used for long gets the quick
    /// compiler first.
    ///
    /// # Errors
    /// If the bytes are no module, or none for Squall.
    pub(super) fn new(bytes: &[u8]) -> Result<Self> {
        let prepared = Arc::new(prepare(bytes)?);
        if bytes.len() <= SMALL {
            return Ok(Self::of(&prepared, MachineCode::plain(&prepared, Strategy::Cranelift)?));
        }
        let mark = cache().map(|it| it.directory().join(format!("squall-{:016x}", xxh3_64(bytes))));
        if mark.as_ref().is_some_and(|mark| mark.exists()) {
            // The process that left the mark may have ended before its compiler did.
            let _progress = Progress::of_wait("optimising the module, once for all later runs");
            return Ok(Self::of(&prepared, MachineCode::pooled(&prepared)?));
        }

        let _progress = Progress::of_wait("compiling the module");
        Self::in_two_steps(prepared, move |instances| {
            for _ in 0..MOST_WAITS {
                std::thread::sleep(LONG_USE);
                if instances.load(Relaxed) >= MANY_INSTANCES {
                    break;
                }
            }
            // Without the mark the next process only begins with the quick compiler, too.
            let _ = mark.map(File::create);
        })
    }

    /// Compiles a module with the quick compiler. The optimising one follows in the background: at once if
    /// that pays within `planned_use`, and otherwise only if the module stays in use for longer.
    ///
    /// # Errors
    /// As for [`new`](Self::new).
    #[expect(clippy::disallowed_methods, reason = "it chooses a compiler, and both give the same runs")]
    pub(super) fn quickly(bytes: &[u8], planned_use: Duration) -> Result<Self> {
        let start = Instant::now();
        Self::in_two_steps(Arc::new(prepare(bytes)?), move |_| {
            let paying_use = start.elapsed() * PAYS_AFTER;
            if planned_use < paying_use {
                std::thread::sleep(paying_use);
            }
        })
    }

    /// The optimising compiler begins after `wait`, which sees the number of instances.
    fn in_two_steps(
        prepared: Arc<Prepared>,
        wait: impl FnOnce(&AtomicUsize) + Send + 'static,
    ) -> Result<Self> {
        // The quick compiler does not know all processors and instructions.
        let Ok(first) = MachineCode::plain(&prepared, Strategy::Winch) else {
            return Ok(Self::of(&prepared, MachineCode::pooled(&prepared)?));
        };
        let compiled = Self::of(&prepared, first);
        let (place, instances) = (compiled.optimised.clone(), compiled.instances.clone());
        let optimise = move || {
            wait(&instances);
            MachineCode::pooled(&prepared).map(|code| _ = place.set(code))
        };
        // Without that thread the first code stays.
        let _ = std::thread::Builder::new().name("compiler".into()).spawn(optimise);
        Ok(compiled)
    }

    fn of(prepared: &Prepared, first: MachineCode) -> Self {
        let Prepared { fits_an_image, is_go, .. } = *prepared;
        Self {
            first: Arc::new(first),
            optimised: Arc::default(),
            instances: Arc::default(),
            fuel_used: Arc::default(),
            fits_an_image,
            is_go,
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

//! A module in machine code.

use crate::fuel;
use crate::limits::MACHINE_STACK;
use crate::prepare::prepare;
use crate::wasi::{Host, offer};
use std::sync::{Arc, OnceLock};
use wasmtime::{Cache, CacheConfig, Config, Engine, Error, InstancePre, Linker, Module, Result, Strategy};

/// A module that instances can be made of.
#[derive(Clone)]
pub(super) struct Compiled {
    first: InstancePre<Host>,
    /// Faster code that replaces the first, once it is there. Both compute the same and count fuel alike.
    optimised: Arc<OnceLock<InstancePre<Host>>>,
    /// Whether an image can hold all that the module changes.
    pub(super) fits_an_image: bool,
    pub(super) is_go: bool,
}

impl Compiled {
    /// Compiles a module with the optimising compiler.
    ///
    /// # Errors
    /// If the bytes are no module, or none for Squall.
    pub(super) fn new(bytes: &[u8]) -> Result<Self> {
        let prepared = prepare(bytes)?;
        let first = compile(&prepared.bytes, Strategy::Cranelift)?;
        Ok(Self {
            first,
            optimised: Arc::default(),
            fits_an_image: prepared.fits_an_image,
            is_go: prepared.is_go,
        })
    }

    /// Compiles a module with the quick compiler, and then with the optimising one in the background.
    ///
    /// # Errors
    /// As for [`new`](Self::new).
    pub(super) fn quickly(bytes: &[u8]) -> Result<Self> {
        let prepared = prepare(bytes)?;
        // The quick compiler does not know all processors.
        let Ok(first) = compile(&prepared.bytes, Strategy::Winch) else { return Self::new(bytes) };
        let optimised = Arc::<OnceLock<_>>::default();
        let (place, bytes) = (optimised.clone(), prepared.bytes);
        let optimise = move || compile(&bytes, Strategy::Cranelift).map(|code| _ = place.set(code));
        // Without that thread the first code stays.
        let _ = std::thread::Builder::new().name("compiler".into()).spawn(optimise);
        Ok(Self { first, optimised, fits_an_image: prepared.fits_an_image, is_go: prepared.is_go })
    }

    /// The fastest code that there is.
    pub(super) fn code(&self) -> &InstancePre<Host> {
        self.optimised.get().unwrap_or(&self.first)
    }
}

fn compile(bytes: &[u8], strategy: Strategy) -> Result<InstancePre<Host>> {
    let engine = engine(strategy)?;
    let module = Module::from_binary(engine, bytes)?;
    let mut linker = Linker::new(engine);
    offer(&mut linker, &module)?;
    let code = linker.instantiate_pre(&module)?;
    if module.get_export("_start").is_some() {
        return Err(Error::msg(
            "it is a program, not a library; in Go, build it with -buildmode=c-shared, and in C with -mexec-model=reactor",
        ));
    }
    Ok(code)
}

/// The engine of a compiler, which all modules of the process share.
fn engine(strategy: Strategy) -> Result<&'static Engine> {
    static ENGINES: [OnceLock<Engine>; 2] = [const { OnceLock::new() }; 2];
    let shared = &ENGINES[usize::from(strategy == Strategy::Winch)];
    if let Some(engine) = shared.get() {
        return Ok(engine);
    }
    let mut config = Config::new();
    config.strategy(strategy);
    config.consume_fuel(true).operator_cost(fuel::instructions()).max_wasm_stack(MACHINE_STACK);
    config.cranelift_nan_canonicalization(true).relaxed_simd_deterministic(true);
    config.wasm_backtrace_max_frames(None);
    // Without a place for the cache a module is compiled each time.
    config.cache(Cache::new(CacheConfig::new()).ok());
    let engine = Engine::new(&config)?;
    Ok(shared.get_or_init(|| engine))
}

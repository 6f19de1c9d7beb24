//! A module in machine code.
//!
//! The quick compiler, Winch, takes a fifth of the time of the optimising one, Cranelift, and its code takes
//! three times as long. So only a module that is used for long is worth optimising. It gets a mark in the
//! cache, and later processes wait for its optimised code, which they mostly find there.

use crate::fuel;
use crate::limits::MACHINE_STACK;
use crate::prepare::{Prepared, prepare};
use crate::wasi::{Host, offer};
use std::fs::File;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use wasmtime::{
    Cache, CacheConfig, Config, Engine, Error, InstancePre, Linker, Module, OptLevel, RegallocAlgorithm,
    Result, Strategy,
};
use xxhash_rust::xxh3::xxh3_64;

/// A module of at most this many bytes is optimised at once, which takes less than half a second.
const SMALL: usize = 1 << 18;

/// A module that is in use for this long gets optimised.
const LONG_USE: Duration = Duration::from_secs(3);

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
    /// Compiles a module for any use. One that is large and has never been used for long gets the quick
    /// compiler first.
    ///
    /// # Errors
    /// If the bytes are no module, or none for Squall.
    pub(super) fn new(bytes: &[u8]) -> Result<Self> {
        let mark = cache().map(|it| it.directory().join(format!("squall-{:016x}", xxh3_64(bytes))));
        if bytes.len() <= SMALL || mark.as_ref().is_some_and(|mark| mark.exists()) {
            return Self::by(&prepare(bytes)?, Strategy::Cranelift);
        }
        Self::quickly(bytes, move || {
            std::thread::sleep(LONG_USE);
            // Without the mark the next process only begins with the quick compiler, too.
            let _ = mark.map(File::create);
        })
    }

    /// Compiles a module with the quick compiler. The optimising one follows in the background, after `wait`.
    ///
    /// # Errors
    /// As for [`new`](Self::new).
    pub(super) fn quickly(bytes: &[u8], wait: impl FnOnce() + Send + 'static) -> Result<Self> {
        let prepared = prepare(bytes)?;
        // The quick compiler does not know all processors and instructions.
        let Ok(compiled) = Self::by(&prepared, Strategy::Winch) else {
            return Self::by(&prepared, Strategy::Cranelift);
        };
        let place = compiled.optimised.clone();
        let optimise = move || {
            wait();
            compile(&prepared.bytes, Strategy::Cranelift).map(|code| _ = place.set(code))
        };
        // Without that thread the first code stays.
        let _ = std::thread::Builder::new().name("compiler".into()).spawn(optimise);
        Ok(compiled)
    }

    fn by(prepared: &Prepared, strategy: Strategy) -> Result<Self> {
        let Prepared { ref bytes, fits_an_image, is_go } = *prepared;
        Ok(Self { first: compile(bytes, strategy)?, optimised: Arc::default(), fits_an_image, is_go })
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
    config.wasm_backtrace_max_frames(None).generate_address_map(false);
    if strategy == Strategy::Winch {
        // Cranelift still makes a way into each function of a table, which in Go is every function.
        config
            .cranelift_opt_level(OptLevel::None)
            .cranelift_regalloc_algorithm(RegallocAlgorithm::SinglePass);
    }
    config.cache(cache().cloned());
    let engine = Engine::new(&config)?;
    Ok(shared.get_or_init(|| engine))
}

/// The cache of machine code. Without a place for it a module is compiled each time.
fn cache() -> Option<&'static Cache> {
    static CACHE: OnceLock<Option<Cache>> = OnceLock::new();
    CACHE.get_or_init(|| Cache::new(CacheConfig::new()).ok()).as_ref()
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_encoder::{
        BlockType, CodeSection, ExportKind, ExportSection, Function, FunctionSection, MemorySection,
        MemoryType, TypeSection, ValType,
    };
    use wasmtime::{Store, Val};

    /// A module whose function fills and copies as many bytes as it is told, three times.
    fn module() -> Vec<u8> {
        let mut function = Function::new([(1, ValType::I32)]);
        let mut code = function.instructions();
        code.i32_const(3).local_set(1).loop_(BlockType::Empty);
        code.i32_const(0).i32_const(7).local_get(0).memory_fill(0);
        code.i32_const(9).i32_const(0).local_get(0).memory_copy(0, 0);
        code.local_get(1).i32_const(1).i32_sub().local_tee(1).br_if(0).end().end();
        let mut types = TypeSection::new();
        types.ty().function([ValType::I32], []);
        let memory =
            MemoryType { minimum: 2, maximum: None, memory64: false, shared: false, page_size_log2: None };
        let mut module = wasm_encoder::Module::new();
        module.section(&types).section(FunctionSection::new().function(0));
        module.section(MemorySection::new().memory(memory));
        module.section(ExportSection::new().export("work", ExportKind::Func, 0));
        module.section(CodeSection::new().function(&function));
        module.finish()
    }

    fn fuel_used(strategy: Strategy, bytes: i32) -> Result<u64> {
        let compiled = Compiled::by(&prepare(&module())?, strategy)?;
        let mut store = Store::new(engine(strategy)?, Host::new(false, Arc::default()));
        store.set_fuel(u32::MAX.into())?;
        let instance = compiled.code().instantiate(&mut store)?;
        instance.get_func(&mut store, "work").expect("exported").call(
            &mut store,
            &[Val::I32(bytes)],
            &mut [],
        )?;
        Ok(u64::from(u32::MAX) - store.get_fuel()?)
    }

    #[test]
    fn both_compilers_count_fuel_alike_also_by_length() -> Result<()> {
        for bytes in [0, 255, 256, 1_000, 100_000] {
            assert_eq!(fuel_used(Strategy::Winch, bytes)?, fuel_used(Strategy::Cranelift, bytes)?, "{bytes}");
        }
        assert!(
            (600_000..700_000).contains(&fuel_used(Strategy::Winch, 100_000)?),
            "about one for each byte"
        );
        Ok(())
    }
}

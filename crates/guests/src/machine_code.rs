//! The output of one compiler for one module, and the memory that its instances get.
//!
//! A fresh memory costs a page fault for each page that a server touches, which is an eighth of a hunt. So
//! instances of a large module take their memory from a pool, where it is cleared and used again. The pool
//! only saves time: an instance that gets no place in it computes the same.

use crate::fuel;
use crate::limits::{MACHINE_STACK, MIB};
use crate::prepare::Prepared;
use crate::wasi::{Host, offer};
use std::num::NonZeroUsize;
use std::sync::{Arc, OnceLock};
use wasmtime::{
    Cache, CacheConfig, Config, Enabled, Engine, Error, InstancePre, Linker, Module, OptLevel,
    PoolConcurrencyLimitError, PoolingAllocationConfig, RegallocAlgorithm, Result, Strategy,
};

/// The number of instances in the pool. Each reserves 4 GiB of addresses.
const PLACES: u32 = 500;

/// The bytes of a memory that stay with the process for the next instance. Go collects garbage at 16 MiB.
const KEPT: u64 = 32 * MIB;

/// The most elements in the table of an instance in the pool. Go has one for each function.
const ELEMENTS: usize = 1 << 17;

/// The number of frames that a trap records, to name the place of an endless loop.
const FRAMES: usize = 32;

/// A compiled module.
pub(super) struct MachineCode {
    prepared: Arc<Prepared>,
    strategy: Strategy,
    pooled: Option<InstancePre<Host>>,
    /// For instances outside the pool. With a pool it is made only when that is full.
    plain: OnceLock<InstancePre<Host>>,
}

impl MachineCode {
    /// Code whose instances get fresh memory.
    ///
    /// # Errors
    /// If the module is none for Squall, or the compiler does not know its instructions.
    pub(super) fn plain(prepared: &Arc<Prepared>, strategy: Strategy) -> Result<Self> {
        let plain = compile(&prepared.bytes, engine(strategy)?)?.into();
        Ok(Self { prepared: prepared.clone(), strategy, pooled: None, plain })
    }

    /// Optimised code whose instances use the pool, if there is one and they fit into it.
    ///
    /// # Errors
    /// If the module is none for Squall.
    pub(super) fn pooled(prepared: &Arc<Prepared>) -> Result<Self> {
        let strategy = Strategy::Cranelift;
        // The others may grow a table, which would end at the size of its place.
        let engine = engine_with_pool().filter(|_| prepared.fits_an_image);
        match engine.and_then(|engine| compile(&prepared.bytes, engine).ok()) {
            None => Self::plain(prepared, strategy),
            pooled => Ok(Self { prepared: prepared.clone(), strategy, pooled, plain: OnceLock::new() }),
        }
    }

    /// Makes an instance with `make`, which is called again if the pool is full.
    ///
    /// # Errors
    /// Those of `make`.
    pub(super) fn instance<T>(&self, make: impl Fn(&InstancePre<Host>) -> Result<T>) -> Result<T> {
        match self.pooled.as_ref().map(&make) {
            Some(Err(error)) if error.is::<PoolConcurrencyLimitError>() => {}
            Some(made) => return made,
            None => {}
        }
        if let Some(plain) = self.plain.get() {
            return make(plain);
        }
        let plain = compile(&self.prepared.bytes, engine(self.strategy)?)?;
        make(self.plain.get_or_init(|| plain))
    }
}

fn compile(bytes: &[u8], engine: &Engine) -> Result<InstancePre<Host>> {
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
    let engine = Engine::new(&config(strategy))?;
    Ok(shared.get_or_init(|| engine))
}

/// `None` if the process may not reserve enough addresses. Only on Linux does Wasmtime keep the pages of a
/// pool.
fn engine_with_pool() -> Option<&'static Engine> {
    static ENGINE: OnceLock<Option<Engine>> = OnceLock::new();
    let make = || {
        let mut pool = PoolingAllocationConfig::new();
        pool.total_core_instances(PLACES).total_memories(PLACES).total_tables(PLACES);
        pool.table_elements(ELEMENTS).max_core_instance_size(64 * ELEMENTS);
        pool.linear_memory_keep_resident(KEPT as usize).table_keep_resident(KEPT as usize);
        pool.pagemap_scan(Enabled::Auto);
        Engine::new(config(Strategy::Cranelift).allocation_strategy(pool)).ok()
    };
    ENGINE.get_or_init(|| cfg!(target_os = "linux").then(make).flatten()).as_ref()
}

fn config(strategy: Strategy) -> Config {
    let mut config = Config::new();
    config.strategy(strategy);
    config.consume_fuel(true).operator_cost(fuel::instructions()).max_wasm_stack(MACHINE_STACK);
    config.cranelift_nan_canonicalization(true).relaxed_simd_deterministic(true);
    config.wasm_backtrace_max_frames(NonZeroUsize::new(FRAMES)).generate_address_map(false);
    if strategy == Strategy::Winch {
        // Cranelift still makes a way into each function of a table, which in Go is every function.
        config
            .cranelift_opt_level(OptLevel::None)
            .cranelift_regalloc_algorithm(RegallocAlgorithm::SinglePass);
    }
    config.cache(cache().cloned());
    config
}

/// The cache of machine code. Without a place for it a module is compiled each time.
pub(super) fn cache() -> Option<&'static Cache> {
    static CACHE: OnceLock<Option<Cache>> = OnceLock::new();
    CACHE.get_or_init(|| Cache::new(CacheConfig::new()).ok()).as_ref()
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::prepare::prepare;
    use wasm_encoder::{
        BlockType, CodeSection, ExportKind, ExportSection, Function, FunctionSection, MemorySection,
        MemoryType, TypeSection, ValType,
    };
    use wasmtime::{Instance, Store, Val};

    /// A module whose function fills and copies a given number of bytes, three times.
    pub(crate) fn module() -> Result<Arc<Prepared>> {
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
        module.section(ExportSection::new().export("work", ExportKind::Func, 0).export(
            "memory",
            ExportKind::Memory,
            0,
        ));
        module.section(CodeSection::new().function(&function));
        prepare(&module.finish()).map(Arc::new)
    }

    fn instance(code: &MachineCode) -> Result<(Store<Host>, Instance)> {
        code.instance(|code| {
            let mut store = Store::new(code.module().engine(), Host::new(crate::module::Start::default()));
            store.set_fuel(u32::MAX.into())?;
            code.instantiate(&mut store).map(|instance| (store, instance))
        })
    }

    fn fuel_used(strategy: Strategy, bytes: i32) -> Result<u64> {
        let (mut store, instance) = instance(&MachineCode::plain(&module()?, strategy)?)?;
        let work = instance.get_func(&mut store, "work").expect("exported");
        work.call(&mut store, &[Val::I32(bytes)], &mut [])?;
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

    #[test]
    fn a_memory_of_the_pool_is_like_new_and_a_full_pool_refuses_no_instance() -> Result<()> {
        let code = MachineCode::pooled(&module()?)?;
        assert_eq!(code.pooled.is_some(), engine_with_pool().is_some());
        for _ in 0..3 {
            let (mut store, instance) = instance(&code)?;
            let memory = instance.get_memory(&mut store, "memory").expect("exported");
            assert_eq!(memory.grow(&mut store, 2 * KEPT / 65_536)?, 2, "the size that the module gives");
            for page in memory.data_mut(&mut store).chunks_mut(4_096) {
                assert_eq!(std::mem::replace(&mut page[5], 1), 0);
            }
        }
        let all: Vec<_> = (0..PLACES + 2).map(|_| instance(&code)).collect::<Result<_>>()?;
        let is_pooled = |store: &Store<Host>| store.engine().get_pooling_config().is_some();
        let pooled = all.iter().filter(|(store, _)| is_pooled(store)).count();
        assert_eq!(pooled, code.pooled.as_ref().map_or(0, |_| PLACES as usize));
        Ok(())
    }
}

//! Loading a module: compiling it, and initialising it once for all its instances.

use super::about::About;
use super::image::{FUEL_EXPORT, Image, prepared};
use super::limits::FUEL;
use super::wasi::{Host, offer};
use squall::rng::Stream;
use std::sync::mpsc::Sender;
use std::sync::{Mutex, OnceLock};
use wasmtime::{
    Cache, CacheConfig, Config, Engine, Error, Global, Instance, InstancePre, Linker, Memory, Module, Result,
    Store, Val,
};

/// A module, ready for instances.
pub(super) struct Loaded {
    pub(super) about: About,
    /// Where standard output goes, if it is captured.
    pub(super) output: Mutex<Option<Sender<Vec<u8>>>>,
    pre: InstancePre<Host>,
    image: Image,
}

/// What is used of an instance.
pub(super) struct Parts {
    pub(super) store: Store<Host>,
    pub(super) instance: Instance,
    pub(super) memory: Memory,
    fuel: Global,
}

impl Parts {
    pub(super) fn refuel(&mut self) -> Result<()> {
        self.fuel.set(&mut self.store, Val::I32(FUEL))
    }

    /// The message for a call that has used up its fuel, if it has.
    pub(super) fn endless_loop(&mut self) -> Option<String> {
        let is_empty = self.fuel.get(&mut self.store).i32() == Some(0);
        is_empty.then(|| {
            format!(
                "an endless loop: it did not return within {} million turns of its loops",
                FUEL / 1_000_000
            )
        })
    }
}

impl Loaded {
    /// # Errors
    /// If the bytes are no module, or none for Squall.
    pub(super) fn new(bytes: &[u8]) -> Result<Self> {
        let engine = engine()?;
        let module = Module::from_binary(engine, &prepared(bytes)?)?;
        let mut linker = Linker::new(engine);
        offer(&mut linker, &module)?;
        let pre = linker.instantiate_pre(&module)?;
        if module.get_export("_start").is_some() {
            return Err(Error::msg(
                "it is a program, not a library; in Go, build it with -buildmode=c-shared",
            ));
        }
        let mut parts = new(&pre, Host::new(0, Stream::new(0, "image", 0, 0), None))?;
        let before = parts.memory.data(&parts.store).to_vec();
        if let Ok(initialise) = parts.instance.get_typed_func::<(), ()>(&mut parts.store, "_initialize") {
            initialise
                .call(&mut parts.store, ())
                .map_err(|error| parts.endless_loop().map_or(error, Error::msg))?;
        }
        let about = about(&mut parts)?;
        let image = Image::of(&mut parts.store, (&parts.instance, &parts.memory), &before);
        Ok(Self { about, output: Mutex::default(), pre, image })
    }

    /// An instance that is initialised.
    pub(super) fn start(&self, mut host: Host) -> Result<Parts> {
        host.output.clone_from(&self.output.lock().expect("no holder panics"));
        let mut parts = new(&self.pre, host)?;
        self.image.put(&mut parts.store, &parts.instance, &parts.memory)?;
        Ok(parts)
    }
}

/// The engine that all modules of the process share.
fn engine() -> Result<&'static Engine> {
    static ENGINE: OnceLock<Engine> = OnceLock::new();
    if let Some(engine) = ENGINE.get() {
        return Ok(engine);
    }
    let mut config = Config::new();
    // Tail calls could go round for ever without using fuel.
    config.wasm_tail_call(false).cranelift_nan_canonicalization(true).wasm_backtrace_max_frames(None);
    // Without a place for the cache a module is compiled each time.
    config.cache(Cache::new(CacheConfig::new()).ok());
    let engine = Engine::new(&config)?;
    Ok(ENGINE.get_or_init(|| engine))
}

/// An instance as the module describes it.
fn new(pre: &InstancePre<Host>, host: Host) -> Result<Parts> {
    let mut store = Store::new(pre.module().engine(), host);
    store.limiter(|host| &mut host.limits);
    let instance = pre.instantiate(&mut store)?;
    let memory =
        instance.get_memory(&mut store, "memory").ok_or_else(|| Error::msg("it exports no memory"))?;
    let fuel = instance.get_global(&mut store, FUEL_EXPORT).expect("it is added to the exports");
    Ok(Parts { store, instance, memory, fuel })
}

/// What a module says of itself.
fn about(parts: &mut Parts) -> Result<About> {
    let Parts { store, instance, memory, .. } = parts;
    let about = instance.get_typed_func::<(), u64>(&mut *store, "squall_about").map_err(|_| {
        Error::msg("it does not export `squall_about`: it is a module, but not one that was made for Squall")
    })?;
    let place = about.call(&mut *store, ())?;
    let text =
        at(memory.data(&*store), place).ok_or_else(|| Error::msg("it pointed outside of its memory"))?;
    About::read(&String::from_utf8_lossy(text)).map_err(Error::msg)
}

/// The bytes at a place that a guest has returned.
pub(super) fn at(memory: &[u8], place: u64) -> Option<&[u8]> {
    let (start, length) = ((place >> 32) as usize, place as u32 as usize);
    memory.get(start..start.checked_add(length)?)
}

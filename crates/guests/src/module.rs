//! Loading a module: compiling it, and initialising it once for all its instances.

use super::about::About;
use super::budget::{MOST_FUEL, endless};
use super::code::STACK_IS_FULL;
use super::endless::EndlessSteps;
use super::file_system::FileSystem;
use super::fuel;
use super::image::Image;
use super::last_words::{last_words, too_deep};
use super::limits::{MACHINE_STACK, MOST_STACK};
use super::prepare::{STACK_EXPORT, START_EXPORT, prepare};
use super::wasi::{Capture, Host, offer};
use squall::rng::Stream;
use std::sync::{Arc, Mutex, OnceLock};
use wasmtime::{
    Cache, CacheConfig, Config, Engine, Error, Global, Instance, InstancePre, Linker, Memory, Module, Result,
    Store, Trap, Val,
};

/// Maximum length of what a module says of itself, in bytes.
const LONGEST_ABOUT: usize = 1 << 16;

/// A module, ready for instances.
pub(super) struct Loaded {
    pub(super) about: About,
    /// Where standard output goes, if it is captured.
    pub(super) output: Mutex<Option<Capture>>,
    pub(super) endless: Arc<EndlessSteps>,
    pre: InstancePre<Host>,
    /// `None` if an image can't hold all that the module changes. Then each instance is initialised anew.
    image: Option<Image>,
    is_go: bool,
}

/// What is used of an instance.
pub(super) struct Parts {
    pub(super) store: Store<Host>,
    pub(super) instance: Instance,
    pub(super) memory: Memory,
    stack: Global,
}

impl Parts {
    /// An instance as the module describes it. None of its code has run.
    fn new(pre: &InstancePre<Host>, is_go: bool) -> Result<Self> {
        let mut store = Store::new(pre.module().engine(), Host::new(is_go));
        store.limiter(|host| &mut host.limits);
        store.set_fuel(MOST_FUEL)?;
        let instance = pre.instantiate(&mut store).map_err(|error| match &store.data().limits.exceeded {
            Some(limit) => Error::msg(format!("it starts with more than the limit of {limit}")),
            None => error,
        })?;
        let memory =
            instance.get_memory(&mut store, "memory").ok_or_else(|| Error::msg("it exports no memory"))?;
        let stack = instance.get_global(&mut store, STACK_EXPORT).expect("it is added to the exports");
        Ok(Self { store, instance, memory, stack })
    }

    /// Prepares a call of the module that may use this much fuel.
    pub(super) fn begin_call(&mut self, fuel: u64) -> Result<()> {
        self.store.data_mut().words.clear();
        self.store.set_fuel(fuel)?;
        self.empty_stack()
    }

    pub(super) fn empty_stack(&mut self) -> Result<()> {
        self.stack.set(&mut self.store, Val::I32(MOST_STACK as i32))
    }

    /// Why a call has failed with this error, for people.
    pub(super) fn why(&mut self, error: &Error, out_of_fuel: impl FnOnce() -> String) -> String {
        let is_full = self.stack.get(&mut self.store).i32() == Some(STACK_IS_FULL);
        match error.downcast_ref::<Trap>() {
            Some(Trap::OutOfFuel) => out_of_fuel(),
            Some(Trap::StackOverflow) => too_deep(),
            _ if is_full => too_deep(),
            _ => last_words(self.store.data(), error),
        }
    }

    /// Calls the start function, `_initialize` and `squall_about`. Returns the place of what the last one says.
    fn initialise(&mut self) -> Result<u64> {
        for (export, name) in [(START_EXPORT, "its start function"), ("_initialize", "its initialisation")] {
            if let Ok(function) = self.instance.get_typed_func::<(), ()>(&mut self.store, export) {
                self.begin_call(MOST_FUEL)?;
                function.call(&mut self.store, ()).map_err(|error| self.failure(name, &error))?;
            }
        }
        let about =
            self.instance.get_typed_func::<(), u64>(&mut self.store, "squall_about").map_err(|_| {
                Error::msg(
                    "it does not export `squall_about`: it is a module, but not one that was made for Squall",
                )
            })?;
        self.begin_call(MOST_FUEL)?;
        about.call(&mut self.store, ()).map_err(|error| self.failure("`squall_about`", &error))
    }

    fn failure(&mut self, function: &str, error: &Error) -> Error {
        Error::msg(format!("{function} failed: {:.1000}", self.why(error, endless)))
    }
}

impl Loaded {
    /// # Errors
    /// If the bytes are no module, or none for Squall.
    pub(super) fn new(bytes: &[u8]) -> Result<Self> {
        let (engine, prepared) = (engine()?, prepare(bytes)?);
        let module = Module::from_binary(engine, &prepared.bytes)?;
        let mut linker = Linker::new(engine);
        offer(&mut linker, &module)?;
        let pre = linker.instantiate_pre(&module)?;
        if module.get_export("_start").is_some() {
            return Err(Error::msg(
                "it is a program, not a library; in Go, build it with -buildmode=c-shared, and in C with -mexec-model=reactor",
            ));
        }
        let mut parts = Parts::new(&pre, prepared.is_go)?;
        let place = parts.initialise()?;
        let about = about(at(parts.memory.data(&parts.store), place))?;
        let mut image = None;
        if prepared.fits_an_image {
            let new = Parts::new(&pre, prepared.is_go)?;
            let before = new.memory.data(&new.store);
            image = Some(Image::of(&mut parts.store, (&parts.instance, &parts.memory), before));
        }
        Ok(Self {
            about,
            output: Mutex::default(),
            endless: Arc::default(),
            pre,
            image,
            is_go: prepared.is_go,
        })
    }

    /// An instance that is initialised, for a server that starts at `now` with this chance and these files.
    pub(super) fn start(&self, now: u64, chance: Stream, files: Option<FileSystem>) -> Result<Parts> {
        let mut parts = Parts::new(&self.pre, self.is_go)?;
        match &self.image {
            Some(image) => image.put(&mut parts.store, &parts.instance, &parts.memory)?,
            None => _ = parts.initialise()?,
        }
        let host = parts.store.data_mut();
        (host.chance, host.files, host.timer) = (chance, files, None);
        host.output.clone_from(&self.output.lock().expect("no holder panics"));
        host.advance_to(now);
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
    config.consume_fuel(true).operator_cost(fuel::instructions()).max_wasm_stack(MACHINE_STACK);
    config.cranelift_nan_canonicalization(true).relaxed_simd_deterministic(true);
    config.wasm_backtrace_max_frames(None);
    // Without a place for the cache a module is compiled each time.
    config.cache(Cache::new(CacheConfig::new()).ok());
    let engine = Engine::new(&config)?;
    Ok(ENGINE.get_or_init(|| engine))
}

/// What a module says of itself, by the bytes that it has pointed to.
fn about(text: Option<&[u8]>) -> Result<About> {
    let text = text.ok_or_else(|| Error::msg("it pointed outside of its memory"))?;
    if text.len() > LONGEST_ABOUT {
        let most = LONGEST_ABOUT >> 10;
        return Err(Error::msg(format!(
            "what `squall_about` returns is longer than the limit of {most} KiB"
        )));
    }
    About::read(&String::from_utf8_lossy(text)).map_err(Error::msg)
}

/// The bytes at a place that a guest has returned.
pub(super) fn at(memory: &[u8], place: u64) -> Option<&[u8]> {
    let (start, length) = ((place >> 32) as usize, place as u32 as usize);
    memory.get(start..start.checked_add(length)?)
}

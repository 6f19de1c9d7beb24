//! Loading a compiled module: initialising it once for all its instances.

use crate::code::STACK_IS_FULL;
use crate::compiled::Compiled;
use crate::exit_reason::{last_words, place_of_loop, too_deep};
use crate::file_system::FileSystem;
use crate::image::Image;
use crate::limits::MOST_STACK;
use crate::out_of_fuel::EndlessSteps;
use crate::prepare::{STACK_EXPORT, START_EXPORT};
use crate::self_description::About;
use crate::wasi::{Capture, Host};
use crate::work_budget::{MOST_FUEL, endless};
use squall_core::rng::Stream;
use std::sync::{Arc, Mutex};
use wasmtime::{Error, Global, Instance, InstancePre, Memory, Result, Store, Trap, Val};

/// Maximum length of a module's description, in bytes.
const LONGEST_ABOUT: usize = 1 << 16;

/// How a module is initialised.
#[derive(Clone)]
pub(super) struct Start {
    /// Its command line, with the program's name first.
    pub(super) arguments: Arc<[String]>,
    /// Its environment variables, each as `NAME=value`.
    pub(super) variables: Arc<[String]>,
    /// The fuel for each call of its initialisation.
    pub(super) fuel: u64,
    /// The path of the folder that holds its files.
    pub(super) folder: &'static str,
}

impl Default for Start {
    fn default() -> Self {
        Self { arguments: Arc::default(), variables: Arc::default(), fuel: MOST_FUEL, folder: "/data" }
    }
}

/// A module, ready for instances.
pub(super) struct Loaded {
    pub(super) about: About,
    /// Where standard output goes, if it is captured.
    pub(super) output: Mutex<Option<Capture>>,
    pub(super) endless: EndlessSteps,
    pub(super) compiled: Compiled,
    start: Start,
    /// `None` if an image can't hold all that the module changes. Then each instance is initialised anew.
    image: Option<Image>,
}

/// The exports of an instance that Squall uses.
pub(super) struct Parts {
    pub(super) store: Store<Host>,
    pub(super) instance: Instance,
    pub(super) memory: Memory,
    stack: Global,
}

impl Parts {
    /// An instance as the module describes it. None of its code has run.
    fn new(compiled: &Compiled, start: &Start) -> Result<Self> {
        compiled.code().instance(|code| Self::of(code, Host::new(start.clone())))
    }

    fn of(code: &InstancePre<Host>, host: Host) -> Result<Self> {
        let mut store = Store::new(code.module().engine(), host);
        store.limiter(|host| &mut host.limits);
        store.set_fuel(MOST_FUEL)?;
        let instance = code.instantiate(&mut store).map_err(|error| match &store.data().limits.exceeded {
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
            Some(Trap::OutOfFuel) => out_of_fuel() + &place_of_loop(error),
            Some(Trap::StackOverflow) => too_deep(),
            _ if is_full => too_deep(),
            _ => last_words(self.store.data(), error),
        }
    }

    /// Calls the start function, `_initialize` and `squall_about`. Returns the place of the description.
    fn initialise(&mut self, fuel: u64) -> Result<u64> {
        for (export, name) in [(START_EXPORT, "its start function"), ("_initialize", "its initialisation")] {
            if let Ok(function) = self.instance.get_typed_func::<(), ()>(&mut self.store, export) {
                self.begin_call(fuel)?;
                function.call(&mut self.store, ()).map_err(|error| self.failure(name, &error))?;
            }
        }
        let about =
            self.instance.get_typed_func::<(), u64>(&mut self.store, "squall_about").map_err(|_| {
                Error::msg(
                    "it does not export `squall_about`: it is a module, but not one that was made for Squall",
                )
            })?;
        self.begin_call(fuel)?;
        about.call(&mut self.store, ()).map_err(|error| self.failure("`squall_about`", &error))
    }

    fn failure(&mut self, function: &str, error: &Error) -> Error {
        Error::msg(format!("{function} failed: {:.1000}", self.why(error, endless)))
    }
}

impl Loaded {
    /// # Errors
    /// If its initialisation fails, or it does not describe itself.
    pub(super) fn new(compiled: Compiled, start: Start) -> Result<Self> {
        let mut parts = Parts::new(&compiled, &start)?;
        let place = parts.initialise(start.fuel)?;
        let about = about(at(parts.memory.data(&parts.store), place))?;
        let mut image = None;
        if compiled.fits_an_image {
            let new = Parts::new(&compiled, &start)?;
            let before = new.memory.data(&new.store);
            image = Some(Image::of(&mut parts.store, (&parts.instance, &parts.memory), before));
        }
        Ok(Self { about, output: Mutex::default(), endless: EndlessSteps::default(), compiled, start, image })
    }

    /// An initialised instance for a server that starts at `now`, with this random stream and these files.
    pub(super) fn start(&self, now: u64, chance: Stream, files: Option<FileSystem>) -> Result<Parts> {
        let mut parts = Parts::new(&self.compiled, &self.start)?;
        match &self.image {
            Some(image) => image.put(&mut parts.store, &parts.instance, &parts.memory)?,
            None => _ = parts.initialise(self.start.fuel)?,
        }
        let host = parts.store.data_mut();
        (host.chance, host.files, host.timer) = (chance, files, None);
        host.output.clone_from(&self.output.lock().expect("no holder panics"));
        host.advance_to(now);
        Ok(parts)
    }

    /// Another instance in the state of this one, which is between two calls. `None` if an image can't hold
    /// that state.
    pub(super) fn copy(&self, old: &mut Parts) -> Option<Parts> {
        self.image.as_ref()?;
        let mut new = Parts::new(&self.compiled, &self.start).ok()?;
        let image = Image::of(&mut old.store, (&old.instance, &old.memory), new.memory.data(&new.store));
        image.put(&mut new.store, &new.instance, &new.memory).ok()?;
        new.store.data_mut().become_like(old.store.data());
        Some(new)
    }
}

/// Reads a module's description from the bytes that it has pointed to.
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

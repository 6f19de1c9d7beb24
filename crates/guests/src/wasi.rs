//! WASI preview 1: a simulated clock, random bytes from the seed, standard output, and simulated files.
//!
//! There are no sockets, signals or symbolic links, and arguments and variables only for a harness. Each call
//! costs fuel for the work that it makes. A pointer outside of the module's memory is a trap, as the
//! specification demands.

mod descriptors;
mod files;
mod paths;
mod streams;
mod time;

pub(super) use descriptors::Descriptors;
pub(super) use streams::{Capture, is_go_panic};

use crate::file_system::{Errno, FileSystem};
use crate::fuel;
use crate::limits::Limits;
use crate::module::Start;
use squall_core::rng::Stream;
use wasmtime::{Caller, Error, Extern, ExternType, Linker, Memory, Module, Result, Trap, Val};

/// The module of imports.
const WASI: &str = "wasi_snapshot_preview1";

/// The date at which simulated time begins: 2001-09-09.
const EPOCH: u64 = 1_000_000_000_000_000_000;

/// The environment of an instance.
pub(super) struct Host {
    /// The time in nanoseconds. It is ahead of the simulated time after a sleep, and stands still until that
    /// has caught up.
    now: u64,
    pub(super) chance: Stream,
    /// When the next timer of the guest's runtime is due.
    pub(super) timer: Option<u64>,
    /// What it has printed in this step.
    pub(super) words: Vec<u8>,
    /// Where standard output goes, if it is captured.
    pub(super) output: Option<Capture>,
    start: Start,
    pub(super) limits: Limits,
    pub(super) descriptors: Descriptors,
    /// Its files; `None` if it has not asked for any, and while the module is initialised.
    pub(super) files: Option<FileSystem>,
    /// Whether all of the guest is blocked. The guest learns this from a file that becomes readable.
    is_idle: bool,
    memory: Option<Memory>,
}

impl Host {
    /// The environment in which a module is initialised.
    pub(super) fn new(start: Start) -> Self {
        Self {
            now: 0,
            chance: Stream::new(0, "image", 0, 0),
            timer: None,
            words: Vec::new(),
            output: None,
            start,
            limits: Limits::default(),
            descriptors: Descriptors::default(),
            files: None,
            is_idle: false,
            memory: None,
        }
    }

    /// Takes over the state of another instance's environment.
    pub(super) fn become_like(&mut self, other: &Self) {
        *self = Self {
            chance: other.chance.clone(),
            words: other.words.clone(),
            output: other.output.clone(),
            start: other.start.clone(),
            limits: other.limits.clone(),
            descriptors: other.descriptors.clone(),
            files: other.files.clone(),
            memory: self.memory,
            ..*other
        };
    }

    pub(super) fn now(&self) -> u64 {
        self.now
    }

    /// Sets the clock to this time, unless it is past it.
    pub(super) fn advance_to(&mut self, now: u64) {
        self.now = self.now.max(now);
    }

    /// The time since 1970, in nanoseconds.
    fn date(&self) -> u64 {
        EPOCH.saturating_add(self.now)
    }

    fn files(&mut self) -> Outcome<&mut FileSystem> {
        let now = self.date();
        let files = self.files.as_mut().ok_or(Errno::NotSupported)?;
        files.now = now;
        Ok(files)
    }
}

/// Why a call does not succeed.
enum Failure {
    /// The module gets this number.
    Errno(Errno),
    /// The module ends.
    Trap(Error),
}

type Outcome<T = ()> = std::result::Result<T, Failure>;

impl From<Errno> for Failure {
    fn from(errno: Errno) -> Self {
        Self::Errno(errno)
    }
}

impl From<String> for Failure {
    fn from(why: String) -> Self {
        Self::Trap(Error::msg(why))
    }
}

/// A call in progress.
struct Call<'a> {
    memory: Bytes<'a>,
    host: &'a mut Host,
    fuel: Fuel,
}

/// The memory of a module.
struct Bytes<'a>(&'a mut [u8]);

/// The fuel that a module has left.
struct Fuel(u64);

/// A place in a module's memory, and a number of bytes or items there.
type Slice = (u32, u32);

impl Fuel {
    fn spend(&mut self, cost: u64) -> Outcome {
        self.0 = self.0.saturating_sub(cost);
        if self.0 == 0 { Err(Failure::Trap(Trap::OutOfFuel.into())) } else { Ok(()) }
    }
}

impl Bytes<'_> {
    fn get(&mut self, at: impl Into<u64>, length: impl Into<u64>) -> Outcome<&mut [u8]> {
        let at = at.into();
        let range = usize::try_from(at).ok().zip(usize::try_from(at + length.into()).ok());
        let bytes = range.and_then(|(start, end)| self.0.get_mut(start..end));
        Ok(bytes.ok_or_else(|| "it pointed outside of its memory".to_owned())?)
    }

    fn put(&mut self, at: impl Into<u64>, bytes: &[u8]) -> Outcome {
        self.get(at, bytes.len() as u64)?.copy_from_slice(bytes);
        Ok(())
    }

    fn put_words<const N: usize>(&mut self, at: impl Into<u64>, words: [u64; N]) -> Outcome {
        self.put(at, words.map(u64::to_le_bytes).as_flattened())
    }

    /// One item of an array whose items have `N` words.
    fn item<const N: usize>(&mut self, array: u32, number: u32) -> Outcome<[u64; N]> {
        let size = 8 * N as u64;
        let (words, _) = self.get(u64::from(array) + size * u64::from(number), size)?.as_chunks();
        Ok(std::array::from_fn(|at| u64::from_le_bytes(words[at])))
    }
}

/// Runs a function for a module, and returns its error number; 0 for none.
fn call(mut caller: Caller<'_, Host>, function: impl FnOnce(&mut Call<'_>) -> Outcome) -> Result<i32> {
    let memory = caller.data().memory.or_else(|| caller.get_export("memory").and_then(Extern::into_memory));
    caller.data_mut().memory = memory;
    let fuel = Fuel(caller.get_fuel()?);
    let memory = memory.ok_or_else(|| Error::msg("it exports no memory"))?;
    let (bytes, host) = memory.data_and_store_mut(&mut caller);
    let mut call = Call { memory: Bytes(bytes), host, fuel };
    let outcome = function(&mut call);
    let work = call.host.files.as_ref().map_or(0, FileSystem::take_work);
    let outcome = call.fuel.spend(fuel::CALL + work).and(outcome);
    let Fuel(left) = call.fuel;
    caller.set_fuel(left)?;
    match outcome {
        Ok(()) => Ok(0),
        Err(Failure::Errno(errno)) => Ok(errno as i32),
        Err(Failure::Trap(error)) => Err(error),
    }
}

/// Lets a linker offer functions: `name(arguments) => |call| body`.
macro_rules! functions {
    ($linker:ident: $($name:ident($($argument:ident: $kind:ty),*) => $body:expr;)+) => {$(
        $linker.func_wrap(
            $crate::wasi::WASI,
            stringify!($name),
            |caller: wasmtime::Caller<'_, $crate::wasi::Host>, $($argument: $kind),*| $crate::wasi::call(caller, $body),
        )?;
    )+};
}
use functions;

/// Defines a module's imports in a linker. Functions that Squall lacks return "not supported".
///
/// # Errors
/// If it imports anything but WASI.
pub(super) fn offer(linker: &mut Linker<Host>, module: &Module) -> Result<()> {
    linker.allow_shadowing(true);
    for import in module.imports() {
        let ExternType::Func(kind) = import.ty() else { continue };
        if import.module() != WASI {
            let name = format!("{}.{}", import.module(), import.name());
            let help = if import.module() == "gojs" { "; build it with GOOS=wasip1" } else { "" };
            return Err(Error::msg(format!("it imports `{name}`, and Squall offers `{WASI}` alone{help}")));
        }
        linker.func_new(WASI, import.name(), kind, |caller, arguments, results| {
            let cost = fuel::CALL * (1 + (arguments.len() + results.len()) as u64 / 4);
            let errno = call(caller, |call| call.fuel.spend(cost).and(Err(Errno::NotSupported.into())))?;
            results.fill(Val::I32(errno));
            Ok(())
        })?;
    }
    functions! { linker:
        args_sizes_get(count: u32, bytes: u32) => |call| call.text_sizes(&call.host.start.arguments.clone(), count, bytes);
        environ_sizes_get(count: u32, bytes: u32) => |call| call.text_sizes(&call.host.start.variables.clone(), count, bytes);
        args_get(places: u32, bytes: u32) => |call| call.texts(&call.host.start.arguments.clone(), places, bytes);
        environ_get(places: u32, bytes: u32) => |call| call.texts(&call.host.start.variables.clone(), places, bytes);
        random_get(at: u32, length: u32) => |call| call.random(at, length);
        sched_yield() => |_| Ok(());
    }
    linker.func_wrap(WASI, "proc_exit", |code: i32| -> Result<()> {
        Err(Error::msg(format!("it ended itself with exit code {code}")))
    })?;
    descriptors::offer(linker)?;
    files::offer(linker)?;
    paths::offer(linker)?;
    time::offer(linker)
}

impl Call<'_> {
    fn text_sizes(&mut self, texts: &[String], count: u32, bytes: u32) -> Outcome {
        let size: usize = texts.iter().map(|text| text.len() + 1).sum();
        self.memory.put(count, &(texts.len() as u32).to_le_bytes())?;
        self.memory.put(bytes, &(size as u32).to_le_bytes())
    }

    fn texts(&mut self, texts: &[String], places: u32, bytes: u32) -> Outcome {
        let mut at = u64::from(bytes);
        for (number, text) in (0..).zip(texts) {
            self.fuel.spend(fuel::BYTE * text.len() as u64)?;
            self.memory.put(u64::from(places) + 4 * number, &(at as u32).to_le_bytes())?;
            self.memory.put(at, &[text.as_bytes(), &[0]].concat())?;
            at += text.len() as u64 + 1;
        }
        Ok(())
    }

    fn random(&mut self, at: u32, length: u32) -> Outcome {
        let bytes = self.memory.get(at, length)?;
        self.fuel.spend(u64::from(length) * 2 * fuel::BYTE)?;
        for piece in bytes.chunks_mut(8) {
            piece.copy_from_slice(&self.host.chance.word().to_le_bytes()[..piece.len()]);
        }
        Ok(())
    }
}

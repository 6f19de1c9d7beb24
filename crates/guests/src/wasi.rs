//! Version 1 of WASI's preview, as far as the runtimes of languages need it: a clock that shows the simulated time, chance from the seed,
//! text for people, and simulated files. What else a module imports of WASI answers that it is not supported.

mod files;

use super::file_system::FileSystem;
use super::limits::Limits;
use squall::rng::Stream;
use std::sync::mpsc::Sender;
use wasmtime::{Caller, Error, Extern, ExternType, Linker, Memory, Module, Result, Val};

/// The module of imports.
const WASI: &str = "wasi_snapshot_preview1";

/// Numbers of errors.
const AGAIN: i32 = 6;
const NOT_SUPPORTED: i32 = 58;

/// When simulated time begins, for whoever asks for the date: 2001-09-09.
const EPOCH: u64 = 1_000_000_000_000_000_000;

/// The most bytes that are kept of what a guest prints.
const MOST_WORDS: usize = 1 << 16;

/// What is outside of an instance.
pub(super) struct Host {
    /// The simulated time, in nanoseconds.
    pub(super) now: u64,
    pub(super) chance: Stream,
    /// When the next timer of the guest's runtime is due.
    pub(super) timer: Option<u64>,
    /// What it has printed in this step.
    pub(super) words: Vec<u8>,
    /// Where standard output goes, if it is captured.
    pub(super) output: Option<Sender<Vec<u8>>>,
    pub(super) limits: Limits,
    /// Its files; `None` if it has not asked for any, and while the module is initialised.
    pub(super) files: Option<FileSystem>,
    /// Whether the file that says so is readable: all of the guest is blocked.
    is_idle: bool,
    memory: Option<Memory>,
}

impl Host {
    pub(super) fn new(now: u64, chance: Stream, files: Option<FileSystem>) -> Self {
        let (words, limits) = (Vec::new(), Limits::default());
        Self { now, chance, timer: None, words, output: None, limits, files, is_idle: false, memory: None }
    }
}

/// Lets a linker offer what a module imports.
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
        linker.func_new(WASI, import.name(), kind, |_, _, results| {
            results.iter_mut().for_each(|result| *result = Val::I32(NOT_SUPPORTED));
            Ok(())
        })?;
    }
    linker.func_wrap(WASI, "clock_time_get", clock_time_get)?;
    linker.func_wrap(WASI, "random_get", random_get)?;
    linker.func_wrap(WASI, "fd_write", fd_write)?;
    linker.func_wrap(WASI, "fd_read", fd_read)?;
    linker.func_wrap(WASI, "fd_fdstat_get", fd_fdstat_get)?;
    linker.func_wrap(WASI, "poll_oneoff", poll_oneoff)?;
    files::offer(linker)?;
    linker.func_wrap(WASI, "sched_yield", || 0)?;
    for name in ["args_sizes_get", "environ_sizes_get"] {
        linker.func_wrap(WASI, name, |caller: Caller<'_, Host>, count: i32, bytes: i32| {
            let mut guest = Outside::new(caller)?;
            guest.put(count, &[0; 4])?;
            guest.put(bytes, &[0; 4])?;
            Ok(0)
        })?;
    }
    for name in ["args_get", "environ_get"] {
        linker.func_wrap(WASI, name, |_: i32, _: i32| 0)?;
    }
    linker.func_wrap(WASI, "proc_exit", |code: i32| -> Result<()> {
        Err(Error::msg(format!("it ended itself with exit code {code}")))
    })?;
    Ok(())
}

/// The memory of a guest that asks for something, and what is outside of it.
struct Outside<'a> {
    caller: Caller<'a, Host>,
    memory: Memory,
}

impl<'a> Outside<'a> {
    fn new(mut caller: Caller<'a, Host>) -> Result<Self> {
        let memory = match caller.data().memory {
            Some(memory) => memory,
            None => {
                let export = caller.get_export("memory").and_then(Extern::into_memory);
                export.ok_or_else(|| Error::msg("it exports no memory"))?
            }
        };
        caller.data_mut().memory = Some(memory);
        Ok(Self { caller, memory })
    }

    fn bytes(&mut self, at: i32, length: usize) -> Result<&mut [u8]> {
        let at = at as u32 as usize;
        let all = self.memory.data_mut(&mut self.caller);
        let place = at.checked_add(length).and_then(|end| all.get_mut(at..end));
        place.ok_or_else(|| Error::msg("it pointed outside of its memory"))
    }

    fn put(&mut self, at: i32, bytes: &[u8]) -> Result<()> {
        self.bytes(at, bytes.len())?.copy_from_slice(bytes);
        Ok(())
    }

    fn number<const N: usize>(&mut self, at: i32) -> Result<[u8; N]> {
        let mut number = [0; N];
        number.copy_from_slice(self.bytes(at, N)?);
        Ok(number)
    }

    /// The place and the length of one of several buffers.
    fn buffer(&mut self, buffers: i32, at: i32) -> Result<(i32, usize)> {
        let place = i32::from_le_bytes(self.number(buffers.wrapping_add(8 * at))?);
        let length = u32::from_le_bytes(self.number(buffers.wrapping_add(8 * at + 4))?);
        Ok((place, length as usize))
    }
}

fn clock_time_get(caller: Caller<'_, Host>, _clock: i32, _precision: i64, at: i32) -> Result<i32> {
    let mut guest = Outside::new(caller)?;
    let now = EPOCH + guest.caller.data().now;
    guest.put(at, &now.to_le_bytes())?;
    Ok(0)
}

fn random_get(caller: Caller<'_, Host>, at: i32, length: i32) -> Result<i32> {
    let mut guest = Outside::new(caller)?;
    let length = length as u32 as usize;
    // It has to be there before chance is spent on it.
    guest.bytes(at, length)?;
    let chance = &mut guest.caller.data_mut().chance;
    let bytes: Vec<u8> = (0..length.div_ceil(8)).flat_map(|_| chance.word().to_le_bytes()).collect();
    guest.put(at, &bytes[..length])?;
    Ok(0)
}

fn fd_write(caller: Caller<'_, Host>, file: u32, buffers: i32, count: i32, written: i32) -> Result<i32> {
    if !(1..=2).contains(&file) {
        return files::call(caller, |guest| guest.write(file, (buffers, count), None, written));
    }
    let mut guest = Outside::new(caller)?;
    let mut total = 0;
    for at in 0..count {
        let (place, length) = guest.buffer(buffers, at)?;
        let text = guest.bytes(place, length)?.to_vec();
        let words = &mut guest.caller.data_mut().words;
        let room = MOST_WORDS.saturating_sub(words.len()).min(text.len());
        words.extend_from_slice(&text[..room]);
        total += length as u32;
        if let (1, Some(output)) = (file, &guest.caller.data().output) {
            // The run goes on if nobody listens.
            let _ = output.send(text);
        }
    }
    guest.put(written, &total.to_le_bytes())?;
    Ok(0)
}

/// File 0 has a byte to read exactly when all of the guest is blocked, and never makes it wait.
fn fd_read(mut caller: Caller<'_, Host>, file: u32, buffers: i32, count: i32, read: i32) -> Result<i32> {
    if file != 0 {
        return files::call(caller, |guest| guest.read(file, (buffers, count), None, read));
    }
    if !std::mem::take(&mut caller.data_mut().is_idle) {
        return Ok(AGAIN);
    }
    let mut guest = Outside::new(caller)?;
    let (place, _) = guest.buffer(buffers, 0)?;
    guest.put(place, &[1])?;
    guest.put(read, &1_u32.to_le_bytes())?;
    Ok(0)
}

fn fd_fdstat_get(caller: Caller<'_, Host>, file: u32, at: i32) -> Result<i32> {
    if file >= files::PREOPENED {
        return files::call(caller, |guest| guest.describe(file, at));
    }
    let mut stat = [0; 24];
    // A character device; file 0 does not block.
    stat[0] = 2;
    stat[2] = if file == 0 { 4 } else { 0 };
    stat[8..].fill(0xff);
    Outside::new(caller)?.put(at, &stat)?;
    Ok(0)
}

/// A runtime polls when nothing of the guest can go on. Where it waits for file 0 beside its next timer, it gets the file, and the clock stands
/// still: the step ends.
fn poll_oneoff(caller: Caller<'_, Host>, wishes: i32, events: i32, count: i32, happened: i32) -> Result<i32> {
    let mut guest = Outside::new(caller)?;
    let now = EPOCH + guest.caller.data().now;
    let (mut timer, mut file) = (None, None);
    for at in 0..count {
        let wish: [u8; 48] = guest.number(wishes.wrapping_add(48 * at))?;
        let number = |at: usize| u64::from_le_bytes(*wish[at..].first_chunk().expect("within"));
        match wish[8] {
            0 => {
                let is_absolute = wish[40] & 1 != 0;
                let due = if is_absolute { number(24) } else { now.saturating_add(number(24)) };
                timer = Some((number(0), due));
            }
            1 if number(16) as u32 == 0 => file = Some(number(0)),
            _ => {}
        }
    }
    let (wish, kind) = match (file, timer) {
        // It looks by the way, and has work left to do.
        (_, Some((_, due))) if due <= now && file.is_some() => {
            guest.put(happened, &[0; 4])?;
            return Ok(0);
        }
        (Some(wish), timer) => {
            let host = guest.caller.data_mut();
            host.timer = timer.map(|(_, due)| due - EPOCH);
            host.is_idle = true;
            (wish, 1)
        }
        // Nobody waits for the step to end, so it may as well be later.
        (None, Some((wish, due))) => {
            guest.caller.data_mut().now = due.max(now) - EPOCH;
            (wish, 0)
        }
        (None, None) => return Err(Error::msg("it waits for something that never comes")),
    };
    let mut event = [0; 32];
    event[..8].copy_from_slice(&wish.to_le_bytes());
    event[10] = kind;
    event[16] = kind;
    guest.put(events, &event)?;
    guest.put(happened, &1_u32.to_le_bytes())?;
    Ok(0)
}

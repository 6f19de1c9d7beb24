//! One server: an instance of the module, stepped with one input at a time. Whatever goes wrong inside ends it with a message.

use super::file_system::FileSystem;
use super::input;
use super::module::{Loaded, Parts, at};
use super::output::{Wrong, output};
use super::shape::Shape;
use super::wasi::Host;
use squall::ids::{Index, WriteId};
use squall::replica::{Boot, Effect, Effects, Input, Members, Replica, Unrecoverable};
use squall::time::LocalTime;
use wasmtime::{Result, TypedFunc};

/// A server.
pub(super) struct Node {
    parts: Parts,
    step: TypedFunc<u32, u64>,
    buffer: TypedFunc<u32, u64>,
    /// Where inputs go, and how long they may be.
    room: (usize, usize),
    shape: Shape,
    written: WriteId,
    input: Vec<u8>,
    is_dead: bool,
}

impl Node {
    /// Starts a server. One that ends itself while it starts takes no steps.
    ///
    /// # Errors
    /// [`Unrecoverable`] if the guest says so.
    pub(super) fn boot(
        loaded: &Loaded,
        boot: Boot<'_>,
        (commit, members, files): (Index, &Members, &[u8]),
        out: &mut Effects,
    ) -> std::result::Result<Self, Unrecoverable> {
        let decode = |naming| {
            FileSystem::decode(naming, files).ok_or_else(|| Unrecoverable("its files can't be read".into()))
        };
        let files = loaded.about.files.map(decode).transpose()?;
        let mut laid_out = Vec::new();
        let mut chance = boot.stream.clone();
        input::boot(&boot, chance.word(), commit, members, &mut laid_out);
        let node = Self::new(loaded, Host::new(boot.now.nanos(), chance, files), Shape::new(boot.recovered));
        let mut node = node.map_err(|error| Unrecoverable(format!("no instance can be made: {error}")))?;
        node.input = laid_out;
        match node.take(out) {
            Err(Wrong::Unrecoverable(why)) => Err(Unrecoverable(why)),
            Err(Wrong::Senseless(what)) => {
                node.end(&what, out);
                Ok(node)
            }
            Ok(()) => Ok(node),
        }
    }

    fn new(loaded: &Loaded, host: Host, shape: Shape) -> Result<Self> {
        let mut parts = loaded.start(host)?;
        let step = parts.instance.get_typed_func(&mut parts.store, "squall_step")?;
        let buffer = parts.instance.get_typed_func(&mut parts.store, "squall_buffer")?;
        let (written, input) = (WriteId::ZERO, Vec::new());
        Ok(Self { parts, step, buffer, room: (0, 0), shape, written, input, is_dead: false })
    }

    /// Lets the guest take the input that is laid out, and reads what it wants done.
    fn take(&mut self, out: &mut Effects) -> std::result::Result<(), Wrong> {
        let place = self.call().map_err(|error| Wrong::Senseless(self.last_words(&error)))?;
        let (memory, host) = self.parts.memory.data_and_store_mut(&mut self.parts.store);
        let outside = || Wrong::Senseless("it pointed outside of its memory".into());
        let files = host.files.as_mut();
        output(at(memory, place).ok_or_else(outside)?, &mut self.shape, &mut self.written, files, out)?;
        let timer = host.timer.take().map(LocalTime::from_nanos);
        out.deadline = out.deadline.into_iter().chain(timer).min();
        Ok(())
    }

    fn call(&mut self) -> Result<u64> {
        self.parts.refuel()?;
        let Parts { store, memory, .. } = &mut self.parts;
        store.data_mut().words.clear();
        let length = self.input.len();
        if length > self.room.1 {
            let place = self.buffer.call(&mut *store, length as u32)?;
            self.room = ((place >> 32) as usize, place as u32 as usize);
        }
        memory.write(&mut *store, self.room.0, &self.input)?;
        self.step.call(&mut *store, length as u32)
    }

    /// The process ends with this message.
    #[cold]
    fn end(&mut self, message: &str, out: &mut Effects) {
        self.is_dead = true;
        out.clear();
        out.deadline = None;
        let message = out.bytes(message.as_bytes());
        out.push(Effect::Panicked { message });
    }

    /// What the guest said before it ended, or else why it did.
    fn last_words(&mut self, error: &wasmtime::Error) -> String {
        if let Some(why) = self.parts.endless_loop() {
            return why;
        }
        let host = self.parts.store.data();
        let words = String::from_utf8_lossy(&host.words);
        let is_last = |line: &&str| line.starts_with("panic: ") || line.starts_with("fatal error: ");
        let Some(message) = words.lines().find(is_last) else {
            let words = words.trim();
            return if words.is_empty() { format!("{error:#}") } else { words.to_owned() };
        };
        let hint = if host.limits.wants_too_much {
            " (it wanted more memory than a server may have)"
        } else if message.ends_with("deadlock!") {
            " (a boot, `Step` and `Settled` must not wait, not even for a lock)"
        } else {
            ""
        };
        // Go names the functions from the innermost on, each with its place in the next line after a tab.
        let calls = words.lines().zip(words.lines().skip(1));
        let calls = calls.filter_map(|(function, place)| Some((function, place.strip_prefix('\t')?)));
        let own = calls.take_while(|(function, _)| !function.starts_with("example.org/squall/go."));
        let places = own.filter(|(_, place)| !place.contains("/runtime/") && !place.contains("/sync/"));
        let places = places.filter_map(|(_, place)| place.split(" +0x").next()?.rsplit('/').next());
        let places: Vec<&str> = places.take(4).collect();
        let at = if places.is_empty() { String::new() } else { format!(", at {}", places.join(" < ")) };
        format!("{message}{at}{hint}")
    }
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        if self.is_dead {
            return;
        }
        self.parts.store.data_mut().now = now.nanos();
        input::input(now, &input, &mut self.input);
        if let Err(Wrong::Unrecoverable(what) | Wrong::Senseless(what)) = self.take(out) {
            self.end(&what, out);
        }
    }

    fn words_drawn(&self) -> u64 {
        self.parts.store.data().chance.position()
    }
}

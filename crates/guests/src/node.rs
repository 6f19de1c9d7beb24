//! One server: an instance of the module, stepped with one input at a time. A trap or an exceeded limit ends
//! it with a message. An impossible effect ends the run, as for any adapter.

use crate::file_system::FileSystem;
use crate::module::{Loaded, Parts, at};
use crate::out_of_fuel::EndlessStep;
use crate::output::{Storage, Wrong, output};
use crate::work_budget::{Budget, MOST_FUEL};
use crate::{fuel, input};
use squall_core::ids::{NodeId, WriteId};
use squall_core::replica::{
    Boot, Effect, EffectCheck, Effects, GivenUp, Input, Members, Order, Replica, Topic, Unrecoverable,
};
use squall_core::time::LocalTime;
use squall_explain::scene::{are_waits_wanted, report_waits};
use std::cell::RefCell;
use std::sync::Arc;
use wasmtime::{Result, Trap, TypedFunc};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// Telling where thousands of goroutines wait may take this many times the fuel of a step.
const STEPS_FOR_WAITS: u64 = 20;

/// A server.
pub(super) struct Node {
    id: NodeId,
    loaded: Arc<Loaded>,
    /// Wasmtime needs the right to change an instance even to read its globals.
    parts: RefCell<Parts>,
    step: TypedFunc<u32, u64>,
    buffer: TypedFunc<u32, u64>,
    /// Where inputs go, and how long they may be.
    room: (usize, usize),
    check: EffectCheck,
    budget: Budget,
    written: WriteId,
    /// The time of its last step.
    now: LocalTime,
    input: Vec<u8>,
    is_dead: bool,
    /// Whether the next wake stands for the order to shut down.
    has_to_shut_down: bool,
    /// The hash of its files at the start, and of all its inputs. The first input has a word of its random
    /// stream.
    history: u64,
    /// The random words drawn by the end of a step that was known to be endless.
    final_words: Option<u64>,
}

impl Node {
    /// Starts a server. One that ends itself while it starts takes no steps.
    ///
    /// # Errors
    /// [`Unrecoverable`] if the guest says so.
    pub(super) fn boot(
        loaded: &Arc<Loaded>,
        boot: Boot<'_>,
        members: &Members,
        out: &mut Effects,
    ) -> std::result::Result<Self, Unrecoverable> {
        let decode = |naming| {
            FileSystem::decode(naming, boot.files)
                .ok_or_else(|| Unrecoverable("its files can't be read".into()))
        };
        let files = loaded.about.files_with(|knob| boot.knob(knob)).map(decode).transpose()?;
        let mut laid_out = Vec::new();
        let mut chance = boot.stream.clone();
        input::boot(&boot, chance.word(), members, &loaded.about, &mut laid_out);
        let (now, check) = (boot.now.nanos(), EffectCheck::new(boot.recovered));
        let snapshot = boot.recovered.snapshot.as_ref().map_or(0, |snapshot| snapshot.data.len());
        let budget = Budget::new(now, [check.bytes(), snapshot as u64, boot.files.len() as u64]);
        let node = loaded
            .start(now, chance, files)
            .and_then(|parts| Self::new(boot.id, loaded, parts, check, budget));
        let mut node = node.map_err(|error| Unrecoverable(format!("no instance can be made: {error}")))?;
        (node.input, node.history, node.now) = (laid_out, xxh3_64(boot.files), boot.now);
        match node.take(out) {
            Err(Wrong::Unrecoverable(why)) => Err(Unrecoverable(why)),
            Err(Wrong::Failed(what)) => {
                node.end(&what, out);
                Ok(node)
            }
            Err(Wrong::Impossible(why)) => EffectCheck::break_off(node.id, &why),
            Err(Wrong::Unsupported(what)) => GivenUp::Unsupported(node.id, what).unwind(),
            Ok(()) => Ok(node),
        }
    }

    fn new(
        id: NodeId,
        loaded: &Arc<Loaded>,
        mut parts: Parts,
        check: EffectCheck,
        budget: Budget,
    ) -> Result<Self> {
        let step = parts.instance.get_typed_func(&mut parts.store, "squall_step")?;
        let buffer = parts.instance.get_typed_func(&mut parts.store, "squall_buffer")?;
        let (written, input) = (WriteId::ZERO, Vec::new());
        Ok(Self {
            id,
            loaded: loaded.clone(),
            parts: RefCell::new(parts),
            step,
            buffer,
            room: (0, 0),
            check,
            budget,
            written,
            now: LocalTime::from_nanos(0),
            input,
            is_dead: false,
            has_to_shut_down: false,
            history: 0,
            final_words: None,
        })
    }

    /// Passes the encoded input to the guest, and reads its effects.
    fn take(&mut self, out: &mut Effects) -> std::result::Result<(), Wrong> {
        let place = self.call_unless_endless()?;
        let parts = self.parts.get_mut();
        let (memory, host) = parts.memory.data_and_store_mut(&mut parts.store);
        let outside = || Wrong::Failed("it pointed outside of its memory".into());
        let storage = Storage { files: host.files.as_mut(), saves: self.loaded.about.saves };
        output(
            at(memory, place).ok_or_else(outside)?,
            (&mut self.check, &mut self.written, &mut self.budget),
            storage,
            out,
        )?;
        let timer = host.timer.take().map(LocalTime::from_nanos);
        out.deadline = out.deadline.into_iter().chain(timer).min();
        self.note_words(out);
        Ok(())
    }

    /// Passes on what the guest has printed in this step.
    fn note_words(&self, out: &mut Effects) {
        let parts = self.parts.borrow();
        let words = &parts.store.data().words;
        if !words.is_empty() {
            out.note(Topic::Printed, words);
        }
    }

    /// Calls the guest. The error says why it has ended.
    fn call_unless_endless(&mut self) -> std::result::Result<u64, String> {
        self.history = xxh3_64_with_seed(&self.input, self.history);

        // A step's output is not remembered, so the step has to run if output is captured.
        if self.parts.get_mut().store.data().output.is_none()
            && let Some(EndlessStep { words_drawn, why }) = self.loaded.endless.get(self.history)
        {
            self.final_words = Some(words_drawn);
            return Err(why);
        }

        self.call().map_err(|error| {
            let why = self.parts.get_mut().why(&error, || self.budget.out_of_fuel());
            if error.downcast_ref::<Trap>() == Some(&Trap::OutOfFuel) {
                let step = EndlessStep { words_drawn: self.words_drawn(), why: why.clone() };
                self.loaded.endless.insert(self.history, step);
            }
            why
        })
    }

    fn call(&mut self) -> Result<u64> {
        let parts = self.parts.get_mut();
        parts.begin_call(self.budget.fuel())?;
        let length = self.input.len();
        if length > self.room.1 {
            let place = self.buffer.call(&mut parts.store, length as u32)?;
            self.room = ((place >> 32) as usize, place as u32 as usize);
            parts.empty_stack()?;
        }
        let Parts { store, memory, .. } = parts;
        memory.write(&mut *store, self.room.0, &self.input)?;
        let place = self.step.call(&mut *store, length as u32);

        // A step that ends in a trap has taken its time too.
        let fuel_left = store.get_fuel()?;
        self.loaded.compiled.count_fuel(fuel::STEP + self.budget.fuel().saturating_sub(fuel_left));
        if place.is_ok() {
            self.budget.set_fuel(fuel_left);
        }
        place
    }

    /// The process ends with this message.
    #[cold]
    fn end(&mut self, message: &str, out: &mut Effects) {
        self.is_dead = true;
        out.clear();
        out.deadline = None;
        if let Some(what) = self.excess(message).filter(|_| self.loaded.about.is_unadapted) {
            GivenUp::AtLimit(self.id, what).unwind();
        }
        if message.starts_with(&self.budget.out_of_fuel()) {
            out.note(Topic::Remark, crate::work_budget::OUT_OF_FUEL);
        }
        let message = out.bytes(message.as_bytes());
        out.push(Effect::Panicked { message });
        self.note_words(out);
    }

    /// What the server did, if it has ended with this message for a limit that a real machine does not have.
    /// An endless recursion would fail there too.
    fn excess(&self, message: &str) -> Option<String> {
        if let Some(place) = message.strip_prefix(&self.budget.out_of_fuel()) {
            // One long step may as well be the replay of a log, or a call that is repeated at once.
            let work = if self.budget.was_low() {
                "more than one processor could"
            } else {
                "without end or too much at once"
            };
            return Some(format!("computed {work}{place}"));
        }
        let is_limit = ["it exceeded the limit", "it asked for more than the limit"];
        let is_limit = is_limit.iter().any(|beginning| message.starts_with(beginning));
        is_limit.then(|| message["it ".len()..].lines().next().unwrap_or_default().to_owned())
    }

    /// Asks the harness of a Go package where its goroutines wait. The server can't go on after that.
    fn waits(&mut self) -> Option<String> {
        input::shut_down(self.now, &mut self.input);
        self.budget.set_fuel(STEPS_FOR_WAITS * MOST_FUEL);

        let mut out = Effects::default();
        self.take(&mut out).ok()?;
        let (_, text) = out.notes().iter().find(|(topic, _)| *topic == Topic::Remark)?;
        Some(String::from_utf8_lossy(out.get(*text)).into_owned())
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if self.loaded.about.is_unadapted && are_waits_wanted() {
            let answer = if self.is_dead || std::thread::panicking() { None } else { self.waits() };
            report_waits(self.id, answer.unwrap_or_default());
        }
    }
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        if self.is_dead {
            return;
        }
        self.now = now;
        self.parts.get_mut().store.data_mut().advance_to(now.nanos());
        self.budget.begin_step(now.nanos(), &input);
        let shuts_down = input == Input::Wake && std::mem::take(&mut self.has_to_shut_down);
        match shuts_down {
            true => input::shut_down(now, &mut self.input),
            false => input::input(now, &input, &mut self.input),
        }
        match self.take(out) {
            Err(Wrong::Unrecoverable(what) | Wrong::Failed(what)) => self.end(&what, out),
            Err(Wrong::Impossible(why)) => EffectCheck::break_off(self.id, &why),
            Err(Wrong::Unsupported(what)) => GivenUp::Unsupported(self.id, what).unwind(),
            Ok(()) if input == Input::Wake && !shuts_down && is_due_again(now, out) => {
                EffectCheck::break_off(self.id, EffectCheck::DUE_AGAIN)
            }
            Ok(()) => {}
        }
    }

    fn copy(&self) -> Option<Box<dyn Replica>> {
        let parts = self.loaded.copy(&mut self.parts.borrow_mut())?;
        let mut new =
            Self::new(self.id, &self.loaded, parts, self.check.clone(), self.budget.clone()).ok()?;
        (new.room, new.written, new.now, new.history) = (self.room, self.written, self.now, self.history);
        (new.is_dead, new.has_to_shut_down) = (self.is_dead, self.has_to_shut_down);
        new.final_words = self.final_words;
        Some(Box::new(new))
    }

    fn obey(&mut self, _: LocalTime, order: Order) {
        self.has_to_shut_down = order == Order::ShutDown;
    }

    fn words_drawn(&self) -> u64 {
        self.final_words.unwrap_or_else(|| self.parts.borrow().store.data().chance.position())
    }
}

/// Whether the deadline has passed, and no write or snapshot can bring a step that moves it.
fn is_due_again(now: LocalTime, out: &Effects) -> bool {
    let brings_step =
        |effect: &Effect| matches!(effect, Effect::Persist { .. } | Effect::TakeSnapshot { .. });
    out.deadline.is_some_and(|deadline| deadline <= now) && !out.list().iter().any(brings_step)
}

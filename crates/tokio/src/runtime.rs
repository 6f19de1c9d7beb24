//! A tokio runtime whose clock and random numbers come from the simulation.
//!
//! Tokio's event loop runs tasks on request, and tells when its next timer is due. So a node is woken only
//! for its timers, and needs no ticks.

use crate::running::{self, Context, Entered};
use std::cell::RefCell;
use std::panic::{self, AssertUnwindSafe};
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::{Once, mpsc};
use std::task::{Poll, Waker};
use std::time::Duration;
use tokio::runtime::event_loop::LocalEventLoop;
use tokio::runtime::{Builder, LocalOptions, RngSeed, UnhandledPanic};

/// Tasks that are polled this often at one instant count as a busy loop.
const MOST_POLLS: usize = 100_000;

/// Tokio's clock starts this far ahead of the standard one, about 12 days. So code that mixes the two fails
/// alike in every run, and can't wait until real time has caught up.
const HEAD_START: Duration = Duration::from_millis(1 << 30);

/// Parts of tokio's panics that are no fault of the node, each with what the node does.
const UNSUPPORTED: [(&str, &str); 5] = [
    ("IO is disabled", "it opens a socket\nhelp: use `squall::tokio::call` in place of your transport"),
    ("no signal driver", "it waits for a signal\nhelp: leave that out of `Node::start`"),
    ("can call blocking only", "it calls `block_in_place`\nhelp: run that code directly"),
    ("Cannot start a runtime from within", "it calls `block_on`\nhelp: await that future"),
    ("Can't get a task id", "it calls `task::id` outside its own tasks\nhelp: use `try_id`"),
];

/// Why a node can't go on.
pub(crate) enum Stop {
    /// A task has panicked, with this message and place.
    Panicked(String),
    /// The node does what can't be simulated. The text says what, and how to fix it.
    Unsupported(String),
}

impl From<String> for Stop {
    fn from(what: String) -> Self {
        Self::Unsupported(what)
    }
}

/// The tasks of one node. Dropping it drops them.
pub(crate) struct Runtime {
    /// `None` only while it is dropped.
    event_loop: Option<LocalEventLoop>,
    /// Polled whenever all tasks wait.
    observer: Pin<Box<dyn Future<Output = ()>>>,
    pub(crate) context: Rc<RefCell<Context>>,
    /// The time until tokio has to look at its timers; `None` if there are none.
    pub(crate) next_timer: Option<Duration>,
    /// The time that has passed on tokio's clock.
    elapsed: Duration,
    /// Ends the blocking task that holds the clock, when it is dropped.
    _clock_holder: mpsc::Sender<()>,
}

impl Runtime {
    /// A runtime that calls `observe` whenever tasks have run, and all wait again.
    pub(crate) fn new(mut context: Context, observe: impl AsyncFn() + 'static) -> Self {
        note_places_of_panics();
        let event_loop = Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .rng_seed(RngSeed::from_bytes(&context.stream.word().to_le_bytes()))
            .unhandled_panic(UnhandledPanic::ShutdownRuntime)
            .build_local_event_loop(LocalOptions::default())
            .expect("a runtime without I/O needs no resources");

        // A paused clock jumps to the next timer when all tasks wait, though a message may be due earlier.
        // Tokio's documented way to prevent that is a blocking task. This one only sleeps.
        let (clock_holder, held) = mpsc::channel();
        event_loop.handle().spawn_blocking(move || held.recv());

        let observer = async move {
            let has_run = || running::with(|node| std::mem::take(&mut node.has_run));
            loop {
                std::future::poll_fn(|_| if has_run() { Poll::Ready(()) } else { Poll::Pending }).await;
                observe().await;
            }
        };
        Self {
            event_loop: Some(event_loop),
            observer: Box::pin(observer),
            context: Rc::new(RefCell::new(context)),
            next_timer: None,
            elapsed: Duration::ZERO,
            _clock_holder: clock_holder,
        }
    }

    /// Moves the clock to this time since the start, and calls `begin`, which may [`start`] or wake tasks.
    /// Then runs tasks until all wait.
    pub(crate) fn run(&mut self, elapsed: Duration, begin: impl FnOnce()) -> Result<(), Stop> {
        let _entered = Entered::new(&self.context);
        let event_loop = self.event_loop.as_mut().expect("not dropped");
        let elapsed = elapsed + HEAD_START;
        let passed = elapsed - std::mem::replace(&mut self.elapsed, elapsed);

        let polls = panic::catch_unwind(AssertUnwindSafe(|| {
            let (mut polls, ()) = event_loop.tick_with(MOST_POLLS, || {
                advance_clock(passed);
                begin();
            });
            while polls < MOST_POLLS && event_loop.next_sleep() == Some(Duration::ZERO) {
                polls += event_loop.tick(MOST_POLLS);
            }
            self.context.borrow_mut().has_run |= polls > 0;

            // Tokio seeds `select!` only within a tick. The observer may release a lock, or ask a task for
            // its answer.
            loop {
                let (woken, _) = event_loop.tick_with(MOST_POLLS, || poll_once(self.observer.as_mut()));
                polls += woken;
                self.next_timer = event_loop.next_sleep();
                if polls >= MOST_POLLS || woken == 0 && self.next_timer != Some(Duration::ZERO) {
                    return polls;
                }
            }
        }));

        if event_loop.handle().metrics().num_blocking_threads() > 1 {
            let what = "it uses a thread, by `spawn_blocking` or `tokio::fs`\n\
                        help: run that code directly, and use `squall::tokio::disk` in place of files";
            return Err(Stop::Unsupported(what.into()));
        }

        // A `LocalSet` or a `catch_unwind` keeps a panic from the runtime, but not from the hook.
        match (polls, self.context.borrow_mut().panic.take()) {
            (_, Some(message)) => Err(stop_by_panic(message)),
            (Err(_), None) => {
                Err(Stop::Panicked("a task panicked, and another hook took the message".into()))
            }
            (Ok(MOST_POLLS..), None) => {
                let what = "its tasks keep running without waiting, so its clock stands still\n\
                            help: look for a loop around `yield_now`, a closed channel, or a sleep until a time \
                            that has passed, such as one from `std::time::Instant`";
                Err(Stop::Unsupported(what.into()))
            }
            (Ok(_), None) => Ok(()),
        }
    }
}

impl Drop for Runtime {
    fn drop(&mut self) {
        // Destructors may still save or send. That has no effect, as after a real crash.
        let _entered = Entered::new(&self.context);
        let Some(event_loop) = self.event_loop.take() else { return };
        let inside = event_loop.enter();
        self.observer = Box::pin(async {});
        drop(inside);
        event_loop.shutdown_background();
    }
}

/// Runs a future up to its first wait, and only then makes it a task. Most commands need none.
pub(crate) fn start(future: impl Future<Output = ()> + 'static) {
    running::with(|node| node.has_run = true);
    let mut future = Box::pin(future);
    if poll_once(future.as_mut()).is_pending() {
        tokio::task::spawn_local(future);
    }
}

/// Polls a future that nothing has to wake.
fn poll_once(future: Pin<&mut (impl Future<Output = ()> + ?Sized)>) -> Poll<()> {
    future.poll(&mut std::task::Context::from_waker(Waker::noop()))
}

/// Moves the paused clock of the current runtime.
fn advance_clock(by: Duration) {
    // The first poll moves the clock. The future would then only yield.
    if !by.is_zero() {
        let _ = poll_once(pin!(tokio::time::advance(by)));
    }
}

fn stop_by_panic(message: String) -> Stop {
    match UNSUPPORTED.iter().find(|(part, _)| message.contains(part)) {
        Some((_, what)) => Stop::Unsupported((*what).into()),
        None => Stop::Panicked(message),
    }
}

/// Has the panics of running nodes noted instead of printed. Tokio keeps neither their message nor their
/// place.
fn note_places_of_panics() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let outside = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            let text = info.payload_as_str().unwrap_or("a panic without message");
            let place = info.location().map_or(String::new(), |place| format!(" ({place})"));

            // Tokio's own panic follows that of the task. Records keep only the beginning of a long text.
            let noted = running::try_with(|node| {
                node.panic.get_or_insert_with(|| format!("{text:.180}{place}"));
            });
            if noted.is_none() {
                outside(info);
            }
        }));
    });
}

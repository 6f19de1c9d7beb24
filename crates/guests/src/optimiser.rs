//! Optimises a module in the background, once that is likely to pay.
//!
//! It pays if the present use goes on for long enough. It is also likely to pay if the module comes back for
//! a second long use, since it is then not being edited. A [`Mark`] in the cache remembers the first.

use crate::machine_code::{MachineCode, cache};
use crate::prepare::Prepared;
use squall_system::progress::Progress;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, OnceLock, RwLock};
use std::thread::sleep;
use std::time::{Duration, Instant};
use xxhash_rust::xxh3::xxh3_64;

/// A use is *long* once it has lasted this time, and has made this many instances. A running instance keeps
/// its code, so a single run would gain little.
const LONG_USE: Duration = Duration::from_secs(3);
const MANY_INSTANCES: usize = 30;

/// After this many times [`LONG_USE`] a use is long in any case, for the sake of the next process. A planned
/// use needs no instances either: it is known to make more.
const MOST_WAITS: usize = 10;

/// Each compiler that the process waits for at its end holds this lock for reading.
static UNDER_WAY: RwLock<()> = RwLock::new(());

/// Waits for the optimising compilers that are under way, or the next process would have to repeat their
/// work. An interrupt ends the wait.
pub fn finish_optimising() {
    let has_to_wait = || UNDER_WAY.try_write().is_err() && !squall_system::files::was_interrupted();
    if has_to_wait() {
        let _progress = Progress::of_wait("optimising the module for later runs (Ctrl-C skips that)");
        while has_to_wait() {
            sleep(Duration::from_millis(50));
        }
    }
}

/// The task of optimising one module.
pub(super) struct Optimiser {
    pub(super) prepared: Arc<Prepared>,
    /// Where the optimised code goes.
    pub(super) place: Arc<OnceLock<MachineCode>>,
    /// The number of instances that were made of the module.
    pub(super) instances: Arc<AtomicUsize>,
    pub(super) mark: Mark,
    /// When the use of the module began.
    pub(super) start: Instant,
    /// The length of a use that pays for optimising.
    pub(super) paying_use: Duration,
    /// The length that the use has if it finds no failure; `None` if that is unknown.
    pub(super) planned_use: Option<Duration>,
}

impl Optimiser {
    /// Waits until optimising is likely to pay, and then does it. Most processes end before that.
    pub(super) fn run(self) {
        self.wait_for_long_use();

        if self.mark.read() == PastUse::Short {
            self.mark.write(PastUse::Long);
            if self.planned_use.is_none_or(|planned| planned < self.paying_use) {
                sleep(self.paying_use.saturating_sub(self.start.elapsed()));
            }
        }

        // A planned use ends early only with a failure. The module is then edited, so nobody needs this code.
        let is_worth_finishing = self.planned_use.is_none() && self.mark.file.is_some();
        let _under_way = is_worth_finishing.then(|| UNDER_WAY.read());
        if let Ok(code) = MachineCode::pooled(&self.prepared) {
            let _ = self.place.set(code);
            self.mark.write(PastUse::Optimised);
        }
    }

    fn wait_for_long_use(&self) {
        sleep(LONG_USE.saturating_sub(self.start.elapsed()));
        for _ in 1..MOST_WAITS {
            if self.planned_use.is_some() || self.instances.load(Relaxed) >= MANY_INSTANCES {
                return;
            }
            sleep(LONG_USE);
        }
    }
}

/// What earlier processes have done with a module.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PastUse {
    /// None has used it for long.
    Short,
    Long,
    /// One has put its optimised code into the cache.
    Optimised,
}

/// A file in the cache that holds the [`PastUse`] of a module. Wasmtime deletes it when it cleans the cache,
/// and it may be unwritable. Both only cost time.
#[derive(Clone)]
pub(super) struct Mark {
    /// `None` without a cache.
    file: Option<PathBuf>,
}

impl Mark {
    const OPTIMISED: &str = "optimised";

    /// The mark of the module with these bytes.
    pub(super) fn of(bytes: &[u8]) -> Self {
        Self { file: cache().map(|cache| cache.directory().join(format!("squall-{:016x}", xxh3_64(bytes)))) }
    }

    pub(super) fn read(&self) -> PastUse {
        match self.file.as_ref().and_then(|file| std::fs::read_to_string(file).ok()).as_deref() {
            None => PastUse::Short,
            Some(Self::OPTIMISED) => PastUse::Optimised,
            Some(_) => PastUse::Long,
        }
    }

    fn write(&self, past_use: PastUse) {
        if let Some(file) = &self.file {
            let _ = std::fs::write(file, if past_use == PastUse::Optimised { Self::OPTIMISED } else { "" });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine_code::tests::module;

    /// The task for a use that is long already, but far from paying.
    #[expect(clippy::disallowed_methods, reason = "no run sees it")]
    fn in_long_use(mark: &Mark) -> Optimiser {
        Optimiser {
            prepared: module().expect("a module"),
            place: Arc::default(),
            instances: Arc::new(MANY_INSTANCES.into()),
            mark: mark.clone(),
            start: Instant::now() - LONG_USE,
            paying_use: Duration::from_secs(86_400),
            planned_use: None,
        }
    }

    #[test]
    #[expect(clippy::disallowed_methods, reason = "the first task sleeps until the process ends")]
    fn a_first_long_use_only_leaves_a_mark_and_the_second_optimises() {
        let folder = tempfile::tempdir().expect("a folder");
        let mark = Mark { file: Some(folder.path().join("mark")) };

        let first = in_long_use(&mark);
        let place = first.place.clone();
        std::thread::spawn(|| first.run());
        while mark.read() == PastUse::Short {
            sleep(Duration::from_millis(5));
        }
        finish_optimising();
        assert_eq!((mark.read(), place.get().is_some()), (PastUse::Long, false));

        let second = in_long_use(&mark);
        let place = second.place.clone();
        second.run();
        assert_eq!((mark.read(), place.get().is_some()), (PastUse::Optimised, true));
    }

    #[test]
    fn a_use_that_pays_optimises_at_once() {
        let folder = tempfile::tempdir().expect("a folder");
        let [planned, past] = ["planned", "past"].map(|it| Mark { file: Some(folder.path().join(it)) });

        Optimiser { planned_use: Some(Duration::MAX), ..in_long_use(&planned) }.run();
        Optimiser { paying_use: LONG_USE, ..in_long_use(&past) }.run();
        assert_eq!([planned.read(), past.read()], [PastUse::Optimised; 2]);
    }
}

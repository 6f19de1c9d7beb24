//! Makes the trials of a study, and reuses those of earlier calls.

use super::samples::{Samples, key, key_with};
use anyhow::anyhow;
use squall_core::plan::{Cell, Measure, Study};
use squall_core::time::Duration;
use squall_experiment::Trial;
use squall_judges::NOTICEABLE_WAIT;
use squall_judges::format::counted;
use squall_language::scenario;
use squall_runner::study::Measured;
use squall_runner::{judged_trial, watched_trial};
use squall_system::files::{create_folder, write_file};
use squall_system::progress::Progress;
use squall_system::{build, files};
use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Trials in a piece of work.
const AT_A_TIME: u64 = 32;

/// The cells of a study, finished or not.
pub(crate) struct Work<'a> {
    study: &'a Study,
    cells: Vec<Pending<'a>>,
    /// The folder for finished cells.
    folder: PathBuf,
    /// The threshold for late operations in all cells, if the study measures availability.
    late_after: Option<Duration>,
}

/// A cell in progress.
struct Pending<'a> {
    cell: &'a Cell,
    samples: Samples,
    /// The file whose trials it started from.
    from: Option<PathBuf>,
}

impl Pending<'_> {
    fn is_finished(&self, study: &Study) -> bool {
        self.samples.trials == study.trials
    }
}

/// The pieces of work that are left.
struct Pieces<'a> {
    study: &'a Study,
    cells: Vec<Unfinished>,
    count: u64,
}

/// A cell that lacks trials.
struct Unfinished {
    /// The number of its first piece. Its other pieces follow.
    first_piece: u64,
    /// Its place in the study.
    place: usize,
    /// Number of trials that it has.
    done: u64,
}

impl Pieces<'_> {
    /// The cell of a piece, and its trials.
    fn at(&self, piece: u64) -> (usize, Range<u64>) {
        let cell = &self.cells[self.cells.partition_point(|cell| cell.first_piece <= piece) - 1];
        let start = cell.done + (piece - cell.first_piece) * AT_A_TIME;
        (cell.place, start..(start + AT_A_TIME).min(self.study.trials))
    }
}

impl<'a> Work<'a> {
    /// A study without any trials yet.
    pub(crate) fn new(study: &'a Study, folder: PathBuf, threads: usize) -> Self {
        let late_after = shared_threshold(study, threads);
        let pending = |cell: &'a Cell| {
            let key = key(study, cell, &settings(cell, late_after));
            Pending { cell, samples: Samples::new(key, cell), from: None }
        };
        Self { study, cells: study.cells.iter().map(pending).collect(), folder, late_after }
    }

    /// The folder for finished cells.
    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    /// The keys of all cells.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().map(|pending| pending.samples.key())
    }

    /// Loads trials of earlier calls, also of those with more or fewer trials. Trials that were not checked
    /// for safety are made again.
    pub(crate) fn take_kept(&mut self) {
        let study = self.study;
        let may_be_edited =
            |cell: &Cell| build::of(cell.plan.cluster.implementation).as_deref() == Some(build::UNKNOWN);
        if study.cells.iter().any(may_be_edited) {
            return;
        }

        for pending in &mut self.cells {
            let key = pending.samples.key();
            let text = fs::read_to_string(file(&self.folder, key)).ok();
            let kept = text.and_then(|text| Samples::read(&text, key, study, pending.cell));
            if let Some(kept) = kept.filter(|kept| kept.flaws.is_some()) {
                pending.samples = kept;
            }
        }
        if self.cells.iter().any(|pending| !pending.is_finished(study)) {
            self.take_from_others();
        }
    }

    /// Loads trials of unfinished cells from calls with another number of trials.
    fn take_from_others(&mut self) {
        let entries = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        let mut places: BTreeMap<u64, BTreeMap<String, usize>> = BTreeMap::new();
        for path in entries.map(|entry| entry.path()) {
            let Some(kept) = fs::read_to_string(&path).ok().and_then(|text| Samples::parse(&text)) else {
                continue;
            };

            // The number of trials is part of a key, so each number has keys of its own.
            let of_trials = places.entry(kept.trials).or_insert_with(|| self.places(kept.trials));
            let Some(place) = of_trials.get(kept.key()) else { continue };

            let pending = &mut self.cells[*place];
            let Some(kept) = kept.first(self.study.trials, pending.samples.key().to_owned()) else {
                continue;
            };
            if kept.flaws.is_some() && kept.trials > pending.samples.trials {
                pending.from = (kept.trials < self.study.trials).then_some(path);
                pending.samples = kept;
            }
        }
    }

    /// The places of unfinished cells, by the keys that they have in a study with this many trials.
    fn places(&self, trials: u64) -> BTreeMap<String, usize> {
        let unfinished =
            self.cells.iter().enumerate().filter(|(_, pending)| !pending.is_finished(self.study));
        let key = |cell: &Cell| key_with(trials, self.study, cell, &settings(cell, self.late_after));
        unfinished.map(|(place, pending)| (key(pending.cell), place)).collect()
    }

    /// Whether any trial is there.
    pub(crate) fn has_some(&self) -> bool {
        self.cells.iter().any(|pending| pending.samples.trials > 0)
    }

    /// A message about reused cells; none if there are none.
    pub(crate) fn kept(&self) -> Option<String> {
        let (of, folder) = (self.cells.len(), self.folder.display());
        let finished = self.finished().count();
        let begun = self.cells.iter().filter(|pending| pending.samples.trials > 0).count() - finished;
        let begun = match begun {
            0 => String::new(),
            _ => format!(", and part of {}", counted(begun as u64, "more cell")),
        };
        self.has_some()
            .then(|| format!("{finished} of {of} cells reused from {folder}{begun}; --fresh repeats them"))
    }

    /// Number of trials that are missing.
    pub(crate) fn missing(&self) -> u64 {
        self.cells.iter().map(|pending| self.study.trials - pending.samples.trials).sum()
    }

    /// Divides the missing trials into pieces of work.
    fn pieces(&self) -> Pieces<'a> {
        let mut pieces = Pieces { study: self.study, cells: Vec::new(), count: 0 };
        for (place, pending) in
            self.cells.iter().enumerate().filter(|(_, pending)| !pending.is_finished(self.study))
        {
            let done = pending.samples.trials;
            pieces.cells.push(Unfinished { first_piece: pieces.count, place, done });
            pieces.count += (self.study.trials - done).div_ceil(AT_A_TIME);
        }
        pieces
    }

    /// Makes the missing trials, cell by cell, and keeps each finished cell.
    pub(crate) fn carry_out(&mut self, threads: usize, quiet: bool) -> anyhow::Result<()> {
        create_folder(&self.folder)?;
        let (study, late_after) = (self.study, self.late_after);
        let pieces = self.pieces();
        let progress = (!quiet).then(|| Progress::of_trials(self.missing()));
        let work = |piece: u64| {
            let (place, trials) = pieces.at(piece);
            some_trials(study, &study.cells[place], trials, late_after)
        };

        let mut failure = None;
        files::in_order_until_interrupted(threads, pieces.count, work, |piece, made| {
            match made.and_then(|trials| self.take(pieces.at(piece).0, &trials)) {
                Ok(count) => progress.iter().for_each(|progress| progress.steps(count)),
                Err(error) => failure = Some(error),
            }
            files::go_on_unless(failure.is_some())
        });
        failure.map_or(Ok(()), Err)
    }

    /// Adds trials to a cell and returns their number.
    fn take(&mut self, place: usize, trials: &[Trial]) -> anyhow::Result<u64> {
        let pending = &mut self.cells[place];
        let count = trials.len() as u64;
        trials.iter().for_each(|trial| pending.samples.add(pending.cell, trial));
        if pending.is_finished(self.study) {
            write_file(&file(&self.folder, pending.samples.key()), &pending.samples.written())?;
            // The new file has all its trials. It does no harm if the old one can't be removed.
            let _ = pending.from.take().map(fs::remove_file);
        }
        Ok(count)
    }

    /// The finished cells.
    pub(crate) fn finished(&self) -> impl Iterator<Item = (&'a Cell, &Samples)> {
        let study = self.study;
        self.cells
            .iter()
            .filter(|cell| cell.is_finished(study))
            .map(|pending| (pending.cell, &pending.samples))
    }
}

/// The threshold for late operations that suits the fastest cell, by the first trial of each. With a
/// threshold of its own, a slower cell would have less downtime.
fn shared_threshold(study: &Study, threads: usize) -> Option<Duration> {
    let has_service = |cell: &&Cell| cell.measure == Measure::Availability && cell.plan.clients.is_some();
    let cells: Vec<&Cell> = study.cells.iter().filter(has_service).collect();

    // A panic is reported when the trial is made again.
    let own_threshold = |place: u64| {
        let run = watched_trial(cells[place as usize], study.first_seed).ok()?;
        let Measured::Availability(metrics) = run.measured else { return None };
        Some(metrics.account(run.end.time).own_threshold())
    };
    let mut lowest = None;
    files::in_order_until_interrupted(threads, cells.len() as u64, own_threshold, |_, own| {
        lowest = lowest.into_iter().chain(own).min();
        files::go_on_unless(lowest == Some(NOTICEABLE_WAIT))
    });
    lowest
}

/// The settings on which the samples of a cell depend, as text.
fn settings(cell: &Cell, late_after: Option<Duration>) -> String {
    let threshold = late_after.map(|threshold| format!("late after {threshold}"));
    scenario::write(&cell.plan.without_sites()) + &threshold.unwrap_or_default()
}

/// The file of the cell with this key.
fn file(folder: &Path, key: &str) -> PathBuf {
    folder.join(key).with_extension("json")
}

/// Makes trials of a cell. Stops at the first panic.
fn some_trials(
    study: &Study,
    cell: &Cell,
    trials: Range<u64>,
    late_after: Option<Duration>,
) -> anyhow::Result<Vec<Trial>> {
    let values = cell.values.join(", ");
    let of_cell = if values.is_empty() { String::new() } else { format!(" of the cell {values}") };
    let run = |seed| {
        let run = judged_trial(cell, seed)
            .map_err(|why| anyhow!("the run with seed {seed}{of_cell} panicked: {why}"))?;
        Ok(Trial::of_watched(&cell.plan, &run, late_after))
    };
    trials.map(|number| run(study.first_seed + number)).collect()
}

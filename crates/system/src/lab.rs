//! What passes between `squall lab`, which reads the command line, and `squall-guests`, which runs the lab.

use squall_core::plan::{Implementation, Plan};
use squall_core::time::{Duration, Time};
use squall_judges::RunVerdict;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The function that carries the command out.
pub type Lab = fn(&Request, &dyn Terminal) -> Result<RunVerdict, Trouble>;

static LAB: OnceLock<Lab> = OnceLock::new();

/// Lets this process carry the command out. The first call counts.
pub fn offer(lab: Lab) {
    let _ = LAB.set(lab);
}

/// The lab of this process; `None` if it has to hand the command over.
pub fn offered() -> Option<Lab> {
    LAB.get().copied()
}

/// What the user has asked of the lab. `squall lab --help` has the details.
#[derive(Debug)]
pub struct Request {
    /// The folder of the solution.
    pub path: PathBuf,
    /// The only part to test.
    pub part: Option<Part>,
    /// The real time for all parts together.
    pub time: Option<Duration>,
    /// The only seed to run.
    pub seed: Option<u64>,
    /// The seeds to run in each part.
    pub seeds: Option<Range<u64>>,
    /// The fields of the solution's Raft, each as `WHAT=FIELD`.
    pub field: Vec<String>,
    /// Whether a failing run is reported as it is.
    pub no_shrink: bool,
    /// Whether a harmless deviation from the paper fails too.
    pub strict: bool,
    /// Whether the result is printed as JSON.
    pub json: bool,
    /// The number of runs at a time.
    pub threads: usize,
    /// The folder for the files of a failing run.
    pub out: PathBuf,
    /// Whether to open the live page instead of testing.
    pub play: bool,
}

/// A part of the lab. Each includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub enum Part {
    /// Leader election: 2A or 3A.
    #[value(aliases = ["a", "A", "2a", "2A", "3a", "3A"])]
    Elections,
    /// Log replication: 2B or 3B.
    #[value(aliases = ["b", "B", "2b", "2B", "3b", "3B"])]
    Log,
    /// Crashes and restarts: 2C or 3C.
    #[value(aliases = ["c", "C", "2c", "2C", "3c", "3C"])]
    Persistence,
    /// Log compaction: 2D or 3D.
    #[value(aliases = ["d", "D", "2d", "2D", "3d", "3D"])]
    Snapshots,
}

/// Why the command has no verdict, as a message without `error:`.
#[derive(Debug)]
pub enum Trouble {
    /// The arguments or the solution can't be used: exit code 2.
    BadInput(String),
    /// Squall could not do its work: exit code 6.
    Failed(String),
}

/// The output of the program.
pub trait Terminal {
    /// The width of a report, in columns.
    fn width(&self) -> usize;

    /// Prints a result. With `--json` it goes to standard error.
    ///
    /// # Errors
    /// If standard output can't be written.
    fn print(&self, text: &str) -> Result<(), Trouble>;

    /// Prints an object when the command ends, as a JSON document with its format and the version of Squall.
    fn print_json(&self, object: &serde_json::Value);

    /// Writes a file, and the folders that it needs.
    ///
    /// # Errors
    /// If that fails, or if the file has content of another kind.
    fn write(&self, file: &Path, text: &str) -> Result<(), Trouble>;

    /// Serves the live page with this implementation until the process is interrupted. `objection` says why
    /// it must not get a plan.
    ///
    /// # Errors
    /// If the scenario can't be used, or the server can't start.
    fn play(
        &self,
        implementation: Implementation,
        objection: fn(&Plan) -> Option<&'static str>,
    ) -> Result<(), Trouble>;

    /// The HTML page of a plan's run, in the terms of the lab. The plan's `about` stands below its title.
    fn page(&self, plan: &Plan) -> String;

    /// The same page, which opens at this time.
    fn page_at(&self, plan: &Plan, time: Time) -> String;
}

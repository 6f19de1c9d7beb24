//! The gallery of outages with known causes: a catalogue of what Squall can explain, and a test of it.
//!
//! Each is a scenario in `scenarios/outages`. Its second line describes its longest outage: `// Cause: ..
//! Fault: ..`, with a part of the reason, and the ids of the faults that have to be blamed or `none`.

use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_language::scenario::{Errors, read, shipped};
use squall_report::Outage;
use squall_runner::Run;

/// Their folder among the shipped scenarios.
const FOLDER: &str = "outages/";

/// An outage whose cause is known.
#[derive(Clone, Debug)]
pub struct Situation {
    /// The name of its scenario, without the folder.
    pub name: &'static str,
    /// The cause, in the words of the report.
    pub cause: &'static str,
    /// The first of the faults that have to be blamed; none if no fault may be blamed.
    pub fault: Option<&'static str>,
    /// All of them.
    pub(crate) faults: Vec<&'static str>,
    plan: Plan,
}

/// Squall's explanation of one run of a situation.
#[derive(Clone, Debug)]
pub struct Told {
    /// Its longest outage; none if there was none.
    pub outage: Option<Outage>,
    /// Whether exactly the right faults are blamed.
    pub is_right: bool,
}

impl Situation {
    /// All shipped situations, by name.
    ///
    /// # Errors
    /// If a scenario is invalid, which a test rules out.
    pub fn all() -> Result<Vec<Self>, Errors> {
        let ours = shipped::all().into_iter().filter(|it| it.path.starts_with(FOLDER));
        let of = |it: shipped::Shipped| {
            let (cause, faults) = wanted(it.text).unwrap_or(("", ""));
            let faults: Vec<&str> = faults.split(", ").filter(|fault| *fault != "none").collect();
            read(it.text).map(|(plan, _)| Self {
                name: it.name(),
                cause,
                fault: faults.first().copied(),
                faults,
                plan,
            })
        };
        ours.map(of).collect()
    }

    /// Runs the situation with this seed and checks the explanation.
    pub fn tell(&self, seed: u64) -> Told {
        let report = Run::new(&self.plan).with_seed(seed).one_of_many().judge().report();
        // Every run begins without a leader. That counts only if a fault is active then.
        let is_about_start = report.faults.iter().any(|it| it.from_ns == Some(0));
        let outages = report.outages.iter().filter(|outage| is_about_start || outage.from > Time::ZERO);
        let longest = outages.max_by_key(|outage| outage.length);
        let is_right = longest.as_ref().is_some_and(|outage| {
            let blamed = outage.blame.fault_names();
            blamed.len() == self.faults.len() && self.faults.iter().all(|fault| blamed.contains(fault))
        });
        let outage = longest.cloned();
        Told { outage, is_right }
    }
}

/// The cause and the fault that the head of a scenario names.
fn wanted(text: &str) -> Option<(&str, &str)> {
    let line = text.lines().find_map(|line| line.strip_prefix("// Cause: "))?;
    line.strip_suffix('.')?.split_once(". Fault: ")
}

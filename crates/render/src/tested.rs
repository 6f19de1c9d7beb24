//! The section on what was tested, by which a saved report can be read without its scenario.

use super::page::{Grid, Page, labelled};
use squall_experiment::Tested;
use squall_judges::format::wrap;
use std::ops::Range;

/// The names of parameters that say too little by themselves. Stored reports have the short ones.
const LABELS: [(&str, &str); 8] = [
    ("like", "modelled on"),
    ("switches", "Raft options"),
    ("call timeout", "RPC timeout"),
    ("flush", "disk flush time"),
    ("links", "network delay"),
    ("client links", "delay to clients"),
    ("breakers", "RPC breakers"),
    ("hosts", "CPU time, inbox"),
];

/// The terms that all reports use.
const TERMS: [&str; 5] = [
    "All times are simulated, and delays are one way. Nodes are named n1, n2 and so on, and clients c1, c2. n1>n2 \
     is the link from n1 to n2.",
    "A seed fixes all random choices of a run. Seeds 0..10 are 0 to 9.",
    "An outage is a time of over 150ms in which clients asked but no operation succeeded, or only reads did. A \
     wait of under 1s for the very first leader does not count. Downtime is the sum of outages.",
    "A client has service unless there is an outage, or its own latest operation failed or was too slow.",
    "A run passes if it is safe and meets the goal. A goal may also demand trouble, to show that it happens.",
];

impl Page<'_> {
    /// The heading with its `scope`, and a table of the settings, these `more` rows and Squall's version.
    pub fn tested(&mut self, scope: &str, settings: &Tested, more: Tested) {
        self.heading("What was tested", scope);
        let version = ("version", vec![concat!("squall ", env!("CARGO_PKG_VERSION")).into()]);
        let all = settings.iter().cloned().chain(more).chain([version]);
        self.settings(all.collect());
    }

    /// A table of settings.
    pub fn settings(&mut self, settings: Tested) {
        let label = |name: &'static str| {
            LABELS.iter().find(|(short, _)| *short == name).map_or(name, |(_, label)| label)
        };
        let widest = settings.iter().map(|(name, _)| label(name).len()).max().unwrap_or(0);

        let legend = super::terms::legend(&settings);
        let mut grid = Grid { names: &["setting", "value"], ..Grid::default() };
        for (name, mut lines) in settings {
            if name == "clients" {
                lines = lines.iter().flat_map(|line| line.split("; ")).map(String::from).collect();
            }
            for (label, line) in labelled(label(name), lines) {
                grid.faint_first(vec![label.into(), wrap(&line, self.room().saturating_sub(widest + 2))]);
            }
        }
        self.grid(grid);
        self.legend(&legend);
    }

    /// The legend that follows the section.
    pub fn terms(&mut self) {
        self.legend(&TERMS);
    }
}

/// The row of that section for these seeds.
pub(crate) fn seeds(Range { start, end }: Range<u64>) -> (&'static str, Vec<String>) {
    match end.saturating_sub(1) {
        last if last > start => ("seeds", vec![format!("{start} to {last}, with one run for each")]),
        _ => ("seed", vec![start.to_string()]),
    }
}

//! Mutation testing for settings: the `list` gives each a harmful value, a scripted run is the `proof` of its
//! harm, and the gate has to fail it. The tests of the program use this too.

mod clusters;
mod list;
mod proof;
mod scripts;

pub(crate) use list::{HARMLESS, MUTATIONS};

use clusters::{CLUSTERS, Setting, scenario};
use serde_json::Value;
use std::path::Path;
use std::process::{Command, Output};

/// A harmful value for a setting.
#[derive(Clone, Copy)]
pub(crate) struct Mutation {
    pub(crate) setting: &'static str,
    change: Setting,
    /// What both clusters need for the setting to matter.
    given: &'static [&'static [Setting]],
    /// The faults under which the harm shows.
    script: &'static str,
}

/// A cluster before and after a mutation.
pub(crate) struct Harm {
    pub(crate) texts: [String; 2],
    /// The cluster, and what the scripted runs showed.
    pub(crate) proof: String,
}

impl Mutation {
    /// A cluster before and after several mutations.
    pub(crate) fn texts(mutations: &[Self], turn: usize) -> [String; 2] {
        let mut settings = CLUSTERS[turn % CLUSTERS.len()].to_vec();
        settings.extend(mutations.iter().flat_map(|mutation| mutation.given.concat()));
        let before = scenario(&settings);

        settings.extend(mutations.iter().map(|mutation| mutation.change));
        [before, scenario(&settings)]
    }

    /// Its harm to the cluster whose `turn` it is, or to the next one for which that can be proved.
    pub(crate) fn proved(&self, turn: usize) -> Option<Harm> {
        (turn..turn + CLUSTERS.len()).map(|turn| turn % CLUSTERS.len()).find_map(|cluster| {
            let before = [CLUSTERS[cluster], &self.given.concat()].concat();
            let after = [&before[..], &[self.change]].concat();
            let proof = proof::of_harm([&before, &after], self.script)?;
            Some(Harm { texts: Self::texts(&[*self], cluster), proof: format!("cluster {cluster}, {proof}") })
        })
    }
}

/// The exit code and the comparison of a scenario against the baseline of another, with the seeds of a
/// commit.
pub(crate) fn gate([before, after]: &[String; 2], commit: u64) -> (i32, Value) {
    let folder = tempfile::tempdir().expect("a folder");

    // The gate runs the old scenario again, so its saved rows need only a few seeds.
    squall(folder.path(), before, "fuzz mine.ron --seeds 0..50 --trials 0 --save-baseline baseline.json");
    let command = format!("fuzz mine.ron --baseline baseline.json --commit {commit:08x} --trials 0 --json");
    let output = squall(folder.path(), after, &command);

    let mut answer: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    (output.status.code().expect("it exits"), answer["baseline"].take())
}

/// Runs a command in a folder, in which `mine.ron` has this text.
fn squall(folder: &Path, text: &str, command: &str) -> Output {
    std::fs::write(folder.join("mine.ron"), text).expect("written");
    Command::new(env!("CARGO_BIN_EXE_squall"))
        .args(command.split(' '))
        .current_dir(folder)
        .output()
        .expect("it starts")
}

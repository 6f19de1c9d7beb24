//! Squall's Raft breaks no rule in any scenario that the language can express, and no judge panics.

use super::asked_seeds;
use super::drafts::{Drawn, aims, draw};
use crate::common::{plan, report_of, some_of};
use squall_judges::{Livelock, RunVerdict};
use std::path::PathBuf;

#[test]
fn no_scenario_from_the_schema_accuses_a_correct_raft() {
    let (aims, asked) = (aims(), asked_seeds());
    let folder = std::env::var_os("WRITE_TO").map(PathBuf::from);
    let (mut met, mut complaints) = (Vec::new(), Vec::new());

    for seed in asked.clone().unwrap_or_else(|| some_of(0..aims.len() as u64)) {
        // The usual sample is just large enough to meet each entry of the schema.
        let aim = &aims[(seed % aims.len() as u64) as usize];
        if met.contains(&aim.entry) {
            continue;
        }
        let Some(Drawn { text, entries }) = draw(seed, aim) else {
            complaints.push(format!("seed {seed}: no valid scenario has `{}`", aim.entry.name));
            continue;
        };
        if asked.is_none() {
            met.extend(entries);
        }

        if let Some(folder) = &folder {
            std::fs::create_dir_all(folder).expect("a folder for the scenarios");
            std::fs::write(folder.join(format!("{seed}.ron")), text).expect("a file that can be written");
        } else if let Some(accusation) = accusation(&text) {
            complaints.push(format!("seed {seed}: {accusation}\n{text}"));
        }
    }
    assert!(complaints.is_empty(), "{}", complaints.join("\n\n"));
}

/// What a scenario's run holds against the software. Random expectations may fail, and random load may take
/// all events.
fn accusation(text: &str) -> Option<String> {
    let with_contracts = || {
        let mut plan = plan(text);
        plan.strict.defences = true;

        // A loss is no accusation of Raft where the faults break its assumptions.
        plan.allows_data_loss = plan.can_lose_data();
        report_of(&plan)
    };
    let Ok(report) = std::panic::catch_unwind(with_contracts) else {
        return Some("the report panicked".into());
    };
    let is_accused =
        report.verdict > RunVerdict::Livelock || report.ending.livelock() == Some(Livelock::Instant);
    is_accused.then(|| format!("{}: {}", report.verdict, report.reason().unwrap_or_default()))
}

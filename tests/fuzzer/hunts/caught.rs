//! Random runs catch every planted bug.
//!
//! Hunting for all takes minutes, but one failing seed proves as much. So the report keeps a seed for each
//! bug and profile, and a hunt begins only if that seed passes. With `UPDATE=1` the test rewrites the table.

use crate::common::{generated, path};
use crate::hunt::{planted, shipped};
use squall_core::plan::Profile;
use squall_core::replica::Bug;
use squall_gallery::{Exhibit, GALLERY, hunt};
use squall_runner::Signature;
use std::fmt::Write;
use std::fs;

const REPORT: &str = "reports/results/planted-bugs.md";
const HEAD: &str =
    "| Bug | Seed of `default` | Caught by | Narrower profile | Its seed |\n|---|--:|---|---|--:|\n";

/// A seed below `limit` whose run fails with the bug, and how it fails. It is `known`, or else the first.
fn failing_seed(profile: &Profile, bug: Bug, known: Option<u64>, limit: u64) -> (u64, Signature) {
    let fails = |seed: u64| Some((seed, hunt(profile, bug, seed, 1).by?));
    let found = known.filter(|seed| *seed < limit).into_iter().chain(0..limit).find_map(fails);
    found.unwrap_or_else(|| panic!("{bug:?} survives {limit} seeds of `{}`", profile.name))
}

#[test]
#[ignore = "volume"]
fn every_planted_bug_is_caught_by_the_default_profile_and_by_a_narrower_one() {
    let report = fs::read_to_string(path(REPORT)).expect("the report");
    let (before, rest) = report.split_once(HEAD).expect("the table");
    let (known, after) = rest.split_once("\n\n").expect("its end");

    let (default, mut rows) = (shipped("default"), String::new());
    for Exhibit { bug, name, file, .. } in GALLERY {
        let link = format!("[`{name}`](../../scenarios/bugs/{file}.ron)");
        let row = known.lines().find(|row| row.contains(&link)).unwrap_or_default();
        let mut seeds = row.split('|').filter_map(|cell| cell.trim().parse().ok());

        let narrower = planted(bug);
        let (seed, signature) = failing_seed(&default, bug, seeds.next(), 5_000);
        let (narrower_seed, _) = failing_seed(&narrower, bug, seeds.next(), 1_000);

        // The arguments of an expectation are those of one run.
        let signature = signature.to_string();
        let check = signature.split('(').next().expect("a name");
        writeln!(rows, "| {link} | {seed} | {check} | `{}` | {narrower_seed} |", narrower.name)
            .expect("text");
    }
    generated(REPORT, &format!("{before}{HEAD}{rows}\n{after}"));
}

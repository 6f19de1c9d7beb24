//! Random runs catch every planted bug.
//!
//! Hunting for all takes minutes, but one failing seed proves as much. So `tests/fuzzer/hunts/caught.txt`
//! keeps a seed for each bug and profile, and a hunt begins only if that seed passes. With `UPDATE=1` the
//! test rewrites the file.

use crate::common::path;
use crate::hunt::{planted, shipped};
use squall::plan::Profile;
use squall::replica::Bug;
use squall::runner::gallery::hunt;
use std::fmt::Write;
use std::fs;

/// A seed below `limit` whose run fails with the bug: `known`, or else the first.
fn failing_seed(profile: &Profile, bug: Bug, known: Option<u64>, limit: u64) -> u64 {
    let fails = |seed: &u64| hunt(profile, bug, *seed, 1).by.is_some();
    let found = known.filter(|seed| *seed < limit).into_iter().chain(0..limit).find(fails);
    found.unwrap_or_else(|| panic!("{bug:?} survives {limit} seeds of `{}`", profile.name))
}

#[test]
#[ignore = "slow"]
fn every_planted_bug_is_caught_by_the_default_profile_and_by_a_narrower_one() {
    let file = path("tests/fuzzer/hunts/caught.txt");
    let known = fs::read_to_string(&file).expect("the known seeds");
    let (default, mut caught) = (shipped("default"), String::new());
    for bug in Bug::ALL {
        let name = format!("{bug:?} ");
        let seeds = known.lines().find_map(|line| line.strip_prefix(&name)).unwrap_or_default();
        let mut seeds = seeds.split(' ').map_while(|seed| seed.parse().ok());
        let by_default = failing_seed(&default, bug, seeds.next(), 5_000);
        let by_narrower = failing_seed(&planted(bug), bug, seeds.next(), 1_000);
        writeln!(caught, "{name}{by_default} {by_narrower}").expect("text");
    }
    if std::env::var_os("UPDATE").is_some() {
        fs::write(&file, caught).expect("written");
    }
}

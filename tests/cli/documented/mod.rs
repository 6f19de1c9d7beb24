//! The flags and JSON keys that the user docs show still exist.
//!
//! Users' scripts rely on them, so an entry leaves the lists beside this file only with an upgrade step in
//! the changelog.

use super::released::Release;
use super::{exits, squall, stderr, stdout};
use serde_json::Value;

/// The commands of `keys.txt` read the files of this release. It must be of another version, for `made_by`.
const INPUTS: &str = "0.1.21";

fn entries(list: &str) -> impl Iterator<Item = &str> {
    list.lines().filter(|line| !line.starts_with('#'))
}

fn is_accepted(arguments: &str) -> bool {
    let error = stderr(&squall(arguments.split(' ').chain(["--help"])));
    let refusals = ["unrecognized subcommand", "unexpected argument", "invalid value"];
    !refusals.iter().any(|refusal| error.contains(refusal))
}

#[test]
#[ignore = "slow"]
fn every_command_and_flag_is_accepted() {
    for unknown in ["walk", "run --sead", "run -z", "study --form=pdf"] {
        assert!(!is_accepted(unknown), "{unknown}");
    }

    let mut all = Vec::new();
    for line in entries(include_str!("flags.txt")) {
        let mut words = line.split(' ');
        let command = words.next().expect("a command");
        all.push(command.to_owned());
        all.extend(words.map(|flag| format!("{command} {flag}")));
    }
    assert!(all.len() > 200);

    all.retain(|arguments| !is_accepted(arguments));
    assert!(all.is_empty(), "documented, but not accepted: {all:#?}");
}

/// The JSON that a command in `keys.txt` stands for.
fn document(inputs: &Release, line: &str) -> Value {
    let text = if let Some((command, file)) = line.split_once(" -> ") {
        inputs.squall(command);
        inputs.read(file)
    } else if let Some(command) = line.strip_prefix("! ") {
        let output = inputs.squall(command);
        exits(&output, 2);
        stdout(&output)
    } else {
        return inputs.json(line);
    };
    serde_json::from_str(&text).expect("JSON")
}

/// The values at a place such as `.runs[].service`, where `[]` stands for all items of a list.
fn values_at<'a>(document: &'a Value, place: &str) -> Vec<&'a Value> {
    let mut values = vec![document];
    for step in place.split('.').filter(|step| !step.is_empty()) {
        let inner = values.into_iter().filter_map(|value| value.get(step.trim_end_matches("[]")));
        values = match step.ends_with("[]") {
            true => inner.filter_map(Value::as_array).flatten().collect(),
            false => inner.collect(),
        };
    }
    values
}

#[test]
#[ignore = "slow"]
fn every_json_key_is_written() {
    let inputs = Release::named(INPUTS);
    let (mut command, mut json) = ("", Value::Null);
    let mut lost = Vec::new();

    for line in entries(include_str!("keys.txt")) {
        let Some((place, keys)) = line.strip_prefix("  ").and_then(|line| line.split_once(' ')) else {
            (command, json) = (line, document(&inputs, line));
            continue;
        };

        let objects = values_at(&json, place);
        let missing = keys.split(' ').filter(|key| objects.iter().all(|object| object.get(key).is_none()));
        lost.extend(missing.map(|key| format!("squall {command}: {place} {key}")));
    }
    assert!(lost.is_empty(), "documented, but not written: {lost:#?}");
}

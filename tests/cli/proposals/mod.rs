//! Which remedies are proposed for which trouble. Their order and their effects are tested elsewhere.

mod clients;
mod nodes;

use super::{exits, squall, stdout, written};
use serde_json::Value;

/// The JSON of `explain` for a scenario with these fields. Each remedy is tested with `trials` seeds.
fn explained(fields: &str, trials: u32) -> Value {
    let (_folder, file) = written(format!(r#"(format: 1, name: "trouble", {fields})"#));
    let output = squall(["explain", &file, "--trials", &trials.to_string(), "--json"]);
    exits(&output, 0);
    serde_json::from_str(&stdout(&output)).expect("JSON")
}

/// Whether a remedy with these words in its name helps.
fn helps(answer: &Value, words: &str) -> bool {
    let remedies = answer["help"]["helps"].as_array().expect("a list");
    remedies.iter().any(|remedy| remedy["with"].as_str().expect("a name").contains(words))
}

/// Whether a remedy with these words in its name was tried, with any result.
fn was_tried(answer: &Value, words: &str) -> bool {
    answer["help"].to_string().contains(words)
}

/// Whether the reason of any story has these words.
fn is_reason(answer: &Value, words: &str) -> bool {
    let stories = answer["stories"].as_array().expect("a list");
    stories.iter().any(|story| story["why"].as_str().is_some_and(|why| why.contains(words)))
}

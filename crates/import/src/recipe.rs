//! Gives a recipe the settings of a real cluster.
//!
//! The recipe is edited as text, so that its comments and its layout stay. Only recipes that come with Squall
//! are taken, and a test adapts each of them.

use squall_core::time::Duration;
use squall_language::scenario::shipped::{self, Shipped};

/// The minimum election timeout for which recipes are written, which is the default of etcd.
const USUAL_TIMEOUT: Duration = Duration::from_secs(1);

/// The fields with the times of the faults. Latencies and flushes don't depend on any timer.
const FAULT_TIMES: [&str; 4] = ["duration", "at", "after", "for"];

/// The fields with the times of the clients and the expectations.
const GOAL_TIMES: [&str; 5] = ["start", "timeout", "bound", "at_least", "at_most"];

/// By how much the times of a recipe are multiplied. They are never shortened, since round trips and
/// snapshots get no faster with shorter timers.
#[derive(Clone, Copy)]
pub(super) struct Stretch {
    /// For the clients and the expectations. It depends on the system alone.
    pub(super) goal: f64,
    /// For the faults, which have to leave time for elections.
    pub(super) faults: f64,
}

/// A scenario that rehearses an operation.
#[derive(Clone, Copy, Debug)]
pub struct Recipe {
    pub name: &'static str,
    text: &'static str,
}

impl Recipe {
    /// All that come with Squall.
    pub fn all() -> impl Iterator<Item = Self> {
        let is_recipe = |file: &Shipped| file.full_name().starts_with("recipes/");
        shipped::all().into_iter().filter(is_recipe).map(|it| Self { name: it.name(), text: it.text })
    }

    /// The number of voters that its faults are written for.
    pub(super) fn voters(&self) -> u64 {
        self.cluster_field("voters").and_then(|voters| voters.parse().ok()).expect("a recipe has voters")
    }

    pub(super) fn has_disk_faults(&self) -> bool {
        ["SlowDisk(", "DiskStall("].iter().any(|action| self.text.contains(action))
    }

    /// The fields of `cluster` that its faults depend on, apart from the voters and `raft`.
    pub(super) fn roles(&self) -> impl Iterator<Item = String> {
        let field = |name| Some(format!("{name}: {}", self.cluster_field(name)?));
        ["spares", "first_leader"].into_iter().filter_map(field)
    }

    /// The fields of `raft` that its faults depend on.
    pub(super) fn options(&self) -> Vec<&'static str> {
        let raft = self.cluster_field("raft");
        raft.map_or(Vec::new(), |raft| raft.trim_matches(['(', ')']).split(", ").collect())
    }

    /// The recipe without its first comment, with other fields in `cluster`, and with further `faults` before
    /// its own. Its load shrinks as much as its goal is stretched.
    pub(super) fn adapted(&self, cluster: &str, faults: &str, stretch: Stretch) -> String {
        let scenario = &self.text[self.text.find("(\n").expect("a scenario")..];
        let mut text = scenario.to_owned();
        let of_faults = FAULT_TIMES.map(|field| (field, stretch.faults));
        for (field, factor) in of_faults.into_iter().chain(GOAL_TIMES.map(|field| (field, stretch.goal))) {
            text = with_values(&text, field, |value| {
                let time: Duration =
                    value.trim_matches('"').parse().ok().filter(|_| value.starts_with('"'))?;
                let millis = (time.nanos() as f64 * factor / 1e6).round() as u64;
                Some(format!("\"{}\"", Duration::from_millis(millis)))
            });
        }
        text = with_values(&text, "rate", |rate| {
            Some((rate.parse::<f64>().ok()? / stretch.goal).ceil().to_string())
        });

        // The transport comes first in the recipe's own `network`, or else in a new one.
        let has_network = split_at_value(&text, "network").is_some();
        text = with_values(&text, "network", |own| {
            let first =
                if own.starts_with("(\n") { "(\n        transport: Tcp," } else { "(transport: Tcp, " };
            Some(own.replacen('(', first, 1))
        });
        let network = if has_network { "" } else { ",\n    network: (transport: Tcp)" };

        text = with_values(&text, "cluster", |_| Some(format!("(\n{cluster}    ){network}")));
        with_values(&text, "faults", |own| Some(own.replacen('[', &format!("[{faults}"), 1)))
    }

    fn cluster_field(&self, name: &str) -> Option<&'static str> {
        let (_, cluster) = split_at_value(self.text, "cluster")?;
        split_at_value(value_at(cluster), name).map(|(_, rest)| value_at(rest))
    }
}

impl Stretch {
    /// Takes the minimum election timeouts of the system's defaults and of the imported settings.
    pub(super) fn new(default: Duration, imported: Duration) -> Self {
        let factor =
            |timeout: Duration| timeout.max(USUAL_TIMEOUT).nanos() as f64 / USUAL_TIMEOUT.nanos() as f64;
        Self { goal: factor(default), faults: factor(default.max(imported)) }
    }
}

/// The text in which each value of a field is replaced, unless `new` returns none for it.
fn with_values(text: &str, field: &str, new: impl Fn(&str) -> Option<String>) -> String {
    let (mut edited, mut rest) = (String::new(), text);
    while let Some((before, after)) = split_at_value(rest, field) {
        let value = value_at(after);
        edited += before;
        edited += new(value).as_deref().unwrap_or(value);
        rest = &after[value.len()..];
    }
    edited + rest
}

/// Splits a text before the first value of a field.
fn split_at_value<'t>(text: &'t str, field: &str) -> Option<(&'t str, &'t str)> {
    let key = format!("{field}: ");
    let (place, _) = text.match_indices(&key).find(|(place, _)| text[..*place].ends_with([' ', '(']))?;
    Some(text.split_at(place + key.len()))
}

/// The value at the beginning of a text: all up to the first comma or bracket that is not its own.
fn value_at(text: &str) -> &str {
    let mut depth = 0;
    for (place, character) in text.char_indices() {
        match character {
            ',' | ')' | ']' if depth == 0 => return &text[..place],
            '(' | '[' => depth += 1,
            ')' | ']' => depth -= 1,
            _ => {}
        }
    }
    text
}

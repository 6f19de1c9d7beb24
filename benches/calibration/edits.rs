//! Draws the edits that people make to a scenario without making its cluster worse.

use squall_core::plan::Plan;
use squall_core::rng::{Distribution, Rate};
use squall_core::rng::{Stream, below};
use squall_core::time::Duration;
use squall_language::scenario;

/// An edit of a text. It returns that text if it does not apply.
type Edit = (&'static str, fn(&str, &mut Stream) -> String);

/// These edits leave the cluster as it is, or ask less of it.
pub(crate) const ORDINARY: [Edit; 5] = [
    ("renamed", renamed),
    ("renumbered", renumbered),
    ("reordered", reordered),
    ("lighter load", with_lighter_load),
    ("looser goal", with_looser_goal),
];

pub(crate) const BETTER_HARDWARE: Edit = ("better hardware", with_better_hardware);

/// The words before the numbers of nodes, or before lists of them.
const NODE_FIELDS: [&str; 8] =
    ["node: ", "nodes: ", "beside: ", "first_leader: ", "from: ", "to: ", "own_links: ", "voters: ["];

/// The text with one or two of these edits, and their names. It differs from the original.
pub(crate) fn edited(text: &str, edits: &[Edit], number: u64) -> (String, Vec<&'static str>) {
    let mut stream = Stream::new(number, "edits", 0, 0);
    let (mut text, mut names, count) = (text.to_owned(), Vec::new(), 1 + index(&mut stream, 2));
    for _ in 0..100 {
        let (name, edit) = edits[index(&mut stream, edits.len())];
        let changed = edit(&text, &mut stream);
        if names.len() < count && !names.contains(&name) && changed != text {
            assert!(scenario::read(&changed).is_ok(), "{name}: {changed}");
            names.push(name);
            text = changed;
        }
    }
    assert!(!names.is_empty(), "every load can be lighter");
    (text, names)
}

fn index(stream: &mut Stream, count: usize) -> usize {
    below(stream.word(), count as u64) as usize
}

/// Gives each group and site another name, often that of its neighbour.
fn renamed(text: &str, _: &mut Stream) -> String {
    let names = text.split("(name: ").skip(1).chain(text.split(", name: ").skip(1));
    let mut names = Vec::from_iter(names.filter_map(|rest| rest.split('"').nth(1)));
    names.retain(|name| *name != read(text).name);
    names.push("other");

    let words = text
        .split('"')
        .map(|word| names.iter().position(|name| *name == word).map_or(word, |place| names[place + 1]));
    Vec::from_iter(words).join("\"")
}

/// Moves the numbers of the voters round, wherever the text has one.
fn renumbered(text: &str, stream: &mut Stream) -> String {
    let cluster = read(text).cluster;
    let (voters, shift) = (cluster.voters, 1 + index(stream, cluster.voters.max(2) as usize - 1) as u32);
    if !cluster.priorities.is_empty() || !cluster.drifts_ppm.is_empty() {
        return text.into();
    }

    let (mut result, mut is_node) = (String::new(), false);
    for letter in text.chars() {
        is_node = NODE_FIELDS.iter().any(|field| result.ends_with(field)) || is_node;
        is_node &= letter.is_ascii_digit() || "[, ".contains(letter);
        match letter.to_digit(10).filter(|node| is_node && (1..=voters).contains(node)) {
            Some(node) => result += &((node - 1 + shift) % voters + 1).to_string(),
            None => result.push(letter),
        }
    }
    result
}

/// Reverses the lists of sites and of groups.
fn reordered(text: &str, _: &mut Stream) -> String {
    let mut text = text.to_owned();
    for list in ["sites: [", "groups: ["] {
        let Some(start) = text.find(list).map(|place| place + list.len()) else { continue };
        let (mut items, mut depth, mut from, mut end) = (Vec::new(), 0, start, start);
        for (place, letter) in text[start..].char_indices().map(|(place, letter)| (start + place, letter)) {
            match (letter, depth) {
                ('(', 0) => (from, depth) = (place, 1),
                (')', 1) => {
                    items.push(&text[from..=place]);
                    (end, depth) = (place + 1, 0);
                }
                ('(', _) => depth += 1,
                (')', _) => depth -= 1,
                (']', 0) => break,
                _ => {}
            }
        }
        if items.len() > 1 {
            items.reverse();
            let reversed = items.join(",");
            text.replace_range(start..end, &reversed);
        }
    }
    text
}

fn with_lighter_load(text: &str, stream: &mut Stream) -> String {
    let share = [0.85, 0.7, 0.5][index(stream, 3)];
    scaled(&scaled(text, "OpenLoop(rate: ", share), "think: \"", 1.0 / share)
}

fn with_looser_goal(text: &str, stream: &mut Stream) -> String {
    let factor = [1.1, 1.5, 2.0][index(stream, 3)];
    scaled(&scaled(text, "at_most: \"", factor), "at_least: 0.", 0.99)
}

/// Multiplies each whole number that follows these words.
fn scaled(text: &str, words: &str, factor: f64) -> String {
    let mut parts = text.split(words);
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (digits, rest) = part.split_at(part.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(0));
        let number: f64 = digits.parse().expect("a number");
        result += &format!("{words}{}{rest}", (number * factor).round().max(1.0));
    }
    result
}

fn with_better_hardware(text: &str, stream: &mut Stream) -> String {
    let improvements: [fn(&mut Plan); 5] = [
        |plan| {
            plan.cluster.cpu.cost_per_frame =
                Duration::from_nanos(plan.cluster.cpu.cost_per_frame.nanos() / 2)
        },
        |plan| plan.network.clients.loss = Rate::default(),
        |plan| plan.cluster.disk.flush = Distribution::Constant(plan.cluster.disk.flush.min()),
        |plan| plan.network.default.loss = Rate::default(),
        |plan| plan.network.default.latency = Distribution::Constant(plan.network.default.latency.min()),
    ];
    let plan = read(text);
    let mut better = plan.clone();
    improvements[index(stream, improvements.len())](&mut better);
    scenario::patched(text, &plan, &better).unwrap_or_else(|| text.into())
}

fn read(text: &str) -> Plan {
    scenario::read(text).expect("a valid scenario").0
}

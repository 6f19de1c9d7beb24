//! Varies the examples of the schema. An example has the right form and a sensible size, so values for any
//! field can be drawn without knowing what it means.

use squall_core::rng::{Stream, below};

/// Whole numbers up to this one are likely to name or count nodes.
const MOST_NODES: u64 = 5;

/// The factors for times, in percent. Most shorten them, since the examples are made for runs of a minute.
const TIME_PERCENTS: [u64; 8] = [2, 5, 10, 20, 30, 50, 100, 300];

/// The example with other numbers and times. All its times change by one factor, and so keep their order.
pub(super) fn varied(example: &str, stream: &mut Stream) -> String {
    let percent = TIME_PERCENTS[below(stream.word(), TIME_PERCENTS.len() as u64) as usize];
    let is_in_word = |letter: char| letter.is_alphanumeric() || "._".contains(letter);

    let mut text = String::new();
    for piece in example.split_inclusive(|letter| !is_in_word(letter)) {
        let word = piece.trim_end_matches(|letter| !is_in_word(letter));
        text += &varied_word(word, percent, stream);
        text += &piece[word.len()..];
    }
    text
}

fn varied_word(word: &str, time_percent: u64, stream: &mut Stream) -> String {
    let mut draw = |limit| below(stream.word(), limit);
    if let Some(micros) = microseconds(word) {
        return format!("{}us", micros * time_percent / 100);
    }

    match (word.parse::<u64>(), word.parse::<f64>()) {
        (Ok(0..=MOST_NODES), _) if draw(2) == 0 => word.to_owned(),
        (Ok(0..=MOST_NODES), _) => (1 + draw(MOST_NODES)).to_string(),
        // Each magnitude is equally likely, so that short runs reach limits.
        (Ok(whole), _) => ((2 * whole) >> draw(u64::from(whole.ilog2()) + 2)).to_string(),
        (_, Ok(..=1.0)) => ["0.01", "0.05", "0.2", "0.5"][draw(4) as usize].to_owned(),
        _ => word.to_owned(),
    }
}

/// The length of a time such as `150ms`; `None` for any other word.
fn microseconds(word: &str) -> Option<u64> {
    let mut units = [("us", 1), ("ms", 1_000), ("s", 1_000_000)].into_iter();
    units.find_map(|(unit, micros)| Some(word.strip_suffix(unit)?.parse::<u64>().ok()? * micros))
}

//! Measures how many harmful settings the gate fails, and how many harmless changes.

use crate::edits::{BETTER_HARDWARE, ORDINARY, edited};
use crate::mutations::{HARMLESS, MUTATIONS, gate};
use crate::scenarios::draw;
use serde_json::Value;

#[derive(Debug, Default)]
struct Harms {
    unproved: u64,
    proved: u64,
    caught: u64,
    shown_as_improvement: u64,
}

/// Tries `count` mutations, going round the list. Each time round, a setting meets another cluster first.
/// `with_edits` takes only every third, and adds a harmless edit to each.
pub(crate) fn measure_harms(first: u64, count: u64, with_edits: bool) {
    let mut totals = Harms::default();
    for number in (first..first + count).step_by(if with_edits { 3 } else { 1 }) {
        let (lap, place) = (number as usize / MUTATIONS.len(), number as usize % MUTATIONS.len());
        let mutation = MUTATIONS[place];
        let Some(mut harm) = mutation.proved(lap + place) else {
            totals.unproved += 1;
            println!("{number} unproved: {}", mutation.setting);
            continue;
        };

        if with_edits {
            let (text, edits) = edited(&harm.texts[1], &ORDINARY, number);
            (harm.texts[1], harm.proof) = (text, format!("{}; {edits:?}", harm.proof));
        }

        let (code, difference) = gate(&harm.texts, number);
        let is_caught = code == 1 || code == 3;
        totals.proved += 1;
        totals.caught += u64::from(is_caught);
        println!("{number} exit code {code}: {} ({})", mutation.setting, harm.proof);
        if !is_caught {
            let gains = ruled(&difference, "better");
            totals.shown_as_improvement += u64::from(code == 0 && !gains.is_empty());
            println!("  missed, with the gains {gains:?}\n  {}", harm.texts.join("\n  "));
        }
    }

    let harmless: usize = HARMLESS.iter().map(|(_, settings)| settings.len()).sum();
    println!("{totals:?}, and {harmless} settings without a harmful value");
    assert!(totals.caught * 10 >= totals.proved * 9 && totals.shown_as_improvement == 0);
}

/// Tries drawn scenarios against their own baselines, each after one or two harmless edits.
pub(crate) fn measure_false_alarms(first: u64, count: u64) {
    let mut failed = 0;
    for number in first..first + count {
        let text = with_named_parts(&draw(number).text, number);
        let (after, edits) = edited(&text, &[&ORDINARY[..], &[BETTER_HARDWARE]].concat(), number);
        let texts = [text, after];
        let (code, difference) = gate(&texts, number);
        println!("{number} exit code {code}: {edits:?}");
        if code != 0 {
            failed += 1;
            println!("  {:?}\n{}", ruled(&difference, "worse"), texts.join("\n"));
        }
    }
    println!("{failed} of {count} failed");
    assert!(failed * 50 <= count);
}

/// Each row with this ruling, and its figures.
fn ruled(difference: &Value, ruling: &str) -> Vec<String> {
    let changes = difference["changes"].as_array().into_iter().flatten();
    let ruled = changes.filter(|change| change["ruling"] == ruling);
    ruled.map(|change| format!("{} {}", change["new"]["name"], change["reasons"]).replace('"', "")).collect()
}

/// Gives most scenarios something that has a name or a number: a second group, a goal for a group, or a first
/// leader.
fn with_named_parts(text: &str, number: u64) -> String {
    let mut text = text.to_owned();
    if number.is_multiple_of(2) {
        text = text.replace(" voters: ", " first_leader: 1, voters: ");
    }
    if text.contains("groups") && !text.contains("count: 1,") {
        text = text
            .replace("groups: [(", r#"groups: [(name: "jobs", count: 1), (count: 1, "#)
            .replace("Downtime(", r#"Downtime(clients: "app", "#);
    }
    text
}

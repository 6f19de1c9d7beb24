//! Which of the possible names was meant by one that doesn't exist.

use super::nearest::all_nearest;
use super::wrong_content::ELSEWHERE;

/// The longest list of names, in characters, that a help shows in full.
const LONGEST_LIST: usize = 240;

/// How many names of a longer list are shown.
const MOST_NAMED: usize = 6;

/// The shortest word that makes two names alike, in characters.
const SHORTEST_WORD: usize = 4;

/// The fields that say which nodes a fault hits; each fault has one of them.
const WHOM: &[&str] = &["links", "isolate", "nodes", "target", "to", "old"];

/// Other words for the fields of faults, and the fields that may be meant by them.
const IN_FAULTS: &[(&[&str], &[&str])] = &[
    (&["links", "link", "isolate", "nodes", "node", "target", "targets", "to", "on", "whom", "who"], WHOM),
    (&["by", "offset"], &["ahead", "back", "ppm", "factor", "new"]),
    (&["forward"], &["ahead"]),
    (&["backward", "backwards", "behind"], &["back"]),
    (&["times", "slowdown"], &["factor"]),
    (&["probability", "chance", "share", "percent"], &["rate"]),
    (&["with"], &["new"]),
];

/// The names that `found` was most likely meant to be, perhaps among the fields of a fault; none if none is
/// close.
pub(super) fn meant<'a>(found: &str, expected: &[&'a str], is_of_fault: bool) -> Vec<&'a str> {
    let known = |here: &&str| expected.iter().copied().find(|name| name == here);
    let elsewhere = ELSEWHERE.iter().filter(|(word, _)| word.eq_ignore_ascii_case(found));
    let names: Vec<&str> = elsewhere.filter_map(|(_, here)| known(here)).collect();
    if !names.is_empty() {
        return names;
    }
    let nearest = all_nearest(found, expected);
    if !nearest.is_empty() {
        return nearest;
    }
    let row = IN_FAULTS.iter().find(|(words, _)| is_of_fault && words.contains(&found));
    row.map_or(Vec::new(), |(_, names)| names.iter().filter_map(known).collect())
}

/// How to give single nodes their own value of this field or struct, if they can have one.
pub(super) fn for_single_nodes(field: &str) -> Option<String> {
    let example = match field {
        "raft" | "election_timeout" => r#"election_timeout: ("3s", "4s")"#,
        "heartbeat" => r#"heartbeat: "100ms""#,
        "disk" | "flush" => r#"disk: (flush: Constant("100ms"))"#,
        "host" | "cost_per_frame" => r#"host: (cost_per_frame: "1ms")"#,
        _ => return None,
    };
    Some(format!("single nodes differ in `cluster`, for example `nodes: [(node: 1, {example})]`"))
}

/// Which names are possible where `found` stands; of many the most likely ones. Those that were `meant` come
/// first.
pub(super) fn candidates(found: &str, expected: &[&str], meant: &[&str]) -> String {
    let all = quoted(expected, ", ");
    let is_long = all.chars().count() > LONGEST_LIST;
    let rest = match is_long {
        true => "`squall list --vocabulary` prints all".to_string(),
        false => format!("There are {all}"),
    };
    match meant {
        _ if expected.len() == 1 => format!("the only one is {all}"),
        [] if is_long => format!("there are {}, ..; {rest}", quoted(&alike(found, expected), ", ")),
        [] => format!("there are {all}"),
        names => format!("did you mean {}? {rest}", quoted(names, " or ")),
    }
}

fn quoted(names: &[&str], between: &str) -> String {
    let quoted: Vec<String> = names.iter().map(|name| format!("`{name}`")).collect();
    quoted.join(between)
}

/// The first few names that share a word with `found`, or the first few of all.
fn alike<'a>(found: &str, expected: &[&'a str]) -> Vec<&'a str> {
    let wanted = words(found);
    let is_alike = |name: &&str| {
        let same = |a: &String, b: &String| a.starts_with(b.as_str()) || b.starts_with(a.as_str());
        words(name).iter().any(|word| wanted.iter().any(|other| same(word, other)))
    };
    let alike: Vec<&str> = expected.iter().copied().filter(is_alike).take(MOST_NAMED).collect();
    if alike.is_empty() { expected.iter().copied().take(MOST_NAMED).collect() } else { alike }
}

/// The longer words in a name like `InboxFull`, in small letters.
fn words(name: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    for letter in name.chars().take(64) {
        match words.last_mut() {
            Some(word) if !letter.is_uppercase() => word.push(letter),
            _ => words.push(letter.to_lowercase().collect()),
        }
    }
    words.retain(|word| word.chars().count() >= SHORTEST_WORD);
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_fault_has_its_own_field_for_whom_it_hits() {
        assert_eq!(meant("isolate", &["links", "rate"], true), ["links"]);
        assert_eq!(meant("by", &["nodes", "ahead", "back"], true), ["ahead", "back"]);
        assert!(meant("isolate", &["links", "rate"], false).is_empty());
    }

    #[test]
    fn of_a_long_list_the_names_that_share_a_word_come_first() {
        let names: Vec<String> = (0..60).map(|i| format!("Event{i}Happened")).collect();
        let mut names: Vec<&str> = names.iter().map(String::as_str).collect();
        names.push("InboxOverflowed");
        let help = candidates("InboxFull", &names, &[]);
        assert_eq!(help, "there are `InboxOverflowed`, ..; `squall list --vocabulary` prints all");
        assert!(candidates("Elephant", &names, &[]).starts_with("there are `Event0Happened`, "));
    }
}

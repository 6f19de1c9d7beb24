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

/// What people call that field.
const WORDS_FOR_WHOM: &[&str] = &[
    "links", "link", "isolate", "nodes", "node", "peer", "peers", "server", "target", "targets", "to", "on",
    "whom", "who",
];

/// Other words for the fields of faults, and the fields that may be meant by them.
const IN_FAULTS: &[(&[&str], &[&str])] = &[
    (WORDS_FOR_WHOM, WHOM),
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

/// Whether a field of this name would say which nodes a fault hits.
pub(super) fn says_whom(field: &str) -> bool {
    WORDS_FOR_WHOM.contains(&field)
}

/// How to say what people mean by a field that the struct of this name lacks.
pub(super) fn other_way(parent: &str, field: &str) -> Option<&'static str> {
    let is_of_links = ["network", "default", "between", "links"].contains(&parent);
    match field {
        "rtt" | "round_trip" | "ping" if is_of_links => Some(
            r#"write half the round trip as a link's `latency`, as in `network: (default: (latency: "35ms"))`"#,
        ),
        "jitter" if is_of_links => Some(
            r#"give a link's `latency` a range, as in `network: (default: (latency: ("30ms", "40ms")))`"#,
        ),
        "rate" | "rps" | "qps" | "load" if parent == "clients" => {
            Some("write the operations per second of all clients as `arrival: OpenLoop(rate: ..)`")
        }
        "max" | "maximum" | "max_delay" if parent == "backoff" => Some("the longest wait is called `cap`"),
        "min" | "initial" | "initial_delay" if parent == "backoff" => Some("the first wait is called `base`"),
        _ => None,
    }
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
/// first. `section` is the part of the vocabulary that has them all.
pub(super) fn candidates(found: &str, expected: &[&str], meant: &[&str], section: &str) -> String {
    let all = quoted(expected, ", ");
    let is_long = all.chars().count() > LONGEST_LIST;
    let rest = match is_long {
        true => format!("`squall list --vocabulary {section}` prints all"),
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
        let begins = |word: &str, stem: &str| stem.chars().count() >= SHORTEST_WORD && word.starts_with(stem);
        let same = |a: &str, b: &str| begins(a, b) || begins(b, a);
        words(name).iter().any(|word| wanted.iter().any(|other| same(word, other)))
    };
    let alike: Vec<&str> = expected.iter().copied().filter(is_alike).take(MOST_NAMED).collect();
    if alike.is_empty() { expected.iter().copied().take(MOST_NAMED).collect() } else { alike }
}

/// The words in a name like `InboxFull` or `circuit_breaker`, in small letters.
pub(super) fn words(name: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    let mut previous = ' ';
    for letter in name.chars().take(64) {
        let begins_word = !previous.is_alphanumeric() || letter.is_uppercase() && !previous.is_uppercase();
        previous = letter;
        match words.last_mut() {
            _ if !letter.is_alphanumeric() => {}
            Some(word) if !begins_word => word.extend(letter.to_lowercase()),
            _ => words.push(letter.to_lowercase().collect()),
        }
    }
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
        let help = candidates("InboxFull", &names, &[], "Event");
        assert_eq!(help, "there are `InboxOverflowed`, ..; `squall list --vocabulary Event` prints all");
        assert!(candidates("Elephant", &names, &[], "Event").starts_with("there are `Event0Happened`, "));
    }
}

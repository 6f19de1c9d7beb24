//! Explains the terms that occur in the settings of a report.

use squall_experiment::Tested;
use squall_language::scenario::vocabulary::vocabulary;

/// The sections of the scenario language whose names occur in faults, and those of goals.
const SECTIONS: [(&str, &[&str]); 2] =
    [("faults", &["Action", "Target"]), ("goal", &["Expectation", "Event", "Moment"])];

/// Names that explain themselves.
const PLAIN: [&str; 4] = ["Node", "Nodes", "All", "At"];

/// Words of the other settings, with their meanings.
const WORDS: [(&str, &str); 14] = [
    ("pre-vote", "a node becomes a candidate only if it would win"),
    ("check-quorum", "a leader steps down if it hears from no majority"),
    ("sticky", "a node that has just heard from its leader ignores requests for its vote"),
    ("announced commits", "a leader tells its followers at once what it has committed"),
    ("refused connections", "calls to a node that is down fail at once, and don't time out"),
    ("a frame", "the processor time for each message. The next number is how many messages an inbox holds"),
    ("learner limit", "how many non-voting members may be added"),
    ("snapshot transfer", "the time to send one whole snapshot"),
    ("serial calls", "a leader serves one follower at a time, and waits for its answer or the RPC timeout"),
    (
        "retries for an operation",
        "a retry budget. Each operation earns that share of a retry, up to the number at once",
    ),
    ("cas", "compare-and-set"),
    ("and that wait", "a client also backs off before it asks the next node"),
    ("sessions", "clients number their operations, so that a retried one takes effect only once"),
    (
        "breakers",
        "a circuit breaker opens and stops calls to a failing peer. After a pause, trial calls have to succeed",
    ),
];

/// A line for each term in these settings.
pub(super) fn legend(settings: &Tested) -> Vec<String> {
    let mut legend = Vec::new();
    for (name, lines) in settings {
        let text = lines.join(" ");
        let Some((_, sections)) = SECTIONS.iter().find(|(setting, _)| setting == name) else {
            let used = WORDS.iter().filter(|(word, _)| has_word(name, word) || has_word(&text, word));
            legend.extend(used.map(|(word, meaning)| format!("{word}: {meaning}.")));
            continue;
        };

        // The reference's first sentence says what a name means. The others say how to write it.
        let entries = vocabulary().filter(|it| sections.contains(&it.name)).flat_map(|it| it.entries);
        let is_used = |name: &str| !PLAIN.contains(&name) && has_word(&text, name);
        for entry in entries.filter(|entry| is_used(entry.name)) {
            let meaning = entry.about.split(". ").next().unwrap_or_default().trim_end_matches('.');
            legend.push(format!("`{}` in the {name}: {meaning}.", entry.name));
        }
    }
    legend
}

fn has_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + word.len()..].starts_with(char::is_alphanumeric)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_terms_that_occur_are_explained() {
        let settings = vec![
            ("switches", vec!["sticky, broadcasts".into()]),
            ("faults", vec!["(do: Crash(Follower(1)))".into()]),
            ("goal", vec!["LeaderChanges(at_most: 0)".into()]),
        ];
        let legend = legend(&settings);
        let terms = Vec::from_iter(legend.iter().filter_map(|line| line.split([':', ' ']).next()));
        assert_eq!(terms, ["sticky", "`Follower`", "`Crash`", "`LeaderChanges`"]);
        assert!(legend[1].contains("The k-th voter"), "{}", legend[1]);
    }
}

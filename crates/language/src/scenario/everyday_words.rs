//! What people call the common failures and defences, and how the language writes each.
//!
//! These words are no part of the language, because most of them can mean several things. An error shows the
//! choices instead.

use super::suggest::words;
use super::vocabulary::Language;

/// Words that don't change which failure or defence a name means: `NetworkPartition`, `enable_checksums`.
const FILLERS: &str = "network net link links node nodes peer peers server process leader follower client \
    clients message messages msg packet packets payload data request requests rpc cpu traffic \
    enable enabled use with policy config";

/// A shorter word has to be spelt right, since too many others are near to it.
const SHORTEST_MISSPELT: usize = 8;

/// A failure, and the faults that bring it about.
pub(super) struct Failure {
    /// Its names in small letters, without fillers.
    names: &'static str,
    pub(super) faults: &'static [Fault],
    /// What else the author of a scenario has to know.
    note: Option<&'static str>,
    /// The folder of the scenarios that show it.
    folder: &'static str,
}

/// An example of a fault.
pub(super) struct Fault {
    pub(super) name: &'static str,
    /// The first value says whom the fault hits, and contains [`USUAL_TARGET`].
    pub(super) values: &'static [&'static str],
    effect: &'static str,
}

/// Whom the examples hit, unless the user has named somebody.
pub(super) const USUAL_TARGET: &str = "Leader";

const FAILURES: [Failure; 4] = [
    Failure {
        names: "partition partitioned split netsplit splitbrain isolate isolated isolation disconnect \
            disconnected unreachable cut cutoff sever unplug blackhole",
        faults: &[Fault { name: "Partition", values: &["groups: [[Leader], [Rest]]"], effect: "cuts links" }],
        note: None,
        folder: "partition",
    },
    Failure {
        names: "unresponsive unresponsiveness nonresponsive notresponding stopresponding noresponse noreply \
            noanswer freeze frozen hang hung hanging stuck stall stalled silent silence timeout sleep pause \
            paused zombie",
        faults: &[
            Fault { name: "Pause", values: &["Leader"], effect: "stops the process, and messages pile up" },
            Fault { name: "Hang", values: &["Leader"], effect: "stops all work but heartbeats" },
            Fault { name: "Deaf", values: &["Leader"], effect: "drops all messages to the node" },
            Fault { name: "Mute", values: &["Leader"], effect: "drops all messages from the node" },
        ],
        note: None,
        folder: "unresponsive",
    },
    Failure {
        names: "overload overloaded overwhelm load highload heavyload loadspike spike burst surge stress \
            saturate saturation busy flood flooding dos ddos thunderingherd",
        faults: &[
            Fault {
                name: "Flood",
                values: &["target: Leader", "rate: 20000"],
                effect: "adds writes each second",
            },
            Fault {
                name: "Slow",
                values: &["target: Leader", "factor: 20"],
                effect: "makes messages cost more",
            },
        ],
        note: Some(r#"both need a cost in `cluster`: `host: (cost_per_frame: "100us")`"#),
        folder: "overload",
    },
    Failure {
        names: "corruption corrupt corrupted bitflip bitflips flipbits biterror garble garbled garbage mangle \
            mangled tamper malformed damage damaged",
        faults: &[Fault {
            name: "Corrupt",
            values: &["links: Leader", "rate: 0.01", "kind: BitFlip(1, 8)"],
            effect: "damages messages",
        }],
        note: Some("to damage a disk instead, write `Rot(Follower(1))`"),
        folder: "corruption",
    },
];

/// A defence, and the settings that turn it on.
pub(super) struct Defence {
    /// Its names in small letters, without fillers.
    names: &'static str,
    /// The purpose of each setting, the field of a scenario that holds it, and an example.
    settings: &'static [(&'static str, &'static str, &'static str)],
    /// The field whose description says more.
    pub(super) field: &'static str,
}

const DEFENCES: [Defence; 7] = [
    Defence {
        names: "breaker breakers circuitbreaker circuitbreaking circuit",
        settings: &[
            (
                "for a leader's calls to followers",
                "cluster",
                r#"rpc: (breaker: (window: 20, cool_down: "1s"))"#,
            ),
            ("for the calls of clients", "clients", r#"breaker: (window: 20, cool_down: "1s")"#),
        ],
        field: "breaker",
    },
    Defence {
        names: "backoff exponentialbackoff retrybackoff retrydelay",
        settings: &[
            ("for clients that are refused", "clients", r#"backoff: (base: "50ms", cap: "2s")"#),
            (
                "also for clients that get no answer",
                "clients",
                "retry_after: \"150ms\", sessions: true,\nbackoff: (after_silence: true)",
            ),
            ("for nodes that reconnect", "cluster", r#"rpc: (reconnect_backoff: ("100ms", "2s"))"#),
        ],
        field: "backoff",
    },
    Defence {
        names: "retry retries maxretries maxattempts retrylimit retrybudget",
        settings: &[
            ("to retry when no answer comes", "clients", r#"retry_after: "150ms", sessions: true"#),
            ("to limit retries", "clients", "backoff: (attempts: 4, budget: (ratio: 0.1))"),
        ],
        field: "backoff",
    },
    Defence {
        names: "integrity integritycheck checksum verifychecksum crc crc32 crc32c validation validate verify \
            verification hmac mac signature authentication",
        settings: &[
            ("for a checksum, which is the default", "cluster", "integrity: Crc32c"),
            ("to reject forged messages too", "cluster", r#"integrity: Keyed, secret: "storm""#),
            ("for no check", "cluster", "integrity: Unchecked"),
        ],
        field: "integrity",
    },
    Defence {
        names: "loadshedding shedding shed shedload admission admissioncontrol backpressure ratelimit \
            ratelimiting throttle queuelimit queuesize maxqueue",
        settings: &[
            (
                "to refuse requests when the inbox is full",
                "cluster",
                r#"host: (cost_per_frame: "100us", inbox: 64, when_full: Refuse)"#,
            ),
            (
                "to refuse writes while many are uncommitted",
                "cluster",
                "raft: (max_uncommitted_bytes: 100000)",
            ),
        ],
        field: "host",
    },
    Defence {
        names: "prevote prevoting",
        settings: &[("for pre-vote", "cluster", "raft: (pre_vote: true)")],
        field: "pre_vote",
    },
    Defence {
        names: "checkquorum quorumcheck",
        settings: &[("for check-quorum", "cluster", "raft: (check_quorum: true)")],
        field: "check_quorum",
    },
];

impl Failure {
    /// The failure that a word such as `NetworkPartition` names.
    pub(super) fn named(word: &str) -> Option<&'static Self> {
        FAILURES.iter().find(|failure| is_among(word, failure.names))
    }

    /// The help that offers these texts, one for each of its faults.
    pub(super) fn help(&self, texts: &[String], language: Language) -> String {
        let opening =
            if texts.len() == 1 { "write, for example:" } else { "write, for example, one of these:" };
        let mut lines = vec![opening.to_string()];
        for (text, fault) in texts.iter().zip(self.faults) {
            lines.push(format!("  `{text}` {}", fault.effect));
        }

        // Profiles write settings in another form.
        lines.extend(self.note.filter(|_| language == Language::Scenario).map(str::to_string));
        lines.push(format!(
            "see `squall list --vocabulary {}` and `squall list {}/`",
            self.faults[0].name, self.folder
        ));
        lines.join("\n")
    }
}

impl Fault {
    /// The fault as a file has it, with these values.
    pub(super) fn with(&self, values: &[String]) -> String {
        format!("{}({})", self.name, values.join(", "))
    }
}

impl Defence {
    /// The defence that a word such as `circuit_breaker` names.
    pub(super) fn named(word: &str) -> Option<&'static Self> {
        DEFENCES.iter().find(|defence| is_among(word, defence.names))
    }

    /// The help that offers its settings for a scenario.
    pub(super) fn help(&self) -> String {
        let mut lines = Vec::new();
        for (purpose, place, example) in self.settings {
            lines.push(format!("{purpose}, write in `{place}`:"));
            lines.extend(example.lines().map(|line| format!("  `{line}`")));
        }
        lines.push(format!("see `squall list --vocabulary {}`", self.field));
        lines.join("\n")
    }

    /// The same for a command line. `as_options` converts a quoted example, given the field that holds it.
    pub(super) fn help_with(&self, as_options: impl Fn(&str, &str) -> String) -> String {
        let mut lines = Vec::new();
        for (purpose, place, example) in self.settings {
            lines.push(format!("{purpose}, write {}", as_options(&format!("`{example}`"), place)));
        }
        lines.push(format!("see `squall list --vocabulary {}`", self.field));
        lines.join("\n")
    }
}

/// Whether a word is one of these names, apart from case, fillers and a slip of the finger.
fn is_among(word: &str, names: &str) -> bool {
    let mut parts = words(word);
    parts.retain(|part| !FILLERS.split(' ').any(|filler| filler == part));
    let word = parts.concat();

    let most_slips = usize::from(word.len() >= SHORTEST_MISSPELT);
    names.split(' ').any(|name| strsim::osa_distance(&word, name) <= most_slips)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::vocabulary::look_up;
    use crate::scenario::{Problem, read, shipped};

    /// A scenario with this fault, and with one more field at the top, in `cluster` or in `clients`.
    fn scenario(action: &str, (place, field): (&str, &str)) -> String {
        let [top, cluster, clients] =
            ["", "cluster", "clients"].map(|name| if name == place { field } else { "" });
        format!(
            r#"(format: 1, name: "x", duration: "9s", cluster: (voters: 5, {cluster}), clients: (count: 1, {clients}),
                faults: [(at: "5s", for: "1s", do: {action})], {top})"#
        )
    }

    fn with_fault(action: &str) -> String {
        scenario(action, ("cluster", r#"host: (cost_per_frame: "100us")"#))
    }

    fn only_problem(text: &str) -> Problem {
        let errors = read(text).expect_err(text);
        let [problem] = errors.problems() else { panic!("{errors} in {text}") };
        problem.clone()
    }

    /// The faults that the error for this one proposes.
    fn proposed(action: &str) -> Vec<String> {
        let problem = only_problem(&with_fault(action));
        if let Some(replacement) = problem.replacement() {
            return vec![replacement.text().to_string()];
        }
        let choices = problem.help().lines().filter_map(|line| line.strip_prefix("  `")?.split('`').next());
        choices.map(str::to_string).collect()
    }

    #[test]
    fn every_name_of_a_failure_leads_to_its_faults_in_a_valid_form() {
        for failure in &FAILURES {
            for name in failure.names.split(' ') {
                for values in ["", "(Follower(1))", r#"(9000, node: 2, how: "badly")"#] {
                    let proposed = proposed(&format!("{name}{values}"));
                    assert!(!proposed.is_empty(), "{name}{values}");
                    for text in proposed {
                        let is_right = failure.faults.iter().any(|fault| text.starts_with(fault.name));
                        assert!(is_right && read(&with_fault(&text)).is_ok(), "{name}{values}: {text}");
                    }
                }
            }
            assert!(shipped::SHIPPED.get_dir(failure.folder).is_some(), "{}", failure.folder);
        }
    }

    #[test]
    fn the_proposals_keep_the_values_that_fit() {
        for (written, expected) in [
            (
                "Unresponsive(Follower(1))",
                "Pause(Follower(1)) Hang(Follower(1)) Deaf(Follower(1)) Mute(Follower(1))",
            ),
            (
                r#"FrozenNode(for: "2s", peer: n3)"#,
                "Pause(Node(3)) Hang(Node(3)) Deaf(Node(3)) Mute(Node(3))",
            ),
            (
                "Overlaod(rate: 5, node: 2)",
                "Flood(target: Node(2), rate: 5) Slow(target: Node(2), factor: 20)",
            ),
            ("OVERLOAD(10)", "Flood(target: Leader, rate: 20000) Slow(target: Leader, factor: 20)"),
            (
                "MessageCorruption(All, probability: 5%)",
                "Corrupt(links: All, rate: 0.05, kind: BitFlip(1, 8))",
            ),
            (r#"NetworkPartition(cut: ["1-2"])"#, r#"Partition(cut: ["1-2"])"#),
            ("NetSplit([1, 2], [3, 4, 5])", "Partition(groups: [[Nodes([1, 2])], [Rest]])"),
            ("SplitBrain([[Minority], [Rest]])", "Partition(groups: [[Minority], [Rest]])"),
            (r#""network partition""#, "Partition(groups: [[Leader], [Rest]])"),
            ("DiskCorruption(Leader)", "Rot(Leader)"),
            ("ClockFreeze(Leader)", ""),
        ] {
            assert_eq!(proposed(written).join(" "), expected, "{written}");
        }
    }

    #[test]
    fn every_name_of_a_defence_leads_to_valid_settings() {
        let with_field = |place, field: &str| scenario("Crash(Leader)", (place, field));
        for defence in &DEFENCES {
            for name in defence.names.split(' ') {
                for (place, prefix) in [("", ""), ("cluster", "enable_"), ("clients", "client_")] {
                    let text = with_field(place, &format!("{prefix}{name}: true"));
                    assert_eq!(only_problem(&text).help(), defence.help(), "{text}");
                }
            }

            for (_, place, example) in defence.settings {
                let warnings = read(&with_field(place, example)).map(|(_, warnings)| warnings);
                assert_eq!(warnings, Ok(Vec::new()), "{example}");
            }
            assert!(
                look_up(defence.field, 80).is_ok_and(|text| text.lines().count() < 60),
                "{}",
                defence.field
            );
        }
    }
}

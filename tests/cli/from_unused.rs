//! The safety net of `squall from`: a setting is taken or warned of, whatever text surrounds it.

use super::{exits, squall_in, stderr, stdout};
use crate::common::some_of;
use crate::fuzzer::innocents::asked_seeds;
use squall_core::rng::{Stream, below};
use std::fs;
use std::process::Output;

/// A setting: its system, its key, its ways to be written, and what a scenario has once it is taken.
struct Known(&'static str, &'static str, &'static [&'static str], &'static str);

const KNOWN: [Known; 14] = [
    Known(
        "etcd",
        "election-timeout",
        &[
            "election-timeout: 3700",
            "--election-timeout 3700",
            "ETCD_ELECTION_TIMEOUT=3700",
            "electionTimeoutMs: 3700",
            "{name: ETCD_ELECTION_TIMEOUT, value: \"3700\"}",
            "${ETCD_ELECTION_TIMEOUT:-3700}",
        ],
        "\"3.7s\"",
    ),
    Known(
        "etcd",
        "heartbeat-interval",
        &["heartbeat-interval: 170", "--heartbeat-interval=170"],
        "\"170ms\"",
    ),
    Known("etcd", "pre-vote", &["pre-vote: False", "--pre-vote=0", "ETCD_PRE_VOTE=false"], "pre_vote: false"),
    Known("etcd", "unsafe-no-fsync", &["unsafe-no-fsync: yes", "--unsafe-no-fsync"], "LoseFlush"),
    Known(
        "etcd",
        "initial-cluster",
        &[
            "initial-cluster: a=x://a,b=x://b,c=x://c,d=x://d",
            "--initial-cluster a=x://a,b=x://b,c=x://c,d=x://d",
            "ETCD_INITIAL_CLUSTER=$FOUR",
        ],
        "voters: 4",
    ),
    Known("etcd", "replicas", &["replicas: 7", "replicaCount: 7", "--replicas=7"], "voters: 7"),
    Known(
        "consul",
        "raft_multiplier",
        &["performance { raft_multiplier = 7 }", "RAFT_MULTIPLIER=7"],
        "\"7s\"",
    ),
    Known("consul", "bootstrap_expect", &["bootstrap_expect = 7", "-bootstrap-expect 7"], "voters: 7"),
    Known("consul", "read_replica", &["read_replica = true", "-read-replica=1"], "does not vote"),
    Known("consul", "zone", &["node_meta { zone = \"north\" }", "-node-meta zone:north"], "north"),
    Known("nomad", "raft_multiplier", &["{\"server\": {\"raft_multiplier\": 7}}"], "\"7s\""),
    Known("vault", "performance_multiplier", &["storage \"raft\" { performance_multiplier = 7 }"], "\"7s\""),
    Known("tikv", "raft-base-tick-interval", &["raftstore.raft-base-tick-interval = \"3s\""], "\"30s\""),
    Known("pd", "election-interval", &["election-interval = \"7s\"", "election-interval: 7s"], "\"7s\""),
];

/// Texts around a setting, each with the name of its file. `@` stands for the inner text with the indentation
/// of its line, and `%` for that text in quotes and with escapes.
const SURROUNDINGS: [(&str, &str); 22] = [
    ("a.sh", "SYSTEM agent @"),
    ("a.sh", "cat > a.conf <<EOF\n@\nEOF"),
    ("a.sh", "cat > a.yml <<-'_END_'\n@\n_END_\nsystemctl restart SYSTEM"),
    ("a.sh", "tee a.hcl <<1\n@\n1"),
    ("a.sh", "kubectl apply -f - <<EOF\nkind: Thing\nspec:\n  @\nEOF"),
    ("a.sh", "printf % >> /etc/SYSTEM.conf"),
    ("a.sh", "rm -rf /data/*\nOPTIONS+=(%)\nls */"),
    ("a.sh", "sed -i 's|^ #old$|'%'|' a.conf"),
    ("a.service", "[Service]\nExecStartPre=/bin/configure %\nExecStart=/bin/SYSTEM"),
    ("a.yml", "@"),
    ("a.yml", "config: |\n  @"),
    ("a.yml", "config: >\n  first\n  @"),
    ("a.yml", "data:\n  a.toml: %"),
    ("a.yml", "tasks:\n- lineinfile:\n    line: %"),
    ("a.yml", "services:\n  a:\n    image: SYSTEM\n    command:\n    - %"),
    ("a.yml", "x-unused: &unused\n  @\nservices:\n  a: {image: SYSTEM}"),
    ("a.yml", "kind: List\nitems:\n- kind: StatefulSet\n  spec:\n    @"),
    ("a.yml", "{{ if .tuned }}\n@\n{{ end }}"),
    ("a.json", "{\"user_data\": %}"),
    ("a.hcl", "@"),
    ("a.hcl", "task \"a\" {\n  data = <<EOT\n@\nEOT\n}"),
    ("Dockerfile", "FROM SYSTEM\nRUN configure --text %"),
];

fn from(system: &str, file: &str, text: &str) -> Output {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join(file), text).expect("written");
    squall_in(folder.path(), ["from", "--system", system, file])
}

fn warnings(output: &Output) -> String {
    Vec::from_iter(stderr(output).split_whitespace()).join(" ")
}

fn surrounded(inner: &str, surrounding: &str) -> String {
    let filled = |line: &str| {
        let indentation = &line[..line.len() - line.trim_start().len()];
        match line.contains('%') {
            true => line.replace('%', &format!("{inner:?}")),
            false => line.replace('@', &inner.replace('\n', &format!("\n{indentation}"))),
        }
    };
    Vec::from_iter(surrounding.lines().map(filled)).join("\n")
}

#[test]
fn a_setting_in_drawn_surroundings_is_taken_or_warned_of() {
    let (mut taken, mut warned, mut refused) = (0, 0, 0);
    for seed in asked_seeds().unwrap_or_else(|| some_of(0..1_500)) {
        let mut stream = Stream::new(seed, "surroundings", 0, 0);
        let mut draw = |bound: usize| below(stream.word(), bound as u64) as usize;
        let Known(system, key, spellings, sign) = &KNOWN[draw(KNOWN.len())];

        // `§` marks the setting's line.
        let (mut file, mut text) = ("", format!("§{}", spellings[draw(spellings.len())]));
        for _ in 0..=draw(3) {
            let (name, surrounding) = SURROUNDINGS[draw(SURROUNDINGS.len())];
            (file, text) = (name, surrounded(&text, &surrounding.replace("SYSTEM", system)));
        }
        let text = format!("{}{text}\n", "\n".repeat(draw(3)));
        let line = 1 + text.lines().position(|line| line.contains('§')).expect("the mark");
        let text = text.replace('§', "");

        let output = from(system, file, &text);
        let (scenario, warnings) = (stdout(&output), warnings(&output));
        let case = format!("seed {seed}, {file}:\n{text}\n{warnings}\n{scenario}");
        if !output.status.success() {
            assert!(output.status.code() == Some(2) && warnings.contains("help: "), "{case}");
            refused += 1;
        } else if scenario.contains(sign) || warnings.contains(sign) {
            taken += 1;
        } else {
            let is_default = |line: &str| line.contains(&format!("{key} = ")) && line.contains("default");
            assert!(warnings.contains(&format!("{file}:{line}: ")), "{case}");
            assert!(warnings.contains(" is ignored: ") || !scenario.lines().any(is_default), "{case}");
            warned += 1;
        }
    }
    println!("{taken} taken, {warned} warned of, {refused} refused");
    assert!(taken > 0 && warned > 0 && refused < taken + warned, "the texts must be importable");
}

#[test]
fn comments_references_and_other_words_get_no_warning() {
    let members = "--initial-cluster a=x://a,b=x://b,c=x://c";
    for rest in [
        "# --election-timeout 3000",
        "true # don't set --election-timeout 3000",
        "; ETCD_ELECTION_TIMEOUT=3000",
        "write a.hcl // election timeout, as in election-timeout",
        "/*\nelection-timeout: 3000\n*/",
        "{# election-timeout: 3000 #}",
        r#"printf "a: b\n# election-timeout: 3000\n""#,
        "echo $ETCD_ELECTION_TIMEOUT ${ETCD_PRE_VOTE}",
        "echo initial-cluster-state: new, maxReplicas: 9, replicas, election-timeout: null, initial-cluster: []",
    ] {
        let output = from("etcd", "a.sh", &format!("etcd {members}\n{rest}\n"));
        assert_eq!((output.status.code(), warnings(&output)), (Some(0), String::new()), "{rest}");
    }
}

#[test]
fn the_fixtures_get_no_warning_of_unused_settings() {
    for file in fs::read_dir(super::path("tests/fixtures/settings")).expect("a folder") {
        let output = super::squall(["from".as_ref(), file.expect("a file").path().as_os_str()]);
        exits(&output, 0);
        assert!(!warnings(&output).contains("did not use"), "{}", stderr(&output));
    }
}

#[test]
fn a_refusal_calls_no_value_a_default_that_the_text_may_set() {
    let output = from("etcd", "a.sh", "etcd --heartbeat-interval 300\necho 'election-timeout: 3000' >> a");
    exits(&output, 2);
    assert!(warnings(&output).contains("1000 (assumed: Squall did not use a.sh:2)"), "{}", stderr(&output));
}

#[test]
fn a_release_that_the_text_names_puts_the_default_of_pre_vote_in_doubt() {
    for (system, text, is_in_doubt) in [
        ("etcd", "tar xf etcd-v3.4.15-linux-amd64.tar.gz", true),
        ("etcd", "ETCD_VER=v3.3", true),
        ("consul", "CONSUL_VERSION=\"1.20.1\"", true),
        ("nomad", "curl -O https://example.org/nomad/1.8.4/linux.zip", true),
        ("consul", "docker run acme/consul-server:0.6", true),
        ("etcd", "ETCD_VER=v3.5.0", false),
        ("etcd", "ETCD_VER=v3.4.15\netcd --pre-vote", false),
        ("consul", "ping consul-1 consul=1.2.3.4\nlabel chart=consul-1.4.0", false),
    ] {
        let output = from(system, "a.sh", text);
        assert_eq!(warnings(&output).contains("a.sh:1: Squall found a release"), is_in_doubt, "{text}");
        assert_eq!(stdout(&output).contains("assumed: Squall did not use a.sh:1"), is_in_doubt, "{text}");
    }
}

#[test]
fn a_warning_never_quotes_its_line() {
    let output = from("etcd", "a.sh", "etcd\nconfigure hush-election-timeout hush");
    assert!(
        warnings(&output).contains("a.sh:2: ") && !(warnings(&output) + &stdout(&output)).contains("hush")
    );
}

//! `squall from`: the settings of real clusters, as people keep them.

use super::{common, exits, path, squall, stderr, stdout, without_checksum, written};
use crate::common::some_of;
use squall_core::plan::{Network, Transport};
use std::fs;
use std::process::Output;

/// Voters, heartbeat, election timeouts and pre-vote of the scenario that a command printed, and of the nodes
/// that differ.
#[track_caller]
fn cluster(output: &Output) -> String {
    exits(output, 0);
    let text = stdout(output);
    let (plan, warnings) = squall_language::scenario::read(&text).expect("a scenario");
    assert_eq!(warnings, []);
    let timers = |raft: &squall_core::replica::Options| {
        let (shortest, longest) = raft.election_timeout;
        format!("{} {shortest}..{longest} {}", raft.heartbeat, raft.pre_vote)
    };
    let nodes =
        plan.cluster.overrides.keys().map(|node| format!(", {node} {}", timers(&plan.machine(*node).raft)));
    format!("{} {}{}", plan.cluster.voters, timers(&plan.cluster.raft), nodes.collect::<String>())
}

/// Imports a file whose name does not show its format.
fn import(text: &str) -> Output {
    let (_folder, file) = written(text);
    squall(["from", &file])
}

#[test]
#[ignore = "slow"]
fn each_recipe_fits_slower_timers_and_passes_with_faster_ones() {
    let recipes = fs::read_dir(path("scenarios/recipes")).expect("a folder");
    let recipes: Vec<_> = recipes.map(|entry| entry.expect("an entry").path()).collect();
    assert!(recipes.len() >= 4);

    for file in recipes {
        let name = file.file_stem().and_then(|name| name.to_str()).expect("a name");
        let (recipe, _) =
            squall_language::scenario::read(&fs::read_to_string(&file).expect("a file")).expect("a recipe");
        for (flags, timers, stretch) in [
            ("--heartbeat-interval 500 --election-timeout 5000 --snapshot-count 9", "500ms 5s..10s true", 5),
            ("--heartbeat-interval 50 --election-timeout 500", "50ms 500ms..1s true", 1),
        ] {
            let output = squall(format!("from --recipe {name} -- etcd {flags}").split(' '));
            assert_eq!(cluster(&output), format!("{} {timers}", recipe.cluster.voters));

            let (plan, _) = squall_language::scenario::read(&stdout(&output)).expect("a scenario");
            assert_eq!(plan.duration, recipe.duration.saturating_mul(stretch), "{name}");
            assert_eq!(plan.expectations, recipe.expectations, "{name}");
            assert_eq!(
                (plan.cluster.spares, &plan.network),
                (recipe.cluster.spares, &Network { transport: Transport::Tcp, ..recipe.network.clone() }),
                "{name}"
            );
            let (_folder, adapted) = written(stdout(&output));
            let verdict = stdout(&squall(["run", &adapted]));
            let misses_goal = stretch > 1 && verdict.contains("verdict: expectation");
            assert!(verdict.contains("verdict: pass") || misses_goal, "{verdict}");
        }
    }
}

#[test]
fn a_recipe_says_where_it_differs_from_the_cluster() {
    let output = squall(["from", "--recipe", "slow-disk", "tests/fixtures/settings/etcd.conf.yml"]);
    assert_eq!(cluster(&output), "3 250ms 2.5s..5s false");
    assert_eq!(stderr(&output), "warning: the recipe has 3 voters, and your cluster 5\n");
    assert!(stdout(&output).contains(r#"at: "12.5s", for: "37.5s""#), "{}", stdout(&output));
    assert!(stdout(&output).contains(r#"Uniform("20ms", "80ms")"#), "disks get no slower");

    let output = squall(["from", "--recipe", "slow-disk", "--", "etcd", "--unsafe-no-fsync"]);
    exits(&output, 2);
    assert!(stderr(&output).contains("your servers make none"), "{}", stderr(&output));
    assert_eq!(
        stderr(&squall(["from", "--recipe", "rolling-upgrade", "--", "etcd", "--unsafe-no-fsync"])),
        ""
    );
}

#[test]
fn a_cluster_without_fsync_is_not_accused_of_waiting_for_its_disks() {
    let (_folder, file) = super::written(stdout(&squall(["from", "--", "etcd", "--unsafe-no-fsync"])));
    for row in ["leader-disk-stall", "leader-slow-disk", "all-slow-disks"] {
        let output = squall(["fuzz", &file, "--only", row]);
        exits(&output, 2);
        assert!(stderr(&output).contains("which needs fsync"), "{}", stderr(&output));
    }
}

#[test]
fn each_form_of_settings_gives_its_cluster() {
    for (file, expected) in [
        ("etcd.conf.yml", "5 250ms 2.5s..5s false"),
        ("etcd.env", "5 250ms 2.5s..5s false"),
        ("etcd.service", "5 250ms 2.5s..5s false"),
        ("etcd-pod.yaml", "5 250ms 2.5s..5s false"),
        ("consul.hcl", "5 300ms 3s..6s false"),
        ("consul.json", "5 300ms 3s..6s false"),
        ("nomad.hcl", "5 200ms 2s..4s true"),
        ("tikv.toml", "3 1.5s 5s..7s false"),
    ] {
        let file = format!("tests/fixtures/settings/{file}");
        let output = squall(["from", &file]);
        assert_eq!(cluster(&output), expected, "{file}");
        let text = stdout(&output);
        let left = text.split_once("Not taken:\n").and_then(|(_, rest)| rest.split_once("//\n"));
        if file.contains("etcd") {
            assert!(left.is_none() && text.contains("snapshot_every: 1000000,"), "{file}: {text}");
        } else {
            let left = left.expect("a list").0.to_lowercase();
            assert!(left.lines().count() == 1 && left.contains("snapshot"), "{file}: {left}");
        }
        assert!(!text.contains("hush"), "{file} gives a secret away");
        let saved = fs::read_to_string(path(&file)).expect("a file").replace('\n', "\r\n");
        let (_folder, copy) = written(format!("\u{feff}{saved}"));
        assert_eq!(
            without_checksum(&stdout(&squall(["from", &copy]))).replace(&copy, &file),
            without_checksum(&text),
            "{file} from Windows, by another name"
        );
    }
}

#[test]
fn the_defaults_of_each_system_survive_a_crash() {
    for (system, expected) in [
        ("etcd", "3 100ms 1s..2s true"),
        ("consul", "3 500ms 5s..10s true"),
        ("nomad", "3 100ms 1s..2s true"),
        ("vault", "3 500ms 5s..10s true"),
        ("pd", "3 500ms 3s..6s true"),
        ("TiKV", "3 2s 10s..20s true"),
    ] {
        let output = squall(["from", "--system", system]);
        assert_eq!(cluster(&output), expected);
        let plan = common::plan(&stdout(&output));
        let word = format!(
            "(format: 1, name: \"a\", duration: \"1s\", cluster: (voters: 3, like: {:?}))",
            plan.cluster.system.expect("a system")
        );
        let mut by_word = common::plan(&word).cluster;
        by_word.written_as.clone_from(&plan.cluster.written_as);
        // An import states TiKV's lease, which has to fit its timers. With `like`, it follows them.
        by_word.raft.quirks.max_lease = plan.cluster.raft.quirks.max_lease;
        assert_eq!(by_word, plan.cluster, "the word alone brings the same defaults");
        let report = common::report(&plan, 1);
        assert_eq!(
            (report.verdict, report.elections.len()),
            (squall_judges::RunVerdict::Pass, 2),
            "{system}"
        );
    }
}

#[test]
fn the_goal_and_the_clients_never_follow_the_imported_timers() {
    let tikv = "[raftstore]\nraft-base-tick-interval = \"Ns\"";
    for (system, settings, values) in [
        ("etcd", "election-timeout: N00", [5, 400]),
        ("pd", "election-interval = \"Ns\"", [4, 40]),
        ("consul", "performance { raft_multiplier = N }", [1, 10]),
        ("nomad", "server { raft_multiplier = N }", [2, 10]),
        ("vault", "storage \"raft\" { performance_multiplier = N }", [1, 100]),
        ("tikv", tikv, [2, 9]),
    ] {
        for recipe in [&[][..], &["--recipe", "three-sites"]] {
            let plan = |files: &[&str]| {
                common::plan(&stdout(&squall([&["from", "--system", system], recipe, files].concat())))
            };
            let usual = plan(&[]);
            for value in values {
                let (_folder, file) = written(settings.replace('N', &value.to_string()));
                let own = plan(&[&file]);
                assert_ne!(own.cluster.raft.election_timeout, usual.cluster.raft.election_timeout);

                // The time in which the leader has to stay is that of a fault, which follows the timers.
                let [own, usual] = [&own, &usual].map(|plan| {
                    let mut goal = plan.expectations.clone();
                    goal.retain(|one| !matches!(one, squall::plan::Expectation::LeaderChanges { .. }));
                    (goal, &plan.clients)
                });
                assert_eq!(own, usual, "{system}");
            }
        }
    }
}

#[test]
fn a_failover_of_minutes_misses_the_goal() {
    let plan = common::plan(&stdout(&import("storage \"raft\" { performance_multiplier = 100 }")));
    assert_eq!(common::report(&plan, 1).verdict, squall_judges::RunVerdict::Expectation);
}

#[test]
fn settings_are_found_where_people_put_them() {
    for (text, expected) in [
        ("etcd --pre-vote > log --election-timeout 3000", "3 100ms 3s..6s true"),
        ("ETCD_OPTS=\"--election-timeout 3000 --initial-cluster=$ALL\"", "3 100ms 3s..6s true"),
        ("etcd\0--election-timeout=3000\0--pre-vote=0\0", "3 100ms 3s..6s false"),
        ("ETCD_ELECTION_TIMEOUT= 3000\nETCD_PRE_VOTE =false", "3 100ms 3s..6s false"),
        ("```yaml\nelection-timeout:\u{a0}3000\n```", "3 100ms 3s..6s true"),
        ("slow: &slow 3000\nenvironment:\n  ETCD_ELECTION_TIMEOUT: *slow", "3 100ms 3s..6s true"),
        ("server { raft_multiplier = 0 }", "3 100ms 1s..2s true"),
        (r#"{"server": [{"raft_multiplier": 4}]}"#, "3 400ms 4s..8s true"),
        ("tikv:\n  raftstore.prevote: no\npd:\n  replication.max-replicas: 5", "5 2s 10s..20s false"),
    ] {
        assert_eq!(cluster(&import(text)), expected, "{text}");
    }
}

#[test]
fn later_settings_override_earlier_ones() {
    let (_folder, later) = written("ETCD_ELECTION_TIMEOUT=5000");
    assert_eq!(
        cluster(&squall(["from", "tests/fixtures/settings/etcd.env", &later])),
        "5 250ms 5s..10s false"
    );
}

#[test]
fn settings_are_found_in_charts_operators_and_values() {
    let tidb = "kind: TidbCluster\nspec:\n  pd:\n    config: |\n      [replication]\n      max-replicas = 5\n  tikv:\n    replicas: 9\n    config: |\n      [raftstore]\n      raft-base-tick-interval = \"2s\"\n";
    let vault = "server:\n  ha:\n    replicas: 5\n    raft:\n      config: |\n        storage \"raft\" {\n          performance_multiplier = 2\n        }\n";
    let manifests = "kind: StatefulSet\nspec:\n  replicas: 5\n  containers: [{image: quay.io/coreos/etcd:v3}]\n---\nkind: Deployment\nspec:\n  replicas: 2\n  containers: [{image: web, args: [--election-timeout=9000]}]";
    for (text, system, expected) in [
        (
            "replicaCount: 5\nextraEnvVars:\n- name: ETCD_ELECTION_TIMEOUT\n  value: \"3000\"",
            "Etcd",
            "5 100ms 3s..6s true",
        ),
        ("replicaCount: 1\netcd:\n  replicaCount: 5\n  electionTimeout: 2000", "Etcd", "5 100ms 2s..4s true"),
        (manifests, "Etcd", "5 100ms 1s..2s true"),
        (
            "ExecStart=/bin/k3s server --etcd-arg=heartbeat-interval=300 --etcd-arg election-timeout=3000",
            "Etcd",
            "3 300ms 3s..6s true",
        ),
        ("cluster-init: true\netcd-arg:\n- heartbeat-interval=250", "Etcd", "3 250ms 5s..10s true"),
        ("k3s server --cluster-init", "Etcd", "3 500ms 5s..10s true"),
        (
            "server:\n  replicas: 5\n  extraConfig: |\n    {\"performance\": {\"raft_multiplier\": 1}}",
            "Consul",
            "5 100ms 1s..2s true",
        ),
        (
            "consul agent -server -bootstrap-expect 5 -hcl 'performance { raft_multiplier = 2 }'",
            "Consul",
            "5 200ms 2s..4s true",
        ),
        (
            "services:\n  a:\n    image: consul\n    environment:\n    - 'CONSUL_LOCAL_CONFIG={\"performance\": {\"raft_multiplier\": 2}}'",
            "Consul",
            "3 200ms 2s..4s true",
        ),
        (
            "storage \"raft\" { performance_multiplier = 1 }\nservice_registration \"consul\" {}",
            "Vault",
            "3 100ms 1s..2s true",
        ),
        (vault, "Vault", "5 200ms 2s..4s true"),
        (tidb, "Tikv", "5 4s 20s..40s true"),
        ("[storage]\n[raftstore]\n", "Tikv", "3 2s 10s..20s true"),
        ("election-interval = \"5s\"\n[replication]\nmax-replicas = 5", "Pd", "3 500ms 5s..10s true"),
        (
            "services:\n  a:\n    image: pingcap/pd:v8\n    command: --initial-cluster=a=http://a\n  b:\n    image: pingcap/tikv",
            "Pd",
            "1 500ms 3s..6s true",
        ),
    ] {
        let output = import(text);
        assert_eq!(cluster(&output), expected, "{text}");
        assert!(stdout(&output).contains(&format!("like: {system},")), "{text}");
    }
}

#[test]
fn servers_that_differ_stay_different() {
    let tiup = "tikv_servers:\n- host: a\n- host: b\n- host: c\n  config:\n    raftstore.raft-min-election-timeout-ticks: 100\n    raftstore.raft-max-election-timeout-ticks: 120";
    let compose = "x-slow: &slow\n  ETCD_ELECTION_TIMEOUT: 5000\n  ETCD_PRE_VOTE: 'true'\nservices:\n  a: {image: etcd}\n  b:\n    image: etcd\n    environment: {<<: *slow, ETCD_PRE_VOTE: 'false'}\n  c: {image: etcd}\n  web: {image: web}";
    let commands =
        ["etcd --name a --data-dir /lib/etcd --election-timeout 2000", "etcd --name b", "etcd --name c"];
    let procfile: String =
        ["a", "b", "c"].iter().zip(commands).map(|(name, it)| format!("{name}: {it}\n")).collect();
    for (text, expected) in [
        (tiup, "3 2s 10s..20s true, n3 2s 100s..120s true"),
        (compose, "3 100ms 1s..2s true, n2 100ms 5s..10s false"),
        (&commands.join(" &\n"), "3 100ms 1s..2s true, n1 100ms 2s..4s true"),
        (&procfile, "3 100ms 1s..2s true, n1 100ms 2s..4s true"),
    ] {
        assert_eq!(cluster(&import(text)), expected, "{text}");
    }
    let files = [("a", 1000), ("b", 1000), ("c", 3000)]
        .map(|(name, millis)| written(format!("name: {name}\nelection-timeout: {millis}")));
    let output = squall(["from", &files[0].1, &files[1].1, &files[2].1]);
    assert_eq!(cluster(&output), "3 100ms 1s..2s true, n3 100ms 3s..6s true");
    let agents = "services:\n  server: {image: consul}\n  client: {image: consul}";
    assert_eq!(cluster(&import(agents)), "3 500ms 5s..10s true", "either may be a client");
}

#[test]
fn what_the_system_ignores_is_ignored_with_a_warning() {
    let words = |text: String| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let kubeadm = "metadata: {annotations: {kubeadm.kubernetes.io/a: b}}\ncommand: [etcd, --initial-cluster=a=https://a]";
    for (text, expected, warning) in [
        ("name: a\nelection_timeout: 5000", "3 100ms 1s..2s true", ":2: election_timeout is ignored"),
        (
            "pre-vote: true\nconf: |\n  election-timeout: 9000",
            "3 100ms 1s..2s true",
            "only at the top of its file",
        ),
        ("[raftstore]\nunsafe-disable-check-quorum = true", "3 2s 10s..20s true", "TiKV skips it"),
        (
            "[raftstore]\nraft_heartbeat_ticks = 3",
            "3 2s 10s..20s true",
            "knows only raftstore.raft-heartbeat-ticks",
        ),
        (
            "performance_multiplier = 1\nstorage \"raft\" {}",
            "3 500ms 5s..10s true",
            "performance_multiplier is ignored",
        ),
        ("tikv-server --config /etc/tikv.toml", "3 2s 10s..20s true", "Import that too"),
        (
            "preVote: true\nconf: election-timeout 9000",
            "3 100ms 1s..2s true",
            ":2: Squall found election-timeout",
        ),
        (kubeadm, "1 100ms 1s..2s true", "omits any members that joined later"),
    ] {
        let output = import(text);
        assert_eq!(cluster(&output), expected, "{text}");
        assert!(words(stderr(&output)).contains(warning), "{text}: {}", stderr(&output));
        assert!(stdout(&output).contains("// Warnings:") && !stdout(&output).contains("check_quorum"));
    }
    let (_folder, file) = written("listen-peer-urls: http://a");
    let output =
        squall(["from", &file, "tests/fixtures/settings/etcd.env", "--", "etcd", "--config-file", "a"]);
    assert_eq!(cluster(&output), "3 100ms 1s..2s true");
    assert!(words(stderr(&output)).contains("ETCD_ELECTION_TIMEOUT is ignored: with a configuration file"));
}

#[test]
fn further_settings_of_etcd_have_their_counterparts() {
    let output =
        import("etcd --max-learners 2 --unsafe-no-fsync --snapshot-count 100 --strict-reconfig-check=false");
    let plan = common::plan(&stdout(&output));
    assert_eq!(
        (plan.cluster.raft.quirks.max_learners, plan.cluster.raft.quirks.unchecked_changes),
        (Some(2), true)
    );
    assert_eq!(plan.cluster.raft.snapshot_every.map(u32::from), Some(10_000));
    assert!(matches!(plan.faults[0].action, squall_core::plan::Action::LoseFlush(_)));
}

#[test]
fn mistakes_have_a_place_and_a_remedy() {
    let level = |level: u32| format!("a{level}: &a{level} [{}]\n", format!("*a{}, ", level - 1).repeat(9));
    let aliases = format!("a0: &a0 x\n{}", (1..12).map(level).collect::<String>());
    for (text, expected) in [
        ("name: a\nelection-timeout: 5s", ":2: election-timeout can't be \"5s\""),
        ("heartbeat-interval: 500", "at least 5 times"),
        ("pre-vote: true\npre-vote: false", ":2: pre-vote has another value in line 1"),
        ("ETCD_CONFIG_FILE=a.yml", "import that file"),
        ("pre-vote: 'no'", "remove the quotes"),
        ("etcd --pre-vote=tRUE", "write true or false"),
        ("export ETCD_ELECTION_TIMEOUT=5000\netcd --election-timeout 3000", "both a flag and a variable"),
        ("etcd --pre-vote=yes", "write true or false"),
        ("ETCD_PRE_VOTE=off", "write true or false"),
        ("etcd --snapshot-count -1", "\"-1\""),
        ("etcd --pre-vote false", "--pre-vote=false"),
        ("etcd --election_timeout 3000", "unknown key election_timeout"),
        ("server = true\nraft_multiplier = 1", "write performance.raft_multiplier"),
        ("performance { raft_multiplier = 0 }", "from 1 to 10"),
        ("storage \"consul\" {}\nlistener \"tcp\" {}", "no Raft of its own"),
        ("[raftstore]\nraft-base-tick-interval = \"200ms\"", "at most \"1.8s\""),
        (&aliases, "too many values"),
        ("name: a\n  b: c", ":2: this is not YAML"),
        ("performance { raft_multiplier = 11 }", "from 1 to 10"),
        ("\nserver {\n  enabled = true", ":2: this is not HCL or JSON: the closing `}`"),
        (&"a { ".repeat(10_000), "nested too deep"),
        ("[raftstore]\nprevote = ", ":2: this is not TOML"),
        ("[raftstore]\nraft-heartbeat-ticks = 10", "TiKV refuses"),
        ("bootstrap_expect = 3\nserver { enabled = true }", "both Consul and Nomad"),
        ("", "--system"),
    ] {
        let output = import(text);
        exits(&output, 2);
        let error = stderr(&output);
        assert!(error.contains(expected) && error.contains("\nhelp: "), "{expected}: {error}");
    }
}

#[test]
fn servers_are_read_up_to_the_limits() {
    let store =
        |number| format!("- {{host: h{number}, config: {{server.labels: {{zone: z{}}}}}}}\n", number % 3);
    let topology = |stores| format!("tikv_servers:\n{}", (0..stores).map(store).collect::<String>());
    assert_eq!(cluster(&import(&topology(1_000))), "3 2s 10s..20s true");

    let output = import(&topology(1_001));
    exits(&output, 2);
    assert!(stderr(&output).contains("over 1000 servers"), "{}", stderr(&output));

    let shared: String = (0..1_000).map(|number| format!("key{number}: a\n")).collect();
    assert!(stderr(&import(&(shared + &topology(1_000)))).contains("1000 servers share 1001 settings"));
}

#[test]
#[ignore = "slow"]
fn a_long_file_without_aliases_is_read() {
    let fields: String =
        (0..60_000).map(|number| format!("          field{number}: {{type: a}}\n")).collect();
    let text = format!("election-timeout: 3000\n---\nkind: CustomResourceDefinition\nspec:\n{fields}");
    assert_eq!(cluster(&import(&text)), "3 100ms 3s..6s true");
}

#[test]
fn the_scenario_goes_to_a_file_but_never_over_the_settings() {
    let (_folder, file) = written("election-timeout: 2000");
    exits(&squall(["from", &file, "--out", &file]), 2);
    let out = format!("{file}.out");
    exits(&squall(["from", &file, "--out", &out]), 0);
    exits(&squall(["run", &out]), 0);
}

#[test]
fn the_goal_of_an_import_fails_a_cluster_whose_follower_deposes_the_leader() {
    for (pre_vote, code) in [(true, 0), (false, 3)] {
        let (_folder, file) = written(stdout(&import(&format!("pre-vote: {pre_vote}"))));
        exits(&squall(["run", &file]), code);
    }
}

/// Damaged files end with a scenario or with a mistake, never with a panic.
#[test]
fn damaged_files_are_read_or_refused() {
    let mut stream = squall_core::rng::Stream::new(1, "damage", 0, 0);
    let mut below = |bound: usize| squall_core::rng::below(stream.word(), bound as u64) as usize;
    let mut files: Vec<_> = fs::read_dir(path("tests/fixtures/settings"))
        .expect("a folder")
        .map(|it| it.expect("a file").path())
        .collect();
    files.sort();
    let pieces =
        ["\n", " ", "{", "}", "[", ": |\n  ", "=", "--", "\"", "&a ", "*a", "<<: ", "é", ".", "\n---\n", "0"];
    for file in files.iter().cycle().take(some_of(0..160).count()) {
        let mut letters: Vec<char> = fs::read_to_string(file).expect("text").chars().collect();
        for _ in 0..=below(3) {
            let at = below(letters.len());
            letters.splice(at..letters.len().min(at + below(9)), pieces[below(pieces.len())].chars());
        }
        let text: String = letters.into_iter().collect();
        let output = import(&text);
        assert!(matches!(output.status.code(), Some(0 | 2)), "{text}: {}", stderr(&output));
    }
}

#[test]
fn nothing_that_changes_a_timer_is_passed_over_in_silence() {
    let folder = tempfile::tempdir().expect("a folder");
    let from = |files: &[(&str, &str)]| {
        let paths = files.iter().map(|(name, text)| {
            fs::write(folder.path().join(name), text).expect("written");
            folder.path().join(name).display().to_string()
        });
        squall(["from".to_owned()].into_iter().chain(paths))
    };
    let unit = "[Service]\nEnvironmentFile=-/etc/default/etcd.env\nExecStart=/usr/bin/etcd --heartbeat-interval=200 $ARGS\n";
    let alone = from(&[("etcd.service", unit)]);
    assert!(
        stderr(&alone).contains("etcd.service:2: the server may get further settings"),
        "{}",
        stderr(&alone)
    );
    let variables = "ARGS=\"--election-timeout=4000 --initial-cluster=a=http://a,b=http://b,c=http://c\"";
    let both = from(&[("etcd.service", unit), ("etcd.env", variables)]);
    assert_eq!((cluster(&both), stderr(&both)), ("3 200ms 4s..8s true".into(), String::new()));
    let drop_in = "[Service]\nExecStart=\nExecStart=/usr/bin/etcd --election-timeout=3000\n";
    assert_eq!(cluster(&from(&[("etcd.service", unit), ("override.conf", drop_in)])), "3 100ms 3s..6s true");

    for (tag, pre_vote) in
        [("v3.4.27", false), ("3.3.15-0", false), ("v3.5.0", true), ("3.10.1", true), ("latest", true)]
    {
        let compose = format!("services:\n  a:\n    image: example.org/etcd:{tag}\n");
        assert_eq!(
            cluster(&from(&[("compose.yml", &compose)])),
            format!("3 100ms 1s..2s {pre_vote}"),
            "{tag}"
        );
    }

    let pod = "containers: [{image: example.org/etcd-arm64:3.2.24}]";
    assert_eq!(cluster(&from(&[("pod.yml", pod)])), "3 100ms 1s..2s false");

    let flag = squall(["from", "--", "etcd", "--election-timout", "3000"]);
    exits(&flag, 2);
    assert!(stderr(&flag).contains("help: write election-timeout"), "{}", stderr(&flag));
    let variable = from(&[("etcd.env", "ETCD_ELECTION_TIMEUOT=3000")]);
    assert!(
        stderr(&variable).contains("is ignored: the server knows only election-timeout"),
        "{}",
        stderr(&variable)
    );
}

#[test]
fn a_later_file_replaces_a_whole_block_where_the_system_does() {
    let both = |first: &str, second: &str| {
        let [(_one, first), (_other, second)] = [first, second].map(written);
        squall(["from", &first, &second])
    };
    let fast = "storage \"raft\" {\n  path = \"/data\"\n  performance_multiplier = 1\n}\n";
    let usual = "storage \"raft\" {\n  path = \"/data\"\n}\n";
    let pathless = "storage \"raft\" {\n  performance_multiplier = 2\n}\n";
    assert_eq!(cluster(&both(usual, fast)), "3 100ms 1s..2s true");
    assert_eq!(cluster(&both(fast, usual)), "3 500ms 5s..10s true");
    for (output, message) in [
        (import(&format!("{usual}{pathless}")), ":4: Vault does not start with two `storage` blocks"),
        (both(usual, pathless), "does not start without `path`"),
        (both(fast, &usual.replace("raft", "file")), "no Raft of its own"),
    ] {
        exits(&output, 2);
        assert!(stderr(&output).contains(message), "{}", stderr(&output));
    }

    let heartbeat = "etcd-arg:\n- heartbeat-interval=250\n";
    assert_eq!(cluster(&both(heartbeat, "etcd-arg:\n- election-timeout=3000\n")), "3 500ms 3s..6s true");
    assert_eq!(cluster(&both(heartbeat, "etcd-arg+:\n- election-timeout=3000\n")), "3 250ms 3s..6s true");
}

#[test]
fn k3s_drops_an_argument_without_a_value() {
    let loses_flushes = |argument: &str| {
        stdout(&import(&format!("cluster-init: true\netcd-arg:\n- {argument}\n"))).contains("LoseFlush")
    };
    assert!(loses_flushes("unsafe-no-fsync=true") && !loses_flushes("unsafe-no-fsync"));
}

#[test]
fn the_goal_says_when_no_timers_can_meet_it() {
    for voters in 1..=3 {
        let scenario = stdout(&import(&format!("server = true\nbootstrap_expect = {voters}")));
        let passes = common::report(&common::plan(&scenario), 1).verdict == squall_judges::RunVerdict::Pass;
        assert_eq!(scenario.contains("no timers can meet this goal"), !passes, "{scenario}");
    }
}

#[test]
fn the_note_on_the_defaults_of_tikv_follows_its_release() {
    for (version, note) in [("v7.1.0", "Your release is older"), ("v8.5.5", "The defaults are those of")] {
        let scenario = stdout(&import(&format!("spec:\n  version: {version}\n  tikv: {{replicas: 3}}")));
        assert!(scenario.contains(note) && scenario.contains("one Raft group"), "{scenario}");
    }
}

#[test]
fn only_an_image_that_may_run_the_system_counts_as_the_users_own() {
    let operator = |image| format!("spec:\n  helper: {{image: busybox}}\n  tikv: {{baseImage: {image}}}");
    for (text, is_own) in [
        (operator("pingcap/tikv").as_str(), false),
        (&operator("acme/store"), true),
        ("etcd: {version: 3}\n---\nkind: Machine\nspec: {image: debian}", false),
        ("containers: [{image: acme/store, args: [--election-timeout=2000]}]", true),
    ] {
        let output = import(text);
        exits(&output, 0);
        assert_eq!(stdout(&output).contains("an image of your own"), is_own, "{text}");
    }
}

#[test]
fn a_probe_of_etcd_needs_a_leader_if_it_makes_a_linearizable_read() {
    let warns = |text: &str| {
        let output = import(text);
        let words = stderr(&output).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(stdout(&output).contains("Stays(Paused"), "{text}");
        assert_eq!(stdout(&output).contains("Stays(Leaderless"), words.contains("fails without a leader"));
        words.contains("fails without a leader")
    };
    for (probe, needs_leader) in [
        ("httpGet: {path: '/health?exclude=NOSPACE'}", true),
        ("httpGet: {path: '/health?exclude=NOSPACE&serializable=true'}", false),
        ("httpGet: {path: /healthz}", false),
        ("httpGet: {path: /livez}", false),
        ("httpGet: {path: '/readyz?verbose'}", true),
        ("httpGet: {path: '/readyz?exclude=linearizable_read'}", false),
        ("httpGet: {path: /readyz/linearizable_read}", true),
        ("exec: {command: [etcdctl, endpoint, health]}", true),
        ("exec: {command: [etcdctl, endpoint, status]}", false),
        ("exec: {command: [/opt/bitnami/scripts/etcd/healthcheck.sh]}", true),
    ] {
        let pod = format!("containers:\n- image: etcd\n  livenessProbe: {{{probe}}}");
        assert_eq!(warns(&pod), needs_leader, "{probe}");
    }
    for has_tls in [true, false] {
        let values = format!("auth: {{rbac: {{create: false}}, client: {{secureTransport: {has_tls}}}}}");
        assert_eq!(warns(&values), has_tls);
    }
}

#[test]
fn probes_and_the_cleanup_of_dead_servers_become_automation() {
    let chart = "auth: {rbac: {create: true}}\n";
    let consul = |autopilot| format!("server = true\nbootstrap_expect = 5\nautopilot {{ {autopilot} }}");
    for (settings, events) in [
        (chart.into(), "Stays(Paused, 150s)"),
        (format!("{chart}livenessProbe: {{enabled: false}}"), ""),
        (format!("{chart}livenessProbe: {{periodSeconds: 2}}"), "Stays(Paused, 10s)"),
        (format!("{chart}startupProbe: {{enabled: true}}"), "Stays(Starting, 600s) Stays(Paused, 150s)"),
        (
            format!("{chart}customLivenessProbe: {{httpGet: {{path: /health}}, initialDelaySeconds: 5}}"),
            "Stays(Paused, 30s) Stays(Leaderless, 30s) Stays(Starting, 35s)",
        ),
        (
            format!("{chart}customLivenessProbe: {{exec: {{command: [etcdctl, get, foo]}}}}"),
            "Stays(Paused, 30s) Stays(Leaderless, 30s) Stays(Starting, 30s)",
        ),
        (consul("min_quorum = 3"), "Stays(Down, 20s) Stays(NoMember, 1s) Stays(Learner, 5s)"),
        (consul("min_quorum = 5"), ""),
        (consul("cleanup_dead_servers = false"), ""),
    ] {
        let plan = crate::common::plan(&stdout(&import(&settings)));
        assert!(plan.storms.iter().all(|storm| storm.is_automation));
        let stays = plan.triggers().filter_map(|event| event.state());
        let found = Vec::from_iter(stays.map(|(state, time)| format!("Stays({state}, {time})")));
        assert_eq!(found.join(" "), events, "{settings}");
    }

    let defragmenting = import(&format!("{chart}defrag: {{enabled: true}}"));
    assert!(stdout(&defragmenting).contains("not simulated: the scheduled defragmentation"));
}

#[test]
fn here_documents_keep_their_lines_and_never_override_each_other() {
    let script = |first: &str, second: &str| {
        let file = |fields| format!("cat > vault.hcl <<EOF\nstorage \"raft\" {{ {fields} }}\nEOF\n");
        import(&format!("{}{}vault server --config vault.hcl", file(first), file(second)))
    };
    let named = stdout(&script("node_id = \"a\"", "node_id = \"b\""));
    assert!(named.contains(":2\\nstorage") && named.contains(":5\\nstorage"), "{named}");

    let nameless = script("performance_multiplier = 1", "performance_multiplier = 2");
    exits(&nameless, 2);
    assert!(stderr(&nameless).contains("has another value in line 2"), "{}", stderr(&nameless));
}

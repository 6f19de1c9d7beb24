//! `squall from` and the tools that read settings: what reaches the servers, and where advice has to go.

use super::{common, path, squall, stderr, stdout, written};
use std::fs;

const TABLE: &str = "tests/cli/from_tools.txt";

/// What `squall from` makes of a file: its messages, its cluster, and the places of its election timeout.
fn outcome(settings: &str) -> String {
    let (_folder, file) = written(settings);
    let output = squall(["from", &file]);
    let mut lines = vec![stderr(&output).split_whitespace().collect::<Vec<_>>().join(" ")];

    if output.status.success() {
        let plan = common::plan(&stdout(&output));
        lines.push(format!(
            "voters {}, timeout {}",
            plan.cluster.voters, plan.cluster.raft.election_timeout.0
        ));

        let marks = ["# read by", "<election-", "multiplier>", "<raft-election-"];
        let is_shown = |pattern: &String| marks.iter().any(|mark| pattern.contains(mark));
        lines.extend(plan.cluster.written_as.into_iter().filter(is_shown));
    }
    lines.join("\n").trim().replace(&file, "FILE")
}

/// Each case of the table has a claim after `== `, a file, and the outcome after `=>`.
#[test]
fn advice_goes_where_the_servers_read_it() {
    let table = fs::read_to_string(path(TABLE)).expect("the table");
    let mut actual = String::new();
    for case in table.split("== ").skip(1) {
        let (claim, rest) = case.split_once('\n').expect("a claim");
        let (settings, _) = rest.split_once("=>\n").expect("an outcome");
        actual += &format!("== {claim}\n{settings}=>\n{}\n\n", outcome(settings));
    }
    common::generated(TABLE, &actual);
}

#[test]
fn an_environment_file_overrides_its_unit_in_any_order() {
    let (_folder, unit) =
        written("[Service]\nEnvironment=ETCD_ELECTION_TIMEOUT=1000\nEnvironmentFile=/etc/etcd.env\n");
    let (_other, variables) = written("ETCD_ELECTION_TIMEOUT=3000\n");
    for [first, second] in [[&unit, &variables], [&variables, &unit]] {
        assert!(stdout(&squall(["from", first, second])).contains("election-timeout = 3000"));
    }
}

#[test]
fn the_version_of_kubernetes_decides_on_pre_vote_unless_etcd_has_its_own() {
    for (version, etcd, pre_vote) in
        [("v1.21.14", "", false), ("v1.22.0", "", true), ("v1.21.14", "imageTag: 3.5.0-0", true)]
    {
        let (_folder, file) = written(format!(
            "kind: ClusterConfiguration\nkubernetesVersion: {version}\netcd:\n  local: {{{etcd}}}\n"
        ));
        assert!(stdout(&squall(["from", &file])).contains(&format!("pre_vote: {pre_vote},")), "{version}");
    }
}

#[test]
fn the_timers_of_an_ansible_role_are_read_beside_its_templates() {
    let (_folder, file) = written(
        "consul_bootstrap_expect: \"{{ lookup('env', 'CONSUL_BOOTSTRAP_EXPECT') }}\"\n\
         consul_performance:\n  raft_multiplier: 2\n",
    );
    assert!(stdout(&squall(["from", "--system", "consul", &file])).contains("raft_multiplier = 2"));
}

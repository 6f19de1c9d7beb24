//! `squall from` and the layout of a cluster: its members, their zones, and what is not simulated.

use super::{common, exits, path, squall, stderr, stdout, written};
use std::fs;

const TABLE: &str = "tests/cli/from_layouts.txt";

/// What `squall from` makes of a case: its messages, its nodes and sites, and what it names as not simulated.
///
/// A line such as `-- a.hcl` begins a file. The lines before the first one are arguments.
fn outcome(case: &str) -> String {
    let folder = tempfile::tempdir().expect("a folder");
    let case = format!("\n{case}");
    let mut pieces = case.split("\n-- ");
    let mut arguments: Vec<String> =
        pieces.next().expect("a piece").split_whitespace().map(Into::into).collect();
    for (name, text) in pieces.map(|file| file.split_once('\n').expect("a name and a text")) {
        fs::write(folder.path().join(name), text).expect("written");
        arguments.push(folder.path().join(name).display().to_string());
    }
    let output = squall(["from".to_owned()].into_iter().chain(arguments));
    exits(&output, 0);

    let text = stdout(&output);
    let (plan, warnings) = squall_language::scenario::read(&text).expect("a scenario");
    assert_eq!(warnings, []);

    let messages = stderr(&output).split_whitespace().collect::<Vec<_>>().join(" ");
    let mut lines: Vec<String> =
        messages.split("warning: ").skip(1).map(|warning| warning.trim().into()).collect();
    lines.push(format!("voters {}, learners {}", plan.cluster.voters, plan.cluster.learners));
    let is_shown = |line: &&str| ["(name: ", "node: ", "\"# not"].iter().any(|start| line.starts_with(start));
    lines.extend(text.lines().map(str::trim).filter(is_shown).map(|line| line.trim_end_matches(',').into()));
    lines.join("\n").replace(&format!("{}/", folder.path().display()), "")
}

/// Each case of the table has a claim after `== `, its files, and the outcome after `=>`.
#[test]
fn each_deployment_gets_its_layout_or_a_warning() {
    let table = format!("\n{}", fs::read_to_string(path(TABLE)).expect("the table"));
    let mut actual = String::new();
    for case in table.split("\n== ").skip(1) {
        let (claim, rest) = case.split_once('\n').expect("a claim");
        let (files, _) = rest.split_once("=>").expect("an outcome");
        actual += &format!("== {claim}\n{files}=>\n{}\n\n", outcome(files));
    }
    common::generated(TABLE, &actual);
}

/// The text of the table for one row of the cluster with these settings.
fn table(settings: &str, row: &str, exit_code: i32) -> String {
    let (_folder, file) = written(settings);
    let (folder, scenario) = written(stdout(&squall(["from", &file])));
    let out = folder.path().join("out").display().to_string();
    let output = squall(["fuzz", &scenario, "--trials", "0", "--only", row, "--out", &out]);
    exits(&output, exit_code);
    stdout(&output).split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_cluster_in_two_zones_has_a_critical_site() {
    let store = |zone| format!("- config: {{server.labels: {{zone: {zone}}}}}\n");
    let settings = format!("tikv_servers:\n{}", ["left", "right", "left"].map(store).concat());
    let text = table(&settings, "critical-site", 3);
    assert!(text.contains("The loss of site left stops the cluster"), "{text}");
}

#[test]
fn a_cluster_without_volumes_loses_its_data_and_its_members_unless_a_tool_readmits_them() {
    let pod = "containers: [{image: etcd}]\nvolumes: [{name: data, emptyDir: {}}]";
    assert!(table(pod, "follower-crash", 3).contains("A member never catches up"));

    let chart = |is_kept| {
        format!("replicaCount: 3\nauth: {{rbac: {{create: false}}}}\npersistence: {{enabled: {is_kept}}}")
    };
    table(&chart(false), "follower-crash", 0);
    table(&chart(false), "power-cut", 1);
    table(&chart(true), "power-cut", 0);
}

#[test]
fn a_hasty_cleanup_costs_vault_a_voter() {
    let script = |threshold| {
        format!(
            "vault server -config=vault.hcl &\nvault operator raft autopilot set-config -cleanup-dead-servers=true \\\n\
             -min-quorum=2 -dead-server-last-contact-threshold={threshold}"
        )
    };
    table(&script("24h0m0s"), "follower-crash", 0);
    assert!(table(&script("10"), "follower-crash", 3).contains("fewer voters"));
}

#[test]
fn the_table_repeats_what_is_not_simulated() {
    let settings = "containers:\n- image: etcd\n  readinessProbe: {httpGet: {path: /health}}";
    let text = table(settings, "follower-crash", 0);
    assert!(text.contains("the readiness probe (needs a test on your real cluster)"), "{text}");
}

#[test]
fn a_rule_spreads_only_the_pods_that_it_selects() {
    let expression = |text| format!("labelSelector: {{matchExpressions: [{{{text}}}]}}");
    let own = "labelSelector: {matchLabels: {app: etcd}}";

    // Whether a spread constraint counts, and whether an anti-affinity does.
    for (fields, expected) in [
        ("", [false, false]),
        ("labelSelector: {}", [false, true]),
        (own, [true, true]),
        ("labelSelector: {matchLabels: {app: web}}", [false, false]),
        ("labelSelector: {matchLabels: {app: etcd, tier: db}}", [false, false]),
        (&expression("key: app, operator: In, values: [web, etcd]"), [true, true]),
        (&expression("key: app, operator: NotIn, values: [etcd]"), [false, false]),
        (&expression("key: tier, operator: NotIn, values: [web]"), [true, true]),
        (&expression("key: tier, operator: Exists"), [false, false]),
        (&expression("key: tier, operator: DoesNotExist"), [true, true]),
        (&format!("{own}, matchLabelKeys: [apps.kubernetes.io/pod-index]"), [false, false]),
        (&format!("{own}, namespaces: [other]"), [false, false]),
    ] {
        let rule = format!("[{{topologyKey: topology.kubernetes.io/zone, {fields}}}]");
        let rules = [
            format!("topologySpreadConstraints: {rule}"),
            format!(
                "affinity: {{podAntiAffinity: {{requiredDuringSchedulingIgnoredDuringExecution: {rule}}}}}"
            ),
        ];
        let has_sites = rules.map(|rule| {
            let pod = format!(
                "{{metadata: {{labels: {{app: etcd}}}}, spec: {{containers: [{{image: etcd}}], {rule}}}}}"
            );
            let set = format!(
                "kind: StatefulSet\nmetadata: {{namespace: db}}\nspec: {{replicas: 3, template: {pod}}}"
            );
            let outcome = outcome(&format!("-- set.yaml\n{set}"));
            assert_ne!(outcome.contains("(name: "), outcome.contains("set.yaml:3: this rule spreads only"));
            outcome.contains("(name: ")
        });
        assert_eq!(has_sites, expected, "{fields}");
    }
}

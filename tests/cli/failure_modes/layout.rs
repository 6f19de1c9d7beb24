//! The layout of the user's cluster: its quorums, sites and distances.

use super::{Cluster, exits, items, named, parsed, squall};
use std::fs;

#[test]
fn a_node_or_site_that_takes_the_quorum_fails_until_it_is_accepted() {
    for (case, row, why) in [
        ("two-plus-one", "critical-site", "The loss of site main stops the cluster"),
        ("two-voters", "critical-node", "The loss of any voter stops the cluster"),
    ] {
        let cluster = Cluster::case(case);
        let table = cluster.table(&["--seeds", "0..5"], 3);
        exits(&squall(["run", named(&table["failure_modes"], row)["file"].as_str().unwrap()]), 3);
        exits(&cluster.fuzz(&["--seeds", "0..2", "--only", row, "--accept", row]), 0);

        // It fails even if no seed tests it.
        let junit = cluster.path("junit.xml");
        let text = cluster.printed(&["--seed", "4", "--quiet", "--junit", &junit]);
        assert!(text.contains(why) && text.contains("verdict: expectation failed"), "{text}");
        assert!(fs::read_to_string(junit).unwrap().contains(why));
    }
}

#[test]
fn a_lax_goal_does_not_excuse_the_loss_of_the_quorum() {
    assert_eq!(
        named(&Cluster::of("cluster: (voters: 1)").table(&[], 3)["failure_modes"], "critical-node")["failed"],
        20
    );
}

#[test]
fn each_site_is_lost_and_a_weaker_layout_is_a_regression() {
    let [sound, weak] = ["three-zones", "two-plus-one"].map(Cluster::case);
    let table = sound.table(&["--seeds", "0..3", "--only=site-isolated"], 0);
    assert_eq!(items(&named(&table["failure_modes"], "site-isolated")["sites"]).len(), 3);
    weak.table(&["--seeds", "0..2", "--only=site-isolated,critical-site"], 3);

    let [sound, weak] = [&sound, &weak].map(|cluster| cluster.path("out/scenario/table.json"));
    assert_eq!(
        parsed(&squall(["diff", &sound, &weak, "--json"]), 3)["changes"][0]["new"]["name"],
        "critical-site"
    );
    exits(&squall(["diff", &weak, &sound]), 0);
}

#[test]
fn saved_runs_keep_their_sites_and_distances() {
    for case in ["regions", "sites-latency"] {
        let text = fs::read_to_string(&Cluster::case(case).file).unwrap();
        let original = crate::common::plan(&text);
        for mode in squall::Fuzzer::new(&text).unwrap().with_seeds(0..38).run().failure_modes {
            assert_eq!(crate::common::plan(&mode.worst_scenario), mode.worst_run);
            assert!(!original.network.sites.is_empty());
            assert_eq!(mode.worst_run.network, original.network);

            // Each run has the groups in an order of its own.
            let (groups, expected) = (mode.worst_run.groups(), original.groups());
            assert!(groups.len() == expected.len() && expected.iter().all(|group| groups.contains(group)));
        }
    }
}

#[test]
fn a_cut_between_two_sites_hits_their_clients_too() {
    let row = Cluster::case("site-link").row("site-link-cut", 1);
    assert!(row.fails_the_table() && row.failure().contains("between sites a and b"), "{row:?}");

    let two_sites = Cluster::case("two-plus-one").table(&["--seeds", "0..2"], 3);
    assert_eq!(named(&two_sites["not_tested"], "site-link-cut")["needs"], "voters at 3 `network.sites`");
}

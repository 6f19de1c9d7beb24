//! Sites stand for links, groups of clients and targets.

use crate::common::{plan, report};
use squall_language::scenario::{read, write};

const SITES: &str = r#"sites: [(name: "east", nodes: [1, 2], clients: 2), (name: "west", nodes: [3])],
    between: [(sites: ("west", "east"), latency: Constant("35ms"))]"#;

fn scenario(network: &str, rest: &str) -> String {
    format!(
        r#"(format: 1, name: "test", duration: "9s", cluster: (voters: 3), network: (default: (loss: 0.1), {network}), {rest})"#
    )
}

#[test]
fn sites_mean_what_links_groups_and_names_say() {
    let faults = r#"faults: [(at: "1s", do: Partition(groups: [[Named("east")], [Rest]])), (at: "2s", do: Pause(Named("old")))]"#;
    let own = r#"(from: 3, to: 2, latency: Constant("1ms"))"#;
    let short = scenario(
        &format!("{SITES}, links: [{own}]"),
        &format!(r#"clients: (count: 3), names: {{"old": Leader}}, {faults}"#),
    );
    let links = [(3, 1), (1, 3), (2, 3)]
        .map(|(from, to)| format!(r#"(from: {from}, to: {to}, latency: Constant("35ms")), "#));
    let long = scenario(
        &format!("links: [{}{own}]", links.concat()),
        &format!(
            r#"clients: (count: 3, groups: [(name: "east", count: 2, beside: 1)]),
               names: {{"old": Leader, "east": Nodes([1, 2])}}, {faults}"#
        ),
    );
    assert_eq!(plan(&short).without_sites(), plan(&long));
    assert_eq!(read(&write(&plan(&short))), Ok((plan(&short), Vec::new())));
}

#[test]
fn a_site_at_the_end_of_a_link_is_each_of_its_nodes() {
    let with_links = |links: &str| {
        let rest = format!(r#"clients: (count: 3), faults: [(at: "1s", do: Partition({links}))]"#);
        // The name of one site begins with that of the other.
        scenario(SITES, &rest).replace("west", "east-b").replace("9s", "2s")
    };
    for (by_site, by_number) in [
        (r#"cut: ["east-west"]"#, r#"cut: ["1-3", "2-3"]"#),
        (r#"cut: "west>east""#, r#"cut: ["3>1", "3>2"]"#),
        (r#"cut: ["west-2"]"#, r#"cut: ["3-2"]"#),
        (r#"keep: ["east>3", "east-east"]"#, r#"keep: ["1>3", "2>3", "1-2"]"#),
    ] {
        let (short, warnings) = read(&with_links(by_site)).expect(by_site);
        assert_eq!(warnings, [], "{by_site}");
        assert_eq!(report(&short, 0).digest, report(&plan(&with_links(by_number)), 0).digest, "{by_site}");
        assert_eq!(read(&write(&short)), Ok((short, Vec::new())));
    }
}

#[test]
fn a_link_between_two_nodes_overrides_that_between_their_sites() {
    let with_links = |other: &str| {
        let links = format!("{SITES}, links: [(from: Node(1), to: 3, loss: 0.2), ({other}, loss: 0.5)]");
        read(&scenario(&links, "clients: (count: 3)")).expect(other)
    };
    assert_eq!(with_links(r#"from: "east", to: "west""#), with_links("from: 2, to: 3"));
}

#[test]
fn mistakes_in_sites_are_explained() {
    for (right, wrong, expected) in [
        (r#"("west", "east")"#, r#"("wset", "east")"#, r#"did you mean "west"?"#),
        (r#"("west", "east")"#, r#"("east", "east")"#, "the same site"),
        ("between: [", r#"between: [(sites: ("east", "west")), "#, "given twice"),
        ("nodes: [3]", "nodes: [2, 3]", "node 2 is at another site"),
        ("nodes: [3]", "nodes: [4]", "there is no node 4"),
        (r#"name: "west""#, r#"name: "east""#, "another site, target or group"),
        (r#"name: "west""#, r#"name: "us.west""#, "`.` can't be in a name"),
        (r#"name: "west""#, r#"name: "1-2""#, "has to begin with a letter"),
        ("between:", r#"links: [(from: "eats", to: 3)], between:"#, r#"did you mean "east"?"#),
        ("between:", r#"links: [(from: "west", to: 3)], between:"#, "from one node to another"),
        ("east>3", "eats -> west", r#""east>west""#),
        ("east>3", "east-asia", "`asia` is no end of a link"),
        ("east>3", "west-west", "from one node to another"),
        ("cut:", "keep:", r#"to keep them, add "east-east""#),
        ("clients: 2", "clients: 5", "write `count: 5`"),
        ("clients: (count: 3)", "", "the scenario has no clients"),
        (r#"(sites: ("west", "east"), latency: Constant("35ms"))"#, "", "`west` is as near to `east`"),
    ] {
        let rest = r#"faults: [(at: "1s", do: Partition(cut: ["east>3"]))], clients: (count: 3)"#;
        let text = scenario(SITES, rest).replace(right, wrong);
        let shown = match read(&text) {
            Ok((_, warnings)) => warnings.iter().map(|it| it.render("test", &text, false)).collect(),
            Err(errors) => errors.render("test", &text, false),
        };
        assert!(shown.contains(expected), "{expected}: {shown}");
    }
}

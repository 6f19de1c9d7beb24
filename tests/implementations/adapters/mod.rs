//! Other people's implementations: which a build has, and what they can express.

mod omni_paxos;
mod raft_rs;

use squall_core::plan::Implementation;
use squall_language::adapters;
use squall_language::scenario::{read, read_for};
use std::fs;

/// A scenario with these fields of its cluster.
fn scenario(cluster: &str) -> String {
    format!(r#"(format: 1, name: "x", duration: "5s", cluster: (voters: 3, {cluster}))"#)
}

/// Claims about a crate hold for one version of it.
#[test]
fn packages_are_those_that_are_built() {
    let lock = fs::read_to_string("Cargo.lock").expect("the versions");
    for implementation in Implementation::ALL {
        let (name, version) =
            adapters::package(implementation).split_once(' ').expect("a name and a version");
        assert!(lock.contains(&format!("name = \"{name}\"\nversion = \"{version}\"\n")), "{name} {version}");
    }
}

/// In every build, asking for an implementation without an adapter is an error.
#[test]
fn what_a_build_lacks_is_told_at_its_place() {
    for implementation in Implementation::ALL {
        let name = implementation.name();
        let text = scenario(&format!("implementation: {name}"));
        match (adapters::software(implementation), read(&text)) {
            (Some(_), Ok((plan, _))) => assert_eq!(plan.cluster.implementation, implementation),
            (None, Err(errors)) => {
                let shown = errors.render("x.ron", &text, false);
                let feature = implementation.feature().expect("what can be lacking has a feature");
                assert!(shown.contains(&format!("this build has no adapter for `{name}`")), "{shown}");
                assert!(shown.contains(&format!("build with `--features {feature}`")), "{shown}");
                assert!(shown.contains("cluster.implementation"), "{shown}");
            }
            (adapter, result) => panic!("{name}: {:?} with {}", result, adapter.is_some()),
        }
        // A scenario that names another implementation has no other error.
        let other = read_for(&text, Some(Implementation::Squall)).expect("a scenario");
        assert_eq!(other.0.cluster.implementation, Implementation::Squall);
    }
}

#[test]
fn the_usual_implementation_is_not_written() {
    let (plan, _) = read(&scenario("implementation: Squall")).expect("a scenario");
    assert!(!squall_language::scenario::write(&plan).contains("implementation"));
}

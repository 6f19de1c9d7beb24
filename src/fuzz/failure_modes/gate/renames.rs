//! Finds the names that an edit has replaced, so that the list of changed settings has only real changes.

use super::counterparts::{Clients, pairs};
use squall_core::ids::NodeId;
use squall_failure_modes::ClusterUnderTest;
use std::collections::BTreeMap;
use std::iter::zip;

/// The new name for each old one of a group of clients, a site or a fault.
#[derive(Default)]
pub(in crate::fuzz::failure_modes) struct Renames(BTreeMap<String, String>);

impl Renames {
    pub(in crate::fuzz::failure_modes) fn new([old, new]: [&ClusterUnderTest; 2]) -> Self {
        let groups = [old, new].map(Clients::all_of);
        let pairs = pairs(&groups[0], &groups[1]);
        let of_groups = pairs.iter().filter_map(|pair| pair.old?.name.zip(pair.new.name));

        // A node that has moved to another site is no rename, nor is a fault that has moved in the list.
        let nodes = (1..=old.plan.cluster.nodes().min(new.plan.cluster.nodes())).map(NodeId);
        let sites = nodes.filter_map(|node| old.layout.site_of_node(node).zip(new.layout.site_of_node(node)));
        let faults = zip(&old.scenario.faults, &new.scenario.faults)
            .filter_map(|(old, new)| old.id.as_deref().zip(new.id.as_deref()));
        let lacks =
            |under_test: &ClusterUnderTest, name: &str| !under_test.text.contains(&format!("\"{name}\""));
        let replaced = sites.chain(faults).filter(|(was, is)| lacks(new, was) && lacks(old, is));

        let renames = of_groups.chain(replaced).filter(|(was, is)| was != is);
        Self(renames.map(|(was, is)| (was.into(), is.into())).collect())
    }

    /// An old text with the new names. They stand in quotes, and are replaced at once, since two may be
    /// swapped.
    pub(in crate::fuzz::failure_modes) fn apply(&self, text: &str) -> String {
        let pieces = text.split('"').map(|piece| self.0.get(piece).map_or(piece, String::as_str));
        Vec::from_iter(pieces).join("\"")
    }

    /// All of them as one changed setting; none if there are none.
    pub(in crate::fuzz::failure_modes) fn words(&self) -> Option<String> {
        let names = Vec::from_iter(self.0.iter().map(|(was, is)| format!("{is:?} (was {was:?})")));
        (!names.is_empty()).then(|| format!("names: {}", names.join(", ")))
    }
}

#[cfg(test)]
mod tests {
    use crate::fuzz::failure_modes::examples::edited_table;

    const PARTS: &str = r#"rate: 10), groups: [(name: "dns", count: 1, mix: (get: 1.0)), (name: "app", count: 3)]),
        network: (sites: [(name: "east", nodes: [1]), (name: "west", nodes: [2]), (name: "north", nodes: [3])]),
        faults: [(id: "cut", at: "5s", for: "1s", do: Partition(isolate: Leader))],"#;
    const GOAL: &str = r#"Downtime(clients: "app", at_most: "2s"), LeaderWithin("1s", after: Fault("cut"))"#;

    fn changes(edits: &[[&str; 2]]) -> Vec<String> {
        let named = [["rate: 10)),", PARTS], [r#"Downtime(at_most: "2s")"#, GOAL]];
        edited_table(&[&named[..], edits].concat(), &[]).changes_since(&edited_table(&named, &[]))
    }

    #[test]
    fn all_new_names_are_one_change_after_the_real_ones() {
        assert_eq!(
            changes(&[["app", "web"], ["east", "paris"], ["\"cut", "\"split"], ["\"50ms", "\"40ms"]]),
            [
                r#"cluster.raft.heartbeat: "40ms" (was "50ms")"#,
                r#"names: "web" (was "app"), "split" (was "cut"), "paris" (was "east")"#
            ]
        );
        assert_eq!(
            changes(&[["app", "swapped"], ["dns", "app"], ["swapped", "dns"]]),
            [r#"names: "dns" (was "app"), "app" (was "dns")"#]
        );
    }

    #[test]
    fn a_new_name_hides_no_change_and_a_move_is_no_new_name() {
        let stricter = changes(&[["app", "web"], ["\"2s", "\"1s"]]);
        assert!(stricter.len() == 2 && stricter[0].starts_with("expect: "), "{stricter:?}");

        let moved = changes(&[["[1]", "[9]"], ["[2]", "[1]"], ["[9]", "[2]"]]);
        assert!(moved.len() == 2 && moved.iter().all(|it| it.starts_with("network.sites")), "{moved:?}");
    }
}

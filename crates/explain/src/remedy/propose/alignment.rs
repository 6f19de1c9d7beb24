//! Proposes to make a node like the others. One that was forgotten in a change is a common cause of trouble.

use super::measures::Kind;
use super::proposals::Proposals;
use crate::remedy::cost::{Burden, Cost};
use squall_core::ids::NodeSet;
use squall_core::plan::{Overrides, Plan};

/// Some settings that a node may have of its own.
struct Aspect {
    name: &'static str,
    burden: Burden,
    clear: fn(&mut Overrides),
}

const ASPECTS: [Aspect; 4] = [
    Aspect {
        name: "timers",
        burden: Burden::Slight,
        clear: |own| (own.heartbeat, own.election_timeout) = (None, None),
    },
    Aspect {
        name: "options",
        burden: Burden::Slight,
        clear: |own| (own.pre_vote, own.blocking) = (None, None),
    },
    Aspect { name: "disks", burden: Burden::Hardware, clear: |own| (own.flush, own.torn) = (None, None) },
    Aspect {
        name: "processors",
        burden: Burden::Hardware,
        clear: |own| (own.cost_per_frame, own.cost_per_kib) = (None, None),
    },
];

pub(super) fn propose(plan: &Plan, proposals: &mut Proposals<'_>) {
    for Aspect { name, burden, clear } in ASPECTS {
        let mut aligned = plan.clone();
        aligned.cluster.overrides.values_mut().for_each(clear);
        aligned.cluster.overrides.retain(|_, own| *own != Overrides::default());

        let differing = plan.machines().filter(|machine| *machine != aligned.machine(machine.id));
        let nodes: NodeSet = differing.map(|machine| machine.id).collect();

        // If all nodes differ, the settings of the cluster are nobody's.
        if !nodes.is_empty() && nodes.len() < plan.cluster.nodes() {
            let cost = match burden {
                Burden::Hardware => format!("other {name} for {nodes}"),
                _ => format!("a restart of {nodes}"),
            };
            let name = format!("the {name} of the others for {nodes}");
            proposals.add(Kind::Alignment, name, Cost::new(burden, cost), |plan| *plan = aligned);
        }
    }
}

//! When a new machine is a remedy, and how it is added to a plan.
//!
//! **A new machine stands where the old one stood.** It gets the old one's links and clients, and the faults
//! of its site. Otherwise it would seem to cure everything, only because the scenario does not mention it.

use super::case::is_down_for_good;
use super::suspects::{Culprit, Suspect};
use squall_core::ids::NodeId;
use squall_core::plan::{Action, Edge, Hits, Plan, Shape, Target};
use squall_core::trace::{ActionKind, FaultSource, Hindered, Setting};

/// Whether the suspect's trouble lies in its own machine, and does not end by itself.
pub(super) fn is_called_for(plan: &Plan, suspect: &Suspect<'_>) -> bool {
    let Some(fault) = suspect.fault else {
        let has_own_settings = plan.cluster.overrides.contains_key(&suspect.node);
        return has_own_settings
            && matches!(suspect.culprit, Culprit::Setting(Setting::Flush | Setting::Inbox));
    };

    let lasts = match fault.source {
        FaultSource::Storm(place) => {
            let storm = &plan.storms[place as usize];
            let hits_only_it = storm.action.targets() == [Target::Node(suspect.node)];
            hits_only_it && storm.during.1.nanos() >= plan.duration.nanos()
        }
        _ => fault.to_ns.is_none(),
    };
    is_down_for_good(fault) || stays_with_machine(fault.action) && lasts
}

/// Whether a new machine would be free of this kind of fault. A flood or a hang would follow the software.
fn stays_with_machine(kind: ActionKind) -> bool {
    use ActionKind::{Drift, LoseFlush, Pause, Slow, SlowStateMachine};
    kind.hinders() == Hindered::Disk || matches!(kind, LoseFlush | Slow | SlowStateMachine | Pause | Drift)
}

/// The plan with a spare machine at the site of the suspect, and the number of that machine. `None` if some
/// fault can't be stated for it.
pub(super) fn beside(original: &Plan, suspect: &Suspect<'_>) -> Option<(Plan, NodeId)> {
    let mut plan = original.clone();
    let twins = Twins { old: suspect.node, new: plan.add_spare_beside(suspect.node) };

    // A plan keeps each site as a name for its nodes.
    for name in plan.names.iter_mut().filter(|name| matches!(name.target, Target::Nodes(_))) {
        twins.widen(&mut name.target);
    }
    for (place, fault) in (0..).zip(&mut plan.faults) {
        if suspect.culprit != Culprit::Fault(FaultSource::Fault(place)) {
            twins.share(&mut fault.action)?;
        }
    }
    for storm in &mut plan.storms {
        twins.share(&mut storm.action)?;
    }
    Some((plan, twins.new))
}

/// Two machines at one site.
#[derive(Clone, Copy)]
struct Twins {
    old: NodeId,
    new: NodeId,
}

impl Twins {
    /// Lets an action hit the new machine too, if it hits the old one's links, or several machines with it.
    fn share(self, action: &mut Action) -> Option<()> {
        let is_order = action.kind().hinders() == Hindered::Membership;
        match action.hits_mut() {
            Hits::Nodes(Target::Nodes(nodes)) if !is_order && nodes.len() > 1 && nodes.contains(self.old) => {
                nodes.insert(self.new);
            }
            Hits::Nodes(_) => {}
            Hits::Links(Shape::Isolate(target)) => self.widen(target),
            Hits::Links(Shape::Groups(groups)) => groups.iter_mut().flatten().for_each(|end| self.widen(end)),
            Hits::Links(Shape::OneWay { from, to }) => {
                from.iter_mut().chain(to).for_each(|end| self.widen(end))
            }
            Hits::Links(Shape::Cut(edges) | Shape::Keep(edges)) => self.copy_edges(edges),

            // These shapes depend on the number of nodes.
            Hits::Links(Shape::Bridge(_) | Shape::Chain(_) | Shape::Ring(_)) => return None,
        }
        Some(())
    }

    fn widen(self, target: &mut Target) {
        match target {
            Target::Node(node) if *node == self.old => {
                *target = Target::Nodes([self.old, self.new].into_iter().collect());
            }
            Target::Nodes(nodes) if nodes.contains(self.old) => nodes.insert(self.new),
            _ => {}
        }
    }

    fn copy_edges(self, edges: &mut Vec<Edge>) {
        let [old, new] = [self.old, self.new].map(Target::Node);
        for edge in edges.clone() {
            if edge.from == old {
                edges.push(Edge { from: new, ..edge });
            } else if edge.to == old {
                edges.push(Edge { to: new, ..edge });
            }
        }
    }
}

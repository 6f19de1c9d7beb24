//! The options whose promises each node has to keep in a strict run. Faults may change them.
//!
//! The checkers don't see the plan, so each change is passed on to them.

use squall_core::check::Checkers;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Plan, Tuning};
use squall_core::replica::{Options, Quirks, Software};
use squall_core::trace::{ActionKind, Body, FaultSource, Record};

/// The rules allow for clocks that are fast by this much, in parts per million.
const FASTEST_PPM: i32 = 500_000;

/// The settings of all nodes, and the faults that change them.
#[derive(Clone, Debug)]
pub(crate) struct PromisedOptions {
    planned: Vec<Options>,

    /// The faults of the plan that change settings.
    tunings: Vec<(FaultSource, Tuning)>,
    /// Those that are active, in order of beginning.
    active: Vec<ActiveTuning>,
    /// The nodes whose timers or settings are unknown.
    exempt: NodeSet,
    /// Whether the software says that it has no limit for the size of its messages.
    lacks_batch_limit: bool,
}

#[derive(Clone, Copy, Debug)]
struct ActiveTuning {
    fault: u32,
    /// Its place in `tunings`.
    place: usize,
    nodes: NodeSet,
}

impl PromisedOptions {
    /// Holds the nodes to the options of the plan; `None` if it does not ask for that.
    pub(crate) fn new(plan: &Plan, checkers: &mut Checkers) -> Option<Self> {
        // An imitated system has timers and rules of its own.
        if !plan.strict.options || plan.cluster.system.is_some() {
            return None;
        }

        let faults = (0..).zip(&plan.faults).map(|(place, fault)| (FaultSource::Fault(place), &fault.action));
        let storms = (0..).zip(&plan.storms).map(|(place, storm)| (FaultSource::Storm(place), &storm.action));
        let mut tunings = Vec::new();
        for (source, action) in faults.chain(storms) {
            if let Action::Configure { raft, .. } = action {
                tunings.push((source, Tuning::clone(raft)));
            }
        }

        let promised = Self {
            // The checkers must not know which bug is planted.
            planned: plan.machines().map(|machine| Options { bug: None, ..machine.raft }).collect(),

            tunings,
            active: Vec::new(),
            exempt: NodeSet::EMPTY,
            lacks_batch_limit: false,
        };
        promised.tell(promised.nodes(), checkers);
        Some(promised)
    }

    /// Frees the software from the options that it says it lacks. Most of those never get into its plans, but
    /// every plan has timers and a size of batches.
    pub(crate) fn begins(&mut self, software: &dyn Software, checkers: &mut Checkers) {
        for (option, _) in software.lacks() {
            match *option {
                "max_batch_bytes" => self.lacks_batch_limit = true,
                // The promises of most options are measured in election timeouts.
                "election_timeout" => self.exempt = self.nodes(),
                _ => continue,
            }
            self.tell(self.nodes(), checkers);
        }
    }

    /// Follows a record, and tells the checkers of the options that it changes.
    #[inline(never)]
    pub(crate) fn observe(&mut self, record: &Record, checkers: &mut Checkers) {
        let changed = match record.body {
            Body::FaultStarted { fault, source, action: ActionKind::Configure, nodes } => {
                let place = self.tunings.iter().position(|(planned, _)| *planned == source);
                self.active.extend(place.map(|place| ActiveTuning { fault, place, nodes }));
                nodes
            }
            Body::FaultEnded { fault, action: ActionKind::Configure, nodes, .. } => {
                self.active.retain(|active| active.fault != fault);
                nodes
            }
            // A fault may end for the nodes of the core without a record.
            Body::SettledFor { nodes } if !self.active.is_empty() => self.exempting(nodes),
            Body::ClockRate { ppm } if ppm > FASTEST_PPM => {
                self.exempting(record.node.as_node().into_iter().collect())
            }
            _ => return,
        };
        self.tell(changed, checkers);
    }

    fn nodes(&self) -> NodeSet {
        (1..=self.planned.len() as u32).map(NodeId).collect()
    }

    fn exempting(&mut self, nodes: NodeSet) -> NodeSet {
        self.exempt = self.exempt.union(nodes);
        nodes
    }

    fn tell(&self, nodes: NodeSet, checkers: &mut Checkers) {
        for node in nodes.iter() {
            let mut options = self.planned[node.slot()].clone();
            for active in self.active.iter().filter(|active| active.nodes.contains(node)) {
                self.tunings[active.place].1.apply(&mut options);
            }
            if self.lacks_batch_limit {
                options.max_batch_bytes = u32::MAX;
            }

            // Quirks bend the rules on purpose.
            let is_plain = options.quirks == Quirks::default() && !self.exempt.contains(node);
            checkers.hold_to(node, is_plain.then_some(options));
        }
    }
}

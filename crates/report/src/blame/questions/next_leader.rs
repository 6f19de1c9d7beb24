//! The ways in which any node could have been elected, through the moments of one outage.
//!
//! `Ways` are the alternative routes to that goal, each as the set of faults and settings, the *sources*,
//! that stand in it. They are *blocked* if a source stands in each, and a way without sources is *clear*.

use crate::blame::history::History;
use crate::blame::moment::Moment;
use crate::blame::period::{Period, quarter};
use crate::blame::ways::Ways;
use squall_core::ids::NodeId;

/// Maximum number of nodes that are tried as candidates. In a larger cluster they are spread evenly.
const MAX_CANDIDATES: usize = 16;

/// The search for the next leader in one outage. It remembers failed candidacies from moment to moment.
pub(super) struct NextLeader {
    outage: Period,
    /// Whether a node that replaces a sitting leader also has to be able to serve clients.
    must_serve: bool,
    /// For each node, what blocked its last candidacy against a sitting leader.
    missed_chances: Vec<Ways>,
}

impl NextLeader {
    /// The search for any leader.
    pub(super) fn any(history: &History<'_>, outage: Period) -> Self {
        let missed_chances = vec![Ways::NONE; history.plan.cluster.nodes() as usize];
        Self { outage, must_serve: false, missed_chances }
    }

    /// The search for a leader that could serve clients.
    pub(super) fn that_could_serve(history: &History<'_>, outage: Period) -> Self {
        Self { must_serve: true, ..Self::any(history, outage) }
    }

    /// The ways to elect a leader at this moment. `sitting_leader` is the node in the role of leader, if any.
    ///
    /// Each call remembers the candidacies against the sitting leader that were blocked, for later calls.
    pub(super) fn ways_at(&mut self, moment: &Moment<'_>, sitting_leader: Option<NodeId>) -> Ways {
        // An election takes up to two round trips, which are four messages in a row, within one timeout.
        let moment = moment.ignoring_delays_below(quarter(moment.history.min_election_timeout()));

        match sitting_leader {
            Some(leader) => self.ways_to_replace(&moment, leader),
            None => self.ways_to_fill_office(&moment),
        }
    }

    /// The ways to elect a leader while no node is in that role.
    fn ways_to_fill_office(&self, moment: &Moment<'_>) -> Ways {
        let mut ways = Ways::NONE;
        for node in tried_nodes(moment.history) {
            ways.add_all(&moment.ways_to_elect(node, self.outage));
            if ways.has_clear() {
                break;
            }
        }

        // Some node could win, and yet the outage is longer than a plain election. Each failed candidacy
        // restarts the timers of the others, so look at the nodes that do campaign.
        if ways.has_clear() && self.outage.length() > moment.history.max_election_timeout() {
            return self.ways_of_actual_candidates(moment);
        }
        ways
    }

    /// What keeps the nodes that campaign at this moment from winning, if it is only losses and delays.
    /// Otherwise a clear way, so that nothing is blamed.
    ///
    /// Say that n3 could win, but keeps voting for n2, whose incoming votes get lost. This returns `{loss}`.
    fn ways_of_actual_candidates(&self, moment: &Moment<'_>) -> Ways {
        let candidates = moment.history.nodes().filter(|node| moment.history.campaigns(*node, moment.at));
        let mut ways = Ways::NONE;
        for node in candidates.take(MAX_CANDIDATES) {
            ways.add_all(&moment.ways_to_elect(node, self.outage));
        }

        // A candidate that is cut off completely restarts nobody's timer.
        let blocking = moment.blocking_sources_found();
        ways.retain(|way| !way.intersects(blocking));

        if ways.are_blocked() { ways } else { Ways::clear() }
    }

    /// The ways in which another node could replace `leader`, which is still in office.
    fn ways_to_replace(&mut self, moment: &Moment<'_>, leader: NodeId) -> Ways {
        let mut ways = Ways::NONE;
        for node in tried_nodes(moment.history) {
            // Only a node that does not hear the leader campaigns. If it has failed and follows again, its
            // chance is gone, and what blocked it then still counts.
            let campaigns = moment.history.campaigns(node, moment.at);
            let is_challenger = node != leader && (campaigns || moment.hears_nothing(leader, node));
            if !is_challenger {
                ways.add_all(&self.missed_chances[node.slot()]);
                continue;
            }

            let challenge = self.ways_to_challenge(moment, node, leader);
            ways.add_all(&challenge);
            if campaigns {
                self.missed_chances[node.slot()] = challenge.only_if_blocked();
            }
        }
        ways
    }

    /// The ways in which `node` could win an election against `leader`, which is still in office.
    ///
    /// Say that a partition cuts n3 off from the leader n1 and from n2. Then n3 has no way: with the
    /// partition it gets no votes, and without it n3 would not campaign.
    fn ways_to_challenge(&self, moment: &Moment<'_>, node: NodeId, leader: NodeId) -> Ways {
        // With pre-vote or stickiness, a voter that hears the leader refuses everybody else.
        let raft = &moment.history.plan.cluster.raft;
        let protects_leader = raft.pre_vote || raft.sticky;
        let hears_leader = |voter| voter == leader || moment.hiding_leader(leader, voter).is_empty();
        let is_loyal = |voter| protects_leader && hears_leader(voter);
        let mut ways = moment.ways_to_elect_despite(node, self.outage, is_loyal);

        // The node campaigns only because sources hide the leader from it. A way that needs all of these
        // sources gone is no way, since the node would hear the leader again.
        let hiding = moment.blocking_heartbeats(leader, node).or_else(|| moment.hiding_leader(leader, node));
        if !hiding.is_empty() {
            ways.retain(|way| !way.contains_all(hiding));
        }

        if self.must_serve && ways.are_blocked() {
            return ways.and(&moment.ways_to_serve_as_leader(node));
        }
        ways
    }
}

/// The nodes that are tried as candidates: all, or up to [`MAX_CANDIDATES`] at equal distances.
fn tried_nodes(history: &History<'_>) -> impl Iterator<Item = NodeId> + use<> {
    let nodes = history.plan.cluster.nodes() as usize;
    history.nodes().step_by(nodes.div_ceil(MAX_CANDIDATES))
}

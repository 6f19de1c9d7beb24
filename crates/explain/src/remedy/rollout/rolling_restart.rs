//! Rehearses one rolling restart that gives all members of a real system's cluster new settings.
//!
//! While it lasts, some members have the old settings and some the new. A [`RestartOrder`] restarts the
//! members in one order and up to one point of the way, and then upsets the leader. Each script runs with the
//! change of settings, and is compared with the two *ends*: the same script with only the old settings, or
//! only the new.
//!
//! **The restart holds unless the mixture breaks a rule of safety, or fares worse than both ends.** It also
//! fails, without any run, if a leader's lease could outlast the election timeout of another member.

use super::deployable::{Stage, longest_lease};
use crate::remedy::Setting;
use crate::remedy::timers::calm_trials::calm;
use crate::remedy::timers::setting::one_way;
use squall_core::ids::NodeId;
use squall_core::plan::{
    Action, Arrival, Clients, End, Expectation, Fault, Implementation, Plan, Shape, Start, System, Target,
    Tuning,
};
use squall_core::time::{Duration, Time};
use squall_core::trace::ActionKind;
use squall_experiment::{EARLY_ERROR, Figure, Runner, Trial, Trials};
use std::ops::Range;

/// Clients are served worse if their outages or failures exceed those at both ends by this share.
const MARGIN: f64 = 0.15;

/// The time from one restart to the next, in longest election timeouts. A member is down for one of these,
/// and has the others to catch up.
const TIMEOUTS_PER_RESTART: u64 = 3;

/// For how many longest election timeouts a run goes on after the upset. By then the election is long over.
const TIMEOUTS_AFTER_UPSET: u64 = 4;

/// Clients begin this many operations in the shortest election timeout, so that some meet a stale leader.
const OPERATIONS_PER_SHORTEST_TIMEOUT: u64 = 10;

/// They begin at most this many in the longest election timeout, so that runs stay short.
const MOST_OPERATIONS_PER_LONGEST_TIMEOUT: u64 = 100;

/// A scenario of which only the clients are used. They mostly read, and all use one key, so a stale read
/// shows.
const READING_CLIENTS: &str = r#"(format: 1, name: "rollout", duration: "1s", cluster: (voters: 3),
    clients: (count: 6, mix: (put: 0.3, get: 0.7), keys: 1))"#;

const STALE_READS: &str =
    "a leader's lease would outlast the election timeout of others, so reads could be stale";

/// A restart of all members, one at a time, with new settings.
pub(super) struct RollingRestart<'a> {
    pub(super) system: System,
    /// The cluster with its old settings.
    pub(super) before: &'a Plan,
    /// The new settings.
    pub(super) after: Stage,
}

/// What a rehearsal has shown.
pub(super) enum RehearsalResult {
    /// Nothing went wrong. That is evidence only if clients were served.
    Holds {
        served_clients: bool,
    },
    Fails {
        objection: String,
    },
}

/// What happens to the leader while a rolling restart is under way.
#[derive(Clone, Copy)]
enum Upset {
    CutOff,
    Crash,
    /// It transfers its leadership to the member that was restarted first.
    HandOver,
}

/// The course of one run. Node 1 leads at first.
struct RestartOrder {
    /// The members that are restarted, in order.
    restarted: Vec<NodeId>,
    /// What happens then, while the others wait for their turn.
    upset: Option<Action>,
}

/// A way in which the mixture of settings can be worse than an end: in words, and as a test of their runs.
type Harm = (&'static str, fn(&Trials, &Trials) -> bool);

/// All harms, the gravest first.
const HARMS: [Harm; 4] = [
    ("a rule of safety was broken on the way", Trials::break_safety),
    (MORE_ELECTIONS, |mixed, end| exceeds(mixed, end, |trial| trial.elections, 0.0)),
    (WORSE_SERVICE, |mixed, end| exceeds(mixed, end, Trial::unserved, MARGIN)),
    (WORSE_SERVICE, |mixed, end| exceeds(mixed, end, Trial::failed_operations, MARGIN)),
];
const MORE_ELECTIONS: &str = "there are more elections on the way than with the old or the new settings";
const WORSE_SERVICE: &str = "clients are served worse on the way than with the old or the new settings";

impl RollingRestart<'_> {
    /// Rehearses this restart, each script with these seeds; `None` if the runs were interrupted.
    pub(super) fn rehearse(&self, seeds: &Range<u64>, runner: &Runner) -> Option<RehearsalResult> {
        // Where lease and timeout are close, runs show a stale read only by luck. So that is calculated.
        if self.lets_lease_outlast_timeout() {
            return Some(RehearsalResult::Fails { objection: STALE_READS.into() });
        }

        // Under load entries stand in for heartbeats. Only an idle cluster shows that heartbeats are too
        // rare.
        let loaded = self.under_load();
        let idle = Plan { clients: None, ..loaded.clone() };
        let situations = [
            (&idle, Some(Upset::HandOver)),
            (&loaded, Some(Upset::CutOff)),
            (&loaded, Some(Upset::Crash)),
            (&loaded, Some(Upset::HandOver)),
            (&loaded, None),
        ];

        let mut served_clients = true;
        for (old, upset) in situations {
            let new = &self.after.put(old);
            let mixed = self.run_scripts(old, Some(new), upset, seeds, runner)?;

            // The mixture is seldom worse than the end with the longer timers, so that end is tried first.
            let ends = if Setting::of(new) > Setting::of(old) { [new, old] } else { [old, new] };
            let run_end = |end| self.run_scripts(end, None, upset, seeds, runner);
            if let Some(&harm) = harms_beyond(&mixed, ends.into_iter().map(run_end))?.first() {
                return Some(RehearsalResult::Fails { objection: harm.into() });
            }

            if old.clients.is_some() {
                served_clients &= mixed.0.iter().any(|trial| trial.done > 0);
            }
        }
        Some(RehearsalResult::Holds { served_clients })
    }

    /// Whether a leader with the old settings or the new could answer reads after voters with the other
    /// settings have timed out, and for longer than is possible today.
    ///
    /// For example, TiKV's timeout goes from 10 s to 2 s. An old leader that is cut off serves reads for its
    /// lease of 9 s, while the restarted voters can elect another leader after 2 s.
    fn lets_lease_outlast_timeout(&self) -> bool {
        let old = self.before;
        let new = &self.after.put(old);
        let in_mixture = self.excess_of_lease(old, new).max(self.excess_of_lease(new, old));

        // Members that differ today may be at that risk already. No restart could then be free of it.
        in_mixture > self.excess_of_lease(old, old)
    }

    /// By how many nanoseconds the longest lease in the plan `leaders` exceeds the shortest election timeout
    /// in the plan `voters`; 0 if it does not.
    fn excess_of_lease(&self, leaders: &Plan, voters: &Plan) -> u64 {
        let lease = longest_lease(leaders, self.system);
        let timeouts = voters.machines().map(|machine| machine.raft.election_timeout.0);
        lease.nanos().saturating_sub(timeouts.min().unwrap_or(lease).nanos())
    }

    /// Runs all scripts with one kind of upset on a plan. Members come back with the settings of the plan
    /// `new`, or with their old ones if that is `None`.
    fn run_scripts(
        &self,
        plan: &Plan,
        new: Option<&Plan>,
        upset: Option<Upset>,
        seeds: &Range<u64>,
        runner: &Runner,
    ) -> Option<Trials> {
        let mut scripts = scripts(plan.cluster.voters, upset);

        // Vault's leader chooses its successor itself.
        let names_none =
            plan.cluster.system.is_some_and(|it| it.missing_call(ActionKind::Transfer).is_some());
        if names_none && matches!(upset, Some(Upset::HandOver)) {
            scripts.iter_mut().for_each(|script| script.upset = Some(Action::StepDown(Target::Leader)));
        }
        let plans: Vec<Plan> = scripts.iter().map(|script| self.scripted(plan, new, script)).collect();

        let by_script = runner.runs(plan, &Vec::from_iter(&plans), seeds.clone())?;
        Some(Trials(by_script.into_iter().flat_map(|trials| trials.0).collect()))
    }

    /// The shortest election timeout that any member has, before or after the restart.
    fn shortest_timeout(&self) -> Duration {
        let before = self.before.machines().map(|machine| machine.raft.election_timeout.0);
        before.fold(self.after.timers.least, Duration::min)
    }

    /// The longest election timeout that any member has, before or after the restart.
    fn longest_timeout(&self) -> Duration {
        let before = self.before.machines().map(|machine| machine.raft.election_timeout.1);
        before.fold(self.after.timers.most, Duration::max)
    }

    /// The cluster with its old settings and without its faults, under a load that can show a stale read.
    fn under_load(&self) -> Plan {
        let mut plan = calm(self.before, Setting::of(self.before));

        // That load replaces all of the scenario's own, but its clients keep their habits.
        let mut clients = self.reading_clients();
        if let Some(Clients { deletes, deadline, leave_busy, discover_members, .. }) = plan.clients {
            clients = Clients { deletes, deadline, leave_busy, discover_members, ..clients };
        }
        plan.clients = Some(clients);

        // Only Squall's own Raft takes new settings in a run. Scripts rely on node 1 leading at first.
        plan.cluster.implementation = Implementation::Squall;
        plan.cluster.first_leader = Some(NodeId(1));

        // Unless it is expected, linearizability is waived where timeouts differ.
        plan.expectations = vec![Expectation::Linearizable];
        plan
    }

    /// Clients whose pace and patience suit the timers of both ends.
    fn reading_clients(&self) -> Clients {
        let (template, _) = squall_language::scenario::read(READING_CLIENTS).expect("a valid scenario");
        let clients = template.clients.expect("that scenario has clients");
        let shortest = self.shortest_timeout().nanos();
        let longest = self.longest_timeout().nanos();

        // The rates are for all clients together, so each pauses for longer the more there are.
        let between_operations =
            (shortest / OPERATIONS_PER_SHORTEST_TIMEOUT).max(longest / MOST_OPERATIONS_PER_LONGEST_TIMEOUT);
        let pause = Duration::from_nanos(between_operations).saturating_mul(clients.count.into());

        // Clients give up well within an election timeout, but not before an answer can have come.
        let four_round_trips = one_way(self.before).saturating_mul(8);
        let timeout = Duration::from_nanos(shortest / 2).max(four_round_trips);

        Clients { arrival: Arrival::OpenLoop { mean: pause }, timeout, ..clients }
    }

    /// A plan with the restarts and the upset of a script. Members come back with the settings of the plan
    /// `new`, or with their old ones if that is `None`.
    fn scripted(&self, plan: &Plan, new: Option<&Plan>, script: &RestartOrder) -> Plan {
        let timeout = self.longest_timeout();
        let mut plan = plan.clone();

        // The first timeout is for the cluster to start.
        let mut now = timeout;
        for &node in &script.restarted {
            let target = Target::Node(node);
            let stop = Action::Stop { target, hand_over: self.system.hands_over() };
            plan.faults.push(fault_at(now, End::For(timeout), stop));

            // The member gets its settings in the last nanosecond before it starts again.
            if let Some(new) = new {
                let last_moment = Duration::from_nanos(now.saturating_add(timeout).nanos() - 1);
                plan.faults.push(fault_at(
                    last_moment,
                    End::Never,
                    Action::Configure { target, raft: tuning(new) },
                ));
            }
            now = now.saturating_add(timeout.saturating_mul(TIMEOUTS_PER_RESTART));
        }

        if let Some(upset) = &script.upset {
            plan.faults.push(fault_at(now, End::Never, upset.clone()));
            now = now.saturating_add(timeout.saturating_mul(TIMEOUTS_AFTER_UPSET));
        }
        plan.duration = now;
        plan
    }
}

/// The ways in which the `mixed` runs are worse than those of all `ends`, the gravest first. `ends` makes
/// the runs of an end only when it is asked for them, and gives `None` if they were interrupted.
fn harms_beyond(mixed: &Trials, ends: impl Iterator<Item = Option<Trials>>) -> Option<Vec<&'static str>> {
    let mut harms = HARMS.to_vec();
    for end in ends {
        let end = end?;
        harms.retain(|(_, shows)| shows(mixed, &end));

        // The other end can't add a harm, so its runs are spared.
        if harms.is_empty() {
            break;
        }
    }
    Some(harms.into_iter().map(|(words, _)| words).collect())
}

/// Whether a figure is beyond doubt higher with the mixture than at an end, by more than this share.
fn exceeds(mixed: &Trials, end: &Trials, figure: Figure, margin: f64) -> bool {
    mixed.change_from(end, figure).rose(end.mean(figure) * margin, EARLY_ERROR)
}

/// The scripts with one kind of upset, or without any. The leader is restarted first in half of them, and
/// last in the others.
///
/// With three voters and an upset there are four. They restart n1; n1 and n2; n3; and n3 and n2.
fn scripts(voters: u32, upset: Option<Upset>) -> Vec<RestartOrder> {
    let leader_first: Vec<NodeId> = (1..=voters).map(NodeId).collect();
    let leader_last: Vec<NodeId> = (1..=voters).rev().map(NodeId).collect();

    // An upset comes when one member, a majority, or all but one have been restarted. Without an upset the
    // restart is complete.
    let majority = voters / 2 + 1;
    let mut counts = if upset.is_some() { vec![1, majority, voters - 1] } else { vec![voters] };
    counts.dedup();

    let mut scripts = Vec::new();
    for order in [leader_first, leader_last] {
        let action = upset.map(|upset| match upset {
            Upset::CutOff => Action::Partition(Shape::Isolate(Target::Leader)),
            Upset::Crash => Action::Crash(Target::Leader),
            Upset::HandOver => Action::Transfer(Target::Node(order[0])),
        });
        for &count in &counts {
            scripts.push(RestartOrder { restarted: order[..count as usize].to_vec(), upset: action.clone() });
        }
    }
    scripts
}

/// A fault that begins exactly this long after the start of the run.
fn fault_at(time: Duration, end: End, action: Action) -> Fault {
    Fault {
        id: None,
        start: Start::At(Time::ZERO + time),
        spread: Duration::ZERO,
        end,
        action,
        refused: false,
    }
}

/// The change that gives a member those settings of a plan that advice may change.
fn tuning(plan: &Plan) -> Box<Tuning> {
    // Only the named fields of the options are applied.
    let mut names = vec!["heartbeat", "election_timeout", "max_lease"];

    // If single members have their own setting for pre-vote, the advice leaves that alone.
    if plan.cluster.overrides.values().all(|overrides| overrides.pre_vote.is_none()) {
        names.push("pre_vote");
    }
    Box::new(Tuning { names, options: plan.cluster.raft.clone() })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The numbers of the members that each script restarts.
    fn orders(voters: u32, upset: Option<Upset>) -> Vec<Vec<u32>> {
        let numbers = |script: RestartOrder| script.restarted.iter().map(|node| node.0).collect();
        scripts(voters, upset).into_iter().map(numbers).collect()
    }

    #[test]
    fn an_upset_comes_at_each_point_of_the_way_in_both_orders() {
        assert_eq!(orders(3, Some(Upset::Crash)), [vec![1], vec![1, 2], vec![3], vec![3, 2]]);
        assert_eq!(orders(5, Some(Upset::Crash))[..3], [vec![1], vec![1, 2, 3], vec![1, 2, 3, 4]]);
        assert_eq!(orders(3, None), [[1, 2, 3], [3, 2, 1]]);
    }

    #[test]
    fn a_mixture_has_to_be_worse_than_both_ends_to_fail() {
        let runs = |elections| Trials(vec![Trial { elections, ..Trial::default() }; 16]);
        let harms = |old, mixed, new| harms_beyond(&runs(mixed), [old, new].into_iter().map(runs).map(Some));
        assert_eq!(harms(2, 3, 3), Some(vec![]));
        assert_eq!(harms(3, 3, 2), Some(vec![]));
        assert_eq!(harms(2, 3, 2), Some(vec![MORE_ELECTIONS]));
    }
}

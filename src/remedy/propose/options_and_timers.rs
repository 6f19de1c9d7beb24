//! Proposes the remedies that are worth a try in any run: options of the protocol, and other timers.
//!
//! [`Proposals::add`] takes the kind of a remedy, its name, its cost, and a closure that changes a copy of
//! the plan. It drops changes that do nothing or are invalid.

use super::measures::Kind;
use super::proposals::Proposals;
use crate::import::spelling;
use crate::remedy::cost::{Burden, Cost};
use crate::remedy::rollout::deployable;
use crate::remedy::timers::stalls::TOLERATED;
use crate::remedy::{Setting, Stalls};
use squall_core::plan::{Plan, System};
use squall_core::replica::Options;
use squall_core::time::Duration;

/// Longer election timeouts are tried at these multiples of the present ones.
const LONGER: [u64; 2] = [2, 5];

/// After a failure, shorter election timeouts are tried at these fractions of the present ones.
const SHORTER: [u64; 2] = [2, 5];

/// An option of the protocol that can be switched on.
struct Switch {
    name: &'static str,
    cost: &'static str,
    is_on: fn(&Options) -> bool,
    turn_on: fn(&mut Options),
}

const SWITCHES: [Switch; 3] = [
    Switch {
        name: "pre-vote",
        cost: "one more round trip in each election",
        is_on: |raft| raft.pre_vote,
        turn_on: |raft| raft.pre_vote = true,
    },
    Switch {
        name: "check-quorum",
        cost: "late answers can depose a leader",
        is_on: |raft| raft.check_quorum,
        turn_on: |raft| raft.check_quorum = true,
    },
    Switch {
        name: "leader stickiness",
        cost: "no votes while a useless leader is heard",
        is_on: |raft| raft.sticky,
        turn_on: |raft| raft.sticky = true,
    },
];

/// Proposes to switch on the options that are off: first each alone, then several together.
pub(super) fn propose_options(plan: &Plan, proposals: &mut Proposals<'_>) {
    let mut switches = SWITCHES;
    if spelling::predate_pre_vote(&plan.extras.written_as) {
        let [pre_vote, ..] = &mut switches;
        pre_vote.cost = "an upgrade to a release that has it";
    }

    let off: Vec<Switch> =
        switches.into_iter().filter(|switch| !(switch.is_on)(&plan.cluster.raft)).collect();
    for alone in off.chunks(1) {
        propose_together(alone, proposals);
    }

    // Some partial partitions need several options at once.
    for count in 2..=off.len() {
        propose_together(&off[..count], proposals);
    }
}

/// Proposes one remedy that switches all these options on.
fn propose_together(switches: &[Switch], proposals: &mut Proposals<'_>) {
    let mut names = Vec::new();
    let mut cost = Cost::default();
    for switch in switches {
        names.push(switch.name);
        cost = cost.and(Burden::Slight, switch.cost);
    }

    proposals.add(Kind::Options, names.join(" + "), cost, |plan| {
        for switch in switches {
            (switch.turn_on)(&mut plan.cluster.raft);
        }
    });
}

/// Proposes timers near the present ones. A cluster that imitates a real system gets only timers that the
/// system accepts.
pub(super) fn propose_timers(plan: &Plan, proposals: &mut Proposals<'_>) {
    match plan.extras.system {
        Some(system) => propose_timers_of_system(plan, system, proposals),
        None => {
            propose_timeouts(plan, proposals);
            propose_faster_heartbeat(plan, proposals);
        }
    }
}

/// Proposes the shorter timers that [`propose_timers`] leaves out, for a run that has failed. They are a poor
/// trade for a small gain, but they may be all that meets an expectation.
pub(super) fn propose_risky_timers(plan: &Plan, proposals: &mut Proposals<'_>) {
    let present = Setting::of(plan);
    let Some(system) = plan.extras.system else {
        let divided = |time: Duration| Duration::from_nanos((time.nanos() / SHORTER[1]).max(1));
        let [least, most, heartbeat] = [present.least, present.most, present.heartbeat].map(divided);
        return propose_setting(plan, Setting { least, most, heartbeat }, proposals);
    };

    let stalls = Stalls::of(plan, None);
    let shortest_first = deployable::choices(system);
    for divisor in SHORTER {
        let is_short_enough = |setting: &&Setting| setting.least.saturating_mul(divisor) <= present.least;
        let Some(&setting) = shortest_first.iter().rfind(is_short_enough) else { continue };

        // Only an assumption can be set aside, not a measurement.
        if matches!(stalls, Stalls::Assumed(_)) || stalls.cautious_estimate(system, setting) <= TOLERATED {
            propose_setting_of_system(plan, system, setting, proposals);
        }
    }
}

/// Proposes exactly these timers.
pub(super) fn propose_setting(plan: &Plan, setting: Setting, proposals: &mut Proposals<'_>) {
    let Setting { least, most, heartbeat } = setting;
    let name = format!("election timeouts from {least} to {most} and a heartbeat every {heartbeat}");
    let cost = Cost::of_timeouts(plan, least, most);
    proposals.add(Kind::Timers, name, cost, |plan| *plan = setting.put(plan.clone()));
}

/// Proposes election timeouts that are shorter, longer, or spread more widely. The heartbeat stays.
fn propose_timeouts(plan: &Plan, proposals: &mut Proposals<'_>) {
    let (least, most) = plan.cluster.raft.election_timeout;
    let mut ranges = vec![(half(least), half(most))];
    for factor in LONGER {
        ranges.push((least.saturating_mul(factor), most.saturating_mul(factor)));
    }

    // In a narrow range several nodes time out together, and split the votes.
    let quarter = half(half(least));
    if most < least.saturating_add(quarter) {
        ranges.push((least, least.saturating_mul(2)));
    }

    for (least, most) in ranges {
        // Timers that run out between heartbeats help nobody.
        if least <= plan.cluster.raft.heartbeat {
            continue;
        }
        let name = format!("election timeouts from {least} to {most}");
        let cost = Cost::of_timeouts(plan, least, most);
        proposals.add(Kind::Timers, name, cost, |plan| plan.cluster.raft.election_timeout = (least, most));
    }
}

fn propose_faster_heartbeat(plan: &Plan, proposals: &mut Proposals<'_>) {
    let heartbeat = half(plan.cluster.raft.heartbeat);
    let name = format!("a heartbeat every {heartbeat}");
    let cost = Cost::new(Burden::Work, "twice as many heartbeats");
    proposals.add(Kind::Timers, name, cost, |plan| plan.cluster.raft.heartbeat = heartbeat);
}

/// Proposes those of a system's usual timers that are about half, twice and five times as long as the plan's.
fn propose_timers_of_system(plan: &Plan, system: System, proposals: &mut Proposals<'_>) {
    let present = plan.cluster.raft.election_timeout.0;
    let shortest_first = deployable::choices(system);
    let mut settings: Vec<Setting> = Vec::new();

    // Real machines stall now and then. Shorter timers must not turn too many stalls into elections.
    let stalls = Stalls::of(plan, None);
    let shorter = shortest_first.iter().rfind(|setting| {
        setting.least.saturating_mul(2) <= present && stalls.cautious_estimate(system, **setting) <= TOLERATED
    });
    settings.extend(shorter);

    for factor in LONGER {
        settings
            .extend(shortest_first.iter().find(|setting| setting.least >= present.saturating_mul(factor)));
    }

    for setting in settings {
        propose_setting_of_system(plan, system, setting, proposals);
    }
}

fn propose_setting_of_system(plan: &Plan, system: System, setting: Setting, proposals: &mut Proposals<'_>) {
    let Some(name) = deployable::name(plan, system, setting) else { return };
    let cost = Cost::of_timeouts(plan, setting.least, setting.most);
    proposals.add(Kind::Timers, name, cost, |plan| *plan = deployable::with_timers(plan, setting));
}

/// Half of a time, but at least a nanosecond.
fn half(time: Duration) -> Duration {
    Duration::from_nanos((time.nanos() / 2).max(1))
}

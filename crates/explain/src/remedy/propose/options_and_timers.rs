//! Proposes the remedies that are worth a try in any run: options of the protocol, and other timers.
//!
//! `Proposals::add` takes the kind of a remedy, its name, its cost, and a closure that changes a copy of
//! the plan. It drops changes that do nothing or are invalid.

use super::measures::{Kind, Measure, Remedy, option_remedies};
use super::proposals::Proposals;
use crate::remedy::cost::{Burden, Cost};
use crate::remedy::rollout::deployable;
use crate::remedy::timers::stalls::TOLERATED;
use crate::remedy::{Setting, Stalls};
use squall_core::plan::{Implementation, Plan, System};
use squall_core::replica::Options;
use squall_core::time::Duration;
use squall_import::spelling;
use squall_language::adapters;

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
        cost: "a leader steps down if most followers answer slowly",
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
    let off = switched_off(plan);
    for alone in off.chunks(1) {
        propose_together(alone, proposals);
    }

    // Some partial partitions need several options at once.
    for count in 2..=off.len() {
        propose_together(&off[..count], proposals);
    }
}

fn switched_off(plan: &Plan) -> Vec<Switch> {
    let mut switches = SWITCHES;
    let [pre_vote, ..] = &mut switches;
    if spelling::predate_pre_vote(&plan.cluster.written_as) {
        pre_vote.cost = "an upgrade to a release that has it";
    } else if plan.cluster.system == Some(System::Consul) {
        pre_vote.cost = "one more round trip in each election; it needs Consul 1.20.2 or later";
    }
    switches.into_iter().filter(|switch| !switch.is_on_everywhere(plan)).collect()
}

impl Switch {
    fn is_on_everywhere(&self, plan: &Plan) -> bool {
        plan.machines().all(|machine| (self.is_on)(&machine.raft))
    }
}

/// A remedy of its own for each option that the `changed` plan switches on, and one for its timers.
pub fn single_changes(plan: &Plan, changed: &Plan) -> Vec<Remedy> {
    let mut remedies = Vec::new();
    let mut add =
        |kind, name, cost, plan| remedies.push(Remedy { kind, cost, ..Remedy::new(Measure { name, plan }) });

    for switch in switched_off(plan).iter().filter(|switch| switch.is_on_everywhere(changed)) {
        let mut variant = plan.clone();
        (switch.turn_on)(&mut variant.cluster.raft);
        add(Kind::Options, switch.name.into(), Cost::new(Burden::Slight, switch.cost), variant);
    }

    let (old, new) = (Setting::of(plan), Setting::of(changed));
    if old != new || deployable::timers_differ(plan) != deployable::timers_differ(changed) {
        let (name, cost) = describe_timers(plan, new);
        add(Kind::Timers, name, cost, deployable::with_timers(plan, new));
    }
    remedies
}

/// Squall's Raft in the place of a plan's implementation, and its remedies that need an option which that
/// implementation lacks.
pub fn missing_features(plan: &Plan) -> (Plan, Vec<Remedy>) {
    let with = |plan: &Plan, implementation| {
        let mut plan = plan.clone();
        plan.cluster.implementation = implementation;
        plan
    };
    let stand_in = with(plan, Implementation::Squall);

    let mut remedies = option_remedies(&stand_in);
    remedies.retain_mut(|remedy| {
        let lacked = adapters::unexpressed(&with(&remedy.measure.plan, plan.cluster.implementation));
        let names: Vec<String> = lacked.iter().map(|feature| format!("`{}`", feature.about())).collect();
        let work = format!("adding {} to your Raft, which lacks that", names.join(" and "));
        remedy.cost = remedy.cost.clone().and(Burden::Repair, work);
        !lacked.is_empty()
    });
    (stand_in, remedies)
}

/// The name and the cost of these timers in the place of a plan's own.
fn describe_timers(plan: &Plan, setting: Setting) -> (String, Cost) {
    let Setting { least, most, heartbeat } = setting;
    let old = Setting::of(plan);
    let of_timeouts = format!("election timeouts from {least} to {most}");
    let of_heartbeat = format!("a heartbeat every {heartbeat}");

    let (name, cost) = if setting == old {
        (of_timeouts, Cost::new(Burden::Slight, "no member keeps timers of its own"))
    } else if (least, most) == (old.least, old.most) {
        let cost = if heartbeat < old.heartbeat { "more heartbeats" } else { "fewer heartbeats may be lost" };
        (of_heartbeat, Cost::new(Burden::Work, cost))
    } else if heartbeat == old.heartbeat {
        (of_timeouts, Cost::of_timeouts(plan, least, most))
    } else {
        (format!("{of_timeouts} and {of_heartbeat}"), Cost::of_timeouts(plan, least, most))
    };
    (plan.cluster.system.and_then(|system| deployable::name(plan, system, setting)).unwrap_or(name), cost)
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
    match plan.cluster.system {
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
    let Some(system) = plan.cluster.system else {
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
    let (name, cost) = describe_timers(plan, setting);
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
        propose_setting(plan, Setting { least, most, ..Setting::of(plan) }, proposals);
    }
}

fn propose_faster_heartbeat(plan: &Plan, proposals: &mut Proposals<'_>) {
    let heartbeat = half(plan.cluster.raft.heartbeat);
    propose_setting(plan, Setting { heartbeat, ..Setting::of(plan) }, proposals);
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

//! Puts the plan of a random run together.
//!
//! That takes two steps. The first draws everything that the profile describes, for any implementation alike.
//! The second [completes](complete) the plan: it removes what the implementation does not support, and adds
//! what the run *owes*: expectations such as "a leader within 3 s after the faults end". A run *settles* when
//! its faults end.
//!
//! Each string that is passed to `streams` names the random stream of one field.

use super::numbers::one_in;
use super::streams::Streams;
use super::{clients, cluster, connections, faults, membership_changes, network};
use crate::liveness_bounds::{owed_after_settling, owed_by_a_core};
use squall_core::collections::SharedSort;
use squall_core::plan::{Action, Core, Implementation, Plan, Profile, Settle, Strict, Transport};
use squall_core::replica::{Changes, Options};
use squall_core::rng::Rate;
use squall_core::time::Duration;
use squall_language::adapters::{self, Unexpressed};

pub(crate) use super::numbers::{choose, rounded};

/// Results files and baselines store this number. Raise it when a profile draws another plan for a seed, or
/// when runs record other features. The results in `tests/released` are merged to other figures otherwise.
pub const DRAW_REVISION: u32 = 1;

/// Number of seeds that stand for all runs of a profile.
pub const SAMPLE: u64 = 100;

/// Only runs up to this length are made longer so that they can owe more.
const LONGEST_EXTENDED: Duration = Duration::from_secs(60);

/// Such a run is extended in this many equal steps, up to twice its length.
const EXTENSION_STEPS: u64 = 4;

/// Of the runs that settle for a core, one out of this many keeps its options as they were drawn.
const UNPROTECTED_CORE_ONE_IN: u64 = 4;

/// Members count only once they are applied in one run out of this many that change them.
const ONCE_APPLIED_ONE_IN: u64 = 4;

/// The share of puts that delete their key, in runs whose clients delete.
const SHARE_OF_DELETES: f64 = 0.25;

/// The plan of the random run with this seed, with what is expected of it after settling. The run lasts up to
/// twice as long as the profile says if more can be expected then. What the profile's implementation does not
/// support is [left out](left_out).
///
/// The plan expects only what fits into its length. A hunt also waits for a late recovery: `Hunter::plan` has
/// its run.
pub fn draw(profile: &Profile, seed: u64) -> Plan {
    complete(draw_everything(profile, seed))
}

/// What the seed draws but the profile's implementation does not support, each switch once.
pub fn left_out(profile: &Profile, seed: u64) -> Vec<Unexpressed> {
    // Squall's own Raft supports everything, so no plan has to be drawn for it.
    if profile.implementation == Implementation::Squall {
        return Vec::new();
    }
    unsupported(&draw_everything(profile, seed))
}

/// What is left out of every run of the profile, judged by the first hundred seeds. Such a profile misses
/// part of its purpose.
pub fn always_left_out(profile: &Profile) -> Vec<Unexpressed> {
    let runs: Vec<Vec<Unexpressed>> = (0..SAMPLE).map(|seed| left_out(profile, seed)).collect();

    // Runs may ask for different unsupported values of one option. So they are compared by `about`, which
    // names only the option or the fault.
    let mut always = Vec::new();
    for item in runs.iter().flatten() {
        let has_subject = |run: &Vec<Unexpressed>| run.iter().any(|other| other.about() == item.about());
        if runs.iter().all(has_subject) {
            always.push(*item);
        }
    }

    always.sort_shared_by_key(|item| (item.about(), item.switch));
    always.dedup_by_key(|item| item.switch);
    always
}

/// The options and faults of a plan that its implementation does not support. Each is listed once for its
/// *switch*, which is the way that scenarios write it.
pub(crate) fn unsupported(plan: &Plan) -> Vec<Unexpressed> {
    let mut items = adapters::unexpressed(plan);
    items.dedup_by_key(|item| item.switch);
    items
}

/// Gives a drawn plan this transport, and decides again what the run owes.
pub(crate) fn with_transport(mut plan: Plan, transport: Transport) -> Plan {
    if plan.network.transport == transport {
        return plan;
    }
    plan.network.transport = transport;
    with_expectations(&plan, plan.duration)
}

/// Removes the faults and the storms whose action is unwanted.
fn remove_actions(plan: &mut Plan, is_unwanted: impl Fn(&Action) -> bool) {
    plan.faults.retain(|fault| !is_unwanted(&fault.action));
    plan.retain_storms(|storm| !is_unwanted(&storm.action));
}

/// Removes from a drawn plan what its implementation does not support, and adds what the run owes. A short
/// run is made up to twice as long if it owes more then.
pub(crate) fn complete(mut plan: Plan) -> Plan {
    adapters::restrict(&mut plan);

    // The profile asked for these faults, so what they destroy is no bug of the software.
    plan.allows_data_loss = plan.can_lose_data();

    let mut best = with_expectations(&plan, plan.duration);
    if plan.duration > LONGEST_EXTENDED {
        return best;
    }

    // A bound is expected only if it ends within the run. So a run of 20 s is also tried with 25, 30, 35 and
    // 40 s, and the shortest with the most expectations wins. Steps are whole milliseconds, like bounds.
    let step_millis = plan.duration.nanos() / 1_000_000 / EXTENSION_STEPS;
    for steps in 1..=EXTENSION_STEPS {
        let extension = Duration::from_millis(step_millis * steps);
        let longer = with_expectations(&plan, plan.duration.saturating_add(extension));
        if longer.expectations.len() > best.expectations.len() {
            best = longer;
        }
    }
    best
}

/// A copy of the plan that has this length, and expects what a run of this length owes.
fn with_expectations(plan: &Plan, duration: Duration) -> Plan {
    let mut plan = Plan { duration, ..plan.clone() };
    plan.expectations = owed_after_settling::expectations(&plan);
    owed_by_a_core::add_expectations(&mut plan);
    plan
}

/// The plan of a seed without expectations, including what the implementation does not support.
fn draw_everything(profile: &Profile, seed: u64) -> Plan {
    let seeds = [seed];
    let streams = Streams::new(&seeds);

    // The seed may belong to a profile that is mixed in, and that may be a mixture itself.
    let mut source = profile;
    while let Some(other) = draw_from_mixture(&streams, source, profile.implementation) {
        source = other;
    }

    draw_unmixed(profile.implementation, source, seed, &seeds)
}

/// Draws one of the profiles that are mixed into this one, each for its share of the seeds. `None` for the
/// remaining seeds, which use the profile's own ranges.
fn draw_from_mixture<'p>(
    streams: &Streams<'_>,
    profile: &'p Profile,
    implementation: Implementation,
) -> Option<&'p Profile> {
    // With the profile's name in that of the stream, nested mixtures draw independently.
    let point = u128::from(streams.word(&format!("mixture of {}", profile.name)));

    // The shares are laid end to end, in parts of 2^64, and the random point falls into at most one.
    let mut end = 0;
    for (share, other) in profile.mixture_for(implementation) {
        end += share.parts();
        if point < end {
            return Some(other);
        }
    }
    None
}

/// Draws a plan from the profile's own ranges, ignoring its mixture. The plan has no expectations yet, and
/// includes what the implementation does not support.
///
/// `seed` becomes the seed of the run. Each field of the plan is drawn from one of `field_seeds`.
pub(crate) fn draw_unmixed(
    implementation: Implementation,
    profile: &Profile,
    seed: u64,
    field_seeds: &[u64],
) -> Plan {
    let streams = &Streams::new(field_seeds);

    // Membership changes may add nodes, so they come before everything that depends on the number of nodes.
    let mut cluster = cluster::draw(streams, &profile.cluster, implementation);
    let changes = membership_changes::draw(streams, profile, &mut cluster);
    cluster.drifts_ppm = cluster::draw_drifts(streams, profile.cluster.clocks, cluster.nodes());
    let mut faults = faults::draw(streams, &profile.faults, cluster.voters);
    faults.extend(changes);

    let settle = draw_settling(streams, profile, &mut cluster.raft);
    let clients = profile.clients.as_ref().and_then(|ranges| clients::draw(streams, ranges));
    let mut plan = Plan {
        name: profile.name.clone(),
        about: format!("Drawn from the profile {} with seed {seed}.", profile.name),
        seed,
        duration: profile.duration,
        events: None,
        network: network::draw(streams, profile, clients.as_ref()),
        clients,
        names: Vec::new(),
        faults,
        storms: Vec::new(),
        settle: Some(settle),
        premises: Vec::new(),
        allows_data_loss: false,
        expectations: Vec::new(),
        demand: None,
        strict: Strict::default(),
        found: None,
        passes_untested: false,
        cluster,
    };

    // Some settings matter only with certain faults, so they are drawn once all faults are known.
    faults::add_storms(streams, profile, &mut plan);
    draw_risky_settings(streams, &mut plan);
    draw_method_of_changes(streams, &mut plan);
    connections::draw(streams, profile, &mut plan);

    // In half of its runs Squall's Raft gets every message in every role, as other implementations do.
    plan.cluster.rpc.skip_role_checks =
        implementation == Implementation::Squall && streams.one_in("skip role checks", 2);

    // Nodes can't be slow if messages cost nothing.
    if !plan.cluster.cpu.costs() {
        remove_actions(&mut plan, |action| matches!(action, Action::Slow { .. }));
    }

    plan
}

/// Draws whether the faults end for all nodes, or only for a *core*: a random quorum. In the second case this
/// may also switch options of `raft` on.
fn draw_settling(streams: &Streams<'_>, profile: &Profile, raft: &mut Options) -> Settle {
    let [core_word, protection_word] = streams.words("core");
    if !profile.core.hits(core_word) {
        return profile.settle;
    }

    // Most cores get the options that protect them from the other nodes, because they owe nothing otherwise.
    if !one_in(protection_word, UNPROTECTED_CORE_ONE_IN) {
        raft.pre_vote = true;
        raft.check_quorum = true;
        raft.sticky = true;
    }

    Settle { core: Core::Random, ..profile.settle }
}

/// Draws settings that make a fault right after an event more harmful. Each comes in half of the runs whose
/// storms wait for events.
fn draw_risky_settings(streams: &Streams<'_>, plan: &mut Plan) {
    if plan.storm_triggers().next().is_none() {
        return;
    }

    // Candidates request votes while their own vote is still being written.
    plan.cluster.raft.eager_votes = streams.one_in("eager votes", 2);

    // Clients ask another node when the leader is busy, and delete keys.
    if let Some(clients) = &mut plan.clients {
        clients.leave_busy = streams.one_in("clients leave busy", 2);
        if streams.one_in("clients deletes", 2) {
            clients.deletes = Rate::new(SHARE_OF_DELETES).expect("a share");
        }
    }
}

/// Draws how Raft changes its members, if any fault or storm asks for a change: one voter at a time or by
/// joint consensus, and whether new members count once they are appended or once they are applied.
fn draw_method_of_changes(streams: &Streams<'_>, plan: &mut Plan) {
    if !plan.actions().any(Action::changes_members) {
        return;
    }

    let [single_word, applied_word] = streams.words("kind of changes");
    let are_single = one_in(single_word, 2);
    let count_once_applied = one_in(applied_word, ONCE_APPLIED_ONE_IN);
    plan.cluster.raft.changes = Changes::new(are_single, count_once_applied);
}

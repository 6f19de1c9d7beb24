//! TiKV, by its `components/raftstore/src/store/config.rs`.

use super::super::draft::{Field, Server};
use super::super::settings::{DEFAULT, Misspelt, Setting, Settings, Value};
use super::super::syntax::{Form, Syntax};
use super::super::tools::Reading;
use super::super::{Mistake, release, workloads};
use super::{count, time};
use squall_core::plan::System;
use squall_core::time::Duration;
use squall_judges::format::counted;
use squall_language::scenario::RealTimers;

/// The default of `raft-max-inflight-msgs`, which a scenario need not state.
const DEFAULT_INFLIGHT: u64 = 256;

const DEFAULT_TICK: Duration = Duration::from_secs(1);
const DEFAULT_ELECTION_TICKS: u64 = 10;

/// With fewer members PD survives no failure.
const FEWEST_SAFE_MEMBERS: u64 = 3;

/// Removes the settings of TiFlash, and warns of a PD that is too small.
pub(super) fn set_other_programs_aside(settings: &mut Settings) {
    // TiFlash has a TiKV of its own inside, with the same keys. It only learns.
    settings.dismiss(|setting| setting.name.split('.').any(|section| section.starts_with("tiflash")));

    if let Some((place, members @ 1..FEWEST_SAFE_MEMBERS)) = members_of_pd(settings) {
        settings.note_unsimulated("the loss of PD");
        settings.warn(format!(
            "{place}: PD has only {}, and its loss is not simulated. Without PD no transaction begins, however \
             many stores run",
            counted(members, "member")
        ));
    }
}

/// The number of PD's members and where it is stated, if the settings tell.
fn members_of_pd(settings: &Settings) -> Option<(String, u64)> {
    let parts = settings.parts_running(System::Pd);
    let of_pd = |setting: &Setting| parts.contains(&setting.part);
    let states_count = |setting: &&Setting| {
        let is_of_workload = setting.name == "spec.replicas" || workloads::is_of_service(setting);
        setting.name.ends_with("pd.replicas") || (is_of_workload && of_pd(setting))
    };
    let stated = Vec::from_iter(settings.all().filter(states_count));
    if let Some(first) = stated.first() {
        let add = |sum: u64, setting: &&Setting| sum.checked_add(setting.entry.value.parse().ok()?);
        return Some((first.place(), stated.iter().try_fold(0, add)?));
    }

    let hosts = settings.all().filter(|setting| setting.entry.form == Form::Server && of_pd(setting));
    Some((hosts.clone().next()?.place(), hosts.count() as u64))
}

pub(super) fn tikv(reading: &Reading, settings: &mut Settings) -> Result<Server, Mistake> {
    for setting in settings.all_mut().filter(|setting| setting.entry.syntax != Syntax::Shell) {
        setting.if_misspelt = Misspelt::Ignored;
    }

    let tick = time(settings, "raftstore.raft-base-tick-interval", DEFAULT_TICK)?;
    let heartbeat = settings.number("raftstore.raft-heartbeat-ticks", 2, 1..=10_000)?;
    let election =
        settings.number("raftstore.raft-election-timeout-ticks", DEFAULT_ELECTION_TICKS, 1..=10_000)?;
    let Value { value: (least, most), origin } = election_ticks(settings, &heartbeat, &election)?;
    let lease = lease(settings, &tick, &election)?;
    settings.ignore("raftstore.unsafe-disable-check-quorum", "TiKV skips it when it reads its file")?;

    let ticks = |count| tick.value.saturating_mul(count);
    let mut server = Server::new(
        Value { value: ticks(heartbeat.value), origin: format!("{}\n{}", tick.origin, heartbeat.origin) },
        Value { value: (ticks(least), ticks(most)), origin },
        DEFAULT_TICK.saturating_mul(DEFAULT_ELECTION_TICKS),
        settings.switch("raftstore.prevote", true)?,
    );
    server.lease = Some(lease);
    server.blocking_disk = blocking_disk(reading, settings)?;

    let inflight = settings.number("raftstore.raft-max-inflight-msgs", DEFAULT_INFLIGHT, 1..=16_384)?;
    if inflight.value != DEFAULT_INFLIGHT {
        server.options.push(Field::new("max_inflight", inflight));
    }

    // The voters are the replicas of one region, however many stores there are.
    let usual = Value { value: 3, origin: format!("replication.max-replicas = 3 {DEFAULT}") };
    server.voters = count(settings, "replication.max-replicas")?.or(Some(usual));

    settings.skip_templates("raftstore.hibernate-regions");
    if settings.switch("raftstore.hibernate-regions", true)?.value {
        settings.note_unsimulated("regions that hibernate");
    }
    server.differences.push(
        "The scenario is one Raft group (a TiKV Region), which never hibernates. No real TiKV was measured.",
    );
    server.differences.push(if release::is_before([8, 5, 5], System::Tikv, reading, settings) {
        "Your release is older than TiKV 8.5.5, so a store hands no leaders over when it is stopped. The \
         default of store-io-pool-size follows your release. Squall knows the other defaults only from 8.5.5."
    } else {
        "The defaults are those of TiKV 8.5.5. Before that a store hands no leaders over when it is stopped, \
         and before 8.0 Raft waits for the disk (`disk: (blocking: true)`)."
    });
    Ok(server)
}

/// Takes the least and the most ticks of an election timeout. Refuses ticks in the wrong order, as TiKV does.
fn election_ticks(
    settings: &mut Settings,
    heartbeat: &Value<u64>,
    election: &Value<u64>,
) -> Result<Value<(u64, u64)>, Mistake> {
    let min = settings.number("raftstore.raft-min-election-timeout-ticks", 0, 0..=20_000)?;
    let max = settings.number("raftstore.raft-max-election-timeout-ticks", 0, 0..=20_000)?;

    // A limit of 0 counts as not set. TiKV then derives it from the election timeout.
    let least = if min.value == 0 { election.value } else { min.value };
    let most = if max.value == 0 { 2 * election.value } else { max.value };
    let mut origin = election.origin.clone();
    for limit in [min, max].iter().filter(|limit| limit.value != 0) {
        origin += &format!("\n{}", limit.origin);
    }

    let is_in_order = heartbeat.value < election.value && election.value <= least && least < most;
    if !is_in_order {
        let message = format!("TiKV refuses {} with {}", heartbeat.origin, origin.replace('\n', ", "));
        let help = "order the ticks: heartbeat < election timeout <= its min < its max";
        return Err(settings.mistake(message, help));
    }
    Ok(Value { value: (least, most), origin })
}

/// The field `disk`, if the threads of Raft write its log themselves. That was the default before TiKV 8.
fn blocking_disk(reading: &Reading, settings: &mut Settings) -> Result<Option<Field>, Mistake> {
    let is_old = release::is_before([8, 0, 0], System::Tikv, reading, settings);
    let default_writers = if is_old { 0 } else { 1 };
    let mut writers = settings.number("raftstore.store-io-pool-size", default_writers, 0..=1_024)?;
    if is_old {
        writers.origin += "\nthe version is older than TiKV 8";
    }

    let blocking = Value { value: "(blocking: true)", origin: writers.origin };
    Ok((writers.value == 0).then(|| Field::new("disk", blocking)))
}

/// Takes the lease. Refuses it and other timers if they don't fit the election timeout, as TiKV does.
fn lease(
    settings: &mut Settings,
    tick: &Value<Duration>,
    ticks: &Value<u64>,
) -> Result<Value<Duration>, Mistake> {
    let lease = time(settings, "raftstore.raft-store-max-leader-lease", Duration::from_secs(9))?;
    let stale = time(settings, "raftstore.peer-stale-state-check-interval", Duration::from_secs(300))?;
    let refusal = |timer: &Value<Duration>, help: &str| {
        let message = format!("TiKV refuses {} with {}, {}", timer.origin, tick.origin, ticks.origin);
        settings.mistake(message, help)
    };

    let longest_lease = RealTimers::longest_lease(tick.value.saturating_mul(ticks.value), tick.value);
    if lease.value > longest_lease {
        let help = format!(
            "the lease has to end a tick before the election timeout: make it at most \"{longest_lease}\""
        );
        return Err(refusal(&lease, &help));
    }

    let shortest_check = tick.value.saturating_mul(2 * ticks.value);
    if stale.value < shortest_check {
        let help = format!("that check needs two election timeouts: make it at least \"{shortest_check}\"");
        return Err(refusal(&stale, &help));
    }
    Ok(lease)
}

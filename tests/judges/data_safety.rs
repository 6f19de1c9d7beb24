//! No run passes if its clients can tell that an acknowledged write was lost, unless its scenario allows
//! that.

use crate::common::plan;
use crate::fuzzer::innocents::asked_seeds;
use crate::fuzzer::innocents::drafts::{Aim, aims, draw};
use squall::Run;
use squall_core::plan::{Action, Core, Hits, Integrity, Plan, Settle, Target};
use squall_core::replica::ReadBy;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Operation, Outcome, Record};
use squall_judges::RunVerdict;
use squall_report::Report;
use std::collections::BTreeMap;
use std::num::NonZeroU64;

/// Each key is written once while the faults last, and read once after them.
const KEYS: u64 = 40;

const ALL_FORGET: &str = r#"faults: [(at: "2s", for: "500ms", do: Amnesia(All))]"#;

fn judged(cluster: &str, fields: &str) -> Report {
    let text = format!(
        r#"(format: 1, name: "test", duration: "4s", cluster: (voters: 3, first_leader: 1, {cluster}), {fields})"#
    );
    Run::new(&plan(&text)).judge().report()
}

fn with_clients(cluster: &str, fields: &str) -> Report {
    judged(cluster, &format!("clients: (count: 2, arrival: OpenLoop(rate: 40)), {fields}"))
}

#[test]
fn a_loss_fails_the_run_until_the_line_that_the_failure_names_is_added() {
    let stale_reads = format!("{ALL_FORGET}, expect: [Violates(Linearizability)]");
    for (cluster, fields, harm) in [
        ("", ALL_FORGET, "acknowledged writes were lost"),
        ("", r#"faults: [(at: "1s", do: LoseFlush(All)), (at: "3s", do: Crash(All))]"#, "writes were lost"),
        ("", r#"faults: [(at: "2s", for: "1s", do: Wipe(All))]"#, "acknowledged writes were lost"),
        (
            "",
            r#"faults: [(at: "2s", for: "1s", do: Diverge(Node(2)))]"#,
            "n1 and n2 applied different commands",
        ),
        ("raft: (read: Local)", stale_reads.as_str(), "acknowledged writes were lost"),
    ] {
        let report = with_clients(cluster, fields);
        let reason = report.reason().unwrap_or_default();
        assert_eq!(report.verdict, RunVerdict::Safety, "{fields}");
        assert!(reason.contains(harm), "{fields}: {reason}");

        let line = reason.split('`').nth(1).expect("a line to add");
        assert_eq!(with_clients(cluster, &format!("{fields}, {line}")).verdict, RunVerdict::Pass, "{fields}");
    }
}

#[test]
fn a_waived_rule_passes_while_clients_keep_their_data() {
    let forgetful_follower = r#"faults: [(at: "2s", for: "500ms", do: Amnesia(Node(3)))]"#;
    let reads_only = format!("clients: (count: 2, mix: (put: 0, get: 1, cas: 0)), {ALL_FORGET}");
    let one_honest_disk =
        r#"faults: [(at: "1s", do: LoseFlush(Nodes([2, 3]))), (at: "3s", do: Crash(Nodes([2, 3])))]"#;
    for report in [
        with_clients("", forgetful_follower),
        with_clients("", one_honest_disk),
        judged("raft: (read: Log)", &reads_only),
    ] {
        assert_eq!(report.verdict, RunVerdict::Pass, "{:?}", report.reason());
        assert!(!report.waivers.is_empty());
    }
}

#[test]
fn a_scenario_that_expects_the_loss_needs_no_further_line() {
    let report = with_clients("", &format!("{ALL_FORGET}, expect: [Violates(AcknowledgedWrites)]"));
    assert_eq!(report.verdict, RunVerdict::Pass, "{:?}", report.reason());
}

#[test]
#[ignore = "slow"]
fn no_drawn_scenario_passes_if_its_history_shows_a_lost_write() {
    let aims = aims_at_faults();
    let seeds = asked_seeds().unwrap_or(0..3 * aims.len() as u64);
    let (mut losses, mut passes) = (0, 0);

    for seed in seeds {
        let plan = probed(seed, &aims[(seed / 3 % aims.len() as u64) as usize]);
        let mut records: Vec<Record> = Vec::new();
        let report = Run::new(&plan).observed_by(&mut records).judge().assess();
        let lost = lost_keys(&records);

        let text = || squall_language::scenario::write(&plan);
        assert!(lost.is_empty() || report.failed(), "seed {seed} passes without keys {lost:?}:\n{}", text());
        losses += u64::from(!lost.is_empty());
        passes += u64::from(!report.failed());
    }
    println!("{losses} histories show a loss, and {passes} runs pass");
    assert!(losses > 0 && passes > losses);
}

/// One aim for each action of the language.
fn aims_at_faults() -> Vec<Aim> {
    let section =
        squall_language::scenario::vocabulary::vocabulary().find(|section| section.name == "Action");
    let actions = section.expect("the section of actions").entries;
    aims().into_iter().filter(|aim| actions.contains(aim.entry)).collect()
}

/// A drawn scenario whose only client writes each key once, and reads all back after the faults have ended.
fn probed(seed: u64, aim: &Aim) -> Plan {
    let mut drawn = plan(&draw(seed, aim).expect("a valid scenario").text);
    let calm = Time::ZERO + drawn.duration;

    let request = |millis: u64, key, what| format!(r#"(at: "{millis}ms", node: 1, do: {what}, key: {key}),"#);
    let writes = (0..KEYS).map(|key| request(400 + 130 * key, key, "Put"));
    let reads = (0..KEYS).map(|key| request(11_000 + 10 * key, key, "Get"));
    let probe = plan(&format!(
        r#"(format: 1, name: "probe", duration: "14s", cluster: (voters: 1),
            clients: (count: 1, arrival: Scripted, keys: {KEYS}, timeout: "2s", requests: [{}]))"#,
        writes.chain(reads).collect::<String>()
    ));
    (drawn.duration, drawn.clients, drawn.events) = (probe.duration, probe.clients, NonZeroU64::new(100_000));
    drawn.settle = Some(Settle { from: calm, core: Core::All, quiet: Duration::ZERO });
    drawn.expectations.clear();
    (drawn.found, drawn.cluster.raft.reads.by) = (None, ReadBy::Log);

    (drawn.allows_data_loss, drawn.strict) = (false, Default::default());

    // Few drawn faults do harm by themselves. So some runs believe every message, and some hit every node.
    if !seed.is_multiple_of(3) {
        drawn.cluster.integrity = Integrity::Unchecked;
    }
    if seed % 3 == 2 {
        let scripted = drawn.faults.iter_mut().map(|fault| &mut fault.action);
        scripted.chain(drawn.storms.iter_mut().map(|storm| &mut storm.action)).for_each(widen);
    }
    drawn
}

fn widen(action: &mut Action) {
    let kind = action.kind();
    if let Action::Corrupt { clients, .. } = action {
        *clients = true;
    } else if let Hits::Nodes(target) = action.hits_mut()
        && kind.leaves_damage()
    {
        *target = Target::All;
    }
}

/// The keys whose write was acknowledged, and whose read then returned something else.
fn lost_keys(records: &[Record]) -> Vec<u32> {
    let (mut asked, mut written, mut lost) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    for record in records {
        match record.body {
            Body::Invoked { operation, request } => _ = asked.insert(operation, request),
            Body::Returned { operation, outcome: Outcome::Done { previous, written: has_written, .. } } => {
                match asked[&operation] {
                    Operation::Put { key, value } if has_written => _ = written.insert(key, value),
                    Operation::Get { key }
                        if written.get(&key).is_some_and(|value| previous != Some(*value)) =>
                    {
                        lost.push(key);
                    }
                    _ => {}
                }
            }
            _ => {}
        }
    }
    lost
}

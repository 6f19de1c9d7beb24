//! Compares the model of TCP with real clusters whose packets were lost or corrupted.

use super::{Figure, SEEDS, holds_table, percentile, real_samples, sorted};
use crate::common::{generated, plan, run};
use squall_core::ids::ClientId;
use squall_core::plan::Plan;
use squall_core::trace::{Body, Observer, Outcome, Record};

/// Trials of `tests/real/measure`. Each has a share of packets in percent, or the length of a cut in seconds.
const TRIALS: [(&str, &str, u32); 12] = [
    ("Etcd", "loss", 2),
    ("Etcd", "loss", 25),
    ("Etcd", "loss", 60),
    ("Etcd", "corruption", 30),
    ("Etcd", "link", 2),
    ("Etcd", "link", 9),
    ("Etcd", "isolation", 4),
    ("Nomad", "loss", 10),
    ("Nomad", "loss", 30),
    ("Nomad", "corruption", 20),
    ("Nomad", "link", 4),
    ("Nomad", "isolation", 8),
];

/// The seconds for which packets are lost or corrupted.
const LOSS_LENGTH: u32 = 14;

/// A cluster on one machine in which node 1 leads, and each client writes through the node of its number.
fn cluster(system: &str, action: &str, seconds: u32) -> Plan {
    let groups =
        [1, 2, 3].map(|node| format!(r#"(name: "at-{node}", count: 1, nodes: [{node}])"#)).join(", ");
    plan(&format!(
        r#"(format: 1, name: "packets", duration: "90s",
            cluster: (like: {system}, voters: 3, first_leader: 1, disk: (flush: Constant("100us"))),
            network: (transport: Tcp, default: (latency: Uniform("50us", "250us"))),
            clients: (count: 3, groups: [{groups}], arrival: OpenLoop(rate: 25), mix: (put: 1), timeout: "1s"),
            faults: [(at: "3s", spread: "1s", for: "{seconds}s", do: {action})])"#
    ))
}

/// Watches a run until the first write through the affected node after the fault.
struct Rejoin {
    victim: ClientId,
    records: Vec<Record>,
    healed: Option<squall_core::time::Time>,
    seconds: Option<f64>,
}

impl Observer for Rejoin {
    fn observe(&mut self, record: &Record) {
        match record.body {
            Body::FaultStarted { .. } => self.records.push(*record),
            Body::FaultEnded { .. } => self.healed = Some(record.time),
            Body::Returned { outcome: Outcome::Done { .. }, .. } => {
                self.records.push(*record);
                if record.node == self.victim.into() {
                    self.seconds = self.healed.map(|healed| record.time.since(healed).as_secs_f64());
                }
            }
            _ => {}
        }
    }

    fn is_done(&self) -> bool {
        self.seconds.is_some()
    }
}

/// The gaps and the times to rejoin of a trial's runs, each sorted.
fn simulated(system: &str, fault: &str, number: u32, seeds: u64) -> [Vec<f64>; 2] {
    let rate = f64::from(number) / 100.0;
    let (action, seconds, victim) = match fault {
        "loss" => (format!("Lose(links: Leader, rate: {rate})"), LOSS_LENGTH, 1),
        "corruption" => {
            (format!("Corrupt(links: Leader, rate: {rate}, kind: BitFlip(1, 1))"), LOSS_LENGTH, 1)
        }
        "link" => (r#"Partition(cut: ["1-2"])"#.into(), number, 2),
        _ => ("Partition(isolate: Leader)".into(), number, 1),
    };
    let plan = cluster(system, &action, seconds);

    let (mut gaps, mut rejoins) = (Vec::new(), Vec::new());
    for seed in 0..seeds {
        let mut watch = Rejoin { victim: ClientId(victim), records: Vec::new(), healed: None, seconds: None };
        run(&plan, seed, &mut watch);
        gaps.push(Figure::Gap(seconds.into()).measure(&watch.records));
        rejoins.push(watch.seconds.expect("the node rejoins"));
    }
    [sorted(gaps), sorted(rejoins)]
}

/// The table of all trials with this many seeds. At least ten trials have to agree with the real ones.
fn agreeing_table(seeds: u64) -> String {
    let mut table = String::from(
        "| Packets | Real gap | Squall | Real rejoin | Squall | Agree |\n|---|--:|--:|--:|--:|---|\n",
    );
    let mut agreeing = 0;
    for (system, fault, number) in TRIALS {
        let name = format!("{}-{fault}-{number}", system.to_lowercase());
        table += &format!("| `{name}` |");

        let mut agrees = true;
        for (figure, samples) in ["gap", "rejoin"].into_iter().zip(simulated(system, fault, number, seeds)) {
            let real = percentile(&real_samples(&format!("{name}-{figure}")).1, 50);
            let [low, median, high] = [10, 50, 90].map(|percent| percentile(&samples, percent));
            agrees &= (real - median).abs() <= f64::max(0.25 * median, 0.5) || (low..=high).contains(&real);
            table += &format!(" {real:.2} | {median:.2} ({low:.1}–{high:.1}) |");
        }
        table += if agrees { " yes |\n" } else { " **no** |\n" };
        agreeing += usize::from(agrees);
    }

    assert!(agreeing >= 10, "{table}");
    table
}

#[test]
#[ignore = "volume"]
fn ten_of_twelve_trials_with_lost_packets_agree() {
    holds_table("| Packets |", &agreeing_table(SEEDS));
}

/// Twenty seeds leave runs on both sides of each percentile. Their table is kept, so that a change
/// of the model shows even if the trials still agree.
#[test]
fn ten_of_twelve_trials_with_lost_packets_agree_in_the_first_seeds() {
    generated("tests/real/tcp-first-seeds.txt", &agreeing_table(20));
}

//! Measures how many weak rows the default table of failure modes finds, for drawn ordinary scenarios.
//!
//! usage: cargo test --release --bench calibration -- [FIRST [COUNT]]
//!
//! A row is weak if it fails at least a tenth of 200 reference runs, whose seeds the table does not have. The
//! benchmark also checks the layout by counting quorums, and some runs that ended early against whole ones.

use squall::report::RunVerdict;
use squall::rng::{Stream, below};
use squall::{Fuzzer, Run, scenario};
use squall_fuzzer::survival::{Outcome, Subject};

const REFERENCE_RUNS: usize = 200;

/// A test gets no further reference runs if this many all pass. A weak row does so once in 550 times.
const SCREENING_RUNS: usize = 60;

/// One in this many runs that ended early is repeated to its end.
const REPEATED_EVERY: usize = 7;

/// A scenario, and whether the loss of one node, and of one site, stops it.
struct Drawn {
    text: String,
    is_critical: [bool; 2],
}

#[derive(Debug, Default)]
struct Totals {
    weak_rows: usize,
    weak_rows_found: usize,
    wrong_layouts: usize,
    early_ends_repeated: usize,
    early_ends_wrong: usize,
}

fn main() {
    let mut numbers = std::env::args().skip(1).filter_map(|argument| argument.parse::<u64>().ok());
    let (first, count) = (numbers.next().unwrap_or(1_000), numbers.next().unwrap_or(40));

    let mut totals = Totals::default();
    for number in first..first + count {
        calibrate(&draw(number), &mut totals);
        println!("up to scenario {number}: {totals:?}");
    }
    assert_eq!(totals.wrong_layouts, 0);
    assert!(totals.weak_rows_found * 100 >= totals.weak_rows * 95);
}

fn calibrate(Drawn { text, is_critical }: &Drawn, totals: &mut Totals) {
    let table = Fuzzer::new(text).unwrap_or_else(|errors| panic!("{errors}\n{text}")).run();
    let fails = |name: &str| table.failure_modes.iter().any(|mode| mode.name == name && mode.failed > 0);
    if ["critical-node", "critical-site"].map(fails) != *is_critical {
        totals.wrong_layouts += 1;
        println!("wrong layout: {}\n{text}", table.layout);
    }

    let (plan, _) = scenario::read(text).expect("it was read before");
    let subject = Subject::new(&plan, text, None);
    let runs: Vec<_> =
        (0..subject.seeds_per_round()).flat_map(|test| reference_runs(&subject, test, totals)).collect();
    for row in subject.rows(&runs, &[]).iter().filter(|row| row.failed * 10 >= row.runs) {
        totals.weak_rows += 1;
        if fails(&row.name) {
            totals.weak_rows_found += 1;
        } else {
            println!("missed {}, which fails {}\n{text}", row.name, row.result());
        }
    }
}

/// The runs with the test of a seed, until it is clear whether a tenth of them fail.
fn reference_runs(subject: &Subject, test: u64, totals: &mut Totals) -> Vec<(u64, Outcome)> {
    let (mut runs, mut failed) = (Vec::new(), 0);
    for seed in subject.fresh_seeds_like(test).take(REFERENCE_RUNS) {
        let run = subject.run(seed);
        if run.report.cut && runs.len() % REPEATED_EVERY == 0 {
            totals.early_ends_repeated += 1;
            let whole = Run::new(&run.plan).judge().bare_report();
            if whole.verdict >= RunVerdict::Expectation {
                totals.early_ends_wrong += 1;
                println!(
                    "seed {seed} with {:?} ended early, but misses {:?}",
                    run.outcome.modes,
                    whole.reason()
                );
            }
        }

        // A pair may fail by one of its faults alone, which does not count for its row.
        failed += usize::from(run.outcome.failed());
        let is_weak = failed * 10 >= REFERENCE_RUNS && run.outcome.modes.len() < 2;
        runs.push((seed, run.outcome));
        if is_weak || (failed == 0 && runs.len() == SCREENING_RUNS) {
            break;
        }
    }
    runs
}

fn draw(number: u64) -> Drawn {
    let mut stream = Stream::new(number, "calibration", 0, 0);
    let mut one_of = |choices: &[u64]| choices[below(stream.word(), choices.len() as u64) as usize];

    let (voters, learners, sites) =
        (one_of(&[2, 3, 3, 3, 3, 4, 5, 5, 5, 7]), one_of(&[0, 0, 0, 1]), one_of(&[1, 1, 2, 3]));
    let sites = sites.min(voters);
    let (system, options) = [
        ("", ""),
        ("", "pre_vote: true"),
        ("", "pre_vote: true, check_quorum: true"),
        ("nodes: [(node: 2, witness: true)],", "pre_vote: true, check_quorum: true"),
        ("like: Etcd,", ""),
        ("like: Nomad,", ""),
    ][one_of(&[0, 1, 2, 2, 3, 4, 5]) as usize];

    // Times are in milliseconds.
    let election = one_of(&[150, 300, 500, 1_000]);
    let (heartbeat, longest) = (election / one_of(&[3, 5]), 2 * election);
    let (clients, timeout) = (one_of(&[1, 2, 4]), one_of(&[500, 1_000, 2_000]));
    let arrival = match one_of(&[0, 10, 20]) {
        0 => format!(r#"ClosedLoop(think: "{}ms")"#, 100 * clients),
        rate => format!("OpenLoop(rate: {rate})"),
    };
    let retries = ["", r#"retry_after: "300ms", sessions: true"#][one_of(&[0, 0, 1]) as usize];

    // Each goal is near what a failover takes.
    let limit = longest.max(timeout) * one_of(&[10, 13, 16, 20, 30]) / 10;
    let goal = match one_of(&[0, 0, 0, 1, 2]) {
        0 => format!(r#"Downtime(of: Writes, at_most: "{limit}ms")"#),
        1 => format!("Availability(at_least: {:.3})", 1.0 - limit as f64 / 30_000.0),
        _ => format!(r#"Latency(percentile: 90, at_most: "{}ms")"#, limit / 2),
    };

    let network = network(voters + learners, sites, one_of(&[2, 10, 20]));
    let text = format!(
        r#"(format: 1, name: "drawn-{number}", duration: "30s", network: ({network}),
        cluster: ({system} voters: {voters}, learners: {learners},
            raft: (heartbeat: "{heartbeat}ms", election_timeout: ("{election}ms", "{longest}ms"), {options})),
        clients: (count: {clients}, arrival: {arrival}, timeout: "{timeout}ms", {retries}), expect: [{goal}])"#
    );
    let takes_quorum = |lost: u64| 2 * (voters - lost) <= voters;
    Drawn { text, is_critical: [takes_quorum(1), sites > 1 && takes_quorum(voters.div_ceil(sites))] }
}

/// Nodes that are dealt out to sites in turn, with this many milliseconds between sites.
fn network(nodes: u64, sites: u64, distance: u64) -> String {
    let (mut list, mut between) = (String::new(), String::new());
    for site in 1..=sites {
        let members: Vec<u64> = (site..=nodes).step_by(sites as usize).collect();
        list += &format!(r#"(name: "s{site}", nodes: {members:?}),"#);
        for other in 1..site {
            between += &format!(r#"(sites: ("s{other}", "s{site}"), latency: "{distance}ms"),"#);
        }
    }
    format!("sites: [{list}], between: [{between}]")
}

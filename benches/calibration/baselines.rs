//! Checks the gate: drawn scenarios run against their own baselines, unchanged and with a harmful change.
//!
//! A change is harmful if, in reference runs with other seeds, it doubles a row's typical outage or takes 10
//! points from its share served. The scenarios take the kinds of change in turn.

use crate::scenarios::draw;
use crate::{COMMITS, FURTHER_ROUND, commits_with, fuzz, passing_commits, row, subject};
use squall::scenario;
use squall_core::plan::Plan;
use squall_fuzzer::failure_modes::{Excuses, Row, Subject};

const REFERENCE_ROUNDS: u64 = 24;

/// Each scenario takes over twenty tables, so it is skipped if a run with a crash has more events than this.
const MOST_EVENTS: u64 = 2_500;

const CHANGES: [fn(&mut Plan); 5] = [
    |plan| plan.cluster.raft.check_quorum = false,
    |plan| plan.clients.iter_mut().for_each(|clients| clients.timeout = clients.timeout.saturating_mul(2)),
    |plan| plan.cluster.raft.pre_vote = false,
    |plan| plan.clients.iter_mut().for_each(|clients| clients.retry_after = None),
    |plan| {
        let (least, most) = plan.cluster.raft.election_timeout;
        plan.cluster.raft.election_timeout = (least.saturating_mul(2), most.saturating_mul(2));
    },
];

#[derive(Debug, Default)]
struct Totals {
    unchanged: u64,
    false_alarms: u64,
    harmful: u64,
    caught: u64,
}

pub(crate) fn measure(first: u64, count: u64) {
    let mut totals = Totals::default();
    for number in (first..).filter(|number| is_light(&subject(&draw(*number).text))).take(count as usize) {
        let text = draw(number).text;
        let baseline = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(&baseline, fuzz(&text, &["--trials", "0"]).0.to_string()).expect("written");
        let flags = ["--baseline", baseline.path().to_str().expect("a path")];

        totals.unchanged += COMMITS;
        totals.false_alarms += COMMITS - passing_commits(&text, &flags);
        if let Some(changed) = harmed(&subject(&text), number as usize) {
            totals.harmful += COMMITS;
            totals.caught += commits_with("expectation", &changed, &flags);
        }
        println!("up to scenario {number}: {totals:?}");
    }
}

fn is_light(subject: &Subject) -> bool {
    let crash = subject.tests_of(row("leader-crash"));
    crash.first().is_some_and(|seed| subject.run(*seed).observation.cost <= MOST_EVENTS)
}

/// The text with the first harmful change, from the one whose `turn` it is.
fn harmed(original: &Subject, turn: usize) -> Option<String> {
    let before = reference_rows(original);
    let is_harmed = |new: &Row| {
        let Some(old) = before.iter().find(|old| old.id == new.id) else { return false };
        let (old, new) = (&old.impact, &new.impact);
        (1..=new.typical_outage_ns / 2).contains(&old.typical_outage_ns) || old.served - new.served >= 0.1
    };

    (turn..turn + CHANGES.len()).find_map(|index| {
        let mut changed = original.scenario.clone();
        CHANGES[index % CHANGES.len()](&mut changed);
        let text = scenario::patched(&original.text, &original.scenario, &changed)?;
        (text != original.text && reference_rows(&subject(&text)).iter().any(is_harmed)).then_some(text)
    })
}

/// The rows with a single fault that count for a verdict.
fn reference_rows(subject: &Subject) -> Vec<Row> {
    let [first, end] = [0, REFERENCE_ROUNDS].map(|round| (FURTHER_ROUND + round) * subject.seeds_per_round());
    let runs: Vec<_> = (first..end)
        .filter(|seed| !subject.tests_of(row("leader-flood")).contains(&(seed % subject.seeds_per_round())))
        .map(|seed| (seed, subject.run(seed).observation))
        .collect();
    subject
        .rows(&runs, &Excuses::default())
        .into_iter()
        .filter(|row| !row.only_informs() && !row.is_of_pairs())
        .collect()
}

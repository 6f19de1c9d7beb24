//! Sequences of operations have the same outcomes in Squall as on the real servers of `sequences.txt`.

use crate::common::{plan, records};
use squall_core::replica::{ChangeStep, Role};
use squall_core::trace::{Body, Outcome, Record};
use std::ops::Range;

/// The second at which the first step is taken.
const START: u64 = 20;

/// The seconds that `measure/sequences.py` gives a step with an outcome.
fn seconds(system: &str, verb: &str) -> u64 {
    match (system, verb) {
        (_, "write") | ("etcd", "transfer") => 3,
        ("nomad", "promote") => 30,
        ("nomad", _) => 5,
        _ => 1,
    }
}

/// `add-learner` as `AddLearner`.
fn capitalised(word: &str) -> String {
    word.split('-').map(|part| part[..1].to_uppercase() + &part[1..]).collect()
}

/// A step of a sequence, and the seconds that it takes.
struct TimedAction<'a> {
    verb: &'a str,
    /// Its node, or the length of a wait.
    number: u32,
    time: Range<u64>,
}

fn steps<'a>(system: &str, text: &'a str) -> Vec<TimedAction<'a>> {
    let mut now = START;
    let read = |step: &'a str| {
        let mut words = step.split(' ');
        let verb = words.next().expect("a verb");
        let number = words.next().and_then(|word| word.parse().ok()).unwrap_or(0);
        let from = now;
        now += match verb {
            "wait" => number.into(),
            _ if step.ends_with(')') => seconds(system, verb),
            _ => 0,
        };
        TimedAction { verb, number, time: from..now }
    };
    text.split(", ").map(read).collect()
}

/// Spares are down until their `start`. Clients write through every voter.
fn scenario(system: &str, voters: u32, steps: &[TimedAction<'_>]) -> String {
    let end = steps.last().expect("a step").time.end + 1;
    let nodes =
        steps.iter().filter(|step| step.verb != "wait").map(|step| step.number).fold(voters, u32::max);
    let lasting = |action: &str, node: u32, from: u64, ended_by: &str| {
        let ends =
            |step: &&TimedAction<'_>| (step.verb, step.number) == (ended_by, node) && step.time.start > from;
        let until = steps.iter().find(ends).map_or(end, |step| step.time.start);
        format!(r#"(at: "{from}s", until: "{until}s", overlap: true, do: {action}(Node({node})))"#)
    };

    let mut faults = Vec::from_iter((voters + 1..=nodes).map(|spare| lasting("Crash", spare, 0, "start")));
    for &TimedAction { verb, number: node, time: Range { start: at, .. } } in steps {
        faults.push(match verb {
            "wait" | "write" | "start" | "resume" => continue,
            "crash" => lasting("Crash", node, at, "start"),
            "pause" => lasting("Pause", node, at, "resume"),
            "wipe" => format!(r#"(at: "{at}s", for: "500ms", do: Wipe(Node({node})))"#),
            // The mark lets `check` pass what is certain to be refused. It does not change the run.
            _ => format!(r#"(at: "{at}s", refused: true, do: {}(Node({node})))"#, capitalised(verb)),
        });
    }

    let groups =
        Vec::from_iter((1..=voters).map(|node| format!(r#"(name: "at-{node}", count: 1, nodes: [{node}])"#)));
    format!(
        r#"(format: 1, name: "sequence", duration: "{end}s",
            cluster: (like: {}, voters: {voters}, spares: {}, first_leader: 1),
            clients: (count: {voters}, groups: [{}], arrival: OpenLoop(rate: 20), mix: (put: 1), timeout: "1s"),
            faults: [{}])"#,
        capitalised(system),
        nodes - voters,
        groups.join(", "),
        faults.join(", "),
    )
}

fn succeeds(step: &TimedAction<'_>, records: &[Record]) -> bool {
    let mut during =
        records.iter().filter(|record| step.time.contains(&(record.time.nanos() / 1_000_000_000)));
    during.any(|record| match (step.verb, record.body) {
        ("write", body) => matches!(body, Body::Returned { outcome: Outcome::Done { .. }, .. }),
        ("transfer", Body::RoleChanged { role: Role::Leader, .. }) => {
            record.node.as_node().is_some_and(|node| node.0 == step.number)
        }
        (verb, Body::Change { change, step: ChangeStep::Done }) => change.action().name() == verb,
        _ => false,
    })
}

#[test]
fn each_step_has_the_outcome_that_it_had_on_real_servers() {
    let mut differences = Vec::new();
    for line in include_str!("sequences.txt").lines().filter(|line| !line.starts_with('#')) {
        let (head, text) = line.split_once(": ").expect("a sequence");
        let [system, voters, _name] = Vec::from_iter(head.split(' '))[..] else { panic!("{head}") };
        let steps = steps(system, text);
        let plan = plan(&scenario(system, voters.parse().expect("a number"), &steps));

        for seed in 0..2 {
            let records = records(&plan, seed);
            for (step, real) in steps.iter().zip(text.split(", ")).filter(|(_, real)| real.ends_with(')')) {
                if succeeds(step, &records) != real.ends_with("(yes)") {
                    differences.push(format!("{head}, seed {seed}: {real} at {}s", step.time.start));
                }
            }
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
}

//! Proves a harm by a safety rule, or from the clients' history. It uses none of Squall's measures.

use super::clusters::{Setting, scenario};
use super::squall;
use serde_json::Value;
use std::collections::BTreeMap;
use std::iter::zip;

const SEEDS: usize = 12;

/// The length of a run, and the time from which it counts, in milliseconds.
const END: f64 = 20_000.0;
const WARM_UP: f64 = 4_000.0;

/// Each figure, and how much its mean has to grow besides growing by half.
const FIGURES: [(&str, f64); 3] =
    [("percent failed", 3.0), ("mean latency in ms", 3.0), ("longest time without a write in ms", 300.0)];

/// What one run showed.
struct Run {
    is_safe: bool,
    figures: [f64; FIGURES.len()],
}

/// How the second cluster is worse under these faults; none if it is not, or if either is invalid.
pub(super) fn of_harm(clusters: [&[Setting]; 2], faults: &'static str) -> Option<String> {
    let [before, after] = clusters.map(|settings| {
        let script = [("faults", faults), ("strict.safety", "true"), ("expect", "[Linearizable]")];
        let text = scenario(&[&[("cluster.first_leader", "1")], settings, &script].concat());
        (0..SEEDS).map(|seed| run(&text, seed)).collect::<Option<Vec<Run>>>()
    });
    let (before, after) = (before?, after?);
    if before.iter().any(|run| !run.is_safe) {
        return None;
    }
    if after.iter().any(|run| !run.is_safe) {
        return Some("a safety rule breaks".into());
    }

    FIGURES.iter().enumerate().find_map(|(index, (name, least))| {
        let [old, new] = [&before, &after]
            .map(|runs| runs.iter().map(|run| run.figures[index]).sum::<f64>() / SEEDS as f64);

        // One unlucky seed proves nothing.
        let is_worse = |old: f64, new: f64| new > 1.5 * old + least;
        let worse_seeds =
            zip(&before, &after).filter(|(old, new)| is_worse(old.figures[index], new.figures[index]));
        (is_worse(old, new) && worse_seeds.count() >= SEEDS / 3)
            .then(|| format!("{name}: {new:.0} instead of {old:.0}"))
    })
}

fn run(text: &str, seed: usize) -> Option<Run> {
    let folder = tempfile::tempdir().expect("a folder");
    let output =
        squall(folder.path(), text, &format!("run mine.ron --quiet --seed {seed} --history history"));
    let Ok(history) = std::fs::read_to_string(folder.path().join("history")) else {
        eprintln!("  skipped: {}", String::from_utf8_lossy(&output.stderr).lines().next()?);
        return None;
    };
    Some(Run { is_safe: output.status.code() != Some(1), figures: figures(&history) })
}

fn figures(history: &str) -> [f64; FIGURES.len()] {
    let mut open = BTreeMap::new();
    let (mut latencies, mut failed, mut writes) = (Vec::new(), 0.0, vec![WARM_UP]);
    for line in history.lines() {
        let event: Value = serde_json::from_str(line).expect("JSON");
        let (operation, now) =
            (event["operation"].as_u64(), event["time_ns"].as_f64().expect("a time") / 1e6);
        if event["type"] == "invoke" {
            open.insert(operation, now);
        } else if let Some(began) = open.remove(&operation).filter(|began| *began >= WARM_UP) {
            latencies.push(now - began);
            if event["type"] != "ok" {
                failed += 1.0;
            } else if event["f"] != "read" {
                writes.push(now);
            }
        }
    }
    latencies.extend(open.values().map(|began| END - began));
    writes.push(END);

    let count = latencies.len().max(1) as f64;
    let longest_gap = writes.windows(2).map(|pair| pair[1] - pair[0]).fold(0.0, f64::max);
    [100.0 * failed / count, latencies.iter().sum::<f64>() / count, longest_gap]
}

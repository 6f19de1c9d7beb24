//! What operators report, as blocks of `tests/simulator/situations/table.txt`. Each block is a test.

use super::read_back;
use crate::common::{path, report_of};
use squall_core::plan::Plan;
use squall_judges::Judgement;
use std::collections::BTreeMap;
use std::fs;

/// Makes a test of each name.
macro_rules! tests {
    ($($name:ident)*) => {$(
        #[test]
        fn $name() {
            run_block(stringify!($name));
        }
    )*};
}

include!("names.rs");

/// The number of words of a comment that name a block.
const WORDS: usize = 12;

/// The blocks with their names. The file begins with a block that explains it.
fn blocks() -> Vec<(String, String)> {
    let table = fs::read_to_string(path("tests/simulator/situations/table.txt")).expect("the table");
    let named = |block: &str| {
        let comment = block.lines().next().and_then(|line| line.strip_prefix("# "));
        let comment = comment.unwrap_or_else(|| panic!("a block has to begin with a comment:\n{block}"));
        let sentence = comment.split(". ").next().unwrap_or(comment).replace('\'', "").to_lowercase();
        let words = sentence.split(|it: char| !it.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
        (words.take(WORDS).collect::<Vec<_>>().join("_"), block.to_owned())
    };
    table.split("\n\n").skip(1).map(named).collect()
}

#[test]
fn every_block_is_a_test() {
    let names: String = blocks().iter().map(|(name, _)| format!("    {name}\n")).collect();
    let text = format!(
        "// @generated from tests/simulator/situations/table.txt by table.rs.\ntests! {{\n{names}}}\n"
    );
    let file = path("tests/simulator/situations/names.rs");
    if std::env::var_os("UPDATE").is_some() {
        fs::write(&file, &text).expect("written");
    }
    assert!(fs::read_to_string(&file).is_ok_and(|it| it == text), "run `UPDATE=1 cargo test situations::`");
}

fn run_block(name: &str) {
    let Some((_, block)) = blocks().into_iter().find(|(other, _)| other == name) else {
        assert!(
            std::env::var_os("UPDATE").is_some(),
            "the block is gone: run `UPDATE=1 cargo test situations::`"
        );
        return;
    };
    let mut wrong = Vec::new();
    let mut parts = BTreeMap::new();
    for line in block.lines().filter(|line| !line.starts_with('#')) {
        let (key, value) = line.split_once(':').expect("a key");
        parts.insert(key, value.trim());
        if !["expect", "fails", "outage", "report", "error"].contains(&key) {
            continue;
        }
        let [cluster, network, clients, faults, storm, expect] =
            ["cluster", "network", "clients", "faults", "storm", "expect"]
                .map(|key| parts.get(key).copied().unwrap_or(""));
        let expect = if key == "fails" { value } else { expect };
        let arrival = if clients.contains("arrival:") { "" } else { "arrival: OpenLoop(rate: 100)," };
        let text = format!(
            r#"(format: 1, name: "test", duration: "10s", cluster: (voters: 3, first_leader: 1, {cluster}),
                    clients: (count: 4, start: "500ms", {arrival} {clients}),
                    network: ({network}), faults: [{faults}], storm: [{storm}], expect: [{expect}],
                    allow_data_loss: true)"#
        );
        wrong.extend(deviation(&text, key, value.trim()).map(|found| format!("{line}\n    {found}")));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// What a scenario does instead of what a line of the table says, if anything.
fn deviation(text: &str, key: &str, wanted: &str) -> Option<String> {
    if let Err(errors) = squall_language::scenario::read(text) {
        return Some(errors.render("test", text, false))
            .filter(|found| key != "error" || !found.contains(wanted));
    }
    let plan = read_back(text);
    (0..3).map(|seed| report_of(&Plan { seed, ..plan.clone() })).find_map(|report| {
        if key == "expect" {
            let missed = report.expectations.iter().find(|it| it.verdict != Judgement::Held);
            let missed = missed.map(|it| format!("{}: {}", it.text, it.why));
            return missed.or_else(|| report.failed().then(|| format!("{:?}", report.reason())));
        }
        if key == "fails" {
            return report
                .expectations
                .iter()
                .find(|it| it.verdict != Judgement::Failed)
                .map(|it| format!("{}: {}", it.text, it.why));
        }
        if key == "report" {
            let form = squall_render::text::Form { width: 80, colour: false, kind: &|kind| kind.to_string() };
            let text = squall_render::text::brief(&report, &form);
            return Some(text.split_whitespace().collect::<Vec<_>>().join(" "))
                .filter(|found| !found.contains(wanted));
        }
        let faults = |place: usize| {
            Some(report.outages[place].blame.fault_names().join(", "))
                .filter(|it| !it.is_empty())
                .unwrap_or("none".into())
        };
        let outages =
            report.outages.iter().enumerate().map(|(place, it)| format!("{} ({})", it.why, faults(place)));
        Some(outages.collect::<Vec<_>>().join(" | ")).filter(|found| !found.contains(wanted))
    })
}

//! `squall score`.

use super::{exits, squall, stderr, stdout};

#[test]
fn the_figures_do_not_depend_on_jobs() {
    let of = |jobs| stdout(&squall(["score", "--seeds", "0..8", "--json", "--jobs", jobs]));
    let text = of("1");
    assert_eq!(text, of("3"));
    let document: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    assert!(document["all"]["with_needed_faults"].as_u64() > Some(3), "{document:#}");
}

#[test]
fn a_drawn_scenario_can_be_saved_and_scored_again() {
    let here = tempfile::tempdir().expect("a folder");
    let path = here.path().join("drawn.ron");
    std::fs::write(&path, stdout(&squall(["score", "--print", "3"]))).expect("a file");
    let saved = squall(["score", path.to_str().expect("text"), "--seeds", "3..4", "--json"]);
    exits(&saved, 0);
    assert_eq!(stdout(&saved), stdout(&squall(["score", "--seeds", "3..4", "--json"])));
}

#[test]
fn runs_without_enough_faults_get_no_score() {
    let output = squall(["score", "leader-crash", "--seeds", "0..2"]);
    exits(&output, 4);
    assert!(stdout(&output).contains("a lower --overlap"), "{}", stdout(&output));
    let output = squall(["score", "leader-crash", "--print", "1"]);
    exits(&output, 2);
    assert!(stderr(&output).contains("cannot be used with"), "{}", stderr(&output));
}

/// A short form of the figures in reports/results/blame.md. The bounds leave room for the luck of so few
/// runs.
#[test]
#[ignore = "volume"]
fn the_needed_faults_are_named_and_few_others() {
    let document: serde_json::Value =
        serde_json::from_str(&stdout(&squall(["score", "--seeds", "0..200", "--json"]))).expect("JSON");
    for (outages, least_named, most_innocent) in [("all", 0.93, 0.08), ("long", 0.95, 0.04)] {
        let figure = |key: &str| document[outages][key].as_f64().expect("a number");
        let named = figure("all_needed_named") / figure("with_needed_faults");
        let innocent = figure("with_an_innocent_fault") / figure("with_named_faults");
        assert!(named >= least_named && innocent <= most_innocent, "{outages}: {:#}", document[outages]);
    }
}

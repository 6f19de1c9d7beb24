//! Checks that the default table calls no sound cluster unsafe or unrecovered.

use crate::fuzz;
use crate::scenarios::draw;

pub(crate) fn measure(first: u64, count: u64) {
    let mut accused = 0;
    for drawn in (first..).map(draw).filter(|drawn| drawn.is_sound).take(count as usize) {
        let (table, _) = fuzz(&drawn.text, &["--trials", "0"]);

        let mut accusations = Vec::new();
        for row in table["failure_modes"].as_array().expect("rows") {
            let is_grave =
                !["pass", "vacuous", "expectation"].iter().any(|verdict| row["verdict"] == *verdict);
            if is_grave || row["recovery"] == "never" {
                accusations.push(format!("{}: {} {}", row["name"], row["verdict"], row["missed"]));
            }
        }
        if !accusations.is_empty() {
            accused += 1;
            println!("{}\n{}", accusations.join("\n"), drawn.text);
        }
        println!("up to {}, with {} runs: {accused} accused", table["scenario"], table["runs"]);
    }
    assert_eq!(accused, 0);
}

//! A winner needs evidence, and the same test on both sides.

use super::{case, diff, json, printed, report, text_of};

#[test]
#[ignore = "slow"]
fn seeds_that_flip_by_luck_name_no_winner() {
    let mut flips = 0;
    for first in (0..160).step_by(20) {
        let seeds = format!("{first}..{}", first + 20);
        let text = printed(&["run", &case("heartbeat-50"), &case("heartbeat-49"), "--seeds", &seeds]);
        assert!(text.contains(" is not clearly "), "{text}");

        let difference = diff(["heartbeat-50", "heartbeat-49"].map(|name| report(&text_of(name), &seeds)));
        for regression in difference["regressions"].as_array().expect("a list") {
            assert!(regression.to_string().contains("may be chance"), "{regression}");
            flips += 1;
        }
    }
    assert!(flips > 0);
}

#[test]
fn unrelated_scenarios_get_their_verdicts_and_no_ranking() {
    let command = ["run", &case("pause-near"), &case("heartbeat-50"), "cold-start", "--seeds", "0..10"];
    for form in ["text", "markdown"] {
        let text = printed(&[&command[..], &["--form", form]].concat());
        assert!(text.contains("of 3 scenarios failed"), "{text}");
        assert!(!text.contains("better") && !text.contains("variants"), "{text}");
    }
    assert_eq!(json(&command)["comparison"]["ranked"], false);
}

//! Test cases as JUnit XML, which CI systems read.

use super::cases::Case;
use maud::html;
use std::path::{Component, Path};
use std::time::Duration;

/// The document, with these cases as one suite.
pub(super) fn document(name: &str, cases: &[Case]) -> String {
    // A case that was not run is an error, not a failure.
    let is_error = |case: &&Case| case.failure.is_some() && case.runs == 0;
    let errors = cases.iter().filter(is_error).count();
    let failures = cases.iter().filter(|case| case.failure.is_some()).count() - errors;
    let skipped = cases.iter().filter(|case| case.skipped.is_some()).count();
    let time = seconds(cases.iter().map(|case| case.time).sum());
    let document = html! {
        testsuites name="squall" tests=(cases.len()) skipped=(skipped) failures=(failures) errors=(errors) time=(time) {
            "\n" testsuite name=(plain(name)) tests=(cases.len()) skipped=(skipped) errors=(errors) failures=(failures) time=(time) {
                @for case in cases {
                    "\n"
                    testcase name=(plain(&case.name)) classname=(plain(&class_name(&case.file))) time=(seconds(case.time))
                        file=(plain(&case.file)) {
                        properties { property name="runs" value=(case.runs) {} }
                        @if let Some(why) = &case.skipped { skipped message=(plain(why)) {} }
                        @if let Some(broken) = &case.failure {
                            @let (message, kind, text) = (plain(&broken.message), plain(&broken.kind), plain(&broken.text()));
                            @if is_error(&case) { error message=(message) type=(kind) { (text) } }
                            @else { failure message=(message) type=(kind) { (text) } }
                        }
                    }
                }
                "\n"
            }
            "\n"
        }
    };
    format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n{}\n", document.into_string())
}

/// Whether a text from `document` has neither a failure nor an error.
pub fn shows_pass(document: &str) -> bool {
    document.lines().nth(1).is_some_and(|root| root.contains(r#" failures="0" errors="0" "#))
}

fn seconds(time: Duration) -> String {
    format!("{:.3}", time.as_secs_f64())
}

/// The text without characters that XML doesn't allow.
fn plain(text: &str) -> String {
    let is_legal = |c: &char| matches!(c, '\t' | '\n' | '\r' | ' '..='\u{d7ff}' | '\u{e000}'..='\u{fffd}' | '\u{10000}'..);
    text.chars().filter(is_legal).collect()
}

/// The class name of a file: `scenarios.leader-crash` for `scenarios/leader-crash.ron`. Jenkins shows only
/// what follows the last dot, so the extension has to go.
fn class_name(file: &str) -> String {
    let path = Path::new(file).with_extension("");
    let parts = path.components().filter_map(|part| match part {
        Component::Normal(part) => Some(part.to_string_lossy().replace('.', "_")),
        _ => None,
    });
    let name = parts.collect::<Vec<_>>().join(".");
    if name.is_empty() { file.to_owned() } else { name }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_is_named_after_the_file_without_its_extension() {
        let names = ["scenarios/leader-crash.ron", "/tmp/v1.2/a.b.ron", "../mine.ron", "default", "-"];
        let classes = ["scenarios.leader-crash", "tmp.v1_2.a_b", "mine", "default", "-"];
        assert_eq!(names.map(class_name), classes);
    }

    #[test]
    fn names_are_escaped() {
        let case = Case {
            skipped: None,
            name: "a<b> & \"c\"\u{1b}[31m".into(),
            file: "x.ron".into(),
            runs: 1,
            time: Duration::from_millis(1500),
            failure: None,
        };
        let document = document("squall run", &[case]);
        let line =
            r#"<testcase name="a&lt;b&gt; &amp; &quot;c&quot;[31m" classname="x" time="1.500" file="x.ron">"#;
        assert!(document.contains(line), "{document}");
    }
}

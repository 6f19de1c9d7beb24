//! One HTML page to move through a run: who led when and why it changed, what each node was at any moment, which messages were
//! on their way, and what led to an event.
//!
//! **The page has all records of the run**, packed, and its browser works out the rest: the state at a moment, the chain of causes,
//! the captions. So it needs no network, and what it shows is what happened. What only a whole run tells, such as why nobody led,
//! comes from the report. Of a very long run the page has an excerpt.
//!
//! **Its code is plain JavaScript** with types in comments, taken in as it stands: nobody needs more than Rust to build Squall.
//! `tests/page/check.sh` checks its types and tests it in a browser.

mod excerpt;
mod packed;
mod recorder;
mod sheet;

use maud::{DOCTYPE, PreEscaped, html};
pub(crate) use recorder::Recorder;
pub(crate) use sheet::{Lesson, Proof, Sheet};

const STYLE: &str = include_str!("page.css");

/// The code, in the order in which it has to stand.
const CODE: [&str; 13] = [
    include_str!("unpack.js"),
    include_str!("words.js"),
    include_str!("state.js"),
    include_str!("flights.js"),
    include_str!("why.js"),
    include_str!("story.js"),
    include_str!("elements.js"),
    include_str!("timeline.js"),
    include_str!("stage.js"),
    include_str!("diagram.js"),
    include_str!("logs.js"),
    include_str!("details.js"),
    include_str!("app.js"),
];

/// Nothing that the page holds may fetch anything, whatever got into it.
const POLICY: &str =
    "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:";

/// The page of some runs.
pub(crate) fn render(title: &str, sheets: &[Sheet]) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta http-equiv="Content-Security-Policy" content=(POLICY);
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (title) }
                style { (PreEscaped(STYLE)) }
            }
            body {
                main #page {
                    h1 { (title) }
                    noscript { p { "This page draws the run with JavaScript, which is switched off here." } }
                }
                @for sheet in sheets {
                    // Letters, digits, `+`, `/` and `=`: nothing that could end the element.
                    script.run type="text/plain" data-title=(sheet.title) { (PreEscaped(&sheet.packed)) }
                }
                script { (PreEscaped("'use strict';\n")) @for part in CODE { (PreEscaped(part)) } }
            }
        }
    };
    page.into_string() + "\n"
}

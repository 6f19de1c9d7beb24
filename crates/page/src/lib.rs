//! One HTML page to move through a run: who led when and why it changed, what each node was at any moment,
//! which messages were on their way, and what led to an event. This crate is an internal of the program
//! `squall`.
//!
//! **The page has all records of the run**, packed, and its browser works out the rest: the state at a
//! moment, the chain of causes, the captions. So it needs no network, and what it shows is what happened.
//! Of a very long run the page has an excerpt.
//!
//! **The page judges nothing.** Outages, leaders and their reasons come from the report, and whether a node
//! is down from the core's view, so the page says what the terminal says.
//!
//! **The live page** has no run of its own. It sends a scenario and an edit to an [`Engine`], and shows the
//! run that comes back.
//!
//! **Its code is JavaScript modules** with types in comments, and has no build step: nobody needs more than
//! Rust to build Squall. `.ci/scripts` checks its types, and `tests/page/check.sh` tests it in a browser.

mod excerpt;
mod gauges;
pub mod lab;
mod meanings;
mod modules;
mod node_facts;
mod origins;
mod packed;
mod play;
mod recorder;
mod sheet;
mod totals;

use maud::{DOCTYPE, Html, html};
pub use play::{Engine, LONGEST_QUESTION, Objection};
pub use recorder::Recorder;
pub use sheet::{Additions, Lesson, Sheet};

const STYLE: Html = Html::from_already_escaped_const(include_str!("../code/page.css"));
const LIVE_STYLE: Html = Html::from_already_escaped_const(include_str!("../code/live/live.css"));

/// Nothing that a page holds may fetch anything, whatever got into it.
const POLICY: &str =
    "default-src 'none'; script-src 'unsafe-inline' data:; style-src 'unsafe-inline'; img-src data:";

/// Where the engine of a live page runs.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Host {
    /// In the server of the page, which answers at `run`.
    Server,
    /// In the browser, as the worker `engine.js` beside the page.
    Browser,
}

/// The page of some runs.
pub fn render(title: &str, sheets: &[Sheet]) -> String {
    let runs = html! {
        @for sheet in sheets {
            // Letters, digits, `+`, `/` and `=`: nothing that is escaped.
            script.run type="text/plain" data-title=(sheet.title) { (sheet.packed) }
        }
    };
    document(title, POLICY, &Html::default(), &runs, &modules::scripts(modules::RECORDED))
}

/// The live page.
pub fn render_live(host: Host) -> String {
    let (name, source) = match host {
        Host::Server => ("server", "connect-src"),
        Host::Browser => ("browser", "worker-src"),
    };
    let engine = html! { div #engine hidden data-host=(name) {} };
    document(
        "Play with Raft",
        &format!("{POLICY}; {source} 'self'"),
        &LIVE_STYLE,
        &engine,
        &modules::scripts(modules::LIVE),
    )
}

fn document(title: &str, policy: &str, own_style: &Html, data: &Html, scripts: &Html) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta http-equiv="Content-Security-Policy" content=(policy);
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta name="generator" content="Squall";
                link rel="icon" href="data:,";
                title { (title) }
                style { (STYLE) (own_style) }
            }
            body {
                main #page {
                    h1 { (title) }
                    noscript { p { "This page draws the run with JavaScript, which is switched off here." } }
                }
                (data)
                (scripts)
            }
        }
    };
    page.into_string() + "\n"
}

//! The text, the JSON and the pages of a run name the same outages and leaders.

use super::{squall_in, stderr, stdout, written};
use crate::common::some_of;
use crate::fuzzer::innocents::asked_seeds;
use crate::fuzzer::innocents::drafts::{aims, draw};
use base64::prelude::{BASE64_STANDARD, Engine};
use regex::Regex;
use serde_json::Value;
use squall_core::rng::{Stream, below};
use squall_core::time::{Duration, Time};
use squall_judges::format::{counted, moment, short};
use std::collections::BTreeSet;
use std::fs;

/// A beginning and an end in nanoseconds.
type Period = (u64, u64);

/// All that one run has written.
struct Forms {
    screen: String,
    html: String,
    json: Value,
    /// What the page is told beside the records.
    page: Value,
}

#[test]
fn all_forms_name_the_same_outages_and_leaders() {
    let aims = aims();
    let (mut runs, mut outages, mut failovers) = (0, 0, 0);
    for seed in asked_seeds().unwrap_or_else(|| some_of(0..100)) {
        // A prime step spreads a small sample over the whole schema.
        let any = || draw(seed, &aims[seed as usize * 7_919 % aims.len()]);
        let drawn = seed.is_multiple_of(2).then(any).flatten();
        let scenario = drawn.map_or_else(|| with_light_load(seed), |drawn| drawn.text);
        println!("seed {seed}: {scenario}");

        let forms = Forms::new(&scenario);
        runs += 1;
        outages += forms.same_outages();
        failovers += usize::from(forms.same_leaders() > 1);
    }

    println!("{runs} runs had {outages} outages, and {failovers} of them had several leaders");
    assert!(outages > 0 && failovers > 0);
}

/// A scenario whose clients ask so seldom that a leader can go and come between two operations.
fn with_light_load(seed: u64) -> String {
    let mut stream = Stream::new(seed, "light load", 0, 0);
    let mut draw = |limit| below(stream.word(), limit);
    let faults =
        ["Crash(Leader)", "Pause(Leader)", "Partition(isolate: Leader)", "Deaf(Leader)", "Crash(All)"];
    let fault = faults[draw(faults.len() as u64) as usize];
    let (voters, clients, rate, length) = (3 + 2 * draw(2), 1 + draw(3), 1 << draw(6), 100 << draw(6));
    format!(
        r#"(format: 1, name: "light", seed: {seed}, duration: "4s", cluster: (voters: {voters}),
        clients: (count: {clients}, arrival: OpenLoop(rate: {rate})),
        faults: [(at: "500ms", for: "{length}ms", do: {fault})])"#
    )
}

impl Forms {
    fn new(scenario: &str) -> Self {
        let (folder, file) = written(scenario);
        let output = squall_in(folder.path(), ["run", &file, "--until", "4s", "--out", "out"]);
        let read = |form| {
            let file = folder.path().join(format!("out/scenario.{form}"));
            fs::read_to_string(file).unwrap_or_else(|_| panic!("no {form}: {}", stderr(&output)))
        };
        let mut json: Value = serde_json::from_str(&read("json")).expect("JSON");
        let (html, page) = (read("html"), head_of(&read("page.html")));
        Self { screen: stdout(&output), html, json: json["runs"][0].take(), page }
    }

    /// Returns the number of outages.
    fn same_outages(&self) -> usize {
        let outages = periods(&self.page["outages"], "from", "to");
        assert_eq!(outages, periods(&self.json["service"]["outages"], "from_ns", "to_ns"));
        for (drawn, listed) in items(&self.page["outages"]).zip(items(&self.json["service"]["outages"])) {
            let why = |phase: &Value| &self.json["outages"][number(phase) as usize - 1]["why"];
            let reasons = Vec::from_iter(items(&drawn["phases"]).map(|phase| &phase["why"]));
            assert_eq!(reasons, Vec::from_iter(items(&listed["phases"]).map(why)));
        }

        self.lists_on_screen("Outages", &outages);
        let sentence =
            format!("no service for {}, in {}.", total(&outages), counted(outages.len() as u64, "outage"));
        assert_eq!(self.html.contains(&sentence), !outages.is_empty(), "{sentence}");
        outages.len()
    }

    /// Returns the number of nodes that led.
    fn same_leaders(&self) -> usize {
        let leaderless = periods(&self.page["leaderless"], "from", "to");
        if self.screen.contains("\nNo leader  ") {
            self.lists_on_screen("No leader", &leaderless);
        }

        // Each election is a time without a leader, and ends with the reign of its winner.
        let (rivals, reigns): (Vec<_>, Vec<_>) =
            items(&self.page["reigns"]).partition(|reign| reign["is_rival"] == true);
        let mut vacant = 0;
        for election in items(&self.json["elections"]) {
            let from = number(&election["from_ns"]);
            let to = from + number(&election["vacant_ns"]);
            assert!(leaderless.contains(&(from, to)), "{election}");
            vacant += to - from;

            let next = reigns.iter().find(|reign| reign["from"] == to).copied().unwrap_or(&Value::Null);
            assert_eq!([&next["leader"], &next["term"]], [&election["leader"], &election["term"]]);
        }
        let led: u64 = reigns.iter().map(|reign| number(&reign["to"]) - number(&reign["from"])).sum();
        assert_eq!(led + vacant, self.json["simulated_ns"]);
        assert_eq!(rivals.len(), items(&self.json["rivals"]).count());

        let leaders =
            BTreeSet::from_iter(items(&self.page["reigns"]).map(|reign| reign["leader"].to_string()));
        assert_eq!(leaders, BTreeSet::from_iter(matches(r"(?m)^  n(\d+) leads +━", &self.screen)));
        leaders.len()
    }

    /// Checks that a table on the screen sums up these periods, and has no others.
    fn lists_on_screen(&self, title: &str, periods: &[Period]) {
        let Some((_, rest)) = self.screen.split_once(&format!("\n{title}  ")) else {
            assert!(periods.is_empty(), "{periods:?} are not in:\n{}", self.screen);
            return;
        };
        let table = rest.split("\n\n").next().expect("a table");
        let sum = format!("{} in {}", total(periods), counted(periods.len() as u64, "period"));
        assert!(table.starts_with(&sum), "{sum} is not in:\n{table}");

        let row =
            |&(from, to): &Period| format!("{} {}", moment(Time::from_nanos(from)), total(&[(from, to)]));
        let shown = matches(r"(?m)^ +([\d.]+s +[\d.]+\S*s)  ", table);
        assert!(!shown.is_empty(), "{table}");
        for cells in shown {
            let cells = Vec::from_iter(cells.split_whitespace()).join(" ");
            assert!(periods.iter().any(|period| row(period) == cells), "{cells} is not in {periods:?}");
        }
    }
}

/// The first of the streams that a page holds, as `packed.rs` in `crates/page` has packed them.
fn head_of(page: &str) -> Value {
    let (_, element) = page.split_once("<script class=\"run\"").expect("a run");
    let letters = element.split(['>', '<']).nth(1).expect("its text");
    let deflated = BASE64_STANDARD.decode(letters).expect("Base64");
    let bytes = miniz_oxide::inflate::decompress_to_vec_zlib(&deflated).expect("deflated");

    let end_of_length = bytes.iter().position(|byte| *byte < 0x80).expect("a length");
    let mut values = serde_json::Deserializer::from_slice(&bytes[end_of_length + 1..]).into_iter();
    values.next().expect("a head").expect("JSON")
}

/// The first group of each match.
fn matches(pattern: &str, text: &str) -> Vec<String> {
    Regex::new(pattern).expect("a pattern").captures_iter(text).map(|found| found[1].to_owned()).collect()
}

/// The JSON leaves out some empty lists.
fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn number(value: &Value) -> u64 {
    value.as_u64().expect("a number")
}

fn periods(list: &Value, from: &str, to: &str) -> Vec<Period> {
    items(list).map(|period| (number(&period[from]), number(&period[to]))).collect()
}

fn total(periods: &[Period]) -> String {
    short(Duration::from_nanos(periods.iter().map(|(from, to)| to - from).sum()))
}

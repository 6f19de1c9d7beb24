//! The scenario language by example: valid files read and write back, and invalid ones are explained.

use crate::common;
use squall_language::scenario::{Errors, Warning, read, read_profile, read_study, write};
use std::fs;
use std::path::{Path, PathBuf};

/// The files of a folder of the package with this extension, by name.
fn files(folder: &str, extension: &str) -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
    let entries = fs::read_dir(&folder).expect("a folder");
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.expect("an entry").path()).collect();
    files.retain(|file| file.extension().is_some_and(|found| found == extension));
    assert!(!files.is_empty(), "{} has no file that ends in .{extension}", folder.display());
    files.sort();
    files
}

fn name(file: &Path) -> String {
    file.file_name().expect("a file").to_string_lossy().into_owned()
}

/// The example that the language was designed by, as far as its parts exist.
#[test]
fn a_storm_over_five_reads_and_writes_back() {
    let text = fs::read_to_string("tests/scenarios/language/storm-over-five.ron").expect("a file");
    let (plan, warnings) =
        read(&text).unwrap_or_else(|errors| panic!("{}", errors.render("storm-over-five.ron", &text, false)));
    assert_eq!(warnings, []);
    assert_eq!((plan.names.len(), plan.faults.len(), plan.storms.len()), (1, 3, 1));
    assert_eq!(plan.expectations.len(), 5);
    let written = write(&plan);
    assert_eq!(read(&written), Ok((plan, vec![])), "{written}");
}

/// A scenario with two sites, this link between them, and this fault.
fn with_sites(link: &str, action: &str) -> String {
    format!(
        r#"(format: 1, name: "x", duration: "20s", cluster: (voters: 3, spares: 1), clients: (count: 1),
            network: (sites: [(name: "us-east", nodes: [1, 2]), (name: "eu-west-1", nodes: [3, 4])],
                between: [(sites: ("us-east", "eu-west-1"), {link})]),
            names: {{"old-leader": Leader, "old": Follower(1)}},
            faults: [(at: "5s", for: "1s", do: {action})])"#
    )
}

#[test]
fn short_forms_mean_what_the_long_ones_do() {
    let links = [
        (r#"latency: "35ms""#, r#"latency: Constant("35ms")"#),
        (r#"latency: ("3ms", "9ms")"#, r#"latency: Uniform("3ms", "9ms")"#),
        (r#"loss: "0.5%""#, "loss: 0.005"),
        (r#"bandwidth: "100Mbit/s""#, "bandwidth: 12500000"),
    ];
    let actions = [
        ("Stop(Node(1))", "Stop(target: Node(1))"),
        ("Stop(2, hand_over: false)", "Stop(target: Node(2), hand_over: false)"),
        ("Crash([1, 3])", "Crash(Nodes([1, 3]))"),
        (r#"Crash("eu-west-1")"#, r#"Crash(Named("eu-west-1"))"#),
        ("Replace(3, Node(4))", "Replace(old: Node(3), new: 4)"),
        (r#"SlowDisk(Leader, "80ms")"#, r#"SlowDisk(target: Leader, flush: Constant("80ms"))"#),
        (r#"Lose(All, "5%")"#, "Lose(links: All, rate: 0.05)"),
        ("Lose(isolate: Leader, rate: 0.1)", "Lose(links: Leader, rate: 0.1)"),
        ("Partition(Leader)", "Partition(isolate: Leader)"),
        ("Partition(groups: [[1, 2], [Rest]])", "Partition(groups: [[Node(1), Node(2)], [Rest]])"),
        ("Partition(oneway: (from: 1, to: Rest))", "Partition(oneway: (from: [Node(1)], to: [Rest]))"),
        (r#"Partition(cut: "old-leader>3")"#, r#"Partition(cut: ["old-leader>3"])"#),
        (r#"Partition(cut: "3-old-leader")"#, r#"Partition(cut: ["3-old-leader"])"#),
    ];
    let links = links.map(|(short, long)| [short, long].map(|link| with_sites(link, "Crash(Leader)")));
    let actions = actions.map(|(short, long)| [short, long].map(|action| with_sites("loss: 0.1", action)));

    for texts in links.into_iter().chain(actions) {
        let [short, long] = texts.map(|text| match read(&text) {
            Ok((plan, _)) => plan,
            Err(errors) => panic!("{}", errors.render("x.ron", &text, false)),
        });
        assert_eq!(short, long);
        assert_eq!(read(&write(&short)).expect("it reads back").0, long);
    }
}

#[test]
fn what_can_mean_two_things_has_no_short_form() {
    for (link, action, blamed) in [
        (r#"latency: "35""#, "Crash(Leader)", r#""35""#),
        (r#"bandwidth: "100M""#, "Crash(Leader)", r#""100M""#),
        ("loss: 0.1", "Partition(Nodes([1, 2]))", "Nodes([1, 2])"),
        ("loss: 0.1", r#"Flap(Leader, "1s", "2s")"#, "Leader"),
        ("loss: 0.1", "Stop(Node(1), Node(2))", "Node(1)"),
        // A short form is checked like the long one, at its own place.
        ("loss: 0.1", "Stop(9)", "Stop(9)"),
    ] {
        let text = with_sites(link, action);
        let errors = read(&text).expect_err(&text);
        assert_eq!(errors.problems()[0].place().map(|place| &text[place]), Some(blamed), "{action}");
    }

    let twofold = with_sites("loss: 0.1", r#"Partition(cut: ["old-leader-old"])"#);
    assert!(read(&twofold).is_ok());
    let errors =
        read(&twofold.replace("names: {", r#"names: {"leader-old": Random, "#)).expect_err("two links");
    assert_eq!(errors.problems()[0].message(), "several pairs of names fit this link");
}

#[test]
fn a_heartbeat_may_rely_on_a_timeout_that_is_certain_to_be_in_force() {
    let is_valid = |first: &str, target: &str| {
        let text = format!(
            r#"(format: 1, name: "x", duration: "20s", cluster: (voters: 3), faults: [
                ({first}, do: Configure(target: {target}, raft: (election_timeout: ("2s", "4s")))),
                (at: "5s", for: "2s", do: Configure(target: Node(2), raft: (heartbeat: "500ms")))])"#
        );
        read(&text).is_ok()
    };
    assert!(is_valid(r#"at: "1s""#, "All"));
    assert!(is_valid(r#"at: "5s", until: "8s""#, "Nodes([1, 2])"));

    assert!(!is_valid(r#"at: "6s""#, "All"));
    assert!(!is_valid(r#"at: "1s", spread: "5s""#, "All"));
    assert!(!is_valid(r#"at: "1s", for: "5s""#, "All"));
    assert!(!is_valid(r#"at: "1s""#, "Node(1)"));
    assert!(!is_valid(r#"at: "1s""#, "Leader"));
}

#[test]
fn a_study_varies_the_fields_of_short_forms() {
    let scenario = with_sites(r#"latency: "5ms""#, r#"Stop(1)"#);
    let study = format!(
        r#"(format: 1, name: "x", scenario: {scenario}, seeds: (0, 1), measure: Availability,
            grid: [(field: "faults[0].do.target", values: [2]), (field: "faults[0].do.hand_over", values: [true])])"#
    );
    let (study, _) = read_study(&study, &|_| Err(String::new()))
        .unwrap_or_else(|errors| panic!("{}", errors.render("x.ron", &study, false)));
    let (long, _) = read(&with_sites(r#"latency: "5ms""#, "Stop(target: Node(2), hand_over: true)")).unwrap();
    assert_eq!(study.cells[0].plan.faults, long.faults);
}

/// Each broken scenario of `scenario_errors` is explained as the text beside it says. With `UPDATE` set
/// in the environment the texts are written anew; their difference needs a review like code.
#[test]
fn broken_scenarios_are_explained() {
    let folder = "tests/scenarios/language/scenario_errors";
    assert!(explained(folder, |text| read(text).map(|(_, warnings)| warnings)) >= 95);
}

/// Likewise each broken profile of `profile_errors`.
#[test]
fn broken_profiles_are_explained() {
    let folder = "tests/scenarios/language/profile_errors";
    assert!(explained(folder, |text| read_profile(text).map(|(_, warnings)| warnings)) >= 10);
}

/// Likewise each broken study of `study_errors`.
#[test]
fn broken_studies_are_explained() {
    let fetch = |path: &str| Err(format!("there is no {path}"));
    let folder = "tests/scenarios/language/study_errors";
    assert!(explained(folder, |text| read_study(text, &fetch).map(|(_, warnings)| warnings)) >= 10);
}

/// Compares the errors of each file in a folder with the text beside it. Returns the number of files.
fn explained(folder: &str, read: impl Fn(&str) -> Result<Vec<Warning>, Errors>) -> usize {
    let update = std::env::var_os("UPDATE").is_some();
    let files = files(folder, "ron");
    let mut differing = Vec::new();
    for file in &files {
        let text = fs::read_to_string(file).expect("UTF-8");
        let shown = match read(&text) {
            Ok(warnings) => {
                assert!(!warnings.is_empty(), "{}: nothing is wrong with it", name(file));
                let shown = warnings.iter().map(|warning| warning.render(&name(file), &text, false));
                shown.collect::<Vec<_>>().join("\n\n")
            }
            Err(errors) => errors.render(&name(file), &text, false),
        };
        let shown = shown + "\n";
        let expected = file.with_extension("txt");
        if update {
            fs::write(&expected, shown).expect("a file that can be written");
        } else if fs::read_to_string(&expected).unwrap_or_default() != shown {
            differing.push(format!("{}:\n{shown}", name(file)));
        }
    }
    assert!(differing.is_empty(), "explained otherwise than expected:\n\n{}", differing.join("\n"));
    files.len()
}

/// One mistake causes no follow-up errors: breaking one name of an action, an event or a time in a valid
/// scenario reports only that.
#[test]
#[ignore = "volume"]
fn a_mistake_of_form_makes_no_others() {
    let mut broken = 0;
    for file in common::scenarios() {
        let text = fs::read_to_string(&file).expect("UTF-8");
        for (what, with) in
            [("do: ", "do: Nonsens"), ("at: \"", "at: \"x"), ("Sometimes(", "Sometimes(Nonsens")]
        {
            for (at, _) in text.match_indices(what) {
                let changed = format!("{}{with}{}", &text[..at], &text[at + what.len()..]);
                // In a comment it breaks nothing.
                let Err(errors) = read(&changed) else { continue };
                assert_eq!(errors.problems().len(), 1, "{}", errors.render(&name(&file), &changed, false));
                broken += 1;
            }
        }
    }
    assert!(broken > 300, "{broken}");
}

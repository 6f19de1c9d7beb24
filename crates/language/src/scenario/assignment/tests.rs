use super::*;
use crate::scenario::described::Shape;
use crate::scenario::read;
use crate::scenario::vocabulary::{Kind, Section};
use squall_core::rng::{Stream, below};

const SCENARIO: &str = r#"(format: 1, name: "é", duration: "60s", cluster: (voters: 5), // é
    network: (default: (latency: "2ms")), clients: (count: 4, arrival: ClosedLoop(think: "1s")),
    faults: [(at: "1s", for: "1s", do: Crash(1)), (at: "3s", for: "1s", do: Lose(Leader, 0.5))])"#;

fn applied(assignment: &str) -> Result<String, String> {
    Assignment::parse(assignment)?.applied_to(SCENARIO)
}

#[test]
fn an_assignment_edits_only_its_field() {
    for (assignment, old, new) in [
        ("voters=3", "voters: 5", "voters: 3"),
        ("heartbeat = 1.5ms", "voters: 5", r#"voters: 5, raft: (heartbeat: "1.5ms")"#),
        ("default.latency=1ms..0.5s", r#""2ms""#, r#"("1ms", "0.5s")"#),
        ("rate=50", r#"ClosedLoop(think: "1s")"#, "OpenLoop(rate: 50)"),
        ("think=5ms", r#"think: "1s""#, r#"think: "5ms""#),
        ("faults[1].do.rate=0.1", "0.5", "0.1"),
        ("faults[0].do=Pause(Leader) // why", "Crash(1)", "Pause(Leader)"),
        ("default.latency=1 ms..2 ms", r#""2ms""#, r#"("1 ms", "2 ms")"#),
        ("faults[1].do.rate=1%", "0.5", "0.01"),
        ("faults[0].do=pause(leader)", "Crash(1)", "Pause(Leader)"),
        ("faults[0].id=x", "Crash(1)", r#"Crash(1), id: "x""#),
        ("like=etcd", "voters: 5", "voters: 5, like: Etcd"),
        ("pre-vote=True", "voters: 5", "voters: 5, raft: (pre_vote: true)"),
        // Neither a guess nor another spelling is taken for granted.
        ("think=20", r#"think: "1s""#, "think: 20"),
        ("like=Etdc", "voters: 5", "voters: 5, like: Etdc"),
        ("name=5s", r#""é""#, r#""5s""#),
        (r#"name="a, 1s..2s""#, r#""é""#, r#""a, 1s..2s""#),
    ] {
        assert_eq!(applied(assignment), Ok(SCENARIO.replace(old, new)));
    }
}

#[test]
fn a_mistake_gets_a_suggestion() {
    for (assignment, help) in [
        ("votrs=3", "`cluster.voters`"),
        ("cluster.heartbeat=1s", "`cluster.raft.heartbeat`"),
        ("timeout=1s", "`cluster.rpc.timeout` or `clients.timeout`"),
        ("rtt=70ms", "`--set network.default.latency=35ms`"),
        ("circuit_breaker=true", "breaker.window=20 --set"),
        ("performance.raft_multiplier=1", "`heartbeat` and `election_timeout`"),
        ("heartbeat-interval=100", "`--set heartbeat=100ms`"),
        ("faults[2].at=1s", "counting from [0]"),
        ("voters=3,5", "more than one value"),
        ("voters=3) (", "no value"),
        ("voters", "voters=3"),
    ] {
        assert!(applied(assignment).unwrap_err().contains(help), "{:?}", applied(assignment));
    }
}

#[test]
fn the_help_for_a_value_is_an_option_that_removes_the_error() {
    for (assignment, option) in [
        ("heartbeat=20", "heartbeat=20ms"),
        ("raft.election_timeout=200ms", "raft.election_timeout=200ms..400ms"),
        ("default.loss=5", "default.loss=0.05"),
        ("faults[0].at=2", "faults[0].at=2s"),
        ("heartbeat=1s", "election_timeout=3s..6s"),
        ("read=Lease", "sticky=true"),
    ] {
        let given = Assignment::parse(assignment).unwrap();
        let text = given.applied_to(SCENARIO).unwrap();
        let errors = read(&text).unwrap_err().for_options(&[given], &|one| format!("--set {one}"));
        let help = errors.problems()[0].help();
        assert!(help.contains(&format!("`--set {option}`")), "{assignment}: {help}");
        assert!(read(&Assignment::parse(option).unwrap().applied_to(&text).unwrap()).is_ok(), "{option}");
    }
}

#[test]
fn a_mistake_elsewhere_in_the_file_keeps_the_help_for_files() {
    let errors = read(&SCENARIO.replace(r#""2ms""#, "2")).unwrap_err();
    let given = [Assignment::parse("voters=3").unwrap()];
    assert_eq!(errors.for_options(&given, &|one| format!("--set {one}")), errors);
}

/// Sets each field of a section, and all within them. `file` gives the scenario in which `path` has a value,
/// and `fields` is the present one. Returns how many fields gave a valid scenario.
fn check_fields(section: &Section, path: &str, fields: &str, file: &dyn Fn(&str) -> String) -> usize {
    let root = Document::new(fields).root;
    let mut valid = 0;
    for entry in section.entries.iter().filter(|entry| entry.name != "format") {
        let others = root.items().iter().filter(|item| item.key.as_deref() != Some(entry.name));
        let others: String = others.map(|item| format!("{}, ", &fields[item.whole_place()])).collect();
        let with = |value: &str| file(&format!("{}({others}{}: {value})", root.word, entry.name));
        let (path, example) = (format!("{path}{}", entry.name), entry.example);

        let set = Assignment::parse(&format!("{path}={example}")).unwrap().applied_to(&file(fields)).unwrap();
        let [by_set, by_hand] = [&set, &with(example)].map(|text| read(text).ok().map(|(plan, _)| plan));
        assert_eq!(by_set, by_hand, "{path}: {set}");
        valid += usize::from(by_set.is_some());

        let Some(inner) = entry.inner() else { continue };
        if inner.kind == Kind::Struct && entry.form.contains("list") {
            let item = &example[Document::new(example).root.items()[0].place.clone()];
            valid += check_fields(inner, &format!("{path}[0]."), item, &|item| with(&format!("[{item}]")));
        } else if inner.kind == Kind::Struct {
            valid += check_fields(inner, &format!("{path}."), example, &with);
        } else if entry.form.contains("list") {
            valid += check_variants(inner, &format!("{path}[0]."), &|item| with(&format!("[{item}]")));
        } else {
            valid += check_variants(inner, &format!("{path}."), &with);
        }
    }
    valid
}

fn check_variants(section: &Section, path: &str, file: &dyn Fn(&str) -> String) -> usize {
    let checked = section.entries.iter().filter_map(|variant| {
        let fields = variant.inner().filter(|inner| inner.kind == Kind::Struct)?;
        Some(check_fields(fields, path, variant.example, file))
    });
    checked.sum()
}

#[test]
fn each_field_of_the_schema_gives_the_plan_of_the_edited_file() {
    let plain = r#"(format: 1, name: "a", duration: "600s", cluster: (voters: 5), clients: (count: 4))"#;
    let valid = check_fields(Scenario::SECTION.unwrap(), "", plain, &str::to_owned);
    assert!(valid > 300, "{valid}");
}

#[test]
fn no_value_changes_another_field() {
    let pieces =
        ["3", "5ms", "..", ",", "(", ")", "[", "]", "\"", "\\", "é", "//", "/*", " ", "learners:", "'"];
    let (original, _) = read(SCENARIO).unwrap();
    for seed in 0..5_000 {
        let mut stream = Stream::new(seed, "assignment", 0, 0);
        let value: String = (0..=seed % 5).map(|_| pieces[below(stream.word(), 16) as usize]).collect();
        for assignment in Assignment::parse_each(&format!("voters={value}")).unwrap_or_default() {
            let text = assignment.applied_to(SCENARIO).unwrap();
            assert!(Document::new(&text).mistake.is_none(), "{text}");
            assert!(!read(&text).is_ok_and(|(plan, _)| plan.cluster.learners != original.cluster.learners));
        }
    }
}

//! Checks the guides to scenarios, profiles and studies, and generates the references.

use crate::common::generated;
use squall_language::scenario::vocabulary::Language;
use squall_language::scenario::{read, read_profile, read_study, vocabulary, write};
use std::fs;

const GUIDES: [&str; 3] = ["docs/scenarios.md", "docs/faults.md", "docs/expectations.md"];

/// The guide to fuzzing: its examples are profiles.
const FUZZING: &str = "docs/fuzzing.md";

/// The guide to studies: likewise.
const STUDIES: &str = "docs/studies.md";

/// A fenced code block of the guide.
struct Block {
    /// Its language tag: `ron`, `ron faults`, `text`.
    info: String,
    /// The line of its text, from 1.
    line: usize,
    text: String,
}

fn blocks(guide: &str) -> Vec<Block> {
    let mut blocks: Vec<Block> = Vec::new();
    let mut inside = false;
    for (number, line) in guide.lines().enumerate() {
        match line.strip_prefix("```") {
            Some(_) if inside => inside = false,
            Some(info) => {
                inside = true;
                blocks.push(Block { info: info.to_string(), line: number + 2, text: String::new() });
            }
            None if inside => {
                let block = blocks.last_mut().expect("one that was opened");
                block.text.push_str(line);
                block.text.push('\n');
            }
            None => {}
        }
    }
    assert!(!inside, "the last block is closed");
    blocks
}

/// The scenario that a block is, or is a part of.
fn scenario(block: &Block) -> String {
    let with = |part: &str| {
        let mut text = String::from("(format: 1, name: \"part\", ");
        for (field, usual) in [("duration", "\"60s\""), ("cluster", "(voters: 5)"), ("clients", "(count: 4)")]
        {
            if !part.contains(&format!("{field}: ")) || field == "clients" && !part.starts_with("clients") {
                text.push_str(&format!("{field}: {usual}, "));
            }
        }
        format!("{text}\n{part}\n)")
    };
    match block.info.as_str() {
        "ron" | "ron broken" => block.text.clone(),
        "ron part" => with(&block.text),
        "ron faults" => with(&format!("faults: [\n{}\n],", block.text)),
        other => panic!("line {}: what is `{other}`?", block.line),
    }
}

#[test]
fn every_example_reads() {
    for guide in GUIDES {
        examples_read(&fs::read_to_string(guide).expect("the guide"));
    }
}

fn examples_read(guide: &str) {
    let blocks = blocks(guide);
    let examples: Vec<&Block> =
        blocks.iter().filter(|block| block.info.starts_with("ron") && block.info != "ron broken").collect();
    assert!(examples.len() > 3, "{}", examples.len());
    for block in examples {
        let text = scenario(block);
        let (plan, warnings) = read(&text)
            .unwrap_or_else(|errors| panic!("line {}: {}", block.line, errors.render("guide", &text, false)));
        assert_eq!(warnings, [], "line {}", block.line);
        assert_eq!(read(&write(&plan)), Ok((plan, vec![])), "line {}", block.line);
    }
}

#[test]
fn every_profile_reads() {
    let guide = fs::read_to_string(FUZZING).expect("the guide");
    let blocks = blocks(&guide);
    let examples = blocks.iter().filter(|block| block.info == "ron");
    for block in examples {
        match read_profile(&block.text) {
            Ok((_, warnings)) => assert_eq!(warnings, [], "line {}", block.line),
            Err(errors) => panic!("line {}: {}", block.line, errors.render("guide", &block.text, false)),
        }
    }
}

#[test]
fn every_study_reads() {
    let guide = fs::read_to_string(STUDIES).expect("the guide");
    let blocks = blocks(&guide);
    assert!(blocks.iter().any(|block| block.info == "ron"), "the guide shows no study");
    for block in blocks.iter().filter(|block| block.info == "ron") {
        match read_study(&block.text, &|path| fs::read_to_string(path).map_err(|error| error.to_string())) {
            Ok((_, warnings)) => assert_eq!(warnings, [], "line {}", block.line),
            Err(errors) => panic!("line {}: {}", block.line, errors.render("guide", &block.text, false)),
        }
    }
}

#[test]
fn the_errors_in_the_guide_are_those_of_its_example() {
    let guide = fs::read_to_string(GUIDES[0]).expect("the guide");
    let blocks = blocks(&guide);
    let pair = blocks.windows(2).find(|pair| pair[0].info == "ron broken").expect("a broken example");
    let errors = read(&pair[0].text).expect_err("a broken one");
    let shown = errors.render_to(100, "draft.ron", &pair[0].text, false) + "\n";
    generated(GUIDES[0], &guide.replace(&pair[1].text, &shown));
}

#[test]
fn the_references_are_up_to_date() {
    let write = |name: &str, title: &str, guide: &str, text: String| {
        let mark = "<!-- Generated from the code by `UPDATE=1 cargo test guide::`. -->";
        let page = format!("# {title}\n\n{mark}\n\nThe guide is [{guide}](../{guide}).\n\n{text}");
        generated(&format!("docs/reference/{name}.md"), &page);
    };
    for (language, guide) in [
        (Language::Scenario, "scenarios.md"),
        (Language::Profile, "fuzzing.md"),
        (Language::Study, "studies.md"),
    ] {
        let name = language.name();
        write(name, &format!("The fields of a {name}"), guide, vocabulary::markdown(language));
    }
    write(
        "features",
        "Features of implementations",
        "implementations.md",
        squall_language::adapters::markdown(),
    );
}

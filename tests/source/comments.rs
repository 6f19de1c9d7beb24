//! Comments keep to the width of the code. rustfmt does not check that.

use super::layers::sources;
use crate::common::path;
use std::fs;

/// The numbers of the lines that are comments and wider than `width` characters.
fn too_wide(source: &str, width: usize) -> Vec<usize> {
    let is_too_wide = |line: &str| line.trim_start().starts_with("//") && line.chars().count() > width;
    (1..).zip(source.lines()).filter(|(_, line)| is_too_wide(line)).map(|(number, _)| number).collect()
}

#[test]
fn comments_fit_the_width_of_the_code() {
    let setting =
        include_str!("../../rustfmt.toml").lines().find_map(|line| line.strip_prefix("max_width = "));
    let width = setting.and_then(|it| it.parse().ok()).expect("a width");
    let mut wrong = Vec::new();
    for folder in ["benches", "crates", "examples", "scenarios", "site", "src", "tests"] {
        let files = sources(&path(folder));
        assert!(!files.is_empty(), "{folder} has no source");
        for file in &files {
            let lines = too_wide(&fs::read_to_string(file).expect("a source"), width);
            wrong.extend(lines.iter().map(|line| format!("{}:{line}", file.display())));
        }
    }
    assert!(wrong.is_empty(), "these comments are wider than {width} characters:\n{}", wrong.join("\n"));
}

#[test]
fn the_width_of_a_comment_is_counted_in_characters() {
    assert_eq!(too_wide("// één\n//! two\n    // a\nlet code = 1;", 6), [2, 3]);
}

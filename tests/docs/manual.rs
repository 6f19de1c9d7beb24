//! Checks the manual as a whole: its links, its sizes, its commands, and the figures in the README.

use super::tutorial::FOLLOWED;
use crate::common::path;
use regex::Regex;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;

const SQUALL: &str = env!("CARGO_BIN_EXE_squall");

fn read(file: &Path) -> String {
    fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

/// The Markdown files in these folders, sorted.
fn pages(folders: &[&str]) -> Vec<PathBuf> {
    let entries = folders.iter().flat_map(|folder| fs::read_dir(path(folder)).expect(folder));
    let mut pages: Vec<PathBuf> = entries.map(|entry| entry.expect("an entry").path()).collect();
    pages.retain(|page| page.extension().is_some_and(|ending| ending == "md"));
    assert!(!pages.is_empty(), "{folders:?} have no page");
    pages.sort();
    pages
}

fn all_pages() -> Vec<PathBuf> {
    let reports = ["reports", "reports/rafts", "reports/real", "reports/results", "reports/samples"];
    [pages(&["", "benches", "docs", "docs/reference", "scenarios", "tests"]), pages(&reports)].concat()
}

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("a pattern")
}

fn help(command: &[&str]) -> Option<String> {
    let output = crate::common::command(SQUALL).args(command).arg("--help").output().expect("it runs");
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

/// The fragments that GitHub makes of a page's headings.
fn anchors(text: &str) -> Vec<String> {
    let anchor = |heading: &str| {
        let kept = heading.chars().filter(|it| it.is_alphanumeric() || " -_".contains(*it));
        kept.collect::<String>().trim().to_lowercase().replace(' ', "-")
    };
    text.lines().filter(|line| line.starts_with('#')).map(anchor).collect()
}

#[test]
fn links_lead_to_files_and_headings() {
    let link = pattern(r"\]\(([\w./-]*)(?:#([\w-]+))?\)");
    let (mut broken, mut headings) = (Vec::new(), BTreeMap::new());
    for page in all_pages() {
        for found in link.captures_iter(&read(&page)) {
            let file = if found[1].is_empty() { page.clone() } else { page.with_file_name(&found[1]) };
            // The pages of the sample runs are too large to keep.
            let is_there = file.exists() || found[1].ends_with(".page.html");
            let has_heading = |anchor: regex::Match<'_>| {
                let all = headings.entry(file.clone()).or_insert_with(|| anchors(&read(&file)));
                all.iter().any(|it| it == anchor.as_str())
            };
            if !is_there || !found.get(2).is_none_or(has_heading) {
                broken.push(format!("{}: {}", page.display(), &found[0]));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
    assert!(headings.len() > 10, "links lead to headings of only {} pages", headings.len());
}

#[test]
fn guides_are_short_and_the_index_leads_to_every_page() {
    for guide in pages(&["docs"]) {
        assert!(read(&guide).len() <= 25_000, "{}: move its rules to the reference", guide.display());
    }

    let index = read(&path("docs/README.md"));
    for page in pages(&["docs", "docs/reference"]) {
        let name = page.strip_prefix(path("docs")).expect("a page of the manual").display().to_string();
        assert!(name == "README.md" || index.contains(&format!("]({name})")), "{name}");
    }
}

#[test]
fn the_figures_of_the_readme_stand_on_the_pages_that_it_names() {
    let readme = read(&path("README.md"));
    let evidence = readme.split("\n## ").find(|part| part.starts_with("Evidence")).expect("the section");
    let (source, figure) = (pattern(r"\]\(([\w./-]+)"), pattern(r"\d[\d.]*\d|\d %"));
    assert!(evidence.contains("\n- "), "the section has no list of claims");
    for claim in evidence.split("\n- ").skip(1) {
        let page = read(&path(&source.captures(claim).expect("a link")[1]));
        let figures: Vec<&str> = figure.find_iter(claim).map(|it| it.as_str()).collect();
        assert!(!figures.is_empty() && figures.iter().all(|it| page.contains(it)), "{claim}");
    }
}

#[test]
fn ci_runs_the_test_command_of_the_readme() {
    let readme = read(&path("README.md"));
    let line = readme.lines().find(|line| line.starts_with("cargo test")).expect("the command");
    let command = line.split('#').next().expect("a command").trim();
    assert!(read(&path(".ci/parts")).lines().any(|line| line.trim() == command), "{command}");
}

#[test]
fn the_exit_codes_are_those_of_the_help() {
    let codes = |text: &str, line: &str| -> Vec<String> {
        pattern(line).captures_iter(text).map(|found| format!("{} {}", &found[1], &found[2])).collect()
    };
    let of_guide = codes(&read(&path("docs/commands.md")), r"(?m)^\| (\d) \| (.*?) \|");
    assert_eq!(of_guide.len(), 7);
    assert_eq!(of_guide, codes(&help(&[]).expect("help"), r"(?m)^  (\d)  (.*)$"));
}

/// This covers commands within sentences, and those that [`commands_work_outside_the_clone`] can't run.
#[test]
fn commands_and_their_flags_exist() {
    let command = pattern(r"(?m)(?:^ *|`|\$ |\| )squall(?:-guests)? ([a-z][a-z-]+)([^`|#;\n]*)");
    let (flag, mut helps) = (pattern(r" (--[a-z-]+)"), BTreeMap::new());
    for page in all_pages() {
        for found in command.captures_iter(&read(&page)) {
            let help = helps.entry(found[1].to_owned()).or_insert_with(|| help(&[&found[1]]));
            let own = found[2].split(" -- ").next().expect("arguments");
            let has = |help: &String| {
                let words: Vec<&str> = help.split([' ', '\n']).collect();
                flag.captures_iter(own).all(|flag| words.contains(&&flag[1]))
            };
            assert!(help.as_ref().is_some_and(has), "{}: {}", page.display(), &found[0]);
        }
    }
    assert!(helps.len() > 10, "only these commands were found: {:?}", helps.keys());
}

/// Parts of commands that need Go, a kit, `squall-guests` or a browser.
const NOT_RUN: &[&str] = &[".wasm", "go:", "exec:", "OpenRaft", "squall lab", "squall play"];

/// A folder with the files that a page expects its reader to have.
fn home(page: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    fs::create_dir(folder.path().join("logs")).expect("made");
    for file in ["settings/etcd.conf.yml", "settings/consul.hcl", "logs/m1.log", "logs/m2.log", "logs/m3.log"]
    {
        let name = file.trim_start_matches("settings/");
        fs::copy(path("tests/fixtures").join(file), folder.path().join(name)).expect(file);
    }
    for example in pattern(r"(?s)Save this as `([\w.]+)`[^\n]*\n\n```ron\n(.*?)```").captures_iter(page) {
        fs::write(folder.path().join(&example[1]), &example[2]).expect("written");
    }
    folder
}

/// A command with fewer seeds. One that has to find something keeps them.
fn shortened(command: &str) -> String {
    if command.contains("exits with") {
        return command.to_owned();
    }
    let command = command.split(" #").next().expect("a command");
    let command = pattern(r" --(seeds|for) \S+").replace_all(command, "");
    let last = command.rsplit("squall ").next().expect("a command");
    let is_long = ["fuzz", "study", "advise", "compare"].iter().any(|it| last.starts_with(it));
    match is_long || last.starts_with("run") && last.contains("--out target") {
        true => format!("{command} --seeds 0..10"),
        false => command.into_owned(),
    }
}

/// Runs the commands in the blocks of each page in their order. A comment names the exit code if that is not
/// 0.
#[test]
#[ignore = "volume"]
fn commands_work_outside_the_clone() {
    let (block, code) = (pattern(r"(?s)```sh\n(.*?)```"), pattern(r"exits with (\d)"));
    let programs = Path::new(SQUALL).parent().expect("a folder");
    let (mut wrong, mut count) = (Vec::new(), 0);
    let is_followed = |page: &PathBuf| FOLLOWED.iter().any(|name| *page == path(name));
    for page in pages(&["docs"]).into_iter().filter(|page| !is_followed(page)) {
        let text = read(&page);
        let home = home(&text);
        // `tests/deployment` runs the blocks for Slurm and GNU parallel.
        let is_local = |block: &&str| !block.contains("#SBATCH") && !block.contains("\nparallel ");
        let blocks = block.find_iter(&text).map(|it| it.as_str()).filter(is_local);
        let lines = blocks.flat_map(str::lines).map(str::trim);
        for line in lines.filter(|line| line.starts_with("squall ")) {
            if NOT_RUN.iter().any(|part| line.contains(part)) {
                continue;
            }
            let output = crate::common::command("/bin/sh")
                .args(["-c", &shortened(line)])
                .current_dir(home.path())
                .env_clear()
                .env("PATH", programs)
                .stdin(Stdio::null())
                .output()
                .expect("a shell");
            let expected = code.captures(line).map_or(0, |it| it[1].parse().expect("a digit"));
            if output.status.code() != Some(expected) {
                let error = String::from_utf8_lossy(&output.stderr);
                wrong.push(format!("{}: {line}: {}\n{error}", page.display(), output.status));
            }
            count += 1;
        }
    }
    assert!(count > 0, "no command was found");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

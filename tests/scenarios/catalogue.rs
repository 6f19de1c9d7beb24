//! The catalogue of scenarios: `scenarios/README.md` is made from the first line of each file.

use crate::common::path;
use std::fmt::Write as _;
use std::fs;

/// The folders in the order of the page, and what one learns there.
const GROUPS: &[(&str, &str)] = &[
    ("", "Start here"),
    ("recipes", "Recipes for operators"),
    ("elections", "Elections"),
    ("partition", "Partitions"),
    ("partial", "Partial partitions, with and without pre-vote, check-quorum and sticky leaders"),
    ("crashes", "Crashes"),
    ("disk", "Disks"),
    ("clocks", "Clocks"),
    ("unresponsive", "Unresponsive servers"),
    ("network", "Slow and lossy networks"),
    ("corruption", "Messages corrupted in transit"),
    ("overload", "Overload"),
    ("graceful", "Circuit breakers, client backoff and access rights"),
    ("flow", "Flow control between leader and followers"),
    ("transfer", "Leadership transfer"),
    ("priorities", "Preferred leaders"),
    ("membership", "Membership changes"),
    ("snapshots", "Snapshots"),
    ("sessions", "Client sessions"),
    ("reads", "Reads"),
    ("storms", "Random faults"),
    ("core", "Faults that never end"),
    ("bugs", "Planted bugs, and the checks that catch them"),
    ("findings", "Faults found in other implementations"),
    ("outages", "Outages whose cause is known, for `squall gallery --outages`"),
    ("studies", "Studies, for `squall study`"),
];

/// Folders of files that the page does not list one by one.
const OTHERS: &str = "\
[incidents/](incidents) holds what went wrong in real systems, each with its cure: [this table](../reports/results/incidents.md) lists them.
[regressions/](regressions) holds the smallest scenario for each bug that was ever found or planted; `squall fuzz` runs them first.
[profiles/](profiles) holds the ranges from which `squall fuzz` draws random runs.
";

/// What the comment at the top of a file says, up to its first blank line.
fn heading(text: &str) -> String {
    let lines =
        text.lines().map_while(|line| line.strip_prefix("//")).take_while(|line| !line.trim().is_empty());
    lines.map(str::trim).collect::<Vec<_>>().join(" ")
}

fn catalogue() -> String {
    let mut page = String::from(
        "# Scenarios\n\n`squall run NAME` runs one, such as `squall run partition/chain`. Each file says in `about` what happens and \
         why.\n\n<!-- Made from the first line of each file: `UPDATE=1 cargo test catalogue::` -->\n",
    );
    for (folder, title) in GROUPS {
        write!(page, "\n## {title}\n\n| Scenario | What it shows |\n|---|---|\n").expect("text");
        let files = fs::read_dir(path("scenarios").join(folder)).expect("a folder");
        let files = files.map(|file| file.expect("an entry").path());
        let mut files: Vec<_> = files.filter(|file| file.extension().is_some_and(|it| it == "ron")).collect();
        files.sort();
        for file in files {
            let name = file.strip_prefix(path("scenarios")).expect("within").with_extension("");
            let name = name.display();
            let shows = heading(&fs::read_to_string(&file).expect("a scenario")).replace('|', "\\|");
            assert!(!shows.is_empty(), "{name} has to begin with a comment that says what it shows");
            writeln!(page, "| [{name}]({name}.ron) | {shows} |").expect("text");
        }
    }
    page + "\n" + OTHERS
}

#[test]
fn the_catalogue_lists_every_scenario() {
    for folder in fs::read_dir(path("scenarios")).expect("the scenarios") {
        let folder = folder.expect("an entry");
        if folder.path().is_dir() {
            let name = folder.file_name().into_string().expect("a name");
            let is_listed = GROUPS.iter().any(|(group, _)| *group == name);
            assert!(
                is_listed || OTHERS.contains(&format!("[{name}/]")),
                "{name} has no place in the catalogue"
            );
        }
    }
    let (file, made) = (path("scenarios/README.md"), catalogue());
    if std::env::var_os("UPDATE").is_some() {
        fs::write(&file, &made).expect("written");
    }
    let is_same = fs::read_to_string(&file).is_ok_and(|committed| committed == made);
    assert!(is_same, "run `UPDATE=1 cargo test catalogue::`, and review what it changes");
}

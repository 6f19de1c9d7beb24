//! The folders of the scenarios that come with Squall, by topic.

use squall_core::collections::SharedSort;
use squall_language::scenario::shipped::{self, Shipped};

/// The folder of the files that lie directly in `scenarios`.
const TOP: &str = ".";

/// The folders of each topic and its title, in the order of all lists. Related folders share a topic, so that
/// all fit on one screen.
pub(super) const TOPICS: &[(&[&str], &str)] = &[
    (&["cures"], "The four failures, with and without their remedies"),
    (&[TOP], "First runs: a cold start, a crash, a pause"),
    (&["partition", "partial"], "Partitions, complete and partial"),
    (&["unresponsive"], "Nodes that stop answering"),
    (&["overload", "flow"], "Overload, and flow control"),
    (&["corruption"], "Messages corrupted in transit"),
    (&["graceful"], "Circuit breakers, backoff and access rights"),
    (&["network"], "Slow and lossy networks"),
    (&["crashes", "disk", "clocks"], "Machines that fail"),
    (&["elections", "priorities"], "Elections, and preferred leaders"),
    (&["membership", "transfer"], "Membership changes and leadership transfers"),
    (&["snapshots"], "Followers that catch up by log or by snapshot"),
    (&["reads", "sessions"], "Reads, and requests that clients repeat"),
    (&["storms", "core"], "Random faults, and faults that never end"),
    (&["recipes", "incidents"], "Operations and incidents of real clusters"),
    (&["outages"], "Outages whose cause is known"),
    (&["bugs", "findings"], "Planted bugs, and bugs found in other Rafts"),
    (&["profiles", "studies"], "Input for `squall fuzz` and `squall study`"),
];

/// All folders, in order.
pub(crate) fn folders() -> impl Iterator<Item = &'static str> {
    TOPICS.iter().flat_map(|(folders, _)| folders.iter().copied())
}

/// The folder that a name such as `disk`, `disk/` or `scenarios/disk` means.
pub(crate) fn folder_named(name: &str) -> Option<&'static str> {
    let name = match name.trim_end_matches('/').trim_start_matches("./") {
        "scenarios" => TOP,
        path => path.trim_start_matches("scenarios/"),
    };
    folders().find(|folder| *folder == name)
}

/// The files in a folder, by name, so that `NAME-cured` follows `NAME`.
pub(super) fn files_in(folder: &str) -> Vec<Shipped> {
    let mut files = shipped::all();
    files.retain(|file| file.path.rsplit_once('/').map_or(TOP, |(own, _)| own) == folder);
    files.sort_shared_by_key(Shipped::name);
    files
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::catalogue::summary::summary;
    use std::fs;

    const HEAD: &str = "\
# Scenarios

`squall run NAME` runs one, such as `squall run partition/chain`. Each file says in `about` what happens and why.

<!-- Made from the first sentence of each file: `UPDATE=1 cargo test catalogue::` -->
";

    /// The folders whose files the page does not list one by one.
    const OTHERS: &str = "
[incidents/](incidents) holds what went wrong in real systems, each with its remedy: [this table](../reports/results/incidents.md) lists them.
[regressions/](regressions) holds the smallest scenario for each bug that was ever found or planted; `squall fuzz` runs them first.
";

    #[test]
    fn every_file_is_in_one_topic() {
        let listed: Vec<Shipped> = folders().flat_map(files_in).collect();
        for file in shipped::all() {
            let count = listed.iter().filter(|other| other.path == file.path).count();
            assert_eq!(count, 1, "name the folder of {} once in `TOPICS`", file.path);
        }
        assert_eq!(folders().find(|folder| files_in(folder).is_empty()), None);
    }

    #[test]
    fn the_readme_of_the_scenarios_lists_them() {
        let mut page = HEAD.to_string();
        for (folders, title) in TOPICS {
            page += &format!("\n## {title}\n\n| File | What it shows |\n|---|---|\n");
            let listed = folders.iter().copied().filter(|folder| !OTHERS.contains(&format!("[{folder}/]")));
            for file in listed.flat_map(files_in) {
                page += &format!(
                    "| [{}]({}) | {} |\n",
                    file.full_name(),
                    file.path,
                    summary(&file).replace('|', "\\|")
                );
            }
        }
        page += OTHERS;

        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios/README.md");
        if fs::read_to_string(path).expect("the page") != page {
            let may_update = std::env::var_os("UPDATE").is_some();
            assert!(may_update, "run `UPDATE=1 cargo test catalogue::`, and review what it changes");
            fs::write(path, page).expect("written");
        }
    }
}

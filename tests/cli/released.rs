//! What released programs wrote still opens.
//!
//! Each folder in `tests/released` was written by the program of that version, through `write.sh` beside
//! them. Version 0.1.0 had two builds.
//!
//! A folder's `unchanged.txt` lists the files that it shares with earlier ones, by their paths there.

use super::{exits, stderr, stdout};
use crate::common::{path, plan};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};

/// A copy of the files of one release.
pub(super) struct Release {
    name: String,
    folder: tempfile::TempDir,
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path());
    entries.collect::<BTreeSet<_>>().into_iter().collect()
}

/// All files below a folder, relative to it.
fn files(folder: &Path) -> Vec<String> {
    let mut all = Vec::new();
    for entry in entries(folder) {
        let name = entry.file_name().expect("a name").display().to_string();
        match entry.is_dir() {
            true => all.extend(files(&entry).iter().map(|file| format!("{name}/{file}"))),
            false => all.push(name),
        }
    }
    all
}

fn releases() -> Vec<Release> {
    let folders = entries(&path("tests/released")).into_iter().filter(|entry| entry.is_dir());
    let names = folders.map(|folder| folder.file_name().expect("a name").display().to_string());
    let all = Vec::from_iter(names.map(|name| Release::named(&name)));
    assert!(all.len() >= 2);
    all
}

impl Release {
    pub(super) fn named(name: &str) -> Self {
        let source = path("tests/released").join(name);
        let release = Self { name: name.into(), folder: tempfile::tempdir().expect("a folder") };
        for file in files(&source) {
            release.write(&file, &fs::read_to_string(source.join(&file)).expect("text"));
        }

        for shared in fs::read_to_string(source.join("unchanged.txt")).unwrap_or_default().lines() {
            let (_release, file) = shared.split_once('/').expect("a release and a file");
            release.write(file, &fs::read_to_string(path("tests/released").join(shared)).expect(shared));
        }
        release
    }

    fn path(&self, file: &str) -> PathBuf {
        self.folder.path().join(file)
    }

    pub(super) fn read(&self, file: &str) -> String {
        fs::read_to_string(self.path(file)).unwrap_or_else(|error| panic!("{}/{file}: {error}", self.name))
    }

    fn write(&self, file: &str, text: &str) {
        fs::create_dir_all(self.path(file).parent().expect("a folder")).expect("created");
        fs::write(self.path(file), text).expect("written");
    }

    /// The version of Squall that wrote the files.
    fn version(&self) -> String {
        parsed(&self.read("report.json"))["version"].as_str().expect("a version").to_owned()
    }

    /// Runs today's program among the files.
    pub(super) fn squall(&self, arguments: &str) -> Output {
        println!("{}: squall {arguments}", self.name);
        let mut command = crate::common::program();
        command.current_dir(self.folder.path()).args(arguments.split(' ')).stdin(Stdio::null());
        command.output().expect("the program runs")
    }

    /// The JSON of a command that comes to a verdict.
    pub(super) fn json(&self, arguments: &str) -> Value {
        let output = self.squall(arguments);
        assert!(matches!(output.status.code(), Some(0 | 1 | 3 | 4)), "{}", stderr(&output));
        parsed(&stdout(&output))
    }
}

/// The releases that wrote this file.
fn releases_with(file: &str) -> Vec<Release> {
    let all = Vec::from_iter(releases().into_iter().filter(|release| release.path(file).exists()));
    assert!(!all.is_empty(), "no release has {file}");
    all
}

/// The releases whose runs this version does not promise to repeat.
fn earlier() -> impl Iterator<Item = Release> {
    releases().into_iter().filter(|release| release.version() != env!("CARGO_PKG_VERSION"))
}

fn parsed(text: &str) -> Value {
    serde_json::from_str(text).expect("JSON")
}

/// The names and values in a scenario, in order.
fn words(scenario: &str) -> Vec<&str> {
    let lines = scenario.lines().filter(|line| !line.trim_start().starts_with("//"));
    let words = lines.flat_map(|line| line.split(|it: char| it.is_whitespace() || "()[],\\".contains(it)));
    words.filter(|word| !word.is_empty()).collect()
}

#[test]
#[ignore = "slow"]
fn scenarios_profiles_and_studies_are_valid_and_run() {
    // Half of the files are the same in several releases.
    let mut seen = BTreeSet::new();
    for release in releases() {
        for file in files(release.folder.path()).iter().filter(|file| file.ends_with(".ron")) {
            if !seen.insert(release.read(file)) {
                continue;
            }

            exits(&release.squall(&format!("check {file}")), 0);
            release.json(&match file.as_str() {
                "profile.ron" | "canary.ron" | "local-reads.ron" => {
                    format!("fuzz {file} --seeds 0..3 --json")
                }
                "study.ron" => format!("study {file} --seeds 0..2 --json"),
                _ => format!("run {file} --json"),
            });
        }
    }
}

#[test]
fn nothing_of_a_generated_scenario_is_lost_in_reading() {
    for release in releases() {
        let is_generated = |file: &&String| {
            file.ends_with(".ron")
                && ["resolved-", "shrunk", "canary-", "play-", "finding"].iter().any(|it| file.contains(it))
        };
        let all = files(release.folder.path());
        assert!(all.iter().filter(is_generated).count() >= 6);
        for file in all.iter().filter(is_generated) {
            let old = release.read(file);
            let new = squall_language::scenario::write(&plan(&old));
            let mut kept = words(&new).into_iter();
            let lost = words(&old).into_iter().find(|word| !kept.any(|it| it == *word));
            assert_eq!(lost, None, "{}/{file} is read as\n{new}", release.name);
        }
    }
}

/// `tests/page/play.js` opens the links themselves.
#[test]
fn files_of_the_live_page_have_their_digest_within_a_version() {
    for release in
        releases_with("links.json").iter().filter(|release| release.version() == env!("CARGO_PKG_VERSION"))
    {
        for saved in parsed(&release.read("links.json")).as_array().expect("a list") {
            let file = saved["file"].as_str().expect("a name");
            assert_eq!(release.json(&format!("run {file} --json"))["runs"][0]["digest"], saved["digest"]);
        }
    }
}

#[test]
fn findings_still_fail_and_can_be_shrunk() {
    for release in releases() {
        let finding = "failed/canary-durable-commit-1-of-2.ron";
        exits(&release.squall(&format!("run {finding}")), 1);
        let shrunk = release.squall(&format!("shrink {finding} --runs 20"));
        assert!(stdout(&shrunk).contains("found: ("), "{}", stderr(&shrunk));
    }
}

/// These runs lose writes under a waiver, have all expectations waived, or have their operations refused.
#[test]
fn findings_and_resolved_runs_keep_their_verdicts() {
    for release in releases_with("verdicts.txt") {
        for line in release.read("verdicts.txt").lines() {
            let (code, command) = line.split_once(' ').expect("an exit code and a command");
            exits(&release.squall(command), code.parse().expect("a number"));
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_outputs_of_a_release_are_replaced_unless_they_are_scenarios_without_a_checksum() {
    let may_be_edited = |text: &str| text.starts_with("//") && !text.contains("Checksum: ");
    for release in releases() {
        for (command, file) in [
            ("resolve cold-start.ron --out resolved-1.ron", "resolved-1.ron"),
            ("resolve cold-start.ron --out shrunk.ron", "shrunk.ron"),
            ("from --system consul --out imported.ron", "imported.ron"),
            ("run scenario.ron --until 400ms --history history.jsonl", "history.jsonl"),
        ] {
            let old = fs::read_to_string(release.path(file)).unwrap_or_default();
            let output = release.squall(command);
            assert_eq!(release.read(file) == old, may_be_edited(&old), "{}", stderr(&output));
            assert_eq!(stderr(&output).contains("has no checksum"), may_be_edited(&old));
        }

        if release.path("remedied.ron").exists() {
            exits(&release.squall("explain cases/pinned-client.ron --out remedied.ron"), 0);
        }

        release.write("new/cold-start.json", &release.read("report.json"));
        exits(&release.squall("run cold-start.ron --out new"), 0);

        let old = release.read("failed/canary-durable-commit-1-of-2.ron");
        release.write("new/canary-durable-commit.ron", &old);
        let hunt = stdout(&release.squall("fuzz canary.ron --seeds 0..1 --quiet --out new"));
        let number = if may_be_edited(&old) { "-2" } else { "" };
        assert!(hunt.contains(&format!("written: new/canary-durable-commit{number}.ron\n")), "{hunt}");
    }
}

#[test]
fn a_finding_of_another_version_says_if_its_run_differs() {
    for release in earlier() {
        let text = release.read("failed/canary-durable-commit-1-of-2.ron");
        let found = format!("{:032x}", plan(&text).found.expect("it was found").digest);
        let today = release.json("run failed/canary-durable-commit-1-of-2.ron --json");
        release
            .write("same.ron", &text.replace(&found, today["runs"][0]["digest"].as_str().expect("a digest")));
        release.write("other.ron", &text.replace(&found, &"0".repeat(32)));
        let note = format!("not the run that Squall {} found", release.version());
        assert!(stderr(&release.squall("run other.ron")).contains(&note));
        for quiet in ["run same.ron", "run other.ron --seed 99", "run other.ron --until 1ms"] {
            assert_eq!(stderr(&release.squall(quiet)), "");
        }
    }
}

#[test]
#[ignore = "slow"]
fn reports_are_compared_with_those_of_today() {
    for release in releases() {
        for (old, command) in [
            ("report.json", "run shrunk.ron --json"),
            ("summary.json", "run scenario.ron --seeds 0..2 --json"),
            ("study/results.json", "study study.ron --seeds 0..4 --json"),
        ] {
            release.write("new.json", &stdout(&release.squall(command)));
            let difference = release.json(&format!("diff {old} new.json --json"));
            assert_eq!(
                difference["versions"],
                serde_json::json!([release.version(), env!("CARGO_PKG_VERSION")])
            );
            assert_eq!(difference["unpaired"], serde_json::json!([]));
            assert_eq!(release.json(&format!("diff {old} {old} --json"))["same"], true);
        }
    }
}

#[test]
fn histories_get_the_verdict_that_they_got() {
    for release in releases() {
        assert!(release.read("history.jsonl").lines().count() > 20);
        let mut old = parsed(&release.read("history.json"));
        old.as_object_mut().expect("an object").remove("version");
        assert_kept(&old, &release.json("check-history history.jsonl --json"), "");
    }
}

/// Checks that the new document has all values of the old one.
#[track_caller]
fn assert_kept(old: &Value, new: &Value, place: &str) {
    match old {
        Value::Object(all) => {
            all.iter().for_each(|(key, it)| assert_kept(it, &new[key], &format!("{place}.{key}")))
        }
        Value::Array(all) => {
            assert_eq!(Some(all.len()), new.as_array().map(Vec::len), "{place}");
            all.iter().enumerate().for_each(|(at, it)| assert_kept(it, &new[at], &format!("{place}[{at}]")));
        }
        _ => assert_eq!(old, new, "{place}"),
    }
}

#[test]
#[ignore = "slow"]
fn results_are_merged_to_the_figures_that_they_had() {
    for release in releases() {
        // The first release could not learn.
        let learned = release.path("learned").exists().then_some("learned");
        for results in ["failed", "passed"].into_iter().chain(learned) {
            let mut old = parsed(&release.read(&format!("{results}.json")));
            old.as_object_mut().expect("an object").remove("version");
            // A later version knows more that could have been reached.
            old.get_mut("coverage").and_then(Value::as_object_mut).map(|coverage| coverage.remove("never"));
            assert_kept(&old, &release.json(&format!("merge {results} --json")), results);

            let code = i32::from(results != "passed");
            exits(&release.squall(&format!("merge {results} --out merged-{results}")), code);
            assert_kept(&old, &release.json(&format!("merge merged-{results} --json")), results);
        }
    }
}

#[test]
#[ignore = "slow"]
fn tables_of_failure_modes_are_compared_and_their_shards_are_merged() {
    for release in releases_with("tables") {
        let (old, merged) =
            (parsed(&release.read("table-shards.json")), release.json("merge table-shards --json"));
        for key in ["verdict", "runs", "digest", "goal", "long_fault_ns", "failure_modes"] {
            assert_kept(&old[key], &merged[key], key);
        }

        release.write("old.json", &release.read("tables/cluster/table.json"));

        // The shards have few runs in each row, which may be too few for a verdict.
        let compared = release.squall("diff old.json table-shards.json");
        exits(&compared, if stdout(&compared).contains("too few seeds to judge") { 4 } else { 0 });

        // Today's table takes the place of the old one.
        exits(&release.squall("fuzz cluster.ron --seeds 0..200 --accept leader-deaf --out tables"), 0);
        let difference = release.json("diff old.json tables/cluster/table.json --json");
        assert_eq!(difference["missing"], serde_json::json!([]));
        assert_eq!(difference["regressed"], false);
    }
}

#[test]
#[ignore = "slow"]
fn a_baseline_passes_its_own_cluster_and_its_plan_and_fails_a_slower_cluster() {
    let mut formats = BTreeSet::new();
    for release in releases() {
        let baselines = ["baseline.json", "short-cluster-baseline.json"];
        for baseline in baselines.into_iter().filter(|file| release.path(file).exists()) {
            formats.insert(parsed(&release.read(baseline))["format"].as_u64().expect("a number"));
            let gate = |scenario: &str| {
                release.squall(&format!("fuzz {scenario} --baseline {baseline} --trials 0 --out gate"))
            };

            exits(&gate("cluster.ron"), 0);
            exits(&gate("tables/cluster/planned.ron"), 0);

            // One row is enough to fail.
            exits(&gate("slower-cluster.ron --only leader-crash"), 3);
        }
    }
    assert_eq!(formats, BTreeSet::from([1, 2]));
}

#[test]
#[ignore = "slow"]
fn a_short_baseline_accepts_its_weakness_but_not_a_longer_outage() {
    let release = Release::named("0.1.17");
    release.write("slower-share.ron", &release.read("share.ron").replace(r#""3s", "6s""#, r#""9s", "18s""#));
    let crash = |arguments: &str| {
        release.squall(&format!("fuzz {arguments} --only leader-crash --trials 0 --out gate"))
    };

    exits(&crash("share.ron"), 3);
    exits(&crash("share.ron --baseline short-share-baseline.json"), 0);
    exits(&crash("slower-share.ron --baseline short-share-baseline.json"), 3);
}

#[test]
#[ignore = "slow"]
fn a_stricter_share_is_no_regression_of_an_unchanged_cluster() {
    let release = Release::named("0.1.12");
    let old = release.read("share-baseline.json");
    let new = stdout(&release.squall("fuzz share.ron --trials 0 --out gate --json"));
    let failed_crashes = |table: &str| {
        let rows = parsed(table)["failure_modes"].take();
        let crash = rows.as_array().expect("rows").iter().find(|row| row["name"] == "leader-crash");
        crash.expect("a row")["failed"].as_u64().expect("a number")
    };
    assert!(failed_crashes(&old) == 0 && failed_crashes(&new) > 10);

    // Only the first of these can run again.
    for implementation in ["Squall", "mine"] {
        for (file, mut table) in [("old.json", parsed(&old)), ("new.json", parsed(&new))] {
            table["implementation"] = implementation.into();
            release.write(file, &table.to_string());
        }
        exits(&release.squall("diff old.json new.json"), 0);
    }
}

#[test]
#[ignore = "slow"]
fn a_baseline_of_a_real_system_keeps_its_tcp() {
    for release in releases_with("etcd-baseline.json") {
        let gate =
            "fuzz etcd.ron --baseline etcd-baseline.json --only leader-crash --trials 0 --out gate --json";
        let output = release.squall(gate);
        exits(&output, 0);
        assert!(!stderr(&output).contains("no TCP"), "{}", stderr(&output));
        assert_eq!(parsed(&stdout(&output))["baseline"]["settings"], serde_json::json!([]));

        let changed = release.json(&format!("{gate} --set network.transport=Datagrams"));
        let settings = changed["baseline"]["settings"].to_string();
        assert!(settings.contains("transport"), "{settings}");
    }
}

#[test]
#[ignore = "slow"]
fn a_baseline_of_a_profile_excuses_its_findings_and_no_others() {
    for release in releases_with("known-canary.json") {
        for (name, other) in [("canary", "local-reads"), ("local-reads", "canary")] {
            let hunt =
                |baseline: &str| format!("fuzz {name}.ron --seeds 0..60 --baseline {baseline} --out hunt");
            let baseline = format!("known-{name}.json");
            let report = release.json(&format!("{} --json", hunt(&baseline)));
            assert_eq!(report["verdict"], "pass", "{}", report["findings"]);

            // All findings are listed. Only the frequent ones are sure to show in a tenth of the runs.
            let saved = parsed(&release.read(&baseline));
            let saved = saved["findings"].as_array().expect("findings");
            let listed = report["known"].as_array().expect("findings");
            assert_eq!(listed.len(), saved.len());
            for old in saved {
                let is_same = |new: &&Value| new["name"] == old["name"] && new["needs"] == old["needs"];
                let new = listed.iter().find(is_same).unwrap_or_else(|| panic!("{old} is not listed"));
                assert!(old["runs"].as_u64() < Some(100) || new["standing"] == "seen", "{new}");
            }

            exits(&release.squall(&hunt(&format!("known-{other}.json"))), 1);
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_known_finding_excuses_only_runs_that_have_what_it_needs() {
    for release in releases_with("known-local-reads.json") {
        // The profile always draws three voters.
        let old = release.read("known-local-reads.json");
        release.write("other-needs.json", &old.replace(r#""faults""#, r#""two voters""#));

        exits(
            &release.squall("fuzz local-reads.ron --seeds 0..60 --baseline other-needs.json --out hunt"),
            1,
        );
    }
}

#[test]
fn a_baseline_of_a_profile_excuses_shards_and_can_be_renewed() {
    for release in releases_with("known-canary.json") {
        exits(&release.squall("merge failed --baseline known-canary.json"), 0);

        let renamed = release.read("known-canary.json").replace(r#""durable commit""#, r#""early answer""#);
        release.write("mine.json", &renamed);
        let renew = "fuzz canary.ron --seeds 0..4 --baseline mine.json --save-baseline mine.json --out hunt";
        exits(&release.squall(renew), 0);

        let renewed = release.read("mine.json");
        assert_eq!(parsed(&renewed)["campaign"]["runs"], 4);
        assert!(renewed.contains("early answer"), "{renewed}");
    }
}

#[test]
fn merged_results_name_the_version_that_made_them() {
    for release in earlier() {
        let (output, version) = (release.squall("merge passed --out merged --json"), release.version());
        assert!(
            stderr(&output).contains(&format!("Squall {version} made these runs")),
            "{}",
            stderr(&output)
        );
        assert_eq!(parsed(&stdout(&output))["made_by"], version);
        assert!(release.read("merged/index.html").contains(&format!("(squall {version}, ")));
        assert_eq!(
            parsed(release.read("merged/results.jsonl").lines().next().expect("a header"))["version"],
            version
        );
    }
}

/// Today's results under the name of another version stand for runs that both versions make alike.
#[test]
fn a_finding_of_another_version_is_written_only_if_it_is_repeated() {
    let release = &releases()[0];
    exits(&release.squall("fuzz canary.ron --seeds 0..1 --shard 1/1 --out new"), 1);
    let results = release.read("new/results-1-of-1.jsonl").replacen(env!("CARGO_PKG_VERSION"), "0.0.9", 1);
    let run = parsed(results.lines().nth(1).expect("a run"));
    let other_digest = results.replace(run["digest"].as_str().expect("a digest"), &"0".repeat(32));
    let other_failure = results.replace("durable_commit", "election_safety");
    assert_ne!(other_failure, results);
    for (name, text, is_written) in
        [("a", &results, true), ("b", &other_digest, false), ("c", &other_failure, false)]
    {
        release.write("old.jsonl", text);
        let output = release.squall(&format!("merge old.jsonl --full --out {name}"));
        exits(&output, 1);
        assert!(stdout(&output).contains("replay: squall fuzz canary.ron --seeds 0..1"));
        assert_eq!(files(&release.path(name)).iter().any(|file| file.ends_with(".ron")), is_written);
        assert_eq!(stdout(&output).contains("the smallest run of the first finding"), is_written);
        assert_eq!(stderr(&output).contains("can't repeat 1 finding"), !is_written, "{}", stderr(&output));
    }
}

#[test]
fn runs_of_two_versions_are_never_mixed() {
    for release in earlier() {
        let (file, version) = ("failed/results-1-of-2.jsonl", release.version());
        let unfinished: String = release.read(file).split_inclusive('\n').take(2).collect();
        release.write(file, &unfinished);
        let resumed = release.squall("fuzz canary.ron --seeds 0..4 --shard 1/2 --out failed");
        exits(&resumed, 2);
        assert!(stderr(&resumed).contains(&format!("Resume with Squall {version}")), "{}", stderr(&resumed));
        assert_eq!(release.read(file), unfinished);
        assert_eq!(release.json("merge failed --json")["missing"], serde_json::json!([["2", "3"]]));

        exits(&release.squall("fuzz canary.ron --seeds 0..4 --shard 1/2 --out new"), 1);
        for mixing in ["merge failed new", "fuzz canary.ron --seeds 0..4 --shard 1/3 --out failed"] {
            let output = release.squall(mixing);
            exits(&output, 2);
            assert!(stderr(&output).contains(&format!("made by Squall {version}")), "{}", stderr(&output));
        }
    }
}

#[test]
fn a_study_goes_on_in_its_folder_and_keeps_what_another_version_measured() {
    for release in earlier() {
        let old =
            files(&release.path("study")).into_iter().map(|it| (release.read(&format!("study/{it}")), it));
        let (old, aside): (Vec<_>, _) = (old.collect(), format!("study/squall-{}", release.version()));
        release.write("study/notes.txt", "mine");
        let output = release.squall("study study.ron --seeds 0..4 --out study");
        exits(&output, 0);
        assert!(stderr(&output).contains(&format!("kept in {aside}\n24 trials")), "{}", stderr(&output));
        for (text, file) in old {
            assert_eq!(release.read(&format!("{aside}/{file}")), text);
        }
        assert_eq!(release.read("study/notes.txt"), "mine");
        assert!(!stderr(&release.squall("study study.ron --seeds 0..4 --out study")).contains("note:"));
    }
}

#[test]
fn the_folder_of_another_study_is_still_refused() {
    for release in earlier() {
        let before = files(&release.path("study"));
        exits(&release.squall("study lan-crash --seeds 0..1 --out study"), 2);
        assert_eq!(files(&release.path("study")), before);
    }
}

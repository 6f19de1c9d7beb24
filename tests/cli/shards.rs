//! Random runs on many machines, and one report of their results.

use super::{TINY_PROFILE, exits, stderr, stdout, without_regressions, written};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};

fn text(path: &Path) -> &str {
    path.to_str().expect("a plain name")
}

/// Makes one share of the runs of a profile.
fn shard(share: &str, out: &Path, arguments: &[&str]) -> Output {
    without_regressions([&["fuzz", "--shard", share, "--out", text(out), "--quiet"], arguments].concat())
}

/// Nine runs, so that each of three shards has several.
const RUNS: [&str; 3] = ["quick", "--seeds", "5..14"];

/// Writes the results of all shards to a folder.
fn shards(of: u32) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    for number in 1..=of {
        exits(&shard(&format!("{number}/{of}"), folder.path(), &RUNS), 0);
    }
    folder
}

fn results(folder: &Path, number: u32, of: u32) -> PathBuf {
    folder.join(format!("results-{number}-of-{of}.jsonl"))
}

/// All results in one file, and the document about them.
fn merged(inputs: &[&Path]) -> (String, String) {
    let folder = tempfile::tempdir().expect("a folder");
    let inputs: Vec<&str> = inputs.iter().map(|input| text(input)).collect();
    let output =
        without_regressions([&["merge", "--json", "--out", text(folder.path())], inputs.as_slice()].concat());
    assert_eq!(stderr(&output), "");
    exits(&output, 0);
    (fs::read_to_string(folder.path().join("results.jsonl")).expect("results"), stdout(&output))
}

/// The page about the results that a folder holds.
fn page(folder: &Path) -> String {
    fs::read_to_string(folder.join("index.html")).expect("a page")
}

/// The merged page shows each finding, how soon it came, and its smallest scenario.
#[test]
fn the_page_about_merged_results_shows_what_was_found() {
    let shards = tempfile::tempdir().expect("a folder");
    for number in 1..=2 {
        let arguments = ["canary", "--seeds", "0..12", "--coverage"];
        exits(&shard(&format!("{number}/2"), shards.path(), &arguments), 1);
    }
    let [one, two] = [1, 2].map(|number| results(shards.path(), number, 2));
    let pages = [[&one, &two], [&two, &one]].map(|inputs| {
        let folder = tempfile::tempdir().expect("a folder");
        let out = folder.path().join("all");
        exits(
            &without_regressions(["merge", "--quiet", "--out", text(&out), text(inputs[0]), text(inputs[1])]),
            1,
        );
        super::as_printed(&page(&out)).replace(text(folder.path()), "")
    });
    assert_eq!(pages[0], pages[1]);
    let page = &pages[0];
    for part in [
        "<title>canary: random runs, seeds 0..12</title>",
        "12 of 12 seeds failed",
        "aria-label=\"Findings\"",
        "<th scope=\"row\">durable commit</th>",
        "squall fuzz canary --seeds ",
        "// It fails by: durable commit.",
        "distinct failures found",
        "points of coverage reached",
    ] {
        assert!(page.contains(part), "{part} is not in {page}");
    }
    assert!(
        !page.contains("http://")
            || page.matches("http://").count() == page.matches("http://www.w3.org/2000/svg").count()
    );
}

#[test]
fn whatever_the_shards_the_merged_results_are_those_of_one_machine() {
    let one = shards(1);
    let alone = fs::read_to_string(results(one.path(), 1, 1)).expect("results");
    let of_one = merged(&[one.path()]);
    assert_eq!(of_one.0, alone);
    // With ten shards, one has no seed.
    for of in [2, 10] {
        assert_eq!(merged(&[shards(of).path()]), of_one, "{of} shards");
    }
    let usual = tempfile::tempdir().expect("a folder");
    exits(&shard("1/1", usual.path(), &["default", "--seeds", "0..3"]), 0);
    merged(&[usual.path()]);
    let (three, folder) = (shards(3), tempfile::tempdir().expect("a folder"));
    let [a, b, c] = [1, 2, 3].map(|number| results(three.path(), number, 3));
    let some = without_regressions(["merge", "--quiet", "--out", text(folder.path()), text(&c), text(&a)]);
    exits(&some, 4);
    assert!(stdout(&some).contains("verdict: incomplete, seeds are missing\n"), "{}", stdout(&some));
    assert!(page(folder.path()).contains("missing: 3 seeds: 7, 10, 13"));
    assert!(!page(folder.path()).contains("vacuous"));
    assert!(stdout(&some).contains("\nmissing: 3 seeds: 7, 10, 13"), "{}", stdout(&some));
    assert_eq!(stderr(&some), "help: run or resume shard 2/3, then merge again\n");
    let part = folder.path().join("results.jsonl");
    assert_eq!(merged(&[&b, &part]), of_one);
    assert_eq!(merged(&[&part, &c, three.path(), one.path(), &part]), of_one);

    let fuzz = without_regressions(
        [&["fuzz", "--json", "--quiet", "--out", text(folder.path())], RUNS.as_slice()].concat(),
    );
    let part_of = |document: &str| {
        let mut document: serde_json::Value = serde_json::from_str(document).expect("JSON");
        let object = document.as_object_mut().expect("an object");
        object.retain(|name, _| name != "host");
        document
    };
    assert_eq!(part_of(&stdout(&fuzz)), part_of(&of_one.1));
}

#[test]
fn results_carry_the_files_that_their_profile_mixes_in() {
    let (profiles, out) = (tempfile::tempdir().expect("a folder"), tempfile::tempdir().expect("a folder"));
    let outer = profiles.path().join("outer.ron");
    let mixture = r#"name: "outer", mixture: [(likely: 1, profile: "inner.ron")]"#;
    fs::write(&outer, TINY_PROFILE.replace(r#"name: "tiny""#, mixture)).expect("a file");
    let make = |share, inner: &str, out: &Path| {
        fs::write(profiles.path().join("inner.ron"), inner).expect("a file");
        exits(&shard(share, out, &[text(&outer), "--seeds", "0..4"]), 0);
    };
    make("1/2", TINY_PROFILE, out.path());
    make("2/2", TINY_PROFILE, out.path());
    let edited = tempfile::tempdir().expect("a folder");
    make("2/2", &TINY_PROFILE.replace("300ms", "200ms"), edited.path());

    drop(profiles);
    merged(&[out.path()]);
    let (first, second) = (results(out.path(), 1, 2), results(edited.path(), 2, 2));
    exits(&without_regressions(["merge", text(&first), text(&second)]), 2);
}

#[test]
fn a_killed_shard_goes_on_where_it_was() {
    let folder = shards(2);
    let file = results(folder.path(), 2, 2);
    let whole = fs::read(&file).expect("results");
    let header = whole.iter().position(|byte| *byte == b'\n').expect("a line") + 1;
    for length in [0, 10, header - 1, header, header + 1, whole.len() / 2, whole.len() - 1, whole.len()] {
        fs::write(&file, &whole[..length]).expect("written");
        // A missing final newline is accepted: editors drop it.
        if length > header && whole[length - 1] != b'\n' && length < whole.len() - 1 {
            let torn = without_regressions(["merge", text(folder.path())]);
            exits(&torn, 2);
            assert!(
                stderr(&torn).contains("is incomplete, since the program that wrote it was killed"),
                "{}",
                stderr(&torn)
            );
        }
        exits(&shard("2/2", folder.path(), &RUNS), 0);
        assert_eq!(fs::read(&file).expect("results"), whole, "cut after {length} bytes");
    }
}

/// Schedulers retry on exit code 6, but not on 1.
#[test]
fn a_shard_says_by_its_exit_code_whether_to_repeat_it_whatever_it_found() {
    let folder = tempfile::tempdir().expect("a folder");
    let runs = ["canary", "--seeds", "0..100000000"];
    let cut = shard("1/1", folder.path(), &[&runs[..], &["--for", "500ms", "--jobs", "1"]].concat());
    exits(&cut, 6);
    let said = stderr(&cut);
    assert!(said.contains(" failed; repeat the command to make the others\n"), "{said}");
    // A hunt that has found enough counts as complete.
    exits(&shard("1/1", folder.path(), &[&runs[..], &["--max-failures", "1"]].concat()), 1);
}

#[test]
fn results_of_something_else_are_left_as_they_are() {
    let folder = shards(2);
    let file = results(folder.path(), 1, 2);
    let refused = |arguments: &[&str], why: &str| {
        let before = fs::read(&file).expect("results");
        let output = shard("1/2", folder.path(), arguments);
        exits(&output, 2);
        assert!(stderr(&output).contains(why), "{}", stderr(&output));
        assert_eq!(fs::read(&file).expect("results"), before);
    };
    refused(&["quick", "--seeds", "5..15"], "one has the seeds 5..14, the other 5..15");
    refused(&["default", "--seeds", "5..14"], "one has the profile quick, the other default");
    refused(&["quick", "--seeds", "5..14", "--coverage"], "--coverage");
    fs::write(&file, "my shopping list").expect("written");
    refused(&RUNS, "does not look like a results file of `squall fuzz`");
    fs::write(&file, "my shopping list\n").expect("written");
    refused(&RUNS, "does not look like a results file of `squall fuzz`");
}

#[test]
fn what_does_not_belong_together_is_not_merged() {
    let folder = shards(2);
    let (a, b) = (results(folder.path(), 1, 2), results(folder.path(), 2, 2));
    let other = folder.path().join("other.jsonl");
    let good = fs::read_to_string(&b).expect("results");
    let told = |content: &str, code: i32, why: &str| {
        fs::write(&other, content).expect("written");
        let output = without_regressions(["merge", text(&a), text(&b), text(&other)]);
        exits(&output, code);
        assert!(stderr(&output).contains(why), "{}", stderr(&output));
        assert!(stderr(&output).contains("other.jsonl"), "{}", stderr(&output));
        assert_eq!(stdout(&output), "");
    };
    let version = format!(r#""version":"{}""#, env!("CARGO_PKG_VERSION"));
    told(&good.replace(&version, r#""version":"9.9""#), 2, "9.9");
    told(&good.replace(r#""to":"14""#, r#""to":"40""#), 2, "5..14 and 5..40 partly overlap");
    told(
        &good.replace(r#""profile":"quick""#, r#""profile":"slow""#),
        2,
        "has the profile quick, the other slow",
    );
    told(&good.replace("Short runs", "Long runs"), 2, "was edited: the hash does not match");
    told("", 2, "is empty");
    told("{}\n", 2, "line 1: this is not a results file");
    let lines: Vec<&str> = good.lines().collect();
    let joined = |order: &[usize]| order.iter().map(|at| format!("{}\n", lines[*at])).collect::<String>();
    told(&joined(&[0, 2, 1]), 2, "line 3: seed 5 comes after seed 7");
    told(&joined(&[0, 1, 1]), 2, "line 3: seed 5 comes after seed 5");
    told(&good.replace(r#""seed":"7""#, r#""seed":"8""#), 2, "line 3: seed 8 is not among those");
    told(&(joined(&[0, 1]) + "{\"seed\":7}\n"), 2, "line 3: ");
    told(
        &good.replacen(r#""elections":"#, r#""elections":1"#, 1),
        2,
        "despite equal digests: one of the files was edited",
    );
    let digest = lines[1].split(r#""digest":""#).nth(1).expect("a digest");
    let turned = if digest.starts_with('0') { "1" } else { "0" };
    let turned = good.replacen(&digest[..32], &format!("{turned}{}", &digest[1..32]), 1);
    told(&turned, 5, "seed 5 has two digests");
}

#[test]
fn a_share_that_there_is_not_is_told() {
    let folder = tempfile::tempdir().expect("a folder");
    let told = |share: &str, why: &str| {
        let output = shard(share, folder.path(), &RUNS);
        exits(&output, 2);
        assert!(stderr(&output).contains(why), "{}", stderr(&output));
    };
    told("5/4", "4 shards have the numbers 1 to 4: there is no 5");
    told("two", "a shard is written I/N");
    told("slurm", "needs the variable SLURM_ARRAY_TASK_ID");
    let output = without_regressions(["fuzz", "quick", "--shard", "1/2"]);
    exits(&output, 2);
    assert!(stderr(&output).contains("--seeds <A..B>"), "{}", stderr(&output));
}

#[test]
fn what_starts_many_machines_says_which_share_is_whose() {
    let folder = tempfile::tempdir().expect("a folder");
    let run = |share: &[&str], variables: &[(&str, &str)]| {
        let output = crate::common::program()
            .args(
                [&["fuzz", "quick", "--seeds", "5..14", "--quiet", "--out", text(folder.path())], share]
                    .concat(),
            )
            .envs(variables.iter().copied())
            .stdin(Stdio::null())
            .output()
            .expect("the program runs");
        exits(&output, 0);
    };
    let slurm =
        [("SLURM_ARRAY_TASK_ID", "11"), ("SLURM_ARRAY_TASK_MIN", "10"), ("SLURM_ARRAY_TASK_COUNT", "3")];
    run(&["--shard", "slurm"], &slurm);
    run(&["--shards", "3"], &[("JOB_COMPLETION_INDEX", "2")]);
    run(&["--shard", "1/3"], &[]);
    for number in 1..=3 {
        assert!(results(folder.path(), number, 3).is_file());
    }
    exits(&without_regressions(["merge", text(folder.path())]), 0);
}

#[test]
fn a_job_array_that_repeats_some_tasks_of_another_is_refused() {
    let [used, new] = [(); 2].map(|()| tempfile::tempdir().expect("a folder"));
    exits(&shard("1/100", used.path(), &["quick", "--seeds", "0..1"]), 0);

    for (folder, [id, least, greatest, count], why) in [
        (&new, ["18", "18", "18", "1"], "task 18 is alone"),
        (&new, ["3", "3", "7", "2"], "without gaps"),
        (&used, ["18", "17", "18", "2"], "has results of 100 shards"),
    ] {
        let variables = [("ID", id), ("MIN", least), ("MAX", greatest), ("COUNT", count)];
        let output = crate::common::program()
            .args(["fuzz", "quick", "--seeds", "0..1", "--shard", "slurm", "--out", text(folder.path())])
            .envs(variables.map(|(name, value)| (format!("SLURM_ARRAY_TASK_{name}"), value)))
            .output()
            .expect("the program runs");
        exits(&output, 2);
        assert!(
            stderr(&output).contains(why) && stderr(&output).contains("--shard I/N"),
            "{}",
            stderr(&output)
        );
    }
}

#[test]
fn a_shard_without_seeds_warns_and_still_merges() {
    let folder = tempfile::tempdir().expect("a folder");
    let empty = shard("2/2", folder.path(), &["quick", "--seeds", "0..1"]);
    exits(&empty, 0);
    let warning = "warning: shard 2/2 has none of the seeds 0..1, so it tests nothing\nhelp: ";
    assert!(stderr(&empty).contains(warning), "{}", stderr(&empty));
    assert!(!stderr(&shard("1/2", folder.path(), &["quick", "--seeds", "0..1"])).contains("warning"));
    merged(&[folder.path()]);

    let folder = tempfile::tempdir().expect("a folder");
    let learning = stderr(&shard("2/2", folder.path(), &["quick", "--seeds", "0..100", "--learn"]));
    assert!(learning.contains("a shard takes whole series of 1,000 seeds"), "{learning}");
}

/// A later merge keeps the earlier results, and no shard's results replace another's.
#[test]
fn a_folder_of_merged_results_keeps_what_it_holds() {
    let shards = shards(2);
    let folder = tempfile::tempdir().expect("a folder");
    let merge =
        |input: &Path| without_regressions(["merge", "--quiet", "--out", text(folder.path()), text(input)]);
    exits(&merge(&results(shards.path(), 1, 2)), 4);
    exits(&merge(&results(shards.path(), 2, 2)), 0);
    let kept = || fs::read_to_string(folder.path().join("results.jsonl")).expect("results");
    let all = kept();
    assert_eq!(all.lines().count(), 10, "a header, and nine runs");
    let others = tempfile::tempdir().expect("a folder");
    let other = ["quick", "--seeds", "0..2", "--events", "5000000"];
    let refused = shard("1/1", shards.path(), &other);
    exits(&refused, 2);
    assert!(stderr(&refused).contains("different values of `--events`\nhelp: name another folder"));
    exits(&shard("1/1", others.path(), &other), 0);
    let foreign = merge(&results(others.path(), 1, 1));
    exits(&foreign, 2);
    assert!(stderr(&foreign).contains("don't belong together"), "{}", stderr(&foreign));
    assert_eq!(kept(), all);
}

/// Shards may share a folder without overwriting each other's findings.
#[test]
fn what_shards_have_found_is_kept_apart() {
    let folder = tempfile::tempdir().expect("a folder");
    for share in ["1/2", "2/2"] {
        exits(&shard(share, folder.path(), &["canary", "--seeds", "0..4"]), 1);
    }
    for number in 1..=2 {
        assert!(folder.path().join(format!("canary-durable-commit-{number}-of-2.ron")).is_file());
    }
}

/// Schedulers evict a job with this signal, and need to learn that it is unfinished.
#[test]
fn a_shard_that_is_told_to_end_is_not_done() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut child = crate::common::program()
        .args([
            "fuzz",
            "quick",
            "--seeds",
            "0..100000",
            "--shard",
            "1/2",
            "--quiet",
            "--out",
            text(folder.path()),
        ])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program runs");
    let file = results(folder.path(), 1, 2);
    while fs::read_to_string(&file).map_or(0, |text| text.lines().count()) < 3 {
        assert!(child.try_wait().expect("a child").is_none(), "it has ended too soon");
        std::thread::yield_now();
    }
    let killed =
        crate::common::command("kill").args(["-TERM", &child.id().to_string()]).status().expect("kill runs");
    assert!(killed.success());
    let output = child.wait_with_output().expect("it ends");
    exits(&output, 6);
    assert!(
        stderr(&output).contains(" of 50,000 seeds; repeat the command to make the others"),
        "{}",
        stderr(&output)
    );
}

#[test]
fn shards_of_other_series_merge_to_the_whole_hunt() {
    let (_folder, tiny) = written(TINY_PROFILE);
    let runs = [&tiny, "--seeds", "0..50", "--learn", "--series", "20"];
    let [whole, parts] = [(); 2].map(|()| tempfile::tempdir().expect("a folder"));
    exits(&shard("1/1", whole.path(), &[&runs[..], &["--jobs", "1"]].concat()), 0);
    for share in ["1/2", "2/2"] {
        exits(&shard(share, parts.path(), &runs), 0);
    }
    assert_eq!(fs::read_to_string(results(parts.path(), 2, 2)).unwrap().lines().count(), 1 + 20);
    let all = merged(&[parts.path()]).0;
    assert_eq!(all, merged(&[whole.path()]).0);
    // The usual series goes on where these begin anew.
    let usual = tempfile::tempdir().expect("a folder");
    exits(&shard("1/1", usual.path(), &runs[..4]), 0);
    let usual = merged(&[usual.path()]).0;
    assert_eq!(
        usual.lines().zip(all.lines()).skip(1).position(|(one, other)| one != other).map(|it| it >= 20),
        Some(true)
    );
}

#[test]
fn a_long_hunt_has_long_series() {
    let folder = tempfile::tempdir().expect("a folder");
    let hunt = ["fuzz", "canary", "--learn", "--max-failures", "1", "--out", text(folder.path()), "--seeds"];
    let long = stdout(&without_regressions([&hunt[..], &["0..64000"]].concat()));
    assert!(long.contains("squall fuzz canary --series 4000 --learn --seeds "), "{long}");
    assert!(!stdout(&without_regressions([&hunt[..], &["0..10000"]].concat())).contains("--series"));
}

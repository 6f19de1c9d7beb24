//! Lost writes and groups without service, in every form of a report.

use super::*;
use serde_json::Value;

const LOSES: &str = r#"(format: 1, name: "loses", duration: "6s", cluster: (voters: 3, first_leader: 1),
    clients: (count: 1, arrival: OpenLoop(rate: 20)), allow_data_loss: true,
    faults: [(at: "2s", for: "1s", do: Amnesia(Nodes([2, 3]))), (at: "2500ms", for: "2s", do: Stop(target: Node(1)))])"#;

const SITES: &str = r#"(format: 1, name: "sites", duration: "8s", cluster: (voters: 3, first_leader: 2),
    clients: (count: 3, groups: [(name: "west", beside: 2), (name: "<e|ast>", beside: 1)]),
    faults: [(at: "2s", for: "4s", do: Partition(groups: [[Node(1)], [Rest]]))])"#;

/// The output of a command that succeeds.
fn printed(command: &str, file: &str, options: &[&str]) -> String {
    let output = squall([command, file].iter().chain(options));
    exits(&output, 0);
    stdout(&output)
}

/// The text, Markdown, HTML and JSON that `--out` writes.
fn forms(file: &str, options: &[&str]) -> ([String; 3], Value) {
    let folder = tempfile::tempdir().expect("a folder");
    printed("run", file, &[options, &["--out", folder.path().to_str().expect("a plain name")]].concat());
    let read =
        |form: &str| fs::read_to_string(folder.path().join(format!("scenario.{form}"))).expect("a report");
    (["txt", "md", "html"].map(read), serde_json::from_str(&read("json")).expect("JSON"))
}

#[test]
fn lost_writes_come_first_in_every_form_even_if_they_are_allowed() {
    let (_folder, file) = written(LOSES);
    let ([text, markdown, html], json) = forms(&file, &[]);
    let count = json["runs"][0]["lost_writes"]["count"].as_u64().expect("a number");
    let headline = format!("{count} acknowledged writes were lost");
    let is_first = |text: &str| text.lines().take(3).any(|line| line.starts_with(&headline));
    for options in [&[][..], &["--full"], &["--quiet"]] {
        let text = printed("run", &file, options);
        assert!(is_first(&text) && text.contains("verdict: pass"), "{text}");
    }
    assert!(is_first(&text) && is_first(&printed("explain", &file, &["--trials", "0"])));
    for page in [markdown, html] {
        assert!(page.find(&headline).expect("the headline") < page.find("Verdict").expect("the verdict"));
    }
    let explained: Value =
        serde_json::from_str(&printed("explain", &file, &["--trials", "0", "--json"])).expect("JSON");
    assert_eq!(explained["lost_writes"], json["runs"][0]["lost_writes"]);
    assert!(printed("run", &file, &["leader-crash"]).starts_with(&format!("loses: {headline}.")));

    let (pages, summary) = forms(&file, &["--seeds", "0..3"]);
    let lost = &summary["lost_writes"];
    assert_eq!((&lost["runs"], &lost["each"][0]["count"]), (&3.into(), &count.into()));
    let headline = format!("{} acknowledged writes were lost, in 3 of 3 runs", lost["count"]);
    for page in pages.into_iter().chain([printed("run", &file, &["--seeds", "0..3", "--quiet"])]) {
        assert!(page.contains(&headline), "{page}");
    }
}

#[test]
fn a_group_without_service_shows_in_every_form() {
    let (_folder, file) = written(SITES);
    let brief = printed("run", &file, &[]);
    let second = brief.lines().nth(1).expect("a line");
    assert!(second.contains("group <e|ast> had no service for 4.") && !brief.contains("west"), "{brief}");
    assert!(printed("explain", &file, &["--trials", "0"]).contains("group <e|ast> had no service for 4."));
    for options in [&[][..], &["--seeds", "0..3"]] {
        let (pages, json) = forms(&file, options);
        for (page, name) in pages.iter().zip(["  <e|ast>  ", "| \\<e\\|ast> |", "&lt;e|ast&gt;</t"]) {
            assert!(page.contains(name) && page.contains("(no group)"), "{page}");
        }
        let groups = &(if options.is_empty() { &json["runs"][0] } else { &json })["client_groups"];
        assert_eq!(groups[1]["name"], "<e|ast>");
        let downtime = |place: usize| groups[place]["downtime_ns"].as_u64().expect("a number");
        assert!(downtime(1) > 4_000_000_000 && downtime(0) < 1_000_000_000, "{groups}");
    }
}

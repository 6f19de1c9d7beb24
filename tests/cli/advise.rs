//! Advice on timers, as a user asks for it.

use super::advise_systems::without_clients;
use super::{exits, squall, stderr, stdout, written};
use serde_json::Value;

/// Short trials in a network that loses frames, so that tight timers depose leaders without need.
const LOSSY: &str = r#"(
    format: 1, name: "lossy", duration: "3s",
    cluster: (voters: 3, raft: (heartbeat: "20ms", election_timeout: ("50ms", "100ms"))),
    network: (default: (latency: Uniform("1ms", "5ms"), loss: 0.2)),
    expect: [LeaderChanges(at_most: 0, during: Between("2s", "3s"))],
)"#;

fn number(value: &Value) -> f64 {
    value.as_f64().expect("a number")
}

#[test]
#[ignore = "volume"]
fn a_costly_search_gets_only_its_first_seeds_and_says_so() {
    for cluster in ["voters: 5", r#"voters: 3, like: Etcd, raft: (heartbeat: "400us")"#] {
        let (_folder, file) = written(format!(
            r#"(format: 1, name: "busy", duration: "4s", cluster: ({cluster}),
                clients: (count: 4, arrival: OpenLoop(rate: 500)), expect: [Linearizable])"#
        ));
        let calm: &[&str] = if cluster.contains("like") { &[] } else { &["--calm"] };
        let text = stdout(&squall([&["advise", &file], calm].concat()));
        assert!(text.contains("More runs would take long; `--seeds 0..100`"), "{text}");
    }
}

#[test]
fn the_front_is_one_and_the_present_setting_is_marked() {
    let (_folder, file) = written(LOSSY);
    let advise = |more: &[&str]| {
        let output = squall([&["advise", &file, "--calm", "--seeds", "0..12"], more].concat());
        exits(&output, 0);
        (stdout(&output), stderr(&output))
    };
    let (text, told) = advise(&["--jobs", "2"]);
    assert!(
        told.starts_with("expect about ") && told.contains(" of processor time; fewer --seeds take less"),
        "{told}"
    );
    assert!(told.contains("\nfirst answer, without your faults: "), "{told}");

    let (with_one_job, told) = advise(&["--jobs", "1", "--quiet"]);
    assert_eq!(told, "");
    assert_eq!(text, with_one_job, "it does not depend on the jobs");
    assert!(text.starts_with(&format!("lossy  {file}\n")), "{text}");
    let is_present = |line: &&str| line.contains("  off, present") || line.contains("  front, present");
    assert_eq!(text.lines().filter(is_present).count(), 1, "{text}");
    assert!(text.contains("here 30.0ms to 60.0ms"), "10 to 20 times 3 ms: {text}");
    let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.contains(" needless leader changes in an hour ("), "{text}");

    let json: Value = serde_json::from_str(&advise(&["--json"]).0).expect("JSON");
    let advice = &json["advice"];
    assert_eq!((&advice["trials"], &advice["one_way_ns"]), (&12.into(), &3_000_000.into()));
    let settings = advice["settings"].as_array().expect("settings");
    let values = |it: &Value| (number(&it["without_ns"]), number(&it["needless_per_hour"]));
    let is = |it: &Value, what: &str| it[what].as_bool().expect("a truth");
    assert!(settings.len() > 20, "{}", settings.len());
    assert_eq!(settings.iter().filter(|it| is(it, "is_present")).count(), 1);
    let rule = |it: &Value| (30_000_000.0..=60_000_000.0).contains(&number(&it["least_ns"]));
    let fewest =
        settings.iter().filter(|it| it["trials"] == 12).filter_map(|it| it["unfinished"].as_u64()).min();
    let may_be = |it: &Value| it["trials"] == 12 && it["unfinished"].as_u64() == fewest;
    for it in settings {
        let (time, needless) = values(it);
        let beats = |other: &&Value| {
            let (others_time, others_needless) = values(other);
            may_be(other)
                && others_time <= time
                && others_needless <= needless
                && (others_time, others_needless) != (time, needless)
        };
        let on_front = may_be(it) && !settings.iter().any(|other| beats(&other));
        assert_eq!(is(it, "on_front"), on_front, "{it}");
        assert!(it["trials"] == 12 || it["trials"] == 10, "{it}");
        assert_eq!(is(it, "follows_rule"), rule(it), "{it}");
        // The interval of a mean needs more seeds. An event that never happened is bounded by the rule of
        // three.
        assert!(it["without_interval"].is_null(), "{it}");
        assert_eq!(it["needless_interval"].is_null(), needless > 0.0, "{it}");
    }
    let front: Vec<&Value> = settings.iter().filter(|it| is(it, "on_front")).collect();
    assert!((1..settings.len()).contains(&front.len()), "{} on the front", front.len());
    // Short timers detect a crash quickly, but in this network they depose healthy leaders.
    let by = |of: fn(&Value) -> &Value, least: bool| {
        let sorted = settings.iter().map(|it| number(of(it)));
        if least { sorted.fold(f64::MAX, f64::min) } else { sorted.fold(0.0, f64::max) }
    };
    let (tight, wide) = (by(|it| &it["least_ns"], true), by(|it| &it["least_ns"], false));
    let mean = |least: f64, of: &dyn Fn(&Value) -> f64| {
        let all: Vec<f64> = settings.iter().filter(|it| number(&it["least_ns"]) == least).map(of).collect();
        all.iter().sum::<f64>() / all.len() as f64
    };
    assert!(mean(tight, &|it| values(it).1) > 10.0 * mean(wide, &|it| values(it).1));
    assert!(mean(tight, &|it| number(&it["without_ns"])) < mean(wide, &|it| number(&it["without_ns"])));
}

#[test]
fn the_present_setting_is_held_against_the_front() {
    // Timers from 2 to 4 seconds where a frame takes 2 ms.
    let slow = r#"(format: 1, name: "slow", duration: "2s",
        cluster: (voters: 3, raft: (heartbeat: "500ms", election_timeout: ("2s", "4s"))),
        network: (default: (latency: Constant("2ms"))))"#;
    let (_folder, file) = written(slow);
    let output = squall(["advise", &file, "--calm", "--seeds", "0..10", "--all"]);
    exits(&output, 0);
    let text = stdout(&output);
    assert!(text.contains("Recommended: a heartbeat of "), "{text}");
    assert!(text.contains("All settings"), "{text}");
    assert!(text.lines().any(|line| line.contains("2s-4s") && line.ends_with("off, present")), "{text}");
    assert!(text.lines().all(|line| line.chars().count() <= 100 && line == line.trim_end()), "{text}");
    assert!(text.contains("at most "), "nothing happened without need, which is no proof: {text}");
}

/// Short timers do best after a crash. Here processes often pause, for less time than a follower waits, and
/// that costs no leader.
const PAUSES: &str = r#"(
    format: 1, name: "pauses", duration: "5s",
    cluster: (voters: 3),
    network: (default: (latency: Constant("1ms"))),
    storm: [(during: ("1s", "4s"), every: Constant("400ms"), for: Constant("90ms"), do: Pause(Leader))],
    expect: [LeaderChanges(at_most: 2, during: Run)],
)"#;

#[test]
#[ignore = "volume"]
fn what_is_advised_holds_in_the_scenario_as_it_stands() {
    let advise = |scenario: &str| {
        let (_folder, file) = written(scenario);
        let output = squall(["advise", &file, "--calm", "--seeds", "0..10", "--quiet", "--json"]);
        exits(&output, 0);
        let json: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
        json["advice"].clone()
    };
    // The least timeout that is advised, in milliseconds.
    let advised = |advice: &Value| {
        let settings = advice["settings"].as_array().expect("settings");
        settings.iter().find(|it| it["is_advised"] == true).map(|it| number(&it["least_ns"]) / 1e6)
    };
    let advice = advise(PAUSES);
    assert!(advised(&advice).is_none_or(|least| least > 30.0), "{advice}");
    assert_eq!(advice["as_it_stands"], serde_json::json!({"runs": 10, "failed": 0}));
    let why = advice["ruled_out"][0]["why"].as_str().expect("a reason");
    assert!(why.contains("expectation failed, LeaderChanges(at_most: 2"), "{why}");
    // Without an expectation the elections count.
    let advice = advise(&PAUSES.replace("LeaderChanges(at_most: 2, during: Run)", ""));
    assert!(advised(&advice).is_none_or(|least| least > 30.0), "{advice}");
    let why = advice["ruled_out"][0]["why"].as_str().expect("a reason");
    assert!(why.starts_with("leader changes ") && why.ends_with(" instead of 0"), "{why}");
    // Without the pauses the short timers are better.
    let calm: String = PAUSES.lines().filter(|line| !line.contains("storm:")).collect();
    let calm = advise(&calm);
    assert!(advised(&calm).is_some_and(|least| least < 30.0), "{calm}");
    assert_eq!(calm["ruled_out"], serde_json::json!([]));
}

#[test]
fn pages_have_every_setting_and_a_picture() {
    let small = r#"(format: 1, name: "small", duration: "200ms", cluster: (voters: 3))"#;
    let (_folder, file) = written(small);
    let print = |form: &str| {
        let output = squall(["advise", &file, "--calm", "--seeds", "0..10", "--form", form]);
        exits(&output, 0);
        stdout(&output)
    };
    let (text, markdown, html) = (print("text"), print("markdown"), print("html"));
    let (count, _) = text.lines().nth(1).expect("a line").trim().split_once(' ').expect("a number");
    let count: usize = count.parse().expect("a number");
    // The table of the front, and that of all.
    let rows = |page: &str, row: &str| page.lines().filter(|line| line.starts_with(row)).count();
    assert!(rows(&markdown, "| ") > count + 4, "{markdown}");
    assert!(markdown.starts_with("# Timers for small, "), "{markdown}");
    for part in [
        r#"role="img""#,
        "<title id=",
        "<desc id=",
        ">front</text>",
        ">present</text>",
        "aria-label=\"All settings\"",
    ] {
        assert!(html.contains(part), "{part}: {html}");
    }
    let (wide, _) = html.split_once("</svg>").expect("a chart");
    assert_eq!(
        wide.matches("needless changes in an hour</title>").count(),
        count,
        "a point for each setting"
    );
    assert!(["<script", "<link", "src=", "url("].iter().all(|way| !html.contains(way)), "{html}");
}

#[test]
fn what_cannot_be_advised_on_is_told() {
    let (_folder, file) = written(r#"(format: 1, name: "x", duration: "1s", cluster: (voters: 2))"#);
    let output = squall(["advise", &file]);
    exits(&output, 2);
    assert!(
        stderr(&output).contains("a cluster with `voters: 2` can't elect a leader"),
        "{}",
        stderr(&output)
    );
    let (_folder, file) = written("(format: 1)");
    exits(&squall(["advise", &file]), 2);
    exits(&squall(["advise", "missing.ron"]), 2);
    exits(&squall(["advise", &file, "--calm", "--seeds", "5..5"]), 2);
    let (_folder, tiny) = written(r#"(format: 1, name: "x", duration: "50ms", cluster: (voters: 3))"#);
    let seeds = format!("{}..{}", u64::MAX - 1, u64::MAX);
    let few = squall(["advise", &tiny, "--quiet", "--seeds", &seeds]);
    exits(&few, 2);
    assert!(stderr(&few).contains("but intervals need at least 10"), "{}", stderr(&few));
    let seeds = format!("{}..{}", u64::MAX - 10, u64::MAX);
    exits(&squall(["advise", &tiny, "--quiet", "--seeds", &seeds]), 0);
    exits(&squall(["advise", &file, "--jobs", "0"]), 2);
}

/// A cluster in which nobody can lead has no best timers.
#[test]
fn where_nobody_ever_leads_nothing_is_advised() {
    let dead = LOSSY.replace("loss: 0.2", "loss: 1.0");
    let (_folder, file) = written(dead);
    let output = squall(["advise", &file, "--calm", "--seeds", "0..10", "--quiet"]);
    exits(&output, 2);
    let told = stderr(&output);
    assert!(
        told.contains("no leader was elected after a crash with any of ") && told.contains("\nhelp: "),
        "{told}"
    );
    assert_eq!(stdout(&output), "");
}

/// Settings that never get a leader are not recommended, however short their timers are.
#[test]
fn settings_without_a_leader_are_off_the_front() {
    // A candidate and its voter flush for 30 ms each. With short timers it times out again meanwhile.
    let slow = r#"(format: 1, name: "slow disks", duration: "1s",
        cluster: (voters: 3, disk: (flush: Constant("30ms")), raft: (heartbeat: "500ms", election_timeout: ("2s", "4s"))))"#;
    let (_folder, file) = written(slow);
    let output = squall(["advise", &file, "--calm", "--seeds", "0..10", "--json", "--quiet"]);
    exits(&output, 0);
    let json: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
    let settings = json["advice"]["settings"].as_array().expect("settings");
    let never = |it: &Value| it["unfinished"].as_u64().expect("a number");
    assert!(settings.iter().all(|it| never(it) == 0 || it["on_front"] == false), "{json}");
    let horizon = number(&json["advice"]["horizon_ns"]);
    let hopeless: Vec<&Value> =
        settings.iter().filter(|it| never(it) == number(&it["trials"]) as u64).collect();
    assert!(!hopeless.is_empty(), "every setting got a leader: {json}");
    for it in hopeless {
        assert_eq!(number(&it["without_ns"]), horizon, "all wait for the same time: {it}");
    }
}

/// A follower returns from isolation three times, and deposes the leader each time.
const REJOINS: &str = r#"(
    format: 1, name: "rejoins", duration: "6s", cluster: (voters: 3, first_leader: 1),
    storm: [(during: ("0s", "5s"), every: Constant("1500ms"), for: Constant("800ms"), do: Partition(isolate: Follower(1)))],
)"#;

fn recommendation(scenario: &str) -> Value {
    let (_folder, file) = written(scenario);
    let output = squall(["advise", &file, "--seeds", "0..20", "--quiet", "--json"]);
    exits(&output, 0);
    let json: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
    assert!(json["advice"]["settings"].is_array(), "the calm measurement stays in the document");
    json["advice"]["recommendation"].clone()
}

#[test]
fn options_are_recommended_and_do_what_the_advice_says() {
    let advice = recommendation(REJOINS);
    let change = &advice["change"];
    assert_eq!(change["fields"], serde_json::json!(["pre_vote: true"]), "{advice}");
    assert!(number(&advice["before"]["elections"]) >= 3.0 && change["after"]["elections"] == 1.0, "{advice}");
    let followed =
        recommendation(&REJOINS.replace("first_leader: 1", "first_leader: 1, raft: (pre_vote: true)"));
    assert_eq!((&followed["before"], &followed["change"]), (&change["after"], &Value::Null));
}

#[test]
fn no_advice_breaks_an_expectation() {
    let advice = recommendation(
        &REJOINS.replace("storm:", "expect: [LeaderChanges(at_least: 1, during: Run)], storm:"),
    );
    assert_eq!(advice["against_expectations"][0][0], "pre-vote", "{advice}");
    assert!(!advice["change"].to_string().contains("pre_vote"), "{advice}");
}

#[test]
fn shorter_timeouts_have_to_stand_the_stalls_of_real_machines() {
    let (_folder, file) = written(
        r#"(format: 1, name: "crash", duration: "2s", cluster: (voters: 3, first_leader: 1), faults: [(at: "1s", do: Crash(Leader))])"#,
    );
    let advise = |more: &[&str]| {
        let text = stdout(&squall([&["advise", &file, "--seeds", "0..10", "--quiet"], more].concat()));
        text.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    let usual = advise(&[]);
    assert!(
        usual.contains("Keep the present settings") && usual.contains("Assumed, not measured"),
        "{usual}"
    );
    let ideal = advise(&["--stalls", "0"]);
    assert!(
        ideal.contains("Recommended: election timeouts") && ideal.contains("machines that never pause"),
        "{ideal}"
    );
}

/// Clients wait for their own timeout either way. With longer timers, little of that is left after the
/// election.
#[test]
#[ignore = "volume"]
fn longer_timeouts_are_no_cure_for_clients_that_wait_for_a_dead_leader() {
    let output = squall(["advise", "leader-crash", "--seeds", "0..20", "--quiet"]);
    assert!(stdout(&output).contains("Keep the present settings"), "{}", stdout(&output));
}

/// With timeouts of 750ms a report would not list a stall of 500ms. Clients would wait all the same.
#[test]
#[ignore = "volume"]
fn longer_timeouts_are_no_cure_for_stalled_disks() {
    let stalls = r#"(format: 1, name: "stalls", duration: "2s", cluster: (voters: 3, first_leader: 1), clients: (count: 2),
        faults: [(at: "1s", for: "500ms", do: DiskStall(All))])"#;
    let (_folder, file) = written(stalls);
    let text = stdout(&squall(["advise", &file, "--seeds", "0..10", "--quiet"]));
    assert!(text.contains("Keep the present settings: nothing that was tried clearly helps."), "{text}");
    let text = stdout(&squall(["explain", &file]));
    assert!(text.contains("Nothing that was tried clearly helps."), "{text}");
}

/// With long timeouts nobody leads in time for the change, so the crash that waits for it never comes.
#[test]
fn a_change_that_keeps_a_fault_from_happening_does_not_help() {
    let (_folder, file) = written(
        r#"(format: 1, name: "early", duration: "6s", cluster: (voters: 1, spares: 1), clients: (count: 1),
            faults: [(at: "400ms", do: AddLearner(Node(2))), (when: Changed(1), do: Crash(Node(1)))])"#,
    );
    let text = stdout(&squall(["explain", &file]));
    assert!(
        text.contains("What would have helped") && !text.contains("With election timeouts from 750ms"),
        "{text}"
    );
}

/// The advice for the scenario that `squall from` makes of these settings, with this fault in place of its
/// own.
fn deployment(settings: &str, fault: Option<&str>, more: &[&str]) -> Value {
    let (_folder, file) = written(settings);
    let scenario = stdout(&squall(["from", &file]));
    let own =
        &scenario[scenario.find("faults: ").expect("faults")..scenario.find("expect: ").expect("a goal")];
    let (_folder, file) = written(scenario.replace(own, fault.unwrap_or(own)));
    let output = squall([&["advise", &file, "--seeds", "0..10", "--json", "--quiet"], more].concat());
    exits(&output, 0);
    let mut json: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
    // Scripts that read the keys of any scenario's advice get the same timers.
    let settings = json["advice"]["settings"].as_array().expect("settings");
    let marked = |mark: &str| settings.iter().find(|it| it[mark] == true);
    let advised = marked("is_advised").or(marked("is_present")).expect("a setting");
    assert_eq!(advised["least_ns"], choice(&json["deployment"], "is_advised")["least_ns"], "{json}");
    let recommendation = &json["advice"]["recommendation"];
    assert_eq!(recommendation.is_null(), more.contains(&"--calm"));
    let adds_pre_vote = recommendation["change"]["fields"].to_string().contains("pre_vote: true");
    assert_eq!(json["deployment"]["adds_pre_vote"], adds_pre_vote, "{json}");
    json["deployment"].take()
}

fn lines(deployment: &Value) -> String {
    let lines = deployment["settings"].as_array().expect("lines").iter();
    lines.map(|line| line.as_str().expect("text")).collect::<Vec<_>>().join("\n")
}

fn choice<'a>(deployment: &'a Value, mark: &str) -> &'a Value {
    deployment["choices"].as_array().expect("choices").iter().find(|it| it[mark] == true).expect("a choice")
}

#[test]
#[ignore = "volume"]
fn a_stock_etcd_keeps_its_timers_unless_its_machines_stall_more() {
    let usual = deployment("etcd", None, &[]);
    assert_eq!(lines(&usual), "--heartbeat-interval=100 --election-timeout=1000");
    // Stalls depose a leader from 0.9 s on, and always from 2 s on.
    assert!((0.25..1.24).contains(&number(&choice(&usual, "is_present")["needless_per_day"])), "{usual}");
    let troubled = deployment("etcd", None, &["--stalls", "10", "--calm"]);
    let advised = choice(&troubled, "is_advised");
    assert!(number(&advised["least_ns"]) >= 2e9 && number(&advised["needless_per_day"]) <= 1.0, "{troubled}");
}

#[test]
#[ignore = "volume"]
fn the_faults_of_the_scenario_can_call_for_pre_vote_or_rule_timers_out() {
    let cut = r#"faults: [(at: "6s", for: "4s", do: Partition(isolate: Follower(1)))],"#;
    assert!(lines(&deployment("etcd --pre-vote=false", Some(cut), &[])).ends_with("\n--pre-vote=true"));
    let pauses = r#"storm: [(every: Exponential(mean: "15s"), for: Constant("3s"), do: Pause(Leader))],"#;
    let paused = deployment("etcd --heartbeat-interval 500 --election-timeout 5000", Some(pauses), &[]);
    assert!(number(&choice(&paused, "is_advised")["least_ns"]) >= 3e9, "{paused}");
}

#[test]
fn advice_says_what_it_does_not_cure() {
    let (_folder, file) = written(
        r#"(format: 1, name: "t", duration: "40s", cluster: (like: Etcd, voters: 3, raft: (pre_vote: false)),
            clients: (count: 1, arrival: OpenLoop(rate: 5)), faults: [(at: "5s", for: "30s", do: Crash(Majority))])"#,
    );
    let text = stdout(&squall(["advise", &file, "--seeds", "0..10", "--quiet"]));
    assert!(text.contains("The scenario still has 3") && text.contains("Pre-vote is off."), "{text}");
}

#[test]
#[ignore = "volume"]
fn each_system_reads_its_advice_back() {
    for (settings, system, before) in [
        ("etcd --heartbeat-interval 20 --election-timeout 200", "etcd", "etcd "),
        ("server = true", "consul", ""),
        ("server { enabled = true }", "nomad", ""),
        ("storage \"raft\" {}", "vault", ""),
        ("[raftstore]", "tikv", ""),
        ("election-interval = \"10s\"", "pd", ""),
    ] {
        let advice = deployment(settings, None, &["--calm"]);
        let advised = choice(&advice, "is_advised");
        assert_eq!(advised["is_present"], false, "{system}");
        let (_folder, file) = written(format!("{before}{}", lines(&advice)));
        let output = squall(["from", &file, "--system", system]);
        let warnings = stderr(&output);
        let mut warnings = warnings.split("warning: ").skip(1);
        assert!(
            warnings.all(|warning| warning.contains("count the servers")),
            "{system}: {}",
            stderr(&output)
        );
        let raft = crate::common::plan(&stdout(&output)).cluster.raft;
        let times =
            [raft.heartbeat, raft.election_timeout.0, raft.election_timeout.1].map(|it| it.nanos() as f64);
        assert_eq!(
            times,
            ["heartbeat_ns", "least_ns", "most_ns"].map(|key| number(&advised[key])),
            "{system}"
        );
    }
}

/// What a command prints about a scenario, as one line.
fn answer(command: &str, scenario: &str, more: &[&str]) -> String {
    let (_folder, file) = written(scenario);
    stdout(&squall([&[command, &file], more].concat())).split_whitespace().collect::<Vec<_>>().join(" ")
}

const FEWEST_SEEDS: [&str; 3] = ["--seeds", "0..10", "--quiet"];

/// An etcd that has to fail over faster than its default timers allow.
const IMPATIENT: &str = r#"(format: 1, name: "impatient", duration: "8s", cluster: (like: Etcd, voters: 3),
    clients: (count: 1, arrival: OpenLoop(rate: 5)),
    faults: [(id: "cut", at: "4s", do: Crash(Leader))], expect: [LeaderWithin(bound: "880ms", after: Fault("cut"))])"#;

#[test]
fn advice_names_an_expectation_that_fails() {
    let advice = answer("advise", IMPATIENT, &FEWEST_SEEDS);
    assert!(advice.contains("the scenario fails in 10 of 10 runs: LeaderWithin("), "{advice}");
    assert!(advice.contains("It passes with timeouts of 500ms-1s, but those cause"), "{advice}");
}

#[test]
fn advice_warns_before_it_undoes_a_remedy() {
    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().join("cured.ron").display().to_string();
    let explanation = answer("explain", IMPATIENT, &["--trials", "10", "--out", &out]);
    assert!(explanation.contains("`squall advise` rejects timers with over one needless"), "{explanation}");

    let advice = answer("advise", &std::fs::read_to_string(out).expect("a remedy"), &FEWEST_SEEDS);
    let (before_steps, _) = advice.split_once("--election-timeout=").expect("other timers");
    assert!(
        before_steps.contains("With your timers the scenario passes, but with these it fails"),
        "{advice}"
    );
}

#[test]
fn a_change_that_makes_the_scenario_pass_is_advised_although_outages_get_no_shorter() {
    let pause = r#"(format: 1, name: "pause", duration: "5s", cluster: (voters: 3, first_leader: 1),
        clients: (count: 1, arrival: OpenLoop(rate: 20)),
        faults: [(at: "3s", for: "400ms", do: Pause(Leader))], expect: [LeaderChanges(at_most: 0, during: Run)])"#;
    let advice = answer("advise", pause, &FEWEST_SEEDS);
    assert!(advice.contains("Recommended: election timeouts from 750ms"), "{advice}");
    assert!(!advice.contains("still fails"), "{advice}");

    let crash = pause.replace(r#"for: "400ms", do: Pause"#, "do: Crash").replace("\"5s\"", "\"8s\"");
    let advice = answer("advise", &crash, &FEWEST_SEEDS);
    assert!(advice.contains("The scenario still fails in 10 of 10 runs: LeaderChanges("), "{advice}");
}

#[test]
fn a_downtime_that_is_the_cold_start_says_how_to_leave_it_out() {
    let cold = r#"(format: 1, name: "cold", duration: "2s", cluster: (voters: 3),
        clients: (count: 1), expect: [Downtime(at_most: "100ms")])"#;
    for text in [answer("run", cold, &[]), answer("explain", cold, &["--trials", "0"])] {
        assert!(text.contains("That is the cold start: the first leader was elected at "), "{text}");
    }

    for (old, new) in
        [("count: 1", r#"count: 1, start: "1s""#), (")])", r#", during: Between("1s", "2s"))])"#)]
    {
        let (_folder, file) = written(cold.replace(old, new));
        exits(&squall(["run", &file]), 0);
    }

    // A later `start` would only hide a fault that delays the first leader.
    let delayed =
        cold.replace("expect:", r#"faults: [(at: "1ms", for: "1s", do: Crash(Majority))], expect:"#);
    let text = answer("run", &delayed, &[]);
    assert!(text.contains("Expectation failed") && !text.contains("That is the cold start"), "{text}");
}

#[test]
fn advice_for_an_image_of_the_users_own_says_what_it_assumes_of_that_image() {
    let advice = |image: &str, stalls: &str| {
        let (_folder, file) = written(format!(
            "services:\n  proxy:\n    build: proxy\n  a:\n    {image}\n    environment:\n      \
             ETCD_INITIAL_CLUSTER: a=http://a:2380,b=http://b:2380,c=http://c:2380\n"
        ));
        let more = [&FEWEST_SEEDS[..], &["--calm", "--stalls", stalls]].concat();
        answer("advise", &without_clients(&stdout(&squall(["from", &file]))), &more)
    };

    let assumption = "Assumed: your own image adds no settings";

    // Five stalls a day call for other timers, and one does not.
    for (image, stalls) in [("build: .", "5"), ("build: {context: .}", "1"), ("image: acme/etcd:1", "1")] {
        let text = advice(image, stalls);
        assert!(text.split("ETCD_").next().is_some_and(|before| before.contains(assumption)), "{text}");
    }
    let text = advice("image: quay.io/coreos/etcd:v3.5.0", "5");
    assert!(text.contains("ETCD_ELECTION_TIMEOUT") && !text.contains(assumption), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_costly_scenario_gets_fewer_runs_and_the_flag_for_all() {
    // The limit lies between 400 and 700 operations a second.
    let busy = REJOINS.replace("storm:", "clients: (count: 4, arrival: OpenLoop(rate: 750)), storm:");
    let advice = answer("advise", &busy, &["--quiet"]);
    assert!(advice.contains("from 20 runs") && advice.contains("`--seeds 0..100` makes them"), "{advice}");
    assert!(advice.contains("Recommended: pre-vote."), "{advice}");
}

#[test]
fn a_cheap_scenario_gets_all_runs() {
    let advice = answer("advise", REJOINS, &["--quiet"]);
    assert!(advice.contains("from 100 runs") && !advice.contains("--seeds"), "{advice}");
}

use super::forms::gzip;
use super::*;
use crate::{Diagnosis, Metrics};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::io::{self, Read};

/// A scrape of A, whose process started at 10:00:00, after this many fast and slow syncs.
fn scrape(fast: u64, slow: u64) -> String {
    let (started, all, own) = (at(0.0).0 as f64 / 1e6, fast + slow, id('A'));
    format!(
        r#"# TYPE etcd_disk_wal_fsync_duration_seconds histogram
etcd_disk_wal_fsync_duration_seconds_bucket{{le="0.001"}} {fast:e}
etcd_disk_wal_fsync_duration_seconds_bucket{{le="1.024"}} {fast}
etcd_disk_wal_fsync_duration_seconds_bucket{{le="2.048"}} {all}
etcd_disk_wal_fsync_duration_seconds_bucket{{le="+Inf"}} {all}
etcd_mvcc_put_total {fast}
etcd_network_peer_round_trip_time_seconds_bucket{{To="b",le="0.002"}} 1
etcd_network_peer_round_trip_time_seconds_bucket{{To="b",le="0.004"}} 4
etcd_network_peer_round_trip_time_seconds_bucket{{To="b",le="+Inf"}} 5
etcd_server_id{{server_id="{own}"}} 1
etcd_server_leader_changes_seen_total {}
etcd_server_proposals_committed_total {}
go_goroutines 200
process_start_time_seconds {started:e}
"#,
        slow + 1,
        all + 1_000_000
    )
}

fn dated(clock: &str, scrape: String) -> String {
    format!("HTTP/1.1 200 OK\r\nDate: Mon, 05 Jan 2026 {clock} GMT\r\n\r\n{scrape}")
}

fn diagnosis(files: &[&str]) -> Diagnosis {
    let mut logs = Logs::default();
    files.iter().for_each(|text| logs.read("metrics", text.as_bytes()).unwrap());
    logs.diagnose()
}

/// The seconds, the counts of syncs, the writes and the changes of leader.
fn figures(metrics: &Metrics) -> (u64, Vec<u64>, Option<u64>, Option<u64>) {
    let counts = metrics.syncs.iter().map(|it| it.count).collect();
    (metrics.period.micros() / 1_000_000, counts, metrics.writes, metrics.leader_changes)
}

#[test]
fn one_scrape_counts_from_the_start_and_takes_its_name_from_the_logs() {
    let log = &files(&lines(ETCD_BEGINS, id), "A", Line::zap)[0].1;
    let found = diagnosis(&[&dated("11:00:00", scrape(99_999, 1)), log]);
    let [it] = &found.metrics[..] else { panic!("{found:#?}") };
    assert_eq!(figures(it), (3_600, vec![99_999, 0, 1, 0], Some(99_999), Some(1)));
    assert_eq!((it.member.as_str(), it.round_trip, it.peers), ("a", Some(Span(3_000)), 1));
    assert_eq!((found.files[0].scrapes, found.files[0].skipped), (1, 1));
}

#[test]
fn two_scrapes_count_what_came_between_them_in_any_order_or_file() {
    let (first, last) = (dated("11:00:00", scrape(500, 2)), dated("11:01:00", scrape(800, 3)));
    let joined = [first.as_str(), &last].concat();
    let pasted = joined.replace(' ', "\u{a0}").replace("fsync", "\x1b[01;31mfsync\x1b[m");
    for files in [&[first.as_str(), &last][..], &[&last, &first, &last], &[&joined], &[&pasted]] {
        let found = diagnosis(files);
        let [it] = &found.metrics[..] else { panic!("{found:#?}") };
        assert_eq!((figures(it), it.earlier_slow_syncs), ((60, vec![300, 0, 1, 0], Some(301), Some(1)), 2));
    }
    assert_eq!(figures(&diagnosis(&[&first, &first]).metrics[0]).0, 3_600);
}

#[test]
fn nothing_is_subtracted_across_a_restart() {
    let started = |seconds| format!("{:e}", at(seconds).0 as f64 / 1e6);
    let again = dated("11:01:00", scrape(7, 0).replace(&started(0.0), &started(3_630.0)));
    let found = diagnosis(&[&dated("11:00:00", scrape(500, 2)), &again]);
    let periods: Vec<_> = found.metrics.iter().map(|it| (figures(it).0, it.syncs[0].count)).collect();
    assert_eq!(periods, [(3_600, 500), (30, 7)]);
}

#[test]
fn without_a_header_the_time_is_that_of_the_samples_or_of_the_garbage_collector() {
    let timed: String = scrape(5, 0).lines().map(|line| format!("{line} {}\n", at(90.0).0 / 1_000)).collect();
    assert_eq!(figures(&diagnosis(&[&timed]).metrics[0]).0, 90);
    let collected =
        format!("{}go_memstats_last_gc_time_seconds {}\n", scrape(5, 0), at(3_600.0).0 / 1_000_000);
    let found = diagnosis(&[&collected]);
    assert_eq!((figures(&found.metrics[0]).0, found.metrics[0].period_error), (3_660, SECOND * 60));
}

#[test]
fn members_that_prometheus_has_joined_are_told_apart() {
    let both = |line: &str| {
        let line = if line.contains('{') { line.to_owned() } else { line.replacen(' ', "{} ", 1) };
        ['A', 'B']
            .map(|it| line.replace(&id('A'), &id(it)).replace('{', &format!("{{instance=\"{it}\",")) + "\n")
            .concat()
    };
    let found = diagnosis(&[&dated("11:00:00", scrape(5, 0).lines().map(both).collect())]);
    assert_eq!(found.metrics.iter().map(|it| it.member.clone()).collect::<Vec<_>>(), [id('A'), id('B')]);
}

#[test]
fn a_scrape_that_tells_too_little_is_not_used() {
    let whole = dated("11:00:00", scrape(5, 1));
    for (text, says) in [
        (&*scrape(5, 1), "for how long"),
        (&whole[..whole.find("+Inf").unwrap()], "incomplete"),
        (&whole.replace("+Inf\"} 6", "+Inf\"} 2"), "incomplete"),
    ] {
        let found = diagnosis(&[text]);
        assert!(
            found.metrics.is_empty() && found.files[0].problem.as_ref().is_some_and(|it| it.contains(says)),
            "{found:#?}"
        );
    }
}

/// A scrape with `suffix` after each sample.
fn with_suffix(scrape: &str, suffix: &str) -> String {
    let extend =
        |line: &str| if line.starts_with('#') { format!("{line}\n") } else { format!("{line}{suffix}\n") };
    scrape.lines().map(extend).collect()
}

/// The seconds since 1970 of a time in a story.
fn unix(seconds: f64) -> f64 {
    at(seconds).0 as f64 / 1e6
}

#[test]
fn timestamps_are_seconds_or_milliseconds_and_exemplars_change_nothing() {
    for timestamp in [unix(90.5), unix(90.5) * 1e3] {
        for exemplar in ["", r#" # {trace_id="}"} 0.003"#, " # {} 0.003 1520879607.789"] {
            let found = diagnosis(&[&with_suffix(&scrape(5, 1), &format!(" {timestamp}{exemplar}"))]);

            assert_eq!(figures(&found.metrics[0]), (90, vec![5, 0, 1, 0], Some(5), Some(1)));
            assert_eq!(found.files[0].skipped, 0);
        }
    }
}

#[test]
fn the_timestamp_of_an_exemplar_is_not_that_of_the_scrape() {
    let found = diagnosis(&[&dated("11:00:00", with_suffix(&scrape(5, 1), " # {} 0.003 1520879607.789"))]);
    assert_eq!(figures(&found.metrics[0]).0, 3_600);
}

#[test]
fn openmetrics_has_units_and_ends_at_its_last_line() {
    // The last sample belongs to no scrape of syncs. Within the scrape it would count as the reads.
    let samples = with_suffix(&scrape(5, 1), &format!(" {}", unix(90.0)));
    let found = diagnosis(&[&format!("# UNIT a_seconds seconds\n{samples}# EOF\netcd_mvcc_range_total 7\n")]);

    assert_eq!((found.files[0].scrapes, found.files[0].skipped), (1, 0));
    assert_eq!(found.metrics[0].reads, None);
}

/// The series of a member as the query API lists them. Each moment has seconds, fast syncs and slow syncs.
fn series(member: char, moments: &[(f64, u64, u64)]) -> Vec<Value> {
    let one = |name: &str, mut labels: Value, value: &dyn Fn(u64, u64) -> u64| {
        labels["__name__"] = json!(name);
        labels["instance"] = json!(address(member));
        let points: Vec<Value> = moments
            .iter()
            .map(|&(seconds, fast, slow)| json!([unix(seconds), value(fast, slow).to_string()]))
            .collect();
        match &points[..] {
            [point] => json!({"metric": labels, "value": point}),
            _ => json!({"metric": labels, "values": points}),
        }
    };

    let syncs = "etcd_disk_wal_fsync_duration_seconds_bucket";
    vec![
        one(syncs, json!({"le": "+Inf"}), &|fast, slow| fast + slow),
        one(syncs, json!({"le": "0.001"}), &|fast, _| fast),
        one("etcd_server_id", json!({"server_id": id(member)}), &|_, _| 1),
        one("go_goroutines", json!({}), &|_, _| 200),
        one("process_start_time_seconds", json!({}), &|_, _| unix(0.0) as u64),
    ]
}

/// An answer of the query API on one line, with its keys in the order of Prometheus.
fn answer(series: &[Value]) -> String {
    let kind = if series.iter().any(|one| one.get("values").is_some()) { "matrix" } else { "vector" };
    format!(r#"{{"status":"success","data":{{"resultType":"{kind}","result":{}}}}}"#, json!(series))
}

/// The seconds and the counts of syncs of each process in a file.
fn syncs(file: impl AsRef<[u8]>) -> Vec<(u64, Vec<u64>)> {
    let mut logs = Logs::default();
    logs.read("query.json", file.as_ref()).unwrap();
    let found = logs.diagnose();

    assert_eq!((found.files[0].skipped, &found.files[0].problem), (0, &None));
    found.metrics.iter().map(figures).map(|(seconds, counts, ..)| (seconds, counts)).collect()
}

#[test]
fn a_vector_gives_a_scrape_of_each_instance_however_it_was_saved() {
    let compact = answer(&[series('A', &[(60.0, 50, 1)]), series('B', &[(60.0, 70, 0)])].concat());
    let sorted = format!("{:#}\n", serde_json::from_str::<Value>(&compact).unwrap());
    let windows = format!("\u{feff}{}", sorted.replace('\n', "\r\n"));

    for file in [
        compact.clone().into_bytes(),
        compact.replace(r#""data""#, r#""isPartial":false,"data""#).into_bytes(),
        dated("12:00:00", compact.clone()).into_bytes(),
        gzip(compact.as_bytes()),
        sorted.into_bytes(),
        windows.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        windows.into_bytes(),
    ] {
        assert_eq!(syncs(file), [(60, vec![50, 1]), (60, vec![70, 0])]);
    }
}

#[test]
fn a_matrix_on_one_long_line_counts_from_its_first_to_its_last_values() {
    let moments: Vec<_> = (1..=2_000).map(|step| (step as f64 * 15.0, step * 10, step / 1_000)).collect();
    let file = answer(&series('A', &moments));

    assert!(file.len() > 64 << 10);
    assert_eq!(syncs(file), [(1_999 * 15, vec![19_990, 2])]);
}

#[test]
fn two_answers_in_a_file_count_what_came_between_them() {
    let file = answer(&series('A', &[(60.0, 50, 1)])) + &answer(&series('A', &[(90.0, 80, 3)]));
    assert_eq!(syncs(file), [(30, vec![30, 2])]);
}

#[test]
fn nothing_is_subtracted_across_a_restart_within_a_matrix() {
    let mut all = series('A', &[(60.0, 50, 1), (120.0, 7, 0)]);
    all.last_mut().unwrap()["values"][1][1] = json!(unix(100.0).to_string());
    assert_eq!(syncs(answer(&all)), [(60, vec![50, 1]), (20, vec![7, 0])]);
}

#[test]
fn a_series_that_begins_late_does_not_move_the_first_scrape() {
    let mut all = series('A', &[(60.0, 50, 1), (120.0, 80, 1)]);
    all.push(json!({
        "metric": {"__name__": "etcd_mvcc_put_total", "instance": address('A')},
        "values": [[unix(105.0), "1"], [unix(120.0), "2"]],
    }));
    assert_eq!(syncs(answer(&all)), [(60, vec![30, 0])]);
}

#[test]
fn a_member_that_two_jobs_scrape_counts_once() {
    let mut all = Vec::new();
    for mut one in series('A', &[(60.0, 50, 1)]) {
        for job in ["etcd", "pods"] {
            one["metric"]["job"] = json!(job);
            all.push(one.clone());
        }
    }
    assert_eq!(syncs(answer(&all)), [(60, vec![50, 1])]);
}

#[test]
fn an_unusable_answer_is_refused_with_the_query_to_make() {
    let all = series('A', &[(60.0, 50, 1)]);
    let whole = answer(&all);
    let labels: serde_json::Map<_, _> = (0..300).map(|number| (format!("l{number}"), json!(""))).collect();

    for (file, says) in [
        (r#"{"status":"error","errorType":"timeout","error":"too\nslow"}"#.to_owned(), r"error (too\nslow)"),
        (r#"{"error":"too slow","errorType":"timeout","status":"error"}"#.to_owned(), "error (too slow)"),
        (r#"{"status":"success","data":{"resultType":"scalar","result":[1,"2"]}}"#.to_owned(), "`scalar`"),
        (r#"{"status":"success","data":[{"job":"etcd"}]}"#.to_owned(), "can't be read"),
        (answer(&[json!({"metric": {"le": "+Inf"}, "value": [1, "0.5"]})]), "no `__name__`"),
        (answer(&[json!({"metric": labels})]), "more than 256 labels"),
        (answer(&[]), "without `etcd_disk_wal_fsync"),
        (answer(&all[..3]), "without etcd's `process_start_time_seconds`"),
        (whole.replace(r#""51""#, r#""many""#), "`many` is no number"),
        (whole[..whole.len() - 9].to_owned(), "ends early"),
    ] {
        let error = Logs::default().read("query.json", file.as_bytes()).unwrap_err();

        assert!(error.problem.contains("Prometheus' query API") && error.problem.contains(says), "{error}");
        assert!(error.help.contains("query={__name__=~"), "{}", error.help);
    }
}

#[test]
fn an_endless_answer_and_one_with_too_many_series_are_refused() {
    let endless = br#"{"status":"success","data":"#.chain(io::repeat(b' '));
    let error = Logs::default().read("query.json", endless).unwrap_err();
    assert!(error.problem.contains("32 MiB") && error.help.contains("longer step"), "{error}");

    let many = r#"{"metric":{"__name__":"etcd_server_id"}},"#.repeat(50_001);
    let file = answer(&[]).replace("[]", &format!("[{}]", many.trim_end_matches(',')));
    let error = Logs::default().read("query.json", file.as_bytes()).unwrap_err();
    assert!(error.problem.contains("50000 series") && error.help.contains("one cluster"), "{error}");
}

#[test]
fn a_log_in_json_with_a_status_is_no_answer() {
    let log = &files(&lines(ETCD_BEGINS, id), "A", Line::zap)[0].1;
    for first in [r#"{"status":"error","msg":"probe failed"}"#, r#"{"status":"success","msg":"probed"}"#] {
        assert_eq!(diagnosis(&[&format!("{first}\n{log}")]).clusters.len(), 1);
    }
}

#[test]
fn the_lines_of_a_short_torn_gzip_count() {
    let packed = gzip(dated("11:00:00", scrape(5, 1)).as_bytes());
    let mut logs = Logs::default();
    logs.read("metrics.gz", &packed[..packed.len() - 4]).unwrap();
    let found = logs.diagnose();

    assert_eq!(found.metrics.len(), 1);
    assert!(found.files[0].problem.as_ref().unwrap().contains("ends early"));
}

/// Text that is full of what delimits labels and exemplars.
const AWKWARD: &str = r#"(["\\{}#,= \né]|le|To){0,8}"#;

proptest! {
    #![proptest_config(super::limits::seeded())]

    #[test]
    fn damaged_scrapes_give_periods_and_rising_bounds(
        damage in prop::collection::vec((any::<usize>(), 0..9_usize, "[ -~]{0,3}|[0-9]{1,20}|e[0-9]{1,3}|NaN|\n"), 0..12),
    ) {
        let mut text = dated("11:00:00", scrape(500, 2)) + &dated("11:01:00", scrape(800, 3));
        for (place, length, other) in damage {
            let from = place % text.len();
            text.replace_range(from..text.len().min(from + length), &other);
        }
        for it in diagnosis(&[&text]).metrics {
            let (last, bounded) = it.syncs.split_last().unwrap();
            prop_assert!(it.period > Span(0) && last.up_to.is_none() && bounded.is_sorted_by_key(|bucket| bucket.up_to));
        }
    }

    #[test]
    fn no_text_in_a_label_or_an_exemplar_changes_a_sample(label in AWKWARD, trace in AWKWARD) {
        // For these characters, JSON and OpenMetrics have the same escapes.
        let labelled = scrape(5, 1).replace('{', &format!("{{note={},", json!(label)));
        let suffix = format!(" {} # {{trace_id={}}} 0.5", unix(90.0), json!(trace));

        prop_assert_eq!(syncs(with_suffix(&labelled, &suffix)), [(90, vec![5, 0, 1, 0])]);
    }

    #[test]
    fn a_matrix_counts_the_same_in_any_order_and_with_any_id(
        steps in prop::collection::vec((2..600_u64, 1..1_000_000_u64, 0..9_u64), 2..6),
        order in Just((0..10).collect::<Vec<usize>>()).prop_shuffle(),
        awkward in AWKWARD,
    ) {
        let mut moments = vec![(1.0, 0, 0)];
        let (mut seconds, mut fast, mut slow) = (0, 0, 0);
        for (wait, more_fast, more_slow) in steps {
            (seconds, fast, slow) = (seconds + wait, fast + more_fast, slow + more_slow);
            moments.push((1.0 + seconds as f64, fast, slow));
        }

        let all = [series('A', &moments), series('B', &moments)].concat();
        let shuffled: Vec<Value> = order.iter().map(|place| all[*place].clone()).collect();
        let file = answer(&shuffled).replace(&json!(id('A')).to_string(), &json!(awkward).to_string());

        prop_assert_eq!(syncs(file), vec![(seconds, vec![fast, slow]); 2]);
    }

    #[test]
    fn a_damaged_answer_is_refused_or_gives_periods(
        damage in prop::collection::vec((any::<usize>(), 0..4_usize, "[ -~]{0,2}|[0-9]{1,20}|e[0-9]{1,3}"), 0..3),
    ) {
        let mut text = answer(&series('A', &[(60.0, 50, 1), (120.0, 80, 2)]));
        for (place, length, other) in damage {
            let from = place % text.len();
            text.replace_range(from..text.len().min(from + length), &other);
        }

        let mut logs = Logs::default();
        if let Err(error) = logs.read("query.json", text.as_bytes()) {
            prop_assert!(error.problem.contains("Prometheus' query API"), "{error}");
        }
        for metrics in logs.diagnose().metrics {
            prop_assert!(metrics.period > Span(0));
        }
    }
}

use super::*;
use crate::{Diagnosis, Metrics};
use proptest::prelude::*;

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
}

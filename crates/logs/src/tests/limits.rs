use super::forms::{gzip, killed};
use super::*;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use std::io;

#[test]
fn a_torn_last_line_names_no_wrong_term() {
    let line = |term| format!("raft2026/01/05 10:00:01 INFO: aaaaaaaaaaaaaaaa became leader at term {term}");
    assert_eq!(terms(&only(&[("log".into(), format!("{}\n{}", line(12), line(1)))])), [Some(12)]);
    assert_eq!(terms(&only(&[("log".into(), format!("{}\n{}", line(12), line(13)))])), [Some(12), Some(13)]);
}

#[test]
fn utf_16_without_its_mark_is_refused_with_that_reason() {
    let log = &files(&killed(), "B", Line::zap)[0].1;
    for unit in [u16::to_le_bytes, u16::to_be_bytes] {
        let bytes = Vec::from_iter(log.encode_utf16().flat_map(unit));
        let error = Logs::default().read("log", &bytes[..]).unwrap_err();
        assert!(error.problem.contains("without a byte order mark"), "{error}");
    }
}

#[test]
fn only_days_of_the_calendar_are_dates() {
    let time = |text: &str| Stamp::parse(text).map(|(stamp, _)| stamp.time);
    assert_eq!(time("2026-02-30 10:00:00"), None);

    // A log that names no year may be of a leap year.
    let leap_day = time("Feb 29 10:00:00").unwrap();
    assert_eq!(leap_day.day(), "Feb 29");
    assert_eq!(leap_day.in_year_near(time("2024-01-01 00:00:00").unwrap()).day(), "2024-02-29");
    assert_eq!(leap_day.in_year_near(time("2026-01-01 00:00:00").unwrap()).day(), "2026-03-01");
}

#[test]
fn a_long_line_is_passed_over_and_an_endless_one_refused() {
    let log = "x".repeat(1 << 20) + "\n" + &files(&killed(), "B", Line::zap)[0].1;
    assert_eq!(only(&[("log".into(), log)]).outages[0].why.evidence[0].line, 4);
    let error = Logs::default().read("log", io::repeat(b'x')).unwrap_err();
    assert!(error.problem.contains("64 MiB"), "{error}");
}

#[test]
#[ignore = "volume"]
fn gzip_without_end_is_refused_and_a_torn_one_is_read_as_far_as_it_goes() {
    let packed = gzip((" ".repeat(60_000) + "\n").repeat(20).as_bytes()).repeat(200);
    let error = Logs::default().read("log", &packed[..]).unwrap_err();
    assert!(error.problem.contains("200 times its size"), "{error}");

    let (mut logs, packed) = (Logs::default(), gzip(files(&killed(), "B", Line::zap)[0].1.as_bytes()));
    logs.read("log", &packed[..packed.len() - 4]).unwrap();
    let found = logs.diagnose();
    assert_eq!(terms(&found.clusters[0]), [Some(2), Some(3)]);
    assert!(found.files[0].problem.as_ref().unwrap().contains("ends early"));
}

#[test]
#[ignore = "volume"]
fn an_incident_survives_a_flood_of_other_lines() {
    let mut lines = killed();
    let flood = |at: u32| format!("\n{} {} request stats", 100 + at / 3, ["A", "B", "C"][at as usize % 3]);
    lines.extend(super::lines(&(0..90_000).map(flood).collect::<String>(), id));
    let mut logs = Logs::default();
    files(&lines, "ABC", Line::zap).iter().for_each(|(name, text)| logs.read(name, text.as_bytes()).unwrap());
    assert!(logs.events.list.len() < 20_000);
    let cluster = logs.diagnose().clusters.remove(0);
    assert_eq!((causes(&cluster), cluster.until), (vec![(Cause::Crash, Certainty::Shown)], at(30_099.0)));
    assert_eq!(cluster.notes, [""; 0]);
}

#[test]
#[ignore = "volume"]
fn last_words_survive_a_flood_of_different_complaints() {
    let word = |number: u32| {
        number.to_string().bytes().map(|digit| char::from(digit - b'0' + b'a')).collect::<String>()
    };
    let line = |text: String| format!("2026-01-05 10:00:00.000000 {text}\n");
    let flood = |numbers: std::ops::Range<u32>| {
        numbers.map(|number| line(format!("W | etcdserver: odd {}", word(number))))
    };
    let log: String = flood(0..10_000)
        .chain([line("C | etcdmain: the last words".into())])
        .chain(flood(10_000..20_000))
        .collect();

    let mut logs = Logs::default();
    logs.read("log", log.as_bytes()).unwrap();
    assert!(logs.runs.list.len() <= 2_000);
    let cluster = logs.diagnose().clusters.remove(0);
    assert_eq!(cluster.findings[0].example.evidence[0].text, "the last words");
    assert!(cluster.notes[0].contains("too many different complaints"));
}

#[test]
fn a_talkative_log_loses_no_election() {
    let line = |second: u32| match second % 100 {
        0 => format!("\n{second} A $A became leader at term {}", second / 100 + 2),
        _ => format!("\n{second} A request stats"),
    };
    let cluster = only(&files(&lines(&(0..30_000).map(line).collect::<String>(), id), "A", Line::zap));
    assert_eq!(cluster.leaders.len(), 300);
}

#[test]
#[ignore = "volume"]
fn of_too_many_elections_the_latest_are_judged_and_the_report_says_so() {
    let story: String =
        (2..30_000).map(|term| format!("\n{term} A $A became leader at term {term}")).collect();
    let cluster = only(&files(&lines(&story, id), "A", Line::zap));
    assert_eq!(terms(&cluster).last(), Some(&Some(29_999)));
    assert!(cluster.leaders.len() <= 10_000);
    assert_eq!(cluster.notes.iter().filter(|note| note.contains("too many elections")).count(), 1);
}

#[test]
fn escape_sequences_stay_text() {
    let log = files(&killed(), "ABC", |it| it.zap().replace(":\"a\"", r#":"\u001b]0;a\u0007\u202e""#));
    assert_eq!(only(&log).leaders[0].leader, r"\u{1b}]0;a\u{7}\u{202e}");
}

pub(super) fn seeded() -> ProptestConfig {
    ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() }
}

/// Judges anything, and holds the result to what is always true.
pub(super) fn assert_sound(files: &[(String, impl AsRef<[u8]>)]) {
    for cluster in clusters(files) {
        assert!(cluster.from <= cluster.until);
        assert!(cluster.leaders.is_sorted_by_key(|reign| reign.from), "{cluster:#?}");
        assert!(cluster.leaders.iter().all(|reign| reign.from <= reign.until));
        assert!(cluster.outages.iter().all(|outage| outage.length >= Span(0)));
        assert!(cluster.members.iter().all(|member| member.states.is_sorted_by_key(|period| period.from)));

        // Health needs a leader, and leaves no room for a finding.
        let standing = &cluster.standing;
        assert!(standing.can_write != Some(true) || standing.leader.is_some(), "{cluster:#?}");
        assert!(!standing.is_healthy || (standing.can_write == Some(true) && cluster.findings.is_empty()));
        assert!(!serde_json::to_string(&cluster).unwrap().contains("\\u00"));
    }
}

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn a_time_is_read_as_it_is_written(millis in 1_300_000_000_000..7_000_000_000_000_i64) {
        let time = Time(millis * 1_000);
        let text = format!("{}T{}Z", time.day(), time.clock());
        prop_assert_eq!(Stamp::parse(&text).map(|(stamp, rest)| (stamp.time, rest)), Some((time, "")));
    }

    #[test]
    fn damaged_logs_are_judged(damage in prop::collection::vec((any::<usize>(), 0..9_usize, ".{0,3}|[0-9]{1,20}|\x1b"), 0..40)) {
        let consul = lines(&[CONSUL_BEGINS, CONSUL_ELECTS_B].concat(), address);
        let all = [files(&killed(), "ABC", Line::zap), files(&consul, "ABC", Line::hclog)].concat();
        let mut all: Vec<(String, Vec<u8>)> = all.into_iter().map(|(name, text)| (name, text.into())).collect();
        for (place, length, text) in damage {
            let bytes = &mut all[place % 6].1;
            let from = place / 6 % bytes.len();
            bytes.splice(from..bytes.len().min(from + length), text.bytes());
        }
        assert_sound(&all);
    }

    #[test]
    fn lines_at_any_times_are_judged(picks in prop::collection::vec((any::<usize>(), 0..400_u32), 0..60)) {
        let stories = [(killed(), Line::zap as fn(&Line) -> String), (lines(CONSUL_ELECTS_B, address), Line::hclog)];
        for (story, write) in stories {
            let pick = |(line, tenths): &(usize, u32)| {
                let Line { member, message, fields, .. } = &story[line % story.len()];
                Line { time: at(f64::from(*tenths) / 10.0), member: *member, message: message.clone(), fields: fields.clone() }
            };
            assert_sound(&files(&picks.iter().map(pick).collect::<Vec<_>>(), "ABC", write));
        }
    }
}

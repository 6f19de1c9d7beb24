//! Any text is either read or refused with mistakes that point into it. Equivalent texts in different forms
//! give the same history.

use super::read::{read, transcribe};
use proptest::prelude::*;
use squall_core::history::{Answer, Judgement, Operation, Outcome, Request, judge};

/// Valid histories of all forms, to be broken.
const VALID: [&str; 6] = [
    "[{:process 0, :type :invoke, :f :write, :value [:x 1]}\n {:process 0, :type :ok, :f :write, :value [:x 1]}\n \
     {:process 1, :type :invoke, :f :cas, :value [:x [1 2]]}\n {:process 1, :type :info, :f :cas, :value [:x [1 2]]}]\n",
    "{:process 0, :type :invoke, :f :read, :error \"é\"}\n#_ skipped {:process 0, :type :ok, :f :read, :value nil} ; said\n",
    "INFO  jepsen.util - 4\t:invoke\t:cas\t[0 3]\n\
     2021{GMT}\tINFO\t[jepsen worker 4] jepsen.util: 4\t:fail\t:cas\t[0 3]\t:closed\n",
    "{\"process\":1,\"type\":\"invoke\",\"f\":\"cas\",\"key\":\"k\",\"expected\":null,\"value\":9}\r\n\
     {\"process\":1,\"type\":\"ok\",\"f\":\"cas\",\"key\":\"k\",\"found\":null,\"version\":0,\"written\":true}\n",
    "4\t:invoke\t:cas\t[0 3]\n4\t:fail\t:cas\t[0 3]\t:closed\n",
    "[\n  {\n    \"process\": 1,\n    \"type\": \"invoke\",\n    \"f\": \"write\",\n    \"value\": \"\\u00e9\"\n  },\n  {\n    \
     \"process\": 1,\n    \"type\": \"ok\",\n    \"f\": \"write\",\n    \"value\": \"é\"\n  }\n]\n",
];

#[test]
fn the_samples_are_valid() {
    for text in VALID {
        assert!(read(text).is_ok(), "{text}: {:?}", read(text));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2000, ..ProptestConfig::default() })]

    #[test]
    fn any_text_is_read_or_refused_with_valid_places(
        which in 0..VALID.len(), times in 1_usize..30,
        cuts in proptest::collection::vec((any::<proptest::sample::Index>(), "[{}\\[\\]()\":# \n0-9é\\\\]{0,2}"), 0..4),
    ) {
        let mut text = VALID[which].repeat(times);
        for (at, instead) in cuts {
            let start = text.floor_char_boundary(at.index(text.len()));
            let end = text.ceil_char_boundary((start + 1).min(text.len()));
            text.replace_range(start..end, &instead);
        }
        let Err(mistakes) = read(&text) else { return Ok(()) };
        prop_assert!((1..=20).contains(&mistakes.first.len()));
        prop_assert!(mistakes.first.is_sorted_by_key(|mistake| mistake.place.start));
        for mistake in &mistakes.first {
            prop_assert!(!mistake.help.is_empty(), "{:?}", mistake);
            let places = mistake.beside.iter().map(|(place, _)| place).chain([&mistake.place]);
            for place in places {
                prop_assert!(text.get(place.start..place.end).is_some(), "{:?} in {:?}", place, &text);
                let line = 1 + text[..place.start].matches('\n').count() as u64;
                prop_assert_eq!(place.line, line, "{:?} in {:?}", mistake, &text);
            }
        }
    }
}

/// The operations of the only key of a text.
fn operations(text: &str) -> Vec<Operation> {
    let history = read(text).unwrap_or_else(|mistakes| panic!("{mistakes}: {text}"));
    assert_eq!(history.keys.len(), 1, "{text}");
    history.keys.into_values().next().unwrap_or_default()
}

/// A write of the first value, and a read that finds the second.
fn written_and_read(written: &str, found: &str) -> [String; 2] {
    let edn = format!(
        "{{:process 0, :type :invoke, :f :write, :value {written}}}\n{{:process 0, :type :ok, :f :write}}\n\
         {{:process 1, :type :invoke, :f :read}}\n{{:process 1, :type :ok, :f :read, :value {found}}}\n"
    );
    let json = format!(
        "{{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":{written}}}\n{{\"process\":0,\"type\":\"ok\",\"f\":\"write\"}}\n\
         {{\"process\":1,\"type\":\"invoke\",\"f\":\"read\"}}\n{{\"process\":1,\"type\":\"ok\",\"f\":\"read\",\"found\":{found}}}\n"
    );
    [edn, json]
}

#[test]
fn values_of_any_kind_are_compared_for_equality() {
    let json = [
        ("1", "1", "2"),
        ("\"a\"", "\"a\"", "\"b\""),
        ("\"é\"", r#""\u00e9""#, "\"e\""),
        ("\"1\"", "\"1\"", "1"),
        ("1.50", "15e-1", "1.5000001"),
        ("2.0", "2", "2.5"),
        ("true", "true", "false"),
        ("[1, [2]]", "[1,[2]]", "[1, [3]]"),
        ("{\"a\" 1, \"b\" null}", "{\"b\" null, \"a\" 1}", "{\"a\" 1}"),
        ("123456789012345678901", "123456789012345678901", "123456789012345678902"),
    ];
    let edn = [
        (":a", ":a", "\"a\""),
        ("#{1 2}", "#{2 1}", "[1 2]"),
        ("a", "a", ":a"),
        ("(1 2 3)", "[1 2 3]", "[3 2 1]"),
    ];
    let cases = json.iter().map(|case| (case, 2)).chain(edn.iter().map(|case| (case, 1)));
    for ((written, same, other), forms) in cases {
        for text in &written_and_read(written, same)[..forms] {
            assert_eq!(judge(&operations(text), 1000), Judgement::Linearizable, "{text}");
        }
        for text in &written_and_read(written, other)[..forms] {
            assert_eq!(judge(&operations(text), 1000), Judgement::NotLinearizable, "{text}");
        }
    }
}

#[test]
fn nil_that_is_written_is_what_a_key_holds_at_first() {
    for text in written_and_read("nil", "nil") {
        let transcript =
            transcribe(&text.replace("nil", "null")).unwrap_or_else(|mistakes| panic!("{mistakes}"));
        assert!(transcript.values.nil().is_some(), "{text}");
    }
}

/// A corrupted message that was believed may contain any 64-bit value.
#[test]
fn values_are_words_of_64_bits() {
    let [_, text] = written_and_read("18446744073709551615", "-1");
    let Operation { request, .. } = operations(&text)[0];
    assert_eq!(request, Request::Write(-1));
}

#[test]
fn lines_in_another_order_are_put_in_that_of_their_index_or_time() {
    let line = |process: u64, what: &str, f: &str, value: &str, at: u64| {
        format!("{{:process {process}, :type :{what}, :f :{f}, :value {value}, :at {at}}}\n")
    };
    let lines = [
        line(0, "invoke", "write", "1", 0),
        line(0, "ok", "write", "1", 1),
        line(0, "invoke", "write", "2", 4),
        line(0, "ok", "write", "2", 5),
        line(1, "invoke", "read", "nil", 2),
        line(1, "ok", "read", "1", 3),
    ];
    for by in [":index", ":time"] {
        let text = lines.concat().replace(":at", by);
        assert_eq!(judge(&operations(&text), 1000), Judgement::Linearizable);
        let transcript = transcribe(&text).unwrap_or_else(|mistakes| panic!("{mistakes}"));
        let [warning] = transcript.warnings.as_slice() else { panic!("{:?}", transcript.warnings) };
        assert!(warning.place.line == 5 && warning.message.contains(by), "{warning:?}");
        assert_eq!(transcript.source(&text, 3).map(|source| source.line), Some(5));
    }
    // Each client has its own indexes, so these are useless, and there are no times.
    let text =
        lines.concat().replace(":at 2", ":index 0").replace(":at 3", ":index 1").replace(":at", ":index");
    assert_eq!(judge(&operations(&text), 1000), Judgement::NotLinearizable);
}

#[test]
fn what_ends_and_begins_at_the_same_time_may_overlap() {
    let text = "{:process 1, :type :invoke, :f :read, :time 5}\n{:process 1, :type :ok, :f :read, :value nil, :time 9}\n\
                {:process 0, :type :invoke, :f :write, :value 1, :time 1}\n{:process 0, :type :ok, :f :write, :time 5}\n\
                {:process 0, :type :invoke, :f :write, :value 2, :time 5}\n{:process 0, :type :ok, :f :write, :time 6}\n";
    let operations = operations(text);
    assert_eq!(judge(&operations, 1000), Judgement::Linearizable);
    assert_eq!(operations.len(), 3);
}

#[test]
fn the_layout_of_values_is_that_of_all_operations() {
    let text = |write: &str, read: &str, found: &str| {
        format!(
            "{{:process 0, :type :invoke, :f :write, :value {write}}}\n{{:process 0, :type :ok, :f :write, :value {write}}}\n\
             {{:process 1, :type :invoke, :f :read, :value {read}}}\n{{:process 1, :type :ok, :f :read, :value {found}}}\n"
        )
    };
    let keys = |text: String| -> Vec<String> {
        transcribe(&text).map(|it| it.history.keys.into_keys().collect()).unwrap_or_default()
    };
    // A key and its value, a value that is a vector, and a value with its version.
    assert_eq!(keys(text("[:x 1]", "[:x nil]", "[:x 1]")), [":x"]);
    assert_eq!(keys(text("[:x 1]", "nil", "[:x 1]")), [""]);
    assert_eq!(keys(text("[nil 1]", "[nil nil]", "[1 1]")), [""]);
    assert_eq!(keys(text("[:x [nil 1]]", "[:x [nil nil]]", "[:x [1 1]]")), [":x"]);
    let versioned = operations(&text("[nil 1]", "[nil nil]", "[1 1]"));
    let answer = Answer { found: Some(Some(1)), written: false, version: Some(1) };
    assert_eq!(versioned[1].outcome, Outcome::Done(answer));
}

//! Numbers as people read them. The only place where floats are made of them.

use squall_core::time::{Duration, Time};

/// Three digits and a unit: `152ms`, `12.3us`, `1.52s`.
pub fn short(duration: Duration) -> String {
    let nanos = duration.nanos();
    let (unit, name) = match nanos {
        0 => return "0".into(),
        1..1_000 => return format!("{nanos}ns"),
        1_000..999_500 => (1e3, "us"),
        999_500..999_500_000 => (1e6, "ms"),
        _ => (1e9, "s"),
    };
    let value = nanos as f64 / unit;
    let decimals = match value {
        v if v < 9.995 => 2,
        v if v < 99.95 => 1,
        _ => 0,
    };
    format!("{value:.decimals$}{name}")
}

/// A point in time to the millisecond: `12.345s`; late ones to a tenth of a second.
pub fn moment(time: Time) -> String {
    let decimals = if time < Time::from_nanos(1_000_000_000_000) { 3 } else { 1 };
    format!("{:.decimals$}s", time.nanos() as f64 / 1e9)
}

/// With thousands set off: `1,234,567`.
pub fn count(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// A number with a noun, in the plural where it needs one: `1 span`, `2 spans`.
pub fn counted(number: u64, noun: &str) -> String {
    let ending = match number {
        1 => "",
        _ if noun.ends_with("sh") || noun.ends_with("ss") => "es",
        _ => "s",
    };
    format!("{} {noun}{ending}", count(number))
}

/// A share in per cent, never rounded to 0 or 100: `99.99 %`. A share above 1 stays above 100 %.
pub fn percent(share: f64) -> String {
    match share {
        0.0 => "0 %".into(),
        1.0 => "100 %".into(),
        more if more > 1.0 => format!("{:.2} %", (more * 100.0).max(100.01)),
        _ => format!("{:.2} %", (share * 100.0).clamp(0.01, 99.99)),
    }
}

/// An upper bound of a share in per cent, rounded up to two significant digits: `0.015 %`.
pub fn at_most(share: f64) -> String {
    let percent = share * 100.0;
    let digits = (0..12).find(|digits| percent * 10_f64.powi(*digits) >= 10.0).unwrap_or(12);
    let unit = 10_f64.powi(digits);
    // Floating-point error must not push up a bound that is a round number.
    let rounded = (percent * unit - 1e-9).ceil() / unit;
    let text = format!("{rounded:.*}", digits as usize);
    let short = if text.contains('.') { text.trim_end_matches('0').trim_end_matches('.') } else { &text };
    format!("{short} %")
}

/// Wraps text between words at `width` characters. A longer word gets its own line.
pub fn wrap(text: &str, width: usize) -> String {
    let mut words: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match words.last_mut() {
            // A per cent sign stays with its number.
            Some(number) if word.starts_with('%') && !number.contains(' ') => number.extend([" ", word]),
            _ => words.push(word.to_owned()),
        }
    }
    squall_core::text::wrap(&mut words.iter().map(String::as_str), width, (0, 0)).join("\n")
}

/// Breaks a line at blanks into pieces of at most `width` characters. Keeps its columns, and indents all
/// pieces but the first.
pub fn folded(line: &str, width: usize) -> Vec<String> {
    const INDENT: &str = "        ";
    let mut pieces = Vec::new();
    let mut rest = line.to_string();
    while let Some((end, _)) = rest.char_indices().nth(width) {
        // A blank just past the width is a break point too; leading blanks are not.
        let end = if rest[end..].starts_with(' ') { end + 1 } else { end };
        let begin = rest.len() - rest.trim_start().len();
        let blank = rest[..end].rfind(' ').filter(|at| *at > begin);
        let Some(at) = blank else { break };
        let more = format!("{INDENT}{}", rest[at..].trim_start());
        rest.truncate(at);
        pieces.push(rest.trim_end().to_string());
        rest = more;
    }
    pieces.push(rest);
    pieces
}

/// A time for a sentence: to the millisecond, or with three digits if it is short. A time that a scenario
/// states keeps its form, such as `7s`.
pub fn rounded(time: Time) -> Time {
    Time::ZERO + rounded_alike(time.since(Time::ZERO), |_| ())
}

/// A length with the precision of [`rounded`]. It goes to the nearer side that has the same `verdict`, so
/// that it does not seem to meet a limit that it missed.
pub fn rounded_alike<V: PartialEq>(length: Duration, verdict: impl Fn(Duration) -> V) -> Duration {
    let nanos = length.nanos();
    let last_of_three_digits = 10_u64.pow(nanos.max(100).ilog10() - 2);
    let unit = last_of_three_digits.min(Duration::from_millis(1).nanos());

    let below = nanos - nanos % unit;
    let above = below.saturating_add(unit);
    let sides = if nanos - below < above - nanos { [below, above] } else { [above, below] };
    sides
        .map(Duration::from_nanos)
        .into_iter()
        .find(|side| verdict(*side) == verdict(length))
        .unwrap_or(length)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_folded_at_blanks_and_keeps_its_columns() {
        assert_eq!(folded("one  two three four", 100), ["one  two three four"]);
        assert_eq!(folded("one  two threes four", 14), ["one  two", "        threes", "        four"]);
        assert_eq!(folded("  onetwothree é four", 15), ["  onetwothree é", "        four"]);
        assert_eq!(folded("onetwothree", 5), ["onetwothree"]);
    }

    #[test]
    fn durations_have_three_digits() {
        for (nanos, text) in [
            (0, "0"),
            (999, "999ns"),
            (1_000, "1.00us"),
            (12_345, "12.3us"),
            (999_499, "999us"),
            (999_500, "1.00ms"),
            (9_995_000, "10.0ms"),
            (152_400_000, "152ms"),
            (999_600_000, "1.00s"),
            (61_500_000_000, "61.5s"),
            (3_600_000_000_000, "3600s"),
        ] {
            assert_eq!(short(Duration::from_nanos(nanos)), text);
        }
        assert_eq!(moment(Time::from_nanos(12_345_678_901)), "12.346s");
        assert_eq!(moment(Time::from_nanos(3_600_000_000_000)), "3600.0s");
    }

    #[test]
    fn times_in_sentences_have_milliseconds_and_stay_on_their_side_of_a_limit() {
        for (nanos, text) in
            [(25_013_888_516, "25.014s"), (7_000_000_000, "7s"), (4_454_758, "4.45ms"), (0, "0s")]
        {
            assert_eq!(rounded(Time::from_nanos(nanos)).to_string(), text);
        }

        let limit = Duration::from_millis(600);
        let beside_limit = |micros| rounded_alike(Duration::from_micros(micros), |length| length <= limit);
        assert_eq!([599_700, 600_000, 600_300].map(beside_limit), [600, 600, 601].map(Duration::from_millis));
    }

    #[test]
    fn shares_are_not_rounded_to_all_or_nothing() {
        assert_eq!(percent(1.0), "100 %");
        assert_eq!(percent(0.999_999), "99.99 %");
        assert_eq!(percent(0.000_001), "0.01 %");
        assert_eq!(percent(0.0), "0 %");
        assert_eq!(percent(0.4567), "45.67 %");
        assert_eq!(percent(1.0569), "105.69 %");
    }

    #[test]
    fn counts_are_set_off_by_thousands() {
        assert_eq!(count(0), "0");
        assert_eq!(count(999), "999");
        assert_eq!(count(1_234_567), "1,234,567");
        assert_eq!(counted(1, "span"), "1 span");
        assert_eq!(counted(1_000, "span"), "1,000 spans");
    }

    #[test]
    fn bounds_are_rounded_up() {
        let bounds = [(3.0 / 20_000.0, "0.015 %"), (0.01, "1 %"), (3.0 / 40.0, "7.5 %"), (0.75, "75 %")];
        for (share, text) in bounds.into_iter().chain([(1.0, "100 %"), (3.0 / 7e5, "0.00043 %")]) {
            assert_eq!(at_most(share), text);
        }
    }

    #[test]
    fn texts_are_broken_between_words() {
        assert_eq!(wrap("one two three", 7), "one two\nthree");
        assert_eq!(wrap("incomprehensibilities are long", 10), "incomprehensibilities\nare long");
        assert_eq!(wrap("", 10), "");
    }
}

//! Times and durations, as logs write them and as reports show them.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime};
use jiff::fmt::rfc2822::DateTimeParser;
use jiff::tz::Offset;
use serde::{Serialize, Serializer};
use std::fmt;
use std::ops::{Add, Div, Mul, Range, Sub};

/// A moment, in microseconds since 1970 in UTC.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Time(pub(crate) i64);

/// A length of time, in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Span(pub(crate) i64);

pub(crate) const MILLISECOND: Span = Span(1_000);
pub(crate) const SECOND: Span = Span(1_000_000);
pub(crate) const MINUTE: Span = Span(60 * SECOND.0);
pub(crate) const DAY: Span = Span(1_440 * MINUTE.0);

/// The year of times that have none. It is a leap year, and older than Raft.
const NO_YEAR: i16 = 2000;

/// The years 1999 to 2009, which zones and new years can move such a time into.
const AROUND_NO_YEAR: Range<Time> = Time(10_592 * DAY.0)..Time(14_610 * DAY.0);

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// The short names of each month in Dutch, French, German, Italian, Portuguese, Russian and Spanish.
const FOREIGN_MONTHS: [&str; 12] = [
    "jan janv gen ene янв",
    "feb févr fev фев",
    "mar mrt mars mär мар",
    "apr avril abr апр",
    "may mei mai mag мая май",
    "jun juin giu июн",
    "jul juil lug июл",
    "aug août ago авг",
    "sep sept set сен",
    "oct okt ott out окт",
    "nov ноя",
    "dec déc dez dic дек",
];

/// Maximum length of the name of a month, in bytes.
const LONGEST_MONTH: usize = 6;

impl Time {
    /// Before and after every time in a log, with room for arithmetic.
    pub(crate) const FIRST: Self = Self(i64::MIN / 8);
    pub(crate) const LAST: Self = Self(i64::MAX / 8);

    /// What stands in for the time of a line that has none. These are a second apart, in the order of
    /// reading, and long before every real time.
    pub(crate) const fn of_untimed_line(number: u64) -> Self {
        Self(i64::MIN / 16 + number as i64 * SECOND.0)
    }

    /// Whether the logs give this time. Lines that were pasted without times have only an order.
    pub const fn is_known(self) -> bool {
        self.0 > i64::MIN / 32
    }

    /// The day, such as `2026-01-05`, or `Jan 5` if the logs name no year. Empty if the time is not known.
    pub fn day(self) -> String {
        self.formatted(if self.has_year() { "%Y-%m-%d" } else { "%b %-d" })
    }

    /// The time of day, such as `07:57:52.177`. Empty if the time is not known.
    pub fn clock(self) -> String {
        self.formatted("%H:%M:%S%.3f")
    }

    fn formatted(self, format: &str) -> String {
        if self.is_known() { self.civil().strftime(format).to_string() } else { String::new() }
    }

    /// The time this many microseconds later.
    #[must_use]
    pub const fn after(self, micros: u64) -> Self {
        Self(self.0.saturating_add_unsigned(micros))
    }

    /// Reads the date of an HTTP header, such as `Mon, 05 Jan 2026 10:00:00 GMT`.
    pub(crate) fn parse_http(text: &str) -> Option<Self> {
        let timestamp = DateTimeParser::new().relaxed_weekday(true).parse_timestamp(text.trim()).ok()?;
        Some(Self(timestamp.as_microsecond()))
    }

    pub(crate) fn has_year(self) -> bool {
        !AROUND_NO_YEAR.contains(&self)
    }

    /// The same day and time in the year that brings it nearest to `other`.
    pub(crate) fn in_year_near(self, other: Self) -> Self {
        // Counting from the start of the month turns a leap day into 1 March where there is none.
        let month = self.civil().date().first_of_month();
        let into_month = self - Self::start_of(month);
        let in_year = |year| Some(Self::start_of(Date::new(year, month.month(), 1).ok()?) + into_month);

        let year = other.civil().year();
        (year - 1..=year + 1).filter_map(in_year).min_by_key(|time| (*time - other).abs()).unwrap_or(self)
    }

    fn start_of(day: Date) -> Self {
        Offset::UTC.to_timestamp(day.into()).map_or(Self::LAST, |start| Self(start.as_microsecond()))
    }

    /// The date and the time of day in UTC. Times beyond the calendar get its last moment.
    fn civil(self) -> DateTime {
        Offset::UTC.to_datetime(Timestamp::from_microsecond(self.0).unwrap_or(Timestamp::MAX))
    }
}

/// The number of the month that a word of syslog names. `journalctl` writes it in its user's language.
fn month(word: &str) -> Option<i8> {
    if let Some(at) = MONTHS.iter().position(|month| *month == word) {
        return Some(at as i8 + 1);
    }
    if let Some(number) = word.strip_suffix(['月', '월']) {
        return number.parse().ok().filter(|month| (1..=12).contains(month));
    }

    let word = word.trim_end_matches('.').to_lowercase();
    let at = FOREIGN_MONTHS.iter().position(|spellings| spellings.split(' ').any(|known| known == word))?;
    Some(at as i8 + 1)
}

impl Span {
    /// Its microseconds; 0 if it is negative.
    pub fn micros(self) -> u64 {
        self.0.try_into().unwrap_or(0)
    }

    pub(crate) const fn abs(self) -> Self {
        Self(self.0.abs())
    }

    /// The nearest difference that two time zones can have.
    pub(crate) const fn nearest_zone(self) -> Self {
        let quarter = 15 * MINUTE.0;
        Self((self.0 + quarter / 2).div_euclid(quarter) * quarter)
    }

    /// Reads a duration of Go, such as `1m2.5s`. A number alone counts in the unit `bare`. At most a year.
    pub(crate) fn parse(text: &str, bare: f64) -> Option<Self> {
        let is_number = |letter: char| letter.is_ascii_digit() || letter == '.';
        let mut rest = text;
        let mut micros = 0.0;
        while !rest.is_empty() {
            let (number, more) = rest.split_at(rest.find(|letter| !is_number(letter)).unwrap_or(rest.len()));
            let (unit, more) = more.split_at(more.find(is_number).unwrap_or(more.len()));
            let unit = match unit {
                "" => bare * 1e6,
                "ns" => 1e-3,
                "µs" | "us" => 1.0,
                "ms" => 1e3,
                "s" => 1e6,
                "m" => 60e6,
                "h" => 3_600e6,
                _ => return None,
            };
            micros += number.parse::<f64>().ok()? * unit;
            rest = more;
        }
        (!text.is_empty()).then_some(Self((micros.round() as i64).min(365 * DAY.0)))
    }
}

/// A time as a line gives it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stamp {
    /// Taken as UTC if there is no zone.
    pub(crate) time: Time,
    pub(crate) has_zone: bool,
    /// Whether it has only whole seconds.
    pub(crate) coarse: bool,
}

impl Stamp {
    /// Reads a time at the start of a text, in the forms of ISO 8601, of Go's `log` or of syslog, or as
    /// seconds since 1970 with a fraction. Returns the rest too.
    pub(crate) fn parse(text: &str) -> Option<(Self, &str)> {
        let mut cursor = Cursor(text);
        let Some(date) = cursor.date() else { return Self::parse_seconds(text) };
        cursor.one_of(b"T ")?;

        let hour = cursor.number(2, 23)?;
        cursor.one_of(b":")?;
        let minute = cursor.number(2, 59)?;
        cursor.one_of(b":")?;
        let seconds = (hour * 60 + minute) * 60 + cursor.number(2, 60)?;
        let fraction = cursor.fraction();
        let zone = cursor.zone();

        let time = Time::start_of(date) + Span(seconds * SECOND.0 + fraction.unwrap_or(0))
            - zone.unwrap_or_default();
        Some((Self { time, has_zone: zone.is_some(), coarse: fraction.is_none() }, cursor.0))
    }

    fn parse_seconds(text: &str) -> Option<(Self, &str)> {
        let mut cursor = Cursor(text);
        let time = Time(cursor.number(10, i64::MAX)? * SECOND.0 + cursor.fraction()?);
        Some((Self { time, has_zone: true, coarse: false }, cursor.0))
    }

    /// Reads the time of klog, such as `0105 10:00:00.000000`, which has no year.
    pub(crate) fn parse_klog(text: &str) -> Option<Self> {
        let text = format!("{NO_YEAR}-{}-{}", text.get(..2)?, text.get(2..20)?);
        Some(Self::parse(&text)?.0)
    }

    /// Reads microseconds since 1970.
    pub(crate) fn parse_micros(text: &str) -> Option<Self> {
        Some(Self { time: Time(Cursor(text).number(16, i64::MAX)?), has_zone: true, coarse: false })
    }

    /// The best time for a line that a program stamped with `self`, and a collector of logs with `outer`.
    pub(crate) fn within(self, outer: Self) -> Self {
        if self.has_zone || !outer.has_zone {
            self
        } else if self.coarse && !outer.coarse {
            outer
        } else {
            Self { time: self.time - (self.time - outer.time).nearest_zone(), has_zone: true, ..self }
        }
    }
}

/// The text that is left to read.
#[derive(Clone, Copy)]
struct Cursor<'a>(&'a str);

impl Cursor<'_> {
    /// Reads one of these ASCII letters.
    fn one_of(&mut self, letters: &[u8]) -> Option<u8> {
        let first = *self.0.as_bytes().first().filter(|first| letters.contains(first))?;
        self.0 = &self.0[1..];
        Some(first)
    }

    /// Reads a number with this many digits that is at most `most`. If there is none, the cursor stays.
    fn number(&mut self, digits: usize, most: i64) -> Option<i64> {
        let mut number = 0;
        for digit in self.0.as_bytes().get(..digits)? {
            if !digit.is_ascii_digit() {
                return None;
            }
            number = number * 10 + i64::from(digit - b'0');
        }
        if number > most {
            return None;
        }

        self.0 = &self.0[digits..];
        Some(number)
    }

    /// Reads a date such as `2026-01-05`, `2026/01/05` or `Jan  5`.
    fn date(&mut self) -> Option<Date> {
        if let Some(year) = self.number(4, 2_200) {
            self.one_of(b"-/")?;
            let month = self.number(2, 12)?;
            self.one_of(b"-/")?;
            return Date::new(year as i16, month as i8, self.number(2, 31)? as i8).ok();
        }

        // syslog has no year, and pads the day with a space.
        let end = self.0.bytes().take(LONGEST_MONTH + 1).position(|byte| byte == b' ')?;
        let (word, rest) = self.0.split_at(end);
        self.0 = rest.trim_start_matches(' ');
        let day = self.number(2, 31).or_else(|| self.number(1, 9))?;
        Date::new(NO_YEAR, month(word)?, day as i8).ok()
    }

    /// Reads the fraction of a second, such as `.25`, as microseconds.
    fn fraction(&mut self) -> Option<i64> {
        let mut ahead = *self;
        ahead.one_of(b".,")?;
        let digits = ahead.0.bytes().take_while(u8::is_ascii_digit).count();
        if digits == 0 {
            return None;
        }

        // Digits beyond the microseconds are skipped.
        let rest = &ahead.0[digits..];
        let used = digits.min(6);
        let micros = ahead.number(used, i64::MAX)? * 10_i64.pow(6 - used as u32);
        self.0 = rest;
        Some(micros)
    }

    /// Reads a time zone, such as `Z`, `+02:00` or ` -0700`, as how far it is ahead of UTC.
    fn zone(&mut self) -> Option<Span> {
        if let Some(rest) = self.0.strip_prefix('Z').or_else(|| self.0.strip_prefix(" UTC")) {
            self.0 = rest;
            return Some(Span(0));
        }
        let mut ahead = *self;
        ahead.one_of(b" ");
        let sign = if ahead.one_of(b"+-")? == b'+' { 1 } else { -1 };
        let hours = ahead.number(2, 14)?;
        ahead.one_of(b":");
        let minutes = ahead.number(2, 59)?;
        *self = ahead;
        Some(MINUTE * (sign * (hours * 60 + minutes)))
    }
}

impl fmt::Display for Span {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = (self.0 + 500_000) / 1_000_000;
        let exact = self.0 as f64 / 1e6;

        // The first three forms end where rounding would give them a fourth digit.
        match self.0 {
            ..999_500 => write!(to, "{}ms", (self.0 + 500) / 1_000),
            999_500..9_995_000 => write!(to, "{exact:.2}s"),
            9_995_000..99_950_000 => write!(to, "{exact:.1}s"),
            _ if seconds < 3_600 => write!(to, "{}m{:02}s", seconds / 60, seconds % 60),
            _ if seconds < 172_800 => write!(to, "{}h{:02}m", seconds / 3_600, seconds / 60 % 60),
            _ => write!(to, "{}d{:02}h", seconds / 86_400, seconds / 3_600 % 24),
        }
    }
}

/// As in RFC 3339; without a year as `--01-05T10:00:00.000Z`; as nothing if it is not known.
impl Serialize for Time {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        if !self.is_known() {
            return to.serialize_none();
        }
        let format = if self.has_year() { "%Y-%m-%dT%H:%M:%S%.3fZ" } else { "--%m-%dT%H:%M:%S%.3fZ" };
        to.collect_str(&self.civil().strftime(format))
    }
}

/// In seconds.
impl Serialize for Span {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_f64(self.0 as f64 / 1e6)
    }
}

macro_rules! operator {
    ($trait:ident $method:ident: $left:ident, $right:ty => $result:ident, $number:expr) => {
        impl $trait<$right> for $left {
            type Output = $result;
            fn $method(self, right: $right) -> $result {
                $result($number(self.0, right))
            }
        }
    };
}

operator!(Add add: Time, Span => Time, |left: i64, right: Span| left.saturating_add(right.0));
operator!(Sub sub: Time, Span => Time, |left: i64, right: Span| left.saturating_sub(right.0));
operator!(Sub sub: Time, Time => Span, |left: i64, right: Time| left.saturating_sub(right.0));
operator!(Add add: Span, Span => Span, |left: i64, right: Span| left.saturating_add(right.0));
operator!(Sub sub: Span, Span => Span, |left: i64, right: Span| left.saturating_sub(right.0));
operator!(Mul mul: Span, i64 => Span, i64::saturating_mul);
operator!(Div div: Span, i64 => Span, i64::saturating_div);

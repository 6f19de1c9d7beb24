//! Numbers as arguments.

use std::ops::Range;
use std::str::FromStr;

/// Reads a seed.
pub(super) fn seed(text: &str) -> Result<u64, String> {
    let form = "a seed is a whole number from 0 to 2^64 - 1, such as 7";
    text.parse().map_err(|_| match text.contains("..") {
        true => format!("{form}; for a range write `--seeds {text}`"),
        false => form.to_owned(),
    })
}

/// More seeds than this are refused.
const MOST_SEEDS: u64 = 1 << 32;

/// Reads a range of seeds.
pub(super) fn seeds(text: &str) -> Result<Range<u64>, String> {
    let form = "write A..B, such as 0..100: from A to B, B excluded";
    let (start, end) = text.split_once("..").ok_or(form)?;
    let number = |text: &str| text.parse::<u64>().map_err(|_| format!("`{text}` is no seed; {form}"));
    if let Some(last) = end.strip_prefix('=') {
        let next = number(last)?.checked_add(1).ok_or("the last seed has to be below 2^64 - 1")?;
        return Err(format!("B is excluded: write {start}..{next}"));
    }
    let (start, end) = (number(start)?, number(end)?);
    match end.checked_sub(start) {
        None => Err(format!("it ends before it begins; write {end}..{start}")),
        Some(0) => Err(format!("this range is empty, since {end} is excluded; {form}")),
        Some(MOST_SEEDS..) => Err("at most 2^32 - 1 seeds are allowed".into()),
        Some(_) => Ok(start..end),
    }
}

/// Reads a whole number.
pub(super) fn whole(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| "write a whole number, 0 or more".to_owned())
}

/// Reads a positive whole number.
pub(super) fn positive<T: FromStr>(text: &str) -> Result<T, String> {
    text.parse().map_err(|_| "write a whole number, 1 or more".to_owned())
}

/// Reads a whole number from `least` to `most`.
pub(super) fn between(least: u64, most: u64) -> impl Fn(&str) -> Result<u64, String> + Clone {
    move |text| {
        let number = text.parse().ok().filter(|number| (least..=most).contains(number));
        number.ok_or_else(|| format!("write a whole number from {least} to {most}"))
    }
}

/// Reads a percentage as a share from 0 to 1.
pub(super) fn percentage(text: &str) -> Result<f64, String> {
    let number = text.strip_suffix('%').and_then(|number| number.trim().parse::<f64>().ok());
    match number {
        Some(percent) if (0.0..=100.0).contains(&percent) => Ok(percent / 100.0),
        _ => Err("write a percentage from 0% to 100%, such as 0.1%".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::num::NonZeroU64;

    #[test]
    fn errors_say_which_numbers_are_valid() {
        for text in ["abc", "", "-1", "1.5", "18446744073709551616"] {
            assert_eq!(seed(text).unwrap_err(), "a seed is a whole number from 0 to 2^64 - 1, such as 7");
            assert_eq!(whole(text).unwrap_err(), "write a whole number, 0 or more");
            assert_eq!(positive::<NonZeroU64>(text).unwrap_err(), "write a whole number, 1 or more");
            assert_eq!(between(1, 9)(text).unwrap_err(), "write a whole number from 1 to 9");
        }
        assert!(seed("0..9").unwrap_err().ends_with("; for a range write `--seeds 0..9`"));
        assert!(positive::<NonZeroU64>("0").is_err() && between(1, 9)("10").is_err());
        assert_eq!(
            (seed("18446744073709551615"), whole("0"), between(1, 9)("9")),
            (Ok(u64::MAX), Ok(0), Ok(9))
        );
    }
}

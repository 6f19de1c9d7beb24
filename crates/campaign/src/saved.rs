//! What the file of a finding says about its run, and whether another finding may replace it.

use squall_core::time::Time;

/// A finding as far as its file describes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Saved {
    pub(super) digest: u128,
    /// None if the code of the implementation is unknown, or the file is from before 0.1.23, or the
    /// campaign has yet to find the cause.
    pub(super) origin: Option<Origin>,
}

/// The search that a finding comes from, and its place there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Origin {
    /// The hash of the implementation, the profile's text and the cause.
    pub(super) search: u64,
    /// The number of faults before the failure, and its time. A campaign keeps the least.
    pub(super) size: (u64, Time),
}

const DIGEST: &str = "digest: ";
const ORIGIN: &str = "origin: ";

impl Saved {
    /// Whether nothing is lost if this finding takes the place of the `old` one: it is the same run, or a
    /// smaller one that a single campaign with both would have preferred.
    pub(super) fn may_replace(&self, old: &Self) -> bool {
        let is_smaller = |(new, old): (Origin, Origin)| new.search == old.search && new.size < old.size;
        self.is_same_run(old) || self.origin.zip(old.origin).is_some_and(is_smaller)
    }

    pub(super) const fn is_same_run(&self, other: &Self) -> bool {
        self.digest == other.digest
    }

    /// The lines for the comment at the top of its scenario.
    pub(super) fn lines(&self) -> impl Iterator<Item = String> {
        let origin = self.origin.map(|Origin { search, size: (faults, at) }| {
            format!("{ORIGIN}{search:016x}-{faults}-{}", at.nanos())
        });
        [format!("{DIGEST}{:032x}", self.digest)].into_iter().chain(origin)
    }

    /// Reads those lines from a scenario; none if it is no finding.
    pub(super) fn read(scenario: &str) -> Option<Self> {
        let comments = scenario.lines().map_while(|line| line.strip_prefix("// "));
        let value = |key: &str| comments.clone().filter_map(|line| line.strip_prefix(key)).last();

        let origin = value(ORIGIN).and_then(|text| {
            let mut parts = text.split('-');
            let search = u64::from_str_radix(parts.next()?, 16).ok()?;
            let size = (parts.next()?.parse().ok()?, Time::from_nanos(parts.next()?.parse().ok()?));
            Some(Origin { search, size })
        });
        Some(Self { digest: u128::from_str_radix(value(DIGEST)?, 16).ok()?, origin })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn saved(digest: u128, search: u64, faults: u64) -> Saved {
        Saved { digest, origin: Some(Origin { search, size: (faults, Time::from_nanos(7)) }) }
    }

    #[test]
    fn only_the_same_run_or_a_smaller_one_of_the_same_search_replaces_a_finding() {
        let old = saved(1, 10, 5);
        for (new, may_replace) in [
            (old, true),
            (Saved { origin: None, ..old }, true),
            (saved(2, 10, 4), true),
            (saved(2, 10, 5), false),
            (saved(2, 10, 6), false),
            (saved(2, 11, 4), false),
            (Saved { digest: 2, origin: None }, false),
        ] {
            assert_eq!(new.may_replace(&old), may_replace, "{new:?}");
        }
        assert!(!saved(2, 10, 4).may_replace(&Saved { origin: None, ..old }));
    }

    #[test]
    fn a_file_gives_back_what_was_written() {
        for saved in [saved(0xabc, 0xdef, 3), Saved { digest: 1, origin: None }] {
            let text: String = saved.lines().map(|line| format!("// {line}\r\n")).collect();
            assert_eq!(Saved::read(&text), Some(saved));
        }
        assert_eq!(Saved::read("// Mine.\n(format: 1)"), None);
    }
}

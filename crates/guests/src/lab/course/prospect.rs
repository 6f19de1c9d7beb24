//! The answer about the course, which claims no more than the runs of its tests show.

use super::tester::Symptom;
use squall_judges::format::counted;

/// The answer is about this many runs of one test.
pub(super) const RUNS: u64 = 10;

/// What the course's tests make of a solution with a bug.
pub(in crate::lab) struct Prospect {
    /// The first test that has failed, or else the one that comes nearest to the bug.
    pub(in crate::lab) test: &'static str,
    /// How often that test was played, and how often it failed.
    pub(in crate::lab) runs: u64,
    pub(in crate::lab) failed: u64,
    /// How it failed first, and whether the reported failure would show in that way.
    pub(super) symptom: Option<(Symptom, bool)>,
    /// The number of other tests that were played once, and passed.
    pub(super) others: u64,
}

/// How often a test fails in [`RUNS`] runs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Frequency {
    Never,
    Sometimes,
    AtLeastHalf,
}

impl Frequency {
    const fn of(failures: u64) -> Self {
        if failures == 0 {
            Self::Never
        } else if failures * 2 < RUNS {
            Self::Sometimes
        } else {
            Self::AtLeastHalf
        }
    }
}

impl Prospect {
    pub(super) const fn untried(test: &'static str) -> Self {
        Self { test, runs: 0, failed: 0, symptom: None, others: 0 }
    }

    /// How often the test fails; `None` if the runs that were not played could change that.
    fn frequency(&self) -> Option<Frequency> {
        let not_played = RUNS - self.runs;
        let at_best = Frequency::of(self.failed);
        let at_worst = Frequency::of(self.failed + not_played);
        (at_best == at_worst).then_some(at_best)
    }

    /// The answer, as a paragraph.
    pub(in crate::lab) fn answer(&self) -> String {
        let Self { test, failed, .. } = self;
        let Some((symptom, fits)) = self.symptom else { return self.answer_without_failure() };

        let (word, doubt) = match self.frequency() {
            Some(Frequency::AtLeastHalf) => ("Yes", ""),
            Some(_) => ("Sometimes", ""),
            None => ("At least sometimes", " There was no time for the runs that would tell how often."),
        };
        let caveat = if fits { "" } else { " That may come from another bug." };
        format!(
            "{word}: in Squall's imitation, `{test}` fails in {failed} of {}, since {}.{caveat}{doubt}",
            counted(self.runs, "run"),
            symptom.describe()
        )
    }

    fn answer_without_failure(&self) -> String {
        let test = self.test;
        if self.runs == 0 {
            return format!("Squall can't tell: there was no time to play the nearest test, `{test}`.");
        }

        let mut passes = format!("the nearest test, `{test}`, passes {}", counted(self.runs, "run"));
        if self.others > 0 {
            passes += &format!(", as does one run of {}", counted(self.others, "other test"));
        }
        match self.frequency() {
            Some(_) => format!(
                "Hardly: this is a real bug, but in Squall's imitation {passes}. It may still fail now and \
                 then."
            ),
            None => format!("Squall can't tell: in its imitation {passes}, and there was no time for more."),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_is_firm_only_if_the_missing_runs_could_not_change_it() {
        for (failed, runs, word) in [
            (0, 0, "Squall can't tell"),
            (0, 9, "Squall can't tell"),
            (0, 10, "Hardly"),
            (1, 2, "At least sometimes"),
            (4, 4, "At least sometimes"),
            (1, 6, "At least sometimes"),
            (1, 7, "Sometimes"),
            (4, 10, "Sometimes"),
            (5, 5, "Yes"),
            (5, 10, "Yes"),
        ] {
            let symptom = (failed > 0).then_some((Symptom::Panic, true));
            let answer = Prospect { runs, failed, symptom, ..Prospect::untried("Backup") }.answer();
            assert_eq!(answer.split(':').next(), Some(word), "{failed} of {runs}");
        }
    }
}

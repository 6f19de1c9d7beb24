//! The file of a profile's known findings.
//!
//! It has no seeds, digests or lines of code, so it outlasts edits and upgrades. A failure is known if a
//! finding has its symptom, and its run had all that the finding needs.
//!
//! A new bug may show like a known one. So the file also says how often each finding was seen, and one that
//! has become far more frequent no longer counts as known.

use super::failures::{Cause, FailedRuns, Failures};
use super::grouping::Clue;
use super::symptom::Symptom;
use serde::{Deserialize, Serialize};
use squall_core::statistics::Interval;
use squall_core::trace::digest::content;
use squall_fuzzer::{Conditions, DRAW_REVISION};
use squall_judges::format::{count, counted};
use std::cmp::Reverse;

/// The `generator` of a baseline, also of that of a scenario.
pub const BASELINE_MARK: &str = "squall fuzz --save-baseline";

/// The format that is written and read.
const FORMAT: u32 = 1;

/// A finding has surged if its share of the runs has surely grown by this factor. Sure means by this many
/// standard deviations, for the old share and for the new.
const SURGE: f64 = 2.0;
const DEVIATIONS: f64 = 2.5;

/// A finding is gone if no run had it, although this many were to be expected.
const EXPECTED_IF_GONE: u64 = 5;

/// The known findings of a profile.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProfileBaseline {
    generator: String,
    /// The format of the file.
    known_findings: u32,
    /// The campaign that found them.
    pub campaign: Extent,
    /// The findings.
    pub findings: Vec<Known>,
}

/// How much a campaign has searched.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Extent {
    /// The profile's name.
    pub profile: String,
    /// A hash that is equal for campaigns whose runs are drawn alike.
    pub draws: String,
    /// Number of runs.
    pub runs: u64,
    /// Number of those that depend on their seed alone.
    pub unguided_runs: u64,
}

/// A known finding.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Known {
    /// Its name in reports. People may change it, for example to add the address of an issue.
    pub name: String,
    /// The ways in which it shows.
    pub symptoms: Vec<Symptom>,
    /// The conditions that it needs.
    pub needs: Conditions,
    /// Number of runs that had it.
    pub runs: u64,
    /// Number of those that depend on their seed alone.
    pub unguided_runs: u64,
}

/// What a campaign says about a known finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum KnownStatus {
    /// Some runs had it, and are excused.
    Seen,
    /// Far more runs had it than before, so they are not excused.
    Surged,
    /// No run had it, but it is too rare to tell anything from that.
    NotSeen,
    /// No run had it, although several should have.
    Gone,
}

impl Extent {
    /// That of a campaign without runs, for the profile with this name and text.
    pub fn new(profile: &str, text: &str) -> Self {
        // Comments and line endings draw nothing.
        let lines = text.lines().map(str::trim).filter(|line| !line.starts_with("//"));
        let hash = content(format!("{DRAW_REVISION} {}", String::from_iter(lines)).as_bytes());
        Self { profile: profile.to_owned(), draws: format!("{hash:016x}"), runs: 0, unguided_runs: 0 }
    }

    /// Counts a run.
    pub fn add(&mut self, is_guided: bool) {
        self.runs += 1;
        self.unguided_runs += u64::from(!is_guided);
    }
}

impl ProfileBaseline {
    /// The findings of a campaign: those of its own baseline that are not gone, and its new `causes`.
    pub fn of(campaign: &Extent, failures: &Failures, causes: &[Cause]) -> Self {
        let counted = |known: Known, runs: Option<&FailedRuns>| Known {
            runs: runs.map_or(0, |runs| runs.count),
            unguided_runs: runs.map_or(0, |runs| runs.unguided),
            ..known
        };
        let kept = failures.standings(campaign).into_iter().filter(|it| it.standing != KnownStatus::Gone);
        let kept = kept.map(|it| counted(it.known.clone(), it.runs));
        let new = causes.iter().map(|cause| {
            let (name, symptoms) = (cause.signature().to_string(), cause.symptoms.clone());
            let known = Known { name, symptoms, needs: cause.needs.clone(), runs: 0, unguided_runs: 0 };
            counted(known, Some(&cause.runs))
        });
        let findings = kept.chain(new).collect();
        Self { generator: BASELINE_MARK.into(), known_findings: FORMAT, campaign: campaign.clone(), findings }
    }

    /// Whether a text is meant as such a file, even if it is damaged.
    pub fn is_meant_by(text: &str) -> bool {
        text.contains(BASELINE_MARK) && text.contains(r#""known_findings""#)
    }

    /// Reads a file.
    ///
    /// # Errors
    /// Why it is no baseline of a profile, as the end of a sentence.
    pub fn parse(text: &str) -> Result<Self, String> {
        #[derive(Deserialize)]
        struct Head {
            known_findings: Option<u32>,
        }
        let text = &without_comma_before_bracket(text);
        match serde_json::from_str(text) {
            Ok(Head { known_findings: Some(FORMAT) }) => {
                serde_json::from_str(text).map_err(|it| it.to_string())
            }
            Ok(Head { known_findings: Some(format) }) => {
                Err(format!("it has format {format}, but this version of Squall reads format {FORMAT}"))
            }
            Ok(_) => Err("it does not list the known findings of a profile".into()),
            Err(error) => Err(format!("it is no valid JSON: {error}")),
        }
    }

    /// The file, with one line for each finding.
    pub fn text(&self) -> String {
        let lines: Vec<String> = self.findings.iter().map(|known| format!("\n    {}", json(known))).collect();
        format!(
            "{{\n  \"generator\": {},\n  \"known_findings\": {FORMAT},\n  \"campaign\": {},\n  \"findings\": [{}\n  ]\n}}\n",
            json(&self.generator),
            json(&self.campaign),
            lines.join(",")
        )
    }

    /// The place of the finding that explains a failure. Of several it is the one that needs most.
    pub(super) fn place_of(&self, clue: &Clue) -> Option<usize> {
        let explains =
            |known: &Known| known.symptoms.contains(&clue.symptom) && known.needs.are_among(&clue.has);
        let places = (0..self.findings.len()).filter(|place| explains(&self.findings[*place]));
        places.min_by_key(|place| Reverse(self.findings[*place].needs.len()))
    }

    /// Whether a campaign's runs are drawn like those of the baseline, so that frequencies can be compared.
    pub fn is_drawn_like(&self, campaign: &Extent) -> bool {
        self.campaign.draws == campaign.draws
    }

    /// What it means that a campaign had these numbers of all runs, and of unguided ones, with a finding.
    fn standing(&self, known: &Known, (runs, unguided): (u64, u64), campaign: &Extent) -> KnownStatus {
        let then = Interval::of_rate(
            known.unguided_runs.min(self.campaign.unguided_runs),
            self.campaign.unguided_runs,
            DEVIATIONS,
        );
        let now = Interval::of_rate(unguided, campaign.unguided_runs, DEVIATIONS);
        let expected = known.runs.saturating_mul(campaign.runs) / self.campaign.runs.max(1);

        let is_comparable = self.is_drawn_like(campaign);
        match runs {
            0 if is_comparable && expected >= EXPECTED_IF_GONE => KnownStatus::Gone,
            0 => KnownStatus::NotSeen,
            _ if is_comparable && unguided > 2 && now.low > SURGE * then.high => KnownStatus::Surged,
            _ => KnownStatus::Seen,
        }
    }
}

/// Whoever deletes the line of the last finding leaves a comma behind the one before.
fn without_comma_before_bracket(text: &str) -> String {
    let mut lines = Vec::from_iter(text.lines());
    if let Some(bracket) = lines.iter().rposition(|line| line.trim() == "]")
        && let Some(last) = lines[..bracket].iter_mut().rfind(|line| !line.trim().is_empty())
    {
        *last = last.trim_end().trim_end_matches(',');
    }
    lines.join("\n")
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("names and numbers can be written")
}

/// A known finding in a later campaign.
#[derive(Clone, Debug)]
pub struct Revisited<'a> {
    /// The finding.
    pub known: &'a Known,
    /// Its runs in that campaign.
    pub runs: Option<&'a FailedRuns>,
    /// What they mean.
    pub standing: KnownStatus,
    /// Number of runs of the baseline's campaign.
    of_runs: u64,
}

impl Failures {
    /// What this campaign says about each finding of its baseline.
    pub fn standings(&self, campaign: &Extent) -> Vec<Revisited<'_>> {
        let Some(baseline) = self.baseline() else { return Vec::new() };
        let revisited = |(place, known)| {
            let runs = self.runs_of_known(place);
            let numbers = runs.map_or((0, 0), |runs| (runs.count, runs.unguided));
            let standing = baseline.standing(known, numbers, campaign);
            Revisited { known, runs, standing, of_runs: baseline.campaign.runs }
        };
        baseline.findings.iter().enumerate().map(revisited).collect()
    }
}

impl Revisited<'_> {
    /// The finding's name with its needs.
    pub fn name(&self) -> String {
        format!("{}{}", self.known.name, self.known.needs.as_addition())
    }

    /// The finding and its standing, in one line.
    pub fn sentence(&self) -> String {
        let runs = counted(self.runs.map_or(0, |runs| runs.count), "run");
        let before = format!("{} of {}", count(self.known.runs), counted(self.of_runs, "run"));
        let standing = match self.standing {
            KnownStatus::Seen => format!("failed in {runs}"),
            KnownStatus::Surged => {
                format!("failed in {runs}, far more often than before ({before}), so it is new")
            }
            KnownStatus::NotSeen => format!("not seen, which may be chance (before: {before})"),
            KnownStatus::Gone => format!("no longer reproduces (before: {before})"),
        };
        format!("{}: {standing}", self.name())
    }

    /// The finding as a new cause, if it has surged.
    pub fn as_new(&self) -> Option<Cause> {
        let runs = self.runs.filter(|_| self.standing == KnownStatus::Surged)?.clone();
        let Known { symptoms, needs, .. } = self.known.clone();
        let has = needs.joined_with(&Conditions::from_iter([squall_fuzzer::FAULTS]));
        Some(Cause { symptoms, needs, has, runs })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cause::grouping::tests::clue;

    #[test]
    fn any_line_of_a_finding_can_be_deleted() {
        let known = |name: &str| Known {
            name: name.into(),
            symptoms: Vec::new(),
            needs: Conditions::default(),
            runs: 1,
            unguided_runs: 1,
        };
        let names = ["first", "second", "third"];
        let (generator, findings) = (BASELINE_MARK.into(), names.map(known).into());
        let text =
            ProfileBaseline { generator, known_findings: FORMAT, campaign: extent(9), findings }.text();
        for name in names {
            let others = Vec::from_iter(text.lines().filter(|line| !line.contains(name))).join("\r\n");
            assert_eq!(ProfileBaseline::parse(&others).map(|baseline| baseline.findings.len()), Ok(2));
        }
    }

    fn extent(runs: u64) -> Extent {
        Extent { runs, unguided_runs: runs, ..Extent::new("mine", "(format: 1)") }
    }

    /// A baseline of 2,000 runs, with findings in the notation of [`clue`] and their numbers of runs.
    fn baseline(findings: &[(&str, u64)]) -> ProfileBaseline {
        let known = |&(text, runs): &(&str, u64)| {
            let Clue { symptom, needs, .. } = clue(text);
            Known { name: text.into(), symptoms: vec![symptom], needs, runs, unguided_runs: runs }
        };
        let findings = findings.iter().map(known).collect();
        ProfileBaseline { findings, ..ProfileBaseline::of(&extent(2000), &Failures::default(), &[]) }
    }

    #[test]
    fn a_failure_is_known_only_with_the_symptom_and_the_needs_of_a_finding() {
        let baseline = baseline(&[("Stale: restarts!", 1), ("Stale: leases! restarts!", 1)]);
        let place = |text| baseline.place_of(&clue(text));
        assert_eq!(place("Stale: restarts snapshots"), Some(0));
        assert_eq!(place("Stale: leases restarts snapshots"), Some(1));
        assert_eq!(place("Stale: leases"), None);
        assert_eq!(place("Vote: restarts"), None);
    }

    #[test]
    fn only_a_great_change_of_frequency_counts() {
        let standing = |then: u64, now: u64, campaign: &Extent| {
            let baseline = baseline(&[("Stale:", then)]);
            baseline.standing(&baseline.findings[0], (now, now), campaign)
        };
        let tenth = extent(200);
        for (then, now, right) in [
            (1, 2, KnownStatus::Seen),
            (1, 10, KnownStatus::Surged),
            (100, 25, KnownStatus::Seen),
            (100, 50, KnownStatus::Surged),
            (40, 0, KnownStatus::NotSeen),
            (50, 0, KnownStatus::Gone),
        ] {
            assert_eq!(standing(then, now, &tenth), right, "{then}, then {now}");
        }

        let other = Extent { draws: "other".into(), ..tenth };
        assert_eq!(
            [standing(1, 100, &other), standing(500, 0, &other)],
            [KnownStatus::Seen, KnownStatus::NotSeen]
        );
    }

    #[test]
    fn a_file_is_read_as_it_was_written() {
        for baseline in [baseline(&[]), baseline(&[("Stale: leases!", 3), ("panic \"x\":", 1)])] {
            assert_eq!(ProfileBaseline::parse(&baseline.text()), Ok(baseline.clone()));
            assert_eq!(baseline.text().lines().count(), 7 + baseline.findings.len());
        }

        let first_format = r#"{"generator": "squall fuzz --save-baseline", "known_findings": 1,
            "campaign": {"profile": "mine", "draws": "ba", "runs": 9, "unguided_runs": 3},
            "findings": [{"name": "x", "symptoms": [{"step": "Stale"}], "needs": ["leases"], "runs": 2, "unguided_runs": 1}]}"#;
        assert_eq!(
            ProfileBaseline::parse(first_format).map(|it| it.place_of(&clue("Stale: leases"))),
            Ok(Some(0))
        );
        assert!(ProfileBaseline::parse("{\"known_findings\": 2}").is_err_and(|why| why.contains("format 2")));
    }
}

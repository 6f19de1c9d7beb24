//! What a change of settings gained and lost, row by row. That is `squall diff` for two tables.

use super::text::time;
use crate::experiment::{Pairs, Ruling, Values, Wish};
use crate::render::page::{BAD, FAINT, GOOD, Grid, ODD, Page};
use serde::{Deserialize, Serialize};
use squall_fuzzer::survival::{Course, Recovery, Row, is_about_layout};
use squall_judges::report::RunVerdict;

/// A typical outage that changes by less than this share is shown only if the change is clear.
const NOTABLE: f64 = 0.25;

/// The part of a table's JSON that is compared.
#[derive(Deserialize)]
pub(crate) struct Saved {
    goal: Vec<String>,
    long_fault_ns: u64,
    failure_modes: Vec<Row>,
}

/// The changes between two tables.
#[derive(Serialize)]
pub(crate) struct Difference {
    pub(crate) regressed: bool,
    /// The rows of the old table that the new one lacks.
    pub(crate) missing: Vec<String>,
    /// If the goals differ, it is no change that a row now meets or misses its goal.
    goal_changed: bool,
    changes: Vec<Change>,
}

#[derive(Serialize)]
struct Change {
    /// None if the old table lacks this row.
    old: Option<Row>,
    new: Row,
    ruling: Ruling,
    regressed: bool,
}

impl Saved {
    /// Whether version 0.1.11 made its runs.
    fn is_older(&self) -> bool {
        self.failure_modes.iter().all(|row| row.impact.is_none())
    }

    /// Reads a table; `Ok(None)` if the text is anything else.
    pub(crate) fn parse(text: &str) -> Result<Option<Self>, String> {
        #[derive(Deserialize)]
        struct Head {
            failure_modes: Option<serde::de::IgnoredAny>,
        }
        if !serde_json::from_str(text).is_ok_and(|head: Head| head.failure_modes.is_some()) {
            return Ok(None);
        }
        serde_json::from_str(text)
            .map_err(|error| format!("this table is damaged: {error}\nhelp: repeat `squall fuzz`"))
    }
}

impl Difference {
    /// `tolerated` is the share by which an outage may grow.
    pub(crate) fn new(old: &Saved, new: &Saved, tolerated: f64) -> Self {
        let find =
            |table: &Saved, name: &str| table.failure_modes.iter().find(|row| row.name == name).cloned();
        let goal_changed = old.goal != new.goal;
        let mut changes = Vec::new();
        for row in &new.failure_modes {
            let before = find(old, &row.name);

            // An outage that ends only with its fault is as long as that fault was drawn.
            let is_comparable = old.long_fault_ns == new.long_fault_ns || row.recovery <= Recovery::ByItself;
            let values = before.as_ref().filter(|_| is_comparable).and_then(|before| {
                let pairs = Pairs::new(&before.outages_ns, &row.outages_ns);
                Values::new(&pairs, Wish::Less, new.failure_modes.len(), Some(pairs.means()[0] * tolerated))
            });

            // An older version did not test every mode, so a row that it lacks may always have been weak.
            let is_new_mode = before.is_none()
                && old.is_older()
                && !new.is_older()
                && row.verdict <= RunVerdict::Expectation;
            let (ruling, regressed) =
                match gravity(Some(row), goal_changed).cmp(&gravity(before.as_ref(), goal_changed)) {
                    _ if is_new_mode => (Ruling::NoneShown, false),
                    std::cmp::Ordering::Less => (Ruling::Better, false),
                    std::cmp::Ordering::Greater => (Ruling::Worse, true),
                    std::cmp::Ordering::Equal => {
                        values.map_or((Ruling::NoneShown, false), |values| (values.ruling, values.regressed))
                    }
                };
            let (ruling, regressed) =
                match before.as_ref().and_then(|before| before.impact.as_ref()).zip(row.impact.as_ref()) {
                    // The outages of all clients together don't show that a group has lost its service.
                    Some((old, new)) if old.course <= Course::ByItself && new.course >= Course::Down => {
                        (Ruling::Worse, true)
                    }
                    Some((old, new)) if ruling == Ruling::Better && new.course > old.course => {
                        (Ruling::NoneShown, false)
                    }
                    _ => (ruling, regressed),
                };
            let regressed = regressed && !row.only_informs();
            changes.push(Change { old: before, new: row.clone(), ruling, regressed });
        }
        changes.sort_by_key(|change| (change.ruling != Ruling::Worse, change.ruling != Ruling::Better));

        let names = old.failure_modes.iter().map(|row| row.name.clone());
        let missing = names.filter(|name| find(new, name).is_none() && !is_about_layout(name)).collect();
        Self { regressed: changes.iter().any(|change| change.regressed), missing, goal_changed, changes }
    }

    pub(crate) fn outcome(&self) -> &'static str {
        if self.regressed {
            "regression"
        } else if !self.missing.is_empty() {
            "no regression in the rows that both tables have"
        } else if self.has_too_few() {
            "no regression in the verdicts; too few seeds to judge the outages"
        } else {
            "no regression"
        }
    }

    fn has_too_few(&self) -> bool {
        self.changes.iter().any(|change| change.ruling == Ruling::TooFew && change.is_notable())
    }

    pub(crate) fn fill(&self, page: &mut Page<'_>, most: usize) {
        let cell = |row: &Row| {
            let result = if row.is_weak() { "fails" } else { "passes" };
            format!("{result}, {}\n{}", time(row.shown().typical_outage_ns), row.shown().course.words())
        };
        let mut grid = Grid::with_head(["failure", "old", "new", "change"]);
        let shown: Vec<&Change> = self.changes.iter().filter(|change| change.is_notable()).collect();
        for Change { old, new, ruling, regressed } in shown.iter().take(most) {
            let (word, style) = match ruling {
                _ if *regressed => ("regression", BAD),
                Ruling::Worse => ("worse", ODD),
                Ruling::Better => ("better", GOOD),
                _ if old.is_none() => ("new", FAINT),
                Ruling::TooFew => ("too few seeds", FAINT),
                _ => ("no clear change", FAINT),
            };
            let cells = vec![
                new.name.clone(),
                old.as_ref().map_or("not tested".into(), cell),
                cell(new),
                word.into(),
            ];
            grid.push_styled(cells, [(3, style)]);
        }
        if !shown.is_empty() {
            page.grid(grid);
        }
        page.more(shown.len(), most, "row");

        let same = self.changes.len() - shown.len();
        page.paragraph(&format!("Times are typical outages. Rows with little or no change: {same}."), FAINT);
        if self.has_too_few() {
            page.paragraph("To compare outages, make both tables with `--seeds 0..1000`.", ODD);
        }
        if self.goal_changed {
            page.paragraph("The goals differ, so only safety, recovery and outages are compared.", ODD);
        }
        if !self.missing.is_empty() {
            page.paragraph(&format!("Only in the old table: {}.", self.missing.join(", ")), ODD);
        }
    }
}

impl Change {
    fn is_notable(&self) -> bool {
        let differs = |old: &Row| {
            old.typical_outage_ns.abs_diff(self.new.typical_outage_ns) as f64
                > old.typical_outage_ns as f64 * NOTABLE
                || old.is_degraded() != self.new.is_degraded()
        };
        matches!(self.ruling, Ruling::Better | Ruling::Worse) || self.old.as_ref().is_none_or(differs)
    }
}

/// How bad a row is, apart from the length of its outages. One that was not tested counts as harmless.
fn gravity(row: Option<&Row>, ignores_goal: bool) -> (Option<RunVerdict>, Recovery) {
    let verdict = row.filter(|row| row.is_weak()).map(|row| row.verdict);
    let verdict = verdict.filter(|verdict| !ignores_goal || *verdict != RunVerdict::Expectation);
    (verdict, row.map_or(Recovery::ByItself, |row| row.recovery.max(Recovery::ByItself)))
}

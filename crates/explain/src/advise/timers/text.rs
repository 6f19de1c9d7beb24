//! The [`Advice`] for a scenario as text, Markdown and HTML. All three are made from one [`Page`].
//!
//! The page has two parts. The *recommendation* is for the scenario with all its faults; `--calm` leaves it
//! out. The other part compares settings of the timers without those faults. An [`OfSetting`] has the results
//! of one setting, and the *front* is the settings that no other beats in both costs: the time without a
//! leader after a crash, and needless leader changes.

use super::advice::{Advice, AsItStands, OfSetting, Versus};
use super::picture::picture;
use crate::advise::cost::HURRIED;
use crate::remedy::Setting;
use crate::remedy::timers::costs::rate;
use crate::remedy::timers::stalls;
use anstyle::Style;
use squall_core::statistics::{FEWEST, Interval};
use squall_judges::format::{count, counted, short};
use squall_render::page::{Block, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, TITLE, WIDE, blocks};
use squall_render::times::{short_mean, short_ns};
use squall_render::{html, markdown};

const FRONT_HEADING: &str = "Best trade-offs";

/// The head of a table of settings.
const COLUMNS: [&str; 8] =
    ["heartbeat", "timeout", "no leader", "95 %", "needless/h", "95 %", "seeds", "marks"];

/// The columns that are aligned as numbers.
const NUMBER_COLUMNS: [usize; 4] = [0, 2, 4, 6];

const RATE_COLUMN: usize = 4;
const RATE_INTERVAL_COLUMN: usize = 5;
const SEEDS_COLUMN: usize = 6;
const MARKS_COLUMN: usize = 7;

/// Explains the columns and marks of the tables.
const LEGEND: [&str; 2] = [
    "no leader: mean time from the crash to a new leader. needless/h: leader changes in an hour without \
     faults. seeds: number of crashes. A setting gets no more trials once it is beaten, so it may have had \
     as few as two without faults.",
    "front: no other setting is better in one respect and as good in the other; off: one is. present: the \
     scenario's own. advised: significantly better, also in the whole scenario. ruled out: better after a \
     crash, but worse in the whole scenario. rule: follows the thesis. never: trials without a new leader.",
];

const NO_STALLS: &str = "This is for machines that never pause and never wait long for a disk. Real ones do: \
                         deploy only what `squall advise` says by default.";

impl Advice {
    /// The advice as text, for the scenario in this file. With `all` it shows every setting, not only the
    /// front.
    pub fn render(&self, file: &str, all: bool, form: &Form<'_>) -> String {
        let mut page = Page::new(form);
        page.title(&self.scenario, file);
        self.fill(&mut page, all);
        page.text
    }

    /// The advice as Markdown, with every setting.
    pub fn markdown(&self, file: &str) -> String {
        markdown::page_of(&self.title(file), &self.blocks())
    }

    /// The advice as a self-contained HTML page, with a chart and every setting.
    pub fn html(&self, file: &str) -> String {
        // The chart stands just above the section about the front.
        let blocks = self.blocks();
        let is_front_heading =
            |block: &Block| matches!(block, Block::Heading(text, _) if text == FRONT_HEADING);
        let (above_chart, below_chart) =
            blocks.split_at(blocks.iter().position(is_front_heading).unwrap_or(0));

        let title = self.title(file);
        let body = maud::html! {
            h1 { (title) }
            (html::blocks(above_chart))
            (picture(self))
            (html::blocks(below_chart))
        };
        html::page(&title, &body)
    }

    fn title(&self, file: &str) -> String {
        format!("Timers for {}, {file}", self.scenario)
    }

    /// The whole page as headings, paragraphs and tables, from which Markdown and HTML are made.
    fn blocks(&self) -> Vec<Block> {
        blocks(NO_KINDS, |page| self.fill(page, true))
    }

    /// Adds the advice to a page. Unless the page `shows_all`, it gets only the most important part.
    fn fill(&self, page: &mut Page<'_>, shows_all: bool) {
        // The recommendation is what most users need, so the timers follow it only on request.
        if let Some(recommendation) = &self.recommendation {
            recommendation.fill(page, self);
            if self.is_hurried {
                page.paragraph(HURRIED, FAINT);
            }
            if !shows_all {
                return;
            }
            page.heading("Timers", "without the scenario's faults");
        }

        page.paragraph(&self.about_trials(), Style::new());
        if self.is_table_hurried && !self.is_hurried {
            page.paragraph(HURRIED, FAINT);
        }
        self.add_front(page);
        if let Some(assessment) = self.assessment.as_ref().filter(|_| self.recommendation.is_none()) {
            assessment.fill("", page);
        }
        if shows_all {
            page.heading("All settings", "");
            let settings: Vec<&OfSetting> = self.settings.iter().collect();
            self.add_table(page, &settings);
        }

        // The notes for the tables come last.
        for why in &self.left_out {
            page.paragraph(&format!("left out: {why}"), ODD);
        }
        for line in LEGEND {
            page.paragraph(line, FAINT);
        }
        if self.settings.iter().any(|results| results.without_interval.is_none()) {
            page.paragraph(&format!("–: the interval of a mean needs {FEWEST} seeds."), FAINT);
        }
    }

    /// Adds the section with the best settings, and says what follows from them.
    fn add_front(&self, page: &mut Page<'_>) {
        let mut shown = self.front();
        let all = counted(self.settings.len() as u64, "setting");
        page.heading(FRONT_HEADING, &format!("{} of {all}", shown.len()));

        // The text below speaks of these three, so the table has them even if they are off the front.
        for special in [self.advised(), self.present(), self.by_rule()].into_iter().flatten() {
            if shown.iter().all(|results| results.setting != special.setting) {
                shown.push(special);
            }
        }
        self.add_table(page, &shown);

        // A recommendation for the whole scenario replaces the verdict on the timers alone.
        if self.recommendation.is_none()
            && let Some(present) = self.present()
        {
            self.add_verdict(page, present);
        }
        page.paragraph(&self.about_rule(), Style::new());
    }

    /// Adds whether to change the timers or to keep the `present` ones, with the evidence.
    fn add_verdict(&self, page: &mut Page<'_>, present: &OfSetting) {
        match self.advised() {
            None => page.paragraph(&self.advice_to_keep(present), GOOD),
            Some(advised) => {
                page.paragraph(&advice_to_change(advised, present), ODD);

                // These trials have no stalls, so they favour short timeouts.
                if advised.setting.least < present.setting.least {
                    page.paragraph(NO_STALLS, Style::new());
                }
            }
        }

        if let Some(as_it_stands) = self.as_it_stands {
            page.paragraph(&(self.about_rehearsal(as_it_stands) + &self.about_ruled_out()), Style::new());
        }

        if present.unfinished > 0 {
            let text = format!(
                "With the present setting no new leader was elected in {} of {}.",
                count(present.unfinished),
                counted(present.trials, "trial")
            );
            page.paragraph(&text, ODD);
        }
    }

    /// Adds a table with a row for each of these settings.
    fn add_table(&self, page: &mut Page<'_>, settings: &[&OfSetting]) {
        let mut grid = Grid::with_head(COLUMNS).numbers(NUMBER_COLUMNS);
        for results in settings {
            let row = vec![
                results.setting.heartbeat.to_string(),
                timeout(results.setting),
                short_mean(results.without_ns),
                range(results.without_interval, short_mean),
                rate(results.needless_per_hour),
                range(results.needless_interval, rate),
                count(results.trials),
                self.marks(results).join(", "),
            ];
            grid.push_styled(row, [(MARKS_COLUMN, style_of_marks(results))]);
        }

        // In a narrow terminal the interval stands in for the rate, and the seeds go.
        if page.form.width < WIDE {
            let head = &mut grid.rows[0];
            head[RATE_INTERVAL_COLUMN] = "needless/h, 95 %".into();
            grid = grid.without(&[RATE_COLUMN, SEEDS_COLUMN]);
        }
        page.grid(grid);
    }

    /// The words in the last column of a setting's row. [`LEGEND`] explains them.
    fn marks(&self, results: &OfSetting) -> Vec<String> {
        let mut marks: Vec<String> = vec![if results.on_front { "front" } else { "off" }.into()];
        if results.is_present {
            marks.push("present".into());
        }

        // With a recommendation for the whole scenario, that is the advice, and may have other timers.
        if results.is_advised && self.recommendation.is_none() {
            marks.push("advised".into());
        }
        if results.follows_rule {
            marks.push("rule".into());
        }
        if self.ruled_out.iter().any(|out| out.setting == results.setting) {
            marks.push("ruled out".into());
        }
        if results.unfinished > 0 {
            marks.push(format!("{} never", count(results.unfinished)));
        }
        marks
    }

    /// Says which stalls were assumed of the machines, and what follows from that.
    pub(super) fn about_stalls(&self) -> String {
        if self.stalls_per_day == 0.0 {
            return NO_STALLS.into();
        }
        format!(
            "{} Shorter timeouts fail over faster, but are tried only if these stalls then cause at most one \
             needless election a day. Give your own number with --stalls. For a real etcd, Consul or TiKV \
             write `like` in `cluster`.",
            stalls::assumption_in_words(self.stalls_per_day)
        )
    }

    /// Says how many settings were tried, with how many seeds, and in which trials.
    fn about_trials(&self) -> String {
        let settings = self.settings.len() as u64;
        let with_all_trials = self.whole();
        let seeds = if with_all_trials < settings {
            let fewest = self.settings.iter().map(|results| results.trials).min().unwrap_or(0);
            format!(
                "with {} each, the {} promising ones with {}",
                counted(fewest, "seed"),
                count(with_all_trials),
                count(self.trials)
            )
        } else {
            format!("with {} each", counted(self.trials, "seed"))
        };

        format!(
            "{} were tried {seeds}: once with a crash of the leader, waiting at most {} for a new one, and \
             once for {} without faults. The mean one-way latency between voters is {}.",
            counted(settings, "setting"),
            short_ns(self.horizon),
            self.quiet,
            short(self.one_way)
        )
    }

    /// Says why the present setting should stay, and what it costs.
    fn advice_to_keep(&self, present: &OfSetting) -> String {
        let standing = if present.on_front { "one of the best" } else { "not one of the best" };
        let others = if self.ruled_out.is_empty() {
            "no other is significantly better"
        } else {
            "those that are better after a crash fail in the whole scenario"
        };
        format!(
            "Keep the present setting: it is {standing}, and {others}. A crash costs {} without a leader; \
             there are {}.",
            short_mean(present.without_ns),
            needless_changes(present)
        )
    }

    /// Says how many runs of the whole scenario fail with the present setting, and with the advised one.
    fn about_rehearsal(&self, as_it_stands: AsItStands) -> String {
        let runs = counted(as_it_stands.runs, "run");

        // A setting is advised only if no run fails with it.
        let has_advice = self.advised().is_some();
        if as_it_stands.failed == 0 {
            let advised = if has_advice { ", and with the recommended one" } else { "" };
            format!("In the whole scenario all {runs} pass with the present setting{advised}.")
        } else {
            let failed = count(as_it_stands.failed);
            let advised = if has_advice { ", and none with the recommended one" } else { "" };
            format!("In the whole scenario {failed} of {runs} fail with the present setting{advised}.")
        }
    }

    /// A sentence, with a space before it, on the settings that are ruled out; empty if there are none.
    fn about_ruled_out(&self) -> String {
        let Some(example) = self.ruled_out.first() else { return String::new() };
        let are = if self.ruled_out.len() == 1 { "is" } else { "are" };
        format!(
            " {} that would be better after a crash {are} worse there, such as a heartbeat of {} and \
             timeouts of {}: {}.",
            counted(self.ruled_out.len() as u64, "setting"),
            example.setting.heartbeat,
            timeout(example.setting),
            example.why
        )
    }

    /// States the rule of the Raft thesis for election timeouts, and how it does in this scenario.
    fn about_rule(&self) -> String {
        let (least, most) = self.rule;
        let outcome = self.by_rule().map_or(String::new(), |best| self.outcome_of_rule(best));
        format!(
            "The Raft thesis (section 9) recommends a minimum election timeout of 10 to 20 times the one-way \
             latency, here {} to {}{outcome}.",
            short(least),
            short(most)
        )
    }

    /// The end of the sentence about the rule: how the `best` setting that follows the rule compares.
    fn outcome_of_rule(&self, best: &OfSetting) -> String {
        let timeouts = timeout(best.setting);
        if best.on_front {
            return format!("; timeouts of {timeouts} are among the best");
        }

        let mut text = format!(
            "; the best of these, {timeouts}, costs {} without a leader",
            short_mean(best.without_ns)
        );
        if let Some(better) = self.better_than(best) {
            text += &format!(", against {} with a better setting", short_mean(better.without_ns));
        }
        text
    }
}

/// Makes the present and the advised setting stand out most, and then those on the front.
const fn style_of_marks(results: &OfSetting) -> Style {
    if results.is_advised || results.is_present {
        ODD
    } else if results.on_front {
        TITLE
    } else {
        FAINT
    }
}

/// Recommends the `advised` setting, and compares both its costs with those of the `present` one.
fn advice_to_change(advised: &OfSetting, present: &OfSetting) -> String {
    format!(
        "Recommended: a heartbeat of {} and timeouts of {}. Compared with the present setting: {}. There are \
         {}; with the present setting {}. Of settings that tie this is the closest to yours.",
        advised.setting.heartbeat,
        timeout(advised.setting),
        advised.versus_present.map_or(String::new(), difference_in_time),
        needless_changes(advised),
        needless_rate(present)
    )
}

/// A difference in the time without a leader, with its interval if it has one.
fn difference_in_time(versus: Versus) -> String {
    let mut text = format!("{} without a leader", signed(versus.mean_ns));
    if let Some(interval) = versus.interval {
        text += &format!(" (95 %: {} to {}, seed by seed)", signed(interval.low), signed(interval.high));
    }
    text
}

/// A setting's needless leader changes in words, and how sure that number is.
fn needless_changes(results: &OfSetting) -> String {
    let how_sure = if results.needless_interval.is_some() { "95 %" } else { "too few seeds for an interval" };
    format!("{} needless leader changes in an hour ({how_sure})", needless_rate(results))
}

/// A setting's needless leader changes in an hour: the upper end of the interval, or else the mean.
fn needless_rate(results: &OfSetting) -> String {
    match results.needless_interval {
        Some(interval) => format!("at most {}", rate(interval.high)),
        None => format!("about {}", rate(results.needless_per_hour)),
    }
}

/// The range of a setting's election timeouts, such as `150ms-300ms`.
pub(crate) fn timeout(setting: Setting) -> String {
    format!("{}-{}", setting.least, setting.most)
}

/// A difference of times, given in nanoseconds, with its sign.
fn signed(nanos: f64) -> String {
    let sign = if nanos < 0.0 { "-" } else { "+" };
    format!("{sign}{}", short_mean(nanos.abs()))
}

/// Both ends of an interval, each written by `format`; a dash if there is no interval.
fn range(interval: Option<Interval>, format: fn(f64) -> String) -> String {
    match interval {
        Some(Interval { low, high }) => format!("{}-{}", format(low), format(high)),
        None => "–".into(),
    }
}

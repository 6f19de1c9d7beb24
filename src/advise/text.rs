//! The advice as text, Markdown and HTML.

use super::advice::{Advice, AsItStands, OfSetting, Versus};
use super::grid::Setting;
use super::picture::picture;
use super::stalls;
use crate::render::page::{Block, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, TITLE, WIDE, blocks};
use crate::render::times::{short_mean, short_ns};
use crate::render::{html, markdown};
use anstyle::Style;
use squall_core::statistics::{FEWEST, Interval};
use squall_judges::report::format::{count, counted, short};

const FRONT: &str = "Best trade-offs";

impl Advice {
    /// The advice as text, for the scenario in this file. With `all` it shows every setting, not only the
    /// front.
    pub fn render(&self, file: &str, all: bool, form: &Form<'_>) -> String {
        let mut page = Page::new(form);
        page.title(&self.scenario, file);
        page.advice(self, all);
        page.text
    }

    /// The advice as Markdown, with every setting.
    pub fn markdown(&self, file: &str) -> String {
        markdown::page_of(&self.title(file), &self.blocks())
    }

    /// The advice as a self-contained HTML page, with a chart and every setting.
    pub fn html(&self, file: &str) -> String {
        let blocks = self.blocks();
        let front =
            blocks.iter().position(|block| matches!(block, Block::Heading(title, _) if title == FRONT));
        let (title, (before, behind)) = (self.title(file), blocks.split_at(front.unwrap_or(0)));
        html::page(
            &title,
            &maud::html! { h1 { (title) } (html::blocks(before)) (picture(self)) (html::blocks(behind)) },
        )
    }

    fn title(&self, file: &str) -> String {
        format!("Timers for {}, {file}", self.scenario)
    }

    fn blocks(&self) -> Vec<Block> {
        blocks(NO_KINDS, |page| page.advice(self, true))
    }
}

impl Page<'_> {
    fn advice(&mut self, advice: &Advice, all: bool) {
        if let Some(recommendation) = &advice.recommendation {
            self.recommendation(recommendation);
            self.paragraph(&stalls_text(advice), Style::new());
            if !all {
                return;
            }
            self.heading("Timers", "without the scenario's faults");
        }
        let (settings, whole) = (advice.settings.len() as u64, advice.whole());
        let first = advice.settings.iter().map(|it| it.trials).min().unwrap_or(0);
        let trials = if whole < settings {
            let (whole, most) = (count(whole), count(advice.trials));
            format!("with {} each, the {whole} promising ones with {most}", counted(first, "seed"))
        } else {
            format!("with {} each", counted(advice.trials, "seed"))
        };
        let text = format!(
            "{} were tried {trials}: once with a crash of the leader, waiting at most {} for a new one, and once for {} without faults. The mean \
             one-way latency between voters is {}.",
            counted(settings, "setting"),
            short_ns(advice.horizon),
            advice.quiet,
            short(advice.one_way)
        );
        self.paragraph(&text, Style::new());
        self.front(advice);
        if all {
            self.heading("All settings", "");
            let settings: Vec<&OfSetting> = advice.settings.iter().collect();
            self.settings(&settings, advice);
        }
        for why in &advice.left_out {
            self.paragraph(&format!("left out: {why}"), ODD);
        }
        for line in LEGEND {
            self.paragraph(line, FAINT);
        }
        if advice.settings.iter().any(|it| it.without_interval.is_none()) {
            self.paragraph(&format!("–: the interval of a mean needs {FEWEST} seeds."), FAINT);
        }
    }

    fn front(&mut self, advice: &Advice) {
        let front = advice.front();
        self.heading(
            FRONT,
            &format!("{} of {}", front.len(), counted(advice.settings.len() as u64, "setting")),
        );
        let mut shown = front.clone();
        for more in [advice.advised(), advice.present(), advice.by_rule()].into_iter().flatten() {
            if !shown.iter().any(|it| it.setting == more.setting) {
                shown.push(more);
            }
        }
        self.settings(&shown, advice);
        if let Some(present) = advice.present().filter(|_| advice.recommendation.is_none()) {
            let style = if advice.advised().is_some() { ODD } else { GOOD };
            self.paragraph(&advised_text(advice, present), style);
            if advice.advised().is_some_and(|it| it.setting.least < present.setting.least) {
                self.paragraph(NO_STALLS, Style::new());
            }
            if let Some(text) = ruled_out_text(advice) {
                self.paragraph(&text, Style::new());
            }
            if present.unfinished > 0 {
                let (never, trials) = (count(present.unfinished), counted(present.trials, "trial"));
                self.paragraph(
                    &format!("With the present setting no new leader was elected in {never} of {trials}."),
                    ODD,
                );
            }
        }
        self.paragraph(&rule_text(advice), Style::new());
    }

    fn settings(&mut self, settings: &[&OfSetting], advice: &Advice) {
        let names = ["heartbeat", "timeout", "no leader", "95 %", "needless/h", "95 %", "seeds", "marks"];
        let mut grid = Grid::with_head(names).numbers([0, 2, 4, 6]);
        for it in settings {
            let style = match (it.is_advised || it.is_present, it.on_front) {
                (true, _) => ODD,
                (false, true) => TITLE,
                (false, false) => FAINT,
            };
            let row = vec![
                it.setting.heartbeat.to_string(),
                timeout(it.setting),
                short_mean(it.without_ns),
                range(it.without_interval, short_mean),
                rate(it.needless_per_hour),
                range(it.needless_interval, rate),
                count(it.trials),
                marks(it, advice).join(", "),
            ];
            grid.push_styled(row, [(7, style)]);
        }
        if self.form.width < WIDE {
            // The interval stands in for the rate, and the seeds go.
            grid.rows[0][5] = "needless/h, 95 %".into();
            grid = grid.without(&[4, 6]);
        }
        self.grid(grid);
    }
}

/// Explains the columns and marks of the tables.
const LEGEND: [&str; 2] = [
    "no leader: mean time from the crash to a new leader. needless/h: leader changes in an hour without faults. seeds: number of crashes. \
     A setting gets no more trials once it is beaten, so it may have had as few as two without faults.",
    "front: no other setting is better in one respect and as good in the other; off: one is. present: the scenario's own. advised: \
     significantly better, also in the whole scenario. ruled out: better after a crash, but worse in the whole scenario. rule: follows the \
     thesis. never: trials without a new leader.",
];

/// The marks of a setting.
fn marks(it: &OfSetting, advice: &Advice) -> Vec<String> {
    let flags = [
        (it.on_front, "front"),
        (!it.on_front, "off"),
        (it.is_present, "present"),
        (it.is_advised && advice.recommendation.is_none(), "advised"),
        (it.follows_rule, "rule"),
        (advice.ruled_out.iter().any(|out| out.setting == it.setting), "ruled out"),
    ];
    let mut marks: Vec<String> = flags.iter().filter(|(is, _)| *is).map(|(_, mark)| (*mark).into()).collect();
    marks.extend((it.unfinished > 0).then(|| format!("{} never", count(it.unfinished))));
    marks
}

const NO_STALLS: &str = "This is for machines that never pause and never wait long for a disk. Real ones do: deploy only what `squall advise` says by default.";

/// What was assumed of the machines, and what follows from it.
fn stalls_text(advice: &Advice) -> String {
    if advice.stalls_per_day == 0.0 {
        return NO_STALLS.into();
    }
    stalls::assumption_in_words(advice.stalls_per_day)
        + " Shorter timeouts fail over faster, but are tried only if these stalls then cause at most one needless election a day. Give \
           your own number with --stalls. For a real etcd, Consul or TiKV write `like` in `cluster`."
}

/// The recommendation.
fn advised_text(advice: &Advice, present: &OfSetting) -> String {
    let Some(better) = advice.advised() else {
        let place = if present.on_front { "one of the best" } else { "not one of the best" };
        let other = if advice.ruled_out.is_empty() {
            "no other is significantly better"
        } else {
            "those that are better after a crash fail in the whole scenario"
        };
        return format!(
            "Keep the present setting: it is {place}, and {other}. A crash costs {} without a leader; there are {}.",
            short_mean(present.without_ns),
            deposed(present)
        );
    };
    // Compares the better setting with the present one.
    let versus = better.versus_present.map_or(String::new(), |Versus { mean_ns, interval }| {
        let interval = interval.map_or(String::new(), |it| {
            format!(" (95 %: {} to {}, seed by seed)", signed(it.low), signed(it.high))
        });
        format!("{} without a leader{interval}", signed(mean_ns))
    });
    format!(
        "Recommended: a heartbeat of {} and timeouts of {}. Compared with the present setting: {versus}. There are {}; with the present \
         setting {}. Of settings that tie this is the closest to yours.",
        better.setting.heartbeat,
        timeout(better.setting),
        deposed(better),
        at_most(present)
    )
}

/// The results of the whole scenario.
fn ruled_out_text(advice: &Advice) -> Option<String> {
    let AsItStands { runs, failed } = advice.as_it_stands?;
    let runs = counted(runs, "run");
    let present = match failed {
        0 => format!("In the whole scenario all {runs} pass with the present setting"),
        _ => format!("In the whole scenario {} of {runs} fail with the present setting", count(failed)),
    };
    let advised = match (advice.advised(), failed) {
        (None, _) => "",
        (Some(_), 0) => ", and with the recommended one",
        (Some(_), _) => ", and none with the recommended one",
    };
    let ruled_out = advice.ruled_out.first().map_or(String::new(), |first| {
        let it = if advice.ruled_out.len() == 1 { "is" } else { "are" };
        format!(
            " {} that would be better after a crash {it} worse there, such as a heartbeat of {} and timeouts of {}: {}.",
            counted(advice.ruled_out.len() as u64, "setting"),
            first.setting.heartbeat,
            timeout(first.setting),
            first.why
        )
    });
    Some(format!("{present}{advised}.{ruled_out}"))
}

/// The number of needless leader changes.
fn deposed(it: &OfSetting) -> String {
    let how_sure = if it.needless_interval.is_some() { "95 %" } else { "too few seeds for an interval" };
    format!("{} needless leader changes in an hour ({how_sure})", at_most(it))
}

/// The upper end of the interval, or the mean if there is none.
fn at_most(it: &OfSetting) -> String {
    match it.needless_interval {
        Some(interval) => format!("at most {}", rate(interval.high)),
        None => format!("about {}", rate(it.needless_per_hour)),
    }
}

/// The thesis's rule, and how it does here.
fn rule_text(advice: &Advice) -> String {
    let (least, most) = advice.rule;
    let best = match advice.by_rule() {
        None => String::new(),
        Some(it) if it.on_front => format!("; timeouts of {} are among the best", timeout(it.setting)),
        Some(it) => {
            let better = advice.better_than(it).map_or(String::new(), |better| {
                format!(", against {} with a better setting", short_mean(better.without_ns))
            });
            let (timeout, without) = (timeout(it.setting), short_mean(it.without_ns));
            format!("; the best of these, {timeout}, costs {without} without a leader{better}")
        }
    };
    format!(
        "The Raft thesis (section 9) recommends a minimum election timeout of 10 to 20 times the one-way latency, here {} to {}{best}.",
        short(least),
        short(most)
    )
}

pub(super) fn timeout(setting: Setting) -> String {
    format!("{}-{}", setting.least, setting.most)
}

fn signed(value: f64) -> String {
    let sign = if value < 0.0 { "-" } else { "+" };
    format!("{sign}{}", short_mean(value.abs()))
}

fn range(interval: Option<Interval>, text: fn(f64) -> String) -> String {
    interval.map_or("–".into(), |it| format!("{}-{}", text(it.low), text(it.high)))
}

/// A rate per hour.
pub(super) fn rate(value: f64) -> String {
    match value {
        0.0 => "0".into(),
        small if small < 9.995 => format!("{small:.2}"),
        more => count(more.round() as u64),
    }
}

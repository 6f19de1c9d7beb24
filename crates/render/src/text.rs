//! The report as text.

mod breakers;
mod brief;
mod clients;
mod coverage;
mod effects;
mod expected;
mod faults;
pub(super) mod inboxes;
mod liveness;
mod outages;
mod process;

use super::figures;
pub use super::page::Form;
use super::page::{BAD, Block, FAINT, GOOD, Grid, ODD, Page, TITLE, blocks};
use crate::times::short_ns;
use anstyle::Style;
pub use brief::{brief, render_brief_among_others, render_brief_of_many};
pub use clients::unserved_group;
pub(super) use clients::{WITHOUT_SERVICE, group_name};
pub(crate) use effects::rows as effect_rows;
pub use expected::cold_start;
pub use liveness::not_judged;
pub use outages::{blamed_faults, failed_operations};
use squall_core::check::{Check, Verdict, Violation};
use squall_core::collections::SortedSet;
use squall_core::property::Property;
use squall_core::time::Time;
use squall_core::trace::{Digest, FaultSource, Record};
use squall_experiment::batch::idle_effects;
use squall_judges::format::{count, counted, folded, moment, rounded, short, wrap};
use squall_judges::{BelowLimit, DATA_SAFETY, Ending, Excuse, Limit, RunVerdict, with_other};
use squall_report::{Host, Report};

/// Maximum number of rows in the tables of faults and elections.
const SPANS: usize = 20;

/// The report with all tables. Its last lines are the command that repeats a failed run, the verdict and the
/// digest.
pub fn full(report: &Report, host: Option<&Host>, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    page.body(report, host);
    page.gap();
    page.notes(report);
    page.replay(report);
    page.liveness(report);
    page.verdict(report.verdict, report.digest);
    page.text
}

/// The last lines of the report.
pub fn render_end(report: &Report, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    page.verdict(report.verdict, report.digest);
    page.text
}

/// The last lines of the report, after its lost writes.
pub fn quiet(report: &Report, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    page.harm(report);
    page.text + &render_end(report, form)
}

/// The report of one run among others. Its last lines differ from those of the whole output.
pub fn full_among_others(report: &Report, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    page.body(report, None);
    page.gap();
    page.text += &format!("This run's verdict is {}, its digest {}.\n", report.verdict, report.digest);
    page.replay(report);
    page.text
}

/// The report as blocks, cut where Markdown and HTML put their own content.
pub(super) struct Parts {
    pub(super) harm: Vec<Block>,
    /// What follows the verdict.
    pub(super) outcome: Vec<Block>,
    pub(super) notes: Vec<Block>,
    pub(super) failures: Vec<Block>,
    /// Faults, outages, groups of clients and elections.
    pub(super) events: Vec<Block>,
    /// Figures, verdicts and coverage.
    pub(super) results: Vec<Block>,
    pub(super) tested: Vec<Block>,
}

pub(super) fn parts(report: &Report, kind: &dyn Fn(u8) -> String) -> Parts {
    Parts {
        harm: blocks(kind, |page| page.harm(report)),
        outcome: blocks(kind, |page| page.outcome_of(report)),
        notes: blocks(kind, |page| {
            page.notes(report);
            page.liveness(report);
        }),
        failures: blocks(kind, |page| {
            page.violations(report);
            page.missed(report);
        }),
        events: blocks(kind, |page| page.events(report)),
        results: blocks(kind, |page| {
            page.results(report);
            report.coverage.iter().for_each(|reached| page.coverage(reached));
        }),
        tested: blocks(kind, |page| page.tested_in(report, None)),
    }
}

impl Page<'_> {
    fn body(&mut self, report: &Report, host: Option<&Host>) {
        self.header(report, host);
        self.events(report);
        self.results(report);
        self.violations(report);
        report.coverage.iter().for_each(|reached| self.coverage(reached));
        self.missed(report);
    }

    fn events(&mut self, report: &Report) {
        self.faults(report);
        self.effects(report);
        self.outages(report);
        self.slow_periods(report);
        self.groups(report);
        self.elections(report);
    }

    fn results(&mut self, report: &Report) {
        self.heading("Liveness", "");
        self.grid(figures::table(report, self.room() - 35));
        self.inboxes(report);
        self.breakers(report);
        self.checks(report);
        self.expectations(report);
    }

    fn header(&mut self, report: &Report, host: Option<&Host>) {
        let title = self.styled(TITLE, &report.scenario);
        let file = report.file.as_ref().map_or(String::new(), |file| format!("{file}, "));
        let caveat = if unsafe_clause(report).is_some() { ", unsafe" } else { "" };
        let whence = format!("{file}seed {}{}{caveat}", report.seed, with_other(report.implementation));
        let fits = report.scenario.chars().count() + whence.chars().count() <= self.room();
        self.text += &format!("{title}{}{whence}\n", if fits { "  " } else { "\n  " });
        self.harm(report);
        let reason = report.reason().map_or(String::new(), |reason| format!(": {reason}"));
        let conclusion = format!("Conclusion: {}{reason}.", report.verdict);
        self.paragraph(&conclusion, verdict_style(report.verdict));
        self.outcome_of(report);
        if !report.about.is_empty() {
            self.gap();
            self.paragraph(&report.about, Style::new());
        }
        self.tested_in(report, host);
        report.replay().iter().for_each(|replay| self.copyable("repeat this run", replay));
    }

    /// What became of the clients, the safety rules and the goal.
    fn outcome_of(&mut self, report: &Report) {
        let clients = &report.clients;
        let service = match clients.outages {
            _ if report.service.invoked == 0 => {
                format!("No client asked. There was no leader for {}.", short(report.time_without_leader()))
            }
            0 => "Clients had no outage.".into(),
            1 => format!("Clients had no service for {}, in 1 outage.", short(clients.downtime)),
            outages => format!(
                "Clients had no service for {}, in {} outages of up to {}.",
                short(clients.downtime),
                count(outages),
                short(clients.longest_outage)
            ),
        };
        let operations =
            clients::availability_line(clients).map_or(String::new(), |line| format!(" {line}."));
        self.paragraph(&(service + &operations), Style::new());
        unserved_group(report).iter().for_each(|sentence| self.paragraph(sentence, Style::new()));

        let goal = brief::goal_line(report).map_or(String::new(), |line| format!(" Expectations: {line}."));
        self.paragraph(&format!("Safety: {}.{goal}", brief::safety_line(report)), Style::new());
    }

    fn tested_in(&mut self, report: &Report, host: Option<&Host>) {
        let mut time = format!(
            "{}: {}, {} delivered",
            rounded(Time::ZERO + report.simulated),
            counted(report.events, "event"),
            counted(report.counters.frames_delivered, "message")
        );
        if let Some(host) = host {
            let ratio = report.simulated.nanos() / host.wall_ns.max(1);
            let wall = short_ns(host.wall_ns);
            time += &format!("; {wall} on this machine, {} x real time", count(ratio));
        }
        let seed = ("seed", vec![report.seed.to_string()]);
        let parameters =
            Vec::from_iter(report.parameters.iter().map(|(name, text)| (*name, vec![text.clone()])));
        let settings = if report.tested.is_empty() { &parameters } else { &report.tested };
        self.tested("", settings, vec![seed, ("virtual time", vec![time])]);
        self.terms();
        self.legend(&["The digest is a hash of all events. It shows whether a repeat was exact."]);
    }

    fn checks(&mut self, report: &Report) {
        self.heading("Safety", "");
        let room = self.room() - 42;
        let mut grid = Grid::with_head(["property", "verdict", "examined", "what it requires"]).numbers([2]);
        for check in &report.checks {
            let (word, style) = word(check, report);
            let row =
                vec![check.name.into(), word.into(), count(examinations(check)), wrap(check.about, room)];
            grid.push_styled(row, [(1, style), (3, FAINT)]);
        }
        self.grid(grid);
        self.paragraph("examined: how often the rule was checked in this run.", FAINT);
        if report.checks.iter().any(|check| word(check, report).0 == "violated") {
            self.paragraph("violated: the scenario expects this, or a violation that led to it.", FAINT);
        }
        if report.checks.iter().any(|it| it.verdict == Verdict::Vacuous && report.is_observable(it)) {
            self.paragraph("vacuous: nothing in this run tested the rule.", FAINT);
        }
        if !report.checks.iter().all(|check| report.is_observable(check)) {
            self.paragraph(
                "not observable: the implementation hides state that the rule needs, or sets it aside.",
                FAINT,
            );
        }
        if report.checks.iter().any(|check| matches!(check.verdict, Verdict::Undecided(_))) {
            let text = "undecided: the search for a valid order took too long, or needs data that is no longer kept.";
            self.paragraph(text, FAINT);
        }
        let is_unbroken =
            |it: &Check| is_about_writes(it.name) && !matches!(it.verdict, Verdict::Violated(_));
        if let Some(lost) = report.lost_writes.filter(|_| report.checks.iter().any(is_unbroken)) {
            let text =
                "the rule looks at commits and at the disks that remain, not at what the last leader has";
            self.paragraph(&format!("acknowledged writes: {text}. All the same, {}.", lost.headline()), ODD);
        }
        for waiver in &report.waivers {
            let since = match waiver.since {
                Time::ZERO => String::new(),
                since => format!("from {} on ", moment(since)),
            };
            self.paragraph(&format!("waived: {since}{}, because {}.", waiver.what, waiver.why), FAINT);
        }
    }

    fn violations(&mut self, report: &Report) {
        for check in &report.checks {
            if let Verdict::Violated(violation) = &check.verdict {
                self.violation(check.name, violation, report.excuse(check));
            }
        }
        self.help_for_process(report);
        self.broke_off(report);
        let Some(evidence) = &report.evidence else { return };
        self.alert(TITLE, "The last records before the first broken rule", "; those marked > led to it");
        let (mut lines, mut text) = (Vec::new(), String::new());
        for record in &evidence.records {
            let led = evidence.chain.contains(&record.id);
            let line = format!("{} {}", if led { '>' } else { ' ' }, short_line(record, self.form.kind));
            let style = if led { Style::new() } else { FAINT };
            lines.push((led, line.trim_end().to_string()));
            for line in folded(line.trim_end(), self.form.width.max(80)) {
                text += &format!("{}\n", self.styled(style, &line));
            }
        }
        self.add_as(Block::Lines(lines), &text);
        self.legend(&[
            "#9 <- #8: record 9, which record 8 caused. woke: a timer of the node fired.",
            "write 3: the node's third write to its disk. life 2: after its first restart.",
        ]);
    }

    /// Why a run ended early, or differed when repeated.
    fn broke_off(&mut self, report: &Report) {
        if report.ending.limit().is_some() {
            self.stop_at_limit(report, "run");
        } else if let Some(why) = report.ending.failure() {
            let is_unsupported = matches!(report.ending, Ending::Unsupported(_));
            self.alert(BAD, if is_unsupported { "The run broke off" } else { "A node panicked" }, "");
            self.paragraph(why, Style::new());
        }
        if report.verdict == RunVerdict::Livelock {
            let why = report.reason().unwrap_or_default();
            self.alert(BAD, "Livelock", &format!("  {why}"));
        }
        if let Some(difference) = &report.nondeterminism {
            self.alert(BAD, "Nondeterminism", "  the same scenario and seed gave different records");
            let lines = difference.lines().map(|line| (false, line.to_string()));
            self.add_as(Block::Lines(lines.collect()), &format!("{difference}\n"));
        }
    }

    /// Why a run stopped at a limit, if it did, and what to try.
    pub fn stop_at_limit(&mut self, report: &Report, subcommand: &str) {
        let Ending::AtLimit(Limit { at, what, way_out }) = &report.ending else { return };
        self.alert(ODD, &format!("The run stopped at a limit at {}", moment(*at)), "");
        self.paragraph(&format!("{what}. The rest of the run is not tested."), ODD);

        // Only `run` can end early.
        let subcommand = if matches!(way_out, BelowLimit::Until(_)) { "run" } else { subcommand };
        let command = report.command(subcommand).map_or(String::new(), |command| command + " ");
        self.paragraph(
            "Look in that code for a loop without a pause, such as the retry of a failed call. No setting \
             ends such a loop. If there is none, try less work:",
            Style::new(),
        );
        let line = format!("  {command}{way_out}");
        self.add_as(Block::Lines(vec![(false, line.clone())]), &format!("{line}\n"));
    }

    fn violation(&mut self, name: &str, violation: &Violation, excuse: Option<Excuse>) {
        let (style, title) = match excuse {
            None => (BAD, format!("Violation of {name}")),
            Some(Excuse::Expected) => (ODD, format!("Expected violation of {name}")),
            Some(Excuse::Waived) => (ODD, format!("Waived violation of {name}")),
            Some(Excuse::Consequence) => (ODD, format!("Resulting violation of {name}")),
        };
        let more = match violation.count {
            1 => String::new(),
            // Each node shows the loss of an entry again, and reads have entries too.
            count if is_about_writes(name) => format!(" (seen in {} records)", self::count(count)),
            count => format!(" (the first of {})", self::count(count)),
        };
        self.alert(
            style,
            &title,
            &format!(" at {}, record {}{more}", rounded(violation.time), violation.record),
        );
        self.mistake(&violation.message, "", Style::new());
    }

    /// The message of a violation, whose sentence gets this `ending`. Its further lines are a picture of
    /// operations in time, which must not be wrapped.
    pub fn mistake(&mut self, message: &str, ending: &str, style: Style) {
        let Some((sentence, picture)) = message.split_once(":\noperation ") else {
            return self.paragraph(&format!("{message}{ending}"), style);
        };
        self.paragraph(&format!("{sentence}. Time runs from left to right:"), style);
        let lines = format!("operation {picture}");
        self.add(Block::Lines(lines.lines().map(|line| (false, format!("    {line}"))).collect()));
    }

    /// Notes on the verdict.
    fn notes(&mut self, report: &Report) {
        if report.cut && report.ending.limit().is_none() {
            let at = moment(Time::ZERO + report.simulated);
            self.note(&format!("stopped at {at}, so expectations were not judged"));
        }
        let is_failure =
            |check: &&Check| matches!(check.verdict, Verdict::Violated(_)) && report.excuse(check).is_none();
        self.qualify_verdict(
            report.verdict,
            report.checks.iter().filter(is_failure).map(|check| check.name).collect(),
        );
        report.mistakes.iter().for_each(|mistake| self.note(mistake));
        if let Some(lacking) = &report.lacking {
            self.note(&format!("too little happened for a verdict: {lacking}"));
        }
        if let Some(rival) = report.rivals.iter().max_by_key(|it| it.to.since(it.from)) {
            self.note(&format!(
                "split brain: {} also led, with a quorum, for {} from {} on; the figures of elections leave that out",
                rival.leader,
                short(rival.to.since(rival.from)),
                moment(rival.from)
            ));
        }
        let waivers = report.waived().filter_map(|check| report.waiver(check));
        for why in waivers.map(|waiver| waiver.why).collect::<SortedSet<_>>() {
            self.note(&format!("broken rules are waived, since Raft does not promise them once {why}"));
        }
        self.idle("", &idle_effects(report));

        // A storm that took effect may still have missed many of its turns.
        let is_idle =
            |name: &str| report.effects.iter().any(|effect| effect.name == name && !effect.took_effect);
        let of_storms = report.faults.iter().filter(|fault| matches!(fault.source, FaultSource::Storm(_)));
        let skipped: Vec<&str> = of_storms
            .filter(|fault| fault.from_ns.is_none() && !is_idle(&fault.name))
            .map(|fault| fault.name.as_str())
            .collect();
        if !skipped.is_empty() {
            let faults = counted(skipped.len() as u64, "fault");
            let storms = first_three(SortedSet::from_iter(skipped).into_iter());
            self.note(&format!("skipped {faults} of {storms}: there was no such target, or no leader"));
        }
    }

    /// Adds a note if the verdict is "safety violated", but none of the `broken` rules is a safety property.
    /// Scripts match the verdict itself, so its words can't change.
    pub fn qualify_verdict(&mut self, verdict: RunVerdict, mut broken: Vec<&str>) {
        broken.retain(|rule| *rule != Property::SoundImplementation.name());
        let has_property = Property::ALL.iter().any(|property| broken.contains(&property.name()));
        if verdict == RunVerdict::Safety && !has_property && !broken.is_empty() && broken != [DATA_SAFETY] {
            let (rules, are) = (broken.join("`, `"), if broken.len() == 1 { "is" } else { "are" });
            self.note(&format!(
                "`{rules}` {are} not among Raft's safety properties, but every broken rule gets the same \
                 verdict"
            ));
        }
    }

    fn note(&mut self, text: &str) {
        let lines = format!("note: {}\n", wrap(text, self.room() - 4).replace('\n', "\n      "));
        self.add_as(Block::Paragraph(format!("note: {text}"), Style::new()), &lines);
    }

    /// The command that repeats a failed run.
    fn replay(&mut self, report: &Report) {
        if let (true, Some(replay)) = (report.failed(), report.replay()) {
            self.text += &format!("replay: {replay}\n");
        }
    }

    /// The last two lines of all output.
    pub(super) fn verdict(&mut self, verdict: RunVerdict, digest: Digest) {
        let word = self.styled(verdict_style(verdict), &verdict.to_string());
        self.text += &format!("verdict: {word}\ndigest: {digest}\n");
    }
}

/// The end of a first line whose verdict does not show that a rule was broken; none if it does, or none was.
pub(crate) fn unsafe_clause(report: &Report) -> Option<String> {
    let broken = report.checks.iter().filter_map(|check| match &check.verdict {
        Verdict::Violated(violation) => Some((violation.record, check.name)),
        _ => None,
    });
    let (_, first) = broken.min().filter(|_| report.verdict != RunVerdict::Safety)?;
    let joint = if report.failed() { "and" } else { "but" };
    Some(format!(", {joint} unsafe: it broke the rule \"{first}\""))
}

/// How often a rule was checked. Checks of single steps are not counted unless they find a violation.
pub(super) fn examinations(check: &Check) -> u64 {
    check.examined().max(matches!(check.verdict, Verdict::Violated(_)).into())
}

/// Whether this is the name of the rule that no acknowledged write is lost.
fn is_about_writes(rule: &str) -> bool {
    rule == Property::AcknowledgedWrites.name()
}

/// A record without its hashes and its number of a call, which matter only in a trace.
fn short_line(record: &Record, kind: &dyn Fn(u8) -> String) -> String {
    let cause = record.cause.map_or(String::new(), |cause| format!("<- {cause}"));
    let (id, time, node) = (record.id.to_string(), record.time.to_string(), record.node.to_string());
    format!("{id:>6} {cause:<9} {time:>12} {node:<3} {}", record.body.gist(kind))
}

pub(super) fn verdict_style(verdict: RunVerdict) -> Style {
    match verdict {
        RunVerdict::Pass => GOOD,
        RunVerdict::Vacuous | RunVerdict::Undecided => ODD,
        _ => BAD,
    }
}

fn word(check: &Check, report: &Report) -> (&'static str, Style) {
    let excuse = report.excuse(check);
    match check.verdict {
        Verdict::Violated(_) if excuse.is_none() => ("VIOLATED", BAD),
        Verdict::Violated(_) if excuse == Some(Excuse::Waived) => ("waived", ODD),
        Verdict::Violated(_) => ("violated", ODD),
        Verdict::Vacuous if !report.is_observable(check) => ("not observable", FAINT),
        Verdict::Vacuous => ("vacuous", ODD),
        Verdict::Undecided(_) => ("undecided", ODD),
        Verdict::Held(_) => ("held", GOOD),
    }
}

/// The first three names, and the number of the others.
fn first_three<'a>(mut names: impl Iterator<Item = &'a str>) -> String {
    let first = names.by_ref().take(3).collect::<Vec<_>>().join(", ");
    match names.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}

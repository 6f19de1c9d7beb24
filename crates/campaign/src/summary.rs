//! The result of a campaign as text and JSON.

use super::causes::{Found, Known};
use super::covered::Covered;
use super::tally::{Campaign, Regression};
use serde::Serialize;
use squall_core::time::Duration;
use squall_core::trace::{ActionKind, Digest};
use squall_fuzzer::{Drawn, Unjudged};
use squall_judges::format::{at_most, count, counted, percent, short, wrap};
use squall_judges::{Group, Point, RunVerdict};
use squall_render::json;
use squall_render::json_document::JsonDocument;
use squall_render::page::{BAD, FAINT, Grid, ODD, Page, listed};
use squall_render::text::Form;
use squall_report::{Host, Interruption};
use std::collections::BTreeMap;
use std::ops::Range;

impl Campaign {
    /// The summary as text. With `brief` only failures and the last lines.
    pub fn render(&self, form: &Form<'_>, brief: bool) -> String {
        let mut page = Page::new(form);
        if !brief {
            page.title(&self.profile, &format!("random runs{}{}", self.scope(), self.shard.suffix()));
            page.package(self.implementation);
            page.gap();
            self.totals(&mut page);
            self.what_was_drawn(&mut page);
            self.what_was_left_out(&mut page);
        }
        if let Some(covered) = &self.covered {
            page.coverage(&covered.reached());
            page.paragraph(&covered.statement(), FAINT);
            self.what_never_met(&mut page);
        }
        if !self.regressions.is_empty() {
            self.what_became_of_regressions(&mut page, brief, usize::MAX);
        }
        self.findings(&mut page, usize::MAX);
        if !page.text.is_empty() {
            page.gap();
        }
        page.text + &self.conclusion(form, brief)
    }

    /// The answer, and at most `most` findings.
    pub(super) fn overview(&self, page: &mut Page<'_>, most: usize) {
        page.title(
            &self.profile,
            &format!("{}  (random runs{}{})", self.statement(), self.scope(), self.shard.suffix()),
        );
        page.package(self.implementation);
        if self.simulated > Duration::ZERO {
            let [faults, elections] = [counted(self.faults, "fault"), counted(self.elections, "election")];
            let time = short(self.simulated);
            page.paragraph(
                &format!("The runs simulated {time} in all, with {faults} and {elections}."),
                FAINT,
            );
        }
        if !self.left_out.is_empty() {
            let (name, switches) =
                (self.implementation.name(), Vec::from_iter(self.left_out.keys().cloned()));
            page.paragraph(
                &format!("Left out, since {name} can't express it: {}.", listed(&switches, most)),
                ODD,
            );
        }
        if !self.regressions.is_empty() {
            self.what_became_of_regressions(page, false, most);
        }
        self.findings(page, most);
    }

    /// What a pass says, and what it says nothing about.
    pub(super) fn caveats(&self, brief: bool) -> Vec<String> {
        let [liveness, without_premise] =
            [self.liveness(), self.premises_not_met()].map(|it| it.filter(|_| !brief));
        [liveness, without_premise, self.not_tested(), self.unjudged.clone()].into_iter().flatten().collect()
    }

    /// The caveats and the last lines.
    pub(super) fn conclusion(&self, form: &Form<'_>, brief: bool) -> String {
        let mut page = Page::new(form);
        for line in self.caveats(brief).iter().flat_map(|text| text.lines()) {
            page.text += &(wrap(line, page.room() - 2).replace('\n', "\n  ") + "\n");
        }
        if let Some(text) = self.undecided_run() {
            // A command has to stay on one line.
            let (reason, help) = text.split_once('\n').unwrap_or((&text, ""));
            page.text += &(wrap(reason, page.room() - 2).replace('\n', "\n  ") + "\n");
            page.text.extend(help.lines().map(|line| format!("{line}\n")));
        }
        if let Some(seed) = self.outlasting {
            page.text += &format!(
                "seed {seed} took most of the time, so the implementation may be flooding its peers\n"
            );
            page.text += &format!("help: let that run end: {}\n", self.replay(seed));
        }
        if self.regressions.iter().all(|regression| regression.failure.is_none()) {
            page.qualify_verdict(
                self.verdict(),
                self.causes.iter().filter_map(|it| it.signature().rule()).collect(),
            );
        }
        page.text += &self.statement();
        page.gap();
        page.text += &self.last_lines(form);
        page.text
    }

    fn what_never_met(&self, page: &mut Page<'_>) {
        let missing = self.pairs.missing();
        let met = self.pairs.count();
        let all = met + missing.iter().map(|(_, partners)| partners.len() as u64).sum::<u64>();

        page.heading(
            "Pairs",
            &format!("{met} of {all} pairs of features met in a run that had to recover, and tested no scripted fault"),
        );
        for (feature, partners) in missing {
            page.paragraph(&format!("{feature}: never with {}", partners.join(", ")), FAINT);
        }
    }

    fn what_became_of_regressions(&self, page: &mut Page<'_>, brief: bool, most: usize) {
        let stale = self.regressions.iter().filter(|it| it.stale).count();
        let failed = self.regressions.iter().filter(|it| it.figures.failed()).count();
        let held = self.regressions.len() - stale - failed;
        if brief && stale + failed == 0 {
            return;
        }
        page.heading("Regression scenarios", &format!("held: {held}, stale: {stale}, failed: {failed}"));
        // Those that hold are only counted: there may be hundreds.
        let is_held = |it: &&Regression| !it.stale && it.figures.verdict == RunVerdict::Pass;
        let mut others: Vec<&Regression> = self.regressions.iter().filter(|it| !is_held(it)).collect();
        others.sort_by_key(|regression| !regression.figures.failed());
        for regression in others.into_iter().take(most) {
            let how = match &regression.failure {
                Some(failure) => page.styled(BAD, &failure.signature.to_string()),
                None if regression.stale => {
                    page.styled(ODD, "stale: it passes, but is no longer the run that failed")
                }
                None => regression.figures.verdict.to_string(),
            };
            page.text += &format!("  {}: {how}\n", regression.file);
            if let Some(replay) = &regression.figures.replay {
                page.text += &format!("  replay: {replay}\n");
            }
            if regression.stale {
                page.text += "  help: if it still fails with the bug put back, update its field `found`:\n";
                page.text += &format!("        digest: \"{}\"\n", regression.figures.digest);
            }
        }
    }

    pub(super) fn totals(&self, page: &mut Page<'_>) {
        let ended = self.verdicts.iter().map(|(verdict, runs)| format!("{verdict}: {}", count(*runs)));
        let mut grid = Grid::default().numbers([1]);
        let rows = [
            ("runs", count(self.total.runs), ended.collect::<Vec<_>>().join("; ")),
            ("simulated", short(self.simulated), "virtual time of all runs".into()),
            ("faults", count(self.faults), "sum over all runs".into()),
            ("elections", count(self.elections), "sum over all runs; only those with a winner".into()),
        ];
        let room = page.room() - 30;
        for (name, value, meaning) in rows {
            grid.rows.push(vec![name.into(), value, wrap(&meaning, room)]);
        }
        page.grid(grid);
    }

    pub(super) fn what_was_drawn(&self, page: &mut Page<'_>) {
        page.heading("Drawn", "faults and features, and how many runs had each");
        let cell = |(drawn, &runs): (&Drawn, &u64)| [label(*drawn).to_owned(), count(runs), self.share(runs)];
        let cells: Vec<[String; 3]> = self.drawn.iter().map(cell).collect();
        let half = cells.len().div_ceil(2);
        let mut grid = Grid::default().numbers([1, 2, 4, 5]);
        for at in 0..half {
            let [name, runs, share] = cells.get(at + half).cloned().unwrap_or_default();
            let name = if name.is_empty() { name } else { format!("  {name}") };
            grid.rows.push([cells[at].to_vec(), vec![name, runs, share]].concat());
        }
        page.grid(grid);
    }

    /// What was drawn but can't be expressed, so that the runs don't test it.
    pub(super) fn what_was_left_out(&self, page: &mut Page<'_>) {
        if self.left_out.is_empty() {
            return;
        }
        let name = self.implementation.name();
        page.heading("Left out", &format!("{name} can't express it; number of runs in which it was drawn"));
        let mut grid = Grid { right: vec![1, 2], names: &["drawn", "runs", "share"], ..Grid::default() };
        for (switch, runs) in &self.left_out {
            grid.rows.push(vec![switch.clone(), count(*runs), self.share(*runs)]);
        }
        page.grid(grid);
    }

    /// The conclusion in one sentence. If none of n unguided runs fails, then with 95 % confidence at
    /// most 3 in n do (the rule of three).
    pub fn statement(&self) -> String {
        let seeds = counted(self.total.runs, "seed");
        let shown = match (self.total.failed, self.telling()) {
            _ if self.total.runs == 0 => "no runs".to_owned(),
            (_, 0) => self.emptiness(),
            // The rule needs independent runs.
            (0, telling) if self.unguided <= 3 => format!("no failure in {}", counted(telling, "seed")),
            (0, telling) => format!(
                "no failure in {}: at most {} of {}seeds fail (95 % confidence)",
                counted(telling, "seed"),
                at_most(3.0 / self.unguided as f64),
                if self.has_guided_runs { "unguided " } else { "" }
            ),
            (failed, _) => format!("{} of {seeds} failed{}", count(failed), self.excused()),
        };
        let silent = match &self.empty {
            Some(empty) if self.telling() > 0 => {
                format!("; {} without a verdict", counted(empty.runs, "more seed"))
            }
            _ => String::new(),
        };
        let of = |what: &str, is: fn(&&Regression) -> bool| match self.regressions.iter().filter(is).count() {
            0 => String::new(),
            some => format!("; {some} of {} {what}", counted(self.regressions.len() as u64, "regression")),
        };
        let was_given_up = self.ran_out_of_time || self.outlasting.is_some();
        let unfinished = if was_given_up { "; the next run did not end in time" } else { "" };
        shown + &silent + unfinished + &of("failed", |it| it.figures.failed()) + &of("stale", |it| it.stale)
    }

    /// Number of runs that owed a leader, progress or service, and so could have failed without; none if no
    /// run did.
    fn liveness(&self) -> Option<String> {
        let wants = [
            (Drawn::OwesLeader, "a leader is elected"),
            (Drawn::OwesProgress, "entries are committed"),
            (Drawn::OwesService, "every request is served"),
            (Drawn::OwesSettled, "a quorum recovers without the other nodes"),
        ];
        let runs = |drawn: &Drawn| self.drawn.get(drawn).copied().unwrap_or(0);
        if wants.iter().all(|(drawn, _)| runs(drawn) == 0) {
            return None;
        }

        // A zero shows what a pass says nothing about. But most profiles never heal only a quorum.
        let shown = wants.iter().filter(|(drawn, _)| *drawn != Drawn::OwesSettled || runs(drawn) > 0);
        let owed: Vec<String> =
            shown.map(|(drawn, what)| format!("that {what} ({})", counted(runs(drawn), "run"))).collect();
        Some(format!("checked once the faults had ended: {}", owed.join(", ")))
    }

    /// The line about features that a pass says nothing about; none if all took effect.
    fn not_tested(&self) -> Option<String> {
        // Faults get their names in scenarios. A bare `step` would mean nothing.
        let (mut features, mut faults) = (Vec::new(), Vec::new());
        for name in &self.untested {
            match ActionKind::ALL.iter().find(|kind| kind.name() == *name) {
                Some(kind) => faults.push(format!("{kind:?}")),
                None => features.push((*name).to_owned()),
            }
        }
        if !faults.is_empty() {
            let plural = if faults.len() > 1 { "s" } else { "" };
            features.push(format!("the fault{plural} {}", faults.join(", ")));
        }

        let all = features.join(", ");
        (!all.is_empty()).then(|| format!("not tested, since they took effect in no run: {all}"))
    }

    /// The line about checks that some runs went without; none if no run did.
    fn premises_not_met(&self) -> Option<String> {
        let part = |(check, runs): (&Unjudged, &u64)| {
            let what =
                if *check == Unjudged::Duty { "the response to a scripted fault" } else { check.name() };
            format!("{what} in {}", counted(*runs, "run"))
        };
        let parts: Vec<String> = self.without_premise.iter().map(part).collect();
        (!parts.is_empty())
            .then(|| format!("not checked, since the conditions for it did not hold: {}", parts.join(", ")))
    }

    /// The conclusion if no run had a verdict, with the reason for the first one.
    fn emptiness(&self) -> String {
        let seeds = counted(self.total.runs, "seed");
        if self.has_undecided_run() {
            return format!("no verdict in {seeds}");
        }
        let first = self.empty.as_ref().and_then(|empty| Some((empty.reason.as_ref()?, empty.first)));
        let first = first.map_or(String::new(), |(reason, seed)| format!(": {reason} (seed {seed})"));
        format!("no verdict: too little happened in {seeds}{first}")
    }

    /// The conclusion, with the runs that it is about.
    pub fn statement_with_origin(&self) -> String {
        let version = self.made_by.as_ref().map_or(env!("CARGO_PKG_VERSION"), |other| &other.name);
        let origin = format!("profile {}{}{}", self.profile, self.scope(), self.shard.suffix());
        let unjudged = self.unjudged.iter().filter_map(|text| text.lines().next());
        let unjudged: String = unjudged.map(|line| format!("; {line}")).collect();
        format!("{}{unjudged} (squall {version}, {origin})", self.statement())
    }

    /// The implementation, the strategy and the seeds, as an addition to a title.
    pub(super) fn scope(&self) -> String {
        format!("{}, seeds {}..{}", self.with(), self.first, self.end)
    }

    /// The percentage of all runs that these are.
    pub(super) fn share(&self, runs: u64) -> String {
        percent(runs as f64 / self.total.runs.max(1) as f64)
    }

    /// The summary as a JSON document. Only `host` depends on the machine. `files` are the scenarios that
    /// were written, by their seeds.
    pub fn document(&self, files: &BTreeMap<u64, String>, host: &Host) -> JsonDocument {
        let again = |regression: &Regression| Again {
            file: regression.file.clone(),
            verdict: regression.figures.verdict,
            signature: regression.failure.as_ref().map(|failure| failure.signature.to_string()),
            stale: regression.stale,
            digest: regression.figures.digest,
        };
        let ends = |seeds: &Range<u64>| [seeds.start.to_string(), seeds.end.to_string()];
        JsonDocument::new(&Document {
            made_by: self.made_by.as_ref().map(|other| &*other.name),
            profile: &self.profile,
            implementation: self.implementation.name(),
            package: self.implementation.guest_package(),
            learning: self.learns(),
            seeds: ends(&(self.first..self.end)),
            shard: (!self.shard.is_whole()).then(|| self.shard.to_string()),
            missing: self.missing.iter().map(ends).collect(),
            runs: self.total.runs,
            interrupted: self.interrupted,
            failed: self.total.failed,
            verdict: self.verdict(),
            lacking: self.empty.as_ref().and_then(|empty| empty.reason.as_deref()),
            liveness_not_judged: self.unjudged.as_deref(),
            not_tested: &self.untested,
            premises_not_met: self
                .without_premise
                .iter()
                .map(|(check, runs)| (check.name(), *runs))
                .collect(),
            digest: self.total.digest,
            verdicts: self.verdicts.clone(),
            simulated_ns: self.simulated.nanos(),
            faults: self.faults,
            elections: self.elections,
            drawn: self.drawn.iter().map(|(drawn, runs)| (drawn.name(), *runs)).collect(),
            left_out: &self.left_out,
            findings: self.found(files),
            known: self.known_for_json(),
            regressions: self.regressions.iter().map(again).collect(),
            coverage: self.covered.as_ref().map(Coverage::new),
            pairs_never_met: self.covered.as_ref().map(|_| self.pairs.missing().into_iter().collect()),
            host,
        })
    }
}

/// What the table calls a feature. Its name is a key in JSON, and some of those need more words.
const fn label(drawn: Drawn) -> &'static str {
    match drawn {
        Drawn::Wipes => "wiped disks",
        Drawn::Rot => "bit rot",
        Drawn::Clogs => "clogged links",
        Drawn::Flaps => "flapping links",
        Drawn::FrameFaults => "message faults",
        Drawn::Loss => "lossy links",
        Drawn::Duplicates => "duplicating links",
        Drawn::Keyed => "signed messages",
        Drawn::Unchecked => "no checksums",
        Drawn::Costs => "processing time",
        Drawn::Drift => "clock drift",
        Drawn::Restraint => "unusual retries",
        Drawn::OpenLoop => "open-loop clients",
        Drawn::ClosedLoop => "closed-loop clients",
        Drawn::OwesLeader => "must elect a leader",
        Drawn::OwesProgress => "must commit",
        Drawn::OwesService => "no request may fail",
        Drawn::Core => "only a quorum heals",
        Drawn::OwesSettled => "quorum must recover",
        _ => drawn.name(),
    }
}

#[derive(Serialize)]
struct Document<'a> {
    /// The version of Squall that made the runs, unless it is this one.
    #[serde(skip_serializing_if = "Option::is_none")]
    made_by: Option<&'a str>,
    profile: &'a str,
    implementation: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    package: Option<&'static str>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    learning: bool,
    seeds: [String; 2],
    #[serde(skip_serializing_if = "Option::is_none")]
    shard: Option<String>,
    /// Ranges of seeds without a run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    missing: Vec<[String; 2]>,
    runs: u64,
    /// Left out unless the campaign was interrupted.
    #[serde(skip_serializing_if = "Option::is_none")]
    interrupted: Option<Interruption>,
    failed: u64,
    verdict: RunVerdict,
    /// What the first run without a verdict lacks; left out if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    lacking: Option<&'a str>,
    /// Why no run could have failed for want of a leader or of progress; left out if some could.
    #[serde(skip_serializing_if = "Option::is_none")]
    liveness_not_judged: Option<&'a str>,
    /// The features that the profile draws, but that took effect in no run; left out if there are none.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    not_tested: &'a [&'static str],
    /// For each check, the number of runs in which its premise did not hold; left out if there are none.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    premises_not_met: BTreeMap<&'static str, u64>,
    digest: Digest,
    verdicts: BTreeMap<RunVerdict, u64>,
    simulated_ns: u64,
    faults: u64,
    elections: u64,
    drawn: BTreeMap<&'static str, u64>,
    /// What was drawn but can't be expressed, with the number of runs.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    left_out: &'a BTreeMap<String, u64>,
    findings: Vec<Found>,
    /// The findings of the baseline; left out without one.
    #[serde(skip_serializing_if = "Option::is_none")]
    known: Option<Vec<Known>>,
    regressions: Vec<Again>,
    #[serde(skip_serializing_if = "Option::is_none")]
    coverage: Option<Coverage>,
    /// With coverage: for each feature, the features and faults that it met in no run that had to commit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pairs_never_met: Option<BTreeMap<&'static str, Vec<String>>>,
    host: &'a Host,
}

/// The coverage of the campaign.
#[derive(Serialize)]
struct Coverage {
    reached: BTreeMap<Group, BTreeMap<String, Times>>,
    never: BTreeMap<Group, Vec<Point>>,
    /// Required events that did not happen.
    missing: Vec<String>,
    /// Number of runs since something new was reached.
    level_for: u64,
    complete: bool,
}

#[derive(Serialize)]
struct Times {
    runs: u64,
    first_seed: String,
}

impl Coverage {
    fn new(covered: &Covered) -> Self {
        let mut reached: BTreeMap<Group, BTreeMap<String, Times>> = BTreeMap::new();
        for (point, times) in covered.points() {
            let times = Times { runs: times.runs, first_seed: times.first_seed.to_string() };
            reached.entry(point.group()).or_default().insert(point.to_string(), times);
        }
        let never = json::by_group(covered.never());
        let missing = covered.missing().iter().map(|event| format!("{event:?}")).collect();
        Self { reached, never, missing, level_for: covered.level_for(), complete: covered.is_complete() }
    }
}

impl Covered {
    /// Whether all required events happened, and whether coverage still grows.
    pub fn statement(&self) -> String {
        let missing: Vec<String> = self.missing().iter().map(|event| format!("{event:?}")).collect();
        let mut text = String::new();
        if !missing.is_empty() {
            text += &format!(
                "These events in the profile's `sometimes` never happened: {}. ",
                missing.join(", ")
            );
        }
        text += &format!("Nothing new in the last {}; coverage ", counted(self.level_for(), "run"));
        if self.is_level() {
            return text + "has levelled off.";
        }
        let more = counted(self.level_after() - self.level_for(), "more such run");
        text + &format!("counts as levelled off after {more}.")
    }
}

#[derive(Serialize)]
struct Again {
    file: String,
    verdict: RunVerdict,
    signature: Option<String>,
    stale: bool,
    digest: Digest,
}

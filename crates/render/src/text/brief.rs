//! The report of one run on a screen: what came of it, who led, when nobody was served and why, and what to
//! type next.

use super::clients::{availability_line, group_line, latency_line, unserved_group, wait_line};
use super::inboxes::load_line;
use super::outages::{blamed_faults, failed_operations, lists_leaderless};
use crate::elections::{failover_line, two_leaders_line};
use crate::figures::lagging;
use crate::load::Load;
use crate::page::{FAINT, Form, Grid, ODD, Page, labelled};
use crate::replication::catch_up_lines;
use crate::strip::{Drawn, Strip};
use squall_core::check::Verdict;
use squall_core::collections::SharedSort;
use squall_core::ids::NodeSet;
use squall_core::plan::Implementation;
use squall_core::time::Time;
use squall_core::trace::{ActionKind, Record};
use squall_experiment::batch::course::period_of;
use squall_judges::format::{count, counted, folded, moment, short, wrap};
use squall_judges::{
    DATA_SAFETY, FaultSpan, GroupService, Judgement, Leadership, NOTICEABLE_WAIT, RunVerdict, with_other,
};
use squall_report::{Lag, Report};

/// How many outages, faults, lagging members, broken rules and records are shown.
const OUTAGES: usize = 6;
const FAULTS: usize = 4;
const LAGGING: usize = 2;
const BROKEN: usize = 3;
const RECORDS: usize = 6;

/// A second group is shown if its share of failed operations exceeds that of the worst by this much.
const CLEARLY_MORE: f64 = 0.05;

/// The longest name of a row of the picture.
const NAME: usize = 16;

/// The report in about 40 lines of 80 columns. Its last two lines are the verdict and the digest, as in the
/// full one.
pub fn brief(report: &Report, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    page.brief(report);
    page.notes(report);
    page.next(report);
    page.replay(report);
    page.liveness(report);
    page.verdict(report.verdict, report.digest);
    page.text
}

/// The short report as a part of a longer text, which ends with a verdict of its own.
pub fn render_brief_among_others(report: &Report, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    page.brief(report);
    page.text
}

/// The short report of one of many runs, with the commands that show more of it.
pub fn render_brief_of_many(report: &Report, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    page.brief(report);
    page.next(report);
    page.replay(report);
    page.text
}

impl Page<'_> {
    fn brief(&mut self, report: &Report) {
        self.summary(report);
        self.harm(report);
        self.package(report.implementation);
        self.picture(report);
        self.longest_outages(report, OUTAGES);
        self.clients_and_rules(report);
        self.broken(report);
        self.text.push('\n');
    }

    /// A line with the package of a guest.
    pub fn package(&mut self, implementation: Implementation) {
        if let Some(package) = implementation.guest_package() {
            self.paragraph(package, FAINT);
        }
    }

    /// The scenario, and what came of it.
    fn summary(&mut self, report: &Report) {
        let verdict = self.styled(super::verdict_style(report.verdict), &report.verdict.to_string());
        let reason = report.reason().map_or(String::new(), |reason| format!(": {reason}"));
        let caveat = super::unsafe_clause(report).map_or(String::new(), |clause| self.styled(ODD, &clause));
        let length = short(report.simulated);
        let with = with_other(report.implementation);
        self.title(
            &report.scenario,
            &format!("{verdict}{reason}{caveat}  (seed {}, {length}{with})", report.seed),
        );
    }

    /// Throughput, leaders, outages, lags and faults, from left to right.
    fn picture(&mut self, report: &Report) {
        let rows = rows(report);
        let names = rows.iter().map(|(name, _)| name.chars().count()).fold("served".len(), usize::max);
        let width = self.room().min(100) - names - 2;
        let strip = Strip { end: report.simulated, width };
        self.text.push('\n');
        let axis = format!("  {:names$}  {}", "", strip.axis());
        self.text += &self.styled(FAINT, axis.trim_end());
        self.text.push('\n');
        let load = Load::of_run(report);
        if !load.points.is_empty() {
            self.text += format!("  {:names$}  {}", "served", load.bars(&strip, load.full_rate())).trim_end();
            self.text.push('\n');
        }
        for (name, spans) in rows {
            self.text += format!("  {name:names$}  {}", strip.drawn(&spans)).trim_end();
            self.text.push('\n');
        }
    }

    fn clients_and_rules(&mut self, report: &Report) {
        self.text.push('\n');
        let mut grid = Grid::default();
        let room = self.room() - 10;
        let mut row = |name: &str, text: String| grid.faint_first(vec![name.to_string(), wrap(&text, room)]);
        availability_line(&report.clients).into_iter().for_each(|line| row("clients", line));
        latency_line(&report.clients).into_iter().for_each(|line| row("latency", line));
        wait_line(&report.clients).into_iter().for_each(|line| row("wait", line));
        load_line(report).into_iter().for_each(|line| row("load", line));
        let leaders = [leaderless_line(report), two_leaders_line(&report.two_leaders)];
        labelled("leader", leaders.into_iter().flatten()).for_each(|(label, line)| row(label, line));
        failover_line(&report.election_record).into_iter().for_each(|line| row("failover", line));
        slow_line(report).into_iter().for_each(|line| row("slow", line));
        if let Some(worst) = report.worst_group() {
            let mut name = "worst";
            if unserved_group(report).is_none() {
                row(std::mem::take(&mut name), group_line(worst));
            }
            // A group that is served now and then may fail far more often than one that was cut off once.
            let failed = |group: &GroupService| 1.0 - group.figures.share_of_operations().unwrap_or(1.0);
            let least =
                report.least_served_group().filter(|least| failed(least) > failed(worst) + CLEARLY_MORE);
            least.into_iter().for_each(|least| row(name, group_line(least)));
        }
        let mut lagging = lagging(report, &telling_lags(report));
        if lagging.len() > LAGGING {
            let more = lagging.split_off(LAGGING).len();
            lagging.push(counted(more as u64, "more member"));
        }
        if !lagging.is_empty() {
            row("lagging", lagging.join("; "));
        }
        labelled("catch-up", catch_up_lines(&report.catch_ups)).for_each(|(label, line)| row(label, line));
        for (label, text) in super::effects::rows(&report.effects, FAULTS, usize::MAX) {
            row(label, text);
        }
        row("safety", safety_line(report));

        if let Some(line) = goal_line(report) {
            row("expected", line);
            report.met_in_part().for_each(|met| row("", format!("{}: {}", met.text, met.why)));
        }
        self.grid(grid);
    }

    /// Rules and expectations that did not hold, with what shows it.
    pub fn broken(&mut self, report: &Report) {
        let violated = report.checks.iter().filter_map(|check| match &check.verdict {
            Verdict::Violated(violation) => Some((check, violation)),
            _ => None,
        });
        let mut violated: Vec<_> = violated.collect();
        violated.sort_shared_by_key(|(_, violation)| violation.record);
        let proven = report.evidence.as_ref().and_then(|evidence| evidence.chain.last());
        let proven = violated.iter().position(|(_, violation)| Some(&violation.record) == proven);
        for (place, (check, violation)) in violated.into_iter().enumerate() {
            // Writes that are not lost yet may be in danger.
            let is_worst = super::is_about_writes(check.name) && report.lost_writes.is_none();
            if place < BROKEN || Some(place) == proven || is_worst || check.name == DATA_SAFETY {
                self.violation(check.name, violation, report.excuse(check));
            }
            if Some(place) == proven {
                self.evidence(report);
            }
        }
        if proven.is_none() {
            self.evidence(report);
        }
        self.help_for_process(report);
        self.broke_off(report);
        self.missed(report);
    }

    /// The last records that led to the first broken rule.
    fn evidence(&mut self, report: &Report) {
        let Some(evidence) = &report.evidence else { return };
        let led = evidence.records.iter().filter(|record| evidence.chain.contains(&record.id));
        let line = |record: &Record| {
            let what = record.body.gist(self.form.kind);
            format!("  {:>7} {:>8}  {} {what}", record.id.to_string(), moment(record.time), record.node)
        };
        let led: Vec<String> = led.map(line).collect();
        let room = self.form.width.max(80);
        for line in led.iter().skip(led.len().saturating_sub(RECORDS)) {
            let mut lines = folded(line.trim_end(), room - 2).into_iter();
            let line = lines.next().unwrap_or_default() + if lines.next().is_some() { " …" } else { "" };
            self.text += &format!("{}\n", self.styled(FAINT, &line));
        }
    }

    /// The commands that lead on from here.
    fn next(&mut self, report: &Report) {
        let Some((run, explain)) = report.replay().zip(report.command("explain")) else { return };
        // A pipe can't be read again.
        let is_pipe = |file: &str| ["-", "/dev/stdin"].contains(&file) || file.starts_with("/dev/fd/");
        if report.file.as_deref().is_some_and(is_pipe) {
            self.text += "  For causes, save the scenario to a file and give that to `squall explain`.\n";
            return;
        }
        let has_outage = report.failed()
            || !report.slow_periods.is_empty()
            || report.outages.iter().any(|outage| outage.from > Time::ZERO);
        let next = match report.verdict {
            RunVerdict::Safety => Some((explain, "how the rule was broken")),
            RunVerdict::Panicked => Some((explain, "what led to the panic")),
            _ => has_outage.then_some((explain, "causes, and what would have helped")),
        };
        let rows: Vec<_> = next.into_iter().chain([(format!("{run} --full"), "all tables")]).collect();
        let widest = rows.iter().map(|(command, _)| command.chars().count()).max().unwrap_or(0);
        for (command, what) in rows {
            // A command stays on a line, so that it can be copied.
            let what = if widest + what.len() + 4 <= self.form.width { what } else { "" };
            self.text += format!("  {command:widest$}  {what}").trim_end();
            self.text.push('\n');
        }
    }
}

/// How many expectations were met; none without any.
pub(super) fn goal_line(report: &Report) -> Option<String> {
    let number = |verdict| report.expectations.iter().filter(|it| it.verdict == verdict).count();
    let others = [(Judgement::Vacuous, "had nothing to check"), (Judgement::Waived, "waived")];
    let others = others.into_iter().filter(|(verdict, _)| number(*verdict) > 0);
    let others: String = others.map(|(verdict, how)| format!(", {} {how}", number(verdict))).collect();
    let all = report.expectations.len();
    (all > 0).then(|| format!("{} of {all} met{others}", number(Judgement::Held)))
}

/// How many safety rules held, and what became of the others.
pub(super) fn safety_line(report: &Report) -> String {
    let number = |wanted: fn(&Verdict) -> bool| {
        report.checks.iter().filter(|check| wanted(&check.verdict)).count() as u64
    };
    let held = number(|verdict| matches!(verdict, Verdict::Held(_)));
    let allowed = report.checks.iter().filter(|check| report.excuse(check).is_some()).count() as u64;
    let vacuous = report.checks.iter().filter(|check| check.verdict == Verdict::Vacuous);
    let hidden = vacuous.clone().filter(|check| !report.is_observable(check)).count() as u64;
    let others = [
        (number(|verdict| matches!(verdict, Verdict::Violated(_))) - allowed, "broken"),
        (allowed, "broken as the scenario allows"),
        (number(|verdict| matches!(verdict, Verdict::Undecided(_))), "undecided"),
        (vacuous.count() as u64 - hidden, "had nothing to check in this run"),
        (hidden, "can't be observed in this implementation"),
    ];
    let others = others.iter().filter(|(rules, _)| *rules > 0);
    let others: String = others.map(|(rules, how)| format!(", {} {how}", count(*rules))).collect();
    format!("{held} of {} rules held{others}", report.checks.len())
}

/// The time without a leader in a line; none if there was none, or if its periods are listed.
fn leaderless_line(report: &Report) -> Option<String> {
    let first = report.elections.first().filter(|_| !lists_leaderless(report))?;
    let total = short(report.time_without_leader());
    let line = match (first.is_cold_start(), report.elections.len()) {
        (false, _) => format!("none for {total}"),
        (true, 1) if report.unfollowed_periods().is_empty() => format!("none for the first {total}"),
        (true, _) => format!("none for {total}, {} of it at the cold start", short(first.vacant)),
    };

    // Otherwise the failovers would not add up to that time.
    Some(match report.election_record.interruptions.len() as u64 {
        0 => line,
        periods => format!("{line}; after {} the same leader went on", counted(periods, "interruption")),
    })
}

/// The slow periods in a line, with the reason for the one in which most operations failed.
fn slow_line(report: &Report) -> Option<String> {
    let all = &report.slow_periods;
    let worst = all.iter().rev().max_by_key(|it| it.failed)?;
    let when = format!("{} from {} on", short(worst.length()), moment(worst.from));
    let when = match all.len() {
        1 => when,
        periods => format!("{periods} periods, most in {when}"),
    };
    Some(format!(
        "{} under a working leader, in {when}: {}{}",
        failed_operations(all),
        worst.why,
        blamed_faults(&worst.blame.fault_names())
    ))
}

/// The lags without those that only repeat that a node was down.
fn telling_lags(report: &Report) -> Vec<Lag> {
    let end = Time::ZERO + report.simulated;
    let is_downtime = |lag: &Lag| {
        let crashes = report
            .faults
            .iter()
            .filter(|fault| fault.action == ActionKind::Crash && fault.nodes.contains(lag.node));
        crashes.filter_map(|crash| period_of(crash, end)).any(|(down, up)| {
            down <= lag.from + NOTICEABLE_WAIT && lag.to.unwrap_or(end) <= up + NOTICEABLE_WAIT
        })
    };
    report.lags.iter().filter(|lag| lag.snapshots > 0 || !is_downtime(lag)).cloned().collect()
}

/// The rows of the picture: their names, and what they show.
fn rows(report: &Report) -> Vec<(String, Vec<Drawn>)> {
    let end = Time::ZERO + report.simulated;
    let mut rows: Vec<(String, Vec<Drawn>)> = Vec::new();
    for &Leadership { leader, from, to, .. } in report.leaderships.iter().chain(&report.rivals) {
        let name = format!("{leader} leads");
        match rows.iter_mut().find(|(other, _)| *other == name) {
            Some((_, spans)) => spans.push((from, to, '━')),
            None => rows.push((name, vec![(from, to, '━')])),
        }
    }
    if !report.client_outages.is_empty() {
        let spans = report.client_outages.iter().map(|outage| (outage.from, outage.to, '×'));
        rows.push(("outages".into(), spans.collect()));
    }
    if !report.slow_periods.is_empty() {
        rows.push(("slow".into(), report.slow_periods.iter().map(|it| (it.from, it.to, '~')).collect()));
    }
    let telling = telling_lags(report);
    let lagging: NodeSet = telling.iter().map(|lag| lag.node).collect();
    let lags = |nodes: NodeSet| {
        let theirs = telling.iter().filter(|lag| nodes.contains(lag.node));
        theirs.map(|lag| (lag.from, lag.to.unwrap_or(end), '┄')).collect()
    };
    if lagging.iter().count() > LAGGING {
        rows.push((format!("{} nodes lag", lagging.len()), lags(lagging)));
    } else {
        rows.extend(lagging.iter().map(|node| (format!("{node} lags"), lags(NodeSet::from_iter([node])))));
    }
    let faults: Vec<&FaultSpan> = report.faults.iter().filter(|fault| fault.from_ns.is_some()).collect();
    let drawn = |fault: &FaultSpan| -> Drawn {
        let (from, to) = period_of(fault, end).unwrap_or_default();
        (from, to, '▒')
    };
    if faults.len() > FAULTS {
        let all = faults.iter().map(|fault| drawn(fault)).collect();
        rows.push((counted(faults.len() as u64, "fault"), all));
    } else {
        rows.extend(faults.iter().map(|fault| {
            let whom = if fault.nodes.is_empty() { String::new() } else { format!(" {}", fault.nodes) };
            let name = format!("{}{whom}", fault.action);
            let name = if name.chars().count() > NAME { fault.action.to_string() } else { name };
            (name, vec![drawn(fault)])
        }));
    }
    rows
}

//! `squall explain`: how a safety rule was broken, why there was no leader, and what an operator could have done. Causes come
//! with evidence, and are tested by a run without them.

mod help;

use super::broken_rule;
use super::numbers::{between, positive, seeds};
use super::options::Jobs;
use super::shrink::{Given, read};
use super::{Failure, Output, Status};
use crate::report::format::{count, counted, moment, short};
use crate::report::json::{client_groups, versioned_sorted};
use crate::report::page::{BAD, FAINT, GOOD, Grid, Page};
use crate::report::times::longest;
use crate::report::{
    Answer, Candidacy, Cause, Election, ExtendedReport, FaultSpan, Outage, Report, with_other,
};
use crate::runner::{self, BrokenRules, Tried};
use anstyle::Style;
use help::Help;
use serde_json::json;
use squall_core::check::Verdict;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::ActionKind;
use squall_language::scenario::Meant;
use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::ops::{ControlFlow, Range};

/// How many outages of each kind are explained unless one is chosen: the longest.
const SPANS: usize = 20;

const EXAMPLES: &str = "\
Examples:
  squall explain scenarios/partial/constrained-plain.ron
  squall explain scenarios/elections/split-votes.ron --outage 2
  squall explain scenarios/bugs/vote-not-persisted.ron  (how a rule came to be broken)
  squall explain default --seed 7                  (the run that seed 7 draws from the profile)
  squall explain default --seeds 0..100            (how often each cause, and how often its remedy helps)";

/// Arguments of `squall explain`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    #[command(flatten)]
    given: Given,
    /// Explain only this outage; 1 is the first.
    #[arg(long, value_name = "K", value_parser = positive::<NonZeroUsize>, conflicts_with_all = ["seeds", "span"])]
    outage: Option<NonZeroUsize>,
    /// Like --outage, but counts only the outages without a leader.
    #[arg(long, value_name = "K", value_parser = positive::<NonZeroUsize>, conflicts_with = "seeds")]
    span: Option<NonZeroUsize>,
    /// Every seed from A to B, B excluded: a table of causes instead.
    #[arg(long, value_name = "A..B", value_parser = seeds, conflicts_with = "seed")]
    seeds: Option<Range<u64>>,
    /// Number of seeds with which to try what would have helped; 0 skips it. By default 10 to 20, and none for long runs.
    #[arg(long, value_name = "N", value_parser = between(0, 10_000), conflicts_with_all = ["seeds", "span"])]
    trials: Option<u64>,
    #[command(flatten)]
    jobs: Jobs,
    /// Print one JSON document.
    #[arg(long)]
    json: bool,
}

/// A span of a run, and the result of a run without its cause.
struct Explained {
    /// Its place among the run's spans, from 1.
    number: usize,
    span: Election,
    tried: Option<Tried>,
}

impl Explained {
    fn helps(&self) -> bool {
        self.tried.is_some_and(|tried| tried.helps)
    }
}

pub(super) fn explain(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    match &arguments.seeds {
        Some(seeds) => many(arguments, seeds.clone(), output),
        None => one(arguments, output),
    }
}

fn one(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let plan = read(&arguments.given, output)?;
    let report = runner::extended_report(&plan);
    let chosen = chosen(arguments, &report)?;
    let all = match chosen {
        None => explained(&plan, &report, None),
        Some(outage) if outage.leader.is_some() => Vec::new(),
        Some(outage) => explained(&plan, &report, Some(outage.from)),
    };
    let mut broken = runner::broken_rules(&plan, &report);
    broken.told.extend(runner::chain_to_panic(&plan, &report));
    // No operator can help against software that breaks its rules.
    let is_sound = broken.told.is_empty()
        && report.panicked.is_none()
        && (chosen.is_none() || arguments.trials.is_some());
    let help =
        || is_sound.then(|| help::tried(&plan, &report, arguments.trials, arguments.jobs, output)).flatten();
    if arguments.json {
        output.print(document(&plan, &report, &broken, help().as_ref(), &all))?;
        return Ok(Status::Held);
    }
    let mut page = output.page();
    let outages = counted(report.outages.len() as u64, "outage");
    let total = report.outages.iter().fold(Duration::ZERO, |sum, outage| sum + outage.length);
    let whose = format!("seed {}{}", plan.seed, with_other(plan.cluster.implementation));
    page.title(&plan.name, &format!("{whose}: {outages}, {} of {}", short(total), short(report.simulated)));
    page.harm(&report);
    if let Some(why) = report.panicked.as_ref().filter(|_| broken.told.is_empty()) {
        page.paragraph(&format!("The run broke off at {}: {why}", report.simulated), BAD);
    }
    page.broken_rules(&plan, &broken);
    runner::idle_candidate(&plan, &report).iter().for_each(|idle| page.idle_candidate(idle));
    for waiver in &report.waivers {
        let rules: Vec<_> = report
            .checks
            .iter()
            .filter(|it| matches!(it.verdict, Verdict::Violated(_)) && report.waiver(it) == Some(waiver))
            .map(|it| it.name)
            .collect();
        if !rules.is_empty() {
            page.heading("Waived", &format!("from {} on", moment(waiver.since)));
            let (why, rules) = (&waiver.why, rules.join(", "));
            let text = format!("These rules broke, but Raft does not promise them once {why}: {rules}.");
            page.paragraph(&text, Style::new());
        }
    }
    page.each_outage(&report, &all, chosen);
    // The trials take seconds, in which the causes can be read.
    output.print(std::mem::take(&mut page.text))?;
    help().iter().for_each(|help| page.help(help));
    output.print(page.text)?;
    Ok(Status::Held)
}

/// The outage that `--outage` or `--span` names.
fn chosen<'a>(arguments: &Arguments, report: &'a Report) -> Result<Option<&'a Outage>, Failure> {
    let Some(number) = arguments.outage.or(arguments.span) else { return Ok(None) };
    let counts = |outage: &&Outage| arguments.span.is_none() || outage.leader.is_none();
    let all: Vec<&Outage> = report.outages.iter().filter(counts).collect();
    all.get(number.get() - 1).copied().map(Some).ok_or_else(|| {
        let kind = if arguments.span.is_some() { " without a leader" } else { "" };
        let outages = counted(all.len() as u64, "outage");
        Failure::bad_input(format!("there is no outage {number}: the run has {outages}{kind}"))
    })
}

/// The span that begins at `wanted`, or else the longest ones, each tried without its cause.
fn explained(plan: &Plan, report: &Report, wanted: Option<Time>) -> Vec<Explained> {
    let spans = (1..).zip(&report.elections).filter(|(_, span)| wanted.is_none_or(|from| span.from == from));
    let spans = longest(spans, SPANS, |(_, span)| span.vacant, |(number, _)| *number);
    let explain = |(number, span): (usize, &Election)| {
        let tried = runner::without_cause(plan, span);
        Explained { number, span: span.clone(), tried }
    };
    spans.into_iter().map(explain).collect()
}

impl Page<'_> {
    /// The chosen outage or the longest ones, numbered as in the report.
    fn each_outage(&mut self, report: &Report, spans: &[Explained], chosen: Option<&Outage>) {
        let led = report
            .outages
            .iter()
            .filter(|it| it.leader.is_some() && chosen.is_none_or(|chosen| chosen == *it));
        let led = longest(led, SPANS, |it| it.length, |it| it.from);
        if chosen.is_none() && led.len() + spans.len() < report.outages.len() {
            self.paragraph("Only the longest are explained; --outage chooses another.", FAINT);
        }
        for (number, outage) in (1..).zip(&report.outages) {
            match (outage.leader, spans.iter().find(|it| it.span.from == outage.from)) {
                (None, Some(explained)) => self.span(number, outage, explained, report),
                (Some(leader), _) if led.contains(&outage) => {
                    let (length, from) = (short(outage.length), moment(outage.from));
                    self.heading(
                        &format!("Outage {number}  while {leader} led"),
                        &format!("{length} without progress from {from} on"),
                    );
                    self.paragraph(&format!("Why: {}.", began(outage)), Style::new());
                }
                _ => {}
            }
        }
    }

    fn span(&mut self, number: usize, outage: &Outage, explained: &Explained, report: &Report) {
        let span = &explained.span;
        let why = &span.why;
        self.heading(
            &format!("Outage {number}  {}", why.cause),
            &format!("{} without a leader from {} on", short(span.vacant), moment(span.from)),
        );
        let before = match why.before {
            Some((leader, term)) => format!("{leader} led before, in term {term}"),
            None => "Nobody had led before".into(),
        };
        let after = match span.leader {
            Some(_) if span.leader == why.before => "it went on afterwards, without an election".into(),
            Some((leader, term)) => format!("then {leader} led, in term {term}"),
            None => "then nobody led until the run ended".into(),
        };
        self.paragraph(&format!("{before}; {after}."), FAINT);
        self.paragraph(&format!("Why it began: {}.", began(outage)), Style::new());
        let shares = why.shares.iter().map(|(cause, time)| match cause {
            Cause::Start | Cause::LeaderDown | Cause::LeaderDeposed | Cause::LeaderGaveUp => {
                format!("waiting for an election {}", short(*time))
            }
            Cause::DiskStalled => format!("waiting for disks {}", short(*time)),
            _ => format!("{cause} {}", short(*time)),
        });
        self.paragraph(&format!("Where the time went: {}.", shares.collect::<Vec<_>>().join(", ")), FAINT);
        for candidacy in &why.candidacies {
            self.paragraph(&candidacy_line(candidacy), FAINT);
        }
        if why.more > 0 {
            let noun = if why.more == 1 { "candidacy" } else { "candidacies" };
            self.paragraph(&format!("And {} {noun} more.", count(why.more)), FAINT);
        }
        let has_begun = |fault: &FaultSpan| fault.from_ns.is_some_and(|from| from <= span.from.nanos());
        let blamed =
            report.faults.iter().rfind(|it| Some(&it.name) == outage.fault.as_ref() && has_begun(it));
        for fault in report.faults.iter().filter(|fault| overlaps(fault, span) || Some(*fault) == blamed) {
            let label = if Some(&fault.name) == outage.fault.as_ref() { "Fault" } else { "Also active" };
            self.paragraph(&format!("{label}: {}", fault_line(fault)), FAINT);
        }
        self.tried(explained);
    }

    fn tried(&mut self, explained: &Explained) {
        let span = &explained.span;
        let (Some((_, words)), Some(tried)) = (runner::remedy(span.why.cause), explained.tried) else {
            return self.paragraph("There is nothing to take away.", BAD);
        };
        let outcome = match tried.vacant {
            Some(vacant) if vacant == Duration::ZERO => "no outage".into(),
            Some(vacant) if vacant < span.vacant => {
                format!("a leader after {} instead of {}", short(vacant), short(span.vacant))
            }
            Some(vacant) if vacant == span.vacant => format!("a leader after {}, as before", short(vacant)),
            Some(vacant) => format!("a leader only after {}", short(vacant)),
            None => "no leader in that time either".into(),
        };
        let style = if explained.helps() { GOOD } else { BAD };
        self.paragraph(&format!("The same run again, but {words}. Result: {outcome}."), style);
    }
}

/// The reason for an outage, and the fault responsible.
fn began(outage: &Outage) -> String {
    match &outage.fault {
        Some(fault) => format!("{} ({fault})", outage.why),
        None => outage.why.clone(),
    }
}

/// A candidacy in a line.
fn candidacy_line(candidacy: &Candidacy) -> String {
    let asked = match candidacy.term {
        Some(term) => format!("asks for votes in term {term}"),
        None => "asks whether it would get votes".into(),
    };
    let mut alike: Vec<(Answer, Vec<String>)> = Vec::new();
    for reply in &candidacy.replies {
        let same = if reply.answer == Answer::Underway { Answer::Awaited } else { reply.answer };
        match alike.iter_mut().find(|(answer, _)| *answer == same) {
            Some((_, voters)) => voters.push(reply.voter.to_string()),
            None => alike.push((same, vec![reply.voter.to_string()])),
        }
    }
    let replies = alike.iter().map(|(answer, voters)| {
        let voters = voters.join(" ");
        match answer {
            Answer::Granted => format!("granted by {voters}"),
            Answer::Refused(Some(why)) => format!("refused by {voters} ({why})"),
            Answer::Refused(None) => format!("refused by {voters}"),
            Answer::Awaited => format!("no answer yet from {voters}"),
            Answer::Lost(why) => format!("no answer from {voters} ({why})"),
            _ => format!("{voters}: {answer}"),
        }
    });
    let replies = replies.collect::<Vec<_>>().join("; ");
    let colon = if replies.is_empty() { "" } else { ": " };
    format!("{} {} {asked}{colon}{replies}.", moment(candidacy.at), candidacy.node)
}

fn overlaps(fault: &FaultSpan, span: &Election) -> bool {
    let (begin, end) = (span.from.nanos(), (span.from + span.vacant).nanos());
    // Data lost from a disk stays lost, and matters whenever too few nodes can vote.
    let took_a_disk = matches!(fault.action, ActionKind::Wipe | ActionKind::Rot);
    let misses_some = |(cause, _): &(Cause, Duration)| matches!(cause, Cause::NoQuorumUp | Cause::LeaderDown);
    let lasts = if took_a_disk && span.why.shares.iter().any(misses_some) {
        true
    } else if fault.is_done_at_once() {
        fault.from_ns.is_some_and(|from| from >= begin)
    } else {
        fault.to_ns.is_none_or(|to| to > begin)
    };
    lasts && fault.from_ns.is_some_and(|from| from <= end)
}

/// A fault that stood in the way, in a line.
fn fault_line(fault: &FaultSpan) -> String {
    let whom = if fault.nodes.is_empty() { fault.between.clone() } else { fault.nodes.to_string() };
    let strength = fault.strength.as_ref().map_or(String::new(), |strength| format!(" {strength}"));
    let at = |nanos: Option<u64>| nanos.map(|nanos| moment(Time::from_nanos(nanos)));
    let until = at(fault.to_ns).unwrap_or_else(|| "the end".into());
    let from = at(fault.from_ns).unwrap_or_default();
    let when =
        if fault.is_done_at_once() { format!("at {from}") } else { format!("from {from} until {until}") };
    format!("{} ({}{strength}) hit {whom} {when}.", fault.name, fault.action)
}

/// The totals of a cause over many runs.
#[derive(Clone, Debug, Default)]
struct Tally {
    spans: u64,
    time: Duration,
    tried: u64,
    helped: u64,
}

fn many(arguments: &Arguments, seeds: Range<u64>, output: &Output) -> Result<Status, Failure> {
    let meant = super::inputs::either(&arguments.given.file, arguments.given.whose, output)?;
    let threads = arguments.jobs.threads();
    let runs = match &meant {
        Meant::Scenario(plan) => Err(plan),
        Meant::Profile(profile) => Ok(super::inputs::hunt(profile, &arguments.given.file, output)),
    };
    let work = |number: u64| {
        let seed = seeds.start + number;
        let plan = runs.map_or_else(|plan| Plan { seed, ..(**plan).clone() }, |it| it.hunter().plan(seed));
        explained(&plan, &runner::report(&plan), None)
    };
    let mut tallies: BTreeMap<Cause, Tally> = BTreeMap::new();
    runner::in_order(threads, seeds.end - seeds.start, work, |_, all: Vec<Explained>| {
        for explained in all {
            let tally = tallies.entry(explained.span.why.cause).or_default();
            tally.spans += 1;
            tally.time = tally.time + explained.span.vacant;
            tally.tried += u64::from(explained.tried.is_some());
            tally.helped += u64::from(explained.helps());
        }
        ControlFlow::Continue(())
    });
    if arguments.json {
        output.print(causes(&tallies))?;
    } else {
        let mut page = output.page();
        page.causes(&tallies, seeds.end - seeds.start);
        output.print(page.text)?;
    }
    Ok(Status::Held)
}

impl Page<'_> {
    fn causes(&mut self, tallies: &BTreeMap<Cause, Tally>, runs: u64) {
        let spans: u64 = tallies.values().map(|tally| tally.spans).sum();
        self.heading(
            "Causes",
            &format!("of {} without a leader in {}", counted(spans, "outage"), counted(runs, "run")),
        );
        let mut grid =
            Grid::with_head(["cause", "outages", "share", "time", "a leader without it"]).numbers(1..5);
        let mut rows: Vec<(&Cause, &Tally)> = tallies.iter().collect();
        rows.sort_by_key(|(_, tally)| std::cmp::Reverse(tally.spans));
        for (cause, tally) in rows {
            let share = |part: u64, all: u64| format!("{:.1} %", part as f64 * 100.0 / all.max(1) as f64);
            grid.rows.push(vec![
                cause.to_string(),
                count(tally.spans),
                share(tally.spans, spans),
                short(tally.time),
                share(tally.helped, tally.spans),
            ]);
        }
        self.grid(grid);
        self.paragraph(
            &format!(
                "The table counts the {SPANS} longest outages of each run, by their main cause. Each run is repeated without that cause. \
                 The last column says how often a leader then comes sooner."
            ),
            FAINT,
        );
    }
}

fn document(
    plan: &Plan,
    report: &ExtendedReport,
    broken: &BrokenRules,
    help: Option<&Help>,
    all: &[Explained],
) -> String {
    let spans = all.iter().map(|explained| {
        let span = &explained.span;
        json!({
            "span": explained.number,
            "from_ns": span.from.nanos(),
            "vacant_ns": span.vacant.nanos(),
            "cause": span.why.cause,
            "candidacies": span.why.candidacies,
            "remedy": runner::remedy(span.why.cause).map(|(_, words)| words),
            "vacant_without_ns": explained.tried.and_then(|tried| tried.vacant).map(Duration::nanos),
            "helps": explained.helps(),
        })
    });
    versioned_sorted(json!({
        "scenario": plan.name,
        "seed": plan.seed.to_string(),
        "implementation": plan.cluster.implementation.name(),
        "digest": report.digest,
        "lost_writes": report.lost_writes,
        "client_groups": client_groups(report),
        "panicked": report.panicked,
        "violations": broken.told.iter().map(|it| broken_rule::value(plan, it)).collect::<Vec<_>>(),
        "idle_candidate": runner::idle_candidate(plan, report).as_ref().map(broken_rule::idle_value),
        "more_violations": broken.more,
        "spans": spans.collect::<Vec<_>>(),
        "outages": report.outages,
        "help": help.map(help::value),
    }))
}

fn causes(tallies: &BTreeMap<Cause, Tally>) -> String {
    let rows = tallies.iter().map(|(cause, tally)| {
        json!({
            "cause": cause,
            "spans": tally.spans,
            "vacant_ns": tally.time.nanos(),
            "tried": tally.tried,
            "helped": tally.helped,
        })
    });
    versioned_sorted(json!({ "causes": rows.collect::<Vec<_>>() }))
}

//! The beginning of the answer: what failed, and what was behind it.

use super::answer::Answer;
use super::broken_rule::{show_broken_rules, show_idle_candidate};
use super::failures::{Concern, Failed, What, awaited_members};
use super::periods::{Kind, Period, total};
use super::scene_text::{show_likely_mistake, show_scene, show_stuck};
use super::words;
use crate::scene::order_behind;
use anstyle::Style;
use squall_core::check::Verdict;
use squall_core::collections::SharedSort;
use squall_core::plan::{Expectation, Plan};
use squall_core::time::{Duration, Time};
use squall_judges::format::{count, counted, moment, short};
use squall_judges::{Expected, FaultSpan, Judgement, Order, OrderState, RunVerdict, Task, with_other};
use squall_render::page::{BAD, FAINT, ODD, Page};
use squall_render::text::cold_start;
use squall_report::Report;

/// Maximum number of membership changes and handovers that are explained, and of faults that are listed as
/// active.
const ORDERS: usize = 2;
const ACTIVE: usize = 2;

/// The title, then all that failed, with the scene of the first failure.
pub(super) fn show_failures(page: &mut Page<'_>, answer: &Answer<'_>) {
    show_run_title(page, answer);
    let inspection = &answer.evidence.inspection;
    if answer.is_finding {
        page.paragraph(&answer.plan.description(), FAINT);
    } else {
        let is_group = |failed: &&Failed<'_>| matches!(failed.what, What::Group(_));
        answer.failed.iter().filter(is_group).for_each(|failed| show_behind(page, answer, failed));
    }
    inspection.scene.iter().for_each(|scene| show_likely_mistake(page, scene, answer.is_finding));
    show_rules(page, answer);

    let report = answer.report;
    if matches!(report.verdict, RunVerdict::Livelock | RunVerdict::Vacuous | RunVerdict::Undecided)
        && report.ending.limit().is_none()
    {
        page.heading("Verdict", &report.verdict.to_string());
        page.paragraph(&format!("{}.", reason(report)), ODD);
    }
    for failed in &answer.failed {
        if let What::Expectation(expected) = failed.what {
            show_expectation(page, answer, failed, expected);
        }
    }
    if !answer.is_finding {
        show_orders(page, answer);
    }
}

/// The nodes involved in the first failure, and those of a stuck cluster.
pub(super) fn show_nodes(page: &mut Page<'_>, answer: &Answer<'_>) {
    let inspection = &answer.evidence.inspection;
    inspection.scene.iter().for_each(|scene| show_scene(page, scene));
    if !answer.evidence.broken.told.is_empty() && answer.evidence.has_harness {
        let text = "Writes and disks above are Squall's mirror of each node's memory, not the Raft's files.";
        page.paragraph(text, FAINT);
    }
    if inspection.is_about_end
        || !answer.is_finding
        || inspection.stuck.as_ref().is_some_and(|stuck| stuck.at.is_some())
    {
        inspection.stuck.iter().for_each(|stuck| show_stuck(page, stuck));
    }
}

/// The changes and handovers that failed.
fn show_orders(page: &mut Page<'_>, answer: &Answer<'_>) {
    let mut shown = 0;
    for failed in &answer.failed {
        if let What::Order(order, more) = failed.what
            && shown < ORDERS
        {
            shown += 1;
            show_order(page, answer, failed, order, more);
        }
    }

    let more = answer.failed.iter().filter_map(|failed| match failed.what {
        What::Order(_, more) => Some(more as u64 + 1),
        _ => None,
    });
    if let more @ 1.. = more.skip(ORDERS).sum::<u64>() {
        let text = format!("Other changes and handovers that failed: {}. --json has them.", count(more));
        page.gap();
        page.paragraph(&text, FAINT);
    }
}

/// The first line of the answer about the phase at this place.
pub(super) fn show_phase_title(page: &mut Page<'_>, answer: &Answer<'_>, place: usize) {
    show_first_line(page, answer, &format!("phase {} of {}", place + 1, answer.report.outages.len()));
    show_outage_and_phases(page, answer);
}

/// The first line, with the harm that every report shows below it.
fn show_first_line(page: &mut Page<'_>, Answer { plan, report, .. }: &Answer<'_>, subject: &str) {
    let whose = format!("seed {}{}", plan.seed, with_other(plan.cluster.implementation));
    let is_unsafe = report.checks.iter().any(|check| matches!(check.verdict, Verdict::Violated(_)));
    page.title(&plan.name, &format!("{whose}: {}{subject}", if is_unsafe { "unsafe; " } else { "" }));
    page.harm(report);
}

/// The first lines of the answer about a whole run.
fn show_run_title(page: &mut Page<'_>, answer: &Answer<'_>) {
    let report = answer.report;
    let harm = match (report.service.invoked, report.clients.outages) {
        (0, _) => format!("no leader for {} of", short(report.time_without_leader())),
        (_, 0) => "no outage in".into(),
        (_, outages) => format!("{}, {} of", counted(outages, "outage"), short(report.clients.downtime)),
    };
    show_first_line(page, answer, &format!("{harm} {}", short(report.simulated)));
    show_outage_and_phases(page, answer);
}

/// Relates the numbers of phases to the outages of clients.
fn show_outage_and_phases(page: &mut Page<'_>, answer: &Answer<'_>) {
    let report = answer.report;
    if let Some(outage) = report.client_outages.iter().max_by_key(|outage| outage.length()) {
        let which = if report.clients.outages == 1 { "The" } else { "The longest" };
        let numbers: Vec<usize> = report.phases_of(outage).iter().map(|phase| phase.place + 1).collect();
        let time = words::lasting(outage.length(), outage.from);
        page.paragraph(
            &format!("{which} outage of the clients took {time}, in {}.", words::phases(&numbers)),
            FAINT,
        );
    }

    // The cold start has a number, so a reader would look for it in vain among the stories.
    let mut told = answer.stories.iter().flat_map(|(story, _)| story.periods()).chain(&answer.left_out);
    if let [first, _, ..] = report.outages.as_slice()
        && first.from == Time::ZERO
        && !told.any(|period| period.id() == (Kind::Outage, 0))
    {
        page.paragraph(
            &format!(
                "A phase is a period without a leader or without progress. Phase 1 is the cold start: {}.",
                short(first.length)
            ),
            FAINT,
        );
    }
}

/// The rules that broke, also those that were waived.
pub(super) fn show_rules(page: &mut Page<'_>, Answer { report, evidence, .. }: &Answer<'_>) {
    if report.ending.limit().is_some() {
        page.stop_at_limit(report, "explain");
    } else if let Some(why) = report.ending.failure().filter(|_| evidence.broken.told.is_empty()) {
        page.paragraph(
            &format!("The run broke off at {}: {why}", moment(Time::ZERO + report.simulated)),
            BAD,
        );
    }
    show_broken_rules(page, evidence);
    evidence.idle.iter().for_each(|idle| show_idle_candidate(page, idle));

    for waiver in &report.waivers {
        let rules: Vec<_> = report
            .checks
            .iter()
            .filter(|check| {
                matches!(check.verdict, Verdict::Violated(_)) && report.waiver(check) == Some(waiver)
            })
            .map(|check| check.name)
            .collect();
        if !rules.is_empty() {
            page.heading("Waived", &format!("from {} on", moment(waiver.since)));
            let (why, rules) = (&waiver.why, rules.join(", "));
            let text = format!("These rules broke, but Raft does not promise them once {why}: {rules}.");
            page.paragraph(&text, Style::new());
        }
    }
}

/// An expectation that failed, with its evidence and what was behind it.
fn show_expectation(page: &mut Page<'_>, answer: &Answer<'_>, failed: &Failed<'_>, expected: &Expected) {
    page.heading("Expectation failed", &expected.text);
    page.paragraph(&format!("Evidence: {}.", expected.why), BAD);
    if answer.is_finding {
        return;
    }
    cold_start(expected, answer.report).iter().for_each(|hint| page.paragraph(hint, ODD));

    // The members at the end depend on the last change that failed. Earlier ones may be made up for.
    let changes = answer.report.orders.iter().filter(|order| matches!(order.task, Task::Change(_)));
    let done = changes.clone().filter(|order| order.state == OrderState::Done);
    let is_about_members = matches!(expected.expectation, Expectation::Members { .. });
    let awaited = match expected.expectation {
        Expectation::Members { .. } => {
            // A change that was done is refused if it is asked for again.
            let is_repeat = |order: &Order| {
                let earlier = done.clone().rfind(|done| done.from <= order.from);
                earlier.is_some_and(|done| done.task == order.task)
            };
            changes.clone().rfind(|order| order.state != OrderState::Done && !is_repeat(order))
        }
        Expectation::NoFailedTransfer { .. } => {
            failed.period.and_then(|period| order_behind(answer.report, expected.expectation, period))
        }
        _ => None,
    };
    let skipped = answer.report.skipped.first().filter(|_| failed.period.is_none());
    match (awaited, skipped, done.clone().next_back().filter(|_| is_about_members)) {
        (Some(order), ..) => {
            let text = format!("Caused by: the {} {}.", task(order.task), ending(order));
            page.paragraph(&text, Style::new());
        }
        (_, Some((name, why)), _) => {
            page.paragraph(&format!("The fault {name} was skipped: {why}."), Style::new());
        }
        (.., Some(last)) => {
            let (task, at) = (task(last.task), moment(last.since));
            page.paragraph(&format!("The {task} was done at {at}, and none after it."), Style::new());
        }
        _ => show_behind(page, answer, failed),
    }
}

/// A membership change or handover that failed, as did `more` others in the same way.
fn show_order(page: &mut Page<'_>, answer: &Answer<'_>, failed: &Failed<'_>, order: &Order, more: usize) {
    let (title, what) = match order.task {
        Task::Change(change) => ("Membership change", change.to_string()),
        Task::Handover(to) => ("Handover", format!("from {} to {to}", order.leader)),
        _ => return,
    };
    let fault = order.fault.and_then(|place| answer.report.faults.get(place));
    let name = fault.map_or(String::new(), |fault| format!(" ({})", fault.name));
    let more = if more > 0 { format!(", and {} more", count(more as u64)) } else { String::new() };
    page.heading(&format!("{title} {}", ending(order)), &format!("{what}{name}{more}"));
    page.paragraph(&course(order, Time::ZERO + answer.report.simulated), BAD);
    show_behind(page, answer, failed);
}

/// The periods behind a failure, or else the faults that were active in its time. The faults behind a
/// period are left to its story, which has their proofs.
fn show_behind(page: &mut Page<'_>, answer: &Answer<'_>, failed: &Failed<'_>) {
    let concern = failed.what.concern();
    let Some(period) = failed.period.filter(|_| concern != Concern::Nothing) else { return };
    if failed.behind.is_empty() {
        return page.paragraph(&unexplained(answer.report, failed, period), Style::new());
    }

    let label = match failed.what {
        What::Expectation(Expected {
            expectation:
                Expectation::Availability { .. }
                | Expectation::AvailabilityFor { .. }
                | Expectation::Latency { .. },
            ..
        }) => format!("Cause of its worst period, from {} to {}", moment(period.0), moment(period.1)),
        What::Expectation(Expected { expectation: Expectation::Settled { .. }, .. }) => "Caused by".into(),
        What::Group(_) => "Cause of its longest wait".into(),
        _ if concern == Concern::Any => "At that time".into(),
        _ => "Caused by".into(),
    };

    let mut text = format!("{label}: {}.", words::periods(&failed.behind));
    if concern == Concern::Service {
        text += &clients_wait(answer.plan, &failed.behind, period.1.since(period.0)).unwrap_or_default();
    }
    page.paragraph(&text, Style::new());
}

/// A sentence for a failure of this length that is mostly the wait of clients after a short election.
fn clients_wait(plan: &Plan, behind: &[Period<'_>], length: Duration) -> Option<String> {
    let timeout = plan.clients.as_ref()?.timeout;
    let election = total(behind.iter().filter(|period| period.election.is_some()));

    // A client waits for one to three timeouts. The election is short if it takes less than a quarter of one.
    let is_wait = (timeout..=timeout.saturating_mul(3)).contains(&length);
    (is_wait && election > Duration::ZERO && election.saturating_mul(4) < timeout).then(|| {
        let election = short(election);
        format!(
            " The election took only {election}, but a client waits {timeout} \
             for a node that does not answer."
        )
    })
}

/// Why a run has no verdict of pass or fail.
fn reason(report: &Report) -> String {
    let reason = report.reason().unwrap_or_default();
    match report.expectations.iter().find(|expected| expected.verdict == Judgement::Vacuous) {
        Some(expected) if report.verdict == RunVerdict::Vacuous => {
            format!("Not tested: {}: {}", expected.text, expected.why)
        }
        _ => format!("Why: {reason}"),
    }
}

/// A sentence for a failure that no period explains.
fn unexplained(report: &Report, failed: &Failed<'_>, period: (Time, Time)) -> String {
    let (own, awaited) = match failed.what {
        What::Order(order, _) => (order.fault, Some(awaited_members(order.task))),
        _ => (None, None),
    };
    let others =
        report.faults.iter().enumerate().filter(|(place, _)| Some(*place) != own).map(|(_, fault)| fault);
    let mut active: Vec<&FaultSpan> = others.filter(|fault| words::is_active(fault, period)).collect();

    // Those that hit the awaited member come first.
    active
        .sort_shared_by_key(|fault| awaited.is_some_and(|nodes| nodes.intersection(fault.nodes).is_empty()));
    if active.is_empty() {
        return "Nothing was in the way: there was no outage and no fault at that time.".into();
    }

    let more = active.len().saturating_sub(ACTIVE);
    let more = if more > 0 { format!("; {} more", count(more as u64)) } else { String::new() };
    let lines: Vec<String> = active.iter().take(ACTIVE).map(|fault| words::fault_line(fault)).collect();
    format!("No outage or lag explains it. At that time: {}{more}.", lines.join("; "))
}

fn task(task: Task) -> String {
    match task {
        Task::Change(change) => format!("change to {change}"),
        Task::Handover(to) => format!("handover to {to}"),
        _ => "request".into(),
    }
}

/// How an order failed, as the rest of a sentence.
fn ending(order: &Order) -> &'static str {
    match order.state {
        _ if order.is_open() => "never ended",
        _ if order.is_refused() => "was refused",
        OrderState::Overtaken(_) => "was overtaken",
        _ => "was given up",
    }
}

/// What became of an order in a run that ended at `end`, and what it awaited.
fn course(order: &Order, end: Time) -> String {
    let leader = order.leader;
    let from = moment(order.from);
    let members = awaited_members(order.task);
    let after = short(order.since.since(order.from));
    let awaited = match (order.task, order.state) {
        (Task::Handover(to), OrderState::Begun) => format!("{to} to catch up"),
        (Task::Handover(to), _) => format!("{to} to be elected"),
        (_, OrderState::Begun) if !members.is_empty() => format!("{members} to catch up"),
        _ => "a quorum to commit it".into(),
    };

    let rest = match order.state {
        OrderState::ChangeRefused(why) => return format!("{leader} refused it at {from}: {why}."),
        OrderState::HandoverRefused(why) => return format!("{leader} refused it at {from}: {why}."),
        OrderState::GivenUp(Some(why)) => format!("and gave up after {after}: {why}"),
        OrderState::GivenUp(None) => format!("and gave up after {after}: {members} had not been elected"),
        OrderState::Overtaken(node) if node == leader => {
            format!("but lost leadership, and was elected again {after} later")
        }
        OrderState::Overtaken(node) => format!("but {node} was elected {after} later"),
        _ => {
            let (ending, time) =
                order.leader_down_at.map_or(("the run ended", end), |at| ("it went down", at));
            format!("and waited for {awaited} until {ending}, {} later", short(time.since(order.from)))
        }
    };
    format!("{leader} began it at {from}, {rest}.")
}

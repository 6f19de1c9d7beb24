//! The section of a report that says what the run did to the servers: crashes, cuts, losses and delays.

use super::last;
use crate::lab::faults::{end_of, start_of};
use crate::lab::run::Run;
use crate::lab::text::{TITLE, Text, seconds, server, servers};
use squall_core::plan::{Action, Fault, Plan, Shape, Target};
use squall_core::rng::Distribution;
use squall_core::time::{Duration, Time};
use squall_judges::format::counted;

/// Maximum number of faults in a report. The last ones are shown.
const MOST_FAULTS: usize = 6;

/// Writes the section for a run that failed at this time.
pub(super) fn write(run: &Run, failed_at: Time, text: &mut Text) {
    let has_begun = |fault: &&Fault| start_of(fault).is_some_and(|start| start <= failed_at);
    let faults: Vec<&Fault> = run.script.faults.iter().filter(has_begun).collect();

    text.heading(TITLE, &heading(run.script.cluster.voters, faults.len()));
    for fault in last(&faults, MOST_FAULTS) {
        write_fault(fault, failed_at, text);
    }

    write_losses(run, text);
    write_slow_saves(&run.script, &faults, text);
}

/// The heading for a run with these numbers of servers and faults.
fn heading(servers: u32, faults: usize) -> String {
    let servers = counted(servers.into(), "server");
    if faults == 0 {
        return format!("The run has {servers}, and none crashes or is cut off");
    }

    let note = if faults > MOST_FAULTS { "; these are the last" } else { "" };
    format!("The run has {servers} and {}{note}", counted(faults as u64, "fault"))
}

/// Writes the line of a fault. It names the fault's end only if the run got there.
fn write_fault(fault: &Fault, failed_at: Time, text: &mut Text) {
    let Some(start) = start_of(fault) else { return };

    let mut line = describe(&fault.action);
    if let Some(end) = end_of(fault)
        && end <= failed_at
    {
        line += &format!(", until {}", seconds(end));
    }
    text.at_time(start, &line);
}

/// Says how many messages the network has lost or delayed, if any.
fn write_losses(run: &Run, text: &mut Text) {
    let mut losses = Vec::new();
    if run.lost > 0 {
        losses.push(format!("lost {}", counted(run.lost, "message")));
    }
    if run.late > 0 {
        losses.push(format!("delayed {}", counted(run.late, "message")));
    }

    if !losses.is_empty() {
        text.indented(&format!("The network has {}.", losses.join(", and ")));
    }
}

/// Says that saves take time, if they do and that matters. In the course they take none.
fn write_slow_saves(plan: &Plan, faults: &[&Fault], text: &mut Text) {
    let has_crash = faults.iter().any(|fault| matches!(fault.action, Action::Crash(_)));
    let saves_take_time = plan.cluster.disk.flush != Distribution::Constant(Duration::ZERO);
    if has_crash && saves_take_time {
        text.indented(
            "In this run a save takes a moment, and later messages wait for it. A crash in that moment \
             counts as one before the save.",
        );
    }
}

/// A scripted fault in words.
fn describe(action: &Action) -> String {
    match action {
        Action::Crash(target) => format!("crash of {}", name_of(target)),
        Action::Partition(Shape::Isolate(target)) => format!("{} cut off", name_of(target)),
        Action::Partition(Shape::Groups(groups)) => {
            let mut sides = Vec::new();
            for group in groups {
                let members: Vec<String> = group.iter().map(name_of).collect();
                sides.push(members.join(", "));
            }
            format!("partition into {}", sides.join(" | "))
        }
        Action::Partition(Shape::Cut(edges)) => {
            let mut links = Vec::new();
            for edge in edges {
                let arrow = if edge.one_way { ">" } else { "-" };
                links.push(format!("{}{arrow}{}", name_of(&edge.from), name_of(&edge.to)));
            }
            format!("links cut: {}", links.join(" "))
        }
        Action::Clog(_) => "some messages held back".to_owned(),
        Action::Delay { .. } => "all messages delayed".to_owned(),
        other => other.kind().noun().to_owned(),
    }
}

/// The servers that a fault hits, by their names in the lab.
fn name_of(target: &Target) -> String {
    match target {
        Target::Node(node) => server(*node),
        Target::Nodes(nodes) => servers(nodes.iter()),
        Target::Rest => "the others".to_owned(),
        _ => "some servers".to_owned(),
    }
}

//! Settles what single lines leave open about a stream: its system, its year, and its place in time.

use crate::diagnosis::{Level, System};
use crate::event::{Event, Fact};
use crate::known::Weight;
use crate::read::{Logs, Program, Run};
use crate::time::{Span, Time};
use std::collections::BTreeSet;

/// Gives streams their system, drops the events of those that have none, and completes all times.
pub(super) fn settle(logs: &mut Logs, runs: &[Run], events: &mut Vec<Event>) {
    settle_systems(logs, runs);
    events.retain(|event| match logs.streams[event.stream].system {
        // Only HashiCorp's programs mark their errors so. Above etcd, these are the lines of some script.
        Some(System::Etcd) => !event.text.starts_with("==> "),
        system => system.is_some(),
    });
    add_years(logs, events);
    place_untimed(logs, events);
}

fn settle_systems(logs: &mut Logs, runs: &[Run]) {
    let stated: BTreeSet<System> = logs.streams.iter().filter_map(|stream| stream.system).collect();
    let only = stated
        .first()
        .copied()
        .filter(|_| stated.iter().filter(|system| **system != System::HashiCorp).count() <= 1);

    // A member that fails to start may print nothing but the error. Beside the logs of a cluster, a file of
    // no known program counts only for such a line. Alone, it counts if it hints at a program.
    for run in runs {
        let is_grave = run.level == Level::Fatal || run.weight() >= Some(Weight::Obstacle);
        let is_of_a_log = run.is_timed || run.known.is_some();
        let stream = &mut logs.streams[run.quote.stream];
        if stream.system.is_some() || !(is_grave || (stated.is_empty() && is_of_a_log)) {
            continue;
        }

        let file = &logs.files[stream.file];
        let by_file = Program::named_in(file.name.rsplit(['/', '\\']).next().unwrap_or_default());
        let hint = stream.hint.or(by_file).filter(|_| file.unread_program.is_none());
        let is_whole_file = stream.source.is_empty() && run.level == Level::Fatal;
        stream.system = only.filter(|_| is_whole_file).or(hint.map(|program| program.system));
        stream.program = stream.program.or(hint.and_then(|program| program.name));
    }

    // Lines that any program with HashiCorp's Raft has are of the one that other lines name.
    let is_exact = |system: &System| !matches!(system, System::Etcd | System::HashiCorp);
    let exact = logs.streams.iter().filter_map(|stream| stream.system).find(is_exact);
    for stream in logs.streams.iter_mut().filter(|stream| stream.system == Some(System::HashiCorp)) {
        let hint = stream.hint.or_else(|| Program::named_in(&stream.source));
        stream.system = exact.or(hint.map(|program| program.system).filter(is_exact)).or(stream.system);
        stream.program = stream.program.or(hint.and_then(|program| program.name));
    }
}

/// Gives times of syslog the year and zone of other lines.
fn add_years(logs: &mut Logs, events: &mut [Event]) {
    let dated = events.iter().map(|event| event.time).find(|time| time.is_known() && time.has_year());
    let with_year = |time: Time, shift: Option<Span>| match (shift, dated) {
        _ if time.has_year() => time,
        (Some(shift), _) => time + shift,
        (None, dated) => dated.map_or(time, |dated| time.in_year_near(dated)),
    };

    for stream in &mut logs.streams {
        let Some(period) = stream.period else { continue };
        let [first, last] = <[Time; 2]>::from(period).map(|time| with_year(time, stream.syslog_shift));
        stream.period = Some((first.min(last), first.max(last)));
    }
    for event in events {
        event.time = with_year(event.time, logs.streams[event.stream].syslog_shift);
    }
}

/// If some lines have times, those before the first time of their stream go to that time. A stream without
/// any goes to the end, since it tells how things stand. Its elections can't be placed, and are dropped.
fn place_untimed(logs: &mut Logs, events: &mut Vec<Event>) {
    let periods =
        logs.streams.iter().filter(|stream| stream.system.is_some()).filter_map(|stream| stream.period);
    let Some(end) = periods.map(|(_, until)| until).max() else { return };

    events.retain_mut(|event| {
        if event.time.is_known() {
            return true;
        }
        let stream = &logs.streams[event.stream];
        event.time = stream.period.map_or(end, |(from, _)| from);

        let needs_no_time =
            matches!(event.fact, Fact::Complained(_) | Fact::Panicked | Fact::StartFailed | Fact::Named);
        logs.files[stream.file].untimed += u64::from(!needs_no_time && !event.fact.is_introduction());
        needs_no_time
    });
}

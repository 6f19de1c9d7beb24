//! Settles what single lines leave open about a stream: its system, its year, and its place in time.
//!
//! A *stream* is the lines of one file that have the same prefix. That prefix is its *source*.

use crate::diagnosis::{Level, System};
use crate::event::{Event, Fact};
use crate::known::Weight;
use crate::read::{Logs, Program, Run};
use crate::text::begins;
use crate::time::{Span, Time};
use squall_core::collections::SortedSet;

/// Gives streams their system, drops the events of those that have none, and completes all times.
pub(super) fn settle(logs: &mut Logs, runs: &[Run], events: &mut Vec<Event>) {
    guess_missing_systems(logs, runs);
    disown_foreign_sections(logs, events);
    narrow_down_hashicorp(logs);
    events.retain(|event| match logs.streams[event.stream].system {
        // Only HashiCorp's programs mark their errors so. Above etcd, these are the lines of some script.
        Some(System::Etcd) => !event.text.starts_with("==> "),
        system => system.is_some(),
    });

    add_years(logs, events);
    place_untimed(logs, events);
}

/// Takes the system from the sections of a bundle that are of other programs, which often quote a server's
/// errors. Only a line that names its member outweighs the title.
fn disown_foreign_sections(logs: &mut Logs, events: &[Event]) {
    let of_members: SortedSet<usize> =
        events.iter().filter(|event| event.own.is_some()).map(|event| event.stream).collect();
    for (number, stream) in logs.streams.iter_mut().enumerate() {
        if stream.has_foreign_title() && !of_members.contains(&number) {
            stream.system = None;
        }
    }
}

/// Gives a system to streams that have complaints, but no line that states a system.
fn guess_missing_systems(logs: &mut Logs, runs: &[Run]) {
    // `HashiCorp` stands for any program with that Raft, so it does not count as a second system.
    let stated: SortedSet<System> = logs.streams.iter().filter_map(|stream| stream.system).collect();
    let distinct = stated.iter().filter(|system| **system != System::HashiCorp).count();
    let only_system = if distinct <= 1 { stated.first().copied() } else { None };

    for run in runs {
        // A member that fails to start may print nothing but the error. Beside the logs of a cluster, a file
        // of no known program counts only for such a line. Alone, it counts if it looks like a log.
        let is_grave = run.level == Level::Fatal || run.weight() >= Some(Weight::Obstacle);
        let is_of_a_log = run.is_timed || run.known.is_some() || begins(&run.quote.text, "failed to ");
        let counts = is_grave || (stated.is_empty() && is_of_a_log);
        let stream = &mut logs.streams[run.quote.stream];
        let is_beside_server = stream.has_foreign_prefix() && !stated.is_empty();
        if stream.system.is_some() || !counts || is_beside_server {
            continue;
        }

        // The lines or the file's name may hint at a program, unless the file is of one that is not read.
        let file = &logs.files[stream.file];
        let file_name = file.name.rsplit(['/', '\\']).next().unwrap_or_default();

        // Clients name their logs after etcd too. The server's own logger would have been recognised.
        let named =
            Program::named_in(file_name).filter(|program| program.system != System::Etcd || !run.is_timed);
        if file.unread_program.is_none()
            && let Some(hint) = stream.hint.or(named)
        {
            stream.system = Some(hint.system);
            stream.program = stream.program.or(hint.name);
        }

        // A fatal error without a prefix belongs to the system of the other logs, whatever it hints at.
        if stream.source.is_empty() && run.level == Level::Fatal {
            stream.system = only_system.or(stream.system);
        }
    }
}

/// Tells the system of streams whose lines could be of any program with HashiCorp's Raft.
fn narrow_down_hashicorp(logs: &mut Logs) {
    let is_product = |system: &System| !matches!(system, System::Etcd | System::HashiCorp);
    let stated = logs.streams.iter().filter_map(|stream| stream.system).find(is_product);

    for stream in &mut logs.streams {
        if stream.system != Some(System::HashiCorp) {
            continue;
        }

        // The product that another stream has counts more than a hint in this one.
        let hint = stream.hint.or_else(|| Program::named_in(&stream.source));
        let hinted = hint.map(|program| program.system).filter(is_product);
        stream.system = stated.or(hinted).or(stream.system);
        stream.program = stream.program.or(hint.and_then(|program| program.name));
    }
}

/// Gives times of syslog the year and zone of other lines.
fn add_years(logs: &mut Logs, events: &mut [Event]) {
    let dated = events.iter().map(|event| event.time).find(|time| time.is_known() && time.has_year());

    // The two ends of a period may get different years, and so change places.
    for stream in &mut logs.streams {
        let Some((first, last)) = stream.period else { continue };
        let first = with_year(first, stream.syslog_shift, dated);
        let last = with_year(last, stream.syslog_shift, dated);
        stream.period = Some((first.min(last), first.max(last)));
    }

    for event in events {
        event.time = with_year(event.time, logs.streams[event.stream].syslog_shift, dated);
    }
}

/// Completes a time that has no year: by the shift that its own stream shows, or else by a dated line.
fn with_year(time: Time, shift: Option<Span>, dated: Option<Time>) -> Time {
    if time.has_year() {
        return time;
    }
    match shift {
        Some(shift) => time + shift,
        None => dated.map_or(time, |dated| time.in_year_near(dated)),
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

        // A file counts the events that are dropped, except for those that only tell who is who.
        let needs_no_time =
            matches!(event.fact, Fact::Complained(_) | Fact::Panicked | Fact::StartFailed | Fact::Named);
        if !needs_no_time && !event.fact.is_introduction() {
            logs.files[stream.file].untimed += 1;
        }
        needs_no_time
    });
}

/// A stream's prefix if that says more than the program, or else its file without the marks of rotation.
///
/// Without a prefix, `etcd-1.log` and `etcd-1.log.2.gz` both give `etcd-1`.
pub(super) fn source(logs: &Logs, stream: usize) -> String {
    let stream = &logs.streams[stream];
    if !stream.source.is_empty() && Program::called(&stream.source).is_none() {
        return stream.source.clone();
    }

    // Rotation adds a date, or a number after `.log`. Other numbers, as in `etcd-1`, tell members apart.
    let mut path = stream.path_in_bundle().unwrap_or(&logs.files[stream.file].name);
    while let Some((stem, end)) = path.rsplit_once(['.', '-']) {
        let is_number = end.bytes().all(|byte| byte.is_ascii_digit());
        let is_rotation = is_number && (end.len() >= "20260105".len() || stem.ends_with(".log"));
        if !is_rotation && !["gz", "log", "txt", "json", "previous"].contains(&end) {
            break;
        }
        path = stem;
    }
    path.to_owned()
}

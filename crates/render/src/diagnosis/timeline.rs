//! Who led, who was away and when clients could not write, as lanes over time.

use crate::page::{BAD, FAINT, GOOD, ODD, Page};
use squall_logs::{Cluster, Span, State, Time};

/// Maximum number of lanes of each kind, and length of the names in them.
const LANES: usize = 9;
const NAME: usize = 20;

/// What a lane of the timeline shows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shows {
    Leader,
    Outages,
    /// A member that was not serving, or that campaigned in vain.
    Trouble,
}

/// A lane of the timeline, with periods in microseconds from the start of the logs.
pub(crate) struct Lane {
    pub(crate) name: String,
    pub(crate) shows: Shows,
    pub(crate) periods: Vec<(u64, u64)>,
}

/// The label of a time on the axis, given in microseconds from the start.
pub(crate) fn tick(cluster: &Cluster, micros: u64) -> String {
    let time = cluster.from.after(micros);
    let (day, clock) = (time.day(), time.clock());
    match (cluster.until - cluster.from).micros() / 1_000_000 {
        ..10 => clock[..10].to_owned(),
        10..86_400 => clock[..8].to_owned(),
        _ => format!("{} {}", day[day.len().saturating_sub(6)..].trim_start_matches('-'), &clock[..5]),
    }
}

pub(crate) fn lanes(cluster: &Cluster) -> Vec<Lane> {
    let mut lanes: Vec<Lane> = Vec::new();
    let mut add = |name: String, shows, from: Time, length: Span| {
        let from = (from - cluster.from).micros();
        let period = (from, from.saturating_add(length.micros()));
        if let Some(lane) = lanes.iter_mut().find(|lane| lane.name == name) {
            lane.periods.push(period);
        } else if lanes.iter().filter(|lane| lane.shows == shows).count() < LANES {
            lanes.push(Lane { name, shows, periods: vec![period] });
        }
    };

    for reign in &cluster.leaders {
        add(
            format!("{} leads", shortened(&reign.leader)),
            Shows::Leader,
            reign.from,
            reign.until - reign.from,
        );
    }
    for outage in super::history::outages(cluster) {
        add("no writes".into(), Shows::Outages, outage.from, outage.length);
    }

    for member in &cluster.members {
        let ends = member.states.iter().skip(1).map(|next| next.from).chain([cluster.until]);
        for (period, until) in member.states.iter().zip(ends) {
            if let Some(state) = label(period.state) {
                add(
                    format!("{} {state}", shortened(&member.name)),
                    Shows::Trouble,
                    period.from,
                    until - period.from,
                );
            }
        }
    }
    lanes
}

/// The words for a state that gets a lane.
const fn label(state: State) -> Option<&'static str> {
    Some(match state {
        State::Silent => "silent",
        State::CutOff => "cut off",
        State::Behind => "behind",
        State::OutOfSpace => "full",
        State::Down => "down",
        State::Sealed => "sealed",
        State::InAnotherCluster => "astray",
        State::FailingToStart => "failing",
        State::Removed => "removed",
        State::Stuck => "stuck",
        State::Duplicate => "a copy",
        _ => return None,
    })
}

/// A name without its middle, if it is too long.
fn shortened(name: &str) -> String {
    let letters: Vec<char> = name.chars().collect();
    if letters.len() <= NAME {
        return name.into();
    }

    let start = &letters[..NAME / 2];
    let end = &letters[letters.len() - (NAME - 1) / 2..];
    start.iter().chain(&['…']).chain(end).collect()
}

/// The timeline in characters.
pub(super) fn strip(page: &mut Page<'_>, cluster: &Cluster) {
    let lanes = lanes(cluster);
    let Some(indent) = lanes.iter().map(|lane| lane.name.chars().count() + 2).max() else { return };
    let cells = page.room() - indent;
    let length = (cluster.until - cluster.from).micros().max(1);

    let quarter = cells / 4;
    let ticks =
        (0..4).map(|at| format!("{:quarter$}", tick(cluster, length / cells as u64 * (at * quarter) as u64)));
    page.text += &format!("  {:indent$}{}\n", "", page.styled(FAINT, ticks.collect::<String>().trim_end()));

    let cell =
        |micros: u64| (u128::from(micros.min(length - 1)) * cells as u128 / u128::from(length)) as usize;
    for lane in lanes {
        let (mark, style) = match lane.shows {
            Shows::Leader => ('━', GOOD),
            Shows::Outages => ('×', BAD),
            Shows::Trouble => ('┄', ODD),
        };
        let mut marks = vec![' '; cells];
        for (from, until) in lane.periods {
            marks[cell(from)..=cell(until)].fill(mark);
        }
        let marks = page.styled(style, String::from_iter(marks).trim_end());
        page.text += &format!("  {:indent$}{marks}\n", lane.name);
    }
}

//! The timeline of a run: roles of the nodes, faults, and periods without a leader.

use super::charts::Chart;
use super::frame::{Axis, Drawing, Frame, LEFT, area_symbol, n, rows, stack, wide};
use super::tables;
use crate::over_time;
use maud::{Html, html};
use squall_core::collections::SharedSort;
use squall_core::replica::Role;
use squall_core::time::Time;
use squall_judges::format::{counted, moment, short};
use squall_judges::{Election, FaultSpan, Lane, State, Stretch, Timelines};
use squall_report::Report;

/// Height of a lane, of the bars in it, and of a row of labels.
const LANE: f64 = 26.0;
const BAR: f64 = 18.0;
const ROW: f64 = 20.0;
/// Maximum number of rows of names, for periods without a leader and for faults.
const ROWS: (usize, usize) = (3, 6);
/// Maximum number of faults and of periods without a leader; the longest are drawn.
const FAULTS: usize = 500;
const SPANS: usize = 1_000;

/// The order in which states are drawn, so that short ones stay visible.
const LAYERS: [State; 6] = [
    State::Up(Role::Follower),
    State::Up(Role::Leader),
    State::Down,
    State::Paused,
    State::Up(Role::PreCandidate),
    State::Up(Role::Candidate),
];

/// Vertical positions.
struct Layout {
    axis: Axis,
    vacancies: f64,
    faults: f64,
    lanes: f64,
    bottom: f64,
}

pub(super) fn chart<'a>(report: &'a Report, timelines: &'a Timelines) -> Chart<'a> {
    let about = format!(
        "{} over {}: a lane for each node with its role, the faults, and {} without a leader. The tables have the same data.",
        report.scenario,
        short(report.simulated),
        counted(report.elections.len() as u64, "period")
    );
    let title = format!("Timeline of {}", report.scenario);
    Chart::new(("timeline", &title, &about), |frame| draw(frame, report, timelines))
}

fn draw(frame: Frame, report: &Report, timelines: &Timelines) -> Drawing {
    let axis = frame.axis(report.simulated.nanos());
    let (names, vacancies) = vacancies(report, axis);
    let (marks, faults) = faults(report, axis);
    let name_rows = names.iter().filter_map(|name| name.row.map(|row| row + 1)).max().unwrap_or(0) as f64;
    let fault_rows = marks.iter().filter_map(|mark| mark.row.map(|row| row + 1)).max().unwrap_or(0) as f64;
    let vacancies_at = 8.0 + name_rows * ROW;
    let faults_at = vacancies_at + ROW + 6.0;
    let lanes = faults_at + fault_rows * ROW + 8.0;
    let bottom = lanes + LANE * timelines.lanes.len() as f64 + 4.0;
    let layout = Layout { axis, vacancies: vacancies_at, faults: faults_at, lanes, bottom };
    let unnamed = marks.iter().filter(|mark| mark.row.is_none()).count();
    let notes = notes(timelines, vacancies, faults, unnamed);
    let content = html! {
        (patterns(frame))
        (axis.ticks(layout.lanes - 4.0, bottom))
        (draw_vacancies(report, &layout, &names))
        (draw_faults(&layout, &marks, timelines.lanes.len()))
        @for (at, lane) in timelines.lanes.iter().enumerate() {
            (draw_lane(lane, axis, lanes + LANE * at as f64))
        }
    };
    let notes = notes.iter().map(|note| frame.legend(note, &[]));
    stack([(bottom + 28.0, content), legend(frame)].into_iter().chain(notes))
}

/// Patterns, for states that colour alone doesn't distinguish.
fn patterns(frame: Frame) -> Html {
    html! {
        defs {
            pattern id={ "hatch-down-" (frame.name) } width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)" {
                path.hatch d="M0 0V6" {}
            }
            pattern id={ "hatch-paused-" (frame.name) } width="5" height="5" patternUnits="userSpaceOnUse" { path.hatch d="M0 0V5" {} }
        }
    }
}

/// A period without a leader.
struct Vacancy {
    from: u64,
    to: u64,
    cause: &'static str,
    /// The row of the cause's name, if there is room.
    row: Option<usize>,
}

/// The periods without a leader to draw, and the number left out.
fn vacancies(report: &Report, axis: Axis) -> (Vec<Vacancy>, usize) {
    let mut spans: Vec<_> = report.elections.iter().collect();
    spans.sort_shared_by_key(|span| std::cmp::Reverse(span.vacant));
    let left_out = spans.len().saturating_sub(SPANS);
    spans.truncate(SPANS);
    let extent = |span: &&Election| {
        let width = wide(span.why.cause.name());
        let x = axis.x(span.from.nanos()).min(axis.frame.right() - width);
        (x, x + width)
    };
    let places = rows(spans.iter().map(extent), ROWS.0);
    let all = spans.iter().zip(places).map(|(span, row)| Vacancy {
        from: span.from.nanos(),
        to: (span.from + span.vacant).nanos(),
        cause: span.why.cause.name(),
        row,
    });
    (all.collect(), left_out)
}

fn draw_vacancies(report: &Report, layout: &Layout, spans: &[Vacancy]) -> Html {
    let y = layout.vacancies;
    let name_at = |row: usize| y - 8.0 - ROW * row as f64;
    html! {
        text.faint.end x=(n(LEFT - 6.0)) y=(n(y + 12.0)) { "no leader" }
        @if report.elections.is_empty() { text.faint x=(n(LEFT)) y=(n(y + 12.0)) { "never" } }
        @for Vacancy { from, to, cause, .. } in spans {
            @let (x, width) = layout.axis.span(*from, *to);
            rect.vacancy x=(n(x)) y=(n(layout.lanes - 4.0)) width=(n(width)) height=(n(layout.bottom - layout.lanes + 4.0)) {}
            rect.vacant x=(n(x)) y=(n(y)) width=(n(width)) height=(n(ROW - 6.0)) {
                title { (cause) ", " (moment(Time::from_nanos(*from))) " to " (moment(Time::from_nanos(*to))) }
            }
        }
        // The lines come first, so that names cover them.
        @for Vacancy { from, row, .. } in spans {
            @if let Some(row) = row {
                @let (x, _) = layout.axis.span(*from, *from);
                path.lead d=(format!("M{} {}V{}", n(x + 0.5), n(y), n(name_at(*row) + 3.0))) {}
            }
        }
        @for Vacancy { from, row, cause, .. } in spans {
            @if let Some(row) = row {
                @let x = layout.axis.x(*from).min(layout.axis.frame.right() - wide(cause));
                text.cause x=(n(x)) y=(n(name_at(*row))) { (cause) }
            }
        }
    }
}

/// A fault.
struct Mark<'a> {
    fault: &'a FaultSpan,
    /// Its id, or its action if it has none.
    name: String,
    from: u64,
    to: u64,
    /// The x coordinate of its name.
    name_at: f64,
    row: Option<usize>,
}

/// The faults to draw, and the number left out.
fn faults(report: &Report, axis: Axis) -> (Vec<Mark<'_>>, usize) {
    let marks = report.faults.iter().filter_map(|fault| {
        let from = fault.from_ns?;
        // A request to the leader has no duration.
        let to = if fault.outcome.is_some() { from } else { fault.to_ns.unwrap_or(axis.end) };
        let has_id = fault.name != fault.source.to_string();
        let name = if has_id { fault.name.clone() } else { fault.action.to_string() };
        let ((x, width), length) = (axis.span(from, to), wide(&name));
        let right = x + width + 5.0;
        let name_at = match () {
            () if width > length + 10.0 => x + 5.0,
            () if right + length < axis.frame.right() => right,
            () => (x - 5.0 - length).max(LEFT),
        };
        Some(Mark { fault, name, from, to, name_at, row: None })
    });
    let mut marks: Vec<Mark<'_>> = marks.collect();
    marks.sort_shared_by_key(|mark| (std::cmp::Reverse(mark.to - mark.from), mark.from));
    let left_out = marks.len().saturating_sub(FAULTS);
    marks.truncate(FAULTS);
    marks.sort_shared_by_key(|mark| mark.from);
    let extent = |mark: &Mark<'_>| {
        let (x, width) = axis.span(mark.from, mark.to);
        (x.min(mark.name_at), (x + width).max(mark.name_at + wide(&mark.name)))
    };
    let places = rows(marks.iter().map(extent), ROWS.1);
    marks.iter_mut().zip(places).for_each(|(mark, row)| mark.row = row);
    (marks, left_out)
}

fn draw_faults(layout: &Layout, marks: &[Mark<'_>], lanes: usize) -> Html {
    let bands = |mark: &Mark<'_>| -> Vec<(usize, usize)> {
        let nodes = mark.fault.nodes.iter().map(|node| (node.slot(), node.slot() + 1));
        if mark.fault.nodes.is_empty() { vec![(0, lanes)] } else { nodes.collect() }
    };
    html! {
        @if !marks.is_empty() {
            text.faint.end x=(n(LEFT - 6.0)) y=(n(layout.faults + 12.0)) { "faults" }
        }
        @for mark in marks {
            @let (x, width) = layout.axis.span(mark.from, mark.to);
            @for (first, last) in bands(mark) {
                rect.band x=(n(x)) y=(n(layout.lanes + LANE * first as f64)) width=(n(width))
                    height=(n(LANE * (last - first) as f64)) {}
            }
            @if let Some(row) = mark.row {
                @let y = layout.faults + ROW * row as f64;
                rect.fault x=(n(x)) y=(n(y)) width=(n(width)) height=(n(ROW - 4.0)) {
                    title {
                        (mark.fault.name) " (" (mark.fault.action) "), " (moment(Time::from_nanos(mark.from))) " to "
                        (moment(Time::from_nanos(mark.to)))
                    }
                }
                text x=(n(mark.name_at)) y=(n(y + 12.5)) { (mark.name) }
            }
        }
    }
}

/// The CSS class of a state, and its share of the lane's height, which also shows without colour.
const fn look(state: State) -> (&'static str, f64) {
    match state {
        State::Up(Role::Leader) => ("leader", 1.0),
        State::Up(Role::Candidate) => ("candidate", 0.75),
        State::Up(Role::PreCandidate) => ("pre", 0.5),
        State::Up(Role::Follower) => ("follower", 0.25),
        State::Paused => ("paused", 1.0),
        State::Down => ("down", 1.0),
    }
}

/// A lane, with one path for each state.
fn draw_lane(lane: &Lane, axis: Axis, top: f64) -> Html {
    let path = |state: State| {
        let height = BAR * look(state).1;
        let y = top + (LANE - BAR) / 2.0 + BAR - height;
        let those =
            lane.stretches.iter().filter(|stretch| stretch.state == state && stretch.to > stretch.from);
        let draw = |stretch: &Stretch| {
            let (x, width) = axis.span(stretch.from.nanos(), stretch.to.nanos());
            format!("M{} {}h{}v{}h-{}z", n(x), n(y), n(width), n(height), n(width))
        };
        those.map(draw).collect::<String>()
    };
    html! {
        text.end x=(n(LEFT - 6.0)) y=(n(top + LANE / 2.0 + 5.0)) { (lane.node) }
        @for state in LAYERS {
            @let path = path(state);
            @if !path.is_empty() { (shape(axis.frame, state, &path)) }
        }
    }
}

fn shape(frame: Frame, state: State, path: &str) -> Html {
    let class = look(state).0;
    html! {
        @match state {
            State::Down | State::Paused => {
                path fill=(format!("url(#hatch-{class}-{})", frame.name)) d=(path) {}
                path.edge d=(path) {}
            }
            State::Up(_) => path class=(class) d=(path) {},
        }
    }
}

fn legend(frame: Frame) -> Drawing {
    let key =
        |state| (shape(frame, state, &format!("M-7 7h16v-{}h-16z", n(14.0 * look(state).1))), state.name());
    let mut keys = Vec::from(State::ALL.map(key));
    keys.extend([(area_symbol("vacant"), "no leader"), (area_symbol("band"), "fault")]);
    frame.legend("", &keys)
}

/// Notes about what is left out.
fn notes(timelines: &Timelines, vacancies: usize, faults: usize, unnamed: usize) -> Vec<String> {
    let changes = timelines.lanes.iter().map(|lane| lane.left_out).sum::<u64>();
    let all = [
        (changes, "short role change", ""),
        (vacancies as u64, "short period", " without a leader"),
        (faults as u64, "short fault", ""),
        (unnamed as u64, "fault name", ""),
    ];
    let left_out = all.into_iter().filter(|(number, ..)| *number > 0);
    left_out.map(|(number, noun, rest)| format!("Left out: {}{rest}.", counted(number, noun))).collect()
}

/// The same as tables.
pub(super) fn table(timelines: &Timelines) -> Html {
    let (each, more) = over_time::stretches(timelines);
    html! {
        (tables::table("Time in each role", &over_time::roles(timelines)))
        details {
            summary { "All role changes" }
            @if more > 0 { p.faint { (over_time::left_out(more)) } }
            (tables::table("All role changes", &each))
        }
    }
}

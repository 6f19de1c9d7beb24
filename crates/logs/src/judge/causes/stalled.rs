//! The rules for a leader whose process lived on, but was held up by its disk, a pause or overload.
//!
//! Each rule returns `None` if the lines don't fit it. `gap.noticed` is when a member first reacted to the
//! loss of the leader. A line with only whole seconds is `coarse`, and may be as late as its `latest()`.

use super::{Answer, Attribution, Case};
use crate::cause::Cause;
use crate::diagnosis::{Explanation, System};
use crate::event::{Event, Fact};
use crate::judge::timers;
use crate::time::{MILLISECOND, MINUTE, Span};

/// A line this close to either end of a stall may lie outside it, and does not show that the process ran.
const MARGIN: Span = Span(100 * MILLISECOND.0);

/// The margin grows with the length of a sync, up to this much.
const WIDEST_MARGIN: Span = Span(300 * MILLISECOND.0);

/// A leader logs a late heartbeat only when its stall is over. The line is sought for this long.
const LONGEST_STALL: Span = MINUTE;

/// The rule for a leader that logged a sync long enough to cost it its office.
///
/// Say n1 logs at 10.0 s that a sync took 3 s. Another line of n1 at 8.5 s shows that only its disk was slow.
/// If n2 campaigns at 8.5 s and n1 logs nothing until it reacts at 10.0 s, n1 was probably paused.
pub(super) fn slow_sync(case: &Case<'_>) -> Option<Answer> {
    let Case { gap, history, leader, name } = *case;
    let lost_at = gap.deposed.map_or(gap.noticed, |line| line.time);
    let (sync, took) = history.slow_sync(leader, lost_at)?;

    // A sync explains the loss only if it began early enough for a follower to miss heartbeats.
    let start = sync.time - took;
    let shortest_silence = history.timeout / 2;
    let was_deposed_anyway = gap.deposed.is_some_and(|line| start > line.time - shortest_silence);
    if was_deposed_anyway || start > gap.until {
        return None;
    }

    // A line from the middle of the sync shows that the process ran, so only its disk was slow.
    let margin = margin_of_sync(took);
    let mut during = history.by(leader, sync.latest() - took + margin, sync.time - margin);
    let was_silent = during.clone().next().is_none();
    let ran = during.find(|event| event.latest() <= sync.time - margin);

    // A paused process learns of the election at the moment at which the sync seems to end. Logs with whole
    // seconds can't show that moment.
    let woke = history.by(leader, sync.time - margin, sync.latest() + margin).find(|event| {
        matches!(event.fact, Fact::Refused | Fact::Overtaken(_) | Fact::Follower(_)) && !event.coarse
    });
    let may_have_woken = woke.is_some() || history.is_coarse;

    // If the votes were asked for well before the sync ended, a running process would have logged them.
    let was_asked = gap.timed_out.is_some_and(|campaign| campaign.latest() + margin * 2 < sync.time);
    let was_paused = was_asked && was_silent && may_have_woken && !sync.coarse;

    let verdict = if ran.is_some() {
        Attribution::shown(Cause::Disk, format!("{name} waited {took} for its disk, and sent no heartbeats"))
    } else if was_paused {
        let summary = format!("{name} was paused for {took}: it logged nothing, even of the election");
        Attribution::likely(Cause::Pause, summary)
    } else {
        Attribution::unknown(format!("{name} stalled for {took} in a sync: its disk, or a pause"))
    };
    let why = Explanation { lasted: Some(took), ..case.explain(verdict, &[Some(sync), ran.or(woke)]) };
    Some(Answer { why, start: case.plausible_start(start) })
}

/// How far the true ends of a sync may be from the logged ones: a tenth of its length, within limits.
fn margin_of_sync(took: Span) -> Span {
    (took / 10).clamp(MARGIN, WIDEST_MARGIN)
}

/// The rule for a leader that logged a heartbeat late enough to cost it its office.
///
/// The cause is overload if the leader logged other lines during the delay, or went on leading until a higher
/// term deposed it. Otherwise the cause is a pause.
pub(super) fn late_heartbeat(case: &Case<'_>) -> Option<Answer> {
    let Case { gap, history, leader, name } = *case;

    // A follower that a stall has made campaign may depose the leader only a timeout or two later.
    let before = if gap.deposed.is_some() { history.timeout * 2 } else { history.timeout };
    let mut lines = history.by(leader, gap.noticed - before, gap.noticed + LONGEST_STALL);
    let (line, late) = lines.find_map(|event| Some((event, fatal_lateness(case, event)?)))?;

    // A line from the middle of the delay shows that the process ran.
    let mut during = history.by(leader, line.time - late + MARGIN, line.time);
    let ran = during.find(|event| event.latest() + MARGIN < line.time);
    let verdict = if ran.is_some() {
        Attribution::likely(Cause::Overload, format!("{name} ran, but sent a heartbeat {late} late"))
    } else if gap.deposed.is_some_and(|deposed| line.time < deposed.time - MARGIN) {
        let summary =
            format!("{name} sent a heartbeat {late} late, from load or a slow disk, and was deposed");
        Attribution::likely(Cause::Overload, summary)
    } else {
        Attribution::likely(Cause::Pause, format!("{name} stalled, and sent a heartbeat {late} late"))
    };

    let lasted = Some(timers::stall_behind(history, late));
    Some(Answer { why: Explanation { lasted, ..case.explain(verdict, &[Some(line), ran]) }, start: None })
}

/// The lateness that a line reports, if that heartbeat can have caused the outage.
fn fatal_lateness(case: &Case<'_>, line: &Event) -> Option<Span> {
    let Case { gap, history, .. } = *case;
    let Fact::LateHeartbeat(late) = line.fact else { return None };

    // With the intervals that etcd does not count, a heartbeat this late leaves nearly a timeout of silence.
    let most_of_timeout = history.timeout * 7 / 10;
    let began_before_outage = line.time - late < gap.noticed;
    let is_this_reign = gap.stepped_down.is_none_or(|end| line.time <= end.latest() + history.slack());
    (late > most_of_timeout && began_before_outage && is_this_reign).then_some(late)
}

/// The rule for a leader that logged nothing during the election, and stepped down when its log goes on.
///
/// For example, n1 leads and falls silent at 10 s, n2 campaigns at 11 s, and n1's next line is its step down
/// at 30 s.
pub(super) fn froze(case: &Case<'_>) -> Option<Answer> {
    let Case { gap, history, leader, name } = *case;
    let stepped_down = gap.stepped_down.filter(|event| event.fact != Fact::Started)?;
    if !case.has_log() || case.is_log_mixed() {
        return None;
    }

    // A paused leader is silent from well before the first campaign, and steps down soon after it wakes.
    let moment = history.timeout / 2;
    let back = history.of(leader, gap.noticed - moment).next()?;
    let is_waking = stepped_down.time - back.time < moment + history.slack();

    // A leader that runs steps down when it hears no quorum: etcd's at its next check, HashiCorp's before any
    // follower campaigns.
    let due = if history.system == System::Etcd { case.etcd_quorum_check() } else { history.slack() };
    let is_overdue = back.time >= gap.noticed + due;

    // A leader that runs also complains of a silent follower long before a whole timeout has passed.
    let unheard = case.unheard(back.time, stepped_down.time).find(|unheard| unheard.length > history.timeout);
    let was_held_up = is_overdue || unheard.is_some();
    if !is_waking || !was_held_up {
        return None;
    }

    let summary =
        format!("{name} was paused: it logged nothing until {}, and then stepped down", back.time.clock());
    let lines = [unheard.map(|unheard| unheard.line), Some(stepped_down)];
    let start = unheard.and_then(|unheard| case.plausible_start(unheard.since()));
    Some(Answer { why: case.explain(Attribution::likely(Cause::Pause, summary), &lines), start })
}

//! Why a leader was lost. The rules are tried in order; those that rest on the leader's own words come first.
//!
//! A cause is *shown* only if no other cause leaves the same lines. So `slow fdatasync` alone does not show a
//! slow disk: a process that is paused during a sync logs it too.

use super::history::{History, NEAR};
use super::outages::Gap;
use super::quorum;
use crate::cause::Cause;
use crate::cause::Certainty::{self, Likely, Shown, Unknown};
use crate::diagnosis::{Explanation, System};
use crate::event::{Event, Fact, Id};
use crate::time::{MILLISECOND, MINUTE, SECOND, Span, Time};

/// An explanation, and the start of the outage if a line marks it.
pub(super) type Answer = (Explanation, Option<Time>);

pub(super) fn explain(gap: &Gap<'_>) -> Answer {
    let Some(old) = gap.old else { return quorum::without_old_leader(gap) };
    let case = Case { gap, history: gap.history, leader: old.leader, name: gap.history.name(old.leader) };
    case.handed_over()
        .or_else(|| case.shut_down())
        .or_else(|| case.crashed())
        .or_else(|| case.slow_sync())
        .or_else(|| case.late_heartbeats())
        .or_else(|| case.deposed())
        .or_else(|| quorum::lost(&case))
        .or_else(|| case.froze())
        .unwrap_or_else(|| case.went_silent())
}

/// For how long from `from` on a leader that had ended or was paused stayed away, if its log goes on.
pub(super) fn absence(gap: &Gap<'_>, cause: Cause, from: Time) -> Option<Span> {
    let mut later = gap.history.of(gap.old?.leader, from).take(NEAR);
    let back = match cause {
        Cause::Crash | Cause::Shutdown => later.find(|event| event.fact == Fact::Started),
        Cause::Pause => gap.stepped_down,
        _ => None,
    };
    back.map(|back| back.time - from).filter(|length| *length > Span(0))
}

pub(super) const fn shown_if(is_shown: bool) -> Certainty {
    if is_shown { Shown } else { Likely }
}

/// The loss of a known leader.
pub(super) struct Case<'a> {
    pub(super) gap: &'a Gap<'a>,
    pub(super) history: &'a History,
    pub(super) leader: Id,
    pub(super) name: &'a str,
}

impl<'a> Case<'a> {
    /// The earliest time of the fault. Followers campaign at most three timeouts after it.
    pub(super) fn earliest(&self) -> Time {
        (self.gap.noticed - self.history.timeout * 3 - self.history.slack()).max(self.gap.floor)
    }

    /// The leader's first line with such a fact, from a time until the outage was noticed.
    fn said(&self, from: Time, is_it: impl Fn(Fact) -> bool) -> Option<&'a Event> {
        let until = self.gap.noticed + self.history.slack();
        self.history.by(self.leader, from.max(self.gap.floor), until).find(|event| is_it(event.fact))
    }

    pub(super) fn explain(
        &self,
        verdict: (Cause, Certainty),
        summary: String,
        lines: &[Option<&'a Event>],
    ) -> Explanation {
        let lines = lines.iter().copied().chain([self.gap.timed_out]);
        self.history.explanation(verdict, Some(self.leader), summary, lines)
    }

    fn handed_over(&self) -> Option<Answer> {
        let (Self { gap, history, name, .. }, new) = (self, self.gap.new?);
        let since = gap.noticed - history.timeout - history.slack();
        let offer =
            self.said(since, |fact| fact == Fact::Transfers).filter(|offer| offer.is_about(new.leader));
        let mut heir = history.by(new.leader, since.max(gap.floor), gap.until);
        let taken = heir.clone().find(|event| event.fact == Fact::TakesOver);
        // HashiCorp's Raft logs no transfer, but only then does a member campaign without a timeout.
        let is_unprompted = history.system != System::Etcd
            && gap.timed_out.is_some_and(|campaign| campaign.is_by(new.leader))
            && gap.stepped_down.is_some_and(|event| (event.time - gap.noticed).abs() < history.timeout / 2)
            && history.covers(new.leader, since)
            && !heir.any(|event| event.fact == Fact::TimedOut);
        // An offer that the heir's log does not confirm came to nothing.
        let line = taken.or(offer.filter(|_| !history.covers(new.leader, gap.noticed)));
        if line.is_none() && !is_unprompted {
            return None;
        }
        let mut own =
            history.by(self.leader, (gap.noticed - MINUTE).max(gap.floor), gap.until + history.slack());
        let stop = own.find(|event| event.fact == Fact::Stopping);
        let has_log = offer.is_some() || history.covers(self.leader, gap.noticed);
        let has_log = has_log && !history.members[self.leader].is_mixed;
        // Without its log, a shutdown shows only in the connections that close when it is through.
        let is_closed = |event: &&Event| event.fact == Fact::Closed && event.is_about(self.leader);
        let closed = history.near(gap.noticed, gap.until + SECOND * 15).find(is_closed);
        let closed = closed.filter(|_| stop.is_none() && !has_log);
        let heir = history.name(new.leader);
        let (verdict, summary) = match (stop, closed) {
            (Some(_), _) => {
                ((Cause::Shutdown, Shown), format!("{name} was shut down, and handed over to {heir}"))
            }
            (_, Some(_)) => {
                ((Cause::Shutdown, Likely), format!("{name} handed over to {heir}, and then ended"))
            }
            _ => (
                (Cause::Transfer, shown_if(line.is_some() && has_log)),
                format!("{name} handed over to {heir}"),
            ),
        };
        Some((self.explain(verdict, summary, &[stop, offer, taken, closed]), Some(gap.noticed)))
    }

    fn shut_down(&self) -> Option<Answer> {
        let is_end = |fact| matches!(fact, Fact::Stopping | Fact::Removed | Fact::Fatal);
        let line = self.said(self.earliest().min(self.gap.noticed - MINUTE), is_end).or_else(|| {
            let restart = self.gap.stepped_down.filter(|event| event.fact == Fact::Started)?;
            self.history
                .by(self.leader, self.gap.floor, restart.time.min(self.gap.noticed))
                .find(|it| is_end(it.fact))
        })?;
        let (cause, what) = match line.fact {
            Fact::Stopping => (Cause::Shutdown, "was shut down without handing over"),
            Fact::Removed => (Cause::Shutdown, "was removed from the cluster"),
            _ => (Cause::Crash, "ended with a fatal error"),
        };
        // A server that leaves may lead for some seconds more.
        let start = self.closed().map_or(line.time, |closed| closed.time.min(self.gap.noticed));
        let start = Some(start).filter(|start| *start >= self.earliest() || self.gap.timed_out.is_none());
        Some((self.explain((cause, Shown), format!("{} {what}", self.name), &[Some(line)]), start))
    }

    /// The first line in which the leader's machine closed or refused a connection.
    fn closed(&self) -> Option<&'a Event> {
        let until = self.gap.until.min(self.gap.noticed + self.history.timeout) + self.history.slack();
        let is_it = |event: &&Event| event.fact == Fact::Closed && event.is_about(self.leader);
        self.history.near(self.earliest(), until).find(is_it)
    }

    fn crashed(&self) -> Option<Answer> {
        let Self { gap, history, leader, name } = *self;
        let (closed, restart) = (self.closed(), gap.stepped_down.filter(|event| event.fact == Fact::Started));
        let gone = closed.map_or(gap.noticed, |closed| closed.time.min(gap.noticed));
        // A process logs a few lines before the one that is taken for its start.
        let back = restart.map_or(Time::LAST, |restart| restart.time - SECOND * 3);
        let went_on = history.by(leader, gone + history.slack(), back).next().is_some();
        // Proxies and firewalls close connections too, so a leader that steps down or wins again has not
        // ended.
        let is_back = gap.stepped_down.is_some() || gap.new.is_some_and(|new| new.leader == leader);
        if went_on || restart.is_none() && (is_back || closed.is_none()) {
            return None;
        }
        let known = &history.members[leader];
        let has_last_lines = !known.is_mixed && known.period.is_some_and(|(first, _)| first < gone);
        let summary = match (closed, restart) {
            (Some(_), Some(_)) if has_last_lines => {
                format!("{name} was killed or crashed, and started again")
            }
            (Some(_), _) if has_last_lines => {
                format!("{name} was killed or crashed: its log and its connections end")
            }
            (Some(_), _) => format!("{name} closed its connections: it was killed, crashed or shut down"),
            (None, _) if !has_last_lines => {
                format!("{name} started again, and its last lines before that are missing")
            }
            (None, _) => format!("{name} crashed, lost power or hung, and started again"),
        };
        // A shutdown is only in the leader's last lines, or else in the line of the heir that etcd hands over
        // to.
        let heir =
            gap.new.filter(|new| history.system == System::Etcd && history.covers(new.leader, gap.noticed));
        let verdict = match has_last_lines || heir.is_some() && gap.timed_out.is_some() {
            true => (Cause::Crash, shown_if(closed.is_some() && restart.is_some() && has_last_lines)),
            false => (Cause::Unknown, Unknown),
        };
        let start = closed.map(|closed| closed.time).filter(|time| *time + history.slack() < gap.noticed);
        let (mut why, last) =
            (self.explain(verdict, summary, &[closed, restart]), history.last_of(leader, back));
        why.to_decide = why.to_decide.and(Cause::Crash.to_decide(history.system, name));
        // If nobody campaigned before it was back, the others were down too.
        let all_down =
            last.map(|last| last.time).filter(|_| restart.is_some_and(|it| it.time <= gap.noticed));
        Some((why, start.or(all_down)))
    }

    fn slow_sync(&self) -> Option<Answer> {
        let Self { gap, history, leader, name } = *self;
        let (sync, took) = history.slow_sync(leader, gap.deposed.map_or(gap.noticed, |it| it.time))?;
        let (start, margin) = (sync.time - took, (took / 10).clamp(MILLISECOND * 100, MILLISECOND * 300));
        if gap.deposed.is_some_and(|it| start > it.time - history.timeout / 2) || start > gap.until {
            return None;
        }
        let mut during = history.by(leader, sync.latest() - took + margin, sync.time - margin);
        let ran = during.clone().find(|event| event.latest() <= sync.time - margin);
        let woke = history.by(leader, sync.time - margin, sync.latest() + margin).find(|event| {
            matches!(event.fact, Fact::Refused | Fact::Overtaken(_) | Fact::Follower(_)) && !event.coarse
        });
        // The votes were asked for long before the sync ended, so a running process would have logged them.
        let was_asked = gap.timed_out.is_some_and(|it| it.latest() + margin * 2 < sync.time);
        let (verdict, summary) = match ran {
            Some(_) => {
                ((Cause::Disk, Shown), format!("{name} waited {took} for its disk, and sent no heartbeats"))
            }
            None if was_asked
                && !sync.coarse
                && during.next().is_none()
                && (woke.is_some() || history.is_coarse) =>
            {
                (
                    (Cause::Pause, Likely),
                    format!("{name} was paused for {took}: it logged nothing, even of the election"),
                )
            }
            None => (
                (Cause::Unknown, Unknown),
                format!("{name} stalled for {took} in a sync: its disk, or a pause"),
            ),
        };
        let start = Some(start).filter(|start| *start >= self.earliest());
        let why = self.explain(verdict, summary, &[Some(sync), ran.or(woke)]);
        Some((Explanation { lasted: Some(took), ..why }, start))
    }

    /// A leader whose heartbeat was late by most of a timeout, and that is still the leader when it says so.
    fn late_heartbeats(&self) -> Option<Answer> {
        let Self { gap, history, leader, name } = *self;
        let (timeout, slack) = (history.timeout, history.slack());
        let (line, late) =
            history.by(leader, gap.noticed - timeout, gap.noticed + MINUTE).find_map(|event| {
                let Fact::LateHeartbeat(late) = event.fact else { return None };
                let is_this_reign = gap.stepped_down.is_none_or(|it| event.time <= it.latest() + slack);
                (late > timeout * 7 / 10 && event.time - late < gap.noticed && is_this_reign)
                    .then_some((event, late))
            })?;
        let margin = MILLISECOND * 100;
        let ran = history
            .by(leader, line.time - late + margin, line.time)
            .find(|it| it.latest() + margin < line.time);
        let (cause, how) =
            if ran.is_some() { (Cause::Overload, "ran, but") } else { (Cause::Pause, "stalled, and") };
        let summary = format!("{name} {how} sent a heartbeat {late} late");
        let why = self.explain((cause, Likely), summary, &[Some(line), ran]);
        // etcd calls a heartbeat late from two intervals on.
        let allowed = history.settings.heartbeat.unwrap_or(timeout / 10) * 2;
        Some((Explanation { lasted: Some(late + allowed), ..why }, None))
    }

    fn deposed(&self) -> Option<Answer> {
        let Self { gap, history, leader, name } = *self;
        let (line, rival) = (gap.deposed?, gap.deposed?.peer?);
        // For two timeouts or more the rival had no leader, while another follower had.
        let long_before = line.time - history.timeout * 2 - history.slack();
        let recent = || history.near((line.time - history.timeout * 8).max(gap.floor), long_before);
        let refusal =
            recent().rfind(|it| it.fact == Fact::Refused && it.is_about(rival) && !it.is_by(leader));
        let campaign = recent().rfind(|event| event.fact.is_campaign() && event.is_by(rival));
        let is_witness = |member: Id| ![leader, rival].contains(&member) && history.covers(member, line.time);
        let is_shown = refusal.is_some() || campaign.is_some() && (0..history.members.len()).any(is_witness);
        let summary =
            format!("{} had not heard {name}, and deposed it with a higher term", history.name(rival));
        let lines = [Some(line), refusal, campaign];
        Some((
            history.explanation((Cause::Disruption, shown_if(is_shown)), Some(rival), summary, lines),
            Some(line.time),
        ))
    }

    /// A leader that runs steps down when it hears no quorum: etcd's within two timeouts of the fault,
    /// HashiCorp's before any follower campaigns. This one was silent for longer.
    fn froze(&self) -> Option<Answer> {
        let Self { gap, history, leader, name } = *self;
        let stepped_down = gap.stepped_down.filter(|event| event.fact != Fact::Started)?;
        let back = history.of(leader, gap.noticed - history.timeout / 2).next();
        let back = back.filter(|_| !history.members[leader].is_mixed)?;
        let due = if history.system == System::Etcd { history.timeout * 12 / 10 } else { history.slack() };
        let is_waking = stepped_down.time - back.time < history.timeout / 2 + history.slack();
        // Requests for votes that it finds on waking were held up in the process, not lost on the way.
        let unheard = history.by(leader, back.time, stepped_down.time).find_map(|event| match event.fact {
            Fact::Unheard(time) if time > history.timeout => Some((event, time)),
            _ => None,
        });
        if !history.covers(leader, gap.noticed)
            || !is_waking
            || back.time < gap.noticed + due && unheard.is_none()
        {
            return None;
        }
        let start = unheard.map(|(event, time)| event.time - time).filter(|start| *start >= self.earliest());
        let summary = format!(
            "{name} was paused: it logged nothing until {}, and then stepped down",
            back.time.clock()
        );
        Some((
            self.explain((Cause::Pause, Likely), summary, &[unheard.map(|it| it.0), Some(stepped_down)]),
            start,
        ))
    }

    fn went_silent(&self) -> Answer {
        let Self { gap, history, leader, name } = *self;
        let summary = match gap.stepped_down {
            _ if gap.timed_out.is_none() && gap.noticed == gap.until && gap.new.is_some() => {
                format!("{name} was replaced; the logs don't have the election")
            }
            Some(event) if event.fact != Fact::Started && history.covers(leader, gap.noticed) => {
                format!("{name} was not heard for a while: its disk, a pause or the network")
            }
            _ if history.members[leader].period.is_some() => {
                format!(
                    "{name} went silent, and its log has nothing on it: power, disk, a pause or the network"
                )
            }
            _ => format!("{name} went silent; without its log, disk, pause and network look alike"),
        };
        let is_about_it =
            |event: &&Event| event.is_about(leader) && matches!(event.fact, Fact::Lost | Fact::Unreachable);
        let missed =
            history.near(gap.noticed - history.slack(), gap.until + history.slack()).find(is_about_it);
        (self.explain((Cause::Unknown, Unknown), summary, &[missed, gap.stepped_down]), None)
    }
}

//! The rules for a leader that handed over, or whose process ended.
//!
//! Each rule returns `None` if the lines don't fit it. `gap` is the period without a leader: a member first
//! reacted to it at `gap.noticed`, it ended at `gap.until`, and lines before `gap.floor` are too old to bear
//! on it. `history.slack()` allows for clocks that differ a little.

use super::{Answer, Attribution, Case};
use crate::cause::Cause;
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::judge::{advice, lives};
use crate::time::{MINUTE, SECOND, Span, Time};

/// A server that has begun to shut down may go on leading for up to this long.
const LONGEST_SHUTDOWN: Span = MINUTE;

/// A server that hands over in order to shut down closes its connections within this time afterwards.
const EXIT_AFTER_TRANSFER: Span = Span(15 * SECOND.0);

/// A process logs for up to this long before the line that is taken for its start.
const START_UP: Span = Span(3 * SECOND.0);

/// The rule for a leader that transferred its leadership to the next leader, its *heir*.
///
/// Say n2 logs that it takes over from n1, and wins. If n1 had just logged that it is stopping, the cause is
/// a shutdown. If nothing shows that n1 ended, it is a plain transfer.
pub(super) fn handed_over(case: &Case<'_>) -> Option<Answer> {
    let Case { gap, history, leader, name } = *case;
    let heir = gap.new?.leader;

    // A leader abandons a transfer after one timeout, so older lines are about another one.
    let since = gap.noticed - history.timeout - history.slack();
    let offer =
        case.leader_logged(since, |fact| fact == Fact::Transfers).filter(|offer| offer.is_about(heir));
    let taken = history.by(heir, since.max(gap.floor), gap.until).find(|event| event.fact == Fact::TakesOver);

    // An offer that the heir's log does not confirm came to nothing.
    let is_offer_credible = offer.is_some() && !history.covers(heir, gap.noticed);
    let is_logged = taken.is_some() || is_offer_credible;
    if !is_logged && !case.campaigned_unprompted(heir, since) {
        return None;
    }

    // The leader's log tells whether the transfer was part of a shutdown.
    let stop = history
        .by(leader, (gap.noticed - LONGEST_SHUTDOWN).max(gap.floor), gap.until + history.slack())
        .find(|event| event.fact == Fact::Stopping);
    let has_log = (offer.is_some() || case.has_log()) && !case.is_log_mixed();

    // Without its log, a shutdown shows only in the connections that close when it is through.
    let closed = case.closed_between(gap.noticed, gap.until + EXIT_AFTER_TRANSFER);
    let closed = closed.filter(|_| stop.is_none() && !has_log);

    let heir = history.name(heir);
    let is_sealing =
        |stop: &Event| history.by(leader, stop.time, stop.time).any(|event| event.fact == Fact::Sealed);
    let verdict = if stop.is_some_and(is_sealing) {
        Attribution::shown(Cause::Shutdown, format!("{name} was sealed, and handed over to {heir}"))
    } else if stop.is_some() {
        Attribution::shown(Cause::Shutdown, format!("{name} was shut down, and handed over to {heir}"))
    } else if closed.is_some() {
        Attribution::likely(Cause::Shutdown, format!("{name} handed over to {heir}, and then ended"))
    } else {
        Attribution::shown_if(is_logged && has_log, Cause::Transfer, format!("{name} handed over to {heir}"))
    };
    Some(Answer { why: case.explain(verdict, &[stop, offer, taken, closed]), start: Some(gap.noticed) })
}

/// The rule for a leader that logged why it ended.
pub(super) fn shut_down(case: &Case<'_>) -> Option<Answer> {
    let Case { gap, name, .. } = *case;
    let line = case.last_words()?;
    let is_new_process =
        |start: &Event| lives::is_start_of_vault(start) && start.time - line.time < EXIT_AFTER_TRANSFER;
    let verdict = match line.fact {
        // Vault seals itself when it shuts down too.
        Fact::Sealed if case.restart().is_some_and(is_new_process) => {
            Attribution::likely(Cause::Shutdown, format!("{name} was shut down, and started again"))
        }
        Fact::Stopping => {
            Attribution::shown(Cause::Shutdown, format!("{name} was shut down without handing over"))
        }
        Fact::Sealed => Attribution::shown(Cause::Sealed, format!("{name} was sealed")),
        Fact::Removed => Attribution::shown(Cause::Shutdown, format!("{name} was removed from the cluster")),
        _ => Attribution::shown(Cause::Crash, format!("{name} ended with a fatal error")),
    };

    // A server that leaves may lead for some seconds more, so its closed connections mark the start better.
    // If a follower timed out, the start can't have been long before that.
    let ended = case.closed().map_or(line.time, |closed| closed.time.min(gap.noticed));
    let start = if gap.timed_out.is_some() { case.plausible_start(ended) } else { Some(ended) };
    Some(Answer { why: case.explain(verdict, &[Some(line)]), start })
}

/// The rule for a leader whose process ended without saying why.
///
/// For example, n2 logs "connection refused" for the leader n1, and n1's next line is that of a new start.
pub(super) fn crashed(case: &Case<'_>) -> Option<Answer> {
    let Case { gap, history, leader, name } = *case;
    let closed = case.closed();
    let restart = case.restart();

    // Proxies and firewalls close connections too, so a leader that steps down or wins again has not ended.
    let is_back = gap.stepped_down.is_some() || gap.new.is_some_and(|new| new.leader == leader);
    let closed_for_good = closed.is_some() && !is_back;
    if restart.is_none() && !closed_for_good {
        return None;
    }

    // A process that has ended logs nothing until it starts again.
    let gone = closed.map_or(gap.noticed, |closed| closed.time.min(gap.noticed));
    let back = restart.map_or(Time::LAST, |restart| restart.time - START_UP);
    if history.by(leader, gone + history.slack(), back).next().is_some() {
        return None;
    }

    // If the cause is uncertain, point the user to what confirms a crash, even if the verdict is "unknown".
    let mut why = case.explain(crash_verdict(case, gone), &[closed, restart]);
    why.to_decide = why.to_decide.and(advice::to_decide(history, Cause::Crash, Some(name)));

    // Closed connections mark the start if they came clearly before the first campaign. If nobody campaigned
    // before the leader was back, the others were down too, and its last line marks the start.
    let closed_at = closed.map(|closed| closed.time).filter(|time| *time + history.slack() < gap.noticed);
    let were_all_down = restart.is_some_and(|restart| restart.time <= gap.noticed);
    let last_line = history.last_of(leader, back).filter(|_| were_all_down);
    Some(Answer { why, start: closed_at.or(last_line.map(|line| line.time)) })
}

/// How sure it is that a leader whose process ended at `gone` crashed, and was not shut down.
fn crash_verdict(case: &Case<'_>, gone: Time) -> Attribution {
    let Case { gap, history, leader, name } = *case;
    let has_closed = case.closed().is_some();
    let has_restarted = case.restart().is_some();

    // A shutdown would be in the leader's last lines.
    let log_begins_earlier = history.members[leader].period.is_some_and(|(first, _)| first < gone);
    if log_begins_earlier && !case.is_log_mixed() {
        let summary = match (has_closed, has_restarted) {
            (true, true) => format!("{name} was killed or crashed, and started again"),
            (true, false) => format!("{name} was killed or crashed: its log and its connections end"),
            (false, _) => format!("{name} crashed, lost power or hung, and started again"),
        };
        return Attribution::shown_if(has_closed && has_restarted, Cause::Crash, summary);
    }

    let summary = if has_closed {
        format!("{name} closed its connections: it was killed, crashed or shut down")
    } else {
        format!("{name} started again, and its last lines before that are missing")
    };

    // etcd hands over when it shuts down, so the heir's log would have a transfer in place of a timeout.
    let has_log_of_heir = gap.new.is_some_and(|new| history.covers(new.leader, gap.noticed));
    if history.system == System::Etcd && has_log_of_heir && gap.timed_out.is_some() {
        Attribution::likely(Cause::Crash, summary)
    } else {
        Attribution::unknown(summary)
    }
}

impl<'a> Case<'a> {
    /// The leader's first line with such a fact, from a time until the outage was noticed.
    fn leader_logged(&self, from: Time, is_sought: impl Fn(Fact) -> bool) -> Option<&'a Event> {
        let until = self.gap.noticed + self.history.slack();
        self.history.by(self.leader, from.max(self.gap.floor), until).find(|event| is_sought(event.fact))
    }

    /// Whether the heir campaigned although its timer had not run out since `since`. HashiCorp's Raft logs no
    /// transfer, but only a transfer makes a member do that.
    fn campaigned_unprompted(&self, heir: Id, since: Time) -> bool {
        let Self { gap, history, .. } = *self;
        if history.system == System::Etcd || !history.covers(heir, since) {
            return false;
        }

        // A leader that hands over runs, so it steps down as soon as the heir asks for its vote.
        let at_once = history.timeout / 2;
        let gave_way = gap.stepped_down.is_some_and(|event| (event.time - gap.noticed).abs() < at_once);
        let campaigned_first = gap.timed_out.is_some_and(|campaign| campaign.is_by(heir));
        let mut lines = history.by(heir, since.max(gap.floor), gap.until);
        gave_way && campaigned_first && !lines.any(|event| event.fact == Fact::TimedOut)
    }

    /// The line in which the leader said that it ends.
    fn last_words(&self) -> Option<&'a Event> {
        let Self { gap, history, leader, .. } = *self;
        let is_end = |fact| matches!(fact, Fact::Stopping | Fact::Sealed | Fact::Removed | Fact::Fatal);

        // What follows a restart is said by another process, such as one that fails to start.
        let restart = self.restart().map(|restart| restart.time);
        let is_of_leader = |line: &&Event| restart.is_none_or(|restart| line.time < restart);
        let recent = self.leader_logged(self.earliest().min(gap.noticed - LONGEST_SHUTDOWN), is_end);
        if let Some(line) = recent.filter(is_of_leader) {
            return Some(line);
        }

        // If the whole cluster was down, the outage is noticed only at the restart, however late that is.
        let until = restart?.min(gap.noticed);
        history.by(leader, gap.floor, until).filter(is_of_leader).find(|event| is_end(event.fact))
    }

    /// The leader's next start, if it did not step down before that.
    fn restart(&self) -> Option<&'a Event> {
        self.gap.stepped_down.filter(|event| event.fact == Fact::Started)
    }

    /// The first line around the start of the outage in which a connection to the leader was closed.
    fn closed(&self) -> Option<&'a Event> {
        let until = self.gap.until.min(self.gap.noticed + self.history.timeout) + self.history.slack();
        self.closed_between(self.earliest(), until)
    }

    /// The first line in a period in which the leader's machine closed or refused a connection.
    fn closed_between(&self, from: Time, until: Time) -> Option<&'a Event> {
        let history = self.history;
        let in_raft =
            history.near(from, until).find(|event| event.fact == Fact::Closed && event.is_about(self.leader));

        // HashiCorp's followers don't call their leader in Raft, but they forward the requests of clients to
        // it.
        let later = &history.runs[history.runs.partition_point(|run| run.quote.time < from)..];
        let mut complaints = later.iter().map(|run| &run.quote).take_while(|line| line.time <= until);
        let forwarded =
            complaints.find(|line| line.is_about(self.leader) && line.text.contains("connection refused"));
        [in_raft, forwarded].into_iter().flatten().min_by_key(|line| line.time)
    }
}

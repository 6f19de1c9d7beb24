//! When the cluster had no leader.
//!
//! One member's campaign is no outage: the others may still hear the leader. An outage begins when the leader
//! steps down, or when the followers whose logs there are give up on it.
//!
//! A `Reign` is the time in office of one leader. `history.slack()` allows for clocks that differ a little.

use super::history::{History, NEAR};
use super::reigns::Reign;
use crate::event::{Event, Fact, Id};
use crate::time::{Span, Time};
use squall_core::collections::{SortedMap, SortedSet};

/// Within this many election timeouts of a leader's fault, every follower has campaigned.
pub(super) const TIMEOUTS_TO_CAMPAIGN: i64 = 3;

/// A period without a leader, before it is explained.
pub(super) struct Gap<'a> {
    pub(super) history: &'a History,
    /// The number of the reign before it.
    pub(super) follows: Option<usize>,
    pub(super) old: Option<Reign>,
    pub(super) new: Option<Reign>,
    /// Lines from this time on can bear on it.
    pub(super) floor: Time,
    /// When a member first acted on it.
    pub(super) noticed: Time,
    pub(super) until: Time,
    /// The campaign by which it was noticed.
    pub(super) timed_out: Option<&'a Event>,
    /// The first line by which the old leader no longer leads. It may come long after the outage.
    pub(super) stepped_down: Option<&'a Event>,
    /// The line in which the old leader, which the others still followed, met a higher term.
    pub(super) deposed: Option<&'a Event>,
}

/// The periods without a leader, in order.
pub(super) fn find<'a>(history: &'a History, reigns: &[Reign]) -> Vec<Gap<'a>> {
    let mut gaps = Vec::new();
    gaps.extend(before_first(history, reigns.first().copied()));
    for at in 0..reigns.len() {
        gaps.extend(Ending::read(history, reigns, at).gap());
    }
    gaps
}

/// Whether a line shows that its member has no leader.
pub(super) fn is_leaderless(event: &Event) -> bool {
    matches!(event.fact, Fact::Campaigned(_) | Fact::TimedOut | Fact::Leaderless)
}

/// Whether a line shows that its member has no leader, or has just lost one.
pub(super) fn misses_leader(event: &Event) -> bool {
    is_leaderless(event) || matches!(event.fact, Fact::NoQuorum | Fact::Lost)
}

/// The period without a leader before any leader is known.
fn before_first(history: &History, new: Option<Reign>) -> Option<Gap<'_>> {
    let until = new.map_or(Time::LAST, |new| new.from);
    let mut signs = history.between(Time::FIRST, until).iter().filter(|event| is_leaderless(event));
    let first = signs.next()?;
    let last = signs.next_back().unwrap_or(first);

    // There was a leader all along if one is named right at the first sign, without an election. The same
    // holds if a member refuses the last campaign because it still has a leader.
    let had_leader = match new {
        Some(new) => !new.election_seen && new.from - first.time <= history.timeout,
        None => history.near(last.time, last.time + history.timeout).any(|event| event.fact == Fact::Refused),
    };
    if had_leader {
        return None;
    }

    Some(Gap {
        history,
        follows: None,
        old: None,
        new,
        floor: Time::FIRST,
        noticed: first.time,
        until: new.map_or(last.time, |new| new.from),
        timed_out: Some(first),
        stepped_down: None,
        deposed: None,
    })
}

/// The lines that show how a reign ended, if it did.
struct Ending<'a> {
    history: &'a History,
    /// The number of the reign.
    at: usize,
    old: Reign,
    new: Option<Reign>,
    floor: Time,
    /// When the next reign begins, or [`Time::LAST`].
    end: Time,
    /// The events from the start of the reign until `end`.
    events: &'a [Event],
    stepped_down: Option<&'a Event>,
    losses: SortedMap<Id, Loss<'a>>,
}

impl<'a> Ending<'a> {
    fn read(history: &'a History, reigns: &[Reign], at: usize) -> Self {
        let old = reigns[at];
        let new = reigns.get(at + 1).copied();
        let end = new.map_or(Time::LAST, |new| new.from);

        // A leader whose election is not in the logs may have led since the reign before it. The line that
        // first names it may already be about its loss, so the lines just before that one count too.
        let earlier = at.checked_sub(1).map_or(Time::FIRST, |before| reigns[before].from);
        let floor = if old.election_seen { old.from } else { earlier };
        let from = if old.election_seen { old.from } else { (old.from - history.slack()).max(earlier) };

        let events = history.between(from, end);
        let stepped_down = step_down(history, old, from, events.len());
        Self { history, at, old, new, floor, end, events, stepped_down, losses: losses(events, old) }
    }

    /// The period without a leader after the reign, unless the reign lasts until the logs end.
    fn gap(&self) -> Option<Gap<'a>> {
        // The outage is noticed by the followers or by the leader, whichever acts first.
        let timed_out = self.first_while_lost(|event| event.fact.is_campaign());
        let first_loss = timed_out.or_else(|| self.first_while_lost(|event| is_loss(event, self.old)));
        let first_act =
            [first_loss, self.timely_step_down()].into_iter().flatten().min_by_key(|act| act.time);

        // The campaigns of a lone rival are no outage until they depose the leader.
        let deposed = self.deposed();
        let noticed = deposed.or(first_act).map(|event| event.time);

        // Without a successor or a step down, only the followers' campaigns can show that the reign ended.
        let has_surely_ended = self.new.is_some() || self.timely_step_down().is_some();
        if !has_surely_ended && noticed.is_none_or(|noticed| self.is_false_alarm(noticed)) {
            return None;
        }

        let noticed = noticed.unwrap_or(self.end);
        Some(Gap {
            history: self.history,
            follows: Some(self.at),
            old: Some(self.old),
            new: self.new,
            floor: self.floor,
            noticed,
            until: self.until(noticed),
            timed_out: timed_out.filter(|campaign| campaign.time == noticed),
            stepped_down: self.stepped_down,
            deposed,
        })
    }

    /// The leader's step down, if it came before the next reign.
    fn timely_step_down(&self) -> Option<&'a Event> {
        self.stepped_down.filter(|event| event.time <= self.end)
    }

    /// When a follower last refused a vote because it had a leader, unless that had stepped down by then.
    fn last_refusal(&self) -> Option<Time> {
        let is_refusal = |event: &&Event| event.fact == Fact::Refused && !event.is_by(self.old.leader);
        let refusal = self.events.iter().rfind(is_refusal)?;
        let was_in_office = self.timely_step_down().is_none_or(|step_down| refusal.time <= step_down.time);
        was_in_office.then_some(refusal.time)
    }

    /// Followers that heard the same last heartbeat give up within two timeouts of each other. Half a timeout
    /// is added for delays.
    fn spread_of_losses(&self) -> Span {
        self.history.timeout * 2 + self.history.timeout / 2 + self.history.slack()
    }

    /// The first line that `is_sought` accepts, of a follower that had lost the leader for good by then.
    ///
    /// Say the timeout is 1 s, n3 has campaigned since 10 s, and n2 gives up on the leader only at 60 s. Then
    /// n3's lines count only from about 57.5 s on.
    fn first_while_lost(&self, is_sought: impl Fn(&Event) -> bool) -> Option<&'a Event> {
        // Lines from long before the last follower gave up are about one member's own trouble.
        let running = self.losses.values().filter(|loss| !loss.restarted);
        let last_loss = running.map(|loss| loss.first.time).max();
        let last_followed = self.last_refusal().max(last_loss);
        let since = last_followed.map_or(Time::FIRST, |time| time - self.spread_of_losses());

        self.events.iter().find(|event| {
            let loss = event.own.and_then(|own| self.losses.get(&own));
            let is_lost = loss.is_some_and(|loss| loss.first.time <= event.time);
            event.time >= since && is_lost && is_sought(event)
        })
    }

    /// The line in which the leader met a higher term while all but its rival still followed it.
    fn deposed(&self) -> Option<&'a Event> {
        let line = self.timely_step_down().filter(|event| matches!(event.fact, Fact::Overtaken(_)))?;
        let others_follow =
            self.losses.iter().all(|(member, loss)| line.is_about(*member) || loss.first.time >= line.time);

        // A higher term that has a leader at once belongs to an ordinary election or a transfer.
        let quick_election = self.history.timeout / 2;
        (others_follow && self.end - line.time > quick_election).then_some(line)
    }

    /// Whether the last leader stayed in office, although a follower gave up on it at `noticed`.
    ///
    /// For example, n3 campaigns, but the leader n1 goes on logging and never steps down.
    fn is_false_alarm(&self, noticed: Time) -> bool {
        let Self { history, old, .. } = *self;
        let Some(last_campaign) = self.events.iter().rfind(|event| event.fact.is_campaign()) else {
            return true;
        };

        // A leader that still logs well afterwards would have logged its step down too. Against a single
        // follower that has not heard it since a restart, a shorter time will do.
        let later = noticed + history.timeout * TIMEOUTS_TO_CAMPAIGN;
        let is_alone = self.losses.len() == 1 && self.losses.values().all(|loss| loss.restarted);
        let enough = if is_alone { noticed + history.timeout } else { later };
        let logs_on = history.by(old.leader, enough, Time::LAST).next().is_some();
        if logs_on && self.stepped_down.is_none() {
            return true;
        }

        // HashiCorp's leader misses a follower sooner than that follower misses it, and steps down at once if
        // no quorum is left. It may have nothing more to log after that.
        let mut just_before =
            history.by(old.leader, noticed - history.timeout * TIMEOUTS_TO_CAMPAIGN, noticed);
        let was_missed = just_before.any(|line| {
            matches!(line.fact, Fact::Unheard(_))
                && line.peer.is_some_and(|peer| self.losses.contains_key(&peer))
        });
        let logs = history.members.iter().filter(|member| member.period.is_some()).count();
        if was_missed && self.stepped_down.is_none() && self.losses.len() * 2 < logs {
            return true;
        }

        // A single follower is outweighed by one that refuses it to the end, or that never misses the leader.
        // The last refusal may seem a few timeouts older than the campaign, since clocks differ.
        let lately = last_campaign.time - history.timeout * TIMEOUTS_TO_CAMPAIGN - history.slack();
        let is_refused = self.last_refusal().is_some_and(|time| time >= lately);
        let is_witness = |member: Id| {
            let is_content = member != old.leader && !self.losses.contains_key(&member);
            is_content && history.covers(member, noticed) && history.covers(member, later)
        };
        self.losses.len() == 1 && (is_refused || (0..history.members.len()).any(is_witness))
    }

    /// The end of the outage: the next reign, or else the last line that shows that there was no leader.
    fn until(&self, noticed: Time) -> Time {
        if let Some(new) = self.new {
            return new.from;
        }

        let is_sign = |event: &&Event| is_leaderless(event) || matches!(event.fact, Fact::Overtaken(_));
        self.events.iter().rfind(is_sign).map_or(noticed, |event| event.time.max(noticed))
    }
}

/// The first line of the leader by which it no longer leads. The reign has `event_count` events.
fn step_down(history: &History, reign: Reign, from: Time, event_count: usize) -> Option<&Event> {
    let lines = history.of(reign.leader, from).take(event_count + NEAR);

    // Lines of the same second may be from before the win.
    let surely_won = reign.from + history.slack();
    let is_win =
        |event: &Event| matches!(event.fact, Fact::Won(term) if term.is_none() || term == reign.term);
    let won = lines.clone().take_while(|event| event.time <= surely_won).position(is_win);

    lines.skip(won.unwrap_or(0)).find(|event| match event.fact {
        Fact::Overtaken(None) if reign.election_seen => {
            // HashiCorp's Raft may log this for a request of an earlier term, and go on leading.
            let mut next = history.by(reign.leader, event.time, event.time + history.timeout);
            next.any(|next| next.fact == Fact::Follower(None))
                || !history.covers(reign.leader, event.time + history.timeout)
        }
        Fact::NoQuorum | Fact::Overtaken(_) | Fact::Removed | Fact::Follower(None) => true,
        Fact::Started => event.time > surely_won,
        Fact::Campaigned(term) | Fact::Follows(term) => reign.term.is_some_and(|own| term > own),
        Fact::Follower(term) => term > reign.term,
        Fact::Lost => event.is_about(reign.leader),
        // "No leader" is weak evidence. It counts only if neither the term nor the win of this leader is
        // logged.
        Fact::Leaderless => reign.term.is_none() && won.is_none() && event.time > surely_won,
        _ => false,
    })
}

/// Since when a follower has been without the leader.
struct Loss<'a> {
    first: &'a Event,
    /// Whether it was down, so that it can't tell when the leader was lost.
    restarted: bool,
}

/// Whether a follower's line shows that it no longer follows in this reign.
fn is_loss(event: &Event, reign: Reign) -> bool {
    match event.fact {
        // A campaign has term 0 if its line names none.
        Fact::Campaigned(term) => term == 0 || Some(term) > reign.term,
        Fact::Voted(term) | Fact::Follower(Some(term)) => reign.term.is_some_and(|own| term > own),
        Fact::Lost => event.is_about(reign.leader),
        _ => false,
    }
}

/// The followers that are without the leader at the end of these events.
///
/// If n2 and n3 both campaign, and n2 then follows the same leader in the same term again, only n3 is left.
fn losses(events: &[Event], reign: Reign) -> SortedMap<Id, Loss<'_>> {
    let mut losses = SortedMap::new();
    let mut restarted = SortedSet::new();
    // HashiCorp's candidate that becomes a follower has heard the leader, or else a higher term. It rests
    // here until a line of it names the leader.
    let mut resting = SortedSet::new();

    for event in events {
        let Some(own) = event.own.filter(|own| *own != reign.leader) else { continue };

        // A follower that has found the leader again starts afresh, even if the same line loses it again.
        let follows = match event.fact {
            Fact::Follows(term) => reign.term == Some(term),
            Fact::Believes | Fact::Lost if event.is_about(reign.leader) => resting.remove(&own),
            _ => false,
        };
        if follows {
            losses.remove(&own);
            restarted.remove(&own);
        }

        if event.fact == Fact::Started {
            restarted.insert(own);
        } else if event.fact == Fact::Follower(None) {
            resting.insert(own);
        } else if is_loss(event, reign) {
            losses.get_or_insert(own, Loss { first: event, restarted: restarted.contains(&own) });
        }
    }
    losses
}

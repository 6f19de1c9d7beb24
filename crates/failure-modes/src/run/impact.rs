//! What the faults of one run did to its clients. Without clients, the time without a leader takes their
//! place.

use crate::draw::cluster_under_test::ClusterUnderTest;
use crate::draw::drawn_run::DrawnRun;
use crate::draw::procedures::TURNS;
use crate::modes::mode::{Pattern, Procedure};
use crate::modes::sizes::SLOW_WRITE;
use serde::{Deserialize, Serialize};
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_judges::{Account, Assessment, ServiceFigures, Window};
use std::cmp::max_by_key;

/// The share that stands for all: shares are in parts per billion.
pub(crate) const WHOLE: u64 = 1_000_000_000;

/// The figures of one run. Each is that of the group of clients which fared worst, unless it says otherwise.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Impact {
    /// The longest outage after the warm-up, and its group if that has a name.
    pub(crate) outage_ns: u64,
    pub(crate) group: Option<String>,
    /// The service while the faults lasted, and in their last third, when a failover should be over.
    pub(crate) during: Service,
    pub(crate) at_last: Service,
    /// Whether leaders were elected again and again while the faults lasted.
    pub(crate) repeats_elections: bool,
    /// Whether the damage outlasts the faults.
    pub(crate) is_lasting: bool,
    /// The time after the warm-up, and the service that the clients of the goal lost in it.
    pub(crate) observed_ns: u64,
    pub(crate) lost_ns: u64,
    /// Their availability after the warm-up, even where the other figures show a cold start. None before
    /// `Revision::MEASUREMENTS`.
    pub(crate) warm_served_ppb: Option<u64>,
    /// The time of the faults; none before `Revision::MEASUREMENTS`.
    pub(crate) fault_ns: Option<u64>,
    pub(crate) margin: Margin,
    /// The greatest share that it took of any time which the goal allows.
    #[serde(default)]
    pub(crate) used_ppb: u64,
    /// The writes of a sequential caller per 1,000 s, if one was tried.
    pub(crate) sequential_rate: Option<u64>,
}

/// The service in a period.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Service {
    pub(crate) served_ppb: u64,
    pub(crate) mean_wait_ns: u64,
}

/// How near a run came to missing its goal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Margin {
    /// It kept its leader, and served every operation in time. Or its fault can't matter.
    Untouched,
    Disturbed,
    /// It took more than half of a time that the goal allows.
    Narrow,
}

/// What some clients got in a period. Times are in nanoseconds.
#[derive(Clone, Copy)]
pub(crate) struct Figures {
    group: Option<&'static str>,
    pub(crate) longest_outage: u64,
    pub(crate) downtime: u64,
    /// The availability: the lower of the shares of operations and of time.
    served_ppb: u64,
    mean_wait: u64,
}

/// A finished run, which gives the figures of any period.
pub(crate) struct Finished<'a> {
    pub(crate) drawn: &'a DrawnRun,
    pub(crate) assessment: &'a Assessment,
    pub(crate) account: Account<'a>,
    /// None if it was not measured, as in a run without writes.
    pub(crate) time_to_catch_up: Option<Duration>,
}

impl Finished<'_> {
    /// The impact of all that happened from `start` on.
    pub(crate) fn impact(&self, under_test: &ClusterUnderTest, start: Time) -> Impact {
        let groups = self.groups(Window { from: start, to: self.end() });
        let worst = groups.iter().max_by_key(|group| group.longest_outage).expect("there is a group");
        let lost_ns = self.lost_since(start);
        let (during, at_last) = self.periods_of_faults();

        // A run without a fault is there to judge the first election.
        let leaderless = self.leaderless(Window { from: start, to: self.end() }).longest_outage;
        let has_election = self.drawn.modes.is_empty() || leaderless > 0;

        let slowest = self.account.latency_since(start, 99).map_or(0, Duration::nanos);
        let longest_wait = self.of_goal(start).longest_outage.max(leaderless).max(slowest);
        let budget =
            under_test.goal.error_budget(self.drawn.schedule).map(|budget| (lost_ns, budget.per_run_ns));
        let allowances = under_test.goal.limits().map(|limit| (longest_wait, limit.nanos())).chain(budget);
        let used_ppb = allowances
            .map(|(used, allowed)| parts(used as f64 / allowed as f64).min(WHOLE))
            .max()
            .unwrap_or(0);

        // Some rows have to meet only a part of the goal.
        let row = self.drawn.test.row();
        let is_exempt =
            row.rules_out_service() || self.drawn.slows_all() && longest_wait < SLOW_WRITE.nanos() / 2;

        // Most runs spare clients that are tied to some nodes, so a few without harm prove little.
        let is_hit = has_election || under_test.has_tied_clients();
        let margin = if !under_test.can_matter(row) {
            Margin::Untouched
        } else if used_ppb > WHOLE / 2 && !is_exempt {
            Margin::Narrow
        } else if is_hit || groups.iter().any(|group| group.served_ppb < WHOLE) {
            Margin::Disturbed
        } else {
            Margin::Untouched
        };

        Impact {
            outage_ns: worst.longest_outage,
            group: worst.group.map(str::to_owned),
            during: self.worst_service(during),
            at_last: self.worst_service(at_last),
            repeats_elections: self.repeats_elections(during),
            is_lasting: self.drawn.leaves_damage(),
            observed_ns: self.end().since(start).nanos(),
            lost_ns,
            warm_served_ppb: Some(self.of_goal(self.drawn.schedule.start).served_ppb),
            fault_ns: Some(during.length().nanos()),
            margin,
            used_ppb: if is_exempt { 0 } else { used_ppb },
            sequential_rate: None,
        }
    }

    /// The figures of all clients since a time, or of a group that the goal names if it fares worse.
    pub(crate) fn of_goal(&self, start: Time) -> Figures {
        let period = Window { from: start, to: self.end() };
        let mut worst = Figures::of(None, &self.account.availability_since(start))
            .unwrap_or_else(|| self.leaderless(period));
        for name in self.drawn.plan.expectations.iter().filter_map(|expectation| expectation.group()) {
            for group in self.groups(period).into_iter().filter(|group| group.group == Some(name.as_str())) {
                worst = max_by_key(worst, group, |figures| WHOLE - figures.served_ppb);
            }
        }
        worst
    }

    /// When the fault with this index began, if it did.
    pub(crate) fn start_of(&self, index: usize) -> Option<Time> {
        self.drawn.drawn_faults().get(index)?;
        let spans =
            self.assessment.faults.iter().filter(|fault| fault.source == FaultSource::Fault(index as u32));
        spans.filter_map(|fault| fault.from_ns).min().map(Time::from_nanos)
    }

    /// When the last of its modes began, if any did.
    pub(crate) fn last_start(&self) -> Option<Time> {
        (0..self.drawn.modes.len()).filter_map(|index| self.start_of(index)).max()
    }

    pub(crate) fn end(&self) -> Time {
        Time::ZERO + self.assessment.simulated
    }

    fn lost_since(&self, start: Time) -> u64 {
        let unserved = u128::from(WHOLE - self.of_goal(start).served_ppb);
        (u128::from(self.end().since(start).nanos()) * unserved / u128::from(WHOLE)) as u64
    }

    /// The time of the faults, and the last third of the last one that may need a failover.
    fn periods_of_faults(&self) -> (Window, Window) {
        if self.drawn.is_as_written() {
            return self.periods_of_own_faults();
        }

        let DrawnRun { schedule, modes, .. } = self.drawn;
        let from = self.start_of(0).unwrap_or(schedule.start);

        // The pauses between recurring faults belong to them.
        let is_recurring = self.drawn.drawn_faults().len() > modes.len() && self.drawn.procedure().is_none();
        let to = self.drawn.end_of_faults().filter(|_| !is_recurring).unwrap_or(schedule.healed);

        let last_start = (0..self.failovers()).filter_map(|index| self.start_of(index)).max().unwrap_or(from);
        let last_third = last_start + Duration::from_nanos(to.since(last_start).nanos() / 3 * 2);
        (Window { from, to }, Window { from: last_third, to })
    }

    /// The same for the user's own faults, from the first to the end of the last. Without any that lasts, it
    /// is all the time after the warm-up.
    fn periods_of_own_faults(&self) -> (Window, Window) {
        let (start, end) = (self.drawn.schedule.start.min(self.end()), self.end());
        let begun = self.assessment.faults.iter().filter(|fault| fault.from_ns.is_some());
        let first = begun.clone().filter_map(|fault| fault.from_ns).min().map(Time::from_nanos);
        let last = begun.map(|fault| fault.to_ns.map_or(end, Time::from_nanos)).max();

        let lasting = first.map(|first| first.max(start)).zip(last).filter(|(from, to)| from < to);
        let (from, to) = lasting.unwrap_or((start, end));
        let last_third = from + Duration::from_nanos(to.since(from).nanos() / 3 * 2);
        (Window { from, to }, Window { from: last_third, to })
    }

    /// Number of faults that may each need a failover.
    fn failovers(&self) -> usize {
        match self.drawn.modes[..] {
            _ if self.drawn.is_as_written() => self.assessment.faults.len(),
            [mode] if mode.pattern == Pattern::InTurn => self.drawn.drawn_faults().len(),
            [mode] if mode.procedure() == Some(Procedure::RestartInTurn) => TURNS,
            _ => self.drawn.modes.len(),
        }
    }

    /// One election more than the faults need is common: a rival deposes a leader that has only just won.
    fn repeats_elections(&self, period: Window) -> bool {
        let mut leaderships = self.assessment.leaderships.clone();
        leaderships.dedup_by_key(|leadership| leadership.term);
        let elections =
            leaderships.iter().filter(|leadership| (period.from..period.to).contains(&leadership.from));
        elections.count() > self.failovers() + 1
    }

    fn worst_service(&self, period: Window) -> Service {
        let groups = self.groups(period);
        Service {
            served_ppb: groups.iter().map(|group| group.served_ppb).fold(WHOLE, u64::min),
            mean_wait_ns: groups.iter().map(|group| group.mean_wait).fold(0, u64::max),
        }
    }

    /// The figures of each group that has asked; never empty.
    fn groups(&self, period: Window) -> Vec<Figures> {
        let groups = self.account.availability_by_group(&self.drawn.plan, period);
        let asked: Vec<Figures> =
            groups.iter().filter_map(|(name, service)| Figures::of(*name, service)).collect();
        if asked.is_empty() { vec![self.leaderless(period)] } else { asked }
    }

    pub(crate) fn leaderless(&self, period: Window) -> Figures {
        let times = self.assessment.elections.iter().map(|election| {
            (election.from + election.vacant).min(period.to).since(election.from.max(period.from)).nanos()
        });
        let downtime: u64 = times.clone().sum();
        let served = 1.0 - downtime as f64 / period.length().nanos().max(1) as f64;
        Figures {
            group: None,
            longest_outage: times.max().unwrap_or(0),
            downtime,
            served_ppb: parts(served),
            mean_wait: 0,
        }
    }
}

impl Figures {
    /// None if these clients have not asked.
    fn of(group: Option<&'static str>, service: &ServiceFigures) -> Option<Self> {
        Some(Self {
            group,
            longest_outage: service.longest_outage.nanos(),
            downtime: service.downtime.nanos(),
            served_ppb: parts(service.share_of_time()?.min(service.share_of_operations().unwrap_or(1.0))),
            mean_wait: service.mean_wait.map_or(0, Duration::nanos),
        })
    }
}

/// A share in parts per billion.
pub(crate) fn parts(share: f64) -> u64 {
    (share * WHOLE as f64) as u64
}

//! The harm done to clients in many runs: lost writes, and groups without service.

use super::Figures;
use super::shares::{Share, Shares, greatest};
use serde::Serialize;
use squall_judges::GroupService;

/// The acknowledged writes that runs lost.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Lost {
    /// Number of lost writes in all runs.
    pub count: u64,
    /// Number of runs that lost any.
    pub runs: u64,
    /// The most in one run.
    pub most: u64,
    /// Seed of the first run with that many.
    #[serde(serialize_with = "super::seed_as_text")]
    pub seed: u64,
    /// The seed and the number of each run that lost any.
    each: Vec<LostInRun>,
}

#[derive(Clone, Copy, Debug, Serialize)]
struct LostInRun {
    #[serde(serialize_with = "super::seed_as_text")]
    seed: u64,
    count: u64,
}

impl Lost {
    pub(crate) fn add(&mut self, run: &Figures) {
        let Some(lost) = run.lost_writes else { return };
        self.count += lost.count;
        self.runs += 1;
        self.each.push(LostInRun { seed: run.seed, count: lost.count });
        if lost.count > self.most {
            (self.most, self.seed) = (lost.count, run.seed);
        }
    }

    pub const fn is_empty(&self) -> bool {
        self.runs == 0
    }
}

/// The service of each group of clients over all runs.
#[derive(Clone, Debug, Default)]
pub struct Groups {
    groups: Vec<Group>,
    /// Number of runs in which a single client was cut off.
    pub runs_with_singles: u64,
    /// The single client that was cut off for longest, and the seed.
    single: Option<(GroupService, u64)>,
}

#[derive(Clone, Debug)]
pub struct Group {
    /// Its figures in the first run.
    pub first: GroupService,
    /// Of all operations, with those in flight at the end.
    pub done: Shares,
    /// Of the operations that count.
    pub succeeded: Shares,
    pub time: Shares,
    /// The longest time without service in nanoseconds, and the seed.
    pub downtime: Option<(u64, u64)>,
    /// The highest 99th percentile of latency in nanoseconds, and the seed.
    pub p99: Option<(u64, u64)>,
}

impl Group {
    fn new(first: GroupService) -> Self {
        Self {
            first,
            done: Shares::default(),
            succeeded: Shares::default(),
            time: Shares::default(),
            downtime: None,
            p99: None,
        }
    }

    fn add(&mut self, run: &GroupService, seed: u64) {
        self.done.add(Share { part: run.done.into(), whole: run.invoked.into() }, seed);
        self.succeeded.add(Share::of((run.figures.done, run.figures.operations)), seed);
        self.time.add(Share::of((run.figures.uptime.nanos(), run.figures.observed.nanos())), seed);
        run.longest.iter().for_each(|window| greatest(&mut self.downtime, window.length().nanos(), seed));
        run.latency.iter().for_each(|latency| greatest(&mut self.p99, latency.p99, seed));
    }
}

impl Groups {
    pub(crate) fn add(&mut self, run: &Figures) {
        // Every run of a scenario has the same groups, in the same order.
        for (place, group) in run.groups.iter().filter(|it| it.client.is_none()).enumerate() {
            if place == self.groups.len() {
                self.groups.push(Group::new(*group));
            }
            self.groups[place].add(group, run.seed);
        }
        let Some(worst) = run.groups.iter().find(|it| it.client.is_some()) else { return };
        self.runs_with_singles += 1;
        if self.single.is_none_or(|(single, _)| worst.downtime() > single.downtime()) {
            self.single = Some((*worst, run.seed));
        }
    }

    /// The groups, then the worst single client with the figures of its run.
    pub fn rows(&self) -> Vec<Group> {
        let single = self.single.map(|(service, seed)| {
            let mut group = Group::new(service);
            group.add(&service, seed);
            group
        });
        self.groups.iter().cloned().chain(single).collect()
    }
}

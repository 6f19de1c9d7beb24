//! The harm done to clients in many runs: lost writes, and groups without service.

use super::Figures;
use super::shares::{Share, Shares, greatest};
use crate::render::page::{FAINT, Grid, Page};
use crate::render::text::{WITHOUT_SERVICE, group_name};
use crate::render::times::short_ns;
use serde::Serialize;
use squall_judges::report::GroupService;
use squall_judges::report::format::{count, counted};

/// The acknowledged writes that runs lost.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Lost {
    /// Number of lost writes in all runs.
    count: u64,
    /// Number of runs that lost any.
    runs: u64,
    /// The most in one run.
    most: u64,
    /// Seed of the first run with that many.
    #[serde(serialize_with = "crate::render::json::as_text")]
    seed: u64,
    /// The seed and the number of each run that lost any.
    each: Vec<LostInRun>,
}

#[derive(Clone, Copy, Debug, Serialize)]
struct LostInRun {
    #[serde(serialize_with = "crate::render::json::as_text")]
    seed: u64,
    count: u64,
}

impl Lost {
    pub(super) fn add(&mut self, run: &Figures) {
        let Some(lost) = run.lost_writes else { return };
        self.count += lost.count;
        self.runs += 1;
        self.each.push(LostInRun { seed: run.seed, count: lost.count });
        if lost.count > self.most {
            (self.most, self.seed) = (lost.count, run.seed);
        }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.runs == 0
    }

    /// Says how many were lost in `all` runs, if any were.
    pub(super) fn show(&self, all: u64, page: &mut Page<'_>) {
        if self.is_empty() {
            return;
        }
        page.warning(&format!(
            "{} {} lost, in {} of {}. The most in one run: {}, with seed {}.",
            counted(self.count, "acknowledged write"),
            if self.count == 1 { "was" } else { "were" },
            count(self.runs),
            counted(all, "run"),
            count(self.most),
            self.seed
        ));
    }
}

/// The service of each group of clients over all runs.
#[derive(Clone, Debug, Default)]
pub(super) struct Groups {
    groups: Vec<Group>,
    /// Number of runs in which a single client was cut off.
    runs_with_singles: u64,
    /// The single client that was cut off for longest, and the seed.
    single: Option<(GroupService, u64)>,
}

#[derive(Clone, Debug)]
struct Group {
    /// Its figures in the first run.
    first: GroupService,
    /// Of all operations, with those in flight at the end.
    done: Shares,
    /// Of the operations that count.
    succeeded: Shares,
    time: Shares,
    /// The longest time without service in nanoseconds, and the seed.
    downtime: Option<(u64, u64)>,
    /// The highest 99th percentile of latency in nanoseconds, and the seed.
    p99: Option<(u64, u64)>,
}

/// A group or the worst single client in the JSON summary.
#[derive(Serialize)]
pub(super) struct Element {
    /// None for clients in no group.
    name: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    client: Option<u32>,
    clients: u32,
    invoked: u128,
    done: u128,
    availability: Option<f64>,
    least_availability: Option<f64>,
    share_of_time: Option<f64>,
    /// The longest time without service in any run, and the seed of that run.
    downtime_ns: u64,
    downtime_seed: Option<String>,
    highest_latency_p99_ns: Option<u64>,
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
    pub(super) fn add(&mut self, run: &Figures) {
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
    fn rows(&self) -> Vec<Group> {
        let single = self.single.map(|(service, seed)| {
            let mut group = Group::new(service);
            group.add(&service, seed);
            group
        });
        self.groups.iter().cloned().chain(single).collect()
    }

    pub(super) fn elements(&self) -> Vec<Element> {
        let element = |Group { first, done, time, downtime, p99, .. }| Element {
            name: first.name,
            client: first.client.map(|client| client.0),
            clients: first.clients,
            invoked: done.all.whole,
            done: done.all.part,
            availability: done.all.float(),
            least_availability: done.least.and_then(|(share, _)| share.float()),
            share_of_time: time.all.float(),
            downtime_ns: downtime.map_or(0, |(nanos, _)| nanos),
            downtime_seed: downtime.map(|(_, seed)| seed.to_string()),
            highest_latency_p99_ns: p99.map(|(nanos, _)| nanos),
        };
        self.rows().into_iter().map(element).collect()
    }

    pub(super) fn show(&self, page: &mut Page<'_>) {
        let rows = self.rows();
        if rows.is_empty() {
            return;
        }
        page.heading("Clients", "the service of each group in all runs");
        let names = ["group", "operations", "done", "lowest", "time", "no service", "seed", "p99"];
        let mut grid = Grid::with_head(names).numbers(1..8);
        for Group { first, succeeded: done, time, downtime, p99, .. } in rows {
            let cells = [
                Some(group_name(&first)),
                u64::try_from(done.all.whole).ok().map(count),
                Some(done.all.text()),
                done.least.map(|(share, _)| share.text()),
                Some(time.all.text()),
                downtime.map(|(nanos, _)| short_ns(nanos)),
                downtime.map(|(_, seed)| seed.to_string()),
                p99.map(|(nanos, _)| short_ns(nanos)),
            ];
            grid.rows.push(cells.map(|cell| cell.unwrap_or_else(|| "-".into())).into());
        }
        page.grid(grid);
        page.legend(&[
            "done: the share of operations that completed. lowest: that in the worst run.".into(),
            "time: the share of the time with service.".into(),
            format!("no service: the longest time {WITHOUT_SERVICE}. seed: the run that had it."),
            "p99: the highest 99th percentile of the latency of completed operations in any run.".into(),
        ]);
        if self.runs_with_singles > 0 {
            let runs = counted(self.runs_with_singles, "run");
            let note = format!("Single clients were cut off in {runs}. The last row shows the worst case.");
            page.paragraph(&note, FAINT);
        }
    }
}

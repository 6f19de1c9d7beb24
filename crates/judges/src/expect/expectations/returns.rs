//! Whether service is back soon after a moment.

use super::shortfall::{Shortfall, millionths};
use super::{Judged, Miss, Run};
use crate::measure::service::{ClientOutage, Ending, Operation, Selection, Window};
use crate::words::format::{count, counted, percent, rounded};
use squall_core::plan::{Arrival, Goodput, Moment, Plan};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};

#[derive(Clone, Debug)]
pub(super) struct Returns {
    within: Duration,
    after: Moment,
    /// The required goodput, if single operations may fail.
    to: Option<Goodput>,
    /// When the clients start.
    start: Time,
    /// Whether clients begin operations by the clock, however they are served.
    is_paced: bool,
}

impl Returns {
    pub(super) fn new(within: Duration, after: Moment, to: Option<Goodput>, plan: &Plan) -> Self {
        let is_paced = plan.clients.as_ref().is_some_and(|it| matches!(it.arrival, Arrival::OpenLoop { .. }));
        Self { within, after, to, start: plan.clients_start(), is_paced }
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let after = run.moments.came(self.after, run.end)?;
        let operations = run.operations();

        let by_operations = self.judge_operations(&operations, after, run);
        if let Err(Miss::Failed(_)) = by_operations {
            return by_operations;
        }

        // Stuck clients begin no operation that could fail, and patient ones succeed however late.
        match self.overlong_outage(&operations, after, run) {
            Some((who, outage)) => Err(Miss::Failed(describe(&who, &outage))),
            None => by_operations,
        }
    }

    /// The amount is the time until service was back, or the share of operations that were not done.
    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let after = run.moments.time(self.after)?;
        let operations = run.operations();
        if !matches!(self.judge_operations(&operations, after, run), Err(Miss::Failed(_))) {
            let (_, outage) = self.overlong_outage(&operations, after, run)?;
            return Some(Shortfall::of_outage(&outage).by(outage.to.since(after).nanos()));
        }

        let due = after + self.within;
        if self.to.is_some() {
            let (served, all) = self.tally(&operations, due, run);
            let failed = millionths(all - served, all);
            return Some(Shortfall::between(due, run.end).by(failed).lasting(true).caused_since(due));
        }

        let [served, unserved] = self.last_begun(&operations, after, run);
        let last = unserved?;
        let is_lasting = served <= Some(last);
        let first = operations.counted(later_than(due)).find(|operation| !self.is_served(operation, run))?;
        let shortfall = Shortfall::between(after, last).by(last.since(after).nanos()).lasting(is_lasting);
        Some(shortfall.caused_since(first.began))
    }

    /// An outage that lasted for too long, and who had it. A goodput allows for single stuck clients.
    fn overlong_outage(
        &self,
        operations: &Selection<'_>,
        after: Time,
        run: &Run<'_>,
    ) -> Option<(String, ClientOutage)> {
        let overlong = overlong_outage(operations, after, self.within, self.to.is_none());

        // A goodput is an average, which would hide that the cluster is down at the end.
        let is_down = |last: &ClientOutage| {
            self.to.is_some() && last.is_lasting && run.account.exceeds_patience(last.length())
        };
        let is_due = after + self.within < run.end;
        overlong.or_else(|| {
            Some(("clients".into(), operations.outages().pop().filter(|last| is_due && is_down(last))?))
        })
    }

    /// Whether an operation succeeded without waiting in a backlog.
    fn is_served(&self, operation: &Operation, run: &Run<'_>) -> bool {
        let took = run.account.duration_of(operation);
        operation.is_done() && (took <= self.within || !run.account.exceeds_patience(took))
    }

    /// How many of the operations that began after `due` were served, and how many count.
    fn tally(&self, operations: &Selection<'_>, due: Time, run: &Run<'_>) -> (u64, u64) {
        let later = || operations.counted(later_than(due));
        (later().filter(|operation| self.is_served(operation, run)).count() as u64, later().count() as u64)
    }

    /// When the last operation since `start` began that was served, and when the last that was not.
    fn last_begun(&self, operations: &Selection<'_>, start: Time, run: &Run<'_>) -> [Option<Time>; 2] {
        [true, false].map(|is_served| {
            let all = operations.counted(Window::since(start));
            all.filter(|operation| self.is_served(operation, run) == is_served)
                .map(|operation| operation.began)
                .max()
        })
    }

    /// Judges the operations that began once service was due.
    fn judge_operations(&self, operations: &Selection<'_>, after: Time, run: &Run<'_>) -> Judged {
        let due = after + self.within;
        let (served, all) = self.tally(operations, due, run);
        if all == 0 {
            return Err(Miss::Vacuous(format!("no operation that began after {} has ended", rounded(due))));
        }
        if let Some(goodput) = self.to {
            return self.judge_goodput(goodput, operations, due, run);
        }

        let (failed, all) = (all - served, counted(all, "operation"));
        let Some(first) =
            operations.counted(later_than(due)).find(|operation| !self.is_served(operation, run))
        else {
            return Ok(match served {
                1 => format!("the one operation that began after {} succeeded", rounded(due)),
                _ => format!("all {all} that began after {} succeeded", rounded(due)),
            });
        };

        let Operation { client, began, record, .. } = *first;
        let how = match first.ending {
            Ending::Refused => "was refused",
            Ending::Open => "had no answer when the run ended",
            Ending::Unknown => "had no answer in time",
            Ending::Done => "had its answer too late",
        };
        let [last_served, last] = self.last_begun(operations, after, run);
        let last = last.unwrap_or(began);
        let back = match last_served {
            Some(done) if done > last => format!("All that began after {} succeeded", rounded(last)),
            Some(done) => format!("The last that succeeded began at {}", rounded(done)),
            None if first.is_done() => "None succeeded in time".into(),
            None => "None succeeded".into(),
        };
        let [due, began] = [due, began].map(rounded);
        Err(Miss::Failed(format!(
            "service had to be back by {due}, but {} of {all} that began later failed. Client {client} began \
             the first of these at {began}, and it {how} (record {record}). {back}",
            count(failed),
        )))
    }

    /// Compares the goodput of the operations that began after `due` with that of those before the reference
    /// moment.
    fn judge_goodput(
        &self,
        goodput: Goodput,
        operations: &Selection<'_>,
        due: Time,
        run: &Run<'_>,
    ) -> Judged {
        let before = run.moments.came(goodput.before, run.end)?;
        let done_before = operations.tally(Window { from: Time::ZERO, to: before }).done;
        if done_before == 0 {
            return Err(Miss::Vacuous(format!(
                "no operation that began before {} succeeded",
                rounded(before)
            )));
        }

        let (served, all) = self.tally(operations, due, run);
        let periods = [(due.max(self.start), run.end), (self.start, before)];
        let [now, then] =
            periods.map(|(from, to)| run.account.time_to_ask(Window { from, to }).nanos().max(1));
        let per_second = |done: u64, nanos: u64| done as f64 * 1e9 / nanos as f64;
        let (base, again) = (per_second(done_before, then), per_second(served, now));
        let why = format!(
            "after {}, {again:.1} operations succeeded per second, which is {} of the {base:.1} before {}",
            rounded(due),
            percent(again / base),
            rounded(before),
        );

        if is_reached(goodput.share, (served, now), (done_before, then)) {
            Ok(why)
        } else if self.is_paced && served == all {
            Ok(format!("{why}; clients asked for no more"))
        } else {
            Err(Miss::Failed(why))
        }
    }
}

/// An outage of which more than `limit` lies after `start`, and who had it: all clients together, or with
/// `counts_singles` one of them.
pub(super) fn overlong_outage(
    operations: &Selection<'_>,
    start: Time,
    limit: Duration,
    counts_singles: bool,
) -> Option<(String, ClientOutage)> {
    let first = |clients: &Selection<'_>| {
        clients.outages().into_iter().find(|outage| outage.to.since(outage.from.max(start)) > limit)
    };
    if let Some(outage) = first(operations) {
        return Some(("clients".into(), outage));
    }

    let singles = if counts_singles { operations.by_client() } else { Vec::new() };
    singles.iter().find_map(|single| {
        let outage = first(single)?;
        Some((format!("client {}", single.first()?.client), outage))
    })
}

/// An outage as evidence, such as "clients had no service from 5s to 15s".
pub(super) fn describe(who: &str, outage: &ClientOutage) -> String {
    let service = if outage.served_reads { "successful write" } else { "service" };
    format!("{who} had no {service} from {} to {}", rounded(outage.from), rounded(outage.to))
}

fn later_than(time: Time) -> Window {
    Window::since(time + Duration::from_nanos(1))
}

/// Whether the rate `done / now` is at least this share of `base / then`.
fn is_reached(share: Rate, (done, now): (u64, u64), (base, then): (u64, u64)) -> bool {
    let (part, whole) = (u128::from(done) * u128::from(then), u128::from(base) * u128::from(now));
    // The highest 64 bits of both are enough.
    let beyond = (u128::BITS - (part | whole).leading_zeros()).saturating_sub(u64::BITS);
    share.is_reached((part >> beyond) as u64, (whole >> beyond) as u64)
}

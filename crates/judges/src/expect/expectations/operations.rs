//! Whether clients were served.
//!
//! An operation that is open when the run ends may have just begun, and then it is ignored. It counts as not
//! done if it has waited longer than the minimum election timeout, and longer than every counted operation
//! that was done. If nobody was served since it began, it is enough to exceed that timeout and the latency of
//! the last one done.

use super::event_stream::{Ending, Happening, What};
use super::limits::Limits;
use super::moments::{Moments, Stretch};
use super::shortfall::{Bursts, Shortfall, millionths};
use super::{Judged, Miss, Run, held_if};
use crate::words::format::{count, counted, percent};
use squall_core::ids::OperationId;
use squall_core::plan::{Arrival, Goodput, Moment, Plan, Span};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};

/// How operations ended.
#[derive(Clone, Debug, Default)]
struct Tally {
    done: u64,
    refused: u64,
    unknown: u64,
    open: u64,
    /// Those that were open at the end, but not overdue. They don't count.
    ignored: u64,
    /// The highest latency of those that were done.
    longest: Duration,
}

impl Tally {
    fn add(&mut self, ending: Ending, took: Duration) {
        match ending {
            Ending::Done => {
                self.done += 1;
                self.longest = self.longest.max(took);
            }
            Ending::Refused => self.refused += 1,
            Ending::Unknown => self.unknown += 1,
            Ending::Open => self.open += 1,
        }
    }

    fn all(&self) -> u64 {
        self.done + self.refused + self.unknown + self.open
    }

    /// Says why the report counts more operations, if it does.
    fn ignored_text(&self) -> String {
        match self.ignored {
            0 => String::new(),
            ignored => format!("; not counted: {} more that still waited at the end", count(ignored)),
        }
    }

    /// The span, and the tally with those of its operations that count as unanswered. Vacuous if there are no
    /// operations.
    fn at_end(&self, during: Span, run: &Run<'_>) -> Result<(Stretch, Self), Miss> {
        let span = run.moments.lasted(during, run.end)?;
        let open = self.unanswered(run, |began| run.moments.contains(during, began)).count() as u64;
        let is_meant =
            |it: &Happening| run.subject.includes(it.node) && run.moments.contains(during, it.time);
        let ignored = run.requests.open().filter(|(_, began)| is_meant(began)).count() as u64 - open;
        let tally = Self { open, ignored, ..*self };
        if tally.all() == 0 {
            return Err(Miss::Vacuous(format!("no operation that began {span} has ended")));
        }
        Ok((span, tally))
    }

    /// These bursts, with the operations of a span that count as unanswered.
    fn with_unanswered(&self, mut bursts: Bursts, during: Span, run: &Run<'_>) -> Bursts {
        for open in self.unanswered(run, |began| run.moments.contains(during, began)) {
            bursts.add(open.time, run.end.since(open.time), false);
        }
        bursts
    }

    /// The operations still open at the end that count as not done. `is_counted` selects them by when they
    /// began.
    fn unanswered<'a>(
        &self,
        run: &'a Run<'_>,
        is_counted: impl Fn(Time) -> bool + 'a,
    ) -> impl Iterator<Item = Happening> + 'a {
        let longest = self.longest;
        let ended = |(operation, began): (OperationId, Happening)| {
            let waited = run.end.since(began.time);
            Happening { what: What::Ended(operation, Ending::Open, waited), ..began }
        };
        let counts = move |began: &Happening| {
            let waited = run.end.since(began.time);
            let is_late = || waited > longest || run.requests.none_served_since(began.time, waited);
            run.subject.includes(began.node) && is_counted(began.time) && waited > run.patience && is_late()
        };
        run.requests.open().map(ended).filter(counts)
    }
}

/// Looks out for operations that begin once service should be back, and are not done.
#[derive(Clone, Debug)]
pub(super) struct Returns {
    within: Duration,
    after: Moment,
    /// The required goodput, if only that is required. `base` counts the operations done before.
    to: Option<Goodput>,
    base: u64,
    /// When the clients start.
    start: Time,
    /// Whether clients begin operations by the clock, however they are served.
    is_paced: bool,
    tally: Tally,
    /// The first of them to begin that was not done.
    first: Option<(Time, OperationId, Happening, Ending)>,
    /// When the last operation that was not done began, and the last that was; since the moment.
    not_done: Option<Time>,
    done: Option<Time>,
}

impl Returns {
    pub(super) fn new(within: Duration, after: Moment, to: Option<Goodput>, plan: &Plan) -> Self {
        let is_paced = plan.clients.as_ref().is_some_and(|it| matches!(it.arrival, Arrival::OpenLoop { .. }));
        Self {
            within,
            after,
            to,
            base: 0,
            start: plan.extras.clients_start,
            is_paced,
            tally: Tally::default(),
            first: None,
            not_done: None,
            done: None,
        }
    }

    pub(super) fn take(&mut self, happening: &Happening, moments: &Moments) {
        let What::Ended(operation, ending, took) = happening.what else { return };
        let began = happening.time;
        if let Some(Goodput { before, .. }) = self.to {
            let counts = ending == Ending::Done && moments.time(before).is_none_or(|before| began < before);
            self.base += u64::from(counts);
        }
        let Some(after) = moments.time(self.after).filter(|after| *after <= began) else { return };
        let last = if ending == Ending::Done { &mut self.done } else { &mut self.not_done };
        *last = (*last).max(Some(began));
        if began <= after + self.within {
            return;
        }
        self.tally.add(ending, took);
        let is_first = self.first.is_none_or(|(time, first, ..)| (began, operation) < (time, first));
        if ending != Ending::Done && is_first {
            self.first = Some((began, operation, *happening, ending));
        }
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let due = run.moments.came(self.after, run.end)? + self.within;
        let mut all = self.clone();
        for unanswered in self.tally.unanswered(run, |began| began > due) {
            all.take(&unanswered, run.moments);
        }
        if all.tally.all() == 0 {
            return Err(Miss::Vacuous(format!("no operation that began after {due} has ended")));
        }
        match self.to {
            Some(goodput) => all.judge_goodput(goodput, due, run),
            None => all.judge_each(due),
        }
    }

    /// The amount is the time until service was back, or the share of operations that were not done.
    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let after = run.moments.time(self.after)?;
        let due = after + self.within;
        let mut all = self.clone();
        for unanswered in self.tally.unanswered(run, |began| began > due) {
            all.take(&unanswered, run.moments);
        }
        if self.to.is_some() {
            let failed = millionths(all.tally.all() - all.tally.done, all.tally.all());
            return Some(Shortfall::between(due, run.end).by(failed).lasting(true));
        }
        let last = all.not_done?;
        Some(Shortfall::between(after, last).by(last.since(after).nanos()).lasting(all.done <= Some(last)))
    }

    fn judge_each(&self, due: Time) -> Judged {
        let all = self.tally.all();
        let Some((began, operation, happening, ending)) = self.first else {
            return Ok(match all {
                1 => format!("the one operation that began after {due} was done"),
                _ => format!("all {} that began after {due} were done", counted(all, "operation")),
            });
        };
        let how = match ending {
            Ending::Refused => "was refused",
            Ending::Open => "had no answer when the run ended",
            _ => "had no answer in time",
        };
        let bad = all - self.tally.done;
        let were = if bad == 1 { "was" } else { "were" };
        // Since not all were done, there is one that was not.
        let last = self.not_done.unwrap_or(began);
        let back = match self.done {
            Some(done) if done > last => format!("all that began after {last} were done"),
            Some(done) => format!("the last that was done began at {done}"),
            None => "none was done".into(),
        };
        Err(Miss::Failed(format!(
            "{} of {} that began after {due} {were} not done, first {operation} of {} begun at {began}, which {how} \
             (record {}); {back}",
            count(bad),
            counted(all, "operation"),
            happening.node,
            happening.record,
        )))
    }

    /// Compares the goodput of operations that began after `due` with that of those before the reference
    /// moment.
    fn judge_goodput(&self, goodput: Goodput, due: Time, run: &Run<'_>) -> Judged {
        let before = run.moments.came(goodput.before, run.end)?;
        if self.base == 0 {
            return Err(Miss::Vacuous(format!("no operation that began before {before} was done")));
        }
        // Neither is 0: operations began in both.
        let [now, then] = [run.end.since(due.max(self.start)), before.since(self.start)].map(Duration::nanos);
        let per_second = |done: u64, nanos: u64| done as f64 * 1e9 / nanos as f64;
        let (base, again) = (per_second(self.base, then), per_second(self.tally.done, now));
        let why = format!(
            "{again:.1} operations done per second of those that began after {due}, {} of the {base:.1} before {before}",
            percent(again / base),
        );
        if is_reached(goodput.share, (self.tally.done, now), (self.base, then)) {
            Ok(why)
        } else if self.is_paced && self.first.is_none() {
            Ok(format!("{why}; clients asked for no more"))
        } else {
            Err(Miss::Failed(why))
        }
    }
}

/// Whether the rate `done / now` is at least this share of `base / then`.
fn is_reached(share: Rate, (done, now): (u64, u64), (base, then): (u64, u64)) -> bool {
    let (part, whole) = (u128::from(done) * u128::from(then), u128::from(base) * u128::from(now));
    // The highest 64 bits of both are enough.
    let beyond = (u128::BITS - (part | whole).leading_zeros()).saturating_sub(u64::BITS);
    share.is_reached((part >> beyond) as u64, (whole >> beyond) as u64)
}

/// Counts the operations that begin in a span, by how they end.
#[derive(Clone, Debug)]
pub(super) struct Availability {
    limits: Limits<Rate>,
    tally: Tally,
    bursts: Bursts,
}

impl Availability {
    pub(super) fn new(limits: Limits<Rate>) -> Self {
        Self { limits, tally: Tally::default(), bursts: Bursts::default() }
    }

    pub(super) fn take(&mut self, happening: &Happening, moments: &Moments) {
        if let What::Ended(_, ending, took) = happening.what
            && moments.contains(self.limits.during, happening.time)
        {
            self.tally.add(ending, took);
            self.bursts.add(happening.time, took, ending == Ending::Done);
        }
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let (span, tally) = self.tally.at_end(self.limits.during, run)?;
        let all = tally.all();
        let open = match tally.open {
            0 => String::new(),
            open => format!(", still without any: {}", count(open)),
        };
        let why = format!(
            "{} done of {} that began {span}, {}; refused: {}, without answer in time: {}{open}{}",
            count(tally.done),
            counted(all, "operation"),
            percent(tally.done as f64 / all as f64),
            count(tally.refused),
            count(tally.unknown),
            tally.ignored_text(),
        );
        let is_enough = self.limits.at_least.is_none_or(|least| least.is_reached(tally.done, all));
        let is_too_much = self.limits.at_most.is_some_and(|most| most.is_exceeded(tally.done, all));
        held_if(is_enough && !is_too_much, why)
    }

    /// The amount is the share of operations that failed, or that were done if those were too many.
    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let during = self.limits.during;
        let (_, tally) = self.tally.at_end(during, run).ok()?;
        let (done, all) = (tally.done, tally.all());
        if self.limits.at_most.is_some_and(|most| most.is_exceeded(done, all)) {
            return Some(Shortfall::absence(during, run)?.by(millionths(done, all)));
        }
        Some(
            self.tally
                .with_unanswered(self.bursts, during, run)
                .largest(run.end)
                .by(millionths(all - done, all)),
        )
    }
}

/// Keeps the latencies of the operations that begin in a span.
#[derive(Clone, Debug)]
pub(super) struct Latency {
    /// The percentile, in thousandths.
    thousandths: u32,
    limits: Limits<Duration>,
    tally: Tally,
    done: Vec<Duration>,
    bursts: Bursts,
}

impl Latency {
    pub(super) fn new(thousandths: u32, limits: Limits<Duration>) -> Self {
        Self { thousandths, limits, tally: Tally::default(), done: Vec::new(), bursts: Bursts::default() }
    }

    pub(super) fn take(&mut self, happening: &Happening, moments: &Moments) {
        if let What::Ended(_, ending, took) = happening.what
            && moments.contains(self.limits.during, happening.time)
        {
            self.tally.add(ending, took);
            self.done.extend((ending == Ending::Done).then_some(took));
            let is_in_time = self.limits.at_most.is_none_or(|most| took <= most);
            self.bursts.add(happening.time, took, ending == Ending::Done && is_in_time);
        }
    }

    /// The percentile of `all` operations by nearest rank; none if it is one that was not done. Those rank
    /// last.
    fn percentile(&self, all: u64) -> Option<Duration> {
        let rank = (all * u64::from(self.thousandths)).div_ceil(100_000).max(1);
        (rank <= self.tally.done).then(|| *self.done.clone().select_nth_unstable(rank as usize - 1).1)
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let (span, tally) = self.tally.at_end(self.limits.during, run)?;
        let all = tally.all();
        let (done, name) = (self.tally.done, f64::from(self.thousandths) / 1e3);
        let mut sample = format!("{} began {span}, {} failed", counted(all, "operation"), count(all - done));
        let latency = self.percentile(all);
        // The report's percentiles are those of the operations that were done.
        if let Some(of_done) = self.percentile(done).filter(|of_done| Some(*of_done) != latency) {
            sample += &format!(" and count as slowest; without them p{name} was {of_done}");
        }
        sample += &tally.ignored_text();
        let Some(latency) = latency else {
            let endless = Duration::from_nanos(u64::MAX);
            return self.limits.judge(endless, format!("p{name} is a failed operation; {sample}"));
        };
        self.limits.judge(latency, format!("p{name} was {latency}; {sample}"))
    }

    /// The amount is the percentile. If that is a failed operation, the share of those follows.
    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let during = self.limits.during;
        let all = self.tally.at_end(during, run).ok()?.1.all();
        let burst = self.tally.with_unanswered(self.bursts, during, run).largest(run.end);
        Some(match self.percentile(all) {
            None => burst.by(u64::MAX).by(millionths(all - self.tally.done, all)),
            Some(latency) if self.limits.is_too_little(latency) => {
                Shortfall::absence(during, run)?.by(latency.nanos())
            }
            Some(latency) => burst.by(latency.nanos()),
        })
    }
}

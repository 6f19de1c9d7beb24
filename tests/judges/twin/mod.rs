//! A naive twin of the report: it has all records at hand, and judges and measures as simply as the sentences
//! of `docs/expectations.md` and `docs/reference/verdicts.md` read. It shares no code with the report, so
//! where both differ one of them is wrong, or the sentence is.
#![allow(unreachable_pub, reason = "the modules of a test are its own")]

mod any_scenario;
mod clients;
pub mod elections;
mod events;
mod leaders;
mod measures;
mod replication;
mod service;
mod settled;

use crate::common;
use clients::{Asked, Command, Requests};
use leaders::{Moment as Led, Span as Vacancy, Turn};
use service::History;
use squall_core::check::Verdict;
use squall_core::ids::{Address, Index, NodeId, Term};
use squall_core::plan::{Arrival, Event, Expectation, Goodput, Moment, Plan, Property, Span};
use squall_core::rng::{Rate, Stream, below};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, FaultSource, Observer, Record};
use squall_fuzzer::draw;
use squall_judges::{Judgement, Judges, Outcome};
use squall_report::Report;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

/// A run with all that it takes to judge it.
pub struct Twin<'a> {
    plan: &'a Plan,
    records: &'a [Record],
    /// The records without the routine of messages and entries, which would make searches slow.
    notable: Vec<Record>,
    /// The highest index that any node knew to be committed, from when on.
    commits: Vec<(Time, Index)>,
    /// What each node's state machine had applied, from when on.
    applied: BTreeMap<Address, Vec<(Time, Index)>>,
    end: Time,
    /// The minimum election timeout. A healthy cluster answers within it.
    patience: Duration,
    moments: Vec<Led>,
    /// From when on a quorum followed a leader, and from when on none did.
    followed: Vec<(Time, bool)>,
    turns: Vec<Turn>,
    operations: Vec<Asked>,
    history: History<'a>,
    requests: Requests,
    commands: Vec<Command>,
}

/// Whether there is an effective leader outside the periods of a record of elections, at each time at which
/// that may change.
fn followed(moments: &[Led], record: &serde_json::Value, end: Time) -> Vec<(Time, bool)> {
    let lists = ["failovers", "interruptions"].map(|key| record[key].as_array().expect("a list"));
    let period = |period: &serde_json::Value| {
        let [from, length] = ["from_ns", "length_ns"].map(|key| period[key].as_u64().expect("a number"));
        Time::from_nanos(from)..Time::from_nanos(from + length)
    };
    let periods: Vec<_> = lists.into_iter().flatten().map(period).collect();

    let edges = periods.iter().flat_map(|period| [period.start, period.end]).filter(|at| *at < end);
    let times: BTreeSet<Time> = moments.iter().map(|moment| moment.at).chain(edges).collect();
    let is_followed = |at: Time| {
        let is_led = moments.iter().rfind(|moment| moment.at <= at).is_some_and(|it| it.leader.is_some());
        is_led && !periods.iter().any(|period| period.contains(&at))
    };
    times.into_iter().map(|at| (at, is_followed(at))).collect()
}

impl<'a> Twin<'a> {
    fn new(plan: &'a Plan, records: &'a [Record], end: Time) -> Self {
        let (moments, turns) = leaders::follow(plan, records);
        let operations = clients::operations(plan, records);
        let requests = clients::requests(records, &operations);
        let (patience, commands) = (plan.cluster.raft.election_timeout.0, clients::commands(records));
        let notable = records.iter().filter(|record| !is_routine(&record.body)).copied().collect();
        let (commits, applied) = settled::progress(records);
        Self {
            plan,
            records,
            notable,
            commits,
            applied,
            end,
            patience,
            followed: followed(&moments, &elections::Trace::new(plan, records, end).record(), end),
            moments,
            turns,
            operations,
            history: History::new(plan, records, end.nanos()),
            requests,
            commands,
        }
    }

    fn leader_at(&self, at: Time) -> Option<(NodeId, Term)> {
        self.moments.iter().rfind(|moment| moment.at <= at)?.leader
    }

    /// The leaders between two times, both included.
    fn leaders_between(&self, from: Time, to: Time) -> Vec<(NodeId, Term)> {
        let later = self.moments.iter().filter(|moment| from < moment.at && moment.at <= to);
        self.leader_at(from).into_iter().chain(later.filter_map(|moment| moment.leader)).collect()
    }

    fn is_followed_between(&self, from: Time, to: Time) -> bool {
        let first = self.followed.iter().rfind(|(at, _)| *at <= from);
        let later = self.followed.iter().filter(|(at, _)| from < *at && *at <= to);
        first.into_iter().chain(later).any(|(_, is_followed)| *is_followed)
    }

    /// When another leader followed, or the same in a later term.
    fn leader_changes(&self) -> Vec<Time> {
        let led: Vec<_> =
            self.moments.iter().filter_map(|it| it.leader.map(|leader| (it.at, leader))).collect();
        led.windows(2).filter(|pair| pair[0].1 != pair[1].1).map(|pair| pair[1].0).collect()
    }

    fn moment(&self, moment: Moment) -> Option<Time> {
        let first = |is: &dyn Fn(&Body) -> bool| {
            self.notable.iter().find(|record| is(&record.body)).map(|record| record.time)
        };
        let time = match moment {
            Moment::Start => Some(Time::ZERO),
            Moment::At(time) => Some(time),
            Moment::Settle => self.plan.settle.map(|settle| settle.from),
            Moment::Fault(place) => first(
                &|body| matches!(body, Body::FaultStarted { source, .. } if *source == FaultSource::Fault(place)),
            ),
            Moment::End(place) => first(
                &|body| matches!(body, Body::FaultEnded { source, last: true, .. } if *source == FaultSource::Fault(place)),
            ),
        };
        time.filter(|time| *time <= self.end)
    }

    /// The start and end of a period. The end is excluded, unless it is the end of the run.
    fn span(&self, span: Span) -> Option<(Time, Time)> {
        let later = self.end + Duration::from_nanos(1);
        let (from, to) = match span {
            Span::Run => (Moment::Start, None),
            Span::Between(from, to) => (Moment::At(from), Some(to)),
            Span::Settle => (Moment::Settle, None),
            Span::Fault(place) => (Moment::Fault(place), self.moment(Moment::End(place))),
        };
        Some((self.moment(from)?, to.unwrap_or(later)))
    }

    /// Whether a leader was lost in the wake of a moment, and none came for longer than `bound`.
    fn relapses(&self, after: Moment, from: Time, bound: Duration) -> bool {
        let own = if let Moment::Fault(place) = after { Some(place) } else { None };
        let is_other_fault = |record: &&Record| matches!(record.body, Body::FaultStarted { source, .. } if Some(source) != own.map(FaultSource::Fault));
        let next_fault = self.notable.iter().filter(is_other_fault).map(|it| it.time).find(|at| *at > from);
        let fault_ends = own.and_then(|place| self.span(Span::Fault(place))).map_or(from, |span| span.1);

        let losses = self.followed.windows(2).filter(|pair| pair[0].1 && !pair[1].1);
        let mut in_wake =
            losses.map(|pair| pair[1].0).filter(|at| from < *at && (*at <= from + bound || *at < fault_ends));
        in_wake.any(|at| {
            at + bound < next_fault.unwrap_or(self.end) && !self.is_followed_between(at, at + bound)
        })
    }

    fn judge(&self, expectation: Expectation, report: &Report) -> Judgement {
        self.judged(expectation, report).unwrap_or(Judgement::Vacuous)
    }

    /// None if nothing happened that could have shown it.
    #[expect(clippy::too_many_lines, reason = "one flat match over all expectations")]
    fn judged(&self, expectation: Expectation, report: &Report) -> Option<Judgement> {
        let is = |held| Some(if held { Judgement::Held } else { Judgement::Failed });
        let inside = |(from, to): (Time, Time)| move |time: &Time| from <= *time && *time < to;
        match expectation {
            Expectation::LeaderWithin { bound, after } => {
                let from = self.moment(after)?;
                let led = self.is_followed_between(from, from + bound);
                if !led && from + bound > self.end {
                    None
                } else {
                    is(led && !self.relapses(after, from, bound))
                }
            }
            Expectation::Progress { during } | Expectation::NoProgress { during } => {
                let wanted = matches!(expectation, Expectation::Progress { .. });
                let span = self.span(during)?;
                let is_new = |it: &&Command| {
                    it.accepted >= span.0 || it.committed.since(span.0) > Duration::from_secs(1)
                };
                if self.commands.iter().filter(is_new).any(|command| inside(span)(&command.committed)) {
                    return is(wanted);
                }
                let asked = self.requests.asked.iter().find(|at| inside(span)(at))?;
                let next = self.commands.iter().map(|command| command.committed).find(|at| *at >= span.1);
                let is_too_late = next.unwrap_or(self.end).since(*asked)
                    <= self.patience.min(Duration::from_nanos(self.history.patience));
                if wanted && is_too_late { None } else { is(!wanted) }
            }
            Expectation::Returns { within, after, to: None } => {
                is(self.history.returns(self.moment(after)?.nanos(), within.nanos())?)
            }
            Expectation::Returns { within, after, to: Some(Goodput { share, before }) } => {
                let ends_down = self.moment(after)? + within < self.end && self.history.ends_down();
                if ends_down || self.history.has_outage_over(self.moment(after)?.nanos(), within.nanos()) {
                    return is(false);
                }
                let (due, before) = (self.moment(after)? + within, self.moment(before)?);
                let (then, _) = self.history.share(&(0..before.nanos()));
                let (later, counted) = self.history.served_after(self.moment(after)?.nanos(), within.nanos());
                if counted == 0 || then == 0 {
                    return None;
                }
                let rate = |done: u64, from: Time, to: Time| {
                    let quiet =
                        self.plan.settle.map_or(0, |it| it.loaded().min(to).since(it.from.max(from)).nanos());
                    done as f64 / (to.since(from).nanos() - quiet) as f64
                };
                let (rate_then, rate_later) = (rate(then, Time::ZERO, before), rate(later, due, self.end));
                let arrival = self.plan.clients.as_ref().map(|clients| &clients.arrival);
                let asked_for_no_more = matches!(arrival, Some(Arrival::OpenLoop { .. })) && later == counted;
                is(asked_for_no_more || rate_later >= share.as_f64() * rate_then)
            }
            Expectation::Availability { during, .. }
            | Expectation::Latency { during, .. }
            | Expectation::Downtime { during, .. } => {
                let (from, to) = self.span(during)?;
                is(self.history.holds(expectation, &(from.nanos()..to.nanos()))?)
            }
            Expectation::LeaderChanges { at_least, at_most, during } => {
                let span = self.span(during)?;
                let count = self.leader_changes().iter().filter(|at| inside(span)(at)).count() as u64;
                let fits = at_least.is_none_or(|it| count >= it) && at_most.is_none_or(|it| count <= it);
                let had_led = self.moments.iter().any(|moment| moment.leader.is_some() && moment.at < span.1);
                if fits && !had_led { None } else { is(fits) }
            }
            Expectation::Settled { within } => settled::judge(self, within),
            Expectation::NoLaggards { within } => settled::laggards(self, within),
            Expectation::NoFailedTransfer { .. } | Expectation::NoLeaderWithoutQuorum { .. } => {
                unreachable!("tests/judges/duties.rs has these")
            }
            Expectation::TermAtMost(bound) => {
                let terms = self.notable.iter().filter_map(|record| match record.body {
                    Body::Booted { term, .. } | Body::RoleChanged { term, .. } => Some(term),
                    _ => None,
                });
                terms.max().filter(|term| *term > Term::ZERO).and_then(|term| is(term.0 <= bound))
            }
            Expectation::Sometimes(event) => is(events::happened(event, &self.notable, &self.turns)),
            Expectation::Never(event) => is(!events::happened(event, &self.notable, &self.turns)),
            Expectation::Linearizable => is(!is_violated(Property::Linearizability, report)?),
            Expectation::ExactlyOnce => is(!is_violated(Property::ExactlyOnce, report)?),
            Expectation::Violates(Property::SoundImplementation) => {
                is(self.notable.iter().any(|it| matches!(it.body, squall_core::trace::Body::Panicked { .. })))
            }
            Expectation::Violates(property) => is(is_violated(property, report)?),
            _ => is(measures::holds(self, expectation)?),
        }
    }

    /// Where the figures of the report differ from those of the twin.
    fn compare_figures(&self, report: &Report, differ: &mut Differences) {
        let vacancies = leaders::spans(self.records, &self.moments, &self.turns, self.end);
        let told: Vec<Vacancy> = report.elections.iter().map(told).collect();
        differ.note("number of spans without a leader", &told.len(), &vacancies.len());
        for (told, own) in told.iter().zip(&vacancies) {
            differ.note("span without a leader", told, own);
        }
        let without: u64 = vacancies.iter().map(|vacancy| vacancy.vacant.nanos()).sum();
        let permille = |share: f64| (share * 1000.0).round();
        let availability = 1.0 - without as f64 / self.end.nanos() as f64;
        let told = report.leader_availability().expect("a run takes time");
        differ.note("availability of the leader", &permille(told), &permille(availability));
        let (counters, count) = (&report.counters, |event| events::count(event, &self.turns));
        differ.note("elections", &counters.elections, &count(Event::LeaderElected));
        differ.note("candidacies", &counters.candidacies, &count(Event::Candidacy));
        differ.note("leader changes", &counters.leader_changes, &(self.leader_changes().len() as u64));
        let service = &report.service;
        let count =
            |is: &dyn Fn(&Asked) -> bool| self.operations.iter().filter(|asked| is(asked)).count() as u64;
        let (done, open) = (count(&Asked::is_done), count(&|asked| asked.ended.is_none()));
        differ.note("operations begun", &service.invoked, &count(&|_| true));
        differ.note("operations done", &service.done, &done);
        differ.note("operations open", &service.open, &open);
        differ.note(
            "operations not done",
            &(service.refused + service.unknown),
            &(count(&|_| true) - done - open),
        );
        let windows: Vec<_> = service.windows.iter().map(|it| (it.from.nanos(), it.to.nanos())).collect();
        let own = self.history.windows(self.patience.nanos());
        differ.note("windows without service", &windows, &own);
    }
}

/// Whether a record is of a frequent kind that shows no event, fault, role or membership.
const fn is_routine(body: &Body) -> bool {
    matches!(
        body,
        Body::Woke
            | Body::Sent { .. }
            | Body::Held { .. }
            | Body::Delivered { .. }
            | Body::Waited { .. }
            | Body::Invoked { .. }
            | Body::Accepted { .. }
            | Body::Appended { .. }
            | Body::Flushed { .. }
            | Body::Committed { .. }
            | Body::Applied { .. }
            | Body::Acknowledged { .. }
    )
}

/// Where a report and its twin differ.
#[derive(Debug, Default)]
pub struct Differences {
    run: String,
    all: Vec<String>,
}

impl Differences {
    fn note<T: PartialEq + Debug>(&mut self, what: &str, told: &T, own: &T) {
        if told != own {
            self.all.push(format!("{}: {what}\n  report: {told:?}\n  twin:   {own:?}", self.run));
        }
    }
}

/// A span as the report tells it.
fn told(election: &squall_judges::Election) -> Vacancy {
    Vacancy {
        from: election.from,
        vacant: election.vacant,
        detect: election.detect,
        elect: election.elect,
        announce: election.announce,
        recover: election.recover,
        terms: election.terms,
        split_votes: election.split_votes,
        candidates: election.candidates.iter().copied().collect(),
        leader: election.leader,
    }
}

/// Whether a property was violated, by its checker; none if that was never examined or could not be decided.
fn is_violated(property: Property, report: &Report) -> Option<bool> {
    match report.checks.iter().find(|check| check.name == property.name())?.verdict {
        Verdict::Violated(_) => Some(true),
        Verdict::Held(_) => Some(false),
        Verdict::Undecided(_) | Verdict::Vacuous => None,
    }
}

/// How often each expectation came out in which way.
pub type Verdicts = BTreeMap<(String, String), u64>;

/// Where the report on a run of a plan differs from the twin's.
pub fn compare(plan: &Plan, verdicts: &mut Verdicts) -> Vec<String> {
    let mut records = Vec::new();
    let ended = common::run(plan, plan.seed, &mut records);
    if records.iter().any(|record| matches!(record.body, Body::Believed { .. })) {
        // A node that accepts a forged message may commit anything in any order, so nothing is required.
        return Vec::new();
    }
    let mut judges = Judges::new(plan);
    records.iter().for_each(|record| judges.observe(record));
    let outcome =
        Outcome { digest: ended.digest, end: ended.time, events: ended.events, ..Outcome::default() };
    let report = Report::new(plan, &judges, &outcome);
    let twin = Twin::new(plan, &records, ended.time);
    let mut differ = Differences { run: format!("{}, seed {}", plan.name, plan.seed), all: Vec::new() };
    twin.history.compare(&report, &mut differ);
    twin.compare_figures(&report, &mut differ);
    for expected in &report.expectations {
        differ.note(
            &format!("nanoseconds in: {}", expected.why),
            &common::has_nanoseconds(&expected.why),
            &false,
        );
        let own = twin.judge(expected.expectation, &report);
        differ.note(&format!("{}: {}", expected.text, expected.why), &expected.verdict, &own);
        let name = expected.text.split('(').next().unwrap_or_default().to_owned();
        *verdicts.entry((name, format!("{own:?}"))).or_default() += 1;
    }
    differ.all
}

/// Expectations of all kinds, about moments and spans that the seed draws.
fn expectations(plan: &Plan) -> Vec<Expectation> {
    let mut stream = Stream::new(plan.seed, "twin", 0, 0);
    let mut draw = |bound: u64| below(stream.word(), bound);
    let millis = plan.duration.nanos() / 1_000_000;
    let (mut moments, mut spans) = (vec![Moment::Start], vec![Span::Run]);
    if plan.settle.is_some() {
        moments.push(Moment::Settle);
        spans.push(Span::Settle);
    }
    for _ in 0..4 {
        let (from, length) = (draw(millis), 1 + draw(2000));
        let at = |millis| Time::ZERO + Duration::from_millis(millis);
        moments.push(Moment::At(at(from)));
        spans.push(Span::Between(at(from), at((from + length).min(millis))));
        if !plan.faults.is_empty() {
            let place = draw(plan.faults.len() as u64) as u32;
            moments.extend([Moment::Fault(place), Moment::End(place)]);
            spans.push(Span::Fault(place));
        }
    }
    let mut all = plan.expectations.clone();
    for after in &moments {
        let (after, bound) = (*after, Duration::from_millis(draw(1000)));
        let share = Rate::new((1 + draw(100)) as f64 / 100.0).expect("a share");
        let before = moments[draw(moments.len() as u64) as usize];
        let to = Some(Goodput { share, before });
        all.extend([
            Expectation::LeaderWithin { bound, after },
            Expectation::Returns { within: bound, after, to: None },
            Expectation::Returns { within: bound, after, to: to.filter(|_| before != Moment::Start) },
        ]);
    }
    for during in spans {
        let share = Rate::new(draw(101) as f64 / 100.0);
        let count = Some(draw(3));
        all.extend([
            Expectation::Progress { during },
            Expectation::NoProgress { during },
            Expectation::Availability { at_least: share, at_most: None, during },
            Expectation::Availability { at_least: None, at_most: share, during },
            Expectation::LeaderChanges { at_least: count, at_most: None, during },
            Expectation::LeaderChanges { at_least: None, at_most: count, during },
        ]);
    }
    for bound in [100, 1000, 5000] {
        all.push(Expectation::Settled { within: Duration::from_millis(1 + draw(bound)) });
        all.push(Expectation::NoLaggards { within: Duration::from_millis(1 + draw(bound)) });
    }
    all.extend([3, 10, 30].map(Expectation::TermAtMost));
    all.extend(Event::ALL.iter().map(|event| Expectation::Sometimes(*event)));
    all.extend(Property::ALL.map(Expectation::Violates));
    all.extend([Expectation::Linearizable, Expectation::ExactlyOnce]);
    // The twin knows nothing of the duties of leaders: `duties.rs` tests them.
    all.retain(|it| {
        !matches!(it, Expectation::NoFailedTransfer { .. } | Expectation::NoLeaderWithoutQuorum { .. })
    });
    all
}

/// How many runs of each profile are compared, unless `SQUALL_TWIN_RUNS` says otherwise.
const RUNS: u64 = 6;

#[test]
#[ignore = "volume"]
fn the_report_judges_and_measures_random_runs_as_its_twin_does() {
    let runs = std::env::var_os("SQUALL_TWIN_RUNS")
        .map_or(RUNS, |runs| runs.to_string_lossy().parse().expect("a number of runs"));
    let folder = std::fs::read_dir(common::path("scenarios/profiles")).expect("the profiles");
    let mut names: Vec<String> = folder
        .map(|entry| {
            entry.expect("an entry").path().file_stem().expect("a name").to_string_lossy().into_owned()
        })
        .collect();
    names.sort();
    let profiles: Vec<_> = names.iter().map(|name| crate::hunt::shipped(name)).collect();
    let (next, verdicts) = (AtomicU64::new(0), Mutex::new((Verdicts::new(), Vec::new())));
    let work = || {
        let (mut own, mut differences) = (Verdicts::new(), Vec::new());
        loop {
            let number = next.fetch_add(1, Ordering::Relaxed);
            let (seed, place) = (number / profiles.len() as u64, number as usize % profiles.len());
            if seed >= runs {
                break;
            }
            let mut plan = draw(&profiles[place], seed);
            plan.expectations = expectations(&plan);
            differences.extend(compare(&plan, &mut own));
        }
        let mut all = verdicts.lock().expect("no thread panicked");
        own.into_iter().for_each(|(verdict, count)| *all.0.entry(verdict).or_default() += count);
        all.1.extend(differences);
    };
    std::thread::scope(|scope| {
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        let all: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        all.into_iter().for_each(|thread| thread.join().expect("no run panics"));
    });
    let (verdicts, differences) = verdicts.into_inner().expect("no thread panicked");
    assert!(differences.is_empty(), "{} differ:\n{}", differences.len(), differences.join("\n"));
    // Each both held and failed at times, so the comparison with the twin is meaningful.
    for name in
        ["LeaderWithin", "Progress", "NoProgress", "Returns", "Availability", "LeaderChanges", "Settled"]
    {
        for verdict in ["Held", "Failed", "Vacuous"] {
            assert!(verdicts.contains_key(&(name.into(), verdict.into())), "{name}: {verdicts:?}");
        }
    }
}

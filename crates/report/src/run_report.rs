//! The report on one run, and the figures that follow from it.

use super::effects::{self, Effect};
use crate::blame::Blamed;
use crate::blame::lag::Lag;
use crate::blame::outage::Outage;
use crate::blame::slow_period::SlowPeriod;
use serde::Serialize;
use squall_core::check::{Check, Property, Verdict};
use squall_core::plan::{Implementation, Plan};
use squall_core::replica::{Hidden, Members};
use squall_core::time::{Duration, Time};
use squall_core::trace::Digest;
use squall_judges::assess::verdict::{self};
use squall_judges::words::invocation::{arguments_for, option_for, program_for};
use squall_judges::words::parameters;
use squall_judges::{
    Assessment, CatchUp, Cause, ClientOutage, ComparableService, Counters, Election, ElectionRecord, Ending,
    Evidence, Excuse, Expected, FaultSpan, GroupService, Inbox, Invocation, Judgement, Judges, Laggard,
    Leadership, Livelock, LostWrites, OneBreaker, Order, Outcome, Reached, RunVerdict, Served,
    ServiceFigures, ServiceOverTime, Standstill, StandstillSums, Summary, Timelines, TwoLeaders, Untested,
    Utilisation, Waiver, Window,
};
use std::cmp::Ordering;

/// Everything that one run showed. The program's text, JSON and HTML are all made from it.
///
/// | To learn | Read |
/// |---|---|
/// | whether the run passed, and if not, why | [`verdict`](Self::verdict), [`reason`](Self::reason) |
/// | which safety rules held | [`checks`](Self::checks), [`lost_writes`](Self::lost_writes) |
/// | whether it did as its scenario expects | [`expectations`](Self::expectations) |
/// | what the clients got | [`clients`](Self::clients), [`client_outages`](Self::client_outages) |
/// | how the elections went | [`elections`](Self::elections), [`leaderships`](Self::leaderships) |
/// | what is to blame | [`outages`](Self::outages), [`lags`](Self::lags) |
/// | what the faults did | [`faults`](Self::faults), [`effects`](Self::effects) |
///
/// All times are simulated, and count from the start of the run. The same scenario and seed give the same
/// report on every machine. Later releases add fields.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    // Which run it was.
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's description.
    pub about: String,
    /// The file that the scenario was read from.
    pub file: Option<String>,
    /// The seed.
    pub seed: u64,
    /// The implementation that the nodes ran.
    pub implementation: Implementation,
    /// The run's parameters, as names and texts.
    pub parameters: Vec<(&'static str, String)>,
    /// The hash of all records. Two runs with the same digest are the same run.
    pub digest: Digest,
    /// How much simulated time went by.
    pub simulated: Duration,
    /// How many events were simulated.
    pub events: u64,

    // The verdict, and what it rests on.
    /// The gravest thing that happened.
    pub verdict: RunVerdict,
    /// How the run came to its end.
    pub ending: Ending,
    /// Whether it covers only a part of its scenario, so that its expectations are not judged: it was meant
    /// to end early, or has stopped at a limit. A run that is meant to end early can still panic before that.
    pub cut: bool,
    /// How a repeat of the run differed, if it did.
    pub nondeterminism: Option<String>,
    /// The result of each safety rule. A violation fails the run unless it has an [excuse](Self::excuse).
    pub checks: Vec<Check>,
    /// The safety rules that were waived, because a fault broke their assumptions.
    pub waivers: Vec<Waiver>,
    /// The results of the scenario's expectations, in order.
    pub expectations: Vec<Expected>,
    /// The acknowledged writes that were lost; none if there are none.
    pub lost_writes: Option<LostWrites>,
    /// The last records before the first violation; none without a violation.
    pub evidence: Option<Evidence>,
    /// The calls that led to the software's first panic, if it has named them.
    pub traceback: Option<String>,
    /// Whether a rule was broken by an acknowledgement that did not wait for the disk.
    pub has_early_acknowledgement: bool,
    /// Why the run shows nothing, such as "no node ever led"; none if it shows something.
    pub lacking: Option<String>,
    /// The parts of the scenario that this run did not test.
    pub untested: Vec<Untested>,
    /// Common mistakes of a new implementation that the run shows, such as a refused start.
    pub mistakes: Vec<String>,
    /// The state that the software does not report, so that some rules can't be checked.
    pub hidden: Hidden,

    // What happened to the cluster.
    /// The scenario's faults as they happened.
    pub faults: Vec<FaultSpan>,
    /// The names of the scripted faults that never began, each with the reason.
    pub skipped: Vec<(String, &'static str)>,
    /// What each fault and each defence did.
    pub effects: Vec<Effect>,
    /// The membership changes and handovers that nodes were asked for, in that order.
    pub orders: Vec<Order>,
    /// Each membership of the cluster, with the time from which it applied.
    pub memberships: Vec<(Time, Members)>,

    // Leaders.
    /// The periods without an effective leader, each with the election that ended it.
    pub elections: Vec<Election>,
    /// The cold start, the failovers and the interruptions.
    pub election_record: ElectionRecord,
    /// The periods with an effective leader.
    pub leaderships: Vec<Leadership>,
    /// The periods in which a node led with a quorum beside the effective leader: a split brain.
    pub rivals: Vec<Leadership>,
    /// The periods in which several nodes acted as leader, with or without a quorum.
    pub two_leaders: Vec<TwoLeaders>,

    // Clients.
    /// What all clients together got: availability, downtime and latency.
    pub clients: ServiceFigures,
    /// The service of each named group of clients, then of the clients in no group, then of single clients
    /// that were cut off.
    pub groups: Vec<GroupService>,
    /// The clients' operations, counted by how they ended.
    pub service: Served,
    /// The service as comparisons count it.
    pub comparable: ComparableService,
    /// The load and the latency in each part of the run.
    pub over_time: ServiceOverTime,
    /// The whole periods in which clients got no service, in order of time.
    pub client_outages: Vec<ClientOutage>,
    /// The periods without a leader, or in which the leader served nobody, each with its blame. One of the
    /// [`client_outages`](Self::client_outages) may have several as its [phases](Self::phases_of).
    pub outages: Vec<Outage>,
    /// The periods outside all outages in which operations kept failing, each with its blame.
    pub slow_periods: Vec<SlowPeriod>,
    /// The periods with an effective leader in which clients waited for longer than the threshold of the
    /// service, and nothing was committed or done.
    pub standstills: Vec<Standstill>,

    // Replication.
    /// The periods in which members lagged, each with its blame.
    pub lags: Vec<Lag>,
    /// The members that lacked, at the end, entries that had been committed for longer than the maximum
    /// election timeout.
    pub laggards: Vec<Laggard>,
    /// The times that members took to catch up after they were back.
    pub catch_ups: Vec<CatchUp>,

    // Load.
    /// Counts of messages, elections, writes and other events.
    pub counters: Counters,
    /// The circuit breakers that ever opened, longest open first.
    pub breakers: Vec<OneBreaker>,
    /// The inbox statistics; none if messages cost nothing.
    pub inboxes: Option<Inbox>,
    /// How busy the busiest node was; none if messages cost nothing.
    pub utilisation: Option<Utilisation>,

    // What only the program finds out, on request.
    /// About how many operations a second would saturate the cluster. Only `squall run` estimates it.
    pub capacity: Option<u64>,
    /// The situations that the run reached. Only `squall run --coverage` tracks them.
    pub coverage: Option<Reached>,
    /// Each node's state over time. The program tracks it only for pictures.
    pub timeline: Option<Timelines>,
    /// The parameters with the load, each fault and the goal, as names and lines. Only `squall run` words
    /// them, for a report that it shows.
    pub tested: Vec<(&'static str, Vec<String>)>,
}

/// The parts of a report that the judges can't tell. Each takes an observer of its own or a further run.
#[derive(Default)]
#[expect(missing_docs, reason = "`Report` documents the same fields")]
pub struct Inquiries<'a> {
    pub lost_writes: Option<LostWrites>,
    pub evidence: Option<Evidence>,
    pub coverage: Option<Reached>,
    pub timeline: Option<Timelines>,
    /// A deliberate break of Raft that changed nothing. It becomes the last of the report's effects.
    pub idle_bug: Option<Effect>,
    pub capacity: Option<&'a EstimateCapacity<'a>>,
}

/// Estimates a capacity that agrees with the service of one run.
type EstimateCapacity<'a> = dyn Fn(&ComparableService) -> Option<u64> + 'a;

/// Measurements that differ between machines and between runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Host {
    /// The wall-clock time of the run, in nanoseconds.
    pub wall_ns: u64,
}

impl Report {
    /// Whether the verdict is anything but a pass.
    pub fn failed(&self) -> bool {
        self.verdict != RunVerdict::Pass
    }

    /// The reason for the verdict, in a few words; none for a pass.
    pub fn reason(&self) -> Option<String> {
        if self.failed() { self.assessment().reason() } else { None }
    }

    /// The command that makes this run again; none if it came from no file.
    pub fn replay(&self) -> Option<String> {
        let until = Invocation::current().until.map_or(String::new(), |time| format!(" --until {time}"));
        Some(self.command("run")? + &until)
    }

    /// The command for the whole run with this subcommand, such as `explain`.
    pub fn command(&self, subcommand: &str) -> Option<String> {
        let events = match self.ending.livelock() {
            Some(Livelock::Events(most)) => format!(" --events {most}"),
            _ => Invocation::current().events.map_or(String::new(), |most| format!(" --events {most}")),
        };
        let file = self.file.as_ref()?;
        Some(format!(
            "{} {subcommand} {} --seed {}{}{events}",
            program_for(self.implementation),
            arguments_for(file),
            self.seed,
            option_for(self.implementation)
        ))
    }

    /// Why the violation that this check found is no failure of the run; none if it found none, or if it is
    /// one.
    pub fn excuse(&self, check: &Check) -> Option<Excuse> {
        verdict::excuse(check, &self.checks, &self.expectations, &self.waivers)
    }

    /// The checks that found a violation after their rule was waived.
    pub fn waived(&self) -> impl Iterator<Item = &Check> {
        self.checks.iter().filter(|check| self.excuse(check) == Some(Excuse::Waived))
    }

    /// The waiver of this check's rule; none if there is none, or the rule was violated before it applied.
    pub fn waiver(&self, check: &Check) -> Option<&Waiver> {
        verdict::waiver(check, &self.waivers)
    }

    /// Whether the software reports the state that a check needs. If not, its verdict is vacuous in every
    /// run.
    pub fn is_observable(&self, check: &Check) -> bool {
        !Property::ALL.into_iter().any(|rule| rule.name() == check.name && self.hidden.hides(rule))
    }

    /// Each `Downtime` that held, but would have failed for writes or for one group alone.
    pub fn met_in_part(&self) -> impl Iterator<Item = &Expected> {
        let all = self.expectations.iter();
        all.filter(|expected| expected.verdict == Judgement::Held && expected.measured.hides_wait)
    }

    /// For how long there was no effective leader.
    pub fn leaderless(&self) -> Duration {
        Election::total(&self.elections)
    }

    /// The time without an effective leader by cause, longest first.
    pub fn causes(&self) -> Vec<(Cause, Duration)> {
        Election::time_by_cause(&self.elections)
    }

    /// The periods in which a leader was effective, but no quorum followed it, such as behind slow links.
    pub fn unfollowed_periods(&self) -> Vec<Window> {
        self.election_record.outside(&self.elections)
    }

    /// The total length of the [unfollowed periods](Self::unfollowed_periods).
    pub fn unfollowed(&self) -> Duration {
        self.unfollowed_periods().iter().map(Window::length).fold(Duration::ZERO, Duration::saturating_add)
    }

    /// The time without a leader that a quorum followed. It includes the whole of each failover.
    pub fn time_without_leader(&self) -> Duration {
        self.leaderless().saturating_add(self.unfollowed())
    }

    /// The share of the run with such a leader, for rendering only; `None` of an empty run.
    pub fn share_with_leader(&self) -> Option<f64> {
        let all = self.simulated.nanos();
        (all > 0).then(|| all.saturating_sub(self.time_without_leader().nanos()) as f64 / all as f64)
    }

    /// The share of the run with an effective leader, for rendering only; `None` of an empty run.
    pub fn leader_availability(&self) -> Option<f64> {
        let (all, without) = (self.simulated.nanos(), self.leaderless().nanos());
        (all > 0).then(|| (all - without.min(all)) as f64 / all as f64)
    }

    /// A summary of one election phase, over all spans that have it.
    pub fn summary(&self, phase: impl Fn(&Election) -> Option<Duration>) -> Option<Summary> {
        Summary::of(self.elections.iter().filter_map(phase).map(Duration::nanos).collect())
    }

    /// The share of operations that were done, for rendering only; `None` if clients asked for nothing.
    pub fn client_availability(&self) -> Option<f64> {
        (self.service.invoked > 0).then(|| self.service.done as f64 / self.service.invoked as f64)
    }

    /// A summary of the spans with an effective leader but no progress.
    pub fn standstill_sums(&self) -> StandstillSums {
        StandstillSums::new(&self.standstills)
    }

    /// The phases that overlap an outage of the clients, in order of time.
    pub fn phases_of(&self, outage: &ClientOutage) -> &[Outage] {
        let first = self.outages.partition_point(|phase| phase.end() <= outage.from);
        let end = self.outages.partition_point(|phase| phase.from < outage.to);
        &self.outages[first..end.max(first)]
    }

    /// The group with the longest time without service; of several, the one with the lowest share of
    /// operations done.
    pub fn worst_group(&self) -> Option<&GroupService> {
        let asked = self.groups.iter().filter(|group| group.invoked > 0);
        asked.min_by(|a, b| b.downtime().cmp(&a.downtime()).then_with(|| by_share(a, b)))
    }

    /// The group with the lowest share of operations done.
    pub fn least_served_group(&self) -> Option<&GroupService> {
        self.groups.iter().filter(|group| group.invoked > 0).min_by(|a, b| by_share(a, b))
    }
}

/// For Squall's own crates. These functions may change in any release.
#[doc(hidden)]
impl Report {
    /// The report on a run of `plan` that is over, without any [`Inquiries`].
    pub fn new(plan: &Plan, judges: &Judges, outcome: &Outcome) -> Self {
        Self::assemble(plan, judges, outcome, Assessment::new(plan, judges, outcome), Inquiries::default())
    }

    /// The report on a run that has been assessed. This finds the blame, and all further figures.
    pub fn assemble(
        plan: &Plan,
        judges: &Judges,
        outcome: &Outcome,
        assessed: Assessment,
        inquiries: Inquiries<'_>,
    ) -> Self {
        let (metrics, end) = (judges.metrics(), outcome.end);
        let Blamed { outages, lags, slow_periods } =
            crate::blame::of_assessment::to_blame(&assessed, plan, metrics).blamed();
        let (account, election_record) = (metrics.account(end), metrics.election_record(plan, end));
        let compared_from = election_record.start_of_comparison(&account, &assessed.faults);
        let comparable = account.comparable_since(plan, &assessed.faults, compared_from);
        Self {
            scenario: plan.name.clone(),
            about: plan.description(),
            file: outcome.file.clone(),
            seed: plan.seed,
            implementation: plan.cluster.implementation,
            parameters: parameters::of(plan),
            tested: Vec::new(),
            traceback: judges.traceback.clone(),
            has_early_acknowledgement: judges.has_early_acknowledgement(),
            hidden: judges.hidden(),
            effects: effects::of_run(plan, metrics, &assessed)
                .into_iter()
                .chain(inquiries.idle_bug)
                .collect(),
            orders: metrics.faults.orders.all(&metrics.memberships),
            memberships: metrics.memberships.clone(),
            election_record,
            rivals: metrics.settled().rivals.all(end),
            two_leaders: metrics.two_leaders(end),
            clients: account.figures(),
            groups: account.group_services(plan),
            over_time: account.over_time(),
            client_outages: account.outages(),
            outages,
            slow_periods,
            standstills: metrics.standstills(end),
            lags,
            laggards: metrics.laggards(end),
            catch_ups: until_logs_diverged(metrics.catch_ups(end), &assessed.checks),
            breakers: metrics.breakers(end),
            inboxes: metrics.inboxes(&outcome.waiting),
            utilisation: metrics.utilisation(end),
            lost_writes: inquiries.lost_writes,
            evidence: inquiries.evidence,
            capacity: inquiries.capacity.and_then(|estimate| estimate(&comparable)),
            comparable,
            coverage: inquiries.coverage,
            timeline: inquiries.timeline,
            expectations: assessed.measured(judges),
            verdict: assessed.verdict,
            digest: assessed.digest,
            ending: assessed.ending,
            cut: assessed.cut,
            nondeterminism: assessed.nondeterminism,
            checks: assessed.checks,
            waivers: assessed.waivers,
            lacking: assessed.lacking,
            untested: assessed.untested,
            mistakes: assessed.mistakes,
            faults: assessed.faults,
            skipped: assessed.skipped,
            elections: assessed.elections,
            leaderships: assessed.leaderships,
            service: assessed.service,
            counters: assessed.counters,
            simulated: assessed.simulated,
            events: assessed.events,
        }
    }

    /// A copy of the verdict and of the figures that an assessment has too.
    pub fn assessment(&self) -> Assessment {
        Assessment {
            verdict: self.verdict,
            digest: self.digest,
            ending: self.ending.clone(),
            cut: self.cut,
            nondeterminism: self.nondeterminism.clone(),
            checks: self.checks.clone(),
            first_mistake: None,
            waivers: self.waivers.clone(),
            expectations: self.expectations.clone(),
            lacking: self.lacking.clone(),
            untested: self.untested.clone(),
            mistakes: self.mistakes.clone(),
            faults: self.faults.clone(),
            skipped: self.skipped.clone(),
            elections: self.elections.clone(),
            leaderships: self.leaderships.clone(),
            memberships: self.memberships.clone(),
            service: self.service.clone(),
            counters: self.counters.clone(),
            simulated: self.simulated,
            events: self.events,
        }
    }
}

/// The catch-ups that were over before committed entries were replaced. From then on, reaching an index does
/// not mean to have its entry.
fn until_logs_diverged(mut catch_ups: Vec<CatchUp>, checks: &[Check]) -> Vec<CatchUp> {
    let chain = checks.iter().find(|check| check.name == Property::CommittedChain.name());
    if let Some(Check { verdict: Verdict::Violated(violation), .. }) = chain {
        catch_ups.retain(|catch_up| catch_up.to < violation.time);
    }
    catch_ups
}

fn by_share(a: &GroupService, b: &GroupService) -> Ordering {
    (u128::from(a.done) * u128::from(b.invoked)).cmp(&(u128::from(b.done) * u128::from(a.invoked)))
}

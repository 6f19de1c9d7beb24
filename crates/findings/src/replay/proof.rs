//! Proves that a fault caused an outage, a lag or a slow period: the run is repeated without it.
//!
//! Any change to a run may end an outage by chance, for example because another node wins an election. So the
//! difference has to show again when both runs, with and without the fault, draw other random numbers from
//! shortly before the fault on.

use squall_core::collections::{SharedSort, SortedMap};
use squall_core::ids::NodeId;
use squall_core::plan::{Action, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_fuzzer::cost_of_run;
use squall_judges::{FaultSpan, Metrics};
use squall_report::{Report, Suspect};
use squall_runner::Beginning;

/// Number of runs with other luck that have to agree. An outage that depends on one toss of a coin passes in
/// 3 % of cases.
const LUCKS: u64 = 5;

/// The same for a fault that matters only together with others.
const LUCKS_TOGETHER: u64 = 2;

/// A fault matters if the harm is shorter by at least one part in this many without it.
const LEAST_PART: u64 = 10;

/// Maximum number of sets of other faults that are left out together with one.
const CONTEXTS: usize = 32;

/// Maximum number of faults that may have caused one harm: those that began last.
const SUSPECTS: usize = 16;

type Period = (Time, Time);

/// A period in which something went wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Harm {
    period: Period,
    kind: Kind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    /// Any outage.
    Outage,
    /// An outage without a leader.
    Leaderless,
    SlowPeriod,
    Lag(NodeId),
}

impl Harm {
    /// An outage, with a leader or without.
    pub const fn outage(from: Time, to: Time) -> Self {
        Self { period: (from, to), kind: Kind::Outage }
    }

    /// A period in which operations kept failing. An outage in its place is no better.
    pub const fn slow_period(from: Time, to: Time) -> Self {
        Self { period: (from, to), kind: Kind::SlowPeriod }
    }

    /// A period in which this member lagged.
    pub const fn lag(node: NodeId, from: Time, to: Time) -> Self {
        Self { period: (from, to), kind: Kind::Lag(node) }
    }

    /// How long it lasted.
    pub const fn length(self) -> Duration {
        self.period.1.since(self.period.0)
    }
}

/// What the runs without a fault show.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Proof {
    /// Without the fault the harm is gone, is shorter or begins later, also with other luck. If the fault
    /// brings the harm with every luck, it is enough that most runs without it are better. If the harm
    /// never comes without a fault that was active then, the fault need not bring it with every luck.
    Confirmed,
    /// The fault is not the only cause: without it, these faults still do harm. Leaving it out helps once
    /// they are left out as well.
    Together(Vec<Suspect>),
    /// Without the fault the harm is gone or shorter, but not with every luck; or other luck alone ends it.
    Chance,
    /// The fault makes no difference.
    NotConfirmed,
}

/// The proof for one fault and one harm.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Proven {
    /// The fault.
    pub suspect: Suspect,
    /// The result.
    pub proof: Proof,
    /// For how much of its period the harm remains without the fault, and without those that it needs.
    pub remains: Duration,
    /// The same without this fault alone.
    pub remains_alone: Duration,
    /// What gets better without the fault.
    pub relief: Relief,
}

/// What gets better without a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Relief {
    /// The harm is shorter, if anything.
    Shorter,
    /// The harm begins later.
    Later,
    /// There is a leader, under which something else keeps clients waiting.
    Leader,
}

/// A variation of a run: the faults that are left out, and from when on it has which other luck.
type Variation = (Vec<(FaultSource, Time)>, Option<(Time, u64)>);

/// Repeats one run without some of its faults. It makes each variation once, for all harms.
#[derive(Debug)]
pub struct Prover<'a> {
    plan: &'a Plan,
    report: &'a Report,
    /// When the runs end.
    end: Time,
    /// For a run that Squall had to give up, this has the reason.
    harms: SortedMap<Variation, Result<Vec<Harm>, String>>,
    /// The harms in longer runs, which other provers have made.
    learned: SortedMap<Variation, Vec<Harm>>,
    /// The events that further runs may take.
    allowance: u64,
    /// Whether a run was not made for lack of events.
    has_run_out: bool,
    /// Why Squall had to give up a run that the last proof needed.
    given_up: Option<String>,
}

impl<'a> Prover<'a> {
    /// A prover for the run of this plan and report, and for harms that are over at `until`.
    pub fn new(plan: &'a Plan, report: &'a Report, until: Time) -> Self {
        // An outage under a leader is noticed only once it has lasted for a while.
        let timeout = plan.clients.as_ref().map_or(Duration::ZERO, |clients| clients.timeout);
        let later = plan.cluster.raft.election_timeout.1.saturating_mul(2).saturating_add(timeout);
        let end = shifted(until, later).min(Time::ZERO + report.simulated);
        Self {
            plan,
            report,
            end,
            harms: SortedMap::default(),
            learned: SortedMap::default(),
            allowance: u64::MAX,
            has_run_out: false,
            given_up: None,
        }
    }

    /// Makes a proof, and takes the cost of its runs from `events`. Returns none if they run out first. The
    /// cost has to be counted: without a fault that kept it down, a cluster may do a hundred times the work.
    /// It also returns none if a run was [given up](Self::given_up), since that proves nothing.
    pub fn within<T>(&mut self, events: &mut u64, prove: impl FnOnce(&mut Self) -> T) -> Option<T> {
        self.allowance = *events;
        (self.has_run_out, self.given_up) = (false, None);
        let result = prove(self);
        *events = std::mem::replace(&mut self.allowance, u64::MAX);
        (!self.has_run_out && self.given_up.is_none()).then_some(result)
    }

    /// Why Squall had to give up a run that the last proof needed, if it did.
    pub fn given_up(&self) -> Option<&str> {
        self.given_up.as_deref()
    }

    /// Takes over the results of another prover for the same run, if its runs are at least as long. A fault
    /// that is blamed for several harms then needs its runs only once.
    pub fn learn_from(&mut self, other: &Self) {
        if other.end < self.end {
            return;
        }

        for (variation, harms) in other.harms.iter() {
            // A run that broke off may have done so only after this prover's end.
            if let Ok(harms) = harms
                && *harms != broken_off(other.end)
            {
                self.learned.insert(variation.clone(), harms.clone());
            }
        }
    }

    /// Number of runs that the proofs rest on.
    pub fn runs(&self) -> u64 {
        self.harms.len() as u64
    }

    /// The `blamed` faults, then all others that may have caused a harm: each scripted fault that began
    /// before its end, and each storm that was active in it or shortly before.
    pub fn suspects(&self, harm: Harm, blamed: &[Suspect]) -> Vec<Suspect> {
        let (from, to) = harm.period;
        let from = before(from, self.plan.cluster.raft.election_timeout.1);
        let mut all = blamed.to_vec();
        let begun = || self.report.faults.iter().filter(|it| it.from_ns.is_some_and(|at| at < to.nanos()));
        let active = begun().filter(|it| it.to_ns.is_none_or(|to| to >= from.nanos()));
        let over = begun().filter(|it| matches!(it.source, FaultSource::Fault(_)));
        let mut others: Vec<Suspect> = Vec::new();
        for suspect in active.chain(over).filter_map(Suspect::since) {
            let is_known = all.iter().chain(&others).any(|it| it.source == suspect.source);
            if !is_known {
                others.push(suspect);
            }
        }
        others.sort_shared_by_key(|it| std::cmp::Reverse(it.from));
        all.extend(others.into_iter().take(SUSPECTS));
        all
    }

    /// The proof for each of the `blamed` faults.
    pub fn prove(&mut self, harm: Harm, blamed: &[Suspect]) -> Vec<Proven> {
        let all = self.suspects(harm, blamed);
        let prove = |suspect: &Suspect| {
            let alone = self.alone(harm, suspect);
            if alone.proof == Proof::Confirmed {
                return alone;
            }
            match self.other_causes(harm, suspect, &all) {
                Some(others) => self.together(harm, alone, &others),
                None => self.without_saving(harm, alone, &all),
            }
        };
        blamed.iter().map(prove).collect()
    }

    /// What becomes of a harm without this one fault. The result is never [`Proof::Together`].
    pub fn alone(&mut self, harm: Harm, suspect: &Suspect) -> Proven {
        let proven = self.with_every_luck(harm, suspect);
        if proven.proof == Proof::Chance && self.never_comes_without(harm, suspect) {
            return Proven { proof: Proof::Confirmed, ..proven };
        }
        proven
    }

    /// The proof that confirms a fault only if it makes a difference whatever the luck.
    fn with_every_luck(&mut self, harm: Harm, suspect: &Suspect) -> Proven {
        let remains = self.harm(harm.kind, harm.period, &[suspect]);
        let proof = match self.saving(harm, suspect, &[]) {
            None => Proof::NotConfirmed,
            Some(saved) if self.repeats(harm, suspect, &[], saved, LUCKS) => Proof::Confirmed,
            Some(_) => Proof::Chance,
        };
        Proven { suspect: suspect.clone(), proof, remains, remains_alone: remains, relief: Relief::Shorter }
    }

    /// Whether a harm needs this fault, although it needs bad luck too. A short pause, for example, deposes
    /// a leader only if a timer runs out in it.
    fn never_comes_without(&mut self, harm: Harm, suspect: &Suspect) -> bool {
        // A fault that was long over may only have decided who led.
        let around = self.widened(harm);
        let recently = before(harm.period.0, self.plan.cluster.raft.election_timeout.1);
        let begun =
            || self.report.faults.iter().filter(|it| it.from_ns.is_some_and(|at| at < harm.period.1.nanos()));
        let is_recent = |fault: &FaultSpan| fault.to_ns.is_none_or(|to| to >= recently.nanos());
        let was_active = begun().any(|fault| fault.source == suspect.source && is_recent(fault));
        let is_only_fault = begun().all(|fault| fault.source == suspect.source);
        if !was_active || self.harm(harm.kind, harm.period, &[suspect]) > Duration::ZERO {
            return false;
        }

        let since = self.shortly_before(suspect);
        let (with, without) = (self.beginning(&[], since), self.beginning(&[suspect], since));
        let mut comes = |beginning: &Beginning<'_, Metrics>| {
            (0..LUCKS).any(|luck| self.harm_after(harm.kind, around, beginning, Some(luck)) > Duration::ZERO)
        };

        // A rare harm of another fault would stay away too, so it has to come again with this one.
        !comes(&without) && (is_only_fault || comes(&with))
    }

    /// The later fault that does the same kind of harm in the run without this one, and when that begins.
    pub fn stand_in(&mut self, harm: Harm, suspect: &Suspect) -> Option<(Suspect, Time)> {
        let kind = if self.is_leaderless(harm) { Kind::Leaderless } else { harm.kind };
        let soon = (harm.period.0, shifted(harm.period.1, self.plan.cluster.raft.election_timeout.1));
        let later = self.next_scripted(harm.period.1).filter(|fault| fault.from < soon.1)?;

        // A harm that the run has with both faults as well is one of its own.
        let after = (harm.period.1, soon.1);
        let with_both = self.harm(kind, after, &[]);
        let with_later = self.harm(kind, after, &[suspect]);
        let with_neither = self.harm(kind, after, &[suspect, &later]);
        if with_later.nanos() <= with_both.max(with_neither).nanos() + least_saving(harm) {
            return None;
        }

        let harms = self.harms(&self.beginning(&[suspect], Time::ZERO), None);
        let next =
            harms.iter().find(|it| it.kind == kind && it.period.0 > soon.0 && it.period.1 > after.0)?;
        Some((later, next.period.0))
    }

    /// Whether a harm is an outage that began with the loss of the leader.
    fn is_leaderless(&self, harm: Harm) -> bool {
        harm.kind == Kind::Outage
            && self.report.elections.binary_search_by_key(&harm.period.0, |it| it.from).is_ok()
    }

    /// The first scripted fault that began at this time or later.
    fn next_scripted(&self, time: Time) -> Option<Suspect> {
        let scripted = self.report.faults.iter().filter(|it| matches!(it.source, FaultSource::Fault(_)));
        scripted.filter_map(Suspect::since).filter(|it| it.from >= time).min_by_key(|it| it.from)
    }

    /// Whether a harm mostly goes with other luck alone, and the run without this fault only happens to have
    /// another in its place.
    fn is_coincidence(&mut self, harm: Harm, suspect: &Suspect) -> bool {
        let is_near = |one: Time, other: Time| {
            one.nanos().abs_diff(other.nanos()) <= harm.length().nanos() / LEAST_PART
        };
        let is_same = |it: &Harm| {
            it.kind == harm.kind && is_near(it.period.0, harm.period.0) && is_near(it.period.1, harm.period.1)
        };
        if self.harms(&self.beginning(&[suspect], Time::ZERO), None).iter().any(is_same) {
            return false;
        }
        let (around, with) = (self.widened(harm), self.beginning(&[], self.shortly_before(suspect)));
        let is_gone = |luck: &u64| {
            self.harm_after(harm.kind, around, &with, Some(*luck)).saturating_mul(2) < harm.length()
        };
        (0..LUCKS).filter(is_gone).count() as u64 > LUCKS / 2
    }

    /// When the luck changes. Followers have to restart their timers before the fault begins.
    fn shortly_before(&self, suspect: &Suspect) -> Time {
        before(suspect.from, self.plan.cluster.raft.heartbeat.saturating_mul(2))
    }

    /// The proof for a fault if more than half of a harm goes with it, whatever the luck.
    pub fn needed(&mut self, harm: Harm, suspect: &Suspect) -> Option<Proven> {
        let is_mostly_gone = self.harm(harm.kind, harm.period, &[suspect]).saturating_mul(2) < harm.length();
        is_mostly_gone.then(|| self.with_every_luck(harm, suspect)).filter(|it| it.proof == Proof::Confirmed)
    }

    /// The proof for a fault that saves little or nothing. It is confirmed if a long harm begins later
    /// without it, or if there is a leader then, under which something else keeps clients waiting.
    fn without_saving(&mut self, harm: Harm, alone: Proven, all: &[Suspect]) -> Proven {
        let ((from, to), suspect) = (harm.period, &alone.suspect);
        let beginning =
            Harm { period: (from, shifted(from, self.plan.cluster.raft.election_timeout.1)), ..harm };
        let parts = [
            (beginning.period.1 < to).then_some((beginning, Relief::Later)),
            self.is_leaderless(harm).then_some((Harm { kind: Kind::Leaderless, ..harm }, Relief::Leader)),
        ];

        for (part, relief) in parts.into_iter().flatten() {
            if self.with_every_luck(part, suspect).proof == Proof::Confirmed {
                return Proven { proof: Proof::Confirmed, relief, ..alone };
            }
            if let Some(others) = self.other_causes(part, suspect, all) {
                return Proven { relief, ..self.together(harm, alone.clone(), &others) };
            }
        }

        let proof = match alone.proof {
            Proof::NotConfirmed if !self.is_coincidence(harm, suspect) => Proof::NotConfirmed,
            _ => Proof::Chance,
        };
        Proven { proof, ..alone }
    }

    /// The proof for a fault that shares a harm with these `others`.
    fn together(&mut self, harm: Harm, alone: Proven, others: &[&Suspect]) -> Proven {
        let remains = self.harm(harm.kind, harm.period, &[others, &[&alone.suspect]].concat());
        Proven { proof: Proof::Together(others.iter().copied().cloned().collect()), remains, ..alone }
    }

    /// The fewest other faults that do the harm without this one, and so hide the difference that it makes.
    fn other_causes<'s>(
        &mut self,
        harm: Harm,
        suspect: &Suspect,
        all: &'s [Suspect],
    ) -> Option<Vec<&'s Suspect>> {
        // If nothing remains without the fault, there is nothing for other faults to explain.
        if self.harm(harm.kind, harm.period, &[suspect]).nanos() < least_saving(harm) {
            return None;
        }

        let others: Vec<&Suspect> = all.iter().filter(|it| it.source != suspect.source).collect();
        contexts(&others).into_iter().find(|context| {
            let saved = self.saving(harm, suspect, context);
            saved.is_some_and(|saved| self.repeats(harm, suspect, context, saved, LUCKS_TOGETHER))
                && self.do_harm_without(harm, suspect, context)
        })
    }

    /// Whether the `others` do harm in the run without this fault, and again with some other luck. Leaving
    /// out any fault changes the luck, so a difference that only shows without them does not prove that.
    fn do_harm_without(&mut self, harm: Harm, suspect: &Suspect, others: &[&Suspect]) -> bool {
        let all = [others, &[suspect]].concat();
        let (around, since) = (self.widened(harm), self.shortly_before(suspect));
        let mut is_worse = |period: Period, since: Time, luck: Option<u64>| {
            let with = self.harm_after(harm.kind, period, &self.beginning(&[suspect], since), luck);
            let without = self.harm_after(harm.kind, period, &self.beginning(&all, since), luck);
            with.nanos().saturating_sub(without.nanos()) >= least_saving(harm)
        };
        is_worse(harm.period, Time::ZERO, None)
            && (0..LUCKS_TOGETHER).any(|luck| is_worse(around, since, Some(luck)))
    }

    /// By how much the harm is shorter without this fault, in a run without those of the `context`; none if
    /// by too little.
    fn saving(&mut self, harm: Harm, suspect: &Suspect, context: &[&Suspect]) -> Option<u64> {
        let least = least_saving(harm);
        let with = match context {
            [] => harm.length(),
            _ => self.harm(harm.kind, harm.period, context),
        };
        if with.nanos() < least {
            return None;
        }
        let without = self.harm(harm.kind, harm.period, &[context, &[suspect]].concat());
        Some(with.nanos().saturating_sub(without.nanos())).filter(|saved| *saved >= least)
    }

    /// Whether leaving the fault out helps with other lucks too. Timers move with the luck, so the time
    /// around the harm counts as well.
    ///
    /// With each luck it has to save a quarter as much, or half an election timeout. But a fault that brings
    /// the whole harm with every luck is a certain cause, even if the harm sometimes comes without it. It has
    /// to save half as much with most lucks.
    fn repeats(
        &mut self,
        harm: Harm,
        suspect: &Suspect,
        context: &[&Suspect],
        saved: u64,
        lucks: u64,
    ) -> bool {
        let since = self.shortly_before(suspect);
        let (around, all) = (self.widened(harm), [context, &[suspect]].concat());
        let least = saved.min(self.plan.cluster.raft.election_timeout.0.nanos() * 2) / 4;
        let (with, without) = (self.beginning(context, since), self.beginning(&all, since));
        let whole = harm.length().nanos() - harm.length().nanos() / LEAST_PART;

        let (mut always_helps, mut always_harms, mut big_savings) = (true, true, 0);
        for luck in 0..lucks {
            let with = self.harm_after(harm.kind, around, &with, Some(luck)).nanos();
            if with <= least {
                return false;
            }
            let saving =
                with.saturating_sub(self.harm_after(harm.kind, around, &without, Some(luck)).nanos());
            always_helps &= saving > least;
            always_harms &= with >= whole;
            big_savings += u64::from(saving > saved / 2);
            if !always_helps && !always_harms {
                return false;
            }
        }
        always_helps || big_savings > lucks / 2
    }

    /// The period of a harm, with the time around it: up to an election timeout, and half of the way to the
    /// next harm. It ends where the next scripted fault begins, which may do harm of its own.
    fn widened(&self, Harm { period: (from, to), kind }: Harm) -> Period {
        let timeout = self.plan.cluster.raft.election_timeout.1;
        let outages = self.report.outages.iter().filter(|_| !matches!(kind, Kind::Lag(_)));
        let periods = || outages.clone().map(|it| (it.from, it.from + it.length));
        let room =
            |gap: Option<Duration>| gap.map_or(timeout.nanos(), |gap| timeout.nanos().min(gap.nanos() / 2));
        let earlier = room(periods().filter(|it| it.1 <= from).map(|it| from.since(it.1)).min());
        let later = room(periods().filter(|it| it.1 > to).map(|it| it.0.since(to)).min());
        let end = shifted(to, Duration::from_nanos(later));
        let end = self.next_scripted(to).map_or(end, |fault| fault.from.min(end));
        (before(from, Duration::from_nanos(earlier)), end)
    }

    /// For how long within this period there is harm of this kind, in a run without these faults.
    fn harm(&mut self, kind: Kind, period: Period, without: &[&Suspect]) -> Duration {
        self.harm_after(kind, period, &self.beginning(without, Time::ZERO), None)
    }

    /// The same in a run that has this other luck after its beginning.
    fn harm_after(
        &mut self,
        kind: Kind,
        (from, to): Period,
        beginning: &Beginning<'_, Metrics>,
        luck: Option<u64>,
    ) -> Duration {
        let within = |harm: &Harm| {
            let (begun, ended) = (harm.period.0.max(from), harm.period.1.min(to));
            ended.nanos().saturating_sub(begun.nanos())
        };
        let counts = |it: &&Harm| it.kind == kind || (it.kind, kind) == (Kind::Outage, Kind::SlowPeriod);
        Duration::from_nanos(self.harms(beginning, luck).iter().filter(counts).map(within).sum())
    }

    /// The beginning of a run without these faults.
    fn beginning(&self, without: &[&Suspect], until: Time) -> Beginning<'a, Metrics> {
        let mut beginning = Beginning::new(self.plan, until, Metrics::new(self.plan).without_causes());
        beginning.left_out.extend(without.iter().map(|it| (it.source, self.left_out_from(it))));
        beginning.left_out.sort_shared();
        beginning
    }

    fn harms(&mut self, beginning: &Beginning<'_, Metrics>, luck: Option<u64>) -> &[Harm] {
        let variation = (beginning.left_out.clone(), luck.map(|number| (beginning.until, number)));
        let learned = self.learned.get(&variation);
        if self.allowance == 0 && learned.is_none() && self.harms.get(&variation).is_none() {
            // `within` discards whatever is concluded from this.
            self.has_run_out = true;
            return &[];
        }

        let harms = self.harms.get_or_insert_with(variation, || match learned {
            Some(harms) => Ok(harms.clone()),
            None => harms(self.plan, beginning, luck, self.end, &mut self.allowance),
        });
        match harms {
            Ok(harms) => harms,
            Err(why) => {
                self.given_up.get_or_insert_with(|| why.clone());
                &[]
            }
        }
    }

    /// A scripted fault that begins once is left out whenever it comes: without other faults it may come
    /// sooner.
    fn left_out_from(&self, suspect: &Suspect) -> Time {
        let FaultSource::Fault(place) = suspect.source else { return suspect.from };
        let flaps = matches!(self.plan.faults[place as usize].action, Action::Flap { .. });
        if flaps { suspect.from } else { Time::ZERO }
    }
}

/// The nanoseconds by which a harm has to be shorter without a fault that matters.
fn least_saving(harm: Harm) -> u64 {
    (harm.length().nanos() / LEAST_PART).max(1)
}

fn before(time: Time, by: Duration) -> Time {
    Time::from_nanos(time.nanos().saturating_sub(by.nanos()))
}

fn shifted(time: Time, by: Duration) -> Time {
    Time::from_nanos(time.nanos().saturating_add(by.nanos()))
}

/// Sets of these faults, the smallest first: single ones, pairs, triples; then all but one, and all.
fn contexts<'s>(faults: &[&'s Suspect]) -> Vec<Vec<&'s Suspect>> {
    let count = faults.len().min(SUSPECTS) as u32;
    let mut few: Vec<u32> = (1..1 << count).filter(|set: &u32| set.count_ones() <= 3).collect();
    few.sort_shared_by_key(|set| set.count_ones());
    few.truncate(CONTEXTS);
    let all = (1 << count) - 1;
    let many =
        (0..count).map(|place| all ^ 1 << place).chain([all]).filter(|set| *set != 0 && !few.contains(set));
    let members = |set: u32| {
        (0..count).filter(|place| set >> place & 1 == 1).map(|place| faults[place as usize]).collect()
    };
    few.iter().copied().chain(many).map(members).collect()
}

/// The harms of a run that broke off before its end. It shows nothing, so all of it counts as an outage.
fn broken_off(end: Time) -> [Harm; 2] {
    [Kind::Outage, Kind::Leaderless].map(|kind| Harm { period: (Time::ZERO, end), kind })
}

/// The harms in a run that has this other luck after its beginning. Its cost is taken from `events`.
/// The error says why Squall had to give the run up.
fn harms(
    plan: &Plan,
    beginning: &Beginning<'_, Metrics>,
    luck: Option<u64>,
    end: Time,
    events: &mut u64,
) -> Result<Vec<Harm>, String> {
    let (metrics, reached) = beginning.go_on(|mut world| {
        luck.into_iter().for_each(|number| world.change_luck(number));
        world.run_until(end);
        world.now()
    });
    *events = events.saturating_sub(cost_of_run(plan, &metrics.counters()));
    match reached {
        Ok(reached) if reached >= end => {}
        Err(panicked) if panicked.given_up.is_some() => return Err(panicked.message),
        _ => return Ok(broken_off(end).into()),
    }

    let [outages, slow] = metrics.phases_and_slow_periods(end);
    let outages = outages.into_iter().map(|(from, to)| Harm::outage(from, to));
    let leaderless = metrics
        .elections(end)
        .into_iter()
        .map(|it| Harm { period: (it.from, it.from + it.vacant), kind: Kind::Leaderless });
    let slow = slow.into_iter().map(|(from, to)| Harm::slow_period(from, to));
    let lags = metrics.lags(end).into_iter().map(|lag| Harm::lag(lag.node, lag.from, lag.to.unwrap_or(end)));
    Ok(outages.chain(leaderless).chain(slow).chain(lags).collect())
}

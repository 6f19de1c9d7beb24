//! Joins the periods that have one cause into a story.
//!
//! Periods that follow each other with one cause are an *episode*, such as an election and the clients' wait
//! after it. All episodes with the same cause are one *story*, such as the two hundred stalls of a storm.

use super::periods::{self, Kind, Period, total};
use squall_core::collections::SharedSort;
use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_core::trace::{FaultSource, Setting};
use squall_fuzzer::runner::Harm;
use squall_judges::report::{Cause, Source, Suspect};
use std::collections::{BTreeMap, BTreeSet};

/// An episode is proved as a whole if at most one part in this many lies between its periods.
const GAPS: u64 = 20;

/// An outage without a leader speaks for its episode unless another is this many times as long.
const ELECTION_WEIGHT: u64 = 4;

/// The outages and slow periods that have one cause, or the lags of one member that have.
#[derive(Clone, Debug)]
pub(super) struct Story<'a> {
    /// In order of time. None is empty.
    pub(super) episodes: Vec<Vec<Period<'a>>>,
}

/// One of the things that make up a cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Root {
    Fault(FaultSource),
    Setting(Setting),
    /// Nothing is blamed; for an election, with what took most of its time.
    Nothing(Option<Cause>),
}

impl<'a> Story<'a> {
    /// The story of this period alone.
    pub(super) fn single(period: Period<'a>) -> Self {
        Self { episodes: vec![vec![period]] }
    }

    pub(super) fn periods(&self) -> impl Iterator<Item = &Period<'a>> {
        self.episodes.iter().flatten()
    }

    pub(super) fn first(&self) -> &Period<'a> {
        &self.episodes[0][0]
    }

    pub(super) fn total(&self) -> Duration {
        total(self.periods())
    }

    /// The longest episode; of several the first.
    pub(super) fn longest(&self) -> &[Period<'a>] {
        self.episodes.iter().rev().max_by_key(|it| total(*it)).expect("a story has an episode")
    }

    /// The period of the longest episode whose reason says most.
    pub(super) fn main(&self) -> &Period<'a> {
        let weight = |it: &&Period<'_>| {
            let factor = if it.election.is_some() { ELECTION_WEIGHT } else { 1 };
            (it.blame.faults().count(), it.length().saturating_mul(factor))
        };
        let all = self.longest();
        // A very short period does not speak for a long episode.
        let least = all.iter().map(|it| it.length().nanos()).max().unwrap_or(0) / GAPS;
        all.iter()
            .rev()
            .filter(|it| it.length().nanos() >= least)
            .max_by_key(weight)
            .expect("an episode has a period")
    }

    /// The periods whose blame is proved: the longest episode, or else its main period.
    pub(super) fn claim(&self) -> &[Period<'a>] {
        let all = self.longest();
        let length = all[all.len() - 1].to.since(all[0].from).nanos();
        let is_whole = length.saturating_sub(total(all).nanos()) <= length / GAPS;
        if is_whole { all } else { std::slice::from_ref(self.main()) }
    }

    /// The harm of the claim.
    pub(super) fn harm(&self) -> Harm {
        let all = self.claim();
        let (from, to) = (all[0].from, all[all.len() - 1].to);
        match all[0].laggard() {
            Some(node) => Harm::lag(node, from, to),
            None if all.iter().any(|it| it.kind == Kind::Slow) => Harm::slow_period(from, to),
            None => Harm::outage(from, to),
        }
    }

    /// The faults that are blamed for the claim, those of the main period first.
    pub(super) fn suspects(&self) -> Vec<Suspect> {
        periods::suspects([self.main()].into_iter().chain(self.claim()))
    }

    /// Whether it is only the first election of a run, which nothing hindered and which took no longer than
    /// usual.
    pub(super) fn is_usual_start(&self, plan: &Plan) -> bool {
        let usual = plan.cluster.raft.election_timeout.1.saturating_mul(2);
        self.episodes.len() == 1
            && self.first().id() == (Kind::Outage, 0)
            && self.total() <= usual.saturating_add(periods::aftermath(plan))
            && self.first().length() <= usual
            && self.first().election.is_some_and(|it| it.leader.is_some())
            && self
                .periods()
                .all(|it| it.kind == Kind::Outage && it.blame.shares.is_empty() && !it.blame.has_waited)
    }
}

/// The stories of these periods.
pub(super) fn all<'a>(plan: &Plan, periods: &[Period<'a>]) -> Vec<Story<'a>> {
    let pause = periods::aftermath(plan).max(plan.cluster.raft.election_timeout.0);
    let mut episodes: Vec<(BTreeSet<Root>, Vec<Period<'a>>)> = Vec::new();
    let mut periods = periods.to_vec();
    periods.sort_shared_by_key(|it| (it.laggard(), it.from));
    for period in &periods {
        let roots = roots(period);
        let continues = |(known, episode): &&mut (BTreeSet<Root>, Vec<Period<'a>>)| {
            let last = &episode[episode.len() - 1];
            // A second election needs a cause of its own; clients that look for the new leader need none.
            let is_brief = period.length() <= pause.saturating_mul(2) && !period.blame.has_waited;
            let is_wait = period.election.is_none() && is_brief && roots.is_empty();
            let is_alike =
                !roots.is_empty() && !known.is_empty() && (roots.is_subset(known) || known.is_subset(&roots));
            let is_next = period.from <= last.to + pause && !strikes_again(episode, period);
            period.laggard().is_none() && is_next && (is_wait || is_alike)
        };
        match episodes.last_mut().filter(continues) {
            Some((known, episode)) => {
                known.extend(roots);
                episode.push(*period);
            }
            None => episodes.push((roots, vec![*period])),
        }
    }
    let mut stories: BTreeMap<(Option<NodeId>, bool, BTreeSet<Root>), Story<'a>> = BTreeMap::new();
    for (mut roots, episode) in episodes {
        let first = episode[0];
        let is_start = roots.is_empty() && first.id() == (Kind::Outage, 0);
        if roots.is_empty() {
            roots.insert(Root::Nothing(first.election.map(|it| it.why.cause)));
        }
        let story = stories.entry((first.laggard(), is_start, roots));
        story.or_insert_with(|| Story { episodes: Vec::new() }).episodes.push(episode);
    }
    stories.into_values().collect()
}

/// Whether a fault that began after the episode is blamed for this period: something has struck again.
fn strikes_again(episode: &[Period<'_>], period: &Period<'_>) -> bool {
    let end = episode[episode.len() - 1].to;
    period.blame.faults().any(|it| it.from > end)
}

/// The faults that are blamed for a period, or else the settings.
fn roots(period: &Period<'_>) -> BTreeSet<Root> {
    let faults: BTreeSet<Root> = period.blame.faults().map(|it| Root::Fault(it.source)).collect();
    let settings = period.blame.shares.iter().filter_map(|share| match share.source {
        Source::Setting(setting) => Some(Root::Setting(setting)),
        _ => None,
    });
    if faults.is_empty() { settings.collect() } else { faults }
}

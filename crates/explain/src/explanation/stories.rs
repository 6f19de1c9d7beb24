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
use squall_findings::Harm;
use squall_judges::Cause;
use squall_report::{Source, Suspect};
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
        self.episodes.iter().rev().max_by_key(|episode| total(*episode)).expect("a story has an episode")
    }

    /// The period of the longest episode whose reason says most.
    pub(super) fn main(&self) -> &Period<'a> {
        let weight = |period: &&Period<'_>| {
            let factor = if period.election.is_some() { ELECTION_WEIGHT } else { 1 };
            (period.blame.faults().count(), period.length().saturating_mul(factor))
        };
        let all = self.longest();

        // A very short period does not speak for a long episode.
        let least = all.iter().map(|period| period.length().nanos()).max().unwrap_or(0) / GAPS;
        all.iter()
            .rev()
            .filter(|period| period.length().nanos() >= least)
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
            None if all.iter().any(|period| period.kind == Kind::Slow) => Harm::slow_period(from, to),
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
        let first = self.first();
        let is_first_outage = self.episodes.len() == 1 && first.id() == (Kind::Outage, 0);
        let is_quick =
            first.length() <= usual && self.total() <= usual.saturating_add(periods::aftermath(plan));
        let has_winner = first.election.is_some_and(|election| election.leader.is_some());
        let is_unhindered = |period: &Period<'_>| {
            period.kind == Kind::Outage && period.blame.shares.is_empty() && !period.blame.has_waited
        };
        is_first_outage && is_quick && has_winner && self.periods().all(is_unhindered)
    }
}

/// Periods that follow each other with one cause.
struct Episode<'a> {
    /// The roots of all its periods.
    roots: BTreeSet<Root>,
    /// In order of time; at least one.
    periods: Vec<Period<'a>>,
}

impl Episode<'_> {
    /// Whether a period with these roots continues the episode, after a gap of at most `pause`.
    fn is_continued_by(&self, period: &Period<'_>, roots: &BTreeSet<Root>, pause: Duration) -> bool {
        let last = &self.periods[self.periods.len() - 1];
        let is_next = period.from <= last.to + pause && !strikes_again(&self.periods, period);

        // A second election needs a cause of its own; clients that look for the new leader need none.
        let is_brief = period.length() <= pause.saturating_mul(2) && !period.blame.has_waited;
        let is_wait = period.election.is_none() && is_brief && roots.is_empty();

        let have_roots = !roots.is_empty() && !self.roots.is_empty();
        let is_alike = have_roots && (roots.is_subset(&self.roots) || self.roots.is_subset(roots));
        period.laggard().is_none() && is_next && (is_wait || is_alike)
    }
}

/// What all episodes of a story have in common.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Theme {
    laggard: Option<NodeId>,
    /// Whether it is the first election of the run, with nothing blamed. That is a story of its own.
    is_start: bool,
    roots: BTreeSet<Root>,
}

/// The stories of these periods.
pub(super) fn all<'a>(plan: &Plan, periods: &[Period<'a>]) -> Vec<Story<'a>> {
    let mut stories: BTreeMap<Theme, Story<'a>> = BTreeMap::new();
    for Episode { mut roots, periods } in episodes(plan, periods) {
        let first = periods[0];
        let is_start = roots.is_empty() && first.id() == (Kind::Outage, 0);
        if roots.is_empty() {
            roots.insert(Root::Nothing(first.election.map(|election| election.why.cause)));
        }

        let theme = Theme { laggard: first.laggard(), is_start, roots };
        stories.entry(theme).or_insert_with(|| Story { episodes: Vec::new() }).episodes.push(periods);
    }
    stories.into_values().collect()
}

/// Joins these periods into episodes. Each lag is an episode of its own.
fn episodes<'a>(plan: &Plan, periods: &[Period<'a>]) -> Vec<Episode<'a>> {
    let pause = periods::aftermath(plan).max(plan.cluster.raft.election_timeout.0);
    let mut periods = periods.to_vec();
    periods.sort_shared_by_key(|period| (period.laggard(), period.from));

    let mut episodes: Vec<Episode<'a>> = Vec::new();
    for period in periods {
        let roots = roots(&period);
        match episodes.last_mut().filter(|last| last.is_continued_by(&period, &roots, pause)) {
            Some(last) => {
                last.roots.extend(roots);
                last.periods.push(period);
            }
            None => episodes.push(Episode { roots, periods: vec![period] }),
        }
    }
    episodes
}

/// Whether a fault that began after the episode is blamed for this period: something has struck again.
fn strikes_again(episode: &[Period<'_>], period: &Period<'_>) -> bool {
    let end = episode[episode.len() - 1].to;
    period.blame.faults().any(|fault| fault.from > end)
}

/// The faults that are blamed for a period, or else the settings.
fn roots(period: &Period<'_>) -> BTreeSet<Root> {
    let faults: BTreeSet<Root> = period.blame.faults().map(|fault| Root::Fault(fault.source)).collect();
    let settings = period.blame.shares.iter().filter_map(|share| match share.source {
        Source::Setting(setting) => Some(Root::Setting(setting)),
        _ => None,
    });
    if faults.is_empty() { settings.collect() } else { faults }
}

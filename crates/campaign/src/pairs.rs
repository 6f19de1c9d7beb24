//! Which settings, situations and faults have met in one run. Bugs survive a hunt where two never do.

use squall_core::collections::{SortedMap, SortedSet};
use squall_core::plan::{Action, Event, Plan};
use squall_core::replica::{Flow, Options};
use squall_fuzzer::Drawn;
use squall_judges::Point;
use squall_report::Feature;
use std::collections::BTreeSet;

/// Whether a plan has a setting.
type HasSetting = fn(&Plan) -> bool;

/// The settings that the result of every run names.
const DRAWN_SETTINGS: [(Drawn, &str); 5] = [
    (Drawn::Idle, "no clients"),
    (Drawn::Drift, "clock drift"),
    (Drawn::Costs, "processing time"),
    (Drawn::TornTails, "torn writes"),
    (Drawn::Loss, "lost messages"),
];

/// The settings that only the plan of a run shows.
const PLANNED_SETTINGS: [(HasSetting, &str); 9] = [
    (|plan| plan.cluster.voters == 1, "one voter"),
    (|plan| plan.cluster.learners > 0, "learners"),
    (|plan| !plan.cluster.priorities.is_empty(), "priorities"),
    (|plan| raft(plan).sticky, "stickiness"),
    (|plan| raft(plan).eager_votes, "eager votes"),
    (|plan| raft(plan).announce_commits, "announced commits"),
    (|plan| raft(plan).flow != Flow::default(), "flow limits"),
    (|plan| changes_members(plan) && raft(plan).changes.are_single(), "single changes"),
    (|plan| changes_members(plan) && raft(plan).changes.count_once_applied(), "members once applied"),
];

/// The situations that count besides the features that took effect.
const SITUATIONS: [(Event, &str); 4] = [
    (Event::EntryTruncated, "truncated entries"),
    (Event::LearnerCaughtUp, "a learner that caught up"),
    (Event::ChangeAborted, "an aborted change"),
    (Event::TransferAborted, "an aborted transfer"),
];

const fn raft(plan: &Plan) -> &Options {
    &plan.cluster.raft
}

fn changes_members(plan: &Plan) -> bool {
    plan.actions().any(Action::changes_members)
}

/// One side of a pair. Situations come first, and faults last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Side {
    Situation(&'static str),
    Setting(&'static str),
    Fault(Point),
}

/// What one run had.
pub(super) struct Traits(Vec<Side>);

impl Traits {
    /// The traits of a run that reached these points. Some settings are known only with its `plan`.
    pub(super) fn of(reached: &BTreeSet<Point>, drawn: &[Drawn], plan: Option<&Plan>) -> Self {
        let features = Feature::ALL.iter().map(|feature| (feature.point(), feature.name));
        let situations = features.chain(SITUATIONS.map(|(event, name)| (Point::Event(event), name)));
        let mut sides = Vec::new();
        for (point, name) in situations {
            sides.extend(reached.contains(&point).then_some(Side::Situation(name)));
        }

        for (setting, name) in DRAWN_SETTINGS {
            sides.extend(drawn.contains(&setting).then_some(Side::Setting(name)));
        }
        for (has_setting, name) in PLANNED_SETTINGS {
            sides.extend(plan.is_some_and(has_setting).then_some(Side::Setting(name)));
        }

        let faults = reached.iter().filter(|point| matches!(point, Point::Fault(_)));
        sides.extend(faults.copied().map(Side::Fault));
        Self(sides)
    }
}

/// The traits of all runs, and the pairs of them that have met in a run that was judged.
#[derive(Clone, Debug, Default)]
pub(super) struct Pairs {
    seen: SortedSet<Side>,
    met: SortedMap<Side, SortedSet<Side>>,
}

impl Pairs {
    /// Adds a run. Its pairs count only if it `is_judged`: it had to recover from its faults.
    pub(super) fn add(&mut self, Traits(sides): &Traits, is_judged: bool) {
        self.seen.extend(sides.iter().copied());

        // Two faults are no pair: any storm comes with any other.
        let firsts = sides.iter().filter(|side| is_judged && !matches!(side, Side::Fault(_)));
        for first in firsts {
            self.met.get_or_default(*first).extend(sides.iter().copied().filter(|second| second > first));
        }
    }

    /// Number of pairs that have met.
    pub(super) fn count(&self) -> u64 {
        self.met.values().map(|partners| partners.len() as u64).sum()
    }

    /// Each situation and setting of any run, with the later ones and the faults that it never met.
    pub(super) fn missing(&self) -> Vec<(&'static str, Vec<String>)> {
        let mut missing = Vec::new();
        for (place, first) in self.seen.iter().enumerate() {
            let (Side::Situation(name) | Side::Setting(name)) = *first else { break };
            let has_met =
                |second: &Side| self.met.get(first).is_some_and(|partners| partners.contains(second));

            let strangers = self.seen[place + 1..].iter().filter(|second| !has_met(second));
            let strangers: Vec<String> = strangers.map(Side::name).collect();
            if !strangers.is_empty() {
                missing.push((name, strangers));
            }
        }
        missing
    }
}

impl Side {
    fn name(&self) -> String {
        match self {
            Self::Situation(name) | Self::Setting(name) => (*name).to_owned(),
            Self::Fault(fault) => fault.to_string(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::trace::ActionKind;

    const PRE_VOTE: Point = Point::Event(Event::PreCandidacy);
    const LEASE: Point = Point::Event(Event::LeaseRead);
    const CRASH: Point = Point::Fault(ActionKind::Crash);

    fn run(points: &[Point], drawn: &[Drawn]) -> Traits {
        Traits::of(&points.iter().copied().collect(), drawn, None)
    }

    #[test]
    fn traits_of_different_runs_have_not_met() {
        let mut pairs = Pairs::default();
        pairs.add(&run(&[PRE_VOTE, CRASH], &[]), true);
        pairs.add(&run(&[LEASE], &[]), true);
        let wanted = [("pre-vote", vec!["reads by lease".into()]), ("reads by lease", vec!["Crash".into()])];
        assert_eq!((pairs.count(), pairs.missing()), (1, wanted.to_vec()));

        pairs.add(&run(&[PRE_VOTE, LEASE, CRASH], &[]), true);
        assert_eq!((pairs.count(), pairs.missing()), (3, Vec::new()));
    }

    #[test]
    fn a_run_that_was_not_judged_leaves_its_pairs_open() {
        let mut pairs = Pairs::default();
        pairs.add(&run(&[CRASH], &[Drawn::Drift]), false);
        assert_eq!((pairs.count(), pairs.missing()), (0, vec![("clock drift", vec!["Crash".into()])]));
    }
}

//! Finds the wrong step behind a violation, while its run is repeated.
//!
//! A rule often breaks long after the mistake that broke it, and on another node. So an inquiry keeps every
//! step that the checkers object to, sure or doubtful, with the records behind its facts. It then picks the
//! one that concerns the entries or terms of the violation.
//!
//! Broken software may err at every step. An inquiry then [overflows](Inquiry::has_overflowed), and the run
//! is repeated for one that is [about](Inquiry::about) the violation, and keeps only the closest step.

use super::mistake::{Facts, Mistake, Rule, Weight, Wrong};
use super::steps::{Doubts, Histories};
use super::{Checkers, Property};
use crate::ids::{Index, RecordId};
use crate::trace::Record;
use crate::view::{Origin, Origins, View};
use std::cmp::Reverse;

/// Number of records from an answer back to its request: sent, held for the disk, delivered, sent.
pub(super) const EXCHANGE: usize = 4;

/// Maximum number of wrong steps that are kept. Each takes some kilobytes.
const MOST_STEPS: usize = 1_000;

/// The wrong steps of a run, in the order in which they showed.
#[derive(Debug)]
pub struct Inquiry {
    mistakes: Vec<Mistake>,
    has_overflowed: bool,
    /// The violation and its chain, if they are known beforehand.
    question: Option<(Option<Mistake>, Vec<RecordId>)>,
    doubts: Doubts,
    origins: Origins,
    histories: Histories,
}

/// How close a mistake is to a violation. Each field outweighs those below it.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Closeness {
    has_same_subject: bool,
    is_in_chain: bool,
    may_harm_anything: bool,
}

/// How well a wrong step explains a violation; the greatest does best. Each field outweighs those below it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    closeness: Closeness,
    is_cause: bool,
    /// A tie goes to the first in the chain, since the others follow from it, or else to the latest.
    place_in_chain: Option<Reverse<RecordId>>,
    step: RecordId,
}

impl Rank {
    /// `None` if the step came too late to explain the violation.
    fn of(mistake: &Mistake, violation: Option<&Mistake>, chain: &[RecordId]) -> Option<Self> {
        // An acknowledged write may be lost at any time up to the end of the run.
        let end = chain.last().filter(|_| !violation.is_some_and(Mistake::is_dated_back));
        if end.is_some_and(|end| *end < mistake.step) {
            return None;
        }

        let closeness = Closeness {
            has_same_subject: violation.is_some_and(|violation| concerns(mistake, violation)),
            is_in_chain: [mistake.step, mistake.record].iter().any(|id| chain.binary_search(id).is_ok()),
            may_harm_anything: may_harm_anything(mistake),
        };
        let place_in_chain = closeness.is_in_chain.then_some(Reverse(mistake.step));
        Some(Self { closeness, is_cause: !is_symptom(mistake), place_in_chain, step: mistake.step })
    }

    /// Whether both object to the same step, and are equally close.
    fn is_beside(self, other: Self) -> bool {
        (self.closeness, self.step) == (other.closeness, other.step)
    }
}

impl Inquiry {
    /// Lets these checkers report all that they can see, before their run begins. Their verdicts stay.
    pub fn new(checkers: &mut Checkers) -> Self {
        checkers.steps.follow_messages(checkers.view.nodes.len());
        checkers.findings.for_inquiry = Some(Vec::new());
        Self {
            mistakes: Vec::new(),
            has_overflowed: false,
            question: None,
            doubts: Doubts::default(),
            origins: Origins::default(),
            histories: Histories::default(),
        }
    }

    /// Keeps only the steps that [`decisive`](Self::decisive) needs for these arguments.
    #[must_use]
    pub fn about(self, violation: Option<Mistake>, chain: Vec<RecordId>) -> Self {
        Self { question: Some((violation, chain)), ..self }
    }

    /// Whether there were more wrong steps than it could keep, so that the decisive one may be missing.
    pub const fn has_overflowed(&self) -> bool {
        self.has_overflowed
    }

    /// Takes the record that the checkers have just seen.
    pub fn follow(&mut self, checkers: &mut Checkers, record: &Record) {
        self.doubts.judge(checkers, record);
        self.histories.follow(&checkers.steps, &self.origins, record);
        for mut mistake in checkers.findings.for_inquiry.replace(Vec::new()).unwrap_or_default() {
            if mistake.what.weight() == Weight::Harm {
                continue;
            }
            self.date_back(&mut mistake);
            if !self.makes_room_for(&mistake) {
                continue;
            }

            self.add_origins(&mut mistake, &checkers.view);
            let model = checkers.steps.evidence(&mistake, &checkers.view, &self.doubts, &self.histories);
            mistake.models.extend(model);
            self.mistakes.push(mistake);
        }
        self.origins.follow(record);
    }

    /// Drops the steps that a new one outranks. Returns whether that one is to be kept.
    fn makes_room_for(&mut self, mistake: &Mistake) -> bool {
        if let Some((violation, chain)) = &self.question {
            let rank = |mistake: &Mistake| Rank::of(mistake, violation.as_ref(), chain);
            let Some(new) = rank(mistake) else { return false };
            let best = self.mistakes.iter().filter_map(rank).fold(new, Rank::max);
            if !new.is_beside(best) {
                return false;
            }
            self.mistakes.retain(|kept| rank(kept).is_some_and(|kept| kept.is_beside(best)));
        }

        let is_full = self.mistakes.len() >= MOST_STEPS;
        self.has_overflowed |= is_full;
        !is_full
    }

    /// The wrong steps that were kept up to here.
    pub fn wrong_steps(&self) -> impl Iterator<Item = &Mistake> + Clone {
        self.mistakes.iter()
    }

    /// The wrong step that is closest to a violation, and whether the two are related at all. `chain` has the
    /// records that lead to the violation, in order. A run that broke off has no `violation`.
    pub fn decisive(&self, violation: Option<&Mistake>, chain: &[RecordId]) -> Option<(Mistake, bool)> {
        let ranked = self.wrong_steps().filter_map(|step| Some((Rank::of(step, violation, chain)?, step)));
        let (best, nearest) = ranked.clone().min_by_key(|(rank, _)| Reverse(*rank))?;

        // Several rules may object to that step, each with its own evidence.
        let of_step = ranked.filter(|(rank, _)| rank.is_beside(best)).map(|(_, mistake)| mistake);
        let evidence = of_step.flat_map(|mistake| mistake.evidence.iter().copied()).collect();
        let mut nearest = Mistake { evidence, ..nearest.clone() };
        nearest.evidence.extend(self.origins.back_from(Some(nearest.step)).take(EXCHANGE));
        nearest.evidence.push(nearest.record);
        Some((nearest, best.closeness != Closeness::default()))
    }

    /// Some mistakes show only after their step, which is the last that touched their subject.
    fn date_back(&self, mistake: &mut Mistake) {
        use Origin::{Compaction, Restart, Truncation, Voters, WrittenMembers};
        let touched: &[Origin] = match mistake.what {
            Wrong::CutBeyondSnapshot { .. } => &[Compaction],
            Wrong::OtherMembers { .. } => &[Truncation, WrittenMembers, Voters, Restart],
            _ => return,
        };
        let Some(&node) = mistake.what.facts().nodes.first() else { return };
        let last = touched.iter().filter_map(|origin| self.origins.get(node, *origin)).max();
        mistake.step = last.unwrap_or(mistake.step);
    }

    /// Adds the records behind the facts of a mistake to its evidence.
    fn add_origins(&self, mistake: &mut Mistake, view: &View) {
        use Origin::*;
        let Facts { nodes, terms, entries, .. } = mistake.what.facts();
        let Some((&node, others)) = nodes.split_first() else { return };
        let own = |origin| self.origins.get(node, origin);
        let anywhere = |origin| view.nodes.iter().filter_map(move |any| self.origins.get(any.id, origin));
        let first =
            |origin: fn(Index) -> Origin| entries.iter().map(move |index| anywhere(origin(*index)).min());

        // The messages that the node went by: those that the rule has named, and the last ones of the others.
        for message in std::mem::take(&mut mistake.evidence) {
            mistake.evidence.extend(self.origins.back_from(Some(message)).take(EXCHANGE));
        }
        for other in others {
            mistake.evidence.extend(self.origins.back_from(own(Heard(*other))).take(2));
        }

        let is_joint = view.node(node).is_some_and(|node| node.members().is_joint());
        let mut records = vec![own(Voters), own(OutgoingVoters).filter(|_| is_joint)];
        match mistake.what.rule() {
            Rule::Safety(Property::ElectionSafety | Property::OneVote | Property::TermAndVote) => {
                records.extend([HardState, Role, Restart].map(own));
                records.extend(terms.iter().map(|term| own(Vote(*term))));
            }
            Rule::Safety(Property::Linearizability) => {
                let last_heard = view.nodes.iter().filter_map(|other| own(Heard(other.id))).max();
                records.extend(self.origins.back_from(last_heard).take(EXCHANGE).map(Some));
                records.extend([Transfer, Restart].map(own));
                records.extend(anywhere(Clock).map(Some));
                records.extend([anywhere(Election).max(), first(Commit).max().flatten()]);
            }
            Rule::Safety(Property::Members) => records.extend([WrittenMembers, Role].map(own)),
            Rule::Safety(Property::ExactlyOnce) => records.extend(first(Execution)),
            Rule::Safety(Property::Access) => {
                records.extend(self.origins.back_from(Some(mistake.step)).take(2).map(Corruption).map(own));
            }
            Rule::Safety(_) => {
                records.extend([Role, Truncation, Snapshot, Compaction].map(own));
                records.extend(entries.iter().flat_map(|index| [Entry(*index), State(*index)]).map(own));
                records.extend(first(State));
            }
            Rule::Promise(..) => records.push(own(Role)),
        }
        mistake.evidence.extend(records.into_iter().flatten());
    }
}

/// Whether a wrong step is about the same reads, entries or election as a violation.
fn concerns(step: &Mistake, violation: &Mistake) -> bool {
    use Property::{ElectionSafety, LeaderCompleteness, Linearizability, OneVote, TermAndVote};
    let (own, theirs) = (step.what.facts(), violation.what.facts());
    let is_at_once = step.record == violation.record;
    let (Rule::Safety(risked), Rule::Safety(broken)) = (step.what.rule(), violation.what.rule()) else {
        return is_at_once;
    };

    // Where two histories meet, the election of either may have been wrong.
    let is_of_election = matches!(risked, ElectionSafety | OneVote | TermAndVote | LeaderCompleteness);
    let shares_term =
        is_of_election && theirs.terms.iter().chain(&theirs.entry_terms).any(|term| own.terms.contains(term));
    let shares_entry = theirs.entries.iter().any(|index| {
        own.entries.iter().any(|first| first <= index) && own.entries.iter().any(|last| index <= last)
    });

    is_at_once
        || match (risked, broken) {
            // A read changes nothing, so it can only explain an answer.
            (Linearizability, _) => broken == Linearizability,
            // No other node can break a node's own promise.
            (_, OneVote | TermAndVote) => shares_term && own.nodes.first() == theirs.nodes.first(),
            // Too few copies are too few under any leader.
            (_, Property::DurableCommit) => shares_entry,
            _ => shares_term || shares_entry,
        }
}

/// Whether a mistake says only that a node was wrong about the others. Another may say what it relied on.
const fn is_symptom(step: &Mistake) -> bool {
    matches!(
        step.what,
        Wrong::ReadMissedWrite { .. } | Wrong::LeaseOutlived { .. } | Wrong::CountedMissingCopy { .. }
    )
}

/// Whether a wrong step undermines what all later ones rest on: quorums, logs, disks or messages.
fn may_harm_anything(step: &Mistake) -> bool {
    use Property::{Access, ExactlyOnce, LogMatching, Members, Recovery};
    matches!(step.what.rule(), Rule::Safety(Members | LogMatching | Recovery | Access | ExactlyOnce))
}

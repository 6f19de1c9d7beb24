//! The inquiry into one outage, lag or slow period: it keeps the evidence against each source, and chooses
//! the sources that are blamed.
//!
//! A *source* is a fault, a storm or a setting. A *way* is the set of sources that kept something awaited
//! from coming by one route, such as one quorum. The inquiry gets two lists of ways:
//!
//! - The *samples* are the ways at evenly spread moments of the period.
//! - The *triggers* are the ways in which the period could have been avoided at its beginning.

use super::evidence::Evidence;
use super::history::History;
use super::period::Period;
use super::sources::Sources;
use super::suspect::Suspect;
use super::ways::Ways;
use super::{Share, Source};
use squall_core::collections::SharedSort;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, FaultSource, Origin, Setting};
use squall_judges::FaultSpan;
use squall_judges::measure::ledger::{Grip, Stretch};
use std::cell::RefCell;
use std::cmp::Reverse;

/// A source is blamed only if it stands in the way in at least one of this many samples.
const SAMPLES_PER_HIT: usize = 4;

/// Maximum number of stretches that are kept as evidence against one source. A lossy link leaves thousands,
/// and each new one is compared with all that are kept.
const MAX_EVIDENCE: usize = 256;

/// The weights of sources that stand in the same ways. A fault that closes a channel is the best explanation,
/// and a setting, which is there all the time, is the worst.
const BLOCKING_FAULT_WEIGHT: usize = 4;
const OTHER_FAULT_WEIGHT: usize = 3;
const SETTING_WEIGHT: usize = 2;

/// Numbers the sources that are found in a way, and keeps the evidence against each.
pub(super) struct Inquiry<'a> {
    pub(super) history: &'a History<'a>,
    /// The sources by their numbers; at most [`Sources::CAPACITY`].
    ///
    /// The list only grows. It is in a cell because every look at a moment may add to it, often from several
    /// closures at once.
    sources: RefCell<Vec<KnownSource>>,
}

/// What tells one source from another. All faults of one storm have the same key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SourceKey {
    Fault(FaultSource),
    Setting(Setting),
}

/// A source that has been found in a way.
struct KnownSource {
    key: SourceKey,
    /// In the order in which it was found. Never empty.
    evidence: Vec<Evidence>,
}

impl<'a> Inquiry<'a> {
    pub(super) fn new(history: &'a History<'a>) -> Self {
        Self { history, sources: RefCell::default() }
    }

    /// Keeps a piece of evidence, and returns the set with the one source that answers for it.
    ///
    /// The set is empty if the run has no such fault, or if the source is new and the inquiry has
    /// [`Sources::CAPACITY`] others already. The evidence then counts as no hindrance.
    pub(super) fn admit(&self, evidence: Evidence) -> Sources {
        let Some(key) = self.key_of(evidence.root.by) else { return Sources::NONE };

        let mut sources = self.sources.borrow_mut();
        let number = match sources.iter().position(|source| source.key == key) {
            Some(number) => number,
            None if sources.len() == Sources::CAPACITY => return Sources::NONE,
            None => {
                sources.push(KnownSource { key, evidence: Vec::new() });
                sources.len() - 1
            }
        };

        sources[number].keep(evidence);
        Sources::single(number)
    }

    /// Like [`Self::admit`], for a stretch that is blamed on its own fault or setting, and not on an earlier
    /// one.
    pub(super) fn admit_stretch(&self, stretch: &Stretch) -> Sources {
        self.admit(Evidence::direct(*stretch))
    }

    /// Like [`Self::admit`], for all evidence of a share that an earlier inquiry has found.
    pub(super) fn admit_share(&self, share: &Share) -> Sources {
        share.evidence.iter().map(|piece| self.admit(*piece)).collect()
    }

    /// The key of a fault or setting; none if the run has no such fault.
    fn key_of(&self, origin: Origin) -> Option<SourceKey> {
        match origin {
            Origin::Setting(setting) => Some(SourceKey::Setting(setting)),
            _ => self.history.fault(origin).map(|fault| SourceKey::Fault(fault.source)),
        }
    }

    /// Chooses few sources that together stand in all ways.
    ///
    /// The choice is greedy: each round takes the source that best explains the ways in which no chosen
    /// source stands yet. It ends when no further source explains a trigger, or enough of the samples.
    ///
    /// Say that every sample has the ways `{crash}` and `{cut, loss}`. This chooses the crash and the cut.
    /// The cut outranks the loss, which then has no way left to explain.
    pub(super) fn choose(&self, triggers: &[Ways], samples: &[Ways]) -> Sources {
        let sources = self.sources.borrow();
        let whole_period = samples.len().max(1);

        let mut chosen = Sources::NONE;
        loop {
            // Count the samples that each source would explain. A trigger counts like all samples together.
            let mut hits = [0; Sources::CAPACITY];
            let mut count = |ways: &Ways, weight: usize| {
                for number in ways.sources_unexplained_by(chosen).numbers() {
                    hits[number] += weight;
                }
            };
            for ways in triggers {
                count(ways, whole_period);
            }
            for ways in samples {
                count(ways, 1);
            }

            let eligible =
                (0..sources.len()).filter(|number| hits[*number] * SAMPLES_PER_HIT >= whole_period);
            let Some(best) = eligible.max_by_key(|number| sources[*number].rank(hits[*number])) else {
                return chosen;
            };
            assert!(!chosen.contains(best), "a chosen source has no ways left to explain");
            chosen |= Sources::single(best);
        }
    }

    /// The faults that restarted a node which a chosen source had damaged. A rotten disk, for example, stops
    /// a node only when the node starts again, so the restart shares the blame.
    pub(super) fn restarts_that_exposed(&self, chosen: Sources) -> Sources {
        let mut restarts = Sources::NONE;
        for (damage, restart) in &self.history.ledger.restarts {
            if self.has_stopped_a_process(*damage, chosen) {
                restarts |= self.admit_stretch(restart);
            }
        }
        restarts
    }

    /// Whether the evidence against the `chosen` sources shows that this fault stopped a process.
    fn has_stopped_a_process(&self, fault: Origin, chosen: Sources) -> bool {
        let sources = self.sources.borrow();
        let mut evidence = chosen.numbers().flat_map(|number| &sources[number].evidence);
        evidence.any(|piece| piece.root.by == fault && matches!(piece.root.channel, Channel::Process(_)))
    }

    /// The faults behind these sources, once for each piece of evidence against them.
    pub(super) fn faults(&self, chosen: Sources) -> Vec<&'a FaultSpan> {
        let sources = self.sources.borrow();
        let evidence = chosen.numbers().flat_map(|number| &sources[number].evidence);
        evidence.filter_map(|piece| self.history.fault(piece.root.by)).collect()
    }

    /// The shares of the chosen sources in a period: those of faults, then those of settings, each with the
    /// longest first.
    pub(super) fn shares(
        &self,
        chosen: Sources,
        triggers: &[Ways],
        samples: &[Ways],
        period: Period,
    ) -> Vec<Share> {
        let mut shares: Vec<Share> =
            chosen.numbers().filter_map(|number| self.share(number, triggers, samples, period)).collect();

        // Of two faults with the same time the later one comes first: it tipped the balance.
        shares.sort_shared_by_key(|share| {
            let began = share.fault().map(|fault| fault.from);
            Reverse((share.fault().is_some(), share.time, began))
        });
        shares
    }

    /// The share of the source with this number in a period; none for a fault that never began.
    fn share(&self, number: usize, triggers: &[Ways], samples: &[Ways], period: Period) -> Option<Share> {
        let sources = self.sources.borrow();
        let KnownSource { key, evidence } = &sources[number];

        // Faults are numbered in the order in which they began. So of a storm, this is its earliest fault
        // that stood in a way.
        let first = evidence.iter().min_by_key(|piece| piece.root.by)?;
        let source = match key {
            SourceKey::Setting(setting) => Source::Setting(*setting),
            SourceKey::Fault(_) => Source::Fault(Suspect::since(self.history.fault(first.root.by)?)?),
        };

        // Each sample stands for an equal part of the period.
        let stands_in = |ways: &Ways| ways.sources().contains(number);
        let hits = samples.iter().filter(|ways| stands_in(ways)).count();
        let nanos = u128::from(period.length().nanos()) * hits as u128 / samples.len().max(1) as u128;

        Some(Share {
            source,
            time: Duration::from_nanos(nanos as u64),
            is_trigger: triggers.iter().any(stands_in),
            record: first.root.record,
            evidence: evidence.clone(),
            period,
        })
    }
}

/// How well a source explains some ways. The fields are compared in their order, and the greater rank wins.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    weighted_hits: usize,
    longest_delay: Option<Duration>,
    /// The earlier source wins, because a later one only adds to it.
    began: Reverse<Option<Time>>,
}

impl KnownSource {
    /// Adds a piece of evidence, unless it is known already or there is no more room.
    fn keep(&mut self, new: Evidence) {
        // Comparing the times first is only quicker: they nearly always differ.
        let is_same = |known: &Evidence| known.stretch.from == new.stretch.from && *known == new;
        if self.evidence.len() < MAX_EVIDENCE && !self.evidence.iter().any(is_same) {
            self.evidence.push(new);
        }
    }

    /// Its rank if it explains this many samples.
    fn rank(&self, hits: usize) -> Rank {
        let blocks = |piece: &Evidence| piece.stretch.grip == Grip::Blocks && piece.root.grip == Grip::Blocks;
        let weight = match self.key {
            SourceKey::Fault(_) if self.evidence.iter().any(blocks) => BLOCKING_FAULT_WEIGHT,
            SourceKey::Fault(_) => OTHER_FAULT_WEIGHT,
            SourceKey::Setting(_) => SETTING_WEIGHT,
        };

        Rank {
            weighted_hits: hits * weight,
            longest_delay: self.evidence.iter().map(|piece| piece.stretch.longest).max(),
            began: Reverse(self.evidence.iter().map(|piece| piece.root.from).min()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blame::fixtures::{FinishedRun, link, period, set, stretch, ways};

    /// A stretch of this fault on a link, from this millisecond on.
    fn of_fault(number: u32, grip: Grip, from: u64) -> Stretch {
        stretch(Origin::Fault(number), grip, link(1, 2), period(from, 1_000))
    }

    /// The choice among the sources of these stretches, which get the numbers from 0 on.
    fn choice(stretches: &[Stretch], triggers: &[Ways], samples: &[Ways]) -> Sources {
        let run = FinishedRun::new(3, stretches);
        let history = run.history();
        let inquiry = Inquiry::new(&history);
        for (number, stretch) in stretches.iter().enumerate() {
            assert_eq!(inquiry.admit_stretch(stretch), Sources::single(number));
        }
        inquiry.choose(triggers, samples)
    }

    #[test]
    fn sources_beyond_the_capacity_count_as_harmless() {
        let cuts: Vec<Stretch> = (0..=64).map(|number| of_fault(number, Grip::Blocks, 0)).collect();
        let run = FinishedRun::new(3, &cuts);
        let history = run.history();
        let inquiry = Inquiry::new(&history);

        let admitted: Vec<Sources> = cuts.iter().map(|cut| inquiry.admit_stretch(cut)).collect();
        assert_eq!(admitted[63..], [set(&[63]), Sources::NONE]);
        assert_eq!(inquiry.admit_stretch(&cuts[7]), set(&[7]), "a known source keeps its number");
    }

    #[test]
    fn each_way_needs_one_blamed_source() {
        let cuts = [0, 1, 2].map(|number| of_fault(number, Grip::Blocks, number.into()));
        assert_eq!(choice(&cuts, &[], &[ways(&[&[0], &[1]])]), set(&[0, 1]));
        assert_eq!(choice(&cuts, &[], &[ways(&[&[1, 2]])]), set(&[1]), "a later fault only adds to it");
        assert_eq!(choice(&cuts, &[], &[Ways::clear()]), Sources::NONE);
    }

    #[test]
    fn a_source_needs_a_quarter_of_the_samples_or_a_trigger() {
        let cut = [of_fault(0, Grip::Blocks, 0)];
        let mut samples = vec![ways(&[&[0]]), Ways::clear(), Ways::clear(), Ways::clear()];
        assert_eq!(choice(&cut, &[], &samples), set(&[0]));

        samples.push(Ways::clear());
        assert_eq!(choice(&cut, &[], &samples), Sources::NONE);
        assert_eq!(choice(&cut, &[ways(&[&[0]])], &samples), set(&[0]));
    }

    #[test]
    fn a_blocking_fault_beats_a_lossy_fault_which_beats_a_setting() {
        let setting = stretch(Origin::Setting(Setting::Loss), Grip::Drops, link(1, 2), period(0, 1_000));
        let stretches = [setting, of_fault(0, Grip::Drops, 10), of_fault(1, Grip::Blocks, 20)];
        assert_eq!(choice(&stretches, &[], &[ways(&[&[0, 1, 2]])]), set(&[2]));
        assert_eq!(choice(&stretches, &[], &[ways(&[&[0, 1]])]), set(&[1]));
    }

    #[test]
    fn a_share_is_the_part_of_the_samples_in_which_its_source_stands() {
        let cuts = [0, 1].map(|number| of_fault(number, Grip::Blocks, 0));
        let run = FinishedRun::new(3, &cuts);
        let history = run.history();
        let inquiry = Inquiry::new(&history);
        let both = cuts.iter().map(|cut| inquiry.admit_stretch(cut)).collect();

        let samples = [ways(&[&[0], &[1]]), ways(&[&[1]]), ways(&[&[1]]), Ways::clear()];
        let shares = inquiry.shares(both, &[ways(&[&[0]])], &samples, period(0, 400));
        let found: Vec<_> = shares.iter().map(|share| (share.time, share.is_trigger)).collect();
        assert_eq!(found, [(Duration::from_millis(300), false), (Duration::from_millis(100), true)]);
    }
}

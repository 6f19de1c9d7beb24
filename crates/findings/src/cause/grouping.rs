//! Decides which failures have the same cause.

use super::symptom::Symptom;
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_fuzzer::Conditions;
use squall_judges::Assessment;
use squall_runner::Failure;
use std::cmp::Reverse;

/// What is known about a failure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Clue {
    /// How it showed.
    pub symptom: Symptom,
    /// The conditions with which it has happened. It needs no others.
    pub has: Conditions,
    /// Those of them that a short shrink has shown to be needed.
    pub needs: Conditions,
}

impl Clue {
    /// What a failed run shows by itself.
    pub fn of(plan: &Plan, assessment: &Assessment, failure: &Failure) -> Self {
        let has = Conditions::of_run(plan, assessment, failure.at);
        Self { symptom: Symptom::of(&failure.signature, assessment), has, needs: Conditions::default() }
    }

    /// Whether nothing tells two failures apart: their symptom is the same, and each had what the other
    /// needs.
    ///
    /// One that needs all features that the other needs, and more, is the same too. It is only another way to
    /// the same bug, as a transfer is one way to outlive a lease. So is one that had all that the other had.
    fn is_like(&self, other: &Self) -> bool {
        let is_possible = self.needs.are_among(&other.has) && other.needs.are_among(&self.has);
        let had_all = self.has.are_among(&other.has) || other.has.are_among(&self.has);
        self.symptom == other.symptom && (is_possible || had_all || self.has_nested_needs(other))
    }

    /// Whether both need some features, and one needs all that the other does.
    fn has_nested_needs(&self, other: &Self) -> bool {
        let (needs, others) = (self.needs.distinctive(), other.needs.distinctive());
        let shared = needs.shared_with(&others);
        !shared.is_empty() && (shared == needs || shared == others)
    }

    /// The same with the needs that its symptom implies.
    fn completed(&self) -> Self {
        let plain = self.symptom.plain_needs().shared_with(&self.has);
        Self { needs: self.needs.joined_with(&plain), ..self.clone() }
    }

    /// Adds what another failure of the same cause shows.
    fn absorb(&mut self, other: &Self) {
        self.has = self.has.shared_with(&other.has);
        self.needs = self.needs.joined_with(&other.needs).shared_with(&self.has);
    }

    /// Whether a failure with an `other` symptom is likely to come from the same bug. It has to need the same
    /// features. If its symptom is vague, it is enough that their needs are nested, or that each had what the
    /// other needs.
    fn explains(&self, other: &Self) -> bool {
        let (needs, others) = (self.needs.distinctive(), other.needs.distinctive());
        let is_possible = needs.are_among(&other.has) && other.needs.are_among(&self.has);
        let is_close =
            needs == others || other.symptom.is_vague() && (is_possible || self.has_nested_needs(other));
        let is_out_of_reach = self.needs.concern_reads() && other.symptom.is_harm_by_writes();
        self.symptom.is_akin_to(&other.symptom) && !needs.is_empty() && is_close && !is_out_of_reach
    }
}

/// The failures that come from one bug, as far as can be told.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Group {
    /// What they have in common, for each of their symptoms.
    pub(super) ways: Vec<Clue>,
    /// Their places among the clues.
    pub(super) members: Vec<usize>,
}

/// Groups failures by their causes. The result does not depend on their order.
pub(super) fn group(clues: &[&Clue]) -> Vec<Group> {
    let clues = Vec::from_iter(clues.iter().map(|clue| clue.completed()));

    // The failures of which most is known found the groups, and have the first claim on the others.
    let mut order: Vec<usize> = (0..clues.len()).collect();
    order.sort_shared_by_key(|place| {
        (Reverse(clues[*place].needs.len()), clues[*place].has.len(), &clues[*place])
    });

    let mut by_symptom: Vec<(Clue, Vec<usize>)> = Vec::new();
    for place in order {
        let clue = &clues[place];
        match by_symptom.iter_mut().find(|(common, _)| common.is_like(clue)) {
            Some((common, members)) => {
                common.absorb(clue);
                members.push(place);
            }
            None => by_symptom.push((clue.clone(), vec![place])),
        }
    }

    // A wrong step explains harm, and not the other way round.
    by_symptom
        .sort_shared_by_key(|(common, _)| (common.needs.distinctive().is_empty(), common.symptom.is_vague()));

    let mut groups: Vec<Group> = Vec::new();
    for (mut common, members) in by_symptom {
        match groups.iter_mut().find(|group| group.ways[0].explains(&common)) {
            Some(group) => {
                let inherited = group.ways[0].needs.distinctive().shared_with(&common.has);
                common.needs = common.needs.joined_with(&inherited);
                group.ways.push(common);
                group.members.extend(members);
            }
            None => groups.push(Group { ways: vec![common], members }),
        }
    }
    groups
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// A clue from a text such as `Step: needed! there`, `harm: there` or `panic why: there`.
    pub(in crate::cause) fn clue(text: &str) -> Clue {
        let (symptom, conditions) = text.split_once(':').expect("a symptom");
        let symptom = match symptom.strip_prefix("panic ") {
            Some(message) => Symptom::Panic(message.into()),
            None if symptom.starts_with(char::is_lowercase) => Symptom::Harm(symptom.into()),
            None => Symptom::Step(symptom.into()),
        };
        let words = conditions.split_whitespace();
        let needs = words.clone().filter_map(|word| word.strip_suffix('!')).collect();
        Clue { symptom, has: words.map(|word| word.trim_end_matches('!')).collect(), needs }
    }

    /// The groups of these failures, each with its members in order. Any order has to give the same.
    fn groups(texts: &[&str]) -> Vec<Vec<usize>> {
        let clues: Vec<Clue> = texts.iter().map(|text| clue(text)).collect();
        let rotated = |by: usize| {
            let place = |turn: usize| (turn + by) % clues.len();
            let found = group(&Vec::from_iter((0..clues.len()).map(|turn| &clues[place(turn)])));
            let members = |group: Group| Vec::from_iter(group.members.into_iter().map(place));
            let mut found: Vec<Vec<usize>> = found.into_iter().map(members).collect();
            found.iter_mut().for_each(|members| members.sort_unstable());
            found.sort_unstable();
            found
        };
        assert!((1..clues.len()).all(|by| rotated(by) == rotated(0)));
        rotated(0)
    }

    #[test]
    fn a_frequent_bug_does_not_hide_a_rare_one_with_the_same_symptom() {
        let failures = ["Stale: leases!", "Stale: leases snapshots", "Stale: lone restarts snapshots"];
        assert_eq!(groups(&failures), [vec![0, 1], vec![2]]);
    }

    #[test]
    fn conditions_that_were_not_shown_to_be_needed_tell_nothing_apart() {
        assert_eq!(groups(&["Vote: restarts snapshots", "Vote: restarts transfers"]), [vec![0, 1]]);
        assert_eq!(groups(&["Vote: restarts snapshots!", "Vote: restarts transfers!"]), [vec![0], vec![1]]);
    }

    #[test]
    fn a_further_need_is_only_another_way_to_the_same_bug() {
        assert_eq!(groups(&["Stale: leases! one", "Stale: leases! transfers! other"]), [vec![0, 1]]);
    }

    #[test]
    fn harm_goes_with_a_bug_that_could_have_done_it() {
        assert_eq!(groups(&["Vote: eager!", "lost: eager snapshots"]), [vec![0, 1]]);
        assert_eq!(groups(&["LeaseOutlived: leases", "linearizability: leases! transfers!"]), [vec![0, 1]]);
        assert_eq!(groups(&["Vote: lone! learners!", "lost: lone!"]), [vec![0, 1]]);
        assert_eq!(groups(&["Stale: leases!", "linearizability: leases"]), [vec![0, 1]]);
        for other in ["lost: snapshots", "lost: eager snapshots!", "Log: eager"] {
            assert_eq!(groups(&["Vote: eager!", other]).len(), 2, "{other}");
        }
        assert_eq!(groups(&["Stale: leases!", "lost: leases"]).len(), 2);
    }

    #[test]
    fn two_symptoms_are_one_bug_if_they_need_the_same_features() {
        assert_eq!(
            groups(&["Vote: eager!", "Log: eager! restarts!", "Log: eager restarts"]),
            [vec![0, 1, 2]]
        );
        assert_eq!(groups(&["Vote: restarts!", "Log: restarts!"]), [vec![0], vec![1]]);
        assert_eq!(groups(&["panic one: eager!", "panic two: eager!"]), [vec![0], vec![1]]);
    }
}

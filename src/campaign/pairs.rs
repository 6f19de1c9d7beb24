//! Which features have met in one run. Bugs survive a hunt where two features never do.

use squall_core::collections::SortedSet;
use squall_judges::report::{Feature, Point};
use std::collections::BTreeSet;

/// The pairs of a feature with another feature or a kind of fault that took effect in one run.
#[derive(Clone, Debug, Default)]
pub(super) struct Pairs(SortedSet<(Point, Point)>);

impl Pairs {
    /// Adds the pairs of a run that reached these points.
    pub(super) fn add(&mut self, reached: &BTreeSet<Point>) {
        for (feature, partners) in partners(reached) {
            for partner in partners {
                self.0.insert((feature.point(), partner));
            }
        }
    }

    /// Number of pairs that have met.
    pub(super) fn count(&self) -> u64 {
        self.0.len() as u64
    }

    /// Of the features and faults that were `reached` in any run, each feature with those that it never met.
    pub(super) fn missing(&self, reached: &BTreeSet<Point>) -> Vec<(&'static str, Vec<String>)> {
        let mut missing = Vec::new();
        for (feature, mut partners) in partners(reached) {
            partners.retain(|partner| !self.0.contains(&(feature.point(), *partner)));
            if !partners.is_empty() {
                missing.push((feature.name, partners.into_iter().map(name).collect()));
            }
        }
        missing
    }
}

/// Each feature among these points, with the later features and all faults among them.
fn partners(points: &BTreeSet<Point>) -> Vec<(&'static Feature, Vec<Point>)> {
    let features: Vec<&Feature> =
        Feature::ALL.iter().filter(|feature| points.contains(&feature.point())).collect();
    let faults: Vec<Point> =
        points.iter().copied().filter(|point| matches!(point, Point::Fault(_))).collect();

    let mut all = Vec::new();
    for (place, feature) in features.iter().enumerate() {
        let later = features[place + 1..].iter().map(|other| other.point());
        all.push((*feature, later.chain(faults.iter().copied()).collect()));
    }
    all
}

fn name(point: Point) -> String {
    let feature = Feature::ALL.iter().find(|feature| feature.point() == point);
    feature.map_or_else(|| point.to_string(), |feature| feature.name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::plan::Event;
    use squall_core::trace::ActionKind;

    #[test]
    fn features_of_different_runs_have_not_met() {
        let [pre_vote, lease] = [Event::PreCandidacy, Event::LeaseRead].map(Point::Event);
        let crash = Point::Fault(ActionKind::Crash);
        let all = BTreeSet::from([pre_vote, lease, crash]);

        let mut pairs = Pairs::default();
        pairs.add(&BTreeSet::from([pre_vote, crash]));
        pairs.add(&BTreeSet::from([lease]));
        let wanted = [("pre-vote", vec!["reads by lease".into()]), ("reads by lease", vec!["Crash".into()])];
        assert_eq!((pairs.count(), pairs.missing(&all)), (1, wanted.to_vec()));

        pairs.add(&all);
        assert_eq!((pairs.count(), pairs.missing(&all)), (3, Vec::new()));
    }
}

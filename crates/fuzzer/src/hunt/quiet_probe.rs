//! Runs a probe (`liveness_bounds/probes`) until what it expects has happened.

use squall_core::ids::{Address, Index, NodeId};
use squall_core::plan::{Expectation, Plan};
use squall_core::replica::Software;
use squall_core::time::Time;
use squall_core::trace::{Act, Body, Hindrance, Note, Observer, Record, Stimulus};
use squall_judges::{Assessment, Judges};
use squall_runner::{Beginning, Failure, Run};

/// The report of a probe, if it fails.
pub(crate) fn failure(probe: &Plan) -> Option<Assessment> {
    let mut watched = Watched::new(probe)?;
    let ended = Run::new(probe).watch(&mut watched);
    if watched.is_done() {
        return None;
    }
    let assessment = Run::new(probe).one_of_many().seen_by(watched.judges, ended).assess();
    Failure::of(&assessment).map(|_| assessment)
}

/// Of probes that differ only in the quorum that goes on, those that may fail. All go on from one beginning.
pub(crate) fn doubtful_quorums<'p>(probes: &'p [Plan]) -> Option<Vec<Plan>> {
    let first = probes.first()?;
    let watched = Watched::new(first)?;
    // The other nodes crash at the last instant before the run settles.
    let beginning = Beginning::new(first, Time::from_nanos(watched.settles.nanos() - 1), watched);
    let may_fail = |probe: &&'p Plan| {
        let (watched, _) = beginning.go_on(|mut world| {
            world.go_on_as(probe);
            world.run_until(Time::ZERO + probe.duration)
        });
        !watched.is_done()
    };
    Some(probes.iter().filter(may_fail).cloned().collect())
}

#[derive(Clone)]
struct Watched {
    judges: Judges,
    settles: Time,
    /// The highest entry that was committed when the run settled.
    goal: Index,
    expected: Expectation,
    /// The entry that a leader has accepted first since the run settled.
    accepted: Option<Index>,
    is_met: bool,
}

impl Watched {
    fn new(probe: &Plan) -> Option<Self> {
        Some(Self {
            judges: Judges::new(probe).without_causes(),
            settles: probe.settle?.from,
            goal: Index::ZERO,
            expected: *probe.expectations.first()?,
            accepted: None,
            is_met: false,
        })
    }

    fn has_goal(&self, node: NodeId) -> bool {
        self.judges.view().applied(node) >= self.goal
    }
}

impl Observer for Watched {
    fn begins(&mut self, software: &dyn Software) {
        self.judges.begins(software);
    }

    fn observe(&mut self, record: &Record) {
        self.judges.observe(record);
        let view = self.judges.view();
        if record.time <= self.settles {
            self.goal = view.committed;
        } else if let Body::Accepted { index, .. } = record.body {
            self.accepted.get_or_insert(index);
        }

        self.is_met = match (self.expected, record.body) {
            (Expectation::NoLaggards { .. }, _) => {
                record.time > self.settles && view.latest_members.all().iter().all(|node| self.has_goal(node))
            }
            (Expectation::Progress { .. }, Body::Acknowledged { index, .. }) => {
                self.is_met || self.accepted.is_some_and(|first| first <= index)
            }
            _ => self.is_met,
        };
    }

    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        self.judges.payload(software, kind, payload);
    }

    fn acted(&mut self, act: Act, from: Address, to: Address) {
        self.judges.acted(act, from, to);
    }

    fn hindered(&mut self, hindrance: &Hindrance) {
        self.judges.hindered(hindrance);
    }

    fn stimulated(&mut self, time: Time, at: Address, stimulus: &Stimulus<'_>) {
        self.judges.stimulated(time, at, stimulus);
    }

    fn noted(&mut self, note: &Note<'_>) {
        self.judges.noted(note);
    }

    fn is_done(&self) -> bool {
        self.is_met && !self.judges.accuse()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::draw::plan::draw;
    use crate::hunt::scout::Scout;
    use crate::liveness_bounds::owed_recovery::Tested;
    use crate::seeds::some_of;
    use crate::timers::Timers;
    use squall_language::scenario::read_profile;

    fn plans(profile: &'static str) -> impl Iterator<Item = Plan> {
        let file = squall_scenarios::SHIPPED.get_file(format!("{profile}.ron")).expect("a file");
        let (profile, _) = read_profile(file.contents_utf8().expect("text")).expect("a profile");
        some_of(0..30)
            .map(move |seed| Plan { events: std::num::NonZeroU64::new(20_000), ..draw(&profile, seed) })
    }

    fn records(plan: &Plan) -> Vec<Record> {
        let mut records = Vec::new();
        Run::new(plan).watch(&mut records).expect("no panic");
        records
    }

    #[test]
    fn a_copy_goes_on_exactly_as_the_original() {
        for plan in ["profiles/default", "profiles/cruel", "profiles/flurries"].into_iter().flat_map(plans) {
            let whole = records(&plan);
            let beginning = Beginning::new(&plan, whole[whole.len() / 2].time, Vec::new());
            // What one copy does leaves the next one as it was.
            let (other, _) = beginning.go_on(|mut world| {
                world.branch(1);
                world.run()
            });
            let (same, _) = beginning.go_on(|world| world.run());
            assert!(beginning.is_copied(), "{}: it is copied", plan.seed);
            assert!(same == whole && other != whole, "{}, seed {}", plan.name, plan.seed);
        }
    }

    #[test]
    fn probes_of_quorums_go_on_from_one_beginning_as_by_their_own_plans() {
        let mut settled = 0;
        for plan in plans("profiles/quick") {
            let mut scout = Scout::new(&plan, Judges::new(&plan), None).until_the_end();
            Run::new(&plan).watch(&mut scout).expect("no panic");
            let tested = Tested { timers: Timers::Drawn, bound: None };
            let (quorums, _) = scout.probes.of_disarray(&plan, tested, 0).unwrap_or_default();
            let [first, .., last] = quorums.as_slice() else { continue };
            let settles = first.settle.expect("a probe settles").from;
            let beginning = Beginning::new(first, Time::from_nanos(settles.nanos() - 1), Vec::new());
            let (copied, _) = beginning.go_on(|mut world| {
                world.go_on_as(last);
                world.run()
            });
            assert!(copied == records(last), "seed {}", plan.seed);
            settled += u64::from(copied.iter().any(|record| matches!(record.body, Body::SettledFor { .. })));
        }
        assert!(settled >= some_of(0..30).end / 3, "{settled}");
    }
}

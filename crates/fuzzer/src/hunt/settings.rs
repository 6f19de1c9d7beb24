//! The settings of a hunt, what follows from them for each plan, and what a hunt says about itself.

use super::timeout_probe;
use crate::claims;
use crate::common_values::is_slow;
use crate::draw::plan::{SAMPLE, draw, with_transport};
use crate::learn::learner::{SERIES, Strategy};
use crate::liveness_bounds::event_limit::event_limit;
use crate::liveness_bounds::owed_recovery::{Exemption, Recovery, Tested, USUAL_BOUND};
use crate::timers::{Timers, usual_timeout};
use squall_core::plan::{Implementation, Plan, Profile};
use squall_core::rng::{Rate, Stream};
use squall_core::time::Duration;
use squall_core::trace::ActionKind;
use squall_judges::Point;
use squall_judges::format::short;
use squall_report::Feature;
use std::collections::BTreeSet;
use std::num::NonZeroU64;

/// One seed out of this many also tests a duty.
const DUTY_EVERY: u64 = 2;

/// The same for the guided runs of slow software. A duty costs as much as several of those.
const RARE_DUTY_EVERY: u64 = 8;

/// The settings of random runs.
#[derive(Clone, Copy)]
pub struct Hunt<'a> {
    /// What may happen.
    pub profile: &'a Profile,
    /// How plans are chosen.
    pub strategy: Strategy,
    /// Maximum number of events in a run. By default it follows from the timers and the load of each run.
    pub events: Option<NonZeroU64>,
    /// Whether coverage is recorded.
    pub has_coverage: bool,
    /// The time within which a leader is owed once the faults are over. By default it follows from the
    /// timers.
    pub recover_within: Option<Duration>,
    /// Number of consecutive seeds whose runs learn from each other; [`SERIES`] by default. Longer series
    /// reach rarer situations.
    pub series: NonZeroU64,
}

impl<'a> Hunt<'a> {
    /// A hunt in the profile's implementation, without limits and coverage.
    pub const fn new(profile: &'a Profile, strategy: Strategy) -> Self {
        let series = NonZeroU64::new(SERIES).expect("a series has seeds");
        Self {
            profile,
            strategy,
            events: None,
            has_coverage: false,
            recover_within: profile.recover_within,
            series,
        }
    }

    /// A note on software that does not use the drawn timers: what was measured, and what follows from it.
    pub fn note_on_timers(&self) -> Option<String> {
        let Tested { timers, bound } = self.tested();
        let measured = match timers {
            Timers::Drawn | Timers::Twofold => return None,
            Timers::Unknown => {
                "the software's election timeouts are unknown, since a node without links does not campaign after a wait".into()
            }
            Timers::Own(_) => {
                let usual = usual_timeout(self.profile);
                let (least, most) = timers.timeouts((usual, usual.saturating_mul(2)));
                let longer = match timers.slowness(self.profile) {
                    1 => String::new(),
                    slowness => format!(", so runs and faults last {slowness} times as long"),
                };
                format!(
                    "the software has its own election timeouts, about {} to {}{longer}",
                    short(least),
                    short(most)
                )
            }
        };
        let bound = bound.map_or(format!("{USUAL_BOUND} or more"), |bound| bound.to_string());
        Some(format!("{measured}. After the faults it has {bound} to elect a leader"))
    }

    /// A warning for a hunt from this seed on in which no run owed a leader, or none progress: why, and what
    /// to do. `leaders` and `progress` are the numbers of runs that did.
    pub fn unjudged(&self, seed: u64, leaders: u64, progress: u64) -> Option<String> {
        if progress > 0 {
            return None;
        }
        let what = if leaders == 0 { "liveness" } else { "progress" };
        let exemption = Recovery::begin(&mut self.draw_blindly(seed), self.tested()).exemption;
        let (why, help) = exemption.map_or(("no run required it", "run more seeds"), Exemption::explanation);
        let place = if exemption.is_some() { "run more seeds, or in the profile " } else { "" };
        Some(format!("{what} not judged: {why}\nhelp: {place}{help}"))
    }

    /// The names of the features and kinds of fault that the profile draws, but that took no effect in runs
    /// with these points.
    pub fn untested(&self, reached: &BTreeSet<Point>) -> Vec<&'static str> {
        let plans: Vec<Plan> = (0..SAMPLE).map(|seed| draw(self.profile, seed)).collect();
        let mut names = Vec::new();

        for feature in Feature::ALL.iter().filter(|feature| !reached.contains(&feature.point())) {
            if plans.iter().any(|plan| feature.is_in(plan)) {
                names.push(feature.name);
            }
        }

        // A fault may wait for an event that never comes, or meet nothing to act on.
        for kind in ActionKind::ALL.iter().filter(|kind| !reached.contains(&Point::Fault(**kind))) {
            if plans.iter().flat_map(Plan::actions).any(|action| action.kind() == *kind) {
                names.push(kind.name());
            }
        }
        names
    }

    /// Whether the run of a seed builds on earlier ones.
    pub fn is_guided(&self, seed: u64) -> bool {
        match self.strategy {
            Strategy::Mixed => self.profile.guided.hits(Stream::new(seed, "guided", 0, 0).word()),
            Strategy::Blind => false,
            Strategy::Learning => true,
        }
    }

    /// Whether the runs of any seeds do, so that threads and shards have to mind the series.
    pub fn has_guided_runs(&self) -> bool {
        self.strategy == Strategy::Learning
            || self.strategy == Strategy::Mixed && self.profile.guided != Rate::ZERO
    }

    /// Whether a seed gets a second run, which tests a duty.
    pub fn has_duty(implementation: Implementation, seed: u64, is_guided: bool) -> bool {
        seed % if is_guided && is_slow(implementation) { RARE_DUTY_EVERY } else { DUTY_EVERY } == 1
    }

    /// What is known about the software.
    pub(super) fn tested(&self) -> Tested {
        Tested { timers: timeout_probe::timers_of(self.profile.implementation), bound: self.recover_within }
    }

    /// The plan that a seed draws for this software, without regard to other runs.
    pub(super) fn draw_blindly(&self, seed: u64) -> Plan {
        let plan = draw(&self.tested().timers.stretched(self.profile), seed);
        with_transport(plan, self.profile.network.transport)
    }

    /// The plan with the rules for single steps, and the most events that it may take.
    pub(super) fn prepared(&self, mut plan: Plan) -> Plan {
        plan.strict = claims::strictness(&plan, self.tested());
        plan.events = self.events.or_else(|| event_limit(&plan));
        plan
    }
}

//! Names a limit that holds with other seeds too, if the goal leaves no room for bad luck.

use crate::fuzz::failure_modes::notes::ROOM_FOR_LUCK;
use crate::fuzz::failure_modes::text::time;
use squall_core::plan::Expectation;
use squall_core::time::Duration;
use squall_failure_modes::{ClusterUnderTest, Family, Row, ServiceGrade};

/// A limit on downtime leaves room for this many.
const SPLIT_VOTES: u64 = 2;

/// Other seeds may well miss a limit that is less than this many times the worst run of a table.
const LEAST_ROOM: f64 = 1.5;

/// A looser limit for one expectation.
#[derive(serde::Serialize)]
pub(super) struct StableLimit {
    /// The name of the expectation, and its new field, such as `at_most: "5s"`.
    expectation: &'static str,
    limit: String,
    /// The longest outage or the greatest loss that it has to allow.
    pub(super) worst_ns: u64,
    /// Whether it is all that the table needs to pass.
    is_enough: bool,
}

impl StableLimit {
    /// None if the goal has room, or if no limit would help.
    pub(super) fn new(under_test: &ClusterUnderTest, rows: &[Row]) -> Option<Self> {
        let worst =
            |figure: fn(&Row) -> u64| rows.iter().filter(|row| depends_on_limit(row)).map(figure).max();
        let limits = [
            Self::of_downtime(under_test, worst(|row| row.of_all_clients.worst_outage_ns)?),
            Self::of_availability(under_test, worst(|row| row.impact.worst_loss_ns)?),
        ];
        limits
            .into_iter()
            .flatten()
            .filter_map(|limit| limit.checked_against(rows))
            .max_by_key(|limit| limit.is_enough)
    }

    fn of_downtime(under_test: &ClusterUnderTest, worst_ns: u64) -> Option<Self> {
        is_tight(worst_ns, allowed_downtime(under_test)?.nanos()).then(|| {
            // A few runs may have had no split vote, and each one costs up to an election timeout.
            let split_votes = under_test.plan.cluster.raft.election_timeout.1.saturating_mul(SPLIT_VOTES);
            let roomy = (worst_ns as f64 * ROOM_FOR_LUCK).max(worst_ns as f64 + split_votes.nanos() as f64);
            let time = Duration::from_nanos(rounded_up(roomy) as u64);
            Self {
                expectation: "Downtime",
                limit: format!("at_most: \"{time}\""),
                worst_ns,
                is_enough: false,
            }
        })
    }

    fn of_availability(under_test: &ClusterUnderTest, worst_ns: u64) -> Option<Self> {
        let budget = under_test
            .goal
            .error_budget(under_test.schedule)
            .filter(|budget| is_tight(worst_ns, budget.per_run_ns))?;
        let share = 1.0 - rounded_up(worst_ns as f64 * LEAST_ROOM / budget.judged_ns as f64);
        let limit = format!("at_least: {}", (share * 1e9).round() / 1e9);
        (share > 0.5).then_some(Self { expectation: "Availability", limit, worst_ns, is_enough: false })
    }

    /// None if rows fail, and it helps none of them.
    fn checked_against(self, rows: &[Row]) -> Option<Self> {
        let is_covered = |row: &Row| {
            let missed = &row.failures.missed;
            depends_on_limit(row)
                && !missed.is_empty()
                && missed.iter().all(|missed| missed.demand.is_goal_of(self.expectation))
        };
        let mut failing = rows.iter().filter(|row| row.fails_the_table());
        let is_enough = failing.clone().all(is_covered);
        (is_enough || failing.any(is_covered)).then_some(Self { is_enough, ..self })
    }

    pub(super) fn words(&self) -> String {
        let rows =
            if self.is_enough { "" } else { " in the failure modes that recover while their fault lasts" };
        format!(
            "Squall found no setting that meets this goal with a margin: one run lost {} of service. `{}` with `{}` would hold{rows}.",
            time(self.worst_ns),
            self.expectation,
            self.limit
        )
    }
}

/// An overload is judged only after its outage, and no limit covers one that lasts as long as its fault.
fn depends_on_limit(row: &Row) -> bool {
    let is_close = if row.is_weak() {
        row.fails_the_table() && row.impact.course < ServiceGrade::Down
    } else {
        row.near_limit
    };
    is_close
        && !row.is_as_written()
        && row.id.description().family != Family::Overload
        && !row.id.rules_out_service()
}

fn is_tight(worst: u64, allowed: u64) -> bool {
    worst as f64 * LEAST_ROOM > allowed as f64
}

fn allowed_downtime(under_test: &ClusterUnderTest) -> Option<Duration> {
    let limit = |expectation: &Expectation| match expectation {
        Expectation::Downtime { at_most, .. } => *at_most,
        _ => None,
    };
    let without_fault = under_test.draw(0).plan;
    without_fault.expectations.iter().filter_map(limit).min()
}

/// A number above zero, rounded up to two digits.
fn rounded_up(number: f64) -> f64 {
    let mut unit = 1.0;
    while number / unit > 100.0 {
        unit *= 10.0;
    }
    while number / unit < 10.0 {
        unit /= 10.0;
    }
    (number / unit).ceil() * unit
}

//! Runs that broke off because an adapter reported an impossible effect, or something that it can't
//! simulate, or because they reached a limit. They say nothing about the library.

use super::panics::Panicked;
use squall_core::plan::{Arrival, Plan};
use squall_core::replica::GivenUp;
use squall_core::time::{Duration, Time};
use squall_judges::{BelowLimit, Ending, Judges, Limit};
use std::sync::OnceLock;

static REFUSE: OnceLock<fn(&str, &GivenUp) -> !> = OnceLock::new();

/// Has `refuse` called with the message of a run whose adapter is at fault, which then gets no report. The
/// first call counts.
pub fn on_impossible_effect(refuse: fn(&str, &GivenUp) -> !) {
    let _ = REFUSE.set(refuse);
}

/// The ending of a run that broke off at this time. Refuses the run if the program has asked for that.
pub(super) fn ending_of(panicked: Panicked, end: Time, plan: &Plan, judges: &Judges) -> Ending {
    let Some(given_up) = panicked.given_up else { return Ending::Panicked(panicked.message) };
    let ending = match &given_up {
        // Up to a limit the run was sound, so it keeps its report.
        GivenUp::AtLimit(node, what) => {
            let (what, way_out) = (format!("{node} {what}"), below_limit(plan, end));
            return Ending::AtLimit(Limit { at: end, what, way_out });
        }
        GivenUp::ImpossibleEffect(..) => {
            Ending::Panicked(format!("at {end} the adapter reported {given_up}"))
        }
        GivenUp::Unsupported(..) => Ending::Unsupported(panicked.message),
    };

    // A library that has broken a rule may do anything afterwards. The rule is the finding then.
    if let Some(refuse) = REFUSE.get().filter(|_| judges.first_violation().is_none()) {
        let message = ending.failure().unwrap_or_default();
        refuse(&format!("{}, seed {}: {message}", plan.name, plan.seed), &given_up);
    }
    ending
}

/// How a plan stays below the limit that it has reached at this time.
fn below_limit(plan: &Plan, reached: Time) -> BelowLimit {
    let reached = reached.since(Time::ZERO);

    // Work grows with the rate and with the log, so the whole run gets half of the commands until then.
    // A random run may have no file in which a rate could be set.
    if let Some(clients) = plan.clients.as_ref().filter(|_| plan.found.is_none())
        && let Arrival::OpenLoop { mean } = clients.arrival
    {
        let commands = f64::from(clients.count) * reached.as_secs_f64() / mean.as_secs_f64();
        let rate = (commands / 2.0 / plan.duration.as_secs_f64()) as u64;
        if let Some(digits) = rate.checked_ilog10() {
            return BelowLimit::Rate(rate - rate % 10_u64.pow(digits));
        }
    }
    BelowLimit::Until(Duration::from_millis(reached.nanos().saturating_sub(1) / 1_000_000))
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_judges::{Outcome, RunVerdict};
    use squall_report::Report;

    fn stopped_after(seconds: u64, clients: &str) -> Report {
        let text = format!(
            r#"(format: 1, name: "s", duration: "20s", cluster: (voters: 3), {clients}
                expect: [LeaderChanges(at_least: 1)])"#
        );
        let (plan, _) = squall_language::scenario::read(&text).expect("a scenario");
        let judges = Judges::new(&plan);
        let given_up = GivenUp::AtLimit(squall_core::ids::NodeId(1), "works too much".into());
        let panicked = Panicked { message: given_up.to_string(), given_up: Some(given_up) };
        let end = Time::ZERO + Duration::from_secs(seconds);
        let ending = ending_of(panicked, end, &plan, &judges);
        Report::new(&plan, &judges, &Outcome { end, ending, ..Outcome::default() })
    }

    #[test]
    fn a_stop_at_a_limit_accuses_nobody_and_names_options_that_fit() {
        let loaded = stopped_after(15, "clients: (count: 4, arrival: OpenLoop(rate: 200)),");
        assert_eq!(loaded.verdict, RunVerdict::Undecided);
        assert_eq!(loaded.reason().as_deref(), Some("stopped at a limit at 15.000s: n1 works too much"));
        assert!(loaded.ending.message().is_some_and(|stop| stop.ends_with("\n--set rate=70")));

        assert!(stopped_after(2, "").ending.message().is_some_and(|stop| stop.ends_with("\n--until 1.999s")));
    }
}

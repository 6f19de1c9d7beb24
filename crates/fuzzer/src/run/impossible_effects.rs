//! Runs that broke off because an adapter reported an impossible effect, or something that it can't
//! simulate, or because they reached a limit. They say nothing about the library.

use squall_core::plan::{Arrival, Plan};
use squall_core::replica::EffectCheck;
use squall_core::time::{Duration, Time};
use squall_judges::report::format::moment;
use squall_judges::report::{Judges, Outcome};
use std::sync::OnceLock;

static REFUSE: OnceLock<fn(&str) -> !> = OnceLock::new();

/// Has `refuse` called with the message of such a run, which then gets no report. The first call counts.
pub fn on_impossible_effect(refuse: fn(&str) -> !) {
    let _ = REFUSE.set(refuse);
}

/// Adds the time to the message of such a run, and refuses the run if the program has asked for that.
pub(super) fn settle(mut outcome: Outcome, plan: &Plan, judges: &Judges) -> Outcome {
    let Some(message) = outcome.panicked.as_mut() else { return outcome };

    // Up to a limit the run was sound, so it keeps its report.
    if let Some(what) = message.strip_prefix(Outcome::AT_LIMIT) {
        let (time, options) = (moment(outcome.end), fitting_options(plan, outcome.end));
        *message = format!("{} at {time}{what}\n{options}", Outcome::AT_LIMIT);
        return outcome;
    }

    if message.starts_with(EffectCheck::IMPOSSIBLE) {
        *message = format!("at {} the adapter reported {message}", outcome.end);
    } else if !message.starts_with(EffectCheck::UNSUPPORTED) {
        return outcome;
    }

    // A library that has broken a rule may do anything afterwards. The rule is the finding then.
    if let Some(refuse) = REFUSE.get().filter(|_| judges.first_violation().is_none()) {
        refuse(&format!("{}, seed {}: {message}", plan.name, plan.seed));
    }
    outcome
}

/// Whether a run with this message has ended for Squall's reasons, and so shows nothing after that.
pub(crate) fn is_given_up(message: &str) -> bool {
    let beginnings = [Outcome::AT_LIMIT, EffectCheck::UNSUPPORTED, EffectCheck::IMPOSSIBLE];
    beginnings.iter().any(|beginning| message.starts_with(beginning))
}

/// The options of `squall run` with which a plan stays below the limit that it has reached at this time.
fn fitting_options(plan: &Plan, reached: Time) -> String {
    let reached = reached.since(Time::ZERO);

    // Work grows with the rate and with the log, so the whole run gets half of the commands until then.
    // A random run may have no file in which a rate could be set.
    if let Some(clients) = plan.clients.as_ref().filter(|_| plan.found.is_none())
        && let Arrival::OpenLoop { mean } = clients.arrival
    {
        let commands = f64::from(clients.count) * reached.as_secs_f64() / mean.as_secs_f64();
        let rate = (commands / 2.0 / plan.duration.as_secs_f64()) as u64;
        if let Some(digits) = rate.checked_ilog10() {
            return format!("--set rate={}", rate - rate % 10_u64.pow(digits));
        }
    }
    format!("--until {}", Duration::from_millis(reached.nanos().saturating_sub(1) / 1_000_000))
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_judges::report::{Report, RunVerdict};

    fn stopped_after(seconds: u64, clients: &str) -> Report {
        let text = format!(
            r#"(format: 1, name: "s", duration: "20s", cluster: (voters: 3), {clients}
                expect: [LeaderChanges(at_least: 1)])"#
        );
        let (plan, _) = squall_language::scenario::read(&text).expect("a scenario");
        let judges = Judges::new(&plan);
        let outcome = Outcome {
            end: Time::ZERO + Duration::from_secs(seconds),
            panicked: Some(format!("{}: n1 works too much", Outcome::AT_LIMIT)),
            ..Outcome::default()
        };
        Report::new(&plan, &judges, &settle(outcome, &plan, &judges))
    }

    #[test]
    fn a_stop_at_a_limit_accuses_nobody_and_names_options_that_fit() {
        let loaded = stopped_after(15, "clients: (count: 4, arrival: OpenLoop(rate: 200)),");
        assert_eq!(loaded.verdict, RunVerdict::Undecided);
        assert_eq!(loaded.reason().as_deref(), Some("stopped at a limit at 15.000s: n1 works too much"));
        assert!(loaded.stop_at_limit().is_some_and(|stop| stop.ends_with("\n--set rate=70")));

        assert!(stopped_after(2, "").stop_at_limit().is_some_and(|stop| stop.ends_with("\n--until 1.999s")));
    }
}

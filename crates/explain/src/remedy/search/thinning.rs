//! Thins out the load of the runs that try remedies against long outages.
//!
//! During an outage each open operation is retried again and again, and that takes most of a run's time. A
//! fraction of the operations usually shows the same downtime, and the same share of failures.
//!
//! But the load may be what causes an outage, or what defeats a remedy. No list of settings can rule that
//! out, so **a thin run counts only if it [agrees](agree) with a run under the full load**.

use super::goal::Goal;
use super::race::{Entrant, State};
use squall_core::plan::{Arrival, Plan};
use squall_core::statistics::mean;
use squall_core::time::Duration;
use squall_experiment::{Trial, Trials, Yardstick};
use squall_report::Report;

/// Each client still begins this many operations in a wait of mean length. A client notices a change only
/// with its next operation, so figures are off by about one part in this many.
const OPERATIONS_PER_WAIT: u64 = 25;

/// A downtime in which each client begins fewer operations than this is too short to be measured.
const FEWEST_OPERATIONS_PER_DOWNTIME: u64 = 10;

/// All clients together still begin this many operations in a minimum election timeout. So short stalls
/// show, and a member that was away comes back with a log that is behind.
const OPERATIONS_PER_TIMEOUT: u64 = 10;

/// A smaller divisor would not make up for the runs that check it.
const LEAST_DIVISOR: u64 = 3;

/// Two figures agree if they differ by at most one part in this many.
const TOLERATED_PART: u64 = 10;

/// A load with fewer operations than a scenario has.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Thinning {
    /// The rate of operations is divided by this.
    pub(crate) divisor: u64,
    /// The mean time between two operations of one client, at the divided rate.
    pause: Duration,
}

impl Thinning {
    /// The thinnest load that still shows the trouble of this run; `None` if the run needs its full load.
    ///
    /// Say 4 clients each begin an operation every 10 ms, the mean wait for service is 5 s, and the minimum
    /// election timeout is 1 s. The waits allow a pause of 200 ms and the timeout one of 400 ms, so the
    /// divisor is 20.
    pub(crate) fn for_run(plan: &Plan, report: &Report, goal: Goal) -> Option<Self> {
        if !goal.allows_short_cuts() {
            return None;
        }

        // Clients that wait for their answers pile up no operations, so there is little to save.
        let clients = plan.clients.as_ref()?;
        let Arrival::OpenLoop { mean: pause } = clients.arrival else { return None };

        let waits: Vec<u64> = report.service.windows.iter().map(|wait| wait.length().nanos()).collect();
        let pause_for_waits = mean(&waits)? as u64 / OPERATIONS_PER_WAIT;
        let between_operations = plan.cluster.raft.election_timeout.0.nanos() / OPERATIONS_PER_TIMEOUT;
        let pause_for_timeouts = between_operations.saturating_mul(clients.count.into());

        let divisor = pause_for_waits.min(pause_for_timeouts) / pause.nanos().max(1);
        (divisor >= LEAST_DIVISOR).then(|| Self { divisor, pause: pause.saturating_mul(divisor) })
    }

    /// The plan, or a variant of it, with the thin load.
    pub(crate) fn put(self, mut plan: Plan) -> Plan {
        if let Some(clients) = &mut plan.clients
            && let Arrival::OpenLoop { mean } = &mut clients.arrival
        {
            *mean = mean.saturating_mul(self.divisor);
        }
        plan
    }

    /// Whether the thin load has enough operations to measure the downtime that is left in these runs.
    pub(crate) fn can_measure(self, trials: &Trials) -> bool {
        let downtime = Duration::from_nanos(trials.mean(Trial::unserved) as u64);
        downtime == Duration::ZERO || downtime >= self.pause.saturating_mul(FEWEST_OPERATIONS_PER_DOWNTIME)
    }
}

/// Whether the thin runs of a remedy have to be checked under the full load: either the remedy may help,
/// or it changes a setting, such as a limit, that only the full load may reach.
pub(crate) fn needs_check(entrant: &Entrant) -> bool {
    entrant.state == State::Running
        || entrant.state == State::Beaten && entrant.remedy.kind.is_other_setting()
}

/// Whether a run has the same verdict and about the same loss under the thin load as under the full one.
pub(crate) fn agree(thin: &Trial, full: &Trial) -> bool {
    let mut both = Trials(vec![thin.clone(), full.clone()]);
    Yardstick::align([&mut both]);
    let (thin, full) = (&both.0[0], &both.0[1]);

    let is_near = |thin: u64, full: u64| thin.abs_diff(full) <= full / TOLERATED_PART;
    let verdict = |trial: &Trial| (trial.verdict, trial.dodged);
    verdict(thin) == verdict(full)
        && is_near(thin.unserved(), full.unserved())
        && is_near(thin.loss(), full.loss())
}

/// Scales the messages of thin runs up to the full load, since costs name them. `full` is the first of
/// these runs under the full load.
pub(crate) fn scale_messages(thin: &mut Trials, full: &Trial) {
    let Some((first, full)) = thin.0.first().and_then(|first| first.traffic).zip(full.traffic) else {
        return;
    };
    for traffic in thin.0.iter_mut().filter_map(|trial| trial.traffic.as_mut()) {
        traffic.frames_sent = traffic.frames_sent.saturating_mul(full.frames_sent) / first.frames_sent.max(1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_agree_only_in_both_their_figures_and_their_verdicts() {
        let thin = Trial { length: 10_000, leaderless: 1_000, begun: 100, done: 90, ..Trial::default() };
        let full = Trial { leaderless: 1_050, begun: 500, done: 450, ..thin.clone() };
        assert!(agree(&thin, &full));

        for other in [
            Trial { leaderless: 1_200, ..full.clone() },
            Trial { done: 400, ..full.clone() },
            Trial { verdict: squall_judges::RunVerdict::Expectation, ..full.clone() },
            Trial { dodged: 1, ..full.clone() },
        ] {
            assert!(!agree(&thin, &other), "{other:?}");
        }
    }
}

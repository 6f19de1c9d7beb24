//! The figures of a row in plain words.

use super::Content;
use crate::fuzz::failure_modes::notes::long_time;
use crate::fuzz::failure_modes::text::time;
use maud::{Html, html};
use squall_failure_modes::{Excuse, Row, RowStatus, ServiceGrade};
use squall_judges::RunVerdict;
use squall_judges::format::{count, counted, percent};

/// The result of a row, from worst to best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Badge {
    Unsafe,
    Fails,
    Accepted,
    /// It fails with an assumed capacity.
    MayFail,
    /// The same seeds fail without its fault.
    FailsAnyway,
    Degraded,
    NoVerdict,
    Passes,
}

impl Badge {
    pub(super) fn of_row(row: &Row) -> Self {
        match row.standing {
            RowStatus::Fails if row.verdict() == RunVerdict::Safety => Self::Unsafe,
            RowStatus::Fails => Self::Fails,
            RowStatus::Excused(Excuse::Accepted) => Self::Accepted,
            RowStatus::Excused(Excuse::AssumedCapacity) => Self::MayFail,
            RowStatus::Excused(Excuse::FailsWithoutFault) => Self::FailsAnyway,
            RowStatus::Untested => Self::NoVerdict,
            RowStatus::Passes if row.is_degraded() => Self::Degraded,
            RowStatus::Passes => Self::Passes,
        }
    }

    /// Whether the cluster is known to miss its goal.
    pub(super) fn is_weakness(self) -> bool {
        self <= Self::Accepted
    }

    pub(super) fn render(self) -> Html {
        let (words, tone) = match self {
            Self::Unsafe => ("unsafe", "alarm"),
            Self::Fails => ("fails", "alarm"),
            Self::Accepted => ("accepted", "caution"),
            Self::MayFail => ("may fail", "caution"),
            Self::FailsAnyway => ("fails anyway", "caution"),
            Self::Degraded => ("degraded", "caution"),
            Self::NoVerdict => ("no verdict", "caution"),
            Self::Passes => ("passes", "fine"),
        };
        html! { span.badge.(tone) { (words) } }
    }
}

impl Content<'_> {
    /// A row's longest outage in a few words.
    fn outage(&self, row: &Row) -> String {
        let impact = &row.impact;
        let hits_only_some = impact.worst_outage_ns / 2 > row.of_all_clients.worst_outage_ns;
        match (impact.course, impact.worst_outage_ns) {
            // Such a run ends at the violation, so its outage means nothing.
            _ if row.verdict() == RunVerdict::Safety => "breaks a safety rule".into(),
            _ if row.leaves_member_behind() => "a member never catches up".into(),
            (ServiceGrade::Never, _) => "does not recover".into(),
            (ServiceGrade::Degraded | ServiceGrade::Down, 0) => "poor service, but no outage".into(),
            (_, 0) => "no outage".into(),
            (_, worst) if hits_only_some => format!("some clients unserved for up to {}", time(worst)),
            (_, worst) => format!("no {} for up to {}", self.what_is_lost(), time(worst)),
        }
    }

    /// The result of the same row with the plan; none without a plan.
    pub(super) fn with_plan(&self, row: &Row) -> Option<Html> {
        let plan = self.planned?;
        let is_gone = row.id.is_about_layout()
            && plan.under_test.weaknesses_of_layout().all(|(name, _)| name != row.id);
        Some(match plan.row(row.id) {
            // The worst of so few runs would look like a gain.
            Some(planned) if plan.unchanged.contains(&row.id) => {
                html! { (Badge::of_row(row).render()) " no change in " (counted(planned.runs, "run")) }
            }
            Some(planned) => html! { (self.result(planned)) " in " (counted(planned.runs, "run")) },
            None if is_gone => html! { (Badge::Passes.render()) " no longer a single point of failure" },
            None => html! { "not tested" },
        })
    }

    pub(super) fn result(&self, row: &Row) -> Html {
        html! { (Badge::of_row(row).render()) " " (self.outage(row)) }
    }

    pub(super) fn how_long(&self, row: &Row) -> String {
        let (impact, lost) = (&row.impact, self.what_is_lost());
        let group =
            impact.worst_group.as_ref().map_or(String::new(), |group| format!(" (client group {group})"));
        let outage = match (impact.typical_outage_ns, impact.worst_outage_ns) {
            (_, 0) => "No run has an outage after its warm-up.".into(),
            (typical, worst) if time(typical) == time(worst) => {
                format!("No {lost} for {}{group}.", time(worst))
            }
            (0, worst) => format!("Typically no outage, but at worst no {lost} for {}{group}.", time(worst)),
            (typical, worst) => {
                format!("Typically no {lost} for {}, and at worst for {}{group}.", time(typical), time(worst))
            }
        };

        let course = match impact.course {
            _ if row.is_calm() || row.verdict() > RunVerdict::Expectation => return outage,
            ServiceGrade::Unaffected => return outage,
            ServiceGrade::ByItself => "The cluster recovers by itself.",
            ServiceGrade::Degraded => "Service can stay poor until the fault ends.",
            ServiceGrade::Down => "Service can stay down until the fault ends.",
            ServiceGrade::Never if row.leaves_member_behind() => {
                "A member is still behind when the worst run ends."
            }
            ServiceGrade::Never => "Service is not back when the worst run ends.",
        };
        format!("{outage} {course}")
    }

    /// Why a row fails, or has no verdict; none if it passes.
    pub(super) fn why(&self, row: &Row) -> Option<String> {
        let of_layout = self.under_test.weaknesses_of_layout().find(|(name, _)| *name == row.id);
        match (row.verdict(), of_layout) {
            (RunVerdict::Pass, _) => None,
            (RunVerdict::Expectation, Some((_, why))) => Some(why),
            _ => Some(row.failure_with_advice(self.under_test)),
        }
    }

    const fn what_is_lost(&self) -> &'static str {
        if self.under_test.plan.clients.is_some() { "service" } else { "leader" }
    }
}

/// Why a row may pass with a longer outage than the goal allows; none if the goal applies in full.
pub(super) fn leniency(row: &Row) -> Option<&'static str> {
    if row.id.rules_out_service() {
        Some("No Raft could serve all clients, so only safety and recovery count.")
    } else {
        (!row.id.is_judged_during_fault())
            .then_some("Any cluster slows down, so the goal is relaxed meanwhile.")
    }
}

/// What the failure of a row is.
pub(super) fn sentence(row: &Row) -> &'static str {
    row.id.description().sentence
}

pub(super) fn how_often(row: &Row) -> String {
    format!("{} of {} failed", count(row.failed), counted(row.runs, "run"))
}

pub(super) fn availability(row: &Row) -> String {
    let impact = &row.impact;
    let mut text = percent(impact.served);
    text += if row.is_calm() { "." } else { " on average during a long fault." };

    // These explain why a row is degraded although its operations succeed.
    if let Some(wait) = impact.mean_wait_ns.filter(|_| impact.course == ServiceGrade::Degraded) {
        text += &format!(" Clients wait {} on average.", time(wait));
    }
    if impact.repeats_elections {
        text += " Leaders are elected again and again.";
    }

    if let Some(allowed) = impact.allowed_in_30_days_ns {
        text += &format!(" The goal allows {} of this fault in 30 days.", long_time(allowed));
    } else if let Some(allowed) = impact.allowed_in_30_days.filter(|_| !row.is_calm()) {
        text += &format!(" The goal allows {} in 30 days.", counted(allowed, "such failure"));
    }
    text
}

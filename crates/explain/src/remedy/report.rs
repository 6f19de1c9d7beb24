//! The only text for an [`Assessment`].

use super::assessment::{Assessment, Check, Gain};
use super::evidence::Effect;
use super::timers::stalls::TOLERATED;
use anstyle::Style;
use squall_experiment::metric::{CLIENT_AVAILABILITY, DOWNTIME, LEADERLESS, MEAN_LATENCY, WORST_GROUP};
use squall_experiment::{Change, Comparison, Metric, Ruling};
use squall_judges::format::counted;
use squall_render::page::{GOOD, ODD, Page};

impl Assessment {
    /// Adds it to a page. Its first line begins with `label`, such as a number.
    pub fn fill(&self, label: &str, page: &mut Page<'_>) {
        let mut text = format!("{label}With {}", self.with);
        if let Some(gain) = &self.gain {
            text += &format!(": {}", gain.words(self.meets_goal.is_some()));
        }

        // Advice for the long run may be for rare stalls, which the scenario does not have.
        let is_sturdier = self.timers.is_some_and(|[old, new]| new.needless_per_day < old.needless_per_day);
        let caveat = match self.gain.as_ref().map(|gain| gain.effect) {
            Some(Effect::Harms) if is_sturdier => {
                " It is no remedy for these faults, only for needless elections."
            }
            Some(Effect::Harms) => " Under these faults it does more harm than good.",
            Some(Effect::MayBeChance) => " Under these faults it has no clear gain.",
            _ if self.meets_goal == Some(false) => " It helps, but does not always meet the goal.",
            _ => "",
        };
        text += &format!(".{caveat} Cost: {}.", self.cost.words());

        if let Some(worse) = self.comparison.as_ref().and_then(Comparison::side_effects) {
            text += &format!(" {worse}");
        }
        text.extend(self.not_checked_words().map(|words| format!(" {words}")));
        page.paragraph(&text, if caveat.is_empty() { GOOD } else { ODD });
        self.fill_steps(page);
    }

    /// Adds all but its name and its figures to a page that has these already.
    pub fn fill_costs(&self, page: &mut Page<'_>) {
        page.paragraph(&format!("Cost: {}.", self.cost.words()), Style::new());
        self.not_checked_words().iter().for_each(|words| page.paragraph(words, ODD));
        self.fill_steps(page);
    }

    fn not_checked_words(&self) -> Option<String> {
        let checks: Vec<&str> = self.not_checked.iter().map(|check| check.words()).collect();
        (!checks.is_empty()).then(|| format!("Not checked: {}.", checks.join("; ")))
    }

    /// Adds what its costs assume, and its rollout.
    fn fill_steps(&self, page: &mut Page<'_>) {
        if let Some(assumption) = &self.assumption {
            let is_fragile = self
                .timers
                .is_some_and(|[old, new]| new.needless_per_day > old.needless_per_day.max(TOLERATED));
            let limit = if is_fragile {
                " `squall advise` rejects timers with over one needless election a day."
            } else {
                ""
            };
            page.paragraph(&format!("{assumption}{limit}"), Style::new());
        }
        self.rollout.iter().for_each(|rollout| rollout.fill(page));
    }

    /// The sentence that states the threshold behind its downtime; none without runs or without clients.
    pub(crate) fn threshold_words(&self) -> Option<String> {
        self.comparison.as_ref()?.yardstick?.threshold_words()
    }
}

impl Gain {
    /// Its counts, and then its figures.
    fn words(&self, must_pass: bool) -> String {
        let seeds = counted(self.seeds, if self.fresh { "fresh seed" } else { "seed" });
        let mut figures = vec![match self.passes {
            [before, after] if must_pass && before != after => {
                format!("passes in {after} of {seeds} instead of {before}")
            }
            _ if self.worse > 0 => {
                format!("better in {} and worse in {} of {seeds}", self.better, self.worse)
            }
            _ => format!("better in {} of {seeds}", self.better),
        }];

        if let Some(lags) = self.lag_ns {
            let [old, new] = lags.map(|lag| DOWNTIME.text(lag as f64));
            figures.push(format!("members lag for {new} instead of {old}"));
        } else if self.effect == Effect::Helps {
            // Without clients, or if their waits were too short to be outages, other metrics show the gain.
            let of_service = self.changes(&[DOWNTIME, CLIENT_AVAILABILITY, WORST_GROUP]);
            figures.extend(if of_service.is_empty() {
                self.changes(&[MEAN_LATENCY, LEADERLESS])
            } else {
                of_service
            });
        }
        figures.join(", ")
    }

    /// Those of these metrics that changed, and are not among the side effects.
    fn changes(&self, metrics: &[Metric]) -> Vec<String> {
        let changes = self.comparison.metrics.iter().filter(|change| metrics.contains(&change.metric));
        changes
            .filter(|change| change.shows() && change.values.ruling != Ruling::Worse)
            .map(Change::words)
            .collect()
    }
}

impl Check {
    const fn words(self) -> &'static str {
        match self {
            Self::FreshSeeds => "fresh seeds",
            Self::OtherFaults => "other faults",
            Self::OwnFaults => "the scenario's own faults",
            Self::WholeTable => "its effect on some failure modes",
            Self::OwnImplementation => "your implementation (these runs use Squall's Raft)",
            Self::TimerCosts => "failover and needless elections",
            Self::Rollout => "the rollout, which can be unsafe one server at a time",
        }
    }
}

//! Finds out what to change in a cluster, by running its scenario with and without each change.
//!
//! **All comparisons are made seed by seed.** Chance affects two runs with the same seed alike, so a few
//! seeds can show a small gain. A change is advised only if its gain is more than luck explains, and nothing
//! else gets worse. Seeds are added in `rounds`. Each changed plan is checked as a scenario first
//! (`validity`), so advice is always valid.
//!
//! The module answers two questions.
//!
//! # Which timers and options suit this scenario?
//!
//! That is `squall advise`. Its code is in `timers`, and its result is an [`Advice`]. Timers trade two costs:
//! with long ones the cluster has no leader for long after a crash, and with short ones it replaces healthy
//! leaders needlessly.
//!
//! 1. A `grid` of `Setting`s is derived from the scenario's latencies.
//! 2. The `search` gives each setting two `calm_trials`, without the scenario's faults: one with a `crash`
//!    of the leader, and a `quiet` one. It begins with a few seeds, and adds more for as long as a setting
//!    is `promising`. The results are a `Tried` for each setting.
//! 3. People have to weigh the two costs, so the advice shows the *front*: all settings that no other beats
//!    in both. The `choice` of one setting prefers the closest to the present one among those that tie, so
//!    that other seeds hardly change it.
//! 4. That setting has to hold in a `Rehearsal` of the whole scenario. Short timers may suit a crash, but
//!    not a process that often pauses.
//! 5. The `Recommendation` compares that setting with other timers and with options such as pre-vote, in
//!    the scenario with all its faults.
//!
//! # Which settings should a real etcd, Consul or TiKV get?
//!
//! That is `squall advise` for a cluster that is `like` a system, and its result is a `deployment`. It has
//! only timers that this system accepts, and that stand the stalls of real machines. For `squall diagnose`,
//! `hindsight` picks the timers that would have helped in an incident.
//!
//! # Boundaries
//!
//! `squall_experiment` makes the runs and compares them. This module proposes the variants, and sets the
//! thresholds. Functions that take its `Runner` return `None` if the runs were interrupted. Nothing here
//! reads or writes a file, and no result depends on the number of threads or on the real time.

mod cost;
mod deployment;
mod means;
mod timers;

pub(crate) use deployment::hindsight::Hindsight;
pub use deployment::{Conditions, Deployment, Scope};
pub(crate) use means::{Means, spared_downtime};
pub use timers::advice::Advice;
pub(crate) use timers::advice::AsItStands;
pub use timers::choice::FIRST;
pub(crate) use timers::choice::{better, promising};
pub(crate) use timers::grid::thesis_rule;
pub(crate) use timers::recommendation::{Change, Recommendation, SEARCH_SEEDS};
pub(crate) use timers::rehearsal::{Rehearsal, RuledOut};
pub use timers::search::{NoAdvice, Request, Search};
pub(crate) use timers::tried::Tried;

//! Finds options and timers that suit a scenario: a [`Recommendation`].
//!
//! One of its candidates comes from the *calm* measurement, without the scenario's faults.
//! That is a trade-off between the time without a leader after a crash and needless leader changes.
//!
//! A `grid` of [`Setting`]s is derived from the latencies. Each has two kinds of trial with the same seeds,
//! `crash` and `quiet`: first with a few seeds, then with more for as long as it is [`promising`]. The best
//! one is then tried in a [`Rehearsal`], the whole scenario. [`Advice`] is the result. This module uses no
//! files, threads or clocks.
//!
//! **The result is a front of settings, since people have to weigh the two costs.** A change is recommended
//! only if it is significantly better, seed by seed; if several settings tie, the closest to the present one
//! wins, so that other seeds hardly change the recommendation. Each setting is checked as a scenario before
//! it is tried, so the recommendation is always valid. It also has to hold in the whole scenario: short
//! timers may suit a crash, but not a process that often pauses.
//!
//! A cluster that is like a real system gets a `deployment` instead: timers that are `deployable` there, and
//! that stand the `stalls` of real machines. They come with a `rollout`, in the user's own spelling.
//!
//! `explain` shares the `measures`. It aims more of them at the `suspects` of a run, gives each a `price`,
//! lets them `race`, and makes a `ranking`.

mod advice;
mod by_hand;
mod calm_trials;
mod case;
mod choice;
mod deployable;
mod deployment;
mod deployment_advice;
mod deployment_choice;
mod deployment_text;
mod fragility;
mod grid;
mod hindsight;
mod laboratory;
mod measures;
mod options_and_timers;
mod picture;
mod planned_work;
mod price;
mod proposals;
mod put_off;
mod race;
mod ranking;
mod recommendation;
mod rehearsal;
mod rolling_restart;
mod rollout;
mod rollout_text;
mod runs;
mod settings;
mod stalls;
mod suspects;
mod text;
mod trial;
mod tried;
mod validity;

pub use advice::{Advice, AsItStands, OfSetting, Versus, better};
pub use calm_trials::{crash, horizon, quiet};
pub use choice::{FIRST, promising};
pub(crate) use deployment::{Conditions, Deployment};
pub(crate) use fragility::Fragility;
pub use grid::{Setting, grid, one_way, thesis_rule};
pub(crate) use hindsight::Hindsight;
pub(crate) use laboratory::{Laboratory, Threads, run_trial};
pub use measures::{Measure, measures, other_options, other_timers};
pub(crate) use measures::{Remedy, aimed_remedies, remedies};
pub(crate) use race::{FEW_SEEDS, race};
pub(crate) use ranking::{Goal, Ranking, Trials};
pub use recommendation::{Change, Recommendation, SEARCH_SEEDS};
pub use rehearsal::{Rehearsal, RuledOut};
pub(crate) use rollout::Rollout;
pub use runs::{Means, Runs};
pub(crate) use stalls::{Stalls, USUAL_STALLS, stands_stalls};
pub(crate) use suspects::usual_faults;
pub(crate) use trial::{Trial, counted_service};
pub use tried::Tried;
pub(crate) use validity::new_warning;

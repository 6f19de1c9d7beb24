//! Makes runs: one or many at a time. A panic within a run becomes an error.

pub use crate::demands::preface;
pub use crate::hunt::hunter::Hunter;
pub use crate::hunt::random_run::RandomRun;
pub use crate::hunt::scout::Scout;
pub use crate::hunt::settings::Hunt;
pub use crate::hunt::timeout_probe::allow_for_timers;
pub use crate::hunt::unjudged::Unjudged;
pub use crate::run::abandon::abandoning_when;
pub use crate::run::beginning::Beginning;
pub use crate::run::determinism::{Checkpoints, Difference, Window, advice_for, compare, parse_checkpoints};
pub use crate::run::impossible_effects::on_impossible_effect;
pub use crate::run::judged::JudgedRun;
pub use crate::run::look::{Look, look};
pub use crate::run::message_kinds::{kind_name, kind_name_in, kind_names};
pub use crate::run::one::{PROGRESS_STEPS, Run};
pub use crate::run::panics::{Panicked, contain};
pub use crate::run::pool::in_order;
pub use crate::run::repeat::{is_deterministic, is_repeated, keep_own_violation, repeat};
pub use crate::run::running::{Running, Watcher};
pub use crate::run::text_files::{FileError, TextError, error, is_standard_input, open_text, read_text};
pub use crate::run::trial::{judged_trial, watched_trial};
pub use crate::run::unreachable_coverage::out_of_reach;
pub use crate::run_cost::{cost_of_run, weighted_events};

//! Verdicts and explanations: what a report measures, which expectations hold, and which fault is blamed.

pub(crate) mod blackouts;
mod blame;
mod causes;
mod contracts;
mod cut_off_groups;
mod data_safety;
mod decisive;
mod duties;
mod effects;
mod expectations;
mod explain;
mod figures;
mod gallery;
mod leaders;
mod lost_writes;
mod nothing_shown;
mod outages;
mod service;
mod single_steps;
pub(crate) mod slow_service;
mod statistics;
pub(crate) mod twin;
mod untested;
mod view;
mod waits;

//! What a run showed, as one value.
//!
//! A [`Report`] adds the blame for each outage, and everything else that the program prints, to the
//! [`Assessment`](squall_judges::Assessment) of a run. The forms for people and programs are in
//! `squall_render`. Only [`Host`], which is passed to a form, depends on the machine.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.

mod blame;
mod effects;
mod interruption;
mod liveness;
mod run_report;
#[cfg(test)]
mod tests;

pub use blame::lag::Lag;
pub use blame::of_assessment::time_lagging;
pub use blame::outage::Outage;
pub use blame::slow_period::SlowPeriod;
pub use blame::suspect::Suspect;
pub use blame::{Awaited, Blame, Share, Source};
pub use effects::{Effect, Feature};
pub use interruption::Interruption;
pub use run_report::{Host, Inquiries, Report};

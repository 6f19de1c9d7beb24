//! Which timers and options suit a scenario that imitates no real system.

pub(super) mod advice;
pub(super) mod choice;
pub(super) mod grid;
mod picture;
pub(super) mod recommendation;
mod recommendation_text;
pub(super) mod rehearsal;
pub(super) mod search;
pub(super) mod text;
pub(super) mod tried;

//! Two reports of a study, cell by cell and seed by seed.

mod compare;
mod read;
mod text;

pub(super) use compare::OfStudy;
pub(super) use read::Study;

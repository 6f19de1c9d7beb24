//! Studies: measurements of a scenario over many seeds and a grid of parameters.
//!
//! A [`Watch`] observes one trial and ends it once everything is measured. The [`Samples`] of a cell are the
//! values of its trials, in the order of their seeds; [`Results`] are the figures over them. Only two parts
//! use files or threads: [`Work`] makes the trials and keeps each finished cell, and `folder` writes the
//! results.

mod document;
pub(crate) mod folder;
mod html;
mod quantity;
mod results;
mod samples;
mod summary;
mod text;
mod work;

pub use document::{csv, json, markdown};
pub(crate) use document::{markdown_linked, shown};
pub use html::{html, picture};
pub(crate) use quantity::FAILOVER;
pub use quantity::{Kind, Quantity, quantities};
pub use results::{CellResult, Figures, PERCENTILES, Results};
pub use samples::{Samples, key, key_with};
pub use text::render;
pub(crate) use text::screen;
pub(crate) use work::Work;

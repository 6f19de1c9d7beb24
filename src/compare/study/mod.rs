//! Studies: measurements of a scenario over many seeds and a grid of parameters.
//!
//! Each run ends once everything is measured, and becomes a trial of `squall_experiment`. `quantity` says
//! which values a study reads from a trial. The `Samples` of a cell are these values, in the order of their
//! seeds; [`Results`] are the figures over them. Only two parts use files or threads: [`Work`] makes the
//! trials and keeps each finished cell, and `folder` writes the results.

mod document;
pub(crate) mod folder;
mod html;
mod quantity;
mod results;
mod samples;
mod summary;
#[cfg(test)]
mod tests;
mod text;
mod work;

pub(crate) use document::{csv, json, markdown, shown};
pub(crate) use html::html;
pub(crate) use quantity::{FAILOVER, Kind};
pub(crate) use results::Results;
pub(crate) use text::{render, screen};
pub(crate) use work::Work;

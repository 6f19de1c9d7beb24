//! The scenario language, and the scenarios and studies that come with Squall.

mod language;
mod regressions;
mod shipped;
mod sites;
mod studies;

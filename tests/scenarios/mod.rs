//! The scenario language, and the scenarios that come with Squall.

mod language;
mod regressions;
mod shipped;
mod sites;

//! The manual: its links lead somewhere, its commands work, and its generated pages are current.

mod bring_your_own;
mod ci_guide;
mod fuzzing_guide;
mod guide;
mod manual;
mod tutorial;

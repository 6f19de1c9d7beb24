//! Tells a CI system what failed.
//!
//! A command collects its results as [`Cases`]. These become a file of JUnit XML, which most systems read,
//! and the summary of a job on GitHub. [`Annotations`] mark files and lines in GitHub Actions.

mod annotations;
mod cases;
mod junit;

pub use annotations::{Annotations, as_text};
pub use cases::{Broken, Cases, Invalid};
pub use junit::shows_pass;

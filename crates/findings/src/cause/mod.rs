//! Tells the bugs behind failed runs apart.
//!
//! The name of a rule does not do that: two bugs may break one rule, and one bug may break three. So a
//! failure is described by two things:
//!
//! - Its *symptom* is the first thing that went wrong: a wrong step, a panic or a missed expectation.
//! - Its *conditions* are the features and kinds of fault that its run had by then, such as leases or
//!   restarts.
//!
//! A bug *needs* some conditions, and the others are there by chance. A short shrink finds out which: it runs
//! the plan with fewer conditions and other seeds. That is done for a few failures only, since the needs of
//! one explain most others. A *cause* is all failures that can't be told apart in this way.
//!
//! - `symptom` and the crate's `conditions` describe one failure, and `failures` collects those of a
//!   campaign.
//! - `needs` is the short shrink, and `odds` weighs its results.
//! - `grouping` decides which failures have one cause. It is a pure function.
//! - `baseline` is the file of known causes, which excuses their failures.

pub(crate) mod baseline;
pub(crate) mod failures;
pub(crate) mod grouping;
pub(crate) mod needs;
mod odds;
pub(crate) mod symptom;

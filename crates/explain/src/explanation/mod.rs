//! Explains a run: what failed, which faults were behind it, and what an operator could have done.
//!
//! An [`Explanation`] is made in these steps:
//!
//! 1. `evidence` fetches the records that led to broken rules and to a standstill.
//! 2. `periods` lists the outages, slow periods and lags of the run in one form.
//! 3. `failures` lists what failed, each with the periods that can have caused it.
//! 4. `stories` joins the periods that have one cause.
//! 5. `answer` chooses the stories that fit on two screens. A reader now gets what failed.
//! 6. `proofs` tests their blame, by repeating the run without each blamed fault. A reader now gets the
//!    stories.
//! 7. `help` tries measures such as other timers in `remedy_runs`, and `likelihood` finds when the failure
//!    was decided.
//!
//! The files that end in `_text` put the result into words, and `document` into JSON. [`Causes`] sums up why
//! many runs had no leader.
//!
//! **The last two steps share one budget**, so no scenario makes them take long. Proofs come first and leave
//! half of it, then remedies with their costs and rollouts, and last the time at which a failure was decided.

mod analyses;
mod answer;
mod broken_rule;
mod causes;
mod document;
mod evidence;
mod failure_text;
mod failures;
mod help;
pub mod likelihood;
mod outage_text;
mod periods;
mod proofs;
mod scene_text;
mod spans;
mod stories;
mod story_text;
mod words;

pub use analyses::Explanation;
pub use answer::Question;
pub use causes::Causes;
pub use help::Help;

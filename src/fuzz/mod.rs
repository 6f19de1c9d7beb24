//! The commands that draw faults for one scenario: `failure_modes` is `squall fuzz SCENARIO`, with its gate
//! and its fix, and `scripts` is `squall shrink`.

pub(crate) mod failure_modes;
pub(crate) mod scripts;

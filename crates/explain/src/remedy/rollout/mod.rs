//! The safe way to new settings on a real system.
//!
//! Only some settings are `deployable`. The `steps` to them are each a `rolling_restart` that was rehearsed.

pub mod deployable;
mod rolling_restart;
pub(crate) mod steps;
pub(crate) mod text;

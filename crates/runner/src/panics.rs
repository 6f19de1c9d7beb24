//! Turns a panic within a run into an error with its place, instead of printing it.

use squall_core::replica::GivenUp;
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::fmt;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

/// A run panicked, because of a bug in the replica or in Squall.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Panicked {
    /// The panic's message and place.
    pub message: String,
    /// Why Squall has given up the run, if it was no real panic.
    pub given_up: Option<GivenUp>,
}

impl fmt::Display for Panicked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Panicked {}

thread_local! {
    /// Whether this thread is inside `contain`.
    static INSIDE: Cell<bool> = const { Cell::new(false) };
    /// The place of this thread's last panic.
    static PLACE: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Calls `work`, and returns a panic as an error.
pub fn contain<T>(work: impl FnOnce() -> T) -> Result<T, Panicked> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let outside = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if INSIDE.get() {
                PLACE.set(info.location().map(ToString::to_string));
            } else {
                outside(info);
            }
        }));
    });
    INSIDE.set(true);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    INSIDE.set(false);
    result.map_err(|payload| match payload.downcast::<GivenUp>() {
        Ok(given_up) => Panicked { message: given_up.to_string(), given_up: Some(*given_up) },
        Err(payload) => Panicked { message: message(payload.as_ref()), given_up: None },
    })
}

fn message(payload: &(dyn Any + Send)) -> String {
    let text = payload.downcast_ref::<String>().map(String::as_str);
    let text = text.or_else(|| payload.downcast_ref::<&str>().copied()).unwrap_or("a panic without message");
    match PLACE.take() {
        Some(place) => format!("{text} ({place})"),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_is_returned_with_its_place() {
        assert_eq!(contain(|| 7), Ok(7));
        let message = contain(|| panic!("no {}", "way")).expect_err("a panic").message;
        assert!(message.starts_with("no way (") && message.contains("panics.rs:"), "{message}");
        let message = contain(|| panic::resume_unwind(Box::new(7))).expect_err("a panic").message;
        assert_eq!(message, "a panic without message");
    }
}

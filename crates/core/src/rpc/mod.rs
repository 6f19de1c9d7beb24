//! Remote procedure calls: encoded messages, requests and replies of clients, access rights, calls with
//! deadlines, and circuit breakers.

pub mod access;
pub mod breaker;
mod calls;
pub mod frame;
mod integrity;
pub mod store;
mod unanswered;

pub use calls::{Calls, and_earlier};
pub use integrity::Integrity;
pub use unanswered::{Owed, Request, is_answer};

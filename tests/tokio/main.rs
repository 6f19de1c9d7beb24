//! The tests of `squall::tokio`: `cargo test --release -p squall-tokio-tests --test bridge`.

mod owner;
mod rules;
mod status;
mod tasks;
mod toy;
mod unsupported;

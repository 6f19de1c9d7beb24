//! The tests of `squall::tokio`. They need `--cfg tokio_unstable`, so `examples/tokio-raft` builds them.

mod owner;
mod rules;
mod status;
mod tasks;
mod toy;
mod unsupported;

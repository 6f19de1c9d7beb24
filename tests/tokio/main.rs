//! The tests of `squall::tokio`. They need `--cfg tokio_unstable`, so `examples/tokio-raft` builds them:
//! run `cargo test --test bridge` there.

mod owner;
mod rules;
mod status;
mod tasks;
mod toy;
mod unsupported;

//! This crate has no code. Its manifest unifies the features of dependencies: see "Build settings" in the
//! workspace's `Cargo.toml`.

//! Builds the user's Go code into a module, for the lab and for `go:PATH`. Their files are only read.
//!
//! `module_copy` copies a package (`files`) and those that it `imports` into one Go module (`go_mod`), and
//! rewrites each `source`, which it reads as `tokens`. The `toolchain` builds that copy together with a
//! harness from the folder `go`. The harness then tells its `findings` about the Raft.

pub(crate) mod files;
pub(crate) mod findings;
pub(crate) mod go_mod;
pub(crate) mod imports;
pub(crate) mod module_copy;
pub(crate) mod source;
pub(crate) mod tokens;
pub(crate) mod toolchain;

/// The name of the Go module that holds the copy. The harness knows the user's code by it.
pub(crate) const MODULE: &str = "solution";

/// The import path of Squall's Go package.
pub(crate) const SQUALL: &str = "example.org/squall/go";

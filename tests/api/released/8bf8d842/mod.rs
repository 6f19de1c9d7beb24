// @generated from commit 8bf8d842. Don't edit it: see tests/api/README.md.
mod squall_crate;
mod core_crate;
mod fuzzer_crate;
mod judges_crate;
mod language_crate;

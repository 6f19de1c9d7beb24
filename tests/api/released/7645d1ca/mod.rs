// @generated from commit 7645d1ca. Don't edit it: see tests/api/README.md.
mod squall_crate;
mod core_crate;
mod fuzzer_crate;
mod judges_crate;
mod logs_crate;

// @generated from commit 49f94ac6. Don't edit it: see tests/api/README.md.
mod squall_crate;
mod core_crate;
mod fuzzer_crate;
mod judges_crate;
mod language_crate;
mod logs_crate;
mod page_crate;
mod traces_crate;

// @generated from commit a05d415d. Don't edit it: see tests/api/README.md.
mod core_crate;
mod fuzzer_crate;

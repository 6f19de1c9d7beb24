// @generated from commit dd24dbea. Don't edit it: see tests/api/README.md.
mod squall_crate;
mod core_crate;
mod logs_crate;

// @generated from commit 8e4adc0a. Don't edit it: see tests/api/README.md.
mod logs_crate;

// @generated from commit a05d415d. Don't edit it: see tests/api/README.md.
use squall_core::plan::{Strict};
fields!(struct Strict {steps: bool, options: bool, defences: bool, safety: bool} ..);

// @generated from commit 8bf8d842. Don't edit it: see tests/api/README.md.
use squall_core::plan::{Transport};
function!(fn squall_language::scenario::transport, (&str) -> Transport);

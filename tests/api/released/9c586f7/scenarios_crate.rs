// @generated from commit 9c586f7. Don't edit it: see tests/api/README.md.
use include_dir::{Dir};
const_function!(fn squall_scenarios::script, (&str) -> &'static str);
value!(let squall_scenarios::SHIPPED, Dir<'static>);

// @generated from commit 7645d1ca. Don't edit it: see tests/api/README.md.
use squall_core::plan::{Strict};
use squall_core::replica::{Software};
fields!(struct Strict {steps: bool, options: bool, defences: bool} ..);
function!([This: Software + ?Sized] fn <This as Software>::needs_term_before_log, (&This) -> bool);

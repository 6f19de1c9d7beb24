// @generated from commit 49f94ac6. Don't edit it: see tests/api/README.md.
use squall_core::replica::{Software};
use squall_guests::{Files, Guest};
use squall_language::adapters::{Guests};
use std::clone::{Clone};
use std::fmt::{Debug};
use std::marker::{Copy, Send, Sync, Unpin};
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::result::{Result};
use std::string::{String};
fields!(struct Files {});
fields!(struct Guest {} ..);
function!(fn <Guest>::new, (&[u8]) -> Result<Guest, String>);
function!(fn <Guest>::read, (&str) -> Result<Guest, (String, String)>);
implements!(for Files: [Guests + Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe]);
implements!(for Guest: [Software + Send + Sync + Unpin]);
value!(let squall_guests::Files, Files);

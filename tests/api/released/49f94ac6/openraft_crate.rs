// @generated from commit 49f94ac6. Don't edit it: see tests/api/README.md.
use squall_core::replica::{Software};
use squall_openraft::{OpenRaftSoftware};
use std::clone::{Clone};
use std::fmt::{Debug};
use std::marker::{Copy, Send, Sync, Unpin};
use std::panic::{RefUnwindSafe, UnwindSafe};
fields!(struct OpenRaftSoftware {} ..);
implements!(for OpenRaftSoftware: [Software + Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe]);
value!(let <OpenRaftSoftware>::DEFAULT, OpenRaftSoftware);
value!(let <OpenRaftSoftware>::NO_RESTORE, OpenRaftSoftware);

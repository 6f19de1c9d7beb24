// @generated from commit 49f94ac6. Don't edit it: see tests/api/README.md.
use squall_core::replica::{Software};
use squall_omnipaxos::{OmniPaxosSoftware};
use std::clone::{Clone};
use std::default::{Default};
use std::fmt::{Debug};
use std::marker::{Copy, Send, Sync, Unpin};
use std::panic::{RefUnwindSafe, UnwindSafe};
fields!(struct OmniPaxosSoftware {});
implements!(for OmniPaxosSoftware: [Software + Clone + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe]);
value!(let squall_omnipaxos::OmniPaxosSoftware, OmniPaxosSoftware);

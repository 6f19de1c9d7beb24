//! Numbers, links, faults and parameters in words.

pub(crate) mod command_line;
pub(crate) mod fault_parameters;
pub mod format;
pub(crate) mod invocation;
pub(crate) mod links;
pub mod parameters;

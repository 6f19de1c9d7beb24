//! Numbers, links, faults and parameters in words.

pub mod command_line;
pub mod fault_parameters;
pub mod format;
pub mod invocation;
pub mod links;
pub mod parameters;

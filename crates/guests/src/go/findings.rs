//! What a harness has found out about a Raft. `go/lab/findings.go` lists the names.

use crate::module::Loaded;
use std::collections::BTreeMap;

/// Values by their names.
pub(crate) type Findings = BTreeMap<String, String>;

/// Reads the remarks of the form `name=value` that a module has made while it was initialised.
pub(crate) fn findings_of(module: &Loaded) -> Findings {
    let pairs = module.about.remarks.iter().filter_map(|remark| remark.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

//! Pieces of the commands that a report suggests.

use squall_core::plan::{Implementation, Plan};

/// The suffix " with NAME" for an implementation; empty for Squall's own.
pub fn with_other(implementation: Implementation) -> String {
    implementation.other().map_or(String::new(), |name| format!(" with {name}"))
}

/// The `--implementation` option to append to a command line; empty for Squall's own.
pub fn option_of_other(implementation: Implementation) -> String {
    implementation.other().map_or(String::new(), |name| format!(" --implementation {}", shell_word(name)))
}

/// A file's name as one word of a command line.
pub fn shell_word(name: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "/._-+:,@%=".contains(c);
    // A single dash is standard input.
    let option = if name != "-" && name.starts_with('-') { "./" } else { "" };
    if !name.is_empty() && name.chars().all(is_plain) {
        format!("{option}{name}")
    } else {
        format!("'{option}{}'", name.replace('\'', r"'\''"))
    }
}

/// Whether the nodes of a plan run a Go package, as with `--implementation go:PATH`.
pub fn is_go_package(plan: &Plan) -> bool {
    plan.cluster.implementation.name().starts_with("go:")
}

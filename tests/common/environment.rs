//! Starts programs in an environment that is the same on every machine.

use std::ffi::OsStr;
use std::process::{Command, Stdio};

/// The beginnings of the names of variables that say where programs, caches and Go's modules are.
const KEPT: [&str; 13] = [
    "PATH",
    "HOME",
    "USERPROFILE",
    "LOCALAPPDATA",
    "SYSTEMROOT",
    "TMP",
    "TEMP",
    "XDG_",
    "LD_",
    "DYLD_",
    "GO",
    "SSL_CERT",
    "CARGO_PKG_NAME",
];

/// A command without input, and without the variables of CI systems, schedulers, locales and terminals.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let is_kept = |name: &OsStr| {
        let name = name.to_string_lossy().to_uppercase();
        KEPT.iter().any(|start| name.starts_with(start)) || name.ends_with("_PROXY")
    };
    let mut command = Command::new(program);
    command.env_clear().envs(std::env::vars_os().filter(|(name, _)| is_kept(name))).stdin(Stdio::null());
    command
}

//! The option that chooses an implementation of Raft.

use super::{Failure, process};
use squall_core::plan::{Implementation, Profile};
use squall_fuzzer::always_left_out;
use squall_judges::shell_word;
use squall_language::adapters;
use squall_language::scenario::nearest;
use std::path::Path;

/// The implementation that an argument of the command line names. Only this function starts a program.
pub(super) fn of_argument(name: &str) -> Result<Implementation, String> {
    let name = name.trim();
    match adapters::command_in(name) {
        Some("") => return Err("a command is missing; write it like 'exec:python3 node.py'".into()),
        Some(command) => _ = adapters::admit_process(name, process::start(command)),
        None if adapters::go_package_in(name).is_some() => adapters::admit_go_package(name),
        None => {}
    }
    implementation(name)
}

/// The implementation of this name, if this build has it. Case and surrounding blanks don't matter.
pub(super) fn implementation(name: &str) -> Result<Implementation, String> {
    let name = name.trim();
    let found = Implementation::ALL.into_iter().find(|it| it.name().eq_ignore_ascii_case(name));
    let found = match found {
        Some(found) => found,
        None if is_guest(name) => Implementation::Guest(adapters::guest(name)),
        None => return Err(unknown(name)),
    };
    match adapters::missing(found) {
        Some((message, help)) => Err(format!("{message}\nhelp: {help}")),
        None => Ok(found),
    }
}

/// Whether a name is that of software which does not come with Squall.
fn is_guest(name: &str) -> bool {
    name.ends_with(".wasm")
        || name.to_ascii_lowercase().starts_with("openraft")
        || adapters::needs_command_line(name)
        || adapters::usual() == Some(name)
        || Path::new(name).is_file()
}

/// The same for one of several names separated by commas.
pub(super) fn one_of_some(name: &str) -> Result<Implementation, String> {
    if name.trim().is_empty() {
        let names = Implementation::ALL.map(Implementation::name).join(", ");
        return Err(format!("a name is missing; write one of {names} before and after each comma"));
    }
    of_argument(name)
}

fn unknown(name: &str) -> String {
    let names = Implementation::ALL.map(Implementation::name);
    if name.is_empty() {
        return format!("a name is missing; write one of {}", names.join(", "));
    }
    let meant = nearest(name, &names).map(|meant| format!("; did you mean `{meant}`?"));
    let meant =
        meant.unwrap_or_else(|| ", OpenRaft, go:PATH, exec:COMMAND, or a file such as etcd.wasm".into());
    format!("no implementation has this name; write one of {}{meant}", names.join(", "))
}

/// The option `--implementation`, for commands that run or check scenarios.
#[derive(Clone, Copy, Debug, Default, clap::Args)]
pub(super) struct Whose {
    /// The Raft to run: Squall, RaftRs, OmniPaxos, OpenRaft, go:PATH, a .wasm file or 'exec:COMMAND'.
    #[arg(long, value_name = "NAME", value_parser = of_argument, default_value = adapters::usual())]
    pub(super) implementation: Option<Implementation>,
}

impl Whose {
    /// The option as part of a command line; empty if it was not given.
    pub(super) fn option(self) -> String {
        self.implementation.map_or(String::new(), |it| format!(" --implementation {}", shell_word(it.name())))
    }

    /// Makes a profile's runs use it. Fails if the implementation lacks what the profile is about: its runs
    /// would show nothing.
    pub(super) fn run_profile(self, profile: &mut Profile) -> Result<(), Failure> {
        profile.implementation = self.implementation.unwrap_or(profile.implementation);
        let (lacking, help) = pointless(profile);
        if lacking.is_empty() {
            return Ok(());
        }
        Err(Failure::bad_input(format!("{}\nhelp: {help}", lacking.join("\nerror: "))))
    }
}

/// What a profile is about but its implementation can't express, and a remedy.
pub(super) fn pointless(profile: &Profile) -> (Vec<String>, String) {
    let (name, implementation) = (&profile.name, profile.implementation.name());
    let lacking = always_left_out(profile).into_iter();
    let lacking = lacking.map(|it| {
        let (switch, why) = (it.switch, it.why);
        format!("the profile `{name}` is about `{switch}`, which `{implementation}` can't express: {why}")
    });
    let help = format!(
        "use another profile, such as `quick`, another implementation, or a copy of `{name}` without it"
    );
    (lacking.collect(), help)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn case_and_blanks_do_not_matter() {
        for name in ["Squall", "squall", " SQUALL "] {
            assert_eq!(implementation(name), Ok(Implementation::Squall));
        }
    }

    #[test]
    fn a_misspelt_name_gets_a_suggestion() {
        let error = |name| implementation(name).expect_err("no such name");
        assert!(error("raft-rs").ends_with("write one of Squall, RaftRs, OmniPaxos; did you mean `RaftRs`?"));
        assert!(error("OmniPaxo").ends_with("; did you mean `OmniPaxos`?"));
        assert!(error("etcd").ends_with("or a file such as etcd.wasm"));
    }
}

//! The message for files that have nothing to diagnose.

use squall_judges::format::counted;
use squall_logs::Diagnosis;

/// Why there is no report, and what to give instead.
pub fn nothing_found(found: &Diagnosis) -> String {
    for file in &found.files {
        if let Some(problem) = &file.problem {
            return format!("{} can't be used: {problem}", file.name);
        }
        if let Some(program) = &file.unread_program {
            return format!(
                "{} seems to be a log of {program}, which Squall can't read\nhelp: {WHAT_IS_READ}",
                file.name
            );
        }
    }

    let place = match &found.files[..] {
        [file] => file.name.clone(),
        files => counted(files.len() as u64, "file"),
    };
    let lines = counted(found.files.iter().map(|file| file.lines).sum(), "line");
    if let Some(system) = found.files.iter().find_map(|file| file.system) {
        return format!(
            "{system} logs no warning, start or election in {place} ({lines})\n\
             help: that is normal for a stable member. To see who leads, give logs that reach\n      \
             back to the last election"
        );
    }
    format!("no Raft messages in {place} ({lines}): no start, election or warning\nhelp: {WHAT_IS_READ}")
}

const WHAT_IS_READ: &str = "\
give logs of etcd, Consul, Nomad, Vault or OpenBao, or of another program
      with the Raft of etcd or HashiCorp; or give etcd's metrics";

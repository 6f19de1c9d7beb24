//! The first screen of `--help`: the commands, grouped by what they are for. Clap has only one list of them.

use clap::Command;

/// Each heading with its commands.
const GROUPS: [(&str, &[&str]); 4] = [
    ("Run a scenario", &["run", "explain", "fuzz", "study", "list", "check"]),
    ("Learn Raft", &["play", "learn", "lab"]),
    ("Operate etcd, Consul, Nomad, Vault or TiKV", &["diagnose", "from", "advise"]),
    ("Test your own Raft", &["shrink", "resolve", "compare", "diff", "merge", "check-history"]),
];

/// The commands about Squall itself. Few users need them, so they are only named.
const ABOUT_SQUALL: [&str; 5] = ["gallery", "score", "access", "completions", "man"];

/// The program with help that groups its commands.
pub(super) fn grouped(program: Command) -> Command {
    let (header, literal) = (*program.get_styles().get_header(), *program.get_styles().get_literal());
    let mut template = String::from("{about}\n\n{usage-heading} {usage}\n");
    for (heading, names) in GROUPS {
        template += &format!("\n{header}{heading}:{header:#}\n");
        for name in names {
            let about = program.find_subcommand(name).and_then(Command::get_about).expect("a command");

            // Every start comes through here. Without `ansi`, clap would search each text for styles.
            template += &format!("  {literal}{name:<13}{literal:#}  {}\n", about.ansi());
        }
    }
    let names = ABOUT_SQUALL.map(|name| format!("{literal}{name}{literal:#}"));
    template += &format!("\n{header}About Squall itself:{header:#} {}\n", names.join(", "));
    template += "\n`squall COMMAND --help` shows the options of a command.\n";
    program.help_template(format!("{template}\n{header}Options:{header:#}\n{{options}}{{after-help}}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn each_command_is_listed_once_and_fits_80_columns() {
        let program = crate::cli::Arguments::command();
        let help = grouped(program.clone()).term_width(80).render_help().to_string();
        for command in program.get_subcommands().filter(|it| !it.is_hide_set()) {
            let start = format!("\n  {} ", command.get_name());
            let named = usize::from(ABOUT_SQUALL.contains(&command.get_name()));
            assert_eq!(help.matches(&start).count() + named, 1, "{start}");
        }
        assert!(help.contains(&ABOUT_SQUALL.join(", ")), "{help}");
        assert!(help.lines().all(|line| line.len() <= 80), "{help}");
    }
}

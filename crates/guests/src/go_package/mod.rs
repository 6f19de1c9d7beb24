//! `--implementation go:PATH`: builds the user's Go package into a module, and runs that.
//!
//! The package is a Raft on `net/rpc` with a function `SquallStart` (`entry`). Its copy gets `stand_ins` for
//! the network, and a `trial` shows where it keeps its state. `go/netrpc` is its harness. A package that
//! calls `squall.Serve` by itself needs no trial.

mod entry;
mod stand_ins;
mod trial;

use crate::compiled::Compiled;
use crate::go::files::{go_files, unreadable};
use crate::go::findings::Findings;
use crate::go::go_mod::GoMod;
use crate::go::imports::Imports;
use crate::go::module_copy::ModuleCopy;
use crate::go::source::Source;
use crate::go::toolchain::{Build, Go};
use crate::module::{Loaded, Start};
use crate::software::Guest;
use entry::Entry;
use squall_core::property::Property;
use squall_system::lab::Trouble;
use squall_system::progress::Progress;
use std::io::Write;
use std::path::Path;
use xxhash_rust::xxh3::xxh3_64;

const GUIDE: &str = "docs/reference/go-packages.md";

/// The software in a folder.
///
/// # Errors
/// What is wrong, and in a further line what helps.
pub(crate) fn build(folder: &Path) -> Result<Guest, String> {
    if !folder.is_dir() {
        return Err(format!(
            "`{}` is no folder\nhelp: name the folder of your package, as in `go:./raft`",
            folder.display()
        ));
    }
    let files = go_files(folder)?;
    let entry = Entry::of(folder, &files)?;

    let go = Go::find().map_err(message_of)?;
    let absolute = folder.canonicalize().map_err(|error| unreadable(folder, &error))?;
    let go_mod = GoMod::above(&absolute);
    let imports = Imports::new(&absolute, go_mod.as_ref(), "", &go);
    let mut copy =
        ModuleCopy::of(absolute, &files, &imports, &stand_ins::REWRITING, |other, _| go_files(other))?;
    copy.add_go_mod(go_mod.as_ref());

    if entry != Entry::Serve {
        stand_ins::check_network(&copy, folder)?;
    }
    let bytes = {
        let _progress = Progress::of_wait("building the package");
        let (main, tags) = (entry.main_package(), stand_ins::tags(&copy));
        go.build(&Build { folder, copy: &copy, main, tags, guide: GUIDE }).map_err(message_of)?
    };
    if entry == Entry::Serve {
        return Guest::new(&bytes);
    }

    let compiled = Compiled::new(&bytes, None).map_err(|error| format!("{error:#}"))?;
    let module = Module { compiled, hash: xxh3_64(&bytes) };
    let findings = trial::findings(&module)?;
    let name = go_mod.as_ref().and_then(|go_mod| go_mod.directive("module")).unwrap_or("a Go package");
    let guest = module.for_tests(name, &findings, may_compact(&copy))?;

    // Reports go to standard output, and may be JSON.
    let _ = write!(std::io::stderr(), "{}", trial::summary(&findings));
    Ok(guest)
}

fn message_of(trouble: Trouble) -> String {
    let (Trouble::BadInput(message) | Trouble::Failed(message)) = trouble;
    message
}

/// Whether the code speaks of snapshots or compaction. In other code, a log that loses its beginning is a
/// bug.
fn may_compact(copy: &ModuleCopy) -> bool {
    let is_sign = |word: String| word.contains("snapshot") || word.contains("compact");
    let mut tokens = copy.originals.iter().flat_map(|file| Source::new(&file.text).tokens);
    tokens.any(|token| is_sign(token.text.to_lowercase()))
}

/// A package with its harness.
struct Module {
    compiled: Compiled,
    hash: u64,
}

impl Module {
    /// Initialises it with these settings, which `go/lab/package.go` reads.
    fn load(&self, settings: &[(&str, &str)]) -> Result<Loaded, String> {
        let variables = settings.iter().map(|(name, value)| format!("SQUALL_{name}={value}")).collect();

        // Libraries take the program's name for granted, and the Raft may keep its files at any path.
        let start =
            Start { arguments: ["node".to_owned()].into(), variables, folder: "/", ..Start::default() };
        Loaded::new(self.compiled.clone(), start).map_err(|error| {
            format!(
                "the package ends before SquallStart is called: {error:#}\nhelp: a function `init` or a global \
                 variable can't use files, arguments or the network; move that to where a node starts"
            )
        })
    }

    /// The software that reads the fields which the trial has found.
    fn for_tests(&self, name: &str, findings: &Findings, may_compact: bool) -> Result<Guest, String> {
        let compacts = if may_compact { "yes" } else { "" };
        let mut loaded = self.load(&[("findings", &findings["encoded"]), ("compacts", compacts)])?;
        let about = &mut loaded.about;
        if !findings.contains_key("grant") {
            about.hidden.set_aside(Property::OneVote);
        }

        // The harness leaves out those of its own rules that the user has set aside.
        let aside: Vec<&str> = about.remarks.iter().filter_map(|line| line.strip_prefix("aside=")).collect();
        let own_rules: Vec<&str> = about.rules.iter().map(|(name, _)| name.as_str()).collect();
        for name in aside.iter().filter(|name| !own_rules.contains(name)) {
            let Some(rule) = Property::ALL.into_iter().find(|rule| rule.name() == *name) else {
                let rules = [&Property::ALL.map(Property::name), &own_rules[..]].concat().join(", ");
                return Err(format!(
                    "SquallSetAside names {name:?}, which is no rule\nhelp: the rules are {rules}"
                ));
            };
            about.hidden.set_aside(rule);
        }

        // Reports and findings name the package, so they show that a rule was not judged.
        let remark =
            if aside.is_empty() { String::new() } else { format!(", set aside: {}", aside.join(", ")) };
        about.package = name.to_owned();
        about.is_unadapted = true;
        Ok(Guest::of(loaded, self.hash)?.with_remark(&remark))
    }
}

//! Builds a WebAssembly module from the copy of a solution and the harness, with the user's Go.
//!
//! The build takes place in a temporary workspace of two Go modules: `squall`, whose sources are part of this
//! program, and the copy. Versions of Go are held by their second number, such as 24 for Go 1.24.

use super::solution::{MODULE, Method, Solution};
use super::source::HARNESS;
use squall::cli::lab::Trouble;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

/// The oldest Go that fetches a newer one by itself, and the oldest that builds the harness.
const OLDEST_GO: u32 = 21;
const HARNESS_GO: u32 = 24;

/// Go's lines about the copy that would mislead the user: the headings of packages, and commands to run.
const HIDDEN_LINES: [&str; 3] = ["# ", "\tcd ", "\tgo get "];

macro_rules! files {
    ($($name:literal)*) => { &[$(($name, include_str!(concat!("../../../../go/", $name)))),*] };
}

/// Squall's Go package and the harness.
const SOURCES: &[(&str, &str)] = files! {
    "choices.go" "content.go" "effects.go" "exports_wasip1.go" "files_wasip1.go" "go.mod" "journal.go"
    "serve.go" "squall.go" "traits.go" "wire.go"
    "lab/blocked.go" "lab/cluster.go" "lab/deadlock/deadlock.go" "lab/describe.go" "lab/elections.go"
    "lab/fields.go" "lab/findings.go" "lab/indexes.go" "lab/infer.go" "lab/inferbase.go" "lab/infercalls.go"
    "lab/inferindexes.go" "lab/inferlog.go" "lab/instance.go" "lab/judgechanges.go" "lab/judgeentries.go"
    "lab/judgeleader.go" "lab/judgevote.go" "lab/lab.go" "lab/labgob/decode.go" "lab/labgob/encode.go"
    "lab/labgob/labgob.go" "lab/labgob/plan.go" "lab/labrpc/labrpc.go" "lab/layout.go" "lab/memory.go"
    "lab/network.go" "lab/node.go" "lab/rules.go" "lab/samples.go" "lab/service.go" "lab/shim/library.go"
    "lab/shim/locks.go" "lab/shim/loops.go" "lab/storage.go" "lab/story.go" "lab/survey.go" "lab/sync/sync.go"
    "lab/warm.go" "lab/confirm.go" "lab/course.go" "lab/infersaves.go" "lab/shim/sends.go"
};

/// The user's installation of Go.
pub(super) struct Go {
    /// The folder of its own packages.
    pub(super) library: PathBuf,
    /// The folders of its `GOPATH`.
    pub(super) path: Vec<PathBuf>,
}

impl Go {
    /// Asks the program `go` on the `PATH` for its version and its folders.
    ///
    /// # Errors
    /// If Go is missing or too old.
    pub(super) fn find() -> Result<Self, Trouble> {
        let help =
            format!("help: install Go 1.{HARNESS_GO} or later from go.dev, so that `go version` works");

        // With `local`, the installed Go answers, and does not fetch the one that a `go.mod` asks for.
        let mut go = Command::new("go");
        go.args(["env", "GOVERSION", "GOROOT", "GOPATH"]).env("GOTOOLCHAIN", "local");
        let answer = go.output().map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => {
                Trouble::BadInput(format!("the program `go` is not installed\n{help}"))
            }
            _ => Trouble::Failed(format!("`go` can't be started: {error}")),
        })?;

        let answer = String::from_utf8_lossy(&answer.stdout);
        let mut lines = answer.lines();
        let version = lines.next().unwrap_or_default();
        let root = lines.next().unwrap_or_default();
        let path = lines.next().unwrap_or_default();

        if minor(version).is_none_or(|minor| minor < OLDEST_GO) {
            return Err(Trouble::BadInput(format!("your Go is too old to build a module\n{help}")));
        }
        Ok(Self { library: Path::new(root).join("src"), path: std::env::split_paths(path).collect() })
    }

    /// The bytes of the module.
    ///
    /// # Errors
    /// With the compiler's messages, in the user's own paths.
    pub(super) fn build(&self, solution: &Solution) -> Result<Vec<u8>, Trouble> {
        let failed =
            |error: io::Error| Trouble::Failed(format!("the copy of the solution can't be built: {error}"));
        let workspace = tempfile::tempdir().map_err(failed)?;
        write_workspace(workspace.path(), solution).map_err(failed)?;

        // With the tag `appengine`, packages such as logrus do without system calls that a module lacks.
        let mut go = go_in(workspace.path());
        go.envs([("GOOS", "wasip1"), ("GOARCH", "wasm")]);
        go.args(["build", "-tags=appengine", "-trimpath", "-buildmode=c-shared"]);
        go.args(["-o", "lab.wasm", "./squall/main"]);
        let built = go.output().map_err(failed)?;

        if !built.status.success() {
            let messages = String::from_utf8_lossy(&built.stderr);
            return Err(Trouble::BadInput(explain_failed_build(&messages, workspace.path(), solution)));
        }
        fs::read(workspace.path().join("lab.wasm")).map_err(failed)
    }
}

/// The compiler's messages about a solution, with help.
fn explain_failed_build(messages: &str, workspace: &Path, solution: &Solution) -> String {
    let folder = solution.folder.display();
    let messages = in_own_paths(messages, solution);

    // Code that compiles for the user's machine has no mistake, but needs something that a module lacks.
    if compiles_natively(workspace) {
        format!(
            "{folder} does not compile for WebAssembly\n{messages}help: your code runs as a module, without \
             cgo and most system calls; see \"Limits\" in docs/lab.md"
        )
    } else {
        format!(
            "{folder} does not compile\n{messages}help: correct these errors; if `go build` accepts your \
             code, see \"Limits\" in docs/lab.md for the packages that Squall replaces"
        )
    }
}

/// The command `go` in the workspace of a copy.
fn go_in(workspace: &Path) -> Command {
    let mut go = Command::new("go");
    go.current_dir(workspace).env("GOWORK", workspace.join("go.work"));
    go.envs([("GO111MODULE", "on"), ("GOFLAGS", "-buildvcs=false")]);
    go
}

/// Whether the copy of a solution compiles for the user's own machine.
fn compiles_natively(workspace: &Path) -> bool {
    let built = go_in(workspace).args(["build", &format!("./{MODULE}/0")]).output();
    built.is_ok_and(|built| built.status.success())
}

/// The second number of a version of Go, such as 24 in `go1.24.2`.
fn minor(version: &str) -> Option<u32> {
    let (_, rest) = version.split_once("1.")?;
    rest.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}

/// Writes a workspace of two modules. So the solution keeps its own version of the language and of the
/// library's behaviour.
fn write_workspace(folder: &Path, solution: &Solution) -> io::Result<()> {
    for (name, text) in SOURCES {
        write_file(&folder.join("squall").join(name), text)?;
    }
    write_file(&folder.join("squall/main/main.go"), &main_package(&solution.places.methods))?;

    for file in &solution.files {
        write_file(&folder.join(MODULE).join(&file.name), &file.text)?;
    }
    write_file(&folder.join("go.work"), &go_work(&solution.go_version))
}

/// Writes a file, and makes its folder if that is missing.
fn write_file(path: &Path, text: &str) -> io::Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    fs::write(path, text)
}

/// The file `go.work` for a solution with this language version, such as `1.22` or `1.25.3`.
fn go_work(solution_version: &str) -> String {
    let solution_minor = minor(solution_version).unwrap_or(OLDEST_GO);

    // A workspace needs a version that is at least that of each of its modules, down to the third number.
    let has_third_number = solution_version.matches('.').count() > 1;
    let version = if solution_minor >= HARNESS_GO && has_third_number {
        solution_version.to_owned()
    } else {
        format!("1.{}.0", solution_minor.max(HARNESS_GO))
    };

    // The library behaves as in the solution's version. But `rand.Seed` has to work in any, for the harness.
    let library_minor = solution_minor.max(OLDEST_GO);
    format!(
        "go {version}\nuse ./squall\nuse ./{MODULE}\ngodebug default=go1.{library_minor}\n\
         godebug randseednop=0\n"
    )
}

/// The module's package `main`, which hands the solution's `Make` and these methods to the harness.
fn main_package(methods: &[Method]) -> String {
    // Each method is looked up by a constant name, so that Go's linker keeps only methods of these names.
    let mut list = String::new();
    for Method { name, file_and_line } in methods {
        let place = file_and_line.replace('`', "'");
        let lookup = format!("func(it reflect.Value) reflect.Value {{ return it.MethodByName(\"{name}\") }}");
        list += &format!("{{Name: \"{name}\", Place: `{place}`, Of: {lookup}}},\n");
    }

    // The variable uses the import of `reflect` if there is no method.
    format!(
        "package main\n\
         import (\n\"reflect\"\n\"{HARNESS}\"\nraft \"{MODULE}/0\"\n)\n\
         var _ reflect.Value\n\
         func init() {{\n\
         lab.Serve(lab.Solution{{Make: raft.Make, Methods: []lab.Method{{\n{list}}}}})\n\
         }}\n\
         func main() {{}}\n"
    )
}

/// Go's messages with the user's folders in place of those of the copy.
fn in_own_paths(messages: &str, solution: &Solution) -> String {
    let mut text = String::new();
    for line in messages.lines() {
        if !HIDDEN_LINES.iter().any(|beginning| line.starts_with(beginning)) {
            text += line;
            text.push('\n');
        }
    }

    // The user knows the harness's packages by their short names, and Go's advice is about the copy.
    text = text.replace(&format!("{HARNESS}/"), "");
    text = text.replace("; to add it:", "; add it to your go.mod with `go get`");

    // Package `n` is `solution/n` in the copy. Higher numbers go first, as `solution/10` begins like
    // `solution/1`. The Raft, which is package 0, is shown as the user has named it.
    let here = std::env::current_dir().and_then(|folder| folder.canonicalize()).unwrap_or_default();
    for (number, folder) in solution.packages.iter().enumerate().rev() {
        let shown = if number == 0 { &solution.folder } else { folder.strip_prefix(&here).unwrap_or(folder) };
        for separator in ['/', '\\'] {
            text = text.replace(&format!("{MODULE}{separator}{number}"), &shown.to_string_lossy());
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_of_the_harness_is_taken_in() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../go");
        for folder in ["", "lab/", "lab/deadlock/", "lab/labgob/", "lab/labrpc/", "lab/shim/", "lab/sync/"] {
            for file in fs::read_dir(root.join(folder)).expect("a folder") {
                let name = format!("{folder}{}", file.expect("a file").file_name().to_string_lossy());
                let is_needed = name.ends_with(".go") && !name.ends_with("_test.go");
                assert!(!is_needed || SOURCES.iter().any(|(known, _)| *known == name), "{name}");
            }
        }
    }

    #[test]
    fn a_workspace_is_as_new_as_both_of_its_modules() {
        for (solution, workspace, library) in
            [("1.15", "1.24.0", 21), ("1.25", "1.25.0", 25), ("1.25.3", "1.25.3", 25)]
        {
            let text = go_work(solution);
            assert!(text.starts_with(&format!("go {workspace}\n")), "{text}");
            assert!(text.contains(&format!("default=go1.{library}\n")), "{text}");
        }
    }

    #[test]
    fn versions_are_read() {
        assert_eq!(
            ["go1.26.8", "1.15", "go1.25rc1", "devel", ""].map(minor),
            [Some(26), Some(15), Some(25), None, None]
        );
    }
}

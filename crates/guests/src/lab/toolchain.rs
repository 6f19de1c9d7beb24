//! Builds a module from the copy of a solution and the harness, with the user's Go.

use super::solution::{MODULE, Solution};
use super::source::HARNESS;
use squall::cli::lab::Trouble;
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

/// The oldest Go that fetches a newer one by itself, and the oldest that builds the harness.
const OLDEST_GO: u32 = 21;
const HARNESS_GO: u32 = 24;

macro_rules! files {
    ($($name:literal)*) => { &[$(($name, include_str!(concat!("../../../../go/", $name)))),*] };
}

/// Squall's Go package and the harness.
const SOURCES: &[(&str, &str)] = files! {
    "effects.go" "exports_wasip1.go" "files_wasip1.go" "go.mod" "journal.go" "lab/blocked.go"
    "lab/deadlock/deadlock.go" "lab/describe.go" "lab/fields.go" "lab/infer.go" "lab/instance.go"
    "lab/lab.go" "lab/labgob/decode.go" "lab/labgob/encode.go" "lab/labgob/labgob.go" "lab/labgob/plan.go"
    "lab/labrpc/labrpc.go" "lab/layout.go" "lab/memory.go" "lab/network.go" "lab/node.go" "lab/rules.go"
    "lab/samples.go" "lab/service.go" "lab/shim/library.go" "lab/shim/locks.go" "lab/shim/loops.go"
    "lab/storage.go" "lab/story.go" "lab/survey.go" "lab/sync/sync.go" "serve.go" "squall.go" "traits.go"
    "choices.go" "wire.go"
    "lab/findings.go" "lab/infercalls.go" "lab/inferlog.go" "lab/indexes.go" "lab/inferindexes.go"
};

/// The user's installation of Go.
pub(super) struct Go {
    /// The folder of its own packages.
    pub(super) library: PathBuf,
    /// The folders of its `GOPATH`.
    pub(super) path: Vec<PathBuf>,
}

impl Go {
    /// # Errors
    /// If Go is missing or too old.
    pub(super) fn find() -> Result<Self, Trouble> {
        let help =
            format!("help: install Go 1.{HARNESS_GO} or later from go.dev, so that `go version` works");
        let asked = Command::new("go")
            .args(["env", "GOVERSION", "GOROOT", "GOPATH"])
            .env("GOTOOLCHAIN", "local")
            .output();
        let answer = asked.map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => {
                Trouble::BadInput(format!("the program `go` is not installed\n{help}"))
            }
            _ => Trouble::Failed(format!("`go` can't be started: {error}")),
        })?;
        let text = String::from_utf8_lossy(&answer.stdout);
        let [version, root, path] = [0, 1, 2].map(|line| text.lines().nth(line).unwrap_or_default());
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
        let folder = tempfile::tempdir().map_err(failed)?;
        write_workspace(folder.path(), solution).map_err(failed)?;
        let mut go = go_in(folder.path());
        go.envs([("GOOS", "wasip1"), ("GOARCH", "wasm")]);
        // With this tag packages such as logrus do without system calls that a module lacks.
        go.args([
            "build",
            "-tags=appengine",
            "-trimpath",
            "-buildmode=c-shared",
            "-o",
            "lab.wasm",
            "./squall/main",
        ]);
        let built = go.output().map_err(failed)?;
        if !built.status.success() {
            let messages = in_own_paths(&String::from_utf8_lossy(&built.stderr), solution);
            let problem = if compiles_natively(folder.path()) {
                format!(
                    "does not compile for WebAssembly\n{messages}help: your code runs as a module, without \
                     cgo and most system calls; see \"Limits\" in docs/lab.md"
                )
            } else {
                format!(
                    "does not compile\n{messages}help: correct these errors; if `go build` accepts your \
                     code, see \"Limits\" in docs/lab.md for the packages that Squall replaces"
                )
            };
            return Err(Trouble::BadInput(format!("{} {problem}", solution.folder.display())));
        }
        fs::read(folder.path().join("lab.wasm")).map_err(failed)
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
    rest.split(|it: char| !it.is_ascii_digit()).next()?.parse().ok()
}

/// Writes a workspace of two modules. So the solution keeps its own version of the language and of the
/// library's behaviour.
fn write_workspace(folder: &Path, solution: &Solution) -> io::Result<()> {
    let own = minor(&solution.go_version).unwrap_or(OLDEST_GO);
    let version = if own >= HARNESS_GO && solution.go_version.matches('.').count() > 1 {
        solution.go_version.clone()
    } else {
        format!("1.{}.0", own.max(HARNESS_GO))
    };
    let workspace = format!(
        "go {version}\nuse ./squall\nuse ./{MODULE}\ngodebug default=go1.{}\ngodebug randseednop=0\n",
        own.max(OLDEST_GO)
    );
    let write = |name: String, text: &str| {
        let path = folder.join(name);
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::write(path, text)
    };
    SOURCES.iter().try_for_each(|(name, text)| write(format!("squall/{name}"), text))?;
    solution.files.iter().try_for_each(|(name, text)| write(format!("{MODULE}/{name}"), text))?;
    write("squall/main/main.go".into(), &main_package(solution))?;
    write("go.work".into(), &workspace)
}

fn main_package(solution: &Solution) -> String {
    let mut methods = String::new();
    for (name, place) in &solution.methods {
        let lookup = format!("func(it reflect.Value) reflect.Value {{ return it.MethodByName(\"{name}\") }}");
        let _ =
            writeln!(methods, "{{Name: \"{name}\", Place: `{}`, Of: {lookup}}},", place.replace('`', "'"));
    }
    format!(
        "package main\nimport (\n\"reflect\"\n\"{HARNESS}\"\nraft \"{MODULE}/0\"\n)\nvar _ reflect.Value\n\
         func init() {{\nlab.Serve(lab.Solution{{Make: raft.Make, Methods: []lab.Method{{\n{methods}}}}})\n}}\nfunc main() {{}}\n"
    )
}

/// Go's messages with the user's folders in place of those of the copy.
fn in_own_paths(messages: &str, solution: &Solution) -> String {
    let here = std::env::current_dir().and_then(|it| it.canonicalize()).unwrap_or_default();
    let lines = messages
        .lines()
        .filter(|line| !["# ", "\tcd ", "\tgo get "].iter().any(|it| line.starts_with(it)))
        .map(|line| format!("{line}\n"));
    let mut text = lines.collect::<String>().replace(&format!("{HARNESS}/"), "");
    // Go's advice is about the copy.
    text = text.replace("; to add it:", "; add it to your go.mod with `go get`");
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
    fn versions_are_read() {
        assert_eq!(
            ["go1.26.8", "1.15", "go1.25rc1", "devel", ""].map(minor),
            [Some(26), Some(15), Some(25), None, None]
        );
    }
}

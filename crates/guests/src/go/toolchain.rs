//! Builds a WebAssembly module from the copy of a package and a harness, with the user's Go.
//!
//! The build takes place in a temporary workspace of two Go modules: `squall`, whose sources are part of this
//! program, and the copy. Versions of Go are held by their second number, such as 24 for Go 1.24.

use super::module_copy::ModuleCopy;
use super::{MODULE, SQUALL};
use squall_system::lab::Trouble;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

/// The oldest Go that fetches a newer one by itself, and the oldest that builds the harness.
const OLDEST_GO: u32 = 21;
const HARNESS_GO: u32 = 27;

/// Go's lines about the copy that would mislead the user: the headings of packages, and commands to run.
const HIDDEN_LINES: [&str; 3] = ["# ", "\tcd ", "\tgo get "];

macro_rules! files {
    ($($name:literal)*) => { &[$(($name, include_str!(concat!("../../../../go/", $name)))),*] };
}

/// Squall's Go package and the harnesses.
const SOURCES: &[(&str, &str)] = files! {
    "choices.go" "content.go" "effects.go" "exports_wasip1.go" "files_wasip1.go" "go.mod" "journal.go"
    "knobs.go" "serve.go" "squall.go" "traits.go" "wire.go"
    "lab/blocked.go" "lab/cluster.go" "lab/deadlock/deadlock.go" "lab/describe.go" "lab/elections.go"
    "lab/fields.go" "lab/findings.go" "lab/indexes.go" "lab/infer.go" "lab/inferbase.go" "lab/infercalls.go"
    "lab/inferindexes.go" "lab/inferlog.go" "lab/instance.go" "lab/judgechanges.go" "lab/judgeentries.go"
    "lab/judgeleader.go" "lab/judgevote.go" "lab/lab.go" "lab/labgob/decode.go" "lab/labgob/encode.go"
    "lab/labgob/labgob.go" "lab/labgob/plan.go" "lab/labrpc/labrpc.go" "lab/layout.go" "lab/memory.go"
    "lab/network.go" "lab/node.go" "lab/rules.go" "lab/samples.go" "lab/service.go" "lab/shim/library.go"
    "lab/shim/locks.go" "lab/shim/loops.go" "lab/storage.go" "lab/story.go" "lab/survey.go" "lab/sync/sync.go"
    "lab/warm.go" "lab/confirm.go" "lab/course.go" "lab/infersaves.go" "lab/shim/sends.go"
    "lab/package.go" "lab/packagecommands.go" "lab/packageinfer.go" "lab/packagelog.go" "lab/packagenode.go"
    "lab/packagecampaign.go" "lab/packagenaps.go" "lab/packagetrial.go" "lab/packagerestart.go"
    "lab/packagerivals.go" "lab/packagewaits.go" "lab/goroutines.go" "lab/shim/waits.go"
    "netrpc/netrpc.go" "netrpc/rpc/alone.go" "netrpc/rpc/client.go" "netrpc/rpc/http.go" "netrpc/rpc/rpc.go"
    "netrpc/rpc/server.go" "netrpc/tcp/conn.go" "netrpc/tcp/dial.go" "netrpc/tcp/host.go" "netrpc/tcp/http.go"
    "netrpc/tcp/listen.go" "netrpc/tcp/segment.go" "netrpc/tcp/stream.go"
};

/// What a module is built from.
pub(crate) struct Build<'a> {
    /// The folder of the first package, as the user has named it.
    pub(crate) folder: &'a Path,
    pub(crate) copy: &'a ModuleCopy,
    /// The text of the module's package `main`.
    pub(crate) main: String,
    /// The build tags that the harness needs.
    pub(crate) tags: &'a [&'a str],
    /// The page whose section "Limits" says what can't be built.
    pub(crate) guide: &'a str,
}

/// The user's installation of Go.
pub(crate) struct Go {
    /// The folder of its own packages.
    pub(crate) library: PathBuf,
    /// The folders of its `GOPATH`.
    pub(crate) path: Vec<PathBuf>,
}

impl Go {
    /// Asks the program `go` on the `PATH` for its version and its folders.
    ///
    /// # Errors
    /// If Go is missing or too old.
    pub(crate) fn find() -> Result<Self, Trouble> {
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
    pub(crate) fn build(&self, build: &Build<'_>) -> Result<Vec<u8>, Trouble> {
        let failed =
            |error: io::Error| Trouble::Failed(format!("the copy of your code can't be built: {error}"));
        let workspace = tempfile::tempdir().map_err(failed)?;
        write_workspace(workspace.path(), build).map_err(failed)?;

        let mut go = go_in(workspace.path(), build);
        go.envs([("GOOS", "wasip1"), ("GOARCH", "wasm")]);
        go.args(["build", "-trimpath", "-buildmode=c-shared"]);
        go.args(["-o", "module.wasm", "./squall/main"]);
        let built = go.output().map_err(failed)?;

        if !built.status.success() {
            let messages = String::from_utf8_lossy(&built.stderr);
            return Err(Trouble::BadInput(explain_failed_build(&messages, workspace.path(), build)));
        }
        fs::read(workspace.path().join("module.wasm")).map_err(failed)
    }
}

/// The compiler's messages about the user's code, with help.
fn explain_failed_build(messages: &str, workspace: &Path, build: &Build<'_>) -> String {
    let (folder, guide) = (build.folder.display(), build.guide);
    let messages = in_own_paths(messages, build);

    // Code that compiles for the user's machine has no mistake, but needs something that a module lacks.
    if compiles_natively(workspace, build) {
        format!(
            "{folder} does not compile for WebAssembly\n{messages}help: your code runs as a module, without \
             cgo and most system calls; see \"Limits\" in {guide}"
        )
    } else {
        format!(
            "{folder} does not compile\n{messages}help: correct these errors; if `go build` accepts your \
             code, see \"Limits\" in {guide} for the packages that Squall replaces"
        )
    }
}

/// The command `go` in the workspace of a copy.
fn go_in(workspace: &Path, build: &Build<'_>) -> Command {
    let mut go = Command::new("go");
    go.current_dir(workspace).env("GOWORK", workspace.join("go.work"));

    // With the tag `appengine`, packages such as logrus do without system calls that a module lacks.
    let tags = [&["appengine"], build.tags].concat().join(",");
    go.env("GO111MODULE", "on").env("GOFLAGS", format!("-buildvcs=false -tags={tags}"));
    go
}

/// Whether the copy compiles for the user's own machine.
fn compiles_natively(workspace: &Path, build: &Build<'_>) -> bool {
    let built = go_in(workspace, build).args(["build", "-o", "native", "./squall/main"]).output();
    built.is_ok_and(|built| built.status.success())
}

/// The second number of a version of Go, such as 24 in `go1.24.2`.
pub(super) fn minor(version: &str) -> Option<u32> {
    let (_, rest) = version.split_once("1.")?;
    rest.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}

/// Writes a workspace of two modules. So the user's code keeps its own version of the language and of the
/// library's behaviour.
fn write_workspace(folder: &Path, build: &Build<'_>) -> io::Result<()> {
    for (name, text) in SOURCES {
        write_file(&folder.join("squall").join(name), text)?;
    }
    write_file(&folder.join("squall/main/main.go"), &build.main)?;

    for file in &build.copy.files {
        write_file(&folder.join(MODULE).join(&file.name), &file.text)?;
    }
    write_file(&folder.join("go.work"), &go_work(&build.copy.go_version))
}

/// Writes a file, and makes its folder if that is missing.
fn write_file(path: &Path, text: &str) -> io::Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    fs::write(path, text)
}

/// The file `go.work` for code with this language version, such as `1.22` or `1.25.3`.
fn go_work(own_version: &str) -> String {
    let own_minor = minor(own_version).unwrap_or(OLDEST_GO);

    // A workspace needs a version that is at least that of each of its modules, down to the third number.
    let has_third_number = own_version.matches('.').count() > 1;
    let version = if own_minor >= HARNESS_GO && has_third_number {
        own_version.to_owned()
    } else {
        format!("1.{}.0", own_minor.max(HARNESS_GO))
    };

    // The library behaves as in the code's own version. But `rand.Seed` has to work in any, for the harness.
    let library_minor = own_minor.max(OLDEST_GO);
    format!(
        "go {version}\nuse ./squall\nuse ./{MODULE}\ngodebug default=go1.{library_minor}\n\
         godebug randseednop=0\n"
    )
}

/// Go's messages with the user's folders in place of those of the copy.
fn in_own_paths(messages: &str, build: &Build<'_>) -> String {
    let mut text = String::new();
    for line in messages.lines() {
        if !HIDDEN_LINES.iter().any(|beginning| line.starts_with(beginning)) {
            text += line;
            text.push('\n');
        }
    }

    // The user knows the harness's packages by their short names, and Go's advice is about the copy.
    for harness in ["lab", "netrpc"] {
        text = text.replace(&format!("{SQUALL}/{harness}/"), "");
    }
    text = text.replace("; to add it:", "; add it to your go.mod with `go get`");

    build.copy.in_own_paths(text, build.folder)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_of_the_harness_is_taken_in() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../go");
        let of_lab = ["lab/", "lab/deadlock/", "lab/labgob/", "lab/labrpc/", "lab/shim/", "lab/sync/"];
        for folder in ["", "netrpc/", "netrpc/rpc/", "netrpc/tcp/"].into_iter().chain(of_lab) {
            for file in fs::read_dir(root.join(folder)).expect("a folder") {
                let name = format!("{folder}{}", file.expect("a file").file_name().to_string_lossy());
                let is_needed = name.ends_with(".go") && !name.ends_with("_test.go");
                assert!(!is_needed || SOURCES.iter().any(|(known, _)| *known == name), "{name}");
            }
        }
    }

    #[test]
    fn a_workspace_is_as_new_as_both_of_its_modules() {
        for (solution, workspace, library) in [
            ("1.15", "1.27.0", 21),
            ("1.25.3", "1.27.0", 25),
            ("1.28", "1.28.0", 28),
            ("1.28.3", "1.28.3", 28),
        ] {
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

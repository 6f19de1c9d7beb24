//! A solution on the user's disk: where it is, its year, and the files of its copy. Nothing is written there.

use super::event::function_of;
use super::source::{HARNESS, Import, Source, last_element};
use super::toolchain::Go;
use squall_core::collections::SharedSort;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The name of the Go module that holds the copy. The harness knows the solution's code by it.
pub(super) const MODULE: &str = "solution";

/// How far below the given folder a solution is looked for, and in how many folders.
const DEEPEST: usize = 4;
const MOST_FOLDERS: usize = 5_000;

/// Through how many calls an assignment is looked for. Deeper ones mostly belong to other goroutines.
const DEEPEST_CALL: usize = 3;

/// Maximum size of a file of Go, in bytes.
const LONGEST_FILE: u64 = 16 << 20;

/// The language version of a solution without `go.mod`: the last one before loop variables changed.
const GOPATH_VERSION: &str = "1.21";

/// A year of the lab, as far as its files tell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Year(pub(super) u16);

impl Year {
    /// Whether all solutions of the year have the same method `Snapshot`.
    pub(super) const fn has_snapshots(self) -> bool {
        self.0 >= 2021
    }

    /// Whether its tests limit the bytes of RPCs, and demand a first term above 0.
    pub(super) const fn limits_bytes(self) -> bool {
        self.0 >= 2020
    }

    /// Whether its tester restores the service from the persister's snapshot at a restart.
    pub(super) const fn reads_saved_snapshots(self) -> bool {
        self.0 >= 2022
    }

    /// Whether its tester lets an index come again on `applyCh` when there are snapshots.
    pub(super) const fn allows_repeats(self) -> bool {
        self.0 <= 2021
    }
}

/// A solution, ready to be built.
pub(super) struct Solution {
    /// The folder of `raft.go`.
    pub(super) folder: PathBuf,
    pub(super) year: Year,
    /// The files of the copy, by their paths within its module.
    pub(super) files: Vec<(String, String)>,
    /// The user's folder of each package. Package `n` is the folder `n` of the copy; the first is the Raft.
    pub(super) packages: Vec<PathBuf>,
    /// The language version of its code.
    pub(super) go_version: String,
    /// Its exported methods, each with file and line.
    pub(super) methods: Vec<(String, String)>,
    /// Where it sends on `applyCh`, and where it declares functions that save or read its state.
    pub(super) apply_places: Vec<String>,
    pub(super) persist_places: Vec<String>,
    /// The places that assign to a field, by the field's name.
    assignments: BTreeMap<String, Vec<String>>,
    /// The names that each function calls.
    callees: BTreeMap<String, BTreeSet<String>>,
    /// Whether it has code for the part `persistence`, be it ever called or not.
    pub(super) has_persistence: bool,
    /// The environment variables that it reads.
    pub(super) variables: BTreeSet<String>,
}

/// Finds the folders of imported packages.
struct Imports {
    /// Beginnings of import paths, each with the folder that it stands for.
    roots: Vec<(String, PathBuf)>,
    /// The folder of Go's own packages.
    library: PathBuf,
}

type Files = Vec<(String, String)>;

impl Solution {
    /// Reads the solution in a folder.
    ///
    /// # Errors
    /// What is wrong, and what helps.
    pub(super) fn read(folder: PathBuf, go: &Go) -> Result<Self, String> {
        let all = go_files(&folder)?;
        let absolute = folder.canonicalize().map_err(|error| unreadable(&folder, &error))?;
        let module =
            absolute.ancestors().find_map(|it| Some((it, fs::read_to_string(it.join("go.mod")).ok()?)));
        let directive = |word: &str| {
            let mut lines = module.iter().flat_map(|(_, text)| text.lines().map(str::split_whitespace));
            lines
                .find_map(|mut words| (words.next() == Some(word)).then(|| words.next())?)
                .map(|it| it.trim_matches('"'))
        };
        let network = all.iter().find_map(|(_, text)| network_prefix(text)).unwrap_or_default();
        let mut roots = Vec::new();
        roots.extend(
            module.as_ref().zip(directive("module")).map(|(it, name)| (format!("{name}/"), it.0.to_owned())),
        );
        roots.extend(absolute.parent().map(|parent| (network.to_owned(), parent.to_owned())));
        if module.is_none() {
            // Before modules, other people's packages were copied into these folders.
            let vendors = absolute.ancestors().take(3).map(|it| it.join("vendor"));
            roots
                .extend(vendors.chain(go.path.iter().map(|it| it.join("src"))).map(|it| (String::new(), it)));
        }
        let mut solution = Self {
            year: year(&all, network),
            folder,
            files: Vec::new(),
            packages: vec![absolute.clone()],
            go_version: directive("go").unwrap_or(GOPATH_VERSION).to_owned(),
            methods: Vec::new(),
            apply_places: Vec::new(),
            persist_places: Vec::new(),
            assignments: BTreeMap::new(),
            callees: BTreeMap::new(),
            has_persistence: false,
            variables: BTreeSet::new(),
        };
        let own = without_tester(all);
        solution.index(&own);
        let needs_others = solution.copy(own, &Imports { roots, library: go.library.clone() })?;
        let mut manifest = format!("module {MODULE}\ngo {}\n", solution.go_version);
        if let Some((root, text)) = module.filter(|_| needs_others) {
            manifest += &requirements(&text, root);
            solution
                .files
                .extend(fs::read_to_string(root.join("go.sum")).ok().map(|it| ("go.sum".into(), it)));
        }
        solution.files.push(("go.mod".into(), manifest));
        Ok(solution)
    }

    /// An exported method with its place, as in `Start (raft.go:12)`.
    pub(super) fn place_of_method(&self, wanted: &str) -> Option<String> {
        let (name, place) = self.methods.iter().find(|(name, _)| name == wanted)?;
        Some(format!("{name} ({place})"))
    }

    /// The places that assign to a field in this function, or else in the nearest of the functions that it
    /// calls.
    pub(super) fn assignments_below(&self, function: &str, field: &str) -> Vec<&str> {
        let mut reached = BTreeSet::from([function]);
        for _ in 0..=DEEPEST_CALL {
            let places = self.assignments.get(field).into_iter().flatten().map(String::as_str);
            let near = Vec::from_iter(places.filter(|place| reached.contains(function_of(place))));
            if !near.is_empty() {
                return near;
            }

            let callees = reached.iter().filter_map(|caller| self.callees.get(*caller));
            reached = callees.flatten().map(String::as_str).collect();
        }
        Vec::new()
    }

    /// These calls without the first, if that only wraps labrpc's `Call`, as the course's `sendRequestVote`
    /// does.
    pub(super) fn without_wrapper<'a>(&self, calls: &'a str) -> &'a str {
        let is_wrapper =
            self.callees.get(function_of(calls)).is_some_and(|names| names.iter().all(|name| name == "Call"));
        calls.split_once(", from ").filter(|_| is_wrapper).map_or(calls, |(_, callers)| callers)
    }

    /// Notes the places that reports name.
    fn index(&mut self, files: &Files) {
        for (name, text) in files {
            let source = Source::new(text);
            self.has_persistence |= source.has_persistence();

            let functions = Vec::from_iter(source.functions());
            let around = |line: usize| functions.iter().rfind(|function| function.line <= line);
            let place_of =
                |line: usize| around(line).map(|function| format!("{} ({name}:{line})", function.name));

            self.apply_places.extend(source.apply_lines().filter_map(place_of));
            for field in source.assigned_fields() {
                self.assignments.entry(field.text.into()).or_default().extend(place_of(field.line));
            }
            for callee in source.called_names() {
                if let Some(caller) = around(callee.line) {
                    self.callees.entry(caller.name.into()).or_default().insert(callee.text.into());
                }
            }

            for function in &functions {
                let place = format!("{name}:{}", function.line);
                let lower = function.name.to_ascii_lowercase();
                // `MakePersister` and `PersistBytes` come with the course, and save nothing.
                let is_about_state =
                    lower.contains("persist") && !lower.contains("persister") && lower != "persistbytes";
                if is_about_state || function.name == "Make" {
                    self.persist_places.push(format!("{} ({place})", function.name));
                }
                let is_new = !self.methods.iter().any(|(known, _)| known == function.name);
                if function.is_method && function.name.starts_with(char::is_uppercase) && is_new {
                    self.methods.push((function.name.into(), place));
                }
            }
        }
    }

    /// Copies the Raft's package and the user's packages that it needs. Returns whether they need other
    /// modules.
    fn copy(&mut self, mut files: Files, imports: &Imports) -> Result<bool, String> {
        let (mut loops, mut needs_others, mut annotations) = (0, false, BTreeSet::new());
        for number in 0.. {
            let Some(folder) = self.packages.get(number).cloned() else { break };
            if number > 0 {
                files = go_files(&folder)?;
            }
            if number > 0 && is_tester(&folder.to_string_lossy()) {
                files.retain(|(_, text)| Source::new(text).declares_type("Persister"));
                let package =
                    files.first().and_then(|(_, text)| Source::new(text).package()).unwrap_or("tester");
                let stubs = annotations
                    .iter()
                    .map(|name| format!("func {name}(...interface{{}}) int64 {{ return 0 }}\n"));
                files.push((
                    "annotation.go".into(),
                    format!("package {package}\n{}", stubs.collect::<String>()),
                ));
            }
            for (name, text) in &files {
                let source = Source::new(text);
                self.variables.extend(source.variables().map(str::to_owned));
                for import in source.imports.iter().filter(|it| stand_in(it).is_none()) {
                    match imports.folder(import.path, &folder) {
                        Some(other) if !self.packages.contains(&other) => self.packages.push(other),
                        Some(_) => {}
                        None => needs_others |= !imports.library.join(import.path).is_dir(),
                    }
                    if is_tester(import.path) {
                        let used = [import.name, "tester"].into_iter().flat_map(|name| source.selected(name));
                        annotations.extend(used.filter(|it| it.contains("Annotat")).map(str::to_owned));
                    }
                }
                let own = |path: &str| {
                    self.packages.iter().position(|it| Some(it) == imports.folder(path, &folder).as_ref())
                };
                let redirect = |it: &Import<'_>| {
                    stand_in(it).or_else(|| own(it.path).map(|at| format!("{MODULE}/{at}")))
                };
                let copy = source.copy(redirect, &mut loops);
                self.files.push((format!("{number}/{name}"), copy));
            }
        }
        Ok(needs_others)
    }
}

impl Imports {
    /// The user's folder that an import of a package in this folder names.
    fn folder(&self, path: &str, from: &Path) -> Option<PathBuf> {
        if path.starts_with('.') {
            return from.join(path).canonicalize().ok();
        }
        let roots = self.roots.iter().filter(|_| !self.library.join(path).is_dir());
        let mut folders =
            roots.filter_map(|(prefix, root)| root.join(path.strip_prefix(prefix)?).canonicalize().ok());
        folders.find(|it| it.is_dir())
    }
}

/// The package that takes the place of an imported one.
fn stand_in(import: &Import<'_>) -> Option<String> {
    match (import.path, last_element(import.path)) {
        ("sync", name) | (_, name @ ("labrpc" | "labgob")) => Some(format!("{HARNESS}/{name}")),
        (_, "go-deadlock") => Some(format!("{HARNESS}/deadlock")),
        // It would only register pages for a server that can't listen.
        ("net/http/pprof", _) if import.name == "_" => Some("errors".into()),
        _ => None,
    }
}

/// Whether this is the package that has the persister from 2025 on.
fn is_tester(path: &str) -> bool {
    matches!(path.rsplit(['/', '\\']).next(), Some("tester" | "tester1"))
}

/// What stands before `labrpc` in a file's import of it.
fn network_prefix(text: &str) -> Option<&str> {
    let imports = Source::new(text).imports.into_iter();
    imports.filter(|it| last_element(it.path) == "labrpc").find_map(|it| it.path.strip_suffix("labrpc"))
}

/// Leaves out the tester's files of the Raft's package, but for helpers that the solution uses.
fn without_tester(all: Files) -> Files {
    let (tester, mut own): (Files, Files) = all.into_iter().partition(|(name, text)| {
        let source = Source::new(text);
        let is_server = matches!(name.as_str(), "server.go" | "proxy.go")
            && ["rfsrv", "Rfproxy", "TesterProxy"].iter().any(|word| source.has_word(word));
        (is_server || source.imports.iter().any(|it| it.path == "testing")) && !declares_make(text)
    });
    let sources: Vec<Source<'_>> = own.iter().map(|(_, text)| Source::new(text)).collect();
    let is_used = |name: &str| name != "init" && sources.iter().any(|it| it.has_word(name));
    let borrowed =
        tester.iter().filter_map(|(name, text)| Some((name.clone(), Source::new(text).helpers(is_used)?)));
    let borrowed: Files = borrowed.collect();
    own.extend(borrowed);
    own
}

fn year(files: &Files, network: &str) -> Year {
    let sources: Vec<Source<'_>> = files.iter().map(|(_, text)| Source::new(text)).collect();
    let has = |word: &str| sources.iter().any(|it| it.has_word(word));
    let declares = |name: &str| sources.iter().flat_map(Source::functions).any(|it| it.name == name);
    Year(match () {
        () if sources.iter().flat_map(|it| &it.imports).any(|it| is_tester(it.path)) => {
            if has("NewRfsrv") {
                2026
            } else {
                2025
            }
        }
        () if declares("Save") && !declares("SaveStateAndSnapshot") => 2023,
        () if has("ingestSnap") => 2022,
        () if has("SnapshotValid")
            && declares("Snapshot")
            && (has("applierSnap") || declares("CondInstallSnapshot")) =>
        {
            2021
        }
        () if has("UseSnapshot") && !has("CommandValid") => 2017,
        () if network.is_empty() => 2018,
        () => 2020,
    })
}

/// The lines of a `go.mod` that name other modules, with paths that hold in any folder.
fn requirements(manifest: &str, root: &Path) -> String {
    let is_own = |line: &&str| matches!(line.split_whitespace().next(), Some("module" | "go" | "toolchain"));
    let absolute = |line: &str| match line.split_once("=>") {
        Some((old, new)) if new.trim().starts_with('.') => format!("{old}=> {:?}\n", root.join(new.trim())),
        _ => format!("{line}\n"),
    };
    manifest.lines().filter(|line| !is_own(line)).map(absolute).collect()
}

fn declares_make(text: &str) -> bool {
    Source::new(text).functions().any(|it| it.name == "Make" && !it.is_method)
}

fn unreadable(path: &Path, error: &std::io::Error) -> String {
    format!("{} can't be read: {error}", path.display())
}

/// The names and texts of the files that Go would compile in a folder, sorted.
fn go_files(folder: &Path) -> Result<Files, String> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).map_err(|error| unreadable(folder, &error))? {
        let path = entry.map_err(|error| unreadable(folder, &error))?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if !name.ends_with(".go")
            || name.ends_with("_test.go")
            || name.starts_with(['.', '_'])
            || !path.is_file()
        {
            continue;
        }
        if fs::metadata(&path).is_ok_and(|it| it.len() > LONGEST_FILE) {
            return Err(format!("{} is larger than the limit of {} MiB", path.display(), LONGEST_FILE >> 20));
        }
        let bytes = fs::read(&path).map_err(|error| unreadable(&path, &error))?;
        files.push((name, String::from_utf8_lossy(&bytes).into_owned()));
    }
    files.sort_shared();
    Ok(files)
}

/// The folder of the solution at or below a path.
///
/// # Errors
/// If there is none, or several.
pub(super) fn locate(path: &Path) -> Result<PathBuf, String> {
    let help = "help: name the folder of your raft.go, such as src/raft1";
    let is_file =
        fs::metadata(path).map_err(|error| format!("{}\n{help}", unreadable(path, &error)))?.is_file();
    let parent = path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let start = if is_file { parent } else { path };
    let is_solution = |folder: &Path| {
        let files = go_files(folder)?;
        let has_network = files.iter().any(|(_, text)| network_prefix(text).is_some());
        Ok::<_, String>(has_network && files.iter().any(|(_, text)| declares_make(text)))
    };
    if is_solution(start)? {
        return Ok(start.to_owned());
    }
    let may_be_raft = |folder: &Path| {
        folder.join("raft.go").is_file()
            || folder.file_name().is_some_and(|it| it.to_string_lossy().starts_with("raft"))
    };
    let (mut level, mut found) = (vec![start.to_owned()], Vec::new());
    for _ in 0..DEEPEST {
        let below = level.iter().flat_map(fs::read_dir).flatten().flatten();
        let visible = below.filter(|it| !it.file_name().to_string_lossy().starts_with('.'));
        level = visible.map(|it| it.path()).filter(|it| it.is_dir()).take(MOST_FOLDERS).collect();
        level.sort_shared();
        found.extend(level.iter().filter(|it| may_be_raft(it) && is_solution(it) == Ok(true)).cloned());
    }
    match &found[..] {
        [only] => Ok(only.strip_prefix(".").unwrap_or(only).to_owned()),
        [] => Err(format!(
            "{} holds no solution of the Raft lab: no package there imports labrpc and has a function Make\n{help}",
            start.display()
        )),
        _ => {
            let names: Vec<String> = found.iter().take(8).map(|it| it.display().to_string()).collect();
            Err(format!(
                "{} holds several solutions\nhelp: name one of them: {}",
                start.display(),
                names.join(", ")
            ))
        }
    }
}

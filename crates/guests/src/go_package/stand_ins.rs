//! What the copy of a package uses in place of Go's network, and what has no stand-in.

use crate::go::module_copy::ModuleCopy;
use crate::go::source::{Edit, Import, Rewriting, Source};
use crate::go::{MODULE, SQUALL};
use std::path::Path;

/// How the files of a package are changed.
pub(super) const REWRITING: Rewriting = Rewriting { stand_in, edits, marks_entries: true };

/// A package that reaches the network. All its other names stay as they are.
struct Networking {
    path: &'static str,
    /// The names that `go/netrpc/tcp` has too.
    simulated: &'static [&'static str],
    /// The functions that end a run. A package may well have them in code that no node runs.
    refused: &'static [&'static str],
    /// Any of its types. Naming it keeps the import in use.
    some_type: &'static str,
}

const NETWORKING: [Networking; 5] = [
    Networking {
        path: "google.golang.org/grpc",
        simulated: &[],
        refused: &["Dial", "DialContext", "NewClient"],
        some_type: "ClientConn",
    },
    Networking {
        path: "crypto/tls",
        simulated: &[],
        refused: &["Client", "Dial", "DialWithDialer", "Listen", "NewListener", "Server"],
        some_type: "Config",
    },
    Networking { path: "os/exec", simulated: &[], refused: &["Command", "CommandContext"], some_type: "Cmd" },
    Networking {
        path: "net/http",
        simulated: &["ListenAndServe", "Serve", "Server"],
        refused: &[
            "Get",
            "Head",
            "ListenAndServeTLS",
            "NewRequest",
            "NewRequestWithContext",
            "Post",
            "PostForm",
            "ServeTLS",
        ],
        some_type: "Handler",
    },
    Networking {
        path: "net",
        simulated: &[
            "Dial",
            "DialTCP",
            "DialTimeout",
            "Dialer",
            "Listen",
            "ListenConfig",
            "ListenTCP",
            "ResolveTCPAddr",
            "TCPConn",
            "TCPListener",
        ],
        refused: &[
            "DialIP",
            "DialUDP",
            "DialUnix",
            "ListenIP",
            "ListenMulticastUDP",
            "ListenPacket",
            "ListenUDP",
            "ListenUnix",
            "LookupHost",
            "LookupIP",
            "LookupSRV",
        ],
        some_type: "Conn",
    },
];

const ONLY_RPC: &str = "help: Squall simulates net/rpc with its usual encoding; for other transports, write a \
                        module as docs/guests.md describes";

fn stand_in(import: &Import<'_>) -> Option<String> {
    match import.path {
        "net/rpc" => Some(format!("{SQUALL}/netrpc/rpc")),
        // Its locks note who holds them.
        "sync" => Some(format!("{SQUALL}/lab/sync")),
        // The workspace has it, wherever the user's `go.mod` looks for it.
        SQUALL => Some(SQUALL.to_owned()),
        _ => None,
    }
}

fn edits(source: &Source<'_>) -> Vec<Edit> {
    let mut edits: Vec<Edit> =
        source.imports.iter().flat_map(|import| network_edits(source, import)).collect();
    if !edits.is_empty() {
        edits.extend(source.new_import("squalltcp", &format!("{SQUALL}/netrpc/tcp")));
    }

    // A package `main` can't be imported. Under another name, its function `main` is never called.
    if source.package() == Some("main") {
        let name = source.tokens[1];
        edits.push(Edit { span: name.start..name.end(), text: "program".into() });
    }
    edits
}

/// Replaces the names of one imported package.
fn network_edits(source: &Source<'_>, import: &Import<'_>) -> Vec<Edit> {
    let mut edits = Vec::new();
    let Some(package) = NETWORKING.iter().find(|package| package.path == import.path) else { return edits };
    for used in source.uses(import.name) {
        let name = format!("{}.{}", import.name, used.member);
        if package.simulated.contains(&used.member) {
            edits.push(Edit { span: used.span, text: format!("squalltcp.{}", used.member) });
        } else if package.refused.contains(&used.member) {
            edits.push(Edit { span: used.span, text: format!("squalltcp.Unsimulated({name:?}, {name})") });
        }
    }

    if !edits.is_empty() {
        let text = format!("\nvar _ *{}.{}\n", import.name, package.some_type);
        edits.push(Edit::insertion(source.text.len(), text));
    }
    edits
}

/// The build tags for a copy. Users may hide their adapter behind `squall`. HTTP doubles the size of a
/// module, so the harness leaves it out if it can.
pub(super) fn tags(copy: &ModuleCopy) -> &'static [&'static str] {
    let mut imports = copy.originals.iter().flat_map(|file| Source::new(&file.text).imports);
    if imports.any(|import| import.path == "net/http") {
        &["squall"]
    } else {
        &["squall", "squall_without_http"]
    }
}

/// Checks that the nodes of a package may talk in a way that is simulated. `folder` is that of the package,
/// as the user has named it.
///
/// # Errors
/// With the place of what they use instead.
pub(super) fn check_network(copy: &ModuleCopy, folder: &Path) -> Result<(), String> {
    let mut imports = Vec::new();
    for file in &copy.originals {
        let source = Source::new(&file.text);
        let place = |offset| {
            format!(
                "{}:{}",
                copy.in_own_paths(format!("{MODULE}/{}", file.name), folder),
                source.line_at(offset)
            )
        };
        for import in &source.imports {
            if let Some(offset) = use_of_codec(&source, import) {
                return Err(format!(
                    "{}: the codecs of net/rpc are not simulated\n{ONLY_RPC}",
                    place(offset)
                ));
            }
            imports.push((import.path, place(import.literal.start)));
        }
    }

    let import_of = |wanted: &str| imports.iter().find(|(path, _)| *path == wanted);
    if import_of("net/rpc").is_some() {
        return Ok(());
    }
    Err(match ["google.golang.org/grpc", "net", "net/http"].into_iter().find_map(import_of) {
        Some((path, place)) => format!("{place}: {path} without net/rpc is not simulated\n{ONLY_RPC}"),
        None => format!(
            "the code in `{}` does not use net/rpc\nhelp: put SquallStart into the Go module of the Raft itself; \
             for a solution of MIT's lab, use `squall lab`",
            folder.display()
        ),
    })
}

/// The offset at which a file uses an import for another encoding of calls, if it does.
fn use_of_codec(source: &Source<'_>, import: &Import<'_>) -> Option<usize> {
    let is_for_codecs = |name: &str| name.ends_with("Codec") || name == "ServeRequest";
    match import.path {
        "net/rpc/jsonrpc" => Some(import.literal.start),
        "net/rpc" => source
            .uses(import.name)
            .iter()
            .find(|used| is_for_codecs(used.member))
            .map(|used| used.span.start),
        _ => None,
    }
}

//! Why a module has ended: by a limit, by what it printed last, or by its trap.

use crate::go::MODULE;
use crate::limits::{MIB, MOST_STACK};
use crate::wasi::{Host, is_go_panic};
use wasmtime::{Error, WasmBacktrace};

/// Says that the call stack is full.
pub(super) fn too_deep() -> String {
    format!(
        "an endless recursion, or too deep a one: it exceeded the limit of {} MiB for the call stack",
        MOST_STACK / MIB
    )
}

/// The Go functions of the module's own code in which it has run out of fuel, as the end of a message; empty
/// if none is known.
pub(super) fn place_of_loop(error: &Error) -> String {
    let frames = error.downcast_ref::<WasmBacktrace>().map_or(&[][..], WasmBacktrace::frames);
    let names = frames.iter().filter_map(|frame| own_function(frame.func_name()?));
    let names: Vec<String> = names.take(3).collect();
    if names.is_empty() { String::new() } else { format!(", in {}", names.join(" < ")) }
}

/// The name of a function for people, unless it belongs to Go or to Squall. Go's linker writes `_` for each
/// sign but the dot, as in `github.com_me_raft.__Node_.run`.
fn own_function(name: &str) -> Option<String> {
    let (first, rest) = name.split_once('.')?;
    let has_host = ["com_", "org_", "io_", "net_", "dev_", "in_"]
        .iter()
        .any(|domain| name.contains(&format!(".{domain}")));
    let shown = match first {
        _ if name.starts_with("example.org_squall_go.") || name.starts_with("example.org_squall_go_") => {
            return None;
        }
        _ if first.starts_with(MODULE) => rest,
        _ if first == "main" || has_host => name,
        _ => return None,
    };
    Some(shown.replace("__", "").replace("_.", "."))
}

/// What the module printed before it ended with this error, or else the error. If it has hit a limit of
/// memory, that is named first.
pub(super) fn last_words(host: &Host, error: &Error) -> String {
    let words = String::from_utf8_lossy(&host.words);
    let why = match words.lines().find(|line| is_go_panic(line.as_bytes())) {
        Some(message) => go_panic(message, &words),
        None if words.trim().is_empty() => error.root_cause().to_string(),
        None => words.trim().to_owned(),
    };
    match &host.limits.exceeded {
        Some(limit) => format!("it asked for more than the limit of {limit}, and ended: {why}"),
        None => why,
    }
}

/// Go's message, with the places in the module's own code that it came from.
fn go_panic(message: &str, words: &str) -> String {
    let is_blocked = message.ends_with("deadlock!");
    let hint =
        if is_blocked { " (a boot, `Step` and `Settled` must not wait, not even for a lock)" } else { "" };

    // The module may have logged the calls of an earlier panic, from which it recovered.
    let words = &words[words.rfind(message).unwrap_or(0)..];

    // Go names the functions from the innermost on, each with its place in the next line after a tab.
    let calls = words.lines().zip(words.lines().skip(1));
    let calls = calls.filter_map(|(function, place)| Some((function, place.strip_prefix('\t')?)));
    let is_caller = |function: &str| {
        ["example.org/squall/go.", "example.org/squall/go/netrpc.", "reflect.Value.call"]
            .iter()
            .any(|it| function.starts_with(it))
    };
    let own = calls.take_while(|(function, _)| !is_caller(function));
    let places = own.filter(|(_, place)| !["runtime/", "sync/"].iter().any(|it| is_in(place, it)));
    let places = places.filter_map(|(_, place)| place.split(" +0x").next()?.rsplit('/').next());
    let places: Vec<&str> = places.take(4).collect();
    let at = if places.is_empty() { String::new() } else { format!(", at {}", places.join(" < ")) };
    format!("{message}{at}{hint}")
}

/// Whether a place is in this folder of Go's library. With `-trimpath` its path begins with the folder.
fn is_in(place: &str, folder: &str) -> bool {
    place.starts_with(folder) || place.contains(&format!("/{folder}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_calls_of_a_recovered_panic_are_left_out() {
        let words = "main.handler()\n\tsrc/old.go:1\npanic: no\n\nmain.step()\n\tsrc/new.go:2 +0x1\n";
        assert_eq!(go_panic("panic: no", words), "panic: no, at new.go:2");
    }
}

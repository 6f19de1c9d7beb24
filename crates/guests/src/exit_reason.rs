//! Why a module has ended: by a limit, by what it printed last, or by its trap.

use crate::limits::{MIB, MOST_STACK};
use crate::wasi::{Host, is_go_panic};
use wasmtime::Error;

/// Says that the call stack is full.
pub(super) fn too_deep() -> String {
    format!(
        "an endless recursion, or too deep a one: it exceeded the limit of {} MiB for the call stack",
        MOST_STACK / MIB
    )
}

/// What the module printed before it ended with this error, or else the error. If it has hit a limit of
/// memory, that is named first.
pub(super) fn last_words(host: &Host, error: &Error) -> String {
    let words = String::from_utf8_lossy(&host.words);
    let why = match words.lines().find(|line| is_go_panic(line.as_bytes())) {
        Some(message) => go_panic(message, &words),
        None if words.trim().is_empty() => format!("{error:#}"),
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
    // Go names the functions from the innermost on, each with its place in the next line after a tab.
    let calls = words.lines().zip(words.lines().skip(1));
    let calls = calls.filter_map(|(function, place)| Some((function, place.strip_prefix('\t')?)));
    let own = calls.take_while(|(function, _)| !function.starts_with("example.org/squall/go."));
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

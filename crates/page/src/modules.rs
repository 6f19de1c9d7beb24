//! Puts the JavaScript modules of `code/` into one HTML file, without a bundler.
//!
//! Each module becomes a `data:` URL in an import map. Such a URL has no folder to resolve `./stage.js`
//! against, so imports are rewritten to the bare file name, which the map knows.

use maud::{Html, html};
use std::collections::BTreeMap;

/// The path of a module below `code/`, and its source. No two modules may have the same file name.
type Module = (&'static str, &'static str);

macro_rules! modules {
    ($($path:literal)*) => {
        &[$((concat!($path, ".js"), include_str!(concat!("../code/", $path, ".js")))),*]
    };
}

/// The modules of every page.
const SHARED: &[Module] = modules!(
    "address" "breakers" "captions" "defences" "details" "diagram" "dots" "elements" "film" "flights" "gauges"
    "lab" "lab-story" "legend" "logs" "player" "records" "retries" "stage" "start" "state" "story" "timeline"
    "track" "unpack" "why" "words"
);

/// The further modules of a page that holds its runs. The first one starts it.
pub(super) const RECORDED: &[Module] = modules!("recorded");

/// The further modules of the live page. The first one starts it.
pub(super) const LIVE: &[Module] = modules!(
    "live/main" "live/card" "live/commands" "live/comparison" "live/engine" "live/failures" "live/guide"
    "live/keys" "live/lessons" "live/memory" "live/menus" "live/moments" "live/offers" "live/panels"
    "live/screen" "live/session"
);

/// The scripts of a page with these modules beside the shared ones.
pub(super) fn scripts(own: &[Module]) -> Html {
    let imports: BTreeMap<&str, String> =
        SHARED.iter().chain(own).map(|(path, source)| (file_name(path), data_url(path, source))).collect();
    let (first, _) = own[0];
    let map = serde_json::to_string(&BTreeMap::from([("imports", imports)])).expect("keys are text");

    html! {
        script type="importmap" { (Html::from_already_escaped(map)) }
        script type="module" { (Html::from_already_escaped(format!("import '{}';", file_name(first)))) }
    }
}

fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

fn data_url(path: &str, source: &str) -> String {
    // Relative imports lose their `./` or `../`. One search for both takes half the time.
    let mut pieces = source.split(" from '.");
    let first = pieces.next().into_iter();
    let pieces: Vec<&str> = first.chain(pieces.map(|piece| piece.trim_start_matches(['.', '/']))).collect();
    let source = pieces.join(" from '");

    // A URL would misread the first three, and `<` could end the script element.
    let escaped = source.replace('%', "%25").replace('#', "%23").replace('\n', "%0A").replace('<', "%3C");

    // The comment at the end gives the module its name in the browser's debugger.
    format!("data:text/javascript;charset=utf-8,{escaped}//%23 sourceURL={path}")
}

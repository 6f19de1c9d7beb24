#!/usr/bin/env bash
# Tests the page, the static site and the HTML reports in a real browser.
#
# usage: tests/page/check.sh [SQUALL]                a few tests of each kind of page, and all tests of released links
#        ALL_TESTS=1 tests/page/check.sh [SQUALL]    also the tests that are declared with `nightly`, and the static site
#
# SITE=DIR names a static site that is built already.
# The pages of the lab come from the example `lab-pages`, which `cargo test --release` builds. LAB_PAGES=FILE names another build.
set -euo pipefail
cd "$(dirname "$0")/../.."
source .ci/tools
squall=$(realpath "${1:-target/release/squall}")
lab_pages=$(realpath -m "${LAB_PAGES:-target/release/examples/lab-pages}")
cd tests/page

get_from_npm || { skip "the page in a browser" "Node.js or its packages are missing"; exit; }

find_browser() { command -v chromium || command -v chromium-browser || command -v google-chrome; }
if ! find_browser >/dev/null && ! get_from_debian chromium chromium; then
    skip "the page in a browser" "Chromium is missing"
    exit
fi

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
if [ -n "${ALL_TESTS:-}" ] && [ -z "${SITE:-}" ]; then
    if get_rust_for wasm32-unknown-unknown; then
        export SITE=$folder/site
        cargo run --locked --quiet --manifest-path ../../site/Cargo.toml "$SITE"
    else
        skip "the static site" "Rust's target wasm32-unknown-unknown is missing"
    fi
fi

tests=(browser.js defences.js failure-modes.js play.js lessons.js)
if [ -x "$lab_pages" ]; then
    tests+=(lab.js)
else
    skip "the pages of the lab" "the example lab-pages is not built"
fi

BROWSER_PROGRAM=$(find_browser) SQUALL=$squall LAB_PAGES=$lab_pages FOLDER=$folder \
    timeout 1200 node --test --test-concurrency=1 "${tests[@]}"

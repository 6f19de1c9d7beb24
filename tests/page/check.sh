#!/usr/bin/env bash
# Checks the types and style of the page's code, and tests the page and the HTML reports in a real browser.
#
# usage: tests/page/check.sh [SQUALL]        installs Chromium if it can; says what it has to skip
#        SITE=DIR names a static site that is built already
set -euo pipefail
cd "$(dirname "$0")/../.."
squall=$(realpath "${1:-target/release/squall}")
cd tests/page
if ! command -v node >/dev/null || ! command -v npm >/dev/null; then
    echo "skipped: node and npm are not installed (Debian: apt-get install nodejs npm)"
    exit 0
fi
if ! npm ci --no-audit --no-fund --silent; then
    echo "skipped: npm can't install what the checks need"
    exit 0
fi
npx tsc --project .
(cd ../.. && tests/page/node_modules/.bin/eslint --config tests/page/eslint.config.js crates/page/code site/worker.js tests/page/*.js)
browser=$(command -v chromium || command -v chromium-browser || command -v google-chrome || true)
if [ -z "$browser" ] && [ "$(id -u)" = 0 ]; then
    { apt-get update -qq && apt-get install -y -qq chromium; } >/dev/null 2>&1 || true
    browser=$(command -v chromium || true)
fi
if [ -z "$browser" ]; then
    echo "skipped: Chromium is not installed, and can't be (Debian: apt-get install chromium); types and style were checked"
    exit 0
fi
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
if [ -z "${SITE:-}" ] && [ -d "$(rustc --print target-libdir --target wasm32-unknown-unknown)" ]; then
    export SITE=$folder/site
    cargo run --locked --quiet --manifest-path ../../site/Cargo.toml "$SITE"
fi
[ -n "${SITE:-}" ] || echo "skipped: the static site, which needs \`rustup target add wasm32-unknown-unknown\`"
BROWSER_PROGRAM="$browser" SQUALL="$squall" FOLDER="$folder" timeout 1200 node --test --test-concurrency=1 browser.js play.js

#!/usr/bin/env bash
# Packs the programs in a folder as a release, installs it by the commands of docs/install.md in an empty home, and uses it.
#
# usage: tests/deployment/release.sh PROGRAMS
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
"$root/.ci/release" "$home/downloads" "$1"
(cd "$root/go/example" && GOOS=wasip1 GOARCH=wasm go build -trimpath -buildmode=c-shared -o "$home/downloads/node.wasm" .)

cd "$home/downloads"
export HOME=$home PATH=/usr/bin:/bin
# shellcheck disable=SC2016
eval "$(sed -n '/^## From a release archive/,/^```$/p' "$root/docs/install.md" | sed -e '1,/^```sh$/d' -e '$d')"
[ "$(command -v squall)" = "$home/.local/bin/squall" ]
[ -s "$home/.local/share/man/man1/squall-run.1" ]
bash -n "$home/.local/share/bash-completion/completions/squall"
grep -q '^==== wasmtime ' "$home/.local/share/doc/squall/THIRD-PARTY-LICENSES"
for implementation in Squall RaftRs OpenRaft node.wasm; do
    squall run leader-crash --implementation "$implementation" >report.txt
    grep -q '^  squall explain leader-crash' report.txt
done
echo "the archive installs and runs"

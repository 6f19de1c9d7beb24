#!/usr/bin/env bash
# Measures the table of benches/README.md with the programs as users install them, and writes it there.
#
#   benches/table.sh [ROUNDS]
#
# All commands run in turn, 5 rounds by default. Each ratio is the median of the rounds' ratios of processor time. It needs Go.
# SOURCE and ARCHIVE may each name a folder with `squall` and `squall-guests`, if these are built already.
set -euo pipefail
fail() { echo "$*" >&2; exit 2; }
rounds=${1:-5}
[[ $rounds =~ ^[1-9][0-9]*$ ]] || fail "usage: benches/table.sh [ROUNDS], with a number from 1"
command -v go >/dev/null || fail "Go is missing, which builds etcd's module: see https://go.dev/dl"
declare -A programs=([source]=${SOURCE:+$(realpath "$SOURCE")} [archive]=${ARCHIVE:+$(realpath "$ARCHIVE")})
cd "$(dirname "$0")/.."
root=$PWD

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

if [ -z "${programs[source]}" ]; then
    cargo build --release --locked --target-dir target -p squall -p squall-guests
    programs[source]=$root/target/release
fi
if [ -z "${programs[archive]}" ]; then
    .ci/release "$folder"
    tar -xzf "$folder"/squall-*.tar.gz -C "$folder" --strip-components 1
    programs[archive]=$folder/bin
fi
cargo build --profile peer --locked --target-dir target -p squall-peer
(cd go/etcd && GOOS=wasip1 GOARCH=wasm go build -trimpath -buildvcs=false -buildmode=c-shared -o "$folder/etcd.wasm" .)

# A hunt replays the regressions of the folder in which it runs; this one has none. Compiled modules stay here, too.
cd "$folder"
export XDG_CACHE_HOME=$folder/cache
TIMEFORMAT='%3U %3S'

"${programs[source]}/squall" from --system etcd --out etcd.ron
echo '--heartbeat-interval=500 --election-timeout=10000' | "${programs[source]}/squall" from - --system etcd --out slow-etcd.ron

# Runs a command a number of times. Findings are no failure of the benchmark.
repeat() { for _ in $(seq "$1"); do "${@:2}" >output 2>&1 || [[ $? == [13] ]] || return; done; }

# Adds the processor time of one call of a command to the file NAME.
measure() { # NAME TIMES COMMAND..
    { time repeat "${@:2}"; } 2>seconds || fail "${*:3} failed: $(tail output)"
    awk -v times="$2" '{ print ($1 + $2) / times }' seconds >>"$1"
}

# The same with both builds, one right after the other. Each has its own cache of modules.
both() { # NAME TIMES PROGRAM ARGUMENTS..
    for build in source archive; do
        rm -f incident.ron
        XDG_CACHE_HOME=$XDG_CACHE_HOME-$build measure "$1-$build" "$2" "${programs[$build]}/$3" "${@:4}"
    done
}

# A module is optimised in its second long use.
both warm-up 2 squall-guests fuzz quick --seeds 0..60 --jobs 1 --implementation etcd.wasm

for round in $(seq "$rounds"); do
    echo "round $round of $rounds" >&2
    measure peer 3 "$root/target/peer/squall-peer" run 5 1000 60
    both whole 3 squall run "$root/benches/whole.ron"
    both page 3 squall run leader-crash --page page.html
    both explain 1 squall explain leader-crash --jobs 1
    both run 30 squall run leader-crash
    both etcd 1 squall advise etcd.ron --jobs 1
    both slow-etcd 1 squall advise slow-etcd.ron --jobs 1
    both diagnose 1 squall diagnose "$root/tests/fixtures/logs" --out incident.ron --jobs 1
    both advise 1 squall advise leader-crash --jobs 1
    both fuzz 1 squall fuzz default --seeds 0..300 --jobs 1
    both module 1 squall-guests fuzz quick --seeds 0..20 --jobs 1 --implementation etcd.wasm
    XDG_CACHE_HOME=$folder/empty-$round both new-module 1 squall-guests run leader-crash --implementation etcd.wasm
done

median() { sort -g | sed -n "$((rounds / 2 + 1))p"; }
ratio() { paste "$1" "$2" | awk '{ print $1 / $2 }' | median; }
row() { # WORK NAME
    printf '| %s | %.3g s | %.3g s | %.0f |\n' "$1" "$(median <"$2-source")" "$(median <"$2-archive")" "$(ratio "$2-source" run-source)"
}
# shellcheck disable=SC2016 # The backticks are Markdown.
{
    echo '| Work | Built from source | Release archive | In runs |'
    echo '|---|--:|--:|--:|'
    row '`run benches/whole.ron`: a minute with 1,000 writes a second' whole
    printf "| the same, as a share of the peer's %.3g s | %.2f | %.2f | |\n" "$(median <peer)" "$(ratio whole-source peer)" "$(ratio whole-archive peer)"
    row '`run leader-crash`' run
    row 'the same with `--page`' page
    row '`explain leader-crash`' explain
    row '`advise leader-crash`' advise
    row '`advise` for etcd with its default timeout of 1 s' etcd
    row 'the same with a timeout of 10 s' slow-etcd
    row '`diagnose --out` of the logs in `tests/fixtures/logs`' diagnose
    row '`fuzz default`, 300 seeds' fuzz
    row "\`fuzz quick\`, 20 seeds with etcd's module" module
    row '`run leader-crash` with a new module of 10 MB' new-module
} | tee table

# It takes the place of the first table.
awk '/^\|/ && !over { if (!begun++) while ((getline line <"table") > 0) print line; next } begun { over = 1 } 1' "$root/benches/README.md" >readme
cat readme >"$root/benches/README.md"

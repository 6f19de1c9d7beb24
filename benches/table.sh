#!/usr/bin/env bash
# Measures the table of benches/README.md with the programs as users install them, and writes it there.
#
#   benches/table.sh [ROUNDS]
#
# All commands run in turn, 5 rounds by default. Each figure is the median of the rounds' ratios of processor time.
# It needs Go, Git and the history of this repository, since it also builds an earlier release.
# PROGRAMS may name a folder with `squall` and `squall-guests`, to measure these instead.
set -euo pipefail
fail() { echo "$*" >&2; exit 2; }
rounds=${1:-5} release=9c586f7
[[ $rounds =~ ^[1-9][0-9]*$ ]] || fail "usage: benches/table.sh [ROUNDS], with a number from 1"
command -v go >/dev/null || fail "Go is missing, which builds etcd's module: see https://go.dev/dl"
new=${PROGRAMS:+$(realpath "$PROGRAMS")}
cd "$(dirname "$0")/.."
root=$PWD
git cat-file -e "$release" 2>/dev/null || fail "commit $release is missing: run git fetch --unshallow"

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
programs() { (cd "$1" && cargo build --release --locked --target-dir target -p squall -p squall-guests); }
module() { (cd "$1/go/etcd" && GOOS=wasip1 GOARCH=wasm go build -trimpath -buildvcs=false -buildmode=c-shared -o "$folder/$2.wasm" .); }
if [ ! -f "target/$release/Cargo.toml" ]; then
    mkdir -p "target/$release"
    git archive "$release" | tar -x -C "target/$release"
fi
[ -n "$new" ] || programs .
programs "target/$release"
cargo build --profile peer --locked --target-dir target -p squall-peer
module . new
module "target/$release" old
declare -A built=([new]=${new:-$root/target/release} [old]=$root/target/$release/target/release)

# A hunt replays the regressions of the folder in which it runs; this one has none. Compiled modules stay here, too.
cd "$folder"
export XDG_CACHE_HOME=$folder/cache
TIMEFORMAT='%3U %3S'

# Runs a command so many times. Findings are no failure of the benchmark.
repeat() { for _ in $(seq "$1"); do "${@:2}" >output 2>&1 || [ $? = 1 ] || return; done; }
measure() { # NAME TIMES COMMAND..
    { time repeat "${@:2}"; } 2>seconds || fail "${*:3} failed: $(tail output)"
    awk -v times="$2" '{ print ($1 + $2) / times }' seconds >>"$1"
}
events() { # PROGRAM PROFILE SEEDS OPTION..: those of the runs that a hunt reports, without its probes and repetitions
    for seed in $(seq 0 $(($3 - 1))); do
        "$1" resolve "$2" --seed "$seed" --out run.ron "${@:4}" 2>/dev/null
        { "$1" run run.ron --json "${@:4}" 2>/dev/null || true; } | sed -n 's/^ *"events": \([0-9]*\),\{0,1\}$/\1/p'
    done | awk '{ all += $1 } END { print all }'
}

declare -A own guest
for it in new old; do
    echo "counting the events of the $it version" >&2
    # Long enough for the module to be optimised.
    repeat 1 "${built[$it]}/squall-guests" fuzz quick --seeds 0..60 --jobs 1 --implementation $it.wasm
    own[$it]=$(events "${built[$it]}/squall" default 300)
    guest[$it]=$(events "${built[$it]}/squall-guests" quick 40 --implementation $it.wasm)
done

squall=${built[new]}/squall
for round in $(seq "$rounds"); do
    echo "round $round of $rounds" >&2
    measure peer 3 "$root/target/peer/squall-peer" run 5 1000 60
    measure whole 3 "$squall" run "$root/benches/whole.ron"
    measure page 3 "$squall" run leader-crash --page page.html
    measure explain 1 "$squall" explain leader-crash --jobs 1
    measure run 30 "$squall" run leader-crash
    measure advise 1 "$squall" advise leader-crash --jobs 1
    for it in new old; do
        measure fuzz-$it 1 "${built[$it]}/squall" fuzz default --seeds 0..300 --jobs 1
    done
    for it in new old; do
        measure etcd-$it 1 "${built[$it]}/squall-guests" fuzz quick --seeds 0..40 --jobs 1 --implementation $it.wasm
    done
    for it in new old; do
        XDG_CACHE_HOME=$folder/cache-$round measure first-$it 1 "${built[$it]}/squall-guests" run leader-crash --implementation $it.wasm
    done
done

median() { sort -g | sed -n "$((rounds / 2 + 1))p"; }
row() { # WORK NAME OTHER WORDS [EVENTS OTHER-EVENTS]: with events it compares speeds instead of times
    local ratio
    ratio=$(paste "$2" "$3" | awk -v ours="${5:-}" -v theirs="${6:-}" '{ print ours ? (ours / $1) / (theirs / $2) : $1 / $2 }' | median)
    printf '| %s | %.3g s | %.3g %s |\n' "$1" "$(median <"$2")" "$ratio" "$4"
}
# shellcheck disable=SC2016 # The backticks are Markdown.
{
    echo '| Work | Processor time | Ratio |'
    echo '|---|--:|---|'
    row '`run benches/whole.ron`: a minute with 1,000 writes a second' whole peer "of the peer's time"
    row '`run leader-crash`' run run 'run'
    row 'the same with `--page`' page run 'runs'
    row '`explain leader-crash`' explain run 'runs'
    row '`advise leader-crash`' advise run 'runs'
    row '`fuzz default`, 300 seeds' fuzz-new fuzz-old "times the events a second of $release" "${own[new]}" "${own[old]}"
    row "\`fuzz quick\`, 40 seeds with etcd's module" etcd-new etcd-old "times the events a second of $release" "${guest[new]}" "${guest[old]}"
    row '`run leader-crash` with a new module of 10 MB' first-new first-old "of the time of $release"
} | tee table

# It takes the place of the first table.
awk '/^\|/ && !over { if (!begun++) while ((getline line <"table") > 0) print line; next } begun { over = 1 } 1' "$root/benches/README.md" >readme
cat readme >"$root/benches/README.md"

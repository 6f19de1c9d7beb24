#!/usr/bin/env bash
# How quick `squall-guests lab` is with solutions of your choice: medians of three rounds, each solution in turn.
#
#   benches/lab.sh SQUALL_GUESTS SOLUTION..
#
# Each SOLUTION is the folder of a whole lab. It is copied, and the copy is edited. The part is the last that holds, or else the first.
set -euo pipefail
fail() { echo "$*" >&2; exit 2; }
[[ -x ${1:-} && -d ${2:-} ]] || fail "usage: benches/lab.sh SQUALL_GUESTS SOLUTION..: the path of the program, and folders of labs"
program=$(realpath "$1")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
seeds=20
TIMEFORMAT='%R %U %S'

# Prints seconds of real time and of processor time. A failing solution is no failure of the benchmark.
measure() { { time "$program" lab "$folder/lab" --out "$folder/out" "$@" >"$folder/report" 2>&1 || true; } 2>&1 | awk '{ print $1, $2 + $3 }'; }
median() { sort -n | sed -n 2p; }

echo "| solution | part | edit to first seed, s | seeds a second and core | finding shrunk, s |"
echo "|---|---|--:|--:|--:|"
for solution in "${@:2}"; do
    rm -rf "$folder/lab"
    cp -r "$solution" "$folder/lab"
    measure --seeds "0..$((seeds + 1))" --no-shrink >/dev/null
    part=$(awk '$2 == "holds" { part = $1 } END { print part ? part : "elections" }' "$folder/report")
    read -r -a repeat < <(awk '$2 == "FAILS" { print "--part", $1, "--seed", $5 }' "$folder/report") || repeat=()
    file=$(grep -rl --include='*.go' '^func Make(' "$folder/lab" | grep '/raft[^/]*/[^/]*$' | head -1)
    for round in 1 2 3; do
        printf '\nvar edited%s = %s\n\nfunc init() { edited%s++ }\n' "$round" "$RANDOM$RANDOM" "$round" >>"$file"
        measure --part elections --seed 0 --no-shrink | cut -d' ' -f1 >>"$folder/edit"
        one=$(measure --part "$part" --seeds 0..1 --jobs 1 --no-shrink)
        many=$(measure --part "$part" --seeds "0..$((seeds + 1))" --jobs 1 --no-shrink)
        echo "$one $many" | awk -v seeds="$seeds" '{ printf "%.1f\n", seeds / ($4 - $2) }' >>"$folder/rate"
    done
    shrunk=
    [ "${#repeat[@]}" = 0 ] || shrunk=$(measure "${repeat[@]}" | cut -d' ' -f1)
    echo "| $(basename "$solution") | $part | $(median <"$folder/edit") | $(median <"$folder/rate") | $shrunk |"
    rm "$folder/edit" "$folder/rate"
done

#!/usr/bin/env bash
# How quick `squall-guests lab` is with solutions of your choice, each in turn. Edits and seeds are medians of three rounds.
#
#   benches/lab.sh SQUALL_GUESTS SOLUTION..
#
# Each SOLUTION is the folder of a whole lab. It is copied, and the copy is edited. Seeds are counted in the last part that holds.
set -euo pipefail
fail() { echo "$*" >&2; exit 2; }
[[ -x ${1:-} && -d ${2:-} ]] || fail "usage: benches/lab.sh SQUALL_GUESTS SOLUTION..: the path of the program, and folders of labs"
program=$(realpath "$1")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
seeds=20
TIMEFORMAT='%U %S'

# Prints seconds of processor time, which depend less on other load. A failing solution is no failure of the benchmark.
measure() { { time "$program" lab "$folder/lab" --out "$folder/out" "$@" >"$folder/report" 2>&1 || true; } 2>&1 | awk '{ print $1 + $2 }'; }
median() { sort -n | sed -n 2p; }

# The first seed also pays for the build and the survey.
rate() { # PART
    local one many
    one=$(measure --part "$1" --seeds 0..1 --jobs 1)
    many=$(measure --part "$1" --seeds "0..$((seeds + 1))" --jobs 1)
    echo "$one $many" | awk -v seeds="$seeds" '{ printf "%.1f\n", seeds / ($2 - $1) }'
}

edit() { # FILE ROUND
    printf '\nvar edited%s = %s\n\nfunc init() { edited%s++ }\n' "$2" "$RANDOM$RANDOM" "$2" >>"$1"
    measure --part elections --seed 0 --no-shrink
}

echo "| solution | edit to first seed, s | part | seeds a second and core | finding shrunk, s |"
echo "|---|--:|---|--:|--:|"
for solution in "${@:2}"; do
    rm -rf "$folder/lab"
    cp -r "$solution" "$folder/lab"
    # This also fills the cache of the optimising compiler, which a long hunt starts at once.
    measure --for 60m --seeds "0..$((2 * seeds))" --jobs 1 >/dev/null
    part=$(awk '$2 == "holds" { part = $1 } END { print part }' "$folder/report")
    read -r -a repeat < <(awk '$2 == "FAILS" { print "--part", $1, "--seed", $5 }' "$folder/report") || repeat=()
    speed='' shrunk=''
    [ -z "$part" ] || speed=$(for _ in 1 2 3; do rate "$part"; done | median)
    [ "${#repeat[@]}" = 0 ] || shrunk=$(measure "${repeat[@]}")
    file=$(grep -rl --include='*.go' '^func Make(' "$folder/lab" | grep '/raft[^/]*/[^/]*$' | head -1)
    echo "| $(basename "$solution") | $(for round in 1 2 3; do edit "$file" "$round"; done | median) | $part | $speed | $shrunk |"
done

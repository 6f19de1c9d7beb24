#!/usr/bin/env bash
# The processor time and peak memory of the longest searches, with one job, for several builds side by side.
#
#   benches/waits.sh SQUALL..
#
# The first build imports the scenarios, so that all get the same files. It needs GNU time.
set -euo pipefail
(($#)) || { echo "usage: benches/waits.sh SQUALL.." >&2; exit 2; }
mapfile -t programs < <(realpath "$@")
root=$(realpath "$(dirname "$0")/..")

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

"${programs[0]}" from --system etcd --out etcd.ron >output 2>&1
echo '--heartbeat-interval=500 --election-timeout=8000' | "${programs[0]}" from - --system etcd --out slow-etcd.ron >output 2>&1
cp "$root/benches/busy-etcd.ron" .

# A weakness is no failure of the benchmark.
measure() { # ARGUMENTS..
    printf '%-40s' "$*"
    for program in "${programs[@]}"; do
        rm -rf target
        command time --quiet --format '%U %S %M' --output used "$program" "$@" --jobs 1 >output 2>&1 ||
            [ $? = 3 ] || { cat output >&2; return 1; }
        awk '{ printf "%7.1f s %4.0f MB", $1 + $2, $3 / 1000 }' used
    done
    echo
}

measure fuzz etcd.ron
measure fuzz leader-crash
measure fuzz cures/partition-cured
measure fuzz busy-etcd.ron --trials 0
measure advise slow-etcd.ron

#!/usr/bin/env bash
# How long `fuzz SCENARIO` takes with one job, in multiples of the processor time of `run leader-crash`.
#
#   benches/waits.sh SQUALL [ROUNDS]
#
# All commands run in turn, 3 rounds by default. It prints the medians of time and peak memory, and needs GNU time.
set -euo pipefail
squall=$(realpath "${1:?usage: benches/waits.sh SQUALL [ROUNDS]}")
rounds=${2:-3}
root=$(realpath "$(dirname "$0")/..")

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

# Both goals allow the same outage, so the same rows fail.
cp "$root/tests/cli/failure_modes/ten-minute-goal.ron" ten-minutes.ron
sed 's/"10m"/"1m"/; s/0\.999/0.989/' ten-minutes.ron >one-minute.ron

# Prints the seconds and kilobytes of a command. A weakness is no failure of the benchmark.
resources() {
    command time --quiet --format '%U %S %M' --output used "$@" >output 2>&1 || [ $? = 3 ] || { cat output >&2; return 1; }
    awk '{ print $1 + $2, $3 }' used
}

measure() { # NAME ARGUMENTS..
    unit=$(seq 40 | resources xargs -I{} "$squall" run leader-crash | awk '{ print $1 / 40 }')
    resources "$squall" fuzz "${@:2}" --jobs 1 | awk -v unit="$unit" '{ print $1 / unit, $2 / 1000 }' >>"$1.figures"
}

for _ in $(seq "$rounds"); do
    measure first-weakness cures/partition-cured --max-failures 1 --trials 0
    measure table-and-plan cures/partition-cured
    measure busy-etcd "$root/benches/busy-etcd.ron" --trials 0
    measure one-minute one-minute.ron --trials 0
    measure ten-minutes ten-minutes.ron --trials 0
done

median() { cut -d' ' -f"$1" "$2" | sort -g | sed -n "$((rounds / 2 + 1))p"; }
for file in *.figures; do
    printf '%-16s %6.0f runs %5.0f MB\n' "${file%.figures}" "$(median 1 "$file")" "$(median 2 "$file")"
done

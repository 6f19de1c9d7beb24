#!/usr/bin/env bash
# Four shards side by side, started by GNU parallel. One is killed in the middle, without a chance to end well, and started again.
# The merged results must be those of one machine, byte for byte.
#
# usage: tests/deployment/parallel.sh [SQUALL]
set -euo pipefail
cd "$(dirname "$0")/../.."
squall=$(realpath "${1:-target/release/squall}")
source .ci/tools
get_from_debian parallel parallel || { skip "shards under GNU parallel" "GNU parallel is missing"; exit; }
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
runs=(quick --seeds 0..1200)

# ONE_MACHINE may name a folder for these results. If they are there already, no run is made again.
one=${ONE_MACHINE:-$folder/one}
"$squall" fuzz "${runs[@]}" --shard 1/1 --out "$one" --quiet >/dev/null

# --retries makes a shard again that did not end well.
parallel --will-cite --jobs 4 --retries 3 echo '$$' ">$folder/pid-{};" \
    exec "$squall" fuzz "${runs[@]}" --jobs 1 --shard '{}/4' --out "$folder/four" --quiet ::: 1 2 3 4 >/dev/null &
all=$!
victim="$folder/four/results-3-of-4.jsonl"
until [ -f "$victim" ] && [ "$(wc -l <"$victim")" -ge 20 ]; do
    kill -0 "$all" 2>/dev/null || { echo "the shards ended before one could be killed" >&2; exit 1; }
    sleep 0.05
done
kill -KILL "$(<"$folder/pid-3")"
before=$(wc -l <"$victim")
echo "killed shard 3 of 4 after $before lines"
wait "$all"
"$squall" merge "$folder/four" --out "$folder/merged" --quiet
cmp "$folder/merged/results.jsonl" "$one/results-1-of-1.jsonl"
"$squall" merge "$one" "$folder/merged" "$folder/four" --out "$folder/again" --quiet >/dev/null
cmp "$folder/again/results.jsonl" "$folder/merged/results.jsonl"
echo "the merged results of four shards are those of one machine"

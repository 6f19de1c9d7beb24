#!/usr/bin/env bash
# Whole runs and hunts of the program as users install it, in turn with a peer: medians of processor time.
#
#   benches/whole.sh PEER [ROUNDS]
#
# PEER is the same program as for compare.sh. SQUALL is the path of another build of Squall than the release of this tree.
set -euo pipefail
fail() { echo "$*" >&2; exit 2; }
rounds=${2:-11}
[[ -x ${1:-} && $rounds =~ ^[1-9][0-9]*$ ]] || fail "usage: benches/whole.sh PEER [ROUNDS]: the path of a program, and a number from 1"
peer=$(realpath "$1")
root=$(realpath "$(dirname "$0")/..")
[ -n "${SQUALL:-}" ] || cargo build --release --locked --quiet --manifest-path "$root/Cargo.toml"
squall=$(realpath "${SQUALL:-$root/target/release/squall}")
# A hunt replays the regressions of the folder in which it runs; this one has none.
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
sed 's/"60s"/"1s"/' "$root/benches/whole.ron" >short.ron

operations=60000 seeds=300
TIMEFORMAT='%U %S'
measure() { # NAME COMMAND..
    { time "${@:2}" >>"$1.out" 2>&1; } 2>>"$1" || fail "${*:2} failed: $(tail "$1.out")"
}
for _ in $(seq "$rounds"); do
    measure peer "$peer" 5 1000 60
    grep -q delivered= peer.out || fail "the peer has to print its number of messages as delivered=N"
    measure run "$squall" run "$root/benches/whole.ron"
    measure short "$squall" run short.ron --seeds 0..60 --jobs 1
    measure hunt "$squall" fuzz default --seeds "0..$seeds" --jobs 1
done

median() { awk '{ print $1 + $2 }' "$@" | sort -g | sed -n "$((rounds / 2 + 1))p"; }
row() { # TITLE NAME
    awk -v title="$1" -v ours="$(median "$2")" -v peer="$(median peer)" -v count=$operations \
        'BEGIN { printf "| %s | %.1f | %.2f |\n", title, ours * 1e6 / count, ours / peer }'
}
echo "| work | µs an operation | ratio |"
echo "|---|---|---|"
row "the peer" peer
row "one run of a minute" run
row "sixty runs of a second" short
awk -v seconds="$(median hunt)" -v seeds=$seeds -v peer="$(median peer)" -v messages="$(sed 's/.*delivered=\([0-9]*\).*/\1/' peer.out | median)" \
    'BEGIN { printf "\nfuzz default: %.0f seeds a second and core, where the peer takes %d ns a message\n", seeds / seconds, peer * 1e9 / messages }'

#!/usr/bin/env bash
# Counts instructions of fixed runs, by valgrind's callgrind: for each delivered message, and for each cold start until there is
# a leader. Unlike times, these repeat. The difference of a long and a short run leaves out what starting the program takes;
# that to a bare run is what judging takes. The program itself is counted for each operation of `whole.ron`, and for each seed of
# a hunt, and whole for `--page`, `explain` and `advise` of `short-crash.ron`, for `advise` of an imported etcd, and for
# `diagnose --out` of `short-incident.log`.
#
#   benches/instructions.sh            of the program in the release archive
#   benches/instructions.sh --check    of the build with `--release`, against the figures in
#                                      benches/instructions.txt: fails where one is more than 5 % off
#   benches/instructions.sh --write    writes these figures
#
# SQUALL and CLUSTER may name the program and the benchmark, if they are built already. With GUESTS, the path of
# `squall-guests`, it counts the work for a new Go module instead, and the figures are in benches/module-instructions.txt.
set -euo pipefail
cd "$(dirname "$0")/.."
mode=${1:-}
figures=benches/${GUESTS:+module-}instructions.txt
source .ci/tools
if ! get_from_debian valgrind valgrind; then
    skip "the figures in $figures" "valgrind is missing"
    [ "$mode" = --check ]
    exit
fi
build=(--profile bench)
[ -z "$mode" ] || build=(--release)

executable() { sed -n 's/.*"executable":"\([^"]*\/'"$1"'[^"\/]*\)".*/\1/p'; }
bench() { # NAME: Cargo's messages. A benchmark has a copy of the world of its own, so it is optimised in any profile.
    cargo rustc --bench "$1" --locked --quiet --message-format json-render-diagnostics "${build[@]}" -- -C opt-level=3 -C codegen-units=1
}
# shellcheck disable=SC2034 # The lines of `runs` name these variables.
if [ -z "${GUESTS:-}" ]; then
    [ -n "${SQUALL:-}" ] && [ -n "${CLUSTER:-}" ] || built=$(bench cluster)
    cluster=${CLUSTER:-$(executable cluster <<<"$built")}
    squall=${SQUALL:-$(executable squall <<<"$built")}
    [ -n "$mode" ] || bare=$(bench bare | executable bare)
fi

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cp benches/whole.ron benches/short-crash.ron benches/short-incident.log "$folder"

instructions() { # COMMAND..
    # Under GitHub Actions the program prints more.
    (cd "$folder" && env -u GITHUB_ACTIONS valgrind --tool=callgrind --callgrind-out-file=/dev/null --log-file=log "$@" >output) &&
        sed -n 's/.*Collected : //p' "$folder/log"
}
count() { # PROGRAM CASE NODES AMOUNT: instructions and messages
    echo "$(instructions "$@") $(grep -o 'messages=[0-9]*' "$folder/output" | cut -d= -f2)"
}
program() { # TITLE UNIT UNITS SHORT LONG ARGUMENTS..
    local few many
    few=$(instructions "$squall" "${@:6}" "$4")
    many=$(instructions "$squall" "${@:6}" "$5")
    printf '%-27s: %6d instructions per %s\n' "$1" $(((many - few) / $3)) "$2"
}
whole() { # TITLE COMMAND..
    printf '%-27s: %6d instructions\n' "$1" "$(instructions "${@:2}")"
}

runs=("cluster loaded 5 1 3" "cluster announced 5 1 3" "cluster idle 5 20 60" "cluster elect 5 500 1500" "cluster served 5 1 3")
[ -n "$mode" ] || runs+=("cluster loaded 31 1 2" "cluster loaded 101 1 2" "bare loaded 5 1 3" "bare served 5 1 3")

of_modules() {
    (cd go/testdata/raft && GOOS=wasip1 GOARCH=wasm go build -trimpath -buildvcs=false -buildmode=c-shared -o "$folder/raft.wasm" .)
    # No cache can be made here. Only the named functions count: the optimising compiler begins by the clock.
    export XDG_CACHE_HOME=$folder/raft.wasm
    whole "loading a new module" --toggle-collect='*prepare::prepare' --toggle-collect='*winch::compiler::Compiler as*compile_function' \
        "$GUESTS" check short-crash.ron --implementation raft.wasm
    whole "fuzz quick with it" --toggle-collect='*Hunter>::run_announcing' "$GUESTS" fuzz quick --seeds 1..2 --jobs 1 --quiet --implementation raft.wasm
}

counted() {
    [ -z "${GUESTS:-}" ] || { of_modules; return; }
    for run in "${runs[@]}"; do
        read -r program case nodes short long <<<"$run"
        read -r few_instructions few_messages <<<"$(count "${!program}" "$case" "$nodes" "$short")"
        read -r many_instructions many_messages <<<"$(count "${!program}" "$case" "$nodes" "$long")"
        if [ "$case" = elect ]; then few_messages=$short many_messages=$long; fi
        awk -v name="$program $case" -v nodes="$nodes" -v i="$((many_instructions - few_instructions))" \
            -v m="$((many_messages - few_messages))" -v of="$([ "$case" = elect ] && echo election || echo message)" \
            'BEGIN { printf "%-17s %3d nodes: %6.0f instructions per %s\n", name, nodes, i / m, of }'
    done
    program "squall run whole.ron" operation 5000 1s 6s run whole.ron --until
    program "squall fuzz default" seed 10 0..2 0..12 fuzz default --jobs 1 --quiet --seeds
    whole "squall run --page" "$squall" run short-crash.ron --page page.html
    whole "squall explain" "$squall" explain short-crash.ron --jobs 1
    whole "squall advise" "$squall" advise short-crash.ron --seeds 0..20 --jobs 1 --quiet

    # Timers near one needless election a day get ten times the trials. The stalls of both cases keep all timers far from that.
    "$squall" from --out "$folder/etcd.ron" -- etcd --heartbeat-interval 2000 --election-timeout 20000 2>/dev/null
    whole "squall advise for etcd" "$squall" advise etcd.ron --calm --stalls 86400 --seeds 0..10 --jobs 1 --quiet
    whole "squall diagnose --out" "$squall" diagnose short-incident.log --out incident.ron --seeds 0..10 --jobs 1 --quiet
}

case $mode in
--check)
    # Fewer than 95 % are an error, too: then there is a better figure to hold on to. None means that a named function is gone.
    counted | paste -d'|' "$figures" - | awk -F'[|:]' '
        { split($2, was, " "); split($4, is, " "); ratio = is[1] ? is[1] / was[1] : 0 }
        { printf "%s: %s, %.3f times the committed figure\n", $3, is[1], ratio }
        ratio < 0.95 || ratio > 1.05 { wrong = 1 }
        END { if (wrong) { print "if it has to be: benches/instructions.sh --write"; exit 1 } }'
    ;;
--write) counted | tee "$figures" ;;
*) counted ;;
esac

#!/usr/bin/env bash
# Lets a released program write the files that `tests/cli/released.rs` reads. Never edit those by hand.
# A file that an earlier release has already is not kept again, but named in `unchanged.txt`.
#
# usage: tests/released/write.sh SQUALL COMMIT        the program with all features, and its commit; needs jq,
#                                                     and for the live page Chromium and `npm ci` in tests/page
set -euo pipefail
program=$(realpath "$1")
tests=$(realpath "$(dirname "$0")/..")
folder=$tests/released/$2
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
mkdir "$folder"
cd "$folder"

# Exit codes 1, 3 and 4 are verdicts.
squall() { "$program" "$@" || [[ $? == [134] ]]; }
# Whether the program has a command, or a command has a flag.
has() { [[ ! $("$program" "$@" --help 2>&1) =~ unrecognized\ subcommand|unexpected\ argument ]]; }

squall list leader-crash >scenario.ron
squall list cold-start >cold-start.ron
squall list default >profile.ron
squall list canary >canary.ron
squall list wan-elections >study.ron
for seed in 1 2 3; do
    squall resolve profile.ron --seed "$seed" --out "resolved-$seed.ron"
done
squall shrink canary.ron --seed 0 --runs 60 --out shrunk.ron
if has from; then
    squall from --system etcd --out imported.ron
fi

# Together these logs bring out the keys of a diagnosis.
troubles=(failed-writes campaigns-in-vain etcd-follower-down-leader-killed format-pd)
if has diagnose; then
    cp -r "$tests/fixtures/logs" "${troubles[@]/#/$tests/fixtures/troubles/}" .
    cp "$tests/real/etcd-slow-tail.prom" metrics.prom
    squall diagnose logs --out incident.ron --seeds 0..10 --quiet >/dev/null
fi

# Together these scenarios bring out the keys that only some runs have. They are copied, since a later version may change its own.
explained=(
    reads/by-lease incidents/reads-wait-for-a-snapshot outages/voter-that-never-starts
    bugs/{snapshot-ignored-in-votes,snapshot-names-latest-members,timer-reset-on-refusal,transfer-forgotten}
)
summarised=(recipes/three-sites corruption/flips-to-clients)
others=(
    bugs/{joint-commit-by-new-voters,follower-read-joins-question,compacted-entries-conflict}
    outages/{majority-disks-full,frozen-beside-duplicates,timers-too-short,leader-too-slow}
    incidents/{defragmented-leader,leader-out-of-disk,pinned-client} corruption/{misdirected,forged-crc32c}
    graceful/spike-backoff recipes/slow-disk storms/everything disk/rot overload/flood-two-lanes reads/deposed-leader-local
)
if has explain --out; then
    mkdir cases
    for name in "${explained[@]}" "${summarised[@]}" "${others[@]}"; do
        squall list "$name" >"cases/${name#*/}.ron"
    done
    squall explain cases/pinned-client.ron --out remedied.ron >/dev/null
    squall from --system etcd --recipe slow-disk --out recipe.ron
    cp "$tests/real/consul-without-pre-vote.hcl" "$tests"/fixtures/histories/{stale-read.edn,cas-in-doubt.log} .
    squall from consul-without-pre-vote.hcl --out consul.ron
    sed s/voters:/votres:/ scenario.ron >scenario.misspelt
    cat >met.ron <<'RON'
(
    format: 1, name: "met", duration: "30s", cluster: (like: Consul, voters: 3, first_leader: 1),
    clients: (count: 1, arrival: OpenLoop(rate: 5)),
    faults: [(at: "15s", do: DiskStall(Leader))], expect: [Downtime(at_most: "12s")],
)
RON
    cat >stuck-clients.ron <<'RON'
(
    format: 1, name: "stuck-clients", seed: 3, duration: "8s", cluster: (voters: 3, first_leader: 1),
    clients: (count: 12, start: "1s", arrival: ClosedLoop(think: "50ms"), timeout: "5s"),
    faults: [(at: "500ms", do: Pause(Node(3)))],
)
RON
fi
if has play; then
    BROWSER_PROGRAM=${BROWSER_PROGRAM:-$(command -v chromium)} SQUALL=$program node "$tests/page/released.js" .
fi

squall run shrunk.ron --json >report.json
squall run scenario.ron --until 300ms --history history.jsonl >/dev/null
squall check-history history.jsonl --json >history.json
squall run scenario.ron --seeds 0..2 --json >summary.json
squall study study.ron --seeds 0..4 --jobs 1 --out study >/dev/null
for shard in 1 2; do
    squall fuzz canary.ron --seeds 0..4 --shard "$shard/2" --jobs 1 --out failed >/dev/null
done
squall fuzz profile.ron --seeds 0..6 --shard 1/1 --coverage --jobs 1 --out passed >/dev/null
if has fuzz --learn; then
    squall fuzz canary.ron --learn --seeds 0..4 --shard 1/1 --jobs 1 --out learned >/dev/null
fi
for results in failed passed learned; do
    [ ! -d "$results" ] || squall merge "$results" --json >"$results.json"
done
if has fuzz --accept; then
    cat >cluster.ron <<'RON'
(
    format: 1, name: "cluster", duration: "20s", cluster: (voters: 3, raft: (pre_vote: true)),
    clients: (count: 2, arrival: OpenLoop(rate: 10)), expect: [Downtime(of: Writes, at_most: "2s")],
)
RON
    squall fuzz cluster.ron --out tables >/dev/null
    find tables -name '*.ron' ! -name 'leader-deaf*' ! -name two-faults.ron ! -name planned.ron -delete
    for shard in 1 2; do
        squall fuzz cluster.ron --seeds 0..132 --shard "$shard/2" --jobs 1 --out table-shards >/dev/null
    done
    squall merge table-shards --json >table-shards.json
fi
if has fuzz --baseline; then
    squall fuzz cluster.ron --trials 0 --out gate --json >baseline.json
    rm -r gate
    sed 's/pre_vote: true/&, election_timeout: ("900ms", "1800ms")/' cluster.ron >slower-cluster.ron

    sed 's/900ms/3s/; s/1800ms/6s/; s/Downtime(.*)]/Availability(at_least: 0.8)]/' slower-cluster.ron >share.ron
    squall fuzz share.ron --trials 0 --out gate --json >share-baseline.json
    rm -r gate
fi
if has fuzz --save-baseline; then
    for name in cluster share; do
        squall fuzz "$name.ron" --trials 0 --out gate --save-baseline "short-$name-baseline.json" >/dev/null
        rm -r gate
    done
fi
if has explain --phase; then
    # Runs that a stricter default could judge differently. Only what the program makes of these inputs is kept.
    mkdir verdicts
    cd verdicts
    scenario() { # NAME FIELDS
        echo "(format: 1, name: \"$1\", duration: \"4s\", clients: (count: 2, arrival: OpenLoop(rate: 20)), $2)" >"$1.ron"
    }
    scenario lost-writes 'cluster: (voters: 3), faults: [(at: "2s", for: "200ms", do: Amnesia(All))]'
    scenario diverged 'cluster: (voters: 3, first_leader: 1), faults: [(at: "2s", do: Diverge(Node(1)))]'
    scenario false-premise 'cluster: (voters: 3, first_leader: 2), faults: [(at: "2s", do: Crash(All))],
        assume: [(nodes: [2, 3], state: LedBy(1), during: ("1s", "2s"))], expect: [Downtime(at_most: "1s")]'
    scenario refused 'cluster: (voters: 3, spares: 1, raft: (max_learners: 0)),
        faults: [(at: "1s", do: AddLearner(Node(4))), (at: "2s", do: Replace(old: Node(3), new: 4))]'
    cat >unchecked.ron <<'RON'
(
    format: 1, name: "unchecked", duration: "6s", settle: "4s", cluster: (voters: [(3, 1)], unchecked: 1),
    clients: (count: (2, 2), rate: (50, 100)),
    storm: [(likely: 1, every: ("500ms", "1s"), for: ("500ms", "1s"), do: Corrupt(links: All, rate: 0.3, kind: BitFlip(1, 8)))],
)
RON
    for input in *.ron; do
        squall resolve "$input" --seed 0 --out "resolved-$input"
        mv "$input" "$scratch"
    done

    # Both findings lose writes under a waiver, but fail for another reason.
    sed 's/unchecked: 1/&, flush: ("5ms", "20ms"), bug: AckBeforeFlush/' "$scratch/unchecked.ron" >planted.ron
    squall fuzz planted.ron --seeds 0..1 --shard 1/1 --jobs 1 --out "$scratch/planted" >/dev/null
    mv "$scratch"/planted/*.ron finding.ron
    sed 's/)$/, expect: [Downtime(at_most: "100ms")])/' "$scratch/lost-writes.ron" >outage.ron
    squall shrink outage.ron --runs 1 --out shrunk-outage.ron
    rm -r planted.ron outage.ron "${scratch:?}"/*
    cd ..
fi
# Squall reads none of these again.
find . \( -name '*.txt' -o -name '*.html' -o -name '*.md' -o -name '*.svg' -o -name '*.csv' -o -name 'canary-*.json' \) -delete

# The exit codes of those runs, each with its command.
if [ -d verdicts ]; then
    for arguments in verdicts/*.ron "verdicts/finding.ron --set bug=None"; do
        code=0
        # shellcheck disable=SC2086 # The last entry has several arguments.
        "$program" run $arguments >/dev/null || code=$?
        echo "$code run $arguments"
    done >verdicts.txt
fi

# Every command with its flags, and their values where they are listed.
for command in $(squall -h | sed -n -e '1,/^Options:/s/^  \([a-z-]\+\) .*/\1/p' -e 's/^About Squall itself://p' | tr -d , | grep -vx help); do
    # shellcheck disable=SC2046 # Splitting puts the flags on one line.
    echo "$command" $(squall "$command" --help | awk '
        /^  (-[a-z], |    )--[a-z]/ { if ($1 ~ /,$/) { print substr($1, 1, 2); flag = $2 } else flag = $1; print flag }
        /^          - [a-z-]+:/ && flag { print flag "=" substr($2, 1, length($2) - 1) }
        flag && /\[possible/ { while ($0 !~ /\[possible.*\]/ && (getline more) > 0) $0 = $0 more }
        flag && sub(/.*\[possible +values:/, "") { gsub(/[],]/, ""); for (at = 1; at <= NF; at++) print flag "=" $at }')
done >flags.txt
[ -s flags.txt ] || { echo "error: found no command in the help" >&2; exit 1; }

# Commands, each followed by the keys of its JSON with their types. Left out are keys that depend on what happened in a run.
cp -r . "$scratch"
list_keys() {
    jq -r '
        paths(. != null) as $path
        | select($path[:-1] | any(IN("drawn", "verdicts", "reached", "never", "records", "premises_not_met")) | not)
        | "  " + ($path | map(if type == "number" then "[]" else "." + . end) | add) + " " + (getpath($path) | type)' |
        LC_ALL=C sort -u
}
keys() {
    echo "$*"
    (cd "$scratch" && squall "$@") | list_keys
}
# The first argument is a file that the command writes.
keys_of_file() {
    echo "${*:2} -> $1"
    (cd "$scratch" && squall "${@:2}" >/dev/null && list_keys <"$1")
}
keys_of_refusal() {
    echo "! $*"
    (cd "$scratch" && "$program" "$@" 2>/dev/null && exit 1 || [[ $? == 2 ]]) | list_keys
}
{
    keys run scenario.ron --json
    keys run shrunk.ron --coverage --json
    keys run scenario.ron --seeds 0..3 --json
    keys fuzz canary.ron --seeds 0..4 --coverage --out new --json
    keys merge passed --json
    keys check scenario.ron profile.ron study.ron --json
    keys check-history history.jsonl --json
    keys study study.ron --seeds 0..4 --out new-study --json
    keys diff summary.json summary.json --json
    keys diff study/results.json study/results.json --json
    keys explain scenario.ron --json
    keys explain shrunk.ron --json
    keys explain scenario.ron --seeds 0..2 --json
    keys advise cold-start.ron --seeds 0..10 --json
    keys gallery AckBeforeFlush --starts 1 --json
    keys list --json
    keys access --json
    if has diagnose; then
        keys diagnose logs --out new-incident.ron --seeds 0..10 --json
        for trouble in "${troubles[@]}"; do
            keys diagnose "$trouble" --json
        done
        keys diagnose metrics.prom --seeds 0..10 --json
    fi
    if has score; then
        keys score --seeds 0..4 --json
        keys gallery --outages --seeds 0..1 --json
        keys explain scenario.ron --prove --trials 2 --json
        keys advise imported.ron --seeds 0..10 --json
        keys compare scenario.ron --implementations Squall,RaftRs --seeds 0..2 --json
        keys list --incidents --json
    fi
    if has explain --out; then
        keys run cases/*.ron --json
        for name in "${explained[@]#*/}"; do
            keys explain "cases/$name.ron" --trials 0 --json
        done
        keys explain cases/pinned-client.ron --trials 20 --json
        keys explain stuck-clients.ron --trials 0 --json
        keys advise consul.ron --seeds 0..10 --json
        keys advise recipe.ron --seeds 0..10 --json
        keys fuzz profile.ron --seeds 0..30 --out new-hunt --json
        keys fuzz canary.ron --learn --seeds 0..4 --shard 1/2 --out new-shard --json
        keys merge failed/results-1-of-2.jsonl --json
        keys study study.ron --seeds 0..20 --out longer-study --json
        keys compare shrunk.ron --implementations Squall,RaftRs --seeds 0..2 --json
        keys gallery AckBeforeFlush --race --starts 1 --json
        keys check-history stale-read.edn --json
        keys check-history cas-in-doubt.log --initial 7 --json

        keys_of_file one/scenario.json run scenario.ron --out one
        keys_of_file many/shrunk.json run shrunk.ron --seeds 0..2 --out many
        keys_of_file many/scenario.json run scenario.ron --seeds 0..40 --out many
        keys_of_file many/met.json run met.ron --seeds 0..2 --out many
        for name in "${summarised[@]#*/}"; do
            keys_of_file "many/$name.json" run "cases/$name.ron" --seeds 0..20 --out many
        done

        keys_of_refusal check scenario.misspelt --json
        keys_of_refusal check-history scenario.misspelt --json
        keys_of_refusal run scenario.ron shrunk.ron scenario.misspelt --implementation RaftRs --json
    fi
    if has fuzz --accept; then
        keys fuzz cluster.ron --seeds 0..60 --out new-table --json
        keys diff tables/cluster/table.json table-shards.json --json
        keys run scenario.ron met.ron --seeds 0..10 --json
        keys run cures/partition cures/partition-cured --seeds 0..10 --json
    fi
    if has fuzz --baseline; then
        keys fuzz cluster.ron --out new-plan --json
        keys fuzz slower-cluster.ron --baseline baseline.json --trials 0 --out new-gate --json
    fi
    if has fuzz --save-baseline; then
        keys_of_file new-baseline.json fuzz cluster.ron --seeds 0..60 --trials 0 --out new-short --save-baseline new-baseline.json
        keys fuzz slower-cluster.ron --baseline short-cluster-baseline.json --only leader-crash --trials 0 --out short-gate --json
        keys fuzz cluster.ron --vary voters=3,5 --only leader-crash --out varied --json
        keys run cluster.ron --vary voters=3,5 --seeds 0..10 --json
        keys run cluster.ron --set cost_per_frame=1ms --json
    fi
} >keys.txt

# Lists the files that other releases have too, by their paths in tests/released, and removes them here.
find . -type f | LC_ALL=C sort | while read -r file; do
    for earlier in ../*/; do
        if [ "$earlier" != "../$2/" ] && cmp -s "$file" "$earlier$file"; then
            echo "${earlier#../}${file#./}"
            rm "$file"
            break
        fi
    done
done >"$scratch/unchanged.txt"
mv "$scratch/unchanged.txt" .
find . -type d -empty -delete

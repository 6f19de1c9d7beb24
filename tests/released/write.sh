#!/usr/bin/env bash
# Lets a released program write the files that `tests/cli/released.rs` reads. Never edit those by hand.
# A file that an earlier release has already is not kept again, but named in `unchanged.txt`.
#
# usage: tests/released/write.sh SQUALL VERSION       the program with all features, and its version; needs
#                                                     Chromium for the live page, and `npm ci` in tests/page
set -euo pipefail
program=$(realpath "$1")
tests=$(realpath "$(dirname "$0")/..")
version=$2
folder=$tests/released/$version
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
mkdir "$folder"
cd "$folder"

# Exit codes 1, 3 and 4 are verdicts.
squall() { "$program" "$@" || [[ $? == [134] ]]; }
# Whether the program has a command, or a command has a flag.
has() { [[ ! $("$program" "$@" --help 2>&1) =~ unrecognized\ subcommand|unexpected\ argument ]]; }
# Whether the program is of this release or a later one.
is_since() { printf '%s\n' "$1" "$version" | sort --check=quiet --version-sort; }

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

# Together these logs bring out the keys of a diagnosis, for tests/cli/documented/keys.txt.
troubles=(failed-writes campaigns-in-vain etcd-follower-down-leader-killed format-pd)
if has diagnose; then
    cp -r "$tests/fixtures/logs" "${troubles[@]/#/$tests/fixtures/troubles/}" .
    cp "$tests/real/etcd-slow-tail.prom" metrics.prom
    squall diagnose logs --out incident.ron --seeds 0..10 --quiet >/dev/null
fi

# Together these scenarios bring out the keys that only some runs have. They are copied, since a later version may change its own.
cases=(
    reads/by-lease incidents/reads-wait-for-a-snapshot outages/voter-that-never-starts
    bugs/{snapshot-ignored-in-votes,snapshot-names-latest-members,timer-reset-on-refusal,transfer-forgotten}
    recipes/three-sites corruption/flips-to-clients
    bugs/{joint-commit-by-new-voters,follower-read-joins-question,compacted-entries-conflict}
    outages/{majority-disks-full,frozen-beside-duplicates,timers-too-short,leader-too-slow}
    incidents/{defragmented-leader,leader-out-of-disk,pinned-client} corruption/{misdirected,forged-crc32c}
    graceful/spike-backoff recipes/slow-disk storms/everything disk/rot overload/flood-two-lanes reads/deposed-leader-local
)
if has explain --out; then
    mkdir cases
    for name in "${cases[@]}"; do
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
if is_since 0.1.24; then
    # Baselines of profiles. Their findings have three kinds of symptom, and some need faults and features.
    squall list cut-off | sed 's/^    cluster: (/&bug: LocalRead,/' >local-reads.ron
    for name in canary local-reads; do
        squall fuzz "$name.ron" --seeds 0..600 --out gate --save-baseline "known-$name.json" >/dev/null
        rm -r gate
    done

    # The baseline of a real system has TCP, although its scenario names no transport.
    sed 's/raft: (pre_vote: true)/like: Etcd/; s/"2s"/"12s"/' cluster.ron >etcd.ron
    squall fuzz etcd.ron --trials 0 --out gate --save-baseline etcd-baseline.json >/dev/null
    rm -r gate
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

# Lists the files that other releases have too, by their paths in tests/released, and removes them here.
find . -type f | LC_ALL=C sort | while read -r file; do
    for earlier in ../*/; do
        if [ "$earlier" != "../$version/" ] && cmp -s "$file" "$earlier$file"; then
            echo "${earlier#../}${file#./}"
            rm "$file"
            break
        fi
    done
done >"$scratch/unchanged.txt"
mv "$scratch/unchanged.txt" .
find . -type d -empty -delete

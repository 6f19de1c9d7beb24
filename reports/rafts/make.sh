#!/bin/sh
# Makes faults.md, incidents.md and defaults.md anew: `sh reports/rafts/make.sh` in the root of the repository. Needs Go, and a squall-guests
# built with --all-features: the one on your PATH, or the one whose full path is in SQUALL.
set -eu
root=$PWD
work=$root/target/squall/rafts
rm -rf "$work"
mkdir -p "$work/faults" "$work/incidents"
for module in etcd hashicorp; do
    GOOS=wasip1 GOARCH=wasm go -C "go/$module" build -trimpath -buildvcs=false -buildmode=c-shared -o "$work/$module.wasm" .
done
cd "$work"
cp "$root"/scenarios/incidents/*.ron incidents
rm incidents/*-cured.ron

# Writes a scenario with this name, in which this fault lasts for half of the run.
fault() {
    cat > "faults/$1.ron" <<EOF
(
    format: 1,
    name: "$1",
    duration: "20s",
    cluster: (
        voters: 5, first_leader: 1,
        raft: (heartbeat: "100ms", election_timeout: ("1s", "2s"), pre_vote: true, check_quorum: true, sticky: true),
    ),
    clients: (count: 4, arrival: OpenLoop(rate: 10), timeout: "500ms"),
    faults: [(at: "4s", for: "10s", do: $2)],
)
EOF
}
fault crash-all 'Crash(All)'
fault crash-follower 'Crash(Follower(1))'
fault crash-leader 'Crash(Leader)'
fault disk-of-leader-slow 'SlowDisk(target: Leader, flush: Constant("300ms"))'
fault disk-of-leader-stalls 'DiskStall(Leader)'
fault messages-corrupted 'Corrupt(links: All, rate: 0.05, kind: BitFlip(1, 8))'
fault messages-late 'Delay(links: All, by: Uniform("50ms", "70ms"))'
fault messages-lost 'Lose(links: All, rate: 0.2)'
fault partition-hub 'Partition(cut: ["1-3", "1-4", "1-5", "3-4", "3-5", "4-5"])'
fault partition-leader 'Partition(isolate: Leader)'
fault partition-leader-deaf 'Partition(oneway: (from: [Rest], to: [Leader]))'
fault partition-one-link 'Partition(cut: ["1-2"])'
fault pause-leader 'Pause(Leader)'

# Prints the overview of a comparison, without the scenarios that only Squall can express. The rankings, the other tables, and
# the settings that an implementation lacks, stay in the working folder.
overview() {
    awk -v lack="can't express" '
        /^## / && ++sections > 1 { exit }
        /^[a-z-]+: / { getline; next }
        /^Every implementation ran/ { $0 = "[README.md](README.md) has the method, and explains the results." }
        /^verdict, and the share/ { $0 = "Each cell has the share of operations done, and the verdict unless every run passed." }
        { sub(/`squall /, "`squall-guests "); gsub(/\| pass, /, "| ") }
        gsub(lack ": [^|]*", lack " ") < 5
    ' | sed '$d'
}

# Compares the scenarios in this folder with these seeds.
compare() {
    "${SQUALL:-squall-guests}" compare "$1/*.ron" --seeds "$2" --out "compared-$1" \
        --implementations Squall,etcd.wasm,RaftRs,hashicorp.wasm,OpenRaft,OmniPaxos > /dev/null
    overview < "compared-$1/comparison.md" > "$root/reports/rafts/$1.md"
}
compare faults 0..10
compare incidents 0..5

# Prints the share of operations done under each fault, for this implementation with these settings.
column() {
    mkdir -p "defaults/$1"
    printf ' %s \n --- \n' "$1"
    for file in faults/*.ron; do
        own=defaults/$1/${file#*/}
        sed "s/raft: .*/raft: ($2),/" "$file" > "$own"
        # A run that breaks a rule has its share, too.
        "${SQUALL:-squall-guests}" run "$own" --seeds 0..10 --implementation "$1" > "$own.txt" || [ $? = 1 ]
        awk '/client availability/ { print " " $3 " % " }' "$own.txt"
    done
}
protected='pre_vote: true, check_quorum: true, sticky: true'
{ printf '| scenario \n| --- \n'; for file in faults/*.ron; do echo "| $(basename "$file" .ron) "; done; } > column-0
column Squall 'heartbeat: "50ms", election_timeout: ("150ms", "300ms")' > column-1
column etcd.wasm 'heartbeat: "100ms", election_timeout: ("1s", "2s"), '"$protected" > column-2
column RaftRs 'heartbeat: "200ms", election_timeout: ("2s", "4s")' > column-3
column hashicorp.wasm 'heartbeat: "50ms", election_timeout: ("1s", "2s"), '"$protected" > column-4
column OpenRaft 'heartbeat: "50ms", election_timeout: ("150ms", "300ms")' > column-5
{
    printf '# Each with its own settings\n\nThe median share of operations done in 10 seeds. [README.md](README.md#own-settings) has the settings.\n\n'
    paste -d '|' column-? /dev/null
} > "$root/reports/rafts/defaults.md"

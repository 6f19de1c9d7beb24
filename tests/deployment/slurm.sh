#!/usr/bin/env bash
# A Slurm job array on a cluster of one node, which is this machine: installs Slurm if it can, starts it, runs four shards, of which
# one is cancelled and made again, and merges. The merged results must be those of one machine, byte for byte.
#
# usage: tests/deployment/slurm.sh [SQUALL]        needs root
set -euo pipefail
cd "$(dirname "$0")/../.."
squall=$(realpath "${1:-target/release/squall}")
source .ci/tools
check="shards under Slurm"
if [ "$$" != 1 ] || [ "${2:-}" != --isolated ]; then
    [ "$(id -u)" = 0 ] || { skip "$check" "its daemons need root"; exit; }
    if ! { get_from_debian slurmctld slurm-wlm && get_from_debian slurmd slurm-wlm && get_from_debian munged munge && get_from_debian ip iproute2; }; then
        skip "$check" "Slurm is missing"
        exit
    fi
    # In these namespaces the daemons have only a loopback interface, and end with this script.
    isolated=(unshare --net --uts --pid --fork --kill-child --mount-proc)
    "${isolated[@]}" true 2>/dev/null || { skip "$check" "namespaces can't be made"; exit; }
    folder=$(mktemp -d)
    trap 'rm -rf "$folder"' EXIT
    timeout 600 "${isolated[@]}" tests/deployment/slurm.sh "$squall" --isolated "$folder"
    exit
fi

folder=$3
chmod 755 "$folder"
mkdir "$folder/state" "$folder/spool"
ip link set lo up
# Slurm resolves names only if some interface has another address than 127.0.0.1.
ip address add 127.0.0.2/8 dev lo
hostname localhost
export SLURM_CONF=$folder/slurm.conf
cat >"$SLURM_CONF" <<CONF
ClusterName=squall
SlurmctldHost=localhost
SlurmUser=root
AuthType=auth/munge
AuthInfo=socket=$folder/munge.socket
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SelectType=select/cons_tres
StateSaveLocation=$folder/state
SlurmdSpoolDir=$folder/spool
SlurmctldLogFile=$folder/slurmctld.log
SlurmdLogFile=$folder/slurmd.log
SlurmctldPidFile=$folder/slurmctld.pid
SlurmdPidFile=$folder/slurmd.pid
ReturnToService=2
NodeName=localhost CPUs=$(nproc) State=UNKNOWN
PartitionName=all Nodes=localhost Default=YES MaxTime=INFINITE State=UP
CONF
echo "CgroupPlugin=cgroup/v1" >"$folder/cgroup.conf"

(umask 077 && head -c 1024 /dev/urandom >"$folder/munge.key")
munged --force --key-file="$folder/munge.key" --socket="$folder/munge.socket" --pid-file="$folder/munge.pid" \
    --log-file="$folder/munge.log" --seed-file="$folder/munge.seed"
slurmctld
slurmd
# Until the node is there, for a minute at most.
for _ in $(seq 120); do
    if sinfo -h -o %T 2>/dev/null | grep -q -e idle -e mixed; then break; fi
    sleep 0.5
done
sinfo -h -o %T | grep -q -e idle -e mixed || { tail -n 20 "$folder"/*.log >&2; echo "the node did not come up" >&2; exit 1; }

runs=(quick --seeds 0..1200)
# ONE_MACHINE may name a folder for these results. If they are there already, no run is made again.
one=${ONE_MACHINE:-$folder/one}
"$squall" fuzz "${runs[@]}" --shard 1/1 --out "$one" --quiet >/dev/null
# The array begins at 5: a shard's number is its place in the array.
cat >"$folder/array.sh" <<JOB
#!/bin/bash
#SBATCH --job-name=squall --array=5-8 --cpus-per-task=1 --output=$folder/task-%a.log --open-mode=append --requeue
exec "$squall" fuzz ${runs[*]} --shard slurm --jobs "\$SLURM_CPUS_PER_TASK" --out "$folder/four" --quiet
JOB
job=$(sbatch --parsable "$folder/array.sh")
victim="$folder/four/results-2-of-4.jsonl"
until [ -f "$victim" ] && [ "$(wc -l <"$victim")" -ge 20 ]; do sleep 0.05; done
scancel --signal=KILL "${job}_6"
echo "killed task 6, shard 2 of 4, after $(wc -l <"$victim") lines"
while [ -n "$(squeue -h -j "$job" 2>/dev/null)" ]; do sleep 0.5; done
status=0
"$squall" merge "$folder/four" --quiet >/dev/null || status=$?
if [ "$status" != 4 ]; then
    echo "the killed task should have left seeds, but the merge exits with $status" >&2
    exit 1
fi
# The same command goes on.
job=$(sbatch --parsable "$folder/array.sh")
while [ -n "$(squeue -h -j "$job" 2>/dev/null)" ]; do sleep 0.5; done
"$squall" merge "$folder/four" --out "$folder/merged" --quiet
cmp "$folder/merged/results.jsonl" "$one/results-1-of-1.jsonl"
echo "the merged results of a job array are those of one machine"

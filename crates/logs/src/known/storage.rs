//! Complaints about disks, data, memory and the limits of a process.

use super::Weight::{Alarm, Harm, Strain};
use super::{Row, Writer, wordings};
use crate::cause::Cause;
use crate::diagnosis::System::{self, Consul, Etcd, Nomad, Vault};

const REPLACE: &str = "If the others take writes without this member, stop and remove it, move its data \
    directory aside and add it again. Otherwise keep every directory, and first find out which member or \
    snapshot has the newest data.";

/// The makers of Consul and Nomad prefer `force-leave` to `remove-peer` while gossip still knows the server.
const STEPS_TO_REPLACE: &[(System, &str)] = &[
    (Etcd, "See `etcdctl endpoint status`, `etcdctl member remove` and `etcdctl member add`."),
    (Consul, "See `consul info` and `consul force-leave`."),
    (Nomad, "See `nomad agent-info` and `nomad server force-leave`."),
    (Vault, "See `vault status` and `vault operator raft remove-peer`."),
];

/// The remedy if the data may be sound after all.
const CHECK_FIRST: &str = "Keep the data directory. If the program's version was changed, start the one \
    that wrote the data. Otherwise see what the kernel says of the disk (`journalctl -k`), and check a copy \
    of the database with `bbolt check`.";

/// Data that may be damaged, or only foreign to this version.
pub(crate) const UNREADABLE: Row = Row {
    cause: Cause::DamagedData,
    writers: Writer::STORES,
    weight: Harm,
    wordings: wordings![
        "invalid database" => "bbolt: errors/errors.go",
        "checksum error" => "bbolt: errors/errors.go",
        "failed to load any existing snapshots" => "hashicorp/raft: api.go",
        "failed to get last log at index" => "hashicorp/raft: api.go",
    ],
    means: "The member can't use its data: another version wrote it, or it is damaged",
    remedy: CHECK_FIRST,
    may_mislead: true,
    ..Row::PLAIN
};

/// Entries that a member seems to have lost, with no start just before that would explain it.
pub(crate) const MISCOUNTED: Row = Row {
    cause: Cause::DamagedData,
    weight: Harm,
    means: "The leader expects entries that this member lacks. Either another process answered with its id, \
        or it lost data",
    remedy: "Keep the data directory. Check whether a copy of it runs on another machine, and whether the \
        member was restarted with an empty or older one.",
    may_mislead: true,
    ..Row::PLAIN
};

pub(super) const ROWS: &[Row] = &[
    Row {
        cause: Cause::DiskFull,
        weight: Harm,
        wordings: wordings![
            "/*no space left on device" => "Go: syscall/zerrors_linux_amd64.go",
            "disk quota exceeded" => "Go: syscall/zerrors_linux_amd64.go",
        ],
        means: "The disk is full",
        remedy: "Free or add space on the file system that the line names, and start the member again if it \
            has ended. Delete no file of Raft's log or database.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::DiskFull,
        weight: Harm,
        wordings: wordings!["no space left on device" => "Go: syscall/zerrors_linux_amd64.go"],
        means: "A disk is full, or the kernel lacks room for something else: the line names no file",
        remedy: "Check space and inodes (`df`, `df -i`), and then the limits on semaphores and watches. Delete \
            no file of Raft's log or database.",
        may_mislead: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Quota,
        weight: Alarm,
        wordings: wordings![
            "database space exceeded" => "etcd: api/v3rpc/rpctypes/error.go",
            "etcdserver: no space" => "etcd: server/etcdserver/errors/errors.go",
            "message exceeded backend quota" => "etcd: server/etcdserver/server.go",
            "alarm*nospace" => "etcd: server/etcdserver/api/etcdhttp/health.go",
        ],
        means: "The database has reached its quota. etcd has raised the alarm NOSPACE, and refuses writes \
            until that is cleared",
        remedy: "Raise the quota, or drop old revisions and defragment each member. Then clear the alarm.",
        steps: &[(
            Etcd,
            "That is `--quota-backend-bytes`, or `etcdctl compact` and `etcdctl defrag`; then `etcdctl alarm \
             disarm`.",
        )],
        can_lose_data: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::DamagedData,
        writers: Writer::STORES,
        weight: Alarm,
        wordings: wordings![
            "etcdserver: corrupt cluster" => "etcd: api/v3rpc/rpctypes/error.go",
            "alarm*corrupt" => "etcd: server/etcdserver/api/etcdhttp/health.go",
            "found different hash" => "etcd: server/etcdserver/corrupt.go",
            "found hash mismatch" => "etcd: server/etcdserver/corrupt.go",
            "found data inconsistency with peers" => "etcd: server/etcdserver/corrupt.go",
        ],
        means: "The members have different data. While the alarm CORRUPT is raised, etcd refuses requests",
        remedy: "Compare the hashes at one revision. If a majority of the voters agree, replace the member \
            that differs, and keep its data directory. Otherwise compare their keys before you change \
            anything.",
        steps: &[(
            Etcd,
            "`etcdctl endpoint hashkv --cluster --rev REVISION` has the hashes. End with `etcdctl alarm disarm`.",
        )],
        can_lose_data: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::DamagedData,
        writers: Writer::STORES,
        weight: Harm,
        wordings: wordings![
            "is out of range [lastindex" => "etcd-io/raft: log.go",
            "has already been bootstrapped" => "etcd: server/etcdserver/bootstrap.go",
        ],
        means: "The member cannot find data it once had: its data or WAL directory was moved, emptied or \
            rolled back",
        remedy: "Check the data and WAL paths, and use the old files if they still exist. Otherwise, once the \
            other members accept writes, remove this member and add it again.",
        steps: STEPS_TO_REPLACE,
        can_lose_data: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::DamagedData,
        writers: Writer::STORES,
        weight: Harm,
        wordings: wordings![
            "crc mismatch" => "etcd: server/storage/wal/walpb/record.go",
            "wal: file not found" => "etcd: server/storage/wal/wal.go",
            "wal: snapshot not found" => "etcd: server/storage/wal/wal.go",
            "wal: max entry size limit exceeded" => "etcd 3.3: wal/wal.go",
            "wal: slice bounds out of range" => "etcd: server/storage/wal/wal.go",
            "read wal error" => "etcd 3.3: etcdserver/storage.go",
            "cannot be repaired" => "etcd: server/etcdserver/bootstrap.go",
            "snapshot file doesn't exist" => "etcd: server/etcdserver/api/snap/db.go",
            "failed to recover v3 backend" => "etcd: server/etcdserver/bootstrap.go",
            "recovering backend from snapshot error" => "etcd 3.3: etcdserver/server.go",
            "database file*is missing" => "etcd: server/etcdserver/bootstrap.go",
            "state.commit*is out of range" => "etcd-io/raft: raft.go",
            "failed to get all reachable pages" => "bbolt: db.go",
            "invalid freelist page" => "bbolt: internal/freelist/shared.go",
            "already freed" => "bbolt: internal/freelist/shared.go",
            "page expected to be" => "bbolt: internal/common/page.go",
            "invalid page type" => "bbolt: cursor.go",
            "file size too small" => "bbolt: db.go",
        ],
        means: "The member's data is damaged or incomplete",
        remedy: REPLACE,
        steps: STEPS_TO_REPLACE,
        can_lose_data: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Access,
        weight: Harm,
        wordings: wordings![
            "read-only file system" => "Go: syscall/zerrors_linux_amd64.go",
            "input/output error" => "Go: syscall/zerrors_linux_amd64.go",
        ],
        means: "The file system fails, or takes no writes",
        remedy: "See how the volume is mounted, and what the kernel says of the disk (`journalctl -k`).",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Access,
        weight: Harm,
        wordings: wordings![
            "open *: permission denied" => "Go: syscall/zerrors_linux_amd64.go",
            "mkdir *: permission denied" => "Go: syscall/zerrors_linux_amd64.go",
            "stat *: permission denied" => "Go: syscall/zerrors_linux_amd64.go",
            "cannot access data directory" => "etcd: server/etcdserver/bootstrap.go",
        ],
        means: "The process lacks permission for one of its files",
        remedy: "Give the path in the line to the user that the process runs as.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Access,
        wordings: wordings![
            "open *: no such file or directory" => "Go: syscall/zerrors_linux_amd64.go",
        ],
        means: "A file that the process needs is missing",
        remedy: "Check the path in the line, and whether its volume is mounted.",
        may_mislead: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Access,
        weight: Harm,
        wordings: wordings![
            "file already locked" => "etcd: client/pkg/fileutil/lock.go",
            "db file is flocked by another process" => "etcd: server/storage/backend.go",
            "holds the file lock" => "etcd 3.3: etcdserver/backend.go",
            "failed to open bolt file: timeout" => "Vault: physical/raft/fsm.go",
        ],
        means: "Another process holds the member's data, or opening it takes very long",
        remedy: "See whether a second process runs with the same data directory, and stop that one.",
        may_mislead: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Memory,
        weight: Harm,
        wordings: wordings![
            "runtime: out of memory" => "Go: runtime/malloc.go",
            "fatal error: out of memory" => "Go: runtime/malloc.go",
            "out of memory: kill" => "Linux: mm/oom_kill.c",
            "oom-kill" => "Linux: mm/oom_kill.c",
            "oom killer" => "systemd: src/core/unit.c",
            "oomkilled" => "Kubernetes: pkg/kubelet/kuberuntime",
        ],
        means: "The process ran out of memory",
        remedy: "Raise its limit, or give the machine more memory. The need grows with the data.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Memory,
        weight: Harm,
        wordings: wordings!["cannot allocate memory" => "Go: syscall/zerrors_linux_amd64.go"],
        means: "The kernel refused the process more memory",
        remedy: "Look at the machine's free memory, and at the limits of the process (`/proc/PID/limits`).",
        may_mislead: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::DamagedData,
        writers: Writer::STORES,
        weight: Harm,
        wordings: wordings![
            "fatal error: fault*bolt" => "Go: runtime/signal_unix.go",
            "runtime error: *bolt" => "Go: runtime/error.go",
        ],
        means: "The process crashed while it read its database, as it does if that file is damaged or cut \
            short",
        remedy: CHECK_FIRST,
        may_mislead: true,
        ..Row::PLAIN
    },
    UNREADABLE,
    Row {
        cause: Cause::DamagedData,
        writers: Writer::STORES,
        weight: Harm,
        wordings: wordings!["panic: log not found" => "hashicorp/raft: log.go"],
        means: "The member's log lacks entries between its snapshot and its end",
        remedy: CHECK_FIRST,
        may_mislead: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Limit,
        weight: Harm,
        wordings: wordings!["too many open files" => "Go: syscall/zerrors_linux_amd64.go"],
        means: "The process has reached its limit on open files",
        remedy: "Raise its limit (`LimitNOFILE` in systemd), and see which clients hold the connections.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Snapshot,
        wordings: wordings![
            "failed to install snapshot" => "hashicorp/raft: raft.go",
            "failed to send snapshot to" => "etcd-io/raft: raft.go",
            "failed to send snapshot to" => "hashicorp/raft: replication.go",
            "failed to copy snapshot" => "hashicorp/raft: raft.go",
            "failed to send database snapshot" => "etcd: server/etcdserver/snapshot_merge.go",
            "failed to save incoming database snapshot" => "etcd: server/etcdserver/api/rafthttp/http.go",
            "database snapshot*failed to be sent out" => "etcd 3.3: rafthttp/snapshot_sender.go",
        ],
        means: "A member is so far behind that it needs a snapshot, and the snapshot does not arrive",
        remedy: "The end of the line says what stops it. If it only takes too long, make the data smaller, \
            or the link and the member's disk faster.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Disk,
        writers: Writer::STORES,
        weight: Strain,
        wordings: wordings![
            "slow fdatasync" => "etcd: server/storage/wal/wal.go",
            "sync duration of" => "etcd 3.3: wal/wal.go",
            "blocked for more than" => "Linux: kernel/hung_task.c",
        ],
        means: "The disk was slow, and writes waited for it",
        remedy: "Give Raft's log a fast disk of its own.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Overload,
        weight: Strain,
        wordings: wordings![
            "failed to send out heartbeat on time" => "etcd: server/etcdserver/raft.go",
            "server is likely overloaded" => "etcd 3.3: etcdserver/raft.go",
        ],
        means: "The leader sent its heartbeats late, since its disk was slow or it lacked processor time",
        remedy: "Give the members a faster disk and more processor time.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Maintenance,
        writers: Writer::STORES,
        weight: Strain,
        wordings: wordings![
            "finished defragmenting directory" => "etcd: server/storage/backend/backend.go",
            "finished scheduled compaction" => "etcd: server/storage/mvcc/kvstore_compaction.go",
        ],
        means: "Maintenance of the database took long. A member serves no request while it defragments",
        remedy: "Defragment one member at a time and the leader last, and compact often so that each turn is \
            short.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Slowness,
        weight: Strain,
        wordings: wordings![
            "apply request took too long" => "etcd: server/etcdserver/txn/util.go",
            "took too long (*) to execute" => "etcd 3.3: etcdserver/util.go",
        ],
        means: "Requests took long. A slow disk does that, as do large requests, a lack of processor time \
            and a missing leader",
        remedy: "Look at the disk's latency first, then at the load of the machine and the size of the \
            requests.",
        ..Row::PLAIN
    },
];

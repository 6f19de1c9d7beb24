//! Complaints about who belongs to the cluster, and about the settings, versions and seals of members.

use super::Weight::Harm;
use super::{Row, wordings};
use crate::cause::Cause;
use crate::diagnosis::System::{self, Consul, Etcd, Nomad, Vault};

/// Each side of a split counts its own revisions, so the higher one need not have the other's writes.
const STEPS_TO_COMPARE: &[(System, &str)] =
    &[(Etcd, "Compare their keys: once both sides have taken writes, the higher revision proves nothing.")];

pub(super) const ROWS: &[Row] = &[
    Row {
        cause: Cause::ClusterId,
        weight: Harm,
        wordings: wordings!["cluster id mismatch" => "etcd: server/etcdserver/api/rafthttp/http.go"],
        means: "Members belong to different clusters. One was started as a new cluster, was restored alone, \
            or has another initial member list or another token",
        remedy: "Check the peer addresses first: one may lead to a foreign cluster. Otherwise keep every \
            data directory, since each side may have writes that the other lacks. Find out which side has \
            the data that you need, and only then add the other members to it anew.",
        steps: STEPS_TO_COMPARE,
        can_lose_data: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Membership,
        weight: Harm,
        wordings: wordings![
            "permanently removed from the cluster" => "etcd: server/etcdserver/server.go",
            "data-dir used by this member must be removed" => "etcd: server/etcdserver/server.go",
        ],
        means: "The member was removed from the cluster, and can't come back with its old data",
        remedy: "Keep its data directory: if another member was forced to form a new cluster, this one may \
            have newer data. If the cluster has all the data, add this member again with a new directory.",
        steps: STEPS_TO_COMPARE,
        can_lose_data: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Bootstrap,
        weight: Harm,
        wordings: wordings![
            "forcing restart member" => "etcd: server/etcdserver/bootstrap.go",
            "forcing restart of member" => "etcd 3.3: etcdserver/raft.go",
        ],
        means: "The member was started with `--force-new-cluster`, which removes all other members",
        remedy: "Remove that flag before its next start. Keep the old data directories of the others, \
            which may have writes that this member lacks. If you need those, stop the clients and rebuild \
            the cluster from the newest data.",
        steps: STEPS_TO_COMPARE,
        can_lose_data: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Membership,
        wordings: wordings![
            "member count is unequal" => "etcd: server/etcdserver/api/membership/cluster.go",
            "error validating peerurls" => "etcd: server/etcdserver/bootstrap.go",
        ],
        means: "This member's configured member list differs from the cluster's",
        remedy: "Add the member before it starts, and give it exactly the cluster's list of members.",
        steps: &[(Etcd, "`etcdctl member add` prints the value for `--initial-cluster`.")],
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Membership,
        wordings: wordings![
            "has conflicting node id" => "Consul: agent/consul/merge.go",
            "node name*is reserved by node" => "Consul: agent/consul/state/catalog.go",
            "conflicting address for" => "memberlist: state.go",
            "name conflict for" => "serf: serf/serf.go",
            "found duplicate id in configuration" => "hashicorp/raft: configuration.go",
            "found duplicate address in configuration" => "hashicorp/raft: configuration.go",
        ],
        means: "Two servers have the same name, id or address, or one came back at a new address",
        remedy: "If a machine or its data was copied, give the copy its own name and id. The id is in the data \
            directory or the settings.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Configuration,
        wordings: wordings![
            "part of wrong datacenter" => "Consul: agent/consul/merge.go",
        ],
        means: "A member of another datacenter tries to join the gossip of this one",
        remedy: "Give the members of one cluster the same `datacenter`. Other datacenters join over the WAN, \
            with `retry_join_wan`.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Membership,
        weight: Harm,
        wordings: wordings![
            "refusing to rejoin cluster because server has been offline" => "Consul: agent/agent.go",
        ],
        means: "The server was away for longer than `server_rejoin_age_max`, and refuses to come back with \
            its old data",
        remedy: "If the other servers have a leader and take writes, move its data directory aside and let \
            it join anew. Otherwise its data may be the newest: delete only `server_metadata.json` there, \
            and start it again.",
        can_lose_data: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Membership,
        wordings: wordings![
            "peer urls already exists" => "etcd: api/v3rpc/rpctypes/error.go",
            "not enough started members" => "etcd: api/v3rpc/rpctypes/error.go",
            "etcdserver: unhealthy cluster" => "etcd: api/v3rpc/rpctypes/error.go",
        ],
        means: "The cluster refuses a change of its members, since one that it has is not running or has the \
            same address",
        remedy: "Start or remove the members that are left over from earlier attempts, then try again.",
        steps: &[(Etcd, "`etcdctl member list` shows them.")],
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Address,
        wordings: wordings![
            "not a member of the etcd cluster" => "k3s: pkg/etcd/etcd.go",
            "need at least one voter in configuration" => "hashicorp/raft: configuration.go",
        ],
        means: "The cluster has stored another name or address for this member than it has now",
        remedy: "Give the member its old name and address back, or correct what the cluster has stored.",
        can_lose_data: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Bootstrap,
        wordings: wordings![
            "should be in bootstrap mode" => "Consul: agent/consul/leader.go",
            "has a conflicting expect value" => "Consul: agent/consul/server_serf.go",
            "has bootstrap mode. expect disabled" => "Consul: agent/consul/server_serf.go",
        ],
        means: "The servers disagree on how to form the cluster, so they form none or several",
        remedy: "Give all servers the same `bootstrap_expect`, and none `bootstrap`. If several have led \
            already, each may have writes that the others lack: compare their data before you join them.",
        can_lose_data: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Bootstrap,
        wordings: wordings![
            "discovery: found duplicate" => "etcd 3.3: discovery/discovery.go",
            "discovery: cluster is full" => "etcd: server/etcdserver/api/v3discovery/discovery.go",
            "discovery token was already used" => "etcd: server/etcdmain/etcd.go",
            "has previously registered with discovery service" => "etcd 3.3: etcdmain/etcd.go",
        ],
        means: "The token for discovery has been used before. It serves for the first start of one cluster \
            only",
        remedy: "Start a member that was in the cluster with its old data directory. For a new cluster, take \
            a new token.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Bootstrap,
        wordings: wordings![
            "couldn't find local name" => "etcd: server/config/config.go",
            "but missing from --initial-cluster" => "etcd: server/config/config.go",
            "to match --initial-cluster" => "etcd: server/config/config.go",
        ],
        means: "The member's own name or address is not in its initial member list",
        remedy: "Make `--name` and `--initial-advertise-peer-urls` agree with an entry of \
            `--initial-cluster`.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::MemberDown,
        wordings: wordings!["cannot fetch cluster info from peer urls" => "etcd: server/etcdserver/bootstrap.go"],
        means: "The member has no data and is to join a cluster, but none of the peers in its list answers",
        remedy: "The lines above it say how each peer failed. Start the peers, or correct their addresses. \
            Only a cluster that has never had data starts with `--initial-cluster-state=new`.",
        may_mislead: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Version,
        weight: Harm,
        wordings: wordings![
            "cluster cannot be downgraded" => "etcd 3.3: etcdserver/membership/cluster.go",
            "invalid downgrade" => "etcd: server/etcdserver/version/downgrade.go",
            "server version incompatibility" => "etcd: server/etcdserver/api/rafthttp/stream.go",
            "unknown message type, upgrade to newer version" => "Consul: agent/consul/fsm/fsm.go",
            "failed to apply request: []byte" => "Nomad: nomad/fsm.go",
        ],
        means: "This version of the program does not fit the cluster or its data",
        remedy: "Run the version that wrote the data, and change versions only in the steps that its makers \
            name.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Sealed,
        wordings: wordings!["key upgrades*message authentication failed" => "Vault: vault/raft.go"],
        means: "Vault cannot decrypt its data, as happens after restoring a snapshot that has other keys",
        remedy: "Unseal with the keys that were valid where and when the snapshot was taken.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Membership,
        wordings: wordings![
            "ignored streaming request; id mismatch" => "etcd: server/etcdserver/api/rafthttp/http.go",
            "streaming request ignored (id mismatch" => "etcd 3.3: rafthttp/http.go",
        ],
        means: "Peers expect another member id at this address: the data directory is a copy or out of date, \
            or addresses were swapped",
        remedy: "Compare each machine's id (`etcdctl endpoint status`) with `etcdctl member list`. If two \
            machines share an id, stop the copy.",
        may_mislead: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Sealed,
        wordings: wordings![
            "failed to unseal core" => "Vault: command/server.go",
            "error parsing seal configuration" => "Vault: command/server.go",
            "error configuring seal" => "OpenBao: internal/command/server.go",
            "failed to decrypt keys from storage" => "Vault: vault/seal.go",
        ],
        means: "The server can't get the key that unseals it",
        remedy: "The end of the line says why. Check that the seal's key service is reachable, has the key, \
            and lets this server use it.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Configuration,
        wordings: wordings![
            "acl not found" => "Consul: acl/errors.go",
            "blocked by acls" => "Consul: agent/agent.go",
        ],
        means: "Requests come with a token that is unknown, or lacks the rights for them",
        remedy: "Give the agent or the client a token that exists, with a policy for what it does.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Configuration,
        weight: Harm,
        wordings: wordings![
            "flag provided but not defined" => "Go: flag/flag.go",
            "failed to verify flags" => "etcd: server/etcdmain/etcd.go",
            "error verifying flags" => "etcd 3.3: etcdmain/etcd.go",
            "conflicting environment variable" => "etcd: pkg/flags/flag.go",
            "error loading configuration" => "Nomad: command/agent/command.go",
            "failed to parse peers.json" => "Consul: agent/consul/server.go",
            "cluster address must be set when using raft storage" => "Vault: command/server.go",
        ],
        means: "The server rejects its configuration",
        remedy: "Correct the setting in the message.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Configuration,
        weight: Harm,
        wordings: wordings![
            "failed at step" => "systemd: src/core/execute.c",
            "status=200/chdir" => "systemd: src/shared/exit-status.c",
            "status=203/exec" => "systemd: src/shared/exit-status.c",
            "status=216/group" => "systemd: src/shared/exit-status.c",
            "status=217/user" => "systemd: src/shared/exit-status.c",
            "status=226/namespace" => "systemd: src/shared/exit-status.c",
        ],
        means: "systemd could not start the program: its file, working directory or user is missing or may \
            not be used",
        remedy: "Check `ExecStart`, `WorkingDirectory` and `User` of the unit (`systemctl cat UNIT`).",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Membership,
        wordings: wordings![
            "too many learner members" => "etcd: api/v3rpc/rpctypes/error.go",
        ],
        means: "The cluster has as many learners as it allows, and refuses a further one",
        remedy: "Add one member at a time, and promote each learner before you add the next.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Version,
        wordings: wordings![
            "incompatible with current running cluster" => "etcd: server/etcdserver/bootstrap.go",
        ],
        means: "No peer told the member a version that fits its own: either none answered, or the versions \
            differ",
        remedy: "The lines above it say which. Ask each peer address for `/version` from this machine.",
        may_mislead: true,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Bootstrap,
        wordings: wordings![
            "failed to send answer to raft leader node" => "Vault: vault/raft.go",
        ],
        means: "The server has found a leader, but its answer to the leader's challenge fails, so it can't \
            join",
        remedy: "The end of the line and the leader's log say why. Check that both reach each other's API \
            and cluster addresses, and use the same seal. Don't initialise this server.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Access,
        wordings: wordings![
            "failed to audit re" => "Vault: vault/request_handling.go",
        ],
        means: "Vault can write to none of its audit devices, and so refuses requests",
        remedy: "Fix the file, socket or syslog that the line names.",
        ..Row::PLAIN
    },
    // This comes last, since a server is also removed for other trouble.
    Row {
        cause: Cause::Membership,
        wordings: wordings![
            "since node is not in configuration" => "hashicorp/raft: raft.go",
            "not part of stable configuration" => "hashicorp/raft: raft.go",
            "from removed member" => "etcd: server/etcdserver/server.go",
            "does not have local node" => "hashicorp/raft 0.1: raft.go",
            "from remote peer because it was removed" => "etcd: server/etcdserver/api/rafthttp/http.go",
        ],
        means: "A server runs that is no voter of the cluster: it was removed, or never added",
        remedy: "Stop that server, or let it join again.",
        steps: &[
            (Consul, "`consul operator raft list-peers` shows the members."),
            (Nomad, "`nomad operator raft list-peers` shows the members."),
            (Vault, "`vault operator raft list-peers` shows the members."),
        ],
        ..Row::PLAIN
    },
];

//! Complaints that name no cause: the effects of trouble, and the noise of healthy clusters.

use super::Weight::{Effect, Harm, Noise};
use super::{Row, wordings};
use crate::cause::Cause;

/// Lines that may have the text of a cause in it, so they are tried before all other rows.
pub(super) const MISLEADING: &[Row] = &[
    Row {
        cause: Cause::Configuration,
        weight: Harm,
        wordings: wordings!["failed to lock memory" => "Vault: vault/core.go"],
        means: "Vault may not lock its memory",
        remedy: "Give it the capability `IPC_LOCK` and `LimitMEMLOCK=infinity`, or set `disable_mlock = \
            true`.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Configuration,
        weight: Harm,
        wordings: wordings!["disable_mlock must be configured" => "Vault 1.20: command/server.go"],
        means: "With integrated storage, Vault has to be told whether to lock its memory",
        remedy: "Set `disable_mlock` to `true` or `false`.",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "security barrier not initialized" => "Vault: vault/init.go",
            "stored unseal keys are supported, but none were found" => "Vault: vault/init.go",
        ],
        cause: Cause::Bootstrap,
        means: "This server has no data yet: Vault was never initialised, or the server has not joined",
        remedy: "If any server has ever been initialised, let this one join it, or give this one its old \
            data back. Only a new cluster needs `vault operator init`, on one server.",
        ..Row::PLAIN
    },
    Row {
        weight: Noise,
        wordings: wordings![
            // Helpers that the servers try to reach, and do without.
            "failed to check for updates" => "Consul: command/agent/agent.go",
            "failed to detect default host" => "etcd: server/etcdmain/etcd.go",
            "error looking up nomad servers in consul" => "Nomad: nomad/server.go",
            "failed to update services in consul" => "Nomad: command/agent/consul/service_client.go",
            "unable to update services in consul" => "Nomad: command/agent/consul/service_client.go",
            // A file of the log is still in use, and is deleted later.
            "failed to lock file" => "etcd: client/pkg/fileutil/purge.go",
            // The end of a trouble.
            "alarm disarmed" => "etcd 3.3: etcdserver/apply.go",
            // Statistics of a request, which quote what the client sent.
            "request stats" => "etcd: server/etcdserver/api/v3rpc/interceptor.go",
        ],
        ..Row::PLAIN
    },
];

/// Of two effects, the one whose row comes first is quoted first. So those that tell most come first.
pub(super) const ROWS: &[Row] = &[
    Row {
        weight: Noise,
        wordings: wordings![
            // Remarks on settings, at every start.
            "running http and grpc server on single port" => "etcd: server/embed/config.go",
            "simple token is not cryptographically signed" => "etcd: server/auth/store.go",
            "deprecated" => "etcd: server/etcdmain/config.go",
            "the recommended permission is" => "etcd: client/pkg/fileutil/fileutil.go",
            "check file permission" => "etcd: client/pkg/fileutil/fileutil.go",
            "auto tls since certs given" => "etcd: server/embed/config.go",
            "scheme is http*while" => "etcd: server/embed/etcd.go",
            "unrecognized environment variable" => "etcd: pkg/flags/flag.go",
            "failed to update storage version" => "etcd: server/etcdserver/version/monitor.go",
            "cannot get fdusage on" => "etcd: pkg/runtime/fds_other.go",
            "found invalid file" => "etcd: server/etcdmain/etcd.go",
            "failed to detect*schema version" => "etcd: server/etcdserver/server.go",
            "'data-dir' was empty" => "etcd: server/etcdmain/etcd.go",
            "no data-dir provided" => "etcd 3.3: etcdmain/etcd.go",
            "server has*already*initialized" => "etcd: server/etcdmain/etcd.go",
            "serving insecure client requests" => "etcd 3.3: embed/serve.go",
            "bootstrap_expect*expecting" => "Consul: agent/config/builder.go",
            "bootstrap = true" => "Consul: agent/config/builder.go",
            "bootstrap mode enabled" => "Nomad: command/agent/command.go",
            "bootstrapexpect is set to 1" => "Consul: agent/config/builder.go",
            "binding to public address without encryption" => "memberlist: memberlist.go",
            "mtls is not configured" => "Nomad: command/agent/command.go",
            "skipping external plugins" => "Nomad: helper/pluginutils/loader/init.go",
            "has wider permissions than needed" => "Vault: physical/raft/fsm.go",
            "no `api_addr` value specified" => "Vault: command/server.go",
            "cluster listener is already started" => "Vault: vault/cluster.go",
            // What passes within a moment while members start and stop.
            "keyring has not been initialized yet" => "Nomad: nomad/encrypter.go",
            "no tls config found for alpn" => "Vault: vault/cluster/cluster.go",
            "refuting a" => "memberlist: state.go",
            "shutdown without a leave" => "serf: serf/serf.go",
            "raft rpc layer closed" => "Consul: agent/consul/raft_rpc.go",
            "transport shutdown" => "hashicorp/raft: net_transport.go",
            "raft: stopped" => "etcd-io/raft: node.go",
            "etcdserver: server stopped" => "etcd: api/v3rpc/rpctypes/error.go",
            "use of closed network connection" => "Go: internal/poll/fd.go",
            "mux: server closed" => "cmux: cmux.go",
            "http: server closed" => "Go: net/http/server.go",
            "closed tcp streaming connection" => "etcd: server/etcdserver/api/rafthttp/stream.go",
            "closed an existing tcp streaming connection" => "etcd 3.3: rafthttp/stream.go",
            "established tcp streaming connection" => "etcd: server/etcdserver/api/rafthttp/stream.go",
            "stopped tcp streaming connection" => "etcd: server/etcdserver/api/rafthttp/stream.go",
            "stepping down from active operation" => "Vault: vault/ha.go",
            "skipping application of old log" => "hashicorp/raft: raft.go",
            "skipped attributes update of removed member" => "etcd: server/etcdserver/api/membership/cluster.go",
            "nothing new to snapshot" => "hashicorp/raft: api.go",
            // Probes of a port, and clients that go away or ask for what they may not have.
            "tls handshake error from*: eof" => "Go: net/http/server.go",
            "rejected connection*error=eof" => "etcd: server/embed/config_logging.go",
            "rejected connection*(error \"eof\"" => "etcd 3.3: embed/config_logging.go",
            "failed to send watch*response" => "etcd: server/etcdserver/api/v3rpc/watch.go",
            "failed to receive*request from grpc stream" => "etcd: server/etcdserver/api/v3rpc/lease.go",
            "required revision has been compacted" => "etcd: api/v3rpc/rpctypes/error.go",
            "failed to write status*transport is closing" => "grpc-go: server.go",
            "lease not found" => "etcd: api/v3rpc/rpctypes/error.go",
        ],
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Bootstrap,
        weight: Effect,
        wordings: wordings!["no known peers*aborting election" => "hashicorp/raft: raft.go"],
        means: "The server is in no cluster yet. It waits for as many servers as `bootstrap_expect` says, or \
            to be added to a cluster",
        remedy: "Check that enough servers run, and that they find each other by their join addresses.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Silence,
        weight: Effect,
        wordings: wordings![
            "no route to host" => "Go: syscall/zerrors_linux_amd64.go",
            "network is unreachable" => "Go: syscall/zerrors_linux_amd64.go",
            "i/o timeout" => "Go: internal/poll/fd.go",
            "request canceled while waiting for connection" => "Go: net/http/transport.go",
            "connection write timeout" => "yamux: const.go",
            "i/o deadline reached" => "yamux: const.go",
            "connection timed out" => "Go: syscall/zerrors_linux_amd64.go",
            "sendto: operation not permitted" => "Go: syscall/zerrors_linux_amd64.go",
        ],
        means: "A peer does not answer: its machine is down or stalled, its address has changed, or the \
            network drops the packets",
        remedy: "See whether the peer runs at that address. If it does, check routes and firewalls for the \
            port, both ways.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::MemberDown,
        weight: Effect,
        wordings: wordings!["connection refused" => "Go: syscall/zerrors_linux_amd64.go"],
        means: "Nothing listens at a peer's address: its process is down, or listens elsewhere",
        remedy: "See whether the peer runs, and on which address. If it is down, its own log says why.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Link,
        weight: Effect,
        wordings: wordings!["network may be misconfigured" => "memberlist: state.go"],
        means: "A peer answers gossip over TCP, but not over UDP",
        remedy: "Let UDP pass on the port for gossip, both ways.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Silence,
        weight: Effect,
        wordings: wordings![
            "suspect * has failed, no acks received" => "memberlist: state.go",
            "marking * as failed, suspect timeout reached" => "memberlist: state.go",
            "member failed, marking health critical" => "Consul: agent/consul/leader.go",
            "eventmemberfailed" => "serf: serf/serf.go",
        ],
        means: "A member does not answer gossip: it is down or stalled, or its port for gossip is not \
            reachable",
        remedy: "See whether it runs, and which address it advertises. Let TCP and UDP pass on the port for \
            gossip, both ways.",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "failed to re-join any previously known node" => "serf: serf/serf.go",
            "join cluster failed, will retry" => "Consul: agent/retry_join.go",
            "couldn't join" => "Consul: agent/agent.go",
            "join failed" => "Nomad: command/agent/retry_join.go",
            "failed to retry join raft cluster" => "Vault: vault/raft.go",
            "no servers available" => "Consul: agent/router/manager.go",
            "no known consul servers" => "Consul: agent/structs/errors.go",
            "failed to get raft challenge" => "Vault: vault/raft.go",
        ],
        means: "The member finds no server to join",
        remedy: "Check its join addresses, and that a server runs there. A server of Vault has to be \
            unsealed before others can join it.",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "failed to publish local member" => "etcd: server/etcdserver/server.go",
            "publish error" => "etcd 3.3: etcdserver/server.go",
        ],
        means: "The member has reached no quorum since its start: too few of the others run, it can't reach \
            them, or they don't have it as a member",
        remedy: "Start a majority of the members, and compare their lists of members with this one's name \
            and peer address.",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "failed to find remote peer in cluster" => "etcd: server/etcdserver/api/rafthttp/http.go",
            "failed to find member" => "etcd 3.3: rafthttp/http.go",
        ],
        means: "A peer calls that is not in this member's list of members: it was removed, or this member \
            has not learned of it yet",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "since we have a leader" => "hashicorp/raft: raft.go",
        ],
        means: "A server stands for election while this one still hears the leader. That server was away or \
            cut off, or it has missed the leader first",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "failed to get previous log*(last: 0)" => "hashicorp/raft: raft.go",
            "failed to get previous log*last-index=0 " => "hashicorp/raft: raft.go",
            "failed to get previous log*last-index=1 " => "hashicorp/raft: raft.go",
        ],
        means: "The member has no log: it is new, or has lost its data",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "failed to get previous log" => "hashicorp/raft: raft.go",
            "rejected, sending older logs" => "hashicorp/raft: replication.go",
            "clearing log suffix" => "hashicorp/raft: raft.go",
            "previous log term mis-match" => "hashicorp/raft: raft.go",
            "failed to get log" => "hashicorp/raft: replication.go",
            "since our last*is greater" => "hashicorp/raft: raft.go",
        ],
        means: "A member's log is behind that of the others, as it is after an absence",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "has newer term" => "hashicorp/raft: replication.go",
        ],
        means: "A peer has a higher term than the leader: it has stood for election, or follows another \
            leader",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "since quorum is not active" => "etcd-io/raft: raft.go",
            "failed to contact" => "hashicorp/raft: raft.go",
        ],
        means: "The leader does not hear its followers in time: they are down or stalled, or the network is \
            at fault",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "no cluster leader" => "Consul: agent/structs/errors.go",
            "etcdserver: no leader" => "etcd: api/v3rpc/rpctypes/error.go",
            "node is not the leader" => "hashicorp/raft: api.go",
            "leadership lost" => "hashicorp/raft: api.go",
            "leadership transfer in progress" => "hashicorp/raft: api.go",
            "failed to transfer leadership" => "Consul: agent/consul/leader.go",
            "leader changed" => "etcd: api/v3rpc/rpctypes/error.go",
            "first commit in current term" => "etcd: server/etcdserver/read/read.go",
            "not ready to serve consistent reads" => "Consul: agent/structs/errors.go",
            "heartbeat timeout*starting election" => "hashicorp/raft: raft.go",
            "pre-vote campaign failed" => "hashicorp/raft: raft.go",
            "election timeout reached" => "hashicorp/raft: raft.go",
            "active cluster node not found" => "Vault: http/handler.go",
            "eval broker disabled" => "Nomad: nomad/eval_broker.go",
        ],
        means: "The member has no leader, or the leader has changed",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "vault is sealed" => "Vault: vault/barrier.go",
        ],
        means: "A server of Vault is sealed, and serves nothing until it is unsealed",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "context deadline exceeded" => "Go: context/context.go",
            "context canceled" => "Go: context/context.go",
            "request timed out" => "etcd: api/v3rpc/rpctypes/error.go",
            "timed out enqueuing operation" => "hashicorp/raft: api.go",
            "timed out waiting for read index response" => "etcd: server/etcdserver/read/read.go",
            "waiting for readindex response took too long" => "etcd: server/etcdserver/read/read.go",
            "ignored out-of-date read index response" => "etcd: server/etcdserver/read/read.go",
            "timed out sending read state" => "etcd: server/etcdserver/raft.go",
            "sending buffer is full" => "etcd: server/etcdserver/api/rafthttp/peer.go",
            "/health error" => "etcd: server/etcdserver/api/etcdhttp/health.go",
            "serving /health false" => "etcd: server/etcdserver/api/etcdhttp/health.go",
        ],
        means: "A request got no answer in time, as when there is no quorum, or a disk or a peer is slow",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "eof" => "Go: io/io.go",
            "connection reset by peer" => "Go: syscall/zerrors_linux_amd64.go",
            "broken pipe" => "Go: syscall/zerrors_linux_amd64.go",
            "tls: internal error" => "Go: crypto/tls/alert.go",
            "lost*streaming connection with" => "etcd: server/etcdserver/api/rafthttp/stream.go",
            "became inactive (message send" => "etcd: server/etcdserver/api/rafthttp/peer_status.go",
            "read on closed response body" => "Go: net/http/transport.go",
            "lead thread didn't get connection" => "Consul: agent/pool/pool.go",
            "session shutdown" => "yamux: const.go",
            "stream closed" => "yamux: const.go",
            "failed to find local node" => "etcd: server/etcdserver/api/rafthttp/stream.go",
            "prober detected unhealthy status" => "etcd: server/etcdserver/api/rafthttp/probing_status.go",
            "keepalive timeout" => "yamux: const.go",
            "last request still outstanding" => "Consul: agent/consul/stats_fetcher.go",
            "error during forwarded rpc request" => "Vault: vault/request_forwarding.go",
            "unable to get address for se" => "hashicorp/raft: net_transport.go",
            "error during forwarding rpc request" => "Vault: vault/request_forwarding.go",
        ],
        means: "A connection to a peer has ended, or is not there yet",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "errors occurred:" => "go-multierror: format.go",
            "error occurred:" => "go-multierror: format.go",
        ],
        means: "Several things have failed, which the next lines list",
        ..Row::PLAIN
    },
    Row {
        weight: Effect,
        wordings: wordings![
            "main process exited" => "systemd: src/core/service.c",
            "failed with result" => "systemd: src/core/unit.c",
            "entered failed state" => "systemd: src/core/unit.c",
            ".service failed." => "systemd 219: src/core/unit.c",
            "operation timed out. terminating" => "systemd: src/core/service.c",
            "start request repeated too quickly" => "systemd: src/core/unit.c",
            "crashloopbackoff" => "Kubernetes: pkg/kubelet/container/sync_result.go",
        ],
        means: "The process has ended, or did not get ready. Its own last lines say why",
        ..Row::PLAIN
    },
];

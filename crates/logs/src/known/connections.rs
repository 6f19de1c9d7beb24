//! Complaints about certificates, keys, names, addresses and clocks.

use super::Weight::Harm;
use super::{Row, Writer, wordings};
use crate::cause::Cause;

pub(super) const ROWS: &[Row] = &[
    Row {
        cause: Cause::Certificate,
        writers: Writer::ALL,
        wordings: wordings![
            "certificate has expired or is not yet valid" => "Go: crypto/x509/verify.go",
            "tls: expired certificate" => "Go: crypto/tls/alert.go",
        ],
        means: "A certificate has expired, or a clock is so wrong that it is not yet valid",
        remedy: "Check the clocks, and the dates of the certificates and their authority (`openssl x509 \
            -noout -dates -in FILE`). Renew those that have expired, and restart their members.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Certificate,
        writers: Writer::ALL,
        wordings: wordings![
            "certificate is valid for" => "Go: crypto/x509/verify.go",
            "certificate is not valid for any names" => "Go: crypto/x509/verify.go",
            "doesn't contain any ip sans" => "Go: crypto/x509/verify.go",
            "relies on legacy common name" => "Go: crypto/x509/verify.go",
            "does not match any of dnsnames" => "etcd: client/pkg/transport/listener_tls.go",
        ],
        means: "A certificate lacks the name or address under which its member is known",
        remedy: "Issue the certificate with that name among its subject alternative names, or use a name \
            that it has.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Certificate,
        writers: Writer::ALL,
        wordings: wordings![
            "certificate signed by unknown authority" => "Go: crypto/x509/verify.go",
            "unknown certificate authority" => "Go: crypto/tls/alert.go",
        ],
        means: "A certificate is signed by an authority that the other side does not trust",
        remedy: "Let all members and clients trust the same authority, and use certificates that it has \
            signed.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Certificate,
        writers: Writer::ALL,
        wordings: wordings!["incompatible key usage" => "Go: crypto/x509/verify.go"],
        means: "A certificate is not made for this use. That of a member has to serve as a server's and as a \
            client's",
        remedy: "Issue it with the extended key usages serverAuth and clientAuth.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Certificate,
        writers: Writer::ALL,
        wordings: wordings![
            "first record does not look like a tls handshake" => "Go: crypto/tls/conn.go",
            "server gave http response to https client" => "Go: net/http/client.go",
            "client sent an http request to an https server" => "Go: net/http/server.go",
            "non-tls connection attempted" => "Consul: agent/consul/rpc.go",
            "tls connection attempted, server not configured for tls" => "Nomad: nomad/rpc.go",
        ],
        means: "One side of a connection uses TLS, and the other does not",
        remedy: "Turn TLS on or off alike on both sides, and let their addresses begin with `https` or \
            `http` to match.",
        ..Row::PLAIN
    },
    // Go logs this when it loads its own files, so no caller can be at fault.
    Row {
        cause: Cause::Certificate,
        weight: Harm,
        writers: Writer::ALL,
        wordings: wordings!["private key does not match public key" => "Go: crypto/tls/tls.go"],
        means: "A member's certificate does not match its private key",
        remedy: "Install each certificate together with its key. Don't restart a member that logs this line \
            before then, since it would not start again.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Certificate,
        writers: Writer::ALL,
        wordings: wordings![
            "bad certificate" => "Go: crypto/tls/alert.go",
            "didn't provide a certificate" => "Go: crypto/tls/handshake_server.go",
            "certificate required" => "Go: crypto/tls/alert.go",
            "x509: " => "Go: crypto/x509/verify.go",
        ],
        means: "A certificate was refused, or is missing",
        remedy: "Check its dates, names and authority (`openssl x509 -noout -text -in FILE`). The log of the \
            side that refuses it has the reason.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Configuration,
        wordings: wordings![
            "no installed keys could decrypt the message" => "memberlist: security.go",
            "remote state is not encrypted" => "memberlist: net.go",
            "encryption is not configured" => "memberlist: net.go",
        ],
        means: "The servers have different keys for their gossip, or only some have one",
        remedy: "Give all the same `encrypt` key. A keyring file in the data directory overrules that \
            setting.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Configuration,
        writers: &[Writer::EtcdNetwork, Writer::EtcdStore],
        wordings: wordings!["proxyconnect tcp" => "Go: net/http/transport.go"],
        means: "The member calls through an HTTP proxy, and that fails",
        remedy: "Add the addresses of all members to `NO_PROXY` in its environment, and restart it.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Resolution,
        wordings: wordings![
            "no such host" => "Go: net/net.go",
            "server misbehaving" => "Go: net/dnsclient_unix.go",
            "lookup * on *:53" => "Go: net/net.go",
            "failed to resolve" => "memberlist: memberlist.go",
            "failed resolving host" => "etcd 3.3: pkg/netutil/netutil.go",
        ],
        means: "A name does not resolve",
        remedy: "Check the name, and the resolver that the line names. In Kubernetes a pod has its name only \
            while it is ready, unless its service sets `publishNotReadyAddresses`.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Port,
        weight: Harm,
        wordings: wordings!["address already in use" => "Go: syscall/zerrors_linux_amd64.go"],
        means: "Another process listens on the member's port",
        remedy: "Find it with `ss -ltnp`. It may be this member, already running. Otherwise stop it, or \
            give the member another port.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Address,
        weight: Harm,
        wordings: wordings![
            "bind: cannot assign requested address" => "Go: syscall/zerrors_linux_amd64.go",
            "multiple private ipv4 addresses found" => "Consul: agent/config/builder.go",
            "no private ipv4 address found" => "Consul: agent/config/builder.go",
            "multiple private ips found" => "Consul 0.7: consul/util.go",
            "no private ip address found" => "memberlist: net_transport.go",
        ],
        means: "The member is to listen on an address that this machine lacks, or can't choose one by itself",
        remedy: "Set an address that the machine has. If its address has changed, the others have to learn \
            the new one too.",
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Link,
        // The round trip is quoted only if it explains the difference.
        wordings: wordings![
            "prober found high clock drift*rtt=" => "etcd: server/etcdserver/api/rafthttp/probing_status.go",
        ],
        means: "A peer's answers were delayed. etcd reports that as a difference of clocks, but the round \
            trip is at least as long",
        remedy: "Look for load or pauses on both members, and at the network between them.",
        weight: super::Weight::Strain,
        ..Row::PLAIN
    },
    Row {
        cause: Cause::Clock,
        wordings: wordings![
            "prober found high clock drift" => "etcd: server/etcdserver/api/rafthttp/probing_status.go",
            "the clock difference against peer" => "etcd 3.3: rafthttp/probing_status.go",
        ],
        means: "The clocks of two members seem to differ by over a second. Answers that come late look the \
            same",
        remedy: "Check that all machines keep their time by NTP. If they do, look for load and delays.",
        weight: super::Weight::Strain,
        ..Row::PLAIN
    },
];

//! The tools that Squall knows, each with the source of what is said about it.
//!
//! To check the steps for a chart, render it with the old and the new values. `helm upgrade` restarts pods
//! only if their template differs, and the strategy is not `OnDelete`.

use super::super::automation::{self, Probe};
use super::Rule::{Home, Multiplier, NoRaft, Probes, Servers, Unread, Unsimulated, Warning};
use super::{Shape, Tool};
use squall_core::plan::System;

/// The first that fits counts, so the special ones come before the general ones.
pub(super) const TOOLS: [&Tool; 14] = [
    &KUBEADM,
    &K3S,
    &TIUP,
    &TIDB_OPERATOR,
    &CONSUL_CHART,
    &BITNAMI_VAULT_CHART,
    &VAULT_CHART,
    &BITNAMI_ETCD_CHART,
    &BITNAMI_CONSUL_CHART,
    &BITNAMI_CONSUL_IMAGE,
    &COMPOSE,
    &STATIC_POD,
    &KUBERNETES,
    &SYSTEMD,
];

/// Flux, Argo CD, k3s and Kustomize keep the values of a chart in these sections.
const CHART_ROOTS: &[&str] = &["", "values", "valuesObject", "valuesContent", "valuesInline", "SYSTEM"];

const HELM_UPGRADE: &str = "Run `helm upgrade` with these values and the version of the chart that you have. \
                            By default that restarts one pod at a time.";

const HELM_UPGRADE_WITHOUT_RESTART: &str = "Run `helm upgrade` with these values and the version of the chart \
    that you have. By default that restarts no server: delete its pod to restart it.";

const fn probe(delay: u64, period: u64, failures: u64, needs_leader: bool) -> Probe {
    Probe { delay, period, failures, needs_leader }
}

/// Bitnami's charts have the same startup probe, which is off by default.
const fn bitnami_probes(liveness: Probe) -> super::Rule {
    Probes(automation::Probes { liveness, startup: probe(0, 10, 60, false), has_startup: false })
}

const ANY: Tool = Tool {
    name: "",
    systems: &[],
    roots: &[],
    signs: &[],
    weak_signs: &[],
    rules: &[],
    apply: "",
    checked_with: None,
    restarts_servers: false,
};

/// By "Reconfiguring a kubeadm cluster" in the manual of Kubernetes, and the manifests of kubeadm 1.34.
const KUBEADM: Tool = Tool {
    name: "kubeadm",
    systems: &[System::Etcd],
    roots: &["", "ClusterConfiguration"],
    signs: &["kind=ClusterConfiguration"],
    rules: &[
        ("etcd.external", NoRaft("its etcd is external")),
        (
            "",
            Probes(automation::Probes {
                liveness: probe(10, 10, 8, false),
                startup: probe(10, 10, 24, true),
                has_startup: true,
            }),
        ),
        ("apiVersion=v1beta1|v1beta2|v1beta3", Home("etcd.local.extraArgs", Shape::Arguments)),
        ("", Home("etcd.local.extraArgs", Shape::ArgumentPairs)),
    ],
    apply: "A restart alone applies nothing. On one control-plane node at a time, run `kubeadm init phase etcd \
            local --config FILE`, with that node's own name and address if FILE has any. That writes etcd's \
            manifest again and so restarts it; wait until it is healthy. Make the same change with `kubectl \
            edit cm -n kube-system kubeadm-config`, or the next upgrade undoes it.",
    restarts_servers: true,
    ..ANY
};

/// By k3s's `pkg/cli/cmds/server.go`, which RKE2 builds on.
pub(crate) const K3S: Tool = Tool {
    name: "k3s or RKE2",
    systems: &[System::Etcd],
    roots: &[""],
    signs: &["cluster-init", "etcd-arg", "etcd-expose-metrics", "tls-san", "write-kubeconfig-mode"],
    rules: &[
        ("datastore-endpoint", NoRaft("its data is at the datastore-endpoint")),
        (
            "!cluster-init !server !etcd-arg",
            Warning("k3s has an etcd only if its first server has cluster-init"),
        ),
        ("", Home("etcd-arg", Shape::ArgumentList)),
    ],
    apply: "Each server has its own copy of the file, and reads it when its service starts.",
    ..ANY
};

/// By the pages of `tiup cluster edit-config` and `tiup cluster reload` in the manual of TiDB.
const TIUP: Tool = Tool {
    name: "TiUP",
    systems: &[System::Tikv, System::Pd],
    weak_signs: &["server_configs", "tikv_servers", "pd_servers"],
    rules: &[("", Home("server_configs.SYSTEM", Shape::DottedKeys))],
    apply: "A running cluster has its own copy of the topology. Make the change with `tiup cluster edit-config \
            NAME`, and run `tiup cluster reload NAME -R SYSTEM`, which restarts one server at a time.",
    restarts_servers: true,
    ..ANY
};

/// By "Modify TiDB Cluster Configuration" in its manual, and the comments in its examples.
const TIDB_OPERATOR: Tool = Tool {
    name: "TiDB Operator",
    systems: &[System::Tikv, System::Pd],
    weak_signs: &["spec.tikv", "spec.pd"],
    // The chart tidb-cluster keeps the servers' files in config maps instead.
    rules: &[("!data.config-file", Home("spec.SYSTEM.config", Shape::Toml))],
    apply: "Run `kubectl apply`. With `configUpdateStrategy: RollingUpdate` the operator then restarts one pod \
            at a time. With `InPlace` you have to restart them.",
    restarts_servers: true,
    ..ANY
};

/// By `values.yaml` and `server-statefulset.yaml` of hashicorp/consul-k8s, and its changelog for 1.0.0.
const CONSUL_CHART: Tool = Tool {
    name: "HashiCorp's chart for Consul",
    systems: &[System::Consul],
    roots: CHART_ROOTS,
    signs: &[
        "global.name=consul",
        "global.datacenter",
        "server.bootstrapExpect",
        "connectInject",
        "syncCatalog",
    ],
    weak_signs: &["server.*", "client.*"],
    rules: &[
        ("server.enabled=false", NoRaft("server.enabled is false")),
        ("global.enabled=false !server.enabled=true", NoRaft("global.enabled is false")),
        ("!server.replicas !server.bootstrapExpect", Servers(1)),
        (
            "!server.replicas !server.bootstrapExpect",
            Warning("without server.replicas the chart starts one server, but three before its version 1.0"),
        ),
        (
            "!server.extraConfig.leave_on_terminate",
            Unsimulated(
                "leave_on_terminate",
                "makes a server that is stopped leave the cluster, and so changes the quorum. Charts before \
                 version 1.4 don't set it",
            ),
        ),
        (
            "server.extraVolumes.load=true",
            Warning(
                "the servers load further settings from a volume in server.extraVolumes. Save its files and \
                 import them too",
            ),
        ),
        ("", Home("server.extraConfig", Shape::Json)),
    ],
    checked_with: Some("2.1.0-dev"),
    apply: HELM_UPGRADE,
    restarts_servers: true,
};

/// The settings that Vault's chart has by default. A text in the values replaces them all.
const VAULT_DEFAULTS: &str = r#"ui = true
listener "tcp" {
  tls_disable = 1
  address = "[::]:8200"
  cluster_address = "[::]:8201"
}
storage "raft" {
  path = "/vault/data"
  performance_multiplier = <performance_multiplier>
}
service_registration "kubernetes" {}"#;

/// By `values.yaml` of hashicorp/vault-helm 0.34, and `vault.mode` and `vault.config` in its `_helpers.tpl`.
const VAULT_CHART: Tool = Tool {
    name: "HashiCorp's chart for Vault",
    systems: &[System::Vault],
    roots: CHART_ROOTS,
    signs: &["server.ha", "server.standalone", "server.dev", "server.dataStorage", "injector"],
    weak_signs: &["server.*"],
    rules: &[
        ("global.externalVaultAddr", NoRaft("its Vault is external")),
        ("injector.externalVaultAddr", NoRaft("its Vault is external")),
        ("server.enabled=false", NoRaft("server.enabled is false")),
        ("global.enabled=false !server.enabled=true", NoRaft("global.enabled is false")),
        ("server.dev.enabled=true", NoRaft("in dev mode Vault keeps its data in memory")),
        ("server.ha.enabled=false", Servers(1)),
        ("!server.ha", Servers(1)),
        ("!server.ha.replicas", Servers(3)),
        (
            "server.ha.raft !server.ha.enabled",
            Warning("assumed: other values turn server.ha.enabled and server.ha.raft.enabled on"),
        ),
        (
            "server.ha.raft.enabled=true !server.ha.raft.config",
            Home("server.ha.raft.config", Shape::Whole(VAULT_DEFAULTS)),
        ),
        ("server.ha.raft.enabled=true", Home("server.ha.raft.config", Shape::Hcl)),
        (
            "server.ha.raft.config !server.ha.raft.enabled !server.ha.enabled",
            Home("server.ha.raft.config", Shape::Hcl),
        ),
        ("server.ha.enabled=true server.ha.config", Home("server.ha.config", Shape::Hcl)),
        ("server.ha.enabled=true", NoRaft("without server.ha.raft.enabled Vault stores its data in Consul")),
        ("server.standalone.config", Home("server.standalone.config", Shape::Hcl)),
        ("", NoRaft("without server.ha.enabled Vault stores its data in files")),
    ],
    apply: HELM_UPGRADE_WITHOUT_RESTART,
    checked_with: Some("0.34.1"),
    restarts_servers: false,
};

const UNREAD_MAP: &str = "the servers get further settings from a config map. Import that too";

/// By `values.yaml` and `statefulset.yaml` of bitnami/etcd 12, and `run.sh` and `etcd-env.sh` of its image.
const BITNAMI_ETCD_CHART: Tool = Tool {
    name: "Bitnami's chart for etcd",
    systems: &[System::Etcd],
    roots: CHART_ROOTS,
    signs: &["auth.rbac", "autoCompactionMode", "disasterRecovery", "removeMemberOnContainerTermination"],
    weak_signs: &["replicaCount", "extraEnvVars"],
    rules: &[
        ("enabled=false", NoRaft("its etcd is not enabled")),
        ("auth.rbac !replicaCount !statefulset.replicaCount", Servers(1)),
        ("existingConfigmap", Warning(UNREAD_MAP)),
        ("auth.client.secureTransport=true", bitnami_probes(probe(60, 30, 5, true))),
        ("!auth.client.secureTransport=true", bitnami_probes(probe(60, 30, 5, false))),
        (
            "defrag.enabled=true",
            Unsimulated(
                "the scheduled defragmentation",
                "stops each member in turn for a time that grows with your database. Measure that time, and add \
                 an `ApplyStall` of this length to `faults`",
            ),
        ),
        (
            "removeMemberOnContainerTermination=true",
            Unsimulated(
                "the hook that removes members",
                "makes a member that is stopped leave the cluster, and so changes the quorum",
            ),
        ),
        ("extraEnvVarsCM", Warning(UNREAD_MAP)),
        (
            "configuration !extraEnvVars.ETCD_CONFIG_FILE !command !args",
            Unread(
                "configuration",
                "chart 12 mounts it as etcd.conf.yml, but the image reads only etcd.yaml",
            ),
        ),
        ("", Home("extraEnvVars", Shape::VariablePairs)),
    ],
    checked_with: Some("12.0.20"),
    apply: HELM_UPGRADE,
    restarts_servers: true,
};

/// By `values.yaml` and `statefulset.yaml` of bitnami/consul 11.
const BITNAMI_CONSUL_CHART: Tool = Tool {
    name: "Bitnami's chart for Consul",
    systems: &[System::Consul],
    roots: CHART_ROOTS,
    signs: &["raftMultiplier", "datacenterName"],
    weak_signs: &["image.repository=bitnami"],
    rules: &[
        ("!replicaCount", Servers(3)),
        ("", bitnami_probes(probe(30, 10, 6, true))),
        ("existingConfigmap", Warning(UNREAD_MAP)),
        ("configuration", Home("configuration", Shape::Json)),
        ("", Multiplier("raftMultiplier", 1)),
        ("", Home("localConfig", Shape::Json)),
    ],
    checked_with: Some("11.4.33"),
    apply: HELM_UPGRADE,
    restarts_servers: true,
};

/// By `values.yaml` of bitnami/vault. Unlike HashiCorp's chart, it starts Raft by default.
const BITNAMI_VAULT_CHART: Tool = Tool {
    name: "Bitnami's chart for Vault",
    systems: &[System::Vault],
    roots: CHART_ROOTS,
    weak_signs: &[
        "server.image.repository=bitnami !server.ha",
        "server.replicaCount !server.ha !server.standalone",
        "server.config !server.ha !server.standalone",
    ],
    rules: &[
        ("server.enabled=false", NoRaft("server.enabled is false")),
        ("!server.replicaCount", Servers(1)),
        ("server.existingConfigMap", Warning(UNREAD_MAP)),
        (
            "!server.config",
            Warning(
                "server.config replaces the chart's whole text, so copy that from `helm show values` first",
            ),
        ),
        ("", Home("server.config", Shape::Hcl)),
    ],
    apply: HELM_UPGRADE_WITHOUT_RESTART,
    checked_with: Some("1.9.1"),
    ..ANY
};

/// By the variables of that image, and the template of its `consul.json`.
const BITNAMI_CONSUL_IMAGE: Tool = Tool {
    name: "Compose with Bitnami's Consul",
    systems: &[System::Consul],
    weak_signs: &["services.*.image=bitnami/consul|bitnamilegacy/consul"],
    rules: &[("", Multiplier("CONSUL_RAFT_MULTIPLIER", 1))],
    ..COMPOSE
};

/// By the help of `docker compose up`, and the source of `docker compose cp`.
const COMPOSE: Tool = Tool {
    name: "Compose",
    weak_signs: &["services.*.image", "services.*.build"],
    apply: "`docker compose restart` keeps the old flags and variables. Restart a server with `docker compose up \
            -d --no-deps --force-recreate SERVICE`, which deletes all data that is not in a volume. \
            Without a volume, first stop the server, copy its data folder out with `docker compose cp`, restore \
            the files' owner, and mount the copy at the same path. In a swarm use \
            `docker stack deploy`.",
    ..ANY
};

/// By the same sources as [`KUBEADM`].
const STATIC_POD: Tool = Tool {
    name: "the kubelet",
    systems: &[System::Etcd],
    weak_signs: &["kind=Pod metadata.labels.tier=control-plane"],
    apply: "Saving the manifest on a node restarts its server. If kubeadm wrote the manifest, set the same in \
            its etcd.local.extraArgs, or the next upgrade undoes the change.",
    ..ANY
};

/// By the pages "StatefulSets" and "ConfigMaps" in the manual of Kubernetes, and the help of kubectl.
const KUBERNETES: Tool = Tool {
    name: "Kubernetes",
    weak_signs: &["spec.template.spec.containers"],
    apply: "Run `kubectl apply`, for one workload at a time, but only if its data is in a lasting volume. If only \
            a config map has changed, also run `kubectl rollout restart`. By default a StatefulSet then restarts \
            one pod at a time, and waits until it is ready. With the strategy `OnDelete` you have to delete each \
            pod, and pods below a `partition` keep their old settings.",
    restarts_servers: true,
    ..ANY
};

/// By `daemon-reload` in systemctl(1) and `EnvironmentFile=` in systemd.exec(5), of systemd 252.
const SYSTEMD: Tool = Tool {
    name: "systemd",
    weak_signs: &["[Service]"],
    apply: "After you change a unit, run `systemctl daemon-reload`, or a restart uses the old one. An \
            `EnvironmentFile` is read at each start, and overrides the unit's own variables.",
    ..ANY
};

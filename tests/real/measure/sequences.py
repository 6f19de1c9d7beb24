#!/usr/bin/env python3
"""Runs sequences of operations on real servers on 127.0.0.1, and prints each with its outcomes.

    python3 sequences.py ../sequences.txt [SYSTEM] [NAME]

`etcd`, `nomad` and `vault` have to be on the PATH. The servers' reasons go to standard error.
tests/real/sequences.rs runs the same sequences in Squall, and gives each step the same time.
"""

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import ClassVar

FIRST_PORT = int(os.environ.get("FIRST_PORT", 23100))
CLIENT, PEER, GOSSIP = 0, 10, 20
WITHOUT_PROXY = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class FailedError(Exception):
    pass


def retry(seconds, attempt):
    deadline = time.time() + seconds
    while True:
        try:
            return attempt()
        except FailedError:
            if time.time() > deadline:
                raise
            time.sleep(0.1)


def require(condition, reason):
    if not condition:
        raise FailedError(reason)


class Cluster:
    """Servers that this program has started. Subclasses say how to run and operate them."""

    token = ""
    warm_up = 10

    def __init__(self, voters, folder):
        self.voters, self.folder = range(1, voters + 1), folder
        self.processes, self.paused = {}, set()

    def address(self, kind, node):
        return f"127.0.0.1:{FIRST_PORT + kind + node}"

    def call(self, node, method, path, body=None, seconds=1):
        data = None if body is None else json.dumps(body).encode()
        url = f"http://{self.address(CLIENT, node)}{path}"
        request = urllib.request.Request(url, data, {"X-Vault-Token": self.token}, method=method)
        try:
            with WITHOUT_PROXY.open(request, timeout=seconds) as response:
                return json.loads(response.read() or "null")
        except urllib.error.HTTPError as error:
            raise FailedError(" ".join(error.read().decode().split())) from None
        except OSError as error:
            raise FailedError(str(error)) from None

    def running(self):
        nodes = list(self.processes.items())
        return [node for node, process in nodes if process.poll() is None and node not in self.paused]

    def leader(self):
        for node in self.running():
            try:
                if self.leads(node):
                    return node
            except FailedError:
                pass
        raise FailedError("no leader")

    def data(self, node):
        return f"{self.folder}/{node}"

    def settings_file(self, node, text):
        name = f"{self.data(node)}.hcl"
        Path(name).write_text(text)
        return name

    def form(self):
        for node in self.voters:
            self.start(node)
        retry(120, lambda: require(self.count_voters() == len(self.voters), "voters are missing"))

    def start(self, node):
        Path(self.data(node)).mkdir(0o700, parents=True, exist_ok=True)
        program, *arguments = self.command(node)
        with Path(f"{self.data(node)}.log").open("a") as log:
            command = [shutil.which(program), *arguments]
            self.processes[node] = subprocess.Popen(command, env={}, stdout=log, stderr=log)

    def crash(self, node):
        self.processes[node].kill()
        self.processes[node].wait()

    def wipe(self, node):
        self.crash(node)
        shutil.rmtree(self.data(node))
        self.start(node)

    def pause(self, node):
        self.paused.add(node)
        self.processes[node].send_signal(signal.SIGSTOP)

    def resume(self, node):
        self.paused.remove(node)
        self.processes[node].send_signal(signal.SIGCONT)

    def write(self):
        retry(2, lambda: self.put(self.leader()))

    def demote(self, _node):
        raise FailedError("its API has no such call")


class Etcd(Cluster):
    seconds: ClassVar = {"write": 3, "transfer": 3}
    seconds_of_a_change = 1

    def __init__(self, voters, folder):
        super().__init__(voters, folder)
        self.initial = {node: list(self.voters) for node in self.voters}

    def peer_url(self, node):
        return f"http://{self.address(PEER, node)}"

    def command(self, node):
        members = ",".join(f"m{other}={self.peer_url(other)}" for other in self.initial[node])
        client = f"http://{self.address(CLIENT, node)}"
        return [
            "etcd",
            f"--name=m{node}",
            f"--data-dir={self.data(node)}",
            f"--initial-cluster={members}",
            f"--listen-client-urls={client}",
            f"--advertise-client-urls={client}",
            f"--listen-peer-urls={self.peer_url(node)}",
            f"--initial-advertise-peer-urls={self.peer_url(node)}",
            f"--initial-cluster-state={'new' if node in self.voters else 'existing'}",
        ]

    def leads(self, node):
        status = self.call(node, "POST", "/v3/maintenance/status", {})
        return status.get("leader") == status["header"]["member_id"]

    def ask(self, path, body, seconds=1):
        return self.call(self.leader(), "POST", f"/v3/{path}", body, seconds)

    def ids(self):
        members = self.ask("cluster/member/list", {})["members"]
        return {
            int(member["peerURLs"][0].split(":")[2]) - FIRST_PORT - PEER: member["ID"] for member in members
        }

    def id(self, node):
        ids = self.ids()
        require(node in ids, "no member")
        return ids[node]

    def count_voters(self):
        return len(self.ids())

    def put(self, node):
        self.call(node, "POST", "/v3/kv/put", {"key": "a2V5", "value": "dmFsdWU="})

    def add_voter(self, node, is_learner=False):
        self.ask("cluster/member/add", {"peerURLs": [self.peer_url(node)], "isLearner": is_learner})
        self.initial[node] = list(self.ids())

    def add_learner(self, node):
        self.add_voter(node, is_learner=True)

    def promote(self, node):
        self.ask("cluster/member/promote", {"ID": self.id(node)})

    def remove(self, node):
        try:
            self.ask("cluster/member/remove", {"ID": self.id(node)})
        except FailedError as reason:
            # A member that applies its own removal stops before it answers.
            require("server stopped" in str(reason), reason)

    def transfer(self, node):
        self.ask("maintenance/transfer-leadership", {"targetID": self.id(node)}, 2.5)


class Nomad(Cluster):
    # Autopilot promotes a server that has been healthy for 10 s, and looks for one every 10 s.
    seconds: ClassVar = {"write": 3, "transfer": 5, "promote": 30}
    seconds_of_a_change = 5

    def command(self, node):
        others = [self.address(GOSSIP, other) for other in self.voters if other != node]
        join = f'server_join {{ retry_join = {json.dumps(others)}, retry_interval = "1s" }}'
        port = FIRST_PORT + node
        # It is no client, which would ask the clouds about its machine.
        settings = f"""
            name = "s{node}"
            data_dir = "{self.data(node)}"
            bind_addr = "127.0.0.1"
            disable_update_check = true
            advertise {{ http = "127.0.0.1", rpc = "127.0.0.1", serf = "127.0.0.1" }}
            ports {{ http = {port + CLIENT}, rpc = {port + PEER}, serf = {port + GOSSIP} }}
            client {{ enabled = false }}
            limits {{ http_max_conns_per_client = 0 }}
            consul {{ auto_advertise = false, server_auto_join = false, client_auto_join = false }}
            autopilot {{ cleanup_dead_servers = false }}
            server {{
                enabled = true
                bootstrap_expect = {len(self.voters)}
                {join if node in self.voters else ""}
            }}"""
        return ["nomad", "agent", "-config", self.settings_file(node, settings)]

    def leads(self, node):
        return self.call(node, "GET", "/v1/status/leader?stale") == self.address(PEER, node)

    def servers(self):
        return self.call(self.leader(), "GET", "/v1/operator/raft/configuration")["Servers"]

    def server(self, node):
        found = [server for server in self.servers() if server["Address"] == self.address(PEER, node)]
        require(found, "no member")
        return found[0]

    def count_voters(self):
        return sum(server["Voter"] for server in self.servers())

    def put(self, node):
        self.call(node, "PUT", "/v1/var/key", {"Items": {"key": "value"}})

    def add_learner(self, node):
        def join():
            self.call(node, "PUT", f"/v1/agent/join?address={self.address(GOSSIP, self.leader())}")
            self.server(node)

        retry(4.5, join)

    def promote(self, node):
        retry(29, lambda: require(self.server(node)["Voter"], "not promoted"))

    def remove(self, node):
        self.call(self.leader(), "DELETE", f"/v1/operator/raft/peer?id={self.server(node)['ID']}", seconds=4)

    def transfer(self, node):
        path = f"/v1/operator/raft/transfer-leadership?id={self.server(node)['ID']}"
        self.call(self.leader(), "PUT", path, seconds=4)
        retry(1, lambda: require(self.leads(node), "it does not lead"))


class Vault(Cluster):
    seconds: ClassVar = {"write": 3}
    seconds_of_a_change = 1
    # A server triples its timeouts for up to 30 s after it is unsealed.
    warm_up = 35
    key = None

    def command(self, node):
        settings = f"""
            storage "raft" {{ path = "{self.data(node)}", node_id = "s{node}" }}
            listener "tcp" {{
                address = "{self.address(CLIENT, node)}"
                cluster_address = "{self.address(PEER, node)}"
                tls_disable = true
            }}
            api_addr = "http://{self.address(CLIENT, node)}"
            cluster_addr = "https://{self.address(PEER, node)}"
            disable_mlock = true"""
        return ["vault", "server", "-config", self.settings_file(node, settings)]

    def start(self, node):
        """Also joins and unseals it, as `retry_join` and auto-unseal would."""
        super().start(node)

        def put(path, body):
            return self.call(node, "PUT", f"/v1/sys/{path}", body, 60)

        is_initialized = retry(60, lambda: self.call(node, "GET", "/v1/sys/init"))["initialized"]
        is_founder = self.key is None
        if is_founder:
            secrets = put("init", {"secret_shares": 1, "secret_threshold": 1})
            self.key, self.token = secrets["keys"][0], secrets["root_token"]
        elif not is_initialized:
            put("storage/raft/join", {"leader_api_addr": f"http://{self.address(CLIENT, self.leader())}"})

        put("unseal", {"key": self.key})
        if is_founder:
            retry(60, lambda: put("mounts/kv", {"type": "kv"}))

    def leads(self, node):
        return self.call(node, "GET", "/v1/sys/leader")["is_self"]

    def count_voters(self):
        answer = self.call(self.leader(), "GET", "/v1/sys/storage/raft/configuration")
        return sum(server["voter"] for server in answer["data"]["config"]["servers"])

    def put(self, node):
        self.call(node, "PUT", "/v1/kv/key", {"key": "value"})

    def demote(self, node):
        self.call(self.leader(), "PUT", "/v1/sys/storage/raft/demote", {"server_id": f"s{node}"})

    def promote(self, node):
        self.call(self.leader(), "PUT", "/v1/sys/storage/raft/promote", {"server_id": f"s{node}"})


def write_until(cluster, is_over):
    """Keeps the log growing, so that a member that is away falls behind."""
    while not is_over.wait(0.05):
        with contextlib.suppress(FailedError):
            cluster.put(cluster.leader())


def take_step(cluster, step, nodes):
    """Returns the step with its outcome, if it has one."""
    verb, *numbers = step.split()
    if verb == "wait":
        time.sleep(int(numbers[0]))
        return step

    act = getattr(cluster, verb.replace("-", "_"))
    arguments = [nodes.get(int(number), int(number)) for number in numbers]
    if verb in ("crash", "start", "wipe", "pause", "resume"):
        act(*arguments)
        return step

    end = time.time() + cluster.seconds.get(verb, cluster.seconds_of_a_change)
    try:
        act(*arguments)
        outcome = "yes"
    except FailedError as reason:
        print(f"  {step}: {reason}", file=sys.stderr)
        outcome = "no"
    time.sleep(max(0, end - time.time()))
    return f"{step} ({outcome})"


def run(system, voters, steps):
    # A port in use would lead to somebody else's server.
    for port in range(FIRST_PORT, FIRST_PORT + 30):
        socket.create_server(("127.0.0.1", port)).close()

    with tempfile.TemporaryDirectory(prefix="squall-sequence-") as folder:
        cluster = {"etcd": Etcd, "nomad": Nomad, "vault": Vault}[system](voters, folder)
        is_over = threading.Event()
        try:
            cluster.form()
            threading.Thread(target=write_until, args=(cluster, is_over)).start()
            time.sleep(cluster.warm_up)

            # In a sequence, node 1 is the first leader.
            leader = retry(30, cluster.leader)
            return [take_step(cluster, step, {1: leader, leader: 1}) for step in steps]
        finally:
            is_over.set()
            for node in cluster.processes:
                cluster.crash(node)


def main(path, *words):
    with Path(path).open() as file:
        lines = [line.strip() for line in file if line.strip() and not line.startswith("#")]
    for line in lines:
        head, steps = line.split(": ")
        system, voters, name = head.split()
        if not words or {system, name} >= set(words):
            print(head, file=sys.stderr)
            steps = re.sub(r" \((yes|no)\)", "", steps).split(", ")
            print(f"{head}: {', '.join(run(system, int(voters), steps))}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])

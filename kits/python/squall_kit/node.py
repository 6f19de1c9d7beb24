"""The interface of an adapter, and the loop that steps it for Squall."""

import hashlib
import io
import json
import sys
import traceback
from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, Literal, NamedTuple

from .host import MICROSECONDS, Host

Role = Literal["follower", "pre_candidate", "candidate", "leader"]
Feature = Literal["pre_vote", "check_quorum", "read_index", "snapshots"]


class State(NamedTuple):
    """A node after a step. `wake` is the time of its next timer."""

    role: Role
    term: int
    leader: int | None
    commit: int
    wake: float | None


class Node(ABC):
    """One node, from its boot to its crash. An exception ends the node, and is a finding."""

    @abstractmethod
    def wake(self) -> None:
        """The time in `State.wake` has come."""

    @abstractmethod
    def receive(self, sender: int, body: str) -> None:
        """A message has arrived."""

    @abstractmethod
    def propose(self, request: int, command: str) -> None:
        """A client has a command, which the node has to append, forward or refuse."""

    @abstractmethod
    def state(self) -> State:
        """Is called at the end of each step."""

    def read(self, request: int) -> None:
        """A client wants to read. Only software that has `read_index` gets this."""
        raise NotImplementedError("software that has `read_index` needs the method `read`")

    def reconnected(self, peer: int) -> None:  # noqa: B027
        """A connection broke and is back. Only software with `connections` gets this."""

    def _discard(self) -> None:  # noqa: B027
        """Frees what the kit holds for a node that has crashed, or whose run is over."""


def serve(
    boot: Callable[[Host], Node],
    package: str,
    *,
    has: Sequence[Feature] = (),
    connections: bool = False,
    set_aside: Sequence[str] = (),
) -> None:
    """Hosts nodes until Squall ends. docs/reference/process.md explains the options."""
    if not Path("/dev/fd/0").is_socket():
        sys.exit(
            f"Squall has to start this program: squall fuzz --implementation 'exec:python3 {sys.argv[0]}'"
        )

    # Squall shows the last output of a program that hangs, so none may wait in a buffer.
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)

    nodes: dict[int, tuple[Host, Node]] = {}
    with open(0, "w", buffering=1, encoding="utf-8", closefd=False) as channel:
        options = {"has": has, "connections": connections, "set_aside": set_aside}
        channel.write(json.dumps({"squall": 1, "package": package, "build": _build(), **options}) + "\n")

        for line in sys.stdin.buffer:
            question = json.loads(line)
            if question["input"] == "stop":
                if stopped := nodes.pop(question["instance"], None):
                    stopped[1]._discard()
                continue

            try:
                if question["input"] == "boot":
                    host = Host(question)
                    nodes[question["instance"]] = host, boot(host)
                answer = _step(*nodes[question["instance"]], question)
            except Exception as error:
                answer = _panic(error)
            answer["step"] = question["step"]
            channel.write(json.dumps(answer) + "\n")


def _panic(error: Exception) -> dict[str, object]:
    place = traceback.extract_tb(error.__traceback__)[-1]
    return {
        "panic": f"{error!r} in {place.name}, {Path(place.filename).name}:{place.lineno}",
        "traceback": "".join(traceback.format_exception(error)),
    }


def _step(host: Host, node: Node, question: dict[str, Any]) -> dict[str, object]:
    host.now = question["now"] / MICROSECONDS
    match question["input"]:
        case "receive":
            if question["reconnected"]:
                node.reconnected(question["from"])
            node.receive(question["from"], question["body"])
        case "wake":
            node.wake()
        case "propose":
            node.propose(question["request"], question["command"])
        case "read":
            node.read(question["request"])

    state = node.state()._asdict()
    if state["wake"] is not None:
        # Just after the timer, so that neither rounding nor a strict comparison finds it still running.
        state["wake"] = round(state["wake"] * MICROSECONDS) + 1
    effects, host.effects = host.effects, []
    return {"effects": effects, "state": state}


def _build() -> str | None:
    """A hash of the imported code outside the standard library, or None if some of it can't be read."""
    digest = hashlib.sha256()
    for name, module in sorted(sys.modules.items()):
        file = getattr(module, "__file__", None)
        if file and name.partition(".")[0] not in sys.stdlib_module_names:
            try:
                digest.update(Path(file).read_bytes())
            except OSError:
                return None
    return digest.hexdigest()[:16]

"""The simulated machine of one node."""

from random import Random
from typing import Any, NamedTuple

from .means import Meaning

MICROSECONDS = 1e6


class Entry(NamedTuple):
    """An entry of the log. The library's own entries, such as no-ops, have an empty command."""

    term: int
    command: str = ""


class Host:
    """A node's settings, clock, randomness, disk, network and state machine. Indexes begin at 1."""

    def __init__(self, boot: dict[str, Any]) -> None:
        self.id: int = boot["id"]
        self.peers: list[int] = [voter for voter in boot["voters"] if voter != self.id]
        self.now = 0.0
        self.random = Random(boot["seed"])

        # The settings of the scenario.
        least, most = boot["election_timeout"]
        self.election_timeout: tuple[float, float] = (least / MICROSECONDS, most / MICROSECONDS)
        self.heartbeat: float = boot["heartbeat"] / MICROSECONDS
        self.campaigns_first: bool = boot["campaigns_first"]
        self.pre_vote: bool = boot["pre_vote"]
        self.check_quorum: bool = boot["check_quorum"]
        self.snapshot_every: int | None = boot["snapshot_every"]

        # What the disk held at the boot. The log follows the snapshot, whose index is 0 if there is none.
        snapshot = boot["snapshot"] or {"index": 0, "term": 0}
        self.term: int = boot["term"]
        self.vote: int | None = boot["vote"]
        self.snapshot_index: int = snapshot["index"]
        self.snapshot_term: int = snapshot["term"]
        later = (entry for entry in boot["log"] if entry["index"] > self.snapshot_index)
        self.log = [Entry(entry["term"], entry["command"]) for entry in later]

        # Those of the current step.
        self.effects: list[dict[str, object]] = []

    def send(self, to: int, term: int, means: Meaning, body: str, snapshot: int | None = None) -> None:
        """Sends `body` to a peer, together with the snapshot of this index, if any."""
        self._add(do="send", to=to, term=term, means=means, body=body, snapshot=snapshot)

    def save_term(self, term: int, vote: int | None) -> None:
        """Writes the term and the vote."""
        self._add(do="save_term", term=term, vote=vote)

    def append(self, index: int, entry: Entry, request: int | None = None) -> None:
        """Writes the next entry. A leader names the request whose command it holds, also a forwarded one."""
        self._add(do="append", index=index, term=entry.term, command=entry.command, request=request)

    def truncate(self, index: int) -> None:
        """Removes this entry and all later ones."""
        self._add(do="truncate", index=index)

    def sync(self) -> None:
        """Blocks the node until all its writes are durable. A crash may lose other writes.

        A library that stores nothing needs this too: no write counts as durable without it.
        """
        self._add(do="sync")

    def apply(self, index: int, entry: Entry) -> None:
        """Applies the next committed entry, also an empty one."""
        self._add(do="apply", index=index, term=entry.term, command=entry.command)

    def refuse(self, request: int) -> None:
        """Tells a client that its request will never take effect."""
        self._add(do="refuse", request=request)

    def serve(self, request: int, index: int) -> None:
        """Answers a read once this entry is applied."""
        self._add(do="serve", request=request, index=index)

    def take_snapshot(self, index: int, term: int) -> None:
        """Takes a snapshot at the entry that was applied last. Its index is its name from then on."""
        self._add(do="take_snapshot", index=index, term=term)

    def save_snapshot(self, index: int) -> None:
        """Writes a snapshot that the node has taken or received."""
        self._add(do="save_snapshot", index=index)

    def restore_snapshot(self, index: int) -> None:
        """Replaces the state machine by a snapshot."""
        self._add(do="restore_snapshot", index=index)

    def compact(self, index: int) -> None:
        """Removes this entry and all earlier ones."""
        self._add(do="compact", index=index)

    def _add(self, **effect: object) -> None:
        self.effects.append(effect)

"""Turns the changes of a library's fields into writes to the simulated disk."""

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from ..host import Entry, Host
from ..node import Role


class View(NamedTuple):
    """The library's state. `log` has its own entries from index 1 on, and `commit` counts from 1 too."""

    role: Role
    term: int
    vote: int | None
    log: Sequence[Any]
    commit: int
    leader: int | None = None


class Mirror:
    """Keeps the disk and the state machine of a host up to date with a library."""

    def __init__(self, host: Host, entry_of: Callable[[Any], Entry]) -> None:
        self.host = host
        self.entry_of = entry_of
        self.term_and_vote = host.term, host.vote
        self.log = list(host.log)
        self.applied = 0
        # The library's own entries at the last look. Comparing them is much faster than converting them.
        self.seen: list[Any] = []
        # The requests without an entry, by command. Reads of one key have the same command, and any entry
        # that is made after such a request may stand for it.
        self.requests: dict[str, list[int]] = {}

    def add_request(self, request: int, command: str) -> None:
        self.requests.setdefault(command, []).append(request)

    def take_request(self, command: str) -> int | None:
        """Removes the latest request for a command. The library may have dropped earlier ones."""
        if command not in self.requests:
            return None
        *earlier, latest = self.requests.pop(command)
        if earlier:
            self.requests[command] = earlier
        return latest

    def follow(self, view: View) -> None:
        """Writes and syncs what has changed, and applies what is committed."""
        effects_before = len(self.host.effects)
        if (view.term, view.vote) != self.term_and_vote:
            self.term_and_vote = view.term, view.vote
            self.host.save_term(view.term, view.vote)
        self._follow_log(view)
        if len(self.host.effects) > effects_before:
            self.host.sync()

        while self.applied < min(view.commit, len(self.log)):
            self.applied += 1
            self.host.apply(self.applied, self.log[self.applied - 1])

    def _follow_log(self, view: View) -> None:
        own = list(view.log)
        same = len(self.seen) if own[: len(self.seen)] == self.seen else 0
        while same < min(len(own), len(self.log)) and self.entry_of(own[same]) == self.log[same]:
            same += 1
        self.seen = own

        if same < len(self.log):
            self.host.truncate(same + 1)
            del self.log[same:]
        for entry in map(self.entry_of, own[same:]):
            self.log.append(entry)
            is_made_here = view.role == "leader" and entry.term == view.term
            self.host.append(len(self.log), entry, self.take_request(entry.command) if is_made_here else None)

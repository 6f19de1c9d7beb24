"""The guide's Raft with habits of public Rafts that are safe. The arguments name the habits."""

import json
import sys

from small_raft import Raft

from squall_kit import Entry, Host, means, serve


class Forwards(Raft):
    """A follower passes commands on to its leader, like consensual."""

    def __init__(self, host: Host) -> None:
        super().__init__(host)
        self.forwarded: set[int] = set()

    def propose(self, request: int, command: str) -> None:
        if self.role == "follower" and self.leader:
            self.send(self.leader, means.other(), "on_forward", request, command)
        else:
            super().propose(request, command)

    def on_forward(self, follower: int, term: int, request: int, command: str) -> None:
        # The network may repeat a message.
        if self.role == "leader" and term == self.term and request not in self.forwarded:
            self.forwarded.add(request)
            self.append(Entry(self.term, command), request)


class IgnoresCandidates(Raft):
    """A follower that has just heard its leader refuses a candidate and keeps its term, like consensual."""

    loyal_until = 0.0

    def receive(self, sender: int, body: str) -> None:
        if json.loads(body)[0] == "on_candidate" and self.host.now < self.loyal_until:
            self.send(sender, means.request_vote_reply(False), "on_vote", False)
            return
        super().receive(sender, body)
        if sender == self.leader:
            self.loyal_until = self.host.now + self.host.election_timeout[0]


class HasNoNoOp(Raft):
    """A new leader appends no entry of its own, like consensual and pyraftlog."""

    def append(self, entry: Entry, request: int | None = None) -> None:
        if entry.command:
            super().append(entry, request)


class CutsWhenRefusing(Raft):
    """A follower drops a conflicting entry before it has the right one, like pyraftlog."""

    def on_entries(
        self, leader: int, term: int, prev: int, prev_term: int, entries: list[tuple[int, str]], commit: int
    ) -> None:
        if term == self.term and prev < len(self.log) and self.log[prev].term != prev_term:
            self.host.truncate(prev)
            del self.log[prev:]
        super().on_entries(leader, term, prev, prev_term, entries, commit)


class GivesUp(Raft):
    """A candidate that is refused becomes a follower in the same term, like pyraftlog."""

    def on_vote(self, voter: int, term: int, granted: bool) -> None:
        if self.role == "candidate" and term == self.term and not granted:
            self.role = "follower"
        super().on_vote(voter, term, granted)


class WaitsInEachTerm(Raft):
    """Any later term restarts the election timer, like oxidedb."""

    def save(self, term: int, vote: int | None) -> None:
        if term > self.term:
            self.timer = self.timeout()
        super().save(term, vote)


class VotesOnlyOnce(Raft):
    """A repeated request for a vote is refused, like raftnode."""

    def on_candidate(self, candidate: int, term: int, last_index: int, last_term: int) -> None:
        if self.vote is None:
            super().on_candidate(candidate, term, last_index, last_term)
        else:
            self.send(candidate, means.request_vote_reply(False), "on_vote", False)


class SkipsTerms(Raft):
    """Terms rise by more than one, as they do in pyraft."""

    def wake(self) -> None:
        if self.role != "leader":
            self.term += 9
        super().wake()


if __name__ == "__main__":
    serve(type("Lawful", tuple(globals()[habit] for habit in sys.argv[1:]), {}), "lawful 1")

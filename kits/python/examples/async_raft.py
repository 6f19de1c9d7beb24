"""The Raft of the paper's figure 2 with asyncio. It stands for your library, and knows nothing of Squall."""

import asyncio
import contextlib
import random
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Literal

HEARTBEAT = 0.05
ELECTION_TIMEOUT = (0.15, 0.3)
CALL_TIMEOUT = 0.1


@dataclass
class RequestVote:
    term: int
    last_index: int
    last_term: int


@dataclass
class AppendEntries:
    term: int
    prev_index: int
    prev_term: int
    entries: list[tuple[int, str]]
    commit: int


@dataclass
class Reply:
    term: int
    success: bool
    commit: int


Request = RequestVote | AppendEntries


class Raft:
    def __init__(self, id: int, peers: list[int], call: Callable[[int, Request, float], Awaitable[Reply]]):
        self.id, self.peers, self.call = id, peers, call
        self.majority = (len(peers) + 1) // 2 + 1

        self.term = 0
        self.vote: int | None = None
        # Terms and commands. With an entry 0, places in the list are indexes.
        self.log = [(0, "")]

        self.role: Literal["follower", "candidate", "leader"] = "follower"
        self.leader: int | None = None
        self.commit = 0
        self.matched: dict[int, int] = {}
        self.put_off_election()

    async def run(self) -> None:
        while True:
            await asyncio.sleep(min(self.deadline - time.monotonic(), ELECTION_TIMEOUT[0]))
            if time.monotonic() >= self.deadline and await self.campaign():
                await self.lead()

    def submit(self, command: str) -> None:
        self.log.append((self.term, command))
        self.count_copies()

    def handle(self, sender: int, request: Request) -> Reply:
        self.note_term(request.term)
        if request.term < self.term:
            success = False
        elif isinstance(request, RequestVote):
            success = self.on_candidate(sender, request)
        else:
            success = self.on_entries(sender, request)
        return Reply(self.term, success, self.commit)

    def on_candidate(self, candidate: int, request: RequestVote) -> bool:
        is_up_to_date = (request.last_term, request.last_index) >= (self.log[-1][0], len(self.log) - 1)
        granted = self.vote in (None, candidate) and is_up_to_date
        if granted:
            self.vote = candidate
            self.put_off_election()
        return granted

    def on_entries(self, leader: int, request: AppendEntries) -> bool:
        self.role, self.leader = "follower", leader
        self.put_off_election()
        prev = request.prev_index
        if prev >= len(self.log) or self.log[prev][0] != request.prev_term:
            return False

        for index, entry in enumerate(request.entries, prev + 1):
            if index == len(self.log) or self.log[index][0] != entry[0]:
                self.log[index:] = [entry]
        self.commit = max(self.commit, min(request.commit, prev + len(request.entries)))
        return True

    async def campaign(self) -> bool:
        self.role, self.leader, self.term, self.vote = "candidate", None, self.term + 1, self.id
        self.put_off_election()
        request = RequestVote(self.term, len(self.log) - 1, self.log[-1][0])

        votes = 1
        for answer in asyncio.as_completed([self.ask(peer, request) for peer in self.peers]):
            reply = await answer
            votes += reply is not None and reply.success
            if votes >= self.majority:
                break
        return votes >= self.majority and self.role == "candidate"

    async def lead(self) -> None:
        self.role, self.leader, self.matched = "leader", self.id, dict.fromkeys(self.peers, 0)
        last = len(self.log) - 1
        self.submit("")
        await asyncio.gather(*(self.replicate(peer, last) for peer in self.peers))
        self.put_off_election()

    async def replicate(self, peer: int, prev: int) -> None:
        while self.role == "leader":
            next_heartbeat = time.monotonic() + HEARTBEAT
            request = AppendEntries(self.term, prev, self.log[prev][0], self.log[prev + 1 :], self.commit)
            reply = await self.ask(peer, request)
            if reply and reply.success:
                prev = self.matched[peer] = prev + len(request.entries)
                self.count_copies()
            elif reply:
                # All logs agree up to the commit index.
                prev = reply.commit
            await asyncio.sleep(next_heartbeat - time.monotonic())

    async def ask(self, peer: int, request: Request) -> Reply | None:
        """The reply, if it comes in time and in the same term."""
        with contextlib.suppress(asyncio.TimeoutError):
            reply = await self.call(peer, request, CALL_TIMEOUT)
            self.note_term(reply.term)
            if self.term == request.term:
                return reply
        return None

    def count_copies(self) -> None:
        index = sorted([len(self.log) - 1, *self.matched.values()])[-self.majority]
        if self.log[index][0] == self.term:
            self.commit = max(self.commit, index)

    def note_term(self, term: int) -> None:
        if term > self.term:
            self.role, self.leader, self.term, self.vote = "follower", None, term, None

    def put_off_election(self) -> None:
        self.deadline = time.monotonic() + random.uniform(*ELECTION_TIMEOUT)
